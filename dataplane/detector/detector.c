/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Keeps the matrix: whom this node hears, and what the others' heartbeats say. Arrivals only change
 * it; cn_detector_on_time() chooses and sends once for a whole burst.
 */
#include "dataplane/detector/detector.h"

#include "dataplane/detector/detector_state.h"
#include "rings/base/assert.h"
#include "rings/base/frame.h"
#include "rings/base/mutant.h"

#include <string.h>

/** Least time between two heartbeats, for each node: a change makes n nodes send to n. */
#define GAP_PER_NODE CN_US(250)
/** Until the choice is agreed, heartbeats are so many times as frequent. */
#define HURRY 8u
/** A long pause is told for so many token timeouts. */
#define PAUSE_TOLD_TOKENS 100u

uint32_t cn_detector_index(const struct cn_detector *d, uint32_t id)
{
	uint32_t lo = 0;
	uint32_t hi = d->n;

	while (lo < hi) {
		uint32_t mid = (lo + hi) / 2;

		if (d->node[mid].id < id) {
			lo = mid + 1;
		} else {
			hi = mid;
		}
	}
	return lo < d->n && d->node[lo].id == id ? lo : d->n;
}

/** @return another configured node, or NULL. */
static struct cn_detector_node *peer_of(struct cn_detector *d, uint32_t id)
{
	uint32_t idx = cn_detector_index(d, id);

	return idx != d->n && idx != d->me ? &d->node[idx] : NULL;
}

/** Something has changed that the choice depends on. */
static void touch(struct cn_detector *d)
{
	d->dirty = true;
	d->due_at = 0;
}

size_t cn_detector_size(void)
{
	return sizeof(struct cn_detector);
}

struct cn_detector *cn_detector_init(
	void *mem, const struct cn_detector_conf *conf, cn_detector_send_fn send, void *env)
{
	struct cn_detector *d = mem;

	cn_assert(conf->me != 0 && conf->incarnation != 0);
	d->conf = *conf;
	d->send = send;
	d->env = env;
	d->n = 1;
	cn_probe_init(&d->probes);
	d->node[0].id = conf->me;
	d->node[0].kind = CN_KIND_WATCHED;
	d->node[0].member = true;
	d->node[0].agreed = true;
	d->node[0].chosen = true;
	d->node[0].head.nodeid = conf->me;
	d->node[0].head.incarnation = conf->incarnation;
	cn_detector_reconf(d, conf);
	return d;
}

void cn_detector_reconf(struct cn_detector *d, const struct cn_detector_conf *conf)
{
	struct cn_heartbeat_head *head = &d->node[d->me].head;

	cn_assert(conf->me == d->conf.me && conf->incarnation == d->conf.incarnation);
	cn_assert(conf->interval_ns != 0 && conf->silence_ns > conf->interval_ns);
	/* Other nodes may still send at the old interval. */
	for (uint32_t i = 0; i < d->n && conf->silence_ns < d->conf.silence_ns; i++) {
		struct cn_detector_node *node = &d->node[i];

		node->unicast_at +=
			node->unicast_at != 0 ? d->conf.silence_ns - conf->silence_ns : 0;
		node->multicast_at +=
			node->multicast_at != 0 ? d->conf.silence_ns - conf->silence_ns : 0;
	}
	d->conf = *conf;
	head->votes = conf->votes;
	head->config_version = conf->config_version;
	memcpy(head->digest, conf->digest, sizeof head->digest);
	d->periodic_at = 0;
	touch(d);
}

/* The list of nodes. A node is a row and a column of the matrix. */

static void insert_node(struct cn_detector *d, uint32_t id)
{
	uint32_t at = 0;

	while (at < d->n && d->node[at].id < id) {
		at++;
	}
	memmove(&d->node[at + 1], &d->node[at], (d->n - at) * sizeof d->node[0]);
	memset(&d->node[at], 0, sizeof d->node[0]);
	d->node[at].id = id;
	for (uint32_t i = 0; i <= d->n; i++) {
		struct cn_path *row = d->node[i].row;

		memmove(&row[at + 1], &row[at], (d->n - at) * sizeof row[0]);
		row[at] = (struct cn_path){0};
	}
	d->n++;
}

static void remove_node(struct cn_detector *d, uint32_t at)
{
	d->strangers |= d->node[at].member;
	d->n--;
	memmove(&d->node[at], &d->node[at + 1], (d->n - at) * sizeof d->node[0]);
	for (uint32_t i = 0; i < d->n; i++) {
		struct cn_path *row = d->node[i].row;

		memmove(&row[at], &row[at + 1], (d->n - at) * sizeof row[0]);
	}
}

void cn_detector_nodes(struct cn_detector *d, const uint32_t *nodes, uint32_t n)
{
	for (uint32_t at = d->n; at-- != 0;) {
		bool stays = d->node[at].id == d->conf.me;

		for (uint32_t i = 0; i < n; i++) {
			stays |= nodes[i] == d->node[at].id;
		}
		if (!stays) {
			remove_node(d, at);
		}
	}
	for (uint32_t i = 0; i < n; i++) {
		if (cn_detector_index(d, nodes[i]) == d->n) {
			cn_assert(d->n < CN_NODES_MAX && nodes[i] != 0);
			insert_node(d, nodes[i]);
		}
	}
	d->me = cn_detector_index(d, d->conf.me);
	d->unproposed = true;
	d->periodic_at = 0;
	touch(d);
}

/* The ring. */

void cn_detector_ring(
	struct cn_detector *d, struct cn_ring_id id, const uint32_t *members, uint32_t n, cn_ns now)
{
	/* A majority waits for long enough to see whether the node is about to fall silent. */
	cn_ns retry = 2 * n > d->n ? d->conf.token_ns : d->conf.interval_ns;
	uint32_t known = 0;

	cn_choose_forgive(d, members, n);
	for (uint32_t i = 0, k = 0; i < d->n; i++) {
		struct cn_detector_node *node = &d->node[i];

		while (k < n && members[k] < node->id) {
			k++;
		}
		node->member = k < n && members[k] == node->id;
		known += node->member;
		if (node->tried && !node->member) {
			cn_choose_penalize(d, node, CN_PENALTY_ATTEMPT, now);
			node->held_until = node->kind == CN_KIND_WATCHED ? now + retry : 0;
		}
		node->tried = false;
		if (node->member && node->head.incarnation != 0) {
			node->end = CN_END_NONE;
		}
	}
	d->strangers = known != n;
	d->broken = false;
	d->ends_ring = false;
	d->node[d->me].head.ring = id;
	touch(d);
}

void cn_detector_ring_down(struct cn_detector *d)
{
	for (uint32_t i = 0; i < d->n; i++) {
		d->node[i].tried |= d->node[i].chosen;
	}
}

void cn_detector_quorate(struct cn_detector *d, bool quorate)
{
	d->quorate = quorate;
	touch(d);
}

void cn_detector_stalled(struct cn_detector *d, uint32_t percent)
{
	d->stall_flags = (uint16_t)(percent / 10 << CN_HEARTBEAT_STALL_SHIFT);
}

bool cn_detector_propose(struct cn_detector *d, struct cn_proposal *ret)
{
	if (!d->unproposed) {
		return false;
	}
	ret->n_chosen = 0;
	ret->n_watched = 0;
	for (uint32_t i = 0; i < d->n; i++) {
		if (d->node[i].chosen) {
			ret->chosen[ret->n_chosen++] = d->node[i].id;
		}
		if (d->node[i].kind == CN_KIND_WATCHED) {
			ret->watched[ret->n_watched++] = d->node[i].id;
		}
	}
	d->unproposed = false;
	return true;
}

bool cn_detector_ends_ring(const struct cn_detector *d)
{
	return d->ends_ring && !d->unproposed && !d->dirty && !d->left;
}

/* What arrives. */

static void set_kind(
	struct cn_detector *d, struct cn_detector_node *node, enum cn_detector_kind kind)
{
	if (node->kind != kind) {
		node->kind = kind;
		d->unproposed = true;
		touch(d);
	}
}

/** What the node has said no longer counts. */
static void forget(struct cn_detector *d, struct cn_detector_node *node)
{
	memset(node->row, 0, d->n * sizeof node->row[0]);
	node->head.flags = 0;
	node->probe = (struct cn_probe_path){0};
	d->node[d->me].row[node - d->node].rtt_us = 0;
	d->node[d->me].row[node - d->node].mtu = 0;
	node->unicast_at = 0;
	node->multicast_at = 0;
	touch(d);
}

/** The incarnation that we knew has ended. Its packets may still be under way. */
static void end_incarnation(
	struct cn_detector *d, struct cn_detector_node *node, bool clean, cn_ns now)
{
	if (clean) {
		node->penalty = 0; /* so an operator can end a hold-down by restarting the daemon */
	} else if (node->member) {
		cn_choose_penalize(d, node, CN_PENALTY_RESTART, now);
	}
	d->broken |= node->member;
	d->stats.ended++;
	node->ended = node->head.incarnation;
	node->ended_at = now;
	node->end = clean ? CN_END_STOPPED : CN_END_DIED;
	node->head.incarnation = 0;
	node->heard_since = 0;
	node->tried = false;
	forget(d, node);
}

static bool same_nodes(const struct cn_heartbeat_head *a, const struct cn_heartbeat_head *b)
{
	return memcmp(a->digest, b->digest, CN_HEARTBEAT_LIST_DIGESTS * sizeof a->digest[0]) == 0;
}

/** A node with other settings may have a shorter timeout, so it is answered at its own pace. */
static bool wants_answer(const struct cn_detector *d, const struct cn_heartbeat_head *h)
{
	const uint32_t first = CN_HEARTBEAT_LIST_DIGESTS;

	return (h->flags & CN_HEARTBEAT_AGREED) == 0 ||
	       ((h->flags & CN_HEARTBEAT_PERIODIC) != 0 &&
		       memcmp(&h->digest[first], &d->conf.digest[first],
			       (CN_HEARTBEAT_DIGESTS - first) * sizeof h->digest[0]) != 0);
}

/** Takes the newest heartbeat of a node into the matrix. */
static void take_row(
	struct cn_detector *d, struct cn_detector_node *node, const struct cn_heartbeat *m)
{
	const struct cn_heartbeat_head *was = &node->head;
	bool news = ((was->flags ^ m->head.flags) & CN_HEARTBEAT_AGREED) != 0 ||
		    was->votes != m->head.votes || was->choice_votes != m->head.choice_votes ||
		    was->choice_present != m->head.choice_present ||
		    !cn_ring_id_equal(&was->ring, &m->head.ring) || !same_nodes(was, &m->head);

	for (uint32_t i = 0, k = 0; i < d->n; i++) {
		struct cn_path path = {0};

		while (k < m->n && m->node[k] < d->node[i].id) {
			k++;
		}
		if (k < m->n && m->node[k] == d->node[i].id) {
			path = m->path[k];
		}
		news |= path.flags != node->row[i].flags || path.mtu != node->row[i].mtu;
		node->row[i] = path;
	}
	node->head = m->head;
	if (news) {
		touch(d);
	}
}

static bool on_heartbeat(struct cn_detector *d, const struct cn_heartbeat *m, cn_ns now)
{
	struct cn_detector_node *node = peer_of(d, m->head.nodeid);
	cn_ns *heard_at;

	/* A false notice must not keep a node out for good. */
	if (node == NULL ||
		(m->head.incarnation == node->ended && now - node->ended_at < d->conf.silence_ns)) {
		return m->head.nodeid == d->conf.me; /* our own multicast, looped back */
	}
	d->stats.heartbeat_rx++;
	if (node->head.incarnation != 0 && node->head.incarnation != m->head.incarnation) {
		end_incarnation(d, node, false, now);
	}
	/* An overtaken heartbeat is outdated, unless the newer number was false and nothing
	 * follows. */
	if (node->head.incarnation == 0 || m->head.seq - node->head.seq < UINT32_MAX / 2 ||
		now - node->row_at > 2 * d->conf.interval_ns) {
		take_row(d, node, m);
		node->row_at = now;
	}
	set_kind(d, node, CN_KIND_WATCHED);
	/* Two rings that both have quorum (`two_node`) must not keep each other waiting. */
	if (d->quorate && (node->head.flags & CN_HEARTBEAT_QUORATE) != 0 && !node->member &&
		(node->row[d->me].flags & CN_PATH_CHOSEN) == 0 && node->penalty != 0) {
		node->penalty = 0;
		touch(d);
	}
	heard_at = (m->head.flags & CN_HEARTBEAT_MULTICAST) != 0 ? &node->multicast_at
								 : &node->unicast_at;
	if (*heard_at == 0) {
		touch(d);
	}
	*heard_at = CN_MAX(*heard_at, now);
	if (wants_answer(d, &m->head)) {
		node->asks = true;
		d->due_at = 0;
	}
	/* Nodes that send at the same moment wake each other once an interval, not n times. */
	if ((m->head.flags & CN_HEARTBEAT_PERIODIC) != 0 &&
		d->periodic_at < now + d->conf.interval_ns / 2) {
		d->periodic_at = 0;
		d->due_at = 0;
	}
	return true;
}

static bool on_ended(struct cn_detector *d, const struct cn_ended *m, cn_ns now)
{
	struct cn_detector_node *node = peer_of(d, m->nodeid);

	if (node != NULL && node->head.incarnation != 0 &&
		(m->incarnation == node->head.incarnation || CN_MUTANT(any_incarnation))) {
		end_incarnation(d, node, m->clean, now);
	}
	return node != NULL; /* it is repeated, and the daemon and its watcher may both send it */
}

void cn_detector_on_packet(struct cn_detector *d, const uint8_t *data, uint32_t len, cn_ns now)
{
	uint8_t kind = cn_heartbeat_kind(data, len);
	struct cn_ended ended;
	bool taken;

	if (kind >= CN_PACKET_PROBE) {
		taken = cn_probe_on_packet(d, data, len, now);
	} else if (kind == CN_PACKET_ENDED) {
		taken = cn_ended_decode(data, len, &ended) == CN_OK && on_ended(d, &ended, now);
	} else {
		taken = cn_heartbeat_decode(data, len, &d->packet) == CN_OK &&
			on_heartbeat(d, &d->packet, now);
	}
	d->stats.dropped += !taken;
}

bool cn_detector_on_lost(struct cn_detector *d, uint32_t id, cn_ns now)
{
	struct cn_detector_node *node = peer_of(d, id);
	bool all_watched = node != NULL && node->kind == CN_KIND_WATCHED && !d->strangers;

	if (node != NULL && node->head.incarnation != 0) {
		end_incarnation(d, node, false, now);
		node->ended = 0;
	}
	for (uint32_t i = 0; i < d->n; i++) {
		all_watched &= !d->node[i].member || d->node[i].kind == CN_KIND_WATCHED;
	}
	return all_watched;
}

void cn_detector_on_traffic(struct cn_detector *d, uint32_t id, cn_ns now)
{
	struct cn_detector_node *node = peer_of(d, id);

	if (node != NULL && node->unicast_at != 0) {
		node->unicast_at = CN_MAX(node->unicast_at, now);
	}
}

bool cn_detector_on_membership(struct cn_detector *d, uint32_t id, bool marked, cn_ns now)
{
	struct cn_detector_node *node = peer_of(d, id);

	if (node ==
		NULL) { /* a node with heartbeats that we do not listen to can never be chosen */
		return !marked || id == 0 || id == d->conf.me || d->strangers;
	}
	if (marked) {
		set_kind(d, node, CN_KIND_WATCHED);
		return true;
	}
	if (node->unicast_at != 0 && node->unicast_at + 2 * d->conf.interval_ns > now) {
		return false; /* from the daemon that it ran before, or else it is repeated */
	}
	if (node->kind == CN_KIND_WATCHED) {
		node->head.incarnation = 0;
		node->heard_since = 0;
		node->penalty = 0;
		forget(d, node);
	}
	set_kind(d, node, CN_KIND_CLASSIC);
	for (uint32_t i = 0; i < d->n; i++) {
		if (d->node[i].member && d->node[i].kind != CN_KIND_WATCHED) {
			return true; /* that member would try it, and then wait for us */
		}
	}
	if (now < cn_choose_held_until(d, node, 0)) {
		d->stats.kept_out++;
		return false;
	}
	node->tried = !node->member;
	return true;
}

bool cn_detector_admits(struct cn_detector *d, uint32_t id, bool ordered)
{
	const struct cn_detector_node *node = peer_of(d, id);
	bool admits = node == NULL ? !ordered || d->strangers
				   : node->member || (node->kind == CN_KIND_CLASSIC && !ordered);

	d->stats.kept_out += !admits;
	return admits;
}

/* By time. */

bool cn_detector_wake(struct cn_detector *d, cn_ns now)
{
	cn_ns from = CN_MAX(d->awake_at, cn_ns_min(d->due_at, d->periodic_at));
	bool first = d->awake_at == 0;
	cn_ns lost = now > from ? now - from : 0;

	d->awake_at = now;
	if (first || CN_MUTANT(pause_counts) || lost < d->conf.interval_ns / 4) {
		return false;
	}
	/* Others are not suspected for a time in which we could not have heard them. */
	for (uint32_t i = 0; i < d->n; i++) {
		d->node[i].unicast_at += d->node[i].unicast_at != 0 ? lost : 0;
		d->node[i].multicast_at += d->node[i].multicast_at != 0 ? lost : 0;
	}
	if (lost <= d->conf.token_ns) {
		return false;
	}
	d->node[d->me].head.paused_ms = (uint32_t)cn_ns_min(lost / CN_MS(1) + 1, UINT32_MAX);
	d->paused_at = now;
	d->broken = true;
	touch(d);
	return true;
}

/** @return the earliest time at which a node was last heard in some way, or with `by` the latest up
 * to that. */
static cn_ns last_heard(const struct cn_detector *d, cn_ns by)
{
	cn_ns found = by == 0 ? CN_NEVER : 0;

	for (uint32_t i = 0; i < 2 * d->n; i++) {
		cn_ns at = i % 2 == 0 ? d->node[i / 2].unicast_at : d->node[i / 2].multicast_at;

		if (at != 0 && (by == 0 ? at < found : at <= by && at > found)) {
			found = at;
		}
	}
	return found;
}

/**
 * Nodes that fell silent within one interval are given up together. Otherwise a node that hears
 * nobody would first blame one of them, and the others might agree on a ring without that one.
 *
 * @return the time up to which what was last heard then is silent now; sets d->expires_at
 */
static cn_ns silent_since(struct cn_detector *d, cn_ns now)
{
	cn_ns silence = CN_MUTANT(silence_halved) ? d->conf.silence_ns / 2 : d->conf.silence_ns;
	cn_ns last = last_heard(d, 0);

	if (last != CN_NEVER && now >= last + silence) {
		last = last_heard(d, last + d->conf.interval_ns + d->conf.interval_ns / HURRY);
	}
	d->expires_at = last != CN_NEVER ? last + silence : CN_NEVER;
	return now >= d->expires_at ? last : 0;
}

/** Forgets a way of hearing a node once it is silent. @return true if it is still heard */
static bool is_current(cn_ns *heard_at, cn_ns silent)
{
	*heard_at = *heard_at > silent ? *heard_at : 0;
	return *heard_at != 0;
}

/** Updates what our row says of hearing this node. */
static void listen_to(struct cn_detector *d, uint32_t idx, cn_ns silent, cn_ns now)
{
	struct cn_detector_node *node = &d->node[idx];
	struct cn_path *path = &d->node[d->me].row[idx];
	bool known = node->unicast_at != 0 || node->multicast_at != 0;
	bool unicast = is_current(&node->unicast_at, silent);
	bool multicast = is_current(&node->multicast_at, silent);
	bool heard = unicast && (multicast || !d->conf.multicast);
	uint8_t flags =
		(uint8_t)((path->flags & ~(CN_PATH_UNICAST | CN_PATH_HEARD | CN_PATH_OTHER_NODES)) |
			  (unicast ? CN_PATH_UNICAST : 0) | (heard ? CN_PATH_HEARD : 0));

	if (unicast && !same_nodes(&node->head, &d->node[d->me].head)) {
		flags |= CN_PATH_OTHER_NODES;
	}
	if (known && !unicast && !multicast) {
		forget(d, node);
	}
	if (!heard && node->heard_since != 0) {
		cn_choose_penalize(d, node, CN_PENALTY_SILENCE, now);
		d->stats.silent++;
		d->periodic_at = 0; /* to all: that node may still hear us */
	}
	node->heard_since = !heard ? 0 : node->heard_since != 0 ? node->heard_since : now;
	d->changed |= flags != path->flags;
	path->flags = flags;
}

static uint32_t encode(struct cn_detector *d, uint16_t flags)
{
	const struct cn_detector_node *me = &d->node[d->me];
	struct cn_heartbeat *m = &d->packet;

	m->head = me->head;
	m->head.flags |= flags | d->stall_flags;
	m->head.flags |= d->quorate && !d->broken && !d->ends_ring ? CN_HEARTBEAT_QUORATE : 0;
	m->n = 0;
	for (uint32_t i = 0; i < d->n; i++) {
		if (me->row[i].flags != 0 && i != d->me) {
			m->node[m->n] = d->node[i].id;
			m->path[m->n++] = me->row[i];
		}
	}
	return cn_heartbeat_encode(m, d->bytes);
}

/**
 * Sends a heartbeat: a periodic one to all, any other to those that listen and need it. A kernel
 * holds packets for a host that is off, so more would fill the send buffer.
 */
static void beat(struct cn_detector *d, bool periodic, bool to_all, cn_ns now)
{
	static const uint32_t group = CN_TO_ALL;
	struct cn_heartbeat_head *head = &d->node[d->me].head;
	uint16_t flags = periodic ? CN_HEARTBEAT_PERIODIC : 0;
	uint32_t n = 0;

	for (uint32_t i = 0; i < d->n; i++) {
		struct cn_detector_node *node = &d->node[i];
		bool listens = node->unicast_at != 0 || node->multicast_at != 0;

		if (i != d->me && (periodic || (listens && (to_all || node->asks)))) {
			d->to[n++] = node->id;
		}
		node->asks = false;
	}
	if (now - d->paused_at > PAUSE_TOLD_TOKENS * d->conf.token_ns) {
		head->paused_ms = 0;
	}
	head->seq++;
	d->sent_at = now;
	d->changed = false;
	if (n == 0) {
		return;
	}
	d->send(d->env, d->bytes, encode(d, flags), d->to, n);
	if (d->conf.multicast) {
		d->send(d->env, d->bytes, encode(d, flags | CN_HEARTBEAT_MULTICAST), &group, 1);
	}
	d->stats.heartbeat_tx += n + d->conf.multicast;
}

/** @return when a heartbeat is due before the periodic one; CN_NEVER: none is */
static cn_ns next_extra(const struct cn_detector *d, bool agreed)
{
	cn_ns hurried = d->conf.interval_ns / HURRY;
	bool soon = d->changed;

	for (uint32_t i = 0; i < d->n && agreed; i++) {
		soon |= d->node[i].asks;
	}
	if (soon) {
		return d->sent_at + cn_ns_min(d->n * GAP_PER_NODE, hurried);
	}
	return agreed ? CN_NEVER : d->sent_at + hurried;
}

static void check_multicast(struct cn_detector *d)
{
	d->misses_multicast = false;
	for (uint32_t i = 0; i < d->n; i++) {
		const struct cn_detector_node *node = &d->node[i];

		d->misses_multicast |=
			node->multicast_at != 0 &&
			node->unicast_at > node->multicast_at + 2 * d->conf.interval_ns;
	}
}

bool cn_detector_misses_multicast(const struct cn_detector *d)
{
	return d->misses_multicast;
}

void cn_detector_on_time(struct cn_detector *d, cn_ns now)
{
	bool agreed;

	if (d->left) {
		return;
	}
	if (d->dirty || now >= d->expires_at) {
		cn_ns silent = silent_since(d, now);

		for (uint32_t i = 0; i < d->n; i++) {
			listen_to(d, i, silent, now);
		}
		cn_choose(d, now);
		cn_probe_update(d, now);
		d->dirty = false;
	}
	if (now >= d->probes.due_at) {
		cn_probe_on_time(d, now);
	}
	agreed = (d->node[d->me].head.flags & CN_HEARTBEAT_AGREED) != 0;
	if (now >= d->periodic_at) {
		cn_probe_periodic(d, now); /* first, or the heartbeats would add to its time */
		beat(d, true, true, now);
		check_multicast(d);
		d->periodic_at = now + d->conf.interval_ns;
	} else if (now >= next_extra(d, agreed)) {
		beat(d, false, d->changed || !agreed, now);
	}
	d->due_at = cn_ns_min(cn_ns_min(d->periodic_at, d->expires_at), next_extra(d, agreed));
}

cn_ns cn_detector_deadline(const struct cn_detector *d)
{
	return d->left ? CN_NEVER : cn_ns_min(d->due_at, d->probes.due_at);
}

void cn_detector_leave(struct cn_detector *d)
{
	struct cn_ended m = {
		.nodeid = d->conf.me, .incarnation = d->conf.incarnation, .clean = true};
	uint32_t n = 0;

	for (uint32_t i = 0; i < d->n; i++) {
		if (i != d->me && d->node[i].kind == CN_KIND_WATCHED) {
			d->to[n++] = d->node[i].id;
		}
	}
	cn_ended_encode(&m, d->bytes);
	d->send(d->env, d->bytes, CN_ENDED_LEN, d->to, n);
	d->left = true;
}

const struct cn_detector_stats *cn_detector_stats(const struct cn_detector *d)
{
	return &d->stats;
}
