/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The votequorum engines of two nodes in one ring: two of a cluster of five, so that only a quorum
 * device can make them quorate. What is sent in the ordinary way leaves when no synchronisation
 * runs; state leaves within one.
 */
#include "controlplane/cmap/cmap_store.h"
#include "controlplane/engines/engine.h"
#include "controlplane/engines/votequorum/vq_wire.h"
#include "ipc-shm/proto/votequorum.h"
#include "tests/unit/support/fake_client.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
/* after the four that it wants before it */
#include <cmocka.h>

#define NODES   2u
#define CLUSTER 5u
#define QUEUE   64u

#define EXPECTED "runtime.coronet.votes.expected"

struct message {
	uint16_t function;
	uint32_t len;
	uint8_t data[CN_SVC_HEADER + CN_VQ_WIRE_BODY_MAX];
};

struct queue {
	uint32_t n;
	struct message m[QUEUE];
};

static struct node {
	struct cn_cmap_store *store;
	struct cn_host host;
	void *e;
	struct cn_client device;
	struct queue port;
	struct queue state;
	bool quorate;
} nodes[NODES];

static const struct cn_engine *const engine = &cn_engine_v1;
static uint64_t ring_seq;
static uint32_t n_changes; /**< RECONFIGURE messages that were sent */

/* The hosts. */

static cn_ns host_now(void *env)
{
	(void)env;
	return CN_SEC(1);
}

static bool put(struct queue *q, uint16_t function, const void *body, uint32_t len)
{
	struct message *m = &q->m[q->n++];

	assert_true(q->n <= QUEUE && len <= CN_VQ_WIRE_BODY_MAX);
	m->function = function;
	m->len = CN_SVC_HEADER + len;
	memcpy(m->data + CN_SVC_HEADER, body, len);
	return true;
}

static bool host_send(void *env, uint16_t function, const void *body, uint32_t len, bool safe)
{
	(void)safe;
	n_changes += function == CN_VQ_WIRE_RECONFIGURE;
	return put(&((struct node *)env)->port, function, body, len);
}

static bool host_sync_send(void *env, uint16_t function, const void *body, uint32_t len)
{
	return put(&((struct node *)env)->state, function, body, len);
}

static void host_log(void *env, int level, const char *text)
{
	(void)env;
	(void)level;
	(void)text;
}

static void host_sync_done(void *env)
{
	(void)env;
}

static void host_quorum_set(void *env, const struct cn_quorum *q)
{
	((struct node *)env)->quorate = q->quorate;
}

static const struct cn_quorum *host_quorum(void *env)
{
	static const struct cn_quorum not_suspended;

	(void)env;
	return &not_suspended;
}

/* The ring. */

/** All hear what a node has sent, and what it says to that. */
static void deliver(uint32_t from, struct queue *q)
{
	for (uint32_t i = 0; i < q->n; i++) {
		struct cn_svc_msg m = {.data = q->m[i].data,
			.len = q->m[i].len,
			.node = from + 1,
			.function = q->m[i].function};

		for (uint32_t k = 0; k < NODES; k++) {
			assert_int_equal(engine->ordered->message(nodes[k].e, &m), CN_OK);
		}
	}
	q->n = 0;
}

static void deliver_all(void)
{
	for (uint32_t i = 0; i < NODES; i++) {
		deliver(i, &nodes[i].port);
	}
}

static void ring_begins(void)
{
	static const uint32_t ids[] = {1, 2};
	struct cn_view v = {.rep = 1, .n_members = NODES, .members = ids};

	ring_seq += 4;
	v.ring_seq = ring_seq;
	for (uint32_t i = 0; i < NODES; i++) {
		engine->ordered->sync_init(nodes[i].e, &v);
		engine->ordered->sync_process(nodes[i].e);
	}
}

static void ring_ends(void)
{
	for (uint32_t i = 0; i < NODES; i++) {
		deliver(i, &nodes[i].state);
	}
	for (uint32_t i = 0; i < NODES; i++) {
		engine->ordered->sync_activate(nodes[i].e);
	}
}

/** The program of a node's device wants something. */
static void device(uint32_t i, uint16_t type, uint32_t value)
{
	struct cn_req_votequorum_device d = {
		.nodeid = 1, .seq = ring_seq, .value = value, .name = "dev"};
	struct cn_request r = {.type = type, .body = (const void *)&d, .len = sizeof d};

	nodes[i].device.error = CN_CS_OK;
	assert_int_equal(engine->clients->request(nodes[i].e, &nodes[i].device, &r), CN_TAKE_DONE);
	assert_int_equal(nodes[i].device.error, CN_CS_OK);
}

static void start(struct node *n, uint32_t id)
{
	char key[64];

	memset(n, 0, sizeof *n);
	assert_int_equal(cn_cmap_store_open(&n->store), 0);
	n->host = (struct cn_host){.size = sizeof n->host,
		.abi = CN_ENGINE_ABI,
		.node = id,
		.env = n,
		.clients = &fake_client_api,
		.keys = cn_cmap_store_map(n->store),
		.now = host_now,
		.log = host_log,
		.send = host_send,
		.sync_send = host_sync_send,
		.sync_done = host_sync_done,
		.quorum = host_quorum,
		.quorum_set = host_quorum_set};
	assert_int_equal(cn_map_set_str(n->host.keys, "quorum.provider", "corosync_votequorum"), 0);
	for (uint32_t i = 0; i < CLUSTER; i++) {
		(void)snprintf(key, sizeof key, "nodelist.node.%u.ring0_addr", i);
		assert_int_equal(cn_map_set_str(n->host.keys, key, "10.1.1.1"), 0);
	}
	assert_int_equal(cn_map_set_u32(n->host.keys, "nodelist.local_node_pos", id - 1), 0);
	assert_int_equal(engine->init(&n->host, &n->e), 0);
	assert_int_equal(engine->clients->opened(n->e, &n->device), 0);
}

static int setup(void **state)
{
	(void)state;
	n_changes = 0;
	for (uint32_t i = 0; i < NODES; i++) {
		start(&nodes[i], i + 1);
	}
	ring_begins();
	ring_ends();
	for (uint32_t i = 0; i < NODES; i++) {
		device(i, CN_REQ_VOTEQUORUM_REGISTER, 0);
		deliver_all();
		device(i, CN_REQ_VOTEQUORUM_MASTER_WINS, 1);
		device(i, CN_REQ_VOTEQUORUM_POLL, 0);
	}
	deliver_all();
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	for (uint32_t i = 0; i < NODES; i++) {
		engine->exit(nodes[i].e);
		cn_cmap_store_close(nodes[i].store);
	}
	return 0;
}

/* Cases. */

static void device__lets_one_node_win__both_are_quorate(void **state)
{
	(void)state;
	assert_false(nodes[0].quorate || nodes[1].quorate);
	device(0, CN_REQ_VOTEQUORUM_POLL, 1);
	deliver_all();
	assert_true(nodes[0].quorate && nodes[1].quorate);
	device(0, CN_REQ_VOTEQUORUM_POLL, 0);
	deliver_all();
	assert_false(nodes[0].quorate || nodes[1].quorate);
}

/** Votes of the old ring leave after the synchronisation of the new one, which heard others. */
static void device__votes_while_the_ring_breaks__its_last_vote_stands(void **state)
{
	(void)state;
	for (uint32_t changes = 1; changes <= 4; changes++) {
		for (uint32_t i = changes; i != 0; i--) {
			device(0, CN_REQ_VOTEQUORUM_POLL, i % 2); /* at last 1 */
		}
		ring_begins();
		device(0, CN_REQ_VOTEQUORUM_POLL, 0);
		device(1, CN_REQ_VOTEQUORUM_POLL, 0);
		ring_ends();
		assert_false(nodes[0].quorate || nodes[1].quorate);
		assert_true(nodes[0].port.n != 0);
		deliver_all(); /* it ends */
		assert_false(nodes[0].quorate || nodes[1].quorate);
	}
}

/** An administrator on node i changes the expected votes, or the votes of a node. */
static void change(uint32_t i, uint16_t type, uint32_t node, uint32_t value)
{
	struct cn_req_votequorum_set set = {.node = node, .value = value};
	struct cn_request r = {.type = type, .body = (const void *)&set, .len = sizeof set};

	assert_int_equal(engine->clients->request(nodes[i].e, &nodes[i].device, &r), CN_TAKE_DONE);
	assert_int_equal(nodes[i].device.error, CN_CS_OK);
}

static void assert_everywhere(const char *key, uint32_t value)
{
	for (uint32_t i = 0; i < NODES; i++) {
		assert_int_equal(cn_map_u32(nodes[i].host.keys, key, 0), value);
	}
}

/** Lets the devices of both nodes vote, which gives quorum. */
static void become_quorate(void)
{
	for (uint32_t i = 0; i < NODES; i++) {
		device(i, CN_REQ_VOTEQUORUM_POLL, 1);
		deliver_all();
	}
}

/** A node's state that was read before its change of expected votes would undo that change. */
static void expected_votes__lowered_behind_two_votes_of_the_device__they_stand(void **state)
{
	(void)state;
	device(0, CN_REQ_VOTEQUORUM_POLL, 1);
	deliver_all();
	device(0, CN_REQ_VOTEQUORUM_POLL, 0);
	device(0, CN_REQ_VOTEQUORUM_POLL, 1);
	change(0, CN_REQ_VOTEQUORUM_SETEXPECTED, 0, CLUSTER - 2);
	deliver_all();
	assert_everywhere(EXPECTED, CLUSTER - 2);
}

static void expected_votes__own_device_votes_right_behind__never_undone(void **state)
{
	(void)state;
	become_quorate();
	change(0, CN_REQ_VOTEQUORUM_SETEXPECTED, 0, CLUSTER - 2);
	device(0, CN_REQ_VOTEQUORUM_POLL, 0);
	deliver_all();
	assert_everywhere(EXPECTED, CLUSTER - 2);
	assert_int_equal(n_changes, 1);
}

static void expected_votes__ring_breaks_while_they_are_under_way__they_stand(void **state)
{
	(void)state;
	become_quorate();
	device(0, CN_REQ_VOTEQUORUM_POLL, 0);
	change(0, CN_REQ_VOTEQUORUM_SETEXPECTED, 0, CLUSTER - 2);
	ring_begins();
	device(0, CN_REQ_VOTEQUORUM_POLL, 1);
	device(1, CN_REQ_VOTEQUORUM_POLL, 1);
	ring_ends();
	deliver_all();
	assert_everywhere(EXPECTED, CLUSTER - 2);
}

static void expected_votes__overtake_the_vote_of_another_device__they_stand(void **state)
{
	(void)state;
	become_quorate();
	change(0, CN_REQ_VOTEQUORUM_SETEXPECTED, 0, CLUSTER - 2);
	device(1, CN_REQ_VOTEQUORUM_POLL, 0);
	device(1, CN_REQ_VOTEQUORUM_POLL, 1);
	deliver_all();
	assert_everywhere(EXPECTED, CLUSTER - 2);
	assert_everywhere("runtime.coronet.votes.quorum", 2);
	assert_int_equal(n_changes, 2);
}

static void expected_votes__both_nodes_change_them__the_later_change_stands(void **state)
{
	(void)state;
	become_quorate();
	change(0, CN_REQ_VOTEQUORUM_SETEXPECTED, 0, CLUSTER - 2);
	device(1, CN_REQ_VOTEQUORUM_POLL, 0);
	change(1, CN_REQ_VOTEQUORUM_SETEXPECTED, 0, CLUSTER - 3);
	deliver_all();
	assert_everywhere(EXPECTED, CLUSTER - 3);
}

static void votes__of_a_node_whose_device_votes_meanwhile__they_stand(void **state)
{
	(void)state;
	become_quorate();
	for (uint32_t id = 1; id <= NODES; id++) {
		change(0, CN_REQ_VOTEQUORUM_SETVOTES, id, 2);
		device(id - 1, CN_REQ_VOTEQUORUM_POLL, 0);
		deliver_all();
		assert_everywhere("runtime.coronet.votes.total", NODES + id);
	}
}

/** Node 2 repeats a change, and a later one is ordered before that. */
static void expected_votes__repeat_is_overtaken__the_later_change_stands(void **state)
{
	struct queue report;

	(void)state;
	become_quorate();
	change(0, CN_REQ_VOTEQUORUM_SETEXPECTED, 0, CLUSTER - 2);
	device(1, CN_REQ_VOTEQUORUM_POLL, 0);
	report = nodes[1].port;
	nodes[1].port.n = 0;
	deliver(0, &nodes[0].port);
	deliver(1, &report);
	assert_int_equal(n_changes, 2);
	change(0, CN_REQ_VOTEQUORUM_SETEXPECTED, 0, CLUSTER - 3);
	deliver_all();
	assert_everywhere(EXPECTED, CLUSTER - 3);
}

static void votes__repeat_is_overtaken__the_later_change_stands(void **state)
{
	struct queue report;

	(void)state;
	become_quorate();
	change(0, CN_REQ_VOTEQUORUM_SETVOTES, 2, 2);
	device(1, CN_REQ_VOTEQUORUM_POLL, 0);
	report = nodes[1].port;
	nodes[1].port.n = 0;
	deliver(0, &nodes[0].port);
	deliver(1, &report);
	change(0, CN_REQ_VOTEQUORUM_SETVOTES, 2, 3);
	deliver_all();
	assert_everywhere("runtime.coronet.votes.total", 4);
}

/** The first node has `votes` of the cluster's, and no device decides. */
static void weigh_first(uint32_t votes)
{
	for (uint32_t i = 0; i < NODES; i++) {
		struct node *n = &nodes[i];

		device(i, CN_REQ_VOTEQUORUM_MASTER_WINS, 0);
		assert_int_equal(cn_map_set_u32(n->host.keys, "nodelist.node.0.nodeid", 1), 0);
		assert_int_equal(
			cn_map_set_u32(n->host.keys, "nodelist.node.0.quorum_votes", votes), 0);
		engine->control->on_time(n->e, host_now(n));
		deliver_all();
	}
}

/** The first node's list keeps only itself, while the second is still a member. */
static void remove_others(void)
{
	struct node *n = &nodes[0];
	char key[64];

	for (uint32_t i = 1; i < CLUSTER; i++) {
		(void)snprintf(key, sizeof key, "nodelist.node.%u.ring0_addr", i);
		assert_int_equal(n->host.keys->ops->del(n->host.keys, key), 0);
	}
	engine->control->on_time(n->e, host_now(n));
}

/** The first node forms a ring of its own. @return the votes that it expects there */
static uint32_t go_alone(void)
{
	struct node *n = &nodes[0];
	struct cn_view alone = {
		.rep = 1, .ring_seq = ring_seq + 4, .n_members = 1, .members = &n->host.node};

	engine->ordered->sync_init(n->e, &alone);
	engine->ordered->sync_activate(n->e);
	deliver(0, &n->port);
	return cn_map_u32(n->host.keys, EXPECTED, 0);
}

static void removal__of_a_minority__expected_votes_fall_once_it_has_left(void **state)
{
	(void)state;
	weigh_first(5);
	remove_others();
	deliver_all();
	ring_begins();
	device(0, CN_REQ_VOTEQUORUM_POLL, 0);
	device(1, CN_REQ_VOTEQUORUM_POLL, 0);
	ring_ends();
	assert_int_equal(nodes[0].port.n, 0);
	assert_int_equal(go_alone(), 5);
	assert_true(nodes[0].quorate);
}

static void removal__the_others_could_have_quorum__this_ring_gets_none(void **state)
{
	(void)state;
	weigh_first(1);
	remove_others();
	deliver_all();
	assert_int_equal(go_alone(), CLUSTER);
	assert_false(nodes[0].quorate);
}

static void removal__the_ring_breaks_before_any_delivery__this_ring_gets_no_quorum(void **state)
{
	(void)state;
	weigh_first(1);
	remove_others();
	assert_int_equal(go_alone(), CLUSTER);
	assert_false(nodes[0].quorate);
}

static void removal__expected_votes_are_set_meanwhile__they_stand(void **state)
{
	(void)state;
	weigh_first(5);
	remove_others();
	deliver_all();
	change(1, CN_REQ_VOTEQUORUM_SETEXPECTED, 0, 7);
	deliver_all();
	assert_int_equal(go_alone(), 7);
}

int main(void)
{
#define T(t) cmocka_unit_test_setup_teardown(t, setup, teardown)
	const struct CMUnitTest tests[] = {
		T(device__lets_one_node_win__both_are_quorate),
		T(device__votes_while_the_ring_breaks__its_last_vote_stands),
		T(expected_votes__lowered_behind_two_votes_of_the_device__they_stand),
		T(expected_votes__own_device_votes_right_behind__never_undone),
		T(expected_votes__ring_breaks_while_they_are_under_way__they_stand),
		T(expected_votes__overtake_the_vote_of_another_device__they_stand),
		T(expected_votes__both_nodes_change_them__the_later_change_stands),
		T(votes__of_a_node_whose_device_votes_meanwhile__they_stand),
		T(expected_votes__repeat_is_overtaken__the_later_change_stands),
		T(votes__repeat_is_overtaken__the_later_change_stands),
		T(removal__of_a_minority__expected_votes_fall_once_it_has_left),
		T(removal__the_others_could_have_quorum__this_ring_gets_none),
		T(removal__the_ring_breaks_before_any_delivery__this_ring_gets_no_quorum),
		T(removal__expected_votes_are_set_meanwhile__they_stand),
	};

	return cmocka_run_group_tests_name("votequorum_ring", tests, NULL, NULL);
}
