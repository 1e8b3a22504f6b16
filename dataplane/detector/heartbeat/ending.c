/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Acts on the end of another node's daemon; see ending.h.
 */
#include "dataplane/detector/heartbeat/ending.h"

#include "dataplane/detector/detector_state.h"
#include "dataplane/detector/heartbeat/timeouts.h"

/** A new daemon has heard all peers that run within so many heartbeat intervals. */
#define SETTLE_INTERVALS 3u

/** The incarnation that we knew has ended. Its packets may still be under way. */
static void take_end(struct cn_detector *d, uint32_t idx, bool clean, cn_ns now)
{
	struct cn_detector_node *node = &d->node[idx];

	if (node->member && d->ring != CN_RING_DOWN) {
		d->ring = CN_RING_DEAD;
	}
	d->stats.ended++;
	node->ended = node->head.incarnation;
	node->lost_at = now;
	node->end = clean ? CN_END_STOPPED : CN_END_DIED;
	node->head.incarnation = 0;
	node->tried = node->has_crashed = false;
	node->restarted_at = 0;
	node->quorate_seq = 0; /* the next daemon may use that ring number again */
	node->loss = (struct cn_loss){0};
	cn_hold_down_ended(d, idx, clean, now);
	cn_listen_forget(d, idx);
}

/** Is the node a member that a patient ring has not given up yet? Daemons that keep crashing before
 * they rejoin share one patience, or they would stop the ring for as long as they do that. */
static bool is_kept(const struct cn_detector *d, const struct cn_detector_node *node, cn_ns now)
{
	return cn_detector_ring_is_patient(d) && node->member && node->unicast_at != 0 &&
	       (node->end == CN_END_NONE || now < node->lost_at + d->silence_ns);
}

void cn_ending_hear(struct cn_detector *d, uint32_t idx, bool clean, cn_ns now)
{
	d->node[idx].has_crashed = true;
	if (clean || !is_kept(d, &d->node[idx], now)) {
		take_end(d, idx, clean, now);
	}
}

void cn_ending_silent(struct cn_detector *d, uint32_t idx, cn_ns now)
{
	if (d->node[idx].has_crashed) {
		take_end(d, idx, false, now);
		d->node[idx].ended = 0; /* the notice may have been a transport's guess */
	}
}

/** Has the sender decided on a ring with other nodes? It is then about to form that ring. */
static bool has_found_peers(const struct cn_heartbeat *m)
{
	bool has_peers = false;

	for (uint32_t i = 0; i < m->n; i++) {
		has_peers |= (m->path[i].flags & CN_PATH_CHOSEN) != 0;
	}
	return has_peers && cn_heartbeat_is_decided(&m->head);
}

bool cn_ending_replace(struct cn_detector *d, uint32_t idx, const struct cn_heartbeat *m, cn_ns now)
{
	struct cn_detector_node *node = &d->node[idx];
	cn_ns unicast_at = node->unicast_at;
	cn_ns multicast_at = node->multicast_at;
	cn_ns lost_at = node->end == CN_END_NONE ? node->heartbeat_at : node->lost_at;

	if (!is_kept(d, node, now)) {
		take_end(d, idx, false, now);
		return true;
	}
	node->restarted_at = node->restarted_at != 0 ? node->restarted_at : now;
	if (!has_found_peers(m) &&
		now < node->restarted_at + SETTLE_INTERVALS * d->conf.interval_ns) {
		return false;
	}
	take_end(d, idx, false, now);
	/* A heartbeat comes by unicast or by multicast, and the node must stay heard both ways. */
	node->unicast_at = unicast_at;
	node->multicast_at = multicast_at;
	node->lost_at = lost_at;
	return true;
}
