/* rules_faults.c - prints the faults that a node reports, from the table in base/faults.inc.
 *
 * A fault concerns the node's disk, its state, or its progress. Each of the three gets one finding at most,
 * about its first fault, because the later ones are effects. A new row of the table needs no code here.
 * A blocked client port has its own rule, in rules_client_port.c. */
#include "cli/common/cli.h"
#include "cli/common/value.h"
#include "cli/doctor/doctor.h"
#include "cli/query/disk_fault.h"
#include "cli/query/wording.h"

#include <inttypes.h>

static const uint32_t usual_codes[] = {
#define FAULT(id, word, obstacle, forbids, ...)                                                              \
    FL_OBSTACLE_##obstacle == FL_OBSTACLE_CLIENT_PORT                             ? FL__CODE_CLIENT_PORT     \
    : FL_OBSTACLE_##obstacle == FL_OBSTACLE_DISK                                  ? FL__CODE_DISK_FULL       \
    : FL_OBSTACLE_##obstacle == FL_OBSTACLE_DAMAGED || ((forbids)&FL__SHOW_STATE) ? FL__CODE_NODE_DAMAGED    \
                                                                                  : FL__CODE_BEHIND,
#include "base/faults.inc"
};

/* The faults that have a code of their own, or a title, whose two parts stand around the node's name. */
static const struct {
    uint32_t code;
    const char *before, *after;
} headings[FL__NODE_FAULT_COUNT] = {
    [FL__NODE_FAULT_FAILED] = {FL__CODE_NODE_DAMAGED, "", "is out of service"},
    [FL__NODE_FAULT_FATAL_ENTRY] = {.code = FL__CODE_STOPPED_AT_ENTRY},
    [FL__NODE_FAULT_LOAD_FAILED] = {FL__CODE_MACHINE_FAILS, "the state machine of ", "fails"},
    [FL__NODE_FAULT_CALLBACK_STUCK] = {FL__CODE_MACHINE_FAILS, "the state machine of ", "fails"},
    [FL__NODE_FAULT_CANNOT_APPLY] = {FL__CODE_MACHINE_FAILS, "the state machine of ", "fails"},
    [FL__NODE_FAULT_REFUSED] = {.code = FL__CODE_PEER_REFUSED},
    [FL__NODE_FAULT_QUARANTINED] = {FL__CODE_DIFFERENT, "", "is quarantined"},
    [FL__NODE_FAULT_OUTVOTED] = {FL__CODE_DIFFERENT, "", "is quarantined"},
    [FL__NODE_FAULT_LOG_DIFFERS] = {.code = FL__CODE_LOG_MISMATCH},
    [FL__NODE_FAULT_STANDING_BY] = {FL__CODE_STANDS_BY, "", "stands by"},
    [FL__NODE_FAULT_IN_DOUBT] = {.code = FL__CODE_DIFFERENT},
    [FL__NODE_FAULT_ENTRY_UNREADABLE] = {.code = FL__CODE_SCRUBBED},
    [FL__NODE_FAULT_DISK_HUNG] = {FL__CODE_HUNG_DISK, "the disk of ", "hangs"},
    [FL__NODE_FAULT_LOG_UNREADABLE] = {.code = FL__CODE_SCRUBBED},
    [FL__NODE_FAULT_DISK_FULL] = {FL__CODE_DISK_FULL, "the disk of ", "is full"},
    [FL__NODE_FAULT_SHORT_OF_SPACE] = {.code = FL__CODE_LITTLE_ROOM},
};

/* FL__NODE_FAULT_COUNT: the node has no fault with this usual code. A full log has a rule of its own. */
static enum fl__fault_id find_first(const struct fl__view *view, uint32_t code)
{
    const uint64_t faults = fl__view_faults(view) & ~FL__FAULT(LOG_FULL);
    enum fl__fault_id id = 0;
    while (id < FL__NODE_FAULT_COUNT && !((faults >> id & 1) && usual_codes[id] == code))
        id++;
    return id;
}

void fl__rules_faults_say(struct fl__findings *out, const struct fl__exam *exam,
                          const struct fl__fault_row *row)
{
    const bool stops_serving = row->forbids & (FL__SERVE | FL__SERVE_BESIDE_FIT);
    const bool stops_leading = row->forbids & (FL__LEAD | FL__CAMPAIGN);
    const bool needs_other_voter = !(row->forbids & (FL__SERVE | FL__CAMPAIGN));
    if (needs_other_voter && exam->survey.count == 1)
        fl__finding_say(out, "fault", "%s", row->word);
    else
        fl__finding_say(out, "fault", "%s, which forbids %s%s%s", row->word,
                        !stops_serving  ? "leading"
                        : stops_leading ? "serving and leading"
                                        : "serving",
                        row->forbids & FL__SEND_STATE ? ", and sending its state" : "",
                        needs_other_voter ? " while another voter is fit" : "");
    fl__finding_say(out, "do", "%s", row->remedy);
}

/* Adds the steps that depend on the cluster or on the program. */
static void say_steps(struct fl__findings *out, const struct fl__exam *exam, const struct fl__view *view,
                      enum fl__fault_id id)
{
    const uint64_t losses =
        FL__FAULT(FILES_LOST) | FL__FAULT(DISK_FAILED) | FL__FAULT(DATA_DAMAGED) | FL__FAULT(DISK_HUNG);
    if (id == FL__NODE_FAULT_FILES_LOST) {
        fl__absence_say_rescue(out, exam, exam->options);
        fl__finding_say(out, "", "once its files, or their link or mount, are back, the node %s",
                        FL__WORDING(&exam->survey, FILES_RETURN));
    } else if (id == FL__NODE_FAULT_DISK_FAILED) {
        fl__finding_say(out, "", "when the disk works again, %s", FL__WORDING(&exam->survey, DISK_WORKS));
    } else if (headings[id].code == FL__CODE_MACHINE_FAILS && id != FL__NODE_FAULT_CALLBACK_STUCK) {
        fl__finding_say(out, "", "keep its data directory; %s", FL__WORDING(&exam->survey, STATE_FAILS));
    } else if (id == FL__NODE_FAULT_QUARANTINED && (fl__disk_fault(view) || view->snapshot_failure[0])) {
        fl__causes_say(out, exam, view);
    }
    if ((losses >> id & 1) && exam->survey.health != FL__UNAVAILABLE)
        fl__absence_say_rejoin(out, exam, view, "", "if its data is gone for good, stop the node, and ");
    else if (id == FL__NODE_FAULT_FILES_LOST)
        fl__finding_say(out, "", "only if a majority's files are gone for good, restore that backup");
}

static void add_fault(const struct fl__exam *exam, const struct fl__view *view, enum fl__fault_id id,
                      struct fl__findings *out)
{
    if (id == FL__NODE_FAULT_COUNT)
        return;
    const struct fl__fault_row *row = fl__fault_row(id);
    const uint32_t code = headings[id].code != 0 ? headings[id].code : usual_codes[id];
    if (fl__findings_include(out, code, out->subject))
        return; /* An earlier rule has said more about it. */
    if (headings[id].after != NULL)
        fl__finding_add(out, FL__PROBLEM, code, "%s%s %s", headings[id].before, view->name,
                        headings[id].after);
    else
        fl__finding_add(out, row->forbids == FL__LEAD ? FL__WARNING : FL__PROBLEM, code, "%s%s: %s",
                        view->name, code == FL__CODE_NODE_DAMAGED ? " is damaged" : "", row->cause);
    if (code == FL__CODE_MACHINE_FAILS && view->machine_problem[0] != '\0')
        fl__finding_say(out, "now", "%s", view->machine_problem);
    else if (id == FL__NODE_FAULT_DISK_HUNG)
        fl__finding_say(out, "now", "a write or sync has been running for %s. A restart does not help",
                        FL__TIME_TEXT(view->vitals.sync_wait_us));
    else if (id == FL__NODE_FAULT_OUTVOTED)
        fl__finding_say(out, "now", "a majority has other data after entry %" PRIu64, view->outvoted);
    else if (row->forbids & FL__SHOW_STATE)
        fl__finding_say(out, "now", "%s", view->damage);
    if (id == FL__NODE_FAULT_FILES_LOST && view->vitals.has_files_back) {
        fl__finding_say(out, "do", "if it does not serve again within seconds, read its log, and restart it");
        return;
    }
    if (id == FL__NODE_FAULT_FILES_LOST && view->is_witness) { /* Its memory has nothing to rescue. */
        fl__finding_say(out, "do", "put its files, or their link or mount, back");
        fl__absence_say_rejoin(out, exam, view, "", "if they are gone for good, stop the node, and ");
        return;
    }
    fl__rules_faults_say(out, exam, row);
    say_steps(out, exam, view, id);
}

void fl__rules_faults(const struct fl__exam *exam, const struct fl__view *view, struct fl__findings *out)
{
    add_fault(exam, view, find_first(view, FL__CODE_DISK_FULL), out);
    if (!fl__view_has_other_log(view) && !fl__absence_is_empty(&exam->survey, view) &&
        !fl__survey_is_gone(&exam->survey, view))
        add_fault(exam, view, find_first(view, FL__CODE_NODE_DAMAGED), out);
}

void fl__rules_faults_back_pressure(const struct fl__exam *exam, struct fl__findings *out)
{
    const struct fl__view *leader = fl__survey_leading(&exam->survey);
    if (leader == NULL || leader->held_back_by[0] == '\0')
        return;
    fl__finding_add(out, FL__WARNING, FL__CODE_BEHIND, "%s holds writes back for %s", leader->name,
                    leader->held_back_by);
    fl__finding_say(out, "now", "%s is its fastest follower, and applies writes more slowly than they come",
                    leader->held_back_by);
    fl__finding_say(out, "then", "writes take longer, so that a failover stays short");
    fl__finding_say(out, "do", "give at least one follower as much CPU time as %s, or lower the load",
                    leader->name);
}

/* A lag is a symptom, so the remedy of the table counts only if no finding explains it. */
void fl__rules_faults_lag(const struct fl__exam *exam, const struct fl__view *view, struct fl__findings *out)
{
    const struct fl__view *leader = fl__survey_leading(&exam->survey);
    const uint64_t behind = fl__survey_behind(&exam->survey, view);
    const enum fl__fault_id id =
        view->ready ? FL__NODE_FAULT_APPLIES_LATE : find_first(view, FL__CODE_BEHIND);
    const struct fl__fault_row *row = id < FL__NODE_FAULT_COUNT ? fl__fault_row(id) : NULL;
    const bool is_late =
        view->ready ? fl__view_has(view, FL__FAULT(APPLIES_LATE)) : fl__view_is_catching_up(view);
    if (!view->answers || !view->is_up || leader == NULL || fl__explained_is_absent(&exam->survey, view) ||
        (!is_late && behind < FL__FAR_BEHIND && !view->vitals.has_late_requests))
        return;
    if (fl__view_is_starting(view))
        return; /* fl__rules_builds_starting() has explained this lag. */
    const char *cause = !is_late ? "" : row != NULL ? row->cause : view->unready;
    fl__finding_add(out, FL__WARNING, FL__CODE_BEHIND, "%s is %s%s%s", view->name,
                    !view->ready               ? "not ready"
                    : behind >= FL__FAR_BEHIND ? "far behind the leader"
                                               : "slow",
                    cause[0] != '\0' ? ": " : "", cause);
    fl__finding_say(out, "now", "it has %s %" PRIu64 " of %" PRIu64 " committed entries",
                    view->is_witness ? "reached" : "applied", view->applied, leader->commit);
    if (behind > 0)
        fl__finding_say(out, "", "its disk lacks %" PRIu64 " of them", behind);
    if (view->vitals.has_late_requests)
        fl__finding_say(out, "", "it reports requests that have timed out, or are about to");
    if (!is_late || row == NULL || view->snapshot_failure[0] != '\0')
        fl__causes_say(out, exam, view);
    else if (!fl__causes_refer(out, out->subject))
        fl__rules_faults_say(out, exam, row);
}
