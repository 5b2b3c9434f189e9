/* descriptor_races.h - silences the thread sanitizer's reports about file descriptors, and none about memory.
 * Include it once in a program.
 *
 * The sanitizer sees neither openat() nor how libuv closes a socket, which is a raw system call. So when a
 * worker opens a file and gets the number of a closed socket, it reports a race with that socket. */
#ifndef FL_TEST_DESCRIPTOR_RACES_H
#define FL_TEST_DESCRIPTOR_RACES_H

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
__attribute__((visibility("default"))) const char *__tsan_default_suppressions(void);
const char *__tsan_default_suppressions(void)
{
    return "race:interceptor_accept4\nrace:interceptor_socket\nrace:interceptor_close\n";
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

#endif
