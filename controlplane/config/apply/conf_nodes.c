/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The nodelist part of the apply step. Asks the resolver of the host description only.
 */
#include "controlplane/config/apply/conf_nodes.h"

#include "controlplane/config/apply/conf_watch.h"
#include "controlplane/config/parse/conf_text.h"
#include "rings/base/key_name.h"
#include "rings/base/limits.h"

#include <arpa/inet.h>
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

/* Path of a node's key, for messages. */
#define NODE_KEY(n, name) CN_KEY_NAME("nodelist.node.%u.%s", (n)->pos, name)

#define RING_KEY(n, link) CN_KEY_NAME("nodelist.node.%u.ring%u_addr", (n)->pos, link)

static int add_node(struct cn_conf_job *j, uint32_t pos, struct cn_conf_node **ret)
{
	struct cn_conf *c = j->c;
	struct cn_conf_node *p = realloc(c->nodes, (c->n_nodes + 1) * sizeof *p);

	if (p == NULL) {
		return -ENOMEM;
	}
	c->nodes = p;
	struct cn_conf_node *n = &p[c->n_nodes];
	*n = (struct cn_conf_node){.pos = pos};
	int err = cn_conf_job_defaults(CN_SCHEMA_OF_NODE, n);
	if (err == 0) {
		c->n_nodes++;
		*ret = n;
	}
	return err;
}

static int node_item(struct cn_conf_job *j, struct cn_conf_node *n, const struct cn_conf_item *item)
{
	const struct cn_schema_row *row = cn_schema_find(item->path);

	if (row == NULL) {
		return 0;
	}
	if (strstr(row->key, "ring#_addr") == NULL) {
		return cn_conf_job_store(row, item, n);
	}
	uint32_t link = cn_schema_index(row, item->path, 1);
	if (link > CN_CONF_LINK_LAST) {
		cn_conf_diag_error(j->d, CN_CONF_STAGE_TOTEM, item->file, item->line,
			"%s: links are numbered from 0 to %u", item->path, CN_CONF_LINK_LAST);
		return 0;
	}
	j->c->link[link].has_addresses = true;
	j->c->link[link].configured = true;
	return cn_conf_string(&n->ring[link].text, item->value);
}

static int collect(struct cn_conf_job *j)
{
	static const char prefix[] = "nodelist.node.";
	struct cn_conf_node *n = NULL;
	size_t first;
	size_t count = cn_conf_job_range(j, prefix, &first);
	int err = 0;

	for (size_t i = first; i < first + count && err == 0; i++) {
		const struct cn_conf_item *item = j->t->sorted[i];
		char *end;
		unsigned long pos = strtoul(item->path + strlen(prefix), &end, 10);
		if (*end != '.' || pos > UINT32_MAX) {
			continue; /* not made from a node section: an unknown key */
		}
		if (n == NULL || n->pos != pos) {
			if (j->c->n_nodes == CN_NODES_MAX) {
				cn_conf_diag_error(j->d, CN_CONF_STAGE_TOTEM, item->file,
					item->line, "more than %u nodes: that is the maximum",
					CN_NODES_MAX);
				return 0;
			}
			err = add_node(j, (uint32_t)pos, &n);
		}
		if (err == 0) {
			err = node_item(j, n, item);
		}
	}
	return err;
}

static const char *version_text(enum cn_conf_ip_version v)
{
	return v == CN_CONF_IPV4 ? "an IPv4" : v == CN_CONF_IPV6 ? "an IPv6" : "an IPv4 or IPv6";
}

/* Resolves all addresses of one node; false if it has none at all. */
static bool resolve_node(struct cn_conf_job *j, struct cn_conf_node *n)
{
	char note[64];
	bool any = false;

	for (unsigned i = 0; i < CN_CONF_LINKS; i++) {
		struct cn_conf_addr *a = &n->ring[i];
		if (a->text == NULL) {
			continue;
		}
		any = true;
		if (j->e->resolve(j->e, a->text, j->c->totem.ip_version, &a->sa) != 0) {
			memset(&a->sa, 0, sizeof a->sa);
			cn_conf_job_error(j, CN_CONF_STAGE_TOTEM, RING_KEY(n, i),
				"ring%u_addr is \"%s\"%s: expected %s address, or a name that has "
				"one, without a port",
				i, a->text, cn_conf_text_non_ascii(a->text, note, sizeof note),
				version_text(j->c->totem.ip_version));
		}
	}
	return any;
}

/* The id of a node without one: its IPv4 address on link 0 as a number. */
static void make_nodeid(struct cn_conf_job *j, struct cn_conf_node *n)
{
	const union cn_conf_sockaddr *a = &n->ring[0].sa;

	if (cn_conf_is_knet(j->c)) {
		cn_conf_job_error(j, CN_CONF_STAGE_TOTEM, RING_KEY(n, cn_conf_first_link(j->c)),
			"this node has no nodeid: with knet every node needs one, from 1 to 65535");
		return;
	}
	if (a->sa.sa_family == AF_INET6) {
		cn_conf_job_error(j, CN_CONF_STAGE_TOTEM, RING_KEY(n, 0),
			"this node has an IPv6 address and no nodeid: it needs one, not 0");
		return;
	}
	if (a->sa.sa_family == AF_INET) {
		uint32_t id = ntohl(a->in.sin_addr.s_addr);
		n->nodeid = j->c->totem.clear_node_high_bit ? id & 0x7fffffffu : id;
		n->nodeid_made = true;
	}
}

static int by_nodeid(const void *a, const void *b)
{
	const struct cn_conf_node *x = *(struct cn_conf_node *const *)a;
	const struct cn_conf_node *y = *(struct cn_conf_node *const *)b;

	if (x->nodeid != y->nodeid) {
		return x->nodeid < y->nodeid ? -1 : 1;
	}
	return x->pos < y->pos ? -1 : x->pos > y->pos;
}

static void check_unique(struct cn_conf_job *j)
{
	size_t n = j->c->n_nodes;
	struct cn_conf_node *by[CN_NODES_MAX];

	for (size_t i = 0; i < n; i++) {
		by[i] = &j->c->nodes[i];
	}
	qsort(by, n, sizeof *by, by_nodeid);
	for (size_t i = 1; i < n; i++) {
		if (by[i]->nodeid != 0 && by[i]->nodeid == by[i - 1]->nodeid) {
			const char *name = by[i]->nodeid_made ? "ring0_addr" : "nodeid";
			cn_conf_job_error(j, CN_CONF_STAGE_TOTEM, NODE_KEY(by[i], name),
				"nodeid %" PRIu32 " belongs to another node already%s: each node "
				"needs its own",
				by[i]->nodeid,
				by[i]->nodeid_made ? " (derived from the address)" : "");
		}
	}
}

int cn_conf_nodes_apply(struct cn_conf_job *j)
{
	int err = collect(j);

	if (err != 0) {
		return err;
	}
	for (size_t i = 0; i < j->c->n_nodes; i++) {
		struct cn_conf_node *n = &j->c->nodes[i];
		if (!resolve_node(j, n)) {
			const char *name = n->nodeid != 0 ? "nodeid" : "name";
			cn_conf_job_warn(j, NODE_KEY(n, name),
				"this node has no address (ring0_addr) and cannot take part");
			continue;
		}
		if (n->nodeid == 0) {
			make_nodeid(j, n);
		} else if (cn_conf_is_knet(j->c) && n->nodeid > UINT16_MAX) {
			cn_conf_job_error(j, CN_CONF_STAGE_TOTEM, NODE_KEY(n, "nodeid"),
				"nodeid is %" PRIu32 ": allowed with knet are numbers from 1 to %u",
				n->nodeid, UINT16_MAX);
		}
	}
	check_unique(j);
	cn_conf_watch_apply(j);
	return 0;
}

static int by_pos(const void *a, const void *b)
{
	const struct cn_conf_node *x = a;
	const struct cn_conf_node *y = b;

	return x->pos < y->pos ? -1 : x->pos > y->pos;
}

void cn_conf_nodes_sort(struct cn_conf *c)
{
	if (c->n_nodes == 0) {
		return;
	}
	uint32_t local_pos = c->nodes[c->local].pos;
	qsort(c->nodes, c->n_nodes, sizeof *c->nodes, by_pos);
	for (size_t i = 0; i < c->n_nodes; i++) {
		if (c->nodes[i].pos == local_pos) {
			c->local = i;
		}
	}
}
