/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The Internet checksum over bytes that lie in several pieces, and numbers in network order. Used
 * by everything that reads or writes packets itself.
 *
 * @source RFC 1071
 */
#ifndef CN_NETSUM_H
#define CN_NETSUM_H

#include <endian.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

/** A running Internet checksum over bytes that lie in several pieces. Zero-initialised is empty. */
struct cn_netsum {
	uint64_t acc;
	bool odd; /**< the number of bytes so far is odd */
};

/**
 * Reads a network-order number.
 *
 * @param p [2 bytes]
 * @return number
 * @role any
 */
static inline uint16_t cn_netsum_get16(const uint8_t *p)
{
	return (uint16_t)(p[0] << 8 | p[1]);
}

/**
 * Writes a network-order number.
 *
 * @param p [2 bytes]
 * @param v number
 * @role any
 */
static inline void cn_netsum_put16(uint8_t *p, uint32_t v)
{
	uint16_t word = htobe16((uint16_t)v);

	memcpy(p, &word, sizeof word);
}

/**
 * What a number adds to a sum.
 *
 * @param v 16-bit number
 * @return what two bytes that hold it add to a sum
 * @role any
 */
static inline uint64_t cn_netsum_number(uint32_t v)
{
	return htobe16((uint16_t)v);
}

/** @return as cn_netsum_bytes(), for a small and constant len that 4 divides. @role any */
static inline uint64_t cn_netsum_header(const uint8_t *p, size_t len)
{
	uint64_t acc = 0;

	for (size_t at = 0; at < len; at += sizeof(uint32_t)) {
		uint32_t word;

		memcpy(&word, p + at, sizeof word);
		acc += word;
	}
	return acc;
}

/**
 * Adds bytes to a checksum.
 *
 * @param s    sum so far
 * @param data [len bytes]
 * @param len  bytes
 * @role any
 */
void cn_netsum_add(struct cn_netsum *s, const void *data, size_t len);

/**
 * Sum of bytes that lie in one piece.
 *
 * @param data [len bytes]
 * @param len  bytes
 * @return sum, to be added to others that begin at an even place
 * @role any
 */
uint64_t cn_netsum_bytes(const void *data, size_t len);

/**
 * Folds a sum to the width of a checksum.
 *
 * @param acc accumulated sum
 * @return the sum, not complemented, as it is stored by memcpy()
 * @role any
 */
static inline uint16_t cn_netsum_fold(uint64_t acc)
{
	/* A number plus its rotation by half has the sum of both halves, with the carry, on top. */
	uint32_t word = (uint32_t)((acc + (acc << 32 | acc >> 32)) >> 32);

	return (uint16_t)((word + (word << 16 | word >> 16)) >> 16);
}

/**
 * Ends a checksum.
 *
 * @param acc accumulated sum
 * @return the checksum as it is stored by memcpy(); 0 if the bytes contain their own, right one
 * @role any
 */
static inline uint16_t cn_netsum_end(uint64_t acc)
{
	return (uint16_t)~cn_netsum_fold(acc);
}

#endif
