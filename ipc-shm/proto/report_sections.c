/* SPDX-License-Identifier: BSD-3-Clause */
/* The sections of a replica's report; see report_sections.h. */
#include "ipc-shm/proto/report_sections.h"

#include "rings/base/bits.h"
#include "rings/base/bytes.h"

/** The highest that takes five bytes, so that all lines fit a section [s]. */
#define REFUSAL_TIME_MAX (((uint64_t)1 << 35) - 1)

/* Numbers in a body. */

/** LEB128: seven bits a byte, the lowest first, so at most 10 bytes. */
static void put_number(struct cn_wr *w, uint64_t v)
{
	for (; v >= 0x80; v >>= 7) {
		cn_wr_u8(w, (uint8_t)(v | 0x80));
	}
	cn_wr_u8(w, (uint8_t)v);
}

static uint64_t get_number(struct cn_rd *rd)
{
	uint64_t v = 0;
	uint8_t byte = 0x80;

	for (uint32_t shift = 0; shift < 64 && (byte & 0x80) != 0; shift += 7) {
		byte = cn_rd_u8(rd);
		v |= (uint64_t)(byte & 0x7f) << shift;
	}
	return v;
}

/* The sections. */

static void put_times(struct cn_wr *w, const struct cn_report_sections *s)
{
	for (const struct cn_durations *h = s->times; h < s->times + CN_TIME_N; h++) {
		put_number(w, h->sum_ns);
		for (uint32_t i = 0; i < CN_DURATIONS_BUCKETS; i++) {
			put_number(w, h->count[i]);
		}
	}
}

static void get_times(struct cn_rd *rd, struct cn_report_sections *s)
{
	for (struct cn_durations *h = s->times; h < s->times + CN_TIME_N; h++) {
		h->sum_ns = get_number(rd);
		for (uint32_t i = 0; i < CN_DURATIONS_BUCKETS; i++) {
			h->count[i] = get_number(rd);
		}
	}
}

static void put_activity(struct cn_wr *w, const struct cn_report_sections *s)
{
	put_number(w, s->activity.is_known);
	put_number(w, s->activity.epoch);
	put_number(w, s->activity.commits);
	put_number(w, s->activity.commits_per_1000_s);
	/* The causes stay last, so that a later release can add one. */
	for (uint32_t i = 0; i < CN_ELECT_N; i++) {
		put_number(w, s->activity.elections[i]);
	}
}

static void get_activity(struct cn_rd *rd, struct cn_report_sections *s)
{
	s->activity.is_known = get_number(rd) != 0;
	s->activity.epoch = get_number(rd);
	s->activity.commits = get_number(rd);
	s->activity.commits_per_1000_s = get_number(rd);
	for (uint32_t i = 0; i < CN_ELECT_N; i++) {
		s->activity.elections[i] = get_number(rd);
	}
}

static void put_refusals(struct cn_wr *w, const struct cn_report_sections *s)
{
	put_number(w, s->refusals.n_lines);
	for (uint32_t i = 0; i < CN_REFUSAL_LINES; i++) {
		const struct cn_refusal *line = &s->refusals.lines[i];
		size_t len = 0;

		while (len < sizeof line->text - 1 && line->text[len] != '\0') {
			len++;
		}
		put_number(w, line->count);
		put_number(w, CN_MIN(line->time_s, REFUSAL_TIME_MAX));
		cn_wr_u8(w, (uint8_t)len);
		cn_wr_copy(w, line->text, len);
	}
}

static void get_refusals(struct cn_rd *rd, struct cn_report_sections *s)
{
	s->refusals.n_lines = get_number(rd);
	for (uint32_t i = 0; i < CN_REFUSAL_LINES; i++) {
		struct cn_refusal *line = &s->refusals.lines[i];
		uint64_t time_s;
		size_t len;

		line->count = (uint32_t)get_number(rd);
		time_s = get_number(rd);
		line->time_s = CN_MIN(time_s, REFUSAL_TIME_MAX);
		len = cn_rd_u8(rd);
		memset(line->text, 0, sizeof line->text);
		for (size_t at = 0; at < len; at++) {
			const uint8_t c = cn_rd_u8(rd);

			if (at < sizeof line->text - 1) {
				line->text[at] = (char)(c >= ' ' && c < 0x7f ? c : '?');
			}
		}
	}
}

static void put_logic(struct cn_wr *w, const struct cn_report_sections *s)
{
	put_number(w, s->logic.verdict);
	put_number(w, s->logic.version);
	put_number(w, s->logic.min_version);
	put_number(w, s->logic.max_version);
	put_number(w, s->logic.first);
	put_number(w, s->logic.last);
}

static void get_logic(struct cn_rd *rd, struct cn_report_sections *s)
{
	s->logic.verdict = (uint32_t)get_number(rd);
	s->logic.version = (uint32_t)get_number(rd);
	s->logic.min_version = (uint32_t)get_number(rd);
	s->logic.max_version = (uint32_t)get_number(rd);
	s->logic.first = get_number(rd);
	s->logic.last = get_number(rd);
}

static void put_spans(struct cn_wr *w, const struct cn_report_sections *s)
{
	const struct cn_spans_report *r = &s->spans;

	put_number(w, r->run);
	put_number(w, r->from);
	put_number(w, r->epoch);
	cn_wr_u8(w, (uint8_t)r->n_peers);
	cn_wr_u8(w, (uint8_t)r->n_sums);
	for (uint32_t i = 0; i < r->n_peers; i++) {
		put_number(w, r->peers[i].id);
		put_number(w, r->peers[i].run);
		cn_wr_u8(w, (uint8_t)r->peers[i].match);
	}
	for (uint32_t i = 0; i < r->n_sums; i++) {
		put_number(w, r->sums[i].index);
		put_number(w, r->sums[i].sum);
	}
	put_number(w, r->asks);
}

static void get_spans(struct cn_rd *rd, struct cn_report_sections *s)
{
	struct cn_spans_report *r = &s->spans;

	r->run = (uint32_t)get_number(rd);
	r->from = get_number(rd);
	r->epoch = get_number(rd);
	r->n_peers = cn_rd_u8(rd);
	r->n_sums = cn_rd_u8(rd);
	if (r->n_peers > CN_SPANS_PEERS_MAX || r->n_sums > CN_SPANS_SUMS_MAX) {
		*r = (struct cn_spans_report){0};
		return;
	}
	for (uint32_t i = 0; i < r->n_peers; i++) {
		r->peers[i].id = (uint32_t)get_number(rd);
		r->peers[i].run = (uint32_t)get_number(rd);
		r->peers[i].match = cn_rd_u8(rd);
	}
	for (uint32_t i = 0; i < r->n_sums; i++) {
		r->sums[i].index = get_number(rd);
		r->sums[i].sum = get_number(rd);
	}
	r->asks = get_number(rd);
}

static void put_fitness(struct cn_wr *w, const struct cn_report_sections *s)
{
	put_number(w, s->fitness.doubts);
	put_number(w, s->fitness.valid_until_s);
}

static void get_fitness(struct cn_rd *rd, struct cn_report_sections *s)
{
	s->fitness.doubts = (uint32_t)get_number(rd);
	s->fitness.valid_until_s = get_number(rd);
}

static void put_past(struct cn_wr *w, const struct cn_report_sections *s)
{
	put_number(w, s->past.differed_at);
	for (uint32_t i = 0; i < CN_PAST_EPOCHS; i++) {
		put_number(w, s->past.epochs[i].epoch);
		put_number(w, s->past.epochs[i].index);
		put_number(w, s->past.epochs[i].time_ns);
	}
}

static void get_past(struct cn_rd *rd, struct cn_report_sections *s)
{
	s->past.differed_at = get_number(rd);
	for (uint32_t i = 0; i < CN_PAST_EPOCHS; i++) {
		s->past.epochs[i].epoch = get_number(rd);
		s->past.epochs[i].index = get_number(rd);
		s->past.epochs[i].time_ns = get_number(rd);
	}
}

static void put_damage(struct cn_wr *w, const struct cn_report_sections *s)
{
	put_number(w, s->damage.is_known);
	put_number(w, s->damage.is_waiting);
	put_number(w, s->damage.is_lost);
	put_number(w, s->damage.n_repaired);
	put_number(w, s->damage.offset);
}

static void get_damage(struct cn_rd *rd, struct cn_report_sections *s)
{
	s->damage.is_known = get_number(rd) != 0;
	s->damage.is_waiting = get_number(rd) != 0;
	s->damage.is_lost = get_number(rd) != 0;
	s->damage.n_repaired = get_number(rd);
	s->damage.offset = get_number(rd);
}

static void put_snapshot(struct cn_wr *w, const struct cn_report_sections *s)
{
	put_number(w, s->snapshot.index);
	put_number(w, s->snapshot.round_len);
	put_number(w, s->snapshot.claim);
}

static void get_snapshot(struct cn_rd *rd, struct cn_report_sections *s)
{
	s->snapshot.index = get_number(rd);
	s->snapshot.round_len = get_number(rd);
	s->snapshot.claim = get_number(rd);
}

/** `get` reads zeros beyond the end of the body that was sent. */
static const struct section {
	enum cn_report_section_type type;
	void (*put)(struct cn_wr *w, const struct cn_report_sections *s);
	void (*get)(struct cn_rd *rd, struct cn_report_sections *s);
} sections[] = {
	{CN_SECTION_LOGIC, put_logic, get_logic},
	{CN_SECTION_FITNESS, put_fitness, get_fitness},
	{CN_SECTION_SPANS, put_spans, get_spans},
	{CN_SECTION_PAST, put_past, get_past},
	{CN_SECTION_DAMAGE, put_damage, get_damage},
	{CN_SECTION_SNAPSHOT, put_snapshot, get_snapshot},
	{CN_SECTION_TIMES, put_times, get_times},
	{CN_SECTION_ACTIVITY, put_activity, get_activity},
	{CN_SECTION_REFUSALS, put_refusals, get_refusals},
};

/* Framing. */

size_t cn_report_sections_encode(const struct cn_report_sections *s, uint8_t *dst)
{
	struct cn_wr all = cn_wr_init(dst, CN_REPORT_SECTIONS_MAX);

	for (size_t i = 0; i < CN_ARRAY_LEN(sections); i++) {
		uint8_t body[CN_REPORT_SECTION_MAX];
		struct cn_wr w = cn_wr_init(body, sizeof body);
		size_t len;

		sections[i].put(&w, s);
		len = (size_t)(w.p - body);
		while (len != 0 && body[len - 1] == 0) {
			len--;
		}
		if (len != 0) {
			cn_wr_u8(&all, (uint8_t)sections[i].type);
			cn_wr_u8(&all, (uint8_t)len);
			cn_wr_u8(&all, (uint8_t)(len >> 8));
			cn_wr_copy(&all, body, len);
		}
	}
	return (size_t)(all.p - dst);
}

static void get_section(
	const struct section *kind, const uint8_t *data, size_t len, struct cn_report_sections *s)
{
	uint8_t body[CN_REPORT_SECTION_MAX] = {0};
	struct cn_rd rd = cn_rd_init(body, sizeof body, __BYTE_ORDER__ == __ORDER_BIG_ENDIAN__);

	memcpy(body, data, CN_MIN(len, sizeof body));
	kind->get(&rd, s);
}

void cn_report_sections_decode(const uint8_t *data, size_t len, struct cn_report_sections *ret)
{
	struct cn_rd rd = cn_rd_init(data, len, false);

	memset(ret, 0, sizeof *ret);
	while (cn_rd_left(&rd) != 0) {
		const uint8_t type = cn_rd_u8(&rd);
		const uint8_t low = cn_rd_u8(&rd);
		const size_t body_len = low | (size_t)cn_rd_u8(&rd) << 8;
		const uint8_t *body = cn_rd_take(&rd, body_len);

		for (size_t i = 0; body != NULL && i < CN_ARRAY_LEN(sections); i++) {
			if (sections[i].type == type) {
				get_section(&sections[i], body, body_len, ret);
			}
		}
	}
}
