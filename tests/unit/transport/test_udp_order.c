/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The order in which the UDP transport serves the nodes, seen through a kernel that takes one send.
 */
#include "rings/base/packet.h"
#include "tests/unit/transport/net.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after the four that it wants before it */
#include <cmocka.h>

static unsigned n_calls;

int __real_cn_socket_send(int fd, struct mmsghdr *m, unsigned int n);
int __wrap_cn_socket_send(int fd, struct mmsghdr *m, unsigned int n);

/** Every second call finds the buffer full. */
int __wrap_cn_socket_send(int fd, struct mmsghdr *m, unsigned int n)
{
	(void)n;
	if (n_calls++ % 2 != 0) {
		errno = EAGAIN;
		return -1;
	}
	return __real_cn_socket_send(fd, m, 1);
}

static void udp_tx__frame_carries_the_token__its_target_first(void **state)
{
	static const uint32_t target = 3;
	struct net net;
	struct cn_tx tx = {.to = CN_TO_ALL};

	(void)state;
	net_open(&net, &(struct net_want){.n = 3});
	tx.frame = net_frame(&net, 0, 100, 1);
	tx.frame->data[CN_PACKET_TYPE_AT] = CN_WIRE_MCAST;
	tx.frame->data[CN_PACKET_KIND_AT] = CN_WIRE_HANDOVER;
	memcpy(tx.frame->data + 100 - CN_PACKET_TRAILER_LEN, &target, sizeof target);
	assert_int_equal(net.ops->tx(net.node[0].t, &tx, 1), 0);
	net_receive(&net, 2, 1);
	net_poll(&net, 1);
	assert_int_equal(net.node[1].n_got, 0);
	assert_int_equal(net.ops->tx(net.node[0].t, &tx, 1), 1);
	net_receive(&net, 1, 1);
	net_poll(&net, 2);
	assert_int_equal(net.node[2].n_got, 1);
	net_put(&net, 0, tx.frame);
	net_close(&net);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(udp_tx__frame_carries_the_token__its_target_first),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
