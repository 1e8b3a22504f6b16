/* SPDX-License-Identifier: BSD-3-Clause */
/* What a bond needs beyond its driver; see bond.h. */
#include "dataplane/transport/dpdk/bond.h"

#include "dataplane/transport/dpdk/device_name.h"
#include "dataplane/transport/dpdk/dpdk.h"
#include "dataplane/transport/dpdk/eal.h"
#include "dataplane/transport/dpdk/eal_guest.h"
#include "dataplane/transport/dpdk/eal_log.h"
#include "dataplane/transport/dpdk/filter.h"

#include <dlfcn.h>
#include <errno.h>
#include <rte_cycles.h>
#include <rte_malloc.h>
#include <stdio.h>
#include <string.h>

/** How long a link may take to come up, or LACP to agree, before the log calls it a fault. */
#define SETTLE CN_SEC(10)
/** Least time between two log lines about one member, whose link may flap. */
#define LOG_EVERY CN_SEC(1)
/** How long the driver may take to notice a member's link. */
#define NOTICE CN_SEC(2)
/** Most resets in a row of a member whose link the driver does not notice. */
#define MISSED_RESETS 3u
/** Most bursts that are thrown away from one queue of a backup in one turn. */
#define DRAIN_BURSTS 4u
/** Memory for a member's LACP: a pool's caches, and an allowance for its buffers, its rings and the
 * member's queues [bytes]. */
#define LACP_BYTES (sizeof(struct rte_mempool_cache) * RTE_MAX_LCORE + (1u << 20))
/** The bit of an LACP state that says that the member sends. @source IEEE 802.1AX, 6.4.2.3 */
#define LACP_DISTRIBUTING 0x20u

/** The start of struct rte_eth_bond_8023ad_member_info, and more than enough space for its rest. */
struct cn_bond_lacp {
	int selected;
	uint8_t actor_state;
	uint8_t rest[251];
};

/* Opening. */

#define BIND(field, name) \
	((c->field = (__typeof__(c->field))dlsym(library, "rte_eth_bond_" name)) != NULL)

/** The driver's name lies in the driver's library, and so leads to it in any release of DPDK. */
static bool bind_calls(const char *driver_name, struct cn_bond_calls *c)
{
	Dl_info where;
	void *library = dladdr(driver_name, &where) != 0
				? dlopen(where.dli_fname, RTLD_NOW | RTLD_NOLOAD)
				: NULL;
	bool found = library != NULL && BIND(mode_get, "mode_get") &&
		     BIND(primary_get, "primary_get") && BIND(primary_set, "primary_set") &&
		     BIND(members_get, CN_BOND_MEMBER "s_get") &&
		     BIND(active_members_get, "active_" CN_BOND_MEMBER "s_get") &&
		     BIND(member_add, CN_BOND_MEMBER "_add") &&
		     BIND(member_remove, CN_BOND_MEMBER "_remove") &&
		     BIND(member_info, "8023ad_" CN_BOND_MEMBER "_info");

	if (library != NULL) {
		(void)dlclose(library); /* DPDK keeps it loaded */
	}
	return found;
}

static uint64_t pci_number(uint16_t id)
{
	char name[RTE_ETH_NAME_MAX_LEN] = "";
	unsigned domain;
	unsigned bus;
	unsigned slot;
	unsigned function;

	(void)rte_eth_dev_get_name_by_port(id, name); /* the port is valid */
	/* NOLINTNEXTLINE(cert-err34-c): DPDK has written the name */
	if (sscanf(name, "%x:%x:%x.%x", &domain, &bus, &slot, &function) != 4) {
		return 0;
	}
	return (uint64_t)domain << 16 | bus << 8 | slot << 3 | function;
}

/** The driver takes its members when it is first configured, and offers nothing before. It looks
 * for them only among the ports without an owner. */
static int take_members(const struct cn_dpdk_port *p)
{
	struct rte_eth_dev_owner owners[CN_BOND_MEMBERS] = {0};
	int rc;

	/* These calls fail only for a port that is not valid, or has another owner. */
	for (uint32_t i = 0; i < p->n_cards; i++) {
		(void)rte_eth_dev_owner_get(p->card[i].id, &owners[i]);
		if (owners[i].id != RTE_ETH_DEV_NO_OWNER) {
			(void)rte_eth_dev_owner_unset(p->card[i].id, owners[i].id);
		}
	}
	rc = rte_eth_dev_configure(p->id, 1, 1, &(struct rte_eth_conf){0});
	for (uint32_t i = 0; i < p->n_cards; i++) {
		if (owners[i].id != RTE_ETH_DEV_NO_OWNER) {
			(void)rte_eth_dev_owner_set(p->card[i].id, &owners[i]);
		}
	}
	return rc;
}

/** The driver goes on without a member that it cannot take. @return false: one is missing */
static bool list_members(struct cn_dpdk_port *p)
{
	uint16_t ids[CN_BOND_MEMBERS];
	int n = p->bond.call.members_get(p->id, ids, CN_BOND_MEMBERS);

	if (n <= 0 || (p->n_cards != 0 && (uint32_t)n != p->n_cards)) {
		return false;
	}
	/* An application's own bond is named without its members. */
	for (; p->n_cards < (uint32_t)n; p->n_cards++) {
		struct cn_card *card = &p->card[p->n_cards];
		card->id = ids[p->n_cards];
		cn_eal_guest_borrow_member(card->id);
		(void)rte_eth_dev_get_name_by_port(card->id, card->name); /* the port is valid */
	}
	for (uint32_t i = 0; i < p->n_cards; i++) {
		p->card[i].said.pci = pci_number(p->card[i].id);
	}
	return true;
}

int cn_bond_open(
	struct cn_dpdk_port *p, char *errbuf, uint32_t errlen, struct rte_eth_dev_info *ret_info)
{
	p->bond.n_named = p->n_cards;
	if (rte_eth_dev_info_get(p->id, ret_info) != 0 ||
		!bind_calls(ret_info->driver_name, &p->bond.call)) {
		(void)snprintf(errbuf, errlen,
			"device %s: the functions of DPDK's bonding driver are not found; it must "
			"be "
			"the shared library librte_net_bond",
			p->conf->device);
		return -ENOTSUP;
	}
	if (take_members(p) != 0 || !list_members(p) ||
		rte_eth_dev_info_get(p->id, ret_info) != 0) {
		(void)snprintf(errbuf, errlen,
			"device %s: the bonding driver refuses a member or an argument",
			p->conf->device);
		cn_eal_log_append(errbuf, errlen);
		return -EINVAL;
	}
	p->bond.mode = (uint32_t)p->bond.call.mode_get(p->id);
	p->bond.preferred = cn_device_name_arg(p->conf->device, "primary") != NULL
				    ? p->bond.call.primary_get(p->id)
				    : -1;
	return cn_bond_check_memory(p, 1, errbuf, errlen);
}

uint64_t cn_bond_lacp_bytes(const char *device)
{
	struct cn_bond_args bond;

	cn_bond_args_cards(device, &bond);
	/* The mode of an application's own bond is not written. */
	return cn_device_name_is_bond(device) && (bond.n_members == 0 || bond.mode == CN_BOND_LACP)
		       ? cn_bond_args_n_cards(device) * LACP_BYTES
		       : 0;
}

static bool lacks_lacp_pool(const struct cn_dpdk_port *p, const struct cn_card *card)
{
	char name[RTE_MEMPOOL_NAMESIZE];

	(void)snprintf(name, sizeof name, CN_BOND_MEMBER "_port%u_pool", card->id);
	return p->is_bond && p->bond.mode == CN_BOND_LACP && rte_mempool_lookup(name) == NULL;
}

int cn_bond_check_memory(
	const struct cn_dpdk_port *ports, uint32_t n, char *errbuf, uint32_t errlen)
{
	void *trial[CN_DPDK_PORTS * CN_BOND_MEMBERS];
	uint32_t n_trials = 0;
	int rc = 0;

	for (const struct cn_dpdk_port *p = ports; p < ports + n; p++) {
		for (const struct cn_card *card = p->card; card < p->card + p->n_cards && rc == 0;
			card++) {
			if (!lacks_lacp_pool(p, card)) {
				continue;
			}
			trial[n_trials] = rte_malloc_socket(
				NULL, LACP_BYTES, 0, rte_eth_dev_socket_id(card->id));
			if (trial[n_trials++] == NULL) {
				(void)snprintf(errbuf, errlen,
					"bond %.*s: no memory for LACP, which needs %zu KiB on the "
					"NUMA node of member %s%s",
					(int)strcspn(p->conf->device, ","), p->conf->device,
					LACP_BYTES >> 10, card->name,
					cn_eal_is_guest() ? "" : "; raise dpdk.memory");
				rc = -ENOMEM;
			}
		}
	}
	while (n_trials != 0) {
		rte_free(trial[--n_trials]);
	}
	return rc;
}

/* The members' states, which the driver keeps in memory: these calls do not wait. */

static bool is_up(const struct cn_dpdk_port *p, const struct cn_card *card)
{
	uint16_t ids[CN_BOND_MEMBERS];
	int n = p->bond.call.active_members_get(p->id, ids, CN_BOND_MEMBERS);

	for (int i = 0; i < n; i++) {
		if (ids[i] == card->id) {
			return true;
		}
	}
	return false;
}

static enum cn_member_state state_of(const struct cn_dpdk_port *p, const struct cn_card *card)
{
	struct cn_bond_lacp lacp;

	if (!is_up(p, card)) {
		return CN_MEMBER_DOWN;
	}
	if (p->bond.mode == CN_BOND_ACTIVE_BACKUP && p->bond.call.primary_get(p->id) != card->id) {
		return CN_MEMBER_BACKUP;
	}
	if (p->bond.mode == CN_BOND_LACP &&
		(p->bond.call.member_info(p->id, card->id, &lacp) != 0 ||
			(lacp.actor_state & LACP_DISTRIBUTING) == 0)) {
		return CN_MEMBER_NO_LACP;
	}
	return CN_MEMBER_ACTIVE;
}

/* The data path. */

/** The driver does not read a backup's queues. They would fill with broadcasts and multicasts,
 * which a failover would deliver hours late, and old membership packets start a new ring. */
static void drain(const struct cn_dpdk_port *p, const struct cn_card *card)
{
	struct rte_mbuf *m[CN_DPDK_BURST];

	for (uint16_t q = 0; q < p->n_queues; q++) {
		uint16_t n = 1;
		for (uint32_t i = 0; i < DRAIN_BURSTS && n != 0; i++) {
			n = rte_eth_rx_burst(card->id, q, m, CN_DPDK_BURST);
			rte_pktmbuf_free_bulk(m, n);
		}
	}
}

/** Follows a member's reset; see devwatch.h. @return true if bursts may use the member */
static bool is_usable(struct cn_card *card)
{
	/* Pairs with the releases in devwatch.c. */
	uint32_t phase = __atomic_load_n(&card->reset.phase, __ATOMIC_ACQUIRE);

	if (phase == CN_RESET_REQUESTED) {
		__atomic_store_n(&card->reset.phase, CN_RESET_PAUSED, __ATOMIC_RELEASE);
	} else if (phase == CN_RESET_DONE) {
		__atomic_store_n(&card->reset.phase, CN_RESET_NONE, __ATOMIC_RELEASE);
	}
	return phase == CN_RESET_NONE || phase == CN_RESET_DONE;
}

void cn_bond_serve(struct cn_dpdk_port *p, uint64_t tsc)
{
	struct cn_bond *b = &p->bond;
	bool reads_one = b->mode == CN_BOND_ACTIVE_BACKUP || b->mode == CN_BOND_TLB;
	uint32_t carriers = 0;
	struct rte_mbuf *none = NULL;

	b->serve_tsc = tsc + p->tick_len;
	p->paused = true; /* a bond without members would go on reading the last one */
	for (uint32_t i = 0; i < p->n_cards; i++) {
		struct cn_card *card = &p->card[i];
		if (!is_usable(card)) {
			continue;
		}
		p->paused = false;
		carriers |= (uint32_t)(state_of(p, card) == CN_MEMBER_ACTIVE) << i;
		if (reads_one && b->call.primary_get(p->id) != card->id) {
			drain(p, card);
		}
	}
	/* Switches send to the old member until they hear the port on the new one. */
	if (carriers != b->carriers) {
		b->carriers = carriers;
		(void)__atomic_add_fetch(&b->path_changes, 1, __ATOMIC_RELAXED);
	}
	/* LACP's frames leave only within a transmit burst, and a quiet port makes none. */
	if (b->mode == CN_BOND_LACP && !p->paused) {
		(void)rte_eth_tx_burst(p->id, 0, &none, 0);
	}
}

/* The watch thread. */

static void log_state(const struct cn_dpdk_port *p, const struct cn_card *card, uint32_t n_usable)
{
	static const char *const texts[] = {
		[CN_MEMBER_DOWN] = "is down: check its cable and its port on the switch",
		[CN_MEMBER_NO_LACP] = "has no LACP partner: check the LACP group on the switch",
		[CN_MEMBER_BACKUP] = "is up, as a backup",
		[CN_MEMBER_ACTIVE] = "is up and active"};

	cn_eal_log_add("bond %.*s: member %s %s (usable members: %u of %u)",
		(int)strcspn(p->conf->device, ","), p->conf->device, card->name, texts[card->state],
		n_usable, p->n_cards);
}

static uint64_t tsc_after(const struct cn_dpdk_port *p, cn_ns time)
{
	return rte_rdtsc() + (uint64_t)((double)time / p->ns_per_tsc);
}

/* The driver listens to a member's link only after it has started the card, and so misses a link
 * that comes up in between. No call makes it look again, so the member has to be added once more.
 */
void cn_bond_note_link(const struct cn_dpdk_port *p, struct cn_card *card, bool has_link)
{
	bool is_noticed = is_up(p, card);

	if (is_noticed) {
		card->n_missed = 0;
	}
	if (is_noticed || !has_link || card->n_missed == MISSED_RESETS) {
		card->missed_tsc = 0;
	} else if (card->missed_tsc == 0) {
		card->missed_tsc = tsc_after(p, NOTICE);
	} else if (rte_rdtsc() >= card->missed_tsc) {
		card->missed_tsc = 0;
		card->n_missed++;
		card->is_missed = true;
	}
}

static void ask_member(struct cn_dpdk_port *p, struct cn_card *card)
{
	enum cn_member_state state = state_of(p, card);
	bool is_settling = (state == CN_MEMBER_DOWN && card->logged == CN_MEMBER_UNKNOWN) ||
			   (state == CN_MEMBER_NO_LACP && card->logged != CN_MEMBER_ACTIVE);

	__atomic_store_n(&card->said.link_up, state != CN_MEMBER_DOWN, __ATOMIC_RELAXED);
	__atomic_store_n(&card->said.active, state == CN_MEMBER_ACTIVE, __ATOMIC_RELAXED);
	/* A link that flaps between two questions changes no state, but it can change the address.
	 */
	if ((state == CN_MEMBER_ACTIVE || state == CN_MEMBER_NO_LACP) &&
		(state != card->state || (!card->refuses_mac && !cn_filter_has_mac(p, card)))) {
		cn_filter_open_member(p, card);
	}
	if (state == card->state) {
		return;
	}
	card->state = state;
	card->log_tsc =
		is_settling ? tsc_after(p, SETTLE) : CN_MIN(card->log_tsc, tsc_after(p, LOG_EVERY));
}

/** When all links are down, the driver reads its first primary even if that has left the bond, so a
 * reset has to name another. The driver then returns to that one whenever its link comes up. So it
 * is told the configured primary if that is in the bond, and otherwise the member that is in use.
 */
static void set_primary(struct cn_dpdk_port *p)
{
	uint16_t ids[CN_BOND_MEMBERS];
	int n = p->bond.call.members_get(p->id, ids, CN_BOND_MEMBERS);
	int primary = p->bond.call.primary_get(p->id);

	for (int i = 0; i < n; i++) {
		primary = ids[i] == p->bond.preferred ? ids[i] : primary;
	}
	if (primary >= 0) {
		(void)p->bond.call.primary_set(p->id, (uint16_t)primary); /* it is a member */
		p->bond.has_set_primary = true;
	}
}

bool cn_bond_ask_members(struct cn_dpdk_port *p)
{
	uint32_t n_usable = 0;
	bool carries = false;

	for (uint32_t i = 0; i < p->n_cards; i++) {
		struct cn_card *card = &p->card[i];
		enum cn_member_state before = card->state;
		ask_member(p, card);
		if (card->state != before && p->bond.has_set_primary) {
			set_primary(p);
		}
		n_usable += card->state == CN_MEMBER_ACTIVE || card->state == CN_MEMBER_BACKUP;
		carries = carries || card->state == CN_MEMBER_ACTIVE;
	}
	for (uint32_t i = 0; i < p->n_cards; i++) {
		struct cn_card *card = &p->card[i];
		if (card->state != card->logged && rte_rdtsc() >= card->log_tsc) {
			log_state(p, card, n_usable);
			card->logged = card->state;
			card->log_tsc = tsc_after(p, LOG_EVERY);
		}
	}
	return carries;
}

void cn_bond_remove(struct cn_dpdk_port *p, const struct cn_card *card)
{
	cn_eal_log_mute(true);                             /* the driver talks to the broken card */
	(void)p->bond.call.member_remove(p->id, card->id); /* it is a member */
	set_primary(p);
	cn_eal_log_mute(false);
}

int cn_bond_add(struct cn_dpdk_port *p, const struct cn_card *card)
{
	uint64_t packed = __atomic_load_n(&p->said.mac, __ATOMIC_RELAXED);
	struct rte_ether_addr mac;

	/* An empty bond takes the address of its first member, which a reset may have changed. A
	 * card that refuses the address becomes promiscuous when its filters are opened. */
	memcpy(&mac, &packed, sizeof mac);
	(void)rte_eth_dev_default_mac_addr_set(card->id, &mac);
	if (p->bond.call.member_add(p->id, card->id) != 0) {
		return -EIO;
	}
	set_primary(p);
	return 0;
}

void cn_bond_give_back(struct cn_dpdk_port *p, const struct cn_card *card)
{
	uint32_t phase = __atomic_load_n(&card->reset.phase, __ATOMIC_RELAXED);

	if (p->bond.n_named == 0 && (phase == CN_RESET_REQUESTED || phase == CN_RESET_PAUSED)) {
		(void)p->bond.call.member_add(p->id, card->id); /* DPDK's log has a failure */
	}
}
