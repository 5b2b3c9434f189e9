/* sentences.c - fills in the templates of sentences.inc, and those of scenario lines. */
#include "logcheck_internal.h"

static const char *const sentences[][2] = {
#define SENTENCE(name, english, chinese) {[FL_ENGLISH] = (english), [FL_CHINESE] = (chinese)},
#include "sentences.inc"
#undef SENTENCE
};

static void put(struct fl__writer *writer, struct fl_word word)
{
    if (word.length > 0 && word.length < writer->size - writer->length) {
        memcpy(writer->text + writer->length, word.start, word.length);
        writer->length += word.length;
    }
    writer->text[writer->length] = '\0';
}

static void put_number(struct fl__writer *writer, uint32_t number)
{
    char digits[FL_DIGITS_MAX];
    put(writer, fl_word_of_number(number, digits));
}

static void put_part(struct fl__writer *writer, enum fl__sentence part)
{
    put(writer, fl_word_of(sentences[part][writer->language]));
}

static void put_set(struct fl__writer *writer, uint32_t set, bool is_prose)
{
    for (uint32_t server = 0; set != 0; server++, set >>= 1) {
        if (!(set & 1))
            continue;
        put(writer,
            fl_word_of(server < writer->logs->count ? writer->logs->rows[server].name : FL__HIDDEN_NAME));
        if (server >= writer->logs->count)
            put_number(writer, server - writer->logs->count + 1);
        if (set > 1 && is_prose)
            put_part(writer, fl__set_size(set) > 2 ? FL__SAY_COMMA : FL__SAY_AND);
        else if (set > 1)
            put(writer, fl_word_of(" "));
    }
}

static void put_entries(struct fl__writer *writer, uint32_t first, uint32_t last)
{
    put_part(writer, first == last ? FL__SAY_ENTRY : FL__SAY_ENTRIES);
    put_number(writer, first);
    if (first == last)
        return;
    put_part(writer, first + 1 == last ? FL__SAY_AND : FL__SAY_TO);
    put_number(writer, last);
}

static void put_value(struct fl__writer *writer, struct fl_word name, const struct fl__values *values)
{
    const struct {
        const char *name;
        uint32_t value;
    } numbers[] = {{"first", values->first},
                   {"last", values->last},
                   {"term", values->term},
                   {"other", values->other},
                   {"count", values->count},
                   {"servers", fl__logs_size(writer->logs)},
                   {"majority", fl__logs_size(writer->logs) / 2 + 1}};
    for (size_t k = 0; k < sizeof numbers / sizeof *numbers; k++) {
        if (fl_word_is(name, numbers[k].name)) {
            put_number(writer, numbers[k].value);
            return;
        }
    }
    if (fl_word_is(name, "server") || fl_word_is(name, "peer"))
        put_set(writer, 1u << (fl_word_is(name, "peer") ? values->peer : values->server), false);
    else if (fl_word_is(name, "set") || fl_word_is(name, "names"))
        put_set(writer, values->set, fl_word_is(name, "set"));
    else if (fl_word_is(name, "entries"))
        put_entries(writer, values->first, values->last);
    else if (fl_word_is(name, "them"))
        put_part(writer, values->first == values->last ? FL__SAY_IT : FL__SAY_THEM);
    else if (fl_word_is(name, "word"))
        put(writer, values->word);
    else
        fl_panic(__FILE__, __LINE__, "a template has an unknown placeholder");
}

void fl__write(struct fl__writer *writer, const char *template, struct fl__values values)
{
    for (const char *at = template; *at != '\0'; at++) {
        struct fl_word word = {.start = at, .length = 1};
        if (*at != '{') {
            put(writer, word);
            continue;
        }
        for (word = (struct fl_word){.start = ++at}; *at != '}'; at++)
            word.length++;
        put_value(writer, word, &values);
    }
}

void fl__write_sentence(struct fl__writer *writer, enum fl__sentence sentence, struct fl__values values)
{
    fl__write(writer, sentences[sentence][writer->language], values);
}

void fl__write_terms(struct fl__writer *writer, const struct fl_log_row *row)
{
    for (uint32_t index = 1; index <= row->last; index++)
        fl__write(writer, " {term}", (struct fl__values){.term = row->terms[index]});
}

void fl_logs_write(const struct fl_logs *logs, const struct fl_logs_output *output)
{
    struct fl__writer writer = {logs, output->language, output->text, FL_LOGS_OUTPUT_SIZE, 0};
    if (logs->size != 0)
        fl__write(&writer, "servers: {count}\n", (struct fl__values){.count = logs->size});
    for (uint32_t server = 0; server < logs->count; server++) {
        const struct fl_log_row *row = &logs->rows[server];
        const struct fl__values values = {.server = server, .term = logs->leader_term};
        const bool leads = logs->leaders >> server & 1;
        fl__write(&writer,
                  !leads            ? "{server}:"
                  : values.term > 0 ? "{server} leads term {term}:"
                                    : "{server} leads:",
                  values);
        fl__write_terms(&writer, row);
        /* A name alone could be a heading, and a single long number would be read digit by digit. */
        fl__write(&writer, row->last == 0 && (server == 0 || fl_word_of(row->name).length > 2) ? " -" : "",
                  values);
        fl__write(&writer, row->last == 1 && row->terms[1] > 99 ? "x1\n" : "\n", values);
    }
}
