/* import_large.c - values with so many elements that one RESTORE would hold up all nodes, or be more than the
 * cluster takes at once: their elements, in pieces.
 *
 * The value grows under another name, and gets its own one when it is whole. So nobody sees a part of it.
 * Should this process end before, that name expires within an hour.
 *
 * If the value changes meanwhile, the copy may be a mixture. Whoever follows the source is told of the
 * change, and the value is copied once more. */
#include "import.h"

#include <stdlib.h>
#include <string.h>

#define PIECE_SIZE (1u << 20) /* About so much is read at once. */
#define COUNT_MAX 8192u
#define GROWTH_MAX 8u
#define PAUSE_US 50000u
#define LASTS "3600000" /* Milliseconds. */

struct form {
    const char *type, *read, *write, *count, *words;
    enum fl__goods kind;
};

struct large {
    struct fl__import *import;
    struct fl__word key;
    const struct form *form;
    char name[64];  /* For the time being. */
    char place[32]; /* SCAN's cursor; of a list, the index of the next element. */
    uint64_t count; /* Of the next piece. */
    bool is_read;
    bool is_begun; /* The temporary key exists, and expires. */
};

static struct fl__word word_of(const char *text)
{
    return (struct fl__word){text, strlen(text)};
}

/* ------------------------------------------------------------------------------------------------ writing */

/* The command is done, once. False: it is over, or was refused; then to.refusal says why. */
static bool send(const struct large *large, struct fl__draft *command)
{
    struct fl__import *import = large->import;
    struct fl__parcel *parcel = fl__parcel_create(import->to.base);
    if (parcel == NULL || command->failed) {
        fl__parcel_release(parcel);
        fl__draft_release(command);
        snprintf(import->to.refusal, sizeof import->to.refusal, "memory is short here");
        return false;
    }
    parcel->draft = *command;
    parcel->keys[0].size = command->size;
    parcel->count = 1;
    parcel->is_piece = true;
    fl__pile_add(&import->pile, parcel);
    return fl__import_carry(import) && import->to.refusal[0] == '\0';
}

static bool send_words(const struct large *large, const char *first, struct fl__word second,
                       struct fl__word third)
{
    struct fl__draft draft = {.size = 0};
    const struct fl__word words[] = {word_of(first), second, third};
    fl__draft_command(&draft, words, third.text != NULL ? 3 : 2);
    return send(large, &draft);
}

/* ------------------------------------------------------------------------------------------------ reading */

static const struct form *form_of(const char *type)
{
    static const struct form forms[] = {
        {"list", "LRANGE", "RPUSH", "LLEN", "a large list", FL__GOODS_LIST},
        {"set", "SSCAN", "SADD", "SCARD", "a large set", FL__GOODS_SET},
        {"zset", "ZSCAN", "ZADD", "ZCARD", "a large sorted set", FL__GOODS_SORTED_SET},
        {"hash", "HSCAN", "HSET", "HLEN", "a large hash", FL__GOODS_HASH}};
    for (size_t k = 0; k < sizeof forms / sizeof forms[0]; k++) {
        if (strcmp(type, forms[k].type) == 0)
            return &forms[k];
    }
    return NULL;
}

static bool ask(const struct large *large, const struct fl__word *words, size_t count)
{
    const bool is_answered = fl__source_ask_alone(&large->import->source, words, count);
    large->import->has_failed = large->import->has_failed || !is_answered;
    return is_answered;
}

/* From now on progress is that of this value. If the user may not ask the source for its size, nobody knows
 * how much it will be. */
static bool begin_to_tell(const struct large *large)
{
    struct fl__import *import = large->import;
    const struct fl__answer *answer = &import->source.talk.answer;
    const struct fl__word words[] = {word_of(large->form->count), large->key};
    const bool is_known = fl__source_ask_alone(&import->source, words, 2);
    if (!is_known && (answer->part_count == 0 || answer->parts[0].kind != '-'))
        import->has_failed = true;
    import->value =
        (struct fl__job){.kind = "value", .size = is_known ? (uint64_t)fl__number_at(answer, 0) : 0};
    snprintf(import->value.peer, sizeof import->value.peer, "%s", large->form->words);
    import->value_began_at = fl__now();
    import->told_at = 0;
    return !import->has_failed;
}

/* Asks for the next piece. */
static bool read_piece(struct large *large)
{
    char last[32], count[32];
    const uint64_t first = strtoull(large->place, NULL, 10);
    snprintf(last, sizeof last, "%llu", (unsigned long long)(first + large->count - 1));
    snprintf(count, sizeof count, "%llu", (unsigned long long)large->count);
    const bool is_list = large->form->kind == FL__GOODS_LIST;
    const struct fl__word words[] = {word_of(large->form->read), large->key, word_of(large->place),
                                     word_of(is_list ? last : "COUNT"), word_of(count)};
    return ask(large, words, is_list ? 4 : 5);
}

/* Notes where the next piece begins, and returns where the elements of this one stand in the answer. */
static size_t take_place(struct large *large)
{
    const struct fl__answer *answer = &large->import->source.talk.answer;
    if (large->form->kind == FL__GOODS_LIST) {
        const uint64_t next = strtoull(large->place, NULL, 10) + answer->parts[0].count;
        large->is_read = answer->parts[0].count < large->count;
        snprintf(large->place, sizeof large->place, "%llu", (unsigned long long)next);
        return 0;
    }
    large->is_read = !fl__part_holds(answer, 0, "$*") || fl__part_is(answer, 1, "0");
    snprintf(large->place, sizeof large->place, "%s", large->is_read ? "" : fl__text_at(answer, 1));
    return 2;
}

static bool copy_piece(struct large *large)
{
    if (!read_piece(large))
        return false;
    const struct fl__answer *answer = &large->import->source.talk.answer;
    struct fl__draft draft = {.size = 0};
    const size_t list = take_place(large);
    const uint64_t count = answer->parts[list].count;
    const bool is_ranked = large->form->kind == FL__GOODS_SORTED_SET; /* ZADD wants the score first. */
    fl__draft_begin(&draft, 2 + count);
    fl__draft_word(&draft, large->form->write, strlen(large->form->write));
    fl__draft_word(&draft, large->name, strlen(large->name));
    for (uint64_t k = 0; k < count; k++) {
        const size_t part = list + 1 + (is_ranked ? k ^ 1 : k);
        fl__draft_word(&draft, fl__text_at(answer, part), answer->parts[part].size);
    }
    const uint64_t fit = large->count * PIECE_SIZE / (draft.size + 1), most = GROWTH_MAX * large->count;
    large->count = fit < most ? fit : most;
    large->count = large->count < 1 ? 1 : large->count > COUNT_MAX ? COUNT_MAX : large->count;
    large->import->value.done += is_ranked || large->form->kind == FL__GOODS_HASH ? count / 2 : count;
    if (count == 0) {
        fl__draft_release(&draft);
        return true;
    }
    const bool is_first = !large->is_begun;
    large->is_begun = true;
    return send(large, &draft) &&
           (!is_first || send_words(large, "PEXPIRE", word_of(large->name), word_of(LASTS)));
}

/* ------------------------------------------------------------------------------------------------ a value */

/* Ends the temporary key's time to live. If it has none, it has expired or was deleted, and later pieces have
 * made a new key without the earlier elements. False: that is so, or the import is over. */
static bool persist(const struct large *large)
{
    struct fl__destination *to = &large->import->to;
    if (!send_words(large, "PERSIST", word_of(large->name), (struct fl__word){0}))
        return false;
    if (to->number != 1)
        snprintf(to->refusal, sizeof to->refusal,
                 "its unfinished copy was deleted in the cluster, or took more than an hour");
    return to->number == 1;
}

/* Its own name, and its time to live. */
static bool give_name(struct large *large)
{
    struct fl__import *import = large->import;
    struct fl__source *source = &import->source;
    const struct fl__word name = word_of(large->name), words[] = {{"PTTL", 4}, large->key};
    char time[32];
    if (!ask(large, words, 2))
        return false;
    const int64_t left = fl__number_at(&source->talk.answer, 0);
    snprintf(time, sizeof time, "%lld", left > 0 ? (long long)left : 1);
    if (left == -2) /* It is gone. */
        return send_words(large, "DEL", name, (struct fl__word){0});
    if (!persist(large) || (left >= 0 && !send_words(large, "PEXPIRE", name, word_of(time))) ||
        !send_words(large, source->replaces ? "RENAME" : "RENAMENX", name, large->key))
        return false;
    if (source->replaces || import->to.number == 1) {
        fl__sheet_copy(&import->sheet, large->form->kind);
        return true;
    }
    fl__sheet_leave_there(&import->sheet, source->base, large->key);
    return send_words(large, "DEL", name, (struct fl__word){0});
}

/* False: it is over. */
static bool copy(struct large *large)
{
    struct fl__import *import = large->import;
    struct fl__source *source = &import->source;
    const struct fl__word words[] = {{"TYPE", 4}, large->key}, name = word_of(large->name);
    while (!source->talk.is_open) { /* An answer that was too long has ended it. */
        import->has_failed = import->has_failed || !fl__source_ask(source);
        if (import->has_failed)
            return false;
        fl__pause(source->talk.is_open ? 0 : PAUSE_US);
    }
    if (!ask(large, words, 2))
        return false;
    if (fl__part_is(&source->talk.answer, 0, "none")) /* It was deleted meanwhile; an event tells of that. */
        return true;
    large->form = form_of(fl__text_at(&source->talk.answer, 0));
    if (large->form == NULL) {
        fl__sheet_leave(&import->sheet, source->base, large->key, FL__GOODS_OTHER, FL__TOO_LARGE);
        return true;
    }
    if (!source->replaces && send_words(large, "EXISTS", large->key, (struct fl__word){0}) &&
        import->to.number == 1) {
        fl__sheet_leave_there(&import->sheet, source->base, large->key);
        return true;
    }
    bool is_good = begin_to_tell(large) && send_words(large, "DEL", name, (struct fl__word){0});
    while (is_good && !large->is_read)
        is_good = copy_piece(large);
    if ((is_good && give_name(large)) || import->to.refusal[0] == '\0')
        return !import->has_failed;
    fl__sheet_leave(&import->sheet, source->base, large->key, large->form->kind, import->to.refusal);
    return send_words(large, "DEL", name, (struct fl__word){0});
}

bool fl__import_large(struct fl__import *import)
{
    size_t size;
    for (char *key; (key = fl__key_set_take(&import->source.large, &size)) != NULL; free(key)) {
        struct large large = {.import = import, .key = {key, size}, .place = "0", .count = 1};
        snprintf(large.name, sizeof large.name, "fairlead:import:%s", import->to.run);
        const bool goes_on = copy(&large);
        import->value.kind[0] = '\0';
        if (!goes_on || import->is_stopped || import->to.exit != FL__EXIT_OK) {
            free(key);
            return false;
        }
    }
    return true;
}
