/* http_get.c - one HTTP GET on one connection. It uses HTTP/1.0, so the response ends where the server closes
 * the connection. */
#include "cli/query/http_get.h"

#include "client/client.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define RESPONSE_SIZE_MAX ((size_t)256 << 10)

/* Until the other side closes the connection, or time or room is up. */
static void hear(struct fl__talk *talk, fl_time_us end)
{
    while (talk->answer.size < RESPONSE_SIZE_MAX) {
        enum fl__read read = fl__talk_wait(talk, POLLIN, end);
        if (read == FL__READ_WHOLE)
            read = fl__talk_pull(talk);
        if (read != FL__READ_MORE)
            return;
    }
}

char *fl__http_get(const char *address, const char *path, const struct fl_tls_keys *keys, fl_time_us end)
{
    struct fl__talk talk = {.interrupts = -1, .keys = keys};
    char *request, *response = NULL;
    int length = asprintf(&request, "GET %s HTTP/1.0\r\n\r\n", path);
    if (length < 0)
        return NULL;
    talk.draft = (struct fl__draft){.bytes = request, .size = (size_t)length, .room = (size_t)length};
    if (fl__talk_dial(&talk, address) && fl__talk_flush(&talk, end) == FL__READ_WHOLE)
        hear(&talk, end);
    if (talk.answer.size > 0)
        response = strndup(talk.answer.bytes, talk.answer.size);
    fl__talk_close(&talk);
    return response;
}

char *fl__http_get_body(const char *address, const char *path, const struct fl_tls_keys *keys, fl_time_us end)
{
    char *response = fl__http_get(address, path, keys, end);
    const char *status =
        response != NULL && strncmp(response, "HTTP/1.", 7) == 0 ? strchr(response, ' ') : NULL;
    const char *head_end =
        status != NULL && strncmp(status, " 200 ", 5) == 0 ? strstr(response, "\r\n\r\n") : NULL;
    char *text = head_end != NULL ? strdup(head_end + 4) : NULL;
    free(response);
    return text;
}
