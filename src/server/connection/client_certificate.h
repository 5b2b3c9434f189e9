/* client_certificate.h - what the TLS certificate of a client says: which ACL user it names, and whose it
 * is. */
#ifndef FL_SERVER_CONNECTION_CLIENT_CERTIFICATE_H
#define FL_SERVER_CONNECTION_CLIENT_CERTIFICATE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct fl__client;
struct fl_io_user;
struct fl_server;

/* Whether certificates with this cluster id count on the Redis port: it is the cluster's, or an
 * ancestor's. */
bool fl__certificate_is_for(const struct fl_server *server, const uint8_t cluster_id[16]);
/* Whether the client's certificate stands for an ACL user. If so, it gives the rights of out->name or none.
 * The name is empty if the certificate is unclear, or is for another cluster. */
bool fl__certificate_names_user(const struct fl__client *client, struct fl_io_user *out);
/* Whether the client's certificate names a user of another cluster. */
bool fl__certificate_is_foreign(const struct fl__client *client);
/* "user/ann", "client/shop", "member/n1" or "CN=ann". False: the client has shown no certificate. */
bool fl__certificate_describe(const struct fl__client *client, char *out, size_t out_size);

#endif
