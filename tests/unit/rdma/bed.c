/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The nodes of bed.h: opened, stepped by hand, and closed with nothing left behind.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "dataplane/totem/wire.h"
#include "dataplane/transport/rdma/rdma_bulk.h"
#include "dataplane/transport/rdma/rdma_cm.h"
#include "dataplane/transport/rdma/rdma_dual.h"
#include "dataplane/transport/rdma/rdma_open.h"
#include "dataplane/transport/rdma/rdma_ops.h"
#include "rings/base/packet.h"
#include "tests/unit/rdma/bed.h"

#include <stdlib.h>
#include <string.h>

struct bed_node bed[FABRIC_HOSTS];
cn_ns bed_now;
const struct cn_transport_ops *bed_ops;
struct cn_rdma_conf bed_conf;
struct cn_keyring bed_keys[FABRIC_HOSTS];
struct cn_transport_ops bed_dual_ops;
uint32_t bed_dual_hosts;
uint32_t bed_netmtu;
bool bed_detector;
uint32_t bed_frames;
uint32_t bed_elem;
char bed_errbuf[512];

int bed_run(const struct CMUnitTest *tests, size_t n)
{
	int failed = 0;

	for (uint32_t i = 0; i < FAMILY_N; i++) {
		fabric_family = &families[i];
		print_message("Family %s\n", fabric_family->name);
		failed += _cmocka_run_group_tests(fabric_family->name, tests, n, NULL, NULL);
	}
	return failed;
}

void bed_reset(void)
{
	fabric_reset();
	memset(bed, 0, sizeof bed);
	memset(bed_keys, 0, sizeof bed_keys);
	bed_now = CN_SEC(1);
	bed_ops = cn_rdma_ops;
	bed_dual_ops = *cn_rdma_ops->dual;
	bed_dual_hosts = 0;
	bed_netmtu = 0;
	bed_detector = false;
	bed_frames = 256;
	bed_elem = CN_POOL_ELEM;
	bed_errbuf[0] = '\0';
	bed_conf = (struct cn_rdma_conf){.data = CN_RDMA_DATA_RC,
		.gid_index = -1,
		.pkey = -1,
		.ack_timeout = 14,
		.retry_count = 5,
		.stepped = true,
		.clock = &bed_now,
		.hugepages = CN_HUGEPAGES_NO,
		.window = 64};
	cn_rdma_open_verbs(&fabric_verbs);
}

struct cn_crypto_key *bed_key(enum cn_crypto_cipher cipher, enum cn_crypto_hash hash, uint8_t value)
{
	uint8_t bytes[CN_CRYPTO_KEY_MIN];
	struct cn_crypto_key *key = NULL;

	memset(bytes, value, sizeof bytes);
	assert_int_equal(cn_crypto_key_alloc(cipher, hash, bytes, sizeof bytes, &key), 0);
	return key;
}

void bed_share_key(uint8_t value)
{
	for (uint32_t i = 0; i < FABRIC_HOSTS; i++) {
		bed_keys[i].send = bed_key(CN_CIPHER_AES256, CN_HASH_SHA256, value);
	}
}

struct cn_peer bed_peer(uint32_t node)
{
	struct cn_peer p = {.node = node};

	for (uint32_t link = 0; link < CN_RDMA_RAILS; link++) {
		p.link[link] = (struct cn_addr){.family = CN_FAMILY_IPV4,
			.port = 5405,
			.bytes = {10, 0, 0, (uint8_t)(node + link * FABRIC_SECOND)}};
	}
	return p;
}

int bed_open(uint32_t node, uint32_t n)
{
	struct bed_node *b = &bed[node - 1];
	bool is_dual = (bed_dual_hosts >> (node - 1) & 1) != 0;
	struct cn_peer peers[FABRIC_HOSTS] = {0};
	struct cn_transport_conf tc = {.size = sizeof tc,
		.me = node,
		.local = bed_peer(node).addr,
		.group = {.family = CN_FAMILY_IPV4, .port = 5405, .bytes = {239, 1, 1, 1}},
		.detector = bed_detector,
		.netmtu = bed_netmtu,
		.peers = peers,
		.n_peers = n,
		.keyring = &bed_keys[node - 1],
		.rdma = &bed_conf};
	int rc;

	for (uint32_t i = 0; i < n; i++) {
		peers[i] = bed_peer(i + 1);
	}
	b->ops = is_dual ? &bed_dual_ops : bed_ops;
	bed_conf.second_local = bed_peer(node).link[1];
	bed_conf.second_group = tc.group;
	b->pc = (struct cn_pool_conf){
		.n = bed_frames, .n_reserve = 16, .elem_size = bed_elem, .home = CN_PLANE_DATA};
	rc = b->ops->memory(&tc, &b->pc, bed_errbuf, sizeof bed_errbuf);
	if (rc != 0) {
		return rc;
	}
	b->pool_mem = aligned_alloc(CN_CACHE_LINE, cn_pool_size(&b->pc));
	assert_non_null(b->pool_mem);
	b->pool = cn_pool_init(b->pool_mem, &b->pc);
	tc.pool = b->pool;
	rc = b->ops->open(&tc, &b->t, bed_errbuf, sizeof bed_errbuf);
	if (rc != 0) {
		free(b->pool_mem);
		b->pool_mem = NULL;
	} else if (is_dual) {
		memcpy(b->rail, cn_rdma_dual_of(b->t)->rail, sizeof b->rail);
	} else {
		b->rail[0] = b->t;
	}
	return rc;
}

void bed_form(uint32_t n, enum cn_rdma_data data)
{
	bed_conf.data = data;
	for (uint32_t i = 1; i <= n; i++) {
		int rc = bed_open(i, n);
		if (rc != 0) {
			fail_msg("node %u: %s", i, bed_errbuf);
		}
	}
	bed_turn(30);
	for (uint32_t i = 1; i <= n; i++) {
		assert_int_equal(bed_connected(i), n - 1);
	}
}

void bed_clear(uint32_t node)
{
	struct bed_node *b = &bed[node - 1];

	while (b->n_got != 0) {
		cn_pool_put(b->pool, b->got[--b->n_got]);
	}
}

void bed_close(uint32_t node)
{
	struct bed_node *b = &bed[node - 1];

	if (b->t == NULL) {
		return;
	}
	bed_clear(node);
	b->ops->close(b->t);
	assert_int_equal(cn_pool_fini(b->pool), 0);
	free(b->pool_mem);
	memset(b, 0, sizeof *b);
}

void bed_kill(uint32_t node)
{
	fabric_kill(node - 1);
	bed_close(node);
}

void bed_end(void)
{
	for (uint32_t i = 1; i <= FABRIC_HOSTS; i++) {
		bed_close(i);
		cn_crypto_key_free(bed_keys[i - 1].send);
		cn_crypto_key_free(bed_keys[i - 1].other);
		bed_keys[i - 1] = (struct cn_keyring){0};
	}
	assert_int_equal(fabric.n_open, 0);
}

void bed_manage(uint32_t node)
{
	for (uint32_t i = 0; i < CN_RDMA_RAILS && bed[node - 1].rail[i] != NULL; i++) {
		(void)cn_rdma_cm_step(&bed[node - 1].rail[i]->cm, bed_now);
	}
}

void bed_turn(uint32_t turns)
{
	for (uint32_t k = 0; k < turns; k++) {
		for (uint32_t i = 0; i < FABRIC_HOSTS; i++) {
			struct bed_node *b = &bed[i];
			if (b->t == NULL) {
				continue;
			}
			bed_manage(i + 1);
			b->n_got += b->ops->rx(b->t, b->got + b->n_got, BED_GOT - b->n_got);
			b->n_lost += b->ops->lost(b->t, b->lost + b->n_lost, BED_GOT - b->n_lost);
		}
		fabric_tick();
		bed_now += CN_MS(1);
	}
}

uint32_t bed_send(uint32_t from, uint32_t to, uint32_t len, uint8_t value)
{
	struct bed_node *b = &bed[from - 1];
	struct cn_frame *f = cn_pool_alloc(b->pool, len, CN_POOL_RESERVE);
	struct cn_tx tx = {.frame = f, .to = to};
	uint32_t n;

	assert_non_null(f);
	for (struct cn_frame *p = f; p != NULL; p = p->next) {
		memset(p->data, value, p->len);
	}
	n = bed_ops->tx(b->t, &tx, 1);
	cn_pool_put(b->pool, f);
	return n;
}

struct cn_frame *bed_direct(uint32_t node, uint32_t len, uint8_t value)
{
	struct cn_frame *f = cn_pool_alloc(bed[node - 1].pool, len, CN_POOL_NORMAL);

	assert_non_null(f);
	for (struct cn_frame *p = f; p != NULL; p = p->next) {
		memset(p->data, value, p->len);
	}
	f->data[CN_PACKET_KIND_AT] = CN_PACKET_DIRECT;
	f->data[CN_PACKET_TYPE_AT] = CN_WIRE_HOLD_CANCEL;
	return f;
}

void bed_connect_bulk(void)
{
	struct cn_transport *t = bed[0].t;

	for (uint32_t i = 0; i < t->n_peers; i++) {
		for (uint32_t k = 0;
			t->peer[i].link == NULL || cn_rdma_bulk_of(t->peer[i].link) == NULL; k++) {
			assert_true(k < 10000);
			if (t->peer[i].link != NULL) {
				cn_rdma_bulk_want(t, t->peer[i].link);
			}
			bed_turn(1);
		}
	}
	bed_turn(2);
}

void bed_expect(uint32_t node, uint32_t len, uint8_t value)
{
	struct bed_node *b = &bed[node - 1];
	const struct cn_frame *f;
	uint32_t total = 0;

	assert_int_equal(b->n_got, 1);
	f = b->got[0];
	assert_int_equal(f->total, len);
	assert_true(f->len >= CN_MIN(len, CN_FRAME_HEAD_MIN));
	for (; f != NULL; f = f->next) {
		for (uint32_t i = 0; i < f->len; i++) {
			assert_int_equal(f->data[i], value);
		}
		total += f->len;
	}
	assert_int_equal(total, len);
	bed_clear(node);
}

void bed_nothing_leaked(uint32_t node)
{
	const struct cn_transport *t = bed[node - 1].t;
	uint32_t n_given = 0;

	bed_clear(node);
	/* Of all that a node has: in the pool, with the device, or free. */
	for (uint32_t i = 0; i < t->mem->n_free; i++) {
		n_given += t->mem->buf[t->mem->free[i]].given;
	}
	assert_int_equal(n_given, t->mem->n_free);
	assert_int_equal(t->mem->n_free + t->srq_posted + t->rq_posted, t->mem->n);
	for (uint32_t i = 0; i < CN_RDMA_BULK_RECEIVES; i++) {
		const struct cn_rdma_buf *b = &t->port->bulk.receive[i];

		assert_int_equal(b->holds, b->queue == CN_RDMA_RQ_PORT);
	}
}

uint32_t bed_connected(uint32_t node)
{
	uint32_t n = 0;

	for (uint32_t i = 0; i < bed[node - 1].rail[0]->n_peers; i++) {
		n += bed[node - 1].rail[0]->peer[i].link != NULL;
	}
	return n;
}
