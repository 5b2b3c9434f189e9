/* gate.h - keeps the library's threads out of OpenSSL while the process forks, and after OpenSSL's cleanup.
 *
 * OpenSSL has global locks and no handler of fork(), so a child could inherit a lock that is held for ever.
 * Before version 4, it also frees its globals at exit(), while other threads still run. So each call that may
 * use those globals stands between the two functions below. Accessors of one object need no gate. */
#ifndef FL_TLS_GATE_H
#define FL_TLS_GATE_H

#include <fairlead/raft.h>

/* Calls may nest. False: OpenSSL has been cleaned up; the caller must not call it, not even to free. */
FL_MUST_USE bool fl__tls_gate_enter(void);
void fl__tls_gate_leave(void);

/* Frees OpenSSL's data of the calling thread. The end of the thread would do that outside the gate. */
void fl__tls_gate_release_thread(void);

#endif
