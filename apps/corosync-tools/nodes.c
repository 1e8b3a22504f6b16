/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Reads the IDs, names and addresses of a cluster's nodes through libcmap and libcfg.
 */
#include "apps/corosync-tools/nodes.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PREFIX "nodelist.node."

static int by_nodeid(const void *a, const void *b)
{
	const struct cn_nodes_entry *x = a;
	const struct cn_nodes_entry *y = b;

	return (x->nodeid > y->nodeid) - (x->nodeid < y->nodeid);
}

cs_error_t cn_nodes_read(cmap_handle_t cmap, struct cn_nodes *ret)
{
	char key[CMAP_KEYNAME_MAXLEN + 1];
	cmap_iter_handle_t iter;
	cs_error_t err = cmap_iter_init(cmap, PREFIX, &iter);

	if (err != CS_OK) {
		return err;
	}
	ret->n = 0;
	while ((err = cmap_iter_next(cmap, iter, key, NULL, NULL)) == CS_OK) {
		char *rest;
		struct cn_nodes_entry e = {
			.idx = (uint32_t)strtoul(key + strlen(PREFIX), &rest, 10)};

		if (strcmp(rest, ".nodeid") != 0 ||
			cmap_get_uint32(cmap, key, &e.nodeid) != CS_OK) {
			continue;
		}
		if (ret->n == CN_NODES_MAX) {
			err = CS_ERR_TOO_BIG;
			break;
		}
		ret->node[ret->n++] = e;
	}
	cmap_iter_finalize(cmap, iter);
	qsort(ret->node, ret->n, sizeof ret->node[0], by_nodeid);
	return err == CS_ERR_NO_SECTIONS ? CS_OK : err;
}

char *cn_nodes_name(cmap_handle_t cmap, const struct cn_nodes *nodes, uint32_t nodeid)
{
	const struct cn_nodes_entry wanted = {.nodeid = nodeid};
	const struct cn_nodes_entry *e =
		bsearch(&wanted, nodes->node, nodes->n, sizeof wanted, by_nodeid);
	char key[CMAP_KEYNAME_MAXLEN + 1];
	char *name;

	if (e == NULL) {
		return NULL;
	}
	snprintf(key, sizeof key, PREFIX "%u.name", e->idx);
	return cmap_get_string(cmap, key, &name) == CS_OK ? name : NULL;
}

/** False if the address is neither IPv4 nor IPv6. */
static bool address_text(const corosync_cfg_node_address_t *a, bool resolve, char ret[NI_MAXHOST])
{
	struct sockaddr_storage ss = {0};
	const struct sockaddr *sa = (const struct sockaddr *)&ss;

	memcpy(&ss, a->address, sizeof a->address);
	if (ss.ss_family != AF_INET && ss.ss_family != AF_INET6) {
		return false;
	}
	/* A resolver that does not answer fails the first call instead of giving the number. */
	return (resolve && getnameinfo(sa, sizeof ss, ret, NI_MAXHOST, NULL, 0, 0) == 0) ||
	       getnameinfo(sa, sizeof ss, ret, NI_MAXHOST, NULL, 0, NI_NUMERICHOST) == 0;
}

cs_error_t cn_nodes_addrs(
	corosync_cfg_handle_t cfg, uint32_t nodeid, bool resolve, struct cn_nodes_addrs *ret)
{
	corosync_cfg_node_address_t addrs[CFG_MAX_LINKS] = {0};
	int n = 0;
	cs_error_t err = corosync_cfg_get_node_addrs(cfg, nodeid, CFG_MAX_LINKS, &n, addrs);

	if (err != CS_OK) {
		return err;
	}
	ret->n = 0;
	for (int i = 0; i < n && i < CFG_MAX_LINKS; i++) {
		if (address_text(&addrs[i], resolve, ret->text[ret->n])) {
			ret->n++;
		}
	}
	return CS_OK;
}

void cn_nodes_print_addrs(const struct cn_nodes_addrs *addrs, const char *separator)
{
	for (uint32_t i = 0; i < addrs->n; i++) {
		printf("%s%s", i == 0 ? "" : separator, addrs->text[i]);
	}
}
