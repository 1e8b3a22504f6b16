/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Link state and choice; see linkstate.h.
 */
#include "dataplane/transport/knet/linkstate.h"

#include "rings/base/assert.h"
#include "rings/base/bits.h"
#include "rings/base/scale.h"

/** A pong is late after two round-trip times and this much more. */
#define PATIENCE_EXTRA CN_MS(4)
/** The default ping interval grows to a minute with the nodes, so a large cluster asks a link that
 * does not answer this often: data for a node waits for its first pong. */
#define SILENT_INTERVAL CN_SEC(2)
/** The ping that checks on data follows it no sooner, so that it delays no answer to that data. */
#define CHECK_DELAY CN_MS(1)
/** A link goes down only with so many pings unanswered. */
#define DOWN_PINGS 3u
/** An unanswered ping is repeated at least so often in a ping interval. */
#define REPEATS_AN_INTERVAL 4u
/** Lossy links are compared by so many pings, in steps of so much loss [%]. */
#define RANK_PINGS 16u
#define RANK_STEP  15u

static bool has(uint32_t set, uint32_t link)
{
	return (set >> link & 1) != 0;
}

static cn_ns interval_of(const struct cn_link_conf *conf)
{
	return CN_MAX(conf->ping_interval_ns, CN_MS(1));
}

static bool has_several(uint32_t set)
{
	return (set & (set - 1)) != 0;
}

/** Does it matter soon whether a link works? Not while another carries the same data. */
static bool can_switch(const struct cn_knet_linkstate *s, const struct cn_links_conf *conf)
{
	return has_several(s->configured) &&
	       (conf->mode != CN_LINK_ACTIVE || !has_several(s->chosen));
}

static uint32_t best_of(uint32_t set, const struct cn_links_conf *conf)
{
	uint32_t best = (uint32_t)__builtin_ctz(set);

	for (uint32_t i = best + 1; i < CN_LINKS_MAX; i++) {
		if (has(set, i) && conf->link[i].priority > conf->link[best].priority) {
			best = i;
		}
	}
	return best;
}

/** @return 0 for a sound link, 1 for one that awaits pong_count pongs, more by its loss */
static uint32_t rank_of(const struct cn_knet_link *l)
{
	if (l->loss.lossy) {
		return 2 + cn_knet_loss_percent(&l->loss, RANK_PINGS) / RANK_STEP;
	}
	return l->up ? 0 : 1;
}

/** @return the links of `set` that have its lowest rank */
static uint32_t soundest_of(const struct cn_knet_linkstate *s, uint32_t set)
{
	uint32_t lowest = UINT32_MAX;
	uint32_t found = 0;

	for (uint32_t i = 0; i < CN_LINKS_MAX; i++) {
		if (has(set, i) && rank_of(&s->link[i]) <= lowest) {
			found = (rank_of(&s->link[i]) == lowest ? found : 0) | 1u << i;
			lowest = rank_of(&s->link[i]);
		}
	}
	return found;
}

void cn_knet_linkstate_choose(struct cn_knet_linkstate *s, const struct cn_links_conf *conf)
{
	uint32_t up = 0;
	uint32_t answering = 0;
	uint32_t usable;

	for (uint32_t i = 0; i < CN_LINKS_MAX; i++) {
		if (has(s->configured, i)) {
			up |= (uint32_t)s->link[i].up << i;
			answering |= (uint32_t)(s->link[i].pongs != 0 && !s->link[i].avoided) << i;
		}
	}
	for (uint32_t i = 0; i < CN_LINKS_MAX && up == 0; i++) {
		s->link[i].flapped = false; /* any link is better than none */
	}
	usable = soundest_of(s, answering);
	if (usable == 0) {
		usable = s->configured;
	} else if (conf->mode == CN_LINK_ACTIVE) {
		usable = up | answering;
	} else if (conf->mode == CN_LINK_PASSIVE) {
		usable = 1u << best_of(usable, conf);
	}
	s->up = (uint8_t)up;
	s->chosen = (uint8_t)usable;
}

cn_ns cn_knet_linkstate_slack(uint32_t n_nodes)
{
	return (cn_scale_factor(n_nodes) - 1) * PATIENCE_EXTRA;
}

static cn_ns check_interval(const struct cn_knet_link *l)
{
	return CN_KNET_CHECK_INTERVAL + l->slack_ns;
}

cn_ns cn_knet_linkstate_patience(const struct cn_knet_link *l)
{
	return 2 * l->rtt_ns + PATIENCE_EXTRA + l->slack_ns;
}

/** The first unanswered ping may have been sent long after the last pong, and gets its own time. */
static bool has_timed_out(const struct cn_knet_link *l, const struct cn_link_conf *conf, cn_ns now)
{
	return l->unanswered >= DOWN_PINGS && now >= l->proven_at + conf->ping_timeout_ns &&
	       now >= l->asked_at + conf->ping_timeout_ns / 2;
}

/** A pong is late: the other links show whether the link is at fault, or the node. */
static void ask_others(struct cn_knet_linkstate *s, uint32_t link, cn_ns now)
{
	for (uint32_t i = 0; i < CN_LINKS_MAX; i++) {
		if (i != link && has(s->configured, i) &&
			s->link[i].pinged_at <= s->link[link].pinged_at) {
			s->link[i].ping_at = cn_ns_min(s->link[i].ping_at, now);
		}
	}
}

static void take_down(struct cn_knet_linkstate *s, const struct cn_links_conf *conf, uint32_t link)
{
	struct cn_knet_link *l = &s->link[link];

	l->down_count += l->up;
	l->up = false;
	l->flapped = true;
	l->pongs = 0;
	cn_knet_linkstate_choose(s, conf);
}

void cn_knet_linkstate_on_failure(
	struct cn_knet_linkstate *s, const struct cn_links_conf *conf, uint32_t link)
{
	cn_knet_loss_on_restart(&s->link[link].loss);
	if (s->link[link].pongs != 0) {
		take_down(s, conf, link);
	}
}

void cn_knet_linkstate_on_due(
	struct cn_knet_linkstate *s, const struct cn_links_conf *conf, uint32_t link, cn_ns now)
{
	struct cn_knet_link *l = &s->link[link];
	cn_ns wait = interval_of(&conf->link[link]);

	cn_assert(has(s->configured, link) && now >= l->ping_at);
	if (l->pongs != 0 && has_timed_out(l, &conf->link[link], now)) {
		take_down(s, conf, link);
	}
	if (l->unanswered == 0) {
		l->asked_at = now;
	}
	if (l->pongs != 0) {
		wait = CN_MAX(wait / REPEATS_AN_INTERVAL, cn_knet_linkstate_patience(l));
	} else if (l->slack_ns != 0) {
		wait = cn_ns_min(wait, SILENT_INTERVAL);
	}
	if (l->pongs != 0 && can_switch(s, conf)) {
		wait = cn_ns_min(wait, cn_knet_linkstate_patience(l) << CN_MIN(l->unanswered, 16u));
		if (l->unanswered != 0 && has(s->chosen, link)) {
			ask_others(s, link, now);
		}
	}
	l->unanswered += l->unanswered != UINT32_MAX;
	cn_knet_loss_on_ping(&l->loss);
	l->pinged_at = now;
	l->ping_at = now + wait;
}

static void take_sample(struct cn_knet_link *l, const struct cn_link_conf *conf, cn_ns rtt)
{
	bool first = l->n_samples == 0;

	/* A long time is more often a busy node's than the link's, so it counts for a quarter. */
	l->rtt_ns = !first && rtt > l->rtt_ns ? l->rtt_ns + (rtt - l->rtt_ns) / 4 : rtt;
	l->n_samples = CN_MIN(l->n_samples, CN_MAX(conf->precision, 1u) - 1) + 1;
	l->mean_ns = l->mean_ns - l->mean_ns / l->n_samples + rtt / l->n_samples;
	l->mean_min_ns = first ? rtt : cn_ns_min(l->mean_min_ns, l->mean_ns);
	l->mean_max_ns = CN_MAX(l->mean_max_ns, l->mean_ns);
}

/** @return the time from a ping that was answered to the next */
static cn_ns next_ping_after(
	const struct cn_knet_link *l, const struct cn_link_conf *conf, cn_ns sent_at)
{
	if (l->data_at > sent_at) {
		return check_interval(l); /* no pong vouches for that data yet */
	}
	if (!l->up || l->loss.penalty == 0) {
		return interval_of(conf);
	}
	return cn_ns_min(interval_of(conf),
		CN_MAX(l->loss.lossy ? CN_KNET_LOSS_INTERVAL : 0, check_interval(l)));
}

bool cn_knet_linkstate_on_pong(struct cn_knet_linkstate *s, const struct cn_links_conf *conf,
	uint32_t link, cn_ns sent_at, cn_ns now)
{
	const struct cn_link_conf *lc = &conf->link[link];
	struct cn_knet_link *l = &s->link[link];

	cn_assert(has(s->configured, link));
	if (sent_at > now) {
		return false;
	}
	cn_knet_loss_on_pong(&l->loss, sent_at, l->pinged_at);
	if (now - sent_at > lc->ping_timeout_ns) {
		return false;
	}
	take_sample(l, lc, now - sent_at);
	l->proven_at = CN_MAX(l->proven_at, sent_at);
	if (l->unanswered != 0) {
		/* After a partition all links have a penalty, and a sole link's decides nothing. */
		bool relaxed =
			l->slack_ns != 0 && l->loss.penalty != 0 && !has_several(s->configured);

		l->ping_at = l->pinged_at + (relaxed ? cn_ns_min(interval_of(lc), SILENT_INTERVAL)
						     : next_ping_after(l, lc, sent_at));
	}
	l->unanswered = 0;
	l->avoided = false;
	l->pongs += l->pongs != UINT32_MAX;
	if (!l->up && (!l->flapped || l->pongs > lc->pong_count)) {
		l->up = true;
		l->up_count++;
	}
	for (uint32_t i = 0; i < CN_LINKS_MAX; i++) {
		struct cn_knet_link *other = &s->link[i];

		/* The node may have just started, and missed the pings on its other links. */
		if (l->pongs == 1 && other->pongs == 0) {
			other->ping_at = cn_ns_min(other->ping_at, now);
		}
		/* The second unanswered ping is sent when the first is late. */
		other->avoided |= other->unanswered > 1 && other->asked_at < sent_at;
	}
	cn_knet_linkstate_choose(s, conf);
	return true;
}

void cn_knet_linkstate_on_ping(struct cn_knet_linkstate *s, uint32_t link)
{
	struct cn_knet_link *l = &s->link[link];

	if (!l->up && !l->flapped) {
		l->ping_at = cn_ns_min(l->ping_at, l->pinged_at + CN_KNET_CHECK_INTERVAL);
	}
}

void cn_knet_linkstate_on_restart(struct cn_knet_linkstate *s)
{
	for (uint32_t i = 0; i < CN_LINKS_MAX; i++) {
		cn_knet_loss_on_restart(&s->link[i].loss);
	}
}

void cn_knet_linkstate_on_data(
	struct cn_knet_linkstate *s, const struct cn_links_conf *conf, uint32_t link, cn_ns now)
{
	struct cn_knet_link *l = &s->link[link];

	if (l->pongs == 0 || !can_switch(s, conf)) {
		return;
	}
	l->data_at = now;
	if (l->unanswered == 0) {
		l->ping_at = cn_ns_min(
			l->ping_at, CN_MAX(now + CHECK_DELAY, l->pinged_at + check_interval(l)));
	}
}

static uint32_t in_us(cn_ns t)
{
	return (uint32_t)cn_ns_min((t + CN_US(1) - 1) / CN_US(1), UINT32_MAX);
}

void cn_knet_linkstate_report(
	const struct cn_knet_linkstate *s, uint32_t link, struct cn_link_status *ret)
{
	const struct cn_knet_link *l = &s->link[link];

	*ret = (struct cn_link_status){.link = (uint8_t)link,
		.up = l->up,
		.carries_data = l->pongs != 0 && has(s->chosen, link),
		.lossy = l->loss.lossy,
		.loss_percent = (uint8_t)cn_knet_loss_percent(&l->loss, CN_KNET_LOSS_HISTORY),
		.up_count = l->up_count,
		.down_count = l->down_count,
		.rtt_us = in_us(l->mean_ns),
		.rtt_min_us = l->n_samples != 0 ? in_us(l->mean_min_ns) : UINT32_MAX,
		.rtt_max_us = in_us(l->mean_max_ns),
		.rtt_samples = l->n_samples};
}

void cn_knet_linkstate_check(const struct cn_knet_linkstate *s, const struct cn_links_conf *conf)
{
	cn_assert((s->up & ~s->configured) == 0 && (s->chosen & ~s->configured) == 0);
	cn_assert(s->chosen != 0 || s->configured == 0);
	/* Passive mode takes one link, or all if none answers. */
	cn_assert(conf->mode != CN_LINK_PASSIVE || !has_several(s->chosen) ||
		  s->chosen == s->configured);
	for (uint32_t i = 0; i < CN_LINKS_MAX; i++) {
		const struct cn_knet_link *l = &s->link[i];

		if (!has(s->configured, i)) {
			continue;
		}
		cn_assert(l->up == has(s->up, i) && l->up_count - l->down_count == l->up);
		cn_assert(!l->up || l->pongs != 0);
		cn_assert(l->asked_at <= l->pinged_at);
		cn_assert(l->loss.penalty <= CN_KNET_PENALTY_MAX &&
			  l->loss.n <= CN_KNET_LOSS_HISTORY);
		cn_assert(l->loss.lossy ? l->loss.penalty != 0
					: l->loss.penalty <= CN_KNET_LOSSY_ABOVE);
	}
}
