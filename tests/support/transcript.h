/* transcript.h - prints each command that a test runs, so that a failed assertion follows the command's
 * output in the test's log. */
#ifndef FAIRLEAD_TEST_TRANSCRIPT_H
#define FAIRLEAD_TEST_TRANSCRIPT_H

/* The command is `first` and then `words`, which end with NULL; `words` may be NULL. A long output is cut. */
void transcript_add(const char *first, const char *const *words, int code, const char *output);

#endif
