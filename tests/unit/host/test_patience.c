/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * How long a synchronisation is waited for, in a table of looks: what is seen, when, and what is to
 * be done.
 */
#include "controlplane/host/health/sync_timeout.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after the four that it wants before it */
#include <cmocka.h>

#define LIMIT CN_MS(30000)

static struct cn_patience p;

static int setup(void **state)
{
	(void)state;
	p = (struct cn_patience){.told = false};
	return 0;
}

/** A ring of three; bits of those that are silent, and of those that have announced nothing. */
static enum cn_patience_verdict look(
	uint64_t ring, uint64_t service, uint64_t silent, uint64_t plain, uint64_t ms)
{
	struct cn_sync_wait w = {.ring_seq = ring,
		.service = service,
		.n_members = 3,
		.silent = {silent},
		.plain = {plain}};

	return cn_patience_look(&p, &w, ring, CN_MS(ms), LIMIT);
}

static void look__silent_member__named_once_then_given_up_once(void **state)
{
	(void)state;
	assert_int_equal(look(8, 5, 4, 0, 1000), CN_PATIENCE_NOTHING);
	assert_int_equal(look(8, 5, 4, 0, 2999), CN_PATIENCE_NOTHING);
	assert_int_equal(look(8, 5, 4, 0, 3000), CN_PATIENCE_TELL);
	assert_int_equal(look(8, 5, 4, 0, 30999), CN_PATIENCE_NOTHING);
	assert_int_equal(look(8, 5, 4, 0, 31000), CN_PATIENCE_GIVE_UP);
	assert_int_equal(look(8, 5, 4, 0, 99000), CN_PATIENCE_NOTHING);
	assert_int_equal(look(0, 5, 4, 0, 99001), CN_PATIENCE_ENDED);
	assert_int_equal(look(0, 5, 4, 0, 999000), CN_PATIENCE_NOTHING);
}

static void look__something_happens__time_begins_again(void **state)
{
	(void)state;
	assert_int_equal(look(8, 5, 6, 0, 1000), CN_PATIENCE_NOTHING);
	assert_int_equal(look(8, 5, 6, 0, 3000), CN_PATIENCE_TELL);
	assert_int_equal(look(8, 5, 4, 0, 31000), CN_PATIENCE_ENDED); /* one less */
	assert_int_equal(look(8, 5, 4, 0, 32999), CN_PATIENCE_NOTHING);
	assert_int_equal(look(8, 7, 4, 0, 33000), CN_PATIENCE_NOTHING);  /* next service */
	assert_int_equal(look(12, 7, 4, 0, 35000), CN_PATIENCE_NOTHING); /* next ring */
	assert_int_equal(look(12, 7, 4, 0, 37000), CN_PATIENCE_TELL);
	assert_int_equal(look(12, 7, 4, 0, 65000), CN_PATIENCE_GIVE_UP);
}

static void look__not_all_others_are_coronet__named_only(void **state)
{
	(void)state;
	assert_int_equal(look(8, 5, 4, 2, 0), CN_PATIENCE_NOTHING);
	assert_int_equal(look(8, 5, 4, 2, 2000), CN_PATIENCE_TELL);
	assert_int_equal(look(8, 5, 4, 2, 99000), CN_PATIENCE_NOTHING);
	/* The silent one itself may be anything. */
	assert_int_equal(look(8, 5, 4, 4, 100000), CN_PATIENCE_ENDED);
	assert_int_equal(look(8, 5, 4, 4, 102000), CN_PATIENCE_TELL);
	assert_int_equal(look(8, 5, 4, 4, 130000), CN_PATIENCE_GIVE_UP);
}

static void look__all_are_silent__nobody_is_to_blame(void **state)
{
	(void)state;
	assert_int_equal(look(8, 5, 7, 0, 0), CN_PATIENCE_NOTHING);
	assert_int_equal(look(8, 5, 7, 0, 2000), CN_PATIENCE_TELL);
	assert_int_equal(look(8, 5, 7, 0, 99000), CN_PATIENCE_NOTHING);
}

static void look__no_limit__never_given_up(void **state)
{
	struct cn_sync_wait w = {.ring_seq = 8, .n_members = 2, .silent = {1}};

	(void)state;
	assert_int_equal(cn_patience_look(&p, &w, 8, 0, CN_NEVER), CN_PATIENCE_NOTHING);
	assert_int_equal(cn_patience_look(&p, &w, 8, CN_MS(2000), CN_NEVER), CN_PATIENCE_TELL);
	assert_int_equal(
		cn_patience_look(&p, &w, 8, CN_MS(1ull << 40), CN_NEVER), CN_PATIENCE_NOTHING);
}

static void look__ring_is_being_formed__time_does_not_count(void **state)
{
	struct cn_sync_wait w = {.ring_seq = 8, .n_members = 2, .silent = {1}};

	(void)state;
	assert_int_equal(cn_patience_look(&p, &w, 8, CN_MS(1000), LIMIT), CN_PATIENCE_NOTHING);
	assert_int_equal(cn_patience_look(&p, &w, 8, CN_MS(3000), LIMIT), CN_PATIENCE_TELL);
	/* the members are being agreed on: what the data plane says is of the ring that ended */
	assert_int_equal(cn_patience_look(&p, &w, 0, CN_MS(31000), LIMIT), CN_PATIENCE_ENDED);
	assert_int_equal(cn_patience_look(&p, &w, 0, CN_MS(99000), LIMIT), CN_PATIENCE_NOTHING);
	/* the next ring passes messages, and the data plane has not begun there */
	assert_int_equal(cn_patience_look(&p, &w, 12, CN_MS(200000), LIMIT), CN_PATIENCE_NOTHING);
	w.ring_seq = 12;
	assert_int_equal(cn_patience_look(&p, &w, 12, CN_MS(201000), LIMIT), CN_PATIENCE_NOTHING);
	assert_int_equal(cn_patience_look(&p, &w, 12, CN_MS(203000), LIMIT), CN_PATIENCE_TELL);
	assert_int_equal(cn_patience_look(&p, &w, 12, CN_MS(231000), LIMIT), CN_PATIENCE_GIVE_UP);
}

static void look__own_pause__does_not_count(void **state)
{
	(void)state;
	cn_patience_running(&p, CN_MS(1000));
	assert_int_equal(look(8, 5, 4, 0, 1000), CN_PATIENCE_NOTHING);
	for (uint64_t s = 0; s <= 30; s++) {
		cn_patience_running(&p, CN_SEC(63 + s));
		assert_int_equal(look(8, 5, 4, 0, (63 + s) * 1000) == CN_PATIENCE_GIVE_UP, s == 30);
	}
}

int main(void)
{
#define CASE(f) cmocka_unit_test_setup(f, setup)
	const struct CMUnitTest tests[] = {
		CASE(look__silent_member__named_once_then_given_up_once),
		CASE(look__something_happens__time_begins_again),
		CASE(look__not_all_others_are_coronet__named_only),
		CASE(look__all_are_silent__nobody_is_to_blame),
		CASE(look__no_limit__never_given_up),
		CASE(look__ring_is_being_formed__time_does_not_count),
		CASE(look__own_pause__does_not_count),
	};
#undef CASE

	return cmocka_run_group_tests(tests, NULL, NULL);
}
