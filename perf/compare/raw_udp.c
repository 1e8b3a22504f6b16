/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The throughput ceiling of kernel UDP on this machine: the first host sends full datagrams to all
 * others for DURATION_US, with segmentation and receive offload. Nothing is ordered, acknowledged
 * or copied to a client. Run by perf/compare/compare; prints one JSON object.
 *
 * The receivers publish their progress in shared memory, and the sender stays within a window of
 * it. So no socket overflows, and the rate is what every receiver got.
 */
#include "perf/compare/hosts.h"
#include "rings/base/bits.h"
#include "rings/base/clock.h"

#include <err.h>
#include <inttypes.h>
#include <netinet/udp.h>
#include <sched.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>

#define USAGE      "usage: raw-udp DURATION_US NETNS=ADDRESS..."
#define FIRST_HOST 2
/** The payload of a datagram at MTU 1500, and the most of them that one send may carry. */
#define SEGMENT_LEN 1472
#define BATCH_LEN   (UINT64_C(44) * SEGMENT_LEN)
/** A larger window only pushes the queued datagrams out of the CPU's cache. */
#define WINDOW_MAX (16 * BATCH_LEN)

struct progress {
	_Alignas(64) _Atomic uint64_t n_bytes; /**< relaxed: it guards no other memory */
};

static struct cn_host hosts[CN_HOSTS_MAX];
static struct progress *received;
static uint8_t buffer[65536];

static void receiver_run(uint32_t idx)
{
	for (;;) {
		ssize_t len = recv(hosts[idx].fd, buffer, sizeof buffer, 0);
		cn_hosts_require(len >= 0, "recv");
		atomic_fetch_add_explicit(
			&received[idx].n_bytes, (uint64_t)len, memory_order_relaxed);
	}
}

/** Waits until a receiver lacks at most `window` of the bytes sent. */
static void wait_for(uint32_t idx, uint64_t n_sent, uint64_t window)
{
	cn_ns deadline = cn_clock_now() + CN_MS(CN_HOSTS_TIMEOUT_MS);

	while (atomic_load_explicit(&received[idx].n_bytes, memory_order_relaxed) + window <
		n_sent) {
		if (cn_clock_now() > deadline) {
			errx(1, "host %u has not received all: datagrams were lost", idx + 1);
		}
		sched_yield();
	}
}

static void set_option(int fd, int option, int value, const char *name)
{
	cn_hosts_require(setsockopt(fd, IPPROTO_UDP, option, &value, sizeof value) == 0, name);
}

int main(int argc, char **argv)
{
	if (argc <= FIRST_HOST) {
		errx(2, USAGE);
	}
	cn_ns duration_ns = CN_US(cn_hosts_number("DURATION_US", argv[1]));
	uint32_t n_hosts = (uint32_t)(argc - FIRST_HOST);
	uint64_t n_sent = 0;

	cn_hosts_open(argv + FIRST_HOST, n_hosts, hosts);
	received = cn_hosts_share(n_hosts * sizeof *received);
	set_option(hosts[0].fd, UDP_SEGMENT, SEGMENT_LEN, "UDP_SEGMENT");
	for (uint32_t i = 1; i < n_hosts; i++) {
		set_option(hosts[i].fd, UDP_GRO, 1, "UDP_GRO");
		cn_hosts_fork(receiver_run, i);
	}
	memset(buffer, 0x5a, sizeof buffer);
	/* The kernel charges a socket for more than the payload. */
	uint64_t window = CN_MIN(WINDOW_MAX, (uint64_t)hosts[1].rcvbuf / 4);
	cn_ns began_at = cn_clock_now();
	do {
		for (uint32_t i = 1; i < n_hosts; i++) {
			const struct sockaddr *to = (const struct sockaddr *)&hosts[i].addr;
			wait_for(i, n_sent, window);
			cn_hosts_require(sendto(hosts[0].fd, buffer, BATCH_LEN, 0, to,
						 sizeof hosts[i].addr) >= 0,
				"sendto");
		}
		n_sent += BATCH_LEN;
	} while (cn_clock_now() - began_at < duration_ns);
	for (uint32_t i = 1; i < n_hosts; i++) {
		wait_for(i, n_sent, 0);
	}
	printf("{\"bytes\": %" PRIu64 ", \"elapsed_ns\": %" PRIu64 "}\n", n_sent,
		cn_clock_now() - began_at);
	return 0;
}
