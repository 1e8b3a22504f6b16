/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Implementation of the flight recorder. Its writer is the thread it belongs to; it may be read
 * by a process that is dying, so that reading takes no lock and allocates nothing.
 */
#include "dataplane/core/recorder.h"

#include "rings/base/assert.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

/** Words of a record: what is read and written at once. */
#define WORDS (sizeof(struct cn_record) / sizeof(uint64_t))

struct cn_recorder {
	uint32_t cap;
	uint32_t count; /**< records ever written; the next one's number */
	_Alignas(CN_CACHE_LINE) uint64_t words[][WORDS];
};

size_t cn_recorder_size(uint32_t cap)
{
	return sizeof(struct cn_recorder) + (size_t)cap * sizeof(struct cn_record);
}

struct cn_recorder *cn_recorder_init(void *mem, uint32_t cap)
{
	struct cn_recorder *r = mem;

	cn_assert(mem != NULL && CN_IS_POW2(cap) && cap >= 2);
	memset(r, 0, sizeof *r);
	r->cap = cap;
	return r;
}

void cn_recorder_note(struct cn_recorder *r, cn_ns at, enum cn_recorder_kind kind, uint32_t a,
	uint32_t b, uint64_t v)
{
	struct cn_record rec;
	uint64_t words[WORDS];
	uint64_t *to;

	if (r == NULL) {
		return;
	}
	cn_assert(kind < CN_REC_N);
	rec = (struct cn_record){
		.at = at, .count = r->count, .kind = (uint16_t)kind, .a = a, .b = b, .v = v};
	memcpy(words, &rec, sizeof words);
	to = r->words[rec.count & (r->cap - 1)];
	/* Pairs with the acquire in read_one(): who sees a word sees the number before it, too. */
	for (uint32_t i = 0; i < WORDS; i++) {
		__atomic_store_n(&to[i], words[i], __ATOMIC_RELEASE);
	}
	/* Pairs with the acquire in cn_recorder_read(): the record before its number. */
	__atomic_store_n(&r->count, rec.count + 1, __ATOMIC_RELEASE);
}

/** Copies record i. @return false: the writer has come round to its place, or may be about to */
static bool read_one(const struct cn_recorder *r, uint32_t i, struct cn_record *ret)
{
	const uint64_t *from = r->words[i & (r->cap - 1)];
	uint64_t words[WORDS];

	for (uint32_t k = 0; k < WORDS; k++) {
		words[k] = __atomic_load_n(&from[k], __ATOMIC_ACQUIRE);
	}
	memcpy(ret, words, sizeof *ret);
	return __atomic_load_n(&r->count, __ATOMIC_RELAXED) - i < r->cap;
}

uint32_t cn_recorder_read(const struct cn_recorder *r, struct cn_record *ret, uint32_t max)
{
	uint32_t end = __atomic_load_n(&r->count, __ATOMIC_ACQUIRE);
	uint32_t n = CN_MIN(CN_MIN(end, r->cap - 1), max);
	uint32_t got = 0;

	for (uint32_t i = end - n; i != end; i++) {
		if (read_one(r, i, &ret[got])) {
			got++;
		}
	}
	return got;
}

/** How a kind is printed. */
struct kind_text {
	const char *name;
	const char *a;
	const char *b;
	const char *v;
};

static const struct kind_text kind_texts[CN_REC_N] = {
#define CN_RECORDER_TEXT(kind, a_, b_, v_) [CN_REC_##kind] = {#kind, a_, b_, v_},
	CN_RECORDER_KINDS(CN_RECORDER_TEXT)
#undef CN_RECORDER_TEXT
};

int cn_recorder_print(const struct cn_record *rec, char *buf, size_t cap)
{
	const struct kind_text *k = &kind_texts[rec->kind < CN_REC_N ? rec->kind : CN_REC_NONE];

	return snprintf(buf, cap, "%llu.%09llu %s %s=%u %s=%u %s=%llu",
		(unsigned long long)(rec->at / 1000000000u),
		(unsigned long long)(rec->at % 1000000000u), k->name, k->a, rec->a, k->b, rec->b,
		k->v, (unsigned long long)rec->v);
}
