/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * sim_knet: plays faults of links to knet endpoints (knet_world.h). The predicates:
 *
 *   K1  what is delivered was sent to that node, byte for byte
 *   K2  nothing is delivered twice, except what was sent around the start of either node
 *   K3  one lost ping or pong takes no link down
 *   K4  a failed MTU search disables no link
 *   K5  a cut of one of several links, and its repair, pause deliveries for less than 50 ms
 *   K6  where no packet is lost, every message arrives: also after faults, from a node that has
 *       just restarted, and over a narrow path
 *   K7  with a key, a replay of a whole run delivers nothing and costs no message or link
 *   K8  no key of AES-GCM seals two packets with one nonce: on any links, through restarts, key
 *       changes, and a restore from a snapshot
 *   K9  turning AES-GCM on and off, and changing its keys, costs no message; once all nodes have
 *       the setting, all data has AES-GCM
 */
#include "dataplane/transport/knet/wire.h"
#include "tests/sim/knet/knet_world.h"
#include "tests/sim/seeds.h"

#include <stdio.h>
#include <stdlib.h>

#define PAUSE_MAX CN_MS(50)
/** Longer than any packet travels. */
#define DRAIN CN_MS(20)
/** Seeds of each play, which cover the three link modes with each of three kinds of key. With a
 * cipher, all nodes have AES-GCM at one seed, some at the next, and none at the third. */
#define SEEDS      9U
#define SEEDS_FULL 900U

/** All paths of the world, in both directions. */
#define N_PATHS(w) ((w)->n_nodes * (w)->n_nodes * (w)->n_links)

static struct cn_knet_world_path *path_at(struct cn_knet_world *w, uint32_t i)
{
	return &w->path[i % w->n_nodes][i / w->n_nodes % w->n_nodes][i / w->n_nodes / w->n_nodes];
}

static uint32_t below(struct cn_knet_world *w, uint32_t n)
{
	return (uint32_t)cn_rng_below(&w->rng, n);
}

static cn_ns timeout_of(const struct cn_knet_world *w)
{
	return w->links.link[0].ping_timeout_ns;
}

/** Every period each node sends a message to all and one to its successor. Some are fragmented. */
static void load(struct cn_knet_world *w, cn_ns span, cn_ns period)
{
	for (cn_ns end = w->now + span; w->now < end; cn_knet_world_run(w, period)) {
		for (uint32_t i = 0; i < w->n_nodes; i++) {
			uint32_t kind = below(w, 200);
			uint32_t longest = kind == 0 ? CN_FRAME_MAX : kind < 20 ? 5000 : 600;

			cn_knet_world_send(w, i, CN_TO_ALL, 24 + below(w, longest - 23));
			cn_knet_world_send(w, i, (i + 1) % w->n_nodes + 1, 24 + below(w, 100));
		}
	}
}

/** All messages from `first` on have arrived. */
static void expect_delivered(struct cn_knet_world *w, const char *predicate, uint32_t first)
{
	if (w->n_messages == first) {
		cn_check_fail(&w->check, predicate, CN_TRACE_NONE, "no message is accepted");
	}
	for (const struct cn_knet_world_message *m = &w->message[first];
		m < &w->message[w->n_messages]; m++) {
		if (m->delivered != m->receivers) {
			cn_check_fail(&w->check, predicate, CN_TRACE_NONE,
				"message %td of node %u, of %u bytes, is lost", m - w->message,
				m->from + 1U, m->len);
		}
	}
}

/** Sends for a while; all of it must arrive. */
static void expect_delivery(struct cn_knet_world *w, const char *predicate, cn_ns span)
{
	uint32_t first = w->n_messages;

	load(w, span, span / 50);
	cn_knet_world_run(w, DRAIN);
	expect_delivered(w, predicate, first);
}

static const struct cn_links_report *report_of(struct cn_knet_world *w, uint32_t idx)
{
	(void)cn_knet_links_changed(w->node[idx].endpoint); /* publishes it */
	return cn_knet_links_report(w->node[idx].endpoint);
}

/** All links are up; with `always`, none has been down. */
static void expect_links_up(struct cn_knet_world *w, const char *predicate, bool always)
{
	for (uint32_t i = 0; i < w->n_nodes; i++) {
		const struct cn_links_report *r = report_of(w, i);
		uint32_t n_up = 0;

		for (uint32_t k = 0; k < r->n; k++) {
			n_up += r->row[k].up && !(always && r->row[k].down_count != 0);
		}
		if (n_up != (w->n_nodes - 1) * w->n_links) {
			cn_check_fail(&w->check, predicate, CN_TRACE_NONE,
				"only %u links of node %u %s up", n_up, i + 1,
				always ? "have stayed" : "are");
		}
	}
}

static void drop_everywhere(struct cn_knet_world *w, enum cn_knet_type type, uint32_t n)
{
	for (uint32_t i = 0; i < N_PATHS(w); i++) {
		path_at(w, i)->drop_type = (uint8_t)type;
		path_at(w, i)->n_drop = n;
	}
}

/** Cuts or repairs a node's link: what it sends, what it receives, or both. */
static void cut(struct cn_knet_world *w, uint32_t idx, uint32_t link, bool out, bool in)
{
	for (uint32_t i = 0; i < w->n_nodes; i++) {
		w->path[idx][i][link].cut = out;
		w->path[i][idx][link].cut = in;
	}
}

/* Plays. */

static void storms(struct cn_knet_world *w)
{
	cn_knet_world_run(w, CN_MS(50));
	for (uint32_t round = 0; round < 8; round++) {
		w->noise = (struct cn_knet_world_noise){.loss = below(w, CN_PPM / 5),
			.duplication = below(w, CN_PPM / 5),
			.full = below(w, CN_PPM / 20),
			.jitter_ns = cn_rng_scale(&w->rng, CN_MS(10))};
		cut(w, below(w, w->n_nodes), below(w, w->n_links), below(w, 2), below(w, 2));
		load(w, CN_MS(100), CN_MS(2));
	}
	w->noise = (struct cn_knet_world_noise){0};
	for (uint32_t i = 0; i < N_PATHS(w); i++) {
		path_at(w, i)->cut = false;
	}
	cn_knet_world_run(w, 3 * timeout_of(w));
	expect_links_up(w, "K6", false);
	expect_delivery(w, "K6", CN_MS(100));
}

static void loses_pings(struct cn_knet_world *w)
{
	for (uint32_t round = 0; round < 4; round++) {
		cn_knet_world_run(w, timeout_of(w));
		drop_everywhere(w, round % 2 == 0 ? CN_KNET_PING : CN_KNET_PONG, 1);
		if (round >= 2) {
			expect_delivery(w, "K6", timeout_of(w));
		}
		cn_knet_world_run(w, 2 * timeout_of(w));
		expect_links_up(w, "K3", true);
	}
}

/** With a key, data flows only after a ping and its pong have gone each way. */
static void await_proofs(struct cn_knet_world *w)
{
	if (w->key != NULL) {
		cn_knet_world_run(w, 4 * w->latency_ns);
	}
}

static void loses_probes(struct cn_knet_world *w)
{
	drop_everywhere(w, below(w, 2) ? CN_KNET_PROBE : CN_KNET_PROBE_REPLY, UINT32_MAX);
	await_proofs(w);
	expect_delivery(w, "K4", CN_SEC(12));
	expect_links_up(w, "K4", true);
}

static void cuts(struct cn_knet_world *w)
{
	uint32_t idx = below(w, w->n_nodes);
	uint32_t directions = 1 + below(w, 3);

	load(w, CN_MS(50), CN_MS(2));
	w->longest_pause_ns = 0;
	for (uint32_t link = 0; link < w->n_links; link++) {
		cut(w, idx, link, directions & 1, directions & 2);
		load(w, link == 0 ? 3 * timeout_of(w) / 2 : CN_MS(100), CN_MS(4));
		cut(w, idx, link, false, false);
		load(w, 2 * timeout_of(w), CN_MS(10));
	}
	if (w->longest_pause_ns >= PAUSE_MAX) {
		cn_check_fail(&w->check, "K5", CN_TRACE_NONE, "a pause of %lu ms",
			(unsigned long)(w->longest_pause_ns / CN_MS(1)));
	}
	expect_links_up(w, "K5", false);
}

/** The peers still remember the numbers that the new node uses. */
static void restarts(struct cn_knet_world *w)
{
	cn_knet_world_run(w, CN_MS(50));
	for (uint32_t round = 0; round < 4; round++) {
		expect_delivery(w, "K6", CN_MS(50));
		cn_knet_world_restart(w, below(w, w->n_nodes));
		cn_knet_world_run(w, 8 * w->latency_ns * w->n_links);
	}
	expect_delivery(w, "K6", CN_MS(50));
}

/** One path is narrow from the start; another narrows later, which the periodic search finds. */
static void narrows(struct cn_knet_world *w)
{
	w->path[0][1][below(w, w->n_links)].mtu = 900 + below(w, 600);
	await_proofs(w);
	expect_delivery(w, "K6", CN_MS(200));
	w->path[1][0][0].mtu = 576 + below(w, 300);
	cn_knet_world_run(w, w->links.mtu_interval_ns + CN_SEC(1));
	expect_delivery(w, "K6", CN_MS(200));
}

/** The run comes again: to the same nodes, after one has restarted, and after all have. */
static void replays(struct cn_knet_world *w)
{
	w->recording = true;
	cn_knet_world_run(w, CN_MS(50));
	expect_delivery(w, "K6", 2 * timeout_of(w));
	w->recording = false;
	for (uint32_t round = 0; round < 3; round++) {
		for (uint32_t i = 0; i < (round < 2 ? round : w->n_nodes); i++) {
			cn_knet_world_restart(w, i);
		}
		cn_knet_world_run(w, CN_SEC(1));
		cn_knet_world_replay(w);
		expect_delivery(w, "K7", CN_MS(50));
		expect_links_up(w, "K7", true);
	}
}

static void want_gcm(struct cn_knet_world *w, uint32_t set)
{
	for (uint32_t i = 0; i < w->n_nodes; i++) {
		cn_gcm_want(&w->gcm[i], (set >> i & 1) != 0);
	}
}

/** Data is under way on all links while settings and keys change. */
static void changes_gcm(struct cn_knet_world *w)
{
	want_gcm(w, UINT32_MAX - 1);
	cn_knet_world_run(w, CN_MS(50));
	drop_everywhere(w, CN_KNET_PING, 1); /* the one with the first node's offer */
	want_gcm(w, UINT32_MAX);
	load(w, DRAIN, DRAIN / 4);
	drop_everywhere(w, CN_KNET_PING, 0);
	for (uint32_t round = 0; round < 12; round++) {
		want_gcm(w, below(w, 1U << w->n_nodes) | below(w, 1U << w->n_nodes));
		load(w, 6 * w->latency_ns * w->n_links, w->latency_ns / 2);
		if (round % 4 == 3) {
			cn_knet_world_change_key(w, below(w, w->n_nodes));
			load(w, 6 * w->latency_ns * w->n_links, w->latency_ns / 2);
		}
	}
	want_gcm(w, UINT32_MAX);
	load(w, timeout_of(w), timeout_of(w) / 4);
	w->gcm_required = w->n_links == 1; /* a change of links repeats tokens with CBC */
	load(w, 5 * CN_GCM_STEP, CN_MS(250));
	cn_knet_world_run(w, DRAIN);
	expect_delivered(w, "K9", 0);
}

/** A node restarts, and later is restored from a snapshot. It has data to send at once. */
static void restores(struct cn_knet_world *w)
{
	uint32_t idx = below(w, w->n_nodes);
	struct cn_knet_world_snapshot *snapshot;

	want_gcm(w, UINT32_MAX);
	cn_knet_world_run(w, CN_MS(50));
	expect_delivery(w, "K6", CN_MS(50));
	cn_knet_world_restart(w, idx);
	cn_knet_world_run(w, CN_MS(50));
	snapshot = cn_knet_world_snapshot(w, idx);
	expect_delivery(w, "K6", CN_MS(50));
	cn_knet_world_run(w, 3 * timeout_of(w) + CN_SEC(1));
	cn_knet_world_restore(w, snapshot);
	load(w, DRAIN, DRAIN / 4);
	expect_delivery(w, "K6", CN_MS(50));
}

static const struct play {
	const char *name;
	void (*play)(struct cn_knet_world *w);
	uint32_t min_links;
	enum { NEEDS_NOTHING, NEEDS_HASH, NEEDS_CIPHER } needs;
} plays[] = {
	{"storms", storms, 1, NEEDS_NOTHING},
	{"loses_pings", loses_pings, 1, NEEDS_NOTHING},
	{"loses_probes", loses_probes, 1, NEEDS_NOTHING},
	{"cuts", cuts, 2, NEEDS_NOTHING},
	{"restarts", restarts, 1, NEEDS_NOTHING},
	{"narrows", narrows, 1, NEEDS_NOTHING},
	{"replays", replays, 1, NEEDS_HASH},
	{"changes_gcm", changes_gcm, 1, NEEDS_CIPHER},
	{"restores", restores, 1, NEEDS_CIPHER},
};

/** Seeds take the plays in turn, so that any range of them covers all. */
static void run_seed(uint64_t seed, bool verbose, uint64_t *marks, struct cn_check *ret)
{
	const struct play *p = &plays[(seed - 1) % CN_ARRAY_LEN(plays)];
	const uint64_t variant = (seed - 1) / CN_ARRAY_LEN(plays);
	struct cn_knet_world *w = calloc(1, sizeof *w);

	(void)marks;
	cn_assert(w != NULL);
	w->rng = cn_rng_init(variant, (uint64_t)(p - plays));
	w->n_nodes = 2 + below(w, CN_KNET_WORLD_NODES - 1);
	w->n_links = p->min_links + below(w, CN_KNET_WORLD_LINKS + 1 - p->min_links);
	w->latency_ns = cn_rng_range(&w->rng, CN_US(10), CN_US(500));
	w->hash = variant / 3 % 3 != 0 || p->needs != NEEDS_NOTHING ? CN_HASH_SHA256 : CN_HASH_NONE;
	w->cipher = variant / 3 % 3 == 2 || p->needs == NEEDS_CIPHER ? CN_CIPHER_AES256
								     : CN_CIPHER_NONE;
	w->links.mode = (enum cn_link_mode)(variant % 3);
	w->links.mtu_interval_ns = CN_SEC(30);

	/* From the shortest that libknet accepts to Corosync's default. */
	cn_ns timeout = cn_rng_range(&w->rng, CN_MS(200), CN_MS(1825));
	for (uint32_t i = 0; i < w->n_links; i++) {
		w->links.link[i] = (struct cn_link_conf){.priority = (uint8_t)below(w, 2),
			.pong_count = 2,
			.precision = 2048,
			.ping_interval_ns = timeout / 2,
			.ping_timeout_ns = timeout};
	}
	want_gcm(w, (const uint32_t[]){UINT32_MAX, 0xB, 0}[(variant + variant / 9) % 3]);
	cn_knet_world_start(w);
	p->play(w);
	cn_knet_world_stop(w);
	*ret = w->check;
	if (verbose || ret->n != 0) {
		printf("play %s: %u nodes, %u links\n", p->name, w->n_nodes, w->n_links);
	}
	free(w);
}

int main(int argc, char **argv)
{
	return cn_seeds_main(argc, argv,
		&(struct cn_seeds_program){.name = "sim_knet",
			.n_seeds = SEEDS * CN_ARRAY_LEN(plays),
			.n_full = SEEDS_FULL * CN_ARRAY_LEN(plays),
			.run = run_seed});
}
