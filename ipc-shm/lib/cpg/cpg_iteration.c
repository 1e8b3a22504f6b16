/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * libcpg: iterations over groups and processes. The daemon keeps the snapshot; entries come in
 * batches.
 */
#include "ipc-shm/lib/cpg/cpg_handle.h"

#include "ipc-shm/client/fork.h"

#include <stdlib.h>
#include <string.h>

/** Where an iteration stands, for all processes that hold it (ipc-shm/client/fork.h). */
struct position {
	struct cn_lock lock; /**< guards what follows */
	bool finalized;
	bool fetching; /**< found set: a process died meanwhile, and a batch may be lost */
	uint32_t next; /**< entry of the batch */
	struct cn_rep_cpg_iter_next batch;
};

/** What is behind an iteration handle. */
struct iteration {
	struct cn_list node; /**< in its cpg handle's list; guarded by CN_FORK_LISTS */
	cpg_handle_t cpg;
	cpg_iteration_handle_t handle;
	uint64_t id; /**< the daemon's name for the snapshot */
	struct position *pos;
};

_Static_assert(sizeof(struct cpg_iteration_description_t) == sizeof(struct cn_ipc_cpg_entry),
	"same layout");
_Static_assert((int)CPG_ITERATION_NAME_ONLY == (int)CN_IPC_CPG_NAME_ONLY &&
		       (int)CPG_ITERATION_ONE_GROUP == (int)CN_IPC_CPG_ONE_GROUP &&
		       (int)CPG_ITERATION_ALL == (int)CN_IPC_CPG_ALL,
	"same numbers");

static void destroy(void *obj)
{
	struct iteration *it = obj;

	if (it != NULL) {
		cn_fork_unmap(it->pos, sizeof *it->pos);
		free(it);
	}
}

static struct cn_handle_table iterations = CN_HANDLE_TABLE(destroy);

/* Asks the daemon for a snapshot. */
static cs_error_t begin(struct cn_cpg *h, cpg_iteration_type_t type, const struct cpg_name *group,
	struct iteration *it)
{
	struct cn_ask_cpg_iter_init ask = {.kind = (uint32_t)type};
	struct cn_rep_cpg_iter_init rep = {0};
	struct cn_reply_buf buf = {.data = &rep, .cap = sizeof rep};
	cs_error_t err;

	it->pos = cn_fork_map(sizeof *it->pos);
	if (it->pos == NULL) {
		return CS_ERR_NO_MEMORY;
	}
	cn_lock_init_shared(&it->pos->lock);
	if (group != NULL) {
		cn_cpg_name_set(&ask.group, group);
	}
	err = cn_cpg_ask(h, CN_ASK_CPG_ITER_INIT, &ask, sizeof ask, &buf);
	it->id = rep.id;
	return err;
}

CN_PUBLIC cs_error_t cpg_iteration_initialize(cpg_handle_t handle,
	cpg_iteration_type_t iteration_type, const struct cpg_name *group,
	cpg_iteration_handle_t *cpg_iteration_handle)
{
	struct iteration *it = NULL;
	struct cn_cpg *h CN_LIFE_HELD = cn_handle_get(&cn_cpg_handles, handle);
	cs_error_t err;

	if (cpg_iteration_handle == NULL || iteration_type < CPG_ITERATION_NAME_ONLY ||
		iteration_type > CPG_ITERATION_ALL ||
		(iteration_type == CPG_ITERATION_ONE_GROUP) != (group != NULL)) {
		return CS_ERR_INVALID_PARAM;
	}
	if (group != NULL && group->length > CPG_MAX_NAME_LENGTH) {
		return CS_ERR_NAME_TOO_LONG;
	}
	if (h == NULL) {
		return CS_ERR_BAD_HANDLE;
	}
	it = calloc(1, sizeof *it);
	err = it == NULL ? CS_ERR_NO_MEMORY : begin(h, iteration_type, group, it);
	if (err == CS_OK) {
		it->cpg = handle;
		cn_fork_lock(CN_FORK_LISTS);
		if (cn_handle_add(&iterations, it, &it->handle) != 0) {
			err = CS_ERR_NO_MEMORY;
		} else {
			cn_list_add_tail(&h->iterations, &it->node);
			*cpg_iteration_handle = it->handle;
		}
		cn_fork_unlock(CN_FORK_LISTS);
	}
	if (err != CS_OK) {
		destroy(it);
	}
	return err;
}

/* The next entry; the iteration's lock is held. */
static cs_error_t take(
	struct cn_cpg *h, struct iteration *it, struct cpg_iteration_description_t *ret)
{
	struct position *p = it->pos;

	if (p->finalized || p->fetching) {
		return p->finalized ? CS_ERR_BAD_HANDLE : CS_ERR_LIBRARY;
	}
	if (p->next == p->batch.n) {
		struct cn_ask_cpg_iter ask = {.id = it->id};
		struct cn_reply_buf buf = {.data = &p->batch, .cap = sizeof p->batch};
		cs_error_t err;

		p->fetching = true;
		cn_lock_order();
		p->next = 0;
		p->batch.n = 0;
		err = cn_conn_ask(h->life.conn, CN_ASK_CPG_ITER_NEXT, &ask, sizeof ask, &buf);
		p->batch.n = err == CS_OK ? CN_MIN(p->batch.n, CN_ASK_CPG_ENTRIES_MAX) : 0;
		cn_lock_order();
		p->fetching = false;
		if (err != CS_OK) {
			return err;
		}
	}
	if (p->next == p->batch.n) {
		return CS_ERR_NO_SECTIONS;
	}
	memcpy(ret, &p->batch.entries[p->next++], sizeof *ret);
	return CS_OK;
}

CN_PUBLIC cs_error_t cpg_iteration_next(
	cpg_iteration_handle_t handle, struct cpg_iteration_description_t *description)
{
	struct iteration *it;
	struct cn_cpg *h;
	cs_error_t err = CS_ERR_BAD_HANDLE;

	if (description == NULL) {
		return CS_ERR_INVALID_PARAM;
	}
	it = cn_handle_get(&iterations, handle);
	if (it == NULL) {
		return CS_ERR_BAD_HANDLE;
	}
	h = cn_handle_get(&cn_cpg_handles, it->cpg);
	if (h != NULL) {
		int before = cn_lock_take(&it->pos->lock);

		err = take(h, it, description);
		cn_lock_drop(&it->pos->lock, before);
		cn_handle_put(&cn_cpg_handles, h->life.handle);
	}
	cn_handle_put(&iterations, handle);
	return err;
}

CN_PUBLIC cs_error_t cpg_iteration_finalize(cpg_iteration_handle_t handle)
{
	struct iteration *it = cn_handle_get(&iterations, handle);
	struct cn_ask_cpg_iter ask;
	cs_error_t err = CS_ERR_BAD_HANDLE;
	struct cn_cpg *h;

	if (it == NULL) {
		return CS_ERR_BAD_HANDLE;
	}
	h = cn_handle_get(&cn_cpg_handles, it->cpg);
	if (h != NULL) {
		cn_fork_lock(CN_FORK_LISTS);
		if (cn_handle_remove(&iterations, handle) == 0) {
			cn_list_del(&it->node);
			err = CS_OK;
		}
		cn_fork_unlock(CN_FORK_LISTS);
		if (err == CS_OK) {
			int before = cn_lock_take(&it->pos->lock);

			it->pos->finalized = true;
			cn_lock_drop(&it->pos->lock, before);
			ask.id = it->id;
			err = cn_conn_ask(
				h->life.conn, CN_ASK_CPG_ITER_FINALIZE, &ask, sizeof ask, NULL);
		}
		cn_handle_put(&cn_cpg_handles, h->life.handle);
	}
	cn_handle_put(&iterations, handle);
	return err;
}

void cn_cpg_iterations_free(struct cn_cpg *h)
{
	cn_fork_lock(CN_FORK_LISTS);
	CN_LIST_FOREACH_SAFE (struct iteration, it, &h->iterations, node) {
		cn_list_del(&it->node);
		if (cn_handle_remove(&iterations, it->handle) != 0) {
			continue; /* it is being finalized; whoever does that has it */
		}
	}
	cn_fork_unlock(CN_FORK_LISTS);
}
