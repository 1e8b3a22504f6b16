/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Whom a synchronisation waits for; see sync_wait.h. Pure.
 */
#include "dataplane/sync/sync_wait.h"

#include "rings/base/assert.h"

/** Relaxed: nothing is read by way of these but themselves. */
static void put(uint64_t *to, uint64_t v)
{
	__atomic_store_n(to, v, __ATOMIC_RELAXED);
}

static void fill(uint64_t set[CN_SYNC_WAIT_WORDS], uint64_t n)
{
	for (uint32_t i = 0; i < CN_SYNC_WAIT_WORDS; i++) {
		uint64_t left = n > 64u * i ? n - 64u * i : 0;
		put(&set[i], left >= 64u ? UINT64_MAX : ((uint64_t)1 << left) - 1u);
	}
}

static void clear(uint64_t set[CN_SYNC_WAIT_WORDS], uint32_t member)
{
	uint64_t *word = &set[member / 64u];

	cn_assert(member < CN_NODES_MAX);
	put(word, *word & ~((uint64_t)1 << member % 64u));
}

void cn_sync_wait_begin(struct cn_sync_wait *w, uint64_t ring_seq, uint32_t n_members)
{
	cn_assert(n_members <= CN_NODES_MAX);
	put(&w->n_members, n_members);
	fill(w->plain, n_members);
	cn_sync_wait_next(w, CN_SYNC_WAIT_LISTS);
	put(&w->ring_seq, ring_seq);
}

void cn_sync_wait_next(struct cn_sync_wait *w, uint32_t service)
{
	put(&w->service, service);
	fill(w->silent, w->n_members);
}

void cn_sync_wait_heard(struct cn_sync_wait *w, uint32_t member)
{
	clear(w->silent, member);
}

void cn_sync_wait_progress(struct cn_sync_wait *w)
{
	put(&w->progress, w->progress + 1);
}

void cn_sync_wait_announced(struct cn_sync_wait *w, uint32_t member)
{
	clear(w->plain, member);
}

void cn_sync_wait_end(struct cn_sync_wait *w)
{
	put(&w->ring_seq, 0);
}

struct cn_sync_wait cn_sync_wait_look(const struct cn_sync_wait *w)
{
	struct cn_sync_wait v = {.ring_seq = __atomic_load_n(&w->ring_seq, __ATOMIC_RELAXED),
		.service = __atomic_load_n(&w->service, __ATOMIC_RELAXED),
		.n_members = __atomic_load_n(&w->n_members, __ATOMIC_RELAXED),
		.progress = __atomic_load_n(&w->progress, __ATOMIC_RELAXED)};

	for (uint32_t i = 0; i < CN_SYNC_WAIT_WORDS; i++) {
		v.silent[i] = __atomic_load_n(&w->silent[i], __ATOMIC_RELAXED);
		v.plain[i] = __atomic_load_n(&w->plain[i], __ATOMIC_RELAXED);
	}
	return v;
}
