/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Reassembly; see assembly.h. A process that is killed here leaves its event in the ring, so its
 * successor may append a fragment twice. The assembly then exceeds its total, and the caller drops
 * it: a message is never delivered with wrong bytes.
 */
#include "ipc-shm/client/assembly.h"

#include "ipc-shm/client/lock.h"
#include "rings/base/assert.h"

#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

/** malloc() maps a buffer of this length anew each time, and never reuses its pages [bytes]. */
#define FRESH_LEN (32u << 20)

static uint64_t range_of(const struct cn_assembly_table *t, const struct cn_assembly *a);
static bool append_to_heap(struct cn_assembly *a, const void *data, uint32_t len);

struct cn_assembly *cn_assembly_find(struct cn_assembly_table *t, uint64_t key)
{
	for (uint32_t i = 0; i < t->n; i++) {
		if (t->entries[i].total != 0 && t->entries[i].key == key) {
			return &t->entries[i];
		}
	}
	return NULL;
}

struct cn_assembly *cn_assembly_start(struct cn_assembly_table *t, uint64_t key, uint32_t total)
{
	struct cn_assembly *a = cn_assembly_find(t, key);
	uint32_t i = 0;

	if (a != NULL) {
		cn_assembly_drop(t, a);
	}
	while (i < t->n && t->entries[i].total != 0) {
		i++;
	}
	if (i == CN_ASSEMBLY_MAX) {
		return NULL;
	}
	t->n = CN_MAX(t->n, i + 1);
	a = &t->entries[i];
	*a = (struct cn_assembly){.key = key};
	cn_lock_order();
	a->total = total;
	return a;
}

cs_error_t cn_assembly_append(
	struct cn_assembly_table *t, struct cn_assembly *a, const void *data, uint32_t len)
{
	bool stored;

	cn_assert(len <= a->total - a->have);
	if (t->spill->in_use) {
		stored = !a->lost && cn_spill_write(t->spill, range_of(t, a) + a->have, data, len);
	} else {
		stored = len == 0 || append_to_heap(a, data, len);
	}
	if (stored) {
		a->have += len;
	} else if (!t->retries) {
		cn_assembly_drop(t, a);
	}
	return stored ? CS_OK : CS_ERR_NO_MEMORY;
}

cs_error_t cn_assembly_finish(struct cn_assembly_table *t, struct cn_assembly *a, void **ret)
{
	void *whole = a->data;

	a->data = NULL;
	if (t->spill->in_use) {
		whole = malloc(a->total);
		if (whole != NULL && !cn_spill_read(t->spill, range_of(t, a), a->total, whole)) {
			free(whole);
			whole = NULL;
		}
	}
	cn_assembly_drop(t, a);
	if (whole == NULL) {
		return CS_ERR_NO_MEMORY;
	}
	*ret = whole;
	return CS_OK;
}

cs_error_t cn_assembly_part(struct cn_assembly_table *t, const struct cn_event_cpg_partial *part,
	const void *data, uint32_t len, void **ret)
{
	uint64_t sender = (uint64_t)part->nodeid << 32 | part->pid;
	struct cn_assembly *a = cn_assembly_find(t, sender);
	cs_error_t err;

	if (part->part == CN_IPC_CPG_FIRST && part->msg_len != 0) {
		a = cn_assembly_start(t, sender, part->msg_len);
		if (a == NULL) {
			return CS_ERR_NO_MEMORY;
		}
	}
	if (a == NULL) {
		return CS_OK; /* we joined in the middle of it */
	}
	if (part->msg_len != a->total || len > a->total - a->have ||
		(part->part == CN_IPC_CPG_LAST && len != a->total - a->have)) {
		cn_assembly_drop(t, a);
		return CS_OK;
	}
	err = cn_assembly_append(t, a, data, len);
	return err == CS_OK && part->part == CN_IPC_CPG_LAST ? cn_assembly_finish(t, a, ret) : err;
}

void cn_assembly_drop(struct cn_assembly_table *t, struct cn_assembly *a)
{
	a->total = 0;
	free(a->data);
	a->data = NULL;
	cn_spill_discard(t->spill, range_of(t, a), CN_ASSEMBLY_RANGE);
}

void cn_assembly_drop_all(struct cn_assembly_table *t)
{
	for (uint32_t i = 0; i < t->n; i++) {
		if (t->entries[i].total != 0) {
			cn_assembly_drop(t, &t->entries[i]);
		}
	}
}

void cn_assembly_share(struct cn_assembly_table *t)
{
	for (uint32_t i = 0; i < t->n; i++) {
		struct cn_assembly *a = &t->entries[i];

		if (a->data != NULL) {
			a->lost = !cn_spill_write(t->spill, range_of(t, a), a->data, a->have);
			free(a->data);
			a->data = NULL;
		}
	}
}

static uint64_t range_of(const struct cn_assembly_table *t, const struct cn_assembly *a)
{
	return (uint64_t)(a - t->entries) * CN_ASSEMBLY_RANGE;
}

/* A fault for each small page would cost five times as much as the copy into it. */
static void ask_for_hugepages(uint8_t *buffer, size_t len)
{
	const size_t offset = (uintptr_t)buffer % (size_t)getpagesize();

	(void)madvise(buffer - offset, offset + len, MADV_HUGEPAGE); /* it is only advice */
}

/* The buffer follows what has arrived, not the total that the sender has announced. */
static bool append_to_heap(struct cn_assembly *a, const void *data, uint32_t len)
{
	uint64_t need = (uint64_t)a->have + len;

	if (need > a->cap) {
		const uint64_t grown = a->total >= FRESH_LEN ? FRESH_LEN + 2 * need : 2 * need;
		uint32_t cap = (uint32_t)CN_MIN(grown, (uint64_t)a->total);
		uint8_t *buffer = realloc(a->data, cap);

		if (buffer == NULL) {
			return false;
		}
		if (cap >= FRESH_LEN) {
			ask_for_hugepages(buffer, cap);
		}
		a->data = buffer;
		a->cap = cap;
	}
	memcpy(a->data + a->have, data, len);
	return true;
}
