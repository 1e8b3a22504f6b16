/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The numbers by which short headers (dataplane/sync/short_headers.h) name a process and its
 * group. They are not negotiated: every member derives them from the ordered stream.
 *
 * At the last barrier, where all members have equal tables, processes are numbered from 1 by group
 * name, node and process id. From then on a leave frees its number, and a join takes the one that
 * was freed last, or else the next unused one. A process's messages lie between its join and its
 * leave in the order, so their number is always valid. A process that finds no number left, or
 * whose join is not delivered yet, sends long headers.
 *
 * A node sends short headers until the transitional configuration, and reads them until the regular
 * one. Everything here is role data.
 */
#ifndef CN_CPG_SHORT_H
#define CN_CPG_SHORT_H

#include "dataplane/cpg/cpg_groups.h"
#include "dataplane/sync/short_headers.h"

/** Highest number, so the most processes of a ring that have one. 0 means none. */
#define CN_CPG_SHORT_NUMBERS 65535u

struct cn_cpg;
struct cn_cpg_client;

/** The numbers of one ring; all zeros at first. Treat as private. */
struct cn_cpg_short {
	bool active;      /**< numbers are given out and read */
	uint32_t highest; /**< that has been given out in this ring */
	uint32_t n_free;
	struct cn_cpg_proc *procs[CN_CPG_SHORT_NUMBERS + 1]; /**< by number; NULL: nobody's */
	uint16_t free[CN_CPG_SHORT_NUMBERS];                 /**< [n_free] in order of leaving */
};

/** What the daemon calls. */
extern const struct cn_engine_short_headers cn_cpg_short_ops;

/**
 * A join is delivered: numbers its process, unless that has a number.
 *
 * @param p in its group, or about to enter it
 * @param c the local client that has joined as p; NULL: none
 * @role data
 */
void cn_cpg_short_joined(struct cn_cpg *e, struct cn_cpg_proc *p, struct cn_cpg_client *c);

/** A leave is delivered: frees its number. Call it before the process is removed. @role data */
void cn_cpg_short_left(struct cn_cpg *e, struct cn_cpg_proc *p);

/**
 * The transitional configuration: local clients send long headers again. A message that is offered
 * to the ordering core gets one too; if it is half sent, the core will restart it.
 *
 * @role data
 */
void cn_cpg_short_stop_sending(struct cn_cpg *e);

/** @return the process of that node which a header names; NULL: it has none such. @role data */
const struct cn_cpg_proc *cn_cpg_short_sender(
	const struct cn_cpg_short *t, const struct cn_short_msg *m, uint32_t node);

/** The regular configuration: forgets all numbers. @role data */
void cn_cpg_short_forget(struct cn_cpg *e);

#endif
