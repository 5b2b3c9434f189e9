/* login.c - who a visitor is, and whether that one may see the cluster.
 *
 * People log in as browsers and curl do it: with a name and a password in the header Authorization (Basic,
 * RFC 7617). An empty name is the default user's. Neither users nor passwords are looked at here: this node's
 * Redis port is asked, as that user, for FAIRLEAD VIEW. So the same passwords count there and here, wrong
 * ones take as long, and stand in ACL LOG with the visitor's address as the name of the connection; and who
 * may not use that command does not see its answers here either.
 *
 * Where everybody is the default user without a password, and that one may look, nobody is asked; unless
 * the node cannot tell that this is still so. Then the Redis port is asked without a login. */
#include "base/link.h"
#include "base/number.h"
#include "keyspace/acl/acl.h"
#include "web.h"

#include <microhttpd.h>
#include <netdb.h>
#include <openssl/evp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>

#define SCHEME "Basic "
#define BASE64_DIGITS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/"

struct visit {
    struct fl__state state;
    struct fl__errand errand;
    struct fl__claim claim;
    struct MHD_Connection *connection;
    uint64_t rights; /* As they were before the node was asked. */
    bool is_done;
};

/* ------------------------------------------------------------------------------------------- what he says */

/* Returns the number of bytes; -1: the text is not padded base64, or is too long. EVP_DecodeBlock() takes '='
 * for a digit, wherever it stands, so the padding is checked and left out here. */
static int decode(const char *text, char *out, size_t out_size)
{
    const size_t digit_count = strspn(text, BASE64_DIGITS), padding = strspn(text + digit_count, "=");
    const size_t length = digit_count + padding;
    const char *rest = text + length;
    if (padding > 2 || rest[strspn(rest, " \t")] != '\0' || length / 4 * 3 > out_size)
        return -1;
    const int size = EVP_DecodeBlock((unsigned char *)out, (const unsigned char *)text, (int)length);
    return size < 0 ? -1 : (int)(digit_count * 3 / 4);
}

/* "web:10.0.0.9:51234"; without an address, "web". */
static void name_connection(struct MHD_Connection *connection, char out[FL__CLAIM_FROM_SIZE])
{
    const union MHD_ConnectionInfo *info =
        MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CLIENT_ADDRESS);
    char host[64], port[8];
    socklen_t size = sizeof(struct sockaddr_in);
    snprintf(out, FL__CLAIM_FROM_SIZE, "web");
    if (info == NULL || info->client_addr == NULL)
        return;
    if (info->client_addr->sa_family == AF_INET6)
        size = sizeof(struct sockaddr_in6);
    if (getnameinfo(info->client_addr, size, host, sizeof host, port, sizeof port,
                    NI_NUMERICHOST | NI_NUMERICSERV) == 0)
        snprintf(out, FL__CLAIM_FROM_SIZE, "web:%s:%s", host, port);
}

enum fl__claimed fl__claim_read(struct MHD_Connection *connection, struct fl__claim *out)
{
    const char *text =
        MHD_lookup_connection_value(connection, MHD_HEADER_KIND, MHD_HTTP_HEADER_AUTHORIZATION);
    *out = (struct fl__claim){.password = {NULL, 0}};
    name_connection(connection, out->from);
    if (text == NULL)
        return FL__CLAIMED_NOTHING;
    if (strncasecmp(text, SCHEME, strlen(SCHEME)) != 0)
        return FL__CLAIMED_BADLY;
    text += strlen(SCHEME);
    int size = decode(text + strspn(text, " "), out->text, sizeof out->text - 1);
    char *colon = size > 0 ? memchr(out->text, ':', (size_t)size) : NULL;
    if (colon == NULL || memchr(out->text, '\0', (size_t)(colon - out->text)) != NULL)
        return FL__CLAIMED_BADLY;
    *colon = '\0';
    out->user = colon > out->text ? out->text : FL__ACL_DEFAULT;
    out->password = (struct fl__bytes){colon + 1, (size_t)(out->text + size - colon - 1)};
    return FL__CLAIMED;
}

/* ----------------------------------------------------------------------------------------------- refusing */

void fl__login_ask(struct fl__page *page, const char *why)
{
    fl__page_say(page, MHD_HTTP_UNAUTHORIZED, why);
    fl__page_say(
        page, page->status,
        "\n"
        "  do     log in with the name and the password of a user of this cluster, in the browser or with\n"
        "         curl -u NAME:PASSWORD. To see the cluster, a user needs the permission to use FAIRLEAD "
        "VIEW:\n"
        "         ACL SETUSER NAME +fairlead|view\n");
}

/* ----------------------------------------------------------------------------------------------- visiting */

static void release(struct fl__state *state)
{
    free(fl__container(state, struct visit, state));
}

static void on_done(struct fl__errand *errand)
{
    struct visit *visit = fl__container(errand, struct visit, errand);
    visit->is_done = true;
    MHD_resume_connection(visit->connection);
}

/* Suspended before it is asked: the answer resumes the connection, and may come at once. */
static void ask(struct visit *visit, struct fl__poller *poller)
{
    static const char *const words[] = {"FAIRLEAD", "VIEW", "COUNT", "1"};
    memcpy(visit->errand.words, words, sizeof words);
    visit->errand.done = on_done;
    MHD_suspend_connection(visit->connection);
    if (fl__poller_run(poller, &visit->errand))
        return;
    snprintf(visit->errand.text, sizeof visit->errand.text, "too many logins are in progress; try again");
    on_done(&visit->errand);
}

static enum fl__web_admission judge(const struct visit *visit, struct fl__page *page)
{
    const struct fl__errand *errand = &visit->errand;
    if (errand->is_good)
        return FL__ADMITTED;
    if (errand->is_denied) {
        fl__login_ask(page, errand->text);
        return FL__NOT_ADMITTED;
    }
    fl__page_say(page, FL__HTTP_UNAVAILABLE, "This node cannot verify your login now: ");
    fl__page_say(page, page->status, errand->text);
    fl__page_say(page, page->status, "\n");
    return FL__NOT_ADMITTED;
}

enum fl__web_admission fl__login_admit(const struct fl__visiting *visiting, struct fl__state **state,
                                       uint64_t *rights, struct fl__page *page)
{
    struct visit *visit = *state != NULL ? fl__container(*state, struct visit, state) : NULL;
    if (visit != NULL) {
        *rights = visit->rights;
        return visit->is_done ? judge(visit, page) : FL__ADMITTED_LATER;
    }
    struct fl__publication *latest = fl__published_take(visiting->published);
    bool is_open = latest != NULL && latest->all_may_look;
    const bool is_certain = is_open && (latest->is_confirmed || !visiting->wants_data);
    *rights = latest != NULL ? latest->rights : 0;
    page->text.failed = latest == NULL;
    free(latest);
    if (is_certain || page->text.failed)
        return is_certain ? FL__ADMITTED : FL__NOT_ADMITTED;
    visit = calloc(1, sizeof *visit);
    page->text.failed = visit == NULL;
    if (visit == NULL)
        return FL__NOT_ADMITTED;
    *visit = (struct visit){.state.release = release, .connection = visiting->connection, .rights = *rights};
    const bool has_claim = fl__claim_read(visit->connection, &visit->claim) == FL__CLAIMED;
    visit->errand.claim = has_claim ? &visit->claim : NULL;
    if (!has_claim && !is_open) {
        free(visit);
        fl__login_ask(page, "This node shows the cluster only to users who are logged in.");
        return FL__NOT_ADMITTED;
    }
    *state = &visit->state;
    ask(visit, visiting->poller);
    return FL__ADMITTED_LATER;
}
