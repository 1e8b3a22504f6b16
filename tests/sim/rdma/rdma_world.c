/* SPDX-License-Identifier: BSD-3-Clause */
/* The nodes of rdma_world.h, the order of their threads, and what becomes of their events. */
#include "tests/sim/rdma/rdma_world.h"

#include "dataplane/transport/rdma/rdma_cm.h"
#include "dataplane/transport/rdma/rdma_io.h"
#include "dataplane/transport/rdma/rdma_link.h"
#include "rings/base/packet.h"
#include "tests/unit/rdma/fabric_parts.h"

#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/** The manager's longest sleep, as in rdma_thread.c. */
#define SLEEP_MAX CN_MS(500)
/** Most threads that are in the middle of a step at a time. */
#define DEPTH_MAX 3U
/** Threads that still have work after so many steps at one instant keep each other busy. */
#define STEPS_MAX 20000U
/** The descriptors of all nodes are below this. */
#define FDS_MAX 64
/** The bytes of a frame say who sent it, and whether it is a direct datagram. */
#define FRAME_VALUE  0x40U
#define DIRECT_VALUE 0x50U

struct cn_rdma_world cn_rdma_world;
static struct cn_rdma_world *const w = &cn_rdma_world;

static struct cn_verbs plain;
static uint32_t depth;
static bool manager_runs;
static uint32_t n_fds;

void cn_rdma_world_say(const char *format, ...)
{
	va_list args;

	if (w->verbose) {
		printf("%10.3f ", (double)bed_now / 1e6);
		va_start(args, format);
		(void)vprintf(format, args);
		va_end(args);
		printf("\n");
	}
}

uint32_t cn_rdma_world_below(uint32_t n)
{
	return (uint32_t)cn_rng_below(&w->rng, n);
}

static bool one_in(uint32_t n)
{
	return cn_rdma_world_below(n) == 0;
}

/* Threads. */

static void manage(uint32_t host)
{
	struct cn_rdma_world_host *h = &w->host[host];
	char line[CN_RDMA_REPORT_LEN];

	h->running[CN_RDMA_WORLD_MANAGER] = true;
	manager_runs = true;
	depth++;
	h->due = cn_ns_min(cn_rdma_cm_step(&bed[host].t->cm, bed_now), bed_now + SLEEP_MAX);
	depth--;
	manager_runs = false;
	h->running[CN_RDMA_WORLD_MANAGER] = false;
	while (bed_ops->next_log(bed[host].t, line, sizeof line)) {
		cn_rdma_world_say("node %u logs: %s", host + 1, line);
	}
}

/** Whether these settings let a node conclude from a connection or its port that a peer is gone. */
static bool may_suspect(uint32_t host)
{
	const struct cn_rdma_cm *m = &bed[host].t->cm;

	if (w->settled) {
		return false;
	}
	if (!bed_detector) {
		return !w->keyed || m->repair != CN_RDMA_WORKS || m->stats.reopened != 0 ||
		       m->stats.port_changes != 0;
	}
	return !w->keyed && !fabric.iwarp && !bed_conf.watched;
}

static void receive(uint32_t host)
{
	struct bed_node *b = &bed[host];
	uint32_t n = bed_ops->rx(b->t, b->got, one_in(4) ? 1 : BED_GOT);
	uint32_t lost;

	for (uint32_t i = 0; i < n; i++) {
		uint8_t value;

		cn_frame_copy(b->got[i], b->got[i]->total - 1, &value, 1);
		w->host[host].got[value >= DIRECT_VALUE] |= 1U << (value & 15);
		cn_pool_put(b->pool, b->got[i]);
	}
	while (bed_ops->lost(b->t, &lost, 1) != 0) {
		cn_rdma_world_say("node %u suspects node %u", host + 1, lost);
		if (!may_suspect(host)) {
			cn_check_fail(&w->check, "U4", CN_TRACE_NONE, "node %u suspects node %u",
				host + 1, lost);
		}
	}
}

static void send_direct(uint32_t host, uint32_t to)
{
	struct cn_burst b = {.n = 1, .n_to = 1, .to = {to + 1}};

	b.frame[0] = bed_direct(host + 1, w->jumbo ? 3900 : 600, (uint8_t)(DIRECT_VALUE + host));
	(void)bed_ops->tx_direct(bed[host].t, &b); /* only arrivals count */
	cn_pool_put(bed[host].pool, b.frame[0]);
}

static void send_word(uint32_t host, uint32_t to)
{
	const uint32_t words[] = {CN_RDMA_WORD_BULK_READY, CN_RDMA_WORD_BULK_END,
		CN_RDMA_WORD_BULK_OFFER | (FIRST + cn_rdma_world_below(QPS))};
	const struct cn_rdma_peer *p = cn_rdma_link_peer(bed[host].t, to + 1);
	uint32_t word = words[cn_rdma_world_below(CN_ARRAY_LEN(words))];

	if (p != NULL && p->link != NULL && cn_rdma_tx_word(bed[host].t, p->link, word)) {
		cn_rdma_world_say("node %u sends node %u the word 0x%x", host + 1, to + 1, word);
		cn_rdma_tx_group(bed[host].t); /* which posts it */
	}
}

static void reload(uint32_t host)
{
	struct cn_peer peers[CN_RDMA_WORLD_HOSTS];
	uint32_t n = 0;
	int rc;

	for (uint32_t i = 0; i < w->n_hosts; i++) {
		if ((w->host[host].listed >> i & 1) != 0) {
			peers[n] = (struct cn_peer){.node = i + 1, .addr = bed[host].t->conf.local};
			peers[n++].addr.bytes[3] = (uint8_t)(i + 1);
		}
	}
	rc = bed_ops->peers_set(bed[host].t, peers, n);
	cn_assert(rc == 0);
}

void cn_rdma_world_poll(uint32_t host, enum cn_rdma_world_deed deed, uint32_t to)
{
	w->host[host].running[CN_RDMA_WORLD_POLL] = true;
	depth++;
	switch (deed) {
	case CN_RDMA_WORLD_RECEIVE:
		receive(host);
		break;
	case CN_RDMA_WORLD_SEND:
		(void)bed_send(host + 1, to + 1, one_in(4) || w->jumbo ? 5000 : 70,
			(uint8_t)(FRAME_VALUE + host));
		break;
	case CN_RDMA_WORLD_SEND_SHORT:
	case CN_RDMA_WORLD_SEND_LONG:
		(void)bed_send(host + 1, CN_TO_ALL, deed == CN_RDMA_WORLD_SEND_LONG ? 3900 : 70,
			(uint8_t)(FRAME_VALUE + host));
		break;
	case CN_RDMA_WORLD_SEND_DIRECT:
		send_direct(host, to);
		break;
	case CN_RDMA_WORLD_SEND_WORD:
		send_word(host, to);
		break;
	case CN_RDMA_WORLD_RELOAD:
		reload(host);
		break;
	}
	depth--;
	w->host[host].running[CN_RDMA_WORLD_POLL] = false;
}

static struct fake_channel *channel_of(struct rdma_event_channel *c)
{
	return CN_CONTAINER_OF(c, struct fake_channel, ch);
}

/** Whether the thread would wake from its sleep. */
static bool has_work(uint32_t host, enum cn_rdma_world_thread thread)
{
	const struct cn_transport *t = bed[host].t;

	if (t == NULL) {
		return false;
	}
	if (thread == CN_RDMA_WORLD_MANAGER) {
		return w->host[host].due <= bed_now || cn_spsc_count(t->to_cm.ring) != 0 ||
		       channel_of(t->port->channel)->n != 0 ||
		       (t->port->ctx != NULL && fabric_hosts[host].n_async != 0);
	}
	return cn_spsc_count(t->to_data.ring) != 0 || t->n_wc != 0 || t->n_suspects != 0 ||
	       (!t->shut && CN_CONTAINER_OF(t->port->cq, struct fake_cq, cq)->n != 0);
}

void cn_rdma_world_step(void)
{
	uint32_t host = cn_rdma_world_below(w->n_hosts);
	enum cn_rdma_world_thread thread = cn_rdma_world_below(CN_RDMA_WORLD_THREADS);
	const struct cn_rdma_world_host *h = &w->host[host];

	if (bed[host].t == NULL || h->running[thread] || h->stalled_until[thread] > bed_now) {
		return;
	}
	if (thread == CN_RDMA_WORLD_POLL) {
		cn_rdma_world_poll(host, CN_RDMA_WORLD_RECEIVE, 0);
		if (cn_rng_chance(&w->rng, w->send_ppm)) {
			uint32_t to = (host + 1) % w->n_hosts;

			cn_rdma_world_poll(host, CN_RDMA_WORLD_SEND_DIRECT, to);
			cn_rdma_world_poll(host, CN_RDMA_WORLD_SEND_WORD, to);
		}
	} else if (has_work(host, thread)) {
		manage(host);
	}
}

void cn_rdma_world_quiesce(void)
{
	/* A poll thread also polls without a cause. */
	for (uint32_t host = 0; host < w->n_hosts; host++) {
		if (bed[host].t != NULL) {
			cn_rdma_world_poll(host, CN_RDMA_WORLD_RECEIVE, 0);
		}
	}
	for (uint32_t i = 0; i < STEPS_MAX; i++) {
		bool busy = false;

		for (uint32_t host = 0; host < w->n_hosts; host++) {
			busy = busy || has_work(host, CN_RDMA_WORLD_MANAGER) ||
			       has_work(host, CN_RDMA_WORLD_POLL);
		}
		if (!busy) {
			return;
		}
		cn_rdma_world_step();
	}
	cn_check_fail(&w->check, "U5", CN_TRACE_NONE, "the threads never come to rest");
}

void cn_rdma_world_wait(cn_ns time)
{
	for (cn_ns ms = 0; ms < CN_MIN(time, CN_MS(5)); ms += CN_MS(1)) {
		fabric_tick();
	}
	if (!fabric.hold) {
		fabric_pump();
	}
	bed_now += time;
}

static void preempt(void)
{
	bool was_manager = manager_runs;

	if (depth == 0 || depth == DEPTH_MAX || !cn_rng_chance(&w->rng, w->preempt_ppm)) {
		return;
	}
	for (uint64_t n = cn_rng_scale(&w->rng, 24); n != 0; n--) {
		manager_runs = false;
		cn_rdma_world_step();
	}
	manager_runs = was_manager;
}

/* The calls at which the seed steps in. */

// NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names
void __real_cn_rdma_note_put(struct cn_rdma_notes *n, const struct cn_rdma_note *note);
void __wrap_cn_rdma_note_put(struct cn_rdma_notes *n, const struct cn_rdma_note *note);
bool __real_cn_rdma_note_take(struct cn_rdma_notes *n, struct cn_rdma_note *ret);
bool __wrap_cn_rdma_note_take(struct cn_rdma_notes *n, struct cn_rdma_note *ret);
void *__real_calloc(size_t n, size_t size);
void *__wrap_calloc(size_t n, size_t size);

void __wrap_cn_rdma_note_put(struct cn_rdma_notes *n, const struct cn_rdma_note *note)
{
	__real_cn_rdma_note_put(n, note);
	preempt();
}

bool __wrap_cn_rdma_note_take(struct cn_rdma_notes *n, struct cn_rdma_note *ret)
{
	bool taken = __real_cn_rdma_note_take(n, ret);

	preempt();
	return taken;
}

/** A manager allocates links, and an array for each. The rest is the fabric's. */
void *__wrap_calloc(size_t n, size_t size)
{
	if (manager_runs && w->n_allocs_failing != 0 &&
		(n > 1 || size == sizeof(struct cn_rdma_link)) && one_in(2)) {
		w->n_allocs_failing--;
		errno = ENOMEM;
		return NULL;
	}
	return __real_calloc(n, size);
}
// NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp)

static int poll_cq(struct ibv_cq *cq, int n, struct ibv_wc *ret)
{
	int got = plain.poll(cq, n, ret);

	preempt();
	return got;
}

/** Moves the oldest event of a random identifier to the front: only those keep their order. */
static void shuffle(struct fake_channel *ch)
{
	const struct rdma_cm_id *id = ch->ev[cn_rdma_world_below(ch->n)]->ev.id;
	struct fake_event *first;
	uint32_t i = 0;

	while (ch->ev[i]->ev.id != id) {
		i++;
	}
	for (first = ch->ev[i]; i != 0; i--) {
		ch->ev[i] = ch->ev[i - 1];
	}
	ch->ev[0] = first;
}

/** Turns an event into its failure, or loses its packet. @return false: it is lost */
static bool spoil(struct rdma_cm_event *ev)
{
	struct fake_id *id = CN_CONTAINER_OF(ev->id, struct fake_id, id);
	enum rdma_cm_event_type type = ev->event;

	cn_rdma_world_say("node %u misses %s", id->host + 1, rdma_event_str(type));
	if (type == RDMA_CM_EVENT_ADDR_RESOLVED) {
		ev->event = RDMA_CM_EVENT_ADDR_ERROR;
	} else if (type == RDMA_CM_EVENT_ROUTE_RESOLVED) {
		ev->event = RDMA_CM_EVENT_ROUTE_ERROR;
	} else if (type == RDMA_CM_EVENT_MULTICAST_JOIN) {
		ev->event = RDMA_CM_EVENT_MULTICAST_ERROR;
	} else if (type == RDMA_CM_EVENT_CONNECT_RESPONSE && one_in(2)) {
		ev->event = RDMA_CM_EVENT_UNREACHABLE;
	} else if (type != RDMA_CM_EVENT_DEVICE_REMOVAL && type != RDMA_CM_EVENT_ADDR_CHANGE) {
		(void)plain.event_ack(ev);
		if (type == RDMA_CM_EVENT_CONNECT_REQUEST) {
			fabric_cm_forget(id);
		}
		return false;
	}
	return true;
}

static int event_get(struct rdma_event_channel *c, struct rdma_cm_event **ret)
{
	preempt();
	if (channel_of(c)->n != 0 && !cn_rng_chance(&w->rng, w->late_ppm)) {
		shuffle(channel_of(c));
		if (plain.event_get(c, ret) == 0 &&
			(!cn_rng_chance(&w->rng, w->loss_ppm) || spoil(*ret))) {
			return 0;
		}
	}
	errno = EAGAIN;
	return -1;
}

/* Nodes. */

static uint32_t count_fds(void)
{
	uint32_t n = 0;

	for (int fd = 0; fd < FDS_MAX; fd++) {
		n += fcntl(fd, F_GETFD) != -1;
	}
	return n;
}

static void choose_devices(void)
{
	fabric_family = &families[cn_rdma_world_below(FAMILY_N)];
	bed_reset();
	fabric.iwarp = !fabric_family->shared_queues && one_in(2);
	fabric.infiniband = !fabric.iwarp && one_in(4);
	fabric.no_last_wqe = one_in(6);
	fabric.stays_in_error = !fabric_family->shared_queues && one_in(2);
	fabric.plain_cards = one_in(12);
	plain = fabric_verbs;
	fabric_verbs.event_get = event_get;
	fabric_verbs.poll = poll_cq;
}

void cn_rdma_world_choose_width(void)
{
	uint32_t host = (uint32_t)cn_rng_below(&w->width_rng, w->n_hosts + 1);

	memset(fabric.narrow, 0, sizeof fabric.narrow);
	if (w->jumbo && host < w->n_hosts) {
		fabric.narrow[host] = 1024 + (uint32_t)cn_rng_below(&w->width_rng, 3000);
		cn_rdma_world_say(
			"node %u's switch port takes %u bytes", host + 1, fabric.narrow[host]);
	}
}

void cn_rdma_world_init(uint64_t seed, bool verbose)
{
	*w = (struct cn_rdma_world){.rng = cn_rng_init(seed, 0), .verbose = verbose};
	n_fds = count_fds();
	choose_devices();
	w->n_hosts = 2 + one_in(3);
	w->keyed = one_in(2);
	w->stranger = w->keyed && one_in(10) ? cn_rdma_world_below(w->n_hosts) : w->n_hosts;
	w->direct = !one_in(4);
	w->preempt_ppm = one_in(4) ? 0 : cn_rdma_world_below(CN_PPM / 8);
	bed_detector = !one_in(3);
	bed_conf.watched = !one_in(4);
	bed_conf.block = one_in(4);
	bed_conf.data = one_in(2) ? CN_RDMA_DATA_AUTO : CN_RDMA_DATA_RC;
	w->width_rng = cn_rng_init(seed, 1);
	w->jumbo = !fabric.iwarp && cn_rng_below(&w->width_rng, 3) == 0;
	fabric.repeats_long = seed % 2 == 0;
	bed_elem = w->jumbo ? 4096 : bed_elem;
	cn_rdma_world_choose_width();
	for (uint32_t i = 0; i < w->n_hosts; i++) {
		w->host[i].listed = (1U << w->n_hosts) - 1;
		fabric.mtu[i] = w->jumbo ? IBV_MTU_4096 : 0;
		if (w->keyed) {
			bed_keys[i].send =
				bed_key(CN_CIPHER_AES256, CN_HASH_SHA256, 1 + (i == w->stranger));
		}
	}
	cn_rdma_world_say("%u nodes on %s, iWARP %d, key %d, detector %d, watched %d", w->n_hosts,
		fabric_family->name, fabric.iwarp, w->keyed, bed_detector, bed_conf.watched);
}

void cn_rdma_world_start(uint32_t host)
{
	struct cn_rdma_world_host *h = &w->host[host];

	if (bed[host].t != NULL) {
		return;
	}
	if (bed_open(host + 1, w->n_hosts) != 0) {
		cn_rdma_world_say("node %u does not start: %s", host + 1, bed_errbuf);
		return;
	}
	cn_rdma_world_say("node %u starts", host + 1);
	h->due = bed_now;
	h->listed = (1U << w->n_hosts) - 1;
}

void cn_rdma_world_stop(uint32_t host)
{
	struct bed_node *b = &bed[host];

	if (b->t == NULL) {
		return;
	}
	cn_rdma_world_say("node %u ends", host + 1);
	bed_ops->close(b->t);
	if (cn_pool_fini(b->pool) != 0) {
		cn_check_fail(&w->check, "U3", CN_TRACE_NONE, "node %u keeps frames", host + 1);
	}
	free(b->pool_mem);
	memset(b, 0, sizeof *b);
}

void cn_rdma_world_fini(void)
{
	for (uint32_t i = 0; i < w->n_hosts; i++) {
		cn_rdma_world_stop(i);
		cn_crypto_key_free(bed_keys[i].send);
	}
	if (fabric.n_open != 0 || count_fds() != n_fds) {
		cn_check_fail(&w->check, "U3", CN_TRACE_NONE,
			"%u objects of the devices and %u descriptors stay open", fabric.n_open,
			count_fds() - n_fds);
	}
}
