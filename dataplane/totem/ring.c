/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * One ring: construction, membership test, invariants. See ring.h. Called by whoever owns the ring.
 */
#include "dataplane/totem/ring.h"

#include "dataplane/totem/seq.h"
#include "rings/base/assert.h"
#include "rings/base/ids.h"

#include <string.h>

void cn_ring_init(
	struct cn_ring *r, struct cn_ring_id id, uint32_t me, const uint32_t *members, uint32_t n)
{
	struct cn_window win = r->win;
	uint32_t at;

	cn_assert(n != 0 && n <= CN_NODES_MAX);
	memset(r, 0, sizeof *r);
	r->win = win;
	cn_window_reset(&r->win, 0);
	r->id = id;
	r->me = me;
	r->n_members = n;
	memcpy(r->members, members, n * sizeof *members);
	for (uint32_t i = 1; i < n; i++) {
		cn_assert(members[i - 1] < members[i]);
	}
	at = cn_ids_lower_bound(r->members, r->n_members, me);
	cn_assert(at < n && members[at] == me);
	r->next = members[(at + 1) % n];
	r->rep = at == 0;
	r->token_seq = UINT32_MAX;
	r->token_loss_at = CN_NEVER;
	r->retransmit_at = CN_NEVER;
	r->hold_at = CN_NEVER;
	r->merge_at = CN_NEVER;
	r->seen_ring_seq = id.seq;
}

uint32_t cn_ring_search(const struct cn_ring *r, uint32_t node)
{
	uint32_t at = cn_ids_lower_bound(r->members, r->n_members, node);

	return at < r->n_members && r->members[at] == node ? at : r->n_members;
}

void cn_ring_check(const struct cn_ring *r)
{
	uint32_t held = 0;

	cn_assert(r->n_members != 0 && r->n_members <= CN_NODES_MAX);
	cn_assert(cn_ring_has(r, r->me) && cn_ring_has(r, r->next));
	cn_assert(r->rep == (r->members[0] == r->me));
	cn_assert(r->token_len <= CN_TOKEN_MAX);
	cn_assert(r->seen_ring_seq >= r->id.seq);
	cn_assert(cn_seq_lte(r->win.low, r->aru));
	cn_assert(cn_seq_lte(r->aru, r->high_seq));
	cn_assert(cn_seq_lte(r->last_released, r->high_delivered) || r->high_delivered == 0);
	for (uint32_t i = 1; i <= CN_MIN(r->high_seq - r->win.low, CN_WINDOW_SLOTS - 1); i++) {
		const struct cn_frame *f = cn_window_get(&r->win, r->win.low + i);

		if (f != NULL) {
			held++;
			cn_assert(f->refs != 0);
		}
	}
	cn_assert(held == r->win.n_held); /* so none of them lies above high_seq */
	cn_assert(held <= r->win.max_held);
}
