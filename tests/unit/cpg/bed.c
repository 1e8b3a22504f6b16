/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A bed for cpg engines. See bed.h.
 */
#include "tests/unit/cpg/bed.h"

#include "dataplane/sync/exec_wire.h"
#include "dataplane/totem/pack_wire.h"
#include "ipc-shm/proto/compact.h"
#include "ipc-shm/proto/native.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after the four that it wants before it */
#include <cmocka.h>

void bed_print(struct bed_text *t, const char *format, ...)
{
	va_list args;
	int n;

	if (t->cap - t->len < 256) {
		t->cap = t->cap * 2 + 1024;
		t->s = realloc(t->s, t->cap);
		assert_non_null(t->s);
	}
	va_start(args, format);
	n = vsnprintf(t->s + t->len, t->cap - t->len, format, args);
	va_end(args);
	assert_true(n >= 0 && (size_t)n < t->cap - t->len);
	t->len += (size_t)n;
}

/* The clients' side of the host. */

static void *event_claim(struct cn_client *c, uint16_t type, uint32_t len)
{
	assert_null(c->event);
	assert_true(len <= CN_EVENT_MAX);
	if (c->deaf) {
		return NULL;
	}
	c->event = malloc(len);
	assert_non_null(c->event);
	c->event_type = type;
	c->event_len = len;
	c->n_events++;
	return c->event;
}

static void print_name(struct bed_text *t, const struct cn_ipc_cpg_name *name)
{
	assert_true(name->len <= CN_REQ_CPG_NAME_MAX);
	bed_print(t, "%.*s", (int)name->len, (const char *)name->value);
}

static void print_addresses(
	struct bed_text *t, const char *what, const struct cn_ipc_cpg_address *a, uint32_t n)
{
	if (n == 0) {
		return;
	}
	bed_print(t, " %s", what);
	for (uint32_t i = 0; i < n; i++) {
		bed_print(t, " %u/%u", a[i].nodeid, a[i].pid);
		if (a[i].reason != 0) {
			bed_print(t, ":%u", a[i].reason);
		}
	}
}

static void print_confchg(struct cn_client *c, const struct cn_event_cpg_confchg *ev)
{
	const struct cn_ipc_cpg_address *a = (const struct cn_ipc_cpg_address *)(ev + 1);
	uint32_t total = ev->n_members + ev->n_left + ev->n_joined;

	if (total > CN_EVENT_CPG_ADDRESSES_MAX) {
		bed_print(&c->log, "confchg of %u\n", total);
		return;
	}
	assert_int_equal(c->event_len, sizeof *ev + total * sizeof *a);
	bed_print(&c->log, "confchg ");
	print_name(&c->log, &ev->group);
	print_addresses(&c->log, "members", a, ev->n_members);
	print_addresses(&c->log, "left", a + ev->n_members, ev->n_left);
	print_addresses(&c->log, "joined", a + ev->n_members + ev->n_left, ev->n_joined);
	bed_print(&c->log, "\n");
}

static void print_more(struct cn_client *c, const struct cn_event_cpg_more *ev)
{
	assert_int_equal(c->event_len, sizeof *ev + ev->n * sizeof(struct cn_ipc_cpg_address));
	bed_print(&c->log, "more %u left %u\n", ev->n, ev->left);
}

static void print_payload(struct bed_text *t, const void *data, uint32_t len)
{
	if (len > 100) {
		bed_print(t, " %u bytes\n", len);
	} else {
		bed_print(t, " %.*s\n", (int)len, (const char *)data);
	}
}

static void print_deliver(struct cn_client *c, const struct cn_event_cpg_deliver *ev)
{
	assert_int_equal(ev->zero, 0);
	bed_print(&c->log, "deliver ");
	print_name(&c->log, &ev->group);
	bed_print(&c->log, " %u/%u", ev->nodeid, ev->pid);
	print_payload(&c->log, ev + 1, c->event_len - (uint32_t)sizeof *ev);
}

static void print_compact(struct cn_client *c, const struct cn_event_cpg_compact *ev)
{
	for (uint32_t i = ev->name_len; i < sizeof ev->name; i++) {
		assert_int_equal(ev->name[i], 0);
	}
	bed_print(&c->log, "compact %.*s %u/%u", ev->name_len, (const char *)ev->name, ev->nodeid,
		ev->pid);
	print_payload(&c->log, ev + 1, c->event_len - (uint32_t)sizeof *ev);
}

static void print_partial(struct cn_client *c, const struct cn_event_cpg_partial *ev)
{
	bed_print(&c->log, "part %u of %u ", ev->part, ev->msg_len);
	print_name(&c->log, &ev->group);
	bed_print(&c->log, " %u/%u", ev->nodeid, ev->pid);
	print_payload(&c->log, ev + 1, c->event_len - (uint32_t)sizeof *ev);
}

static void print_totem(struct cn_client *c, const struct cn_event_cpg_totem *ev)
{
	const uint32_t *members = (const uint32_t *)(ev + 1);

	assert_int_equal(c->event_len, sizeof *ev + ev->n_members * sizeof *members);
	bed_print(&c->log, "totem %u.%llu", ev->nodeid, (unsigned long long)ev->seq);
	for (uint32_t i = 0; i < ev->n_members; i++) {
		bed_print(&c->log, " %u", members[i]);
	}
	bed_print(&c->log, "\n");
}

/** Each event of a native member has a higher position than the one before. */
static void print_position(struct cn_client *c, const char *what, uint64_t ring, uint64_t seq)
{
	assert_true(ring > c->ring || (ring == c->ring && seq > c->seq));
	c->ring = ring;
	c->seq = seq;
	bed_print(&c->log, "%s", what);
}

static void print_view(struct cn_client *c, const struct cn_event_native_view *ev)
{
	print_position(c, "view", ev->ring, ev->seq);
	bed_print(&c->log, " %llu%s%s\n", (unsigned long long)ev->ring,
		ev->quorate != 0 ? " quorate" : "", ev->safe != 0 ? " safe" : "");
}

static void print_native(struct cn_client *c, const struct cn_event_native_message *ev)
{
	print_position(c, c->event_type == CN_EVENT_NATIVE_CONFIRMED ? "confirmed" : "message",
		c->ring, ev->seq);
	print_payload(&c->log, ev + 1, c->event_len - (uint32_t)sizeof *ev);
}

static void print_native_part(struct cn_client *c, const struct cn_event_native_part *ev)
{
	print_position(c, ev->confirmed != 0 ? "confirmed part" : "part", c->ring, ev->message.seq);
	bed_print(&c->log, " %u of %u", ev->part, ev->msg_len);
	print_payload(&c->log, ev + 1, c->event_len - (uint32_t)sizeof *ev);
}

static void print_progress(struct cn_client *c, const struct cn_event_native_progress *ev)
{
	bed_print(&c->log, "progress %u/%u", ev->nodeid, ev->pid);
	print_payload(&c->log, ev + 1, c->event_len - (uint32_t)sizeof *ev);
}

static void print_direct(struct cn_client *c, const struct cn_native_member *ev)
{
	bed_print(&c->log, "direct %u/%u", ev->nodeid, ev->pid);
	print_payload(&c->log, ev + 1, c->event_len - (uint32_t)sizeof *ev);
}

static void print_config(struct cn_client *c, const struct cn_event_native_config *ev)
{
	bed_print(&c->log, "%s\n", ev->regular != 0 ? "regular" : "transitional");
}

static void event_commit(struct cn_client *c)
{
	assert_non_null(c->event);
	switch (c->event_type) {
	case CN_EVENT_CPG_DELIVER:
		print_deliver(c, c->event);
		break;
	case CN_EVENT_CPG_COMPACT:
		print_compact(c, c->event);
		break;
	case CN_EVENT_CPG_PARTIAL_DELIVER:
		print_partial(c, c->event);
		break;
	case CN_EVENT_CPG_CONFCHG:
		print_confchg(c, c->event);
		break;
	case CN_EVENT_CPG_CONFCHG_MORE:
		print_more(c, c->event);
		break;
	case CN_EVENT_CPG_TOTEM_CONFCHG:
		print_totem(c, c->event);
		break;
	case CN_EVENT_NATIVE_MESSAGE:
	case CN_EVENT_NATIVE_CONFIRMED:
		print_native(c, c->event);
		break;
	case CN_EVENT_NATIVE_PART:
		print_native_part(c, c->event);
		break;
	case CN_EVENT_NATIVE_VIEW:
		print_view(c, c->event);
		break;
	case CN_EVENT_NATIVE_CONFIG:
		print_config(c, c->event);
		break;
	case CN_EVENT_NATIVE_DIRECT:
		print_direct(c, c->event);
		break;
	case CN_EVENT_NATIVE_PROGRESS:
		print_progress(c, c->event);
		break;
	default:
		fail();
	}
	free(c->event);
	c->event = NULL;
}

static void client_reply(struct cn_client *c, uint32_t error, const void *data, uint32_t len)
{
	assert_true(len <= CN_REPLY_MAX);
	c->n_answers++;
	c->answer = error;
	c->reply_len = len;
	if (len != 0) {
		memcpy(c->reply, data, len);
	}
}

static uint32_t client_pid(const struct cn_client *c)
{
	return c->pid;
}

static void *client_get(const struct cn_client *c)
{
	return c->priv;
}

static void client_set(struct cn_client *c, void *priv)
{
	c->priv = priv;
}

static bool client_gone(const struct cn_client *c)
{
	return c->gone;
}

static void client_hold(struct cn_client *c)
{
	assert_false(c->held);
	c->held = true;
}

static void client_resume(struct cn_client *c)
{
	assert_true(c->held);
	c->held = false;
}

static void client_schedule_report(struct cn_client *c)
{
	c->report = true;
}

static struct cn_event_offsets client_offsets(struct cn_client *c)
{
	return (struct cn_event_offsets){.written = c->n_events, .read = c->n_read};
}

static const struct cn_client_api client_api = {
	.size = sizeof(struct cn_client_api),
	.offsets = client_offsets,
	.event_claim = event_claim,
	.event_try_claim = event_claim,
	.event_commit = event_commit,
	.reply = client_reply,
	.pid = client_pid,
	.get = client_get,
	.set = client_set,
	.gone = client_gone,
	.hold = client_hold,
	.resume = client_resume,
	.schedule_report = client_schedule_report,
};

/* The host. */

static bool host_note(void *env, const void *data, uint32_t len)
{
	struct bed_node *b = env;

	if (b->notes_left != 0 && --b->notes_left == 0) {
		b->lose_notes = true;
	}
	if (b->lose_notes) {
		return false;
	}
	b->n_notes++;
	b->engine->control->note(b->e, data, len);
	return true;
}

static void host_want(void *env, size_t bytes)
{
	struct bed_node *b = env;

	assert_int_equal(b->wanted, 0);
	b->wanted = bytes;
	b->n_wants++;
}

static void host_reply(void *env, uint64_t client, uint32_t error, const void *data, uint32_t len)
{
	struct bed_node *b = env;

	assert_true(len <= CN_REPLY_MAX);
	b->asker = client;
	b->answer = error;
	b->answer_len = len;
	if (len != 0) {
		memcpy(b->answer_data, data, len);
	}
}

static void host_log(void *env, int priority, const char *text)
{
	struct bed_node *b = env;

	(void)priority;
	(void)snprintf(b->logged, sizeof b->logged, "%s", text);
	b->n_logged++;
}

static cn_ns host_now(void *env)
{
	return ((struct bed_node *)env)->now;
}

void bed_ready(struct bed_node *b)
{
	while (!b->engine->ordered->ready(b->e) || b->wanted != 0) {
		assert_true(b->wanted != 0 && b->n_chunks < CN_ARRAY_LEN(b->chunks));
		size_t bytes = b->wanted;
		void *mem = malloc(bytes);
		assert_non_null(mem);
		b->chunks[b->n_chunks++] = mem;
		b->wanted = 0;
		b->engine->ordered->grow(b->e, mem, bytes);
	}
}

void bed_open(struct bed_node *b, uint32_t id)
{
	memset(b, 0, sizeof *b);
	b->id = id;
	b->engine = &cn_engine_v1;
	b->host = (struct cn_host){.size = sizeof b->host,
		.abi = CN_ENGINE_ABI,
		.node = id,
		.env = b,
		.clients = &client_api,
		.note = host_note,
		.want = host_want,
		.reply = host_reply,
		.log = host_log,
		.now = host_now};
	assert_int_equal(b->engine->init(&b->host, &b->e), 0);
	bed_ready(b);
}

void bed_close(struct bed_node *b)
{
	b->engine->exit(b->e);
	while (b->n_chunks != 0) {
		free(b->chunks[--b->n_chunks]);
	}
}

/* Clients. */

struct cn_client *bed_attach(struct bed_node *b, uint32_t pid)
{
	struct cn_client *c = calloc(1, sizeof *c);

	assert_non_null(c);
	bed_ready(b);
	c->node = b;
	c->pid = pid;
	assert_int_equal(b->engine->clients->opened(b->e, c), 0);
	return c;
}

struct bed_msg bed_copy(const struct bed_node *b, const struct cn_out *out)
{
	struct bed_msg m = {.from = b->id};

	if (out == NULL) {
		return m;
	}
	m.len = out->head_len + out->body_len;
	m.data = malloc(m.len);
	assert_non_null(m.data);
	memcpy(m.data, out->head, out->head_len);
	if (out->body_len != 0) {
		memcpy(m.data + out->head_len, out->body, out->body_len);
	}
	m.safe = out->safe;
	return m;
}

struct bed_msg bed_detach(struct cn_client *c)
{
	const struct cn_client_ops *ops = c->node->engine->clients;
	struct bed_msg m = bed_copy(c->node, ops->farewell(c->node->e, c));

	if (m.data != NULL) {
		assert_null(ops->farewell(c->node->e, c));
	}
	ops->closed(c->node->e, c);
	c->node->engine->control->closed(c->node->e, (uint64_t)(uintptr_t)c);
	assert_null(c->event);
	free(c->log.s);
	free(c);
	return m;
}

enum cn_take bed_request(
	struct cn_client *c, uint16_t type, uint16_t flags, const void *body, uint32_t len)
{
	struct cn_request r = {.type = type, .flags = flags, .len = len, .body = body};

	return c->node->engine->clients->request(c->node->e, c, &r);
}

struct bed_msg bed_outgoing(
	struct cn_client *c, uint16_t type, uint16_t flags, const void *body, uint32_t len)
{
	struct cn_request r = {.type = type, .flags = flags, .len = len, .body = body};
	const struct cn_client_ops *ops = c->node->engine->clients;
	struct bed_msg m = bed_copy(c->node, ops->outgoing(c->node->e, c, &r));

	if (m.data != NULL) {
		ops->sent(c->node->e, c, &r);
	}
	return m;
}

struct bed_msg bed_report(struct cn_client *c, enum cn_lag lag)
{
	c->report = false;
	return bed_copy(
		c->node, c->node->engine->backpressure->clients->report(c->node->e, c, lag));
}

struct cn_ipc_cpg_name bed_name(const char *s)
{
	struct cn_ipc_cpg_name n = {.len = (uint32_t)strlen(s)};

	memset(n.value, 0xaa, sizeof n.value); /* behind a name may be anything */
	memcpy(n.value, s, n.len);
	return n;
}

uint32_t bed_join(struct cn_client *c, const char *group, uint32_t flags, struct bed_msg *ret)
{
	struct cn_req_cpg_join join = {.group = bed_name(group), .flags = flags, .pid = c->pid};
	uint32_t before = c->n_answers;
	enum cn_take t = bed_request(c, CN_REQ_CPG_JOIN, 0, &join, sizeof join);

	assert_int_equal(c->n_answers, before + 1);
	assert_int_equal(t, c->answer == CN_CS_OK ? CN_TAKE_SEND : CN_TAKE_DONE);
	*ret = (struct bed_msg){0};
	if (t == CN_TAKE_SEND) {
		*ret = bed_outgoing(c, CN_REQ_CPG_JOIN, 0, &join, sizeof join);
		assert_non_null(ret->data);
	}
	return c->answer;
}

uint32_t bed_leave(struct cn_client *c, struct bed_msg *ret)
{
	struct cn_ipc_cpg_name name = bed_name("whatever");
	uint32_t before = c->n_answers;
	enum cn_take t = bed_request(c, CN_REQ_CPG_LEAVE, 0, &name, sizeof name);

	*ret = (struct bed_msg){0};
	if (t == CN_TAKE_WAIT) {
		assert_int_equal(c->n_answers, before);
		return CN_CS_BUSY;
	}
	assert_int_equal(c->n_answers, before + 1);
	if (t == CN_TAKE_SEND) {
		*ret = bed_outgoing(c, CN_REQ_CPG_LEAVE, 0, &name, sizeof name);
		assert_non_null(ret->data);
	}
	return c->answer;
}

struct bed_msg bed_mcast(struct cn_client *c, const char *text)
{
	uint32_t len = (uint32_t)strlen(text);

	if (bed_request(c, CN_REQ_CPG_MCAST, 0, text, len) != CN_TAKE_SEND) {
		return (struct bed_msg){0};
	}
	return bed_outgoing(c, CN_REQ_CPG_MCAST, 0, text, len);
}

void bed_expect(struct cn_client *c, const char *lines)
{
	assert_string_equal(c->log.len != 0 ? c->log.s : "", lines);
	c->log.len = 0;
	if (c->log.s != NULL) {
		c->log.s[0] = '\0';
	}
}

/* The order. */

static enum cn_verdict deliver_short(struct bed_node *b, const struct bed_msg *m)
{
	struct cn_short_msg msg;

	assert_int_equal(cn_short_decode(m->data, m->len, false, &msg), CN_OK);
	return b->engine->short_headers->message(b->e, &msg, m->from);
}

enum cn_verdict bed_deliver(struct bed_node *b, const struct bed_msg *m)
{
	struct cn_pack_body body;
	struct cn_exec_header h;
	struct cn_svc_msg msg;
	uint8_t *copy;
	enum cn_verdict v;

	assert_non_null(m->data);
	bed_ready(b);
	if (cn_short_is(m->data, m->len)) {
		return deliver_short(b, m);
	}
	assert_int_equal(cn_pack_wire_group_decode(m->data, m->len, false, &body), CN_OK);
	assert_int_equal(cn_exec_wire_decode(body.data, body.len, false, &h), CN_OK);
	assert_true(h.service == CN_EXEC_CPG || h.service == CN_EXEC_CORONET);
	copy = malloc(body.len); /* exactly that long: a read behind it is seen */
	assert_non_null(copy);
	memcpy(copy, body.data, body.len);
	msg = (struct cn_svc_msg){.data = copy,
		.len = body.len,
		.node = m->from,
		.function = (uint16_t)h.function,
		.safe = m->safe};
	v = h.service == CN_EXEC_CPG ? b->engine->ordered->message(b->e, &msg)
				     : b->engine->backpressure->message(b->e, &msg);
	free(copy);
	return v;
}

void bed_free(struct bed_msg *m)
{
	free(m->data);
	*m = (struct bed_msg){0};
}

void bed_deliver_all(struct bed_node *b, uint32_t n, struct bed_msg *m)
{
	for (uint32_t i = 0; i < n; i++) {
		(void)bed_deliver(&b[i], m); /* the tests look at what clients are told */
	}
	bed_free(m);
}

/* Views. */

void bed_begin(struct bed_node *b)
{
	b->engine->ordered->sync_running(b->e, true);
}

void bed_init(struct bed_node *b, uint64_t seq, const uint32_t *members, uint32_t n_members,
	const uint32_t *trans, uint32_t n_trans)
{
	struct cn_view v = {.rep = members[0],
		.ring_seq = seq,
		.n_members = n_members,
		.n_trans = n_trans,
		.members = members,
		.trans = trans};

	b->engine->ordered->sync_init(b->e, &v);
}

struct bed_msg bed_list(struct bed_node *b)
{
	struct bed_msg m = bed_copy(b, b->engine->ordered->sync_next(b->e));

	if (m.data != NULL) {
		b->engine->ordered->sync_sent(b->e);
	}
	return m;
}

void bed_activate(struct bed_node *b)
{
	bed_ready(b);
	b->engine->ordered->sync_activate(b->e);
}

void bed_end(struct bed_node *b)
{
	b->engine->ordered->sync_running(b->e, false);
}

void bed_view(struct bed_node *b, uint32_t n, uint64_t seq, bool together)
{
	uint32_t members[8];

	assert_true(n <= CN_ARRAY_LEN(members));
	for (uint32_t i = 0; i < n; i++) {
		members[i] = b[i].id;
		bed_begin(&b[i]);
	}
	for (uint32_t i = 0; i < n; i++) {
		if (together) {
			bed_init(&b[i], seq, members, n, members, n);
		} else {
			bed_init(&b[i], seq, members, n, &members[i], 1);
		}
	}
	for (uint32_t i = 0; i < n; i++) {
		for (struct bed_msg m = bed_list(&b[i]); m.data != NULL; m = bed_list(&b[i])) {
			bed_deliver_all(b, n, &m);
		}
	}
	for (uint32_t i = 0; i < n; i++) {
		bed_activate(&b[i]);
		bed_end(&b[i]);
	}
}
