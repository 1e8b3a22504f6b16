/* SPDX-License-Identifier: BSD-3-Clause */
/* sim_service: runs durable replicas with clients in the simulator, for one seed or many. */
#include "tests/sim/durable/parts.h"
#include "tests/sim/seeds.h"

#define TEXT(name, text) text,

static void run_seed(uint64_t seed, bool verbose, uint64_t *marks, struct cn_check *ret)
{
	uint64_t all[N_ALL_MARKS] = {0};

	cn_durable_run(seed, verbose, all, ret);
	for (uint32_t i = MARK_DONE; i < N_ALL_MARKS; i++) {
		marks[i - MARK_DONE] += all[i];
	}
}

int main(int argc, char **argv)
{
	static const char *const marks[] = {SERVICE_MARKS(TEXT)};

	has_service = true;
	return cn_seeds_main(argc, argv,
		&(struct cn_seeds_program){.name = "sim_service",
			.n_seeds = 50,
			.n_marks = CN_ARRAY_LEN(marks),
			.n_rare = 3,
			.marks = marks,
			.run = run_seed});
}
