/* limits.h - constants that the options, the frames and the node all depend on. */
#ifndef FL_HOST_COMMON_LIMITS_H
#define FL_HOST_COMMON_LIMITS_H

/* A level says which formats and features a cluster uses: see node/level.c. */
#define FL__LEVEL_FIRST 1  /* Of the first release, and of state machines without snapshots. */
#define FL__LEVEL_FLOOR 18 /* That of the previous release. The levels below it are only replayed. */
#define FL__LEVEL_MAX 19   /* The highest that this version knows. */

/* Where a stored format changes. Only the code that reads and writes these formats may use them. */
#define FL__LEVEL_SNAPSHOTS 2 /* From here on a log has snapshots, and its clock is separate from the date. */
#define FL__LEVEL_MEMBERS 3   /* From here on a configuration has a lineage, and pending changes. */
#define FL__LEVEL_SKIPS 8     /* From here on it can name entries that are skipped. */
#define FL__LEVEL_PLACEMENT 11 /* From here on it can hold zones and a preferred leader. */
#define FL__LEVEL_RESULTS 16   /* From here on the log has digests of a replica's results. */
#define FL__LEVEL_RELEASES 17  /* From here on a configuration says which builds of a program may run. */
#define FL__LEVEL_INPUTS 18    /* From here on the log has all inputs of a replica's state. */
#define FL__LEVEL_VOIDING 18   /* From here on a switch can void the last writes of the old release. */
#define FL__LEVEL_WITNESSES 18 /* From here on a configuration can have witnesses. */

#define FL__DATA_VOTERS_MIN 2 /* Beside a witness. With one, the cluster stops whenever that voter does. */

#define FL__FRAME_ENTRIES_MAX 1024    /* Entries in a message. */
#define FL__TIMEOUT_MAX_US 600000000u /* The longest election time-out, and so the longest lease. */

#endif
