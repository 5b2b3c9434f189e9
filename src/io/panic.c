/* panic.c - what happens when an invariant is broken, or the library is misused: the process says where and
 * ends, before it can do harm. */
#include <fairlead/raft.h>

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#ifdef SIGALRM
#include <unistd.h>
#endif

void fl_panic(const char *file, int line, const char *what)
{
#ifdef SIGALRM /* `./run figures` also compiles this file on Windows, which has no alarms. */
    /* Whoever does not read this must not keep a broken process alive. */
    signal(SIGALRM, SIG_DFL);
    alarm(1);
#endif
    if (line == 0)
        fprintf(stderr, "fairlead: misuse of %s: %s\n", file, what);
    else
        fprintf(stderr, "fairlead: bug: %s:%d: %s\n", file, line, what);
    abort();
}
