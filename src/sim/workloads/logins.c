/* logins.c - passwords that are added and revoked, and clients that log in with them.
 *
 * An admin gives the default user a password, which ends access without any. The password file's stays valid
 * until the admin removes it, but for old levels. The admin adds and revokes passwords of two users. Clients
 * connect, log in and send one command. They prefer nodes that start, join, or install a snapshot: these do
 * not know the present users yet.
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
 * An operator also writes secrets to the password files, one file at a time, and adds, revokes and resets
 * them. Secrets are used again, as in a rollback. A model of the rule in docs/server/users.md, with no
 * overlap, says when each counts as valid or as revoked. */
#include "sim/workloads/logins.h"

#include "core/core.h"
#include "sim/common/marks.h"
#include "sim/common/sim.h"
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

/* The other secrets are only ever in files, so a backup must not make them valid. */
static bool may_be_added(uint32_t secret)
{
    return secret % 2 == 1;
}

static void init_files(struct fl__password_files *files, struct fl_sim_life *life)
{
    *files = (struct fl__password_files){
        .life = life, .chance = fl__chance_begin(life->plan.seed, FL__STREAM_PASSWORD_FILES)};
    for (uint32_t k = 1; k < FL__SIM_SECRETS; k++) {
        /* An entry of an old level may have revoked all passwords that are not added. */
        files->secrets[k].in_file = life->upgrade.from == 0 ? FL__PASSWORD_VALID : FL__PASSWORD_UNSURE;
        files->secrets[k].added = FL__PASSWORD_REVOKED;
    }
}

const char *fl__password_files_name(const struct fl__password_files *files, uint32_t secret, char out[32])
{
    if (secret == 0)
        return FL__SIM_FILE_PASSWORD;
    (void)snprintf(out, 32, "f%" PRIu32 "-%" PRIu32,
                   files->life->disaster.generation - secret / FL__SIM_SECRETS, secret % FL__SIM_SECRETS);
    return out;
}

/* ---------------------------------------------------------------------------------------------- the model */

static enum fl__password_state state_in_file(const struct fl__password_files *files, uint32_t secret)
{
    return files->is_reset_in_doubt || files->secrets[secret].is_in_doubt ? FL__PASSWORD_UNSURE
                                                                          : files->secrets[secret].in_file;
}

/* What the rule says about a login at that node. */
static enum fl__password_state expect_secret(const struct fl__password_files *files, uint32_t secret,
                                             uint32_t node)
{
    if (secret >= FL__SIM_SECRETS)
        return !may_be_added(secret) && state_in_file(files, files->files[node]) == FL__PASSWORD_VALID
                   ? FL__PASSWORD_REVOKED
                   : FL__PASSWORD_UNSURE;
    const struct fl__sim_secret *state = &files->secrets[secret];
    if (state_in_file(files, secret) != FL__PASSWORD_VALID || files->files[node] == secret ||
        files->common == secret)
        return state_in_file(files, secret);
    return state->may_be_held ? FL__PASSWORD_UNSURE : state->added;
}

/* The members as bits, if all of them run, know the last step, and have nothing to propose. Otherwise 0. */
static uint32_t find_settled_members(const struct fl__password_files *files)
{
    struct fl_node_status leader = {0};
    const struct fl__life_node *nodes = files->life->nodes, *end = nodes + files->life->plan.count;
    uint32_t members = 0, count = 0;
    for (const struct fl__life_node *node = nodes; node < end; node++) {
        if (node->power == FL__POWER_ON && fl__node_status_of(node).role == FL_LEADER)
            leader = fl__node_status_of(node);
    }
    for (const struct fl__life_node *node = nodes; node < end; node++) {
        if (node->power != FL__POWER_ON)
            continue;
        const struct fl_node_status status = fl__node_status_of(node);
        for (uint32_t k = 0; k < leader.peer_count; k++) {
            if (leader.peers[k].member.id == status.id && status.term == leader.term &&
                status.applied >= files->step_commit) {
                members |= 1u << node->number;
                count++;
            }
        }
    }
    return count == leader.peer_count ? members : 0;
}

static void note_step(struct fl__password_files *files)
{
    files->steps++;
    files->is_settled = false;
    for (uint32_t n = 0; n < files->life->plan.count; n++) {
        const struct fl__life_node *node = &files->life->nodes[n];
        if (node->power == FL__POWER_ON && fl__node_status_of(node).commit > files->step_commit)
            files->step_commit = fl__node_status_of(node).commit;
    }
}

/* Notes whether the log agrees with all members' files. The operator may act once `has_begun` is set. */
static void look_at_files(struct fl__password_files *files)
{
    const uint32_t members =
        files->is_settled || files->life->upgrade.done_at == FL__NEVER ? 0 : find_settled_members(files);
    uint32_t in_files = 0;
    bool are_all_valid = true;
    if (members == 0)
        return;
    files->has_begun = files->is_settled = true;
    for (uint32_t n = 0; n < files->life->plan.data_count; n++) {
        struct fl__sim_secret *state = &files->secrets[files->files[n]];
        in_files |= 1u << files->files[n];
        if (members >> n & 1 && state_in_file(files, files->files[n]) == FL__PASSWORD_VALID)
            state->is_known = state->was_held = true;
        else if (members >> n & 1)
            are_all_valid = false;
    }
    for (uint32_t k = 1; are_all_valid && k < FL__SIM_SECRETS; k++) {
        struct fl__sim_secret *state = &files->secrets[k];
        state->may_be_held = in_files >> k & 1;
        if (!state->may_be_held && state->was_held)
            state->added = FL__PASSWORD_REVOKED;
        if (in_files == 1u << k)
            files->common = k;
    }
}

static void acknowledge_step(struct fl__password_files *files)
{
    struct fl__sim_secret *state = &files->secrets[files->subject];
    note_step(files);
    if (files->sign == 'r') {
        files->is_reset_in_doubt = false;
        for (state = files->secrets + 1; state < files->secrets + FL__SIM_SECRETS; state++) {
            if (state->is_known || state->was_written)
                state->in_file = state->is_known ? FL__PASSWORD_REVOKED : FL__PASSWORD_UNSURE;
        }
        return;
    }
    state->in_file = files->sign == '>' ? FL__PASSWORD_VALID : FL__PASSWORD_REVOKED;
    state->added = state->may_be_held ? FL__PASSWORD_UNSURE : state->in_file;
    state->is_known = true;
    state->was_held = state->is_in_doubt = false;
}

/* ------------------------------------------------------------------------------------------- the operator */

void fl__password_files_reread(const struct fl__password_files *files, const struct fl__life_node *node)
{
    char name[32];
    const char *password = fl__password_files_name(files, files->files[node->number], name);
    if (fl_server_change_password(node->server, password, false) != FL_OK)
        fl_panic(__FILE__, __LINE__, "a server refuses a password");
}

static void write_file(struct fl__password_files *files, const struct fl__life_node *node)
{
    struct fl__sim_secret *state = &files->secrets[files->target];
    files->files[node->number] = files->target;
    state->was_written = state->may_be_held = true;
    if (state->added == FL__PASSWORD_VALID)
        state->added = FL__PASSWORD_UNSURE;
    if (files->target != files->common && state_in_file(files, files->target) != FL__PASSWORD_REVOKED)
        files->common = 0;
    if (node->power == FL__POWER_ON)
        fl__password_files_reread(files, node);
    note_step(files);
}

static bool begin_command(struct fl__password_files *files, char sign, uint32_t secret, char line[120])
{
    char name[32];
    if (files->is_reset_in_doubt || files->secrets[secret].is_in_doubt)
        return false;
    files->sign = sign;
    files->subject = secret;
    files->is_reset_in_doubt = sign == 'r';
    files->secrets[secret].is_in_doubt = sign != 'r';
    if (sign == '>')
        files->common = 0;
    if (sign == 'r')
        (void)snprintf(line, 120, "ACL SETUSER default resetpass >" FL__SIM_MAIN_PASSWORD);
    else
        (void)snprintf(line, 120, "ACL SETUSER default %c%s", sign,
                       fl__password_files_name(files, secret, name));
    note_step(files);
    return true;
}

/* True: the step is the command in `line`, whose reply is due before the next step. */
static bool take_step(struct fl__password_files *files, char line[120])
{
    bool is_rolling = false;
    for (uint32_t n = 0; n < files->life->plan.data_count; n++) {
        is_rolling |= files->files[n] != files->target;
        if (files->files[n] != files->target && fl__chance_is(&files->chance, 700))
            write_file(files, &files->life->nodes[n]);
    }
    if (!fl__chance_is(&files->chance, is_rolling || !files->is_settled ? 100 : 600))
        return false;
    const uint32_t secret = 1 + (uint32_t)fl__chance_below(&files->chance, FL__SIM_SECRETS - 1);
    if (fl__chance_is(&files->chance, 70))
        return begin_command(files, 'r', 0, line);
    if (fl__chance_is(&files->chance, 800))
        files->target = secret;
    if (files->secrets[secret].is_known && state_in_file(files, secret) == FL__PASSWORD_VALID &&
        fl__chance_is(&files->chance, 600))
        return begin_command(files, '<', secret, line);
    return may_be_added(secret) && fl__chance_is(&files->chance, 700) &&
           begin_command(files, '>', secret, line);
}

/* ---------------------------------------------------------------------------------------------- the admin */

/* After the main password was added. An entry of an old level may have replaced the file's password, and an
 * earlier cluster may have removed it. */
static enum fl__password_state state_of_file_password(const struct fl__logins *logins)
{
    const struct fl_sim_life *life = life_of(logins);
    if (!logins->has_file)
        return FL__PASSWORD_REVOKED;
    return life->upgrade.from == 0 && life->disaster.generation == 0 ? FL__PASSWORD_VALID
                                                                     : FL__PASSWORD_UNSURE;
}

static void on_changed(void *context, uint32_t list, const char *bytes, size_t size)
{
    struct fl__logins *logins = context;
    (void)list, (void)bytes, (void)size;
    logins->is_changing = false;
    const bool was_gone = logins->changed == FILE_PASSWORD &&
                          fl__answer_begins_with(&logins->admin.in, "ERR Error in ACL SETUSER");
    logins->has_failed = !fl__answer_begins_with(&logins->admin.in, "OK") && !was_gone;
    if (logins->has_failed)
        return;
    logins->states[logins->changed] = logins->revokes ? FL__PASSWORD_REVOKED : FL__PASSWORD_VALID;
    if (!logins->revokes && logins->files.is_reset_in_doubt) /* That reset may still take effect. */
        logins->states[logins->changed] = FL__PASSWORD_UNSURE;
    if (logins->changed != MAIN_PASSWORD)
        return;
    logins->states[NO_PASSWORD] = FL__PASSWORD_REVOKED;
    logins->states[FILE_PASSWORD] = state_of_file_password(logins);
    logins->count = FIRST_NUMBERED;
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
    logins->is_changing = true;
    logins->changed_at = now_of(logins);
    fl__client_ask(&logins->admin, line, on_changed, logins);
    fl__client_send(&logins->admin);
}

static void on_secret_changed(void *context, uint32_t list, const char *bytes, size_t size)
{
    struct fl__logins *logins = context;
    (void)list, (void)bytes, (void)size;
    logins->is_changing = false;
    logins->has_failed = !fl__answer_begins_with(&logins->admin.in, "OK");
    if (!logins->has_failed)
        acknowledge_step(&logins->files);
}

static bool ends_with_reset(uint32_t password)
{
    char user[32];
    return password != MAIN_PASSWORD && strcmp(user_of(password, user), "default") == 0;
}

static void change_files(struct fl__logins *logins)
{
    char line[120];
    const bool has_command = take_step(&logins->files, line);
    for (uint32_t k = FILE_PASSWORD; k < logins->count; k++) {
        if (logins->states[k] == FL__PASSWORD_VALID &&
            (k == FILE_PASSWORD || (logins->files.is_reset_in_doubt && ends_with_reset(k))))
            logins->states[k] = FL__PASSWORD_UNSURE;
    }
    if (!has_command)
        return;
    logins->is_changing = true;
    logins->changed_at = now_of(logins);
    fl__client_ask(&logins->admin, line, on_secret_changed, logins);
    fl__client_send(&logins->admin);
}

static void run_admin(struct fl__logins *logins)
{
    if (logins->has_failed || (logins->is_changing && now_of(logins) - logins->changed_at > PATIENCE_US)) {
        const uint32_t node = (uint32_t)fl__chance_below(&logins->chance, life_of(logins)->plan.data_count);
        fl__client_move(&logins->admin, node);
        logins->has_failed = false;
    } else if (!logins->is_changing && logins->files.has_begun && fl__chance_is(&logins->files.chance, 600)) {
        change_files(logins);
    } else if (!logins->is_changing && (logins->count == 0 || fl__chance_is(&logins->chance, 500))) {
        change(logins);
    }
}

/* -------------------------------------------------------------------------------------------- the checker */

static void fail(const struct fl__sim_login *login, enum fl__rule rule, const char *what)
{
    struct fl_sim_life *life = life_of(login->logins);
    char text[400], name[32];
    print_password(login->logins, login->password, name);
    if (login->secret != 0)
        (void)fl__password_files_name(&login->logins->files, login->secret, name);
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
    if (login->secret != 0 && login->steps != login->logins->files.steps)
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
    if (login->logins->states[login->password] == FL__PASSWORD_VALID)
        fl__count_rule(life->result, FL__RULE_L18);
    if (is_refused && login->logins->states[login->password] == FL__PASSWORD_VALID)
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
    if (login->secret != 0) /* It only reads, because the secret may become valid on the way. */
        return (size_t)snprintf(login->request, sizeof login->request, "AUTH %s\r\nEXISTS intruder\r\n",
                                fl__password_files_name(&login->logins->files, login->secret, name));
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

static void maybe_choose_secret(struct fl__sim_login *login)
{
    struct fl__password_files *files = &login->logins->files;
    const uint32_t count = files->life->disaster.generation > 0 ? 2 * FL__SIM_SECRETS : FL__SIM_SECRETS;
    for (uint32_t k = 0; k < 4 && login->secret == 0; k++) {
        const uint32_t secret = (uint32_t)fl__chance_below(&files->chance, count);
        const enum fl__password_state state = expect_secret(files, secret, login->node);
        if (state == FL__PASSWORD_UNSURE || (secret < FL__SIM_SECRETS && !files->secrets[secret].is_known))
            continue;
        login->password = MAIN_PASSWORD;
        login->secret = secret;
        login->steps = files->steps;
        login->state = state;
    }
}

static void connect_now(struct fl_io_op *op)
{
    struct fl__sim_login *login = op->owner;
    struct fl__logins *logins = login->logins;
    const struct fl__life_node *node = &life_of(logins)->nodes[login->node];
    login->password = choose_password(logins);
    login->state = logins->states[login->password];
    if (logins->files.has_begun)
        maybe_choose_secret(login);
    login->is_early = !is_ready(node);
    login->began_at = now_of(logins);
    login->connecting = (struct fl_io_op){.done = on_connected, .owner = login};
    logins->redis->io->vtable->connect(logins->redis->io, &login->connecting, node->client);
}

static void begin_login(struct fl__logins *logins, uint32_t node, fl_time_us delay)
{
    struct fl_io *io = logins->redis->io;
    for (uint32_t k = 0; k < FL__SIM_LOGINS_MAX && logins->count > 0 && now_of(logins) < logins->until; k++) {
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
    if (logins->has_file && logins->count > 0)
        look_at_files(&logins->files);
    for (uint32_t k = 0; k < FL__SIM_LOGINS_MAX; k++) {
        busy += logins->attempts[k].is_busy;
        if (logins->attempts[k].stream && now_of(logins) - logins->attempts[k].began_at > PATIENCE_US)
            hang_up(&logins->attempts[k]);
    }
    if (now_of(logins) >= logins->until && busy == 0)
        return;
    if (now_of(logins) < logins->until)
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
    *logins = (struct fl__logins){.redis = redis, .chance = chance, .has_file = has_file, .until = FL__NEVER};
    logins->admin = (struct fl__sim_client){.redis = redis, .is_bound = true, .is_stopped = true};
    init_files(&logins->files, redis->life);
    fl__client_open(&logins->admin);
    think_soon(logins);
}

void fl__logins_rest(struct fl__logins *logins)
{
    if (logins->redis)
        logins->until = now_of(logins) + PEACE_US;
}

void fl__logins_release(struct fl__logins *logins)
{
    fl__client_release(&logins->admin);
    for (uint32_t k = 0; k < FL__SIM_LOGINS_MAX; k++)
        fl__answer_release(&logins->attempts[k].in);
}
