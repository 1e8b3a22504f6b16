/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A question to all members; see precheck_proto.h.
 */
#include "controlplane/host/reload/precheck_proto.h"

#include "rings/base/assert.h"
#include "rings/base/bytes.h"
#include "rings/base/printable.h"

#include <string.h>

#define HEADER 16u /* executive header */

enum cn_verdict cn_agree_decode(const void *msg, size_t len, bool foreign, struct cn_agree_msg *ret)
{
	struct cn_rd r = cn_rd_init(msg, len, foreign);
	struct cn_agree_msg m = {0};
	uint32_t text_len;

	cn_rd_skip(&r, HEADER);
	m.kind = cn_rd_u32(&r);
	m.node = cn_rd_u32(&r);
	m.round = cn_rd_u64(&r);
	m.refused = cn_rd_u32(&r);
	text_len = cn_rd_u32(&r);
	if (!cn_rd_ok(&r) || text_len >= sizeof m.text || text_len > cn_rd_left(&r)) {
		return CN_DROP_BODY;
	}
	cn_rd_copy(&r, m.text, text_len);
	cn_printable_mask(m.text);
	*ret = m;
	return CN_OK;
}

uint32_t cn_agree_encode(const struct cn_agree_msg *m, uint8_t *dst)
{
	struct cn_wr w = cn_wr_init(dst, CN_AGREE_BODY_MAX);
	uint32_t len = (uint32_t)strlen(m->text);

	cn_wr_u32(&w, m->kind);
	cn_wr_u32(&w, m->node);
	cn_wr_u64(&w, m->round);
	cn_wr_u32(&w, m->refused);
	cn_wr_u32(&w, len);
	cn_wr_copy(&w, m->text, len);
	return (uint32_t)(w.p - dst);
}

void cn_agree_begin(struct cn_agree *a, const uint32_t *members, uint32_t n)
{
	uint64_t round = a->round + 1;

	cn_assert(n <= CN_NODES_MAX);
	*a = (struct cn_agree){.running = true, .round = round, .n_members = n};
	memcpy(a->members, members, n * sizeof members[0]);
}

bool cn_agree_answer(struct cn_agree *a, uint32_t node, uint64_t round, bool refused)
{
	for (uint32_t i = 0; a->running && round == a->round && i < a->n_members; i++) {
		if (a->members[i] == node && !a->answered[i]) {
			a->answered[i] = true;
			a->n_answers++;
			a->refused = a->refused || refused;
			return true;
		}
	}
	return false;
}

bool cn_agree_complete(const struct cn_agree *a)
{
	return a->running && a->n_answers == a->n_members;
}

uint32_t cn_agree_missing(const struct cn_agree *a)
{
	for (uint32_t i = 0; i < a->n_members; i++) {
		if (!a->answered[i]) {
			return a->members[i];
		}
	}
	return 0;
}
