/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Builds the name of a cmap or configuration key where it is used.
 */
#ifndef CN_KEY_NAME_H
#define CN_KEY_NAME_H

#include <stdarg.h>
#include <stdio.h>

/** Bytes of the longest name, with its NUL. */
#define CN_KEY_NAME_CAP 256

/** A name from a format and its arguments, cut if need be. It lasts to the end of the block. */
#define CN_KEY_NAME(...) cn_key_name((char[CN_KEY_NAME_CAP]){0}, __VA_ARGS__)

/** @return buf, which CN_KEY_NAME() provides. @role any */
__attribute__((format(printf, 2, 3))) static inline const char *cn_key_name(
	char *buf, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	(void)vsnprintf(buf, CN_KEY_NAME_CAP, fmt, ap);
	va_end(ap);
	return buf;
}

#endif
