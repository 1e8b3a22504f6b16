/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The poll thread of a second port; see pump.h. No allocation, lock or log in its loop, and no
 * system call but what its idle strategy is: a yield, or a sleep and the wake-up of a sleeping
 * owner.
 */
#include "dataplane/transport/dpdk/pump.h"

#include "dataplane/transport/dpdk/eal.h"
#include "dataplane/transport/dpdk/nic.h"
#include "rings/base/assert.h"
#include "rings/ring/spsc.h"
#include "rings/wake/thread.h"
#include "rings/wake/wake.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <rte_pause.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

/** Turns without work before `yield` gives the processor up. */
#define SPINS 64u
/** Sleep on a device that can only be polled, and on one that rings [ns]. */
#define NAP   ((long)CN_DPDK_RETRY)
#define SLEEP 100000000L

struct cn_pump {
	struct cn_dpdk_port *port;
	struct cn_spsc *in;  /**< received; the thread produces */
	struct cn_spsc *out; /**< to be sent; the owner produces */
	struct cn_wake owner;
	struct cn_wake mine;
	pthread_t thread;
	uint32_t quit; /**< 1: end; atomic */
	uint32_t n_txq;
	struct rte_mbuf *txq[CN_DPDK_BURST];
	/* The words of the wake-ups, each written by both sides. */
	uint64_t owner_armed __attribute__((aligned(CN_CACHE_LINE)));
	uint64_t mine_armed __attribute__((aligned(CN_CACHE_LINE)));
};

/** Sends what waits; nothing waits for a link that is down. @return packets that the device took */
static uint32_t send_burst(struct cn_pump *u)
{
	uint32_t n;

	u->n_txq += cn_spsc_dequeue(u->out, u->txq + u->n_txq, CN_DPDK_BURST - u->n_txq);
	if (u->n_txq == 0) {
		return 0;
	}
	if (!__atomic_load_n(&u->port->up, __ATOMIC_RELAXED)) {
		rte_pktmbuf_free_bulk(u->txq, u->n_txq);
		u->n_txq = 0;
		return 0;
	}
	n = cn_nic_send(u->port, u->txq, u->n_txq);
	u->n_txq -= n;
	memmove(u->txq, u->txq + n, u->n_txq * sizeof u->txq[0]);
	return n;
}

/** Receives no more than the owner has room for: what is lost then, the device loses. */
static uint32_t receive_burst(struct cn_pump *u)
{
	struct rte_mbuf *m[CN_DPDK_BURST];
	uint32_t want = CN_MIN(cn_spsc_room(u->in), CN_DPDK_BURST);
	uint32_t n = want != 0 ? cn_nic_poll(u->port, m, want) : 0;

	if (n != 0) {
		uint32_t taken = cn_spsc_enqueue(u->in, m, n);
		cn_assert(taken == n);         /* there was room, and nobody else fills it */
		(void)cn_wake_ring(&u->owner); /* whether it slept does not matter */
	}
	return n;
}

/** Sleeps until there is something to be sent, the device rings, or it is time to look. */
static void nap(struct cn_pump *u)
{
	struct pollfd fds[2] = {{.fd = cn_wake_fd(&u->mine), .events = POLLIN}};
	struct timespec ts = {.tv_nsec = NAP};
	nfds_t n = 1;

	cn_wake_arm(&u->mine);
	if ((cn_spsc_count(u->out) != 0 && u->n_txq == 0) || !cn_nic_wait_arm(u->port)) {
		cn_wake_disarm(&u->mine);
		return;
	}
	fds[1].fd = cn_nic_wait_fd(u->port);
	if (fds[1].fd >= 0) {
		fds[1].events = POLLIN;
		ts.tv_nsec = u->n_txq == 0 ? SLEEP : NAP;
		n = 2;
	}
	(void)ppoll(fds, n, &ts, NULL); /* all is looked at anyway */
	(void)cn_wake_clear(&u->mine);  /* as above */
}

static void idle(struct cn_pump *u, uint32_t *spins)
{
	switch (u->port->conf->idle) {
	case CN_DPDK_IDLE_SPIN:
		rte_pause();
		break;
	case CN_DPDK_IDLE_YIELD:
		rte_pause();
		if (++*spins > SPINS) {
			*spins = 0;
			(void)sched_yield(); /* cannot fail on Linux */
		}
		break;
	case CN_DPDK_IDLE_BLOCK:
	default:
		nap(u);
		break;
	}
}

static void *run(void *arg)
{
	struct cn_pump *u = arg;
	uint32_t spins = 0;

	(void)pthread_setname_np(pthread_self(), "coronet-port");
	cn_eal_register_thread();
	while (__atomic_load_n(&u->quit, __ATOMIC_RELAXED) == 0) {
		uint32_t work = send_burst(u);
		work += receive_burst(u);
		if (work == 0) {
			idle(u, &spins);
		}
	}
	cn_eal_unregister_thread();
	return NULL;
}

/* Open and close. */

static struct cn_spsc *make_ring(void)
{
	size_t size = cn_spsc_size(CN_DPDK_PUMP_RING, sizeof(struct rte_mbuf *));
	void *mem = aligned_alloc(CN_CACHE_LINE, size);

	return mem != NULL ? cn_spsc_init(mem, CN_DPDK_PUMP_RING, sizeof(struct rte_mbuf *)) : NULL;
}

static int spawn(struct cn_pump *u, int priority)
{
	int core = u->port->conf->poll_core;
	struct sched_param sp = {.sched_priority = priority};
	pthread_attr_t attr;
	cpu_set_t set;
	int rc;

	(void)pthread_attr_init(&attr); /* cannot fail on Linux */
	if (core >= 0) {
		CPU_ZERO(&set);
		CPU_SET((unsigned)core, &set);
		(void)pthread_attr_setaffinity_np(&attr, sizeof set, &set); /* create refuses */
	}
	if (priority != 0) {
		(void)pthread_attr_setinheritsched(&attr, PTHREAD_EXPLICIT_SCHED);
		(void)pthread_attr_setschedpolicy(&attr, SCHED_RR);
		(void)pthread_attr_setschedparam(&attr, &sp); /* create refuses, as above */
	}
	rc = cn_thread_start(&u->thread, &attr, run, u);
	(void)pthread_attr_destroy(&attr); /* same */
	return rc;
}

static void free_all(struct cn_pump *u)
{
	struct rte_mbuf *m;

	while (u->in != NULL && cn_spsc_dequeue(u->in, &m, 1) != 0) {
		rte_pktmbuf_free(m);
	}
	while (u->out != NULL && cn_spsc_dequeue(u->out, &m, 1) != 0) {
		rte_pktmbuf_free(m);
	}
	rte_pktmbuf_free_bulk(u->txq, u->n_txq);
	cn_wake_close(&u->owner);
	cn_wake_close(&u->mine);
	free(u->in);
	free(u->out);
	free(u);
}

int cn_pump_start(struct cn_dpdk_port *p, int priority, char *errbuf, uint32_t errlen)
{
	struct cn_pump *u = aligned_alloc(CN_CACHE_LINE, CN_ALIGN_UP(sizeof *u, CN_CACHE_LINE));
	int rc;

	if (u == NULL) {
		(void)snprintf(errbuf, errlen, "port %u: out of memory", p->number);
		return -ENOMEM;
	}
	memset(u, 0, sizeof *u);
	u->port = p;
	u->owner.fd = -1;
	u->mine.fd = -1;
	u->in = make_ring();
	u->out = make_ring();
	rc = u->in != NULL && u->out != NULL ? 0 : -ENOMEM;
	if (rc == 0) {
		rc = cn_wake_open(&u->owner, &u->owner_armed);
	}
	if (rc == 0) {
		rc = cn_wake_open(&u->mine, &u->mine_armed);
	}
	if (rc == 0) {
		rc = spawn(u, priority);
	}
	if (rc != 0) {
		(void)snprintf(errbuf, errlen,
			"port %u: cannot start its poll thread (%s); check dpdk.port.poll_core",
			p->number, strerrordesc_np(-rc));
		free_all(u);
		return rc;
	}
	p->pump = u;
	return 0;
}

void cn_pump_stop(struct cn_dpdk_port *p)
{
	struct cn_pump *u = p->pump;

	if (u == NULL) {
		return;
	}
	__atomic_store_n(&u->quit, 1, __ATOMIC_RELAXED);
	(void)cn_wake_ring(&u->mine);        /* it may be awake */
	(void)pthread_join(u->thread, NULL); /* it is ours */
	p->pump = NULL;
	free_all(u);
}

/* The owner's side. */

uint32_t cn_pump_take(struct cn_pump *u, struct rte_mbuf **ret, uint32_t max)
{
	return cn_spsc_dequeue(u->in, ret, max);
}

uint32_t cn_pump_give(struct cn_pump *u, struct rte_mbuf **m, uint32_t n)
{
	uint32_t done = cn_spsc_enqueue(u->out, m, n);

	(void)cn_wake_ring(&u->mine); /* whether it slept does not matter */
	return done;
}

bool cn_pump_arm(struct cn_pump *u)
{
	cn_wake_arm(&u->owner);
	return cn_spsc_count(u->in) == 0;
}

void cn_pump_disarm(struct cn_pump *u)
{
	(void)cn_wake_clear(&u->owner); /* whether it rang does not matter */
}

int cn_pump_fd(const struct cn_pump *u)
{
	return cn_wake_fd(&u->owner);
}
