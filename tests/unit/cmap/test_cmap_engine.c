/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The cmap engine between a host and clients that the test plays: requests well and ill formed, and
 * who leaves for an old configuration.
 */
#include "controlplane/cmap/cmap_store.h"
#include "controlplane/engines/cmap/cmap_clients.h"
#include "controlplane/engines/cmap/cmap_wire.h"
#include "controlplane/engines/engine.h"
#include "ipc-shm/proto/cmap.h"
#include "tests/unit/support/fake_client.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
/* after the four that it wants before it */
#include <cmocka.h>

static struct cn_cmap_store *stores[2];
static const struct cn_engine *const engine = &cn_engine_v1;
static void *e;
static struct cn_client client;
static int stopped;
static bool full;
static uint32_t n_sent;
static uint32_t n_state;
static uint32_t n_done;
static cn_ns now;
static uint8_t sent[CN_SVC_HEADER + CN_CMAP_WIRE_BODY_MAX];
static uint32_t sent_len;

/* The host. */

static void host_log(void *env, int priority, const char *text)
{
	(void)env;
	(void)priority;
	assert_non_null(strstr(text, "exiting"));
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

static void keep(const void *body, uint32_t len)
{
	assert_true(len <= CN_CMAP_WIRE_BODY_MAX);
	memcpy(sent + CN_SVC_HEADER, body, len);
	sent_len = CN_SVC_HEADER + len;
}

static bool host_send(void *env, uint16_t function, const void *body, uint32_t len, bool safe)
{
	(void)env;
	(void)safe;
	assert_int_equal(function, CN_CMAP_WIRE_FN_MCAST);
	keep(body, len);
	n_sent += !full;
	return !full;
}

static bool host_sync_send(void *env, uint16_t function, const void *body, uint32_t len)
{
	(void)env;
	assert_int_equal(function, CN_CMAP_WIRE_FN_MCAST);
	keep(body, len);
	n_state++;
	return true;
}

static void host_sync_done(void *env)
{
	(void)env;
	n_done++;
}

static struct cn_host host = {.size = sizeof host,
	.abi = CN_ENGINE_ABI,
	.node = 1,
	.clients = &fake_client_api,
	.log = host_log,
	.now = host_now,
	.stop = host_stop,
	.send = host_send,
	.sync_send = host_sync_send,
	.sync_done = host_sync_done};

static int setup(void **state)
{
	(void)state;
	for (unsigned i = 0; i < 2; i++) {
		assert_int_equal(cn_cmap_store_open(&stores[i]), 0);
	}
	host.keys = cn_cmap_store_map(stores[0]);
	host.stats = cn_cmap_store_map(stores[1]);
	memset(&client, 0, sizeof client);
	stopped = -1;
	full = false;
	n_sent = n_state = n_done = 0;
	assert_int_equal(engine->init(&host, &e), 0);
	assert_int_equal(engine->clients->opened(e, &client), 0);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	engine->exit(e);
	for (unsigned i = 0; i < 2; i++) {
		cn_cmap_store_close(stores[i]);
	}
	return 0;
}

/* Requests. */

static enum cn_take raw(uint16_t type, const void *body, uint32_t len)
{
	struct cn_request r = {.type = type, .body = body, .len = len};

	return engine->clients->request(e, &client, &r);
}

struct want {
	uint16_t type;
	const char *key;
	uint32_t value_type;
	const void *value;
	uint32_t len;
	int32_t arg;
	uint64_t id;
};

/** @return the error answered */
static uint32_t ask(const struct want *w)
{
	static uint8_t buf[65536];
	struct cn_req_cmap_head head = {.id = w->id,
		.arg = w->arg,
		.type = w->value_type,
		.key_len = w->key == NULL ? 0 : (uint32_t)strlen(w->key),
		.len = w->len};
	uint32_t before = client.n_replies;

	memcpy(buf, &head, sizeof head);
	if (head.key_len != 0) {
		memcpy(buf + sizeof head, w->key, head.key_len);
	}
	if (w->len != 0) {
		memcpy(buf + sizeof head + head.key_len, w->value, w->len);
	}
	assert_int_equal(
		raw(w->type, buf, (uint32_t)sizeof head + head.key_len + head.len), CN_TAKE_DONE);
	assert_int_equal(client.n_replies, before + 1);
	return client.error;
}

#define ASK(...) ask(&(struct want){__VA_ARGS__})
#define SET(k, t, v, n) \
	ASK(CN_REQ_CMAP_SET, .key = (k), .value_type = (t), .value = (v), .len = (n))

static void request__malformed__client_is_cut_off(void **state)
{
	struct cn_req_cmap_head head = {.key_len = 3, .len = 4};
	uint8_t buf[sizeof head + 16] = {0};

	(void)state;
	assert_int_equal(raw(CN_REQ_CMAP_GET, buf, sizeof head - 1), CN_TAKE_BAD);
	memcpy(buf, &head, sizeof head);
	assert_int_equal(raw(CN_REQ_CMAP_GET, buf, sizeof head + 6), CN_TAKE_BAD);
	assert_int_equal(raw(CN_REQ_CMAP_GET, buf, sizeof head + 8), CN_TAKE_BAD);
	assert_int_equal(raw(CN_REQ_CMAP_GET, buf, sizeof head + 7), CN_TAKE_BAD); /* NULs */
	memcpy(buf + sizeof head, "a.b", 3);
	assert_int_equal(raw(99, buf, sizeof head + 7), CN_TAKE_BAD);
	assert_int_equal(raw(CN_REQ_CMAP_GET, buf, sizeof head + 7), CN_TAKE_DONE);
	head.key_len = UINT32_MAX - 10;
	head.len = 17;
	memcpy(buf, &head, sizeof head);
	assert_int_equal(raw(CN_REQ_CMAP_GET, buf, sizeof head + 7), CN_TAKE_BAD);
}

static void request__set_get_delete__answered(void **state)
{
	struct cn_rep_cmap_get rep;
	static uint8_t big[CN_REQ_CMAP_VALUE_MAX + 1];

	(void)state;
	assert_int_equal(ASK(CN_REQ_CMAP_GET, .key = "a.b"), CN_CS_NOT_EXIST);
	assert_int_equal(SET("a.b", CN_MAP_U16, "\x07\x00", 2), CN_CS_OK);
	assert_int_equal(ASK(CN_REQ_CMAP_ADJUST, .key = "a.b", .arg = -1), CN_CS_OK);
	assert_int_equal(ASK(CN_REQ_CMAP_GET, .key = "a.b"), CN_CS_OK);
	assert_int_equal(client.len, sizeof rep + 2);
	memcpy(&rep, client.data, sizeof rep);
	assert_int_equal(rep.type, CN_MAP_U16);
	assert_int_equal(client.data[sizeof rep], 6);
	assert_int_equal(SET("a.s", CN_MAP_STR, "text", 4), CN_CS_OK);
	assert_string_equal(cn_map_str(host.keys, "a.s"), "text");
	assert_int_equal(SET("a.s", CN_MAP_STR, "te\0t", 4), CN_CS_INVALID_PARAM);
	assert_int_equal(SET("a.s", CN_MAP_BIN, big, sizeof big), CN_CS_INVALID_PARAM);
	assert_int_equal(SET("a.s", CN_MAP_BIN, big, sizeof big - 1), CN_CS_OK);
	assert_int_equal(ASK(CN_REQ_CMAP_GET, .key = "a.s"), CN_CS_OK);
	assert_int_equal(SET("a", CN_MAP_U8, "x", 1), CN_CS_NAME_TOO_LONG);
	assert_int_equal(host.keys->ops->protect(host.keys, "a.", true), 0);
	assert_int_equal(SET("a.b", CN_MAP_U8, "x", 1), CN_CS_ACCESS);
	assert_int_equal(ASK(CN_REQ_CMAP_DELETE, .key = "a.b"), CN_CS_ACCESS);
	assert_int_equal(ASK(CN_REQ_CMAP_ADJUST, .key = "a.b", .arg = 1), CN_CS_ACCESS);
}

static void request__set_without_end__refused_once_the_room_is_full(void **state)
{
	static uint8_t big[CN_REQ_CMAP_VALUE_MAX];
	char key[16];
	unsigned n = 0;

	(void)state;
	do {
		(void)snprintf(key, sizeof key, "big.%u", n++);
		assert_true(n < 10000);
	} while (SET(key, CN_MAP_BIN, big, sizeof big) == CN_CS_OK);
	assert_int_equal(client.error, CN_CS_NO_SPACE);
	assert_in_range(n, 8000, 8192);
	assert_int_equal(ASK(CN_REQ_CMAP_GET, .key = key), CN_CS_NOT_EXIST);
	/* What takes no more than before is possible, and the daemon has its own keys. */
	assert_int_equal(SET("big.0", CN_MAP_BIN, big, sizeof big), CN_CS_OK);
	assert_int_equal(
		host.keys->ops->set(host.keys, key,
			&(struct cn_map_value){.type = CN_MAP_BIN, .len = sizeof big, .data = big}),
		0);
	assert_int_equal(ASK(CN_REQ_CMAP_DELETE, .key = key), CN_CS_OK);
	assert_int_equal(ASK(CN_REQ_CMAP_DELETE, .key = "big.0"), CN_CS_OK);
	assert_int_equal(SET(key, CN_MAP_BIN, big, sizeof big), CN_CS_OK);
}

static void request__next__all_keys_in_batches(void **state)
{
	char after[32] = "";
	uint32_t n = 0;

	(void)state;
	for (unsigned i = 0; i < 3000; i++) {
		char key[32];
		(void)snprintf(key, sizeof key, "k.%05u", i);
		assert_int_equal(cn_map_set_u8(host.keys, key, 1), 0);
	}
	do {
		assert_int_equal(ASK(CN_REQ_CMAP_NEXT, .key = "k.", .value = after,
					 .len = (uint32_t)strlen(after)),
			CN_CS_OK);
		for (uint32_t at = 0; at < client.len; n++) {
			struct cn_rep_cmap_key k;
			memcpy(&k, client.data + at, sizeof k);
			assert_int_equal(k.type, CN_MAP_U8);
			assert_int_equal(k.key_len, 7);
			memcpy(after, client.data + at + sizeof k, 7);
			assert_int_equal(strtoul(after + 2, NULL, 10), n);
			at += CN_REP_CMAP_KEY_BYTES(k.key_len);
		}
	} while (client.len != 0);
	assert_int_equal(n, 3000);
}

static void request__track__events_until_untracked(void **state)
{
	struct cn_event_cmap_notify ev;
	int32_t mask = CN_MAP_ADD | CN_MAP_MODIFY | CN_MAP_DELETE;

	(void)state;
	assert_int_equal(ASK(CN_REQ_CMAP_TRACK, .key = "a.b", .arg = mask, .id = 9), CN_CS_OK);
	assert_int_equal(
		ASK(CN_REQ_CMAP_TRACK, .key = "a.b", .arg = 64, .id = 8), CN_CS_INVALID_PARAM);
	assert_int_equal(SET("a.b", CN_MAP_STR, "one", 4), CN_CS_OK);
	assert_int_equal(client.n_events, 1);
	assert_int_equal(SET("a.b", CN_MAP_STR, "two!", 5), CN_CS_OK);
	assert_int_equal(client.n_events, 2);
	assert_int_equal(client.event_type, CN_EVENT_CMAP_NOTIFY);
	memcpy(&ev, client.event, sizeof ev);
	assert_true(ev.id == 9);
	assert_int_equal(ev.event, CN_MAP_MODIFY);
	assert_string_equal((const char *)client.event + sizeof ev, "a.b");
	assert_string_equal((const char *)client.event + sizeof ev + 8, "two!");
	assert_string_equal((const char *)client.event + sizeof ev + 16, "one");
	assert_int_equal(client.event_len, sizeof ev + 24);
	assert_int_equal(ASK(CN_REQ_CMAP_MAP, .arg = 1), CN_CS_INVALID_PARAM); /* it has trackers */
	client.deaf = true;
	assert_int_equal(ASK(CN_REQ_CMAP_DELETE, .key = "a.b"), CN_CS_OK);
	assert_int_equal(client.n_events, 2);
	assert_int_equal(ASK(CN_REQ_CMAP_UNTRACK, .id = 9), CN_CS_OK);
	assert_int_equal(ASK(CN_REQ_CMAP_UNTRACK, .id = 9), CN_CS_BAD_HANDLE);
	assert_int_equal(ASK(CN_REQ_CMAP_MAP, .arg = 1), CN_CS_OK);
	assert_int_equal(ASK(CN_REQ_CMAP_MAP, .arg = 2), CN_CS_NOT_EXIST);
	assert_int_equal(SET("s.x", CN_MAP_U8, "1", 1), CN_CS_OK);
	assert_int_equal(cn_cmap_store_count(stores[1]), 1);
}

static void closed__client_with_trackers__nothing_is_left(void **state)
{
	char text[128] = "";

	(void)state;
	assert_int_equal(
		ASK(CN_REQ_CMAP_TRACK, .key = "a.b", .arg = CN_MAP_ADD, .id = 1), CN_CS_OK);
	assert_true(engine->control->status(e, text, sizeof text) != 0);
	assert_string_equal(text, "1 clients track 1 keys");
	engine->clients->closed(e, &client);
	assert_int_equal(cn_map_set_u8(host.keys, "a.b", 1), 0);
	assert_int_equal(client.n_events, 0);
	(void)engine->control->status(e, text, sizeof text);
	assert_string_equal(text, "0 clients track 0 keys");
}

/* Versions. */

static void synchronise(uint32_t n_trans, uint32_t n_members, bool present, uint64_t version)
{
	struct cn_cmap_wire_version v = {.present = present, .version = version};
	struct cn_view view = {.n_trans = n_trans, .n_members = n_members};
	uint8_t msg[CN_SVC_HEADER + CN_CMAP_WIRE_BODY_MAX] = {0};
	struct cn_svc_msg m = {.data = msg, .node = 2};

	engine->ordered->sync_init(e, &view);
	engine->ordered->sync_process(e);
	assert_int_equal(engine->ordered->message(
				 e, &(struct cn_svc_msg){.data = sent, .len = sent_len, .node = 1}),
		CN_OK);
	m.len = CN_SVC_HEADER + cn_cmap_wire_encode(&v, msg + CN_SVC_HEADER);
	assert_int_equal(engine->ordered->message(e, &m), CN_OK);
	engine->ordered->sync_activate(e);
}

static void sync__versions__who_is_behind_leaves_at_the_first_meeting(void **state)
{
	static const struct {
		uint64_t own;
		bool present;
		uint64_t other;
		bool leaves;
	} t[] = {{0, true, 5, false}, {4, true, 5, true}, {5, true, 5, false}, {6, true, 5, false},
		{6, false, 0, false}, {0, false, 0, false}};

	for (unsigned i = 0; i < CN_ARRAY_LEN(t); i++) {
		if (t[i].own != 0) {
			assert_int_equal(cn_map_set_u64(host.keys, CN_CMAP_WIRE_KEY, t[i].own), 0);
		}
		synchronise(0, 1, t[i].present, t[i].other); /* alone before: not counted */
		assert_int_equal(stopped, -1);
		synchronise(1, 2, t[i].present, t[i].other);
		assert_int_equal(stopped, t[i].leaves ? 0 : -1);
		assert_int_equal(n_done, n_state);
		assert_true(cn_map_u64(host.keys, "runtime.members.2.config_version", 99) ==
			    t[i].other);
		assert_true(
			cn_map_u64(host.keys, "runtime.members.1.config_version", 99) == t[i].own);
		stopped = -1;
		synchronise(1, 2, true, 1000); /* they have met: never again */
		assert_int_equal(stopped, -1);
		(void)teardown(state);
		(void)setup(state);
	}
}

static void sync__first_ring_has_others__older_file_leaves_at_once(void **state)
{
	(void)state;
	assert_int_equal(cn_map_set_u64(host.keys, CN_CMAP_WIRE_KEY, 4), 0);
	synchronise(0, 2, true, 5);
	assert_int_equal(stopped, 0);
}

static void sync__first_ring_has_others__stays_when_a_newer_file_joins(void **state)
{
	(void)state;
	assert_int_equal(cn_map_set_u64(host.keys, CN_CMAP_WIRE_KEY, 4), 0);
	synchronise(0, 2, true, 4);
	synchronise(1, 2, true, 5);
	assert_int_equal(stopped, -1);
}

static void sync__several_rings_alone__older_file_still_leaves(void **state)
{
	(void)state;
	assert_int_equal(cn_map_set_u64(host.keys, CN_CMAP_WIRE_KEY, 4), 0);
	synchronise(0, 1, true, 4);
	synchronise(1, 1, true, 4);
	synchronise(1, 2, true, 5);
	assert_int_equal(stopped, 0);
}

static void version__changes_at_run_time__sent_even_if_there_is_no_room_at_first(void **state)
{
	struct cn_cmap_wire_version v;

	(void)state;
	assert_true(engine->control->deadline(e) == CN_NEVER);
	assert_int_equal(cn_map_set_u64(host.keys, CN_CMAP_WIRE_KEY, 3), 0);
	assert_int_equal(n_sent, 1);
	assert_int_equal(cn_cmap_wire_decode(sent, sent_len, false, &v), CN_OK);
	assert_int_equal(v.reason, CN_CMAP_WIRE_NEW_VERSION);
	assert_true(v.version == 3);
	full = true;
	assert_int_equal(cn_map_set_u64(host.keys, CN_CMAP_WIRE_KEY, 4), 0);
	assert_true(engine->control->deadline(e) > now);
	full = false;
	now += CN_SEC(1);
	engine->control->on_time(e, now);
	assert_int_equal(n_sent, 2);
	assert_true(engine->control->deadline(e) == CN_NEVER);
}

static void message__malformed_or_unknown__dropped(void **state)
{
	uint8_t junk[64] = {0};
	struct cn_svc_msg m = {.data = junk, .len = sizeof junk, .node = 2, .function = 1};

	(void)state;
	assert_int_equal(engine->ordered->message(e, &m), CN_DROP_SERVICE);
	m.function = 0;
	junk[24] = 1;
	assert_int_equal(engine->ordered->message(e, &m), CN_DROP_BODY);
	engine->ordered->sync_abort(e);
}

/** @return the error answered to a compare-and-set of texts; NULL: nothing there */
static uint32_t swap_texts(const char *key, const char *expected, const char *desired)
{
	uint8_t buf[256];
	struct cn_req_cmap_swap s = {.expected_type = expected == NULL ? 0 : CN_MAP_STR,
		.expected_len = expected == NULL ? 0 : (uint32_t)strlen(expected) + 1,
		.type = desired == NULL ? 0 : CN_MAP_STR,
		.len = desired == NULL ? 0 : (uint32_t)strlen(desired) + 1};

	memcpy(buf, &s, sizeof s);
	if (expected != NULL) {
		memcpy(buf + sizeof s, expected, s.expected_len);
	}
	if (desired != NULL) {
		memcpy(buf + sizeof s + s.expected_len, desired, s.len);
	}
	return ASK(CN_REQ_CMAP_SWAP, .key = key, .value = buf,
		.len = (uint32_t)sizeof s + s.expected_len + s.len);
}

static void request__compare_and_set__only_on_the_expected_value(void **state)
{
	struct cn_req_cmap_head head = {.key_len = 3, .len = 16};
	struct cn_req_cmap_swap s = {.len = 1};
	uint8_t buf[sizeof head + 3 + sizeof s];

	(void)state;
	assert_int_equal(swap_texts("a.b", "one", "two"), CN_CS_NOT_EXIST);
	assert_int_equal(swap_texts("a.b", NULL, NULL), CN_CS_OK);
	assert_int_equal(swap_texts("a.b", NULL, "one"), CN_CS_OK);
	assert_int_equal(swap_texts("a.b", NULL, "two"), CN_CS_EXIST);
	assert_int_equal(swap_texts("a.b", "two", "three"), CN_CS_EXIST);
	assert_int_equal(swap_texts("a.b", "one", "two"), CN_CS_OK);
	assert_string_equal(cn_map_str(host.keys, "a.b"), "two");
	assert_int_equal(swap_texts("a.b", "two", NULL), CN_CS_OK);
	assert_int_equal(ASK(CN_REQ_CMAP_GET, .key = "a.b"), CN_CS_NOT_EXIST);
	assert_int_equal(swap_texts("a b", NULL, "x"), CN_CS_NAME_TOO_LONG);
	memcpy(buf, &head, sizeof head);
	memcpy(buf + sizeof head, "a.b", 3);
	memcpy(buf + sizeof head + 3, &s, sizeof s);
	assert_int_equal(raw(CN_REQ_CMAP_SWAP, buf, sizeof buf), CN_TAKE_BAD);
	head.len = 15;
	memcpy(buf, &head, sizeof head);
	assert_int_equal(raw(CN_REQ_CMAP_SWAP, buf, sizeof buf - 1), CN_TAKE_BAD);
}

/* An owner that answers when the test says so. */

static cn_map_done_fn owner_fn;
static void *owner_arg;
static enum cn_map_write_kind owner_kind;
static uint32_t n_forgotten;

static int owner_write(void *arg, const struct cn_map_write *w, cn_map_done_fn fn, void *fn_arg)
{
	(void)arg;
	owner_kind = w->kind;
	owner_fn = fn;
	owner_arg = fn_arg;
	return strcmp(w->key, "owned.no") == 0 ? -EAGAIN : 0;
}

static void owner_forget(void *arg, void *fn_arg)
{
	(void)arg;
	n_forgotten += fn_arg == owner_arg;
}

static void request__key_with_an_owner__answered_when_it_has_done_it(void **state)
{
	static const struct cn_map_owner owner = {"owned.", owner_write, owner_forget, NULL};
	struct cn_req_cmap_head head = {.key_len = 7};
	uint8_t buf[sizeof head + 7];

	(void)state;
	n_forgotten = 0;
	assert_int_equal(host.keys->ops->own(host.keys, &owner), 0);
	assert_int_equal(ASK(CN_REQ_CMAP_DELETE, .key = "owned.no"), CN_CS_TRY_AGAIN);
	memcpy(buf, &head, sizeof head);
	memcpy(buf + sizeof head, "owned.a", 7);
	client.n_replies = 0;
	assert_int_equal(raw(CN_REQ_CMAP_DELETE, buf, sizeof buf), CN_TAKE_DONE);
	assert_int_equal(owner_kind, CN_MAP_WRITE_DELETE);
	assert_int_equal(client.n_replies, 0);
	owner_fn(owner_arg, -ENOSPC);
	assert_int_equal(client.n_replies, 1);
	assert_int_equal(client.error, CN_CS_NO_SPACE);
	assert_int_equal(raw(CN_REQ_CMAP_ADJUST, buf, sizeof buf), CN_TAKE_DONE);
	assert_int_equal(owner_kind, CN_MAP_WRITE_ADJUST);
	owner_fn(owner_arg, -EIO);
	assert_int_equal(client.error, CN_CS_FAILED_OPERATION);
	assert_int_equal(n_forgotten, 0);
	assert_int_equal(raw(CN_REQ_CMAP_ADJUST, buf, sizeof buf), CN_TAKE_DONE);
	engine->clients->closed(e, &client);
	assert_int_equal(n_forgotten, 1);
	assert_int_equal(engine->clients->opened(e, &client), 0);
}

/** The client asks for this many changes of a key that has an owner. */
static void ask_owner(unsigned n)
{
	static const struct cn_map_owner owner = {"owned.", owner_write, owner_forget, NULL};
	struct cn_req_cmap_head head = {.key_len = 7};
	uint8_t buf[sizeof head + 7];

	n_forgotten = 0;
	assert_int_equal(host.keys->ops->own(host.keys, &owner), 0);
	memcpy(buf, &head, sizeof head);
	memcpy(buf + sizeof head, "owned.a", 7);
	while (n-- != 0) {
		assert_int_equal(raw(CN_REQ_CMAP_DELETE, buf, sizeof buf), CN_TAKE_DONE);
	}
}

static void closed__one_of_two_requests_is_under_way__owner_forgets_it(void **state)
{
	(void)state;
	ask_owner(2);
	owner_fn(owner_arg, 0);
	engine->clients->closed(e, &client);
	assert_int_equal(n_forgotten, 1);
	assert_int_equal(engine->clients->opened(e, &client), 0);
}

/** Engines end one after the other, and the owner may be gone by then. */
static void exit__request_is_under_way__owner_is_not_called(void **state)
{
	(void)state;
	ask_owner(1);
	engine->exit(e);
	assert_int_equal(n_forgotten, 0);
	assert_int_equal(engine->init(&host, &e), 0);
}

int main(void)
{
#define CASE(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
	const struct CMUnitTest tests[] = {
		CASE(request__malformed__client_is_cut_off),
		CASE(request__set_get_delete__answered),
		CASE(request__set_without_end__refused_once_the_room_is_full),
		CASE(request__next__all_keys_in_batches),
		CASE(request__compare_and_set__only_on_the_expected_value),
		CASE(request__key_with_an_owner__answered_when_it_has_done_it),
		CASE(closed__one_of_two_requests_is_under_way__owner_forgets_it),
		CASE(exit__request_is_under_way__owner_is_not_called),
		CASE(request__track__events_until_untracked),
		CASE(closed__client_with_trackers__nothing_is_left),
		CASE(sync__versions__who_is_behind_leaves_at_the_first_meeting),
		CASE(sync__first_ring_has_others__older_file_leaves_at_once),
		CASE(sync__first_ring_has_others__stays_when_a_newer_file_joins),
		CASE(sync__several_rings_alone__older_file_still_leaves),
		CASE(version__changes_at_run_time__sent_even_if_there_is_no_room_at_first),
		CASE(message__malformed_or_unknown__dropped),
	};
#undef CASE

	return cmocka_run_group_tests(tests, NULL, NULL);
}
