/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The transport on a fake card; see card_fixture.h.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "tests/unit/dpdk/card_fixture.h"

#include "dataplane/transport/dpdk/arp.h"
#include "dataplane/transport/dpdk/dpdk.h"
#include "dataplane/transport/dpdk/dpdk_ops.h"
#include "tests/unit/dpdk/segment.h"

#include <ftw.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define TIMEOUT_S 20
#define TYPE_AT   3u

static struct fixture fixture;

void fake_wire_open(struct fake_device *d)
{
	(void)d;
}

void fake_wire_send(struct fake_device *d, const uint8_t *frame, uint32_t len)
{
	(void)d;
	fixture.sent.len = len;
	memcpy(fixture.sent.bytes, frame, len);
	if (fixture.on_send != NULL) {
		fixture.on_send(&fixture.sent);
	}
}

time_t fixture_deadline(void)
{
	return time(NULL) + TIMEOUT_S;
}

void fixture_wait(time_t deadline)
{
	assert_true(time(NULL) < deadline);
	(void)nanosleep(&(struct timespec){.tv_nsec = 100000}, NULL); /* shorter does no harm */
}

int fixture_setup(void **state)
{
	struct fixture *x = &fixture;

	*x = (struct fixture){.card = *state,
		.device = &fake_devices[0],
		.dpdk = {.memory_mib = 384, .hugepages = CN_DPDK_HUGEPAGES_NO, .n_ports = 1},
		.conf = {.size = sizeof x->conf, .me = 1, .ttl = 1, .n_peers = 2, .dpdk = &x->dpdk},
		.family = CN_FAMILY_IPV4,
		.sysfs = "/tmp/coronet-test-XXXXXX"};
	x->dpdk.port[0] = (struct cn_dpdk_port_conf){
		.device = FAKE_PCI0, .prefix_len = 24, .mtu = 1500, .idle = CN_DPDK_IDLE_BLOCK};
	assert_non_null(mkdtemp(x->sysfs));
	fake_plug(x->card, x->sysfs);
	*state = x;
	return 0;
}

static int remove_entry(const char *path, const struct stat *st, int type, struct FTW *walk)
{
	(void)st;
	(void)type;
	(void)walk;
	return remove(path);
}

int fixture_teardown(void **state)
{
	struct fixture *x = *state;

	fixture_close(x);
	/* NOLINTNEXTLINE(concurrency-mt-unsafe): without FTW_CHDIR it is safe */
	return nftw(x->sysfs, remove_entry, 8, FTW_DEPTH | FTW_PHYS);
}

int fixture_try_open(struct fixture *x)
{
	struct cn_dpdk_port_conf *port = &x->dpdk.port[0];
	/* The size of a frame, as the daemon chooses it. */
	struct cn_pool_conf pool = {.n = 256,
		.n_reserve = 16,
		.elem_size = CN_MAX(CN_ALIGN_UP(x->conf.netmtu + 64, 64u), CN_POOL_ELEM),
		.home = CN_PLANE_DATA};
	static struct cn_peer peers[2];
	int rc;

	x->self = segment_self(x->family, port->vlan);
	x->peer = segment_peer(x->family, port->vlan);
	port->local = port->local.family != CN_FAMILY_NONE ? port->local : x->self.local;
	peers[0] = (struct cn_peer){.node = 1, .addr = port->local};
	peers[1] = (struct cn_peer){.node = 2, .addr = x->peer.local};
	x->conf.local = port->local;
	x->conf.group = x->self.group;
	x->conf.peers = peers;
	rc = cn_dpdk_ops->memory(&x->conf, &pool, x->text, sizeof x->text);
	if (rc != 0) {
		return rc;
	}
	x->text[0] = '\0';
	x->pool = cn_pool_init(aligned_alloc(CN_CACHE_LINE, cn_pool_size(&pool)), &pool);
	x->conf.pool = x->pool;
	return cn_dpdk_ops->open(&x->conf, &x->t, x->text, sizeof x->text);
}

void fixture_open(struct fixture *x)
{
	uint8_t frame[CN_ARP_FRAME_MAX];

	if (fixture_try_open(x) != 0) {
		fail_msg("%s", x->text);
	}
	cn_dpdk_ops->caps(x->t, &x->caps);
	fake_receive(x->device, frame, cn_arp_announce(&x->peer, frame));
	for (time_t end = fixture_deadline(); !x->t->port[0].peers[1].ready; fixture_wait(end)) {
		(void)cn_dpdk_ops->wait_arm(x->t);
		assert_int_equal(fixture_poll(x, NULL), 0);
	}
}

void fixture_close(struct fixture *x)
{
	static const char *const pools[] = {"coronet_frames", "coronet_headers", "coronet_pieces"};

	cn_dpdk_ops->close(x->t);
	x->t = NULL;
	if (x->pool == NULL) {
		return;
	}
	assert_int_equal(cn_pool_fini(x->pool), 0);
	free(x->pool);
	x->pool = NULL;
	/* The daemon keeps its mempools until it exits. */
	for (size_t i = 0; i < CN_ARRAY_LEN(pools); i++) {
		struct rte_mempool *pool = rte_mempool_lookup(pools[i]);
		unsigned in_use = rte_mempool_in_use_count(pool);
		rte_mempool_free(pool);
		assert_int_equal(in_use, 0);
	}
}

static void fill_message(uint8_t *out, enum fixture_type type, uint32_t len)
{
	for (uint32_t i = 0; i < len; i++) {
		out[i] = (uint8_t)(i * 7);
	}
	out[TYPE_AT - 1] = 3; /* the version */
	out[TYPE_AT] = (uint8_t)type;
}

void fixture_inject(struct fixture *x, enum fixture_type type, uint32_t len)
{
	bool to_group = x->conf.form == CN_FORM_MULTICAST && type == FIXTURE_DATA;
	struct cn_netwire_mac mac = cn_netwire_group_mac(x->family, x->self.group.bytes);
	uint8_t frame[FAKE_FRAME];
	struct cn_netsum sum = {0};
	struct cn_netflow flow;

	if (!to_group) {
		memcpy(mac.b, &x->device->mac, sizeof mac.b);
	}
	cn_netflow_init(&flow, &x->peer, x->peer.local.port,
		to_group ? &x->self.group : &x->self.local, &mac, 1);
	fill_message(frame + flow.len, type, len);
	cn_netsum_add(&sum, frame + flow.len, len);
	cn_netflow_write(&flow, frame, len, 1, CN_NETFLOW_DF, &sum);
	fake_receive(x->device, frame, flow.len + len);
}

uint32_t fixture_poll(struct fixture *x, uint8_t *ret)
{
	struct cn_frame *frames[64];
	uint32_t n = cn_dpdk_ops->rx(x->t, frames, 64);

	for (uint32_t i = 0; i < n; i++) {
		if (ret != NULL) {
			ret[i] = frames[i]->data[TYPE_AT];
		}
		cn_pool_put(x->pool, frames[i]);
	}
	return n;
}

void fixture_expect(struct fixture *x, uint32_t n, uint8_t *ret)
{
	time_t end = fixture_deadline();
	uint32_t got = 0;

	while (got < n) {
		uint32_t k = fixture_poll(x, ret != NULL ? ret + got : NULL);
		if (k == 0) {
			fixture_wait(end);
		}
		got += k;
	}
	assert_int_equal(got, n);
}

void fixture_send(struct fixture *x, enum fixture_type type, uint32_t len)
{
	struct cn_frame *f = cn_pool_alloc(x->pool, len, CN_POOL_NORMAL);
	const uint8_t *frame = x->sent.bytes;
	struct cn_netwire_packet pk;

	assert_non_null(f);
	fill_message(f->data, type, len);
	x->sent.len = 0;
	assert_int_equal(cn_dpdk_ops->tx(x->t, &(struct cn_tx){.frame = f, .to = 2}, 1), 1);
	cn_pool_put(x->pool, f);
	assert_int_equal(cn_netwire_classify(&x->peer, frame, x->sent.len, x->sent.len, &pk, 0),
		CN_NETWIRE_DATAGRAM);
	assert_int_equal(pk.end - pk.l4, CN_NETWIRE_UDP + len);
	assert_int_equal(cn_netsum_end(cn_netsum_bytes(frame + pk.l4, pk.end - pk.l4) +
				       cn_netwire_pseudo(pk.family, pk.src, pk.dst,
					       CN_NETWIRE_PROTO_UDP, pk.end - pk.l4)),
		0);
}
