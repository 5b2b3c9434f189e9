/* discovery_rules.c - decides whether a node with an unused directory bootstraps, joins or waits.
 *
 * Invariants (docs/design/node.md#bootstrap-and-discovery):
 *   D1  An answer counts only if it has the listed name, and announces the listed address or none. It must
 *       not name another application.
 *   D2  A node bootstraps only if every listed node answers, has the same list, and has no log.
 *   D3  A node that has heard of the cluster's data never bootstraps, and keeps the others from it.
 *   D4  A node bootstraps only after no member has dialled it for quiet_us. Members dial the addresses of
 *       lost nodes again and again, so this finds members that the list lacks.
 *   D5  Only the node with the lowest name chooses a cluster id. The others adopt the id of a listed node.
 *   D6  A node joins only a cluster that has a leader, and only if there is one such cluster. Until then its
 *       directory stays unused, so it can still join the result of a recovery or a restore.
 *   D7  A node waits while another process of its name answers at its address.
 *   D8  A witness counts like any node for the rules above: its log and its snapshot are the cluster's data.
 *       But a bootstrap with a witness needs two data nodes.
 *   D9  A node neither joins nor bootstraps with a node that shares no protocol with it. A witness joins no
 *       cluster whose state machine excludes witnesses.
 *   D10 A server joins only a cluster of which a member has admitted its login. It shows that login only to
 *       a listed member that has a leader.
 *
 * Answers may be out of date when the node acts. That is safe: founding.c needs all founders connected at
 * once, and the leader checks each join. */
#include "host/members/discovery_rules.h"

#include "host/common/application.h"
#include "host/common/limits.h"
#include "host/net/address_hints.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <xxhash.h>

#define SECOND_US 1000000u
#define NEW_ID_US SECOND_US /* More than two rounds of questions (discovery.c). */
/* Each refused password is a line in the member's audit log. */
#define WRONG_PASSWORD_PAUSE_US (5 * (fl_time_us)SECOND_US)
#define ADMISSION_PAUSE_US ((fl_time_us)SECOND_US / 4)

/* What an answer says about the node at a listed address. */
enum kind {
    KIND_SELF,     /* The entry is this node's, and no namesake answers there. */
    KIND_NAMESAKE, /* The entry is this node's, and another process of its name answers there. */
    KIND_SILENT,
    KIND_STRANGER, /* It has another name, address or application. */
    KIND_EMPTY,    /* Its directory is unused. */
    KIND_FOUNDER,  /* It has a cluster id, and waits for the other founders. */
    KIND_JOINER,   /* It has no log, and takes part in no bootstrap. */
    KIND_MEMBER,   /* It has a log. */
};

uint64_t fl__list_hash(const struct fl_node_member *members, uint32_t count)
{
    uint64_t hash = 0;
    for (uint32_t k = 0; k < count; k++)
        hash += XXH3_64bits(members[k].name, strlen(members[k].name));
    return hash | 1;
}

bool fl__list_is_on_loopback(const struct fl_node_member *members, uint32_t count)
{
    for (uint32_t k = 0; k < count; k++)
        if (!fl_address_is_loopback(members[k].address))
            return false;
    return true;
}

uint64_t fl__sightings_list_hash(const struct fl__sightings *sightings)
{
    const uint64_t hash = fl__list_hash(sightings->members, sightings->member_count);
    if (!sightings->has_certificate)
        return hash;
    return XXH3_64bits_withSeed(sightings->cluster_id, sizeof sightings->cluster_id, hash) | 1;
}

static const struct fl_node_member *find_listed(const struct fl__sightings *sightings, const char *name)
{
    for (uint32_t k = 0; k < sightings->member_count; k++)
        if (strcmp(sightings->members[k].name, name) == 0)
            return &sightings->members[k];
    return NULL;
}

bool fl__is_as_listed(const struct fl_node_member *listed, const struct fl__hello *hello)
{
    const bool announces = hello->address[0] != '\0' && !fl__address_is_any(hello->address);
    return strcmp(hello->name, listed->name) == 0 &&
           (!announces || strcmp(hello->address, listed->address) == 0);
}

static enum kind kind_of(const struct fl__sightings *sightings, uint32_t place)
{
    const struct fl__sighting *answer = &sightings->answers[place];
    const struct fl__hello *hello = &answer->hello;
    const bool answers = answer->is_known && answer->result == FL_OK;
    const bool counts = answers && fl__is_as_listed(&sightings->members[place], hello) &&
                        !fl__application_differs(hello->application, sightings->application);
    if (strcmp(sightings->members[place].name, sightings->name) == 0)
        return counts && hello->boot != sightings->boot ? KIND_NAMESAKE : KIND_SELF;
    if (!counts)
        return answers ? KIND_STRANGER : KIND_SILENT;
    if (hello->founded)
        return KIND_MEMBER;
    if (hello->only_joins)
        return KIND_JOINER;
    return hello->is_unused ? KIND_EMPTY : KIND_FOUNDER;
}

/* The first place of this kind; member_count if there is none. */
static uint32_t find_kind(const struct fl__sightings *sightings, enum kind kind)
{
    uint32_t place = 0;
    while (place < sightings->member_count && kind_of(sightings, place) != kind)
        place++;
    return place;
}

/* ------------------------------------------------------------------------------------------------- noting */

static bool shows_cluster(const struct fl__hello *hello)
{
    return hello->founded || (hello->only_joins && !hello->is_unused);
}

void fl__sightings_answer(struct fl__sightings *sightings, uint32_t place, const struct fl__sighting *answer,
                          fl_time_us now)
{
    sightings->answers[place] = *answer;
    if (answer->has_shown_login && answer->result == FL_OK)
        sightings->admissions[place] = (struct fl__login_answer){
            .is_known = true, .boot = answer->hello.boot, .state = answer->hello.join.state, .at = now};
    const enum kind kind = kind_of(sightings, place);
    if ((kind == KIND_MEMBER || kind == KIND_JOINER || kind == KIND_NAMESAKE) &&
        shows_cluster(&answer->hello))
        memcpy(sightings->informant, answer->hello.name, sizeof sightings->informant);
    bool are_all_empty = true;
    for (uint32_t k = 0; k < sightings->member_count; k++)
        are_all_empty &= kind_of(sightings, k) == KIND_EMPTY || kind_of(sightings, k) == KIND_SELF;
    if (!sightings->are_all_empty)
        sightings->empty_since = now;
    sightings->are_all_empty = are_all_empty;
}

/* A call may come from another cluster that has an old address of its own member. If the call does not fit
 * the list, it delays a bootstrap only for as long as it is repeated. */
void fl__sightings_call(struct fl__sightings *sightings, const struct fl__hello *hello, fl_time_us now)
{
    const struct fl_node_member *listed = find_listed(sightings, hello->name);
    if (!shows_cluster(hello) || !find_listed(sightings, hello->target))
        return;
    memcpy(sightings->caller, hello->name, sizeof sightings->caller);
    memcpy(sightings->caller_address, hello->address, sizeof sightings->caller_address);
    sightings->called_at = now;
    if (strcmp(hello->target, sightings->name) == 0 && (!listed || fl__is_as_listed(listed, hello)))
        memcpy(sightings->informant, hello->name, sizeof sightings->informant);
}

static bool is_called(const struct fl__sightings *sightings, fl_time_us now)
{
    return sightings->caller[0] != '\0' && now - sightings->called_at < sightings->quiet_us;
}

bool fl__sightings_only_join(const struct fl__sightings *sightings, fl_time_us now)
{
    return sightings->never_bootstraps || sightings->informant[0] != '\0' || is_called(sightings, now) ||
           sightings->is_learner || !find_listed(sightings, sightings->name);
}

/* ---------------------------------------------------------------------------------------------- admission */

static bool is_led_member(const struct fl__sightings *sightings, uint32_t place)
{
    return kind_of(sightings, place) == KIND_MEMBER && !sightings->answers[place].hello.is_leaderless;
}

/* Whether the member can judge this node's login at all. A witness knows no users. */
static bool can_judge(const struct fl__sightings *sightings, const struct fl__hello *member)
{
    return member->protocol_max >= FL__PROTOCOL_LOGINS &&
           (!member->is_witness || sightings->shows_certificate);
}

/* What the present process at this place says to the login. FL__JOIN_PENDING: it has not been asked yet. */
static enum fl__join_state admission_of(const struct fl__sightings *sightings, uint32_t place)
{
    const struct fl__login_answer *admission = &sightings->admissions[place];
    const struct fl__hello *member = &sightings->answers[place].hello;
    if (!can_judge(sightings, member))
        return member->protocol_max < FL__PROTOCOL_LOGINS ? FL__JOIN_IGNORED : FL__JOIN_UNCHECKED;
    return admission->is_known && admission->boot == member->boot ? admission->state : FL__JOIN_PENDING;
}

static bool needs_admission(const struct fl__sightings *sightings)
{
    return sightings->login.is_shown && !sightings->is_open;
}

/* D10. */
bool fl__sightings_is_login_due(const struct fl__sightings *sightings, uint32_t place, fl_time_us now)
{
    if (!needs_admission(sightings) || !is_led_member(sightings, place) ||
        !can_judge(sightings, &sightings->answers[place].hello))
        return false;
    const enum fl__join_state state = admission_of(sightings, place);
    const fl_time_us pause_us =
        state == FL__JOIN_WRONG_PASSWORD ? WRONG_PASSWORD_PAUSE_US : ADMISSION_PAUSE_US;
    return state == FL__JOIN_PENDING || now - sightings->admissions[place].at >= pause_us;
}

/* How much an answer to the login says about the whole cluster. */
static int weight_of(const struct fl__sightings *sightings, uint32_t place)
{
    const enum fl__join_state state = admission_of(sightings, place);
    if (state == FL__JOIN_ADMITTED)
        return 5;
    if (state == FL__JOIN_PENDING)
        return 4; /* The member may be the first to know a new password. */
    if (state == FL__JOIN_WRONG_PASSWORD)
        return 3;
    if (can_judge(sightings, &sightings->answers[place].hello))
        return 2;                             /* It is not ready. */
    return state == FL__JOIN_IGNORED ? 1 : 0; /* An older version, or else a witness. */
}

/* The member with a leader whose answer to the login counts; member_count if there is none. */
static uint32_t find_judge(const struct fl__sightings *sightings)
{
    uint32_t best = sightings->member_count;
    for (uint32_t k = 0; k < sightings->member_count; k++)
        if (is_led_member(sightings, k) &&
            (best == sightings->member_count || weight_of(sightings, k) > weight_of(sightings, best)))
            best = k;
    return best;
}

bool fl__sightings_is_turned_away(const struct fl__sightings *sightings)
{
    for (uint32_t k = 0; k < sightings->member_count; k++)
        if (!sightings->answers[k].is_known)
            return false;
    const uint32_t judge = find_judge(sightings);
    if (!needs_admission(sightings) || judge == sightings->member_count)
        return false;
    return admission_of(sightings, judge) == FL__JOIN_WRONG_PASSWORD ||
           !can_judge(sightings, &sightings->answers[judge].hello);
}

const char *fl__admission_explain(enum fl__join_state state, const struct fl__join_login *login,
                                  const struct fl__hello *member)
{
    if (state == FL__JOIN_WRONG_PASSWORD && login->hash[0] == '\0')
        return "the cluster needs a password, and this node has no password file. If it is the right cluster, "
               "restart this node with the same password file as the members";
    if (state == FL__JOIN_WRONG_PASSWORD)
        return "the cluster does not accept this node's password for the user default. If it is the right "
               "cluster, put the members' password into this node's password file";
    if (state == FL__JOIN_FORBIDDEN)
        return "the user default may not run FAIRLEAD MEMBER. Allow that, or run `fairlead member add` or "
               "`fairlead member replace` as a user who may";
    if (state == FL__JOIN_UNCHECKED && member->is_witness)
        return "that member is a witness, which cannot check a password. Start a data node, and give "
               "this node its address";
    if (state == FL__JOIN_UNCHECKED)
        return "that member is not ready, so it cannot check a password. This node keeps trying";
    if (member->protocol_max < FL__PROTOCOL_LOGINS)
        return "that member runs a version before 0.12.0, which lets no server join on its peer port. Upgrade "
               "one data node first, and give this node its address";
    return "that member takes no requests to join. Check that it is a server of the right cluster";
}

/* ----------------------------------------------------------------------------------------------- deciding */

/* Returns true, so that a rule that finds a reason to wait can end with it. */
static bool wait_because(struct fl_discovery_plan *out, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

static bool wait_because(struct fl_discovery_plan *out, const char *format, ...)
{
    va_list arguments;
    *out = (struct fl_discovery_plan){.step = FL_DISCOVERY_WAIT};
    va_start(arguments, format);
    (void)vsnprintf(out->why, sizeof out->why, format, arguments);
    va_end(arguments);
    for (char *at = out->why; *at != '\0'; at++) /* Names and addresses come from any caller. */
        if (*at < ' ' || *at > '~')
            *at = '?';
    return true;
}

static const char *list_name(const struct fl__sightings *sightings)
{
    return fl__phrase(&sightings->wording, FL_PHRASE_MEMBER_LIST);
}

static bool is_same_cluster(const struct fl__hello *a, const struct fl__hello *b)
{
    return memcmp(a->cluster_id, b->cluster_id, sizeof a->cluster_id) == 0 &&
           !fl__lineages_differ(a->edition.lineage, b->edition.lineage);
}

static void plan_join(const struct fl__sightings *sightings, const struct fl__hello *led,
                      struct fl_discovery_plan *out)
{
    *out = (struct fl_discovery_plan){.step = FL_DISCOVERY_JOIN};
    memcpy(out->cluster_id, led->cluster_id, sizeof out->cluster_id);
    out->ancestry = led->ancestry;
    if (out->ancestry.count == 0 && sightings->has_certificate &&
        memcmp(sightings->cluster_id, led->cluster_id, 16) != 0)
        memcpy(out->ancestry.cluster_ids[out->ancestry.count++], sightings->cluster_id, 16);
    for (uint32_t k = 0; k < sightings->member_count; k++) {
        const struct fl__hello *hello = &sightings->answers[k].hello;
        if (!is_led_member(sightings, k) || !is_same_cluster(hello, led))
            continue;
        if (sightings->login.is_shown && can_judge(sightings, led) && !can_judge(sightings, hello))
            continue; /* A request there would be in vain. */
        struct fl_node_member *contact = &out->members[out->member_count++];
        *contact = sightings->members[k];
        contact->id = hello->incarnation;
        contact->id_known = true;
        memcpy(contact->client, hello->client, sizeof contact->client);
        fl__address_complete(contact->client, contact->address);
    }
}

/* D10. The plan has the ancestry of the member that judges, because older servers send none. */
static void plan_server_join(const struct fl__sightings *sightings, struct fl_discovery_plan *out)
{
    const uint32_t judge = find_judge(sightings);
    const struct fl__hello *member = &sightings->answers[judge].hello;
    const enum fl__join_state state = admission_of(sightings, judge);
    if (state == FL__JOIN_ADMITTED || !needs_admission(sightings))
        plan_join(sightings, member, out);
    else if (state == FL__JOIN_PENDING)
        wait_because(out, "has found a cluster, and asks whether it admits this node");
    else
        wait_because(out, "cannot join through %s at %s: %s", member->name, sightings->members[judge].address,
                     fl__admission_explain(state, &sightings->login, member));
}

/* D9. False: the two nodes can connect. */
static bool explain_other_protocol(const struct fl__hello *other, struct fl_discovery_plan *out)
{
    return !fl__hello_shares_protocol(other) &&
           wait_because(out, "cannot work with %s: " FL__PROTOCOLS_DIFFER, other->name);
}

/* D9. False: this node can work with that member. */
static bool explain_unfit_member(const struct fl__sightings *sightings, const struct fl__hello *member,
                                 struct fl_discovery_plan *out)
{
    if (explain_other_protocol(member, out))
        return true;
    if (!sightings->is_witness)
        return false;
    if (member->is_on_disk)
        return wait_because(
            out, "cannot join as a witness, because %s keeps its state on disk. Start a data node instead",
            member->name);
    return member->level == FL__LEVEL_FIRST &&
           wait_because(
               out,
               "cannot join as a witness, because the state machine of %s has no snapshots. Start a data "
               "node instead",
               member->name);
}

/* D6. False: no listed node has a log. */
static bool decide_by_members(const struct fl__sightings *sightings, struct fl_discovery_plan *out)
{
    const uint32_t first = find_kind(sightings, KIND_MEMBER);
    const struct fl__hello *led = NULL;
    for (uint32_t k = first; k < sightings->member_count; k++) {
        const struct fl__hello *hello = &sightings->answers[k].hello;
        if (!is_led_member(sightings, k))
            continue;
        if (led && !is_same_cluster(led, hello))
            return wait_because(out,
                                "waits because %s and %s belong to different clusters. Stop the one that is "
                                "wrong, or correct %s",
                                led->name, hello->name, list_name(sightings));
        if (explain_unfit_member(sightings, hello, out))
            return true;
        led = hello;
    }
    if (led && sightings->login.is_shown)
        plan_server_join(sightings, out);
    else if (led)
        plan_join(sightings, led, out);
    else if (first < sightings->member_count && sightings->answers[first].hello.is_newly_restored)
        wait_because(
            out, "waits for a leader: %s was restored or recovered, and does not serve yet. Its log says why",
            sightings->members[first].name);
    else if (first < sightings->member_count)
        wait_because(out,
                     "waits for a leader: %s has the cluster's data, but no quorum. Start the other members. "
                     "If a majority has lost its data, stop the member with the newest data, run `fairlead "
                     "recover` on its directory, and start it again",
                     sightings->members[first].name);
    return first < sightings->member_count;
}

/* A client port answers a greeting with an error, or not at all. Most clusters have one such port number. */
static bool seems_client_port(const struct fl__sightings *sightings, uint32_t place)
{
    uint16_t port = 0;
    return sightings->answers[place].result == FL_EMESSAGE ||
           (fl_address_split(sightings->members[place].address, NULL, &port) > 0 &&
            port == sightings->client_port);
}

static bool explain_silence(const struct fl__sightings *sightings, uint32_t place, const char *goal,
                            struct fl_discovery_plan *out)
{
    const struct fl_node_member *listed = &sightings->members[place];
    const struct fl__sighting *answer = &sightings->answers[place];
    if (seems_client_port(sightings, place))
        goal = fl__phrase(&sightings->wording, FL_PHRASE_WRONG_PORT);
    if (answer->result != FL_EREFUSED)
        return wait_because(out, "waits for %s at %s (%s). %s", listed->name, listed->address,
                            fl_error_text(answer->result), goal);
    const bool is_certificate = answer->why >= FL__REFUSED_NO_MEMBERS_CERTIFICATE;
    return wait_because(out, "waits for %s at %s: %s", listed->name, listed->address,
                        is_certificate
                            ? "its certificate and this node's do not fit. Give each node a member's "
                              "certificate with its own name, for the same cluster"
                            : "the node there refuses the question. Check the address and its version");
}

/* False: every listed node answers as itself. */
static bool explain_absence(const struct fl__sightings *sightings, const char *goal,
                            struct fl_discovery_plan *out)
{
    uint32_t k = find_kind(sightings, KIND_STRANGER);
    if (k < sightings->member_count &&
        fl__application_differs(sightings->answers[k].hello.application, sightings->application))
        return wait_because(
            out,
            "waits for %s at %s: the node there runs the application %s, not %s. Correct the application's name, or %s",
            sightings->members[k].name, sightings->members[k].address,
            sightings->answers[k].hello.application, sightings->application, list_name(sightings));
    if (k < sightings->member_count)
        return wait_because(out,
                            "waits for %s at %s: the node there is %s at %s. If the address is not just out "
                            "of date, correct %s",
                            sightings->members[k].name, sightings->members[k].address,
                            sightings->answers[k].hello.name, sightings->answers[k].hello.address,
                            list_name(sightings));
    k = find_kind(sightings, KIND_SILENT);
    return k < sightings->member_count && explain_silence(sightings, k, goal, out);
}

/* D3, and the other reasons for which this node only joins. */
static void explain_only_joining(const struct fl__sightings *sightings, fl_time_us now,
                                 struct fl_discovery_plan *out)
{
    const struct fl_node_member *listed = find_listed(sightings, sightings->caller);
    if (is_called(sightings, now) && (!listed || strcmp(listed->address, sightings->caller_address) != 0))
        wait_because(out,
                     "creates no cluster, because %s at %s has data and looks for a listed node. If it is a "
                     "member of this cluster, add it to %s; otherwise stop it",
                     sightings->caller, sightings->caller_address, list_name(sightings));
    else if (explain_absence(sightings, "It can only join, and no listed node that answers has data", out))
        return;
    else if (sightings->informant[0] != '\0' || is_called(sightings, now))
        wait_because(out,
                     "creates no cluster, because %s has shown that one exists. Start a member that has the "
                     "data, or restore a backup. To begin again without data, stop all nodes, and then start "
                     "them with empty directories",
                     sightings->informant[0] != '\0' ? sightings->informant : sightings->caller);
    else if (sightings->is_learner && find_listed(sightings, sightings->name))
        wait_because(
            out,
            "is a learner, which only joins, and no listed node has data. Start a member that has the "
            "data. To create a new cluster, first start the voters without this node in %s",
            list_name(sightings));
    else if (sightings->never_bootstraps)
        wait_because(out,
                     "may not create a cluster, and no listed node has data. Start a member that has the "
                     "data, restore a backup, or %s",
                     fl__phrase(&sightings->wording, FL_PHRASE_ALLOW_BOOTSTRAP));
    else
        wait_because(out, "waits for the listed nodes to create the cluster: it is not in %s itself",
                     list_name(sightings));
}

static bool explain_names(const struct fl__sightings *sightings, const struct fl__hello *hello,
                          const char *other_cause, struct fl_discovery_plan *out)
{
    return wait_because(
        out, "creates no cluster, because %s has other names in %s%s. Give all nodes the same list",
        hello->name, list_name(sightings), other_cause);
}

static bool explain_certificate(const struct fl__hello *hello, const char *cause,
                                struct fl_discovery_plan *out)
{
    return wait_because(out,
                        "creates no cluster, because %s has %s. Give all nodes certificates for the same one",
                        hello->name, cause);
}

/* Explains why a node without a log would bootstrap another cluster. False: it would bootstrap the same. */
static bool explain_other_cluster(const struct fl__sightings *sightings, const struct fl__hello *hello,
                                  struct fl_discovery_plan *out)
{
    const bool has_same_names =
        hello->list_hash == fl__list_hash(sightings->members, sightings->member_count);
    if (hello->is_unused && hello->list_hash == fl__sightings_list_hash(sightings))
        return false;
    if (hello->is_unused) /* Its hash covers both the names and the certificate's cluster. */
        return !sightings->has_certificate ? explain_names(sightings, hello, "", out)
               : has_same_names
                   ? explain_certificate(hello, "no certificate for this cluster", out)
                   : explain_names(sightings, hello, ", or a certificate for another cluster", out);
    if (sightings->has_certificate && memcmp(hello->cluster_id, sightings->cluster_id, 16) != 0)
        return explain_certificate(hello, "a certificate for another cluster", out);
    return !has_same_names && explain_names(sightings, hello, "", out);
}

/* D2, for nodes that all answer. False: they all agree. */
static bool explain_disagreement(const struct fl__sightings *sightings, struct fl_discovery_plan *out)
{
    const uint32_t founder = find_kind(sightings, KIND_FOUNDER);
    for (uint32_t k = 0; k < sightings->member_count; k++) {
        const struct fl__hello *hello = &sightings->answers[k].hello;
        const enum kind kind = kind_of(sightings, k);
        if (kind == KIND_JOINER)
            return wait_because(out, "creates no cluster, because %s only joins one. The log of %s says why",
                                hello->name, hello->name);
        if (kind != KIND_SELF &&
            (explain_other_protocol(hello, out) || explain_other_cluster(sightings, hello, out)))
            return true;
        if (kind == KIND_FOUNDER &&
            memcmp(hello->cluster_id, sightings->answers[founder].hello.cluster_id, 16) != 0)
            return wait_because(
                out,
                "creates no cluster, because %s and %s have begun with different cluster ids. "
                "Neither has data: start both with empty directories",
                sightings->members[founder].name, hello->name);
    }
    return false;
}

/* D8, for nodes that all answer. False: the list has no witness, or enough data nodes. */
static bool explain_roles(const struct fl__sightings *sightings, struct fl_discovery_plan *out)
{
    char witnesses[FL_MEMBERS_MAX * (FL_NAME_MAX + 2)] = "";
    size_t size = 0;
    uint32_t data_count = 0;
    for (uint32_t k = 0; k < sightings->member_count; k++) {
        const bool is_self = kind_of(sightings, k) == KIND_SELF;
        if (is_self ? sightings->is_witness : sightings->answers[k].hello.is_witness)
            size += (size_t)snprintf(witnesses + size, sizeof witnesses - size, "%s%s", size > 0 ? ", " : "",
                                     sightings->members[k].name);
        else
            data_count++;
    }
    return size > 0 && data_count < FL__DATA_VOTERS_MIN &&
           wait_because(
               out,
               "creates no cluster, because a witness needs two data nodes, and %s has %u. These nodes run "
               "with %s: %s. Restart those that are meant to have data without that option, or list more data nodes",
               list_name(sightings), (unsigned)data_count, fl__phrase(&sightings->wording, FL_PHRASE_WITNESS),
               witnesses);
}

static const char *lowest_name(const struct fl__sightings *sightings)
{
    const char *lowest = sightings->members[0].name;
    for (uint32_t k = 1; k < sightings->member_count; k++)
        lowest = strcmp(sightings->members[k].name, lowest) < 0 ? sightings->members[k].name : lowest;
    return lowest;
}

/* This node may have chosen an id before it lost its directory. Another node may still adopt that id, from an
 * answer that is one round old, and this node hears of it a round later. Until then it chooses no new one. */
static bool is_early_for_new_id(const struct fl__sightings *sightings, fl_time_us now)
{
    return !sightings->has_certificate && sightings->member_count > 1 &&
           now - sightings->empty_since < NEW_ID_US;
}

/* D4 and D5, for nodes that all agree. */
static void decide_bootstrap(const struct fl__sightings *sightings, fl_time_us now,
                             struct fl_discovery_plan *out)
{
    const uint32_t founder = find_kind(sightings, KIND_FOUNDER);
    const bool adopts = founder < sightings->member_count;
    const bool is_lowest = strcmp(lowest_name(sightings), sightings->name) == 0;
    const bool may_choose = is_lowest && !is_early_for_new_id(sightings, now);
    const fl_time_us since = adopts ? sightings->started_at : sightings->empty_since;
    if ((!adopts && !may_choose) || now - since < sightings->quiet_us) {
        wait_because(out,
                     "finds all listed nodes empty. They create a cluster unless a member with data calls "
                     "within %llu s",
                     (unsigned long long)((sightings->quiet_us + SECOND_US - 1) / SECOND_US));
        return;
    }
    *out = (struct fl_discovery_plan){.step = FL_DISCOVERY_BOOTSTRAP,
                                      .member_count = sightings->member_count,
                                      .campaigns_first = is_lowest};
    memcpy(out->members, sightings->members, sizeof out->members);
    memcpy(out->cluster_id, adopts ? sightings->answers[founder].hello.cluster_id : sightings->cluster_id,
           sizeof out->cluster_id);
}

/* If the node does not answer at its own listed address, the reason for its wait says so. It goes on:
 * behind NAT, only the others may reach it there. A failed probe of the very address at which it listens
 * says nothing about the list. */
static void explain_own_address(const struct fl__sightings *sightings, struct fl_discovery_plan *out)
{
    const struct fl_node_member *listed = find_listed(sightings, sightings->name);
    if (!listed || out->step != FL_DISCOVERY_WAIT)
        return;
    const struct fl__sighting *answer = &sightings->answers[listed - sightings->members];
    if (answer->result == FL_OK ? fl__is_as_listed(listed, &answer->hello)
                                : strcmp(listed->address, sightings->listen) == 0)
        return;
    char why[sizeof out->why];
    memcpy(why, out->why, sizeof why);
    wait_because(out,
                 "does not find itself at %s, its address in %s; its %s is %s. Unless NAT is the "
                 "cause, correct one of them: the others must reach it there. It %s",
                 listed->address, list_name(sightings), fl__phrase(&sightings->wording, FL_PHRASE_LISTEN),
                 sightings->listen, why);
}

void fl__sightings_decide(const struct fl__sightings *sightings, fl_time_us now,
                          struct fl_discovery_plan *out)
{
    for (uint32_t k = 0; k < sightings->member_count; k++) {
        if (!sightings->answers[k].is_known) {
            wait_because(out, "asks the listed nodes whether a cluster exists");
            return;
        }
    }
    const uint32_t namesake = find_kind(sightings, KIND_NAMESAKE);
    if (namesake < sightings->member_count)
        wait_because(out, "waits because another process named %s runs at %s. Stop one of the two",
                     sightings->name, sightings->members[namesake].address);
    else if (decide_by_members(sightings, out))
        return;
    else if (fl__sightings_only_join(sightings, now))
        explain_only_joining(sightings, now, out);
    else if (!explain_absence(sightings,
                              "A cluster is created only when all listed nodes answer and are empty", out) &&
             !explain_disagreement(sightings, out) && !explain_roles(sightings, out))
        decide_bootstrap(sightings, now, out);
    explain_own_address(sightings, out);
}
