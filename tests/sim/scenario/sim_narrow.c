/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * sim_narrow: plays narrow paths, and what must not be taken for one, to nodes with the failure
 * detector. Beside the usual predicates it checks:
 *
 *   M1  a narrow path, loss or a short pause costs no configuration change, and a join one
 *   M2  every message is delivered by every node
 *   M3  frames are as long as the narrowest path between members carries
 *   M4  heartbeats and probes of 64 idle nodes take less than 1 Mbit/s a node
 */
#include "dataplane/detector/heartbeat/heartbeat.h"
#include "tests/sim/cluster/node.h"
#include "tests/sim/scenario/scenario.h"
#include "tests/sim/seeds.h"
#include "tests/sim/swarm.h"
#include "tests/sim/transcript.h"

#include <stdio.h>
#include <string.h>

/** Longest packet of a narrow path in net.c [bytes]. */
#define NARROW 1000u
/** Longest frames on links with an MTU of 1500 and of 9000 [bytes]. */
#define ORDINARY 1427u
#define JUMBO    8927u
/** Ethernet, IPv4 and UDP headers [bytes]. */
#define HEADERS 42u
/** The heartbeat interval of these runs, and the daemon's default. */
#define INTERVAL         CN_MS(10)
#define DEFAULT_INTERVAL CN_MS(300)
/** Each path has been checked twice after this time. */
#define CHECKED (25 * INTERVAL)
#define SEEDS   6u

struct run {
	struct cn_sim *sim;
	uint32_t pid[CN_SIM_NODES_MAX]; /**< of each node's client; 0: it has none */
	uint32_t n_sent;
	uint32_t from; /**< first record that the predicates look at */
};

/** What was sent since it was zeroed. */
static struct {
	uint32_t longest_frame;
	uint32_t shrunk; /**< times a node set its frames to neither ORDINARY nor JUMBO */
	uint64_t detector_bytes;
} wire;

void __real_cn_observe_tx(struct cn_sim *s, uint32_t proc, const uint8_t *data, uint32_t len);
void __wrap_cn_observe_tx(struct cn_sim *s, uint32_t proc, const uint8_t *data, uint32_t len);
void __real_cn_totem_reconf(struct cn_totem *t, const struct cn_totem_conf *conf);
void __wrap_cn_totem_reconf(struct cn_totem *t, const struct cn_totem_conf *conf);

void __wrap_cn_totem_reconf(struct cn_totem *t, const struct cn_totem_conf *conf)
{
	wire.shrunk += conf->mcast_max < ORDINARY ||
		       (conf->mcast_max > ORDINARY && conf->mcast_max < JUMBO);
	__real_cn_totem_reconf(t, conf);
}

void __wrap_cn_observe_tx(struct cn_sim *s, uint32_t proc, const uint8_t *data, uint32_t len)
{
	uint8_t kind = cn_heartbeat_kind(data, len);

	if (data[3] == CN_WIRE_MCAST) {
		wire.longest_frame = CN_MAX(wire.longest_frame, len);
	}
	wire.detector_bytes += kind != 0 ? len + HEADERS : 0;
	__real_cn_observe_tx(s, proc, data, len);
}

/** Each client sends a message of several frames, again and again. */
static void load(struct run *r, cn_ns time)
{
	for (cn_ns end = r->sim->now + time; r->sim->now < end;) {
		for (uint32_t i = 0; i < r->sim->opt.n_nodes; i++) {
			if (r->pid[i] != 0) {
				cn_scenario_send(
					r->sim, i + 1, r->pid[i], 2 * r->sim->opt.mtu[0], false);
				r->n_sent++;
			}
		}
		cn_scenario_wait(r->sim, INTERVAL);
	}
}

/** Starts the first n nodes, each with a client. The predicates look at what follows. */
static void start(struct run *r, uint32_t n)
{
	for (uint32_t i = 0; i < n; i++) {
		cn_node_start_at(r->sim->node[i], 0);
	}
	cn_scenario_wait(r->sim, CN_MS(200));
	for (uint32_t i = 0; i < n; i++) {
		r->pid[i] = cn_scenario_client(r->sim, i + 1);
	}
	cn_scenario_wait(r->sim, CN_MS(20));
	r->from = r->sim->trace.rec.n;
	memset(&wire, 0, sizeof wire);
}

/** M3, for frames that are made from now on. */
static void expect_frames(struct run *r, uint32_t len)
{
	wire.longest_frame = 0;
	load(r, 3 * INTERVAL);
	if (wire.longest_frame != len) {
		cn_check_fail(&r->sim->check, "M3", CN_TRACE_NONE, "frames of %u bytes, not %u",
			wire.longest_frame, len);
	}
}

/** M1 and M2, for the nodes that have a client. */
static void expect_changes(struct run *r, uint32_t wanted)
{
	const struct cn_trace *t = &r->sim->trace;
	uint32_t changes[CN_SIM_NODES_MAX] = {0};
	uint32_t received[CN_SIM_NODES_MAX] = {0};

	cn_scenario_wait(r->sim, 10 * INTERVAL);
	for (uint32_t i = r->from; i < t->rec.n; i++) {
		const struct cn_trace_rec *rec = &t->rec.at[i];

		if (rec->kind == CN_TR_CONF && t->conf.at[rec->conf].kind == CN_CONF_REGULAR) {
			changes[t->proc.at[rec->proc].node - 1]++;
		} else if (rec->kind == CN_TR_RECEIVE) {
			received[t->proc.at[rec->proc].node - 1]++;
		}
	}
	for (uint32_t i = 0; i < r->sim->opt.n_nodes; i++) {
		if (r->pid[i] != 0 && changes[i] != wanted) {
			cn_check_fail(&r->sim->check, "M1", CN_TRACE_NONE,
				"node %u: %u changes, not %u", i + 1, changes[i], wanted);
		}
		if (r->pid[i] != 0 && received[i] != r->n_sent) {
			cn_check_fail(&r->sim->check, "M2", CN_TRACE_NONE,
				"node %u: %u of %u messages", i + 1, received[i], r->n_sent);
		}
	}
}

/** A node behind a narrow path joins others that are under load, and leaves. */
static void joins(struct run *r)
{
	struct cn_node *last = r->sim->node[r->sim->opt.n_nodes - 1];

	r->sim->opt.narrow = 1ul << last->idx;
	start(r, last->idx);
	load(r, 2 * INTERVAL);
	cn_node_start_at(last, r->sim->now);
	load(r, CHECKED);
	expect_frames(r, NARROW - CN_FRAME_ENCAPSULATION);
	expect_changes(r, 1);
	cn_node_leave(last);
	load(r, 5 * INTERVAL);
	expect_frames(r, r->sim->opt.mtu[0]);
}

/** A member's paths narrow under load, and widen again. */
static void narrows(struct run *r)
{
	start(r, r->sim->opt.n_nodes);
	load(r, 2 * INTERVAL);
	r->sim->opt.narrow = 1ul << r->sim->opt.seed % r->sim->opt.n_nodes;
	load(r, 10 * INTERVAL);
	expect_frames(r, NARROW - CN_FRAME_ENCAPSULATION);
	r->sim->opt.narrow = 0;
	load(r, CHECKED);
	expect_frames(r, r->sim->opt.mtu[0]);
	expect_changes(r, 0);
}

/** A classic node, whose own frames are set to fit, shares the ring. */
static void mixed(struct run *r)
{
	r->sim->opt.classic = 1;
	r->sim->opt.mtu[0] = NARROW - CN_FRAME_ENCAPSULATION;
	r->sim->opt.narrow = 1ul << (r->sim->opt.n_nodes - 1);
	start(r, r->sim->opt.n_nodes);
	load(r, 5 * INTERVAL);
	expect_frames(r, NARROW - CN_FRAME_ENCAPSULATION);
	expect_changes(r, 0);
}

/** Random loss, and a node that is paused again and again. */
static void loses(struct run *r)
{
	start(r, r->sim->opt.n_nodes);
	r->sim->opt.loss_ppm = 150000;
	load(r, 4 * CHECKED);
	r->sim->opt.loss_ppm = 0;
	for (uint32_t i = 0; i < 4; i++) {
		cn_node_pause(r->sim->node[1], r->sim->now + 3 * INTERVAL);
		load(r, 6 * INTERVAL);
	}
	if (wire.shrunk != 0) {
		cn_check_fail(&r->sim->check, "M3", CN_TRACE_NONE,
			"frames shrank %u times on wide paths", wire.shrunk);
	}
	expect_frames(r, r->sim->opt.mtu[0]);
	expect_changes(r, 0);
}

/** A narrow path that loses packets at random, too. */
static void narrows_and_loses(struct run *r)
{
	start(r, r->sim->opt.n_nodes);
	r->sim->opt.loss_ppm = 50000;
	r->sim->opt.narrow = 1;
	load(r, CHECKED);
	r->sim->opt.loss_ppm = 0;
	load(r, 5 * INTERVAL);
	expect_frames(r, NARROW - CN_FRAME_ENCAPSULATION);
	expect_changes(r, 0);
}

/** M4. Many nodes, of which one is behind a narrow path that the commit token is too long for. */
static void idles(struct run *r)
{
	const uint32_t intervals = 12;
	uint64_t bit_s;

	r->sim->opt.narrow = 1ul << 7;
	start(r, r->sim->opt.n_nodes);
	cn_scenario_wait(r->sim, intervals * INTERVAL);
	bit_s = wire.detector_bytes * 8 / r->sim->opt.n_nodes * CN_SEC(1) /
		(intervals * DEFAULT_INTERVAL);
	printf("%u nodes: %lu bit/s a node\n", r->sim->opt.n_nodes, (unsigned long)bit_s);
	if (bit_s >= 1000000) {
		cn_check_fail(
			&r->sim->check, "M4", CN_TRACE_NONE, "%lu bit/s", (unsigned long)bit_s);
	}
	load(r, INTERVAL);
	expect_changes(r, 0);
}

static const struct play {
	const char *name;
	void (*play)(struct run *r);
	uint32_t n_nodes; /**< 0: by the seed, 3 to 5 */
} plays[] = {
	{"joins", joins, 0},
	{"narrows", narrows, 0},
	{"mixed", mixed, 0},
	{"loses", loses, 0},
	{"narrows_and_loses", narrows_and_loses, 0},
	{"idles", idles, 64},
};

/** The last play is slow, and has one seed only. Further seeds repeat the runs. */
#define N_RUNS ((CN_ARRAY_LEN(plays) - 1) * SEEDS + 1)

/** Seeds vary unicast and multicast, the parked token, and jumbo frames. */
static void run_seed(uint64_t seed, bool verbose, uint64_t *marks, struct cn_check *ret)
{
	const struct play *p = &plays[(seed - 1) % N_RUNS / SEEDS];
	const uint32_t variant = (uint32_t)((seed - 1) % N_RUNS % SEEDS);
	struct cn_sim_options o;
	struct run r = {0};

	(void)marks;
	cn_swarm_quiet(p->n_nodes != 0 ? p->n_nodes : 3 + variant % 3, &o);
	o.seed = variant;
	o.silence = o.token;
	o.retransmit = CN_MS(4); /* so that 15 % loss does not lose the token */
	o.hold = CN_MS(3);
	o.jitter = CN_US(20) * (variant % 2);
	o.unicast = variant % 2 == 0;
	o.lease = variant % 4 >= 2 ? o.hold : 0;
	o.fail_recv = 150; /* runs out before a path's periodic check */
	o.latency = CN_US(p->n_nodes != 0 ? 5 : 50);
	for (uint32_t i = 0; i < o.n_nodes && variant >= 4; i++) {
		o.mtu[i] = JUMBO;
	}
	r.sim = cn_sim_open(&o);
	p->play(&r);
	cn_sim_check(r.sim);
	if (verbose) {
		printf("play %s\n", p->name);
		cn_transcript_print(&r.sim->trace, 0, false, &r.sim->check, stdout);
	}
	*ret = r.sim->check;
	cn_sim_close(r.sim);
}

int main(int argc, char **argv)
{
	return cn_seeds_main(argc, argv,
		&(struct cn_seeds_program){.name = "sim_narrow",
			.n_seeds = N_RUNS,
			.n_full = N_RUNS,
			.run = run_seed});
}
