/* SPDX-License-Identifier: BSD-3-Clause */
/* A ring of three whose token is parked, and its clock. Included once, by the test itself. */
#ifndef CN_PARK_BED_H
#define CN_PARK_BED_H

#include "dataplane/totem/instance.h"
#include "tests/unit/totem/token_bed.h"

#define HOLDER 2u
/** Numbers begin here, so that they wrap. */
#define FIRST (UINT32_MAX - 200u)

static inline struct cluster_node *node(uint32_t id)
{
	return &fx.c.node[id - 1];
}

static inline const struct cn_totem_stats *stats(uint32_t id)
{
	return cn_totem_stats(node(id)->t);
}

static inline cn_ns next_timer(void)
{
	cn_ns at = CN_NEVER;

	for (uint32_t id = 1; id <= fx.c.n; id++) {
		at = cn_ns_min(at, cn_totem_deadline(node(id)->t));
	}
	return at;
}

/** Lets time pass. @return packets carried and timers run */
static inline uint32_t pass(cn_ns time)
{
	cn_ns end = fx.c.now + time;
	uint32_t steps = 0;

	for (; fx.c.now < end && (fx.c.first != NULL || next_timer() <= end); steps++) {
		cluster_run(&fx.c, 1);
	}
	fx.c.now = CN_MAX(fx.c.now, end);
	return steps;
}

/** Sends a message, which all must deliver within a short time. */
static inline void send_one(uint32_t id)
{
	uint64_t n = node(id)->n_delivered + 1;

	cluster_send(&fx.c, id, CN_OUT_NORMAL, 64, 0);
	(void)pass(CN_US(100));
	for (uint32_t k = 1; k <= fx.c.n; k++) {
		assert_int_equal(node(k)->n_delivered, n);
	}
}

/** Three nodes, with the token parked at HOLDER. more: features beside those of parking. */
static inline void open_announcing(uint64_t more)
{
	cluster_open(&fx.c, 3, &fx.conf);
	fx.c.now = CN_SEC(1);
	cluster_install(&fx.c, FIRST);
	for (uint32_t id = 1; id <= fx.c.n; id++) {
		node(id)->ring->token_seq = FIRST - 1;
		node(id)->ring->stable = node(id)->ring->sent_aru = FIRST;
	}
	cluster_sync_done(&fx.c, &(struct cn_limits){.window_size = 50,
					 .max_messages = 17,
					 .features = CN_FEATURE_SAFE | CN_FEATURE_PARK |
						     CN_FEATURE_FRAME_HANDOVER | more});
	assert_int_equal(cluster_token(&fx.c, 1, tok(FIRST, FIRST, FIRST, 0)), CN_OK);
	(void)pass(CN_MS(1));
	send_one(HOLDER);
	(void)pass(CN_MS(10));
	assert_int_equal(stats(HOLDER)->token_holder, HOLDER);
}

/** The ring outlasts its token timeout, and every member can send. */
static inline void assert_ring_works(void)
{
	(void)pass(2 * fx.conf.token_ns);
	for (uint32_t id = 1; id <= fx.c.n; id++) {
		assert_null(node(id)->down);
		cn_totem_check(node(id)->t);
		send_one(id);
	}
}

#endif
