/* fiber.h - a coroutine: runs a function on a stack of its own, so that the function can pause in the middle.
 *
 * A fiber runs one function at a time, always on the thread that calls it. On x86-64 and AArch64 a switch
 * takes a few instructions and no system call. Elsewhere, and with a shadow stack, swapcontext() does it. */
#ifndef FAIRLEAD_FIBER_H
#define FAIRLEAD_FIBER_H

#include <stdbool.h>

#define FL__FIBER_STACK_SIZE (8u << 20) /* As a thread has. Pages take memory only once they are used. */

struct fl__fiber;

/* `uses_ucontext`: switches with swapcontext() on any processor. NULL: no memory. */
struct fl__fiber *fl__fiber_create(bool uses_ucontext);
void fl__fiber_destroy(struct fl__fiber *fiber); /* NULL is allowed. No function may be paused in it. */

/* Calls function(argument) on the fiber. Returns when the function has returned, or has paused. */
void fl__fiber_run(struct fl__fiber *fiber, void (*function)(void *argument), void *argument);
/* Within the function: returns from fl__fiber_run() or fl__fiber_resume(). */
void fl__fiber_pause(struct fl__fiber *fiber);
/* Returns from fl__fiber_pause(). This call itself returns like fl__fiber_run(). */
void fl__fiber_resume(struct fl__fiber *fiber);

#endif
