/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The ordering core, fed with anything. An input is a list of steps, each a byte that says what
 * happens and, for a frame, its length (u16) and its bytes: frames that claim to be of the ring
 * (their ring id is put right, so that they get past the door), frames as they are, time, messages
 * of our own, the end of synchronisation (of odd length: the token may be parked; 7: the ring is
 * hot; from 8 on: it is shared, with congestion control and interleaved frames). Whatever comes,
 * the invariants hold, and every frame is put back exactly once.
 */
#include "tests/fuzz/fuzz.h"

#include "dataplane/totem/totem.h"
#include "dataplane/totem/wire.h"
#include "rings/base/assert.h"
#include "tests/unit/support/ring_defaults.h"

#include <stdlib.h>
#include <string.h>

#define STEPS_MAX 200u
#define N_SLOTS   6u

/** All of one run. */
static struct {
	uint8_t mem[256 * 1024] __attribute__((aligned(CN_CACHE_LINE)));
	struct cn_window_slot slots[CN_WINDOW_SLOTS];
	struct cn_ring ring;
	struct cn_install in;
	uint8_t *buffers[N_SLOTS];
	struct cn_totem *t;
	cn_ns now;
	uint32_t n_frames;
	uint32_t waits;      /**< messages of our own */
	bool short_messages; /**< they can be offered */
	bool safe_messages;
	bool down;
} w;

static struct cn_frame *frame_new(uint32_t len)
{
	struct cn_frame *f = calloc(1, sizeof *f + len);

	cn_assert(f != NULL);
	f->buf = (uint8_t *)(f + 1);
	f->data = f->buf;
	f->len = f->total = f->cap = len;
	f->refs = 1;
	w.n_frames++;
	return f;
}

static void op_put(void *env, struct cn_frame *f)
{
	(void)env;
	cn_assert(f->refs != 0);
	if (--f->refs == 0) {
		free(f);
		w.n_frames--;
	}
}

static struct cn_frame *op_alloc(void *env, uint32_t len, bool reserve)
{
	(void)env;
	(void)reserve;
	return frame_new(len);
}

static void op_tx(void *env, struct cn_frame *f, uint32_t to)
{
	(void)env;
	(void)to;
	cn_assert(f->refs != 0 && f->len == f->total && f->len <= 1427);
}

static const struct cn_out *op_next(void *env, enum cn_out_set set)
{
	static const uint8_t bytes[2000];
	static struct cn_out out = {.head = bytes, .head_len = 5, .body = bytes + 5};

	(void)env;
	(void)set;
	out.safe = w.safe_messages;
	out.body_len = w.short_messages ? 64 : 1900;
	return w.waits != 0 ? &out : NULL;
}

static void op_done(void *env, enum cn_out_set set)
{
	(void)env;
	(void)set;
	cn_assert(w.waits != 0);
	w.waits--;
}

static bool op_interleave(void *env, struct cn_batch_space *space)
{
	(void)env;
	for (uint32_t i = 0; i < w.waits % 3; i++) {
		cn_batch_space_put(
			space, &(struct cn_out){.head = (const uint8_t *)"short", .head_len = 5});
	}
	return w.waits % 2 != 0;
}

static void op_mark(void *env)
{
	(void)env; /* op_next() takes every message for a marked one */
}

static uint32_t op_backlog(void *env, enum cn_out_set set)
{
	(void)env;
	(void)set;
	return w.waits * 1905;
}

static bool op_is_last(void *env)
{
	(void)env;
	return w.waits == 1;
}

static void op_deliver(void *env, const struct cn_msg *m)
{
	volatile uint8_t sum = 0;

	(void)env;
	for (uint32_t i = 0; i < m->len; i++) {
		sum = (uint8_t)(sum + m->data[i]); /* all of it can be read */
	}
}

static void op_conf(void *env, const struct cn_conf_change *c)
{
	(void)env;
	(void)c;
}

static void op_installed(void *env, struct cn_install *in)
{
	(void)env;
	cn_assert(in == &w.in);
}

static void op_down(void *env, struct cn_ring *r, enum cn_down why, struct cn_frame *trigger)
{
	(void)why;
	cn_assert(r == &w.ring);
	w.down = true;
	if (trigger != NULL) {
		op_put(env, trigger);
	}
}

static const struct cn_totem_ops ops = {
	.alloc = op_alloc,
	.put = op_put,
	.tx = op_tx,
	.next = op_next,
	.done = op_done,
	.backlog = op_backlog,
	.is_last = op_is_last,
	.interleave = op_interleave,
	.mark = op_mark,
	.deliver = op_deliver,
	.conf = op_conf,
	.installed = op_installed,
	.down = op_down,
};

static void begin(void)
{
	static const uint32_t members[] = {1, 2, 3};
	struct cn_totem_conf conf;

	for (uint32_t i = 0; i < N_SLOTS && w.buffers[i] == NULL; i++) {
		w.buffers[i] = malloc(CN_SLOT_BYTES);
	}
	cn_totem_conf_default(&conf);
	conf.me = 2;
	cn_assert(cn_totem_size(&conf) <= sizeof w.mem);
	cn_window_init(&w.ring.win, w.slots, 1000);
	cn_ring_init(&w.ring, (struct cn_ring_id){.rep = 1, .seq = 9}, 2, members, 3);
	w.in = (struct cn_install){.ring = &w.ring, .slots = w.buffers, .n_slots = N_SLOTS};
	w.now = 1;
	w.waits = 0;
	w.short_messages = false;
	w.safe_messages = false;
	w.down = false;
	w.t = cn_totem_init(w.mem, &conf, &ops, NULL);
	cn_totem_install(w.t, &w.in, w.now);
}

/** Where the ring id of this type of message stands; 0: it has none. */
static uint32_t ring_id_at(uint8_t type)
{
	switch (type) {
	case CN_WIRE_TOKEN:
		return 29;
	case CN_WIRE_MCAST:
		return 25;
	case CN_WIRE_MERGE_DETECT:
		return 17;
	case CN_WIRE_HOLD_CANCEL:
		return 13;
	default:
		return 0;
	}
}

static void give_frame(const uint8_t *data, uint32_t len, bool put_right)
{
	struct cn_frame *f = frame_new(len);
	uint32_t at;

	memcpy(f->data, data, len);
	if (put_right && len >= CN_WIRE_HEADER_LEN) {
		memcpy(f->data, "\x70\xc0\3", 3);
		at = ring_id_at(f->data[3]);
		if (at != 0 && len >= at + 12) {
			memcpy(f->data + at, "\1\0\0\0\x9\0\0\0\0\0\0\0", 12);
		}
		if (f->data[3] == CN_WIRE_TOKEN && len >= 21) {
			uint32_t token_seq = w.ring.token_seq + 1;

			memcpy(f->data + 17, &token_seq, 4);
		}
	}
	(void)cn_totem_on_frame(w.t, f, w.now); /* any verdict is right; the ring is there */
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct cn_limits limits = {.window_size = 50, .max_messages = 17};
	size_t at = 0;

	begin();
	for (uint32_t i = 0; i < STEPS_MAX && at + 3 <= size && !w.down; i++) {
		uint8_t op = data[at] % 8;
		uint32_t len = data[at + 1] | (uint32_t)data[at + 2] << 8;

		at += 3;
		w.now += 1000;
		if (op == 0) {
			w.now += (cn_ns)len * 100000;
			cn_totem_on_time(w.t, w.now);
		} else if (op == 1) {
			w.waits += len % 8;
			cn_totem_kick(w.t, w.now);
		} else if (op == 2) {
			limits.features =
				CN_FEATURE_SAFE | (len % 2 != 0 ? CN_FEATURE_PARK : 0) |
				(len % 4 == 3 ? CN_FEATURE_FRAME_HANDOVER : 0) |
				(len % 8 == 7 ? CN_FEATURE_HOT : 0) |
				(len % 8 == 7 && len >= 16 ? CN_FEATURE_HOT_SAFE : 0) |
				(len >= 8 ? CN_FEATURE_CONGESTION | CN_FEATURE_INTERLEAVE : 0);
			cn_totem_traffic(w.t, len >= 8 ? CN_TRAFFIC_MIXED : CN_TRAFFIC_LIGHT);
			w.short_messages |= len % 8 == 7 && w.waits == 0;
			w.safe_messages |= len % 8 == 7 && len >= 32 && w.waits == 0;
			cn_totem_sync_done(w.t, &limits);
		} else {
			len = CN_MIN(len, (uint32_t)(size - at));
			give_frame(data + at, len, op != 3);
			at += len;
		}
		if (i % 16 == 15) {
			cn_totem_check(w.t);
		}
	}
	cn_totem_check(w.t);
	if (!w.down) {
		(void)cn_totem_release(w.t); /* it is w.ring */
	}
	for (uint32_t i = 0; i < CN_WINDOW_SLOTS && w.n_frames != 0; i++) {
		if (w.slots[i].frame != NULL) {
			op_put(NULL, w.slots[i].frame);
		}
	}
	cn_assert(w.n_frames == 0);
	return 0;
}
