/* request.c - sends one command to one node: see request.h. */
#include "cli/query/request.h"

#include <stdio.h>

bool fl__request(const struct fl__asker *asker, const char *address, struct fl__ask *ask)
{
    snprintf(ask->address, sizeof ask->address, "%s", address);
    fl__ask_all(asker, ask, 1);
    return ask->answered && ask->problem.cause == FL__CAUSE_NONE;
}
