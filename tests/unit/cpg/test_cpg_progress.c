/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Progress records and the boundaries of configurations, between the cpg engines of three nodes.
 * The test is the network: it loses, delays and repeats their packets.
 * tests/sim/test_mutants.py runs one case with one rule taken out: test_cpg_progress [MUTANT CASE]
 */
#include "dataplane/cpg/cpg.h"
#include "tests/sim/mutants.h"
#include "tests/unit/cpg/bed.h"

#include <string.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after the four that it wants before it */
#include <cmocka.h>

#define NODES 3u

struct packet {
	uint8_t body[CN_PROGRESS_WIRE_MAX];
	uint32_t len;
	uint32_t n_to;
	uint32_t to;
};

static struct {
	struct bed_node node[NODES];
	struct cn_client *member[NODES]; /**< node 3 has none at first */
	struct cn_order order;
	struct packet sent; /**< the last */
	uint32_t n_sent;
} w;

static void send_packet(
	void *env, const uint8_t *body, uint32_t len, const uint32_t *to, uint32_t n)
{
	(void)env;
	w.sent = (struct packet){.len = len, .n_to = n, .to = to[0]};
	memcpy(w.sent.body, body, len);
	w.n_sent++;
}

static void schedule(void *env)
{
	(void)env;
}

static cn_ns run(uint32_t idx, cn_ns now)
{
	return w.node[idx].engine->progress->run(w.node[idx].e, now);
}

static void forget_events(struct cn_client *c)
{
	c->log.len = 0;
}

static void new_ring(void)
{
	w.order = (struct cn_order){.ring = w.order.ring + 4};
	bed_view(w.node, NODES, w.order.ring, true);
	for (uint32_t i = 0; i < NODES; i++) {
		w.node[i].engine->progress->start(w.node[i].e);
		w.node[i].engine->order->settled(w.node[i].e);
	}
}

static void order(struct bed_msg m)
{
	w.order.seq += 2;
	bed_deliver_all(w.node, NODES, &m);
}

static void join(uint32_t idx)
{
	struct cn_client *c = bed_attach(&w.node[idx], 7);
	struct bed_msg m;

	assert_int_equal(
		bed_join(c, "g", CN_REQ_CPG_JOIN_NATIVE | CN_REQ_CPG_JOIN_CONFIGS, &m), CN_CS_OK);
	assert_int_equal(c->reply_len, sizeof(struct cn_rep_native_join));
	assert_int_equal(bed_request(c, CN_REQ_NATIVE_OPTIONS, CN_NATIVE_WANTS_PROGRESS, "", 0),
		CN_TAKE_DONE);
	order(m);
	w.member[idx] = c;
}

static void leave(uint32_t idx)
{
	order(bed_detach(w.member[idx]));
	w.member[idx] = NULL;
}

/** Node 1's member publishes. @return the packet */
static struct packet publish(const char *record)
{
	assert_int_equal(bed_request(w.member[0], CN_REQ_NATIVE_PROGRESS, 0, record,
				 (uint32_t)strlen(record)),
		CN_TAKE_DONE);
	(void)run(0, 0);
	return w.sent;
}

static enum cn_verdict receive(uint32_t idx, struct packet p)
{
	return w.node[idx].engine->progress->packet(w.node[idx].e, p.body, p.len, 1, false);
}

static int begin(void **state)
{
	(void)state;
	memset(&w, 0, sizeof w);
	for (uint32_t i = 0; i < NODES; i++) {
		bed_open(&w.node[i], i + 1);
		w.node[i].engine->order->attach(w.node[i].e, &w.order);
		w.node[i].engine->progress->attach(w.node[i].e,
			&(struct cn_progress_link){.send = send_packet, .schedule = schedule});
	}
	new_ring();
	join(0);
	join(1);
	forget_events(w.member[0]);
	forget_events(w.member[1]);
	return 0;
}

static int end(void **state)
{
	(void)state;
	for (uint32_t i = 0; i < NODES; i++) {
		if (w.member[i] != NULL) {
			leave(i);
		}
	}
	for (uint32_t i = 0; i < NODES; i++) {
		bed_close(&w.node[i]);
	}
	return 0;
}

static void publish__at_once__one_packet_for_the_groups_other_node(void **state)
{
	struct packet p = publish("a");

	(void)state;
	assert_int_equal(w.n_sent, 1);
	assert_int_equal(p.n_to, 1);
	assert_int_equal(p.to, 2);
	assert_int_equal(receive(1, p), CN_OK);
	bed_expect(w.member[1], "progress 1/7 a\n");
	bed_expect(w.member[0], "");
}

static void publish__nothing_new__repeated_ever_more_seldom(void **state)
{
	cn_ns now = 0;

	(void)state;
	(void)publish("a");
	for (cn_ns interval = CN_CPG_PROGRESS_REPEAT_MIN; w.n_sent < 12;
		interval = cn_ns_min(2 * interval, CN_CPG_PROGRESS_REPEAT_MAX)) {
		uint32_t before = w.n_sent;

		assert_int_equal(run(0, now), now + interval);
		assert_int_equal(w.n_sent, before);
		now += interval;
		(void)run(0, now);
		assert_int_equal(w.n_sent, before + 1);
	}
	assert_int_equal(receive(1, w.sent), CN_OK);
	bed_expect(w.member[1], "progress 1/7 a\n");
}

static void publish__empty_or_too_long__client_is_cut_off(void **state)
{
	static const char record[CN_NATIVE_PROGRESS_MAX + 1];

	(void)state;
	assert_int_equal(bed_request(w.member[0], CN_REQ_NATIVE_PROGRESS, 0, record, sizeof record),
		CN_TAKE_BAD);
	assert_int_equal(bed_request(w.member[0], CN_REQ_NATIVE_PROGRESS, 0, "", 0), CN_TAKE_BAD);
}

static void packet__overtaken_repeated_or_truncated__dropped(void **state)
{
	struct packet older = publish("a");
	struct packet newer = publish("b");

	(void)state;
	for (struct packet cut = newer; cut.len-- != 0;) {
		assert_int_equal(receive(1, cut), CN_DROP_BODY);
	}
	assert_int_equal(receive(1, newer), CN_OK);
	assert_int_equal(receive(1, older), CN_DROP_DUP);
	assert_int_equal(receive(1, newer), CN_DROP_DUP);
	bed_expect(w.member[1], "progress 1/7 b\n");
}

static void packet__of_the_same_process_before_it_joined_again__dropped(void **state)
{
	struct packet late = publish("a");

	(void)state;
	leave(0);
	assert_int_equal(receive(1, late), CN_DROP_STATE);
	join(0);
	forget_events(w.member[1]);
	assert_int_equal(receive(1, late), CN_DROP_STATE);
	assert_int_equal(receive(1, publish("b")), CN_OK);
	bed_expect(w.member[1], "progress 1/7 b\n");
}

static void packet__of_the_previous_ring__dropped(void **state)
{
	struct packet late;

	(void)state;
	new_ring();
	late = publish("a");
	forget_events(w.member[1]);
	bed_begin(&w.node[1]);
	assert_int_equal(receive(1, late), CN_DROP_STATE);
	new_ring();
	assert_int_equal(receive(1, late), CN_DROP_STATE);
	assert_int_equal(receive(1, publish("b")), CN_OK);
	bed_expect(w.member[1], "transitional\nview 12\nregular\nprogress 1/7 b\n");
}

static void join__record_came_before__told_after_the_first_view(void **state)
{
	(void)state;
	assert_int_equal(receive(2, publish("a")), CN_OK);
	join(2);
	bed_expect(w.member[2], "confchg g members 1/7 2/7 3/7 joined 3/7:1\nregular\nview 4\n"
				"progress 1/7 a\n");
}

static void join__in_a_transitional_configuration__told_so(void **state)
{
	(void)state;
	bed_begin(&w.node[2]);
	join(2);
	bed_expect(
		w.member[2], "confchg g members 1/7 2/7 3/7 joined 3/7:1\nview 4\ntransitional\n");
}

static void events__member_does_not_read__bounded_and_then_the_latest(void **state)
{
	uint64_t before = w.member[1]->n_events;

	(void)state;
	for (uint32_t i = 0; i < 10 * CN_CPG_PROGRESS_BATCH; i++) {
		assert_int_equal(receive(1, publish("a")), CN_OK);
		(void)run(1, CN_MS(i));
	}
	assert_int_equal(receive(1, publish("last")), CN_OK);
	assert_int_equal(w.member[1]->n_events - before, 2 * CN_CPG_PROGRESS_BATCH);
	forget_events(w.member[1]);
	w.member[1]->n_read = w.member[1]->n_events;
	assert_true(run(1, CN_SEC(10)) == CN_NEVER);
	bed_expect(w.member[1], "progress 1/7 last\n");
}

/** The group of node 1 has got n messages of libcoronet's own kinds from a node. */
static void note_messages(uint32_t node, uint32_t n)
{
	struct cn_cpg *e = w.node[0].e;
	const struct cn_cpg_proc *p = CN_CONTAINER_OF(e->groups.all.next, struct cn_cpg_proc, all);

	for (uint32_t i = 0; i < n; i++) {
		cn_cpg_progress_note_sender(p->group, node);
	}
}

static void publish__one_node_alone_sends__the_others_get_it_with_the_repetition(void **state)
{
	(void)state;
	join(2);
	note_messages(3, CN_CPG_PROGRESS_SOLE - 1);
	assert_int_equal(publish("a").n_to, 2);
	note_messages(3, 1);
	assert_int_equal(publish("b").n_to, 1);
	assert_int_equal(w.sent.to, 3);

	assert_int_equal(bed_request(w.member[0], CN_REQ_NATIVE_PROGRESS, 0, "c", 1), CN_TAKE_DONE);
	assert_true(run(0, CN_CPG_PROGRESS_REPEAT_MIN - 1) == CN_CPG_PROGRESS_REPEAT_MIN);
	assert_int_equal(w.sent.n_to, 1);
	(void)run(0, CN_CPG_PROGRESS_REPEAT_MIN);
	assert_int_equal(w.sent.n_to, 2);

	note_messages(2, 1);
	assert_int_equal(publish("d").n_to, 2);
}

static cn_ns hot_timeout(void *env)
{
	(void)env;
	return CN_US(100);
}

static void publish__hot_ring__repeated_early_with_backoff(void **state)
{
	static const cn_ns times_us[] = {100, 300, 700, 1500, 2000, 6000};

	(void)state;
	w.node[0].engine->hot_ring->attach(w.node[0].e, hot_timeout);
	(void)publish("a");
	for (uint32_t i = 0; i < CN_ARRAY_LEN(times_us); i++) {
		assert_int_equal(run(0, CN_US(times_us[i]) - 1), CN_US(times_us[i]));
		(void)run(0, CN_US(times_us[i]));
		assert_int_equal(w.n_sent, i + 2);
	}
}

static void publish__hot_ring_and_one_sender__early_only_for_it_and_after_a_pause(void **state)
{
	(void)state;
	w.node[0].engine->hot_ring->attach(w.node[0].e, hot_timeout);
	join(2);
	note_messages(3, CN_CPG_PROGRESS_SOLE);
	for (cn_ns now = 0; now < CN_US(900); now += CN_US(90)) {
		assert_int_equal(
			bed_request(w.member[0], CN_REQ_NATIVE_PROGRESS, 0, "a", 1), CN_TAKE_DONE);
		(void)run(0, now);
		(void)run(0, now + CN_US(89));
	}
	assert_int_equal(w.n_sent, 10);
	(void)run(0, CN_US(910));
	assert_int_equal(w.n_sent, 11);
	assert_int_equal(w.sent.n_to, 1);
}

int main(int argc, char **argv)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)
	const struct CMUnitTest tests[] = {
		TEST(publish__at_once__one_packet_for_the_groups_other_node),
		TEST(publish__nothing_new__repeated_ever_more_seldom),
		TEST(publish__one_node_alone_sends__the_others_get_it_with_the_repetition),
		TEST(publish__hot_ring__repeated_early_with_backoff),
		TEST(publish__hot_ring_and_one_sender__early_only_for_it_and_after_a_pause),
		TEST(publish__empty_or_too_long__client_is_cut_off),
		TEST(packet__overtaken_repeated_or_truncated__dropped),
		TEST(packet__of_the_same_process_before_it_joined_again__dropped),
		TEST(packet__of_the_previous_ring__dropped),
		TEST(join__record_came_before__told_after_the_first_view),
		TEST(join__in_a_transitional_configuration__told_so),
		TEST(events__member_does_not_read__bounded_and_then_the_latest),
	};

	if (argc == 3) {
		cmocka_set_test_filter(argv[2]);
		if (!cn_sim_mutant_choose(argv[1])) {
			return 2;
		}
	}
	return cmocka_run_group_tests(tests, NULL, NULL);
}
