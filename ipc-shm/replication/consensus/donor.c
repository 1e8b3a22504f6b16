/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Serves peers that catch up: entries from the log, to each in turn, and to one at a time a
 * snapshot, which the program makes afresh. It sends only what was asked for, and waits for nobody.
 */
#include "ipc-shm/replication/consensus/parts.h"

static void hold(struct cn_durable *d, struct cn_durable_peer *p, uint64_t index)
{
	p->hold_index = index;
	/* Not `now`: snapshot_begin() may have taken longer than the timeout. */
	p->hold_until =
		d->host.clock(d->host.env) + cn_durable_paced(d, CN_MS(d->config.timeout_ms));
}

uint64_t cn_durable_unneeded(struct cn_durable *d)
{
	uint64_t index = d->service.hold_index;

	for (uint32_t i = 0; i < d->group.n_peers; i++) {
		const struct cn_durable_peer *p = &d->group.peers[i];

		if (!cn_durable_reached(d, p->hold_until)) {
			index = CN_MIN(index, p->hold_index);
		}
	}
	return index;
}

uint64_t cn_durable_hold_limit(const struct cn_durable *d)
{
	/* Beyond the length of a snapshot, the peer is better served by a new one. */
	uint64_t len = CN_MAX(d->host.limits.log_min, d->log.snapshot_len);

	for (uint32_t i = 0; i < d->group.n_peers; i++) {
		len = CN_MAX(len, d->group.peers[i].sent_len);
	}
	len = CN_MIN(CN_MAX(len, d->service.exported_len), cn_durable_room_for_others(d));
	return CN_MAX(len, d->config.retention);
}

void cn_durable_on_fetch(struct cn_durable *d, const struct cn_durable_msg *m)
{
	struct cn_durable_peer *p = cn_durable_peer(d, m->header.incarnation);

	if (p != NULL && m->fetch.to == d->host.incarnation) {
		p->fetch = m->fetch;
	}
}

void cn_durable_on_pull(struct cn_durable *d, const struct cn_durable_msg *m)
{
	struct cn_durable_peer *p = cn_durable_peer(d, m->header.incarnation);

	if (p != NULL && m->pull.to == d->host.incarnation) {
		p->pull = m->pull;
	}
}

static void entries_read(struct cn_durable *d, const struct cn_store_request *r)
{
	if (r->result != CN_STORE_GONE && (r->result != CN_STORE_OK || r->len == 0)) {
		d->donor.reply.to = 0;
	}
}

/** The majority may be waiting for the peer, so no replica is to call an election. */
static void count_served(struct cn_durable *d)
{
	if (cn_durable_in_direct_epoch(d)) {
		d->donor.n_served++;
		cn_durable_note_progress(d, true);
		cn_durable_wake(d, d->now);
	}
}

static void send_entries(struct cn_durable *d)
{
	struct cn_durable_donor *o = &d->donor;
	const struct cn_entry *first = (const void *)o->buf;
	struct cn_durable_msg m = {.fetch = o->reply, .data = o->buf};

	if (o->io.request.result == CN_STORE_OK) {
		m.len = o->reply.only_one ? cn_entry_size(first->len) : o->io.request.len;
	}
	/* One peer's full stream must not hold up the others; that peer asks again. */
	if (!cn_durable_epoch_is(d, o->reply.epoch) || cn_durable_send(d, CN_DURABLE_ENTRIES, &m) ||
		d->election.mode == CN_MODE_DIRECT) {
		o->reply.to = 0;
	}
	if (m.len != 0) {
		count_served(d);
	}
}

static void read_entries(struct cn_durable *d)
{
	struct cn_durable_donor *o = &d->donor;

	for (uint32_t i = 0; i < d->group.n_peers && o->reply.to == 0; i++) {
		struct cn_durable_peer *p;

		o->turn = o->turn + 1 < d->group.n_peers ? o->turn + 1 : 0;
		p = &d->group.peers[o->turn];
		if (p->fetch.to != 0 && cn_durable_epoch_is(d, p->fetch.epoch) &&
			cn_durable_follows(d)) {
			o->reply = p->fetch;
			o->reply.to = p->incarnation;
			o->io.request.index = p->fetch.index;
			o->io.request.buf = o->buf;
			o->io.request.cap = d->host.limits.batch;
			cn_durable_submit(d, &o->io, CN_STORE_READ, entries_read);
			hold(d, p, p->fetch.index - 1);
		}
		p->fetch.to = 0;
	}
}

static bool cancel(struct cn_durable *d, uint64_t to, uint64_t transfer)
{
	struct cn_durable_msg m = {.pull = {.to = to, .transfer = transfer}};

	return cn_durable_send(d, CN_DURABLE_CANCEL, &m);
}

static void end_transfer(struct cn_durable *d)
{
	d->donor.chunk.to = 0;
	if (d->snapshot.reader == CN_READER_PEER) {
		cn_durable_snapshot_close(d);
	}
}

static bool may_donate(const struct cn_durable *d)
{
	return cn_durable_is_fit(d, CN_DUTY_SERVE);
}

static bool begin_transfer(struct cn_durable *d, struct cn_durable_peer *p)
{
	struct cn_durable_donor *o = &d->donor;

	if (o->chunk.to != 0 || p->pull.n_received != 0 || d->apply.phase != CN_STATE_WHOLE ||
		d->apply.point.index < CN_MAX(p->pull.min_index, d->apply.skip_to) ||
		!may_donate(d)) {
		return false;
	}
	/* An own snapshot gives way only once, or a failing peer would keep the log growing. */
	if (d->snapshot.reader == CN_READER_DISK) {
		if (d->snapshot.yielded) {
			return false;
		}
		d->snapshot.yielded = true;
	}
	cn_durable_snapshot_close(d);
	if (!cn_durable_snapshot_open(d, CN_READER_PEER, &o->chunk.snapshot)) {
		return false;
	}
	o->chunk.to = p->incarnation;
	o->chunk.transfer = p->pull.transfer;
	o->chunk.n_before = p->sent_len = 0;
	o->chunk_len = -1;
	return true;
}

static void serve_pull(struct cn_durable *d, struct cn_durable_peer *p)
{
	struct cn_durable_donor *o = &d->donor;

	if (o->chunk.to == p->incarnation &&
		(o->chunk.transfer != p->pull.transfer || p->pull.limit == 0)) {
		end_transfer(d);
	}
	if (p->pull.limit != 0) {
		if (o->chunk.to == p->incarnation || begin_transfer(d, p)) {
			o->limit = CN_MIN(p->pull.limit, o->chunk.n_before + CN_DURABLE_CHUNKS);
			hold(d, p, o->chunk.snapshot.point.index);
		} else if (!cancel(d, p->incarnation, p->pull.transfer)) {
			return;
		}
	}
	p->pull.to = 0;
}

/** @return false if the transfer is to be given up */
static bool send_chunks(struct cn_durable *d)
{
	struct cn_durable_donor *o = &d->donor;
	struct cn_durable_peer *p = cn_durable_peer(d, o->chunk.to);

	if (p == NULL || d->snapshot.reader != CN_READER_PEER || !may_donate(d) ||
		cn_durable_reached(d, p->hold_until)) {
		return false;
	}
	while (o->chunk.to != 0 && o->chunk.n_before < o->limit) {
		struct cn_durable_msg m = {.chunk = o->chunk, .data = o->chunk_buf};

		if (o->chunk_len < 0) {
			o->chunk_len = cn_durable_snapshot_read(d, o->chunk_buf);
		}
		if (o->chunk_len < 0) {
			return false;
		}
		m.len = (size_t)o->chunk_len;
		if (!cn_durable_send(d, CN_DURABLE_CHUNK, &m)) {
			break;
		}
		count_served(d);
		o->chunk.n_before++;
		p->sent_len += m.len;
		d->room.copied += m.len;
		o->chunk_len = -1;
		if (m.len == 0) {
			d->counters.snapshots_sent++;
			end_transfer(d);
		}
	}
	return true;
}

void cn_durable_donor_tick(struct cn_durable *d)
{
	struct cn_durable_donor *o = &d->donor;

	if (o->reply.to != 0 && !o->io.open) {
		send_entries(d);
	}
	read_entries(d);
	for (uint32_t i = 0; i < d->group.n_peers; i++) {
		if (d->group.peers[i].pull.to != 0) {
			serve_pull(d, &d->group.peers[i]);
		}
	}
	if (o->chunk.to != 0 && !send_chunks(d)) {
		/* If there is no room for it, the receiver's timeout ends its part. */
		(void)cancel(d, o->chunk.to, o->chunk.transfer);
		end_transfer(d);
	}
}
