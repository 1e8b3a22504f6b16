/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Whose message is sent next; see desk.h. Reports of slow clients come first, then the control
 * plane's port, then the clients in turn, by bytes. What was offered stays first until it has been
 * sent: parts of it may be in frames. Only short messages of other clients pass it. No message
 * passes a barrier (barrier.h).
 */
#include "ipc-shm/proto/request.h"
#include "ipc-shm/server/desk_state.h"
#include "ipc-shm/server/intake.h"
#include "ipc-shm/server/port.h"
#include "rings/base/assert.h"

/** Records that are passed over in one search for a message to send. */
#define PASS_MAX 1024u
/** Bytes that a client sends before the next has its turn, and the most that it may owe. */
#define QUANTUM  (64 * 1024)
#define DEBT_MAX (16 * QUANTUM)
/** A client with at most so many bytes to send passes one that has more. The others take turns. */
#define SPARSE_MAX (16u * 1024u)
/** What reports that are not built yet count for in the backlog [bytes]: one frame. */
#define REPORT_BYTES 256u

static const struct cn_out *offer(struct cn_desk *d, struct cn_client *c, uint32_t *budget);

/* Who is gone says farewell ahead of all others: they may have something to send for ever. */
static void finish_leaving(struct cn_desk *d)
{
	while (d->out == NULL && !cn_list_empty(&d->leaving)) {
		struct cn_client *c = CN_CONTAINER_OF(d->leaving.next, struct cn_client, leaving);

		cn_list_del(&c->leaving);
		cn_desk_finish(d, c);
	}
}

/** Offers the next report that the service has a message for. */
static void offer_report(struct cn_desk *d)
{
	while (d->out == NULL && !cn_list_empty(&d->reports)) {
		struct cn_client *c = CN_CONTAINER_OF(d->reports.next, struct cn_client, report);

		cn_list_del(&c->report);
		d->out = d->conf.backpressure->report(c->svc, c, c->lag);
		d->cur_report = d->out != NULL;
	}
}

static uint64_t oldest_barrier(struct cn_desk *d)
{
	const bool has_none = cn_list_empty(&d->ordered) && d->markers.heap.n == 0;

	return CN_LIKELY(has_none) ? CN_BARRIER_NONE : cn_barrier_oldest(d);
}

/** Sets a client's limit. @return true if its next message may go before the oldest barrier */
static bool may_send(struct cn_client *c, uint64_t oldest)
{
	c->limit = oldest == CN_BARRIER_NONE ? c->scan : cn_barrier_limit(c, oldest);
	return c->send < c->limit;
}

/** Offers the next message of the clients. marked: only of those that have marked ones left. */
static CN_NOINLINE const struct cn_out *offer_in_turn(struct cn_desk *d, bool marked)
{
	uint32_t budget = PASS_MAX;
	uint64_t oldest = oldest_barrier(d);
	struct cn_list *at = d->ready.next;

	while (d->out == NULL && budget != 0 && at != &d->ready) {
		struct cn_client *c = CN_CONTAINER_OF(at, struct cn_client, ready);
		struct cn_list *before = at->prev;

		if ((marked && c->send >= c->mark) || !may_send(c, oldest)) {
			at = at->next;
		} else if (c->credit <= 0) { /* ends: each round adds, and debts are bounded */
			c->credit += QUANTUM;
			cn_list_del(&c->ready);
			cn_list_add_tail(&d->ready, &c->ready);
			at = before->next;
		} else if ((d->out = offer(d, c, &budget)) != NULL) {
			d->cur_marked = marked && c->send < c->mark;
			/* Clients that a barrier delays go last, or each offer would pass them all.
			 */
			if (oldest != CN_BARRIER_NONE && !cn_list_empty(&c->ready)) {
				cn_list_rotate(&d->ready, &c->ready);
			}
		} else { /* its barrier may be gone, and earlier clients be free to send */
			oldest = oldest_barrier(d);
			at = d->ready.next;
		}
	}
	return d->out;
}

/** Offers what goes ahead of the clients' messages, or else one of those. */
static CN_NOINLINE const struct cn_out *offer_urgent(struct cn_desk *d)
{
	offer_report(d);
	finish_leaving(d);
	if (d->out == NULL && d->conf.port != NULL) {
		d->out = cn_port_next(d->conf.port);
		d->cur = NULL;
	}
	return offer_in_turn(d, false);
}

const struct cn_out *cn_desk_next(void *desk)
{
	struct cn_desk *d = desk;

	if (d->out != NULL) {
		return d->out;
	}
	if (!cn_list_empty(&d->reports) || !cn_list_empty(&d->leaving) || cn_desk_port_waits(d)) {
		return offer_urgent(d);
	}
	return cn_list_empty(&d->ready) ? NULL : offer_in_turn(d, false);
}

void cn_desk_mark(void *desk)
{
	struct cn_desk *d = desk;

	d->cur_marked = cn_desk_next(d) != NULL;
	if (d->conf.port != NULL) {
		cn_port_mark(d->conf.port);
	}
	CN_LIST_FOREACH (struct cn_client, c, &d->ready, ready) {
		c->mark = c->scan;
	}
}

const struct cn_out *cn_desk_next_marked(void *desk)
{
	struct cn_desk *d = desk;

	if (d->out == NULL && d->conf.port != NULL) {
		d->out = cn_port_next_marked(d->conf.port);
		d->cur_marked = d->out != NULL;
	}
	return offer_in_turn(d, true) != NULL && d->cur_marked ? d->out : NULL;
}

static struct cn_request request_of(const struct cn_spsc_var_rec *r)
{
	return (struct cn_request){
		.type = r->type, .flags = r->flags, .len = r->len, .body = r->data};
}

/* Passes over the record that was first. */
static inline void pass(struct cn_desk *d, struct cn_client *c, const struct cn_spsc_var_rec *rec)
{
	uint64_t before = cn_intake_backlog(c);

	cn_intake_pass(c, rec);
	d->to_send -= before - cn_intake_backlog(c);
	if (cn_intake_backlog(c) == 0) {
		cn_list_del(&c->ready);
	}
	if (cn_list_empty(&c->dirty)) {
		cn_list_add_tail(&d->dirty, &c->dirty); /* its room is given back */
	}
}

/* Finds the record that a client sends next. Takes it out of the ready list if it has none. */
static CN_ALWAYS_INLINE bool first_record(
	struct cn_desk *d, struct cn_client *c, uint32_t *budget, struct cn_spsc_var_rec *ret)
{
	uint64_t before = cn_intake_backlog(c);
	int got = cn_intake_first(c, budget, ret);

	d->to_send -= before - cn_intake_backlog(c);
	if (got < 0) {
		cn_desk_cut(d, c, CN_DESK_CUT_PROTOCOL);
	}
	if (got <= 0 && cn_intake_backlog(c) == 0) {
		cn_list_del(&c->ready);
	}
	return got > 0 && c->send < c->limit;
}

/* The message of that record; NULL if the service has dropped it, or holds the client back. */
static CN_ALWAYS_INLINE const struct cn_out *message_of(
	struct cn_desk *d, struct cn_client *c, uint32_t *budget, const struct cn_spsc_var_rec *rec)
{
	struct cn_request req = request_of(rec);
	const struct cn_out *out = c->ops->outgoing(c->svc, c, &req);

	if (c->held) {
		return NULL;
	}
	if (out == NULL) {
		pass(d, c, rec);
		CN_FIGURE_ADD(d->stats->dropped, 1);
		(*budget)--;
	}
	return out;
}

/* The message that a client sends next, or NULL. */
static CN_ALWAYS_INLINE const struct cn_out *offer(
	struct cn_desk *d, struct cn_client *c, uint32_t *budget)
{
	const struct cn_out *out = first_record(d, c, budget, &d->cur_rec)
					   ? message_of(d, c, budget, &d->cur_rec)
					   : NULL;

	if (out != NULL) {
		c->awaits_turn = false;
		d->cur = c;
		d->cur_last = false;
	}
	return out;
}

/** An interleaved frame that is being filled. */
struct interleaved {
	struct cn_batch_space *space;
	struct cn_request last; /**< the others are of its kind, since a frame has one guarantee */
	bool safe;
	uint32_t budget;
};

/* Clients that were held back resume in order, or those that pass would use up a group's credit. */
static bool may_pass(const struct cn_client *c)
{
	return c->batches != NULL && !c->awaits_turn && cn_intake_backlog(c) <= SPARSE_MAX;
}

/* A call of outgoing() cannot be taken back, so this has to be known before. */
static bool fits(const struct interleaved *f, struct cn_client *c, const struct cn_request *req)
{
	const struct cn_batch_space *space = f->space;

	return space->n < space->max && (!space->marked || c->send < c->mark) &&
	       req->len + CN_BATCH_HEAD_MAX <= space->cap - space->bytes &&
	       (space->n == 0 || (req->type == f->last.type && req->flags == f->last.flags));
}

/** Sends a client's first messages, up to one that does not fit: its own order stays. */
static void interleave_client(struct cn_desk *d, struct cn_client *c, struct interleaved *f)
{
	struct cn_spsc_var_rec rec;

	while (first_record(d, c, &f->budget, &rec)) {
		const struct cn_request req = request_of(&rec);
		const struct cn_out *out =
			fits(f, c, &req) ? message_of(d, c, &f->budget, &rec) : NULL;

		if (out == NULL) {
			return;
		}
		cn_batch_space_put(f->space, out);
		f->last = req;
		f->safe = out->safe;
		c->ops->sent(c->svc, c, &req);
		pass(d, c, &rec);
	}
}

bool cn_desk_interleave(void *desk, struct cn_batch_space *space)
{
	struct cn_desk *d = desk;
	struct interleaved f = {.space = space, .budget = PASS_MAX};
	const uint64_t oldest = oldest_barrier(d);

	if (d->cur == NULL || cn_intake_backlog(d->cur) <= SPARSE_MAX) {
		return false;
	}
	CN_LIST_FOREACH_SAFE (struct cn_client, c, &d->ready, ready) {
		if (space->n == space->max || space->cap - space->bytes < CN_BATCH_HEAD_MAX) {
			break;
		}
		if (may_pass(c) && may_send(c, oldest)) {
			interleave_client(d, c, &f);
		}
	}
	CN_FIGURE_ADD(d->stats->messages, space->n);
	CN_FIGURE_ADD(d->stats->message_bytes, space->bytes);
	return f.safe;
}

void cn_desk_sent(void *desk)
{
	struct cn_desk *d = desk;
	struct cn_client *c = d->cur;
	struct cn_request req;
	uint64_t bytes;

	cn_assert(d->out != NULL);
	bytes = (uint64_t)d->out->head_len + d->out->body_len;
	d->out = NULL;
	d->cur = NULL;
	d->cur_marked = false;
	if (d->cur_report) {
		d->cur_report = false;
		CN_FIGURE_ADD(d->stats->lag_reports, 1);
		return;
	}
	if (c == NULL) {
		cn_port_sent(d->conf.port);
		return;
	}
	CN_FIGURE_ADD(d->stats->messages, 1);
	CN_FIGURE_ADD(d->stats->message_bytes, bytes);
	if (d->cur_last) {
		d->cur_last = false;
		cn_desk_finish(d, c);
		return;
	}
	req = request_of(&d->cur_rec);
	c->ops->sent(c->svc, c, &req);
	c->credit = CN_MAX(c->credit - (int64_t)bytes, -(int64_t)DEBT_MAX);
	pass(d, c, &d->cur_rec);
	if (c->deaf) {
		cn_desk_drop(d, c); /* it was cut off while the message was half in frames */
	}
}

/** Is the message after the offered one the same client's? The port waits for the end of a frame.
 */
static bool keeps_turn(const struct cn_desk *d)
{
	return d->cur != NULL && !d->cur_last && d->cur->kept > 1 &&
	       d->ready.next == &d->cur->ready && cn_list_empty(&d->reports) &&
	       cn_list_empty(&d->leaving);
}

void cn_desk_sent_batch(void *desk, struct cn_batch_space *space)
{
	struct cn_desk *d = desk;
	struct cn_client *c = d->cur;
	struct cn_request like = request_of(&d->cur_rec);
	uint32_t head_len = d->out->head_len;
	uint64_t head = 0;
	uint64_t before;

	if (!keeps_turn(d) || c->batches == NULL || head_len > sizeof head ||
		!c->batches->is_uniform(c->svc, c, &like)) {
		cn_desk_sent(d);
		return;
	}
	memcpy(&head, d->out->head, head_len);
	cn_desk_sent(d);
	if (!may_send(c, oldest_barrier(d))) { /* a barrier may have come since the offer */
		return;
	}
	before = cn_intake_backlog(c);
	cn_intake_send_batch(c, like, head, head_len, space);
	d->to_send -= before - cn_intake_backlog(c);
	if (cn_intake_backlog(c) == 0) {
		cn_list_del(&c->ready);
	}
	CN_FIGURE_ADD(d->stats->messages, space->n);
	CN_FIGURE_ADD(d->stats->message_bytes, space->bytes);
}

static CN_NOINLINE uint32_t with_port(struct cn_desk *d, uint64_t bytes)
{
	bytes += cn_port_backlog(d->conf.port);
	return (uint32_t)CN_MIN(bytes, UINT32_MAX);
}

uint32_t cn_desk_backlog(void *desk)
{
	struct cn_desk *d = desk;
	uint64_t bytes = d->to_send;

	if (CN_UNLIKELY(d->cur_last)) {
		bytes += (uint64_t)d->out->head_len + d->out->body_len;
	}
	if (CN_UNLIKELY(d->cur_report) || CN_UNLIKELY(!cn_list_empty(&d->reports))) {
		bytes += REPORT_BYTES;
	}
	return cn_desk_port_waits(d) ? with_port(d, bytes) : (uint32_t)CN_MIN(bytes, UINT32_MAX);
}

bool cn_desk_is_last(void *desk)
{
	const struct cn_desk *d = desk;

	return d->cur != NULL && !d->cur_last && !d->cur_report &&
	       cn_desk_backlog(desk) == CN_SPSC_VAR_BYTES(d->cur_rec.len);
}

uint32_t cn_desk_slow(void *desk)
{
	return ((struct cn_desk *)desk)->slow;
}
