/* payload.c - the format of a log entry's data.
 *
 *     offset  size
 *     0       1     version: 1
 *     1       1     kind: 0 tick, 1 command, 2 transaction, 3 guarded transaction, 4 once, 5 of a user,
 *                   6 of little memory, 7 served, 8 of a database; 11 with room; 9, 10: see upkeep_format.h
 *     2             tick: nothing; command: one call;
 *                   transaction: u32: how many calls; then these, one behind the other;
 *                   guarded: u32: how many calls; u32: how many conditions, at least one; then the
 *                   conditions, one behind the other; then the calls
 *                   once: a token as its size and its bytes; u64: for how many milliseconds it is
 *                   remembered; then the whole data of kind 1, 2, 3, 5, 6, 8 or 11, which is done once
 *                   of a user: the name as its size and its bytes; u64: the index of the entry that made the
 *                   user; then the whole data of kind 1, 2, 3, 6, 8 or 11. All else is of the default user.
 *                   of little memory: the whole data of kind 1, 2, 3, 8 or 11. Scripts in it may not make the
 *                   keyspace grow, on any node, because it is above its limit on the one that was asked.
 *                   with room: u64, not 0: fl__sender.room; then the whole data of kind 1, 2, 3 or 8.
 *                   of a database: u8 its number, from 1 to 15; then the whole data of kind 1, 2 or 3. All
 *                   else is of database 0. SELECT among the calls chooses one for those behind it.
 *                   served: those who wait for what it brings (served_format.c); then the whole data of any
 *                   other kind, a tick if it brings nothing. Each who waits has data of its own, so kinds 4
 *                   and 6 do not concern it, and kinds 5 and 8 stand there once more.
 *
 *     u32, u64  little-endian
 *     condition a key as its size and its bytes; u56: the revision that it is to have, 0 if there is to be
 *               no such key; u8: its database. WATCH noted both; unless all hold, none of the calls is done.
 *     call      number of arguments, then each argument as its size and its bytes. Without arguments it is a
 *               hole of a transaction: a command about the client or the node, answered outside the entry.
 *     number    unsigned, below 2^32: seven bits to a byte, the lowest first, the top bit set where more
 *               follow; in as few bytes as it needs.
 *
 * The first argument is the command's name as the client wrote it: names mean the same in every version, and
 * are readable in a dump. Data is as long as its content, to the byte. */
#include "keyspace/entry/payload.h"

#include "base/array.h"
#include "base/hex.h"
#include "base/search.h"
#include "base/utf8.h"
#include "keyspace/entry/command.h"
#include "keyspace/entry/upkeep_format.h"
#include "keyspace/keyspace.h"
#include "resp/limits.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define VERSION 1
#define HEADER_SIZE 2
#define COUNT_SIZE 4
#define REVISION_SIZE 8
#define LASTS_SIZE 8
#define BORN_SIZE 8
#define NUMBER_SIZE_MAX 5
#define CAPACITY_MIN 256
#define SHOWN_SIZE_MAX 64 /* Bytes of one argument in a description. */
#define DOTS "..."        /* Here something is left out. */

/* ------------------------------------------------------------------------------------------------ writing */

static size_t number_size(size_t number)
{
    size_t size = 1;
    while (number >= 0x80) {
        number >>= 7;
        size++;
    }
    return size;
}

static char *write_number(char *out, size_t number)
{
    while (number >= 0x80) {
        *out++ = (char)(number | 0x80);
        number >>= 7;
    }
    *out++ = (char)number;
    return out;
}

static size_t call_size(const struct fl__bytes *args, uint32_t arg_count)
{
    size_t size = number_size(arg_count);
    for (uint32_t k = 0; k < arg_count; k++)
        size += number_size(args[k].size) + args[k].size;
    return size;
}

static void write_call(char *out, const struct fl__bytes *args, uint32_t arg_count)
{
    out = write_number(out, arg_count);
    for (uint32_t k = 0; k < arg_count; k++) {
        out = write_number(out, args[k].size);
        if (args[k].size > 0)
            memcpy(out, args[k].data, args[k].size);
        out += args[k].size;
    }
}

static void write_fixed(char *out, uint64_t value, int size)
{
    for (int k = 0; k < size; k++)
        out[k] = (char)(value >> 8 * k);
}

struct fl__bytes fl__payload_tick(void)
{
    static const char tick[HEADER_SIZE] = {VERSION, FL__PAYLOAD_TICK};
    return (struct fl__bytes){tick, sizeof tick};
}

size_t fl__payload_command_size(const struct fl__bytes *args, uint32_t arg_count)
{
    return HEADER_SIZE + call_size(args, arg_count);
}

void fl__payload_command_write(char *out, const struct fl__bytes *args, uint32_t arg_count)
{
    out[0] = VERSION;
    out[1] = FL__PAYLOAD_COMMAND;
    write_call(out + HEADER_SIZE, args, arg_count);
}

size_t fl__payload_once_size(const struct fl__once *once)
{
    if (!fl__once_is_set(once))
        return 0;
    return HEADER_SIZE + number_size(once->token.size) + once->token.size + LASTS_SIZE;
}

void fl__payload_once_write(char *out, const struct fl__once *once)
{
    if (!fl__once_is_set(once))
        return;
    out[0] = VERSION;
    out[1] = FL__PAYLOAD_ONCE;
    out = write_number(out + HEADER_SIZE, once->token.size);
    memcpy(out, once->token.data, once->token.size);
    write_fixed(out + once->token.size, once->lasts_ms, LASTS_SIZE);
}

size_t fl__payload_sender_size(const struct fl__sender *sender)
{
    size_t user_size = HEADER_SIZE + number_size(sender->name.size) + sender->name.size + BORN_SIZE;
    return (sender->born == 0 ? 0 : user_size) + (sender->is_scarce ? HEADER_SIZE : 0) +
           (sender->room > 0 ? HEADER_SIZE + sizeof sender->room : 0) +
           (sender->database > 0 ? HEADER_SIZE + 1 : 0);
}

void fl__payload_sender_write(char *out, const struct fl__sender *sender)
{
    if (sender->born > 0) {
        out[0] = VERSION;
        out[1] = FL__PAYLOAD_USER;
        out = write_number(out + HEADER_SIZE, sender->name.size);
        if (sender->name.size > 0)
            memcpy(out, sender->name.data, sender->name.size);
        write_fixed(out + sender->name.size, sender->born, BORN_SIZE);
        out += sender->name.size + BORN_SIZE;
    }
    if (sender->is_scarce) {
        out[0] = VERSION;
        out[1] = FL__PAYLOAD_SCARCE;
        out += HEADER_SIZE;
    }
    if (sender->room > 0) {
        out[0] = VERSION;
        out[1] = FL__PAYLOAD_ROOM;
        write_fixed(out + HEADER_SIZE, sender->room, sizeof sender->room);
        out += HEADER_SIZE + sizeof sender->room;
    }
    if (sender->database > 0) {
        out[0] = VERSION;
        out[1] = FL__PAYLOAD_BASE;
        out[2] = (char)sender->database;
    }
}

void fl__transaction_init(struct fl__transaction *transaction)
{
    *transaction = (struct fl__transaction){0};
}

void fl__transaction_release(struct fl__transaction *transaction)
{
    free(transaction->data);
    fl__transaction_init(transaction);
}

int fl__transaction_add(struct fl__transaction *transaction, const struct fl__command *command,
                        const struct fl__bytes *args, uint32_t arg_count)
{
    bool is_hole = command->store == NULL || arg_count == 0;
    uint32_t written_count = is_hole ? 0 : arg_count;
    size_t start = transaction->size > 0 ? transaction->size : HEADER_SIZE + COUNT_SIZE;
    size_t size = start + call_size(args, written_count);
    if (size > FL__TRANSACTION_SIZE_MAX || transaction->count == FL__ARGS_MAX)
        return FL_ETOOBIG;
    if (!FL__ARRAY_RESERVE(transaction->data, transaction->capacity, size, CAPACITY_MIN))
        return FL_ENOMEM;
    transaction->data[0] = VERSION;
    transaction->data[1] = FL__PAYLOAD_TRANSACTION;
    write_call(transaction->data + start, args, written_count);
    transaction->size = size;
    transaction->count++;
    write_fixed(transaction->data + HEADER_SIZE, transaction->count, COUNT_SIZE);
    transaction->holes += is_hole;
    transaction->has_write |= command->class == FL__CLASS_WRITE;
    transaction->may_grow |= fl__command_adds_data(command);
    transaction->stretches |= command->stretch != NULL;
    transaction->varies |= !fl__once_takes(command);
    return FL_OK;
}

size_t fl__payload_condition_size(struct fl__bytes key)
{
    return number_size(key.size) + key.size + REVISION_SIZE;
}

void fl__payload_condition_write(char *out, struct fl__bytes key, uint64_t revision)
{
    out = write_number(out, key.size);
    if (key.size > 0)
        memcpy(out, key.data, key.size);
    write_fixed(out + key.size, revision, REVISION_SIZE);
}

int fl__transaction_guard(struct fl__transaction *transaction, struct fl__bytes conditions, uint32_t count)
{
    const size_t start = HEADER_SIZE + COUNT_SIZE;
    size_t calls_size = transaction->size > 0 ? transaction->size - start : 0;
    size_t size = start + COUNT_SIZE + conditions.size + calls_size;
    if (size > FL__TRANSACTION_SIZE_MAX)
        return FL_ETOOBIG;
    if (!FL__ARRAY_RESERVE(transaction->data, transaction->capacity, size, CAPACITY_MIN))
        return FL_ENOMEM;
    char *to = transaction->data + start;
    memmove(to + COUNT_SIZE + conditions.size, to, calls_size);
    write_fixed(to, count, COUNT_SIZE);
    memcpy(to + COUNT_SIZE, conditions.data, conditions.size);
    transaction->data[0] = VERSION;
    transaction->data[1] = FL__PAYLOAD_GUARDED;
    write_fixed(transaction->data + HEADER_SIZE, transaction->count, COUNT_SIZE);
    transaction->size = size;
    return FL_OK;
}

int fl__transaction_make_room(struct fl__transaction *transaction, size_t head_size)
{
    size_t size = head_size + transaction->size;
    if (size > FL__TRANSACTION_SIZE_MAX)
        return FL_ETOOBIG;
    if (!FL__ARRAY_RESERVE(transaction->data, transaction->capacity, size, CAPACITY_MIN))
        return FL_ENOMEM;
    memmove(transaction->data + head_size, transaction->data, transaction->size);
    transaction->size = size;
    return FL_OK;
}

int fl__transaction_head(struct fl__transaction *transaction, const struct fl__once *once,
                         const struct fl__sender *sender)
{
    size_t once_size = fl__payload_once_size(once);
    int error = fl__transaction_make_room(transaction, once_size + fl__payload_sender_size(sender));
    if (error != FL_OK)
        return error;
    fl__payload_once_write(transaction->data, once);
    fl__payload_sender_write(transaction->data + once_size, sender);
    return FL_OK;
}

/* ------------------------------------------------------------------------------------------------ reading */

struct number {
    uint32_t value;
    uint32_t size; /* Of its bytes; 0: there is no number, or it is not in its shortest form. */
};

/* It takes no pointers, so that its callers can keep their position in registers. */
static __attribute__((noinline)) struct number read_long_number(struct fl__bytes bytes)
{
    uint64_t value = 0;
    for (uint32_t k = 0; k < NUMBER_SIZE_MAX && k < bytes.size; k++) {
        unsigned char byte = (unsigned char)bytes.data[k];
        value |= (uint64_t)(byte & 0x7f) << 7 * k;
        if (byte & 0x80)
            continue;
        if (value > UINT32_MAX || (byte == 0 && k > 0))
            break;
        return (struct number){(uint32_t)value, k + 1};
    }
    return (struct number){0};
}

/* Reads a number from the front of *rest. False: there is none, or not in its shortest form. */
static inline bool take_number(struct fl__bytes *rest, uint32_t *number)
{
    const unsigned char *bytes = (const unsigned char *)rest->data;
    size_t size;
    if (rest->size >= 1 && bytes[0] < 0x80) {
        *number = bytes[0];
        size = 1;
    } else if (rest->size >= 2 && bytes[1] > 0 && bytes[1] < 0x80) {
        *number = (bytes[0] & 0x7fu) | (uint32_t)bytes[1] << 7;
        size = 2;
    } else {
        const struct number read = read_long_number(*rest);
        *number = read.value;
        size = read.size;
        if (size == 0)
            return false;
    }
    rest->data += size;
    rest->size -= size;
    return true;
}

static bool take_bytes(struct fl__bytes *rest, size_t size, struct fl__bytes *bytes)
{
    if (size > rest->size)
        return false;
    *bytes = (struct fl__bytes){rest->data, size};
    rest->data += size;
    rest->size -= size;
    return true;
}

static inline bool take_arg(struct fl__bytes *rest, struct fl__bytes *arg)
{
    uint32_t size;
    return take_number(rest, &size) && take_bytes(rest, size, arg);
}

/* Reads the number of arguments of a call. An argument takes a byte at least, so a number that is too large
 * for what follows is refused before anything is done with it. */
static inline bool take_arg_count(struct fl__bytes *rest, uint32_t *arg_count)
{
    return take_number(rest, arg_count) && *arg_count <= FL__ARGS_MAX && *arg_count <= rest->size;
}

static inline bool skip_call(struct fl__bytes *rest, bool may_be_hole)
{
    uint32_t arg_count;
    struct fl__bytes arg;
    if (!take_arg_count(rest, &arg_count) || (arg_count == 0 && !may_be_hole))
        return false;
    for (; arg_count > 0; arg_count--) {
        if (!take_arg(rest, &arg))
            return false;
    }
    return true;
}

static bool take_fixed(struct fl__bytes *rest, int size, uint64_t *value)
{
    struct fl__bytes bytes;
    if (!take_bytes(rest, (size_t)size, &bytes))
        return false;
    *value = 0;
    for (int k = 0; k < size; k++)
        *value |= (uint64_t)(unsigned char)bytes.data[k] << 8 * k;
    return true;
}

static bool take_condition(struct fl__bytes *rest, struct fl__bytes *key, uint64_t *revision)
{
    return take_arg(rest, key) && key->size <= FL__KEY_SIZE_MAX && take_fixed(rest, REVISION_SIZE, revision);
}

/* What stands before the conditions and the calls. */
struct header {
    enum fl__payload_kind kind;
    struct fl__once once;
    struct fl__sender sender;
    uint64_t calls, conditions;
};

static bool take_kind(struct fl__bytes *rest, enum fl__payload_kind *kind)
{
    struct fl__bytes bytes;
    if (!take_bytes(rest, HEADER_SIZE, &bytes) || bytes.data[0] != VERSION)
        return false;
    *kind = (enum fl__payload_kind)(unsigned char)bytes.data[1];
    return true;
}

static bool take_once(struct fl__bytes *rest, struct fl__once *once)
{
    return take_arg(rest, &once->token) && once->token.size > 0 && once->token.size <= FL__TOKEN_SIZE_MAX &&
           take_fixed(rest, LASTS_SIZE, &once->lasts_ms);
}

static bool take_sender(struct fl__bytes *rest, struct fl__sender *sender)
{
    return take_arg(rest, &sender->name) && take_fixed(rest, BORN_SIZE, &sender->born) && sender->born > 0;
}

static bool take_base(struct fl__bytes *rest, struct fl__sender *sender)
{
    uint64_t number;
    const bool is_whole = take_fixed(rest, 1, &number) && number > 0 && number < FL__DATABASE_COUNT;
    sender->database = is_whole ? (uint32_t)number : 0;
    return is_whole;
}

static bool take_header(struct fl__bytes *rest, struct header *header)
{
    *header = (struct header){0};
    if (!take_kind(rest, &header->kind))
        return false;
    if (header->kind == FL__PAYLOAD_ONCE &&
        !(take_once(rest, &header->once) && take_kind(rest, &header->kind)))
        return false;
    if (header->kind == FL__PAYLOAD_USER &&
        !(take_sender(rest, &header->sender) && take_kind(rest, &header->kind)))
        return false;
    header->sender.is_scarce = header->kind == FL__PAYLOAD_SCARCE;
    if (header->sender.is_scarce && !take_kind(rest, &header->kind))
        return false;
    uint64_t *room = &header->sender.room;
    if (header->kind == FL__PAYLOAD_ROOM &&
        !(take_fixed(rest, sizeof *room, room) && *room > 0 && take_kind(rest, &header->kind)))
        return false;
    if (header->kind == FL__PAYLOAD_BASE &&
        !(take_base(rest, &header->sender) && take_kind(rest, &header->kind)))
        return false;
    switch (header->kind) {
    case FL__PAYLOAD_TICK:
        return !fl__once_is_set(&header->once) && header->sender.born == 0 && !header->sender.is_scarce &&
               header->sender.room == 0 && header->sender.database == 0;
    case FL__PAYLOAD_COMMAND:
        header->calls = 1;
        return true;
    case FL__PAYLOAD_TRANSACTION:
        return take_fixed(rest, COUNT_SIZE, &header->calls);
    case FL__PAYLOAD_GUARDED:
        return take_fixed(rest, COUNT_SIZE, &header->calls) &&
               take_fixed(rest, COUNT_SIZE, &header->conditions) && header->conditions > 0;
    case FL__PAYLOAD_ONCE: /* Within another one, or of a user. */
    case FL__PAYLOAD_USER:
    case FL__PAYLOAD_SCARCE:
    case FL__PAYLOAD_SERVED:
    case FL__PAYLOAD_BASE:
    case FL__PAYLOAD_ROOM:
        break;
    }
    return false;
}

/* Nearly all data is one command with nothing before it, and is read without a header. */
static inline bool take_bare(struct fl__bytes *rest)
{
    if (rest->size < HEADER_SIZE || rest->data[0] != VERSION || rest->data[1] != FL__PAYLOAD_COMMAND)
        return false;
    *rest = (struct fl__bytes){rest->data + HEADER_SIZE, rest->size - HEADER_SIZE};
    return true;
}

/* Behind those who wait. */
static int check(struct fl__bytes data)
{
    struct header header;
    struct fl__bytes key;
    uint64_t revision;
    if (!take_header(&data, &header))
        return FL_EMESSAGE;
    for (; header.conditions > 0; header.conditions--) {
        if (!take_condition(&data, &key, &revision))
            return FL_EMESSAGE;
    }
    for (; header.calls > 0; header.calls--) {
        if (!skip_call(&data, header.kind != FL__PAYLOAD_COMMAND))
            return FL_EMESSAGE;
    }
    return data.size == 0 ? FL_OK : FL_EMESSAGE;
}

/* What somebody waits for is one command, and may be of a user. */
static bool is_waited(struct fl__bytes data)
{
    struct header header;
    return check(data) == FL_OK && take_header(&data, &header) && header.kind == FL__PAYLOAD_COMMAND &&
           !fl__once_is_set(&header.once) && !header.sender.is_scarce && header.sender.room == 0;
}

int fl__payload_check(struct fl__bytes data)
{
    struct fl__served served;
    struct fl__served_client waiter;
    if (take_bare(&data))
        return skip_call(&data, false) && data.size == 0 ? FL_OK : FL_EMESSAGE;
    if (!fl__served_take(&data, &served))
        return FL_EMESSAGE;
    while (fl__served_next(&served.waiters, &waiter)) {
        if (!is_waited(waiter.data))
            return FL_EMESSAGE;
    }
    return check(data);
}

/* What stands before the call of one command. False: it is something else. */
static bool take_command_header(struct fl__bytes *rest, uint32_t *database)
{
    struct header header;
    struct fl__served served;
    if (!fl__served_take(rest, &served) || !take_header(rest, &header))
        return false;
    *database = header.sender.database;
    return header.kind == FL__PAYLOAD_COMMAND;
}

struct fl__bytes fl__payload_key(struct fl__bytes data, uint32_t *database)
{
    struct fl__bytes name, key;
    uint32_t arg_count;
    *database = 0;
    bool has_key = (take_bare(&data) || take_command_header(&data, database)) &&
                   take_arg_count(&data, &arg_count) && arg_count > 1 && take_arg(&data, &name) &&
                   take_arg(&data, &key);
    return has_key ? key : (struct fl__bytes){0};
}

static void open_behind(struct fl__payload_reader *reader, const struct header *header, struct fl__bytes rest)
{
    reader->kind = header->kind;
    reader->once = header->once;
    reader->sender = header->sender;
    reader->left = (uint32_t)header->calls;
    reader->conditions_left = (uint32_t)header->conditions;
    reader->rest = rest;
}

void fl__payload_open(struct fl__payload_reader *reader, struct fl__bytes data)
{
    static const struct header bare = {.kind = FL__PAYLOAD_COMMAND, .calls = 1};
    struct header header;
    if (take_bare(&data)) {
        reader->served = (struct fl__served){0};
        open_behind(reader, &bare, data);
        return;
    }
    bool whole = fl__served_take(&data, &reader->served) && take_header(&data, &header);
    fl_assert(whole);
    open_behind(reader, &header, data);
}

void fl__payload_next_condition(struct fl__payload_reader *reader, struct fl__bytes *key, uint64_t *revision)
{
    bool whole = reader->conditions_left > 0 && take_condition(&reader->rest, key, revision);
    fl_assert(whole);
    reader->conditions_left--;
}

int fl__payload_next(struct fl__payload_reader *reader)
{
    struct fl__bytes rest = reader->rest;
    uint32_t arg_count;
    bool whole = reader->conditions_left == 0 && reader->left > 0 && take_arg_count(&rest, &arg_count);
    fl_assert(whole);
    if (arg_count > reader->capacity) {
        uint32_t capacity = arg_count < 16 ? 16 : arg_count;
        struct fl__bytes *list = realloc(reader->list, capacity * sizeof *list);
        if (list == NULL)
            return FL_ENOMEM;
        reader->list = list;
        reader->capacity = capacity;
    }
    for (uint32_t k = 0; k < arg_count; k++) {
        whole = take_arg(&rest, &reader->list[k]);
        fl_assert(whole);
    }
    reader->args = reader->list;
    reader->arg_count = arg_count;
    reader->rest = rest;
    reader->left--;
    return FL_OK;
}

void fl__payload_release(struct fl__payload_reader *reader)
{
    free(reader->list);
    *reader = (struct fl__payload_reader){0};
}

/* --------------------------------------------------------------------------------------------- for people */

/* Text in pieces, none of which is shown in part; what follows one that has no room is left out. */
struct text {
    char *data;
    size_t size, size_max;
    size_t dots_at; /* Where DOTS would still have room, between two pieces. */
    bool is_cut;
    /* If this is set, the pieces are searched and not stored, and `is_cut` says that the text was found. So a
     * search sees what a description may show, and no secret. */
    struct fl__search *search;
};

static void add_piece(struct text *text, struct fl__bytes piece)
{
    if (text->search != NULL) {
        fl__search_add(text->search, piece);
        text->is_cut = text->search->is_found;
        return;
    }
    text->is_cut = text->is_cut || piece.size > text->size_max - text->size;
    if (text->is_cut || piece.size == 0)
        return;
    memcpy(text->data + text->size, piece.data, piece.size);
    text->size += piece.size;
    if (text->size + strlen(DOTS) <= text->size_max)
        text->dots_at = text->size;
}

static void add_text(struct text *text, const char *piece)
{
    add_piece(text, fl__bytes_of(piece));
}

static bool is_plain(struct fl__bytes arg)
{
    for (size_t k = 0; k < arg.size; k++) {
        if (arg.data[k] <= ' ' || arg.data[k] > '~' || arg.data[k] == '"' || arg.data[k] == '\\' ||
            arg.data[k] == ';')
            return false;
    }
    return arg.size > 0;
}

/* The character of that size; 0: a byte that is none. */
static void add_character(struct text *text, const char *data, size_t size)
{
    if (size == 0)
        add_text(text, FL__ESCAPED(*data, ""));
    else if (*data == '"' || *data == '\\')
        add_text(text, (char[]){'\\', *data, '\0'});
    else
        add_piece(text, (struct fl__bytes){data, size});
}

static void add_arg(struct text *text, struct fl__bytes arg)
{
    if (text->search != NULL) {
        add_piece(text, arg);
        return;
    }
    size_t size_max = arg.size < SHOWN_SIZE_MAX ? arg.size : SHOWN_SIZE_MAX, shown = 0;
    bool quoted = !is_plain((struct fl__bytes){arg.data, size_max});
    add_text(text, quoted ? "\"" : "");
    while (shown < size_max) {
        size_t size = fl__utf8_size((struct fl__bytes){arg.data + shown, arg.size - shown});
        if (size > size_max - shown)
            break;
        add_character(text, arg.data + shown, size);
        shown += size > 0 ? size : 1;
    }
    add_text(text, quoted ? "\"" : "");
    if (shown < arg.size)
        add_text(text, DOTS);
}

static void add_call(struct text *text, struct fl__bytes *rest)
{
    uint32_t arg_count = 0;
    bool whole = take_arg_count(rest, &arg_count);
    if (arg_count == 0)
        add_text(text, "(answered by the node)");
    bool is_acl = false, has_hashes = false;
    for (uint32_t k = 0; k < arg_count && whole && !text->is_cut; k++) {
        struct fl__bytes arg = {0};
        whole = take_arg(rest, &arg);
        is_acl = is_acl || (k == 0 && fl__bytes_is(arg, "acl"));
        has_hashes = has_hashes || (k == 1 && is_acl && fl__bytes_is(arg, "setuser"));
        if (k > 0)
            add_text(text, " ");
        if (k > 2 && has_hashes && arg.size > 0 && (*arg.data == '#' || *arg.data == '!'))
            add_text(text,
                     *arg.data == '#' ? "#" DOTS : "!" DOTS); /* Weak passwords can be found by these. */
        else
            add_arg(text, arg);
    }
}

/* "WATCH a@17 b@0; ": keys, and the revisions that they are to have; "3:a@17" for one of database 3. */
static void add_conditions(struct text *text, struct fl__bytes *rest, uint64_t count)
{
    for (uint64_t k = 0; k < count; k++) {
        struct fl__bytes key = {0};
        uint64_t note = 0;
        char number[32];
        bool whole = take_condition(rest, &key, &note);
        const unsigned database = (unsigned)(note >> FL__CONDITION_BASE_AT);
        fl_assert(whole);
        add_text(text, k == 0 ? "WATCH " : " ");
        snprintf(number, sizeof number, "%u:", database);
        add_text(text, database > 0 ? number : "");
        add_arg(text, key);
        snprintf(number, sizeof number, "@%llu",
                 (unsigned long long)(note & ((UINT64_C(1) << FL__CONDITION_BASE_AT) - 1)));
        add_text(text, number);
    }
    if (count > 0)
        add_text(text, "; ");
}

/* "SERVES BLPOP queue 0; BRPOP queue 5" */
static void add_waiters(struct text *text, struct fl__bytes waiters, bool is_alone)
{
    struct fl__served_client waiter;
    struct header header;
    const char *before = is_alone ? "SERVES " : "; SERVES ";
    for (; fl__served_next(&waiters, &waiter) && !text->is_cut; before = "; ") {
        add_text(text, before);
        bool whole = take_header(&waiter.data, &header);
        fl_assert(whole);
        add_call(text, &waiter.data);
    }
}

/* "(evict 12 keys)"; "(options of a node) CONFIG SET ...". False: the data is no entry of upkeep. */
static bool describe_upkeep(struct text *text, struct fl__bytes data)
{
    struct fl__eviction_entry eviction;
    struct fl__bytes call;
    bool are_options;
    if (fl__upkeep_read_eviction(data, &eviction)) {
        char words[32];
        snprintf(words, sizeof words, "(evict %u key%s)", eviction.count, eviction.count == 1 ? "" : "s");
        add_text(text, words);
        return true;
    }
    if (!fl__upkeep_read_settings(data, &are_options, &call) || fl__payload_check(call) != FL_OK ||
        !take_bare(&call))
        return false;
    add_text(text, are_options ? "(options of a node) " : "(from a node) ");
    add_call(text, &call);
    return true;
}

static void describe(struct text *text, struct fl__bytes data)
{
    struct header header;
    struct fl__served served;
    if (describe_upkeep(text, data))
        return;
    if (fl__payload_check(data) != FL_OK || !fl__served_take(&data, &served) ||
        !take_header(&data, &header)) {
        if (text->search != NULL)
            text->search->is_undecodable = true;
        else
            add_text(text, "(damaged)");
        return;
    }
    const bool is_tick = header.kind == FL__PAYLOAD_TICK;
    if (is_tick && served.waiters.size == 0)
        add_text(text, "(tick)");
    if (served.is_back)
        add_text(text, "BACK ");
    if (fl__once_is_set(&header.once)) {
        add_text(text, "ONCE ");
        add_arg(text, header.once.token);
        add_text(text, "; ");
    }
    if (header.sender.born > 0) {
        add_text(text, "USER ");
        add_arg(text, header.sender.name);
        add_text(text, "; ");
    }
    if (header.sender.database > 0) {
        char number[16];
        snprintf(number, sizeof number, "DB %u; ", (unsigned)header.sender.database);
        add_text(text, number);
    }
    add_conditions(text, &data, header.conditions);
    if (header.kind == FL__PAYLOAD_TRANSACTION || header.kind == FL__PAYLOAD_GUARDED)
        add_text(text, header.calls == 0 ? "MULTI" : "MULTI; ");
    for (uint64_t k = 0; k < header.calls && !text->is_cut; k++) {
        if (k > 0)
            add_text(text, "; ");
        add_call(text, &data);
    }
    add_waiters(text, served.waiters, is_tick);
}

void fl__payload_describe(struct fl__bytes data, char *out, size_t out_size)
{
    if (out_size == 0)
        return;
    struct text text = {.data = out, .size_max = out_size - 1};
    describe(&text, data);
    if (text.is_cut && text.size_max >= strlen(DOTS)) {
        text.size = text.dots_at;
        text.is_cut = false;
        add_text(&text, DOTS);
    }
    out[text.size] = '\0';
}

bool fl__payload_search(struct fl__bytes data, struct fl__search *search)
{
    struct text text = {.search = search};
    fl__search_restart(search);
    describe(&text, data);
    return search->is_found;
}
