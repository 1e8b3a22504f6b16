/* SPDX-License-Identifier: BSD-3-Clause */
/* Messages in parts; see group_large.h. */
#include "ipc-shm/lib/coronet/group_large.h"

#include <stdlib.h>
#include <string.h>

struct cn_group_partial {
	struct cn_group_partial *next;
	uint32_t node;
	uint32_t pid;
	uint32_t total; /**< [bytes] */
	uint32_t have;  /**< [bytes] */
	uint64_t cap;   /**< of data [bytes] */
	uint8_t data[];
};
_Static_assert(offsetof(struct cn_group_partial, data) % 8 == 0, "a message is aligned to 8");

static void drop(struct cn_group_partial **at)
{
	struct cn_group_partial *p = *at;

	*at = p->next;
	free(p);
}

static bool append(struct cn_group_partial **at, const void *data, uint32_t len)
{
	struct cn_group_partial *p = *at;
	uint64_t need = (uint64_t)p->have + len;

	if (need > p->cap) {
		uint64_t cap = CN_MIN(2 * need, (uint64_t)p->total);

		p = cap <= SIZE_MAX - sizeof *p ? realloc(p, sizeof *p + (size_t)cap) : NULL;
		if (p == NULL) {
			return false;
		}
		p->cap = cap;
		*at = p;
	}
	memcpy(p->data + p->have, data, len);
	p->have += len;
	return true;
}

bool cn_group_large_part(struct cn_group_large *l, const struct cn_event_native_part *head,
	const void *data, uint32_t len, const void **ret)
{
	const struct cn_event_native_message *from = &head->message;
	struct cn_group_partial **at = &l->partials;
	bool last = head->part == CN_IPC_CPG_LAST;

	*ret = NULL;
	while (*at != NULL && ((*at)->node != from->nodeid || (*at)->pid != from->pid)) {
		at = &(*at)->next;
	}
	if (head->part == CN_IPC_CPG_FIRST && head->msg_len != 0) {
		if (*at == NULL) {
			*at = calloc(1, sizeof **at);
		}
		if (*at == NULL) {
			return false;
		}
		(*at)->node = from->nodeid;
		(*at)->pid = from->pid;
		(*at)->total = head->msg_len;
		(*at)->have = 0;
	}
	if (*at == NULL) {
		return true; /* this member joined in the middle of it */
	}
	if (head->msg_len != (*at)->total || len > (*at)->total - (*at)->have ||
		(last && len != (*at)->total - (*at)->have)) {
		drop(at);
		return true;
	}
	if (!append(at, data, len)) {
		return false;
	}
	if (last) {
		l->whole = *at;
		*at = l->whole->next;
		*ret = l->whole->data;
	}
	return true;
}

void cn_group_large_release(struct cn_group_large *l)
{
	free(l->whole);
	l->whole = NULL;
}

void cn_group_large_drop(struct cn_group_large *l)
{
	while (l->partials != NULL) {
		drop(&l->partials);
	}
}
