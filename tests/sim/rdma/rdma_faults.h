/* SPDX-License-Identifier: BSD-3-Clause */
/* The first part of a run of sim_rdma: nodes start and send, while faults strike at any moment. */
#ifndef CN_RDMA_FAULTS_H
#define CN_RDMA_FAULTS_H

/** Plays the faults, and then ends them. A node may stay closed, or out of another's list. */
void cn_rdma_faults_play(void);

#endif
