/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The open offer of the old ring; see open_offer.h.
 */
#include "controlplane/membership/open_offer.h"

#include "dataplane/totem/pack_wire.h"
#include "dataplane/totem/seq.h"
#include "rings/base/assert.h"

#include <string.h>

void cn_open_offer_begin(struct cn_memb *m)
{
	const struct cn_offer *own = &m->old->offer;
	const uint32_t me = m->conf.totem.me;
	const uint16_t len = (uint16_t)own->len;
	const struct cn_mcast_hdr h = {.nodeid = me,
		.system_from = me,
		.ring = m->old_id,
		.seq = own->seq,
		.guarantee = own->safe};
	struct cn_memb_offer *offer = &m->offer;
	size_t at;

	*offer = (struct cn_memb_offer){.seq = own->seq, .sender = me};
	if (own->state != CN_OFFER_OPEN) {
		return;
	}
	at = cn_wire_mcast_encode(&h, offer->frame, sizeof offer->frame);
	at += cn_pack_wire_encode(offer->frame + at, 0, 0, &len, 1);
	cn_assert(at + len <= sizeof offer->frame);
	offer->frame[CN_PACKET_KIND_AT] = CN_WIRE_OPEN_OFFER;
	memcpy(offer->frame + at, own->message, len);
	offer->len = (uint32_t)at + len;
}

bool cn_open_offer_exists(const struct cn_memb *m)
{
	return m->old != NULL && m->offer.len != 0 && m->offer.seq == m->old->high_seq + 1;
}

bool cn_open_offer_is_owed(const struct cn_memb *m)
{
	return cn_open_offer_exists(m) &&
	       (m->offer.kept || cn_proc_set_has(&m->owed, m->conf.totem.me));
}

bool cn_open_offer_is_refuted(const struct cn_memb *m, const struct cn_mcast_hdr *h)
{
	return cn_seq_lte(m->offer.seq, h->seq) && h->nodeid != m->offer.sender;
}

void cn_open_offer_keep(struct cn_memb *m, const struct cn_frame *f)
{
	const uint32_t len = f->total - CN_WIRE_MCAST_LEN;
	struct cn_mcast_hdr h;

	if (cn_wire_inner_decode(f->data, f->total, &h) != CN_OK || h.guarantee == 0 ||
		len > sizeof m->offer.frame) {
		return;
	}
	if (h.nodeid == m->conf.totem.me || m->r.has_all) {
		m->offer = (struct cn_memb_offer){
			.seq = h.seq, .sender = h.nodeid, .kept = true, .len = len};
		cn_frame_copy(f, CN_WIRE_MCAST_LEN, m->offer.frame, len);
	}
}

struct cn_frame *cn_open_offer_frame(struct cn_memb *m)
{
	const uint32_t me = m->conf.totem.me;
	const struct cn_mcast_hdr h = {
		.nodeid = me, .system_from = me, .ring = m->ring_id, .recovery = true};
	struct cn_frame *f = m->ops->frame_alloc(m->env, CN_WIRE_MCAST_LEN + m->offer.len);

	if (f == NULL) {
		return NULL;
	}
	f->refs = 1;
	/* Cannot fail: the length is known to fit. */
	(void)cn_wire_mcast_encode(&h, f->data, f->len);
	cn_frame_fill(f, CN_WIRE_MCAST_LEN, m->offer.frame, m->offer.len);
	return f;
}
