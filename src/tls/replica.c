/* replica.c - fl_replica_use_tls(): lets a replica create its encrypting engine. */
#include <fairlead/tls.h>

#include "gate.h"
#include "replica/tls_hooks.h"

#include <stdio.h>
#include <string.h>

static int create(struct fl_io **out, struct fl_io *below, const struct fl_replica_options *options,
                  const struct fl__replica_tls_calls *calls, uint8_t cluster_id[16],
                  struct fl_error_report *report)
{
    const struct fl_tls_files files = {
        .certificate = options->tls_certificate, .key = options->tls_key, .ca = options->tls_ca};
    struct fl_tls_keys *keys;
    if (!files.certificate || !files.key || !files.ca) {
        (void)snprintf(report->text, sizeof report->text,
                       "fl_replica_use_tls() needs all three: a certificate, its key and a CA");
        return FL_EINVAL;
    }
    int result = fl_tls_keys_load(&keys, &files, report);
    if (result != FL_OK)
        return result;
    const struct fl_io_identity *identity = fl_tls_keys_identity(keys);
    memcpy(cluster_id, identity->cluster_id, sizeof identity->cluster_id);
    if (identity->is_member && strcmp(identity->name, options->name) == 0) {
        result = fl_tls_create(
            out, below, keys,
            &(struct fl_tls_options){.on_refused = calls->on_refused, .context = calls->context});
    } else {
        result = FL_EINVAL;
        (void)snprintf(report->text, sizeof report->text,
                       "%s is not the certificate of the member %s\n"
                       "  do     use the certificate that `fairlead tls` has made for this name",
                       files.certificate, options->name);
    }
    if (result != FL_OK) {
        fl_tls_keys_release(keys);
        return result;
    }
    return fl_tls_watch(*out, &files,
                        &(struct fl_tls_watch_options){.log = calls->log,
                                                       .accepts_cluster = calls->accepts_cluster,
                                                       .context = calls->context});
}

static void destroy(struct fl_io *io)
{
    fl_tls_destroy(io);
    fl__tls_gate_release_thread();
}

void fl_replica_use_tls(struct fl_replica_options *options, const char *certificate, const char *key,
                        const char *ca)
{
    static const struct fl__replica_tls hooks = {.create = create, .destroy = destroy};
    fl_require_arguments(options);
    options->tls = &hooks;
    options->tls_certificate = certificate;
    options->tls_key = key;
    options->tls_ca = ca;
}
