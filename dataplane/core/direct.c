/* SPDX-License-Identifier: BSD-3-Clause */
/* The poll core's side of direct datagrams; see direct.h. */
#include "dataplane/core/direct.h"

#include "dataplane/core/core_state.h"
#include "dataplane/detector/envelope.h"
#include "dataplane/detector/path_mtu/path_mtu.h"

/** IPv6 and UDP [bytes]. */
#define IP_HEADERS_MAX 48u

uint32_t cn_core_direct_max(const struct cn_core *c)
{
	struct cn_transport_caps caps;
	uint32_t packet = c->mcast_max;

	c->conf.transport_ops->caps(c->conf.transport, &caps);
	if (caps.direct_max != 0 && c->path_mtu == UINT32_MAX) {
		packet = caps.direct_max;
	} else if (!caps.fragments) {
		/* No recovery wraps a datagram, and totem.netmtu may count on IP fragments. */
		packet = CN_MIN(packet + CN_FRAME_ENCAPSULATION,
			CN_MAX(caps.link_mtu, CN_FRAME_MCAST_MIN + IP_HEADERS_MAX) -
				IP_HEADERS_MAX);
	}
	return packet - CN_WIRE_HEADER_LEN;
}

/** Sends the first n frames of a burst, and keeps the rest. */
static void send_frames(struct cn_core *c, struct cn_burst *b, uint32_t n)
{
	uint32_t left = b->n - n;

	b->n = n;
	c->stats.direct_tx_dropped +=
		n * b->n_to - c->conf.transport_ops->tx_direct(c->conf.transport, b);
	for (uint32_t i = n; i != 0;) {
		frame_put(c, b->frame[--i]);
	}
	for (b->n = 0; b->n < left; b->n++) {
		b->frame[b->n] = b->frame[n + b->n];
	}
}

/** @return the node's entry, or the place behind the last */
static struct cn_core_full *find_full(struct cn_core_bursts *all, uint32_t node)
{
	struct cn_core_full *f = all->full;

	while (f < all->full + all->n_full && f->node != node) {
		f++;
	}
	return f;
}

/** @return how many frames of a burst need not wait for this node */
static uint32_t room_for(struct cn_core *c, const struct cn_burst *b, uint32_t node)
{
	struct cn_core_bursts *all = &c->bursts;
	struct cn_room room = c->conf.transport_ops->direct_room(c->conf.transport, b, node);
	struct cn_core_full *f = find_full(all, node);
	bool is_new = f == all->full + all->n_full;

	if (room.n != 0) {
		if (!is_new) {
			*f = all->full[--all->n_full];
		}
		return room.n;
	}
	if (is_new) {
		/* Only nodes that were removed can have filled the table. */
		f = all->n_full < CN_NODES_MAX ? &all->full[all->n_full++] : all->full;
		*f = (struct cn_core_full){.node = node, .since = c->now, .own_since = CN_NEVER};
	}
	if (!room.device) {
		f->own_since = cn_ns_min(f->own_since, c->now);
	} else if (room.mark != f->mark) {
		f->mark = room.mark;
		f->since = c->now;
	}
	return c->now - f->since >= CN_CORE_DEVICE_WAIT ||
			       c->now - cn_ns_min(f->own_since, c->now) >= CN_CORE_NODE_WAIT
		       ? b->n
		       : 0;
}

/** @return false: some frames are left, for lack of room */
static bool send_burst(struct cn_core *c, struct cn_burst *b)
{
	uint32_t n = b->n;

	for (uint32_t i = 0; i < b->n_to && c->conf.transport_ops->direct_room != NULL; i++) {
		uint32_t room = room_for(c, b, b->to[i]);

		n = CN_MIN(n, room);
	}
	if (n != 0) {
		send_frames(c, b, n);
	}
	return b->n == 0;
}

static void remove_first(struct cn_core_bursts *all, uint32_t n)
{
	all->n -= n;
	if (n != 0 && all->n != 0) {
		memmove(all->burst, all->burst + n, all->n * sizeof *all->burst);
	}
}

void cn_core_direct_flush(struct cn_core *c)
{
	struct cn_core_bursts *all = &c->bursts;
	uint32_t n = 0;

	while (n < all->n && send_burst(c, &all->burst[n])) {
		n++;
	}
	remove_first(all, n);
	c->stats.direct_tx_waits += all->n != 0 && !all->held;
	all->held = all->n != 0;
}

void cn_core_direct_drop(struct cn_core *c)
{
	for (struct cn_burst *b = c->bursts.burst; c->bursts.n != 0; c->bursts.n--, b++) {
		while (b->n != 0) {
			frame_put(c, b->frame[--b->n]);
		}
	}
}

bool cn_core_direct_has_room(const struct cn_core *c)
{
	return !c->bursts.held;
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

static void begin_burst(struct cn_burst *b, const uint32_t *to, uint32_t n)
{
	b->n = 0;
	b->n_to = n;
	b->bytes = 0;
	memcpy(b->to, to, n * sizeof *to);
}

/** Only the last burst that has one of the nodes may take the frame, which keeps their order. */
static struct cn_burst *burst_for(struct cn_core *c, const uint32_t *to, uint32_t n, uint32_t len)
{
	struct cn_core_bursts *all = &c->bursts;
	struct cn_burst *b = all->burst + all->n;

	while (b != all->burst && !overlaps(b - 1, to, n)) {
		b--;
	}
	if (b != all->burst && b[-1].n_to == n && memcmp(b[-1].to, to, n * sizeof *to) == 0 &&
		b[-1].n < CN_BURST_FRAMES && b[-1].bytes + len <= CN_BURST_BYTES) {
		return b - 1;
	}
	if (b != all->burst || all->n >= CN_CORE_BURSTS) {
		cn_core_direct_flush(c);
	}
	if (all->n == CN_ARRAY_LEN(all->burst)) {
		send_frames(c, all->burst, all->burst->n);
		remove_first(all, 1);
	}
	b = &all->burst[all->n++];
	begin_burst(b, to, n);
	return b;
}

static void add(struct cn_burst *b, struct cn_frame *f)
{
	b->frame[b->n++] = f;
	b->bytes += f->total;
}

void cn_core_direct_queue(struct cn_core *c, struct cn_frame *f, const uint32_t *to, uint32_t n)
{
	struct cn_burst alone;

	if (!c->bursts.held) {
		add(burst_for(c, to, n, f->total), f);
		return;
	}
	begin_burst(&alone, to, n);
	add(&alone, f);
	send_frames(c, &alone, 1);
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
	add(burst_for(c, to, n, f->total), f);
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
