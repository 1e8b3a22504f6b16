/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the visits of the token reveal about the ring: the rotation time, a member that keeps
 * missing frames, who delayed a late token, and whether the network loses packets.
 */
#ifndef CN_TOKEN_STATS_H
#define CN_TOKEN_STATS_H

#include "dataplane/totem/totem.h"
#include "dataplane/totem/wire.h"

/** Records the arrival of an accepted token, before the visit changes it. @role owner of t */
void cn_token_stats_visit(struct cn_totem *t, const struct cn_token *tok, cn_ns now);

/** A round of the parked token counts as a visit, also as a late one. @role owner of t */
void cn_token_stats_parked(struct cn_totem *t, uint32_t holder, cn_ns now);

/** While the token is parked, a member has asked for frames that it misses. @role owner of t */
void cn_token_stats_missed(struct cn_totem *t, uint32_t node, cn_ns now);

#endif
