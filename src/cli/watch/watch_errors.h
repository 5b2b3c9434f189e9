/* watch_errors.h - the errors that end `fairlead watch`, each with its cause and a remedy. Each function
 * prints one, sets the link's exit code, and returns FL__WATCH_ENDED. */
#ifndef FL_CLI_WATCH_WATCH_ERRORS_H
#define FL_CLI_WATCH_WATCH_ERRORS_H

#include "cli/watch/watch_feed.h"

/* The reply to XINFO STREAM, which the link still holds, does not describe a feed. */
enum fl__watch_step fl__watch_say_no_feed(struct fl__watch_feed *feed);
/* The reply to this command, which the link still holds, is an error. */
enum fl__watch_step fl__watch_say_refused(struct fl__watch_feed *feed, const char *command);
enum fl__watch_step fl__watch_say_malformed(struct fl__watch_feed *feed, const char *command);
enum fl__watch_step fl__watch_say_no_memory(struct fl__watch_feed *feed);
/* The feed, as it was described after -COMPACTED, no longer has the changes after this position. */
enum fl__watch_step fl__watch_say_compacted(struct fl__watch_feed *feed, struct fl__stream_id position);
/* So many listings in a row were overtaken by the feed's horizon. */
enum fl__watch_step fl__watch_say_outrun(struct fl__watch_feed *feed, unsigned attempts);
/* The ID of --from is after the feed's last one. */
enum fl__watch_step fl__watch_say_future(struct fl__watch_feed *feed, struct fl__stream_id position);

/* The feed's name for a message: as a word for a shell, or in quotes with escapes if it is not printable. */
char *fl__watch_feed_word(const struct fl__watch_feed *feed, char *out, size_t size);

#endif
