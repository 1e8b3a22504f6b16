/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What a hot ring promises for SAFE messages. A ring without their short path is the measure
 * of what they may cost. Predicates, beside the usual ones, which judge what is delivered when:
 *
 * H8  While the token is parked, a SAFE message takes one hop more than an AGREED one where the
 *     members acknowledge to all, and two more elsewhere.
 * H9  It takes hardly more datagrams than with that release, also in a flood.
 * H10 With random loss, or a member that stalls, it is no slower than with that release.
 * H11 A lost acknowledgement costs a hop where the holder sends its notice anyway, and a timeout
 *     where the token has left with the frame.
 * H12 Batches take no more datagrams than with that release. Two senders that each wait for their
 *     own message, and then pause, get the token without asking.
 */
#include "tests/sim/cluster/net.h"
#include "tests/sim/cluster/node.h"
#include "tests/sim/scenario/hot_run.h"
#include "tests/sim/scenario/scenario.h"
#include "tests/unit/support/quick.h"

#include <stdio.h>

/** Mean times between two messages. At the last, the rounds of several messages overlap. */
static const cn_ns gaps[] = {LOW_LOAD, 10 * HOP, 3 * HOP};

/** What the same messages cost if they are AGREED, SAFE, and SAFE on the long path. */
struct costs {
	struct hot_cost agreed, safe, before;
};

/** Is it a ring whose members acknowledge to all? */
static bool is_small(const struct hot_ring *ring)
{
	return ring->n_nodes <= (ring->multicast ? 5U : 3U);
}

static struct hot_cost cost_of(struct hot_ring ring, uint32_t n_senders, cn_ns gap)
{
	struct hot_run r;
	struct hot_cost cost;

	hot_open(&r, &ring);
	cost = hot_play_arrivals(&r, n_senders, gap);
	hot_finish(&r, "safe_arrivals");
	return cost;
}

static struct costs costs_of(struct hot_ring ring, uint32_t n_senders, cn_ns gap)
{
	struct costs c;

	c.agreed = cost_of(ring, n_senders, gap);
	ring.safe = true;
	c.safe = cost_of(ring, n_senders, gap);
	ring.no_hot_safe = true;
	c.before = cost_of(ring, n_senders, gap);
	return c;
}

/** Judges a figure that several runs have given. */
static void expect_of_runs(const struct hot_ring *ring, const char *predicate, const char *unit,
	double got, double most)
{
	if (got > most) {
		printf("violated: %s: safe, seed 0: %.2f %s among %u nodes%s, of at most %.2f\n",
			predicate, got, unit, ring->n_nodes, ring->multicast ? " on multicast" : "",
			most);
		hot_n_failed++;
	}
}

/** H8 and H9. In a larger ring, three senders make the token rotate now and then. */
static void check_costs(struct hot_ring ring)
{
	/* check_impaired() plays the long gaps in the quick form too. */
	const size_t n_gaps = CN_ARRAY_LEN(gaps) - (cn_test_step() > 1);

	for (uint32_t k = 1; k <= (ring.n_nodes == 3 ? 3U : 2U); k++) {
		for (size_t i = CN_ARRAY_LEN(gaps) - n_gaps; i < CN_ARRAY_LEN(gaps); i++) {
			const struct costs c = costs_of(ring, k, gaps[i]);

			expect_of_runs(&ring, "H8", "hops beyond AGREED's",
				c.safe.hops - c.agreed.hops, is_small(&ring) ? 1.03 : 2.03);
			expect_of_runs(&ring, "H9", "times the datagrams",
				c.safe.all_datagrams / c.before.all_datagrams, 1.05);
		}
	}
}

/** @return the datagrams of a flood from one sender */
static double flood(struct hot_ring ring)
{
	struct hot_run r;
	uint32_t from;
	uint32_t n;

	hot_open(&r, &ring);
	from = r.sim->trace.rec.n;
	for (uint32_t i = 0; i < MESSAGES; i++) {
		cn_scenario_send(r.sim, 1, r.pid[0], 1000, true);
	}
	cn_scenario_wait(r.sim, LEASE);
	n = hot_datagrams_since(&r, from, true);
	hot_expect_at_most(&r, "H9", "hops", hot_hops_since(&r, from, true), (double)LEASE / HOP);
	hot_finish(&r, "safe_flood");
	return n;
}

/** H9. */
static void check_flood(void)
{
	struct hot_ring ring = {.n_nodes = 3};
	const double now = flood(ring);

	ring.no_hot_safe = true;
	expect_of_runs(&ring, "H9", "times the datagrams of a flood", now / flood(ring), 1.01);
}

/** @return the mean hops of two senders' messages, if every path loses 1 % or the last node stalls
 */
static double impaired(struct hot_ring ring, bool stalls)
{
	const uint32_t n = ring.n_nodes;
	struct hot_run r;
	double hops;

	hot_open(&r, &ring);
	for (uint32_t i = 0; i < n * n && !stalls; i++) {
		cn_net_lose(r.sim->net, i / n, i % n, CN_PPM / 100, CN_NEVER);
	}
	if (stalls) {
		const uint32_t from = r.sim->trace.rec.n;

		for (uint32_t i = 0; i < 60; i++) {
			cn_node_pause(r.sim->node[n - 1], r.sim->now + i * HOP);
			hot_submit(&r, 1 + i / 2 % 2);
			cn_scenario_wait(r.sim, LOW_LOAD);
		}
		hops = hot_hops_since(&r, from, false);
	} else {
		hops = hot_play_arrivals(&r, 2, LOW_LOAD).hops;
	}
	hot_finish(&r, stalls ? "safe_stall" : "safe_loss");
	return hops;
}

/** H10. */
static void check_impaired(struct hot_ring ring)
{
	for (int stalls = 0; stalls <= 1; stalls++) {
		struct hot_ring before = ring;

		before.safe = ring.safe = true;
		before.no_hot_safe = true;
		expect_of_runs(&ring, "H10", stalls != 0 ? "hops beside stalls" : "hops with loss",
			impaired(ring, stalls != 0), impaired(before, stalls != 0));
	}
}

/** @return the datagrams of batches of two messages from two senders */
static double batches(struct hot_ring ring)
{
	struct hot_run r;
	uint32_t from;
	uint32_t n;

	hot_open(&r, &ring);
	from = r.sim->trace.rec.n;
	for (uint32_t i = 0; i < 100; i++) {
		hot_submit(&r, 1 + i % 2);
		hot_submit(&r, 1 + i % 2);
		cn_scenario_wait(r.sim, 10 * HOP);
	}
	n = hot_datagrams_since(&r, from, true);
	hot_finish(&r, "safe_batches");
	return n;
}

/** H12. */
static void check_batches(void)
{
	struct hot_ring ring = {.n_nodes = 4, .safe = true};
	const double now = batches(ring);

	ring.no_hot_safe = true;
	expect_of_runs(&ring, "H12", "times the datagrams of batches", now / batches(ring), 1.01);
}

/** Nodes 1 and 2 each send n more messages, `pause` after they have delivered their last. */
static void play_closed_loops(struct hot_run *r, cn_ns *due, uint32_t n, cn_ns pause)
{
	const struct cn_trace *t = &r->sim->trace;
	const cn_ns until = r->sim->now + n * (pause + LOW_LOAD);

	for (uint32_t at = t->rec.n, left = 2 * n; left != 0 && r->sim->now < until;) {
		for (uint32_t i = 0; i < 2; i++) {
			if (due[i] <= r->sim->now) {
				due[i] = CN_NEVER;
				hot_submit(r, i + 1);
				left--;
			}
		}
		cn_scenario_wait(r->sim, HOP / 10);
		for (; at < t->rec.n; at++) {
			const struct cn_trace_rec *rec = &t->rec.at[at];

			if (rec->kind == CN_TR_DELIVER &&
				t->msg.at[rec->msg].sender == t->proc.at[rec->proc].node) {
				due[t->msg.at[rec->msg].sender - 1] = rec->at + pause;
			}
		}
	}
}

/** H12. The first messages are offered, until both have seen that they take turns. */
static void check_closed_loops(uint32_t n_nodes, cn_ns pause)
{
	cn_ns due[2] = {0};
	struct hot_run r;
	cn_ns began;

	hot_open(&r, &(struct hot_ring){.n_nodes = n_nodes, .safe = true});
	play_closed_loops(&r, due, 20, pause);
	began = r.sim->now;
	play_closed_loops(&r, due, 50, pause);
	hot_expect_at_most(&r, "H12", "hops until a sender has its message",
		(double)(r.sim->now - began - 50 * pause) / (50 * HOP), 2.3);
	hot_finish(&r, "closed_loops");
}

/** Node 1 has the token, and node 2 is invited to offer. @return the next record of the trace */
static uint32_t invite_node_2(struct hot_run *r)
{
	for (uint32_t id = 2; id >= 1; id--) {
		hot_submit(r, id);
		cn_scenario_wait(r->sim, LOW_LOAD);
	}
	return r->sim->trace.rec.n;
}

/** H11. Node 3's acknowledgement of a message from `sender` does not reach node `deaf`. */
static void check_lost_ack(struct hot_ring ring, uint32_t sender, uint32_t deaf, double most)
{
	struct hot_run r;
	uint32_t from;

	ring.safe = true;
	hot_open(&r, &ring);
	(void)hot_play_arrivals(&r, 2, LOW_LOAD); /* both measure the round trip */
	from = invite_node_2(&r);
	hot_submit(&r, sender);
	hot_lose(&r, 3, deaf, 3 * HOP);
	cn_scenario_wait(r.sim, LEASE);
	hot_expect_at_most(&r, "H11", "hops", hot_hops_since(&r, from, true), most);
	hot_finish(&r, "lost_ack");
}

/** Node 2 gets the token without the frame before, and sends a SAFE message. */
static void check_holder_with_gap(uint32_t n_nodes)
{
	struct hot_run r;

	hot_open(&r, &(struct hot_ring){.n_nodes = n_nodes, .safe = true});
	(void)invite_node_2(&r);
	cn_net_lose_frames(r.sim->net, 0, 1, r.sim->now + 8 * HOP);
	cn_net_lose_frames(r.sim->net, 2 % n_nodes, 1, r.sim->now + 8 * HOP);
	cn_scenario_send(r.sim, 1, r.pid[0], 64, false);
	cn_scenario_wait(r.sim, HOP / 2);
	hot_submit(&r, 2);
	cn_scenario_wait(r.sim, LEASE);
	hot_finish(&r, "holder_with_gap");
}

/** The ring is parted so long after a SAFE message of `sender`, and merges again. */
static void check_end(uint32_t n_nodes, const char *sides, uint32_t sender, cn_ns delay)
{
	struct hot_run r;

	hot_open(&r, &(struct hot_ring){.n_nodes = n_nodes, .safe = true});
	(void)invite_node_2(&r);
	hot_submit(&r, sender);
	cn_scenario_wait(r.sim, delay);
	cn_scenario_part(r.sim, sides);
	cn_scenario_wait(r.sim, CN_SEC(3));
	cn_scenario_part(r.sim, NULL);
	cn_scenario_wait(r.sim, CN_SEC(1));
	hot_finish(&r, "safe_end");
}

void hot_safe_check(void)
{
	static const struct hot_ring rings[] = {{.n_nodes = 2}, {.n_nodes = 3}, {.n_nodes = 4},
		{.n_nodes = 5, .multicast = true}, {.n_nodes = 6, .multicast = true}};
	static const char *const sides[] = {"abb", "aba", "aab", "abc"};

	check_holder_with_gap(2);
	check_holder_with_gap(3);
	for (size_t i = 0; i < CN_ARRAY_LEN(rings); i++) {
		check_costs(rings[i]);
		check_impaired(rings[i]);
	}
	check_flood();
	check_batches();
	for (uint32_t n_nodes = 2; n_nodes <= 4; n_nodes++) {
		check_closed_loops(n_nodes, 5 * HOP);
	}
	check_lost_ack((struct hot_ring){.n_nodes = 5, .multicast = true}, 1, 4, 3);
	check_lost_ack((struct hot_ring){.n_nodes = 8}, 2, 1, 2.0 * HOT / HOP);
	for (uint32_t sender = 1; sender <= 2; sender++) {
		for (cn_ns delay = 0; delay <= 3 * HOP; delay += HOP / 2) {
			check_end(2, "ab", sender, delay);
			for (size_t i = 0; i < CN_ARRAY_LEN(sides); i++) {
				check_end(3, sides[i], sender, delay);
			}
		}
	}
}

void hot_safe_print_table(void)
{
	static const struct hot_ring rings[] = {{.n_nodes = 2}, {.n_nodes = 3}, {.n_nodes = 5},
		{.n_nodes = 5, .multicast = true}, {.n_nodes = 8}};

	puts("nodes multicast senders gap agreed_hops hops datagrams long_hops long_datagrams");
	for (const struct hot_ring *ring = rings; ring < rings + CN_ARRAY_LEN(rings); ring++) {
		const uint32_t n = ring->n_nodes;

		for (uint32_t k = 1; k <= n; k = k == 2 && n > 2 ? n : k + 1) {
			for (size_t i = 0; i < CN_ARRAY_LEN(gaps); i++) {
				const struct costs c = costs_of(*ring, k, gaps[i]);

				printf("%u %d %u %u %.2f %.2f %.2f %.2f %.2f\n", n, ring->multicast,
					k, (unsigned)(gaps[i] / HOP), c.agreed.hops, c.safe.hops,
					c.safe.all_datagrams, c.before.hops,
					c.before.all_datagrams);
			}
		}
	}
}
