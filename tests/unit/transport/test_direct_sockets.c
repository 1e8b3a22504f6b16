/* SPDX-License-Identifier: BSD-3-Clause */
/* The sockets of direct datagrams, on the loopback interface. A node sends to itself. */
#include "dataplane/transport/direct_sockets.h"

#include <errno.h>
#include <netinet/udp.h>
#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <unistd.h>
/* after those that it wants before it */
#include <cmocka.h>

static struct cn_direct_sockets sockets;
static struct sockaddr_storage address;
static struct cn_direct_target target;

static int begin(void **state)
{
	const struct cn_addr any_port = {.family = CN_FAMILY_IPV4, .bytes = {127, 0, 0, 1}};

	(void)state;
	cn_direct_sockets_init(&sockets, 0, 0);
	target = (struct cn_direct_target){.addr = &address,
		.addr_len = sizeof address,
		.ring_fd = cn_socket_bind(&any_port, 0, 0, false)};
	return getsockname(target.ring_fd, (struct sockaddr *)&address, &target.addr_len);
}

static int end(void **state)
{
	(void)state;
	cn_direct_sockets_close(&sockets);
	return close(target.ring_fd);
}

/** The ring's socket gets each datagram, from its own port. @return system calls that sent them */
static uint64_t round_trip(enum cn_offload_state offload)
{
	static uint8_t bytes[1024];
	const struct iovec d[] = {
		{bytes, 900}, {bytes, 900}, {bytes, 40}, {bytes, 40}, {bytes, 900}};
	uint64_t calls = 0;

	assert_int_equal(cn_direct_sockets_send(&sockets, &target, d, CN_ARRAY_LEN(d),
				 &(struct cn_offload){.state = offload}, &calls),
		CN_ARRAY_LEN(d));
	for (size_t i = 0; i < CN_ARRAY_LEN(d); i++) {
		struct sockaddr_storage from;

		assert_int_equal(
			poll(&(struct pollfd){.fd = target.ring_fd, .events = POLLIN}, 1, 60000),
			1);
		assert_int_equal(recvfrom(target.ring_fd, bytes, sizeof bytes, 0,
					 (struct sockaddr *)&from, &(socklen_t){sizeof from}),
			d[i].iov_len);
		assert_int_equal(cn_socket_source(&from).port, cn_socket_source(&address).port);
	}
	return calls;
}

static void send__neighbours_of_one_length__one_call(void **state)
{
	(void)state;
	assert_int_equal(round_trip(CN_OFFLOAD_OFF), 5);
	/* The transports, too, use offload only where the kernel has it. */
	if (cn_socket_option(target.ring_fd, IPPROTO_UDP, UDP_SEGMENT, 0) == 0) {
		assert_int_equal(round_trip(CN_OFFLOAD_ON), 3);
	}
}

static void send__many_nodes__bounded_sockets_and_the_port_stays_taken(void **state)
{
	struct cn_addr own = cn_socket_source(&address);

	(void)state;
	for (target.node = 1; target.node <= 2 * CN_DIRECT_SOCKETS; target.node++) {
		(void)round_trip(CN_OFFLOAD_OFF);
		assert_int_equal(sockets.n, CN_MIN(target.node, CN_DIRECT_SOCKETS));
	}
	assert_int_equal(cn_socket_bind(&own, 0, 0, true), -EADDRINUSE);
}

/** Keeps the target's socket busy, and sets its buffer [bytes]. @return frames of b that fit */
static uint32_t room_in(uint32_t buffer, const struct cn_burst *b)
{
	int fd = sockets.open[0].fd;

	assert_int_equal(send(fd, "", 1, MSG_MORE), 1);
	assert_int_equal(cn_socket_option(fd, SOL_SOCKET, SO_SNDBUF, (int)buffer / 2), 0);
	sockets.open[0].credit = 0;
	return cn_direct_sockets_room(&sockets, b, target.node).n;
}

static void room__a_shaper_may_cut_the_send__progress_records_still_fit(void **state)
{
	/* Behind tbf, Linux on x86-64 charges each segment so much more than its length [bytes]. */
	const uint32_t descriptor = 832;
	struct cn_frame frame = {.len = 1445};
	struct cn_burst b = {.n = 41};
	uint32_t charged = b.n * frame.len + (b.n + CN_BURST_SPARE) * descriptor;

	(void)state;
	for (uint32_t i = 0; i < b.n; i++) {
		b.frame[i] = &frame;
	}
	(void)round_trip(CN_OFFLOAD_OFF);
	assert_int_equal(room_in(charged - 1, &b), 0);
	/* Half of the buffer suffices, so that a fast link has several bursts in flight. */
	assert_int_equal(room_in(CN_DIRECT_SOCKET_BUF, &b), b.n);
}

static void room__device_without_scatter_gather__progress_records_still_fit(void **state)
{
	/* What Linux on x86-64 charges for each packet that it copies to a buffer of its own. */
	static const struct {
		uint32_t len;
		uint32_t charge;
	} packets[] = {{600, 2304}, {900, 2304}, {1445, 2304}, {3900, 8448}, {8800, 16640}};
	const uint32_t record = 832;

	(void)state;
	(void)round_trip(CN_OFFLOAD_OFF);
	for (size_t k = 0; k < CN_ARRAY_LEN(packets); k++) {
		struct cn_frame frame = {.len = packets[k].len};
		struct cn_burst b = {.n = CN_MIN(CN_BURST_FRAMES, CN_BURST_BYTES / frame.len)};

		for (uint32_t i = 0; i < b.n; i++) {
			b.frame[i] = &frame;
		}
		assert_int_equal(
			room_in(b.n * packets[k].charge + CN_BURST_SPARE * record - 1, &b), 0);
		assert_int_equal(room_in(2 * CN_DIRECT_SOCKET_BUF, &b), b.n);
	}
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)
	const struct CMUnitTest tests[] = {
		TEST(send__neighbours_of_one_length__one_call),
		TEST(send__many_nodes__bounded_sockets_and_the_port_stays_taken),
		TEST(room__a_shaper_may_cut_the_send__progress_records_still_fit),
		TEST(room__device_without_scatter_gather__progress_records_still_fit),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
