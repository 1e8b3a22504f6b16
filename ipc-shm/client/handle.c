/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Handles of the client libraries; see handle.h.
 *
 * A place's word holds the check number in its upper half (0: no handle) and the count of users in
 * its lower half, the table's own included. Places are never given back to the system, so that a
 * number that somebody invents leads to a place or to none, but never into freed memory.
 */
#include "ipc-shm/client/handle.h"

#include "ipc-shm/client/fork.h"
#include "rings/base/assert.h"

#include <errno.h>
#include <stdbool.h>
#include <stdlib.h>
#include <sys/random.h>

struct cn_handle_slot {
	uint64_t word;
	void *obj;
	struct cn_handle_slot *next; /**< free place behind this one */
	uint32_t idx;
	bool flag; /**< atomic */
};

#define CHECK(word) ((uint32_t)((word) >> 32))
#define USERS(word) ((uint32_t)(word))

/* Piece k begins at place FIRST * (2^k - 1). */
static struct cn_handle_slot *slot_at(struct cn_handle_table *t, uint32_t idx)
{
	uint64_t at = (uint64_t)idx / CN_HANDLE_FIRST + 1;
	unsigned k = 63u - (unsigned)__builtin_clzll(at);
	struct cn_handle_slot *piece;

	if (k >= CN_HANDLE_PIECES) {
		return NULL;
	}
	/* Pairs with the release in new_slot(): the piece is zeroed. */
	piece = __atomic_load_n(&t->pieces[k], __ATOMIC_ACQUIRE);
	return piece == NULL ? NULL : &piece[idx - CN_HANDLE_FIRST * ((1u << k) - 1)];
}

/* Takes a place; the lock is held. */
static struct cn_handle_slot *new_slot(struct cn_handle_table *t)
{
	struct cn_handle_slot *s = t->free;
	unsigned k;

	if (s != NULL) {
		t->free = s->next;
		return s;
	}
	k = 63u - (unsigned)__builtin_clzll((uint64_t)t->n / CN_HANDLE_FIRST + 1);
	if (k >= CN_HANDLE_PIECES) {
		return NULL;
	}
	if (t->pieces[k] == NULL) {
		struct cn_handle_slot *piece =
			calloc((size_t)CN_HANDLE_FIRST << k, sizeof(struct cn_handle_slot));
		if (piece == NULL) {
			return NULL;
		}
		/* Pairs with the acquire in slot_at(). */
		__atomic_store_n(&t->pieces[k], piece, __ATOMIC_RELEASE);
	}
	s = slot_at(t, t->n);
	s->idx = t->n;
	__atomic_store_n(&t->n, t->n + 1, __ATOMIC_RELEASE); /* for cn_handle_next_flagged() */
	return s;
}

static uint32_t random_check(void)
{
	uint32_t check = 0;

	while (check == 0) {
		if (getrandom(&check, sizeof check, GRND_NONBLOCK) != sizeof check) {
			check = (uint32_t)random(); /* a check against mistakes, not a secret */
		}
		check &= INT32_MAX;
	}
	return check;
}

int cn_handle_add(struct cn_handle_table *t, void *obj, uint64_t *ret)
{
	uint64_t check = random_check();
	struct cn_handle_slot *s;

	cn_fork_lock(CN_FORK_TABLES);
	s = new_slot(t);
	cn_fork_unlock(CN_FORK_TABLES);
	if (s == NULL) {
		return -ENOMEM;
	}
	s->obj = obj;
	*ret = check << 32 | s->idx;
	/* Pairs with the acquire in cn_handle_get(): the object is there. */
	__atomic_store_n(&s->word, check << 32 | 1u, __ATOMIC_RELEASE);
	return 0;
}

void *cn_handle_get(struct cn_handle_table *t, uint64_t h)
{
	struct cn_handle_slot *s = slot_at(t, (uint32_t)h);
	uint64_t word;

	if (s == NULL || CHECK(h) == 0) {
		return NULL;
	}
	word = __atomic_load_n(&s->word, __ATOMIC_RELAXED);
	do {
		if (CHECK(word) != CHECK(h)) {
			return NULL;
		}
		/* Pairs with the release in cn_handle_add(). */
	} while (!__atomic_compare_exchange_n(
		&s->word, &word, word + 1, false, __ATOMIC_ACQUIRE, __ATOMIC_RELAXED));
	return s->obj;
}

bool *cn_handle_flag(struct cn_handle_table *t, uint64_t h)
{
	return &slot_at(t, (uint32_t)h)->flag;
}

uint64_t cn_handle_next_flagged(struct cn_handle_table *t, uint64_t after)
{
	/* Pairs with the release in new_slot(): these places exist. */
	const uint32_t n = __atomic_load_n(&t->n, __ATOMIC_ACQUIRE);
	const struct cn_handle_slot *s = NULL;

	for (uint32_t idx = after != 0 ? (uint32_t)after + 1 : 0; idx < n; idx++) {
		s = s == NULL || idx % CN_HANDLE_FIRST == 0 ? slot_at(t, idx) : s + 1;
		/* Relaxed: only a flag that was set before this call has to be seen. */
		if (!__atomic_load_n(&s->flag, __ATOMIC_RELAXED)) {
			continue;
		}
		/* Relaxed: cn_handle_get() acquires the object. */
		const uint64_t check = CHECK(__atomic_load_n(&s->word, __ATOMIC_RELAXED));

		if (check != 0) {
			return check << 32 | idx;
		}
	}
	return 0;
}

static void put(struct cn_handle_table *t, struct cn_handle_slot *s)
{
	/* Releases our uses of the object, and takes over those of all who put it back before. */
	uint64_t word = __atomic_sub_fetch(&s->word, 1, __ATOMIC_ACQ_REL);

	if (USERS(word) != 0) {
		return;
	}
	cn_assert(CHECK(word) == 0);
	t->destroy(s->obj);
	s->obj = NULL;
	cn_fork_lock(CN_FORK_TABLES);
	s->next = t->free;
	t->free = s;
	cn_fork_unlock(CN_FORK_TABLES);
}

void cn_handle_put(struct cn_handle_table *t, uint64_t h)
{
	struct cn_handle_slot *s = slot_at(t, (uint32_t)h);

	cn_assert(s != NULL);
	put(t, s);
}

int cn_handle_remove(struct cn_handle_table *t, uint64_t h)
{
	struct cn_handle_slot *s = slot_at(t, (uint32_t)h);
	uint64_t word;

	if (s == NULL || CHECK(h) == 0) {
		return -EBADF;
	}
	word = __atomic_load_n(&s->word, __ATOMIC_RELAXED);
	do {
		if (CHECK(word) != CHECK(h)) {
			return -EBADF;
		}
		/* The users stay, the check goes: only one caller can succeed. */
	} while (!__atomic_compare_exchange_n(
		&s->word, &word, (uint64_t)USERS(word), false, __ATOMIC_ACQUIRE, __ATOMIC_RELAXED));
	put(t, s);
	return 0;
}
