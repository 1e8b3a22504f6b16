/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Makes names of any bytes safe for logs and terminals, and keeps them readable in any language.
 * Independent of the locale. Pure.
 */
#ifndef CN_PRINTABLE_H
#define CN_PRINTABLE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/** Whether a code point is a control, or breaks a line or reorders the text around it. */
static inline bool cn_printable_is_control(uint32_t c)
{
	return c < 0x20 || (c >= 0x7f && c < 0xa0) || (c >= 0x2028 && c <= 0x202e) ||
	       (c >= 0x2066 && c <= 0x2069);
}

/**
 * @param text [len], len at least 1
 * @return the bytes of the first character; 0 if that is a control or no valid UTF-8
 */
static inline size_t cn_printable_len(const char *text, size_t len)
{
	static const uint32_t least[] = {0, 0, 0x80, 0x800, 0x10000}; /* less is an overlong form */
	uint8_t lead = (uint8_t)text[0];
	size_t n = lead < 0x80 ? 1 : lead < 0xc0 ? 0 : lead < 0xe0 ? 2 : lead < 0xf0 ? 3 : 4;
	uint32_t c = n == 1 ? lead : lead & 0xffu >> n;

	if (n == 0 || n > len) {
		return 0;
	}
	for (size_t i = 1; i < n; i++) {
		if (((uint8_t)text[i] & 0xc0) != 0x80) {
			return 0;
		}
		c = c << 6 | ((uint8_t)text[i] & 0x3fu);
	}
	if (c < least[n] || c > 0x10ffff || (c >= 0xd800 && c <= 0xdfff)) {
		return 0;
	}
	return cn_printable_is_control(c) ? 0 : n;
}

/** Replaces each byte of text[len] that is no part of a printable UTF-8 character by '?'. */
static inline void cn_printable_filter(char *text, size_t len)
{
	for (size_t at = 0; at < len;) {
		size_t n = cn_printable_len(text + at, len - at);

		if (n == 0) {
			text[at++] = '?';
		}
		at += n;
	}
}

/** Replaces the ASCII controls of a string by '.'. */
static inline void cn_printable_mask(char *text)
{
	for (; *text != '\0'; text++) {
		if ((unsigned char)*text < ' ' || *text == 0x7f) {
			*text = '.';
		}
	}
}

#endif
