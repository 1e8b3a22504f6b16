/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A replica's stream of writes. A current member applies each one; a replica that is about to
 * become current keeps them in its backlog; a witness only counts them.
 */
#include "ipc-shm/replication/memory/replica.h"

#include "ipc-shm/replication/memory/replica_parts.h"
#include "rings/base/assert.h"
#include "rings/base/bits.h"

#include <string.h>

/** In front of each write in the backlog. */
struct record {
	struct coronet_member sender;
	uint64_t len;
};
_Static_assert(sizeof(struct record) == 16, "cn_replica_cost() counts it");

static uint64_t mix(uint64_t h, uint64_t value)
{
	h = (h ^ value) * 0x9E3779B97F4A7C15u;
	h = (h ^ h >> 32) * 0xD1342543DE82EF95u;
	return h ^ h >> 29;
}

/* Two sides of a partition may use the same position, but not for the same member. */
uint64_t cn_replica_identity(struct coronet_position at, struct coronet_member who)
{
	return mix(mix(mix(1, at.ring), at.seq), (uint64_t)who.node << 32 | who.pid);
}

void cn_replica_init(struct cn_replica *r, const struct coronet_replica_config *config,
	const struct cn_replica_host *host)
{
	*r = (struct cn_replica){.config = *config,
		.host = *host,
		.timeout = CN_MS(config->timeout_ms),
		.error = CS_OK,
		.view.decide_at = CN_NEVER,
		.applied = config->state_index,
		.confirmed = config->state_index,
		.own = {.replicas = config->replicas,
			.voter = config->bootstrap,
			.complete = true,
			.backlog = config->backlog,
			.held.index = config->state_index}};
}

void cn_replica_fini(struct cn_replica *r)
{
	cn_replica_transfer_stop(r);
}

void cn_replica_detach(struct cn_replica *r)
{
	if (r->member) {
		cn_replica_step_down(r);
	}
	r->own.voter = false;
	memset(&r->view, 0, sizeof r->view);
	r->view.decide_at = CN_NEVER;
	r->n_peers = 0;
	r->status_in_flight = false;
	r->confirm_in_flight = false;
	r->n_delivered = r->n_written;
	r->in_flight = 0;
	cn_replica_backlog_reset(r, false);
}

void cn_replica_attach(struct cn_replica *r, struct coronet_member self)
{
	cn_assert(r->view.n_members == 0 && !r->member);
	r->host.self = self;
}

void cn_replica_fail(struct cn_replica *r, cs_error_t error)
{
	r->error = error;
}

bool cn_replica_send(struct cn_replica *r, const struct cn_replica_msg *m)
{
	uint8_t head[CN_REPLICA_WIRE_MAX];
	struct cn_replica_out out = {.control = true,
		.safe = m->kind == CN_REPLICA_CONFIRM,
		.head = head,
		.head_len = cn_replica_wire_encode(m, head)};

	if (m->kind == CN_REPLICA_CHUNK) {
		out.body = m->transfer.data;
		out.body_len = m->transfer.len;
	}
	return r->error == CS_OK && r->host.send(r->host.env, &out);
}

/* The backlog. */

void cn_replica_backlog_reset(struct cn_replica *r, bool record)
{
	if (r->backlog_len != 0) {
		r->host.release(r->host.env, r->backlog_len);
	}
	r->backlog_len = 0;
	r->recording = record;
}

static void record_write(struct cn_replica *r, const struct coronet_event *e)
{
	struct record head = {.sender = e->sender, .len = e->len};
	uint8_t *at = r->host.backlog + r->backlog_len;

	if (cn_replica_cost(e->len) > r->config.backlog - r->backlog_len) {
		/* An outsider needs no more than this: all can tell that it will be a witness. */
		cn_replica_backlog_reset(r, false);
		cn_replica_transfer_retry(r, 0);
		return;
	}
	memcpy(at, &head, sizeof head);
	if (e->len != 0) {
		memcpy(at + sizeof head, e->data, e->len);
	}
	r->backlog_len += cn_replica_cost(e->len);
}

void cn_replica_catch_up(struct cn_replica *r, uint64_t index)
{
	r->applied = index;
	for (size_t at = 0; at < r->backlog_len && r->error == CS_OK;) {
		struct record head;

		memcpy(&head, r->host.backlog + at, sizeof head);
		struct coronet_write w = {.data = r->host.backlog + at + sizeof head,
			.len = head.len,
			.sender = head.sender,
			.index = ++r->applied};
		r->config.apply(r->config.context, &w);
		at += cn_replica_cost(head.len);
	}
	cn_replica_backlog_reset(r, false);
	r->current = true;
}

/* Writes. */

/** A confirmed write has reached every member, but a witness does not hold the state before it. */
static bool can_acknowledge(const struct cn_replica *r)
{
	return r->current && cn_replica_majority_is_current(r);
}

void cn_replica_finish_writes(struct cn_replica *r, uint64_t number, cs_error_t result)
{
	while (r->n_done < number && r->error == CS_OK) {
		r->n_done++;
		if (r->config.done != NULL) {
			r->config.done(r->config.context, r->n_done, result);
		}
	}
}

cs_error_t cn_replica_write(
	struct cn_replica *r, const void *data, size_t len, uint64_t *ret_number)
{
	struct cn_replica_out out = {.safe = true, .body = data, .body_len = len};

	if (r->error != CS_OK) {
		return r->error;
	}
	if (len > CORONET_WRITE_MAX) {
		return CS_ERR_TOO_BIG;
	}
	if (!can_acknowledge(r) || !r->view.confirms ||
		r->in_flight + cn_replica_cost(len) > r->host.window ||
		cn_replica_transfer_holds(r, cn_replica_cost(len)) ||
		!r->host.send(r->host.env, &out)) {
		return CS_ERR_TRY_AGAIN;
	}
	r->in_flight += cn_replica_cost(len);
	r->n_written++;
	if (ret_number != NULL) {
		*ret_number = r->n_written;
	}
	return CS_OK;
}

static void on_write(struct cn_replica *r, const struct coronet_event *e)
{
	struct coronet_write w = {.data = e->data, .len = e->len, .sender = e->sender};

	if (e->own && r->n_delivered < r->n_written) {
		w.number = ++r->n_delivered;
		r->in_flight -= CN_MIN(r->in_flight, cn_replica_cost(e->len));
	}
	/* The digest is a sum, so that an outsider can add its part to a base that it learns later.
	 * The order need not enter it: all members deliver common messages in the same order. */
	r->head.version.index++;
	r->head.version.digest += cn_replica_identity(e->position, e->sender);
	r->head.bytes += cn_replica_cost(e->len);
	if (r->current) {
		w.index = ++r->applied;
		r->config.apply(r->config.context, &w);
	} else if (r->recording) {
		record_write(r, e);
	}
}

/* Events. */

static bool on_control(struct cn_replica *r, const struct coronet_event *e)
{
	struct cn_replica_msg m;

	if (!cn_replica_wire_decode(e->data, e->len, &m)) {
		return false;
	}
	switch (m.kind) {
	case CN_REPLICA_CONFIRM:
		r->confirm_in_flight = r->confirm_in_flight && !e->own;
		return true;
	case CN_REPLICA_REQUEST:
	case CN_REPLICA_CHUNK:
	case CN_REPLICA_ACK:
	case CN_REPLICA_CANCEL:
		return cn_replica_transfer_message(r, e, &m);
	case CN_REPLICA_STATUS:
	case CN_REPLICA_ANNOUNCE:
	case CN_REPLICA_DECIDE:
	case CN_REPLICA_LOADED:
		return cn_replica_primary_message(r, e, &m);
	}
	return false;
}

void cn_replica_event(struct cn_replica *r, const struct coronet_event *e, bool control, cn_ns now)
{
	if (r->error != CS_OK) {
		return;
	}
	if (r->own.held.digest == 0) {
		/* Initial states may differ, so each gets a digest of its own. */
		r->own.held.digest = cn_replica_identity(e->position, r->host.self);
		r->own.seen = r->own.held;
	}
	r->now = now;
	if (control) {
		r->n_refused += !on_control(r, e);
	} else if (e->type == CORONET_MESSAGE) {
		on_write(r, e);
	} else if (e->type == CORONET_VIEW) {
		cn_replica_primary_view(r, e);
	}
	if (e->confirmed && can_acknowledge(r)) {
		r->confirmed = r->applied;
		cn_replica_finish_writes(r, r->n_delivered, CS_OK);
	}
}

cn_ns cn_replica_tick(struct cn_replica *r, cn_ns now)
{
	cn_ns primary;
	cn_ns transfer;

	if (r->error != CS_OK || r->view.n_members == 0) {
		return CN_NEVER;
	}
	r->now = now;
	/* Writes that were delivered while the ring broke wait for a later confirmed message. */
	if (r->n_done < r->n_written && r->n_delivered == r->n_written && r->view.confirms &&
		can_acknowledge(r) && !r->confirm_in_flight) {
		r->confirm_in_flight =
			cn_replica_send(r, &(struct cn_replica_msg){.kind = CN_REPLICA_CONFIRM});
	}
	primary = cn_replica_primary_tick(r);
	transfer = cn_replica_transfer_tick(r);
	return CN_MIN(primary, transfer);
}

void cn_replica_describe(const struct cn_replica *r, struct coronet_replica_status *ret)
{
	*ret = (struct coronet_replica_status){.state = CORONET_REPLICA_WAITING,
		.complete = r->own.complete,
		.index = r->applied,
		.backlog = r->backlog_len,
		.restarts = r->n_restarts,
		.refused = r->n_refused,
		.rollbacks = r->n_rollbacks};
	if (!r->member || r->error != CS_OK) {
		ret->reason = cn_replica_wait_reason(r);
		return;
	}
	if (!r->current) {
		ret->state = CORONET_REPLICA_LOADING;
		ret->reason = CORONET_REASON_CATCHING_UP;
	} else if (!r->view.confirms || !can_acknowledge(r)) {
		ret->state = CORONET_REPLICA_NO_QUORUM;
		ret->reason =
			r->view.confirms ? CORONET_REASON_FEW_COPIES : CORONET_REASON_NO_QUORUM;
	} else {
		ret->state = CORONET_REPLICA_READY;
	}
	for (uint32_t i = 0; i < r->n_peers; i++) {
		ret->replicas += r->peers[i].member;
		ret->current += r->peers[i].member && r->peers[i].current;
		if (r->rx.state == CN_REPLICA_RECEIVING && cn_replica_is_self(r, r->peers[i].id)) {
			ret->donor = r->peers[i].donor;
			ret->loaded = r->rx.bytes;
		}
	}
}
