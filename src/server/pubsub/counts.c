/* counts.c - asks the other members for their subscribers: see counts.h. own_counts.c answers them. */
#include "server/pubsub/counts.h"

#include "admin/state/admin.h"
#include "keyspace/entry/command.h"
#include "keyspace/entry/payload.h"
#include "resp/limits.h"
#include "server/connection/blanks.h"
#include "server/connection/client.h"
#include "server/connection/pending.h"
#include "server/counts/headcount.h"
#include "server/monitor/stats.h"
#include "server/pubsub/own_counts.h"
#include "server/state/server.h"

#include <stdlib.h>
#include <string.h>

/* A question of this size takes no further commands. The host sends short questions ahead of entries. */
#define QUESTION_SIZE_FULL ((size_t)8 << 10)

_Static_assert(FL__POLL_SIZE_MAX == 16 << 20, "FL__ERROR_TOO_MANY_NAMES names this limit");

struct fl__counts {
    /* The headcounts that wait to be asked, oldest first. Each has a reference until its end. */
    struct fl__link counts, lists;
    uint32_t asked_count; /* Tallies that were asked, and have not ended. */
    /* A list makes each member go through all its channels. So only one is asked at a time. */
    bool is_list_asked;
    uint64_t hash_seed;
};

struct fl__counts *fl__counts_create(uint64_t hash_seed)
{
    struct fl__counts *all = calloc(1, sizeof *all);
    if (all == NULL)
        return NULL;
    fl__link_init(&all->counts);
    fl__link_init(&all->lists);
    all->hash_seed = hash_seed;
    return all;
}

bool fl__counts_are_open(const struct fl_server *server)
{
    const struct fl__counts *all = server->counts;
    return all->asked_count > 0 || !fl__link_is_alone(&all->counts) || !fl__link_is_alone(&all->lists);
}

/* --------------------------------------------------------------------------------------- the node's polls */

static void *next_question(void *context, struct fl_io_buffer *question)
{
    struct fl__counts *all = ((struct fl_server *)context)->counts;
    const bool may_ask_list = !all->is_list_asked && !fl__link_is_alone(&all->lists);
    struct fl__link *queue = may_ask_list ? &all->lists : &all->counts;
    if (fl__link_is_alone(queue))
        return NULL;
    struct fl__headcount *headcount = fl__container(fl__link_take_first(queue), struct fl__headcount, queue);
    fl_assert(headcount->phase == FL__HEADCOUNT_GATHERING);
    headcount->phase = FL__HEADCOUNT_ASKED;
    all->asked_count++;
    all->is_list_asked |= may_ask_list;
    *question = (struct fl_io_buffer){headcount->question.data, headcount->question.size};
    return headcount;
}

static void on_answer(void *context, void *headcount, struct fl_io_buffer answer)
{
    const struct fl_server *server = context;
    fl__headcount_take_answer(headcount, (struct fl__bytes){answer.data, answer.size},
                              server->counts->hash_seed, FL__CLIENTS_MEMORY_MAX);
}

static void on_end(void *context, void *poll, bool is_complete)
{
    struct fl_server *server = context;
    struct fl__headcount *headcount = poll;
    fl_assert(headcount->phase == FL__HEADCOUNT_ASKED);
    headcount->phase = FL__HEADCOUNT_ENDED;
    server->counts->asked_count--;
    if (fl__subject_is_list(headcount->subject))
        server->counts->is_list_asked = false;
    if (!is_complete || headcount->lacks_answer)
        server->stats->incomplete_counts += headcount->use_count;
    for (struct fl__client *client; (client = fl__blanks_take_waiting(headcount)) != NULL;)
        fl__client_touch(client);
    fl__headcount_release(headcount);
}

static void *answer(void *server, struct fl_io_buffer question, size_t *answer_size)
{
    struct fl__reply out;
    fl__reply_init(&out, 2, FL__POLL_SIZE_MAX);
    if (!fl__own_counts_answer(server, (struct fl__bytes){question.data, question.size}, &out))
        fl__reply_release(&out);
    *answer_size = out.size;
    return out.data;
}

int fl__counts_attach(struct fl_server *server)
{
    static const struct fl__poll_hooks hooks = {next_question, on_answer, on_end, answer};
    return fl__admin_poll_attach(fl__admin_of(server->node), &hooks, server);
}

/* ------------------------------------------------------------------------------------------------- asking */

static enum fl__poll_reach find_reach(const struct fl_server *server)
{
    return server->node != NULL ? fl__admin_poll_reach(fl__admin_of(server->node)) : FL__POLL_UNREACHABLE;
}

static struct fl__headcount_item ask_in_new_headcount(struct fl_server *server, struct fl__link *queue,
                                                      struct fl__count_item item)
{
    struct fl__headcount *headcount = fl__headcount_create(&server->clients.memory, FL__POLL_SIZE_MAX);
    if (headcount == NULL)
        return (struct fl__headcount_item){0};
    const struct fl__headcount_item added = fl__headcount_add(headcount, item);
    if (added.headcount == NULL) {
        fl__headcount_release(headcount);
        return added;
    }
    fl__link_append(queue, &headcount->queue);
    fl__admin_poll_soon(fl__admin_of(server->node));
    return added;
}

/* Adds the item to a question that has not left yet. The result's headcount is NULL if the item is too large,
 * or memory has run out. */
static struct fl__headcount_item ask(struct fl_server *server, struct fl__count_item item)
{
    const bool is_list = fl__subject_is_list(item.subject);
    struct fl__link *queue = is_list ? &server->counts->lists : &server->counts->counts;
    if (fl__link_is_alone(queue))
        return ask_in_new_headcount(server, queue, item);
    struct fl__headcount *last = fl__container(queue->previous, struct fl__headcount, queue);
    const bool may_share =
        is_list ? fl__headcount_ends_with(last, item) : last->question.size < QUESTION_SIZE_FULL;
    return may_share ? fl__headcount_add(last, item) : ask_in_new_headcount(server, queue, item);
}

/* No client can subscribe to a longer name, and PUBLISH refuses it. */
static bool may_have_subscribers(struct fl__bytes channel)
{
    return channel.size <= FL__KEY_SIZE_MAX;
}

/* ------------------------------------------------------------------------------------------------ PUBLISH */

static struct fl__count_item item_of_message(bool sharded, struct fl__bytes channel)
{
    return (struct fl__count_item){sharded ? FL__COUNT_SHARD_RECEIVERS : FL__COUNT_RECEIVERS, channel};
}

/* All messages of one write are in one headcount, in their order, so the write holds only its first item. */
static void ask_for_message(struct fl__pending *write, const struct fl__command *command,
                            struct fl__bytes channel)
{
    const bool sharded = command->first_key > 0; /* A shard channel counts as a key. */
    const struct fl__count_item item = item_of_message(sharded, channel);
    if (!may_have_subscribers(channel))
        return;
    if (write->receivers.headcount != NULL) {
        (void)fl__headcount_add(write->receivers.headcount, item);
        return;
    }
    write->receivers = ask(write->server, item);
    if (write->receivers.headcount != NULL)
        (void)fl__headcount_hold(write->receivers.headcount);
}

/* Decides whether the write's replies count the other members' receivers. */
static bool wants_receivers(struct fl__pending *write)
{
    /* All nodes keep the reply of ONCE, so it says 0. */
    if (write->silent || fl__once_is_set(&write->client->once))
        return false;
    const enum fl__poll_reach reach = find_reach(write->server);
    write->counts_cluster = reach != FL__POLL_ALONE;
    return reach == FL__POLL_POSSIBLE;
}

void fl__counts_ask_for_publish(struct fl__pending *write, struct fl__bytes channel)
{
    if (wants_receivers(write))
        ask_for_message(write, write->command, channel);
}

void fl__counts_ask_for_transaction(struct fl__pending *write)
{
    struct fl__payload_reader reader = {0};
    struct fl__bytes key;
    uint64_t note;
    if (!wants_receivers(write))
        return;
    fl__payload_open(&reader, (struct fl__bytes){write->data, write->size});
    while (reader.conditions_left > 0)
        fl__payload_next_condition(&reader, &key, &note);
    while (reader.left > 0 && fl__payload_next(&reader) == FL_OK) {
        const bool is_hole = reader.arg_count == 0;
        const struct fl__command *command =
            is_hole ? NULL : fl__command_find(&fl__commands, reader.args, reader.arg_count, NULL);
        if (command != NULL && command->publishes)
            ask_for_message(write, command, reader.args[1]);
    }
    fl__payload_release(&reader);
}

static size_t integer_reply_size(uint64_t number)
{
    char digits[FL__NUMBER_SIZE];
    return strlen(":\r\n") + fl__number_print((int64_t)number, digits);
}

uint64_t fl__counts_receivers(void *owner, bool sharded, struct fl__bytes channel, uint64_t own_count,
                              size_t reply_at)
{
    struct fl_server *server = owner;
    struct fl__pending *write = server->task.request->owner; /* Only the entry of a client has a reply. */
    if (!write->counts_cluster || write->client == NULL)
        return own_count;
    struct fl__headcount_item *item = &write->receivers;
    /* Seeking passes over the messages that were not published, for example for lack of rights. */
    if (item->headcount == NULL || !fl__headcount_seek(item, item_of_message(sharded, channel))) {
        server->stats->incomplete_counts++;
        return own_count;
    }
    if (item->headcount->phase == FL__HEADCOUNT_ENDED)
        return own_count + fl__headcount_count(item->headcount, item->index);
    fl__blanks_add(write->client, reply_at, integer_reply_size(own_count), item);
    return own_count;
}

/* ------------------------------------------------------------------------------------------------- PUBSUB */

/* These libraries send READONLY to the master too, if the application reads from replicas. */
static bool sends_readonly_to_all(const struct fl__client *client)
{
    static const char *const libraries[] = {"redis-py", "go-redis"};
    for (size_t k = 0; client->library != NULL && k < sizeof libraries / sizeof libraries[0]; k++)
        if (strncmp(client->library, libraries[k], strlen(libraries[k])) == 0)
            return true;
    return false;
}

/* A cluster client may add up the replies of all nodes, and the sum must have each subscriber once. */
enum fl__count_scope fl__counts_scope(const struct fl__client *client)
{
    switch (find_reach(client->server)) {
    case FL__POLL_ALONE:
        return FL__SCOPE_THIS_NODE;
    case FL__POLL_UNREACHABLE:
        client->server->stats->incomplete_counts++;
        return FL__SCOPE_THIS_NODE;
    case FL__POLL_POSSIBLE:
        break;
    }
    if (client->login.is_admitted_alone) {
        /* The other members may know that this user was deleted. */
        client->server->stats->incomplete_counts++;
        return FL__SCOPE_THIS_NODE;
    }
    if (!client->readonly)
        return FL__SCOPE_CLUSTER;
    /* The client has one connection without READONLY, which counts the cluster. That is the connection to
     * the node that the client takes for the master, whether or not that node still leads. */
    if (!sends_readonly_to_all(client))
        return FL__SCOPE_NODE_BOUND;
    return FL__SCOPE_THIS_NODE; /* No connection of the client counts the cluster. */
}

void fl__counts_complete(struct fl__client *client, struct fl__reply *reply, size_t at,
                         struct fl__count_item item)
{
    const bool is_list = fl__subject_is_list(item.subject);
    if (reply->failed || (!is_list && !may_have_subscribers(item.name)))
        return;
    const struct fl__headcount_item asked = ask(client->server, item);
    if (asked.headcount != NULL) {
        fl__blanks_add(client, at, reply->size - at, &asked);
        return;
    }
    reply->size = at;
    if (item.name.size > FL__POLL_SIZE_MAX - FL__COUNT_ITEM_OVERHEAD)
        fl__reply_error(reply, FL__ERROR_TOO_MANY_NAMES);
    else
        fl__error(reply, FL__CODE_NO_MEMORY, "memory could not be allocated");
}
