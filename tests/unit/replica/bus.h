/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Three replicas on a perfect ordered stream that a test steps by hand. Their state is a number,
 * which a snapshot repeats in each of its chunks. Node 9 is a member that is no replica.
 */
#ifndef CN_BUS_H
#define CN_BUS_H

#include "ipc-shm/replication/memory/replica.h"

#define CN_BUS_NODES   3u
#define CN_BUS_CHUNKS  20u
#define CN_BUS_WINDOW  64u
#define CN_BUS_BACKLOG 512u
#define CN_BUS_TIMEOUT CN_SEC(10)
/** The bit of a node in a set. */
#define CN_BUS_BIT(node) (1u << (node))
#define CN_BUS_ALL       (CN_BUS_BIT(1) | CN_BUS_BIT(2) | CN_BUS_BIT(3))
#define CN_BUS_STRANGER  9u

struct cn_bus_node {
	struct cn_replica replica;
	uint32_t id;
	uint32_t view; /**< set of nodes; 0: it does not run */
	bool stuck;    /**< it sends nothing */
	uint64_t state, snapshot;
	uint32_t n_read, n_snapshots_open, n_restores, n_ok, n_unknown;
	uint64_t backlog[CN_BUS_BACKLOG / 8];
	size_t staging_cap; /**< how much of `staging` is to be had [bytes] */
	uint64_t staging[4 * CN_BUS_CHUNKS];
	uint64_t chunk[CORONET_CHUNK_MAX / 8];
};

/** By node id. */
extern struct cn_bus_node cn_bus[CN_BUS_NODES + 1];

/** No replica runs, and nothing is under way. */
void cn_bus_reset(void);
/** Starts a replica, whose state is its node id. It is in no view yet. */
void cn_bus_start(uint32_t node, bool bootstrap);
/** Starts a replica that brings a state with so many writes. */
void cn_bus_start_at(uint32_t node, uint64_t index);
/** These nodes install a view without a change of the ring. */
void cn_bus_view_in_ring(uint32_t nodes);
/** These nodes install a view in a new ring. */
void cn_bus_view(uint32_t nodes, bool quorate);
/** Lets time pass. */
void cn_bus_sleep(cn_ns time);
/** Delivers up to n messages. */
void cn_bus_run(uint32_t n);
/** Delivers a message at once to these nodes, as if `sender` had sent it. */
void cn_bus_inject(uint32_t nodes, uint32_t sender, bool control, const void *data, size_t len);
/** The same for a control message. */
void cn_bus_forge(uint32_t nodes, uint32_t sender, const struct cn_replica_msg *m);
/** A replica writes. @return as cn_replica_write() */
cs_error_t cn_bus_write(uint32_t node, uint64_t value);
/** @return a replica's status */
struct coronet_replica_status cn_bus_status(uint32_t node);

#endif
