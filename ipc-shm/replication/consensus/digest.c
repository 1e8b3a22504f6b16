/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Digests of the program's state, and the verdicts on them. A request is ordered among the writes,
 * so it names the same entry at every replica, and none has applied a later one. Nothing is stored:
 * a replica that restarts learns its verdict again from its peers.
 */
#include "ipc-shm/replication/consensus/digest.h"

#include "ipc-shm/replication/consensus/parts.h"

static void close_check(struct cn_durable_digests *all, uint32_t idx)
{
	all->n_open--;
	memmove(all->open + idx, all->open + idx + 1, (all->n_open - idx) * sizeof *all->open);
}

static struct cn_durable_open_check *open_check(
	struct cn_durable *d, const struct cn_durable_check_request *request)
{
	struct cn_durable_digests *all = &d->digests;

	if (all->n_open == CN_DURABLE_CHECKS_MAX) {
		close_check(all, 0);
	}
	all->open[all->n_open] = (struct cn_durable_open_check){
		.reply = {.request = *request,
			.point = d->history.head,
			.voters = *cn_durable_known_voters(d),
			.present = cn_durable_present(d),
			.result = d->config.digest == NULL ? CN_DIGEST_NO_CALLBACK
				  : cn_durable_in_epoch(d) ? CN_DIGEST_BEHIND
							   : CN_DIGEST_WAITING}};
	return &all->open[all->n_open++];
}

void cn_durable_place_check(struct cn_durable *d, const struct cn_durable_check_request *request)
{
	struct cn_durable_digests *all = &d->digests;

	for (uint32_t i = all->n_open; i-- > 0;) {
		if (all->open[i].place != CN_CHECK_PLACED &&
			all->open[i].reply.request.nonce == request->nonce) {
			close_check(all, i);
		}
	}
	open_check(d, request)->place = CN_CHECK_PLACED;
	all->placed_nonces[all->n_placed++ % CN_DURABLE_CHECKS_MAX] = request->nonce;
}

void cn_durable_on_check(struct cn_durable *d, const struct cn_durable_msg *m)
{
	if (!cn_durable_in_direct_epoch(d)) {
		cn_durable_place_check(d, &m->check);
		return;
	}
	for (uint32_t i = 0; i < CN_MIN(d->digests.n_placed, CN_DURABLE_CHECKS_MAX); i++) {
		if (d->digests.placed_nonces[i] == m->check.nonce) {
			return;
		}
	}
	open_check(d, &m->check)->place = CN_CHECK_UNPLACED;
}

static enum cn_digest_result take(struct cn_durable *d, struct cn_durable_digest *r)
{
	const bool is_there = cn_durable_same_point(&d->apply.point, &r->point);

	if (cn_durable_held(d) > r->point.index) {
		return CN_DIGEST_SKIPPED;
	}
	if (!is_there || d->apply.phase != CN_STATE_WHOLE) {
		return cn_durable_epoch_is(d, r->point.epoch) ? CN_DIGEST_BEHIND
							      : CN_DIGEST_WAITING;
	}
	if (!d->config.digest(d->config.context, r->request.part, &r->value, &r->next_part) ||
		(r->next_part != 0 && r->next_part <= r->request.part)) {
		r->next_part = 0;
		return CN_DIGEST_FAILED;
	}
	return CN_DIGEST_DONE;
}

void cn_durable_take_digests(struct cn_durable *d)
{
	for (uint32_t i = 0; i < d->digests.n_open && cn_durable_alive(d); i++) {
		struct cn_durable_digest *r = &d->digests.open[i].reply;

		if (r->result != CN_DIGEST_BEHIND) {
			continue;
		}
		if (d->digests.open[i].place == CN_CHECK_PLACED) {
			r->result = take(d, r);
		} else if (!cn_durable_epoch_is(d, r->point.epoch)) {
			r->result = CN_DIGEST_WAITING;
		}
	}
}

/* Even a snapshot before the entry may hold later writes: a volume's is read from the live file. */
void cn_durable_skip_digests(struct cn_durable *d)
{
	for (uint32_t i = 0; i < d->digests.n_open; i++) {
		if (d->digests.open[i].reply.result == CN_DIGEST_BEHIND) {
			d->digests.open[i].reply.result = CN_DIGEST_SKIPPED;
		}
	}
}

/**
 * Only a check that finds a replica equal ends the finding that it differs. A check without a
 * majority does not, or a damaged state would serve again whenever a healthy peer is down.
 */
static void merge(
	struct cn_durable_verdict *kept, const struct cn_durable_verdict *v, bool repeated)
{
	const bool is_later = !repeated || v->epoch > kept->epoch;

	if (kept->difference == CN_DIFFERENCE_ODD && v->difference == CN_DIFFERENCE_UNDECIDED) {
		/* A peer's repetition may follow an "equal" that this replica has missed. */
		kept->epoch = repeated ? kept->epoch : v->epoch;
	} else if (is_later || (v->epoch == kept->epoch && v->difference == CN_DIFFERENCE_ODD &&
				       kept->difference == CN_DIFFERENCE_UNDECIDED)) {
		*kept = *v;
	}
}

static void keep(struct cn_durable_digests *all, const struct cn_durable_verdict *v, bool repeated)
{
	struct cn_durable_verdict *oldest = all->verdicts;

	for (uint32_t i = 0; i < all->n_verdicts; i++) {
		struct cn_durable_verdict *kept = &all->verdicts[i];

		if (kept->id == v->id) {
			merge(kept, v, repeated);
			return;
		}
		oldest = kept->epoch < oldest->epoch ? kept : oldest;
	}
	if (!repeated && v->difference == CN_DIFFERENCE_NONE) {
		return; /* so a group that has never differed repeats nothing */
	}
	if (all->n_verdicts < CN_DURABLE_VERDICTS_MAX) {
		all->verdicts[all->n_verdicts++] = *v;
	} else {
		*oldest = *v;
	}
}

void cn_durable_on_verdicts(struct cn_durable *d, const struct cn_durable_msg *m)
{
	struct cn_durable_verdict v;

	if (cn_durable_established(d) &&
		!cn_durable_same_group(m->header.group, d->log.state.group)) {
		return;
	}
	for (size_t at = 0; at < m->len; at += sizeof v) {
		memcpy(&v, m->data + at, sizeof v);
		keep(&d->digests, &v, m->header.id != 0);
	}
	d->spans.is_due = true;
}

void cn_durable_note_equal(struct cn_durable *d, uint32_t id)
{
	const uint64_t epoch = CN_MAX(d->election.epoch, d->log.state.promise);

	keep(&d->digests, &(struct cn_durable_verdict){epoch, id, CN_DIFFERENCE_NONE}, false);
	d->spans.is_due = true;
}

enum cn_durable_difference cn_durable_own_difference(const struct cn_durable *d)
{
	for (uint32_t i = 0; i < d->digests.n_verdicts; i++) {
		if (d->digests.verdicts[i].id == d->log.state.replica) {
			return d->digests.verdicts[i].difference;
		}
	}
	return CN_DIFFERENCE_NONE;
}

/** @return false if this replica is the sequencer, and has yet to order the request */
static bool submit_check(struct cn_durable *d, struct cn_durable_open_check *c)
{
	const struct cn_durable_msg m = {
		.header = cn_durable_header(d, CN_DURABLE_CHECK), .check = c->reply.request};

	if (c->place != CN_CHECK_UNPLACED || d->election.sequencer != d->host.incarnation ||
		!cn_durable_epoch_is(d, c->reply.point.epoch)) {
		return true;
	}
	if (cn_direct_submit(d, &m)) {
		c->place = CN_CHECK_SUBMITTED;
	}
	return c->place == CN_CHECK_SUBMITTED;
}

void cn_durable_digest_tick(struct cn_durable *d)
{
	struct cn_durable_digests *all = &d->digests;

	cn_durable_take_digests(d);
	for (uint32_t i = all->n_open; i-- > 0;) {
		struct cn_durable_open_check *c = &all->open[i];

		if (!submit_check(d, c)) {
			continue;
		}
		if (c->sent != c->reply.result &&
			!cn_durable_send(d, CN_DURABLE_DIGEST,
				&(struct cn_durable_msg){.digest = c->reply})) {
			return;
		}
		c->sent = c->reply.result;
		if (c->sent != CN_DIGEST_BEHIND) {
			close_check(all, i);
		}
	}
	/* Each replica that starts causes an election. */
	if (all->n_verdicts != 0 && cn_durable_current(d) &&
		all->repeated_epoch != d->election.epoch) {
		struct cn_durable_msg m = {.data = (const uint8_t *)all->verdicts,
			.len = all->n_verdicts * sizeof *all->verdicts};

		if (cn_durable_send(d, CN_DURABLE_VERDICTS, &m)) {
			all->repeated_epoch = d->election.epoch;
		}
	}
}
