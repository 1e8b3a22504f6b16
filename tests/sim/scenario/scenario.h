/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Scenarios: short runs that are played step by step, with nothing left to chance. The transcript
 * of each is in golden/, to be read, and compared by sim_scenario: a change in what nodes send, or
 * when, shows there.
 */
#ifndef CN_SCENARIO_H
#define CN_SCENARIO_H

#include "tests/sim/sim.h"

#include <stdbool.h>
#include <stdint.h>

/** One scenario. */
struct cn_scenario {
	const char *name;
	const char *text; /**< what it shows; the first line of its transcript */
	uint32_t n_nodes;
	bool packets;                               /**< its transcript shows every packet */
	void (*settings)(struct cn_sim_options *o); /**< other than cn_swarm_quiet()'s; or NULL */
	void (*play)(struct cn_sim *s);
};

/** Scenarios of rings that come and go (scenario_ring.c), of messages (scenario_message.c). */
extern const struct cn_scenario cn_scenario_ring[];
extern const uint32_t cn_scenario_ring_n;
extern const struct cn_scenario cn_scenario_message[];
extern const uint32_t cn_scenario_message_n;

/** @name Steps @{ */
/** Time passes. */
void cn_scenario_wait(struct cn_sim *s, cn_ns time);
/** A line of the transcript that says what is done. */
void cn_scenario_say(struct cn_sim *s, const char *text);
/** Starts all nodes at once; waits until they are one ring that is at rest. */
void cn_scenario_form(struct cn_sim *s);
/** Begins the transcript here: nothing before is shown. */
void cn_scenario_begin(struct cn_sim *s);
/** A client of node id joins group 1. @return its process id */
uint32_t cn_scenario_client(struct cn_sim *s, uint32_t id);
/** It sends len bytes. */
void cn_scenario_send(struct cn_sim *s, uint32_t id, uint32_t pid, uint32_t len, bool safe);
/** Parts the nodes, or ends that: sides[i] is the letter of node i + 1's side; NULL: all one. */
void cn_scenario_part(struct cn_sim *s, const char *sides);
/** @} */

#endif
