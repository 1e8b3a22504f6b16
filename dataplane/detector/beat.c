/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * When heartbeats are sent, and to whom; see beat.h.
 */
#include "dataplane/detector/beat.h"

#include "dataplane/detector/detector_state.h"
#include "rings/base/frame.h"

/** Least time between two heartbeats, for each node: a change makes n nodes send to n. */
#define GAP_PER_NODE CN_US(250)
/** A long pause is reported for so many token timeouts. */
#define PAUSE_REPORT_TIMEOUTS 100u
/** The notice of a clean stop is sent so often: without it, the others wait for our leases. */
#define ENDED_COPIES 3u

static uint32_t encode(struct cn_detector *d, uint16_t flags, cn_ns now)
{
	const struct cn_detector_node *me = &d->node[d->me];
	struct cn_heartbeat *m = &d->packet;

	m->head = me->head;
	m->head.flags |= flags | d->stall_flags | CN_HEARTBEAT_TRAILER;
	m->head.flags |= d->rule.quorate && d->ring == CN_RING_CURRENT ? CN_HEARTBEAT_QUORATE : 0;
	m->n = 0;
	for (uint32_t i = 0; i < d->n; i++) {
		if (me->row[i].flags != 0) {
			m->node[m->n] = d->node[i].id;
			m->path[m->n] = me->row[i];
			m->path[m->n++].flags |=
				cn_lease_is_renewed(d, i, now) ? 0 : CN_PATH_OVERDUE;
		}
	}
	return cn_heartbeat_encode(m, d->bytes);
}

/** Sends a heartbeat to the first n nodes of d->to, and with `to_group` by multicast too. */
static void send_heartbeat(
	struct cn_detector *d, uint32_t n, bool to_group, uint16_t flags, cn_ns now)
{
	static const uint32_t group = CN_TO_ALL;
	struct cn_heartbeat_head *head = &d->node[d->me].head;

	if (now - d->paused_at > PAUSE_REPORT_TIMEOUTS * d->conf.token_ns) {
		head->paused_ms = 0;
	}
	head->seq++;
	d->sent_at = now;
	d->row_unsent = false;
	if (n == 0) {
		return;
	}
	d->send(d->env, d->bytes, encode(d, flags, now), d->to, n);
	d->stats.heartbeat_tx += n;
	if (to_group && d->conf.multicast) {
		d->send(d->env, d->bytes, encode(d, flags | CN_HEARTBEAT_MULTICAST, now), &group,
			1);
		d->stats.heartbeat_tx++;
	}
}

void cn_beat_periodic(struct cn_detector *d, cn_ns now)
{
	uint32_t n = 0;

	for (uint32_t i = 0; i < d->n; i++) {
		if (i != d->me) {
			d->to[n++] = d->node[i].id;
		}
		d->node[i].awaits_answer = false;
	}
	d->node[d->me].head.beat++;
	send_heartbeat(d, n, true, CN_HEARTBEAT_PERIODIC, now);
	d->periodic_at = now + d->conf.interval_ns;
}

void cn_beat_extra(struct cn_detector *d, cn_ns now)
{
	bool to_all = d->row_unsent || !cn_detector_announces(d, d->me, CN_HEARTBEAT_AGREED);
	bool may_ask = now >= d->asked_at + cn_detector_tick(d);
	uint16_t flags = 0;
	uint32_t n = 0;

	if (now < cn_beat_extra_at(d)) {
		return;
	}
	for (uint32_t i = 0; i < d->n; i++) {
		struct cn_detector_node *node = &d->node[i];
		bool heard = node->unicast_at != 0 || node->multicast_at != 0;
		bool asks = may_ask && cn_lease_is_running_out(d, i, now);

		if (heard && (to_all || asks || node->awaits_answer)) {
			d->to[n++] = node->id;
		}
		flags |= asks ? CN_HEARTBEAT_ASKS : 0;
		node->awaits_answer = false;
	}
	d->asked_at = may_ask && now >= d->renew_at ? now : d->asked_at;
	send_heartbeat(d, n, to_all, flags, now);
}

cn_ns cn_beat_extra_at(const struct cn_detector *d)
{
	bool agreed = cn_detector_announces(d, d->me, CN_HEARTBEAT_AGREED);
	cn_ns tick = cn_detector_tick(d);
	cn_ns ask_at = CN_MAX(d->renew_at, d->asked_at + tick);
	bool urgent = d->row_unsent;

	for (uint32_t i = 0; i < d->n && agreed; i++) {
		urgent |= d->node[i].awaits_answer;
	}
	if (urgent) {
		return d->sent_at + cn_ns_min(d->n * GAP_PER_NODE, tick);
	}
	return agreed ? ask_at : d->sent_at + tick;
}

void cn_detector_stalled(struct cn_detector *d, uint32_t percent)
{
	d->stall_flags = (uint16_t)(percent / 10 << CN_HEARTBEAT_STALL_SHIFT);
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
	for (uint32_t i = 0; i < ENDED_COPIES; i++) {
		d->send(d->env, d->bytes, CN_ENDED_LEN, d->to, n);
	}
	d->left = true;
}
