/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * From a driver's xstats to the shared page; see xstats.h.
 */
#include "dataplane/transport/dpdk/xstats.h"

#include "dataplane/transport/dpdk/dpdk.h"
#include "dataplane/transport/dpdk/eal_log.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

_Static_assert(CN_XSTATS_DEVICES == 1 + CN_BOND_MEMBERS, "a bond and its members");

void cn_xstats_share(struct cn_transport *t, struct cn_xstats_page *page)
{
	page->magic = CN_XSTATS_MAGIC;
	for (uint32_t i = 0; i < t->dpdk.n_ports; i++) {
		__atomic_store_n(&t->port[i].xstats, page->slot[i], __ATOMIC_RELEASE);
	}
}

/** A name goes to terminals and into metrics, and a driver need not even end it. So every byte that
 * could mean something there becomes an underscore. @param ret [CN_XSTATS_NAME], zeroed */
static void sanitize(const char *name, size_t len, char *ret)
{
	static const char allowed[] =
		"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.:-";

	ret[0] = '_';
	for (size_t i = 0; i < len && i < CN_XSTATS_NAME - 1 && name[i] != '\0'; i++) {
		ret[i] = *(strchr(allowed, name[i]) != NULL ? &name[i] : "_");
	}
}

static bool is_taken(const struct cn_xstats_table *t, const char *name)
{
	for (uint32_t i = 0; i < t->n; i++) {
		if (strcmp(t->stat[i].name, name) == 0) {
			return true;
		}
	}
	return false;
}

/** Drivers repeat names, and Prometheus refuses a scrape that does. So a repeat gets a number. */
static void add(struct cn_xstats_table *t, const struct rte_eth_xstat_name *name, uint64_t value)
{
	char plain[CN_XSTATS_NAME] = {0};
	char *unique = t->stat[t->n].name;

	sanitize(name->name, sizeof name->name, plain);
	memcpy(unique, plain, sizeof plain);
	for (uint32_t repeat = 2; is_taken(t, unique); repeat++) {
		(void)snprintf(unique, CN_XSTATS_NAME, "%.52s.%u", plain, repeat);
	}
	t->stat[t->n++].value = value;
}

/** @return false: the driver has failed, or has changed its counters between the calls */
static bool read_table(uint16_t id, struct cn_xstats_table *t)
{
	int n = rte_eth_xstats_get_names(id, NULL, 0);
	struct rte_eth_xstat_name *names = n > 0 ? calloc((size_t)n, sizeof *names) : NULL;
	struct rte_eth_xstat *values = n > 0 ? calloc((size_t)n, sizeof *values) : NULL;
	int n_names = names != NULL ? rte_eth_xstats_get_names(id, names, (unsigned)n) : -1;
	int n_values = values != NULL ? rte_eth_xstats_get(id, values, (unsigned)n) : -1;
	/* A result above n means that nothing was filled in. */
	bool is_valid = n_names >= 0 && n_names <= n && n_values >= 0 && n_values <= n;

	for (int i = 0; is_valid && i < n_values; i++) {
		if (t->n < CN_XSTATS_MAX && values[i].id < (uint64_t)n_names) {
			add(t, &names[values[i].id], values[i].value);
		} else {
			t->n_omitted++;
		}
	}
	free(names);
	free(values);
	return is_valid;
}

static void ask(uint16_t id, const char *device, struct cn_xstats_slot *slot)
{
	struct cn_xstats_table *t = calloc(1, sizeof *t);

	/* A device without counters would otherwise fill the log. */
	cn_eal_log_mute(true);
	if (t != NULL && read_table(id, t)) {
		sanitize(device, strcspn(device, ","), t->device);
		cn_xstats_page_write(slot, t);
	}
	cn_eal_log_mute(false);
	free(t);
}

void cn_xstats_ask(const struct cn_dpdk_port *p, uint32_t turn)
{
	/* Pairs with the release in cn_xstats_share(). */
	struct cn_xstats_slot *slots = __atomic_load_n(&p->xstats, __ATOMIC_ACQUIRE);
	uint32_t device = turn % CN_XSTATS_DEVICES;

	if (slots == NULL || p->conf->xdp != NULL) {
		return;
	}
	if (device == 0) {
		ask(p->id, p->conf->device, slots);
	} else if (p->is_bond && device <= p->n_cards) {
		const struct cn_card *card = &p->card[device - 1];
		if (__atomic_load_n(&card->reset.phase, __ATOMIC_RELAXED) == CN_RESET_NONE) {
			ask(card->id, card->name, &slots[device]);
		}
	}
}
