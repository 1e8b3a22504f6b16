/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The bed of replicated keys; see bed.h.
 */
#include "tests/unit/keys/bed.h"

#include "controlplane/cmap/cmap_store.h"
#include "controlplane/engines/ring_storage.h"
#include "rings/base/bits.h"
#include "tests/unit/keys/bed_count.h"

#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after the four that it wants before it */
#include <cmocka.h>

struct message {
	uint32_t from;
	uint16_t function;
	uint32_t len;  /**< of body */
	uint8_t *data; /**< [CN_SVC_HEADER + len] */
};

/** Messages in order. */
struct queue {
	uint32_t n;
	struct message m[BED_MESSAGES];
};

struct node {
	uint32_t id;
	struct cn_host host;
	struct cn_cmap_store *store;
	void *e;        /**< NULL: it does not run */
	bool may_leave; /**< it is asked for no reason why */
	bool full;
	uint64_t sync_bytes;
	bool ring_disk_failed;
	bool done;     /**< with its part of the synchronisation */
	uint32_t ring; /**< place in rings; UINT32_MAX: none yet */
	char file[128];
	char log[4096];
	struct queue out;
	struct queue state;
};

struct ring {
	uint64_t seq;
	uint32_t n;
	uint32_t members[BED_NODES + 1];
	bool stranger;
	bool running; /**< its synchronisation */
	struct bed_count count;
};

static struct node nodes[BED_NODES];
static struct ring rings[BED_NODES];
static uint32_t votes_of[BED_NODES];
static uint32_t n_nodes;
static uint64_t next_seq;
static bool stranger;
static bool has_provider;
static struct cn_vote_conf options;
static cn_ns (*clock_now)(void);
static char dir[64];
static const struct cn_engine *const engine = &cn_engine_v1;

static struct node *node_of(uint32_t id)
{
	assert_true(id >= 1 && id <= n_nodes);
	return &nodes[id - 1];
}

/* Queues. */

static bool put(struct queue *q, uint32_t from, uint16_t function, const void *body, uint32_t len)
{
	struct message *m = &q->m[q->n];

	if (q->n == BED_MESSAGES) {
		return false;
	}
	*m = (struct message){.from = from,
		.function = function,
		.len = len,
		.data = calloc(1, CN_SVC_HEADER + len)};
	assert_non_null(m->data);
	memcpy(m->data + CN_SVC_HEADER, body, len);
	q->n++;
	return true;
}

static struct message take(struct queue *q)
{
	struct message m = q->m[0];

	assert_true(q->n != 0);
	q->n--;
	memmove(q->m, q->m + 1, q->n * sizeof q->m[0]);
	return m;
}

static void empty(struct queue *q)
{
	while (q->n != 0) {
		free(take(q).data);
	}
}

/* The host. */

static void host_log(void *env, int priority, const char *text)
{
	struct node *n = env;
	size_t len = strlen(n->log);

	(void)priority;
	(void)snprintf(n->log + len, sizeof n->log - len, "%s\n", text);
}

static cn_ns host_now(void *env)
{
	struct timespec t;

	(void)env;
	if (clock_now != NULL) {
		return clock_now();
	}
	(void)clock_gettime(CLOCK_MONOTONIC, &t);
	return (cn_ns)t.tv_sec * CN_MS(1000) + (cn_ns)t.tv_nsec;
}

static bool host_send(void *env, uint16_t function, const void *body, uint32_t len, bool safe)
{
	struct node *n = env;

	assert_true(safe || *(const uint8_t *)body == CN_KEYS_WIRE_SYNCED);
	return !n->full && put(&n->out, n->id, function, body, len);
}

static bool host_sync_send(void *env, uint16_t function, const void *body, uint32_t len)
{
	struct node *n = env;

	n->sync_bytes += len;
	return !n->full && put(&n->state, n->id, function, body, len);
}

static void host_sync_done(void *env)
{
	((struct node *)env)->done = true;
}

static int host_wake_on(void *env, int eventfd)
{
	(void)env, (void)eventfd; /* bed_tick() polls */
	return 0;
}

static void host_stop(void *env, int status)
{
	const struct node *n = env;

	if (!n->may_leave) {
		fail_msg("node %u leaves with %d: %s", n->id, status, n->log);
	}
}

static const struct cn_quorum *host_quorum(void *env)
{
	static struct cn_quorum q;
	const struct node *n = env;
	const struct ring *r = n->ring == UINT32_MAX ? NULL : &rings[n->ring];

	memset(&q, 0, sizeof q);
	q.quorate = !has_provider;
	if (r != NULL && has_provider) {
		q.quorate = r->count.quorate;
		q.view = (struct cn_view){.rep = r->members[0],
			.ring_seq = r->seq,
			.n_members = r->n,
			.members = r->members};
	}
	return &q;
}

/* Life. */

void bed_open(uint32_t n)
{
	assert_true(n <= BED_NODES);
	memset(nodes, 0, sizeof nodes);
	n_nodes = n;
	next_seq = 4;
	stranger = false;
	has_provider = true;
	options = (struct cn_vote_conf){0};
	(void)snprintf(dir, sizeof dir, "/tmp/cn_keys_XXXXXX");
	assert_non_null(mkdtemp(dir));
	for (uint32_t i = 0; i < n; i++) {
		nodes[i].id = i + 1;
		votes_of[i] = 1;
		nodes[i].ring = UINT32_MAX;
		(void)snprintf(
			nodes[i].file, sizeof nodes[i].file, "%s/shared_keys_%u", dir, i + 1);
	}
}

void bed_quorum(const struct cn_vote_conf *conf)
{
	has_provider = conf != NULL;
	options = has_provider ? *conf : options;
}

void bed_votes(uint32_t node, uint32_t votes)
{
	votes_of[node - 1] = votes;
	if (bed_runs(node) && has_provider) {
		assert_int_equal(
			cn_map_set_u32(node_of(node)->host.keys, CN_KEY_OWN_VOTES, votes), 0);
	}
}

void bed_clock(cn_ns (*now)(void))
{
	clock_now = now;
}

static void put_u32(const struct node *n, const char *key, uint32_t value)
{
	assert_int_equal(cn_map_set_u32(n->host.keys, key, value), 0);
}

/** Writes the keys that a daemon has before its first ring. */
static void configure(const struct node *n)
{
	char key[64];

	for (uint32_t i = 0; i < n_nodes; i++) {
		(void)snprintf(key, sizeof key, "nodelist.node.%u.nodeid", i);
		put_u32(n, key, i + 1);
	}
	if (has_provider) {
		put_u32(n, CN_KEY_OWN_VOTES, votes_of[n->id - 1]);
		put_u32(n, CN_KEY_CONTESTED, 1);
	}
}

void bed_start(uint32_t id)
{
	struct node *n = node_of(id);

	assert_null(n->e);
	n->log[0] = '\0';
	n->ring = UINT32_MAX;
	assert_int_equal(cn_cmap_store_open(&n->store), 0);
	n->host = (struct cn_host){.size = sizeof n->host,
		.abi = CN_ENGINE_ABI,
		.node = id,
		.env = n,
		.log = host_log,
		.now = host_now,
		.keys = cn_cmap_store_map(n->store),
		.quorum = host_quorum,
		.stop = host_stop,
		.send = host_send,
		.sync_send = host_sync_send,
		.sync_done = host_sync_done,
		.state_dir = dir,
		.wake_on = host_wake_on};
	configure(n);
	assert_int_equal(engine->init(&n->host, &n->e), 0);
	engine->ordered->sync_running(n->e, true);
}

void bed_stop(uint32_t id)
{
	struct node *n = node_of(id);

	assert_non_null(n->e);
	engine->exit(n->e);
	n->e = NULL;
	n->ring = UINT32_MAX;
	empty(&n->out);
	empty(&n->state);
	cn_cmap_store_close(n->store);
	n->store = NULL;
}

int bed_close(void **state)
{
	(void)state;
	for (uint32_t i = 0; i < n_nodes; i++) {
		if (nodes[i].e != NULL) {
			bed_stop(i + 1);
		}
		(void)unlink(nodes[i].file);
	}
	assert_int_equal(rmdir(dir), 0);
	return 0;
}

bool bed_runs(uint32_t node)
{
	return node_of(node)->e != NULL;
}

struct cn_keys *bed_engine(uint32_t node)
{
	return node_of(node)->e;
}

const char *bed_file(uint32_t node)
{
	return node_of(node)->file;
}

uint64_t bed_sync_bytes(uint32_t node)
{
	return node_of(node)->sync_bytes;
}

const char *bed_log(uint32_t node)
{
	return node_of(node)->log;
}

void bed_may_leave(uint32_t id)
{
	nodes[id - 1].may_leave = true;
}

void bed_full(uint32_t node, bool full)
{
	node_of(node)->full = full;
}

static void store_ring_seq(struct node *n)
{
	if (!n->ring_disk_failed && n->ring != UINT32_MAX) {
		assert_int_equal(
			cn_map_set_u64(n->host.keys, CN_KEY_STORED_RING_SEQ, rings[n->ring].seq),
			0);
	}
}

void bed_ring_disk_failed(uint32_t node, bool failed)
{
	struct node *n = node_of(node);

	n->ring_disk_failed = failed;
	store_ring_seq(n);
}

void bed_next_ring_seq(uint64_t seq)
{
	next_seq = seq;
}

void bed_stranger(bool is_there)
{
	stranger = is_there;
}

/* Clients. */

static void answered(void *arg, int rc)
{
	int *ret = arg;

	assert_int_equal(*ret, BED_WAITS);
	*ret = rc;
}

int bed_write(uint32_t node, const struct cn_map_write *w, int *ret_rc)
{
	struct cn_map *m = node_of(node)->host.keys;
	const struct cn_map_owner *o = m->ops->owner(m, w->key);
	int rc;

	assert_non_null(o);
	*ret_rc = BED_WAITS;
	rc = o->write(o->arg, w, answered, ret_rc);
	if (rc != 0) {
		*ret_rc = rc;
	}
	return rc;
}

int bed_set(uint32_t node, const char *key, const char *value, int *ret_rc)
{
	struct cn_map_write w = {.kind = CN_MAP_WRITE_SET,
		.key = key,
		.value = {.type = CN_MAP_STR, .len = (uint32_t)strlen(value) + 1, .data = value}};

	return bed_write(node, &w, ret_rc);
}

const char *bed_get(uint32_t node, const char *key)
{
	return cn_map_str(node_of(node)->host.keys, key);
}

bool bed_quorate(uint32_t node)
{
	return node_of(node)->ring != UINT32_MAX && rings[node_of(node)->ring].count.quorate;
}

/* Delivery. */

static void deliver_to(struct node *n, const struct message *m)
{
	struct cn_svc_msg svc = {.len = CN_SVC_HEADER + m->len,
		.node = m->from,
		.function = m->function,
		.safe = true};
	uint8_t *copy = malloc(svc.len); /* exactly that long: a read behind it is seen */

	assert_non_null(copy);
	memcpy(copy, m->data, svc.len);
	svc.data = copy;
	(void)engine->ordered->message(n->e, &svc);
	free(copy);
}

static void deliver_in(const struct ring *r, const struct message *m)
{
	for (uint32_t i = 0; i < n_nodes; i++) {
		if (nodes[i].e != NULL && nodes[i].ring == (uint32_t)(r - rings)) {
			deliver_to(&nodes[i], m);
		}
	}
}

void bed_deliver(uint32_t n, uint32_t (*pick)(uint32_t below))
{
	for (; n != 0; n--) {
		struct node *x = &nodes[pick(n_nodes)];
		if (x->e != NULL && x->ring != UINT32_MAX && x->out.n != 0) {
			struct message m = take(&x->out);
			deliver_in(&rings[x->ring], &m);
			free(m.data);
		}
	}
}

void bed_forge(uint32_t from, uint16_t function, const void *body, uint32_t len)
{
	struct queue q = {.n = 0};
	struct message m;

	assert_true(put(&q, from, function, body, len));
	m = take(&q);
	deliver_in(&rings[node_of(from)->ring], &m);
	free(m.data);
}

bool bed_tick(void)
{
	bool busy = false;

	for (uint32_t i = 0; i < n_nodes; i++) {
		if (nodes[i].e != NULL && engine->control->deadline(nodes[i].e) != CN_NEVER) {
			engine->control->on_time(nodes[i].e, host_now(NULL));
			busy = busy || engine->control->deadline(nodes[i].e) != CN_NEVER;
		}
	}
	return busy;
}

static uint32_t pick_any(uint32_t below)
{
	static uint32_t n;

	return n++ % below;
}

void bed_settle(void)
{
	bool busy = true;

	while (busy) {
		busy = bed_tick(); /* first: a timer may send */
		for (uint32_t i = 0; i < n_nodes; i++) {
			busy = busy || (nodes[i].e != NULL && nodes[i].ring != UINT32_MAX &&
					       nodes[i].out.n != 0);
		}
		bed_deliver(n_nodes, pick_any);
		(void)sched_yield();
	}
}

/* Rings. */

/** What is under way in a ring that breaks, and who has received it. */
struct under_way {
	struct message m;
	uint32_t has; /**< a bit a node */
};

static uint32_t gather(uint32_t ring, struct under_way *ret, uint32_t (*pick)(uint32_t below))
{
	uint32_t n = 0;

	for (uint32_t tries = pick(8); tries != 0; tries--) {
		struct node *x = &nodes[pick(n_nodes)];
		if (x->e == NULL || x->ring != ring || x->out.n == 0 || n == 8) {
			continue;
		}
		ret[n].m = take(&x->out);
		ret[n].has = 1u << (x->id - 1) | pick(1u << n_nodes);
		if (pick(2) == 0) {
			ret[n].has = UINT32_MAX;
		}
		n++;
	}
	return n;
}

static void tell(struct node *n, bool transitional, const struct ring *r, const uint32_t *trans,
	uint32_t n_trans)
{
	struct cn_view v = {.rep = r->members[0],
		.ring_seq = r->seq,
		.n_members = r->n,
		.members = r->members,
		.n_trans = n_trans,
		.trans = trans};

	if (transitional) {
		v.members = trans;
		v.n_members = n_trans;
		v.n_trans = 0;
	}
	engine->ordered->change(n->e, transitional, &v);
	if (!transitional) {
		engine->ordered->sync_init(n->e, &v);
	}
}

/** A node leaves its old ring: what it and its companions have of it comes behind TRANSITIONAL,
 * but what all have received may come ahead of it. */
static void leave(struct node *n, const uint32_t *group, const struct under_way *w, uint32_t n_way,
	uint32_t (*pick)(uint32_t below))
{
	const struct ring *old = n->ring == UINT32_MAX ? NULL : &rings[n->ring];
	uint32_t companions = 0;
	uint32_t trans[BED_NODES];
	uint32_t n_trans = 0;
	uint32_t at = 0;

	for (uint32_t i = 0; i < n_nodes; i++) {
		if (nodes[i].e != NULL &&
			(&nodes[i] == n || (old != NULL && nodes[i].ring == n->ring)) &&
			group[i] == group[n->id - 1]) {
			companions |= 1u << i;
			trans[n_trans++] = i + 1;
		}
	}
	while (at < n_way && w[at].has == UINT32_MAX && pick(2) == 0) {
		deliver_to(n, &w[at++].m);
	}
	if (old != NULL && old->running) {
		engine->ordered->sync_abort(n->e);
	}
	engine->ordered->sync_running(n->e, true);
	tell(n, true, old != NULL ? old : &rings[0], trans, n_trans);
	for (; at < n_way; at++) {
		if ((w[at].has & companions) != 0) {
			deliver_to(n, &w[at].m);
		}
	}
}

static void break_rings(const uint32_t *group, uint32_t (*pick)(uint32_t below))
{
	for (uint32_t r = 0; r < BED_NODES; r++) {
		struct under_way way[8];
		uint32_t n_way = gather(r, way, pick);
		for (uint32_t i = 0; i < n_nodes; i++) {
			if (nodes[i].e != NULL && nodes[i].ring == r) {
				leave(&nodes[i], group, way, n_way, pick);
			}
		}
		while (n_way != 0) {
			free(way[--n_way].m.data);
		}
	}
	for (uint32_t i = 0; i < n_nodes; i++) {
		if (nodes[i].e != NULL && nodes[i].ring == UINT32_MAX) {
			leave(&nodes[i], group, NULL, 0, pick);
		}
	}
}

static void form_rings(const uint32_t *group)
{
	memset(rings, 0, sizeof rings);
	for (uint32_t g = 0; g < BED_NODES; g++) {
		rings[g].seq = next_seq;
		rings[g].running = true;
		rings[g].stranger = stranger;
		next_seq += 4;
	}
	for (uint32_t i = 0; i < n_nodes; i++) {
		if (nodes[i].e != NULL) {
			struct ring *r = &rings[group[i]];
			r->members[r->n++] = i + 1;
			nodes[i].ring = group[i];
			nodes[i].done = false;
			empty(&nodes[i].state);
		}
	}
	for (uint32_t g = 0; g < BED_NODES; g++) {
		struct ring *r = &rings[g];
		if (r->n != 0) {
			r->count = bed_count(&options, votes_of, n_nodes, r->members, r->n);
			r->count.quorate = has_provider ? r->count.quorate : r->n == n_nodes;
		}
		if (r->stranger) {
			r->members[r->n++] = 99;
		}
	}
	for (uint32_t i = 0; i < n_nodes; i++) {
		if (nodes[i].e != NULL) {
			store_ring_seq(&nodes[i]);
			tell(&nodes[i], false, &rings[nodes[i].ring], NULL, 0);
		}
	}
}

/** One member's next message of state goes to all. @return false: no member has any */
static bool pass_state(const struct ring *r, uint32_t (*pick)(uint32_t below))
{
	uint32_t from = pick(n_nodes);

	for (uint32_t k = 0; k < n_nodes; k++) {
		struct node *n = &nodes[(from + k) % n_nodes];
		if (n->e != NULL && n->ring == (uint32_t)(r - rings) && n->state.n != 0) {
			struct message m = take(&n->state);
			deliver_in(r, &m);
			free(m.data);
			return true;
		}
	}
	return false;
}

static bool all_done(const struct ring *r)
{
	for (uint32_t i = 0; i < n_nodes; i++) {
		if (nodes[i].e != NULL && nodes[i].ring == (uint32_t)(r - rings) &&
			(!nodes[i].done || nodes[i].state.n != 0)) {
			return false;
		}
	}
	return true;
}

static void each(const struct ring *r, void (*fn)(struct node *n))
{
	for (uint32_t i = 0; i < n_nodes; i++) {
		if (nodes[i].e != NULL && nodes[i].ring == (uint32_t)(r - rings)) {
			fn(&nodes[i]);
		}
	}
}

static void process(struct node *n)
{
	engine->ordered->sync_process(n->e);
}

static void activate(struct node *n)
{
	engine->ordered->sync_activate(n->e);
}

static void end(struct node *n)
{
	const struct ring *r = &rings[n->ring];

	if (has_provider) {
		put_u32(n, CN_KEY_OWN_VOTES, votes_of[n->id - 1]);
		put_u32(n, CN_KEY_MEMBER_VOTES, r->count.votes);
		put_u32(n, CN_KEY_SPARE_VOTES, r->count.spare);
		put_u32(n, CN_KEY_CONTESTED, r->count.contested);
		engine->control->quorum(n->e, host_quorum(n));
	}
	engine->ordered->sync_running(n->e, false);
}

static void synchronise(struct ring *r, bool whole, uint32_t (*pick)(uint32_t below))
{
	uint32_t steps = whole ? UINT32_MAX : pick(6);

	each(r, process);
	while (!all_done(r) && steps != 0) {
		if (!pass_state(r, pick)) {
			if (r->stranger) {
				break; /* it says nothing, and nobody waits for it */
			}
			(void)bed_tick();
		}
		steps--;
	}
	if (!whole) {
		return;
	}
	if (!r->stranger) {
		each(r, activate);
	}
	r->running = false;
	each(r, end);
}

void bed_rings(const uint32_t *group, bool whole, uint32_t (*pick)(uint32_t below))
{
	break_rings(group, pick);
	form_rings(group);
	for (uint32_t g = 0; g < BED_NODES; g++) {
		if (rings[g].n != 0) {
			synchronise(&rings[g], whole, pick);
		}
	}
}

static uint32_t pick_none(uint32_t below)
{
	(void)below;
	return 0;
}

void bed_together(void)
{
	static const uint32_t group[BED_NODES];

	bed_rings(group, true, pick_none);
}

uint64_t bed_ring_of(uint32_t id)
{
	const struct node *n = &nodes[id - 1];

	if (n->e == NULL || n->ring == UINT32_MAX || rings[n->ring].running ||
		rings[n->ring].stranger) {
		return 0;
	}
	return rings[n->ring].seq;
}
