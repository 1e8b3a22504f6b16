/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Asks the host for the class of data; see rdma_class.h. configfs shows the default only to root,
 * and only while a folder for the device exists. So the default is read from a route to this node's
 * own address, which needs no peer and sends nothing.
 */
#include "dataplane/transport/rdma/rdma_class.h"

#include <errno.h>

#define RESOLVE_MS 100

static int resolve(struct cn_rdma_port *p, struct rdma_cm_id *id, struct sockaddr *own)
{
	uint8_t tos = p->conf.traffic_class;

	if (tos != 0 &&
		p->v->option(id, RDMA_OPTION_ID, RDMA_OPTION_ID_TOS, &tos, sizeof tos) != 0) {
		return -cn_verbs_error();
	}
	if (p->v->resolve_addr(id, own, own, RESOLVE_MS) != 0 ||
		p->v->resolve_route(id, RESOLVE_MS) != 0) {
		return -cn_verbs_error();
	}
	if (id->route.num_paths == 0) {
		return -ENODATA;
	}
	p->route.is_known = true;
	p->route.traffic_class = id->route.path_rec->traffic_class;
	p->route.service_level = id->route.path_rec->sl;
	return 0;
}

int cn_rdma_class_find(struct cn_rdma_port *p, const struct sockaddr_storage *local)
{
	struct sockaddr_storage own = *local;
	struct rdma_cm_id *id;
	int rc;

	if (!p->ethernet || p->iwarp) {
		return 0;
	}
	/* Without a channel, each call waits for its own event. */
	if (p->v->id_create(NULL, &id, NULL, RDMA_PS_TCP) != 0) {
		return -cn_verbs_error();
	}
	((struct sockaddr_in *)(void *)&own)->sin_port = 0; /* at the same place in IPv6 */
	rc = resolve(p, id, (struct sockaddr *)&own);
	(void)p->v->id_destroy(id); /* it has no connection */
	return rc;
}

void cn_rdma_class_use(const struct cn_rdma_port *p, struct ibv_ah_attr *a)
{
	if (p->route.is_known) {
		a->grh.traffic_class = p->route.traffic_class;
		a->sl = p->route.service_level;
	}
}
