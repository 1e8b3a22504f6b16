/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Whole cores on one ring: everything that is sent arrives everywhere, in one order.
 */
#include "tests/unit/support/ring_defaults.h"
#include "tests/unit/totem/cluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
/* after the four that it wants before it */
#include <cmocka.h>

static const struct cn_limits corosync_limits = {.window_size = 50, .max_messages = 17};

/** n messages from each of 3 nodes, lost with this probability, arrive everywhere in one order. */
static void same_order(uint32_t n, uint32_t loss_permille, uint32_t max_len, uint32_t seq)
{
	struct cn_totem_conf conf;
	struct cluster c;
	uint64_t retx = 0;

	cn_totem_conf_default(&conf);
	cluster_open(&c, 3, &conf);
	c.loss_permille = loss_permille;
	cluster_start(&c, seq);
	cluster_sync_done(&c, &corosync_limits);
	for (uint32_t i = 0; i < n; i++) {
		for (uint32_t id = 1; id <= 3; id++) {
			cluster_send(&c, id, CN_OUT_NORMAL, 5 + cluster_random(&c, max_len), i);
		}
		if (i % 64 == 0) {
			cluster_run(&c, 50);
		}
	}
	assert_true(cluster_run_until(&c, 3 * (uint64_t)n, 1000000));
	for (uint32_t i = 0; i < 3; i++) {
		cn_totem_check(c.node[i].t);
		assert_int_equal(c.node[i].n_delivered, 3 * (uint64_t)n);
		assert_true(c.node[i].digest == c.node[0].digest);
		assert_null(c.node[i].down);
		retx += cn_totem_stats(c.node[i].t)->mcast_retx;
	}
	assert_int_equal(retx != 0, loss_permille != 0);
	cluster_close(&c);
}

/** Deliveries at one node wait for long, while the others send all they have. */
static void totem__a_node_not_ready_under_load__ring_stands_until_it_is(void **state)
{
	struct cn_totem_conf conf;
	struct cluster c;
	struct cn_limits wide = {.window_size = 512, .max_messages = 256};

	(void)state;
	cn_totem_conf_default(&conf);
	cluster_open(&c, 3, &conf);
	cluster_start(&c, 0);
	cluster_sync_done(&c, &wide);
	c.node[2].not_ready = true;
	for (uint32_t i = 0; i < 6000; i++) {
		for (uint32_t id = 1; id <= 3; id++) {
			cluster_send(&c, id, CN_OUT_NORMAL, 1400, i);
		}
	}
	cluster_run(&c, 60000);
	for (uint32_t i = 0; i < 3; i++) {
		assert_null(c.node[i].down);
	}
	/* It has taken what fits, dropped nothing, and holds the others back. */
	assert_int_equal(cn_totem_stats(c.node[2].t)->verdict[CN_DROP_FULL], 0);
	assert_true(c.node[0].n_delivered > 1000);
	c.node[2].not_ready = false;
	assert_true(cluster_run_until(&c, 18000, 1000000));
	for (uint32_t i = 0; i < 3; i++) {
		cn_totem_check(c.node[i].t);
		assert_true(c.node[i].digest == c.node[0].digest);
		assert_null(c.node[i].down);
	}
	cluster_close(&c);
}

static void totem__perfect_network__same_order(void **state)
{
	(void)state;
	same_order(34000, 0, 60, 0);
}

static void totem__ten_percent_lost__same_order(void **state)
{
	(void)state;
	same_order(34000, 100, 60, 0);
}

static void totem__long_messages_lost__same_order(void **state)
{
	(void)state;
	same_order(300, 50, 20000, 0);
}

static void totem__seq_wraps__same_order(void **state)
{
	(void)state;
	same_order(3000, 50, 200, 0xFFFFFFC0u);
}

static void totem__seq_passes_half__same_order(void **state)
{
	(void)state;
	same_order(3000, 50, 200, 0x7FFFFFC0u);
}

static void totem__frames_in_pieces__same_order(void **state)
{
	struct cn_totem_conf conf;
	struct cluster c;

	(void)state;
	cn_totem_conf_default(&conf);
	conf.mcast_max = 8927;
	cluster_open(&c, 3, &conf);
	c.chain = 2048;
	c.loss_permille = 20;
	cluster_start(&c, 0);
	cluster_sync_done(&c, &corosync_limits);
	for (uint32_t i = 0; i < 600; i++) {
		cluster_send(&c, 1 + i % 3, CN_OUT_NORMAL, 5 + cluster_random(&c, 30000), i);
	}
	assert_true(cluster_run_until(&c, 600, 100000));
	for (uint32_t i = 0; i < 3; i++) {
		assert_true(c.node[i].digest == c.node[0].digest);
		cn_totem_check(c.node[i].t);
	}
	cluster_close(&c);
}

/** A member that hears tokens only: it gives up, and soon, because it keeps the token from being
 * held. */
static void totem__deaf_member__fails_to_receive_within_a_second(void **state)
{
	struct cn_totem_conf conf;
	struct cluster c;
	cn_ns start;

	(void)state;
	cn_totem_conf_default(&conf);
	conf.fail_recv = 500;
	cluster_open(&c, 3, &conf);
	cluster_start(&c, 0);
	cluster_sync_done(&c, &corosync_limits);
	c.node[2].deaf = true;
	start = c.now;
	for (uint32_t i = 0; i < 2000; i++) {
		cluster_send(&c, 2, CN_OUT_NORMAL, 1000, i);
	}
	for (uint32_t i = 0; i < 200000 && c.node[2].down == NULL; i++) {
		cluster_run(&c, 1);
	}
	assert_non_null(c.node[2].down);
	assert_int_equal(c.node[2].why, CN_DOWN_FAIL_RECV);
	assert_true(c.now - start < CN_SEC(1));
	assert_null(c.node[0].down);
	assert_null(c.node[1].down);
	cluster_close(&c);
}

/** Tokens are lost too: the retransmit timer brings them back, and none is accepted twice. */
static void totem__tokens_lost__sent_again(void **state)
{
	struct cn_totem_conf conf;
	struct cluster c;
	uint64_t retx = 0;

	(void)state;
	cn_totem_conf_default(&conf);
	cluster_open(&c, 3, &conf);
	cluster_start(&c, 0);
	cluster_sync_done(&c, &corosync_limits);
	for (uint32_t i = 0; i < 300; i++) {
		cluster_send(&c, 1 + i % 3, CN_OUT_NORMAL, 500, i);
		cluster_run(&c, 20);
		if (i % 10 == 0 && c.first != NULL && c.first->bytes[3] == CN_WIRE_TOKEN) {
			free(cluster_take(&c));
		}
	}
	assert_true(cluster_run_until(&c, 300, 100000));
	for (uint32_t i = 0; i < 3; i++) {
		assert_true(c.node[i].digest == c.node[0].digest);
		assert_int_equal(c.node[i].n_delivered, 300);
		retx += cn_totem_stats(c.node[i].t)->token_retx;
	}
	assert_true(retx != 0);
	cluster_close(&c);
}

/** New settings act at once, but not on limits that all members agreed on. */
static void totem_reconf__running__limits_and_timers(void **state)
{
	struct cn_totem_conf conf;
	struct cluster c;

	(void)state;
	cn_totem_conf_default(&conf);
	cluster_open(&c, 1, &conf);
	cluster_install(&c, 0);
	conf.me = 1;
	conf.window_size = 70;
	conf.max_messages = 9;
	cn_totem_reconf(c.node[0].t, &conf);
	assert_int_equal(c.node[0].ring->limits.window_size, 70);
	assert_int_equal(c.node[0].ring->limits.max_messages, 9);
	cluster_sync_done(&c, &corosync_limits);
	conf.window_size = 90;
	cn_totem_reconf(c.node[0].t, &conf);
	assert_int_equal(c.node[0].ring->limits.window_size, 50);
	conf.me = 2;
	expect_assert_failure(cn_totem_reconf(c.node[0].t, &conf));
	cluster_close(&c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(totem__a_node_not_ready_under_load__ring_stands_until_it_is),
		cmocka_unit_test(totem__perfect_network__same_order),
		cmocka_unit_test(totem__ten_percent_lost__same_order),
		cmocka_unit_test(totem__long_messages_lost__same_order),
		cmocka_unit_test(totem__seq_wraps__same_order),
		cmocka_unit_test(totem__seq_passes_half__same_order),
		cmocka_unit_test(totem__frames_in_pieces__same_order),
		cmocka_unit_test(totem__deaf_member__fails_to_receive_within_a_second),
		cmocka_unit_test(totem__tokens_lost__sent_again),
		cmocka_unit_test(totem_reconf__running__limits_and_timers),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
