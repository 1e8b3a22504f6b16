/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Copies a detector's state into a struct cn_snapshot.
 */
#include "dataplane/detector/snapshot.h"

#include "dataplane/detector/detector_state.h"
#include "dataplane/detector/heartbeat/timeouts.h"

#include <string.h>

/** @return true for a silent member that stays because the ring does not need its path */
static bool is_only_indirect(const struct cn_path *path)
{
	return (path->flags & (CN_PATH_UNICAST | CN_PATH_HEARD)) == CN_PATH_HEARD;
}

static enum cn_node_state state_of(const struct cn_detector_node *node)
{
	if (node->kind == CN_KIND_CLASSIC) {
		return CN_NODE_CLASSIC;
	}
	if (node->unicast_at != 0 || node->multicast_at != 0) {
		return CN_NODE_HEARD;
	}
	if (node->head.incarnation != 0) {
		return CN_NODE_SILENT;
	}
	return node->end != CN_END_NONE ? CN_NODE_ENDED : CN_NODE_UNKNOWN;
}

/** A crash is over once the new daemon has joined our ring. */
static bool has_crashed(const struct cn_detector *d, const struct cn_detector_node *node)
{
	bool is_back = node->head.incarnation != 0 &&
		       cn_ring_id_equal(&node->head.ring, &d->node[d->me].head.ring);

	return node->has_crashed || node->restarted_at != 0 ||
	       (node->end == CN_END_DIED && !is_back);
}

static struct cn_snapshot_node describe(const struct cn_detector *d, uint32_t idx, cn_ns now)
{
	const struct cn_detector_node *node = &d->node[idx];
	cn_ns heard_at = CN_MAX(node->unicast_at, node->multicast_at);
	struct cn_snapshot_node n = {.id = node->id,
		.state = idx == d->me ? CN_NODE_HEARD : state_of(node),
		.end = node->end,
		.fresh = idx == d->me ||
			 (heard_at != 0 && now < heard_at + cn_ns_min(d->silence_ns,
								    d->conf.short_patience_ns) /
								    2),
		.rival = cn_rival_is_second_quorum(d, idx),
		.has_crashed = has_crashed(d, node),
		.unheard_ns = heard_at != 0 && heard_at < now ? now - heard_at : 0,
		.n_watch_probes = node->n_watch_probes,
		.rtt_ns = node->probe.rtt_ns,
		.head = node->head};

	if (is_only_indirect(&d->node[d->me].row[idx])) {
		n.state = CN_NODE_SILENT;
		n.lost_at = heard_at;
	} else if (n.state == CN_NODE_ENDED || n.state == CN_NODE_SILENT) {
		n.lost_at = node->lost_at;
	} else if (cn_detector_says(d, d->me, idx, CN_PATH_HEARD) || n.state == CN_NODE_CLASSIC) {
		n.held_until = cn_hold_down_until(d, idx);
	}
	return n;
}

void cn_snapshot_take(const struct cn_detector *d, cn_ns now, struct cn_snapshot *ret)
{
	ret->at = now;
	ret->interval_ns = d->conf.interval_ns;
	ret->silence_ns = d->silence_ns;
	ret->paused_at = d->paused_at;
	ret->stays_alone = d->rejoin.awaited;
	ret->n = d->n;
	ret->me = d->me;
	for (uint32_t i = 0; i < d->n; i++) {
		struct cn_path *row = &ret->path[(size_t)i * d->n];

		ret->node[i] = describe(d, i, now);
		memcpy(row, d->node[i].row, d->n * sizeof row[0]);
		for (uint32_t k = 0; k < d->n && cn_detector_ring_is_patient(d); k++) {
			if (is_only_indirect(&row[k])) { /* the operator must see it as broken */
				row[k] = (struct cn_path){0};
			}
		}
	}
}
