/* levels.h - the levels of the log at which the keyspace has learned something new.
 *
 * All nodes must apply an entry in the same way, also during an upgrade and when old entries are replayed. So
 * each entry has a level (struct fl_entry), and an entry below a feature's level does what versions without
 * the feature did. These numbers never change. Levels 1 and 2 concern only the host; docs/server/upgrades.md
 * lists all levels for operators. */
#ifndef FL_KEYSPACE_ENTRY_LEVELS_H
#define FL_KEYSPACE_ENTRY_LEVELS_H

#define FL__ONCE_LEVEL 3        /* ONCE and its tokens. */
#define FL__ACL_LEVEL 4         /* ACL users. Before, there is one user, who may do everything. */
#define FL__TYPES_LEVEL 5       /* Hashes, sets, lists and sorted sets. Before, all values are strings. */
#define FL__SCRIPT_LEVEL 5      /* Lua scripts. */
#define FL__DATABASES_LEVEL 6   /* Databases other than number 0. */
#define FL__BLOCKING_LEVEL 6    /* Blocking commands, and entries that serve blocked clients. */
#define FL__DELETIONS_LEVEL 7   /* The state remembers deletions: store/deletions.h. */
#define FL__REORDER_LEVEL 7     /* The first entry repairs misordered hashes and sets: store/reorder.h. */
#define FL__ONCE_OWNER_LEVEL 7  /* ONCE repeats the reply of a script only to the user who ran it. */
#define FL__LIMITS_LEVEL 8      /* All work and memory count; an entry that exceeds a limit is rolled back. */
#define FL__SETTINGS_LEVEL 8    /* CONFIG SET as an entry: store/cluster_settings.h. */
#define FL__NEWER_DUMPS_LEVEL 9 /* RESTORE takes the payloads of Redis 7.2 to 8 and of Valkey. */

#define FL__STREAMS_LEVEL 10        /* Streams and consumer groups. */
#define FL__EVICTION_LEVEL 10       /* Entries that evict keys, and the settings of eviction. */
#define FL__DERIVED_TYPES_LEVEL 10  /* HyperLogLog, GEO commands and SORT. */
#define FL__NEWER_COMMANDS_LEVEL 10 /* Commands and options that came after Redis 7.0. */
#define FL__FIELD_EXPIRY_LEVEL 10   /* Fields of hashes can expire. */
#define FL__RDB_FILES_LEVEL 10      /* RESTORE takes rare encodings too: dump/rdb_encodings.c. */
#define FL__FUNCTIONS_LEVEL 10      /* Libraries of Lua functions. */
#define FL__NODE_COMMANDS_LEVEL 10  /* Scripts know the names MONITOR, SHUTDOWN and MODULE. */

#define FL__FEEDS_LEVEL 11        /* Change feeds. */
#define FL__PREFER_LEVEL 11       /* Scripts and ACL rules know the name FAIRLEAD PREFER. */
#define FL__BACKUP_STATE_LEVEL 11 /* The date of the last backup, and backup-max-age. */

#define FL__SCRIPT_OOM_LEVEL 12    /* Above maxmemory, a script that has written may finish. */
#define FL__WHOLE_CALL_LEVEL 12    /* An error that Redis does not have undoes a script or a transaction. */
#define FL__BOUNDED_TRIM_LEVEL 12  /* A trim with a limit does bounded work, and never fails. */
#define FL__MEASURE_FIRST_LEVEL 12 /* RESTORE and SORT measure a result before they build it. */
#define FL__LARGE_COPY_LEVEL 12    /* COPY may exceed the limit of new data if its sender has room. */
#define FL__FUNCTION_COST_LEVEL 12 /* The cost of FCALL does not grow with the size of its library. */
#define FL__OPTIONS_LEVEL 12       /* An option with the default value differs from no option. */

#define FL__FILE_RULES_LEVEL 13 /* ACL SETUSER has rules about the passwords of the nodes' files. */

#define FL__NEWER_LUA_LEVEL 14     /* The Lua names of Redis 8 and Valkey, and their seeded random numbers. */
#define FL__NEWER_STREAMS_LEVEL 14 /* CLAIM and IDMP; consumers, lag and trims as in Redis 8. */
#define FL__NEWER_OPTIONS_LEVEL 14 /* Further operations of BITOP; BYLEX over different scores. */
#define FL__EXPIRING_PACK_LEVEL 14 /* A packed hash stays packed when a field gets a deadline. */

#define FL__SCRIPT_BLOCK_LEVEL 15 /* In a script, XREAD and XREADGROUP take BLOCK, and do not wait. */
#define FL__JSON_ARRAYS_LEVEL 15  /* A metatable can mark a table as an array for cjson. */

/* The default user has one list of passwords (acl/file_passwords.h), and nodes propose only the files and
 * options that a majority of the voters runs with. */
#define FL__AGREEMENT_LEVEL 19

/* A command of this level or a later one is unknown in all entries below its level: command_level.h. */
#define FL__HIDDEN_COMMANDS_LEVEL 10
/* No row of the command table, and no extension of a row, has a higher level. */
#define FL__COMMAND_LEVEL_MAX 14

#endif
