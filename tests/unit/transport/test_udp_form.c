/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What of the UDP transport needs a network of its own: the multicast form, and an interface that
 * comes up late. The process moves into a namespace with nothing but a loopback interface that is
 * down; where that is not allowed the cases are skipped.
 */
#include "tests/unit/transport/net.h"

#include "dataplane/transport/udp/udp.h"

#include <errno.h>
#include <linux/ipv6.h>
#include <net/if.h>
#include <netinet/in.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after the four that it wants before it */
#include <cmocka.h>

static bool in_namespace;

/**
 * Ubuntu grants an ordinary user a namespace, but no capability to raise its loopback. A child
 * tries that, because there is no way back to the host's loopback.
 */
static bool has_namespaces(void)
{
	struct ifreq req = {.ifr_name = "lo", .ifr_flags = IFF_UP};
	const pid_t child = fork();
	int status;

	if (child == 0) {
		_exit(unshare(CLONE_NEWUSER | CLONE_NEWNET) != 0 ||
			ioctl(socket(AF_INET, SOCK_DGRAM, 0), SIOCSIFFLAGS, &req) != 0);
	}
	return child > 0 && waitpid(child, &status, 0) == child && status == 0;
}

static int enter_namespace(void **state)
{
	(void)state;
	in_namespace = has_namespaces() && unshare(CLONE_NEWUSER | CLONE_NEWNET) == 0;
	if (!in_namespace) {
		print_message("NOT RUN: this host allows no namespaces with capabilities\n");
	}
	return 0;
}

/** Takes the loopback interface up or down. */
static void set_loopback(bool up)
{
	struct ifreq req = {.ifr_name = "lo"};
	int fd = socket(AF_INET, SOCK_DGRAM, 0);

	assert_true(fd >= 0);
	assert_int_equal(ioctl(fd, SIOCGIFFLAGS, &req), 0);
	if (up) {
		req.ifr_flags = (short)(req.ifr_flags | IFF_UP | IFF_MULTICAST);
	} else {
		req.ifr_flags = (short)(req.ifr_flags & ~IFF_UP);
	}
	assert_int_equal(ioctl(fd, SIOCSIFFLAGS, &req), 0);
	assert_int_equal(close(fd), 0);
}

/** Buffers that the kernel says it has granted, twice: to receive and to send; 0: as they are. */
static int granted[2];

int __real_getsockopt(int fd, int level, int name, void *val, socklen_t *len);
int __wrap_getsockopt(int fd, int level, int name, void *val, socklen_t *len);

int __wrap_getsockopt(int fd, int level, int name, void *val, socklen_t *len)
{
	int rc = __real_getsockopt(fd, level, name, val, len);

	if (granted[0] != 0 && level == SOL_SOCKET && (name == SO_RCVBUF || name == SO_SNDBUF)) {
		memcpy(val, &granted[name == SO_SNDBUF], sizeof granted[0]);
	}
	return rc;
}

/** Send buffer that was asked for last [bytes]. */
static int asked;

int __real_setsockopt(int fd, int level, int name, const void *val, socklen_t len);
int __wrap_setsockopt(int fd, int level, int name, const void *val, socklen_t len);

int __wrap_setsockopt(int fd, int level, int name, const void *val, socklen_t len)
{
	if (level == SOL_SOCKET && name == SO_SNDBUFFORCE) {
		memcpy(&asked, val, sizeof asked);
	}
	return __real_setsockopt(fd, level, name, val, len);
}

/** For each that is switched off the kernel keeps packets at the expense of the socket. */
static void udp_peers_set__more_nodes__more_room_to_send(void **state)
{
	struct net net;
	int before;

	(void)state;
	if (in_namespace) {
		set_loopback(true);
	}
	net_open(&net, &(struct net_want){.n = 3});
	before = asked;
	assert_int_equal(net.ops->peers_set(net.node[0].t, net.peers, 1), 0);
	assert_int_equal(before - asked, 2 * 212992);
	net_close(&net);
}

static void udp_peers_set__new_list__used_and_bad_one_keeps_the_old(void **state)
{
	struct net net;
	static struct cn_peer many[CN_NODES_MAX + 1];

	(void)state;
	net_open(&net, &(struct net_want){.n = 3});
	assert_int_equal(net.ops->peers_set(net.node[0].t, many, CN_ARRAY_LEN(many)), -E2BIG);
	assert_int_equal(net.ops->peers_set(net.node[0].t, many, 1), -EINVAL);
	net_send_one(&net, 0, 3, 60, 1);
	net_receive(&net, 2, 1);
	assert_int_equal(net.node[2].n_got, 1);
	assert_int_equal(net.ops->peers_set(net.node[0].t, net.peers, 2), 0);
	net_send_one(&net, 0, 3, 60, 1);
	net_send_one(&net, 0, CN_TO_ALL, 60, 2);
	assert_int_equal(net_stats(&net, 0).tx_no_peer, 1);
	net_receive(&net, 1, 1);
	net_poll(&net, 2);
	assert_int_equal(net.node[1].n_got, 1);
	assert_int_equal(net.node[2].n_got, 1);
	net_close(&net);
}

static void udp_open__small_buffer_granted__says_which_limit(void **state)
{
	enum { FEW = 425984, ENOUGH = 4358144 };
	static const struct {
		int granted[2];
		const char *says;
	} cases[] = {
		{{FEW, ENOUGH}, "net.core.rmem_max to 2179072"},
		{{ENOUGH, FEW}, "net.core.wmem_max to 2179072"},
		{{FEW, FEW}, "net.core.rmem_max to 2179072, and net.core.wmem_max too"},
		{{ENOUGH, ENOUGH}, ""},
	};
	struct net net;

	(void)state;
	net_open(&net, &(struct net_want){.n = 1});
	for (uint32_t i = 0; i < CN_ARRAY_LEN(cases); i++) {
		char err[256] = "";
		const char *at;

		net.ops->close(net.node[0].t);
		memcpy(granted, cases[i].granted, sizeof granted);
		assert_int_equal(net.ops->open(&net.conf[0], &net.node[0].t, err, sizeof err), 0);
		at = strstr(err, "net.core");
		assert_string_equal(at != NULL ? at : err, cases[i].says);
	}
	memset(granted, 0, sizeof granted);
	net_close(&net);
}

static void udp_check__interface_comes_up_and_goes__followed(void **state)
{
	struct net net;

	(void)state;
	if (!in_namespace) {
		skip();
	}
	set_loopback(false);
	net_open(&net, &(struct net_want){.n = 2});
	for (uint32_t i = 0; i < 2; i++) {
		assert_int_equal(net.ops->check(net.node[i].t, false), CN_LINK_DOWN);
	}
	set_loopback(true);
	for (uint32_t i = 0; i < 2; i++) {
		assert_int_equal(net.ops->check(net.node[i].t, false), CN_LINK_UP);
		assert_int_equal(net_stats(&net, i).reopened, 1);
	}
	net_send_one(&net, 0, CN_TO_ALL, 100, 1);
	net_receive(&net, 1, 1);
	assert_int_equal(net.node[1].n_got, 1);
	set_loopback(false);
	assert_int_equal(net.ops->check(net.node[0].t, false), CN_LINK_DOWN);
	net_send_one(&net, 0, CN_TO_ALL, 100, 1);
	net_close(&net);
}

/* A second daemon of one node would take its tokens away. */
static void udp_open__multicast_address_taken__refused(void **state)
{
	struct cn_transport *second = NULL;
	struct net net;
	char err[256];

	(void)state;
	if (!in_namespace) {
		skip();
	}
	set_loopback(true);
	net_open(&net, &(struct net_want){.n = 2, .multicast = true});
	assert_int_equal(net.ops->open(&net.conf[0], &second, err, sizeof err), -EADDRINUSE);
	assert_null(second);
	net_close(&net);
}

static void udp_tx__multicast__every_other_node_once(void **state)
{
	struct net net;
	struct cn_transport_caps caps;
	struct cn_transport_stats stats;

	(void)state;
	if (!in_namespace) {
		skip();
	}
	set_loopback(true);
	net_open(&net, &(struct net_want){.n = 3, .multicast = true});
	net.ops->caps(net.node[0].t, &caps);
	assert_true(caps.multicast);
	for (uint32_t turn = 0; turn < 2; turn++) {
		net_send_one(&net, 0, CN_TO_ALL, 1427, 1);
		for (uint32_t i = 1; i < 3; i++) {
			net_receive(&net, i, 1);
			net_poll(&net, i);
			assert_int_equal(net.node[i].n_got, 1);
			assert_true(net_is(net.node[i].got[0], 1427, 1));
			net_forget(&net, i);
		}
		net_poll(&net, 0);
		assert_int_equal(net.node[0].n_got, 0); /* the kernel's echo is not ours to take */
		net.ops->stats(net.node[0].t, &stats);
		assert_int_equal(stats.rx_own, turn + 1);
		assert_int_equal(net.ops->check(net.node[0].t, true), CN_LINK_UP);
	}
	net_close(&net);
}

static void udp_rx__token_and_multicasts_wait__multicasts_first(void **state)
{
	struct net net;
	struct cn_tx tx[41];

	(void)state;
	if (!in_namespace) {
		skip();
	}
	set_loopback(true);
	net_open(&net, &(struct net_want){.n = 2, .multicast = true, .no_offload = true});
	for (uint32_t i = 0; i < 41; i++) {
		tx[i] = (struct cn_tx){.frame = net_frame(&net, 0, i < 40 ? 900 : 70, (uint8_t)i),
			.to = i < 40 ? CN_TO_ALL : 2};
	}
	net_send(&net, 0, tx, 41);
	net_receive(&net, 1, 41);
	assert_int_equal(net.node[1].n_got, 41);
	for (uint32_t i = 0; i < 41; i++) {
		assert_true(net_is(net.node[1].got[i], i < 40 ? 900 : 70, (uint8_t)i));
		net_put(&net, 0, tx[i].frame);
	}
	net_close(&net);
}

static void udp_rx__group_never_empty__unicast_is_read(void **state)
{
	enum { BURST = 8, BURSTS_MAX = 200, FLOOD_LEN = 900, HEARTBEAT_LEN = 70 };
	struct net net;
	struct cn_tx flood;
	struct cn_tx heartbeat;
	bool has_come = false;

	(void)state;
	if (!in_namespace) {
		skip();
	}
	set_loopback(true);
	net_open(&net, &(struct net_want){.n = 2, .multicast = true, .no_offload = true});
	flood = (struct cn_tx){.frame = net_frame(&net, 0, FLOOD_LEN, 0), .to = CN_TO_ALL};
	heartbeat = (struct cn_tx){.frame = net_frame(&net, 0, HEARTBEAT_LEN, 1), .to = 2};
	net_send(&net, 0, &heartbeat, 1);
	for (uint32_t burst = 0; burst < BURSTS_MAX && !has_come; burst++) {
		struct net_node *node = &net.node[1];

		for (uint32_t i = 0; i < BURST; i++) {
			net_send(&net, 0, &flood, 1);
		}
		node->n_got = net.ops->rx(node->t, node->got, BURST);
		has_come = node->n_got != 0 && net_is(node->got[0], HEARTBEAT_LEN, 1);
		net_forget(&net, 1);
	}
	assert_true(has_come);
	net_put(&net, 0, flood.frame);
	net_put(&net, 0, heartbeat.frame);
	net_close(&net);
}

static void udp_open__group_of_the_link__on_our_interface(void **state)
{
	struct net net;

	(void)state;
	if (!in_namespace) {
		skip();
	}
	set_loopback(true);
	net_open(&net, &(struct net_want){.n = 1, .ipv6 = true, .multicast = true});
	if (net.ops->check(net.node[0].t, false) != CN_LINK_UP) {
		net_close(&net);
		skip(); /* no IPv6 here */
	}
	net_close(&net);
}

/** Gives the loopback interface the address fe80::n. @return false: no IPv6 here */
static bool add_link_local(uint8_t n)
{
	struct in6_ifreq req = {.ifr6_addr.s6_addr = {0xfe, 0x80, [15] = n},
		.ifr6_prefixlen = 64,
		.ifr6_ifindex = (int)if_nametoindex("lo")};
	int fd = socket(AF_INET6, SOCK_DGRAM, 0);
	bool done = fd >= 0 && ioctl(fd, SIOCSIFADDR, &req) == 0;

	if (fd >= 0) {
		assert_int_equal(close(fd), 0);
	}
	return done;
}

/** The kernel takes a moment until a new address can be bound. */
static void wait_up(struct net *net)
{
	for (uint32_t i = 0; i < net->n; i++) {
		uint32_t turn = 0;
		while (net->ops->check(net->node[i].t, false) != CN_LINK_UP) {
			assert_true(turn++ < 200);
			assert_int_equal(usleep(10000), 0);
		}
	}
}

static void udp_tx__link_local_without_a_zone__arrives(void **state)
{
	struct net net;

	(void)state;
	if (!in_namespace) {
		skip();
	}
	set_loopback(true);
	if (!add_link_local(1) || !add_link_local(2)) {
		skip();
	}
	net_open(&net,
		&(struct net_want){.n = 2, .ipv6 = true, .link_local = true, .only_listed = true});
	wait_up(&net);
	net_send_one(&net, 0, CN_TO_ALL, 900, 1);
	net_send_one(&net, 1, 1, 70, 2);
	net_receive(&net, 1, 1);
	net_receive(&net, 0, 1);
	assert_int_equal(net.node[1].n_got, 1);
	assert_int_equal(net.node[0].n_got, 1);
	assert_true(net_is(net.node[1].got[0], 900, 1));
	assert_true(net_is(net.node[0].got[0], 70, 2));
	net_close(&net);
}

static void udp_discard__multicast__tokens_stay(void **state)
{
	struct net net;

	(void)state;
	if (!in_namespace) {
		skip();
	}
	set_loopback(true);
	net_open(&net, &(struct net_want){.n = 2, .multicast = true});
	net_send_one(&net, 0, CN_TO_ALL, 900, 1);
	net_send_one(&net, 0, 2, 70, 2);
	net_send_one(&net, 0, CN_TO_ALL, 900, 3);
	assert_int_equal(net.ops->discard(net.node[1].t), 2);
	net_receive(&net, 1, 1);
	net_poll(&net, 1);
	assert_int_equal(net.node[1].n_got, 1);
	assert_true(net_is(net.node[1].got[0], 70, 2));
	net_close(&net);
}

static void udp_tx__multicast_long_frames__whole(void **state)
{
	struct net net;

	(void)state;
	if (!in_namespace) {
		skip();
	}
	set_loopback(true);
	net_open(&net, &(struct net_want){.n = 2, .multicast = true});
	net_send_one(&net, 0, CN_TO_ALL, CN_FRAME_MAX, 1);
	net_receive(&net, 1, 1);
	assert_int_equal(net.node[1].n_got, 1);
	assert_true(net_is(net.node[1].got[0], CN_FRAME_MAX, 1));
	net_close(&net);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(udp_peers_set__more_nodes__more_room_to_send),
		cmocka_unit_test(udp_peers_set__new_list__used_and_bad_one_keeps_the_old),
		cmocka_unit_test(udp_open__small_buffer_granted__says_which_limit),
		cmocka_unit_test(udp_check__interface_comes_up_and_goes__followed),
		cmocka_unit_test(udp_open__multicast_address_taken__refused),
		cmocka_unit_test(udp_tx__multicast__every_other_node_once),
		cmocka_unit_test(udp_rx__token_and_multicasts_wait__multicasts_first),
		cmocka_unit_test(udp_rx__group_never_empty__unicast_is_read),
		cmocka_unit_test(udp_open__group_of_the_link__on_our_interface),
		cmocka_unit_test(udp_tx__link_local_without_a_zone__arrives),
		cmocka_unit_test(udp_discard__multicast__tokens_stay),
		cmocka_unit_test(udp_tx__multicast_long_frames__whole),
	};

	return cmocka_run_group_tests(tests, enter_namespace, NULL);
}
