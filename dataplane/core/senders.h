/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * How much each member of the ring sends, as delivered at this node. Other processes read it behind
 * the data plane's statistics page, whose names are fixed while members change. One writer, the
 * data plane.
 */
#ifndef CN_SENDERS_H
#define CN_SENDERS_H

#include "dataplane/core/latency.h"
#include "dataplane/totem/totem.h"
#include "rings/base/limits.h"
#include "rings/base/stats_page.h"

#include <stdint.h>

/** One member. */
struct cn_sender {
	uint32_t node;
	uint32_t zero;
	uint64_t messages; /**< delivered since it joined the ring */
	uint64_t bytes;    /**< of these, their headers included */
};

/** All members. While they change, a reader may see a figure fall. */
struct cn_senders {
	uint32_t n;
	struct cn_sender of[CN_NODES_MAX]; /**< [n] ascending */
};

/** The object that other processes map. */
struct cn_senders_page {
	struct cn_stats_page stats;
	struct cn_senders senders;
	struct cn_latency latency;
} __attribute__((aligned(4096)));
_Static_assert(
	sizeof(struct cn_senders_page) == 45056, "readers of other versions find what follows");

/**
 * Replaces the members; those that stay keep their figures.
 *
 * @param s       of this data plane
 * @param members [n] node ids, ascending; at most CN_NODES_MAX
 * @return nothing
 * @role data
 */
void cn_senders_members(struct cn_senders *s, const uint32_t *members, uint32_t n);

/**
 * Counts n messages, unless their sender has left before they are delivered.
 *
 * @param s    of this data plane
 * @param node who has sent them
 * @param len  of all together [bytes]
 * @return nothing
 * @role data
 */
void cn_senders_count(struct cn_senders *s, uint32_t node, uint32_t n, uint32_t len);

/** @return the figures of a node; NULL: it is no member. @role any */
static inline const struct cn_sender *cn_senders_find(const struct cn_senders *s, uint32_t node)
{
	for (uint32_t i = 0; i < s->n && i < CN_NODES_MAX; i++) {
		if (s->of[i].node == node) {
			return &s->of[i];
		}
	}
	return NULL;
}

#endif
