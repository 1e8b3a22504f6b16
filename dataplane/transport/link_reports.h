/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Passes reports of links from the poll thread to the control thread. It is a triple buffer: each
 * thread owns one report, and swaps it for the spare one.
 */
#ifndef CN_LINK_REPORTS_H
#define CN_LINK_REPORTS_H

#include "dataplane/transport/links.h"

/** Set in `spare` while that report is newer than the reader's. */
#define CN_LINK_REPORTS_UNREAD 4U

struct cn_link_reports {
	uint32_t writing; /**< index of the poll thread's buffer */
	uint32_t reading; /**< index of the control thread's buffer */
	uint32_t spare;   /**< atomic */
	struct cn_links_report buffer[3];
};

/** Prepares zeroed memory. @role control */
static inline void cn_link_reports_init(struct cn_link_reports *r)
{
	r->reading = 1;
	r->spare = 2;
}

/** Hands buffer[writing] over. @role owner */
static inline void cn_link_reports_publish(struct cn_link_reports *r)
{
	uint32_t written = r->writing | CN_LINK_REPORTS_UNREAD;

	/* Pairs with the exchange in cn_link_reports_newest(), in both directions. */
	r->writing =
		__atomic_exchange_n(&r->spare, written, __ATOMIC_ACQ_REL) % CN_LINK_REPORTS_UNREAD;
}

/** @return the newest report, valid until the next call. @role control */
static inline const struct cn_links_report *cn_link_reports_newest(struct cn_link_reports *r)
{
	/* Relaxed: only this thread clears the bit. */
	if ((__atomic_load_n(&r->spare, __ATOMIC_RELAXED) & CN_LINK_REPORTS_UNREAD) != 0) {
		/* Pairs with the exchange in cn_link_reports_publish(), in both directions. */
		r->reading = __atomic_exchange_n(&r->spare, r->reading, __ATOMIC_ACQ_REL) %
			     CN_LINK_REPORTS_UNREAD;
	}
	return &r->buffer[r->reading];
}

#endif
