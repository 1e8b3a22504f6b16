/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Writes: an own one is kept until it is applied, and sent again in each epoch that lacks it. Those
 * that gather while a message is on its way share the next.
 */
#include "ipc-shm/replication/consensus/parts.h"

/** Writes are sent without waiting for a tick once they fill a message so far [bytes]. */
#define MESSAGE_LEN ((size_t)32 << 10)

/** However slow apply() is, a program beside clients may have so many writes open. */
#define PROGRAM_OPEN_MIN 128u

/** In the window, a write is as long as on the wire. */
static size_t size_at(const struct cn_durable_ring *ring, uint64_t *offset)
{
	const struct cn_durable_write *w = cn_durable_ring_at(ring, offset);

	return cn_durable_write_size(w->len);
}

static bool send_some(struct cn_durable *d)
{
	struct cn_durable_window *w = &d->window;
	struct cn_durable_msg m;
	uint64_t end;
	uint64_t n = 0;

	m.data = cn_durable_ring_at(&w->ring, &w->unsent);
	end = w->unsent;
	do {
		size_t size = size_at(&w->ring, &end);

		end += size;
		n++;
	} while (end - w->unsent < MESSAGE_LEN && cn_durable_ring_continues(&w->ring, end));
	m.len = (size_t)(end - w->unsent);
	m.writes = (struct cn_durable_writes){
		.epoch = w->epoch, .number = w->n_sent + 1, .time_ns = cn_durable_timestamp(d)};
	if (!cn_durable_send(d, CN_DURABLE_WRITES, &m)) {
		return false;
	}
	w->unsent = end;
	w->n_sent += n;
	w->n_ever_sent = CN_MAX(w->n_ever_sent, w->n_sent);
	return true;
}

void cn_durable_writes_tick(struct cn_durable *d)
{
	struct cn_durable_window *w = &d->window;

	if (!cn_durable_current(d) || cn_durable_awaits_twin(d)) {
		return;
	}
	/* The state has all that earlier epochs have left, so what is still open was lost. */
	if (w->epoch != d->election.epoch) {
		w->epoch = d->election.epoch;
		d->counters.resent += w->n_sent - w->n_done;
		w->unsent = w->ring.start;
		w->n_sent = w->n_done;
		w->n_delivered = w->n_sent;
	}
	while (w->n_sent < w->n_written && send_some(d)) {
	}
}

/** All writers' open writes must fit the cache, since only the cache has an entry at first. */
static bool has_room(const struct cn_durable *d, size_t cost)
{
	const struct cn_durable_window *w = &d->window;

	return w->cost == 0 ||
	       (w->cost + cost <= d->host.limits.window &&
		       2 * (w->cost + cost) * d->history.voters.n <= d->host.limits.cache);
}

/** @return whether a client has asked for the operation, and apply() gets it */
static bool is_call(const struct cn_service_op *op)
{
	return op->kind == CN_OP_REQUEST ||
	       (op->kind == CN_OP_END && op->cause == CORONET_SESSION_CLOSED);
}

/**
 * Clients' calls leave half of the window to the program, and a program beside clients a quarter to
 * them. So either has room, and so have the operations that keep a session alive.
 */
static bool has_share(const struct cn_durable *d, const struct cn_service_op *op, size_t cost)
{
	const struct cn_durable_window *w = &d->window;

	if (op != NULL) {
		return has_room(d, is_call(op) ? CN_MAX(cost, w->calls_cost) : cost);
	}
	if (cn_sessions_count(&d->service.sessions) == 0) {
		return has_room(d, cost);
	}
	return has_room(d, cost + w->cost / 3) &&
	       (w->n_written - w->n_ops) - (w->n_done - w->n_ops_done) <
		       CN_MAX(d->pace.allowance, PROGRAM_OPEN_MIN);
}

/** Puts a write into the window; with `op`, an operation and its data. */
static cs_error_t take(
	struct cn_durable *d, const struct cn_service_op *op, const void *data, size_t len)
{
	struct cn_durable_window *w = &d->window;
	const size_t op_len = op != NULL ? sizeof *op : 0;
	const size_t size = cn_durable_write_size(op_len + len);
	const size_t cost = cn_entry_size((uint32_t)(op_len + len));
	struct cn_durable_write *head;

	if (!cn_durable_alive(d)) {
		return d->error;
	}
	if (len > d->host.limits.batch - sizeof(struct cn_entry) - op_len) {
		return CS_ERR_TOO_BIG;
	}
	if (cn_durable_reason(d) != CORONET_REASON_NONE || !has_share(d, op, cost)) {
		return CS_ERR_TRY_AGAIN;
	}
	head = cn_durable_ring_push(&w->ring, size);
	if (head == NULL) {
		return CS_ERR_TRY_AGAIN;
	}
	memset((uint8_t *)head + size - 8, 0, 8); /* the padding */
	head->len = op_len + len;
	if (op != NULL) {
		head->len |= CN_DURABLE_WRITE_OP;
		memcpy(head + 1, op, sizeof *op);
		w->n_ops++;
		w->n_calls += is_call(op);
		w->calls_cost += is_call(op) ? cost : 0;
	}
	if (len != 0) {
		memcpy((uint8_t *)(head + 1) + op_len, data, len);
	}
	if (w->n_sent == w->n_written) {
		cn_meter_stamp_write(d);
	}
	w->cost += cost;
	w->n_written++;
	return CS_OK;
}

cs_error_t cn_durable_write(
	struct cn_durable *d, const void *data, size_t len, uint64_t *ret_number)
{
	struct cn_durable_window *w = &d->window;
	const cs_error_t err = take(d, NULL, data, len);

	if (err != CS_OK) {
		return err;
	}
	if (ret_number != NULL) {
		*ret_number = w->n_written - w->n_ops;
	}
	if (w->ring.end - w->unsent >= MESSAGE_LEN ||
		(!d->ticking && w->n_delivered == w->n_sent)) {
		cn_durable_writes_tick(d);
	}
	return CS_OK;
}

cs_error_t cn_durable_write_op(
	struct cn_durable *d, const struct cn_service_op *op, const void *data, size_t len)
{
	cn_assert(cn_sessions_begun(&d->service.sessions));
	if (cn_service_op_needs_identities(op, len) &&
		!cn_sessions_has_identities(&d->service.sessions)) {
		return CS_ERR_NOT_SUPPORTED;
	}
	return take(d, op, data, len);
}

void cn_durable_finish_write(struct cn_durable *d, cs_error_t result)
{
	struct cn_durable_window *w = &d->window;
	const struct cn_durable_write *head = cn_durable_ring_at(&w->ring, &w->ring.start);

	w->cost -= cn_entry_size((uint32_t)head->len);
	w->ring.start += cn_durable_write_size(head->len);
	w->n_done++;
	if (w->n_sent < w->n_done) {
		w->n_sent = w->n_delivered = w->n_done;
		w->unsent = w->ring.start;
	}
	if (head->len & CN_DURABLE_WRITE_OP) {
		w->n_ops_done++;
		if (is_call((const void *)(head + 1))) {
			cn_assert(w->n_calls != 0);
			w->n_calls--;
			w->calls_cost -= cn_entry_size((uint32_t)head->len);
		}
	} else if (d->config.done != NULL && cn_durable_alive(d)) {
		d->config.done(d->config.context, w->n_done - w->n_ops_done, result);
	}
}

void cn_durable_on_writes(
	struct cn_durable *d, struct coronet_member sender, const struct cn_durable_msg *m)
{
	struct cn_entry e = {.time_ns = m->writes.time_ns,
		.writer = m->header.incarnation,
		.number = m->writes.number,
		.node = sender.node,
		.pid = sender.pid};

	if (!cn_durable_epoch_is(d, m->writes.epoch)) {
		return;
	}
	for (size_t at = 0; at < m->len; e.number++) {
		struct cn_durable_write w;

		memcpy(&w, m->data + at, sizeof w);
		e.kind = (w.len & CN_DURABLE_WRITE_OP) ? CN_ENTRY_SERVICE : CN_ENTRY_WRITE;
		e.len = (uint32_t)w.len;
		cn_durable_number(d, &e, m->data + at + sizeof w);
		at += cn_durable_write_size(w.len);
	}
	if (e.writer == d->host.incarnation) {
		d->window.n_delivered = e.number - 1;
	}
}
