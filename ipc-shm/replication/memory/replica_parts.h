/* SPDX-License-Identifier: BSD-3-Clause */
/* What the parts of a replica call in each other. */
#ifndef CN_REPLICA_PARTS_H
#define CN_REPLICA_PARTS_H

#include "ipc-shm/replication/memory/replica.h"

/** @return whether id is this replica. @role owner */
static inline bool cn_replica_is_self(const struct cn_replica *r, struct coronet_member id)
{
	return cn_replica_member_compare(id, r->host.self) == 0;
}

/* replica.c */

/** @return a hash that names what this member does at this position. @role any */
uint64_t cn_replica_identity(struct coronet_position at, struct coronet_member who);

/** Sends a control message. @return false if there is no room now. @role owner */
CN_MUST_CHECK bool cn_replica_send(struct cn_replica *r, const struct cn_replica_msg *m);

/** Empties the backlog; with `record`, it takes the writes from here on. @role owner */
void cn_replica_backlog_reset(struct cn_replica *r, bool record);

/** Applies the backlog to a state that ends at write `index`, making it current. @role owner */
void cn_replica_catch_up(struct cn_replica *r, uint64_t index);

/** Reports the own writes up to this number that have no outcome yet. @role owner */
void cn_replica_finish_writes(struct cn_replica *r, uint64_t number, cs_error_t result);

/* replica_primary.c */

/** @return the peer, valid until the next event, or NULL. @role owner */
struct cn_replica_peer *cn_replica_peer(struct cn_replica *r, struct coronet_member id);

/** @return whether more than half of all replicas have the current state. @role owner */
bool cn_replica_majority_is_current(const struct cn_replica *r);

/** Leaves the primary component; the own writes that are open fail. @role owner */
void cn_replica_step_down(struct cn_replica *r);

/** @return why a replica outside the primary component waits. @role owner */
enum coronet_replica_reason cn_replica_wait_reason(const struct cn_replica *r);

/** Handles a view. @role owner */
void cn_replica_primary_view(struct cn_replica *r, const struct coronet_event *e);

/** Handles STATUS, ANNOUNCE, DECIDE or LOADED. @return false if it is refused. @role owner */
CN_MUST_CHECK bool cn_replica_primary_message(
	struct cn_replica *r, const struct coronet_event *e, const struct cn_replica_msg *m);

/** Sends what is due. @return the next deadline. @role owner */
cn_ns cn_replica_primary_tick(struct cn_replica *r);

/* replica_transfer.c */

/** Handles REQUEST, CHUNK, ACK or CANCEL. @return false if it is refused. @role owner */
CN_MUST_CHECK bool cn_replica_transfer_message(
	struct cn_replica *r, const struct coronet_event *e, const struct cn_replica_msg *m);

/** Ends the transfers of those who have left; a new ring gives the others more time. @role owner */
void cn_replica_transfer_view(struct cn_replica *r, bool new_ring);

/** Ends this replica's transfer, in either direction, without a message. @role owner */
void cn_replica_transfer_stop(struct cn_replica *r);

/** Gives up the snapshot that is being received, and asks again after `delay`. @role owner */
void cn_replica_transfer_retry(struct cn_replica *r, cn_ns delay);

/** @return whether a write of this cost could exceed a receiver's limit. @role owner */
bool cn_replica_transfer_holds(const struct cn_replica *r, size_t cost);

/** Sends what is due and checks timeouts. @return the next deadline. @role owner */
cn_ns cn_replica_transfer_tick(struct cn_replica *r);

/* replica_restore.c */

/** The first chunk of a snapshot has arrived. @role owner */
void cn_replica_restore_begin(struct cn_replica *r);

/**
 * Takes a chunk. After the empty one that ends the snapshot, the application has all of them.
 *
 * @return false if the application rejects this chunk or an earlier one
 * @role owner
 */
CN_MUST_CHECK bool cn_replica_restore_chunk(struct cn_replica *r, const void *data, size_t len);

/** Frees the chunks that the application has not got. @role owner */
void cn_replica_restore_discard(struct cn_replica *r);

#endif
