/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The transport over a device that returns what it is given: how frames get in and out.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "dataplane/transport/dpdk/arp.h"
#include "dataplane/transport/dpdk/dpdk.h"
#include "dataplane/transport/dpdk/ethdev.h"
#include "dataplane/transport/dpdk/nic.h"
#include "dataplane/transport/vital.h"
#include "rings/base/stats_page.h"
#include "tests/unit/dpdk/oneport.h"
#include "tests/unit/dpdk/segment.h"
#include "tests/unit/support/pcap.h"

#include <sched.h>
#include <stdlib.h>
#include <string.h>

/** The thread that asks the device has so long. */
#define PATIENCE CN_SEC(20)

static struct oneport port0;
/* Of it. */
static const struct cn_transport_ops *ops;
static struct cn_transport *t;
static struct cn_pool *pool;
static struct cn_netwire_self self;
static struct cn_netwire_self peer;

static void wire(const uint8_t *frame, uint32_t len)
{
	oneport_wire(&port0, frame, len);
}

/** Takes what we sent off the wire. @return packets */
static uint32_t unwire(struct rte_mbuf **ret, uint32_t max)
{
	return rte_eth_rx_burst(t->port[0].id, 0, ret, (uint16_t)max);
}

static void clear_wire(void)
{
	oneport_clear(&port0);
}

static uint32_t n_used(void)
{
	struct cn_pool_stats s;

	cn_pool_stats(pool, &s);
	return s.n_used;
}

static int open_all(void **state)
{
	int rc = oneport_open(&port0);

	(void)state;
	ops = port0.ops;
	t = port0.t;
	pool = port0.pool;
	self = port0.self;
	peer = port0.peer;
	return rc;
}

static int close_all(void **state)
{
	(void)state;
	oneport_close(&port0);
	return 0;
}

/** Receives until nothing comes. @return frames; each is put back but the last, if wanted */
static uint32_t receive(struct cn_frame **last)
{
	struct cn_frame *f[64];
	uint32_t n = ops->rx(t, f, 64);

	for (uint32_t i = 0; i < n; i++) {
		if (last != NULL && i == n - 1) {
			*last = f[i];
		} else {
			cn_pool_put(pool, f[i]);
		}
	}
	return n;
}

static void rx__announcement__station_is_known(void **state)
{
	(void)state;
	assert_int_equal(receive(NULL), 0);
	assert_true(t->port[0].host.neigh.e[0].known);
	cn_nic_tick(&t->port[0]);
	assert_true(t->port[0].peers[1].ready);
	assert_int_equal(ops->check(t, false), CN_LINK_UP);
	clear_wire();
}

static void rx__datagram__stays_where_the_device_wrote_it(void **state)
{
	uint8_t buf[SEGMENT_FRAME];
	struct cn_frame *f = NULL;
	uint32_t n = segment_datagram(&self, false, 1000, buf);

	(void)state;
	wire(buf, n);
	assert_int_equal(receive(&f), 1);
	assert_int_equal(f->total, 1000);
	assert_memory_equal(f->data, buf + n - 1000, 1000);
	assert_ptr_equal(cn_dpdk_frame(cn_dpdk_mbuf(f)), f);
	assert_int_equal(n_used(), 1);
	cn_pool_put(pool, f);
	assert_int_equal(n_used(), 0);
}

/** A station that took a node's address for a moment is asked for when its time comes, whatever the
 * node itself sends. */
static void rx__datagram_of_another_station__does_not_confirm_the_known_one(void **state)
{
	struct cn_neigh_entry *e = &t->port[0].host.neigh.e[t->port[0].peers[1].neigh];
	cn_ns ask_at = t->port[0].now; /* a moment ago, in what follows */
	uint8_t buf[SEGMENT_FRAME];
	uint32_t n = segment_datagram(&self, false, 100, buf);

	(void)state;
	assert_memory_equal(&e->mac, &peer.mac, sizeof e->mac);
	t->port[0].tick_tsc = UINT64_MAX; /* nobody is asked for */
	e->ask_at = ask_at;
	buf[11] ^= 1;
	wire(buf, n);
	assert_int_equal(receive(NULL), 1);
	assert_true(e->ask_at == ask_at);
	buf[11] ^= 1;
	wire(buf, n);
	assert_int_equal(receive(NULL), 1);
	assert_true(e->ask_at == t->port[0].now + CN_NEIGH_STALE);
	cn_nic_tick(&t->port[0]); /* and from then on as usual */
	clear_wire();
}

static void rx__damaged_or_foreign__counted_by_cause(void **state)
{
	struct cn_dpdk_stats *s = &t->port[0].stats;
	uint8_t buf[SEGMENT_FRAME];
	uint32_t n = segment_datagram(&self, false, 100, buf);
	uint64_t before = s->drop[CN_NETWIRE_DROP_udp_sum];

	(void)state;
	buf[n - 1] ^= 1;
	wire(buf, n);
	assert_int_equal(receive(NULL), 0);
	assert_int_equal(s->drop[CN_NETWIRE_DROP_udp_sum], before + 1);
	n = segment_datagram(&self, false, 100, buf);
	buf[14 + 15] = 99; /* another source, without a UDP checksum */
	memset(buf + 14 + 20 + 6, 0, 2);
	segment_resum(buf, 14);
	wire(buf, n);
	assert_int_equal(receive(NULL), 0);
	assert_int_equal(s->drop[CN_NETWIRE_DROP_source], 1);
	assert_int_equal(n_used(), 0);
}

/** Puts a part of a datagram's bytes on the wire as a fragment. */
static void wire_fragment(const uint8_t *datagram, uint32_t from, uint32_t n, bool more)
{
	uint32_t off = from / 8 | (more ? 0x2000u : 0);
	uint8_t buf[SEGMENT_FRAME];

	memcpy(buf, datagram, 34);
	memcpy(buf + 34, datagram + 34 + from, n);
	buf[16] = (uint8_t)((20 + n) >> 8);
	buf[17] = (uint8_t)(20 + n);
	buf[20] = (uint8_t)(off >> 8);
	buf[21] = (uint8_t)off;
	segment_resum(buf, 14);
	wire(buf, 34 + n);
}

/** Headers are read in place, so a packet with a divided one is dropped. */
static void rx__first_fragment_by_length__tiny_ones_dropped(void **state)
{
	struct cn_dpdk_stats *s = &t->port[0].stats;
	uint8_t buf[SEGMENT_FRAME];
	struct cn_frame *f = NULL;

	(void)state;
	(void)segment_datagram(&self, false, 1000, buf);
	for (uint32_t n = 8; n <= 8 + CN_FRAME_HEAD_MIN; n += 8) {
		uint64_t before = s->drop[CN_NETWIRE_DROP_udp_tiny];
		bool tiny = n < 8 + CN_FRAME_HEAD_MIN;
		buf[19] = (uint8_t)n; /* another packet */
		wire_fragment(buf, 0, n, true);
		wire_fragment(buf, n, 1008 - n, false);
		assert_int_equal(receive(&f), tiny ? 0 : 1);
		assert_int_equal(s->drop[CN_NETWIRE_DROP_udp_tiny], before + tiny);
	}
	assert_int_equal(f->total, 1000);
	assert_int_equal(f->len, CN_FRAME_HEAD_MIN);
	cn_pool_put(pool, f);
	assert_int_equal(n_used(), 0);
}

/** Packets that never get complete keep a place for a while; the ring's frames need one, too. */
static void rx__fragments_of_strangers__take_no_place(void **state)
{
	struct cn_dpdk_stats *s = &t->port[0].stats;
	uint64_t before = s->drop[CN_NETWIRE_DROP_source];
	uint8_t buf[SEGMENT_FRAME];
	struct cn_frame *f = NULL;

	(void)state;
	(void)segment_datagram(&self, false, 1000, buf);
	for (uint32_t i = 0; i < 2 * CN_DPDK_FRAG_PACKETS; i++) {
		buf[18] = (uint8_t)(i >> 8);
		buf[19] = (uint8_t)i;
		buf[14 + 15] = 99;
		wire_fragment(buf, 0, 800, true);
		assert_int_equal(receive(NULL), 0);
	}
	assert_int_equal(s->drop[CN_NETWIRE_DROP_source] - before, 2 * CN_DPDK_FRAG_PACKETS);
	buf[14 + 15] = 2;
	wire_fragment(buf, 0, 800, true);
	wire_fragment(buf, 800, 208, false);
	assert_int_equal(receive(&f), 1);
	assert_int_equal(f->total, 1000);
	cn_pool_put(pool, f);
}

/** The packet is a fragment that the peer sent to us. */
static bool is_our_fragment(const uint8_t *frame, uint32_t len)
{
	return len > 34 && cn_netsum_get16(frame + 12) == CN_NETWIRE_TYPE_IPV4 &&
	       (cn_netsum_get16(frame + 20) & 0x3fff) != 0 &&
	       memcmp(frame + 26, peer.local.bytes, 4) == 0 &&
	       memcmp(frame + 30, self.local.bytes, 4) == 0;
}

/** A full frame that recovery sends again is longer than a packet. */
static void rx__captured_recovery_of_corosync__put_together(void **state)
{
	struct cn_netwire_mac *mac = &t->port[0].host.conf.self.mac;
	uint64_t before = t->port[0].stats.rx_joined;
	struct cn_pcap *wired;
	struct cn_pcap *whole;
	struct cn_pcap_datagram d = {0};
	const uint8_t *frame;
	uint32_t len;
	char path[512];

	(void)state;
	assert_non_null(getenv("CN_TEST_PCAP"));
	(void)snprintf(
		path, sizeof path, "%s/12b-udpu-kill-under-load-loss.pcap", getenv("CN_TEST_PCAP"));
	wired = cn_pcap_open(path);
	whole = cn_pcap_open(path);
	assert_true(wired != NULL && whole != NULL);
	while ((frame = cn_pcap_frame(wired, &len)) != NULL) {
		struct cn_frame *f = NULL;
		uint8_t got[1500];
		if (!is_our_fragment(frame, len)) {
			continue;
		}
		memcpy(mac->b, frame, sizeof mac->b); /* we are that node */
		wire(frame, len);
		if ((cn_netsum_get16(frame + 20) & 0x2000) != 0) {
			continue; /* the rest follows */
		}
		assert_int_equal(receive(&f), 1);
		while (d.packet < cn_pcap_packets(wired)) {
			assert_true(cn_pcap_next(whole, &d));
		}
		assert_int_equal(f->total, sizeof got);
		assert_int_equal(d.len, sizeof got);
		cn_frame_copy(f, 0, got, sizeof got);
		assert_memory_equal(got, d.data, sizeof got);
		cn_pool_put(pool, f);
	}
	assert_int_equal(t->port[0].stats.rx_joined - before, 4);
	*mac = self.mac;
	cn_pcap_close(wired);
	cn_pcap_close(whole);
}

static void tx__received_frame__sent_from_the_same_memory(void **state)
{
	uint8_t buf[SEGMENT_FRAME];
	struct cn_netwire_packet p;
	struct cn_frame *f = NULL;
	struct rte_mbuf *m;
	uint32_t n = segment_datagram(&self, false, 1000, buf);

	(void)state;
	wire(buf, n);
	assert_int_equal(receive(&f), 1);
	assert_int_equal(ops->tx(t, &(struct cn_tx){.frame = f, .to = CN_TO_ALL}, 1), 1);
	assert_int_equal(unwire(&m, 1), 1);
	/* The device takes no chains: a copy. Where it does, the message is the window's own. */
	if (t->port[0].multi_segs) {
		assert_ptr_equal(rte_pktmbuf_mtod(m->next, uint8_t *), f->data);
	} else {
		assert_int_equal(m->nb_segs, 1);
	}
	assert_int_equal(cn_netwire_classify(&peer, rte_pktmbuf_mtod(m, uint8_t *), m->data_len,
				 m->pkt_len, &p, 0),
		CN_NETWIRE_DATAGRAM);
	assert_int_equal(p.end - p.l4, 1008);
	cn_pool_put(pool, f);
	rte_pktmbuf_free(m);
	assert_int_equal(n_used(), 0);
}

static void send_fragments(void)
{
	struct cn_dpdk_port *port = &t->port[0];
	struct cn_frame *f = cn_pool_alloc(pool, 5000, CN_POOL_NORMAL);
	struct cn_frame *back = NULL;
	struct rte_mbuf *m[16];
	uint64_t cut = port->stats.tx_fragmented;
	uint64_t joined = port->stats.rx_joined;
	uint32_t n;

	for (struct cn_frame *piece = f; piece != NULL; piece = piece->next) {
		memset(piece->data, 0x5a, piece->len);
	}
	assert_int_equal(ops->tx(t, &(struct cn_tx){.frame = f, .to = 2}, 1), 1);
	assert_int_equal(port->stats.tx_fragmented - cut, 1);
	n = unwire(m, 16);
	assert_int_equal(n, 4);
	for (uint32_t i = 0; i < n; i++) {
		/* As if the peer had sent it: other stations and addresses, the same sums. */
		uint8_t b[SEGMENT_FRAME];
		uint32_t len = m[i]->pkt_len;
		assert_true(len <= 1514);
		memmove(b, rte_pktmbuf_read(m[i], 0, len, b), len);
		memcpy(b, self.mac.b, 6);
		memcpy(b + 6, peer.mac.b, 6);
		memcpy(b + 26, peer.local.bytes, 4);
		memcpy(b + 30, self.local.bytes, 4);
		wire(b, len);
	}
	rte_pktmbuf_free_bulk(m, n);
	assert_int_equal(receive(&back), 1);
	assert_int_equal(back->total, 5000);
	assert_int_equal(port->stats.rx_joined - joined, 1);
	for (uint32_t i = 0; i < 5000; i += 7) {
		uint8_t v;
		cn_frame_copy(back, i, &v, 1);
		assert_int_equal(v, 0x5a);
	}
	cn_pool_put(pool, f);
	cn_pool_put(pool, back);
	assert_int_equal(n_used(), 0);
}

static void tx__longer_than_the_mtu__fragments_that_join_again(void **state)
{
	struct cn_dpdk_port *port = &t->port[0];
	bool multi_segs = port->multi_segs;

	(void)state;
	send_fragments();
	cn_nic_tx_form(port, false); /* a device that takes no chains; the message is one */
	send_fragments();
	cn_nic_tx_form(port, multi_segs);
}

static void tx__no_chains_and_longer_than_a_buffer__fragments(void **state)
{
	struct cn_dpdk_port *port = &t->port[0];
	struct cn_frame *f = cn_pool_alloc(pool, 2500, CN_POOL_NORMAL);
	bool multi_segs = port->multi_segs;
	uint64_t cut = port->stats.tx_fragmented;
	struct cn_transport_caps caps;
	struct rte_mbuf *m[4];

	(void)state;
	port->mtu = 3000;
	cn_nic_tx_form(port, false);
	assert_int_equal(ops->tx(t, &(struct cn_tx){.frame = f, .to = 2}, 1), 1);
	assert_int_equal(port->stats.tx_fragmented - cut, 1);
	assert_int_equal(unwire(m, 4), 2);
	assert_int_equal(m[0]->nb_segs, 1);
	rte_pktmbuf_free_bulk(m, 2);
	ops->caps(t, &caps); /* the ring's own messages are not cut */
	assert_true(caps.mcast_max < CN_POOL_ELEM);
	port->mtu = 1500;
	cn_nic_tx_form(port, multi_segs);
	cn_pool_put(pool, f);
}

static void tx__to_ourselves_and_nobody__looped_and_counted(void **state)
{
	struct cn_frame *f = cn_pool_alloc(pool, 50, CN_POOL_NORMAL);
	struct cn_frame *back = NULL;
	struct cn_tx tx[2] = {{.frame = f, .to = 1}, {.frame = f, .to = 77}};

	(void)state;
	memset(f->data, 7, 50);
	assert_int_equal(ops->tx(t, tx, 2), 2);
	assert_false(ops->wait_arm(t)); /* something is there already */
	assert_int_equal(receive(&back), 1);
	assert_memory_equal(back->data, f->data, 50);
	assert_int_equal(t->stats.tx_no_peer, 1);
	cn_pool_put(pool, f);
	cn_pool_put(pool, back);
}

/** A frame to ourselves goes through, whatever the wire does. */
static void assert_own_frame_comes(struct cn_frame *f)
{
	struct cn_frame *back = NULL;

	assert_int_equal(ops->tx(t, &(struct cn_tx){.frame = f, .to = 1}, 1), 1);
	assert_int_equal(receive(&back), 1);
	assert_int_equal(back->total, f->total);
	cn_pool_put(pool, back);
}

/** Sends a question to a node. @return bytes of the frame that it went out as */
static uint32_t probe(uint32_t node, uint8_t *ret)
{
	struct rte_mbuf *m;
	uint32_t n;

	clear_wire();
	cn_nic_probe(&t->port[0], node);
	assert_true(cn_nic_tx_flush(&t->port[0]));
	assert_int_equal(unwire(&m, 1), 1);
	n = m->pkt_len;
	assert_true(n <= CN_NETHOST_FRAME_MAX);
	memcpy(ret, rte_pktmbuf_mtod(m, void *), n);
	rte_pktmbuf_free(m);
	return n;
}

/** Otherwise a link with nothing working behind its gateway would never be silent. */
static void heard__behind_a_gateway__by_packets_of_its_own(void **state)
{
	static struct cn_nethost far; /* its frames come from the gateway, which is node 2 */
	struct cn_dpdk_port *port = &t->port[0];
	struct cn_nethost_conf hc = {.self = peer, .prefix_len = 24};
	uint8_t f[CN_NETHOST_FRAME_MAX];
	uint8_t out[CN_NETHOST_FRAME_MAX];
	struct cn_netwire_packet p;
	uint32_t n;

	(void)state;
	hc.self.local.bytes[1]++;
	cn_nethost_init(&far, &hc, 0);
	port->host.conf.gateway = peer.local;
	const struct cn_peer peers[] = {{.node = 1, .addr = self.local},
		{.node = 2, .addr = peer.local}, {.node = 3, .addr = hc.self.local}};
	assert_int_equal(ops->peers_set(t, peers, 3), 0);
	wire(f, cn_arp_announce(&peer, f));
	assert_int_equal(receive(NULL), 0);
	assert_int_not_equal(cn_nic_heard(port, 1), 0);
	assert_int_equal(cn_nic_answered(port, 1), 0);
	assert_int_equal(cn_nic_heard(port, 2), 0);
	n = probe(2, f);
	assert_int_equal(cn_netwire_classify(&hc.self, f, n, n, &p, 0), CN_NETWIRE_CONTROL);
	n = cn_nethost_input(&far, &p, f, 0, out);
	assert_int_not_equal(n, 0);
	wire(out, n);
	assert_int_equal(receive(NULL), 0);
	assert_int_not_equal(cn_nic_heard(port, 2), 0);
	assert_int_not_equal(cn_nic_answered(port, 2), 0);
	port->host.conf.gateway.family = CN_FAMILY_NONE;
	assert_int_equal(ops->peers_set(t, peers, 2), 0);
	clear_wire();
}

static void look_at_queue_now(void)
{
	t->port[0].queue_at = 0;
	cn_nic_tick(&t->port[0]);
}

/** Changes the state of the device's link, and waits until the port knows. */
static void set_link(bool up)
{
	struct cn_dpdk_port *port = &t->port[0];
	cn_ns until = cn_nic_clock(port) + PATIENCE;

	assert_int_equal(
		up ? rte_eth_dev_set_link_up(port->id) : rte_eth_dev_set_link_down(port->id), 0);
	while (port->up != up && cn_nic_clock(port) < until) {
		cn_nic_tick(port);
		(void)sched_yield(); /* to the thread that asks the device */
	}
	assert_int_equal(ops->check(t, false), up ? CN_LINK_UP : CN_LINK_DOWN);
}

static void tx__link_down__nothing_waits_for_it(void **state)
{
	struct cn_frame *f = cn_pool_alloc(pool, 50, CN_POOL_NORMAL);
	struct cn_dpdk_port *port = &t->port[0];

	(void)state;
	clear_wire();
	port->txq[port->n_txq++] = rte_pktmbuf_alloc(t->mem->frames);
	set_link(false);
	look_at_queue_now();
	assert_int_equal(port->n_txq, 0);
	/* Stations go stale meanwhile, and would be asked for. */
	port->host.neigh.e[0].ask_at = 0;
	cn_nic_tick(port);
	cn_nic_probe(port, 1);
	assert_int_equal(port->n_txq, 0);
	assert_int_equal(ops->tx(t, &(struct cn_tx){.frame = f, .to = CN_TO_ALL}, 1), 1);
	assert_own_frame_comes(f);
	assert_true(ops->wait_arm(t));
	assert_int_equal(ops->wait_max(t), CN_NEVER);
	set_link(true);
	cn_pool_put(pool, f);
	(void)receive(NULL); /* announcements come back */
	clear_wire();
}

static uint16_t take_nothing(void *queue, struct rte_mbuf **m, uint16_t n)
{
	(void)queue;
	(void)m;
	(void)n;
	return 0;
}

/** Some devices never report that their link is down. */
static void tx__device_takes_nothing__given_up_and_no_waking(void **state)
{
	struct cn_frame *f = cn_pool_alloc(pool, 50, CN_POOL_NORMAL);
	struct cn_dpdk_port *port = &t->port[0];
	eth_tx_burst_t burst = rte_eth_fp_ops[port->id].tx_pkt_burst;
	struct cn_tx tx = {.frame = f, .to = CN_TO_ALL};
	uint64_t given_up = port->stats.tx_given_up;
	uint32_t n = 0;

	(void)state;
	look_at_queue_now();
	(void)receive(NULL); /* empties the queue */
	rte_eth_fp_ops[port->id].tx_pkt_burst = take_nothing;
	while (ops->tx(t, &tx, 1) == 1) {
		assert_true(++n <= CN_DPDK_TXQ);
	}
	assert_true(n > CN_DPDK_TXQ / 2);
	assert_own_frame_comes(f);
	/* It sleeps, and tries again. */
	assert_true(ops->wait_arm(t));
	assert_int_equal(ops->wait_max(t), CN_DPDK_RETRY);
	look_at_queue_now();
	look_at_queue_now();
	assert_int_equal(port->n_txq, 0);
	assert_true(port->stats.tx_given_up >= given_up + n);
	assert_int_equal(ops->wait_max(t), CN_NEVER);
	rte_eth_fp_ops[port->id].tx_pkt_burst = burst;
	assert_int_equal(ops->tx(t, &tx, 1), 1);
	cn_pool_put(pool, f);
	clear_wire();
	assert_int_equal(n_used(), 0);
}

/** As many as one visit of the token sends: what does not fit the queue is held back, not lost. */
static void tx__many_in_fragments__buffers_for_a_full_queue(void **state)
{
	struct cn_frame *f = cn_pool_alloc(pool, 1600, CN_POOL_NORMAL);
	struct cn_dpdk_port *port = &t->port[0];
	eth_tx_burst_t burst = rte_eth_fp_ops[port->id].tx_pkt_burst;
	uint64_t lost = port->stats.tx_nobuf;
	struct cn_tx tx[CN_DPDK_TXQ];

	(void)state;
	(void)receive(NULL); /* empties the queue */
	for (uint32_t i = 0; i < CN_DPDK_TXQ; i++) {
		tx[i] = (struct cn_tx){.frame = f, .to = 2};
	}
	rte_eth_fp_ops[port->id].tx_pkt_burst = take_nothing;
	assert_int_equal(ops->tx(t, tx, CN_DPDK_TXQ), CN_DPDK_TXQ / 2);
	assert_int_equal(port->n_txq, CN_DPDK_TXQ);
	assert_int_equal(port->stats.tx_nobuf, lost);
	cn_nic_tx_give_up(port);
	rte_eth_fp_ops[port->id].tx_pkt_burst = burst;
	cn_pool_put(pool, f);
	clear_wire();
}

static void rx__all_frames_held__reserve_for_vital_ones_then_dropped(void **state)
{
	static const uint32_t lens[] = {100, 1400};
	struct cn_frame *held[ONEPORT_FRAMES + 1];
	uint8_t buf[SEGMENT_FRAME];
	uint32_t n = 0;
	uint64_t dropped = t->stats.rx_drop_nobuf;

	(void)state;
	for (size_t k = 0; k < CN_ARRAY_LEN(lens); k++) {
		uint32_t size = segment_datagram(&self, false, lens[k], buf);
		if (k == 0) { /* ordered frames; the checksum stays what it is */
			uint8_t *data = buf + size - lens[k];
			uint8_t *type = data + CN_PACKET_TYPE_AT;
			type[2] = (uint8_t)(type[2] + *type - CN_WIRE_MCAST);
			*type = CN_WIRE_MCAST;
		}
		for (uint32_t i = 0; i < ONEPORT_FRAMES + 30; i++) {
			wire(buf, size);
			n += ops->rx(t, held + n, ONEPORT_FRAMES - n + 1);
			assert_true(n <= ONEPORT_FRAMES);
		}
		assert_int_equal(n, k == 0 ? ONEPORT_FRAMES - ONEPORT_RESERVE : ONEPORT_FRAMES);
	}
	assert_true(t->stats.rx_drop_nobuf > dropped);
	while (n != 0) {
		cn_pool_put(pool, held[--n]);
	}
	assert_int_equal(n_used(), 0);
}

static void rx_tx__many_frames__every_buffer_comes_back(void **state)
{
	uint8_t buf[SEGMENT_FRAME];
	uint32_t size = segment_datagram(&self, false, 1000, buf);
	unsigned before;

	(void)state;
	clear_wire();
	before = rte_mempool_avail_count(t->mem->frames);
	for (uint32_t i = 0; i < 100000; i++) {
		struct cn_frame *f = NULL;
		struct rte_mbuf *m[4];
		uint32_t n;
		wire(buf, size);
		assert_int_equal(receive(&f), 1);
		(void)ops->tx(t, &(struct cn_tx){.frame = f, .to = CN_TO_ALL}, 1);
		cn_pool_put(pool, f);
		n = unwire(m, 4);
		assert_true(n >= 1);
		rte_pktmbuf_free_bulk(m, n);
	}
	assert_int_equal(n_used(), 0);
	assert_int_equal(rte_mempool_avail_count(t->mem->frames), before);
}

static uint32_t n_floods;

/** A wire that never ends, with nothing for us on it. */
static uint16_t flood(void *queue, struct rte_mbuf **m, uint16_t n)
{
	(void)queue;
	assert_true(++n_floods <= CN_DPDK_BURSTS);
	for (uint16_t i = 0; i < n; i++) {
		m[i] = rte_pktmbuf_alloc(t->mem->frames);
		assert_non_null(m[i]);
		memset(rte_pktmbuf_append(m[i], 60), 0, 60);
	}
	return n;
}

static void rx__flood_of_foreign_frames__ends_after_some_bursts(void **state)
{
	struct cn_dpdk_port *port = &t->port[0];
	eth_rx_burst_t burst = rte_eth_fp_ops[port->id].rx_pkt_burst;
	uint64_t before = port->stats.rx_packets;

	(void)state;
	rte_eth_fp_ops[port->id].rx_pkt_burst = flood;
	assert_int_equal(receive(NULL), 0);
	rte_eth_fp_ops[port->id].rx_pkt_burst = burst;
	assert_int_equal(port->stats.rx_packets - before, CN_DPDK_BURSTS * CN_DPDK_BURST);
}

static void poll__after_a_pause__late_unless_it_slept(void **state)
{
	struct cn_dpdk_port *port = &t->port[0];
	struct rte_mbuf *m[1];

	(void)state;
	clear_wire();
	for (int sleeps = 0; sleeps <= 1; sleeps++) {
		uint64_t late;
		cn_ns until;
		assert_int_equal(cn_nic_poll(port, m, 1), 0);
		late = port->polled.late;
		assert_true(sleeps == 0 || cn_nic_wait_arm(port));
		until = cn_nic_clock(port) + 2 * CN_DPDK_LATE;
		while (cn_nic_clock(port) < until) {
		}
		assert_int_equal(cn_nic_poll(port, m, 1), 0);
		assert_int_equal(port->polled.late, late + (sleeps == 0));
	}
}

static void page__counters__named_and_published(void **state)
{
	static struct cn_stats_page page;
	const struct cn_stat *joined;

	(void)state;
	cn_stats_page_init(&page);
	ops->page_names(t, &page);
	ops->page_publish(t, &page);
	joined = cn_stats_page_find(&page, "dpdk.0.rx_joined");
	assert_non_null(joined);
	assert_true(joined->value == t->port[0].stats.rx_joined && joined->value != 0);
	assert_int_equal(joined->gauge, 0);
	assert_int_equal(cn_stats_page_find(&page, "dpdk.0.link_repeats")->gauge, 0);
	assert_int_equal(cn_stats_page_find(&page, "dpdk.0.link_up")->gauge, 1);
	assert_int_equal(cn_stats_page_find(&page, "dpdk.0.cycles_per_poll")->gauge, 1);
}

static void discard__what_waits__thrown_away(void **state)
{
	uint8_t buf[SEGMENT_FRAME];
	uint32_t size = segment_datagram(&self, false, 1000, buf);

	(void)state;
	for (uint32_t i = 0; i < 10; i++) {
		wire(buf, size);
	}
	assert_int_equal(ops->discard(t), 10);
	assert_int_equal(n_used(), 0);
}

static void open__token_cannot_be_told_apart__one_queue_and_a_remark(void **state)
{
	(void)state;
	assert_int_equal(t->port[0].n_queues, 1);
	assert_non_null(strstr(port0.remark, "the token gets no queue of its own"));
	assert_int_equal(cn_ethdev_socket(t->port[0].conf), rte_eth_dev_socket_id(t->port[0].id));
}

/** The last one: a device that is stuck takes nothing, and its queue has no room for a farewell. */
static void close__queue_full__nothing_behind_it(void **state)
{
	struct cn_dpdk_port *port = &t->port[0];

	(void)state;
	clear_wire();
	port->host.stats.group_reports = 1; /* there is a group to leave */
	rte_eth_fp_ops[port->id].tx_pkt_burst = take_nothing;
	while (cn_nic_tx_room(port) != 0) {
		port->txq[port->n_txq++] = rte_pktmbuf_alloc(t->mem->frames);
	}
	cn_nic_close(port);
	assert_int_equal(port->n_txq, CN_DPDK_TXQ);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(rx__announcement__station_is_known),
		cmocka_unit_test(rx__datagram__stays_where_the_device_wrote_it),
		cmocka_unit_test(rx__datagram_of_another_station__does_not_confirm_the_known_one),
		cmocka_unit_test(rx__damaged_or_foreign__counted_by_cause),
		cmocka_unit_test(tx__received_frame__sent_from_the_same_memory),
		cmocka_unit_test(tx__longer_than_the_mtu__fragments_that_join_again),
		cmocka_unit_test(tx__no_chains_and_longer_than_a_buffer__fragments),
		cmocka_unit_test(rx__first_fragment_by_length__tiny_ones_dropped),
		cmocka_unit_test(rx__fragments_of_strangers__take_no_place),
		cmocka_unit_test(rx__captured_recovery_of_corosync__put_together),
		cmocka_unit_test(tx__to_ourselves_and_nobody__looped_and_counted),
		cmocka_unit_test(heard__behind_a_gateway__by_packets_of_its_own),
		cmocka_unit_test(tx__link_down__nothing_waits_for_it),
		cmocka_unit_test(tx__device_takes_nothing__given_up_and_no_waking),
		cmocka_unit_test(tx__many_in_fragments__buffers_for_a_full_queue),
		cmocka_unit_test(rx__all_frames_held__reserve_for_vital_ones_then_dropped),
		cmocka_unit_test(rx_tx__many_frames__every_buffer_comes_back),
		cmocka_unit_test(rx__flood_of_foreign_frames__ends_after_some_bursts),
		cmocka_unit_test(poll__after_a_pause__late_unless_it_slept),
		cmocka_unit_test(page__counters__named_and_published),
		cmocka_unit_test(discard__what_waits__thrown_away),
		cmocka_unit_test(open__token_cannot_be_told_apart__one_queue_and_a_remark),
		cmocka_unit_test(close__queue_full__nothing_behind_it),
	};

	return cmocka_run_group_tests(tests, open_all, close_all);
}
