/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Authentication of connections; see rdma_auth.h. A greeting, big-endian:
 *
 *     u64 challenge, u64 the receiver's challenge or 0, u64 last number of each datagram stream,
 *     u32 mtu and u32 ud_qpn as in the hello, u8 1: the sender's challenge is still open
 */
#include "dataplane/transport/rdma/rdma_auth.h"

#include "dataplane/transport/rdma/rdma_io.h"
#include "dataplane/transport/rdma/rdma_link.h"
#include "rings/base/bytes.h"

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
	note_keys(t);
}

static void greet(struct cn_transport *t, struct cn_rdma_link *l)
{
	uint8_t bytes[GREETING_LEN];
	struct cn_wr w = cn_wr_init(bytes, sizeof bytes);

	if (t->keys->send == NULL || l->life != CN_RDMA_UP) {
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
	cn_rdma_tx_greeting(t, l, bytes, sizeof bytes);
}

void cn_rdma_auth_begin(struct cn_transport *t, struct cn_rdma_link *l)
{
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
	}
	if (open) {
		greet(t, l); /* ahead of any frame, which the peer would not accept yet */
	}
	if (l->authentic) {
		cn_rdma_link_use(t, l);
	}
}

void cn_rdma_auth_review(struct cn_transport *t)
{
	note_keys(t);
	for (uint32_t i = 0; i < CN_RDMA_LINKS; i++) {
		struct cn_rdma_link *l = t->link[i];

		if (l == NULL || l->life != CN_RDMA_UP || l->authentic) {
			continue;
		}
		if (l->used && cn_rdma_auth_required(t)) {
			cn_rdma_link_fail(t, l); /* its peer has not followed the change */
		} else {
			cn_rdma_auth_begin(t, l);
		}
	}
}
