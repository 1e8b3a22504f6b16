/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The check of `coronet doctor` for frames that are shorter than the network allows.
 */
#ifndef CN_DOCTOR_FRAMES_H
#define CN_DOCTOR_FRAMES_H

#include "controlplane/config/conf.h"

#include <stdio.h>

/**
 * Prints the settings for longer frames, if every path takes them as far as this host can tell.
 * That is advice, unless a setting for them is written and has no effect.
 *
 * @return number of lines that say FIX
 * @role any
 */
CN_MUST_CHECK uint32_t cn_doctor_frames(const struct cn_conf *c, FILE *out);

#endif
