/* command_table.h - the command table, with one row for each command and subcommand, and the functions that
 * its rows name for local commands.
 *
 * A *local* command concerns a client or the node, and is no entry of the log. Its function stands in the
 * folder of its feature. The table names functions of all folders, so it is defined last, in
 * table/table.c. */
#ifndef FL_SERVER_STATE_COMMAND_TABLE_H
#define FL_SERVER_STATE_COMMAND_TABLE_H

#include "keyspace/entry/command.h"

extern const struct fl__command_table fl__commands;

fl__local_fn fl__local_acl_cat, fl__local_acl_genpass, fl__local_acl_log, fl__local_acl_whoami,
    fl__local_asking, fl__local_auth, fl__local_bgsave, fl__local_client_caching, fl__local_client_getname,
    fl__local_client_getredir, fl__local_client_id, fl__local_client_info, fl__local_client_kill,
    fl__local_client_list, fl__local_client_no_evict, fl__local_client_no_touch, fl__local_client_pause,
    fl__local_client_reply, fl__local_client_setinfo, fl__local_client_setname, fl__local_client_tracking,
    fl__local_client_trackinginfo, fl__local_client_unblock, fl__local_client_unpause, fl__local_cluster_info,
    fl__local_cluster_keyslot, fl__local_cluster_links, fl__local_cluster_myid, fl__local_cluster_nodes,
    fl__local_cluster_replicas, fl__local_cluster_shards, fl__local_cluster_slots, fl__local_command,
    fl__local_command_count, fl__local_command_docs, fl__local_command_getkeys,
    fl__local_command_getkeysandflags, fl__local_command_info, fl__local_command_list, fl__local_config_get,
    fl__local_config_resetstat, fl__local_config_rewrite, fl__local_config_set, fl__local_discard,
    fl__local_echo, fl__local_exec, fl__local_fairlead_events, fl__local_fairlead_hash,
    fl__local_fairlead_history, fl__local_fairlead_member, fl__local_fairlead_node, fl__local_fairlead_probe,
    fl__local_fairlead_status, fl__local_hello, fl__local_help, fl__local_info, fl__local_lastsave,
    fl__local_latency_doctor, fl__local_latency_graph, fl__local_latency_histogram, fl__local_latency_history,
    fl__local_latency_latest, fl__local_latency_reset, fl__local_memory_doctor, fl__local_memory_malloc_stats,
    fl__local_memory_purge, fl__local_memory_stats, fl__local_multi, fl__local_not_here, fl__local_once,
    fl__local_ping, fl__local_psubscribe, fl__local_pubsub_channels, fl__local_pubsub_numpat,
    fl__local_pubsub_numsub, fl__local_pubsub_shardchannels, fl__local_pubsub_shardnumsub,
    fl__local_punsubscribe, fl__local_quit, fl__local_readonly, fl__local_readwrite, fl__local_reset,
    fl__local_role, fl__local_save, fl__local_script_debug, fl__local_script_kill, fl__local_select,
    fl__local_sentinel_address, fl__local_sentinel_ckquorum, fl__local_sentinel_master,
    fl__local_sentinel_masters, fl__local_sentinel_replicas, fl__local_sentinel_sentinels,
    fl__local_slowlog_get, fl__local_slowlog_len, fl__local_slowlog_reset, fl__local_ssubscribe,
    fl__local_subscribe, fl__local_sunsubscribe, fl__local_unsubscribe, fl__local_unwatch, fl__local_wait,
    fl__local_waitaof, fl__local_watch;
fl__local_fn fl__local_module_list, fl__local_module_refuse, fl__local_monitor, fl__local_shutdown;

#endif
