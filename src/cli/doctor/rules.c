/* rules.c - what is wrong with a cluster, or may be soon: a function for each rule.
 *
 * A rule looks at what the nodes said (struct fl__exam) and adds a finding, or none. It asks nobody and
 * changes nothing, so a test gives it a survey that is made up. Codes never change their meaning;
 * help/finding_pages.c says at length what each means. */
#include "base/tolerance.h"
#include "cli/common/cli.h"
#include "cli/common/value.h"
#include "cli/doctor/clock_drift.h"
#include "cli/doctor/divergence.h"
#include "cli/doctor/doctor.h"
#include "cli/doctor/fatal.h"
#include "cli/doctor/long_entry.h"
#include "cli/query/disk_fault.h"
#include "cli/query/embedded.h"
#include "cli/query/lists.h"
#include "cli/query/refusal.h"
#include "cli/query/remedy.h"
#include "cli/query/survey.h"
#include "cli/query/too_old.h"
#include "cli/query/wording.h"

#include <string.h>

typedef unsigned long long ull;

#define NEARLY_FULL 80           /* Hundredths of a limit. */
#define ELECTIONS_MANY 4         /* Of all nodes together, lately. */
#define BREAKS_MANY 3            /* Of one connection, lately. */
#define CERTIFICATE_DAYS 30      /* Before its end it is told. */
#define TIMEOUT_ROUND_TRIPS 10   /* An election time-out has room for so many. */
#define TERM_SYNCS 4             /* Two copies of the term, perhaps after two of an earlier save. */
#define DISTANCE_MAX_US 1000000u /* No distance explains a longer round trip. */

/* ------------------------------------------------------------------------------------------- who is there */

/* A new node that the leader reaches, and that has not received the current list of members yet. It cannot
 * name its leader or its connections. */
static bool is_being_filled(const struct fl__view *view)
{
    return view->connected && fl__view_is_catching_up(view) && (!view->founded || !view->voter);
}

/* False: the node does not say why it does not reach the other one. */
static bool say_link_fault(struct fl__findings *out, const struct fl__view *views, unsigned from, unsigned to)
{
    const struct fl__link_fault *link = &views[from].vitals.faults[to];
    const char *error = link->dial_error;
    const bool is_silent = views[from].vitals.silent >> to & 1;
    if (error[0] != '\0' || is_silent)
        fl__finding_say(out, "now", "%s %s %s: %s", views[from].name,
                        is_silent ? "is connected to" : "cannot connect to", views[to].name,
                        is_silent ? "nothing arrives" : error);
    if (link->breaks > 0)
        fl__finding_say(out, "now", "%s %s (%u break%s in the last %s)", views[from].name, link->last_break,
                        link->breaks, link->breaks == 1 ? "" : "s",
                        FL__TIME_TEXT(FL__RECENT_TIMEOUTS * views[from].vitals.election_timeout_us));
    return error[0] != '\0' || is_silent || link->breaks > 0;
}

static void find_cut_links(const struct fl__exam *exam, struct fl__findings *out)
{
    const struct fl__survey *survey = &exam->survey;
    for (unsigned a = 0; a < survey->count; a++) {
        for (unsigned b = a + 1; b < survey->count; b++) {
            const struct fl__view *one = &survey->views[a], *other = &survey->views[b];
            bool both = one->answers && other->answers && one->vitals.known && other->vitals.known;
            bool connected = ((one->vitals.reaches >> b & 1) || is_being_filled(one)) &&
                             ((other->vitals.reaches >> a & 1) || is_being_filled(other));
            const bool is_cut_off =
                (a == survey->leader && !other->is_up) || (b == survey->leader && !one->is_up);
            const bool breaks =
                one->vitals.faults[b].breaks >= BREAKS_MANY || other->vitals.faults[a].breaks >= BREAKS_MANY;
            struct fl__peer_refusal refusal;
            if (!both || (connected && !is_cut_off && !breaks) || fl__explained_is_kept_apart(survey, one) ||
                fl__explained_is_kept_apart(survey, other) ||
                fl__refusal_between(survey, one, other, &refusal))
                continue;
            fl__finding_add(out, is_cut_off ? FL__PROBLEM : FL__WARNING, FL__CODE_CUT_LINK, "%s and %s %s",
                            one->name, other->name,
                            breaks ? "keep losing their connection" : "do not reach each other");
            fl__finding_say(out, "now", "both answer here. Their peer ports are %s and %s", one->peer,
                            other->peer);
            if (a == survey->leader || b == survey->leader)
                out->last->nodes = 1u << (a == survey->leader ? b : a);
            const bool is_known = say_link_fault(out, survey->views, a, b);
            if (!say_link_fault(out, survey->views, b, a) && !is_known)
                fl__finding_say(out, "cause", "unknown: neither reports a failed attempt to connect");
            fl__finding_say(out, "do", "test a connection to each port from the other machine: %s",
                            breaks ? "packet loss, and the MTU (ping -M do -s SIZE)"
                                   : "names, routes, firewalls");
        }
    }
}

/* It was removed, or replaced, and nobody has stopped it. Or it has no log, and waits to be added. */
static void find_gone(const struct fl__exam *exam, const struct fl__view *view, struct fl__findings *out)
{
    if (!fl__survey_runs_removed(&exam->survey, (unsigned)(view - exam->survey.views)) ||
        fl__rules_member_list_waits(view))
        return;
    if (!fl__view_has_position(view))
        return; /* Only its log tells whether the node was a member. */
    fl__finding_add(out, FL__HINT, FL__CODE_GONE, "%s is running, but is %s", fl__view_name(view),
                    view->last > 0 ? "no longer a member" : "not a member yet");
    fl__finding_say(out, "do", "%s",
                    view->last > 0 ? "stop it; to rejoin, it needs an empty data directory"
                                   : "see in its log why the leader has not added it");
}

static void say_keys(struct fl__findings *out, const struct fl__divergence *difference, bool is_embedded)
{
    for (unsigned k = 0; k < difference->key_count; k++)
        fl__finding_say(out, "keys", "%s", difference->keys[k]);
    if (difference->key_count > 0 && difference->has_more)
        fl__finding_say(out, "", "there may be more");
    if (difference->problem[0] != '\0')
        fl__finding_say(out, is_embedded ? "state" : "keys", "%s", difference->problem);
}

static const char *how_to_replace_wrong(const struct fl__survey *survey)
{
    if (fl__absence_joins_by_list(survey))
        return "start the node that is wrong with an empty directory and its usual settings";
    return FL__WORDING(survey, REPLACE_WRONG);
}

static void find_different_states(const struct fl__exam *exam, struct fl__findings *out)
{
    const struct fl__divergences *differences = exam->differences;
    const bool is_embedded = fl__embedded_find(&exam->survey) != NULL;
    for (unsigned k = 0; differences != NULL && k < differences->count; k++) {
        const struct fl__divergence *difference = &differences->list[k];
        const char *one = fl__view_name(&exam->survey.views[difference->one]);
        const char *other = fl__view_name(&exam->survey.views[difference->other]);
        fl__finding_add(out, FL__PROBLEM, FL__CODE_DIFFERENT, "%s and %s have different data", one, other);
        fl__finding_say(out, "now",
                        "both have applied the same entries up to %llu, and their states differ there",
                        (ull)difference->index);
        if (difference->is_judged)
            fl__finding_say(out, "", "%u other node%s the state of %s: so %s is probably wrong",
                            difference->alike, difference->alike == 1 ? " has" : "s have", one, other);
        else
            fl__finding_say(
                out, "",
                "it is not known which is wrong: among the nodes compared, neither state is more common");
        if (!difference->is_judged && exam->survey.witnesses > 0)
            fl__finding_say(out, "",
                            "a witness has no state, and cannot decide. So the cluster repairs neither node: "
                            "find out from your application which one is right");
        say_keys(out, difference, is_embedded);
        if (difference->is_in_log)
            fl__finding_say(out, "", "to compare the logs: %s log --diff%s", exam->program, exam->options);
        if (exam->survey.views[difference->other].outvoted != 0)
            continue; /* The finding about its quarantine has the advice. */
        if (is_embedded && !difference->is_in_log)
            fl__finding_say(out, "do", "check that your program's writes use no clock and no random numbers");
        const bool needs_replacing = difference->is_in_log || is_embedded;
        if (needs_replacing && !difference->is_judged) /* The address of either may be its own. */
            fl__finding_say(out, "do", "%s", how_to_replace_wrong(&exam->survey));
        else if (needs_replacing)
            fl__absence_say_rejoin(out, exam, &exam->survey.views[difference->other], "do", "");
        else
            fl__finding_say(
                out, "do",
                "write these keys again, with the right values, or delete them: then all nodes agree");
        fl__finding_say(out, "", "then let the nodes compare again: %s snapshot%s", exam->program,
                        exam->options);
        fl__finding_say(out, "cause", "unknown; faulty memory can do that");
    }
}

/* ------------------------------------------------------------------------------------------ who is behind */

/* Compared with whoever leads in the highest term. */
static void find_disagreement(const struct fl__exam *exam, const struct fl__view *view,
                              struct fl__findings *out)
{
    const struct fl__survey *survey = &exam->survey;
    if (survey->leader == survey->count)
        return;
    const struct fl__view *leader = &survey->views[survey->leader];
    bool other_leader = strcmp(view->leader, leader->name) != 0 || view->term != leader->term;
    bool other_members = view->founded && view->vitals.known && leader->vitals.known &&
                         view->vitals.members != leader->vitals.members;
    if (!fl__view_has_position(view) || (!other_leader && !other_members) || is_being_filled(view) ||
        fl__explained_is_absent(survey, view))
        return;
    fl__finding_add(out, FL__WARNING, FL__CODE_DISAGREEMENT,
                    "%s and the leader %s see the cluster differently", fl__view_name(view),
                    fl__view_name(leader));
    fl__finding_say(out, "now", "%s: term %llu, leader %s", fl__view_name(leader), (ull)leader->term,
                    leader->leader);
    fl__finding_say(out, "", "%s: term %llu, leader %s%s", fl__view_name(view), (ull)view->term,
                    view->leader[0] != '\0' ? view->leader : "unknown",
                    other_members ? ", and other members" : "");
    fl__causes_say(out, exam, view);
}

static void find_too_old(const struct fl__exam *exam, const struct fl__view *view, struct fl__findings *out)
{
    if (!fl__view_is_too_old(view))
        return;
    fl__finding_add(out, FL__WARNING, FL__CODE_TOO_OLD, "%s runs version %s, which is too old", view->name,
                    view->version);
    fl__finding_say(out, "now",
                    "its health is unknown: this program checks only version " FL__OLDEST_VERSION
                    " and later");
    fl__rules_refusal_say_upgrade(out, exam);
}

static void find_versions(const struct fl__exam *exam, struct fl__findings *out)
{
    const struct fl__view *first = fl__survey_first_answering(&exam->survey);
    bool differ = false;
    for (unsigned i = 0; i < exam->survey.count; i++)
        differ |= exam->survey.views[i].answers && strcmp(first->version, exam->survey.views[i].version) != 0;
    if (!differ)
        return;
    fl__finding_add(out, FL__WARNING, FL__CODE_VERSIONS, "the nodes run different versions");
    bool is_below_floor = false;
    for (unsigned i = 0; i < exam->survey.count; i++) {
        const struct fl__view *view = &exam->survey.views[i];
        is_below_floor |= fl__view_has(view, FL__FAULT(BELOW_FLOOR));
        if (view->answers)
            fl__finding_say(out, "now", "%s: %s", fl__view_name(view), view->version);
    }
    fl__finding_say(
        out, "do",
        "%supgrade the older nodes one at a time. Before each, wait until all others have caught up",
        is_below_floor ? "first run fairlead upgrade finish, or no upgraded node serves. Then " : "");
}

static void find_upgrade(const struct fl__exam *exam, struct fl__findings *out)
{
    const struct fl__survey *survey = &exam->survey;
    const struct fl__view *leader = fl__survey_leading(survey);
    const struct fl__view *newest = leader; /* An old leader knows no higher level than the one in use. */
    for (unsigned i = 0; leader != NULL && i < survey->count; i++)
        if (survey->views[i].level_known > newest->level_known &&
            !fl__survey_is_gone(survey, &survey->views[i]))
            newest = &survey->views[i];
    if (leader == NULL || leader->level >= newest->level_known)
        return;
    fl__finding_add(out, FL__HINT, FL__CODE_UPGRADE, "an upgrade is not complete");
    fl__finding_say(out, "now", "the cluster uses level %llu, and %s knows level %llu", (ull)leader->level,
                    fl__view_name(newest), (ull)newest->level_known);
    fl__finding_say(out, "do", "%s upgrade check%s", exam->program, exam->options);
}

/* ------------------------------------------------------------------------------------------------- clocks */

#define SAME_TIME "let all machines use the same time server (chrony, systemd-timesyncd)"

static void find_clocks(const struct fl__exam *exam, struct fl__findings *out)
{
    struct fl__clock_drift drift;
    fl__clock_drift_measure(&exam->survey, &drift);
    if (drift.ahead != NULL) {
        fl__finding_add(out, FL__WARNING, FL__CODE_CLOCKS, "the nodes' clocks are %s apart",
                        FL__TIME_TEXT(drift.apart_us));
        fl__finding_say(out, "now", "%s is ahead of %s", drift.ahead->name, drift.behind->name);
        fl__finding_say(out, "do", SAME_TIME);
    }
    if (drift.leader != NULL) {
        fl__finding_add(
            out, FL__WARNING, FL__CODE_CLOCKS, "the cluster's wall clock is %s %s the clock of the leader %s",
            FL__TIME_TEXT(drift.log_us), drift.is_log_ahead ? "ahead of" : "behind", drift.leader->name);
        fl__finding_say(out, "do", "make sure that its clock is right, and " SAME_TIME);
    }
}

/* ------------------------------------------------------------------------------------------------- limits */

static bool is_nearly(uint64_t used, uint64_t limit)
{
    return limit > 0 && (double)used * 100 >= (double)limit * NEARLY_FULL;
}

static void find_full_log(const struct fl__exam *exam, const struct fl__view *view, struct fl__findings *out)
{
    const bool is_full = fl__view_has(view, FL__FAULT(LOG_FULL));
    const bool is_long = is_full || is_nearly(view->vitals.log_used, view->vitals.log_max);
    if (view->answers && view->is_witness && (is_long || view->snapshot_failure[0] != '\0')) {
        fl__rules_witness_add_snapshot(exam, view, out);
        return;
    }
    if (!view->answers || !is_long)
        return;
    fl__finding_add(out, is_full ? FL__PROBLEM : FL__WARNING, FL__CODE_LOG_NEARLY_FULL,
                    "the log of %s has %sreached its limit", fl__view_name(view), is_full ? "" : "nearly ");
    fl__finding_say(out, "now", "%s of %s (%s). Its newest snapshot is of entry %llu; the last entry is %llu",
                    FL__SIZE_TEXT(view->vitals.log_used), FL__SIZE_TEXT(view->vitals.log_max),
                    FL__WORDING(&exam->survey, LOG_MAX), (ull)view->snapshot, (ull)view->last);
    fl__finding_say(out, "then", "at the limit, a leader refuses writes until the log is compacted");
    if (strcmp(view->state_kind, "none") == 0)
        fl__finding_say(
            out, "do",
            "restart the nodes one at a time with a larger %s. Only a program that calls fl_node_snapshots() or fl_node_on_disk() can compact its log",
            FL__WORDING(&exam->survey, LOG_MAX));
    else if (view->level < view->level_known && view->snapshot == 0 && view->snapshots_failed == 0)
        fl__finding_say(out, "do", "finish the upgrade, which log compaction needs: %s upgrade finish%s",
                        exam->program, exam->options);
    else
        fl__causes_say(out, exam, view);
    if (view->snapshots_failed > 0)
        fl__finding_say(
            out, "",
            "then run this twice, because the log is compacted only up to the older of two snapshots: %s snapshot%s",
            exam->program, exam->options);
    else if (strcmp(view->state_kind, "none") != 0)
        fl__finding_say(out, "or", "restart the nodes one at a time with a larger %s",
                        FL__WORDING(&exam->survey, LOG_MAX));
}

static void find_full_memory(const struct fl__exam *exam, const struct fl__view *view,
                             struct fl__findings *out)
{
    char options[FL__REMEDY_SIZE];
    if (!view->answers || !is_nearly(view->vitals.memory, view->vitals.memory_max))
        return;
    if (view->vitals.evictable > 0) /* A cache is meant to be full. */
        return;
    fl__finding_add(out, FL__WARNING, FL__CODE_MEMORY_NEARLY_FULL, "keys and values on %s use %s maxmemory",
                    fl__view_name(view),
                    view->vitals.memory > view->vitals.memory_max ? "more than" : "nearly all of");
    fl__finding_say(out, "now", "%s of %s", FL__SIZE_TEXT(view->vitals.memory),
                    FL__SIZE_TEXT(view->vitals.memory_max));
    if (view->vitals.evicts)
        fl__rules_memory_say_unevictable(out, &view->vitals);
    fl__finding_say(out, "then", "above maxmemory, writes that add data are refused (-OOM)");
    const uint64_t higher = view->vitals.memory + view->vitals.memory / 2;
    if (view->vitals.memory_room > 0 && higher > view->vitals.memory_room) {
        fl__finding_say(out, "do",
                        "delete keys. Or restart the node with more memory (machine, cgroup, ulimit):");
        fl__finding_say(out, "", "it has room for %s of data, so a higher maxmemory alone gains little",
                        FL__SIZE_TEXT(view->vitals.memory_room));
        return;
    }
    fl__finding_say(out, "do", "delete keys. Or raise the limit, if the machine has that much memory:");
    fl__finding_say(out, "", "%s cli --to node%s config set maxmemory %llumb", exam->program,
                    fl__remedy_options_at(&exam->survey, view, options), (ull)(higher >> 20) + 1);
    fl__finding_say(out, "", "to keep the limit after a restart, change --maxmemory too");
}

static void find_refused_clients(const struct fl__exam *exam, const struct fl__view *view,
                                 struct fl__findings *out)
{
    (void)exam;
    bool is_now = is_nearly(view->vitals.clients, view->vitals.clients_max);
    if (!view->answers || (!is_now && view->vitals.clients_refused == 0))
        return;
    fl__finding_add(out, is_now ? FL__WARNING : FL__HINT, FL__CODE_MANY_CLIENTS, "%s %s", fl__view_name(view),
                    is_now ? "has nearly reached its limit of clients"
                           : "has refused connections: there were too many clients");
    fl__finding_say(
        out, "now", "%llu of %llu clients are connected; %llu were refused since the node started",
        (ull)view->vitals.clients, (ull)view->vitals.clients_max, (ull)view->vitals.clients_refused);
    fl__finding_say(out, "do", "use connection pools, and spread the clients over the nodes");
    fl__finding_say(out, "or", "on that node, end leaked connections with CLIENT KILL, or raise maxclients");
}

/* -------------------------------------------------------------------------------- elections and time-outs */

static void find_elections(const struct fl__exam *exam, struct fl__findings *out)
{
    unsigned elections = 0;
    for (unsigned i = 0; i < exam->survey.count; i++)
        elections += exam->survey.views[i].vitals.elections;
    if (elections < ELECTIONS_MANY)
        return;
    fl__finding_add(out, FL__WARNING, FL__CODE_ELECTIONS, "there were %u elections in the last five minutes",
                    elections);
    for (unsigned i = 0; i < exam->survey.count; i++) {
        const struct fl__view *view = &exam->survey.views[i];
        if (view->vitals.elections > 0)
            fl__finding_say(
                out, "now", "%s was a candidate %u time%s; as leader it lost its majority %u time%s",
                fl__view_name(view), view->vitals.elections, view->vitals.elections == 1 ? "" : "s",
                view->vitals.quorums_lost, view->vitals.quorums_lost == 1 ? "" : "s");
    }
    fl__finding_say(out, "", "elections that followed a restart are counted too");
    fl__finding_say(out, "do", "%s events --since 10m%s", exam->program, exam->options);
}

/* Only the leader measures round trips. A follower answers no heartbeat while it syncs a new term. */
uint64_t fl__link_delay_us(const struct fl__survey *survey, const struct fl__view *view)
{
    const struct fl__view *leader = fl__survey_leading(survey);
    const uint64_t limit_us = view->vitals.election_timeout_us / TIMEOUT_ROUND_TRIPS;
    if (leader == NULL || limit_us == 0 || !view->connected || fl__explained_is_absent(survey, view))
        return 0;
    const uint64_t trip_us = leader->vitals.round_trip_us[view - survey->views];
    return trip_us > limit_us + TERM_SYNCS * fl__disk_delay_us(view) ? trip_us : 0;
}

static void find_slow_link(const struct fl__exam *exam, const struct fl__view *view, struct fl__findings *out)
{
    char setting[FL__WORDING_SIZE];
    const struct fl__view *leader = fl__survey_leading(&exam->survey);
    const uint64_t trip_us = fl__link_delay_us(&exam->survey, view),
                   timeout_us = view->vitals.election_timeout_us;
    if (trip_us == 0)
        return;
    fl__finding_add(out, FL__WARNING, FL__CODE_SHORT_TIMEOUT,
                    "the link between %s and %s is slow for the election timeout", fl__view_name(leader),
                    fl__view_name(view));
    fl__finding_say(out, "now", "a round trip takes %s, and the timeout of %s is %s", FL__TIME_TEXT(trip_us),
                    fl__view_name(view), FL__TIME_TEXT(timeout_us));
    fl__finding_say(
        out, "do",
        "check the bandwidth and the packet loss between %s and %s, and the CPU load of both machines",
        leader->peer, view->peer);
    if (trip_us < DISTANCE_MAX_US)
        fl__finding_say(
            out, "", "if they are that far apart, restart the nodes one at a time, with: %s",
            fl__wording_election_timeout(&exam->survey, 2 * trip_us * TIMEOUT_ROUND_TRIPS / 1000, setting));
}

static void say_renewal(struct fl__findings *out, const struct fl__exam *exam, const struct fl__view *view)
{
    char renew[FL__REMEDY_SIZE];
    if (view->is_expiring_ca || view->problem.tls == FL__TLS_CA_EXPIRED) {
        fl__finding_say(
            out, "do",
            "renew the CA's certificate, and replace it in the files of all nodes and clients: docs/server/tls.md");
        return;
    }
    if (view->is_expiring_for_clients) /* `tls init` has not made such a certificate. */
        fl__finding_say(out, "do", "get a new certificate from the CA that issued it");
    else
        fl__finding_say(out, "do", "%s", fl__remedy_renew(&exam->survey, view->name, renew));
    fl__finding_say(out, "", "copy the new .crt file over the old one on the node. %s",
                    FL__WORDING(&exam->survey, RELOADS));
}

static void find_certificates(const struct fl__exam *exam, const struct fl__view *view,
                              struct fl__findings *out)
{
    char when[64] = "has expired";
    const uint64_t expires_s = view->vitals.certificate_expires_s, now_s = view->vitals.wall_us / 1000000;
    if (!fl__certificate_has_expired(view)) {
        if (expires_s == 0 || now_s + CERTIFICATE_DAYS * 86400 < expires_s)
            return;
        snprintf(when, sizeof when, "expires in %llu days", (ull)((expires_s - now_s) / 86400));
    }
    const bool locks_out = !view->answers ||
                           (view->certificate_problem[0] != '\0' && !view->is_certificate_early) ||
                           (view->is_expiring_for_clients && fl__certificate_has_expired(view));
    fl__finding_add(out, locks_out ? FL__PROBLEM : FL__WARNING, FL__CODE_CERTIFICATE,
                    "the certificate of %s %s", fl__view_name(view), when);
    if (!view->answers)
        fl__finding_say(out, "now", "%s: %s", view->address, view->problem.text);
    else if (view->expiring[0] != '\0')
        fl__finding_say(out, "now", "the first to expire is %s", view->expiring);
    fl__finding_say(out, "then", "%s refuse new connections with an expired certificate",
                    view->is_expiring_for_clients ? "clients" : "members and clients");
    say_renewal(out, exam, view);
}

/* ------------------------------------------------------------------------------------------------- shapes */

static void find_even(const struct fl__exam *exam, struct fl__findings *out)
{
    unsigned voters = exam->survey.voters;
    if (voters <= 2 || voters % 2 != 0)
        return;
    if (fl__tolerance_count(voters, voters, voters - exam->survey.witnesses) < (voters - 1) / 2)
        return; /* The number of data voters limits what the cluster tolerates, and not the majority. */
    fl__finding_add(out, FL__HINT, FL__CODE_EVEN, "the number of voters is even: %u", voters);
    fl__finding_say(out, "now", "the cluster tolerates the failure of %u, as with %u voters",
                    (voters - 1) / 2, voters - 1);
    if (exam->is_local)
        fl__finding_say(out, "do", "%s up %u%s", exam->program, voters + 1, exam->dir_option);
    else
        fl__finding_say(out, "do", "add a node or remove one: %s help member", exam->program);
}

static void find_single(const struct fl__exam *exam, struct fl__findings *out)
{
    char contact[FL_ADDRESS_MAX], names[FL__LISTS_NAMES_SIZE];
    if (exam->survey.voters != 1)
        return;
    if (fl__lists_not_joined(&exam->survey, names) > 0 || fl__lists_maybe_removed(&exam->survey, names) > 0)
        return; /* The operator has listed more nodes already, and FL4063 or FL4064 names them. */
    fl__finding_add(out, FL__HINT, FL__CODE_SINGLE, "the cluster has a single node");
    fl__finding_say(out, "then", "while it is down, nothing answers. If its disk is lost, the data is lost");
    if (exam->is_local)
        fl__finding_say(out, "do", "%s up 3%s", exam->program, exam->dir_option);
    else if (fl__embedded_find(&exam->survey) != NULL)
        fl__finding_say(out, "do", "for important data, add two more nodes: %s help member", exam->program);
    else if (fl__lists_use(&exam->survey) == FL__LIST_USE_ALL)
        fl__finding_say(out, "do",
                        "for important data, start two more nodes, and list all three in --members on each");
    else
        fl__finding_say(out, "do", "for important data, start two more nodes with: --join %s",
                        fl__remedy_contact(&exam->survey, NULL, contact));
}

static void find_one_machine(const struct fl__exam *exam, struct fl__findings *out)
{
    char first[FL_ADDRESS_MAX], host[FL_ADDRESS_MAX];
    uint16_t port;
    const struct fl__survey *survey = &exam->survey;
    if (survey->count < 2 || !fl__value_address(survey->views[0].peer, first, &port))
        return;
    for (unsigned i = 1; i < survey->count; i++)
        if (!fl__value_address(survey->views[i].peer, host, &port) || strcmp(first, host) != 0)
            return;
    fl__finding_add(out, FL__HINT, FL__CODE_ONE_MACHINE, "all nodes run on one machine, %s", first);
    fl__finding_say(out, "then", "if this machine fails, all nodes fail. That is fine for testing");
}

/* A rule can refer to the findings of earlier rules. So the causes come first, and the symptoms last. */
static const struct {
    fl__cluster_rule *of_cluster;
    fl__node_rule *of_node;
} rules[] = {
    {.of_node = fl__rules_log_mismatch},
    {.of_node = find_too_old},
    {.of_cluster = fl__absence_silent},
    {.of_node = fl__rules_client_port},
    {.of_cluster = find_clocks},
    {.of_node = fl__rules_sync_slow},
    {.of_cluster = find_elections},
    {.of_node = find_gone},
    {.of_cluster = find_versions},
    {.of_cluster = fl__rules_scripts},
    {.of_node = find_full_memory},
    {.of_node = find_refused_clients},
    {.of_cluster = find_even},
    {.of_cluster = find_single},
    {.of_cluster = find_one_machine},
    {.of_node = find_slow_link},
    {.of_cluster = find_cut_links},
    {.of_cluster = find_upgrade},
    {.of_cluster = find_different_states},
    {.of_node = fl__rules_machine_results},
    {.of_node = fl__rules_disk_damaged},
    {.of_node = fl__absence_opening},
    {.of_node = fl__absence_empty},
    {.of_node = find_certificates},
    {.of_node = fl__rules_disk_lost},
    {.of_node = fl__rules_disk_room},
    {.of_cluster = fl__rules_disk_terms},
    {.of_cluster = fl__fatal_entry_examine},
    {.of_cluster = fl__long_entry_examine},
    {.of_node = fl__absence_drained},
    {.of_cluster = fl__absence_moved},
    {.of_node = fl__rules_refusal_peers},
    {.of_node = fl__rules_refusal_files},
    {.of_cluster = fl__rules_memory_limits},
    {.of_cluster = fl__rules_zones_quorum},
    {.of_cluster = fl__rules_witness_zone},
    {.of_cluster = fl__rules_zones_preference},
    {.of_node = fl__rules_member_list_waiting},
    {.of_node = fl__rules_member_list_unlisted},
    {.of_cluster = fl__rules_member_list_not_joined},
    {.of_cluster = fl__rules_member_list_maybe_removed},
    {.of_cluster = fl__rules_backup_age},
    {.of_cluster = fl__rules_backup_archive},
    {.of_cluster = fl__rules_backup_archive_gap},
    {.of_cluster = fl__rules_leases_agree},
    {.of_cluster = fl__rules_passwords},
    {.of_cluster = fl__rules_eviction},
    {.of_node = fl__absence_restarts},
    {.of_node = fl__rules_members_namesakes},
    {.of_cluster = fl__rules_members_two_voters},
    {.of_node = fl__rules_builds_starting},
    {.of_node = fl__rules_builds_standby},
    {.of_node = fl__rules_builds_replay},
    {.of_cluster = fl__rules_builds_differ},
    {.of_node = fl__rules_faults},
    {.of_cluster = fl__rules_disk_full},
    {.of_node = fl__rules_machine_history},
    {.of_node = fl__rules_machine_fails},
    {.of_node = fl__rules_machine_timers},
    {.of_node = find_full_log},
    {.of_cluster = fl__rules_faults_back_pressure},
    {.of_node = fl__rules_faults_lag},
    {.of_node = find_disagreement},
    {.of_cluster = fl__rules_witness_leads},
    {.of_cluster = fl__rules_witness_one_data_voter},
    {.of_cluster = fl__absence_no_leader},
};

void fl__rules_apply(const struct fl__exam *exam, struct fl__findings *out)
{
    out->count = out->urgent_count = out->subject = 0;
    out->is_cut = false;
    if (fl__rules_successor(exam, out))
        return;
    for (size_t k = 0; k < sizeof rules / sizeof rules[0]; k++) {
        for (unsigned i = 0; rules[k].of_node != NULL && i < exam->survey.count; i++) {
            out->subject = 1u << i;
            rules[k].of_node(exam, &exam->survey.views[i], out);
        }
        out->subject = 0;
        if (rules[k].of_cluster != NULL)
            rules[k].of_cluster(exam, out);
        if (k == 0) /* With two clusters or two histories, other advice could lose data. */
            out->urgent_count = out->count;
    }
}
