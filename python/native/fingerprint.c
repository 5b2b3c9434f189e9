/* fingerprint.c - computes a hash of an encoded value that is equal only for equal values.
 *
 * The checksum of encode.c leaves out whatever may differ between healthy members. A fingerprint leaves out
 * only what a deterministic program cannot depend on:
 *
 * - the order of a set's members, and of an object's attributes;
 * - whether two equal immutable values, such as texts, are one object.
 *
 * So values, types, the order of lists and dicts, cycles, and the sharing of mutable objects all count. The
 * input is the encoded bytes, so a fingerprint covers exactly what is stored, and runs no Python.
 *
 * The first pass reduces each part that involves no shared mutable value to a hash. For most states that is
 * the whole work. The other parts become the nodes of a graph, with links to the nodes that they contain.
 *
 * The second pass numbers the nodes breadth-first from the root, and hashes each node with its own number
 * and those of its links. That is a complete description of the graph, whichever order the members of a set
 * are taken in. To get the same order in each process, the pass takes sets last, and sorts their members by a
 * probe: a hash of a member's surroundings. Two equal probes are a tie. After a tie, equal values may have
 * different fingerprints, but different values still do not have equal ones.
 *
 * Fingerprints are stored with checkpoints. If this computation changes, older ones only cease to match. */
#include "value_reader.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

/* A probe follows links to this depth, through nodes with at most this many links. */
#define PROBE_DEPTH 4
#define PROBE_WIDTH 6

#define UNLOCKED_SIZE_MIN ((size_t)1 << 20) /* Larger values are read without the interpreter's lock. */

#define SHORT_REFERENCE_SIZE 3
#define NO_NODE 0
#define LINK_HASH 0x6a09e667f3bcc908u /* Stands for a link in the hash of the node that has the link. */
#define NAN_HASH 0xbb67ae8584caa73bu  /* Processors compute different NaNs. */

/* What the first pass knows of a value that it has read. */
struct part {
    uint64_t hash;   /* Of all but the nodes within the value. */
    uint32_t node;   /* NO_NODE: the hash describes the value completely. */
    bool is_mutable; /* The value or something within it can change, so sharing the value has an effect. */
};

struct link {
    uint64_t key; /* Orders the links of a record or a set. */
    uint32_t node;
};

struct node {
    uint64_t hash;
    uint32_t first_link, link_count;
    uint32_t number;     /* From 1, in the order of the second pass. 0: that pass has not reached the node. */
    uint32_t occurrence; /* From 1, among the objects of the listed classes. 0: the node is none of these. */
    bool is_set;
};

enum progress { UNREAD, BEING_READ, READ };

struct shared_part {
    struct part part;
    enum progress progress;
};

struct link_list {
    struct link *items;
    size_t count, capacity;
};

/* The hashes of the stored names of some classes. */
struct name_list {
    uint64_t *hashes;
    size_t count;
};

struct graph {
    struct fl__value_reader reader;
    struct name_list immutable_classes, listed_classes;
    struct shared_part *shared; /* By their places. */
    struct node *nodes;         /* The first one is unused, because its index is NO_NODE. */
    size_t node_count, node_capacity;
    struct link_list links;      /* Of the complete nodes. */
    struct link_list open_links; /* A stack, with those of the values that are still being read. */
    uint32_t occurrence_count;
    uint32_t *occurrences; /* The second pass lists them here, in the order of the nodes' numbers. */
    uint32_t listed_count;
    int depth;
    bool ignores_dict_order; /* The hash is then no proof, but tells whether two values differ in more. */
    bool has_sets, has_ties, is_out_of_memory;
};

/* What a container tells read_value() about itself, beside its part. */
struct traits {
    bool is_set;
    uint32_t occurrence;
};

/* ------------------------------------------------------------------------------------------------- memory */

/* Returns the larger array, or NULL. Indexes have 32 bits, which limits the capacity. */
static void *grow(struct graph *graph, void *items, size_t *capacity, size_t item_size)
{
    const size_t larger = 2 * *capacity + 64;
    void *moved = larger <= UINT32_MAX ? realloc(items, larger * item_size) : NULL;
    if (moved)
        *capacity = larger;
    else
        graph->is_out_of_memory = true;
    return moved;
}

static bool add_link(struct graph *graph, struct link_list *list, struct link link)
{
    if (list->count == list->capacity) {
        struct link *items = grow(graph, list->items, &list->capacity, sizeof *items);
        if (!items)
            return false;
        list->items = items;
    }
    list->items[list->count++] = link;
    return true;
}

/* Gives the part a node, unless it has one. */
static bool ensure_node(struct graph *graph, struct part *part)
{
    if (part->node != NO_NODE)
        return true;
    if (graph->node_count >= graph->node_capacity) {
        struct node *nodes = grow(graph, graph->nodes, &graph->node_capacity, sizeof *nodes);
        if (!nodes)
            return false;
        graph->nodes = nodes;
    }
    graph->nodes[graph->node_count] = (struct node){0};
    part->node = (uint32_t)graph->node_count++;
    return true;
}

static int compare_links(const void *one, const void *other)
{
    const uint64_t a = ((const struct link *)one)->key, b = ((const struct link *)other)->key;
    return (a > b) - (a < b);
}

static bool has_name(const struct name_list *list, uint64_t hash)
{
    for (size_t k = 0; k < list->count; k++)
        if (list->hashes[k] == hash)
            return true;
    return false;
}

/* ---------------------------------------------------------------------- the first pass: bytes to a graph */

static inline __attribute__((flatten)) uint64_t hash_text(const void *data, size_t size)
{
    return XXH3_64bits(data, size);
}

static inline uint64_t hash_of_item(struct part item)
{
    return item.node == NO_NODE ? item.hash : LINK_HASH;
}

/* Adds an item to a container whose order counts. The item's hash is well mixed already, so one quick step
 * is enough here. The caller mixes the container's hash after the last item. */
static inline bool add_in_order(struct graph *graph, struct part *container, struct part item)
{
    const uint64_t rotated = container->hash << 23 | container->hash >> 41;
    container->hash = (rotated ^ hash_of_item(item)) * 0x9e3779b97f4a7c15u;
    container->is_mutable |= item.is_mutable;
    return item.node == NO_NODE || add_link(graph, &graph->open_links, (struct link){.node = item.node});
}

/* Adds an attribute to a record, or a member to a set. A sum does not depend on the order of its terms. */
static inline bool add_without_order(struct graph *graph, struct part *container, struct part item,
                                     uint64_t key)
{
    container->hash += fl__mix(key, hash_of_item(item));
    container->is_mutable |= item.is_mutable;
    return item.node == NO_NODE || add_link(graph, &graph->open_links, (struct link){key, item.node});
}

/* A reference to a value that is still being read closes a cycle, so that value needs its node now. */
static inline bool follow_reference(struct graph *graph, uint64_t place, struct part *out)
{
    if (place >= graph->reader.shared_count)
        return false;
    struct shared_part *shared = &graph->shared[place];
    if (shared->progress != READ && (shared->progress == UNREAD || !ensure_node(graph, &shared->part)))
        return false;
    *out = shared->part;
    return true;
}

/* The reader is at the extension's type, which `size` bytes follow. */
static inline bool read_reference(struct graph *graph, uint64_t size, struct part *out)
{
    const uint8_t *data = ++graph->reader.at;
    uint64_t place;
    return fl__take_head(&graph->reader, &place) == FL__KIND_UNSIGNED &&
           (uint64_t)(graph->reader.at - data) == size && follow_reference(graph, place, out);
}

/* Half of the values in a large state are references to the names of fields, with a place of one byte. */
static inline bool is_at_short_reference(const struct fl__value_reader *reader)
{
    const uint8_t *at = reader->at;
    if (reader->end - at < SHORT_REFERENCE_SIZE)
        return false;
    return at[0] == 0xd4 && at[1] == FL__REFERENCE && at[2] < 0x80;
}

/* Moves the open links from `first_open` on into the part's node. */
static bool complete_node(struct graph *graph, struct part *part, size_t first_open, struct traits traits)
{
    if (!ensure_node(graph, part))
        return false;
    graph->nodes[part->node] = (struct node){.hash = part->hash,
                                             .first_link = (uint32_t)graph->links.count,
                                             .link_count = (uint32_t)(graph->open_links.count - first_open),
                                             .occurrence = traits.occurrence,
                                             .is_set = traits.is_set};
    for (size_t k = first_open; k < graph->open_links.count; k++)
        if (!add_link(graph, &graph->links, graph->open_links.items[k]))
            return false;
    graph->open_links.count = first_open;
    part->is_mutable = true;
    return true;
}

/* NOLINTBEGIN(misc-no-recursion): FL__VALUE_DEPTH_MAX bounds it. */
static bool read_container(struct graph *graph, enum fl__kind kind, uint64_t number, size_t place,
                           bool is_content, struct part *out);

/* `is_content`: the value is the content of an object. False: the bytes are damaged, or memory has run out.
 * Most values are scalars and references, so these need no call. */
static inline __attribute__((always_inline)) bool read_value(struct graph *graph, bool is_content,
                                                             struct part *out)
{
    struct fl__value_reader *reader = &graph->reader;
    const size_t place = fl__begin_value(reader);
    if (place == FL__NOT_SHARED && is_at_short_reference(reader)) {
        reader->at += SHORT_REFERENCE_SIZE;
        return follow_reference(graph, reader->at[-1], out);
    }
    uint64_t number;
    const enum fl__kind kind = fl__take_head(reader, &number);
    const bool is_reference =
        kind == FL__KIND_EXTENSION && reader->at < reader->end && *reader->at == FL__REFERENCE;
    if (is_reference)
        return place == FL__NOT_SHARED && read_reference(graph, number, out);
    if (kind == FL__KIND_ARRAY || kind == FL__KIND_MAP || kind == FL__KIND_EXTENSION)
        return read_container(graph, kind, number, place, is_content, out);
    if (kind == FL__KIND_STR || kind == FL__KIND_BYTES) {
        const uint8_t *data = fl__take_bytes(reader, number);
        if (!data)
            return false;
        const uint64_t hash = hash_text(data, (size_t)number);
        *out = (struct part){.hash = kind == FL__KIND_STR ? hash : fl__mix(kind, hash)};
    } else {
        const bool is_nan = kind == FL__KIND_FLOAT && number << 1 > (uint64_t)0x7ff << 53;
        *out = (struct part){.hash = is_nan ? NAN_HASH : fl__mix(kind, number)};
    }
    if (place != FL__NOT_SHARED)
        graph->shared[place] = (struct shared_part){*out, READ};
    return kind != FL__KIND_INVALID;
}

static bool read_sequence(struct graph *graph, uint64_t count, struct part *out)
{
    struct part whole = *out, item;
    for (uint64_t k = 0; k < count; k++)
        if (!read_value(graph, false, &item) || !add_in_order(graph, &whole, item))
            return false;
    whole.hash = fl__mix(whole.hash, count);
    *out = whole;
    return true;
}

static bool read_members(struct graph *graph, uint64_t count, struct part *out)
{
    struct part member;
    graph->has_sets |= count > 1;
    for (uint64_t k = 0; k < count; k++)
        if (!read_value(graph, false, &member) || !add_without_order(graph, out, member, FL__SET))
            return false;
    return true;
}

/* A record's links are sorted by the names of its attributes. */
static bool read_attributes(struct graph *graph, uint64_t count, struct part *out)
{
    const size_t first_open = graph->open_links.count;
    struct part name, value;
    for (uint64_t k = 0; k < count; k++) {
        if (!read_value(graph, false, &name) || name.node != NO_NODE)
            return false;
        if (!read_value(graph, false, &value) || !add_without_order(graph, out, value, name.hash))
            return false;
    }
    const size_t link_count = graph->open_links.count - first_open;
    if (link_count > 1)
        qsort(graph->open_links.items + first_open, link_count, sizeof(struct link), compare_links);
    return true;
}

/* With `ignores_dict_order`: a dict's links are sorted by the hashes of its keys. */
static bool read_pairs_without_order(struct graph *graph, uint64_t count, struct part *out)
{
    const size_t first_open = graph->open_links.count;
    struct part key, value;
    for (uint64_t k = 0; k < count; k++) {
        if (!read_value(graph, false, &key) || !read_value(graph, false, &value))
            return false;
        /* A key may be a node too. Its link then needs another place in the order than the value's link. */
        const uint64_t key_hash = hash_of_item(key);
        if (!add_without_order(graph, out, key, ~key_hash) || !add_without_order(graph, out, value, key_hash))
            return false;
    }
    const size_t link_count = graph->open_links.count - first_open;
    if (link_count < 2)
        return true;
    struct link *links = graph->open_links.items + first_open;
    qsort(links, link_count, sizeof *links, compare_links);
    for (size_t k = 1; k < link_count; k++)
        graph->has_ties |= links[k].key == links[k - 1].key;
    return true;
}

static bool read_object(struct graph *graph, struct part *out, struct traits *traits)
{
    struct part name, content;
    if (!read_value(graph, false, &name) || name.node != NO_NODE)
        return false;
    if (has_name(&graph->listed_classes, name.hash))
        traits->occurrence = ++graph->occurrence_count;
    out->is_mutable = !has_name(&graph->immutable_classes, name.hash);
    if (!read_value(graph, true, &content) || !add_in_order(graph, out, content))
        return false;
    out->hash = fl__mix(out->hash, name.hash);
    return true;
}

static bool read_extension_data(struct graph *graph, uint8_t type, uint64_t size, struct part *out,
                                struct traits *traits)
{
    uint64_t count;
    switch (type) {
    case FL__TUPLE:
        return fl__take_head(&graph->reader, &count) == FL__KIND_ARRAY && read_sequence(graph, count, out);
    case FL__SET:
    case FL__FROZENSET:
        out->is_mutable = type == FL__SET;
        traits->is_set = true;
        return fl__take_head(&graph->reader, &count) == FL__KIND_ARRAY && read_members(graph, count, out);
    case FL__OBJECT:
        return read_object(graph, out, traits);
    case FL__BIG_INT: {
        const uint8_t *data = fl__take_bytes(&graph->reader, size);
        if (data)
            out->hash = fl__mix(out->hash, hash_text(data, (size_t)size));
        return data != NULL;
    }
    default:
        return false;
    }
}

static bool read_extension(struct graph *graph, uint64_t size, struct part *out, struct traits *traits)
{
    const uint8_t *type = fl__take_bytes(&graph->reader, 1);
    if (!type)
        return false;
    out->hash = fl__mix(out->hash, *type);
    return read_extension_data(graph, *type, size, out, traits) &&
           (uint64_t)(graph->reader.at - (type + 1)) == size;
}

/* Leaves the container's links open. The content of an object is only the form in which that is stored: the
 * class decides whether the object is mutable, and the order of attributes does not count. */
static bool read_items(struct graph *graph, enum fl__kind kind, uint64_t number, bool is_content,
                       struct part *out, struct traits *traits)
{
    *out = (struct part){.hash = fl__mix(kind, is_content)};
    if (kind == FL__KIND_EXTENSION)
        return read_extension(graph, number, out, traits);
    out->is_mutable = !is_content;
    if (kind == FL__KIND_MAP && is_content)
        return read_attributes(graph, number, out);
    if (kind == FL__KIND_MAP && graph->ignores_dict_order)
        return read_pairs_without_order(graph, number, out);
    return read_sequence(graph, kind == FL__KIND_MAP ? 2 * number : number, out);
}

static bool read_container(struct graph *graph, enum fl__kind kind, uint64_t number, size_t place,
                           bool is_content, struct part *out)
{
    if (graph->depth > FL__VALUE_DEPTH_MAX)
        return false;
    struct shared_part *shared = place == FL__NOT_SHARED ? NULL : &graph->shared[place];
    if (shared)
        *shared = (struct shared_part){.part.is_mutable = true, .progress = BEING_READ};

    /* Content that occurs again is also an ordinary list or dict of the state. */
    const bool is_only_content = is_content && !shared && kind != FL__KIND_EXTENSION;
    const size_t first_open = graph->open_links.count;
    struct traits traits = {0};
    graph->depth++;
    if (!read_items(graph, kind, number, is_only_content, out, &traits))
        return false;
    graph->depth--;

    out->node = shared ? shared->part.node : NO_NODE; /* A cycle may have given it a node already. */
    const bool has_links = graph->open_links.count > first_open;
    const bool has_identity = (shared && out->is_mutable) || out->node != NO_NODE || traits.occurrence != 0;
    if ((has_links || has_identity) && !complete_node(graph, out, first_open, traits))
        return false;
    if (shared)
        *shared = (struct shared_part){*out, READ};
    return true;
}

/* -------------------------------------------------------------------- the second pass: a graph to a hash */

static uint64_t probe(const struct graph *graph, uint32_t index, int depth)
{
    const struct node *node = &graph->nodes[index];
    if (node->number != 0)
        return fl__mix(1, node->number);
    uint64_t hash = node->hash;
    const uint32_t followed_count = depth > 0 && node->link_count <= PROBE_WIDTH ? node->link_count : 0;
    for (uint32_t k = 0; k < followed_count; k++) {
        const uint64_t linked = probe(graph, graph->links.items[node->first_link + k].node, depth - 1);
        hash = node->is_set ? hash + linked : fl__mix(hash, linked);
    }
    return fl__mix(2, hash);
}
/* NOLINTEND(misc-no-recursion) */

static void sort_members(struct graph *graph, const struct node *set)
{
    struct link *members = graph->links.items + set->first_link;
    for (uint32_t k = 0; k < set->link_count; k++)
        members[k].key = probe(graph, members[k].node, PROBE_DEPTH);
    qsort(members, set->link_count, sizeof *members, compare_links);
    for (uint32_t k = 1; k < set->link_count; k++)
        graph->has_ties |= members[k].key == members[k - 1].key;
}

/* Nodes that have a number, and whose links are still to be followed. Each node enters a queue only once. */
struct queue {
    uint32_t *nodes;
    size_t next, end;
};

struct numbering {
    struct queue ordered, sets;
    uint32_t count;
};

static uint32_t number_of(struct graph *graph, struct numbering *numbering, uint32_t index)
{
    struct node *node = &graph->nodes[index];
    if (node->number == 0) {
        node->number = ++numbering->count;
        struct queue *queue = node->is_set ? &numbering->sets : &numbering->ordered;
        queue->nodes[queue->end++] = index;
        if (node->occurrence != 0)
            graph->occurrences[graph->listed_count++] = node->occurrence - 1;
    }
    return node->number;
}

/* Sets wait for all other nodes, because a member that has a number by then cannot be in a tie. */
static uint32_t take_next_node(struct numbering *numbering)
{
    if (numbering->ordered.next < numbering->ordered.end)
        return numbering->ordered.nodes[numbering->ordered.next++];
    if (numbering->sets.next < numbering->sets.end)
        return numbering->sets.nodes[numbering->sets.next++];
    return NO_NODE;
}

static enum fl__read_result hash_graph(struct graph *graph, uint32_t root, uint64_t *hash)
{
    uint32_t *queues = calloc(2 * graph->node_count, sizeof *queues);
    graph->occurrences = calloc((size_t)graph->occurrence_count + 1, sizeof *graph->occurrences);
    if (!queues || !graph->occurrences) {
        free(queues);
        return FL__READ_NO_MEMORY;
    }
    struct numbering numbering = {.ordered.nodes = queues, .sets.nodes = queues + graph->node_count};
    *hash = number_of(graph, &numbering, root);
    for (uint32_t index; (index = take_next_node(&numbering)) != NO_NODE;) {
        const struct node *node = &graph->nodes[index];
        if (node->is_set && node->link_count > 1)
            sort_members(graph, node);
        /* Sets come out of turn, so a node's place in this description does not tell its number. */
        *hash = fl__mix(fl__mix(*hash, node->number), node->hash);
        for (uint32_t k = 0; k < node->link_count; k++)
            *hash =
                fl__mix(*hash, number_of(graph, &numbering, graph->links.items[node->first_link + k].node));
    }
    free(queues);
    return FL__READ_OK;
}

/* ------------------------------------------------------------------------------------------- whole values */

/* The value is a list, such as a snapshot. Only its last item counts, but that may refer to earlier ones. */
static enum fl__read_result hash_last_item(struct graph *graph, const char *data, size_t size, uint64_t *hash)
{
    struct fl__value_reader *reader = &graph->reader;
    const enum fl__read_result result = fl__value_reader_init(reader, data, size);
    if (result != FL__READ_OK)
        return result;
    if (reader->format == 1 && reader->shared_count > 0)
        return FL__READ_DAMAGED; /* The caller encodes such a value again, in format 2. */
    graph->shared = calloc(reader->shared_count + 1, sizeof *graph->shared);
    if (!graph->shared)
        return FL__READ_NO_MEMORY;

    uint64_t count;
    (void)fl__begin_value(reader);
    if (fl__take_head(reader, &count) != FL__KIND_ARRAY || count == 0)
        return FL__READ_DAMAGED;
    struct part item = {0};
    for (uint64_t k = 0; k < count; k++)
        if (!read_value(graph, false, &item))
            return graph->is_out_of_memory ? FL__READ_NO_MEMORY : FL__READ_DAMAGED;
    if (reader->at != reader->end)
        return FL__READ_DAMAGED;
    *hash = item.hash;
    return item.node == NO_NODE ? FL__READ_OK : hash_graph(graph, item.node, hash);
}

/* False: Python's exception is set. */
static bool hash_names(PyObject *names, struct name_list *out)
{
    const Py_ssize_t count = PyTuple_Size(names);
    out->hashes = calloc((size_t)count + 1, sizeof *out->hashes);
    if (!out->hashes)
        return PyErr_NoMemory();
    for (Py_ssize_t k = 0; k < count; k++) {
        Py_ssize_t size;
        const char *name = PyUnicode_AsUTF8AndSize(PyTuple_GetItem(names, k), &size);
        if (!name)
            return false;
        out->hashes[out->count++] = hash_text(name, (size_t)size);
    }
    return true;
}

static PyObject *build_result(const struct graph *graph, uint64_t hash)
{
    PyObject *order = PyList_New(graph->listed_count);
    for (uint32_t k = 0; order && k < graph->listed_count; k++) {
        PyObject *occurrence = PyLong_FromUnsignedLong(graph->occurrences[k]);
        if (!occurrence || PyList_SetItem(order, k, occurrence) < 0)
            Py_CLEAR(order);
    }
    if (!order)
        return NULL;
    return Py_BuildValue("KOON", (unsigned long long)hash, graph->has_sets ? Py_True : Py_False,
                         graph->has_ties ? Py_True : Py_False, order);
}

static void release_graph(struct graph *graph)
{
    fl__value_reader_release(&graph->reader);
    free(graph->immutable_classes.hashes);
    free(graph->listed_classes.hashes);
    free(graph->shared);
    free(graph->nodes);
    free(graph->links.items);
    free(graph->open_links.items);
    free(graph->occurrences);
}

PyObject *fl__fingerprint(PyObject *module, PyObject *args)
{
    PyObject *bytes, *immutable, *listed, *answer = NULL;
    int ignores_dict_order = false;
    (void)module;
    if (!PyArg_ParseTuple(args, "SO!O!|p", &bytes, &PyTuple_Type, &immutable, &PyTuple_Type, &listed,
                          &ignores_dict_order))
        return NULL;
    struct graph graph = {.node_count = NO_NODE + 1, .ignores_dict_order = ignores_dict_order};
    if (hash_names(immutable, &graph.immutable_classes) && hash_names(listed, &graph.listed_classes)) {
        const char *data = PyBytes_AsString(bytes);
        const size_t size = (size_t)PyBytes_Size(bytes);
        /* After a release, a busy thread keeps the lock for milliseconds, so small values do not release
         * it. */
        PyThreadState *thread = size > UNLOCKED_SIZE_MIN ? PyEval_SaveThread() : NULL;
        uint64_t hash = 0;
        const enum fl__read_result result = hash_last_item(&graph, data, size, &hash);
        if (thread)
            PyEval_RestoreThread(thread);
        answer = result == FL__READ_OK ? build_result(&graph, hash) : fl__raise_read_error(result);
    }
    release_graph(&graph);
    return answer;
}
