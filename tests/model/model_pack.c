/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Packing against assembly, and assembly against a naive twin. First: random messages of 5 bytes to
 * 1 MiB through packets of random size, over frames of one piece or of many, with messages begun
 * again now and then, come out as they went in. Second: random packets, lies included, have the
 * outcome of a twin that takes one piece at a time.
 */
#include "dataplane/totem/pack.h"
#include "dataplane/totem/wire_layout.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
/* after the four that it wants before it */
#include <cmocka.h>

static uint64_t rng = 0x9E3779B97F4A7C15u;

static uint32_t below(uint32_t n)
{
	rng ^= rng << 13;
	rng ^= rng >> 7;
	rng ^= rng << 17;
	return (uint32_t)((rng >> 16) % n);
}

/* First: there and back. */

#define PATTERN (CN_PACK_MSG_MAX + 4096)

struct loop {
	uint8_t *pattern; /* [PATTERN]; a message is a stretch of it */
	struct cn_out out;
	uint32_t len, off;
	bool waits;
	bool arrived;
	uint64_t n_sent, n_taken;
};

static void draw_message(struct loop *l)
{
	uint32_t top = below(100) == 0 ? CN_PACK_MSG_MAX : below(10) == 0 ? 20000 : 300;

	l->len = 5 + below(top - 4);
	l->off = below(PATTERN - l->len);
	l->out.head = l->pattern + l->off;
	l->out.head_len = 1 + below(CN_MIN(l->len, 40u));
	l->out.body = l->out.head + l->out.head_len;
	l->out.body_len = l->len - l->out.head_len;
	l->out.safe = below(20) == 0;
	l->waits = true;
}

static const struct cn_out *loop_next(void *env, enum cn_out_set set)
{
	struct loop *l = env;

	(void)set;
	return l->waits ? &l->out : NULL;
}

/* What was sent has to arrive with the packet that is being made: expected in a queue. */
#define QUEUE 4096u
static struct {
	uint32_t len, off;
	bool safe;
} queue[QUEUE];

static void loop_done(void *env, enum cn_out_set set)
{
	struct loop *l = env;

	(void)set;
	queue[l->n_sent % QUEUE].len = l->len;
	queue[l->n_sent % QUEUE].off = l->off;
	queue[l->n_sent % QUEUE].safe = l->out.safe;
	l->n_sent++;
	l->waits = false;
	if (below(8) != 0) {
		draw_message(l);
	}
}

static void loop_take(void *arg, const struct cn_msg *m)
{
	struct loop *l = arg;
	uint32_t i = (uint32_t)(l->n_taken % QUEUE);

	assert_true(l->n_taken < l->n_sent);
	assert_int_equal(m->len, queue[i].len);
	assert_memory_equal(m->data, l->pattern + queue[i].off, m->len);
	assert_int_equal(m->safe, queue[i].safe);
	l->n_taken++;
}

/** Gives a packet to the receiver, in one piece or as a chain of short ones. */
static enum cn_verdict give(
	struct cn_pack_rx *rx, struct cn_pack_in *in, uint8_t *bytes, uint32_t len, struct loop *l)
{
	static struct cn_frame chain[64];
	uint32_t piece = below(3) == 0 ? len / 60 + 1 + below(len) : len;
	uint32_t n = 0;

	for (uint32_t at = 0; at < len; at += piece, n++) {
		chain[n] = (struct cn_frame){.data = bytes + at, .len = CN_MIN(piece, len - at)};
		if (n != 0) {
			chain[n - 1].next = &chain[n];
		}
	}
	chain[0].total = len;
	in->frame = chain;
	in->bytes = bytes;
	return cn_pack_receive(rx, in, loop_take, l);
}

static void pack__random_messages__come_out_as_they_went_in(void **state)
{
	static struct cn_pack_rx rx;
	static struct cn_pack_tx tx;
	static const struct cn_totem_ops ops = {.next = loop_next, .done = loop_done};
	struct loop l = {.pattern = malloc(PATTERN)};
	uint8_t *slot = malloc(CN_SLOT_BYTES);
	uint8_t *bytes = malloc(CN_FRAME_MAX);
	struct cn_pack_source src = {.ops = &ops, .env = &l, .set = CN_OUT_NORMAL};

	(void)state;
	for (uint32_t i = 0; i < PATTERN; i++) {
		l.pattern[i] = (uint8_t)below(256);
	}
	cn_pack_tx_init(&tx);
	cn_pack_rx_init(&rx);
	cn_pack_rx_slots(&rx, &slot, 1);
	for (uint32_t i = 0; i < 100000; i++) {
		struct cn_pack_in in = {.node = 3, .set = CN_OUT_NORMAL, .member = true};
		uint32_t top = below(10) == 0 ? CN_FRAME_MAX - CN_WIRE_MCAST_LEN : 1500;
		struct cn_pack_filled f;

		if (!l.waits) {
			draw_message(&l);
		}
		switch (below(4000)) {
		case 0:
			cn_pack_tx_restart(&tx);
			cn_pack_rx_clear(&rx, CN_OUT_NORMAL);
			break;
		case 1:
			cn_pack_tx_alone(&tx);
			break;
		default:
			break;
		}
		f = (struct cn_pack_filled){.len = 16 + below(top - 15), .safe = l.out.safe};
		if (tx.off == 0 || below(2) == 0 ||
			!cn_pack_fill_inner(&tx, &l.out, bytes + CN_WIRE_MCAST_LEN, f.len)) {
			cn_pack_fill(&tx, &src, bytes + CN_WIRE_MCAST_LEN, f.len, &f);
		}
		assert_true(f.len > 10 && f.len <= top);
		in.safe = f.safe;
		assert_int_equal(give(&rx, &in, bytes, f.len + CN_WIRE_MCAST_LEN, &l), CN_OK);
		assert_int_equal(l.n_taken, l.n_sent);
	}
	assert_true(l.n_sent > 5000);
	cn_pack_rx_check(&rx);
	free(l.pattern);
	free(slot);
	free(bytes);
}

/* Second: assembly against the twin. */

/** A receiver's state for one sender. */
struct twin {
	uint8_t data[CN_SLOT_BYTES]; /**< [len] of the message so far */
	uint32_t len;
	uint8_t last;
	bool torn; /**< the message lacks a part */
};

struct digest {
	uint64_t hash;
	uint64_t n;
};

static void digest_add(struct digest *d, const uint8_t *data, uint32_t len)
{
	d->n++;
	d->hash = (d->hash ^ len) * 0x100000001B3u;
	for (uint32_t i = 0; i < len; i++) {
		d->hash = (d->hash ^ data[i]) * 0x100000001B3u;
	}
}

static void digest_take(void *arg, const struct cn_msg *m)
{
	digest_add(arg, m->data, m->len);
}

/** One well-formed packet with n pieces. */
struct drawn {
	uint8_t cont, frag;
	uint32_t n;
	uint16_t lens[8];
	const uint8_t *data;
	uint32_t data_len;
};

static void twin_receive(struct twin *t, const struct drawn *p, struct digest *d)
{
	const uint8_t *piece = p->data;

	t->len = p->cont != 0 ? t->len : 0;
	t->torn = p->cont != 0 && (t->torn || p->cont != t->last);
	t->last = p->frag;
	for (uint32_t i = 0; i < p->n; piece += p->lens[i++]) {
		memcpy(t->data + t->len, piece, p->lens[i]);
		t->len += p->lens[i];
		if (i + 1 < p->n || p->frag == 0) {
			if (!t->torn) {
				digest_add(d, t->data, t->len);
			}
			t->len = 0;
			t->torn = false;
		}
	}
}

static uint32_t encode(const struct drawn *p, uint8_t *dst)
{
	uint16_t n = (uint16_t)p->n;

	memset(dst, 0, 8);
	dst[4] = p->frag;
	dst[5] = p->cont;
	memcpy(dst + 6, &n, 2);
	memcpy(dst + 8, p->lens, 2u * p->n);
	memcpy(dst + 8 + 2u * p->n, p->data, p->data_len);
	return 8 + 2 * p->n + p->data_len;
}

static void draw_packet(struct drawn *p, uint8_t last, const uint8_t *noise)
{
	p->cont = below(4) == 0 ? (uint8_t)below(4) : last;
	p->frag = below(3) == 0 ? 0 : (uint8_t)(below(4) == 0 ? 1 + below(4) : 1);
	if (p->cont != 0 && p->frag != 0 && below(2) == 0) {
		p->frag = (uint8_t)(p->cont % 255 + 1);
	}
	p->n = 1 + below(below(2) == 0 ? 1 : 8);
	p->data_len = 0;
	for (uint32_t i = 0; i < p->n; i++) {
		p->lens[i] = (uint16_t)below(60);
		p->data_len += p->lens[i];
	}
	p->data = noise + below(4096);
}

/** Two senders in two sets. Frames stay for a while, as in a window. */
static void pack_receive__random_packets__as_the_twin(void **state)
{
	static struct cn_pack_rx rx;
	static struct twin twins[4];
	static uint8_t noise[8192];
	static uint8_t window[16][CN_WIRE_MCAST_LEN + 1024];
	uint8_t *slots[CN_ARRAY_LEN(twins)];
	struct digest ours = {0}, theirs = {0};
	uint32_t who = 0, n_inner = 0;

	(void)state;
	for (uint32_t i = 0; i < sizeof noise; i++) {
		noise[i] = (uint8_t)below(256);
	}
	for (size_t i = 0; i < CN_ARRAY_LEN(slots); i++) {
		slots[i] = calloc(1, CN_SLOT_BYTES);
	}
	cn_pack_rx_init(&rx);
	cn_pack_rx_slots(&rx, slots, CN_ARRAY_LEN(slots));
	for (uint32_t seq = 1; seq <= 200000; seq++) {
		uint8_t *bytes = window[seq % CN_ARRAY_LEN(window)];
		struct cn_frame f = {.data = bytes};
		struct cn_pack_in in = {
			.frame = &f, .bytes = bytes, .seq = seq, .member = true, .stays = true};
		struct drawn p;

		cn_pack_rx_release(&rx, seq - (uint32_t)CN_ARRAY_LEN(window));
		who = below(4) == 0 ? below(CN_ARRAY_LEN(twins)) : who;
		in.node = 5 + who % 2;
		in.set = who / 2 == 0 ? CN_OUT_SYNC : CN_OUT_NORMAL;
		draw_packet(&p, twins[who].last, noise);
		f.len = f.total = CN_WIRE_MCAST_LEN + encode(&p, bytes + CN_WIRE_MCAST_LEN);
		if (below(4) != 0 && cn_pack_receive_inner(&rx, &f, in.node, in.set)) {
			n_inner++;
		} else {
			enum cn_verdict v = cn_pack_receive(&rx, &in, digest_take, &ours);

			assert_true(v == CN_OK || v == CN_DROP_FRAGMENT);
		}
		twin_receive(&twins[who], &p, &theirs);
		assert_int_equal(ours.n, theirs.n);
		assert_true(ours.hash == theirs.hash);
	}
	assert_true(ours.n > 100000 && n_inner > 10000);
	cn_pack_rx_check(&rx);
	for (size_t i = 0; i < CN_ARRAY_LEN(slots); i++) {
		free(slots[i]);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(pack__random_messages__come_out_as_they_went_in),
		cmocka_unit_test(pack_receive__random_packets__as_the_twin),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
