/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Hands a snapshot to the application, which gives its old state up for it. While only a minority
 * has the current state, an old state may be the second copy of acknowledged writes. The chunks are
 * then staged in memory until all have arrived, so that the donor's crash loses nothing.
 */
#include "ipc-shm/replication/memory/replica_parts.h"
#include "rings/base/assert.h"

#include <string.h>

/** A staged chunk is its length, and its data padded to the alignment that chunks are promised. */
static size_t staged_size(size_t len)
{
	return sizeof(uint64_t) + ((len + 7) & ~(size_t)7);
}

static void drop_state(struct cn_replica *r)
{
	r->own.complete = false;
	r->applied = 0;
	r->config.restore_begin(r->config.context);
}

/** @return false if memory is short */
static bool stage(struct cn_replica *r, const void *data, size_t len)
{
	size_t end = r->rx.staged_len + staged_size(len);
	uint64_t head = len;

	if (end > r->rx.staged_cap) {
		size_t cap = end + end / 4;
		uint8_t *grown = r->host.resize_staging(r->host.env, r->rx.staged, cap);

		if (grown == NULL) {
			return false;
		}
		r->rx.staged = grown;
		r->rx.staged_cap = cap;
	}
	memcpy(r->rx.staged + r->rx.staged_len, &head, sizeof head);
	memcpy(r->rx.staged + r->rx.staged_len + sizeof head, data, len);
	r->rx.staged_len = end;
	return true;
}

/** Replaces the state by the staged chunks. @return false if the application rejects one */
static bool unstage(struct cn_replica *r)
{
	bool accepted = true;

	drop_state(r);
	for (size_t at = 0; at < r->rx.staged_len && accepted && r->error == CS_OK;) {
		uint64_t len;

		memcpy(&len, r->rx.staged + at, sizeof len);
		accepted = r->config.restore_chunk(
			r->config.context, r->rx.staged + at + sizeof len, len);
		at += staged_size(len);
	}
	cn_replica_restore_discard(r);
	return accepted;
}

void cn_replica_restore_begin(struct cn_replica *r)
{
	cn_assert(!r->rx.staging && r->rx.staged_len == 0);
	r->rx.staging = r->own.complete && r->applied != 0 && !cn_replica_majority_is_current(r);
	if (!r->rx.staging) {
		drop_state(r);
	}
}

bool cn_replica_restore_chunk(struct cn_replica *r, const void *data, size_t len)
{
	if (r->rx.staging) {
		if (len != 0 && stage(r, data, len)) {
			return true;
		}
		/* Without memory the state goes now: the group would otherwise wait for ever. */
		if (!unstage(r)) {
			return false;
		}
	}
	/* A callback may have left the group, and the chunk is gone with it. */
	return len == 0 || r->error != CS_OK ||
	       r->config.restore_chunk(r->config.context, data, len);
}

void cn_replica_restore_discard(struct cn_replica *r)
{
	if (r->rx.staged != NULL) {
		(void)r->host.resize_staging(r->host.env, r->rx.staged, 0);
	}
	r->rx.staging = false;
	r->rx.staged = NULL;
	r->rx.staged_len = 0;
	r->rx.staged_cap = 0;
}
