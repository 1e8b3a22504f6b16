/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The DPDK transport on each family of cards.h. Arguments: a pattern of the cases to run, which are
 * named FAMILY: CASE.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "dataplane/transport/dpdk/dpdk.h"
#include "dataplane/transport/dpdk/dpdk_ops.h"
#include "dataplane/transport/dpdk/eal.h"
#include "rings/ring/pool.h"
#include "tests/unit/dpdk/card_fixture.h"

#include <errno.h>
#include <linux/if_vlan.h>
#include <linux/sockios.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>

#define NETDEV FAKE_PCI0 "/net/" FAKE_NETDEV
#define VLAN   12u

static void assert_contains(const char *text, const char *part)
{
	if (strstr(text, part) == NULL) {
		fail_msg("\"%s\" is not in \"%s\"", part, text);
	}
}

/** The queue holds as many packets as the transport announces. */
static void assert_capacity(struct fixture *x, uint32_t packets)
{
	assert_int_equal(x->caps.rx_capacity, packets);
	for (uint32_t i = 0; i < packets; i++) {
		fixture_inject(x, FIXTURE_DATA, 100);
	}
	assert_int_equal(x->device->n_missed, 0);
	fixture_expect(x, packets, NULL);
}

/* Starting. */

static void open__defaults__sends_and_receives(void **state)
{
	struct fixture *x = *state;

	fixture_open(x);
	fixture_send(x, FIXTURE_DATA, 1400);
	fixture_inject(x, FIXTURE_DATA, 1400);
	fixture_expect(x, 1, NULL);
	if (x->card->no_interrupt) {
		assert_contains(x->text, "without a receive interrupt");
		assert_contains(x->text, "uio has no receive interrupt");
	} else {
		assert_string_equal(x->text, "");
	}
}

static void open__start_fails__error_has_the_drivers_words(void **state)
{
	struct fixture *x = *state;

	x->device->start_error = "the firmware is too old";
	assert_int_equal(fixture_try_open(x), -EIO);
	assert_contains(x->text, "it does not start: Input/output error");
	assert_contains(x->text, "the firmware is too old");
}

static void open__jumbo_frames__longest_packet_passes(void **state)
{
	/* MTU and netmtu. The buffer is 24, 88 and 28 bytes longer than the MTU. */
	static const uint32_t pairs[][2] = {{9000, 8900}, {9000, 8972}, {2020, 1984}};
	struct fixture *x = *state;

	x->dpdk.memory_mib = 32; /* short queues are made faster */
	for (size_t i = 0; i < CN_ARRAY_LEN(pairs); i++) {
		x->dpdk.port[0].mtu = pairs[i][0];
		x->conf.netmtu = pairs[i][1];
		fixture_open(x);
		fixture_send(x, FIXTURE_DATA, x->conf.netmtu);
		fixture_inject(x, FIXTURE_DATA, pairs[i][0] - CN_NETWIRE_IPV4 - CN_NETWIRE_UDP);
		fixture_expect(x, 1, NULL);
		fixture_close(x);
	}
}

/** As gve does. */
static void open__driver_counts_no_crc__a_longer_mtu_is_refused(void **state)
{
	struct fixture *x = *state;

	x->dpdk.memory_mib = 32;
	x->device->mtu_without_crc = 8896;
	x->dpdk.port[0].mtu = 8897;
	assert_int_equal(fixture_try_open(x), -EINVAL);
	assert_contains(x->text, "maximum MTU is 8896");
}

static void open__driver_counts_no_crc__its_whole_mtu_is_taken(void **state)
{
	struct fixture *x = *state;

	x->dpdk.memory_mib = 32;
	x->device->mtu_without_crc = 8896;
	x->dpdk.port[0].mtu = 8896;
	fixture_open(x);
}

static void open__default_argument__added_unless_the_user_has_set_it(void **state)
{
	struct fixture *x = *state;

	x->dpdk.port[0].device = FAKE_PCI0 ",txqs_min_inline_x=1";
	fixture_open(x);
	assert_string_equal(x->device->devargs, x->card->bifurcated ? FAKE_PCI0
							",txqs_min_inline_x=1,txqs_min_inline=0"
								    : x->dpdk.port[0].device);
	fixture_close(x);
	x->dpdk.port[0].device = FAKE_PCI0 ",a=b,txqs_min_inline=8";
	fixture_open(x);
	assert_string_equal(x->device->devargs, x->dpdk.port[0].device);
}

/* Receive queues. */

static void capacity__enough_memory__as_deep_as_the_card(void **state)
{
	struct fixture *x = *state;

	fixture_open(x);
	assert_capacity(x, CN_MIN(x->card->max_rx_desc, 4096u));
}

static void capacity__jumbo_mtu__announced_packets_fit(void **state)
{
	struct fixture *x = *state;

	x->dpdk.port[0].mtu = 9000;
	fixture_open(x);
	assert_capacity(x, x->card->scatter_ring ? 512 : CN_MIN(x->card->max_rx_desc, 4096u));
}

static void capacity__little_memory__shorter_queue(void **state)
{
	struct fixture *x = *state;

	x->dpdk.memory_mib = 32;
	x->dpdk.port[0].mtu = 9000;
	fixture_open(x);
	assert_capacity(x, x->card->fixed_scatter ? 64 : x->card->scatter_ring ? 128 : 512);
}

static void capacity__driver_gives_less_than_it_offers__follows(void **state)
{
	struct fixture *x = *state;

	x->device->refuse_desc = 1024;
	fixture_open(x);
	assert_capacity(x, 1024);
	fixture_close(x);
	x->device->refuse_desc = 0;
	x->device->clamp_desc = 1024;
	fixture_open(x);
	assert_capacity(x, 1024);
}

static void packet__received_or_sent__begins_on_a_cache_line(void **state)
{
	struct fixture *x = *state;
	struct cn_frame *f;
	uintptr_t received, sent;

	fixture_open(x);
	f = cn_pool_alloc(x->pool, 100, CN_POOL_NORMAL);
	assert_non_null(f);
	received = (uintptr_t)cn_dpdk_mbuf(f)->buf_addr + RTE_PKTMBUF_HEADROOM;
	sent = (uintptr_t)f->buf - CN_NETWIRE_ETH - CN_NETWIRE_IPV4 - CN_NETWIRE_UDP;
	cn_pool_put(x->pool, f);
	assert_int_equal(received % CN_CACHE_LINE, 0);
	assert_int_equal(sent % CN_CACHE_LINE, 0);
}

static void rx__lone_tokens_while_awake__each_arrives(void **state)
{
	struct fixture *x = *state;

	fixture_open(x);
	for (uint32_t i = 0; i < 8; i++) {
		fixture_inject(x, FIXTURE_TOKEN, 64);
		fixture_expect(x, 1, NULL);
	}
}

/** A packet wakes a thread that sleeps on the port. */
static void assert_wakes(struct fixture *x)
{
	struct pollfd fd = {.events = POLLIN};

	assert_int_equal(fixture_poll(x, NULL), 0);
	assert_true(cn_dpdk_ops->wait_arm(x->t));
	if (x->card->no_interrupt) {
		assert_int_equal(cn_dpdk_ops->wait_fds(x->t, &fd.fd, 1), -ENOTSUP);
		return;
	}
	assert_int_equal(cn_dpdk_ops->wait_fds(x->t, &fd.fd, 1), 1);
	assert_int_equal(poll(&fd, 1, 0), 0);
	fixture_inject(x, FIXTURE_TOKEN, 64);
	assert_int_equal(poll(&fd, 1, 0), 1);
	fixture_expect(x, 1, NULL);
}

static void rx__asleep__woken(void **state)
{
	struct fixture *x = *state;

	fixture_open(x);
	assert_wakes(x);
	assert_wakes(x);
}

/* The token's queue. */

/** A token behind 100 messages takes its own queue if the card can, and is delivered last. */
static void assert_steered(struct fixture *x, bool steered, uint8_t token_dscp)
{
	uint8_t types[101 + 64];

	x->dpdk.port[0].queues = 2;
	fixture_open(x);
	for (uint32_t i = 0; i < 100; i++) {
		fixture_inject(x, FIXTURE_DATA, 200);
	}
	x->peer.dscp = token_dscp;
	fixture_inject(x, FIXTURE_TOKEN, 64);
	assert_int_equal(x->device->n_queues, steered ? 2 : 1);
	if (steered) {
		assert_int_equal(x->device->rx[1].n_in, 1);
	} else {
		assert_contains(x->text, "no queue of its own (unsupported item)");
	}
	fixture_expect(x, 101, types);
	assert_int_equal(types[100], FIXTURE_TOKEN);
}

static void token_queue__unicast__by_type(void **state)
{
	struct fixture *x = *state;

	assert_steered(x, x->card->raw != CARD_RAW_NONE, 0);
}

static void token_queue__multicast__behind_earlier_data(void **state)
{
	struct fixture *x = *state;

	x->conf.form = CN_FORM_MULTICAST;
	assert_steered(x, !x->card->no_flow, 0);
}

static void token_queue__control_dscp__by_type_or_dscp(void **state)
{
	struct fixture *x = *state;

	x->family = x->card->bifurcated ? CN_FAMILY_IPV6 : CN_FAMILY_IPV4;
	x->dpdk.port[0].vlan = x->card->bifurcated ? VLAN : 0;
	x->dpdk.has_control_dscp = true;
	x->dpdk.control_dscp = 48;
	assert_steered(x, x->card->raw != CARD_RAW_NONE || x->card->matches_dscp, 48);
}

/* Sending. */

static void tx__ipv4__prepared(void **state)
{
	struct fixture *x = *state;

	fixture_open(x);
	fixture_send(x, FIXTURE_TOKEN, 64);
	fixture_send(x, FIXTURE_DATA, 1001);
	assert_int_equal(x->device->n_slow, 0);
}

static void tx__ipv6__checksums_right_from_the_first_packet(void **state)
{
	struct fixture *x = *state;

	x->family = CN_FAMILY_IPV6;
	fixture_open(x);
	fixture_send(x, FIXTURE_DATA, 1001);
	fixture_send(x, FIXTURE_TOKEN, 64);
}

static void assert_class(
	struct fixture *x, enum fixture_type type, uint32_t dscp, uint32_t priority)
{
	const uint8_t *tag = x->sent.bytes + CN_NETWIRE_ETH;
	const uint8_t *ip = tag + CN_NETWIRE_TAG;

	fixture_send(x, type, 300);
	assert_int_equal(tag[0] << 8 | tag[1], priority << 13 | VLAN);
	assert_int_equal(
		x->family == CN_FAMILY_IPV4 ? ip[1] : (ip[0] << 4 | ip[1] >> 4) & 0xff, dscp << 2);
}

static void tx__control_class__tokens_and_membership_only(void **state)
{
	struct fixture *x = *state;

	x->conf.dscp = 10;
	x->dpdk.port[0].vlan = VLAN;
	x->dpdk.port[0].control_priority = 6;
	x->dpdk.control_dscp = 48;
	for (x->family = CN_FAMILY_IPV4; x->family <= CN_FAMILY_IPV6; x->family++) {
		for (uint32_t has_dscp = 0; has_dscp < 2; has_dscp++) {
			x->dpdk.has_control_dscp = has_dscp != 0;
			x->dpdk.port[0].local.family = CN_FAMILY_NONE;
			fixture_open(x);
			assert_class(x, FIXTURE_TOKEN, has_dscp != 0 ? 48 : 10, 6);
			assert_class(x, FIXTURE_JOIN, has_dscp != 0 ? 48 : 10, 6);
			assert_class(x, FIXTURE_DATA, 10, 0);
			fixture_close(x);
		}
	}
}

/* Resets. */

/** Polls, sends and tries to sleep until the log has `last`. `log` [cap] collects all of it. */
static void run_until_logged(struct fixture *x, const char *last, char *log, uint32_t cap)
{
	log[0] = '\0';
	for (time_t end = fixture_deadline(); strstr(log, last) == NULL; fixture_wait(end)) {
		struct cn_frame *f = cn_pool_alloc(x->pool, 1000, CN_POOL_NORMAL);
		uint32_t at = (uint32_t)strlen(log);
		assert_non_null(f);
		memset(f->data, FIXTURE_DATA, f->len);
		(void)cn_dpdk_ops->tx(x->t, &(struct cn_tx){.frame = f, .to = 2}, 1); /* or lost */
		cn_pool_put(x->pool, f);
		(void)cn_dpdk_ops->wait_arm(x->t);
		(void)fixture_poll(x, NULL);
		(void)cn_dpdk_ops->next_log(x->t, log + at, cap - at);
	}
}

static void assert_recovers(struct fixture *x, char *log, uint32_t cap)
{
	fake_break(x->device);
	run_until_logged(x, "recovered after its reset", log, cap);
	/* The port announces itself, with the MAC address that it has now. */
	x->sent.len = 0;
	for (time_t end = fixture_deadline(); x->sent.len == 0 || x->sent.len > 100 ||
					      cn_dpdk_ops->check(x->t, false) != CN_LINK_UP;
		fixture_wait(end)) {
		(void)fixture_poll(x, NULL);
	}
	fixture_send(x, FIXTURE_DATA, 1400);
	assert_memory_equal(x->sent.bytes + 6, &x->device->mac, 6);
	fixture_inject(x, FIXTURE_DATA, 4000);
	fixture_expect(x, 1, NULL);
	assert_wakes(x);
}

static void reset__twice__works_again(void **state)
{
	struct fixture *x = *state;
	char log[2048];

	x->dpdk.port[0].mtu = 9000;
	fixture_open(x);
	assert_recovers(x, log, sizeof log);
	assert_contains(log, "the card has stopped answering");
	assert_contains(log, "device " FAKE_PCI0 ": its driver requests a reset");
	x->device->reset_failures = 1;
	assert_recovers(x, log, sizeof log);
	assert_contains(log, "the physical function is not ready");
	assert_contains(log, "the reset failed");
}

static void reset__never_succeeds__link_down_and_closes(void **state)
{
	struct fixture *x = *state;
	char log[2048];

	x->device->reset_failures = UINT32_MAX;
	fixture_open(x);
	fake_break(x->device);
	run_until_logged(x, "the reset failed", log, sizeof log);
	for (time_t end = fixture_deadline(); cn_dpdk_ops->check(x->t, false) == CN_LINK_UP;
		fixture_wait(end)) {
		(void)fixture_poll(x, NULL);
	}
}

/* Sharing a port with the kernel. The loopback interface stands for one with an address. */

static void shared__vlan__kernel_keeps_its_traffic(void **state)
{
	struct fixture *x = *state;

	fake_sysfs_write(NETDEV "/upper_lo/mtu", "65536\n");
	x->conf.form = CN_FORM_MULTICAST;
	x->dpdk.port[0].vlan = VLAN;
	fixture_open(x);
	fixture_inject(x, FIXTURE_TOKEN, 64);
	fixture_inject(x, FIXTURE_DATA, 200);
	fixture_expect(x, 2, NULL);
	assert_int_equal(x->device->n_to_kernel, 0);
	x->peer.vlan = 0;
	fixture_inject(x, FIXTURE_TOKEN, 64);
	x->peer.vlan = VLAN + 1;
	fixture_inject(x, FIXTURE_DATA, 200);
	assert_int_equal(x->device->n_to_kernel, 2);
}

static void shared__kernel_needs_the_traffic__refused(void **state)
{
	struct fixture *x = *state;

	fake_sysfs_write(NETDEV "/upper_bond9/upper_lo/mtu", "65536\n");
	assert_int_equal(fixture_try_open(x), -EBUSY);
	assert_contains(x->text, "127.0.0.1 on lo");
	assert_contains(x->text, "dpdk.port.vlan");
	fixture_close(x);
	/* In our subnet the kernel is in our VLAN. */
	x->dpdk.port[0].vlan = VLAN;
	x->dpdk.port[0].prefix_len = 23;
	memcpy(x->dpdk.port[0].local.bytes, (const uint8_t[]){127, 0, 1, 9}, 4);
	assert_int_equal(fixture_try_open(x), -EBUSY);
	fixture_close(x);
	x->dpdk.port[0].vlan = 0;
	fake_sysfs_write(NETDEV "/upper_br9/bridge/stp_state", "0\n");
	assert_int_equal(fixture_try_open(x), -EBUSY);
	assert_contains(x->text, "the bridge br9");
	assert_int_equal(x->device->n_queues, 0); /* never configured */
}

/** EAL has far less memory than the configuration says, and than the deepest queues take. */
static void depth__less_memory_than_estimated__opens_with_shallower_queues(void **state)
{
	struct fixture *x = *state;

	x->dpdk.memory_mib = 65536;
	x->conf.netmtu = 8972;
	x->dpdk.port[0].mtu = 9000;
	x->dpdk.port[0].queues = 2;
	assert_int_equal(fixture_try_open(x), 0);
}

int __wrap_ioctl(int fd, unsigned long request, struct vlan_ioctl_args *args);

/** A kernel in which the interface vlan9, and no other, is in VLAN. */
int __wrap_ioctl(int fd, unsigned long request, struct vlan_ioctl_args *args)
{
	(void)fd;
	if (request != SIOCGIFVLAN || args->cmd != GET_VLAN_VID_CMD ||
		strcmp(args->device1, "vlan9") != 0) {
		errno = EINVAL;
		return -1;
	}
	args->u.VID = VLAN;
	return 0;
}

static void shared__kernel_in_our_vlan_with_another_subnet__refused(void **state)
{
	struct fixture *x = *state;

	fake_sysfs_write(NETDEV "/upper_vlan9/upper_lo/mtu", "65536\n");
	x->dpdk.port[0].vlan = VLAN;
	assert_int_equal(fixture_try_open(x), -EBUSY);
	assert_contains(x->text, "127.0.0.1 on lo");
	fixture_close(x);
	x->dpdk.port[0].vlan = VLAN + 1;
	assert_int_equal(fixture_try_open(x), 0);
}

static void shared__kernel_mtu__never_lowered_and_restored(void **state)
{
	struct fixture *x = *state;

	x->dpdk.port[0].mtu = 9000;
	fixture_open(x);
	assert_int_equal(x->device->mtu, 9000);
	fixture_close(x);
	assert_int_equal(x->device->mtu, 1500);
	fake_sysfs_write(NETDEV "/mtu", "9000\n");
	x->device->mtu = 9000;
	x->dpdk.port[0].mtu = 1500;
	fixture_open(x);
	assert_int_equal(x->device->mtu, 9000);
	assert_int_equal(x->caps.link_mtu, 1500);
	assert_capacity(x, 4096);
	fixture_close(x);
	assert_int_equal(x->device->mtu, 9000);
}

static void shared__bound_to_vfio__names_the_kernel_driver(void **state)
{
	struct fixture *x = *state;

	fake_sysfs_bind(FAKE_PCI0, "vfio-pci");
	assert_int_equal(fixture_try_open(x), -EBUSY);
	assert_contains(x->text, "dpdk-devbind.py -b mlx5_core " FAKE_PCI0);
}

static void open__unbound__names_a_driver_that_works_without_an_iommu(void **state)
{
	struct fixture *x = *state;

	fake_sysfs_bind(FAKE_PCI0, "pci-stub");
	assert_int_equal(fixture_try_open(x), -EBUSY);
	assert_contains(x->text, x->card->bifurcated                 ? "mlx5_core"
				 : strcmp(x->card->name, "ena") == 0 ? "igb_uio without"
								     : "uio_pci_generic without");
}

/* Which cases run on which cards. */

enum scope { ALL, RESETTING, BIFURCATED };

#define CASE(scope, function)              \
	{                                  \
#function, function, scope \
	}

static const struct {
	const char *name;
	CMUnitTestFunction function;
	enum scope scope;
} cases[] = {
	CASE(ALL, open__defaults__sends_and_receives),
	CASE(ALL, open__start_fails__error_has_the_drivers_words),
	CASE(ALL, open__jumbo_frames__longest_packet_passes),
	CASE(ALL, open__driver_counts_no_crc__a_longer_mtu_is_refused),
	CASE(ALL, open__driver_counts_no_crc__its_whole_mtu_is_taken),
	CASE(ALL, open__default_argument__added_unless_the_user_has_set_it),
	CASE(ALL, open__unbound__names_a_driver_that_works_without_an_iommu),
	CASE(ALL, capacity__enough_memory__as_deep_as_the_card),
	CASE(ALL, capacity__jumbo_mtu__announced_packets_fit),
	CASE(ALL, capacity__little_memory__shorter_queue),
	CASE(ALL, capacity__driver_gives_less_than_it_offers__follows),
	CASE(ALL, packet__received_or_sent__begins_on_a_cache_line),
	CASE(ALL, rx__lone_tokens_while_awake__each_arrives),
	CASE(ALL, rx__asleep__woken),
	CASE(ALL, token_queue__unicast__by_type),
	CASE(ALL, token_queue__multicast__behind_earlier_data),
	CASE(ALL, token_queue__control_dscp__by_type_or_dscp),
	CASE(ALL, tx__ipv4__prepared),
	CASE(ALL, tx__ipv6__checksums_right_from_the_first_packet),
	CASE(ALL, tx__control_class__tokens_and_membership_only),
	CASE(RESETTING, reset__twice__works_again),
	CASE(RESETTING, reset__never_succeeds__link_down_and_closes),
	CASE(ALL, depth__less_memory_than_estimated__opens_with_shallower_queues),
	CASE(BIFURCATED, shared__vlan__kernel_keeps_its_traffic),
	CASE(BIFURCATED, shared__kernel_needs_the_traffic__refused),
	CASE(BIFURCATED, shared__kernel_in_our_vlan_with_another_subnet__refused),
	CASE(BIFURCATED, shared__kernel_mtu__never_lowered_and_restored),
	CASE(BIFURCATED, shared__bound_to_vfio__names_the_kernel_driver),
};

static bool is_in_scope(const struct card *card, enum scope scope)
{
	return scope == ALL ||
	       (scope == RESETTING ? card->reset != CARD_RESET_NEVER : card->bifurcated);
}

/** EAL starts once, with the memory that the largest case needs. */
static int start_eal(void **state)
{
	static const struct cn_dpdk_conf conf = {
		.memory_mib = 384, .hugepages = CN_DPDK_HUGEPAGES_NO};
	char error[512];

	(void)state;
	return cn_eal_start(&conf, error, sizeof error);
}

int main(int argc, char **argv)
{
	static struct CMUnitTest tests[CARDS_N * CN_ARRAY_LEN(cases)];
	static char names[CN_ARRAY_LEN(tests)][96];
	static struct card rows[CARDS_N];
	size_t n = 0;
	int failed;

	memcpy(rows, cards, sizeof rows); /* cmocka's state is not const */
	for (struct card *card = rows; card < rows + CARDS_N; card++) {
		for (size_t i = 0; i < CN_ARRAY_LEN(cases); i++) {
			if (is_in_scope(card, cases[i].scope)) {
				(void)snprintf(names[n], sizeof names[n], "%s: %s", card->name,
					cases[i].name);
				tests[n] = (struct CMUnitTest){names[n], cases[i].function,
					fixture_setup, fixture_teardown, card};
				n++;
			}
		}
	}
	cmocka_set_test_filter(argc > 1 ? argv[1] : NULL);
	failed = _cmocka_run_group_tests("cards", tests, n, start_eal, NULL);
	cn_eal_stop();
	return failed != 0;
}
