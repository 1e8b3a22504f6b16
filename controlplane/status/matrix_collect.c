/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Finds the lasting faults in the detector's matrix; see matrix_collect.h. Nodes are indexes into
 * the snapshot, which are also those into the status.
 */
#include "controlplane/status/matrix_collect.h"

#include "controlplane/config/conf_digest.h"
#include "controlplane/status/matrix_quality.h"
#include "controlplane/status/matrix_query.h"
#include "rings/base/ids.h"

#include <stdio.h>
#include <string.h>

/** Bytes of the IP and UDP headers. */
#define HEADERS_IPV4 28u
#define HEADERS_IPV6 48u
/** Bytes that RoCE adds to those in a datagram, with its checksum. */
#define HEADERS_ROCE 28u

/** A member is reported as silent after five of the longest heartbeat intervals. */
#define SILENT_AFTER CN_MS(1500)

#define GROUP(name) (1u << CN_CONF_GROUP_##name)
/** Nodes that differ in these may not even send to each other. */
#define NODE_LIST (GROUP(NODES) | GROUP(ADDRESSES))

_Static_assert(CN_CONF_GROUP_N == CN_HEARTBEAT_DIGESTS && CN_CONF_GROUP_N == CN_STATUS_GROUPS,
	"each group has a digest and a name");
_Static_assert(NODE_LIST == (1u << CN_HEARTBEAT_LIST_DIGESTS) - 1, "the detector compares these");

/** @return the groups in which the last heartbeats of two nodes differ; 0 if one has sent none */
static uint32_t differences(const struct cn_snapshot *snap, uint32_t a, uint32_t b)
{
	const struct cn_heartbeat_head *x = &snap->node[a].head;
	const struct cn_heartbeat_head *y = &snap->node[b].head;
	uint32_t groups = 0;

	for (uint32_t i = 0; i < CN_CONF_GROUP_N && x->nodeid != 0 && y->nodeid != 0; i++) {
		groups |= (uint32_t)(x->digest[i] != y->digest[i]) << i;
	}
	/* Other nodes have other addresses and names, which is not worth saying. */
	return (groups & GROUP(NODES)) != 0 ? groups & ~(GROUP(ADDRESSES) | GROUP(NAMES_VOTES))
					    : groups;
}

/** @return a node that shows that this one runs: itself, or one that hears it; snap->n: none */
static uint32_t find_witness(const struct cn_snapshot *snap, uint32_t idx)
{
	const struct cn_snapshot_node *node = &snap->node[idx];
	uint8_t proof = CN_PATH_UNICAST;

	if (node->state == CN_NODE_HEARD) {
		return node->fresh ? idx : snap->n;
	}
	if (node->state == CN_NODE_CLASSIC) {
		return snap->n;
	}
	/* Those that have missed the notice of its end wait for silence; another list is news. */
	if (node->state == CN_NODE_ENDED && snap->at < node->lost_at + snap->silence_ns) {
		proof = CN_PATH_OTHER_NODES;
	}
	for (uint32_t i = 0; i < snap->n; i++) {
		/* One with longer timeouts claims to hear a dead node for longer. */
		if (i != snap->me && snap->node[i].fresh &&
			(cn_snapshot_path(snap, i, idx)->flags & proof) != 0 &&
			(differences(snap, i, snap->me) & (GROUP(TOKEN) | GROUP(TIMERS))) == 0) {
			return i;
		}
	}
	return snap->n;
}

/** @return the groups in which a node is known to differ from the sender, who has a witness */
static uint32_t differences_by(
	const struct cn_snapshot *snap, uint32_t idx, uint32_t sender, uint32_t witness)
{
	if (witness == sender) {
		return differences(snap, idx, sender);
	}
	return (cn_snapshot_path(snap, witness, sender)->flags & CN_PATH_OTHER_NODES) != 0
		       ? GROUP(NODES)
		       : differences(snap, idx, witness) & NODE_LIST;
}

/** @return what is wrong with a path at this moment, but for its MTU */
static enum cn_status_fault fault_of(
	const struct cn_snapshot *snap, uint32_t receiver, uint32_t sender, uint32_t witness)
{
	uint8_t flags = cn_snapshot_path(snap, receiver, sender)->flags;
	uint32_t differs;

	if (receiver == sender || witness == snap->n || !snap->node[receiver].fresh ||
		(flags & CN_PATH_HEARD) != 0) {
		return CN_STATUS_FAULT_NONE;
	}
	differs = differences_by(snap, receiver, sender, witness);
	if ((flags & CN_PATH_UNICAST) != 0) {
		return (differs & GROUP(TRANSPORT)) != 0 ? CN_STATUS_FAULT_NONE
							 : CN_STATUS_FAULT_MULTICAST;
	}
	return (differs & NODE_LIST) != 0 ? CN_STATUS_FAULT_NONE : CN_STATUS_FAULT_UNHEARD;
}

/** Updates since when something has been seen. @return true if that is long enough */
static bool lasts(const struct cn_snapshot *snap, bool seen, cn_ns *since)
{
	cn_ns least = CN_MAX(CN_MATRIX_LASTING_BEATS * snap->interval_ns, CN_MATRIX_LASTING_MIN);

	if (!seen || *since == 0) {
		*since = seen ? snap->at : 0;
	}
	return seen && snap->at >= *since + least;
}

/** Starts afresh if the node list has changed, as the indexes then mean other nodes. */
static void follow_nodes(struct cn_matrix_history *h, const struct cn_snapshot *snap)
{
	bool same = h->n == snap->n;

	for (uint32_t i = 0; i < snap->n; i++) {
		same &= h->id[i] == snap->node[i].id;
		h->id[i] = snap->node[i].id;
	}
	if (!same) {
		h->n = snap->n;
		memset(h->differs_at, 0, h->n * sizeof h->differs_at[0]);
		memset(h->broken_at, 0, (size_t)h->n * h->n * sizeof h->broken_at[0]);
		memset(h->silent_at, 0, (size_t)h->n * h->n * sizeof h->silent_at[0]);
		memset(h->poor_at, 0, (size_t)h->n * h->n * sizeof h->poor_at[0]);
	}
}

static enum cn_status_peer_state state_of(const struct cn_snapshot_node *node)
{
	static const enum cn_status_peer_state states[] = {
		[CN_NODE_UNKNOWN] = CN_STATUS_PEER_UNKNOWN,
		[CN_NODE_HEARD] = CN_STATUS_PEER_HEARD,
		[CN_NODE_SILENT] = CN_STATUS_PEER_SILENT,
		[CN_NODE_ENDED] = CN_STATUS_PEER_DIED,
		[CN_NODE_CLASSIC] = CN_STATUS_PEER_CLASSIC,
	};

	return node->state == CN_NODE_ENDED && node->end == CN_END_STOPPED ? CN_STATUS_PEER_STOPPED
									   : states[node->state];
}

/** Has the node agreed on a ring without us that the rule prefers to ours? */
static bool outranks(const struct cn_snapshot *snap, uint32_t idx)
{
	const struct cn_heartbeat_head *theirs = &snap->node[idx].head;
	const struct cn_heartbeat_head *ours = &snap->node[snap->me].head;

	if (idx == snap->me || !cn_heartbeat_is_decided(theirs) ||
		(cn_snapshot_path(snap, idx, snap->me)->flags & CN_PATH_CHOSEN) != 0) {
		return false;
	}
	if (theirs->choice_votes != ours->choice_votes) {
		return theirs->choice_votes > ours->choice_votes;
	}
	return theirs->ring.rep < ours->ring.rep;
}

static uint32_t quorum_flags(const struct cn_snapshot *snap, uint32_t idx)
{
	const struct cn_snapshot_node *node = &snap->node[idx];

	if (idx != snap->me) {
		return node->rival && node->fresh ? CN_STATUS_PEER_RIVAL : 0;
	}
	/* A new daemon yields until it merges, which says nothing against the network. */
	return node->head.reports_quorum && node->head.suspended && !snap->stays_alone
		       ? CN_STATUS_PEER_YIELDS
		       : 0;
}

/** No digest covers the patience, so heartbeats' own values are compared. */
static bool has_other_patience(const struct cn_snapshot *snap, uint32_t idx)
{
	uint32_t theirs = snap->node[idx].head.patience_ms;

	return theirs != 0 && theirs != snap->node[snap->me].head.patience_ms &&
	       (differences(snap, idx, snap->me) & (GROUP(NODES) | GROUP(TOKEN) | GROUP(TIMERS))) ==
		       0;
}

static void collect_peer(struct cn_matrix_history *h, const struct cn_snapshot *snap, uint32_t idx,
	uint32_t witness, struct cn_status_peer *ret)
{
	const struct cn_snapshot_node *node = &snap->node[idx];
	bool heard = node->state == CN_NODE_HEARD;
	bool other_version =
		heard && node->head.config_version != snap->node[snap->me].head.config_version;
	bool other_patience = heard && has_other_patience(snap, idx);
	uint32_t differs = 0;

	*ret = (struct cn_status_peer){.id = node->id,
		.state = state_of(node),
		.lost_ns = node->lost_at,
		.config_version = node->head.config_version,
		.paused_ms = heard ? node->head.paused_ms : 0,
		.outranks = heard && outranks(snap, idx),
		.flags = quorum_flags(snap, idx)};
	if ((node->head.flags & CN_HEARTBEAT_TIE_BREAKER) != 0 &&
		cn_ring_id_equal(&node->head.ring, &snap->node[snap->me].head.ring)) {
		ret->flags |= CN_STATUS_PEER_TIE_BREAKER;
	}
	if (node->held_until > snap->at) {
		ret->held_s = (uint32_t)((node->held_until - snap->at - 1) / CN_SEC(1) + 1);
	}
	if (heard || witness != snap->n) {
		differs = differences_by(snap, snap->me, idx, heard ? idx : witness);
	}
	if (lasts(snap, differs != 0 || other_version || other_patience, &h->differs_at[idx])) {
		ret->differs = differs;
		ret->other_version = other_version;
		ret->flags |= other_patience ? CN_STATUS_PEER_OTHER_PATIENCE : 0;
	}
}

/** Lists the silent members. They keep their votes until the patience ends, but advice to the
 * operator must not count on them. */
static void collect_silence(
	const struct cn_snapshot *snap, uint32_t idx, uint32_t witness, struct cn_status *s)
{
	const struct cn_snapshot_node *node = &snap->node[idx];
	bool is_silent = node->state == CN_NODE_HEARD ? node->unheard_ns >= SILENT_AFTER
						      : witness == snap->n;

	/* A snapshot from before the ring describes the absence of a node that has just joined. */
	if (idx == snap->me || snap->at < s->change.at_ns ||
		!cn_ids_has(s->members.id, s->members.n, node->id)) {
		return;
	}
	if (node->state == CN_NODE_CLASSIC || node->state == CN_NODE_UNKNOWN) {
		s->watches_all = false;
	} else if (node->has_crashed) {
		s->silent.id[s->silent.n++] = s->crashed.id[s->crashed.n++] = node->id;
	} else if (is_silent && node->end != CN_END_STOPPED) {
		s->silent.id[s->silent.n++] = node->id;
	}
}

static uint8_t flags_of(const struct cn_path *p)
{
	static const uint8_t pairs[][2] = {
		{CN_PATH_UNICAST, CN_STATUS_PATH_UNICAST},
		{CN_PATH_HEARD, CN_STATUS_PATH_HEARD},
		{CN_PATH_CHOSEN, CN_STATUS_PATH_CHOSEN},
		{CN_PATH_HELD, CN_STATUS_PATH_HELD},
		{CN_PATH_OTHER_NODES, CN_STATUS_PATH_OTHER_NODES},
	};
	uint8_t flags = 0;

	for (size_t i = 0; i < CN_ARRAY_LEN(pairs); i++) {
		flags |= (p->flags & pairs[i][0]) != 0 ? pairs[i][1] : 0;
	}
	return flags;
}

/**
 * A receiver reports a member as heard until the patience ends, but reports an overdue heartbeat at
 * once. An overdue heartbeat proves no fault if the sender has another interval, or if the
 * intervals are so short that a busy host misses them. The patience is then short too.
 *
 * @param since updated: from when each snapshot has shown the path so
 */
static bool is_path_silent(
	const struct cn_snapshot *snap, uint32_t receiver, uint32_t sender, cn_ns *since)
{
	const uint8_t said = cn_snapshot_path(snap, receiver, sender)->flags;
	const struct cn_snapshot_node *to = &snap->node[receiver];
	const struct cn_snapshot_node *from = &snap->node[sender];
	bool is_known = receiver != sender && to->state == CN_NODE_HEARD &&
			to->unheard_ns < SILENT_AFTER &&
			(from->state == CN_NODE_HEARD || from->state == CN_NODE_SILENT);
	bool is_overdue =
		(said & CN_PATH_OVERDUE) != 0 && snap->silence_ns > SILENT_AFTER &&
		(differences(snap, receiver, sender) & (GROUP(TOKEN) | GROUP(TIMERS))) == 0;
	bool seen = is_known && (is_overdue || (said & CN_PATH_HEARD) == 0);

	if (!seen || *since == 0) {
		*since = seen ? snap->at : 0;
	}
	return seen && (receiver == snap->me || snap->at >= *since + SILENT_AFTER);
}

/** Fills the paths from one sender. @param headers what a payload lacks of an IP packet [bytes] */
static void collect_paths(struct cn_matrix_history *h, const struct cn_snapshot *snap,
	uint32_t sender, uint32_t witness, uint32_t headers, struct cn_status *s)
{
	for (uint32_t i = 0; i < snap->n; i++) {
		const struct cn_path *said = cn_snapshot_path(snap, i, sender);
		uint32_t payload = cn_snapshot_path(snap, sender, i)->mtu;
		enum cn_status_fault fault = fault_of(snap, i, sender, witness);
		cn_ns *since = &h->broken_at[i * snap->n + sender];
		struct cn_status_path *p = &s->path[i * snap->n + sender];

		*p = (struct cn_status_path){.flags = flags_of(said), .rtt_us = said->rtt_us};
		if (is_path_silent(snap, i, sender, &h->silent_at[i * snap->n + sender])) {
			p->flags |= CN_STATUS_PATH_SILENT;
		}
		if (payload != 0 && (said->flags & CN_PATH_HEARD) != 0) {
			p->mtu = (uint16_t)CN_MIN(payload + headers, UINT16_MAX);
			p->fault = CN_STATUS_FAULT_MTU;
		}
		if (!lasts(snap, fault != CN_STATUS_FAULT_NONE, since)) {
			continue;
		}
		p->fault = (uint8_t)fault;
		if (s->n_one_way < CN_STATUS_ONE_WAY_CAP) {
			s->one_way[s->n_one_way++] = (struct cn_status_one_way){.last_ns = snap->at,
				.times = (snap->at - *since) / snap->interval_ns,
				.receiver = snap->node[i].id,
				.sender = snap->node[sender].id};
		}
	}
}

/** "UDP port 5405", or with several of knet's links "UDP ports 5405, 5406". */
static void describe_ports(const struct cn_conf *conf, char *ret, size_t cap)
{
	unsigned first = cn_conf_first_link(conf);
	char others[CN_CONF_LINKS * sizeof ", 65535"] = "";
	size_t len = 0;

	for (unsigned i = first + 1; i < CN_CONF_LINKS && cn_conf_is_knet(conf); i++) {
		if (conf->link[i].has_addresses) {
			len += (size_t)snprintf(
				others + len, sizeof others - len, ", %u", conf->link[i].port);
		}
	}
	(void)snprintf(
		ret, cap, "UDP port%s %u%s", len != 0 ? "s" : "", conf->link[first].port, others);
}

static void collect_words(const struct cn_conf *conf, struct cn_status *s)
{
	static const char *const keys[CN_CONF_GROUP_N] = {
#define KEYS(name, text) (text),
		CN_CONF_GROUPS(KEYS)
#undef KEYS
	};
	char ports[sizeof "UDP ports 65535" + CN_CONF_LINKS * sizeof ", 65535"];

	for (uint32_t i = 0; i < CN_CONF_GROUP_N; i++) {
		s->group[i] = cn_status_add_str(s, keys[i]);
	}
	describe_ports(conf, ports, sizeof ports);
	s->traffic = cn_status_add_str(s, conf->totem.transport == CN_CONF_RDMA ? "RDMA" : ports);
}

void cn_matrix_collect(struct cn_matrix_history *h, const struct cn_snapshot *snap,
	const struct cn_conf *conf, struct cn_status *s)
{
	uint32_t headers = conf->link[cn_conf_first_link(conf)].bind.sa.sa_family == AF_INET6
				   ? HEADERS_IPV6
				   : HEADERS_IPV4;

	if (snap->n == 0) {
		return;
	}
	headers += conf->totem.transport == CN_CONF_RDMA ? HEADERS_ROCE : 0;
	follow_nodes(h, snap);
	collect_words(conf, s);
	s->n_peers = snap->n;
	s->watches_all = true;
	for (uint32_t i = 0; i < snap->n; i++) {
		uint32_t witness = find_witness(snap, i);

		collect_peer(h, snap, i, witness, &s->peer[i]);
		collect_silence(snap, i, witness, s);
		collect_paths(h, snap, i, witness, headers, s);
	}
	cn_matrix_quality_collect(h->poor_at, snap, s);
}

/** Has the node sent heartbeats, to us or to a node that we hear? */
static bool is_watched(const struct cn_status *s, uint32_t idx)
{
	bool watched = s->peer[idx].state != CN_STATUS_PEER_UNKNOWN;

	for (uint32_t i = 0; i < s->n_peers; i++) {
		watched |= cn_status_path(s, i, idx)->flags != 0;
	}
	return watched && s->peer[idx].state != CN_STATUS_PEER_CLASSIC;
}

static bool has_broken_path(const struct cn_status *s, uint32_t idx)
{
	bool broken = false;

	for (uint32_t i = 0; i < s->n_peers; i++) {
		broken |= cn_status_is_broken(s, i, idx) || cn_status_is_broken(s, idx, i);
	}
	return broken;
}

bool cn_matrix_collect_overrules(const struct cn_status *s, uint32_t receiver, uint32_t sender)
{
	uint32_t a = cn_status_peer_index(s, receiver);
	uint32_t b = cn_status_peer_index(s, sender);

	return a != s->n_peers && b != s->n_peers &&
	       ((is_watched(s, a) && is_watched(s, b)) || has_broken_path(s, a) ||
		       has_broken_path(s, b));
}
