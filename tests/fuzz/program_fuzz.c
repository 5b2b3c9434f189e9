/* program_fuzz.c - files that claim to be ELF programs, for the reader of io/program_build.c. If the first
 * byte is odd, the rest gets the fields of a valid header, so that many inputs reach the segments.
 *
 * A file has one build or none, and no file makes the reader leave its bounds or loop.
 * tests/unit/io/program_build_test.c runs the same with seeded inputs. */
#include "io/program_build.h"

#include <link.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* The build of a file with these bytes; 0: the file is refused. */
static uint32_t build_of_bytes(const uint8_t *bytes, size_t size)
{
    char path[32];
    struct fl__program_problem problem;
    uint32_t code = 0;
    const int file = memfd_create("program", MFD_CLOEXEC);
    if (file < 0 || write(file, bytes, size) != (ssize_t)size)
        abort();
    (void)snprintf(path, sizeof path, "/proc/self/fd/%d", file);
    const bool has_build = fl__program_build_of_files(path, NULL, &code, &problem);
    (void)close(file);
    const bool is_explained = problem.path == path && problem.why != NULL;
    if (has_build ? code == 0 : !is_explained)
        abort();
    return has_build ? code : 0;
}

static void complete_header(uint8_t *bytes)
{
    ElfW(Ehdr) header;
    memcpy(&header, bytes, sizeof header);
    memcpy(header.e_ident, ELFMAG, SELFMAG);
    header.e_type = ET_DYN;
    header.e_phentsize = sizeof(ElfW(Phdr));
    header.e_phoff = sizeof header;
    header.e_phnum %= 8;
    memcpy(bytes, &header, sizeof header);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    uint8_t *bytes = size > 0 ? malloc(size) : NULL;
    if (bytes == NULL)
        return 0;
    memcpy(bytes, data + 1, size - 1);
    if (data[0] % 2 == 1 && size > sizeof(ElfW(Ehdr)))
        complete_header(bytes);
    const uint32_t code = build_of_bytes(bytes, size - 1);
    if (build_of_bytes(bytes, size - 1) != code)
        abort();
    free(bytes);
    return 0;
}
