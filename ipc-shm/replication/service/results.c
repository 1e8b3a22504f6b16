/* SPDX-License-Identifier: BSD-3-Clause */
/* The buffer of results; see results.h. */
#include "ipc-shm/replication/service/results.h"

#include "rings/base/assert.h"

static size_t part_len(const struct cn_results *r)
{
	return r->ring.cap / CN_RESULTS_PARTS;
}

/** @return the frame at *offset, and moves that behind it */
static const struct cn_service_frame *take(const struct cn_results *r, uint64_t *offset)
{
	const struct cn_service_frame *f = cn_durable_ring_at(&r->ring, offset);

	*offset += cn_service_frame_size(f);
	return f;
}

static bool allocate(struct cn_results *r, size_t cap)
{
	cn_assert(cap >= CN_RESULTS_PARTS);
	r->starts = cn_buffer_reserve(&r->memory, CN_RESULTS_PARTS * sizeof *r->starts + cap);
	if (r->starts != NULL) {
		cn_durable_ring_init(&r->ring, r->starts + CN_RESULTS_PARTS, cap);
	}
	return r->starts != NULL;
}

bool cn_results_add(struct cn_results *r, size_t cap, const struct cn_log_point *write,
	const void *data, size_t len)
{
	const struct cn_service_frame f = {.len = (uint32_t)len,
		.kind = CN_SERVICE_RESULT,
		.number = cn_result_next_number(r->last, write->index),
		.serial = write->chain,
		.index = write->index};
	const size_t size = cn_service_frame_size(&f);
	uint8_t *room;

	cn_assert(2 * size <= cap && write->index >= r->last.index);
	if (r->starts == NULL && !allocate(r, cap)) {
		return false;
	}
	while ((room = cn_durable_ring_push(&r->ring, size)) == NULL) {
		r->dropped = cn_result_point_of(take(r, &r->ring.start));
	}
	memcpy(room, &f, sizeof f);
	if (len != 0) {
		memset(room + size - 8, 0, 8);
		memcpy(room + sizeof f, data, len);
	}
	for (; r->n_parts * part_len(r) <= r->ring.end - size; r->n_parts++) {
		r->starts[r->n_parts % CN_RESULTS_PARTS] = r->ring.end - size;
	}
	r->last = cn_result_point_of(&f);
	return true;
}

void cn_results_clear(struct cn_results *r)
{
	cn_buffer_free(&r->memory);
	*r = (struct cn_results){0};
}

/** @return an offset in the buffer that is at most a part before the first result behind `last` */
static uint64_t approach(const struct cn_results *r, struct cn_result_point last)
{
	uint64_t best = r->ring.start;

	for (uint64_t lo = r->ring.start / part_len(r) + 1, hi = r->n_parts; lo < hi;) {
		const uint64_t middle = lo + (hi - lo) / 2;
		uint64_t offset = r->starts[middle % CN_RESULTS_PARTS];

		if (cn_result_is_before(last, cn_result_point_of(take(r, &offset)))) {
			hi = middle;
		} else {
			best = r->starts[middle % CN_RESULTS_PARTS];
			lo = middle + 1;
		}
	}
	return best;
}

uint64_t cn_results_seek(
	const struct cn_results *r, struct cn_result_point last, struct cn_result_point *ret_before)
{
	uint64_t offset = r->starts != NULL ? approach(r, last) : r->ring.end;

	*ret_before = r->dropped;
	for (uint64_t behind = offset; offset != r->ring.end; offset = behind) {
		const struct cn_result_point point = cn_result_point_of(take(r, &behind));

		if (cn_result_is_before(last, point)) {
			break;
		}
		*ret_before = point;
	}
	return offset;
}

void cn_results_copy(
	const struct cn_results *r, uint64_t *offset, struct cn_buffer *output, size_t limit)
{
	cn_assert(*offset >= r->ring.start && *offset <= r->ring.end);
	while (*offset != r->ring.end && output->len < limit && !output->failed) {
		const struct cn_service_frame *first = take(r, offset);
		size_t len = cn_service_frame_size(first);

		while (output->len + len < limit && cn_durable_ring_continues(&r->ring, *offset)) {
			len += cn_service_frame_size(take(r, offset));
		}
		cn_buffer_add(output, first, len);
	}
}
