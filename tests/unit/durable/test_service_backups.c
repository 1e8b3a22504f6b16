/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Directed plays of what a mirror is told about replicas that differ. With the arguments MUTANT
 * PLAY it runs one.
 */
#include "tests/unit/durable/restart_steps.h"
#include "tests/unit/durable/service_steps.h"

#define COMPARED CN_SEC(6)

/** @param last as for cn_service_client_mirror() */
static const struct cn_service_follower *mirror(struct cn_bed_client *client,
	const struct cn_bed_replica *r, const struct cn_log_point *last)
{
	connect_to(client, r, CONFIG(.read_only = true));
	cn_service_client_mirror(of(client), last);
	cn_bed_serve(CN_SEC(1));
	assert_int_equal(of(client)->follower.mode, CN_FOLLOWER_ENTRIES);
	return &of(client)->follower;
}

/** Y runs meanwhile. Z comes once C has been repaired, and all replicas have restarted. */
static void a_mirror_learns_that_a_replica_has_differed(void **state)
{
	const struct cn_service_follower *running;
	uint64_t index;

	(void)state;
	begin_service();
	cn_bed_serve(COMPARED);
	running = mirror(y, b, NULL);
	index = running->last.index;
	assert_int_equal(running->differed_at, 0);
	c->odd_reply = 1;
	assert_works(x);
	cn_bed_serve(COMPARED);
	assert_reason(c, DIFFERS);
	assert_true(running->differed_at >= index && running->differed_before_snapshot == 0);
	c->odd_reply = 0;
	wipe(c);
	restart(a);
	restart(b);
	start(c);
	cn_bed_serve(COMPARED);
	assert_true(mirror(z, c, &running->last)->differed_at >= index);
}

static void restarts_cost_a_mirror_no_snapshot(void **state)
{
	(void)state;
	begin_service();
	for (struct cn_bed_replica *r = a; r <= c; r++) {
		wipe(r);
		start(r);
		cn_bed_serve(COMPARED);
		assert_works(x);
	}
	assert_int_equal(mirror(y, b, NULL)->differed_at, 0);
}

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
		PLAY(a_mirror_learns_that_a_replica_has_differed),
		PLAY(restarts_cost_a_mirror_no_snapshot),
	};

	return choose_play(argc, argv) ? cmocka_run_group_tests(tests, NULL, NULL) : 2;
}
