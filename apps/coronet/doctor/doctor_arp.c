/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Looks for a second interface in an RDMA port's network; see doctor_arp.h. Equal VLAN ids prove
 * nothing, because separate fabrics often have them.
 */
#include "apps/coronet/doctor/doctor_arp.h"

#include <arpa/inet.h>
#include <net/if_arp.h>
#include <stdlib.h>
#include <string.h>

enum { ROUTE_DEVICE, ROUTE_NETWORK, ROUTE_GATEWAY, ROUTE_MASK = 7, ROUTE_COLUMNS };
enum { ARP_ADDRESS, ARP_FLAGS = 2, ARP_DEVICE = 5, ARP_COLUMNS };

struct search {
	const struct cn_doctor *x;
	const struct cn_doctor_rdma_link *link;
	uint32_t network, mask;  /**< the link's network, in network order; mask 0: not known */
	char first[IF_NAMESIZE]; /**< the interface of the first route to that network */
	bool has_narrower_route; /**< into that network, by the link's interface */
	char other[IF_NAMESIZE]; /**< an interface that answers ARP for the link; empty: none */
};

/** Calls `visit` for the rows of a table in /proc/net that have n columns or more. */
static void read_table(struct search *s, const char *name, uint32_t n,
	void (*visit)(struct search *s, char *const *column))
{
	char path[CN_DOCTOR_PATH];
	char line[CN_DOCTOR_LINE];
	FILE *f;

	(void)snprintf(path, sizeof path, "%s/proc/net/%s", s->x->p->root, name);
	f = fopen(path, "re");
	if (f == NULL) {
		return;
	}
	for (bool is_title = true; fgets(line, sizeof line, f) != NULL; is_title = false) {
		char *column[ROUTE_COLUMNS];
		char *rest = line;
		uint32_t i = 0;

		while (i < n && (column[i] = strtok_r(rest, " \t\n", &rest)) != NULL) {
			i++;
		}
		if (i == n && !is_title) {
			visit(s, column);
		}
	}
	(void)fclose(f); /* only read from */
}

static uint32_t hex(const char *text)
{
	return (uint32_t)strtoul(text, NULL, 16);
}

/** @return an interface's setting, as the kernel combines it with that of `all`; -1: not known */
static long setting(const struct cn_doctor *x, const char *interface, const char *key)
{
	const char *const names[] = {"all", interface};
	char line[CN_DOCTOR_LINE];
	long value = -1;

	for (uint32_t i = 0; i < 2; i++) {
		if (cn_doctor_read(x, line, "/proc/sys/net/ipv4/conf/%s/%s", names[i], key)) {
			long own = strtol(line, NULL, 10);

			value = own > value ? own : value;
		}
	}
	return value;
}

static bool has_arp_off(const struct cn_doctor *x, const char *interface)
{
	char line[CN_DOCTOR_LINE];

	return cn_doctor_read(x, line, "/sys/class/net/%s/flags", interface) &&
	       (hex(line) & IFF_NOARP) != 0;
}

/** Notes an interface in the link's network, if it answers for addresses that are not its own. */
static void suspect(struct search *s, const char *interface)
{
	if (s->other[0] == '\0' && strcmp(interface, s->link->interface) != 0 &&
		setting(s->x, interface, "arp_ignore") == 0 &&
		setting(s->x, interface, "arp_filter") <= 0 && !has_arp_off(s->x, interface)) {
		(void)snprintf(s->other, sizeof s->other, "%s", interface);
	}
}

static void find_subnet(struct search *s, char *const *route)
{
	uint32_t mask = hex(route[ROUTE_MASK]);

	if (strcmp(route[ROUTE_DEVICE], s->link->interface) == 0 &&
		hex(route[ROUTE_GATEWAY]) == 0 && ntohl(mask) > ntohl(s->mask) &&
		(s->link->address.in.sin_addr.s_addr & mask) == hex(route[ROUTE_NETWORK])) {
		s->network = hex(route[ROUTE_NETWORK]);
		s->mask = mask;
	}
}

static void find_same_subnet(struct search *s, char *const *route)
{
	s->has_narrower_route |= strcmp(route[ROUTE_DEVICE], s->link->interface) == 0 &&
				 (hex(route[ROUTE_NETWORK]) & s->mask) == s->network &&
				 ntohl(hex(route[ROUTE_MASK])) > ntohl(s->mask);
	if (hex(route[ROUTE_GATEWAY]) == 0 && hex(route[ROUTE_NETWORK]) == s->network &&
		hex(route[ROUTE_MASK]) == s->mask) {
		if (s->first[0] == '\0') {
			(void)snprintf(s->first, sizeof s->first, "%s", route[ROUTE_DEVICE]);
		}
		suspect(s, route[ROUTE_DEVICE]);
	}
}

/** Finds the link's peers among another interface's neighbours. An interface that answers an ARP
 * request records its sender as a neighbour, whatever the subnet. */
static void find_stray_neighbour(struct search *s, char *const *entry)
{
	struct in_addr a;

	if (inet_pton(AF_INET, entry[ARP_ADDRESS], &a) == 1 && (a.s_addr & s->mask) == s->network &&
		(hex(entry[ARP_FLAGS]) & ATF_COM) != 0) {
		suspect(s, entry[ARP_DEVICE]);
	}
}

/**
 * Both filters drop an ARP request unless the route back to its sender leaves by this interface.
 * Rules by source address can give it such a route; then there are further routing tables.
 */
static void check_route_back(struct cn_doctor *x, const char *subject, const struct search *s)
{
	const char *own = s->link->interface;
	const bool is_strict = setting(x, own, "rp_filter") == 1;
	char line[CN_DOCTOR_LINE];

	if (strcmp(s->first, own) == 0 || s->has_narrower_route ||
		(!is_strict && setting(x, own, "arp_filter") <= 0)) {
		return;
	}
	cn_doctor_note(x, cn_doctor_read_field(x, "/proc/net/fib_triestat", "Id ", line),
		"%s: the route to its subnet takes %s, so %s answers no ARP unless a rule routes "
		"its address: `sysctl net.ipv4.conf.%s`",
		subject, s->first, own,
		is_strict ? "all.rp_filter=2" : "all.arp_ignore=1`, and no `arp_filter");
}

void cn_doctor_arp(struct cn_doctor *x, const char *subject, const struct cn_doctor_rdma_link *link)
{
	struct search s = {.x = x, .link = link};
	const char *evidence = "is in the subnet of";

	if (link->address.sa.sa_family == AF_INET) {
		read_table(&s, "route", ROUTE_COLUMNS, find_subnet);
	}
	if (s.mask == 0) {
		return;
	}
	read_table(&s, "route", ROUTE_COLUMNS, find_same_subnet);
	check_route_back(x, subject, &s);
	if (s.other[0] == '\0') {
		evidence = "hears neighbours of";
		read_table(&s, "arp", ARP_COLUMNS, find_stray_neighbour);
	}
	if (s.other[0] != '\0') {
		cn_doctor_say(x, false,
			"%s: %s %s %s and answers ARP for it, so peers may send to the wrong port: "
			"`sysctl net.ipv4.conf.all.arp_ignore=1`",
			subject, s.other, evidence, link->interface);
	}
}
