/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Reads that cannot be stale. One ordered message stands for all reads that have gathered. Every
 * write that was acknowledged before is ordered before it, unless a later epoch has begun; that is
 * ruled out once a majority's records show that they saw the message in this epoch.
 *
 * @source Raft's read index (Ongaro's thesis, 6.4). tests/spin/direct.pml: READ_AT_HEAD, READ_ECHO
 */
#include "ipc-shm/replication/consensus/parts.h"

static void ask(struct cn_durable *d)
{
	struct cn_durable_reads *r = &d->reads;
	struct cn_durable_msg m;

	if (r->round != CN_ROUND_NONE || !cn_durable_has_open_read(d) || !cn_durable_in_epoch(d)) {
		return;
	}
	m = (struct cn_durable_msg){.read = {.epoch = d->election.epoch,
					    .number = r->program.n_asked + r->service.n_asked}};
	if (cn_durable_send(d, CN_DURABLE_READ, &m)) {
		r->round = CN_ROUND_SENT;
		r->epoch = m.read.epoch;
		r->number = m.read.number;
		r->program.n_sent = r->program.n_asked;
		r->service.n_sent = r->service.n_asked;
	}
}

cs_error_t cn_durable_read(struct cn_durable *d, uint64_t *ret_number)
{
	if (!cn_durable_alive(d)) {
		return d->error;
	}
	if (d->config.readable == NULL) {
		return CS_ERR_BAD_OPERATION;
	}
	if (cn_durable_reason(d) != CORONET_REASON_NONE) {
		return CS_ERR_TRY_AGAIN;
	}
	d->reads.program.n_asked++;
	if (ret_number != NULL) {
		*ret_number = d->reads.program.n_asked;
	}
	ask(d);
	return CS_OK;
}

uint64_t cn_durable_service_read(struct cn_durable *d)
{
	return ++d->reads.service.n_asked;
}

void cn_durable_on_read(struct cn_durable *d, const struct cn_durable_msg *m)
{
	struct cn_durable_reads *r = &d->reads;

	if (!cn_durable_epoch_is(d, m->read.epoch)) {
		return;
	}
	d->history.n_reads++;
	if (m->header.incarnation == d->host.incarnation && r->round == CN_ROUND_SENT &&
		m->read.epoch == r->epoch && m->read.number == r->number) {
		r->round = CN_ROUND_ORDERED;
		r->rank = d->history.n_reads;
		r->index = d->history.head.index;
	}
}

static bool is_confirmed(const struct cn_durable *d)
{
	const struct cn_voters *voters = &d->history.voters;
	uint32_t n = 0;

	for (uint32_t i = 0; i < voters->n; i++) {
		const struct cn_durable_record *r = cn_durable_record_of(d, voters->ids[i]);

		n += r != NULL && r->n_reads >= d->reads.rank;
	}
	return 2 * n > voters->n;
}

void cn_durable_reads_tick(struct cn_durable *d)
{
	struct cn_durable_reads *r = &d->reads;

	if (!cn_durable_epoch_is(d, r->epoch)) {
		r->round = CN_ROUND_NONE;
	}
	if (r->round == CN_ROUND_ORDERED && is_confirmed(d)) {
		r->round = CN_ROUND_CONFIRMED;
		cn_durable_note_progress(d, true);
	}
	if (r->round == CN_ROUND_CONFIRMED && d->apply.phase == CN_STATE_WHOLE &&
		d->apply.point.index >= r->index) {
		cn_assert(cn_durable_epoch_is(d, r->epoch) && r->rank != 0);
		cn_assert(r->service.n_done <= r->service.n_sent &&
			  r->service.n_sent <= r->service.n_asked);
		cn_assert(r->program.n_done <= r->program.n_sent &&
			  r->program.n_sent <= r->program.n_asked);
		r->service.n_done = r->service.n_sent;
		while (r->program.n_done < r->program.n_sent && cn_durable_alive(d)) {
			d->config.readable(d->config.context, ++r->program.n_done, CS_OK);
		}
		r->round = CN_ROUND_NONE;
		cn_durable_writes_tick(d); /* the callbacks may have written */
	}
	ask(d);
}
