/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The open offer of the old ring; see open_offer.h.
 */
#include "controlplane/membership/open_offer.h"

#include "dataplane/totem/pack_wire.h"
#include "dataplane/totem/seq.h"
#include "rings/base/assert.h"

/** Bytes ahead of the message: the headers of both rings, and the packet's. */
#define HEADERS (2 * CN_WIRE_MCAST_LEN + CN_PACK_WIRE_SINGLE_AT)

bool cn_open_offer_exists(const struct cn_memb *m)
{
	return m->old != NULL && m->old->offer.state == CN_OFFER_OPEN &&
	       m->old->offer.seq == m->old->high_seq + 1;
}

bool cn_open_offer_is_owed(const struct cn_memb *m)
{
	return cn_open_offer_exists(m) && cn_proc_set_has(&m->owed, m->conf.totem.me);
}

bool cn_open_offer_is_refuted(const struct cn_memb *m, const struct cn_mcast_hdr *h)
{
	return cn_seq_lte(m->old->offer.seq, h->seq) && h->nodeid != m->conf.totem.me;
}

struct cn_frame *cn_open_offer_frame(struct cn_memb *m)
{
	const struct cn_offer *offer = &m->old->offer;
	const uint32_t me = m->conf.totem.me;
	const uint16_t len = (uint16_t)offer->len;
	const struct cn_mcast_hdr outer = {
		.nodeid = me, .system_from = me, .ring = m->ring_id, .recovery = true};
	const struct cn_mcast_hdr inner = {
		.nodeid = me, .system_from = me, .ring = m->old_id, .seq = offer->seq};
	struct cn_frame *f = m->ops->frame_alloc(m->env, HEADERS + len);
	uint8_t head[HEADERS];
	size_t at;

	if (f == NULL) {
		return NULL;
	}
	at = cn_wire_mcast_encode(&outer, head, sizeof head);
	at += cn_wire_mcast_encode(&inner, head + at, sizeof head - at);
	at += cn_pack_wire_encode(head + at, 0, 0, &len, 1);
	cn_assert(at == sizeof head);
	head[CN_WIRE_MCAST_LEN + CN_PACKET_KIND_AT] = CN_WIRE_OPEN_OFFER;
	f->refs = 1;
	cn_frame_fill(f, 0, head, sizeof head);
	cn_frame_fill(f, sizeof head, offer->message, len);
	return f;
}
