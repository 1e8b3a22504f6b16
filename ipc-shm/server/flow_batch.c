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
	uint64_t known = f->ring.cap - (f->ring.head - f->ring.released);

	return !f->closed && !f->ring.bad && f->backlog == 0 &&
	       (known >= need || cn_spsc_var_room(&f->ring) >= need);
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

/** Always inlined: with a constant head_len a head is copied without a call. @return their end */
static inline __attribute__((always_inline)) uint8_t *write_records(
	uint8_t *at, const struct cn_batch *b, struct cn_batch_form form, uint32_t head_len)
{
	const uint8_t *from = b->data;
	size_t fixed = head_len - sizeof(uint64_t);
	uint64_t counter;

	memcpy(&counter, (const uint8_t *)form.head + fixed, sizeof counter);
	for (uint32_t i = 0; i < b->n; i++) {
		bool begun = i == 0 && b->n_fragments != 0;
		uint32_t here = cn_batch_len(b, i);
		uint32_t len = (begun ? b->fragments_len : 0) + here - form.skip;
		uint8_t *to = cn_spsc_var_header_write(at, head_len + len, form.type, 0);

		__builtin_prefetch(at + PREFETCH, 1);
		__builtin_prefetch(at + PREFETCH + CN_CACHE_LINE, 1);
		memcpy(to, form.head, fixed);
		memcpy(to + fixed, &counter, sizeof counter);
		if (begun) {
			gather(to + head_len, b, form.skip);
		} else {
			memcpy(to + head_len, from + form.skip, len);
		}
		counter += form.step;
		from += here;
		at += CN_SPSC_VAR_BYTES(head_len + len);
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
