/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The port's table of address handles, and their replacement; see rdma_ah.h.
 */
#include "dataplane/transport/rdma/rdma_ah.h"

#include "dataplane/transport/rdma/rdma_note.h"
#include "dataplane/transport/rdma/rdma_sq.h"

#include <string.h>

/** The same address? Ignores padding, and the flow label, which changes with each connection. */
static bool same_address(const struct ibv_ah_attr *a, const struct ibv_ah_attr *b)
{
	const struct ibv_global_route *g = &a->grh;
	const struct ibv_global_route *h = &b->grh;

	return memcmp(g->dgid.raw, h->dgid.raw, sizeof g->dgid.raw) == 0 &&
	       g->sgid_index == h->sgid_index && g->hop_limit == h->hop_limit &&
	       g->traffic_class == h->traffic_class && a->dlid == b->dlid && a->sl == b->sl &&
	       a->src_path_bits == b->src_path_bits && a->static_rate == b->static_rate &&
	       a->is_global == b->is_global && a->port_num == b->port_num;
}

static struct cn_rdma_ah *slot_of(struct cn_rdma_port *p, const struct ibv_ah_attr *a)
{
	for (uint32_t i = 0; i < CN_RDMA_AHS; i++) {
		struct cn_rdma_ah *slot = &p->ah[i];

		if (slot->ah != NULL && !slot->retiring && same_address(&slot->attr, a)) {
			return slot;
		}
	}
	return NULL;
}

static struct ibv_ah *open_handle(struct cn_rdma_port *p, const struct ibv_ah_attr *a)
{
	struct cn_rdma_ah *slot = p->ah;

	if (p->n_ah == CN_RDMA_AHS) {
		return NULL;
	}
	while (slot->ah != NULL) {
		slot++;
	}
	*slot = (struct cn_rdma_ah){.attr = *a};
	slot->attr.grh.flow_label = 0;
	slot->ah = p->v->ah_open(p->pd, &slot->attr);
	p->n_ah += slot->ah != NULL;
	return slot->ah;
}

struct ibv_ah *cn_rdma_ah_find(struct cn_rdma_port *p, const struct ibv_ah_attr *a)
{
	const struct cn_rdma_ah *slot = slot_of(p, a);

	return slot != NULL ? slot->ah : open_handle(p, a);
}

struct ibv_ah *cn_rdma_ah_renew(struct cn_rdma_cm *m, const struct ibv_ah_attr *a)
{
	struct cn_rdma_ah *old = slot_of(m->port, a);
	struct ibv_ah *ah = open_handle(m->port, a);

	m->stats.ah_failed += ah == NULL;
	if (old == NULL) {
		return ah;
	}
	if (ah == NULL) {
		return old->ah;
	}
	old->retiring = true;
	cn_rdma_note_put(&m->t->to_data,
		&(struct cn_rdma_note){.kind = CN_RDMA_NOTE_RETIRE, .p = old, .ah = ah});
	return ah;
}

void cn_rdma_ah_close(struct cn_rdma_port *p, struct cn_rdma_ah *slot)
{
	(void)p->v->ah_close(slot->ah); /* if it fails, the end of the process closes it */
	slot->ah = NULL;
	p->n_ah--;
}

void cn_rdma_ah_close_all(struct cn_rdma_port *p)
{
	for (uint32_t i = 0; p->n_ah != 0; i++) {
		if (p->ah[i].ah != NULL) {
			cn_rdma_ah_close(p, &p->ah[i]);
		}
	}
}

void cn_rdma_ah_retire(struct cn_transport *t, struct cn_rdma_ah *slot, struct ibv_ah *successor)
{
	for (uint32_t i = 0; i < t->n_peers; i++) {
		if (t->peer[i].ah == slot->ah) {
			t->peer[i].ah = successor;
		}
	}
	for (uint32_t i = 0; i < CN_RDMA_LINKS; i++) {
		if (t->link[i] != NULL && t->link[i]->ah == slot->ah) {
			t->link[i]->ah = successor;
		}
		if (t->link[i] != NULL && t->link[i]->direct_ah == slot->ah) {
			t->link[i]->direct_ah = successor;
		}
	}
	slot->after = t->ud.reported; /* every datagram to one node reports its completion */
	slot->next = t->retiring;
	t->retiring = slot;
	cn_rdma_ah_release(t);
}

void cn_rdma_ah_release(struct cn_transport *t)
{
	struct cn_rdma_ah **at = &t->retiring;

	while (*at != NULL) {
		struct cn_rdma_ah *slot = *at;

		if (cn_rdma_sq_pending(&t->ud, slot->after)) {
			at = &slot->next;
		} else {
			*at = slot->next;
			cn_rdma_note_put(&t->to_cm,
				&(struct cn_rdma_note){.kind = CN_RDMA_NOTE_RETIRED, .p = slot});
		}
	}
}
