/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Assertions: what this program itself guarantees. What others send is checked and counted instead
 * (verdict.h). cn_assert stays on in release builds; cn_dassert, for per-packet code, only where
 * CN_DASSERT is defined: in debug, fuzz and mutant builds, and with -Ddassert=on, which tests/run
 * sets for the simulator.
 */
#ifndef CN_ASSERT_H
#define CN_ASSERT_H

/* Benchmarks in C++ include these headers too. */
#ifdef __cplusplus
#define _Static_assert static_assert
#endif

/**
 * Called on a broken invariant; does not return. The program that links us defines it once: the
 * daemon dumps the flight recorder and aborts, a test may long-jump out.
 *
 * @param expr the failed expression, as text
 * @param file source file
 * @param line source line
 * @role any
 */
__attribute__((noreturn, cold)) void cn_assert_fail(const char *expr, const char *file, int line);

#define cn_assert(x) (__builtin_expect(!!(x), 1) ? (void)0 : cn_assert_fail(#x, __FILE__, __LINE__))

/** For code that cannot be reached; why: what would have to be broken, as text. */
#define cn_never(why) cn_assert_fail(why, __FILE__, __LINE__)

#ifdef CN_DASSERT
#define cn_dassert(x) cn_assert(x)
#else
#define cn_dassert(x) ((void)sizeof(!(x)))
#endif

#endif
