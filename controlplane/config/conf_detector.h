/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The failure detector's settings as plain values; for conf.h. conf_timers.c derives the times.
 */
#ifndef CN_CONF_DETECTOR_H
#define CN_CONF_DETECTOR_H

#include "controlplane/config/conf_digest.h"
#include "controlplane/config/schema/conf_words.h"

#include <stdint.h>

/** With CN_CONF_CLASSIC all times are 0. */
struct cn_conf_detector {
	enum cn_conf_detection mode;
	enum cn_conf_patience patience; /**< as the file says */
	uint32_t token_ms; /**< totem.token, with the coefficient's part only if that is written */
	uint32_t short_patience_ms;       /**< token_ms, plus totem.consensus if that is written */
	uint32_t patience_ms;             /**< for which a silent member is kept; at least that */
	uint32_t interval_us;             /**< between two heartbeats */
	uint32_t loss_min_ms;             /**< Totem itself waits at least so long for the token */
	uint16_t digest[CN_CONF_GROUP_N]; /**< of the settings that all nodes should share */
};

#endif
