/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Whole rings on the fabric of fabric.h: each node of bed.h gets the daemon's poll core and
 * membership, a source of numbered messages, and a log of what it delivers.
 */
#ifndef RDMA_RING_BED_H
#define RDMA_RING_BED_H

#include "controlplane/host/effects.h"
#include "dataplane/core/core.h"
#include "tests/unit/rdma/bed.h"

#define RING_NODES 3U
#define RING_LOG   16384U

/** One delivered message. */
struct ring_entry {
	uint32_t node;
	uint32_t number;
};

struct ring_node {
	struct cn_pool *control_pool;
	void *control_mem;
	struct cn_channel *channel;
	struct cn_core *core;
	struct cn_effects_host *effects;
	struct cn_recorder *recorder;
	struct cn_stats_page *page;
	uint64_t persist;   /**< ring sequence number to be stored; 0: none */
	uint32_t n_rings;   /**< regular configurations so far */
	uint32_t n_members; /**< of the last regular configuration */
	uint32_t n_synced;  /**< of them, those whose synchronisation message was delivered */
	bool sync_waits;    /**< ours is still to be sent */
	uint32_t n_waiting; /**< messages to be sent; the test adds to it */
	uint32_t n_marked;  /**< of those */
	uint32_t next_number;
	struct cn_out out;
	uint8_t body[900];
	uint32_t n_log;
	uint32_t ring_at; /**< where the last regular configuration begins in the log */
	struct ring_entry log[RING_LOG];
};

extern struct ring_node ring[RING_NODES];
/** The CN_FEATURE_* bits that the next rings agree on. */
extern uint32_t ring_features;

/** Starts all nodes with bed_conf, and waits for their ring. */
void ring_open(enum cn_rdma_data data);
/** Ends them; nothing may be left open. */
void ring_close(void);
/** One step of every thread of every node, then `span` of time. */
void ring_turn(cn_ns span);
/** Turns until the first n nodes have a synchronised ring of n; fails the test if none forms. */
void ring_wait_members(uint32_t n);
/** Turns until all messages are sent and delivered. */
void ring_drain(void);
/** @return a counter of the statistics page, summed over all nodes */
uint64_t ring_counter(const char *name);

#endif
