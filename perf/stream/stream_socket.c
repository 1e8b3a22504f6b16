/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * One connected UDP socket as a contender of stream.h, for the round trip without any protocol.
 * The options own and peer are the IPv4 addresses of the two hosts.
 */
#include "perf/stream/stream.h"

#include <arpa/inet.h>
#include <errno.h>
#include <string.h>
#include <sys/socket.h>

#define PORT 5499

static int fd;

static struct sockaddr_in address(const char *option)
{
	struct sockaddr_in addr = {.sin_family = AF_INET, .sin_port = htons(PORT)};

	if (inet_pton(AF_INET, stream_required(option), &addr.sin_addr) != 1) {
		stream_fail(option, "no IPv4 address");
	}
	return addr;
}

void contender_open(void)
{
	struct sockaddr_in own = address("own");
	struct sockaddr_in peer = address("peer");

	fd = socket(AF_INET, SOCK_DGRAM | SOCK_NONBLOCK, 0);
	if (fd < 0 || bind(fd, (struct sockaddr *)&own, sizeof own) != 0 ||
		connect(fd, (struct sockaddr *)&peer, sizeof peer) != 0) {
		stream_fail("the socket", strerror(errno));
	}
}

bool contender_send(const void *data, size_t len)
{
	return send(fd, data, len, 0) >= 0;
}

bool contender_poll(void)
{
	static uint8_t data[STREAM_SIZE_MAX];
	ssize_t len = recv(fd, data, sizeof data, 0);

	if (len > 0) {
		stream_received(data, (size_t)len);
	}
	return len > 0;
}

void contender_sleep(void)
{
	stream_fail("idle=sleep", "the bare socket is only polled");
}
