/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The log lines of the failure detector. When a ring changes, a node that falls silent cannot be
 * told from a broken path yet; the line that names the path follows once the fault has lasted.
 */
#include "controlplane/status/detector_log.h"

#include "controlplane/log/log.h"
#include "controlplane/membership/membership.h"
#include "controlplane/status/matrix_query.h"
#include "dataplane/detector/heartbeat/loss.h"
#include "rings/base/hash.h"

/** Sets the time, and says what the last period has omitted. */
static void advance(struct cn_detector_log *l, cn_ns now)
{
	uint32_t n_omitted = cn_ratelimit_take_omitted(&l->limit, now);

	l->now = now;
	if (n_omitted != 0) {
		cn_log(CN_LOG_TOTEM, LOG_WARNING,
			"%u more lines about nodes and paths were omitted in the last minute. Run "
			"coronet diagnose.",
			n_omitted);
	}
}

/** Counts a line. @return true if it may be logged */
static bool admits(struct cn_detector_log *l)
{
	return cn_ratelimit_admit(&l->limit, l->now, CN_DETECTOR_LOG_PERIOD, CN_DETECTOR_LOG_LINES);
}

static bool hears(const struct cn_snapshot *snap, uint32_t receiver, uint32_t sender)
{
	return (cn_snapshot_path(snap, receiver, sender)->flags & CN_PATH_HEARD) != 0;
}

/** Finds a path between two nodes that both run, of which the second does not hear the first. */
static bool find_broken(
	const struct cn_snapshot *snap, uint32_t idx, uint32_t *ret_sender, uint32_t *ret_receiver)
{
	for (uint32_t i = 0; i < snap->n; i++) {
		bool to_it = !hears(snap, idx, i);

		if (i != idx && snap->node[i].fresh && (to_it || !hears(snap, i, idx))) {
			*ret_sender = snap->node[to_it ? i : idx].id;
			*ret_receiver = snap->node[to_it ? idx : i].id;
			return true;
		}
	}
	return false;
}

/** @return the highest loss on a path to or from the node [%]. */
static uint32_t worst_loss(const struct cn_snapshot *snap, uint32_t idx)
{
	uint32_t worst = 0;

	for (uint32_t i = 0; i < snap->n; i++) {
		worst = CN_MAX(worst, (uint32_t)cn_snapshot_path(snap, idx, i)->loss_pct);
		worst = CN_MAX(worst, (uint32_t)cn_snapshot_path(snap, i, idx)->loss_pct);
	}
	return worst;
}

static void log_left(const struct cn_snapshot *snap, uint32_t idx)
{
	const struct cn_snapshot_node *node = &snap->node[idx];
	uint32_t sender;
	uint32_t receiver;

	if (node->end == CN_END_STOPPED) {
		cn_log(CN_LOG_TOTEM, LOG_NOTICE, "Node %u left the ring: its daemon was stopped.",
			node->id);
	} else if (node->end == CN_END_DIED) {
		cn_log(CN_LOG_TOTEM, LOG_WARNING,
			"Node %u left the ring: its daemon crashed or was killed. See its log.",
			node->id);
	} else if (!node->fresh) {
		cn_log(CN_LOG_TOTEM, LOG_WARNING,
			"Node %u left the ring: no heartbeat within %llu ms. Check its host, and "
			"the network from there to this node.",
			node->id, (unsigned long long)(snap->silence_ns / CN_MS(1)));
	} else if ((node->head.flags & CN_HEARTBEAT_HUNG) != 0) {
		cn_log(CN_LOG_TOTEM, LOG_WARNING,
			"Node %u left the ring: its daemon's main thread hangs. Check the disks "
			"with its configuration and logs, or restart it.",
			node->id);
	} else if (find_broken(snap, idx, &sender, &receiver)) {
		cn_log(CN_LOG_TOTEM, LOG_WARNING,
			"Node %u left the ring: it is running, but node %u does not hear node %u. "
			"Check the network and the firewalls in that direction.",
			node->id, receiver, sender);
	} else if (worst_loss(snap, idx) >= CN_LOSS_DOUBTFUL_PCT) {
		cn_log(CN_LOG_TOTEM, LOG_WARNING,
			"Node %u left the ring: its paths lose up to %u %% of their packets. Check "
			"its network interface, cable and switch port.",
			node->id, worst_loss(snap, idx));
	} else {
		cn_log(CN_LOG_TOTEM, LOG_WARNING,
			"Node %u left the ring although this node hears it. Run coronet diagnose "
			"on that node.",
			node->id);
	}
}

void cn_detector_log_change(struct cn_detector_log *l, const struct cn_snapshot *snap,
	const struct cn_status_change *change)
{
	advance(l, change->at_ns);
	if (snap->paused_at != l->paused_at) {
		l->paused_at = snap->paused_at;
		if (admits(l)) {
			cn_log(CN_LOG_TOTEM, LOG_WARNING,
				"This node was not scheduled for %u ms, so its ring has ended. "
				"Find what stalled the host (swap, a snapshot, a migration), or "
				"raise totem.token.",
				snap->node[snap->me].head.paused_ms);
		}
		return; /* the others have not failed */
	}
	for (uint32_t i = 0; i < change->left.n; i++) {
		uint32_t idx = cn_snapshot_index(snap, change->left.id[i]);

		if (idx != snap->n && snap->node[idx].state != CN_NODE_CLASSIC &&
			snap->node[idx].state != CN_NODE_UNKNOWN && admits(l)) {
			log_left(snap, idx);
		}
	}
	if (change->cause == CN_CAUSE_DETECTOR && change->joined.n != 0 && admits(l)) {
		cn_log(CN_LOG_TOTEM, LOG_NOTICE,
			"Node %u%s joined the ring: all members hear each other.",
			change->joined.id[0], change->joined.n > 1 ? " and others" : "");
	}
}

static void log_path(const struct cn_status *s, uint32_t receiver, uint32_t sender)
{
	const struct cn_status_path *p = cn_status_path(s, receiver, sender);
	uint32_t to = s->peer[receiver].id;
	uint32_t from = s->peer[sender].id;

	if (p->fault == CN_STATUS_FAULT_UNHEARD) {
		cn_log(CN_LOG_TOTEM, LOG_WARNING,
			"The path from node %u to node %u is broken, although both are running. "
			"Check that the network and the firewalls pass %s.",
			from, to, cn_status_str(s, s->traffic));
	} else if (p->fault == CN_STATUS_FAULT_MULTICAST) {
		cn_log(CN_LOG_TOTEM, LOG_WARNING,
			"The path from node %u to node %u passes no multicast. Check IGMP snooping "
			"and the firewalls, or use transport: udpu.",
			from, to);
	} else if (p->fault == CN_STATUS_FAULT_LOSS) {
		cn_log(CN_LOG_TOTEM, LOG_WARNING,
			"The path from node %u to node %u loses packets. Run coronet diagnose.",
			from, to);
	} else if (p->fault == CN_STATUS_FAULT_SLOW) {
		cn_log(CN_LOG_TOTEM, LOG_WARNING,
			"The path from node %u to node %u has a round trip above 65 ms. Run "
			"coronet diagnose.",
			from, to);
	} else {
		cn_log(CN_LOG_TOTEM, LOG_WARNING,
			"The path from node %u to node %u has an MTU of only %u, so frames are "
			"shorter. Raise it on the interfaces and switch ports.",
			from, to, p->mtu);
	}
}

static void log_paths(struct cn_detector_log *l, const struct cn_status *s)
{
	uint32_t n_cells = s->n_peers * s->n_peers;
	uint64_t hash = 0;

	for (uint32_t i = 0; i < n_cells; i++) {
		if (s->path[i].fault != 0) {
			hash = cn_hash(hash + i + 1, &s->path[i].fault, 1);
		}
	}
	for (uint32_t i = 0, n = 0; hash != l->paths && i < n_cells; i++) {
		if (s->path[i].fault != 0 && n++ < CN_DETECTOR_LOG_FAULTS && admits(l)) {
			log_path(s, i / s->n_peers, i % s->n_peers);
		}
	}
	l->paths = hash;
}

static void log_settings(struct cn_detector_log *l, const struct cn_status *s)
{
	const struct cn_status_peer *end = s->peer + s->n_peers;
	uint64_t hash = 0;
	uint32_t n = 0;
	char keys[CN_MATRIX_KEYS_CAP];

	for (const struct cn_status_peer *p = s->peer; p < end; p++) {
		if (cn_status_settings_differ(p)) {
			hash = cn_hash(hash + p->id + ((uint64_t)p->other_version << 32),
				&p->differs, sizeof p->differs);
		}
	}
	for (const struct cn_status_peer *p = s->peer; hash != l->settings && p < end; p++) {
		if (cn_status_settings_differ(p) && n++ < CN_DETECTOR_LOG_FAULTS && admits(l)) {
			cn_status_differences(s, p, keys);
			cn_log(CN_LOG_TOTEM, LOG_WARNING,
				"The configuration of node %u differs from this node's in %s. Give "
				"all nodes the same file.",
				p->id, keys);
		}
	}
	l->settings = hash;
}

static void log_stalls(struct cn_detector_log *l, const struct cn_status *s)
{
	for (uint32_t i = 0; i < s->n_nodes; i++) {
		uint32_t id = s->node[i].id;

		if (s->n_nodes > 1 && cn_status_stalled_percent(s, id) != 0 &&
			cn_ratelimit_admit(&l->stall_limit, l->now, CN_DETECTOR_LOG_PERIOD, 1)) {
			cn_log(CN_LOG_TOTEM, LOG_WARNING,
				"Node %u holds up the ring: its daemon often waits for a CPU. "
				"Check "
				"the load and the CPU limits of its host.",
				id);
		}
	}
}

static void log_second_quorum(struct cn_detector_log *l, const struct cn_status *s)
{
	uint32_t rival = cn_status_find_peer(s, CN_STATUS_PEER_RIVAL);
	bool split = rival != 0 && s->quorum == CN_STATUS_QUORUM_YES;
	bool yields = cn_status_find_peer(s, CN_STATUS_PEER_YIELDS) != 0;

	if (split && !l->split) {
		cn_log(CN_LOG_TOTEM, LOG_CRIT,
			"Split brain: node %u reports a second quorum, in another ring. Repair the "
			"network between the rings, or stop one of them.",
			rival);
	}
	if (yields && !l->yields) {
		cn_log(CN_LOG_TOTEM, LOG_WARNING,
			"This ring has the votes for a second quorum, but reports none: another "
			"ring has quorum. Repair the network between the rings.");
	}
	l->split = split;
	l->yields = yields;
}

void cn_detector_log_faults(struct cn_detector_log *l, const struct cn_status *s)
{
	advance(l, s->written_ns);
	log_second_quorum(l, s);
	log_paths(l, s);
	log_settings(l, s);
	log_stalls(l, s);
}
