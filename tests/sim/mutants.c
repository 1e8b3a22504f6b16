/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Finds a deliberate fault by its name, and holds the variable that the hooks of a build with
 * -Dmutant=all read.
 */
#include "tests/sim/mutants.h"

#include "rings/base/mutant.h"

#include <string.h>

#define ROW(name, text) {CN_MUTANT_##name, #name, text},
static const struct {
	enum cn_mutant id;
	const char *name;
	const char *text;
} mutants[] = {CN_MUTANTS(ROW)};

#define N_MUTANTS (sizeof mutants / sizeof mutants[0])

#ifdef CN_MUTANT_AT_RUN_TIME
enum cn_mutant cn_mutant_chosen;

static bool switch_on(enum cn_mutant id)
{
	cn_mutant_chosen = id;
	return true;
}
#else
static bool switch_on(enum cn_mutant id)
{
	(void)id;
	(void)fputs("--mutant: this build has no hooks; configure one with -Dmutant=all\n", stderr);
	return false;
}
#endif

bool cn_sim_mutant_choose(const char *name)
{
	for (size_t i = 0; i < N_MUTANTS; i++) {
		if (strcmp(name, mutants[i].name) == 0) {
			return switch_on(mutants[i].id);
		}
	}
	(void)fprintf(stderr, "--mutant %s: no such fault; sim_run --mutants lists them\n", name);
	return false;
}

void cn_sim_mutant_list(FILE *out)
{
	for (size_t i = 0; i < N_MUTANTS; i++) {
		(void)fprintf(out, "%s: %s\n", mutants[i].name, mutants[i].text);
	}
}
