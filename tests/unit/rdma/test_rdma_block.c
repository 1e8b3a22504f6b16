/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Poll threads that sleep on the RDMA transport: whatever happens, to a connection or to a peer,
 * wakes them. Nodes of these tests run only when their descriptors say so.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "dataplane/transport/rdma/rdma_cm.h"
#include "dataplane/transport/rdma/rdma_link.h"
#include "tests/unit/rdma/bed.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>

/** Work that comes at once; more of it in one turn is a thread that never sleeps. */
#define BUSY 64u

static int set_up(void **state)
{
	(void)state;
	bed_reset();
	bed_conf.block = true;
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	bed_end();
	return 0;
}

/** @return true: a thread that slept on this node's descriptors would wake */
static bool rung(uint32_t node)
{
	struct pollfd p[2];
	int fds[2];
	int n = bed_ops->wait_fds(bed[node - 1].t, fds, 2);

	assert_true(n >= 1);
	for (int i = 0; i < n; i++) {
		p[i] = (struct pollfd){.fd = fds[i], .events = POLLIN};
	}
	return poll(p, (nfds_t)n, 0) > 0;
}

/** Runs a node's poll thread until it sleeps. */
static void run_until_asleep(uint32_t node)
{
	struct bed_node *b = &bed[node - 1];
	uint32_t turns = 0;

	do {
		assert_true(turns++ < BUSY);
		b->n_got += bed_ops->rx(b->t, b->got + b->n_got, BED_GOT - b->n_got);
		b->n_lost += bed_ops->lost(b->t, b->lost + b->n_lost, BED_GOT - b->n_lost);
	} while (!bed_ops->wait_arm(b->t));
}

/** Lets managers work, and poll threads that are woken; the others sleep on. */
static void turn(uint32_t turns)
{
	for (uint32_t k = 0; k < turns; k++) {
		for (uint32_t i = 1; i <= FABRIC_HOSTS; i++) {
			if (bed[i - 1].t == NULL) {
				continue;
			}
			(void)cn_rdma_cm_step(&bed[i - 1].t->cm, bed_now);
			if (rung(i)) {
				run_until_asleep(i);
			}
		}
		bed_now += CN_MS(1);
	}
}

static void form(uint32_t n, enum cn_rdma_data data)
{
	bed_form(n, data);
	for (uint32_t i = 1; i <= n; i++) {
		run_until_asleep(i);
		assert_false(rung(i));
	}
}

static void wait_arm__frames_while_asleep__each_wakes(void **state)
{
	(void)state;
	form(2, CN_RDMA_DATA_RC);
	for (uint8_t i = 1; i < 100; i++) {
		assert_int_equal(bed_send(1, 2, 70, i), 1);
		assert_true(rung(2));
		run_until_asleep(2);
		assert_false(rung(2));
		bed_expect(2, 70, i);
		if (rung(1)) { /* its completions */
			run_until_asleep(1);
		}
	}
	assert_true(bed[1].t->rdma.sleeps >= 99);
}

static void wait_arm__datagram_while_asleep__wakes(void **state)
{
	(void)state;
	form(3, CN_RDMA_DATA_MULTICAST);
	assert_int_equal(bed_send(1, CN_TO_ALL, 500, 3), 1);
	assert_true(rung(2));
	assert_true(rung(3));
	turn(2);
	bed_expect(2, 500, 3);
	bed_expect(3, 500, 3);
}

static void wait_arm__frame_as_it_arms__found_by_looking(void **state)
{
	(void)state;
	form(2, CN_RDMA_DATA_RC);
	fabric.hold = true;
	assert_int_equal(bed_send(1, 2, 70, 9), 1);
	assert_false(rung(2));
	fabric.pump_at_arm = true;
	assert_false(bed_ops->wait_arm(bed[1].t));
	fabric.pump_at_arm = false;
	fabric.hold = false;
	run_until_asleep(2);
	bed_expect(2, 70, 9);
}

static void wait_arm__last_frame_lost_its_bell__next_one_rings(void **state)
{
	(void)state;
	form(2, CN_RDMA_DATA_RC);
	assert_int_equal(bed_send(1, 2, 70, 1), 1); /* rings, and disarms */
	assert_int_equal(bed_send(1, 2, 70, 2), 1); /* does not ring any more */
	run_until_asleep(2);
	assert_int_equal(bed[1].n_got, 2);
	bed_clear(2);
	assert_int_equal(bed_send(1, 2, 70, 3), 1);
	assert_true(rung(2));
	run_until_asleep(2);
	bed_expect(2, 70, 3);
}

static void wait_arm__peer_killed__woken_and_told(void **state)
{
	(void)state;
	form(3, CN_RDMA_DATA_RC);
	bed_kill(2);
	turn(3);
	for (uint32_t i = 1; i <= 3; i += 2) {
		assert_int_equal(bed[i - 1].n_lost, 1);
		assert_int_equal(bed[i - 1].lost[0], 2);
	}
	/* And what comes next finds them awake. */
	assert_int_equal(bed_send(1, 3, 70, 4), 1);
	turn(2);
	bed_expect(3, 70, 4);
}

static void wait_arm__peer_silent__error_of_a_send_wakes(void **state)
{
	(void)state;
	form(2, CN_RDMA_DATA_RC);
	fabric.hold = true; /* the device tries for a while */
	assert_int_equal(bed_send(1, 2, 70, 1), 1);
	run_until_asleep(1);
	fabric.cut[1] = true;
	fabric_pump();
	fabric.hold = false;
	assert_true(rung(1));
	turn(1);
	assert_int_equal(bed[0].n_lost, 1);
	assert_int_equal(bed[0].lost[0], 2);
	assert_int_equal(bed[0].t->rdma.wc_retry, 1);
}

static void wait_arm__suspicion_not_told_yet__no_sleep(void **state)
{
	uint32_t node;

	(void)state;
	form(2, CN_RDMA_DATA_RC);
	fabric.fail[FABRIC_SEND] = 1; /* a post finds it, after the last look at what is lost */
	fabric.error = EIO;
	assert_int_equal(bed_send(1, 2, 70, 1), 1);
	assert_false(bed_ops->wait_arm(bed[0].t));
	assert_int_equal(bed_ops->lost(bed[0].t, &node, 1), 1);
	assert_int_equal(node, 2);
	(void)bed_ops->wait_arm(bed[0].t); /* what is left */
	assert_true(bed_ops->wait_arm(bed[0].t));
}

static void wait_arm__peer_dies_and_comes_back__awake_for_all_of_it(void **state)
{
	(void)state;
	form(3, CN_RDMA_DATA_RC);
	for (uint32_t k = 0; k < 5; k++) {
		uint32_t victim = k % 3 + 1;
		bed_kill(victim);
		turn(3);
		assert_int_equal(bed_open(victim, 3), 0);
		run_until_asleep(victim);
		turn(300);
		for (uint32_t i = 1; i <= 3; i++) {
			assert_int_equal(bed_connected(i), 2);
		}
		assert_int_equal(bed_send(victim, CN_TO_ALL, 900, 7), 1);
		turn(2);
		for (uint32_t i = 1; i <= 3; i++) {
			if (i != victim) {
				bed_expect(i, 900, 7);
			}
		}
	}
}

static void wait_arm__port_opened_again__asleep_until_then(void **state)
{
	uint64_t polls;

	(void)state;
	form(2, CN_RDMA_DATA_MULTICAST);
	fabric_async(0, IBV_EVENT_CQ_ERR);
	turn(10);
	assert_true(bed[0].t->shut);
	fabric.fail[FABRIC_CQ] = 3;
	polls = bed[0].t->rdma.polls;
	turn(300);
	assert_true(bed[0].t->shut);
	assert_int_equal(bed[0].t->rdma.polls, polls);
	turn(2000);
	assert_int_equal(bed_connected(1), 1);
	assert_int_equal(bed_send(2, CN_TO_ALL, 900, 7), 1);
	turn(2);
	bed_expect(1, 900, 7);
}

#define CASE(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		CASE(wait_arm__frames_while_asleep__each_wakes),
		CASE(wait_arm__datagram_while_asleep__wakes),
		CASE(wait_arm__frame_as_it_arms__found_by_looking),
		CASE(wait_arm__last_frame_lost_its_bell__next_one_rings),
		CASE(wait_arm__peer_killed__woken_and_told),
		CASE(wait_arm__peer_silent__error_of_a_send_wakes),
		CASE(wait_arm__suspicion_not_told_yet__no_sleep),
		CASE(wait_arm__peer_dies_and_comes_back__awake_for_all_of_it),
		CASE(wait_arm__port_opened_again__asleep_until_then),
	};

	return BED_RUN(tests);
}
