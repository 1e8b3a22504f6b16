/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The ordering core alone: a ring of one node whose token comes straight back. One operation is one
 * message, all-in: packed, numbered, put into the window, ordered, delivered, freed.
 */
#include "dataplane/totem/totem.h"
#include "dataplane/totem/wire.h"
#include "perf/bench.h"
#include "rings/base/assert.h"
#include "rings/ring/pool.h"
#include "tests/unit/support/ring_defaults.h"

#include <stdlib.h>
#include <string.h>

/** Frames that exist. */
#define FRAMES 8192u
/** Longest frame: an ordinary link's. */
#define MCAST_MAX 1427u
/** What stands before a client's payload in a message. */
#define HEADERS 189u

/** One node, and what it is given to do. */
struct node {
	struct cn_totem *t;
	void *t_mem;
	void *pool_mem;
	struct cn_pool *pool;
	struct cn_ring ring;
	struct cn_window_slot *slots;
	struct cn_install install;
	uint8_t *buffers[4];
	struct cn_frame *token; /**< on its way back to us */
	struct cn_out out;
	uint8_t message[65536];
	uint64_t delivered;
	uint64_t wanted; /**< messages that may be sent */
};

static struct cn_frame *op_alloc(void *env, uint32_t len, bool reserve)
{
	struct node *n = env;
	struct cn_frame *f =
		cn_pool_alloc(n->pool, len, reserve ? CN_POOL_RESERVE : CN_POOL_NORMAL);

	if (f != NULL) {
		f->refs = 1;
	}
	return f;
}

static void op_put(void *env, struct cn_frame *f)
{
	struct node *n = env;

	if (--f->refs == 0) {
		cn_pool_put(n->pool, f);
	}
}

static void op_tx(void *env, struct cn_frame *f, uint32_t to)
{
	struct node *n = env;

	if (to == 1) {
		cn_assert(n->token == NULL);
		f->refs++;
		n->token = f;
	}
}

static const struct cn_out *op_next(void *env, enum cn_out_set set)
{
	struct node *n = env;

	return set == CN_OUT_NORMAL && n->wanted != 0 ? &n->out : NULL;
}

static void op_done(void *env, enum cn_out_set set)
{
	(void)set;
	((struct node *)env)->wanted--;
}

static uint32_t op_backlog(void *env, enum cn_out_set set)
{
	struct node *n = env;

	return set == CN_OUT_NORMAL && n->wanted != 0 ? 1u << 20 : 0;
}

static void op_deliver(void *env, const struct cn_msg *m)
{
	(void)m;
	((struct node *)env)->delivered++;
}

static void op_conf(void *env, const struct cn_conf_change *c)
{
	(void)env;
	(void)c;
}

static void op_installed(void *env, struct cn_install *in)
{
	(void)env;
	(void)in;
}

static void op_down(void *env, struct cn_ring *r, enum cn_down why, struct cn_frame *trigger)
{
	(void)env;
	(void)r;
	(void)why;
	(void)trigger;
	cn_never("the ring is given up");
}

static const struct cn_totem_ops ops = {
	.alloc = op_alloc,
	.put = op_put,
	.tx = op_tx,
	.next = op_next,
	.done = op_done,
	.backlog = op_backlog,
	.deliver = op_deliver,
	.conf = op_conf,
	.installed = op_installed,
	.down = op_down,
};

/** First token of the ring, as the representative's recovery would have left it. */
static void first_token(struct node *n)
{
	struct cn_token tok = {.nodeid = 1, .ring = n->ring.id, .aru_addr = 1, .aru = UINT32_MAX};

	n->token = op_alloc(n, CN_TOKEN_MAX, true);
	n->token->len = (uint32_t)cn_wire_token_encode(&tok, n->token->data, n->token->cap);
	n->token->total = n->token->len;
}

static void node_open(struct node *n, uint32_t message_len)
{
	const uint32_t me = 1;
	struct cn_pool_conf pc = {.n = FRAMES, .n_reserve = 64, .elem_size = CN_POOL_ELEM};
	struct cn_limits limits = {.window_size = 256, .max_messages = 256};
	struct cn_totem_conf tc;

	memset(n, 0, sizeof *n);
	cn_totem_conf_default(&tc);
	tc.me = me;
	tc.mcast_max = MCAST_MAX;
	tc.seqno_unchanged = UINT32_MAX;
	n->pool_mem = aligned_alloc(CN_CACHE_LINE, cn_pool_size(&pc));
	n->pool = cn_pool_init(n->pool_mem, &pc);
	n->slots = calloc(CN_WINDOW_SLOTS, sizeof n->slots[0]);
	n->t_mem = aligned_alloc(CN_CACHE_LINE, cn_totem_size(&tc));
	n->t = cn_totem_init(n->t_mem, &tc, &ops, n);
	for (uint32_t i = 0; i < 4; i++) {
		n->buffers[i] = malloc(CN_SLOT_BYTES);
	}
	cn_window_init(&n->ring.win, n->slots, 4096);
	cn_ring_init(&n->ring, (struct cn_ring_id){.rep = me, .seq = 5}, me, &me, 1);
	n->install.ring = &n->ring;
	n->install.slots = n->buffers;
	n->install.n_slots = 4;
	n->install.trans.kind = CN_CONF_TRANSITIONAL;
	n->install.regular = (struct cn_conf_change){
		.kind = CN_CONF_REGULAR, .ring = n->ring.id, .n_members = 1, .members = {1}};
	cn_totem_install(n->t, &n->install, 1);
	cn_totem_sync_done(n->t, &limits);
	n->out = (struct cn_out){.head = n->message, .head_len = message_len};
	first_token(n);
}

static void node_close(struct node *n)
{
	for (uint32_t i = 0; i < 4; i++) {
		free(n->buffers[i]);
	}
	(void)cn_pool_fini(n->pool);
	free(n->t_mem);
	free(n->slots);
	free(n->pool_mem);
}

/** One visit of the token. */
static void turn(struct node *n)
{
	struct cn_frame *f = n->token;

	n->token = NULL;
	(void)cn_totem_on_frame(n->t, f, 1); /* time stands still */
}

static void ordered_message(struct cn_bench *b)
{
	struct node *n = malloc(sizeof *n);
	uint32_t len = (uint32_t)cn_bench_arg(b) + HEADERS;
	uint64_t target = 0;

	node_open(n, len);
	while (cn_bench_batch(b, 1024)) {
		n->wanted += 1024;
		target += 1024;
		while (n->delivered < target) {
			turn(n);
		}
	}
	cn_bench_bytes(b, len);
	node_close(n);
	free(n);
}

static void empty_visit(struct cn_bench *b)
{
	struct node *n = malloc(sizeof *n);

	node_open(n, 64);
	while (cn_bench_batch(b, 64)) {
		for (uint32_t i = 0; i < 64; i++) {
			turn(n);
		}
	}
	node_close(n);
	free(n);
}

const struct cn_bench_case cn_bench_totem[] = {
	{"totem/empty_visit", empty_visit, 0},
	{"totem/ordered_message_packed", ordered_message, 64},
	{"totem/ordered_message_one_a_frame", ordered_message, 1180},
	{"totem/ordered_message_fragmented", ordered_message, 8192},
	{NULL, NULL, 0},
};
