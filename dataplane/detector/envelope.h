/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The beginning that all packets of the failure detector share: a HOLD CANCEL of a ring that does
 * not exist, whose `encapsulated` is the packet's kind. For the encoders and decoders. Pure.
 */
#ifndef CN_ENVELOPE_H
#define CN_ENVELOPE_H

#include "dataplane/totem/wire.h"
#include "dataplane/totem/wire_layout.h"
#include "rings/base/bytes.h"

/**
 * @param ret a cursor at the packet's body
 * @return CN_OK; CN_DROP_TYPE if it is of another kind; those of cn_wire_header_decode()
 * @role any
 */
static inline enum cn_verdict cn_envelope_read(
	const void *data, size_t len, uint8_t kind, uint32_t *ret_nodeid, struct cn_rd *ret)
{
	struct cn_wire_header h;
	enum cn_verdict v = cn_wire_header_decode(data, len, &h);

	if (v != CN_OK) {
		return v;
	}
	if (h.type != CN_WIRE_HOLD_CANCEL || h.encapsulated != kind) {
		return CN_DROP_TYPE;
	}
	*ret_nodeid = h.nodeid;
	*ret = cn_rd_init(data, len, h.foreign);
	cn_rd_skip(ret, CN_WIRE_HOLD_CANCEL_LEN);
	return CN_OK;
}

/** Begins a packet in dst[cap]. @return a cursor at its body @role any */
static inline struct cn_wr cn_envelope_write(void *dst, size_t cap, uint8_t kind, uint32_t nodeid)
{
	uint8_t *bytes = dst;
	size_t len =
		cn_wire_hold_cancel_encode(&(struct cn_hold_cancel){.nodeid = nodeid}, dst, cap);

	bytes[offsetof(struct cn_wire_layout_header, encapsulated)] = kind;
	return cn_wr_init(bytes + len, cap - len);
}

#endif
