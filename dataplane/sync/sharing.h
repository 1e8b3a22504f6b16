/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Finds out from the ordered stream whether the ring is *shared*: one client sends in bulk, while
 * another sends a few short messages and would wait behind it. Congestion control then keeps the
 * queues short (dataplane/totem/congestion.h). Each member sees all messages, so that
 * takes no packet. Clients are told apart by the numbers of their short headers. Sans-I/O.
 */
#ifndef CN_SHARING_H
#define CN_SHARING_H

#include "dataplane/totem/ring.h"
#include "rings/base/time.h"

#include <stdbool.h>
#include <stdint.h>

/** A longer message makes its client a bulk sender at any rate: it counts for so many bytes. */
#define CN_SHARING_SHORT_MAX 8192u
#define CN_SHARING_LONG      (UINT64_C(1) << 32)
/** Clients whose numbers differ by a multiple of this count as one. */
#define CN_SHARING_CLIENTS 256u

/** All zero at first. */
struct cn_sharing {
	uint64_t bytes[CN_SHARING_CLIENTS];   /**< each client's bytes since the last review */
	cn_ns bulk_until[CN_SHARING_CLIENTS]; /**< until then, the client is a bulk sender */
	uint32_t last_bulk;                   /**< the client that has sent in bulk last */
	/** Until then, the traffic does not count as light. */
	cn_ns any_bulk_until;
	cn_ns short_until; /**< short messages are expected until then */
	cn_ns reviewed_at;
};

/** Counts one message of a client, or those that end in one frame. @role owner of s */
static inline void cn_sharing_count(struct cn_sharing *s, uint16_t number, uint32_t bytes)
{
	s->bytes[number % CN_SHARING_CLIENTS] +=
		bytes <= CN_SHARING_SHORT_MAX ? bytes : CN_SHARING_LONG;
}

/**
 * Judges what was counted; to be called about 50 times a second while messages flow.
 *
 * @param has_datagrams clients also exchange direct datagrams, which wait in the same queues
 * @return what the clients have been sending
 * @role owner of s
 */
enum cn_traffic cn_sharing_review(struct cn_sharing *s, bool has_datagrams, cn_ns now);

#endif
