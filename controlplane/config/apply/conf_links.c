/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The interface part of the apply step.
 */
#include "controlplane/config/apply/conf_links.h"

#include "controlplane/config/apply/conf_rdma_links.h"
#include "rings/base/key_name.h"

#include <arpa/inet.h>
#include <string.h>

/* Port of link 0 unless the file says otherwise. */
#define PORT_DEFAULT 5405u

#define LINK_KEY(link, name) CN_KEY_NAME("totem.interface.%u.%s", link, name)

int cn_conf_links_apply(struct cn_conf_job *j)
{
	static const char prefix[] = "totem.interface.";
	size_t first;
	size_t n = cn_conf_job_range(j, prefix, &first);

	for (size_t i = first; i < first + n; i++) {
		const struct cn_conf_item *item = j->t->sorted[i];
		const char *at = item->path + strlen(prefix);
		if (*at < '0' || *at > '7' || at[1] != '.') {
			continue; /* a number outside has been refused by the parser */
		}
		struct cn_conf_link *l = &j->c->link[*at - '0'];
		const struct cn_schema_row *row = cn_schema_find(item->path);
		l->configured = true;
		if (row == NULL || row->owner != CN_SCHEMA_OF_LINK) {
			continue;
		}
		int err = cn_conf_job_store(row, item, l);
		if (err != 0) {
			return err;
		}
	}
	return 0;
}

void cn_conf_links_group(
	const char *cluster_name, unsigned link, int family, union cn_conf_sockaddr *ret)
{
	uint32_t v = 0;

	for (const char *s = cluster_name; *s != '\0'; s++) {
		/* Corosync adds a signed char. */
		int c = (signed char)*s; // NOLINT(bugprone-signed-char-misuse)
		v = 2 * v + (uint32_t)c;
	}
	uint32_t id = (v + link) & 0xffffu;
	memset(ret, 0, sizeof *ret);
	if (family == AF_INET6) {
		ret->in6.sin6_family = AF_INET6;
		ret->in6.sin6_addr.s6_addr[0] = 0xff;
		ret->in6.sin6_addr.s6_addr[1] = 0x15;
		ret->in6.sin6_addr.s6_addr[14] = (uint8_t)(id >> 8);
		ret->in6.sin6_addr.s6_addr[15] = (uint8_t)id;
	} else {
		ret->in.sin_family = AF_INET;
		/* the modulus is 255, not 256: every node of a ring must make the same mistake */
		ret->in.sin_addr.s_addr =
			htonl(239u << 24 | 192u << 16 | (id / 256) << 8 | id % 255);
	}
}

static bool is_multicast(const union cn_conf_sockaddr *a)
{
	if (a->sa.sa_family == AF_INET) {
		return ntohl(a->in.sin_addr.s_addr) >> 28 == 0xe;
	}
	return a->sa.sa_family == AF_INET6 && a->in6.sin6_addr.s6_addr[0] == 0xff;
}

static void written_group(struct cn_conf_job *j, unsigned link)
{
	struct cn_conf_link *l = &j->c->link[link];
	const char *key = LINK_KEY(link, "mcastaddr");
	union cn_conf_sockaddr a;

	if (j->e->resolve(j->e, l->mcastaddr, j->c->totem.ip_version, &a) != 0 ||
		!is_multicast(&a)) {
		cn_conf_job_error(j, CN_CONF_STAGE_TOTEM, key,
			"mcastaddr is \"%s\": expected a multicast address of the family of "
			"ip_version, such as 239.192.1.1",
			l->mcastaddr);
		return;
	}
	if (l->bind.sa.sa_family != 0 && a.sa.sa_family != l->bind.sa.sa_family) {
		cn_conf_job_error(j, CN_CONF_STAGE_TOTEM, key,
			"mcastaddr is \"%s\", and the nodes' addresses are of another family: both "
			"must be IPv4, or both IPv6",
			l->mcastaddr);
		return;
	}
	l->mcast = a;
}

/* Where a multicast goes; with kernel sockets only link 0 has one. */
static void set_group(struct cn_conf_job *j, unsigned link)
{
	struct cn_conf_link *l = &j->c->link[link];

	if (l->broadcast) {
		if (l->bind.sa.sa_family == AF_INET6) {
			cn_conf_job_error(j, CN_CONF_STAGE_TOTEM, LINK_KEY(link, "broadcast"),
				"broadcast: yes needs IPv4 addresses; IPv6 has no broadcast");
		}
		l->mcast.in.sin_family = AF_INET;
		l->mcast.in.sin_addr.s_addr = htonl(INADDR_BROADCAST);
	} else if (l->mcastaddr != NULL) {
		written_group(j, link);
	} else if (j->c->totem.cluster_name != NULL) {
		cn_conf_links_group(
			j->c->totem.cluster_name, link, l->bind.sa.sa_family, &l->mcast);
	} else if (j->c->totem.transport != CN_CONF_RDMA ||
		   j->c->rdma.data == CN_CONF_DATA_MULTICAST) {
		cn_conf_job_error(j, CN_CONF_STAGE_TOTEM, "totem.transport",
			"a multicast group is needed: write totem.cluster_name, or mcastaddr or "
			"broadcast: yes in an interface section");
	}
	cn_conf_addr_set_port(&l->mcast, l->port);
}

/** Frames to all are multicast: by the kernel's sockets or past them; with RDMA some at least. */
static bool multicasts(const struct cn_conf *c)
{
	return c->totem.transport == CN_CONF_UDP || c->totem.transport == CN_CONF_RDMA ||
	       (c->totem.transport == CN_CONF_DPDK && c->dpdk.form == CN_CONF_FORM_UDP);
}

static void check_knet_only(struct cn_conf_job *j)
{
	for (unsigned i = 0; i < CN_CONF_LINKS; i++) {
		const struct cn_conf_link *l = &j->c->link[i];
		if (!multicasts(j->c) && l->ttl != 1) {
			cn_conf_job_error(j, CN_CONF_STAGE_TOTEM, LINK_KEY(i, "ttl"),
				"ttl is %u: with this transport only 1 is allowed", l->ttl);
		}
		if (!cn_conf_is_knet(j->c) && l->knet_link_priority > 1) {
			cn_conf_job_error(j, CN_CONF_STAGE_TOTEM, LINK_KEY(i, "knet_link_priority"),
				"knet_link_priority is %u: with this transport only 1 is allowed",
				l->knet_link_priority);
		}
	}
}

/* Corosync 2 had redundant rings over udp and udpu; Corosync 3 has several links only with knet. */
static bool refuse_extra_links(struct cn_conf_job *j)
{
	enum cn_conf_transport t = j->c->totem.transport;
	bool has_ports = t == CN_CONF_DPDK || t == CN_CONF_RDMA;
	unsigned i = t == CN_CONF_KNET ? CN_CONF_LINKS : has_ports ? CN_CONF_PORTS : 1;

	while (i < CN_CONF_LINKS && !j->c->link[i].configured) {
		i++;
	}
	if (i == CN_CONF_LINKS) {
		return false;
	}
	cn_conf_job_error(j, CN_CONF_STAGE_TOTEM, "totem.transport",
		"link %u is configured: this transport has only %s. Remove ring%u_addr and the "
		"link's interface section, or use knet, which replaces the redundant rings of "
		"Corosync 2: transport: knet, link_mode instead of rrp_mode, linknumber instead "
		"of ringnumber, and a name for each node",
		i, has_ports ? "links 0 and 1" : "link 0", i);
	return true;
}

/* An interface section for a second ring of Corosync 2 overwrites the settings of link 0. */
static void warn_ringnumber(struct cn_conf_job *j)
{
	const struct cn_conf_item *item = NULL;

	for (const struct cn_conf_item *it = j->t->items; it < j->t->items + j->t->n; it++) {
		if (it->kind == CN_CONF_ITEM &&
			strcmp(it->path, "totem.interface.0.ringnumber") == 0 &&
			strcmp(it->value, "0") != 0) {
			item = it;
		}
	}
	if (item != NULL && j->c->link[1].has_addresses) {
		const char *text = "ringnumber has no effect, as in Corosync 3, so the settings of "
				   "all such sections go to link 0: write linknumber. If that "
				   "changes a port, restart all nodes together";

		cn_conf_job_warn(j, item->path, "%s", text);
		j->c->hazard = cn_conf_job_written(j, "totem.interface.0.mcastport") ? text : NULL;
	} else if (item != NULL) {
		cn_conf_job_warn(j, item->path,
			"ringnumber is %s, but the section applies to link 0, as in Corosync 3: "
			"remove the section",
			item->value);
	}
}

/* Without an address on its first link the daemon has nothing to bind to. */
static void check_own_address(struct cn_conf_job *j)
{
	const struct cn_conf_node *own = &j->c->nodes[j->c->local];
	unsigned link = cn_conf_first_link(j->c);

	if (j->d->n_errors == 0 && own->ring[link].text == NULL) {
		cn_conf_job_error(j, CN_CONF_STAGE_TOTEM,
			CN_KEY_NAME("nodelist.node.%u.%s", own->pos,
				own->name != NULL ? "name" : "nodeid"),
			"this host's node has no address: write its ring%u_addr", link);
	}
}

static size_t count_nodes(const struct cn_conf *c, unsigned link)
{
	size_t n = 0;

	for (size_t i = 0; i < c->n_nodes; i++) {
		n += c->nodes[i].ring[link].text != NULL;
	}
	return n;
}

static void check_counts(struct cn_conf_job *j)
{
	const struct cn_conf *c = j->c;
	unsigned n_links = 0;
	size_t first_count = 0;

	for (unsigned i = 0; i < CN_CONF_LINKS; i++) {
		size_t n = count_nodes(c, i);
		if (!c->link[i].configured) {
			continue;
		}
		if (n_links++ == 0) {
			first_count = n;
		} else if (n != first_count) {
			cn_conf_job_error(j, CN_CONF_STAGE_TOTEM, "",
				"%zu nodes have an address on link %u and %zu on the first link: "
				"each link must join the same number of nodes",
				n, i, first_count);
		}
	}
	for (size_t i = 0; i < c->n_nodes && n_links > 1; i++) {
		if (c->nodes[i].name == NULL) {
			cn_conf_job_error(j, CN_CONF_STAGE_TOTEM,
				CN_KEY_NAME("nodelist.node.%u.nodeid", c->nodes[i].pos),
				"node %u has no name: with more than one link each node needs one",
				c->nodes[i].nodeid);
		}
	}
}

static void set_ports(struct cn_conf *c, unsigned link)
{
	struct cn_conf_link *l = &c->link[link];
	bool broadcast = l->broadcast && multicasts(c);

	if (l->port == 0) {
		l->port = (uint16_t)(PORT_DEFAULT + (broadcast ? 2 * link : link));
	}
	for (size_t i = 0; i < c->n_nodes; i++) {
		cn_conf_addr_set_port(&c->nodes[i].ring[link].sa, l->port);
	}
	if (c->n_nodes != 0) {
		l->bind = c->nodes[c->local].ring[link].sa;
	}
}

void cn_conf_links_finish(struct cn_conf_job *j)
{
	bool any = false;

	for (unsigned i = 0; i < CN_CONF_LINKS; i++) {
		set_ports(j->c, i);
		any = any || j->c->link[i].has_addresses;
	}
	if (!any) {
		cn_conf_job_error(j, CN_CONF_STAGE_TOTEM, "",
			"no node has an address: a nodelist with node sections is needed, each "
			"with "
			"a ring0_addr");
		return;
	}
	check_knet_only(j);
	if (!cn_conf_rdma_links_check(j) || refuse_extra_links(j)) {
		return;
	}
	check_counts(j);
	check_own_address(j);
	warn_ringnumber(j);
	for (unsigned i = 0; i < CN_CONF_LINKS && multicasts(j->c); i++) {
		if (i == 0 || (i < CN_CONF_PORTS && j->c->link[i].has_addresses)) {
			set_group(j, i);
		}
	}
	cn_conf_rdma_links_check_groups(j);
}
