/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * sim_keys: the engine of shared keys and votequorum's arithmetic, in the rings of
 * tests/unit/keys/bed.h and on disks of unequal speed, which also hang and fail. At any step of a
 * change, rings split and some or all nodes lose their power. The predicates:
 *
 *   A1  every ring with quorum has each acknowledged change; without a provider, the whole ring
 *   A2  no lock is won twice
 *   A3  a counter is raised to each value only once, and never falls below an acknowledged one
 *   A4  no refused change takes effect
 *   A5  in a steady ring, every change is answered
 *   A6  with all nodes present, hung disks of a minority neither delay nor fail a change
 */
#include "tests/sim/keys/keys_disks.h"
#include "tests/sim/seeds.h"
#include "tests/unit/keys/bed.h"

#include <errno.h>
#include <stdio.h>

#define STEPS       400u
#define CHANGES_MAX (4u * STEPS + 2u)
#define LOCKS       16u
/** The key of a run's first change. */
#define COUNTER "shared.set0"
/** The slowest disk ends three writes in this time. */
#define SOON CN_MS(400)

enum kind { KIND_SET, KIND_LOCK, KIND_ADD, KIND_RECORD, KIND_N };

struct change {
	uint32_t node;
	enum kind kind;
	char key[48];
	uint32_t old, value;
	int rc;
};

enum mark {
	MARK_ACKNOWLEDGED,
	MARK_UNKNOWN,
	MARK_BLACKOUT,
	MARK_TWO_QUORUMS,
	MARK_HUNG_MINORITY,
	MARK_N
};

static const char *const mark_names[MARK_N] = {"changes acknowledged", "outcomes unknown",
	"power failures of all nodes within a change", "splits with quorum on both sides",
	"changes beside hung disks of a minority"};

static struct {
	struct cn_rng rng;
	uint32_t n_nodes;
	bool has_plain_majority, only_adds;
	uint32_t calm; /**< the mean number of steps between two changes of the rings */
	uint32_t n_changes;
	struct change changes[CHANGES_MAX];
	uint64_t *marks;
	struct cn_check *check;
	bool verbose;
} run;

static uint32_t pick(uint32_t below)
{
	return (uint32_t)cn_rng_below(&run.rng, below);
}

static void trace(const char *what, uint32_t node)
{
	if (run.verbose) {
		printf("%9.3f %s %u\n", (double)cn_keys_disks_now() / 1e9, what, node);
	}
}

static void choose_quorum(void)
{
	static const struct cn_vote_conf options[] = {{.two_node = true}, {.device_votes = 1},
		{.tie = CN_VOTE_TIE_LOWEST}, {.last_man = true}};
	const uint32_t choice = pick(9);

	run.n_nodes = choice == 0 || choice == 4 ? 2 : 2 + pick(BED_NODES - 1);
	run.has_plain_majority = choice > 5;
	bed_open(run.n_nodes);
	bed_clock(cn_keys_disks_now);
	if (choice <= 4) {
		bed_quorum(&options[choice % CN_ARRAY_LEN(options)]);
	} else if (choice == 5) {
		bed_quorum(NULL);
	} else if (choice == 6) {
		bed_votes(1 + pick(run.n_nodes), pick(4));
		run.has_plain_majority = false;
	}
}

static const struct change *submit(uint32_t node, enum kind kind)
{
	struct change *c = &run.changes[run.n_changes];
	struct cn_map_write w = {.kind = CN_MAP_WRITE_SET,
		.key = c->key,
		.value = {CN_MAP_U32, sizeof c->value, &c->value}};

	cn_assert(run.n_changes < CHANGES_MAX);
	*c = (struct change){.node = node, .kind = kind};
	if (kind == KIND_LOCK) {
		w.kind = CN_MAP_WRITE_SWAP;
		(void)snprintf(c->key, sizeof c->key, "shared.lock%u", run.n_changes / LOCKS);
	} else if (kind == KIND_ADD) {
		w.kind = CN_MAP_WRITE_SWAP;
		w.expected = (struct cn_map_value){CN_MAP_U32, sizeof c->old, &c->old};
		c->old = cn_map_u32(bed_engine(node)->table.map, COUNTER, 0);
		c->value = c->old + 1;
		(void)snprintf(c->key, sizeof c->key, COUNTER);
	} else if (kind == KIND_RECORD) {
		(void)snprintf(c->key, sizeof c->key, "shared.coronet.groups.%016x", pick(4));
	} else {
		(void)snprintf(c->key, sizeof c->key, "shared.set%u", run.n_changes);
	}
	run.n_changes++;
	trace(c->key, node);
	(void)bed_write(node, &w, &c->rc); /* the result is in rc */
	return c;
}

static void submit_some(uint32_t n)
{
	for (; n != 0; n--) {
		const uint32_t node = 1 + pick(run.n_nodes);

		if (bed_runs(node)) {
			(void)submit(node, run.only_adds ? KIND_ADD : (enum kind)pick(KIND_N));
		}
	}
}

static bool is_any_open(void)
{
	for (uint32_t i = 0; i < run.n_changes; i++) {
		if (run.changes[i].rc == BED_WAITS) {
			return true;
		}
	}
	return false;
}

/** Runs without new faults until all changes are answered, but for this time at most. */
static void run_steadily(cn_ns limit)
{
	for (cn_ns spent = 0; spent < limit && is_any_open();) {
		const cn_ns span = spent < SOON ? CN_MS(2) : CN_MS(200);

		cn_keys_disks_run(span);
		(void)bed_tick();
		bed_deliver(8 * run.n_nodes, pick);
		spent += span;
	}
}

static void check_node(uint32_t node)
{
	struct cn_map *map = bed_engine(node)->table.map;
	const uint32_t counter = cn_map_u32(map, COUNTER, 0);
	uint8_t wins[CHANGES_MAX / LOCKS + 1] = {0};
	uint8_t raised[CHANGES_MAX] = {0};

	for (uint32_t i = 0; i < run.n_changes; i++) {
		const struct change *c = &run.changes[i];
		const bool exists = cn_map_u32(map, c->key, UINT32_MAX) != UINT32_MAX;

		if (c->rc == 0 && c->kind != KIND_RECORD && !exists) {
			cn_check_fail(run.check, "A1", 0, "node %u lacks %s", node, c->key);
		}
		if (c->rc == 0 && c->kind == KIND_LOCK && wins[i / LOCKS]++ != 0) {
			cn_check_fail(run.check, "A2", 0, "%s is won twice", c->key);
		}
		if ((c->rc == -EACCES || c->rc == -EAGAIN) && c->kind == KIND_SET && exists) {
			cn_check_fail(
				run.check, "A4", 0, "node %u has the refused %s", node, c->key);
		}
		if (c->rc == 0 && c->kind == KIND_ADD &&
			(raised[c->value]++ != 0 || counter < c->value)) {
			cn_check_fail(run.check, "A3", 0,
				"the raise to %u is lost; node %u counts %u", c->value, node,
				counter);
		}
	}
}

static void check_rings(void)
{
	bed_check_equal();
	for (uint32_t node = 1; node <= run.n_nodes; node++) {
		if (bed_runs(node) && bed_quorate(node)) {
			check_node(node);
		}
	}
}

static void cut_power(uint32_t node)
{
	trace("power fails on node", node);
	bed_stop(node);
	for (uint32_t i = 0; i < run.n_changes; i++) {
		if (run.changes[i].node == node && run.changes[i].rc == BED_WAITS) {
			run.changes[i].rc = -EIO;
		}
	}
}

/** Nodes end and start, and those that run form new rings, some of which break at once. */
static void change_rings(bool is_blackout)
{
	const uint32_t n_groups = 1 + pick(3);
	uint32_t group[BED_NODES] = {0};

	run.marks[MARK_BLACKOUT] += is_blackout && is_any_open();
	for (uint32_t node = 1; node <= run.n_nodes; node++) {
		if (bed_runs(node) && (is_blackout || pick(12) == 0)) {
			cut_power(node);
		}
		if (!bed_runs(node) && pick(4) != 0) {
			bed_start(node);
		}
		group[node - 1] = pick(n_groups);
	}
	while (pick(3) == 0) {
		bed_rings(group, false, pick);
		group[pick(run.n_nodes)] = pick(n_groups);
	}
	for (uint32_t node = 1; node <= run.n_nodes; node++) {
		trace(bed_runs(node) ? "the next node is in ring" : "the next node is down",
			group[node - 1]);
	}
	bed_rings(group, true, pick);
	run.marks[MARK_TWO_QUORUMS] += group[0] != group[1] && bed_runs(1) && bed_runs(2) &&
				       bed_quorate(1) && bed_quorate(2);
	check_rings();
}

static void step(void)
{
	const uint32_t node = 1 + pick(run.n_nodes);

	submit_some(pick(2));
	if (pick(2 * run.calm) == 0) {
		cn_keys_disks_fault(node, pick(4) != 0 ? CN_KEYS_DISK_SOUND : 1 + pick(2));
	}
	cn_keys_disks_run(CN_MS(pick(4)));
	(void)bed_tick();
	bed_deliver(pick(4 * run.n_nodes), pick);
	if (pick(run.calm) == 0) {
		submit_some(pick(4));
		change_rings(pick(4) == 0);
	}
	if (pick(100) == 0) {
		run_steadily(3 * CN_FILE_HEALTH_HANG);
		if (is_any_open()) {
			cn_check_fail(run.check, "A5", 0, "a change is not answered");
		}
	}
}

/** All nodes restart on sound disks, and form one ring. */
static void restart_all(void)
{
	for (uint32_t node = 1; node <= run.n_nodes; node++) {
		if (bed_runs(node)) {
			cut_power(node);
		}
		cn_keys_disks_fault(node, CN_KEYS_DISK_SOUND);
		bed_start(node);
	}
	bed_together();
}

static void write_beside_hung_disks(void)
{
	const uint32_t n_hung = run.has_plain_majority ? (run.n_nodes - 1) / 2 : 0;
	const struct change *c;

	for (uint32_t node = 1; node <= n_hung; node++) {
		cn_keys_disks_fault(node, CN_KEYS_DISK_HANGS);
	}
	c = submit(1 + pick(run.n_nodes), KIND_SET);
	run_steadily(SOON);
	if (c->rc != 0) {
		cn_check_fail(run.check, "A6", 0, "node %u gets %d beside %u hung disks", c->node,
			c->rc, n_hung);
	}
	run.marks[MARK_HUNG_MINORITY] += n_hung != 0;
}

static void run_seed(uint64_t seed, bool verbose, uint64_t *marks, struct cn_check *ret)
{
	*ret = (struct cn_check){0};
	run.rng = cn_rng_init(seed, 0);
	run.calm = 4 + pick(40);
	run.only_adds = pick(3) == 0;
	run.n_changes = 0;
	run.marks = marks;
	run.check = ret;
	run.verbose = verbose;
	cn_keys_disks_reset(&run.rng);
	choose_quorum();
	restart_all();
	write_beside_hung_disks();
	for (uint32_t i = 0; i < STEPS; i++) {
		step();
	}
	restart_all();
	write_beside_hung_disks();
	check_rings();
	(void)bed_close(NULL); /* always 0 */
	for (uint32_t i = 0; i < run.n_changes; i++) {
		marks[MARK_ACKNOWLEDGED] += run.changes[i].rc == 0;
		marks[MARK_UNKNOWN] += run.changes[i].rc == -EIO;
	}
}

int main(int argc, char **argv)
{
	static const struct cn_seeds_program program = {.name = "sim_keys",
		.n_seeds = 300,
		.n_marks = MARK_N,
		.marks = mark_names,
		.run = run_seed};

	return cn_seeds_main(argc, argv, &program);
}
