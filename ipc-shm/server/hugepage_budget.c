/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The hugepages of clients' queues; see hugepage_budget.h.
 */
#include "ipc-shm/server/hugepage_budget.h"

#include "ipc-shm/proto/codes.h"
#include "ipc-shm/proto/shared.h"
#include "rings/base/assert.h"

#include <syslog.h>

/** A client's submit queue and delivery queue. */
#define CLIENT_BYTES (2 * (uint64_t)CN_SHARED_RING)

static bool is_eligible(const struct cn_hugepage_budget *b, const struct cn_session *s)
{
	return s->service == CN_SERVICE_CPG && b->want != CN_HUGEPAGES_NO &&
	       b->limit >= CLIENT_BYTES;
}

static bool is_spent(const struct cn_hugepage_budget *b)
{
	return b->used + CLIENT_BYTES > b->limit;
}

enum cn_hugepages_want cn_hugepage_budget_want(
	const struct cn_hugepage_budget *b, const struct cn_session *s)
{
	return is_eligible(b, s) && !is_spent(b) ? b->want : CN_HUGEPAGES_NO;
}

void cn_hugepage_budget_charge(
	struct cn_hugepage_budget *b, struct cn_session *s, struct cn_report *report)
{
	if (!is_eligible(b, s)) {
		return;
	}
	if (is_spent(b)) {
		if (!b->logged_limit) {
			cn_report(report, LOG_NOTICE,
				"the hugepage budget is spent: the queues of process %u and later "
				"clients use normal pages; raise ipc.hugepage_budget",
				s->pid);
		}
		b->logged_limit = true;
		return;
	}
	for (unsigned i = 0; i < CN_SESSION_SHMS; i++) {
		s->hugepage_bytes += s->shm[i].kind != CN_HUGEPAGES_PLAIN ? s->shm[i].size : 0;
	}
	b->used += s->hugepage_bytes;
	cn_assert(b->used <= b->limit);
	if (s->hugepage_bytes < CLIENT_BYTES && !b->logged_shortage) {
		b->logged_shortage = true;
		cn_report(report, LOG_WARNING,
			"no hugepages are left: the queues of process %u and later clients use "
			"normal pages; raise vm.nr_hugepages",
			s->pid);
	}
}

void cn_hugepage_budget_refund(struct cn_hugepage_budget *b, const struct cn_session *s)
{
	cn_assert(b->used >= s->hugepage_bytes);
	b->used -= s->hugepage_bytes;
}
