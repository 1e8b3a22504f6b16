/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Pings and the choice of links; see rdma_routes.h.
 */
#include "dataplane/transport/rdma/rdma_routes.h"

#include "dataplane/transport/rdma/rdma_auth.h"
#include "dataplane/transport/rdma/rdma_dual_tx.h"
#include "dataplane/transport/rdma/rdma_io.h"
#include "dataplane/transport/rdma/rdma_link.h"
#include "dataplane/transport/rdma/rdma_mtu.h"

#include <string.h>

/**
 * A path has failed once only the other path has answered for this long. The card retransmits lost
 * pings, so an outage that the connection survives would otherwise never cause a hold-down.
 */
#define AVOIDED_MAX CN_MS(100)
/** A path that has failed beside a working one is held down for pong_count ping intervals. */
#define TIMING .ping_interval_ns = CN_MS(200), .ping_timeout_ns = CN_SEC(1), .pong_count = 10
/** On a link that is up and has lost nothing lately, only one ping in this many has a numbered
 * probe. */
#define PINGS_A_PROBE 8U
/** Each link's multicast group is probed at this interval. A peer's multicast counts as failed
 * after the given number of losses in a row. */
#define GROUP_INTERVAL CN_SEC(2)
#define GROUP_MISSES   2U

static const struct cn_links_conf settings = {.mode = CN_LINK_PASSIVE,
	.link = {{TIMING, .precision = 2048}, {TIMING, .precision = 2048}}};

struct cn_rdma_route *cn_rdma_routes_find(struct cn_rdma_dual *d, uint32_t node)
{
	for (struct cn_rdma_route *r = d->route; r < d->route + d->n_routes; r++) {
		if (r->node == node) {
			return r;
		}
	}
	return NULL;
}

static void attach_paths(struct cn_rdma_dual *d, struct cn_rdma_route *r)
{
	r->links.configured = 0;
	for (uint32_t i = 0; i < CN_RDMA_RAILS; i++) {
		r->path[i].peer = cn_rdma_link_peer(d->rail[i], r->node);
		if (r->path[i].peer != NULL) {
			r->links.configured |= (uint8_t)(1U << i);
			r->links.link[i].slack_ns =
				cn_knet_linkstate_slack(d->rail[0]->n_peers + 1);
		} else {
			r->path[i] = (struct cn_rdma_path){0};
			r->links.link[i] = (struct cn_knet_link){0};
		}
	}
	cn_knet_linkstate_choose(&r->links, &settings);
}

void cn_rdma_routes_rebuild(struct cn_rdma_dual *d)
{
	struct cn_transport *all = d->rail[0]; /* every node has link 0 */
	uint32_t n = 0;

	for (uint32_t i = 0; i < d->n_routes; i++) {
		if (cn_rdma_link_peer(all, d->route[i].node) != NULL) {
			d->route[n++] = d->route[i];
		}
	}
	d->n_routes = n;
	for (uint32_t i = 0; i < all->n_peers; i++) {
		struct cn_rdma_route *r = cn_rdma_routes_find(d, all->peer[i].node);

		if (r == NULL) {
			r = &d->route[d->n_routes++];
			*r = (struct cn_rdma_route){.node = all->peer[i].node};
		}
		attach_paths(d, r);
	}
	d->changed = true;
	cn_rdma_routes_review(d, cn_rdma_dual_now(d));
}

/* Probes. */

/** Late retries may fail a lossy link so often that rare probes would never show a gap. */
static bool is_probe_due(const struct cn_knet_link *state, uint16_t ping)
{
	return state->pongs != 0 &&
	       (!state->up || state->loss.penalty != 0 || ping % PINGS_A_PROBE == 0);
}

static void probe_loss(struct cn_transport *t, struct cn_rdma_path *p)
{
	struct cn_rdma_probe probe = {.purpose = CN_RDMA_PROBE_LOSS,
		.is_after_group = p->probing.is_after_group,
		.number = (uint16_t)(p->probing.sent + 1)};

	if (cn_rdma_probe_send(t, p->peer, probe)) {
		p->probing.sent = probe.number;
		p->probing.is_after_group = false;
	}
}

static void probe_group(struct cn_rdma_dual *d, uint32_t rail)
{
	struct cn_transport *t = d->rail[rail];

	if (t->up && t->group != NULL && t->port->multicast && t->all_probes &&
		cn_rdma_probe_send(
			t, NULL, (struct cn_rdma_probe){.purpose = CN_RDMA_PROBE_GROUP})) {
		for (struct cn_rdma_route *r = d->route; r < d->route + d->n_routes; r++) {
			r->path[rail].probing.is_after_group = true;
		}
		cn_rdma_tx_flush(t);
	}
}

/** Counts a gap in the numbered probes. The next pong accounts for lost probes as for lost
 * pings. */
static void count_gap(struct cn_knet_link *state, uint32_t n_lost)
{
	for (uint32_t i = 0; i < CN_MIN(n_lost, CN_KNET_LOSS_HISTORY); i++) {
		cn_knet_loss_on_ping(&state->loss);
	}
}

/** Checks whether the peer's multicast probe has arrived. On a link that loses unicast too, a
 * missing probe does not show that multicast fails. */
static void judge_group(struct cn_transport *t, struct cn_rdma_path *p, bool loses)
{
	bool missed = !p->peer->heard && !loses && t->group != NULL && t->port->multicast;

	p->peer->heard = false;
	p->probing.group_misses = missed ? p->probing.group_misses + 1 : 0;
	if (p->probing.group_misses >= GROUP_MISSES && !p->peer->unheard) {
		p->peer->unheard = true;
		t->rdma.unheard++;
		cn_rdma_tx_group(t);
	}
}

void cn_rdma_routes_take_probe(
	struct cn_transport *t, uint32_t node, const struct cn_rdma_probe *probe)
{
	struct cn_rdma_route *r = t->dual != NULL ? cn_rdma_routes_find(t->dual, node) : NULL;

	if (r == NULL) {
		return;
	}
	struct cn_rdma_path *p = &r->path[t->port->rail];
	struct cn_knet_link *state = &r->links.link[t->port->rail];
	int16_t ahead = (int16_t)(probe->number - p->probing.received);
	uint32_t n_lost = p->probing.has_received && ahead > 1 ? (uint32_t)ahead - 1 : 0;

	p->probing.received = probe->number;
	p->probing.has_received = true;
	if (n_lost != 0) {
		count_gap(state, n_lost);
		/* If the send queue is full, the peer only learns of the loss later. */
		if (cn_rdma_tx_word(t, p->peer->link, CN_RDMA_WORD_GAP | n_lost)) {
			cn_rdma_tx_flush(t);
		}
	}
	if (probe->is_after_group) {
		judge_group(t, p, n_lost != 0 || state->loss.penalty != 0);
	}
}

/* Pings. */

static void send_word(
	struct cn_transport *t, struct cn_rdma_link *l, uint32_t word, struct cn_link_counters *c)
{
	cn_rdma_auth_update_sessions(t); /* a standby link may send nothing else */
	if (cn_rdma_tx_word(t, l, word)) {
		c->tx_packets++;
		c->tx_bytes += sizeof word;
	} else {
		c->tx_errors++;
	}
	cn_rdma_tx_flush(t);
}

static void fail_path(struct cn_rdma_route *r, uint32_t rail)
{
	/* Pongs that the card still delivers must not shorten the hold-down. */
	memset(r->path[rail].sent_at, 0, sizeof r->path[rail].sent_at);
	cn_knet_linkstate_on_failure(&r->links, &settings, rail);
}

static void review_path(struct cn_transport *t, struct cn_rdma_route *r, cn_ns now)
{
	uint32_t rail = t->port->rail;
	struct cn_rdma_path *p = &r->path[rail];
	struct cn_knet_link *state = &r->links.link[rail];
	struct cn_rdma_link *l = t->up ? p->peer->link : NULL;
	uint32_t serial = l != NULL ? l->sq.serial : 0;

	if (serial != p->serial) {
		fail_path(r, rail);
		p->serial = serial;
		p->probing = (struct cn_rdma_probing){0};
		state->ping_at = now;
	}
	if (!state->avoided || state->pongs == 0 || state->loss.lossy) {
		p->avoided_at = 0;
	} else if (p->avoided_at == 0) {
		p->avoided_at = now;
	} else if (now >= p->avoided_at + AVOIDED_MAX) {
		fail_path(r, rail);
	}
	if (state->pongs == 0) {
		p->probing.has_received = false; /* an outage is no sign of a lossy link */
	}
	if (l == NULL || now < state->ping_at) {
		return;
	}
	cn_knet_linkstate_on_due(&r->links, &settings, rail, now);
	if (l->takes_pings) {
		p->sent_at[++p->number % CN_RDMA_PINGS] = now;
		if (l->takes_probes && is_probe_due(state, p->number)) {
			probe_loss(t, p);
		}
		send_word(t, l, CN_RDMA_WORD_PING | p->number, &p->pings);
	} else {
		/* A peer with one link does not know pings, and would end the connection. The path
		 * to it counts as answering while it is connected. */
		(void)cn_knet_linkstate_on_pong(&r->links, &settings, rail, now, now);
		state->n_samples = 0;
	}
}

static void take_pong(
	struct cn_rdma_dual *d, struct cn_rdma_route *r, uint32_t rail, uint16_t number)
{
	struct cn_rdma_path *p = &r->path[rail];
	cn_ns *sent_at = &p->sent_at[number % CN_RDMA_PINGS];

	if ((uint16_t)(p->number - number) < CN_RDMA_PINGS && *sent_at != 0) {
		(void)cn_knet_linkstate_on_pong(
			&r->links, &settings, rail, *sent_at, cn_rdma_dual_now(d));
		*sent_at = 0;
		d->review_at = 0;
	}
}

bool cn_rdma_routes_take_word(struct cn_transport *t, struct cn_rdma_link *l, uint32_t word)
{
	uint16_t number = word & CN_RDMA_WORD_VALUE;
	bool is_ping = word == (CN_RDMA_WORD_PING | number);
	bool is_gap = word == (CN_RDMA_WORD_GAP | number);

	if (t->dual == NULL || (!is_ping && !is_gap && word != (CN_RDMA_WORD_PONG | number))) {
		return false;
	}
	struct cn_rdma_route *r = cn_rdma_routes_find(t->dual, l->node);
	if (r == NULL || l->life != CN_RDMA_USED) {
		return true;
	}
	if (is_gap) {
		count_gap(&r->links.link[t->port->rail], number);
		return true;
	}
	struct cn_rdma_path *p = &r->path[t->port->rail];
	struct cn_link_counters *c = is_ping ? &p->pings : &p->pongs;

	c->rx_packets++;
	c->rx_bytes += sizeof word;
	if (is_ping) {
		send_word(t, l, CN_RDMA_WORD_PONG | number, &p->pongs);
		/* Our first ping may have come before the peer could answer. */
		cn_knet_linkstate_on_ping(&r->links, t->port->rail);
		t->dual->review_at = 0;
	} else {
		take_pong(t->dual, r, t->port->rail, number);
	}
	return true;
}

/* The choice. */

static void schedule_pings(struct cn_rdma_dual *d, const struct cn_rdma_route *r)
{
	for (uint32_t i = 0; i < CN_RDMA_RAILS; i++) {
		if (r->path[i].serial != 0) {
			d->review_at = cn_ns_min(d->review_at, r->links.link[i].ping_at);
		}
	}
}

void cn_rdma_routes_on_data(struct cn_rdma_dual *d, struct cn_rdma_route *r, cn_ns now)
{
	cn_knet_linkstate_on_data(&r->links, &settings, (uint32_t)__builtin_ctz(r->rails), now);
	schedule_pings(d, r);
}

static void follow_choice(struct cn_rdma_dual *d, struct cn_rdma_route *r, cn_ns now)
{
	const struct cn_knet_link *link = r->links.link;
	uint32_t added = r->rails != 0 ? r->links.chosen & ~r->rails : 0;
	uint32_t shown = r->links.chosen | (uint32_t)r->links.up << CN_RDMA_RAILS;

	r->rails = r->links.chosen;
	for (uint32_t i = 0; i < CN_RDMA_RAILS; i++) {
		const struct cn_knet_link *other = &link[1 - i];
		bool is_taken = (r->rails >> i & 1) != 0;

		shown = shown << 1 | link[i].loss.lossy;
		if (r->path[i].peer != NULL) {
			r->path[i].peer->standby = !is_taken;
		}
		if (is_taken && link[i].pongs != 0) {
			d->ordered_rails |= 1U << i;
		}
		if (added == 1U << i) {
			d->n_switches += added == r->rails && (other->avoided || !other->up);
			cn_rdma_dual_tx_repeat(d, i, r->node, other->proven_at);
			cn_rdma_routes_on_data(d, r, now);
		}
	}
	d->all_rails |= r->rails;
	d->changed |= shown != r->shown;
	r->shown = shown;
}

void cn_rdma_routes_review(struct cn_rdma_dual *d, cn_ns now)
{
	d->review_at = CN_NEVER;
	d->all_rails = 0;
	d->ordered_rails = 0;
	if (now >= d->probe_group_at) {
		d->probe_group_at = now + GROUP_INTERVAL;
		for (uint32_t i = 0; i < CN_RDMA_RAILS; i++) {
			probe_group(d, i);
		}
	}
	for (struct cn_rdma_route *r = d->route; r < d->route + d->n_routes; r++) {
		for (uint32_t i = 0; i < CN_RDMA_RAILS; i++) {
			if (r->path[i].peer != NULL) {
				review_path(d->rail[i], r, now);
			}
		}
		follow_choice(d, r, now);
		schedule_pings(d, r);
	}
}

/* The report. */

static void add_row(
	const struct cn_transport *t, const struct cn_rdma_route *r, struct cn_links_report *report)
{
	const struct cn_rdma_path *p = &r->path[t->port->rail];
	struct cn_link_status *row = &report->row[report->n++];

	cn_knet_linkstate_report(&r->links, t->port->rail, row);
	row->node = r->node;
	row->mtu = cn_rdma_mtu_of(t, p->peer);
	row->narrow = p->peer->narrow != 0;
	row->ip_mtu = row->mtu + (row->narrow ? cn_rdma_mtu_headers(t) : 0);
	row->traffic[CN_LINK_PING] = p->pings;
	row->traffic[CN_LINK_PONG] = p->pongs;
}

void cn_rdma_routes_publish(struct cn_rdma_dual *d)
{
	struct cn_links_report *report = &d->reports.buffer[d->reports.writing];

	report->stats.link_switches = d->n_switches;
	report->mtu = CN_MIN(d->rail[0]->datagram, d->rail[1]->datagram);
	report->n = 0;
	for (uint32_t k = 0; k < d->n_routes; k++) {
		const struct cn_rdma_route *r = &d->route[k];
		uint32_t used = (uint32_t)__builtin_ctz(r->rails);

		for (uint32_t i = 0; i < CN_RDMA_RAILS; i++) {
			if (r->path[i].peer != NULL) {
				add_row(d->rail[i], r, report);
			}
		}
		cn_rdma_auth_publish_peer(d->rail[used], k, r->path[used].peer);
	}
	cn_gcm_publish(d->rail[0]->keys->shared, d->n_routes, 0, CN_GCM_OFF);
	cn_link_reports_publish(&d->reports);
}
