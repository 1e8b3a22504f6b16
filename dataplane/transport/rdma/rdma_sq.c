/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Send queues; see rdma_sq.h. Completions are asked for selectively: for the last work request of a
 * batch in which buffers are held, and for every CN_RDMA_SIGNAL-th otherwise, so that the queue
 * never fills up with what nobody reports.
 */
#include "dataplane/transport/rdma/rdma_sq.h"

#include "dataplane/transport/rdma/rdma_mem.h"
#include "dataplane/transport/rdma/rdma_note.h"
#include "rings/base/assert.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

int cn_rdma_sq_init(
	struct cn_rdma_sq *q, struct ibv_qp *qp, uint32_t serial, uint32_t cap, uint32_t inline_max)
{
	cn_assert(CN_IS_POW2(cap));
	q->qp = qp;
	q->serial = serial;
	q->cap = cap;
	q->inline_max = inline_max;
	q->held = calloc(cap, sizeof q->held[0]); // NOLINT(bugprone-sizeof-expression): pointers
	return q->held != NULL ? 0 : -ENOMEM;
}

void cn_rdma_sq_fini(struct cn_rdma_sq *q)
{
	free(q->held);
	q->held = NULL;
}

/** A copy where the device can reach it; its only holder is the work request. */
static struct cn_rdma_buf *copy_of(struct cn_transport *t, const struct cn_frame *piece)
{
	struct cn_rdma_mem *m = t->mem;
	struct cn_rdma_buf *b = piece->len <= m->elem_size ? cn_rdma_mem_take(m) : NULL;

	if (b == NULL) {
		t->rdma.tx_drop_nobuf++;
		return NULL;
	}
	memcpy(b->frame.buf, piece->data, piece->len);
	b->frame.data = b->frame.buf;
	t->rdma.tx_copied++;
	return b;
}

/** Marks the last work request of the batch if somebody has to hear of it. */
static void sign(struct cn_transport *t, struct cn_rdma_sq *q)
{
	struct ibv_send_wr *wr = &q->wr[q->n - 1];

	wr->next = NULL;
	if (q->holds || q->silent >= CN_RDMA_SIGNAL) {
		wr->send_flags |= IBV_SEND_SIGNALED;
		q->silent = 0;
		t->rdma.tx_signalled++;
	}
}

/** Takes the last n work requests out of the books: the device has not taken them. */
static void unpost(struct cn_transport *t, struct cn_rdma_sq *q, uint32_t n)
{
	for (uint32_t i = 0; i < n; i++) {
		struct cn_rdma_buf **b = &q->held[--q->head & (q->cap - 1)];
		if (*b != NULL) {
			cn_rdma_mem_release(t->mem, *b);
			*b = NULL;
		}
	}
	q->silent = CN_RDMA_SIGNAL; /* what was to be signalled may be among them */
}

void cn_rdma_sq_post(struct cn_transport *t, struct cn_rdma_sq *q)
{
	struct ibv_send_wr *bad = q->wr;
	int rc = EIO;

	if (q->n == 0) {
		return;
	}
	if (t->sealer.n_pending != 0) {
		cn_rdma_seal_finish(t);
	}
	sign(t, q);
	if (!q->failed) {
		rc = t->port->v->send(q->qp, q->wr, &bad);
		t->rdma.tx_posts++;
	}
	if (rc != 0) {
		uint32_t posted = bad >= q->wr && bad < q->wr + q->n ? (uint32_t)(bad - q->wr) : 0;
		t->rdma.post_errors += !q->failed;
		unpost(t, q, q->n - posted);
		/* A full queue empties again; anything else ends it, and so does half a frame. */
		if (rc != ENOMEM || q->needed >> posted != 0) {
			cn_rdma_sq_fail(t, q);
		}
	} else if (q->silent == 0) {
		q->reported = q->head;
	}
	q->n = 0;
	q->needed = 0;
	q->holds = false;
}

struct ibv_send_wr *cn_rdma_sq_add(
	struct cn_transport *t, struct cn_rdma_sq *q, struct cn_frame *piece, uint32_t imm)
{
	bool is_inline = piece->len <= q->inline_max;
	struct cn_rdma_buf *b = NULL;
	const uint8_t *data = piece->data;
	uint32_t i;

	cn_dassert(cn_rdma_sq_room(q) != 0);
	if (!is_inline && cn_frame_is_for_device(piece)) {
		b = cn_rdma_mem_of(piece);
		cn_rdma_mem_hold(b);
	} else if (!is_inline) {
		b = copy_of(t, piece);
		if (b == NULL) {
			return NULL;
		}
		data = b->frame.data;
		cn_rdma_mem_hold(b);
		cn_rdma_mem_give(t->mem, b);
	}
	if (q->n == CN_RDMA_BATCH) {
		cn_rdma_sq_post(t, q);
	}
	if (!q->dirty) {
		q->dirty = true;
		t->dirty[t->n_dirty++] = q;
	}
	i = q->n++;
	q->needed |= (uint32_t)q->inside << i;
	q->held[q->head++ & (q->cap - 1)] = b;
	q->holds |= !is_inline;
	q->silent++;
	t->rdma.tx_inline += is_inline;
	q->sge[i] = (struct ibv_sge){
		.addr = (uintptr_t)data, .length = piece->len, .lkey = t->port->lkey};
	q->wr[i] =
		(struct ibv_send_wr){.wr_id = CN_RDMA_WR_SEND | (uint64_t)q->serial << 32 | q->head,
			.sg_list = &q->sge[i],
			.num_sge = 1,
			.opcode = imm != 0 ? IBV_WR_SEND_WITH_IMM : IBV_WR_SEND,
			.send_flags = is_inline ? IBV_SEND_INLINE : 0,
			.imm_data = htonl(imm)};
	if (i != 0) {
		q->wr[i - 1].next = &q->wr[i];
	}
	return &q->wr[i];
}

bool cn_rdma_sq_word(struct cn_transport *t, struct cn_rdma_sq *q, uint32_t word)
{
	if (q->n == CN_RDMA_BATCH) {
		cn_rdma_sq_post(t, q); /* so that the place of its bytes is free */
	}
	q->word[q->n] = htonl(word);
	struct cn_frame f = {.data = (uint8_t *)&q->word[q->n],
		.len = sizeof word,
		.total = sizeof word,
		.home = CN_PLANE_CONTROL};
	if (cn_rdma_sq_add(t, q, &f, 0) == NULL) {
		return false;
	}
	q->needed |= 1u << (q->n - 1);
	return true;
}

void cn_rdma_sq_fail(struct cn_transport *t, struct cn_rdma_sq *q)
{
	if (!q->failed && q == &t->ud) {
		cn_rdma_note_put(&t->to_cm, &(struct cn_rdma_note){.kind = CN_RDMA_NOTE_HALT});
	}
	q->failed = true;
}

void cn_rdma_sq_flush(struct cn_transport *t)
{
	/* Data that go to all leave ahead of the token that speaks of them. */
	if (t->ud.n != 0) {
		cn_rdma_sq_post(t, &t->ud);
	}
	for (uint32_t i = 0; i < t->n_dirty; i++) {
		cn_rdma_sq_post(t, t->dirty[i]);
		t->dirty[i]->dirty = false;
	}
	t->n_dirty = 0;
}

bool cn_rdma_sq_done(struct cn_transport *t, struct cn_rdma_sq *q, uint32_t head)
{
	if (head == q->tail || head - q->tail > q->head - q->tail) {
		return false;
	}
	for (; q->tail != head; q->tail++) {
		struct cn_rdma_buf **b = &q->held[q->tail & (q->cap - 1)];
		if (*b != NULL) {
			cn_rdma_mem_release(t->mem, *b);
			*b = NULL;
		}
	}
	return true;
}

void cn_rdma_sq_drop(struct cn_transport *t, struct cn_rdma_sq *q)
{
	q->n = 0;
	q->needed = 0;
	q->holds = false;
	(void)cn_rdma_sq_done(t, q, q->head); /* none may be under way */
}
