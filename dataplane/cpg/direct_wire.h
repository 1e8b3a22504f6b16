/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What follows the common header in a DIRECT packet, in its sender's byte order. Pure.
 *
 *   u32 ring_rep, u64 ring_seq, u64 position, u32 joined, u16 number, u16 check, u32 to_pid, data
 */
#ifndef CN_DIRECT_WIRE_H
#define CN_DIRECT_WIRE_H

#include "rings/base/bits.h"
#include "rings/base/bytes.h"
#include "rings/base/verdict.h"

/** What precedes the data [bytes]. */
#define CN_DIRECT_WIRE_LEN 32u

struct cn_direct_header {
	uint32_t ring_rep;
	uint64_t ring_seq;
	uint64_t position; /**< of the sending node in the order; later joiners are not meant */
	uint32_t joined;   /**< low half of the position of the sender's join: numbers are reused */
	uint16_t number;   /**< names the sender and its group, as in a short header */
	uint16_t check;    /**< likewise */
	uint32_t to_pid;   /**< 0: the node's only member, so that nodes can get the same packet */
};

/** Writes dst[CN_DIRECT_WIRE_LEN]. @role any */
static inline void cn_direct_wire_encode(const struct cn_direct_header *h, uint8_t *dst)
{
	struct cn_wr w = cn_wr_init(dst, CN_DIRECT_WIRE_LEN);

	cn_wr_u32(&w, h->ring_rep);
	cn_wr_u64(&w, h->ring_seq);
	cn_wr_u64(&w, h->position);
	cn_wr_u32(&w, h->joined);
	cn_wr_u16(&w, h->number);
	cn_wr_u16(&w, h->check);
	cn_wr_u32(&w, h->to_pid);
}

/**
 * @param foreign the sender has the other byte order
 * @return CN_OK; CN_DROP_BODY: truncated
 * @role any
 */
CN_MUST_CHECK static inline enum cn_verdict cn_direct_wire_decode(
	const uint8_t *body, size_t len, bool foreign, struct cn_direct_header *ret)
{
	struct cn_rd r = cn_rd_init(body, len, foreign);

	ret->ring_rep = cn_rd_u32(&r);
	ret->ring_seq = cn_rd_u64(&r);
	ret->position = cn_rd_u64(&r);
	ret->joined = cn_rd_u32(&r);
	ret->number = cn_rd_u16(&r);
	ret->check = cn_rd_u16(&r);
	ret->to_pid = cn_rd_u32(&r);
	return cn_rd_ok(&r) ? CN_OK : CN_DROP_BODY;
}

#endif
