/* import_read.c - reads keys from a Redis, in a pipeline, and packs them into parcels.
 *
 * SCAN names keys; of each one PTTL and DUMP are asked. What was asked for stands in a queue, in the order of
 * the answers, until it is answered. So when the connection breaks, the rest is asked for again. That is no
 * loss as long as the same process answers: another one has its keys in another order, and SCAN could not go
 * on in the middle.
 *
 * The source holds the answers in its memory until they are taken. So the larger values are, the fewer are
 * asked for at the same time. */
#include "import.h"

#include <stdlib.h>
#include <string.h>

#define SCAN_COUNT "512"
#define WINDOW_MAX 512u
#define WINDOW_MIN 4u
#define WINDOW_SIZE                                                                                          \
    (8u << 20)                /* Of the answers that are awaited, if they are like the largest one of late. */
#define DRAFT_MAX (64u << 10) /* More is not written at once. */
#define PATIENCE_US 60000000u /* Without the source. */
#define RETRY_US 200000u
#define GONE (-2)

/* ------------------------------------------------------------------------------------------------ parcels */

struct fl__parcel *fl__parcel_create(unsigned base)
{
    struct fl__parcel *parcel = calloc(1, sizeof *parcel);
    if (parcel != NULL)
        parcel->base = base;
    return parcel;
}

void fl__parcel_release(struct fl__parcel *parcel)
{
    if (parcel != NULL)
        fl__draft_release(&parcel->draft);
    free(parcel);
}

struct fl__word fl__parcel_key(const struct fl__parcel *parcel, unsigned place)
{
    const struct fl__packed *key = &parcel->keys[place];
    return (struct fl__word){parcel->draft.bytes + key->key_at, key->key_size};
}

void fl__pile_add(struct fl__pile *pile, struct fl__parcel *parcel)
{
    parcel->next = NULL;
    if (pile->first == NULL)
        pile->first = parcel;
    else
        pile->last->next = parcel;
    pile->last = parcel;
    pile->size += parcel->draft.size;
}

void fl__pile_add_first(struct fl__pile *pile, struct fl__parcel *parcel)
{
    parcel->next = pile->first;
    pile->first = parcel;
    if (parcel->next == NULL)
        pile->last = parcel;
    pile->size += parcel->draft.size;
}

struct fl__parcel *fl__pile_take(struct fl__pile *pile)
{
    struct fl__parcel *parcel = pile->first;
    if (parcel == NULL)
        return NULL;
    pile->first = parcel->next;
    pile->size -= parcel->draft.size;
    return parcel;
}

/* ----------------------------------------------------------------------------------------- the connection */

static bool fail(struct fl__source *source, const char *format, ...) __attribute__((format(printf, 2, 3)));
static bool fail(struct fl__source *source, const char *format, ...)
{
    va_list values;
    va_start(values, format);
    vsnprintf(source->problem, sizeof source->problem, format, values);
    va_end(values);
    return false;
}

/* One command alone, whose answer is waited for. False: there is none, or it is an error. */
bool fl__source_ask_alone(struct fl__source *source, const struct fl__word *words, size_t count)
{
    struct fl__talk *talk = &source->talk;
    const fl_time_us until = fl__now() + source->asker.timeout;
    enum fl__read read = fl__talk_send(talk, words, count, until);
    if (read == FL__READ_WHOLE)
        read = fl__talk_hear(talk, until);
    if (read == FL__READ_SILENCE)
        return fail(source, "it does not answer in time");
    if (read != FL__READ_WHOLE)
        return fail(source, "%s",
                    read == FL__READ_END ? talk->problem : "it does not speak the Redis protocol");
    return talk->answer.parts[0].kind != '-' || fail(source, "it says: %s", fl__text_at(&talk->answer, 0));
}

bool fl__source_query(struct fl__source *source, const char *command)
{
    struct fl__word words[4];
    size_t count = 0;
    for (; *command != '\0' && count < 4; command += *command == ' ') {
        words[count] = (struct fl__word){command, strcspn(command, " ")};
        command += words[count++].size;
    }
    return fl__source_ask_alone(source, words, count);
}

const char *fl__info_field(const char *info, const char *name)
{
    const size_t size = strlen(name);
    for (const char *line = info; line != NULL; line = strchr(line, '\n')) {
        line += *line == '\n';
        if (strncmp(line, name, size) == 0 && line[size] == ':')
            return line + size + 1;
    }
    return NULL;
}

/* Lines as "db0:keys=3,expires=0,avg_ttl=0", of each database that has keys. */
static void read_sizes(struct fl__source *source, const char *info)
{
    unsigned base;
    unsigned long long keys;
    memset(source->sizes, 0, sizeof source->sizes);
    for (const char *line = info; line != NULL; line = strchr(line, '\n')) {
        line += *line == '\n';
        if (sscanf(line, "db%u:keys=%llu", &base, &keys) != 2)
            continue;
        if (base < FL__SOURCE_BASES)
            source->sizes[base] = keys;
        else
            fl__sheet_leave_base(source->sheet, base, keys, "the cluster has no such database");
    }
}

/* Redis 7.2 and later write values in a newer form. */
static bool is_too_new(const char *info)
{
    unsigned major = 0, minor = 0;
    const char *version = fl__info_field(info, "redis_version");
    return version != NULL && sscanf(version, "%u.%u", &major, &minor) == 2 &&
           (major > 7 || (major == 7 && minor > 0));
}

/* Learns who is there. False: it cannot be read, or it is another process than before. */
static bool look(struct fl__source *source)
{
    char run[sizeof source->run] = "";
    if (!fl__source_query(source, "INFO"))
        return false;
    const char *info = fl__text_at(&source->talk.answer, 0), *id = fl__info_field(info, "run_id");
    if (id != NULL)
        snprintf(run, sizeof run, "%.*s", (int)strcspn(id, "\r\n"), id);
    const bool is_known = source->is_known;
    source->is_known = true;
    if (is_known) {
        if (strcmp(run, source->run) == 0)
            return true;
        source->has_changed = true;
        return fail(source, "it was restarted, and has its keys in another order now");
    }
    memcpy(source->run, run, sizeof run);
    if (is_too_new(info))
        return fail(source,
                    "it is newer than Redis 7.0, and writes values in a form that Fairlead does not know");
    const char *link = fl__info_field(info, "master_link_status");
    if (link != NULL && strncmp(link, "up", 2) != 0)
        return fail(source, "it is a replica without a connection to its master, and may lack keys");
    const char *enabled = fl__info_field(info, "cluster_enabled");
    const char *role = fl__info_field(info, "role");
    source->is_master =
        role != NULL && strncmp(role, "master", 6) == 0 && fl__info_field(info, "fairlead_version") == NULL;
    source->is_part = enabled != NULL && *enabled == '1' && fl__info_field(info, "fairlead_version") == NULL;
    return true;
}

bool fl__source_measure(struct fl__source *source)
{
    if (!fl__source_query(source, "INFO keyspace"))
        return false;
    read_sizes(source, fl__text_at(&source->talk.answer, 0));
    return true;
}

static bool connect_to(struct fl__source *source)
{
    struct fl__talk *talk = &source->talk;
    struct fl__word login[3];
    const fl_time_us until = fl__now() + source->asker.timeout;
    const size_t login_count = fl__asker_login(&source->asker, login);
    char select[24];
    fl__talk_close(talk);
    talk->answer.size_max = FL__DUMP_SIZE_MAX + (64u << 10); /* And what stands around it. */
    talk->keys = source->asker.keys;
    if (!fl__talk_dial(talk, source->address))
        return fail(source, "%s", talk->problem);
    const enum fl__read read = fl__talk_flush(talk, until);
    if (read != FL__READ_WHOLE)
        return fail(source, "%s", read == FL__READ_END ? talk->problem : "it does not answer in time");
    if ((login_count > 0 && !fl__source_ask_alone(source, login, login_count)) || !look(source))
        return false;
    if (source->is_part) /* A replica answers only who says so; a master does not mind. */
        (void)fl__source_query(source, "READONLY");
    snprintf(select, sizeof select, "SELECT %u", source->base);
    return source->base == 0 || fl__source_query(source, select);
}

/* What was asked for and not answered is asked for again. */
static bool connect_again(struct fl__source *source)
{
    const fl_time_us now = fl__now();
    if (now < source->retry_at)
        return true;
    source->asked = 0;
    source->has_time = false;
    source->refusal[0] = '\0';
    if (connect_to(source)) {
        source->lost_at = 0;
        source->heard_at = fl__now();
        return true;
    }
    fl__talk_close(&source->talk);
    source->lost_at = source->lost_at == 0 ? now : source->lost_at;
    source->retry_at = fl__now() + RETRY_US;
    return !source->has_changed && now - source->lost_at < PATIENCE_US;
}

bool fl__source_open(struct fl__source *source)
{
    source->talk.interrupts = -1;
    /* Whoever may not do this would be told so for each key. */
    return connect_to(source) && fl__source_query(source, "DUMP fairlead:none") &&
           fl__source_query(source, "PTTL fairlead:none");
}

void fl__source_close(struct fl__source *source)
{
    for (; source->count > 0; source->count--, source->first = (source->first + 1) % source->room)
        free(source->queue[source->first].text);
    free(source->queue);
    fl__key_set_release(&source->large);
    fl__parcel_release(source->parcel);
    fl__talk_close(&source->talk);
}

/* -------------------------------------------------------------------------------------------------- queue */

/* A copy of a key; NULL: a SCAN. */
static bool push(struct fl__source *source, const char *key, size_t size)
{
    if (source->count == source->room) {
        const size_t room = source->room == 0 ? 1024 : 2 * source->room;
        struct fl__wanted_key *queue = malloc(room * sizeof *queue);
        if (queue == NULL)
            return fail(source, "memory is short here");
        for (size_t k = 0; k < source->count; k++)
            queue[k] = source->queue[(source->first + k) % source->room];
        free(source->queue);
        source->queue = queue;
        source->room = room;
        source->first = 0;
    }
    char *text = key != NULL ? malloc(size + 1) : NULL;
    if (key != NULL && text == NULL)
        return fail(source, "memory is short here");
    if (key != NULL)
        memcpy(text, key, size);
    source->queue[(source->first + source->count++) % source->room] = (struct fl__wanted_key){text, size};
    return true;
}

static void drop_first(struct fl__source *source)
{
    free(source->queue[source->first].text);
    source->first = (source->first + 1) % source->room;
    source->count--;
    source->asked -= source->asked > 0;
    source->has_time = false;
    source->refusal[0] = '\0';
}

/* ------------------------------------------------------------------------------------------------- asking */

static void write_question(struct fl__source *source, const struct fl__wanted_key *key)
{
    struct fl__draft *draft = &source->talk.draft;
    const struct fl__word scan[] = {{"SCAN", 4},
                                    {source->cursor, strlen(source->cursor)},
                                    {"COUNT", 5},
                                    {SCAN_COUNT, strlen(SCAN_COUNT)}};
    const struct fl__word time[] = {{"PTTL", 4}, {key->text, key->size}};
    const struct fl__word dump[] = {{"DUMP", 4}, {key->text, key->size}};
    if (key->text == NULL) {
        fl__draft_command(draft, scan, 4);
        return;
    }
    fl__draft_command(draft, time, 2);
    fl__draft_command(draft, dump, 2);
}

static size_t window_of(const struct fl__source *source)
{
    const size_t window = WINDOW_SIZE / (source->largest + 1);
    return window > WINDOW_MAX ? WINDOW_MAX : window < WINDOW_MIN ? WINDOW_MIN : window;
}

/* For import_large.c. */
static bool put_aside(struct fl__source *source, const struct fl__wanted_key *key)
{
    return fl__key_set_add(&source->large, (struct fl__word){key->text, key->size}) >= 0 ||
           fail(source, "memory is short here");
}

/* All nodes stop for as long as it takes to make a value. A string is made at once, elements are not. */
static bool is_large(struct fl__word dump)
{
    return dump.size >
           (fl__goods_of(dump.text, dump.size) == FL__GOODS_STRING ? FL__DUMP_SIZE_MAX : FL__WHOLE_MAX);
}

/* What follows a connection that has ended in this way. */
static bool lose(struct fl__source *source, enum fl__read read)
{
    const struct fl__wanted_key *key = &source->queue[source->first];
    fl__talk_hang_up(&source->talk);
    if (read == FL__READ_BAD || (read == FL__READ_LONG && key->text == NULL))
        return fail(source, "its answers cannot be understood");
    if (read == FL__READ_LONG) {
        const bool is_aside = put_aside(source, key);
        drop_first(source);
        return is_aside;
    }
    return true;
}

bool fl__source_ask(struct fl__source *source)
{
    struct fl__talk *talk = &source->talk;
    if (talk->is_open && source->asked > 0 && fl__now() - source->heard_at > PATIENCE_US)
        fl__talk_hang_up(talk);
    if (!talk->is_open && !connect_again(source))
        return false;
    if (!talk->is_open)
        return true;
    for (const size_t window = window_of(source);
         source->asked < source->count && source->asked < window && talk->draft.size < DRAFT_MAX;
         source->asked++)
        write_question(source, &source->queue[(source->first + source->asked) % source->room]);
    return talk->draft.size == 0 || fl__talk_push(talk) != FL__READ_END || lose(source, FL__READ_END);
}

/* ------------------------------------------------------------------------------------------------ hearing */

/* The next keys, and before them the next SCAN: its answer comes while their values are on their way. */
static bool take_names(struct fl__source *source)
{
    const struct fl__answer *answer = &source->talk.answer;
    if (answer->parts[0].kind == '-')
        return fail(source, "it says: %s", fl__text_at(answer, 0));
    if (!fl__part_holds(answer, 0, "$*") || answer->parts[1].size >= sizeof source->cursor)
        return fail(source, "its answer to SCAN cannot be understood");
    snprintf(source->cursor, sizeof source->cursor, "%s", fl__text_at(answer, 1));
    drop_first(source);
    if (strcmp(source->cursor, "0") != 0 && !push(source, NULL, 0))
        return false;
    for (uint64_t k = 0; k < answer->parts[2].count; k++) {
        if (!push(source, fl__text_at(answer, 3 + k), answer->parts[3 + k].size))
            return false;
    }
    return true;
}

static void close_parcel(struct fl__source *source)
{
    if (source->parcel != NULL && source->parcel->count > 0) {
        fl__pile_add(source->pile, source->parcel);
        source->parcel = NULL;
    }
}

/* The parcel with room for so much more; NULL, and a problem: there is no memory. */
static struct fl__parcel *open_parcel(struct fl__source *source, size_t size)
{
    const struct fl__parcel *parcel = source->parcel;
    if (parcel != NULL && (parcel->count == FL__PARCEL_KEYS || parcel->draft.size + size > FL__PARCEL_SIZE))
        close_parcel(source);
    if (source->parcel == NULL)
        source->parcel = fl__parcel_create(source->base);
    if (source->parcel == NULL)
        (void)fail(source, "memory is short here");
    return source->parcel;
}

/* RESTORE, or without a value DEL. */
static bool pack(struct fl__source *source, const struct fl__wanted_key *key, const struct fl__word *dump)
{
    char time[24];
    struct fl__parcel *parcel = open_parcel(source, key->size + (dump != NULL ? dump->size : 0));
    if (parcel == NULL)
        return false;
    struct fl__draft *draft = &parcel->draft;
    const size_t at = draft->size;
    fl__draft_begin(draft, dump == NULL ? 2 : source->replaces ? 5 : 4);
    fl__draft_word(draft, dump == NULL ? "DEL" : "RESTORE", dump == NULL ? 3 : 7);
    fl__draft_word(draft, key->text, key->size);
    const size_t key_end = draft->size - 2;
    if (dump != NULL) { /* 0 would be for ever, and stands for less than a millisecond here. */
        const long long left = source->time_ms < 0    ? 0
                               : source->time_ms == 0 ? 1
                                                      : (long long)source->time_ms;
        fl__draft_word(draft, time, (size_t)snprintf(time, sizeof time, "%lld", left));
        fl__draft_word(draft, dump->text, dump->size);
    }
    if (dump != NULL && source->replaces)
        fl__draft_word(draft, "REPLACE", 7);
    if (draft->failed)
        return fail(source, "memory is short here");
    parcel->keys[parcel->count++] =
        (struct fl__packed){.at = at,
                            .size = draft->size - at,
                            .key_at = key_end - key->size,
                            .key_size = key->size,
                            .kind = dump == NULL ? FL__GOODS_OTHER : fl__goods_of(dump->text, dump->size)};
    return true;
}

static bool take_value(struct fl__source *source, const struct fl__wanted_key *key)
{
    const struct fl__answer *answer = &source->talk.answer;
    const struct fl__part *part = &answer->parts[0];
    const struct fl__word name = {key->text, key->size}, dump = {fl__text_at(answer, 0), part->size};
    bool is_good = true;
    if (part->kind == '-' || source->refusal[0] != '\0')
        fl__sheet_leave(source->sheet, source->base, name, FL__GOODS_OTHER,
                        source->refusal[0] != '\0' ? source->refusal : dump.text);
    else if (part->kind == '$' && source->time_ms != GONE && is_large(dump))
        is_good = put_aside(source, key);
    else if (part->kind == '$' && source->time_ms != GONE)
        is_good = pack(source, key, &dump);
    else if (source->sheet
                 ->is_first_over) /* It has been deleted, or has expired, and may be in the cluster. */
        is_good = pack(source, key, NULL);
    source->largest -= source->largest / WINDOW_MAX;
    if (part->size > source->largest)
        source->largest = part->size;
    drop_first(source);
    return is_good;
}

/* The time comes first, then the value. */
static bool take_answer(struct fl__source *source)
{
    const struct fl__answer *answer = &source->talk.answer;
    if (source->asked == 0)
        return fail(source, "it says more than it was asked");
    const struct fl__wanted_key *key = &source->queue[source->first];
    if (key->text == NULL)
        return take_names(source);
    if (source->has_time)
        return take_value(source, key);
    source->has_time = true;
    if (answer->parts[0].kind == '-')
        snprintf(source->refusal, sizeof source->refusal, "%s", fl__text_at(answer, 0));
    else
        source->time_ms = fl__number_at(answer, 0);
    return true;
}

bool fl__source_hear(struct fl__source *source)
{
    struct fl__talk *talk = &source->talk;
    enum fl__read read = fl__talk_pull(talk);
    source->heard_at = fl__now();
    while (read == FL__READ_MORE && (read = fl__answer_next(&talk->answer)) == FL__READ_WHOLE) {
        if (!take_answer(source))
            return false;
        read = FL__READ_MORE;
    }
    if (source->count == 0)
        close_parcel(source);
    return read == FL__READ_MORE || lose(source, read);
}

/* ------------------------------------------------------------------------------------------------- a base */

bool fl__source_select(struct fl__source *source, unsigned base)
{
    char select[24];
    snprintf(select, sizeof select, "SELECT %u", base);
    /* A new connection selects it by itself. */
    const bool is_there = base == source->base || !source->talk.is_open || fl__source_query(source, select);
    source->base = base;
    return is_there;
}

bool fl__source_begin(struct fl__source *source, unsigned base)
{
    source->largest = 0;
    snprintf(source->cursor, sizeof source->cursor, "0");
    return fl__source_select(source, base) && push(source, NULL, 0);
}

bool fl__source_want(struct fl__source *source, struct fl__word key)
{
    return push(source, key.text, key.size);
}

void fl__source_forget(struct fl__source *source)
{
    while (source->count > 0)
        drop_first(source);
}

bool fl__source_is_done(const struct fl__source *source)
{
    return source->count == 0;
}
