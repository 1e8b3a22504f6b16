/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Sending. To all: one datagram to the group, and over the connection of each node that does not
 * hear the group; without a group, or if the configuration wants none for data, over every
 * connection. Then membership packets go to the group as well while a node is not connected: it may
 * never have been. To one: over its connection, and as a datagram while there is none. What does
 * not fit a datagram goes over connections only, in as many pieces as the peer's buffers and the
 * path need (rdma_mtu.h).
 *
 * Direct datagrams go over a bulk connection (rdma_bulk.h). Without one they go as datagrams, in
 * the data's class, to each node that hears the group, since the connection is the token's. But
 * while they may be too long for that, all take the connection, which keeps their order.
 *
 * A node whose send queue is full has not acknowledged a whole window. It loses the frame, as on a
 * wire, so that it holds up nobody else.
 *
 * A device does not order its queue pairs, so the token may overtake the datagrams that it counts.
 * Receivers tolerate that for totem.miss_count_const visits. The token therefore waits while
 * datagrams from before its previous visit have not left: it leads by one rotation at most, and
 * does not wait at all unless the link is the bottleneck.
 */
#include "dataplane/transport/rdma/rdma_io.h"

#include "dataplane/transport/rdma/rdma_auth.h"
#include "dataplane/transport/rdma/rdma_bulk.h"
#include "dataplane/transport/rdma/rdma_bundle.h"
#include "dataplane/transport/rdma/rdma_link.h"
#include "dataplane/transport/rdma/rdma_mtu.h"
#include "dataplane/transport/rdma/rdma_sq.h"
#include "dataplane/transport/vital.h"
#include "rings/base/assert.h"

#include <arpa/inet.h>

/** Covers the header of the failure detector's probe [bytes]. */
#define PATH_PROBE_HEAD 64u

/** A frame on its way to one node or to all. */
struct outgoing {
	struct cn_frame *frame;
	uint32_t to;
	bool has_data_class; /**< a direct datagram that is sent like the ordered ones */
	bool is_link_probe;
	enum cn_rdma_form form;                  /**< for the receivers whose turn it is */
	struct cn_frame *sealed[CN_RDMA_FORM_N]; /**< for connections; NULL: not sealed yet */
	struct cn_frame *sealed_direct[CN_RDMA_FORM_N]; /**< the same with has_data_class */
};

static void count_sent(struct cn_transport *t, const struct cn_frame *f, uint64_t *by)
{
	(*by)++;
	t->stats.tx_frames++;
	t->stats.tx_bytes += f->total;
}

/* Datagrams. */

/** A chain that is short enough for a datagram is sent as a copy in one piece. */
static struct cn_frame *one_piece(struct cn_transport *t, struct cn_frame *f)
{
	struct cn_frame *c;

	if (f->next == NULL) {
		return f;
	}
	c = cn_pool_alloc(t->conf.pool, f->total, CN_POOL_RESERVE);
	if (c != NULL && c->next != NULL) {
		cn_pool_put(t->conf.pool, c);
		c = NULL;
	}
	if (c != NULL) {
		cn_frame_copy(f, 0, c->data, c->len);
	}
	return c;
}

static struct cn_frame *seal_datagram(struct cn_transport *t, struct outgoing *o)
{
	bool ordered = cn_vital_class(o->frame->data, o->frame->len) == CN_POOL_NORMAL &&
		       !cn_vital_is_outside_ring(o->frame);
	struct cn_rdma_header h = {.content = CN_RDMA_FRAME,
		.stream = ordered || o->has_data_class ? CN_RDMA_STREAM_ORDERED
						       : CN_RDMA_STREAM_CONTROL,
		.to = o->to};

	if (!o->has_data_class) {
		return cn_rdma_seal_frame(t, o->frame, h, o->form, t->face.mtu);
	}
	if (o->sealed_direct[o->form] == NULL) {
		o->sealed_direct[o->form] =
			cn_rdma_seal_frame(t, o->frame, h, o->form, t->face.mtu);
	}
	return o->sealed_direct[o->form];
}

static uint32_t datagram_len(const struct cn_transport *t, const struct cn_frame *f)
{
	return f->total + cn_rdma_seal_overhead(t->keys);
}

/** @return false: not enough room for it now */
static bool send_datagram(
	struct cn_transport *t, struct outgoing *o, struct ibv_ah *ah, uint32_t qpn, uint32_t qkey)
{
	bool seals = t->keys->send != NULL;
	struct cn_frame *f = o->frame;
	struct ibv_send_wr *wr;
	struct cn_frame *piece;

	if (cn_rdma_sq_room(&t->ud) == 0) {
		(void)cn_rdma_rx_reap(t); /* looked at below */
	}
	if (cn_rdma_sq_room(&t->ud) == 0) {
		return false;
	}
	piece = seals ? seal_datagram(t, o) : one_piece(t, f);
	if (piece == NULL) {
		t->rdma.tx_drop_nobuf += !seals;
		return true;
	}
	wr = cn_rdma_sq_add(t, &t->ud, piece, t->conf.me);
	if (wr != NULL) {
		wr->wr.ud.ah = ah;
		wr->wr.ud.remote_qpn = qpn;
		wr->wr.ud.remote_qkey = qkey;
		if (qpn != t->group_qpn) {
			t->ud.silent =
				CN_RDMA_SIGNAL; /* its handle is closed after the completion */
		}
		if (o->is_link_probe) {
			t->rdma.tx_probes++;
		} else if (qpn == t->group_qpn) {
			t->token.has_new_data = true;
			count_sent(t, f, &t->rdma.tx_group);
		} else {
			count_sent(t, f, &t->rdma.tx_ud);
		}
	}
	if (!seals && piece != f) {
		if (wr != NULL && piece->len <= t->ud.inline_max) {
			cn_rdma_sq_flush(t); /* the bytes must be read before they go */
		}
		cn_pool_put(t->conf.pool, piece);
	}
	return true;
}

/** @return the handle by which membership packets and probes reach the group */
static struct ibv_ah *control_group(const struct cn_transport *t)
{
	return t->group_control != NULL ? t->group_control : t->group;
}

bool cn_rdma_tx_probe(struct cn_transport *t, const struct cn_rdma_peer *p, struct cn_frame *f)
{
	struct outgoing o = {
		.frame = f, .to = p != NULL ? p->node : CN_TO_ALL, .is_link_probe = true};
	bool sent = true;

	if (p == NULL) {
		sent = send_datagram(t, &o, control_group(t), t->group_qpn, t->group_qkey);
	} else if (p->ah != NULL) {
		sent = send_datagram(t, &o, p->ah, p->ud_qpn, RDMA_UDP_QKEY);
	}
	cn_rdma_sq_flush(t); /* its bytes are on the caller's stack */
	return sent;
}

/* Connections. */

static uint32_t pieces_of(const struct cn_frame *f, uint32_t max)
{
	uint32_t n = 0;

	for (; f != NULL; f = f->next) {
		n += f->len == 0 ? 1 : (f->len + max - 1) / max;
	}
	return n;
}

/** Sends a piece whose peer's buffers may be shorter. @return false: no buffer for a copy */
static bool send_piece(struct cn_transport *t, struct cn_rdma_link *l, struct cn_frame *piece)
{
	uint8_t *data = piece->data;
	uint32_t len = piece->len;
	bool sent = true;

	while (sent && piece->len > l->piece) {
		piece->len = l->piece;
		sent = cn_rdma_sq_add(t, &l->sq, piece, 0) != NULL;
		piece->data += l->piece;
		piece->len = len - (uint32_t)(piece->data - data);
	}
	sent = sent && cn_rdma_sq_add(t, &l->sq, piece, 0) != NULL;
	piece->data = data;
	piece->len = len;
	return sent;
}

/** A frame is sealed once in each form, in pieces that every connection takes. NULL: no buffer */
static struct cn_frame *seal_connected(
	struct cn_transport *t, struct outgoing *o, const struct cn_rdma_link *l)
{
	struct cn_rdma_header h = {
		.content = CN_RDMA_FRAME, .stream = CN_RDMA_STREAM_CONNECTED, .to = o->to};
	uint32_t max = l->piece;

	if (o->sealed[o->form] != NULL) {
		return o->sealed[o->form];
	}
	for (uint32_t i = 0; o->to == CN_TO_ALL && i < t->n_peers; i++) {
		if (t->peer[i].link != NULL) {
			max = CN_MIN(max, t->peer[i].link->piece);
		}
	}
	o->sealed[o->form] = cn_rdma_seal_frame(t, o->frame, h, o->form, max);
	return o->sealed[o->form];
}

static void send_connected(struct cn_transport *t, struct outgoing *o, struct cn_rdma_link *l)
{
	bool seals = t->keys->send != NULL;
	struct cn_frame *p = seals ? seal_connected(t, o, l) : o->frame;
	bool sent;

	if (p == NULL) {
		return;
	}
	uint32_t n = p->next == NULL && p->len <= l->piece ? 1 : pieces_of(p, l->piece);
	bool announced = n > 1 && !seals; /* a sealed piece has the count in its header */
	uint32_t need = n + announced;

	if (cn_rdma_sq_room(&l->sq) < need) {
		(void)cn_rdma_rx_reap(t); /* looked at below */
	}
	if (cn_rdma_sq_room(&l->sq) < need || l->life != CN_RDMA_USED) {
		t->rdma.tx_drop_full++;
		return;
	}
	cn_dassert(n <= CN_RDMA_PIECES_MAX);
	if (announced && !cn_rdma_sq_word(t, &l->sq, CN_RDMA_WORD_PIECES | n)) {
		return;
	}
	l->sq.inside = n > 1;
	do {
		sent = send_piece(t, l, p);
		p = p->next;
	} while (p != NULL && sent);
	l->sq.inside = false;
	if (sent) {
		count_sent(t, o->frame, &t->rdma.tx_rc);
	} else if (n > 1) {
		cn_rdma_sq_fail(t, &l->sq); /* the other side has a beginning without an end */
	}
}

void cn_rdma_tx_flush(struct cn_transport *t)
{
	cn_rdma_sq_flush(t);
	if (t->sealer.taken != NULL) {
		cn_rdma_seal_release(t);
	}
	for (uint32_t i = 0; i < t->n_peers; i++) {
		struct cn_rdma_link *l = t->peer[i].link;
		if (l != NULL && l->sq.failed) {
			cn_rdma_link_fail(t, l);
		}
	}
}

/** Adds a sealed message that is no frame. @return false: no room, or no buffer */
static bool send_sealed(
	struct cn_transport *t, struct cn_rdma_link *l, uint8_t content, void *data, uint32_t len)
{
	struct cn_rdma_header h = {
		.content = content, .stream = CN_RDMA_STREAM_CONNECTED, .to = l->node};
	const struct cn_frame f = {.data = data, .len = len, .total = len};
	struct cn_frame *m = cn_rdma_sq_room(&l->sq) != 0
				     ? cn_rdma_seal_frame(t, &f, h, CN_RDMA_CONFIGURED, l->elem)
				     : NULL;

	return m != NULL && cn_rdma_sq_add(t, &l->sq, m, 0) != NULL;
}

bool cn_rdma_tx_greeting(struct cn_transport *t, struct cn_rdma_link *l, void *data, uint32_t len)
{
	bool sent = send_sealed(t, l, CN_RDMA_GREETING, data, len);

	cn_rdma_tx_flush(t);
	return sent;
}

bool cn_rdma_tx_word(struct cn_transport *t, struct cn_rdma_link *l, uint32_t word)
{
	uint32_t bytes = htonl(word);

	return t->keys->send != NULL
		       ? send_sealed(t, l, CN_RDMA_WORD, &bytes, sizeof bytes)
		       : cn_rdma_sq_room(&l->sq) != 0 && cn_rdma_sq_word(t, &l->sq, word);
}

static enum cn_rdma_hears hears(const struct cn_transport *t, const struct cn_rdma_peer *p)
{
	if (t->group == NULL || !t->port->multicast) {
		return CN_RDMA_HEARS_NOT;
	}
	return p->unheard ? CN_RDMA_HEARS_NOTHING : CN_RDMA_HEARS;
}

void cn_rdma_tx_group(struct cn_transport *t)
{
	t->untold = false;
	cn_rdma_auth_send_offers(t);
	for (uint32_t i = 0; i < t->n_peers; i++) {
		struct cn_rdma_link *l = t->peer[i].link;
		enum cn_rdma_hears hear = hears(t, &t->peer[i]);
		if (l != NULL && l->bulk.owed != 0) {
			cn_rdma_bulk_send_words(t, l);
		}
		if (l != NULL) {
			cn_rdma_mtu_send(t, &t->peer[i]);
		}
		if (l == NULL || l->told == hear) {
			continue;
		}
		if (cn_rdma_tx_word(t, l, CN_RDMA_WORD_GROUP | (uint32_t)hear)) {
			l->told = hear;
		} else {
			t->untold = true; /* later, then */
		}
	}
	cn_rdma_tx_flush(t);
}

/* Frames. */

static bool is_long_path_probe(const struct cn_frame *f)
{
	return f->len > PATH_PROBE_HEAD && f->data[CN_PACKET_TYPE_AT] == CN_WIRE_HOLD_CANCEL &&
	       f->data[CN_PACKET_KIND_AT] == CN_PACKET_PROBE;
}

/**
 * The failure detector's probes must fail on a narrow path, so that it shortens the frames. But a
 * packet that is too long would end the connection. So the result of rdma_mtu.h decides: a probe
 * that would pass is sent without its padding, since its header has the length.
 *
 * @param head room for the frame of the result
 * @return false: it would not pass
 */
static CN_NOINLINE bool cut_path_probe(const struct cn_transport *t, const struct outgoing *o,
	const struct cn_rdma_peer *p, struct cn_frame *head, struct outgoing *ret)
{
	*head = (struct cn_frame){.data = o->frame->data,
		.len = PATH_PROBE_HEAD,
		.total = PATH_PROBE_HEAD,
		.home = CN_PLANE_CONTROL};
	*ret = (struct outgoing){.frame = head, .to = p->node, .form = o->form};
	return p->narrow == 0 || datagram_len(t, o->frame) <= p->narrow;
}

/** @return false: not enough room for it now */
static bool send_to(struct cn_transport *t, struct outgoing *o, struct cn_rdma_peer *p)
{
	struct cn_frame head;
	struct outgoing cut;

	o->form = cn_rdma_auth_form(t, p);
	if (is_long_path_probe(o->frame) && p->takes_probes) {
		if (!cut_path_probe(t, o, p, &head, &cut)) {
			return true;
		}
		o = &cut;
	}
	if (p->link != NULL) {
		send_connected(t, o, p->link);
		return true;
	}
	if (!p->known || p->ah == NULL || datagram_len(t, o->frame) > cn_rdma_mtu_of(t, p)) {
		t->rdma.tx_drop_unreachable++;
		return true;
	}
	return send_datagram(t, o, p->ah, p->ud_qpn, RDMA_UDP_QKEY);
}

static bool all_connected(const struct cn_transport *t)
{
	uint32_t i = 0;

	while (i < t->n_peers && t->peer[i].link != NULL) {
		i++;
	}
	return i == t->n_peers;
}

/** Only a failover repeats a HOLD CANCEL. As a datagram it would be lost in an outage that ends
 * before the other link takes over, and the ring would pause for longer than in a failover. */
static bool needs_connections(const struct cn_transport *t, const struct cn_frame *f)
{
	return t->dual != NULL && cn_packet_classify(f->data, f->len) == CN_CLASS_HOLD_CANCEL;
}

static bool suits_group(const struct cn_transport *t, const struct cn_frame *f)
{
	return t->group != NULL && datagram_len(t, f) <= t->narrowest &&
	       (t->port->multicast ||
		       (cn_vital_class(f->data, f->len) == CN_POOL_RESERVE && !all_connected(t)));
}

/** @return false: not enough room for it now */
static bool send_all(struct cn_transport *t, struct cn_frame *f)
{
	struct outgoing o = {.frame = f, .to = CN_TO_ALL};
	bool group = suits_group(t, f) && !needs_connections(t, f);
	struct ibv_ah *ah = t->group;

	if (t->group_control != NULL && cn_vital_class(f->data, f->len) == CN_POOL_RESERVE) {
		ah = t->group_control;
	}
	o.form = group ? cn_rdma_auth_group_form(t) : CN_RDMA_CONFIGURED;
	if (group && !send_datagram(t, &o, ah, t->group_qpn, t->group_qkey)) {
		return false;
	}
	for (uint32_t i = 0; i < t->n_peers; i++) {
		struct cn_rdma_peer *p = &t->peer[i];
		if ((group && (!p->known || (p->in_group && t->port->multicast))) || p->standby) {
			continue;
		}
		if (!send_to(t, &o, p)) {
			/* Some have got it: the others lose it rather than those get it twice. */
			t->rdma.tx_drop_full++;
		}
	}
	return true;
}

bool cn_rdma_tx_token_due(const struct cn_transport *t)
{
	return t->token.len != 0 && (t->ud.failed || !cn_rdma_sq_pending(&t->ud, t->token.after));
}

void cn_rdma_tx_token(struct cn_transport *t)
{
	struct cn_rdma_token *k = &t->token;
	struct cn_frame f = {
		.data = k->bytes, .len = k->len, .total = k->len, .home = CN_PLANE_CONTROL};
	struct cn_rdma_peer *p = cn_rdma_link_peer(t, k->to);

	k->len = 0;
	cn_rdma_auth_update_sessions(t);
	if (!t->up) {
		t->stats.tx_down++;
	} else if (p == NULL) {
		t->stats.tx_no_peer++;
	} else if (!send_to(t, &(struct outgoing){.frame = &f, .to = k->to}, p)) {
		t->rdma.tx_drop_full++;
	}
	cn_rdma_tx_flush(t);
}

/**
 * Holds back a frame to one node, a token or a PARK packet, if it is too far ahead of the
 * datagrams. One that is held already leaves now, so their retransmission bounds the wait.
 *
 * @return true: it is held
 */
static bool hold_token(struct cn_transport *t, const struct cn_frame *f, uint32_t to)
{
	struct cn_rdma_token *k = &t->token;

	if (k->len != 0) {
		cn_rdma_tx_token(t);
	}
	if (t->ud.n != 0) {
		cn_rdma_sq_post(t, &t->ud);
	}
	k->after = k->next_after;
	/* The token does not wait for direct datagrams alone. */
	if (k->has_new_data) {
		k->next_after = t->ud.reported;
	} else if (!cn_rdma_sq_pending(&t->ud, k->after)) {
		k->next_after = t->ud.tail; /* an old mark would be pending again after a wrap */
	}
	k->has_new_data = false;
	if (!cn_rdma_sq_pending(&t->ud, k->after) || f->total > sizeof k->bytes) {
		return false;
	}
	cn_frame_copy(f, 0, k->bytes, f->total);
	k->len = f->total;
	k->to = to;
	t->rdma.tx_held++;
	return true;
}

/** @return false: not enough room for it now */
static bool send_one(struct cn_transport *t, const struct cn_tx *tx)
{
	struct cn_rdma_peer *p;

	if (tx->to != t->conf.me && !t->up) {
		t->stats.tx_down++;
	} else if (tx->to == CN_TO_ALL) {
		if (!send_all(t, tx->frame)) {
			return false;
		}
	} else if (tx->to != t->conf.me) {
		p = cn_rdma_link_peer(t, tx->to);
		t->stats.tx_no_peer += p == NULL;
		return p == NULL ||
		       (p->link != NULL && !cn_vital_is_outside_ring(tx->frame) &&
			       hold_token(t, tx->frame, tx->to)) ||
		       send_to(t, &(struct outgoing){.frame = tx->frame, .to = tx->to}, p);
	}
	if (tx->to == t->conf.me || (tx->to == CN_TO_ALL && tx->loop)) {
		t->stats.rx_drop_nobuf += !cn_loop_put(&t->loop, t->conf.pool, tx->frame);
	}
	return true;
}

uint32_t cn_rdma_tx(struct cn_transport *t, const struct cn_tx *tx, uint32_t n)
{
	uint32_t at = 0;

	cn_rdma_auth_update_sessions(t);
	while (at < n && send_one(t, &tx[at])) {
		at++;
	}
	t->stats.tx_again += at < n;
	cn_rdma_tx_flush(t);
	return at;
}

/* Bursts outside the order. */

/** @return work requests of tx_direct() that have not completed, at most */
static uint32_t direct_pending(struct cn_rdma_sq *q)
{
	q->n_direct = cn_rdma_sq_pending(q, q->direct_head)
			      ? CN_MIN(q->n_direct, q->direct_head - q->tail)
			      : 0;
	return q->n_direct;
}

/** Without multicast the queue for datagrams has no share for them, and lends half its reserve. */
static uint32_t direct_budget(const struct cn_transport *t, struct cn_rdma_sq *q)
{
	uint32_t share = q == &t->ud && !t->port->multicast ? CN_RDMA_RESERVE / 2 : CN_RDMA_DIRECT;

	share = CN_MIN(share, q->cap / 2);
	return share - CN_MIN(share, direct_pending(q));
}

static bool leaves_connection(
	const struct cn_transport *t, const struct cn_frame *f, const struct cn_rdma_peer *p)
{
	return p->link != NULL && p->link->direct_ah != NULL && p->in_group && !t->all_bulk &&
	       datagram_len(t, f) <= cn_rdma_mtu_safe(t, p) && cn_vital_is_direct(f);
}

/** Completions of the last few short sends are not asked for. */
static bool is_direct_idle(struct cn_rdma_sq *q)
{
	return direct_pending(q) < CN_RDMA_SIGNAL;
}

/** @return true: other connections have carried direct datagrams, and all are still busy */
static bool others_wait(struct cn_transport *t, const struct cn_rdma_peer *full)
{
	bool any = false;

	for (struct cn_rdma_peer *p = t->peer; p < t->peer + t->n_peers; p++) {
		const struct cn_rdma_link *bulk;

		if (p == full || p->standby || p->link == NULL ||
			p->link->bulk.state == CN_RDMA_BULK_NONE) {
			continue;
		}
		bulk = cn_rdma_bulk_of(p->link);
		if (bulk != NULL ? cn_rdma_bundle_is_idle(bulk) : is_direct_idle(&p->link->sq)) {
			return false;
		}
		any = true;
	}
	return any;
}

static struct cn_room no_room(
	struct cn_transport *t, const struct cn_rdma_peer *p, const struct cn_rdma_sq *q)
{
	return (struct cn_room){.device = others_wait(t, p), .mark = q->tail};
}

static struct cn_room room_now(
	struct cn_transport *t, const struct cn_burst *b, struct cn_rdma_peer *p)
{
	struct cn_rdma_sq *q = &p->link->sq;
	uint32_t need = 0;
	bool datagrams = false;
	enum cn_rdma_bundling bundling = cn_rdma_bundle_room(t, b, p->link);

	if (bundling != CN_RDMA_UNBUNDLED) {
		return bundling == CN_RDMA_BUNDLES_FIT ? (struct cn_room){.n = b->n}
						       : no_room(t, p, &p->link->bulk.link->sq);
	}
	for (uint32_t i = 0; i < b->n; i++) {
		if (leaves_connection(t, b->frame[i], p)) {
			datagrams = true;
		} else {
			uint32_t n =
				(b->frame[i]->total + t->overhead) / (p->link->piece - t->overhead);

			need += n == 0 ? 1 : n + 3; /* a word, and what the two roundings drop */
		}
	}
	if (need != 0 && !is_direct_idle(q) && direct_budget(t, q) < need + CN_BURST_SPARE) {
		return no_room(t, p, q);
	}
	if (datagrams && !t->ud.failed) {
		struct cn_room room = cn_room_shared(direct_budget(t, &t->ud), b->n_to);

		room.n = CN_MAX(room.n, is_direct_idle(&t->ud));
		return room;
	}
	return (struct cn_room){.n = b->n};
}

struct cn_room cn_rdma_tx_direct_room(struct cn_transport *t, const struct cn_burst *b, uint32_t to)
{
	struct cn_rdma_peer *p = cn_rdma_link_peer(t, to);
	struct cn_room room = {.n = b->n};

	if (p != NULL && p->link != NULL && t->up) {
		room = room_now(t, b, p);
	}
	/* A completion may also end the connection. */
	if (room.n < b->n && cn_rdma_rx_reap(t) && p->link != NULL) {
		room = room_now(t, b, p);
	}
	return room;
}

static void send_direct(struct cn_transport *t, struct outgoing *o, struct cn_rdma_peer *p)
{
	bool as_datagram = leaves_connection(t, o->frame, p);
	struct cn_rdma_sq *q = p->link != NULL && !as_datagram ? &p->link->sq : &t->ud;
	uint32_t before = q->head;
	bool is_queued;

	if (direct_budget(t, q) == 0) {
		return;
	}
	t->rdma.tx_unbundled += cn_vital_is_direct(o->frame);
	o->has_data_class = as_datagram;
	o->form = cn_rdma_auth_form(t, p);
	is_queued = as_datagram ? send_datagram(t, o, p->link->direct_ah, p->ud_qpn, RDMA_UDP_QKEY)
				: send_to(t, o, p);
	/* A post that the device refuses takes the head back. */
	if (is_queued && (int32_t)(q->head - before) > 0) {
		q->n_direct += q->head - before;
		q->direct_head = q->head;
	}
}

uint32_t cn_rdma_tx_direct(struct cn_transport *t, const struct cn_burst *b)
{
	uint64_t before = t->stats.tx_frames;
	bool bundled[CN_NODES_MAX];

	if (!t->up) {
		return 0;
	}
	cn_rdma_auth_update_sessions(t);
	cn_rdma_bundle_send(t, b, bundled);
	for (uint32_t k = 0; k < b->n; k++) {
		struct outgoing o = {
			.frame = b->frame[k], .to = b->n_to == 1 ? b->to[0] : CN_TO_ALL};

		for (uint32_t i = 0; i < b->n_to; i++) {
			struct cn_rdma_peer *p = cn_rdma_link_peer(t, b->to[i]);

			if (p != NULL && !(bundled[i] && cn_vital_is_direct(o.frame))) {
				send_direct(t, &o, p);
			}
		}
	}
	cn_rdma_tx_flush(t);
	return (uint32_t)(t->stats.tx_frames - before);
}
