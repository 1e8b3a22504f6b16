/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The quorum engine between a host and clients that the test plays: who is told what, hostile
 * requests of every kind, clients that take no events.
 */
#include "controlplane/cmap/cmap_store.h"
#include "controlplane/engines/engine.h"
#include "ipc-shm/proto/quorum.h"
#include "tests/unit/support/fake_client.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
/* after the four that it wants before it */
#include <cmocka.h>

#define N_CLIENTS 2u

static struct cn_cmap_store *store;
static const struct cn_engine *const engine = &cn_engine_v1;
static void *e;
static struct cn_client clients[N_CLIENTS];
static struct cn_quorum quorum;
static unsigned n_logged;

static void host_log(void *env, int priority, const char *text)
{
	(void)env;
	(void)priority;
	assert_non_null(text);
	n_logged++;
}

static void host_sync_done(void *env)
{
	(void)env;
}

static const struct cn_quorum *host_quorum(void *env)
{
	(void)env;
	return &quorum;
}

static struct cn_host host = {.size = sizeof host,
	.abi = CN_ENGINE_ABI,
	.node = 1,
	.clients = &fake_client_api,
	.log = host_log,
	.quorum = host_quorum,
	.sync_done = host_sync_done};

static const uint32_t ids[] = {1, 2, 3};

/** A ring of `n` of the nodes, of which the first `n_trans` came along. */
static void ring(uint32_t n, uint32_t n_trans, uint64_t seq)
{
	struct cn_view v = {.rep = 1,
		.ring_seq = seq,
		.n_members = n,
		.n_trans = n_trans,
		.members = ids,
		.trans = ids};

	engine->ordered->sync_init(e, &v);
	engine->ordered->sync_process(e);
	engine->ordered->sync_activate(e);
	quorum.view = v;
	quorum.quorate = n >= 2;
	engine->control->quorum(e, &quorum);
}

static int setup(void **state)
{
	(void)state;
	assert_int_equal(cn_cmap_store_open(&store), 0);
	host.keys = cn_cmap_store_map(store);
	memset(clients, 0, sizeof clients);
	memset(&quorum, 0, sizeof quorum);
	n_logged = 0;
	assert_int_equal(engine->init(&host, &e), 0);
	for (unsigned i = 0; i < N_CLIENTS; i++) {
		assert_int_equal(engine->clients->opened(e, &clients[i]), 0);
	}
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	engine->exit(e);
	cn_cmap_store_close(store);
	return 0;
}

static enum cn_take raw(struct cn_client *c, uint16_t type, const void *body, uint32_t len)
{
	struct cn_request r = {.type = type, .body = body, .len = len};

	return engine->clients->request(e, c, &r);
}

/** The number that a client was answered. */
static uint32_t answer(const struct cn_client *c)
{
	uint32_t v;

	assert_int_equal(c->len, sizeof v);
	memcpy(&v, c->data, sizeof v);
	return v;
}

static uint32_t track(struct cn_client *c, uint32_t flags, uint32_t nodelist)
{
	struct cn_req_quorum_track t = {.flags = flags, .nodelist = nodelist};

	assert_int_equal(raw(c, CN_REQ_QUORUM_TRACK, &t, sizeof t), CN_TAKE_DONE);
	return c->error;
}

static void init__unknown_provider__daemon_does_not_start(void **state)
{
	void *other = NULL;

	(void)state;
	assert_int_equal(cn_map_set_str(host.keys, "quorum.provider", "corosync_ykd"), 0);
	assert_int_equal(engine->init(&host, &other), -EINVAL);
	assert_int_equal(n_logged, 1);
}

static void request__every_type_and_length__bad_or_answered(void **state)
{
	static uint64_t zeros[16];

	(void)state;
	for (uint16_t type = 0; type < 20; type++) {
		unsigned taken = 0;

		for (uint32_t len = 0; len <= sizeof zeros; len++) {
			uint32_t before = clients[0].n_replies;
			enum cn_take t = raw(&clients[0], type, zeros, len);

			assert_true(t == CN_TAKE_DONE || t == CN_TAKE_BAD);
			assert_int_equal(clients[0].n_replies, before + (t == CN_TAKE_DONE));
			taken += t == CN_TAKE_DONE;
		}
		assert_int_equal(taken, type >= 1 && type <= CN_REQ_QUORUM_UNTRACK);
	}
	assert_int_equal(raw(&clients[0], UINT16_MAX, zeros, 0), CN_TAKE_BAD);
}

static void request__flood__each_answered(void **state)
{
	(void)state;
	ring(3, 0, 4);
	for (uint32_t i = 0; i < 100000; i++) {
		assert_int_equal(raw(&clients[0], CN_REQ_QUORUM_GETQUORATE, NULL, 0), CN_TAKE_DONE);
		assert_int_equal(answer(&clients[0]), 1);
		(void)track(&clients[0], i, i & 1); /* what it answers is another test's */
	}
	assert_int_equal(clients[0].n_replies, 200000);
}

/** @return what a client is told when it asks whether there is a provider */
static uint32_t ask_type(void)
{
	assert_int_equal(raw(&clients[0], CN_REQ_QUORUM_TYPE, NULL, 0), CN_TAKE_DONE);
	return answer(&clients[0]);
}

static void request_type__key_is_written_later__as_at_the_start(void **state)
{
	(void)state;
	assert_int_equal(ask_type(), 0);
	assert_int_equal(cn_map_set_str(host.keys, "quorum.provider", "corosync_votequorum"), 0);
	assert_int_equal(ask_type(), 0);
	engine->exit(e);
	assert_int_equal(engine->init(&host, &e), 0);
	assert_int_equal(engine->clients->opened(e, &clients[0]), 0);
	assert_int_equal(host.keys->ops->del(host.keys, "quorum.provider"), 0);
	assert_int_equal(ask_type(), 1);
}

static void track__changes__told_who_came_and_went(void **state)
{
	struct cn_event_quorum_nodelist n;
	const uint32_t *list = (const uint32_t *)(const void *)(clients[0].event + sizeof n);

	(void)state;
	assert_int_equal(track(&clients[0], CN_IPC_TRACK_ONLY, 1), CN_CS_OK);
	assert_int_equal(track(&clients[0], CN_IPC_TRACK_ONLY, 1), CN_CS_EXIST);
	assert_int_equal(clients[0].n_events, 0);
	ring(3, 0, 4);
	assert_int_equal(clients[0].n_events, 2);
	assert_int_equal(clients[0].event_type, CN_EVENT_QUORUM_QUORUM);
	engine->clients->closed(e, &clients[1]);
	ring(3, 3, 12);
	assert_int_equal(clients[0].n_events, 4);
	/* Of three one comes into a view that is interrupted, and all into the next one: two were
	 * elsewhere meanwhile, and are in both lists. */
	engine->ordered->sync_init(e, &(struct cn_view){.rep = 1,
					      .ring_seq = 8,
					      .n_members = 3,
					      .n_trans = 1,
					      .members = ids,
					      .trans = ids});
	engine->ordered->sync_abort(e);
	engine->ordered->sync_init(e, &quorum.view);
	engine->ordered->sync_activate(e);
	memcpy(&n, clients[0].event, sizeof n);
	assert_int_equal(clients[0].event_type, CN_EVENT_QUORUM_NODELIST);
	assert_true(n.seq == 12);
	assert_int_equal(n.n_members, 3);
	assert_int_equal(n.n_joined, 2);
	assert_int_equal(n.n_left, 2);
	assert_int_equal(list[3], 2);
	assert_int_equal(list[6], 3);
	assert_int_equal(engine->clients->opened(e, &clients[1]), 0);
}

static void track__deaf_client__others_are_told(void **state)
{
	(void)state;
	assert_int_equal(track(&clients[0], CN_IPC_TRACK_ONLY, 1), CN_CS_OK);
	assert_int_equal(track(&clients[1], CN_IPC_TRACK_ONLY, 0), CN_CS_OK);
	clients[0].deaf = true;
	ring(1, 0, 4);
	assert_int_equal(clients[0].n_events, 0);
	assert_int_equal(clients[1].n_events, 1);
	assert_int_equal(raw(&clients[1], CN_REQ_QUORUM_UNTRACK, NULL, 0), CN_TAKE_DONE);
	ring(2, 1, 8);
	assert_int_equal(clients[1].n_events, 1);
}

static void message__of_this_service__dropped(void **state)
{
	uint8_t data[64] = {0};

	(void)state;
	assert_int_equal(engine->ordered->message(
				 e, &(struct cn_svc_msg){.data = data, .len = 64, .node = 2}),
		CN_DROP_SERVICE);
}

int main(void)
{
#define T(t) cmocka_unit_test_setup_teardown(t, setup, teardown)
	const struct CMUnitTest tests[] = {
		T(init__unknown_provider__daemon_does_not_start),
		T(request__every_type_and_length__bad_or_answered),
		T(request__flood__each_answered),
		T(request_type__key_is_written_later__as_at_the_start),
		T(track__changes__told_who_came_and_went),
		T(track__deaf_client__others_are_told),
		T(message__of_this_service__dropped),
	};

	return cmocka_run_group_tests_name("quorum", tests, NULL, NULL);
}
