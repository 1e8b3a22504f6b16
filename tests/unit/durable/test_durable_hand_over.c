/* SPDX-License-Identifier: BSD-3-Clause */
/* Directed plays of `coronet replica hand-over`. With the arguments MUTANT PLAY it runs one. */
#include "tests/unit/durable/steps.h"

#define assert_sequencer(r, of) assert_int_equal(cn_bed_status(r).base.sequencer, (of)->config.id)

/** Writes once in each of so many milliseconds. */
static void write_alone(struct cn_bed_replica *r, uint32_t ms)
{
	for (uint32_t i = 0; i < ms; i++) {
		write_some(r, 1, 8);
		cn_bed_run(CN_MS(1));
	}
}

/** Sends the request of `coronet replica hand-over` once. @return the last reply's outcome, or 0 */
static uint32_t choose(const struct cn_bed_replica *r)
{
	const struct cn_durable_request request = {
		CN_DURABLE_HAND_OVER, r->config.id, ++bed.n_starts};
	const struct cn_upgrade_reply *reply = &bed.upgrade_replies[r - bed.replicas];
	uint64_t buf[CN_DURABLE_ADMIN_MAX / sizeof(uint64_t)];

	cn_bed_inject(buf, cn_durable_request_encode(&request, buf));
	cn_bed_run(CN_MS(10));
	return reply->nonce == request.nonce ? reply->outcome : 0;
}

static void a_chosen_sequencer_stays_beside_a_writer(void **state)
{
	uint64_t epoch;

	(void)state;
	begin(3);
	assert_sequencer(b, a);
	epoch = cn_bed_status(a).base.epoch;
	assert_int_equal(choose(b), CN_UPGRADE_DONE);
	assert_int_equal(choose(b), CN_UPGRADE_DONE);
	assert_sequencer(a, b);
	assert_int_equal(cn_bed_status(a).base.epoch, epoch + 1);
	/* A writer that has started since has not seen the request. */
	cn_bed_stop(c);
	start(c);
	write_alone(c, 100);
	assert_sequencer(c, b);
}

static void a_choice_ends_with_the_role(void **state)
{
	(void)state;
	begin(3);
	assert_sequencer(b, a);
	assert_int_equal(choose(b), CN_UPGRADE_DONE);
	assert_int_equal(choose(a), CN_UPGRADE_DONE);
	cn_bed_stop(a);
	start(a);
	write_alone(b, 100);
	assert_sequencer(c, b);
	write_alone(c, 300);
	assert_sequencer(b, c);
}

static void a_hand_over_is_refused(void **state)
{
	uint64_t epoch;

	(void)state;
	begin(3);
	assert_sequencer(b, a);
	start(d);
	epoch = cn_bed_status(a).base.epoch;
	assert_int_equal(choose(d), CN_UPGRADE_NO_VOTER);
	c->disk_delay = CN_SEC(5);
	write_alone(a, 10);
	cn_bed_run(CN_SEC(3));
	assert_int_equal(choose(c), CN_UPGRADE_BEHIND);
	/* The command has gone by the time that the replica catches up. */
	c->disk_delay = 0;
	cn_bed_run(CN_SEC(10));
	assert_int_equal(cn_bed_status(a).base.epoch, epoch);
	cn_bed_stop(c);
	assert_int_equal(choose(c), 0);
	c->lacks_datagrams = true;
	start(c);
	assert_int_equal(choose(b), CN_UPGRADE_ORDERED);
	assert_int_equal(cn_bed_status(b).base.sequencer, 0);
	cn_bed_stop(a);
	cn_bed_stop(c);
	cn_bed_run(CN_SEC(1));
	assert_int_equal(choose(b), CN_UPGRADE_NO_MAJORITY);
}

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
		DIRECT(a_chosen_sequencer_stays_beside_a_writer),
		DIRECT(a_choice_ends_with_the_role),
		DIRECT(a_hand_over_is_refused),
	};

	return choose_play(argc, argv) ? cmocka_run_group_tests(tests, NULL, NULL) : 2;
}
