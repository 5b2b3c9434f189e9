/* import_follow.c - keys that change in the source while they are copied, and afterwards.
 *
 * Redis tells of each change to who subscribes to keyspace events. The subscription begins before the first
 * key is read, and each key that it names is copied once more, after all that was on its way has arrived. So
 * the cluster has what the source has as soon as nothing writes there and all that was told is copied.
 *
 * Events come in order: once a PING is answered behind them, none is missing. If the connection breaks, some
 * are lost, and there is no going on. import_watch.c looks for the changes that cause no event.
 *
 * Invariant: a key that was told of since it was last asked for is in `changed`. */
#include "import.h"

#include <poll.h>
#include <search.h>
#include <stdlib.h>
#include <string.h>

#define PATTERN "__keyevent@*__:*"
#define NO_CONNECTION "it takes no second connection, for keyspace events"

/* --------------------------------------------------------------------------------------------------- keys */

struct member {
    size_t size;
    char text[];
};

static int compare(const void *a, const void *b)
{
    const struct member *first = a, *second = b;
    if (first->size != second->size)
        return first->size < second->size ? -1 : 1;
    return memcmp(first->text, second->text, first->size);
}

int fl__key_set_add(struct fl__key_set *set, struct fl__word key)
{
    struct member *member = malloc(sizeof *member + key.size);
    if (member == NULL)
        return FL_ENOMEM;
    member->size = key.size;
    if (key.size > 0)
        memcpy(member->text, key.text, key.size);
    struct member **found = tsearch(member, &set->root, compare);
    const bool is_new = found != NULL && *found == member;
    set->count += is_new;
    if (!is_new)
        free(member);
    return found == NULL ? FL_ENOMEM : is_new;
}

char *fl__key_set_take(struct fl__key_set *set, size_t *size)
{
    if (set->root == NULL)
        return NULL;
    struct member *member = *(struct member **)set->root;
    tdelete(member, &set->root, compare);
    set->count--;
    *size = member->size;
    memmove(member, member->text, member->size); /* There is room for more than the text alone. */
    return (char *)member;
}

void fl__key_set_release(struct fl__key_set *set)
{
    size_t size;
    for (char *text; (text = fl__key_set_take(set, &size)) != NULL;)
        free(text);
}

/* ------------------------------------------------------------------------------------------ the beginning */

static bool fail(struct fl__followed *followed, const char *problem)
{
    snprintf(followed->source->problem, sizeof followed->source->problem, "%s", problem);
    return false;
}

/* Behind a load balancer, a second connection may lead to another server, whose events would be of no use. */
static bool is_same_process(const struct fl__followed *followed)
{
    const char *id = fl__info_field(fl__text_at(&followed->talk.answer, 0), "run_id");
    const char *expected = followed->source->run;
    return strncmp(id != NULL ? id : "", expected, strlen(expected)) == 0;
}

static bool ask(struct fl__followed *followed, const char *command, const char *argument, fl_time_us until)
{
    struct fl__talk *talk = &followed->talk;
    const struct fl__word words[] = {{command, strlen(command)}, {argument, strlen(argument)}};
    if (fl__talk_send(talk, words, 2, until) != FL__READ_WHOLE ||
        fl__talk_hear(talk, until) != FL__READ_WHOLE)
        return fail(followed, NO_CONNECTION);
    return talk->answer.parts[0].kind != '-' || fail(followed, fl__text_at(&talk->answer, 0));
}

bool fl__followed_open(struct fl__followed *followed, struct fl__source *source)
{
    struct fl__talk *talk = &followed->talk;
    const fl_time_us until = fl__now() + source->asker.timeout;
    followed->source = source;
    talk->interrupts = -1;
    talk->keys = source->asker.keys;
    talk->server = source->talk.server;
    if (!fl__talk_open(talk, source->address, &source->asker, until))
        return fail(followed, NO_CONNECTION);
    if (!ask(followed, "INFO", "server", until))
        return false;
    if (!is_same_process(followed))
        return fail(followed, "several servers answer at this address: name the master itself");
    return ask(followed, "PSUBSCRIBE", PATTERN, until);
}

void fl__followed_close(struct fl__followed *followed)
{
    for (unsigned base = 0; base < FL__SOURCE_BASES; base++)
        fl__key_set_release(&followed->changed[base]);
    fl__talk_close(&followed->talk);
}

/* ------------------------------------------------------------------------------------------------ changes */

static bool take_event(struct fl__followed *followed)
{
    const struct fl__answer *answer = &followed->talk.answer;
    unsigned base;
    if (fl__part_is(answer, 1, "pong"))
        followed->is_complete = true;
    if (!fl__part_holds(answer, 0, "$$$$") || !fl__part_is(answer, 1, "pmessage"))
        return true;
    if (sscanf(fl__text_at(answer, 3), "__keyevent@%u__:", &base) != 1 || base >= FL__SOURCE_BASES)
        return fail(followed, "its keyspace events cannot be understood");
    const struct fl__word key = {fl__text_at(answer, 4), answer->parts[4].size};
    if (followed->is_ignored[base])
        return true;
    const int added = fl__key_set_add(&followed->changed[base], key);
    followed->behind += added > 0;
    return added >= 0 || fail(followed, "memory is short here");
}

bool fl__followed_hear(struct fl__followed *followed)
{
    struct fl__talk *talk = &followed->talk;
    enum fl__read read = fl__talk_pull(talk);
    while (read == FL__READ_MORE && (read = fl__answer_next(&talk->answer)) == FL__READ_WHOLE) {
        if (!take_event(followed))
            return false;
        read = FL__READ_MORE;
    }
    return read == FL__READ_MORE ||
           fail(followed, "the connection for keyspace events broke, and some are lost");
}

bool fl__followed_take(struct fl__followed *followed, unsigned *base)
{
    for (unsigned k = 0; k < FL__SOURCE_BASES; k++) {
        followed->turn = (followed->turn + 1) % FL__SOURCE_BASES;
        struct fl__key_set *changed = &followed->changed[followed->turn];
        if (changed->count == 0)
            continue;
        *base = followed->turn;
        followed->behind -= changed->count;
        bool is_good = true;
        size_t size;
        for (char *text; is_good && (text = fl__key_set_take(changed, &size)) != NULL; free(text))
            is_good = fl__source_want(followed->source, (struct fl__word){text, size});
        return is_good;
    }
    return false;
}

bool fl__followed_end(struct fl__followed *followed)
{
    const struct fl__word ping = {"PING", 4};
    return fl__talk_send(&followed->talk, &ping, 1, fl__now() + followed->source->asker.timeout) ==
               FL__READ_WHOLE ||
           fail(followed, "the connection for keyspace events broke, and some are lost");
}
