/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Batches against single messages. Two nodes, each a ring of one with the real client poller,
 * packing, synchronisation and cpg engine, get the same random requests, damaged records and
 * frames, slow readers and ring changes. Only one uses batches. Frames, events and counters must be
 * equal.
 */
#include "dataplane/cpg/cpg.h"
#include "dataplane/sync/backpressure.h"
#include "dataplane/sync/batches.h"
#include "dataplane/sync/sync.h"
#include "dataplane/totem/pack.h"
#include "dataplane/totem/wire_layout.h"
#include "ipc-shm/proto/compact.h"
#include "ipc-shm/proto/native.h"
#include "ipc-shm/server/desk.h"
#include "tests/model/rnd.h"
#include "tests/unit/ipc-shm/fake_service.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
/* after the four that it wants before it */
#include <cmocka.h>

#define SEEDS     24u
#define STEPS     1500u
#define CLIENTS   4u
#define WINDOW    512u
#define FRAME_LEN 1427u
#define BODY_MAX  500000u
#define AGREED    2u
#define SAFE      3u

struct node {
	bool batches;
	struct cn_rnd rnd;
	struct cn_host host;
	void *cpg;
	struct cn_sync *sync;
	struct cn_desk *desk;
	struct cn_ipc_page page;
	struct cn_fake_client clients[CLIENTS];
	struct cn_pack_tx tx;
	struct cn_pack_rx rx;
	uint8_t slot[CN_SLOT_BYTES];
	uint8_t frames[WINDOW][FRAME_LEN];
	uint32_t seq, released;
	uint64_t ring;
	uint16_t ticket;
	uint64_t digest; /**< of all frames and events */
};

static uint8_t pattern[2 * BODY_MAX];
/** What the run has covered. */
static uint64_t n_sent, n_delivered, n_gathered, n_declined, n_held, n_cut;

static uint32_t below(struct node *n, uint32_t limit)
{
	return cn_rnd_below(&n->rnd, limit);
}

static void digest(struct node *n, const uint8_t *data, size_t len)
{
	uint64_t word = 0;

	memcpy(&word, data, len % sizeof word);
	for (size_t at = len % sizeof word; at < len; at += sizeof word) {
		n->digest = ((n->digest << 7 | n->digest >> 57) ^ word) * 0x100000001B3u;
		memcpy(&word, data + at, sizeof word);
	}
	n->digest = (n->digest ^ word) * 0x100000001B3u + len;
}

static bool host_note(void *env, const void *data, uint32_t len)
{
	(void)env;
	(void)data;
	(void)len;
	return true;
}

static bool desk_event(void *env, const struct cn_desk_item *it)
{
	(void)env;
	return it->kind != CN_DESK_EVT_CHUNK;
}

static struct cn_flow_chunk *desk_chunk(void *env)
{
	(void)env;
	return cn_flow_chunk_alloc();
}

static void sync_done(void *env, const struct cn_limits *limits)
{
	(void)limits;
	cn_desk_backpressure_start(((struct node *)env)->desk);
}

static void sync_gate(void *env, bool closed)
{
	cn_desk_gate(((struct node *)env)->desk, closed ? CN_GATE_SYNC : CN_GATE_OPEN);
}

static void sync_forward(void *env, const struct cn_sync_event *ev)
{
	if (ev->kind == CN_SYNC_EV_QUORUM) {
		((struct node *)env)->ticket = ev->turn;
	}
}

static const struct cn_out *next(void *desk, enum cn_out_set set)
{
	return set == CN_OUT_MARKED ? cn_desk_next_marked(desk) : cn_desk_next(desk);
}

static void done(void *desk, enum cn_out_set set)
{
	(void)set;
	cn_desk_sent(desk);
}

static void done_batch(void *desk, struct cn_batch_space *space)
{
	cn_desk_sent_batch(desk, space);
	n_sent += space->n;
}

static void deliver(void *sync, const struct cn_msg *m)
{
	cn_sync_message(sync, m);
}

static bool deliver_batch(void *sync, struct cn_batch *b)
{
	bool taken = cn_sync_batch(sync, b);

	n_delivered += taken ? b->n : 0;
	n_gathered += taken && b->n_fragments > 1;
	n_declined += !taken;
	return taken;
}

static void release_frames(struct node *n, uint32_t seq)
{
	cn_pack_rx_release(&n->rx, seq);
	while (n->released != seq) {
		memset(n->frames[++n->released % WINDOW], 0xDD, FRAME_LEN);
	}
}

/** Builds a frame and delivers it. @return false: no message waits */
static bool send_frame(struct node *n, enum cn_out_set set)
{
	static const struct cn_totem_ops ops = {
		.next = next, .done = done, .done_batch = done_batch};
	struct cn_pack_source source = {.ops = &ops, .env = n->desk, .set = set};
	struct cn_frame f = {.data = n->frames[(n->seq + 1) % WINDOW]};
	uint8_t *packet = f.data + CN_WIRE_MCAST_LEN;
	struct cn_pack_filled filled;

	memset(f.data, 0, CN_WIRE_MCAST_LEN);
	cn_pack_fill(&n->tx, &source, packet, FRAME_LEN - CN_WIRE_MCAST_LEN, &filled);
	if (filled.len == 0) {
		return false;
	}
	digest(n, packet, filled.len);
	if (below(n, 50) == 0) {
		packet[below(n, filled.len)] ^= 1;
	}
	f.len = f.total = CN_WIRE_MCAST_LEN + filled.len;
	n->digest += cn_pack_receive(&n->rx,
		&(struct cn_pack_in){.frame = &f,
			.bytes = f.data,
			.node = 1,
			.seq = ++n->seq,
			.set = CN_OUT_NORMAL,
			.member = true,
			.safe = filled.safe,
			.stays = n->batches,
			.deliver_batch = n->batches ? deliver_batch : NULL},
		deliver, n->sync);
	if (below(n, 200) == 0 || n->seq - n->released == WINDOW) {
		release_frames(n, n->seq - below(n, n->seq - n->released));
	}
	return true;
}

static void new_ring(struct node *n)
{
	static struct cn_conf_change c = {.n_members = 1, .members = {1}};
	const struct cn_out *out;

	n->ring += 4;
	c.ring = (struct cn_ring_id){.rep = 1, .seq = n->ring};
	c.kind = CN_CONF_TRANSITIONAL;
	cn_sync_conf_change(n->sync, &c);
	c.kind = CN_CONF_REGULAR;
	cn_sync_conf_change(n->sync, &c);
	while ((out = cn_sync_next(n->sync)) != NULL) {
		uint8_t data[4096];
		struct cn_msg m = {.data = data, .len = out->head_len, .node = 1, .seq = n->seq};

		assert_true(out->body_len == 0 && m.len <= sizeof data);
		memcpy(data, out->head, m.len);
		cn_sync_sent(n->sync);
		cn_sync_message(n->sync, &m);
	}
	assert_false(cn_sync_running(n->sync));
	cn_pack_tx_restart(&n->tx);
	cn_pack_rx_clear(&n->rx, CN_OUT_NORMAL);
	if (below(n, 3) != 0) { /* otherwise a native member's view is due at its next message */
		cn_sync_quorum(n->sync, n->ticket, true, false);
	}
}

/** @return the request's record; NULL: the queue is full */
static uint8_t *put(
	struct cn_fake_client *c, uint16_t type, uint16_t flags, const void *body, uint32_t len)
{
	uint8_t *to;

	if (cn_spsc_var_claim(&c->prod, len, &to) != 0) {
		return NULL;
	}
	memcpy(to, body, len);
	cn_spsc_var_commit(&c->prod, len, type, flags);
	(void)cn_spsc_var_publish(&c->prod);
	return to - sizeof(struct cn_spsc_var_hdr);
}

/** Each form of event has a member of group "a"; the last client is alone in "b". */
static void join(struct node *n, uint32_t i)
{
	struct cn_req_cpg_join r = {.group = {.len = 1, .value = {i == CLIENTS - 1 ? 'b' : 'a'}},
		.flags = i == 0 ? CN_REQ_CPG_JOIN_NATIVE | CN_REQ_CPG_JOIN_CONFIGS : 0,
		.pid = 10 + i};

	(void)put(&n->clients[i], CN_REQ_CPG_JOIN, i == 1 ? CN_REQ_CPG_COMPACT : 0, &r, sizeof r);
}

/** Sometimes the client changes the last record's header, before or after it was accepted. */
static void submit(struct node *n, struct cn_fake_client *c)
{
	static const uint16_t rare[] = {0, SAFE, AGREED | 1u << CN_NATIVE_KIND_SHIFT};
	static const uint32_t sizes[] = {2, 100, 100, 3000};
	uint32_t size = sizes[below(n, CN_ARRAY_LEN(sizes))];
	uint16_t flags = AGREED;
	uint8_t *record = NULL;

	for (uint32_t left = below(n, 60); left != 0; left--) {
		uint32_t len = below(n, below(n, 500) == 0 ? BODY_MAX : size);
		uint16_t type = below(n, 40) == 0 ? CN_REQ_CPG_LOCAL_GET : CN_REQ_CPG_MCAST;

		flags = below(n, 60) == 0 ? rare[below(n, CN_ARRAY_LEN(rare))] : flags;
		record = put(c, type, flags, pattern + below(n, BODY_MAX), len);
	}
	if (below(n, 2) == 0) {
		(void)cn_desk_poll(n->desk, 0);
	}
	if (record != NULL && below(n, 200) == 0) {
		record[below(n, sizeof(struct cn_spsc_var_hdr))] ^= 16;
	}
}

static void read_events(struct node *n, struct cn_fake_client *c)
{
	struct cn_spsc_var_rec rec;

	while (cn_spsc_var_next(&c->cons, &c->cursor, &rec) == 1) {
		n->digest += rec.type;
		digest(n, rec.data, rec.len);
	}
	cn_spsc_var_release(&c->cons, c->cursor);
}

static void step(struct node *n, bool first_reads)
{
	uint32_t i = below(n, CLIENTS);
	uint32_t what = below(n, 300);

	if (what == 0) {
		new_ring(n);
	} else if (what == 1) {
		(void)put(&n->clients[i], CN_REQ_CPG_LEAVE, 0, "", 0);
	} else if (what < 20) {
		join(n, i);
	} else if (what < 40) {
		cn_desk_mark(n->desk);
	} else if (what < 140) {
		submit(n, &n->clients[i]);
	} else if (what < 220) {
		uint32_t left = below(n, 120);

		while (left != 0 && send_frame(n, what < 170 ? CN_OUT_MARKED : CN_OUT_NORMAL)) {
			left--;
		}
	} else if (i != 0 || first_reads) {
		read_events(n, &n->clients[i]);
	}
	(void)cn_desk_poll(n->desk, 0);
	cn_desk_check(n->desk);
	cn_pack_rx_check(&n->rx);
}

static void node_open(struct node *n, bool batches, uint32_t seed)
{
	static const struct cn_sync_ops ops = {
		.done = sync_done, .gate = sync_gate, .forward = sync_forward};
	static const struct cn_engine votes = {
		.service = CN_SERVICE_VOTEQUORUM, .plane = CN_PLANE_CONTROL};
	struct cn_sync_service services[] = {{.engine = &cn_engine_v1}, {.engine = &votes}};
	struct cn_sync_conf sc = {.size = sizeof sc,
		.me = 1,
		.window = 400,
		.rx_capacity = 300,
		.features = CN_FEATURE_SAFE | CN_FEATURE_RESTART | CN_FEATURE_SHORT_HEADERS};
	struct cn_desk_conf dc = {.size = sizeof dc,
		.n_clients = CLIENTS,
		.backlog = 4u << 20,
		.patience = CN_SEC(1),
		.page = &n->page,
		.backpressure = cn_engine_v1.backpressure->clients,
		.batches = batches ? &cn_engine_v1.batches->clients : NULL,
		.event = desk_event,
		.chunk = desk_chunk};

	memset(n, 0, sizeof *n);
	n->batches = batches;
	n->rnd.x = seed;
	n->host = (struct cn_host){.size = sizeof n->host,
		.abi = CN_ENGINE_ABI,
		.node = 1,
		.clients = &cn_desk_api,
		.note = host_note};
	assert_int_equal(cn_engine_v1.init(&n->host, &n->cpg), 0);
	assert_int_equal(cn_desk_open(&dc, &n->desk), 0);
	assert_int_equal(cn_desk_service(n->desk, CN_SERVICE_CPG, cn_engine_v1.clients, n->cpg), 0);
	services[0].e = n->cpg;
	n->sync = malloc(cn_sync_size());
	assert_non_null(n->sync);
	n->sync = cn_sync_init(n->sync, &sc, services, 2, &ops, n);
	cn_pack_tx_init(&n->tx);
	cn_pack_rx_init(&n->rx);
	cn_pack_rx_slots(&n->rx, (uint8_t *[]){n->slot}, 1);
	new_ring(n);
	for (uint32_t i = 0; i < CLIENTS; i++) {
		cn_fake_client_open(&n->clients[i], 1ull << 32 | i, CN_SERVICE_CPG);
		cn_desk_command(n->desk, &(struct cn_desk_item){.kind = CN_DESK_CMD_OPEN,
						 .client = n->clients[i].c});
		join(n, i);
	}
}

static void node_close(struct node *n)
{
	cn_desk_close(n->desk);
	for (uint32_t i = 0; i < CLIENTS; i++) {
		cn_fake_client_close(&n->clients[i]);
	}
	cn_engine_v1.exit(n->cpg);
	free(n->sync);
}

static void expect_equal(const struct node *a, const struct node *b)
{
	assert_int_equal(a->digest, b->digest);
	assert_memory_equal(&a->page.stats, &b->page.stats, sizeof a->page.stats);
	assert_memory_equal(
		cn_sync_stats(a->sync), cn_sync_stats(b->sync), sizeof(struct cn_sync_stats));
	assert_int_equal(cn_sync_count(a->sync, CN_SERVICE_CPG, CN_SHORT_FN_MCAST).tx,
		cn_sync_count(b->sync, CN_SERVICE_CPG, CN_SHORT_FN_MCAST).tx);
	for (uint32_t i = 0; i < CLIENTS; i++) {
		const struct cn_client *x = a->clients[i].c;
		const struct cn_client *y = b->clients[i].c;

		assert_int_equal(x->flow.count, y->flow.count);
		assert_int_equal(((struct cn_cpg_client *)x->priv)->n_unsent,
			((struct cn_cpg_client *)y->priv)->n_unsent);
	}
}

static void batches__random_traffic__as_single_messages(void **state)
{
	static struct node with, without;
	struct cn_rnd rnd = {1};

	(void)state;
	for (size_t i = 0; i < sizeof pattern; i++) {
		pattern[i] = (uint8_t)cn_rnd_next(&rnd);
	}
	for (uint32_t seed = 1; seed <= SEEDS; seed++) {
		node_open(&with, true, seed);
		node_open(&without, false, seed);
		for (uint32_t i = 0; i < STEPS; i++) {
			bool first_reads = seed % 2 == 0 || i > STEPS * 2 / 3;

			step(&with, first_reads);
			step(&without, first_reads);
			expect_equal(&with, &without);
		}
		n_held += with.page.stats.held;
		n_cut += with.page.stats.cut_protocol;
		node_close(&with);
		node_close(&without);
	}
	assert_true(n_sent > 10000 && n_delivered > 10000);
	assert_true(n_gathered > 1000 && n_declined > 1000);
	assert_true(n_held != 0 && n_cut != 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(batches__random_traffic__as_single_messages),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
