/* rules_eviction.c - doctor's rule that compares the members' options maxmemory-policy and
 * maxmemory-databases with the cluster's settings. The two options of a member count as one value. */
#include "cli/common/cli.h"
#include "cli/common/value.h"
#include "cli/doctor/doctor.h"
#include "cli/doctor/local_values.h"

#include <string.h>

#define SETTINGS_SIZE 128

static bool is_other(const char *option, const char *in_force)
{
    return option[0] != '\0' && strcmp(option, in_force) != 0;
}

/* The members with an option that differs from the cluster's setting. */
static uint32_t find_differing(const struct fl__reported_values *values)
{
    const struct fl__vitals *cluster = &values->informant->vitals;
    uint32_t members = 0;
    for (unsigned k = 0; k < values->survey->count; k++) {
        const struct fl__member_values *own = &values->of[k];
        if (is_other(own->policy, cluster->policy) || is_other(own->databases, cluster->evicted_databases))
            members |= 1u << k;
    }
    return members & values->known;
}

static const struct fl__member_values *first_of(const struct fl__reported_values *values, uint32_t members)
{
    return &values->of[__builtin_ctz(members)];
}

/* The members that have the same options as the first of `members`, which must not be empty. */
static uint32_t find_group(const struct fl__reported_values *values, uint32_t members)
{
    const struct fl__member_values *first = first_of(values, members);
    uint32_t group = 0;
    for (unsigned k = 0; k < values->survey->count; k++) {
        const struct fl__member_values *own = &values->of[k];
        if (strcmp(own->policy, first->policy) == 0 && strcmp(own->databases, first->databases) == 0)
            group |= 1u << k;
    }
    return group & members;
}

/* The options in the form of the arguments of CONFIG SET. */
static const char *print_options(const struct fl__member_values *own, char out[SETTINGS_SIZE])
{
    out[0] = '\0';
    if (own->policy[0] != '\0')
        fl__text_append(out, SETTINGS_SIZE, " ", "maxmemory-policy %s", own->policy);
    if (own->databases[0] != '\0')
        fl__text_append(out, SETTINGS_SIZE, " ", "maxmemory-databases %s", own->databases);
    return out;
}

static void say_cluster(const struct fl__reported_values *values, struct fl__findings *out)
{
    const struct fl__vitals *cluster = &values->informant->vitals;
    fl__finding_say(out, "now", "the cluster has maxmemory-policy %s maxmemory-databases %s", cluster->policy,
                    cluster->evicted_databases);
}

static void say_group(const struct fl__reported_values *values, uint32_t group, struct fl__findings *out)
{
    char options[SETTINGS_SIZE];
    const struct fl__member_names names = fl__reported_values_names(values, group);
    fl__finding_say(out, "now", "%s %s the option %s", names.text, names.has,
                    print_options(first_of(values, group), options));
}

static void report_waiting(const struct fl__reported_values *values, uint32_t waiting,
                           struct fl__findings *out)
{
    fl__finding_add(out, FL__WARNING, FL__CODE_EVICTION_OPTIONS, "an eviction option is not in effect");
    say_cluster(values, out);
    for (uint32_t left = waiting; left != 0; left &= ~find_group(values, left)) {
        const uint32_t group = find_group(values, left), data_nodes = group & ~values->witnesses;
        const bool refuses_eviction = strcmp(first_of(values, group)->policy, "noeviction") == 0;
        say_group(values, group, out);
        fl__reported_values_say_when(values, group, "that option", out);
        if (refuses_eviction && values->informant->vitals.evicts && data_nodes != 0)
            fl__finding_say(out, "",
                            "until then no eviction starts on %s; keys that other nodes evict are deleted on "
                            "all nodes",
                            fl__reported_values_names(values, data_nodes).text);
    }
    fl__reported_values_say_unknown(values, out);
    fl__finding_say(out, "do",
                    "give all nodes, including witnesses, the same --maxmemory-policy and "
                    "--maxmemory-databases, and restart the changed ones one at a time");
}

static void report_overridden(const struct fl__exam *exam, const struct fl__reported_values *values,
                              uint32_t overridden, struct fl__findings *out)
{
    char options[SETTINGS_SIZE];
    fl__finding_add(out, FL__HINT, FL__CODE_EVICTION_OPTIONS, "CONFIG SET has overridden an eviction option");
    say_cluster(values, out);
    for (uint32_t left = overridden; left != 0; left &= ~find_group(values, left))
        say_group(values, find_group(values, left), out);
    fl__reported_values_say_unknown(values, out);
    fl__finding_say(out, "then",
                    "the cluster's setting stays: a restart with unchanged options undoes nothing");
    fl__finding_say(out, "do", "write the cluster's setting into the options of all nodes. Or, to go back:");
    fl__finding_say(out, "", "%s cli%s config set %s", exam->program, exam->options,
                    print_options(first_of(values, overridden), options));
}

void fl__rules_eviction(const struct fl__exam *exam, struct fl__findings *out)
{
    struct fl__reported_values values;
    uint32_t waiting = 0, overridden = 0;
    if (!fl__reported_values_find(&exam->survey, &values))
        return;
    for (uint32_t left = find_differing(&values); left != 0; left &= ~find_group(&values, left)) {
        const uint32_t group = find_group(&values, left);
        const bool is_about_to_be_taken = values.has_level && fl__reported_values_is_majority(&values, group);
        if (first_of(&values, group)->are_options_taken)
            overridden |= group;
        else if (!is_about_to_be_taken)
            waiting |= group;
    }
    if (waiting != 0)
        report_waiting(&values, waiting, out);
    if (overridden != 0)
        report_overridden(exam, &values, overridden, out);
}
