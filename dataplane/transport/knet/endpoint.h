/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * One node's end of the knet protocol, without any I/O: frames in and datagrams out, and the
 * reverse. Time is an argument. A driver (kernel sockets, DPDK, the simulator) moves the datagrams,
 * and forwards most operations of transport.h to the calls of the same name here.
 *
 * Nothing is allocated after cn_knet_open().
 *
 * @source docs/internals/protocol.md, "knet"
 */
#ifndef CN_KNET_ENDPOINT_H
#define CN_KNET_ENDPOINT_H

#include "dataplane/transport/transport.h"

#include <sys/uio.h>

struct cn_decompress;
struct cn_knet;
struct cn_knet_sealed;
struct cn_loop;

/** Datagrams that one call of cn_knet_rx() takes. */
#define CN_KNET_RX_BATCH 64u

/** Datagrams for one address, to be sent in order. */
struct cn_knet_out {
	const struct iovec *datagram;       /**< [n] UDP payloads; valid during the call only */
	const struct cn_knet_sealed *batch; /**< for cn_knet_out_frames() */
	uint32_t n;
	uint32_t n_failed; /**< of those that were dealt with, how many could not be sent */
	uint32_t node;
	uint8_t link;
	bool control;             /**< a ping, a probe or an answer */
	bool direct;              /**< of tx_direct(); alone in its call, and never offered again */
	const struct cn_addr *to; /**< the node's address on that link */
};

/**
 * For a driver with `sends_frames`.
 *
 * @return [out->n] for each datagram that is left, the frame that is exactly that datagram, or
 * NULL. They are lent as to tx(), and other outs may have them too. NULL: none has a frame
 * @role owner
 */
struct cn_frame *const *cn_knet_out_frames(const struct cn_knet_out *out);

/**
 * Sends datagrams, with "don't fragment" set. For those that it has dealt with it advances
 * `datagram` and lowers `n`. What it leaves, because a buffer is full, is offered again or dropped;
 * after leaving some it takes no later ones for that link in this call.
 *
 * @param out [n]
 */
typedef void (*cn_knet_send_fn)(void *env, struct cn_knet_out *out, uint32_t n);

/** One received datagram. */
struct cn_knet_in {
	uint8_t *data; /**< [len] UDP payload; may be overwritten */
	uint32_t len;
	uint8_t link;               /**< that it came in by */
	const struct cn_addr *from; /**< its source; the port does not matter */
	/** The frame that is exactly `data`, of the pool's source and not adopted yet; or NULL. Set
	 * to NULL if the endpoint has adopted it for the message in it. */
	struct cn_frame *frame;
};

/** What a driver provides. */
struct cn_knet_driver {
	cn_knet_send_fn send;
	void *env;
	struct cn_transport_stats *stats; /**< the endpoint counts all but calls and rx_errors */
	struct cn_decompress *decompress; /**< NULL: compressed messages are dropped */
	/** Free bytes before the buffer of each frame of the pool, for a packet's header. */
	uint32_t headroom;
	bool sends_frames; /**< it sends the pool's frames without a copy: seal in those */
};

/**
 * Makes an endpoint. It sends nothing until a link has an interface: see cn_knet_interface().
 *
 * @param conf   uses me, only_listed, netmtu, peers, pool, links and keyring; copied
 * @param driver copied; what it points to outlives the endpoint
 * @return 0; -ENOMEM; as cn_knet_peers_set()
 * @role control
 */
CN_MUST_CHECK int cn_knet_open(const struct cn_transport_conf *conf,
	const struct cn_knet_driver *driver, struct cn_knet **ret);

/** Frees it; NULL is fine. @role owner */
void cn_knet_close(struct cn_knet *k);

/** Says that a link's interface has this IP MTU [bytes]; 0: it cannot send. @role owner */
void cn_knet_interface(struct cn_knet *k, uint32_t link, uint32_t mtu);

/**
 * As peers_set(). An address of another family than this node's on that link counts as none.
 *
 * @return 0; -E2BIG: more than CN_NODES_MAX; -EINVAL: an id is 0, above 65535, or there twice
 * @role owner
 */
CN_MUST_CHECK int cn_knet_peers_set(struct cn_knet *k, const struct cn_peer *p, uint32_t n);

/** As links_set(). A link whose own address changes has no interface afterwards. @role owner */
void cn_knet_links_set(struct cn_knet *k, const struct cn_links_conf *conf);

/** As the operations of these names. @role owner */
void cn_knet_members(struct cn_knet *k, const uint32_t *nodes, uint32_t n);
void cn_knet_path_check(struct cn_knet *k, uint32_t node);
void cn_knet_listed_set(struct cn_knet *k, bool only_listed);

/** Fills in all but rx_capacity and window. mcast_max follows the paths' MTUs. @role owner */
void cn_knet_caps(const struct cn_knet *k, struct cn_transport_caps *ret);

/** As tx(). What comes back to this node waits in cn_knet_loop(). @return as there. @role owner */
uint32_t cn_knet_tx(struct cn_knet *k, const struct cn_tx *tx, uint32_t n, cn_ns now);

/** @return the datagrams into which the longest frame of a burst is cut now. @role owner */
uint32_t cn_knet_fragments(const struct cn_knet *k, const struct cn_burst *burst);

/** As tx_direct(). @return as there. @role owner */
uint32_t cn_knet_tx_direct(struct cn_knet *k, const struct cn_burst *burst, cn_ns now);

/** @return the links that carry data to a node, a bit for each. @role owner */
uint32_t cn_knet_links_to(struct cn_knet *k, uint32_t node);

/** @return the frames that this node has sent to itself, for the calls of loop.h. @role owner */
struct cn_loop *cn_knet_loop(struct cn_knet *k);

/**
 * Takes datagrams. Pings and probes are answered before it returns.
 *
 * @param in  [n], n at most CN_KNET_RX_BATCH
 * @param ret [n] the frames that they carry or complete, now the caller's. NULL: data is thrown
 *            away, as for discard()
 * @return number of frames, or of data packets thrown away
 * @role owner
 */
uint32_t cn_knet_rx(
	struct cn_knet *k, struct cn_knet_in *in, uint32_t n, struct cn_frame **ret, cn_ns now);

/** @return when cn_knet_on_time() is due; any other call may change it. @role owner */
cn_ns cn_knet_deadline(const struct cn_knet *k);

/**
 * Sends pings, probes and what the driver has left, and judges the links. Best called after what
 * has arrived was given to cn_knet_rx(). It may be called before the deadline.
 *
 * @role owner
 */
void cn_knet_on_time(struct cn_knet *k, cn_ns now);

/** As links_changed(). @return as there. @role owner */
bool cn_knet_links_changed(struct cn_knet *k);

/** As links_report(). @return as there, never NULL. @role control */
const struct cn_links_report *cn_knet_links_report(struct cn_knet *k);

/** Asserts the invariants of the whole endpoint; O(nodes). @role owner */
void cn_knet_check(const struct cn_knet *k);

/** As page_names(), for the counters "knet.*". @role control, before the owner runs */
void cn_knet_page_names(struct cn_knet *k, struct cn_stats_page *p);
/** As page_publish(). Also renews the report. @role owner */
void cn_knet_page_publish(struct cn_knet *k, struct cn_stats_page *p);

#endif
