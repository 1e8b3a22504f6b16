/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Progress records: each native member can publish one, of which only the latest matters. A node
 * sends its member's record at once to the group's other nodes, without the token, and repeats it
 * at growing intervals, so that nobody has to acknowledge it. Every node keeps the latest record of
 * each member for those of its clients that join later or are behind.
 *
 * While one node alone sends to a group, only that node waits for an answer. New records then go at
 * once to that node alone, and to the others with the first repetition, which they do not postpone.
 * Among three replicas that saves four of six packets, and as many wake-ups, for each write.
 *
 * In a hot ring a lost record must not cost a write milliseconds. There a new record also has
 * *early* repetitions, for the nodes that it went to. The first comes after the ring's retransmit
 * timeout, and the intervals double until the ordinary repetitions take over. Each new record
 * postpones them, so a steady flow of records causes none.
 *
 * Records belong to one ring. They flow from its last barrier to the transitional configuration,
 * and the library publishes its record again in the next. Everything here is role data.
 */
#ifndef CN_CPG_PROGRESS_H
#define CN_CPG_PROGRESS_H

#include "dataplane/sync/progress.h"
#include "rings/base/list.h"

/** The first repetition of a record comes after this time, and each interval is twice the last. */
#define CN_CPG_PROGRESS_REPEAT_MIN CN_MS(2)
#define CN_CPG_PROGRESS_REPEAT_MAX CN_MS(256)
/** A node is a group's sole sender after so many messages in a row. */
#define CN_CPG_PROGRESS_SOLE 32u
/** A client has at most twice so many unread progress events, besides those that follow a view. */
#define CN_CPG_PROGRESS_BATCH 128u

struct cn_cpg;
struct cn_cpg_client;
struct cn_cpg_group;

/** A client's part. */
struct cn_cpg_progress_client {
	struct cn_list in_due;    /**< in the engine's `due` while its record waits to be sent */
	struct cn_list in_timers; /**< in the engine's `timers` once it has published or missed */
	cn_ns repeat_at;          /**< CN_NEVER: it has no record */
	cn_ns interval;           /**< between the last two transmissions of its record */
	cn_ns early_at;           /**< CN_NEVER: no early repetition is due */
	cn_ns early_interval;
	bool wanted;         /**< it has asked for the other members' records */
	bool missed;         /**< one was withheld, because it had not read the earlier ones */
	uint32_t n_batch;    /**< progress events since `batch_from` */
	uint64_t batch_from; /**< in its stream of events: the end of the previous batch */
};

/** The engine's part. */
struct cn_cpg_progress {
	struct cn_progress_link link;
	cn_ns (*hot_timeout)(void *env); /**< NULL until it is attached */
	bool active;                     /**< records flow in this ring */
	struct cn_list due;
	struct cn_list timers;
	cn_ns timer_at; /**< none of `timers` needs attention before this time */
};

/** Member `progress` of the engine's table. */
extern const struct cn_engine_progress cn_cpg_progress_ops;

/** Member `hot_ring` of that table. */
extern const struct cn_engine_hot_ring cn_cpg_hot_ring_ops;

/** @return the retransmit timeout while records flow in a hot ring, otherwise 0. @role data */
static inline cn_ns cn_cpg_progress_hot_timeout(const struct cn_cpg_progress *p)
{
	return p->active && p->hot_timeout != NULL ? p->hot_timeout(p->link.env) : 0;
}

/** Prepares the engine's part. @role control, at start */
void cn_cpg_progress_init(struct cn_cpg_progress *p);

/** Prepares a new client's part. @role data */
void cn_cpg_progress_open(struct cn_cpg_progress_client *pc);

/** The client is no member any more. @role data */
void cn_cpg_progress_unjoin(struct cn_cpg_progress_client *pc);

/**
 * Replaces a member's record. It is ignored unless the client has joined and records flow.
 *
 * @param record [len] in the client's memory; 1 to CN_NATIVE_PROGRESS_MAX bytes
 * @role data
 */
void cn_cpg_progress_publish(
	struct cn_cpg *e, struct cn_cpg_client *c, const uint8_t *record, uint32_t len);

/** A message of one of libcoronet's own kinds has come from this node. @role data */
void cn_cpg_progress_note_sender(struct cn_cpg_group *g, uint32_t node);

/** The group uses direct datagrams, so its messages do not show who waits. @role data */
void cn_cpg_progress_note_datagram(struct cn_cpg_group *g);

/** Gives a member the latest record of every other, if it wants them. @role data */
void cn_cpg_progress_tell_all(struct cn_cpg *e, struct cn_cpg_client *c);

#endif
