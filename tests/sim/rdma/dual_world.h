/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The world of sim_rdma_dual: a ring of three whole nodes (ring_bed.h) on two fake fabrics, under
 * ordered messages and direct datagrams. It checks Y1, Y2, Y5 and Y6 as time passes.
 */
#ifndef CN_DUAL_WORLD_H
#define CN_DUAL_WORLD_H

#include "tests/sim/check/check.h"
#include "tests/sim/rng.h"
#include "tests/unit/rdma/ring_bed.h"

/** A tenth of the default token timeout. */
#define CN_DUAL_WORLD_FAILOVER CN_MS(300)

struct cn_dual_world {
	struct cn_rng rng;
	struct cn_check check;
	bool verbose;
	bool jumbo;        /**< all ports have an MTU of 4096 */
	cn_ns longest;     /**< that a message has taken */
	uint32_t n_gcm[2]; /**< messages with AES-GCM, by link */
};

extern struct cn_dual_world cn_dual_world;

/** Reports a violation. */
#define CN_DUAL_WORLD_FAIL(id, ...) \
	cn_check_fail(&cn_dual_world.check, id, CN_TRACE_NONE, __VA_ARGS__)

/** @return a random number below n */
uint32_t cn_dual_world_below(uint32_t n);
/** Chooses the devices, the settings and the load. No node runs yet. */
void cn_dual_world_init(uint64_t seed, bool verbose);
/** Starts the nodes, and waits for their ring. */
void cn_dual_world_start(void);
/** Lets time pass under load, or until a violation. */
void cn_dual_world_run(cn_ns time);
/** Lets time pass without new load. It counts towards no message's delay. */
void cn_dual_world_idle(cn_ns time);
/** Has each node send enough at once to fill its frames. */
void cn_dual_world_send_long(void);
/** Ends the pause between two batches of messages. */
void cn_dual_world_send_now(void);
/** Closes the nodes, and checks that nothing is left of them. */
void cn_dual_world_fini(void);

#endif
