/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Comparison of 32-bit sequence numbers that wrap, exactly as the peers of a ring compare them. The
 * rule is not the usual half-circle one: numbers above 2^31 are first moved down by 2^16, so that a
 * number shortly after the wrap is later than one shortly before it. Pure.
 */
#ifndef CN_SEQ_H
#define CN_SEQ_H

#include "rings/base/bits.h"
#include "rings/base/mutant.h"

#include <stdbool.h>
#include <stdint.h>

/** Above this the wrap is near, and numbers are moved down before they are compared. */
#define CN_SEQ_NEAR_WRAP 0x80000000u
/** How far they are moved down. */
#define CN_SEQ_SHIFT 0x10000u

/** @return true if one of two numbers is near the wrap. One bit mostly tells. @role any */
static inline bool cn_seq_is_near_wrap(uint32_t a, uint32_t b)
{
	return CN_UNLIKELY(((a | b) & CN_SEQ_NEAR_WRAP) != 0) &&
	       (a > CN_SEQ_NEAR_WRAP || b > CN_SEQ_NEAR_WRAP) && !CN_MUTANT(seq_wrap);
}

/**
 * Is a earlier than b?
 *
 * @param a sequence number [wraps mod 2^32]
 * @param b sequence number [wraps mod 2^32]
 * @return true if a comes before b; false if equal. 0 is not earlier than 0xFFFFFFFF.
 * @role any
 * @source Corosync 3.1.7 include/corosync/sq.h and its users: the order all members must share
 */
static inline bool cn_seq_lt(uint32_t a, uint32_t b)
{
	if (cn_seq_is_near_wrap(a, b)) {
		return (uint32_t)(a - CN_SEQ_SHIFT) < (uint32_t)(b - CN_SEQ_SHIFT);
	}
	return a < b;
}

/**
 * Is a earlier than b, or equal?
 *
 * @param a sequence number [wraps mod 2^32]
 * @param b sequence number [wraps mod 2^32]
 * @return true if a comes before b or is b
 * @role any
 * @source as cn_seq_lt()
 */
static inline bool cn_seq_lte(uint32_t a, uint32_t b)
{
	if (cn_seq_is_near_wrap(a, b)) {
		return (uint32_t)(a - CN_SEQ_SHIFT) <= (uint32_t)(b - CN_SEQ_SHIFT);
	}
	return a <= b;
}

/** @return the earlier of two sequence numbers. @role any */
static inline uint32_t cn_seq_min(uint32_t a, uint32_t b)
{
	return cn_seq_lt(a, b) ? a : b;
}

/** @return the later of two sequence numbers. @role any */
static inline uint32_t cn_seq_max(uint32_t a, uint32_t b)
{
	return cn_seq_lt(a, b) ? b : a;
}

#endif
