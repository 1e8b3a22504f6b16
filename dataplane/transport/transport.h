/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The transport interface: frames in, frames out. Kernel UDP, DPDK, RDMA and the simulated network
 * implement exactly this; nothing above it knows which one it has.
 *
 * Threads: everything but open and close belongs to the poll core that drives the transport (role
 * data). Nothing here blocks. One frame is exactly one Totem message, with nothing around it.
 */
#ifndef CN_TRANSPORT_H
#define CN_TRANSPORT_H

#include "dataplane/transport/address.h"
#include "dataplane/transport/links.h"
#include "dataplane/transport/transport_stats.h"
#include "dataplane/transport/transport_tx.h"
#include "rings/base/bits.h"
#include "rings/base/frame.h"
#include "rings/base/limits.h"
#include "rings/base/time.h"

#include <stdbool.h>
#include <stdint.h>

struct cn_dpdk_conf; /* dataplane/transport/dpdk/dpdk_conf.h */
struct cn_keyring;
struct cn_pool_conf;
struct cn_rdma_conf;
struct cn_stats_page;
struct cn_xstats_page;
struct cn_pool;
struct cn_transport; /* an open transport; its layout is the implementation's */

/** How "to all" travels. */
enum cn_form {
	CN_FORM_UNICAST,  /**< udpu: one datagram to each node */
	CN_FORM_MULTICAST /**< udp: one datagram to the group */
};

/** What open() needs. Plain values; copied, may be freed after the call. */
struct cn_transport_conf {
	uint32_t size; /**< sizeof this struct */
	uint32_t me;   /**< own node id */
	enum cn_form form;
	struct cn_addr local;        /**< own address and receiving port */
	char zone[CN_ZONE_BYTES];    /**< of `local`, as written after its %; empty: none */
	struct cn_addr group;        /**< multicast group and port; CN_FORM_MULTICAST */
	bool broadcast;              /**< the group is the limited broadcast address */
	uint8_t ttl;                 /**< of multicasts [hops] */
	uint8_t dscp;                /**< of every packet sent, 0 to 63 */
	bool only_listed;            /**< drop datagrams whose source address is no peer's */
	bool exact_bind;             /**< bind exactly `local`, several daemons on one host */
	bool offload;                /**< use segmentation offload where the kernel has it */
	bool detector;               /**< a failure detector runs: lost() reports facts only */
	uint32_t netmtu;             /**< totem.netmtu [bytes], 0: from the link */
	uint32_t rcvbuf;             /**< wanted socket receive buffer [bytes], 0: default */
	const struct cn_peer *peers; /**< [n_peers], own node included */
	uint32_t n_peers;
	struct cn_pool *pool;              /**< received frames come from here; role data's */
	const struct cn_dpdk_conf *dpdk;   /**< its ports; only for the transport "dpdk" */
	const struct cn_rdma_conf *rdma;   /**< its port; only for the transport "rdma" */
	const struct cn_links_conf *links; /**< only where knet is spoken; `local` is then unused */
	struct cn_keyring *keyring;        /**< lent to role data; NULL: in the clear */
};

/** What an open transport can do. Constant while it is open, but for the lengths. */
struct cn_transport_caps {
	uint32_t link_mtu;    /**< of the interface [bytes] */
	uint32_t mcast_max;   /**< first-sent MCAST at most [bytes], from CN_FRAME_MCAST_MIN to
				 CN_FRAME_MAX - CN_FRAME_ENCAPSULATION: its recovery fits, too */
	uint32_t rx_capacity; /**< frames that can be buffered before one is lost */
	uint32_t window;      /**< largest window that its queues are made for [frames]; 0: any */
	uint32_t burst_bytes; /**< tx() is cheap beside so many bytes; 0: it is costly */
	uint32_t direct_max;  /**< tx_direct() carries chains this long [bytes]; 0: one packet */
	uint32_t links;       /**< ways between two nodes; 0 and 1: one */
	bool multicast;       /**< "to all" is one datagram on the wire */
	bool falls_back;      /**< to unicast, for nodes that multicast does not reach */
	bool fragments;       /**< it finds the paths' MTUs itself, and carries any frame whole */
};

/** What the members of the ring are known to do with several links. */
enum cn_links {
	CN_LINKS_FIRST, /**< one has not announced that it uses them: link 0 is the ring's */
	CN_LINKS_EVERY, /**< the ring is lost, and is being formed anew */
	CN_LINKS_CHOSEN /**< all have announced it */
};

/** State of the local interface. */
enum cn_link_state {
	CN_LINK_DOWN, /**< no such address or interface down: only ourselves can be reached */
	CN_LINK_UP,
	CN_LINK_FAILED /**< as down: its device or address is gone, and is looked for */
};

/** One kind of transport. Immutable; lives as long as the program. */
struct cn_transport_ops {
	const char *name; /**< as in totem.transport */
	/** The table to use in its place if the node has a second link. NULL: this one. */
	const struct cn_transport_ops *dual;

	/**
	 * Allocates memory for the frames that the device can reach, before open(). NULL: any
	 * memory does.
	 *
	 * @param conf   settings as for open(); `pool` is not there yet
	 * @param pool   the pool that will be made; its `source` is set
	 * @param errbuf [errlen, empty] what is wrong, on failure; else what was allocated
	 * @return 0; -EADDRNOTAVAIL: the device is not there yet, and a later call may work; -errno
	 * @role control, before the poll core runs
	 */
	int (*memory)(const struct cn_transport_conf *conf, struct cn_pool_conf *pool, char *errbuf,
		uint32_t errlen);

	/** Frees what memory() took, once the transport is closed or has failed to open, and no
	 * frame is touched any more. NULL: it stays. @role control */
	void (*release)(void);

	/**
	 * Opens the transport. An interface that is not up yet is no error: the transport starts in
	 * CN_LINK_DOWN and binds when check() finds the address.
	 *
	 * @param conf   settings; copied
	 * @param ret    the transport, untouched on failure
	 * @param errbuf [errlen, empty] what is wrong, on failure; else a remark, or nothing
	 * @return 0; -errno
	 * @role control, before the poll core runs
	 */
	int (*open)(const struct cn_transport_conf *conf, struct cn_transport **ret, char *errbuf,
		uint32_t errlen);

	/** Closes; NULL and half-open ones too. No frame of it may be held any more. */
	void (*close)(struct cn_transport *t);

	/** Fills *ret without a system call. @role any, after open */
	void (*caps)(const struct cn_transport *t, struct cn_transport_caps *ret);

	/** Replaces the list [n] of nodes, own node included; copied. @return 0; -errno, the old
	 * list stays. @role data */
	int (*peers_set)(struct cn_transport *t, const struct cn_peer *p, uint32_t n);
	/**
	 * Names the ring's members [n], until the next call or peers_set(). NULL: frames for them
	 * go to all. @role data
	 */
	void (*members)(struct cn_transport *t, const uint32_t *nodes, uint32_t n);
	/** Whether packets from others are dropped. NULL: as at open. @role data */
	void (*listed_set)(struct cn_transport *t, bool only_listed);

	/**
	 * Sends frames in order. The frames are lent: when the call returns, their bytes have been
	 * copied or the transport holds references of its own. What comes back to this node (see
	 * struct cn_tx) comes through rx().
	 *
	 * @param tx [n]. n = 0: what was not taken will not be offered again
	 * @return how many were dealt with; the rest could not be taken now (buffer full) and is
	 * the caller's to offer again. A frame that can never be sent is dealt with. @role data
	 */
	uint32_t (*tx)(struct cn_transport *t, const struct cn_tx *tx, uint32_t n);

	/**
	 * Sends a burst at once, past whatever tx() has left. A node whose queue is full loses its
	 * frames, so it leaves tx() its space. The frames are lent.
	 *
	 * @return frames that were sent, counted once for each node. @role data
	 */
	uint32_t (*tx_direct)(struct cn_transport *t, const struct cn_burst *b);
	/** @return what tx_direct() takes for a node of the burst. NULL: all. @role data */
	struct cn_room (*direct_room)(
		struct cn_transport *t, const struct cn_burst *b, uint32_t to);

	/**
	 * Receives what is there. Each frame is the caller's. A datagram whose first piece would be
	 * shorter than CN_FRAME_HEAD_MIN (and is not all of it) is dropped.
	 *
	 * @param ret [max]
	 * @return number of frames, 0 if none is waiting. @role data
	 */
	uint32_t (*rx)(struct cn_transport *t, struct cn_frame **ret, uint32_t max);

	/** Throws away what waits to be received. @return frames thrown away. @role data */
	uint32_t (*discard)(struct cn_transport *t);
	/**
	 * Looks at the interface again; opens or rebinds sockets if its state changed, or if
	 * `rebuild`. @return state of the link now. @role data; may make system calls, so never in
	 * steady state
	 */
	enum cn_link_state (*check)(struct cn_transport *t, bool rebuild);

	/** Nodes found to be gone since the last call, by a connection's end. NULL: it never
	 * knows. With conf.detector, only if the node itself has ended it, and has no watcher.
	 * @return how many, at most max. @role data */
	uint32_t (*lost)(struct cn_transport *t, uint32_t *ret, uint32_t max);

	/**
	 * Descriptors to sleep on. @return how many (at most max), or -ENOTSUP: can only be polled.
	 * They change when check() rebuilds the sockets. @role data
	 */
	int (*wait_fds)(const struct cn_transport *t, int *ret, uint32_t max);

	/** Before sleeping: false means that work is there already, do not sleep. @role data */
	bool (*wait_arm)(struct cn_transport *t);

	/** Longest sleep, whatever arrives. NULL: any. @return CN_NEVER: any. @role data */
	cn_ns (*wait_max)(const struct cn_transport *t);

	/** Tells it what is known of the members. NULL: there is one link. @role data */
	void (*links)(struct cn_transport *t, enum cn_links what);

	/**
	 * Replaces the settings of knet's links; copied. Links that stay keep their state. NULL, or
	 * -ENOTSUP: it does not speak knet. @return 0; -errno, the old ones stay. @role data
	 */
	int (*links_set)(struct cn_transport *t, const struct cn_links_conf *conf);
	/** @return true if a link's state, use or MTU has changed since the last call; the report
	 * shows it. NULL: never. @role data */
	bool (*links_changed)(struct cn_transport *t);
	/** @return the newest report, valid until the next call; NULL, as the operation may be: it
	 * has neither knet's links nor two of RDMA. @role control */
	const struct cn_links_report *(*links_report)(struct cn_transport *t);

	/** Frames do not reach this node: searches its paths' MTUs now. NULL: it never searches.
	 * @role data */
	void (*path_check)(struct cn_transport *t, uint32_t node);

	/** Retransmissions do not help: pauses offload. NULL: it has none. @role data */
	void (*stalled)(struct cn_transport *t, cn_ns now);

	/** Copies the counters. @role any; a value may be a moment old */
	void (*stats)(const struct cn_transport *t, struct cn_transport_stats *ret);

	/**
	 * Takes what the device or its driver has reported since the last call, and loads the
	 * decompression libraries that knet waits for. NULL: nothing ever.
	 *
	 * @param ret [cap] text for the log
	 * @return false: there is nothing
	 * @role control
	 */
	bool (*next_log)(struct cn_transport *t, char *ret, uint32_t cap);

	/** Adds the names of counters that only this kind has. NULL: it has none. @role control,
	 * before the poll core runs */
	void (*page_names)(struct cn_transport *t, struct cn_stats_page *p);

	/** Copies those counters. @role data */
	void (*page_publish)(struct cn_transport *t, struct cn_stats_page *p);

	/** Publishes its devices' own counters on this zeroed page, until close(). NULL: it has
	 * none. @role control, before the page has readers */
	void (*xstats_share)(struct cn_transport *t, struct cn_xstats_page *page);

	/**
	 * Serves a capture, as capture_wire.h says, without blocking. NULL: it has none.
	 *
	 * @param fd a non-blocking socket to a command that may capture; taken on success
	 * @return 0; -EBUSY: another capture runs; -errno
	 * @role control
	 */
	int (*capture)(struct cn_transport *t, int fd);

	/** rx() is a system call, and does nothing that the wait_*() operations do not announce. */
	bool rx_is_optional;
};

/**
 * Finds a transport by its name in totem.transport ("udpu" and "udp" are two forms of one), and
 * loads it if it is a module.
 *
 * @param errbuf [errlen] the cause and the remedy, on failure
 * @return ops; NULL if there is no such transport or its module cannot be loaded. @role control
 */
const struct cn_transport_ops *cn_registry_load(const char *name, char *errbuf, size_t errlen);

/** @return as cn_registry_load(), without the cause. @role control */
const struct cn_transport_ops *cn_registry_find(const char *name);

#endif
