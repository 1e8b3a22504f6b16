/* SPDX-License-Identifier: BSD-3-Clause */
/* A cluster that counts votes; see votes_cluster.h. */
#include "tests/model/votes_cluster.h"

#include "controlplane/cmap/cmap_store.h"
#include "rings/base/assert.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define MAX CN_VOTES_CLUSTER_MAX

/* Configuration. */

static void set_number(struct cn_map *m, const char *key, const char *value, bool wide)
{
	uint32_t v = (uint32_t)strtoul(value, NULL, 10);

	cn_assert((wide ? cn_map_set_u32(m, key, v) : cn_map_set_u8(m, key, (uint8_t)v)) == 0);
}

static void set_votes(struct cn_map *m, char *list)
{
	char *save = NULL;
	char key[64];
	unsigned i = 0;

	for (char *v = strtok_r(list, ",", &save); v != NULL; v = strtok_r(NULL, ",", &save)) {
		(void)snprintf(key, sizeof key, "nodelist.node.%u.quorum_votes", i++);
		set_number(m, key, v, true);
	}
}

/** One key=value. A list of nodes has commas where the file has blanks. */
static void set_key(struct cn_map *m, char *word)
{
	char *value = strchr(word, '=');
	char key[64];

	cn_assert(value != NULL);
	*value++ = '\0';
	(void)snprintf(key, sizeof key, "quorum.%s", word);
	if (strcmp(word, "votes") == 0) {
		set_votes(m, value);
	} else if (strcmp(word, "device") == 0) {
		cn_assert(cn_map_set_str(m, "quorum.device.model", "net") == 0);
		set_number(m, "quorum.device.votes", value, true);
	} else if (strcmp(word, "auto_tie_breaker_node") == 0) {
		for (char *p = value; *p != '\0'; p++) {
			*p = *p == ',' ? ' ' : *p;
		}
		cn_assert(cn_map_set_str(m, key, value) == 0);
	} else {
		set_number(m, key, value, strcmp(word, "expected_votes") == 0);
	}
}

const char *cn_votes_cluster_conf(struct cn_votes_cluster *c, const char *text)
{
	struct cn_cmap_store *store;
	struct cn_map *m;
	const char *why = NULL;
	char *copy = strdup(text);
	char *save = NULL;
	char *word = strtok_r(copy, " ", &save);
	char key[64];

	memset(c, 0, sizeof *c);
	cn_assert(word != NULL && cn_cmap_store_open(&store) == 0);
	m = cn_cmap_store_map(store);
	c->n = (uint32_t)strtoul(word, NULL, 10);
	cn_assert(c->n >= 1 && c->n <= MAX);
	for (uint32_t i = 0; i < c->n; i++) {
		(void)snprintf(key, sizeof key, "nodelist.node.%u.ring0_addr", i);
		cn_assert(cn_map_set_str(m, key, "10.1.1.1") == 0);
	}
	while ((word = strtok_r(NULL, " ", &save)) != NULL) {
		if (strcmp(word, "master_wins=1") == 0) {
			c->master_wins = true; /* no key: the device's program says it */
		} else {
			set_key(m, word);
		}
	}
	for (uint32_t i = 0; why == NULL && i < c->n; i++) {
		cn_assert(cn_map_set_u32(m, "nodelist.local_node_pos", i) == 0);
		why = cn_vq_conf_read(m, NULL, &c->conf[i]);
	}
	cn_cmap_store_close(store);
	free(copy);
	return why;
}

/* The exchange. */

static struct cn_vote_info info_of(const struct cn_vote *v, uint32_t flags)
{
	const struct cn_vote_node *us = cn_vote_self(v);

	return (struct cn_vote_info){.node = us->id,
		.votes = us->votes,
		.expected = us->expected,
		.flags = us->flags | flags};
}

/** Everybody of a partition hears it. */
static void say(struct cn_votes_cluster *c, uint32_t part, const struct cn_vote_info *info)
{
	for (uint32_t i = 0; i < c->n; i++) {
		if (!c->node[i].up || c->node[i].part != part) {
			continue;
		}
		if (c->orders != NULL && info->node == i + 1) {
			/* Theirs believes what it said of itself, however old that is. */
			(void)cn_vote_flags(&c->node[i].vote, info->flags, ~info->flags);
		}
		cn_vote_hear(&c->node[i].vote, info);
	}
}

/** The view takes effect on the nodes whose time is now. */
static void activate(struct cn_votes_cluster *c, const uint32_t *ids, uint32_t n,
	const uint32_t *when, uint32_t now)
{
	for (uint32_t k = 0; k < n; k++) {
		if (when[k] == now) {
			cn_vote_activate(&c->node[ids[k] - 1].vote);
		}
	}
}

/** Who of n speaks when: by id, but the simulator's processes overtake each other at times. */
static void take_turns(struct cn_votes_cluster *c, uint32_t n, uint32_t *ret_speaker)
{
	bool race = c->orders != NULL && cn_rnd_below(c->orders, 4) == 0;

	for (uint32_t k = 0; k < n; k++) {
		uint32_t turn = race ? cn_rnd_below(c->orders, k + 1) : k;

		memmove(&ret_speaker[turn + 1], &ret_speaker[turn],
			(k - turn) * sizeof *ret_speaker);
		ret_speaker[turn] = k;
	}
}

/** All that a synchronisation does, and what comes some time after. */
static void synchronise_once(struct cn_votes_cluster *c, uint32_t part)
{
	struct cn_vote_info info[MAX];
	uint32_t ids[MAX];
	uint32_t when[MAX];
	uint32_t speaker[MAX] = {0};
	bool window[MAX] = {false};
	uint32_t n = 0;
	/* Each says how it stands by then, and not how it stood when the view came. */
	bool late = c->orders != NULL && cn_rnd_below(c->orders, 2) == 0;

	for (uint32_t i = 0; i < c->n; i++) {
		if (c->node[i].up && c->node[i].part == part) {
			ids[n++] = i + 1;
		}
	}
	for (uint32_t k = 0; k < n; k++) {
		struct cn_vote *v = &c->node[ids[k] - 1].vote;

		if (c->forgets) {
			v->held.n = 0;
		}
		window[k] = cn_vote_view(v, ids, n);
		info[k] = info_of(v, 0);
		when[k] = c->orders == NULL ? n : cn_rnd_below(c->orders, n + 1);
	}
	take_turns(c, n, speaker);
	for (uint32_t turn = 0; turn < n; turn++) {
		uint32_t k = speaker[turn];

		activate(c, ids, n, when, turn);
		if (late) {
			info[k] = info_of(&c->node[ids[k] - 1].vote, 0);
		}
		say(c, part, &info[k]);
		for (uint32_t i = 0; i < n; i++) {
			cn_vote_hear_device(&c->node[ids[i] - 1].vote, ids[k],
				c->conf[ids[k] - 1].vote.device_votes);
		}
	}
	activate(c, ids, n, when, n);
	for (uint32_t k = 0; k < n; k++) {
		if (window[k]) {
			cn_vote_last_man(&c->node[ids[k] - 1].vote);
		}
	}
}

/** A partition has new members. The simulator makes its ring anew more than once at times. */
static void synchronise(struct cn_votes_cluster *c, uint32_t part)
{
	synchronise_once(c, part);
	if (c->orders != NULL && cn_rnd_below(c->orders, 3) == 0) {
		synchronise_once(c, part);
	}
}

/* What can be done. */

/** The first partition that there is. */
static uint32_t first_part(const struct cn_votes_cluster *c)
{
	uint32_t part = c->parts;

	for (uint32_t i = 0; i < c->n; i++) {
		if (c->node[i].up) {
			part = CN_MIN(part, c->node[i].part);
		}
	}
	return part;
}

static void up(struct cn_votes_cluster *c, uint32_t i)
{
	struct cn_votes_node *node = &c->node[i];
	uint32_t part = first_part(c);
	struct cn_vote_info info;

	node->part = part;
	c->parts = CN_MAX(c->parts, part + 1);
	node->up = true;
	cn_vote_init(&node->vote, i + 1, &c->conf[i].vote, 0);
	info = info_of(&node->vote, 0);
	/* In the simulator the new view may overtake a node's first word. */
	if (c->orders == NULL || cn_rnd_below(c->orders, 2) == 0) {
		say(c, part, &info);
	}
	synchronise(c, part);
}

static void down(struct cn_votes_cluster *c, uint32_t i, bool leaves)
{
	if (leaves && c->conf[i].vote.downscale) {
		struct cn_vote_info info = info_of(&c->node[i].vote, CN_VOTE_LEAVING);

		say(c, c->node[i].part, &info);
	}
	c->node[i].up = false;
	synchronise(c, c->node[i].part);
}

/** The device votes for these nodes, and for no other. */
static void device(struct cn_votes_cluster *c, uint32_t mask)
{
	for (uint32_t i = 0; i < c->n; i++) {
		struct cn_vote *v = &c->node[i].vote;
		uint32_t has =
			CN_VOTE_REGISTERED | CN_VOTE_ALIVE | (c->master_wins ? CN_VOTE_MASTER : 0u);
		uint32_t cast = (mask & 1u << i) != 0 ? CN_VOTE_CAST : 0u;
		struct cn_vote_info info;

		if (c->node[i].up) {
			cn_vote_master_wins(v, c->master_wins);
			(void)cn_vote_flags(v, has | cast, CN_VOTE_CAST & ~cast); /* all hear it */
			info = info_of(v, 0);
			say(c, c->node[i].part, &info);
		}
	}
}

/** Members change: it has to make up its mind again. */
static void forget_device(struct cn_votes_cluster *c)
{
	if (!c->abrupt) {
		device(c, 0);
	}
	for (uint32_t i = 0; i < c->n; i++) {
		if (c->node[i].up) {
			(void)cn_vote_flags(&c->node[i].vote, 0, CN_VOTE_CAST); /* told later */
		}
	}
}

/** The nodes of a mask become a partition of their own. All rings are made anew. */
static void split(struct cn_votes_cluster *c, uint32_t mask)
{
	for (uint32_t i = 0; i < c->n; i++) {
		if ((mask & 1u << i) != 0) {
			c->node[i].part = c->parts;
		}
	}
	for (uint32_t part = 0; part <= c->parts; part++) {
		synchronise(c, part);
	}
	c->parts++;
}

static void join(struct cn_votes_cluster *c)
{
	uint32_t part = first_part(c);

	for (uint32_t i = 0; i < c->n; i++) {
		c->node[i].part = part;
	}
	synchronise(c, part);
}

/** Is all that there is together? */
static bool is_whole(const struct cn_votes_cluster *c)
{
	for (uint32_t i = 0; i < c->n; i++) {
		if (!c->node[i].up || c->node[i].part != c->node[0].part ||
			!c->node[i].vote.quorate) {
			return false;
		}
	}
	return true;
}

/** Nodes of a list, all of them up or all of them down. @return 0: they are not */
static uint32_t mask_of(const struct cn_votes_cluster *c, const char *list, bool are_up)
{
	uint32_t mask = 0;
	char *end;

	for (const char *p = list; *p != '\0'; p = *end == ',' ? end + 1 : end) {
		unsigned long id = strtoul(p, &end, 10);

		if (end == p || id < 1 || id > c->n || c->node[id - 1].up != are_up) {
			return 0;
		}
		mask |= 1u << (id - 1);
	}
	return mask;
}

static bool of_one_part(const struct cn_votes_cluster *c, uint32_t mask)
{
	uint32_t first = mask == 0 ? 0 : c->node[__builtin_ctz(mask)].part;

	for (uint32_t i = 0; i < c->n; i++) {
		if ((mask & 1u << i) != 0 && c->node[i].part != first) {
			return false;
		}
	}
	return true;
}

bool cn_votes_cluster_do(struct cn_votes_cluster *c, const char *text)
{
	const char *space = strchr(text, ' ');
	const char *list = space == NULL ? "" : space + 1;
	bool ups = strncmp(text, "up ", 3) == 0;
	uint32_t mask = mask_of(c, list, !ups);
	bool only_lost = !ups && strcmp(text, "join") != 0 && of_one_part(c, mask);

	if (strncmp(text, "device ", 7) == 0) {
		device(c, mask);
		return mask != 0 && c->conf[0].device && of_one_part(c, mask);
	}
	if (c->conf[0].device) {
		forget_device(c);
	}
	if (strcmp(text, "start") == 0) {
		for (uint32_t i = 0; i < c->n; i++) {
			up(c, i);
		}
	} else if (strcmp(text, "join") == 0) {
		join(c);
	} else if (mask == 0) {
		return false;
	} else if (strncmp(text, "split ", 6) == 0) {
		split(c, mask);
	} else if (ups) {
		up(c, (uint32_t)__builtin_ctz(mask));
	} else {
		down(c, (uint32_t)__builtin_ctz(mask), text[0] == 'l');
	}
	if (c->conf[0].device && c->abrupt) {
		device(c, 0);
	}
	c->pristine = is_whole(c) || (c->pristine && only_lost);
	return true;
}

/* How it stands. */

static bool has_part(const struct cn_votes_cluster *c, uint32_t i, uint32_t before)
{
	for (uint32_t k = 0; k < before; k++) {
		if (c->node[k].up && c->node[k].part == c->node[i].part) {
			return true;
		}
	}
	return false;
}

void cn_votes_cluster_text(const struct cn_votes_cluster *c, char *buf, size_t cap)
{
	char bits[MAX + 1];
	size_t len = 0;

	buf[0] = '\0';
	for (uint32_t i = 0; i < c->n; i++) {
		uint32_t n = 0;

		if (!c->node[i].up || has_part(c, i, i)) {
			continue;
		}
		for (uint32_t k = i; k < c->n; k++) {
			if (c->node[k].up && c->node[k].part == c->node[i].part) {
				len += (size_t)snprintf(buf + len, cap - len, "%s%u",
					n != 0 ? "," : (len == 0 ? "" : " "), k + 1);
				bits[n++] = c->node[k].vote.quorate ? '1' : '0';
			}
		}
		bits[n] = '\0';
		len += (size_t)snprintf(buf + len, cap - len, "=%s", bits);
		cn_assert(len < cap);
	}
}

uint32_t cn_votes_cluster_quorate(const struct cn_votes_cluster *c)
{
	uint32_t n = 0;

	for (uint32_t part = 0; part < c->parts; part++) {
		bool any = false;

		for (uint32_t i = 0; i < c->n; i++) {
			any = any ||
			      (c->node[i].up && c->node[i].part == part && c->node[i].vote.quorate);
		}
		n += any;
	}
	return n;
}
