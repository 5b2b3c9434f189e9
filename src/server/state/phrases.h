/* phrases.h - puts the options of `fairlead serve` into the library's messages. */
#ifndef FL_SERVER_STATE_PHRASES_H
#define FL_SERVER_STATE_PHRASES_H

#include <fairlead/node.h>

/* For fl_node_options.phrase. */
const char *fl__server_phrase(enum fl_phrase which);

#endif
