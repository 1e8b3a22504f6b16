/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Packing and assembly: exact bytes of packets, and what becomes of packets that do not follow on.
 */
#include "dataplane/totem/pack.h"
#include "dataplane/totem/wire_layout.h"
#include "tests/sim/mutants.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
/* after the four that it wants before it */
#include <cmocka.h>

#define CAP 1410u /* of Corosync's packets on UDP */

/** Messages that wait: one array, all of one content. */
struct source {
	struct cn_out out[400];
	uint32_t first, n;
	uint8_t bytes[400000];
};

static const struct cn_out *next(void *env, enum cn_out_set set)
{
	struct source *s = env;

	(void)set;
	return s->first != s->n ? &s->out[s->first] : NULL;
}

static void done(void *env, enum cn_out_set set)
{
	struct source *s = env;

	(void)set;
	s->first++;
}

/** Has one short message, which came after the last mark. */
static bool interleave(void *env, struct cn_batch_space *space)
{
	(void)env;
	if (!space->marked) {
		memset(space->data, 'x', 8);
		space->lens[space->n++] = 8;
		space->bytes += 8;
	}
	return false;
}

static const struct cn_totem_ops ops = {.next = next, .done = done, .interleave = interleave};

static struct source *source_new(void)
{
	struct source *s = calloc(1, sizeof *s);

	assert_non_null(s);
	for (uint32_t i = 0; i < sizeof s->bytes; i++) {
		s->bytes[i] = (uint8_t)(i * 7 + i / 256);
	}
	return s;
}

static void add(struct source *s, uint32_t len, bool safe)
{
	s->out[s->n++] = (struct cn_out){.head = s->bytes,
		.head_len = 5,
		.body = s->bytes + 5,
		.body_len = len - 5,
		.safe = safe};
}

/** Makes one packet and checks its header and table. */
static struct cn_pack_filled expect_packet(
	struct cn_pack_tx *tx, struct source *s, uint8_t *dst, const char *header, uint32_t n)
{
	struct cn_pack_source src = {.ops = &ops, .env = s, .set = CN_OUT_NORMAL};
	struct cn_pack_filled f;

	cn_pack_fill(tx, &src, dst, CAP, &f);
	assert_memory_equal(dst, header, n);
	return f;
}

static void pack_fill__three_small__corosyncs_bytes(void **state)
{
	struct source *s = source_new();
	struct cn_pack_tx tx;
	uint8_t dst[CAP];
	struct cn_pack_filled f;

	(void)state;
	cn_pack_tx_init(&tx);
	add(s, 37, false);
	add(s, 37, false);
	add(s, 40, false);
	f = expect_packet(&tx, s, dst, "\0\0\0\0\0\0\3\0\x25\0\x25\0\x28\0", 14);
	assert_int_equal(f.len, 14 + 37 + 37 + 40);
	assert_int_equal(f.n_done, 3);
	assert_memory_equal(dst + 14, s->bytes, 37);
	assert_memory_equal(dst + 14 + 74, s->bytes, 40);
	assert_int_equal(expect_packet(&tx, s, dst, "", 0).len, 0);
	free(s);
}

static void pack_fill__1573_bytes__1400_and_173(void **state)
{
	struct source *s = source_new();
	struct cn_pack_tx tx;
	uint8_t dst[CAP];
	struct cn_pack_filled f;

	(void)state;
	cn_pack_tx_init(&tx);
	add(s, 1573, false);
	f = expect_packet(&tx, s, dst, "\0\0\0\0\1\0\1\0\x78\5", 10);
	assert_int_equal(f.len, CAP);
	assert_int_equal(f.n_done, 0);
	assert_memory_equal(dst + 10, s->bytes, 1400);
	f = expect_packet(&tx, s, dst, "\0\0\0\0\0\1\1\0\xad\0", 10);
	assert_int_equal(f.len, 10 + 173);
	assert_int_equal(f.n_done, 1);
	assert_memory_equal(dst + 10, s->bytes + 1400, 173);
	free(s);
}

static void pack_fill__middle_fragments__numbers_count_1_to_255(void **state)
{
	struct source *s = source_new();
	struct cn_pack_source src = {.ops = &ops, .env = s, .set = CN_OUT_NORMAL};
	struct cn_pack_tx tx;
	struct cn_pack_filled f;
	uint8_t dst[CAP];
	uint8_t last = 0;

	(void)state;
	cn_pack_tx_init(&tx);
	add(s, 390000, false);
	for (uint32_t i = 1; i <= 278; i++) {
		cn_pack_fill(&tx, &src, dst, CAP, &f);
		assert_int_equal(dst[5], last);
		assert_int_equal(dst[4], (i - 1) % 255 + 1);
		last = dst[4];
	}
	cn_pack_fill(&tx, &src, dst, CAP, &f);
	assert_int_equal(dst[4], 0);
	assert_int_equal(dst[5], last);
	assert_int_equal(f.n_done, 1);
	free(s);
}

static void pack_fill__full_packets__split_last_message(void **state)
{
	struct source *s = source_new();
	struct cn_pack_source src = {.ops = &ops, .env = s, .set = CN_OUT_NORMAL};
	struct cn_pack_tx tx;
	struct cn_pack_filled f;
	uint8_t dst[CAP];

	(void)state;
	cn_pack_tx_init(&tx);
	for (uint32_t i = 0; i < 100; i++) {
		add(s, 64, false);
	}
	/* 8 + 22 * 2 + 21 * 64 + 14, then a continuation of 50, 20 of 64 and 26, and so on */
	for (uint32_t i = 0; i < 4; i++) {
		cn_pack_fill(&tx, &src, dst, CAP, &f);
		assert_int_equal(f.len, CAP);
		assert_int_equal(dst[4], 1);
		assert_int_equal(dst[5], i == 0 ? 0 : 1);
	}
	cn_pack_fill(&tx, &src, dst, CAP, &f);
	assert_true(f.len < CAP);
	assert_int_equal(dst[4], 0);
	assert_int_equal(dst[5], 1);
	assert_int_equal(s->first, 100);
	free(s);
}

static void pack_fill__safe__shares_with_safe_only(void **state)
{
	struct source *s = source_new();
	struct cn_pack_tx tx;
	uint8_t dst[CAP];
	struct cn_pack_filled f;

	(void)state;
	cn_pack_tx_init(&tx);
	add(s, 37, false);
	add(s, 1573, true);
	add(s, 40, true);
	add(s, 41, true);
	add(s, 37, false);
	f = expect_packet(&tx, s, dst, "\0\0\0\0\0\0\1\0\x25\0", 10);
	assert_false(f.safe);
	f = expect_packet(&tx, s, dst, "\0\0\0\0\1\0\1\0\x78\5", 10);
	assert_true(f.safe);
	f = expect_packet(&tx, s, dst, "\0\0\0\0\0\1\3\0\xad\0\x28\0\x29\0", 14);
	assert_true(f.safe);
	f = expect_packet(&tx, s, dst, "\0\0\0\0\0\0\1\0\x25\0", 10);
	assert_false(f.safe);
	free(s);
}

static void pack_fill__to_be_whole_and_does_not_fit__begins_the_next(void **state)
{
	struct source *s = source_new();
	struct cn_pack_tx tx;
	uint8_t dst[CAP];

	(void)state;
	cn_pack_tx_init(&tx);
	add(s, 1300, false);
	add(s, 144, false);
	s->out[1].whole = true;
	add(s, 1573, false); /* longer than any frame: cut all the same */
	s->out[2].whole = true;
	(void)expect_packet(&tx, s, dst, "\0\0\0\0\0\0\1\0\x14\5", 10);
	(void)expect_packet(&tx, s, dst, "\0\0\0\0\0\0\1\0\x90\0", 10);
	(void)expect_packet(&tx, s, dst, "\0\0\0\0\1\0\1\0\x78\5", 10);
	free(s);
}

/* A holder without a lease may send only what has waited since before its last round. */
static void pack_fill_interleaved__marked_set__no_later_message(void **state)
{
	struct source *s = source_new();
	struct cn_pack_source src = {.ops = &ops, .env = s, .set = CN_OUT_MARKED};
	struct cn_pack_tx tx;
	uint8_t dst[CAP];
	struct cn_pack_filled f;

	(void)state;
	cn_pack_tx_init(&tx);
	add(s, 3 * CAP, false);
	cn_pack_fill(&tx, &src, dst, CAP, &f);
	cn_pack_fill_interleaved(&tx, &src, dst, CAP, &f);
	assert_int_equal(f.n_done, 0);
	src.set = CN_OUT_NORMAL;
	cn_pack_fill_interleaved(&tx, &src, dst, CAP, &f);
	assert_int_equal(f.n_done, 1);
	free(s);
}

static void pack_tx_alone__half_sent__nothing_behind_its_end(void **state)
{
	struct source *s = source_new();
	struct cn_pack_tx tx;
	uint8_t dst[CAP];

	(void)state;
	cn_pack_tx_init(&tx);
	cn_pack_tx_alone(&tx); /* nothing half sent: nothing happens */
	add(s, 1573, false);
	add(s, 37, false);
	add(s, 37, false);
	(void)expect_packet(&tx, s, dst, "\0\0\0\0\1\0\1\0\x78\5", 10);
	cn_pack_tx_alone(&tx);
	(void)expect_packet(&tx, s, dst, "\0\0\0\0\0\1\1\0\xad\0", 10);
	(void)expect_packet(&tx, s, dst, "\0\0\0\0\0\0\2\0\x25\0\x25\0", 12);
	free(s);
}

static void pack_tx_restart__half_sent__begins_again(void **state)
{
	struct source *s = source_new();
	struct cn_pack_tx tx;
	uint8_t dst[CAP];

	(void)state;
	cn_pack_tx_init(&tx);
	add(s, 1573, false);
	add(s, 37, false);
	(void)expect_packet(&tx, s, dst, "\0\0\0\0\1\0\1\0\x78\5", 10);
	cn_pack_tx_restart(&tx);
	(void)expect_packet(&tx, s, dst, "\0\0\0\0\1\0\1\0\x78\5", 10);
	(void)expect_packet(&tx, s, dst, "\0\0\0\0\0\1\2\0\xad\0\x25\0", 12);
	free(s);
}

/* Assembly. */

struct sink {
	char text[512]; /* the messages, each in brackets */
};

static void take(void *arg, const struct cn_msg *m)
{
	struct sink *s = arg;
	size_t at = strlen(s->text);

	s->text[at] = '[';
	memcpy(s->text + at + 1, m->data, m->len);
	strcpy(s->text + at + 1 + m->len, "]");
}

struct fixture {
	struct cn_pack_rx rx;
	uint8_t *slots[4];
	struct sink sink;
};

static int setup(void **state)
{
	struct fixture *f = calloc(1, sizeof *f);

	cn_pack_rx_init(&f->rx);
	for (uint32_t i = 0; i < 4; i++) {
		f->slots[i] = malloc(CN_SLOT_BYTES);
	}
	cn_pack_rx_slots(&f->rx, f->slots, 4);
	*state = f;
	return 0;
}

static int teardown(void **state)
{
	struct fixture *f = *state;

	cn_pack_rx_check(&f->rx);
	for (uint32_t i = 0; i < 4; i++) {
		free(f->slots[i]);
	}
	free(f);
	return 0;
}

/** One packet: continuation, fragmented, pieces parted by commas; expects these messages. */
struct step {
	uint8_t cont, frag;
	const char *pieces;
	const char *expect;
};

static enum cn_verdict feed(
	struct fixture *fx, const struct step *st, uint32_t node, enum cn_out_set set, bool member)
{
	uint8_t bytes[512] = {0};
	uint8_t *head = bytes + CN_WIRE_MCAST_LEN;
	uint16_t count = 1;
	uint32_t at, len = 0;
	struct cn_frame f = {0};
	struct cn_pack_in in = {
		.frame = &f, .bytes = bytes, .node = node, .set = set, .member = member};

	for (const char *p = st->pieces; *p != '\0'; p++) {
		count = (uint16_t)(count + (*p == ','));
	}
	head[4] = st->frag;
	head[5] = st->cont;
	memcpy(head + 6, &count, 2);
	at = 8 + 2u * count;
	count = 0;
	for (const char *p = st->pieces;; p++) {
		if (*p == ',' || *p == '\0') {
			uint16_t l = (uint16_t)len;

			memcpy(head + 8 + 2u * count++, &l, 2);
			len = 0;
			if (*p == '\0') {
				break;
			}
			continue;
		}
		head[at++] = (uint8_t)*p;
		len++;
	}
	f.data = bytes;
	f.len = f.total = CN_WIRE_MCAST_LEN + at;
	fx->sink.text[0] = '\0';
	return cn_pack_receive(&fx->rx, &in, take, &fx->sink);
}

static void run_steps(struct fixture *fx, const struct step *st, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		(void)feed(fx, &st[i], 7, CN_OUT_NORMAL, true);
		assert_string_equal(fx->sink.text, st[i].expect);
	}
}

#define RUN(...)                                                  \
	do {                                                      \
		static const struct step steps[] = {__VA_ARGS__}; \
		run_steps(*state, steps, CN_ARRAY_LEN(steps));    \
	} while (0)

static void pack_receive__whole_messages__given_out(void **state)
{
	RUN({0, 0, "a", "[a]"}, {0, 0, "ab,c,def", "[ab][c][def]"}, {0, 0, "", "[]"});
}

static void pack_receive__fragments__put_together(void **state)
{
	RUN({0, 1, "one,tw", "[one]"}, {1, 2, "o,", "[two]"}, {2, 0, "x,y", "[x][y]"},
		{0, 1, "ab", ""}, {1, 2, "cd", ""}, {2, 3, "ef", ""}, {3, 1, "gh,i", "[abcdefgh]"},
		{1, 0, "j,k", "[ij][k]"}, {0, 0, "l", "[l]"});
}

static void pack_receive__joiner__loses_the_torn_message_only(void **state)
{
	/* A sender that always has more makes packets (1, 1). */
	RUN({1, 1, "b,c,d", "[c]"}, {1, 1, "e,f,g", "[de][f]"}, {1, 0, "j,k", "[gj][k]"});
	assert_int_equal(((struct fixture *)*state)->rx.n_missed, 1);
}

static void pack_receive__joiner_in_long_message__waits_for_its_end(void **state)
{
	RUN({3, 4, "mid", ""}, {4, 5, "mid", ""}, {5, 0, "end,new", "[new]"});
	assert_int_equal(((struct fixture *)*state)->rx.n_missed, 1);
}

static void pack_receive__joiner_end_alone__loses_one_message(void **state)
{
	RUN({4, 0, "end", ""}, {0, 1, "a,b", "[a]"}, {1, 0, "c", "[bc]"});
}

static void pack_receive__start_while_half_kept__the_half_is_lost(void **state)
{
	RUN({0, 1, "half", ""}, {0, 0, "whole", "[whole]"}, {0, 0, "next", "[next]"});
}

static void pack_receive__number_skipped__that_message_is_lost(void **state)
{
	RUN({0, 1, "ab", ""}, {2, 3, "ef", ""}, {3, 1, "gh,ij", ""}, {1, 0, "kl,mn", "[ijkl][mn]"},
		{0, 0, "ok", "[ok]"});
}

static void pack_receive__lying_packet__changes_nothing(void **state)
{
	struct fixture *fx = *state;
	static const struct step half = {0, 1, "ab", ""};
	static const struct step rest = {1, 0, "cd", ""};
	struct cn_frame f = {0};
	uint8_t bytes[CN_WIRE_MCAST_LEN + 12] = {0};
	struct cn_pack_in in = {
		.frame = &f, .bytes = bytes, .node = 7, .member = true, .set = CN_OUT_NORMAL};

	assert_int_equal(feed(fx, &half, 7, CN_OUT_NORMAL, true), CN_OK);
	f.data = bytes;
	for (uint32_t n = 0; n <= 12; n++) {
		f.len = f.total = CN_WIRE_MCAST_LEN + n;
		bytes[CN_WIRE_MCAST_LEN + 6] = 2;
		assert_int_equal(cn_pack_receive(&fx->rx, &in, take, &fx->sink),
			n == 12 ? CN_DROP_FRAGMENT : CN_DROP_PACK);
		if (n == 11) {
			break;
		}
	}
	assert_int_equal(feed(fx, &rest, 7, CN_OUT_NORMAL, true), CN_OK);
	assert_string_equal(fx->sink.text, "[abcd]");
}

static void pack_receive__two_sets_and_senders__apart(void **state)
{
	static const struct step half = {0, 1, "ab", ""};
	static const struct step rest = {1, 0, "cd", ""};
	struct fixture *fx = *state;

	assert_int_equal(feed(fx, &half, 7, CN_OUT_NORMAL, true), CN_OK);
	assert_int_equal(feed(fx, &rest, 7, CN_OUT_SYNC, true), CN_DROP_FRAGMENT);
	assert_int_equal(feed(fx, &rest, 8, CN_OUT_NORMAL, true), CN_DROP_FRAGMENT);
	assert_int_equal(feed(fx, &rest, 7, CN_OUT_NORMAL, true), CN_OK);
	assert_string_equal(fx->sink.text, "[abcd]");
}

static void pack_receive__no_member__whole_messages_only(void **state)
{
	static const struct step both = {0, 1, "whole,half", ""};
	static const struct step rest = {1, 0, "rest", ""};
	struct fixture *fx = *state;

	assert_int_equal(feed(fx, &both, 99, CN_OUT_NORMAL, false), CN_OK);
	assert_string_equal(fx->sink.text, "[whole]");
	assert_int_equal(feed(fx, &rest, 99, CN_OUT_NORMAL, false), CN_DROP_FRAGMENT);
	assert_string_equal(fx->sink.text, "");
}

static void pack_receive__no_buffer_left__no_crash(void **state)
{
	static const struct step half = {0, 1, "ab", ""};
	static const struct step rest = {1, 0, "cd", ""};
	struct fixture *fx = *state;

	for (uint32_t node = 1; node <= 6; node++) {
		assert_int_equal(feed(fx, &half, node, CN_OUT_NORMAL, true), CN_OK);
	}
	for (uint32_t node = 1; node <= 6; node++) {
		(void)feed(fx, &rest, node, CN_OUT_NORMAL, true);
		assert_string_equal(fx->sink.text, node <= 4 ? "[abcd]" : "");
	}
}

static void pack_rx__forget_clear_keep__halves_gone(void **state)
{
	static const struct step half = {0, 1, "ab", ""};
	static const struct step rest = {1, 0, "cd", ""};
	struct fixture *fx = *state;
	struct cn_ring r = {.n_members = 1, .members = {8}};

	(void)feed(fx, &half, 7, CN_OUT_NORMAL, true);
	(void)feed(fx, &half, 7, CN_OUT_SYNC, true);
	cn_pack_rx_forget(&fx->rx, 7);
	assert_int_equal(feed(fx, &rest, 7, CN_OUT_NORMAL, true), CN_DROP_FRAGMENT);
	assert_int_equal(feed(fx, &rest, 7, CN_OUT_SYNC, true), CN_DROP_FRAGMENT);

	(void)feed(fx, &half, 7, CN_OUT_NORMAL, true);
	(void)feed(fx, &half, 7, CN_OUT_SYNC, true);
	cn_pack_rx_clear(&fx->rx, CN_OUT_NORMAL);
	assert_int_equal(feed(fx, &rest, 7, CN_OUT_NORMAL, true), CN_DROP_FRAGMENT);
	assert_int_equal(feed(fx, &rest, 7, CN_OUT_SYNC, true), CN_OK);

	(void)feed(fx, &half, 7, CN_OUT_NORMAL, true);
	(void)feed(fx, &half, 8, CN_OUT_NORMAL, true);
	cn_pack_rx_keep(&fx->rx, &r);
	assert_int_equal(feed(fx, &rest, 7, CN_OUT_NORMAL, true), CN_DROP_FRAGMENT);
	assert_int_equal(feed(fx, &rest, 8, CN_OUT_NORMAL, true), CN_OK);
}

static void pack_rx_outdate__half__not_given_out_but_what_follows(void **state)
{
	static const struct step half = {0, 1, "a,b", "[a]"};
	static const struct step rest = {1, 1, "c,d,e", "[d]"};
	static const struct step end = {1, 0, "f", "[ef]"};
	struct fixture *fx = *state;

	run_steps(fx, &half, 1);
	cn_pack_rx_outdate(&fx->rx, CN_OUT_NORMAL);
	run_steps(fx, &rest, 1);
	run_steps(fx, &end, 1);
}

/** Fragments without end: the buffer's bound holds, and the sender is heard again afterwards. */
static void pack_receive__endless_message__bounded(void **state)
{
	struct fixture *fx = *state;
	uint8_t *bytes = calloc(1, 65000);
	struct cn_frame f = {.data = bytes, .len = 65000, .total = 65000};
	struct cn_pack_in in = {
		.frame = &f, .bytes = bytes, .node = 7, .member = true, .set = CN_OUT_NORMAL};
	uint8_t *head = bytes + CN_WIRE_MCAST_LEN;
	uint16_t len = (uint16_t)(65000 - CN_WIRE_MCAST_LEN - 10);
	static const struct step whole = {0, 0, "ok", "[ok]"};
	enum cn_verdict v = CN_OK;

	memcpy(head + 8, &len, 2);
	head[6] = 1;
	for (uint32_t i = 0; i < 40 && v == CN_OK; i++) {
		head[5] = head[4];
		head[4] = (uint8_t)(i + 1);
		v = cn_pack_receive(&fx->rx, &in, take, &fx->sink);
		cn_pack_rx_check(&fx->rx);
		assert_true(v == CN_OK || i >= 16);
	}
	assert_int_equal(v, CN_DROP_FRAGMENT);
	head[5] = head[4];
	head[4] = 0;
	assert_int_equal(cn_pack_receive(&fx->rx, &in, take, &fx->sink), CN_DROP_FRAGMENT);
	run_steps(fx, &whole, 1);
	free(bytes);
}

#define WITH_RX(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

/** Lends a buffer twice over: the first call only begins to look. */
static uint8_t *lend(struct fixture *f, uint32_t need)
{
	uint8_t *slot = cn_pack_rx_lend(&f->rx, need);

	cn_pack_rx_check(&f->rx);
	return slot != NULL ? slot : cn_pack_rx_lend(&f->rx, need);
}

static void pack_rx_lend__buffers_touched_and_idle__one_after_the_other(void **state)
{
	static const struct step begin = {0, 1, "half", ""};
	static const struct step end = {1, 0, "way", "[halfway]"};
	struct fixture *f = *state;
	uint8_t *first;
	uint8_t *second;

	assert_null(lend(f, 2)); /* all are clean */
	for (uint32_t node = 1; node <= 2; node++) {
		assert_int_equal(feed(f, &begin, node, CN_OUT_NORMAL, true), CN_OK);
	}
	assert_null(lend(f, 2)); /* touched, but in use */
	for (uint32_t node = 1; node <= 2; node++) {
		assert_int_equal(feed(f, &end, node, CN_OUT_NORMAL, true), CN_OK);
	}
	assert_null(lend(f, 4)); /* none can be done without */
	first = lend(f, 2);
	assert_non_null(first);
	cn_pack_rx_check(&f->rx);
	cn_pack_rx_return(&f->rx, first);
	second = lend(f, 2);
	assert_non_null(second);
	assert_ptr_not_equal(first, second);
	cn_pack_rx_return(&f->rx, second);
	assert_null(lend(f, 2)); /* all are clean again */
}

static void pack_rx_lend__touched_now_and_then__stays(void **state)
{
	static const struct step begin = {0, 1, "half", ""};
	static const struct step end = {1, 0, "way", "[halfway]"};
	struct fixture *f = *state;

	for (uint32_t i = 0; i < 5; i++) {
		assert_int_equal(feed(f, &begin, 1, CN_OUT_NORMAL, true), CN_OK);
		assert_int_equal(feed(f, &end, 1, CN_OUT_NORMAL, true), CN_OK);
		assert_null(cn_pack_rx_lend(&f->rx, 2));
	}
	assert_non_null(cn_pack_rx_lend(&f->rx, 2));
}

/* With the name of a mutant and of a test, it runs that test with that fault. */
int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(pack_fill__three_small__corosyncs_bytes),
		cmocka_unit_test(pack_fill__1573_bytes__1400_and_173),
		cmocka_unit_test(pack_fill__middle_fragments__numbers_count_1_to_255),
		cmocka_unit_test(pack_fill__full_packets__split_last_message),
		cmocka_unit_test(pack_fill__safe__shares_with_safe_only),
		cmocka_unit_test(pack_fill__to_be_whole_and_does_not_fit__begins_the_next),
		cmocka_unit_test(pack_fill_interleaved__marked_set__no_later_message),
		cmocka_unit_test(pack_tx_alone__half_sent__nothing_behind_its_end),
		cmocka_unit_test(pack_tx_restart__half_sent__begins_again),
		WITH_RX(pack_receive__whole_messages__given_out),
		WITH_RX(pack_receive__fragments__put_together),
		WITH_RX(pack_receive__joiner__loses_the_torn_message_only),
		WITH_RX(pack_receive__joiner_in_long_message__waits_for_its_end),
		WITH_RX(pack_receive__joiner_end_alone__loses_one_message),
		WITH_RX(pack_receive__start_while_half_kept__the_half_is_lost),
		WITH_RX(pack_receive__number_skipped__that_message_is_lost),
		WITH_RX(pack_receive__lying_packet__changes_nothing),
		WITH_RX(pack_receive__two_sets_and_senders__apart),
		WITH_RX(pack_receive__no_member__whole_messages_only),
		WITH_RX(pack_receive__no_buffer_left__no_crash),
		WITH_RX(pack_rx__forget_clear_keep__halves_gone),
		WITH_RX(pack_rx_outdate__half__not_given_out_but_what_follows),
		WITH_RX(pack_receive__endless_message__bounded),
		WITH_RX(pack_rx_lend__buffers_touched_and_idle__one_after_the_other),
		WITH_RX(pack_rx_lend__touched_now_and_then__stays),
	};

	if (argc == 3) {
		cmocka_set_test_filter(argv[2]);
		if (!cn_sim_mutant_choose(argv[1])) {
			return 2;
		}
	}
	return cmocka_run_group_tests(tests, NULL, NULL);
}
