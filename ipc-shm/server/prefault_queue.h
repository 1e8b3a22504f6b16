/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Maps the pages of a new client's queues before a polling thread gets them.
 *
 * Clients wait for that in the order of their arrival, and each call maps one slice. However many
 * attach at once, the control thread therefore stays free for membership.
 *
 * The pages of an idle client are resident too. So only clients within ipc.prefault_budget get
 * them, or thousands of handles would take the host's memory.
 */
#ifndef CN_PREFAULT_QUEUE_H
#define CN_PREFAULT_QUEUE_H

#include "ipc-shm/server/report.h"
#include "ipc-shm/server/session.h"

struct cn_prefault_queue {
	uint64_t limit; /**< [bytes]; 0: no client's pages are mapped ahead */
	uint64_t used;  /**< [bytes] */
	bool (*has_room)(void *env, uint64_t bytes); /**< see cn_server_prefault() */
	void *env;
	bool logged_limit;
	struct cn_session *first; /**< of those that wait; NULL: none */
	uint32_t map_idx;         /**< how far the first has come */
	size_t offset;
};

/**
 * Lets a session wait, if the budget and has_room() allow it. Logs the first one over the budget.
 *
 * @param s its memory is sealed, so that its client cannot take the pages away again
 * @return false: the session goes on without
 * @role control
 */
bool cn_prefault_queue_add(
	struct cn_prefault_queue *q, struct cn_session *s, struct cn_report *report);

/** Maps one slice. @return the session that this has finished, or NULL. @role control */
struct cn_session *cn_prefault_queue_step(struct cn_prefault_queue *q);

/** Forgets a session that ends, whether it waits, has waited or was never added. @role control */
void cn_prefault_queue_remove(struct cn_prefault_queue *q, struct cn_session *s);

#endif
