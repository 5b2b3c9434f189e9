/* password_files.c - the password files of simulated nodes, and their operator: see password_files.h. */
#include "sim/majorities/password_files.h"

#include "sim/common/sim.h"

#include <inttypes.h>
#include <stdio.h>

#define ENDLESS_OVERLAP_US (3600 * FL__SECOND)

const char *fl__secret_name(uint32_t generation, uint32_t secret, char out[FL__SIM_SECRET_SIZE])
{
    if (secret == 0)
        return FL__SIM_FILE_PASSWORD;
    (void)snprintf(out, FL__SIM_SECRET_SIZE, "f%" PRIu32 "-%" PRIu32 "%s", generation,
                   secret % FL__SIM_WHOLE_SECRETS, secret < FL__SIM_WHOLE_SECRETS ? "-end" : "");
    return out;
}

static fl_time_us draw_overlap(struct fl__chance *chance)
{
    if (fl__chance_is(chance, 300))
        return 0;
    return fl__chance_is(chance, 200) ? ENDLESS_OVERLAP_US
                                      : fl__chance_octave(chance, 200, 3000) * FL__MILLISECOND;
}

/* No file, or any secret. */
static uint32_t draw_mistake(struct fl__chance *chance)
{
    return fl__chance_is(chance, 500) ? FL__NO_VOTE
                                      : (uint32_t)fl__chance_below(chance, FL__SIM_WHOLE_SECRETS);
}

void fl__password_files_init(struct fl__password_files *files, struct fl_sim_life *life, bool are_used)
{
    *files = (struct fl__password_files){
        .life = life,
        .chance = fl__chance_begin(life->plan.seed + life->disaster.generation, FL__STREAM_PASSWORD_FILES),
        .are_used = are_used};
    for (uint32_t n = 0; n < FL__LIFE_NODES_MAX; n++)
        files->on_disk[n] = files->running[n] = are_used ? 0 : FL__NO_VOTE;
    if (!are_used)
        return;
    files->overlap_us = draw_overlap(&files->chance);
    files->forgets_witnesses = fl__chance_is(&files->chance, 400);
    /* One wrong file from the start. A restored cluster may need all of its files to let the admin in. */
    const uint32_t mistake_chance = life->upgrade.from != 0 ? 900 : 400;
    if (life->plan.count >= 3 && life->disaster.generation == 0 &&
        fl__chance_is(&files->chance, mistake_chance))
        files->on_disk[fl__chance_below(&files->chance, life->plan.count)] = draw_mistake(&files->chance);
}

void fl__password_files_begin_early(struct fl__password_files *files)
{
    files->has_begun = true;
    if (!fl__chance_is(&files->chance, 400))
        return;
    for (uint32_t n = 0; n < FL__LIFE_NODES_MAX; n++)
        files->on_disk[n] = FL__NO_VOTE;
}

void fl__password_files_fill_options(struct fl__password_files *files, const struct fl__life_node *node,
                                     struct fl_server_options *options, char name[FL__SIM_SECRET_SIZE])
{
    uint32_t *secret = &files->on_disk[node->number];
    if (!files->are_used)
        return;
    if (files->has_begun && fl__chance_is(&files->chance, 400))
        *secret = draw_mistake(&files->chance);
    files->running[node->number] = *secret;
    files->writes[node->number] = FL__FILE_UNTOUCHED;
    options->password_overlap_us = files->overlap_us;
    if (*secret != FL__NO_VOTE)
        options->password = fl__secret_name(files->life->disaster.generation, *secret, name);
}

/* A running server notices that its file has changed. A process without a file reads none. */
static void reread(struct fl__password_files *files, uint32_t n)
{
    const uint32_t before = files->running[n], secret = files->on_disk[n];
    char name[FL__SIM_SECRET_SIZE];
    if (files->servers[n] == NULL || before == FL__NO_VOTE || before == secret)
        return;
    const bool is_completed =
        files->writes[n] != FL__FILE_UNTOUCHED && before == FL__SIM_WHOLE_SECRETS + secret;
    files->writes[n] = is_completed ? FL__FILE_COMPLETED : FL__FILE_WRITTEN;
    files->running[n] = secret;
    const char *password = fl__secret_name(files->life->disaster.generation, secret, name);
    if (fl_server_change_password(files->servers[n], password, before >= FL__SIM_WHOLE_SECRETS) != FL_OK)
        fl_panic(__FILE__, __LINE__, "a server refuses a password");
}

void fl__password_files_set_server(struct fl__password_files *files, const struct fl__life_node *node,
                                   struct fl_server *server)
{
    files->servers[node->number] = server;
    if (files->are_used) /* Opening takes time, and the operator may have written the file meanwhile. */
        reread(files, node->number);
}

bool fl__password_files_roll_out(struct fl__password_files *files)
{
    bool is_rolling = false;
    if (files->target >= FL__SIM_WHOLE_SECRETS && fl__chance_is(&files->chance, 300))
        files->target -= FL__SIM_WHOLE_SECRETS;
    for (uint32_t n = 0; n < files->life->plan.count; n++) {
        const bool is_forgotten = files->forgets_witnesses && fl__life_is_witness(&files->life->nodes[n]);
        if (files->on_disk[n] == files->target || is_forgotten)
            continue;
        is_rolling = true;
        if (fl__chance_is(&files->chance, 500)) {
            files->on_disk[n] = files->target;
            reread(files, n);
        }
    }
    return is_rolling || files->target >= FL__SIM_WHOLE_SECRETS;
}

void fl__password_files_aim_at(struct fl__password_files *files, uint32_t secret)
{
    const bool is_by_halves = secret != 0 && fl__chance_is(&files->chance, 250);
    files->target = is_by_halves ? FL__SIM_WHOLE_SECRETS + secret : secret;
}
