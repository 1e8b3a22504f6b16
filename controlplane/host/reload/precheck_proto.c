/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A question to all members; see precheck_proto.h.
 */
#include "controlplane/host/reload/precheck_proto.h"

#include "rings/base/assert.h"
#include "rings/base/bytes.h"
#include "rings/base/ids.h"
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
	m.n_removed = cn_rd_left(&r) != 0 ? cn_rd_u32(&r) : 0;
	if (!cn_rd_ok(&r) || m.n_removed > CN_NODES_MAX || m.n_removed > cn_rd_left(&r) / 4) {
		return CN_DROP_BODY;
	}
	for (uint32_t i = 0; i < m.n_removed; i++) {
		m.removed[i] = cn_rd_u32(&r);
	}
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
	if (m->n_removed != 0) {
		cn_wr_u32(&w, m->n_removed);
	}
	for (uint32_t i = 0; i < m->n_removed; i++) {
		cn_wr_u32(&w, m->removed[i]);
	}
	return (uint32_t)(w.p - dst);
}

void cn_agree_begin(struct cn_agree *a, uint32_t asker, const uint32_t *members, uint32_t n)
{
	uint64_t round = a->round + 1;

	cn_assert(n <= CN_NODES_MAX);
	*a = (struct cn_agree){.running = true, .round = round, .n_members = n, .asker = asker};
	for (uint32_t i = 0; i < n; i++) {
		a->member[i].id = members[i];
	}
}

/** Notes whom a valid file removes. The asker's list decides; without it, all others must agree. */
static void take_removed(struct cn_agree *a, uint32_t node, const struct cn_agree_msg *m)
{
	bool replaces = !a->has_list || node == a->asker;

	if (a->has_own_list) {
		return;
	}
	a->has_list = true;
	a->has_own_list = node == a->asker;
	for (struct cn_agree_member *k = a->member; k < a->member + a->n_members; k++) {
		k->removed =
			cn_ids_has(m->removed, m->n_removed, k->id) && (replaces || k->removed);
	}
}

bool cn_agree_answer(struct cn_agree *a, uint32_t node, const struct cn_agree_msg *m)
{
	for (uint32_t i = 0; a->running && m->round == a->round && i < a->n_members; i++) {
		struct cn_agree_member *k = &a->member[i];

		if (k->id == node && !k->answered) {
			k->answered = true;
			k->refused = m->refused != 0;
			if (!k->refused) {
				take_removed(a, node, m);
			}
			return true;
		}
	}
	return false;
}

bool cn_agree_complete(const struct cn_agree *a)
{
	return a->running && cn_agree_missing(a) == 0;
}

bool cn_agree_is_veto(const struct cn_agree_member *m)
{
	return m->refused && !m->removed;
}

uint32_t cn_agree_missing(const struct cn_agree *a)
{
	for (const struct cn_agree_member *k = a->member; k < a->member + a->n_members; k++) {
		if (!k->answered && (!k->removed || k->id == a->asker)) {
			return k->id;
		}
	}
	return 0;
}
