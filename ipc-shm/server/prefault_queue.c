/* SPDX-License-Identifier: BSD-3-Clause */
/* Clients whose queues are being mapped; see prefault_queue.h. */
#include "ipc-shm/server/prefault_queue.h"

#include "ipc-shm/proto/shared.h"
#include "rings/base/prefault.h"

#include <syslog.h>

/** Mapped in one turn of the control thread [bytes]. */
#define SLICE 131072u
/** A client's submit queue, delivery queue and direct queue. */
#define CLIENT_BYTES (2 * (uint64_t)CN_SHARED_RING + CN_SHARED_DIRECT)

/** @return the pointer that holds `s`, or else the one at the end */
static struct cn_session **link_to(struct cn_prefault_queue *q, const struct cn_session *s)
{
	struct cn_session **link = &q->first;

	while (*link != NULL && *link != s) {
		link = &(*link)->prefault_next;
	}
	return link;
}

static void leave(struct cn_prefault_queue *q, const struct cn_session *s)
{
	struct cn_session **link = link_to(q, s);

	if (q->first == s) {
		q->map_idx = 0;
		q->offset = 0;
	}
	if (*link != NULL) {
		*link = s->prefault_next;
	}
}

bool cn_prefault_queue_add(
	struct cn_prefault_queue *q, struct cn_session *s, struct cn_report *report)
{
	if (q->used + CLIENT_BYTES > q->limit) {
		if (q->limit != 0 && !q->logged_limit) {
			cn_report(report, LOG_NOTICE,
				"the prefault budget is spent: the queues of process %u and later "
				"clients cost the poll thread page faults; raise "
				"ipc.prefault_budget",
				s->pid);
			q->logged_limit = true;
		}
		return false;
	}
	if (!q->has_room(q->env, q->used + CLIENT_BYTES)) {
		return false;
	}
	q->used += CLIENT_BYTES;
	s->is_prefaulted = true;
	*link_to(q, s) = s;
	return true;
}

struct cn_session *cn_prefault_queue_step(struct cn_prefault_queue *q)
{
	struct cn_session *s = q->first;

	if (s == NULL) {
		return NULL;
	}
	if (q->map_idx == CN_SESSION_SHMS) {
		(void)cn_prefault(s->client->skip, CN_SESSION_SKIP_BYTES, true);
		leave(q, s);
		return s;
	}
	const struct cn_shm_map *m = &s->map[q->map_idx];
	size_t len = CN_MIN(m->size - q->offset, (size_t)SLICE);
	bool writable = q->map_idx == CN_ATTACH_SHARED || q->map_idx == CN_ATTACH_DELIVER;

	if (len != 0 && cn_prefault((uint8_t *)m->base + q->offset, len, writable)) {
		q->offset += len;
	} else {
		q->map_idx++;
		q->offset = 0;
	}
	return NULL;
}

void cn_prefault_queue_remove(struct cn_prefault_queue *q, struct cn_session *s)
{
	if (s->is_prefaulted) {
		q->used -= CLIENT_BYTES;
		leave(q, s);
	}
}
