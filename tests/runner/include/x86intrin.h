/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * tests/run puts this file before the compiler's own. DPDK's headers include <x86intrin.h>, whose
 * AVX-512 functions take gcc most of the time of such a file. Without AVX in the flags nobody can
 * call them, so leaving them out changes no object code.
 */
#if defined(__AVX__)
#include_next <x86intrin.h>
#elif defined(__x86_64__)
#include <nmmintrin.h>
#include <x86gprintrin.h>
#endif
