/* SPDX-License-Identifier: BSD-3-Clause */
/* The DPDK side of dpdk_host.c; see dpdk_app.h. */
#include "tests/integration/programs/dpdk_app.h"

#include <glob.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <rte_ethdev.h>
#include <rte_malloc.h>
#include <rte_mbuf_dyn.h>
#include <rte_timer.h>

/** Fewer than a packet socket holds, so that a worker that waits for a CPU loses none. */
#define IN_FLIGHT 32u
#define PACKET    60u
/** A broadcast with the EtherType for experiments. Its number follows. */
static const uint8_t header[] = {255, 255, 255, 255, 255, 255, 2, 0, 0, 0, 0, 1, 0x88, 0xb5};

static struct rte_mempool *pool;
static uint64_t sent;
static uint64_t received;     /* atomic */
static bool stopping;         /* atomic */
static unsigned lcore_events; /* atomic */
static bool timer_ran;        /* atomic */

void require(bool ok, const char *what)
{
	if (!ok) {
		printf("FAILED: %s\n", what);
		_exit(1);
	}
}

void app_start_port(uint16_t port)
{
	require(rte_eth_dev_configure(port, 1, 1, &(struct rte_eth_conf){0}) == 0 &&
			rte_eth_rx_queue_setup(port, 0, 128, 0, NULL, pool) == 0 &&
			rte_eth_tx_queue_setup(port, 0, 128, 0, NULL) == 0 &&
			rte_eth_dev_start(port) == 0,
		"the application's port starts");
}

static void send_next(void)
{
	struct rte_mbuf *m = rte_pktmbuf_alloc(pool);
	char *bytes;

	require(m != NULL, "the application's pool has a buffer");
	bytes = rte_pktmbuf_append(m, PACKET);
	memcpy(bytes, header, sizeof header);
	memcpy(bytes + sizeof header, &sent, sizeof sent);
	require(rte_eth_tx_burst(0, 0, &m, 1) == 1, "the application's port sends");
	sent++;
}

uint64_t app_received(void)
{
	return __atomic_load_n(&received, __ATOMIC_RELAXED);
}

static int work(void *arg)
{
	unsigned patience = 20000;

	(void)arg;
	while (patience != 0) {
		bool stops = __atomic_load_n(&stopping, __ATOMIC_RELAXED);
		struct rte_mbuf *m;

		if (!stops && sent - received < IN_FLIGHT) {
			send_next();
		}
		while (rte_eth_rx_burst(1, 0, &m, 1) != 0) {
			const char *bytes = rte_pktmbuf_mtod(m, const char *);
			if (memcmp(bytes, header, sizeof header) == 0) {
				require(memcmp(bytes + sizeof header, &received, sizeof sent) == 0,
					"the application's packets arrive in order");
				__atomic_store_n(&received, received + 1, __ATOMIC_RELAXED);
			}
			rte_pktmbuf_free(m);
		}
		patience = stops && sent == received ? 0 : patience - stops;
		(void)usleep(300);
	}
	return 0;
}

static int count_lcore(unsigned lcore, void *arg)
{
	(void)lcore;
	(void)arg;
	(void)__atomic_add_fetch(&lcore_events, 1, __ATOMIC_RELAXED);
	return 0;
}

static void on_timer(struct rte_timer *timer, void *arg)
{
	(void)timer;
	(void)arg;
	__atomic_store_n(&timer_ran, true, __ATOMIC_RELAXED);
}

void app_start(void)
{
	static struct rte_timer timer; /* due at once, but the application never runs its timers */

	/* Names that the node might choose too. */
	pool = rte_pktmbuf_pool_create("frames", 511, 0, 0, RTE_MBUF_DEFAULT_BUF_SIZE, 0);
	require(pool != NULL && rte_pktmbuf_pool_create("headers", 1, 0, 0, 0, 0) != NULL, "pools");
	require(rte_lcore_callback_register("count", count_lcore, NULL, NULL) != NULL, "callback");
	require(rte_timer_subsystem_init() == 0, "timers");
	rte_timer_init(&timer);
	rte_timer_reset_sync(&timer, 1, SINGLE, rte_lcore_id(), on_timer, NULL);
	app_start_port(0);
	app_start_port(1);
	require(rte_eal_remote_launch(work, NULL, 1) == 0, "the worker starts");
}

void app_stop(void)
{
	__atomic_store_n(&stopping, true, __ATOMIC_RELAXED);
	rte_eal_mp_wait_lcore();
	printf("own port: sent %" PRIu64 ", received %" PRIu64 "\n", sent, received);
	require(rte_eth_dev_stop(0) == 0 && rte_eth_dev_stop(1) == 0, "the ports stop");
}

void app_settings(char *ret, size_t cap)
{
	FILE *f = fmemopen(ret, cap, "w");
	cpu_set_t cpus;
	sigset_t blocked;

	require(f != NULL && sched_getaffinity(0, sizeof cpus, &cpus) == 0, "affinity");
	(void)pthread_sigmask(SIG_BLOCK, NULL, &blocked);
	(void)fprintf(f, "lcore %u of %u, %u calls, timer %d, %d CPUs, log %p %u %d, signals",
		rte_lcore_id(), rte_lcore_count(), __atomic_load_n(&lcore_events, __ATOMIC_RELAXED),
		__atomic_load_n(&timer_ran, __ATOMIC_RELAXED), CPU_COUNT(&cpus),
		(void *)rte_log_get_stream(), rte_log_get_global_level(),
		rte_log_get_level(RTE_LOGTYPE_EAL));
	for (int signo = 1; signo <= SIGSYS; signo++) {
		struct sigaction action = {0};
		(void)sigaction(signo, NULL, &action);
		(void)fprintf(
			f, " %d%d", action.sa_handler != SIG_DFL, sigismember(&blocked, signo));
	}
	rte_mbuf_dyn_dump(f);
	require(fclose(f) == 0, "the settings fit");
}

static size_t count_files(const char *pattern)
{
	glob_t found;
	size_t n;

	/* NOLINTNEXTLINE(concurrency-mt-unsafe): nobody changes the environment */
	require(glob(pattern, 0, NULL, &found) == 0, pattern);
	n = found.gl_pathc;
	globfree(&found);
	return n;
}

static void print_pool(struct rte_mempool *m, void *f)
{
	(void)fprintf(f, ", pool %s", m->name);
}

/** A thread that has been joined stays listed while it exits, which its flags show. */
static size_t count_threads(void)
{
	const unsigned exiting = 0x4; /* the kernel's PF_EXITING */
	size_t n = 0;
	glob_t g;

	require(glob("/proc/self/task/*/stat", 0, NULL, &g) == 0,
		"glob"); // NOLINT(concurrency-mt-unsafe)
	for (size_t i = 0; i < g.gl_pathc; i++) {
		FILE *f = fopen(g.gl_pathv[i], "re");
		unsigned flags = exiting;

		if (f != NULL) {
			/* NOLINTNEXTLINE(cert-err34-c): the kernel has written it */
			(void)!fscanf(f, "%*d (%*[^)]) %*c %*d %*d %*d %*d %*d %u", &flags);
			(void)fclose(f);
		}
		n += (flags & exiting) == 0;
	}
	globfree(&g);
	return n;
}

void app_resources(char *ret, size_t cap)
{
	FILE *f = fmemopen(ret, cap, "w");

	require(f != NULL, "fmemopen");
	(void)fprintf(
		f, "%zu descriptors, %zu threads", count_files("/proc/self/fd/*"), count_threads());
	for (uint16_t port = 0; port < RTE_MAX_ETHPORTS; port++) {
		struct rte_eth_dev_owner owner = {0};
		struct rte_ether_addr mac;
		uint16_t mtu = 0;
		if (rte_eth_dev_is_valid_port(port) && rte_eth_dev_owner_get(port, &owner) == 0 &&
			rte_eth_dev_get_mtu(port, &mtu) == 0 &&
			rte_eth_macaddr_get(port, &mac) == 0) {
			(void)fprintf(f,
				", port %u of \"%s\" (mtu %u, filters %d%d, " RTE_ETHER_ADDR_PRT_FMT
				")",
				port, owner.name, mtu, rte_eth_promiscuous_get(port),
				rte_eth_allmulticast_get(port), RTE_ETHER_ADDR_BYTES(&mac));
		}
	}
	rte_mempool_walk(print_pool, f);
	require(fclose(f) == 0, "the resources fit");
}

size_t app_heap(bool free)
{
	size_t sum = 0;

	for (unsigned i = 0; i < rte_socket_count(); i++) {
		struct rte_malloc_socket_stats s;
		require(rte_malloc_get_socket_stats(rte_socket_id_by_idx(i), &s) == 0, "heap");
		sum += free ? s.heap_freesz_bytes : s.heap_allocsz_bytes;
	}
	return sum;
}
