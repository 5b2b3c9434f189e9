/* change_check.c - decides whether a membership change is safe, and what its first step is.
 *
 * The verdict depends only on the configuration and on which members are heard now, not on earlier requests.
 * So a repeated request finds its change done or under way, on any leader.
 *
 * A change is always refused if it could not be committed, or would leave a cluster without a quorum. A
 * change that only weakens the cluster is refused unless it is forced. That is the case if
 *
 *   - fewer voters may fail afterwards than now;
 *   - the quorum would need a new voter at once because another is down, which should be replaced instead;
 *   - the member that is to be replaced is up;
 *   - a witness would be left with one data voter. A *data voter* is a voter that is no witness.
 *
 * A cluster serves only while a majority of its voters, and one data voter, are up. So the last data voter
 * never goes, and a witness is added only beside two data voters (W7 of witness/witness.h).
 *
 * A node that has lost its disk asks to replace the member of its own name, with the options of its first
 * start. It keeps that member's vote even if it asks to be a learner, unless the change is forced. */
#include "host/members/change_check.h"

#include "host/common/application.h"
#include "host/members/change.h"
#include "host/node/host.h"
#include "host/node/level.h"

#include <stdio.h>
#include <string.h>

static enum fl__verdict refuse(struct fl__change_request *request, enum fl_change_refusal why,
                               const char *member)
{
    request->outcome.result = FL_EREFUSED;
    request->outcome.why = why;
    (void)snprintf(request->outcome.member, sizeof request->outcome.member, "%s", member ? member : "");
    return FL__VERDICT_REFUSED;
}

/* ----------------------------------------------------------------------------------------------- counting */

/* Whether the member remains after all pending changes. */
static bool will_stay(const struct fl__roster *roster, uint32_t k)
{
    for (uint32_t other = 0; other < roster->count; other++)
        if (roster->replaces[other] == roster->members[k].id)
            return false;
    return roster->kinds[k] != FL_LEAVING && !roster->goes[k];
}

/* Whether the member is a voter after all pending changes. */
static bool will_vote(const struct fl__roster *roster, uint32_t k)
{
    return will_stay(roster, k) && (roster->kinds[k] != FL_LEARNER || roster->wants_vote[k]);
}

/* A voter whose disk hangs still answers heartbeats, and commits nothing. */
static bool is_up(struct fl_node *node, fl_id id)
{
    const struct fl__slot *slot = fl__transport_slot(&node->transport, id);
    return fl__change_hears(node, id) && !(slot && slot->state.health.is_hung);
}

/* The new voters after all pending changes. They will be up when they begin to vote. */
struct added {
    uint32_t voters, data_voters;
};

/* Fills in the outcome's counts, which are zero before. */
static struct added count(struct fl_node *node, const struct fl__roster *now, const struct fl__roster *next,
                          struct fl_change_outcome *out)
{
    struct added added = {0};
    for (uint32_t k = 0; k < now->count; k++) {
        if (now->kinds[k] != FL_VOTER)
            continue;
        const bool is_witness = now->members[k].is_witness, counts_as_up = is_up(node, now->members[k].id);
        out->voters_now++;
        out->up_now += counts_as_up;
        out->witnesses_now += is_witness;
        out->witnesses_up_now += is_witness && counts_as_up;
    }
    for (uint32_t k = 0; k < next->count; k++) {
        if (!will_vote(next, k))
            continue;
        fl_id id = next->members[k].id;
        const bool votes_now = fl__roster_is_voter(now, id);
        const bool is_witness = next->members[k].is_witness, counts_as_up = votes_now && is_up(node, id);
        out->voters_then++;
        out->up_then += counts_as_up;
        out->witnesses_then += is_witness;
        out->witnesses_up_then += is_witness && counts_as_up;
        added.voters += !votes_now;
        added.data_voters += !votes_now && !is_witness;
    }
    out->needed_now = out->voters_now / 2 + 1;
    out->needed_then = out->voters_then / 2 + 1;
    return added;
}

static uint32_t count_future_voters(const struct fl__roster *roster)
{
    uint32_t voters = 0;
    for (uint32_t k = 0; k < roster->count; k++)
        voters += will_vote(roster, k);
    return voters;
}

static uint32_t count_future_witnesses(const struct fl__roster *roster)
{
    uint32_t witnesses = 0;
    for (uint32_t k = 0; k < roster->count; k++)
        witnesses += will_vote(roster, k) && roster->members[k].is_witness;
    return witnesses;
}

/* A witness counts although its replacement is pending, because that may never end. */
static bool keeps_witness(const struct fl__roster *roster)
{
    for (uint32_t k = 0; k < roster->count; k++)
        if (roster->members[k].is_witness && roster->kinds[k] != FL_LEAVING && !roster->goes[k])
            return true;
    return false;
}

/* False also for a data voter that is leaving. */
static bool is_data_voter(const struct fl__roster *roster, fl_id id)
{
    const uint32_t k = fl__roster_place(roster, id);
    return k < roster->count && roster->kinds[k] == FL_VOTER && !roster->members[k].is_witness;
}

/* The data voters that remain after all pending changes, however long those take. A learner may never catch
 * up. So a learner counts only if it replaces a data voter, which votes until then. */
static uint32_t count_certain_data_voters(const struct fl__roster *roster)
{
    uint32_t voters = 0;
    for (uint32_t k = 0; k < roster->count; k++) {
        const bool is_certain = roster->kinds[k] != FL_LEARNER || is_data_voter(roster, roster->replaces[k]);
        voters += will_vote(roster, k) && !roster->members[k].is_witness && is_certain;
    }
    return voters;
}

/* How many of the voters that are up may fail, whichever they are; negative: the cluster does not serve. */
static int count_spare(uint32_t up, uint32_t data_up, uint32_t needed)
{
    const int above_quorum = (int)up - (int)needed, further_data_voters = (int)data_up - 1;
    return above_quorum < further_data_voters ? above_quorum : further_data_voters;
}

static int count_spare_now(const struct fl_change_outcome *numbers)
{
    return count_spare(numbers->up_now, numbers->up_now - numbers->witnesses_up_now, numbers->needed_now);
}

static int count_spare_then(const struct fl_change_outcome *numbers, struct added added)
{
    const uint32_t data_up = numbers->up_then - numbers->witnesses_up_then + added.data_voters;
    return count_spare(numbers->up_then + added.voters, data_up, numbers->needed_then);
}

/* Growth that an earlier request began is not held against this one. Otherwise a new member that cannot be
 * reached would prevent the replacement of a voter that is down, and the correction of its own address. */
static bool weakens(const struct fl__roster *now, const struct fl_change_outcome *numbers, struct added added)
{
    bool grows =
        numbers->voters_then > numbers->voters_now && numbers->voters_then > count_future_voters(now);
    bool needs_new =
        numbers->up_now < numbers->voters_now && grows && numbers->up_then < numbers->needed_then;
    const int may_fail_now = count_spare_now(numbers), may_fail_then = count_spare_then(numbers, added);
    return may_fail_then < may_fail_now || needs_new;
}

/* The name of a voter that is heard, and whose replacement *next begins; NULL: there is none. */
static const char *find_replaced(struct fl_node *node, const struct fl__roster *now,
                                 const struct fl__roster *next)
{
    for (uint32_t k = 0; k < next->count; k++) {
        fl_id id = next->replaces[k];
        uint32_t before = fl__roster_place(now, next->members[k].id);
        bool is_new = id != 0 && (before == now->count || now->replaces[before] != id);
        if (is_new && fl__roster_is_voter(now, id) && fl__change_hears(node, id))
            return fl__roster_find(now, id)->name;
    }
    return NULL;
}

/* The name of a remaining member that cannot leave level 1, as a change must; NULL: there is none. A member
 * that has not connected since this leader started counts as such. */
static const char *find_without_snapshots(struct fl_node *node, const struct fl__roster *now,
                                          const struct fl__roster *next)
{
    for (uint32_t k = 0; now->level == FL__LEVEL_FIRST && k < next->count; k++) {
        fl_id id = next->members[k].id;
        if (fl__roster_find(now, id) && will_stay(next, k) && fl__level_of(node, id) <= FL__LEVEL_FIRST)
            return next->members[k].name;
    }
    return NULL;
}

/* Whether the members that are heard now can commit *next. A member whose replacement is only pending
 * counts. */
static bool has_quorum(struct fl_node *node, const struct fl__roster *next)
{
    uint64_t is_heard[FL_MEMBERS_MAX];
    for (uint32_t k = 0; k < next->count; k++)
        is_heard[k] = is_up(node, next->members[k].id);
    return fl__roster_agree(next, is_heard) > 0;
}

/* If the leader's on-disk state is unusable, a member that goes may have the only one. */
static bool may_lose_state(const struct fl_node *node, const struct fl__roster *now,
                           const struct fl__roster *next)
{
    for (uint32_t k = 0; k < now->count && node->snapshots.on_disk.is_reported; k++) {
        const uint32_t place = fl__roster_place(next, now->members[k].id);
        if (will_stay(now, k) && (place == next->count || !will_stay(next, place)))
            return true;
    }
    return false;
}

/* W7. An earlier, forced change may have left one data voter. Then only a change that makes this worse is
 * refused, so that a witness which has lost its disk can still rejoin. */
static enum fl_change_refusal check_data_voters(const struct fl__roster *now,
                                                const struct fl__change_request *request,
                                                const struct fl__roster *next)
{
    const uint32_t data_voters = count_certain_data_voters(next);
    if (!keeps_witness(next) || data_voters >= FL__DATA_VOTERS_MIN)
        return FL_CHANGE_NOT_REFUSED;
    if (data_voters == 0)
        return FL_CHANGE_NO_DATA_VOTER;
    if (data_voters < count_certain_data_voters(now))
        return request->is_forced ? FL_CHANGE_NOT_REFUSED : FL_CHANGE_ONE_DATA_VOTER;
    const bool adds_witness =
        request->what != FL_CHANGE_REMOVE && count_future_witnesses(next) > count_future_witnesses(now);
    return adds_witness ? FL_CHANGE_WITNESS_EARLY : FL_CHANGE_NOT_REFUSED;
}

static enum fl__verdict check_safety(struct fl_node *node, const struct fl__roster *now,
                                     struct fl__change_request *request, struct fl__roster *next)
{
    struct fl_change_outcome *numbers = &request->outcome;
    const struct added added = count(node, now, next, numbers);
    const char *old = find_without_snapshots(node, now, next), *replaced = find_replaced(node, now, next);
    if (old)
        return refuse(request, FL_CHANGE_VERSION, old);
    if (numbers->voters_then == 0)
        return refuse(request, FL_CHANGE_NO_VOTER, NULL);
    const enum fl_change_refusal lack = check_data_voters(now, request, next);
    if (lack == FL_CHANGE_NO_DATA_VOTER || lack == FL_CHANGE_WITNESS_EARLY)
        return refuse(request, lack, lack == FL_CHANGE_WITNESS_EARLY ? request->name : NULL);
    if (!request->is_forced && may_lose_state(node, now, next))
        return refuse(request, FL_CHANGE_WEAKENS, NULL);
    bool is_same = numbers->voters_then == numbers->voters_now && numbers->up_then == numbers->up_now &&
                   added.voters == 0;
    if (is_same)
        return FL__VERDICT_BEGINS;
    if (!has_quorum(node, next) || numbers->up_then + added.voters < numbers->needed_then)
        return refuse(request, FL_CHANGE_NO_QUORUM, NULL);
    if (count_spare_then(numbers, added) < 0 && count_spare_now(numbers) >= 0)
        return refuse(request, FL_CHANGE_NO_QUORUM, NULL); /* The last data voter that is up would go. */
    if (lack != FL_CHANGE_NOT_REFUSED)
        return refuse(request, lack, NULL); /* Only now, because its advice is to force the change. */
    if (request->is_forced)
        return FL__VERDICT_BEGINS;
    if (replaced)
        return refuse(request, FL_CHANGE_IS_UP, replaced);
    return weakens(now, numbers, added) ? refuse(request, FL_CHANGE_WEAKENS, NULL) : FL__VERDICT_BEGINS;
}

/* ------------------------------------------------------------------------------------------------ leaving */

/* A name may stand for a member and its successor. Returns the place of the one that must leave, and drops
 * from *next a successor that does not vote yet. */
static uint32_t choose_among_namesakes(const struct fl__roster *now, struct fl__roster *next, uint32_t k)
{
    const uint32_t other = fl__roster_namesake(now, k);
    if (other == now->count)
        return k;
    const uint32_t successor = now->replaces[k] == now->members[other].id ? k : other;
    const uint32_t original = successor == k ? other : k;
    if (now->kinds[successor] != FL_LEARNER || now->goes[original])
        return successor;
    fl__roster_drop(next, successor);
    return original;
}

static enum fl__verdict plan_removal(const struct fl__roster *now, struct fl__change_request *request,
                                     struct fl__roster *next)
{
    const struct fl_node_member *member =
        request->id != 0 ? fl__roster_find(now, request->id) : fl__roster_named(now, request->name);
    if (!member) {
        request->outcome.why = request->id != 0 ? FL_CHANGE_NOT_REFUSED : FL_CHANGE_NO_MEMBER;
        return FL__VERDICT_DONE;
    }
    uint32_t k = (uint32_t)(member - now->members);
    if (request->is_by_name)
        k = choose_among_namesakes(now, next, k);
    request->id = now->members[k].id; /* Another member may take its name later. */
    const uint32_t place = fl__roster_place(next, request->id);
    if (now->kinds[k] == FL_JOINING || now->kinds[k] == FL_LEAVING || now->goes[k])
        return FL__VERDICT_WAITS;
    if (now->kinds[k] == FL_VOTER)
        next->kinds[place] = FL_LEAVING;
    else
        fl__roster_drop(next, place);
    return FL__VERDICT_BEGINS;
}

/* ----------------------------------------------------------------------------------------------- arriving */

/* The probe was refused: by a node of another cluster, or by a version that does not know probes. */
static enum fl__verdict explain_refusal(struct fl__change_request *request, enum fl__refusal why)
{
    const bool is_foreign = why == FL__REFUSED_CLUSTER || why == FL__REFUSED_CLUSTERS_CERTIFICATE;
    return refuse(request, is_foreign ? FL_CHANGE_CLUSTER : FL_CHANGE_VERSION, request->name);
}

/* Whether this cluster can have a witness at all. */
static enum fl_change_refusal check_witness_support(const struct fl_node *node, const struct fl__roster *now)
{
    if (node->snapshots.is_on_disk)
        return FL_CHANGE_WITNESS_ON_DISK; /* The snapshots of such a state are only heads. */
    if (!node->snapshots.is_given)
        return FL_CHANGE_WITNESS_NO_SNAPSHOTS; /* No upgrade would raise the level. */
    return now->level == FL__LEVEL_FIRST ? FL_CHANGE_WITNESS_LEVEL : FL_CHANGE_NOT_REFUSED;
}

/* Checks the probe's answer. FL__VERDICT_BEGINS: the expected node is at the address. */
static enum fl__verdict check_answer(const struct fl_node *node, const struct fl__roster *now,
                                     struct fl__change_request *request)
{
    const struct fl__probe *probe = request->probe;
    const struct fl__hello *hello = &probe->hello;
    const uint32_t level = now->level > fl__level_floor(node) ? now->level : fl__level_floor(node);
    if (probe->result == FL_EREFUSED)
        return explain_refusal(request, probe->why);
    if (probe->result != FL_OK)
        return refuse(request, FL_CHANGE_UNREACHABLE, request->name);
    if (memcmp(hello->cluster_id, node->identity.cluster_id, sizeof hello->cluster_id) != 0)
        return refuse(request, FL_CHANGE_CLUSTER, hello->name);
    if (fl__application_differs(hello->application, node->options.application))
        return refuse(request, FL_CHANGE_CLUSTER, hello->name);
    if (strcmp(hello->name, request->name) != 0 || (request->id != 0 && hello->incarnation != request->id))
        return refuse(request, FL_CHANGE_OTHER_NAME, hello->name);
    if (!fl__hello_shares_protocol(hello) || hello->level < level)
        return refuse(request, FL_CHANGE_VERSION, hello->name);
    if (hello->founded && !fl__roster_find(now, hello->incarnation))
        return refuse(request, FL_CHANGE_USED, hello->name);
    if (hello->is_witness && check_witness_support(node, now) != FL_CHANGE_NOT_REFUSED)
        return refuse(request, check_witness_support(node, now), hello->name);
    return FL__VERDICT_BEGINS;
}

/* The position of the member to be replaced; roster->count if none has that name. The original member is
 * preferred to an earlier successor that does not vote yet. */
static uint32_t find_replaced_place(const struct fl__roster *roster, const struct fl__change_request *request)
{
    const char *name = request->replaces[0] != '\0' ? request->replaces : request->name;
    uint32_t place = roster->count;
    for (uint32_t k = 0; k < roster->count; k++) {
        bool is_meant = strcmp(roster->members[k].name, name) == 0 && roster->members[k].id != request->id &&
                        !roster->goes[k] && roster->kinds[k] != FL_LEAVING;
        if (is_meant && (place == roster->count || roster->replaces[k] == 0))
            place = k;
    }
    return place;
}

/* Drops each earlier successor of that member that is still a learner. No quorum depends on a learner. */
static void drop_successor(struct fl__roster *next, fl_id replaced, fl_id but)
{
    for (uint32_t k = next->count; k-- > 0;)
        if (next->replaces[k] == replaced && next->members[k].id != but && next->kinds[k] == FL_LEARNER)
            fl__roster_drop(next, k);
}

/* Whether a member of this name votes, or is to. */
static bool has_vote(const struct fl__roster *roster, const char *name)
{
    for (uint32_t k = 0; k < roster->count; k++)
        if (strcmp(roster->members[k].name, name) == 0 &&
            (roster->kinds[k] != FL_LEARNER || roster->wants_vote[k]))
            return true;
    return false;
}

static enum fl__verdict plan_new(const struct fl__roster *now, struct fl__change_request *request,
                                 struct fl__roster *next)
{
    fl_assert(request->probe); /* The probe has been answered. */
    const struct fl__hello *hello = &request->probe->hello;
    fl_id replaced = 0;
    if (request->what == FL_CHANGE_REPLACE) {
        uint32_t k = find_replaced_place(now, request);
        if (k == now->count && request->replaces[0] != '\0' && strcmp(request->replaces, request->name) != 0)
            return refuse(request, FL_CHANGE_NO_MEMBER, request->replaces);
        replaced = k < now->count ? now->members[k].id : 0;
    }
    if (replaced != 0)
        drop_successor(next, replaced, 0);
    for (uint32_t k = 0; k < next->count; k++) {
        const struct fl_node_member *other = &next->members[k];
        bool is_like =
            strcmp(other->name, request->name) == 0 || strcmp(other->address, request->address) == 0;
        if (is_like && other->id != replaced)
            return refuse(request, FL_CHANGE_EXISTS, other->name);
    }
    if (next->count == FL_MEMBERS_MAX)
        return refuse(request, FL_CHANGE_TOO_MANY, NULL);
    uint32_t k = next->count++;
    struct fl_node_member *member = &next->members[k];
    *member = (struct fl_node_member){.id = hello->incarnation, .id_known = true};
    memcpy(member->name, request->name, sizeof member->name);
    memcpy(member->address, request->address, sizeof member->address);
    memcpy(member->client, hello->client, sizeof member->client);
    member->is_witness = hello->is_witness;
    next->kinds[k] = FL_LEARNER;
    next->wants_vote[k] = !request->is_learner || (!request->is_forced && has_vote(now, request->name));
    next->goes[k] = false;
    next->replaces[k] = replaced;
    if (member->is_witness && !next->wants_vote[k])
        return refuse(request, FL_CHANGE_WITNESS_LEARNER, request->name);
    return FL__VERDICT_BEGINS;
}

/* The member at position k, which is already in the configuration, is to replace another one. */
static enum fl__verdict plan_succession(const struct fl__roster *now,
                                        const struct fl__change_request *request, struct fl__roster *next,
                                        uint32_t k)
{
    uint32_t old = find_replaced_place(now, request);
    if (old == now->count || now->replaces[k] == now->members[old].id ||
        now->replaces[old] == now->members[k].id) /* A member does not replace its own successor. */
        return FL__VERDICT_DONE;
    if (now->kinds[k] == FL_LEARNER)
        next->replaces[k] = now->members[old].id;
    else if (now->kinds[old] == FL_VOTER)
        next->kinds[old] = FL_LEAVING;
    else
        next->goes[old] = true;
    return FL__VERDICT_BEGINS;
}

/* The member is already in the configuration, but its address or its role may have to change. */
static enum fl__verdict plan_present(const struct fl__roster *now, const struct fl__change_request *request,
                                     struct fl__roster *next, uint32_t k)
{
    bool is_moved = request->address[0] != '\0' && strcmp(now->members[k].address, request->address) != 0;
    enum fl__verdict verdict = FL__VERDICT_DONE;
    if (now->goes[k] || now->kinds[k] == FL_LEAVING)
        return FL__VERDICT_WAITS;
    if (is_moved && !(request->probe && request->probe->is_answered))
        return FL__VERDICT_ASKS;
    if (request->what == FL_CHANGE_REPLACE)
        verdict = plan_succession(now, request, next, k);
    if (is_moved) {
        memcpy(next->members[k].address, request->address, sizeof request->address);
        memcpy(next->members[k].client, request->probe->hello.client, sizeof next->members[k].client);
        verdict = FL__VERDICT_BEGINS;
    }
    bool is_to_vote = request->what != FL_CHANGE_ADDRESS && !request->is_learner;
    if (is_to_vote && now->kinds[k] == FL_LEARNER && !now->wants_vote[k]) {
        const uint32_t other = fl__roster_namesake(now, k);
        next->wants_vote[k] = true;
        if (other < now->count && now->kinds[other] == FL_LEARNER)
            next->wants_vote[other] = true; /* Either of the two may be the one that stays. */
        verdict = FL__VERDICT_BEGINS;
    }
    return verdict;
}

/* Whether a learner of this name is up, and would be dropped. check_safety() protects voters. */
static bool has_living_namesake(struct fl_node *node, const struct fl__roster *now,
                                const struct fl__change_request *request)
{
    for (uint32_t k = 0; k < now->count; k++)
        if (now->kinds[k] == FL_LEARNER && !now->goes[k] &&
            strcmp(now->members[k].name, request->name) == 0 && fl__change_hears(node, now->members[k].id))
            return true;
    return false;
}

static enum fl__verdict plan_arrival(struct fl_node *node, const struct fl__roster *now,
                                     struct fl__change_request *request, struct fl__roster *next)
{
    const struct fl_node_member *named = fl__roster_named(now, request->name);
    bool is_at_home = named && strcmp(named->address, request->address) == 0;
    if (request->id == 0 && named &&
        (request->what == FL_CHANGE_ADDRESS || (request->what == FL_CHANGE_ADD && is_at_home)))
        request->id = named->id;
    if (request->what == FL_CHANGE_ADDRESS && !named)
        return refuse(request, FL_CHANGE_NO_MEMBER, request->name);
    uint32_t k = request->id != 0 ? fl__roster_place(now, request->id) : now->count;
    if (k < now->count &&
        strcmp(now->members[k].name, request->name) != 0) /* A joining node states its id. */
        return refuse(request, FL_CHANGE_OTHER_NAME, now->members[k].name);
    bool is_known = request->probe && request->probe->is_answered;
    if (k == now->count && !is_known)
        return FL__VERDICT_ASKS;
    if (is_known) {
        enum fl__verdict verdict = check_answer(node, now, request);
        if (verdict == FL__VERDICT_REFUSED)
            return verdict;
        request->id = request->probe->hello.incarnation;
        k = fl__roster_place(now, request->id);
    }
    if (k < now->count)
        return plan_present(now, request, next, k);
    if (request->what == FL_CHANGE_REPLACE && !request->is_forced && has_living_namesake(node, now, request))
        return refuse(request, FL_CHANGE_IS_UP, request->name);
    return plan_new(now, request, next);
}

enum fl__verdict fl__change_check(struct fl_node *node, const struct fl__roster *now,
                                  struct fl__change_request *request, struct fl__roster *next)
{
    *next = *now;
    request->outcome = (struct fl_change_outcome){.result = FL_OK, .index = now->index};
    enum fl__verdict verdict = request->what == FL_CHANGE_REMOVE ? plan_removal(now, request, next)
                                                                 : plan_arrival(node, now, request, next);
    if (verdict == FL__VERDICT_BEGINS)
        verdict = check_safety(node, now, request, next);
    /* This refusal comes last: its advice to force the change must not hide another danger. */
    const struct fl__probe *probe = request->probe;
    if (verdict == FL__VERDICT_BEGINS && !request->is_forced && probe && probe->is_answered &&
        !fl__roster_find(now, probe->hello.incarnation) &&
        fl__script_hashes_differ(probe->hello.script_hash, node->machine_report.script_hash))
        return refuse(request, FL_CHANGE_SCRIPTS, probe->hello.name);
    return verdict;
}
