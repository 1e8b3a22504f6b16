/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A replica in doubt does no harm: directed plays with other rules, failed checks, failing
 * handshakes and second processes. With the arguments MUTANT PLAY it runs one.
 */
#include "ipc-shm/replication/consensus/parts.h"
#include "tests/unit/durable/fitness_steps.h"

static bool is_ready_for_balancer(const struct cn_bed_replica *r)
{
	return cn_server_probe(bed.ports[r - bed.replicas].server);
}

static void make_sequencer(struct cn_bed_replica *r)
{
	for (uint32_t i = 0; i < 100 && !cn_durable_sequences(r->d); i++) {
		write_some(r, 1, 8);
		cn_bed_serve(CN_MS(10));
	}
	assert_true(cn_durable_sequences(r->d));
}

/* Timers. */

/** C's replay has other timers, so the entries of those that have fired remove none of them. */
static void replay_fires_no_timer(void **state)
{
	(void)state;
	begin_service();
	submit(x, REQUEST(.delay = CN_MS(10)));
	cn_bed_serve(COMPARED);
	assert_int_equal(APPLIED(a, TIMER), 1);
	c->odd_timer = 1;
	bed.loses_reports = true;
	restart(c);
	bed.loses_reports = false;
	cn_bed_serve(CN_SEC(10));
	assert_reason(c, DIFFERS);
	assert_int_equal(APPLIED(a, TIMER), 1);
	c->odd_timer = 0;
	restart(c);
	assert_reason(c, NONE);
	assert_int_equal(APPLIED(a, TIMER), 1);
}

static void timers_fire_if_no_comparison_comes(void **state)
{
	(void)state;
	begin_service();
	submit(x, REQUEST(.delay = CN_MS(500)));
	cn_bed_serve(MOMENT);
	bed.loses_reports = true;
	for (struct cn_bed_replica *r = a; r <= c; r++) {
		cn_bed_stop(r);
	}
	start_all();
	cn_bed_serve(CN_SEC(5));
	assert_int_equal(APPLIED(a, TIMER), 1);
}

/* Clients. */

static void odd_replica_only_votes(void **state)
{
	(void)state;
	begin_service();
	connect_to(y, c, CONFIG(.name = "y"));
	make_odd(c);
	assert_reason(c, DIFFERS);
	assert_int_equal(cn_durable_write(c->d, "", 0, NULL), CS_ERR_TRY_AGAIN);
	assert_false(is_ready_for_balancer(c));
	assert_int_equal(report(c).clients, 0);
	assert_works(y);
	cn_bed_stop(b);
	cn_bed_serve(COMPARED);
	assert_true(cn_bed_status(c).is_copy);
	assert_works(x);
}

static void nothing_is_blocked_without_a_majority(void **state)
{
	(void)state;
	begin_service();
	make_odd(c);
	b->odd_reply = 2;
	assert_works(x);
	cn_bed_serve(2 * COMPARED);
	for (struct cn_bed_replica *r = a; r <= c; r++) {
		assert_reason(r, NONE);
	}
}

static void others_end_the_odd_replicas_sessions(void **state)
{
	(void)state;
	begin_service();
	connect_to(y, c, CONFIG(.name = "y", .session_timeout_ms = 6000));
	y->polls = false;
	make_odd(c);
	cn_bed_serve(CN_SEC(10));
	assert_int_equal(report(a).sessions, 1);
}

static void failing_handshakes_turn_the_balancer_away(void **state)
{
	(void)state;
	begin_service();
	cn_durable_note_handshakes(a->d, CN_HANDSHAKES_NONE, 0);
	cn_durable_note_handshakes(b->d, CN_HANDSHAKES_SOME, 0);
	cn_bed_serve(MOMENT);
	assert_false(is_ready_for_balancer(a) || is_ready_for_balancer(b));
	assert_works(x);
	cn_durable_note_handshakes(c->d, CN_HANDSHAKES_SOME, 0);
	cn_bed_serve(MOMENT);
	assert_true(!is_ready_for_balancer(a) && is_ready_for_balancer(b));
}

/* The sequencer. */

static void odd_sequencer_resigns(void **state)
{
	(void)state;
	begin_service();
	make_sequencer(c);
	make_odd(c);
	assert_false(cn_durable_sequences(c->d));
	assert_works(x);
}

/** The first answers are those of B, which is passed over, and of C. */
static void odd_replica_is_not_chosen(void **state)
{
	uint64_t epoch;

	(void)state;
	begin_service();
	make_odd(c);
	make_sequencer(b);
	epoch = a->d->election.epoch;
	a->disk_delay = CN_MS(5);
	cn_direct_depose(b->d, CN_ELECT_TIMEOUT);
	cn_bed_serve(COMPARED);
	assert_true(cn_durable_sequences(a->d));
	assert_int_equal(a->d->election.epoch, epoch + 1);
}

/** A is the only fit replica that is left, and C answers first. */
static void odd_replica_is_not_chosen_in_a_new_ring(void **state)
{
	uint64_t epoch;

	(void)state;
	begin_service();
	make_odd(c);
	make_sequencer(b);
	epoch = a->d->election.epoch;
	a->disk_delay = CN_MS(5);
	cn_durable_transitional(a->d);
	cn_durable_transitional(c->d);
	cn_bed_stop(b);
	cn_durable_regular(a->d);
	cn_durable_regular(c->d);
	cn_bed_serve(COMPARED);
	assert_true(cn_durable_sequences(a->d));
	assert_int_equal(a->d->election.epoch, epoch + 1);
}

/** Otherwise every timer would wait for a stand-in. */
static void first_fit_voter_leads_an_ordered_epoch(void **state)
{
	(void)state;
	begin_service();
	assert_true(cn_durable_standing(a->d).leads);
	make_odd(a);
	assert_true(cn_durable_standing(b->d).leads && !cn_durable_standing(c->d).leads);
}

static void two_odd_replicas_take_no_turns(void **state)
{
	uint64_t epoch;

	(void)state;
	begin_with_five();
	make_sequencer(a);
	b->odd_reply = 1;
	make_odd(a);
	epoch = c->d->election.epoch;
	cn_bed_serve(CN_SEC(5));
	assert_int_equal(c->d->election.epoch, epoch);
	assert_true(cn_bed_status(c).base.sequencer > 2);
}

/* Its state. */

static void restart_of_the_peers_acquits_nobody(void **state)
{
	(void)state;
	begin_service();
	make_odd(c);
	c->odd_reply = 0;
	take_snapshots();
	restart(a);
	restart(b);
	cn_bed_serve(CN_SEC(6));
	assert_reason(c, DIFFERS);
}

static void restart_beside_a_second_odd_replica_acquits_nobody(void **state)
{
	(void)state;
	begin_with_five();
	b->odd_reply = 2;
	make_odd(a);
	a->odd_reply = b->odd_reply = 0;
	write_some(c, 40, 4000);
	cn_bed_serve(COMPARED);
	restart(e);
	cn_bed_serve(CN_SEC(6));
	assert_reason(a, DIFFERS);
	assert_reason(b, DIFFERS);
}

/** C's replay meets only A's sums, which by themselves would decide nothing. */
static void own_restart_without_a_majority_acquits_nobody(void **state)
{
	(void)state;
	begin_service();
	make_odd(c);
	cn_bed_stop(b);
	restart(c);
	assert_reason(c, DIFFERS);
	assert_works(x);
	c->odd_reply = 0;
	restart(c);
	assert_reason(c, NONE);
	assert_int_equal(c->d->log.stored.differs, 0);
}

/** A and B have the same other rules, and compare them before C has replayed its log. */
static void two_that_were_outvoted_do_not_acquit_each_other(void **state)
{
	(void)state;
	begin_with_five();
	b->odd_reply = 1;
	make_odd(a);
	for (struct cn_bed_replica *r = a; r <= e; r++) {
		cn_bed_stop(r);
	}
	c->disk_delay = CN_MS(50);
	start_all();
	cn_bed_serve(CN_SEC(10));
	c->disk_delay = 0;
	assert_reason(a, DIFFERS);
	assert_reason(b, DIFFERS);
	assert_works(x);
	a->odd_reply = b->odd_reply = 0;
	restart(a);
	restart(b);
	assert_reason(a, NONE);
	assert_reason(b, NONE);
}

/** Two against two is no majority. */
static void second_of_four_with_the_same_rules_acquits(void **state)
{
	(void)state;
	cn_bed_service_open(4);
	start(d);
	start_all();
	connect_to(x, a, CONFIG(.name = "x"));
	make_odd(c);
	d->odd_reply = 1;
	restart(d);
	assert_reason(c, NONE);
}

static void remove_b(void)
{
	cn_bed_stop(b);
	cn_bed_serve(COMPARED);
	assert_int_equal(request(CN_DURABLE_REMOVE, 2), CN_DURABLE_DONE);
	assert_works(x);
	cn_bed_serve(COMPARED);
}

static void removal_of_a_peer_acquits_nobody(void **state)
{
	(void)state;
	begin_service();
	make_odd(c);
	remove_b();
	assert_reason(c, DIFFERS);
}

/** B, which is emptied, has only C to ask while A's program refuses. */
static void fill_beside_odd_replica(void)
{
	begin_service();
	make_odd(c);
	take_snapshots();
	a->refuses_snapshots = true;
	c->n_snapshots = 0;
	wipe(b);
}

static void odd_replica_gives_no_snapshot(void **state)
{
	(void)state;
	fill_beside_odd_replica();
	bed.loses_reports = true; /* B does not know */
	restart(b);
	assert_int_equal(cn_bed_status(b).counters.snapshots_fetched + c->n_snapshots, 0);
	a->refuses_snapshots = false;
	cn_bed_serve(CN_SEC(20));
	assert_int_equal(cn_bed_status(a).counters.snapshots_sent, 1);
}

static void odd_replica_is_not_asked(void **state)
{
	(void)state;
	fill_beside_odd_replica();
	restart(b);
	cn_bed_serve(CN_SEC(10));
	assert_true(b->d->receiver.n_attempts > 2);
	assert_int_equal(cn_durable_peer(c->d, b->d->host.incarnation)->pull.transfer, 0);
}

static void backup_waits_for_the_comparison(void **state)
{
	(void)state;
	begin_service();
	assert_works(x);
	c->odd_reply = 1;
	bed.loses_reports = true;
	restart(c);
	connect_to(y, c, CONFIG(.read_only = true));
	cn_service_client_mirror(of(y), NULL);
	cn_bed_serve(CN_SEC(1));
	assert_int_equal(of(y)->follower.mode, CN_FOLLOWER_ENTRIES);
	assert_int_equal(c->n_snapshots, 0);
}

/** The snapshot is taken before the verdict, and the start behind it would replay nothing odd. */
static void odd_snapshot_is_replaced_at_the_start(void **state)
{
	(void)state;
	begin_service();
	bed.loses_reports = true;
	c->odd_reply = 1;
	assert_works(x);
	take_snapshots();
	bed.loses_reports = false;
	c->refuses_snapshots = true;
	cn_bed_serve(COMPARED);
	c->odd_reply = 0;
	restart(c);
	assert_int_equal(cn_bed_status(c).counters.snapshots_fetched, 1);
	assert_reason(c, NONE);
	assert_int_equal(cn_bed_status(c).replies.verdict, CN_REPLIES_UNCOMPARED);
}

static void snapshot_from_before_the_odd_run_is_kept(void **state)
{
	(void)state;
	begin_service();
	take_snapshots();
	restart(c);
	make_odd(c);
	c->odd_reply = 0;
	restart(c);
	assert_int_equal(cn_bed_status(c).counters.snapshots_fetched, 0);
	assert_reason(c, NONE);
}

static void sole_voter_takes_its_odd_snapshot(void **state)
{
	(void)state;
	begin_service();
	make_odd(c);
	take_snapshots();
	for (struct cn_bed_replica *r = a; r <= c; r++) {
		cn_bed_stop(r);
	}
	cn_bed_recover(c, UINT32_MAX);
	restart(c);
	assert_reason(c, NONE);
	assert_false(c->d->log.stored.differs);
}

/* Checks. */

static void check_bars_only_a_minority(void **state)
{
	(void)state;
	begin_service();
	tell(c, CN_DIFFERENCE_ODD);
	assert_reason(c, DIFFERS);
	tell(b, CN_DIFFERENCE_ODD);
	assert_reason(b, NONE);
	assert_reason(c, NONE);
	tell(c, CN_DIFFERENCE_NONE);
	assert_reason(b, DIFFERS);
}

static void only_equality_ends_a_checks_verdict(void **state)
{
	(void)state;
	begin_service();
	tell(c, CN_DIFFERENCE_ODD);
	tell(a, CN_DIFFERENCE_UNDECIDED);
	tell(c, CN_DIFFERENCE_UNDECIDED);
	assert_reason(c, DIFFERS);
	remove_b();
	assert_reason(c, DIFFERS);
	assert_reason(a, NONE);
}

/** A has missed C's acquittal, and hears from B of a later check that was undecided. */
static void repetition_renews_no_verdict(void **state)
{
	const struct cn_durable_verdict *kept;
	struct cn_durable_verdict later;

	(void)state;
	begin_service();
	tell(c, CN_DIFFERENCE_ODD);
	kept = a->d->digests.verdicts;
	later = (struct cn_durable_verdict){kept->epoch + 2, kept->id, CN_DIFFERENCE_UNDECIDED};
	cn_durable_on_verdicts(a->d,
		&(struct cn_durable_msg){.header = cn_durable_header(b->d, CN_DURABLE_VERDICTS),
			.data = (const uint8_t *)&later,
			.len = sizeof later});
	assert_true(kept->epoch < later.epoch);
}

/** No report arrives, so only the check tells the peers. */
static void check_alone_frees_the_odd_replicas_sessions(void **state)
{
	(void)state;
	cn_bed_service_open(3);
	bed.loses_reports = true;
	start_all();
	connect_to(y, c, CONFIG(.name = "y", .session_timeout_ms = 6000));
	assert_int_equal(report(a).sessions, 1);
	y->polls = false;
	tell(c, CN_DIFFERENCE_ODD);
	cn_bed_serve(CN_SEC(10));
	assert_int_equal(report(a).sessions, 0);
}

static void odd_own_state_is_replaced_at_the_start(void **state)
{
	(void)state;
	cn_bed_service_open(3);
	c->config.own_state = true;
	start_all();
	write_some(a, 3, 8);
	tell(c, CN_DIFFERENCE_ODD);
	c->config.state_index = c->d->apply.point.index;
	restart(c);
	assert_int_equal(cn_bed_status(c).counters.snapshots_fetched, 1);
	tell(c, CN_DIFFERENCE_NONE);
	assert_reason(c, NONE);
	assert_false(c->d->log.stored.differs);
}

/* A second process with the id of B, which stalls. */

static void start_twin_beside_stalled_voter(void)
{
	b->hangs = true;
	d->config.id = 2;
	start(d);
	cn_bed_serve(CN_SEC(3));
	write_some(a, 5, 8);
}

static void expect_twin_to_end(void)
{
	assert_true(cn_bed_status(d).awaits_twin);
	assert_reason(d, ELECTION);
	b->hangs = false;
	restart(c);
	assert_reason(d, IN_USE);
	cn_bed_stop(d);
	cn_bed_serve(COMPARED);
	assert_reason(b, NONE);
}

static void empty_twin_never_outranks_the_voter(void **state)
{
	(void)state;
	begin_service();
	start_twin_beside_stalled_voter();
	expect_twin_to_end();
}

static void copied_twin_never_outranks_the_voter(void **state)
{
	(void)state;
	begin_service();
	cn_bed_stop(b);
	cn_bed_restore(d, cn_bed_back_up(b));
	restart(b);
	start_twin_beside_stalled_voter();
	expect_twin_to_end();
}

static void twin_goes_on_once_the_other_has_gone(void **state)
{
	(void)state;
	begin_service();
	start_twin_beside_stalled_voter();
	cn_bed_stop(b);
	cn_bed_serve(COMPARED);
	assert_reason(d, NONE);
}

/* Slow snapshots. */

static uint32_t make_snapshots_slow(cn_ns cost)
{
	for (struct cn_bed_replica *r = a; r <= c; r++) {
		r->snapshot_cost = cost;
	}
	return a->n_snapshots + b->n_snapshots + c->n_snapshots;
}

static void mirror_slowly(cn_ns cost)
{
	begin_service();
	cn_bed_serve(COMPARED);
	(void)make_snapshots_slow(cost);
	connect_to(y, b, CONFIG(.read_only = true, .session_timeout_ms = 10000));
	cn_service_client_mirror(of(y), NULL);
	cn_bed_serve(CN_SEC(60));
	assert_int_equal(of(y)->follower.mode, CN_FOLLOWER_ENTRIES);
}

static void mirror_waits_for_a_slow_snapshot(void **state)
{
	(void)state;
	mirror_slowly(CN_MS(3500));
	assert_int_equal(make_snapshots_slow(0), 1);
}

static void mirror_waits_longer_each_time(void **state)
{
	(void)state;
	mirror_slowly(CN_SEC(12));
	assert_in_range(make_snapshots_slow(0), 1, 3);
}

static void peer_waits_longer_each_time(void **state)
{
	(void)state;
	begin_service();
	take_snapshots();
	(void)make_snapshots_slow(CN_SEC(15));
	a->n_copies = b->n_copies = c->n_copies = 100; /* more than a first request allows */
	d->config.timeout_ms = 4000;
	start(d);
	cn_bed_serve(CN_SEC(120));
	assert_reason(d, NOT_ADDED);
}

/* A follower that has every write. */

static struct cn_log_point last_write;

/** D gets its snapshot behind an election, and so has none of the entries since the last write. */
static void fill_behind_an_election(void)
{
	begin_service();
	take_snapshots();
	write_some(a, 1, 8);
	last_write = a->d->apply.point;
	restart(d);
	assert_int_equal(request(CN_DURABLE_ADD, 4), CN_DURABLE_DONE);
	assert_true(d->d->log.first > last_write.index + 1);
	connect_to(y, d, CONFIG(.read_only = true));
}

static bool follows_at_d(uint64_t index, uint64_t chain)
{
	assert_int_equal(chain != 0 ? cn_service_client_follow_after(of(y), index, chain)
				    : cn_service_client_follow(of(y), index + 1),
		CS_OK);
	cn_bed_serve(MOMENT);
	return report(d).followers == 1;
}

static void follower_skips_entries_that_are_no_writes(void **state)
{
	(void)state;
	fill_behind_an_election();
	assert_true(follows_at_d(last_write.index, last_write.chain));
	write_some(a, 2, 8);
	cn_bed_serve(MOMENT);
	assert_int_equal(y->n_writes, 2);
	connect_to(y, d, CONFIG(.read_only = true));
	cn_bed_serve(MOMENT);
	assert_true(follows_at_d(last_write.index, 0));
	assert_int_equal(y->n_writes, 2);
}

/** The follower's last entry is an election's, and D's snapshot names the last write. */
static void running_follower_skips_too(void **state)
{
	(void)state;
	begin_service();
	take_snapshots();
	connect_to(y, a, CONFIG(.read_only = true));
	assert_int_equal(cn_service_client_follow(of(y), CORONET_FOLLOW_NEW), CS_OK);
	write_some(a, 1, 8);
	restart(b);
	assert_int_equal(y->n_writes, 1);
	y->polls = false;
	restart(d);
	assert_int_equal(request(CN_DURABLE_ADD, 4), CN_DURABLE_DONE);
	assert_int_equal(
		cn_durable_export_start(d->d, of(y)->follower.next, of(y)->follower.write_chain),
		d->d->log.snapshot.point.index + 1);
	assert_int_not_equal(of(y)->follower.write_chain, of(y)->follower.last.chain);
}

static void follower_skips_no_write_and_no_history(void **state)
{
	(void)state;
	fill_behind_an_election();
	assert_false(follows_at_d(last_write.index, last_write.chain + 1));
	connect_to(y, d, CONFIG(.read_only = true));
	assert_false(follows_at_d(last_write.index - 1, 0));
}

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
		PLAY(replay_fires_no_timer),
		PLAY(timers_fire_if_no_comparison_comes),
		PLAY(odd_replica_only_votes),
		PLAY(nothing_is_blocked_without_a_majority),
		PLAY(others_end_the_odd_replicas_sessions),
		PLAY(failing_handshakes_turn_the_balancer_away),
		DIRECT_PLAY(odd_sequencer_resigns),
		DIRECT_PLAY(odd_replica_is_not_chosen),
		DIRECT_PLAY(odd_replica_is_not_chosen_in_a_new_ring),
		ORDERED_PLAY(first_fit_voter_leads_an_ordered_epoch),
		DIRECT_PLAY(two_odd_replicas_take_no_turns),
		PLAY(restart_of_the_peers_acquits_nobody),
		PLAY(restart_beside_a_second_odd_replica_acquits_nobody),
		PLAY(own_restart_without_a_majority_acquits_nobody),
		PLAY(two_that_were_outvoted_do_not_acquit_each_other),
		PLAY(second_of_four_with_the_same_rules_acquits),
		PLAY(removal_of_a_peer_acquits_nobody),
		PLAY(odd_replica_gives_no_snapshot),
		PLAY(odd_replica_is_not_asked),
		PLAY(backup_waits_for_the_comparison),
		PLAY(odd_snapshot_is_replaced_at_the_start),
		PLAY(snapshot_from_before_the_odd_run_is_kept),
		PLAY(sole_voter_takes_its_odd_snapshot),
		PLAY(check_bars_only_a_minority),
		PLAY(only_equality_ends_a_checks_verdict),
		PLAY(repetition_renews_no_verdict),
		PLAY(check_alone_frees_the_odd_replicas_sessions),
		PLAY(odd_own_state_is_replaced_at_the_start),
		PLAY(empty_twin_never_outranks_the_voter),
		PLAY(copied_twin_never_outranks_the_voter),
		PLAY(twin_goes_on_once_the_other_has_gone),
		PLAY(mirror_waits_for_a_slow_snapshot),
		PLAY(mirror_waits_longer_each_time),
		PLAY(peer_waits_longer_each_time),
		PLAY(follower_skips_entries_that_are_no_writes),
		PLAY(running_follower_skips_too),
		PLAY(follower_skips_no_write_and_no_history),
	};

	return choose_play(argc, argv) ? cmocka_run_group_tests(tests, NULL, NULL) : 2;
}
