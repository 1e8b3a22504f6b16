/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The check of `coronet doctor` for frames that are shorter than the network allows.
 */
#ifndef CN_DOCTOR_FRAMES_H
#define CN_DOCTOR_FRAMES_H

#include "controlplane/config/conf.h"

#include <stdio.h>

/** The least MTUs over all links [bytes]. */
struct cn_doctor_mtus {
	uint32_t paths;   /**< smallest path MTU; 0: a path's MTU is not known */
	uint32_t ports;   /**< dpdk.port.mtu; UINT32_MAX without DPDK */
	uint32_t headers; /**< length of the longest IP and UDP headers */
	uint32_t frames;  /**< the MTU for which frames are made */
	bool has_room;    /**< every path carries longer frames than `frames` allows */
	bool lacks_jumbo; /**< some path takes no jumbo frames */
};

/** Derives the last three members from the first three. @role any */
void cn_doctor_frames_judge(const struct cn_conf *c, struct cn_doctor_mtus *m);

/** @return what this host's routes and ports take. @role any */
struct cn_doctor_mtus cn_doctor_frames_mtus(const struct cn_conf *c);

/**
 * Prints the settings for longer frames, if every path takes them as far as this host can tell.
 * That is advice, unless a setting for them is written and has no effect.
 *
 * @return number of lines that say FIX
 * @role any
 */
CN_MUST_CHECK uint32_t cn_doctor_frames(const struct cn_conf *c, FILE *out);

#endif
