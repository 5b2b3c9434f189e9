/* member_request.c - one question at a time to a node, over its Redis port, without waiting for it.
 *
 * The connection is kept from one question to the next, and closed when a question fails. The caller has
 * the poll() and the clock.
 *
 * Anybody may answer there. So an answer has limits: its bytes, and its parts, for which this node takes
 * memory. A member that says more than it was asked is not asked on that connection any more. */
#include "server/connection/login.h"
#include "web.h"

#include <stdio.h>
#include <string.h>

#define PARTS_MAX 256 /* A view has 5, and 128 events. */

void fl__member_request_close(struct fl__member_request *query)
{
    fl__ask_release(&query->ask, 1);
    query->answer = NULL;
    query->is_open = false;
}

static void fail(struct fl__member_request *query, enum fl__cause cause, const char *why)
{
    fl__problem_set(&query->problem, cause, "%s", why);
    fl__member_request_close(query);
}

/* After the question went on, or failed. */
static void look(struct fl__member_request *query)
{
    const struct fl__ask *ask = &query->ask;
    if (fl__ask_is_open(ask))
        return;
    query->is_open = false;
    query->is_unknown = !ask->answered && ask->is_sent;
    if (!ask->answered || ask->talk.answer.parts[0].kind == '-')
        fail(query, ask->problem.cause, fl__problem_reply(&ask->problem));
    else
        query->answer = &ask->talk.answer;
}

/* Connects, once the place is known. */
static void find_place(struct fl__member_request *query, struct fl__names *names, double now_s)
{
    char found[FL__FOUND_SIZE] = "";
    enum fl__name_state state = fl__names_find(names, query->place.host, now_s, found);
    if (state == FL__NAME_LOST)
        fail(query, FL__CAUSE_NAME, found);
    if (state != FL__NAME_FOUND)
        return;
    fl_address_join(query->ask.address, found, query->place.port);
    query->ask.talk.server = query->place.host; /* Its certificate may name that, and not the address. */
    fl__ask_dial(&query->ask);
    look(query);
}

/* The connection gets its name before anybody logs in: so it stands in ACL LOG if the password is wrong. What
 * may name itself is a member; if that, or the name, is refused, nothing else is looked at. Returns how many
 * answers come for it. */
static unsigned write_name(struct fl__draft *draft, const struct fl__asking *who)
{
    const struct fl__word member[] = {
        {"AUTH", 4}, {FL__USER_MEMBER, strlen(FL__USER_MEMBER)}, {who->pass, strlen(who->pass)}};
    const struct fl__word name[] = {{"CLIENT", 6}, {"SETNAME", 7}, {who->name, strlen(who->name)}};
    if (who->user != NULL) /* Without a login after it, the visitor would go on as a member, who may look. */
        fl__draft_command(draft, member, 3);
    fl__draft_command(draft, name, 3);
    return who->user != NULL ? 2 : 1;
}

void fl__member_request_ask(struct fl__member_request *query, struct fl__names *names,
                            const struct fl__place *place, const struct fl__asking *who,
                            const char *const *words, double now_s, double patience_s)
{
    struct fl__ask *ask = &query->ask;
    unsigned more = 0;
    if (strcmp(query->place.host, place->host) != 0 || query->place.port != place->port)
        fl__member_request_close(query);
    query->place = *place;
    fl__problem_clear(&query->problem);
    query->until_s = now_s + patience_s;
    query->is_open = true;
    query->is_unknown = false;
    query->answer = NULL;
    ask->keep = true;
    ask->is_guest = who->is_guest;
    ask->talk.answer.size_max = FL__ANSWER_SIZE_MAX;
    ask->talk.answer.part_max = PARTS_MAX;
    memset(ask->words, 0, sizeof ask->words);
    for (size_t k = 0; k < FL__ASK_WORDS && words[k] != NULL; k++)
        ask->words[k] = words[k];
    if (who->name != NULL && !ask->talk.is_open)
        more = write_name(&ask->talk.draft, who);
    fl__ask_write(ask, who->user,
                  (struct fl__word){who->password.size > 0 ? who->password.data : NULL, who->password.size});
    ask->due += more;
    if (!ask->talk.is_open)
        find_place(query, names, now_s);
}

short fl__member_request_events(const struct fl__member_request *query, int *file)
{
    const struct fl__talk *talk = &query->ask.talk;
    *file = query->is_open && talk->is_open ? talk->socket : -1;
    return fl__talk_events(talk);
}

void fl__member_request_advance(struct fl__member_request *query, struct fl__names *names, short events,
                                double now_s)
{
    struct fl__ask *ask = &query->ask;
    if (!query->is_open)
        return;
    if (!ask->talk.is_open) {
        find_place(query, names, now_s);
    } else if (events != 0) {
        fl__ask_advance(ask);
        look(query);
    }
    if (!query->is_open || now_s < query->until_s)
        return;
    fl__ask_give_up(ask, FL__CAUSE_SILENT,
                    ask->talk.is_open ? "it does not answer"
                                      : "its name cannot be looked up: the name server does not answer");
    look(query);
}
