/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What arrives at the failure detector: heartbeats, notices of a daemon's end, and Totem's packets.
 * Arrivals only change the matrix; cn_detector_on_time() chooses and sends once for a whole burst.
 */
#include "dataplane/detector/detector_state.h"
#include "dataplane/detector/heartbeat/ending.h"
#include "dataplane/detector/heartbeat/listen.h"

#include <string.h>

/** The flags of a heartbeat that the choice depends on. */
#define CHOICE_FLAGS                                                        \
	(CN_HEARTBEAT_AGREED | CN_HEARTBEAT_WITHDRAWN | CN_HEARTBEAT_HUNG | \
		CN_HEARTBEAT_TIE_BREAKER | CN_HEARTBEAT_CHOICE_WINS_TIE)

/** @return the index of another configured node; d->n if it is none. */
static uint32_t peer_index(const struct cn_detector *d, uint32_t id)
{
	uint32_t idx = cn_detector_index(d, id);

	return idx != d->me ? idx : d->n;
}

static void set_kind(struct cn_detector *d, uint32_t idx, enum cn_detector_kind kind)
{
	if (d->node[idx].kind != kind) {
		d->node[idx].kind = kind;
		d->proposal_untaken = true;
		cn_detector_schedule(d, CN_WORK_CHOOSE);
	}
}

/* Heartbeats. */

static bool head_matters(const struct cn_heartbeat_head *was, const struct cn_heartbeat_head *is)
{
	return ((was->flags ^ is->flags) & CHOICE_FLAGS) != 0 || was->votes != is->votes ||
	       was->choice_votes != is->choice_votes || was->choice_present != is->choice_present ||
	       !cn_ring_id_equal(&was->ring, &is->ring) || was->quorum_seq != is->quorum_seq ||
	       was->needed != is->needed || was->tentative != is->tentative ||
	       was->reports_quorum != is->reports_quorum || was->suspended != is->suspended ||
	       was->can_yield != is->can_yield || was->ring_claims != is->ring_claims ||
	       was->rival != is->rival || was->patience_ms != is->patience_ms ||
	       was->paused_ms != is->paused_ms ||
	       memcmp(was->digest, is->digest, CN_HEARTBEAT_LIST_DIGESTS * sizeof is->digest[0]) !=
		       0;
}

static bool path_matters(const struct cn_path *was, const struct cn_path *is)
{
	return ((was->flags ^ is->flags) & ~CN_PATH_OVERDUE) != 0 || was->mtu != is->mtu ||
	       cn_loss_class(was->loss_pct) != cn_loss_class(is->loss_pct);
}

/** @return true if the choice depends on something that has changed. */
static bool take_paths(struct cn_detector *d, struct cn_path *row, const struct cn_heartbeat *m)
{
	bool compact = (m->head.flags & CN_HEARTBEAT_COMPACT) != 0;
	bool matters = false;

	for (uint32_t i = 0, k = 0; i < d->n; i++) {
		struct cn_path path = {0};

		while (!compact && k < m->n && m->node[k] < d->node[i].id) {
			k++;
		}
		if (compact) {
			path = m->path[i];
			if (path.flags != 0 && path.rtt_us == 0 &&
				row[i].rtt_us != CN_PATH_RTT_SLOW) {
				path.rtt_us = row[i].rtt_us;
			}
		} else if (k < m->n && m->node[k] == d->node[i].id) {
			path = m->path[k];
		}
		matters = matters || path_matters(&row[i], &path);
		row[i] = path;
	}
	return matters;
}

/** Takes the newest heartbeat of a node into the matrix. */
static void take_row(struct cn_detector *d, uint32_t idx, const struct cn_heartbeat *m, cn_ns now)
{
	struct cn_detector_node *node = &d->node[idx];
	bool same = m->row_hash != 0 && m->row_hash == node->row_hash;
	bool changed = !same && take_paths(d, node->row, m);
	bool is_first = node->heartbeat_at == 0;

	if (changed || head_matters(&node->head, &m->head)) {
		cn_detector_schedule(d, CN_WORK_CHOOSE);
	}
	if (node->rival != CN_RIVAL_NONE) {
		cn_detector_schedule(d, CN_WORK_REFRESH); /* a rival is timed by its heartbeats */
	}
	node->bits.valid &= !changed;
	node->row_hash = m->row_hash;
	node->head = m->head;
	node->heartbeat_at = now;
	node->has_crashed = false;
	node->restarted_at = 0;
	if (is_first) {
		cn_rejoin_note(d, idx, now);
	}
	if (cn_detector_announces(d, idx, CN_HEARTBEAT_QUORATE)) {
		node->quorate_seq = m->head.ring.seq;
	}
	cn_lease_renew(d, idx, now);
	if (!cn_detector_announces(d, idx, CN_HEARTBEAT_MULTICAST)) {
		cn_listen_count(d, idx);
	}
}

/**
 * Reordered heartbeats are ignored, unless only lower numbers have kept arriving for two intervals:
 * then a corrupt one has run ahead. A silence is no such evidence. What arrives first after an
 * outage may have waited in a queue since the sender's start, and its empty row would end the ring.
 *
 * @return true if the heartbeat counts
 */
static bool check_order(
	struct cn_detector *d, uint32_t idx, const struct cn_heartbeat_head *h, cn_ns now)
{
	struct cn_detector_node *node = &d->node[idx];
	cn_ns limit = 2 * d->conf.interval_ns;

	if (node->head.incarnation == 0 || h->seq - node->head.seq < UINT32_MAX / 2) {
		return true;
	}
	if (node->behind_at <= node->heartbeat_at || now - node->behind_at > limit) {
		node->behind_since = now;
	}
	node->behind_at = now;
	return now - node->behind_since > limit;
}

static void note_arrival(
	struct cn_detector *d, uint32_t idx, const struct cn_heartbeat_head *h, cn_ns now)
{
	struct cn_detector_node *node = &d->node[idx];
	bool multicast = (h->flags & CN_HEARTBEAT_MULTICAST) != 0;
	cn_ns *heard_at = multicast ? &node->multicast_at : &node->unicast_at;

	if (*heard_at == 0) {
		cn_detector_schedule(d, CN_WORK_REFRESH);
	} else if (node->member && now > *heard_at + d->silence_ns / 2) {
		cn_listen_outage_ends(d, now);
	}
	*heard_at = CN_MAX(*heard_at, now);
}

/** A node with other settings may have a shorter timeout, so it is answered at its own pace. */
static bool wants_answer(const struct cn_detector *d, const struct cn_heartbeat_head *h)
{
	/* Until we have decided too, our heartbeats are repeated anyway. */
	bool lags = !cn_heartbeat_is_decided(h) && cn_detector_has_decided(d, d->me);

	return (lags && !cn_detector_is_paced(d)) || (h->flags & CN_HEARTBEAT_ASKS) != 0 ||
	       ((h->flags & CN_HEARTBEAT_PERIODIC) != 0 &&
		       cn_heartbeat_settings_differ(h, d->conf.digest));
}

/**
 * Nodes that send at the same moment wake each other once an interval, not n times. A large cluster
 * follows only the first node that it hears: its round can take half an interval, and the last
 * heartbeats of one would then start the next.
 *
 * @return true if a periodic heartbeat of this node makes ours due
 */
static bool sets_our_phase(const struct cn_detector *d, uint32_t idx, cn_ns now)
{
	uint32_t first = 0;

	if (!cn_scale_is_large(d->n)) {
		return d->periodic_at < now + d->conf.interval_ns / 2;
	}
	while (first != d->me && d->node[first].unicast_at == 0) {
		first++;
	}
	return idx == first && d->periodic_at < now + d->conf.interval_ns * 3 / 4;
}

/** @return true if the row is compact, and for another node list than ours. */
static bool is_unreadable(const struct cn_detector *d, const struct cn_heartbeat *m)
{
	return (m->head.flags & CN_HEARTBEAT_COMPACT) != 0 &&
	       (m->head.list_hash != d->node[d->me].head.list_hash || m->n != d->n);
}

static enum cn_verdict on_heartbeat(struct cn_detector *d, struct cn_heartbeat *m, cn_ns now)
{
	const struct cn_heartbeat_head *h = &m->head;
	uint32_t idx = peer_index(d, h->nodeid);
	struct cn_detector_node *node;

	if (idx == d->n) { /* our own multicast is looped back */
		return h->nodeid == d->conf.me ? CN_OK : CN_DROP_SOURCE;
	}
	node = &d->node[idx];
	/* A false notice of its end must not keep a node out for good. */
	if (h->incarnation == node->ended && now - node->lost_at < d->conf.short_patience_ns) {
		return CN_DROP_STALE;
	}
	if (is_unreadable(d, m)) {
		/* Our node list has changed. The sender learns that from our next heartbeat. */
		if (h->incarnation == node->head.incarnation &&
			cn_detector_says(d, idx, d->me, CN_PATH_UNICAST)) {
			return CN_DROP_STALE;
		}
		/* The sender has yet to hear us, and an empty row says that too. */
		m->head.flags &= (uint16_t)~CN_HEARTBEAT_COMPACT;
		m->n = 0;
		m->row_hash = 0;
	}
	d->stats.heartbeat_rx++;
	if (node->head.incarnation != 0 && node->head.incarnation != h->incarnation &&
		!cn_ending_replace(d, idx, m, now)) {
		node->awaits_answer = true;
		cn_detector_schedule(d, CN_WORK_NONE);
		return CN_OK;
	}
	if (node->head.incarnation == 0) {
		node->has_arrived = false;
	}
	if (check_order(d, idx, h, now)) {
		take_row(d, idx, m, now);
	}
	set_kind(d, idx, CN_KIND_WATCHED);
	note_arrival(d, idx, h, now);
	if (wants_answer(d, h)) {
		node->awaits_answer = true;
		cn_detector_schedule(d, CN_WORK_NONE);
	}
	if ((h->flags & CN_HEARTBEAT_PERIODIC) != 0 && sets_our_phase(d, idx, now)) {
		d->periodic_at = 0;
		cn_detector_schedule(d, CN_WORK_NONE);
	}
	return CN_OK;
}

/** The notice is repeated, and the daemon and its watcher may both send it. */
static enum cn_verdict on_ended(struct cn_detector *d, const struct cn_ended *m, cn_ns now)
{
	uint32_t idx = peer_index(d, m->nodeid);

	if (idx == d->n) {
		return CN_DROP_SOURCE;
	}
	if (m->incarnation == CN_ENDED_PROBE) {
		d->node[idx].n_watch_probes++;
	} else if (d->node[idx].head.incarnation != 0 &&
		   m->incarnation == d->node[idx].head.incarnation) {
		cn_ending_hear(d, idx, m->clean, now);
	}
	return CN_OK;
}

void cn_detector_count_drop(struct cn_detector *d, enum cn_verdict verdict)
{
	d->stats.dropped++;
	d->stats.drop_source += verdict == CN_DROP_SOURCE;
	d->stats.drop_stale += verdict == CN_DROP_STALE;
	d->stats.drop_malformed += verdict != CN_DROP_SOURCE && verdict != CN_DROP_STALE;
}

void cn_detector_on_packet(struct cn_detector *d, const uint8_t *data, uint32_t len, cn_ns now)
{
	uint8_t kind = cn_heartbeat_kind(data, len);
	struct cn_ended ended;
	enum cn_verdict v;

	if (kind >= CN_PACKET_PROBE) {
		v = cn_probe_on_packet(d, data, len, now);
	} else if (kind == CN_PACKET_ENDED) {
		v = cn_ended_decode(data, len, &ended);
		v = v == CN_OK ? on_ended(d, &ended, now) : v;
	} else {
		v = cn_heartbeat_decode(data, len, &d->packet);
		v = v == CN_OK ? on_heartbeat(d, &d->packet, now) : v;
	}
	if (v != CN_OK) {
		cn_detector_count_drop(d, v);
	}
}

/* The transport's facts, and Totem's packets. */

bool cn_detector_on_lost(struct cn_detector *d, uint32_t id, cn_ns now)
{
	uint32_t idx = peer_index(d, id);

	if (idx == d->n) {
		return false;
	}
	if (d->node[idx].head.incarnation != 0) {
		cn_ending_hear(d, idx, false, now);
		d->node[idx].ended = 0;
	}
	return d->node[idx].kind == CN_KIND_WATCHED && cn_detector_watches_all(d);
}

void cn_detector_on_traffic(struct cn_detector *d, uint32_t id, cn_ns now)
{
	uint32_t idx = peer_index(d, id);

	if (idx != d->n && d->node[idx].unicast_at != 0) {
		d->node[idx].unicast_at = CN_MAX(d->node[idx].unicast_at, now);
	}
}

static bool has_classic_member(const struct cn_detector *d)
{
	for (uint32_t i = 0; i < d->n; i++) {
		if (d->node[i].member && d->node[i].kind != CN_KIND_WATCHED) {
			return true;
		}
	}
	return false;
}

/* GATHER also waits for the nodes that other JOINs have named. If a hold-down kept their JOINs out,
 * the attempt would fail and hold further nodes down, so that two rings might never merge. */
void cn_detector_on_own_join(struct cn_detector *d, const uint32_t *nodes, uint32_t n)
{
	struct cn_node_set proposed = cn_detector_set_of(d, nodes, n);

	for (uint32_t i; d->ring == CN_RING_DOWN && cn_node_set_pop(&proposed, &i);) {
		d->node[i].tried |= d->node[i].kind == CN_KIND_CLASSIC && !d->node[i].member;
	}
}

/** A JOIN or MERGE DETECT of a daemon without heartbeats. @return false if it is to be dropped */
static bool on_classic_attempt(struct cn_detector *d, uint32_t idx, cn_ns now)
{
	struct cn_detector_node *node = &d->node[idx];

	/* Stale JOIN of the peer's previous daemon; a real one is retransmitted. */
	if (node->unicast_at != 0 && node->unicast_at + 2 * d->conf.interval_ns > now) {
		return false;
	}
	if (node->kind == CN_KIND_WATCHED) {
		node->head.incarnation = 0;
		cn_hold_down_ended(d, idx, true, now);
		cn_listen_forget(d, idx);
	}
	set_kind(d, idx, CN_KIND_CLASSIC);
	if (cn_detector_stays_alone(d)) {
		return false;
	}
	if (has_classic_member(d)) {
		return true; /* that member would try the node, and then wait for us */
	}
	if (!node->tried && now < cn_hold_down_until(d, idx)) {
		d->stats.kept_out++;
		return false;
	}
	node->tried = !node->member;
	return true;
}

bool cn_detector_on_membership(struct cn_detector *d, uint32_t id, bool marked, cn_ns now)
{
	uint32_t idx = peer_index(d, id);
	bool is_leave = id == 0;

	if (is_leave || id == d->conf.me) {
		return true;
	}
	if (idx == d->n) {
		/* A node with heartbeats that our list lacks is never chosen; it may be a member.
		 */
		return !marked || d->has_unconfigured_members;
	}
	if (marked) {
		set_kind(d, idx, CN_KIND_WATCHED);
		return true;
	}
	return on_classic_attempt(d, idx, now);
}

bool cn_detector_admits(struct cn_detector *d, uint32_t id, bool ordered)
{
	uint32_t idx = peer_index(d, id);
	bool admits = idx == d->n ? !ordered || d->has_unconfigured_members
				  : d->node[idx].member ||
					    (d->node[idx].kind == CN_KIND_CLASSIC && !ordered);

	admits &= id == d->conf.me || !cn_detector_stays_alone(d);
	d->stats.kept_out += !admits;
	return admits;
}
