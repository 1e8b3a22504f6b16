/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Builds, sends and reads bundles; see rdma_bundle.h.
 *
 * A peer may hold only as many blocks as are still free. So a silent one takes half of them at
 * most, the next a quarter, and the others go on.
 */
#include "dataplane/transport/rdma/rdma_bundle.h"

#include "dataplane/transport/rdma/rdma_auth.h"
#include "dataplane/transport/rdma/rdma_bulk.h"
#include "dataplane/transport/rdma/rdma_bulk_mem.h"
#include "dataplane/transport/rdma/rdma_io.h"
#include "dataplane/transport/rdma/rdma_link.h"
#include "dataplane/transport/rdma/rdma_mem.h"
#include "dataplane/transport/rdma/rdma_sq.h"
#include "dataplane/transport/vital.h"

/** In front of each datagram [bytes]. */
#define LENGTH_LEN 2u
/** Bundles of one burst at most: sealing may make it longer than one. */
#define BUNDLES_MAX 2u

_Static_assert(CN_BURST_BYTES + CN_BURST_FRAMES * (LENGTH_LEN + CN_RDMA_SEAL_HEADER +
							  CN_CRYPTO_OVERHEAD_MAX) <=
		       BUNDLES_MAX * (CN_RDMA_BUNDLE_MAX - CN_RDMA_BUNDLE_DATAGRAM),
	"a burst fits");

/* Sending. */

/** @return most that a frame takes of a bundle [bytes] */
static uint32_t space_for(const struct cn_transport *t, const struct cn_frame *f)
{
	return LENGTH_LEN + f->total + cn_rdma_seal_overhead(t->keys);
}

/** @return the same for a burst; 0: it has no direct datagram */
static uint32_t space_for_burst(const struct cn_transport *t, const struct cn_burst *b)
{
	uint32_t len = 0;

	for (uint32_t i = 0; i < b->n; i++) {
		len += cn_vital_is_direct(b->frame[i]) ? space_for(t, b->frame[i]) : 0;
	}
	return len;
}

/** @return the blocks that a queue holds, a bit for each */
static uint32_t blocks_of(const struct cn_rdma_sq *q)
{
	uint32_t set = 0;

	for (uint32_t i = q->tail; i != q->head; i++) {
		const struct cn_rdma_buf *b = q->held[i & (q->cap - 1)];

		set |= b != NULL ? 1u << b->frame.idx : 0;
	}
	return set;
}

bool cn_rdma_bundle_is_idle(const struct cn_rdma_link *bulk)
{
	return bulk->sq.head - bulk->sq.tail < CN_RDMA_SIGNAL && blocks_of(&bulk->sq) == 0;
}

static enum cn_rdma_bundling room(
	struct cn_transport *t, const struct cn_rdma_link *l, uint32_t len)
{
	struct cn_rdma_bulk_mem *m = &t->port->bulk;
	const struct cn_rdma_link *bulk = cn_rdma_bulk_of(l);
	const struct cn_rdma_buf *block;
	uint32_t held;

	if (bulk == NULL || len == 0) {
		return CN_RDMA_UNBUNDLED;
	}
	block = cn_rdma_bulk_mem_block(m, len);
	held = blocks_of(&bulk->sq);
	if (block == NULL && held == 0) {
		return CN_RDMA_UNBUNDLED; /* silent peers hold every block */
	}
	if (block == NULL || cn_rdma_sq_room(&bulk->sq) < BUNDLES_MAX) {
		return CN_RDMA_BUNDLES_FULL;
	}
	held &= ~(1u << block->frame.idx);
	return held == 0 || (uint32_t)__builtin_popcount(held) <
				       cn_rdma_bulk_mem_free_blocks(m) + (block->holds != 0)
		       ? CN_RDMA_BUNDLES_FIT
		       : CN_RDMA_BUNDLES_FULL;
}

enum cn_rdma_bundling cn_rdma_bundle_room(
	struct cn_transport *t, const struct cn_burst *b, const struct cn_rdma_link *l)
{
	return room(t, l, space_for_burst(t, b));
}

/** The receivers of a burst that share a form of sealing, and the bundle being built for them. */
struct bundle {
	uint32_t n_to;
	struct cn_rdma_link *to[CN_NODES_MAX];
	struct cn_frame *frame; /**< of the block; `data` and `len` are the bundle's */
	uint32_t n_frames;
	uint32_t frame_bytes;
};

static void append(
	struct cn_transport *t, struct bundle *u, const struct cn_frame *f, enum cn_rdma_form form)
{
	struct cn_rdma_header h = {.content = CN_RDMA_BUNDLED,
		.stream = CN_RDMA_STREAM_ORDERED,
		.to = u->n_to == 1 ? u->to[0]->node : CN_TO_ALL};
	uint8_t *at = u->frame->data + u->frame->len;
	uint32_t len = f->total;

	cn_assert(space_for(t, f) <= CN_RDMA_BUNDLE_MAX);
	if (t->keys->send != NULL) {
		len = cn_rdma_seal_into(t, f, h, form, at + LENGTH_LEN);
	} else {
		cn_frame_copy(f, 0, at + LENGTH_LEN, len);
	}
	at[0] = (uint8_t)(len >> 8);
	at[1] = (uint8_t)len;
	u->frame->len += LENGTH_LEN + len;
	u->n_frames++;
	u->frame_bytes += f->total;
}

/** Posts the bundle at once, since a short one holds no block. The next begins behind it. */
static void post(struct cn_transport *t, struct bundle *u)
{
	for (uint32_t i = 0; i < u->n_to; i++) {
		struct cn_rdma_sq *q = &u->to[i]->sq;
		uint32_t before = q->head;
		struct ibv_send_wr *wr = cn_rdma_sq_add(t, q, u->frame, 0);

		wr->sg_list->lkey = t->port->bulk.lkey;
		cn_rdma_sq_post(t, q);
		if (q->head != before) {
			t->rdma.tx_bundles++;
			t->stats.tx_frames += u->n_frames;
			t->stats.tx_bytes += u->frame_bytes;
		}
		if (q->failed) {
			cn_rdma_link_fail(t, u->to[i]);
		}
	}
	u->frame->data += u->frame->len;
	u->frame->len = 0;
	u->n_frames = 0;
	u->frame_bytes = 0;
}

static void build_and_post(struct cn_transport *t, struct bundle *u, const struct cn_burst *b,
	uint32_t len, enum cn_rdma_form form)
{
	struct cn_rdma_buf *block = cn_rdma_bulk_mem_block(&t->port->bulk, len);

	u->frame = &block->frame;
	u->frame->data = cn_rdma_bulk_mem_claim(&t->port->bulk, block, len);
	u->frame->len = 0;
	u->n_frames = 0;
	u->frame_bytes = 0;
	for (uint32_t i = 0; i < b->n; i++) {
		if (!cn_vital_is_direct(b->frame[i])) {
			continue;
		}
		if (u->frame->len + space_for(t, b->frame[i]) > CN_RDMA_BUNDLE_MAX) {
			post(t, u);
		}
		append(t, u, b->frame[i], form);
	}
	post(t, u);
}

void cn_rdma_bundle_send(struct cn_transport *t, const struct cn_burst *b, bool *ret)
{
	uint32_t len = space_for_burst(t, b);
	struct bundle u;

	memset(ret, 0, b->n_to * sizeof *ret);
	for (enum cn_rdma_form form = 0; form < CN_RDMA_FORM_N && len != 0; form++) {
		u.n_to = 0;
		for (uint32_t i = 0; i < b->n_to; i++) {
			const struct cn_rdma_peer *p = cn_rdma_link_peer(t, b->to[i]);
			enum cn_rdma_bundling how;

			if (p == NULL || p->link == NULL || cn_rdma_auth_form(t, p) != form) {
				continue;
			}
			cn_rdma_bulk_want(t, p->link);
			how = room(t, p->link, len);
			ret[i] = how != CN_RDMA_UNBUNDLED;
			if (how == CN_RDMA_BUNDLES_FIT) {
				u.to[u.n_to++] = p->link->bulk.link;
			}
		}
		if (u.n_to != 0) {
			build_and_post(t, &u, b, len, form);
		}
	}
}

/* Receiving. */

/** Takes the next message off a bundle. @return false: the rest is malformed */
static bool next_message(struct cn_frame *rest, struct cn_crypto_buf *ret)
{
	uint32_t len = rest->len > LENGTH_LEN ? (uint32_t)rest->data[0] << 8 | rest->data[1] : 0;

	if (len == 0 || len > rest->len - LENGTH_LEN) {
		return false;
	}
	*ret = (struct cn_crypto_buf){rest->data + LENGTH_LEN, len};
	rest->data += LENGTH_LEN + len;
	rest->len -= LENGTH_LEN + len;
	return true;
}

/** @param buf a message; then the datagram in it. @return false: dropped and counted */
static bool open_message(struct cn_transport *t, uint32_t from, struct cn_crypto_buf *buf)
{
	struct cn_rdma_header h;
	enum cn_rdma_opened opened =
		cn_rdma_auth_has_keys(t) ? cn_rdma_seal_open(t, from, buf, &h) : CN_RDMA_CLEAR;

	if (opened == CN_RDMA_DROPPED) {
		return false;
	}
	/* The poll core keeps other frames, and would keep the whole buffer with them. */
	if (cn_packet_classify(buf->data, buf->len) != CN_CLASS_DIRECT ||
		(opened == CN_RDMA_SEALED && h.content != CN_RDMA_BUNDLED)) {
		t->rdma.rx_drop_bundle++;
		return false;
	}
	h.stream = CN_RDMA_STREAM_BUNDLED;
	return opened == CN_RDMA_CLEAR || cn_rdma_auth_is_fresh(t, cn_rdma_link_peer(t, from), &h);
}

/** @return a frame that points into a receive buffer; NULL: dropped and counted */
static struct cn_frame *lend(
	struct cn_transport *t, struct cn_rdma_buf *bundle, struct cn_crypto_buf buf)
{
	struct cn_rdma_buf *b = cn_rdma_mem_take(t->mem);
	struct cn_frame *f = b != NULL ? cn_rdma_rx_frame(t, b, buf) : NULL;

	t->stats.rx_drop_nobuf += b == NULL;
	if (f != NULL) {
		b->queue = CN_RDMA_RQ_LENT;
		f->priv = bundle;
		cn_rdma_mem_hold(bundle);
	}
	return f;
}

bool cn_rdma_bundle_receive(struct cn_transport *t, const struct ibv_wc *wc, struct cn_frame **ret,
	uint32_t max, uint32_t *ret_n)
{
	struct cn_rdma_bulk_mem *m = &t->port->bulk;
	struct cn_rdma_buf *b = &m->receive[wc->wr_id % CN_RDMA_BULK_RECEIVES];
	const struct cn_rdma_link *bulk = cn_rdma_link_by_qpn(t, wc->qp_num);
	struct cn_frame *rest = &b->frame;
	struct cn_crypto_buf buf;
	uint32_t n = 0;

	if (b->queue == CN_RDMA_RQ_PORT) {
		b->queue = CN_RDMA_RQ_LINK;
		rest->data = rest->buf;
		rest->len = wc->status == IBV_WC_SUCCESS ? CN_MIN(wc->byte_len, rest->cap) : 0;
		t->rdma.rx_bundles += wc->status == IBV_WC_SUCCESS;
	}
	while (bulk != NULL && n < max && next_message(rest, &buf)) {
		ret[n] = open_message(t, bulk->node, &buf) ? lend(t, b, buf) : NULL;
		n += ret[n] != NULL;
	}
	*ret_n = n;
	if (n == max && rest->len != 0) {
		return false;
	}
	t->rdma.rx_drop_stale += bulk == NULL && rest->len != 0;
	t->rdma.rx_drop_bundle += bulk != NULL && rest->len != 0;
	b->queue = CN_RDMA_RQ_NONE;
	cn_rdma_bulk_mem_release(m, b);
	return true;
}
