/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The thread of a capture; see capture.h.
 */
#include "dataplane/transport/dpdk/capture.h"

#include "dataplane/transport/dpdk/capture_blocks.h"
#include "dataplane/transport/dpdk/dpdk.h"
#include "rings/base/clock.h"
#include "rings/ring/spsc.h"
#include "rings/wake/thread.h"

#include <errno.h>
#include <poll.h>
#include <sched.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

/** The poll thread wakes nobody, which would be a system call. So the thread looks this often. */
#define LOOK_MS 2
/** A command has so long for its request, and so long to read the rest when the daemon stops. */
#define REQUEST_TIME CN_SEC(5)
#define STOP_TIME    CN_MS(250)
/** While copies are dropped the stream says so this often, in case that it is cut off later. */
#define STATISTICS_INTERVAL CN_SEC(1)
/** Bytes of one send, and the space behind them for one more packet and the statistics. */
#define BATCH (128u << 10)
#define SPARE (UINT16_MAX + CN_DPDK_PORTS * CN_CAPTURE_BLOCK_MAX)

/** What only the thread knows of its capture. */
struct stream {
	struct cn_transport *t;
	struct cn_capture_request request;
	enum { COPYING, DRAINING, COMPLETE } phase;
	cn_ns end_at;        /**< of the copying */
	cn_ns give_up_at;    /**< on a command that does not read */
	cn_ns statistics_at; /**< not before */
	uint64_t dropped;    /**< as last stated */
	uint32_t sent;       /**< of `len` */
	uint32_t len;
	uint8_t bytes[BATCH + SPARE];
};

static bool must_end(const struct cn_capture *c)
{
	return __atomic_load_n(&c->must_end, __ATOMIC_RELAXED);
}

/* The start. */

static int read_request(const struct cn_transport *t, struct cn_capture_request *r)
{
	struct pollfd socket = {.fd = t->capture.fd, .events = POLLIN};
	cn_ns until = cn_clock_now() + REQUEST_TIME;

	while (poll(&socket, 1, LOOK_MS) <= 0) {
		if (must_end(&t->capture) || cn_clock_now() >= until) {
			return -ETIMEDOUT;
		}
	}
	if (recv(socket.fd, r, sizeof *r, MSG_DONTWAIT) != sizeof *r ||
		r->magic != CN_CAPTURE_MAGIC ||
		(r->snap_len != 0 && r->snap_len < CN_CAPTURE_SNAP_MIN)) {
		return -EPROTO;
	}
	return r->port == CN_CAPTURE_ALL_PORTS || r->port < t->dpdk.n_ports ? 0 : -ENODEV;
}

/** With AF_XDP the kernel may cut and join datagrams, so the port sees them whole. */
static uint32_t longest_packet(const struct cn_transport *t)
{
	uint32_t longest = 0;

	for (uint32_t i = 0; i < t->dpdk.n_ports; i++) {
		longest = CN_MAX(longest, CN_MAX(t->port[i].mtu, t->port[i].dev.mtu));
		if (t->port[i].conf->xdp != NULL) {
			longest = CN_MAX(longest, t->conf.netmtu);
		}
	}
	return longest + CN_NETWIRE_HDR_MAX;
}

static int begin(struct stream *s)
{
	struct cn_transport *t = s->t;
	int rc = read_request(t, &s->request);

	if (rc == 0) {
		rc = cn_tap_start(
			&t->capture.tap, t->port, t->dpdk.n_ports, &s->request, longest_packet(t));
	}
	if (rc != 0) {
		return rc;
	}
	s->end_at = s->request.duration_ms != 0 ? cn_clock_now() + s->request.duration_ms * CN_MS(1)
						: CN_NEVER;
	s->give_up_at = CN_NEVER;
	s->len = cn_capture_blocks_section(s->bytes);
	for (uint32_t i = 0; i < t->dpdk.n_ports; i++) {
		if (cn_tap_wants(&s->request, i)) {
			s->len += cn_capture_blocks_interface(
				i, t->dpdk.port[i].device, s->bytes + s->len);
		}
	}
	return 0;
}

/* The stream. */

/** Appends each port's statistics, if they are the last or tell of further drops. */
static void add_statistics(struct stream *s, bool is_last)
{
	uint32_t len = s->len;
	uint64_t all = 0;

	for (uint32_t i = 0; i < s->t->dpdk.n_ports; i++) {
		const struct cn_tap_port *p = &s->t->capture.tap.port[i];
		uint64_t dropped = __atomic_load_n(&p->dropped, __ATOMIC_RELAXED);

		if (cn_tap_wants(&s->request, i)) {
			len += cn_capture_blocks_statistics(p->interface,
				__atomic_load_n(&p->copied, __ATOMIC_RELAXED), dropped, is_last,
				s->bytes + len);
			all += dropped;
		}
	}
	if (is_last || all != s->dropped) {
		s->len = len;
		s->dropped = all;
		s->statistics_at = cn_clock_now() + STATISTICS_INTERVAL;
	}
}

/** Moves copies into the empty buffer, which returns their mbufs to the tap. */
static void fill(struct stream *s, cn_ns now)
{
	struct rte_mbuf *copy;

	s->sent = 0;
	s->len = 0;
	while (s->len < BATCH && cn_spsc_dequeue(s->t->capture.tap.copies, &copy, 1) != 0) {
		memcpy(s->bytes + s->len, rte_pktmbuf_mtod(copy, void *), copy->data_len);
		s->len += copy->data_len;
		rte_pktmbuf_free(copy);
	}
	if (s->phase == DRAINING && s->len == 0) {
		s->phase = COMPLETE;
	}
	if (s->phase == COMPLETE || now >= s->statistics_at) {
		add_statistics(s, s->phase == COMPLETE);
	}
}

/** Stops the tap once the command, a limit of the request or the daemon's stop demands it. */
static void check_end(struct stream *s, bool is_requested, cn_ns now)
{
	struct cn_capture *c = &s->t->capture;
	bool daemon_stops = must_end(c);

	if (daemon_stops && s->give_up_at == CN_NEVER) {
		s->give_up_at = now + STOP_TIME;
	}
	if (s->phase == COPYING && (is_requested || daemon_stops || now >= s->end_at ||
					   __atomic_load_n(&c->tap.left, __ATOMIC_RELAXED) == 0)) {
		cn_tap_stop(&c->tap, s->t->port, s->t->dpdk.n_ports);
		s->phase = DRAINING;
	}
}

/** Sends until the stream is complete, or the command is gone. */
static void send_all(struct stream *s)
{
	struct pollfd socket = {.fd = s->t->capture.fd};

	for (;;) {
		cn_ns now = cn_clock_now();
		ssize_t n;

		check_end(s, (socket.revents & POLLRDHUP) != 0, now);
		if ((socket.revents & (POLLHUP | POLLERR)) != 0 || now >= s->give_up_at ||
			(s->sent == s->len && s->phase == COMPLETE)) {
			return;
		}
		if (s->sent == s->len) {
			fill(s, now);
		}
		n = send(socket.fd, s->bytes + s->sent, s->len - s->sent,
			MSG_DONTWAIT | MSG_NOSIGNAL);
		if (n < 0 && errno != EAGAIN) {
			return;
		}
		s->sent += n > 0 ? (uint32_t)n : 0;
		/* After a short batch the thread sleeps, so that the next one is worth a call. */
		socket.events = s->phase == COPYING ? POLLRDHUP : 0;
		if (s->sent < s->len || s->len >= BATCH || s->phase != COPYING) {
			socket.events |= POLLOUT;
		}
		socket.revents = 0;
		(void)poll(&socket, 1, LOOK_MS); /* after a failure nothing is set */
	}
}

static void *run(void *arg)
{
	struct cn_transport *t = arg;
	struct cn_capture *c = &t->capture;
	struct stream *s = calloc(1, sizeof *s);
	struct cn_capture_answer answer = {.magic = CN_CAPTURE_MAGIC, .error = ENOMEM};
	int fd = c->fd;

	(void)pthread_setname_np(pthread_self(), "coronet-capture");
	if (s != NULL) {
		s->t = t;
		answer.error = (uint32_t)-begin(s);
	}
	if (send(fd, &answer, sizeof answer, MSG_DONTWAIT | MSG_NOSIGNAL) == sizeof answer &&
		answer.error == 0) {
		send_all(s);
	}
	cn_tap_stop(&c->tap, t->port, t->dpdk.n_ports);
	cn_tap_free(&c->tap);
	free(s);
	/* This comes first, so that a command that has seen the end can begin another capture. */
	__atomic_store_n(&c->is_over, true, __ATOMIC_RELAXED);
	/* A child of an application's fork() may hold the socket too. */
	(void)shutdown(fd, SHUT_RDWR);
	(void)close(fd); /* what was sent stays readable */
	return NULL;
}

/* The control thread's side. */

void cn_capture_init(struct cn_transport *t)
{
	for (uint32_t i = 0; i < t->dpdk.n_ports; i++) {
		t->port[i].is_direct = t->port[i].pump == NULL;
	}
}

void cn_capture_fini(struct cn_transport *t)
{
	struct cn_capture *c = &t->capture;

	if (c->has_thread) {
		__atomic_store_n(&c->must_end, true, __ATOMIC_RELAXED);
		(void)pthread_join(c->thread, NULL); /* it is ours */
		c->has_thread = false;
	}
}

int cn_capture_serve(struct cn_transport *t, int fd)
{
	struct cn_capture *c = &t->capture;
	const struct sched_param ordinary = {0};
	pthread_attr_t attr;
	int rc;

	if (c->has_thread && !__atomic_load_n(&c->is_over, __ATOMIC_RELAXED)) {
		return -EBUSY;
	}
	cn_capture_fini(t);
	c->is_over = false;
	c->must_end = false;
	c->fd = fd;
	/* With the control thread's real-time priority a capture could keep the ring from a CPU. */
	(void)pthread_attr_init(&attr); /* these cannot fail on Linux */
	if (sched_getscheduler(0) == SCHED_RR || sched_getscheduler(0) == SCHED_FIFO) {
		(void)pthread_attr_setinheritsched(&attr, PTHREAD_EXPLICIT_SCHED);
		(void)pthread_attr_setschedpolicy(&attr, SCHED_OTHER);
		(void)pthread_attr_setschedparam(&attr, &ordinary);
	}
	rc = cn_thread_start(&c->thread, &attr, run, t);
	(void)pthread_attr_destroy(&attr);
	c->has_thread = rc == 0;
	return rc;
}
