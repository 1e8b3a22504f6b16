/* SPDX-License-Identifier: BSD-3-Clause */
/* The encoding of a replica's report; see replica_report.h. */
#include "ipc-shm/proto/replica_report.h"

#include "rings/base/bytes.h"

#define FLAG_DURABLE  0x1u
#define FLAG_COPY     0x2u
#define FLAG_EXTENDED 0x4u /**< the fields from `commit` on follow the sentence */
#define FLAG_SERVICE  0x8u /**< `service` follows those */

#define HOST_IS_BIG_ENDIAN (__BYTE_ORDER__ == __ORDER_BIG_ENDIAN__)

static void put_u32(struct cn_wr *w, uint32_t v)
{
	cn_wr_u32(w, HOST_IS_BIG_ENDIAN ? __builtin_bswap32(v) : v);
}

static void put_u64(struct cn_wr *w, uint64_t v)
{
	cn_wr_u64(w, HOST_IS_BIG_ENDIAN ? __builtin_bswap64(v) : v);
}

static void put_extension(struct cn_wr *w, const struct cn_replica_report *r)
{
	put_u64(w, r->commit.group[0]);
	put_u64(w, r->commit.group[1]);
	put_u64(w, r->commit.voters_index);
	put_u64(w, r->commit.time_ns);
	put_u64(w, r->commit.epoch);
	put_u64(w, r->commit.index);
	put_u64(w, r->clock_ns);
	put_u64(w, (uint64_t)r->skew_ns);
	put_u64(w, r->sync_ns);
	put_u64(w, r->wait_ns);
	put_u32(w, r->warning);
	cn_wr_u8(w, r->caveat);
	cn_wr_u8(w, r->mode);
	put_u32(w, r->sequencer);
}

static void get_extension(struct cn_rd *rd, struct cn_replica_report *r)
{
	r->commit.group[0] = cn_rd_u64(rd);
	r->commit.group[1] = cn_rd_u64(rd);
	r->commit.voters_index = cn_rd_u64(rd);
	r->commit.time_ns = cn_rd_u64(rd);
	r->commit.epoch = cn_rd_u64(rd);
	r->commit.index = cn_rd_u64(rd);
	r->clock_ns = cn_rd_u64(rd);
	r->skew_ns = (int64_t)cn_rd_u64(rd);
	r->sync_ns = cn_rd_u64(rd);
	r->wait_ns = cn_rd_u64(rd);
	r->warning = cn_rd_u32(rd);
	r->caveat = cn_rd_u8(rd);
	r->mode = cn_rd_u8(rd);
	r->sequencer = cn_rd_u32(rd);
}

static void put_service(struct cn_wr *w, const struct cn_service_report *s)
{
	put_u32(w, s->state);
	put_u32(w, s->sessions);
	put_u32(w, s->timers);
	put_u32(w, s->unread_bytes);
	put_u32(w, s->clients);
	put_u32(w, s->followers);
	put_u64(w, s->refused);
}

static void get_service(struct cn_rd *rd, struct cn_service_report *s)
{
	s->state = cn_rd_u32(rd);
	s->sessions = cn_rd_u32(rd);
	s->timers = cn_rd_u32(rd);
	s->unread_bytes = cn_rd_u32(rd);
	s->clients = cn_rd_u32(rd);
	s->followers = cn_rd_u32(rd);
	s->refused = cn_rd_u64(rd);
}

size_t cn_replica_report_encode(const struct cn_replica_report *r, uint8_t *dst)
{
	struct cn_wr w = cn_wr_init(dst, CN_REPLICA_REPORT_FIXED_MAX);
	const bool extended = r->clock_ns != 0;
	const bool has_service = r->service.state != CN_SERVICE_OFF;
	uint8_t why_len = 0;

	cn_assert(r->replicas <= CN_REPLICA_REPORT_VOTERS);
	while (why_len < CN_REPLICA_REPORT_WHY - 1 && r->why[why_len] != '\0') {
		why_len++;
	}
	put_u64(&w, r->ring);
	put_u64(&w, r->index);
	put_u64(&w, r->lag);
	put_u64(&w, r->loaded);
	put_u64(&w, r->disk_bytes);
	put_u64(&w, r->disk_free);
	put_u64(&w, r->rollbacks);
	put_u32(&w, r->id);
	put_u32(&w, r->reason);
	cn_wr_u8(&w, r->state);
	cn_wr_u8(&w, (uint8_t)((r->durable ? FLAG_DURABLE : 0) | (r->is_copy ? FLAG_COPY : 0) |
			       (extended ? FLAG_EXTENDED : 0) | (has_service ? FLAG_SERVICE : 0)));
	cn_wr_u8(&w, r->replicas);
	cn_wr_u8(&w, why_len);
	for (uint32_t i = 0; r->durable && i < r->replicas; i++) {
		put_u32(&w, r->voters[i]);
	}
	cn_wr_copy(&w, r->why, why_len);
	if (extended) {
		put_extension(&w, r);
	}
	if (has_service) {
		put_service(&w, &r->service);
	}
	return (size_t)(w.p - dst) + cn_report_sections_encode(&r->sections, w.p);
}

bool cn_replica_report_decode(const uint8_t *data, size_t len, struct cn_replica_report *ret)
{
	struct cn_rd rd = cn_rd_init(data, len, HOST_IS_BIG_ENDIAN);
	struct cn_replica_report r = {0};
	uint8_t flags;
	uint8_t why_len;

	r.ring = cn_rd_u64(&rd);
	r.index = cn_rd_u64(&rd);
	r.lag = cn_rd_u64(&rd);
	r.loaded = cn_rd_u64(&rd);
	r.disk_bytes = cn_rd_u64(&rd);
	r.disk_free = cn_rd_u64(&rd);
	r.rollbacks = cn_rd_u64(&rd);
	r.id = cn_rd_u32(&rd);
	r.reason = cn_rd_u32(&rd);
	r.state = cn_rd_u8(&rd);
	flags = cn_rd_u8(&rd);
	r.durable = (flags & FLAG_DURABLE) != 0;
	r.is_copy = (flags & FLAG_COPY) != 0;
	r.replicas = cn_rd_u8(&rd);
	why_len = cn_rd_u8(&rd);
	if (r.state < CN_REPLICA_REPORT_WAITING || r.state > CN_REPLICA_REPORT_READY ||
		r.replicas > CN_REPLICA_REPORT_VOTERS || why_len >= CN_REPLICA_REPORT_WHY) {
		return false;
	}
	for (uint32_t i = 0; r.durable && i < r.replicas; i++) {
		r.voters[i] = cn_rd_u32(&rd);
	}
	for (uint32_t i = 0; i < why_len; i++) {
		uint8_t byte = cn_rd_u8(&rd);

		r.why[i] = (char)(byte >= ' ' && byte <= '~' ? byte : '?');
	}
	if (flags & FLAG_EXTENDED) {
		get_extension(&rd, &r);
	}
	if (flags & FLAG_SERVICE) {
		get_service(&rd, &r.service);
	}
	if (!cn_rd_ok(&rd)) {
		return false;
	}
	cn_report_sections_decode(data + len - cn_rd_left(&rd), cn_rd_left(&rd), &r.sections);
	*ret = r;
	return true;
}

bool cn_replica_report_supersedes(
	const struct cn_replica_report *r, const struct cn_replica_report *kept)
{
	const struct cn_commit_point *a = &r->commit;
	const struct cn_commit_point *b = &kept->commit;

	if (!cn_commit_point_is_set(a)) {
		return false;
	}
	if (!cn_commit_point_is_set(b) || cn_group_id_replaces(a->group, b->group)) {
		return true;
	}
	if (a->group[0] == b->group[0] && a->group[1] == b->group[1]) {
		return r->is_copy ? !cn_commit_point_is_later(b, a)
				  : cn_commit_point_is_later(a, b);
	}
	return r->is_copy && !cn_group_id_replaces(b->group, a->group);
}
