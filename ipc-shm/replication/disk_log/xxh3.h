/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * xxHash, for the files that hash every byte of the log. On x86 its plain functions use SSE2 only.
 * The second header renames them to ones that choose AVX2 or AVX-512 at run time, with equal
 * results.
 */
#ifndef CN_XXH3_H
#define CN_XXH3_H

#include <xxhash.h>

#ifdef HAVE_XXH3_DISPATCH
#include <xxh_x86dispatch.h>
#endif

#endif
