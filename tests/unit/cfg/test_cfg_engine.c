/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The cfg engine between a host and clients that the test plays: requests well and ill formed, how
 * a shutdown is decided, reloads, and what messages of other nodes do.
 */
#include "controlplane/cmap/cmap_store.h"
#include "controlplane/engines/cfg/cfg_clients.h"
#include "controlplane/engines/cfg/cfg_wire.h"
#include "controlplane/engines/engine.h"
#include "ipc-shm/proto/cfg.h"
#include "tests/unit/support/fake_client.h"

#include <arpa/inet.h>
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
/* after the four that it wants before it */
#include <cmocka.h>

#define N_CLIENTS 4u

static struct cn_cmap_store *store;
static const struct cn_engine *const engine = &cn_engine_v1;
static void *e;
static struct cn_client clients[N_CLIENTS];
static struct cn_client *const a = &clients[0];
static struct cn_client *const b = &clients[1];
static struct cn_client *const d = &clients[2];
static cn_ns now = CN_SEC(1);
static int stopped;
static int died;
static bool full;
static uint32_t n_sent;
static uint16_t sent_fn;
static uint8_t sent[CN_SVC_HEADER + CN_CFG_WIRE_KILL_LEN];
static uint32_t sent_len;
static char logged[512];
static cn_manage_agreed asked;
static void *asked_arg;
static uint32_t n_asked;
static cn_manage_reloaded reloaded;
static void *reloaded_arg;
static uint32_t n_reloads;
static int reload_rc;
static bool reload_later;
static uint64_t reload_id;
static int reopen_rc;
static bool is_knet;

/* The host. */

static void host_log(void *env, int priority, const char *text)
{
	(void)env;
	(void)priority;
	(void)strncpy(logged, text, sizeof logged - 1);
}

static cn_ns host_now(void *env)
{
	(void)env;
	return now;
}

static void host_stop(void *env, int status)
{
	(void)env;
	stopped = status;
}

static void host_die(void *env, int status)
{
	(void)env;
	died = status;
}

static bool host_send(void *env, uint16_t function, const void *body, uint32_t len, bool safe)
{
	(void)env;
	(void)safe;
	assert_true(len <= CN_CFG_WIRE_KILL_LEN);
	if (full) {
		return false;
	}
	sent_fn = function;
	sent_len = CN_SVC_HEADER + len;
	if (len != 0) {
		memcpy(sent + CN_SVC_HEADER, body, len);
	}
	n_sent++;
	return true;
}

/** Nodes 1 to 3 have one address each, node 2 a second one of the other family. */
static uint32_t host_links(void *env, uint32_t node, struct cn_node_link *ret, uint32_t cap)
{
	(void)env;
	assert_true(cap >= 2);
	if (node == 0 || node > 3) {
		return 0;
	}
	ret[0] = (struct cn_node_link){.up = true, .family = AF_INET, .mtu = 1410};
	memcpy(ret[0].addr, (uint8_t[]){10, 77, 0, (uint8_t)node}, 4);
	if (node == 2) {
		ret[1] = (struct cn_node_link){.number = 3, .family = AF_INET6, .mtu = 1400};
		ret[1].addr[15] = 1;
	}
	return node == 2 ? 2 : 1;
}

/** With knet, only link 0 to node 3 is up. */
static bool host_knet_links(void *env, uint32_t node, struct cn_link_to_node *ret, uint32_t cap)
{
	(void)env;
	if (is_knet) {
		memset(ret, 0, cap * sizeof *ret);
		ret[0] = (struct cn_link_to_node){node == 2 || node == 3, node == 3, 1397};
	}
	return is_knet;
}

static int host_reopen_logs(void *env)
{
	(void)env;
	return reopen_rc;
}

static void host_reload_ask(void *env, cn_manage_agreed fn, void *arg)
{
	(void)env;
	n_asked++;
	asked = fn;
	asked_arg = arg;
}

static void host_reload(void *env, cn_manage_reloaded fn, void *arg, uint64_t id)
{
	(void)env;
	n_reloads++;
	reload_id = id;
	if (!reload_later) {
		fn(arg, id, reload_rc);
	}
	reloaded = fn;
	reloaded_arg = arg;
}

static const struct cn_manage manage = {.size = sizeof manage,
	.links = host_links,
	.die = host_die,
	.reopen_logs = host_reopen_logs,
	.reload_ask = host_reload_ask,
	.reload = host_reload,
	.knet_links = host_knet_links};

static struct cn_host host = {.size = sizeof host,
	.abi = CN_ENGINE_ABI,
	.node = 1,
	.clients = &fake_client_api,
	.log = host_log,
	.now = host_now,
	.stop = host_stop,
	.send = host_send,
	.manage = &manage};

static void change(const uint32_t *members, uint32_t n)
{
	engine->ordered->change(e, false, &(struct cn_view){.n_members = n, .members = members});
}

static int setup(void **state)
{
	(void)state;
	assert_int_equal(cn_cmap_store_open(&store), 0);
	host.keys = cn_cmap_store_map(store);
	memset(clients, 0, sizeof clients);
	stopped = died = -1;
	full = reload_later = false;
	n_sent = n_asked = n_reloads = 0;
	reload_rc = reopen_rc = 0;
	assert_int_equal(engine->init(&host, &e), 0);
	for (unsigned i = 0; i < N_CLIENTS; i++) {
		assert_int_equal(engine->clients->opened(e, &clients[i]), 0);
	}
	change((const uint32_t[]){1, 2}, 2);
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

/** Asks something that is answered at once. @return the error */
static uint32_t ask(struct cn_client *c, uint16_t type, const void *body, uint32_t len)
{
	uint32_t before = c->n_replies;

	assert_int_equal(raw(c, type, body, len), CN_TAKE_DONE);
	assert_int_equal(c->n_replies, before + 1);
	return c->error;
}

static uint32_t ask_number(struct cn_client *c, uint16_t type, uint32_t v)
{
	return ask(c, type, &v, sizeof v);
}

/** Answers what a client has last been asked. */
static uint32_t ask_reply(struct cn_client *c, uint32_t yes)
{
	struct cn_event_cfg_shutdown asks;
	struct cn_req_cfg_reply r = {.yes = yes};

	memcpy(&asks, c->event, sizeof asks);
	r.round = asks.round;
	return ask(c, CN_REQ_CFG_REPLY, &r, sizeof r);
}

/** Asks something that is answered later. */
static void begin(struct cn_client *c, uint16_t type, uint32_t v)
{
	uint32_t before = c->n_replies;

	assert_int_equal(raw(c, type, &v, type == CN_REQ_CFG_RELOAD ? 0 : sizeof v), CN_TAKE_DONE);
	assert_int_equal(c->n_replies, before);
}

static void close_client(struct cn_client *c)
{
	engine->clients->closed(e, c);
	assert_int_equal(engine->clients->opened(e, c), 0); /* for the end of the test */
}

/** What was sent comes back in the order. */
static enum cn_verdict deliver(uint32_t node)
{
	struct cn_svc_msg m = {.data = sent, .len = sent_len, .node = node, .function = sent_fn};

	return engine->ordered->message(e, &m);
}

/* Requests. */

static void request__malformed__client_is_cut_off(void **state)
{
	uint8_t body[600] = {0};
	struct cn_req_cfg_kill kill = {.nodeid = 2, .len = 5};

	(void)state;
	for (uint32_t len = 0; len < sizeof body; len++) {
		for (uint16_t type = 0; type < 14; type++) {
			bool plain = type == CN_REQ_CFG_RINGS || type == CN_REQ_CFG_TRACK ||
				     type == CN_REQ_CFG_UNTRACK || type == CN_REQ_CFG_LOCAL ||
				     type == CN_REQ_CFG_RELOAD || type == CN_REQ_CFG_REOPEN_LOGS;
			bool number = type == CN_REQ_CFG_NODE || type == CN_REQ_CFG_ADDRESSES ||
				      type == CN_REQ_CFG_SHUTDOWN;
			bool well = (plain && len == 0) || (number && len == 4) ||
				    (type == CN_REQ_CFG_KILL && len == sizeof kill) ||
				    (type == CN_REQ_CFG_REPLY && len == 8);
			if (!well) {
				assert_int_equal(raw(a, type, body, len), CN_TAKE_BAD);
			}
		}
	}
	memcpy(body, &kill, sizeof kill);
	for (uint32_t len = 0; len < 64; len++) {
		if (len != sizeof kill + 5) {
			assert_int_equal(raw(a, CN_REQ_CFG_KILL, body, len), CN_TAKE_BAD);
		}
	}
	kill.len = 256;
	memcpy(body, &kill, sizeof kill);
	assert_int_equal(raw(a, CN_REQ_CFG_KILL, body, sizeof kill + 256), CN_TAKE_BAD);
	kill.len = UINT32_MAX;
	memcpy(body, &kill, sizeof kill);
	assert_int_equal(raw(a, CN_REQ_CFG_KILL, body, sizeof kill - 1), CN_TAKE_BAD);
	assert_int_equal(raw(a, CN_REQ_CFG_KILL, body, sizeof kill), CN_TAKE_BAD);
	assert_int_equal(n_sent, 0);
}

static void request__state__links_and_nodes(void **state)
{
	struct cn_rep_cfg_rings rings;
	struct cn_rep_cfg_node node;
	struct cn_rep_cfg_addresses addresses;
	struct cn_rep_cfg_local local;

	(void)state;
	assert_int_equal(ask(a, CN_REQ_CFG_RINGS, NULL, 0), CN_CS_OK);
	memcpy(&rings, a->data, sizeof rings);
	assert_int_equal(rings.n, 1);
	assert_string_equal(rings.name[0], "0 10.77.0.1");
	assert_string_equal(rings.state[0], "OK");
	assert_int_equal(ask_number(a, CN_REQ_CFG_NODE, 2), CN_CS_OK);
	memcpy(&node, a->data, sizeof node);
	assert_int_equal(node.reachable, 1);
	assert_int_equal(node.link[0].enabled && node.link[0].connected, 1);
	assert_int_equal(node.link[0].mtu, 1410);
	assert_string_equal(node.link[0].src, "10.77.0.2");
	assert_string_equal(node.link[3].src, "::1");
	assert_int_equal(node.link[3].enabled, 0);
	assert_int_equal(ask_number(a, CN_REQ_CFG_NODE, 3), CN_CS_OK);
	memcpy(&node, a->data, sizeof node);
	assert_int_equal(node.reachable || node.link[0].connected, 0);
	assert_int_equal(node.link[0].enabled, 1);
	assert_int_equal(ask_number(a, CN_REQ_CFG_NODE, 99), CN_CS_OK);
	assert_int_equal(ask_number(a, CN_REQ_CFG_ADDRESSES, 2), CN_CS_OK);
	memcpy(&addresses, a->data, sizeof addresses);
	assert_int_equal(addresses.n, 2);
	assert_int_equal(addresses.list[1].family, AF_INET6);
	assert_int_equal(ask_number(a, CN_REQ_CFG_ADDRESSES, 0), CN_CS_OK);
	memcpy(&addresses, a->data, sizeof addresses);
	assert_int_equal(addresses.list[0].addr[3], 1);
	assert_int_equal(ask_number(a, CN_REQ_CFG_ADDRESSES, 99), CN_CS_NOT_EXIST);
	assert_int_equal(ask(a, CN_REQ_CFG_LOCAL, NULL, 0), CN_CS_OK);
	memcpy(&local, a->data, sizeof local);
	assert_int_equal(local.nodeid, 1);
	assert_int_equal(ask(a, CN_REQ_CFG_REOPEN_LOGS, NULL, 0), CN_CS_OK);
	reopen_rc = -EROFS;
	assert_int_equal(ask(a, CN_REQ_CFG_REOPEN_LOGS, NULL, 0), CN_CS_FAILED_OPERATION);
}

static void request__state_with_knet__by_links_not_by_membership(void **state)
{
	struct cn_rep_cfg_rings rings;
	struct cn_rep_cfg_node node;

	(void)state;
	is_knet = true;
	assert_int_equal(cn_map_set_u32(host.keys, "nodelist.node.0.nodeid", 3), 0);
	assert_int_equal(cn_map_set_u32(host.keys, "nodelist.node.1.nodeid", 1), 0);
	assert_int_equal(cn_map_set_u32(host.keys, "nodelist.node.2.nodeid", 2), 0);
	assert_int_equal(ask(a, CN_REQ_CFG_RINGS, NULL, 0), CN_CS_OK);
	memcpy(&rings, a->data, sizeof rings);
	assert_string_equal(rings.state[0], "3n1");
	assert_int_equal(ask_number(a, CN_REQ_CFG_NODE, 3), CN_CS_OK);
	memcpy(&node, a->data, sizeof node);
	assert_true(node.reachable && node.link[0].connected);
	assert_int_equal(node.link[0].mtu, 1397);
	assert_string_equal(node.link[0].src, "10.77.0.1");
	assert_string_equal(node.link[0].dst, "10.77.0.3");
	assert_int_equal(ask_number(a, CN_REQ_CFG_NODE, 2), CN_CS_OK);
	memcpy(&node, a->data, sizeof node);
	assert_true(!node.reachable && node.link[0].enabled && !node.link[3].enabled);
	assert_int_equal(ask_number(a, CN_REQ_CFG_NODE, 1), CN_CS_OK);
	memcpy(&node, a->data, sizeof node);
	assert_true(node.reachable && node.link[0].mtu == 65535);
	assert_int_equal(ask_number(a, CN_REQ_CFG_NODE, 99), CN_CS_FAILED_OPERATION);
	is_knet = false;
}

/* The end of a node. */

static uint32_t ask_kill(uint32_t node, const char *reason)
{
	struct cn_req_cfg_kill head = {.nodeid = node, .len = (uint32_t)strlen(reason)};
	uint8_t body[sizeof head + CN_REQ_CFG_REASON_MAX];

	memcpy(body, &head, sizeof head);
	memcpy(body + sizeof head, reason, head.len);
	return ask(a, CN_REQ_CFG_KILL, body, (uint32_t)sizeof head + head.len);
}

static void kill__a_member__told_in_order_and_the_victim_dies(void **state)
{
	(void)state;
	assert_int_equal(ask_kill(3, "is no member"), CN_CS_NOT_EXIST);
	assert_int_equal(ask_kill(0, "is no node"), CN_CS_NOT_EXIST);
	assert_int_equal(n_sent, 0);
	assert_int_equal(ask_kill(2, "other"), CN_CS_OK);
	assert_int_equal(sent_fn, CN_CFG_WIRE_KILL);
	assert_int_equal(deliver(1), CN_OK);
	assert_int_equal(died, -1); /* it is for node 2 */
	full = true;
	assert_int_equal(ask_kill(2, "no room"), CN_CS_TRY_AGAIN);
	full = false;
	assert_int_equal(ask_kill(1, "line\nfeed"), CN_CS_OK);
	assert_int_equal(deliver(2), CN_OK);
	assert_int_equal(died, 255);
	assert_int_equal(stopped, -1);
	assert_non_null(strstr(logged, "line.feed"));
}

/* Shutdown. */

static void shutdown__nobody_tracks__leaves(void **state)
{
	(void)state;
	assert_int_equal(ask_number(a, CN_REQ_CFG_SHUTDOWN, CN_CFG_SHUTDOWN_REQUEST), CN_CS_OK);
	assert_int_equal(n_sent, 1);
	assert_int_equal(sent_fn, CN_CFG_WIRE_SHUTDOWN);
	assert_int_equal(deliver(2), CN_OK); /* another node's */
	assert_int_equal(stopped, -1);
	assert_int_equal(deliver(1), CN_OK);
	assert_int_equal(stopped, 0);
	assert_int_equal(died, -1);
}

static void shutdown__immediate__nobody_is_asked(void **state)
{
	(void)state;
	assert_int_equal(ask(b, CN_REQ_CFG_TRACK, NULL, 0), CN_CS_OK);
	assert_int_equal(ask_number(a, CN_REQ_CFG_SHUTDOWN, CN_CFG_SHUTDOWN_IMMEDIATE), CN_CS_OK);
	assert_int_equal(b->n_events, 0);
	full = true;
	assert_int_equal(
		ask_number(a, CN_REQ_CFG_SHUTDOWN, CN_CFG_SHUTDOWN_IMMEDIATE), CN_CS_TRY_AGAIN);
}

static void shutdown__answers__decide(void **state)
{
	static const struct {
		uint32_t flags, first, second, want;
	} t[] = {
		{CN_CFG_SHUTDOWN_REQUEST, 1, 1, CN_CS_OK},
		{CN_CFG_SHUTDOWN_REQUEST, 1, 0, CN_CS_BUSY},
		{CN_CFG_SHUTDOWN_REQUEST, 0, 1, CN_CS_BUSY},
		{CN_CFG_SHUTDOWN_REQUEST, 0, 0, CN_CS_BUSY},
		{CN_CFG_SHUTDOWN_REGARDLESS, 0, 0, CN_CS_OK},
		{CN_CFG_SHUTDOWN_REGARDLESS, 1, 0, CN_CS_OK},
		{77, 1, 7, CN_CS_OK},
	};

	(void)state;
	assert_int_equal(ask(b, CN_REQ_CFG_TRACK, NULL, 0), CN_CS_OK);
	assert_int_equal(ask(b, CN_REQ_CFG_TRACK, NULL, 0), CN_CS_OK);
	assert_int_equal(ask(d, CN_REQ_CFG_TRACK, NULL, 0), CN_CS_OK);
	for (uint32_t i = 0; i < CN_ARRAY_LEN(t); i++) {
		begin(a, CN_REQ_CFG_SHUTDOWN, t[i].flags);
		assert_int_equal(b->n_events, i + 1);
		assert_int_equal(d->n_events, i + 1);
		assert_int_equal(b->event_type, CN_EVENT_CFG_SHUTDOWN);
		assert_int_equal(b->event_len, sizeof(struct cn_event_cfg_shutdown));
		assert_memory_equal(b->event, &t[i].flags, 4);
		assert_int_equal(ask_number(&clients[3], CN_REQ_CFG_SHUTDOWN, 0), CN_CS_EXIST);
		assert_int_equal(ask_reply(b, t[i].first), CN_CS_OK);
		assert_int_equal(a->n_replies, i);
		assert_int_equal(ask_reply(d, t[i].second), CN_CS_OK);
		assert_int_equal(a->n_replies, i + 1);
		assert_int_equal(a->error, t[i].want);
		assert_true(engine->control->deadline(e) == CN_NEVER);
	}
	assert_int_equal(ask_reply(b, 1), CN_CS_OK); /* nothing is asked */
	assert_int_equal(n_sent, 4);
}

static void shutdown__no_answer__ends_with_the_time(void **state)
{
	(void)state;
	assert_int_equal(ask(b, CN_REQ_CFG_TRACK, NULL, 0), CN_CS_OK);
	begin(a, CN_REQ_CFG_SHUTDOWN, CN_CFG_SHUTDOWN_REQUEST);
	assert_true(engine->control->deadline(e) == now + CN_SEC(5));
	engine->control->on_time(e, now + CN_SEC(4));
	assert_int_equal(a->n_replies, 0);
	engine->control->on_time(e, now + CN_SEC(5));
	assert_int_equal(a->error, CN_CS_BUSY);
	assert_int_equal(b->n_events, 1);
	assert_int_equal(cn_map_set_u32(host.keys, "cfg.shutdown_timeout", 100), 0);
	begin(a, CN_REQ_CFG_SHUTDOWN, CN_CFG_SHUTDOWN_REGARDLESS);
	assert_true(engine->control->deadline(e) == now + CN_MS(100));
	engine->control->on_time(e, now + CN_MS(100));
	assert_int_equal(a->error, CN_CS_OK);
}

static void shutdown__clients_come_and_go__counted(void **state)
{
	(void)state;
	assert_int_equal(ask(a, CN_REQ_CFG_TRACK, NULL, 0), CN_CS_OK);
	assert_int_equal(ask(b, CN_REQ_CFG_TRACK, NULL, 0), CN_CS_OK);
	begin(a, CN_REQ_CFG_SHUTDOWN, CN_CFG_SHUTDOWN_REQUEST); /* who asks is not asked */
	assert_int_equal(a->n_events, 0);
	d->deaf = true;
	assert_int_equal(ask(d, CN_REQ_CFG_TRACK, NULL, 0), CN_CS_OK); /* it is asked, too late */
	assert_int_equal(ask_reply(b, 1), CN_CS_OK);
	assert_int_equal(a->n_replies, 1);
	close_client(d); /* that is a yes */
	assert_int_equal(a->n_replies, 2);
	assert_int_equal(a->error, CN_CS_OK);
	begin(a, CN_REQ_CFG_SHUTDOWN, CN_CFG_SHUTDOWN_REQUEST);
	close_client(a); /* nobody wants it any more */
	assert_true(engine->control->deadline(e) == CN_NEVER);
	begin(a, CN_REQ_CFG_SHUTDOWN, CN_CFG_SHUTDOWN_REQUEST);
	assert_int_equal(ask(b, CN_REQ_CFG_UNTRACK, NULL, 0), CN_CS_OK);
	assert_int_equal(a->n_replies, 3);
	assert_int_equal(ask(b, CN_REQ_CFG_UNTRACK, NULL, 0), CN_CS_OK);
	assert_int_equal(ask_number(a, CN_REQ_CFG_SHUTDOWN, 0), CN_CS_OK);
}

static void shutdown__answers_that_are_none__a_no_stands(void **state)
{
	struct cn_event_cfg_shutdown old;
	struct cn_req_cfg_reply late = {.yes = 1};

	(void)state;
	assert_int_equal(ask(b, CN_REQ_CFG_TRACK, NULL, 0), CN_CS_OK);
	assert_int_equal(ask(d, CN_REQ_CFG_TRACK, NULL, 0), CN_CS_OK);
	begin(a, CN_REQ_CFG_SHUTDOWN, CN_CFG_SHUTDOWN_REQUEST);
	memcpy(&old, d->event, sizeof old);
	engine->control->on_time(e, now + CN_SEC(5));
	assert_int_equal(a->error, CN_CS_BUSY);
	begin(a, CN_REQ_CFG_SHUTDOWN, CN_CFG_SHUTDOWN_REQUEST);
	assert_int_equal(ask_reply(b, 1), CN_CS_OK);
	assert_int_equal(ask_reply(b, 1), CN_CS_OK); /* a second time */
	memcpy(clients[3].event, b->event, sizeof old);
	assert_int_equal(ask_reply(&clients[3], 1), CN_CS_OK); /* it was not asked */
	late.round = old.round;
	assert_int_equal(ask(d, CN_REQ_CFG_REPLY, &late, sizeof late), CN_CS_OK);
	assert_int_equal(a->n_replies, 1);
	assert_int_equal(ask_reply(d, 0), CN_CS_OK);
	assert_int_equal(a->n_replies, 2);
	assert_int_equal(a->error, CN_CS_BUSY);
	assert_int_equal(n_sent, 0);
}

/* Reload. */

static void reload__agreed__answered_when_the_message_is_back(void **state)
{
	(void)state;
	begin(a, CN_REQ_CFG_RELOAD, 0);
	begin(b, CN_REQ_CFG_RELOAD, 0);
	assert_int_equal(n_asked, 1); /* one after the other */
	asked(asked_arg, 0);
	assert_int_equal(n_sent, 1);
	assert_int_equal(n_asked, 2);
	assert_int_equal(deliver(2), CN_OK); /* another node's with the same number */
	assert_int_equal(n_reloads, 1);
	assert_int_equal(a->n_replies, 0);
	assert_int_equal(deliver(1), CN_OK);
	assert_int_equal(n_reloads, 2);
	assert_int_equal(a->error, CN_CS_OK);
	reload_rc = -EINVAL;
	asked(asked_arg, 0);
	assert_int_equal(deliver(1), CN_OK);
	assert_int_equal(b->error, CN_CS_INVALID_PARAM);
	assert_int_equal(deliver(1), CN_OK); /* nobody waits for it */
	assert_int_equal(a->n_replies + b->n_replies, 2);
}

static void reload__takes_a_while__answered_when_it_is_done(void **state)
{
	(void)state;
	reload_later = true;
	begin(a, CN_REQ_CFG_RELOAD, 0);
	asked(asked_arg, 0);
	assert_int_equal(deliver(2), CN_OK);
	assert_int_equal(reload_id, 0); /* for no client of ours */
	assert_int_equal(deliver(1), CN_OK);
	assert_int_equal(a->n_replies, 0);
	reloaded(reloaded_arg, 0, 0);
	assert_int_equal(a->n_replies, 0);
	reloaded(reloaded_arg, reload_id, -EINVAL);
	assert_int_equal(a->n_replies, 1);
	assert_int_equal(a->error, CN_CS_INVALID_PARAM);
}

static void reload__refused_or_no_room__answered_at_once(void **state)
{
	static const struct {
		int rc;
		uint32_t error;
	} t[] = {{-EINVAL, CN_CS_INVALID_PARAM}, {-ENOMEM, CN_CS_NO_MEMORY},
		{-EAGAIN, CN_CS_TRY_AGAIN}, {-ENOTSUP, CN_CS_NOT_SUPPORTED},
		{-EIO, CN_CS_FAILED_OPERATION}};

	(void)state;
	for (uint32_t i = 0; i < CN_ARRAY_LEN(t); i++) {
		begin(a, CN_REQ_CFG_RELOAD, 0);
		asked(asked_arg, t[i].rc);
		assert_int_equal(a->error, t[i].error);
	}
	full = true;
	begin(a, CN_REQ_CFG_RELOAD, 0);
	asked(asked_arg, 0);
	assert_int_equal(a->error, CN_CS_TRY_AGAIN);
	assert_int_equal(n_sent, 0);
}

static void reload__client_dies_meanwhile__nobody_is_answered(void **state)
{
	uint32_t replies = a->n_replies;

	(void)state;
	begin(a, CN_REQ_CFG_RELOAD, 0);
	close_client(a);
	asked(asked_arg, 0);
	assert_int_equal(n_sent, 1);
	assert_int_equal(deliver(1), CN_OK);
	begin(a, CN_REQ_CFG_RELOAD, 0);
	asked(asked_arg, 0);
	close_client(a);
	assert_int_equal(deliver(1), CN_OK);
	begin(b, CN_REQ_CFG_RELOAD, 0);
	begin(a, CN_REQ_CFG_RELOAD, 0);
	close_client(a);
	asked(asked_arg, -EINVAL);
	assert_int_equal(n_asked, 3);
	assert_int_equal(a->n_replies, replies);
}

static void message__malformed_or_unknown__dropped(void **state)
{
	(void)state;
	sent_len = CN_SVC_HEADER;
	sent_fn = CN_CFG_WIRE_KILL;
	assert_int_equal(deliver(2), CN_DROP_BODY);
	sent_fn = CN_CFG_WIRE_RELOAD;
	assert_int_equal(deliver(2), CN_DROP_BODY);
	sent_fn = CN_CFG_WIRE_RING_ENABLE;
	assert_int_equal(deliver(2), CN_OK);
	sent_fn = CN_CFG_WIRE_CRYPTO;
	assert_int_equal(deliver(2), CN_DROP_BODY);
	sent_fn = CN_CFG_WIRE_FN_N;
	assert_int_equal(deliver(2), CN_DROP_SERVICE);
	assert_int_equal(n_reloads, 0);
	assert_int_equal(died, -1);
}

static void status__with_clients__says_how_many(void **state)
{
	char text[128];

	(void)state;
	text[engine->control->status(e, text, sizeof text - 1)] = '\0';
	assert_string_equal(text, "4 clients");
}

static void init__a_host_that_offers_less__refused(void **state)
{
	struct cn_host old = host;
	void *none = NULL;

	(void)state;
	old.size -= 8;
	assert_int_equal(engine->init(&old, &none), -ENOTSUP);
}

int main(void)
{
#define CASE(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
	const struct CMUnitTest tests[] = {
		CASE(request__malformed__client_is_cut_off),
		CASE(request__state__links_and_nodes),
		CASE(request__state_with_knet__by_links_not_by_membership),
		CASE(kill__a_member__told_in_order_and_the_victim_dies),
		CASE(shutdown__nobody_tracks__leaves),
		CASE(shutdown__immediate__nobody_is_asked),
		CASE(shutdown__answers__decide),
		CASE(shutdown__no_answer__ends_with_the_time),
		CASE(shutdown__clients_come_and_go__counted),
		CASE(shutdown__answers_that_are_none__a_no_stands),
		CASE(reload__agreed__answered_when_the_message_is_back),
		CASE(reload__takes_a_while__answered_when_it_is_done),
		CASE(reload__refused_or_no_room__answered_at_once),
		CASE(reload__client_dies_meanwhile__nobody_is_answered),
		CASE(message__malformed_or_unknown__dropped),
		CASE(status__with_clients__says_how_many),
		CASE(init__a_host_that_offers_less__refused),
	};
#undef CASE

	return cmocka_run_group_tests(tests, NULL, NULL);
}
