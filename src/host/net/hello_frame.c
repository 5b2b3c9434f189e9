/* hello_frame.c - the greeting between peers. frame.c specifies the header, the numbers and the texts.
 *
 * HELLO opens a connection: the dialler's first, then the other's.
 *     0  8  "FAIRLEAD"
 *     8  2  lowest protocol
 *    10  2  highest protocol
 *    12  4  flags: 1 founded, 2 only asks who is there, 4 its directory is unused, 8 it only joins,
 *           16 it knows no leader, 32 its state machine keeps its state on disk,
 *           64 it has had a leader while a successor of its cluster ran,
 *           128 it asks to be added, 256 as a learner, 512 the fields for a joining node follow,
 *           1024 it was restored or recovered, and has not served yet, 2048 a script hash follows,
 *           4096 it is a witness;
 *           from protocol 10 on: 8192 a login follows, 16384 it asks to replace no member,
 *           32768 a member's name follows
 *    16 16  cluster id
 *    32  8  incarnation
 *    40  8  boot nonce
 *    48  8  term
 *    56  -  text: the sender's name
 *     -  -  text: whom it believes to reach; empty if it did not dial
 *     -  -  text: its address for clients; may be empty
 *     -  2  the highest level that it knows (level.c)
 *     -  -  text: the address of its peer port
 *     -  8  of the members that it works with: the entry's term,
 *     -  8  and its index; both 0: it knows none
 *     -  8  the lineage in that entry
 *     -  8  the incarnation that it believes to reach; 0: it knows none
 *     -  8  its pass, for members alone; 0 or absent if it has none
 *     -  2  its peer port if it listens on all addresses, else 0
 *     -  -  text: the receiver's IP address, as the sender sees it; may be empty
 *     -  8  a hash of the members with which it would bootstrap; 0 or absent if it would not
 *     -  -  text: its application's name; absent if it has none
 *     -  1  enum fl__join_state; with what follows, only with flag 512
 *     -  2  the result of the request to join, negated
 *     -  1  enum fl_change_refusal
 *     -  1  the number of the cluster's ancestors, then 16 for the id of each
 *     -  4  a server's script hash; only with flag 2048
 *     -  -  text: the SHA-256 of a joining server's password in hexadecimal, or empty; only with flag 8192
 *     -  -  text: the member that the refusal of a request to join is about; only with flag 32768
 *
 * Empty fields at the end are left out. The decoder also reads the shorter greetings of all older versions,
 * so that those get a refusal with a reason, and a restored node sees that their cluster still runs. */
#include "host/net/frame.h"

#include "host/common/options.h"

#include <string.h>

#define MAGIC "FAIRLEAD"
#define MAGIC_SIZE 8
#define TEXT_HEAD_SIZE 2
#define HELLO_FOUNDED 1u
#define HELLO_QUESTION 2u
#define HELLO_UNUSED 4u
#define HELLO_ONLY_JOINS 8u
#define HELLO_LEADERLESS 16u
#define HELLO_ON_DISK 32u
#define HELLO_BESIDE_SUCCESSOR 64u
#define HELLO_ASKS_TO_JOIN 128u
#define HELLO_AS_LEARNER 256u
#define HELLO_FOR_JOINER 512u
#define HELLO_NEWLY_RESTORED 1024u
#define HELLO_SCRIPT_HASH 2048u
#define HELLO_WITNESS 4096u
#define HELLO_LOGIN 8192u
#define HELLO_ONLY_ADDS 16384u
#define HELLO_NAMES_MEMBER 32768u

bool fl__hello_shares_protocol(const struct fl__hello *hello)
{
    return hello->protocol_max >= FL__PROTOCOL_MIN && hello->protocol_min <= FL__PROTOCOL_MAX;
}

static size_t size_after_ancestors(const struct fl__hello *hello)
{
    const size_t script_hash = hello->script_hash != 0 ? 4 : 0;
    const size_t login = hello->login.is_shown ? TEXT_HEAD_SIZE + strlen(hello->login.hash) : 0;
    const size_t member = hello->join.member[0] != '\0' ? TEXT_HEAD_SIZE + strlen(hello->join.member) : 0;
    return script_hash + login + member;
}

/* All ancestors fit unless the names and addresses have more than 300 bytes. Seven always do. */
static void put_for_joiner(struct fl__buffer *out, size_t begin, const struct fl__hello *hello)
{
    const struct fl_ancestry *ancestry = &hello->ancestry;
    fl__buffer_number(out, hello->join.state, 1);
    fl__buffer_number(out, (uint64_t)-hello->join.result, 2);
    fl__buffer_number(out, hello->join.why, 1);
    const size_t used = out->size - begin + 1 + size_after_ancestors(hello);
    const size_t room = used < FL__GREETING_SIZE_MAX ? (FL__GREETING_SIZE_MAX - used) / 16 : 0;
    const size_t count = ancestry->count < room ? ancestry->count : room;
    fl__buffer_number(out, count, 1);
    for (size_t k = 0; k < count; k++)
        fl__buffer_put(out, ancestry->cluster_ids[k == 0 ? 0 : ancestry->count - count + k], 16);
}

static int get_for_joiner(struct fl__cursor *cursor, struct fl__hello *out)
{
    const uint64_t state = fl__cursor_number(cursor, 1);
    out->join.result = -(int)fl__cursor_number(cursor, 2);
    out->join.why = (enum fl_change_refusal)fl__cursor_number(cursor, 1);
    const size_t count = (size_t)fl__cursor_number(cursor, 1);
    const uint8_t *ids = fl__cursor_bytes(cursor, count * 16);
    if (state > FL__JOIN_FORBIDDEN || count > FL_ANCESTORS_MAX || !ids)
        return FL_EMESSAGE;
    out->join.state = (enum fl__join_state)state;
    out->ancestry.count = (uint32_t)count;
    memcpy(out->ancestry.cluster_ids, ids, count * 16);
    return FL_OK;
}

void fl__frame_put_hello(struct fl__buffer *out, const struct fl__hello *hello)
{
    const bool is_for_joiner = hello->join.state != FL__JOIN_IGNORED || hello->ancestry.count > 0;
    const bool has_script_hash = hello->script_hash != 0;
    const bool has_login = hello->login.is_shown;
    const bool names_member = is_for_joiner && hello->join.member[0] != '\0';
    size_t begin = fl__frame_begin(out, FL__FRAME_HELLO);
    fl__buffer_put(out, MAGIC, MAGIC_SIZE);
    fl__buffer_number(out, hello->protocol_min, 2);
    fl__buffer_number(out, hello->protocol_max, 2);
    fl__buffer_number(
        out,
        hello->founded * HELLO_FOUNDED + hello->is_question * HELLO_QUESTION +
            hello->is_unused * HELLO_UNUSED + hello->only_joins * HELLO_ONLY_JOINS +
            hello->is_leaderless * HELLO_LEADERLESS + hello->is_on_disk * HELLO_ON_DISK +
            hello->has_served_beside_successor * HELLO_BESIDE_SUCCESSOR +
            hello->asks_to_join * HELLO_ASKS_TO_JOIN + hello->joins_as_learner * HELLO_AS_LEARNER +
            is_for_joiner * HELLO_FOR_JOINER + hello->is_newly_restored * HELLO_NEWLY_RESTORED +
            has_script_hash * HELLO_SCRIPT_HASH + hello->is_witness * HELLO_WITNESS +
            has_login * HELLO_LOGIN + hello->only_adds * HELLO_ONLY_ADDS + names_member * HELLO_NAMES_MEMBER,
        4);
    fl__buffer_put(out, hello->cluster_id, sizeof hello->cluster_id);
    fl__buffer_number(out, hello->incarnation, 8);
    fl__buffer_number(out, hello->boot, 8);
    fl__buffer_number(out, hello->term, 8);
    fl__buffer_text(out, hello->name);
    fl__buffer_text(out, hello->target);
    fl__buffer_text(out, hello->client);
    fl__buffer_number(out, hello->level, 2);
    fl__buffer_text(out, hello->address);
    fl__buffer_number(out, hello->edition.term, 8);
    fl__buffer_number(out, hello->edition.index, 8);
    fl__buffer_number(out, hello->edition.lineage, 8);
    fl__buffer_number(out, hello->target_id, 8);
    const bool has_name = hello->application[0] != '\0' || is_for_joiner || has_script_hash || has_login;
    const bool has_hash = hello->list_hash != 0 || has_name;
    const bool has_places = hello->any_port != 0 || hello->seen_host[0] != '\0' || has_hash;
    if (hello->pass != 0 || has_places)
        fl__buffer_number(out, hello->pass, 8);
    if (has_places) {
        fl__buffer_number(out, hello->any_port, 2);
        fl__buffer_text(out, hello->seen_host);
    }
    if (has_hash)
        fl__buffer_number(out, hello->list_hash, 8);
    if (has_name)
        fl__buffer_text(out, hello->application);
    if (is_for_joiner)
        put_for_joiner(out, begin, hello);
    if (has_script_hash)
        fl__buffer_number(out, hello->script_hash, 4);
    if (has_login)
        fl__buffer_text(out, hello->login.hash);
    if (names_member)
        fl__buffer_text(out, hello->join.member);
    (void)fl__frame_end(out, begin, 0);
}

int fl__frame_get_hello(const struct fl__frame *frame, struct fl__hello *out)
{
    *out = (struct fl__hello){0};
    struct fl__cursor cursor = fl__cursor_of(frame->meta, frame->meta_size);
    const uint8_t *magic = fl__cursor_bytes(&cursor, MAGIC_SIZE);
    if (frame->kind != FL__FRAME_HELLO || !magic || memcmp(magic, MAGIC, MAGIC_SIZE) != 0)
        return FL_EMESSAGE;
    out->protocol_min = (uint16_t)fl__cursor_number(&cursor, 2);
    out->protocol_max = (uint16_t)fl__cursor_number(&cursor, 2);
    uint64_t flags = fl__cursor_number(&cursor, 4);
    out->founded = flags & HELLO_FOUNDED;
    out->is_question = flags & HELLO_QUESTION;
    out->is_unused = flags & HELLO_UNUSED;
    out->only_joins = flags & HELLO_ONLY_JOINS;
    out->is_leaderless = flags & HELLO_LEADERLESS;
    out->is_on_disk = flags & HELLO_ON_DISK;
    out->has_served_beside_successor = flags & HELLO_BESIDE_SUCCESSOR;
    out->asks_to_join = flags & HELLO_ASKS_TO_JOIN;
    out->joins_as_learner = flags & HELLO_AS_LEARNER;
    out->is_witness = flags & HELLO_WITNESS;
    out->is_newly_restored = flags & HELLO_NEWLY_RESTORED;
    out->only_adds = flags & HELLO_ONLY_ADDS;
    out->login.is_shown = flags & HELLO_LOGIN;
    const uint8_t *cluster_id = fl__cursor_bytes(&cursor, sizeof out->cluster_id);
    if (cluster_id)
        memcpy(out->cluster_id, cluster_id, sizeof out->cluster_id);
    out->incarnation = fl__cursor_number(&cursor, 8);
    out->boot = fl__cursor_number(&cursor, 8);
    out->term = fl__cursor_number(&cursor, 8);
    fl__cursor_text(&cursor, out->name, sizeof out->name);
    fl__cursor_text(&cursor, out->target, sizeof out->target);
    fl__cursor_text(&cursor, out->client, sizeof out->client);
    out->level = cursor.left > 0 ? (uint32_t)fl__cursor_number(&cursor, 2) : FL__LEVEL_FIRST;
    if (cursor.left > 0) {
        fl__cursor_text(&cursor, out->address, sizeof out->address);
        out->edition.term = fl__cursor_number(&cursor, 8);
        out->edition.index = fl__cursor_number(&cursor, 8);
        out->edition.lineage = fl__cursor_number(&cursor, 8);
        out->target_id = fl__cursor_number(&cursor, 8);
    }
    if (cursor.left > 0)
        out->pass = fl__cursor_number(&cursor, 8);
    if (cursor.left > 0) {
        out->any_port = (uint16_t)fl__cursor_number(&cursor, 2);
        fl__cursor_text(&cursor, out->seen_host, sizeof out->seen_host);
    }
    if (cursor.left >= 8) {
        out->list_hash = fl__cursor_number(&cursor, 8);
        if (cursor.left > 0)
            fl__cursor_text(&cursor, out->application, sizeof out->application);
    }
    if (flags & HELLO_FOR_JOINER && get_for_joiner(&cursor, out) != FL_OK)
        return FL_EMESSAGE;
    if (flags & HELLO_SCRIPT_HASH)
        out->script_hash = (uint32_t)fl__cursor_number(&cursor, 4);
    if (out->login.is_shown)
        fl__cursor_text(&cursor, out->login.hash, sizeof out->login.hash);
    if (out->login.hash[0] != '\0' && strspn(out->login.hash, "0123456789abcdef") != FL__JOIN_HASH_SIZE)
        return FL_EMESSAGE;
    if (flags & HELLO_FOR_JOINER && flags & HELLO_NAMES_MEMBER)
        fl__cursor_text(&cursor, out->join.member, sizeof out->join.member);
    /* Later versions may say more behind this. */
    return cursor.failed || out->protocol_min > out->protocol_max ? FL_EMESSAGE : FL_OK;
}
