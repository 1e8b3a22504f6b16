/* SPDX-License-Identifier: BSD-3-Clause */
/* Finding the oldest marker in the submit queues; see barrier_marker.h. */
#include "ipc-shm/server/barrier_marker.h"

#include "ipc-shm/proto/request.h"
#include "ipc-shm/server/desk_state.h"

#include <string.h>

/** The records of one queue that a search reads at a time, so that full queues cannot keep the poll
 * thread from the ring. */
#define SEARCH_MAX 1024u
/** The parked clients whose queues are read. More would slow every sender, so a system call checks
 * their doorbells instead. */
#define PARKED_MAX 8u

static bool is_marker(uint16_t type, uint32_t len)
{
	return type == CN_REQ_CPG_BARRIER && len == sizeof(struct cn_req_cpg_barrier);
}

/** @return true if the search has stopped short of the queue's end, at a marker or for a pause */
static bool may_have_marker(const struct cn_client *c)
{
	return c->markers.cursor < c->markers.end.upto && !c->deaf && !c->submit.bad;
}

/** Looks for the first marker that has an unsent request before it. A corrupt queue ends the
 * search, and the scan reports it. */
static void search(struct cn_client *c)
{
	struct cn_marker_search *s = &c->markers;
	struct cn_req_cpg_barrier body = {0};

	s->has_found = false;
	s->cursor = CN_MAX(s->cursor, c->send);
	for (uint32_t n = 0; n < SEARCH_MAX && may_have_marker(c); n++) {
		struct cn_spsc_var_rec rec;
		uint64_t next = s->cursor;

		if (cn_spsc_var_next(&c->submit, &next, &rec) != 1) {
			break;
		}
		if (is_marker(rec.type, rec.len) && s->cursor > c->send) {
			memcpy(&body, rec.data, sizeof body);
			s->has_found = true;
			break;
		}
		s->cursor = next;
	}
	if (s->cursor >= s->next_lowest.upto) {
		s->lowest = s->next_lowest.ticket;
		s->next_lowest = s->end;
	}
	s->ticket = CN_MAX(s->lowest, CN_MIN(body.ticket, c->desk->markers.ticket));
	s->time_ns = body.time_ns;
}

void cn_barrier_marker_update(struct cn_client *c)
{
	struct cn_markers *m = &c->desk->markers;

	if (!c->markers.has_found || c->markers.cursor <= c->send) {
		search(c);
	}
	m->is_searching |= may_have_marker(c) && !c->markers.has_found;
	if (may_have_marker(c) && cn_barrier_delays_others(c->desk, c)) {
		cn_marker_heap_update(&m->heap, c);
	} else {
		cn_marker_heap_remove(&m->heap, c);
	}
}

void cn_barrier_marker_separate(struct cn_desk *d)
{
	struct cn_markers *m = &d->markers;

	if (!cn_list_empty(&m->left_out)) {
		cn_desk_take_all_rung(d);
	}
	CN_LIST_FOREACH (struct cn_client, c, &m->registered, marking) {
		const uint64_t end = CN_MIN(cn_intake_end(c), c->stop);

		/* A ticket is used up only if a marker may hold it, so that calls still merge. */
		if (end != c->markers.end.upto) {
			d->tickets = CN_MAX(d->tickets, m->ticket);
		}
		c->markers.end = (struct cn_barrier){.upto = end, .ticket = m->ticket};
	}
	if (m->ticket != d->tickets + 2) {
		m->ticket = d->tickets + 2;
		/* Sequentially consistent: a marker behind an end that is read later sees it. */
		__atomic_store_n(&d->conf.page->marker_ticket, m->ticket, __ATOMIC_SEQ_CST);
	}
}

void cn_barrier_marker_collect(struct cn_desk *d)
{
	uint32_t n_parked = 0;

	cn_barrier_marker_separate(d);
	d->markers.is_searching = false;
	CN_LIST_FOREACH_SAFE (struct cn_client, c, &d->markers.registered, marking) {
		cn_barrier_marker_update(c);
		if (c->idle_idx != CN_DESK_AWAKE && c->idle_set == &d->idle.parked &&
			!may_have_marker(c) && ++n_parked > PARKED_MAX) {
			c->markers.is_left_out = true;
			cn_list_del(&c->marking);
			cn_list_add_tail(&d->markers.left_out, &c->marking);
		}
	}
}

void cn_barrier_marker_wake(struct cn_client *c)
{
	if (c->markers.is_left_out) {
		c->markers.is_left_out = false;
		cn_list_del(&c->marking);
		cn_list_add_tail(&c->desk->markers.registered, &c->marking);
	}
}

uint64_t cn_barrier_marker_oldest(struct cn_desk *d)
{
	const struct cn_marker_heap *heap = &d->markers.heap;

	/* The loop updates a client at most once: after that it is valid, or out of the heap. */
	while (heap->n != 0) {
		struct cn_client *c = heap->of[1];

		if (c->markers.cursor > c->send && cn_barrier_delays_others(d, c)) {
			return c->markers.ticket;
		}
		cn_barrier_marker_update(c);
	}
	return CN_BARRIER_NONE;
}

static void register_client(struct cn_client *c)
{
	if (cn_list_empty(&c->marking)) {
		cn_list_add_tail(&c->desk->markers.registered, &c->marking);
	}
}

/** The library has put markers into the process's other handles, which need not be registered. The
 * walk is repeated only after a client has connected, or each message would cost one. */
static void register_process(const struct cn_client *c)
{
	const struct cn_desk *d = c->desk;

	if (c->markers.n_opened == d->stats->opened) {
		return;
	}
	CN_LIST_FOREACH (struct cn_client, other, &d->all, all) {
		if (other->pid == c->pid && other->service == CN_SERVICE_CPG) {
			other->markers.n_opened = d->stats->opened;
			register_client(other);
		}
	}
}

enum cn_take cn_barrier_marker_request(struct cn_client *c, const struct cn_request *req)
{
	if (is_marker(req->type, req->len) && (req->flags & CN_REQ_CPG_AFTER_PROCESS) != 0) {
		register_process(c);
	}
	if (req->type == CN_REQ_CPG_BARRIER) {
		return is_marker(req->type, req->len) ? CN_TAKE_DONE : CN_TAKE_BAD;
	}
	if (req->type == CN_REQ_CPG_LOCAL_GET && (req->flags & CN_REQ_CPG_WILL_MARK) != 0) {
		register_client(c);
	}
	if (cn_barrier_marker_is_used(&c->desk->markers)) {
		cn_barrier_prepare_call(c);
		cn_barrier_marker_separate(c->desk);
	}
	return c->ops->request(c->svc, c, req);
}
