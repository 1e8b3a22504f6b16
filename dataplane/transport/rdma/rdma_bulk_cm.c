/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Bulk connections in the connection manager; see rdma_bulk_cm.h. A bulk connection and its main
 * one know each other by serial, since either may be freed first.
 */
#include "dataplane/transport/rdma/rdma_bulk_cm.h"

#include "dataplane/transport/rdma/rdma_cm.h"
#include "dataplane/transport/rdma/rdma_note.h"
#include "dataplane/transport/rdma/rdma_qp.h"

/** A handshake that takes longer is given up. */
#define HANDSHAKE_MAX CN_SEC(2)
/** Back-off between attempts. A connection that has outlived the maximum resets it. */
#define BACKOFF_MIN CN_MS(250)
#define BACKOFF_MAX CN_SEC(60)

/** @return NULL: it has ended */
static struct cn_rdma_link *find_living(struct cn_rdma_cm *m, uint32_t serial)
{
	struct cn_rdma_link *l = m->link[serial % CN_RDMA_LINKS];

	return l != NULL && l->sq.serial == serial && l->stage < CN_RDMA_ENDED ? l : NULL;
}

void cn_rdma_bulk_cm_wanted(struct cn_rdma_cm *m, struct cn_rdma_link *l, enum cn_rdma_event need)
{
	const char *lack = m->port->bulk_lack;

	if (lack == NULL && !l->takes_bulk) {
		lack = "that node offers none, and its log says why";
	}
	if (lack == NULL) {
		cn_rdma_states_manage(l, need);
	} else {
		cn_rdma_report_add(&m->report,
			"replicas' streams to node %u have no RDMA connection of their own, so "
			"long writes cost more CPU time: %s",
			l->node, lack);
	}
}

void cn_rdma_bulk_cm_start(
	struct cn_rdma_cm *m, struct cn_rdma_link *bulk, uint32_t peer_qpn, cn_ns now)
{
	const struct cn_rdma_link *l = find_living(m, bulk->main_serial);

	if (!cn_rdma_states_manage(bulk, CN_RDMA_STAGE_START_BULK)) {
		return;
	}
	bulk->peer_qpn = peer_qpn;
	if (l != NULL && cn_rdma_qp_start_bulk(m, bulk, l)) {
		cn_rdma_note_put(
			&m->t->to_data, &(struct cn_rdma_note){.kind = CN_RDMA_NOTE_UP, .p = bulk});
	} else {
		cn_rdma_cm_link_end(m, bulk, now);
	}
}

static void back_off(struct cn_rdma_bulk_attempts *a, cn_ns now)
{
	a->backoff = now - a->at > BACKOFF_MAX
			     ? BACKOFF_MIN
			     : CN_MIN(CN_MAX(2 * a->backoff, BACKOFF_MIN), BACKOFF_MAX);
	a->at = now + a->backoff;
	a->serial = 0;
}

static void make(struct cn_rdma_cm *m, struct cn_rdma_link *l, cn_ns now)
{
	struct cn_rdma_link *bulk = cn_rdma_cm_link_new(m);

	l->attempts.at = now;
	if (bulk == NULL) {
		cn_rdma_states_manage(l, CN_RDMA_NEED_UNMET);
		back_off(&l->attempts, now);
		return;
	}
	bulk->main_serial = l->sq.serial;
	bulk->node = l->node;
	bulk->mtu = l->mtu;
	bulk->deadline = now + HANDSHAKE_MAX;
	if (!cn_rdma_qp_make_bulk(m, bulk, l)) {
		cn_rdma_cm_link_end(m, bulk, now);
		cn_rdma_states_manage(l, CN_RDMA_NEED_UNMET);
		back_off(&l->attempts, now);
		return;
	}
	m->stats.bulk_attempts++;
	l->attempts.serial = bulk->sq.serial;
	cn_rdma_states_manage(l, CN_RDMA_NEED_MET);
	cn_rdma_states_manage(bulk, CN_RDMA_STAGE_MAKE_BULK);
	cn_rdma_note_put(
		&m->t->to_data, &(struct cn_rdma_note){.kind = CN_RDMA_NOTE_KNOWN, .p = bulk});
}

/** @return next time */
static cn_ns keep(struct cn_rdma_cm *m, struct cn_rdma_link *l, cn_ns now)
{
	struct cn_rdma_bulk_attempts *a = &l->attempts;
	struct cn_rdma_link *bulk = find_living(m, a->serial);

	if (bulk != NULL) {
		cn_rdma_states_manage(l, CN_RDMA_NEED_MET);
		if (bulk->deadline > now) {
			return bulk->deadline;
		}
		m->stats.bulk_timeouts++;
		cn_rdma_report_add(&m->report,
			"node %u has not accepted an RDMA connection for replicas' streams, so "
			"they use a slower way: see that node's log",
			l->node);
		cn_rdma_cm_link_end(m, bulk, now);
	}
	if (a->serial != 0) {
		back_off(a, now);
	}
	/* The peer has kept its own back-off, and waits. */
	if (a->need == CN_RDMA_BULK_FOR_PEER || (a->need == CN_RDMA_BULK_FOR_US && a->at <= now)) {
		make(m, l, now);
	}
	if (a->serial != 0) {
		return now + HANDSHAKE_MAX;
	}
	return a->need != CN_RDMA_BULK_FOR_NOBODY ? a->at : CN_NEVER;
}

cn_ns cn_rdma_bulk_cm_keep(struct cn_rdma_cm *m, cn_ns now)
{
	cn_ns at = CN_NEVER;

	for (uint32_t i = 0; i < m->n_conns; i++) {
		struct cn_rdma_link *l = m->conn[i].link;

		if (l != NULL && l->stage == CN_RDMA_ESTABLISHED) {
			at = cn_ns_min(at, keep(m, l, now));
		}
	}
	return at;
}
