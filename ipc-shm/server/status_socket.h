/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The status socket, for monitoring without a client's rights. Whoever connects is sent an offer
 * with the read-only pages and is disconnected; the daemon reads nothing from it and keeps no
 * state. The mode of the socket's file decides who may connect.
 */
#ifndef CN_STATUS_SOCKET_H
#define CN_STATUS_SOCKET_H

#include "ipc-shm/server/server.h"

#include <sys/types.h>

/** No group may connect, only the daemon's user and root. */
#define CN_STATUS_SOCKET_NO_GROUP ((gid_t)-1)

struct cn_status_socket;

/**
 * Listens in the runtime directory, and replaces a socket that was left there.
 *
 * @param server the settings of a server that is open, which shows that no other daemon uses the
 *               directory; its pages outlive the socket
 * @param group  may connect, if the daemon is allowed to give a file to it
 * @return 0; -errno
 * @role control, at start
 */
CN_MUST_CHECK int cn_status_socket_open(
	const struct cn_server_conf *server, gid_t group, struct cn_status_socket **ret);

/** Removes the socket. NULL is fine. @role control */
void cn_status_socket_close(struct cn_status_socket *s);

/** @return the descriptor to watch, edge-triggered: a failed accept must not spin. @role control */
int cn_status_socket_fd(const struct cn_status_socket *s);

/** Answers the connections that wait. Never blocks. @role control */
void cn_status_socket_serve(const struct cn_status_socket *s);

#endif
