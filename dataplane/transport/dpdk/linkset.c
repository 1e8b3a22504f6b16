/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The choice of links; see linkset.h.
 *
 * Why a lost token makes its link suspect at once, and only until the node that it was for answers
 * there again: the ring's next round must not lose its token on the same link, and a link that
 * works is cleared by the next question and answer of the two nodes. Silence, which takes longer to
 * see, then speaks for the rest: for the nodes whose tokens this node does not send.
 */
#include "dataplane/transport/dpdk/linkset.h"

#include "rings/base/assert.h"

#include <string.h>

static uint32_t all(const struct cn_linkset *ls)
{
	return (1u << ls->n) - 1;
}

static bool is_good(const struct cn_linkset_link *l)
{
	return l->up && !l->silent && !l->suspect;
}

static void choose(struct cn_linkset *ls)
{
	uint32_t good = 0;

	if (ls->phase == CN_LINKSET_FIRST) {
		ls->mask = 1;
		return;
	}
	for (uint32_t i = 0; i < ls->n && ls->phase == CN_LINKSET_CHOSEN; i++) {
		good |= is_good(&ls->link[i]) ? 1u << i : 0;
	}
	if (good != 0 && !ls->active) {
		good &= ~good + 1; /* the lowest */
	}
	ls->mask = good != 0 ? good : all(ls);
}

void cn_linkset_init(struct cn_linkset *ls, uint32_t n, bool active, cn_ns switch_ns)
{
	cn_assert(n >= 1 && n <= CN_LINKSET_LINKS && switch_ns != 0);
	memset(ls, 0, sizeof *ls);
	ls->n = n;
	ls->active = active;
	ls->switch_ns = switch_ns;
	for (uint32_t i = 0; i < n; i++) {
		ls->link[i].up = true;
	}
	choose(ls);
}

void cn_linkset_nodes(struct cn_linkset *ls, uint32_t n)
{
	cn_assert(n <= CN_NODES_MAX);
	ls->n_nodes = n;
	ls->waits = false;
	for (uint32_t i = 0; i < ls->n; i++) {
		memset(ls->link[i].heard, 0, sizeof ls->link[i].heard);
		memset(ls->link[i].answered, 0, sizeof ls->link[i].answered);
		ls->link[i].silent = false;
		ls->link[i].suspect = false;
	}
	choose(ls);
}

void cn_linkset_enter(struct cn_linkset *ls, enum cn_linkset_phase phase, cn_ns now)
{
	if (phase == CN_LINKSET_EVERY && ls->phase == CN_LINKSET_FIRST) {
		return;
	}
	ls->phase = phase;
	ls->first_until = now + CN_SEC(1);
	ls->waits = false;
	for (uint32_t i = 0; i < ls->n; i++) {
		struct cn_linkset_link *l = &ls->link[i];
		l->silent = false;
		l->suspect = false;
		/* Who was not asked yet has not been silent: the clocks begin now. */
		for (uint32_t k = 0; k < ls->n_nodes && phase == CN_LINKSET_CHOSEN; k++) {
			l->heard[k] = now;
			l->answered[k] = now;
		}
	}
	choose(ls);
}

void cn_linkset_met(struct cn_linkset *ls, cn_ns now)
{
	if (ls->phase == CN_LINKSET_FIRST && now >= ls->first_until) {
		ls->phase = CN_LINKSET_EVERY;
		choose(ls);
	}
}

void cn_linkset_heard(struct cn_linkset *ls, uint32_t link, uint32_t node, cn_ns when)
{
	cn_dassert(link < ls->n && node < ls->n_nodes);
	if (when > ls->link[link].heard[node]) {
		ls->link[link].heard[node] = when;
	}
}

void cn_linkset_answered(struct cn_linkset *ls, uint32_t link, uint32_t node, cn_ns when)
{
	cn_dassert(link < ls->n && node < ls->n_nodes);
	if (when > ls->link[link].answered[node]) {
		ls->link[link].answered[node] = when;
	}
}

void cn_linkset_device(struct cn_linkset *ls, uint32_t link, bool up)
{
	if (ls->link[link].up != up) {
		ls->link[link].up = up;
		choose(ls);
	}
}

void cn_linkset_token(struct cn_linkset *ls, uint32_t node, cn_ns now)
{
	ls->waits = ls->phase == CN_LINKSET_CHOSEN;
	ls->who = node;
	ls->taken = ls->mask;
	ls->quiet_at = now;
	ls->asked_at = 0;
}

void cn_linkset_progress(struct cn_linkset *ls, cn_ns now)
{
	ls->quiet_at = CN_MAX(ls->quiet_at, now);
}

/** The node that the token was for is there, and a link that the token took works both ways. */
static bool is_answered(const struct cn_linkset *ls)
{
	for (uint32_t i = 0; i < ls->n && ls->asked_at != 0; i++) {
		if ((ls->taken & 1u << i) != 0 && ls->link[i].answered[ls->who] > ls->asked_at) {
			return true;
		}
	}
	return false;
}

uint32_t cn_linkset_ask(struct cn_linkset *ls, cn_ns now)
{
	if (!ls->waits || ls->taken == all(ls) || now < ls->quiet_at + ls->switch_ns / 4) {
		return CN_NODES_MAX;
	}
	if (ls->asked_at == 0) {
		ls->asked_at = now;
	}
	return ls->who;
}

/** It was less than the time of silence ago. */
static bool is_recent(const struct cn_linkset *ls, cn_ns at, cn_ns now)
{
	return at != 0 && now < at + CN_LINKSET_SILENCE * ls->switch_ns;
}

bool cn_linkset_is_alive(const struct cn_linkset *ls, uint32_t node, cn_ns now)
{
	cn_ns at = 0;

	for (uint32_t i = 0; i < ls->n; i++) {
		at = CN_MAX(at, ls->link[i].heard[node]);
	}
	return is_recent(ls, at, now);
}

/** A node that answers elsewhere does not answer on this link. */
static bool is_missed(
	const struct cn_linkset *ls, const struct cn_linkset_link *l, uint32_t node, cn_ns now)
{
	cn_ns at = 0;

	for (uint32_t i = 0; i < ls->n; i++) {
		at = CN_MAX(at, ls->link[i].answered[node]);
	}
	return is_recent(ls, at, now) &&
	       at > l->answered[node] + CN_LINKSET_SILENCE * ls->switch_ns;
}

static void look_at(struct cn_linkset *ls, struct cn_linkset_link *l, cn_ns now)
{
	l->silent = false;
	for (uint32_t k = 0; k < ls->n_nodes && !l->silent; k++) {
		l->silent = is_missed(ls, l, k, now);
	}
	if (l->suspect && (l->who >= ls->n_nodes || l->answered[l->who] > l->since)) {
		l->suspect = false;
	}
}

/** The token went nowhere, as it seems. @return links that it did not take */
static uint32_t give_up(struct cn_linkset *ls, cn_ns now)
{
	uint32_t others = all(ls) & ~ls->taken;

	ls->waits = false;
	for (uint32_t i = 0; i < ls->n && others != 0; i++) {
		struct cn_linkset_link *l = &ls->link[i];
		if ((ls->taken & 1u << i) != 0) {
			l->suspect = true;
			l->who = ls->who;
			l->since = now;
			l->repeats++;
		}
	}
	return others;
}

uint32_t cn_linkset_tick(struct cn_linkset *ls, cn_ns now)
{
	uint32_t repeat = 0;

	if (ls->phase != CN_LINKSET_CHOSEN) {
		return 0;
	}
	for (uint32_t i = 0; i < ls->n; i++) {
		look_at(ls, &ls->link[i], now);
	}
	ls->waits = ls->waits && !is_answered(ls);
	/* Who looks late asks late, and gives the same time to answer. */
	if (ls->waits && now >= ls->quiet_at + ls->switch_ns && ls->asked_at != 0 &&
		now >= ls->asked_at + ls->switch_ns / 2) {
		repeat = give_up(ls, now);
	}
	choose(ls);
	return repeat;
}
