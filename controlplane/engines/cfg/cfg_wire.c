/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The codec of the cfg service; see cfg_wire.h. A reason travels as a length, which counts its NUL,
 * padding, and 256 bytes of which those behind the NUL are anything. Pure.
 */
#include "controlplane/engines/cfg/cfg_wire.h"

#include "rings/base/bytes.h"

#include <string.h>

#define HEADER 16u /* executive header */

enum cn_verdict cn_cfg_wire_kill_decode(
	const void *msg, size_t len, bool foreign, struct cn_cfg_wire_kill *ret)
{
	struct cn_rd r = cn_rd_init(msg, len, foreign);
	struct cn_cfg_wire_kill m;
	uint16_t reason_len;

	cn_rd_skip(&r, HEADER);
	m.node = cn_rd_u32(&r);
	cn_rd_skip(&r, 4);
	reason_len = cn_rd_u16(&r);
	cn_rd_skip(&r, 6);
	cn_rd_copy(&r, m.reason, sizeof m.reason);
	if (!cn_rd_ok(&r) || reason_len > sizeof m.reason) {
		return CN_DROP_BODY;
	}
	/* A sender that does not count the NUL, or sends none, is still to be read. */
	memset(m.reason + reason_len, 0, sizeof m.reason - reason_len);
	m.reason[sizeof m.reason - 1] = '\0';
	*ret = m;
	return CN_OK;
}

void cn_cfg_wire_kill_encode(const struct cn_cfg_wire_kill *m, uint8_t *dst)
{
	struct cn_wr w = cn_wr_init(dst, CN_CFG_WIRE_KILL_LEN);
	size_t len = strlen(m->reason) + 1;

	cn_wr_u32(&w, m->node);
	cn_wr_zero(&w, 4);
	cn_wr_u16(&w, (uint16_t)len);
	cn_wr_zero(&w, 6);
	cn_wr_copy(&w, m->reason, len);
	cn_wr_zero(&w, sizeof m->reason - len);
}

enum cn_verdict cn_cfg_wire_reload_decode(
	const void *msg, size_t len, bool foreign, struct cn_cfg_wire_reload *ret)
{
	struct cn_rd r = cn_rd_init(msg, len, foreign);
	struct cn_cfg_wire_reload m;

	cn_rd_skip(&r, HEADER);
	m.node = cn_rd_u32(&r);
	cn_rd_skip(&r, 4);
	m.conn = cn_rd_u64(&r);
	if (!cn_rd_ok(&r)) {
		return CN_DROP_BODY;
	}
	*ret = m;
	return CN_OK;
}

void cn_cfg_wire_reload_encode(const struct cn_cfg_wire_reload *m, uint8_t *dst)
{
	struct cn_wr w = cn_wr_init(dst, CN_CFG_WIRE_RELOAD_LEN);

	cn_wr_u32(&w, m->node);
	cn_wr_zero(&w, 4);
	cn_wr_u64(&w, m->conn);
}

enum cn_verdict cn_cfg_wire_crypto_decode(
	const void *msg, size_t len, bool foreign, struct cn_key_phase *ret)
{
	struct cn_rd r = cn_rd_init(msg, len, foreign);
	uint32_t phase;

	cn_rd_skip(&r, HEADER);
	phase = cn_rd_u32(&r);
	cn_rd_skip(&r, 4);
	if (!cn_rd_ok(&r) || phase < 1 || phase > 2) {
		return CN_DROP_BODY;
	}
	*ret = (struct cn_key_phase){.sends = phase == 2, .has_key_id = cn_rd_left(&r) >= 8};
	ret->key_id = ret->has_key_id ? cn_rd_u64(&r) : 0;
	return CN_OK;
}
