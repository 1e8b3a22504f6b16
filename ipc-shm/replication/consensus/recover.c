/* SPDX-License-Identifier: BSD-3-Clause */
/* The steps of a recovery; see recover.h. */
#include "ipc-shm/replication/consensus/recover.h"

#include "ipc-shm/replication/consensus/core.h"

static void add_step(struct cn_durable_recovery *r, const struct cn_store_request *step)
{
	cn_assert(r->n_steps < CN_ARRAY_LEN(r->steps));
	r->steps[r->n_steps++] = *step;
}

/** Appends the first entry of an epoch, and the set of one. Their time rests on no clock. */
static void append_own_epoch(struct cn_durable_recovery *r, const struct cn_log_point *last,
	const struct cn_store_state *state)
{
	r->batch.epoch = (struct cn_entry){.epoch = state->promise,
		.index = last->index + 1,
		.time_ns = last->time_ns,
		.kind = CN_ENTRY_EPOCH};
	r->batch.change = r->batch.epoch;
	r->batch.change.index++;
	r->batch.change.kind = CN_ENTRY_VOTERS;
	r->batch.change.len = sizeof r->batch.voters;
	r->batch.voters = (struct cn_voters){.index = r->batch.change.index,
		.n = 1,
		.flags = CN_VOTERS_RECOVERED,
		.ids = {state->replica}};
	cn_entry_seal(&r->batch.epoch, last->chain);
	cn_entry_seal(&r->batch.change, r->batch.epoch.chain);
	add_step(r, &(struct cn_store_request){
			    .op = CN_STORE_APPEND, .data = &r->batch, .len = sizeof r->batch});
}

/** The program must have all writes before the log. A group's first snapshot is no write. */
static void store_note(struct cn_durable_recovery *r, struct cn_snapshot_info info)
{
	info.protocol[CN_SNAPSHOT_LAST_WRITE] = info.point.epoch != 0 ? info.point.index : 0;
	add_step(r, &(struct cn_store_request){.op = CN_STORE_SNAPSHOT_BEGIN, .snapshot = info});
	add_step(r, &(struct cn_store_request){.op = CN_STORE_SNAPSHOT_COMMIT});
}

void cn_durable_plan_recovery(
	const struct cn_store_found *found, uint32_t random, struct cn_durable_recovery *ret)
{
	/* Further entries would hide that the program's state is ahead of the log. */
	const bool repeated = (found->voters.flags & CN_VOTERS_RECOVERED) &&
			      found->voters.index == found->last.index &&
			      found->voters.ids[0] == found->state.replica;
	struct cn_store_request store = {.op = CN_STORE_STATE, .state = found->state};

	cn_assert(found->last.index != 0 && found->state.replica != 0);
	ret->n_steps = 0;
	cn_group_id_derive(store.state.group, random);
	store.state.promise++;
	store.state.committed = 0;
	store.state.mark = CN_MARK_DAMAGE;
	add_step(ret, &store);
	if (found->salvaged) {
		store_note(ret, found->snapshot);
	}
	if (!repeated) {
		append_own_epoch(ret, &found->last, &store.state);
	}
	store.state.mark = CN_MARK_NONE;
	add_step(ret, &store);
}
