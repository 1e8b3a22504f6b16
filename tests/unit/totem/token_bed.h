/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What a test of the token's visits begins with: a small ring, tokens made by hand, and what is
 * sent then. Included once, by the test itself.
 */
#ifndef CN_TOKEN_BED_H
#define CN_TOKEN_BED_H

#include "tests/unit/support/ring_defaults.h"
#include "tests/unit/totem/cluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
/* after the four that it wants before it */
#include <cmocka.h>

/** A message that fills one frame of 1455 bytes. */
#define FULL (1455u - 45 - 8 - 2)

struct fixture {
	struct cluster c;
	struct cn_totem_conf conf;
};

static struct fixture fx;

/** n nodes on a ring without a token; the packets that they send lie still. */
static inline void open_with(uint32_t n)
{
	fx.conf.mcast_max = 1455;
	cluster_open(&fx.c, n, &fx.conf);
	fx.c.hold_packets = true;
	fx.c.log_all = true;
	cluster_install(&fx.c, 0);
}

static inline int setup(void **state)
{
	(void)state;
	cn_totem_conf_default(&fx.conf);
	fx.conf.token_ns = CN_MS(3650);
	fx.conf.retransmit_ns = CN_MS(869);
	fx.conf.hold_ns = CN_MS(685);
	return 0;
}

static inline int teardown(void **state)
{
	(void)state;
	cluster_close(&fx.c);
	return 0;
}

static inline void queue_frames(uint32_t id, uint32_t n)
{
	for (uint32_t i = 0; i < n; i++) {
		cluster_send(&fx.c, id, CN_OUT_SYNC, FULL, 0);
	}
}

/** The token as the transcript has it. */
static inline struct cn_token tok(uint32_t seq, uint32_t token_seq, uint32_t aru, uint32_t aru_addr)
{
	return (struct cn_token){
		.seq = seq, .token_seq = token_seq, .aru = aru, .aru_addr = aru_addr};
}

static inline const char *sent(void)
{
	return cluster_sent(&fx.c);
}

/** Gives a token to a node; what it sends then. */
static inline const char *give(uint32_t id, struct cn_token t)
{
	(void)sent();
	assert_int_equal(cluster_token(&fx.c, id, t), CN_OK);
	return sent();
}

/** The first packets of a node on a ring of three: it has frames 1..n of node 1, but for some. */
static inline void receive(uint32_t id, uint32_t n, uint32_t but_a, uint32_t but_b, uint32_t but_c)
{
	for (uint32_t seq = 1; seq <= n; seq++) {
		if (seq != but_a && seq != but_b && seq != but_c) {
			assert_int_equal(cluster_mcast(&fx.c, id, 1, seq), CN_OK);
		}
	}
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

#endif
