/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * How long a synchronisation is waited for; see sync_timeout.h. What is seen may be torn, so only
 * what stays the same from look to look counts.
 */
#include "controlplane/host/health/sync_timeout.h"

#include <string.h>

/** Looks come once a second, so a longer gap than this is a pause. */
#define PAUSE CN_SEC(3)

static bool any(const uint64_t set[CN_SYNC_WAIT_WORDS])
{
	uint64_t all = 0;

	for (uint32_t i = 0; i < CN_SYNC_WAIT_WORDS; i++) {
		all |= set[i];
	}
	return all != 0;
}

/** Is somebody done, and is everybody who is known as Coronet? */
static bool may_give_up(const struct cn_sync_wait *w)
{
	uint32_t done = 0;

	for (uint32_t i = 0; i < CN_MIN(w->n_members, CN_NODES_MAX); i++) {
		if (!cn_sync_wait_has(w->silent, i)) {
			if (cn_sync_wait_has(w->plain, i)) {
				return false;
			}
			done++;
		}
	}
	return done != 0;
}

static bool waits(const struct cn_sync_wait *w, uint64_t ring)
{
	return ring != 0 && w->ring_seq == ring && any(w->silent);
}

void cn_patience_running(struct cn_patience *p, cn_ns now)
{
	if (now - p->ran_at > PAUSE) {
		p->since = cn_ns_min(now, p->since + (now - p->ran_at));
	}
	p->ran_at = now;
}

enum cn_patience_verdict cn_patience_look(
	struct cn_patience *p, const struct cn_sync_wait *w, uint64_t ring, cn_ns now, cn_ns limit)
{
	bool told = p->told;

	if (memcmp(&p->last, w, sizeof *w) != 0 || !waits(w, ring)) {
		p->last = *w;
		p->since = now;
		p->told = false;
		p->given_up = false;
		return told ? CN_PATIENCE_ENDED : CN_PATIENCE_NOTHING;
	}
	if (!p->told && now - p->since >= CN_PATIENCE_NAME) {
		p->told = true;
		return CN_PATIENCE_TELL;
	}
	if (!p->given_up && limit != CN_NEVER && now - p->since >= limit && may_give_up(w)) {
		p->given_up = true;
		return CN_PATIENCE_GIVE_UP;
	}
	return CN_PATIENCE_NOTHING;
}
