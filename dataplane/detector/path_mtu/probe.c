/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Sends and answers probes, and keeps the limits that follow from the matrix; see probe.h. An
 * answer starts the next round at once, so a search takes some twenty round trips.
 */
#include "dataplane/detector/path_mtu/probe.h"

#include "dataplane/detector/detector_state.h"
#include "dataplane/detector/path_mtu/path_mtu.h"
#include "rings/base/scale.h"

/** A path is checked at most once in so many heartbeat intervals. */
#define CHECK_INTERVALS 10u
/** Periodic checks send about so much in one interval [bytes]. */
#define CHECK_BYTES 1500u
/** A round times out after so many round-trip times, and this much more. */
#define TIMEOUT_RTTS  4u
#define TIMEOUT_EXTRA CN_US(200)
/** Until the round-trip time is known, after this part of the interval. */
#define TIMEOUT_FIRST_PARTS 8u

static void send_packet(
	struct cn_detector *d, const struct cn_probe_packet *m, uint32_t len, uint32_t to)
{
	cn_path_wire_probe_encode(m, d->probes.bytes);
	d->send(d->env, d->probes.bytes, len, &to, 1);
}

static void send_round(struct cn_detector *d, struct cn_detector_node *node, cn_ns now)
{
	struct cn_probe_path *p = &node->probe;
	uint32_t to = p->multicast ? CN_TO_ALL : node->id;
	struct cn_probe_packet m = {.kind = CN_PACKET_PROBE,
		.nodeid = d->conf.me,
		.target = node->id,
		.search = p->search_id,
		.round = ++d->probes.round,
		.len = (uint16_t)p->search.len};

	send_packet(d, &m, p->search.len, to);
	m.kind = CN_PACKET_PROBE_ASK;
	send_packet(d, &m, CN_PROBE_LEN, to);
	p->round = m.round;
	p->sent_at = now;
	p->given_up_at = 0;
	d->probes.due_at = cn_ns_min(d->probes.due_at, now + p->timeout_ns);
	d->stats.probe_tx++;
}

static cn_ns first_timeout(const struct cn_detector *d, const struct cn_probe_path *p)
{
	cn_ns timeout = p->rtt_ns != 0 ? TIMEOUT_RTTS * p->rtt_ns
				       : d->conf.interval_ns / TIMEOUT_FIRST_PARTS;

	return cn_scale_factor(d->n) * (timeout + TIMEOUT_EXTRA);
}

/** Begins a search, unless one runs or the node's heartbeats are not heard. */
static void begin(struct cn_detector *d, struct cn_detector_node *node, cn_ns now)
{
	struct cn_probe_path *p = &node->probe;

	if (d->probes.longest == 0 || node->unicast_at == 0 || p->sent_at != 0 || d->left) {
		return;
	}
	cn_mtu_search_begin(&p->search, d->probes.longest);
	p->begun = true;
	/* The node may remember a search of the daemon that ran here before. */
	p->search_id = d->probes.round + (uint32_t)d->conf.incarnation;
	p->timeout_ns = first_timeout(d, p);
	send_round(d, node, now);
}

void cn_probe_init(struct cn_probes *all)
{
	all->ring_mtu = UINT32_MAX;
	all->any_mtu = UINT32_MAX;
	all->search_mtu = UINT32_MAX;
	all->due_at = CN_NEVER;
}

void cn_probe_update(struct cn_detector *d, cn_ns now)
{
	struct cn_probes *all = &d->probes;
	/* Over knet probes only time round trips, which a large cluster leaves to the periodic
	 * ones. */
	bool urgent = all->longest > CN_PATH_MTU_MIN || !cn_scale_is_large(d->n);

	all->ring_mtu = UINT32_MAX;
	all->any_mtu = UINT32_MAX;
	for (uint32_t i = 0; i < d->n; i++) {
		struct cn_detector_node *from = &d->node[i];
		struct cn_node_set narrow = *cn_relation_row(d, i, CN_FINDS_NARROW);

		if (urgent && !from->probe.begun) {
			begin(d, from, now);
		}
		/* Every member retransmits the frames of every other, so all rows count. */
		for (uint32_t k; cn_node_set_pop(&narrow, &k);) {
			uint32_t mtu = from->row[k].mtu;

			all->any_mtu = CN_MIN(all->any_mtu, mtu);
			if (cn_detector_in_ring(from) && cn_detector_in_ring(&d->node[k])) {
				all->ring_mtu = CN_MIN(all->ring_mtu, mtu);
			}
		}
	}
}

/** A path's turn is rare in a large cluster, where one late answer would mark it as slow for long.
 */
static void recheck_slow(struct cn_detector *d, cn_ns now)
{
	for (uint32_t i = d->node[d->me].head.beat % CHECK_INTERVALS; i < d->n;
		i += CHECK_INTERVALS) {
		if (d->node[d->me].row[i].rtt_us == CN_PATH_RTT_SLOW) {
			begin(d, &d->node[i], now);
			return;
		}
	}
}

void cn_probe_periodic(struct cn_detector *d, cn_ns now)
{
	struct cn_probes *all = &d->probes;
	uint32_t turns = CN_MAX(d->n, CHECK_INTERVALS);
	uint32_t idx;

	if (cn_scale_is_large(d->n)) {
		recheck_slow(d, now);
	}
	if (all->rest != 0) {
		all->rest--;
		return;
	}
	/* Counted from our own place, so that the nodes do not all probe the same one. */
	all->turn = (all->turn + 1) % turns;
	idx = (d->me + all->turn) % d->n;
	if (all->turn < d->n && idx != d->me) {
		begin(d, &d->node[idx], now);
		all->rest = cn_mtu_search_cost(&d->node[idx].probe.search) / CHECK_BYTES;
	}
}

void cn_probe_on_time(struct cn_detector *d, cn_ns now)
{
	d->probes.due_at = CN_NEVER;
	d->probes.search_mtu = UINT32_MAX;
	for (uint32_t i = 0; i < d->n; i++) {
		struct cn_probe_path *p = &d->node[i].probe;

		if (p->sent_at == 0) {
			continue;
		}
		if (now < p->sent_at + p->timeout_ns) {
			d->probes.due_at = cn_ns_min(d->probes.due_at, p->sent_at + p->timeout_ns);
		} else if (p->timeout_ns >= d->conf.interval_ns) {
			p->given_up_at = p->sent_at;
			p->sent_at = 0; /* the next check starts over */
			p->multicast &= p->search.mtu != 0;
		} else {
			p->timeout_ns *= 2;
			send_round(d, &d->node[i], now);
		}
		if (p->sent_at != 0) {
			d->probes.search_mtu =
				CN_MIN(d->probes.search_mtu, cn_mtu_search_so_far(&p->search));
		}
	}
}

static void measure_rtt(struct cn_detector *d, uint32_t idx, cn_ns sent_at, cn_ns now)
{
	struct cn_probe_path *p = &d->node[idx].probe;
	cn_ns rtt = CN_MAX(now, sent_at + 1) - sent_at;

	/* A long time is more often a busy node's than the path's, so it counts for a quarter. */
	p->rtt_ns = p->rtt_ns != 0 && rtt > p->rtt_ns ? p->rtt_ns + (rtt - p->rtt_ns) / 4 : rtt;
	d->node[d->me].row[idx].rtt_us =
		(uint16_t)cn_ns_min((p->rtt_ns + CN_US(1) - 1) / CN_US(1), CN_PATH_RTT_SLOW);
}

static void on_answer(struct cn_detector *d, uint32_t idx, uint32_t arrived, cn_ns now)
{
	struct cn_probe_path *p = &d->node[idx].probe;
	struct cn_path *cell = &d->node[d->me].row[idx];

	measure_rtt(d, idx, p->sent_at, now);
	d->stats.probe_missed += arrived < p->search.len;
	if (cn_mtu_search_next(&p->search, arrived)) {
		p->timeout_ns = first_timeout(d, p);
		send_round(d, &d->node[idx], now);
		return;
	}
	p->sent_at = 0;
	p->multicast &= p->search.mtu != 0;
	if (cell->mtu != p->search.mtu) {
		cell->mtu = (uint16_t)p->search.mtu;
		d->node[d->me].bits.valid = false;
		cn_probe_update(d, now);
	}
}

enum cn_verdict cn_probe_on_packet(
	struct cn_detector *d, const uint8_t *data, uint32_t len, cn_ns now)
{
	struct cn_probe_packet m;
	struct cn_probe_path *p;
	uint32_t idx;
	enum cn_verdict v = cn_path_wire_probe_decode(data, len, &m);

	if (v != CN_OK) {
		return v;
	}
	idx = cn_detector_index(d, m.nodeid);
	if (idx == d->n || idx == d->me || m.target != d->conf.me || d->left) {
		return idx != d->n ? CN_OK : CN_DROP_SOURCE;
	}
	p = &d->node[idx].probe;
	if (m.kind == CN_PACKET_PROBE) {
		p->their_len = m.search == p->their_search ? CN_MAX(p->their_len, m.len) : m.len;
		p->their_search = m.search;
	} else if (m.kind == CN_PACKET_PROBE_ASK) {
		struct cn_probe_packet answer = {.kind = CN_PACKET_PROBE_ANSWER,
			.nodeid = d->conf.me,
			.target = m.nodeid,
			.search = m.search,
			.round = m.round,
			.len = m.search == p->their_search ? p->their_len : 0};

		send_packet(d, &answer, CN_PROBE_LEN, m.nodeid);
	} else if (p->sent_at != 0 && m.search == p->search_id && m.round == p->round) {
		on_answer(d, idx, m.len, now);
		cn_probe_on_time(d, now); /* or the round's timeout would wake the owner */
	} else if (p->given_up_at != 0 && m.search == p->search_id && m.round == p->round) {
		measure_rtt(d, idx, p->given_up_at, now);
		p->given_up_at = 0;
	}
	return CN_OK;
}

void cn_path_mtu_longest(struct cn_detector *d, uint32_t longest)
{
	cn_assert(longest >= CN_PATH_MTU_MIN && longest <= CN_FRAME_MAX);
	d->probes.longest = longest;
}

uint32_t cn_path_mtu_limit(const struct cn_detector *d)
{
	return d->probes.ring_mtu;
}

uint32_t cn_path_mtu_split_above(const struct cn_detector *d, bool ring)
{
	return CN_MIN(ring ? d->probes.ring_mtu : d->probes.any_mtu, d->probes.search_mtu);
}

void cn_path_mtu_check(struct cn_detector *d, uint32_t node, cn_ns now)
{
	uint32_t idx = cn_detector_index(d, node);

	if (idx != d->n && d->node[idx].probe.sent_at == 0) {
		d->node[idx].probe.multicast = d->conf.multicast && d->node[idx].multicast_at != 0;
		begin(d, &d->node[idx], now);
	}
}
