/* serve_options.c - replaces the options that `up` gives to each node: see serve_options.h. */
#include "cli/up/serve_options.h"

#include "cli/common/advice.h"
#include "cli/common/verb.h"
#include "cli/up/up.h"

#include <stdlib.h>
#include <string.h>

/* `option` is "--NAME" or "--NAME=VALUE". */
static bool is_given_again(const struct fl__command_line *call, const char *option)
{
    const size_t size = strcspn(option, "=");
    for (unsigned i = 0; i < call->rest_count; i++)
        if (strcspn(call->rest[i], "=") == size && strncmp(call->rest[i], option, size) == 0)
            return true;
    return false;
}

static bool find_dropped(struct up *up)
{
    size_t size;
    bool is_dropped = false; /* The option to which the current word belongs. */
    FILE *out = open_memstream(&up->dropped, &size);
    if (out == NULL)
        return false;
    for (unsigned i = 0; i < up->cluster.serve_count; i++) {
        const char *text = up->cluster.serve[i];
        if (strncmp(text, "--", 2) == 0)
            is_dropped = !is_given_again(up->call, text);
        if (is_dropped)
            fprintf(out, " %s", FL__SHELL_WORD(text));
    }
    return fclose(out) == 0;
}

bool fl__serve_options_replace(struct up *up)
{
    struct fl__cluster *cluster = &up->cluster;
    if (up->call->rest == NULL)
        return true;
    if (!find_dropped(up))
        return false;
    for (unsigned i = 0; i < cluster->serve_count; i++)
        free(cluster->serve[i]);
    free(cluster->serve);
    cluster->serve_count = 0;
    cluster->serve = calloc(up->call->rest_count + 1, sizeof *cluster->serve);
    for (unsigned i = 0; i < up->call->rest_count && cluster->serve != NULL; i++) {
        cluster->serve[i] = strdup(up->call->rest[i]);
        if (cluster->serve[i] == NULL)
            return false;
        cluster->serve_count++;
    }
    return cluster->serve != NULL;
}

static bool has_dropped(const struct up *up)
{
    return up->dropped != NULL && up->dropped[0] != '\0';
}

void fl__serve_options_print_dropped(const struct up *up)
{
    if (has_dropped(up) && !fl__settings_flag(&up->call->settings, "quiet"))
        printf("The options after -- replace all earlier ones. These are dropped:%s\n", up->dropped);
}

void fl__serve_options_print_unsaved(const struct up *up)
{
    const struct fl__command_line *call = up->call;
    if (call->rest_count == 0 && !has_dropped(up))
        return;
    const char *dir = FL__DIR_OPTION(&call->settings);
    printf("  note   the options after -- were not saved, because the nodes run. To restart with them:\n"
           "         %s down%s && %s up%s --",
           call->program, dir, call->program, dir);
    for (unsigned i = 0; i < call->rest_count; i++)
        printf(" %s", FL__SHELL_WORD(call->rest[i]));
    printf("\n");
    if (has_dropped(up))
        printf("         That drops these earlier options, unless you add them:%s\n", up->dropped);
}
