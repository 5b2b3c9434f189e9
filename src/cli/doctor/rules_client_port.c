/* rules_client_port.c - the rule of `doctor` about a Redis port that is blocked, although its node runs.
 *
 * There are two sources: the voters probe each other's Redis ports (host/placement/client_probe.h), and this
 * command has tried them too. A port counts as blocked only in contrast to one that is open. Where no port
 * can be reached, the observer is probably outside the clients' network. */
#include "cli/common/cli.h"
#include "cli/common/value.h"
#include "cli/doctor/doctor.h"
#include "cli/query/client_port.h"
#include "cli/query/embedded.h"

static bool is_leader(const struct fl__survey *survey, const struct fl__view *view)
{
    return survey->leader_seen < survey->count && view == &survey->views[survey->leader_seen];
}

bool fl__rules_client_port_misses_leader(const struct fl__survey *survey)
{
    return fl__embedded_find(survey) == NULL && survey->leader_seen < survey->count &&
           fl__view_is_out_of_reach(&survey->views[survey->leader_seen]);
}

/* Whether most of the other voters that answer have this bit in `open_ports`, or in `blocked_ports`. */
static bool do_most_report(const struct fl__survey *survey, unsigned place, bool is_open)
{
    unsigned probers = 0, agreeing = 0;
    for (unsigned k = 0; k < survey->count; k++) {
        const struct fl__view *prober = &survey->views[k];
        if (k == place || !prober->voter || !prober->is_up)
            continue;
        probers++;
        agreeing += (is_open ? prober->vitals.open_ports : prober->vitals.blocked_ports) >> place & 1;
    }
    return 2 * agreeing > probers;
}

/* A node reports no fault while the reachable voters are drained or unfit. Its clients still suffer. */
static bool is_blocked_for_voters(const struct fl__survey *survey, const struct fl__view *view)
{
    bool has_open_port = false;
    for (unsigned k = 0; k < survey->count; k++)
        has_open_port |= do_most_report(survey, k, true);
    return has_open_port && do_most_report(survey, (unsigned)(view - survey->views), false);
}

static void say_probers(const struct fl__survey *survey, const struct fl__view *view, const char *address,
                        struct fl__findings *out)
{
    char names[FL_MEMBERS_MAX * (FL_NAME_MAX + 2)] = "";
    for (const struct fl__view *other = survey->views; other < survey->views + survey->count; other++)
        if (other->vitals.blocked_ports >> (view - survey->views) & 1)
            fl__text_append(names, sizeof names, ", ", "%s", other->name);
    if (names[0] != '\0')
        fl__finding_say(out, "now", "%s cannot connect to %s, although its peer port works", names, address);
    if (fl__view_is_out_of_reach(view))
        fl__finding_say(out, "now", "from here, %s: %s", view->address, view->problem.text);
}

void fl__rules_client_port(const struct fl__exam *exam, const struct fl__view *view, struct fl__findings *out)
{
    const struct fl__survey *survey = &exam->survey;
    const struct fl__fault_row *row = fl__fault_row(FL__NODE_FAULT_CLIENT_PORT_BLOCKED);
    const bool has_fault = fl__view_has(view, FL__FAULT(CLIENT_PORT_BLOCKED));
    const bool leads = is_leader(survey, view);
    const bool is_seen_by_voters = has_fault || (leads && is_blocked_for_voters(survey, view));
    const bool is_seen_from_here = leads && fl__survey_is_port_blocked(survey, view);
    if (fl__embedded_find(survey) != NULL || !(is_seen_by_voters || is_seen_from_here))
        return;

    fl__finding_add(out, leads ? FL__PROBLEM : FL__WARNING, FL__CODE_CLIENT_PORT,
                    "the Redis port of %s%s cannot be reached", leads ? "the leader " : "", view->name);
    say_probers(survey, view, view->address_listed[0] != '\0' ? view->address_listed : "that port", out);
    if (leads)
        fl__finding_say(out, "then", "clients that follow the leader, as with Sentinel, get no service");
    if (has_fault)
        fl__rules_faults_say(out, exam, row);
    else
        fl__finding_say(out, "do", "%s", row->remedy);
    if (!is_seen_by_voters)
        fl__finding_say(
            out, "", "the voters see no such fault, so until then, send its clients elsewhere: %s drain %s%s",
            exam->program, view->name, exam->options);
}
