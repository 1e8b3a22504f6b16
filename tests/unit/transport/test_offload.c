/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * When the ring counts as stalled, and for how long that pauses segmentation offload.
 */
#include "dataplane/core/stall.h"
#include "dataplane/transport/offload.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
/* after the headers that it needs */
#include <cmocka.h>

#define RETRANSMIT CN_MS(200)

static cn_ns now = CN_SEC(1);

/** Sends so many batches, stalls, and waits the pause out. @return its length */
static cn_ns pause_after(struct cn_offload *o, uint64_t n_batches)
{
	cn_ns began = now;

	o->n_batches += n_batches;
	assert_true(cn_offload_stalled(o, now));
	assert_false(cn_offload_stalled(o, now + RETRANSMIT)); /* the same stall */
	while (o->state == CN_OFFLOAD_PAUSED) {
		now += CN_SEC(1);
		cn_offload_on_time(o, now);
	}
	return now - began;
}

static void offload_stalled__soon_after_each_pause__the_pause_grows(void **state)
{
	struct cn_offload o = {.state = CN_OFFLOAD_ON};

	(void)state;
	assert_false(cn_offload_stalled(&o, now)); /* no batch was sent */
	assert_int_equal(pause_after(&o, 1), CN_SEC(4));
	assert_int_equal(pause_after(&o, 100), CN_SEC(32));
	assert_int_equal(pause_after(&o, 1), CN_SEC(256));
	assert_int_equal(pause_after(&o, 1), CN_OFFLOAD_PAUSE_MAX);
	assert_int_equal(pause_after(&o, CN_OFFLOAD_PROVEN), CN_SEC(4));
}

static void offload_stalled__without_offload_too__the_pause_stays_short(void **state)
{
	struct cn_offload o = {.state = CN_OFFLOAD_ON, .n_batches = 1};

	(void)state;
	assert_true(cn_offload_stalled(&o, now));
	assert_false(cn_offload_stalled(&o, now + CN_SEC(3)));
	now += CN_SEC(4);
	cn_offload_on_time(&o, now);
	assert_int_equal(pause_after(&o, 1), CN_SEC(4));
}

static void stall_look__retransmissions__a_stall_only_without_progress(void **state)
{
	static struct cn_ring ring;
	struct cn_totem_stats stats = {0};
	struct cn_stall s = {0};

	(void)state;
	for (uint32_t i = 0; i < 100; i++, now += CN_STALL_TIME) {
		stats.mcast_retx++;
		ring.stable += i % 2 == 0;
		assert_false(cn_stall_look(&s, &stats, &ring, RETRANSMIT, now));
	}
	assert_false(cn_stall_look(&s, &stats, &ring, RETRANSMIT, now));
	stats.mcast_retx++;
	assert_true(cn_stall_look(&s, &stats, &ring, RETRANSMIT, now));
	for (uint32_t i = 1; i <= CN_STALL_RETRANSMITS_MAX; i++) {
		stats.mcast_retx++;
		assert_int_equal(cn_stall_look(&s, &stats, &ring, RETRANSMIT, now),
			i == CN_STALL_RETRANSMITS_MAX);
	}
	stats.token_retx++;
	ring.retransmit_wait = RETRANSMIT / 2;
	assert_false(cn_stall_look(&s, &stats, &ring, RETRANSMIT, now));
	ring.retransmit_wait = RETRANSMIT;
	stats.token_retx++;
	assert_true(cn_stall_look(&s, &stats, &ring, RETRANSMIT, now));
	assert_false(cn_stall_look(&s, &stats, NULL, RETRANSMIT, now));
	assert_true(cn_stall_look(&s, &stats, NULL, RETRANSMIT, now + RETRANSMIT));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(offload_stalled__soon_after_each_pause__the_pause_grows),
		cmocka_unit_test(offload_stalled__without_offload_too__the_pause_stays_short),
		cmocka_unit_test(stall_look__retransmissions__a_stall_only_without_progress),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
