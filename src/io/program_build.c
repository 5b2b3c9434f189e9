/* program_build.c - hashes the loadable segments of ELF files: see program_build.h. */
#include "program_build.h"

#include <errno.h>
#include <fcntl.h>
#include <link.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>
#include <xxhash.h>

#define PROGRAM_PATH "/proc/self/exe"
#define NOT_ELF "it is no ELF executable or shared library for this kind of machine"
#define SEGMENTS_MAX 256 /* Linkers make about a dozen. The work grows with the square of their number. */

/* A mapped file whose header and segments lie within it. */
struct image {
    const uint8_t *bytes;
    uint64_t size;
    ElfW(Ehdr) header;
};

/* A file, and its loaded form if the program runs. */
struct object {
    const char *path; /* NULL: there is no such file. */
    const ElfW(Phdr) * segments;
    unsigned segment_count;
    uintptr_t base;
};

static ElfW(Phdr) segment_of(const struct image *image, unsigned k)
{
    ElfW(Phdr) segment;
    memcpy(&segment, image->bytes + image->header.e_phoff + k * sizeof segment, sizeof segment);
    return segment;
}

static bool contains(const struct image *image, uint64_t at, uint64_t size)
{
    return at <= image->size && size <= image->size - at;
}

/* The file has at least the size of a header. */
static bool read_header(struct image *image)
{
    const ElfW(Ehdr) *header = memcpy(&image->header, image->bytes, sizeof image->header);
    const bool is_elf = memcmp(header->e_ident, ELFMAG, SELFMAG) == 0;
    const bool is_loadable = header->e_type == ET_EXEC || header->e_type == ET_DYN;
    const bool has_segments = header->e_phentsize == sizeof(ElfW(Phdr)) && header->e_phnum > 0 &&
                              header->e_phnum <= SEGMENTS_MAX &&
                              contains(image, header->e_phoff, header->e_phnum * sizeof(ElfW(Phdr)));
    if (!is_elf || !is_loadable || !has_segments)
        return false;
    for (unsigned k = 0; k < header->e_phnum; k++) {
        const ElfW(Phdr) segment = segment_of(image, k);
        const bool is_read = segment.p_type == PT_LOAD || segment.p_type == PT_NOTE;
        if (is_read && !contains(image, segment.p_offset, segment.p_filesz))
            return false;
    }
    return true;
}

/* A deployment may have replaced a library since it was loaded. Its build id, which is a note, shows that. */
static bool is_loaded_from(const struct object *object, const struct image *image)
{
    if (object->segment_count != image->header.e_phnum)
        return false;
    for (unsigned k = 0; k < object->segment_count; k++) {
        const ElfW(Phdr) segment = segment_of(image, k);
        if (memcmp(&segment, &object->segments[k], sizeof segment) != 0)
            return false;
        const void *loaded = (const void *)(object->base + segment.p_vaddr);
        if (segment.p_type == PT_NOTE &&
            memcmp(loaded, image->bytes + segment.p_offset, segment.p_filesz) != 0)
            return false;
    }
    return true;
}

/* Adds the bytes from `at` up to `end`, without the notes among them. */
static uint64_t add_range(uint64_t hash, const struct image *image, uint64_t at, uint64_t end)
{
    while (at < end) {
        uint64_t gap = end, gap_end = end;
        for (unsigned k = 0; k < image->header.e_phnum; k++) {
            const ElfW(Phdr) note = segment_of(image, k);
            if (note.p_type == PT_NOTE && note.p_filesz > 0 && at <= note.p_offset && note.p_offset < gap) {
                gap = note.p_offset;
                gap_end = note.p_offset + note.p_filesz;
            }
        }
        hash = XXH3_64bits_withSeed(image->bytes + at, gap - at, hash);
        at = gap_end;
    }
    return hash;
}

static uint64_t add_image(uint64_t hash, const struct image *image)
{
    for (unsigned k = 0; k < image->header.e_phnum; k++) {
        const ElfW(Phdr) segment = segment_of(image, k);
        /* The ELF header says where the sections are, which moves with the debugging information. */
        const uint64_t at = segment.p_offset < sizeof image->header ? sizeof image->header : segment.p_offset;
        if (segment.p_type == PT_LOAD)
            hash = add_range(hash, image, at, segment.p_offset + segment.p_filesz);
    }
    return hash;
}

/* These two return why the file gives no hash, or NULL. */

static const char *map_file(const char *path, struct image *out)
{
    struct stat status;
    const int file = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (file < 0)
        return strerror(errno);
    const char *why = NOT_ELF;
    if (fstat(file, &status) == 0 && S_ISREG(status.st_mode) && status.st_size >= (off_t)sizeof out->header) {
        out->size = (uint64_t)status.st_size;
        out->bytes = mmap(NULL, out->size, PROT_READ, MAP_PRIVATE, file, 0);
        why = out->bytes == MAP_FAILED ? strerror(errno) : NULL;
    }
    (void)close(file);
    return why;
}

static const char *add_object(uint64_t *hash, const struct object *object)
{
    struct image image = {0};
    const char *why = map_file(object->path, &image);
    if (why)
        return why;
    if (!read_header(&image))
        why = NOT_ELF;
    else if (object->segments && !is_loaded_from(object, &image))
        why = "the process runs other code than that file has";
    else
        *hash = add_image(*hash, &image);
    (void)munmap((void *)(uintptr_t)image.bytes, image.size);
    return why;
}

static bool hash_objects(const struct object objects[2], uint32_t *code, struct fl__program_problem *problem)
{
    uint64_t hash = 0;
    for (int k = 0; k < 2 && objects[k].path; k++) {
        *problem = (struct fl__program_problem){objects[k].path, add_object(&hash, &objects[k])};
        if (problem->why)
            return false;
    }
    *code = (uint32_t)(hash % UINT32_MAX) + 1;
    return true;
}

bool fl__program_build_of_files(const char *program, const char *library, uint32_t *code,
                                struct fl__program_problem *problem)
{
    return hash_objects((const struct object[]){{.path = program}, {.path = library}}, code, problem);
}

/* ------------------------------------------------------------------------------------ the running program */

struct search {
    uintptr_t apply;
    struct object objects[2]; /* The executable, and the library that has apply(). */
};

static bool has_address(const struct dl_phdr_info *loaded, uintptr_t address)
{
    for (unsigned k = 0; k < loaded->dlpi_phnum; k++) {
        const ElfW(Phdr) *segment = &loaded->dlpi_phdr[k];
        if (segment->p_type == PT_LOAD && address - (loaded->dlpi_addr + segment->p_vaddr) < segment->p_memsz)
            return true;
    }
    return false;
}

/* The first object is the executable. The search ends at the object that has apply(). */
static int visit(struct dl_phdr_info *loaded, size_t size, void *context)
{
    struct search *search = context;
    const bool is_executable = !search->objects[0].path, has_apply = has_address(loaded, search->apply);
    (void)size;
    if (is_executable || has_apply)
        search->objects[is_executable ? 0 : 1] =
            (struct object){is_executable ? PROGRAM_PATH : loaded->dlpi_name, loaded->dlpi_phdr,
                            loaded->dlpi_phnum, loaded->dlpi_addr};
    return has_apply;
}

bool fl__program_build(uintptr_t apply, uint32_t *code, struct fl__program_problem *problem)
{
    struct search search = {.apply = apply};
    (void)dl_iterate_phdr(visit, &search);
    return hash_objects(search.objects, code, problem);
}
