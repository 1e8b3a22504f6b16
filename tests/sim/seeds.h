/* SPDX-License-Identifier: BSD-3-Clause */
/* The command line of a simulator that runs one seed or many, and counts what they cover. */
#ifndef CN_SEEDS_H
#define CN_SEEDS_H

#include "tests/sim/check/check.h"

/** A rare violation of availability that is known: its predicate, and a part of its text. */
struct cn_seeds_known {
	const char *id, *text;
};

struct cn_seeds_program {
	const char *name;
	uint64_t n_seeds; /**< without --seeds; from so many on, each mark must occur */
	uint64_t n_full;  /**< seeds of the long form; 0: 10,000 */
	bool explores;    /**< after n_seeds, the long form takes a new range of seeds each time */
	uint32_t n_marks;
	uint32_t n_rare;     /**< the last so many must occur only in ten times as many seeds */
	uint32_t n_optional; /**< of those, the last so many are only counted */
	const char *const *marks; /**< [n_marks] what each counts */
	/** Runs one seed, adds to the marks' counts, and reports the violations. */
	void (*run)(uint64_t seed, bool verbose, uint64_t *marks, struct cn_check *ret);
	/** Prints the rates of a sweep. @return how many exceed their ceilings. May be NULL. */
	uint32_t (*judge_rates)(const uint64_t *marks);
	/** Prints the harm that a sweep tolerates below those ceilings. May be NULL. */
	void (*print_ceilings)(void);
	/**
	 * Ends with a NULL id; may be NULL. A sweep of seeds beyond the long form's counts the runs
	 * that have only such violations, and fails if they exceed a ceiling. So a new range of
	 * seeds fails only for something new. Every other seed, and a single one, is strict.
	 */
	const struct cn_seeds_known *known;
};

/** @return the exit status */
int cn_seeds_main(int argc, char **argv, const struct cn_seeds_program *program);

#endif
