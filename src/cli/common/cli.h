/* cli.h - what all files of the program `fairlead` need: its exit codes, its error codes, and its defaults.
 *
 * The program is a list of verbs (verbs.c). Each verb has a table of options (verb.h) from which the parser,
 * the help, the configuration file and the environment variables are made, so that they cannot disagree.
 *
 * Strings have fixed room where their length has a limit, and come from malloc otherwise. The process is
 * short-lived but for `serve`; what a verb allocates it releases all the same, so that leak checkers stay
 * useful. */
#ifndef FL_CLI_COMMON_CLI_H
#define FL_CLI_COMMON_CLI_H

#include <fairlead/backup.h>
#include <fairlead/server.h>
#include <fairlead/sim.h>

#include "client/client.h"

#include <stdarg.h>
#include <stdio.h>
#include <sys/types.h>

#ifndef FL_DATE
#define FL_DATE "1970-01-01" /* Of this version, for the manual's pages. */
#endif

#define FL__STATE_FILE "cluster.json" /* In a local cluster's directory. */
#define FL__DEFAULT_ADDRESS "127.0.0.1:7600"

/* What the process returns. */
enum fl__exit {
    FL__EXIT_OK = 0,
    FL__EXIT_REFUSED = 1,
    FL__EXIT_USAGE = 2,
    FL__EXIT_NO_QUORUM = 3,
    FL__EXIT_UNREACHABLE = 4,
    FL__EXIT_DEGRADED = 5,
    FL__EXIT_UNKNOWN = 6,
    FL__EXIT_COMPACTED = 7,
};

/* Codes of the command line's own errors; they never change their meaning. Each has its page in
 * explanations.c or finding_pages.c. */
enum fl__cli_code {
    FL__CODE_USAGE = 1001,          /* The command line was not understood. */
    FL__CODE_SETTING = 1002,        /* A setting's value is not allowed. */
    FL__CODE_CONFIG_FILE = 1003,    /* The configuration file cannot be read or has a bad line. */
    FL__CODE_CONTRADICTION = 1004,  /* Two settings contradict each other. */
    FL__CODE_FILE = 1005,           /* A file that a setting names cannot be used. */
    FL__CODE_SERVE = 1006,          /* The node could not start. */
    FL__CODE_NO_CLUSTER = 1010,     /* There is no local cluster in the directory. */
    FL__CODE_NOT_A_CLUSTER = 1011,  /* The directory holds something else. */
    FL__CODE_STATE_FILE = 1012,     /* The state file is damaged or of another version. */
    FL__CODE_BUSY = 1013,           /* Another command works on this cluster. */
    FL__CODE_RUNNING = 1014,        /* Nodes run that must not. */
    FL__CODE_OTHER_SHAPE = 1015,    /* The cluster has other ports. */
    FL__CODE_NO_SUCH_NODE = 1016,   /* The cluster has no node of that name. */
    FL__CODE_PORT_IN_USE = 1017,    /* A port that a node needs is taken. */
    FL__CODE_NODE_DIED = 1018,      /* A node ended while it was starting. */
    FL__CODE_NOT_STOPPED = 1019,    /* A node did not stop in time. */
    FL__CODE_NOT_READY = 1020,      /* The nodes run, but did not become ready in time. */
    FL__CODE_SYSTEM = 1021,         /* The operating system refused something. */
    FL__CODE_PAGE = 1022,           /* The playground cannot be shown. */
    FL__CODE_UNREACHABLE = 1030,    /* No node answers. */
    FL__CODE_NODE_REFUSED = 1031,   /* A node answered with an error. */
    FL__CODE_RANGE = 1032,          /* The log has no such entries. */
    FL__CODE_STORY = 1040,          /* A simulated life broke an invariant, or a story went otherwise. */
    FL__CODE_UNKNOWN = 1050,        /* A command was sent and its answer lost: it may have been done. */
    FL__CODE_NO_LEADER = 1051,      /* Nodes answer, and none of them leads. */
    FL__CODE_LOAD = 1052,           /* A load test could not run. */
    FL__CODE_KEYS_LEFT = 1053,      /* A load test could not remove its keys. */
    FL__CODE_LINE = 1054,           /* A line for the prompt has unbalanced quotes or is too long. */
    FL__CODE_PROTOCOL = 1055,       /* What answers does not speak the Redis protocol. */
    FL__CODE_MULTI_GONE = 1056,     /* A transaction was begun and its connection lost: it was not done. */
    FL__CODE_DATA_LOST = 1057,      /* Most nodes of the local cluster have lost their data. */
    FL__CODE_NOT_LOST = 1058,       /* A majority was to be recovered. */
    FL__CODE_NOT_COPIED = 1059,     /* Not all keys of a Redis were copied. */
    FL__CODE_SOURCE = 1060,         /* The Redis to copy from cannot be read. */
    FL__CODE_BACKUP_KEPT = 1061,    /* A new backup did not replace an existing file. */
    FL__CODE_COPY_UNSURE = 1062,    /* The source of an import changed in a way that cannot be followed. */
    FL__CODE_NOT_SKIPPED = 1063,    /* The cluster was not brought past a fatal entry. */
    FL__CODE_RDB_FILE = 1064,       /* The file to import is not a complete RDB file. */
    FL__CODE_NOT_EXPORTED = 1065,   /* The keys could not be converted for an export. */
    FL__CODE_WATCH_GAP = 1066,      /* A feed no longer has the changes after a position. */
    FL__CODE_NO_FEED = 1067,        /* There is no feed to watch. */
    FL__CODE_WATCH_DENIED = 1068,   /* The user lacks a permission that `watch` needs. */
    FL__CODE_EMBEDDED = 1069,       /* The verb or option does not apply to this embedded node. */
    FL__CODE_GROUP = 1070,          /* --group is missing, is wrong, or does not apply. */
    FL__CODE_NOT_RESTORABLE = 1071, /* A directory cannot bring back the state that was asked for. */
    FL__CODE_NOT_FOLLOWED = 1072,   /* An archive cannot be continued. */
    FL__CODE_TOO_OLD = 1073,        /* A node runs a version that this program does not talk to. */
    /* Why members were not changed. */
    FL__CODE_CHANGE_BUSY = 2001,        /* Another change is under way. */
    FL__CODE_CHANGE_NO_QUORUM = 2002,   /* No majority is connected. */
    FL__CODE_CHANGE_WEAKENS = 2003,     /* Fewer nodes might fail afterwards. */
    FL__CODE_CHANGE_NO_VOTER = 2004,    /* Nobody would be left who votes. */
    FL__CODE_CHANGE_IS_UP = 2005,       /* Who is to be replaced works. */
    FL__CODE_CHANGE_NO_MEMBER = 2006,   /* There is no such member. */
    FL__CODE_CHANGE_EXISTS = 2007,      /* The name or the address is taken. */
    FL__CODE_CHANGE_TOO_MANY = 2008,    /* A cluster has room for no more. */
    FL__CODE_CHANGE_UNREACHABLE = 2009, /* No node that waits to be taken up answers. */
    FL__CODE_CHANGE_OTHER = 2010,       /* The node there is not the one that was meant. */
    FL__CODE_CHANGE_USED = 2011,        /* The node there has a log already. */
    FL__CODE_CHANGE_VERSION = 2012,     /* A node's version cannot do this. */
    FL__CODE_CHANGE_SCRIPTS = 2013,     /* The new node runs scripts differently. */
    FL__CODE_CHANGE_DATA_VOTERS = 2014, /* A witness would have fewer than two data voters beside it. */
    FL__CODE_CHANGE_WITNESS = 2015,     /* This cluster, or this change, cannot have a witness. */
    FL__CODE_SERVER_FIRST = 3001,       /* From here on they are the server's: src/server/state/errors.c. */
    /* What the doctor finds. */
    FL__CODE_SILENT = 4001,             /* A node does not answer. */
    FL__CODE_UNAVAILABLE = 4002,        /* Nothing can be written or read. */
    FL__CODE_BEHIND = 4003,             /* A node is far behind, or not ready. */
    FL__CODE_CLOCKS = 4004,             /* Clocks are apart. */
    FL__CODE_LOG_NEARLY_FULL = 4005,    /* A log is near its limit. */
    FL__CODE_SLOW_DISK = 4006,          /* A disk is slow. */
    FL__CODE_ELECTIONS = 4007,          /* There were many elections. */
    FL__CODE_NODE_DAMAGED = 4008,       /* A node is damaged. */
    FL__CODE_VERSIONS = 4009,           /* Nodes run different versions. */
    FL__CODE_DISAGREEMENT = 4010,       /* A node sees another cluster than the leader. */
    FL__CODE_MEMORY_NEARLY_FULL = 4011, /* Memory is near maxmemory. */
    FL__CODE_MANY_CLIENTS = 4012,       /* Clients are too many. */
    FL__CODE_EVEN = 4013,               /* The number of voters is even. */
    FL__CODE_SINGLE = 4014,             /* There is a single node. */
    FL__CODE_ONE_MACHINE = 4015,        /* All nodes run on one machine. */
    FL__CODE_SHORT_TIMEOUT = 4016,      /* The election time-out is short. */
    FL__CODE_CUT_LINK = 4017,           /* Two nodes do not reach each other. */
    FL__CODE_DISK_FULL = 4018,          /* A disk is full. */
    FL__CODE_UPGRADE = 4019,            /* An upgrade is not complete. */
    FL__CODE_DIFFERENT = 4020,          /* Members have different states. */
    FL__CODE_SCRUBBED = 4021,           /* A disk has, or had, damaged data. */
    FL__CODE_EMPTY = 4022,              /* A member runs with an empty directory. */
    FL__CODE_CERTIFICATE = 4023,        /* A certificate expires soon, or has. */
    FL__CODE_LOST = 4024,               /* A node came back without entries that it had acknowledged. */
    FL__CODE_LITTLE_ROOM = 4025,        /* A disk has no room for another snapshot. */
    FL__CODE_MANY_TERMS = 4026,         /* The log has very many terms. */
    FL__CODE_GONE = 4027,               /* A node runs that is no member any more. */
    FL__CODE_STOPPED_AT_ENTRY = 4028,   /* Nodes have stopped at a fatal entry. */
    FL__CODE_LONG_ENTRY = 4029,         /* A node has been applying one entry for long. */
    FL__CODE_LEFT_DRAINED = 4030,       /* A node is drained. */
    FL__CODE_MOVED = 4031,              /* Members are looked for at addresses that they have left. */
    FL__CODE_PEER_REFUSED = 4032,       /* Two nodes reach each other, and one refuses the other. */
    FL__CODE_BAD_CERTIFICATE = 4033,    /* Certificate files, in use or on the disk, have a fault. */
    FL__CODE_LIMITS_DIFFER = 4034,      /* Keys are evicted, and the nodes' maxmemory differs. */
    FL__CODE_ZONE_QUORUM = 4035,        /* The failure of one zone would cost the quorum. */
    FL__CODE_NO_ZONE = 4036,            /* Some voters have a zone, and others have none. */
    FL__CODE_PREFERENCE = 4037,         /* The leadership cannot return to a preferred member. */
    FL__CODE_WAITING = 4038,            /* A node with --members is no member yet. */
    FL__CODE_UNLISTED = 4039,           /* A node's --members lacks voters. */
    FL__CODE_BACKUP_OLD = 4040,         /* The last good backup is too old, or there is none. */
    FL__CODE_LEASES = 4041,             /* --reads lease is set, but is not in full effect. */
    FL__CODE_PASSWORDS = 4042,          /* The nodes have different password files. */
    FL__CODE_HUNG_DISK = 4043,          /* A write or sync does not end. */
    FL__CODE_RESTARTS = 4044,           /* A member restarts in a loop. */
    FL__CODE_LOG_MISMATCH = 4045,       /* Two logs have different histories. */
    FL__CODE_SPARE_PASSWORD = 4046,     /* A password is valid, and in no password file. */
    FL__CODE_REFUSED_PASSWORD = 4047,   /* The password of a file is not valid. */
    FL__CODE_EVICTION_OPTIONS = 4048,   /* A node's eviction option differs from the cluster's setting. */
    FL__CODE_SUCCESSOR = 4050,          /* Nodes have stopped, because their cluster has a successor. */
    FL__CODE_TWO_CLUSTERS = 4051,       /* Two clusters of the same nodes both serve. */
    FL__CODE_RESTORED_WAITS = 4052,     /* A restored node does not serve beside another cluster. */
    FL__CODE_CREATED_TWICE = 4053,      /* Nodes belong to two clusters that have the same id. */
    FL__CODE_NAMESAKES = 4055,          /* A member runs, and so does or did a successor of its name. */
    FL__CODE_TWO_VOTERS = 4056,         /* There are two voters. */
    FL__CODE_MACHINE_FAILS = 4057,      /* A node cannot save or load its state, or another callback fails. */
    FL__CODE_STANDS_BY = 4058,          /* A replica waits for the switch to a new release. */
    FL__CODE_VERDICT = 4059,            /* A replica serves, although its replay was not confirmed. */
    FL__CODE_SCRIPTS_DIFFER = 4060,     /* The nodes' builds run scripts differently. */
    FL__CODE_BUILDS_DIFFER = 4061,      /* Replicas serve with different builds of their program. */
    FL__CODE_CLIENT_PORT = 4062,        /* A node runs, but its Redis port is blocked. */
    FL__CODE_NOT_JOINED = 4063,         /* A node in --members has not joined the cluster. */
    FL__CODE_MAYBE_REMOVED = 4064,      /* A node in --members is no member, and may have been removed. */
    FL__CODE_ARCHIVE_LATE = 4065,       /* The archive is not known to have the recent writes. */
    FL__CODE_ARCHIVE_NO_BACKUP = 4066,  /* The archive has entries, but no backup to begin with. */
    FL__CODE_ARCHIVE_GAP = 4067,        /* The archiver has missed entries within the last day. */
    FL__CODE_NOT_CHECKED = 4070,        /* The cluster reaches a node, and the command does not. */
    FL__CODE_OTHER_CLUSTER = 4071,      /* An address of --node leads to another cluster. */
    FL__CODE_WITNESS_LEADS = 4080,      /* A witness has led for long. */
    FL__CODE_ONE_DATA_VOTER = 4081,     /* Beside the witnesses, only one voter works. */
    FL__CODE_WITNESS_SNAPSHOT = 4082,   /* A witness has not copied a snapshot in time. */
};

#endif
