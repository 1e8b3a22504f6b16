/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The votequorum engine between a host and clients that the test plays: hostile requests of every
 * kind, a queue that is full, clients that go in the middle of something, messages that lie.
 */
#include "controlplane/cmap/cmap_store.h"
#include "controlplane/engines/engine.h"
#include "controlplane/engines/votequorum/vote.h"
#include "controlplane/engines/votequorum/vq_wire.h"
#include "ipc-shm/proto/votequorum.h"
#include "tests/unit/support/fake_client.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
/* after the four that it wants before it */
#include <cmocka.h>

#define N_CLIENTS 3u
#define QUEUE     64u

static struct cn_cmap_store *store;
static const struct cn_engine *const engine = &cn_engine_v1;
static void *e;
static struct cn_client clients[N_CLIENTS];
static cn_ns now;
static unsigned n_done;
static unsigned n_logged;
static struct cn_quorum said;

/** What was sent and has not come back. */
static struct {
	bool waits; /**< for the end of the synchronisation */
	uint16_t function;
	uint32_t len;
	uint8_t data[CN_SVC_HEADER + CN_VQ_WIRE_BODY_MAX];
} queue[QUEUE];
static unsigned n_queue;
static unsigned room; /**< messages for which there is room */
static bool syncing;

/* The host. */

static void host_log(void *env, int priority, const char *text)
{
	(void)env;
	(void)priority;
	assert_non_null(text);
	n_logged++;
}

static cn_ns host_now(void *env)
{
	(void)env;
	return now;
}

static bool keep(uint16_t function, const void *body, uint32_t len, bool waits)
{
	assert_true(n_queue < QUEUE && len <= CN_VQ_WIRE_BODY_MAX);
	queue[n_queue].waits = waits;
	queue[n_queue].function = function;
	queue[n_queue].len = CN_SVC_HEADER + len;
	memcpy(queue[n_queue].data + CN_SVC_HEADER, body, len);
	n_queue++;
	return true;
}

static bool host_send(void *env, uint16_t function, const void *body, uint32_t len, bool safe)
{
	(void)env;
	(void)safe;
	if (room == 0) {
		return false;
	}
	room--;
	return keep(function, body, len, syncing);
}

static bool host_sync_send(void *env, uint16_t function, const void *body, uint32_t len)
{
	(void)env;
	assert_true(syncing);
	return keep(function, body, len, false);
}

static void host_sync_done(void *env)
{
	(void)env;
	n_done++;
}

static void host_quorum_set(void *env, const struct cn_quorum *q)
{
	(void)env;
	said.quorate = q->quorate;
	said.view = q->view;
}

static const struct cn_quorum *host_quorum(void *env)
{
	(void)env;
	return &said;
}

static struct cn_host host = {.size = sizeof host,
	.abi = CN_ENGINE_ABI,
	.node = 1,
	.clients = &fake_client_api,
	.log = host_log,
	.now = host_now,
	.send = host_send,
	.sync_send = host_sync_send,
	.sync_done = host_sync_done,
	.quorum = host_quorum,
	.quorum_set = host_quorum_set};

/** Everything that was sent comes back, from this node; what waits does so later. */
static void deliver(void)
{
	unsigned left = 0;

	for (unsigned i = 0; i < n_queue; i++) {
		struct cn_svc_msg m = {.data = queue[i].data,
			.len = queue[i].len,
			.node = 1,
			.function = queue[i].function};

		if (syncing && queue[i].waits) {
			queue[left++] = queue[i];
		} else {
			assert_int_equal(engine->ordered->message(e, &m), CN_OK);
		}
	}
	n_queue = left;
}

/** Another node says something. */
static enum cn_verdict hear(uint32_t node, const struct cn_vq_wire *w)
{
	uint8_t msg[CN_SVC_HEADER + CN_VQ_WIRE_BODY_MAX] = {0};
	uint32_t len = CN_SVC_HEADER + cn_vq_wire_encode(w, msg + CN_SVC_HEADER);

	return engine->ordered->message(
		e, &(struct cn_svc_msg){.data = msg, .len = len, .node = node, .function = w->fn});
}

/** A ring of nodes 1 to n is synchronised, and it is our turn. */
static void ring_begins(uint32_t n, uint64_t seq)
{
	static const uint32_t ids[] = {1, 2, 3, 4};
	struct cn_view v = {.rep = 1, .ring_seq = seq, .n_members = n, .members = ids};

	syncing = true;
	engine->ordered->sync_init(e, &v);
	engine->ordered->sync_process(e);
}

/** All of them but this one say what a node without history says. */
static void ring_ends(uint32_t n)
{
	deliver();
	for (uint32_t i = 2; i <= n; i++) {
		assert_int_equal(
			hear(i, &(struct cn_vq_wire){.node = i, .votes = 1, .expected = 3}), CN_OK);
	}
	engine->ordered->sync_activate(e);
	syncing = false;
}

static void ring(uint32_t n, uint64_t seq)
{
	ring_begins(n, seq);
	ring_ends(n);
}

static int setup(void **state)
{
	char key[64];

	(void)state;
	assert_int_equal(cn_cmap_store_open(&store), 0);
	host.keys = cn_cmap_store_map(store);
	assert_int_equal(cn_map_set_str(host.keys, "quorum.provider", "corosync_votequorum"), 0);
	for (uint32_t i = 0; i < 3; i++) {
		(void)snprintf(key, sizeof key, "nodelist.node.%u.ring0_addr", i);
		assert_int_equal(cn_map_set_str(host.keys, key, "10.1.1.1"), 0);
	}
	assert_int_equal(cn_map_set_u32(host.keys, "nodelist.local_node_pos", 0), 0);
	memset(clients, 0, sizeof clients);
	said = (struct cn_quorum){0};
	n_queue = n_done = n_logged = 0;
	room = QUEUE;
	now = CN_SEC(1);
	assert_int_equal(engine->init(&host, &e), 0);
	for (unsigned i = 0; i < N_CLIENTS; i++) {
		assert_int_equal(engine->clients->opened(e, &clients[i]), 0);
	}
	ring(3, 8);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	engine->exit(e);
	cn_cmap_store_close(store);
	return 0;
}

/* Requests. */

static enum cn_take raw(struct cn_client *c, uint16_t type, const void *body, uint32_t len)
{
	struct cn_request r = {.type = type, .body = body, .len = len};

	return engine->clients->request(e, c, &r);
}

/** @return the error answered at once */
static uint32_t ask(struct cn_client *c, uint16_t type, const void *body, uint32_t len)
{
	uint32_t before = c->n_replies;

	assert_int_equal(raw(c, type, body, len), CN_TAKE_DONE);
	assert_int_equal(c->n_replies, before + 1);
	return c->error;
}

static uint32_t set(uint16_t type, uint32_t node, uint32_t value)
{
	struct cn_req_votequorum_set s = {.node = node, .value = value};

	return ask(&clients[0], type, &s, sizeof s);
}

static struct cn_req_votequorum_device named(const char *name)
{
	struct cn_req_votequorum_device d = {.nodeid = 1, .seq = 8, .value = 1};

	(void)snprintf(d.name, sizeof d.name, "%s", name);
	return d;
}

static uint32_t device(uint16_t type, const struct cn_req_votequorum_device *d)
{
	return ask(&clients[0], type, d, sizeof *d);
}

static void init__no_provider__left_out(void **state)
{
	void *other = NULL;

	(void)state;
	assert_int_equal(host.keys->ops->del(host.keys, "quorum.provider"), 0);
	assert_int_equal(engine->init(&host, &other), -ENODEV);
	assert_int_equal(cn_map_set_str(host.keys, "quorum.provider", "corosync_votequorum"), 0);
	assert_int_equal(cn_map_set_u8(host.keys, "quorum.two_node", 1), 0);
	assert_int_equal(cn_map_set_str(host.keys, "quorum.device.model", "net"), 0);
	assert_int_equal(engine->init(&host, &other), -EINVAL);
	assert_int_equal(n_logged, 1);
}

/** Stops the engine and starts it again. @return the expected votes that it begins with */
static uint32_t restart(void)
{
	struct cn_rep_votequorum_info info;

	engine->exit(e);
	assert_int_equal(engine->init(&host, &e), 0);
	for (unsigned i = 0; i < N_CLIENTS; i++) {
		assert_int_equal(engine->clients->opened(e, &clients[i]), 0);
	}
	assert_int_equal(set(CN_REQ_VOTEQUORUM_GETINFO, 1, 0), CN_CS_OK);
	memcpy(&info, clients[0].data, sizeof info);
	return info.node_expected_votes;
}

/** @return the number in the file; 0: none */
static uint32_t stored(const char *path)
{
	FILE *f = fopen(path, "rb");
	uint32_t votes = 0;

	if (f != NULL) {
		(void)!fread(&votes, 1, sizeof votes, f); /* 4 bytes: Corosync's form */
		(void)fclose(f);
	}
	return votes;
}

/** Runs the engine's clock until it logs. Slowly: a write that takes 10 s of it counts as hung. */
static void await_log_line(void)
{
	unsigned before = n_logged;

	for (unsigned i = 0; i < 3000 && n_logged == before; i++) {
		(void)usleep(10000);
		now += CN_MS(20);
		engine->control->on_time(e, now);
	}
}

static void init__expected_votes_are_tracked__the_highest_outlives_the_daemon(void **state)
{
	char dir[] = "/tmp/cn_vq_XXXXXX";
	char path[64];

	(void)state;
	assert_non_null(mkdtemp(dir));
	(void)snprintf(path, sizeof path, "%s/ev_tracking", dir);
	host.state_dir = dir;
	assert_int_equal(restart(), 3);
	assert_null(fopen(path, "rb")); /* nobody wants it */
	assert_int_equal(cn_map_set_u8(host.keys, "quorum.expected_votes_tracking", 1), 0);
	assert_int_equal(restart(), 3);
	assert_int_equal(
		hear(4, &(struct cn_vq_wire){.node = 4, .votes = 6, .expected = 3}), CN_OK);
	assert_int_equal(restart(), 7);
	assert_int_equal(restart(), 7);
	assert_int_equal(stored(path), 7);
	/* One that cannot be read may say more than the file: no start. */
	engine->exit(e);
	assert_int_equal(unlink(path), 0);
	assert_int_equal(mkdir(path, 0700), 0);
	n_logged = 0;
	assert_int_equal(engine->init(&host, &e), -EISDIR);
	assert_int_equal(n_logged, 1);
	assert_int_equal(rmdir(path), 0);
	assert_int_equal(engine->init(&host, &e), 0);
	/* One that cannot be written is told. The thread writes the first by itself. */
	for (unsigned i = 0; i < 100000 && stored(path) != 3; i++) {
		(void)usleep(100);
	}
	assert_int_equal(unlink(path), 0);
	assert_int_equal(mkdir(path, 0700), 0);
	assert_int_equal(
		hear(4, &(struct cn_vq_wire){.node = 4, .votes = 6, .expected = 3}), CN_OK);
	await_log_line();
	assert_int_equal(n_logged, 2);
	/* It is written as soon as it can be. */
	assert_int_equal(rmdir(path), 0);
	await_log_line();
	assert_int_equal(stored(path), 7);
	assert_int_equal(n_logged, 3);
	engine->exit(e);
	(void)unlink(path);
	(void)snprintf(path, sizeof path, "%s/ev_tracking.new", dir);
	(void)unlink(path);
	assert_int_equal(rmdir(dir), 0);
	host.state_dir = NULL;
	assert_int_equal(cn_map_set_u8(host.keys, "quorum.expected_votes_tracking", 0), 0);
	assert_int_equal(engine->init(&host, &e), 0);
}

static void init__one_node_is_a_quorum__range_is_published(void **state)
{
	void *other = NULL;

	(void)state;
	assert_int_equal(cn_map_set_u8(host.keys, "quorum.two_node", 1), 0);
	assert_int_equal(cn_map_set_u8(host.keys, "quorum.wait_for_all", 0), 0);
	assert_int_equal(host.keys->ops->del(host.keys, "runtime.votequorum.highest_node_id"), 0);
	assert_int_equal(engine->init(&host, &other), 0);
	assert_int_equal(cn_map_u32(host.keys, "runtime.votequorum.highest_node_id", 0), 1);
	engine->exit(other);
}

static void request__every_type_and_length__bad_or_answered(void **state)
{
	static uint64_t zeros[520]; /* 4,160 bytes */

	(void)state;
	for (uint16_t type = 0; type < 40; type++) {
		unsigned taken = 0;

		for (uint32_t len = 0; len <= sizeof zeros; len++) {
			uint32_t before = clients[0].n_replies;
			enum cn_take t = raw(&clients[0], type, zeros, len);

			assert_true(t == CN_TAKE_DONE || t == CN_TAKE_BAD);
			assert_int_equal(clients[0].n_replies, before + (t == CN_TAKE_DONE));
			taken += t == CN_TAKE_DONE;
		}
		assert_int_equal(taken, type >= 1 && type <= CN_REQ_VOTEQUORUM_SET_EXTRA);
	}
	assert_int_equal(raw(&clients[0], UINT16_MAX, zeros, 8), CN_TAKE_BAD);
}

static void request__random_bodies__answered_and_still_sane(void **state)
{
	static const uint32_t lens[] = {0, 8, 8, 8, 16, 0, 528, 528, 528, 528, 528};
	struct cn_req_votequorum_set s = {.node = 1};
	uint64_t body[66];
	uint64_t x = 7;

	(void)state;
	for (unsigned k = 0; k < 20000; k++) {
		uint16_t type = (uint16_t)(1 + k % 10);

		for (unsigned i = 0; i < CN_ARRAY_LEN(body); i++) {
			x = x * 6364136223846793005u + 1442695040888963407u;
			body[i] = k % 3 == 0 ? x & 0x00ff00ff00ff00ffu : x;
		}
		(void)raw(&clients[k % N_CLIENTS], type, body, lens[type]);
		room = QUEUE;
		deliver();
	}
	assert_int_equal(ask(&clients[0], CN_REQ_VOTEQUORUM_GETINFO, &s, sizeof s), CN_CS_OK);
	assert_int_equal(clients[0].len, sizeof(struct cn_rep_votequorum_info));
}

static void request__ids_and_numbers_out_of_range__refused(void **state)
{
	static const uint32_t none[] = {4, 77, 0x7fffffff, UINT32_MAX};

	(void)state;
	for (unsigned i = 0; i < CN_ARRAY_LEN(none); i++) {
		assert_int_equal(set(CN_REQ_VOTEQUORUM_GETINFO, none[i], 0), CN_CS_NOT_EXIST);
		assert_int_equal(set(CN_REQ_VOTEQUORUM_SETVOTES, none[i], 1), CN_CS_NAME_NOT_FOUND);
		assert_int_equal(
			set(CN_REQ_VOTEQUORUM_SETEXPECTED, 0, none[i] + 2), CN_CS_INVALID_PARAM);
	}
	assert_int_equal(set(CN_REQ_VOTEQUORUM_SETEXPECTED, 0, 2), CN_CS_INVALID_PARAM);
	assert_int_equal(n_queue, 0);
	/* Votes have no bound, and sums do not wrap. */
	assert_int_equal(set(CN_REQ_VOTEQUORUM_SETVOTES, 2, UINT32_MAX), CN_CS_OK);
	deliver();
	assert_int_equal(set(CN_REQ_VOTEQUORUM_SETVOTES, 3, UINT32_MAX), CN_CS_OK);
	deliver();
	assert_int_equal(set(CN_REQ_VOTEQUORUM_GETINFO, 0, 0), CN_CS_OK);
	assert_true(said.quorate);
}

static void request__queue_is_full__told_so(void **state)
{
	struct cn_req_votequorum_device d = named("dev");

	(void)state;
	room = 0;
	assert_int_equal(set(CN_REQ_VOTEQUORUM_SETEXPECTED, 0, 3), CN_CS_NO_RESOURCES);
	assert_int_equal(set(CN_REQ_VOTEQUORUM_SETVOTES, 2, 2), CN_CS_NO_RESOURCES);
	assert_int_equal(device(CN_REQ_VOTEQUORUM_REGISTER, &d), CN_CS_TRY_AGAIN);
	assert_int_equal(n_queue, 0);
}

static void request__flood_of_orders__each_answered_and_applied(void **state)
{
	(void)state;
	for (uint32_t i = 0; i < 100000; i++) {
		room = QUEUE;
		assert_int_equal(set(CN_REQ_VOTEQUORUM_SETVOTES, 2, 1 + i % 3), CN_CS_OK);
		if (i % 32 == 31) {
			deliver();
		}
	}
	deliver();
	assert_int_equal(clients[0].n_replies, 100000);
	assert_int_equal(clients[0].n_events, 0);
}

static void track__deaf_and_doubled__no_harm(void **state)
{
	struct cn_req_votequorum_track t = {.context = 5, .flags = CN_IPC_TRACK_CHANGES};

	(void)state;
	assert_int_equal(ask(&clients[0], CN_REQ_VOTEQUORUM_UNTRACK, NULL, 0), CN_CS_NOT_EXIST);
	for (uint32_t i = 0; i < 1000; i++) {
		t.flags = i == 0 ? CN_IPC_TRACK_CHANGES : i;
		assert_int_equal(ask(&clients[0], CN_REQ_VOTEQUORUM_TRACK, &t, sizeof t),
			i == 0 ? CN_CS_OK : CN_CS_EXIST);
	}
	clients[1].deaf = true;
	assert_int_equal(ask(&clients[1], CN_REQ_VOTEQUORUM_TRACK, &t, sizeof t), CN_CS_OK);
	ring(1, 12);
	assert_false(said.quorate);
	assert_int_equal(clients[1].n_events, 0);
	engine->clients->closed(e, &clients[1]);
	ring(2, 16);
	assert_true(said.quorate);
	assert_int_equal(clients[0].event_type, CN_EVENT_VOTEQUORUM_QUORUM);
	assert_int_equal(engine->clients->opened(e, &clients[1]), 0);
}

/** @return whether the tracking client is told at once that there is quorum */
static bool suspend(bool suspended)
{
	struct cn_event_votequorum told;

	said.suspended = suspended;
	engine->control->quorum(e, &said);
	assert_int_equal(clients[0].event_type, CN_EVENT_VOTEQUORUM_QUORUM);
	memcpy(&told, clients[0].event, sizeof told);
	return told.value != 0;
}

static void track__quorum_is_suspended__clients_have_none_and_the_votes_stand(void **state)
{
	struct cn_req_votequorum_track t = {.flags = CN_IPC_TRACK_CHANGES};

	(void)state;
	assert_int_equal(ask(&clients[0], CN_REQ_VOTEQUORUM_TRACK, &t, sizeof t), CN_CS_OK);
	assert_false(suspend(true));
	assert_true(suspend(false));
	assert_false(suspend(true));
	ring(3, 12);
	assert_true(said.quorate);
	assert_false(suspend(true));
	assert_true(suspend(false));
}

/* The device. */

static void device__names_that_cannot_be__refused_or_cut_off(void **state)
{
	struct cn_req_votequorum_device d = named("");
	const uint16_t last = CN_REQ_VOTEQUORUM_MASTER_WINS;

	(void)state;
	for (uint16_t type = CN_REQ_VOTEQUORUM_REGISTER; type <= last; type++) {
		assert_int_equal(device(type, &d), CN_CS_INVALID_PARAM);
		memset(d.name, 'x', sizeof d.name);
		assert_int_equal(raw(&clients[0], type, &d, sizeof d), CN_TAKE_BAD);
		d = named("dev");
		memset(d.other, 'x', sizeof d.other);
		assert_int_equal(raw(&clients[0], type, &d, sizeof d), CN_TAKE_BAD);
		d = named("");
	}
}

/** Registers a device. */
static void registered(struct cn_client *c)
{
	struct cn_req_votequorum_device d = named("dev");
	uint32_t before = c->n_replies;

	assert_int_equal(raw(c, CN_REQ_VOTEQUORUM_REGISTER, &d, sizeof d), CN_TAKE_DONE);
	assert_int_equal(c->n_replies, before); /* once it has come back */
	deliver();
	assert_int_equal(c->n_replies, before + 1);
	assert_int_equal(c->error, CN_CS_OK);
}

static void device__registering_client_goes__nobody_is_answered(void **state)
{
	struct cn_req_votequorum_device d = named("dev");
	uint32_t before = clients[2].n_replies;

	(void)state;
	assert_int_equal(raw(&clients[2], CN_REQ_VOTEQUORUM_REGISTER, &d, sizeof d), CN_TAKE_DONE);
	assert_int_equal(device(CN_REQ_VOTEQUORUM_REGISTER, &d), CN_CS_TRY_AGAIN);
	engine->clients->closed(e, &clients[2]);
	deliver();
	assert_int_equal(clients[2].n_replies, before);
	registered(&clients[0]);
	assert_int_equal(engine->clients->opened(e, &clients[2]), 0);
}

/** A name that we know from others is told to new members; that registers no device of ours. */
static void device__of_another_node__never_ours(void **state)
{
	struct cn_vq_wire w = {.fn = CN_VQ_WIRE_QDEVICE_REG, .value = 1, .name = "dev"};
	struct cn_rep_votequorum_info info;

	(void)state;
	assert_int_equal(hear(2, &w), CN_OK);
	ring(2, 12);
	deliver();
	assert_int_equal(set(CN_REQ_VOTEQUORUM_GETINFO, 0, 0), CN_CS_OK);
	memcpy(&info, clients[0].data, sizeof info);
	assert_int_equal(info.flags & 0x40, 0);
}

static void device__polls_and_falls_silent__votes_then_loses_its_vote(void **state)
{
	struct cn_req_votequorum_device d = named("dev");
	struct cn_rep_votequorum_info info;

	(void)state;
	registered(&clients[0]);
	d.seq = 12;
	assert_int_equal(device(CN_REQ_VOTEQUORUM_POLL, &d), CN_CS_MESSAGE_ERROR);
	d = named("other");
	assert_int_equal(device(CN_REQ_VOTEQUORUM_POLL, &d), CN_CS_INVALID_PARAM);
	d = named("dev");
	assert_int_equal(device(CN_REQ_VOTEQUORUM_POLL, &d), CN_CS_OK);
	deliver();
	assert_int_equal(set(CN_REQ_VOTEQUORUM_GETINFO, 0, 0), CN_CS_OK);
	memcpy(&info, clients[0].data, sizeof info);
	assert_int_equal(info.flags & 0x1c0, 0x1c0);
	/* A new ring waits for its poll, a long time. */
	n_done = 0;
	ring_begins(1, 12);
	assert_int_equal(n_done, 0);
	assert_true(engine->control->deadline(e) == now + CN_SEC(30));
	now += CN_SEC(30);
	engine->control->on_time(e, now);
	assert_int_equal(n_done, 1);
	ring_ends(1);
	assert_int_equal(set(CN_REQ_VOTEQUORUM_GETINFO, 0, 0), CN_CS_OK);
	memcpy(&info, clients[0].data, sizeof info);
	assert_int_equal(info.flags & 0x1c0, 0x40);
}

/** @return flags that the others know of this node when the view is in effect */
static uint32_t flags_told(void)
{
	uint32_t flags = 0;
	struct cn_vq_wire w;

	for (unsigned i = 0; i < n_queue; i++) {
		assert_int_equal(cn_vq_wire_decode(
					 queue[i].function, queue[i].data, queue[i].len, false, &w),
			CN_OK);
		if (!queue[i].waits && w.fn == CN_VQ_WIRE_NODEINFO && w.node == 1) {
			flags = w.flags;
		}
	}
	return flags;
}

/** The others would think that the device still lets us win. */
static void device__votes_against_a_new_ring__told_ahead_of_our_barrier(void **state)
{
	struct cn_req_votequorum_device d = named("dev");

	(void)state;
	registered(&clients[0]);
	assert_int_equal(device(CN_REQ_VOTEQUORUM_MASTER_WINS, &d), CN_CS_OK);
	assert_int_equal(device(CN_REQ_VOTEQUORUM_POLL, &d), CN_CS_OK);
	deliver();
	n_done = 0;
	ring_begins(1, 12);
	assert_true((flags_told() & CN_VOTE_CAST) != 0);
	d.seq = 12;
	d.value = 0;
	assert_int_equal(device(CN_REQ_VOTEQUORUM_POLL, &d), CN_CS_OK);
	assert_int_equal(n_done, 1);
	assert_int_equal(flags_told() & (CN_VOTE_MASTER | CN_VOTE_ALIVE | CN_VOTE_CAST),
		CN_VOTE_MASTER | CN_VOTE_ALIVE);
	ring_ends(1);
	assert_false(said.quorate);
	assert_int_equal(n_queue, 0); /* nothing old comes behind it */
}

static void device__unregistered_and_renamed__as_asked(void **state)
{
	struct cn_req_votequorum_device d = named("dev");
	const uint16_t last = CN_REQ_VOTEQUORUM_MASTER_WINS;

	(void)state;
	for (uint16_t type = CN_REQ_VOTEQUORUM_UNREGISTER; type <= last; type++) {
		(void)snprintf(d.other, sizeof d.other, "new");
		assert_int_equal(device(type, &d), CN_CS_NOT_EXIST);
	}
	registered(&clients[0]);
	assert_int_equal(device(CN_REQ_VOTEQUORUM_UPDATE, &d), CN_CS_OK);
	deliver();
	assert_int_equal(device(CN_REQ_VOTEQUORUM_MASTER_WINS, &d), CN_CS_INVALID_PARAM);
	d = named("new");
	assert_int_equal(device(CN_REQ_VOTEQUORUM_MASTER_WINS, &d), CN_CS_OK);
	assert_int_equal(cn_map_u8(host.keys, "runtime.votequorum.qdevice_master_wins", 9), 1);
	assert_int_equal(device(CN_REQ_VOTEQUORUM_UNREGISTER, &d), CN_CS_OK);
	deliver();
	assert_int_equal(device(CN_REQ_VOTEQUORUM_UNREGISTER, &d), CN_CS_NOT_EXIST);
}

/** Four become three, and before the window is over one is alone. */
static void last_man__window_ends_while_members_change__no_quorum_for_a_minority(void **state)
{
	struct cn_view v = {
		.rep = 1, .ring_seq = 20, .n_members = 1, .members = (const uint32_t[]){1}};

	(void)state;
	assert_int_equal(cn_map_set_u8(host.keys, "quorum.last_man_standing", 1), 0);
	assert_int_equal(restart(), 3);
	ring(4, 12);
	ring(3, 16);
	assert_true(said.quorate);
	syncing = true;
	engine->ordered->sync_init(e, &v);
	now += CN_SEC(10);
	engine->control->on_time(e, now);
	assert_true(engine->control->deadline(e) > now);
	engine->ordered->sync_process(e);
	ring_ends(1);
	assert_false(said.quorate);
	/* It is over all the same, and changes nothing any more. */
	assert_true(engine->control->deadline(e) <= now);
	engine->control->on_time(e, now);
	assert_false(said.quorate);
}

/* Messages. */

static void message__of_nodes_that_lie__no_harm(void **state)
{
	(void)state;
	for (uint32_t i = 0; i < 5000; i++) {
		struct cn_vq_wire w = {.fn = (uint16_t)(i % 2),
			.node = i * 2654435761u,
			.votes = i * 40503u,
			.expected = UINT32_MAX - i,
			.flags = i * 97,
			.value = i * 7,
			.param = (uint8_t)(i % 7)};

		assert_int_equal(hear(2 + i % 2, &w), CN_OK);
	}
	assert_int_equal(hear(99, &(struct cn_vq_wire){.votes = 5}), CN_OK); /* of a device */
	assert_int_equal(set(CN_REQ_VOTEQUORUM_GETINFO, 1, 0), CN_CS_OK);
}

static void configuration__changes_at_run_time__told_to_the_others(void **state)
{
	struct cn_vq_wire w;

	(void)state;
	n_queue = 0;
	assert_int_equal(cn_map_set_u32(host.keys, "quorum.expected_votes", 5), 0);
	assert_true(engine->control->deadline(e) <= now);
	engine->control->on_time(e, now);
	assert_int_equal(n_queue, 3); /* self, device, what all expect */
	assert_int_equal(
		cn_vq_wire_decode(queue[2].function, queue[2].data, queue[2].len, false, &w),
		CN_OK);
	assert_int_equal(w.param, CN_VQ_WIRE_EXPECTED);
	assert_int_equal(w.value, 5);
	deliver();
	assert_int_equal(cn_map_u32(host.keys, "runtime.votequorum.ev_barrier", 0), 5);
	/* What is read once stays. */
	assert_int_equal(cn_map_set_u8(host.keys, "quorum.wait_for_all", 1), 0);
	engine->control->on_time(e, now);
	deliver();
	assert_int_equal(cn_map_u8(host.keys, "runtime.votequorum.wait_for_all_status", 9), 9);
}

static enum cn_verdict hear_extra(uint32_t sender, uint32_t node)
{
	static uint8_t msg[CN_SVC_HEADER + CN_VQ_WIRE_EXTRA_BODY_MAX];
	const struct cn_vq_wire_extra w = {.node = node, .len = 1, .data = "x"};
	struct cn_svc_msg m = {.data = msg, .node = sender, .function = CN_VQ_WIRE_EXTRA_INFO};

	m.len = CN_SVC_HEADER + cn_vq_wire_extra_encode(&w, msg + CN_SVC_HEADER);
	return engine->ordered->message(e, &m);
}

static void extra_info__forged_too_long_or_queue_full__nothing_is_kept(void **state)
{
	static struct cn_req_votequorum_extra x = {.len = CN_IPC_VOTEQUORUM_EXTRA_MAX + 1};

	(void)state;
	assert_int_equal(raw(&clients[0], CN_REQ_VOTEQUORUM_SET_EXTRA, &x, sizeof x), CN_TAKE_BAD);
	x.len = 1;
	room = 0;
	assert_int_equal(
		ask(&clients[0], CN_REQ_VOTEQUORUM_SET_EXTRA, &x, sizeof x), CN_CS_TRY_AGAIN);
	assert_int_equal(set(CN_REQ_VOTEQUORUM_GET_EXTRA, 0, 0), CN_CS_NOT_EXIST);
	assert_int_equal(hear_extra(9, 9), CN_DROP_BODY);
	assert_int_equal(hear_extra(3, 2), CN_DROP_BODY);
	assert_int_equal(set(CN_REQ_VOTEQUORUM_GET_EXTRA, 2, 0), CN_CS_NOT_EXIST);
	assert_int_equal(hear_extra(2, 2), CN_OK);
	assert_int_equal(set(CN_REQ_VOTEQUORUM_GET_EXTRA, 2, 0), CN_CS_OK);
}

int main(void)
{
#define T(t) cmocka_unit_test_setup_teardown(t, setup, teardown)
	const struct CMUnitTest tests[] = {
		T(init__no_provider__left_out),
		T(init__expected_votes_are_tracked__the_highest_outlives_the_daemon),
		T(init__one_node_is_a_quorum__range_is_published),
		T(request__every_type_and_length__bad_or_answered),
		T(request__random_bodies__answered_and_still_sane),
		T(request__ids_and_numbers_out_of_range__refused),
		T(request__queue_is_full__told_so),
		T(request__flood_of_orders__each_answered_and_applied),
		T(track__deaf_and_doubled__no_harm),
		T(track__quorum_is_suspended__clients_have_none_and_the_votes_stand),
		T(device__names_that_cannot_be__refused_or_cut_off),
		T(device__registering_client_goes__nobody_is_answered),
		T(device__of_another_node__never_ours),
		T(device__polls_and_falls_silent__votes_then_loses_its_vote),
		T(device__votes_against_a_new_ring__told_ahead_of_our_barrier),
		T(device__unregistered_and_renamed__as_asked),
		T(last_man__window_ends_while_members_change__no_quorum_for_a_minority),
		T(message__of_nodes_that_lie__no_harm),
		T(configuration__changes_at_run_time__told_to_the_others),
		T(extra_info__forged_too_long_or_queue_full__nothing_is_kept),
	};

	return cmocka_run_group_tests_name("votequorum", tests, NULL, NULL);
}
