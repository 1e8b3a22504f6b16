/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Reads the status of every node in the node list, and prints it by link or by node.
 */
#include "apps/corosync-tools/cfgtool_links.h"

#include "apps/corosync-tools/cli.h"
#include "apps/corosync-tools/nodes.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/** Room for the name of a transport. */
#define TRANSPORT_MAX 32

/** What this node knows of its links to all nodes. */
struct links {
	unsigned local_nodeid;
	char protocol[CFG_MAX_LINKS][TRANSPORT_MAX]; /**< below knet; else empty */
	struct cn_nodes nodes;
	struct corosync_cfg_node_status_v1 status[CN_NODES_MAX]; /**< in the order of nodes */
};

static void read_string(
	cmap_handle_t cmap, const char *key, const char *fallback, char ret[TRANSPORT_MAX])
{
	char *value = NULL;

	cmap_get_string(cmap, key, &value);
	snprintf(ret, TRANSPORT_MAX, "%s", value != NULL ? value : fallback);
	free(value);
}

/** Reads what the configuration says, and prints the first line of both views. */
static cs_error_t read_configuration(struct links *l)
{
	char transport[TRANSPORT_MAX];
	char key[CMAP_KEYNAME_MAXLEN + 1];
	cmap_handle_t cmap;
	cs_error_t err = cmap_initialize(&cmap);

	if (err != CS_OK) {
		return err;
	}
	read_string(cmap, "totem.transport", "knet", transport);
	for (unsigned link = 0; strcmp(transport, "knet") == 0 && link < CFG_MAX_LINKS; link++) {
		snprintf(key, sizeof key, "totem.interface.%u.knet_transport", link);
		read_string(cmap, key, "udp", l->protocol[link]);
	}
	err = cn_nodes_read(cmap, &l->nodes);
	cmap_finalize(cmap);
	printf("Local node ID %u, transport %s\n", l->local_nodeid, transport);
	return err;
}

/** @return to be freed; NULL: the error has been reported */
static struct links *read_links(corosync_cfg_handle_t cfg)
{
	struct links *l = calloc(1, sizeof *l);
	cs_error_t err =
		l != NULL ? corosync_cfg_local_get(cfg, &l->local_nodeid) : CS_ERR_NO_MEMORY;

	if (err == CS_OK) {
		err = read_configuration(l);
	}
	for (uint32_t i = 0; err == CS_OK && i < l->nodes.n; i++) {
		err = corosync_cfg_node_status_get(
			cfg, l->nodes.node[i].nodeid, CFG_NODE_STATUS_V1, &l->status[i]);
	}
	if (err != CS_OK) {
		cn_cli_fail("Could not get the status of the links: %s", cs_strerror(err));
		free(l);
		return NULL;
	}
	return l;
}

static bool is_local(const struct links *l, uint32_t idx)
{
	return l->nodes.node[idx].nodeid == l->local_nodeid;
}

/**
 * This node's address on a link; NULL: there is no such link. knet gives it as the source of the
 * path to any other node. The other transports know no paths, and give each node's own address.
 */
static const char *local_address(const struct links *l, unsigned link)
{
	const char *own = NULL;

	for (uint32_t i = 0; i < l->nodes.n; i++) {
		const struct corosync_knet_link_status_v1 *s = &l->status[i].link_status[link];

		if (s->enabled && is_local(l, i)) {
			/* knet's loopback is link 0, also where no such link is configured. */
			own = s->src_ipaddr[0] != '\0' ? s->src_ipaddr : NULL;
		} else if (s->enabled && s->dst_ipaddr[0] != '\0') {
			return s->src_ipaddr;
		}
	}
	return own;
}

static void print_link(const struct links *l, unsigned link, bool brief)
{
	printf("LINK ID %u %s\n\taddr\t= %s\n", link, l->protocol[link], local_address(l, link));
	fputs(brief ? "\tstatus\t= " : "\tstatus:\n", stdout);
	for (uint32_t i = 0; i < l->nodes.n; i++) {
		const struct corosync_knet_link_status_v1 *s = &l->status[i].link_status[link];
		const char *state = s->connected ? "connected" : "disconnected";

		if (brief) {
			putchar(is_local(l, i)
					? 'n'
					: '0' + (s->enabled ? 1 : 0) + (s->connected ? 2 : 0));
		} else {
			printf("\t\tnodeid: %10u:\t%s\n", l->nodes.node[i].nodeid,
				is_local(l, i) ? "localhost" : state);
		}
	}
	if (brief) {
		putchar('\n');
	}
}

/** The link that a number or a local address names; CFG_MAX_LINKS: none. */
static unsigned find_link(const struct links *l, const char *name)
{
	uint32_t number = CFG_MAX_LINKS;
	unsigned link = 0;

	cn_cli_number(name, 0, CFG_MAX_LINKS - 1, &number);
	for (; link < CFG_MAX_LINKS; link++) {
		const char *address = local_address(l, link);

		if (address != NULL && (link == number || strcmp(name, address) == 0)) {
			break;
		}
	}
	return link;
}

int cn_cfgtool_links_by_link(corosync_cfg_handle_t cfg, const char *only, bool brief)
{
	struct links *l = read_links(cfg);
	unsigned chosen;

	if (l == NULL) {
		return EXIT_FAILURE;
	}
	chosen = only != NULL ? find_link(l, only) : CFG_MAX_LINKS;
	for (unsigned link = 0; link < CFG_MAX_LINKS; link++) {
		if ((chosen == CFG_MAX_LINKS || chosen == link) && local_address(l, link) != NULL) {
			print_link(l, link, brief);
		}
	}
	free(l);
	return EXIT_SUCCESS;
}

static void print_node(const struct links *l, uint32_t idx)
{
	const struct corosync_cfg_node_status_v1 *node = &l->status[idx];

	printf("nodeid: %u reachable", l->nodes.node[idx].nodeid);
	if (node->onwire_max != 0) {
		printf("   onwire (min/max/cur): %u, %u, %u", node->onwire_min, node->onwire_max,
			node->onwire_ver);
	}
	putchar('\n');
	for (unsigned link = 0; link < CFG_MAX_LINKS; link++) {
		const struct corosync_knet_link_status_v1 *s = &node->link_status[link];

		if (s->enabled) {
			printf("   LINK: %u %s (%s%s%s) enabled%s%s mtu: %u\n", link,
				l->protocol[link], s->src_ipaddr,
				s->dst_ipaddr[0] != '\0' ? "->" : "", s->dst_ipaddr,
				s->connected ? " connected" : "",
				s->dynconnected ? " dynconnected" : "", s->mtu);
		}
	}
	putchar('\n');
}

int cn_cfgtool_links_by_node(corosync_cfg_handle_t cfg)
{
	struct links *l = read_links(cfg);

	if (l == NULL) {
		return EXIT_FAILURE;
	}
	for (uint32_t i = 0; i < l->nodes.n; i++) {
		if (l->status[i].reachable && !is_local(l, i)) {
			print_node(l, i);
		}
	}
	free(l);
	return EXIT_SUCCESS;
}
