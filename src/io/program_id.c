/* program_id.c - identifies loaded code by its build id, or else by its content: see program_id.h. */
#include "program_id.h"

#include <fcntl.h>
#include <link.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <xxhash.h>

#define PROGRAM_PATH "/proc/self/exe"

static const uint8_t *find_segment(const struct dl_phdr_info *object, unsigned k)
{
    return (const uint8_t *)(uintptr_t)(object->dlpi_addr + object->dlpi_phdr[k].p_vaddr);
}

/* A note is a header, a name and a value. The last two are padded. 0: the segment has no build id. */
static uint64_t hash_build_id(const struct dl_phdr_info *object, unsigned k)
{
    const uint8_t *notes = find_segment(object, k);
    const uint64_t size = object->dlpi_phdr[k].p_filesz, pad = object->dlpi_phdr[k].p_align == 8 ? 7 : 3;
    ElfW(Nhdr) note;
    for (uint64_t at = 0; at + sizeof note <= size;) {
        memcpy(&note, notes + at, sizeof note);
        const uint64_t name = at + sizeof note, value = (name + note.n_namesz + pad) & ~pad;
        if (value + note.n_descsz <= size && note.n_type == NT_GNU_BUILD_ID && note.n_namesz == 4 &&
            memcmp(notes + name, ELF_NOTE_GNU, 4) == 0)
            return XXH3_64bits(notes + value, note.n_descsz);
        at = (value + note.n_descsz + pad) & ~pad;
    }
    return 0;
}

/* An unpacked file may be deleted already. Then only the read-only segments still have its content. */
static uint64_t hash_content(const struct dl_phdr_info *object, const char *path)
{
    uint8_t block[8192];
    uint64_t id = 0;
    const int file = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (file >= 0) {
        for (ssize_t size; (size = read(file, block, sizeof block)) > 0;)
            id = XXH3_64bits_withSeed(block, (size_t)size, id);
        (void)close(file);
        return id;
    }
    for (unsigned k = 0; k < object->dlpi_phnum; k++)
        if (object->dlpi_phdr[k].p_type == PT_LOAD && (object->dlpi_phdr[k].p_flags & (PF_R | PF_W)) == PF_R)
            id = XXH3_64bits_withSeed(find_segment(object, k), object->dlpi_phdr[k].p_filesz, id);
    return id;
}

static uint64_t identify(const struct dl_phdr_info *object, const char *path)
{
    uint64_t id = 0;
    for (unsigned k = 0; k < object->dlpi_phnum && id == 0; k++)
        if (object->dlpi_phdr[k].p_type == PT_NOTE)
            id = hash_build_id(object, k);
    return id != 0 ? id : hash_content(object, path);
}

/* The first object is the program. */
static int add_program(struct dl_phdr_info *program, size_t size, void *context)
{
    (void)size;
    *(uint64_t *)context += identify(program, PROGRAM_PATH);
    return 1;
}

static int add_library(struct dl_phdr_info *library, size_t size, void *context)
{
    (void)size;
    if (library->dlpi_name && strchr(library->dlpi_name, '/')) /* Not the program, or the kernel's vDSO. */
        *(uint64_t *)context += identify(library, library->dlpi_name);
    return 0;
}

/* The size counts too, because a packer appends its archive to a launcher whose build id stays the same. */
uint64_t fl__program_id(void)
{
    struct stat program = {0};
    (void)stat(PROGRAM_PATH, &program);
    uint64_t id = (uint64_t)program.st_size;
    (void)dl_iterate_phdr(add_program, &id);
    return id;
}

uint64_t fl__program_libraries_id(void)
{
    uint64_t id = 0;
    (void)dl_iterate_phdr(add_library, &id);
    return id;
}
