/* spool.c - copies a stream into a temporary file without a name: see spool.h. */
#include "cli/backup/spool.h"

#include "cli/backup/part_file.h"
#include "cli/common/text_file.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static void find_existing(const char *directory, char out[PATH_MAX])
{
    snprintf(out, PATH_MAX, "%s", directory);
    while (access(out, F_OK) != 0 && errno == ENOENT) {
        char *slash = strrchr(out, '/');
        if (slash == NULL || slash == out) {
            snprintf(out, PATH_MAX, "%s", slash == NULL ? "." : "/");
            return;
        }
        *slash = '\0';
    }
}

/* Without O_TMPFILE, as on NFS, the file has a name only while it is empty. */
static int create_unnamed(const char *directory)
{
    char path[PATH_MAX + 32];
    int file = open(directory, O_RDWR | O_TMPFILE | O_EXCL | O_CLOEXEC, 0600);
    if (file >= 0)
        return file;
    snprintf(path, sizeof path, "%s/fairlead-XXXXXX", directory);
    file = mkostemp(path, O_CLOEXEC);
    if (file < 0 || unlink(path) == 0)
        return file;
    const int error = errno;
    close(file);
    errno = error;
    return -1;
}

int fl__spool(int stream, const char *start, size_t start_size, const char *directory, char *problem,
              size_t problem_size)
{
    char place[PATH_MAX], buffer[64 << 10];
    ssize_t size = 1;
    (void)signal(SIGXFSZ, SIG_IGN); /* So that a limit of the file's size gives an error. */
    find_existing(directory, place);
    const int file = create_unnamed(place);
    bool is_stored = file >= 0 && fl__write_all(file, start, start_size);
    while (is_stored && (size > 0 || (size < 0 && errno == EINTR))) {
        size = read(stream, buffer, sizeof buffer);
        is_stored = size <= 0 || fl__write_all(file, buffer, (size_t)size);
    }
    if (is_stored && size == 0)
        return file;
    if (is_stored)
        snprintf(problem, problem_size, "it cannot be read: %s", strerror(errno));
    else
        snprintf(problem, problem_size,
                 "its temporary copy cannot be written in %.200s: %s\n"
                 "  do     set TMPDIR to a writable directory with enough room; `restore` uses --dir instead",
                 place, strerror(errno));
    if (file >= 0)
        close(file);
    return -1;
}
