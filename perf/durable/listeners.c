/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Many clients in one process, which count what a service sends them. The arguments are ADDRESSES,
 * KEY, COUNT, and `results` for subscribers or `replies` for sessions that ask to be replied to.
 * Each line of its input is answered with the deliveries since the last.
 */
#include "rings/base/bits.h"

#include <coronet/coronet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <unistd.h>

static int epoll_fd;
static size_t n_delivered;

static void require(bool holds, const char *why)
{
	if (!holds) {
		(void)fprintf(stderr, "listeners: %s\n", why);
		_exit(1);
	}
}

static void check(coronet_client_t client, cs_error_t rc)
{
	if (rc != CS_OK) {
		require(false, coronet_client_explain(client));
	}
}

/** @param client NULL for the standard input */
static void watch(int fd, coronet_client_t client)
{
	struct epoll_event event = {.events = EPOLLIN, .data.ptr = client};

	require(epoll_ctl(epoll_fd, EPOLL_CTL_ADD, fd, &event) == 0, "epoll takes no more");
}

static void add_client(const struct coronet_client_config *config)
{
	coronet_client_t client;
	char why[256];
	int fd;

	require(coronet_connect(config, &client, why, sizeof why) == CS_OK, why);
	check(client, config->read_only ? coronet_subscribe(client, CORONET_FOLLOW_NEW)
					: coronet_submit(client, NULL, 0, NULL));
	check(client, coronet_client_fd(client, &fd));
	watch(fd, client);
}

static void poll_client(coronet_client_t client)
{
	static struct coronet_client_event events[4096];
	size_t n;

	check(client, coronet_client_poll(client, 0, events, CN_ARRAY_LEN(events), &n));
	n_delivered += n;
}

static void report(void)
{
	char line[64];

	if (fgets(line, sizeof line, stdin) == NULL) {
		_exit(0);
	}
	printf("delivered=%zu\n", n_delivered);
	(void)fflush(stdout);
	n_delivered = 0;
}

static void serve(int timeout_ms)
{
	struct epoll_event events[256];
	const int n = epoll_wait(epoll_fd, events, (int)CN_ARRAY_LEN(events), timeout_ms);

	for (int i = 0; i < n; i++) {
		if (events[i].data.ptr != NULL) {
			poll_client(events[i].data.ptr);
		} else {
			report();
		}
	}
}

int main(int argc, char **argv)
{
	struct coronet_client_config config = {.size = sizeof config, .failover_ms = 5000};

	require(argc == 5, "usage: listeners ADDRESSES KEY COUNT results|replies");
	config.addresses = argv[1];
	config.key_file = argv[2];
	config.read_only = strcmp(argv[4], "results") == 0;
	epoll_fd = epoll_create1(EPOLL_CLOEXEC);
	for (unsigned long n = strtoul(argv[3], NULL, 10); n != 0; n--) {
		add_client(&config);
		serve(0);
	}
	watch(STDIN_FILENO, NULL);
	for (;;) {
		serve(-1);
	}
}
