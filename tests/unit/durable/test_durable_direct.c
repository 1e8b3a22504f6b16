/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Directed plays of direct epochs, in virtual time. tests/sim/test_mutants.py runs one play with
 * one rule taken out: test_durable_direct [MUTANT PLAY]
 */
#include "ipc-shm/replication/consensus/parts.h"
#include "tests/unit/durable/steps.h"

#define BLOCK 16384u
/** So many blocks are more than the sequencer's buffer holds. */
#define OVERRUN 80u

#define assert_sequencer(r, of) assert_int_equal(cn_bed_status(r).base.sequencer, (of)->config.id)

/** The last data that was lost. */
static struct {
	union {
		struct cn_datagram head;
		uint8_t bytes[1400];
	};
	size_t len;
} lost;
/** Whose data is lost; NULL: everybody's. */
static const struct cn_bed_replica *victim;
static uint64_t n_readable;

static bool lose_data(struct cn_bed_replica *to, void *data, size_t len)
{
	if ((victim != NULL && to != victim) || ((uint8_t *)data)[2] != CN_DATAGRAM_DATA) {
		return false;
	}
	memcpy(lost.bytes, data, len);
	lost.len = len;
	return true;
}

static bool lose_all(struct cn_bed_replica *to, void *data, size_t len)
{
	return lose_data(to, data, len) || to == victim;
}

static bool lose_sequenced(struct cn_bed_replica *to, void *data, size_t len)
{
	victim = NULL;
	return to != a && lose_data(to, data, len);
}

static void lose_data_to(const struct cn_bed_replica *r)
{
	victim = r;
	bed.loses = lose_data;
}

static void heal(void)
{
	bed.loses = NULL;
	cn_bed_run(CN_MS(20));
}

static void readable(void *context, uint64_t number, cs_error_t result)
{
	(void)context;
	assert_int_equal(result, CS_OK);
	n_readable = number;
}

/** A, B and C, with A as the sequencer. */
static void begin_direct(void)
{
	cn_bed_open(3);
	bed.limits.batch = (size_t)3 * BLOCK;
	bed.limits.stream = (size_t)8 * BLOCK;
	bed.limits.window = bed.limits.sequenced = 8 * bed.limits.stream;
	bed.limits.cache = 8 * bed.limits.sequenced;
	bed.limits.record_delay = CN_DURABLE_LIMITS.record_delay;
	n_readable = 0;
	for (struct cn_bed_replica *r = a; r <= c; r++) {
		r->config.readable = readable;
		start(r);
	}
	cn_bed_run(CN_SEC(1));
	assert_int_equal(cn_bed_status(c).mode, CN_MODE_DIRECT);
	assert_sequencer(c, a);
}

static uint64_t epoch(void)
{
	return cn_bed_status(b).base.epoch;
}

/** @return the blocks that r completes in this time, with n_open of them open */
static uint64_t load(struct cn_bed_replica *r, uint32_t n_open, uint32_t ms)
{
	static const uint8_t block[BLOCK];
	const uint64_t before = r->n_done;

	for (uint32_t i = 0; i < ms; i++) {
		while (r->d->window.n_written - r->d->window.n_done < n_open &&
			cn_durable_write(r->d, block, sizeof block, NULL) == CS_OK) {
		}
		cn_bed_run(CN_MS(1));
	}
	return r->n_done - before;
}

static void limit_links(uint32_t mbit)
{
	for (struct cn_bed_replica *r = a; r <= d; r++) {
		r->link = (struct cn_bed_link){.mbit = mbit};
	}
}

/* The pace of a majority. */

static void writes_and_reads_need_no_ring_and_no_third_replica(void **state)
{
	(void)state;
	begin_direct();
	a->defers = b->defers = c->hangs = true;
	write_some(a, OVERRUN, BLOCK);
	write_some(b, OVERRUN, BLOCK);
	assert_int_equal(cn_durable_read(b->d, NULL), CS_OK);
	cn_bed_run(0);
	assert_int_equal(a->n_done + b->n_done, 2 * OVERRUN);
	assert_int_equal(n_readable, 1);
}

static void a_write_takes_one_datagram_from_each_replica(void **state)
{
	(void)state;
	begin_direct();
	limit_links(0);
	write_some(a, 1, 128);
	cn_bed_run(CN_MS(100));
	for (const struct cn_bed_replica *r = a; r <= c; r++) {
		assert_int_equal(r->n_applied, 1);
		assert_int_equal(r->link.n_sent, 1);
	}
}

static void a_slow_follower_slows_nobody_and_is_no_copy(void **state)
{
	uint64_t usual;
	uint64_t first;

	(void)state;
	begin_direct();
	first = epoch();
	limit_links(16);
	usual = load(a, 16, 500);
	c->link.mbit = 2;
	assert_in_range(load(a, 16, 3000), 6 * usual, UINT32_MAX);
	assert_false(cn_bed_status(c).is_copy);
	assert_int_equal(epoch(), first);
}

static void a_far_replica_delays_no_commit(void **state)
{
	(void)state;
	begin_direct();
	d->link.delay = CN_MS(40);
	start(d);
	assert_int_equal(load(a, 1, 100), 100);
	cn_bed_run(CN_SEC(5));
	assert_int_equal(d->n_applied, 100);
	assert_sequencer(d, a);
}

/* Loss and congestion. */

static void a_lost_tail_is_retransmitted(void **state)
{
	(void)state;
	begin_direct();
	lose_data_to(NULL);
	write_some(a, 1, 8);
	assert_int_equal(a->n_done, 0);
	heal();
	assert_int_equal(a->n_done, 1);
}

static void a_full_link_queues_little(void **state)
{
	(void)state;
	begin_direct();
	b->link.mbit = c->link.mbit = 100;
	assert_in_range(load(a, 64, 300) * BLOCK, 3400000, 3750000);
	assert_in_range(b->link.longest_wait, 0, CN_MS(5));
}

/** ACKs that have waited behind others' data come in one burst, as if the link were fast. */
static void a_long_queue_shrinks_the_window(void **state)
{
	(void)state;
	begin_direct();
	(void)load(a, 16, 4);
	b->link.delay = c->link.delay = CN_MS(10);
	(void)load(a, 16, 400);
	assert_in_range(load(a, 16, 200) * BLOCK / 10, 20 * CN_BED_DATAGRAM, 28 * CN_BED_DATAGRAM);
}

static void programs_that_poll_seldom_keep_their_window(void **state)
{
	(void)state;
	begin_direct();
	b->link.batch = c->link.batch = CN_MS(20);
	b->polls_seldom = c->polls_seldom = true;
	(void)load(a, 16, 300);
	assert_in_range(load(a, 16, 200) * BLOCK, 6 * bed.limits.stream, UINT32_MAX);
}

static void a_short_queue_drops_little(void **state)
{
	(void)state;
	begin_direct();
	b->link = c->link = (struct cn_bed_link){.mbit = 400, .queue = CN_US(600)};
	assert_in_range(load(a, 64, 100) * BLOCK, 4000000, 5000000);
	assert_in_range(b->link.n_dropped, 1, b->link.received / 1400 / 10);
}

static void the_sequencer_keeps_what_is_not_committed(void **state)
{
	(void)state;
	begin_direct();
	a->disk_delay = CN_SEC(100);
	bed.loses = lose_sequenced;
	for (struct cn_bed_replica *r = a; r <= c; r++) {
		(void)load(r, 60, 1);
	}
	heal();
	cn_bed_run(CN_MS(100));
	assert_int_equal(b->n_applied, 180);
	assert_int_equal(cn_bed_status(b).counters.skips, 0);
}

/* One order. */

static void hold_election(void)
{
	cn_durable_call_election(a->d, CN_ELECT_OTHER);
	cn_bed_run(0);
}

/** As if the sequencer had lost its connection to B, and got the same bytes in the next. */
static void a_submission_is_ordered_once(void **state)
{
	(void)state;
	begin_direct();
	lose_data_to(a);
	write_some(b, 1, 8);
	heal();
	lost.head.segment.range.from += lost.len - CN_DATAGRAM_DATA_HEAD;
	cn_durable_datagram(a->d, b->self, lost.bytes, lost.len);
	heal();
	assert_int_equal(c->n_applied, 1);
}

static void nothing_is_numbered_behind_a_gap(void **state)
{
	struct cn_datagram probe;

	(void)state;
	begin_direct();
	lose_data_to(c);
	write_some(a, 2, 8);
	probe = lost.head;
	probe.kind = CN_DATAGRAM_PROBE;
	probe.segment.range.to = probe.segment.range.from;
	cn_durable_datagram(c->d, a->self, &probe, CN_DATAGRAM_PROBE_LEN);
	heal();
	assert_int_equal(a->n_done, 2);
	assert_int_equal(c->n_applied, 0);
	hold_election();
	heal();
	assert_int_equal(c->n_applied, 2);
}

static void an_earlier_epochs_message_is_not_numbered(void **state)
{
	(void)state;
	begin_direct();
	victim = c;
	bed.loses = lose_all;
	write_some(a, 1, 8);
	const __typeof__(lost) late = lost;
	hold_election();
	cn_durable_datagram(c->d, a->self, late.bytes, late.len);
	heal();
	write_some(a, 1, 8);
	assert_int_equal(c->d->history.head.chain, a->d->history.head.chain);
}

static void a_message_waits_for_its_election(void **state)
{
	(void)state;
	begin_direct();
	c->defers = true;
	hold_election();
	write_some(a, 3, 8);
	c->defers = false;
	heal();
	assert_int_equal(c->n_applied, 3);
}

static uint64_t digested[CN_BED_REPLICAS];

static bool digest(void *context, uint64_t part, uint64_t *ret, uint64_t *ret_next)
{
	const struct cn_bed_replica *r = context;

	digested[r - a] += *ret = r->n_applied;
	*ret_next = part;
	return true;
}

/** B gets the request from the ring after a later write, and C before an earlier one. */
static void a_check_takes_its_entry_from_the_sequencer(void **state)
{
	const struct cn_durable_msg check = {
		.header = {.magic = CN_DURABLE_MAGIC, .kind = CN_DURABLE_CHECK}, .check.nonce = 7};

	(void)state;
	begin_direct();
	a->d->config.digest = b->d->config.digest = c->d->config.digest = digest;
	lose_data_to(c);
	write_some(a, 3, 8);
	b->defers = true;
	cn_bed_inject(&check, cn_durable_wire_head_len(CN_DURABLE_CHECK));
	cn_bed_run(0);
	write_some(a, 1, 8);
	b->defers = false;
	heal();
	for (uint32_t i = 0; i < 3; i++) {
		assert_int_equal(digested[i], 3);
		assert_int_equal(bed.replicas[i].d->digests.n_open, 0);
	}
}

/* Followers that fall behind. */

static void a_follower_that_skips_learns_the_set(void **state)
{
	(void)state;
	begin_direct();
	start(d);
	lose_data_to(c);
	(void)request(CN_DURABLE_ADD, 4);
	cn_bed_run(CN_MS(20));
	write_some(a, OVERRUN, BLOCK);
	heal();
	assert_int_equal(cn_bed_status(c).counters.skips, 1);
	assert_int_equal(cn_bed_status(c).voters.n, 4);
	assert_int_equal(c->n_applied, OVERRUN);
}

/** The sequencer's log has the same length, but differs, as after a message that was damaged. */
static void a_position_of_another_chain_continues_no_log(void **state)
{
	struct cn_direct_sequencer *s;
	struct cn_durable_msg m;

	(void)state;
	begin_direct();
	write_some(a, 2, 8);
	s = &a->d->direct.sequencer;
	m = (struct cn_durable_msg){.header = cn_durable_header(a->d, CN_DURABLE_POSITION),
		.position = {.head = a->d->history.head, .voters = a->d->history.voters}};
	m.position.head.chain++;
	s->serial += 2;
	cn_direct_put(&s->buffer, &s->end,
		(struct cn_direct_frame){
			.epoch = epoch(), .proposer = a->d->election.proposer, .serial = s->serial},
		&m);
	write_some(a, 1, 8);
	assert_int_equal(cn_bed_status(c).counters.skips, 1);
	assert_int_equal(c->d->log.last.index, m.position.head.index);
}

static void a_follower_that_skips_completes_its_write_and_read(void **state)
{
	(void)state;
	begin_direct();
	lose_data_to(c);
	write_some(c, 1, 8);
	assert_int_equal(cn_durable_read(c->d, NULL), CS_OK);
	write_some(a, OVERRUN, BLOCK);
	heal();
	assert_int_equal(c->n_done, 1);
	assert_int_equal(n_readable, 1);
	assert_int_equal(c->n_applied, OVERRUN + 1);
}

/** @return the blocks that A and B complete in a second in which both fill their links */
static uint64_t load_both(void)
{
	const uint64_t before = a->n_done + b->n_done;

	for (uint32_t ms = 0; ms < 1000; ms += 10) {
		(void)load(a, 8, 5);
		(void)load(b, 8, 5);
	}
	return a->n_done + b->n_done - before;
}

/** C has missed more than its cache holds. */
static void bring_c_back(uint32_t mbit)
{
	begin_direct();
	cn_bed_stop(c);
	cn_bed_run(0);
	write_some(a, 100, BLOCK);
	limit_links(16);
	c->link.mbit = mbit;
	bed.limits.cache = 4 * bed.limits.stream;
	start(c);
}

static void catching_up_ends_on_full_links(void **state)
{
	(void)state;
	bring_c_back(16);
	for (uint32_t s = 0; c->n_applied + 16 < a->n_applied; s++) {
		/* Half of two followers' rate is 30, less the 16 that are open. */
		assert_in_range(load_both(), 14, 122);
		assert_in_range(s, 0, 8);
	}
}

static void a_voter_that_cannot_catch_up_is_left_behind(void **state)
{
	(void)state;
	bring_c_back(7);
	(void)load_both();
	(void)load_both();
	c->link.mbit = 1;
	assert_in_range(load_both(), 25, 65);
	(void)load_both();
	assert_in_range(load_both(), 90, 122);
}

static void an_election_lifts_the_limit(void **state)
{
	(void)state;
	bring_c_back(16);
	for (uint32_t i = 0; a->d->direct.throttle.budget == 0; i++) {
		assert_in_range(i, 0, 500);
		(void)load(a, 8, 10);
	}
	hold_election();
	for (uint32_t i = 0; i < 50; i++) {
		cn_bed_run(CN_MS(20));
		if (cn_durable_write(a->d, "", 0, NULL) == CS_OK) {
			assert_int_equal(a->d->direct.throttle.budget, 0);
		}
	}
	assert_reason(a, NONE);
}

static void a_paced_voter_slows_nobody_on_free_links(void **state)
{
	(void)state;
	bring_c_back(0);
	limit_links(0);
	c->d->config.catch_up_rate = 1000000;
	for (uint32_t i = 0; i < 150; i++) {
		assert_int_equal(load(i % 8 == 0 ? a : b, 1, 1), 1);
		cn_bed_run(CN_MS(8));
	}
}

static void a_follower_that_is_behind_judges_no_change(void **state)
{
	(void)state;
	begin_direct();
	start(d);
	lose_data_to(c);
	(void)request(CN_DURABLE_ADD, 4);
	cn_bed_run(CN_MS(20));
	b->hangs = d->hangs = true;
	assert_int_equal(request(CN_DURABLE_REMOVE, 4), CN_DURABLE_UNDER_WAY);
}

static void a_slow_disk_gets_each_entry_once(void **state)
{
	(void)state;
	begin_direct();
	cn_bed_stop(c);
	bed.limits.cache = 4 * bed.limits.stream;
	start(c);
	c->disk_delay = CN_MS(10);
	write_some(a, 60, BLOCK);
	cn_bed_run(CN_SEC(1));
	assert_int_equal(c->n_applied, 60);
	assert_in_range(c->link.received, 0, 66 * BLOCK);
}

/** Only the marked C can complete the majority, and it takes many timeouts. */
static void a_paced_transfer_causes_no_election(void **state)
{
	uint64_t first;

	(void)state;
	begin_direct();
	start(d);
	write_some(a, 300, BLOCK);
	wipe(c);
	c->config.catch_up_rate = 1000000;
	start(c);
	b->hangs = true;
	write_some(a, 1, 8);
	first = cn_bed_status(a).base.epoch;
	cn_bed_run(CN_SEC(4));
	assert_int_equal(a->n_done, 300);
	cn_bed_run(CN_SEC(2));
	assert_int_equal(a->n_done, 301);
	assert_int_equal(cn_bed_status(a).base.epoch, first);
}

/* The choice of mode and sequencer. */

static void a_hung_sequencer_is_replaced(void **state)
{
	(void)state;
	begin_direct();
	a->hangs = true;
	write_some(c, 1, 8);
	cn_bed_run(CN_MS(40));
	assert_sequencer(c, a);
	cn_bed_run(CN_MS(20));
	assert_int_equal(c->n_done, 1);
}

static void a_sequencer_that_gets_only_pings_is_replaced(void **state)
{
	(void)state;
	begin_direct();
	lose_data_to(a);
	write_some(c, 1, 8);
	cn_bed_run(CN_MS(100));
	assert_int_equal(c->n_done, 1);
}

static void a_replica_that_hears_nothing_calls_few_elections(void **state)
{
	uint64_t first;

	(void)state;
	begin_direct();
	start(d);
	first = epoch();
	bed.loses_reports = true; /* or the group would fall back */
	victim = d;
	bed.loses = lose_all;
	cn_bed_run(CN_SEC(30));
	assert_int_equal(epoch(), first);
	victim = c;
	cn_bed_run(CN_SEC(60));
	assert_in_range(epoch() - first, 1, 5);
}

static void an_idle_sequencer_yields_to_one_of_two_writers(void **state)
{
	uint64_t first;

	(void)state;
	begin_direct();
	first = epoch();
	for (uint32_t i = 0; i < 300; i++) {
		write_some(i % 2 == 0 ? b : c, 1, 8);
		cn_bed_run(CN_MS(1));
	}
	assert_sequencer(a, b);
	assert_int_equal(epoch(), first + 1);
}

static void a_far_sequencer_stays(void **state)
{
	(void)state;
	begin_direct();
	cn_bed_stop(c);
	c->link.delay = CN_MS(60);
	start(c);
	cn_bed_run(CN_SEC(1));
	write_some(c, 1, 8);
	cn_bed_run(CN_SEC(1));
	assert_int_equal(c->n_done, 1);
	assert_sequencer(c, a);
}

static void a_sequencer_resigns(void **state)
{
	(void)state;
	for (uint32_t cause = 0; cause < 3; cause++) {
		if (cause != 0) {
			cn_bed_close();
		}
		begin_direct();
		a->disk_delay = cause == 0 ? CN_SEC(100) : 0;
		cn_simfs_set_full(a->fs, cause == 1);
		if (cause == 2) {
			(void)request(CN_DURABLE_REMOVE, 1);
		}
		write_some(b, 4, BLOCK);
		cn_bed_run(CN_SEC(3));
		assert_int_equal(b->n_done, 4);
		assert_sequencer(c, b);
	}
}

/** A stays a member for a while, as it does while it closes its directory. */
static void a_sequencer_that_stops_hands_over(void **state)
{
	uint64_t next;

	(void)state;
	begin_direct();
	assert_int_equal(cn_durable_hand_over(b->d), 0);
	next = cn_durable_hand_over(a->d);
	a->hangs = true;
	assert_int_equal(cn_durable_write(c->d, "open", 4, NULL), CS_OK);
	cn_bed_run(0);
	assert_int_equal(c->n_done, 1);
	assert_true(cn_durable_is_successor(b->record, sizeof b->record, next));
	assert_false(cn_durable_is_successor(c->record, sizeof c->record, next));
	cn_bed_stop(a);
	assert_int_equal(load(c, 1, 10), 10);
	assert_int_equal(epoch(), next);
	assert_int_equal(cn_durable_hand_over(b->d), 0); /* C alone is no majority */
}

static void a_resigned_sequencer_is_missed_when_it_leaves(void **state)
{
	(void)state;
	begin_direct();
	cn_bed_stop(c);
	cn_bed_run(CN_MS(10));
	cn_direct_depose(a->d, CN_ELECT_OTHER);
	cn_bed_run(CN_MS(10));
	assert_sequencer(b, b);
	cn_bed_stop(a);
	cn_bed_run(CN_MS(10));
	assert_reason(b, NO_MAJORITY);
}

static void the_sequencer_follows_a_sole_writer(void **state)
{
	(void)state;
	begin_direct();
	for (uint32_t i = 0; i < 100; i++) {
		assert_int_equal(load(i % 2 == 0 ? a : c, 1, 1), 1);
	}
	assert_sequencer(b, a);
	assert_int_equal(load(c, 1, 100), 100);
	assert_sequencer(b, c);
	start(d);
	assert_sequencer(d, c);
}

static uint32_t n_direct_proposals;

static void count_direct_proposal(const void *data, size_t len)
{
	struct cn_durable_msg m;

	n_direct_proposals +=
		cn_durable_wire_decode(data, len, &m) && m.header.kind == CN_DURABLE_PROPOSE_DIRECT;
}

static void epochs_are_ordered_while_a_replica_lacks_datagrams(void **state)
{
	(void)state;
	begin_direct();
	cn_bed_stop(c);
	c->lacks_datagrams = true;
	start(c);
	bed.watch = count_direct_proposal;
	cn_bed_stop(a);
	cn_bed_run(0);
	start(a);
	assert_int_equal(n_direct_proposals, 0);
	write_some(c, 1, 8);
	assert_int_equal(c->n_done, 1);
	assert_int_equal(cn_bed_status(a).mode, CN_MODE_ORDERED);
	/* Its last message follows its leave. */
	assert_int_equal(cn_durable_write(c->d, "", 0, NULL), CS_OK);
	cn_bed_hold();
	cn_bed_stop(c);
	cn_bed_release();
	cn_bed_run(0);
	assert_int_equal(cn_bed_status(a).mode, CN_MODE_DIRECT);
}

static uint64_t n_fallbacks(void)
{
	return a->d->counters.fallbacks + b->d->counters.fallbacks + c->d->counters.fallbacks;
}

static void epochs_are_ordered_while_datagrams_do_not_pass(void **state)
{
	(void)state;
	begin_direct();
	for (uint64_t round = 1; round <= 3; round++) {
		/* The data to all, the data to one, and everything to one. */
		victim = round == 1 ? NULL : c;
		bed.loses = round == 3 ? lose_all : lose_data;
		write_some(a, 1, BLOCK);
		write_some(c, 1, BLOCK);
		cn_bed_run(CN_SEC(5));
		assert_int_equal(a->n_done + c->n_done, 2 * round);
		assert_int_equal(cn_bed_status(b).mode, CN_MODE_ORDERED);
		heal();
		cn_bed_run(CN_SEC(500));
		assert_int_equal(cn_bed_status(b).mode, CN_MODE_DIRECT);
	}
}

static void a_lasting_fallback_is_said_and_seldom_retried(void **state)
{
	(void)state;
	begin_direct();
	lose_data_to(c);
	write_some(a, 1, 8);
	cn_bed_run(CN_SEC(5));
	assert_int_equal(cn_bed_status(a).warning, CN_WARNING_FALLBACK);
	assert_int_equal(cn_bed_status(a).unreached_node, c->self.node);
	for (uint32_t i = 0; i < 100; i++) {
		write_some(a, 1, 8);
		cn_bed_run(CN_SEC(5));
	}
	assert_int_equal(c->n_applied, 101);
	assert_in_range(n_fallbacks(), 3, 6);
}

static void pauses_of_a_peer_cause_no_fallback(void **state)
{
	(void)state;
	begin_direct();
	for (uint32_t i = 0; i < 10; i++) {
		c->hangs = i % 2 == 0;
		write_some(a, 1, BLOCK);
		cn_bed_run(c->hangs ? CN_SEC(5) : CN_MS(300));
	}
	assert_int_equal(c->n_applied, 10);
	assert_int_equal(n_fallbacks(), 0);
}

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
		DIRECT(writes_and_reads_need_no_ring_and_no_third_replica),
		DIRECT(a_write_takes_one_datagram_from_each_replica),
		DIRECT(a_slow_follower_slows_nobody_and_is_no_copy),
		DIRECT(a_far_replica_delays_no_commit),
		DIRECT(a_lost_tail_is_retransmitted),
		DIRECT(a_full_link_queues_little),
		DIRECT(a_long_queue_shrinks_the_window),
		DIRECT(programs_that_poll_seldom_keep_their_window),
		DIRECT(a_short_queue_drops_little),
		DIRECT(the_sequencer_keeps_what_is_not_committed),
		DIRECT(a_submission_is_ordered_once),
		DIRECT(nothing_is_numbered_behind_a_gap),
		DIRECT(an_earlier_epochs_message_is_not_numbered),
		DIRECT(a_message_waits_for_its_election),
		DIRECT(a_check_takes_its_entry_from_the_sequencer),
		DIRECT(a_follower_that_skips_learns_the_set),
		DIRECT(a_position_of_another_chain_continues_no_log),
		DIRECT(a_follower_that_skips_completes_its_write_and_read),
		DIRECT(catching_up_ends_on_full_links),
		DIRECT(a_voter_that_cannot_catch_up_is_left_behind),
		DIRECT(an_election_lifts_the_limit),
		DIRECT(a_paced_voter_slows_nobody_on_free_links),
		DIRECT(a_follower_that_is_behind_judges_no_change),
		DIRECT(a_slow_disk_gets_each_entry_once),
		DIRECT(a_paced_transfer_causes_no_election),
		DIRECT(a_hung_sequencer_is_replaced),
		DIRECT(a_sequencer_that_gets_only_pings_is_replaced),
		DIRECT(a_replica_that_hears_nothing_calls_few_elections),
		DIRECT(an_idle_sequencer_yields_to_one_of_two_writers),
		DIRECT(a_far_sequencer_stays),
		DIRECT(a_sequencer_resigns),
		DIRECT(a_sequencer_that_stops_hands_over),
		DIRECT(a_resigned_sequencer_is_missed_when_it_leaves),
		DIRECT(the_sequencer_follows_a_sole_writer),
		DIRECT(epochs_are_ordered_while_a_replica_lacks_datagrams),
		DIRECT(epochs_are_ordered_while_datagrams_do_not_pass),
		DIRECT(a_lasting_fallback_is_said_and_seldom_retried),
		DIRECT(pauses_of_a_peer_cause_no_fallback),
	};

	return choose_play(argc, argv) ? cmocka_run_group_tests(tests, NULL, NULL) : 2;
}
