/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The simulator's driver of a knet endpoint; see knet_net.h. The trace records Totem's frames above
 * the endpoint, as it does without one.
 */
#include "tests/sim/knet/knet_net.h"

#include "dataplane/transport/knet/endpoint.h"
#include "dataplane/transport/loop.h"
#include "dataplane/transport/vital.h"
#include "rings/base/assert.h"
#include "tests/sim/cluster/net.h"
#include "tests/sim/cluster/node.h"
#include "tests/sim/cluster/observe.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

/** IP MTU of every link; a frame of 1427 bytes fits one datagram. */
#define LINK_MTU 1500U
/** cn_knet_check() runs at one poll of so many for each node, since it visits all. */
#define CHECK_EVERY 4U

/** Precedes a datagram on the network, in place of IP and UDP. No frame has the type MARK. */
struct header {
	uint16_t from; /**< index of the node */
	uint8_t link;
	uint8_t mark; /**< MARK, where net.c looks for a frame's type */
};
#define MARK 0xffU

struct cn_transport {
	struct cn_node *node;
	struct cn_transport *wire;
	struct cn_knet *endpoint;
	struct cn_transport_stats stats;
	struct cn_rng rng;
	cn_ns wake_at; /**< of the earliest event that polls the node for the endpoint's timers */
	uint32_t n_polls;
	uint8_t received[CN_FRAME_MAX];
	uint8_t flat[CN_FRAME_MAX];
};

static struct cn_addr address_of(uint32_t idx, uint32_t link)
{
	return (struct cn_addr){.family = CN_FAMILY_IPV4,
		.port = 5405,
		.bytes = {10, (uint8_t)link, (uint8_t)((idx + 1) >> 8), (uint8_t)(idx + 1)}};
}

static void send_datagrams(void *env, struct cn_knet_out *out, uint32_t n)
{
	struct cn_transport *t = env;
	const struct cn_knet_net_conf *conf = t->node->sim->opt.knet;
	uint8_t packet[sizeof(struct header) + LINK_MTU];

	for (struct cn_knet_out *o = out; o < out + n; o++) {
		struct header h = {(uint16_t)t->node->idx, o->link, MARK};

		for (; o->n != 0; o->n--, o->datagram++) {
			cn_assert(o->datagram->iov_len + cn_address_headers(o->to) <= LINK_MTU);
			if (h.from < CN_SIM_NODES_MAX && o->node <= CN_SIM_NODES_MAX &&
				cn_rng_chance(
					&t->rng, conf->loss_ppm[h.from][o->node - 1][h.link])) {
				continue;
			}
			memcpy(packet, &h, sizeof h);
			memcpy(packet + sizeof h, o->datagram->iov_base, o->datagram->iov_len);
			cn_net_send_datagram(t->wire, o->node - 1, packet,
				(uint32_t)(sizeof h + o->datagram->iov_len));
		}
	}
}

static void wake(void *env, uint64_t arg)
{
	(void)arg;
	cn_node_wake(env, CN_PLANE_DATA);
}

/** The simulator knows only the core's deadline, so the endpoint's gets an event of its own. */
static void arm_timer(struct cn_transport *t)
{
	struct cn_sim *s = t->node->sim;
	cn_ns now = cn_node_clock(t->node);
	cn_ns deadline = cn_knet_deadline(t->endpoint);
	cn_ns at = s->now + (CN_MAX(deadline, now) - now) + 1;

	if (deadline != CN_NEVER && (t->wake_at <= s->now || at + CN_US(10) < t->wake_at)) {
		t->wake_at = at;
		cn_sim_at(s, at, wake, t->node, 0);
	}
}

static uint32_t op_tx(struct cn_transport *t, const struct cn_tx *tx, uint32_t n)
{
	uint32_t taken;

	for (uint32_t i = 0; i < n; i++) {
		uint32_t len = cn_frame_len(tx[i].frame);

		cn_frame_copy(tx[i].frame, 0, t->flat, len);
		cn_observe_tx(t->node->sim, t->node->proc, t->flat, len);
	}
	taken = cn_knet_tx(t->endpoint, tx, n, cn_node_clock(t->node));
	cn_assert(taken == n); /* send_datagrams() leaves nothing */
	if (cn_knet_loop(t->endpoint)->n != 0) {
		cn_node_wake(t->node, CN_PLANE_DATA);
	}
	arm_timer(t);
	return taken;
}

/** @param ret as for cn_knet_rx(). @return as there */
static uint32_t take_packet(struct cn_transport *t, uint32_t len, struct cn_frame **ret)
{
	struct header h;

	memcpy(&h, t->received, sizeof h);
	if (len > sizeof h && h.mark == MARK) {
		struct cn_addr from = address_of(h.from, h.link);
		struct cn_knet_in in = {.data = t->received + sizeof h,
			.len = len - (uint32_t)sizeof h,
			.link = h.link % CN_KNET_NET_LINKS, /* the network may have damaged it */
			.from = &from};

		return cn_knet_rx(t->endpoint, &in, 1, ret, cn_node_clock(t->node));
	}
	if (ret == NULL || len == 0) {
		return 0;
	}
	/* cn_net_forge() gives bare frames. */
	*ret = cn_pool_alloc(t->node->pool[CN_PLANE_DATA], len, cn_vital_class(t->received, len));
	if (*ret != NULL) {
		cn_frame_fill(*ret, 0, t->received, len);
	}
	return *ret != NULL;
}

static uint32_t op_rx(struct cn_transport *t, struct cn_frame **ret, uint32_t max)
{
	uint32_t n = cn_loop_take(cn_knet_loop(t->endpoint), ret, max);

	while (n < max && !cn_net_ops.wait_arm(t->wire)) {
		n += take_packet(t, cn_net_take_datagram(t->wire, t->received), &ret[n]);
	}
	for (uint32_t i = 0; i < n; i++) {
		cn_frame_copy(ret[i], 0, t->flat, cn_frame_len(ret[i]));
		cn_observe_rx(t->node->sim, t->node->proc, t->flat, cn_frame_len(ret[i]));
	}
	cn_knet_on_time(t->endpoint, cn_node_clock(t->node));
	if (t->n_polls++ % (CHECK_EVERY * t->node->sim->opt.n_nodes) == 0) {
		cn_knet_check(t->endpoint);
	}
	arm_timer(t);
	return n;
}

static uint32_t op_discard(struct cn_transport *t)
{
	uint32_t n = cn_loop_drop(cn_knet_loop(t->endpoint), t->node->pool[CN_PLANE_DATA]);

	while (!cn_net_ops.wait_arm(t->wire)) {
		n += take_packet(t, cn_net_take_datagram(t->wire, t->received), NULL);
	}
	return n;
}

static void op_close(struct cn_transport *t)
{
	cn_knet_close(t->endpoint);
	cn_net_ops.close(t->wire);
	free(t);
}

static void op_caps(const struct cn_transport *t, struct cn_transport_caps *ret)
{
	cn_knet_caps(t->endpoint, ret);
	ret->rx_capacity = t->node->sim->opt.rx_queue;
}

static int op_peers_set(struct cn_transport *t, const struct cn_peer *p, uint32_t n)
{
	return cn_net_ops.peers_set(t->wire, p, n);
}

static void op_members(struct cn_transport *t, const uint32_t *nodes, uint32_t n)
{
	cn_knet_members(t->endpoint, nodes, n);
}

static enum cn_link_state op_check(struct cn_transport *t, bool rebuild)
{
	return cn_net_ops.check(t->wire, rebuild);
}

static int op_wait_fds(const struct cn_transport *t, int *ret, uint32_t max)
{
	return cn_net_ops.wait_fds(t->wire, ret, max);
}

static bool op_wait_arm(struct cn_transport *t)
{
	return cn_knet_loop(t->endpoint)->n == 0 && cn_net_ops.wait_arm(t->wire);
}

static void op_path_check(struct cn_transport *t, uint32_t node)
{
	cn_knet_path_check(t->endpoint, node);
	arm_timer(t);
}

static void op_stats(const struct cn_transport *t, struct cn_transport_stats *ret)
{
	*ret = t->stats;
}

const struct cn_transport_ops cn_knet_net_ops = {
	.name = "sim-knet",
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
	.path_check = op_path_check,
	.stats = op_stats,
};

struct cn_transport *cn_knet_net_open(struct cn_node *node, struct cn_transport *wire)
{
	const struct cn_sim_options *o = &node->sim->opt;
	struct cn_transport *t = calloc(1, sizeof *t);
	struct cn_peer peers[CN_NODES_MAX] = {0};
	struct cn_links_conf links = {.mode = o->knet->mode, .mtu_interval_ns = CN_SEC(30)};
	const struct cn_transport_conf conf = {.size = sizeof conf,
		.me = node->id,
		.only_listed = true,
		.peers = peers,
		.n_peers = o->n_nodes,
		.pool = node->pool[CN_PLANE_DATA],
		.links = &links};
	int rc;

	cn_assert(t != NULL && o->knet->n_links != 0 && o->knet->n_links <= CN_KNET_NET_LINKS);
	t->node = node;
	t->wire = wire;
	t->rng = cn_rng_init(o->seed + node->born, 200 + node->idx);
	for (uint32_t link = 0; link < o->knet->n_links; link++) {
		/* Corosync's defaults. */
		links.link[link] = (struct cn_link_conf){.local = address_of(node->idx, link),
			.pong_count = 2,
			.ping_interval_ns = o->token / 4,
			.ping_timeout_ns = o->token / 2};
		for (uint32_t i = 0; i < o->n_nodes; i++) {
			peers[i].node = i + 1;
			peers[i].link[link] = address_of(i, link);
		}
	}
	rc = cn_knet_open(&conf,
		&(struct cn_knet_driver){.send = send_datagrams, .env = t, .stats = &t->stats},
		&t->endpoint);
	cn_assert(rc == 0);
	for (uint32_t link = 0; link < o->knet->n_links; link++) {
		cn_knet_interface(t->endpoint, link, LINK_MTU);
	}
	return t;
}
