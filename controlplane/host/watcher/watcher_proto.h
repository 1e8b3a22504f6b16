/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the daemon shares with coronet-watch. The watcher's standard input is an anonymous file with
 * a struct cn_watcher_page, and its standard output a pipe by which the daemon notices its end.
 */
#ifndef CN_WATCHER_PROTO_H
#define CN_WATCHER_PROTO_H

#include "controlplane/config/conf.h"
#include "controlplane/host/watcher/notice_wire.h"
#include "dataplane/detector/heartbeat/heartbeat.h"
#include "dataplane/transport/knet/notice.h"

#include <net/if.h>
#include <pthread.h>
#include <semaphore.h>

/** The program's name. It lies in the daemon's directory. */
#define CN_WATCHER_NAME "coronet-watch"

/** The watch addresses are one more link here, with a datagram of its own. */
#define CN_WATCHER_WATCH_LINK CN_CONF_LINKS
#define CN_WATCHER_LINKS      (CN_CONF_LINKS + 1)

/** A notice or a probe, sealed for each kind of link. */
struct cn_watcher_datagrams {
	uint32_t ring_len;
	uint8_t ring[CN_ENDED_LEN + CN_KNET_NOTICE_OVERHEAD];
	uint32_t watch_len;
	uint8_t watch[CN_NOTICE_WIRE_MAX];
};

/** What to send, and where. */
struct cn_watcher_msg {
	uint8_t dscp;
	struct cn_watcher_datagrams datagrams;
	/** The node's address on each link, with port 0; AF_UNSPEC: the link is not used. */
	union cn_conf_sockaddr local[CN_WATCHER_LINKS];
	/** The interface that a link-local one names; its index may change. Empty: none. */
	char zone[CN_WATCHER_LINKS][IF_NAMESIZE];
	uint32_t n_peers;
	struct cn_watcher_peer {
		uint32_t link;
		union cn_conf_sockaddr addr; /**< with its port */
	} peers[CN_NODES_MAX * CN_WATCHER_LINKS];
};

struct cn_watcher_page {
	/**
	 * A robust mutex, which the control thread holds for as long as the node runs. The kernel
	 * releases it as the process begins to exit. A pidfd would fire only after the memory is
	 * freed and the devices are closed, which takes tens of milliseconds with DPDK.
	 */
	pthread_mutex_t running;
	uint32_t current; /**< of `msg`; the daemon may die while it writes the other */
	struct cn_watcher_msg msg[2];

	struct cn_watcher_probes {
		sem_t due;  /**< the daemon has filled `msg` */
		sem_t done; /**< the watcher has sent it, so the daemon may fill it again */
		struct cn_watcher_msg msg;
	} probes;
};

/** Exit status of the watcher. */
enum cn_watcher_exit {
	CN_WATCHER_REPORTED,
	CN_WATCHER_BAD_INPUT = 2, /**< standard input is not that file, or of another build */
	CN_WATCHER_CANNOT_WAIT    /**< the mutex cannot be locked */
};

#endif
