/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Between the daemon and the cpg engine: short headers (CN_FEATURE_SHORT_HEADERS), which replace
 * group prefix, executive header and cpg header of a client's message. This is their codec and the
 * engine's table for them; cpg/cpg_short.h says how numbers are agreed. Other engines have no use
 * for it, so it is not installed.
 *
 *   u8 CN_SHORT_MARK, u8 part, u16 number, u16 check, [u32 msg_len if part is not 0], payload
 */
#ifndef CN_ENGINE_SHORT_HEADERS_H
#define CN_ENGINE_SHORT_HEADERS_H

#include "controlplane/engines/engine.h"
#include "rings/base/bits.h"
#include "rings/base/bytes.h"

/** First byte of a short header. That of a group prefix is at most 32 in either byte order. */
#define CN_SHORT_MARK 0xC5u
/** Header of a whole message, and of a part of a long one [bytes]. */
#define CN_SHORT_LEN      6u
#define CN_SHORT_PART_LEN 10u
/** Highest value of `part`. */
#define CN_SHORT_PART_MAX 3u
/** The functions of cpg under which whole messages and parts are counted. */
#define CN_SHORT_FN_MCAST   3u
#define CN_SHORT_FN_PARTIAL 6u

/** A message with a short header, in host order. */
struct cn_short_msg {
	uint16_t number;     /**< names the sending process and its group */
	uint16_t check;      /**< derived from both, so that a wrong number is noticed */
	uint32_t part;       /**< 0: a whole message; else enum cn_cpg_part */
	uint32_t msg_len;    /**< whole message of the client [bytes] */
	uint32_t len;        /**< bytes at data; equal to msg_len if part is 0 */
	const uint8_t *data; /**< [len] points into the message; the encoder does not use it */
};

/** Member `short_headers` of the cpg engine's table. */
struct cn_engine_short_headers {
	/** The last barrier of a ring whose members all have the feature. @role data */
	void (*start)(void *e);
	/** A message of that node, in total order. @return CN_OK or why it is dropped @role data */
	enum cn_verdict (*message)(void *e, const struct cn_short_msg *m, uint32_t node);
};

/** @return true if the ordered message of len bytes claims a short header. @role any */
static inline bool cn_short_is(const uint8_t *msg, uint32_t len)
{
	return len != 0 && msg[0] == CN_SHORT_MARK;
}

/**
 * Decodes a message with a short header.
 *
 * @param msg     [len bytes] the whole ordered message, any alignment
 * @param foreign its sender has the other byte order
 * @param ret     the message; its number is not looked up
 * @return CN_OK; CN_DROP_BODY: no mark, a truncated header, an unknown part, or a part that is
 *   longer than its whole message
 * @role any
 */
CN_MUST_CHECK static inline enum cn_verdict cn_short_decode(
	const uint8_t *msg, uint32_t len, bool foreign, struct cn_short_msg *ret)
{
	struct cn_rd r = cn_rd_init(msg, CN_SHORT_LEN, foreign);
	struct cn_short_msg m;

	if (len < CN_SHORT_LEN || cn_rd_u8(&r) != CN_SHORT_MARK) {
		return CN_DROP_BODY;
	}
	m.part = cn_rd_u8(&r);
	m.number = cn_rd_u16(&r);
	m.check = cn_rd_u16(&r);
	m.msg_len = len - CN_SHORT_LEN;
	m.len = m.msg_len;
	if (CN_UNLIKELY(m.part != 0)) {
		r = cn_rd_init(msg + CN_SHORT_LEN, m.len, foreign);
		m.msg_len = cn_rd_u32(&r);
		m.len = (uint32_t)cn_rd_left(&r);
		if (!cn_rd_ok(&r) || m.part > CN_SHORT_PART_MAX || m.len > m.msg_len) {
			return CN_DROP_BODY;
		}
	}
	m.data = msg + (len - m.len);
	*ret = m;
	return CN_OK;
}

/**
 * Writes a short header in host order; the caller puts the payload behind it.
 *
 * @param dst [CN_SHORT_PART_LEN bytes]
 * @return bytes written
 * @role any
 */
static inline uint32_t cn_short_encode(const struct cn_short_msg *m, uint8_t *dst)
{
	struct cn_wr w = cn_wr_init(dst, CN_SHORT_PART_LEN);

	cn_wr_u8(&w, CN_SHORT_MARK);
	cn_wr_u8(&w, (uint8_t)m->part);
	cn_wr_u16(&w, m->number);
	cn_wr_u16(&w, m->check);
	if (m->part == 0) {
		return CN_SHORT_LEN;
	}
	cn_wr_u32(&w, m->msg_len);
	return CN_SHORT_PART_LEN;
}

#endif
