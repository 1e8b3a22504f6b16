/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The ring that sim_hot plays on: in virtual time, on a network whose every hop takes as long, with
 * one client on each node.
 */
#ifndef CN_HOT_RUN_H
#define CN_HOT_RUN_H

#include "dataplane/totem/totem.h"
#include "tests/sim/sim.h"

/* The daemon's times and a card's hop, each times ten: then a node's own steps hardly count. */
#define HOP   CN_US(100)
#define HOT   (10 * CN_TOTEM_HOT_NS)
#define LEASE CN_MS(50)

#define MESSAGES 1000U
/** The mean time between two messages at low load. */
#define LOW_LOAD (100 * HOP)

/** How a ring differs from a hot one on unicast, whose clients send AGREED messages. */
struct hot_ring {
	uint32_t n_nodes;
	bool safe;
	bool multicast;
	bool embedded;
	bool sleeps;      /**< it is not hot */
	bool rotates;     /**< its token is never parked */
	bool no_hot_safe; /**< node 1 does not announce the short path of SAFE messages */
};

struct hot_run {
	struct cn_sim *sim;
	uint32_t pid[CN_SIM_NODES_MAX];
	bool safe;
};

/** What messages cost on average. */
struct hot_cost {
	double hops;          /**< from the submission to the last member's delivery */
	double datagrams;     /**< without the rounds, which go on anyway */
	double all_datagrams; /**< with them */
};

/** Plays that have violated a predicate. */
extern uint32_t hot_n_failed;

/** Forms the ring, and waits until its clients have joined. */
void hot_open(struct hot_run *r, const struct hot_ring *ring);

/** Checks the run, prints what it has violated, and frees it. */
void hot_finish(struct hot_run *r, const char *play);

void hot_expect_at_most(
	struct hot_run *r, const char *predicate, const char *unit, double got, double most);

/** The client of this node sends 64 bytes. */
void hot_submit(struct hot_run *r, uint32_t id);

/** The path from node a to node b loses everything for so long. */
void hot_lose(struct hot_run *r, uint32_t a, uint32_t b, cn_ns time);

/** @return the hops that the messages since record `from` took to their last member: mean or most
 */
double hot_hops_since(struct hot_run *r, uint32_t from, bool most);

/** @return the datagrams since record `from`, with or without those that only ask or acknowledge */
uint32_t hot_datagrams_since(const struct hot_run *r, uint32_t from, bool rounds);

/** The first n_senders nodes send MESSAGES messages at Poisson times. */
struct hot_cost hot_play_arrivals(struct hot_run *r, uint32_t n_senders, cn_ns mean_gap);

/* hot_safe.c */

/** Plays H8 to H12. */
void hot_safe_check(void);

/** Prints what SAFE messages cost, beside AGREED ones and beside the long path. */
void hot_safe_print_table(void);

#endif
