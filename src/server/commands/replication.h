/* replication.h - SYNC and PSYNC. Fairlead does not speak Redis' replication protocol, so both are refused
 * with the command that does the job: `redis-cli --rdb` and migration tools show that error to their user. */
#ifndef FL_SERVER_COMMANDS_REPLICATION_H
#define FL_SERVER_COMMANDS_REPLICATION_H

#include "keyspace/entry/command.h"

fl__local_fn fl__local_sync;

#endif
