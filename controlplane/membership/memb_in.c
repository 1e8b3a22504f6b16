/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Decoding for membership. Called by cn_memb_step() and by the ring's return; changes nothing but
 * the scratch copy in m->in.
 */
#include "controlplane/membership/memb_in.h"

#include "rings/base/bits.h"

/* The message as one run of bytes: in place, or copied together from a chain. */
static const uint8_t *flat(struct cn_memb *m, const struct cn_frame *f, size_t *ret_len)
{
	uint32_t n = cn_frame_len(f);

	if (f->next == NULL && f->len == n) {
		*ret_len = n;
		return f->data;
	}
	/* longer than any commit token: too long for one, trailing bytes for the rest */
	n = CN_MIN(n, (uint32_t)sizeof m->in.bytes);
	cn_frame_copy(f, 0, m->in.bytes, n);
	*ret_len = n;
	return m->in.bytes;
}

static enum cn_verdict decode(struct cn_memb *m, const struct cn_frame *f, enum cn_memb_class *ret)
{
	struct cn_wire_header h;
	size_t len;
	const uint8_t *data = flat(m, f, &len);
	enum cn_verdict v = cn_wire_header_decode(data, len, &h);

	if (v != CN_OK) {
		return v;
	}
	m->in.mark = h.encapsulated;
	switch (h.type) {
	case CN_WIRE_TOKEN:
		*ret = CN_ON_TOKEN;
		return CN_OK;
	case CN_WIRE_MCAST:
		*ret = CN_ON_MCAST;
		return cn_wire_mcast_decode(data, len, &m->in.mcast);
	case CN_WIRE_MERGE_DETECT:
		*ret = CN_ON_MERGE;
		return cn_wire_merge_decode(data, len, &m->in.merge);
	case CN_WIRE_JOIN:
		*ret = CN_ON_JOIN;
		return cn_wire_join_decode(data, len, &m->in.join);
	case CN_WIRE_COMMIT:
		*ret = CN_ON_COMMIT_TOKEN;
		return cn_wire_commit_decode(data, len, &m->in.commit);
	case CN_WIRE_HOLD_CANCEL:
		*ret = CN_ON_HOLD_CANCEL;
		return CN_OK;
	case CN_WIRE_TYPE_N:
		break;
	}
	return CN_DROP_TYPE;
}

enum cn_verdict cn_memb_in_class(
	struct cn_memb *m, const struct cn_memb_event *ev, enum cn_memb_class *ret)
{
	static const enum cn_memb_class classes[CN_EV_KIND_N] = {
		[CN_EV_IFACE] = CN_ON_IFACE,
		[CN_EV_RING_DOWN] = CN_ON_RING_DOWN,
		[CN_EV_FRAME] = CN_ON_N,
		[CN_EV_TIME] = CN_ON_TIME,
		[CN_EV_PERSISTED] = CN_ON_PERSISTED,
		[CN_EV_INSTALLED] = CN_ON_INSTALLED,
		[CN_EV_SUSPECT] = CN_ON_SUSPECT,
		[CN_EV_PROPOSAL] = CN_ON_PROPOSAL,
		[CN_EV_LEAVE] = CN_ON_LEAVE,
	};

	cn_assert(ev->kind < CN_EV_KIND_N);
	if (ev->kind == CN_EV_FRAME) {
		cn_assert(ev->frame != NULL);
		return decode(m, ev->frame, ret);
	}
	*ret = classes[ev->kind];
	return CN_OK;
}

enum cn_down cn_memb_in_why(struct cn_memb *m, const struct cn_memb_event *ev)
{
	static const enum cn_memb_class wants[] = {
		[CN_DOWN_TOKEN_LOSS] = CN_ON_N,
		[CN_DOWN_FAIL_RECV] = CN_ON_N,
		[CN_DOWN_HOLE] = CN_ON_N,
		[CN_DOWN_FOREIGN_MCAST] = CN_ON_MCAST,
		[CN_DOWN_MERGE_DETECT] = CN_ON_MERGE,
		[CN_DOWN_JOIN] = CN_ON_JOIN,
		[CN_DOWN_DETECTOR] = CN_ON_N,
		[CN_DOWN_ORDER] = CN_ON_N,
	};
	enum cn_memb_class class = CN_ON_N;

	cn_assert((size_t)ev->why < CN_ARRAY_LEN(wants));
	if (wants[ev->why] == CN_ON_N) {
		return ev->why;
	}
	if (ev->frame == NULL || decode(m, ev->frame, &class) != CN_OK || class != wants[ev->why]) {
		return CN_DOWN_ORDER;
	}
	return ev->why;
}
