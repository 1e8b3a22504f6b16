/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The rules of `coronet diagnose` for this node's interfaces and for the links of knet and RDMA.
 */
#ifndef CN_DIAGNOSE_LINKS_H
#define CN_DIAGNOSE_LINKS_H

#include "apps/coronet/diagnose/findings.h"

/** Reports this node's links that are down, lossy, narrow or without multicast. @role any */
void cn_diagnose_links(const struct cn_status *s, struct cn_findings *f);

/** @return the number of the only link; CN_STATUS_LINKS: there are several. @role any */
uint32_t cn_diagnose_links_only(const struct cn_status *s);

/** @return whether one of knet's links is lossy. @role any */
bool cn_diagnose_links_any_lossy(const struct cn_status *s);

#endif
