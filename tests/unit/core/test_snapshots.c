/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Snapshots of a real detector, and their way from one thread to another.
 */
#include "dataplane/core/snapshots.h"
#include "dataplane/detector/detector.h"

#include <pthread.h>
#include <sched.h>
#include <stdlib.h>

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define ROUNDS 20000u

static struct cn_snapshot snap;

static void *write_rounds(void *arg)
{
	for (uint32_t round = 1; round <= ROUNDS; round++) {
		struct cn_snapshot *next = cn_snapshots_next(arg);

		next->at = round;
		next->node[CN_NODES_MAX - 1].id = round;
		cn_snapshots_publish(arg);
	}
	return NULL;
}

static void latest__beside_a_writer__whole_and_never_older(void **state)
{
	struct cn_snapshots *s = cn_snapshots_alloc();
	pthread_t writer;
	cn_ns round = 0;
	uint32_t n_wrong = 0;

	(void)state;
	assert_int_equal(cn_snapshots_latest(s)->n, 0);
	assert_int_equal(pthread_create(&writer, NULL, write_rounds, s), 0);
	while (round < ROUNDS && n_wrong == 0) {
		const struct cn_snapshot *got = cn_snapshots_latest(s);

		n_wrong += got->at < round;
		round = got->at;
		(void)sched_yield();
		n_wrong += got->node[CN_NODES_MAX - 1].id != round;
	}
	assert_int_equal(pthread_join(writer, NULL), 0);
	assert_int_equal(n_wrong, 0);
	free(s);
}

static void send_nowhere(
	void *env, const uint8_t *data, uint32_t len, const uint32_t *to, uint32_t n)
{
	(void)env;
	(void)data;
	(void)len;
	(void)to;
	(void)n;
}

/** Node 2 sends a heartbeat. */
static void beat(struct cn_detector *d, uint64_t incarnation, uint16_t node_list, cn_ns now)
{
	static struct cn_heartbeat m;
	uint8_t bytes[CN_HEARTBEAT_MAX];

	m.head = (struct cn_heartbeat_head){.nodeid = 2,
		.incarnation = incarnation,
		.seq = m.head.seq + 1,
		.digest = {node_list}};
	cn_detector_on_packet(d, bytes, cn_heartbeat_encode(&m, bytes), now);
}

/** @return what is known of node 2 then */
static const struct cn_snapshot_node *look(struct cn_detector *d, cn_ns now)
{
	cn_detector_on_time(d, now);
	cn_snapshot_take(d, now, &snap);
	return &snap.node[1];
}

static void take__life_of_a_node__each_state(void **state)
{
	static const uint32_t both[] = {1, 2};
	static const uint32_t all[] = {1, 2, 3};
	static const uint32_t others[] = {1, 3};
	const struct cn_detector_conf conf = {.me = 1,
		.incarnation = 1,
		.interval_ns = CN_MS(300),
		.patience_ns = CN_SEC(3),
		.short_patience_ns = CN_SEC(3),
		.token_ns = CN_SEC(3)};
	struct cn_detector *d =
		cn_detector_init(calloc(1, cn_detector_size()), &conf, send_nowhere, NULL);
	uint8_t ended[CN_ENDED_LEN];

	(void)state;
	cn_detector_nodes(d, both, 2);
	assert_int_equal(look(d, CN_SEC(1))->state, CN_NODE_UNKNOWN);
	beat(d, 7, 0, CN_SEC(1));
	assert_true(look(d, CN_SEC(2))->fresh);
	assert_false(cn_snapshot_path(&snap, 0, 1)->flags & CN_PATH_OTHER_NODES);
	beat(d, 7, 1, CN_SEC(2));
	assert_false(look(d, CN_SEC(4))->fresh);
	assert_true(cn_snapshot_path(&snap, 0, 1)->flags & CN_PATH_OTHER_NODES);
	assert_int_equal(look(d, CN_SEC(5))->state, CN_NODE_SILENT);
	assert_int_equal(snap.node[1].lost_at, CN_SEC(2));
	beat(d, 8, 0, CN_SEC(6));
	assert_int_equal(look(d, CN_SEC(6))->end, CN_END_DIED);
	assert_int_equal(snap.node[1].held_until, 0);
	cn_detector_ring(d, (struct cn_ring_id){.rep = 1, .seq = 4}, both, 2, CN_SEC(7));
	assert_int_equal(look(d, CN_SEC(7))->end, CN_END_NONE);
	cn_ended_encode(&(struct cn_ended){.nodeid = 2, .incarnation = 8, .clean = true}, ended);
	cn_detector_on_packet(d, ended, sizeof ended, CN_SEC(8));
	assert_int_equal(look(d, CN_SEC(8))->state, CN_NODE_ENDED);
	assert_int_equal(snap.node[1].end, CN_END_STOPPED);
	/* It drops out of a ring of three while its daemon runs. */
	cn_detector_nodes(d, all, 3);
	beat(d, 9, 0, CN_SEC(9));
	cn_detector_ring(d, (struct cn_ring_id){.rep = 1, .seq = 8}, all, 3, CN_SEC(9));
	cn_detector_ring(d, (struct cn_ring_id){.rep = 1, .seq = 12}, others, 2, CN_SEC(9));
	assert_int_equal(look(d, CN_SEC(9))->held_until, CN_SEC(12));
	free(d);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(latest__beside_a_writer__whole_and_never_older),
		cmocka_unit_test(take__life_of_a_node__each_state),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
