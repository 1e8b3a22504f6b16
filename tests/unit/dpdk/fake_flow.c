/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The fake card's flow rules, each compiled to a value and a mask over the first bytes of a frame;
 * see fake_ethdev.h.
 */
#include "tests/unit/dpdk/fake_ethdev.h"

#include <errno.h>
#include <rte_flow.h>
#include <string.h>

/** Adds an item whose specification begins with a header of `len` bytes. */
static void add_header(
	struct fake_rule *r, const struct rte_flow_item *item, uint32_t len, uint32_t *at)
{
	if (item->spec != NULL) {
		memcpy(r->value + *at, item->spec, len);
		memcpy(r->mask + *at, item->mask, len);
	}
	*at += len;
}

/** The header at `at` is of that type. */
static void add_ethertype(struct fake_rule *r, uint32_t at, uint16_t type)
{
	r->value[at - 2] = (uint8_t)(type >> 8);
	r->value[at - 1] = (uint8_t)type;
	memset(r->mask + at - 2, 0xff, 2);
}

static bool add_raw(
	const struct card *card, struct fake_rule *r, const struct rte_flow_item *item, uint32_t at)
{
	const struct rte_flow_item_raw *spec = item->spec;
	const struct rte_flow_item_raw *mask = item->mask;
	bool full_mask = mask->relative && mask->search && mask->offset == -1 &&
			 mask->limit == UINT16_MAX && mask->length == UINT16_MAX;
	bool accepted = spec->relative ? card->raw == CARD_RAW_RELATIVE
				       : card->raw == CARD_RAW_ABSOLUTE && full_mask;
	uint32_t from = (spec->relative ? at : 0) + (uint32_t)spec->offset;

	if (!accepted || spec->offset % 2 != 0 || spec->length != 2) {
		return false;
	}
	memcpy(r->value + from, spec->pattern, spec->length);
	memcpy(r->mask + from, mask->pattern, spec->length);
	return true;
}

/** @return false: the card does not accept the item. `at` is the offset of the next header. */
static bool add_item(const struct card *card, struct fake_rule *r, const struct rte_flow_item *item,
	uint32_t *at)
{
	bool is_ipv4 = item->type == RTE_FLOW_ITEM_TYPE_IPV4;
	uint32_t start = *at;

	if (item->type == RTE_FLOW_ITEM_TYPE_ETH) {
		add_header(r, item, RTE_ETHER_HDR_LEN, at);
	} else if (item->type == RTE_FLOW_ITEM_TYPE_VLAN) {
		add_ethertype(r, start, RTE_ETHER_TYPE_VLAN);
		add_header(r, item, RTE_VLAN_HLEN, at);
	} else if (is_ipv4 || item->type == RTE_FLOW_ITEM_TYPE_IPV6) {
		add_ethertype(r, start, is_ipv4 ? RTE_ETHER_TYPE_IPV4 : RTE_ETHER_TYPE_IPV6);
		add_header(r, item, is_ipv4 ? 20 : 40, at);
		return r->mask[start + 1] == 0 || card->matches_dscp;
	} else if (item->type == RTE_FLOW_ITEM_TYPE_UDP) {
		add_header(r, item, 8, at);
	} else {
		return item->type == RTE_FLOW_ITEM_TYPE_RAW && add_raw(card, r, item, start);
	}
	return true;
}

struct rte_flow *rte_flow_create(uint16_t port_id, const struct rte_flow_attr *attr,
	const struct rte_flow_item pattern[], const struct rte_flow_action actions[],
	struct rte_flow_error *error)
{
	struct fake_device *d = &fake_devices[port_id];
	const struct rte_flow_action_queue *queue = actions[0].conf;
	struct fake_rule rule = {.priority = attr->priority, .queue = queue->index};
	bool accepted = !d->card->no_flow;
	uint32_t at = 0;

	fake_require(d->started && d->n_rules < FAKE_RULES && rule.queue < d->n_queues, "bad rule");
	for (; accepted && pattern->type != RTE_FLOW_ITEM_TYPE_END; pattern++) {
		accepted = add_item(d->card, &rule, pattern, &at);
	}
	if (!accepted) {
		(void)rte_flow_error_set(
			error, ENOTSUP, RTE_FLOW_ERROR_TYPE_ITEM, NULL, "unsupported item");
		return NULL;
	}
	(void)pthread_mutex_lock(&d->lock);
	d->rules[d->n_rules++] = rule;
	(void)pthread_mutex_unlock(&d->lock);
	return (struct rte_flow *)(void *)d; /* opaque to the caller */
}

int rte_flow_isolate(uint16_t port_id, int set, struct rte_flow_error *error)
{
	struct fake_device *d = &fake_devices[port_id];

	(void)error;
	fake_require(d->card->bifurcated && !d->started && (d->isolated || d->n_queues == 0),
		"isolation must come before the first configuration");
	d->isolated = set != 0;
	return 0;
}

int fake_flow_match(const struct fake_device *d, const uint8_t *frame, uint32_t len)
{
	const struct fake_rule *best = NULL;

	/* Among equal priorities the outcome is undefined, so the later rule wins here. */
	for (const struct fake_rule *r = d->rules; r < d->rules + d->n_rules; r++) {
		bool match = best == NULL || r->priority <= best->priority;
		for (uint32_t i = 0; i < FAKE_RULE_LEN && match; i++) {
			match = r->mask[i] == 0 ||
				(i < len && ((frame[i] ^ r->value[i]) & r->mask[i]) == 0);
		}
		best = match ? r : best;
	}
	return best != NULL ? best->queue : -1;
}
