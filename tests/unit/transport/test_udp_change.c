/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What changes below an open UDP transport: what its path takes, and the interface that has its
 * link-local address. Both are played: the kernel's lists and answers are the test's.
 */
#include "tests/unit/transport/net.h"

#include "dataplane/transport/udp/udp.h"

#include <errno.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after the four that it wants before it */
#include <cmocka.h>

/* Time. */

/** What has passed besides. */
static cn_ns later;

int __real_clock_gettime(clockid_t id, struct timespec *ts);
int __wrap_clock_gettime(clockid_t id, struct timespec *ts);

int __wrap_clock_gettime(clockid_t id, struct timespec *ts)
{
	int rc = __real_clock_gettime(id, ts);

	ts->tv_sec += (time_t)(later / CN_SEC(1));
	return rc;
}

/* Interfaces, all with the address fe80::1. */

#define FACES 2u

/** Their indices; 0: not there. */
static unsigned faces[FACES];
static struct ifaddrs entries[FACES];
static struct sockaddr_in6 addresses[FACES];
static struct sockaddr_in6 mask;
static char names[FACES][IFNAMSIZ] = {"played0", "played1"};
static bool played;

/** Interface that was bound last. */
static unsigned bound;
/** Interface of the address that was sent to last. */
static unsigned sent;

int __real_getifaddrs(struct ifaddrs **ret);
int __wrap_getifaddrs(struct ifaddrs **ret);
void __real_freeifaddrs(struct ifaddrs *list);
void __wrap_freeifaddrs(struct ifaddrs *list);
unsigned __real_if_nametoindex(const char *name);
unsigned __wrap_if_nametoindex(const char *name);
int __real_bind(int fd, const struct sockaddr *sa, socklen_t len);
int __wrap_bind(int fd, const struct sockaddr *sa, socklen_t len);

int __wrap_getifaddrs(struct ifaddrs **ret)
{
	if (!played) {
		return __real_getifaddrs(ret);
	}
	*ret = NULL;
	for (uint32_t i = FACES; i-- > 0;) {
		if (faces[i] == 0) {
			continue;
		}
		addresses[i] = (struct sockaddr_in6){.sin6_family = AF_INET6,
			.sin6_scope_id = faces[i],
			.sin6_addr.s6_addr = {0xfe, 0x80, [15] = 1}};
		entries[i] = (struct ifaddrs){.ifa_next = *ret,
			.ifa_name = names[i],
			.ifa_flags = IFF_UP,
			.ifa_addr = (struct sockaddr *)&addresses[i],
			.ifa_netmask = (struct sockaddr *)&mask};
		*ret = &entries[i];
	}
	return 0;
}

void __wrap_freeifaddrs(struct ifaddrs *list)
{
	if (!played) {
		__real_freeifaddrs(list);
	}
}

unsigned __wrap_if_nametoindex(const char *name)
{
	for (uint32_t i = 0; i < FACES; i++) {
		if (strcmp(name, names[i]) == 0) {
			return faces[i];
		}
	}
	return __real_if_nametoindex(name);
}

/** Answers as Linux does for an address of the link alone. */
int __wrap_bind(int fd, const struct sockaddr *sa, socklen_t len)
{
	if (!played) {
		return __real_bind(fd, sa, len);
	}
	bound = ((const struct sockaddr_in6 *)(const void *)sa)->sin6_scope_id;
	if (bound != 0 && (bound == faces[0] || bound == faces[1])) {
		return 0;
	}
	errno = bound == 0 ? EINVAL : ENODEV;
	return -1;
}

/* Sending. */

/** errno of the next call; 0: none. */
static int fail_with;

int __real_cn_socket_send(int fd, struct mmsghdr *m, unsigned int n);
int __wrap_cn_socket_send(int fd, struct mmsghdr *m, unsigned int n);

int __wrap_cn_socket_send(int fd, struct mmsghdr *m, unsigned int n)
{
	if (fail_with != 0) {
		errno = fail_with;
		fail_with = 0;
		return -1;
	}
	if (!played) {
		return __real_cn_socket_send(fd, m, n);
	}
	sent = ((const struct sockaddr_in6 *)m[0].msg_hdr.msg_name)->sin6_scope_id;
	return (int)n;
}

/** Datagrams to the port that nobody answers, and the interface of the last. */
static unsigned greeted;
static unsigned greeted_on;

ssize_t __real_sendto(
	int fd, const void *buf, size_t len, int flags, const struct sockaddr *to, socklen_t tolen);
ssize_t __wrap_sendto(
	int fd, const void *buf, size_t len, int flags, const struct sockaddr *to, socklen_t tolen);

ssize_t __wrap_sendto(
	int fd, const void *buf, size_t len, int flags, const struct sockaddr *to, socklen_t tolen)
{
	const struct sockaddr_in6 *sin6 = (const void *)to;

	if (!played) {
		return __real_sendto(fd, buf, len, flags, to, tolen);
	}
	assert_int_equal(ntohs(sin6->sin6_port), 9);
	greeted++;
	greeted_on = sin6->sin6_scope_id;
	return 0;
}

/* The path. */

/** Two long frames to all and a short one to node 2: one send, if segments are allowed. */
static void send_three(struct net *net)
{
	struct cn_tx tx[3];

	for (uint32_t i = 0; i < 3; i++) {
		tx[i] = (struct cn_tx){.frame = net_frame(net, 0, i < 2 ? 1400 : 70, (uint8_t)i),
			.to = i < 2 ? CN_TO_ALL : 2};
	}
	net_send(net, 0, tx, 3);
	for (uint32_t i = 0; i < 3; i++) {
		net_put(net, 0, tx[i].frame);
	}
	net_receive(net, 1, 3);
	assert_int_equal(net->node[1].n_got, 3);
	for (uint32_t i = 0; i < 3; i++) {
		assert_true(net_is(net->node[1].got[i], i < 2 ? 1400 : 70, (uint8_t)i));
	}
	net_forget(net, 1);
}

static bool offloads(const struct net *net)
{
	return net->node[0].t->offload.state == CN_OFFLOAD_ON;
}

static void udp_tx__segments_refused__sent_singly_for_a_while(void **state)
{
	static const int errors[] = {EINVAL, EMSGSIZE, EIO, EPERM};
	struct net net;

	(void)state;
	for (uint32_t i = 0; i < CN_ARRAY_LEN(errors); i++) {
		net_open(&net, &(struct net_want){.n = 2});
		if (!offloads(&net)) {
			net_close(&net);
			print_message("NOT RUN: this kernel has no UDP offload\n");
			skip();
		}
		fail_with = errors[i];
		net_send_one(&net, 0, 2, 70, 1); /* one datagram says nothing about segments */
		assert_true(offloads(&net));
		fail_with = errors[i];
		send_three(&net);
		assert_false(offloads(&net));
		later += CN_OFFLOAD_PAUSE_MIN;
		send_three(&net);
		assert_true(offloads(&net));
		net_close(&net);
	}
}

static void udp_tx__datagrams_refused_singly_too__offload_stays(void **state)
{
	struct net net;
	struct cn_tx tx[2];

	(void)state;
	net_open(&net, &(struct net_want){.n = 2});
	net.peers[1].addr.port = 0; /* EINVAL, as with a blackhole route */
	assert_int_equal(net.ops->peers_set(net.node[0].t, net.peers, 2), 0);
	for (uint32_t i = 0; i < 2; i++) {
		tx[i] = (struct cn_tx){.frame = net_frame(&net, 0, 1400, 0), .to = CN_TO_ALL};
	}
	net_send(&net, 0, tx, 2);
	net_put(&net, 0, tx[0].frame);
	net_put(&net, 0, tx[1].frame);
	assert_int_not_equal(net_stats(&net, 0).tx_errors, 0);
	assert_int_not_equal(net.node[0].t->offload.state, CN_OFFLOAD_PAUSED);
	net_close(&net);
}

/* The interface. */

/** Opens a node at fe80::1 with a peer at fe80::2, their zone being `scope`. */
static void open_link_local(struct net *net, uint32_t scope)
{
	char err[256] = "";

	net_open(net, &(struct net_want){.n = 1});
	net->ops->close(net->node[0].t);
	net->node[0].t = NULL;
	for (uint32_t i = 0; i < 2; i++) {
		net->peers[i] = (struct cn_peer){.node = i + 1,
			.addr = {.family = CN_FAMILY_IPV6,
				.port = 5405,
				.scope = scope,
				.bytes = {0xfe, 0x80, [15] = (uint8_t)(i + 1)}}};
	}
	net->conf[0].local = net->peers[0].addr;
	net->conf[0].n_peers = 2;
	played = true;
	assert_int_equal(net->ops->open(&net->conf[0], &net->node[0].t, err, sizeof err), 0);
}

static void assert_on(struct net *net, unsigned index)
{
	assert_int_equal(net->ops->check(net->node[0].t, false), CN_LINK_UP);
	assert_int_equal(bound, index);
	assert_int_equal(net->node[0].t->interface.index, index); /* of its MTU, and of groups */
	net_send_one(net, 0, 2, 70, 1);
	assert_int_equal(sent, index);
}

static void close_link_local(struct net *net)
{
	net_close(net);
	played = false;
}

static void skip_without_ipv6(void)
{
	int fd = socket(AF_INET6, SOCK_DGRAM, 0);

	if (fd < 0) {
		print_message("NOT RUN: this host has no IPv6\n");
		skip();
	}
	assert_int_equal(close(fd), 0);
}

static void udp_open__link_local_without_a_zone__on_the_interface_that_has_it(void **state)
{
	struct net net;

	(void)state;
	skip_without_ipv6();
	faces[0] = 0;
	faces[1] = 5;
	open_link_local(&net, 0);
	assert_on(&net, 5);
	assert_int_equal(net.ops->peers_set(net.node[0].t, net.peers, 2), 0);
	assert_on(&net, 5);
	close_link_local(&net);
}

static void udp_check__link_local_interface_made_anew__followed(void **state)
{
	struct net net;

	(void)state;
	skip_without_ipv6();
	faces[0] = 4;
	faces[1] = 0;
	open_link_local(&net, 4);
	assert_on(&net, 4);
	faces[0] = 0;
	assert_int_equal(net.ops->check(net.node[0].t, false), CN_LINK_DOWN);
	faces[0] = 9;
	greeted = 0;
	assert_on(&net, 9);
	/* Else the others would go on sending to the station that the interface had. */
	assert_int_equal(greeted, 2);
	assert_int_equal(greeted_on, 9);
	assert_int_equal(net.ops->peers_set(net.node[0].t, net.peers, 2), 0);
	assert_on(&net, 9);
	close_link_local(&net);
}

static void udp_open__two_interfaces_with_the_address__the_one_of_the_zone(void **state)
{
	struct net net;

	(void)state;
	skip_without_ipv6();
	for (uint32_t i = 0; i < FACES; i++) {
		faces[0] = 4;
		faces[1] = 5;
		open_link_local(&net, faces[i]);
		assert_on(&net, faces[i]);
		close_link_local(&net);
	}
}

static void udp_check__zone_made_anew_beside_another_with_the_address__followed(void **state)
{
	struct net net;

	(void)state;
	skip_without_ipv6();
	faces[0] = 4;
	faces[1] = 5;
	open_link_local(&net, 5);
	faces[1] = 0;
	assert_int_equal(net.ops->check(net.node[0].t, false), CN_LINK_DOWN);
	faces[1] = 9;
	assert_on(&net, 9);
	close_link_local(&net);
}

/* The members. */

/** Frames of a visit, a merge detect between them, and the token: what node 3 got of them. */
static uint32_t outsider_got(struct net *net, uint32_t token_to)
{
	static const uint32_t len[] = {1400, 1400, 70, 1400, 500, 60};
	struct cn_tx tx[CN_ARRAY_LEN(len)];
	uint32_t n = CN_ARRAY_LEN(len);
	uint32_t got;

	for (uint32_t i = 0; i < n; i++) {
		tx[i] = (struct cn_tx){.frame = net_frame(net, 0, len[i], (uint8_t)i),
			.to = i < n - 1 ? CN_TO_ALL : token_to,
			.ring = i != 2};
	}
	net_send(net, 0, tx, n);
	for (uint32_t i = 0; i < n; i++) {
		net_put(net, 0, tx[i].frame);
	}
	net_receive(net, 1, n - (token_to != 2));
	for (uint32_t i = 0; i < net->node[1].n_got; i++) {
		assert_true(net_is(net->node[1].got[i], len[i], (uint8_t)i));
	}
	assert_int_equal(net->node[1].n_got, n - (token_to != 2));
	net_poll(net, 2);
	got = net->node[2].n_got;
	assert_true(got == 0 || got >= n - 1 || net_is(net->node[2].got[0], 70, 2));
	net_forget(net, 1);
	net_forget(net, 2);
	return got;
}

static void udp_members__one_is_not__gets_only_what_is_for_all(void **state)
{
	(void)state;
	for (int no_offload = 0; no_offload < 2; no_offload++) {
		struct net net;
		net_open(&net, &(struct net_want){.n = 3, .no_offload = no_offload});
		assert_int_equal(outsider_got(&net, 2), 5); /* no ring yet */
		net.ops->members(net.node[0].t, (uint32_t[]){1, 2, 9}, 3);
		assert_int_equal(outsider_got(&net, 2), 1);
		assert_true(outsider_got(&net, 3) >= 2); /* what is sent to it alone, too */
		net.ops->members(net.node[0].t, (uint32_t[]){1, 2, 3}, 3);
		assert_int_equal(outsider_got(&net, 2), 5);
		net_close(&net);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(udp_tx__segments_refused__sent_singly_for_a_while),
		cmocka_unit_test(udp_open__link_local_without_a_zone__on_the_interface_that_has_it),
		cmocka_unit_test(udp_check__link_local_interface_made_anew__followed),
		cmocka_unit_test(udp_open__two_interfaces_with_the_address__the_one_of_the_zone),
		cmocka_unit_test(
			udp_check__zone_made_anew_beside_another_with_the_address__followed),
		cmocka_unit_test(udp_tx__datagrams_refused_singly_too__offload_stays),
		cmocka_unit_test(udp_members__one_is_not__gets_only_what_is_for_all),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
