/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The failure detector's timeouts; see listen.h.
 */
#include "dataplane/detector/heartbeat/listen.h"

#include "dataplane/detector/detector_state.h"
#include "dataplane/detector/heartbeat/ending.h"
#include "dataplane/detector/heartbeat/indirect.h"
#include "dataplane/detector/heartbeat/timeouts.h"
#include "rings/base/assert.h"

#include <string.h>

/** Least time between two pings to the control thread. */
#define PING_INTERVAL_MIN CN_MS(25)
/** Least timeouts of a ping, for a short totem.token. The control thread has no CPU of its own, and
 * while the ring runs it may block on a file for a second or two without harm. */
#define PING_TIMEOUT_FORMING CN_MS(125)
#define PING_TIMEOUT_RUNNING CN_SEC(3)

/** The paths return from an outage within so many intervals; ARP asks again only after a second. */
#define RETURN_INTERVALS 5u

/** @return how many heartbeats the loss is averaged over */
static uint64_t window(const struct cn_detector *d)
{
	return 2 * d->silence_ns / d->conf.interval_ns;
}

static bool bridges_outages(const struct cn_detector *d)
{
	return cn_detector_ring_is_patient(d);
}

/** @return the most heartbeats in a row whose absence counts as loss */
static uint64_t longest_gap(const struct cn_detector *d)
{
	return bridges_outages(d) ? d->conf.token_ns / d->conf.interval_ns : 2 * window(d);
}

/* Outages that the patience is there to bridge must not add up to a lossy path. */
void cn_listen_count(struct cn_detector *d, uint32_t idx)
{
	struct cn_detector_node *node = &d->node[idx];

	cn_loss_count(&node->loss, window(d), longest_gap(d), node->head.beat,
		cn_detector_announces(d, idx, CN_HEARTBEAT_PERIODIC));
	if (bridges_outages(d)) {
		cn_loss_excuse_outage(&node->loss);
	}
}

void cn_listen_forget(struct cn_detector *d, uint32_t idx)
{
	struct cn_detector_node *node = &d->node[idx];
	struct cn_path *ours = &d->node[d->me].row[idx];

	memset(node->row, 0, d->n * sizeof node->row[0]);
	node->head.flags = 0;
	node->row_hash = 0;
	node->unicast_at = 0;
	node->multicast_at = 0;
	node->lease = (struct cn_lease){0};
	node->probe = (struct cn_probe_path){0};
	*ours = (struct cn_path){.flags = ours->flags};
	node->bits.valid = false;
	d->node[d->me].bits.valid = false;
	cn_detector_schedule(d, CN_WORK_CHOOSE);
}

/* Pauses. */

/** Other nodes, and the control thread, are not suspected for a time in which we did not run. */
static void discount_pause(struct cn_detector *d, cn_ns pause, cn_ns now)
{
	for (uint32_t i = 0; i < d->n; i++) {
		d->node[i].unicast_at += d->node[i].unicast_at != 0 ? pause : 0;
		d->node[i].multicast_at += d->node[i].multicast_at != 0 ? pause : 0;
	}
	d->pinged_at = cn_ns_min(d->pinged_at + pause, now);
	d->resumed_at = now;
	/* Further pauses do not prolong that, or a saturated node would send no heartbeats. */
	d->catch_up_until = d->catch_up_until != 0 ? d->catch_up_until : now + cn_detector_tick(d);
	cn_lease_resume(d, pause);
	cn_detector_schedule(d, CN_WORK_REFRESH);
}

/** The others may have given this node up, and what waits in its receive queue is discarded. */
static void note_long_pause(struct cn_detector *d, cn_ns pause, cn_ns now)
{
	for (uint32_t i = 0; i < d->n; i++) {
		d->node[i].loss.begun = false;
	}
	d->node[d->me].head.paused_ms = (uint32_t)cn_ns_min(pause / CN_MS(1) + 1, UINT32_MAX);
	d->paused_at = now;
	d->ring = d->ring == CN_RING_DOWN ? CN_RING_DOWN : CN_RING_DEAD;
}

bool cn_detector_wake(struct cn_detector *d, cn_ns now)
{
	cn_ns expected = CN_MAX(d->awake_at, cn_ns_min(d->due_at, d->periodic_at));
	cn_ns pause = d->awake_at != 0 && now > expected ? now - expected : 0;

	if (pause >= 2 * cn_detector_tick(d)) {
		discount_pause(d, pause, now);
	}
	if (pause > d->conf.token_ns) {
		note_long_pause(d, pause, now);
	}
	d->awake_at = now;
	return pause > d->conf.token_ns;
}

bool cn_detector_is_catching_up(const struct cn_detector *d, cn_ns now)
{
	return now < d->catch_up_until;
}

/* Loss. */

/** A ring that waits for all often forms just as a lossy path is repaired. That path counts as
 * doubtful, so that only new loss removes a node again. */
static void forget_old_loss(const struct cn_detector *d, struct cn_loss *loss)
{
	if (d->rule.wait_for_all && !d->rule.quorate && cn_node_set_count(&d->choice) == d->n) {
		loss->share = CN_MIN(loss->share, CN_LOSS_ONE / 100 * (CN_LOSS_DOUBTFUL_PCT + 1));
	}
}

/** Heartbeats that are overdue count as lost until the next one shows whether they were sent.
 * Those of a crashed daemon were not, and the log must not blame the network for them. */
static void measure_loss(struct cn_detector *d, uint32_t idx, cn_ns now)
{
	const struct cn_detector_node *node = &d->node[idx];
	struct cn_path *ours = &d->node[d->me].row[idx];
	cn_ns due_at = CN_MAX(node->heartbeat_at, d->resumed_at) + cn_detector_tick(d);
	uint64_t overdue =
		now > due_at && !node->has_crashed ? (now - due_at) / d->conf.interval_ns : 0;
	uint64_t share = cn_loss_after(&node->loss, window(d), CN_MIN(overdue, longest_gap(d)));
	uint8_t loss_pct = node->loss.begun && node->unicast_at != 0
				   ? (uint8_t)(share * 100 / CN_LOSS_ONE)
				   : 0;

	if (cn_node_set_has(&d->indirect, idx)) {
		loss_pct = (uint8_t)CN_MIN(loss_pct, CN_LOSS_LOSSY_PCT - 1);
	}
	if (cn_loss_class(loss_pct) != cn_loss_class(ours->loss_pct)) {
		d->stats.lossy += cn_loss_class(loss_pct) == CN_LOSS_LOSSY;
		d->node[d->me].bits.valid = false;
		cn_detector_schedule(d, CN_WORK_CHOOSE);
	}
	ours->loss_pct = loss_pct;
}

/* Silence. */

/** @param i twice a node's index for unicast, and one more for multicast
 * @return when the node was last heard that way; 0 if its silence does not count */
static cn_ns hearing(const struct cn_detector *d, uint32_t i)
{
	if (cn_node_set_has(&d->indirect, i / 2)) {
		return 0;
	}
	return i % 2 == 0 ? d->node[i / 2].unicast_at : d->node[i / 2].multicast_at;
}

/** @return the earliest time at which a node was last heard in one of the two ways. */
static cn_ns oldest_hearing(const struct cn_detector *d)
{
	cn_ns oldest = CN_NEVER;

	for (uint32_t i = 0; i < 2 * d->n; i++) {
		cn_ns at = hearing(d, i);

		oldest = at != 0 ? cn_ns_min(oldest, at) : oldest;
	}
	return oldest;
}

/** @return the latest such time up to `limit`. */
static cn_ns newest_hearing(const struct cn_detector *d, cn_ns limit)
{
	cn_ns newest = 0;

	for (uint32_t i = 0; i < 2 * d->n; i++) {
		cn_ns at = hearing(d, i);

		newest = at <= limit ? CN_MAX(newest, at) : newest;
	}
	return newest;
}

/**
 * Nodes that fell silent within one interval are given up together. Otherwise a node that hears
 * nobody would first blame one of them, and the others might agree on a ring without that one.
 *
 * @return what was last heard up to this time is silent now
 */
static cn_ns silent_up_to(struct cn_detector *d, cn_ns now)
{
	cn_ns silence = d->silence_ns;
	cn_ns last = oldest_hearing(d);

	if (last == CN_NEVER || cn_detector_awaits(d, last + silence, now)) {
		return 0;
	}
	last = newest_hearing(d, last + d->conf.interval_ns + cn_detector_tick(d));
	if (cn_detector_awaits(d, last + silence, now)) {
		return 0;
	}
	d->refresh_at = now; /* for the nodes that remain */
	return last;
}

void cn_listen_outage_ends(struct cn_detector *d, cn_ns now)
{
	cn_ns until = now + RETURN_INTERVALS * d->conf.interval_ns;
	cn_ns least = until - cn_ns_min(until, d->silence_ns);

	if (!cn_detector_ring_is_patient(d)) {
		return;
	}
	for (struct cn_detector_node *node = d->node; node < d->node + d->n; node++) {
		node->unicast_at = node->unicast_at != 0 ? CN_MAX(node->unicast_at, least) : 0;
		node->multicast_at =
			node->multicast_at != 0 ? CN_MAX(node->multicast_at, least) : 0;
	}
}

static bool has_other_nodes(const struct cn_detector *d, const struct cn_detector_node *node)
{
	return memcmp(node->head.digest, d->conf.digest,
		       CN_HEARTBEAT_LIST_DIGESTS * sizeof d->conf.digest[0]) != 0;
}

/** Is the node silent, and a member only because the ring does not need its path? */
static bool is_only_indirect(const struct cn_detector *d, uint32_t idx, cn_ns now)
{
	return cn_node_set_has(&d->indirect, idx) && now >= d->node[idx].unicast_at + d->silence_ns;
}

static void listen_to(struct cn_detector *d, uint32_t idx, cn_ns silent, cn_ns now)
{
	struct cn_detector_node *node = &d->node[idx];
	cn_ns heard_at = CN_MAX(node->unicast_at, node->multicast_at);
	bool heard;

	node->unicast_at = node->unicast_at > silent ? node->unicast_at : 0;
	node->multicast_at = node->multicast_at > silent ? node->multicast_at : 0;
	if (heard_at != 0 && heard_at <= silent) {
		cn_ending_silent(d, idx, now);
		cn_listen_forget(d, idx);
		node->lost_at = heard_at;
	}
	/* The hold-down answers for a silence. Until the ring has changed, it counts as loss. */
	if (node->unicast_at == 0 && !node->member) {
		node->loss = (struct cn_loss){0};
	}
	forget_old_loss(d, &node->loss);
	measure_loss(d, idx, now);
	heard = node->unicast_at != 0 && (node->multicast_at != 0 || !d->conf.multicast);
	if (!heard && cn_detector_says(d, d->me, idx, CN_PATH_HEARD) &&
		node->head.incarnation != 0) {
		d->stats.silent++;
		d->periodic_at = 0; /* to all: that node may still hear us */
	}
	cn_detector_say(
		d, idx, CN_PATH_UNICAST, node->unicast_at != 0 && !is_only_indirect(d, idx, now));
	cn_detector_say(d, idx, CN_PATH_HEARD, heard);
	cn_detector_say(
		d, idx, CN_PATH_OTHER_NODES, node->unicast_at != 0 && has_other_nodes(d, node));
	cn_hold_down_contact(d, idx, heard && cn_detector_says(d, idx, d->me, CN_PATH_HEARD), now);
	cn_detector_say(d, idx, CN_PATH_HELD,
		heard && (node->hold_down.failed ||
				 cn_detector_awaits(d, cn_hold_down_until(d, idx), now)));
}

void cn_listen_refresh(struct cn_detector *d, cn_ns now)
{
	cn_ns silent;

	d->indirect = cn_indirect_members(d, now);
	silent = silent_up_to(d, now);
	for (uint32_t i = 0; i < d->n; i++) {
		if (i != d->me) {
			listen_to(d, i, cn_node_set_has(&d->indirect, i) ? 0 : silent, now);
		}
	}
}

void cn_listen_review(struct cn_detector *d, cn_ns now)
{
	struct cn_node_set indirect = cn_indirect_members(d, now);

	if (cn_node_set_outside(&d->indirect, &indirect) != 0) {
		d->refresh_at = now;
	}
}

/* The control thread. */

static void watch_control(struct cn_detector *d, cn_ns now)
{
	cn_ns least = d->ring == CN_RING_DOWN ? PING_TIMEOUT_FORMING : PING_TIMEOUT_RUNNING;

	if (d->ping == CN_PING_ANSWERED && now >= d->pinged_at + PING_INTERVAL_MIN) {
		d->ping = CN_PING_DUE;
		d->pinged_at = now;
	} else if (d->ping == CN_PING_SENT &&
		   now + cn_detector_tick(d) >= d->pinged_at + CN_MAX(d->silence_ns, least)) {
		d->ping = CN_PING_TIMED_OUT;
		d->stats.control_hung++;
		cn_detector_announce(d, CN_HEARTBEAT_HUNG, true);
	}
}

bool cn_detector_ping(struct cn_detector *d)
{
	bool due = d->ping == CN_PING_DUE;

	d->ping = due ? CN_PING_SENT : d->ping;
	return due;
}

void cn_detector_on_pong(struct cn_detector *d)
{
	cn_assert(d->ping == CN_PING_SENT || d->ping == CN_PING_TIMED_OUT);
	d->ping = CN_PING_ANSWERED;
	cn_detector_announce(d, CN_HEARTBEAT_HUNG, false);
}

static bool is_overdue(const struct cn_detector *d, const struct cn_detector_node *node, cn_ns now)
{
	return now > cn_detector_heard_at(d, node) + d->conf.interval_ns * 3 / 2;
}

void cn_listen_periodic(struct cn_detector *d, cn_ns now)
{
	d->misses_multicast = false;
	for (uint32_t i = 0; i < d->n; i++) {
		const struct cn_detector_node *node = &d->node[i];

		measure_loss(d, i, now);
		if (i != d->me && node->member && is_overdue(d, node, now)) {
			d->overdue_at = now;
		}
		d->misses_multicast |=
			node->multicast_at != 0 &&
			node->unicast_at > node->multicast_at + 2 * d->conf.interval_ns;
	}
	watch_control(d, now);
}

bool cn_detector_misses_multicast(const struct cn_detector *d)
{
	return d->misses_multicast;
}
