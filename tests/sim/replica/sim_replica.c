/* SPDX-License-Identifier: BSD-3-Clause */
/* sim_replica: runs libcoronet's replicas in the simulator, for one seed or many. */
#include "tests/sim/replica/replica_run.h"
#include "tests/sim/seeds.h"

#define TEXT(name, text) text,

int main(int argc, char **argv)
{
	static const char *const marks[] = {CN_MODEL_MARKS(TEXT)};

	return cn_seeds_main(argc, argv,
		&(struct cn_seeds_program){.name = "sim_replica",
			.n_seeds = 150,
			.n_marks = CN_MODEL_N_MARKS,
			.n_rare = 0,
			.marks = marks,
			.run = cn_replica_run});
}
