/* forbidden.h - a process that may not use io_uring. */
#ifndef FAIRLEAD_TEST_FORBIDDEN_H
#define FAIRLEAD_TEST_FORBIDDEN_H

#include <linux/filter.h>
#include <linux/seccomp.h>
#include <stdbool.h>
#include <sys/prctl.h>
#include <sys/syscall.h>

/* From here on, io_uring_setup gets this action of seccomp. False: the system has no such means. */
static inline bool filter_io_uring(unsigned action)
{
    struct sock_filter filter[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, 0), /* The call's number. */
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_io_uring_setup, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, action),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
    };
    const struct sock_fprog program = {.len = sizeof filter / sizeof *filter, .filter = filter};
    return prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 &&
           prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) == 0;
}

/* As in most containers. */
static inline bool forbid_io_uring(void)
{
    return filter_io_uring(SECCOMP_RET_ERRNO | 1); /* EPERM */
}

#endif
