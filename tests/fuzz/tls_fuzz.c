/* tls_fuzz.c - what strangers send before anybody knows who they are, in one of five ways: any bytes to a
 * port that is encrypted; any bytes in answer to a handshake of ours; a whole handshake, damaged here and
 * there on its way, which gets behind the first messages; any bytes as a certificate; a certificate that
 * names its owner with any bytes.
 *
 * Whatever comes: what the other end said arrives as it was said, or not at all. And the ports go on: each of
 * them serves every input of the run. */
#include "io/memory.h"
#include "tls/engine.h"
#include "tls/user_name.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { PORTS = 3, DAMAGE_MAX = 8, CREDIT = 1 << 20 };
#define SECOND ((fl_time_us)1000000)
#define RELAY "127.0.0.1:7100"

static const uint8_t cluster_id[16] = {1, 2, 3};
static const char greeting[] = "as it was said";

/* One end of a connection, and what it has heard. */
struct end {
    struct fl_io *io;
    struct fl_io_stream *stream;
    struct end *other; /* What arrives goes there; NULL: it stays. */
    size_t passed;     /* So much has gone there. */
    const uint8_t *damage;
    size_t damage_count;
    char heard[sizeof greeting];
    size_t size;
};

/* Made once: loading keys takes longer than most inputs. */
struct stage {
    struct fl__world *world;
    struct fl__disk *disk;
    struct fl_io *machine, *ports[PORTS], *client;
    struct end *accepting; /* The end that the next connection to a port, or to the relay, belongs to. */
    struct end *relaying;
};

/* ------------------------------------------------------------------------------------------------ streams */

struct parcel {
    struct fl_io_op op;
    uint8_t bytes[];
};

static void on_sent(struct fl_io_op *op)
{
    free(op->owner);
}

static void send_bytes(struct end *end, const void *data, size_t size)
{
    struct parcel *parcel = malloc(sizeof *parcel + size);
    fl_assert(parcel != NULL);
    memcpy(parcel->bytes, data, size);
    parcel->op = (struct fl_io_op){.done = on_sent, .owner = parcel};
    const struct fl_io_buffer buffer = {parcel->bytes, size};
    end->io->vtable->send(end->io, &parcel->op, end->stream, &buffer, 1);
}

/* Each three bytes of damage: a place in the stream, and what is changed there. */
static void pass_on(struct end *end, const uint8_t *data, size_t size)
{
    uint8_t *bytes = malloc(size);
    fl_assert(bytes != NULL);
    memcpy(bytes, data, size);
    for (size_t k = 0; k < end->damage_count; k++) {
        size_t at = (size_t)end->damage[3 * k] << 8 | end->damage[3 * k + 1];
        if (at >= end->passed && at < end->passed + size)
            bytes[at - end->passed] ^= end->damage[3 * k + 2];
    }
    end->passed += size;
    send_bytes(end->other, bytes, size);
    free(bytes);
}

static void on_data(void *context, const void *data, size_t size)
{
    struct end *end = context;
    if (size > 0 && end->other) {
        pass_on(end, data, size);
    } else if (size > 0) {
        size_t rest = sizeof end->heard - end->size, taken = size < rest ? size : rest;
        memcpy(end->heard + end->size, data, taken);
        end->size += taken;
    }
}

static void on_error(void *context, int error)
{
    (void)context;
    fl_assert(error < 0);
}

static void begin(struct end *end, struct fl_io *io, struct fl_io_stream *stream)
{
    const struct fl_io_stream_events events = {on_data, on_error, end};
    end->io = io;
    end->stream = stream;
    io->vtable->start(io, stream, &events, CREDIT);
}

static void dial(struct end *end, struct fl_io *io, const char *address)
{
    struct fl_io_op op = {0};
    io->vtable->connect(io, &op, address);
    fl_assert(io->vtable->wait(io, &op) == FL_OK);
    begin(end, io, op.stream);
}

static void hang_up(struct end *end)
{
    struct fl_io_op op = {0};
    if (!end->stream)
        return;
    end->io->vtable->close(end->io, &op, end->stream);
    fl_assert(end->io->vtable->wait(end->io, &op) == FL_OK);
}

/* -------------------------------------------------------------------------------------------------- stage */

struct port {
    struct stage *stage;
    struct fl_io *io;
};

static void on_accept(void *context, struct fl_io_stream *stream)
{
    struct port *port = context;
    struct end *end = port->io == port->stage->machine ? port->stage->relaying : port->stage->accepting;
    fl_assert(stream && end);
    begin(end, port->io, stream);
}

static void listen_at(struct stage *stage, struct fl_io *io, const char *address)
{
    struct port *port = malloc(sizeof *port);
    struct fl_io_listener *listener;
    fl_assert(port != NULL);
    *port = (struct port){stage, io};
    fl_assert(io->vtable->listen(io, &listener, address, false, on_accept, port) == FL_OK);
}

static struct fl_tls_keys *load_keys(const char *directory)
{
    char certificate[128], key[128], authority[128];
    struct fl_error_report report;
    (void)snprintf(certificate, sizeof certificate, "%s/n1.crt", directory);
    (void)snprintf(key, sizeof key, "%s/n1.key", directory);
    (void)snprintf(authority, sizeof authority, "%s/ca.crt", directory);
    const struct fl_tls_files files = {certificate, key, authority};
    struct fl_tls_keys *keys;
    fl_assert(fl_tls_keys_load(&keys, &files, &report) == FL_OK);
    return keys;
}

static void write_pair(const struct fl__tls_pair *pair, const char *directory, const char *name)
{
    char certificate[128], key[128], problem[FL__TLS_PROBLEM_SIZE];
    (void)snprintf(certificate, sizeof certificate, "%s/%s.crt", directory, name);
    (void)snprintf(key, sizeof key, "%s/%s.key", directory, name);
    fl_assert(pair && fl__tls_pair_write(pair, certificate, key, problem) == FL_OK);
}

static void make_files(char *directory)
{
    const struct fl__tls_life life = {1, 4000000000u};
    const struct fl__tls_subject subject = {.is_member = true, .name = "n1", .cluster_id = cluster_id};
    fl_assert(mkdtemp(directory) != NULL);
    struct fl__tls_pair *authority = fl__tls_make_authority(cluster_id, &life);
    struct fl__tls_pair *pair = fl__tls_make(authority, &subject, &life);
    write_pair(authority, directory, "ca");
    write_pair(pair, directory, "n1");
    fl__tls_pair_release(pair);
    fl__tls_pair_release(authority);
}

static void remove_files(const char *directory)
{
    static const char *const names[] = {"ca.crt", "ca.key", "n1.crt", "n1.key"};
    char path[128];
    for (size_t k = 0; k < 4; k++) {
        (void)snprintf(path, sizeof path, "%s/%s", directory, names[k]);
        fl_assert(unlink(path) == 0);
    }
    fl_assert(rmdir(directory) == 0);
}

/* The ports 7000 to 7002: for members, for clients, and for clients who may speak in clear. */
static struct stage *make_stage(void)
{
    char directory[] = "/tmp/fairlead-fuzz-XXXXXX", address[32];
    struct stage *stage = calloc(1, sizeof *stage);
    fl_assert(stage != NULL);
    make_files(directory);
    stage->world = fl__world_create(1);
    stage->disk = fl__disk_create();
    stage->machine = fl__memory_create(stage->world, stage->disk);
    for (int k = 0; k < PORTS; k++) {
        const struct fl_tls_options options = {.is_for_clients = k != 0, .is_optional = k == 2};
        (void)snprintf(address, sizeof address, "127.0.0.1:%d", 7000 + k);
        fl_assert(fl_tls_create(&stage->ports[k], stage->machine, load_keys(directory), &options) == FL_OK);
        listen_at(stage, stage->ports[k], address);
    }
    const struct fl_tls_options options = {0};
    fl_assert(fl_tls_create(&stage->client, stage->machine, load_keys(directory), &options) == FL_OK);
    listen_at(stage, stage->machine, RELAY);
    remove_files(directory);
    return stage;
}

/* --------------------------------------------------------------------------------------------- handshakes */

static void check_heard(const struct end *end, const void *said, size_t size)
{
    size_t most = size < sizeof end->heard ? size : sizeof end->heard;
    fl_assert(end->size <= most && memcmp(end->heard, said, end->size) == 0);
}

/* Only where the port allows clear text may something be heard, and then all of it. */
static void send_to_port(struct stage *stage, int port, const uint8_t *data, size_t size)
{
    struct end sender = {0}, receiver = {0};
    char address[32];
    size_t cut = size / 2;
    (void)snprintf(address, sizeof address, "127.0.0.1:%d", 7000 + port);
    stage->accepting = &receiver;
    dial(&sender, stage->machine, address);
    send_bytes(&sender, data, cut);
    fl__world_advance(stage->world, 1000);
    send_bytes(&sender, data + cut, size - cut);
    fl__world_advance(stage->world, 6 * SECOND);
    bool is_clear = port == 2 && size > 0 && data[0] != 22;
    check_heard(&receiver, data, is_clear ? size : 0);
    fl_assert(!is_clear || receiver.size > 0);
    hang_up(&sender);
    hang_up(&receiver);
}

static void answer_client(struct stage *stage, const uint8_t *data, size_t size)
{
    struct end client = {0}, server = {0};
    stage->relaying = &server;
    dial(&client, stage->client, RELAY);
    send_bytes(&client, greeting, sizeof greeting);
    fl__world_advance(stage->world, 1000);
    send_bytes(&server, data, size);
    fl__world_advance(stage->world, 6 * SECOND);
    fl_assert(client.size == 0);
    hang_up(&client);
    hang_up(&server);
}

/* Half of the damage is for each direction. */
static void relay(struct stage *stage, int port, const uint8_t *data, size_t size)
{
    struct end client = {0}, server = {0}, left = {0}, right = {0};
    char address[32];
    size_t count = size / 3 < DAMAGE_MAX ? size / 3 : DAMAGE_MAX;
    (void)snprintf(address, sizeof address, "127.0.0.1:%d", 7000 + port);
    left.damage = data;
    left.damage_count = count / 2;
    left.other = &right;
    right.damage = data + 3 * (count / 2);
    right.damage_count = count - count / 2;
    right.other = &left;
    stage->accepting = &server;
    stage->relaying = &left;
    dial(&right, stage->machine, address);
    dial(&client, stage->client, RELAY);
    send_bytes(&client, greeting, sizeof greeting);
    send_bytes(&server, greeting, sizeof greeting);
    fl__world_advance(stage->world, 6 * SECOND);
    check_heard(&client, greeting, sizeof greeting);
    check_heard(&server, greeting, sizeof greeting);
    fl_assert(count > 0 || (client.size == sizeof greeting && server.size == sizeof greeting));
    hang_up(&client);
    hang_up(&right);
    hang_up(&left);
    hang_up(&server);
}

/* ------------------------------------------------------------------------------------------- certificates */

static void check_identity(const struct fl_io_identity *identity)
{
    size_t size = strnlen(identity->name, sizeof identity->name);
    fl_assert(size > 0 && size < sizeof identity->name);
    for (size_t k = 0; k < size; k++) /* It is written to logs. */
        fl_assert(identity->name[k] > ' ' && identity->name[k] < 127);
}

static void identify(const X509 *certificate)
{
    struct fl_io_identity identity;
    struct fl_io_user user;
    uint8_t id[16];
    if (fl__tls_user_name(certificate, &user) && user.name[0] != '\0') {
        fl_assert(strnlen(user.name, sizeof user.name) < sizeof user.name);
        fl_assert(!fl__tls_identify(certificate, &identity)); /* Earlier releases would go by that. */
    }
    if (fl__tls_identify(certificate, &identity))
        check_identity(&identity);
    (void)fl__tls_signs_for(certificate, id);
}

static void read_certificate(const uint8_t *data, size_t size)
{
    X509 *certificate = d2i_X509(NULL, &data, (long)size);
    if (certificate)
        identify(certificate);
    X509_free(certificate);
    ERR_clear_error();
}

/* Behind the beginning that makes it one of a cluster, so that the rest is looked at. */
static void read_name(const uint8_t *data, size_t size)
{
    static const char beginning[] = "fairlead://0102030405060708090a0b0c0d0e0f10/member/";
    GENERAL_NAMES *names = sk_GENERAL_NAME_new_null();
    GENERAL_NAME *name = GENERAL_NAME_new();
    ASN1_IA5STRING *uri = ASN1_IA5STRING_new();
    X509 *certificate = X509_new();
    uint8_t *text = malloc(sizeof beginning + size);
    fl_assert(names && name && uri && certificate && text);
    memcpy(text, beginning, sizeof beginning - 1);
    memcpy(text + sizeof beginning - 1, data, size);
    fl_assert(ASN1_STRING_set(uri, text, (int)(sizeof beginning - 1 + size)) == 1);
    GENERAL_NAME_set0_value(name, GEN_URI, uri);
    fl_assert(sk_GENERAL_NAME_push(names, name) == 1);
    fl_assert(X509_add1_ext_i2d(certificate, NID_subject_alt_name, names, 0, X509V3_ADD_DEFAULT) == 1);
    identify(certificate);
    GENERAL_NAMES_free(names);
    X509_free(certificate);
    free(text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct stage *stage;
    if (size < 2)
        return 0;
    if (!stage)
        stage = make_stage();
    int port = data[1] % PORTS;
    switch (data[0] % 5) {
    case 0:
        send_to_port(stage, port, data + 2, size - 2);
        break;
    case 1:
        answer_client(stage, data + 2, size - 2);
        break;
    case 2:
        relay(stage, data[1] % 2, data + 2, size - 2); /* Elsewhere another first byte means clear text. */
        break;
    case 3:
        read_certificate(data + 1, size - 1);
        break;
    default:
        read_name(data + 1, size - 1);
        break;
    }
    return 0;
}
