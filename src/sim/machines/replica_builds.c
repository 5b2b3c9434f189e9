/* replica_builds.c - draws the edits of a simulated program: see replica_builds.h. */
#include "sim/machines/replica_builds.h"

#include "replica/build.h"

#include <string.h>

static void make_ids(const struct fl__sim_builds *builds, struct fl__sim_build *build)
{
    const char name[] = {'v', build->name, '\0'}, code[] = {build->code, '\0'};
    const struct fl_replica_options options = {.release = builds->is_named ? name : NULL,
                                               .build = builds->has_option ? code : NULL};
    build->made = fl__build_make(&options, (uint8_t)build->code);
    build->old = fl__build_make(&options, 0);
}

/* Each program has a price of its own, which is its number from 1. */
static void set_prices(const struct fl__sim_builds *builds, struct fl__sim_build *build,
                       uint32_t from_version)
{
    for (uint32_t version = from_version; version <= FL__PROGRAM_VERSION_MAX; version++)
        build->prices[version] = builds->count;
}

const struct fl__sim_build *fl__builds_begin(struct fl__sim_builds *builds, struct fl__chance *chance)
{
    struct fl__sim_build *first = &builds->list[builds->count++];
    builds->is_named = fl__chance_is(chance, 400);
    builds->has_option = fl__chance_is(chance, 400);
    *first = (struct fl__sim_build){.source = 'A', .code = 'A', .name = 'A'};
    set_prices(builds, first, 0);
    make_ids(builds, first);
    return first;
}

static const struct fl__sim_build *add(struct fl__sim_builds *builds, struct fl__chance *chance,
                                       const struct fl__sim_build *from, enum fl__edit edit, bool is_guarded)
{
    struct fl__sim_build *build = &builds->list[builds->count];
    *build = *from;
    build->source = (char)('A' + builds->count++);
    build->edit = edit;
    if (edit == FL__EDIT_VERSION)
        set_prices(builds, build, ++build->version);
    if (edit == FL__EDIT_VERSION || edit == FL__EDIT_SETTING)
        return build;
    build->code = build->source;
    build->layout += edit == FL__EDIT_REFACTORING;
    if (edit == FL__EDIT_LOGIC)
        set_prices(builds, build, 0);
    if (fl__chance_is(chance, 500))
        build->version = 0; /* A switch may lead back to a lower version. */
    const bool forgets_name = (is_guarded || builds->has_option) && fl__chance_is(chance, 500);
    if (edit >= FL__EDIT_CANNOT_LOAD && !forgets_name)
        build->name = build->source;
    make_ids(builds, build);
    return build;
}

static enum fl__edit draw_edit(const struct fl__sim_builds *builds, struct fl__chance *chance,
                               const struct fl__sim_build *from)
{
    static const enum fl__edit usual[] = {FL__EDIT_COMMENT,     FL__EDIT_REFACTORING, FL__EDIT_SETTING,
                                          FL__EDIT_CANNOT_LOAD, FL__EDIT_LOGIC,       FL__EDIT_LOGIC,
                                          FL__EDIT_LOGIC};
    /* A build gets each version only once, because two prices for one version would be two logics. */
    const uint32_t highest = fl__builds_find(builds, from->made.id)->version;
    const bool may_raise =
        builds->has_option && from->version == highest && highest < FL__PROGRAM_VERSION_MAX;
    if (may_raise && fl__chance_is(chance, highest == 0 ? 700 : 300))
        return FL__EDIT_VERSION;
    return usual[fl__chance_below(chance, sizeof usual / sizeof *usual)];
}

const struct fl__sim_build *fl__builds_edit(struct fl__sim_builds *builds, struct fl__chance *chance,
                                            const struct fl__sim_build *from, bool is_guarded)
{
    const enum fl__edit edit = draw_edit(builds, chance, from);
    const bool may_harm = is_guarded || builds->has_option || builds->is_named;
    return add(builds, chance, from, edit >= FL__EDIT_CANNOT_LOAD && !may_harm ? FL__EDIT_COMMENT : edit,
               is_guarded);
}

const struct fl__sim_build *fl__builds_add_rival(struct fl__sim_builds *builds, struct fl__chance *chance,
                                                 const struct fl__sim_build *from, bool is_guarded)
{
    const bool may_harm = is_guarded || builds->has_option;
    return add(builds, chance, from, may_harm ? FL__EDIT_LOGIC : FL__EDIT_COMMENT, is_guarded);
}

/* The first program with a name stands for all that the previous version of Fairlead cannot tell from it. */
const struct fl__sim_build *fl__builds_find(const struct fl__sim_builds *builds, uint64_t id)
{
    const struct fl__sim_build *found = NULL;
    for (const struct fl__sim_build *build = builds->list; build < builds->list + builds->count; build++)
        if ((build->made.id == id || build->old.id == id) && (!found || build->version > found->version))
            found = build;
    return found;
}

const struct fl__sim_build *fl__builds_find_named(const struct fl__sim_builds *builds, const char *text)
{
    for (const struct fl__sim_build *build = builds->list; build < builds->list + builds->count; build++) {
        const char *name_end = strchr(build->made.label, ' '); /* A label may lack the release's name. */
        if (strstr(text, name_end ? name_end + 1 : build->made.label) || strstr(text, build->old.label))
            return fl__builds_find(builds, build->made.id);
    }
    return NULL;
}
