/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Shows the other plane whom a synchronisation waits for: sync updates it at each message, and the
 * control thread reads it now and then. A copy may mix old and new values; compare several before
 * acting, which are equal only if nothing has changed. Pure.
 */
#ifndef CN_SYNC_WAIT_H
#define CN_SYNC_WAIT_H

#include "dataplane/totem/ring.h"
#include "rings/base/bits.h"
#include "rings/base/limits.h"

#include <stdbool.h>
#include <stdint.h>

/** Words of a set of members, a bit each by their place in the ascending list. */
#define CN_SYNC_WAIT_WORDS ((CN_NODES_MAX + 63u) / 64u)
/** Instead of a service: the lists of services are exchanged. */
#define CN_SYNC_WAIT_LISTS UINT16_MAX

/** The state. Written only by role data, atomically; copied by anyone. */
struct cn_sync_wait {
	uint64_t ring_seq; /**< 0: no synchronisation runs */
	uint64_t service;  /**< whose barriers are waited for, or CN_SYNC_WAIT_LISTS */
	uint64_t n_members;
	uint64_t progress;                   /**< counts other signs that nobody is stuck */
	uint64_t silent[CN_SYNC_WAIT_WORDS]; /**< members that have not sent theirs yet */
	uint64_t plain[CN_SYNC_WAIT_WORDS];  /**< members that have announced nothing */
};

/** A synchronisation of n members begins, with their lists. @return nothing. @role data */
void cn_sync_wait_begin(struct cn_sync_wait *w, uint64_t ring_seq, uint32_t n_members);
/** All have sent theirs; the barriers of a service are next. @return nothing. @role data */
void cn_sync_wait_next(struct cn_sync_wait *w, uint32_t service);
/** A member has sent its list or barrier. @return nothing. @role data */
void cn_sync_wait_heard(struct cn_sync_wait *w, uint32_t member);
/** A member is still sending what others wait for. @return nothing. @role data */
void cn_sync_wait_progress(struct cn_sync_wait *w);
/** A member has announced itself. @return nothing. @role data */
void cn_sync_wait_announced(struct cn_sync_wait *w, uint32_t member);
/** Nobody is waited for. @return nothing. @role data */
void cn_sync_wait_end(struct cn_sync_wait *w);

/** @return a copy; may be old or inconsistent for anyone but role data. @role any */
struct cn_sync_wait cn_sync_wait_look(const struct cn_sync_wait *w);

/** @return true if a member is in a set. @role any */
static inline bool cn_sync_wait_has(const uint64_t set[CN_SYNC_WAIT_WORDS], uint32_t member)
{
	return (set[member / 64u] >> member % 64u & 1u) != 0;
}

#endif
