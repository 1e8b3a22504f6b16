/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The transport "knet" on the loopback interface: two nodes in one process.
 */
#include "dataplane/transport/knet/kernel_ops.h"
#include "rings/base/clock.h"
#include "tests/unit/knet/frames.h"

#include <arpa/inet.h>
#include <errno.h>
#include <ifaddrs.h>
#include <poll.h>
#include <unistd.h>

static const struct cn_transport_ops *const ops = &cn_knet_kernel_ops;
static struct cn_pool *pool;
static struct cn_transport *node[2];
static struct cn_links_conf links[2];
static struct cn_peer peers[2];
static struct cn_frame *got[128];
static uint32_t n_got;
static uint32_t n_lookups;

// NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names
int __real_getifaddrs(struct ifaddrs **ret);
int __wrap_getifaddrs(struct ifaddrs **ret);

int __wrap_getifaddrs(struct ifaddrs **ret)
{
	n_lookups++;
	return __real_getifaddrs(ret);
}
// NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp)

/** Binds a socket to the address, and fills in its port. @return its descriptor */
static int occupy(struct cn_addr *a)
{
	struct sockaddr_in in = {.sin_family = AF_INET};
	socklen_t len = sizeof in;
	int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);

	memcpy(&in.sin_addr, a->bytes, sizeof in.sin_addr);
	assert_int_equal(bind(fd, (struct sockaddr *)&in, len), 0);
	assert_int_equal(getsockname(fd, (struct sockaddr *)&in, &len), 0);
	a->port = ntohs(in.sin_port);
	return fd;
}

static void add_link(uint32_t link)
{
	for (uint32_t i = 0; i < 2; i++) {
		peers[i].link[link] = address_of(i + 1, 200 + link);
		assert_int_equal(close(occupy(&peers[i].link[link])), 0);
		links[i].link[link] = link_at(peers[i].link[link]);
	}
}

static int open_node(uint32_t i, char *errbuf, uint32_t errlen)
{
	struct cn_transport_conf conf = {.size = sizeof conf,
		.me = i + 1,
		.offload = true,
		.peers = peers,
		.n_peers = 2,
		.pool = pool,
		.links = &links[i]};

	return ops->open(&conf, &node[i], errbuf, errlen);
}

/** Lets both nodes work, and keeps what node 2 receives. Fails the test after the deadline. */
static void turn(cn_ns deadline)
{
	assert_true(cn_clock_now() < deadline);
	assert_int_equal(ops->rx(node[0], got + n_got, 1), 0);
	n_got += ops->rx(node[1], got + n_got, 8);
	(void)poll(NULL, 0, 1);
}

/** Waits until both nodes have so many links, each with its MTU. */
static void wait_links(uint32_t n)
{
	cn_ns deadline = cn_clock_now() + CN_SEC(30);

	for (uint32_t ready = 0; ready != 2 * n; turn(deadline)) {
		ready = 0;
		for (uint32_t i = 0; i < 2; i++) {
			const struct cn_links_report *r;

			(void)ops->links_changed(node[i]);
			r = ops->links_report(node[i]);
			for (uint32_t k = 0; k < r->n; k++) {
				ready += r->row[k].up && r->row[k].ip_mtu != 0;
			}
		}
	}
}

/** Sends frames of these lengths from node 1 in one call, and checks what node 2 receives. */
static void transfer(const uint32_t *lens, uint32_t n)
{
	static uint8_t bytes[2][65536];
	cn_ns deadline = cn_clock_now() + CN_SEC(30);
	struct cn_tx tx[64];

	for (uint32_t i = 0; i < n; i++) {
		tx[i] = (struct cn_tx){.frame = frame_of(pool, CN_WIRE_MCAST, lens[i])};
	}
	assert_int_equal(ops->tx(node[0], tx, n), n);
	for (n_got = 0; n_got < n;) {
		turn(deadline);
	}
	for (uint32_t i = 0; i < n; i++) {
		assert_int_equal(cn_frame_len(got[i]), lens[i]);
		cn_frame_copy(tx[i].frame, 0, bytes[0], lens[i]);
		cn_frame_copy(got[i], 0, bytes[1], lens[i]);
		assert_memory_equal(bytes[0], bytes[1], lens[i]);
		cn_pool_put(pool, tx[i].frame);
		cn_pool_put(pool, got[i]);
	}
}

static int setup(void **state)
{
	char remark[256];

	(void)state;
	pool = pool_open();
	n_got = 0;
	for (uint32_t i = 0; i < 2; i++) {
		peers[i] = (struct cn_peer){.node = i + 1};
		links[i] = (struct cn_links_conf){.mtu = 1500};
	}
	add_link(3);
	assert_int_equal(open_node(0, remark, sizeof remark), 0);
	assert_int_equal(open_node(1, remark, sizeof remark), 0);
	wait_links(1);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	ops->close(node[0]);
	ops->close(node[1]);
	pool_close(pool);
	return 0;
}

static void kernel_tx__frames_of_all_lengths__arrive_whole_and_in_order(void **state)
{
	static const uint32_t lens[] = {1458, 1458, 57, 1458, 1459, 16, 65536, 700, 700, 2917};

	(void)state;
	transfer(lens, CN_ARRAY_LEN(lens));
}

static void kernel_links_set__port_taken_or_address_missing__the_other_links_go_on(void **state)
{
	struct cn_links_conf wanted = links[0];
	int fds[CN_LINKS_MAX];
	int taken;

	(void)state;
	wanted.link[0] = link_at(address_of(1, 200));
	assert_int_equal(close(occupy(&wanted.link[0].local)), 0);
	wanted.link[1] = link_at(address_of(1, 201));
	taken = occupy(&wanted.link[1].local);
	assert_int_equal(ops->links_set(node[0], &wanted), -EADDRINUSE);
	assert_int_equal(close(taken), 0);
	assert_int_equal(ops->wait_fds(node[0], fds, CN_LINKS_MAX), 1);

	/* Of the network for documentation (RFC 5737), which no host has. */
	memcpy(wanted.link[1].local.bytes, (uint8_t[]){203, 0, 113, 77}, 4);
	assert_int_equal(ops->links_set(node[0], &wanted), 0);
	assert_int_equal(ops->wait_fds(node[0], fds, CN_LINKS_MAX), 2);
	assert_int_equal(ops->check(node[0], false), CN_LINK_UP);
	assert_true(ops->wait_max(node[0]) <= CN_SEC(1));
	transfer((uint32_t[]){100}, 1);
}

static void kernel_rx__sends_fail_and_an_address_is_missing__no_lookups(void **state)
{
	struct cn_transport_stats stats;
	cn_ns end;

	(void)state;
	add_link(0);
	peers[1].link[0].port = 0; /* the kernel refuses to send there */
	links[0].link[1] = link_at(address_of(1, 201));
	memcpy(links[0].link[1].local.bytes, (uint8_t[]){203, 0, 113, 77}, 4);
	assert_int_equal(ops->peers_set(node[0], peers, 2), 0);
	assert_int_equal(ops->links_set(node[0], &links[0]), 0);
	n_lookups = 0;
	end = cn_clock_now() + CN_SEC(1); /* by then a lookup would be due */
	while (cn_clock_now() <= end) {
		turn(CN_NEVER);
	}
	transfer((uint32_t[]){100}, 1);
	ops->stats(node[0], &stats);
	assert_int_not_equal(stats.tx_errors, 0);
	assert_int_equal(n_lookups, 0);
}

static void kernel_links_set__a_link_is_added_and_the_first_removed__data_moves(void **state)
{
	(void)state;
	add_link(7);
	for (uint32_t i = 0; i < 2; i++) {
		assert_int_equal(ops->peers_set(node[i], peers, 2), 0);
		assert_int_equal(ops->links_set(node[i], &links[i]), 0);
	}
	wait_links(2);
	for (uint32_t i = 0; i < 2; i++) {
		links[i].link[3] = (struct cn_link_conf){0};
		assert_int_equal(ops->links_set(node[i], &links[i]), 0);
	}
	transfer((uint32_t[]){100, 5000}, 2);
}

static void kernel_open__port_taken__names_the_link(void **state)
{
	char why[256];

	(void)state;
	assert_int_equal(open_node(0, why, sizeof why), -EADDRINUSE);
	assert_non_null(strstr(why, " of link 3: "));
}

int main(void)
{
#define CASE(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
	const struct CMUnitTest tests[] = {
		CASE(kernel_tx__frames_of_all_lengths__arrive_whole_and_in_order),
		CASE(kernel_links_set__port_taken_or_address_missing__the_other_links_go_on),
		CASE(kernel_rx__sends_fail_and_an_address_is_missing__no_lookups),
		CASE(kernel_links_set__a_link_is_added_and_the_first_removed__data_moves),
		CASE(kernel_open__port_taken__names_the_link),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
