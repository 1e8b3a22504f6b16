/* SPDX-License-Identifier: BSD-3-Clause */
/* sim_durable: runs durable replicas in the simulator, for one seed or many. */
#include "tests/sim/durable/parts.h"
#include "tests/sim/seeds.h"

#define TEXT(name, text) text,

int main(int argc, char **argv)
{
	static const char *const marks[] = {MARKS(TEXT)};

	return cn_seeds_main(argc, argv,
		&(struct cn_seeds_program){
			"sim_durable", 100, N_MARKS, N_RARE_MARKS, marks, cn_durable_run});
}
