/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What nodes tell each other as they connect; see rdma_hello.h.
 */
#include "dataplane/transport/rdma/rdma_hello.h"

#include "dataplane/transport/rdma/rdma_port.h"

#include <arpa/inet.h>
#include <string.h>

#define MAGIC   0x434e5241u
#define VERSION 2u

void cn_rdma_hello_write(const struct cn_rdma_cm *m, struct cn_rdma_hello *ret)
{
	*ret = (struct cn_rdma_hello){.magic = htonl(MAGIC),
		.version = htonl(VERSION),
		.node = htonl(m->me),
		.ud_qpn = htonl(m->port->ud_qpn),
		.elem = htonl(CN_MIN(m->port->mem->elem_size, CN_FRAME_MAX)),
		.mtu = htonl(m->port->mtu),
		.flags = htonl(
			CN_RDMA_HELLO_REQUIRED |
			(m->t->conf.detector && m->port->conf.watched ? CN_RDMA_HELLO_WATCHED : 0) |
			(m->t->dual != NULL ? CN_RDMA_HELLO_PINGS : 0) |
			(m->port->iwarp ? 0 : CN_RDMA_HELLO_PROBES) |
			(m->port->bulk_lack == NULL ? CN_RDMA_HELLO_BULK : 0))};
}

bool cn_rdma_hello_read(struct cn_rdma_link *l, const void *data, size_t len)
{
	struct cn_rdma_hello h;

	if (data == NULL || len < sizeof h) {
		return false;
	}
	memcpy(&h, data, sizeof h);
	if (!l->active) {
		l->node = ntohl(h.node);
	}
	l->is_too_old = (ntohl(h.flags) & CN_RDMA_HELLO_REQUIRED) != CN_RDMA_HELLO_REQUIRED;
	l->takes_bulk = (ntohl(h.flags) & CN_RDMA_HELLO_BULK) != 0;
	l->takes_pings = (ntohl(h.flags) & CN_RDMA_HELLO_PINGS) != 0;
	l->takes_probes = (ntohl(h.flags) & CN_RDMA_HELLO_PROBES) != 0;
	l->watched = (ntohl(h.flags) & CN_RDMA_HELLO_WATCHED) != 0;
	l->ud_qpn = ntohl(h.ud_qpn);
	l->elem = ntohl(h.elem);
	l->mtu = ntohl(h.mtu);
	return ntohl(h.magic) == MAGIC && ntohl(h.version) == VERSION && ntohl(h.node) == l->node &&
	       l->elem >= CN_RDMA_HELLO_ELEM_MIN && l->elem <= CN_FRAME_MAX &&
	       l->mtu >= CN_FRAME_HEAD_MIN && l->mtu <= CN_FRAME_MAX;
}
