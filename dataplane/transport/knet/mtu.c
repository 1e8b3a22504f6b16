/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Rounds and timeouts of the MTU search; see mtu.h.
 */
#include "dataplane/transport/knet/mtu.h"

#include "rings/base/bits.h"

/** A round is repeated with twice the timeout until that has reached this. */
#define TIMEOUT_MAX CN_SEC(1)

static enum cn_knet_mtu_step next_round(struct cn_knet_mtu *m, cn_ns now)
{
	m->id += 2;
	m->due_at = now + m->timeout_ns;
	return CN_KNET_MTU_PROBE;
}

enum cn_knet_mtu_step cn_knet_mtu_on_due(
	struct cn_knet_mtu *m, uint32_t longest, cn_ns patience_ns, cn_ns now)
{
	if (!m->searching) {
		cn_mtu_search_begin(&m->search, longest);
		m->searching = true;
		m->timeout_ns = patience_ns;
	} else if (m->timeout_ns < TIMEOUT_MAX) {
		m->timeout_ns *= 2;
	} else {
		m->searching = false;
		return CN_KNET_MTU_FAILED;
	}
	return next_round(m, now);
}

enum cn_knet_mtu_step cn_knet_mtu_on_reply(struct cn_knet_mtu *m, uint16_t id, cn_ns now)
{
	if (!m->searching || (id != m->id && id != m->id + 1)) {
		return CN_KNET_MTU_WAIT;
	}
	if (cn_mtu_search_next(&m->search, id == m->id ? m->search.len : 0)) {
		return next_round(m, now);
	}
	m->searching = false;
	if (m->search.passed == 0) {
		return CN_KNET_MTU_FAILED;
	}
	m->found = m->search.passed;
	return CN_KNET_MTU_DONE;
}

uint32_t cn_knet_mtu_proven(const struct cn_knet_mtu *m)
{
	if (!m->searching) {
		return m->found;
	}
	return m->found == 0 ? m->search.passed
			     : CN_MIN(m->found, cn_mtu_search_so_far(&m->search));
}
