/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The characters of a configuration file: encodings, line ends, and what editors and web pages
 * leave in a text. Called by the scanner and by the normalisation of values. Knows no grammar.
 */
#ifndef CN_CONF_TEXT_H
#define CN_CONF_TEXT_H

#include "rings/base/bits.h"

#include <stdbool.h>
#include <stddef.h>

/**
 * Converts a file to UTF-8 without a byte-order mark. UTF-16 and UTF-32 are recognised by their
 * mark or by their zero bytes. In a file whose lines end with CR, each such CR becomes LF.
 *
 * @param bytes   [len] contents of the file
 * @param ret     the text, with a NUL after it; the caller frees it
 * @param ret_len its length; more than strlen() if the file has a zero byte
 * @return 0; -EILSEQ: broken UTF-16 or UTF-32; -ENOMEM
 * @role any
 */
CN_MUST_CHECK int cn_conf_text_decode(const char *bytes, size_t len, char **ret, size_t *ret_len);

/**
 * Measures an invisible character: a no-break or other Unicode space, a zero-width character, or a
 * stray CR, form feed or end-of-file mark. Blank and tab do not count.
 *
 * @return its length in bytes; 0 if the text begins with something else
 * @role any
 */
size_t cn_conf_text_invisible(const char *text);

/**
 * Replaces invisible spaces by blanks and removes zero-width characters, in place.
 *
 * @return true if there was any
 * @role any
 */
bool cn_conf_text_make_visible(char *text);

/**
 * Removes blanks and tabs at both ends, in place.
 *
 * @return the first character that is left
 * @role any
 */
char *cn_conf_text_trim(char *text);

/** Converts ASCII letters to lower case, in place. @role any */
void cn_conf_text_lower(char *text);

/**
 * Reduces a value to its content, in place: without invisible characters, a trailing comment, a
 * final semicolon or comma, and enclosing quotes.
 *
 * @return the first character of the content
 * @role any
 */
char *cn_conf_text_bare(char *value);

/**
 * Names what a reader would not take for a part of a value.
 *
 * @param ret [cap] such as "the comment" or "the invisible character U+00A0"
 * @return false if there is nothing of the kind
 * @role any
 */
bool cn_conf_text_decoration(const char *value, char *ret, size_t cap);

/**
 * Names the first character that is not printable ASCII, for the end of an error message.
 *
 * @param ret [cap] such as " (it contains the character U+2013)"; empty if there is none
 * @return ret
 * @role any
 */
const char *cn_conf_text_non_ascii(const char *text, char *ret, size_t cap);

#endif
