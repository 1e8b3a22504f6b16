/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The connection manager's list of nodes; see rdma_nodes.h.
 */
#include "dataplane/transport/rdma/rdma_nodes.h"

#include "dataplane/transport/rdma/rdma_cm.h"
#include "dataplane/transport/rdma/rdma_depth.h"
#include "dataplane/transport/rdma/rdma_note.h"
#include "dataplane/transport/rdma/rdma_repair.h"
#include "dataplane/transport/socket.h"

#include <string.h>

static bool is_listed(const struct cn_transport *t, const struct cn_rdma_conn *c)
{
	struct sockaddr_storage a;

	for (uint32_t i = 0; i < t->n_new_peers; i++) {
		if (t->new_peers[i].node == c->node &&
			cn_socket_address(&t->new_peers[i].addr, &a) != 0 &&
			memcmp(&a, &c->addr, sizeof a) == 0) {
			return true;
		}
	}
	return false;
}

void cn_rdma_nodes_add(struct cn_rdma_cm *m, const struct cn_peer *p)
{
	struct cn_rdma_conn *c = &m->conn[m->n_conns];

	for (uint32_t i = 0; i < m->n_conns; i++) {
		if (m->conn[i].node == p->node) {
			return;
		}
	}
	if (p->node == m->me) {
		return;
	}
	*c = (struct cn_rdma_conn){
		.node = p->node, .active = m->me < p->node, .backoff = CN_RDMA_CM_BACKOFF_MIN};
	m->n_conns += cn_socket_address(&p->addr, &c->addr) != 0;
}

/** Moves a peer to another place; its link knows it by address. */
static void conn_move(struct cn_rdma_conn *to, const struct cn_rdma_conn *from)
{
	*to = *from;
	if (to->link != NULL) {
		to->link->conn = to;
	}
	if (to->successor != NULL) {
		to->successor->conn = to;
	}
}

void cn_rdma_nodes_take(struct cn_rdma_cm *m, cn_ns now)
{
	struct cn_transport *t = m->t;

	for (uint32_t i = 0; i < m->n_conns;) {
		struct cn_rdma_conn *c = &m->conn[i];
		if (is_listed(t, c)) {
			i++;
			continue;
		}
		while (c->link != NULL) {
			cn_rdma_cm_link_end(m, c->link, now);
		}
		if (i != --m->n_conns) {
			conn_move(c, &m->conn[m->n_conns]);
		}
	}
	for (uint32_t i = 0; i < t->n_new_peers; i++) {
		cn_rdma_nodes_add(m, &t->new_peers[i]);
	}
	if (m->repair == CN_RDMA_WORKS && cn_rdma_depth_grow(m->port, m->n_conns) == -EAGAIN) {
		cn_rdma_report_add(&m->report,
			"the RDMA queues cannot grow to %u nodes: the port is reopened with larger "
			"ones",
			m->n_conns + 1);
		cn_rdma_repair_begin(m, now);
	}
	__atomic_store_n(&t->peers_busy, false, __ATOMIC_RELEASE);
	cn_rdma_note_put(&t->to_data, &(struct cn_rdma_note){.kind = CN_RDMA_NOTE_TAKEN});
}
