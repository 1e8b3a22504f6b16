/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Two real ordering cores on a ring, each over a DPDK transport of its own; their devices are rings
 * in memory (net_ring) that lead from one to the other. Both send all the time. One received
 * multicast in twenty is thrown away, so that it is requested, and sent again from the buffer that
 * it lies in. Each 100,000 frames the ring is given up under load and a new one installed, by the
 * object with which the control plane does it; membership itself has no part in this.
 *
 * What must hold: every buffer comes back, each packet is counted where it left and where it came,
 * and each sender's messages arrive in order. CORONET_TEST_FULL asks for 100 million frames.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "dataplane/totem/totem.h"
#include "dataplane/totem/wire.h"
#include "dataplane/transport/dpdk/dpdk.h"
#include "dataplane/transport/dpdk/dpdk_ops.h"
#include "dataplane/transport/dpdk/eal.h"
#include "tests/model/rnd.h"
#include "tests/unit/dpdk/segment.h"
#include "tests/unit/support/ring_defaults.h"

#include <stdlib.h>
#include <string.h>

#define N_NODES 2u
/** Frames of a node's pool, and of its window. */
#define N_FRAMES 8192u
#define N_WINDOW 2048u
/** Received multicasts between two configurations. */
#define REFORM_EACH 100000u
/** Lost of a hundred. */
#define LOSS 5u
/** Bytes of a message behind its number. */
#define BODY    1000u
#define N_SLOTS 4u

#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
#define SANITIZED 1
#else
#define SANITIZED 0
#endif

struct node {
	struct cn_transport *t;
	struct cn_pool *pool;
	struct cn_totem *totem;
	struct cn_ring ring[2]; /**< in turn */
	struct cn_install in;
	uint8_t *slots[N_SLOTS];
	struct cn_out out;
	uint64_t number;           /**< of the message that `out` is */
	uint64_t last[N_NODES];    /**< delivered, by sender */
	uint64_t n_mcasts;         /**< received, lost ones included */
	uint64_t n_lost;           /**< thrown away */
	uint64_t n_frames;         /**< received in all */
	uint64_t n_discarded;      /**< thrown away between two rings */
	uint32_t installed, confs; /**< calls */
};

static const struct cn_transport_ops *dpdk;
static struct node nodes[N_NODES];
static struct cn_rnd rnd = {.x = 20260817};
static uint8_t body[BODY];
static cn_ns now = 1000;

/* What the ordering core asks for. */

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

	(void)dpdk->tx(n->t, &(struct cn_tx){.frame = f, .to = to}, 1); /* else it is lost */
}

static const struct cn_out *op_next(void *env, enum cn_out_set set)
{
	struct node *n = env;

	return set == CN_OUT_NORMAL ? &n->out : NULL;
}

static void op_done(void *env, enum cn_out_set set)
{
	struct node *n = env;

	assert_int_equal(set, CN_OUT_NORMAL);
	n->number++;
}

static uint32_t op_backlog(void *env, enum cn_out_set set)
{
	(void)env;
	return set == CN_OUT_NORMAL ? 100 * BODY : 0;
}

static void op_deliver(void *env, const struct cn_msg *m)
{
	struct node *n = env;
	uint64_t number;

	assert_int_equal(m->len, sizeof number + BODY);
	memcpy(&number, m->data, sizeof number);
	assert_true(number > n->last[m->node - 1]);
	n->last[m->node - 1] = number;
}

static void op_conf(void *env, const struct cn_conf_change *c)
{
	struct node *n = env;

	(void)c;
	n->confs++;
}

static void op_installed(void *env, struct cn_install *in)
{
	struct node *n = env;

	assert_ptr_equal(in, &n->in);
	n->installed++;
}

static void op_down(void *env, struct cn_ring *r, enum cn_down why, struct cn_frame *trigger)
{
	(void)env;
	(void)r;
	(void)trigger;
	fail_msg("the ring was given up: %d", (int)why);
}

static const struct cn_totem_ops totem_ops = {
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

/* The nodes. */

static void receive(struct node *n)
{
	struct cn_frame *f[CN_DPDK_BURST];
	uint32_t k = dpdk->rx(n->t, f, CN_DPDK_BURST);

	n->n_frames += k;
	for (uint32_t i = 0; i < k; i++) {
		bool mcast =
			f[i]->data[offsetof(struct cn_wire_layout_header, type)] == CN_WIRE_MCAST;
		n->n_mcasts += mcast;
		if (mcast && cn_rnd_below(&rnd, 100) < LOSS) {
			n->n_lost++;
			cn_pool_put(n->pool, f[i]);
			continue;
		}
		f[i]->refs = 1;
		(void)cn_totem_on_frame(n->totem, f[i], now); /* old and double ones are dropped */
	}
	if (now >= cn_totem_deadline(n->totem)) {
		cn_totem_on_time(n->totem, now);
	}
}

/** The next ring at both nodes, the last one's frames in the install object; its first token. */
static void reform(void)
{
	/* There is no recovery: what one node alone has of a message is dropped, as on a ring where
	 * all announced it, and its sender begins it anew. */
	static const struct cn_limits limits = {
		.window_size = 200, .max_messages = 60, .features = CN_FEATURE_RESTART};
	static const uint32_t members[N_NODES] = {1, 2};
	static uint64_t seq = 4;
	struct cn_token tok = {.nodeid = 1, .aru_addr = 1, .aru = UINT32_MAX};
	uint8_t bytes[CN_TOKEN_MAX];
	struct cn_frame *f;

	seq += 4;
	for (uint32_t i = 0; i < N_NODES; i++) {
		struct node *n = &nodes[i];
		struct cn_ring *old = cn_totem_release(n->totem);
		struct cn_ring *r = old == &n->ring[0] ? &n->ring[1] : &n->ring[0];
		cn_ring_init(r, (struct cn_ring_id){.rep = 1, .seq = seq}, i + 1, members, N_NODES);
		r->last_seq = UINT32_MAX; /* of no token yet */
		n->in.ring = r;
		n->in.old = old;
		n->in.old_high = old != NULL ? old->aru : 0;
		n->n_discarded += dpdk->discard(n->t);
		cn_totem_install(n->totem, &n->in, now);
		n->in.slots = NULL; /* they stay with the core */
		cn_totem_sync_done(n->totem, &limits);
	}
	tok.ring = nodes[0].in.ring->id;
	f = op_alloc(&nodes[0], (uint32_t)cn_wire_token_encode(&tok, bytes, sizeof bytes), true);
	memcpy(f->data, bytes, f->len);
	(void)cn_totem_on_frame(nodes[0].totem, f, now); /* the token goes round, or nothing does */
}

static void open_node(uint32_t i, const struct cn_dpdk_conf *of_all, struct cn_pool_conf pc)
{
	static struct cn_peer peers[N_NODES];
	struct cn_dpdk_conf dc = *of_all;
	struct cn_transport_conf tc = {.size = sizeof tc,
		.me = i + 1,
		.only_listed = true,
		.ttl = 1,
		.peers = peers,
		.n_peers = N_NODES,
		.dpdk = &dc};
	struct node *n = &nodes[i];
	struct cn_totem_conf conf;
	char err[512] = "";

	for (uint32_t k = 0; k < N_NODES; k++) {
		peers[k] = (struct cn_peer){.node = k + 1, .addr = of_all->port[k].local};
	}
	dc.n_ports = 1;
	dc.port[0] = of_all->port[i];
	tc.local = dc.port[0].local;
	pc.n = N_FRAMES;
	n->pool = cn_pool_init(aligned_alloc(CN_CACHE_LINE, cn_pool_size(&pc)), &pc);
	tc.pool = n->pool;
	if (dpdk->open(&tc, &n->t, err, sizeof err) != 0) {
		fail_msg("%s", err);
	}
	n->t->port[0].host.conf.self.mac.b[5] = (uint8_t)(i + 1); /* the devices have none */
	cn_totem_conf_default(&conf);
	conf.me = i + 1;
	n->totem = cn_totem_init(
		aligned_alloc(CN_CACHE_LINE, cn_totem_size(&conf)), &conf, &totem_ops, n);
	n->number = 1;
	n->out = (struct cn_out){.head = (const uint8_t *)&n->number,
		.head_len = sizeof n->number,
		.body = body,
		.body_len = sizeof body};
	for (uint32_t k = 0; k < 2; k++) {
		cn_window_init(&n->ring[k].win,
			calloc(CN_WINDOW_SLOTS, sizeof(struct cn_window_slot)), N_WINDOW);
	}
	for (uint32_t k = 0; k < N_SLOTS; k++) {
		n->slots[k] = malloc(CN_SLOT_BYTES);
	}
	n->in = (struct cn_install){.slots = n->slots,
		.n_slots = N_SLOTS,
		.trans.kind = CN_CONF_TRANSITIONAL,
		.regular.kind = CN_CONF_REGULAR};
}

static eth_rx_burst_t ring_burst;

/** A wire carries bytes, not the sender's own buffers. */
static uint16_t copy_burst(void *queue, struct rte_mbuf **m, uint16_t n)
{
	uint16_t k = ring_burst(queue, m, n);

	for (uint16_t i = 0; i < k; i++) {
		struct rte_mbuf *sent = m[i];
		m[i] = rte_pktmbuf_copy(sent, nodes[0].t->mem->frames, 0, UINT32_MAX);
		rte_pktmbuf_free(sent);
		assert_non_null(m[i]);
	}
	return k;
}

/** What either device sends the other receives. */
static void cross(void)
{
	struct rte_eth_fp_ops *a = &rte_eth_fp_ops[nodes[0].t->port[0].id];
	struct rte_eth_fp_ops *b = &rte_eth_fp_ops[nodes[1].t->port[0].id];
	void *queue = a->rxq.data[0];

	ring_burst = a->rx_pkt_burst;
	a->rx_pkt_burst = copy_burst;
	b->rx_pkt_burst = copy_burst;
	a->rxq.data[0] = b->rxq.data[0];
	b->rxq.data[0] = queue;
}

/** Empties the wire. */
static void drain(void)
{
	for (uint32_t i = 0; i < 2 * N_NODES; i++) {
		nodes[i % N_NODES].n_discarded += dpdk->discard(nodes[i % N_NODES].t);
	}
}

static int open_all(void **state)
{
	struct cn_dpdk_conf dc = {
		.memory_mib = 128, .hugepages = CN_DPDK_HUGEPAGES_NO, .n_ports = N_NODES};
	struct cn_pool_conf pc = {.n = N_NODES * N_FRAMES,
		.n_reserve = 64,
		.elem_size = CN_POOL_ELEM,
		.home = CN_PLANE_DATA};
	struct cn_transport_conf tc = {.dpdk = &dc};
	char err[512] = "";

	(void)state;
	dpdk = cn_dpdk_ops;
	dc.port[0] = (struct cn_dpdk_port_conf){.device = "net_ring0",
		.local = segment_self(CN_FAMILY_IPV4, 0).local,
		.prefix_len = 24,
		.mtu = 1500};
	dc.port[1] = dc.port[0];
	dc.port[1].device = "net_ring1";
	dc.port[1].local = segment_peer(CN_FAMILY_IPV4, 0).local;
	if (dpdk->memory(&tc, &pc, err, sizeof err) != 0) {
		print_message("%s\n", err);
		return -1;
	}
	for (uint32_t i = 0; i < N_NODES; i++) {
		open_node(i, &dc, pc);
	}
	cross();
	/* They find each other. */
	while (!nodes[0].t->port[0].peers[1].ready || !nodes[1].t->port[0].peers[0].ready) {
		struct cn_frame *f[1];
		assert_int_equal(dpdk->rx(nodes[0].t, f, 1) + dpdk->rx(nodes[1].t, f, 1), 0);
	}
	/* From here on only what the ring sends is sent. */
	nodes[0].t->port[0].tick_tsc = UINT64_MAX;
	nodes[1].t->port[0].tick_tsc = UINT64_MAX;
	drain();
	return 0;
}

static int close_all(void **state)
{
	(void)state;
	for (uint32_t i = 0; i < N_NODES; i++) {
		struct node *n = &nodes[i];
		dpdk->close(n->t);
		assert_int_equal(cn_pool_fini(n->pool), 0);
		free(n->pool);
		free(n->totem);
		for (uint32_t k = 0; k < N_SLOTS; k++) {
			free(n->slots[k]);
		}
		free(n->ring[0].win.slots);
		free(n->ring[1].win.slots);
	}
	cn_eal_stop();
	return 0;
}

/** Ends the ring and empties the wire. */
static void give_up(void)
{
	for (uint32_t i = 0; i < N_NODES; i++) {
		struct cn_ring *r = cn_totem_release(nodes[i].totem);
		for (uint32_t k = 0; k < CN_WINDOW_SLOTS; k++) {
			if (r->win.slots[k].frame != NULL) {
				op_put(&nodes[i], r->win.slots[k].frame);
			}
		}
	}
	drain();
}

/** Frames that were no datagrams of the ring. */
static uint64_t n_others(const struct cn_dpdk_port *p)
{
	uint64_t n = p->host.stats.arp_rx;

	for (uint32_t i = CN_NETWIRE_USES + 1; i < CN_NETWIRE_KIND_N; i++) {
		n += p->stats.drop[i];
	}
	return n;
}

static void assert_balance(const struct node *n, const struct node *other)
{
	const struct cn_dpdk_port *p = &n->t->port[0];
	struct cn_pool_stats s;

	cn_pool_stats(n->pool, &s);
	assert_int_equal(s.n_used, 0);
	cn_pool_check(n->pool);
	assert_int_equal(p->stats.rx_packets, other->t->port[0].stats.tx_packets);
	assert_int_equal(p->stats.rx_packets, n->n_frames + n->n_discarded + n_others(p));
	assert_int_equal(p->stats.tx_nobuf + p->stats.tx_given_up + p->n_txq, 0);
	assert_int_equal(n->t->stats.rx_drop_nobuf, 0);
}

static void ring__losses_and_reformations__buffers_and_counters_balance(void **state)
{
	uint64_t want =
		(getenv("CORONET_TEST_FULL") == NULL ? 1000000u : 100000000u) / (SANITIZED ? 5 : 1);
	const struct cn_dpdk_memory *mem = nodes[0].t->mem;
	unsigned frames = rte_mempool_avail_count(mem->frames);
	unsigned headers = rte_mempool_avail_count(mem->headers);
	uint64_t next = 0;
	uint64_t retx = 0;
	uint64_t n = 0;

	(void)state;
	while (n < want) {
		if (n >= next) {
			next += REFORM_EACH;
			reform();
		}
		for (uint32_t i = 0; i < N_NODES; i++) {
			receive(&nodes[i]);
		}
		now += 1000;
		n = nodes[0].n_mcasts + nodes[1].n_mcasts;
	}
	give_up();
	for (uint32_t i = 0; i < N_NODES; i++) {
		const struct node *k = &nodes[i];
		assert_balance(k, &nodes[1 - i]);
		assert_int_equal(k->installed, want / REFORM_EACH);
		assert_int_equal(k->confs, 2 * k->installed);
		/* What was lost came again. */
		assert_true(k->last[0] + k->last[1] > want / 2);
		retx += cn_totem_stats(k->totem)->mcast_retx;
	}
	assert_true(retx > want / 100 * LOSS / 2);
	assert_int_equal(rte_mempool_avail_count(mem->frames), frames);
	assert_int_equal(rte_mempool_avail_count(mem->headers), headers);
	print_message("%llu frames, %llu sent again, %u rings\n", (unsigned long long)n,
		(unsigned long long)retx, nodes[0].installed);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(ring__losses_and_reformations__buffers_and_counters_balance),
	};

	return cmocka_run_group_tests(tests, open_all, close_all);
}
