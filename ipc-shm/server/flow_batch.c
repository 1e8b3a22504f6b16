/* SPDX-License-Identifier: BSD-3-Clause */
/* Batches of events; see flow_batch.h. The client can write its queue, so nothing is read back. */
#include "ipc-shm/server/flow_batch.h"

#include "ipc-shm/proto/compact.h"
#include "ipc-shm/proto/native.h"

#include <string.h>

/** How far ahead the queue is prefetched [bytes]: it is larger than the nearest caches. */
#define PREFETCH 1024u

bool cn_flow_batch_fits(struct cn_flow *f, const struct cn_batch *b, uint32_t head_len)
{
	uint64_t need = b->bytes + b->n * (CN_SPSC_VAR_BYTES(head_len) + CN_SPSC_VAR_ALIGN);

	return !f->closed && f->backlog == 0 && cn_spsc_var_has_room(&f->ring, need);
}

/** Copies the first message, which began in earlier frames, without its first `skip` bytes. */
static void gather(uint8_t *to, const struct cn_batch *b, uint32_t skip)
{
	for (uint32_t i = 0; i < b->n_fragments; i++) {
		memcpy(to, b->fragments[i].data + skip, b->fragments[i].len - skip);
		to += b->fragments[i].len - skip;
		skip = 0;
	}
	memcpy(to, b->data, cn_batch_len(b, 0));
}

/** Writes a record's header and head, which ends in the counter. @return where the body goes */
static CN_ALWAYS_INLINE uint8_t *begin_record(
	uint8_t *at, struct cn_batch_form form, uint32_t len, uint64_t counter)
{
	uint8_t *to = cn_spsc_var_header_write(at, form.head_len + len, form.type, 0);

	__builtin_prefetch(at + PREFETCH, 1);
	__builtin_prefetch(at + PREFETCH + CN_CACHE_LINE, 1);
	to = mempcpy(to, form.head, form.head_len - sizeof counter);
	return mempcpy(to, &counter, sizeof counter);
}

/** Always inlined: with a constant head_len a head is copied without a call. @return their end */
static CN_ALWAYS_INLINE uint8_t *write_records(
	uint8_t *at, const struct cn_batch *batch, struct cn_batch_form form, uint32_t head_len)
{
	/* A copy, or each store into the queue would have it read again. */
	const struct cn_batch b = *batch;
	const uint8_t *from = b.data;
	uint64_t counter;
	size_t i = 0;

	form.head_len = head_len;
	memcpy(&counter, (const uint8_t *)form.head + head_len - sizeof counter, sizeof counter);
	if (b.n_fragments != 0) {
		uint32_t len = b.fragments_len + cn_batch_len(&b, 0) - form.skip;

		gather(begin_record(at, form, len, counter), batch, form.skip);
		at += CN_SPSC_VAR_BYTES(head_len + len);
		from += cn_batch_len(&b, i++);
		counter += form.step;
	}
	for (; i < b.n; i++, counter += form.step) {
		uint32_t len = cn_batch_len(&b, i) - form.skip;
		uint8_t *to = begin_record(at, form, len, counter);
		const uint8_t *body = from + form.skip;

		at += CN_SPSC_VAR_BYTES(head_len + len);
		from = body + len;
		memcpy(to, body, len);
	}
	return at;
}

void cn_flow_batch_write(
	struct cn_flow *f, const struct cn_batch *b, const struct cn_batch_form *form)
{
	uint8_t *begin = cn_spsc_var_space(&f->ring);
	uint8_t *end;

	switch (form->head_len) {
	case sizeof(struct cn_event_native_message):
		end = write_records(begin, b, *form, sizeof(struct cn_event_native_message));
		break;
	case sizeof(struct cn_event_cpg_compact):
		end = write_records(begin, b, *form, sizeof(struct cn_event_cpg_compact));
		break;
	default:
		end = write_records(begin, b, *form, form->head_len);
		break;
	}
	cn_spsc_var_commit_space(&f->ring, (uint64_t)(end - begin));
	CN_FIGURE_ADD(f->count, b->n);
}
