/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Changes of the voting set. The sequencer, or in an ordered epoch each replica, judges an
 * administrator's request, and offers the next set once it knows the present one and the epoch's
 * first entry to be committed. The first offer in the order becomes an entry, and is in force from
 * there on.
 *
 * @source Raft's single-server changes (Ongaro's thesis, 4.1). tests/spin/durable.pml:
 *   SINGLE_CHANGE, COMMITTED_CHANGE, COMMITTED_FIRST_ENTRY, FLAG_ON_NEW_SET
 */
#include "ipc-shm/replication/consensus/parts.h"

bool cn_durable_is_voter(const struct cn_voters *voters, uint32_t id)
{
	for (uint32_t i = 0; i < voters->n; i++) {
		if (voters->ids[i] == id) {
			return true;
		}
	}
	return false;
}

void cn_durable_add_id(uint32_t ids[CN_VOTERS_MAX], uint32_t *n, uint32_t id)
{
	uint32_t at = 0;

	while (at < *n && ids[at] < id) {
		at++;
	}
	if (*n < CN_VOTERS_MAX && (at == *n || ids[at] != id)) {
		memmove(&ids[at + 1], &ids[at], (*n - at) * sizeof id);
		ids[at] = id;
		++*n;
	}
}

static uint32_t n_missing(const struct cn_voters *from, const struct cn_voters *in)
{
	uint32_t n = 0;

	for (uint32_t i = 0; i < from->n; i++) {
		n += !cn_durable_is_voter(in, from->ids[i]);
	}
	return n;
}

void cn_durable_on_voters(
	struct cn_durable *d, struct coronet_member sender, const struct cn_durable_msg *m)
{
	struct cn_durable_history *h = &d->history;
	const struct cn_voters *next = &m->change.voters;

	if (!cn_durable_epoch_is(d, m->change.epoch) || next->index != h->voters.index) {
		return;
	}
	if (n_missing(next, &h->voters) + n_missing(&h->voters, next) > 1) {
		d->n_refused++;
		return;
	}
	h->voters = *next;
	h->voters.index = h->head.index + 1;
	cn_durable_number(d,
		&(struct cn_entry){.kind = CN_ENTRY_VOTERS,
			.len = sizeof h->voters,
			.node = sender.node,
			.pid = sender.pid},
		&h->voters);
}

void cn_durable_on_request(struct cn_durable *d, const struct cn_durable_msg *m)
{
	d->config_request.request = m->request;
	d->config_request.fresh = true;
	d->config_request.expires = CN_NEVER;
	d->config_request.commit = d->history.commit;
}

static struct cn_voters requested_set(const struct cn_durable *d)
{
	const struct cn_voters *now = &d->history.voters;
	struct cn_voters next = {.index = now->index};

	for (uint32_t i = 0; i < now->n; i++) {
		if (now->ids[i] != d->config_request.request.id) {
			next.ids[next.n++] = now->ids[i];
		}
	}
	if (d->config_request.request.change == CN_DURABLE_ADD) {
		cn_durable_add_id(next.ids, &next.n, d->config_request.request.id);
	}
	/* While the new set is not committed, a later epoch may go on with the old one. */
	next.flags = next.n % 2 == 0 ? CN_VOTERS_CHANGING : 0;
	return next;
}

/** How far a replica has come, also while it is marked. @return false if it is not here */
static bool progress_of(const struct cn_durable *d, uint32_t id, uint64_t *ret)
{
	bool found = id == d->log.state.replica;

	*ret = found ? d->log.last.index : 0;
	for (uint32_t i = 0; i < d->group.n_peers; i++) {
		if (d->group.peers[i].id == id && d->group.peers[i].spoke) {
			*ret = d->group.peers[i].record.logged;
			found = true;
		}
	}
	return found;
}

/** Whether a majority of this set keeps up, and has logged this index. */
static bool majority_has(const struct cn_durable *d, const struct cn_voters *voters, uint64_t index)
{
	uint32_t n = 0;

	for (uint32_t i = 0; i < voters->n; i++) {
		const struct cn_durable_record *r = cn_durable_record_of(d, voters->ids[i]);

		n += r != NULL && r->logged >= index && cn_durable_keeps_up(d, r->logged);
	}
	return 2 * n > voters->n;
}

/** @return CN_DURABLE_UNDER_WAY if nothing but earlier entries keeps the set from changing */
static enum cn_durable_outcome judge(
	const struct cn_durable *d, const struct cn_voters *next, uint64_t *ret_index)
{
	const struct cn_durable_request *request = &d->config_request.request;

	if (next->n == 0 || next->n == d->history.voters.n) {
		return CN_DURABLE_LIMIT;
	}
	if (request->change == CN_DURABLE_ADD) {
		const struct cn_durable_record *r = cn_durable_record_of(d, request->id);

		if (!progress_of(d, request->id, ret_index)) {
			return CN_DURABLE_ABSENT;
		}
		if (r == NULL || !cn_durable_version_suits(d, r) ||
			*ret_index < CN_MAX(d->config_request.commit, d->history.base.index + 1)) {
			return CN_DURABLE_CATCHING_UP;
		}
	}
	return majority_has(d, next, 0) ? CN_DURABLE_UNDER_WAY : CN_DURABLE_NO_MAJORITY;
}

static void offer(struct cn_durable *d, const struct cn_voters *next)
{
	const struct cn_voters *now = &d->history.voters;
	struct cn_durable_msg m = {.change = {.epoch = d->election.epoch, .voters = *next}};

	if (d->config_request.sent_epoch == d->election.epoch &&
		d->config_request.sent_index == now->index) {
		return;
	}
	cn_assert(cn_durable_in_epoch(d) && next->n != 0 && next->index == now->index);
	/*
	 * An entry announces the change. It tells an even set that half of it no longer elects, and
	 * shows whether the disks of the next set take writes: a set that cannot commit is final.
	 */
	if (!(now->flags & CN_VOTERS_CHANGING)) {
		m.change.voters = *now;
		m.change.voters.flags = CN_VOTERS_CHANGING;
	} else if (!majority_has(d, next, now->index)) {
		return;
	}
	if (cn_durable_send(d, CN_DURABLE_VOTERS, &m)) {
		d->config_request.sent_epoch = d->election.epoch;
		d->config_request.sent_index = now->index;
	}
}

/** The present set and the epoch's first entry are committed. */
static bool is_settled(const struct cn_durable *d)
{
	return cn_durable_serving(d) && d->history.commit >= d->history.voters.index;
}

static void pursue(struct cn_durable *d)
{
	const struct cn_durable_history *h = &d->history;
	struct cn_durable_config_request *w = &d->config_request;
	bool settled = is_settled(d);
	struct cn_durable_msg m = {.reply = {.nonce = w->request.nonce,
					   .outcome = CN_DURABLE_UNDER_WAY,
					   .committed = h->commit,
					   .voters = h->voters}};

	if (cn_durable_is_voter(&h->voters, w->request.id) ==
		(w->request.change == CN_DURABLE_ADD)) {
		m.reply.outcome = settled ? CN_DURABLE_DONE : CN_DURABLE_UNDER_WAY;
	} else if (settled) {
		struct cn_voters next = requested_set(d);

		m.reply.outcome = judge(d, &next, &m.reply.index);
		if (m.reply.outcome == CN_DURABLE_UNDER_WAY) {
			offer(d, &next);
		}
	}
	if ((w->fresh || m.reply.outcome == CN_DURABLE_DONE) &&
		cn_durable_send(d, CN_DURABLE_REPLY, &m)) {
		w->fresh = false;
		/* A request that was turned down must not take effect after its sender has gone. */
		if (m.reply.outcome != CN_DURABLE_UNDER_WAY &&
			m.reply.outcome != CN_DURABLE_CATCHING_UP) {
			w->request.id = 0;
			cn_durable_wake(d, d->now);
		}
	}
}

void cn_durable_voters_tick(struct cn_durable *d)
{
	struct cn_durable_config_request *w = &d->config_request;

	/* A follower may be behind the stream, and would reply for an earlier set. */
	if (cn_durable_in_direct_epoch(d) && d->election.sequencer != d->host.incarnation) {
		w->request.id = 0;
		return;
	}
	if (w->request.id == 0) {
		/* The set is committed and stays, so half of it may elect again. */
		if ((d->history.voters.flags & CN_VOTERS_CHANGING) && is_settled(d)) {
			struct cn_voters next = d->history.voters;

			next.flags &= ~CN_VOTERS_CHANGING;
			offer(d, &next);
		}
		return;
	}
	if (w->expires == CN_NEVER) {
		w->expires = d->now + CN_TIME_ADMIN_REQUEST(d);
	}
	if (d->now >= w->expires) {
		w->request.id = 0;
		cn_durable_wake(d, d->now);
	} else if (cn_durable_in_epoch(d)) {
		pursue(d);
	}
}
