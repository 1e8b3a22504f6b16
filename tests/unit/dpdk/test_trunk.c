/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Two ports as one, over two devices that live in the process: which link a frame takes, and the
 * thread of the second port. What is sent on a device comes back to it, so a frame of ours shows as
 * an echo at the port that it took.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "dataplane/transport/dpdk/arp.h"
#include "dataplane/transport/dpdk/dpdk.h"
#include "dataplane/transport/dpdk/dpdk_ops.h"
#include "dataplane/transport/dpdk/eal.h"
#include "dataplane/transport/dpdk/nic.h"
#include "dataplane/transport/dpdk/pump.h"
#include "dataplane/transport/dpdk/trunk.h"
#include "dataplane/transport/vital.h"
#include "tests/unit/dpdk/segment.h"

#include <sched.h>
#include <stdlib.h>
#include <string.h>

#define N_FRAMES 256u
/** The second port's thread has so long. */
#define PATIENCE CN_SEC(20)

static const struct cn_transport_ops *ops;
static struct cn_transport *t;
static struct cn_pool *pool;
static struct cn_netwire_self self[2];
static struct cn_netwire_self peer[2];
static struct cn_frame *frame;
static char remark[256];

static void wire(uint32_t link, const uint8_t *bytes, uint32_t len)
{
	struct rte_mbuf *m = rte_pktmbuf_alloc(t->mem->frames);

	assert_non_null(m);
	memcpy(rte_pktmbuf_append(m, (uint16_t)len), bytes, len);
	assert_int_equal(rte_eth_tx_burst(t->port[link].id, 0, &m, 1), 1);
}

/** Receives what is there. @return frames; they are put back, and the last one's link noted */
static uint32_t receive(uint8_t *link)
{
	struct cn_frame *f[16];
	uint32_t n = ops->rx(t, f, 16);

	for (uint32_t i = 0; i < n; i++) {
		*link = f[i]->link;
		cn_pool_put(pool, f[i]);
	}
	return n;
}

static uint64_t echoes(uint32_t link)
{
	return t->port[link].stats.drop[CN_NETWIRE_DROP_echo];
}

/** Sends, and waits until as many packets came back as were taken. @return links that it took */
static uint32_t links_of(uint32_t to)
{
	uint64_t before[2] = {echoes(0), echoes(1)};
	uint64_t sent[2] = {t->port[0].stats.tx_packets, t->port[1].stats.tx_packets};
	cn_ns until = cn_nic_clock(&t->port[0]) + PATIENCE;
	uint32_t mask = 0;
	uint8_t link;

	assert_int_equal(ops->tx(t, &(struct cn_tx){.frame = frame, .to = to}, 1), 1);
	for (uint32_t i = 0; i < 2; i++) {
		uint64_t n = t->port[i].stats.tx_packets - sent[i];
		mask |= n != 0 ? 1u << i : 0;
		while (echoes(i) < before[i] + n && cn_nic_clock(&t->port[0]) < until) {
			assert_int_equal(receive(&link), 0);
			(void)sched_yield(); /* to the other thread */
		}
		assert_int_equal(echoes(i), before[i] + n);
	}
	return mask;
}

static void fill_conf(struct cn_dpdk_conf *dc, struct cn_peer *peers)
{
	static const char *const devices[] = {"net_ring0", "net_ring1"};

	*dc = (struct cn_dpdk_conf){
		.memory_mib = 64, .hugepages = CN_DPDK_HUGEPAGES_NO, .n_ports = 2};
	peers[0].node = 1;
	peers[1].node = 2;
	for (uint32_t i = 0; i < 2; i++) {
		self[i] = segment_self(CN_FAMILY_IPV4, 0);
		peer[i] = segment_peer(CN_FAMILY_IPV4, 0);
		self[i].local.bytes[2] = (uint8_t)(i + 100);
		peer[i].local.bytes[2] = (uint8_t)(i + 100);
		dc->port[i] = (struct cn_dpdk_port_conf){.device = devices[i],
			.local = self[i].local,
			.prefix_len = 24,
			.mtu = 1500,
			.poll_core = -1};
	}
	peers[0].addr = self[0].local;
	peers[0].link[1] = self[1].local;
	peers[1].addr = peer[0].local;
	peers[1].link[1] = peer[1].local;
}

/** The peer tells its station on both links. */
static int meet(void)
{
	cn_ns until = cn_nic_clock(&t->port[0]) + PATIENCE;
	uint8_t f[CN_ARP_FRAME_MAX];
	uint8_t link;

	for (uint32_t i = 0; i < 2; i++) {
		self[i].mac = t->port[i].host.conf.self.mac;
		wire(i, f, cn_arp_announce(&peer[i], f));
	}
	while (!t->port[0].peers[1].ready || !t->port[1].peers[1].ready) {
		(void)receive(&link); /* nothing for us */
		(void)sched_yield();
		if (cn_nic_clock(&t->port[0]) > until) {
			return -1;
		}
	}
	/* From here on only what the tests send is sent. */
	t->port[0].tick_tsc = UINT64_MAX;
	t->port[1].tick_tsc = UINT64_MAX;
	t->trunk.look_tsc = UINT64_MAX;
	return 0;
}

static int open_all(void **state)
{
	static struct cn_peer peers[2];
	struct cn_dpdk_conf dc;
	struct cn_pool_conf pc = {
		.n = N_FRAMES, .n_reserve = 20, .elem_size = CN_POOL_ELEM, .home = CN_PLANE_DATA};
	struct cn_transport_conf tc = {.size = sizeof tc,
		.me = 1,
		.only_listed = true,
		.ttl = 1,
		.netmtu = 20000,
		.peers = peers,
		.n_peers = 2,
		.dpdk = &dc};
	char err[256] = "";

	(void)state;
	ops = cn_dpdk_ops;
	fill_conf(&dc, peers);
	tc.local = self[0].local;
	if (ops->memory(&tc, &pc, err, sizeof err) != 0) {
		print_message("%s\n", err);
		return -1;
	}
	pool = cn_pool_init(aligned_alloc(CN_CACHE_LINE, cn_pool_size(&pc)), &pc);
	tc.pool = pool;
	if (ops->open(&tc, &t, err, sizeof err) != 0) {
		print_message("%s\n", err);
		return -1;
	}
	(void)snprintf(remark, sizeof remark, "%s", err);
	frame = cn_pool_alloc(pool, 100, CN_POOL_NORMAL);
	memset(frame->data, 7, 100);
	return meet();
}

static int close_all(void **state)
{
	(void)state;
	cn_pool_put(pool, frame);
	ops->close(t);
	assert_int_equal(cn_pool_fini(pool), 0);
	free(pool);
	cn_eal_stop();
	return 0;
}

static void caps__two_ports__two_links(void **state)
{
	struct cn_transport_caps caps;

	(void)state;
	ops->caps(t, &caps);
	assert_int_equal(caps.links, 2);
	assert_int_equal(ops->check(t, false), CN_LINK_UP);
	assert_null(t->port[0].pump);
	assert_non_null(t->port[1].pump);
	assert_true(cn_pump_fd(t->port[1].pump) >= 0);
}

/** What other nodes cannot put together again is never sent, and who asked for it is told. */
static void open__netmtu_of_more_than_8_fragments__cut_and_said(void **state)
{
	uint32_t longest = 8 * 1480 - 8;
	struct cn_transport_caps caps;

	(void)state;
	ops->caps(t, &caps);
	assert_int_equal(caps.mcast_max, longest - CN_FRAME_ENCAPSULATION);
	assert_non_null(strstr(remark, "totem.netmtu is 20000, and 11832 is used"));
	t->conf.netmtu = longest;
	ops->caps(t, &caps);
	assert_int_equal(caps.mcast_max, longest - CN_FRAME_ENCAPSULATION);
	t->conf.netmtu = 0;
	ops->caps(t, &caps);
	assert_int_equal(caps.mcast_max, 1472 - CN_FRAME_ENCAPSULATION);
	t->dpdk.port[1].local.family = CN_FAMILY_IPV6;
	ops->caps(t, &caps);
	assert_int_equal(caps.mcast_max, 1452 - CN_FRAME_ENCAPSULATION);
	t->conf.netmtu = 20000;
	ops->caps(t, &caps);
	assert_int_equal(caps.mcast_max, 8 * 1448 - 8 - CN_FRAME_ENCAPSULATION);
	t->dpdk.port[1].local.family = CN_FAMILY_IPV4;
}

static void tx__by_what_is_known_of_the_members__link_0_one_or_all(void **state)
{
	(void)state;
	frame->flags = 0;
	assert_int_equal(links_of(CN_TO_ALL), 1);
	assert_int_equal(frame->flags & CN_FRAME_WIRED, CN_FRAME_WIRED);
	assert_int_equal(links_of(CN_TO_ALL), 1); /* again, and still link 0 alone */
	assert_int_equal(cn_trunk_wait_max(t), CN_NEVER);
	ops->links(t, CN_LINKS_CHOSEN);
	assert_true(cn_trunk_wait_max(t) < CN_LINKSET_SWITCH);
	assert_int_equal(links_of(CN_TO_ALL), 3);
	frame->flags = 0;
	assert_int_equal(links_of(CN_TO_ALL), 1);
	ops->links(t, CN_LINKS_EVERY);
	frame->flags = 0;
	assert_int_equal(links_of(CN_TO_ALL), 3);
	ops->links(t, CN_LINKS_FIRST);
}

/** On a lossy network Totem's copy comes about when the link would be given up. */
static void tx__token_repeated__its_link_gets_no_more_time(void **state)
{
	(void)state;
	ops->links(t, CN_LINKS_CHOSEN);
	frame->flags = 0;
	assert_int_equal(links_of(2), 1);
	cn_ns since = t->trunk.links.quiet_at;
	assert_int_equal(links_of(2), 3);
	assert_true(t->trunk.links.waits);
	assert_int_equal(t->trunk.links.quiet_at, since);
	ops->links(t, CN_LINKS_FIRST);
}

static void tx__token_repeated__every_link(void **state)
{
	cn_ns until = cn_nic_clock(&t->port[0]) + PATIENCE;
	(void)state;
	ops->links(t, CN_LINKS_CHOSEN);
	frame->flags = 0;
	assert_int_equal(links_of(2), 1);
	frame->flags = 0;
	assert_int_equal(links_of(2), 3); /* the same bytes */
	frame->flags = 0;
	frame->data[20]++;
	assert_int_equal(links_of(2), 1);
	/* Nothing is heard after it: who has it is asked, and it is repeated on the other link. */
	uint64_t asked = t->port[0].host.stats.arp_asked;
	uint64_t copied = t->port[1].stats.tx_copied;
	while (t->trunk.links.link[0].repeats == 0 && cn_nic_clock(&t->port[0]) < until) {
		t->trunk.look_tsc = 0;
		cn_trunk_look(t);
	}
	cn_trunk_flush(t);
	assert_true(t->port[0].host.stats.arp_asked > asked);
	assert_int_equal(t->port[1].stats.tx_copied, copied + 1);
	assert_int_equal(t->trunk.links.link[0].repeats, 1);
	t->trunk.look_tsc = UINT64_MAX;
	ops->links(t, CN_LINKS_FIRST);
}

static void rx__by_the_second_port__its_link_and_all_links_from_then_on(void **state)
{
	cn_ns until = cn_nic_clock(&t->port[0]) + PATIENCE;
	uint8_t buf[SEGMENT_FRAME];
	uint32_t len = segment_datagram(&self[1], false, 200, buf);
	uint8_t link = 9;

	(void)state;
	memcpy(buf + 26, peer[1].local.bytes, 4);
	memset(buf + 40, 0, 2); /* no UDP checksum */
	segment_resum(buf, 14);
	assert_int_equal(t->trunk.links.phase, CN_LINKSET_FIRST);
	t->trunk.links.first_until = 0;
	wire(1, buf, len);
	while (receive(&link) == 0 && cn_nic_clock(&t->port[0]) < until) {
		(void)sched_yield(); /* to the other thread */
	}
	assert_int_equal(link, 1);
	assert_int_equal(t->trunk.links.phase, CN_LINKSET_EVERY);
	assert_true(t->port[1].polled.polls != 0);
	ops->links(t, CN_LINKS_FIRST);
}

static void tx__packets_of_the_detector__no_token_and_heartbeats_on_every_link(void **state)
{
	(void)state;
	frame->flags = 0;
	frame->data[CN_PACKET_TYPE_AT] = CN_WIRE_HOLD_CANCEL;
	frame->data[CN_PACKET_KIND_AT] = CN_PACKET_HEARTBEAT;
	assert_int_equal(links_of(2), 3);
	ops->links(t, CN_LINKS_CHOSEN);
	assert_int_equal(links_of(2), 3);
	frame->data[CN_PACKET_KIND_AT] = CN_PACKET_PROBE;
	assert_int_equal(links_of(2), t->trunk.links.mask); /* it measures what the ring uses */
	assert_int_equal(t->trunk.last.total, 0);
	assert_false(t->trunk.links.waits);
	/* Nor does one that arrives show that the token has. */
	cn_linkset_token(&t->trunk.links, 1, 1);
	cn_trunk_heard(t, &frame, 1);
	assert_int_equal(t->trunk.links.quiet_at, 1);
	memset(frame->data, 7, 100);
	cn_trunk_heard(t, &frame, 1);
	assert_true(t->trunk.links.quiet_at > 1);
	ops->links(t, CN_LINKS_FIRST);
}

/** What a port has not taken is offered again soon; what it has brought is taken at once. */
static void wait_arm__something_waits__a_short_sleep_or_none(void **state)
{
	cn_ns until = cn_nic_clock(&t->port[0]) + PATIENCE;
	struct rte_mbuf *m = rte_pktmbuf_alloc(t->mem->frames);
	uint8_t f[CN_ARP_FRAME_MAX];
	uint8_t link;

	(void)state;
	(void)receive(&link); /* empties all */
	t->port[1].txq[t->port[1].n_txq++] = m;
	assert_true(ops->wait_arm(t));
	assert_int_equal(ops->wait_max(t), CN_DPDK_RETRY);
	t->port[1].n_txq--;
	rte_pktmbuf_free(m);
	assert_int_equal(ops->wait_max(t), CN_NEVER);
	wire(1, f, cn_arp_announce(&peer[1], f));
	while (ops->wait_arm(t) && cn_nic_clock(&t->port[0]) < until) {
		(void)sched_yield(); /* to the other thread */
	}
	assert_false(ops->wait_arm(t));
	(void)receive(&link); /* disarms */
	assert_false(t->port[1].pump_armed);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(caps__two_ports__two_links),
		cmocka_unit_test(open__netmtu_of_more_than_8_fragments__cut_and_said),
		cmocka_unit_test(tx__by_what_is_known_of_the_members__link_0_one_or_all),
		cmocka_unit_test(tx__token_repeated__its_link_gets_no_more_time),
		cmocka_unit_test(
			tx__packets_of_the_detector__no_token_and_heartbeats_on_every_link),
		cmocka_unit_test(tx__token_repeated__every_link),
		cmocka_unit_test(rx__by_the_second_port__its_link_and_all_links_from_then_on),
		cmocka_unit_test(wait_arm__something_waits__a_short_sleep_or_none),
	};

	return cmocka_run_group_tests(tests, open_all, close_all);
}
