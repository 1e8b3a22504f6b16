/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the daemon tells coronet-watch, whose standard input is a SOCK_SEQPACKET socket. Both
 * programs are of one build. Each message replaces the one before; nothing is sent back.
 */
#ifndef CN_WATCHER_PROTO_H
#define CN_WATCHER_PROTO_H

#include "controlplane/config/conf.h"
#include "dataplane/detector/heartbeat.h"

/** The program's name. It lies in the daemon's directory. */
#define CN_WATCHER_NAME "coronet-watch"

struct cn_watcher_msg {
	int32_t daemon; /**< process id of the watcher's parent */
	uint8_t dscp;
	uint8_t notice[CN_ENDED_LEN]; /**< the datagram to be sent */
	union cn_conf_sockaddr local; /**< the node's address, with port 0 */
	uint32_t n_peers;
	union cn_conf_sockaddr peers[CN_NODES_MAX]; /**< [n_peers] with their ports */
};

/** Exit status of the watcher. */
enum cn_watcher_exit {
	CN_WATCHER_REPORTED,
	CN_WATCHER_BAD_INPUT = 2, /**< standard input is not that socket, or of another build */
	CN_WATCHER_CANNOT_WAIT    /**< pidfd_open() or poll() has failed */
};

#endif
