/* encryption.c - TLS for the ports of `serve`, and the reloading of certificates while the node runs.
 *
 * The files are looked at every few seconds, by the thread that waits for signals: SIGHUP has them loaded at
 * once. */
#include "cli/serve/encryption.h"

#include "cli/common/cli.h"
#include "cli/common/message.h"
#include "cli/common/settings.h"
#include "cli/common/value.h"
#include "cli/serve/serve_log.h"

#include <stdlib.h>
#include <string.h>

static const char *peers_mode(const struct fl__settings *settings)
{
    const char *mode = fl__settings_text(settings, "tls-peers");
    if (mode != NULL)
        return mode;
    return fl__settings_text(settings, "tls-cert") != NULL ? "required" : "off";
}

bool fl__encryption_is_required(const struct fl__settings *settings)
{
    return strcmp(peers_mode(settings), "required") == 0;
}

/* Where clients are served encrypted the page is too, and http goes on for what has used it. */
static const char *web_mode(const struct fl__settings *settings)
{
    const char *mode = fl__settings_text(settings, "tls-web");
    if (strcmp(fl__settings_text(settings, "web"), "off") == 0)
        return "off";
    if (mode != NULL)
        return mode;
    return strcmp(fl__settings_text(settings, "tls-clients"), "off") == 0 ? "off" : "optional";
}

bool fl__encryption_has_https(const struct fl__settings *settings)
{
    return strcmp(web_mode(settings), "off") != 0;
}

bool fl__encryption_has_http(const struct fl__settings *settings)
{
    return strcmp(web_mode(settings), "required") != 0;
}

static bool is_off(const struct fl__settings *settings)
{
    return strcmp(peers_mode(settings), "off") == 0 &&
           strcmp(fl__settings_text(settings, "tls-clients"), "off") == 0 &&
           !fl__encryption_has_https(settings);
}

static bool contradict(const char *what, const char *missing, const char *advice)
{
    fl__say_error(FL__CODE_CONTRADICTION, "%s", what);
    if (missing != NULL)
        fl__say_fact("now", "--%s is not set", missing);
    fl__say_fact("do", "%s", advice);
    return false;
}

bool fl__encryption_agrees(const struct fl__settings *settings)
{
    static const char *const names[] = {"tls-cert", "tls-key", "tls-ca"};
    const bool has_clients_own = fl__settings_given(settings, "tls-clients-cert");
    unsigned given = 0;
    const char *missing = NULL;
    for (size_t k = 0; k < 3; k++) {
        given += fl__settings_given(settings, names[k]);
        missing = fl__settings_given(settings, names[k]) ? missing : names[k];
    }
    if (has_clients_own != fl__settings_given(settings, "tls-clients-key"))
        return contradict("the certificate for clients needs its key",
                          has_clients_own ? "tls-clients-key" : "tls-clients-cert",
                          "give --tls-clients-cert and --tls-clients-key together");
    if (fl__tls_is_system(fl__settings_text(settings, "tls-ca")))
        return contradict(
            "a node cannot use --tls-ca system: every public CA could then admit members and clients", NULL,
            "name the cluster's own CA; a public certificate belongs in --tls-clients-cert");
    const bool needs_no_member = has_clients_own && strcmp(peers_mode(settings), "off") == 0 &&
                                 !fl__settings_given(settings, "tls-cert") &&
                                 !fl__settings_given(settings, "tls-key");
    if (given == 3 || needs_no_member || (given == 0 && is_off(settings)))
        return true;
    return contradict(
        "TLS needs a certificate, its key, and the certificate of the certificate authority (CA)", missing,
        "give --tls-cert, --tls-key and --tls-ca together; `fairlead tls init` makes these files");
}

/* An address on all interfaces says nothing about the host that clients use. */
static const char *find_host(const struct fl__settings *settings, char out[FL_ADDRESS_MAX])
{
    const char *advertised = fl__settings_text(settings, "advertise");
    if (fl__settings_flag(settings, "witness"))
        return NULL; /* No client connects to a witness. */
    if (advertised != NULL)
        snprintf(out, FL_ADDRESS_MAX, "%s", advertised);
    else if (fl_address_split(fl__settings_text(settings, "listen"), out, NULL) == 0)
        return NULL;
    return out[0] == '\0' || fl__host_is_any(out) ? NULL : out;
}

/* Decides which files serve which port. */
static void plan(struct fl__encryption *encryption, const struct fl__settings *settings, const char *name)
{
    static const struct fl__certificate_phrases phrases = {
        "--name", "--tls-ca", "--advertise",
        "; a certificate for clients alone belongs in --tls-clients-cert"};
    struct fl__certificate_files *member = &encryption->member, *own = &encryption->clients_own;
    const char *clients = fl__settings_text(settings, "tls-clients");
    const bool has_own = fl__settings_given(settings, "tls-clients-cert");
    encryption->clients_need_tls = strcmp(clients, "required") == 0;
    member->use = (struct fl__certificate_use){
        .files = {fl__settings_text(settings, "tls-cert"), fl__settings_text(settings, "tls-key"),
                  fl__settings_text(settings, "tls-ca")},
        .name = name,
        .host = find_host(settings, encryption->host),
        .serves_peers = strcmp(peers_mode(settings), "off") != 0,
        .serves_clients = strcmp(clients, "off") != 0,
        .is_shown = strcmp(clients, "off") != 0 && !has_own,
        .dials = fl__encryption_is_required(settings) || encryption->clients_need_tls};
    own->use =
        (struct fl__certificate_use){.files = {.certificate = fl__settings_text(settings, "tls-clients-cert"),
                                               .key = fl__settings_text(settings, "tls-clients-key")},
                                     .name = name,
                                     .host = member->use.host,
                                     .is_clients_own = true};
    member->use.phrases = own->use.phrases = &phrases;
    member->slots = (member->use.serves_peers ? 1u << FL__KEYS_PEERS : 0) |
                    (member->use.serves_clients ? 1u << FL__KEYS_REDIS : 0) |
                    (encryption->clients_need_tls ? 1u << FL__KEYS_ASKING : 0);
    own->slots = has_own && member->use.serves_clients ? 1u << FL__KEYS_SHOWN : 0;
    if (fl__encryption_has_https(settings))
        (has_own ? own : member)->slots |= 1u << FL__KEYS_WEB;
}

/* -------------------------------------------------------------------------------------------------- lines */

static void on_peer_refused(void *context, const char *line)
{
    const struct fl__encryption *encryption = context;
    fl__serve_log_line(encryption->log, FL_LOG_ERROR, line);
}

/* Anybody may be a client, and do it wrong. */
static void on_client_refused(void *context, const char *line)
{
    const struct fl__encryption *encryption = context;
    fl__serve_log_line(encryption->log, FL_LOG_WARN, line);
}

/* `serve --check` has no engine, and no log. */
static void log_line(void *context, int level, const char *line)
{
    const struct fl__encryption *encryption = context;
    if (encryption->engine != NULL)
        fl__serve_log_line(encryption->log, level, line);
    else
        fprintf(stderr, "warning: %s\n", line);
}

/* ------------------------------------------------------------------------------------------- what is used */

static struct fl_server *server_of(const struct fl__encryption *encryption)
{
    return encryption->server != NULL ? *encryption->server : NULL;
}

/* Whether the node's cluster accepts certificates that name this cluster id. Until the node is open, only the
 * id of the certificate in use is known to be right. */
static bool is_for_cluster(const struct fl__encryption *encryption, const uint8_t id[16])
{
    struct fl_node *node = server_of(encryption) != NULL ? fl_server_node(server_of(encryption)) : NULL;
    if (node == NULL)
        return memcmp(id, encryption->member.in_use.facts.identity.cluster_id, 16) == 0;
    return fl_node_accepts_cluster(node, id);
}

static struct fl_server_validity validity_of(const struct fl__certificate_files *files)
{
    const struct fl__tls_facts *facts = &files->in_use.facts;
    struct fl_server_validity validity = {.begins_s = facts->begins_s,
                                          .expires_s = facts->expires_s,
                                          .is_ca = facts->is_expiring_ca,
                                          .is_for_clients =
                                              !facts->is_expiring_ca && !facts->identity.is_member};
    snprintf(validity.expiring, sizeof validity.expiring, "%s", facts->expiring);
    return validity;
}

static struct fl_server_validity usable_period_of(const struct fl__certificate_files *files)
{
    const struct fl__tls_facts *facts = &files->in_use.facts;
    struct fl_server_validity validity = {.begins_s = facts->usable_begins_s,
                                          .expires_s = facts->usable_expires_s};
    snprintf(validity.expiring, sizeof validity.expiring, "%s", facts->usable_expiring);
    return validity;
}

static void on_dial_rejected(void *context, const char *address, const char *why)
{
    const struct fl__encryption *encryption = context;
    const enum fl__tls_fault fault = fl__tls_dial_fault(encryption->peers);
    if (server_of(encryption) != NULL)
        fl_server_handshake_failed(server_of(encryption), address, why,
                                   fault == FL__TLS_EXPIRED || fault == FL__TLS_CA_EXPIRED ||
                                       fault == FL__TLS_OWN_EXPIRED);
}

static void tell_faults(const struct fl__encryption *encryption)
{
    const struct fl__certificate_files *member = &encryption->member, *own = &encryption->clients_own;
    const struct fl__certificate_files *faulty =
        fl__certificate_lasting_faults(&member->use, &member->in_use) != 0 ? member : own;
    const unsigned faults = fl__certificate_lasting_faults(&faulty->use, &faulty->in_use);
    struct fl__certificate_words words;
    char in_use[sizeof words + 2] = "";
    if (faults != 0) {
        fl__certificate_explain(&faulty->use, &faulty->in_use.facts, faults, &words);
        snprintf(in_use, sizeof in_use, "%s; %s", words.what, words.advice);
    }
    if (server_of(encryption) != NULL)
        fl_server_set_certificate_faults(server_of(encryption), in_use,
                                         member->refusal[0] != '\0' ? member->refusal : own->refusal);
}

static void tell_validity(struct fl__encryption *encryption)
{
    const struct fl_server_validity member = validity_of(&encryption->member), none = {0};
    const struct fl_server_validity own = validity_of(&encryption->clients_own);
    const bool is_own_first =
        own.expires_s != 0 && (member.expires_s == 0 || own.expires_s < member.expires_s);
    const struct fl_server_validity shown =
        usable_period_of(own.expires_s != 0 ? &encryption->clients_own : &encryption->member);
    encryption->expires_s = is_own_first ? own.expires_s : member.expires_s;
    if (server_of(encryption) != NULL)
        fl_server_set_validity(server_of(encryption), is_own_first ? &own : &member,
                               encryption->clients_need_tls ? &shown : &none);
    tell_faults(encryption);
}

static struct fl_tls_keys *take(struct fl__certificate_load *load, enum fl__keys_slot slot)
{
    struct fl_tls_keys *keys = load->keys[slot];
    load->keys[slot] = NULL;
    return keys;
}

/* ------------------------------------------------------------------------------------------------ reloads */

/* Files that were read, on their way to the node's thread. */
struct reload {
    struct fl__encryption *encryption;
    struct fl__certificate_files *files;
    struct fl__certificate_load load;
};

static void replace_keys(struct fl_io *port, struct fl__certificate_load *load, enum fl__keys_slot slot)
{
    if (port != NULL && load->keys[slot] != NULL && fl_tls_replace_keys(port, load->keys[slot]) == FL_OK)
        load->keys[slot] = NULL;
}

/* A port that is being closed takes no keys. */
static void install(struct fl__encryption *encryption, struct fl__certificate_load *load)
{
    replace_keys(encryption->peers, load, FL__KEYS_PEERS);
    replace_keys(encryption->clients, load, FL__KEYS_REDIS);
    if (encryption->clients != NULL && load->keys[FL__KEYS_SHOWN] != NULL)
        fl__tls_show(encryption->clients, take(load, FL__KEYS_SHOWN));
    if (encryption->web != NULL && *encryption->web != NULL)
        fl_web_use(*encryption->web, take(load, FL__KEYS_ASKING), take(load, FL__KEYS_WEB));
}

static void on_reload(void *context)
{
    struct reload *reload = context;
    struct fl__certificate *next = &reload->load.certificate;
    next->is_for_other_cluster = !is_for_cluster(reload->encryption, next->facts.identity.cluster_id);
    if (fl__certificate_files_accept(reload->files, &reload->load))
        install(reload->encryption, &reload->load);
    tell_validity(reload->encryption);
    fl__certificate_load_release(&reload->load);
    free(reload);
}

static void maybe_reload(struct fl__encryption *encryption, struct fl__certificate_files *files,
                         bool is_asked)
{
    struct reload *reload = malloc(sizeof *reload);
    if (reload == NULL)
        return;
    *reload = (struct reload){.encryption = encryption, .files = files};
    if (fl__certificate_files_look(files, is_asked, &reload->load) &&
        fl_io_uv_post(encryption->engine, on_reload, reload) == FL_OK)
        return;
    fl__certificate_load_release(&reload->load);
    free(reload);
}

static void on_look(void *context)
{
    struct fl__encryption *encryption = context;
    fl__certificate_files_warn(&encryption->member);
    fl__certificate_files_warn(&encryption->clients_own);
}

void fl__encryption_look(struct fl__encryption *encryption, bool is_asked)
{
    if (encryption->member.slots == 0 && encryption->clients_own.slots == 0)
        return;
    maybe_reload(encryption, &encryption->member, is_asked);
    maybe_reload(encryption, &encryption->clients_own, is_asked);
    (void)!fl_io_uv_post(encryption->engine, on_look, encryption); /* Else the next look warns. */
}

/* ------------------------------------------------------------------------------------ opening and closing */

/* False: said why, and there is nothing to release. */
static bool load_first(struct fl__certificate_files *files, struct fl__certificate_load *load)
{
    fl__certificate_files_load(files, load);
    if (load->report.text[0] != '\0')
        fl__say_report(FL__CODE_FILE, load->report.text);
    return load->report.text[0] == '\0';
}

static bool open_engine(struct fl__encryption *encryption, const char *mode,
                        struct fl__certificate_load *load, enum fl__keys_slot slot)
{
    const bool is_for_peers = slot == FL__KEYS_PEERS;
    const struct fl_tls_options options = {.port_name = is_for_peers ? "the peer port" : "the Redis port",
                                           .is_for_clients = !is_for_peers,
                                           .is_optional = strcmp(mode, "optional") == 0,
                                           .on_refused = is_for_peers ? on_peer_refused : on_client_refused,
                                           .on_dial_rejected = is_for_peers ? on_dial_rejected : NULL,
                                           .context = encryption};
    struct fl_io **out = is_for_peers ? &encryption->peers : &encryption->clients;
    if (load->keys[slot] == NULL)
        return true;
    if (fl_tls_create(out, encryption->engine, load->keys[slot], &options) != FL_OK) {
        fl__say_error(FL__CODE_SYSTEM, "memory could not be allocated");
        return false;
    }
    load->keys[slot] = NULL;
    return true;
}

static bool open_ports(struct fl__encryption *encryption, const struct fl__settings *settings,
                       struct fl__certificate_load *load)
{
    if (!open_engine(encryption, peers_mode(settings), load, FL__KEYS_PEERS) ||
        !open_engine(encryption, fl__settings_text(settings, "tls-clients"), load, FL__KEYS_REDIS))
        return false;
    install(encryption, load);
    if (load->keys[FL__KEYS_ASKING] != NULL)
        encryption->authority = take(load, FL__KEYS_ASKING);
    if (load->keys[FL__KEYS_WEB] != NULL)
        encryption->https = take(load, FL__KEYS_WEB);
    return true;
}

/* As is_for_cluster(), before the node is open: by its directory, or for a new one by --cluster-id. A node
 * that joins does not know its cluster yet. */
static bool may_be_for_cluster(const struct fl__settings *settings, const uint8_t id[16])
{
    const char *given = fl__settings_text(settings, "cluster-id");
    struct fl_ancestry ancestry = {0};
    struct fl_io *io;
    uint8_t own[16];
    if (fl_io_uv_create(&io) != FL_OK)
        return true;
    const int result = fl_node_ancestry_in(io, fl__settings_text(settings, "dir"), own, &ancestry);
    fl_io_uv_destroy(io);
    if (result != FL_OK && (given == NULL || !fl__value_cluster_id(given, own)))
        return true;
    return (result == FL_OK && fl__ancestry_has(&ancestry, id)) || memcmp(id, own, sizeof own) == 0;
}

static bool open_files(struct fl__encryption *encryption, const struct fl__settings *settings,
                       struct fl__certificate_files *files)
{
    struct fl__certificate_load load;
    struct fl__certificate_words words;
    if (files->slots == 0)
        return true;
    if (!load_first(files, &load))
        return false;
    load.certificate.is_for_other_cluster =
        load.certificate.facts.identity.is_member &&
        !may_be_for_cluster(settings, load.certificate.facts.identity.cluster_id);
    const unsigned fatal = fl__certificate_faults(&files->use, &load.certificate, fl__wall_us() / 1000000) &
                           fl__certificate_fatal_faults(&files->use);
    if (fatal != 0) {
        fl__certificate_explain(&files->use, &load.certificate.facts, fatal, &words);
        fl__say_error(FL__CODE_FILE, "%s", words.what);
        fl__say_fact("do", "%s", words.advice);
    }
    const bool is_good =
        fatal == 0 && (encryption->engine == NULL || open_ports(encryption, settings, &load));
    if (is_good) {
        fl__certificate_files_adopt(files, &load.certificate);
        tell_validity(encryption);
    }
    fl__certificate_load_release(&load);
    return is_good;
}

bool fl__encryption_open(struct fl__encryption *encryption, const struct fl__settings *settings,
                         const char *name, struct fl_io *engine, struct fl__serve_log *log)
{
    const struct fl__certificate_files unused = {.log = log_line, .context = encryption};
    *encryption =
        (struct fl__encryption){.member = unused, .clients_own = unused, .engine = engine, .log = log};
    plan(encryption, settings, name);
    if (fl__settings_given(settings, "tls-clients-cert") && encryption->clients_own.slots == 0)
        log_line(encryption, FL_LOG_WARN, "no port uses --tls-clients-cert; set --tls-clients or --tls-web");
    if (open_files(encryption, settings, &encryption->member) &&
        open_files(encryption, settings, &encryption->clients_own))
        return true;
    fl__encryption_close(encryption);
    return false;
}

void fl__encryption_attach(struct fl__encryption *encryption)
{
    struct fl__certificate *member = &encryption->member.in_use;
    const bool was_told = member->is_for_other_cluster;
    member->is_for_other_cluster = !is_for_cluster(encryption, member->facts.identity.cluster_id);
    if (!was_told)
        fl__certificate_files_warn_of(&encryption->member, FL__FAULT_CLUSTER);
    tell_validity(encryption);
}

/* What is posted may still run meanwhile. */
static void close_engine(struct fl_io **slot)
{
    struct fl_io *io = *slot;
    *slot = NULL;
    fl_tls_destroy(io);
}

void fl__encryption_close(struct fl__encryption *encryption)
{
    close_engine(&encryption->peers);
    close_engine(&encryption->clients);
    fl_tls_keys_release(encryption->authority);
    fl_tls_keys_release(encryption->https);
    encryption->authority = encryption->https = NULL;
}
