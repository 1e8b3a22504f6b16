/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * One node for tests of the poll core. See world.h.
 */
#include "tests/unit/core/world.h"

#include "dataplane/core/stats.h"
#include "rings/base/assert.h"
#include "tests/unit/support/ring_defaults.h"

#include <stdlib.h>
#include <string.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after the four that it wants before it */
#include <cmocka.h>

/** Own node id. */
#define ME 1u
/** Records of the flight recorder. */
#define RECORDS 256u
/** Frames that a ring's window holds. */
#define WINDOW 256u

/** The message that ends a synchronisation. */
static const uint8_t sync_text[] = "synchronised";

/* Delivery. */

static bool dl_ready(void *env)
{
	return !((struct world *)env)->not_ready;
}

static void dl_message(void *env, const struct cn_msg *m)
{
	struct world *w = env;
	uint32_t number;

	cn_assert(m->node == ME);
	if (m->len == sizeof sync_text && memcmp(m->data, sync_text, m->len) == 0) {
		struct cn_limits limits = {
			.window_size = 100, .max_messages = 50, .features = w->features};
		w->n_synced++;
		cn_core_sync_done(w->core, &limits);
		return;
	}
	memcpy(&number, m->data, sizeof number);
	cn_assert(number == w->next_number);
	w->next_number++;
	w->n_delivered++;
}

static void dl_conf(void *env, const struct cn_conf_change *c)
{
	struct world *w = env;

	if (c->kind == CN_CONF_TRANSITIONAL) {
		w->n_trans++;
		return;
	}
	w->n_regular++;
	w->n_members = c->n_members;
	w->sync_waits = true;
	w->not_ready |= w->stops;
	w->stops = false;
}

static const struct cn_out *dl_sync_next(void *env)
{
	static const struct cn_out out = {.head = sync_text, .head_len = sizeof sync_text};

	return ((struct world *)env)->sync_waits ? &out : NULL;
}

static void dl_sync_sent(void *env)
{
	((struct world *)env)->sync_waits = false;
}

static uint32_t dl_sync_backlog(void *env)
{
	return ((struct world *)env)->sync_waits ? sizeof sync_text : 0;
}

static void dl_command(void *env, const struct cn_channel_item *it)
{
	struct world *w = env;

	w->n_commands++;
	w->command = *it;
}

static const struct cn_delivery_ops delivery_ops = {
	.ready = dl_ready,
	.message = dl_message,
	.conf = dl_conf,
	.sync_next = dl_sync_next,
	.sync_sent = dl_sync_sent,
	.sync_backlog = dl_sync_backlog,
	.command = dl_command,
};

/* Source. */

static uint32_t src_poll(void *env, cn_ns now)
{
	struct world *w = env;
	uint32_t fresh = w->n_waiting > w->n_seen;

	(void)now;
	w->n_polls++;
	w->n_seen = w->n_waiting;
	return fresh;
}

static void src_show(void *env, uint32_t max)
{
	struct world *w = env;

	if (max == UINT32_MAX) {
		return; /* at the end of a step, as always */
	}
	w->n_shown++;
	w->sent_at_show = w->net->n_sent;
}

static const struct cn_out *src_next(void *env)
{
	struct world *w = env;

	if (w->n_seen == 0) {
		return NULL;
	}
	memcpy(w->head, &w->next_out, sizeof w->next_out);
	w->out = (struct cn_out){.head = w->head,
		.head_len = sizeof w->head,
		.body = w->body,
		.body_len = w->body_len};
	return &w->out;
}

static void src_sent(void *env)
{
	struct world *w = env;

	w->next_out++;
	w->n_waiting--;
	w->n_seen--;
}

static uint32_t src_backlog(void *env)
{
	struct world *w = env;

	return w->n_waiting * (uint32_t)(sizeof w->head + w->body_len);
}

static uint32_t src_slow(void *env)
{
	(void)env;
	return 0;
}

static cn_ns src_deadline(void *env)
{
	(void)env;
	return CN_NEVER;
}

static bool src_arm(void *env)
{
	(void)env;
	return true;
}

static void src_disarm(void *env, bool rung)
{
	(void)env;
	(void)rung;
}

static int src_fd(void *env)
{
	(void)env;
	return -1;
}

static const struct cn_source_ops source_ops = {
	.poll = src_poll,
	.show = src_show,
	.next = src_next,
	.sent = src_sent,
	.backlog = src_backlog,
	.slow = src_slow,
	.deadline = src_deadline,
	.arm = src_arm,
	.disarm = src_disarm,
	.fd = src_fd,
};

/* Host. */

static void ef_persist(void *env, uint64_t ring_seq)
{
	((struct world *)env)->persist = ring_seq;
}

static void ef_trace(void *env, const struct cn_memb_trace *t)
{
	(void)t;
	((struct world *)env)->n_traces++;
}

static void ef_installing(void *env, const struct cn_install *in)
{
	(void)env;
	cn_assert(in->ring != NULL);
}

static void ef_event(void *env, const struct cn_channel_item *it)
{
	struct world *w = env;

	w->n_events++;
	w->event = *it;
}

static void ef_link_state(void *env, uint32_t state)
{
	(void)state;
	((struct world *)env)->n_link_states++;
}

static void ef_slot_idle(void *env, void *slot)
{
	memset(slot, 0xee, CN_SLOT_BYTES); /* what was in it may go */
	((struct world *)env)->n_idle_slots++;
}

static void ef_no_memory(void *env, size_t bytes)
{
	assert_true(bytes >= sizeof(struct cn_ring));
	((struct world *)env)->n_no_memory++;
}

static const struct cn_effects_ops effects_ops = {
	.persist = ef_persist,
	.trace = ef_trace,
	.installing = ef_installing,
	.event = ef_event,
	.slot_idle = ef_slot_idle,
	.link_state = ef_link_state,
	.no_memory = ef_no_memory,
};

/* Open and close. */

static void *aligned(size_t size)
{
	void *p = aligned_alloc(CN_CACHE_LINE, CN_ALIGN_UP(size, (size_t)CN_CACHE_LINE));

	assert_non_null(p);
	memset(p, 0, size);
	return p;
}

static uint32_t open_pools(struct world *w, const struct world_want *want)
{
	uint32_t n[2] = {want->data_frames != 0 ? want->data_frames : 2048, 1024};

	for (enum cn_plane p = CN_PLANE_DATA; p <= CN_PLANE_CONTROL; p++) {
		struct cn_pool_conf conf = {
			.n = n[p], .n_reserve = 8, .elem_size = CN_POOL_ELEM, .home = p};
		w->mem[p] = aligned(cn_pool_size(&conf));
		w->pool[p] = cn_pool_init(w->mem[p], &conf);
	}
	return n[0] + n[1];
}

static void open_effects(struct world *w)
{
	struct cn_effects_conf conf = {
		.size = sizeof conf, .channel = w->channel, .pool = w->pool[CN_PLANE_CONTROL]};

	cn_memb_conf_default(&conf.memb);
	conf.memb.totem.me = ME;
	conf.memb.ring_seq = 4;
	conf.memb.window_frames = WINDOW;
	assert_int_equal(cn_effects_open(&conf, &effects_ops, w, &w->effects), 0);
}

void world_open(struct world *w, const struct world_want *want)
{
	struct cn_channel_conf channel = {.size = sizeof channel,
		.n_other = want->n_other != 0 ? want->n_other : 64,
		.wakeups = want->wakeups};
	struct cn_core_conf conf = {.size = sizeof conf,
		.transport_ops = &fake_ops,
		.delivery = &delivery_ops,
		.delivery_env = w,
		.source = &source_ops,
		.show_first = want->show_first,
		.multicast = want->multicast,
		.source_env = w,
		.idle = CN_IDLE_BLOCK,
		.check_ns = CN_MS(500)};

	memset(w, 0, sizeof *w);
	w->now = CN_SEC(100);
	w->body_len = 100;
	channel.n_frames = open_pools(w, want);
	assert_int_equal(cn_channel_open(&channel, &w->channel), 0);
	w->net = fake_open(w->pool[CN_PLANE_DATA], ME);
	w->net->follow = true;
	w->net->state = want->down ? CN_LINK_DOWN : CN_LINK_UP;
	w->recorder = cn_recorder_init(aligned(cn_recorder_size(RECORDS)), RECORDS);
	w->page = aligned(sizeof *w->page);
	cn_stats_init(w->page);
	cn_totem_conf_default(&conf.totem);
	conf.totem.me = ME;
	conf.transport = fake_of(w->net);
	conf.pool = w->pool[CN_PLANE_DATA];
	conf.channel = w->channel;
	conf.recorder = w->recorder;
	conf.page = w->page;
	assert_int_equal(cn_core_open(&conf, &w->core), 0);
	if (!want->no_effects) {
		open_effects(w);
	}
}

void world_close(struct world *w)
{
	cn_core_close(w->core);
	cn_effects_close(w->effects);
	fake_ops.close(fake_of(w->net));
	cn_channel_close(w->channel);
	for (uint32_t i = 0; i < 2; i++) {
		cn_pool_check(w->pool[i]);
		(void)cn_pool_fini(w->pool[i]); /* a ring may hold some: the cases count them */
		free(w->mem[i]);
	}
	free(w->recorder);
	free(w->page);
}

/* Running. */

static uint32_t control_turn(struct world *w)
{
	uint32_t work = 0;

	if (w->effects == NULL) {
		return 0;
	}
	if (w->persist != 0 && !w->disk_stuck) {
		w->persisted = w->persist;
		w->persist = 0;
		cn_effects_persisted(w->effects, w->persisted, w->now);
		work++;
	}
	return work + cn_effects_poll(w->effects, w->now, 64);
}

void world_settle(struct world *w)
{
	uint32_t work = 1;

	for (uint32_t turn = 0; work != 0; turn++) {
		assert_true(turn < 100000);
		work = cn_core_step(w->core, w->now);
		work += control_turn(w);
	}
}

void world_run(struct world *w, cn_ns span)
{
	cn_ns end = w->now + span;

	world_settle(w);
	while (w->now < end) {
		cn_ns at = cn_core_deadline(w->core);
		if (w->effects != NULL) {
			at = cn_ns_min(at, cn_effects_deadline(w->effects));
		}
		w->now = cn_ns_min(end, at > w->now ? at : w->now + CN_US(1));
		world_settle(w);
	}
}

void world_form(struct world *w)
{
	uint32_t before = w->n_synced;

	for (uint32_t i = 0; i < 1000 && w->n_synced == before; i++) {
		world_run(w, CN_MS(10));
	}
	assert_int_equal(w->n_synced, before + 1);
}

uint32_t world_used(const struct world *w, enum cn_plane plane)
{
	struct cn_pool_stats s;

	cn_pool_stats(w->pool[plane], &s);
	return s.n_used;
}
