/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Logs rings and changes of membership's state. Called by the control loop.
 */
#ifndef CN_MEMBERSHIP_LOG_H
#define CN_MEMBERSHIP_LOG_H

#include "controlplane/membership/membership.h"
#include "controlplane/status/status.h"
#include "dataplane/totem/ring.h"

/** Logs a ring that is about to be installed: who came, who went. @role control */
void cn_membership_log_ring(const struct cn_install *in);

/** Logs the members that have left without saying so, if there are any. @role control */
void cn_membership_log_failed(const struct cn_status_ids *failed);

/**
 * Logs a change of membership's state: why a ring ended in the daemon's log, everything else for
 * debugging.
 *
 * @role control
 */
void cn_membership_log_state(const struct cn_memb_trace *t);

/** Logs a summary of the status in one line. @role control */
void cn_membership_log_status(const struct cn_status *s);

#endif
