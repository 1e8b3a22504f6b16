/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Copies of messages; see copies.h.
 */
#include "dataplane/core/copies.h"

#include "rings/base/assert.h"
#include "rings/base/hash.h"

#include <string.h>

/** FNV-1a: such messages are few and short. */
static uint64_t hash_of(const struct cn_frame *f)
{
	uint64_t h = CN_HASH_INIT;

	for (; f != NULL; f = f->next) {
		h = cn_hash(h, f->data, f->len);
	}
	return h;
}

static struct cn_copies_entry *find(struct cn_copies *c, uint64_t hash, cn_ns now)
{
	struct cn_copies_entry *e;

	for (uint32_t i = 0; i < CN_COPIES_N; i++) {
		e = &c->e[i];
		if (e->at != 0 && e->hash == hash && now < e->at + CN_COPIES_TIME) {
			return e;
		}
	}
	e = &c->e[c->next++ % CN_COPIES_N];
	*e = (struct cn_copies_entry){.hash = hash};
	return e;
}

bool cn_copies_is_copy(struct cn_copies *c, const struct cn_frame *f, cn_ns now)
{
	struct cn_copies_entry *e = find(c, hash_of(f), now);

	cn_assert(f->link < CN_COPIES_LINKS);
	if (e->owed[f->link] != 0) {
		e->owed[f->link]--;
		return true;
	}
	e->at = now;
	for (uint32_t i = 0; i < CN_COPIES_LINKS; i++) {
		if (i != f->link && e->owed[i] != UINT16_MAX) {
			e->owed[i]++;
		}
	}
	return false;
}
