/* SPDX-License-Identifier: BSD-3-Clause */
/* What a replica's socket and handshake say about a client: for the server, and for the log. */
#ifndef CN_LISTEN_CLIENTS_H
#define CN_LISTEN_CLIENTS_H

#include "ipc-shm/lib/coronet/service/tls.h"
#include "ipc-shm/replication/service/server.h"

/** Writes "HOST:PORT" or "[IPV6]:PORT". @role any */
void cn_listen_client_address(
	const struct sockaddr *from, socklen_t len, char ret[CN_CLIENT_ADDRESS_MAX]);

/** Tells the server who the client of a complete handshake is. @role owner */
void cn_listen_client_identify(const struct cn_tls *t, struct cn_service_connection *ret);

/**
 * Says in a clause of printable ASCII why a client is refused.
 *
 * @param why as the server's refused() gets it
 * @role owner
 */
void cn_listen_client_cause(
	const struct cn_tls *t, enum cn_service_goodbye why, char *ret, size_t cap);

#endif
