/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Corosync's defaults for a two-node ring, for tests that read no configuration file.
 */
#ifndef CN_RING_DEFAULTS_H
#define CN_RING_DEFAULTS_H

#include "controlplane/membership/membership.h"
#include "dataplane/totem/totem.h"

/** `me` is 0 and must be set. */
static inline void cn_totem_conf_default(struct cn_totem_conf *conf)
{
	*conf = (struct cn_totem_conf){
		.size = sizeof *conf,
		.token_ns = CN_MS(3000),
		.warn_ns = CN_MS(2250),
		.retransmit_ns = CN_MS(714),
		.hold_ns = CN_MS(561),
		.merge_ns = CN_MS(200),
		.lease_ns = CN_MS(5),
		.hot_ns = CN_TOTEM_HOT_NS,
		.window_size = 50,
		.max_messages = 17,
		.miss_count = 5,
		.seqno_unchanged = 30,
		.fail_recv = 2500,
		.hole_rotations = 50,
		.mcast_max = 1427,
	};
}

/** `totem.me` is 0 and must be set. */
static inline void cn_memb_conf_default(struct cn_memb_conf *conf)
{
	*conf = (struct cn_memb_conf){
		.size = sizeof *conf,
		.join_ns = CN_MS(50),
		.consensus_ns = CN_MS(3600),
		.window_frames = 4096,
	};
	cn_totem_conf_default(&conf->totem);
}

#endif
