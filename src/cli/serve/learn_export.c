/* learn_export.c - writes the page as static files: index.html, mode.json, and all that is below web/.
 *
 * The file fairlead-export.sha256 lists what was written, in the format of sha256sum: for each file 64
 * hexadecimal digits, two spaces, its path and a line end. The next export knows its own files by this list.
 * All files are first written under temporary names, so a full disk leaves an earlier export as it was. */
#include "cli/serve/learn.h"

#include "base/sha256.h"
#include "cli/common/message.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <openssl/evp.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define LIST "fairlead-export.sha256"
#define TEMPORARY ".fairlead-new"
#define MODE                                                                                                 \
    "{\"live\":false,\"admin\":false,\"playground\":true,\"name\":\"\",\"version\":\"" FL_VERSION_STRING     \
    "\"}\n"
#define FILE_SIZE_MAX (64 << 20) /* No export writes a larger file. */
#define PATH_COLUMN (FL__SHA256_TEXT_SIZE + 2)
#define LINE_SIZE (PATH_COLUMN + PATH_MAX + 2)

struct file {
    const char *path; /* Below the directory. */
    struct fl__bytes content;
};

struct site {
    const char *directory;
    struct file *files; /* The list is the last one. */
    size_t count;
    char *page, *list, *old_list;
};

/* ------------------------------------------------------------------------------------------------ content */

static struct fl__bytes embedded(const char *path)
{
    struct fl__bytes file;
    file.data = fl_web_file(path, &file.size);
    return file;
}

/* A policy names a script by its SHA-256 in base64. */
static void print_script_hash(FILE *out, struct fl__bytes script)
{
    uint8_t hash[FL__SHA256_SIZE];
    unsigned char text[(sizeof hash + 2) / 3 * 4 + 1];
    fl__sha256(script, hash);
    fprintf(out, "%.*s", EVP_EncodeBlock(text, hash, sizeof hash), (const char *)text);
}

/* The page, with the policy that the web port sends as a header, and with web/exported.js. Both come before
 * the first tag that loads a file. */
static void print_page(FILE *out)
{
    const struct fl__bytes page = embedded("web/index.html"), script = embedded("web/exported.js");
    const char *links = memmem(page.data, page.size, "<link", strlen("<link"));
    size_t head = links != NULL ? (size_t)(links - page.data) : 0;
    fprintf(out, "%.*s<meta http-equiv=\"Content-Security-Policy\" content=\"" FL_WEB_POLICY " 'sha256-",
            (int)head, page.data);
    print_script_hash(out, script);
    fprintf(out, "'\">\n<script>%.*s</script>\n%.*s", (int)script.size, script.data, (int)(page.size - head),
            page.data + head);
}

/* The file's line in the list. */
static const char *format_line(char line[LINE_SIZE], const char *path, struct fl__bytes content)
{
    fl__sha256_text(content, line);
    (void)snprintf(line + FL__SHA256_TEXT_SIZE, LINE_SIZE - FL__SHA256_TEXT_SIZE, "  %s\n", path);
    return line;
}

/* False: no memory. */
static bool gather_files(struct site *site)
{
    char line[LINE_SIZE];
    size_t count = 0, size;
    while (fl_web_file_path(count) != NULL)
        count++;
    site->files = calloc(count + 3, sizeof *site->files);
    FILE *out = site->files != NULL ? open_memstream(&site->page, &size) : NULL;
    if (out == NULL)
        return false;
    print_page(out);
    if (fclose(out) != 0)
        return false;
    for (size_t k = 0; k < count; k++) {
        const char *path = fl_web_file_path(k);
        if (strcmp(path, "web/index.html") != 0)
            site->files[site->count++] = (struct file){path, embedded(path)};
    }
    site->files[site->count++] = (struct file){"mode.json", fl__bytes_of(MODE)};
    site->files[site->count++] = (struct file){"index.html", {site->page, size}};
    if ((out = open_memstream(&site->list, &size)) == NULL)
        return false;
    for (size_t k = 0; k < site->count; k++)
        fputs(format_line(line, site->files[k].path, site->files[k].content), out);
    if (fclose(out) != 0)
        return false;
    site->files[site->count++] = (struct file){LIST, {site->list, size}};
    return true;
}

/* ---------------------------------------------------------------------------------- what is there already */

/* A path that is too long becomes empty, and so names no file. */
static char *locate(char out[PATH_MAX], const struct site *site, const char *path, const char *ending)
{
    const char *slash = site->directory[strlen(site->directory) - 1] == '/' ? "" : "/";
    if (snprintf(out, PATH_MAX, "%s%s%s%s", site->directory, slash, path, ending) >= PATH_MAX)
        out[0] = '\0';
    return out;
}

/* The content of a regular file with a zero behind it, to be freed. NULL: it is something else, such as a
 * link, or cannot be read. */
static char *read_file(const char *path, size_t *size)
{
    struct stat status;
    if (lstat(path, &status) != 0 || !S_ISREG(status.st_mode) || status.st_size > FILE_SIZE_MAX)
        return NULL;
    FILE *in = fopen(path, "rb");
    char *content = in != NULL ? calloc((size_t)status.st_size + 1, 1) : NULL;
    *size = content != NULL ? fread(content, 1, (size_t)status.st_size, in) : 0;
    if (in != NULL)
        (void)fclose(in);
    return content;
}

/* Whether the file is there, with the content that this export or the previous one gives it. */
static bool is_exported(const struct site *site, const char *path)
{
    char whole[PATH_MAX], line[LINE_SIZE];
    size_t size;
    char *content = read_file(locate(whole, site, path, ""), &size);
    if (content == NULL)
        return false;
    format_line(line, path, (struct fl__bytes){content, size});
    free(content);
    return strstr(site->list, line) != NULL ||
           (site->old_list != NULL && strstr(site->old_list, line) != NULL);
}

static bool check_no_file_is_lost(const struct site *site)
{
    char whole[PATH_MAX];
    struct stat status;
    for (size_t k = 0; k < site->count; k++) {
        const char *path = site->files[k].path;
        if (lstat(locate(whole, site, path, ""), &status) != 0 || is_exported(site, path) ||
            (strcmp(path, LIST) == 0 && site->old_list != NULL))
            continue;
        if (S_ISREG(status.st_mode) && access(whole, R_OK) != 0)
            return fl__say_errno(FL__CODE_FILE, "nothing was exported: %s cannot be read", whole);
        fl__say_error(FL__CODE_FILE, "nothing was exported: %s would be overwritten", whole);
        fl__say_fact("now", "no export wrote this file, or it was changed afterwards");
        fl__say_fact("do", "move the file away, or export into another directory");
        return false;
    }
    return true;
}

/* Files of the previous export that the page no longer has. */
static void remove_old_files(const struct site *site)
{
    char path[PATH_MAX], whole[PATH_MAX];
    for (const char *line = site->old_list, *end; line != NULL && (end = strchr(line, '\n'));
         line = end + 1) {
        if (end - line <= PATH_COLUMN)
            continue;
        (void)snprintf(path, sizeof path, "%.*s", (int)(end - line - PATH_COLUMN), line + PATH_COLUMN);
        bool is_inside = strncmp(path, "web/", 4) == 0 && !strstr(path, "/.") && !strstr(path, "//");
        if (is_inside && embedded(path).data == NULL && is_exported(site, path))
            (void)unlink(locate(whole, site, path, ""));
    }
}

/* ------------------------------------------------------------------------------------------------ writing */

static bool say_not_written(const char *what, const char *path)
{
    return fl__say_errno(FL__CODE_FILE, "%s: %s cannot be written", what, path);
}

/* Creates the directories above the file, too. */
static bool write_temporary(const struct site *site, const struct file *file)
{
    char path[PATH_MAX];
    if (locate(path, site, file->path, TEMPORARY)[0] == '\0') {
        errno = ENAMETOOLONG;
        return say_not_written("nothing was exported", file->path);
    }
    for (char *slash = path; (slash = strchr(slash + 1, '/')) != NULL; *slash = '/') {
        *slash = '\0';
        if (mkdir(path, 0777) != 0 && errno != EEXIST)
            return say_not_written("nothing was exported", path);
    }
    (void)unlink(path); /* An export that was killed may have left it. */
    FILE *out = fopen(path, "wbx");
    bool is_written =
        out != NULL && fwrite(file->content.data, 1, file->content.size, out) == file->content.size;
    is_written = (out == NULL || fclose(out) == 0) && is_written;
    return is_written || say_not_written("nothing was exported", locate(path, site, file->path, ""));
}

static bool write_files(const struct site *site)
{
    char from[PATH_MAX], to[PATH_MAX];
    bool good = true;
    for (size_t k = 0; good && k < site->count; k++)
        good = write_temporary(site, &site->files[k]);
    for (size_t k = 0; k < site->count; k++) {
        locate(from, site, site->files[k].path, TEMPORARY);
        if (good && rename(from, locate(to, site, site->files[k].path, "")) != 0)
            good = say_not_written("the export is incomplete", to);
        if (!good)
            (void)unlink(from);
    }
    return good;
}

static int export_site(struct site *site)
{
    char path[PATH_MAX];
    size_t size;
    if (embedded("web/core.wasm").data == NULL) {
        fl__say_error(FL__CODE_PAGE, "nothing was exported: this program was built without the playground");
        fl__say_fact("do", "install clang and lld, and build again (tools/packages lists what is needed)");
        return FL__EXIT_REFUSED;
    }
    if (!gather_files(site)) {
        fl__say_error(FL__CODE_SYSTEM, "nothing was exported: there is not enough memory");
        return FL__EXIT_REFUSED;
    }
    site->old_list = read_file(locate(path, site, LIST, ""), &size);
    if (!check_no_file_is_lost(site) || !write_files(site))
        return FL__EXIT_REFUSED;
    remove_old_files(site);
    return FL__EXIT_OK;
}

int fl__learn_export(const char *directory, bool is_quiet)
{
    struct site site = {.directory = directory};
    int code = export_site(&site);
    if (code == FL__EXIT_OK && !is_quiet)
        printf("Wrote %zu files to %s. Any web server can host this directory, also below a path.\n"
               "  try    in that directory: python3 -m http.server --bind 127.0.0.1\n"
               "  open   http://127.0.0.1:8000/\n",
               site.count, directory);
    free(site.files);
    free(site.page);
    free(site.list);
    free(site.old_list);
    return code;
}
