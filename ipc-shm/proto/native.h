/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the cpg service adds to ipc-shm/proto/request.h for a native member, one that has joined
 * through libcoronet. It sends CN_REQ_CPG_MCAST as libcpg does. It gets the events below in place
 * of DELIVER, PARTIAL_DELIVER and TOTEM_CONFCHG. CONFCHG and CONFCHG_MORE come as for libcpg, and
 * take effect with the next VIEW, which precedes the next message.
 */
#ifndef CN_PROTO_NATIVE_H
#define CN_PROTO_NATIVE_H

#include "ipc-shm/proto/request.h"

/**
 * In the flags of a JOIN: the member is native. Such a join is accepted during a synchronisation
 * too, and its answer has a struct cn_rep_cpg_local, which an older daemon's lacks.
 */
#define CN_REQ_CPG_JOIN_NATIVE 0x80000000u

/**
 * The flags of a native MCAST: the guarantee in the low byte, and above it a kind. Kind 0 is an
 * application's message. The others are the library's own. They travel as a CONTINUED part with no
 * FIRST, which every libcpg ignores, and with CN_NATIVE_KIND_LEN + kind as the message's length.
 */
#define CN_NATIVE_KIND_SHIFT 8u
#define CN_NATIVE_KIND_MAX   255u
#define CN_NATIVE_KIND_LEN   0xFFFFFF00u

/** Events, numbered apart from enum cn_event_cpg. */
enum cn_event_native {
	/** struct cn_event_native_message, the message. */
	CN_EVENT_NATIVE_MESSAGE = 16,
	/** The same, for a message that is confirmed (dataplane/sync/order.h). */
	CN_EVENT_NATIVE_CONFIRMED = 17,
	/** struct cn_event_native_part, the part. */
	CN_EVENT_NATIVE_PART = 18,
	/** struct cn_event_native_view. */
	CN_EVENT_NATIVE_VIEW = 19
};

/** In front of a message. Its ring is that of the last VIEW. */
struct cn_event_native_message {
	uint32_t nodeid; /**< sender */
	uint32_t pid;
	uint64_t seq;
};
_Static_assert(sizeof(struct cn_event_native_message) == 16, "the message is aligned to 8");

/** In front of a part of a libcpg member's large message, or a message of the library's. */
struct cn_event_native_part {
	struct cn_event_native_message message;
	uint32_t msg_len;   /**< whole message, as the sender says [bytes] */
	uint16_t part;      /**< enum cn_ipc_cpg_part */
	uint16_t confirmed; /**< 0 or 1 */
};
_Static_assert(sizeof(struct cn_event_native_part) == 24, "the part is aligned to 8");

/** A view. */
struct cn_event_native_view {
	uint64_t ring;
	uint64_t seq;
	uint32_t quorate; /**< 0 or 1 */
	uint32_t safe;    /**< 0 or 1 */
};
_Static_assert(sizeof(struct cn_event_native_view) == 24, "layout");

#endif
