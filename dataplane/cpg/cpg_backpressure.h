/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Backpressure per group: a slow reader slows the senders of its own group, on every node, and
 * nobody else. In effect while all members have announced CN_FEATURE_BACKPRESSURE.
 *
 * The reader's node announces it with an ordered message (SLOW). From then on the group sends in
 * rounds, in each of which every node has CN_CPG_ROUND_CREDIT bytes of credit. A slow reader that
 * has received that much in the round, and is below its high watermark, asks for another (READY).
 * The next round begins when all slow readers of the group have asked. CAUGHT_UP, the reader's
 * leave or a configuration change ends its part in this.
 *
 * All nodes change this state at the same place in the order; only the credit left is local. A
 * node without credit leaves the group's messages in the clients' submit queues, which fill up
 * until the library returns CS_ERR_TRY_AGAIN. Everything here is role data.
 */
#ifndef CN_CPG_BACKPRESSURE_H
#define CN_CPG_BACKPRESSURE_H

#include "dataplane/cpg/cpg.h"

/** Bytes that each node may send to a group in one round; its last message may exceed them. */
#define CN_CPG_ROUND_CREDIT (32u * 1024u)

/** What the IPC server calls. */
extern const struct cn_backpressure_ops cn_cpg_backpressure_ops;

/**
 * Handles an ordered backpressure message; see struct cn_engine_backpressure.
 *
 * @return CN_OK; CN_DROP_BODY: malformed; CN_DROP_STATE: backpressure is not in effect, the sender
 *   has no such process in that group, or the message does not fit that process's state
 * @role data
 */
enum cn_verdict cn_cpg_backpressure_message(void *env, const struct cn_svc_msg *m);

/**
 * Charges a client's next message to its group's credit, or holds the client's submit queue until
 * the next round. Needed only while e->n_slow is not 0.
 *
 * @param len payload [bytes]
 * @return false: the client is held
 * @role data
 */
bool cn_cpg_backpressure_admit(struct cn_cpg *e, struct cn_cpg_client *c, uint32_t len);

/**
 * Counts a message that is delivered to a group with slow readers.
 *
 * @param len payload [bytes]
 * @role data
 */
void cn_cpg_backpressure_delivered(struct cn_cpg *e, struct cn_cpg_group *g, uint32_t len);

/** A client has entered its group, perhaps with a backlog from an earlier one. @role data */
void cn_cpg_backpressure_joined(struct cn_cpg *e, struct cn_cpg_client *c);

/** A process no longer slows its group; call it before the process is removed. @role data */
void cn_cpg_backpressure_remove(struct cn_cpg *e, struct cn_cpg_proc *p);

/** A configuration change: forgets all slow readers and releases all clients. @role data */
void cn_cpg_backpressure_stop(struct cn_cpg *e);

#endif
