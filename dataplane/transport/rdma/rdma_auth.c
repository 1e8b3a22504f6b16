/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Authentication of connections; see rdma_auth.h. A greeting, big-endian:
 *
 *     u64 challenge, u64 the receiver's challenge or 0, u64 last number of each datagram stream,
 *     u32 mtu and u32 ud_qpn as in the hello, u8 1: the sender's challenge is still open,
 *     its offer of AES-GCM, if it makes one.
 */
#include "dataplane/transport/rdma/rdma_auth.h"

#include "dataplane/transport/rdma/rdma_io.h"
#include "dataplane/transport/rdma/rdma_link.h"
#include "rings/base/bytes.h"
#include "rings/base/clock.h"

#include <endian.h>

#define GREETING_LEN 41U

static void note_keys(struct cn_transport *t)
{
	t->keys_seen = *t->keys;
	t->overhead = cn_rdma_seal_overhead(t->keys);
	__atomic_store_n(&t->auth_required, cn_keyring_authenticates(t->keys), __ATOMIC_RELAXED);
}

void cn_rdma_auth_init(struct cn_transport *t)
{
	t->keys = t->conf.keyring != NULL ? t->conf.keyring : &t->keys_seen;
	t->sealer.sessions = (struct cn_gcm){.node = t->conf.me, .ring = t->keys};
	note_keys(t);
}

static void greet(struct cn_transport *t, struct cn_rdma_link *l)
{
	uint8_t bytes[GREETING_LEN + CN_GCM_OFFER_LEN];
	struct cn_wr w = cn_wr_init(bytes, GREETING_LEN);
	const struct cn_rdma_peer *p = cn_rdma_link_peer(t, l->node);
	uint32_t len = GREETING_LEN;

	if (t->keys->send == NULL || !cn_rdma_states_is_up(l->life)) {
		return;
	}
	while (l->challenge == 0) {
		l->challenge = cn_crypto_random(t->keys->send);
	}
	cn_wr_u64(&w, htobe64(l->challenge));
	cn_wr_u64(&w, htobe64(l->peer_challenge));
	cn_wr_u64(&w, htobe64(t->sealer.number[CN_RDMA_STREAM_ORDERED]));
	cn_wr_u64(&w, htobe64(t->sealer.number[CN_RDMA_STREAM_CONTROL]));
	cn_wr_u32(&w, htobe32(t->face.mtu));
	cn_wr_u32(&w, htobe32(t->port->ud_qpn));
	cn_wr_u8(&w, !l->authentic);
	if (p != NULL) {
		len += cn_gcm_write_offer(&t->sealer.sessions, &p->sessions, bytes + len);
	}
	/* A connection whose first greetings are lost is made anew at its deadline. */
	l->owes_offer = !cn_rdma_tx_greeting(t, l, bytes, len);
	t->untold = t->untold || l->owes_offer;
}

void cn_rdma_auth_begin(struct cn_transport *t, struct cn_rdma_link *l)
{
	cn_rdma_auth_update_sessions(t);
	greet(t, l);
	if (!cn_rdma_auth_required(t)) {
		cn_rdma_link_use(t, l);
	}
}

void cn_rdma_auth_greeting(struct cn_transport *t, struct cn_rdma_link *l,
	const struct cn_rdma_header *h, const struct cn_crypto_buf *content)
{
	struct cn_rd r = cn_rd_init(content->data, content->len, false);
	struct cn_rdma_peer *p = cn_rdma_link_peer(t, l->node);
	uint64_t number[CN_RDMA_STREAM_N] = {[CN_RDMA_STREAM_CONNECTED] = h->number};
	uint64_t challenge = be64toh(cn_rd_u64(&r));
	uint64_t returned = be64toh(cn_rd_u64(&r));

	number[CN_RDMA_STREAM_ORDERED] = be64toh(cn_rd_u64(&r));
	number[CN_RDMA_STREAM_CONTROL] = be64toh(cn_rd_u64(&r));
	uint32_t mtu = be32toh(cn_rd_u32(&r));
	uint32_t ud_qpn = be32toh(cn_rd_u32(&r));
	bool open = cn_rd_u8(&r) != 0;

	if (!cn_rd_ok(&r) || p == NULL || mtu != l->mtu || ud_qpn != l->ud_qpn) {
		t->rdma.rx_drop_header++;
		return;
	}
	l->peer_challenge = challenge;
	if (!l->authentic && l->challenge != 0 && returned == l->challenge) {
		l->authentic = true;
		cn_rdma_seal_expect(&p->replay, h->epoch, number);
		p->sessions = (struct cn_gcm_peer){0};
	}
	if (l->authentic && h->epoch == p->replay.epoch &&
		h->number > p->replay.newest[CN_RDMA_STREAM_CONNECTED]) {
		cn_keyring_confirm(t->keys); /* the frames of the offered session will not */
		cn_rdma_auth_update_sessions(t);
	}
	if (l->authentic && h->epoch == p->replay.epoch &&
		cn_gcm_read_offer(&t->sealer.sessions, &p->sessions, content->data + GREETING_LEN,
			content->len - GREETING_LEN, h->number, cn_clock_now())) {
		l->owes_offer = true;
	}
	if (open || l->owes_offer) {
		greet(t, l); /* ahead of any frame, which the peer would not accept yet */
	}
	if (l->authentic) {
		cn_rdma_link_use(t, l);
	}
}

bool cn_rdma_auth_is_fresh(
	struct cn_transport *t, struct cn_rdma_peer *p, const struct cn_rdma_header *h)
{
	bool fresh = (p != NULL && cn_rdma_seal_accept(&p->replay, h)) || !cn_rdma_auth_required(t);

	if (fresh) {
		cn_keyring_confirm(t->keys);
	}
	t->rdma.rx_drop_replay += !fresh;
	return fresh;
}

void cn_rdma_auth_review(struct cn_transport *t)
{
	note_keys(t);
	cn_rdma_auth_update_sessions(t);
	for (uint32_t i = 0; i < CN_RDMA_LINKS; i++) {
		struct cn_rdma_link *l = t->link[i];

		if (l == NULL || !cn_rdma_states_is_up(l->life) || l->authentic ||
			l->main_serial != 0) {
			continue;
		}
		if (l->life == CN_RDMA_USED && cn_rdma_auth_required(t)) {
			cn_rdma_link_fail(t, l); /* its peer has not followed the change */
		} else {
			cn_rdma_auth_begin(t, l);
		}
	}
}

void cn_rdma_auth_update_sessions(struct cn_transport *t)
{
	struct cn_gcm *s = &t->sealer.sessions;

	if (!cn_gcm_matters(s) || !cn_gcm_update(s, cn_clock_now())) {
		return;
	}
	for (uint32_t i = 0; i < CN_RDMA_LINKS; i++) {
		if (t->link[i] != NULL) {
			t->link[i]->owes_offer = true;
		}
	}
	t->untold = true;
}

void cn_rdma_auth_send_offers(struct cn_transport *t)
{
	for (uint32_t i = 0; i < t->n_peers; i++) {
		struct cn_rdma_link *l = t->peer[i].link;

		if (l != NULL && l->owes_offer) {
			greet(t, l);
		}
	}
}

enum cn_rdma_form cn_rdma_auth_form(const struct cn_transport *t, const struct cn_rdma_peer *p)
{
	return cn_gcm_is_agreed(&t->sealer.sessions, &p->sessions) ? CN_RDMA_GCM
								   : CN_RDMA_CONFIGURED;
}

enum cn_rdma_form cn_rdma_auth_group_form(const struct cn_transport *t)
{
	if (t->sealer.sessions.mode != CN_GCM_SEALING) {
		return CN_RDMA_CONFIGURED;
	}
	for (const struct cn_rdma_peer *p = t->peer; p < t->peer + t->n_peers; p++) {
		bool lives =
			p->link != NULL ||
			(p->heard_at != 0 && t->sealer.sessions.now < p->heard_at + CN_GCM_STEP);

		if (lives && cn_rdma_auth_form(t, p) != CN_RDMA_GCM) {
			return CN_RDMA_CONFIGURED;
		}
	}
	return CN_RDMA_GCM;
}

void cn_rdma_auth_publish_peer(struct cn_transport *t, uint32_t idx, const struct cn_rdma_peer *p)
{
	enum cn_gcm_state state = cn_gcm_state_of(&t->sealer.sessions, &p->sessions);

	cn_gcm_publish(t->keys->shared, idx, p->node,
		p->link == NULL && state != CN_GCM_OFF ? CN_GCM_PENDING : state);
}

void cn_rdma_auth_publish(struct cn_transport *t)
{
	for (uint32_t i = 0; i < t->n_peers; i++) {
		cn_rdma_auth_publish_peer(t, i, &t->peer[i]);
	}
	cn_gcm_publish(t->keys->shared, t->n_peers, 0, CN_GCM_OFF);
}
