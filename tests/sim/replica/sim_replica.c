/* SPDX-License-Identifier: BSD-3-Clause */
/* sim_replica: runs libcoronet's replicas in the simulator, for one seed or many. */
#include "tests/sim/replica/replica_run.h"
#include "tests/sim/seeds.h"

#define TEXT(name, text) text,

int main(int argc, char **argv)
{
	static const char *const marks[] = {CN_MODEL_MARKS(TEXT)};

	return cn_seeds_main(argc, argv,
		&(struct cn_seeds_program){
			"sim_replica", 150, CN_MODEL_N_MARKS, 0, marks, cn_replica_run});
}
