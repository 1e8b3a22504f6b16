/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A delay that is put into one stage of a poll core moves only that histogram. The core reads the
 * test's clock, which advances only by those delays.
 */
#include "dataplane/core/core_state.h"
#include "rings/base/clock.h"
#include "tests/unit/core/world.h"

#include <string.h>

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define DELAY CN_US(300)

static struct world w;
static struct cn_latency latency;
static cn_ns delay[CN_STAGE_N];
static bool is_full; /**< the transport takes nothing */
static uint32_t n_clock_reads;
static const struct cn_delivery_ops *real_delivery;
/** The last ordered frame that was sent. */
static uint8_t frame[CN_POOL_ELEM];
static uint32_t frame_len;

int __wrap_clock_gettime(clockid_t id, struct timespec *ret);

int __wrap_clock_gettime(clockid_t id, struct timespec *ret)
{
	(void)id;
	n_clock_reads++;
	*ret = cn_clock_timespec(w.now);
	return 0;
}

/** The ring has one node, so a copy of its own last frame stands for a peer's. The token follows.
 */
static uint32_t late_rx(struct cn_transport *t, struct cn_frame **ret, uint32_t cap)
{
	const uint32_t n = fake_ops.rx(t, ret + 1, cap - 1);

	w.now += delay[CN_STAGE_WAIT];
	fake_push(w.net, frame, frame_len);
	return n + fake_ops.rx(t, ret, 1);
}

static uint32_t slow_tx(struct cn_transport *t, const struct cn_tx *tx, uint32_t n)
{
	if (n != 0 && type_of(tx->frame) == CN_WIRE_MCAST) {
		frame_len = tx->frame->len;
		memcpy(frame, tx->frame->data, frame_len);
	}
	w.now += delay[CN_STAGE_SEND];
	return is_full ? 0 : fake_ops.tx(t, tx, n);
}

static void slow_message(void *env, const struct cn_msg *m)
{
	w.now += delay[CN_STAGE_RECEIVE];
	real_delivery->message(env, m);
}

static void step_after(cn_ns span, uint32_t n_messages)
{
	w.now += span;
	w.n_waiting += n_messages;
	(void)cn_core_step(w.core, w.now);
}

/** A ring whose token comes round in each step. */
static int setup(void **state)
{
	static struct cn_transport_ops transport;
	static struct cn_delivery_ops delivery;

	(void)state;
	memset(delay, 0, sizeof delay);
	world_open(&w, &(struct world_want){0});
	world_form(&w);
	transport = fake_ops;
	transport.tx = slow_tx;
	real_delivery = w.core->conf.delivery;
	delivery = *real_delivery;
	delivery.message = slow_message;
	w.core->conf.transport_ops = &transport;
	w.core->conf.delivery = &delivery;
	w.core->conf.latency = &latency;
	cn_core_begin(w.core);
	for (uint32_t i = 0; i < 5; i++) {
		step_after(0, 1);
	}
	transport.rx = late_rx;
	latency = (struct cn_latency){0};
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	world_close(&w);
	return 0;
}

/** Each stage has one sample, and only this one has taken time. */
static void expect_delay_in(uint32_t delayed)
{
	for (uint32_t i = 0; i < CN_STAGE_N; i++) {
		struct cn_stage_times expected = {0};

		cn_stage_times_add(&expected, i == delayed ? DELAY : 0);
		assert_int_equal(latency.stage[i].sum_ns, expected.sum_ns);
		assert_memory_equal(&latency.stage[i], &expected, sizeof expected);
	}
	latency = (struct cn_latency){0};
}

static void step__late_token_or_slow_transport_or_slow_delivery__only_that_stage(void **state)
{
	(void)state;
	for (uint32_t stage = 0; stage < CN_STAGE_N; stage++) {
		delay[stage] = DELAY;
		step_after(CN_LATENCY_INTERVAL, 1);
		expect_delay_in(stage);
		delay[stage] = 0;
	}
}

static void step__full_transport__only_send(void **state)
{
	(void)state;
	is_full = true;
	step_after(CN_LATENCY_INTERVAL, 1);
	is_full = false;
	step_after(DELAY, 0);
	expect_delay_in(CN_STAGE_SEND);
}

static void step__blocked_delivery__only_receive(void **state)
{
	(void)state;
	w.not_ready = true;
	step_after(CN_LATENCY_INTERVAL, 1);
	w.not_ready = false;
	step_after(DELAY, 0);
	expect_delay_in(CN_STAGE_RECEIVE);
}

static void step__ring_ends_before_sending_and_delivery__no_samples_of_them(void **state)
{
	static const struct cn_stage_times none;

	(void)state;
	is_full = true;
	w.not_ready = true;
	step_after(CN_LATENCY_INTERVAL, 1);
	cn_totem_order_down(w.core->totem, CN_DOWN_ORDER);
	step_after(DELAY, 0);
	assert_false(w.core->stages.sampling);
	assert_memory_equal(&latency.stage[CN_STAGE_SEND], &none, sizeof none);
	assert_memory_equal(&latency.stage[CN_STAGE_RECEIVE], &none, sizeof none);
	w.core->conf.transport_ops = &fake_ops;
	is_full = false;
	w.not_ready = false;
	world_form(&w);
}

/** A step with requests reads the clock once anyway, and the delivery's sample once more. */
static void step__100000_messages_a_second__five_clock_reads_in_each_interval(void **state)
{
	(void)state;
	step_after(CN_LATENCY_INTERVAL, 1);
	n_clock_reads = 0;
	for (uint32_t i = 0; i < 10000; i++) {
		step_after(CN_US(10), 1);
	}
	assert_int_equal(n_clock_reads, 10000 + 100 * (1 + 5));
}

static void times_add__at_and_above_each_bound__inclusive_from_100_ns(void **state)
{
	(void)state;
	assert_int_equal(cn_stage_times_bound(0), 100);
	for (uint32_t i = 0; i + 1 < CN_STAGE_TIMES_BUCKETS; i++) {
		struct cn_stage_times t = {0};

		cn_stage_times_add(&t, cn_stage_times_bound(i));
		cn_stage_times_add(&t, cn_stage_times_bound(i) + 1);
		assert_true(t.count[i] == 1 && t.count[i + 1] == 1);
	}
}

/** An argument selects cases, for tests/perf/test_stage_cost.py. */
int main(int argc, char **argv)
{
#define CASE(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
	const struct CMUnitTest tests[] = {
		CASE(step__late_token_or_slow_transport_or_slow_delivery__only_that_stage),
		CASE(step__full_transport__only_send),
		CASE(step__blocked_delivery__only_receive),
		CASE(step__ring_ends_before_sending_and_delivery__no_samples_of_them),
		CASE(step__100000_messages_a_second__five_clock_reads_in_each_interval),
		cmocka_unit_test(times_add__at_and_above_each_bound__inclusive_from_100_ns),
	};

	cmocka_set_test_filter(argc > 1 ? argv[1] : "*");
	return cmocka_run_group_tests(tests, NULL, NULL);
}
