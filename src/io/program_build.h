/* program_build.h - the default build of a C program: a hash of the bytes that are loaded from its files.
 *
 * The hash covers the loadable segments of the executable, and of the shared library that has apply(), if
 * that is another file. It leaves out the ELF header and the notes, which have the linker's build id. So
 * debugging information and `strip` do not count. Other libraries are left out, because libc differs between
 * machines. The bytes come from the files, because the loader and a debugger change them in memory. */
#ifndef FL_IO_PROGRAM_BUILD_H
#define FL_IO_PROGRAM_BUILD_H

#include <stdbool.h>
#include <stdint.h>

struct fl__program_problem {
    const char *path; /* The file that gives no hash. */
    const char *why;  /* In static storage. */
};

/* Of the running program, whose apply() has this address. The code is never 0. */
bool fl__program_build(uintptr_t apply, uint32_t *code, struct fl__program_problem *problem);
/* The same from the files of a program that need not run. `library` is NULL if the executable has apply(). */
bool fl__program_build_of_files(const char *program, const char *library, uint32_t *code,
                                struct fl__program_problem *problem);

#endif
