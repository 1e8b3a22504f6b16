/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Deliberate faults. A build with -Dmutant=NAME has exactly one of them, so that the simulator can
 * prove that its checkers see it; an ordinary build has none, and the compiler drops the hooks.
 * Included by the protocol code only.
 */
#ifndef CN_MUTANT_H
#define CN_MUTANT_H

/** 1 in the build that was made with this fault, else 0. */
#define CN_MUTANT(name) CN_MUTANT_IS_##name

#ifdef CN_MUTANT_DUP_TOKEN
#define CN_MUTANT_IS_dup_token 1 /* accepts a token twice */
#else
#define CN_MUTANT_IS_dup_token 0
#endif

#ifdef CN_MUTANT_ARU_EARLY
#define CN_MUTANT_IS_aru_early 1 /* puts an aru on the token that is one too high */
#else
#define CN_MUTANT_IS_aru_early 0
#endif

#ifdef CN_MUTANT_ARU_FALLS
#define CN_MUTANT_IS_aru_falls 1 /* now and then puts an aru on the token that it has passed */
#else
#define CN_MUTANT_IS_aru_falls 0
#endif

#ifdef CN_MUTANT_ACROSS_HOLE
#define CN_MUTANT_IS_across_hole 1 /* delivers what is behind a missing frame */
#else
#define CN_MUTANT_IS_across_hole 0
#endif

#ifdef CN_MUTANT_SAFE_EARLY
#define CN_MUTANT_IS_safe_early 1 /* delivers SAFE messages before they are stable */
#else
#define CN_MUTANT_IS_safe_early 0
#endif

#ifdef CN_MUTANT_RETRANSMIT_ALTERED
#define CN_MUTANT_IS_retransmit_altered 1 /* changes a byte of what is sent again */
#else
#define CN_MUTANT_IS_retransmit_altered 0
#endif

#ifdef CN_MUTANT_REQUEST_EARLY
#define CN_MUTANT_IS_request_early 1 /* requests frames that follow the token */
#else
#define CN_MUTANT_IS_request_early 0
#endif

#ifdef CN_MUTANT_WINDOW_RAISED
#define CN_MUTANT_IS_window_raised 1 /* takes a larger window beside who announces nothing */
#else
#define CN_MUTANT_IS_window_raised 0
#endif

#ifdef CN_MUTANT_SEQ_WRAP
#define CN_MUTANT_IS_seq_wrap 1 /* compares sequence numbers as plain integers */
#else
#define CN_MUTANT_IS_seq_wrap 0
#endif

#ifdef CN_MUTANT_TRANS_OFF_BY_ONE
#define CN_MUTANT_IS_trans_off_by_one 1 /* leaves one member out of the transitional ones */
#else
#define CN_MUTANT_IS_trans_off_by_one 0
#endif

#ifdef CN_MUTANT_CREDIT_IGNORED
#define CN_MUTANT_IS_credit_ignored 1 /* sends to a slow reader's group without credit */
#else
#define CN_MUTANT_IS_credit_ignored 0
#endif

#ifdef CN_MUTANT_HOLDS_ALL_GROUPS
#define CN_MUTANT_IS_holds_all_groups 1 /* holds the senders of groups without a slow reader */
#else
#define CN_MUTANT_IS_holds_all_groups 0
#endif

#ifdef CN_MUTANT_HELD_FOREVER
#define CN_MUTANT_IS_held_forever 1 /* senders stay held when the slow reader is gone */
#else
#define CN_MUTANT_IS_held_forever 0
#endif

#ifdef CN_MUTANT_RING_ID_REUSED
#define CN_MUTANT_IS_ring_id_reused 1 /* forgets the stored ring sequence at a restart */
#else
#define CN_MUTANT_IS_ring_id_reused 0
#endif

#ifdef CN_MUTANT_UNSTORED_SEQ_USED
#define CN_MUTANT_IS_unstored_seq_used 1 /* uses an ordinary ring sequence that is not on disk */
#else
#define CN_MUTANT_IS_unstored_seq_used 0
#endif

#ifdef CN_MUTANT_START_NUMBER_IGNORED
#define CN_MUTANT_IS_start_number_ignored                      \
	1 /* has the same private ring sequences at each start \
	   */
#else
#define CN_MUTANT_IS_start_number_ignored 0
#endif

#endif
