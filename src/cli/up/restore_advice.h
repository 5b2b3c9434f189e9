/* restore_advice.h - what `up --restore` says about the cluster beside the copy, and about the copy's
 * login. */
#ifndef FL_CLI_UP_RESTORE_ADVICE_H
#define FL_CLI_UP_RESTORE_ADVICE_H

struct up;

/* Prints the error for a --dir that has a cluster already. The first remedy restores `count` nodes beside
 * that cluster. The second one is the command `fresh`, which deletes the cluster. */
void fl__restore_advice_say_occupied(const struct up *up, unsigned count, const char *fresh);
/* Prints the error for a copy that asks for a password, while its nodes have no password file. */
void fl__restore_advice_say_closed(const struct up *up);
/* Prints the error for a password file whose password the source has revoked. The first node runs. */
void fl__restore_advice_say_revoked(const struct up *up);

#endif
