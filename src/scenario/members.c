/* members.c - configurations: who takes part at the start, and what the entries say that change it.
 *
 * An entry has no payload but a number, so the lists stand here, numbered: 0 is that of the founders. */
#include "scenario_internal.h"

static const char *const kinds[] = {
    [FL_VOTER] = "voter",     [FL_LEARNER] = "learner", [FL_JOINING] = "joining",
    [FL_LEAVING] = "leaving", [FL_WORLD_GONE] = "gone",
};

const struct fl_world_roster *fl__roster(const struct fl_world *world, uint32_t number)
{
    return number == 0 ? &world->founders : &world->rosters[number - 1];
}

uint32_t fl__roster_of(const struct fl_world *world, const struct fl_world_entry *entry)
{
    return entry->value == 0 ? 0 : world->proposals[entry->value - 1].roster;
}

uint32_t fl__roster_at(const struct fl_world *world, const struct fl_world_log *log, fl_index index)
{
    bool is_there = index > 0 && index <= log->last; /* Where memory has ended, a log lacks entries. */
    return is_there ? fl__roster_of(world, &log->entries[index - 1]) : 0;
}

static struct fl_members members_at(const struct fl_world *world, uint32_t n, const struct fl_world_log *log,
                                    fl_index index)
{
    const struct fl_world_roster *roster = fl__roster(world, fl__roster_at(world, log, index));
    if (index == 0 && world->nodes[n].kind == FL_WORLD_OUTSIDE)
        return (struct fl_members){0};
    return (struct fl_members){.index = index, .count = roster->count, .list = roster->list};
}

struct fl_members fl__members_newest(const struct fl_world *world, uint32_t n, const struct fl_world_log *log,
                                     fl_index last)
{
    while (last > 0 && log->entries[last - 1].kind != FL_ENTRY_CONFIGURATION)
        last--;
    return members_at(world, n, log, last);
}

bool fl__members_is_hidden(const struct fl_world_node *node, fl_index index)
{
    return index > 0 && index == node->unread && index == node->kept.damaged;
}

struct fl_members fl__members_known(const struct fl_world *world, uint32_t n, fl_index last)
{
    const struct fl_world_node *node = &world->nodes[n];
    const struct fl_members newest = fl__members_newest(world, n, &node->log, last);
    if (!fl__members_is_hidden(node, newest.index))
        return newest;
    return fl__members_newest(world, n, &node->log, newest.index - 1);
}

struct fl_members fl_world_members(const struct fl_world *world, uint32_t n)
{
    const struct fl_world_node *node = &world->nodes[n];
    if (!node->is_alive)
        return fl__members_newest(world, n, &node->disk.log, node->disk.log.last);
    return members_at(world, n, &node->log, fl_world_status(world, n).members.index);
}

enum fl_member_kind fl_world_kind(const struct fl_members *members, uint32_t member)
{
    for (uint32_t k = 0; k < members->count; k++)
        if (members->list[k].id == member)
            return members->list[k].kind;
    return FL_WORLD_OUTSIDE;
}

bool fl__members_has(const struct fl_world *world, uint32_t n)
{
    int leader = fl_world_leader(world);
    const struct fl_members members = fl_world_members(world, leader < 0 ? n : (uint32_t)leader);
    return fl_world_kind(&members, n) != FL_WORLD_OUTSIDE;
}

void fl__members_begin(struct fl_world *world)
{
    for (uint32_t n = 0; n < world->count && world->founders.count < world->count; n++) {
        struct fl_world_log *log = &world->nodes[n].disk.log;
        fl_index last = log->last;
        log->last = 0;
        for (fl_index index = 1; index <= last; index++)
            fl__chain_append(world, log, log->entries[index - 1].term,
                             index == 1 ? FL_ENTRY_CONFIGURATION : FL_ENTRY_COMMAND, 0);
    }
}

static bool have_majorities(const struct fl_world_roster *roster, uint32_t nodes)
{
    uint64_t are_in[FL_WORLD_NODES_MAX];
    for (uint32_t k = 0; k < roster->count; k++)
        are_in[k] = nodes >> roster->list[k].id & 1;
    return fl_members_agree(&(struct fl_members){.count = roster->count, .list = roster->list}, are_in) > 0;
}

/* Those of this log. *newest rises to its last one that is committed, which *number says. */
static bool may_elect(const struct fl_world *world, const struct fl_world_log *log, uint32_t nodes,
                      fl_index *newest, uint32_t *number)
{
    const struct fl_judge *judge = &world->judge;
    for (fl_index index = log->last; index > *newest; index--) {
        const struct fl_world_entry *entry = &log->entries[index - 1];
        if (entry->kind != FL_ENTRY_CONFIGURATION)
            continue;
        uint32_t roster = fl__roster_of(world, entry);
        if (index > judge->committed && !have_majorities(fl__roster(world, roster), nodes))
            return false;
        if (index > judge->committed || judge->commits[index - 1].chain != entry->chain)
            continue;
        *newest = index;
        *number = roster;
    }
    return true;
}

bool fl_world_may_elect(const struct fl_world *world, uint32_t nodes)
{
    fl_index newest = 0;
    uint32_t number = 0;
    for (uint32_t n = 0; n < world->count; n++)
        if (!may_elect(world, &world->nodes[n].log, nodes, &newest, &number) ||
            !may_elect(world, &world->nodes[n].disk.log, nodes, &newest, &number))
            return false;
    return have_majorities(fl__roster(world, number), nodes);
}

/* ------------------------------------------------------------------------------------------------ changes */

uint32_t fl__roster_add(struct fl_world *world, uint32_t n, uint64_t becomes)
{
    world->rosters = fl__world_grow(world, world->rosters, world->roster_count, &world->roster_capacity,
                                    (size_t)world->roster_count + 1, sizeof *world->rosters);
    if (world->error != FL_OK)
        return 0;
    const struct fl_members now = fl_world_members(world, n);
    struct fl_world_roster next = {0};
    for (uint32_t k = 0; k < now.count; k++) {
        uint32_t kind = becomes >> 4 * now.list[k].id & 15;
        if (kind != FL_WORLD_GONE)
            next.list[next.count++] = (struct fl_member){
                .id = now.list[k].id, .kind = kind ? (enum fl_member_kind)kind : now.list[k].kind};
    }
    for (uint32_t member = 0; member < world->count; member++) {
        uint32_t kind = becomes >> 4 * member & 15;
        if (kind != 0 && kind != FL_WORLD_GONE && !fl_world_kind(&now, member))
            next.list[next.count++] = (struct fl_member){.id = member, .kind = (enum fl_member_kind)kind};
    }
    world->rosters[world->roster_count++] = next;
    return world->roster_count;
}

/* -------------------------------------------------------------------------------------------------- words */

/* voter, learner, joining, leaving, gone; 0: none of these. */
static uint32_t read_kind(struct fl_word word)
{
    for (uint32_t kind = FL_VOTER; kind <= FL_WORLD_GONE; kind++)
        if (fl_word_is(word, kinds[kind]))
            return kind;
    return 0;
}

bool fl__members_read(struct fl_player *player, struct fl__words words, uint64_t *becomes)
{
    *becomes = 0;
    for (uint32_t k = 0; k < words.count; k += 2) {
        uint32_t node, kind = k + 1 < words.count ? read_kind(words.list[k + 1]) : 0;
        if (!fl__player_node(player, words.list[k], &node))
            return false;
        if (kind == 0)
            return fl__player_misunderstand(player, "what {word} becomes is missing, such as voter or gone",
                                            words.list[k]);
        *becomes = (*becomes & ~fl_world_becomes(node, 15)) | fl_world_becomes(node, kind);
    }
    return true;
}

/* An entry that no core has appended: the node's newest configuration, with its learners as voters. Returns
 * the entry's number; 0: no memory. */
static uint32_t forge_proposal(struct fl_world *world, uint32_t n)
{
    const struct fl_members now = fl_world_members(world, n);
    uint64_t becomes = 0;
    for (uint32_t k = 0; k < now.count; k++)
        if (now.list[k].kind == FL_LEARNER)
            becomes |= fl_world_becomes((uint32_t)now.list[k].id, FL_VOTER);
    uint32_t roster = fl__roster_add(world, n, becomes);
    world->proposals =
        fl__world_grow(world, world->proposals, world->proposal_count, &world->proposal_capacity,
                       (size_t)world->proposal_count + 1, sizeof *world->proposals);
    if (world->error != FL_OK)
        return 0;
    world->proposals[world->proposal_count++] = (struct fl_world_proposal){.node = n, .roster = roster};
    return world->proposal_count;
}

/* The core refuses to change voters in one step. This event goes around the core, and edits disks. It leaves
 * out logs that have a change already: a core can take back only its newest configuration. */
bool fl__members_forge(struct fl_player *player, struct fl__words words)
{
    struct fl_world *world = player->world;
    uint32_t set, value = 0;
    if (!fl__events_count_words(player, words, 3, UINT32_MAX) ||
        !fl__player_nodes(player, (struct fl__words){.list = words.list + 2, .count = words.count - 2}, &set))
        return false;
    for (uint32_t n = 0; n < world->count; n++) {
        struct fl_world_node *node = &world->nodes[n];
        struct fl_world_log *log = &node->disk.log;
        if (!(set >> n & 1) || node->is_alive || log->last == 0 || fl_world_members(world, n).index > 1)
            continue;
        if (value == 0 && (value = forge_proposal(world, n)) == 0)
            return true;
        fl__chain_append(world, log, fl__chain_term(log, log->last), FL_ENTRY_CONFIGURATION, value);
        fl__chain_copy(world, &node->log, log);
    }
    return value == 0 || fl__label_write(player, words.list[1], value, 1);
}

bool fl__members_expect(struct fl_player *player, struct fl__words words)
{
    uint32_t member, kind = words.count > 4 ? read_kind(words.list[2]) : 0, set;
    if (kind == 0 || !fl_word_is(words.list[3], "on"))
        return fl__player_misunderstand(player, "member NAME KIND on NAME...", words.list[0]);
    if (!fl__player_node(player, words.list[1], &member) ||
        !fl__player_nodes(player, (struct fl__words){.list = words.list + 4, .count = words.count - 4}, &set))
        return false;
    for (uint32_t n = 0; n < player->world->count; n++) {
        const struct fl_members members = fl_world_members(player->world, n);
        uint32_t is = fl_world_kind(&members, member);
        if ((set >> n & 1) && (is ? is : FL_WORLD_GONE) != kind)
            fl__player_fail(player, "{peer} is not {word} in {node}'s newest configuration",
                            (struct fl__facts){.node = n, .peer = member, .word = words.list[2]});
    }
    return true;
}

bool fl__roster_is_majority(const struct fl_members *members, uint32_t nodes)
{
    uint32_t voters[2] = {0}, found[2] = {0}; /* The old ones, and the new ones. */
    for (uint32_t k = 0; k < members->count; k++) {
        const struct fl_member *member = &members->list[k];
        bool is_old = member->kind == FL_VOTER || member->kind == FL_LEAVING;
        bool is_new = member->kind == FL_VOTER || member->kind == FL_JOINING;
        bool is_found = nodes >> member->id & 1;
        voters[0] += is_old;
        voters[1] += is_new;
        found[0] += is_old && is_found;
        found[1] += is_new && is_found;
    }
    return found[0] > voters[0] / 2 && found[1] > voters[1] / 2;
}
