/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Turns a replica's refusals of clients into the lines of its report, which the daemon logs. The
 * refusals of one host for one cause are one *kind*. A kind gets a line at once and then one a
 * minute, with a count, so a client that keeps trying hides no other. Sans-I/O.
 */
#ifndef CN_SERVICE_REFUSALS_H
#define CN_SERVICE_REFUSALS_H

#include "ipc-shm/proto/report_sections.h"
#include "rings/base/time.h"

#include <stdbool.h>

#define CN_REFUSAL_KINDS 64u

/** All zero at first. */
struct cn_refusals {
	struct cn_refusal_kind {
		uint64_t key;           /**< a hash of host and cause */
		cn_ns due_at;           /**< of its next line */
		struct cn_refusal last; /**< `count` is of those that no line has yet */
	} kinds[CN_REFUSAL_KINDS + 1];  /**< the last counts those that have found no room */
	bool is_pending;                /**< a kind has a count */
	cn_ns added_at[CN_REFUSAL_LINES];
	struct cn_refusal_report report;
};

/**
 * @param address "HOST:PORT"
 * @param cause   a clause in printable ASCII
 * @param time_s  since 1970
 * @role owner
 */
void cn_refusals_note(
	struct cn_refusals *r, const char *address, const char *cause, uint64_t time_s);

/** Adds the lines that are due to `report`, as fast as daemons are sure to see them. @role owner */
void cn_refusals_tick(struct cn_refusals *r, cn_ns now);

#endif
