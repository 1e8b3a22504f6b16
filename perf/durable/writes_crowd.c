/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Many clients in one event loop as a contender of writes.h. Each has at most one request open.
 * Options: addresses, key, sessions and failover_ms. Requests end in any order, so of the report
 * only the counts and the rate are valid.
 */
#include "apps/bench/writes/writes.h"

#include "rings/base/bits.h"

#include <coronet/coronet.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>

#define SESSIONS_MAX 4096u

static coronet_client_t idle[SESSIONS_MAX];
static size_t n_idle;
static int epoll_fd;

static void check(coronet_client_t client, cs_error_t rc)
{
	if (rc != CS_OK) {
		writes_fail(cs_strerror(rc), coronet_client_explain(client));
	}
}

static void poll_client(coronet_client_t client)
{
	struct coronet_client_event events[8];
	size_t n;

	check(client, coronet_client_poll(client, 0, events, CN_ARRAY_LEN(events), &n));
	for (size_t i = 0; i < n; i++) {
		if (events[i].type == CORONET_CLIENT_DONE) {
			idle[n_idle++] = client;
			writes_ended(events[i].result == CS_OK);
			writes_committed();
		}
	}
}

void contender_poll(int timeout_ms)
{
	static struct epoll_event ready[SESSIONS_MAX];
	const int n = epoll_wait(epoll_fd, ready, SESSIONS_MAX, timeout_ms);

	for (int i = 0; i < n; i++) {
		poll_client(ready[i].data.ptr);
	}
}

void contender_open(void)
{
	const struct coronet_client_config config = {.size = sizeof config,
		.addresses = writes_option("addresses", NULL),
		.key_file = writes_option("key", NULL),
		.failover_ms = (uint32_t)strtoul(writes_option("failover_ms", "0"), NULL, 10)};
	const size_t n = strtoul(writes_option("sessions", "1"), NULL, 10);
	char why[256];

	epoll_fd = epoll_create1(EPOLL_CLOEXEC);
	while (n_idle < CN_MIN(n, SESSIONS_MAX)) {
		coronet_client_t client;
		int fd;

		if (coronet_connect(&config, &client, why, sizeof why) != CS_OK) {
			writes_fail("connect", why);
		}
		check(client, coronet_client_fd(client, &fd));
		if (epoll_ctl(epoll_fd, EPOLL_CTL_ADD, fd,
			    &(struct epoll_event){.events = EPOLLIN, .data.ptr = client}) != 0) {
			writes_fail("epoll", strerror(errno));
		}
		idle[n_idle++] = client;
		contender_poll(0);
	}
}

bool contender_leads(void)
{
	return true;
}

bool contender_write(const void *data, size_t len)
{
	if (n_idle == 0) {
		return false;
	}
	n_idle--;
	check(idle[n_idle], coronet_submit(idle[n_idle], data, len, NULL));
	return true;
}
