/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the daemon tells coronet-watch, whose standard input is a SOCK_SEQPACKET socket. Both
 * programs are of one build. Each message replaces the one before; nothing is sent back.
 */
#ifndef CN_WATCHER_PROTO_H
#define CN_WATCHER_PROTO_H

#include "controlplane/config/conf.h"
#include "dataplane/detector/heartbeat/heartbeat.h"
#include "dataplane/transport/knet/notice.h"

#include <net/if.h>

/** The program's name. It lies in the daemon's directory. */
#define CN_WATCHER_NAME "coronet-watch"

/** Only the first n_peers entries of `peers` travel. */
struct cn_watcher_msg {
	int32_t daemon; /**< process id of the watcher's parent */
	uint8_t dscp;
	uint32_t notice_len;
	uint8_t notice[CN_ENDED_LEN + CN_KNET_NOTICE_OVERHEAD]; /**< the datagram to be sent */
	/** The node's address on each link, with port 0; AF_UNSPEC: the link is not used. */
	union cn_conf_sockaddr local[CN_CONF_LINKS];
	/** The interface that a link-local one names; its index may change. Empty: none. */
	char zone[CN_CONF_LINKS][IF_NAMESIZE];
	uint32_t n_peers;
	struct cn_watcher_peer {
		uint32_t link;
		union cn_conf_sockaddr addr; /**< with its port */
	} peers[CN_NODES_MAX * CN_CONF_LINKS];
};

/** Length of a message with n peers [bytes]. */
#define CN_WATCHER_MSG_LEN(n) \
	(offsetof(struct cn_watcher_msg, peers) + (size_t)(n) * sizeof(struct cn_watcher_peer))

/** Exit status of the watcher. */
enum cn_watcher_exit {
	CN_WATCHER_REPORTED,
	CN_WATCHER_BAD_INPUT = 2, /**< standard input is not that socket, or of another build */
	CN_WATCHER_CANNOT_WAIT    /**< pidfd_open() or poll() has failed */
};

#endif
