/* SPDX-License-Identifier: BSD-3-Clause */
/* The callbacks of simulated replicas, each with the checks that can be made in it. */
#include "tests/sim/replica/replica_model.h"

#include "rings/base/hash.h"

#include <string.h>

/** Entries of a chunk: few, so that a transfer lasts long enough to be hit by faults. */
#define CHUNK_IDS 12u
/** Calls of the snapshot's and the restore's callbacks that fail, while there are faults [ppm]. */
#define FAILURE_PPM 2000u

#define VIOLATE(m, id, ...) cn_check_fail(&(m)->sim->check, id, CN_TRACE_NONE, __VA_ARGS__)

static uint32_t common_prefix(const struct cn_model_state *a, const struct cn_model_state *b)
{
	uint32_t n = 0;

	while (n < a->n && n < b->n && a->ids[n] == b->ids[n]) {
		n++;
	}
	return n;
}

static bool fails(struct cn_model *m)
{
	return m->sim->opt.faults != 0 && m->sim->now < m->sim->opt.heal_at &&
	       cn_rng_chance(&m->rng, FAILURE_PPM);
}

/** Once a majority has crashed, only what a running replica holds must survive. */
static void forgive_loss(struct cn_model *m)
{
	uint32_t held = 0;

	if (m->n_crashes <= (m->n_apps - 1) / 2) {
		return;
	}
	for (uint32_t i = 0; i < m->n_apps; i++) {
		if (m->apps[i].pid != 0 && m->apps[i].complete) {
			held = CN_MAX(held, common_prefix(&m->apps[i].state, &m->acked));
		}
	}
	m->marks[CN_MODEL_ALL_HOLDERS_DIED] += held < m->acked.n;
	m->acked.n = held > CN_MODEL_INITIAL ? held : 0;
}

static void apply(void *context, const struct coronet_write *w)
{
	struct cn_model_app *a = context;
	struct cn_model *m = a->model;
	bool live = a->event->data == w->data;
	uint32_t id;

	memcpy(&id, w->data, sizeof id);
	for (uint32_t i = 0; i < a->state.n; i++) {
		if (a->state.ids[i] == id) {
			VIOLATE(m, "R1", "process %u applies write %u twice", a->pid, id);
			return;
		}
	}
	a->state.ids[a->state.n++] = id;
	if (!a->complete || a->state.n != CN_MODEL_INITIAL + w->index) {
		VIOLATE(m, "R1", "process %u applies index %lu to a state of %u entries", a->pid,
			(unsigned long)w->index, a->state.n - 1);
	}
	a->own_end[w->number] = a->state.n;
	m->marks[CN_MODEL_REPLAYED] += !live;
	if (live && a->event->confirmed) {
		uint64_t hash = cn_hash(CN_HASH_INIT, a->state.ids, a->state.n * sizeof id);

		if (m->confirmed_as[id] != 0 && m->confirmed_as[id] != hash) {
			VIOLATE(m, "R1", "process %u has another state at write %u", a->pid, id);
		}
		m->confirmed_as[id] = hash;
	}
}

static void done(void *context, uint64_t number, cs_error_t result)
{
	struct cn_model_app *a = context;
	struct cn_model *m = a->model;
	uint32_t end = a->own_end[number];

	if (number != ++a->n_done || number > a->n_written || (result == CS_OK && end == 0)) {
		VIOLATE(m, "R1", "process %u: outcome of write %lu is out of place", a->pid,
			(unsigned long)number);
	}
	m->marks[result == CS_OK ? CN_MODEL_ACKED : CN_MODEL_UNKNOWN]++;
	if (result != CS_OK) {
		return;
	}
	if (common_prefix(&a->state, &m->acked) < CN_MIN(end, m->acked.n)) {
		VIOLATE(m, "R2",
			"process %u acknowledges in a history that parts at entry %u of %u", a->pid,
			common_prefix(&a->state, &m->acked), m->acked.n);
	} else if (end > m->acked.n) {
		m->acked = a->state;
		m->acked.n = end;
	}
}

static bool snapshot_begin(void *context)
{
	struct cn_model_app *a = context;

	cn_assert(!a->has_snapshot && a->complete);
	a->has_snapshot = !fails(a->model);
	a->snapshot_n = a->state.n;
	a->snapshot_at = 0;
	return a->has_snapshot;
}

static long snapshot_read(void *context, void *buf)
{
	struct cn_model_app *a = context;
	uint32_t n = CN_MIN(CHUNK_IDS, a->snapshot_n - a->snapshot_at);

	cn_assert(a->has_snapshot);
	memcpy(buf, a->state.ids + a->snapshot_at, n * sizeof(uint32_t));
	a->snapshot_at += n;
	return fails(a->model) ? -1 : (long)(n * sizeof(uint32_t));
}

static void snapshot_end(void *context)
{
	struct cn_model_app *a = context;

	cn_assert(a->has_snapshot);
	a->has_snapshot = false;
}

static bool donor_runs(const struct cn_model *m, uint32_t pid)
{
	for (uint32_t i = 0; i < m->n_apps; i++) {
		if (m->apps[i].pid == pid) {
			return true;
		}
	}
	return false;
}

static void restore_begin(void *context)
{
	struct cn_model_app *a = context;
	struct cn_model *m = a->model;

	cn_assert(!a->has_snapshot);
	if (a->event == NULL || a->event->own) {
		VIOLATE(m, "R5", "process %u drops its state before a snapshot arrives", a->pid);
		return;
	}
	m->marks[CN_MODEL_TAKEOVER] += !a->complete;
	m->marks[CN_MODEL_REPLACED] += a->complete && a->state.n > CN_MODEL_INITIAL;
	for (uint32_t i = 0; i < m->n_apps; i++) {
		const struct cn_model_app *other = &m->apps[i];

		m->marks[CN_MODEL_SEVERAL] += other != a && other->pid != 0 && !other->complete;
	}
	a->complete = false;
	a->state.n = 0;
	if (!donor_runs(m, a->event->sender.pid)) {
		forgive_loss(m);
	}
}

static bool restore_chunk(void *context, const void *data, size_t len)
{
	struct cn_model_app *a = context;

	cn_assert(!a->complete && a->state.n * sizeof(uint32_t) + len <= sizeof a->state.ids);
	memcpy(a->state.ids + a->state.n, data, len);
	a->state.n += (uint32_t)(len / sizeof(uint32_t));
	return !fails(a->model);
}

static void restore_end(void *context)
{
	struct cn_model_app *a = context;

	a->complete = true;
	a->model->marks[CN_MODEL_LOADED]++;
}

void cn_model_start(struct cn_model_app *a, uint32_t pid, struct coronet_replica_config *config)
{
	*a = (struct cn_model_app){.model = a->model, .pid = pid, .complete = true};
	while (a->state.n < CN_MODEL_INITIAL) {
		a->state.ids[a->state.n++] = CN_MODEL_WRITES_MAX + pid;
	}
	config->context = a;
	config->apply = apply;
	config->done = done;
	config->snapshot_begin = snapshot_begin;
	config->snapshot_read = snapshot_read;
	config->snapshot_end = snapshot_end;
	config->restore_begin = restore_begin;
	config->restore_chunk = restore_chunk;
	config->restore_end = restore_end;
}

void cn_model_crash(struct cn_model_app *a)
{
	a->pid = 0;
	a->model->n_crashes++;
	forgive_loss(a->model);
}

void cn_model_detach(struct cn_model_app *a)
{
	a->model->marks[CN_MODEL_DETACHED]++;
	a->model->n_crashes++;
	forgive_loss(a->model);
}

void cn_model_all_ready(struct cn_model *m)
{
	for (uint32_t i = 0; i < m->n_apps; i++) {
		if (m->apps[i].state.n < m->acked.n ||
			common_prefix(&m->apps[i].state, &m->acked) != m->acked.n) {
			return;
		}
	}
	m->n_crashes = 0;
}

void cn_model_check_end(struct cn_model *m)
{
	for (uint32_t i = 0; i < m->n_apps; i++) {
		const struct cn_model_app *a = &m->apps[i];

		if (common_prefix(&a->state, &m->acked) != m->acked.n) {
			VIOLATE(m, "R2", "process %u ends with %u of %u acknowledged entries",
				a->pid, common_prefix(&a->state, &m->acked), m->acked.n);
		}
		if (a->state.n != m->apps[0].state.n ||
			common_prefix(&a->state, &m->apps[0].state) != a->state.n) {
			VIOLATE(m, "R3", "processes %u and %u end with different states", a->pid,
				m->apps[0].pid);
		}
		if (a->n_done != a->n_written || a->has_snapshot) {
			VIOLATE(m, "R3", "process %u ends with open writes or a snapshot", a->pid);
		}
	}
	m->marks[CN_MODEL_CONVERGED]++;
}
