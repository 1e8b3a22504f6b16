/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Events put aside; see aside.h. The backlog is a copy of the deliver ring's bytes from `cursor` to
 * `aside_end`, and those two shared positions are all of its state. What a position holds never
 * changes, so a chunk on the heap stays valid in every process that inherits it. From the first
 * fork() on, new bytes go to the spill space, from which each process reads chunks of its own.
 */
#include "ipc-shm/client/aside.h"

#include "ipc-shm/client/conn_state.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

/** While events have to be moved the waiting thread looks again after so long [ns]. */
#define BUSY_NS 1000000
/** Otherwise: as long as it likes. */
#define QUIET_NS 1000000000

/** Position 0 of the ring in the spill space [bytes]. */
#define SPILL_BASE CN_ASSEMBLY_SPILL_END
/** Read from the spill space at once: enough for the largest event [bytes]. */
#define READ_AHEAD CN_SPSC_VAR_BYTES(CN_EVENT_MAX)

/** The ring's bytes from one position to another. It may end in the middle of a record. */
struct chunk {
	struct cn_list node;
	uint64_t begin;
	uint64_t end;
	uint8_t bytes[] __attribute__((aligned(16)));
};

static struct chunk *chunk_alloc(uint64_t begin, uint64_t len)
{
	struct chunk *k = malloc(sizeof *k + len);

	if (k != NULL) {
		k->begin = begin;
		k->end = begin + len;
	}
	return k;
}

static void add_chunk(struct cn_conn *c, struct chunk *k)
{
	cn_fork_lock(CN_FORK_LISTS);
	cn_list_add_tail(&c->aside, &k->node);
	cn_fork_unlock(CN_FORK_LISTS);
}

/* Frees this process's chunks that end at or before a position. */
static void drop_chunks(struct cn_conn *c, uint64_t pos)
{
	CN_LIST_FOREACH_SAFE (struct chunk, k, &c->aside, node) {
		if (k->end > pos) {
			break;
		}
		cn_fork_lock(CN_FORK_LISTS);
		cn_list_del(&k->node);
		cn_fork_unlock(CN_FORK_LISTS);
		free(k);
	}
}

/* Copies len bytes of the ring from a position. False: there is no memory for them. */
static bool store(struct cn_conn *c, uint64_t pos, uint64_t len)
{
	const uint8_t *bytes = cn_spsc_var_at(&c->common->deliver, pos);
	struct chunk *k;

	if (c->spill.in_use) {
		return cn_spill_write(&c->spill, SPILL_BASE + pos, bytes, len);
	}
	k = chunk_alloc(pos, len);
	if (k != NULL) {
		memcpy(k->bytes, bytes, len);
		add_chunk(c, k);
	}
	return k != NULL;
}

int64_t cn_aside_relieve(void *conn)
{
	struct cn_conn *c = conn;
	struct cn_conn_common *s = c->common;
	int rc = cn_lock_try(&s->dispatch_lock);
	uint64_t pos;
	uint64_t len;
	bool moved;

	if (rc == -EBUSY) {
		return QUIET_NS; /* somebody dispatches */
	}
	if (rc == -EOWNERDEAD) {
		cn_dispatch_repair(c);
	}
	pos = CN_MAX(s->cursor, s->aside_end);
	len = cn_spsc_var_pending(&s->deliver, pos);
	moved = len > s->deliver.cap / 2 && pos + len - s->cursor <= CN_ASIDE_MAX &&
		store(c, pos, len);
	if (moved) {
		s->aside_end = pos + len;
		cn_spsc_var_release(&s->deliver, s->aside_end);
	}
	cn_lock_release(&s->dispatch_lock);
	return moved ? BUSY_NS : QUIET_NS;
}

/* The record at a position, if this process's first chunk holds all of it. */
static bool find(const struct cn_conn *c, uint64_t *pos, struct cn_spsc_var_rec *ret)
{
	const struct chunk *k;
	const uint8_t *at;
	struct cn_spsc_var_hdr hdr;

	if (cn_list_empty(&c->aside)) {
		return false;
	}
	k = CN_CONTAINER_OF(c->aside.next, struct chunk, node);
	if (*pos < k->begin || *pos >= k->end) {
		return false;
	}
	at = k->bytes + (*pos - k->begin);
	memcpy(&hdr, at, sizeof hdr);
	if (CN_SPSC_VAR_BYTES(hdr.len) > k->end - *pos) {
		return false;
	}
	*ret = (struct cn_spsc_var_rec){
		.data = at + sizeof hdr, .len = hdr.len, .type = hdr.type, .flags = hdr.flags};
	*pos += CN_SPSC_VAR_BYTES(hdr.len);
	return true;
}

/* Replaces this process's chunks by one from the spill space that begins at a position. */
static int load(struct cn_conn *c, uint64_t pos)
{
	uint64_t len = CN_MIN(c->common->aside_end - pos, READ_AHEAD);
	struct chunk *k = chunk_alloc(pos, len);

	if (k == NULL) {
		return -ENOMEM;
	}
	if (!cn_spill_read(&c->spill, SPILL_BASE + pos, len, k->bytes)) {
		free(k);
		return -EPROTO;
	}
	drop_chunks(c, UINT64_MAX);
	add_chunk(c, k);
	cn_spill_discard(&c->spill, SPILL_BASE, pos);
	return 0;
}

int cn_aside_next(struct cn_conn *c, uint64_t *cursor, struct cn_spsc_var_rec *ret)
{
	int err;

	if (find(c, cursor, ret)) {
		return 1;
	}
	drop_chunks(c, *cursor);
	if (find(c, cursor, ret)) {
		return 1;
	}
	err = load(c, *cursor);
	if (err != 0) {
		return err;
	}
	return find(c, cursor, ret) ? 1 : -EPROTO;
}

void cn_aside_drained(struct cn_conn *c)
{
	drop_chunks(c, UINT64_MAX);
	cn_spill_discard(&c->spill, SPILL_BASE, UINT64_MAX);
}

void cn_aside_free(struct cn_conn *c)
{
	drop_chunks(c, UINT64_MAX);
}
