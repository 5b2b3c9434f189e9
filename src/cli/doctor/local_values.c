/* local_values.c - finds and counts the members' values for `doctor`: see local_values.h. */
#include "cli/doctor/local_values.h"

#include "cli/common/value.h"
#include "cli/doctor/doctor.h"
#include "keyspace/entry/levels.h"

static int count_members(uint32_t members)
{
    return __builtin_popcount(members);
}

static struct fl__reported_values read_report(const struct fl__survey *survey,
                                              const struct fl__view *informant)
{
    struct fl__reported_values values = {.survey = survey,
                                         .informant = informant,
                                         .of = informant->vitals.values,
                                         .has_level = informant->level >= FL__AGREEMENT_LEVEL};
    for (unsigned k = 0; k < survey->count; k++) {
        const struct fl__view *view = &survey->views[k];
        if (fl__survey_is_gone(survey, view))
            continue;
        *(values.of[k].password[0] != '\0' ? &values.known : &values.unknown) |= 1u << k;
        values.voters |= (uint32_t)fl__survey_counts_as_voter(survey, view) << k;
        values.witnesses |= (uint32_t)view->is_witness << k;
    }
    return values;
}

bool fl__reported_values_find(const struct fl__survey *survey, struct fl__reported_values *out)
{
    *out = (struct fl__reported_values){0};
    for (const struct fl__view *view = survey->views; view < survey->views + survey->count; view++) {
        if (!view->answers || !view->ready || view->is_witness || fl__survey_is_gone(survey, view))
            continue;
        const struct fl__reported_values values = read_report(survey, view);
        const int more = count_members(values.known) - count_members(out->known);
        if (more > 0 || (more == 0 && out->known != 0 && view->applied > out->informant->applied))
            *out = values;
    }
    return out->known != 0;
}

/* How many more voters these members need for a majority; 0 or less: they have one. */
static int count_missing_votes(const struct fl__reported_values *values, uint32_t members)
{
    return count_members(values->voters) / 2 + 1 - count_members(members & values->voters);
}

bool fl__reported_values_is_majority(const struct fl__reported_values *values, uint32_t members)
{
    return count_missing_votes(values, members) <= 0;
}

struct fl__member_names fl__reported_values_names(const struct fl__reported_values *values, uint32_t members)
{
    struct fl__member_names names = {.has = count_members(members) == 1 ? "has" : "have"};
    for (unsigned k = 0; k < values->survey->count; k++) {
        if (members >> k & 1)
            fl__text_append(names.text, sizeof names.text, members >> k == 1 ? " and " : ", ", "%s",
                            fl__view_name(&values->survey->views[k]));
    }
    return names;
}

void fl__reported_values_say_when(const struct fl__reported_values *values, uint32_t members,
                                  const char *what, struct fl__findings *out)
{
    const int missing = count_missing_votes(values, members);
    const uint32_t others = values->voters & ~members;
    const struct fl__member_names names = fl__reported_values_names(values, others);
    char votes[sizeof names.text + 64] = "";
    if (missing == count_members(others))
        snprintf(votes, sizeof votes, "%s must have it too", names.text);
    else if (missing > 0)
        snprintf(votes, sizeof votes, "%d of %s must have it too", missing, names.text);
    if (!values->has_level)
        fl__finding_say(out, "", "%s does not take effect before `fairlead upgrade finish`%s%s", what,
                        missing > 0 ? "; for a majority of the voters, " : "", votes);
    else if (missing > 0)
        fl__finding_say(out, "", "%s takes effect when a majority of the voters runs with it: %s", what,
                        votes);
}

void fl__reported_values_say_unknown(const struct fl__reported_values *values, struct fl__findings *out)
{
    if (values->unknown != 0)
        fl__finding_say(out, "now", "not known for %s: no connection to %s, or an older version",
                        fl__reported_values_names(values, values->unknown).text,
                        fl__view_name(values->informant));
}
