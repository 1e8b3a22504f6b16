/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The buckets of a histogram of durations, and how a sampled message is followed to its delivery.
 */
#include "dataplane/core/latency.h"
#include "dataplane/totem/ring.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static struct cn_ring ring;
static struct cn_latency_probe probe;

/** A message is followed since 1 s, in a ring that has delivered all frames up to 10. */
static int setup(void **state)
{
	(void)state;
	ring.id.seq = 4;
	ring.high_seq = ring.high_delivered = 10;
	probe = (struct cn_latency_probe){.sent = true}; /* an earlier message */
	cn_latency_queued(&probe, CN_SEC(1));
	return 0;
}

static void send_as_frame(uint32_t seq)
{
	probe.sent = true;
	ring.high_seq = seq;
}

static void durations_add__at_and_above_a_bound__the_bound_is_inclusive(void **state)
{
	struct cn_durations d = {0};

	(void)state;
	cn_durations_add(&d, 0);
	cn_durations_add(&d, CN_US(1));
	cn_durations_add(&d, CN_US(1) + 1);
	cn_durations_add(&d, CN_SEC(11));
	assert_true(d.count[0] == 2 && d.count[1] == 1 && d.count[CN_DURATIONS_BUCKETS - 1] == 1);
	assert_int_equal(cn_durations_read(&d).sum_ns, CN_SEC(11) + CN_US(2) + 1);
}

static void follow__sent_behind_a_hole__ends_when_its_own_frame_is_delivered(void **state)
{
	(void)state;
	assert_false(cn_latency_follow(&probe, &ring, true));
	send_as_frame(12);
	assert_false(cn_latency_follow(&probe, &ring, false));
	cn_latency_queued(&probe, CN_SEC(2)); /* a later message does not replace it */
	send_as_frame(20);
	ring.high_delivered = 12;
	assert_true(cn_latency_follow(&probe, &ring, false));
	assert_int_equal(probe.began, CN_SEC(1));
}

static void follow__withdrawn__no_sample(void **state)
{
	(void)state;
	assert_false(cn_latency_follow(&probe, &ring, false));
	assert_int_equal(probe.stage, CN_LATENCY_IDLE);
}

static void follow__ring_changes__ends_with_the_next_ring(void **state)
{
	(void)state;
	send_as_frame(12);
	assert_false(cn_latency_follow(&probe, &ring, false));
	assert_false(cn_latency_follow(&probe, NULL, false));
	ring.id.seq = 8;
	ring.high_seq = ring.high_delivered = 0;
	assert_true(cn_latency_follow(&probe, &ring, false));
}

static void queued__soon_after_a_sample__waits_for_the_interval(void **state)
{
	(void)state;
	send_as_frame(10);
	assert_true(cn_latency_follow(&probe, &ring, false));
	cn_latency_queued(&probe, CN_SEC(1) + CN_LATENCY_INTERVAL - 1);
	assert_int_equal(probe.stage, CN_LATENCY_IDLE);
	cn_latency_queued(&probe, CN_SEC(1) + CN_LATENCY_INTERVAL);
	assert_int_equal(probe.stage, CN_LATENCY_QUEUED);
}

int main(void)
{
#define CASE(f) cmocka_unit_test_setup(f, setup)
	const struct CMUnitTest tests[] = {
		CASE(durations_add__at_and_above_a_bound__the_bound_is_inclusive),
		CASE(follow__sent_behind_a_hole__ends_when_its_own_frame_is_delivered),
		CASE(follow__withdrawn__no_sample),
		CASE(follow__ring_changes__ends_with_the_next_ring),
		CASE(queued__soon_after_a_sample__waits_for_the_interval),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
