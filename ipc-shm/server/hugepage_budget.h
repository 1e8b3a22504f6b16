/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Decides which clients' queues get hugepages. A hugepage is resident from the start, and DPDK and
 * virtual machines draw on the same pool. So only queues that carry a group's messages get any,
 * in the order in which their clients attach, up to ipc.hugepage_budget.
 */
#ifndef CN_HUGEPAGE_BUDGET_H
#define CN_HUGEPAGE_BUDGET_H

#include "ipc-shm/server/report.h"
#include "ipc-shm/server/session.h"

struct cn_hugepage_budget {
	enum cn_hugepages_want want; /**< for queues within the limit */
	uint64_t limit;              /**< [bytes] */
	uint64_t used;               /**< [bytes] */
	bool logged_shortage;        /**< that the host has no hugepages left */
	bool logged_limit;           /**< that the limit was reached */
};

/** @return what the queues of a new session are to ask of memory. @role control */
enum cn_hugepages_want cn_hugepage_budget_want(
	const struct cn_hugepage_budget *b, const struct cn_session *s);

/**
 * Charges the hugepages of a session that has just been built. Logs the first client of a group
 * that the limit, and the first that the host, leaves with normal pages.
 *
 * @role control
 */
void cn_hugepage_budget_charge(
	struct cn_hugepage_budget *b, struct cn_session *s, struct cn_report *report);

/** Takes back what a session was charged, if anything. @role control */
void cn_hugepage_budget_refund(struct cn_hugepage_budget *b, const struct cn_session *s);

#endif
