/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Small arithmetic and layout macros that every folder uses. Pure: no state, no calls.
 */
#ifndef CN_BITS_H
#define CN_BITS_H

#include <stddef.h>
#include <stdint.h>

/** Bytes of one cache line; two are kept between words that different threads write. */
#define CN_CACHE_LINE 64u

/** Number of elements of a true array (not of a pointer). */
#define CN_ARRAY_LEN(a) (sizeof(a) / sizeof((a)[0]))

/** Smaller and larger of two values of one type. Each argument is evaluated twice. */
#define CN_MIN(a, b) ((a) < (b) ? (a) : (b))
#define CN_MAX(a, b) ((a) > (b) ? (a) : (b))

/** x rounded up to a multiple of a; a is a power of two. */
#define CN_ALIGN_UP(x, a) (((x) + ((a)-1)) & ~((a)-1))

/** True if x is a power of two (0 is not). */
#define CN_IS_POW2(x) ((x) != 0 && ((x) & ((x)-1)) == 0)

/** Object of the given type around one of its members. */
#define CN_CONTAINER_OF(ptr, type, member) ((type *)(void *)((char *)(ptr)-offsetof(type, member)))

/** The result must be checked; to ignore it on purpose, write (void) and the reason. */
#define CN_MUST_CHECK __attribute__((warn_unused_result))

/** fn gets the variable's address when its scope is left, in files built with -fexceptions also by
 * a C++ exception or a cancelled thread. That is use enough, which clang 14 has to be told. */
#define CN_CLEANUP(fn) __attribute__((cleanup(fn), unused))

/** Change a figure that one thread writes and others may read at any time, by a relaxed load. They
 * cost what a plain store costs, and order nothing. CN_FIGURE_ADD evaluates x twice. */
#define CN_FIGURE_SET(x, v) __atomic_store_n(&(x), (v), __ATOMIC_RELAXED)
#define CN_FIGURE_ADD(x, n) CN_FIGURE_SET(x, (x) + (n))

/** Branch hints, for paths that a measurement has shown to need them. */
#define CN_LIKELY(x)   __builtin_expect(!!(x), 1)
#define CN_UNLIKELY(x) __builtin_expect(!!(x), 0)

/** For the rare branch of a hot function, which then pays nothing for that branch's stack frame. */
#define CN_NOINLINE __attribute__((noinline))
/** For a part of a hot function whose structs are to stay in registers. */
#define CN_ALWAYS_INLINE inline __attribute__((always_inline))

#endif
