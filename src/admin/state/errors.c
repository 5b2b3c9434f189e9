/* errors.c - writes the error replies of errors.h.
 *
 * CLUSTERDOWN and TRYAGAIN invite a client to send its command again, so they stand only where the command is
 * known not to have happened. An unknown outcome is TIMEOUT. */
#include "admin/state/errors.h"

#include "admin/state/voters.h"
#include "base/faults.h"
#include "host/common/machine_report.h"
#include "host/look.h"
#include "host/members/rivals.h"
#include "resp/reply.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

const char *fl__error_word(enum fl__code code)
{
    switch (code) {
    case FL__CODE_NO_QUORUM:
    case FL__CODE_STOPPING:
    case FL__CODE_DAMAGED:
    case FL__CODE_REFUSED:
    case FL__CODE_DRAINED:
    case FL__CODE_UNCONFIRMED:
    case FL__CODE_FATAL_ENTRY:
        return "CLUSTERDOWN";
    case FL__CODE_MEMORY_MAX:
    case FL__CODE_LOG_FULL:
    case FL__CODE_NO_MEMORY:
        return "OOM";
    case FL__CODE_UNKNOWN:
    case FL__CODE_ANSWER_LOST:
        return "TIMEOUT";
    case FL__CODE_BUSY:
    case FL__CODE_NOT_FORWARDED:
        return "TRYAGAIN";
    case FL__CODE_LOADING:
        return "LOADING";
    case FL__CODE_TOKEN_USED:
        return "TOKENUSED";
    case FL__CODE_REPLY_NOT_KEPT:
        return "DONE";
    case FL__CODE_COMPACTED:
        return "COMPACTED";
    default:
        return "ERR";
    }
}

void fl__error(struct fl__reply *reply, enum fl__code code, const char *format, ...)
{
    if (reply == NULL)
        return;
    char text[512];
    va_list list;
    va_start(list, format);
    vsnprintf(text, sizeof text, format, list);
    va_end(list);
    fl__reply_error_format(reply, "%s %s [FL%d]", fl__error_word(code), text, (int)code);
}

static void explain_damage(struct fl__reply *reply, const struct fl__error_source *source, const char *what)
{
    struct fl_node_status status = {0};
    if (source->node != NULL)
        fl_node_status(source->node, &status);
    if (status.succession == FL_SUCCESSION_STOPPED ||
        (status.succession == FL_SUCCESSION_SUCCESSOR_RUNS && status.is_refused)) {
        fl__error(reply, FL__CODE_DAMAGED,
                  "%s is out of service: `recover` has replaced its cluster by a new one; %s", source->name,
                  what);
        return;
    }
    if (status.fatal == 0) {
        fl__error(reply, FL__CODE_DAMAGED, "%s is %s, ask another node; %s", source->name,
                  status.is_refused      ? "refused by the other members"
                  : status.outvoted != 0 ? "out of service until its outvoted data is replaced"
                                         : "out of service",
                  what);
        return;
    }
    char advice[FL__SKIP_ADVICE_SIZE];
    fl__error_skip_advice(source, status.fatal, advice);
    fl__error(reply, FL__CODE_FATAL_ENTRY, "%s cannot apply entry %llu of the log; %s; for the operator: %s",
              source->name, (unsigned long long)status.fatal, what, advice);
}

static bool loads_snapshot(const struct fl_node_status *status)
{
    for (uint32_t k = 0; k < FL_JOBS_MAX; k++)
        if (status->jobs[k].kind == FL_JOB_LOAD)
            return true;
    return false;
}

/* Why a call has timed out on a node that knows a leader, and reaches enough voters. */
static void explain_delay(struct fl__reply *reply, const struct fl_node_status *status, bool is_write)
{
    const enum fl_read_delay delay = status->read_delay;
    char cause[2 * FL_NAME_MAX + 128];
    if (loads_snapshot(status))
        snprintf(cause, sizeof cause, "behind: %s loads a snapshot", status->name);
    else if (is_write && (status->faults & FL__FAULT(BELOW_FLOOR)))
        snprintf(cause, sizeof cause, "%s takes no writes: %s; run fairlead upgrade finish", status->name,
                 fl__fault_row(FL__NODE_FAULT_BELOW_FLOOR)->cause);
    else if (is_write && status->held_back_by != 0)
        snprintf(cause, sizeof cause, "held back: even the fastest follower, %s, applies writes too slowly",
                 fl__overview_held_back_by(status));
    else if (is_write)
        snprintf(cause, sizeof cause, "no answer: the write through %s has not reached the log",
                 status->name);
    else if (delay == FL_READ_BEHIND)
        snprintf(cause, sizeof cause,
                 "behind: %s has applied entry %" PRIu64 ", and the read needs entry %" PRIu64, status->name,
                 status->applied, status->read_index);
    else if (delay == FL_READ_UNCOMMITTED)
        snprintf(cause, sizeof cause,
                 "no commit: reads at %s wait until a majority has stored entry %" PRIu64, status->name,
                 status->read_index);
    else if (delay == FL_READ_UNCONFIRMED)
        snprintf(cause, sizeof cause, "no answer: the leader has not confirmed the read to %s", status->name);
    else
        snprintf(cause, sizeof cause, "no commit: the read at %s waits for a new entry of the log",
                 status->name);
    fl__error(reply, FL__CODE_NO_QUORUM, "%s; %s, safe to retry", cause,
              is_write ? "not written" : "not read");
}

/* Says why nobody could be asked, or why nobody has answered in time. */
static void explain_no_quorum(struct fl__reply *reply, const struct fl__error_source *source, bool is_write)
{
    const char *what = is_write ? "not written" : "not read";
    if (source->node == NULL) {
        fl__error(reply, FL__CODE_NO_QUORUM, "no quorum: the node is not open; %s, safe to retry", what);
        return;
    }
    struct fl_node_status status;
    uint32_t voters, up;
    fl_node_status(source->node, &status);
    if (status.fatal != 0) {
        explain_damage(reply, source, what);
        return;
    }
    if (status.is_disk_hung) {
        fl__error(reply, FL__CODE_NO_QUORUM, "the disk of %s hangs, ask another node; %s, safe to retry",
                  source->name, what);
        return;
    }
    if (fl__rivals_must_wait(source->node)) {
        fl__error(
            reply, FL__CODE_NO_QUORUM,
            "%s does not serve its restored data yet, and `fairlead doctor` says why; %s, safe to retry",
            source->name, what);
        return;
    }
    fl__overview_voters(&status, &voters, &up);
    uint32_t needed = voters / 2 + 1;
    if (!status.founded && voters > 0) {
        fl__error(reply, FL__CODE_NO_QUORUM,
                  "not bootstrapped yet: all %u members must be connected once, and %s reaches %u; %s, safe "
                  "to retry",
                  (unsigned)voters, source->name, (unsigned)up, what);
        return;
    }
    /* A leader that reaches enough of them but is not confirmed: they are frozen, or their disks hang. */
    const enum fl_read_delay delay = status.read_delay;
    bool is_unconfirmed = up >= needed && status.role == FL_LEADER &&
                          (delay == FL_READ_NOT_DELAYED ? !status.ready : delay == FL_READ_UNCONFIRMED);
    if (status.has_leader && !is_unconfirmed && (up >= needed || delay == FL_READ_BEHIND)) {
        explain_delay(reply, &status, is_write);
        return;
    }
    fl__error(reply, FL__CODE_NO_QUORUM, "%s: %s reaches %u of %u, needs %u%s; %s, safe to retry",
              up < needed || is_unconfirmed ? "no quorum" : "no leader", source->name, (unsigned)up,
              (unsigned)voters, (unsigned)needed, is_unconfirmed ? " that answer, and has fewer" : "", what);
}

void fl__error_not_leader(struct fl__reply *reply, const struct fl_node *node)
{
    struct fl_node_status status;
    fl_node_status(node, &status);
    const struct fl_node_peer *leader = fl__overview_leading_peer(&status);
    if (leader != NULL && !leader->self && leader->member.is_witness)
        fl__error(reply, FL__CODE_NOT_LEADER,
                  "%s does not lead, and the witness %s takes no clients: try again when a data node leads",
                  status.name, leader->member.name);
    else if (leader != NULL && !leader->self)
        fl__error(reply, FL__CODE_NOT_LEADER, "%s does not lead: send the command to %s", status.name,
                  leader->member.name);
    else
        fl__error(reply, FL__CODE_NOT_LEADER, "%s does not lead, and knows no leader", status.name);
}

static void explain_no_space(struct fl__reply *reply, const struct fl__error_source *source, const char *what)
{
    struct fl_node_status status = {.peer_count = 0};
    char disks[FL__FULL_DISKS_SIZE];
    if (source->node != NULL)
        fl_node_status(source->node, &status);
    fl__overview_full_disks(&status, disks);
    fl__error(reply, FL__CODE_LOG_FULL, "%s; %s", disks, what);
}

static bool is_disk_hung(const struct fl__error_source *source)
{
    struct fl_node_status status = {0};
    if (source->node != NULL)
        fl_node_status(source->node, &status);
    return status.is_disk_hung;
}

bool fl__outcome_is_unknown(int outcome)
{
    static const int definite[] = {
        FL_OK,       FL_EUNAVAILABLE, FL_ENOLEADER, FL_ENOTLEADER, FL_ESTOPPED, FL_ENOSPC,
        FL_ELOGFULL, FL_ETOOBIG,      FL_EFULL,     FL_EDAMAGED,   FL_EREFUSED, FL_ENOMEM,
    };
    for (size_t k = 0; k < sizeof definite / sizeof *definite; k++)
        if (outcome == definite[k])
            return false;
    return true; /* Whatever is not known to be definite is not. */
}

void fl__error_explain(struct fl__reply *reply, const struct fl__error_source *source, int outcome,
                       bool is_write)
{
    const char *what = is_write ? "not written" : "not read";
    if (reply == NULL)
        return;
    switch (outcome) {
    case FL_EUNAVAILABLE:
    case FL_ENOLEADER:
    case FL_ENOTLEADER:
        explain_no_quorum(reply, source, is_write);
        return;
    case FL_ESTOPPED:
        fl__error(reply, FL__CODE_STOPPING, "%s is stopping; %s, safe to retry", source->name, what);
        return;
    case FL_ENOSPC:
        explain_no_space(reply, source, what);
        return;
    case FL_ELOGFULL:
        fl__error(reply, FL__CODE_LOG_FULL, "the log has reached its size limit; %s", what);
        return;
    case FL_ETOOBIG:
        fl__error(reply, FL__CODE_TOO_BIG, "the command is larger than one log entry may be (%u bytes); %s",
                  (unsigned)FL_COMMAND_MAX, what);
        return;
    case FL_EFULL:
        fl__error(reply, FL__CODE_BUSY, "too many commands are waiting for an answer; %s, safe to retry",
                  what);
        return;
    case FL_EDAMAGED:
        explain_damage(reply, source, what);
        return;
    case FL_EREFUSED:
        fl__error(reply, FL__CODE_REFUSED, "a change of leader replaced it; %s, safe to retry", what);
        return;
    case FL_ENOMEM:
        fl__error(reply, FL__CODE_NO_MEMORY, "memory could not be allocated; %s", what);
        return;
    default:
        break;
    }
    if (!is_write)
        fl__error(reply, FL__CODE_IO, "%s; %s", fl_error_text(outcome), what);
    else if (source->is_stopping)
        fl__error(reply, FL__CODE_UNKNOWN,
                  "outcome unknown: it was sent to the log, and %s is stopping; read before retrying",
                  source->name);
    else if (is_disk_hung(source))
        fl__error(reply, FL__CODE_UNKNOWN,
                  "outcome unknown: it was sent to the log, and the disk of %s hangs; read from another node "
                  "before retrying",
                  source->name);
    else
        fl__error(reply, FL__CODE_UNKNOWN,
                  "outcome unknown: it was sent to the log, not confirmed in time; read before retrying");
}

void fl__error_skip_advice(const struct fl__error_source *source, fl_index index,
                           char out[FL__SKIP_ADVICE_SIZE])
{
    struct fl_node_status status = {.peer_count = 0};
    struct fl__machine_report machine = {.has_stopped = false};
    const char *address = source->address;
    if (source->node != NULL) {
        fl_node_status(source->node, &status);
        fl__look_machine(source->node, &machine);
    }
    for (uint32_t k = 0; k < status.peer_count; k++) /* There the address has a host instead of 0.0.0.0. */
        if (status.peers[k].self && status.peers[k].member.client[0] != '\0' && !source->hides_clients)
            address = status.peers[k].member.client;
    const char *quote = address[0] == '[' ? "'" : ""; /* A shell reads the brackets of IPv6 as a pattern. */
    const bool lacks_memory = source->lacks_memory;
    if (machine.has_stopped) {
        snprintf(out, FL__SKIP_ADVICE_SIZE, "for the remedies, run: fairlead doctor --node %s%s%s", quote,
                 address, quote);
        return;
    }
    snprintf(out, FL__SKIP_ADVICE_SIZE, "%s, run: fairlead skip %" PRIu64 "%s --node %s%s%s",
             lacks_memory ? "restart the node with more memory (ulimit, cgroup); if it stays stopped"
                          : "to try again, add --retry; to get past the entry",
             index, lacks_memory ? " --retry" : "", quote, address, quote);
}
