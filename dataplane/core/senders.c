/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Messages by sender; see senders.h.
 */
#include "dataplane/core/senders.h"

#include "rings/base/assert.h"

/** Place of the first member that is not below node; at most s->n. */
static uint32_t lower_bound(const struct cn_senders *s, uint32_t node)
{
	uint32_t from = 0;
	uint32_t to = s->n;

	while (from < to) {
		uint32_t mid = from + (to - from) / 2;
		if (s->of[mid].node < node) {
			from = mid + 1;
		} else {
			to = mid;
		}
	}
	return from;
}

void cn_senders_members(struct cn_senders *s, const uint32_t *members, uint32_t n)
{
	uint32_t kept = 0;
	uint32_t at = 0;

	cn_assert(n <= CN_NODES_MAX);
	for (uint32_t i = 0; i < s->n; i++) {
		while (at < n && members[at] < s->of[i].node) {
			at++;
		}
		if (at < n && members[at] == s->of[i].node) {
			s->of[kept++] = s->of[i];
		}
	}
	/* From the end on, so that those who stay move into free places only. */
	for (uint32_t i = n; i-- != 0;) {
		if (kept != 0 && s->of[kept - 1].node == members[i]) {
			s->of[i] = s->of[--kept];
		} else {
			s->of[i] = (struct cn_sender){.node = members[i]};
		}
	}
	s->n = n;
}

void cn_senders_count(struct cn_senders *s, uint32_t node, uint32_t n, uint32_t len)
{
	uint32_t at = node - s->of[0].node; /* most rings have consecutive ids */

	if (CN_UNLIKELY(at >= s->n || s->of[at].node != node)) {
		at = lower_bound(s, node);
		if (at == s->n || s->of[at].node != node) {
			return;
		}
	}
	CN_FIGURE_ADD(s->of[at].messages, n);
	CN_FIGURE_ADD(s->of[at].bytes, len);
}
