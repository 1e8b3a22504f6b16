/* SPDX-License-Identifier: BSD-3-Clause */
/* sim_durable: runs durable replicas in the simulator, for one seed or many. */
#include "tests/sim/durable/parts.h"
#include "tests/sim/seeds.h"

#define TEXT(name, text) text,

int main(int argc, char **argv)
{
	static const char *const marks[] = {MARKS(TEXT)};

	return cn_seeds_main(argc, argv,
		&(struct cn_seeds_program){.name = "sim_durable",
			.n_seeds = 100,
			.n_marks = N_MARKS,
			.n_rare = N_RARE_MARKS,
			.marks = marks,
			.run = cn_durable_run});
}
