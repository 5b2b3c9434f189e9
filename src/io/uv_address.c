/* uv_address.c - addresses between text and the system's form. A name is looked up where it is needed: to
 * connect on a worker's thread, to listen at once. */
#include "engine.h"

#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* libuv knows a zone by its interface's name alone. */
static bool read_zone(const char *host, struct sockaddr_in6 *out)
{
    const char *zone = strchr(host, '%');
    if (!zone || out->sin6_scope_id != 0)
        return true;
    char *end;
    unsigned long number = strtoul(zone + 1, &end, 10);
    out->sin6_scope_id = (uint32_t)number;
    return zone[1] >= '0' && zone[1] <= '9' && *end == '\0' && number > 0 && number <= UINT32_MAX;
}

bool fl__address_read(const char *host, uint16_t port, struct sockaddr_storage *out)
{
    struct sockaddr_in6 *in6 = (struct sockaddr_in6 *)(void *)out;
    return uv_ip4_addr(host, port, (struct sockaddr_in *)(void *)out) == 0 ||
           (uv_ip6_addr(host, port, in6) == 0 && read_zone(host, in6));
}

/* Unlike getaddrinfo(), libuv encodes international names. Without a callback it starts no thread, and uses
 * the loop only to count the request. The engine's loop may belong to another thread. */
int fl__address_resolve(const char *host, const char *port, struct addrinfo **out)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICSERV};
    uv_loop_t counter = {0};
    uv_getaddrinfo_t request;
    switch (uv_getaddrinfo(&counter, &request, NULL, host, port, &hints)) {
    case 0:
        *out = request.addrinfo;
        return FL_OK;
    case UV_EAI_MEMORY:
    case UV_ENOMEM:
        return FL_ENOMEM;
    case UV_EMFILE:
    case UV_ENFILE:
        return FL_EMFILE;
    default:
        return FL_ENAME;
    }
}

static void print_in6(const struct sockaddr_in6 *address, char *out, size_t size)
{
    char host[INET6_ADDRSTRLEN] = "?", zone[UV_IF_NAMESIZE + 1] = "";
    size_t room = sizeof zone - 1;
    (void)uv_ip6_name(address, host, sizeof host);
    if (address->sin6_scope_id != 0 && uv_if_indextoname(address->sin6_scope_id, zone + 1, &room) == 0)
        zone[0] = '%';
    snprintf(out, size, "[%s%s]:%u", host, zone, (unsigned)ntohs(address->sin6_port));
}

void fl__address_print(const struct sockaddr *address, char *out, size_t size)
{
    char host[INET6_ADDRSTRLEN] = "?";
    if (size == 0)
        return;
    if (address->sa_family == AF_INET6) {
        print_in6((const struct sockaddr_in6 *)(const void *)address, out, size);
    } else if (address->sa_family == AF_INET) {
        const struct sockaddr_in *in = (const struct sockaddr_in *)(const void *)address;
        (void)uv_ip4_name(in, host, sizeof host);
        snprintf(out, size, "%s:%u", host, (unsigned)ntohs(in->sin_port));
    } else {
        snprintf(out, size, "?");
    }
}
