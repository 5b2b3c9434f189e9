/* verbs.c - the list of verbs, in the order of the help. A verb that does not exist is not here, and so in no
 * help.
 *
 * Each row stands at the end of its verb's file, with its options. To add a verb, define its row there, and
 * declare and list it here. */
#include "cli/common/verb.h"

extern const struct fl__verb fl__verb_up, fl__verb_down, fl__verb_stop, fl__verb_start, fl__verb_serve,
    fl__verb_learn;
extern const struct fl__verb fl__verb_cli, fl__verb_watch, fl__verb_bench, fl__verb_import, fl__verb_export;
extern const struct fl__verb fl__verb_status, fl__verb_top, fl__verb_log, fl__verb_events, fl__verb_doctor;
extern const struct fl__verb fl__verb_member_list, fl__verb_member_add, fl__verb_member_remove,
    fl__verb_member_keep, fl__verb_member_replace, fl__verb_leader, fl__verb_drain, fl__verb_upgrade;
extern const struct fl__verb fl__verb_snapshot, fl__verb_backup_save, fl__verb_backup_show,
    fl__verb_backup_verify, fl__verb_backup_restore, fl__verb_tls_init, fl__verb_skip, fl__verb_recover,
    fl__verb_reset_password;
extern const struct fl__verb fl__verb_sim_fuzz, fl__verb_sim_replay, fl__verb_sim_run, fl__verb_sim_shrink,
    fl__verb_sim_explore;
extern const struct fl__verb fl__verb_explain, fl__verb_config, fl__verb_completion, fl__verb_manual,
    fl__verb_version, fl__verb_help;

const struct fl__listed_verb fl__verbs[] = {
    {.verb = &fl__verb_up, .section = "Start"},
    {.verb = &fl__verb_down},
    {.verb = &fl__verb_stop},
    {.verb = &fl__verb_start},
    {.verb = &fl__verb_serve},
    {.verb = &fl__verb_learn},

    {.verb = &fl__verb_cli, .section = "Use"},
    {.verb = &fl__verb_watch},
    {.verb = &fl__verb_bench},
    {.verb = &fl__verb_import},
    {.verb = &fl__verb_export},

    {.verb = &fl__verb_status, .section = "See"},
    {.verb = &fl__verb_top},
    {.verb = &fl__verb_log},
    {.verb = &fl__verb_events},
    {.verb = &fl__verb_doctor},

    {.verb = &fl__verb_member_list, .section = "Members"},
    {.verb = &fl__verb_member_add},
    {.verb = &fl__verb_member_remove},
    {.verb = &fl__verb_member_replace},
    {.verb = &fl__verb_member_keep},
    {.verb = &fl__verb_leader},
    {.verb = &fl__verb_drain},
    {.verb = &fl__verb_upgrade},

    {.verb = &fl__verb_snapshot, .section = "Safety"},
    {.verb = &fl__verb_backup_save},
    {.verb = &fl__verb_backup_show},
    {.verb = &fl__verb_backup_verify},
    {.verb = &fl__verb_backup_restore},
    {.verb = &fl__verb_tls_init},
    {.verb = &fl__verb_skip},
    {.verb = &fl__verb_recover},
    {.verb = &fl__verb_reset_password},

    {.verb = &fl__verb_sim_fuzz, .section = "Simulate"},
    {.verb = &fl__verb_sim_replay},
    {.verb = &fl__verb_sim_run},
    {.verb = &fl__verb_sim_shrink},
    {.verb = &fl__verb_sim_explore},

    {.verb = &fl__verb_explain, .section = "Other"},
    {.verb = &fl__verb_config},
    {.verb = &fl__verb_completion},
    {.verb = &fl__verb_manual},
    {.verb = &fl__verb_version},
    {.verb = &fl__verb_help},
    {.verb = NULL},
};
