/* directory.c - opens files and directories so that the thread sanitizer can follow: see process.h. */
#include "process.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

void fl__process_fill_streams(void)
{
    for (int stream = 0; stream <= STDERR_FILENO; stream++) {
        const int filler = fcntl(stream, F_GETFD) < 0 ? open("/dev/null", O_PATH | O_CLOEXEC) : -1;
        if (filler > STDERR_FILENO) /* Another thread has taken the number. */
            close(filler);
    }
}

int fl__process_open(int base, const char *path, int flags)
{
    fl__process_fill_streams();
    return base == AT_FDCWD ? open(path, flags, 0640) : openat(base, path, flags, 0640);
}

DIR *fl__process_list(int base, const char *path)
{
    int file = fl__process_open(base, path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    DIR *directory = file >= 0 ? fdopendir(file) : NULL;
    if (directory == NULL && file >= 0) {
        int error = errno;
        close(file);
        errno = error;
    }
    return directory;
}
