/* crash_store.c - memory that outlives the process and never waits for a disk: see crash_store.h. */
#include "crash_store.h"

#include "engine.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#define SIZE ((ssize_t)sizeof(union fl__crash_content))
#define COPY_NS 100000000u
#define FLUSH_NS 50000000u
#define STACK_SIZE ((size_t)256 << 10)

bool fl__crash_store_init(struct fl__crash_store *store)
{
    void *page = mmap(NULL, SIZE, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    *store = (struct fl__crash_store){.content = page != MAP_FAILED ? page : NULL, .file = -1};
    return store->content != NULL;
}

/* A copy of the directory gets another name, and a moved directory keeps its name. */
static void find_shared_path(int file, char out[FL__CRASH_PATH_SIZE])
{
    struct stat facts = {0};
    (void)fstat(file, &facts);
    (void)snprintf(out, FL__CRASH_PATH_SIZE, "/dev/shm/fairlead-%u-%jx-%jx", geteuid(),
                   (uintmax_t)facts.st_dev, (uintmax_t)facts.st_ino);
}

/* Earlier versions write a shorter file. They change its `program`, but not its nonce. */
void fl__crash_store_read(struct fl__crash_store *store, int file)
{
    union fl__crash_content found, *content = store->content;
    char path[FL__CRASH_PATH_SIZE];
    struct stat facts;
    if (file < 0)
        return;
    (void)!pread(file, content, SIZE, 0);
    find_shared_path(file, path);
    (void)close(file);
    const int shared = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    if (shared < 0)
        return;
    if (fstat(shared, &facts) == 0 && facts.st_uid == geteuid() && read(shared, &found, SIZE) == SIZE &&
        found.nonce == content->nonce && found.program == content->program)
        *content = found;
    (void)close(shared);
}

/* Other threads store meanwhile, so the words may be of different moments. An old mark would blame an
 * innocent entry, so the copy has a mark only where the owner keeps it current (S3). */
__attribute__((no_sanitize("thread"))) static bool write_copy(struct fl__crash_store *store)
{
    const volatile uint64_t *words = store->content->words;
    union fl__crash_content copy;
    for (size_t k = 0; k < sizeof copy.words / sizeof *copy.words; k++)
        copy.words[k] = words[k];
    copy.mark = copy.is_stale ? copy.mark : 0;
    copy.is_stale = true;
    if (memcmp(copy.words, store->written.words, SIZE) != 0 && pwrite(store->file, &copy, SIZE, 0) != SIZE)
        return false;
    store->written = copy;
    return true;
}

bool fl__crash_store_attach(struct fl__crash_store *store, int file)
{
    if (file < 0)
        return false;
    store->file = file;
    store->content->nonce += uv_hrtime();
    find_shared_path(file, store->shared_path);
    return write_copy(store) && fdatasync(file) == 0; /* S1 */
}

static void keep_copying(void *context)
{
    struct fl__crash_store *store = context;
    uv_mutex_lock(&store->lock);
    while (!store->is_closing) {
        if (store->copied == store->requested)
            (void)uv_cond_timedwait(&store->changed, &store->lock, COPY_NS);
        const uint64_t requested = store->requested;
        uv_mutex_unlock(&store->lock);
        (void)write_copy(store);
        uv_mutex_lock(&store->lock);
        store->copied = requested;
        store->is_overdue = false;
        uv_cond_broadcast(&store->changed);
    }
    uv_mutex_unlock(&store->lock);
}

/* The write allocates the page, so a full /dev/shm raises no SIGBUS later. */
void fl__crash_store_share(struct fl__crash_store *store)
{
    const uv_thread_options_t options = {.flags = UV_THREAD_HAS_STACK_SIZE, .stack_size = STACK_SIZE};
    if (store->file < 0)
        return;
    const union fl__crash_content content = *store->content;
    (void)unlink(store->shared_path);
    const int shared = open(store->shared_path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    const int access = PROT_READ | PROT_WRITE;
    if (shared < 0 || write(shared, &content, SIZE) != SIZE ||
        mmap(store->content, SIZE, access, MAP_FIXED | MAP_SHARED, shared, 0) == MAP_FAILED) {
        (void)unlink(store->shared_path);
        (void)mmap(store->content, SIZE, access, MAP_FIXED | MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
        *store->content = content;
    }
    if (shared >= 0)
        (void)close(shared);
    fl_assert(uv_mutex_init(&store->lock) == 0 && uv_cond_init(&store->changed) == 0);
    const sigset_t before = fl__thread_block_signals();
    store->has_thread = uv_thread_create_ex(&store->thread, &options, keep_copying, store) == 0;
    (void)pthread_sigmask(SIG_SETMASK, &before, NULL);
}

void fl__crash_store_flush(struct fl__crash_store *store)
{
    if (!store->has_thread)
        return;
    uv_mutex_lock(&store->lock);
    const uint64_t number = ++store->requested;
    uv_cond_broadcast(&store->changed);
    while (store->copied < number && !store->is_overdue)
        if (uv_cond_timedwait(&store->changed, &store->lock, FLUSH_NS) != 0)
            store->is_overdue = store->copied < number;
    uv_mutex_unlock(&store->lock);
}

void fl__crash_store_release(struct fl__crash_store *store)
{
    if (!store->content)
        return;
    if (store->has_thread) {
        store->is_closing = true;
        fl__crash_store_flush(store);
        (void)uv_thread_join(&store->thread);
        uv_cond_destroy(&store->changed);
        uv_mutex_destroy(&store->lock);
    }
    if (store->file >= 0) {
        if (pwrite(store->file, store->content, SIZE, 0) == SIZE)
            (void)unlink(store->shared_path);
        (void)close(store->file);
    }
    (void)munmap(store->content, SIZE);
    store->content = NULL;
}
