/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Copies the packets of the ports for a capture. The poll thread has librte_pcapng make a packet
 * block of each, and queues it for the thread of capture.h.
 *
 * The copies have a pool of their own, outside DPDK's memory. When that pool is empty the copy is
 * dropped and counted, so a slow reader can neither delay the ring nor take its buffers.
 *
 * A received packet is copied before anything else has read it, and a sent one when it is complete.
 * Keyed rings open and seal datagrams in place, so a reference instead of a copy, or a copy at any
 * other moment, could show plaintext.
 */
#ifndef CN_TAP_H
#define CN_TAP_H

#include "dataplane/transport/capture_wire.h"
#include "dataplane/transport/dpdk/dpdk_conf.h"
#include "rings/base/bits.h"

#include <stdbool.h>

struct cn_dpdk_port;
struct cn_spsc;
struct rte_mbuf;
struct rte_mempool;

/** Memory of the copies [bytes], and their greatest number. */
#define CN_TAP_BYTES  (16u << 20)
#define CN_TAP_COPIES 16383u

/** One port of a capture. The poll thread writes; the counters are atomic. */
struct cn_tap_port {
	uint32_t interface; /**< its number in the file */
	uint64_t tx_next;   /**< number of the first packet that the port has not yet offered */
	uint64_t copied;
	uint64_t dropped;
};

/** It outlives every capture, since the poll thread may still hold a pointer to it. */
struct cn_tap {
	bool is_on;        /**< the poll thread may use what follows `is_copying`; atomic */
	bool is_copying;   /**< the poll thread does so; atomic */
	uint32_t snap_len; /**< [bytes] */
	uint64_t left;     /**< copies that are still wanted; atomic */
	struct rte_mempool *pool;
	void *memory;           /**< [CN_TAP_BYTES] of the pool */
	struct cn_spsc *copies; /**< mbufs, each with one block; its consumer frees them */
	struct cn_tap_port port[CN_DPDK_PORTS];
};

/** @return true if the request is for the port with this number. @role any */
static inline bool cn_tap_wants(const struct cn_capture_request *r, uint32_t number)
{
	return r->port == CN_CAPTURE_ALL_PORTS || r->port == number;
}

/**
 * Allocates the pool and begins to copy. cn_tap_stop() and cn_tap_free() are due on failure too.
 *
 * @param ports   [n] all of the transport
 * @param longest packet that the ports can carry [bytes]
 * @return 0; -errno
 * @role helper
 */
CN_MUST_CHECK int cn_tap_start(struct cn_tap *tap, struct cn_dpdk_port *ports, uint32_t n,
	const struct cn_capture_request *r, uint32_t longest);

/** Ends the copying. It waits only for a burst that is being copied, so it also returns while an
 * application does not poll. The queue and the counters stay. @role helper */
void cn_tap_stop(struct cn_tap *tap, struct cn_dpdk_port *ports, uint32_t n);

/** Frees the pool and the queue of a tap that is stopped. @role helper */
void cn_tap_free(struct cn_tap *tap);

/** Copies the packets m[n], which the port has just received. @role data */
void cn_tap_rx(
	struct cn_tap *tap, const struct cn_dpdk_port *p, struct rte_mbuf *const *m, uint32_t n);

/** Copies those packets of the port's queue that are about to be offered to the device for the
 * first time. @role data */
void cn_tap_tx(struct cn_tap *tap, const struct cn_dpdk_port *p);

#endif
