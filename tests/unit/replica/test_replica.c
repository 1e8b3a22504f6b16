/* SPDX-License-Identifier: BSD-3-Clause */
/* Replicas in exact situations: who wins a merge, the limits of a transfer, and hostile messages.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "tests/model/rnd.h"
#include "tests/unit/replica/bus.h"

#include <string.h>

#define N1       CN_BUS_BIT(1)
#define N2       CN_BUS_BIT(2)
#define N3       CN_BUS_BIT(3)
#define ALL      CN_BUS_ALL
#define STRANGER CN_BUS_STRANGER

/** Runs until nothing is left to do, including retries. */
static void settle(void)
{
	for (uint32_t i = 0; i < 4; i++) {
		cn_bus_run(1000);
		cn_bus_sleep(CN_BUS_TIMEOUT / 10);
	}
	cn_bus_run(1000);
}

static void assert_all_have(uint32_t nodes, uint64_t state)
{
	for (uint32_t id = 1; id <= CN_BUS_NODES; id++) {
		if ((nodes & CN_BUS_BIT(id)) != 0) {
			assert_int_equal(cn_bus_status(id).state, CORONET_REPLICA_READY);
			assert_int_equal(cn_bus[id].state, state);
			assert_int_equal(cn_bus[id].n_snapshots_open, 0);
		}
	}
}

/** Replicas 1 and 2 with state 1. */
static void start_two(void)
{
	cn_bus_reset();
	cn_bus_start(1, true);
	cn_bus_start(2, true);
	cn_bus_view(N1 | N2, true);
	settle();
	assert_all_have(N1 | N2, 1);
}

/** Replica 3 joins them, and has loaded two chunks from replica 1. */
static void start_transfer(void)
{
	start_two();
	cn_bus_start(3, false);
	cn_bus_view(ALL, true);
	while (cn_bus_status(3).loaded < 16) {
		cn_bus_run(1);
	}
	assert_int_equal(cn_bus_status(3).donor.node, 1);
}

static void start_three(void)
{
	start_transfer();
	settle();
	assert_all_have(ALL, 1);
}

/** A write that only these nodes deliver, as in a transitional configuration. */
static void write_unconfirmed(uint32_t nodes, uint64_t value)
{
	cn_bus_inject(nodes, STRANGER, false, &value, sizeof value);
}

static void election__no_bootstrap__waits_for_all(void **state)
{
	(void)state;
	cn_bus_reset();
	cn_bus_start(2, false);
	cn_bus_start(3, false);
	cn_bus_view(N2 | N3, true);
	settle();
	assert_int_equal(cn_bus_write(2, 7), CS_ERR_TRY_AGAIN);
	cn_bus_start(1, false);
	cn_bus_view(ALL | CN_BUS_BIT(STRANGER), true); /* who never reports */
	settle();
	assert_all_have(ALL, 1);
}

static void election__equal_versions__lowest_id_wins(void **state)
{
	(void)state;
	start_three();
	write_unconfirmed(N2, 7);
	write_unconfirmed(N3, 8);
	cn_bus_view(N1, false);
	cn_bus_view(N2, false);
	cn_bus_view(N3, false);
	cn_bus_view(ALL, true);
	settle();
	assert_all_have(ALL, 17);
}

static void election__longer_history_of_a_minority__loses(void **state)
{
	(void)state;
	start_three();
	write_unconfirmed(N1, 7);
	write_unconfirmed(N1, 7);
	cn_bus_view(N1, false);
	cn_bus_view(N2 | N3, true);
	assert_int_equal(cn_bus_write(3, 8), CS_OK);
	settle();
	assert_int_equal(cn_bus[3].n_ok, 1);
	cn_bus_view(N2, false);
	cn_bus_view(N3, false);
	cn_bus_view(N1 | N3, true);
	settle();
	assert_all_have(N1 | N3, 18);
}

static void election__minority_saw_a_later_ring_beside_corosync__loses(void **state)
{
	static const struct coronet_member old[] = {{1, 1}, {2, 2}, {3, 3}};
	/* A Corosync node's message can precede the new members: the view has the old ones. */
	const struct coronet_view early = {.members = old, .n_members = 3};

	(void)state;
	start_three();
	cn_replica_event(&cn_bus[1].replica,
		&(struct coronet_event){
			.type = CORONET_VIEW, .position = {.ring = 100}, .view = &early},
		false, 0);
	cn_bus_view(N1, false);
	cn_bus_view(N2 | N3, true);
	assert_int_equal(cn_bus_write(3, 8), CS_OK);
	settle();
	assert_int_equal(cn_bus[3].n_ok, 1);
	cn_bus_view(N2, false);
	cn_bus_view(N3, false);
	cn_bus_view(N1 | N3, true);
	settle();
	assert_all_have(N1 | N3, 18);
}

static void election__only_a_witness_of_the_latest__waits_then_rolls_back(void **state)
{
	(void)state;
	start_three();
	cn_bus_view(N2, false);
	cn_bus_view(N1 | N3, true);
	assert_int_equal(cn_bus_write(1, 7), CS_OK);
	settle();
	cn_bus[3].view = 0;
	cn_bus_view(N1 | N2, true);
	while (cn_bus_status(2).state != CORONET_REPLICA_LOADING) {
		cn_bus_run(1);
	}
	cn_bus[1].view = 0; /* the last holder of 17 dies before replica 2 has a chunk */
	cn_bus_view(N2, false);
	cn_bus_start(3, true);
	cn_bus_view(N2 | N3, true);
	settle();
	assert_int_equal(cn_bus_status(2).state, CORONET_REPLICA_WAITING);
	assert_int_equal(cn_bus[2].state, 1);
	cn_bus_start(1, false);
	cn_bus_view(ALL, true);
	settle();
	assert_all_have(ALL, 1);
	assert_int_equal(cn_bus_status(1).rollbacks, 1);
}

static void merge__nothing_missed__needs_no_snapshot(void **state)
{
	(void)state;
	start_three();
	cn_bus_view(N1, false);
	cn_bus_view(N2 | N3, true);
	cn_bus_view(ALL, true);
	cn_bus_run(1);
	write_unconfirmed(ALL, 7); /* between its STATUS and the ANNOUNCE */
	settle();
	assert_all_have(ALL, 17);
	assert_int_equal(cn_bus[1].n_restores, 0);
}

static void transfer__donor_leaves__another_takes_over(void **state)
{
	(void)state;
	start_transfer();
	assert_int_equal(cn_bus_write(2, 7), CS_OK);
	cn_bus[1].view = 0;
	cn_bus_view(N2 | N3, true);
	cn_bus_run(1000);
	assert_int_equal(cn_bus_write(2, 8), CS_OK);
	cn_bus_run(1000);
	assert_all_have(N2 | N3, 178);
	assert_int_equal(cn_bus[2].n_ok, 2);
	assert_int_equal(cn_bus_status(3).restarts, 1);
}

static void transfer__donor_is_stuck__another_takes_over_after_the_timeout(void **state)
{
	(void)state;
	start_transfer();
	cn_bus[1].stuck = true;
	settle();
	assert_int_equal(cn_bus_status(3).state, CORONET_REPLICA_LOADING);
	cn_bus_sleep(CN_BUS_TIMEOUT);
	settle();
	assert_all_have(ALL, 1);
}

static void transfer__receiver_is_stuck__holds_writes_until_the_timeout(void **state)
{
	(void)state;
	start_transfer();
	cn_bus[3].stuck = true;
	for (uint32_t i = 0; i < 100 && cn_bus_write(2, 0) == CS_OK; i++) {
		cn_bus_run(1000);
	}
	assert_int_equal(cn_bus_write(2, 0), CS_ERR_TRY_AGAIN);
	assert_in_range(cn_bus_status(3).backlog, CN_BUS_BACKLOG / 4, CN_BUS_BACKLOG);
	cn_bus_sleep(CN_BUS_TIMEOUT);
	assert_int_equal(cn_bus[1].n_snapshots_open, 0);
	assert_int_equal(cn_bus_write(2, 7), CS_OK);
	cn_bus[3].stuck = false;
	settle();
	assert_all_have(ALL, cn_bus[2].state);
}

static void transfer__eager_writer__is_slowed_but_not_stopped(void **state)
{
	uint32_t n_late = 0;

	(void)state;
	start_transfer();
	while (cn_bus_status(3).state == CORONET_REPLICA_LOADING) {
		bool late = cn_bus_status(3).loaded > CN_BUS_CHUNKS / 2 * sizeof(uint64_t);

		n_late += cn_bus_write(2, 3) == CS_OK && late;
		cn_bus_run(1);
	}
	settle();
	assert_all_have(ALL, cn_bus[2].state);
	assert_int_not_equal(n_late, 0);
	assert_int_equal(cn_bus_status(3).restarts, 0);
}

static void transfer__backlog_overflows__starts_again(void **state)
{
	(void)state;
	start_transfer();
	for (uint32_t i = 0; i < CN_BUS_BACKLOG / cn_replica_cost(8) + 1; i++) {
		write_unconfirmed(ALL, 3);
	}
	settle();
	assert_all_have(ALL, cn_bus[1].state);
	assert_int_equal(cn_bus_status(3).restarts, 1);
}

/** All three have acknowledged state 17; then the ring breaks, and replica 1 alone has 178. */
static void diverge(void)
{
	start_three();
	assert_int_equal(cn_bus_write(2, 7), CS_OK);
	settle();
	write_unconfirmed(N1, 8);
	cn_bus_view(N1, false);
	cn_bus_view(N2, false);
	cn_bus_view(N3, false);
	cn_bus_view(ALL, true);
}

static void write__only_a_minority_has_the_state__is_refused(void **state)
{
	(void)state;
	diverge();
	while (cn_bus_status(2).loaded == 0) {
		cn_bus_run(1);
	}
	assert_int_equal(cn_bus_write(1, 9), CS_ERR_TRY_AGAIN);
	assert_int_equal(cn_bus_status(1).reason, CORONET_REASON_FEW_COPIES);
	settle();
	assert_all_have(ALL, 178);
	assert_int_equal(cn_bus_status(2).rollbacks, 0);
}

static void transfer__only_donor_dies__old_states_are_still_whole(void **state)
{
	(void)state;
	diverge();
	while (cn_bus_status(2).loaded < CN_BUS_CHUNKS * sizeof(uint64_t)) {
		cn_bus_run(1);
	}
	assert_int_equal(cn_bus[2].n_restores, 1); /* at the group's start */
	assert_true(cn_bus_status(2).complete);
	cn_bus[1].view = 0;
	cn_bus_view(N2 | N3, true);
	settle();
	cn_bus_start(1, false);
	cn_bus_view(ALL, true);
	settle();
	assert_all_have(ALL, 17);
}

static void transfer__no_memory_for_staging__restores_in_place(void **state)
{
	(void)state;
	diverge();
	cn_bus[2].staging_cap = 64;
	cn_bus[3].staging_cap = 0;
	settle();
	assert_all_have(ALL, 178);
}

static void restart_daemon(uint32_t node, uint32_t others)
{
	cn_replica_detach(&cn_bus[node].replica);
	cn_bus[node].view = 0;
	cn_bus_view(others, false);
	cn_replica_attach(&cn_bus[node].replica, (struct coronet_member){node, 1});
	cn_bus_view(others | CN_BUS_BIT(node), true);
	settle();
}

static void detach__daemons_restart_in_turn__the_newest_state_wins(void **state)
{
	(void)state;
	start_three();
	cn_bus[1].view = 0;
	cn_bus_view(N2 | N3, true);
	assert_int_equal(cn_bus_write(2, 7), CS_OK);
	settle();
	restart_daemon(2, N3);
	restart_daemon(3, N2);
	assert_int_equal(cn_bus_status(2).reason, CORONET_REASON_FORGOTTEN);
	cn_bus_start(1, false);
	cn_bus_view(ALL, true);
	settle();
	assert_all_have(ALL, 17);
	assert_int_equal(cn_bus_status(2).rollbacks, 0);
}

static void election__states_brought_along__the_highest_index_wins(void **state)
{
	(void)state;
	cn_bus_reset();
	cn_bus_start_at(1, 100);
	cn_bus_start_at(2, 1000);
	cn_bus_start_at(3, 1000);
	cn_bus_view(ALL, true);
	settle();
	assert_all_have(ALL, 2);
	assert_int_equal(cn_bus_status(1).index, 1000);
	assert_int_equal(cn_bus_status(3).rollbacks, 0);
}

/** Replica 3 is cut off with one write. The others start again, and bring so many. */
static void restart_beside_survivor(uint64_t state_index)
{
	start_three();
	assert_int_equal(cn_bus_write(3, 7), CS_OK);
	settle();
	cn_bus_view(N3, false);
	cn_bus[3].state = 33;
	cn_bus_start(1, false);
	cn_bus_start_at(2, state_index);
}

static void election__state_brought_beside_a_survivor__the_longer_wins(void **state)
{
	(void)state;
	restart_beside_survivor(1000);
	cn_bus_view(ALL, true);
	settle();
	assert_all_have(ALL, 2);
	assert_int_equal(cn_bus_status(3).index, 1000);
	assert_int_equal(cn_bus_status(3).rollbacks, 1);

	restart_beside_survivor(1);
	cn_bus_view(ALL, true);
	settle();
	assert_all_have(ALL, 33);
}

static void election__state_brought_beside_a_replica_without_one__the_survivor_wins(void **state)
{
	(void)state;
	restart_beside_survivor(1000);
	cn_bus[1].replica.own.complete = false;
	cn_bus_view(ALL, true);
	settle();
	assert_all_have(ALL, 33);
}

static void status__of_a_peer_that_is_too_old__ends_the_replica(void **state)
{
	const struct cn_replica_msg m = {.kind = CN_REPLICA_STATUS, .status = {.replicas = 3}};
	uint32_t words[CN_REPLICA_WIRE_MAX / sizeof(uint32_t)];
	const size_t len = cn_replica_wire_encode(&m, words);

	(void)state;
	start_three();
	words[4] = 1; /* `complete`, without the upper bits */
	cn_bus_inject(N1, STRANGER, true, words, len);
	settle();
	assert_int_equal(cn_bus[1].replica.error, CS_ERR_VERSION);
	assert_int_equal(cn_bus[1].replica.too_old.node, STRANGER);
}

static void merge__history_was_bootstrapped_again__counts_a_rollback(void **state)
{
	(void)state;
	/* The new history is shorter than the old one, as long, or longer. */
	for (uint32_t n_writes = 0; n_writes < 3; n_writes++) {
		start_three();
		assert_int_equal(cn_bus_write(3, 7), CS_OK);
		settle();
		cn_bus_view(N3, false);
		cn_bus_start(1, true);
		cn_bus_start(2, true);
		cn_bus_view(N1 | N2, true);
		settle();
		for (uint32_t i = 0; i < n_writes; i++) {
			assert_int_equal(cn_bus_write(1, 8), CS_OK);
			settle();
		}
		cn_bus_view(ALL, true);
		settle();
		assert_all_have(ALL, cn_bus[1].state);
		assert_int_equal(cn_bus_status(3).rollbacks, 1);
	}
}

/** A member that is no replica joins or leaves, so often, with this time in between. */
static void churn(uint32_t nodes, uint32_t n, cn_ns period)
{
	for (uint32_t i = 0; i < n; i++) {
		cn_bus_view_in_ring(nodes ^ (i % 2 == 0 ? CN_BUS_BIT(STRANGER) : 0));
		cn_bus_run(1000);
		cn_bus_sleep(period);
		cn_bus_run(1000);
	}
}

static void transfer__other_members_come_and_go__times_out_as_without_them(void **state)
{
	(void)state;
	start_transfer();
	cn_bus[3].stuck = true;
	while (cn_bus_write(2, 0) == CS_OK) {
		cn_bus_run(1000);
	}
	churn(ALL, 2, CN_BUS_TIMEOUT / 2);
	assert_int_equal(cn_bus_write(2, 7), CS_OK);
}

static void election__other_members_come_and_go__is_not_postponed(void **state)
{
	(void)state;
	cn_bus_reset();
	cn_bus_start(1, true);
	cn_bus_start(2, true);
	cn_bus_view(N1 | N2 | CN_BUS_BIT(STRANGER - 1), true);
	churn(N1 | N2 | CN_BUS_BIT(STRANGER - 1), 3, CN_BUS_TIMEOUT / 100);
	assert_all_have(N1 | N2, 1);
}

static void join__predecessor_has_not_left_yet__waits_for_its_place(void **state)
{
	struct cn_replica_msg m = {
		.kind = CN_REPLICA_ANNOUNCE, .announce = {.replicas = 3, .n_members = 3}};

	(void)state;
	start_two();
	cn_bus[1].stuck = cn_bus[2].stuck = true;
	cn_bus_start(3, false);
	cn_bus_view(ALL, true);
	cn_bus_run(1);
	for (uint32_t i = 0; i < 3; i++) {
		/* The last is another process of node 3. */
		m.announce.members[i].id = (struct coronet_member){i + 1, i < 2};
		m.announce.members[i].current = true;
	}
	m.announce.at = cn_bus[3].replica.view.first_status;
	cn_bus_forge(N3, 1, &m);
	cn_bus_sleep(2 * CN_BUS_TIMEOUT);
	assert_int_equal(cn_bus_status(3).reason, CORONET_REASON_GROUP_FULL);
	cn_bus[1].stuck = cn_bus[2].stuck = false;
	cn_bus_view_in_ring(ALL | CN_BUS_BIT(STRANGER));
	settle();
	assert_all_have(ALL, 1);
}

static struct cn_replica_msg of_transfer(enum cn_replica_kind kind, uint32_t peer, uint64_t count)
{
	return (struct cn_replica_msg){.kind = kind,
		.transfer = {.id = cn_bus[3].replica.peers[2].transfer,
			.peer = {peer, 1},
			.count = count,
			.len = 8}};
}

static void event__out_of_place__is_refused_and_changes_nothing(void **state)
{
	(void)state;
	start_transfer();
	const struct {
		uint32_t sender, refuser;
		struct cn_replica_msg m;
	} rows[] = {
		{STRANGER, 3, of_transfer(CN_REPLICA_CHUNK, 3, 2)},
		{2, 3, of_transfer(CN_REPLICA_CHUNK, 3, 2)},
		{STRANGER, 3, of_transfer(CN_REPLICA_CANCEL, 3, 0)},
		{3, 1, of_transfer(CN_REPLICA_ACK, 1, 1000)},
		{3, 1, of_transfer(CN_REPLICA_ACK, 1, 0)},
		{2, 1, of_transfer(CN_REPLICA_ACK, 1, 3)},
		{2, 1, of_transfer(CN_REPLICA_REQUEST, 1, 0)},
		{2, 1, {.kind = CN_REPLICA_STATUS, .status.replicas = 3}},
		{STRANGER, 1, {.kind = CN_REPLICA_STATUS, .status.replicas = 4}},
	};

	for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
		uint64_t before = cn_bus_status(rows[i].refuser).refused;

		cn_bus_forge(ALL, rows[i].sender, &rows[i].m);
		assert_int_equal(cn_bus_status(rows[i].refuser).refused, before + 1);
	}
	settle();
	assert_all_have(ALL, 1);
	assert_int_equal(cn_bus_status(3).restarts, 0);
}

static void event__bad_chunk_of_the_donor__starts_again(void **state)
{
	(void)state;
	for (uint32_t wrong_len = 0; wrong_len < 2; wrong_len++) {
		start_transfer();
		struct cn_replica_msg m = of_transfer(CN_REPLICA_CHUNK, 3, wrong_len ? 2 : 5);

		m.transfer.len -= wrong_len;
		cn_bus_forge(ALL, 1, &m);
		settle();
		assert_all_have(ALL, 1);
		assert_int_equal(cn_bus_status(3).refused, 1);
		assert_int_equal(cn_bus_status(3).restarts, 1);
	}
}

static void decode__cut_extended_or_out_of_range__is_malformed(void **state)
{
	static uint8_t buf[CN_REPLICA_WIRE_MAX + CORONET_CHUNK_MAX];
	const struct cn_replica_announce announce = {
		.replicas = 3, .n_members = 2, .members = {{{1, 1}, true}, {{2, 1}, true}}};
	struct cn_replica_msg m;
	struct cn_replica_msg out;

	(void)state;
	for (enum cn_replica_kind kind = CN_REPLICA_STATUS; kind <= CN_REPLICA_LOADED; kind++) {
		m = (struct cn_replica_msg){.kind = kind, .announce = announce};
		m.status.replicas = 3;
		size_t len = cn_replica_wire_encode(&m, buf);
		size_t most = len + (kind == CN_REPLICA_CHUNK ? CORONET_CHUNK_MAX : 0);

		for (size_t cut = 0; cut < len; cut++) {
			assert_false(cn_replica_wire_decode(buf, cut, &out));
		}
		assert_true(cn_replica_wire_decode(buf, most, &out));
		assert_false(cn_replica_wire_decode(buf, most + 1, &out));
	}
	m = (struct cn_replica_msg){.kind = CN_REPLICA_ANNOUNCE, .announce = announce};
	m.announce.members[1].id.node = 1;
	assert_false(cn_replica_wire_decode(buf, cn_replica_wire_encode(&m, buf), &out));
	m.announce.n_members = 1;
	assert_false(cn_replica_wire_decode(buf, cn_replica_wire_encode(&m, buf), &out));
	m.kind = CN_REPLICA_LOADED + 1;
	assert_false(cn_replica_wire_decode(buf, cn_replica_wire_encode(&m, buf), &out));
}

static void decode__big_endian__is_read(void **state)
{
	static const uint8_t ack[48] = {
		0xC0, 0x52, 0, CN_REPLICA_ACK, [15] = 5, [27] = 2, [38] = 1, [39] = 3};
	struct cn_replica_msg m;

	(void)state;
	assert_true(cn_replica_wire_decode(ack, sizeof ack, &m));
	assert_int_equal(m.kind, CN_REPLICA_ACK);
	assert_int_equal(m.transfer.id.ring, 5);
	assert_int_equal(m.transfer.peer.node, 2);
	assert_int_equal(m.transfer.count, 0x103);
}

/** Well-formed messages with small random fields reach most branches. */
static void forge_at_random(struct cn_rnd *seed, uint32_t sender)
{
	struct cn_replica_msg m = of_transfer((enum cn_replica_kind)(1 + cn_rnd_below(seed, 9)),
		cn_rnd_below(seed, 4), cn_rnd_below(seed, 8));

	m.transfer.limit = cn_rnd_below(seed, 1000);
	if (m.kind == CN_REPLICA_STATUS) {
		m.status = (struct cn_replica_status){.replicas = 2 + cn_rnd_below(seed, 2),
			.complete = true,
			.backlog = UINT64_MAX,
			.held = cn_bus[1].replica.head.version};
	} else if (m.kind == CN_REPLICA_ANNOUNCE) {
		m.announce = (struct cn_replica_announce){.at = cn_bus[3].replica.view.first_status,
			.replicas = 3,
			.n_members = 2,
			.members[0].current = true};
		m.announce.members[0].id = (struct coronet_member){cn_rnd_below(seed, 4), 1};
		m.announce.members[1].id = (struct coronet_member){sender, 1};
	}
	cn_bus_forge(ALL, sender, &m);
}

static void event__random_messages_of_strangers__do_not_disturb_a_transfer(void **state)
{
	(void)state;
	for (uint64_t round = 1; round <= 200; round++) {
		struct cn_rnd seed = {round};

		start_transfer();
		for (uint32_t i = 0; i < 1000; i++) {
			forge_at_random(&seed, 4 + cn_rnd_below(&seed, 200));
			cn_bus_run(i % 16 == 0);
		}
		settle();
		assert_all_have(ALL, 1);
	}
}

/** A replica that lies can spoil the state, but no memory and no snapshot's bookkeeping. */
static void event__random_messages_of_replicas__leave_no_snapshot_open(void **state)
{
	(void)state;
	for (uint64_t round = 1; round <= 200; round++) {
		struct cn_rnd seed = {round};

		start_transfer();
		for (uint32_t i = 0; i < 500; i++) {
			forge_at_random(&seed, 1 + cn_rnd_below(&seed, 5));
			cn_bus_run(cn_rnd_below(&seed, 3));
			if (cn_rnd_below(&seed, 30) == 0) {
				cn_bus_view(cn_rnd_below(&seed, 8) << 1, true);
			}
		}
		for (uint32_t id = 1; id <= CN_BUS_NODES; id++) {
			assert_in_range(cn_bus[id].n_snapshots_open, 0, 1);
			cn_replica_fini(&cn_bus[id].replica);
			assert_int_equal(cn_bus[id].n_snapshots_open, 0);
		}
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(election__no_bootstrap__waits_for_all),
		cmocka_unit_test(election__equal_versions__lowest_id_wins),
		cmocka_unit_test(election__longer_history_of_a_minority__loses),
		cmocka_unit_test(election__minority_saw_a_later_ring_beside_corosync__loses),
		cmocka_unit_test(election__only_a_witness_of_the_latest__waits_then_rolls_back),
		cmocka_unit_test(merge__nothing_missed__needs_no_snapshot),
		cmocka_unit_test(transfer__donor_leaves__another_takes_over),
		cmocka_unit_test(transfer__donor_is_stuck__another_takes_over_after_the_timeout),
		cmocka_unit_test(transfer__receiver_is_stuck__holds_writes_until_the_timeout),
		cmocka_unit_test(transfer__eager_writer__is_slowed_but_not_stopped),
		cmocka_unit_test(transfer__backlog_overflows__starts_again),
		cmocka_unit_test(write__only_a_minority_has_the_state__is_refused),
		cmocka_unit_test(transfer__only_donor_dies__old_states_are_still_whole),
		cmocka_unit_test(transfer__no_memory_for_staging__restores_in_place),
		cmocka_unit_test(detach__daemons_restart_in_turn__the_newest_state_wins),
		cmocka_unit_test(election__states_brought_along__the_highest_index_wins),
		cmocka_unit_test(election__state_brought_beside_a_survivor__the_longer_wins),
		cmocka_unit_test(
			election__state_brought_beside_a_replica_without_one__the_survivor_wins),
		cmocka_unit_test(status__of_a_peer_that_is_too_old__ends_the_replica),
		cmocka_unit_test(merge__history_was_bootstrapped_again__counts_a_rollback),
		cmocka_unit_test(transfer__other_members_come_and_go__times_out_as_without_them),
		cmocka_unit_test(election__other_members_come_and_go__is_not_postponed),
		cmocka_unit_test(join__predecessor_has_not_left_yet__waits_for_its_place),
		cmocka_unit_test(event__out_of_place__is_refused_and_changes_nothing),
		cmocka_unit_test(event__bad_chunk_of_the_donor__starts_again),
		cmocka_unit_test(decode__cut_extended_or_out_of_range__is_malformed),
		cmocka_unit_test(decode__big_endian__is_read),
		cmocka_unit_test(event__random_messages_of_strangers__do_not_disturb_a_transfer),
		cmocka_unit_test(event__random_messages_of_replicas__leave_no_snapshot_open),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
