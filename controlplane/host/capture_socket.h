/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The socket on which `coronet dpdk capture` asks for a capture. It admits a command and hands the
 * connection to the transport.
 *
 * A capture shows the messages of every group, and with AF_XDP some of the host's own packets. So
 * only root and the daemon's user may capture, not the clients of a uidgid section. Both the mode
 * of the socket's file and the peer's credentials enforce that.
 */
#ifndef CN_CAPTURE_SOCKET_H
#define CN_CAPTURE_SOCKET_H

#include "dataplane/transport/transport.h"

struct cn_capture_socket;

/**
 * Listens, and replaces a socket that was left there. A failure is only logged.
 *
 * @param dir  the runtime directory, which no other daemon uses
 * @param epfd gets the listener, with `tag`
 * @return NULL on failure
 * @role control
 */
struct cn_capture_socket *cn_capture_socket_open(const char *dir, int epfd, uint32_t tag);

/** Removes the socket. NULL is fine. @role control */
void cn_capture_socket_close(struct cn_capture_socket *s);

/** Admits or refuses the connections that wait. Never blocks. @role control */
void cn_capture_socket_serve(const struct cn_capture_socket *s, const struct cn_transport_ops *ops,
	struct cn_transport *t);

#endif
