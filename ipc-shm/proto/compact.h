/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The compact form of a cpg delivery. In the full form the group's name takes 132 bytes, which for
 * a short message is most of what crosses the delivery queue. The daemon uses the compact form if
 * the client's join asked for it and the name fits; a daemon without it ignores the request.
 */
#ifndef CN_COMPACT_H
#define CN_COMPACT_H

#include <stdint.h>

/** Flag of a JOIN request: the client understands CN_EVENT_CPG_COMPACT. */
#define CN_REQ_CPG_COMPACT 0x1u

/** Longest group name in the compact form [bytes]. */
#define CN_EVENT_CPG_COMPACT_NAME_MAX 23u

/** In front of a delivered message, which takes the rest of the body. */
struct cn_event_cpg_compact {
	uint32_t nodeid; /**< sender */
	uint32_t pid;
	uint8_t name_len;                            /**< [bytes] */
	uint8_t name[CN_EVENT_CPG_COMPACT_NAME_MAX]; /**< zeros behind name_len */
};
_Static_assert(
	sizeof(struct cn_event_cpg_compact) == 32, "the message is aligned as in the full form");

#endif
