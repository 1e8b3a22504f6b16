/* SPDX-License-Identifier: BSD-3-Clause */
/* The meter of the poll thread's stalls, against a thread that runs in a fixed rhythm. */
#include "dataplane/core/stall_meter.h"

#include "rings/base/bits.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

/** The longest sleep of an idle thread. */
#define SLEEP CN_MS(365)

static struct cn_stall_meter m;
static cn_ns now;

/** Runs for 30 s a thread that is scheduled for the first `running` of each `period`. */
static uint32_t share_with(cn_ns running, cn_ns period)
{
	for (cn_ns end = now + CN_SEC(30); now < end;) {
		cn_ns due = cn_ns_min(now + SLEEP, cn_stall_meter_deadline(&m, now));

		now = due % period < running ? due : due - due % period + period;
		cn_stall_meter_note(&m, due, now);
		(void)cn_stall_meter_percent(&m, now);
	}
	return cn_stall_meter_percent(&m, now);
}

static void percent__any_rhythm__near_the_true_share(void **state)
{
	(void)state;
	assert_in_range(share_with(CN_MS(50), CN_MS(1600)), 90, 97);
	assert_in_range(share_with(CN_MS(50), CN_MS(400)), 80, 88);
	assert_in_range(share_with(CN_MS(20), CN_MS(100)), 70, 80);
	assert_in_range(share_with(CN_MS(500), CN_MS(1000)), 44, 56);
}

static void percent__stalls_end_or_are_short__zero_and_no_sampling(void **state)
{
	(void)state;
	assert_in_range(share_with(CN_MS(50), CN_MS(1600)), 90, 97);
	assert_int_equal(share_with(CN_MS(5), CN_MS(25)), 0);
	assert_int_equal(cn_stall_meter_deadline(&m, now), CN_NEVER);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(percent__any_rhythm__near_the_true_share),
		cmocka_unit_test(percent__stalls_end_or_are_short__zero_and_no_sampling),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
