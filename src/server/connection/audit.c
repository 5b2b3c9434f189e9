/* audit.c - a line in the node's log for each change of users, members, settings or feeds.
 * docs/server/users.md has the format.
 *
 * The node that was asked writes the line once it knows the outcome, also if the client has gone or wants no
 * reply. Text of clients stands between quotes, with all but printable ASCII escaped.
 *
 * No line has a password or a hash. A mistyped ACL SETUSER or CONFIG SET may have a password in any argument,
 * and its error may repeat it. So the rules and values are written only after they have passed the checks,
 * and errors of these commands end before the argument that they quote. */
#include "server/connection/audit.h"

#include "base/hex.h"
#include "base/text_list.h"
#include "keyspace/acl/acl_file.h"
#include "keyspace/entry/payload.h"
#include "server/connection/client.h"
#include "server/connection/client_certificate.h"
#include "server/connection/login.h"
#include "server/connection/multi.h"
#include "server/state/server.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* With these, a line fits into what fl__server_log() takes. */
#define NAME_SIZE 72
#define COMMAND_SIZE 440
#define WHY_SIZE 160
#define WHO_SIZE (3 * NAME_SIZE + 160)
#define ADDRESS_SIZE_MAX 64

#define HIDDEN "(hidden)"
#define CUT "..."

enum kind { KIND_NONE, KIND_SETUSER, KIND_CONFIG_SET, KIND_MEMBER, KIND_TRANSACTION, KIND_PLAIN };

struct fl__audit {
    struct fl_server *server;
    fl__audit_listener *listener; /* NULL: a client asked. */
    bool is_warning, is_silent_if_refused;
    enum kind kind;
    char who[WHO_SIZE];
    char unchecked[COMMAND_SIZE];  /* The command without its rules or values. */
    struct fl__text_list commands; /* One, or those of a transaction that change users. Terminated. */
    struct fl__text_list results;  /* Of a transaction: each `why`, terminated, marked with its outcome. */
};

/* --------------------------------------------------------------------------------------------------- text */

struct text {
    char *data;
    size_t size, capacity;
    bool is_cut;
};

static struct text text_in(char *data, size_t capacity)
{
    data[0] = '\0';
    return (struct text){.data = data, .capacity = capacity};
}

static void put(struct text *text, const char *piece)
{
    if (text->is_cut)
        return;
    text->is_cut = text->size + strlen(piece) + sizeof CUT > text->capacity;
    piece = text->is_cut ? CUT : piece;
    memcpy(text->data + text->size, piece, strlen(piece) + 1);
    text->size += strlen(piece);
}

static void put_escaped(struct text *text, struct fl__bytes bytes, bool keeps_spaces)
{
    for (size_t k = 0; k < bytes.size && !text->is_cut; k++)
        put(text, FL__ESCAPED(bytes.data[k], keeps_spaces ? "\"\\" : "\"\\ "));
}

static bool begins_with(struct fl__bytes bytes, const char *start)
{
    return bytes.size >= strlen(start) && memcmp(bytes.data, start, strlen(start)) == 0;
}

/* ---------------------------------------------------------------------------------------------------- who */

static void put_field(struct text *text, const char *name, struct fl__bytes value, size_t size_max)
{
    char escaped[NAME_SIZE];
    struct text inner = text_in(escaped, size_max);
    put_escaped(&inner, value, true);
    put(text, text->size > 0 ? " " : "");
    put(text, name);
    put(text, "=\"");
    put(text, escaped);
    put(text, "\"");
}

static void describe_client(const struct fl__client *client, char out[WHO_SIZE])
{
    struct fl_io *network = client->server->network;
    struct text text = text_in(out, WHO_SIZE);
    char address[FL_ADDRESS_MAX], certificate[NAME_SIZE + 1];
    network->vtable->peer_address(network, client->stream, address, sizeof address);
    put_field(&text, "user", fl__login_name(client), NAME_SIZE);
    if (fl__certificate_describe(client, certificate, sizeof certificate))
        put_field(&text, "certificate", fl__bytes_of(certificate), NAME_SIZE);
    put_field(&text, "address", fl__bytes_of(address), ADDRESS_SIZE_MAX);
    if (client->name != NULL)
        put_field(&text, "name", fl__bytes_of(client->name), NAME_SIZE);
    if (client->forward_to.data != NULL)
        put_field(&text, "to", client->forward_to, NAME_SIZE);
}

/* --------------------------------------------------------------------------------------------------- what */

static enum kind kind_of(const struct fl__command *command, const struct fl__bytes *args)
{
    if (!(command->marks & FL__AUDITED) ||
        (command->audit_unless != NULL && fl__bytes_is(args[2], command->audit_unless)))
        return KIND_NONE;
    if (command->marks & FL__TAKES_RULES)
        return KIND_SETUSER;
    if (command->sets_config)
        return KIND_CONFIG_SET;
    return command->marks & FL__CHANGES_MEMBERS ? KIND_MEMBER : KIND_PLAIN;
}

/* The local commands of a transaction get their lines when they run. */
static bool is_audited_write(const struct fl__command *command)
{
    return command->class == FL__CLASS_WRITE && (command->marks & FL__AUDITED);
}

static bool is_secret_setting(struct fl__bytes name)
{
    static const char *const names[] = {"requirepass", "masterauth", "tls-key-file-pass",
                                        "tls-client-key-file-pass"};
    for (size_t k = 0; k < sizeof names / sizeof *names; k++)
        if (fl__bytes_is(name, names[k]))
            return true;
    return false;
}

/* A name has no spaces. If it does, a missing pair of quotes may have made the rules a part of it. */
static void put_user_name(struct text *text, struct fl__bytes name)
{
    size_t size = 0;
    while (size < name.size && (unsigned char)name.data[size] > ' ')
        size++;
    put_escaped(text, (struct fl__bytes){name.data, size}, false);
    put(text, size < name.size ? " " HIDDEN : "");
}

/* The name of ACL SETUSER is looked at too: it is the first rule if somebody has left the name out. */
static void put_argument(struct text *text, enum kind kind, const struct fl__bytes *args, uint32_t k)
{
    const char first = (char)(args[k].size > 0 ? args[k].data[0] : ' ');
    if (kind == KIND_SETUSER && (first == '>' || first == '#'))
        put(text, ">" HIDDEN);
    else if (kind == KIND_SETUSER && (first == '<' || first == '!'))
        put(text, "<" HIDDEN);
    else if (kind == KIND_CONFIG_SET && k > 2 && k % 2 == 1 && is_secret_setting(args[k - 1]))
        put(text, HIDDEN);
    else if (args[k].size == 0)
        put(text, "''");
    else if (kind == KIND_SETUSER && k == 2)
        put_user_name(text, args[k]);
    else
        put_escaped(text, args[k], kind == KIND_SETUSER && k > 2 && first == '(');
}

static void describe_command(enum kind kind, const struct fl__bytes *args, uint32_t arg_count,
                             char out[COMMAND_SIZE])
{
    struct text text = text_in(out, COMMAND_SIZE);
    for (uint32_t k = 0; k < arg_count && !text.is_cut; k++) {
        struct fl__file_record record;
        /* The node has put records before the rules, which are no part of the change. */
        if (kind == KIND_SETUSER && k >= 3 && begins_with(args[k], "#") &&
            fl__file_record_parse((struct fl__bytes){args[k].data + 1, args[k].size - 1}, &record))
            continue;
        put(&text, k > 0 ? " " : "");
        put_argument(&text, kind, args, k);
        for (size_t at = 0; k < 2 && at < text.size; at++) /* The command and its subcommand. */
            out[at] = (char)(out[at] >= 'a' && out[at] <= 'z' ? out[at] - 'a' + 'A' : out[at]);
    }
}

static bool add_text(struct fl__text_list *texts, char mark, const char *text)
{
    return fl__text_list_add(texts, mark, (struct fl__bytes){text, strlen(text) + 1});
}

static bool add_command(struct fl__audit *audit, enum kind kind, const struct fl__bytes *args,
                        uint32_t arg_count)
{
    char text[COMMAND_SIZE];
    describe_command(kind, args, arg_count, text);
    return add_text(&audit->commands, 0, text);
}

static bool add_transaction(struct fl__audit *audit, const struct fl__transaction *transaction)
{
    struct fl__payload_reader reader = {0};
    bool is_whole = true;
    fl__payload_open(&reader, (struct fl__bytes){transaction->data, transaction->size});
    while (is_whole && reader.left > 0) {
        is_whole = fl__payload_next(&reader) == FL_OK;
        if (!is_whole || reader.arg_count == 0)
            continue;
        const struct fl__command *command =
            fl__command_find(&fl__commands, reader.args, reader.arg_count, NULL);
        if (command != NULL && is_audited_write(command))
            is_whole = add_command(audit, kind_of(command, reader.args), reader.args, reader.arg_count);
    }
    fl__payload_release(&reader);
    return is_whole;
}

/* ---------------------------------------------------------------------------------------------- beginning */

static void destroy(struct fl__audit *audit)
{
    if (audit == NULL)
        return;
    fl__text_list_release(&audit->commands);
    fl__text_list_release(&audit->results);
    free(audit);
}

static struct fl__audit *create(struct fl_server *server, enum kind kind)
{
    struct fl__audit *audit = calloc(1, sizeof *audit);
    if (audit != NULL) {
        audit->server = server;
        audit->kind = kind;
    }
    return audit;
}

static enum kind kind_of_call(const struct fl__client *client, const struct fl__command *command,
                              const struct fl__bytes *args)
{
    const struct fl__multi *multi = client->multi;
    if (multi == NULL || client->in_exec)
        return kind_of(command, args);
    const bool sends_changes = (command->marks & FL__RUNS_QUEUE) && multi->is_audited && !multi->aborted;
    return sends_changes ? KIND_TRANSACTION : KIND_NONE;
}

struct fl__audit *fl__audit_begin(struct fl__client *client, const struct fl__command *command,
                                  const struct fl__bytes *args, uint32_t arg_count)
{
    const enum kind kind = kind_of_call(client, command, args);
    char who[WHO_SIZE];
    if (kind == KIND_NONE)
        return NULL;
    describe_client(client, who);
    struct fl__audit *audit = create(client->server, kind);
    if (audit == NULL || !(kind == KIND_TRANSACTION ? add_transaction(audit, &client->multi->transaction)
                                                    : add_command(audit, kind, args, arg_count))) {
        fl__server_log(client->server, FL_LOG_WARN,
                       "audit: outcome=unknown %s command=\"%s\" why=\"no memory to record it\"", who,
                       command->name);
        destroy(audit);
        return NULL;
    }
    memcpy(audit->who, who, sizeof who);
    const uint32_t safe_count = kind == KIND_SETUSER ? 3 : kind == KIND_CONFIG_SET ? 2 : arg_count;
    describe_command(kind, args, safe_count, audit->unchecked);
    return audit;
}

struct fl__audit *fl__audit_begin_own(struct fl_server *server, const struct fl__audit_origin *origin,
                                      const struct fl__bytes *args, uint32_t arg_count)
{
    struct fl__audit *audit = create(server, KIND_SETUSER);
    if (audit == NULL || !add_command(audit, KIND_SETUSER, args, arg_count)) {
        destroy(audit);
        return NULL;
    }
    struct text who = text_in(audit->who, sizeof audit->who);
    put_field(&who, "by", fl__bytes_of(origin->name), NAME_SIZE);
    audit->listener = origin->listener;
    audit->is_warning = origin->is_warning;
    audit->is_silent_if_refused = origin->is_silent_if_refused;
    return audit;
}

/* ------------------------------------------------------------------------------------------------ outcome */

/* The first opening quote; an apostrophe within a word is none. NULL: the error quotes nothing. */
static const char *find_quotation(struct fl__bytes error)
{
    for (size_t k = 1; k < error.size; k++)
        if (error.data[k] == '\'' && error.data[k - 1] == ' ')
            return error.data + k;
    return NULL;
}

static enum fl__audit_outcome read_error(enum kind kind, struct fl__bytes reply, struct text *why)
{
    const char *end = memchr(reply.data, '\r', reply.size);
    struct fl__bytes error = {reply.data + 1, (end != NULL ? (size_t)(end - reply.data) : reply.size) - 1};
    const char *quote = find_quotation(error);
    const bool may_quote_secret =
        kind == KIND_SETUSER || (kind == KIND_CONFIG_SET && !begins_with(error, "ERR CONFIG SET failed"));
    if (may_quote_secret && quote != NULL)
        error.size = (size_t)(quote - error.data);
    put_escaped(why, error, true);
    put(why, may_quote_secret && quote != NULL ? HIDDEN : "");
    return begins_with(error, "TIMEOUT") ? FL__AUDIT_UNKNOWN : FL__AUDIT_REFUSED;
}

/* The reply of FAIRLEAD MEMBER is JSON, as member.c describes it. */
static enum fl__audit_outcome read_member_reply(struct fl__bytes reply, struct text *why)
{
    char start[96], result[16] = "", reason[32] = "";
    (void)snprintf(start, sizeof start, "%.*s", (int)(reply.size < sizeof start ? reply.size : sizeof start),
                   reply.data);
    if (sscanf(start, "%*[^{]{\"result\":\"%15[^\"]\",\"why\":\"%31[^\"]", result, reason) < 1 ||
        strcmp(result, "unknown") == 0)
        return FL__AUDIT_UNKNOWN;
    if (strcmp(result, "done") == 0)
        return FL__AUDIT_DONE;
    put(why, reason[0] != '\0' ? reason : result);
    return FL__AUDIT_REFUSED;
}

static enum fl__audit_outcome read_reply(enum kind kind, struct fl__bytes reply, char out[WHY_SIZE])
{
    struct text why = text_in(out, WHY_SIZE);
    if (reply.size == 0)
        return FL__AUDIT_UNKNOWN;
    if (reply.data[0] == '-')
        return read_error(kind, reply, &why);
    if (kind == KIND_MEMBER)
        return read_member_reply(reply, &why);
    if (kind != KIND_TRANSACTION || !(begins_with(reply, "*-1") || begins_with(reply, "_")))
        return FL__AUDIT_DONE;
    put(&why, "a watched key was changed");
    return FL__AUDIT_REFUSED;
}

void fl__audit_note(struct fl__audit *audit, const struct fl__command *command, struct fl__bytes reply)
{
    char why[WHY_SIZE];
    if (audit->kind != KIND_TRANSACTION || !is_audited_write(command))
        return;
    const enum fl__audit_outcome outcome =
        read_reply(command->marks & FL__TAKES_RULES ? KIND_SETUSER : KIND_PLAIN, reply, why);
    (void)add_text(&audit->results, (char)outcome, why); /* Without memory, the outcomes are unknown. */
}

static void write_line(const struct fl__audit *audit, enum fl__audit_outcome outcome, const char *command,
                       const char *why)
{
    static const char *const words[] = {"done", "refused", "unknown"};
    const bool has_why = why[0] != '\0';
    fl__server_log(audit->server, audit->is_warning ? FL_LOG_WARN : FL_LOG_INFO,
                   "audit: outcome=%s %s command=\"%s\"%s%s%s", words[outcome], audit->who, command,
                   has_why ? " why=\"" : "", why, has_why ? "\"" : "");
}

void fl__audit_join(struct fl_server *server, const char *certificate, const struct fl__bytes *args,
                    uint32_t arg_count, enum fl__audit_outcome outcome, const char *why)
{
    struct fl__audit audit = {.server = server};
    struct text who = text_in(audit.who, sizeof audit.who);
    char command[COMMAND_SIZE];
    put_field(&who, "by", fl__bytes_of("join"), NAME_SIZE);
    if (certificate != NULL)
        put_field(&who, "certificate", fl__bytes_of(certificate), NAME_SIZE);
    else
        put_field(&who, "user", fl__bytes_of("default"), NAME_SIZE);
    describe_command(KIND_MEMBER, args, arg_count, command);
    write_line(&audit, outcome, command, why);
}

/* The transaction as a whole was applied. Its commands have replies of their own, unless the reply exceeded a
 * limit, or ONCE knew the token. */
static void write_transaction(const struct fl__audit *audit)
{
    const bool is_known = audit->results.count == audit->commands.count;
    size_t command_at = 0, result_at = 0;
    struct fl__bytes command, why;
    char mark, outcome;
    while (fl__text_list_next(&audit->commands, &command_at, &mark, &command)) {
        if (is_known && fl__text_list_next(&audit->results, &result_at, &outcome, &why))
            write_line(audit, (enum fl__audit_outcome)outcome, command.data, why.data);
        else
            write_line(audit, FL__AUDIT_UNKNOWN, command.data, "");
    }
}

void fl__audit_end(struct fl__audit **slot, struct fl__bytes reply, bool was_sent)
{
    struct fl__audit *audit = *slot;
    struct fl__bytes command;
    char why[WHY_SIZE], mark;
    size_t at = 0;
    if (audit == NULL)
        return;
    *slot = NULL;
    const enum fl__audit_outcome outcome = read_reply(audit->kind, reply, why);
    const bool is_checked = was_sent || outcome == FL__AUDIT_DONE || audit->kind == KIND_TRANSACTION;
    if (audit->kind == KIND_TRANSACTION && outcome == FL__AUDIT_DONE)
        write_transaction(audit);
    else if (outcome != FL__AUDIT_REFUSED || !audit->is_silent_if_refused)
        while (fl__text_list_next(&audit->commands, &at, &mark, &command))
            write_line(audit, outcome, is_checked ? command.data : audit->unchecked, why);
    if (audit->listener != NULL)
        audit->listener(audit->server, outcome, why);
    destroy(audit);
}
