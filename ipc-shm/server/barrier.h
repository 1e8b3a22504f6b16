/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The order between the messages of different clients. Clients take turns, and short messages pass
 * long ones. But Corosync has one queue for all, and programs rely on it: what a process has
 * submitted before it waited for an answer, or before it ended, precedes whatever any client
 * submits afterwards. Such a place in a submit queue is a *barrier*. A client can also set one
 * without waiting (barrier_marker.h).
 *
 * Barriers get ascending tickets, and those of one call share one. The waiting messages of a client
 * that meets another's barrier get a ticket too, and wait only for the lower ones, so a stream of
 * barriers starves nobody. A client that backpressure holds delays nobody, or one slow reader would
 * stop all groups.
 */
#ifndef CN_BARRIER_H
#define CN_BARRIER_H

#include <stdbool.h>
#include <stdint.h>

/** The most barriers of one client's calls. Further ones extend its last barrier, because a call
 * must return even while the ring stalls. */
#define CN_BARRIERS_MAX 512u
#define CN_BARRIER_NONE UINT64_MAX

struct cn_client;
struct cn_desk;

struct cn_barrier {
	uint64_t upto; /**< cursor in the submit queue */
	uint64_t ticket;
};

/** The barriers of one client. */
struct cn_barriers {
	uint32_t first;
	uint32_t n;
	uint64_t before_call;   /**< the queue's end at the last cn_barrier_prepare_call() */
	struct cn_barrier seen; /**< the messages before it have waited since this ticket */
	struct cn_barrier queue[CN_BARRIERS_MAX];
};

/** Orders a client's messages before the cursor `upto` ahead of all later ones. @role owner */
void cn_barrier_add(struct cn_client *c, uint64_t upto);
/**
 * Fixes how far a call's barrier reaches on the other clients of its process. Once the call is
 * answered they may send markers, whose order a shared ticket would undo. This is due before each
 * call while any client is registered for markers.
 * @role owner
 */
void cn_barrier_prepare_call(const struct cn_client *c);
/**
 * As cn_barrier_add(), for a call that is answered. It applies to all clients of that process.
 * @role owner
 */
void cn_barrier_call(struct cn_client *c, uint64_t upto);
/**
 * A barrier can lie ahead of the scan. Its client is then polled even if it has not signalled, so
 * that it cannot delay the others for ever.
 * @return true if others wait for this client's barriers
 * @role owner
 */
bool cn_barrier_delays_others(struct cn_desk *d, struct cn_client *c);
/** @return the lowest ticket of a barrier that delays others, or CN_BARRIER_NONE @role owner */
uint64_t cn_barrier_oldest(struct cn_desk *d);
/** @return the cursor up to which a client may send while that ticket is the oldest @role owner */
uint64_t cn_barrier_limit(struct cn_client *c, uint64_t oldest);

#endif
