/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What a hot ring promises, in virtual time on a network whose every hop takes as long. With
 * --table it prints the hops and datagrams of messages at random times. Predicates, beside the
 * usual ones:
 *
 * H1  At low load a message takes one hop from the last sender, however long the quiet before it,
 *     two from the sender before, and three from any other member.
 * H2  While nobody sends, the holder handles at most two datagrams in each hot_ns.
 * H3  One or two lost datagrams delay a message by a few round trips each, be the token parked or
 *     rotating, and also while further messages follow.
 * H4  A stalled member is sent a number of copies that grows with the logarithm of the stall.
 * H5  An offer that is open when its ring ends is delivered once, wherever recovery is interrupted.
 * H6  A member that misses many frames is named while that lasts, also between idle rounds.
 * H7  A rare sender beside a frequent one takes two hops too, however regular it is.
 */
#include "dataplane/totem/park_wire.h"
#include "tests/sim/cluster/faults.h"
#include "tests/sim/cluster/net.h"
#include "tests/sim/cluster/node.h"
#include "tests/sim/mutants.h"
#include "tests/sim/scenario/scenario.h"
#include "tests/sim/swarm.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

/* The daemon's times and a card's hop, each times ten: then a node's own steps hardly count. */
#define HOP   CN_US(100)
#define HOT   (10 * CN_TOTEM_HOT_NS)
#define LEASE CN_MS(50)

#define MESSAGES   1000U
#define EVENTS_MAX 5000000U
/** The mean time between two messages at low load. */
#define LOW_LOAD (100 * HOP)

struct run {
	struct cn_sim *sim;
	uint32_t pid[CN_SIM_NODES_MAX];
};

/** What messages cost on average. */
struct cost {
	double hops;      /**< from the submission to the last member's delivery */
	double datagrams; /**< without the rounds, which go on anyway */
};

static uint32_t n_failed;

static void start(struct run *r, uint32_t n_nodes, cn_ns lease, bool hot)
{
	struct cn_sim_options o;

	cn_swarm_quiet(n_nodes, &o);
	o.latency = HOP;
	o.lease = lease;
	o.hot = hot ? HOT : 0;
	o.token = CN_MS(1000);
	o.retransmit = CN_MS(238);
	o.hold = CN_MS(180);
	o.join = CN_MS(50);
	o.consensus = CN_MS(1200);
	o.merge = CN_MS(200);
	o.unicast = true;
	o.silence = o.token;
	r->sim = cn_sim_open(&o);
	r->sim->max_events = EVENTS_MAX;
	cn_scenario_form(r->sim);
	cn_scenario_wait(r->sim, CN_MS(400));
	for (uint32_t i = 0; i < n_nodes; i++) {
		r->pid[i] = cn_scenario_client(r->sim, i + 1);
	}
	cn_scenario_wait(r->sim, CN_MS(200));
}

static void finish(struct run *r, const char *play)
{
	const struct cn_check *check = &r->sim->check;

	cn_sim_check(r->sim);
	for (uint32_t i = 0; i < CN_MIN(check->n, CN_CHECK_MAX); i++) {
		printf("violated: %s: %s, seed 0: %s\n", check->v[i].id, play, check->v[i].text);
	}
	n_failed += check->n != 0;
	cn_sim_close(r->sim);
}

static void expect_at_most(
	struct run *r, const char *predicate, const char *unit, double got, double most)
{
	if (got > most) {
		cn_check_fail(&r->sim->check, predicate, CN_TRACE_NONE,
			"%.2f %s among %u nodes, of at most %.2f", got, unit, r->sim->opt.n_nodes,
			most);
	}
}

static void submit(struct run *r, uint32_t id)
{
	cn_scenario_send(r->sim, id, r->pid[id - 1], 64, false);
}

/** @return the hops that the messages since record `from` took to their last member: mean or most
 */
static double hops_since(struct run *r, uint32_t from, bool most)
{
	const struct cn_trace *t = &r->sim->trace;
	struct cn_trace_map seen = {0};
	double sum = 0;
	double max = 0;
	uint32_t n = 0;

	for (uint32_t i = from; i < t->rec.n; i++) {
		const struct cn_trace_rec *rec = &t->rec.at[i];
		uint32_t count;

		if (rec->kind != CN_TR_DELIVER) {
			continue;
		}
		count = cn_trace_map_get(&seen, rec->msg) + 1; /* CN_TRACE_NONE + 1 is 0 */
		cn_trace_map_set(&seen, rec->msg, count);
		if (count + 1 == r->sim->opt.n_nodes) {
			double hops =
				round((double)(rec->at - t->msg.at[rec->msg].submitted) / HOP);

			sum += hops;
			max = fmax(max, hops);
			n++;
		}
	}
	if (n == 0 || n != seen.n) {
		max = sum = INFINITY; /* a message has not reached everybody */
	}
	cn_trace_map_fini(&seen);
	return most ? max : sum / CN_MAX(n, 1U);
}

/** @return the datagrams since record `from`, with or without those that only ask or acknowledge */
static uint32_t datagrams_since(const struct run *r, uint32_t from, bool rounds)
{
	const struct cn_trace *t = &r->sim->trace;
	uint32_t n = 0;

	for (uint32_t i = from; i < t->rec.n; i++) {
		const struct cn_trace_rec *rec = &t->rec.at[i];

		if (rec->kind == CN_TR_FRAME_TX) {
			n += r->sim->opt.n_nodes - 1;
		} else if (rec->kind == CN_TR_TOKEN) {
			n++;
		} else if (rec->kind == CN_TR_PARK && rec->b == 0) {
			const struct cn_trace_park *p = &t->park.at[rec->a];
			bool for_token = (p->flags & (CN_PARK_WANT | CN_PARK_HANDOVER)) != 0;

			n += !rounds && !for_token ? 0
			     : p->target != 0      ? 1
						   : r->sim->opt.n_nodes - 1;
		}
	}
	return n;
}

/** The first n_senders nodes send at Poisson times. */
static struct cost play_arrivals(struct run *r, uint32_t n_senders, cn_ns mean_gap)
{
	struct cn_rng rng = cn_rng_init(1, 0);
	uint32_t from = r->sim->trace.rec.n;

	for (uint32_t i = 0; i < MESSAGES; i++) {
		double uniform = (double)(cn_rng_below(&rng, CN_PPM) + 1) / CN_PPM;

		submit(r, 1 + (uint32_t)cn_rng_below(&rng, n_senders));
		cn_scenario_wait(r->sim, (cn_ns)(-log(uniform) * (double)mean_gap));
	}
	cn_scenario_wait(r->sim, LEASE);
	return (struct cost){.hops = hops_since(r, from, false),
		.datagrams = (double)datagrams_since(r, from, false) / MESSAGES};
}

/** H1 and H2. Of k senders, one is the last and one the one before; collisions add a little. */
static void check_arrivals(uint32_t n_nodes)
{
	const uint32_t senders[] = {1, 2, n_nodes};
	struct run r;
	uint32_t from;

	start(&r, n_nodes, LEASE, true);
	for (size_t i = 0; i < CN_ARRAY_LEN(senders); i++) {
		double k = senders[i];
		double hops = k == 1 ? 1 : 3 - 3 / k;

		expect_at_most(&r, "H1", "hops", play_arrivals(&r, senders[i], LOW_LOAD).hops,
			hops + (k == 1 ? 0.02 : 0.2));
	}
	submit(&r, 1);
	cn_scenario_wait(r.sim, LEASE);
	for (cn_ns quiet = LEASE / 2; quiet < CN_SEC(3); quiet *= 3) {
		from = r.sim->trace.rec.n;
		cn_scenario_wait(r.sim, quiet);
		expect_at_most(&r, "H2", "datagrams", datagrams_since(&r, from, true),
			2.0 * (double)quiet / HOT + 2 * n_nodes);
		submit(&r, 1);
		cn_scenario_wait(r.sim, LEASE);
		expect_at_most(&r, "H1", "hops after a quiet", hops_since(&r, from, true), 1);
	}
	finish(&r, "arrivals");
}

/** H7. Node 2 sends once whenever it has the token, as in a dialogue. Node 1 does not. */
static void check_rare_sender(void)
{
	struct run r;

	start(&r, 3, LEASE, true);
	for (uint32_t i = 0; i < 20 * 5; i++) {
		const uint32_t from = r.sim->trace.rec.n;

		submit(&r, 1 + (i % 5 == 0));
		cn_scenario_wait(r.sim, LOW_LOAD / 10);
		if (i % 5 == 0 && i != 0) {
			expect_at_most(&r, "H7", "hops to all", hops_since(&r, from, true), 2);
		}
	}
	finish(&r, "rare_sender");
}

/** The path from node a to node b loses everything for so long. */
static void lose(struct run *r, uint32_t a, uint32_t b, cn_ns time)
{
	cn_net_lose(r->sim->net, a - 1, b - 1, CN_PPM, r->sim->now + time);
}

/** H3 for each path of three nodes, at each moment of a message's way. */
static void check_single_losses(cn_ns lease, uint32_t n_senders)
{
	struct run r;

	start(&r, 3, lease, true);
	for (uint32_t i = 0; i < 3 * 3 * 4 * n_senders; i++) {
		uint32_t from = r.sim->trace.rec.n;

		submit(&r, 1 + i % n_senders);
		cn_scenario_wait(r.sim, i / n_senders % 4 * HOP);
		lose(&r, 1 + i / n_senders / 4 % 3, 1 + i / n_senders / 12, HOP);
		cn_scenario_wait(r.sim, LEASE);
		expect_at_most(&r, "H3", "hops", hops_since(&r, from, true), 6.0 * HOT / HOP);
	}
	finish(&r, "one_loss");
}

/** H3 for the frame that answers an offer and brings the token, in a ring whose rounds are rare. */
static void check_lost_handover(void)
{
	struct run r;
	uint32_t from;

	start(&r, 16, LEASE, true);
	(void)play_arrivals(&r, 2, LOW_LOAD);
	for (uint32_t i = 0; i < 4; i++) {
		from = r.sim->trace.rec.n;
		submit(&r, 1 + i % 2);
		cn_scenario_wait(r.sim, HOP / 2);
		lose(&r, 2 - i % 2, 1 + i % 2, HOP);
		cn_scenario_wait(r.sim, LEASE);
		expect_at_most(&r, "H3", "hops", hops_since(&r, from, true), 3.0 * HOT / HOP);
	}
	finish(&r, "lost_handover");
}

/** H3 for a token that rotates, because a node objects to parking, while all nodes send. */
static void check_lost_tokens(void)
{
	struct run r;

	start(&r, 3, 0, true);
	(void)play_arrivals(&r, 3, HOP);
	for (uint32_t nth = 20; nth < 26; nth++) {
		uint32_t from;

		for (uint32_t i = 0; i < 30; i++) { /* the ring wakes, and measures its rotation */
			submit(&r, 1 + i % 3);
			cn_scenario_wait(r.sim, HOP);
		}
		cn_scenario_wait(r.sim, 6 * HOP);
		from = r.sim->trace.rec.n;
		cn_net_lose_nth(r.sim->net, nth);
		for (uint32_t i = 0; i < 100; i++) {
			submit(&r, 1 + i % 3);
			cn_scenario_wait(r.sim, HOP);
		}
		cn_scenario_wait(r.sim, LEASE);
		expect_at_most(&r, "H3", "hops", hops_since(&r, from, true), 1.6 * HOT / HOP);
	}
	finish(&r, "lost_token");
}

/** H3 for a frame and then the request for it, while the holder sends without a pause. */
static void check_lost_request(void)
{
	struct run r;
	uint32_t from;

	start(&r, 3, LEASE, true);
	(void)play_arrivals(&r, 1, LOW_LOAD);
	from = r.sim->trace.rec.n;
	for (uint32_t i = 0; i < LEASE / HOP / 2; i++) {
		if (i % 41 == 10) { /* a round that happens to follow may hide one */
			lose(&r, 1, 2, HOP);
			lose(&r, 2, 1, 5 * HOP);
		}
		submit(&r, 1);
		cn_scenario_wait(r.sim, 2 * HOP);
	}
	cn_scenario_wait(r.sim, LEASE);
	expect_at_most(&r, "H3", "hops", hops_since(&r, from, true), 2.0 * HOT / HOP);
	finish(&r, "lost_request");
}

/** H4. The stall ends before the token would rotate, and the ring is hot again afterwards. */
static void check_stall(void)
{
	const cn_ns stall = CN_MS(200);
	struct run r;
	uint32_t from;
	uint32_t rings;

	start(&r, 3, LEASE, true);
	(void)play_arrivals(&r, 1, LOW_LOAD);
	rings = r.sim->node[0]->n_rings;
	from = r.sim->trace.rec.n;
	cn_node_pause(r.sim->node[2], r.sim->now + stall);
	submit(&r, 1);
	cn_scenario_wait(r.sim, stall);
	expect_at_most(&r, "H4", "datagrams", datagrams_since(&r, from, true),
		8 + log2((double)stall / HOT));
	cn_scenario_wait(r.sim, LEASE);
	expect_at_most(&r, "H1", "hops after a stall", play_arrivals(&r, 1, LOW_LOAD).hops, 1.02);
	expect_at_most(&r, "H4", "new rings", r.sim->node[0]->n_rings - rings, 0);
	finish(&r, "stall");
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
static void leave_offer_open(struct run *r, enum holder_does does)
{
	submit(r, 4);
	cn_scenario_wait(r->sim, 10 * HOP);
	submit(r, 1);
	cn_scenario_wait(r->sim, 10 * HOP);
	for (uint32_t id = 2; id <= 4; id++) {
		lose(r, 1, id, 3 * HOP);
	}
	if (does == NOTHING) {
		lose(r, 4, 1, HOP);
	}
	submit(r, 4);
	if (does == SENDS_ITS_OWN) {
		submit(r, 1);
	}
	cn_scenario_wait(r->sim, 2 * HOP);
	cn_scenario_part(r->sim, "abbb");
}

/** Runs until the node enters this state of membership, for two token timeouts at most. */
static void await_state(struct run *r, uint32_t id, enum cn_memb_state state)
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
static uint32_t own_deliveries(const struct run *r, uint32_t from)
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

/**
 * H5. Nodes 2 to 4 recover without the holder. After `delay` they lose node 3, which is the first
 * to complete a recovery. A late copy of the holder's last frame then reaches node `late`.
 */
static void check_open_offer(enum holder_does does, cn_ns delay, uint32_t late)
{
	struct cn_check *check;
	struct run r;
	uint32_t from;

	start(&r, 4, LEASE, true);
	check = &r.sim->check;
	from = r.sim->trace.rec.n;
	leave_offer_open(&r, does);
	await_state(&r, 2, CN_STATE_RECOVERY);
	cn_scenario_wait(r.sim, delay);
	cn_scenario_part(r.sim, "abcb");
	await_state(&r, late, CN_STATE_GATHER);
	cn_net_forge(r.sim->net, late - 1, last_frame.data, last_frame.len);
	cn_scenario_wait(r.sim, CN_SEC(3));
	cn_scenario_part(r.sim, NULL);
	cn_scenario_wait(r.sim, CN_SEC(4));
	cn_sim_check(r.sim);
	if (check->n != 0 || own_deliveries(&r, from) != 2 || r.sim->node[3]->n_members != 4 ||
		cn_core_totem_stats(r.sim->node[3]->core)->offers == 0) {
		cn_check_fail(check, "H5", CN_TRACE_NONE,
			"holder's action %d, second fault after %lu us, late frame to node %u",
			(int)does, (unsigned long)(delay / 1000), late);
	}
	finish(&r, "open_offer");
}

static bool is_named(const struct run *r, uint32_t id)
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
	struct run r;

	start(&r, 3, LEASE, true);
	for (uint32_t i = 0; i < n_senders * MESSAGES / 2; i++) {
		for (uint32_t from = 0; from < 2 && i % 5 < 2; from++) {
			cn_net_lose_frames(r.sim->net, from, 2, r.sim->now + 2 * HOP);
		}
		submit(&r, 1 + i / 3 % n_senders);
		cn_scenario_wait(r.sim, LOW_LOAD / 2);
	}
	expect_at_most(&r, "H6", "lossy members go unnamed", !is_named(&r, 3), 0);
	(void)play_arrivals(&r, n_senders, LOW_LOAD / 5);
	expect_at_most(&r, "H6", "sound members are named", is_named(&r, 3), 0);
	finish(&r, "lossy_member");
}

static void print_table(void)
{
	static const uint32_t sizes[] = {2, 3, 5, 8};

	puts("nodes senders hops datagrams hops_not_hot datagrams_not_hot");
	for (size_t i = 0; i < CN_ARRAY_LEN(sizes); i++) {
		for (uint32_t k = 1; k <= sizes[i]; k = k == 2 && sizes[i] > 2 ? sizes[i] : k + 1) {
			printf("%u %u", sizes[i], k);
			for (int hot = 1; hot >= 0; hot--) {
				struct run r;
				struct cost cost;

				start(&r, sizes[i], LEASE, hot != 0);
				cost = play_arrivals(&r, k, LEASE);
				printf(" %.2f %.2f", cost.hops, cost.datagrams);
				finish(&r, "table");
			}
			putchar('\n');
		}
	}
}

static void check_all(void)
{
	check_arrivals(2);
	check_arrivals(3);
	check_arrivals(5);
	check_arrivals(8);
	for (uint32_t n_senders = 1; n_senders <= 3; n_senders++) {
		check_single_losses(LEASE, n_senders);
	}
	check_rare_sender();
	check_lost_handover();
	check_lost_tokens();
	check_lost_request();
	check_stall();
	check_lossy_member(1);
	check_lossy_member(2);
	for (enum holder_does does = ACCEPTS; does < HOLDER_DOES_N; does++) {
		for (cn_ns delay = 0; delay < 16 * HOP; delay += HOP) {
			check_open_offer(does, delay, 2);
			check_open_offer(does, delay, 4);
		}
	}
	printf("%u plays failed\n", n_failed);
}

int main(int argc, char **argv)
{
	bool mutant = argc == 3 && strcmp(argv[1], "--mutant") == 0;

	if (argc == 2 && strcmp(argv[1], "--table") == 0) {
		print_table();
	} else if (mutant ? cn_sim_mutant_choose(argv[2]) : argc == 1) {
		check_all();
	} else {
		(void)fputs("usage: sim_hot [--table | --mutant NAME]\n", stderr);
		return 2;
	}
	return n_failed != 0;
}
