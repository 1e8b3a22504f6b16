/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Reassembly of fragments; see reassembly.h. A last fragment that comes first waits at the start of
 * the buffer, since only another one tells where it belongs.
 */
#include "dataplane/transport/knet/reassembly.h"

#include <string.h>

/** @return the slot of that message, which is new if there was none */
static uint32_t find_slot(struct cn_knet_reassembly *r, uint16_t node, uint64_t position)
{
	uint32_t oldest = 0;

	if (r->slot[r->recent].node == node && r->slot[r->recent].position == position) {
		return r->recent;
	}
	for (uint32_t i = 0; i < CN_KNET_REASSEMBLY_SLOTS; i++) {
		if (r->slot[i].node == node && r->slot[i].position == position) {
			return i;
		}
		if (r->slot[i].used < r->slot[oldest].used) {
			oldest = i; /* a free one has 0 */
		}
	}
	r->given_up += r->slot[oldest].node != 0;
	r->slot[oldest] = (struct cn_knet_partial){.node = node, .position = position};
	return oldest;
}

static enum cn_verdict store(struct cn_knet_partial *m, uint8_t *buf, const struct cn_knet_data *d)
{
	bool last = d->fragment == d->n_fragments;
	uint32_t size = last ? m->size : d->len;
	uint32_t last_len = last ? d->len : m->last_len;
	uint32_t last_at = size * (d->n_fragments - 1u);
	uint64_t bit = UINT64_C(1) << d->fragment % 64;

	if ((m->n_present != 0 && m->n_fragments != d->n_fragments) ||
		(m->size != 0 && m->size != size)) {
		return CN_DROP_FIELD;
	}
	if ((m->present[d->fragment / 64] & bit) != 0) {
		return CN_DROP_DUP;
	}
	if (last_at + CN_MAX(last_len, 1u) > CN_KNET_MESSAGE_MAX) {
		return CN_DROP_LONG;
	}
	if (m->size != size) {
		memmove(buf + last_at, buf, m->last_len);
	}
	memcpy(buf + (size_t)size * (d->fragment - 1u), d->payload, d->len);
	m->present[d->fragment / 64] |= bit;
	m->n_present++;
	m->n_fragments = d->n_fragments;
	m->size = size;
	m->last_len = last_len;
	return CN_OK;
}

enum cn_verdict cn_knet_reassembly_add(
	struct cn_knet_reassembly *r, uint16_t node, uint64_t position, struct cn_knet_data *d)
{
	uint32_t idx = find_slot(r, node, position);
	struct cn_knet_partial *m = &r->slot[idx];
	enum cn_verdict v = store(m, r->buf[idx], d);

	r->recent = idx;
	m->used = ++r->clock;
	d->len = 0;
	if (v == CN_OK && m->n_present == m->n_fragments) {
		d->payload = r->buf[idx];
		d->len = m->size * (m->n_fragments - 1u) + m->last_len;
		*m = (struct cn_knet_partial){0};
	}
	return v;
}

void cn_knet_reassembly_forget(struct cn_knet_reassembly *r, uint16_t node)
{
	for (uint32_t i = 0; i < CN_KNET_REASSEMBLY_SLOTS; i++) {
		if (r->slot[i].node == node) {
			r->slot[i] = (struct cn_knet_partial){0};
		}
	}
}
