/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Passes on what the transport has found out by itself: nodes that are gone, and links that have
 * changed.
 */
#ifndef CN_CORE_FINDINGS_H
#define CN_CORE_FINDINGS_H

struct cn_core;

/** Asks the transport, and tells the failure detector or the control plane. @role data */
void cn_findings_report(struct cn_core *c);

#endif
