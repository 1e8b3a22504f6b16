/* SPDX-License-Identifier: BSD-3-Clause */
/* Checks what other members send, so that the protocol can rely on its shape. */
#include "ipc-shm/replication/consensus/wire.h"

#include "rings/base/bytes.h"

_Static_assert(sizeof(struct cn_durable_header) == 32, "wire layout");
_Static_assert(sizeof(struct cn_durable_answer) == 368, "wire layout");
_Static_assert(sizeof(struct cn_durable_chunk) == 240, "wire layout");
_Static_assert(sizeof(struct cn_durable_reply) == 176, "wire layout");
_Static_assert(sizeof(struct cn_durable_digest) == 344, "wire layout");
_Static_assert(sizeof(struct cn_durable_verdict) == 16, "wire layout");
_Static_assert(sizeof(struct cn_durable_propose) == 64, "wire layout");
_Static_assert(sizeof(struct cn_upgrade_reply) == 176, "wire layout");
_Static_assert(offsetof(struct cn_durable_msg, propose) == 32, "wire layout");

size_t cn_durable_wire_head_len(enum cn_durable_kind kind)
{
	static const uint16_t lens[CN_DURABLE_N_KINDS] = {
		[CN_DURABLE_PROPOSE] = offsetof(struct cn_durable_propose, sequencer),
		[CN_DURABLE_ANSWER] = sizeof(struct cn_durable_answer),
		[CN_DURABLE_NOTICE] = 0,
		[CN_DURABLE_WRITES] = sizeof(struct cn_durable_writes),
		[CN_DURABLE_READ] = sizeof(struct cn_durable_read),
		[CN_DURABLE_VOTERS] = sizeof(struct cn_durable_new_voters),
		[CN_DURABLE_FETCH] = sizeof(struct cn_durable_fetch),
		[CN_DURABLE_ENTRIES] = sizeof(struct cn_durable_fetch),
		[CN_DURABLE_PULL] = sizeof(struct cn_durable_pull),
		[CN_DURABLE_CHUNK] = sizeof(struct cn_durable_chunk),
		[CN_DURABLE_CANCEL] = sizeof(struct cn_durable_pull),
		[CN_DURABLE_REQUEST] = sizeof(struct cn_durable_request),
		[CN_DURABLE_REPLY] = sizeof(struct cn_durable_reply),
		[CN_DURABLE_CHECK] = sizeof(struct cn_durable_check_request),
		[CN_DURABLE_DIGEST] = sizeof(struct cn_durable_digest),
		[CN_DURABLE_VERDICTS] = 0,
		[CN_DURABLE_PROPOSE_DIRECT] = offsetof(struct cn_durable_propose, upgrade),
		[CN_DURABLE_POSITION] = sizeof(struct cn_durable_position),
		[CN_DURABLE_PROPOSE_SERVICE] = offsetof(struct cn_durable_propose, sequencer),
		[CN_DURABLE_PROPOSE_UPGRADE] = sizeof(struct cn_durable_propose),
		[CN_DURABLE_UPGRADE_REPLY] = sizeof(struct cn_upgrade_reply),
	};

	return sizeof(struct cn_durable_header) + lens[kind];
}

enum cn_durable_route cn_durable_route(enum cn_durable_kind kind)
{
	if (kind >= CN_DURABLE_WRITES && kind <= CN_DURABLE_VOTERS) {
		return CN_ROUTE_ORDER;
	}
	return kind >= CN_DURABLE_FETCH && kind <= CN_DURABLE_CANCEL ? CN_ROUTE_PEER
								     : CN_ROUTE_RING;
}

static bool valid_number(uint64_t n)
{
	return n != 0 && n < CN_DURABLE_NUMBER_END;
}

static bool valid_point(const struct cn_log_point *p)
{
	return p->epoch < CN_DURABLE_NUMBER_END && p->index < CN_DURABLE_NUMBER_END;
}

static bool valid_voters(const struct cn_voters *v, uint32_t n_min)
{
	if (v->n < n_min || v->n > CN_VOTERS_MAX || v->index >= CN_DURABLE_NUMBER_END) {
		return false;
	}
	for (uint32_t i = 0; i < CN_VOTERS_MAX; i++) {
		if (i < v->n ? v->ids[i] <= (i == 0 ? 0 : v->ids[i - 1]) : v->ids[i] != 0) {
			return false;
		}
	}
	return true;
}

static bool valid_answer(const struct cn_durable_answer *a)
{
	return valid_number(a->epoch) && valid_point(&a->last) && a->mark <= CN_MARK_REBOOT &&
	       a->replicas != 0 && a->replicas <= CN_VOTERS_MAX && valid_voters(&a->voters, 0) &&
	       a->voters.index <= a->last.index && valid_voters(&a->founders, 0) &&
	       a->founders.index == 0;
}

static bool valid_writes(const struct cn_durable_msg *m)
{
	struct cn_rd r = cn_rd_init(m->data, m->len, false);

	do {
		uint64_t len = cn_rd_u64(&r);

		if ((len & ~CN_DURABLE_WRITE_OP) > CORONET_WRITE_MAX) {
			return false;
		}
		cn_rd_skip(&r, cn_durable_write_size(len) - sizeof(struct cn_durable_write));
	} while (cn_rd_left(&r) != 0);
	return cn_rd_ok(&r) && valid_number(m->writes.number);
}

static bool valid_entries(const struct cn_durable_msg *m)
{
	for (size_t at = 0; at < m->len;) {
		const struct cn_entry *e = cn_entry_at(m->data + at, m->len - at);

		if (e == NULL ||
			(e->kind == CN_ENTRY_VOTERS && !valid_voters(cn_entry_data(e), 1))) {
			return false;
		}
		at += cn_entry_size(e->len);
	}
	return m->len <= CN_ENTRY_SIZE_MAX;
}

static bool valid_digest(const struct cn_durable_digest *d)
{
	return d->result >= CN_DIGEST_DONE && d->result <= CN_DIGEST_FAILED &&
	       valid_point(&d->point) && valid_voters(&d->voters, 0) &&
	       d->present.n <= CN_VOTERS_MAX &&
	       (d->next_part == 0 || d->next_part > d->request.part);
}

static bool valid_verdicts(const struct cn_durable_msg *m)
{
	struct cn_rd r = cn_rd_init(m->data, m->len, false);
	struct cn_durable_verdict v;

	do {
		cn_rd_copy(&r, &v, sizeof v);
		if (!cn_rd_ok(&r) || v.id == 0 || v.difference > CN_DIFFERENCE_ODD) {
			return false;
		}
	} while (cn_rd_left(&r) != 0);
	return m->len / sizeof v <= (size_t)CN_DURABLE_VERDICTS_MAX;
}

static bool valid_request(const struct cn_durable_request *r)
{
	if (r->change == CN_DURABLE_UPGRADE || r->change == CN_DURABLE_SNAPSHOT) {
		return r->nonce != 0;
	}
	return r->id != 0 &&
	       (r->change == CN_DURABLE_ADD || r->change == CN_DURABLE_REMOVE ||
		       ((r->change == CN_DURABLE_TRUST || r->change == CN_DURABLE_HAND_OVER) &&
			       r->nonce != 0));
}

static bool valid_plan(const struct cn_upgrade_plan *plan)
{
	const uint64_t known = CN_UPGRADE_HIGHEST | CN_UPGRADE_IDENTITIES | CN_UPGRADE_BEGINS;

	return plan->from <= plan->to && (plan->flags & ~known) == 0;
}

static bool valid_sender(const struct cn_durable_header *h)
{
	return (h->id != 0 && h->incarnation != 0) || h->kind == CN_DURABLE_REQUEST ||
	       h->kind == CN_DURABLE_CHECK || h->kind == CN_DURABLE_VERDICTS;
}

static bool valid_body(const struct cn_durable_msg *m)
{
	switch (m->header.kind) {
	case CN_DURABLE_WRITES:
		return valid_writes(m);
	case CN_DURABLE_ENTRIES:
		return valid_number(m->fetch.index) && valid_entries(m);
	case CN_DURABLE_CHUNK:
		return m->len <= CORONET_CHUNK_MAX && valid_point(&m->chunk.snapshot.point) &&
		       valid_voters(&m->chunk.snapshot.voters, 1) &&
		       (m->chunk.snapshot.flags &
			       ~(uint64_t)(CN_SNAPSHOT_SERVICE | CN_SNAPSHOT_UPGRADED)) == 0;
	case CN_DURABLE_POSITION:
		return m->len == 0 && valid_point(&m->position.head) &&
		       valid_voters(&m->position.voters, 1);
	case CN_DURABLE_PROPOSE:
	case CN_DURABLE_PROPOSE_DIRECT:
	case CN_DURABLE_PROPOSE_SERVICE:
		return m->len == 0 && valid_number(m->propose.epoch);
	case CN_DURABLE_PROPOSE_UPGRADE:
		return m->len == 0 && valid_number(m->propose.epoch) &&
		       valid_plan(&m->propose.upgrade);
	case CN_DURABLE_ANSWER:
		return (m->len == 0 || m->len == sizeof(struct cn_version_range)) &&
		       valid_answer(&m->answer);
	case CN_DURABLE_VOTERS:
		return m->len == 0 && valid_voters(&m->change.voters, 1);
	case CN_DURABLE_FETCH:
		return m->len == 0 && valid_number(m->fetch.index);
	case CN_DURABLE_REQUEST:
		return m->len == 0 && valid_request(&m->request);
	case CN_DURABLE_UPGRADE_REPLY:
		return m->len == 0 && valid_voters(&m->upgrade_reply.voters, 0) &&
		       m->upgrade_reply.outcome != 0 &&
		       m->upgrade_reply.outcome < CN_UPGRADE_N_OUTCOMES;
	case CN_DURABLE_REPLY:
		return m->len == 0 && valid_voters(&m->reply.voters, 1) &&
		       m->reply.outcome >= CN_DURABLE_DONE && m->reply.outcome <= CN_DURABLE_LIMIT;
	case CN_DURABLE_DIGEST:
		return m->len == 0 && valid_digest(&m->digest);
	case CN_DURABLE_VERDICTS:
		return valid_verdicts(m);
	default:
		return m->len == 0;
	}
}

bool cn_durable_wire_decode(const void *data, size_t len, struct cn_durable_msg *ret)
{
	struct cn_rd r = cn_rd_init(data, len, false);
	struct cn_durable_header *h = &ret->header;

	cn_rd_copy(&r, h, sizeof *h);
	if (h->magic != CN_DURABLE_MAGIC || h->kind == 0 || h->kind >= CN_DURABLE_N_KINDS ||
		!valid_sender(h)) {
		return false;
	}
	cn_rd_copy(&r, (uint8_t *)ret + sizeof *h, cn_durable_wire_head_len(h->kind) - sizeof *h);
	ret->len = cn_rd_left(&r);
	ret->data = cn_rd_take(&r, ret->len);
	return cn_rd_ok(&r) && valid_body(ret);
}

bool cn_durable_record_decode(const void *data, size_t len, struct cn_durable_record *ret)
{
	struct cn_rd r = cn_rd_init(data, len, false);

	cn_rd_copy(&r, ret, sizeof *ret);
	return cn_rd_ok(&r) && ret->magic == CN_DURABLE_MAGIC && ret->id != 0 &&
	       ret->incarnation != 0 && valid_number(ret->epoch) &&
	       ret->logged < CN_DURABLE_NUMBER_END;
}

size_t cn_durable_request_encode(const struct cn_durable_request *request, void *buf)
{
	struct cn_durable_msg m = {
		.header = {.magic = CN_DURABLE_MAGIC, .kind = CN_DURABLE_REQUEST},
		.request = *request};
	size_t len = cn_durable_wire_head_len(CN_DURABLE_REQUEST);

	memcpy(buf, &m, len);
	return len;
}

bool cn_durable_reply_decode(const void *data, size_t len, struct cn_durable_reply *ret)
{
	struct cn_durable_msg m;

	if (!cn_durable_wire_decode(data, len, &m) || m.header.kind != CN_DURABLE_REPLY) {
		return false;
	}
	*ret = m.reply;
	return true;
}

bool cn_upgrade_reply_decode(const void *data, size_t len, struct cn_upgrade_reply *ret)
{
	struct cn_durable_msg m;

	if (!cn_durable_wire_decode(data, len, &m) || m.header.kind != CN_DURABLE_UPGRADE_REPLY) {
		return false;
	}
	*ret = m.upgrade_reply;
	return true;
}
