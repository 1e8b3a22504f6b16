/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Converts integers from and to their other forms: a field whose width is known only at run time,
 * and decimal text. A width is 1, 2, 4 or 8 bytes; fields need no alignment. Pure.
 */
#ifndef CN_INTEGER_H
#define CN_INTEGER_H

#include <stdbool.h>
#include <stdint.h>
#include <string.h>

/** @return where the `width` least significant bytes of *value are. @role any */
static inline void *cn_integer_low_bytes(uint64_t *value, size_t width)
{
	return (char *)value + (__BYTE_ORDER__ == __ORDER_BIG_ENDIAN__ ? sizeof *value - width : 0);
}

/** Writes a value to a field, modulo the field's range. @role any */
static inline void cn_integer_store(void *field, size_t width, uint64_t value)
{
	memcpy(field, cn_integer_low_bytes(&value, width), width);
}

/** @return the value of an unsigned field. @role any */
static inline uint64_t cn_integer_load(const void *field, size_t width)
{
	uint64_t value = 0;

	memcpy(cn_integer_low_bytes(&value, width), field, width);
	return value;
}

/** @return the value of a signed field. @role any */
static inline int64_t cn_integer_load_signed(const void *field, size_t width)
{
	uint64_t sign = UINT64_C(1) << (8 * width - 1);

	return (int64_t)((cn_integer_load(field, width) ^ sign) - sign);
}

/** @return whether text is only decimal digits, and their value from min to max. @role any */
static inline bool cn_integer_parse(const char *text, uint64_t min, uint64_t max, uint64_t *ret)
{
	uint64_t value = 0;

	do {
		if (*text < '0' || *text > '9' || __builtin_mul_overflow(value, 10, &value) ||
			__builtin_add_overflow(value, *text - '0', &value)) {
			return false;
		}
	} while (*++text != '\0');
	if (value < min || value > max) {
		return false;
	}
	*ret = value;
	return true;
}

#endif
