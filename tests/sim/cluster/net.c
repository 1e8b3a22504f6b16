/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The simulated network. A sent frame becomes a packet that its copies in flight share; each copy
 * is an event of the simulator's heap and ends in a node's receive buffer, from where the node
 * takes it when it gets to it.
 */
#include "tests/sim/cluster/net.h"

#include "dataplane/detector/node_set.h"
#include "dataplane/totem/wire_layout.h"
#include "dataplane/transport/vital.h"
#include "rings/base/assert.h"
#include "rings/ring/pool.h"
#include "tests/sim/cluster/node.h"
#include "tests/sim/cluster/observe.h"
#include "tests/sim/sim.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

/** Longest packet of a narrow path [bytes]. */
#define NARROW 1000u

/** A frame on its way; shared by its copies. */
struct packet {
	uint32_t refs;
	uint32_t len;
	cn_net_receiver *receiver; /**< NULL: the node */
	bool wrong_length;         /**< the checks do not count it as received */
	uint8_t data[];
};

/** One node's end. */
struct cn_transport {
	struct cn_net *net;
	struct cn_pool *pool;
	uint32_t idx;
	uint32_t proc;
	uint32_t n, head; /**< receive buffer: n packets from head on */
	struct packet **queue;
	struct cn_node_set members; /**< who gets frames for the ring's members */
	struct cn_transport_stats stats;
};

/** The faults of one direction between two nodes. */
struct path {
	uint32_t n_blocks;
	uint32_t loss_ppm;
	cn_ns loss_until;
	cn_ns frames_lost_until;
	cn_ns delay; /**< beyond the latency of all paths */
};

struct cn_net {
	struct cn_sim *sim;
	struct cn_rng rng;
	bool calm;
	struct cn_transport *end[CN_NODES_MAX]; /**< NULL: nobody listens */
	bool down[CN_NODES_MAX];
	uint64_t deaf; /**< bits of indices: who receives no multicast */
	struct cn_switch_port port[CN_NODES_MAX];
	uint64_t switch_drops;
	uint32_t lose_nth;  /**< counts datagrams down to the one that is lost */
	struct path path[]; /**< [from][to] */
};

static struct path *path_of(struct cn_net *n, uint32_t from, uint32_t to)
{
	return &n->path[from * n->sim->opt.n_nodes + to];
}

static void packet_put(struct packet *p)
{
	if (--p->refs == 0) {
		free(p);
	}
}

static struct packet *packet_copy(const struct packet *p)
{
	struct packet *c = malloc(sizeof *c + p->len);

	cn_assert(c != NULL);
	memcpy(c, p, sizeof *c + p->len);
	c->refs = 1;
	return c;
}

/* In flight. */

/** A copy reaches a node. env: the packet. */
struct flight {
	struct cn_net *net;
	struct packet *p;
	uint32_t to;
};

static void hand_over(void *env, uint64_t arg)
{
	struct flight *f = env;

	(void)arg;
	if (!f->net->sim->closing) {
		f->p->receiver(f->to, f->p->data, f->p->len);
	}
	packet_put(f->p);
	free(f);
}

static void arrive(void *env, uint64_t arg)
{
	struct flight *f = env;
	struct cn_transport *t = f->net->end[f->to];
	uint32_t cap = f->net->sim->opt.rx_queue;

	(void)arg;
	if (f->p->receiver != NULL && !f->net->sim->closing) {
		struct cn_sim *s = f->net->sim;
		const cn_ns cost = cn_cpu_datagram(&s->opt.cpu, f->p->len);

		cn_sim_at(s, s->now + cn_cpu_spend(&s->node[f->to]->cpu, cost, s->now), hand_over,
			f, 0);
		return;
	}
	if (t == NULL) {
		packet_put(f->p);
	} else if (t->n == cap) {
		f->net->sim->cover.fault[CN_FAULT_RX_FULL]++;
		packet_put(f->p);
	} else {
		t->queue[(t->head + t->n++) % cap] = f->p;
		cn_node_wake(f->net->sim->node[f->to], CN_PLANE_DATA);
	}
	free(f);
}

/** A copy reaches the switch, and queues for the port of its receiver. */
static void forward(void *env, uint64_t arg)
{
	struct flight *f = env;
	struct cn_net *n = f->net;
	struct cn_switch_conf sw = n->sim->opt.net_switch;
	cn_ns queued;

	if (sw.slow_mbit != 0 && f->to + 1 == n->sim->opt.n_nodes) {
		sw.port_mbit = sw.slow_mbit;
	}
	queued = cn_switch_egress(&sw, &n->port[f->to], f->p->len, n->sim->now);
	if (queued != CN_NEVER && !n->sim->closing) {
		cn_sim_at(n->sim, n->sim->now + queued, arrive, f, arg);
		return;
	}
	n->switch_drops++;
	packet_put(f->p);
	free(f);
}

static void launch(struct cn_net *n, struct packet *p, uint32_t to, cn_ns delay, cn_sim_fn next)
{
	struct flight *f = malloc(sizeof *f);

	cn_assert(f != NULL);
	p->refs++;
	*f = (struct flight){.net = n, .p = p, .to = to};
	cn_sim_at(n->sim, n->sim->now + delay, next, f, 0);
}

/** True with this chance; counts the fault. */
static bool strikes(struct cn_net *n, uint32_t ppm, enum cn_cover_fault f)
{
	if (n->calm || ppm == 0 || !cn_rng_chance(&n->rng, ppm)) {
		return false;
	}
	n->sim->cover.fault[f]++;
	return true;
}

/** @return a copy that is cut short, or that has a second copy behind it as in an uncut batch */
static struct packet *with_wrong_length(const struct packet *p, bool longer)
{
	struct packet *bad = malloc(sizeof *bad + (size_t)2 * p->len);

	cn_assert(bad != NULL);
	*bad = (struct packet){
		.refs = 1, .len = longer ? 2 * p->len : p->len - 1, .wrong_length = true};
	memcpy(bad->data, p->data, p->len);
	memcpy(bad->data + p->len, p->data, p->len);
	return bad;
}

/**
 * Damage: an ordered frame arrives with a wrong length, and a checksum of the link drops any other
 * packet. In the mode of its own, any damage gets through.
 *
 * @return true if the packet is dropped
 */
static bool damage(struct cn_net *n, struct packet **p)
{
	struct packet *bad;

	if (n->sim->opt.mode != CN_SIM_CORRUPT) {
		bool struck = strikes(n, n->sim->opt.damage_ppm, CN_FAULT_DAMAGE);

		if (!struck || (*p)->receiver != NULL ||
			cn_packet_classify((*p)->data, (*p)->len) != CN_CLASS_ORDERED) {
			return struck;
		}
		*p = with_wrong_length(*p, cn_rng_chance(&n->rng, CN_PPM / 2));
		return false;
	}
	if (!strikes(n, n->sim->opt.damage_ppm, CN_FAULT_CORRUPT)) {
		return false;
	}
	bad = packet_copy(*p);
	for (uint64_t k = cn_rng_range(&n->rng, 1, 4); k != 0 && bad->len != 0; k--) {
		bad->data[cn_rng_below(&n->rng, bad->len)] ^=
			(uint8_t)(1u << cn_rng_below(&n->rng, 8));
	}
	if (cn_rng_chance(&n->rng, CN_PPM / 8)) {
		bad->len = (uint32_t)cn_rng_below(&n->rng, bad->len + 1u);
	}
	*p = bad;
	return false;
}

/** Is the packet too long for the path, as behind a router that cannot say so? */
static bool is_stuck(struct cn_net *n, uint32_t from, uint32_t to, uint32_t len)
{
	uint64_t narrow = n->sim->opt.narrow;

	if (n->calm || len <= NARROW ||
		cn_sim_mask_has(narrow, from) == cn_sim_mask_has(narrow, to)) {
		return false;
	}
	n->sim->cover.fault[CN_FAULT_NARROW]++;
	return true;
}

/** @return how long the datagram waits for its sender's CPU. */
static cn_ns charge_sender(struct cn_sim *s, uint32_t from, uint32_t len)
{
	struct cn_cpu *cpu = &s->node[from]->cpu;

	cpu->work.datagrams++;
	cpu->work.bytes += len;
	return cn_cpu_spend(cpu, cn_cpu_datagram(&s->opt.cpu, len), s->now);
}

/** Is it an ordered frame that does not hand the parked token to the node with index `to`? */
static bool is_plain_frame(const struct packet *p, uint32_t to)
{
	uint32_t holder = 0;

	if (cn_packet_has_trailer(p->data, p->len)) {
		memcpy(&holder, p->data + p->len - CN_PACKET_TRAILER_LEN, sizeof holder);
	}
	return cn_packet_classify(p->data, p->len) == CN_CLASS_ORDERED && holder != to + 1;
}

/** @param queued how long the packet takes to leave its sender */
static void send_copy(struct cn_net *n, uint32_t from, uint32_t to, struct packet *p, cn_ns queued)
{
	const struct cn_sim_options *o = &n->sim->opt;
	bool token = p->len > 3 && p->data[3] == CN_WIRE_TOKEN;
	cn_sim_fn next = o->net_switch.port_mbit != 0 ? forward : arrive;
	const struct path *path = path_of(n, from, to);
	cn_ns delay = queued + o->latency + path->delay +
		      (o->jitter != 0 ? cn_rng_below(&n->rng, o->jitter) : 0);
	struct packet *sent = p;
	cn_ns leaves;

	if (from == to) { /* the kernel's loop: nothing happens to it but that it takes a moment */
		launch(n, p, to, CN_US(1) + (o->steady ? 0 : cn_rng_below(&n->rng, CN_US(20))),
			arrive);
		return;
	}
	leaves = charge_sender(n->sim, from, p->len);
	if (o->net_switch.no_multicast) {
		leaves += cn_switch_ingress(
			&o->net_switch, &n->port[from], p->len, n->sim->now + leaves);
	}
	delay += leaves;
	if (n->lose_nth != 0 && !is_plain_frame(p, to) && --n->lose_nth == 0) {
		return;
	}
	if (n->down[from] || n->down[to] || path->n_blocks != 0 ||
		(n->sim->now < path->loss_until && strikes(n, path->loss_ppm, CN_FAULT_LOSS)) ||
		(n->sim->now < path->frames_lost_until && is_plain_frame(p, to)) ||
		is_stuck(n, from, to, p->len) || strikes(n, o->loss_ppm, CN_FAULT_LOSS) ||
		(token && strikes(n, o->token_loss_ppm, CN_FAULT_TOKEN_LOSS)) || damage(n, &sent)) {
		return;
	}
	if (strikes(n, o->reorder_ppm, CN_FAULT_REORDER)) {
		delay += cn_rng_below(&n->rng, o->reorder_delay + 1);
	}
	launch(n, sent, to, delay, next);
	if (strikes(n, o->dup_ppm, CN_FAULT_DUPLICATE)) {
		launch(n, sent, to,
			delay + cn_rng_below(&n->rng, o->reorder_delay + o->latency + 1), next);
	}
	if (sent != p) {
		packet_put(sent);
	}
}

void cn_net_carry(struct cn_net *n, uint32_t from, uint32_t to, const void *data, uint32_t len,
	cn_net_receiver *receiver)
{
	const struct cn_switch_conf *sw = &n->sim->opt.net_switch;
	struct packet *p = malloc(sizeof *p + len);

	cn_assert(p != NULL);
	*p = (struct packet){.refs = 1, .len = len, .receiver = receiver};
	memcpy(p->data, data, len);
	send_copy(n, from, to, p,
		sw->port_mbit != 0 ? cn_switch_ingress(sw, &n->port[from], len, n->sim->now) : 0);
	packet_put(p);
}

/* The transport's operations. */

static void op_close(struct cn_transport *t)
{
	if (t == NULL) {
		return;
	}
	t->net->end[t->idx] = NULL;
	while (t->n != 0) {
		packet_put(t->queue[t->head]);
		t->head = (t->head + 1) % t->net->sim->opt.rx_queue;
		t->n--;
	}
	free(t->queue);
	free(t);
}

static void op_caps(const struct cn_transport *t, struct cn_transport_caps *ret)
{
	*ret = (struct cn_transport_caps){.link_mtu = t->net->sim->opt.mtu[t->idx] + 73,
		.mcast_max = t->net->sim->opt.mtu[t->idx],
		.rx_capacity = t->net->sim->opt.rx_queue,
		.multicast = !t->net->sim->opt.unicast};
}

static int op_peers_set(struct cn_transport *t, const struct cn_peer *p, uint32_t n)
{
	(void)t;
	(void)p;
	return n == t->net->sim->opt.n_nodes ? 0 : -ENOTSUP;
}

static void op_members(struct cn_transport *t, const uint32_t *nodes, uint32_t n)
{
	t->members = (struct cn_node_set){0};
	for (uint32_t i = 0; i < n; i++) {
		cn_node_set_put(&t->members, (nodes[i] - 1) % CN_NODES_MAX, true);
	}
}

/** Does this frame go to the node with index `to`? Silent nodes send to all, as Corosync does. */
static bool is_for(const struct cn_transport *t, const struct cn_tx *tx, uint32_t to)
{
	const struct cn_sim_options *o = &t->net->sim->opt;

	if (tx->to != CN_TO_ALL) {
		return tx->to == to + 1;
	}
	if (cn_sim_mask_has(t->net->deaf, to) && to != t->idx) {
		return false;
	}
	return !tx->ring || !o->unicast || cn_sim_mask_has(o->silent, t->idx) ||
	       cn_node_set_has(&t->members, to);
}

static struct packet *to_packet(const struct cn_frame *f)
{
	uint32_t len = cn_frame_len(f);
	struct packet *p = malloc(sizeof *p + len);

	cn_assert(p != NULL);
	*p = (struct packet){.refs = 1, .len = len};
	cn_frame_copy(f, 0, p->data, len);
	return p;
}

void cn_net_held(const struct cn_transport *t, const struct cn_tx *tx, uint32_t n)
{
	for (uint32_t i = 0; i < n; i++) {
		struct packet *p = to_packet(tx[i].frame);
		enum cn_packet_class kind = cn_packet_classify(p->data, p->len);

		if (kind == CN_CLASS_ORDERED || kind == CN_CLASS_PARK) {
			cn_observe_tx(t->net->sim, t->proc, p->data, p->len);
		}
		packet_put(p);
	}
}

static uint32_t op_tx(struct cn_transport *t, const struct cn_tx *tx, uint32_t n)
{
	struct cn_net *net = t->net;
	const struct cn_switch_conf *sw = &net->sim->opt.net_switch;

	for (uint32_t i = 0; i < n; i++) {
		if (strikes(net, net->sim->opt.again_ppm, CN_FAULT_TX_AGAIN)) {
			t->stats.tx_again++;
			cn_net_held(t, tx + i, n - i);
			return i;
		}
		struct packet *p = to_packet(tx[i].frame);
		cn_ns queued =
			sw->port_mbit == 0 || sw->no_multicast
				? 0
				: cn_switch_ingress(sw, &net->port[t->idx], p->len, net->sim->now);
		cn_observe_tx(net->sim, t->proc, p->data, p->len);
		for (uint32_t to = 0; to < net->sim->opt.n_nodes; to++) {
			if (is_for(t, &tx[i], to)) {
				send_copy(net, t->idx, to, p, queued);
				t->stats.tx_frames++;
			}
		}
		packet_put(p);
	}
	return n;
}

static struct cn_frame *to_frame(struct cn_transport *t, const struct packet *p)
{
	struct cn_frame *f = cn_pool_alloc(t->pool, p->len, cn_vital_class(p->data, p->len));
	uint32_t off = 0;

	for (struct cn_frame *piece = f; piece != NULL; piece = piece->next) {
		memcpy(piece->data, p->data + off, piece->len);
		off += piece->len;
	}
	return f;
}

/** Takes the oldest packet out of the receive buffer. */
static struct packet *dequeue(struct cn_transport *t)
{
	struct cn_sim *s = t->net->sim;
	struct packet *p = t->queue[t->head];

	cn_assert(t->n != 0);
	t->head = (t->head + 1) % s->opt.rx_queue;
	t->n--;
	cn_cpu_spend(&s->node[t->idx]->cpu, cn_cpu_datagram(&s->opt.cpu, p->len), s->now);
	return p;
}

static uint32_t op_rx(struct cn_transport *t, struct cn_frame **ret, uint32_t max)
{
	uint32_t got = 0;

	while (got < max && t->n != 0) {
		struct packet *p = dequeue(t);
		struct cn_frame *f = to_frame(t, p);

		if (f == NULL) {
			t->stats.rx_drop_nobuf++;
		} else {
			if (!p->wrong_length) {
				cn_observe_rx(t->net->sim, t->proc, p->data, p->len);
			}
			ret[got++] = f;
		}
		packet_put(p);
	}
	t->stats.rx_frames += got;
	return got;
}

static uint32_t op_discard(struct cn_transport *t)
{
	uint32_t n = t->n;

	for (; t->n != 0; t->n--) {
		packet_put(t->queue[t->head]);
		t->head = (t->head + 1) % t->net->sim->opt.rx_queue;
	}
	return n;
}

static enum cn_link_state op_check(struct cn_transport *t, bool rebuild)
{
	(void)rebuild;
	return t->net->down[t->idx] ? CN_LINK_DOWN : CN_LINK_UP;
}

static int op_wait_fds(const struct cn_transport *t, int *ret, uint32_t max)
{
	(void)t;
	(void)ret;
	(void)max;
	return -ENOTSUP;
}

static bool op_wait_arm(struct cn_transport *t)
{
	return t->n == 0;
}

static void op_stats(const struct cn_transport *t, struct cn_transport_stats *ret)
{
	*ret = t->stats;
}

const struct cn_transport_ops cn_net_ops = {
	.name = "sim",
	.close = op_close,
	.caps = op_caps,
	.peers_set = op_peers_set,
	.members = op_members,
	.tx = op_tx,
	.rx = op_rx,
	.discard = op_discard,
	.check = op_check,
	.wait_fds = op_wait_fds,
	.wait_arm = op_wait_arm,
	.stats = op_stats,
};

/* The simulator's side. */

struct cn_net *cn_net_open(struct cn_sim *sim)
{
	size_t n_paths = (size_t)sim->opt.n_nodes * sim->opt.n_nodes;
	struct cn_net *n = calloc(1, sizeof *n + n_paths * sizeof n->path[0]);

	cn_assert(n != NULL);
	n->sim = sim;
	n->rng = cn_rng_init(sim->opt.seed, 1);
	return n;
}

void cn_net_close(struct cn_net *n)
{
	free(n);
}

struct cn_transport *cn_net_join(
	struct cn_net *n, uint32_t idx, uint32_t proc, struct cn_pool *pool)
{
	struct cn_transport *t = calloc(1, sizeof *t);

	cn_assert(t != NULL && n->end[idx] == NULL);
	*t = (struct cn_transport){.net = n, .pool = pool, .idx = idx, .proc = proc};
	t->queue = calloc(n->sim->opt.rx_queue, sizeof(struct packet *));
	cn_assert(t->queue != NULL);
	n->end[idx] = t;
	return t;
}

void cn_net_block(struct cn_net *n, uint32_t from, uint32_t to, bool on)
{
	struct path *path = path_of(n, from, to);

	cn_assert(on || path->n_blocks != 0);
	path->n_blocks = on ? path->n_blocks + 1 : path->n_blocks - 1;
}

void cn_net_lose(struct cn_net *n, uint32_t from, uint32_t to, uint32_t ppm, cn_ns until)
{
	path_of(n, from, to)->loss_ppm = ppm;
	path_of(n, from, to)->loss_until = until;
}

void cn_net_delay(struct cn_net *n, uint32_t from, uint32_t to, cn_ns delay)
{
	path_of(n, from, to)->delay = delay;
}

void cn_net_lose_frames(struct cn_net *n, uint32_t from, uint32_t to, cn_ns until)
{
	path_of(n, from, to)->frames_lost_until = until;
}

void cn_net_lose_nth(struct cn_net *n, uint32_t nth)
{
	n->lose_nth = nth;
}

void cn_net_iface(struct cn_net *n, uint32_t idx, bool up)
{
	n->down[idx] = !up;
}

void cn_net_deafen(struct cn_net *n, uint32_t idx)
{
	n->deaf |= 1ul << idx;
}

void cn_net_calm(struct cn_net *n)
{
	n->calm = true;
}

void cn_net_forge(struct cn_net *n, uint32_t idx, const void *data, uint32_t len)
{
	struct packet *p = malloc(sizeof *p + len);

	cn_assert(p != NULL);
	*p = (struct packet){.refs = 1, .len = len};
	memcpy(p->data, data, len);
	launch(n, p, idx, n->sim->opt.latency, arrive);
	packet_put(p);
}

void cn_net_send_datagram(struct cn_transport *t, uint32_t to, uint8_t *data, uint32_t len)
{
	struct packet *p = to_packet(&(struct cn_frame){.data = data, .len = len, .total = len});

	send_copy(t->net, t->idx, to, p, 0);
	packet_put(p);
}

uint32_t cn_net_take_datagram(struct cn_transport *t, uint8_t *ret)
{
	struct packet *p = dequeue(t);
	uint32_t len = p->len;

	cn_assert(len <= CN_FRAME_MAX);
	memcpy(ret, p->data, len);
	packet_put(p);
	return len;
}

cn_ns cn_net_fill_uplink(struct cn_net *n, uint32_t idx, uint32_t bytes)
{
	return cn_switch_ingress(&n->sim->opt.net_switch, &n->port[idx], bytes, n->sim->now);
}

cn_ns cn_net_fill_port(struct cn_net *n, uint32_t idx, uint32_t bytes)
{
	(void)cn_switch_egress(&n->sim->opt.net_switch, &n->port[idx], bytes, n->sim->now);
	return n->port[idx].egress_free_at - n->sim->now;
}

uint64_t cn_net_switch_drops(const struct cn_net *n)
{
	return n->switch_drops;
}

uint32_t cn_net_waiting(const struct cn_net *n, uint32_t idx)
{
	return n->end[idx] != NULL ? n->end[idx]->n : 0;
}
