/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What a hot ring promises, on the network of hot_run.h. With --table it prints the hops and
 * datagrams of AGREED messages at random times, and with --safe-table those of SAFE ones.
 * Predicates, beside the usual ones and those of hot_safe.c:
 *
 * H1  At low load a message takes one hop from the last sender, however long the quiet before it,
 *     two from the sender before, and three from any other member.
 * H2  While nobody sends, the holder handles at most two datagrams in each hot_ns.
 * H3  One or two lost datagrams delay a message by a few round trips each, be the token parked or
 *     rotating, and also while further messages follow.
 * H4  A stalled member is sent a number of copies that grows with the logarithm of the stall.
 * H5  An offer that is open when its ring ends is delivered once, wherever recovery is interrupted.
 *     If it is SAFE, each member of that recovery delivers it or none does.
 * H6  A member that misses many frames is named while that lasts, also between idle rounds.
 * H7  A rare sender beside a frequent one takes two hops too, however regular it is.
 * H13 Of two embedded nodes, the holder delivers an AGREED offer before it sends the frame back.
 */
#include "dataplane/totem/park_wire.h"
#include "tests/sim/cluster/faults.h"
#include "tests/sim/cluster/net.h"
#include "tests/sim/cluster/node.h"
#include "tests/sim/mutants.h"
#include "tests/sim/scenario/hot_run.h"
#include "tests/sim/scenario/scenario.h"
#include "tests/unit/support/quick.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

/** H1 and H2. Of k senders, one is the last and one the one before; collisions add a little. */
static void check_arrivals(uint32_t n_nodes)
{
	const uint32_t senders[] = {1, 2, n_nodes};
	struct hot_run r;
	uint32_t from;

	hot_open(&r, &(struct hot_ring){.n_nodes = n_nodes});
	for (size_t i = 0; i < CN_ARRAY_LEN(senders); i++) {
		double k = senders[i];
		double hops = k == 1 ? 1 : 3 - 3 / k;

		hot_expect_at_most(&r, "H1", "hops",
			hot_play_arrivals(&r, senders[i], LOW_LOAD).hops,
			hops + (k == 1 ? 0.02 : 0.2));
	}
	hot_submit(&r, 1);
	cn_scenario_wait(r.sim, LEASE);
	for (cn_ns quiet = LEASE / 2; quiet < CN_SEC(3); quiet *= 3) {
		from = r.sim->trace.rec.n;
		cn_scenario_wait(r.sim, quiet);
		hot_expect_at_most(&r, "H2", "datagrams", hot_datagrams_since(&r, from, true),
			2.0 * (double)quiet / HOT + 2 * n_nodes);
		hot_submit(&r, 1);
		cn_scenario_wait(r.sim, LEASE);
		hot_expect_at_most(
			&r, "H1", "hops after a quiet", hot_hops_since(&r, from, true), 1);
	}
	hot_finish(&r, "arrivals");
}

/** H13. Sending first would add most of a second hop to that message's time. */
static void check_embedded_pair(void)
{
	const struct cn_trace_rec *rec;
	struct hot_run r;
	uint32_t from = 0;

	hot_open(&r, &(struct hot_ring){.n_nodes = 2, .embedded = true});
	for (uint32_t i = 0; i < 3; i++) {
		from = r.sim->trace.rec.n;
		hot_submit(&r, 2 - i % 2);
		cn_scenario_wait(r.sim, LOW_LOAD);
	}
	rec = &r.sim->trace.rec.at[from];
	while (rec->kind != CN_TR_DELIVER && rec->kind != CN_TR_FRAME_TX) {
		rec++;
	}
	hot_expect_at_most(&r, "H13", "frames before the delivery", rec->kind == CN_TR_FRAME_TX, 0);
	hot_finish(&r, "embedded_pair");
}

/** H7. Node 2 sends once whenever it has the token, as in a dialogue. Node 1 does not. */
static void check_rare_sender(void)
{
	struct hot_run r;

	hot_open(&r, &(struct hot_ring){.n_nodes = 3});
	for (uint32_t i = 0; i < 20 * 5; i++) {
		const uint32_t from = r.sim->trace.rec.n;

		hot_submit(&r, 1 + (i % 5 == 0));
		cn_scenario_wait(r.sim, LOW_LOAD / 10);
		if (i % 5 == 0 && i != 0) {
			hot_expect_at_most(
				&r, "H7", "hops to all", hot_hops_since(&r, from, true), 2);
		}
	}
	hot_finish(&r, "rare_sender");
}

/** H3 for each path of three nodes, at each moment of a message's way. */
static void check_single_losses(uint32_t n_senders, bool safe)
{
	struct hot_run r;

	hot_open(&r, &(struct hot_ring){.n_nodes = 3, .safe = safe});
	for (uint32_t i = 0; i < 3 * 3 * 4 * n_senders; i++) {
		uint32_t from = r.sim->trace.rec.n;

		hot_submit(&r, 1 + i % n_senders);
		cn_scenario_wait(r.sim, i / n_senders % 4 * HOP);
		hot_lose(&r, 1 + i / n_senders / 4 % 3, 1 + i / n_senders / 12, HOP);
		cn_scenario_wait(r.sim, LEASE);
		hot_expect_at_most(
			&r, "H3", "hops", hot_hops_since(&r, from, true), 6.0 * HOT / HOP);
	}
	hot_finish(&r, "one_loss");
}

/** H3 for the frame that answers an offer and brings the token, in a ring whose rounds are rare. */
static void check_lost_handover(void)
{
	struct hot_run r;
	uint32_t from;

	hot_open(&r, &(struct hot_ring){.n_nodes = 16});
	(void)hot_play_arrivals(&r, 2, LOW_LOAD);
	for (uint32_t i = 0; i < 4; i++) {
		from = r.sim->trace.rec.n;
		hot_submit(&r, 1 + i % 2);
		cn_scenario_wait(r.sim, HOP / 2);
		hot_lose(&r, 2 - i % 2, 1 + i % 2, HOP);
		cn_scenario_wait(r.sim, LEASE);
		hot_expect_at_most(
			&r, "H3", "hops", hot_hops_since(&r, from, true), 3.0 * HOT / HOP);
	}
	hot_finish(&r, "lost_handover");
}

/** H3 for a token that rotates, because a node objects to parking, while all nodes send. */
static void check_lost_tokens(void)
{
	struct hot_run r;

	hot_open(&r, &(struct hot_ring){.n_nodes = 3, .rotates = true});
	(void)hot_play_arrivals(&r, 3, HOP);
	for (uint32_t nth = 20; nth < 26; nth++) {
		uint32_t from;

		for (uint32_t i = 0; i < 30; i++) { /* the ring wakes, and measures its rotation */
			hot_submit(&r, 1 + i % 3);
			cn_scenario_wait(r.sim, HOP);
		}
		cn_scenario_wait(r.sim, 6 * HOP);
		from = r.sim->trace.rec.n;
		cn_net_lose_nth(r.sim->net, nth);
		for (uint32_t i = 0; i < 100; i++) {
			hot_submit(&r, 1 + i % 3);
			cn_scenario_wait(r.sim, HOP);
		}
		cn_scenario_wait(r.sim, LEASE);
		hot_expect_at_most(
			&r, "H3", "hops", hot_hops_since(&r, from, true), 1.6 * HOT / HOP);
	}
	hot_finish(&r, "lost_token");
}

/** H3 for a frame and then the request for it, while the holder sends without a pause. */
static void check_lost_request(void)
{
	struct hot_run r;
	uint32_t from;

	hot_open(&r, &(struct hot_ring){.n_nodes = 3});
	(void)hot_play_arrivals(&r, 1, LOW_LOAD);
	from = r.sim->trace.rec.n;
	for (uint32_t i = 0; i < LEASE / HOP / 2; i++) {
		if (i % 41 == 10) { /* a round that happens to follow may hide one */
			hot_lose(&r, 1, 2, HOP);
			hot_lose(&r, 2, 1, 5 * HOP);
		}
		hot_submit(&r, 1);
		cn_scenario_wait(r.sim, 2 * HOP);
	}
	cn_scenario_wait(r.sim, LEASE);
	hot_expect_at_most(&r, "H3", "hops", hot_hops_since(&r, from, true), 2.0 * HOT / HOP);
	hot_finish(&r, "lost_request");
}

/** H4. The stall ends before the token would rotate, and the ring is hot again afterwards. */
static void check_stall(void)
{
	const cn_ns stall = CN_MS(200);
	struct hot_run r;
	uint32_t from;
	uint32_t rings;

	hot_open(&r, &(struct hot_ring){.n_nodes = 3});
	(void)hot_play_arrivals(&r, 1, LOW_LOAD);
	rings = r.sim->node[0]->n_rings;
	from = r.sim->trace.rec.n;
	cn_node_pause(r.sim->node[2], r.sim->now + stall);
	hot_submit(&r, 1);
	cn_scenario_wait(r.sim, stall);
	hot_expect_at_most(&r, "H4", "datagrams", hot_datagrams_since(&r, from, true),
		8 + log2((double)stall / HOT));
	cn_scenario_wait(r.sim, LEASE);
	hot_expect_at_most(
		&r, "H1", "hops after a stall", hot_play_arrivals(&r, 1, LOW_LOAD).hops, 1.02);
	hot_expect_at_most(&r, "H4", "new rings", r.sim->node[0]->n_rings - rings, 0);
	hot_finish(&r, "stall");
}

/** What the holder does while the offer is on its way. */
enum holder_does { ACCEPTS, SENDS_ITS_OWN, NOTHING, HOLDER_DOES_N };

/** The last frame that node 1 has sent. */
static struct {
	uint8_t data[CN_OFFER_MAX];
	uint32_t len;
} last_frame;

void __real_cn_observe_tx(struct cn_sim *s, uint32_t proc, const uint8_t *data, uint32_t len);
void __wrap_cn_observe_tx(struct cn_sim *s, uint32_t proc, const uint8_t *data, uint32_t len);

void __wrap_cn_observe_tx(struct cn_sim *s, uint32_t proc, const uint8_t *data, uint32_t len)
{
	if (proc == s->node[0]->proc && cn_packet_classify(data, len) == CN_CLASS_ORDERED &&
		cn_park_kind_is_parked(data[CN_PACKET_KIND_AT]) && len <= sizeof last_frame.data) {
		memcpy(last_frame.data, data, len);
		last_frame.len = len;
	}
	__real_cn_observe_tx(s, proc, data, len);
}

/** Node 4 makes an offer, and nobody learns what the holder, node 1, does next. */
static void leave_offer_open(struct hot_run *r, enum holder_does does)
{
	hot_submit(r, 4);
	cn_scenario_wait(r->sim, 10 * HOP);
	hot_submit(r, 1);
	cn_scenario_wait(r->sim, 10 * HOP);
	for (uint32_t id = 2; id <= 4; id++) {
		hot_lose(r, 1, id, 3 * HOP);
	}
	if (does == NOTHING) {
		hot_lose(r, 4, 1, HOP);
	}
	hot_submit(r, 4);
	if (does == SENDS_ITS_OWN) {
		hot_submit(r, 1);
	}
	cn_scenario_wait(r->sim, 2 * HOP);
	cn_scenario_part(r->sim, "abbb");
}

/** Runs until the node enters this state of membership, for two token timeouts at most. */
static void await_state(struct hot_run *r, uint32_t id, enum cn_memb_state state)
{
	const struct cn_trace *t = &r->sim->trace;
	cn_ns until = r->sim->now + 2 * r->sim->opt.token;

	for (uint32_t at = t->rec.n; r->sim->now < until;) {
		cn_scenario_wait(r->sim, CN_US(1));
		for (; at < t->rec.n; at++) {
			const struct cn_trace_rec *rec = &t->rec.at[at];

			if (rec->kind == CN_TR_STATE && rec->b == state &&
				rec->proc == r->sim->node[id - 1]->proc) {
				return;
			}
		}
	}
}

/** @return how often node 4 has delivered a message of its own since record `from` */
static uint32_t own_deliveries(const struct hot_run *r, uint32_t from)
{
	const struct cn_trace *t = &r->sim->trace;
	uint32_t n = 0;

	for (uint32_t i = from; i < t->rec.n; i++) {
		const struct cn_trace_rec *rec = &t->rec.at[i];

		n += rec->kind == CN_TR_DELIVER && rec->proc == r->sim->node[3]->proc &&
		     t->msg.at[rec->msg].what == CN_TRACE_MCAST && t->msg.at[rec->msg].sender == 4;
	}
	return n;
}

/** The second fault of H5. */
struct second_fault {
	const char *sides;
	uint32_t late; /**< the node that a late copy of the holder's last frame then reaches */
	bool safe;
};

/**
 * H5. Nodes 2 to 4 recover without the holder. After `delay` they lose node 3, which is the first
 * to complete a recovery, and may lose each other.
 */
static void check_open_offer(enum holder_does does, cn_ns delay, const struct second_fault *fault)
{
	const uint32_t late = fault->late;
	struct cn_check *check;
	struct hot_run r;
	uint32_t from;

	hot_open(&r, &(struct hot_ring){.n_nodes = 4, .safe = fault->safe});
	check = &r.sim->check;
	from = r.sim->trace.rec.n;
	leave_offer_open(&r, does);
	await_state(&r, 2, CN_STATE_RECOVERY);
	cn_scenario_wait(r.sim, delay);
	cn_scenario_part(r.sim, fault->sides);
	await_state(&r, late, CN_STATE_GATHER);
	cn_net_forge(r.sim->net, late - 1, last_frame.data, last_frame.len);
	cn_scenario_wait(r.sim, CN_SEC(3));
	cn_scenario_part(r.sim, NULL);
	cn_scenario_wait(r.sim, CN_SEC(4));
	cn_sim_check(r.sim);
	if (check->n != 0 || own_deliveries(&r, from) != 2 || r.sim->node[3]->n_members != 4 ||
		cn_core_totem_stats(r.sim->node[3]->core)->offers == 0) {
		cn_check_fail(check, "H5", CN_TRACE_NONE,
			"holder's action %d, second fault after %lu us, sides %s, late frame to "
			"node %u",
			(int)does, (unsigned long)(delay / 1000), fault->sides, late);
	}
	hot_finish(&r, "open_offer");
}

static bool is_named(const struct hot_run *r, uint32_t id)
{
	bool named = false;

	for (uint32_t i = 0; i < r->sim->opt.n_nodes; i++) {
		named |= cn_core_totem_stats(r->sim->node[i]->core)->aru_node == id;
	}
	return named;
}

/** H6. Node 3 misses the first copy of two messages in five. Each sender judges its own. */
static void check_lossy_member(uint32_t n_senders)
{
	struct hot_run r;

	hot_open(&r, &(struct hot_ring){.n_nodes = 3});
	for (uint32_t i = 0; i < n_senders * MESSAGES / 2; i++) {
		for (uint32_t from = 0; from < 2 && i % 5 < 2; from++) {
			cn_net_lose_frames(r.sim->net, from, 2, r.sim->now + 2 * HOP);
		}
		hot_submit(&r, 1 + i / 3 % n_senders);
		cn_scenario_wait(r.sim, LOW_LOAD / 2);
	}
	hot_expect_at_most(&r, "H6", "lossy members go unnamed", !is_named(&r, 3), 0);
	(void)hot_play_arrivals(&r, n_senders, LOW_LOAD / 5);
	hot_expect_at_most(&r, "H6", "sound members are named", is_named(&r, 3), 0);
	hot_finish(&r, "lossy_member");
}

static void print_table(void)
{
	static const uint32_t sizes[] = {2, 3, 5, 8};

	puts("nodes senders hops datagrams hops_not_hot datagrams_not_hot");
	for (size_t i = 0; i < CN_ARRAY_LEN(sizes); i++) {
		for (uint32_t k = 1; k <= sizes[i]; k = k == 2 && sizes[i] > 2 ? sizes[i] : k + 1) {
			printf("%u %u", sizes[i], k);
			for (int hot = 1; hot >= 0; hot--) {
				struct hot_run r;
				struct hot_cost cost;

				hot_open(&r, &(struct hot_ring){
						     .n_nodes = sizes[i], .sleeps = hot == 0});
				cost = hot_play_arrivals(&r, k, LEASE);
				printf(" %.2f %.2f", cost.hops, cost.datagrams);
				hot_finish(&r, "table");
			}
			putchar('\n');
		}
	}
}

static void check_all(void)
{
	static const struct second_fault faults[] = {{"abcb", 2, false}, {"abcb", 4, false},
		{"abcb", 2, true}, {"abcb", 4, true}, {"abcd", 4, true}};

	check_arrivals(2);
	check_arrivals(3);
	check_arrivals(5);
	check_arrivals(8);
	for (uint32_t n_senders = 1; n_senders <= 3; n_senders++) {
		check_single_losses(n_senders, false);
		check_single_losses(n_senders, true);
	}
	check_rare_sender();
	check_embedded_pair();
	check_lost_handover();
	check_lost_tokens();
	check_lost_request();
	check_stall();
	check_lossy_member(1);
	check_lossy_member(2);
	for (enum holder_does does = ACCEPTS; does < HOLDER_DOES_N; does++) {
		for (cn_ns delay = 0; delay < 16 * HOP; delay += cn_test_step() * HOP) {
			for (size_t i = 0; i < CN_ARRAY_LEN(faults); i++) {
				check_open_offer(does, delay, &faults[i]);
			}
		}
	}
	hot_safe_check();
	printf("%u plays failed\n", hot_n_failed);
}

int main(int argc, char **argv)
{
	bool mutant = argc == 3 && strcmp(argv[1], "--mutant") == 0;

	if (argc == 2 && strcmp(argv[1], "--table") == 0) {
		print_table();
	} else if (argc == 2 && strcmp(argv[1], "--safe-table") == 0) {
		hot_safe_print_table();
	} else if (argc == 3 && strcmp(argv[1], "--safe-mutant") == 0 &&
		   cn_sim_mutant_choose(argv[2])) {
		hot_safe_check();
	} else if (mutant ? cn_sim_mutant_choose(argv[2]) : argc == 1) {
		check_all();
	} else {
		(void)fputs(
			"usage: sim_hot [--table | --safe-table | --[safe-]mutant NAME]\n", stderr);
		return 2;
	}
	return hot_n_failed != 0;
}
