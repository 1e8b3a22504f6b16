/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A ping-pong over one connected UDP socket, with nothing of Coronet in its way.
 *
 * usage: raw-socket first|second COUNT OWN_ADDRESS PEER_ADDRESS
 */
#include "perf/embedded/pingpong.h"

#include <arpa/inet.h>
#include <string.h>
#include <sys/socket.h>

#define PORT 5499

static int fd;

void pingpong_send(const struct pingpong_message *m)
{
	(void)send(fd, m, sizeof *m, 0); /* what is lost is repeated */
}

bool pingpong_receive(struct pingpong_message *ret)
{
	return recv(fd, ret, sizeof *ret, 0) == sizeof *ret;
}

int main(int argc, char **argv)
{
	struct sockaddr_in own = {.sin_family = AF_INET, .sin_port = htons(PORT)};
	struct sockaddr_in peer = own;
	bool first;

	if (argc != 5 || inet_pton(AF_INET, argv[3], &own.sin_addr) != 1 ||
		inet_pton(AF_INET, argv[4], &peer.sin_addr) != 1) {
		pingpong_give_up("usage: raw-socket first|second COUNT OWN_ADDRESS PEER_ADDRESS");
	}
	first = strcmp(argv[1], "first") == 0;
	fd = socket(AF_INET, SOCK_DGRAM | SOCK_NONBLOCK, 0);
	if (bind(fd, (struct sockaddr *)&own, sizeof own) != 0 ||
		connect(fd, (struct sockaddr *)&peer, sizeof peer) != 0) {
		pingpong_give_up("the addresses cannot be used");
	}
	pingpong_pin(first);
	pingpong_run(first, pingpong_count(argv[2]));
	return 0;
}
