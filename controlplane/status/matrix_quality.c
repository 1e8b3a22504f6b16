/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Stalls, loss and delay in the detector's matrix; see matrix_quality.h. Nodes are indexes into the
 * snapshot, which are also those into the status.
 */
#include "controlplane/status/matrix_quality.h"

#include "controlplane/status/matrix_query.h"

static void collect_node(const struct cn_snapshot *snap, uint32_t idx, struct cn_status_quality *q)
{
	const struct cn_snapshot_node *node = &snap->node[idx];

	if (node->state == CN_NODE_HEARD && idx != snap->me) {
		q->stalled_percent = (uint8_t)cn_heartbeat_stalled_percent(node->head.flags);
		q->rtt_us =
			(uint32_t)cn_ns_min((node->rtt_ns + CN_US(1) - 1) / CN_US(1), UINT32_MAX);
	}
}

/** The heartbeats of a node that stalls are late, which says nothing about its paths. */
static bool stalls(const struct cn_status *s, uint32_t idx)
{
	return cn_status_stalled_percent(s, s->peer[idx].id) != 0;
}

/** If every path is slow, the sites are far apart, and no node is to blame. */
static bool has_fast_path(const struct cn_status *s)
{
	for (uint32_t i = 0; i < s->n_peers * s->n_peers; i++) {
		if (s->path[i].rtt_us != 0 && s->path[i].rtt_us != CN_STATUS_RTT_CAPPED) {
			return true;
		}
	}
	return false;
}

/** @return what is poor about a path at this moment */
static enum cn_status_fault fault_of(const struct cn_snapshot *snap, const struct cn_status *s,
	uint32_t receiver, uint32_t sender)
{
	const struct cn_path *p = cn_snapshot_path(snap, receiver, sender);
	bool lossy = p->loss_pct >= CN_MATRIX_LOSSY_PERCENT;
	bool poor = lossy || p->rtt_us == CN_STATUS_RTT_CAPPED;

	if (!poor || receiver == sender || (p->flags & CN_PATH_UNICAST) == 0 ||
		stalls(s, receiver) || stalls(s, sender)) {
		return CN_STATUS_FAULT_NONE;
	}
	return lossy ? CN_STATUS_FAULT_LOSS : CN_STATUS_FAULT_SLOW;
}

/** @return the mean loss of the lossy paths to a node, or from it [%] */
static uint8_t mean_loss(
	const struct cn_snapshot *snap, const struct cn_status *s, uint32_t idx, bool to)
{
	uint32_t sum = 0;
	uint32_t n = 0;

	for (uint32_t i = 0; i < snap->n; i++) {
		if (cn_status_path(s, to ? idx : i, to ? i : idx)->fault == CN_STATUS_FAULT_LOSS) {
			sum += cn_snapshot_path(snap, to ? idx : i, to ? i : idx)->loss_pct;
			n++;
		}
	}
	return (uint8_t)(sum / CN_MAX(n, 1u));
}

void cn_matrix_quality_collect(cn_ns *poor_at, const struct cn_snapshot *snap, struct cn_status *s)
{
	bool slow_counts = has_fast_path(s);
	bool any_loss = false;

	for (uint32_t i = 0; i < snap->n; i++) {
		collect_node(snap, i, &s->quality[i]);
	}
	for (uint32_t i = 0; i < snap->n * snap->n; i++) {
		enum cn_status_fault fault = fault_of(snap, s, i / snap->n, i % snap->n);
		uint32_t beats = fault == CN_STATUS_FAULT_LOSS ? CN_MATRIX_LOSSY_BEATS
							       : CN_MATRIX_SLOW_BEATS;

		if (fault == CN_STATUS_FAULT_NONE ||
			(fault == CN_STATUS_FAULT_SLOW && !slow_counts)) {
			poor_at[i] = 0;
		} else if (poor_at[i] == 0) {
			poor_at[i] = snap->at;
		} else if (snap->at >= poor_at[i] + beats * snap->interval_ns &&
			   s->path[i].fault == CN_STATUS_FAULT_NONE) {
			s->path[i].fault = (uint8_t)fault;
			any_loss |= fault == CN_STATUS_FAULT_LOSS;
		}
	}
	for (uint32_t i = 0; i < snap->n; i++) {
		s->quality[i].loss_to_percent = any_loss ? mean_loss(snap, s, i, true) : 0;
		s->quality[i].loss_from_percent = any_loss ? mean_loss(snap, s, i, false) : 0;
	}
}
