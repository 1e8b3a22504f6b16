/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Carries membership's effects out over the channel, and turns the channel's events into
 * membership's. Memory for rings and install objects comes from the heap here, never on the data
 * path.
 *
 * Frames that arrive at the data plane just before it takes an install object off the channel come
 * to us although the ring is no longer ours: they go back by CN_CMD_FRAME.
 */
#include "controlplane/host/effects.h"

#include "dataplane/totem/pack.h"
#include "rings/base/assert.h"
#include "rings/base/prefault.h"
#include "rings/ring/pool.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

/** Events taken from the channel at a time. */
#define EVENT_BURST 64u
/** Most rings: old, being formed, given up, on the way back from the data plane; some slack. */
#define RINGS_MAX 8u
/** Install objects at most that are on their way there or back. */
#define INSTALLS_MAX 8u

/** A ring with its window, in one piece of memory. */
struct ring_mem {
	struct cn_ring ring; /**< first, so that a ring is its memory */
	struct cn_window_slot slots[CN_WINDOW_SLOTS];
};

struct cn_effects_host {
	struct cn_effects_conf conf;
	const struct cn_effects_ops *ops;
	void *env;
	struct cn_memb *memb;
	void *memb_mem;
	bool started;
	bool leaving;
	bool left;
	bool prefaults;
	uint32_t n_rings;
	struct cn_ring *rings[RINGS_MAX]; /**< all there are, wherever they are now */
	uint32_t n_spare;
	struct cn_ring *spare[RINGS_MAX];          /**< those that nobody uses */
	struct cn_install *installs[INSTALLS_MAX]; /**< all there are; NULL: free place */
	uint32_t n_slots;                          /**< assembly buffers that there are */
	uint32_t n_given; /**< of them, those that the data plane has been given */
	uint8_t *slots[CN_PACK_SLOTS];
	struct cn_effects effects; /**< of the running step */
};

/* Memory for membership. */

static struct cn_frame *op_frame_alloc(void *env, uint32_t len)
{
	struct cn_effects_host *h = env;
	struct cn_frame *f = cn_pool_alloc(h->conf.pool, len, CN_POOL_RESERVE);

	if (f == NULL) {
		return NULL;
	}
	f->refs = 1;
	return cn_pool_spill(h->conf.pool, f);
}

static void tell_no_memory(struct cn_effects_host *h, size_t bytes)
{
	if (h->ops->no_memory != NULL) {
		h->ops->no_memory(h->env, bytes);
	}
}

/** Zeroed memory that the poll thread will use. */
static void *alloc_for_data(const struct cn_effects_host *h, size_t len)
{
	void *mem = calloc(1, len);

	if (mem != NULL && h->prefaults) {
		(void)cn_prefault(mem, len, true);
	}
	return mem;
}

static struct cn_ring *op_ring_alloc(void *env)
{
	struct cn_effects_host *h = env;
	struct ring_mem *m;

	if (h->n_spare != 0) {
		return h->spare[--h->n_spare];
	}
	if (h->n_rings == RINGS_MAX) {
		return NULL;
	}
	m = alloc_for_data(h, sizeof *m);
	if (m == NULL) {
		tell_no_memory(h, sizeof *m);
		return NULL;
	}
	h->rings[h->n_rings++] = &m->ring;
	cn_window_init(&m->ring.win, m->slots, h->conf.memb.window_frames);
	return &m->ring;
}

static void op_ring_free(void *env, struct cn_ring *r)
{
	struct cn_effects_host *h = env;

	cn_assert(r->win.n_held == 0 && h->n_spare < h->n_rings);
	h->spare[h->n_spare++] = r;
}

/** Notes an install object; false: too many are under way. */
static bool track_install(struct cn_effects_host *h, struct cn_install *from, struct cn_install *to)
{
	for (uint32_t i = 0; i < INSTALLS_MAX; i++) {
		if (h->installs[i] == from) {
			h->installs[i] = to;
			return true;
		}
	}
	return false;
}

static void op_install_free(void *env, struct cn_install *in)
{
	struct cn_effects_host *h = env;

	if (in == NULL) {
		return;
	}
	(void)track_install(h, in, NULL); /* it is there, or was never noted */
	free(in->slots);
	free(in);
}

/** Makes buffers until there are n. */
static bool make_slots(struct cn_effects_host *h, uint32_t n)
{
	while (h->n_slots < n) {
		uint8_t *slot = malloc(CN_SLOT_BYTES);
		if (slot == NULL) {
			return false;
		}
		h->slots[h->n_slots++] = slot;
	}
	return true;
}

/**
 * Names the buffers that the data plane lacks of `want`; it keeps those it was given before. What
 * an install object names is given only when it is handed over: a recovery that is interrupted
 * leaves its buffers to the next one. @return false: no memory
 */
static bool add_slots(struct cn_effects_host *h, struct cn_install *in, uint32_t want)
{
	if (want <= h->n_given) {
		return true;
	}
	in->slots = calloc(want - h->n_given, sizeof in->slots[0]);
	if (in->slots == NULL || !make_slots(h, want)) {
		return false;
	}
	in->n_slots = want - h->n_given;
	memcpy(in->slots, &h->slots[h->n_given], in->n_slots * sizeof in->slots[0]);
	return true;
}

/** Two assembly buffers a member, and one that can be here to have its memory given back. */
static struct cn_install *op_install_alloc(void *env, uint32_t n_members)
{
	struct cn_effects_host *h = env;
	struct cn_install *in = alloc_for_data(h, sizeof *in);

	if (in == NULL || !track_install(h, NULL, in)) {
		free(in);
		return NULL;
	}
	if (!add_slots(h, in, CN_PACK_SETS * n_members + 1)) {
		op_install_free(h, in);
		tell_no_memory(h, (CN_PACK_SETS * n_members + 1) * (size_t)CN_SLOT_BYTES);
		return NULL;
	}
	return in;
}

static const struct cn_memb_ops memb_ops = {
	.frame_alloc = op_frame_alloc,
	.ring_alloc = op_ring_alloc,
	.ring_free = op_ring_free,
	.install_alloc = op_install_alloc,
	.install_free = op_install_free,
};

/* Effects. */

/** Commands that must not be lost always have room by the channel's size. */
static void command(struct cn_effects_host *h, const struct cn_channel_item *it)
{
	bool sent = cn_channel_command(h->conf.channel, it);

	cn_assert(sent);
}

/** A frame goes home through the data plane: whatever was lent before it has been sent by then. */
static void put_frame(struct cn_effects_host *h, struct cn_frame *f)
{
	command(h, &(struct cn_channel_item){.kind = CN_CMD_PUT, .frame = f});
}

static void execute_one(struct cn_effects_host *h, const struct cn_effect *e)
{
	struct cn_channel_item it = {.send = {.frame = e->frame, .to = e->to}};

	switch (e->kind) {
	case CN_EF_SEND:
		it.kind = e->last ? CN_CMD_SEND_LAST : CN_CMD_SEND;
		if (!cn_channel_command(h->conf.channel, &it) && e->last) {
			put_frame(h, e->frame); /* as if lost on the wire */
		}
		break;
	case CN_EF_PUT:
		put_frame(h, e->frame);
		break;
	case CN_EF_PERSIST:
		h->ops->persist(h->env, e->ring_seq);
		break;
	case CN_EF_INSTALL:
		h->ops->installing(h->env, e->install);
		h->n_given += e->install->n_slots;
		command(h,
			&(struct cn_channel_item){.kind = CN_CMD_INSTALL, .install = e->install});
		break;
	case CN_EF_CHECK:
		command(h, &(struct cn_channel_item){.kind = CN_CMD_CHECK});
		break;
	case CN_EF_TRACE:
		h->ops->trace(h->env, &e->trace);
		break;
	}
}

static enum cn_verdict step_and_tell(
	struct cn_effects_host *h, const struct cn_memb_event *ev, cn_ns now)
{
	enum cn_verdict v;

	h->effects.n = 0;
	v = cn_memb_step(h->memb, ev, now, &h->effects);
	cn_assert(h->effects.n <= CN_EFFECTS_MAX);
	for (uint32_t i = 0; i < h->effects.n; i++) {
		execute_one(h, &h->effects.e[i]);
	}
	return v;
}

static void step(struct cn_effects_host *h, const struct cn_memb_event *ev, cn_ns now)
{
	(void)step_and_tell(h, ev, now); /* counted inside */
}

/** @return true if it is news: the node was one of the ring's */
static bool suspect(struct cn_effects_host *h, uint32_t node, cn_ns now)
{
	return step_and_tell(h, &(struct cn_memb_event){.kind = CN_EV_SUSPECT, .node = node},
		       now) == CN_OK;
}

static void step_kind(struct cn_effects_host *h, enum cn_memb_event_kind kind, cn_ns now)
{
	step(h, &(struct cn_memb_event){.kind = kind}, now);
}

/* Events. */

static void finish_leave(struct cn_effects_host *h, cn_ns now)
{
	if (!h->left) {
		h->left = true;
		step_kind(h, CN_EV_LEAVE, now);
	}
}

static void event_down(struct cn_effects_host *h, const struct cn_channel_item *it, cn_ns now)
{
	struct cn_memb_event ev = {.kind = CN_EV_RING_DOWN,
		.ring = it->down.ring,
		.why = it->down.why,
		.frame = it->down.trigger};

	if (ev.ring != NULL) {
		step(h, &ev, now);
	}
	if (h->leaving) {
		finish_leave(h, now);
	}
}

static void event_frame(struct cn_effects_host *h, const struct cn_channel_item *it, cn_ns now)
{
	struct cn_memb_event ev = {.kind = CN_EV_FRAME,
		.frame = it->received.frame,
		.waited = now - CN_MIN(it->received.at, now)};

	if (cn_memb_state(h->memb) == CN_STATE_OPERATIONAL) {
		command(h, &(struct cn_channel_item){.kind = CN_CMD_FRAME, .frame = ev.frame});
		return;
	}
	step(h, &ev, now);
}

static void event_link(struct cn_effects_host *h, uint32_t state, cn_ns now)
{
	h->ops->link_state(h->env, state);
	if (!h->started) {
		cn_effects_start(h, now);
	} else if (cn_memb_state(h->memb) == CN_STATE_OPERATIONAL) {
		cn_effects_reform(h); /* who is there may have changed */
	} else if (!h->left) {
		step_kind(h, CN_EV_IFACE, now);
	}
}

/** A member that is gone takes the ring with it: it forms anew without waiting for a timeout. */
static void event_suspect(struct cn_effects_host *h, uint32_t node, cn_ns now)
{
	bool operational = cn_memb_state(h->memb) == CN_STATE_OPERATIONAL;

	if (suspect(h, node, now) && operational && !h->leaving) {
		cn_effects_reform(h);
	}
}

static void take_event(struct cn_effects_host *h, const struct cn_channel_item *it, cn_ns now)
{
	switch (it->kind) {
	case CN_EVT_DOWN:
		event_down(h, it, now);
		break;
	case CN_EVT_FRAME:
		event_frame(h, it, now);
		break;
	case CN_EVT_PUT:
		cn_pool_put(h->conf.pool, it->frame);
		break;
	case CN_EVT_INSTALLED:
		step(h, &(struct cn_memb_event){.kind = CN_EV_INSTALLED, .install = it->install},
			now);
		break;
	case CN_EVT_LINK:
		event_link(h, it->link, now);
		break;
	case CN_EVT_SUSPECT:
		event_suspect(h, it->suspect, now);
		break;
	case CN_EVT_PROPOSAL:
		if (h->ops->suspension != NULL) {
			h->ops->suspension(h->env, it->proposal->suspended);
		}
		step(h, &(struct cn_memb_event){.kind = CN_EV_PROPOSAL, .proposal = it->proposal},
			now);
		command(h, &(struct cn_channel_item){.kind = CN_CMD_PROPOSAL});
		break;
	case CN_EVT_PING:
		command(h, &(struct cn_channel_item){.kind = CN_CMD_PONG});
		break;
	case CN_EVT_SLOT:
		if (h->ops->slot_idle != NULL && !h->prefaults) {
			h->ops->slot_idle(h->env, it->slot);
		}
		command(h, &(struct cn_channel_item){.kind = CN_CMD_SLOT, .slot = it->slot});
		break;
	default:
		h->ops->event(h->env, it);
		break;
	}
}

uint32_t cn_effects_poll(struct cn_effects_host *h, cn_ns now, uint32_t max)
{
	struct cn_channel_item items[EVENT_BURST];
	uint32_t done = 0;

	while (done < max) {
		uint32_t n =
			cn_channel_events(h->conf.channel, items, CN_MIN(max - done, EVENT_BURST));
		for (uint32_t i = 0; i < n; i++) {
			take_event(h, &items[i], now);
		}
		done += n;
		if (n == 0) {
			break;
		}
	}
	if (now >= cn_memb_deadline(h->memb)) {
		step_kind(h, CN_EV_TIME, now);
	}
	return done;
}

cn_ns cn_effects_deadline(const struct cn_effects_host *h)
{
	return cn_memb_deadline(h->memb);
}

void cn_effects_start(struct cn_effects_host *h, cn_ns now)
{
	if (!h->started) {
		h->started = true;
		step_kind(h, CN_EV_IFACE, now);
	}
}

void cn_effects_persisted(struct cn_effects_host *h, uint64_t ring_seq, cn_ns now)
{
	step(h, &(struct cn_memb_event){.kind = CN_EV_PERSISTED, .ring_seq = ring_seq}, now);
}

void cn_effects_persist_failed(struct cn_effects_host *h, uint64_t start_number, cn_ns now)
{
	cn_assert(start_number != 0);
	step(h, &(struct cn_memb_event){.kind = CN_EV_PERSISTED, .start_number = start_number},
		now);
}

void cn_effects_reform(struct cn_effects_host *h)
{
	if (cn_memb_state(h->memb) == CN_STATE_OPERATIONAL) {
		command(h, &(struct cn_channel_item){
				   .kind = CN_CMD_DOWN, .down = {.why = CN_DOWN_ORDER}});
	}
}

void cn_effects_reconf(struct cn_effects_host *h, const struct cn_memb_conf *conf)
{
	h->conf.memb = *conf;
	cn_memb_reconf(h->memb, conf);
}

void cn_effects_leave(struct cn_effects_host *h, cn_ns now)
{
	if (h->leaving) {
		return;
	}
	h->leaving = true;
	if (cn_memb_state(h->memb) == CN_STATE_OPERATIONAL) {
		command(h, &(struct cn_channel_item){
				   .kind = CN_CMD_DOWN, .down = {.why = CN_DOWN_ORDER}});
	} else {
		finish_leave(h, now);
	}
}

bool cn_effects_left(const struct cn_effects_host *h)
{
	return h->left;
}

void cn_effects_suspect(struct cn_effects_host *h, uint32_t node, cn_ns now)
{
	(void)suspect(h, node, now); /* acts when it can */
}

struct cn_memb *cn_effects_memb(struct cn_effects_host *h)
{
	return h->memb;
}

/* Open and close. */

int cn_effects_open(const struct cn_effects_conf *conf, const struct cn_effects_ops *ops, void *env,
	struct cn_effects_host **ret)
{
	struct cn_effects_host *h = calloc(1, sizeof *h);

	cn_assert(conf->size == sizeof *conf);
	if (h == NULL) {
		return -ENOMEM;
	}
	h->conf = *conf;
	h->ops = ops;
	h->env = env;
	h->memb_mem = aligned_alloc(
		CN_CACHE_LINE, CN_ALIGN_UP(cn_memb_size(&conf->memb), (size_t)CN_CACHE_LINE));
	if (h->memb_mem != NULL) {
		h->memb = cn_memb_init(h->memb_mem, &conf->memb, &memb_ops, h);
	}
	if (h->memb == NULL) {
		cn_effects_close(h);
		return -ENOMEM;
	}
	*ret = h;
	return 0;
}

static uint32_t slots_for(uint32_t n_nodes)
{
	return CN_MIN(CN_PACK_SETS * n_nodes + 1, CN_PACK_SLOTS);
}

uint64_t cn_effects_prefault_bytes(uint32_t n_nodes)
{
	return (uint64_t)slots_for(n_nodes) * CN_SLOT_BYTES;
}

void cn_effects_prefault(struct cn_effects_host *h, uint32_t n_nodes)
{
	h->prefaults = true;
	(void)make_slots(h, slots_for(n_nodes)); /* op_install_alloc() asks again, and reports it */
	for (uint32_t i = 0; i < h->n_slots; i++) {
		(void)cn_prefault(h->slots[i], CN_SLOT_BYTES, true);
	}
}

void cn_effects_close(struct cn_effects_host *h)
{
	if (h == NULL) {
		return;
	}
	/* The data plane has ended: frames die with their pools, wherever they are. */
	for (uint32_t i = 0; i < h->n_rings; i++) {
		free(h->rings[i]);
	}
	for (uint32_t i = 0; i < INSTALLS_MAX; i++) {
		op_install_free(h, h->installs[i]);
	}
	while (h->n_slots != 0) {
		free(h->slots[--h->n_slots]);
	}
	free(h->memb_mem);
	free(h);
}
