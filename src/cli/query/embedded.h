/* embedded.h - embedded nodes and groups in a survey, and the errors of verbs that do not apply to them. */
#ifndef FL_CLI_QUERY_EMBEDDED_H
#define FL_CLI_QUERY_EMBEDDED_H

#include <fairlead/node.h>

struct fl__survey;
struct fl__view;

#define FL__APPLICATION_TEXT_SIZE (FL_NAME_MAX + 32)

/* A node that answers and is embedded in another program; NULL: the nodes are servers, or none answers. */
const struct fl__view *fl__embedded_find(const struct fl__survey *survey);
/* The value of --group; NULL: the command has none. */
const char *fl__embedded_group(const struct fl__survey *survey);
/* Whether `backup save` can fetch the state of these nodes: it is that of a server, or is in memory. */
bool fl__embedded_has_backups(const struct fl__survey *survey);
/* "the application NAME", or other words if the name is empty. Returns `out`. */
char *fl__embedded_application(const char *name, char out[FL__APPLICATION_TEXT_SIZE]);
/* The same; the text lasts until the end of the enclosing block. */
#define FL__APPLICATION_TEXT(name) fl__embedded_application(name, (char[FL__APPLICATION_TEXT_SIZE]){0})

/* Refuses embedded nodes for `what`, which needs the server's keys. Returns an fl__exit, and has printed any
 * error. */
int fl__embedded_refuse(const struct fl__survey *survey, const char *what);
/* No node has given its status. If --group is the cause, this prints the error and returns its exit code;
 * otherwise FL__EXIT_OK. */
int fl__embedded_explain_group(const struct fl__survey *survey);

#endif
