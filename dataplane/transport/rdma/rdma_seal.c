/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Writes, opens and numbers the sealed messages of the RDMA transport; see rdma_seal.h.
 */
#include "dataplane/transport/rdma/rdma_seal.h"

#include "dataplane/transport/rdma/rdma_hello.h"
#include "dataplane/transport/rdma/rdma_link.h"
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

/** Seals plain[len] where it is; with CBC only at the next finish. @return the message's length */
static uint32_t seal(struct cn_transport *t, enum cn_rdma_form form, uint8_t *plain, uint32_t len)
{
	struct cn_rdma_sealer *s = &t->sealer;

	if (form == CN_RDMA_GCM) {
		cn_gcm_seal(&s->sessions, plain, len, plain - CN_GCM_HEAD);
		t->rdma.tx_sealed++;
		t->rdma.tx_gcm++;
		return len + CN_GCM_OVERHEAD;
	}
	if (s->n_pending == CN_RDMA_SEAL_BATCH) {
		cn_rdma_seal_finish(t);
	}
	s->pending[s->n_pending++] = (struct cn_crypto_buf){plain, len};
	return cn_crypto_sealed_len(t->keys->send, len);
}

/** One message with len bytes of a frame, from `off` on. NULL: no buffer */
static struct cn_frame *seal_piece(struct cn_transport *t, const struct cn_rdma_header *h,
	enum cn_rdma_form form, const struct cn_frame *f, uint32_t off, uint32_t len)
{
	struct cn_rdma_sealer *s = &t->sealer;
	struct cn_rdma_buf *b = cn_rdma_mem_take(t->mem);

	if (b == NULL) {
		t->rdma.tx_drop_nobuf++;
		return NULL;
	}
	struct cn_frame *m = &b->frame;
	uint8_t *plain = m->buf + cn_crypto_head(t->keys->send);

	write_header(plain, h);
	cn_frame_copy(f, off, plain + CN_RDMA_SEAL_HEADER, len);
	m->data = m->buf;
	m->len = seal(t, form, plain, CN_RDMA_SEAL_HEADER + len);
	m->next = NULL;
	m->priv = s->taken;
	s->taken = m;
	return m;
}

static void name_sender(struct cn_transport *t, struct cn_rdma_header *h)
{
	while (t->sealer.epoch == 0) {
		t->sealer.epoch = cn_crypto_random(t->keys->send);
	}
	h->from = t->conf.me;
	h->epoch = t->sealer.epoch;
}

uint32_t cn_rdma_seal_into(struct cn_transport *t, const struct cn_frame *f,
	struct cn_rdma_header h, enum cn_rdma_form form, uint8_t *ret)
{
	uint8_t *plain = ret + cn_crypto_head(t->keys->send);

	name_sender(t, &h);
	h.n_pieces = 1;
	h.number = ++t->sealer.number[h.stream];
	write_header(plain, &h);
	cn_frame_copy(f, 0, plain + CN_RDMA_SEAL_HEADER, f->total);
	return seal(t, form, plain, CN_RDMA_SEAL_HEADER + f->total);
}

struct cn_frame *cn_rdma_seal_frame(struct cn_transport *t, const struct cn_frame *f,
	struct cn_rdma_header h, enum cn_rdma_form form, uint32_t max)
{
	struct cn_rdma_sealer *s = &t->sealer;
	uint32_t room = CN_MIN(max, t->mem->elem_size) - cn_rdma_seal_overhead(t->keys);
	struct cn_frame *first = NULL;
	struct cn_frame **link = &first;

	name_sender(t, &h);
	h.n_pieces = (uint8_t)((f->total + room - 1) / room);
	for (h.piece = 0; h.piece < h.n_pieces; h.piece++) {
		uint32_t off = h.piece * room;

		h.number = ++s->number[h.stream];
		*link = seal_piece(t, &h, form, f, off, CN_MIN(room, f->total - off));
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
		cn_rdma_mem_give(t->mem, cn_rdma_mem_of(m));
	}
}

/** @param ret how it was sealed, if at all. @return false: dropped and counted */
static bool open_message(
	struct cn_transport *t, uint32_t from, struct cn_crypto_buf *buf, enum cn_rdma_form *ret)
{
	struct cn_gcm *s = &t->sealer.sessions;
	const struct cn_rdma_peer *p = s->mode != CN_GCM_IDLE ? cn_rdma_link_peer(t, from) : NULL;
	enum cn_gcm_opened opened =
		p != NULL ? cn_gcm_open(s, &p->sessions, from, buf) : CN_GCM_UNNAMED;

	if (opened == CN_GCM_FORGED) {
		t->rdma.rx_drop_auth++;
		return false;
	}
	if (opened == CN_GCM_UNNAMED && !cn_keyring_open(t->keys, buf)) {
		/* A node that starts hears multicasts before it has any peer's offer. */
		bool is_gcm = cn_gcm_claimed_sender(buf->data, buf->len) != 0;

		t->rdma.rx_drop_session += is_gcm;
		t->rdma.rx_drop_auth += !is_gcm;
		return false;
	}
	t->rdma.rx_gcm += opened == CN_GCM_OPENED;
	*ret = opened == CN_GCM_OPENED ? CN_RDMA_GCM : CN_RDMA_CONFIGURED;
	return true;
}

enum cn_rdma_opened cn_rdma_seal_open(struct cn_transport *t, uint32_t from,
	struct cn_crypto_buf *buf, struct cn_rdma_header *ret)
{
	uint32_t len = buf->len;
	enum cn_rdma_form form;

	if (!open_message(t, from, buf, &form)) {
		return CN_RDMA_DROPPED;
	}
	if (buf->len == len) {
		return CN_RDMA_CLEAR; /* no tag was taken off */
	}
	if (!read_header(buf, ret) || ret->from != from ||
		(ret->to != CN_TO_ALL && ret->to != t->conf.me) ||
		(form == CN_RDMA_GCM && ret->content != CN_RDMA_FRAME &&
			ret->content != CN_RDMA_BUNDLED)) {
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
	for (uint32_t i = 0; i < CN_RDMA_WINDOW_N; i++) {
		uint64_t last = number[i < CN_RDMA_STREAM_N ? i : CN_RDMA_STREAM_ORDERED];

		if (epoch != r->epoch || last > r->newest[i]) {
			r->newest[i] = last;
			r->seen[i] = UINT64_MAX;
		}
	}
	r->epoch = epoch;
}
