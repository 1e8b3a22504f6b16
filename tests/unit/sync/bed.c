/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The bed of synchronisation's tests; see bed.h.
 */
#include "tests/unit/sync/bed.h"

#include "dataplane/sync/exec_wire.h"
#include "dataplane/sync/sync_wire.h"
#include "dataplane/totem/pack_wire.h"
#include "rings/base/bytes.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after the four that it wants before it */
#include <cmocka.h>

/* The transcript. */

char bed_text[BED_TEXT];
static size_t bed_text_len;

void bed_put(const char *format, ...)
{
	va_list args;

	va_start(args, format);
	bed_text_len += (size_t)vsnprintf(
		bed_text + bed_text_len, sizeof bed_text - bed_text_len, format, args);
	va_end(args);
	assert_true(bed_text_len < sizeof bed_text);
}

void bed_clear(void)
{
	bed_text_len = 0;
	bed_text[0] = '\0';
}

void bed_expect(const char *what)
{
	assert_string_equal(bed_text, what);
	bed_clear();
}

/* Engines. */

static bool op_ready(void *e)
{
	return !((struct bed_engine *)e)->not_ready;
}

static enum cn_verdict op_message(void *e, const struct cn_svc_msg *m)
{
	struct bed_engine *f = e;

	bed_put("%s: fn %u of %u, %u bytes%s%s\n", f->engine.name, m->function, m->node, m->len,
		m->safe ? ", safe" : "", m->swapped ? ", swapped" : "");
	return f->verdict;
}

static void op_init(void *e, const struct cn_view *v)
{
	struct bed_engine *f = e;

	f->n_sent = 0;
	bed_put("%s: init %u.%llu of", f->engine.name, v->rep, (unsigned long long)v->ring_seq);
	for (uint32_t i = 0; i < v->n_members; i++) {
		bed_put(" %u", v->members[i]);
	}
	bed_put(" with");
	for (uint32_t i = 0; i < v->n_trans; i++) {
		bed_put(" %u", v->trans[i]);
	}
	bed_put("\n");
}

static const struct cn_out *op_next(void *e)
{
	struct bed_engine *f = e;
	struct cn_wr w = cn_wr_init(f->buf, sizeof f->buf);
	uint8_t *prefix;

	if (f->n_sent == f->n_states) {
		return NULL;
	}
	prefix = cn_wr_room(&w, CN_PACK_WIRE_PREFIX_A_LEN);
	(void)cn_pack_wire_group_encode(prefix, CN_PACK_GROUP_A);
	cn_exec_wire_put(&w, f->engine.service, 20 + f->n_sent, CN_EXEC_WIRE_LEN);
	f->out = (struct cn_out){
		.head = f->buf, .head_len = CN_PACK_WIRE_PREFIX_A_LEN + CN_EXEC_WIRE_LEN};
	return &f->out;
}

static void op_sent(void *e)
{
	((struct bed_engine *)e)->n_sent++;
}

static void op_activate(void *e)
{
	bed_put("%s: activate\n", ((struct bed_engine *)e)->engine.name);
}

static void op_abort(void *e)
{
	bed_put("%s: abort\n", ((struct bed_engine *)e)->engine.name);
}

static void op_running(void *e, bool running)
{
	bed_put("%s: %s\n", ((struct bed_engine *)e)->engine.name, running ? "runs" : "has ended");
}

static const struct cn_engine_ordered ordered = {
	.ready = op_ready,
	.message = op_message,
	.sync_init = op_init,
	.sync_next = op_next,
	.sync_sent = op_sent,
	.sync_activate = op_activate,
	.sync_abort = op_abort,
	.sync_running = op_running,
};

/** Two bed_engines that synchronise here, two on the control plane, one that does not. */
struct bed_engine bed_engines[BED_ENGINES] = {
	{.engine = {.name = "plain", .service = 1, .plane = CN_PLANE_DATA, .ordered = &ordered}},
	{.engine = {.name = "two",
		 .service = 2,
		 .plane = CN_PLANE_DATA,
		 .sync = true,
		 .ordered = &ordered}},
	{.engine = {.name = "five",
		 .service = 5,
		 .plane = CN_PLANE_DATA,
		 .sync = true,
		 .ordered = &ordered}},
	{.engine = {.name = "far",
		 .service = 7,
		 .plane = CN_PLANE_CONTROL,
		 .sync = true,
		 .ordered = &ordered}},
	{.engine = {.name = "own",
		 .service = 40,
		 .plane = CN_PLANE_CONTROL,
		 .sync = true,
		 .ordered = &ordered}},
};

/* What sync asks of the core. */

bool bed_hear;

static void core_done(void *env, const struct cn_limits *l)
{
	(void)env;
	bed_put("done: window %u, %u a visit, features %llx\n", l->window_size, l->max_messages,
		(unsigned long long)l->features);
}

static void core_gate(void *env, bool closed)
{
	(void)env;
	bed_put("gate %s\n", closed ? "closed" : "open");
}

static void core_forward(void *env, const struct cn_sync_event *ev)
{
	static const char *const names[] = {
		"transitional", "regular", "message", "process", "activate", "done"};

	(void)env;
	if (!bed_hear) {
		return;
	}
	bed_put("forward %s %u", names[ev->kind], ev->service);
	if (ev->kind == CN_SYNC_EV_PROCESS) {
		bed_put(", turn %u", ev->turn);
	}
	if (ev->msg != NULL) {
		bed_put(": fn %u of %u", ev->msg->function, ev->msg->node);
	}
	if (ev->view != NULL) {
		bed_put(": %u.%llu, %u members, %u with us", ev->view->rep,
			(unsigned long long)ev->view->ring_seq, ev->view->n_members,
			ev->view->n_trans);
	}
	bed_put("\n");
}

uint32_t bed_far_states;
bool bed_far_done;
static uint8_t far_buf[64];
static struct cn_out far_out;

static const struct cn_out *core_state(void *env, uint16_t turn, bool *ret_done)
{
	struct cn_wr w = cn_wr_init(far_buf, sizeof far_buf);

	(void)env;
	if (bed_far_states == 0) {
		*ret_done = bed_far_done;
		return NULL;
	}
	(void)cn_pack_wire_group_encode(cn_wr_room(&w, CN_PACK_WIRE_PREFIX_A_LEN), CN_PACK_GROUP_A);
	cn_exec_wire_put(&w, 7, turn, CN_EXEC_WIRE_LEN);
	far_out = (struct cn_out){
		.head = far_buf, .head_len = CN_PACK_WIRE_PREFIX_A_LEN + CN_EXEC_WIRE_LEN};
	return &far_out;
}

static void core_state_sent(void *env)
{
	(void)env;
	bed_far_states--;
}

static const struct cn_sync_ops sync_ops = {.done = core_done,
	.gate = core_gate,
	.forward = core_forward,
	.state = core_state,
	.state_sent = core_state_sent};

/* The ring. */

struct cn_sync *bed_sync;
uint64_t bed_ring_seq;

/** Own node 1, with the first n bed_engines. */
void bed_open(uint32_t n, bool fixed)
{
	struct cn_sync_conf conf = {.size = sizeof conf,
		.me = 1,
		.corosync = {.window_size = 50, .max_messages = 17},
		.fixed = fixed ? CN_SYNC_FIXED_WINDOW | CN_SYNC_FIXED_MESSAGES : 0,
		.features = 3,
		.window = 400,
		.rx_capacity = 300};
	struct cn_sync_service services[BED_ENGINES];

	for (uint32_t i = 0; i < n; i++) {
		bed_engines[i].n_states = 0;
		bed_engines[i].not_ready = false;
		bed_engines[i].verdict = CN_OK;
		services[i] = (struct cn_sync_service){
			.engine = &bed_engines[i].engine, .e = &bed_engines[i]};
	}
	bed_sync = calloc(1, cn_sync_size());
	assert_non_null(bed_sync);
	bed_sync = cn_sync_init(bed_sync, &conf, services, n, &sync_ops, NULL);
	bed_hear = false;
	bed_far_states = 0;
	bed_far_done = false;
	bed_clear();
}

int bed_close(void **state)
{
	(void)state;
	cn_sync_check(bed_sync);
	free(bed_sync);
	bed_sync = NULL;
	return 0;
}

void bed_change(uint64_t seq, uint32_t n, uint32_t n_trans)
{
	static struct cn_conf_change c;

	memset(&c, 0, sizeof c);
	bed_ring_seq = seq;
	c.kind = CN_CONF_TRANSITIONAL;
	c.ring = (struct cn_ring_id){.rep = 1, .seq = seq};
	c.n_members = n_trans;
	for (uint32_t i = 0; i < CN_MAX(n, n_trans); i++) {
		c.members[i] = i + 1;
	}
	cn_sync_conf_change(bed_sync, &c);
	cn_sync_check(bed_sync);
	c.kind = CN_CONF_REGULAR;
	c.n_members = n;
	cn_sync_conf_change(bed_sync, &c);
	cn_sync_check(bed_sync);
}

void bed_deliver(uint32_t from, const uint8_t *data, size_t len)
{
	uint8_t *copy = malloc(len); /* exactly that long: a read behind it is seen */
	struct cn_msg m = {.data = copy, .len = (uint32_t)len, .node = from};

	assert_non_null(copy);
	memcpy(copy, data, len);
	cn_sync_message(bed_sync, &m);
	cn_sync_check(bed_sync);
	free(copy);
}

static void deliver_sync(uint32_t from, const struct cn_sync_msg *m)
{
	uint8_t buf[1024];
	size_t len = cn_pack_wire_group_encode(buf, CN_PACK_GROUP_SYNC);

	len += cn_sync_wire_encode(m, buf + len, sizeof buf - len);
	bed_deliver(from, buf, len);
}

void bed_list(uint32_t from, uint64_t services)
{
	deliver_sync(from, &(struct cn_sync_msg){.kind = CN_SYNC_BUILD,
				   .ring = {.rep = 1, .seq = bed_ring_seq},
				   .services = services});
}

void bed_barrier(uint32_t from)
{
	deliver_sync(from, &(struct cn_sync_msg){.kind = CN_SYNC_BARRIER,
				   .ring = {.rep = 1, .seq = bed_ring_seq}});
}

void bed_announce(uint32_t from, uint64_t features, uint32_t window, uint32_t rx_frames)
{
	struct cn_announce a = {
		.version = 2, .features = features, .window = window, .rx_frames = rx_frames};
	uint8_t buf[128];
	size_t len = cn_pack_wire_group_encode(buf, CN_PACK_GROUP_A);

	len += cn_sync_wire_announce_encode(&a, buf + len, sizeof buf - len);
	bed_deliver(from, buf, len);
}

/** A service message with that many bytes behind its header. */
void bed_service(uint32_t from, uint32_t number, uint32_t function, uint32_t more)
{
	uint8_t buf[256] = {0};
	struct cn_wr w = cn_wr_init(buf, sizeof buf);

	(void)cn_pack_wire_group_encode(cn_wr_room(&w, CN_PACK_WIRE_PREFIX_A_LEN), CN_PACK_GROUP_A);
	cn_exec_wire_put(&w, number, function, CN_EXEC_WIRE_LEN + more);
	bed_deliver(from, buf, CN_PACK_WIRE_PREFIX_A_LEN + CN_EXEC_WIRE_LEN + more);
}

/** Writes down what an own message is. */
static void bed_put_own(const struct cn_out *out)
{
	struct cn_pack_body body;
	struct cn_sync_msg sm;
	struct cn_announce a;
	struct cn_exec_header h;

	assert_int_equal(cn_pack_wire_group_decode(out->head, out->head_len, false, &body), CN_OK);
	if (body.groups == CN_PACK_GROUP_SYNC) {
		assert_int_equal(cn_sync_wire_decode(body.data, body.len, false, &sm), CN_OK);
		bed_put("send %s %u.%llu %llx\n", sm.kind == CN_SYNC_BUILD ? "list" : "barrier",
			sm.ring.rep, (unsigned long long)sm.ring.seq,
			(unsigned long long)sm.services);
	} else if (cn_sync_wire_announce_decode(body.data, body.len, false, &a) == CN_OK) {
		bed_put("send announcement %llx %u %u\n", (unsigned long long)a.features, a.window,
			a.rx_frames);
	} else {
		assert_int_equal(cn_exec_wire_decode(body.data, body.len, false, &h), CN_OK);
		bed_put("send state %u.%u\n", h.service, h.function);
	}
}

bool bed_send_one(void)
{
	const struct cn_out *out = cn_sync_next(bed_sync);

	if (out == NULL) {
		return false;
	}
	assert_true(cn_sync_backlog(bed_sync) != 0);
	assert_ptr_equal(cn_sync_next(bed_sync), out); /* stays the first until it is sent */
	bed_put_own(out);
	cn_sync_sent(bed_sync);
	return true;
}

void bed_send_all(void)
{
	while (bed_send_one()) {
	}
}

void bed_complete(uint32_t n, uint32_t n_services, uint64_t services)
{
	bed_send_all();
	for (uint32_t i = 1; i <= n; i++) {
		bed_list(i, services);
	}
	for (uint32_t k = 0; k < n_services; k++) {
		bed_send_all();
		for (uint32_t i = 1; i <= n; i++) {
			bed_barrier(i);
		}
	}
}
