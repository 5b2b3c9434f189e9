/* logins.c - passwords that are added and revoked, and clients that log in with them.
 *
 * An admin gives the default user a password, which ends access without any. The admin adds and revokes
 * passwords of two users. Clients connect, log in and send one command. They prefer nodes that start, join,
 * or install a snapshot: these do not know the present users yet.
 *
 * Some passwords are set by `reset-password` on a node instead, each for a new user. If the node says that it
 * has changed nothing, the password counts as revoked.
 *
 *   L17  A connection that began after its password's revocation was acknowledged reads and writes no key,
 *        and changes nothing on its node.
 *   L18  A password that is valid during the whole connection is not refused, nor is its user's command.
 *
 * A password is never used again, so a change whose outcome is unknown affects no other password.
 *
 * In half of the runs the nodes have password files (password_files.h), whose secrets the admin also adds,
 * revokes and resets. password_model.h judges the cluster's list of passwords. For L17 and L18, a secret is
 * valid while that list has it, whatever the file of the client's node says. */
#include "sim/workloads/logins.h"

#include "base/sha256.h"
#include "sim/common/marks.h"
#include "sim/common/sim.h"
#include "sim/nodes/listed_cluster.h"
#include "sim/nodes/power.h"
#include "sim/workloads/redis.h"

#include <inttypes.h>
#include <string.h>

#define LOGINS_CHANCE 300
#define PAUSE_US (FL__SECOND / 12)
#define PATIENCE_US (2 * FL__SECOND)
#define PEACE_US (2 * FL__SECOND) /* So long the clients go on after the faults. */

/* The first three passwords. All others have their number as a name, and are of either user in turn. */
enum { NO_PASSWORD, FILE_PASSWORD, MAIN_PASSWORD, FIRST_NUMBERED };

static struct fl_sim_life *life_of(const struct fl__logins *logins)
{
    return logins->redis->life;
}

static fl_time_us now_of(const struct fl__logins *logins)
{
    return fl__life_now(life_of(logins));
}

static void give_to_joining_nodes(const struct fl__logins *logins, const char *password)
{
    struct fl__listed_cluster *list = logins->redis->life->member_list;
    if (list && password)
        fl__sha256_text(fl__bytes_of(password), list->password_hash);
    else if (list)
        memset(list->password_hash, 0, sizeof list->password_hash);
}

static bool is_reset(uint32_t password)
{
    return password % 5 == 4;
}

static const char *user_of(uint32_t password, char out[32])
{
    if (!is_reset(password))
        return password >= FIRST_NUMBERED && password % 2 == 0 ? "app" : "default";
    snprintf(out, 32, "owner%" PRIu32, password);
    return out;
}

/* A new cluster may have inherited any password of the old one, so it gets others. */
static void print_password(const struct fl__logins *logins, uint32_t password, char out[32])
{
    if (password < FIRST_NUMBERED)
        snprintf(out, 32, "%s", password == MAIN_PASSWORD ? FL__SIM_MAIN_PASSWORD : FL__SIM_FILE_PASSWORD);
    else
        snprintf(out, 32, "p%" PRIu32 "-%" PRIu32, life_of(logins)->disaster.generation, password);
}

/* ---------------------------------------------------------------------------------------------- the admin */

static void send_as_admin(struct fl__logins *logins, const char *line,
                          void (*got)(void *context, uint32_t list, const char *bytes, size_t size))
{
    logins->is_changing = true;
    logins->changed_at = now_of(logins);
    fl__client_ask(&logins->admin, line, got, logins);
    fl__client_send(&logins->admin);
}

static enum fl__command_outcome outcome_of(const struct fl__answer *reply)
{
    if (fl__answer_begins_with(reply, "OK"))
        return FL__COMMAND_DONE;
    return fl__answer_begins_with(reply, "ERR Error in ACL SETUSER") ? FL__COMMAND_REFUSED
                                                                     : FL__COMMAND_UNKNOWN;
}

static void on_changed(void *context, uint32_t list, const char *bytes, size_t size)
{
    struct fl__logins *logins = context;
    (void)list, (void)bytes, (void)size;
    logins->is_changing = false;
    const enum fl__command_outcome outcome = outcome_of(&logins->admin.in);
    if (logins->changed == FILE_PASSWORD)
        fl__password_model_answer(&logins->model, FL__COMMAND_REVOKES, 0, outcome);
    logins->has_failed = outcome != FL__COMMAND_DONE;
    if (logins->has_failed)
        return;
    logins->states[logins->changed] = logins->revokes ? FL__PASSWORD_REVOKED : FL__PASSWORD_VALID;
    if (!logins->revokes && logins->model.open_resets > 0) /* That reset may still take effect. */
        logins->states[logins->changed] = FL__PASSWORD_UNSURE;
    if (logins->changed != MAIN_PASSWORD)
        return;
    logins->states[NO_PASSWORD] = FL__PASSWORD_REVOKED;
    logins->states[FILE_PASSWORD] = logins->files.are_used ? FL__PASSWORD_UNSURE : FL__PASSWORD_REVOKED;
    logins->count = FIRST_NUMBERED;
    give_to_joining_nodes(logins, FL__SIM_MAIN_PASSWORD);
}

/* The oldest numbered password that is valid; 0: there is none. */
static uint32_t find_valid(const struct fl__logins *logins)
{
    for (uint32_t k = FIRST_NUMBERED; k < logins->count; k++)
        if (logins->states[k] == FL__PASSWORD_VALID)
            return k;
    return 0;
}

static void ask_for_reset(struct fl__logins *logins, uint32_t password)
{
    const uint32_t node = (uint32_t)fl__chance_below(&logins->chance, life_of(logins)->plan.data_count);
    struct fl_password_reset *reset = &logins->resets[node];
    char name[32], user[32];
    if (logins->resetting[node] != 0)
        return;
    logins->resetting[node] = password;
    *reset = (struct fl_password_reset){.is_asked = true, .request.gives_all_rights = true};
    snprintf(reset->request.user, sizeof reset->request.user, "%s", user_of(password, user));
    print_password(logins, password, name);
    fl_server_hash_password(name, reset->request.hash);
}

static void take_answers_of_resets(struct fl__logins *logins)
{
    for (uint32_t node = 0; node < FL__LIFE_NODES_MAX; node++) {
        const uint8_t result = logins->resets[node].answer.result;
        if (logins->resetting[node] == 0 || logins->resets[node].is_asked)
            continue;
        if (result != FL_PASSWORD_RESET_UNKNOWN)
            logins->states[logins->resetting[node]] =
                result <= FL_PASSWORD_RESET_IS_OFF ? FL__PASSWORD_VALID : FL__PASSWORD_REVOKED;
        logins->resetting[node] = 0;
    }
}

static void change(struct fl__logins *logins)
{
    const bool has_file_password = logins->count > 0 && logins->states[FILE_PASSWORD] != FL__PASSWORD_REVOKED;
    const uint32_t valid =
        has_file_password && fl__chance_is(&logins->chance, 300) ? FILE_PASSWORD : find_valid(logins);
    char line[120], name[32], user[32];
    logins->revokes = valid > 0 && fl__chance_is(&logins->chance, 450);
    if (!logins->revokes && logins->count == FL__SIM_PASSWORDS_MAX)
        return;
    logins->changed = logins->revokes ? valid : logins->count == 0 ? MAIN_PASSWORD : logins->count++;
    logins->states[logins->changed] = FL__PASSWORD_UNSURE;
    if (!logins->revokes && is_reset(logins->changed)) {
        ask_for_reset(logins, logins->changed);
        return;
    }
    print_password(logins, logins->changed, name);
    snprintf(line, sizeof line, "ACL SETUSER %s on ~* +@all %c%s", user_of(logins->changed, user),
             logins->revokes ? '<' : '>', name);
    if (logins->changed == FILE_PASSWORD)
        fl__password_model_send(&logins->model, FL__COMMAND_REVOKES, 0);
    send_as_admin(logins, line, on_changed);
}

static void on_secret_changed(void *context, uint32_t list, const char *bytes, size_t size)
{
    struct fl__logins *logins = context;
    (void)list, (void)bytes, (void)size;
    logins->is_changing = false;
    const enum fl__command_outcome outcome = outcome_of(&logins->admin.in);
    logins->has_failed = outcome != FL__COMMAND_DONE;
    fl__password_model_answer(&logins->model, logins->command, logins->subject, outcome);
}

static bool ends_with_reset(uint32_t password)
{
    char user[32];
    return password != MAIN_PASSWORD && strcmp(user_of(password, user), "default") == 0;
}

static void send_secret_command(struct fl__logins *logins, enum fl__password_command command, uint32_t secret)
{
    char line[120], name[FL__SIM_SECRET_SIZE];
    if (command != FL__COMMAND_RESETS)
        (void)snprintf(line, sizeof line, "ACL SETUSER default %c%s", command == FL__COMMAND_ADDS ? '>' : '<',
                       fl__secret_name(life_of(logins)->disaster.generation, secret, name));
    else if (fl__chance_is(&logins->files.chance, 500))
        (void)snprintf(line, sizeof line, "ACL SETUSER default resetpass >" FL__SIM_MAIN_PASSWORD);
    else
        (void)snprintf(line, sizeof line, "CONFIG SET requirepass " FL__SIM_MAIN_PASSWORD);
    for (uint32_t k = FIRST_NUMBERED; command == FL__COMMAND_RESETS && k < logins->count; k++) {
        if (logins->states[k] == FL__PASSWORD_VALID && ends_with_reset(k))
            logins->states[k] = FL__PASSWORD_UNSURE;
    }
    fl__password_model_send(&logins->model, command, secret);
    logins->command = command;
    logins->subject = secret;
    send_as_admin(logins, line, on_secret_changed);
}

static void change_files(struct fl__logins *logins)
{
    struct fl__chance *chance = &logins->files.chance;
    const bool is_rolling = fl__password_files_roll_out(&logins->files);
    if (!fl__chance_is(chance, is_rolling ? 100 : 600))
        return;
    const uint32_t secret = (uint32_t)fl__chance_below(chance, FL__SIM_WHOLE_SECRETS);
    const bool is_known = logins->model.secrets[secret].standing != FL__PASSWORD_IS_UNKNOWN;
    if (fl__chance_is(chance, 800))
        fl__password_files_aim_at(&logins->files, secret);
    if (logins->is_changing || logins->has_failed)
        return;
    if (fl__chance_is(chance, 70))
        send_secret_command(logins, FL__COMMAND_RESETS, 0);
    else if (is_known && fl__chance_is(chance, 400))
        send_secret_command(logins, FL__COMMAND_REVOKES, secret);
    else if (fl__secret_may_be_added(secret) && fl__chance_is(chance, 600))
        send_secret_command(logins, FL__COMMAND_ADDS, secret);
}

static void on_policy_set(void *context, uint32_t list, const char *bytes, size_t size)
{
    struct fl__logins *logins = context;
    (void)list, (void)bytes, (void)size;
    logins->is_changing = false;
}

static void change_eviction(struct fl__logins *logins)
{
    const char *line = fl__eviction_options_take_step(&logins->redis->eviction_options);
    if (line != NULL)
        send_as_admin(logins, line, on_policy_set);
}

static void run_admin(struct fl__logins *logins)
{
    if (logins->has_failed || (logins->is_changing && now_of(logins) - logins->changed_at > PATIENCE_US)) {
        const uint32_t node = (uint32_t)fl__chance_below(&logins->chance, life_of(logins)->plan.data_count);
        fl__client_move(&logins->admin, node);
        logins->has_failed = false;
        return;
    }
    logins->files.has_begun |= logins->files.are_used && logins->count > 0 && logins->model.index > 0;
    if (logins->files.has_begun)
        change_files(logins);
    if (!logins->is_changing)
        change_eviction(logins);
    const uint32_t chance = logins->files.has_begun ? 200 : 500;
    if (!logins->is_changing && (logins->count == 0 || fl__chance_is(&logins->chance, chance)))
        change(logins);
}

/* -------------------------------------------------------------------------------------------- the checker */

static void fail(const struct fl__sim_login *login, enum fl__rule rule, const char *what)
{
    struct fl_sim_life *life = life_of(login->logins);
    char text[400], name[32];
    print_password(login->logins, login->password, name);
    if (login->name[0] != '\0')
        memcpy(name, login->name, sizeof name);
    snprintf(text, sizeof text, "%s: %s %s (password %s, connected at %" PRIu64 " us): %.160s",
             fl__rule_name(rule), life->nodes[login->node].name, what,
             login->password == NO_PASSWORD ? "none" : name, login->began_at, fl__text_at(&login->in, 0));
    fl__life_fail(life, rule, text);
}

static void judge(struct fl__sim_login *login, bool is_command)
{
    const struct fl__answer *in = &login->in;
    struct fl_sim_life *life = life_of(login->logins);
    const bool is_error = in->parts[0].kind == '-';
    if (is_error)
        fl__upgrade_judge_error(life, fl__text_at(in, 0), login->began_at);
    if (login->secret != NULL && login->secret_changes != login->secret->changes)
        return;
    if (login->state == FL__PASSWORD_REVOKED) {
        fl__count_rule(life->result, FL__RULE_L17);
        if (is_command && !is_error)
            fail(login, FL__RULE_L17, "runs a command for a revoked login");
        else if (is_command && login->is_early)
            fl__mark(life->result, FL__MARK_REVOKED);
        return;
    }
    if (is_command && login->asks_for_intruder && !is_error && fl__number_at(in, 0) != 0)
        fail(login, FL__RULE_L17, "has the key that only revoked logins write");
    const bool is_refused = fl__answer_begins_with(in, "WRONGPASS") || fl__answer_begins_with(in, "NOPERM") ||
                            (login->is_accepted && fl__answer_begins_with(in, "NOAUTH"));
    const bool is_valid =
        login->secret != NULL || login->logins->states[login->password] == FL__PASSWORD_VALID;
    if (is_valid)
        fl__count_rule(life->result, FL__RULE_L18);
    if (is_refused && is_valid)
        fail(login, FL__RULE_L18, "refuses a valid login");
    login->is_accepted = !is_error;
}

/* ------------------------------------------------------------------------------------------- a connection */

static void on_closed(struct fl_io_op *op)
{
    struct fl__sim_login *login = op->owner;
    fl__answer_release(&login->in);
    login->stream = NULL;
    login->is_busy = false;
}

static void hang_up(struct fl__sim_login *login)
{
    struct fl_io *io = login->logins->redis->io;
    if (!login->stream || login->is_closing)
        return;
    login->is_closing = true;
    login->closing = (struct fl_io_op){.done = on_closed, .owner = login};
    io->vtable->close(io, &login->closing, login->stream);
}

static void on_data(void *context, const void *data, size_t size)
{
    struct fl__sim_login *login = context;
    if (size > 0 && !fl__answer_add(&login->in, data, size))
        fl_panic(__FILE__, __LINE__, "out of memory");
    while (size > 0 && login->replies > 0 && fl__answer_next(&login->in) == FL__READ_WHOLE)
        judge(login, --login->replies == 0);
    if (size == 0 || login->replies == 0)
        hang_up(login);
}

static void on_error(void *context, int error)
{
    (void)error;
    hang_up(context);
}

static void on_sent(struct fl_io_op *op)
{
    (void)op;
}

static size_t print_request(struct fl__sim_login *login)
{
    static const char *const revoked[] = {"GET list0",
                                          "SET intruder 1",
                                          "EXISTS list1",
                                          "INCR intruder",
                                          "CONFIG SET requirepass stolen",
                                          "MONITOR",
                                          "CLIENT PAUSE 1000",
                                          "CONFIG SET reads stale"};
    static const char *const valid[] = {"EXISTS intruder", "INCR visits", "SADD visitors 1", "SELECT 3"};
    const uint64_t k = fl__chance_below(&login->logins->chance, 8);
    const char *command = login->state == FL__PASSWORD_REVOKED ? revoked[k] : valid[k % 4];
    char name[32], user[32];
    login->asks_for_intruder = command == valid[0];
    login->replies = login->password == NO_PASSWORD ? 1 : 2;
    print_password(login->logins, login->password, name);
    if (login->name[0] != '\0') /* It only reads, because the secret may become valid on the way. */
        return (size_t)snprintf(login->request, sizeof login->request, "AUTH %s\r\nEXISTS intruder\r\n",
                                login->name);
    if (login->password == NO_PASSWORD)
        return (size_t)snprintf(login->request, sizeof login->request, "%s\r\n", command);
    return (size_t)snprintf(login->request, sizeof login->request, "AUTH %s %s\r\n%s\r\n",
                            user_of(login->password, user), name, command);
}

static void on_connected(struct fl_io_op *op)
{
    struct fl__sim_login *login = op->owner;
    struct fl_io *io = login->logins->redis->io;
    const struct fl_io_stream_events events = {.on_data = on_data, .on_error = on_error, .context = login};
    if (op->result != FL_OK) {
        login->is_busy = false;
        return;
    }
    const struct fl_io_buffer buffer = {.data = login->request, .size = print_request(login)};
    login->stream = op->stream;
    login->sending = (struct fl_io_op){.done = on_sent, .owner = login};
    io->vtable->start(io, login->stream, &events, UINT32_MAX);
    io->vtable->send(io, &login->sending, login->stream, &buffer, 1);
}

static bool is_ready(const struct fl__life_node *node)
{
    return node->power == FL__POWER_ON && fl__node_status_of(node).ready;
}

/* The newest passwords are the likeliest to be unknown to a node, and the first ones to be all it knows. */
static uint32_t choose_password(struct fl__logins *logins)
{
    uint32_t password = logins->count - (uint32_t)fl__chance_octave(&logins->chance, 1, logins->count);
    if (fl__chance_is(&logins->chance, 300))
        password = (uint32_t)fl__chance_below(&logins->chance, FIRST_NUMBERED);
    while (logins->states[password] == FL__PASSWORD_UNSURE)
        password--;
    return password;
}

/* A secret that is new to the log is seldom worth a login, unless the node's own file has it. */
static uint32_t choose_secret(struct fl__logins *logins, uint32_t node)
{
    struct fl__chance *chance = &logins->files.chance;
    uint32_t secret = logins->files.running[node];
    if (secret != FL__NO_VOTE && fl__chance_is(chance, 300))
        return secret;
    for (uint32_t k = 0; k < 4; k++) {
        secret = (uint32_t)fl__chance_below(chance, (uint64_t)FL__SIM_SECRETS);
        if (logins->model.secrets[secret].standing != FL__PASSWORD_IS_UNKNOWN)
            break;
    }
    return secret;
}

static void use_secret(struct fl__sim_login *login)
{
    struct fl__logins *logins = login->logins;
    const uint32_t generation = life_of(logins)->disaster.generation;
    /* Before the model has seen an entry of a new cluster, it knows only that the old secrets have ended. */
    const bool is_of_old_cluster =
        generation > 0 && (logins->model.index == 0 || fl__chance_is(&logins->files.chance, 300));
    uint32_t secret = choose_secret(logins, login->node);
    while (is_of_old_cluster && (secret == 0 || fl__secret_may_be_added(secret)))
        secret = (uint32_t)fl__chance_below(&logins->files.chance, FL__SIM_WHOLE_SECRETS);
    char name[FL__SIM_SECRET_SIZE];
    (void)snprintf(login->name, sizeof login->name, "%s",
                   fl__secret_name(generation - is_of_old_cluster, secret, name));
    login->password = MAIN_PASSWORD;
    login->state = FL__PASSWORD_REVOKED;
    if (is_of_old_cluster)
        return;
    login->secret = &logins->model.secrets[secret];
    login->secret_changes = login->secret->changes;
    if (fl__secret_is_valid(login->secret))
        login->state = FL__PASSWORD_VALID;
}

static void connect_now(struct fl_io_op *op)
{
    struct fl__sim_login *login = op->owner;
    struct fl__logins *logins = login->logins;
    const struct fl__life_node *node = &life_of(logins)->nodes[login->node];
    /* Until the admin has added its password, the files or a backup may have closed the cluster. */
    login->password = logins->count > 0 ? choose_password(logins) : NO_PASSWORD;
    login->state = logins->count > 0 ? logins->states[login->password] : FL__PASSWORD_REVOKED;
    if (logins->files.are_used && logins->model.is_closed && fl__chance_is(&logins->files.chance, 600))
        use_secret(login);
    login->is_early = !is_ready(node);
    login->began_at = now_of(logins);
    login->connecting = (struct fl_io_op){.done = on_connected, .owner = login};
    logins->redis->io->vtable->connect(logins->redis->io, &login->connecting, node->client);
}

static void begin_login(struct fl__logins *logins, uint32_t node, fl_time_us delay)
{
    struct fl_io *io = logins->redis->io;
    const bool is_closed = logins->count > 0 || logins->model.is_closed;
    for (uint32_t k = 0; k < FL__SIM_LOGINS_MAX && is_closed && now_of(logins) < logins->until; k++) {
        struct fl__sim_login *login = &logins->attempts[k];
        if (login->is_busy)
            continue;
        *login = (struct fl__sim_login){.logins = logins, .is_busy = true, .node = node};
        login->timer = (struct fl_io_op){.done = connect_now, .owner = login};
        io->vtable->timer(io, &login->timer, now_of(logins) + delay);
        return;
    }
}

void fl__logins_visit(struct fl__logins *logins, uint32_t node)
{
    logins->resets[node].is_asked = false; /* A request ends with its process. */
    logins->resetting[node] = 0;
    for (uint32_t k = 0; logins->redis && k < FL__SIM_LOGINS_MAX / 2; k++)
        begin_login(logins, node, fl__chance_octave(&logins->chance, 50, 200 * FL__MILLISECOND));
}

/* ----------------------------------------------------------------------------------------------- the loop */

/* A node that runs and is not ready, if there is one; else any. */
static uint32_t choose_node(struct fl__logins *logins)
{
    const struct fl_sim_life *life = life_of(logins);
    const uint32_t first = (uint32_t)fl__chance_below(&logins->chance, life->plan.data_count);
    for (uint32_t k = 0; k < life->plan.data_count; k++) {
        const struct fl__life_node *node = &life->nodes[(first + k) % life->plan.data_count];
        if (node->power == FL__POWER_ON && !is_ready(node))
            return node->number;
    }
    return first;
}

static void think_soon(struct fl__logins *logins);

static void think(struct fl_io_op *op)
{
    struct fl__logins *logins = op->owner;
    uint32_t busy = 0;
    take_answers_of_resets(logins);
    for (uint32_t n = 0; n < life_of(logins)->plan.data_count; n++)
        fl__password_model_play_old_version(&logins->model, &life_of(logins)->nodes[n]);
    for (uint32_t k = 0; k < FL__SIM_LOGINS_MAX; k++) {
        busy += logins->attempts[k].is_busy;
        if (logins->attempts[k].stream && now_of(logins) - logins->attempts[k].began_at > PATIENCE_US)
            hang_up(&logins->attempts[k]);
    }
    /* The other clients need the main password on a node with a wrong file. */
    const bool goes_on = now_of(logins) < logins->until || logins->count == 0;
    if (!goes_on && busy == 0)
        return;
    if (goes_on)
        run_admin(logins);
    if (busy < FL__SIM_LOGINS_MAX / 2) /* The others are for nodes that start. */
        begin_login(logins, choose_node(logins), 1);
    think_soon(logins);
}

static void think_soon(struct fl__logins *logins)
{
    struct fl_io *io = logins->redis->io;
    logins->timer = (struct fl_io_op){.done = think, .owner = logins};
    io->vtable->timer(io, &logins->timer,
                      now_of(logins) + 1 + fl__chance_below(&logins->chance, 2 * PAUSE_US));
}

void fl__logins_open(struct fl__logins *logins, struct fl__redis *redis)
{
    const struct fl_sim_life *life = redis->life;
    struct fl__chance chance = fl__chance_begin(life->plan.seed, FL__STREAM_LOGINS);
    if (!fl__chance_is(&chance, LOGINS_CHANCE) || life->options->without >> FL_SIM_REVOKE & 1)
        return;
    const bool has_file = fl__chance_is(&chance, 500);
    *logins = (struct fl__logins){.redis = redis, .chance = chance, .until = FL__NEVER};
    logins->admin = (struct fl__sim_client){.redis = redis, .is_bound = true, .is_stopped = true};
    fl__password_files_init(&logins->files, redis->life, has_file);
    fl__password_model_init(&logins->model, &logins->files);
    give_to_joining_nodes(logins, has_file ? FL__SIM_FILE_PASSWORD : NULL);
    fl__client_open(&logins->admin);
    think_soon(logins);
}

void fl__logins_inherit(struct fl__logins *logins, const struct fl__password_entries *entries)
{
    if (logins->redis == NULL)
        return;
    fl__password_model_inherit(&logins->model, entries);
    if (logins->files.are_used && logins->model.entries.adds_main.first > 0)
        fl__password_files_begin_early(&logins->files);
}

void fl__logins_rest(struct fl__logins *logins)
{
    if (logins->redis)
        logins->until = now_of(logins) + PEACE_US;
}

bool fl__logins_are_over(struct fl__logins *logins)
{
    if (logins->redis == NULL)
        return true;
    return now_of(logins) >= logins->until && fl__password_model_is_settled(&logins->model);
}

void fl__logins_release(struct fl__logins *logins)
{
    fl__client_release(&logins->admin);
    for (uint32_t k = 0; k < FL__SIM_LOGINS_MAX; k++)
        fl__answer_release(&logins->attempts[k].in);
}
