/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The configuration change: what is delivered before, between and after the two configurations; and
 * the core running the recovery of a ring.
 */
#include "dataplane/totem/pack.h"
#include "tests/unit/support/ring_defaults.h"
#include "tests/unit/totem/cluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
/* after the four that it wants before it */
#include <cmocka.h>

static struct cluster c;
static struct cluster_node *n; /* node 2, the one that is looked at */
static struct cn_ring fresh;   /* its next ring, (1, 13) of nodes 1 and 2 */
static struct cn_window_slot fresh_slots[CN_WINDOW_SLOTS];

static const struct cn_limits coronet_limits = {
	.window_size = 50, .max_messages = 17, .features = CN_FEATURE_SAFE | CN_FEATURE_RESTART};
static const struct cn_limits short_limits = {.window_size = 50,
	.max_messages = 17,
	.features = CN_FEATURE_RESTART | CN_FEATURE_SHORT_HEADERS};
static const struct cn_limits corosync_limits = {.window_size = 50, .max_messages = 17};

static int setup(void **state)
{
	struct cn_totem_conf conf;

	(void)state;
	cn_totem_conf_default(&conf);
	cluster_open(&c, 3, &conf);
	c.hold_packets = true;
	c.log_all = true;
	cluster_install(&c, 0);
	n = &c.node[1];
	cn_window_init(&fresh.win, fresh_slots, 1000);
	cn_ring_init(
		&fresh, (struct cn_ring_id){.rep = 1, .seq = 13}, 2, (const uint32_t[]){1, 2}, 2);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	cn_totem_check(n->t);
	for (uint32_t i = 0; i < CN_WINDOW_SLOTS; i++) {
		if (fresh_slots[i].frame != NULL) {
			free(fresh_slots[i].frame->buf);
			free(fresh_slots[i].frame);
			c.n_frames--;
		}
	}
	if (n->down == NULL) {
		(void)cn_totem_release(n->t); /* fresh: emptied above */
	}
	n->down = n->ring;
	cluster_close(&c);
	return 0;
}

/** A frame of node `from`; the message is one letter. */
static struct cn_frame *frame(
	const struct cn_ring_id *ring, uint32_t from, uint32_t seq, uint32_t guarantee, char letter)
{
	struct cn_mcast_hdr h = {.nodeid = from,
		.system_from = from,
		.seq = seq,
		.ring = *ring,
		.guarantee = guarantee};
	uint8_t bytes[CN_WIRE_MCAST_LEN + 11] = {0};

	(void)cn_wire_mcast_encode(&h, bytes, sizeof bytes);
	bytes[CN_WIRE_MCAST_LEN + 6] = 1;
	bytes[CN_WIRE_MCAST_LEN + 8] = 1;
	bytes[CN_WIRE_MCAST_LEN + 10] = (uint8_t)letter;
	return cluster_frame(&c, bytes, sizeof bytes);
}

/** Such a frame behind a header of the recovery, and then `excess` bytes, at most one. */
static struct cn_frame *recovery_frame(uint32_t from, char letter, uint32_t excess)
{
	struct cn_mcast_hdr h = {.nodeid = from, .system_from = from, .ring = fresh.id};
	uint8_t bytes[2 * CN_WIRE_MCAST_LEN + 12] = {
		[2 * CN_WIRE_MCAST_LEN + 6] = 1, 0, 1, 0, (uint8_t)letter};

	(void)cn_wire_mcast_encode(&h, bytes + CN_WIRE_MCAST_LEN, CN_WIRE_MCAST_LEN);
	h.recovery = true;
	(void)cn_wire_mcast_encode(&h, bytes, CN_WIRE_MCAST_LEN);
	return cluster_frame(&c, bytes, (uint32_t)sizeof bytes - 1 + excess);
}

/** Puts a frame into a ring that is not being run, as recovery does. */
static void put(struct cn_ring *r, uint32_t from, uint32_t seq, uint32_t guarantee, char letter)
{
	assert_int_equal(
		cn_window_put(&r->win, seq, frame(&r->id, from, seq, guarantee, letter)), CN_OK);
	r->high_seq = seq > r->high_seq ? seq : r->high_seq;
}

/** Takes the ring from node 2. */
static void down(void)
{
	cn_totem_order_down(n->t, CN_DOWN_ORDER);
	assert_ptr_equal(n->down, n->ring);
	n->down = NULL;
	n->n_log = 0;
}

/** Installs the next ring; nodes 1 and 2 stay, node 3 has left. */
static void install(uint32_t old_high, uint32_t old_safe)
{
	n->in.ring = &fresh;
	n->in.old = n->ring;
	n->in.old_high = old_high;
	n->in.old_safe = old_safe;
	n->in.n_slots = 0;
	n->in.n_obliged = 2;
	n->in.obliged[0] = 1;
	n->in.obliged[1] = 2;
	n->in.trans.n_members = 2;
	n->in.trans.n_left = 1;
	n->in.trans.left[0] = 3;
	cn_totem_install(n->t, &n->in, c.now);
}

/** Deliveries in order; the configurations are T and R. */
static const char *events(void)
{
	static char text[64];
	uint32_t i;

	for (i = 0; i < n->n_log && i + 1 < sizeof text; i++) {
		text[i] = n->log[i].conf ? (n->log[i].kind == CN_CONF_REGULAR ? 'R' : 'T')
					 : (char)n->log[i].head[0];
	}
	text[i] = '\0';
	return text;
}

static void install__first__both_configurations(void **state)
{
	(void)state;
	assert_string_equal(events(), "TR");
	assert_int_equal(n->installed, 1);
	down();
	install(0, 0);
	assert_string_equal(events(), "TR");
	assert_int_equal(n->installed, 2);
	assert_ptr_equal(cn_totem_ring(n->t), &fresh);
	assert_true(fresh.token_loss_at != CN_NEVER && fresh.retransmit_at != CN_NEVER);
}

static void install__hole__rest_behind_it_of_obliged_only(void **state)
{
	(void)state;
	down();
	put(n->ring, 1, 1, 0, 'a');
	put(n->ring, 3, 2, 0, 'b');
	put(n->ring, 3, 4, 0, 'd');
	put(n->ring, 1, 5, 0, 'e');
	put(n->ring, 3, 6, 0, 'f');
	put(n->ring, 2, 8, 0, 'h');
	put(n->ring, 1, 9, 0, 'i');
	install(8, 0);
	assert_string_equal(events(), "abTehR");
	assert_int_equal(n->ring->win.n_held, 0); /* what lies behind old_high is put as well */
	assert_int_equal(n->installed, 2);
	assert_int_equal(
		cn_totem_stats(n->t)->frames_missed, 0); /* no member has filled the hole */
}

static void install__another_member_delivered_more__counted_as_missed(void **state)
{
	(void)state;
	down();
	put(n->ring, 1, 1, 0, 'a');
	install(1, 4);
	assert_string_equal(events(), "aTR");
	assert_int_equal(cn_totem_stats(n->t)->frames_missed, 3);
}

static void install__old_messages_were_delivered__only_the_rest(void **state)
{
	(void)state;
	assert_int_equal(cluster_mcast(&c, 2, 1, 1), CN_OK);
	assert_int_equal(cluster_mcast(&c, 2, 1, 3), CN_OK);
	down();
	put(n->ring, 1, 2, 0, 'b');
	install(3, 0);
	assert_string_equal(events(), "b<TR");
}

static void install__safe_not_known_stable__after_transitional(void **state)
{
	(void)state;
	cluster_sync_done(&c, &coronet_limits);
	down();
	put(n->ring, 1, 1, 0, 'a');
	put(n->ring, 3, 2, 1, 'b');
	put(n->ring, 3, 3, 0, 'c');
	put(n->ring, 1, 4, 0, 'd');
	install(4, 1);
	assert_string_equal(events(), "aTbcdR"); /* no hole: those of 3 as well */
}

static void install__safe_known_stable__before_transitional(void **state)
{
	(void)state;
	cluster_sync_done(&c, &coronet_limits);
	down();
	put(n->ring, 1, 1, 1, 'a');
	put(n->ring, 3, 2, 1, 'b');
	put(n->ring, 3, 3, 0, 'c');
	put(n->ring, 1, 4, 1, 'd');
	install(4, 2);
	assert_string_equal(events(), "abcTdR");
}

static void install__safe_beside_corosync__as_agreed(void **state)
{
	(void)state;
	cluster_sync_done(&c, &corosync_limits);
	down();
	put(n->ring, 1, 1, 1, 'a');
	put(n->ring, 3, 2, 1, 'b');
	install(2, 0);
	assert_string_equal(events(), "abTR");
}

static void install__limits__corosyncs_until_sync_is_done(void **state)
{
	struct cn_limits large = {.window_size = 1000, .max_messages = 300};

	(void)state;
	cluster_sync_done(&c, &large);
	assert_int_equal(n->ring->limits.window_size, 1000);
	down();
	install(0, 0);
	assert_int_equal(fresh.limits.window_size, 50);
	assert_int_equal(fresh.limits.max_messages, 17);
	assert_int_equal(fresh.limits.features, 0);
	large.window_size = 1000000;
	cn_totem_sync_done(n->t, &large);
	assert_int_equal(fresh.limits.window_size, CN_WINDOW_SLOTS / 4);
}

static void install__recovery_frames__passed_and_freed(void **state)
{
	(void)state;
	down();
	for (uint32_t seq = 1; seq <= 5; seq++) {
		put(&fresh, 1, seq, 0, (char)('0' + seq));
	}
	/* 1 and 3 are recovery's, 2 has been moved to the old ring's window */
	cn_window_get(&fresh.win, 1)->data[4] = CN_WIRE_RECOVERY;
	cn_window_get(&fresh.win, 3)->data[4] = CN_WIRE_RECOVERY;
	free(cn_window_get(&fresh.win, 2)->buf);
	free(cn_window_take(&fresh.win, 2));
	c.n_frames--;
	fresh.aru = 3;
	fresh.high_seq = 5;
	install(0, 0);
	assert_string_equal(events(), "TR45");
	assert_int_equal(fresh.win.low, 3);
	assert_int_equal(fresh.aru, 5);
	assert_int_equal(fresh.win.n_held, 2);
}

static void install__all_recovery_moved_away__goes_on_behind(void **state)
{
	(void)state;
	down();
	fresh.aru = fresh.high_seq = 7;
	install(0, 0);
	assert_int_equal(fresh.win.low, 7);
	assert_int_equal(fresh.high_delivered, 7);
}

static void install__not_ready__goes_on_later_while_the_token_runs(void **state)
{
	struct cn_token t = {.token_seq = 5, .ring = {.rep = 1, .seq = 13}, .seq = 1, .aru = 1};

	(void)state;
	down();
	put(n->ring, 1, 1, 0, 'a');
	put(n->ring, 1, 3, 0, 'c');
	put(&fresh, 1, 1, 0, 'z');
	fresh.aru = 0;
	n->not_ready = true;
	install(3, 0);
	assert_string_equal(events(), "");
	assert_ptr_equal(cn_totem_ring(n->t), &fresh);
	cn_totem_check(n->t);
	cluster_send(&c, 2, CN_OUT_SYNC, 50, 1);
	(void)cluster_sent(&c);
	assert_int_equal(cluster_token(&c, 2, t), CN_OK);
	assert_string_equal(cluster_sent(&c), "T 1 1/6/1/0/0/0/0\n"); /* nothing new is sent */
	cn_totem_order_down(n->t, CN_DOWN_ORDER);
	assert_null(n->down); /* first the change has to be delivered */
	assert_true(cn_totem_deadline(n->t) == CN_NEVER);
	n->not_ready = false;
	cn_totem_on_time(n->t, c.now);
	assert_string_equal(events(), "aTcR");
	assert_ptr_equal(n->down, &fresh);
	assert_int_equal(fresh.high_delivered, 0); /* z comes with the next change */
	assert_int_equal(n->installed, 2);
}

/** Half a message of node `from` on the old ring. */
static void half(uint32_t from, uint32_t seq)
{
	struct cn_mcast_hdr h = {
		.nodeid = from, .system_from = from, .seq = seq, .ring = {.rep = 1, .seq = 9}};

	assert_int_equal(cluster_mcast_hdr(&c, 2, &h, "\0\0\0\0\1\0\1\0\1\0H", 11), CN_OK);
}

/** The rest of it, on the new one. */
static enum cn_verdict rest(uint32_t from, uint32_t seq)
{
	struct cn_mcast_hdr h = {
		.nodeid = from, .system_from = from, .seq = seq, .ring = {.rep = 1, .seq = 13}};

	return cluster_mcast_hdr(&c, 2, &h, "\0\0\0\0\0\1\1\0\1\0h", 11);
}

static void install__halves__of_those_who_stay_go_on_after_sync(void **state)
{
	(void)state;
	cluster_sync_done(&c, &corosync_limits);
	half(1, 1);
	half(3, 2);
	down();
	install(2, 0);
	cn_totem_sync_done(n->t, &corosync_limits);
	assert_int_equal(
		rest(3, 1), CN_OK); /* it is no member now, and has nothing to go on from */
	assert_int_equal(rest(1, 2), CN_OK);
	assert_string_equal(events(), "TRH");
	assert_int_equal(n->log[2].len, 2);
}

static void down__half_still_in_its_frame__copied_before_the_ring_goes(void **state)
{
	struct cn_frame *f;

	(void)state;
	cluster_sync_done(&c, &corosync_limits);
	half(1, 1);
	f = cn_window_get(&n->ring->win, 1);
	down();
	f->data[f->len - 1] = '?'; /* the frame is the control plane's now */
	install(1, 0);
	cn_totem_sync_done(n->t, &corosync_limits);
	assert_int_equal(rest(1, 1), CN_OK);
	assert_string_equal(events(), "TRH");
}

static void install__halves__dropped_at_sync_done_if_begun_again(void **state)
{
	(void)state;
	cluster_sync_done(&c, &coronet_limits);
	half(1, 1);
	down();
	install(1, 0);
	cn_totem_sync_done(n->t, &coronet_limits);
	assert_int_equal(rest(1, 1), CN_OK);
	assert_string_equal(events(), "TR");
	assert_int_equal(cn_totem_stats(n->t)->frag_dropped, 1);
}

/** A synchronisation's message that the change cut in two: nobody gives it out, what follows
 * everybody. */
static void install__half_of_synchronisation__put_together_and_dropped(void **state)
{
	(void)state;
	half(1, 1);
	down();
	install(1, 0);
	assert_int_equal(rest(1, 1), CN_OK);
	assert_string_equal(events(), "TR");
	assert_int_equal(cn_totem_stats(n->t)->frag_dropped, 0);
	put(&fresh, 1, 2, 0, 'x');
	fresh.aru = 2;
	cn_totem_on_time(n->t, c.now);
	assert_string_equal(events(), "TRx");
}

/** Node 2 sends half of a message on the old ring; returns its first packet on the new one. */
static struct cluster_packet *half_sent(
	const struct cn_limits *before, const struct cn_limits *after)
{
	struct cn_token t = {.token_seq = 5};
	struct cluster_packet *p = NULL;

	cluster_sync_done(&c, before);
	n->ring->limits.max_messages = 1;
	cluster_send(&c, 2, CN_OUT_NORMAL, 1500, 7);
	cluster_send(&c, 2, CN_OUT_NORMAL, 20, 8);
	assert_int_equal(cluster_token(&c, 2, t), CN_OK);
	assert_int_equal(n->bytes[CN_OUT_NORMAL], 1520);
	down();
	install(1, 0);
	cn_totem_sync_done(n->t, after);
	while (c.first != NULL) {
		free(cluster_take(&c));
	}
	t.ring = fresh.id;
	assert_int_equal(cluster_token(&c, 2, t), CN_OK);
	p = cluster_take(&c);
	assert_non_null(p);
	return p;
}

static void install__half_sent_beside_corosync__its_end_is_alone(void **state)
{
	struct cluster_packet *p = half_sent(&corosync_limits, &corosync_limits);

	(void)state;
	/* one piece that continues fragment 1 and ends its message; the next packet begins one */
	assert_memory_equal(p->bytes + CN_WIRE_MCAST_LEN, "\0\0\0\0\0\1\1\0", 8);
	free(p);
	p = cluster_take(&c);
	assert_memory_equal(p->bytes + CN_WIRE_MCAST_LEN, "\0\0\0\0\0\0\1\0\x14\0", 10);
	free(p);
	assert_int_equal(n->bytes[CN_OUT_NORMAL], 0);
}

static void install__half_sent_among_ourselves__begins_again(void **state)
{
	struct cluster_packet *p = half_sent(&coronet_limits, &coronet_limits);

	(void)state;
	assert_memory_equal(p->bytes + CN_WIRE_MCAST_LEN, "\0\0\0\0\1\0\1\0", 8);
	assert_int_equal(p->len, 1427);
	free(p);
	assert_string_equal(events(), "TR\7\x8"); /* both, whole, at ourselves as well */
	assert_int_equal(n->log[2].len, 1500);
}

static void install__corosync_after_short_headers__half_sent_begins_again(void **state)
{
	struct cluster_packet *p = half_sent(&short_limits, &corosync_limits);

	(void)state;
	assert_memory_equal(p->bytes + CN_WIRE_MCAST_LEN, "\0\0\0\0\1\0\1\0", 8);
	free(p);
	assert_string_equal(events(), "TR\7\x8"); /* we have dropped our half as a receiver, too */
	assert_int_equal(n->log[2].len, 1500);
}

static void sync_in_old_deliveries(struct cluster_node *node, const struct cn_msg *m)
{
	if (m->data[0] == 'a') {
		cn_totem_sync_done(node->t, &coronet_limits);
	}
}

static void install__sync_ends_among_old_messages__its_rules_from_there(void **state)
{
	(void)state;
	down();
	n->on_deliver = sync_in_old_deliveries;
	put(n->ring, 1, 1, 0, 'a');
	put(n->ring, 1, 2, 1, 'b');
	put(n->ring, 1, 3, 0, 'c');
	install(3, 1);
	assert_string_equal(events(), "aTbcR");
	assert_int_equal(fresh.limits.features, 0);
}

/* Recovery. */

struct rec {
	struct cn_totem *t;
	struct cn_ring ring;
	struct cn_window_slot slots[CN_WINDOW_SLOTS];
	struct cn_frame *waits[40];
	uint32_t n_waits, n_taken;
	uint32_t visits;
	uint32_t id;
	bool flag_is_mine;
	struct cn_ring *down;
};

static struct rec rec[2];

static struct cn_frame *rec_alloc(void *env, uint32_t len, bool reserve)
{
	uint8_t zero[600] = {0};

	(void)env;
	(void)reserve;
	return cluster_frame(&c, zero, len);
}

static void rec_put(void *env, struct cn_frame *f)
{
	(void)env;
	if (--f->refs == 0) {
		free(f->buf);
		free(f);
		c.n_frames--;
	}
}

static void rec_tx(void *env, struct cn_frame *f, uint32_t to)
{
	struct cluster_packet *p = malloc(sizeof *p + f->total);

	(void)env;
	*p = (struct cluster_packet){.to = to, .len = f->total};
	memcpy(p->bytes, f->data, f->total);
	if (c.last != NULL) {
		c.last->next = p;
	} else {
		c.first = p;
	}
	c.last = p;
}

static struct cn_frame *rec_next(void *env)
{
	struct rec *r = env;

	return r->n_taken < r->n_waits ? r->waits[r->n_taken++] : NULL;
}

static uint32_t rec_backlog(void *env)
{
	struct rec *r = env;

	return r->n_waits - r->n_taken;
}

static void rec_visit(void *env, struct cn_token *tok)
{
	struct rec *r = env;

	assert_int_equal(tok->token_seq, r->ring.token_seq + 1);
	r->visits++;
	if (rec_backlog(env) != 0) {
		tok->retrans_flg = 1;
	} else if (tok->retrans_flg == 1 && r->flag_is_mine) {
		tok->retrans_flg = 0;
		r->flag_is_mine = false;
	}
}

static void rec_down(void *env, struct cn_ring *ring, enum cn_down why, struct cn_frame *trigger)
{
	struct rec *r = env;

	assert_int_equal(why, CN_DOWN_TOKEN_LOSS);
	assert_null(trigger);
	r->down = ring;
}

static const struct cn_totem_ops rec_ops = {
	.alloc = rec_alloc,
	.put = rec_put,
	.tx = rec_tx,
	.recovery_next = rec_next,
	.recovery_backlog = rec_backlog,
	.recovery_visit = rec_visit,
	.down = rec_down,
};

/** Carries what is under way, at most max packets. */
static void rec_carry(uint32_t max)
{
	struct cluster_packet *p;

	while (max-- != 0 && (p = cluster_take(&c)) != NULL) {
		for (uint32_t i = 0; i < 2; i++) {
			if (p->to == 0 || p->to == rec[i].id) {
				struct cn_frame *f = cluster_frame(&c, p->bytes, p->len);

				(void)cn_totem_on_frame(rec[i].t, f, ++c.now);
			}
		}
		free(p);
	}
}

static void totem_recover__two_nodes__all_frames_at_both(void **state)
{
	struct cn_totem_conf conf;
	void *mem[2];

	(void)state;
	cn_totem_conf_default(&conf);
	conf.recovery = true;
	for (uint32_t i = 0; i < 2; i++) {
		struct rec *r = &rec[i];

		memset(r, 0, sizeof *r);
		r->id = conf.me = i + 1;
		mem[i] = aligned_alloc(CN_CACHE_LINE, cn_totem_size(&conf));
		r->t = cn_totem_init(mem[i], &conf, &rec_ops, r);
		cn_window_init(&r->ring.win, r->slots, 1000);
		cn_ring_init(&r->ring, fresh.id, r->id, (const uint32_t[]){1, 2}, 2);
		for (uint32_t k = 0; k < 20 + i; k++) {
			r->waits[k] = recovery_frame(r->id, (char)('a' + k), 0);
			r->n_waits++;
		}
		cn_totem_recover(r->t, &r->ring, c.now);
		assert_ptr_equal(cn_totem_ring(r->t), &r->ring);
	}
	assert_int_equal(
		cn_totem_on_frame(rec[0].t, recovery_frame(2, 'x', 1), c.now), CN_DROP_PACK);
	rec[0].flag_is_mine = true;
	cn_totem_first_token(rec[0].t, true, c.now);
	rec_carry(150);
	for (uint32_t i = 0; i < 2; i++) {
		struct rec *r = &rec[i];

		cn_totem_check(r->t);
		assert_in_range(r->visits, 5, 150);
		assert_int_equal(r->ring.aru, 41);
		assert_int_equal(r->ring.high_delivered, 0);
		assert_int_equal(r->ring.win.n_held, 41); /* nothing delivered, nothing freed */
		for (uint32_t s = 1; s <= 41; s++) {
			const struct cn_frame *f = cn_window_get(&r->ring.win, s);
			struct cn_mcast_hdr h;

			assert_int_equal(cn_wire_mcast_decode(f->data, f->total, &h), CN_OK);
			assert_int_equal(h.seq, s);
			assert_true(h.recovery);
			assert_memory_equal(
				f->data, cn_window_get(&rec[0].ring.win, s)->data, f->total);
		}
	}
	/* Silence: the ring goes to whoever runs the recovery. */
	while (c.first != NULL) {
		free(cluster_take(&c));
	}
	cn_totem_on_time(rec[0].t, c.now + conf.token_ns);
	assert_ptr_equal(rec[0].down, &rec[0].ring);
	assert_null(cn_totem_release(rec[0].t));
	assert_ptr_equal(cn_totem_release(rec[1].t), &rec[1].ring);
	for (uint32_t i = 0; i < 2; i++) {
		for (uint32_t s = 1; s <= 41; s++) {
			rec_put(NULL, cn_window_take(&rec[i].ring.win, s));
		}
		free(mem[i]);
	}
	while (c.first != NULL) {
		free(cluster_take(&c));
	}
	down();
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(install__first__both_configurations),
		TEST(install__hole__rest_behind_it_of_obliged_only),
		TEST(install__another_member_delivered_more__counted_as_missed),
		TEST(install__old_messages_were_delivered__only_the_rest),
		TEST(install__safe_not_known_stable__after_transitional),
		TEST(install__safe_known_stable__before_transitional),
		TEST(install__safe_beside_corosync__as_agreed),
		TEST(install__limits__corosyncs_until_sync_is_done),
		TEST(install__recovery_frames__passed_and_freed),
		TEST(install__all_recovery_moved_away__goes_on_behind),
		TEST(install__not_ready__goes_on_later_while_the_token_runs),
		TEST(install__halves__of_those_who_stay_go_on_after_sync),
		TEST(down__half_still_in_its_frame__copied_before_the_ring_goes),
		TEST(install__halves__dropped_at_sync_done_if_begun_again),
		TEST(install__half_of_synchronisation__put_together_and_dropped),
		TEST(install__half_sent_beside_corosync__its_end_is_alone),
		TEST(install__half_sent_among_ourselves__begins_again),
		TEST(install__corosync_after_short_headers__half_sent_begins_again),
		TEST(install__sync_ends_among_old_messages__its_rules_from_there),
		TEST(totem_recover__two_nodes__all_frames_at_both),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
