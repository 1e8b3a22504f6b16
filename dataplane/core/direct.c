/* SPDX-License-Identifier: BSD-3-Clause */
/* The poll core's side of direct datagrams; see direct.h. */
#include "dataplane/core/direct.h"

#include "dataplane/core/core_state.h"
#include "dataplane/detector/envelope.h"
#include "dataplane/detector/path_mtu/path_mtu.h"

/** IPv6 and UDP [bytes]. */
#define IP_HEADERS_MAX 48u
/** A burst leaves when it has about what one send with segmentation offload carries, once knet has
 * sealed it [bytes]. */
#define BURST_BYTES 60000u

uint32_t cn_core_direct_max(const struct cn_core *c)
{
	struct cn_transport_caps caps;
	uint32_t packet = c->mcast_max;

	c->conf.transport_ops->caps(c->conf.transport, &caps);
	if (!caps.fragments) {
		/* No recovery wraps a datagram, and totem.netmtu may count on IP fragments. */
		packet = CN_MIN(packet + CN_FRAME_ENCAPSULATION,
			CN_MAX(caps.link_mtu, CN_FRAME_MCAST_MIN + IP_HEADERS_MAX) -
				IP_HEADERS_MAX);
	}
	return packet - CN_WIRE_HEADER_LEN;
}

static void send_burst(struct cn_core *c, struct cn_burst *b)
{
	if (b->n == 0) {
		return;
	}
	c->stats.direct_tx_dropped +=
		b->n * b->n_to - c->conf.transport_ops->tx_direct(c->conf.transport, b);
	while (b->n != 0) {
		frame_put(c, b->frame[--b->n]);
	}
}

void cn_core_direct_flush(struct cn_core *c)
{
	for (uint32_t i = 0; i < c->bursts.n; i++) {
		send_burst(c, &c->bursts.burst[i]);
	}
	c->bursts.n = 0;
}

static bool overlaps(const struct cn_burst *b, const uint32_t *to, uint32_t n)
{
	for (uint32_t i = 0; i < b->n_to; i++) {
		for (uint32_t k = 0; k < n; k++) {
			if (b->to[i] == to[k]) {
				return true;
			}
		}
	}
	return false;
}

static struct cn_burst *burst_for(struct cn_core *c, const uint32_t *to, uint32_t n)
{
	struct cn_core_bursts *all = &c->bursts;
	bool must_flush = all->n == CN_CORE_BURSTS;
	struct cn_burst *b;

	for (b = all->burst; b < all->burst + all->n; b++) {
		if (b->n_to == n && memcmp(b->to, to, n * sizeof *to) == 0) {
			return b;
		}
		must_flush = must_flush || overlaps(b, to, n);
	}
	if (must_flush) {
		cn_core_direct_flush(c);
	}
	b = &all->burst[all->n++];
	b->n_to = n;
	memcpy(b->to, to, n * sizeof *to);
	return b;
}

void cn_core_direct_queue(struct cn_core *c, struct cn_frame *f, const uint32_t *to, uint32_t n)
{
	struct cn_burst *b = burst_for(c, to, n);

	cn_dassert(f->next == NULL);
	b->frame[b->n++] = f;
	if (b->n == CN_BURST_FRAMES || (b->n + 1) * f->total > BURST_BYTES) {
		send_burst(c, b);
	}
}

void cn_core_direct_send(
	struct cn_core *c, const struct cn_out *body, const uint32_t *to, uint32_t n)
{
	struct cn_frame *f = cn_pool_alloc(
		c->conf.pool, CN_WIRE_HEADER_LEN + body->head_len + body->body_len, CN_POOL_NORMAL);

	c->stats.direct_tx += n;
	if (f == NULL) {
		c->stats.direct_tx_dropped += n;
		return;
	}
	f->refs = 1;
	/* The body begins with a ring id, in the place of the envelope's. */
	(void)cn_envelope_write(f->data, f->len, CN_PACKET_DIRECT, c->conf.totem.me);
	cn_frame_fill(f, CN_WIRE_HEADER_LEN, body->head, body->head_len);
	cn_frame_fill(f, CN_WIRE_HEADER_LEN + body->head_len, body->body, body->body_len);
	if (to[0] == c->conf.totem.me) {
		cn_core_direct_receive(c, f);
		frame_put(c, f);
		return;
	}
	/* A path has narrowed since the members were told their limit. */
	for (uint32_t i = 0; CN_UNLIKELY(f->total > c->split_above) && i < n; i++) {
		cn_path_mtu_split(c->detector, f, to[i], true);
	}
	cn_core_direct_queue(c, f, to, n);
}

void cn_core_direct_stalled(struct cn_core *c, uint32_t node)
{
	const struct cn_transport_ops *ops = c->conf.transport_ops;

	c->stats.direct_stalls++;
	if (node == c->conf.totem.me) {
		return;
	}
	if (ops->stalled != NULL) {
		ops->stalled(c->conf.transport, c->now);
	}
	if (ops->path_check != NULL) {
		ops->path_check(c->conf.transport, node);
	}
	if (c->detector != NULL) {
		cn_path_mtu_check(c->detector, node, c->now);
	}
}

void cn_core_direct_receive(struct cn_core *c, const struct cn_frame *f)
{
	const struct cn_core_direct *module = &c->conf.direct;
	struct cn_wire_header h;
	enum cn_verdict v = cn_wire_header_decode(f->data, f->len, &h);

	if (v == CN_OK) {
		const struct cn_frame body = {.data = f->data + CN_WIRE_HEADER_LEN,
			.len = f->len - CN_WIRE_HEADER_LEN,
			.total = f->total - CN_WIRE_HEADER_LEN,
			.next = f->next};

		v = module->packet != NULL ? module->packet(module->env, &body, h.nodeid, h.foreign)
					   : CN_DROP_STATE;
	}
	c->stats.direct_rx += v == CN_OK;
	c->stats.direct_unread += v == CN_DROP_NOBUF;
	c->stats.direct_stale += v == CN_DROP_STATE;
	c->stats.direct_malformed += v != CN_OK && v != CN_DROP_NOBUF && v != CN_DROP_STATE;
}
