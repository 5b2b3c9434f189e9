/* frame_kinds.h - the versions of the protocol between members, and the kinds of its frames.
 *
 * CONTRIBUTING.md says how to add a kind. A member may send one only on a connection whose protocol has it.
 * on_frame() of host/driver.c dispatches them, but transport.c handles HELLO, REFUSE, PING and STATE itself,
 * and channel.c handles PART. */
#ifndef FL_HOST_NET_FRAME_KINDS_H
#define FL_HOST_NET_FRAME_KINDS_H

#include <stdbool.h>

#define FL__PROTOCOL_MIN 9 /* That of the previous release. */
#define FL__PROTOCOL_MAX 10
#define FL__PROTOCOL_LOGINS 10 /* From here on a HELLO can carry the login of a joining server. */

/* What the operator of two nodes without a common protocol is told. It must fit into a status's `damage`. */
#define FL__PROTOCOLS_DIFFER                                                                                 \
    "the two versions have no protocol in common. Copy all directories, and start all nodes with the "       \
    "newer one; or, unless that has led, run the older one, and first upgrade to 0.11.0, with "              \
    "`fairlead upgrade finish`"

/* Each row has the name, the number in the frame's header, whether bodies may follow the meta, and whether
 * the frame may travel in parts (large_frames.h). */
#define FL__FRAME_KINDS(KIND)                                                                                \
    KIND(FL__FRAME_HELLO, 1, false, false)                                                                   \
    KIND(FL__FRAME_REFUSE, 2, false, false)                                                                  \
    KIND(FL__FRAME_STATE, 3, false, false)                                                                   \
    KIND(FL__FRAME_PING, 4, false, false)                                                                    \
    KIND(FL__FRAME_MESSAGE, 5, true, true)                                                                   \
    KIND(FL__FRAME_FORWARD, 6, false, true)                                                                  \
    KIND(FL__FRAME_FORWARD_REFUSED, 7, false, false)                                                         \
    KIND(FL__FRAME_PROGRESS_ASK, 8, false, false)                                                            \
    KIND(FL__FRAME_PROGRESS, 9, false, false)                                                                \
    KIND(FL__FRAME_PART, 10, true, false)                                                                    \
    KIND(FL__FRAME_MOVING, 11, false, false)                                                                 \
    KIND(FL__FRAME_CLOCKS, 12, false, false)                                                                 \
    KIND(FL__FRAME_OFFER, 13, false, false)                                                                  \
    KIND(FL__FRAME_ASK, 14, false, false)                                                                    \
    KIND(FL__FRAME_CHUNK, 15, false, true)                                                                   \
    KIND(FL__FRAME_NOTED, 16, false, false)                                                                  \
    KIND(FL__FRAME_WANT, 20, false, false)                                                                   \
    KIND(FL__FRAME_HAVE, 21, false, true)                                                                    \
    KIND(FL__FRAME_VIEW_ASK, 22, false, false)                                                               \
    KIND(FL__FRAME_VIEW, 23, false, true)                                                                    \
    KIND(FL__FRAME_CHECKSUM, 24, false, false)                                                               \
    KIND(FL__FRAME_SUMMARY, 25, false, false)                                                                \
    KIND(FL__FRAME_ADMIN, 26, false, false)                                                                  \
    KIND(FL__FRAME_ADMIN_REPLY, 27, false, false)                                                            \
    KIND(FL__FRAME_SLEEP, 28, false, false)                                                                  \
    KIND(FL__FRAME_WAKE, 29, false, false)                                                                   \
    KIND(FL__FRAME_RELEASE, 30, false, false)                                                                \
    KIND(FL__FRAME_POLL, 31, false, false)                                                                   \
    KIND(FL__FRAME_POLL_ANSWER, 32, false, false)

#define FL__FRAME_ENUMERATOR(name, number, has_bodies, may_be_in_parts) name = (number),
enum fl__frame_kind { FL__FRAME_KINDS(FL__FRAME_ENUMERATOR) };

#endif
