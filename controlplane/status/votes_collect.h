/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The votes in the status, from the keys of the quorum provider.
 * Called by status_collect.c.
 */
#ifndef CN_VOTES_COLLECT_H
#define CN_VOTES_COLLECT_H

#include "controlplane/config/conf.h"
#include "controlplane/engines/map.h"
#include "controlplane/status/status.h"

/** Fills the votes and the device. @param s has its members, `silent` and quorum @role control */
void cn_votes_collect(struct cn_map *keys, const struct cn_conf *conf, struct cn_status *s);

#endif
