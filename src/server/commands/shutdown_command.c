/* shutdown_command.c - SHUTDOWN: asks the program that runs this server to stop it.
 *
 * The program then stops the node as it does on SIGTERM (session/shutdown.c). Each acknowledged write is on
 * disk already, and the stop takes about a second; so SAVE, NOSAVE, NOW and FORCE change nothing. As in
 * Redis, success has no reply: the connection ends when the node has closed. */
#include "keyspace/store/call.h"
#include "server/connection/client.h"
#include "server/connection/output.h"
#include "server/state/server.h"

enum { SAVE = 1, NOSAVE = 2, NOW = 4, FORCE = 8, ABORT = 16 };

/* False: the options are wrong. */
static bool parse(const struct fl__bytes *args, uint32_t arg_count, unsigned *options)
{
    static const char *const words[] = {"save", "nosave", "now", "force", "abort"}; /* By their bits. */
    for (uint32_t k = 1; k < arg_count; k++) {
        unsigned option = 0;
        for (unsigned bit = 0; bit < sizeof words / sizeof *words; bit++)
            option |= (unsigned)fl__bytes_is(args[k], words[bit]) << bit;
        if (option == 0)
            return false;
        *options |= option;
    }
    return !((*options & SAVE) && (*options & NOSAVE)) && (!(*options & ABORT) || *options == ABORT);
}

void fl__local_shutdown(struct fl__client *client, struct fl__reply *reply, const struct fl__bytes *args,
                        uint32_t arg_count)
{
    struct fl_server *server = client->server;
    const bool is_stopping = server->stopping || server->availability.is_told_to_stop;
    unsigned options = 0;
    if (!parse(args, arg_count, &options)) {
        fl__reply_error(reply, FL__ERROR_SYNTAX);
    } else if (options == ABORT) {
        fl__reply_error(reply, is_stopping
                                   ? "ERR this node's shutdown cannot be aborted; start it again afterwards"
                                   : "ERR No shutdown in progress.");
    } else if (server->options.shutdown == NULL) {
        fl__reply_error(reply,
                        "ERR SHUTDOWN is not enabled by the program that embeds this server; stop that "
                        "program instead");
    } else {
        fl__reply_ok(reply); /* For the audit log only. */
        client->reply_off = client->awaits_stop = true;
        fl__client_finish(client);
        server->availability.is_told_to_stop = true;
        if (!is_stopping)
            server->options.shutdown(server->options.shutdown_context);
    }
}
