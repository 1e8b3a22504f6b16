/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Puts poll cores and membership on the nodes of bed.h, and steps them; see ring_bed.h.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "dataplane/core/recorder.h"
#include "dataplane/core/stats.h"
#include "rings/base/stats_page.h"
#include "tests/unit/rdma/ring_bed.h"
#include "tests/unit/support/ring_defaults.h"

#include <stdlib.h>
#include <string.h>

#define FRAMES  1024U
#define RECORDS 256U
/** Most turns of any wait. */
#define TURNS_MAX 60000U

struct ring_node ring[RING_NODES];
uint32_t ring_features;

static const uint8_t sync_text[] = "synchronised";

/* Delivery. */

static void deliver(void *env, const struct cn_msg *m)
{
	struct ring_node *n = env;

	if (m->len != sizeof sync_text) {
		assert_true(n->n_log < RING_LOG);
		n->log[n->n_log].node = m->node;
		memcpy(&n->log[n->n_log++].number, m->data, sizeof(uint32_t));
	} else if (++n->n_synced == n->n_members) {
		cn_core_sync_done(n->core, &(struct cn_limits){.window_size = bed_conf.window,
						   .max_messages = bed_conf.window / 2,
						   .features = ring_features});
	}
}

static void configure(void *env, const struct cn_conf_change *c)
{
	struct ring_node *n = env;

	if (c->kind == CN_CONF_REGULAR) {
		n->n_members = c->n_members;
		n->n_rings++;
		n->n_synced = 0;
		n->sync_waits = true;
		n->ring_at = n->n_log;
	}
}

static const struct cn_out *sync_next(void *env)
{
	static const struct cn_out out = {.head = sync_text, .head_len = sizeof sync_text};

	return ((struct ring_node *)env)->sync_waits ? &out : NULL;
}

static void sync_sent(void *env)
{
	((struct ring_node *)env)->sync_waits = false;
}

static uint32_t sync_backlog(void *env)
{
	return ((struct ring_node *)env)->sync_waits ? sizeof sync_text : 0;
}

static const struct cn_delivery_ops delivery_ops = {.message = deliver,
	.conf = configure,
	.sync_next = sync_next,
	.sync_sent = sync_sent,
	.sync_backlog = sync_backlog};

/* The source. */

static uint32_t source_poll(void *env, cn_ns now)
{
	(void)now;
	return ((struct ring_node *)env)->n_waiting != 0;
}

static void source_show(void *env, uint32_t max)
{
	(void)env;
	(void)max;
}

static const struct cn_out *source_next(void *env)
{
	struct ring_node *n = env;

	n->out = (struct cn_out){.head = (const uint8_t *)&n->next_number,
		.head_len = sizeof n->next_number,
		.body = n->body,
		.body_len = sizeof n->body};
	return n->n_waiting != 0 ? &n->out : NULL;
}

static void source_sent(void *env)
{
	struct ring_node *n = env;

	n->next_number++;
	n->n_waiting--;
	n->n_marked -= n->n_marked != 0;
}

static void source_mark(void *env)
{
	struct ring_node *n = env;

	n->n_marked = n->n_waiting;
}

static const struct cn_out *source_next_marked(void *env)
{
	return ((struct ring_node *)env)->n_marked != 0 ? source_next(env) : NULL;
}

static uint32_t source_backlog(void *env)
{
	const struct ring_node *n = env;

	return n->n_waiting * (uint32_t)sizeof n->body;
}

static uint32_t source_slow(void *env)
{
	(void)env;
	return 0;
}

static const struct cn_source_ops source_ops = {.poll = source_poll,
	.show = source_show,
	.next = source_next,
	.sent = source_sent,
	.mark = source_mark,
	.next_marked = source_next_marked,
	.backlog = source_backlog,
	.slow = source_slow};

/* The host of the membership protocol. */

static void persist(void *env, uint64_t ring_seq)
{
	((struct ring_node *)env)->persist = ring_seq;
}

static void trace(void *env, const struct cn_memb_trace *t)
{
	(void)env;
	(void)t;
}

static void installing(void *env, const struct cn_install *in)
{
	(void)env;
	(void)in;
}

static void event(void *env, const struct cn_channel_item *it)
{
	(void)env;
	(void)it;
}

static void link_state(void *env, uint32_t state)
{
	(void)env;
	(void)state;
}

static const struct cn_effects_ops effects_ops = {.persist = persist,
	.trace = trace,
	.installing = installing,
	.event = event,
	.link_state = link_state};

/* Nodes. */

static void *zeroed(size_t size)
{
	void *p = aligned_alloc(CN_CACHE_LINE, CN_ALIGN_UP(size, (size_t)CN_CACHE_LINE));

	assert_non_null(p);
	return memset(p, 0, size);
}

static void open_node(uint32_t i)
{
	struct ring_node *n = &ring[i];
	struct cn_pool_conf pool = {
		.n = FRAMES, .n_reserve = 16, .elem_size = CN_POOL_ELEM, .home = CN_PLANE_CONTROL};
	struct cn_channel_conf channel = {
		.size = sizeof channel, .n_frames = 2 * FRAMES, .n_other = 64};
	struct cn_core_conf core = {.size = sizeof core,
		.delivery = &delivery_ops,
		.delivery_env = n,
		.source = &source_ops,
		.source_env = n,
		.idle = CN_IDLE_SPIN,
		.check_ns = CN_MS(500)};
	struct cn_effects_conf effects = {.size = sizeof effects};
	struct cn_transport_caps caps;

	if (bed_open(i + 1, RING_NODES) != 0) {
		fail_msg("node %u: %s", i + 1, bed_errbuf);
	}
	bed[i].ops->caps(bed[i].t, &caps);
	n->control_mem = zeroed(cn_pool_size(&pool));
	n->control_pool = cn_pool_init(n->control_mem, &pool);
	assert_int_equal(cn_channel_open(&channel, &n->channel), 0);
	n->recorder = cn_recorder_init(zeroed(cn_recorder_size(RECORDS)), RECORDS);
	n->page = zeroed(sizeof *n->page);
	cn_stats_init(n->page);
	bed[i].ops->page_names(bed[i].t, n->page);
	cn_totem_conf_default(&core.totem);
	core.totem.me = i + 1;
	core.totem.mcast_max = caps.mcast_max;
	core.totem.merge_busy = !caps.multicast;
	core.transport_ops = bed[i].ops;
	core.transport = bed[i].t;
	core.pool = bed[i].pool;
	core.channel = n->channel;
	core.recorder = n->recorder;
	core.page = n->page;
	assert_int_equal(cn_core_open(&core, &n->core), 0);
	cn_memb_conf_default(&effects.memb);
	effects.memb.totem = core.totem;
	effects.memb.window_frames = 256;
	effects.channel = n->channel;
	effects.pool = n->control_pool;
	assert_int_equal(cn_effects_open(&effects, &effects_ops, n, &n->effects), 0);
}

void ring_open(enum cn_rdma_data data)
{
	memset(ring, 0, sizeof ring);
	bed_conf.data = data;
	bed_frames = FRAMES;
	for (uint32_t i = 0; i < RING_NODES; i++) {
		open_node(i);
	}
	ring_wait_members(RING_NODES);
}

void ring_close(void)
{
	for (uint32_t i = 0; i < RING_NODES; i++) {
		struct ring_node *n = &ring[i];

		cn_core_close(n->core);
		cn_effects_close(n->effects);
		cn_channel_close(n->channel);
		bed[i].ops->close(bed[i].t);
		bed[i].t = NULL;
		free(bed[i].pool_mem);
		free(n->control_mem);
		free(n->recorder);
		free(n->page);
	}
	bed_end();
}

void ring_turn(cn_ns span)
{
	for (uint32_t i = 0; i < RING_NODES; i++) {
		struct ring_node *n = &ring[i];

		bed_manage(i + 1);
		(void)cn_core_step(n->core, bed_now);
		if (n->persist != 0) {
			uint64_t seq = n->persist;

			n->persist = 0;
			cn_effects_persisted(n->effects, seq, bed_now);
		}
		(void)cn_effects_poll(n->effects, bed_now, 64);
	}
	fabric_tick();
	bed_now += span;
}

void ring_wait_members(uint32_t n)
{
	uint32_t ready = 0;

	for (uint32_t turn = 0; ready != n; turn++) {
		assert_true(turn < TURNS_MAX);
		ring_turn(CN_MS(1));
		ready = 0;
		for (uint32_t i = 0; i < n; i++) {
			ready += ring[i].n_members == n && ring[i].n_synced == n;
		}
	}
}

void ring_drain(void)
{
	uint32_t before = 0;
	uint32_t quiet = 0;

	for (uint32_t turn = 0; quiet < 200; turn++) {
		uint32_t waiting = 0;
		uint32_t delivered = 0;

		assert_true(turn < TURNS_MAX);
		ring_turn(CN_US(100));
		for (uint32_t i = 0; i < RING_NODES; i++) {
			waiting += ring[i].n_waiting;
			delivered += ring[i].n_log;
		}
		quiet = waiting == 0 && delivered == before ? quiet + 1 : 0;
		before = delivered;
	}
}

uint64_t ring_counter(const char *name)
{
	uint64_t sum = 0;

	for (uint32_t turn = 0; turn < 300; turn++) {
		ring_turn(CN_MS(1)); /* until the pages are published */
	}
	for (uint32_t i = 0; i < RING_NODES; i++) {
		const struct cn_stat *s = cn_stats_page_find(ring[i].page, name);

		bed[i].ops->page_publish(bed[i].t, ring[i].page);
		assert_non_null(s);
		sum += s->value;
	}
	return sum;
}
