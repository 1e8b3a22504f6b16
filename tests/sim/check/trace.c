/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The record of a run: growing arrays and the tables that give equal things one index. Written by
 * the simulator's hooks and by the tests of the checkers; checks nothing itself.
 */
#include "tests/sim/check/trace.h"

#include "rings/base/assert.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

static void *must(void *p)
{
	if (p == NULL) {
		(void)fputs("simulator: out of memory\n", stderr);
		abort();
	}
	return p;
}

void *cn_trace_grow(void *at, uint32_t *cap, uint32_t n, size_t size)
{
	if (n == *cap) {
		*cap = *cap == 0 ? 16 : *cap * 2;
		at = must(realloc(at, *cap * size));
	}
	memset((char *)at + n * size, 0, size);
	return at;
}

static uint64_t spread(uint64_t key)
{
	key = (key ^ (key >> 32)) * 0x9E3779B97F4A7C15u;
	return key ^ (key >> 29);
}

static uint32_t map_place(const struct cn_trace_map *m, uint64_t key)
{
	uint32_t i = (uint32_t)spread(key) & (m->cap - 1);

	while (m->val[i] != CN_TRACE_NONE && m->key[i] != key) {
		i = (i + 1) & (m->cap - 1);
	}
	return i;
}

uint32_t cn_trace_map_get(const struct cn_trace_map *m, uint64_t key)
{
	return m->cap == 0 ? CN_TRACE_NONE : m->val[map_place(m, key)];
}

static void map_resize(struct cn_trace_map *m)
{
	struct cn_trace_map old = *m;

	m->cap = old.cap == 0 ? 64 : old.cap * 2;
	m->key = must(malloc(m->cap * sizeof *m->key));
	m->val = must(malloc(m->cap * sizeof *m->val));
	memset(m->val, 0xff, m->cap * sizeof *m->val);
	for (uint32_t i = 0; i < old.cap; i++) {
		if (old.val[i] != CN_TRACE_NONE) {
			uint32_t at = map_place(m, old.key[i]);
			m->key[at] = old.key[i];
			m->val[at] = old.val[i];
		}
	}
	free(old.key);
	free(old.val);
}

void cn_trace_map_set(struct cn_trace_map *m, uint64_t key, uint32_t val)
{
	cn_assert(val != CN_TRACE_NONE);
	if (m->n * 2 >= m->cap) {
		map_resize(m);
	}
	uint32_t i = map_place(m, key);
	m->n += m->val[i] == CN_TRACE_NONE;
	m->key[i] = key;
	m->val[i] = val;
}

void cn_trace_map_fini(struct cn_trace_map *m)
{
	free(m->key);
	free(m->val);
	memset(m, 0, sizeof *m);
}

uint64_t cn_trace_mix(uint64_t h, uint64_t v)
{
	return spread(h * 0xD1342543DE82EF95u + v + 0x2545F4914F6CDD1Du);
}

uint64_t cn_trace_bytes(uint64_t h, const void *data, size_t len)
{
	return cn_trace_mix(h, XXH3_64bits(data, len));
}

void cn_trace_init(struct cn_trace *t)
{
	memset(t, 0, sizeof *t);
}

void cn_trace_fini(struct cn_trace *t)
{
	for (uint32_t i = 0; i < t->text.n; i++) {
		free(t->text.at[i]);
	}
	free(t->rec.at);
	free(t->proc.at);
	free(t->conf.at);
	free(t->msg.at);
	free(t->ring.at);
	free(t->token.at);
	free(t->frame.at);
	free(t->park.at);
	free(t->install.at);
	free(t->view.at);
	free(t->text.at);
	free(t->pool.at);
	free(t->last_conf);
	cn_trace_map_fini(&t->conf_of);
	cn_trace_map_fini(&t->msg_of);
	cn_trace_map_fini(&t->ring_of);
	cn_trace_map_fini(&t->park_of);
	memset(t, 0, sizeof *t);
}

struct cn_trace_list cn_trace_list(struct cn_trace *t, const uint32_t *v, uint32_t n)
{
	struct cn_trace_list l = {.first = t->pool.n, .n = n};

	for (uint32_t i = 0; i < n; i++) {
		*CN_TRACE_PUSH(&t->pool) = v[i];
	}
	return l;
}

const uint32_t *cn_trace_at(const struct cn_trace *t, struct cn_trace_list l)
{
	return l.n == 0 ? NULL : &t->pool.at[l.first];
}

bool cn_trace_has(const struct cn_trace *t, struct cn_trace_list l, uint32_t v)
{
	for (uint32_t i = 0; i < l.n; i++) {
		if (t->pool.at[l.first + i] == v) {
			return true;
		}
	}
	return false;
}

uint32_t cn_trace_proc(struct cn_trace *t, uint32_t node, uint32_t life)
{
	for (uint32_t i = 0; i < t->proc.n; i++) {
		if (t->proc.at[i].node == node && t->proc.at[i].life == life) {
			return i;
		}
	}
	*CN_TRACE_PUSH(&t->proc) = (struct cn_trace_proc){.node = node, .life = life};
	uint32_t cap = t->last_conf_cap;
	t->last_conf = cn_trace_grow(t->last_conf, &cap, t->proc.n - 1, sizeof *t->last_conf);
	t->last_conf_cap = cap;
	t->last_conf[t->proc.n - 1] = CN_TRACE_NONE;
	return t->proc.n - 1;
}

uint32_t cn_trace_msg(struct cn_trace *t, const struct cn_trace_msg *m)
{
	uint32_t i = cn_trace_map_get(&t->msg_of, m->id);

	if (i == CN_TRACE_NONE) {
		i = t->msg.n;
		*CN_TRACE_PUSH(&t->msg) = *m;
		cn_trace_map_set(&t->msg_of, m->id, i);
	}
	return i;
}

uint32_t cn_trace_msg_find(const struct cn_trace *t, uint64_t id)
{
	return cn_trace_map_get(&t->msg_of, id);
}

static uint64_t ring_key(struct cn_ring_id id)
{
	return cn_trace_mix(id.seq, id.rep);
}

uint32_t cn_trace_ring_find(const struct cn_trace *t, struct cn_ring_id id)
{
	return cn_trace_map_get(&t->ring_of, ring_key(id));
}

uint32_t cn_trace_ring(struct cn_trace *t, struct cn_ring_id id)
{
	uint32_t i = cn_trace_ring_find(t, id);

	if (i == CN_TRACE_NONE) {
		i = t->ring.n;
		CN_TRACE_PUSH(&t->ring)->id = id;
		cn_trace_map_set(&t->ring_of, ring_key(id), i);
	}
	return i;
}

struct cn_trace_rec *cn_trace_add(struct cn_trace *t, enum cn_trace_kind kind, uint32_t proc)
{
	struct cn_trace_rec *r = CN_TRACE_PUSH(&t->rec);

	*r = (struct cn_trace_rec){.at = t->now,
		.proc = proc,
		.conf = CN_TRACE_NONE,
		.msg = CN_TRACE_NONE,
		.ring = CN_TRACE_NONE,
		.kind = (uint8_t)kind};
	return r;
}

void cn_trace_start(struct cn_trace *t, uint32_t proc)
{
	t->last_conf[proc] = CN_TRACE_NONE;
	(void)cn_trace_add(t, CN_TR_START, proc);
}

void cn_trace_fail(struct cn_trace *t, uint32_t proc, bool left)
{
	t->last_conf[proc] = CN_TRACE_NONE;
	cn_trace_add(t, CN_TR_FAIL, proc)->b = left;
}

static uint32_t conf_index(struct cn_trace *t, uint32_t proc, const struct cn_conf_change *c)
{
	bool trans = c->kind == CN_CONF_TRANSITIONAL;
	uint32_t prev = trans ? t->last_conf[proc] : CN_TRACE_NONE;
	uint32_t ring = cn_trace_ring_find(t, c->ring);
	uint64_t key = cn_trace_mix(ring_key(c->ring), (uint64_t)c->kind << 32 | prev);

	key = cn_trace_mix(key, ring == CN_TRACE_NONE ? 0 : t->ring.at[ring].again);

	key = cn_trace_bytes(key, c->members, c->n_members * sizeof c->members[0]);
	if (trans && prev == CN_TRACE_NONE) {
		key = cn_trace_mix(key, proc); /* nobody shares the way from nowhere */
	}
	uint32_t i = cn_trace_map_get(&t->conf_of, key);
	if (i == CN_TRACE_NONE) {
		i = t->conf.n;
		*CN_TRACE_PUSH(&t->conf) = (struct cn_trace_conf){.kind = c->kind,
			.ring = c->ring,
			.prev = prev,
			.members = cn_trace_list(t, c->members, c->n_members)};
		cn_trace_map_set(&t->conf_of, key, i);
	}
	return i;
}

void cn_trace_conf_change(struct cn_trace *t, uint32_t proc, const struct cn_conf_change *c)
{
	uint32_t conf = conf_index(t, proc, c);
	struct cn_trace_list left = cn_trace_list(t, c->left, c->n_left);
	struct cn_trace_list joined = cn_trace_list(t, c->joined, c->n_joined);
	struct cn_trace_rec *r = cn_trace_add(t, CN_TR_CONF, proc);

	r->conf = conf;
	r->a = c->kind == CN_CONF_TRANSITIONAL ? left.first : joined.first;
	r->b = c->kind == CN_CONF_TRANSITIONAL ? left.n : joined.n;
	if (c->kind == CN_CONF_REGULAR) {
		t->last_conf[proc] = conf;
	}
}

void cn_trace_send(struct cn_trace *t, uint32_t proc, uint32_t msg)
{
	cn_trace_add(t, CN_TR_SEND, proc)->msg = msg;
}

void cn_trace_deliver(struct cn_trace *t, uint32_t proc, uint32_t msg, uint32_t seq)
{
	struct cn_trace_rec *r = cn_trace_add(t, CN_TR_DELIVER, proc);

	r->msg = msg;
	r->a = seq;
}

void cn_trace_note(struct cn_trace *t, uint32_t proc, const char *fmt, ...)
{
	char line[512];
	va_list ap;

	va_start(ap, fmt);
	(void)vsnprintf(line, sizeof line, fmt, ap); /* a line that is too long is cut */
	va_end(ap);
	*CN_TRACE_PUSH(&t->text) = must(strdup(line));
	cn_trace_add(t, CN_TR_NOTE, proc)->a = t->text.n - 1;
}
