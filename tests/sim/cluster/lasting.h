/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Runs with one lasting fault: a ring forms on a sound network, the fault begins, and stays to the
 * end. They show what the failure detector makes of it, and how soon; see cn_check_failover().
 */
#ifndef CN_LASTING_H
#define CN_LASTING_H

#include "rings/base/time.h"

#include <stdint.h>

struct cn_check_failover;
struct cn_sim;
struct cn_sim_options;

/** What happens to node a, or between a and b. */
enum cn_lasting_kind {
	CN_LASTING_NONE,    /**< not such a run */
	CN_LASTING_FREEZES, /**< harmless: nodes are frozen for a third of the timeout, by turns */
	CN_LASTING_ALL_FROZEN, /**< harmless: all at once, for nearly the timeout */
	CN_LASTING_KILL,       /**< its daemon dies, and its watcher says so */
	CN_LASTING_RESTART,    /**< and starts again; a copy of the notice comes late */
	CN_LASTING_SILENCE,    /**< its host is cut off; or a firewall rejects all, which looks the
				  same */
	CN_LASTING_FIREWALL,   /**< it receives nothing */
	CN_LASTING_MUTE,       /**< nobody receives from it */
	CN_LASTING_ONE_WAY,    /**< b receives nothing from a */
	CN_LASTING_PATH,       /**< nor a from b */
	CN_LASTING_PATHS,      /**< many paths, at random; at most 9 nodes */
	CN_LASTING_MULTICAST,  /**< it receives no multicast */
	CN_LASTING_OLD_FILE,   /**< it restarts with a node list that lacks b */
	CN_LASTING_FLAPS,      /**< it is cut off and connected again, over and over */
	CN_LASTING_N
};

struct cn_lasting {
	enum cn_lasting_kind kind;
	cn_ns at;      /**< when it begins; the ring has to be there by half of that */
	uint32_t a, b; /**< indices of different nodes */
};

/**
 * Makes the options of such a run, with the timeouts that follow from totem.token by default.
 *
 * @param silence totem.token
 * @param hop     time of one hop
 */
void cn_lasting_options(uint32_t n_nodes, cn_ns silence, cn_ns hop, struct cn_lasting fault,
	struct cn_sim_options *ret);

/** Draws such a run. */
void cn_lasting_draw(uint64_t seed, uint32_t n_nodes, struct cn_sim_options *ret);

/** Schedules the fault. */
void cn_lasting_begin(struct cn_sim *s);

/** What has to follow from it. */
void cn_lasting_goal(const struct cn_sim *s, struct cn_check_failover *ret);

#endif
