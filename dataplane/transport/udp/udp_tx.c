/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Sending in batches. Neighbouring frames of one length to all nodes become one send with
 * segmentation offload to each node, and a token that follows them becomes the last, shorter
 * segment; all sends of a call go to the kernel together.
 */
#include "dataplane/transport/udp/udp.h"

#include "dataplane/transport/vital.h"
#include "rings/base/assert.h"
#include "rings/base/clock.h"

#include <errno.h>

static uint32_t pieces(const struct cn_frame *f)
{
	uint32_t n = 0;

	for (; f != NULL; f = f->next) {
		n++;
	}
	return n;
}

/** The longest run that begins at item `at`. An item to a single node is a run of n = 0 with a
 * tail. */
static struct cn_udp_run next_run(
	const struct cn_transport *t, const struct cn_tx *tx, uint32_t n, uint32_t at)
{
	struct cn_udp_run r = {.first = at};
	uint32_t gso_max = t->offload.state == CN_OFFLOAD_ON ? t->gso_max : 0;
	uint32_t bytes = 0;

	while (at + r.n < n && tx[at + r.n].to == CN_TO_ALL && r.n < CN_SOCKET_SEGMENTS - 1) {
		uint32_t len = cn_frame_len(tx[at + r.n].frame);
		if (r.n == 0) {
			r.segment = len;
			r.ring = tx[at].ring;
		} else if (r.segment > gso_max || len > r.segment ||
			   bytes + len > CN_SOCKET_GSO_BYTES || tx[at + r.n].ring != r.ring) {
			break;
		}
		bytes += len;
		r.n++;
		if (len < r.segment) {
			return r; /* only the last segment may be shorter */
		}
	}
	if (at + r.n < n && tx[at + r.n].to != CN_TO_ALL) {
		uint32_t len = cn_frame_len(tx[at + r.n].frame);
		r.tail = r.n == 0 || (r.segment <= gso_max && len <= r.segment &&
					     bytes + len <= CN_SOCKET_GSO_BYTES);
	}
	return r;
}

static void add_frame(struct cn_transport *t, struct msghdr *h, const struct cn_frame *f)
{
	for (; f != NULL; f = f->next) {
		cn_assert(t->n_tx_iovs < CN_UDP_TX_IOVS);
		t->tx_iov[t->n_tx_iovs++] = (struct iovec){.iov_base = f->data, .iov_len = f->len};
		h->msg_iovlen++;
	}
}

static bool is_multicast(const struct cn_transport *t)
{
	return t->conf.form == CN_FORM_MULTICAST;
}

/** Whether the run's frames to all go to its destination `dest`; others get only its tail. */
static bool takes_body(const struct cn_transport *t, const struct cn_udp_run *r, uint32_t dest)
{
	return r->n != 0 && (!is_multicast(t) || dest == 0);
}

/** Adds one send: the part of the run for one address. */
static void add_send(struct cn_transport *t, const struct cn_tx *tx, const struct cn_udp_run *r,
	uint32_t dest, struct cn_udp_peer *to, bool tail)
{
	uint32_t i = t->n_tx_msgs++;
	struct msghdr *h = &t->tx_msgs[i].msg_hdr;
	uint32_t body = takes_body(t, r, dest) ? r->n : 0;
	uint32_t n = body + tail;

	*h = (struct msghdr){
		.msg_name = &to->addr, .msg_namelen = to->len, .msg_iov = &t->tx_iov[t->n_tx_iovs]};
	for (uint32_t k = 0; k < body; k++) {
		add_frame(t, h, tx[r->first + k].frame);
	}
	if (tail) {
		add_frame(t, h, tx[r->first + r->n].frame);
	}
	t->tx_run[i] = *r;
	t->tx_dest[i] = dest;
	t->tx_frames[i] = n;
	if (n > 1) {
		cn_socket_segment(h, t->tx_control[i], (uint16_t)r->segment);
		t->offload.n_batches++;
	}
}

/**
 * Sends the datagrams of message i one by one; what cannot be sent now is lost, as on a wire. After
 * a failure only the last is tried, which may be a shorter token.
 *
 * @return true if all were sent
 */
static bool send_apart(struct cn_transport *t, int fd, uint32_t i)
{
	struct msghdr h = t->tx_msgs[i].msg_hdr;
	size_t left = h.msg_iovlen;
	bool all = true;

	h.msg_control = NULL;
	h.msg_controllen = 0;
	while (left != 0) {
		size_t len = 0;
		h.msg_iovlen = 0;
		do {
			len += h.msg_iov[h.msg_iovlen++].iov_len;
		} while (h.msg_iovlen < left && len < t->tx_run[i].segment);
		bool tried = all || h.msg_iovlen == left;

		t->stats.tx_calls += tried;
		if (tried && sendmsg(fd, &h, MSG_DONTWAIT) >= 0) {
			t->stats.tx_frames++;
			t->stats.tx_bytes += len;
		} else {
			t->stats.tx_errors++;
			all = false;
		}
		h.msg_iov += h.msg_iovlen;
		left -= h.msg_iovlen;
	}
	return all;
}

/**
 * Gives the batch to the kernel and empties it.
 *
 * @return number of sends it took; fewer than there were: its buffer is full
 */
static uint32_t flush_sends(struct cn_transport *t)
{
	int fd = t->fd[is_multicast(t) ? CN_UDP_FD_SEND : CN_UDP_FD_OWN];
	uint32_t at = 0;
	bool room = true;

	while (room && at < t->n_tx_msgs) {
		int k = cn_socket_send(fd, &t->tx_msgs[at], t->n_tx_msgs - at);
		t->stats.tx_calls++;
		if (k > 0) {
			for (uint32_t i = at; i < at + (uint32_t)k; i++) {
				t->stats.tx_frames += t->tx_frames[i];
				t->stats.tx_bytes += t->tx_msgs[i].msg_len;
			}
			at += (uint32_t)k;
		} else if (errno == EAGAIN || errno == ENOBUFS) {
			t->stats.tx_again++;
			room = false;
		} else if (errno != EINTR) {
			/* A failure for one destination (unreachable, filtered) does not concern
			 * the others. */
			t->stats.tx_errors++;
			if (t->tx_frames[at] > 1 && cn_socket_may_blame_offload(errno) &&
				send_apart(t, fd, at)) {
				t->stats.offload_pauses += t->offload.state == CN_OFFLOAD_ON;
				cn_offload_refused(&t->offload, cn_clock_now());
			}
			at++;
		}
	}
	return at;
}

/**
 * Gives the batch to the kernel and begins a new one.
 *
 * @return false: its buffer is full. Remembers what could not be sent: when the caller offers the
 *         same frames again, nobody gets them twice, so that the last destinations have their turn
 *         however small the buffer is.
 */
static bool flush_batch(struct cn_transport *t, const struct cn_tx *tx)
{
	uint32_t at = flush_sends(t);
	bool all = at == t->n_tx_msgs;

	if (!all) {
		t->part = t->tx_run[at];
		t->part_dest = t->tx_dest[at];
		t->part_frame = tx[t->part.first].frame;
	}
	t->n_tx_msgs = 0;
	t->n_tx_iovs = 0;
	return all;
}

static struct cn_udp_peer *find_peer(struct cn_transport *t, uint32_t node)
{
	for (uint32_t i = 0; i < t->n_peers; i++) {
		if (t->peers[i].node == node) {
			return &t->peers[i];
		}
	}
	return NULL;
}

/** The node that gets the token with a run is expected to answer, so it is served first. */
static void choose_start(struct cn_transport *t, const struct cn_tx *tx, struct cn_udp_run *r)
{
	uint32_t node = r->n != 0 ? cn_vital_next_holder(tx[r->first + r->n - 1].frame) : 0;
	const struct cn_udp_peer *p = node != 0 ? find_peer(t, node) : NULL;

	r->start = p != NULL ? (uint32_t)(p - t->peers) : 0;
}

void cn_udp_tx_members(struct cn_transport *t, const uint32_t *nodes, uint32_t n)
{
	for (uint32_t i = 0; i < t->n_peers; i++) {
		t->peers[i].outside = true;
	}
	for (uint32_t i = 0; i < n; i++) {
		struct cn_udp_peer *p = find_peer(t, nodes[i]);
		if (p != NULL) {
			p->outside = false;
		}
	}
}

static void loop_back(struct cn_transport *t, const struct cn_frame *f)
{
	t->stats.rx_drop_nobuf += !cn_loop_put(&t->loop, t->conf.pool, f);
}

static void loop_run(struct cn_transport *t, const struct cn_tx *tx, const struct cn_udp_run *r)
{
	for (uint32_t k = 0; k < r->n; k++) {
		if (tx[r->first + k].loop) {
			loop_back(t, tx[r->first + k].frame);
		}
	}
	if (r->tail && tx[r->first + r->n].to == t->conf.me) {
		loop_back(t, tx[r->first + r->n].frame);
	}
}

/** Most sends of one run: to every node, and its tail. */
static uint32_t run_sends(const struct cn_transport *t, const struct cn_udp_run *r)
{
	return r->n == 0 ? 1 : is_multicast(t) ? 2 : t->n_peers;
}

/** Where the run's destination `dest` is; NULL: not to be sent there. */
static struct cn_udp_peer *destination(struct cn_transport *t, const struct cn_udp_run *r,
	uint32_t dest, struct cn_udp_peer *target)
{
	struct cn_udp_peer *to = target;

	if (takes_body(t, r, dest)) {
		to = is_multicast(t) ? &t->group : &t->peers[(r->start + dest) % t->n_peers];
		if (r->ring && to->outside && to != target) {
			return NULL;
		}
	}
	return to == NULL || to->node == t->conf.me ? NULL : to; /* ourselves: looped already */
}

/** Queues the sends of one run, from destination `*dest` on. @return false: the batch is full */
static bool add_run(
	struct cn_transport *t, const struct cn_tx *tx, const struct cn_udp_run *r, uint32_t *dest)
{
	struct cn_udp_peer *target = r->tail ? find_peer(t, tx[r->first + r->n].to) : NULL;
	uint32_t n_iovs = 0;

	for (uint32_t k = 0; k < r->n + r->tail; k++) {
		n_iovs += pieces(tx[r->first + k].frame);
	}
	for (; *dest < run_sends(t, r); (*dest)++) {
		struct cn_udp_peer *to = destination(t, r, *dest, target);
		if (to == NULL) {
			continue;
		}
		if (t->n_tx_msgs == CN_UDP_TX_BATCH || t->n_tx_iovs + n_iovs > CN_UDP_TX_IOVS) {
			return false;
		}
		add_send(t, tx, r, *dest, to, to == target);
	}
	if (r->tail && target == NULL) {
		t->stats.tx_no_peer++;
	}
	return true;
}

/**
 * Finds out whether item `at` begins the run that an earlier call left half sent.
 *
 * @return false: no; *ret and *ret_dest are untouched. That run is forgotten in any case
 */
static bool resume(struct cn_transport *t, const struct cn_tx *tx, uint32_t n, uint32_t at,
	struct cn_udp_run *ret, uint32_t *ret_dest)
{
	bool same = tx[at].frame == t->part_frame && t->part.n + t->part.tail <= n - at;

	t->part_frame = NULL;
	if (same) {
		*ret = t->part;
		ret->first = at;
		*ret_dest = t->part_dest;
	}
	return same;
}

uint32_t cn_udp_tx(struct cn_transport *t, const struct cn_tx *tx, uint32_t n)
{
	uint32_t at = 0;

	if (t->offload.state == CN_OFFLOAD_PAUSED) {
		cn_offload_on_time(&t->offload, cn_clock_now());
	}
	if (n == 0) {
		t->part_frame = NULL; /* it will not be offered again */
	}
	while (at < n) {
		struct cn_udp_run r;
		uint32_t dest = 0;
		if (!resume(t, tx, n, at, &r, &dest)) {
			r = next_run(t, tx, n, at);
			choose_start(t, tx, &r);
			loop_run(t, tx, &r);
		}
		if (t->state != CN_LINK_UP) {
			t->stats.tx_down += r.n + (r.tail && tx[at + r.n].to != t->conf.me);
		}
		while (t->state == CN_LINK_UP && !add_run(t, tx, &r, &dest)) {
			if (!flush_batch(t, tx)) {
				return t->part.first;
			}
		}
		at += r.n + r.tail;
	}
	return flush_batch(t, tx) ? n : t->part.first;
}

uint32_t cn_udp_tx_direct(struct cn_transport *t, const struct cn_burst *b)
{
	struct iovec d[CN_BURST_FRAMES];
	uint32_t total = 0;

	for (uint32_t i = 0; i < b->n; i++) {
		d[i] = (struct iovec){.iov_base = b->frame[i]->data, .iov_len = b->frame[i]->len};
	}
	for (uint32_t i = 0; i < b->n_to && t->state == CN_LINK_UP; i++) {
		struct cn_udp_peer *p = find_peer(t, b->to[i]);

		if (p == NULL) {
			t->stats.tx_no_peer += b->n;
			continue;
		}
		struct cn_direct_target to = {.node = p->node,
			.addr = &p->addr,
			.addr_len = p->len,
			.ring_fd = t->fd[is_multicast(t) ? CN_UDP_FD_SEND : CN_UDP_FD_OWN]};
		uint32_t sent = cn_direct_sockets_send(
			&t->direct, &to, d, b->n, &t->offload, &t->stats.tx_calls);

		for (uint32_t k = 0; k < sent; k++) {
			t->stats.tx_bytes += b->frame[k]->len;
		}
		total += sent;
	}
	t->stats.tx_frames += total;
	return total;
}

struct cn_room cn_udp_direct_room(struct cn_transport *t, const struct cn_burst *b, uint32_t to)
{
	return cn_direct_sockets_room(&t->direct, b, to);
}
