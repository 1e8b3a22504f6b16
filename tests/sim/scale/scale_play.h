/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Plays the life of a large cluster, and counts what each phase costs its nodes. They run knet with
 * the daemon's default timers, on CPUs of finite speed (cpu.h).
 */
#ifndef CN_SCALE_PLAY_H
#define CN_SCALE_PLAY_H

#include "tests/sim/sim.h"

/** `totem.token`, as the file leaves it. */
#define CN_SCALE_TOKEN    CN_SEC(3)
#define CN_SCALE_INTERVAL (CN_SCALE_TOKEN / 10)
/** A phase that takes longer has failed. */
#define CN_SCALE_PATIENCE CN_SEC(20)

/** In the order in which they are played. */
enum cn_scale_phase {
	CN_SCALE_START,  /**< all nodes start in waves, within about three seconds */
	CN_SCALE_IDLE,   /**< three heartbeat intervals, about a second */
	CN_SCALE_KILL,   /**< a daemon dies, and its watcher reports that */
	CN_SCALE_SILENT, /**< a host falls silent */
	CN_SCALE_SPLIT,  /**< the others are cut into halves */
	CN_SCALE_MERGE,
	CN_SCALE_PHASES
};

struct cn_scale_conf {
	uint32_t n_nodes; /**< even, from 8 */
	uint64_t seed;
	uint32_t cpu_share; /**< so many nodes share the speed of one CPU */
	uint32_t loss_ppm;
	bool patient; /**< each daemon first stays alone, until knet's links would be up */
	bool transcript;
};

/** What a phase has cost, until every node had synchronised the right ring. */
struct cn_scale_cost {
	cn_ns time;     /**< CN_NEVER: that ring did not form, or that of an earlier phase */
	uint32_t rings; /**< the most that a node installed */
	/** Of a node. Bytes are those on an Ethernet, with aes256 and sha256. */
	struct cn_cpu_work mean, most;
};

/**
 * Plays all phases. Up to CN_SIM_NODES_MAX nodes, it also checks the usual predicates.
 *
 * @param ret [CN_SCALE_PHASES]
 * @param ret_check what those predicates say
 */
void cn_scale_play(
	const struct cn_scale_conf *conf, struct cn_scale_cost *ret, struct cn_check *ret_check);

#endif
