/* SPDX-License-Identifier: BSD-3-Clause */
/* Messages of votequorum as bytes; see vq_wire.h. */
#include "controlplane/engines/votequorum/vq_wire.h"

#include "rings/base/assert.h"
#include "rings/base/bytes.h"

#include <string.h>

/** The header in front of every message. */
#define HEADER 16u
/** The node id and the length in front of extra information. */
#define EXTRA_HEAD (CN_VQ_WIRE_EXTRA_BODY_MAX - CN_VQ_WIRE_EXTRA_MAX)

/** Bodies by function [bytes]. */
static const uint32_t body_len[CN_VQ_WIRE_FN_N] = {16, 16, 264, 512};

static void put_name(struct cn_wr *w, const char *name)
{
	size_t len = strlen(name);

	cn_assert(len < CN_VQ_WIRE_NAME);
	cn_wr_copy(w, name, len);
	cn_wr_zero(w, CN_VQ_WIRE_NAME - len);
}

uint32_t cn_vq_wire_encode(const struct cn_vq_wire *m, uint8_t buf[CN_VQ_WIRE_BODY_MAX])
{
	struct cn_wr w = cn_wr_init(buf, CN_VQ_WIRE_BODY_MAX);

	cn_assert(m->fn < CN_VQ_WIRE_FN_N);
	memset(buf, 0, CN_VQ_WIRE_BODY_MAX);
	switch (m->fn) {
	case CN_VQ_WIRE_NODEINFO:
		cn_wr_u32(&w, m->node);
		cn_wr_u32(&w, m->votes);
		cn_wr_u32(&w, m->expected);
		cn_wr_u32(&w, m->flags);
		break;
	case CN_VQ_WIRE_RECONFIGURE:
		cn_wr_u32(&w, m->node);
		cn_wr_u32(&w, m->value);
		cn_wr_u8(&w, m->param);
		break;
	case CN_VQ_WIRE_QDEVICE_REG:
		cn_wr_u32(&w, m->value);
		put_name(&w, m->name);
		break;
	default:
		put_name(&w, m->name);
		put_name(&w, m->other);
		break;
	}
	return body_len[m->fn];
}

/** @return false: it has no end */
static bool get_name(struct cn_rd *r, char name[CN_VQ_WIRE_NAME + 1])
{
	cn_rd_copy(r, name, CN_VQ_WIRE_NAME);
	return memchr(name, '\0', CN_VQ_WIRE_NAME) != NULL;
}

enum cn_verdict cn_vq_wire_decode(
	uint16_t fn, const uint8_t *data, uint32_t len, bool swap, struct cn_vq_wire *ret)
{
	struct cn_rd r = cn_rd_init(data, len, swap);
	bool fine = true;

	if (fn >= CN_VQ_WIRE_FN_N) {
		return CN_DROP_SERVICE;
	}
	if (len != HEADER + body_len[fn]) {
		return len < HEADER + body_len[fn] ? CN_DROP_SHORT : CN_DROP_LONG;
	}
	memset(ret, 0, sizeof *ret);
	ret->fn = fn;
	cn_rd_skip(&r, HEADER);
	switch (fn) {
	case CN_VQ_WIRE_NODEINFO:
		ret->node = cn_rd_u32(&r);
		ret->votes = cn_rd_u32(&r);
		ret->expected = cn_rd_u32(&r);
		ret->flags = cn_rd_u32(&r);
		break;
	case CN_VQ_WIRE_RECONFIGURE:
		ret->node = cn_rd_u32(&r);
		ret->value = cn_rd_u32(&r);
		ret->param = cn_rd_u8(&r);
		break;
	case CN_VQ_WIRE_QDEVICE_REG:
		ret->value = cn_rd_u32(&r);
		fine = get_name(&r, ret->name);
		break;
	default:
		fine = get_name(&r, ret->name);
		fine = get_name(&r, ret->other) && fine;
		break;
	}
	return fine && cn_rd_ok(&r) ? CN_OK : CN_DROP_BODY;
}

uint32_t cn_vq_wire_extra_encode(
	const struct cn_vq_wire_extra *m, uint8_t buf[CN_VQ_WIRE_EXTRA_BODY_MAX])
{
	struct cn_wr w = cn_wr_init(buf, CN_VQ_WIRE_EXTRA_BODY_MAX);

	cn_assert(m->len <= CN_VQ_WIRE_EXTRA_MAX);
	cn_wr_u32(&w, m->node);
	cn_wr_u32(&w, m->len);
	if (m->len != 0) {
		cn_wr_copy(&w, m->data, m->len);
	}
	return EXTRA_HEAD + m->len;
}

enum cn_verdict cn_vq_wire_extra_decode(
	const uint8_t *data, uint32_t len, bool swap, struct cn_vq_wire_extra *ret)
{
	struct cn_rd r = cn_rd_init(data, len, swap);
	struct cn_vq_wire_extra m;

	if (len > HEADER + CN_VQ_WIRE_EXTRA_BODY_MAX) {
		return CN_DROP_LONG;
	}
	cn_rd_skip(&r, HEADER);
	m.node = cn_rd_u32(&r);
	m.len = cn_rd_u32(&r);
	if (!cn_rd_ok(&r) || m.len > len - HEADER - EXTRA_HEAD) {
		return CN_DROP_SHORT;
	}
	m.data = data + HEADER + EXTRA_HEAD;
	*ret = m;
	return CN_OK;
}
