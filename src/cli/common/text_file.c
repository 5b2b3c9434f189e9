/* text_file.c - see text_file.h. */
#include "cli/common/text_file.h"

#include "cli/common/message.h"
#include "io/file_fingerprint.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <unistr.h>

#define FILE_SIZE_MAX ((size_t)1 << 20)
#define STANDARD_INPUT "/dev/stdin"

/* What the file holds, with room for one more byte, and how much; NULL with errno. */
static char *read_bytes(const char *path, size_t *size)
{
    FILE *file = fopen(path, "re");
    if (file == NULL && strcmp(path, STANDARD_INPUT) == 0) /* A socket, or another user's pipe. */
        file = stdin;
    char *bytes = file != NULL ? malloc(FILE_SIZE_MAX + 1) : NULL;
    *size = bytes != NULL ? fread(bytes, 1, FILE_SIZE_MAX + 1, file) : 0;
    int error = bytes == NULL || ferror(file) ? errno : *size > FILE_SIZE_MAX ? EFBIG : 0;
    if (file != NULL && file != stdin)
        fclose(file);
    /* The caller may keep the text for long, so it gets no more memory than it needs. */
    char *fitted = error == 0 ? realloc(bytes, *size + 1) : NULL;
    if (error == 0)
        return fitted != NULL ? fitted : bytes;
    free(bytes);
    errno = error;
    return NULL;
}

const char *fl__text_file_or_input(const char *path)
{
    return strcmp(path, "-") == 0 ? STANDARD_INPUT : path;
}

bool fl__text_check(struct fl__bytes text, enum fl__text_kind kind, struct fl__text_fault *fault)
{
    if (!fl__text_check_form(text, fault))
        return false;
    const uint8_t *invalid = kind == FL__TEXT_UTF8 ? u8_check((const uint8_t *)text.data, text.size) : NULL;
    return invalid == NULL ||
           fl__text_refuse(text, (const char *)invalid, "is not in UTF-8, but perhaps in Windows-1252 or GBK",
                           FL__TEXT_SAVE_AS_UTF8, fault);
}

/* Removes the byte-order mark and the CR of each CRLF from a checked text, and puts a zero behind it. */
static char *clean_in_place(char *bytes, size_t size)
{
    char *out = bytes;
    for (size_t k = fl__text_mark_size((struct fl__bytes){bytes, size}); k < size; k++)
        if (bytes[k] != '\r')
            *out++ = bytes[k];
    *out = '\0';
    return bytes;
}

/* The text, to be freed. NULL: `fault` has the cause, or else errno has it. */
static char *read_text(const char *path, enum fl__text_kind kind, struct fl__text_fault *fault)
{
    size_t size;
    char *bytes = read_bytes(path, &size);
    if (bytes == NULL)
        return NULL;
    if (fl__text_check((struct fl__bytes){bytes, size}, kind, fault))
        return clean_in_place(bytes, size);
    free(bytes);
    return NULL;
}

void fl__say_text_fault(const struct fl__text_fault *fault)
{
    fl__say_fact("now", "line %u %s", fault->line, fault->cause);
    fl__say_fact("do", "%s", fault->remedy);
}

char *fl__text_file_read(enum fl__cli_code code, const char *what, const char *path, enum fl__text_kind kind)
{
    struct fl__text_fault fault = {0};
    char *text = read_text(path, kind, &fault);
    if (text != NULL)
        return text;
    const int error = errno;
    fl__say_error(code, "the %s file %s cannot be read", what, path);
    if (fault.cause != NULL)
        fl__say_text_fault(&fault);
    else if (error == EFBIG)
        fl__say_fact("now", "it is larger than 1 MiB");
    else
        fl__say_cause(error);
    return NULL;
}

char *fl__text_file_reread(const char *path, enum fl__text_kind kind, struct fl__text_fault *fault)
{
    struct fl__text_fault unused;
    return fl__file_fingerprint(path) != 0 ? read_text(path, kind, fault != NULL ? fault : &unused) : NULL;
}

bool fl__write_all(int file, const char *bytes, size_t size)
{
    for (size_t done = 0; done < size;) {
        const ssize_t written = write(file, bytes + done, size - done);
        if (written < 0 && errno != EINTR)
            return false;
        done += written > 0 ? (size_t)written : 0;
    }
    return true;
}

bool fl__sync_parent(const char *path)
{
    char *copy = strdup(path);
    const int directory = copy != NULL ? open(dirname(copy), O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;
    const bool is_synced = directory >= 0 && fsync(directory) == 0;
    const int error = errno;
    if (directory >= 0)
        close(directory);
    free(copy);
    errno = error;
    return is_synced;
}
