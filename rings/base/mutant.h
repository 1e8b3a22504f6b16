/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Deliberate faults, by which the simulator proves that its checkers see them. An ordinary build
 * has none: CN_MUTANT() is the constant 0. With -Dmutant=NAME that one fault is always on. With
 * -Dmutant=all every hook is compiled in, and the simulator switches one on at run time.
 */
#ifndef CN_MUTANT_H
#define CN_MUTANT_H

/** The faults that have a hook in the product. All others are edits in tests/sim/mutants/. */
/* clang-format off */
#define CN_MUTANTS(X) \
	X(across_hole) X(aru_early) X(aru_falls) X(dup_token) X(request_early) \
	X(retransmit_altered) X(ring_id_reused) X(safe_early) X(seq_wrap) X(trans_off_by_one) \
	X(window_raised)
/* clang-format on */

#ifdef CN_MUTANT_AT_RUN_TIME
/** The simulator alone defines these switches, so no daemon or library links with the hooks. */
#define CN_MUTANT(name)                        \
	({                                     \
		extern _Bool cn_mutant_##name; \
		cn_mutant_##name;              \
	})
#else
#define CN_MUTANT_ENUMERATOR(name) CN_MUTANT_##name,
enum cn_mutant { CN_MUTANT_NONE, CN_MUTANTS(CN_MUTANT_ENUMERATOR) };

#ifndef CN_MUTANT_CHOSEN
#define CN_MUTANT_CHOSEN CN_MUTANT_NONE
#endif

/** 1 if this fault is on, else 0. */
#define CN_MUTANT(name) (CN_MUTANT_CHOSEN == CN_MUTANT_##name)
#endif

#endif
