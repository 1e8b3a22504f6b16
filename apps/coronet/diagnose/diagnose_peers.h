/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The rules of `coronet diagnose` for what the failure detector knows of each node. Without a
 * detector they find nothing.
 */
#ifndef CN_DIAGNOSE_PEERS_H
#define CN_DIAGNOSE_PEERS_H

#include "apps/coronet/diagnose/findings.h"

/** @return whether the packets of some node cannot be authenticated. @role any */
bool cn_diagnose_peers_any_wrong_key(const struct cn_status *s);

/** @return why a node is not in the ring, as sentences after a blank; or nothing. @role any */
struct cn_phrase cn_diagnose_peers_absence(const struct cn_status *s, uint32_t id);

/** Reports why the local node is left out of a better ring, or hears nobody. @role any */
void cn_diagnose_peers_excluded(const struct cn_status *s, struct cn_findings *f);

/** Reports nodes with other settings; those that differ alike share a line. @role any */
void cn_diagnose_peers_settings(const struct cn_status *s, struct cn_findings *f);

/** Reports nodes that were paused, and those that are kept out after a loss. @role any */
void cn_diagnose_peers_unsteady(const struct cn_status *s, struct cn_findings *f);

#endif
