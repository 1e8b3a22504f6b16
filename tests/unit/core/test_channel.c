/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The channel between the planes: order, capacity, what may be refused and what may not, wake-ups.
 */
#include "dataplane/core/channel.h"

#include <poll.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after the four that it wants before it */
#include <cmocka.h>

/** Frames of both pools in these cases. */
#define FRAMES 100u
#define OTHER  20u

static struct cn_channel *ch;

static int setup_with(bool wakeups)
{
	struct cn_channel_conf conf = {
		.size = sizeof conf, .n_frames = FRAMES, .n_other = OTHER, .wakeups = wakeups};

	return cn_channel_open(&conf, &ch);
}

static int setup(void **state)
{
	(void)state;
	return setup_with(true);
}

static int setup_silent(void **state)
{
	(void)state;
	return setup_with(false);
}

static int teardown(void **state)
{
	(void)state;
	cn_channel_close(ch);
	return 0;
}

typedef bool (*put_fn)(struct cn_channel *ch, const struct cn_channel_item *it);
typedef uint32_t (*take_fn)(struct cn_channel *ch, struct cn_channel_item *ret, uint32_t max);

/** One direction: what may be refused in it, what not. */
struct direction {
	put_fn put;
	take_fn take;
	uint16_t may_fail[3];
	uint16_t must_not;
};

static const struct direction directions[] = {
	{cn_channel_command, cn_channel_commands, {CN_CMD_SEND, CN_CMD_SEND_LAST, CN_CMD_OTHER + 1},
		CN_CMD_PUT},
	{cn_channel_event, cn_channel_events, {CN_EVT_FRAME, CN_EVT_OTHER, CN_EVT_OTHER + 1},
		CN_EVT_PUT},
	{cn_channel_event, cn_channel_events, {CN_EVT_FRAME, CN_EVT_OTHER, CN_EVT_OTHER + 1},
		CN_EVT_CALL},
};

static void channel__items_of_both_ways__by_value_and_in_order(void **state)
{
	(void)state;
	for (uint32_t d = 0; d < CN_ARRAY_LEN(directions); d++) {
		struct cn_channel_item got[8];
		for (uint32_t i = 0; i < 5; i++) {
			struct cn_channel_item it = {.kind = directions[d].must_not,
				.grow = {.mem = ch, .bytes = SIZE_MAX - i, .engine = i}};
			assert_true(directions[d].put(ch, &it));
		}
		assert_int_equal(directions[d].take(ch, got, 3), 3);
		assert_int_equal(directions[d].take(ch, got + 3, 5), 2);
		assert_int_equal(directions[d].take(ch, got, 0), 0);
		for (uint32_t i = 0; i < 5; i++) {
			assert_ptr_equal(got[i].grow.mem, ch);
			assert_true(got[i].grow.bytes == SIZE_MAX - i);
			assert_int_equal(got[i].grow.engine, i);
		}
	}
}

static void channel__full_of_what_may_be_refused__the_rest_still_finds_room(void **state)
{
	(void)state;
	for (uint32_t d = 0; d < CN_ARRAY_LEN(directions); d++) {
		for (uint32_t k = 0; k < 3; k++) {
			struct cn_channel_item it = {.kind = directions[d].may_fail[k]};
			uint32_t n = 0;
			while (directions[d].put(ch, &it)) {
				assert_true(++n < 10000);
			}
			/* Each frame may be sent once and come home once. */
			assert_true(n >= FRAMES);
			it.kind = directions[d].must_not;
			for (uint32_t i = 0; i < FRAMES + OTHER / 2; i++) {
				assert_true(directions[d].put(ch, &it));
			}
			for (uint32_t i = 0; i < n + FRAMES + OTHER / 2; i++) {
				assert_int_equal(directions[d].take(ch, &it, 1), 1);
				assert_int_equal(it.kind,
					i < n ? directions[d].may_fail[k] : directions[d].must_not);
			}
			assert_int_equal(directions[d].take(ch, &it, 1), 0);
		}
	}
}

static void channel__more_than_can_be__caught(void **state)
{
	struct cn_channel_item it = {.kind = CN_CMD_PUT};
	static bool taken = true; /* survives the jump */

	(void)state;
	for (uint32_t i = 0; i < 256; i++) {
		assert_true(cn_channel_command(ch, &it));
	}
	expect_assert_failure(taken = cn_channel_command(ch, &it));
	assert_true(taken); /* it did not come back */
}

static bool readable(int fd)
{
	struct pollfd p = {.fd = fd, .events = POLLIN};

	return poll(&p, 1, 0) == 1;
}

static void channel_arm__nothing_there__descriptor_rings_once_something_comes(void **state)
{
	struct cn_channel_item it = {.kind = CN_CMD_PUT};

	(void)state;
	assert_true(cn_channel_command(ch, &it)); /* nobody sleeps: no ring */
	assert_false(readable(cn_channel_command_fd(ch)));
	assert_false(cn_channel_command_arm(ch)); /* something is there: do not sleep */
	cn_channel_command_disarm(ch, true);
	assert_int_equal(cn_channel_commands(ch, &it, 1), 1);
	assert_true(cn_channel_command_arm(ch));
	assert_false(readable(cn_channel_command_fd(ch)));
	assert_true(cn_channel_command(ch, &it));
	assert_true(readable(cn_channel_command_fd(ch)));
	cn_channel_command_disarm(ch, true);
	assert_false(readable(cn_channel_command_fd(ch)));
	assert_int_equal(cn_channel_commands(ch, &it, 1), 1);
}

static void channel_arm__events__the_same(void **state)
{
	struct cn_channel_item it = {.kind = CN_EVT_PUT};

	(void)state;
	assert_true(cn_channel_event_arm(ch));
	assert_true(cn_channel_event(ch, &it));
	assert_true(readable(cn_channel_event_fd(ch)));
	assert_false(readable(cn_channel_command_fd(ch)));
	assert_false(cn_channel_event_arm(ch));
	cn_channel_event_disarm(ch);
	assert_int_equal(cn_channel_events(ch, &it, 1), 1);
}

static void channel_arm__without_wakeups__never_sleeps(void **state)
{
	struct cn_channel_item it = {.kind = CN_EVT_PUT};

	(void)state;
	assert_int_equal(cn_channel_command_fd(ch), -1);
	assert_int_equal(cn_channel_event_fd(ch), -1);
	assert_false(cn_channel_command_arm(ch));
	assert_false(cn_channel_event_arm(ch));
	assert_true(cn_channel_event(ch, &it));
	assert_int_equal(cn_channel_events(ch, &it, 1), 1);
	cn_channel_close(NULL);
}

int main(void)
{
#define CASE(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
	const struct CMUnitTest tests[] = {
		CASE(channel__items_of_both_ways__by_value_and_in_order),
		CASE(channel__full_of_what_may_be_refused__the_rest_still_finds_room),
		CASE(channel__more_than_can_be__caught),
		CASE(channel_arm__nothing_there__descriptor_rings_once_something_comes),
		CASE(channel_arm__events__the_same),
		cmocka_unit_test_setup_teardown(
			channel_arm__without_wakeups__never_sleeps, setup_silent, teardown),
	};
#undef CASE

	return cmocka_run_group_tests(tests, NULL, NULL);
}
