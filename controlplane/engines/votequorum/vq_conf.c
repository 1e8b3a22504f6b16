/* SPDX-License-Identifier: BSD-3-Clause */
/* What votequorum is configured to do; see vq_conf.h. */
#include "controlplane/engines/votequorum/vq_conf.h"

#include "rings/base/key_name.h"

#include <fnmatch.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

/** The nodes, as the list of them says. */
struct list {
	bool there;
	bool equal;      /**< all have one vote */
	uint32_t n;      /**< nodes */
	uint32_t voters; /**< nodes with votes */
	uint32_t sum;    /**< of votes */
	uint32_t mine;   /**< votes */
};

static bool has(struct cn_map *keys, const char *key)
{
	struct cn_map_value v;

	return keys->ops->get(keys, key, &v) == 0;
}

static bool flag(struct cn_map *keys, const char *key)
{
	return cn_map_u8(keys, key, 0) != 0;
}

/** Whether the rest of a node's key, after its position, is ".ringN_addr". */
static bool is_address(const char *rest)
{
	return fnmatch(".ring[0-7]_addr", rest, 0) == 0;
}

/** A section without an address on any link is no node, and ends nothing. */
static struct list read_list(struct cn_map *keys)
{
	static const char prefix[] = "nodelist.node.";
	struct list l = {.equal = true, .mine = 1};
	const char *at = NULL;
	unsigned long counted = ULONG_MAX; /* the keys of one section follow each other */
	uint32_t own = 0;

	l.there = cn_map_get_num(keys, "nodelist.local_node_pos", CN_MAP_U32, &own) == 0;
	while (l.there && (at = keys->ops->next(keys, prefix, at, NULL)) != NULL) {
		char *end;
		unsigned long pos = strtoul(at + strlen(prefix), &end, 10);
		uint32_t votes;

		if (!is_address(end) || pos == counted) {
			continue;
		}
		counted = pos;
		votes = cn_map_u32(keys, CN_KEY_NAME("nodelist.node.%lu.quorum_votes", pos), 1);
		l.equal = l.equal && votes == 1;
		l.sum += votes;
		l.n++;
		l.voters += votes != 0;
		if (pos == own) {
			l.mine = votes;
		}
	}
	return l;
}

bool cn_vq_conf_lists(struct cn_map *keys, uint32_t id)
{
	const char *at = NULL;

	while ((at = keys->ops->next(keys, "nodelist.node.", at, NULL)) != NULL) {
		if (fnmatch("*.nodeid", at, 0) == 0 && cn_map_u32(keys, at, 0) == id) {
			return true;
		}
	}
	return false;
}

/** Node ids, separated by blanks. @return false: something else */
static bool read_ids(const char *text, struct cn_vote_conf *c)
{
	while (*text != '\0') {
		char *end;
		unsigned long id = strtoul(text, &end, 10);

		if (end == text || id == 0 || id > UINT32_MAX || *text == '-' || *text == '+' ||
			c->n_list == CN_NODES_MAX) {
			return false;
		}
		c->list[c->n_list++] = (uint32_t)id;
		text = end + strspn(end, " \t");
		if (*end != '\0' && text == end) {
			return false;
		}
	}
	return c->n_list != 0;
}

static void read_tie(struct cn_map *keys, struct cn_vq_conf *ret)
{
	const char *node = cn_map_str(keys, "quorum.auto_tie_breaker_node");

	if (!ret->tie_is_set) {
		if (node != NULL) {
			ret->warning = "auto_tie_breaker_node has no effect without "
				       "auto_tie_breaker.";
		}
	} else if (node == NULL || strcmp(node, "lowest") == 0) {
		ret->vote.tie = CN_VOTE_TIE_LOWEST;
	} else if (strcmp(node, "highest") == 0) {
		ret->vote.tie = CN_VOTE_TIE_HIGHEST;
	} else if (read_ids(node, &ret->vote)) {
		ret->vote.tie = CN_VOTE_TIE_LIST;
	} else {
		ret->warning = "auto_tie_breaker_node is not lowest, highest or a list of node "
			       "ids: auto_tie_breaker is off.";
	}
}

/** Votes of the device. @return NULL, or why the device cannot be had */
static const char *read_device(struct cn_map *keys, struct list *l, struct cn_vq_conf *ret)
{
	const struct cn_vote_conf *c = &ret->vote;
	bool expected = cn_map_u32(keys, "quorum.expected_votes", 0) != 0;
	uint32_t votes = 0;

	if (c->last_man || c->downscale || c->tie != CN_VOTE_TIE_NONE) {
		ret->refused_key = c->last_man    ? "quorum.last_man_standing"
				   : c->downscale ? "quorum.allow_downscale"
						  : "quorum.auto_tie_breaker";
		return "A quorum device excludes last_man_standing, auto_tie_breaker and "
		       "allow_downscale.";
	}
	if (cn_map_get_num(keys, "quorum.device.votes", CN_MAP_U32, &votes) != 0) {
		if (expected || !l->equal || !l->there) {
			ret->refused_key = "quorum.device.model";
			return "quorum.device.votes is needed if expected_votes is set or a node's "
			       "quorum_votes is not 1.";
		}
		votes = l->n - 1;
		l->sum += votes;
	}
	ret->vote.device_votes = votes;
	return NULL;
}

/** Combinations with the tie breaker; l: without the device. @return NULL, or why it is refused */
static const char *check_tie(const struct list *l, struct cn_vq_conf *ret)
{
	struct cn_vote_conf *c = &ret->vote;

	if (c->tie == CN_VOTE_TIE_NONE) {
		return NULL;
	}
	if (c->two_node) {
		c->two_node = false;
		ret->warning = "two_node and auto_tie_breaker exclude each other: two_node is off.";
	}
	if (l->sum % 2 == 0 || c->wait_for_all) {
		return NULL;
	}
	if (c->last_man) {
		ret->refused_key = "quorum.last_man_standing";
		return "auto_tie_breaker with last_man_standing and an odd number of votes needs "
		       "wait_for_all.";
	}
	c->tie = CN_VOTE_TIE_NONE;
	ret->warning = "auto_tie_breaker with an odd number of votes needs wait_for_all: "
		       "auto_tie_breaker is off.";
	return NULL;
}

/** What is read once. */
static void read_start(struct cn_map *keys, struct cn_vq_conf *ret)
{
	struct cn_vote_conf *c = &ret->vote;

	ret->wait_is_set = has(keys, "quorum.wait_for_all");
	c->wait_for_all = ret->wait_is_set ? flag(keys, "quorum.wait_for_all") : c->two_node;
	c->last_man = flag(keys, "quorum.last_man_standing");
	c->downscale = flag(keys, "quorum.allow_downscale");
	c->tracking = c->downscale || flag(keys, "quorum.expected_votes_tracking");
	ret->window = cn_map_u32(keys, "quorum.last_man_standing_window", 10000);
	ret->tie_is_set = flag(keys, "quorum.auto_tie_breaker");
	read_tie(keys, ret);
	ret->tie = c->tie;
}

/** What was. */
static void keep_start(const struct cn_vq_conf *running, struct cn_vq_conf *ret)
{
	struct cn_vote_conf *c = &ret->vote;

	ret->wait_is_set = running->wait_is_set;
	c->wait_for_all = running->wait_is_set ? running->vote.wait_for_all : c->two_node;
	c->last_man = running->vote.last_man;
	c->downscale = running->vote.downscale;
	c->tracking = running->vote.tracking;
	ret->window = running->window;
	ret->tie_is_set = running->tie_is_set;
	ret->tie = running->tie;
	c->tie = running->tie;
	c->n_list = running->vote.n_list;
	memcpy(c->list, running->vote.list, sizeof c->list);
}

const char *cn_vq_conf_read(
	struct cn_map *keys, const struct cn_vq_conf *running, struct cn_vq_conf *ret)
{
	struct cn_vote_conf *c = &ret->vote;
	struct list l = read_list(keys);
	const char *model = cn_map_str(keys, "quorum.device.model");
	uint32_t expected = cn_map_u32(keys, "quorum.expected_votes", 0);
	const char *why = NULL;

	memset(ret, 0, sizeof *ret);
	ret->device = model != NULL && model[0] != '\0';
	c->two_node = flag(keys, "quorum.two_node");
	if (ret->device && c->two_node) {
		ret->refused_key = "quorum.two_node";
		why = "two_node and a quorum device exclude each other.";
		/* Of these two the one that is at work stays. */
		ret->device_works = running != NULL && running->device_works;
		c->two_node = !ret->device_works;
	}
	if (running == NULL) {
		read_start(keys, ret);
	} else {
		keep_start(running, ret);
	}
	ret->timeout = cn_map_u32(keys, "quorum.device.timeout", 10000);
	ret->sync_timeout = cn_map_u32(keys, "quorum.device.sync_timeout", 30000);
	c->votes = l.there ? l.mine : cn_map_u32(keys, "quorum.votes", 1);
	c->listed_votes = l.sum;
	c->listed_voters = l.voters;
	if (why == NULL) {
		why = check_tie(&l, ret);
	}
	if (ret->device && (why == NULL || ret->device_works)) {
		const char *no = read_device(keys, &l, ret);
		why = why != NULL ? why : no;
	}
	/* With tracking the highest that was seen counts, and at the start that is the list's. */
	c->expected = expected == 0 || (c->tracking && l.there) ? l.sum : expected;
	if (why == NULL && c->expected == 0) {
		ret->refused_key = "quorum.expected_votes";
		why = "The expected votes are unknown: add a nodelist, or set "
		      "quorum.expected_votes.";
	}
	if (why == NULL && ret->device && expected != 0 && expected < c->device_votes + 2) {
		ret->refused_key = "quorum.expected_votes";
		why = "quorum.expected_votes must exceed the quorum device's votes by at least 2.";
	}
	return why;
}
