/* import.c - `import`: copies all keys of a Redis into the cluster.
 *
 * One thread, which waits for both sides at once. What was read and not taken yet is limited: then the source
 * is not read from. Databases follow each other: the next one begins when all of the one before is done.
 *
 * With --follow, what has changed is copied afterwards, in rounds of the same kind. A key is in one round at
 * a time, so an older value never comes behind a newer one. */
#include "import.h"

#include "backup.h"
#include "encrypt.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/signalfd.h>
#include <unistd.h>

#define PILE_MAX (32u << 20) /* Bytes that wait for the cluster; above, the source waits. */
#define TURN_MS 50
#define TELL_US 100000u /* From one look at the progress to the next. */
#define DO_AGAIN "empty the cluster with FLUSHALL, and begin again"
#define DOUBT                                                                                                \
    "another client has used CONFIG in the source, and may have turned keyspace events off for a moment"

/* ---------------------------------------------------------------------------------------------- beginning */

/* How the source lets somebody in. */
static bool read_login(struct fl__source *source, const struct fl__settings *settings,
                       char host[FL_ADDRESS_MAX])
{
    const struct fl__tls_files files = {fl__settings_text(settings, "from-tls-cert"),
                                        fl__settings_text(settings, "from-tls-key"),
                                        fl__settings_text(settings, "from-tls-ca")};
    const char *password = fl__settings_text(settings, "from-password-file");
    const char *name = fl__settings_text(settings, "from-tls-name");
    struct fl__asker *asker = &source->asker;
    asker->timeout = fl__settings_number(settings, "timeout");
    asker->user = fl__settings_text(settings, "from-user");
    if ((files.certificate == NULL) != (files.key == NULL) ||
        (files.authority == NULL && (files.certificate != NULL || name != NULL))) {
        fl__say_error(FL__CODE_CONTRADICTION,
                      "--from-tls-cert and --from-tls-key go together, and need --from-tls-ca");
        fl__say_fact("do", "give all three; or --from-tls-ca alone");
        return false;
    }
    if (files.authority != NULL && !fl__encryption_load(&asker->keys, &files))
        return false;
    source->talk.server = name != NULL ? name : host;
    if (password != NULL)
        asker->password = fl__read_password(password);
    return password == NULL || asker->password != NULL;
}

static int say_source(const struct fl__source *source)
{
    const char *problem = source->problem;
    const bool has_refused = strncmp(problem, "it says: ", 9) == 0;
    fl__say_error(FL__CODE_SOURCE, "keys cannot be read from %s", source->address);
    fl__say_fact("now", "%s", problem);
    if (fl__asker_is_refused(problem))
        fl__say_fact("do", "--from-password-file FILE, and --from-user NAME if it is not the default user's");
    else if (strstr(problem, "another name") != NULL)
        fl__say_fact("do", "say whom it is for: --from-tls-name HOST");
    else if (!has_refused && source->asker.keys == NULL && !source->is_known)
        fl__say_fact("do",
                     "name the Redis port of a server that runs; if it encrypts, with --from-tls-ca FILE");
    return has_refused || source->is_known ? FL__EXIT_REFUSED : FL__EXIT_UNREACHABLE;
}

/* Whether the source is a node of the cluster that the keys go to. */
static bool is_same(const struct fl__survey *survey, const struct fl__source *source)
{
    struct fl__survey *copy = malloc(sizeof *copy);
    struct fl__ask ask = {.words = {"FAIRLEAD", "STATUS"}};
    snprintf(ask.address, sizeof ask.address, "%s", source->address);
    ask.talk.server = source->talk.server;
    fl__ask_all(&source->asker, &ask, 1);
    const char *text = fl__ask_text(&ask);
    if (copy != NULL)
        *copy = *survey;
    const bool is_same = copy != NULL && text != NULL && fl__survey_read(text, copy, NULL);
    fl__ask_release(&ask, 1);
    free(copy);
    return is_same;
}

/* Whether the cluster can take all kinds of values. */
static int check_cluster(const struct fl__survey *survey, const char *program)
{
    if (survey->leader == survey->count || survey->health == FL__UNAVAILABLE) {
        fl__say_error(FL__CODE_NO_LEADER, "no node leads the cluster now, and so it takes no keys");
        fl__say_fact("now", "%s", survey->verdict);
        fl__say_fact("do", "%s doctor", program);
        return FL__EXIT_NO_QUORUM;
    }
    const struct fl__view *leader = &survey->views[survey->leader];
    if (leader->level == leader->level_known)
        return FL__EXIT_OK;
    fl__say_error(FL__CODE_NODE_REFUSED, "the cluster may not know all kinds of values yet");
    fl__say_fact("now", "an upgrade is not complete");
    fl__say_fact("do", "%s upgrade check", program);
    return FL__EXIT_REFUSED;
}

/* ------------------------------------------------------------------------------------------------ copying */

static void tell(struct fl__import *import)
{
    const struct fl__tally_sheet *sheet = &import->sheet;
    struct fl__job job = {.kind = "import",
                          .done = fl__sheet_copied(sheet) + fl__sheet_left(sheet),
                          .size = import->total,
                          .time_us = fl__now() - import->began_at};
    if (import->is_quiet || fl__now() - import->told_at < TELL_US)
        return;
    if (sheet->is_first_over)
        job = (struct fl__job){.kind = "changes",
                               .done = sheet->changes,
                               .size = sheet->changes + import->followed->behind,
                               .time_us = fl__now() - import->first_over_at};
    if (import->value.kind[0] != '\0') {
        job = import->value;
        job.time_us = fl__now() - import->value_began_at;
    }
    import->told_at = fl__now();
    fl__progress_tell(&import->progress, &job);
}

static void on_interrupt(struct fl__import *import)
{
    struct signalfd_siginfo info;
    if (read(import->interrupts, &info, sizeof info) != sizeof info)
        return;
    if (info.ssi_signo == SIGTERM || import->is_stopped || import->is_ending) {
        import->is_ended = true;
        import->to.exit = FL__EXIT_REFUSED;
        return;
    }
    import->is_stopped = !import->sheet.is_first_over;
    import->is_ending = !import->is_stopped;
    if (import->is_ending && !fl__followed_end(import->followed))
        import->has_failed = true;
}

static bool reads(const struct fl__import *import)
{
    return !import->is_stopped && !import->has_failed && import->pile.size < PILE_MAX &&
           !fl__source_is_done(&import->source);
}

static struct pollfd poll_of(const struct fl__talk *talk, bool is_wanted)
{
    if (!is_wanted || !talk->is_open)
        return (struct pollfd){.fd = -1};
    return (struct pollfd){.fd = talk->socket, .events = (short)(POLLIN | fl__talk_events(talk))};
}

static void watch_source(struct fl__import *import, bool is_last)
{
    if (!import->has_failed && !fl__source_watch_check(&import->watch, is_last))
        import->has_failed = true;
    if (import->has_failed || !import->watch.has_doubt || import->has_warned)
        return;
    import->has_warned = true; /* Now, while the user can begin again without any downtime. */
    fl__progress_end(&import->progress);
    fprintf(stderr, "warning: " DOUBT "\n");
}

static void wait_and_serve(struct fl__import *import)
{
    struct pollfd polls[3 + FL__LANES] = {{.fd = import->interrupts, .events = POLLIN},
                                          poll_of(&import->source.talk, reads(import)),
                                          {.fd = -1}};
    if (import->followed != NULL)
        polls[2] = poll_of(&import->followed->talk, true);
    for (unsigned k = 0; k < FL__LANES; k++)
        polls[3 + k] = poll_of(&import->to.lanes[k].talk, true);
    if (poll(polls, 3 + FL__LANES, TURN_MS) < 0)
        return;
    if (polls[0].revents != 0)
        on_interrupt(import);
    if ((polls[1].revents & ~POLLOUT) != 0 && !fl__source_hear(&import->source))
        import->has_failed = true;
    if (polls[2].revents != 0 && !import->has_failed && !fl__followed_hear(import->followed))
        import->has_failed = true;
    for (unsigned k = 0; k < FL__LANES; k++) {
        if (polls[3 + k].revents != 0)
            fl__destination_serve(&import->to, &import->to.lanes[k], polls[3 + k].revents);
    }
    watch_source(import, false);
}

bool fl__import_carry(struct fl__import *import)
{
    struct fl__destination *to = &import->to;
    while (to->exit == FL__EXIT_OK && (reads(import) || !fl__destination_is_done(to))) {
        if (!reads(import))
            import->source.heard_at = fl__now(); /* It is not silent: nobody listens. */
        else if (!fl__source_ask(&import->source))
            import->has_failed = true;
        fl__destination_send(to);
        tell(import);
        wait_and_serve(import);
    }
    return to->exit == FL__EXIT_OK && !import->is_stopped && !import->has_failed;
}

/* False: it is over. *is_there: whether the cluster has such a database; if not, its keys are counted. */
static bool begin_base(struct fl__import *import, unsigned base, uint64_t keys, bool *is_there)
{
    struct fl__destination *to = &import->to;
    *is_there = fl__destination_begin(to, base);
    if (*is_there || to->exit != FL__EXIT_OK)
        return *is_there;
    fl__sheet_leave_base(&import->sheet, base, keys, to->problem);
    if (import->followed != NULL)
        import->followed->is_ignored[base] = true;
    return true;
}

static bool copy_base(struct fl__import *import, unsigned base)
{
    bool is_there;
    if (!begin_base(import, base, import->source.sizes[base], &is_there))
        return false;
    if (is_there && !fl__source_begin(&import->source, base))
        import->has_failed = true;
    return !is_there || (fl__import_carry(import) && fl__import_large(import));
}

/* The keys of one database that have changed. */
static bool copy_changes(struct fl__import *import, unsigned base)
{
    struct fl__source *source = &import->source;
    bool is_there;
    if (!begin_base(import, base, source->count, &is_there))
        return false;
    if (!is_there)
        fl__source_forget(source);
    else if (!fl__source_select(source, base))
        import->has_failed = true;
    return !is_there || (fl__import_carry(import) && fl__import_large(import));
}

/* Until somebody says that no more changes will come, and all of them are there. */
static void follow(struct fl__import *import)
{
    struct fl__followed *followed = import->followed;
    unsigned base;
    import->sheet.is_first_over = true;
    import->first_over_at = fl__now();
    while (import->to.exit == FL__EXIT_OK && !import->has_failed) {
        const bool is_over = followed->behind == 0 && followed->is_complete;
        if (is_over)
            watch_source(import, true);
        if (import->has_failed || (is_over && import->watch.is_checked)) {
            break;
        } else if (followed->behind == 0) {
            tell(import);
            wait_and_serve(import);
        } else if (!fl__followed_take(followed, &base)) {
            import->has_failed = true;
        } else if (!copy_changes(import, base)) {
            break;
        }
    }
}

/* Without --follow, after all keys were read. */
static void check_at_end(struct fl__import *import)
{
    watch_source(import, true);
    while (!import->has_failed && !import->watch.is_checked && !import->is_stopped && !import->is_ended) {
        wait_and_serve(import);
        watch_source(import, true);
    }
}

/* ------------------------------------------------------------------------------------------------- ending */

static void say_copied(const struct fl__import *import)
{
    char keys[32], time[32], kinds[320];
    const uint64_t copied = fl__sheet_copied(&import->sheet);
    fl__sheet_kinds(&import->sheet, kinds, sizeof kinds);
    fl__value_time_text(fl__now() - import->began_at, time, sizeof time);
    if (import->is_quiet)
        return;
    printf("%s key%s copied from %s in %s%s%s\n", fl__grouped(copied, keys), copied == 1 ? "" : "s",
           import->source.address, time, copied > 0 ? ": " : "", kinds);
    if (import->source.is_part)
        printf("  these are the keys of one node of a Redis cluster: copy from each of its masters\n");
    if (import->followed != NULL && !import->is_stopped && !import->has_failed &&
        import->to.exit == FL__EXIT_OK)
        printf(
            "  changes are copied, too, until Ctrl-C: press it when nothing writes to the source any more\n");
    fflush(stdout);
}

static void say_followed(const struct fl__import *import)
{
    char changes[32];
    if (import->sheet.is_first_over && !import->is_quiet)
        printf("%s change%s copied since: the cluster has all that the source has\n",
               fl__grouped(import->sheet.changes, changes), import->sheet.changes == 1 ? "" : "s");
}

/* How far it came, and how to go on. */
static int say_stopped(const struct fl__import *import)
{
    const struct fl__tally_sheet *sheet = &import->sheet;
    char copied[32], all[32], changes[32], behind[32];
    const char *keys = fl__grouped(fl__sheet_copied(sheet), copied);
    if (sheet->is_first_over) {
        fl__say_error(FL__CODE_NOT_COPIED, "changes are copied no more, and the last ones may be missing");
        fl__say_fact("now", "it was stopped after %s keys and %s changes; %s more changes are known", keys,
                     fl__grouped(sheet->changes, changes), fl__grouped(import->followed->behind, behind));
    } else {
        fl__say_error(FL__CODE_NOT_COPIED, "not all keys were read, and so not all were copied");
        fl__say_fact("now", "it was stopped after %s of %s keys", keys, fl__grouped(import->total, all));
    }
    fl__say_fact("do", import->followed != NULL ? DO_AGAIN : "run it again, with --replace");
    return FL__EXIT_REFUSED;
}

static int say_changed(const struct fl__import *import)
{
    fl__say_error(FL__CODE_COPY_UNSURE, "the copy may differ from %s, whose keys may have changed unseen",
                  import->source.address);
    fl__say_fact("now", "%s", import->source.problem);
    fl__say_fact("do", import->followed != NULL ? DO_AGAIN
                                                : "remove the copied keys (FLUSHALL, if the cluster has no "
                                                  "others), and begin again");
    return FL__EXIT_REFUSED;
}

static int say_doubt(void)
{
    fl__say_error(FL__CODE_COPY_UNSURE,
                  "all keyspace events were followed, but some changes may have had none");
    fl__say_fact("now", DOUBT);
    fl__say_fact("do", "if you know that notify-keyspace-events was left alone, the copy is complete");
    fl__say_fact("or", DO_AGAIN);
    return FL__EXIT_DEGRADED;
}

static int finish(struct fl__import *import)
{
    const struct fl__destination *to = &import->to;
    fl__sheet_complain(&import->sheet);
    if (import->source.has_changed)
        return say_changed(import);
    if (import->has_failed) {
        const int code = say_source(&import->source);
        if (import->followed != NULL)
            fl__say_fact("do", DO_AGAIN);
        return code;
    }
    if (import->is_stopped || import->is_ended)
        return say_stopped(import);
    if (to->exit != FL__EXIT_OK) {
        fl__say_error(FL__CODE_NOT_COPIED, "not all keys were read, and so not all were copied");
        fl__say_fact("now", "the cluster: %s", to->problem);
        fl__say_fact("do", "%s", to->advice != NULL ? to->advice : "run it again, with --replace");
        return to->exit;
    }
    if (import->watch.has_doubt)
        return say_doubt();
    if (fl__sheet_left(&import->sheet) > 0)
        return FL__EXIT_DEGRADED;
    say_followed(import);
    return FL__EXIT_OK;
}

/* Ctrl-C, and SIGTERM, by which a service manager ends it. */
static int open_interrupts(void)
{
    const int file = fl__interrupts();
    sigset_t mask;
    sigemptyset(&mask);
    sigaddset(&mask, SIGINT);
    sigaddset(&mask, SIGTERM);
    if (file < 0 || signalfd(file, &mask, 0) < 0 || sigprocmask(SIG_BLOCK, &mask, NULL) != 0)
        return -1;
    return file;
}

static int copy_all(struct fl__import *import)
{
    const struct fl__source *source = &import->source;
    import->interrupts = open_interrupts();
    import->began_at = fl__now();
    if (import->interrupts < 0 || !fl__value_new_cluster_id(import->to.run)) {
        fl__say_error(FL__CODE_SYSTEM, "the system has no file descriptor, or no random number");
        return FL__EXIT_REFUSED;
    }
    if (!fl__source_measure(&import->source))
        return say_source(&import->source);
    for (unsigned base = 0; base < FL__SOURCE_BASES; base++)
        import->total += source->sizes[base];
    unsigned base = 0;
    while (base < FL__SOURCE_BASES && (source->sizes[base] == 0 || copy_base(import, base)))
        base++;
    if (base == FL__SOURCE_BASES && import->followed == NULL)
        check_at_end(import);
    fl__progress_end(&import->progress);
    say_copied(import);
    if (base == FL__SOURCE_BASES && import->followed != NULL) {
        follow(import);
        fl__progress_end(&import->progress);
    }
    return finish(import);
}

/* Begins to follow, too, if that was asked for. What the cluster has is then to be what the source has. */
static bool begin_to_watch(struct fl__import *import, const struct fl__settings *settings)
{
    const bool follows = fl__settings_flag(settings, "follow");
    if (!fl__source_watch_open(&import->watch, &import->source, follows))
        return false;
    if (!follows)
        return true;
    import->followed = calloc(1, sizeof *import->followed);
    import->sheet.is_followed = import->source.replaces = true;
    return import->followed != NULL && fl__followed_open(import->followed, &import->source);
}

static void release(struct fl__import *import)
{
    if (import->followed != NULL)
        fl__followed_close(import->followed);
    free(import->followed);
    fl__key_set_release(&import->sheet.told);
    fl__source_watch_close(&import->watch);
    fl__source_close(&import->source);
    fl__destination_close(&import->to);
    for (struct fl__parcel *parcel; (parcel = fl__pile_take(&import->pile)) != NULL;)
        fl__parcel_release(parcel);
    fl__asker_release(&import->source.asker);
    free(import);
}

static int act(struct fl__survey *survey, const struct fl__asker *asker, const struct fl__command_line *call)
{
    char host[FL_ADDRESS_MAX];
    uint16_t port;
    struct fl__import *import = calloc(1, sizeof *import);
    int code = check_cluster(survey, call->program);
    if (import == NULL || code != FL__EXIT_OK) {
        free(import);
        return import == NULL ? FL__EXIT_REFUSED : code;
    }
    struct fl__source *source = &import->source;
    (void)fl__value_address(call->arguments[0], host, &port);
    import->is_quiet = fl__settings_flag(&call->settings, "quiet");
    source->address = call->arguments[0];
    source->replaces = fl__settings_flag(&call->settings, "replace");
    source->sheet = import->to.sheet = &import->sheet;
    source->pile = import->to.pile = &import->pile;
    import->to.survey = survey;
    import->to.asker = asker;
    if (!read_login(source, &call->settings, host)) {
        code = FL__EXIT_REFUSED;
    } else if (!fl__source_open(source)) {
        code = say_source(source);
    } else if (is_same(survey, source)) {
        fl__say_error(FL__CODE_SOURCE, "%s is a node of the cluster that the keys were to go to",
                      source->address);
        fl__say_fact("do", "name the other one, or with --node the cluster");
        code = FL__EXIT_REFUSED;
    } else if (!begin_to_watch(import, &call->settings)) {
        code = say_source(source);
    } else {
        code = copy_all(import);
    }
    release(import);
    return code;
}

int fl__run_import(const struct fl__command_line *call)
{
    char host[FL_ADDRESS_MAX];
    uint16_t port;
    if (fl__value_address(call->arguments[0], host, &port))
        return fl__survey_act(call, act);
    fl__say_error(FL__CODE_USAGE, "\"%s\" is no address of a Redis", call->arguments[0]);
    fl__say_fact("want", "HOST:PORT, such as 127.0.0.1:6379");
    return FL__EXIT_USAGE;
}
