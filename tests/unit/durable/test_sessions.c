/* SPDX-License-Identifier: BSD-3-Clause */
/* The sessions' state alone: the heap of timers, void entries, the limit on all replies, the image.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "ipc-shm/replication/sessions/sessions.h"

static struct cn_sessions all;

static enum cn_sessions_outcome apply(struct cn_service_op op)
{
	const struct {
		struct cn_entry entry;
		struct cn_service_op op;
		struct cn_service_attach attach;
	} e = {{.index = all.state.index + 1,
		       .time_ns = 1000,
		       .kind = CN_ENTRY_SERVICE,
		       .len = sizeof op + (op.kind == CN_OP_ATTACH ? sizeof e.attach : 0)},
		op, {.client = all.state.index}};

	return cn_sessions_apply(&all, &e.entry);
}

/** The sessions 2 and 3. */
static int set_up(void **state)
{
	static const struct coronet_write write;

	(void)state;
	all = CN_SESSIONS_EMPTY;
	all.applying = &write;
	(void)apply((struct cn_service_op){.kind = CN_OP_BEGIN});
	(void)apply((struct cn_service_op){.kind = CN_OP_ATTACH});
	return (int)apply((struct cn_service_op){.kind = CN_OP_ATTACH});
}

static int tear_down(void **state)
{
	(void)state;
	cn_sessions_reset(&all);
	return 0;
}

static void fire__behind_earlier_timers__takes_out_just_its_own(void **state)
{
	struct cn_service_op ops[100];

	(void)state;
	for (uint64_t i = 0; i < 100; i++) {
		assert_int_equal(cn_sessions_wake_at(&all, 500 + i * 37 % 50, 0), CS_OK);
	}
	assert_int_equal(cn_sessions_due_timers(&all, 1000, ops, 100), 100);
	for (uint64_t i = 0; i < 100; i++) {
		assert_int_equal(cn_sessions_wake_at(&all, i * 37 % 100, 0), CS_OK);
		assert_int_equal(apply(ops[i]), CN_OUTCOME_APPLIED);
		assert_int_equal(apply(ops[i]), CN_OUTCOME_STALE);
	}
	assert_int_equal(all.timers.len, 100 * sizeof(struct cn_service_timer));
	assert_int_equal(cn_sessions_due_timers(&all, 1000, ops, 100), 100);
	for (uint64_t i = 0; i < 100; i++) {
		assert_int_equal(ops[i].timer.time_ns, i);
	}
}

static void fire__before_its_time__is_void(void **state)
{
	struct cn_service_op op;

	(void)state;
	all.limits.timers = 1;
	assert_int_equal(cn_sessions_wake_at(&all, 1001, 0), CS_OK);
	assert_int_equal(cn_sessions_wake_at(&all, 1001, 0), CS_ERR_NO_SPACE);
	assert_int_equal(cn_sessions_due_timers(&all, 1001, &op, 1), 1);
	assert_int_equal(apply(op), CN_OUTCOME_STALE);
	assert_int_equal(cn_sessions_next_timer(&all), 1001);
}

/** Equal timers share a chain, and the heap outgrows its index several times. */
static void cancel__among_equal_and_growing_timers__takes_out_just_one(void **state)
{
	static struct cn_service_op ops[3000];
	uint32_t n_pending[500] = {0};
	size_t n;

	(void)state;
	for (uint64_t i = 0; i < CN_ARRAY_LEN(ops); i++) {
		const uint64_t set = i * 37 % 500;
		const uint64_t cancelled = i * i % 499;

		assert_int_equal(cn_sessions_wake_at(&all, 1 + set / 2, set % 2), CS_OK);
		n_pending[set]++;
		assert_int_equal(cn_sessions_cancel_timer(&all, 1 + cancelled / 2, cancelled % 2),
			n_pending[cancelled] != 0 ? CS_OK : CS_ERR_NOT_EXIST);
		n_pending[cancelled] -= n_pending[cancelled] != 0;
	}
	n = cn_sessions_due_timers(&all, 1000, ops, CN_ARRAY_LEN(ops));
	for (uint64_t key = 500; key-- > 0;) {
		for (; n_pending[key] != 0; n_pending[key]--) {
			assert_int_not_equal(n--, 0);
			assert_int_equal(2 * (ops[n].timer.time_ns - 1) + ops[n].timer.tag, key);
		}
	}
	assert_int_equal(n, 0);
}

static void cancel__when_due_or_outside_apply__is_refused(void **state)
{
	(void)state;
	all.limits.timers = 1;
	assert_int_equal(cn_sessions_wake_at(&all, 7, 1), CS_OK);
	all.applying = &(struct coronet_write){.time_ns = 6};
	all.output = 0;
	assert_int_equal(cn_sessions_cancel_timer(&all, 7, 1), CS_OK);
	assert_int_not_equal(all.output, 0);
	assert_int_equal(cn_sessions_wake_at(&all, 7, 1), CS_OK);
	all.applying = &(struct coronet_write){.time_ns = 7};
	assert_int_equal(cn_sessions_cancel_timer(&all, 7, 1), CS_ERR_TIMEOUT);
	all.applying = NULL;
	assert_int_equal(cn_sessions_cancel_timer(&all, 7, 1), CS_ERR_BAD_OPERATION);
	assert_int_equal(cn_sessions_next_timer(&all), 7);
}

static void apply__too_many_void_ranges__forgets_the_oldest(void **state)
{
	(void)state;
	all.limits.void_ranges = 2;
	for (uint64_t i = 0; i < 9; i++) {
		(void)apply((struct cn_service_op){
			.kind = CN_OP_REQUEST, .session = 2, .attachment = 2, .number = 1 + i / 3});
	}
	assert_int_equal(all.state.forgotten, 6);
	for (uint64_t index = 7; index <= 12; index++) {
		assert_int_equal(cn_sessions_is_void(&all, index), index % 3 != 1);
	}
}

static void reply__beyond_the_total__ends_the_session_with_most(void **state)
{
	static const uint8_t data[800];

	(void)state;
	all.limits.all_unread = 1000;
	assert_int_equal(cn_sessions_reply(&all, 3, data, 800), CS_OK);
	assert_int_equal(cn_sessions_reply(&all, 2, data, 200), CS_OK);
	assert_int_equal(cn_sessions_reply(&all, 3, data, 0), CS_ERR_NOT_EXIST);
	assert_int_equal(all.unread_len, 200 + sizeof(struct cn_service_reply));
	all.applying = NULL;
	assert_int_equal(cn_sessions_reply(&all, 2, data, 0), CS_ERR_BAD_OPERATION);
}

static void load__any_byte_flipped_or_missing__fails(void **state)
{
	struct cn_buffer image = {0};
	struct cn_buffer again = {0};

	(void)state;
	assert_int_equal(cn_sessions_reply(&all, 2, "reply", 5), CS_OK);
	assert_int_equal(cn_sessions_wake_at(&all, 1, 2), CS_OK);
	assert_int_equal(apply((struct cn_service_op){.kind = CN_OP_REQUEST}), CN_OUTCOME_STALE);
	assert_true(cn_sessions_save(&all, &image));
	for (size_t i = 0; i < image.len; i++) {
		assert_false(cn_sessions_load(&all, image.data, i));
		image.data[i] ^= 0x10;
		assert_false(cn_sessions_load(&all, image.data, image.len));
		image.data[i] ^= 0x10;
	}
	assert_true(
		cn_sessions_load(&all, image.data, image.len) && cn_sessions_save(&all, &again));
	assert_int_equal(again.len, image.len);
	assert_memory_equal(again.data, image.data, image.len);
	cn_buffer_free(&image);
	cn_buffer_free(&again);
}

#define PLAY(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		PLAY(fire__behind_earlier_timers__takes_out_just_its_own),
		PLAY(fire__before_its_time__is_void),
		PLAY(cancel__among_equal_and_growing_timers__takes_out_just_one),
		PLAY(cancel__when_due_or_outside_apply__is_refused),
		PLAY(apply__too_many_void_ranges__forgets_the_oldest),
		PLAY(reply__beyond_the_total__ends_the_session_with_most),
		PLAY(load__any_byte_flipped_or_missing__fails),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
