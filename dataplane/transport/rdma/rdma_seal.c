/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Writes, opens and numbers the sealed messages of the RDMA transport; see rdma_seal.h.
 */
#include "dataplane/transport/rdma/rdma_seal.h"

#include "dataplane/transport/rdma/rdma_hello.h"
#include "dataplane/transport/rdma/rdma_mem.h"
#include "rings/base/bytes.h"

#include <endian.h>

_Static_assert(CN_RDMA_PIECES_MAX *(CN_RDMA_HELLO_ELEM_MIN - CN_RDMA_SEAL_HEADER -
				    CN_CRYPTO_OVERHEAD_MAX) >= CN_FRAME_MAX,
	"the longest frame fits into sealed pieces");

static void write_header(uint8_t *out, const struct cn_rdma_header *h)
{
	struct cn_wr w = cn_wr_init(out, CN_RDMA_SEAL_HEADER);

	cn_wr_u8(&w, h->content);
	cn_wr_u8(&w, h->stream);
	cn_wr_u8(&w, h->piece);
	cn_wr_u8(&w, h->n_pieces);
	cn_wr_u32(&w, htobe32(h->from));
	cn_wr_u32(&w, htobe32(h->to));
	cn_wr_u64(&w, htobe64(h->epoch));
	cn_wr_u64(&w, htobe64(h->number));
}

/** @return false: it is malformed, or nothing follows it */
static bool read_header(const struct cn_crypto_buf *buf, struct cn_rdma_header *h)
{
	struct cn_rd r = cn_rd_init(buf->data, buf->len, false);

	h->content = cn_rd_u8(&r);
	h->stream = cn_rd_u8(&r);
	h->piece = cn_rd_u8(&r);
	h->n_pieces = cn_rd_u8(&r);
	h->from = be32toh(cn_rd_u32(&r));
	h->to = be32toh(cn_rd_u32(&r));
	h->epoch = be64toh(cn_rd_u64(&r));
	h->number = be64toh(cn_rd_u64(&r));
	return cn_rd_ok(&r) && cn_rd_left(&r) != 0 && h->content < CN_RDMA_CONTENT_N &&
	       h->stream < CN_RDMA_STREAM_N && h->piece < h->n_pieces && h->epoch != 0 &&
	       h->n_pieces <= (h->content == CN_RDMA_FRAME ? CN_RDMA_PIECES_MAX : 1);
}

/** One message with len bytes of a frame, from `off` on. NULL: no buffer */
static struct cn_frame *seal_piece(struct cn_transport *t, const struct cn_rdma_header *h,
	const struct cn_frame *f, uint32_t off, uint32_t len)
{
	struct cn_rdma_sealer *s = &t->sealer;
	const struct cn_crypto_key *key = t->keys->send;
	struct cn_rdma_buf *b = cn_rdma_mem_take(&t->port->mem);

	if (b == NULL) {
		t->rdma.tx_drop_nobuf++;
		return NULL;
	}
	struct cn_frame *m = &b->frame;
	uint8_t *plain = m->buf + cn_crypto_head(key);

	write_header(plain, h);
	cn_frame_copy(f, off, plain + CN_RDMA_SEAL_HEADER, len);
	if (s->n_pending == CN_RDMA_SEAL_BATCH) {
		cn_rdma_seal_finish(t);
	}
	s->pending[s->n_pending++] = (struct cn_crypto_buf){plain, CN_RDMA_SEAL_HEADER + len};
	m->data = m->buf;
	m->len = cn_crypto_sealed_len(key, CN_RDMA_SEAL_HEADER + len);
	m->next = NULL;
	m->priv = s->taken;
	s->taken = m;
	return m;
}

struct cn_frame *cn_rdma_seal_frame(
	struct cn_transport *t, const struct cn_frame *f, struct cn_rdma_header h, uint32_t max)
{
	struct cn_rdma_sealer *s = &t->sealer;
	uint32_t room = CN_MIN(max, t->port->mem.elem_size) - cn_rdma_seal_overhead(t->keys);
	struct cn_frame *first = NULL;
	struct cn_frame **link = &first;

	while (s->epoch == 0) {
		s->epoch = cn_crypto_random(t->keys->send);
	}
	h.from = t->conf.me;
	h.epoch = s->epoch;
	h.n_pieces = (uint8_t)((f->total + room - 1) / room);
	for (h.piece = 0; h.piece < h.n_pieces; h.piece++) {
		uint32_t off = h.piece * room;

		h.number = ++s->number[h.stream];
		*link = seal_piece(t, &h, f, off, CN_MIN(room, f->total - off));
		if (*link == NULL) {
			return NULL;
		}
		link = &(*link)->next;
	}
	return first;
}

void cn_rdma_seal_finish(struct cn_transport *t)
{
	struct cn_rdma_sealer *s = &t->sealer;

	cn_crypto_seal(t->keys->send, s->pending, s->n_pending);
	t->rdma.tx_sealed += s->n_pending;
	s->n_pending = 0;
}

void cn_rdma_seal_release(struct cn_transport *t)
{
	struct cn_rdma_sealer *s = &t->sealer;

	s->n_pending = 0; /* those were never posted */
	while (s->taken != NULL) {
		struct cn_frame *m = s->taken;

		s->taken = m->priv;
		cn_rdma_mem_give(&t->port->mem, cn_rdma_mem_of(m));
	}
}

enum cn_rdma_opened cn_rdma_seal_open(struct cn_transport *t, uint32_t from,
	struct cn_crypto_buf *buf, struct cn_rdma_header *ret)
{
	uint32_t len = buf->len;

	if (!cn_keyring_open(t->keys, buf)) {
		t->rdma.rx_drop_auth++;
		return CN_RDMA_DROPPED;
	}
	if (buf->len == len) {
		return CN_RDMA_CLEAR; /* no tag was taken off */
	}
	if (!read_header(buf, ret) || ret->from != from ||
		(ret->to != CN_TO_ALL && ret->to != t->conf.me)) {
		t->rdma.rx_drop_header++;
		return CN_RDMA_DROPPED;
	}
	buf->data += CN_RDMA_SEAL_HEADER;
	buf->len -= CN_RDMA_SEAL_HEADER;
	return CN_RDMA_SEALED;
}

bool cn_rdma_seal_accept(struct cn_rdma_replay *r, const struct cn_rdma_header *h)
{
	uint64_t *newest = &r->newest[h->stream];
	uint64_t *seen = &r->seen[h->stream];

	if (h->epoch != r->epoch) {
		return false;
	}
	if (h->number > *newest) {
		*seen = h->number - *newest < 64 ? *seen << (h->number - *newest) : 0;
		*newest = h->number;
	}
	uint64_t age = *newest - h->number;
	if (age >= 64 || (*seen >> age & 1) != 0) {
		return false;
	}
	*seen |= UINT64_C(1) << age;
	return true;
}

void cn_rdma_seal_expect(
	struct cn_rdma_replay *r, uint64_t epoch, const uint64_t number[CN_RDMA_STREAM_N])
{
	for (uint32_t i = 0; i < CN_RDMA_STREAM_N; i++) {
		if (epoch != r->epoch || number[i] > r->newest[i]) {
			r->newest[i] = number[i];
			r->seen[i] = UINT64_MAX;
		}
	}
	r->epoch = epoch;
}
