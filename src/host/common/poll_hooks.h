/* poll_hooks.h - the owner's side of polls: the questions that a node asks all members, and its own answers.
 *
 * members/poll.h runs the polls. The server is their only owner, and counts subscribers with them. */
#ifndef FL_HOST_COMMON_POLL_HOOKS_H
#define FL_HOST_COMMON_POLL_HOOKS_H

#include <fairlead/io.h>

#define FL__POLL_SIZE_MAX ((size_t)16 << 20) /* Of a question, and of an answer. */

/* Whether a poll is of any use at this moment. */
enum fl__poll_reach {
    FL__POLL_ALONE,       /* The configuration has no other member. */
    FL__POLL_UNREACHABLE, /* This node is closing. */
    FL__POLL_POSSIBLE,
};

/* `context` is the one given with the hooks. `poll` is the owner's handle, as next_question() has returned
 * it. No hook may close the node. */
struct fl__poll_hooks {
    /* Begins the next poll: returns its handle, and sets the question, which must not be empty and must stay
     * valid until on_end(). NULL: no question waits. */
    void *(*next_question)(void *context, struct fl_io_buffer *question);
    /* One member's answer. It is not empty, and valid only during the call. */
    void (*on_answer)(void *context, void *poll, struct fl_io_buffer answer);
    /* The last call for a poll. is_complete: on_answer() was called for each other member. */
    void (*on_end)(void *context, void *poll, bool is_complete);
    /* Answers a member's question. Returns memory from malloc, which the host frees; NULL: no answer. */
    void *(*answer)(void *context, struct fl_io_buffer question, size_t *answer_size);
};

#endif
