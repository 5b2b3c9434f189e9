/* watch.c - fl_tls_watch(): an engine reloads its files by the rules of certificate_files.h.
 *
 * A timer starts a thread for each look at the files, because the disk may hang. The timer then polls that
 * thread, and judges what it has read. */
#include "certificate_files.h"
#include "engine.h"

#include <limits.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define POLL_US 20000u

struct fl__tls_watch {
    struct tls *tls;
    struct fl_tls_watch_options options;
    char paths[3][PATH_MAX], name[FL_NAME_MAX];
    struct fl__certificate_files files;
    struct fl_io_op timer;
    pthread_t thread;
    bool is_looking; /* The thread has not been joined, and owns the next two members. */
    bool has_read;
    struct fl__certificate_load load;
};

static void *look(void *context)
{
    struct fl__tls_watch *watch = context;
    watch->has_read = fl__certificate_files_look(&watch->files, false, &watch->load);
    fl__tls_gate_release_thread();
    return NULL;
}

static void start_look(struct fl__tls_watch *watch)
{
    sigset_t all, before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    watch->is_looking = pthread_create(&watch->thread, NULL, look, watch) == 0;
    pthread_sigmask(SIG_SETMASK, &before, NULL);
}

static void finish_look(struct fl__tls_watch *watch)
{
    struct fl__certificate_load *load = &watch->load;
    const uint8_t *id = load->certificate.facts.identity.cluster_id;
    watch->is_looking = false;
    load->certificate.is_for_other_cluster =
        watch->has_read && memcmp(id, watch->tls->keys->identity.cluster_id, 16) != 0 &&
        !(watch->options.accepts_cluster && watch->options.accepts_cluster(watch->options.context, id));
    if (watch->has_read && fl__certificate_files_accept(&watch->files, load) &&
        fl_tls_replace_keys(&watch->tls->io, load->keys[FL__KEYS_PEERS]) == FL_OK)
        load->keys[FL__KEYS_PEERS] = NULL;
    fl__certificate_load_release(load);
    fl__certificate_files_warn(&watch->files);
}

static void set_timer(struct fl__tls_watch *watch);

static void on_timer(struct fl_io_op *timer)
{
    struct fl__tls_watch *watch = timer->owner;
    if (!watch->is_looking)
        start_look(watch);
    else if (pthread_tryjoin_np(watch->thread, NULL) == 0)
        finish_look(watch);
    set_timer(watch);
}

static void set_timer(struct fl__tls_watch *watch)
{
    struct fl_io *below = watch->tls->below;
    const fl_time_us interval_us =
        watch->options.interval_us ? watch->options.interval_us : FL__CERTIFICATE_LOOK_S * UINT64_C(1000000);
    watch->timer = (struct fl_io_op){.done = on_timer, .owner = watch};
    below->vtable->timer(below, &watch->timer,
                         below->vtable->now(below) + (watch->is_looking ? POLL_US : interval_us));
}

/* The program may change its working directory later. */
static const char *copy_path(const char *path, char out[PATH_MAX])
{
    char directory[PATH_MAX];
    if (path[0] == '/' || !getcwd(directory, sizeof directory) || access(directory, X_OK) != 0 ||
        snprintf(out, PATH_MAX, "%s/%s", directory, path) >= PATH_MAX)
        (void)snprintf(out, PATH_MAX, "%s", path);
    return out;
}

static void log_to_stderr(void *context, int level, const char *line)
{
    (void)context;
    if (level <= FL_LOG_WARN)
        (void)fprintf(stderr, "fairlead: %s\n", line);
}

int fl_tls_watch(struct fl_io *io, const struct fl_tls_files *files,
                 const struct fl_tls_watch_options *options)
{
    fl_require_arguments(io, files);
    struct tls *tls = fl__tls_checked(io);
    if (tls->watch || !tls->keys->identity.is_member || !files->certificate || !files->key || !files->ca)
        return FL_EINVAL;
    struct fl__tls_watch *watch = calloc(1, sizeof *watch);
    if (!watch)
        return FL_ENOMEM;
    watch->tls = tls;
    watch->options = options ? *options : (struct fl_tls_watch_options){0};
    (void)snprintf(watch->name, sizeof watch->name, "%s", tls->keys->identity.name);
    watch->files = (struct fl__certificate_files){
        .use = {.files = {copy_path(files->certificate, watch->paths[0]),
                          copy_path(files->key, watch->paths[1]), copy_path(files->ca, watch->paths[2])},
                .name = watch->name,
                .serves_peers = true,
                .dials = true},
        .slots = 1u << FL__KEYS_PEERS,
        .log = watch->options.log ? watch->options.log : log_to_stderr,
        .context = watch->options.context};
    if (fl__certificate_files_adopt_keys(&watch->files, tls->keys) != FL_OK) {
        free(watch);
        return FL_ENOMEM;
    }
    tls->watch = watch;
    set_timer(watch);
    return FL_OK;
}

const char *fl__tls_watch_refusal(struct fl_io *io)
{
    const struct fl__tls_watch *watch = fl__tls_checked(io)->watch;
    return watch ? watch->files.refusal : "";
}

void fl__tls_watch_end(struct fl__tls_watch *watch)
{
    if (!watch)
        return;
    struct fl_io *below = watch->tls->below;
    watch->timer.done = NULL;
    below->vtable->cancel(below, &watch->timer);
    (void)below->vtable->wait(below, &watch->timer);
    if (watch->is_looking)
        pthread_join(watch->thread, NULL);
    fl__certificate_load_release(&watch->load);
    free(watch);
}
