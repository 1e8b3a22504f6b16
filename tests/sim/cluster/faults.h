/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Faults of nodes and links, at random times: partitions, crashes, pauses. What happens to single
 * frames is the network's (net.c).
 */
#ifndef CN_FAULTS_H
#define CN_FAULTS_H

#include <stdbool.h>
#include <stdint.h>

struct cn_faults;
struct cn_sim;

struct cn_faults *cn_faults_open(struct cn_sim *sim);
void cn_faults_close(struct cn_faults *f);

/** From now on faults happen; they end when the options say so. */
void cn_faults_begin(struct cn_faults *f);

/** Parts the nodes: side[i] is the side of node i. An existing partition ends first. */
void cn_faults_part(struct cn_faults *f, const uint8_t *side);
/** Ends the partition. */
void cn_faults_merge(struct cn_faults *f);

#endif
