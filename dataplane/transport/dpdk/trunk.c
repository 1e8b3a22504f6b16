/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The ports together; see trunk.h. Every frame to one node is what linkset.c calls a token: while
 * the token is parked, also an acknowledgement or a request for one. Each tests its link alike, and
 * a copy of any does no harm. The failure detector's packets are the exception: they go to nodes
 * that may be down, and come whether or not the token moves.
 */
#include "dataplane/transport/dpdk/trunk.h"

#include "dataplane/transport/dpdk/nic.h"
#include "dataplane/transport/dpdk/pump.h"
#include "dataplane/transport/vital.h"
#include "rings/base/assert.h"

#include <rte_cycles.h>
#include <string.h>

/** Looks at the links within one switching time. */
#define LOOKS 4u

static bool is_single(const struct cn_transport *t)
{
	return t->dpdk.n_ports == 1;
}

int cn_trunk_open(struct cn_transport *t, char *errbuf, uint32_t errlen)
{
	struct cn_trunk *k = &t->trunk;
	cn_ns switch_ns = t->dpdk.switch_ns != 0 ? t->dpdk.switch_ns : CN_LINKSET_SWITCH;
	int rc = 0;

	cn_linkset_init(&k->links, t->dpdk.n_ports, t->dpdk.active, switch_ns);
	for (uint32_t i = 0; i < t->dpdk.n_ports && rc == 0; i++) {
		struct cn_dpdk_port *p = &t->port[i];
		cn_ns look = CN_MIN(CN_DPDK_TICK, switch_ns / LOOKS);
		p->links = &k->links;
		if (!is_single(t)) {
			p->tick_len = (uint64_t)((double)look / p->ns_per_tsc);
		}
		if (i != 0) {
			rc = cn_pump_start(p, t->dpdk.priority, errbuf, errlen);
		}
	}
	return rc;
}

void cn_trunk_close(struct cn_transport *t)
{
	for (uint32_t i = 0; i < t->dpdk.n_ports; i++) {
		cn_pump_stop(&t->port[i]);
	}
}

void cn_trunk_peers(struct cn_transport *t, const struct cn_peer *peers, uint32_t n)
{
	for (uint32_t i = 0; i < t->dpdk.n_ports; i++) {
		cn_nic_peers(&t->port[i], peers, n);
	}
	cn_linkset_nodes(&t->trunk.links, n);
	t->trunk.last.total = 0;
}

void cn_trunk_members(struct cn_transport *t, const uint32_t *nodes, uint32_t n)
{
	for (struct cn_dpdk_port *p = t->port; p < t->port + t->dpdk.n_ports; p++) {
		for (struct cn_dpdk_peer *peer = p->peers; peer < p->peers + p->n_peers; peer++) {
			peer->outside = true;
			for (uint32_t i = 0; i < n && peer->outside; i++) {
				peer->outside = nodes[i] != peer->node;
			}
		}
	}
}

void cn_trunk_links(struct cn_transport *t, enum cn_links what)
{
	static const enum cn_linkset_phase phases[] = {[CN_LINKS_FIRST] = CN_LINKSET_FIRST,
		[CN_LINKS_EVERY] = CN_LINKSET_EVERY,
		[CN_LINKS_CHOSEN] = CN_LINKSET_CHOSEN};

	if (!is_single(t)) {
		cn_linkset_enter(&t->trunk.links, phases[what], cn_nic_clock(&t->port[0]));
		t->trunk.last.total = 0;
	}
}

/* Sending. */

static CN_NOINLINE bool has_room(struct cn_dpdk_port *p, const struct cn_tx *tx)
{
	uint32_t n_to = tx->to == CN_TO_ALL && !p->is_group ? p->n_peers : 1;
	/* More than the whole queue is sent as far as it goes; the rest is lost, as on a wire. */
	uint32_t need = CN_MIN(n_to * cn_nic_tx_packets(p, tx->frame), CN_DPDK_TXQ);

	return !p->up || cn_nic_tx_room(p) >= need || cn_nic_tx_flush(p) ||
	       cn_nic_tx_room(p) >= need;
}

static bool is_last_token(const struct cn_transport *t, const struct cn_tx *tx)
{
	const struct cn_frame *last = &t->trunk.last;

	return tx->to == t->trunk.last_to && tx->frame->total == last->total &&
	       tx->frame->next == NULL && memcmp(tx->frame->data, last->data, last->total) == 0;
}

static CN_NOINLINE uint32_t choose_links(struct cn_transport *t, const struct cn_tx *tx)
{
	uint32_t mask;
	bool room = false;

	if (cn_vital_is_heartbeat(tx->frame)) {
		/* A node is lost only if it is silent on every link, whichever the ring uses. */
		mask = (1u << t->dpdk.n_ports) - 1;
	} else {
		bool again = tx->frame->home == CN_PLANE_CONTROL ||
			     (tx->frame->flags & CN_FRAME_WIRED) != 0 || is_last_token(t, tx);
		mask = cn_linkset_mask(&t->trunk.links, again);
	}
	for (uint32_t i = 0; i < t->dpdk.n_ports && !room; i++) {
		room = (mask & 1u << i) != 0 && has_room(&t->port[i], tx);
	}
	return room ? mask : 0;
}

static void send_to(struct cn_transport *t, struct cn_dpdk_port *p, struct cn_frame *f,
	struct cn_dpdk_peer *peer, struct cn_netsum *sum, bool *known)
{
	if (!peer->ready) {
		p->stats.tx_unresolved += peer->neigh != CN_NEIGH_NONE;
		p->stats.tx_no_route += peer->neigh == CN_NEIGH_NONE;
		return;
	}
	cn_nic_tx(p, f, &peer->flow, sum, known);
	t->stats.tx_frames++;
	t->stats.tx_bytes += f->total;
}

/** Does a node get a frame that is for all? */
static bool is_receiver(
	const struct cn_transport *t, const struct cn_tx *tx, const struct cn_dpdk_peer *peer)
{
	return peer->node != t->conf.me && !(peer->outside && tx->ring);
}

static CN_ALWAYS_INLINE void send_all(struct cn_transport *t, struct cn_dpdk_port *p,
	const struct cn_tx *tx, struct cn_netsum *sum, bool *known)
{
	struct cn_frame *f = tx->frame;

	if (p->is_group) {
		cn_nic_tx(p, f, &p->group, sum, known);
		t->stats.tx_frames++;
		t->stats.tx_bytes += f->total;
		return;
	}
	for (struct cn_dpdk_peer *peer = p->peers, *end = peer + p->n_peers; peer != end; peer++) {
		if (is_receiver(t, tx, peer)) {
			send_to(t, p, f, peer, sum, known);
		}
	}
}

/** @return place of a node; n_peers: it is not configured */
static uint32_t find_peer(const struct cn_dpdk_port *p, uint32_t node)
{
	uint32_t i = 0;

	while (i < p->n_peers && p->peers[i].node != node) {
		i++;
	}
	return i;
}

static CN_ALWAYS_INLINE void send_on(struct cn_transport *t, const struct cn_tx *tx, uint32_t mask)
{
	uint32_t to = tx->to != CN_TO_ALL ? find_peer(&t->port[0], tx->to) : 0;
	struct cn_netsum sum;
	bool known = false;

	if (tx->to != CN_TO_ALL && to == t->port[0].n_peers) {
		t->stats.tx_no_peer++;
		return;
	}
	cn_dassert(mask >> t->dpdk.n_ports == 0);
	for (struct cn_dpdk_port *p = t->port; mask != 0; p++, mask >>= 1) {
		if ((mask & 1) == 0) {
			continue;
		}
		if (!p->up) {
			t->stats.tx_down++;
		} else if (tx->to == CN_TO_ALL) {
			send_all(t, p, tx, &sum, &known);
		} else {
			send_to(t, p, tx->frame, &p->peers[to], &sum, &known);
		}
	}
}

/** Keeps a token, should nothing be heard after it. */
static CN_NOINLINE void remember(struct cn_transport *t, const struct cn_tx *tx)
{
	struct cn_trunk *k = &t->trunk;
	uint32_t len = tx->frame->total;
	uint32_t to = find_peer(&t->port[0], tx->to);

	if (len > sizeof k->last_bytes || to == t->port[0].n_peers) {
		return;
	}
	cn_frame_copy(tx->frame, 0, k->last_bytes, len);
	/* Not of the data plane's pool, so that it is sent as a copy. */
	k->last = (struct cn_frame){
		.data = k->last_bytes, .len = len, .total = len, .home = CN_PLANE_CONTROL};
	k->last_to = tx->to;
	cn_linkset_token(&k->links, to, cn_nic_clock(&t->port[0]));
}

bool cn_trunk_send(struct cn_transport *t, const struct cn_tx *tx)
{
	const uint32_t mask = is_single(t) ? t->port[0].n_txq == 0 || has_room(&t->port[0], tx)
					   : choose_links(t, tx);

	if (mask == 0) {
		return false;
	}
	send_on(t, tx, mask);
	if (is_single(t) || cn_vital_is_outside_ring(tx->frame)) {
		return true;
	}
	tx->frame->flags |= CN_FRAME_WIRED;
	/* A copy must not give the link that lost the token more time. */
	if (tx->to != CN_TO_ALL && !is_last_token(t, tx)) {
		remember(t, tx);
	}
	return true;
}

static bool is_alike(const struct cn_tx *a, const struct cn_tx *b)
{
	return b->to == CN_TO_ALL && !b->loop && b->ring == a->ring &&
	       b->frame->total == a->frame->total;
}

/**
 * @param ret [CN_NODES_MAX] the flows that a frame for all takes
 * @return how many; 0 also if a node's MAC address is unresolved
 */
static uint32_t flows_of(
	const struct cn_transport *t, const struct cn_tx *tx, const struct cn_netflow **ret)
{
	const struct cn_dpdk_port *p = &t->port[0];
	uint32_t n = 0;

	if (p->is_group) {
		*ret = &p->group;
		return 1;
	}
	for (const struct cn_dpdk_peer *peer = p->peers; peer != p->peers + p->n_peers; peer++) {
		if (is_receiver(t, tx, peer)) {
			if (!peer->ready) {
				return 0;
			}
			ret[n++] = &peer->flow;
		}
	}
	return n;
}

uint32_t cn_trunk_send_run(struct cn_transport *t, const struct cn_tx *tx, uint32_t n)
{
	const struct cn_netflow *flows[CN_NODES_MAX];
	struct cn_dpdk_port *p = &t->port[0];
	uint32_t n_flows =
		is_single(t) && p->up && is_alike(tx, tx + 1) ? flows_of(t, tx, flows) : 0;
	uint32_t i = 0;

	n = n_flows != 0
		    ? CN_MIN(n, cn_nic_tx_room(p) / (n_flows * cn_nic_tx_packets(p, tx->frame)))
		    : 0;
	for (; i < n && is_alike(tx, &tx[i]); i++) {
		struct cn_netsum sum;
		bool known = false;

		for (uint32_t k = 0; k < n_flows; k++) {
			cn_nic_tx(p, tx[i].frame, flows[k], &sum, &known);
		}
	}
	t->stats.tx_frames += (uint64_t)i * n_flows;
	t->stats.tx_bytes += (uint64_t)i * n_flows * tx->frame->total;
	return i;
}

/** @return to how many of the burst's nodes the frame has left, on any link of the mask */
static uint32_t send_direct(
	struct cn_transport *t, const struct cn_burst *b, struct cn_frame *f, uint32_t mask)
{
	struct cn_netsum sum;
	bool known = false;
	uint32_t sent = 0;

	for (uint32_t i = 0; i < b->n_to; i++) {
		uint32_t to = find_peer(&t->port[0], b->to[i]);
		uint64_t before = t->stats.tx_frames;

		for (uint32_t link = 0; link < t->dpdk.n_ports; link++) {
			struct cn_dpdk_port *p = &t->port[link];

			if ((mask >> link & 1) != 0 && p->up && to < p->n_peers &&
				cn_nic_tx_takes_direct(p)) {
				send_to(t, p, f, &p->peers[to], &sum, &known);
			}
		}
		sent += t->stats.tx_frames != before;
	}
	return sent;
}

uint32_t cn_trunk_direct_mask(struct cn_transport *t)
{
	return is_single(t) ? 1 : cn_linkset_mask(&t->trunk.links, false);
}

struct cn_room cn_trunk_direct_room(
	struct cn_transport *t, const struct cn_burst *b, uint32_t mask, uint32_t fragments)
{
	struct cn_room room;
	uint64_t sent = 0;
	uint32_t most = 0;
	bool up = false;

	for (struct cn_dpdk_port *p = t->port; p < t->port + t->dpdk.n_ports; p++, mask >>= 1) {
		if ((mask & 1) == 0 || !p->up) {
			continue;
		}
		if (p->n_txq != 0) {
			(void)cn_nic_tx_flush(p); /* a part may be enough */
		}
		up = true;
		sent += p->stats.tx_packets;
		/* The other half is the ring's: cn_nic_tx_takes_direct(). */
		most = CN_MAX(most, CN_MAX(cn_nic_tx_room(p), CN_DPDK_TXQ / 2) - CN_DPDK_TXQ / 2);
	}
	/* An empty queue takes at least one frame, however many packets that is. */
	room = cn_room_shared(most, CN_MIN(b->n_to * fragments, CN_DPDK_TXQ / 4));
	room.mark = (uint32_t)sent;
	return up ? room : (struct cn_room){.n = b->n};
}

uint32_t cn_trunk_send_direct(struct cn_transport *t, const struct cn_burst *b)
{
	uint32_t mask = cn_trunk_direct_mask(t);
	uint32_t sent = 0;

	for (uint32_t k = 0; k < b->n; k++) {
		sent += send_direct(t, b, b->frame[k], mask);
	}
	return sent;
}

/* By time. */

void cn_trunk_heard(struct cn_transport *t, struct cn_frame *const *f, uint32_t n)
{
	if (is_single(t)) {
		return;
	}
	while (n != 0 && cn_vital_is_outside_ring(f[n - 1])) {
		n--;
	}
	if (n == 0) {
		return;
	}
	cn_linkset_progress(&t->trunk.links, t->port[f[0]->link].now);
	if (f[0]->link != 0) {
		cn_linkset_met(&t->trunk.links, t->port[f[0]->link].now);
	}
}

/** Asks the node of a token after which nothing was heard. */
static void ask(struct cn_transport *t, cn_ns now)
{
	const struct cn_linkset *ls = &t->trunk.links;
	uint32_t who = cn_linkset_ask(&t->trunk.links, now);

	for (uint32_t n = 0; n < t->dpdk.n_ports && who != CN_NODES_MAX; n++) {
		if ((ls->taken & 1u << n) != 0) {
			cn_nic_probe(&t->port[n], who);
		}
	}
}

/** Asks on all links. That a node is heard, and be it by its own questions, does not show that it
 * hears us. */
static void probe(struct cn_transport *t, cn_ns now)
{
	struct cn_trunk *k = &t->trunk;

	if (now < k->probe_at) {
		return;
	}
	k->probe_at = now + k->links.switch_ns;
	for (uint32_t i = 0; i < k->links.n_nodes; i++) {
		if (!cn_linkset_is_alive(&k->links, i, now)) {
			continue;
		}
		for (uint32_t n = 0; n < t->dpdk.n_ports; n++) {
			if (k->links.link[n].answered[i] + k->links.switch_ns / 2 < now) {
				cn_nic_probe(&t->port[n], i);
			}
		}
	}
}

static CN_NOINLINE void check_links(struct cn_transport *t)
{
	struct cn_trunk *k = &t->trunk;
	uint32_t repeat;
	cn_ns now;

	k->look_tsc = rte_rdtsc() + t->port[0].tick_len;
	now = cn_nic_clock(&t->port[0]);
	for (uint32_t n = 0; n < t->dpdk.n_ports; n++) {
		cn_linkset_device(&k->links, n, t->port[n].up);
		for (uint32_t i = 0; i < k->links.n_nodes; i++) {
			cn_linkset_heard(&k->links, n, i, cn_nic_heard(&t->port[n], i));
			cn_linkset_answered(&k->links, n, i, cn_nic_answered(&t->port[n], i));
		}
	}
	repeat = cn_linkset_tick(&k->links, now);
	if (repeat != 0 && k->last.total != 0) {
		send_on(t, &(struct cn_tx){.frame = &k->last, .to = k->last_to}, repeat);
	}
	if (k->links.phase == CN_LINKSET_CHOSEN) {
		ask(t, now);
		probe(t, now);
	}
}

void cn_trunk_look(struct cn_transport *t)
{
	if (rte_rdtsc() >= t->trunk.look_tsc) {
		check_links(t);
	}
}

cn_ns cn_trunk_wait_max(const struct cn_transport *t)
{
	const struct cn_linkset *ls = &t->trunk.links;

	for (uint32_t i = 0; i < t->dpdk.n_ports; i++) {
		if (t->port[i].n_txq != 0) {
			return CN_DPDK_RETRY;
		}
	}
	return !is_single(t) && ls->phase == CN_LINKSET_CHOSEN ? ls->switch_ns / LOOKS : CN_NEVER;
}
