/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Hashes each group of settings. A value that is derived from another group counts as 0, so that
 * one difference is reported once.
 */
#include "controlplane/config/conf_digest.h"

#include "controlplane/config/conf.h"
#include "controlplane/config/schema/schema.h"
#include "rings/base/hash.h"

#include <string.h>

/** What totem.netmtu comes to if it is not written [bytes]. */
#define NETMTU_DEFAULT 1500u
/** @source Corosync 3.1.7 votequorum(5) [ms] */
#define LAST_MAN_WINDOW_DEFAULT 10000u

/** Little-endian, so that hosts of both byte orders agree. */
static void add_number(uint64_t *h, uint64_t v)
{
	for (unsigned i = 0; i < sizeof v; i++) {
		uint8_t byte = (uint8_t)(v >> 8 * i);

		*h = cn_hash(*h, &byte, 1);
	}
}

/** NULL counts as empty, and several blanks count as one. */
static void add_text(uint64_t *h, const char *text)
{
	for (; text != NULL && *text != '\0'; text++) {
		if (text[0] != ' ' || text[1] != ' ') {
			*h = cn_hash(*h, text, 1);
		}
	}
	*h = cn_hash(*h, "", 1);
}

/** Without the scope of an IPv6 address, which names an interface of this host. */
static void add_address(uint64_t *h, const union cn_conf_sockaddr *a)
{
	if (a->sa.sa_family == AF_INET) {
		*h = cn_hash(*h, &a->in.sin_addr, sizeof a->in.sin_addr);
	} else if (a->sa.sa_family == AF_INET6) {
		*h = cn_hash(*h, &a->in6.sin6_addr, sizeof a->in6.sin6_addr);
	}
}

static const char *text_of(const struct cn_conf_tree *t, const char *key, const char *deflt)
{
	const struct cn_conf_item *item = cn_conf_tree_get(t, key);

	return item != NULL ? item->value : deflt;
}

static uint64_t number_of(const struct cn_conf_tree *t, const char *key, uint64_t deflt)
{
	const char *text = text_of(t, key, NULL);
	struct cn_schema_value v;

	return text != NULL && cn_schema_value(cn_schema_find(key), text, &v) == CN_SCHEMA_OK
		       ? v.u
		       : deflt;
}

/** FNV is nearly linear in its last bytes, so two nodes' swapped values could give the same sum. */
static uint64_t scramble(uint64_t h)
{
	return h * (h >> 32 | 1);
}

/** The hashes of the nodes are summed, as their order in the file means nothing. */
static void add_nodes(const struct cn_conf *c, uint64_t *h)
{
	for (const struct cn_conf_node *n = c->nodes; n < c->nodes + c->n_nodes; n++) {
		uint64_t id = CN_HASH_INIT;
		uint64_t addresses;
		uint64_t name_votes;

		add_number(&id, n->nodeid);
		addresses = id;
		name_votes = id;
		/* Only the first link: transports with one link and with two may share a ring. */
		add_address(&addresses, &n->ring[cn_conf_first_link(c)].sa);
		add_text(&name_votes, n->name);
		add_number(&name_votes, n->quorum_votes);
		h[CN_CONF_GROUP_NODES] += scramble(id);
		h[CN_CONF_GROUP_ADDRESSES] += scramble(addresses);
		h[CN_CONF_GROUP_NAMES_VOTES] += scramble(name_votes);
	}
}

static void add_totem(const struct cn_conf *c, uint64_t *h)
{
	const struct cn_conf_totem *t = &c->totem;
	uint64_t extra = c->n_nodes > 2 ? (c->n_nodes - 2) * (uint64_t)t->token_coefficient_ms : 0;
	uint64_t derived = 6 * (uint64_t)CN_MAX(t->token_ms, c->detector.loss_min_ms) / 5;

	add_text(&h[CN_CONF_GROUP_CLUSTER_NAME], t->cluster_name);
	/* The kernel's sockets and DPDK share a ring; multicast and unicast do not. */
	add_address(&h[CN_CONF_GROUP_TRANSPORT], &c->link[0].mcast);
	add_number(&h[CN_CONF_GROUP_TOKEN], t->token_ms - extra);
	add_number(&h[CN_CONF_GROUP_TIMERS], t->token_coefficient_ms);
	add_number(&h[CN_CONF_GROUP_TIMERS], t->consensus_ms == derived ? 0 : t->consensus_ms);
	add_number(&h[CN_CONF_GROUP_TIMERS], t->join_ms);
	add_number(&h[CN_CONF_GROUP_NETMTU], t->netmtu == 0 ? NETMTU_DEFAULT : t->netmtu);
	add_number(&h[CN_CONF_GROUP_WINDOW], t->window_size);
	add_number(&h[CN_CONF_GROUP_WINDOW], t->max_messages);
}

static void add_quorum_options(const struct cn_conf_tree *t, uint64_t *h)
{
	bool two_node = number_of(t, "quorum.two_node", 0) != 0;
	bool last_man = number_of(t, "quorum.last_man_standing", 0) != 0;
	bool tie = number_of(t, "quorum.auto_tie_breaker", 0) != 0;

	add_number(h, two_node);
	add_number(h, number_of(t, "quorum.wait_for_all", two_node) != 0);
	add_number(h, number_of(t, "quorum.allow_downscale", 0) != 0);
	add_number(h, last_man);
	if (last_man) {
		add_number(h,
			number_of(t, "quorum.last_man_standing_window", LAST_MAN_WINDOW_DEFAULT));
	}
	add_text(h, tie ? text_of(t, "quorum.auto_tie_breaker_node", "lowest") : NULL);
}

static void add_quorum(const struct cn_conf *c, const struct cn_conf_tree *t, uint64_t *h)
{
	const char *model = text_of(t, "quorum.device.model", "");
	uint64_t expected = number_of(t, "quorum.expected_votes", 0);
	uint64_t device_votes = number_of(t, "quorum.device.votes", c->n_nodes - 1);
	uint64_t sum = 0;

	for (size_t i = 0; i < c->n_nodes; i++) {
		sum += c->nodes[i].quorum_votes;
	}
	add_text(&h[CN_CONF_GROUP_QUORUM], text_of(t, "quorum.provider", NULL));
	add_number(&h[CN_CONF_GROUP_QUORUM], expected == sum ? 0 : expected);
	add_quorum_options(t, &h[CN_CONF_GROUP_QUORUM_OPTIONS]);
	if (model[0] != '\0') {
		add_text(&h[CN_CONF_GROUP_QUORUM_DEVICE], model);
		add_number(&h[CN_CONF_GROUP_QUORUM_DEVICE],
			device_votes == c->n_nodes - 1 ? UINT64_MAX : device_votes);
		add_text(&h[CN_CONF_GROUP_QUORUM_DEVICE],
			text_of(t, "quorum.device.net.algorithm", "ffsplit"));
	}
}

void cn_conf_digest(
	const struct cn_conf *c, const struct cn_conf_tree *t, uint16_t ret[CN_CONF_GROUP_N])
{
	uint64_t h[CN_CONF_GROUP_N];

	for (unsigned i = 0; i < CN_CONF_GROUP_N; i++) {
		h[i] = CN_HASH_INIT;
	}
	add_nodes(c, h);
	add_totem(c, h);
	add_quorum(c, t, h);
	for (unsigned i = 0; i < CN_CONF_GROUP_N; i++) {
		ret[i] = (uint16_t)(h[i] ^ h[i] >> 16 ^ h[i] >> 32 ^ h[i] >> 48);
	}
}

uint64_t cn_conf_digest_file(const struct cn_conf_tree *t)
{
	uint64_t h = CN_HASH_INIT;

	for (size_t i = 0; i < t->n_sorted; i++) {
		const struct cn_conf_item *it = t->sorted[i];

		if (it->kind == CN_CONF_ITEM && it->file == t->files[0]) {
			add_text(&h, it->path);
			add_text(&h, it->value);
		}
	}
	return h;
}
