/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What votequorum is configured to do, read from the keys of the configuration, and which
 * combinations it refuses. The engine reads it at its start and after each change.
 */
#ifndef CN_VQ_CONF_H
#define CN_VQ_CONF_H

#include "controlplane/engines/map.h"
#include "controlplane/engines/votequorum/vote.h"

/** The configuration. */
struct cn_vq_conf {
	struct cn_vote_conf vote;
	bool device;           /**< one is configured */
	bool device_works;     /**< in `running`: it is registered; in `ret`: so two_node is off */
	uint32_t timeout;      /**< of the device [ms] */
	uint32_t sync_timeout; /**< of the device while a view is synchronised [ms] */
	uint32_t window;       /**< of last_man_standing [ms] */
	const char *warning;   /**< what was switched off, and why; or NULL */
	const char *refused_key; /**< the key that a refusal is about */
	bool wait_is_set;        /**< wait_for_all does not follow two_node */
	bool tie_is_set;         /**< auto_tie_breaker is 1 in the file, in effect or not */
	enum cn_vote_tie tie;    /**< as configured; vote.tie: as these votes allow */
};

/**
 * Reads the configuration.
 *
 * @param keys    the keys
 * @param running NULL at the start; later what was read before. Its wait_for_all,
 *                last_man_standing, auto_tie_breaker, allow_downscale and expected_votes_tracking
 *                stay in effect, and two_node does not replace its device if that works
 * @param ret     written; not running
 * @return NULL; or one sentence that says why it is refused; ret is filled in either case
 * @role control
 */
CN_MUST_CHECK const char *cn_vq_conf_read(
	struct cn_map *keys, const struct cn_vq_conf *running, struct cn_vq_conf *ret);

/** @return whether the nodelist has a node with this id. @role control */
bool cn_vq_conf_lists(struct cn_map *keys, uint32_t id);

#endif
