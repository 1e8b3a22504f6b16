/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The token's visit: transcripts of Corosync's own rings repeated number by number, then requests,
 * tokens that lie, and flow control. What happens between visits is test_token_rest.c's.
 */
#include "tests/sim/mutants.h"
#include "tests/unit/totem/token_bed.h"

/* Transcripts. */

/** One visit: this many frames have been queued at the node that has the token; it sends this. */
struct act {
	uint32_t frames;
	const char *sent;
};

/** Plays a transcript; node `id` has the token first, then the next one, and so on. */
static void play(const struct act *acts, size_t n, uint32_t id)
{
	for (size_t i = 0; i < n; i++) {
		queue_frames(id, acts[i].frames);
		(void)sent();
		cluster_visit(&fx.c);
		assert_string_equal(sent(), acts[i].sent);
		id = id % fx.c.n + 1;
	}
}

static void token__alone__corosyncs_transcript(void **state)
{
	static const struct act acts[] = {
		{1, "M 3 2 1455\nT 1 3/6/3/0/1/1/0\n"},
		{3, "M 4 3 1455\nM 5 4 1455\nM 6 5 1455\nT 1 6/7/6/0/3/3/0\n"},
		{1, "M 7 6 1455\nT 1 7/8/7/0/1/1/0\n"},
		{1, "M 8 7 1455\nT 1 8/9/8/0/1/1/0\n"},
	};
	char line[64];
	cn_ns rest_at, end;

	(void)state;
	open_with(1);
	fx.c.hold_packets = false;
	queue_frames(1, 2);
	assert_string_equal(
		give(1, tok(0, 4, 0, 0)), "M 1 0 1455\nM 2 1 1455\nT 1 2/5/2/0/2/2/0\n");
	play(acts, CN_ARRAY_LEN(acts), 1);
	for (uint32_t s = 10; s <= 40; s++) {
		cluster_visit(&fx.c);
		(void)snprintf(line, sizeof line, "T 1 8/%u/8/0/0/0/0\n", s);
		assert_string_equal(sent(), line);
	}
	cluster_visit(&fx.c); /* the 31st with an unchanged number is kept; then timers come */
	assert_int_equal(cn_totem_stats(fx.c.node[0].t)->token_held, 1);
	assert_string_equal(sent(), "");
	rest_at = fx.c.now;
	cluster_visit(&fx.c);
	assert_string_equal(sent(), "G\nT 1 8/41/8/0/0/0/0\n");
	end = fx.c.now;
	assert_in_range(end - rest_at, CN_MS(685), CN_MS(686));
	cluster_visit(&fx.c);
	assert_string_equal(sent(), "G\nT 1 8/42/8/0/0/0/0\n");
	assert_in_range(fx.c.now - end, CN_MS(685), CN_MS(686));
}

static void token__second_node_joins__corosyncs_transcript(void **state)
{
	static const struct act acts[] = {
		{1, "M 3 0 1455\nT 2 3/10/3/0/3/3/0\n"},
		{0, "T 1 3/11/3/0/1/1/0\n"},
		{1, "M 4 1 1455\nT 2 4/12/4/0/1/1/0\n"},
		{1, "M 5 2 1455\nT 1 5/13/5/0/2/2/0\n"},
		{0, "T 2 5/14/5/0/1/1/0\n"},
		{3, "M 6 3 1455\nM 7 4 1455\nM 8 5 1455\nT 1 8/15/8/0/3/3/0\n"},
		{3, "M 9 2 1455\nM 10 3 1455\nM 11 4 1455\nT 2 11/16/11/0/6/6/0\n"},
		{0, "T 1 11/17/11/0/3/3/0\n"},
		{1, "M 12 5 1455\nT 2 12/18/12/0/1/1/0\n"},
		{1, "M 13 6 1455\nT 1 13/19/13/0/2/2/0\n"},
		{0, "T 2 13/20/13/0/1/1/0\n"},
		{1, "M 14 7 1455\nT 1 14/21/14/0/1/1/0\n"},
		{1, "M 15 6 1455\nT 2 15/22/15/0/2/2/0\n"},
		{0, "T 1 15/23/15/0/1/1/0\n"},
	};
	char line[64];

	(void)state;
	open_with(2);
	fx.c.hold_packets = false;
	queue_frames(2, 2);
	assert_string_equal(
		give(2, tok(0, 8, 0, 0)), "M 1 0 1455\nM 2 1 1455\nT 1 2/9/2/0/2/2/0\n");
	play(acts, CN_ARRAY_LEN(acts), 1);
	for (uint32_t s = 24; s <= 85; s++) {
		cluster_visit(&fx.c);
		(void)snprintf(line, sizeof line, "T %u 15/%u/15/0/0/0/0\n", 2 - s % 2, s);
		assert_string_equal(sent(), line);
	}
	assert_int_equal(cn_totem_stats(fx.c.node[0].t)->token_held, 0);
	cluster_visit(&fx.c);
	assert_int_equal(cn_totem_stats(fx.c.node[0].t)->token_held, 1);
	for (uint32_t id = 1; id <= 2; id++) {
		assert_int_equal(fx.c.node[id - 1].n_delivered, 15);
		assert_true(fx.c.node[id - 1].digest == fx.c.node[0].digest);
		cn_totem_check(fx.c.node[id - 1].t);
	}
}

static void token__first_of_a_ring__aru_as_corosync(void **state)
{
	(void)state;
	open_with(2);
	/* 0 does not come before 0xFFFFFFFF: only the node named lowers it. */
	assert_string_equal(give(2, tok(0, 0, UINT32_MAX, 1)), "T 1 0/1/4294967295/1/0/0/0\n");
	assert_string_equal(give(1, tok(0, 1, UINT32_MAX, 1)), "T 2 0/2/0/0/0/0/0\n");
}

/* Requests. */

static void token__three_missing__requested_at_the_fifth_visit(void **state)
{
	char line[64];

	(void)state;
	open_with(3);
	receive(3, 12, 7, 9, 11);
	for (uint32_t i = 0; i < 4; i++) {
		(void)snprintf(line, sizeof line, "T 1 12/%u/6/3/0/0/0\n", 3 * i + 3);
		assert_string_equal(
			give(3, tok(12, 3 * i + 2, i == 0 ? 12 : 6, i == 0 ? 0 : 3)), line);
	}
	assert_string_equal(give(3, tok(12, 14, 6, 3)), "T 1 12/15/6/3/0/0/0 7 9 11\n");
	/* 9 comes; the others are asked for again at once */
	assert_int_equal(cluster_mcast(&fx.c, 3, 1, 9), CN_OK);
	assert_string_equal(give(3, tok(12, 17, 6, 3)), "T 1 12/18/6/3/0/0/0 7 11\n");
	assert_int_equal(cluster_mcast(&fx.c, 3, 1, 7), CN_OK);
	assert_string_equal(give(3, tok(12, 20, 6, 3)), "T 1 12/21/10/3/0/0/0 11\n");
	assert_int_equal(cluster_mcast(&fx.c, 3, 1, 11), CN_OK);
	assert_string_equal(give(3, tok(12, 23, 10, 3)), "T 1 12/24/12/0/0/0/0\n");
	assert_int_equal(fx.c.node[2].n_delivered, 12);
	assert_int_equal(cn_totem_stats(fx.c.node[2].t)->mcast_requested, 3 + 2 + 1);
}

static void token__requests_of_others__answered_byte_for_byte(void **state)
{
	struct cn_token t = tok(12, 14, 6, 3);
	struct cluster_packet *p;
	uint8_t first[64];

	(void)state;
	open_with(3);
	receive(1, 12, 0, 0, 0);
	memcpy(first, cn_window_get(&fx.c.node[0].ring->win, 9)->data, 57);
	t.n_rtr = 3;
	t.rtr[0].seq = 7;
	t.rtr[1].seq = 9;
	t.rtr[2].seq = 11;
	fx.c.seen_seq = 12;
	assert_string_equal(give(1, t), "R 7 0 58\nR 9 0 58\nR 11 0 59\nT 2 12/15/6/3/0/3/0\n");
	free(cluster_take(&fx.c));
	p = cluster_take(&fx.c);
	assert_memory_equal(p->bytes, first, 57);
	free(p);
	assert_int_equal(cn_totem_stats(fx.c.node[0].t)->mcast_retx, 3);
}

static void token__requests_while_a_receiver_stops_the_ring__answered(void **state)
{
	struct cn_token t = tok(12, 14, 6, 3);

	(void)state;
	open_with(3);
	receive(1, 12, 0, 0, 0);
	queue_frames(1, 2);
	t.fcc = 50;
	t.n_rtr = 1;
	t.rtr[0].seq = 9;
	fx.c.seen_seq = 12;
	assert_string_equal(give(1, t), "R 9 0 58\nT 2 12/15/6/3/2/50/0\n");
}

static void token__requests_nobody_can_answer__taken_off(void **state)
{
	struct cn_token t = tok(12, 14, 12, 0);

	(void)state;
	open_with(3);
	receive(1, 12, 8, 0, 0);
	(void)give(1, tok(12, 8, 12, 0));
	t.aru = 7;
	t.aru_addr = 1;
	(void)give(1, tok(12, 11, 7, 1));
	t.n_rtr = 4;
	t.rtr[0] = (struct cn_rtr){.ring = {.rep = 1, .seq = 5}, .seq = 8}; /* another ring's */
	t.rtr[1].seq = 13;                                                  /* beyond the last */
	t.rtr[2].seq = 7;                                                   /* all have it */
	t.rtr[3].seq = 8;                                                   /* may be elsewhere */
	assert_string_equal(give(1, t), "T 2 12/15/7/1/0/0/0 8\n");
}

/* One wrong aru makes a frame look as if all had it. Whoever asks for it still gets it. */
static void token__request_below_a_wrong_aru__answered(void **state)
{
	struct cn_token t = tok(12, 11, 12, 0);

	(void)state;
	open_with(3);
	receive(1, 12, 0, 0, 0);
	(void)give(1, tok(12, 8, 6, 1));
	t.n_rtr = 1;
	t.rtr[0].seq = 9;
	fx.c.seen_seq = 12;
	assert_string_equal(give(1, t), "R 9 0 58\nT 2 12/12/12/0/0/1/0\n");
	assert_int_equal(fx.c.node[0].ring->stable, 12);
}

static void token__thirty_requests__list_is_full(void **state)
{
	struct cn_token t = tok(100, 14, 0, 2);
	const char *text;
	uint32_t n = 0;

	(void)state;
	fx.conf.miss_count = 1;
	open_with(3);
	t.n_rtr = 29;
	for (uint32_t i = 0; i < 29; i++) {
		t.rtr[i].seq = 50 + i;
	}
	text = give(1, t);
	for (const char *q = text; *q != '\0'; q++) {
		n += *q == ' ';
	}
	assert_int_equal(n, 2 + 30);
	assert_non_null(strstr(text, " 78 1\n"));
}

static void token__nobody_answers__ring_given_up(void **state)
{
	struct cn_token t = tok(100, 0, 0, 1);
	uint32_t visits = 0;

	(void)state;
	open_with(3); /* number 100, but nothing was sent */
	while (fx.c.node[1].down == NULL && visits < 1000) {
		t.token_seq += 3;
		t.n_rtr = visits >= 5 ? 30 : 0; /* what it asked for comes back */
		for (uint32_t i = 0; i < t.n_rtr; i++) {
			t.rtr[i] = (struct cn_rtr){.seq = i + 1};
		}
		(void)cluster_token(&fx.c, 2, t);
		visits++;
	}
	assert_int_equal(fx.c.node[1].why, CN_DOWN_HOLE);
	assert_int_equal(visits, 5 + 50);
}

static void token__own_aru_stands_still__failed_to_receive(void **state)
{
	struct cn_token t = tok(10, 0, 0, 2);
	uint32_t visits = 0;

	(void)state;
	fx.conf.fail_recv = 40;
	open_with(3);
	while (fx.c.node[1].down == NULL && visits < 1000) {
		t.token_seq += 3; /* each request is answered, but nothing arrives */
		(void)cluster_token(&fx.c, 2, t);
		visits++;
	}
	assert_int_equal(fx.c.node[1].why, CN_DOWN_FAIL_RECV);
	assert_int_equal(visits, 41);
}

static void token__own_aru_stands_still_but_told_to_stay__leaves_later(void **state)
{
	struct cn_token t = tok(10, 0, 0, 2);
	uint32_t visits = 0;

	(void)state;
	fx.conf.fail_recv = 40;
	open_with(3);
	cn_totem_stay(fx.c.node[1].t, CN_MS(100));
	for (; fx.c.node[1].down == NULL && visits < 1000; visits++) {
		t.token_seq += 3;
		(void)cluster_token(&fx.c, 2, t);
		if (visits == 50) { /* the token is held, but only for a part of the stay */
			assert_true(cn_totem_deadline(fx.c.node[1].t) <= fx.c.now + CN_MS(7));
		}
		fx.c.now += CN_MS(1);
	}
	assert_int_equal(fx.c.node[1].why, CN_DOWN_FAIL_RECV);
	assert_int_equal(visits, 40 + 100);
}

/* Tokens that are not ours, or lie. */

static void token__seen_before_or_of_another_ring__dropped(void **state)
{
	struct cn_token t = tok(0, 7, 0, 0);

	(void)state;
	open_with(3);
	assert_int_equal(cluster_token(&fx.c, 1, t), CN_OK);
	assert_int_equal(cluster_token(&fx.c, 1, t), CN_DROP_DUP);
	t.token_seq = 6;
	assert_int_equal(cluster_token(&fx.c, 1, t), CN_DROP_DUP);
	t.token_seq = 8;
	t.ring = (struct cn_ring_id){.rep = 1, .seq = 13};
	assert_int_equal(cluster_token(&fx.c, 1, t), CN_DROP_RING);
	t.ring = (struct cn_ring_id){.rep = 2, .seq = 9};
	assert_int_equal(cluster_token(&fx.c, 1, t), CN_DROP_RING);
	assert_null(fx.c.node[0].down);
}

/* Nobody would ever raise such an aru again: the ring would go round for ever and free nothing. */
static void token__aru_of_a_stranger__dropped(void **state)
{
	struct cn_token t = tok(0, 3, UINT32_MAX, 33);

	(void)state;
	open_with(3);
	assert_int_equal(cluster_token(&fx.c, 2, t), CN_DROP_FIELD);
	t.aru_addr = 1; /* as its sender repeats it */
	assert_int_equal(cluster_token(&fx.c, 2, t), CN_OK);
	assert_null(fx.c.node[1].down);
}

static void token__number_lies__ring_given_up(void **state)
{
	static const struct {
		uint32_t seq;
		bool down;
	} cases[] = {
		{5, false},
		{4, true},
		{0, true},
		{6, false},
		{5 + 16383, false},
		{5 + 16384, true},
		{UINT32_MAX, true},
		{0x80000000, true},
	};

	(void)state;
	for (size_t i = 0; i < CN_ARRAY_LEN(cases); i++) {
		open_with(3);
		receive(2, 5, 0, 0, 0);
		(void)cluster_token(&fx.c, 2, tok(cases[i].seq, 3, 5, 0));
		assert_int_equal(fx.c.node[1].down != NULL, cases[i].down);
		assert_true(!cases[i].down || fx.c.node[1].why == CN_DOWN_HOLE);
		if (i + 1 < CN_ARRAY_LEN(cases)) {
			cluster_close(&fx.c);
		}
	}
}

static void token__frame_beyond_its_number__ring_given_up(void **state)
{
	(void)state;
	open_with(3);
	assert_int_equal(cluster_mcast(&fx.c, 2, 77, 9), CN_OK); /* stored: it could be true */
	(void)cluster_token(&fx.c, 2, tok(8, 3, 8, 0));
	assert_int_equal(fx.c.node[1].why, CN_DOWN_HOLE);
}

static void token__huge_counts__survived(void **state)
{
	struct cn_token t = tok(0, 3, 0x7FFFFFFF, 0);

	(void)state;
	open_with(3);
	queue_frames(1, 3);
	t.fcc = 1000000;
	t.backlog = UINT32_MAX;
	assert_string_equal(give(1, t), "M 1 0 1455\nM 2 1 1455\nM 3 2 1455\nT 2 3/4/3/0/2/3/0\n");
	t = tok(3, 6, 0x80000000, 3);
	t.retrans_flg = 0xFFFFFFFF;
	(void)give(1, t);
	cn_totem_check(fx.c.node[0].t);
	assert_null(fx.c.node[0].down);
}

static void token__count_of_nobody__fades(void **state)
{
	struct cn_token t = tok(0, 0, 0, 0);
	uint32_t visits = 0;

	(void)state;
	fx.conf.seqno_unchanged = 1000;
	open_with(3);
	t.fcc = 50;
	while (t.fcc != 0 && visits < 1000) { /* the others pass on what they get */
		uint32_t before = t.fcc;
		t.token_seq += 3;
		assert_int_equal(sscanf(give(1, t), "T 2 0/%*u/0/0/0/%u/0", &t.fcc), 1);
		assert_true(before - t.fcc <= 1);
		assert_int_equal(cluster_token(&fx.c, 1, t), CN_DROP_DUP); /* no repeated frame */
		fx.c.now += CN_MS(10);
		visits++;
	}
	assert_in_range(visits, 100, 130);
}

/** A member that slows the ring keeps it slow. */
static void token__count_put_back__mended_ever_less(void **state)
{
	struct cn_token t = tok(0, 3, 0, 0);
	uint32_t mended = 0;

	(void)state;
	fx.conf.seqno_unchanged = 10000;
	open_with(3);
	for (uint32_t i = 0; i < 1000; i++, t.token_seq += 3) { /* ten seconds */
		t.fcc = 50;
		assert_int_equal(sscanf(give(1, t), "T 2 0/%*u/0/0/0/%u/0", &t.fcc), 1);
		mended += 50 - t.fcc;
		fx.c.now += CN_MS(10);
	}
	assert_in_range(mended, 1, 12);
}

/* What a visit may send. */

static uint32_t count(const char *text, char what)
{
	uint32_t n = 0;

	for (; *text != '\0'; text++) {
		n += *text == what;
	}
	return n;
}

static void token__many_wait__limits_hold(void **state)
{
	struct cn_token t = tok(0, 3, 0, 0);

	(void)state;
	open_with(3);
	queue_frames(1, 100);
	assert_int_equal(count(give(1, t), 'M'), 17);
	t = tok(17, 6, 17, 0);
	t.fcc = 47; /* 17 of ours, 30 of others: 3 are left */
	t.backlog = 100;
	assert_int_equal(count(give(1, t), 'M'), 3);
	t = tok(20, 9, 20, 0);
	t.fcc = 50;
	t.backlog = 80;
	assert_int_equal(count(give(1, t), 'M'), 0);
}

static void token__window_is_released__refilled_when_the_others_have_too(void **state)
{
	uint32_t token_seq = 3, n = 0;

	(void)state;
	open_with(3);
	queue_frames(1, 300);
	fx.c.node[0].ring->win.max_held = 40;
	for (; n < 40; token_seq += 3) {
		n += count(give(1, tok(n, token_seq, 0, 2)), 'M');
	}
	for (; fx.c.node[0].ring->win.low == 0; token_seq += 3) {
		assert_int_equal(count(give(1, tok(40, token_seq, 10, 2)), 'M'), 0);
	}
	assert_int_equal(count(give(1, tok(40, token_seq, 10, 2)), 'M'), 10);
}

static void token__window_is_full__nothing_beyond(void **state)
{
	struct cn_token t = tok(0, 3, 0, 0);
	uint32_t n = 0;

	(void)state;
	open_with(3);
	queue_frames(1, 300);
	fx.c.node[0].ring->win.max_held = 40;
	for (uint32_t i = 0; i < 10; i++) {
		/* Somebody's aru stays at 0: nothing can be freed. */
		n += count(give(1, t), 'M');
		t = tok(n, t.token_seq + 3, 0, 2);
		cn_totem_check(fx.c.node[0].t);
	}
	assert_int_equal(n, 40);
	/* a frame of a member with a larger window is lost, and wanted again once there is room */
	assert_int_equal(cluster_mcast(&fx.c, 1, 2, 41), CN_DROP_FULL);
	assert_int_equal(cn_totem_stats(fx.c.node[0].t)->window_full, 1);
	(void)give(1, tok(41, t.token_seq, 40, 2));
	for (uint32_t i = 1; i <= 7; i++) {
		(void)give(1, tok(41, t.token_seq + 3 * i, 40, 1));
	}
	assert_non_null(strstr(give(1, tok(41, t.token_seq + 30, 40, 1)), " 41\n"));
	assert_int_equal(cluster_mcast(&fx.c, 1, 2, 41), CN_OK);
}

static void token__no_frame_free__sends_later(void **state)
{
	(void)state;
	open_with(3);
	queue_frames(1, 2);
	fx.c.node[0].starved = true;
	assert_string_equal(give(1, tok(0, 3, 0, 0)), "T 2 0/4/0/0/2/0/0\n");
	assert_int_equal(cn_totem_stats(fx.c.node[0].t)->tx_nobuf, 1);
	fx.c.node[0].starved = false;
	assert_int_equal(count(give(1, (struct cn_token){.token_seq = 6, .backlog = 2}), 'M'), 2);
}

static void totem_slow__share_added__never_above_the_window(void **state)
{
	const struct cn_limits limits = {.window_size = 50, .max_messages = 17};
	struct cn_token t = tok(0, 3, 0, 0);

	(void)state;
	open_with(3);
	cluster_sync_done(&fx.c, &limits);
	t.fcc = 20;
	cn_totem_slow(fx.c.node[0].t, CN_SLOW_ALL / 5 + 1);
	assert_string_equal(give(1, t), "T 2 0/4/0/0/0/30/0\n");
	t.token_seq = 6;
	t.fcc = 30;
	cn_totem_slow(fx.c.node[0].t, CN_SLOW_ALL);
	assert_string_equal(give(1, t), "T 2 0/7/0/0/0/50/0\n");
	t.token_seq = 9;
	t.fcc = 50;
	cn_totem_slow(fx.c.node[0].t, 0);
	assert_string_equal(give(1, t), "T 2 0/10/0/0/0/20/0\n");
}

/** Corosync's nodes repeat frames only where the window has room. */
static void totem_slow__frames_are_asked_for__room_is_left_for_them(void **state)
{
	const struct cn_limits limits = {.window_size = 50, .max_messages = 17};
	struct cn_token t = tok(12, 14, 6, 3);

	(void)state;
	open_with(3);
	receive(1, 12, 9, 0, 0); /* we lack it, too */
	cluster_sync_done(&fx.c, &limits);
	cn_totem_slow(fx.c.node[0].t, CN_SLOW_ALL);
	t.n_rtr = 1;
	t.rtr[0].seq = 9;
	fx.c.seen_seq = 12;
	assert_string_equal(give(1, t), "T 2 12/15/6/3/0/46/0 9\n");
}

static void totem_slow__synchronisation_runs__not_slowed(void **state)
{
	(void)state;
	open_with(3);
	queue_frames(1, 1);
	cn_totem_slow(fx.c.node[0].t, CN_SLOW_ALL);
	assert_string_equal(give(1, tok(0, 3, 0, 0)), "M 1 0 1455\nT 2 1/4/1/0/1/1/0\n");
}

/* With the name of a mutant and of a test, it runs that test with that fault. */
int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
		TEST(token__alone__corosyncs_transcript),
		TEST(token__second_node_joins__corosyncs_transcript),
		TEST(token__first_of_a_ring__aru_as_corosync),
		TEST(token__three_missing__requested_at_the_fifth_visit),
		TEST(token__requests_of_others__answered_byte_for_byte),
		TEST(token__requests_while_a_receiver_stops_the_ring__answered),
		TEST(token__requests_nobody_can_answer__taken_off),
		TEST(token__request_below_a_wrong_aru__answered),
		TEST(token__thirty_requests__list_is_full),
		TEST(token__nobody_answers__ring_given_up),
		TEST(token__own_aru_stands_still__failed_to_receive),
		TEST(token__own_aru_stands_still_but_told_to_stay__leaves_later),
		TEST(token__seen_before_or_of_another_ring__dropped),
		TEST(token__aru_of_a_stranger__dropped),
		TEST(token__number_lies__ring_given_up),
		TEST(token__frame_beyond_its_number__ring_given_up),
		TEST(token__huge_counts__survived),
		TEST(token__count_of_nobody__fades),
		TEST(token__count_put_back__mended_ever_less),
		TEST(token__many_wait__limits_hold),
		TEST(token__window_is_full__nothing_beyond),
		TEST(token__window_is_released__refilled_when_the_others_have_too),
		TEST(token__no_frame_free__sends_later),
		TEST(totem_slow__share_added__never_above_the_window),
		TEST(totem_slow__frames_are_asked_for__room_is_left_for_them),
		TEST(totem_slow__synchronisation_runs__not_slowed),
	};

	if (argc == 3) {
		cmocka_set_test_filter(argv[2]);
		if (!cn_sim_mutant_choose(argv[1])) {
			return 2;
		}
	}
	return cmocka_run_group_tests(tests, NULL, NULL);
}
