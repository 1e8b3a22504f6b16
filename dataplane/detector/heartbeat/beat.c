/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * When heartbeats are sent, and to whom; see beat.h.
 */
#include "dataplane/detector/heartbeat/beat.h"

#include "dataplane/detector/detector_state.h"
#include "rings/base/frame.h"
#include "rings/base/scale.h"

/** Least time between two heartbeats, for each node: a change makes n nodes send to n. */
#define GAP_PER_NODE CN_US(250)
/** A paced node sends so much news at once, which is enough for one change. Further news, as while
 * the nodes start, mostly waits for a repetition. */
#define NEWS_BURST 3u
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
	m->head.flags |= cn_scale_is_large(d->n) ? CN_HEARTBEAT_LIST_HASH : 0;
	m->n = 0;
	for (uint32_t i = 0; i < d->n; i++) {
		if (me->row[i].flags != 0) {
			m->node[m->n] = d->node[i].id;
			m->path[m->n] = me->row[i];
			m->path[m->n++].flags |=
				cn_lease_is_renewed(d, i, now) ? 0 : CN_PATH_OVERDUE;
		} else if ((flags & CN_HEARTBEAT_COMPACT) != 0) {
			m->path[m->n++] = (struct cn_path){0};
		}
	}
	return cn_heartbeat_encode(m, d->bytes);
}

/** Only a whole row has the round-trip times, so each periodic heartbeat takes it to one node. */
static bool gets_compact(const struct cn_detector *d, uint32_t idx, uint16_t flags)
{
	const struct cn_heartbeat_head *ours = &d->node[d->me].head;
	/* A node that we have not heard needs to learn no more than that. */
	bool may_read = d->node[idx].head.incarnation == 0 ||
			d->node[idx].head.list_hash == ours->list_hash;
	bool its_turn = (flags & CN_HEARTBEAT_PERIODIC) != 0 && (d->me + ours->beat) % d->n == idx;

	return cn_scale_is_large(d->n) && may_read && !its_turn;
}

/** Sends the form that `flags` names to those of the nodes that get it. */
static void send_form(struct cn_detector *d, struct cn_node_set to, uint16_t flags, cn_ns now)
{
	uint32_t n = 0;

	for (uint32_t i; cn_node_set_pop(&to, &i);) {
		if (gets_compact(d, i, flags) == ((flags & CN_HEARTBEAT_COMPACT) != 0)) {
			d->to[n++] = d->node[i].id;
		}
	}
	if (n != 0) {
		d->send(d->env, d->bytes, encode(d, flags, now), d->to, n);
		d->stats.heartbeat_tx += n;
	}
}

/** @param to_all true if `to` is all who need our news; it then goes by multicast too */
static void send_heartbeat(
	struct cn_detector *d, const struct cn_node_set *to, bool to_all, uint16_t flags, cn_ns now)
{
	static const uint32_t group = CN_TO_ALL;
	struct cn_heartbeat_head *head = &d->node[d->me].head;

	if (now - d->paused_at > PAUSE_REPORT_TIMEOUTS * d->conf.token_ns) {
		head->paused_ms = 0;
	}
	head->seq++;
	d->sent_at = now;
	cn_lease_sending(d, now);
	if (to_all) {
		d->broadcast_at = now;
		d->row_unsent = false;
	}
	send_form(d, *to, flags | CN_HEARTBEAT_COMPACT, now);
	send_form(d, *to, flags, now);
	if (to_all && d->conf.multicast && !cn_node_set_is_empty(to)) {
		d->send(d->env, d->bytes, encode(d, flags | CN_HEARTBEAT_MULTICAST, now), &group,
			1);
		d->stats.heartbeat_tx++;
	}
}

void cn_beat_periodic(struct cn_detector *d, cn_ns now)
{
	struct cn_node_set to = {0};

	for (uint32_t i = 0; i < d->n; i++) {
		cn_node_set_put(&to, i, i != d->me);
		d->node[i].awaits_answer = false;
	}
	d->node[d->me].head.beat++;
	send_heartbeat(d, &to, true, CN_HEARTBEAT_PERIODIC, now);
	d->periodic_at = now + d->conf.interval_ns;
}

/** @return after how long a heartbeat that awaits answers is repeated: a tick, up to an interval.
 */
static cn_ns repeat_time(const struct cn_detector *d)
{
	uint32_t ticks = cn_scale_factor(d->n);

	return cn_ns_min(ticks * cn_detector_tick(d), d->conf.interval_ns);
}

static cn_ns news_spacing(const struct cn_detector *d)
{
	return NEWS_BURST * repeat_time(d);
}

/** @return when all are to hear our news, or our choice again. */
static cn_ns next_broadcast(const struct cn_detector *d)
{
	cn_ns credit = (NEWS_BURST - 1) * news_spacing(d);

	if (d->arrivals.awaited) {
		return CN_NEVER;
	}
	if (d->row_unsent) {
		return cn_detector_is_paced(d) ? CN_MAX(d->news_repaid_at, credit) - credit : 0;
	}
	return cn_detector_has_decided(d, d->me) ? CN_NEVER : d->broadcast_at + repeat_time(d);
}

/** @return when leases may be asked for again: soon, if our quorum depends on the answers. */
static cn_ns next_ask(const struct cn_detector *d)
{
	return d->asked_at +
	       (d->standing == CN_STANDING_UNBACKED ? cn_detector_tick(d) : repeat_time(d));
}

void cn_beat_extra(struct cn_detector *d, cn_ns now)
{
	bool to_all = now >= next_broadcast(d);
	bool may_ask = now >= next_ask(d);
	struct cn_node_set to = {0};
	uint16_t flags = 0;

	if (now < cn_beat_extra_at(d)) {
		return;
	}
	for (uint32_t i = 0; i < d->n; i++) {
		struct cn_detector_node *node = &d->node[i];
		bool heard = node->unicast_at != 0 || node->multicast_at != 0;
		bool asks = may_ask && cn_lease_is_running_out(d, i, now);

		cn_node_set_put(&to, i, heard && (to_all || asks || node->awaits_answer));
		flags |= asks ? CN_HEARTBEAT_ASKS : 0;
		node->awaits_answer = false;
	}
	d->asked_at = may_ask && now >= d->renew_at ? now : d->asked_at;
	if (to_all && d->row_unsent) {
		d->news_repaid_at = cn_ns_min(CN_MAX(d->news_repaid_at, now) + news_spacing(d),
			now + NEWS_BURST * news_spacing(d));
	}
	send_heartbeat(d, &to, to_all, flags, now);
}

cn_ns cn_beat_extra_at(const struct cn_detector *d)
{
	bool decided = cn_detector_has_decided(d, d->me);
	cn_ns due_at = cn_ns_min(next_broadcast(d), CN_MAX(d->renew_at, next_ask(d)));
	cn_ns gap = decided ? 0 : cn_detector_tick(d);
	bool owes_answer = false;

	for (uint32_t i = 0; i < d->n; i++) {
		owes_answer |= d->node[i].awaits_answer;
	}
	if (d->row_unsent || (decided && owes_answer)) {
		gap = cn_ns_min(d->n * GAP_PER_NODE, cn_detector_tick(d));
	}
	return CN_MAX(owes_answer ? 0 : due_at, d->sent_at + gap);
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
