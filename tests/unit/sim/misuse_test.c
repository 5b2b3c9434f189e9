/* misuse_test.c - calls each public function with NULL, twice, and at the wrong time, each in a child
 * process.
 *
 * In misuse_calls.inc, R() marks a pointer whose absence must be named, and O() one that may be NULL. */
#include <fairlead/discovery.h>
#include <fairlead/member.h>
#include <fairlead/on_disk.h>
#include <fairlead/placement.h>
#include <fairlead/replica.h>

#include "replica/pack_reader.h"
#include "sim/nodes/life.h"
#include "support/certificates.h"
#include "support/group_set.h"
#include "support/place.h"
#include "support/test.h"

#include <ctype.h>
#include <glob.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#pragma GCC diagnostic ignored "-Wunused-result"

enum { REQUESTS = 256, HANG_S = 120 };

struct scene {
    struct group_set *set;
    struct fl_io *io, *uv, *tls;
    struct fl_node *node;
    struct fl_groups *groups;
    struct fl_discovery *discovery;
    struct fl_raft *raft;
    struct fl_tls_keys *keys;
    struct fl_batch *batch;
    struct fl_stored_log *stored;
    struct fl_replica *replica;
    struct fl_raft_config config;
    struct fl_node_options options;
    struct fl_sim_life life;
    struct certificates certificates;
    struct certificate certificate;
    struct place place;
    struct fl_request requests[REQUESTS];
    char text[FL_ADDRESS_MAX], names[16][16];
    uint8_t id[16];
    const struct call *call;
    int null_place; /* The marked argument that is NULL: 1 is the last; 0: none. */
    unsigned calls, answers;
    bool is_closed;
};

/* ---------------------------------------------------------------------------------------------- the scene */

#define UNUSED __attribute__((unused))

static void on_call(UNUSED void *context)
{
}
static void on_done(UNUSED void *context, UNUSED int result)
{
}
static void on_group(UNUSED void *context, UNUSED uint64_t id)
{
}
static void on_line(UNUSED void *context, UNUSED const struct fl_log_line *line)
{
}
static void on_accept(UNUSED void *context, UNUSED struct fl_io_stream *stream)
{
}
static void on_opened(UNUSED void *state, UNUSED struct fl_node *node,
                      UNUSED const struct fl_error_report *report)
{
}
static void on_sample(UNUSED void *context, UNUSED enum fl_sample kind, UNUSED const void *data,
                      UNUSED size_t size)
{
}
static void on_signal(UNUSED int number)
{
}

static bool on_view(UNUSED void *context, UNUSED const struct fl_snapshot_view *view)
{
    return true;
}

static bool on_remains(UNUSED void *context, UNUSED const struct fl_remains *remains)
{
    return false;
}

static void on_apply(UNUSED void *state, UNUSED const struct fl_entry *entry, struct fl_request *request)
{
    if (request)
        ((struct scene *)request->owner)->answers++;
}

static void on_batch(void *state, struct fl_batch *batch)
{
    ((struct scene *)state)->batch = batch;
}

static void on_closed(void *context)
{
    ((struct scene *)context)->is_closed = true;
}

static void *allocate(UNUSED void *context, size_t size)
{
    return malloc(size);
}

static void release(UNUSED void *context, void *memory)
{
    free(memory);
}

static const struct fl_allocator allocator = {.allocate = allocate, .release = release};
static const struct fl_member voter = {.id = 1, .kind = FL_VOTER};
static const struct fl_members members = {.list = &voter, .count = 1};
static const struct fl_machine machine = {.apply = on_apply};
static const struct fl_node_member self = {.name = "n1", .address = "127.0.0.1:1"};
static const struct fl_discovery_options list = {.members = &self, .member_count = 1, .only_asks = true};
static const struct fl_node_change removal = {.what = FL_CHANGE_REMOVE, .name = "n1"};
static const struct fl_listen_options port = {
    .what = "a port", .address = "127.0.0.1:0", .on_accept = on_accept};
static const struct fl_beginning beginning = {.directory = "new", .name = "n1", .member_count = 1};

static void run(struct scene *s)
{
    fl__world_advance(s->set->world, (fl_time_us)3 * SET_SECOND);
}

/* A real engine, whose next run returns at once. */
static struct fl_io *uv(struct scene *s)
{
    if (!s->uv)
        assert_int_equal(fl_io_uv_create(&s->uv), FL_OK);
    fl_io_uv_stop(s->uv);
    return s->uv;
}

static struct fl_request *request(struct scene *s)
{
    s->requests[s->calls % REQUESTS].owner = s;
    return &s->requests[s->calls++ % REQUESTS];
}

static void open_node(struct scene *s, struct fl_io *io, const char *directory, const struct fl_machine *with)
{
    struct fl_error_report report;
    s->options.directory = directory;
    if (fl_node_open(&s->node, io, &s->options, with, &report) != FL_OK)
        fail_msg("%s", report.text);
}

static struct fl_stored_log *open_stored(struct scene *s)
{
    assert_int_equal(fl_stored_log_open(&s->stored, s->io, "data", NULL), FL_OK);
    return s->stored;
}

static void on_command(UNUSED void *state, UNUSED const struct fl_command *command,
                       UNUSED struct fl_output *out)
{
}
static void on_query(UNUSED void *state, UNUSED const void *query, UNUSED size_t size,
                     UNUSED struct fl_output *out)
{
}
static void on_result(UNUSED void *context, UNUSED int outcome, UNUSED const void *result, UNUSED size_t size)
{
}
static void on_node(UNUSED void *context, UNUSED struct fl_node *node)
{
}

static bool on_save(UNUSED void *state, UNUSED struct fl_output *out)
{
    return true;
}

static bool on_load(UNUSED void *state, UNUSED struct fl_input *in)
{
    return true;
}

static const struct fl_application application = {
    .name = "test", .apply = on_command, .query = on_query, .save = on_save, .load = on_load};

#define REPLICA_OPTIONS                                                                                      \
    (&(struct fl_replica_options){                                                                           \
        .directory = s->place.path, .name = "n1", .members = "n1=127.0.0.1:1", .listen = "127.0.0.1:0"})

/* A replica's calls return FL_EINVAL for NULL, so their rows mark those pointers as optional. */
static struct fl_replica *replica(struct scene *s)
{
    if (!s->replica)
        assert_int_equal(fl_replica_open(&s->replica, REPLICA_OPTIONS, &application, NULL), FL_OK);
    return s->replica;
}

static struct scene *create_scene(void)
{
    struct scene *s = calloc(1, sizeof *s);
    s->set = set_start_all(set_create(1), 1);
    s->groups = s->set->processes[0].groups;
    s->io = s->set->processes[1].io;
    fl_node_options_init(&s->options);
    s->options.name = self.name;
    s->options.listen = "127.0.0.1:0";
    s->options.advertise = self.address;
    s->options.members = &self;
    s->options.member_count = 1;
    s->options.cluster_id = certificates_cluster;
    s->options.segment_size = 4096;
    open_node(s, s->io, "data", &machine);
    assert_int_equal(fl_discovery_start(&s->discovery, s->io, &s->options, &list, NULL), FL_OK);
    fl_raft_config_init(&s->config);
    s->config.id = s->config.boot = 1;
    assert_int_equal(
        fl_raft_create(&s->raft, &s->config, &(struct fl_raft_start){.members = members}, &allocator, 1),
        FL_OK);
    certificates_begin(&s->certificates, certificates_cluster);
    certificates_add(&s->certificates, &s->certificate, "n1", true, certificates_cluster, 1);
    s->keys = certificates_load(&s->certificate);
    assert_int_equal(fl_tls_create(&s->tls, s->io, certificates_load(&s->certificate), NULL), FL_OK);
    run(s);
    return s;
}

static void destroy_scene(struct scene *s)
{
    fl_node_close(s->node, NULL, NULL);
    fl_discovery_close(s->discovery, NULL, NULL);
    run(s);
    fl_tls_destroy(s->tls);
    fl_tls_keys_release(s->keys);
    fl_raft_destroy(s->raft);
    certificates_end(&s->certificates);
    set_destroy(s->set);
    free(s);
}

/* Whether `act` aborts with a message of misuse that contains `message`; with NULL, whether it returns. */
static bool ends_as_expected(struct scene *s, const char *name, void (*act)(struct scene *s),
                             const char *message)
{
    char said[1024] = "";
    int status;
    FILE *output = tmpfile();
    assert_non_null(output);
    (void)fflush(NULL);
    const pid_t child = fork();
    if (child == 0) {
        setrlimit(RLIMIT_CORE, &(struct rlimit){0});
        setenv("CMOCKA_TEST_ABORT", "1", 1);
        (void)signal(SIGSEGV, SIG_DFL);
        (void)signal(SIGABRT, SIG_DFL);
        dup2(fileno(output), STDERR_FILENO);
        alarm(HANG_S);
        act(s);
        run(s);
        _exit(0);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    pread(fileno(output), said, sizeof said - 1, 0);
    (void)fclose(output);
    const bool is_right =
        message ? WIFSIGNALED(status) && strstr(said, "fairlead: misuse of") && strstr(said, message)
                : status == 0;
    if (!is_right)
        print_message("%s, NULL in place %d: status %d; %s\n", name, s->null_place, status, said);
    return is_right;
}

/* ----------------------------------------------------------------------------------------- every function */

/* How often the row's call is right in the scene. misuse_sequences.inc has the other cases. */
enum validity { NEVER, ONCE, ALWAYS };

#define NEW(type) (&(type){0})
#define NODE R(s->node)
#define IO R(s->io)
#define REPORT O(NEW(struct fl_error_report))
#define R(pointer) (after_last - __COUNTER__ == s->null_place ? NULL : (pointer))
#define O(pointer) R(pointer)
/* The arguments are expanded before the body, so their counters are below after_last. */
#define CALL(validity, function, ...)                                                                        \
    static void call_##function(UNUSED struct scene *s)                                                      \
    {                                                                                                        \
        UNUSED const int after_last = __COUNTER__;                                                           \
        (void)function(__VA_ARGS__);                                                                         \
    }
#include "misuse_calls.inc"
#undef CALL
#undef R
#undef O

#define TEXT(...) #__VA_ARGS__
#define CALL(validity, function, ...) {#function, TEXT(__VA_ARGS__), call_##function, validity},
static const struct call {
    const char *name, *arguments;
    void (*act)(struct scene *s);
    enum validity validity;
} calls[] = {
#include "misuse_calls.inc"
};
#define CALLS_END (calls + sizeof calls / sizeof *calls)

static void call_twice(struct scene *s)
{
    s->call->act(s);
    s->call->act(s);
}

static void call_while_closing(struct scene *s)
{
    fl_node_close(s->node, on_closed, s);
    for (; !s->is_closed; s->calls++) {
        s->call->act(s);
        if (!fl__world_step(s->set->world))
            fl__world_advance(s->set->world, 10);
    }
}

static void call_before_the_first_turn(struct scene *s)
{
    open_node(s, s->io, "fresh", &machine);
    call_twice(s);
}

TEST(test_each_function_takes_null_a_second_call_and_the_wrong_time)
{
    struct scene *s = create_scene();
    bool is_right = true;
    place_make(&s->place);
    for (const struct call *call = calls; call < CALLS_END; call++) {
        char message[64];
        snprintf(message, sizeof message, "%s: `", call->name);
        s->call = call;
        for (const char *at = call->arguments + strlen(call->arguments); at-- > call->arguments;) {
            if ((at[0] != 'R' && at[0] != 'O') || at[1] != '(')
                continue;
            s->null_place++;
            is_right &= ends_as_expected(s, call->name, call->act, at[0] == 'R' ? message : NULL);
        }
        s->null_place = 0;
        if (call->validity != NEVER)
            is_right &=
                ends_as_expected(s, call->name, call->validity == ONCE ? call->act : call_twice, NULL);
        if (call->validity == ALWAYS && strstr(call->arguments, "s->node")) {
            is_right &= ends_as_expected(s, call->name, call_before_the_first_turn, NULL);
            is_right &= ends_as_expected(s, call->name, call_while_closing, NULL);
        }
    }
    place_remove(&s->place);
    destroy_scene(s);
    assert_true(is_right);
}

static void assert_has_row(char *line)
{
    const bool has_attribute = strncmp(line, "FL__ATTRIBUTE(", strlen("FL__ATTRIBUTE(")) == 0;
    char *name = has_attribute ? NULL : strchr(line, '('); /* fl_panic() never returns. */
    if (!isalpha((unsigned char)line[0]) || !name)
        return;
    *name = '\0';
    while (name > line && name[-1] != ' ' && name[-1] != '*')
        name--;
    for (const struct call *call = calls; call < CALLS_END; call++)
        if (strcmp(call->name, name) == 0)
            return;
    fail_msg("%s() has no row in misuse_calls.inc", name);
}

/* server.h is not installed: only the program uses it. */
TEST(test_each_function_of_the_installed_headers_has_a_row)
{
    glob_t headers;
    char line[256];
    assert_int_equal(glob("include/fairlead/*.h", 0, NULL, &headers), 0);
    for (size_t k = 0; k < headers.gl_pathc; k++) {
        FILE *header = fopen(headers.gl_pathv[k], "r");
        assert_non_null(header);
        while (!strstr(headers.gl_pathv[k], "server.h") && fgets(line, sizeof line, header))
            assert_has_row(line);
        (void)fclose(header);
    }
    globfree(&headers);
}

/* ---------------------------------------------------------------------------------------------- sequences */

static void propose(struct scene *s, int k)
{
    s->requests[k].owner = s;
    assert_int_equal(fl_node_propose(s->node, &s->requests[k], s->text, sizeof s->text), FL_OK);
}

static void propose_three(struct scene *s)
{
    for (int k = 0; k < 3; k++)
        propose(s, k);
}

static void use_copied_and_dirty_requests(struct scene *s)
{
    propose(s, 0);
    const struct fl_request open = s->requests[1] = s->requests[0];
    memset(&s->requests[2], 1, sizeof s->requests[2]);
    propose(s, 1);
    propose(s, 2);
    run(s);
    s->requests[0] = open;
    propose_three(s);
    run(s);
    assert_int_equal(s->answers, 6);
}

static void end_first_batch(struct scene *s)
{
    open_node(s, s->io, "batches", &(struct fl_machine){.state = s, .apply_batch = on_batch});
    run(s);
    fl_batch_end(s->batch, NULL);
}

static void open_real_node(struct scene *s)
{
    assert_int_equal(chdir(s->place.path), 0);
    s->options.campaign_first = true;
    open_node(s, uv(s), "data", &machine);
}

/* Fills several log files. */
static void write_many(struct scene *s)
{
    struct fl_node_status status;
    while (s->answers < 40) {
        struct fl_io_op pause = {0};
        fl_node_status(s->node, &status);
        assert_false(status.damaged);
        if (status.pending == 0)
            propose_three(s);
        s->uv->vtable->timer(s->uv, &pause, s->uv->vtable->now(s->uv) + 1000);
        s->uv->vtable->wait(s->uv, &pause);
    }
}

/* Only the child returns. The parent ends as the child does. */
static void daemonize(void)
{
    int status;
    if (fork() == 0) {
        alarm(HANG_S);
        return;
    }
    if (wait(&status) < 0 || status != 0)
        abort();
    _exit(0);
}

/* The lookup starts another thread. */
static void wait_for_a_signal(struct scene *s)
{
    struct fl_io_op op = {0};
    sigset_t set;
    open_real_node(s);
    s->uv->vtable->connect(s->uv, &op, "localhost:0");
    s->uv->vtable->wait(s->uv, &op);
    assert_int_equal(pthread_sigmask(SIG_BLOCK, NULL, &set), 0);
    assert_false(sigismember(&set, SIGTERM));
    sigaddset(&set, SIGTERM);
    pthread_sigmask(SIG_BLOCK, &set, NULL);
    kill(getpid(), SIGTERM);
    write_many(s);
    assert_int_equal(sigwaitinfo(&set, NULL), SIGTERM);
}

#define SEQUENCE(name, message, ...)                                                                         \
    static void name(struct scene *s)                                                                        \
    {                                                                                                        \
        __VA_ARGS__;                                                                                         \
    }
#include "misuse_sequences.inc"
#undef SEQUENCE

TEST(test_wrong_sequences_are_named_and_right_ones_work)
{
    static const struct {
        const char *name, *message;
        void (*act)(struct scene *s);
    } sequences[] = {
#define SEQUENCE(name, message, ...) {#name, message, name},
#include "misuse_sequences.inc"
    };
    struct scene *s = create_scene();
    bool is_right = true;
    for (size_t k = 0; k < sizeof sequences / sizeof *sequences; k++) {
        place_make(&s->place);
        is_right &= ends_as_expected(s, sequences[k].name, sequences[k].act, sequences[k].message);
        place_remove(&s->place);
    }
    destroy_scene(s);
    assert_true(is_right);
}
