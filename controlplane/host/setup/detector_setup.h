/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Makes the failure detector's settings from a configuration. Called by dataplane_setup.c.
 */
#ifndef CN_DETECTOR_SETUP_H
#define CN_DETECTOR_SETUP_H

#include "controlplane/config/conf.h"
#include "dataplane/detector/detector.h"

struct cn_map;

/**
 * Sets what stays the same while the node runs, and draws its incarnation.
 *
 * @param keys      the configuration's keys
 * @param multicast whether the transport sends frames by multicast
 * @param ret       all zero with `failure_detection: classic`
 * @role control, at start
 */
void cn_detector_setup_start(const struct cn_conf *conf, struct cn_map *keys, bool multicast,
	struct cn_detector_conf *ret);

/**
 * Sets what a reload may change.
 *
 * @param dc from cn_detector_setup_start(); stays zero if it is
 * @role control
 */
void cn_detector_setup_update(const struct cn_conf *conf, struct cn_detector_conf *dc);

#endif
