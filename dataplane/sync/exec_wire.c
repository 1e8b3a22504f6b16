/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The executive header of service messages. See exec_wire.h for the contract. Pure.
 */
#include "dataplane/sync/exec_wire.h"

enum cn_verdict cn_exec_wire_decode(
	const void *msg, size_t len, bool foreign, struct cn_exec_header *ret)
{
	struct cn_rd r = cn_rd_init(msg, len, foreign);
	uint32_t id, size;

	if (len < CN_EXEC_WIRE_LEN) {
		return CN_DROP_BODY;
	}
	id = cn_rd_u32(&r);
	cn_rd_skip(&r, 4); /* padding: some services send old memory here */
	size = cn_rd_u32(&r);
	cn_assert(cn_rd_ok(&r));
	if (id >> 16 >= CN_SERVICES_MAX) { /* Corosync reads outside its table */
		return CN_DROP_SERVICE;
	}
	if (size != len) {
		return CN_DROP_BODY;
	}
	ret->service = id >> 16;
	ret->function = id & 0xFFFFu;
	ret->size = size;
	return CN_OK;
}

void cn_exec_wire_put(struct cn_wr *w, uint32_t service, uint32_t function, uint32_t size)
{
	cn_assert(service < CN_SERVICES_MAX && function <= 0xFFFFu);
	cn_assert(size >= CN_EXEC_WIRE_LEN);
	cn_wr_u32(w, service << 16 | function);
	cn_wr_zero(w, 4);
	cn_wr_u32(w, size);
	cn_wr_zero(w, 4);
}
