/* verb.c - walks through the list of verbs, and finds a verb by its name. */
#include "cli/common/verb.h"

#include <stdio.h>
#include <string.h>

static const struct fl__listed_verb *place_of(const struct fl__verb *verb)
{
    const struct fl__listed_verb *place = fl__verbs;
    while (place->verb != NULL && place->verb != verb)
        place++;
    fl_assert(place->verb != NULL);
    return place;
}

const struct fl__verb *fl__verb_first(void)
{
    return fl__verbs[0].verb;
}

const struct fl__verb *fl__verb_next(const struct fl__verb *verb)
{
    return place_of(verb)[1].verb;
}

const char *fl__verb_section(const struct fl__verb *verb)
{
    return place_of(verb)->section;
}

const struct fl__verb *fl__verb_find(const char *name)
{
    for (const struct fl__verb *verb = fl__verb_first(); verb != NULL; verb = fl__verb_next(verb)) {
        if (strcmp(verb->name, name) == 0)
            return verb;
    }
    return NULL;
}

const struct fl__verb *fl__verb_of(unsigned count, const char *const *words, unsigned *used)
{
    char both[64];
    *used = 2;
    if (count >= 2) {
        snprintf(both, sizeof both, "%s %s", words[0], words[1]);
        const struct fl__verb *verb = fl__verb_find(both);
        if (verb != NULL)
            return verb;
    }
    *used = 1;
    return fl__verb_find(words[0]);
}

bool fl__verb_is_of_group(const struct fl__verb *verb, const char *first)
{
    size_t length = strlen(first);
    return strncmp(verb->name, first, length) == 0 && verb->name[length] == ' ';
}

bool fl__call_has_argument(const struct fl__command_line *call, const char *word)
{
    for (unsigned k = 0; k < call->argument_count; k++)
        if (strcmp(call->arguments[k], word) == 0)
            return true;
    return false;
}
