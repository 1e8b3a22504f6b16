/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The small cluster. Used by the tests of this folder.
 */
#include "tests/unit/membership/memb_world.h"

#include "rings/base/assert.h"
#include "rings/base/bits.h"
#include "tests/unit/support/ring_defaults.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define REMOTE_NS CN_US(10)
#define SELF_NS   CN_US(25)

/** A datagram, or a write to disk (from 0), under way. */
struct cn_memb_world_packet {
	cn_ns at;
	uint64_t order;
	uint32_t from;
	uint32_t to;
	uint32_t len;
	uint64_t value;
	uint8_t *data;
};

struct ring_mem {
	struct cn_ring ring; /**< first */
	struct cn_window_slot slots[CN_WINDOW_SLOTS];
};

/* Frames. */

static struct cn_frame *frame_new(struct cn_memb_world *w, uint32_t len)
{
	struct cn_frame *f = calloc(1, sizeof *f);

	cn_assert(f != NULL);
	f->buf = malloc(len != 0 ? len : 1);
	cn_assert(f->buf != NULL);
	f->data = f->buf;
	f->len = f->total = f->cap = len;
	f->refs = 1;
	w->n_frames++;
	return f;
}

static void frame_free(struct cn_memb_world *w, struct cn_frame *f)
{
	cn_assert(w->n_frames != 0);
	w->n_frames--;
	free(f->buf);
	free(f);
}

struct cn_frame *cn_memb_world_frame(struct cn_memb_world *w, const void *data, uint32_t len)
{
	struct cn_frame *f = frame_new(w, len);

	memcpy(f->data, data, len);
	return f;
}

/* The network. */

static bool earlier(const struct cn_memb_world_packet *a, const struct cn_memb_world_packet *b)
{
	return a->at != b->at ? a->at < b->at : a->order < b->order;
}

static void packet_add(struct cn_memb_world *w, const struct cn_memb_world_packet *p)
{
	uint32_t i = w->n_packets;

	if (w->n_packets == w->cap_packets) {
		w->cap_packets = 2 * w->cap_packets + 64;
		w->packets = realloc(w->packets, w->cap_packets * sizeof *w->packets);
		cn_assert(w->packets != NULL);
	}
	w->packets[w->n_packets++] = *p;
	w->packets[i].order = w->order++;
	while (i != 0 && earlier(&w->packets[i], &w->packets[(i - 1) / 2])) {
		struct cn_memb_world_packet t = w->packets[i];
		w->packets[i] = w->packets[(i - 1) / 2];
		w->packets[(i - 1) / 2] = t;
		i = (i - 1) / 2;
	}
}

static struct cn_memb_world_packet packet_take(struct cn_memb_world *w)
{
	struct cn_memb_world_packet first = w->packets[0];
	uint32_t i = 0;

	w->packets[0] = w->packets[--w->n_packets];
	for (;;) {
		uint32_t least = i;
		for (uint32_t c = 2 * i + 1; c <= 2 * i + 2 && c < w->n_packets; c++) {
			least = earlier(&w->packets[c], &w->packets[least]) ? c : least;
		}
		if (least == i) {
			return first;
		}
		struct cn_memb_world_packet t = w->packets[i];
		w->packets[i] = w->packets[least];
		w->packets[least] = t;
		i = least;
	}
}

static void send_one(struct cn_memb_world *w, uint32_t from, uint32_t to, const struct cn_frame *f)
{
	struct cn_memb_world_packet p = {.at = w->now + (from == to ? SELF_NS : REMOTE_NS),
		.from = from,
		.to = to,
		.len = f->len};

	if (!w->node[to].up ||
		(w->loss != NULL && w->loss(w->loss_arg, from, to, f->data, f->len))) {
		return;
	}
	p.data = malloc(f->len);
	cn_assert(p.data != NULL);
	memcpy(p.data, f->data, f->len);
	packet_add(w, &p);
}

static void net_send(struct cn_memb_world *w, uint32_t from, uint32_t to, const struct cn_frame *f)
{
	cn_assert(f->next == NULL && f->len == f->total);
	cn_memb_report_packet(&w->wire, w->now - w->mark_at, from, to, f);
	for (uint32_t id = 1; id <= CN_MEMB_WORLD_NODES; id++) {
		if (to == 0 || to == id) {
			send_one(w, from, id, f);
		}
	}
}

/* Memory for membership. */

static bool fails(struct cn_memb_world *w)
{
	uint64_t n = ++w->allocs;
	return w->fail_at != 0 && n >= w->fail_at && n < w->fail_at + w->fail_n;
}

static struct cn_frame *memb_frame_alloc(void *env, uint32_t len)
{
	struct cn_memb_world_node *n = env;
	struct cn_frame *f = fails(n->w) ? NULL : frame_new(n->w, len);

	if (f != NULL) {
		f->home = CN_PLANE_CONTROL;
	}
	return f;
}

static struct cn_ring *memb_ring_alloc(void *env)
{
	struct cn_memb_world_node *n = env;
	struct ring_mem *m;

	if (fails(n->w)) {
		return NULL;
	}
	m = calloc(1, sizeof *m);
	cn_assert(m != NULL);
	cn_window_init(&m->ring.win, m->slots, n->conf.window_frames);
	n->w->n_rings++;
	return &m->ring;
}

static void memb_ring_free(void *env, struct cn_ring *r)
{
	struct cn_memb_world_node *n = env;

	cn_assert(r->win.n_held == 0);
	n->w->n_rings--;
	free(CN_CONTAINER_OF(r, struct ring_mem, ring));
}

/* An install object, and whether the data plane has got it: then its buffers are there. */
struct install_mem {
	struct cn_install in; /* first */
	bool handed;
	uint8_t *slots[2 * CN_MEMB_WORLD_NODES];
};

static struct cn_install *memb_install_alloc(void *env, uint32_t n_members)
{
	struct cn_memb_world_node *n = env;
	struct install_mem *m;

	if (fails(n->w)) {
		return NULL;
	}
	m = calloc(1, sizeof *m);
	cn_assert(m != NULL && n_members <= CN_MEMB_WORLD_NODES);
	m->in.slots = m->slots;
	while (n->n_slots < 2 * n_members) {
		uint8_t *slot = malloc(CN_SLOT_BYTES);
		cn_assert(slot != NULL);
		n->slots[n->n_slots++] = slot;
		m->slots[m->in.n_slots++] = slot;
	}
	n->w->n_installs++;
	return &m->in;
}

static void memb_install_free(void *env, struct cn_install *in)
{
	struct cn_memb_world_node *n = env;
	struct install_mem *m = CN_CONTAINER_OF(in, struct install_mem, in);

	while (!m->handed && in->n_slots != 0) {
		in->n_slots--;
		free(n->slots[--n->n_slots]); /* they were the last */
	}
	n->w->n_installs--;
	free(m);
}

static const struct cn_memb_ops memb_ops = {
	.frame_alloc = memb_frame_alloc,
	.ring_alloc = memb_ring_alloc,
	.ring_free = memb_ring_free,
	.install_alloc = memb_install_alloc,
	.install_free = memb_install_free,
};

/* Effects. */

static void settle(struct cn_memb_world *w, struct cn_memb_world_node *n);

static void execute(
	struct cn_memb_world *w, struct cn_memb_world_node *n, const struct cn_effect *e)
{
	switch (e->kind) {
	case CN_EF_SEND:
		w->sent = e->to == 0 ? e->frame : w->sent;
		net_send(w, n->id, e->to, e->frame);
		if (e->last) {
			frame_free(w, e->frame);
		}
		break;
	case CN_EF_PUT:
		frame_free(w, e->frame);
		break;
	case CN_EF_PERSIST:
		packet_add(
			w, &(struct cn_memb_world_packet){
				   .at = w->now + n->disk_ns, .to = n->id, .value = e->ring_seq});
		break;
	case CN_EF_INSTALL:
		CN_CONTAINER_OF(e->install, struct install_mem, in)->handed = true;
		cn_totem_install(n->totem, e->install, w->now);
		break;
	case CN_EF_CHECK:
		n->checks++;
		break;
	case CN_EF_TRACE:
		n->traces[e->trace.state]++;
		break;
	}
}

static enum cn_verdict step(
	struct cn_memb_world *w, struct cn_memb_world_node *n, const struct cn_memb_event *ev)
{
	struct cn_effects *effects = malloc(sizeof *effects);
	enum cn_verdict v;

	cn_assert(effects != NULL);
	v = cn_memb_step(n->memb, ev, w->now, effects);
	cn_assert(effects->n <= CN_EFFECTS_MAX);
	n->max_effects = CN_MAX(n->max_effects, effects->n);
	for (uint32_t i = 0; i < effects->n; i++) {
		execute(w, n, &effects->e[i]);
	}
	free(effects);
	if (!w->unchecked) {
		cn_memb_check(n->memb);
	}
	return v;
}

enum cn_verdict cn_memb_world_step(
	struct cn_memb_world *w, uint32_t id, const struct cn_memb_event *ev)
{
	enum cn_verdict v = step(w, &w->node[id], ev);

	settle(w, &w->node[id]);
	return v;
}

enum cn_verdict cn_memb_world_inject(
	struct cn_memb_world *w, uint32_t id, const void *data, uint32_t len)
{
	struct cn_memb_event ev = {.kind = CN_EV_FRAME, .frame = cn_memb_world_frame(w, data, len)};

	return cn_memb_world_step(w, id, &ev);
}

/* The data plane. */

static struct cn_frame *totem_alloc(void *env, uint32_t len, bool reserve)
{
	struct cn_memb_world_node *n = env;

	(void)reserve;
	return frame_new(n->w, len);
}

static void totem_put(void *env, struct cn_frame *f)
{
	struct cn_memb_world_node *n = env;

	if (--f->refs == 0) {
		frame_free(n->w, f);
	}
}

static void totem_tx(void *env, struct cn_frame *f, uint32_t to)
{
	struct cn_memb_world_node *n = env;
	net_send(n->w, n->id, to, f);
}

/* Two bytes of group count and one name "a", then the number. */
static const struct cn_out *totem_next(void *env, enum cn_out_set set)
{
	struct cn_memb_world_node *n = env;
	static const uint8_t head[] = {1, 0, 1, 0, 'a'};

	if (set != CN_OUT_NORMAL || n->n_out == 0) {
		return NULL;
	}
	if (!n->out_begun) {
		memcpy(n->out_bytes, &n->out_no, sizeof n->out_no);
		n->out = (struct cn_out){.head = head,
			.head_len = sizeof head,
			.body = n->out_bytes,
			.body_len = n->out_len,
			.safe = n->out_safe};
		n->out_begun = true;
	}
	return &n->out;
}

static void totem_done(void *env, enum cn_out_set set)
{
	struct cn_memb_world_node *n = env;

	(void)set;
	n->n_out--;
	n->out_no++;
	n->out_begun = false;
}

static uint32_t totem_backlog(void *env, enum cn_out_set set)
{
	struct cn_memb_world_node *n = env;
	return set == CN_OUT_NORMAL ? n->n_out * n->out_len : 0;
}

static void totem_deliver(void *env, const struct cn_msg *msg)
{
	struct cn_memb_world_node *n = env;
	char line[64];
	uint32_t no = 0;

	if (msg->len >= 9) {
		memcpy(&no, msg->data + 5, sizeof no);
	}
	(void)snprintf(line, sizeof line, "%c %" PRIu32 "/%" PRIu32 "\n", msg->safe ? 'S' : 'M',
		msg->node, no);
	cn_memb_report_add(&n->log, line);
}

static void totem_conf(void *env, const struct cn_conf_change *c)
{
	struct cn_memb_world_node *n = env;
	bool regular = c->kind == CN_CONF_REGULAR;
	char members[64];
	char others[64];
	char line[256];

	cn_memb_report_list(members, sizeof members, c->members, c->n_members);
	cn_memb_report_list(others, sizeof others, regular ? c->joined : c->left,
		regular ? c->n_joined : c->n_left);
	(void)snprintf(line, sizeof line, "%c %" PRIu32 ".%" PRIu64 " %s %c%s\n",
		regular ? 'R' : 'T', c->ring.rep, c->ring.seq, members, regular ? '+' : '-',
		others);
	cn_memb_report_add(&n->log, line);
}

static void event_add(struct cn_memb_world_node *n, const struct cn_memb_event *ev)
{
	cn_assert(n->down_n < CN_ARRAY_LEN(n->events));
	n->events[n->down_n++] = *ev;
}

/* No synchronisation here: the ring is for messages at once, and all members know of SAFE. */
static void totem_installed(void *env, struct cn_install *in)
{
	struct cn_memb_world_node *n = env;
	struct cn_limits limits = {.window_size = 50,
		.max_messages = 17,
		.features = CN_FEATURE_SAFE | CN_FEATURE_RESTART | CN_FEATURE_OWED};

	cn_totem_sync_done(n->totem, &limits);
	event_add(env, &(struct cn_memb_event){.kind = CN_EV_INSTALLED, .install = in});
}

static void totem_down(void *env, struct cn_ring *r, enum cn_down why, struct cn_frame *trigger)
{
	event_add(env, &(struct cn_memb_event){
			       .kind = CN_EV_RING_DOWN, .ring = r, .why = why, .frame = trigger});
}

static const struct cn_totem_ops totem_ops = {
	.alloc = totem_alloc,
	.put = totem_put,
	.tx = totem_tx,
	.next = totem_next,
	.done = totem_done,
	.backlog = totem_backlog,
	.deliver = totem_deliver,
	.conf = totem_conf,
	.installed = totem_installed,
	.down = totem_down,
};

/* Nodes. */

/* Events of the data plane, and what membership has to do at once. */
static void settle(struct cn_memb_world *w, struct cn_memb_world_node *n)
{
	for (uint32_t i = 0; n->up && i < n->down_n; i++) {
		struct cn_memb_event ev = n->events[i];
		(void)step(w, n, &ev);
	}
	n->down_n = 0;
}

void cn_memb_world_init(struct cn_memb_world *w)
{
	memset(w, 0, sizeof *w);
	w->now = CN_SEC(1000);
	w->fail_n = 1;
	w->mark_at = w->now;
}

void cn_memb_world_conf(struct cn_memb_conf *conf, uint32_t id, uint32_t n)
{
	uint64_t token = 3000 + (n > 2 ? 650 * (n - 2) : 0);
	uint64_t retransmit = token * 10 / 42;

	cn_memb_conf_default(conf);
	conf->totem.me = id;
	conf->totem.token_ns = CN_MS(token);
	conf->totem.retransmit_ns = CN_MS(retransmit);
	conf->totem.hold_ns = CN_MS(retransmit * 8 / 10 - 10);
	conf->consensus_ns = CN_MS(token * 12 / 10);
}

void cn_memb_world_start(struct cn_memb_world *w, const struct cn_memb_conf *conf)
{
	struct cn_memb_world_node *n = &w->node[conf->totem.me];
	struct cn_memb_report log = n->log;
	struct cn_totem_conf tc = conf->totem;

	cn_assert(!n->up);
	memset(n, 0, sizeof *n);
	n->log = log;
	n->w = w;
	n->id = conf->totem.me;
	n->conf = *conf;
	n->stored = conf->ring_seq;
	n->out_bytes = calloc(1, 65536);
	tc.mcast_max = 1455;
	n->totem_mem = aligned_alloc(CN_CACHE_LINE, CN_ALIGN_UP(cn_totem_size(&tc), CN_CACHE_LINE));
	n->memb_mem = aligned_alloc(CN_CACHE_LINE, CN_ALIGN_UP(cn_memb_size(conf), CN_CACHE_LINE));
	cn_assert(n->out_bytes != NULL && n->totem_mem != NULL && n->memb_mem != NULL);
	n->totem = cn_totem_init(n->totem_mem, &tc, &totem_ops, n);
	n->memb = cn_memb_init(n->memb_mem, conf, &memb_ops, n);
	cn_assert(n->memb != NULL);
	n->up = true;
	cn_memb_world_step(w, n->id, &(struct cn_memb_event){.kind = CN_EV_IFACE});
}

static void ring_drop(struct cn_memb_world *w, struct cn_memb_world_node *n, struct cn_ring *r)
{
	for (uint32_t s = r->win.low + 1; r->win.n_held != 0; s++) {
		struct cn_frame *f = cn_window_take(&r->win, s);
		if (f != NULL) {
			frame_free(w, f);
		}
	}
	memb_ring_free(n, r);
}

static void stop(struct cn_memb_world *w, struct cn_memb_world_node *n)
{
	struct cn_effects *effects = malloc(sizeof *effects);
	struct cn_ring *r = cn_totem_release(n->totem);
	bool done = false;

	cn_assert(effects != NULL);
	if (r != NULL) {
		ring_drop(w, n, r);
	}
	while (!done) {
		done = cn_memb_fini(n->memb, effects);
		for (uint32_t i = 0; i < effects->n; i++) {
			execute(w, n, &effects->e[i]);
		}
	}
	free(effects);
	while (n->n_slots != 0) {
		free(n->slots[--n->n_slots]);
	}
	free(n->memb_mem);
	free(n->totem_mem);
	free(n->out_bytes);
	n->up = false;
}

void cn_memb_world_kill(struct cn_memb_world *w, uint32_t id)
{
	stop(w, &w->node[id]);
}

void cn_memb_world_down(struct cn_memb_world *w, uint32_t id)
{
	cn_totem_order_down(w->node[id].totem, CN_DOWN_ORDER);
	settle(w, &w->node[id]);
}

void cn_memb_world_leave(struct cn_memb_world *w, uint32_t id)
{
	struct cn_memb_world_node *n = &w->node[id];

	if (cn_memb_state(n->memb) == CN_STATE_OPERATIONAL) {
		cn_memb_world_down(w, id);
	}
	cn_memb_world_step(w, id, &(struct cn_memb_event){.kind = CN_EV_LEAVE});
	stop(w, n);
}

void cn_memb_world_fini(struct cn_memb_world *w)
{
	for (uint32_t id = 1; id <= CN_MEMB_WORLD_NODES; id++) {
		if (w->node[id].up) {
			stop(w, &w->node[id]);
		}
		free(w->node[id].log.text);
	}
	while (w->n_packets != 0) {
		free(packet_take(w).data);
	}
	free(w->packets);
	free(w->wire.text);
	cn_assert(w->n_frames == 0);
	cn_assert(w->n_rings == 0);
	cn_assert(w->n_installs == 0);
}

void cn_memb_world_send(struct cn_memb_world *w, uint32_t id, uint32_t n, uint32_t len, bool safe)
{
	struct cn_memb_world_node *node = &w->node[id];

	cn_assert(len >= 4 && len <= 65536);
	node->n_out += n;
	node->out_len = len;
	node->out_safe = safe;
	cn_totem_kick(node->totem, w->now);
	settle(w, node);
}

static void arrive(struct cn_memb_world *w, struct cn_memb_world_packet *p)
{
	struct cn_memb_world_node *n = &w->node[p->to];
	struct cn_frame *f;

	if (!n->up) {
		free(p->data);
		return;
	}
	if (p->data == NULL) {
		n->stored = p->value;
		cn_memb_world_step(w, n->id,
			&(struct cn_memb_event){.kind = CN_EV_PERSISTED, .ring_seq = p->value});
		return;
	}
	f = cn_memb_world_frame(w, p->data, p->len);
	free(p->data);
	if (cn_totem_ring(n->totem) != NULL) {
		(void)cn_totem_on_frame(n->totem, f, w->now);
		settle(w, n);
	} else {
		(void)cn_memb_world_step(
			w, n->id, &(struct cn_memb_event){.kind = CN_EV_FRAME, .frame = f});
	}
}

static cn_ns next_at(const struct cn_memb_world *w)
{
	cn_ns at = w->n_packets != 0 ? w->packets[0].at : CN_NEVER;

	for (uint32_t id = 1; id <= CN_MEMB_WORLD_NODES; id++) {
		if (w->node[id].up) {
			at = cn_ns_min(at, cn_memb_deadline(w->node[id].memb));
			at = cn_ns_min(at, cn_totem_deadline(w->node[id].totem));
		}
	}
	return at;
}

static void turn(struct cn_memb_world *w)
{
	w->now = CN_MAX(w->now, next_at(w));
	if (w->n_packets != 0 && w->packets[0].at <= w->now) {
		struct cn_memb_world_packet p = packet_take(w);
		arrive(w, &p);
		return;
	}
	for (uint32_t id = 1; id <= CN_MEMB_WORLD_NODES; id++) {
		struct cn_memb_world_node *n = &w->node[id];
		if (n->up && cn_totem_deadline(n->totem) <= w->now) {
			cn_totem_on_time(n->totem, w->now);
			settle(w, n);
		}
		if (n->up && cn_memb_deadline(n->memb) <= w->now) {
			(void)cn_memb_world_step(
				w, id, &(struct cn_memb_event){.kind = CN_EV_TIME});
		}
	}
}

void cn_memb_world_run(struct cn_memb_world *w, cn_ns ns)
{
	cn_ns end = w->now + ns;

	while (next_at(w) <= end) {
		turn(w);
	}
	w->now = end;
}

static bool formed(const struct cn_memb_world *w, uint32_t mask)
{
	const struct cn_ring *first = NULL;

	for (uint32_t id = 1; id <= CN_MEMB_WORLD_NODES; id++) {
		if ((mask >> id & 1) == 0) {
			continue;
		}
		const struct cn_ring *r = w->node[id].up ? cn_totem_ring(w->node[id].totem) : NULL;
		if (r == NULL || r->n_members != (uint32_t)__builtin_popcount(mask)) {
			return false;
		}
		first = first == NULL ? r : first;
		if (!cn_ring_id_equal(&r->id, &first->id)) {
			return false;
		}
	}
	return true;
}

bool cn_memb_world_formed(struct cn_memb_world *w, uint32_t mask, cn_ns limit)
{
	cn_ns end = w->now + limit;

	while (!formed(w, mask)) {
		if (next_at(w) > end) {
			return false;
		}
		turn(w);
	}
	return true;
}

void cn_memb_world_mark(struct cn_memb_world *w)
{
	w->mark_at = w->now;
	w->wire.len = 0;
	if (w->wire.text != NULL) {
		w->wire.text[0] = '\0';
	}
}
