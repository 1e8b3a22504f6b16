/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The state of bulk connections (rdma_bulk.h), and their limits. Internal; for rdma_parts.h.
 */
#ifndef CN_RDMA_BULK_PARTS_H
#define CN_RDMA_BULK_PARTS_H

#include "dataplane/transport/rdma/rdma_states.h"
#include "rings/base/time.h"

#include <stdbool.h>
#include <stdint.h>

/** Longest message of a bulk connection [bytes]. */
#define CN_RDMA_BUNDLE_MAX (64u << 10)
/** Receive buffers that all bulk connections share. */
#define CN_RDMA_BULK_RECEIVES 64u
/** Blocks in which bundles are built, and their size [bytes]. Half hold more than a stream's
 * window. */
#define CN_RDMA_BLOCKS 16u
#define CN_RDMA_BLOCK  (256u << 10)

/** Words of the handshake. They go only to a peer with CN_RDMA_HELLO_BULK. */
#define CN_RDMA_WORD_BULK_READY 0x00030000u
#define CN_RDMA_WORD_BULK_END   0x00040000u
#define CN_RDMA_WORD_BULK_OFFER 0x01000000u /**< with CN_RDMA_WORD_QPN */
#define CN_RDMA_WORD_QPN        0x00ffffffu

/** In the id of a work request: it receives a bundle. */
#define CN_RDMA_WR_BULK (UINT64_C(1) << 62)

/** The handshake, as the poll thread keeps it in a main connection. */
struct cn_rdma_bulk {
	enum cn_rdma_bulk_state state;
	struct cn_rdma_link *link; /**< from CN_RDMA_BULK_MADE on */
	uint32_t peer_qpn;         /**< of its latest OFFER */
	uint32_t owed;             /**< words to send, a bit for each */
};

/** What the manager keeps in a main connection. */
struct cn_rdma_bulk_attempts {
	enum cn_rdma_bulk_need need;
	uint32_t serial; /**< of the bulk connection; 0: none */
	cn_ns at;        /**< when that was made; without one, when the next may be */
	cn_ns backoff;
};

#endif
