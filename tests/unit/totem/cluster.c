/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The small cluster. See cluster.h.
 */
#include "tests/unit/totem/cluster.h"

#include "rings/base/assert.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

uint32_t cluster_random(struct cluster *c, uint32_t below)
{
	c->rng ^= c->rng << 13;
	c->rng ^= c->rng >> 7;
	c->rng ^= c->rng << 17;
	return (uint32_t)((c->rng >> 16) % below);
}

static uint64_t hash_bytes(uint64_t h, const void *data, size_t len)
{
	const uint8_t *p = data;

	for (size_t i = 0; i < len; i++) {
		h = (h ^ p[i]) * 0x100000001B3u;
	}
	return h;
}

static struct cn_frame *frame_new(struct cluster *c, uint32_t len)
{
	struct cn_frame *f = calloc(1, sizeof *f);

	cn_assert(f != NULL);
	f->buf = malloc(len != 0 ? len : 1);
	f->data = f->buf;
	f->len = len;
	f->total = len;
	f->cap = len;
	f->refs = 1;
	c->n_frames++;
	return f;
}

static void frame_put(struct cluster *c, struct cn_frame *f)
{
	cn_assert(f->refs != 0);
	if (--f->refs != 0) {
		return;
	}
	while (f != NULL) {
		struct cn_frame *next = f->next;

		free(f->buf);
		free(f);
		c->n_frames--;
		f = next;
	}
}

struct cn_frame *cluster_frame(struct cluster *c, const void *bytes, uint32_t len)
{
	const uint8_t *p = bytes;
	uint32_t piece = c->chain != 0 && len > c->chain ? c->chain : len;
	struct cn_frame *first = frame_new(c, piece);
	struct cn_frame *f = first;

	memcpy(f->data, p, piece);
	for (uint32_t off = piece; off < len; off += piece) {
		piece = len - off < c->chain ? len - off : c->chain;
		f->next = frame_new(c, piece);
		f = f->next;
		memcpy(f->data, p + off, piece);
	}
	first->total = len;
	return first;
}

static struct cn_frame *op_alloc(void *env, uint32_t len, bool reserve)
{
	struct cluster_node *n = env;

	return n->starved && !reserve ? NULL : frame_new(n->c, len);
}

static void op_put(void *env, struct cn_frame *f)
{
	struct cluster_node *n = env;

	frame_put(n->c, f);
}

static void packet_add(struct cluster *c, uint32_t from, uint32_t to, const struct cn_frame *f)
{
	struct cluster_packet *p = malloc(sizeof *p + f->total);

	cn_assert(p != NULL);
	p->next = NULL;
	p->from = from;
	p->to = to;
	p->len = f->total;
	cn_frame_copy(f, 0, p->bytes, f->total);
	if (c->last != NULL) {
		c->last->next = p;
	} else {
		c->first = p;
	}
	c->last = p;
}

static int describe(struct cluster *c, const struct cn_frame *f, uint32_t to, char *dst, size_t cap)
{
	struct cn_mcast_hdr h;
	struct cn_token k;
	int n;

	switch (f->data[3]) {
	case CN_WIRE_TOKEN:
		cn_assert(cn_wire_token_decode(f->data, f->len, &k) == CN_OK);
		n = snprintf(dst, cap, "T %u %u/%u/%u/%u/%u/%u/%u", to, k.seq, k.token_seq, k.aru,
			k.aru_addr, k.backlog, k.fcc, k.retrans_flg);
		for (uint32_t i = 0; i < k.n_rtr; i++) {
			n += snprintf(dst + n, cap - (size_t)n, " %u", k.rtr[i].seq);
		}
		return n + snprintf(dst + n, cap - (size_t)n, "\n");
	case CN_WIRE_MCAST:
		cn_assert(cn_wire_mcast_decode(f->data, f->len, &h) == CN_OK);
		n = snprintf(dst, cap, "%c %u %u %u\n", h.seq > c->seen_seq ? 'M' : 'R', h.seq,
			h.this_seqno, f->len);
		c->seen_seq = h.seq > c->seen_seq ? h.seq : c->seen_seq;
		return n;
	case CN_WIRE_MERGE_DETECT:
		return snprintf(dst, cap, "G\n");
	case CN_WIRE_HOLD_CANCEL:
		return snprintf(dst, cap, "H\n");
	default:
		return snprintf(dst, cap, "?\n");
	}
}

static void trace(struct cluster *c, const struct cn_frame *f, uint32_t to)
{
	size_t n = strlen(c->trace);

	if (c->log_all && n < sizeof c->trace - 1024) {
		(void)describe(c, f, to, c->trace + n, sizeof c->trace - n);
	}
}

static void op_tx(void *env, struct cn_frame *f, uint32_t to)
{
	struct cluster_node *n = env;
	struct cluster *c = n->c;

	trace(c, f, to);
	if (to != 0) {
		packet_add(c, n->conf.me, to, f);
		return;
	}
	if (c->hold_packets) {
		packet_add(c, n->conf.me, 0, f);
		return;
	}
	for (uint32_t id = 1; id <= c->n; id++) {
		packet_add(c, n->conf.me, id, f);
	}
}

static const struct cn_out *op_next(void *env, enum cn_out_set set)
{
	struct cluster_node *n = env;

	if (set == CN_OUT_MARKED) {
		return n->n_marked != 0 ? &n->first[CN_OUT_NORMAL]->out : NULL;
	}
	return n->first[set] != NULL ? &n->first[set]->out : NULL;
}

static void op_mark(void *env)
{
	struct cluster_node *n = env;

	n->n_marked = 0;
	for (const struct cluster_out *o = n->first[CN_OUT_NORMAL]; o != NULL; o = o->next) {
		n->n_marked++;
	}
}

static void op_done(void *env, enum cn_out_set set)
{
	struct cluster_node *n = env;
	struct cluster_out *o;

	set = set == CN_OUT_MARKED ? CN_OUT_NORMAL : set;
	o = n->first[set];
	n->n_marked -= set == CN_OUT_NORMAL && n->n_marked != 0;
	n->bytes[set] -= o->out.head_len + o->out.body_len;
	n->first[set] = o->next;
	if (o->next == NULL) {
		n->last[set] = NULL;
	}
	free(o);
}

static uint32_t op_backlog(void *env, enum cn_out_set set)
{
	struct cluster_node *n = env;

	return n->bytes[set];
}

static bool op_ready(void *env)
{
	struct cluster_node *n = env;

	return !n->not_ready;
}

static struct cluster_event *log_add(struct cluster_node *n)
{
	if (!n->c->log_all) {
		static struct cluster_event sink;

		return &sink;
	}
	if ((n->n_log & (n->n_log - 1)) == 0) {
		n->log = realloc(n->log, (n->n_log == 0 ? 1 : 2 * n->n_log) * sizeof *n->log);
		cn_assert(n->log != NULL);
	}
	return &n->log[n->n_log++];
}

static void op_deliver(void *env, const struct cn_msg *m)
{
	struct cluster_node *n = env;
	struct cluster_event *e = log_add(n);

	memset(e, 0, sizeof *e);
	e->node = m->node;
	e->seq = m->seq;
	e->len = m->len;
	e->safe = m->safe;
	e->hash = hash_bytes(1, m->data, m->len);
	memcpy(e->head, m->data, m->len < sizeof e->head ? m->len : sizeof e->head);
	n->digest = hash_bytes(n->digest ^ m->node, m->data, m->len);
	n->n_delivered++;
	if (n->on_deliver != NULL) {
		n->on_deliver(n, m);
	}
}

static void op_conf(void *env, const struct cn_conf_change *ch)
{
	struct cluster_node *n = env;
	struct cluster_event *e = log_add(n);

	memset(e, 0, sizeof *e);
	e->conf = true;
	e->kind = ch->kind;
}

static void op_installed(void *env, struct cn_install *in)
{
	struct cluster_node *n = env;

	cn_assert(in == &n->in);
	n->installed++;
}

static void op_down(void *env, struct cn_ring *r, enum cn_down why, struct cn_frame *trigger)
{
	struct cluster_node *n = env;

	n->down = r;
	n->why = why;
	n->trigger = trigger;
}

static const struct cn_totem_ops ops = {
	.alloc = op_alloc,
	.put = op_put,
	.tx = op_tx,
	.next = op_next,
	.done = op_done,
	.backlog = op_backlog,
	.mark = op_mark,
	.ready = op_ready,
	.deliver = op_deliver,
	.conf = op_conf,
	.installed = op_installed,
	.down = op_down,
};

static struct cn_ring *ring_new(void)
{
	struct cn_ring *r = calloc(1, sizeof *r);
	struct cn_window_slot *slots = calloc(CN_WINDOW_SLOTS, sizeof *slots);

	cn_assert(r != NULL && slots != NULL);
	cn_window_init(&r->win, slots, 4096);
	return r;
}

/** Slots are large and clusters are opened by the hundred: the next takes those of the last. */
static uint8_t *spare[CLUSTER_MAX * CLUSTER_SLOTS];
static uint32_t n_spare;

static void node_open(struct cluster *c, uint32_t id, const struct cn_totem_conf *conf)
{
	static const uint32_t members[] = {1, 2, 3, 4};
	struct cluster_node *n = &c->node[id - 1];

	n->c = c;
	n->conf = *conf;
	n->conf.me = id;
	n->mem = aligned_alloc(CN_CACHE_LINE, cn_totem_size(&n->conf));
	n->t = cn_totem_init(n->mem, &n->conf, &ops, n);
	n->ring = ring_new();
	cn_ring_init(n->ring, (struct cn_ring_id){.rep = 1, .seq = 9}, id, members, c->n);
	for (uint32_t i = 0; i < CLUSTER_SLOTS; i++) {
		n->slots[i] = n_spare != 0 ? spare[--n_spare] : malloc(CN_SLOT_BYTES);
	}
	n->in.ring = n->ring;
	n->in.slots = n->slots;
	n->in.n_slots = CLUSTER_SLOTS;
	n->in.trans.kind = CN_CONF_TRANSITIONAL;
	n->in.regular.kind = CN_CONF_REGULAR;
}

void cluster_open(struct cluster *c, uint32_t n, const struct cn_totem_conf *conf)
{
	memset(c, 0, sizeof *c);
	cn_assert(n <= CLUSTER_MAX);
	c->n = n;
	c->now = 1000;
	c->rng = 88172645463325252u;
	for (uint32_t id = 1; id <= n; id++) {
		node_open(c, id, conf);
	}
}

static void node_close(struct cluster_node *n)
{
	struct cn_ring *r = n->down != NULL ? n->down : cn_totem_release(n->t);

	if (r != NULL) {
		for (uint32_t i = 0; i < CN_WINDOW_SLOTS; i++) {
			if (r->win.slots[i].frame != NULL) {
				frame_put(n->c, r->win.slots[i].frame);
			}
		}
	}
	if (n->trigger != NULL) {
		frame_put(n->c, n->trigger);
	}
	free(n->ring->win.slots);
	free(n->ring);
	for (uint32_t i = 0; i < CLUSTER_SLOTS; i++) {
		spare[n_spare++] = n->slots[i];
	}
	for (uint32_t set = 0; set < 2; set++) {
		while (n->first[set] != NULL) {
			op_done(n, set);
		}
	}
	free(n->log);
	free(n->mem);
}

void cluster_close(struct cluster *c)
{
	struct cluster_packet *p;

	while ((p = cluster_take(c)) != NULL) {
		free(p);
	}
	for (uint32_t i = 0; i < c->n; i++) {
		node_close(&c->node[i]);
	}
	cn_assert(c->n_frames == 0);
}

struct cluster_packet *cluster_take(struct cluster *c)
{
	struct cluster_packet *p = c->first;

	if (p != NULL) {
		c->first = p->next;
		if (c->first == NULL) {
			c->last = NULL;
		}
	}
	return p;
}

void cluster_install(struct cluster *c, uint32_t seq)
{
	for (uint32_t i = 0; i < c->n; i++) {
		struct cn_ring *r = c->node[i].ring;

		cn_window_reset(&r->win, seq);
		r->aru = r->high_seq = r->high_delivered = r->last_released = seq;
		r->last_seq = seq - 1;
		cn_totem_install(c->node[i].t, &c->node[i].in, c->now);
	}
	c->seen_seq = seq;
}

void cluster_start(struct cluster *c, uint32_t seq)
{
	cluster_install(c, seq);
	(void)cluster_token(
		c, 1, (struct cn_token){.nodeid = 1, .seq = seq, .aru = seq - 1, .aru_addr = 1});
}

enum cn_verdict cluster_token(struct cluster *c, uint32_t id, struct cn_token tok)
{
	uint8_t bytes[CN_TOKEN_MAX];
	size_t len;

	if (tok.ring.rep == 0) {
		tok.ring = c->node[0].ring->id;
	}
	if (tok.nodeid == 0) {
		tok.nodeid = 1;
	}
	for (uint32_t i = 0; i < tok.n_rtr; i++) {
		if (tok.rtr[i].ring.rep == 0) {
			tok.rtr[i].ring = tok.ring;
		}
	}
	len = cn_wire_token_encode(&tok, bytes, sizeof bytes);
	return cluster_inject(c, id, bytes, (uint32_t)len);
}

enum cn_verdict cluster_mcast_hdr(struct cluster *c, uint32_t id, const struct cn_mcast_hdr *h,
	const char *packet, uint32_t len)
{
	uint8_t bytes[2048];
	size_t n = cn_wire_mcast_encode(h, bytes, sizeof bytes);

	cn_assert(len <= sizeof bytes - n);
	memcpy(bytes + n, packet, len);
	return cluster_inject(c, id, bytes, (uint32_t)n + len);
}

enum cn_verdict cluster_mcast(struct cluster *c, uint32_t id, uint32_t from, uint32_t seq)
{
	struct cn_mcast_hdr h = {
		.nodeid = from, .system_from = from, .seq = seq, .ring = c->node[0].ring->id};
	char packet[64] = {0};
	int len = snprintf(packet + 10, sizeof packet - 10, "<%u>", seq);

	packet[6] = 1;
	packet[8] = (char)len;
	return cluster_mcast_hdr(c, id, &h, packet, 10 + (uint32_t)len);
}

const char *cluster_sent(struct cluster *c)
{
	static char text[sizeof c->trace];

	strcpy(text, c->trace);
	c->trace[0] = '\0';
	return text;
}

void cluster_visit(struct cluster *c)
{
	bool token = false;

	for (uint32_t i = 0; i < 10000 && !token; i++) {
		token = c->first != NULL && c->first->bytes[3] == CN_WIRE_TOKEN;
		cluster_run(c, 1);
	}
}

static void send_any(
	struct cluster_node *n, enum cn_out_set set, uint32_t len, uint32_t tag, bool safe)
{
	struct cluster_out *o = malloc(sizeof *o + len);
	bool first = n->first[set] == NULL;

	cn_assert(o != NULL && len >= 5);
	for (uint32_t i = 0; i < len; i++) {
		o->bytes[i] = (uint8_t)(i * 31u + tag + n->conf.me);
	}
	memcpy(o->bytes, &tag, sizeof tag);
	o->next = NULL;
	o->out = (struct cn_out){.head = o->bytes,
		.head_len = 5,
		.body = o->bytes + 5,
		.body_len = len - 5,
		.safe = safe};
	if (first) {
		n->first[set] = o;
	} else {
		n->last[set]->next = o;
	}
	n->last[set] = o;
	n->bytes[set] += len;
	if (first) {
		cn_totem_kick(n->t, n->c->now);
	}
}

void cluster_send(struct cluster *c, uint32_t id, enum cn_out_set set, uint32_t len, uint32_t tag)
{
	send_any(&c->node[id - 1], set, len, tag, false);
}

void cluster_send_safe(struct cluster *c, uint32_t id, uint32_t len, uint32_t tag)
{
	send_any(&c->node[id - 1], CN_OUT_NORMAL, len, tag, true);
}

enum cn_verdict cluster_inject(struct cluster *c, uint32_t id, const void *bytes, uint32_t len)
{
	struct cluster_node *n = &c->node[id - 1];
	struct cn_frame *f = cluster_frame(c, bytes, len);
	bool taken = cn_totem_ring(n->t) != NULL;
	enum cn_verdict v = cn_totem_on_frame(n->t, f, c->now);

	if (!taken) {
		frame_put(c, f);
	}
	return v;
}

/** Runs the timer that comes first. */
static bool run_timer(struct cluster *c)
{
	cn_ns at = CN_NEVER;

	for (uint32_t i = 0; i < c->n; i++) {
		at = cn_ns_min(at, cn_totem_deadline(c->node[i].t));
	}
	if (at == CN_NEVER) {
		return false;
	}
	c->now = at > c->now ? at : c->now;
	for (uint32_t i = 0; i < c->n; i++) {
		cn_totem_on_time(c->node[i].t, c->now);
	}
	return true;
}

void cluster_run(struct cluster *c, uint64_t steps)
{
	for (uint64_t i = 0; i < steps; i++) {
		struct cluster_packet *p = cluster_take(c);
		bool mcast;

		if (p == NULL) {
			if (!run_timer(c)) {
				return;
			}
			continue;
		}
		mcast = p->bytes[3] == CN_WIRE_MCAST;
		c->now += 1000;
		if (mcast && p->from != p->to &&
			(c->node[p->to - 1].deaf || cluster_random(c, 1000) < c->loss_permille)) {
			free(p);
			continue;
		}
		(void)cluster_inject(c, p->to, p->bytes, p->len);
		free(p);
	}
}

bool cluster_run_until(struct cluster *c, uint64_t n, uint64_t max)
{
	for (uint64_t i = 0; i < max; i++) {
		bool all = true;

		for (uint32_t k = 0; k < c->n; k++) {
			all = all && c->node[k].n_delivered >= n;
		}
		if (all) {
			return true;
		}
		cluster_run(c, 16);
	}
	return false;
}

void cluster_sync_done(struct cluster *c, const struct cn_limits *lim)
{
	for (uint32_t i = 0; i < c->n; i++) {
		cn_totem_sync_done(c->node[i].t, lim);
	}
}
