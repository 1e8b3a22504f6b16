/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The comparison of replicas does no harm: directed plays with stray bytes in replies, with
 * stored marks that have no cause, and with the switch and the command that end a finding.
 * test_service_fitness.c has what it must still prevent. With the arguments MUTANT PLAY it runs
 * one.
 */
#include "ipc-shm/replication/consensus/parts.h"
#include "tests/unit/durable/fitness_steps.h"

#define BOTH_MARKS (CN_DIFFERS_STATE | CN_DIFFERS_REPLIES)

static void stop_all(void)
{
	for (struct cn_bed_replica *r = a; r <= c; r++) {
		cn_bed_stop(r);
	}
}

/* Stray bytes. */

static void expect_no_finding(struct cn_bed_replica *r)
{
	assert_int_not_equal(cn_bed_status(r).base.reason, CORONET_REASON_DIFFERS);
	assert_int_equal(r->d->log.state.differs, 0);
}

/** Behind a snapshot the first comparisons cover no reply, and find no difference. */
static void padding_bars_nobody(void **state)
{
	(void)state;
	begin_service();
	a->odd_reply = 1;
	b->odd_reply = 2;
	c->odd_reply = 3;
	bed.after_turn = expect_no_finding;
	for (struct cn_bed_replica *slow = a; slow <= c; slow++) {
		assert_works(x);
		cn_bed_serve(COMPARED);
		stop_all();
		slow->disk_delay = CN_MS(200);
		start_all();
		cn_bed_serve(CN_SEC(5));
		slow->disk_delay = 0;
		take_snapshots();
		restart(slow);
	}
	cn_bed_stop(c);
	cn_bed_serve(COMPARED);
	assert_works(x);
}

/** B and C agree at first. Their next reports cross, so neither knows yet that they differ. */
static void agreement_over_other_entries_is_no_evidence(void **state)
{
	(void)state;
	begin_service();
	assert_works(x);
	cn_bed_serve(COMPARED);
	a->odd_reply = 1;
	b->odd_reply = 2;
	bed.after_turn = expect_no_finding;
	a->report_at = b->report_at = c->report_at = CN_NEVER;
	assert_works(x);
	b->report_at = c->report_at = 0;
	cn_bed_serve(COMPARED);
	assert_int_equal(cn_bed_status(a).replies.verdict, CN_REPLIES_UNDECIDED);
}

static void agreement_over_later_entries_clears_nobody(void **state)
{
	(void)state;
	begin_service();
	make_odd(c);
	c->odd_reply = 0;
	take_snapshots();
	restart(a);
	assert_works(x);
	cn_bed_serve(COMPARED);
	assert_reason(c, DIFFERS);
}

/** A and B have the same faulty build, and the removals make them the majority. */
static void outvoted_replicas_outvote_no_other(void **state)
{
	(void)state;
	begin_with_five();
	b->odd_reply = 1;
	make_odd(a);
	for (struct cn_bed_replica *r = d; r <= e; r++) {
		cn_bed_stop(r);
		cn_bed_serve(COMPARED);
		assert_int_equal(request(CN_DURABLE_REMOVE, r->config.id), CN_DURABLE_DONE);
		cn_bed_serve(COMPARED);
	}
	assert_works(x);
	cn_bed_serve(COMPARED);
	expect_no_finding(c);
}

static void sole_voter_outvotes_no_joiner(void **state)
{
	(void)state;
	cn_bed_service_open(1);
	cn_bed_create(a, 1);
	start(a);
	cn_bed_serve(COMPARED);
	b->odd_reply = 1;
	restart(b);
	connect_to(x, a, CONFIG(.name = "x"));
	assert_works(x);
	cn_bed_serve(COMPARED);
	assert_int_equal(request(CN_DURABLE_ADD, 2), CN_DURABLE_DONE);
	cn_bed_serve(COMPARED);
	assert_reason(b, NONE);
}

/** A's disk is slower than B's, so their reports never end at the same index. */
static void odd_replica_is_found_under_load(void **state)
{
	(void)state;
	begin_service();
	cn_bed_serve(COMPARED);
	a->disk_delay = CN_MS(23);
	for (uint32_t i = 0; i < 900 && cn_durable_is_fit(c->d, CN_DUTY_SERVE); i++) {
		c->odd_reply = i >= 100;
		write_some(b, 1, sizeof(struct cn_bed_request));
		cn_bed_serve(CN_MS(2));
	}
	assert_reason(c, DIFFERS);
}

/* Directories that are marked without a cause. */

static void mark(struct cn_bed_replica *r, uint64_t differs)
{
	struct cn_store_request request = {.op = CN_STORE_STATE};
	struct cn_store_found found;

	request.state = r->d->log.stored;
	request.state.differs = differs;
	r->config.state_index = r->config.own_state ? r->d->apply.point.index : 0;
	cn_bed_stop(r);
	cn_bed_offline(r, &found, &request);
}

static void expect_state_is_trusted(const struct cn_bed_replica *r)
{
	assert_reason(r, NONE);
	assert_false(r->d->log.stored.differs & CN_DIFFERS_STATE);
}

static void marked_majority_serves_by_itself(void **state)
{
	(void)state;
	begin_service();
	a->odd_reply = 1;
	b->odd_reply = 2;
	take_snapshots();
	mark(a, BOTH_MARKS);
	mark(b, BOTH_MARKS);
	cn_bed_stop(c);
	start(a);
	restart(b);
	cn_bed_serve(CN_SEC(6));
	assert_works(x);
	cn_bed_serve(COMPARED);
	expect_state_is_trusted(a);
	expect_state_is_trusted(b);
}

/** B and C elect before the slow disk of A has let it answer. */
static void marked_majority_waits_for_a_sound_voter(void **state)
{
	(void)state;
	begin_service();
	take_snapshots();
	mark(b, CN_DIFFERS_STATE);
	mark(c, CN_DIFFERS_STATE);
	cn_bed_serve(COMPARED);
	a->disk_delay = CN_MS(300);
	cn_bed_start(b);
	cn_bed_start(c);
	cn_bed_serve(CN_SEC(30));
	assert_int_equal(cn_bed_status(b).counters.snapshots_fetched, 1);
	assert_int_equal(cn_bed_status(c).counters.snapshots_fetched, 1);
}

static void marked_majority_keeps_its_own_states(void **state)
{
	(void)state;
	cn_bed_open(3);
	a->config.own_state = b->config.own_state = c->config.own_state = true;
	start(a);
	start(b);
	start(c);
	cn_bed_run(CN_SEC(1));
	write_some(a, 3, 8);
	mark(a, CN_DIFFERS_STATE);
	mark(b, CN_DIFFERS_STATE);
	cn_bed_stop(c);
	start(a);
	start(b);
	cn_bed_run(CN_SEC(5));
	expect_state_is_trusted(a);
	expect_state_is_trusted(b);
	write_some(a, 1, 8);
	assert_int_equal(a->n_applied, 4);
	assert_int_equal(b->n_applied, 4);
}

/** Its own state is ahead of its log, so it needs that state before it can hold an election. */
static void recovered_replica_uses_its_marked_state(void **state)
{
	(void)state;
	cn_bed_open(3);
	a->config.own_state = true;
	start(a);
	start(b);
	start(c);
	cn_bed_run(CN_SEC(1));
	write_some(a, 3, 8);
	mark(a, CN_DIFFERS_STATE);
	stop_all();
	cn_bed_recover(a, UINT32_MAX);
	a->config.state_index += 5;
	start(a);
	cn_bed_run(CN_SEC(5));
	expect_state_is_trusted(a);
}

static void marks_on_all_replicas_end_when_they_agree(void **state)
{
	(void)state;
	begin_service();
	take_snapshots();
	for (struct cn_bed_replica *r = a; r <= c; r++) {
		mark(r, BOTH_MARKS);
	}
	start_all();
	cn_bed_serve(CN_SEC(6));
	assert_works(x);
	cn_bed_serve(2 * COMPARED);
	for (struct cn_bed_replica *r = a; r <= c; r++) {
		assert_int_equal(r->d->log.stored.differs, 0);
	}
	make_odd(c);
}

static void check_bars_beside_old_marks(void **state)
{
	(void)state;
	begin_service();
	a->odd_reply = 1;
	b->odd_reply = 2;
	assert_works(x);
	mark(a, CN_DIFFERS_REPLIES);
	mark(b, CN_DIFFERS_REPLIES);
	start(a);
	restart(b);
	tell(c, CN_DIFFERENCE_ODD);
	assert_reason(a, NONE);
	assert_reason(b, NONE);
	assert_reason(c, DIFFERS);
}

/* Findings against a majority. */

/** B is barred for its replies, until a check of a part that B has right finds C to differ. */
static void find_b_and_c(void)
{
	begin_service();
	make_odd(b);
	take_snapshots();
	tell(c, CN_DIFFERENCE_ODD);
	cn_bed_serve(COMPARED);
	assert_reason(b, NONE);
	assert_reason(c, DIFFERS);
}

static void unbarred_replica_fires_timers_only_without_a_sound_one(void **state)
{
	(void)state;
	find_b_and_c();
	assert_false(cn_durable_standing(b->d).vouches);
	a->hangs = true;
	cn_bed_serve(CN_SEC(20));
	assert_true(cn_durable_standing(b->d).vouches);
}

static void unbarred_replica_gives_no_state_beside_a_sound_one(void **state)
{
	(void)state;
	find_b_and_c();
	a->refuses_snapshots = true;
	restart(c);
	cn_bed_serve(CN_SEC(10));
	a->refuses_snapshots = false;
	cn_bed_serve(CN_SEC(20));
	assert_int_equal(cn_bed_status(a).counters.snapshots_sent, 1);
	assert_int_equal(cn_bed_status(b).counters.snapshots_sent, 0);
}

static void unbarred_replica_replaces_its_state_beside_a_sound_one(void **state)
{
	(void)state;
	find_b_and_c();
	b->odd_reply = 0;
	restart(b);
	assert_int_equal(cn_bed_status(b).counters.snapshots_fetched, 1);
	assert_int_equal(cn_bed_status(a).counters.snapshots_sent, 1);
}

/* The switch. */

static void replies_need_not_be_compared(void **state)
{
	(void)state;
	begin_service();
	make_odd(c);
	c->config.no_reply_comparison = true;
	cn_bed_stop(c);
	start(c);
	cn_bed_serve(CN_SEC(1));
	assert_true(cn_durable_is_fit(c->d, CN_DUTY_VOUCH));
	assert_works(x);
	restart(a);
	assert_true(cn_durable_is_fit(a->d, CN_DUTY_VOUCH));
	assert_int_equal(cn_bed_status(a).replies.verdict, CN_REPLIES_AGREE);
	assert_reason(c, NONE);
	assert_int_equal(c->d->log.stored.differs, 0);
}

/* `coronet replica trust`. */

/** @return the request's nonce */
static uint64_t request_trust(const struct cn_bed_replica *r)
{
	const struct cn_durable_request request = {CN_DURABLE_TRUST, r->config.id, ++bed.n_starts};
	uint64_t buf[CN_DURABLE_ADMIN_MAX / sizeof(uint64_t)];

	cn_bed_inject(buf, cn_durable_request_encode(&request, buf));
	cn_bed_serve(COMPARED);
	return request.nonce;
}

static void trust(const struct cn_bed_replica *r)
{
	const uint64_t nonce = request_trust(r);

	assert_int_equal(bed.upgrade_replies[r - bed.replicas].nonce, nonce);
	assert_int_equal(bed.upgrade_replies[r - bed.replicas].outcome, CN_UPGRADE_DONE);
	assert_int_equal(r->d->log.stored.differs, 0);
}

static void trust_lasts_until_the_next_difference(void **state)
{
	(void)state;
	begin_service();
	make_odd(c);
	c->odd_reply = 0;
	take_snapshots();
	trust(b);
	assert_reason(c, DIFFERS);
	trust(c);
	assert_works(x);
	cn_bed_serve(COMPARED);
	assert_reason(c, NONE);
	make_odd(c);
}

static void trust_ends_a_checks_finding_at_the_peers(void **state)
{
	(void)state;
	begin_service();
	take_snapshots();
	tell(c, CN_DIFFERENCE_ODD);
	trust(c);
	restart(c);
	assert_reason(c, NONE);
	assert_int_equal(cn_bed_status(c).counters.snapshots_fetched, 0);
}

static void trust_that_is_not_answered_changes_nothing(void **state)
{
	(void)state;
	begin_service();
	tell(c, CN_DIFFERENCE_ODD);
	c->hangs = true;
	(void)request_trust(c);
	cn_bed_stop(c);
	c->hangs = false;
	(void)request_trust(c);
	restart(c);
	assert_reason(c, DIFFERS);
}

/** A is emptied and B is gone, so C has the only state. */
static void trust_frees_the_last_state(void **state)
{
	(void)state;
	begin_service();
	make_odd(c);
	take_snapshots();
	cn_bed_stop(b);
	wipe(a);
	restart(c);
	restart(a);
	assert_true(cn_bed_status(c).doubts & CN_DOUBT_REPLACING);
	trust(c);
	assert_int_equal(c->d->apply.phase, CN_STATE_WHOLE);
}

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
		PLAY(padding_bars_nobody),
		PLAY(agreement_over_other_entries_is_no_evidence),
		PLAY(agreement_over_later_entries_clears_nobody),
		PLAY(outvoted_replicas_outvote_no_other),
		PLAY(sole_voter_outvotes_no_joiner),
		PLAY(odd_replica_is_found_under_load),
		PLAY(marked_majority_serves_by_itself),
		PLAY(marked_majority_waits_for_a_sound_voter),
		TEST(marked_majority_keeps_its_own_states),
		TEST(recovered_replica_uses_its_marked_state),
		PLAY(marks_on_all_replicas_end_when_they_agree),
		PLAY(check_bars_beside_old_marks),
		PLAY(unbarred_replica_fires_timers_only_without_a_sound_one),
		PLAY(unbarred_replica_gives_no_state_beside_a_sound_one),
		PLAY(unbarred_replica_replaces_its_state_beside_a_sound_one),
		PLAY(replies_need_not_be_compared),
		PLAY(trust_lasts_until_the_next_difference),
		PLAY(trust_ends_a_checks_finding_at_the_peers),
		PLAY(trust_that_is_not_answered_changes_nothing),
		PLAY(trust_frees_the_last_state),
	};

	return choose_play(argc, argv) ? cmocka_run_group_tests(tests, NULL, NULL) : 2;
}
