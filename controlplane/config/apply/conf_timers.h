/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Derives the timeouts that the file leaves out from those that it gives. Part of the apply step.
 */
#ifndef CN_CONF_TIMERS_H
#define CN_CONF_TIMERS_H

#include "controlplane/config/apply/conf_job.h"

/** Largest totem.window_size that is used. */
#define CN_CONF_WINDOW_MAX 4096u

/**
 * Completes and checks the times and windows of the totem section and of the links.
 *
 * @param j       run; the written values are in place, 0 stands for not written
 * @param n_nodes nodes that have an address on the first link
 * @return nothing; errors are appended
 * @role any
 * @source corosync.conf(5), totem; Corosync exec/totemconfig.c totem_volatile_config_validate()
 */
void cn_conf_timers_apply(struct cn_conf_job *j, size_t n_nodes);

#endif
