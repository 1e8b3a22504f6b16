/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The knet part of the apply step: what Corosync's knet offers and this one does not, and values
 * that cannot work. Called by conf_apply.c.
 */
#ifndef CN_CONF_KNET_H
#define CN_CONF_KNET_H

#include "controlplane/config/apply/conf_job.h"

/**
 * Refuses SCTP and two links on one socket, warns of a nozzle device, and brings knet_mtu and
 * knet_pong_count into their ranges. Does nothing unless packets travel in knet's format.
 *
 * @param j run; links and nodes are complete
 * @return nothing
 * @role any
 */
void cn_conf_knet_check(struct cn_conf_job *j);

#endif
