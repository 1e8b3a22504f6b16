/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Barriers for which a client does not wait (barrier.h). It puts a *marker*, CN_REQ_CPG_BARRIER,
 * into its submit queue, and goes on.
 *
 * The poller reads the queues in no particular order, so it may find a later message of another
 * client first. Hence a client registers before its first marker, and after reading any requests
 * the poller *collects*: it searches the registered queues ahead of their scan, and makes barriers
 * of their markers, in the order of their timestamps. Those only order markers that wait at the
 * same time, so a false one starves nobody.
 */
#ifndef CN_BARRIER_MARKER_H
#define CN_BARRIER_MARKER_H

#include "ipc-shm/proto/service.h"

#include <stdbool.h>
#include <stdint.h>

struct cn_desk;

/** The search in one client's submit queue. */
struct cn_marker_search {
	uint64_t cursor; /**< all markers before it are barriers */
	bool has_found;  /**< a marker begins at the cursor */
	uint16_t flags;  /**< of that marker */
	uint64_t time_ns;
};

/** Makes barriers of all markers that registered clients have published. @role owner */
void cn_barrier_marker_collect(struct cn_desk *d);

/**
 * Hands a cpg client's request to its service, unless it is a marker. Markers are collected first:
 * they precede the barrier of a call, and those that follow its answer do not.
 *
 * @param at the request's cursor
 * @return what becomes of the request
 * @role owner
 */
enum cn_take cn_barrier_marker_request(
	struct cn_client *c, const struct cn_request *req, uint64_t at);

#endif
