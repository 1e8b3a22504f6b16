/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The arithmetic of votes; see vote.h. Every change ends in recount(), which computes the quorum
 * from the expected votes and then decides. Sums saturate: a hostile node's votes cannot wrap them.
 */
#include "controlplane/engines/votequorum/vote.h"

#include "controlplane/engines/votequorum/vote_outlook.h"
#include "rings/base/assert.h"
#include "rings/base/ids.h"

#include <string.h>

/** How a count may change things. */
struct count {
	bool decrease; /**< the quorum may become smaller */
	bool by_nodes; /**< from now on the members are the expected nodes */
};

static uint32_t add(uint32_t a, uint32_t b)
{
	return a > UINT32_MAX - b ? UINT32_MAX : a + b;
}

/** More than half. */
static uint32_t majority(uint32_t votes)
{
	return votes / 2 + 1;
}

/* Nodes. */

/** Place of a node, or where it would be. */
static uint32_t place(const struct cn_vote *v, uint32_t id)
{
	uint32_t lo = 0;
	uint32_t hi = v->n;

	while (lo < hi) {
		uint32_t mid = lo + (hi - lo) / 2;

		if (v->nodes[mid].id < id) {
			lo = mid + 1;
		} else {
			hi = mid;
		}
	}
	return lo;
}

static struct cn_vote_node *find(struct cn_vote *v, uint32_t id)
{
	uint32_t at = place(v, id);

	return at < v->n && v->nodes[at].id == id ? &v->nodes[at] : NULL;
}

static struct cn_vote_node *self(struct cn_vote *v)
{
	struct cn_vote_node *us = find(v, v->self);

	cn_assert(us != NULL);
	return us;
}

const struct cn_vote_node *cn_vote_node(const struct cn_vote *v, uint32_t id)
{
	uint32_t at = place(v, id);

	return at < v->n && v->nodes[at].id == id ? &v->nodes[at] : NULL;
}

const struct cn_vote_node *cn_vote_self(const struct cn_vote *v)
{
	const struct cn_vote_node *us = cn_vote_node(v, v->self);

	cn_assert(us != NULL);
	return us;
}

/** Forgets an absent node to make room for another. @return false: all are present */
static bool forget_one(struct cn_vote *v)
{
	for (uint32_t i = 0; i < v->n; i++) {
		if (v->nodes[i].state == CN_VOTE_DEAD && v->nodes[i].id != v->self) {
			memmove(&v->nodes[i], &v->nodes[i + 1],
				(v->n - i - 1) * sizeof v->nodes[0]);
			v->n--;
			return true;
		}
	}
	return false;
}

/** Adds an unknown node. @return NULL: there is no room */
static struct cn_vote_node *insert(struct cn_vote *v, uint32_t id)
{
	uint32_t at;

	if (v->n == CN_VOTE_NODES_MAX && !forget_one(v)) {
		return NULL;
	}
	at = place(v, id);
	memmove(&v->nodes[at + 1], &v->nodes[at], (v->n - at) * sizeof v->nodes[0]);
	v->nodes[at] = (struct cn_vote_node){.id = id, .state = CN_VOTE_DEAD};
	v->n++;
	return &v->nodes[at];
}

static bool is_member(const struct cn_vote *v, uint32_t id)
{
	const struct cn_vote_node *n = cn_vote_node(v, id);

	return n != NULL && n->state == CN_VOTE_MEMBER;
}

static void expect_all(struct cn_vote *v, uint32_t expected)
{
	for (uint32_t i = 0; i < v->n; i++) {
		if (v->nodes[i].state == CN_VOTE_MEMBER) {
			v->nodes[i].expected = expected;
		}
	}
}

/* The decision. */

static void set_waiting(struct cn_vote *v, bool waiting)
{
	struct cn_vote_node *us = self(v);

	us->flags = waiting ? us->flags | CN_VOTE_WAITING : us->flags & ~(uint32_t)CN_VOTE_WAITING;
	if (v->waiting != waiting) {
		v->waiting = waiting;
		v->events |= CN_VOTE_EV_WAITING;
	}
}

/** Remembers who the quorate partition's first and last nodes are. */
static void record_range(struct cn_vote *v)
{
	uint32_t lowest = v->self;
	uint32_t highest = v->self;

	for (uint32_t i = 0; i < v->n; i++) {
		if (v->nodes[i].state == CN_VOTE_MEMBER) {
			lowest = CN_MIN(lowest, v->nodes[i].id);
			highest = CN_MAX(highest, v->nodes[i].id);
		}
	}
	if (lowest != v->lowest || highest != v->highest) {
		v->lowest = lowest;
		v->highest = highest;
		v->events |= CN_VOTE_EV_RANGE;
	}
}

/**
 * The first node of the list that is present wins, unless an earlier one was present when we last
 * had quorum: that one may have quorum elsewhere, however often our own ring has formed since.
 */
static bool list_wins(const struct cn_vote *v)
{
	for (uint32_t i = 0; i < v->conf.n_list; i++) {
		if (is_member(v, v->conf.list[i])) {
			return true;
		}
		if (cn_ids_has(v->held.id, v->held.n, v->conf.list[i]) ||
			cn_ids_has(v->before.id, v->before.n, v->conf.list[i])) {
			return false;
		}
	}
	return false;
}

static bool tie_wins(const struct cn_vote *v)
{
	switch (v->conf.tie) {
	case CN_VOTE_TIE_LOWEST:
		return is_member(v, v->lowest);
	case CN_VOTE_TIE_HIGHEST:
		return is_member(v, v->highest);
	case CN_VOTE_TIE_LIST:
		return list_wins(v);
	case CN_VOTE_TIE_NONE:
		break;
	}
	return false;
}

/**
 * Exactly half is present, and fewer nodes are gone than would be quorate: both since the last view
 * and since we last had quorum, however often our own ring has formed since.
 */
static bool is_tie(const struct cn_vote *v, uint32_t total)
{
	uint32_t most = CN_MAX(v->before.n, v->held.n);
	int64_t gone = (int64_t)most - (int64_t)v->now.n;

	return total == cn_vote_self(v)->expected / 2 && gone < (int64_t)v->quorum;
}

static bool device_wins(const struct cn_vote *v)
{
	const uint32_t both = CN_VOTE_MASTER | CN_VOTE_CAST;

	for (uint32_t i = 0; i < v->n; i++) {
		const struct cn_vote_node *n = &v->nodes[i];

		if (n->state == CN_VOTE_MEMBER && (n->flags & both) == both) {
			return true;
		}
	}
	return false;
}

/** Has a node of the view not reported yet? Its votes are then missing from any count. */
static bool awaits_report(const struct cn_vote *v)
{
	for (uint32_t i = 0; v->syncing && i < v->now.n; i++) {
		const struct cn_vote_node *n = cn_vote_node(v, v->now.id[i]);

		if (n == NULL || n->state == CN_VOTE_DEAD) {
			return true;
		}
	}
	return false;
}

static void decide(struct cn_vote *v, uint32_t total)
{
	struct cn_vote_node *us = self(v);
	bool quorate = total >= v->quorum;

	if (v->conf.wait_for_all && v->waiting) {
		if (total != us->expected) {
			return;
		}
		set_waiting(v, false);
	}
	if (quorate) {
		record_range(v);
	}
	quorate = quorate || (is_tie(v, total) && tie_wins(v)) ||
		  (v->conf.master_wins && device_wins(v));
	/* wait_for_all must not begin between two reports, which come in any order. */
	if (!quorate && v->conf.wait_for_all && awaits_report(v)) {
		return;
	}
	if (quorate) {
		v->held = v->now;
	}
	us->flags = quorate ? us->flags | CN_VOTE_QUORATE : us->flags & ~(uint32_t)CN_VOTE_QUORATE;
	if (v->conf.wait_for_all) {
		set_waiting(v, !quorate);
	}
	if (v->quorate != quorate) {
		v->quorate = quorate;
		v->events |= CN_VOTE_EV_QUORATE;
	}
}

/* The quorum. */

struct sum {
	uint32_t total;
	uint32_t expected;
	uint32_t nodes;
};

static struct sum sum_members(const struct cn_vote *v)
{
	struct sum s = {0};

	for (uint32_t i = 0; i < v->n; i++) {
		const struct cn_vote_node *n = &v->nodes[i];

		if (n->state == CN_VOTE_MEMBER) {
			s.total = add(s.total, n->votes);
			s.expected = CN_MAX(s.expected, n->expected);
			s.nodes++;
		}
	}
	return s;
}

/** Adds the device and its votes, if that node casts them. */
static void count_device(const struct cn_vote *v, const struct cn_vote_node *node, struct sum *s)
{
	if ((node->flags & CN_VOTE_CAST) != 0) {
		s->total = add(s->total, v->device);
		s->nodes++;
	}
}

/** The larger of both majorities, not below `least`. With two_node, one or two need one vote. */
static uint32_t quorum_for(const struct cn_vote *v, const struct sum *s, uint32_t least)
{
	if (v->conf.two_node && s->nodes <= 2) {
		return 1;
	}
	return CN_MAX(least, majority(CN_MAX(s->expected, s->total)));
}

/** The quorum from now on. expected: 0: what the members expect. *ret_total: votes that count. */
static uint32_t new_quorum(
	const struct cn_vote *v, bool decrease, uint32_t expected, uint32_t *ret_total)
{
	struct sum s = sum_members(v);

	if (v->conf.downscale && decrease && expected > 0) {
		expected = CN_MAX(v->barrier, expected);
	}
	if (expected > 0) {
		s.expected = expected;
	}
	count_device(v, cn_vote_self(v), &s);
	*ret_total = s.total;
	return quorum_for(v, &s, decrease ? 0 : v->quorum);
}

static void track(struct cn_vote *v)
{
	if (v->conf.tracking && self(v)->expected > v->tracked) {
		v->tracked = self(v)->expected;
		v->events |= CN_VOTE_EV_BARRIER;
	}
}

static void recount(struct cn_vote *v, struct count how)
{
	struct sum s = sum_members(v);
	uint32_t total = add(s.total, v->device);
	uint32_t count = how.by_nodes ? s.nodes + (v->device > 0 ? 1 : 0) : 0;
	struct cn_vote_node *us = self(v);

	if (total > us->expected) {
		us->expected = total;
		v->events |= CN_VOTE_EV_EXPECTED;
	}
	track(v);
	v->quorum = new_quorum(v, how.decrease, count, &total);
	if (count != 0) {
		expect_all(v, count);
	}
	decide(v, total);
}

/* Life. */

static uint32_t expected_of(const struct cn_vote *v)
{
	return v->conf.tracking && v->tracked != 0 ? v->tracked : v->conf.expected;
}

void cn_vote_init(
	struct cn_vote *v, uint32_t self_id, const struct cn_vote_conf *conf, uint32_t tracked)
{
	struct cn_vote_node *us;

	memset(v, 0, sizeof *v);
	v->conf = *conf;
	cn_assert(conf->n_list <= CN_NODES_MAX);
	v->self = self_id;
	v->tracked = tracked;
	us = insert(v, self_id);
	us->state = CN_VOTE_MEMBER;
	us->votes = conf->votes;
	us->expected = expected_of(v);
	us->flags = CN_VOTE_FIRST;
	v->device = conf->device_votes;
	v->barrier = us->expected;
	if (conf->wait_for_all) {
		set_waiting(v, true);
	}
	recount(v, (struct count){0});
}

void cn_vote_configure(struct cn_vote *v, const struct cn_vote_conf *conf)
{
	struct cn_vote_node *us = self(v);
	bool wait = conf->wait_for_all;

	if (v->conf.wait_for_all && !wait) {
		set_waiting(v, false);
	}
	v->conf.wait_for_all = wait;
	v->conf.two_node = conf->two_node;
	v->conf.tie = conf->tie;
	v->conf.votes = conf->votes;
	v->conf.expected = conf->expected;
	v->conf.device_votes = conf->device_votes;
	v->conf.listed_votes = conf->listed_votes;
	v->conf.listed_voters = conf->listed_voters;
	us->votes = conf->votes;
	us->expected = expected_of(v);
	v->device = conf->device_votes;
	if (v->barrier != us->expected) {
		v->barrier = us->expected;
		v->events |= CN_VOTE_EV_BARRIER;
	}
}

static bool wants_last_man(const struct cn_vote *v, bool left)
{
	if (!v->conf.last_man) {
		return false;
	}
	return (v->now.n >= v->quorum && left) ||
	       (v->now.n <= v->quorum && v->conf.tie != CN_VOTE_TIE_NONE &&
		       is_member(v, v->lowest));
}

bool cn_vote_view(struct cn_vote *v, const uint32_t *ids, uint32_t n)
{
	bool left = false;

	if (v->syncing && v->conf.wait_for_all && !v->quorate) {
		set_waiting(v, true); /* the ring that would have ended the wait has failed */
	}
	v->syncing = true;
	v->before = v->now;
	v->now.n = CN_MIN(n, CN_NODES_MAX);
	memcpy(v->now.id, ids, v->now.n * sizeof ids[0]);
	if (n > 1) {
		self(v)->flags &= ~(uint32_t)CN_VOTE_FIRST;
	}
	for (uint32_t i = 0; i < v->before.n; i++) {
		struct cn_vote_node *gone = find(v, v->before.id[i]);

		if (gone != NULL && !cn_ids_has(v->now.id, v->now.n, gone->id)) {
			gone->state = CN_VOTE_DEAD;
			left = true;
		}
	}
	return wants_last_man(v, left);
}

void cn_vote_activate(struct cn_vote *v)
{
	v->syncing = false;
	recount(v, (struct count){0});
}

void cn_vote_last_man(struct cn_vote *v)
{
	if (v->conf.last_man && v->quorate) {
		recount(v, (struct count){.decrease = true, .by_nodes = true});
	}
}

/* Reports of nodes. */

/** Applies what a node reports about itself. @return true: something is new */
static bool take(struct cn_vote *v, struct cn_vote_node *n, const struct cn_vote_info *info,
	struct count *how)
{
	const struct cn_vote_node old = *n;

	/* Our own flags are newer here than in a message that was under way. */
	if (n->id != v->self) {
		n->flags = info->flags;
	}
	n->votes = info->votes;
	n->state = CN_VOTE_MEMBER;
	if ((info->flags & CN_VOTE_LEAVING) != 0) {
		n->state = CN_VOTE_GOING;
		*how = (struct count){.decrease = true, .by_nodes = true};
	}
	if (!v->quorate && (info->flags & CN_VOTE_QUORATE) != 0) {
		how->decrease = true;
		self(v)->expected = info->expected;
	}
	n->expected = (info->flags & CN_VOTE_QUORATE) != 0 || v->conf.tracking ? info->expected
									       : self(v)->expected;
	return memcmp(&old, n, sizeof old) != 0;
}

void cn_vote_hear(struct cn_vote *v, const struct cn_vote_info *info)
{
	struct cn_vote_node *n = find(v, info->node);
	struct count how = {0};
	bool fresh = n == NULL;

	if (n == NULL) {
		n = insert(v, info->node);
	}
	if (n == NULL) {
		return;
	}
	fresh = take(v, n, info, &how) || fresh;
	if (info->votes > 1) {
		v->conf.last_man = false;
	}
	if (fresh || info->node == v->self || (info->flags & CN_VOTE_FIRST) != 0) {
		recount(v, how);
	}
	if (v->conf.wait_for_all && (info->flags & CN_VOTE_WAITING) == 0 &&
		(info->flags & CN_VOTE_QUORATE) != 0) {
		set_waiting(v, false);
	}
}

void cn_vote_hear_device(struct cn_vote *v, uint32_t sender, uint32_t votes)
{
	const struct cn_vote_node *n = cn_vote_node(v, sender);
	uint32_t old = v->device;
	bool believe = n != NULL && !v->quorate && (n->flags & CN_VOTE_QUORATE) != 0;

	if (n == NULL) {
		return;
	}
	v->device = believe ? votes : CN_MAX(votes, v->device);
	if (v->device != old) {
		recount(v, (struct count){0});
	}
}

void cn_vote_set_expected(struct cn_vote *v, uint32_t expected)
{
	if (expected == 0) {
		return;
	}
	expect_all(v, expected);
	v->barrier = expected;
	v->events |= CN_VOTE_EV_EXPECTED | CN_VOTE_EV_BARRIER;
	if (v->conf.tracking) {
		self(v)->expected = CN_MAX(expected, v->tracked);
	}
	recount(v, (struct count){.decrease = true});
}

void cn_vote_set_votes(struct cn_vote *v, uint32_t node, uint32_t votes)
{
	struct cn_vote_node *n = find(v, node);

	if (node != 0 && n == NULL) {
		return;
	}
	if (node == 0) {
		v->device = votes;
	} else {
		n->votes = votes;
	}
	recount(v, (struct count){.decrease = true});
}

void cn_vote_stop_waiting(struct cn_vote *v)
{
	set_waiting(v, false);
	recount(v, (struct count){0});
}

bool cn_vote_flags(struct cn_vote *v, uint32_t set, uint32_t clear)
{
	struct cn_vote_node *us = self(v);
	uint32_t old = us->flags;

	us->flags = (us->flags | set) & ~clear;
	return us->flags != old;
}

void cn_vote_master_wins(struct cn_vote *v, bool on)
{
	v->conf.master_wins = on;
}

/* Questions. */

static bool makes_sense(uint32_t quorum, uint32_t total)
{
	return quorum >= total / 2 && quorum <= total;
}

bool cn_vote_may_expect(const struct cn_vote *v, uint32_t expected)
{
	struct sum s = sum_members(v);

	s.expected = expected; /* as it is, whatever the barrier of downscale */
	count_device(v, cn_vote_self(v), &s);
	return expected >= s.total && (!v->quorate || quorum_for(v, &s, 0) <= s.total);
}

bool cn_vote_may_weigh(const struct cn_vote *v, uint32_t node, uint32_t votes)
{
	const struct cn_vote_node *n = cn_vote_node(v, node);
	struct sum s = sum_members(v);

	if (n == NULL) {
		return false;
	}
	if (n->state == CN_VOTE_MEMBER) {
		s.total = add(s.total - n->votes, votes);
	}
	count_device(v, cn_vote_self(v), &s);
	return makes_sense(quorum_for(v, &s, 0), s.total);
}

struct cn_vote_sums cn_vote_sum(const struct cn_vote *v, const struct cn_vote_node *node)
{
	struct sum s = sum_members(v);

	count_device(v, node, &s);
	return (struct cn_vote_sums){.highest = s.expected, .total = s.total};
}

bool cn_vote_may_split(const struct cn_vote *v)
{
	const struct cn_vote_conf *c = &v->conf;

	return c->two_node || c->last_man || c->downscale || c->tie != CN_VOTE_TIE_NONE;
}

uint32_t cn_vote_members(const struct cn_vote *v)
{
	return sum_members(v).total;
}

/** @return the votes of the nodes that are not members */
static uint32_t votes_outside(const struct cn_vote *v)
{
	struct sum s = sum_members(v);
	uint32_t expected = CN_MAX(s.expected, v->conf.expected);
	uint32_t all = v->conf.listed_votes != 0 ? v->conf.listed_votes
						 : expected - CN_MIN(expected, v->device);
	uint32_t voters = v->conf.listed_voters;

	/* A member's votes may have been raised by hand, which takes none from the others. */
	for (uint32_t i = 0; i < v->n; i++) {
		voters -= voters != 0 && v->nodes[i].state == CN_VOTE_MEMBER &&
			  v->nodes[i].votes != 0;
	}
	return CN_MAX(all - CN_MIN(all, s.total), voters);
}

/** @return the fewest votes of nodes with which some history of the cluster gives quorum */
static uint32_t least_quorum(const struct cn_vote *v)
{
	const struct cn_vote_conf *c = &v->conf;
	/* A node that restarts expects what its file says. last_man_standing can end at two. */
	uint32_t expected = c->last_man ? CN_MIN(c->expected, 2u) : c->expected;
	uint32_t least = c->tie != CN_VOTE_TIE_NONE ? expected / 2 : majority(expected);
	bool master_wins = c->master_wins;

	for (uint32_t i = 0; i < v->n; i++) {
		master_wins |= (v->nodes[i].flags & CN_VOTE_MASTER) != 0;
	}
	if (c->two_node || master_wins || least <= v->device) {
		return 1;
	}
	return least - v->device;
}

uint32_t cn_vote_least(const struct cn_vote *v)
{
	/* Expected votes that were lowered by hand count, too. */
	return CN_MIN(least_quorum(v), v->quorum > v->device ? v->quorum - v->device : 1);
}

uint32_t cn_vote_spare(const struct cn_vote *v)
{
	const uint32_t least = cn_vote_least(v);
	const uint32_t outside = votes_outside(v);

	return least > outside ? least - outside - 1 : 0;
}

bool cn_vote_is_contested(const struct cn_vote *v)
{
	return votes_outside(v) >= least_quorum(v);
}

/** @return the node whose presence decides the next tie; 0: none. */
static uint32_t tie_breaker(const struct cn_vote *v)
{
	for (uint32_t i = 0; v->conf.tie == CN_VOTE_TIE_LIST && i < v->conf.n_list; i++) {
		if (cn_ids_has(v->held.id, v->held.n, v->conf.list[i])) {
			return v->conf.list[i];
		}
	}
	return v->conf.tie == CN_VOTE_TIE_LOWEST    ? v->lowest
	       : v->conf.tie == CN_VOTE_TIE_HIGHEST ? v->highest
						    : 0;
}

struct cn_vote_outlook cn_vote_outlook(const struct cn_vote *v)
{
	uint32_t expected = cn_vote_self(v)->expected;
	/* As is_tie() will see it, if each node has one vote. */
	bool may_tie = v->quorate && v->quorum == majority(expected) &&
		       v->held.n < v->quorum + expected / 2;

	if (v->conf.wait_for_all && v->waiting) {
		return (struct cn_vote_outlook){
			.needed = expected, .device = v->device, .wait_for_all = true};
	}
	/* With master_wins the device's vote is a quorum by itself. */
	return (struct cn_vote_outlook){.needed = v->quorum,
		.device = v->conf.master_wins ? v->quorum : v->device,
		.tie_node = may_tie ? tie_breaker(v) : 0,
		.wait_for_all = v->conf.wait_for_all};
}

uint32_t cn_vote_take(struct cn_vote *v)
{
	uint32_t events = v->events;

	v->events = 0;
	return events;
}
