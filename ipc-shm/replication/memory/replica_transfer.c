/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Snapshots. A member without the state names a donor in a REQUEST. At that message's position the
 * donor fixes a snapshot and the receiver starts its backlog, so each write is in exactly one of
 * the two. The other members follow the transfer only to keep that backlog from overflowing.
 *
 * A donor serves one receiver at a time and cancels other requests. Whatever goes wrong, the
 * receiver asks the next donor, and the new request replaces the old one.
 */
#include "ipc-shm/replication/memory/replica_parts.h"
#include "rings/base/bits.h"

/** A receiver waits for these parts of the timeout after a CANCEL, and after a bad chunk. */
#define CANCEL_DIVISOR    100
#define BAD_CHUNK_DIVISOR 10
/** About what the first chunk adds to the writers' allowance [bytes]. */
#define FIRST_PART 8192u

static bool is_same(struct coronet_member a, struct coronet_member b)
{
	return cn_replica_member_compare(a, b) == 0;
}

static struct cn_replica_peer *find_member(struct cn_replica *r, struct coronet_member id)
{
	struct cn_replica_peer *p = cn_replica_peer(r, id);

	return p != NULL && p->member ? p : NULL;
}

/** @return the receiver if this is its present transfer; NULL for one that has been replaced */
static struct cn_replica_peer *find_receiver(
	struct cn_replica *r, const struct cn_replica_transfer *t)
{
	struct cn_replica_peer *p = find_member(r, t->peer);

	return p != NULL && p->loading && coronet_position_compare(p->transfer, t->id) == 0 ? p
											    : NULL;
}

bool cn_replica_transfer_holds(const struct cn_replica *r, size_t cost)
{
	/* Each other replica may have a window of writes under way that this one has not seen. */
	uint64_t worst =
		r->head.bytes + r->in_flight + cost + (r->config.replicas - 1) * r->host.window;

	for (uint32_t i = 0; i < r->n_peers; i++) {
		const struct cn_replica_peer *p = &r->peers[i];

		if (p->loading && worst > p->limit && r->now < p->expires) {
			return true;
		}
	}
	return false;
}

/* The donor. */

static void end_snapshot(struct cn_replica *r)
{
	if (r->tx.active) {
		r->tx.active = false;
		r->config.snapshot_end(r->config.context);
	}
}

static bool serves(const struct cn_replica *r, struct coronet_member receiver)
{
	return r->tx.active && is_same(r->tx.receiver, receiver);
}

static void begin_snapshot(struct cn_replica *r, struct cn_replica_peer *receiver)
{
	if (r->tx.active || !r->current || !r->config.snapshot_begin(r->config.context)) {
		receiver->cancel_due = true;
		return;
	}
	r->tx.active = true;
	r->tx.receiver = receiver->id;
	r->tx.n_sent = 0;
	r->tx.n_acked = 0;
	r->tx.len = -1;
}

/** @return false if the application cannot read its snapshot */
static bool send_chunks(struct cn_replica *r, const struct cn_replica_peer *receiver)
{
	while (r->tx.active && r->error == CS_OK &&
		r->tx.n_sent - r->tx.n_acked < CN_REPLICA_CHUNK_WINDOW) {
		if (r->tx.len < 0) {
			r->tx.len = r->config.snapshot_read(r->config.context, r->host.chunk);
		}
		if (r->tx.len < 0 || r->tx.len > (long)CORONET_CHUNK_MAX) {
			return false;
		}
		struct cn_replica_msg m = {.kind = CN_REPLICA_CHUNK,
			.transfer = {.id = receiver->transfer,
				.peer = receiver->id,
				.count = r->tx.n_sent,
				.data = r->host.chunk,
				.len = (size_t)r->tx.len}};
		if (!cn_replica_send(r, &m)) {
			break;
		}
		if (r->tx.len == 0) {
			end_snapshot(r);
		}
		r->tx.n_sent++;
		r->tx.len = -1;
	}
	return true;
}

static cn_ns donor_tick(struct cn_replica *r)
{
	cn_ns next = CN_NEVER;

	for (uint32_t i = 0; i < r->n_peers; i++) {
		struct cn_replica_peer *p = &r->peers[i];

		if (serves(r, p->id) &&
			(!p->loading || r->now >= p->expires || !send_chunks(r, p))) {
			end_snapshot(r);
			p->cancel_due = true;
		}
		if (p->cancel_due) {
			struct cn_replica_msg m = {.kind = CN_REPLICA_CANCEL,
				.transfer = {.id = p->transfer, .peer = p->id}};
			p->cancel_due = !cn_replica_send(r, &m);
		}
		if (p->loading && r->now < p->expires) {
			next = CN_MIN(next, p->expires);
		}
	}
	return next;
}

/* The receiver. */

/**
 * How much of the backlog the writers may fill [bytes]. Half is free at once. The rest comes in
 * ever smaller parts with each chunk, so that writers slow down but go on, however long the
 * snapshot is.
 */
static uint64_t allowance(const struct cn_replica *r, uint64_t n_chunks)
{
	uint64_t half = r->config.backlog / 2;
	uint64_t n_parts = half / FIRST_PART + CN_REPLICA_CHUNK_WINDOW;
	uint64_t n = n_parts + n_chunks;

	return 2 * half - (half / n * n_parts + half % n * n_parts / n); /* without overflow */
}

void cn_replica_transfer_retry(struct cn_replica *r, cn_ns delay)
{
	if (r->rx.state == CN_REPLICA_RECEIVING) {
		r->n_restarts += r->rx.n_loaded != 0;
		r->rx.state = CN_REPLICA_IDLE;
		r->rx.deadline = r->now + delay;
		cn_replica_backlog_reset(r, false);
		cn_replica_restore_discard(r);
	}
}

static void begin_receiving(struct cn_replica *r)
{
	r->rx.state = CN_REPLICA_RECEIVING;
	r->rx.deadline = r->now + r->timeout;
	r->rx.start = r->head;
	r->rx.n_loaded = 0;
	r->rx.n_acked = 0;
	r->rx.bytes = 0;
	cn_replica_restore_discard(r);
	cn_replica_backlog_reset(r, true);
}

static bool load_chunk(struct cn_replica *r, const struct cn_replica_transfer *t)
{
	if (t->count != r->rx.n_loaded) {
		return false;
	}
	if (r->rx.n_loaded++ == 0) {
		cn_replica_restore_begin(r);
	}
	r->rx.bytes += t->len;
	r->rx.deadline = r->now + r->timeout;
	if (!cn_replica_restore_chunk(r, t->data, t->len)) {
		return false;
	}
	if (t->len != 0 || r->error != CS_OK) {
		return true;
	}
	r->own.complete = true;
	r->rx.state = CN_REPLICA_IDLE;
	r->rx.loaded_due = true;
	if (r->config.restore_end != NULL) {
		r->config.restore_end(r->config.context);
	}
	cn_replica_catch_up(r, r->rx.start.version.index);
	return true;
}

/** Asks the members that have the state in turn. Receivers start at different ones. */
static void send_request(struct cn_replica *r)
{
	struct cn_replica_msg m = {.kind = CN_REPLICA_REQUEST, .transfer.limit = allowance(r, 0)};
	struct coronet_member donors[CN_REPLICA_PEERS_MAX];
	uint32_t n_donors = 0;
	uint32_t rank = 0;

	for (uint32_t i = 0; i < r->n_peers; i++) {
		const struct cn_replica_peer *p = &r->peers[i];

		if (p->member && p->current) {
			donors[n_donors++] = p->id;
		} else if (p->member) {
			rank += cn_replica_member_compare(p->id, r->host.self) < 0;
		}
	}
	if (n_donors == 0) {
		return;
	}
	m.transfer.peer = donors[(rank + r->rx.n_attempts) % n_donors];
	if (cn_replica_send(r, &m)) {
		r->rx.state = CN_REPLICA_REQUESTED;
		r->rx.n_attempts++;
	}
}

static void send_ack(struct cn_replica *r)
{
	const struct cn_replica_peer *self = cn_replica_peer(r, r->host.self);
	struct cn_replica_msg m = {.kind = CN_REPLICA_ACK,
		.transfer = {.id = self->transfer,
			.peer = self->donor,
			.count = r->rx.n_loaded,
			.limit = r->rx.start.bytes + allowance(r, r->rx.n_loaded)}};

	if (cn_replica_send(r, &m)) {
		r->rx.n_acked = r->rx.n_loaded;
	}
}

static cn_ns receiver_tick(struct cn_replica *r)
{
	if (r->rx.loaded_due) {
		r->rx.loaded_due =
			!cn_replica_send(r, &(struct cn_replica_msg){.kind = CN_REPLICA_LOADED});
	}
	if (r->current) {
		return CN_NEVER;
	}
	if (r->now >= r->rx.deadline) {
		cn_replica_transfer_retry(r, 0);
	}
	if (r->rx.state == CN_REPLICA_IDLE && r->now >= r->rx.deadline) {
		send_request(r);
	}
	if (r->rx.state == CN_REPLICA_RECEIVING && r->rx.n_acked != r->rx.n_loaded) {
		send_ack(r);
	}
	return r->now < r->rx.deadline ? r->rx.deadline : CN_NEVER;
}

/* Messages, as every member sees them. */

static bool on_request(
	struct cn_replica *r, const struct coronet_event *e, const struct cn_replica_transfer *t)
{
	struct cn_replica_peer *p = find_member(r, e->sender);

	if (p == NULL) {
		return true; /* sent in a primary component that has ended */
	}
	if (p->current || t->limit < (uint64_t)r->config.replicas * r->host.window) {
		return false;
	}
	if (serves(r, p->id)) {
		end_snapshot(r);
	}
	p->loading = find_member(r, t->peer) != NULL;
	p->cancel_due = false;
	p->transfer = e->position;
	p->donor = t->peer;
	p->limit = r->head.bytes + t->limit;
	p->expires = r->now + r->timeout;
	if (e->own) {
		begin_receiving(r);
		if (!p->loading) {
			cn_replica_transfer_retry(r, 0);
		}
	} else if (p->loading && cn_replica_is_self(r, t->peer)) {
		begin_snapshot(r, p);
	}
	return true;
}

static bool on_ack(
	struct cn_replica *r, const struct coronet_event *e, const struct cn_replica_transfer *t)
{
	struct cn_replica_peer *p = find_member(r, e->sender);

	if (p == NULL) {
		return true;
	}
	if (p->current) {
		return false;
	}
	if (serves(r, p->id)) {
		if (coronet_position_compare(p->transfer, t->id) != 0 ||
			t->count <= r->tx.n_acked || t->count > r->tx.n_sent) {
			return false;
		}
		r->tx.n_acked = t->count;
	}
	/* A member that came after the REQUEST learns of the transfer here. */
	if (p->transfer.ring == 0) {
		p->loading = find_member(r, t->peer) != NULL;
		p->transfer = t->id;
		p->donor = t->peer;
	}
	p->limit = t->limit;
	p->expires = r->now + r->timeout;
	return true;
}

static bool on_chunk_or_cancel(
	struct cn_replica *r, const struct coronet_event *e, const struct cn_replica_msg *m)
{
	struct cn_replica_peer *p = find_receiver(r, &m->transfer);
	bool receiving;

	if (p == NULL) {
		return true;
	}
	if (!is_same(e->sender, p->donor)) {
		return false;
	}
	receiving = cn_replica_is_self(r, p->id) && r->rx.state == CN_REPLICA_RECEIVING;
	if (m->kind == CN_REPLICA_CANCEL) {
		p->loading = false;
		if (receiving) {
			cn_replica_transfer_retry(r, r->timeout / CANCEL_DIVISOR);
		}
	} else if (receiving && !load_chunk(r, &m->transfer)) {
		cn_replica_transfer_retry(r, r->timeout / BAD_CHUNK_DIVISOR);
		return false;
	}
	return true;
}

bool cn_replica_transfer_message(
	struct cn_replica *r, const struct coronet_event *e, const struct cn_replica_msg *m)
{
	if (m->kind == CN_REPLICA_REQUEST) {
		return on_request(r, e, &m->transfer);
	}
	return m->kind == CN_REPLICA_ACK ? on_ack(r, e, &m->transfer) : on_chunk_or_cancel(r, e, m);
}

void cn_replica_transfer_view(struct cn_replica *r, bool new_ring)
{
	if (r->tx.active && find_member(r, r->tx.receiver) == NULL) {
		end_snapshot(r);
	}
	/* Nothing was delivered while the ring formed. A mere join or leave stops nothing. */
	if (new_ring && r->rx.state == CN_REPLICA_RECEIVING) {
		r->rx.deadline = r->now + r->timeout;
	}
	for (uint32_t i = 0; i < r->n_peers; i++) {
		struct cn_replica_peer *p = &r->peers[i];

		if (new_ring) {
			p->expires = r->now + r->timeout;
		}
		if (p->loading && find_member(r, p->donor) == NULL) {
			p->loading = false;
			if (cn_replica_is_self(r, p->id)) {
				cn_replica_transfer_retry(r, 0);
			}
		}
	}
}

void cn_replica_transfer_stop(struct cn_replica *r)
{
	end_snapshot(r);
	cn_replica_transfer_retry(r, 0);
	r->rx.state = CN_REPLICA_IDLE;
	r->rx.deadline = 0;
	r->rx.loaded_due = false;
}

cn_ns cn_replica_transfer_tick(struct cn_replica *r)
{
	cn_ns as_donor;
	cn_ns as_receiver;

	if (!r->member) {
		return CN_NEVER;
	}
	as_donor = donor_tick(r);
	as_receiver = receiver_tick(r);
	return CN_MIN(as_donor, as_receiver);
}
