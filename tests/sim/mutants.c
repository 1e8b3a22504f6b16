/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Finds a deliberate fault by its name, and holds the switches that a build with -Dmutant=all
 * reads.
 */
#include "tests/sim/mutants.h"

#include "rings/base/mutant.h"

#include <stdio.h>
#include <string.h>

#ifdef CN_MUTANT_AT_RUN_TIME
/* wrong_code.py defines this list in its copy of the tree. */
#ifndef EDITED_MUTANTS
#define EDITED_MUTANTS(X)
#endif

#define SWITCH(name) bool cn_mutant_##name;
CN_MUTANTS(SWITCH)
EDITED_MUTANTS(SWITCH)

#define ROW(name) {#name, &cn_mutant_##name},
static const struct {
	const char *name;
	bool *is_on;
} mutants[] = {CN_MUTANTS(ROW) EDITED_MUTANTS(ROW)};

bool cn_sim_mutant_choose(const char *name)
{
	for (size_t i = 0; i < sizeof mutants / sizeof mutants[0]; i++) {
		if (strcmp(name, mutants[i].name) == 0) {
			*mutants[i].is_on = true;
			return true;
		}
	}
	(void)fprintf(stderr, "--mutant %s: no such fault; tests/sim/mutants/ has them\n", name);
	return false;
}
#else
bool cn_sim_mutant_choose(const char *name)
{
	(void)fprintf(stderr, "--mutant %s: this build has no mutants; test_mutants.py makes one\n",
		name);
	return false;
}
#endif
