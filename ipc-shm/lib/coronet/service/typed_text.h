/* SPDX-License-Identifier: BSD-3-Clause */
/* Splits text that people have typed, pasted or saved: a list of addresses, or a key file. */
#ifndef CN_TYPED_TEXT_H
#define CN_TYPED_TEXT_H

#include <stdbool.h>
#include <stddef.h>

struct cn_typed_word {
	const char *text; /**< [len] */
	size_t len;
	unsigned line; /**< 1 for the first */
};

#define CN_TYPED_START(string) ((struct cn_typed_word){string, 0, 1})

/**
 * Moves on to the next word. Between words are commas, semicolons, quotes, white space of ASCII and
 * UTF-8, byte order marks, and comments from `#` to the end of the line.
 *
 * @return false at the end of the string
 * @role any
 */
bool cn_typed_next(struct cn_typed_word *word);

#endif
