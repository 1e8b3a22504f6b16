/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The steps that scenarios are made of.
 */
#include "tests/sim/scenario/scenario.h"

#include "tests/sim/cluster/faults.h"
#include "tests/sim/cluster/load.h"
#include "tests/sim/cluster/node.h"
#include "tests/sim/cluster/observe.h"

/** Group of all clients. */
#define GROUP 1u

void cn_scenario_wait(struct cn_sim *s, cn_ns time)
{
	cn_sim_until(s, s->now + time);
}

void cn_scenario_say(struct cn_sim *s, const char *text)
{
	cn_trace_note(&s->trace, CN_TRACE_NONE, "%s", text);
}

void cn_scenario_form(struct cn_sim *s)
{
	for (uint32_t i = 0; i < s->opt.n_nodes; i++) {
		cn_node_start_at(s->node[i], 0);
	}
	cn_scenario_wait(s, CN_MS(200));
}

void cn_scenario_begin(struct cn_sim *s)
{
	s->shown_from = s->trace.rec.n;
}

uint32_t cn_scenario_client(struct cn_sim *s, uint32_t id)
{
	struct cn_node *n = s->node[id - 1];
	uint32_t pid;

	cn_observe_enter(n);
	pid = cn_load_join(n->load, GROUP);
	cn_observe_leave(n);
	return pid;
}

void cn_scenario_send(struct cn_sim *s, uint32_t id, uint32_t pid, uint32_t len, bool safe)
{
	struct cn_node *n = s->node[id - 1];

	cn_trace_note(&s->trace, n->proc, "client %u is given %u bytes to send%s", pid, len,
		safe ? ", SAFE" : "");
	cn_observe_enter(n);
	cn_load_send(n->load, pid, len, safe);
	cn_observe_leave(n);
}

void cn_scenario_part(struct cn_sim *s, const char *sides)
{
	uint8_t side[CN_SIM_NODES_MAX] = {0};

	if (sides == NULL) {
		cn_faults_merge(s->faults);
		return;
	}
	for (uint32_t i = 0; i < s->opt.n_nodes; i++) {
		side[i] = (uint8_t)(sides[i] - 'a');
	}
	cn_faults_part(s->faults, side);
}
