/* SPDX-License-Identifier: BSD-3-Clause */
/* Compares the replicas' digests; see comparison.h. */
#include "ipc-shm/replication/consensus/comparison.h"

#include "ipc-shm/replication/consensus/parts.h"

/** Before a part is asked for again. The pause doubles, up to an eighth of the timeout. */
#define FIRST_PAUSE CN_MS(100)

/** @return the replica's entry, made if need be; NULL if the table is full */
static struct cn_compared *enter(struct cn_comparison *c, uint32_t id)
{
	uint32_t i = 0;

	while (i < c->n && c->replicas[i].id < id) {
		i++;
	}
	if (i < c->n && c->replicas[i].id == id) {
		return &c->replicas[i];
	}
	if (c->n == CN_DURABLE_VERDICTS_MAX) {
		c->has_strangers = true;
		return NULL;
	}
	memmove(c->replicas + i + 1, c->replicas + i, (c->n++ - i) * sizeof *c->replicas);
	c->replicas[i] = (struct cn_compared){
		.id = id, .omission = c->part != 0 ? CN_OMISSION_STARTED : CN_OMISSION_NONE};
	return &c->replicas[i];
}

static void enter_all(struct cn_comparison *c, const uint32_t *ids, uint32_t n, bool are_present)
{
	for (uint32_t i = 0; i < n; i++) {
		struct cn_compared *r = enter(c, ids[i]);

		if (r != NULL) {
			r->is_present |= are_present;
		}
	}
}

static void on_digest(struct cn_comparison *c, const struct cn_durable_msg *m)
{
	struct cn_compared *r;

	if (!cn_durable_is_group(c->group)) {
		memcpy(c->group, m->header.group, sizeof c->group);
	}
	if (cn_durable_is_group(m->header.group) &&
		!cn_durable_same_group(m->header.group, c->group)) {
		c->has_strangers = true;
		return;
	}
	c->has_reply = true;
	if (m->digest.voters.n != 0 && m->digest.voters.index >= c->voters.index) {
		c->voters = m->digest.voters;
	}
	enter_all(c, c->voters.ids, c->voters.n, false);
	enter_all(c, m->digest.present.ids, m->digest.present.n, true);
	r = enter(c, m->header.id);
	if (r == NULL || r->omission != CN_OMISSION_NONE) {
		return;
	}
	if (r->incarnation != 0 && r->incarnation != m->header.incarnation) {
		r->omission = CN_OMISSION_STARTED;
	} else if (m->digest.result == CN_DIGEST_DONE) {
		r->incarnation = m->header.incarnation;
	}
	r->reply = m->digest;
}

void cn_comparison_message(struct cn_comparison *c, const void *data, size_t len)
{
	struct cn_durable_msg m;

	if (!cn_durable_wire_decode(data, len, &m)) {
		return;
	}
	if (c->phase == CN_COMPARISON_COLLECTING && m.header.kind == CN_DURABLE_DIGEST &&
		m.digest.request.nonce == c->nonce && m.digest.request.part == c->part) {
		on_digest(c, &m);
	} else if (c->phase == CN_COMPARISON_TOLD && m.header.kind == CN_DURABLE_VERDICTS) {
		c->is_told |= m.header.incarnation == c->nonce;
	}
}

static bool may_retry(const struct cn_comparison *c, cn_ns now)
{
	return now < c->began_at + c->timeout / 2;
}

void cn_comparison_member_left(struct cn_comparison *c, cn_ns now)
{
	if (c->phase == CN_COMPARISON_COLLECTING && may_retry(c, now)) {
		c->phase = CN_COMPARISON_ASKING;
	}
}

/** The latest entry with a digest. Only replicas of different epochs name different ones. */
static struct cn_log_point latest_point(const struct cn_comparison *c)
{
	struct cn_log_point point = {0};

	for (const struct cn_compared *r = c->replicas; r < c->replicas + c->n; r++) {
		if (r->reply.result == CN_DIGEST_DONE && r->reply.point.epoch > point.epoch) {
			point = r->reply.point;
		}
	}
	return point;
}

/** @return why the replica has given no digest at this entry so far */
static enum cn_omission omission_of(const struct cn_compared *r, const struct cn_log_point *point)
{
	if (r->reply.result == 0) {
		return r->is_present ? CN_OMISSION_SILENT : CN_OMISSION_ABSENT;
	}
	if (r->reply.result != CN_DIGEST_DONE) {
		return (enum cn_omission)r->reply.result;
	}
	return cn_durable_same_point(&r->reply.point, point) ? CN_OMISSION_NONE
							     : CN_OMISSION_WAITING;
}

static bool has_majority(const struct cn_comparison *c, uint64_t value)
{
	uint32_t n = 0;

	for (const struct cn_compared *r = c->replicas; r < c->replicas + c->n; r++) {
		n += r->omission == CN_OMISSION_NONE && r->reply.value == value &&
		     cn_durable_is_voter(&c->voters, r->id);
	}
	return 2 * n > c->voters.n;
}

static void note_difference(
	const struct cn_comparison *c, struct cn_compared *r, enum cn_durable_difference difference)
{
	r->difference = CN_MAX(r->difference, difference);
	if (r->n_differing++ == 0) {
		r->first_part = c->part;
		r->first_index = c->point.index;
	}
}

/** Compares the digests of the present part. @return the next part, or 0 */
static uint64_t judge(struct cn_comparison *c, const struct cn_log_point *point)
{
	struct cn_compared *given[CN_DURABLE_VERDICTS_MAX];
	const struct cn_compared *majority = NULL;
	bool differ = false;
	uint64_t next = 0;
	uint32_t n = 0;

	for (struct cn_compared *r = c->replicas; r < c->replicas + c->n; r++) {
		r->omission = r->omission != CN_OMISSION_NONE ? r->omission : omission_of(r, point);
		if (r->omission == CN_OMISSION_NONE) {
			given[n++] = r;
		}
	}
	for (uint32_t i = 0; i < n; i++) {
		const struct cn_durable_digest *d = &given[i]->reply;

		majority = has_majority(c, d->value) ? given[i] : majority;
		differ |= d->value != given[0]->reply.value;
		if (d->next_part != 0 && (next == 0 || d->next_part < next)) {
			next = d->next_part;
		}
	}
	if (n < 2 || (majority == NULL && !differ)) {
		for (uint32_t i = 0; i < n; i++) {
			given[i]->omission = CN_OMISSION_TOO_FEW;
		}
		return 0;
	}
	c->point = *point;
	c->first_index = c->n_parts++ == 0 ? point->index : c->first_index;
	for (uint32_t i = 0; i < n; i++) {
		if (majority == NULL) {
			note_difference(c, given[i], CN_DIFFERENCE_UNDECIDED);
		} else if (given[i]->reply.value != majority->reply.value) {
			note_difference(c, given[i], CN_DIFFERENCE_ODD);
		}
	}
	return next;
}

/** Waits for replies, asks again if an election, a restore or a start may help, or judges. */
static void collect(struct cn_comparison *c, cn_ns now)
{
	const struct cn_log_point point = latest_point(c);
	const cn_ns pause = cn_ns_min(FIRST_PAUSE + c->asked_at - c->began_at, c->timeout / 8);
	bool waits = !c->has_reply;
	bool missed = false;

	for (const struct cn_compared *r = c->replicas; r < c->replicas + c->n; r++) {
		const enum cn_omission why = omission_of(r, &point);

		if (r->omission == CN_OMISSION_NONE) {
			waits |= why == CN_OMISSION_SILENT || why == CN_OMISSION_BEHIND;
			missed |= why == CN_OMISSION_WAITING || why == CN_OMISSION_SKIPPED ||
				  why == CN_OMISSION_ABSENT;
		}
	}
	waits |= missed && now < c->asked_at + pause;
	if (waits && now < c->began_at + c->timeout) {
		return;
	}
	if (missed && may_retry(c, now)) {
		c->phase = CN_COMPARISON_ASKING;
		return;
	}
	c->part = judge(c, &point);
	c->phase = c->part != 0 ? CN_COMPARISON_ASKING : CN_COMPARISON_TELLING;
	c->began_at = now;
}

static void ask(struct cn_comparison *c, cn_ns now)
{
	const struct cn_durable_msg m = {
		.header = {.magic = CN_DURABLE_MAGIC, .kind = CN_DURABLE_CHECK},
		.check = {.nonce = ++c->nonce, .part = c->part}};

	for (struct cn_compared *r = c->replicas; r < c->replicas + c->n; r++) {
		r->is_present = false;
		r->reply.result = 0;
	}
	c->has_reply = false;
	c->asked_at = now;
	if (c->send(c->env, &m, cn_durable_wire_head_len(CN_DURABLE_CHECK), NULL, 0) ||
		now >= c->began_at + c->timeout) {
		c->phase = CN_COMPARISON_COLLECTING;
	}
}

static void tell(struct cn_comparison *c)
{
	const struct cn_durable_header header = {.magic = CN_DURABLE_MAGIC,
		.kind = CN_DURABLE_VERDICTS,
		.incarnation = c->nonce,
		.group = {c->group[0], c->group[1]}};
	struct cn_durable_verdict verdicts[CN_DURABLE_VERDICTS_MAX];
	size_t n = 0;

	for (const struct cn_compared *r = c->replicas; r < c->replicas + c->n; r++) {
		if (r->difference != CN_DIFFERENCE_NONE || cn_compared_is_equal(r)) {
			verdicts[n++] =
				(struct cn_durable_verdict){c->point.epoch, r->id, r->difference};
		}
	}
	c->is_told = n == 0;
	if (n == 0 || c->send(c->env, &header, sizeof header, verdicts, n * sizeof *verdicts)) {
		c->phase = CN_COMPARISON_TOLD;
	}
}

bool cn_comparison_tick(struct cn_comparison *c, cn_ns now)
{
	if (c->phase == CN_COMPARISON_NEW) {
		c->phase = CN_COMPARISON_ASKING;
		c->began_at = now;
	}
	if (c->phase == CN_COMPARISON_COLLECTING) {
		collect(c, now);
	}
	if (c->phase == CN_COMPARISON_ASKING) {
		ask(c, now);
	}
	if (c->phase == CN_COMPARISON_TELLING) {
		tell(c);
	}
	if (c->phase >= CN_COMPARISON_TELLING && (c->is_told || now >= c->began_at + c->timeout)) {
		c->phase = CN_COMPARISON_DONE;
	}
	return c->phase != CN_COMPARISON_DONE;
}
