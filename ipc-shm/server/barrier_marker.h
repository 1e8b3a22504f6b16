/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Barriers for which a client does not wait (barrier.h). It puts a *marker*, CN_REQ_CPG_BARRIER,
 * into its submit queue, and goes on. The marker holds the ticket that the daemon's page shows, and
 * the time, which orders the markers of one ticket. So markers keep their order while they stay in
 * the queues, however many they are, and the poller needs to know only each client's first.
 *
 * The poller reads the queues in no particular order, so it may find a later message of another
 * client first. Hence a client registers before its first marker, and after reading any requests
 * the poller *collects*: it searches each registered queue for its first marker, also ahead of the
 * scan. Most parked clients are left out until their doorbells ring, which happens before the call
 * that made the marker returns.
 */
#ifndef CN_BARRIER_MARKER_H
#define CN_BARRIER_MARKER_H

#include "ipc-shm/proto/service.h"
#include "ipc-shm/server/barrier.h"
#include "ipc-shm/server/marker_heap.h"
#include "rings/base/list.h"

#include <stdbool.h>
#include <stdint.h>

struct cn_desk;

/** The search in one client's submit queue. */
struct cn_marker_search {
	uint64_t cursor; /**< no marker lies between the client's `send` and this */
	uint64_t ticket; /**< of the marker at the cursor; else the lowest that the next can have */
	uint64_t time_ns;  /**< of that marker; else 0 */
	uint32_t heap_idx; /**< 0: the client is not in the heap */
	bool has_found;    /**< a marker begins at the cursor */
	bool is_left_out;  /**< the client is in that list */

	/** The queue's end at the last check, and the ticket that the page showed before it. */
	struct cn_barrier end;
	/** An earlier `end`. Its ticket becomes `lowest` when the search gets there. */
	struct cn_barrier next_lowest;
	/** Lower tickets count as this one, or a flood of false markers would starve the others. */
	uint64_t lowest;
	uint64_t n_opened; /**< the desk's count of clients when its process was last registered */
};

/** The markers of all clients. */
struct cn_markers {
	struct cn_list registered;
	struct cn_list left_out;    /**< registered too, but parked and without a marker */
	struct cn_marker_heap heap; /**< the clients whose marker or search delays others */
	uint64_t ticket;            /**< what the page shows; no call's new barrier reaches it */
	bool is_searching;          /**< a search is unfinished, so the poller must not sleep */
};

/** @return true if any client is registered. @role owner */
static inline bool cn_barrier_marker_is_used(const struct cn_markers *m)
{
	return !cn_list_empty(&m->registered) || !cn_list_empty(&m->left_out);
}

/**
 * Makes the desk's next ticket follow all published markers, and precede all that are made from now
 * on. This is due before a barrier is added.
 *
 * @role owner
 */
void cn_barrier_marker_separate(struct cn_desk *d);

/**
 * As cn_barrier_marker_separate(), and goes on with each search for a bounded number of records.
 * This is due between a scan and the next message that is sent.
 *
 * @role owner
 */
void cn_barrier_marker_collect(struct cn_desk *d);

/** Includes a client in the searches again when it is no longer parked. @role owner */
void cn_barrier_marker_wake(struct cn_client *c);

/** Brings a client's first marker and its place in the heap up to date. @role owner */
void cn_barrier_marker_update(struct cn_client *c);

/** @return the lowest ticket of a marker that delays others, or CN_BARRIER_NONE @role owner */
uint64_t cn_barrier_marker_oldest(struct cn_desk *d);

/**
 * Hands a cpg client's request to its service, unless it is a marker.
 *
 * @return what becomes of the request
 * @role owner
 */
enum cn_take cn_barrier_marker_request(struct cn_client *c, const struct cn_request *req);

#endif
