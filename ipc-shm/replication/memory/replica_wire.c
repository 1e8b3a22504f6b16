/* SPDX-License-Identifier: BSD-3-Clause */
/* Encodes and validates the control messages of replicas. */
#include "ipc-shm/replication/memory/replica_wire.h"

#include "rings/base/bytes.h"

#define MAGIC         0xC052u
#define MAGIC_SWAPPED 0x52C0u
/** In the place of a lineage: there is none. */
#define NO_LINEAGE 2u

static void put_version(struct cn_wr *w, const struct cn_replica_version *v)
{
	cn_wr_u64(w, v->ring);
	cn_wr_u64(w, v->index);
	cn_wr_u64(w, v->digest);
}

static void get_version(struct cn_rd *r, struct cn_replica_version *ret)
{
	ret->ring = cn_rd_u64(r);
	ret->index = cn_rd_u64(r);
	ret->digest = cn_rd_u64(r);
}

static void put_flag(struct cn_wr *w, bool flag, uint32_t lineage)
{
	cn_wr_u32(w, flag ? lineage << 1 | 1u : 0);
}

/** Leaves *lineage as it is unless the flag is set. */
static bool get_flag(struct cn_rd *r, uint32_t *lineage)
{
	uint32_t word = cn_rd_u32(r);

	if (word != 0) {
		*lineage = word >> 1;
	}
	return word != 0;
}

static void put_status(struct cn_wr *w, const struct cn_replica_status *s)
{
	cn_wr_u32(w, s->replicas);
	put_flag(w, s->voter, NO_LINEAGE);
	put_flag(w, s->complete, s->lineage != 0 ? s->lineage : NO_LINEAGE);
	cn_wr_u64(w, s->backlog);
	put_version(w, &s->seen);
	put_version(w, &s->held);
}

static bool get_status(struct cn_rd *r, struct cn_replica_status *ret)
{
	uint32_t word = 0;

	ret->replicas = cn_rd_u32(r);
	ret->voter = get_flag(r, &word);
	ret->complete = get_flag(r, &word);
	ret->lineage = word % 2 != 0 ? word : 0;
	ret->is_too_old = (ret->voter || ret->complete) && word == 0;
	ret->backlog = cn_rd_u64(r);
	get_version(r, &ret->seen);
	get_version(r, &ret->held);
	return ret->replicas != 0 && ret->replicas <= CORONET_REPLICAS_MAX;
}

static void put_announce(struct cn_wr *w, const struct cn_replica_announce *a)
{
	cn_wr_u64(w, a->at.ring);
	cn_wr_u64(w, a->at.seq);
	put_version(w, &a->version);
	cn_wr_u64(w, a->bytes);
	cn_wr_u32(w, a->replicas);
	cn_wr_u32(w, a->n_members);
	for (uint32_t i = 0; i < a->n_members; i++) {
		cn_wr_u32(w, a->members[i].id.node);
		cn_wr_u32(w, a->members[i].id.pid);
		put_flag(w, a->members[i].current, a->lineage);
	}
}

static bool get_announce(struct cn_rd *r, struct cn_replica_announce *ret)
{
	ret->at.ring = cn_rd_u64(r);
	ret->at.seq = cn_rd_u64(r);
	get_version(r, &ret->version);
	ret->bytes = cn_rd_u64(r);
	ret->replicas = cn_rd_u32(r);
	ret->lineage = 0;
	ret->n_members = cn_rd_u32(r);
	if (ret->replicas > CORONET_REPLICAS_MAX || ret->n_members > ret->replicas ||
		ret->n_members <= ret->replicas / 2) {
		return false;
	}
	for (uint32_t i = 0; i < ret->n_members; i++) {
		ret->members[i].id.node = cn_rd_u32(r);
		ret->members[i].id.pid = cn_rd_u32(r);
		ret->members[i].current = get_flag(r, &ret->lineage);
		if (i != 0 && cn_replica_member_compare(
				      ret->members[i - 1].id, ret->members[i].id) >= 0) {
			return false;
		}
	}
	return true;
}

static void put_transfer(struct cn_wr *w, const struct cn_replica_transfer *t)
{
	cn_wr_u64(w, t->id.ring);
	cn_wr_u64(w, t->id.seq);
	cn_wr_u32(w, t->peer.node);
	cn_wr_u32(w, t->peer.pid);
	cn_wr_u64(w, t->count);
	cn_wr_u64(w, t->limit);
}

static bool get_transfer(struct cn_rd *r, bool chunk, struct cn_replica_transfer *ret)
{
	ret->id.ring = cn_rd_u64(r);
	ret->id.seq = cn_rd_u64(r);
	ret->peer.node = cn_rd_u32(r);
	ret->peer.pid = cn_rd_u32(r);
	ret->count = cn_rd_u64(r);
	ret->limit = cn_rd_u64(r);
	ret->len = chunk ? cn_rd_left(r) : 0;
	ret->data = cn_rd_take(r, ret->len);
	return ret->len <= CORONET_CHUNK_MAX;
}

static bool is_transfer(enum cn_replica_kind kind)
{
	return kind >= CN_REPLICA_REQUEST && kind <= CN_REPLICA_CANCEL;
}

size_t cn_replica_wire_encode(const struct cn_replica_msg *m, void *buf)
{
	struct cn_wr w = cn_wr_init(buf, CN_REPLICA_WIRE_MAX);

	cn_wr_u16(&w, MAGIC);
	cn_wr_u16(&w, (uint16_t)m->kind);
	cn_wr_u32(&w, 0);
	if (m->kind == CN_REPLICA_STATUS) {
		put_status(&w, &m->status);
	} else if (m->kind == CN_REPLICA_ANNOUNCE) {
		put_announce(&w, &m->announce);
	} else if (is_transfer(m->kind)) {
		put_transfer(&w, &m->transfer);
	}
	return (size_t)(w.p - (uint8_t *)buf);
}

bool cn_replica_wire_decode(const void *data, size_t len, struct cn_replica_msg *ret)
{
	struct cn_rd r = cn_rd_init(data, len, false);
	uint16_t magic = cn_rd_u16(&r);
	uint16_t kind;
	bool valid = true;

	r = cn_rd_init(data, len, magic == MAGIC_SWAPPED);
	magic = cn_rd_u16(&r);
	kind = cn_rd_u16(&r);
	if (magic != MAGIC || kind < CN_REPLICA_STATUS || kind > CN_REPLICA_LOADED ||
		cn_rd_u32(&r) != 0) {
		return false;
	}
	ret->kind = (enum cn_replica_kind)kind;
	if (kind == CN_REPLICA_STATUS) {
		valid = get_status(&r, &ret->status);
	} else if (kind == CN_REPLICA_ANNOUNCE) {
		valid = get_announce(&r, &ret->announce);
	} else if (is_transfer(ret->kind)) {
		valid = get_transfer(&r, kind == CN_REPLICA_CHUNK, &ret->transfer);
	}
	return valid && cn_rd_ok(&r) && cn_rd_left(&r) == 0;
}
