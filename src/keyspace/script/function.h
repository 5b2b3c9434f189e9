/* function.h - the commands of Redis functions: FUNCTION and FCALL.
 *
 * library/libraries.h has their state, and lua_library.c runs a library's code. */
#ifndef FL_KEYSPACE_SCRIPT_FUNCTION_H
#define FL_KEYSPACE_SCRIPT_FUNCTION_H

#include <fairlead/raft.h>

#include "base/number.h"
#include "keyspace/entry/command.h"

/* eval.c */
fl__store_fn fl__function_call;
/* function_change.c */
fl__store_fn fl__function_delete, fl__function_flush, fl__function_load, fl__function_restore;
/* function_list.c */
fl__store_fn fl__function_dump, fl__function_list, fl__function_stats;

#endif
