/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The RDMA transport's internals; for its own files only. rdma.c implements the interface,
 * rdma_mem.c owns the buffers, rdma_port.c opens the device, rdma_depth.c sizes its queues,
 * rdma_sq.c and rdma_rq.c post, rdma_tx.c and rdma_rx.c move frames, rdma_cm.c makes connections,
 * rdma_thread.c runs it. rdma_bulk.h describes the second connection, for direct datagrams.
 * rdma_probe.h and rdma_mtu.h measure the link. rdma_dual.h joins two such transports for a node
 * with two links.
 *
 * Threads. The poll thread (role data) posts and polls. All that can block or allocate
 * (connections, queue pairs, address handles, events of the device) belongs to the connection
 * manager (role helper: the thread of rdma_thread.c). They communicate only by two rings of struct
 * cn_rdma_note.
 *
 * On the wire a UD packet carries the sender's node id as immediate data. A message on a connection
 * is a whole frame, or a word of four bytes that says what follows or what has changed. Connections
 * have no immediate data, because iWARP has none. With a key every message is sealed (rdma_seal.h),
 * and a connection is used only once it is authenticated (rdma_auth.h).
 */
#ifndef CN_RDMA_H
#define CN_RDMA_H

#include "dataplane/transport/loop.h"
#include "dataplane/transport/rdma/rdma_conf.h"
#include "dataplane/transport/rdma/rdma_note_kinds.h"
#include "dataplane/transport/rdma/rdma_parts.h"
#include "dataplane/transport/rdma/rdma_report.h"
#include "dataplane/transport/rdma/rdma_stats.h"
#include "dataplane/transport/rdma/verbs.h"
#include "dataplane/transport/transport.h"
#include "rings/arena/arena.h"
#include "rings/base/limits.h"
#include "rings/ring/pool.h"
#include "rings/ring/spsc.h"

#include <netinet/in.h>
#include <pthread.h>

/** Most address handles: two per peer, a few if its address changes, and the group's. */
#define CN_RDMA_AHS (4u * CN_NODES_MAX)

/** Longest token that can be held back [bytes]. */
#define CN_RDMA_TOKEN_MAX 1024u

/** A slot for an address handle. */
struct cn_rdma_ah {
	struct ibv_ah_attr attr;
	struct ibv_ah *ah; /**< NULL: the slot is free */
	bool retiring;  /**< a newer handle has its address; the rest is the poll thread's then */
	uint32_t after; /**< position in the datagrams' send queue behind its last use */
	struct cn_rdma_ah *next;
};

/** The token, while it waits for datagrams; see rdma_tx.c. */
struct cn_rdma_token {
	uint32_t len; /**< 0: none waits */
	uint32_t to;
	uint32_t after;      /**< position in the datagrams' send queue that it waits for */
	uint32_t next_after; /**< the same for the next token */
	bool has_new_data;   /**< a datagram has gone to the group since the last token */
	uint8_t bytes[CN_RDMA_TOKEN_MAX];
};

/** The device and what belongs to all connections. */
struct cn_rdma_port {
	const struct cn_verbs *v;
	struct cn_rdma_conf conf;
	struct rdma_event_channel *channel;
	struct rdma_cm_id *listener; /**< bound to the address; its device is ours */
	struct ibv_context *ctx;
	uint8_t number;
	bool ethernet;
	bool iwarp;     /**< has no datagrams and no groups: connections carry everything */
	bool active;    /**< when it was opened */
	bool groups;    /**< a group can be joined */
	bool multicast; /**< data is to go to it */
	bool shared;    /**< all queue pairs receive from srq; else each has a queue of its own */
	bool global;    /**< InfiniBand: every address needs a global header */
	uint32_t mtu;   /**< active path MTU [bytes] */
	uint16_t pkey_index;
	__be16 pkey;
	union ibv_gid gid;
	struct cn_rdma_own_route {
		bool is_known;
		bool is_reported; /**< the log says that it is not known */
		uint8_t traffic_class;
		uint8_t service_level;
	} route; /**< what the host gives to data; see rdma_class.h */
	struct ibv_device_attr attr;
	struct ibv_pd *pd;
	struct ibv_td *td;
	struct ibv_pd *lockless; /**< pd within td, for connections; NULL: the provider has none */
	struct ibv_mr *mr;
	struct ibv_comp_channel *bell;
	struct ibv_cq *cq;
	struct ibv_srq *srq;
	struct ibv_mr *bulk_mr;
	struct ibv_srq *bulk_srq;
	const char *bulk_lack; /**< why it offers no bulk connections, for the log; NULL: it does */
	struct ibv_qp *ud;     /**< NULL: iWARP */
	struct ibv_qp *probe_qp; /**< see rdma_prober.h; NULL: not open */
	struct ibv_cq *probe_cq;
	uint32_t ud_qpn;      /**< its number; without one, a number that no queue pair has */
	uint32_t window;      /**< conf.window, or as much as the device's queues hold [frames] */
	uint32_t rx_capacity; /**< as in struct cn_transport_caps */
	uint32_t srq_depth;   /**< of the shared receive queue, or else of the datagrams' own */
	uint32_t rq_depth;    /**< of a connection's own receive queue; 0: shared */
	uint32_t rq_buffers;  /**< for all of those together */
	uint32_t sq_depth;
	uint32_t ud_depth;
	uint32_t cq_depth;
	uint32_t n_qps; /**< of connections */
	uint32_t inline_max;
	struct cn_rdma_mem *mem;
	uint32_t lkey; /**< of `mem` on this device */
	uint32_t rail; /**< its link's number */
	struct cn_rdma_bulk_mem bulk;
	uint32_t n_ah; /**< slots in use */
	struct cn_rdma_ah ah[CN_RDMA_AHS];
};

/** The multicast group, as the manager sees it. */
struct cn_rdma_group {
	struct sockaddr_storage addr;
	struct rdma_cm_id *id;
	struct ibv_ah_attr attr; /**< its address */
	bool joined;
	bool asked;  /**< an answer is to come */
	int refusal; /**< errno with which this host has refused the last join; 0: it has not */
	cn_ns next_at;
	cn_ns backoff;
	uint32_t n_fallbacks; /**< rdma.group_fallbacks, from the poll thread; atomic */
	uint32_t n_reported;  /**< the same as the log has it */
	cn_ns report_at;      /**< when a difference between the two is logged; 0: there is none */
};

/** The port as last opened, for the poll thread to read while it is being opened again. */
struct cn_rdma_face {
	uint8_t number;
	uint8_t kind; /**< as rdma.ethernet tells it */
	bool thread_domain;
	bool bulk;    /**< it offers bulk connections */
	uint32_t mtu; /**< [bytes] */
	uint32_t rq_depth;
	union ibv_gid gid;
};

/** Steps of opening a port again whose queues have failed. */
enum cn_rdma_repair {
	CN_RDMA_WORKS,
	CN_RDMA_ENDING,  /**< connections are taken down */
	CN_RDMA_LEAVING, /**< the poll thread is to let go of it */
	CN_RDMA_SHUT     /**< attempts to open it again, until one works */
};

/** The connection manager. */
struct cn_rdma_cm {
	struct cn_rdma_port *port;
	struct cn_transport *t; /**< only for the rings and the next list of nodes */
	uint32_t me;
	struct sockaddr_storage local;
	bool listening;
	bool port_up;
	bool halted;    /**< the queue pair for datagrams has failed and is not started again yet */
	bool unstopped; /**< the device has refused to stop it */
	bool drained;   /**< the device has reported that queue pair's last receive */
	cn_ns drain_at; /**< end of the wait for that report; 0: no wait */
	cn_ns revive_at; /**< next attempt; CN_NEVER: the poll thread reads what it received */
	uint32_t n_revive_failed;
	cn_ns listen_at; /**< next attempt, if we do not listen */
	enum cn_rdma_repair repair;
	cn_ns open_at; /**< next attempt, if the port is shut */
	cn_ns open_backoff;
	cn_ns opened_at;    /**< when the last one succeeded */
	cn_ns check_mtu_at; /**< when the paths are searched again; 0: not set yet */
	uint32_t next_serial;
	uint32_t n_conns;
	uint32_t n_draining; /**< links whose last receive is awaited */
	uint32_t n_late;     /**< links whose goodbye waits */
	struct cn_rdma_conn conn[CN_NODES_MAX];
	struct cn_rdma_link *link[CN_RDMA_LINKS]; /**< by serial; NULL: free */
	struct cn_rdma_group group;
	struct cn_rdma_report report;
	struct cn_rdma_cm_stats stats;
	struct cn_rdma_cm_stats shown; /**< a copy for the poll thread; atomic */
};

struct cn_transport {
	struct cn_transport_conf conf; /**< without the list of peers */
	struct cn_rdma_port *port;
	struct cn_rdma_mem *mem;   /**< the port's */
	struct cn_rdma_dual *dual; /**< of which it is a rail; NULL: the node has one link */
	struct cn_transport_stats stats;
	struct cn_rdma_stats rdma;
	bool up;     /**< the port is */
	bool failed; /**< it is not, and is to be opened again */
	bool shut;   /**< the port is the manager's, except for its memory and what never changes */
	struct cn_rdma_face face;
	uint32_t n_peers;
	struct cn_rdma_peer peer[CN_NODES_MAX];     /**< ourselves left out */
	struct cn_rdma_link *link[CN_RDMA_LINKS];   /**< by serial */
	struct cn_rdma_link *by_qpn[CN_RDMA_LINKS]; /**< chains */
	uint32_t n_stopped; /**< queue pairs that are stopped, with completions still to come */
	bool halted;        /**< the one for datagrams is among them */
	bool untold;        /**< a peer is owed something; see cn_rdma_tx_group() */
	uint32_t datagram;  /**< longest that all connected peers take [bytes] */
	uint32_t narrowest; /**< the same that also passes the paths to them [bytes] */
	bool all_probes;    /**< all known peers take link probes */
	bool all_bulk;      /**< the port and all known peers take bulk connections */
	struct cn_rdma_sq ud;
	struct ibv_ah *group;         /**< NULL: not joined */
	struct ibv_ah *group_control; /**< for membership packets; NULL: they have no own class */
	uint32_t group_qpn;
	uint32_t group_qkey;
	uint32_t n_dirty; /**< send queues with a batch */
	struct cn_rdma_sq *dirty[2 * CN_NODES_MAX + 1];
	uint32_t srq_posted;
	uint32_t rq_posted;          /**< sum over the connections' own receive queues */
	bool rq_short;               /**< one of those could not be refilled */
	struct cn_rdma_ah *retiring; /**< list of replaced handles that datagrams still use */
	uint32_t n_wc;               /**< receive completions not looked at yet */
	uint32_t wc_at;
	struct ibv_wc wc[4 * CN_RDMA_POLL];
	uint32_t n_suspects;
	uint32_t suspect[CN_NODES_MAX];
	struct cn_loop loop;
	struct cn_rdma_token token;
	uint32_t probing; /**< serial of the connection whose long probe the manager has; or 0 */
	struct cn_keyring *keys;     /**< never NULL */
	struct cn_keyring keys_seen; /**< as of the last review; only compared */
	uint32_t overhead;           /**< of a sealed message then [bytes] */
	bool auth_required;          /**< it accepted only sealed messages then; atomic */
	struct cn_rdma_sealer sealer;
	char device[IBV_SYSFS_NAME_MAX]; /**< its name at the start */
	uint32_t stats_at;               /**< place of the first counter on the statistics page */
	uint32_t shown_n;                /**< places for peers there */

	struct cn_rdma_notes to_data;
	struct cn_rdma_notes to_cm;
	bool peers_late; /**< later differs from new_peers */
	uint32_t n_later;
	struct cn_peer later[CN_NODES_MAX]; /**< the newest list */
	bool peers_busy;                    /**< the manager has not taken new_peers yet; atomic */
	uint32_t n_new_peers;
	struct cn_peer new_peers[CN_NODES_MAX];
	struct cn_rdma_cm cm;
	bool threaded;
	bool quit; /**< atomic */
	pthread_t thread;
};

#endif
