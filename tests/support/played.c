/* played.c - nodes played by threads, each of which answers from the log and the events that it was given. */
#include "played.h"
#include "cli/common/settings.h"
#include "cli/common/verb.h"
#include "client/client.h"
#include "transcript.h"

#include <arpa/inet.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

/* Members tell each other their Redis addresses when all have met. */
static const char *client_of(const struct played *node, unsigned member, char out[32])
{
    snprintf(out, 32, "127.0.0.1:%u", node->all[member].port);
    return node->meets == NULL || &node->all[member] == node ? out : "";
}

static bool is_met(const struct played *node, const struct played *other)
{
    return node->meets == NULL ? !other->silent : strstr(node->meets, other->name) != NULL;
}

static void answer_status(struct played *node, FILE *out)
{
    if (++node->asked_for == node->later_at)
        node->more = node->later;
    char members[4096] = "", text[8192], clocks[80] = "", client[32];
    uint64_t now = fl__wall_us();
    if (node->clock_s != 0)
        snprintf(clocks, sizeof clocks, "\"wall_us\":%llu,\"log_us\":%llu,",
                 (unsigned long long)(now + (uint64_t)node->clock_s * 1000000),
                 (unsigned long long)(node->leads ? now : 0));
    for (unsigned i = 0; i < node->count; i++)
        snprintf(
            members + strlen(members), sizeof members - strlen(members),
            "%s{\"name\":\"%s\",\"address\":\"10.0.0.%u:7601\",\"client\":\"%s\",\"voter\":true,\"up\":%s,"
            "\"id\":\"00ff\",\"self\":%s}",
            i == 0 ? "" : ",", node->all[i].name, i + 1, client_of(node, i, client),
            is_met(node, &node->all[i]) ? "true" : "false",
            strcmp(node->all[i].name, node->name) == 0 ? "true" : "false");
    size_t last = strlen(node->terms);
    snprintf(
        text, sizeof text,
        "{%s%s\"compacted\":%u,\"name\":\"%s\",\"id\":\"00ff\",\"cluster_id\":\"" PLAYED_ID
        "\",\"role\":\"%s\",\"term\":8,\"ready\":true,"
        "\"founded\":%s,\"last\":%zu,\"durable\":%zu,\"commit\":%u,\"applied\":%u,\"pid\":17,\"members\":[%s]}",
        node->more != NULL ? node->more : "", clocks, node->compacted, node->name,
        node->leads ? "leader" : "follower", node->meets == NULL ? "true" : "false", last, last, node->commit,
        node->commit, members);
    fprintf(out, "$%zu\r\n%s\r\n", strlen(text), text);
}

/* At most three entries at once, so that stretches are asked for in pieces. */
static void answer_log(const struct played *node, unsigned first, unsigned last, FILE *out)
{
    unsigned end = (unsigned)strlen(node->terms);
    end = last < end ? last : end;
    end = end > first + 2 ? first + 2 : end;
    unsigned cut = first <= node->compacted ? end < node->compacted ? end : node->compacted : 0;
    fprintf(out, "*%u\r\n", end < first ? 0 : cut > 0 ? end - cut + 1 : end - first + 1);
    if (cut > 0)
        fprintf(out, "*7\r\n:%u\r\n:%c\r\n$8\r\nsnapshot\r\n:1\r\n:1\r\n$8\r\n(%u to %u)\r\n:0\r\n", cut,
                node->terms[cut - 1], first, cut);
    for (unsigned i = cut > 0 ? cut + 1 : first; i <= end; i++)
        fprintf(out, "*7\r\n:%u\r\n:%c\r\n$7\r\ncommand\r\n:%d\r\n:1\r\n$7\r\nSET a b\r\n:0\r\n", i,
                node->terms[i - 1], i <= node->commit);
}

static void answer_events(const struct played *node, FILE *out)
{
    unsigned count = 0;
    for (const char *line = node->events; line != NULL && *line != '\0'; line = strchr(line, '\n') + 1)
        count++;
    fprintf(out, "*3\r\n$4\r\nb007\r\n:%u\r\n*%u\r\n", count + 1, count);
    for (const char *line = node->events; count > 0; count--) {
        int size = (int)strcspn(line, "\n");
        fprintf(out, "$%d\r\n%.*s\r\n", size, size, line);
        line += size + 1;
    }
}

/* Keeps the words, with a blank between them. */
static void answer_member(struct played *node, const char *request, FILE *out)
{
    size_t used = 0;
    const char *at = strstr(request, "MEMBER\r\n") + 8;
    while (*at == '$' && used < sizeof node->asked - 1) {
        at = strchr(at, '\n') + 1;
        int size = (int)strcspn(at, "\r");
        used += (size_t)snprintf(node->asked + used, sizeof node->asked - used, "%s%.*s", used > 0 ? " " : "",
                                 size, at);
        at += size + 2;
    }
    if (node->member[0] == '-')
        fprintf(out, "%s\r\n", node->member);
    else
        fprintf(out, "$%zu\r\n%s\r\n", strlen(node->member), node->member);
}

static void answer_skip(struct played *node, FILE *out)
{
    node->more = NULL;
    fprintf(out, "+OK\r\n");
}

/* Answers one command, and closes the descriptor. */
static void answer(struct played *node, int connection)
{
    char request[512];
    ssize_t size = read(connection, request, sizeof request - 1);
    FILE *out = fdopen(connection, "w");
    unsigned first = 0, last = 0;
    request[size < 0 ? 0 : size] = '\0';
    char *log = strstr(request, "LOG\r\n");
    if (strstr(request, "MEMBER") != NULL)
        answer_member(node, request, out);
    else if (strstr(request, "STATUS") != NULL)
        answer_status(node, out);
    else if (log != NULL && sscanf(log, "LOG\r\n$%*u\r\n%u\r\n$%*u\r\n%u\r\n", &first, &last) == 2)
        answer_log(node, first, last, out);
    else if (strstr(request, "EVENTS") != NULL)
        answer_events(node, out);
    else if (strstr(request, "UPGRADE") != NULL)
        fprintf(out, "+it looks\r\n");
    else if (strstr(request, "SNAPSHOT") != NULL)
        fprintf(out, ":4\r\n");
    else if (strstr(request, "SKIP") != NULL)
        answer_skip(node, out);
    else if (strstr(request, "DRAIN") != NULL || strstr(request, "TRANSFER") != NULL)
        fprintf(out, "+OK\r\n");
    else
        fprintf(out, "-ERR unknown\r\n");
    fclose(out);
}

static void *play(void *context)
{
    struct played *node = context;
    for (;;) {
        int connection = accept(node->listener, NULL, NULL);
        if (connection < 0)
            return NULL;
        char next;
        answer(node, dup(connection));
        while (node->keeps && recv(connection, &next, 1, MSG_PEEK) > 0)
            answer(node, dup(connection));
        close(connection);
    }
}

void played_start(struct played *nodes, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
        socklen_t size = sizeof address;
        nodes[i].all = nodes;
        nodes[i].count = count;
        nodes[i].listener = socket(AF_INET, SOCK_STREAM, 0);
        assert_int_equal(bind(nodes[i].listener, (struct sockaddr *)&address, size), 0);
        assert_int_equal(getsockname(nodes[i].listener, (struct sockaddr *)&address, &size), 0);
        nodes[i].port = ntohs(address.sin_port);
    }
    for (unsigned i = 0; i < count; i++) {
        if (!nodes[i].silent) {
            assert_int_equal(listen(nodes[i].listener, 16), 0);
            assert_int_equal(pthread_create(&nodes[i].thread, NULL, play, &nodes[i]), 0);
        }
    }
}

void played_stop(struct played *nodes, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        shutdown(nodes[i].listener, SHUT_RDWR);
        if (!nodes[i].silent)
            pthread_join(nodes[i].thread, NULL);
        close(nodes[i].listener);
    }
}

char *played_run(const char *verb, const char *const *words, unsigned port, int *code)
{
    char option[] = "--node", node[64], *arguments[16] = {option, node};
    int count = 2, original = dup(STDOUT_FILENO);
    FILE *file = tmpfile();
    struct fl__command_line call;
    char *text = calloc(1, 65536);
    assert_non_null(text);
    snprintf(node, sizeof node, "127.0.0.1:%u", port);
    for (const char *const *word = words; *word != NULL; word++)
        arguments[count++] = (char *)(uintptr_t)*word;
    assert_true(fl__call_read(&call, fl__verb_find(verb), count, arguments));
    fflush(stdout);
    assert_true(dup2(fileno(file), STDOUT_FILENO) >= 0);
    *code = call.verb->run(&call);
    fflush(stdout);
    assert_true(dup2(original, STDOUT_FILENO) >= 0);
    close(original);
    rewind(file);
    assert_true(fread(text, 1, 65535, file) > 0 || *code != 0); /* Errors go to stderr. */
    fclose(file);
    transcript_add(verb, words, *code, text);
    fl__settings_release(&call.settings);
    return text;
}
