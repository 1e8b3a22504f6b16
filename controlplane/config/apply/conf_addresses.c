/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Addresses that cannot work. Every message names the key, the address and the remedy, because the
 * only other symptom is a ring that does not form.
 */
#include "controlplane/config/apply/conf_addresses.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

/** The address of one node on one link. */
struct entry {
	const struct cn_conf_node *node;
	const struct cn_conf_addr *addr;
	unsigned link;
};

/** @param why continues the sentence `ring0_addr "NAME" (ADDRESS) of node N ` */
static void report(struct cn_conf_job *j, const struct entry *e, bool error, const char *why)
{
	char key[CN_CONF_PATH_MAX];
	char address[INET6_ADDRSTRLEN];
	char resolved[INET6_ADDRSTRLEN + 3] = "";
	char text[CN_CONF_DIAG_TEXT];
	size_t n_before = j->d->n;

	(void)snprintf(key, sizeof key, "nodelist.node.%u.ring%u_addr", e->node->pos, e->link);
	if (strcmp(cn_conf_addr_text(&e->addr->sa, address, sizeof address), e->addr->text) != 0) {
		(void)snprintf(resolved, sizeof resolved, " (%s)", address);
	}
	(void)snprintf(text, sizeof text, "ring%u_addr \"%s\"%s of node %u %s", e->link,
		e->addr->text, resolved, e->node->nodeid, why);
	if (error) {
		cn_conf_job_error(j, CN_CONF_STAGE_TOTEM, key, "%s", text);
	} else {
		cn_conf_job_warn(j, key, "%s", text);
	}
	if (j->d->n != n_before) {
		j->d->d[n_before].needs_fix = true;
	}
}

static bool is_loopback(const union cn_conf_sockaddr *a)
{
	return a->sa.sa_family == AF_INET ? ntohl(a->in.sin_addr.s_addr) >> 24 == IN_LOOPBACKNET
					  : IN6_IS_ADDR_LOOPBACK(&a->in6.sin6_addr);
}

static bool is_link_local(const union cn_conf_sockaddr *a)
{
	return a->sa.sa_family == AF_INET6 && IN6_IS_ADDR_LINKLOCAL(&a->in6.sin6_addr);
}

static bool is_on_this_host(const struct cn_conf_env *env, const union cn_conf_sockaddr *a)
{
	for (size_t i = 0; i < env->n_addrs; i++) {
		if (cn_conf_addr_equal(a, &env->addrs[i])) {
			return true;
		}
	}
	return is_loopback(a);
}

/** @return what kind of address this is, unless it can be that of one host; else NULL */
static const char *special_kind(const union cn_conf_sockaddr *a)
{
	const struct in6_addr *v6 = &a->in6.sin6_addr;
	uint32_t v4 = ntohl(a->in.sin_addr.s_addr);
	bool is_v4 = a->sa.sa_family == AF_INET;

	if (is_v4 ? v4 == INADDR_ANY : IN6_IS_ADDR_UNSPECIFIED(v6)) {
		return "the unspecified address";
	}
	if (is_v4 ? IN_MULTICAST(v4) : IN6_IS_ADDR_MULTICAST(v6)) {
		return "a multicast address";
	}
	if (is_v4) {
		return v4 == INADDR_BROADCAST ? "the broadcast address" : NULL;
	}
	return IN6_IS_ADDR_V4MAPPED(v6) ? "an IPv4-mapped IPv6 address" : NULL;
}

/** The same for the first and last address of a network of this host. A /31 has neither. */
static const char *subnet_kind(const struct cn_conf_env *env, const union cn_conf_sockaddr *a)
{
	uint32_t v4 = ntohl(a->in.sin_addr.s_addr);

	if (a->sa.sa_family != AF_INET || env->masks == NULL || is_on_this_host(env, a)) {
		return NULL;
	}
	for (size_t i = 0; i < env->n_addrs; i++) {
		uint32_t own = ntohl(env->addrs[i].in.sin_addr.s_addr);
		uint32_t host_bits = ~ntohl(env->masks[i].in.sin_addr.s_addr);
		if (env->masks[i].sa.sa_family != AF_INET || host_bits <= 1) {
			continue;
		}
		if (v4 == (own | host_bits)) {
			return "the broadcast address of a local network";
		}
		if (v4 == (own & ~host_bits)) {
			return "the address of a local network";
		}
	}
	return NULL;
}

static void check_unicast(struct cn_conf_job *j, const struct entry *e, bool is_fatal)
{
	const char *special = special_kind(&e->addr->sa);
	const char *kind = special != NULL ? special : subnet_kind(j->e, &e->addr->sa);
	char why[160];

	if (kind != NULL) {
		(void)snprintf(why, sizeof why,
			"is %s: write the address that the node's own interface has", kind);
		report(j, e, is_fatal && special != NULL, why);
	}
}

static void check_loopback(struct cn_conf_job *j, const struct entry *e)
{
	char address[INET6_ADDRSTRLEN];

	if (!is_loopback(&e->addr->sa)) {
		return;
	}
	if (strcmp(cn_conf_addr_text(&e->addr->sa, address, sizeof address), e->addr->text) == 0) {
		report(j, e, false,
			"is a loopback address, which the nodes on other hosts cannot reach: write "
			"the node's address in the cluster's network");
	} else {
		report(j, e, false,
			"is a loopback address, which the nodes on other hosts cannot reach: give "
			"the name the node's address in the cluster's network in /etc/hosts, or "
			"write that address here");
	}
}

static void check_family(struct cn_conf_job *j, const struct entry *e, const struct entry *first)
{
	char why[256];

	if (e->addr->sa.sa.sa_family != first->addr->sa.sa.sa_family) {
		(void)snprintf(why, sizeof why,
			"and \"%.80s\" of node %u mix IPv4 and IPv6: a link needs one address "
			"family; for host names, choose it with totem.ip_version: ipv4 or ipv6",
			first->addr->text, first->node->nodeid);
		report(j, e, true, why);
	}
}

/* The kernel transports use the interface of the own address for all peers; DPDK has no zones. */
static void check_zone(struct cn_conf_job *j, const struct entry *own)
{
	if (is_link_local(&own->addr->sa) && own->addr->sa.in6.sin6_scope_id == 0 &&
		strchr(own->addr->text, '%') == NULL && j->c->totem.transport != CN_CONF_DPDK) {
		report(j, own, false,
			"is link-local and has no scope, so it works only while exactly one "
			"interface has it: append the interface, as in fe80::1%eth0");
	}
}

static int by_address(const void *a, const void *b)
{
	const struct entry *x = a;
	const struct entry *y = b;
	const union cn_conf_sockaddr *p = &x->addr->sa;
	const union cn_conf_sockaddr *q = &y->addr->sa;
	int order = p->sa.sa_family - q->sa.sa_family;

	if (order == 0) {
		order = p->sa.sa_family == AF_INET
				? memcmp(&p->in.sin_addr, &q->in.sin_addr, sizeof p->in.sin_addr)
				: memcmp(&p->in6.sin6_addr, &q->in6.sin6_addr,
					  sizeof p->in6.sin6_addr);
	}
	return order != 0 ? order : (x->node > y->node) - (x->node < y->node);
}

static void check_duplicates(struct cn_conf_job *j, struct entry *entries, size_t n)
{
	char why[96];

	qsort(entries, n, sizeof *entries, by_address);
	for (size_t i = 1; i < n; i++) {
		if (cn_conf_addr_equal(&entries[i].addr->sa, &entries[i - 1].addr->sa)) {
			(void)snprintf(why, sizeof why,
				"is the address of another node too (node %u): give each node its "
				"own",
				entries[i - 1].node->nodeid);
			report(j, &entries[i], false, why);
		}
	}
}

static void check_link(struct cn_conf_job *j, struct entry *entries, size_t n)
{
	bool has_remote = false;

	for (size_t i = 0; i < n && !has_remote; i++) {
		has_remote = !is_on_this_host(j->e, &entries[i].addr->sa);
	}
	for (size_t i = 0; i < n; i++) {
		bool is_own = entries[i].node == &j->c->nodes[j->c->local];
		check_family(j, &entries[i], &entries[0]);
		check_unicast(j, &entries[i],
			is_own && n > 1 && entries[i].link == cn_conf_first_link(j->c));
		if (has_remote) {
			check_loopback(j, &entries[i]);
		}
		if (is_own) {
			check_zone(j, &entries[i]);
		}
	}
	check_duplicates(j, entries, n);
}

int cn_conf_addresses_check(struct cn_conf_job *j)
{
	struct entry *entries = malloc((j->c->n_nodes + 1) * sizeof *entries);

	if (entries == NULL) {
		return -ENOMEM;
	}
	for (unsigned link = 0; link < CN_CONF_LINKS; link++) {
		size_t n = 0;
		for (size_t i = 0; i < j->c->n_nodes; i++) {
			const struct cn_conf_node *node = &j->c->nodes[i];
			if (node->ring[link].sa.sa.sa_family != AF_UNSPEC) {
				entries[n++] = (struct entry){node, &node->ring[link], link};
			}
		}
		check_link(j, entries, n);
	}
	free(entries);
	return 0;
}
