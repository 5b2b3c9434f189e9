/* side_file.h - opens the small files that `serve` keeps in a data directory, beside those of the node. */
#ifndef FL_CLI_SERVE_SIDE_FILE_H
#define FL_CLI_SERVE_SIDE_FILE_H

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>

/* Follows no link, and does not wait for a pipe of that name. Returns a descriptor, or -1 with errno. */
static inline int fl__side_file_open(const char *directory, const char *name, int flags, mode_t mode)
{
    char path[PATH_MAX];
    errno = ENAMETOOLONG;
    if ((size_t)snprintf(path, sizeof path, "%s/%s", directory, name) >= sizeof path)
        return -1;
    return open(path, flags | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, mode);
}

#endif
