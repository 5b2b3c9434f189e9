/* serve_log.c - the log lines of `serve`.
 *
 * As text, for people:
 *     2026-01-02T03:04:05.678Z info  n1 leads in term 2
 * As JSON:
 *     {"time":"2026-01-02T03:04:05.678Z","level":"info","node":"n1","message":"n1 leads in term 2"}
 *
 * Nobody waits for who reads them (log_writer.c); lines that are lost by that are counted, and the next one
 * that is read says how many. */
#include "cli/serve/serve_log.h"

#include <fairlead/node.h>

#include "cli/serve/log_writer.h"

#include <cjson/cJSON.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

static const char *const levels[] = {"error", "warn", "info", "debug", "trace"};

#define LEVEL_COUNT ((int)(sizeof levels / sizeof levels[0]))

int fl__serve_log_level(const char *word)
{
    for (int i = 0; i < LEVEL_COUNT; i++) {
        if (strcmp(levels[i], word) == 0)
            return i;
    }
    return -1;
}

static void say_time(char out[32])
{
    struct timespec now;
    struct tm parts;
    char seconds[24];
    clock_gettime(CLOCK_REALTIME, &now);
    gmtime_r(&now.tv_sec, &parts);
    strftime(seconds, sizeof seconds, "%Y-%m-%dT%H:%M:%S", &parts);
    snprintf(out, 32, "%s.%03dZ", seconds, (int)(now.tv_nsec / 1000000));
}

/* From malloc, with its end; NULL: no memory. */
static char *print_json(const struct fl__serve_log *log, const char *stamp, const char *level,
                        const char *line)
{
    cJSON *json = cJSON_CreateObject();
    cJSON_AddStringToObject(json, "time", stamp);
    cJSON_AddStringToObject(json, "level", level);
    cJSON_AddStringToObject(json, "node", log->node);
    cJSON_AddStringToObject(json, "message", line);
    char *object = cJSON_PrintUnformatted(json), *text = NULL;
    if (object != NULL && asprintf(&text, "%s\n", object) < 0)
        text = NULL;
    free(object);
    cJSON_Delete(json);
    return text;
}

static char *print_text(const char *stamp, const char *level, const char *line)
{
    char *text;
    return asprintf(&text, "%s %-5s %s\n", stamp, level, line) < 0 ? NULL : text;
}

static void say(const struct fl__serve_log *log, int level, const char *line)
{
    char stamp[32];
    say_time(stamp);
    char *text =
        log->json ? print_json(log, stamp, levels[level], line) : print_text(stamp, levels[level], line);
    if (text == NULL)
        return;
    if (log->writer != NULL) {
        (void)fl__log_writer_put(log->writer, text, strlen(text));
    } else {
        fputs(text, log->out);
        fflush(log->out);
    }
    free(text);
}

void fl__serve_log_line(void *context, int level, const char *line)
{
    const struct fl__serve_log *log = context;
    char lost[96];
    if (level > log->level || level < 0 || level >= LEVEL_COUNT)
        return;
    uint64_t dropped = log->writer != NULL ? fl__log_writer_take_dropped(log->writer) : 0;
    if (dropped > 0) {
        snprintf(lost, sizeof lost, "%llu lines of this log are lost: its reader was too slow",
                 (unsigned long long)dropped);
        say(log, FL_LOG_WARN, lost);
    }
    say(log, level, line);
}

void fl__serve_log(const struct fl__serve_log *log, int level, const char *format, ...)
{
    char line[2048];
    va_list list;
    va_start(list, format);
    vsnprintf(line, sizeof line, format, list);
    va_end(list);
    fl__serve_log_line((void *)(uintptr_t)log, level, line);
}
