/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The lines of the status page about quorum, links, missing nodes and changes; called only by
 * report.c.
 */
#ifndef CN_REPORT_RING_H
#define CN_REPORT_RING_H

#include "controlplane/status/report.h"

/** Appends the lines. @return nothing. @role control */
void cn_report_ring_status(const struct cn_report *r, struct cn_status_text *t);

/** @return whether this node can send and receive on a link. @role control */
bool cn_report_link_up(const struct cn_report *r, unsigned link);

#endif
