/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The connections of the RDMA transport, in seeded orders of events on the fake fabric. A run plays
 * faults (rdma_faults.c), ends them, and lets the nodes send to each other. A sweep must reach each
 * transition of rdma_states.c.
 *
 * U1  Within CONNECT_MAX all ports are up. Two nodes that list each other and share their key have
 *     a connection that carries frames both ways. No other node has one.
 * U2  Within BULK_MAX, their direct datagrams pass both ways over a bulk connection, if they send
 *     any and the devices offer one. On a narrow path they pass without it.
 * U3  Nothing leaks. Within RELEASE_MAX each link that is not in use is freed, and each buffer is
 *     free or with the device. Closed nodes leave no object of a device and no descriptor.
 * U4  With a failure detector, no node suspects a peer that has a watcher. With a key, a node
 *     suspects none unless its own port has failed. Nobody suspects once U1 and U2 hold.
 * U5  The threads come to rest, and the connections of U1 and U2 stay.
 * U6  After a switch port's MTU has changed, a node soon knows each path's MTU, without
 *     losing a connection. A sound path is not taken for narrow. Long frames reach every node.
 * U7  A new connection on a narrow path does not die of a long frame.
 */
#include "dataplane/transport/rdma/rdma_bulk.h"
#include "dataplane/transport/rdma/rdma_io.h"
#include "dataplane/transport/rdma/rdma_link.h"
#include "dataplane/transport/rdma/rdma_mtu.h"
#include "dataplane/transport/rdma/rdma_probe.h"
#include "tests/sim/rdma/rdma_cover.h"
#include "tests/sim/rdma/rdma_faults.h"
#include "tests/sim/rdma/rdma_world.h"
#include "tests/unit/rdma/fabric_parts.h"

#include <errno.h>

/**
 * Two back-offs of a port that is reopened, because the device may still hold an event from the
 * time of the faults, and a few attempts of a second each.
 */
#define CONNECT_MAX CN_SEC(15)
/**
 * That, and two of the longest back-offs of a bulk connection. The first attempt fails if it goes
 * by an OFFER from the time of the faults.
 */
#define BULK_MAX CN_SEC(135)
/** The longest wait of a goodbye. */
#define RELEASE_MAX CN_SEC(63)
/** Connections are watched for so long at least, which is more than any handshake's deadline. */
#define STAY CN_SEC(3)

static struct cn_rdma_world *const w = &cn_rdma_world;

static struct cn_rdma_link *link_of(uint32_t host, uint32_t to)
{
	const struct cn_rdma_peer *p =
		bed[host].t != NULL ? cn_rdma_link_peer(bed[host].t, to + 1) : NULL;

	return p != NULL ? p->link : NULL;
}

static struct cn_rdma_link *bulk_of(uint32_t host, uint32_t to)
{
	return link_of(host, to) != NULL ? cn_rdma_bulk_of(link_of(host, to)) : NULL;
}

/** @return what the switch lets through between two hosts [bytes]; 0: everything */
static uint32_t width_of(uint32_t a, uint32_t b)
{
	return fabric.narrow[a] | fabric.narrow[b]; /* one port is narrow at most */
}

static bool belong_together(uint32_t a, uint32_t b)
{
	return bed[a].t != NULL && bed[b].t != NULL && (w->host[a].listed >> b & 1) != 0 &&
	       (w->host[b].listed >> a & 1) != 0 && a != w->stranger && b != w->stranger;
}

/** A fault may have broken a queue pair without an event, which only a send on it reveals. */
static void send_datagram(uint32_t from, uint32_t to)
{
	struct cn_transport *t = bed[from].t;

	if (link_of(from, to) != NULL &&
		cn_rdma_probe_send(t, cn_rdma_link_peer(t, to + 1),
			(struct cn_rdma_probe){.purpose = CN_RDMA_PROBE_LOSS})) {
		cn_rdma_tx_flush(t);
	}
}

/** Sends from one host to another. @return the predicate that does not hold for them, or NULL */
static const char *probe(uint32_t from, uint32_t to)
{
	bool had_link = link_of(from, to) != NULL;
	bool had_bulk = bulk_of(from, to) != NULL || width_of(from, to) != 0;
	uint32_t *got = w->host[to].got;

	got[0] = 0;
	got[1] = 0;
	cn_rdma_world_poll(from, CN_RDMA_WORLD_SEND, to);
	if (w->direct) {
		cn_rdma_world_poll(from, CN_RDMA_WORLD_SEND_DIRECT, to);
	}
	cn_rdma_world_quiesce();
	if (!belong_together(from, to)) {
		return link_of(from, to) != NULL ? "U1" : NULL;
	}
	if (!had_link || (got[0] >> from & 1) == 0) {
		return "U1";
	}
	if (w->direct && bed[from].t->face.bulk && bed[to].t->face.bulk && !fabric.plain_cards &&
		(!had_bulk || (got[1] >> from & 1) == 0)) {
		return "U2";
	}
	return NULL;
}

/** Probes all pairs, and reports those that are late. @return whether all are as they should be */
static bool probe_all(cn_ns waited)
{
	bool well = true;

	for (uint32_t i = 0; w->jumbo && i < w->n_hosts * w->n_hosts; i++) {
		send_datagram(i / w->n_hosts, i % w->n_hosts);
	}
	for (uint32_t host = 0; host < w->n_hosts; host++) {
		well = well &&
		       (bed[host].t == NULL || bed_ops->check(bed[host].t, false) == CN_LINK_UP);
	}
	if (!well && (w->settled || waited > CONNECT_MAX)) {
		cn_check_fail(&w->check, "U1", CN_TRACE_NONE, "a port stays down");
	}
	for (uint32_t i = 0; i < w->n_hosts * w->n_hosts; i++) {
		uint32_t from = i / w->n_hosts;
		uint32_t to = i % w->n_hosts;
		const char *id = from != to && bed[from].t != NULL ? probe(from, to) : NULL;

		well = well && id == NULL;
		if (id != NULL &&
			(w->settled || waited > (id[1] == '1' ? CONNECT_MAX : BULK_MAX))) {
			cn_check_fail(&w->check, w->settled ? "U5" : id, CN_TRACE_NONE,
				"the %s connection from node %u to node %u %s",
				id[1] == '1' ? "main" : "bulk", from + 1, to + 1,
				belong_together(from, to) ? "does not work" : "is open");
		}
	}
	return well;
}

/** Lets time pass until a manager's deadline, but for `least` at least. */
static void sleep_on(cn_ns least)
{
	cn_ns due = CN_NEVER;

	for (uint32_t host = 0; host < w->n_hosts; host++) {
		due = bed[host].t != NULL ? cn_ns_min(due, w->host[host].due) : due;
	}
	cn_rdma_world_wait(due != CN_NEVER && due > bed_now + least ? due - bed_now : least);
	cn_rdma_world_quiesce();
}

/**
 * A deadline or a goodbye from the time of the faults may still end a connection that works. So all
 * must work for STAY without a break.
 */
static void settle(void)
{
	cn_ns began = bed_now;
	cn_ns well_since = bed_now;

	while (w->check.n == 0 && bed_now - well_since < STAY) {
		sleep_on(CN_MS(5));
		if (!probe_all(bed_now - began)) {
			well_since = bed_now;
		}
	}
	w->settled = true;
	cn_rdma_world_say("all have %s", w->check.n == 0 ? "settled" : "had their time");
}

/** @return a link from before this serial that is not in use; NULL: none */
static const struct cn_rdma_link *leftover(uint32_t host, uint32_t serial)
{
	for (uint32_t i = 0; i < CN_RDMA_LINKS && bed[host].t != NULL; i++) {
		const struct cn_rdma_link *l = bed[host].t->cm.link[i];

		if (l != NULL && l->sq.serial < serial && l != link_of(host, l->node - 1) &&
			(link_of(host, l->node - 1) == NULL ||
				l != link_of(host, l->node - 1)->bulk.link)) {
			return l;
		}
	}
	return NULL;
}

static void await_release(void)
{
	uint32_t serial[CN_RDMA_WORLD_HOSTS] = {0};
	cn_ns began = bed_now;

	for (uint32_t host = 0; host < w->n_hosts; host++) {
		serial[host] = bed[host].t != NULL ? bed[host].t->cm.next_serial : 0;
	}
	for (uint32_t host = 0; host < w->n_hosts && w->check.n == 0; host++) {
		const struct cn_rdma_link *l;

		while ((l = leftover(host, serial[host])) != NULL &&
			bed_now - began < RELEASE_MAX) {
			sleep_on(CN_MS(900));
		}
		if (l != NULL) {
			cn_check_fail(&w->check, "U3", CN_TRACE_NONE, "node %u keeps link %u",
				host + 1, l->sq.serial);
		}
	}
}

/** @return the buffers that the device has of a shared queue, or of a host's own queues if NULL */
static uint32_t posted_to(uint32_t host, const struct ibv_srq *srq)
{
	uint32_t n = srq != NULL ? ((const struct fake_srq *)srq)->n : 0;

	for (uint32_t i = 0; i < QPS; i++) {
		const struct fake_qp *q = fabric_qps[i];

		if (q != NULL && q->host == host &&
			&q->srq->srq == (srq != NULL ? srq : &q->own.srq)) {
			n += q->own.n + q->half;
		}
	}
	return n;
}

static void check_buffers(uint32_t host)
{
	const struct cn_rdma_port *p = bed[host].t->port;
	uint32_t n = p->mem->n_free + posted_to(host, p->srq);
	const struct cn_rdma_sq *ud = &bed[host].t->ud;

	/* A datagram that is too long for the switch may never leave the device. */
	for (uint32_t i = ud->tail; fabric.repeats_long && i != ud->head; i++) {
		n += ud->held[i & (ud->cap - 1)] != NULL;
	}
	if (n != p->mem->n) {
		cn_check_fail(&w->check, "U3", CN_TRACE_NONE, "node %u has %u of its %u buffers",
			host + 1, n, p->mem->n);
	}
	if (p->bulk_srq != NULL && posted_to(host, p->bulk_srq) != CN_RDMA_BULK_RECEIVES) {
		cn_check_fail(&w->check, "U3", CN_TRACE_NONE, "node %u has %u buffers for bundles",
			host + 1, posted_to(host, p->bulk_srq));
	}
}

static void check_width(uint32_t from, uint32_t to, uint32_t serial)
{
	const struct cn_rdma_peer *p = cn_rdma_link_peer(bed[from].t, to + 1);
	uint32_t width = width_of(from, to);
	uint32_t slack = w->keyed && width != 0 ? 15 : 0; /* the cipher pads */

	w->host[to].got[0] = 0;
	cn_rdma_world_poll(from, CN_RDMA_WORLD_SEND_LONG, 0);
	cn_rdma_world_quiesce();
	if (p->narrow > width || p->narrow + slack < width) {
		cn_check_fail(&w->check, "U6", CN_TRACE_NONE,
			"node %u finds %u bytes to node %u, not %u", from + 1, p->narrow, to + 1,
			width);
	} else if (p->link == NULL || p->link->sq.serial != serial ||
		   (w->host[to].got[0] >> from & 1) == 0) {
		cn_check_fail(&w->check, "U6", CN_TRACE_NONE,
			"node %u loses a long frame or its connection to node %u", from + 1,
			to + 1);
	}
}

/** The checks of U1 have asked for multicasts, and all have fallen back since none came. */
static void return_to_group(void)
{
	for (uint32_t i = 0; i < w->n_hosts; i++) {
		if (bed[i].t != NULL) {
			cn_rdma_world_poll(i, CN_RDMA_WORLD_SEND_SHORT, 0);
			cn_rdma_world_quiesce();
		}
	}
}

/** The device refuses the first word of a search. With a key, the connection outlasts that. */
static void lose_word(void)
{
	cn_rdma_mtu_check(bed[0].t, 2);
	fabric.fail[FABRIC_SEND] = 1;
	fabric.error = ENOMEM;
	cn_rdma_tx_group(bed[0].t);
	fabric.fail[FABRIC_SEND] = 0;
}

static void change_width(void)
{
	uint32_t serial[CN_RDMA_WORLD_HOSTS * CN_RDMA_WORLD_HOSTS] = {0};

	return_to_group();
	for (uint32_t i = 0; i < w->n_hosts * w->n_hosts; i++) {
		const struct cn_rdma_link *l = link_of(i / w->n_hosts, i % w->n_hosts);

		serial[i] = l != NULL ? l->sq.serial : 0;
	}
	if (w->keyed && link_of(0, 1) != NULL) {
		lose_word();
	}
	cn_rdma_world_choose_width();
	for (uint32_t host = 0; !bed_detector && host < w->n_hosts; host++) {
		if (bed[host].t != NULL) {
			(void)bed_ops->check(bed[host].t, false); /* as a ring that misses frames */
		}
	}
	for (cn_ns end = bed_now + CN_RDMA_MTU_INTERVAL; bed_now <= end;) {
		sleep_on(CN_SEC(5));
	}
	for (uint32_t i = 0; i < w->n_hosts * w->n_hosts && w->check.n == 0; i++) {
		if (serial[i] != 0) {
			check_width(i / w->n_hosts, i % w->n_hosts, serial[i]);
		}
	}
}

/** Long frames are sent at every step of the new connection's search. */
static void reconnect(void)
{
	uint32_t before = fabric.n_too_long;

	w->settled = false; /* also since a path that has widened needs its bulk connection now */
	if (link_of(0, 1) == NULL) {
		settle();
		return;
	}
	fabric_fail_qp(fabric_find_qp(link_of(0, 1)->qpn), IBV_WC_RETRY_EXC_ERR);
	for (uint32_t i = 0; i < 400; i++) {
		cn_rdma_world_poll(0, CN_RDMA_WORLD_SEND, 1);
		cn_rdma_world_step();
		cn_rdma_world_wait(CN_MS(1));
	}
	settle();
	if (fabric.n_too_long != before) {
		cn_check_fail(&w->check, "U7", CN_TRACE_NONE, "a connection dies of a long packet");
	}
}

static void run_seed(uint64_t seed, bool verbose, uint64_t *marks, struct cn_check *ret)
{
	cn_rdma_cover_count(marks);
	cn_rdma_world_init(seed, verbose);
	cn_rdma_faults_play();
	settle();
	if (w->check.n == 0 && w->jumbo) {
		change_width();
		reconnect();
	}
	await_release();
	if (w->check.n == 0) {
		(void)probe_all(0);      /* which reports */
		cn_rdma_world_quiesce(); /* buffers are posted again by the next poll */
	}
	for (uint32_t host = 0; host < w->n_hosts && w->check.n == 0; host++) {
		if (bed[host].t != NULL) {
			check_buffers(host);
		}
	}
	cn_rdma_world_fini();
	*ret = w->check;
}

int main(int argc, char **argv)
{
	struct cn_seeds_program program = {.name = "sim_rdma", .n_seeds = 300, .run = run_seed};

	cn_rdma_cover_init(&program);
	return cn_seeds_main(argc, argv, &program);
}
