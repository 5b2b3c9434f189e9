/* log_writer.c - the thread that writes the node's log output. Lines gather in one buffer while the thread
 * writes the other one. They are written whole, so that those of several processes in one file do not mix. */
#include "cli/serve/log_writer.h"

#include "cli/common/text_file.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define ROOM (256u << 10)
#define LAST_S 1 /* So long the last lines may take when the writer closes. */

struct fl__log_writer {
    pthread_t thread;
    pthread_mutex_t mutex;
    pthread_cond_t changed;
    int file;
    /* Two halves: lines gather in one while the other is being written. */
    char *gathered, *written;
    size_t size;
    uint64_t dropped;
    bool is_writing, is_ending;
};

static void *run(void *context)
{
    struct fl__log_writer *writer = context;
    pthread_mutex_lock(&writer->mutex);
    while (writer->size > 0 || !writer->is_ending) {
        if (writer->size == 0) {
            pthread_cond_wait(&writer->changed, &writer->mutex);
            continue;
        }
        char *data = writer->gathered;
        size_t size = writer->size;
        writer->gathered = writer->written;
        writer->written = data;
        writer->size = 0;
        writer->is_writing = true;
        pthread_mutex_unlock(&writer->mutex);
        (void)fl__write_all(writer->file, data, size); /* There is nobody to tell of a failure. */
        pthread_mutex_lock(&writer->mutex);
        writer->is_writing = false;
        pthread_cond_broadcast(&writer->changed);
    }
    pthread_mutex_unlock(&writer->mutex);
    return NULL;
}

static void release(struct fl__log_writer *writer)
{
    pthread_cond_destroy(&writer->changed);
    pthread_mutex_destroy(&writer->mutex);
    free(writer->gathered);
    free(writer->written);
    free(writer);
}

struct fl__log_writer *fl__log_writer_open(int file)
{
    struct fl__log_writer *writer = calloc(1, sizeof *writer);
    if (writer == NULL)
        return NULL;
    writer->file = file;
    writer->gathered = malloc(ROOM);
    writer->written = malloc(ROOM);
    pthread_mutex_init(&writer->mutex, NULL);
    pthread_cond_init(&writer->changed, NULL);
    if (writer->gathered != NULL && writer->written != NULL &&
        pthread_create(&writer->thread, NULL, run, writer) == 0)
        return writer;
    release(writer);
    return NULL;
}

bool fl__log_writer_put(struct fl__log_writer *writer, const char *line, size_t size)
{
    pthread_mutex_lock(&writer->mutex);
    bool fits = size <= ROOM - writer->size;
    if (fits) {
        memcpy(writer->gathered + writer->size, line, size);
        writer->size += size;
        pthread_cond_broadcast(&writer->changed);
    } else {
        writer->dropped++;
    }
    pthread_mutex_unlock(&writer->mutex);
    return fits;
}

uint64_t fl__log_writer_take_dropped(struct fl__log_writer *writer)
{
    pthread_mutex_lock(&writer->mutex);
    uint64_t dropped = writer->size < ROOM / 2 ? writer->dropped : 0; /* There is room to tell. */
    writer->dropped -= dropped;
    pthread_mutex_unlock(&writer->mutex);
    return dropped;
}

void fl__log_writer_close(struct fl__log_writer *writer)
{
    struct timespec until;
    if (writer == NULL)
        return;
    clock_gettime(CLOCK_REALTIME, &until);
    until.tv_sec += LAST_S;
    pthread_mutex_lock(&writer->mutex);
    writer->is_ending = true;
    pthread_cond_broadcast(&writer->changed);
    int error = 0;
    while (error == 0 && (writer->size > 0 || writer->is_writing))
        error = pthread_cond_timedwait(&writer->changed, &writer->mutex, &until);
    bool is_stuck = writer->size > 0 || writer->is_writing;
    pthread_mutex_unlock(&writer->mutex);
    if (is_stuck) { /* The thread is in a write that may never end; it ends with the process. */
        pthread_detach(writer->thread);
        return;
    }
    pthread_join(writer->thread, NULL);
    release(writer);
}
