/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Completions. Sends give back what they held; receives become frames, in their buffers. Of what
 * one poll brings, datagrams are handed out ahead of what came over connections: a token that the
 * network let overtake the data it speaks of would ask for them again.
 */
#include "dataplane/transport/rdma/rdma_io.h"

#include "dataplane/transport/rdma/rdma_ah.h"
#include "dataplane/transport/rdma/rdma_auth.h"
#include "dataplane/transport/rdma/rdma_bulk.h"
#include "dataplane/transport/rdma/rdma_bulk_mem.h"
#include "dataplane/transport/rdma/rdma_bundle.h"
#include "dataplane/transport/rdma/rdma_link.h"
#include "dataplane/transport/rdma/rdma_mem.h"
#include "dataplane/transport/rdma/rdma_mtu.h"
#include "dataplane/transport/rdma/rdma_note.h"
#include "dataplane/transport/rdma/rdma_probe.h"
#include "dataplane/transport/rdma/rdma_routes.h"
#include "dataplane/transport/rdma/rdma_rq.h"
#include "dataplane/transport/rdma/rdma_sq.h"
#include "dataplane/transport/vital.h"
#include "rings/base/assert.h"

#include <arpa/inet.h>
#include <string.h>

/** Passes on the first error of a queue pair. @param l its connection; NULL: datagrams */
static void report(struct cn_transport *t, const struct ibv_wc *wc, const struct cn_rdma_link *l)
{
	bool bulk = l != NULL && l->main_serial != 0;

	if (l != NULL ? l->life < CN_RDMA_STOPPING
		      : wc->qp_num == t->port->ud_qpn && !t->ud.failed) {
		cn_rdma_note_put(&t->to_cm,
			&(struct cn_rdma_note){
				.kind = bulk ? CN_RDMA_NOTE_BULK_ERROR : CN_RDMA_NOTE_ERROR,
				.a = l != NULL ? l->node : 0,
				.b = wc->status,
				.c = wc->vendor_err});
	}
}

/* Completions of sends. */

static void send_failed(struct cn_transport *t, const struct ibv_wc *wc, struct cn_rdma_link *l)
{
	if (wc->status == IBV_WC_WR_FLUSH_ERR) {
		t->rdma.wc_flushed++;
	} else {
		report(t, wc, l);
		t->rdma.wc_send_errors++;
		t->rdma.wc_retry += wc->status == IBV_WC_RETRY_EXC_ERR;
		t->rdma.wc_rnr += wc->status == IBV_WC_RNR_RETRY_EXC_ERR;
	}
	if (l != NULL) {
		cn_rdma_link_fail(t, l);
	} else {
		cn_rdma_sq_fail(t, &t->ud);
	}
}

static void send_done(struct cn_transport *t, const struct ibv_wc *wc)
{
	uint32_t serial = (uint32_t)(wc->wr_id >> 32) & INT32_MAX;
	struct cn_rdma_link *l = serial != 0 ? cn_rdma_link_by_serial(t, serial) : NULL;
	struct cn_rdma_sq *q = serial == 0 ? &t->ud : l != NULL ? &l->sq : NULL;

	if (q == NULL) {
		return; /* its queue pair is gone, and its buffers given back */
	}
	if (cn_rdma_sq_done(t, q, (uint32_t)wc->wr_id) && wc->status != IBV_WC_SUCCESS) {
		send_failed(t, wc, l);
	}
	if (t->retiring != NULL) {
		cn_rdma_ah_release(t);
	}
}

bool cn_rdma_rx_reap(struct cn_transport *t)
{
	struct ibv_wc *wc = &t->wc[t->n_wc];
	int room = (int)CN_MIN(CN_ARRAY_LEN(t->wc) - t->n_wc, CN_RDMA_POLL);
	int n;

	if (room == 0 || t->shut) {
		return room == 0;
	}
	n = t->port->v->poll(t->port->cq, room, wc);
	t->rdma.polls++;
	t->rdma.polls_busy += n > 0;
	for (int i = 0; i < n; i++) {
		if ((wc[i].wr_id & CN_RDMA_WR_SEND) != 0) {
			send_done(t, &wc[i]);
		} else {
			t->wc[t->n_wc++] = wc[i];
		}
	}
	/* With steady traffic no poll brings nothing, but one that brings less has seen the end. */
	if (n < room && t->n_stopped != 0) {
		cn_rdma_link_dry(t);
	}
	return n > 0;
}

/* Completions of receives. */

/** Enters a frame into the pool's books. @return false: it was dropped */
static bool adopt(struct cn_transport *t, struct cn_frame *f)
{
	if (cn_pool_adopt(t->conf.pool, f, cn_vital_class(f->data, f->len))) {
		t->stats.rx_frames++;
		t->stats.rx_bytes += f->total;
		return true;
	}
	t->stats.rx_drop_nobuf++;
	while (f != NULL) {
		struct cn_frame *next = f->next;
		cn_rdma_mem_give(t->mem, cn_rdma_mem_of(f));
		f = next;
	}
	return false;
}

static struct cn_frame *fill(
	const struct cn_transport *t, struct cn_rdma_buf *b, uint8_t *data, uint32_t len)
{
	struct cn_frame *f = &b->frame;

	f->data = data;
	f->len = len;
	f->total = len;
	f->next = NULL;
	f->link = (uint8_t)t->port->rail;
	f->flags = 0;
	f->refs = 0;
	f->priv = NULL;
	return f;
}

struct cn_frame *cn_rdma_rx_frame(
	struct cn_transport *t, struct cn_rdma_buf *b, struct cn_crypto_buf buf)
{
	struct cn_frame *f = fill(t, b, buf.data, buf.len);

	return adopt(t, f) ? f : NULL;
}

/**
 * Does a datagram come from the node's address? RoCE puts that into the device's header, as a GID
 * or with IPv4 as that header's end. An InfiniBand port's GID tells nothing, nor does a GID index
 * that was configured.
 */
static bool comes_from(const struct cn_transport *t, const struct ibv_wc *wc, const uint8_t *head,
	const struct cn_rdma_peer *p)
{
	return !t->port->ethernet || t->port->conf.gid_index >= 0 ||
	       (wc->wc_flags & IBV_WC_GRH) == 0 || memcmp(head + 8, p->gid, 16) == 0 ||
	       (head[20] == 0x45 && p->gid[0] == 0 && memcmp(head + 32, p->gid + 12, 4) == 0);
}

/**
 * Datagrams of a node reach us. If it is not connected they must reach it, too, or a ring that it
 * is asked into waits for it: its first connection is yet to come, or it was started again.
 * The device's header has no tag, so with a key only a connection tells how to reach a node.
 */
static void heard(struct cn_transport *t, const struct ibv_wc *wc, const uint8_t *head,
	struct cn_rdma_peer *p)
{
	bool named = !t->port->ethernet || t->port->conf.gid_index < 0; /* see comes_from() */

	t->untold = t->untold || p->unheard;
	p->unheard = false;
	p->awaited = false;
	p->heard = true;
	p->heard_at = t->sealer.sessions.now;
	if (p->link != NULL || p->asked || (p->known && p->ud_qpn == wc->src_qp) ||
		!t->port->groups || !named || cn_rdma_auth_required(t)) {
		return;
	}
	p->asked = true;
	struct cn_rdma_note n = {
		.kind = CN_RDMA_NOTE_HEARD, .a = p->node, .b = wc->src_qp, .c = wc->slid};
	if ((wc->wc_flags & IBV_WC_GRH) != 0) {
		memcpy(n.gid.raw, head + offsetof(struct ibv_grh, sgid), sizeof n.gid.raw);
	}
	cn_rdma_note_put(&t->to_cm, &n);
}

/** @param buf a datagram; then the frame in it. @return false: dropped and counted */
static bool open_datagram(struct cn_transport *t, struct cn_rdma_peer *p, struct cn_crypto_buf *buf)
{
	struct cn_rdma_header h;
	enum cn_rdma_opened opened = cn_rdma_seal_open(t, p->node, buf, &h);

	if (opened != CN_RDMA_SEALED) {
		return opened == CN_RDMA_CLEAR;
	}
	if (h.content != CN_RDMA_FRAME || h.n_pieces != 1 || h.stream == CN_RDMA_STREAM_CONNECTED) {
		t->rdma.rx_drop_header++;
		return false;
	}
	if (h.stream == CN_RDMA_STREAM_ORDERED &&
		cn_packet_classify(buf->data, buf->len) == CN_CLASS_DIRECT) {
		h.stream = CN_RDMA_STREAM_DIRECT;
	}
	return cn_rdma_auth_is_fresh(t, p, &h);
}

/** @return true: it came by multicast */
static CN_NOINLINE bool take_probe(
	struct cn_transport *t, const struct cn_rdma_peer *p, const struct cn_rdma_probe *probe)
{
	t->rdma.rx_probes++;
	if (p->link != NULL && probe->purpose == CN_RDMA_PROBE_MTU) {
		p->link->search.arrived = CN_MAX(p->link->search.arrived, probe->len);
	} else if (p->link != NULL && probe->purpose == CN_RDMA_PROBE_LOSS) {
		cn_rdma_routes_take_probe(t, p->node, probe);
	}
	return probe->purpose == CN_RDMA_PROBE_GROUP;
}

/** A datagram: the device's header first. @return frame, or NULL: dropped, counted */
static struct cn_frame *take_datagram(
	struct cn_transport *t, const struct ibv_wc *wc, struct cn_rdma_buf *b)
{
	uint8_t *head = b->frame.buf - t->mem->ud_lead;
	struct cn_crypto_buf buf = {head + CN_RDMA_GRH, wc->byte_len - CN_RDMA_GRH};
	uint32_t from = (wc->wc_flags & IBV_WC_WITH_IMM) != 0 ? ntohl(wc->imm_data) : 0;
	struct cn_rdma_peer *p = cn_rdma_link_peer(t, from);

	t->rdma.rx_ud++;
	if (wc->byte_len <= CN_RDMA_GRH || wc->byte_len > CN_RDMA_GRH + t->mem->elem_size) {
		t->rdma.rx_drop_short++;
	} else if (from == t->conf.me) {
		t->stats.rx_own++;
	} else if (p == NULL || !comes_from(t, wc, head, p)) {
		t->rdma.rx_drop_source++;
	} else if (!cn_rdma_auth_has_keys(t) || open_datagram(t, p, &buf)) {
		enum cn_packet_class c = cn_packet_classify(buf.data, buf.len);
		struct cn_rdma_probe probe;
		bool is_probe = c == CN_CLASS_PATH && cn_rdma_probe_read(buf, &probe);

		/* What is unicast must not hide that multicast has failed. */
		if (is_probe ? take_probe(t, p, &probe) : p->link == NULL || c != CN_CLASS_DIRECT) {
			heard(t, wc, head, p);
		}
		if (!is_probe) {
			return cn_rdma_rx_frame(t, b, buf);
		}
	}
	cn_rdma_mem_give(t->mem, b);
	return NULL;
}

/** Where the device has written a connection's message. */
static uint8_t *message_in(const struct cn_transport *t, const struct cn_rdma_buf *b)
{
	return b->frame.buf - t->mem->rc_lead;
}

/** Ends a connection that does not keep to the rules; what it has sent still is not read. */
static struct cn_frame *broken(
	struct cn_transport *t, struct cn_rdma_link *l, struct cn_rdma_buf *b, uint64_t *count)
{
	(*count)++;
	cn_rdma_mem_give(t->mem, b);
	l->broken = true;
	cn_rdma_link_fail(t, l);
	return NULL;
}

/** What a peer says of the frame that follows, or of itself. @return NULL: it is no frame */
static struct cn_frame *take_word(
	struct cn_transport *t, struct cn_rdma_link *l, struct cn_rdma_buf *b, const uint8_t *data)
{
	struct cn_rdma_peer *p = cn_rdma_link_peer(t, l->node);
	uint32_t word;
	uint32_t value;

	memcpy(&word, data, sizeof word);
	word = ntohl(word);
	value = word & CN_RDMA_WORD_VALUE;
	if (word == (CN_RDMA_WORD_PIECES | value)) {
		if (value < 2 || value > CN_RDMA_PIECES_MAX) {
			return broken(t, l, b, &t->rdma.rx_drop_long);
		}
		l->n_left = value;
	} else if (word == (CN_RDMA_WORD_GROUP | value)) {
		l->in_group = value == CN_RDMA_HEARS;
		l->hears_nothing = value == CN_RDMA_HEARS_NOTHING;
		if (p != NULL && p->link == l) {
			p->in_group = l->in_group;
		}
		if (p != NULL && value == CN_RDMA_HEARS_NOTHING) {
			/* What is lost one way is likely to be lost the other way, too, and who is
			 * in a ring that works does not look for others. */
			p->unheard = true;
			t->untold = true;
		}
	} else if (!cn_rdma_bulk_take_word(t, l, word) && !cn_rdma_routes_take_word(t, l, word) &&
		   !cn_rdma_mtu_take_word(t, l, word)) {
		return broken(t, l, b, &t->rdma.rx_drop_short);
	}
	cn_rdma_mem_give(t->mem, b);
	return NULL;
}

/** One of several pieces of a frame. @return the frame, if it is complete; NULL otherwise */
static struct cn_frame *take_piece(struct cn_transport *t, struct cn_rdma_link *l,
	struct cn_rdma_buf *b, struct cn_crypto_buf buf)
{
	struct cn_frame *f = fill(t, b, buf.data, buf.len);

	if (l->first == NULL) {
		if (f->len < CN_FRAME_HEAD_MIN) {
			return broken(t, l, b, &t->rdma.rx_drop_short);
		}
		l->first = f;
	} else {
		if (l->first->total + f->len > CN_FRAME_MAX) {
			return broken(t, l, b, &t->rdma.rx_drop_long);
		}
		l->first->total += f->len;
		l->last->next = f;
	}
	l->last = f;
	if (--l->n_left != 0) {
		return NULL;
	}
	f = l->first;
	l->first = NULL;
	l->last = NULL;
	t->rdma.rx_joined++;
	return adopt(t, f) ? f : NULL;
}

/** Who sends is connected, even if the handshake's last packet was lost. */
static void prove(struct cn_transport *t, struct cn_rdma_link *l)
{
	if (l->life == CN_RDMA_KNOWN) {
		cn_rdma_states_poll(l, CN_RDMA_LIFE_MESSAGE);
		cn_rdma_link_tell(t, CN_RDMA_NOTE_PROVEN, l);
	}
}

/** @return false: a sealed message of a connection is to be dropped; counted */
static bool is_expected(struct cn_transport *t, struct cn_rdma_link *l,
	const struct cn_rdma_header *h, uint32_t len)
{
	if (h->stream != CN_RDMA_STREAM_CONNECTED || h->content == CN_RDMA_BUNDLED ||
		(h->content == CN_RDMA_WORD && len != sizeof(uint32_t))) {
		t->rdma.rx_drop_header++;
		return false;
	}
	if (!cn_rdma_auth_is_fresh(t, l->authentic ? cn_rdma_link_peer(t, l->node) : NULL, h)) {
		return false;
	}
	/* A piece is missing if it had a key that this node did not have yet. */
	if (h->piece == 0 || h->number != l->next_number ||
		l->n_left != (uint32_t)h->n_pieces - h->piece) {
		cn_rdma_link_drop_pieces(t, l);
	}
	t->rdma.rx_drop_stale += h->piece != 0 && l->n_left == 0;
	return h->piece == 0 || l->n_left != 0;
}

/** A connection's message with a valid tag. @return as take_message() */
static struct cn_frame *take_sealed(struct cn_transport *t, struct cn_rdma_link *l,
	struct cn_rdma_buf *b, const struct cn_rdma_header *h, struct cn_crypto_buf buf)
{
	if (h->content == CN_RDMA_GREETING) {
		cn_rdma_auth_greeting(t, l, h, &buf);
	}
	if (h->content == CN_RDMA_GREETING || !is_expected(t, l, h, buf.len)) {
		cn_rdma_mem_give(t->mem, b);
		return NULL;
	}
	if (h->content == CN_RDMA_WORD) {
		return take_word(t, l, b, buf.data);
	}
	if (h->n_pieces == 1) {
		return cn_rdma_rx_frame(t, b, buf);
	}
	l->n_left = (uint32_t)h->n_pieces - h->piece;
	l->next_number = h->number + 1;
	return take_piece(t, l, b, buf);
}

/** A message of a connection. @return a frame; NULL: none yet, or dropped and counted */
static struct cn_frame *take_message(
	struct cn_transport *t, const struct ibv_wc *wc, struct cn_rdma_buf *b)
{
	struct cn_rdma_link *l = cn_rdma_link_by_qpn(t, wc->qp_num);
	struct cn_crypto_buf buf = {message_in(t, b), wc->byte_len};
	enum cn_rdma_opened opened = CN_RDMA_CLEAR;
	struct cn_rdma_header h;

	t->rdma.rx_rc++;
	if (l == NULL || l->broken) {
		t->rdma.rx_drop_stale++;
		cn_rdma_mem_give(t->mem, b);
		return NULL;
	}
	if (buf.len > CN_RDMA_GRH + t->mem->elem_size) {
		return broken(t, l, b, &t->rdma.rx_drop_short);
	}
	if (cn_rdma_auth_has_keys(t)) {
		opened = cn_rdma_seal_open(t, l->node, &buf, &h);
	}
	if (opened == CN_RDMA_DROPPED) {
		cn_rdma_mem_give(t->mem, b);
		return NULL;
	}
	if (buf.len == 0) {
		return broken(t, l, b, &t->rdma.rx_drop_short);
	}
	prove(t, l);
	if (opened == CN_RDMA_SEALED) {
		return take_sealed(t, l, b, &h, buf);
	}
	if (l->n_left != 0) {
		return take_piece(t, l, b, buf);
	}
	if (buf.len == sizeof(uint32_t)) {
		return take_word(t, l, b, buf.data);
	}
	return cn_rdma_rx_frame(t, b, buf);
}

static void receive_failed(struct cn_transport *t, const struct ibv_wc *wc)
{
	struct cn_rdma_link *l = cn_rdma_link_by_qpn(t, wc->qp_num);

	if (wc->status == IBV_WC_WR_FLUSH_ERR) {
		t->rdma.wc_flushed++;
	} else {
		report(t, wc, l);
		t->rdma.wc_recv_errors++;
	}
	if (l != NULL) {
		cn_rdma_link_fail(t, l);
	} else if (wc->qp_num == t->port->ud_qpn) {
		cn_rdma_sq_fail(t, &t->ud);
	}
}

/** Marks the completion as looked at once nothing is left of it. @return frames */
static CN_NOINLINE uint32_t take_bundle(
	struct cn_transport *t, struct ibv_wc *wc, struct cn_frame **ret, uint32_t max)
{
	uint32_t n;

	if (wc->status != IBV_WC_SUCCESS) {
		receive_failed(t, wc);
	}
	if (cn_rdma_bundle_receive(t, wc, ret, max, &n)) {
		wc->wr_id = CN_RDMA_WR_SEND;
	}
	return n;
}

static struct cn_frame *take_receive(struct cn_transport *t, const struct ibv_wc *wc)
{
	struct cn_rdma_buf *b;

	if (t->port->shared) {
		cn_assert((uint32_t)wc->wr_id < t->mem->n && t->srq_posted != 0);
		b = &t->mem->buf[(uint32_t)wc->wr_id];
		t->srq_posted--;
	} else {
		b = cn_rdma_rq_complete(t, wc->wr_id);
		if (b == NULL) {
			return NULL;
		}
	}
	b->queue = CN_RDMA_RQ_NONE;
	if (wc->status == IBV_WC_SUCCESS) {
		return wc->qp_num == t->port->ud_qpn ? take_datagram(t, wc, b)
						     : take_message(t, wc, b);
	}
	cn_rdma_mem_give(t->mem, b);
	receive_failed(t, wc);
	return NULL;
}

/** Hands out what the last poll brought: datagrams, or else the rest. @return frames */
static uint32_t hand_out(struct cn_transport *t, struct cn_frame **ret, uint32_t max, bool ud)
{
	uint32_t n = 0;

	for (uint32_t i = t->wc_at; i < t->n_wc && n < max; i++) {
		struct ibv_wc *wc = &t->wc[i];
		struct cn_frame *f;
		if (wc->wr_id == CN_RDMA_WR_SEND || (wc->qp_num == t->port->ud_qpn) != ud) {
			continue;
		}
		if ((wc->wr_id & CN_RDMA_WR_BULK) != 0) {
			n += take_bundle(t, wc, ret + n, max - n);
			continue;
		}
		f = take_receive(t, wc);
		wc->wr_id = CN_RDMA_WR_SEND; /* looked at */
		if (f != NULL) {
			ret[n++] = f;
		}
	}
	return n;
}

uint32_t cn_rdma_rx(struct cn_transport *t, struct cn_frame **ret, uint32_t max)
{
	uint32_t n;

	/* Before the notes: a connection's is older than anything that has come over it. */
	if (t->n_wc == 0) {
		(void)cn_rdma_rx_reap(t); /* looked at below */
	}
	if (cn_rdma_auth_due(t)) {
		cn_rdma_auth_review(t);
	}
	(void)cn_rdma_link_notes(t); /* however many there were */
	if (t->untold) {
		cn_rdma_tx_group(t);
	}
	if (t->token.len != 0 && cn_rdma_tx_token_due(t)) {
		cn_rdma_tx_token(t);
	}
	n = cn_loop_take(&t->loop, ret, max);
	if (t->n_wc != 0) {
		n += hand_out(t, ret + n, max - n, true);
		n += hand_out(t, ret + n, max - n, false);
	}
	while (t->wc_at < t->n_wc && t->wc[t->wc_at].wr_id == CN_RDMA_WR_SEND) {
		t->wc_at++;
	}
	if (t->wc_at == t->n_wc) {
		t->wc_at = 0;
		t->n_wc = 0;
	}
	if (cn_rdma_rq_due(t)) {
		cn_rdma_rq_refill(t);
	}
	if (!t->shut && t->port->bulk.idle != 0) {
		cn_rdma_bulk_mem_refill(t);
	}
	return n;
}
