/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A simulated node's CPU, which both its planes share. Turns and datagrams take time on it, so a
 * node that is sent too much falls behind, and its receive buffer overflows.
 */
#ifndef CN_SIM_CPU_H
#define CN_SIM_CPU_H

#include "rings/base/bits.h"
#include "rings/base/time.h"

/** What work costs. All zero: the CPU is infinitely fast. */
struct cn_cpu_speed {
	cn_ns step_ns;     /**< a turn of either plane */
	cn_ns datagram_ns; /**< sending or receiving one */
	cn_ns kilobyte_ns; /**< and for its length */
};

/** What a node has done. */
struct cn_cpu_work {
	uint64_t steps;
	uint64_t datagrams, bytes; /**< sent to other nodes */
};

struct cn_cpu {
	cn_ns busy_until;
	struct cn_cpu_work work;
};

/** Queues work on the CPU. @return the time from now until it is done */
static inline cn_ns cn_cpu_spend(struct cn_cpu *cpu, cn_ns cost, cn_ns now)
{
	cpu->busy_until = CN_MAX(cpu->busy_until, now) + cost;
	return cpu->busy_until - now;
}

/** @return what it costs to send or receive a datagram of len bytes. */
static inline cn_ns cn_cpu_datagram(const struct cn_cpu_speed *speed, uint32_t len)
{
	return speed->datagram_ns + speed->kilobyte_ns * len / 1000;
}

#endif
