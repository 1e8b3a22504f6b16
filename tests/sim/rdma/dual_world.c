/* SPDX-License-Identifier: BSD-3-Clause */
/* The nodes and the load of dual_world.h. */
#include "tests/sim/rdma/dual_world.h"

#include "dataplane/transport/rdma/rdma_ops.h"
#include "dataplane/transport/vital.h"
#include "tests/unit/rdma/fabric_parts.h"

#include <stdlib.h>
#include <string.h>

#define DIRECT_INTERVAL CN_MS(50)
#define SEALS_MAX       (1U << 18)

/** A message with AES-GCM. Its nonce also has a clock, which must not be what makes it unique. */
struct seal {
	uint8_t session_and_counter[12];
	uint8_t tag[4];
};

struct cn_dual_world cn_dual_world;
static struct cn_dual_world *const w = &cn_dual_world;

static struct {
	uint32_t pause_max_ms; /**< between two batches of messages */
	uint32_t n_messages;   /**< of the batch under way; 0: none is */
	cn_ns batch_at;        /**< when that was sent, or when the next will be */
	cn_ns direct_at;       /**< when the next direct datagrams are sent; CN_NEVER: none are */
	cn_ns heard_at[RING_NODES][RING_NODES]; /**< the last of those, by receiver and sender */
} load;
static struct cn_transport_ops single_ops;
static struct cn_gcm_shared gcm[RING_NODES];
static struct seal seals[SEALS_MAX];
static uint32_t n_seals;

uint32_t cn_dual_world_below(uint32_t n)
{
	return (uint32_t)cn_rng_below(&w->rng, n);
}

static bool one_in(uint32_t n)
{
	return cn_dual_world_below(n) == 0;
}

/* Nonces. */

// NOLINTNEXTLINE(readability-non-const-parameter): the fabric's signature
static void tap(uint32_t host, bool datagram, uint8_t *data, uint32_t len)
{
	(void)datagram;
	if (cn_gcm_claimed_sender(data, len) - 1 < RING_NODES) {
		cn_assert(n_seals < SEALS_MAX);
		struct seal *s = &seals[n_seals++];

		memcpy(s->session_and_counter, data, sizeof s->session_and_counter);
		memcpy(s->tag, data + len - sizeof s->tag, sizeof s->tag);
		w->n_gcm[host / FABRIC_SECOND]++;
	}
}

static int compare_nonces(const void *a, const void *b)
{
	return memcmp(a, b, offsetof(struct seal, tag));
}

static void check_nonces(void)
{
	qsort(seals, n_seals, sizeof seals[0], compare_nonces);
	for (const struct seal *s = seals + 1; s < seals + n_seals; s++) {
		if (compare_nonces(s, s - 1) == 0 &&
			memcmp(s->tag, s[-1].tag, sizeof s->tag) != 0) {
			CN_DUAL_WORLD_FAIL("Y5", "two messages have the same session and counter");
			return;
		}
	}
}

/* The load. */

/** Takes the direct datagrams out of what a poll core receives. Their last byte is their host. */
static uint32_t receive(struct cn_transport *t, struct cn_frame **ret, uint32_t max)
{
	uint32_t host = 0;
	uint32_t n = 0;

	while (bed[host].t != t) {
		host++;
	}
	uint32_t got =
		(bed[host].rail[1] != NULL ? cn_rdma_ops->dual : cn_rdma_ops)->rx(t, ret, max);
	for (uint32_t i = 0; i < got; i++) {
		if (cn_vital_is_direct(ret[i])) {
			load.heard_at[host][ret[i]->data[ret[i]->len - 1]] = bed_now;
			cn_pool_put(bed[host].pool, ret[i]);
		} else {
			ret[n++] = ret[i];
		}
	}
	return n;
}

static void send_direct(uint32_t host)
{
	const struct bed_node *b = &bed[host];
	struct cn_burst burst = {.n = 1, .frame = {bed_direct(host + 1, 300, (uint8_t)host)}};

	for (uint32_t to = 0; to < RING_NODES; to++) {
		if (to == host) {
			continue;
		}
		if (bed_now > load.heard_at[to][host] + CN_DUAL_WORLD_FAILOVER) {
			CN_DUAL_WORLD_FAIL(
				"Y1", "node %u's stream to node %u stalls", host + 1, to + 1);
		}
		burst.to[burst.n_to++] = to + 1;
		burst.n_to -= b->ops->direct_room(b->t, &burst, to + 1).n == 0;
	}
	(void)b->ops->tx_direct(b->t, &burst); /* only arrivals count */
	cn_pool_put(b->pool, burst.frame[0]);
}

static void send_batch(void)
{
	for (uint32_t n = 1 + cn_dual_world_below(2); n != 0; n--) {
		uint32_t k = one_in(16) ? 20 : 1;

		ring[cn_dual_world_below(RING_NODES)].n_waiting += k;
		load.n_messages += k;
	}
	load.batch_at = bed_now;
}

static void await_batch(void)
{
	w->longest = CN_MAX(w->longest, bed_now - load.batch_at);
	if (w->longest >= CN_DUAL_WORLD_FAILOVER) {
		CN_DUAL_WORLD_FAIL(
			"Y1", "a message of %.0f ms is late", (double)load.batch_at / 1e6);
	}
	for (uint32_t i = 0; i < RING_NODES; i++) {
		if (ring[i].n_log < load.n_messages) {
			return;
		}
	}
	for (uint32_t i = 0; i < RING_NODES; i++) {
		if (ring[i].n_log != load.n_messages ||
			memcmp(ring[i].log, ring[0].log, load.n_messages * sizeof ring[i].log[0]) !=
				0) {
			CN_DUAL_WORLD_FAIL("Y2", "node %u delivers another order", i + 1);
		}
		ring[i].n_log = 0;
	}
	load.n_messages = 0;
	load.batch_at = bed_now + CN_MS(cn_dual_world_below(load.pause_max_ms));
}

void cn_dual_world_send_now(void)
{
	load.batch_at = cn_ns_min(load.batch_at, bed_now);
}

void cn_dual_world_run(cn_ns time)
{
	for (cn_ns end = bed_now + time; bed_now < end && w->check.n == 0;) {
		bool streams = bed_now >= load.direct_at;

		if (load.n_messages != 0) {
			await_batch();
		} else if (bed_now >= load.batch_at) {
			send_batch();
		}
		for (uint32_t i = 0; i < RING_NODES; i++) {
			if (streams) {
				send_direct(i);
				load.direct_at = bed_now + DIRECT_INTERVAL;
			}
			if (ring[i].n_rings != 0) {
				CN_DUAL_WORLD_FAIL("Y2", "node %u has a new ring", i + 1);
			}
		}
		ring_turn(CN_MS(1));
	}
}

void cn_dual_world_idle(cn_ns time)
{
	for (cn_ns end = bed_now + time; bed_now < end;) {
		ring_turn(CN_MS(1));
	}
	load.batch_at += time;
	for (uint32_t i = 0; i < RING_NODES * RING_NODES; i++) {
		load.heard_at[i / RING_NODES][i % RING_NODES] += time;
	}
}

void cn_dual_world_send_long(void)
{
	load.batch_at = bed_now;
	for (uint32_t i = 0; i < RING_NODES; i++) {
		ring[i].n_waiting += 20;
		load.n_messages += 20;
	}
}

/* Nodes. */

void cn_dual_world_init(uint64_t seed, bool verbose)
{
	*w = (struct cn_dual_world){.rng = cn_rng_init(seed, 0), .verbose = verbose};
	fabric_family = &families[cn_dual_world_below(FAMILY_N)];
	bed_reset();
	fabric.iwarp = !fabric_family->shared_queues && one_in(2);
	fabric.infiniband = !fabric.iwarp && one_in(4);
	fabric.loss_state = seed;
	fabric.tap = tap;
	n_seals = 0;
	single_ops = *bed_ops;
	single_ops.rx = receive;
	bed_ops = &single_ops;
	bed_dual_ops.rx = receive;
	bed_detector = one_in(2);
	bed_conf.watched = one_in(2);
	ring_features = one_in(2) ? CN_FEATURE_SAFE : CN_FEATURE_PARK | CN_FEATURE_FRAME_HANDOVER;

	uint32_t wide_link = cn_dual_world_below(4); /* or both, or neither */
	bool keyed = one_in(2);
	w->jumbo = wide_link == 2;
	bed_elem = w->jumbo ? 4096 : bed_elem;
	for (uint32_t i = 0; i < RING_NODES; i++) {
		if (w->jumbo) {
			fabric.mtu[i] = IBV_MTU_4096;
			fabric.mtu[FABRIC_SECOND + i] = IBV_MTU_4096;
		} else if (wide_link < 2) {
			fabric.mtu[wide_link * FABRIC_SECOND + i] = IBV_MTU_2048;
		}
		if (keyed) {
			bed_keys[i].send = bed_key(CN_CIPHER_AES256, CN_HASH_SHA256, 1);
			bed_keys[i].shared = &gcm[i];
			cn_gcm_want(&gcm[i], !one_in(8));
		}
	}
}

void cn_dual_world_start(void)
{
	ring_open(one_in(2) ? CN_RDMA_DATA_AUTO : CN_RDMA_DATA_RC);
	memset(&load, 0, sizeof load);
	load.pause_max_ms = 20U << cn_dual_world_below(6);
	load.direct_at = one_in(2) ? CN_NEVER : bed_now;
	for (uint32_t i = 0; i < RING_NODES; i++) {
		ring[i].n_rings = 0;
		for (uint32_t k = 0; k < RING_NODES; k++) {
			load.heard_at[i][k] = bed_now;
		}
	}
}

static void check_buffers(uint32_t host)
{
	const struct cn_rdma_mem *m = bed[host].rail[0]->mem;
	struct cn_pool_stats pool;

	cn_pool_stats(bed[host].pool, &pool);
	uint32_t n = m->n_free + pool.n_used;
	for (uint32_t link = 0; link < 2 && bed[host].rail[link] != NULL; link++) {
		const struct fake_srq *shared = (const void *)bed[host].rail[link]->port->srq;

		n += bed[host].rail[link]->probing != 0;
		n += shared != NULL ? shared->n : fabric_posted(link * FABRIC_SECOND + host);
	}
	if (n != m->n) {
		CN_DUAL_WORLD_FAIL("Y6", "node %u has %u of its %u buffers", host + 1, n, m->n);
	}
}

/** Reads all completions, while time stands still so that nothing new is sent. */
static void drain(void)
{
	for (uint32_t round = 0; round < 4; round++) {
		for (uint32_t i = 0; i < RING_NODES; i++) {
			(void)bed[i].ops->discard(bed[i].t);
		}
	}
}

void cn_dual_world_fini(void)
{
	drain();
	for (uint32_t i = 0; i < RING_NODES && w->check.n == 0; i++) {
		check_buffers(i);
	}
	check_nonces();
	ring_close();
}
