/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The latency floor of a daemon-based group system on this machine: the wake-ups and datagrams that
 * one message needs, and no protocol. Run by perf/compare/compare; prints one JSON object.
 *
 * The client of the first host wakes its daemon, which wakes the client again (own) and sends one
 * datagram to each peer. For `answer`, the client of the second host replies in the same way.
 * Clients sleep in poll(), as those of libcpg do. Daemons busy-poll for POLL_US before they sleep.
 * The run ends after COUNT messages or DURATION_US, with PAUSE_US after each message.
 */
#include "apps/bench/histogram.h"
#include "perf/compare/hosts.h"
#include "rings/base/clock.h"

#include <err.h>
#include <inttypes.h>
#include <poll.h>
#include <sched.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#define USAGE       "usage: floor own|answer COUNT DURATION_US PAUSE_US POLL_US NETNS=ADDRESS..."
#define FIRST_HOST  6
#define MESSAGE_LEN 64
/** Untimed messages. They resolve the neighbours' addresses and fault the pages in. */
#define WARMUP 20u

enum { ASKER, ANSWERER };

/** What a daemon shares with its client. Sequentially consistent, because each side stores its own
 * flag and then loads the other's. */
struct node {
	_Alignas(64) atomic_bool submitted;
	atomic_bool asleep;
	_Atomic uint64_t n_received;
	int doorbell; /**< eventfd, client to daemon */
	int delivery; /**< eventfd, daemon to client */
};

static struct cn_host hosts[CN_HOSTS_MAX];
static uint32_t n_hosts;
static struct node *nodes;
static bool with_answer;
static cn_ns poll_ns;
static struct cn_histogram latency;

static void wake(int fd)
{
	cn_hosts_require(eventfd_write(fd, 1) == 0, "eventfd_write");
}

static void send_to_peers(uint32_t from)
{
	const uint8_t message[MESSAGE_LEN] = {(uint8_t)from};

	for (uint32_t to = 0; to < n_hosts; to++) {
		const struct sockaddr *addr = (const struct sockaddr *)&hosts[to].addr;
		if (to != from && sendto(hosts[from].fd, message, sizeof message, 0, addr,
					  sizeof hosts[to].addr) < 0) {
			err(1, "sendto");
		}
	}
}

/** @return whether the daemon had a message to send or to receive */
static bool daemon_step(uint32_t idx)
{
	struct node *n = &nodes[idx];
	uint8_t message[MESSAGE_LEN];

	if (atomic_exchange(&n->submitted, false)) {
		if (!with_answer) {
			wake(n->delivery);
		}
		send_to_peers(idx);
		return true;
	}
	if (recv(hosts[idx].fd, message, sizeof message, MSG_DONTWAIT) <= 0) {
		return false;
	}
	if (with_answer && idx <= ANSWERER) {
		wake(n->delivery);
	}
	atomic_fetch_add(&n->n_received, 1);
	return true;
}

static void daemon_sleep(uint32_t idx)
{
	struct node *n = &nodes[idx];
	struct pollfd fds[] = {
		{.fd = n->doorbell, .events = POLLIN}, {.fd = hosts[idx].fd, .events = POLLIN}};
	eventfd_t count = 0;

	atomic_store(&n->asleep, true);
	if (!atomic_load(&n->submitted) && poll(fds, 2, -1) > 0 && fds[0].revents != 0) {
		cn_hosts_require(eventfd_read(n->doorbell, &count) == 0, "eventfd_read");
	}
	atomic_store(&n->asleep, false);
}

static void daemon_run(uint32_t idx)
{
	cn_ns worked_at = 0;

	for (;;) {
		if (daemon_step(idx)) {
			worked_at = cn_clock_now();
		} else if (cn_clock_now() - worked_at < poll_ns) {
			sched_yield();
		} else {
			daemon_sleep(idx);
		}
	}
}

static void client_submit(struct node *n)
{
	atomic_store(&n->submitted, true);
	if (atomic_exchange(&n->asleep, false)) {
		wake(n->doorbell);
	}
}

static void client_wait(const struct node *n)
{
	struct pollfd fd = {.fd = n->delivery, .events = POLLIN};
	eventfd_t count = 0;

	if (poll(&fd, 1, CN_HOSTS_TIMEOUT_MS) != 1 || eventfd_read(n->delivery, &count) != 0) {
		errx(1, "no delivery for %d ms: a datagram was lost", CN_HOSTS_TIMEOUT_MS);
	}
}

static void answerer_run(uint32_t idx)
{
	for (;;) {
		client_wait(&nodes[idx]);
		client_submit(&nodes[idx]);
	}
}

static cn_ns round_trip(void)
{
	cn_ns sent_at = cn_clock_now();

	client_submit(&nodes[ASKER]);
	client_wait(&nodes[ASKER]);
	return cn_clock_now() - sent_at;
}

/** A dropped datagram is work not done, so the figures count only if every peer got them all. */
static void require_received(uint64_t n_sent)
{
	cn_ns deadline = cn_clock_now() + CN_MS(CN_HOSTS_TIMEOUT_MS);

	for (uint32_t i = ANSWERER; i < n_hosts; i++) {
		uint64_t expected = with_answer && i != ANSWERER ? 2 * n_sent : n_sent;
		while (atomic_load(&nodes[i].n_received) != expected) {
			if (cn_clock_now() > deadline) {
				errx(1, "host %u received %" PRIu64 " of %" PRIu64 " datagrams",
					i + 1, atomic_load(&nodes[i].n_received), expected);
			}
			usleep(1000);
		}
	}
}

static void start(char *const *words)
{
	cn_hosts_open(words, n_hosts, hosts);
	nodes = cn_hosts_share(n_hosts * sizeof *nodes);
	for (uint32_t i = 0; i < n_hosts; i++) {
		nodes[i].doorbell = eventfd(0, 0);
		nodes[i].delivery = eventfd(0, 0);
		cn_hosts_require(nodes[i].doorbell >= 0 && nodes[i].delivery >= 0, "eventfd");
		cn_hosts_fork(daemon_run, i);
	}
	if (with_answer) {
		cn_hosts_fork(answerer_run, ANSWERER);
	}
}

int main(int argc, char **argv)
{
	if (argc <= FIRST_HOST || (strcmp(argv[1], "own") != 0 && strcmp(argv[1], "answer") != 0)) {
		errx(2, USAGE);
	}
	uint64_t count = cn_hosts_number("COUNT", argv[2]);
	cn_ns duration_ns = CN_US(cn_hosts_number("DURATION_US", argv[3]));
	useconds_t pause_us = (useconds_t)cn_hosts_number("PAUSE_US", argv[4]);

	poll_ns = CN_US(cn_hosts_number("POLL_US", argv[5]));
	with_answer = strcmp(argv[1], "answer") == 0;
	n_hosts = (uint32_t)(argc - FIRST_HOST);
	start(argv + FIRST_HOST);
	for (uint32_t i = 0; i < WARMUP; i++) {
		round_trip();
	}
	cn_ns end = cn_clock_now() + duration_ns;
	while (latency.count < count && cn_clock_now() < end) {
		if (pause_us != 0) {
			usleep(pause_us);
		}
		cn_histogram_record(&latency, round_trip());
	}
	require_received(WARMUP + latency.count);
	printf("{\"sent\": {\"messages\": %" PRIu64 "}, \"latency_ns\": {\"p50\": %" PRIu64
	       ", \"p99\": %" PRIu64 ", \"p99_9\": %" PRIu64 "}}\n",
		WARMUP + latency.count, cn_histogram_percentile(&latency, 500000),
		cn_histogram_percentile(&latency, 990000),
		cn_histogram_percentile(&latency, 999000));
	return 0;
}
