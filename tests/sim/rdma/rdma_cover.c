/* SPDX-License-Identifier: BSD-3-Clause */
/* The marks of sim_rdma; see rdma_cover.h. The linker leads each use of the table through here. */
#include "tests/sim/rdma/rdma_cover.h"

#include "tests/sim/rdma/rdma_world.h"

#include <stdio.h>

#define STATES_MAX 16U
#define MARKS_MAX  160U
/** In place of a state: any that the row does not name. */
#define OTHER STATES_MAX

static const char *const states[][STATES_MAX] = {
	[CN_RDMA_STAGE] = {"NEW", "RESOLVING", "ROUTING", "ROUTED", "REQUESTED", "FILLING",
		"FILLED_REQUESTED", "ACCEPTED", "ESTABLISHED", "BULK", "ENDED", "DRAINING",
		"DRAINED", "CLOSED", "RELEASED"},
	[CN_RDMA_NEED] = {"FOR_NOBODY", "FOR_US", "FOR_PEER"},
	[CN_RDMA_LIFE] = {"UNKNOWN", "KNOWN", "PROVEN", "UP", "USED", "STOPPING", "STOPPED",
		"CLOSING", "GONE"},
	[CN_RDMA_HANDSHAKE] = {
		"NONE", "ASKED", "OFFERED", "MADE", "STARTING", "AWAITED", "STARTED", "OPEN"}};
_Static_assert(CN_RDMA_STAGE_N == 15 && CN_RDMA_BULK_NEED_N == 3 && CN_RDMA_LIFE_N == 9 &&
		       CN_RDMA_BULK_STATE_N == 8,
	"a name for each state");

static char text[MARKS_MAX][64];
static const char *names[MARKS_MAX];
static uint32_t mark_of[CN_RDMA_EVENT_N][STATES_MAX + 1];
static uint64_t *counts;

static bool is_named(const struct cn_rdma_states_row *row, uint32_t state)
{
	uint32_t set = row->stays | row->ignored;

	for (uint32_t i = 0; i < CN_RDMA_MOVES; i++) {
		set |= row->move[i].from;
	}
	return (set >> state & 1) != 0;
}

static bool has_others(const struct cn_rdma_states_row *row)
{
	uint32_t state = 0;

	while (is_named(row, state)) {
		state++;
	}
	return row->cause == CN_RDMA_BY_OUTSIDE && states[row->variable][state] != NULL;
}

/** These need two notes to cross, and occur in about one run of a hundred. */
static bool is_rare(enum cn_rdma_event event, uint32_t state)
{
	return (event == CN_RDMA_STAGE_START_BULK && state == CN_RDMA_ENDED) ||
	       (event == CN_RDMA_STAGE_USED && state == CN_RDMA_ENDED) ||
	       (event == CN_RDMA_NEED_OURS && state == CN_RDMA_BULK_FOR_US) ||
	       (event == CN_RDMA_LIFE_KNOWN && state == CN_RDMA_STOPPING) ||
	       (event == CN_RDMA_HANDSHAKE_LOST && state == CN_RDMA_BULK_AWAITED);
}

static void add_marks(struct cn_seeds_program *program, bool rare)
{
	for (enum cn_rdma_event event = 0; event < CN_RDMA_EVENT_N; event++) {
		const struct cn_rdma_states_row *row = cn_rdma_states_row(event);

		for (uint32_t state = 0; state <= OTHER; state++) {
			uint32_t n = program->n_marks;

			if (is_rare(event, state) != rare ||
				!(state == OTHER ? has_others(row) : is_named(row, state))) {
				continue;
			}
			cn_assert(n < MARKS_MAX);
			(void)snprintf(text[n], sizeof text[n], "%s in %s", row->name,
				state == OTHER ? "another state" : states[row->variable][state]);
			names[n] = text[n];
			mark_of[event][state] = program->n_marks++;
			program->n_rare += rare;
		}
	}
}

void cn_rdma_cover_init(struct cn_seeds_program *program)
{
	program->marks = names;
	add_marks(program, false);
	add_marks(program, true);
}

void cn_rdma_cover_count(uint64_t *marks)
{
	counts = marks;
}

static uint32_t state_of(const struct cn_rdma_link *l, enum cn_rdma_variable variable)
{
	const uint32_t all[] = {[CN_RDMA_STAGE] = l->stage,
		[CN_RDMA_NEED] = l->attempts.need,
		[CN_RDMA_LIFE] = l->life,
		[CN_RDMA_HANDSHAKE] = l->bulk.state};

	return all[variable];
}

static uint32_t owner_of(const struct cn_rdma_link *l)
{
	uint32_t host = 0;

	while (bed[host].t == NULL || bed[host].t->cm.link[l->sq.serial % CN_RDMA_LINKS] != l) {
		host++;
		cn_assert(host < cn_rdma_world.n_hosts); /* or the link has been freed */
	}
	return host + 1;
}

static bool observe(struct cn_rdma_link *l, enum cn_rdma_event event,
	bool (*apply)(struct cn_rdma_link *l, enum cn_rdma_event event))
{
	const struct cn_rdma_states_row *row = cn_rdma_states_row(event);
	uint32_t node = owner_of(l);
	uint32_t from = state_of(l, row->variable);
	bool handled = apply(l, event);

	counts[mark_of[event][is_named(row, from) ? from : OTHER]]++;
	if (event != CN_RDMA_NEED_MET || from != CN_RDMA_BULK_FOR_NOBODY) {
		cn_rdma_world_say("node %u, link %u to node %u: %s: %s -> %s", node, l->sq.serial,
			l->node, row->name, states[row->variable][from],
			handled ? states[row->variable][state_of(l, row->variable)] : "ignored");
	}
	return handled;
}

// NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names
bool __real_cn_rdma_states_manage(struct cn_rdma_link *l, enum cn_rdma_event event);
bool __wrap_cn_rdma_states_manage(struct cn_rdma_link *l, enum cn_rdma_event event);
bool __real_cn_rdma_states_poll(struct cn_rdma_link *l, enum cn_rdma_event event);
bool __wrap_cn_rdma_states_poll(struct cn_rdma_link *l, enum cn_rdma_event event);

bool __wrap_cn_rdma_states_manage(struct cn_rdma_link *l, enum cn_rdma_event event)
{
	return observe(l, event, __real_cn_rdma_states_manage);
}

bool __wrap_cn_rdma_states_poll(struct cn_rdma_link *l, enum cn_rdma_event event)
{
	return observe(l, event, __real_cn_rdma_states_poll);
}
// NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp)
