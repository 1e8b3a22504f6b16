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
 * too, and is answered with a struct cn_rep_native_join.
 */
#define CN_REQ_CPG_JOIN_NATIVE 0x80000000u
/** Beside it, always: a library without it is too old, and gets CN_CS_VERSION. */
#define CN_REQ_CPG_JOIN_CONFIGS 0x40000000u

/** Answer to such a JOIN. */
struct cn_rep_native_join {
	struct cn_rep_cpg_local local;
	uint32_t zero; /**< 0 */
};

/** Longest progress record [bytes]. */
#define CN_NATIVE_PROGRESS_MAX 64u

/** Most receivers of one direct datagram. */
#define CN_NATIVE_DIRECT_TO_MAX 64u

/** A receiver of a direct datagram, or its sender. */
struct cn_native_member {
	uint32_t nodeid;
	uint32_t pid;
};

/** Where the datagram begins in a request for so many receivers [bytes]. */
#define CN_NATIVE_DIRECT_DATA_AT(n_to) \
	((uint32_t)(sizeof(uint64_t) + (n_to) * sizeof(struct cn_native_member)))

/**
 * Requests, numbered apart from enum cn_req_cpg. They are not answered, and need no token. PROGRESS
 * and DIRECT take the direct queue (shared.h) if the daemon has offered one.
 */
enum cn_req_native {
	/** Flags: enum cn_native_option. No body. */
	CN_REQ_NATIVE_OPTIONS = 16,
	/** Body: the member's progress record, of at least one byte. */
	CN_REQ_NATIVE_PROGRESS = 17,
	/** Flags: the number of receivers. Body: the last view's ring as a uint64_t, a struct
	 * cn_native_member for each receiver, the datagram. Without receivers, the datagram is the
	 * uint32_t id of a node that retransmits do not reach. */
	CN_REQ_NATIVE_DIRECT = 18
};

enum cn_native_option {
	CN_NATIVE_WANTS_PROGRESS = 0x1,  /**< it gets CN_EVENT_NATIVE_PROGRESS */
	CN_NATIVE_NO_BACKPRESSURE = 0x2, /**< it slows no sender, however slowly it reads */
	CN_NATIVE_WANTS_DIRECT = 0x4     /**< it gets CN_EVENT_NATIVE_DIRECT */
};

/**
 * The flags of a native MCAST: the guarantee in the low byte, and above it a kind. Kind 0 is an
 * application's message. The others are the library's own. They travel as a CONTINUED part with no
 * FIRST, which every libcpg ignores, and with CN_NATIVE_KIND_LEN + kind as the message's length.
 */
#define CN_NATIVE_KIND_SHIFT 8u
#define CN_NATIVE_KIND_MAX   255u
#define CN_NATIVE_KIND_LEN   0xFFFFFF00u

/** Kinds that do not belong to one layer. */
enum cn_native_kind {
	CN_NATIVE_KIND_REPLICA = 1, /**< the protocol of replicas without a directory */
	/* 2 and 3 are of durable replicas: CN_DURABLE_KIND and CN_SESSION_LIST_KIND. */
	CN_NATIVE_KIND_REPORT = 254,  /**< replica_report.h */
	CN_NATIVE_KIND_PROGRESS = 255 /**< a progress record, where it cannot bypass the order */
};

/** Events, numbered apart from enum cn_event_cpg. */
enum cn_event_native {
	/** struct cn_event_native_message, the message. */
	CN_EVENT_NATIVE_MESSAGE = 16,
	/** The same, for a message that is confirmed (dataplane/sync/order.h). */
	CN_EVENT_NATIVE_CONFIRMED = 17,
	/** struct cn_event_native_part, the part. */
	CN_EVENT_NATIVE_PART = 18,
	/** struct cn_event_native_view. */
	CN_EVENT_NATIVE_VIEW = 19,
	/** struct cn_event_native_config. It comes with the first view, and at each boundary. */
	CN_EVENT_NATIVE_CONFIG = 20,
	/** struct cn_event_native_progress, the record. */
	CN_EVENT_NATIVE_PROGRESS = 21,
	/** struct cn_native_member, its datagram. */
	CN_EVENT_NATIVE_DIRECT = 22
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

/** A view's quorum. */
enum cn_native_quorum {
	CN_NATIVE_NO_QUORUM,
	CN_NATIVE_QUORUM,
	/** Other nodes could have quorum too, so only a layer with a majority of its own may rely
	 * on CN_EVENT_NATIVE_CONFIRMED. */
	CN_NATIVE_QUORUM_CONTESTED
};

/** A view. */
struct cn_event_native_view {
	uint64_t ring;
	uint64_t seq;
	uint32_t quorate; /**< enum cn_native_quorum */
	uint32_t safe;    /**< 0 or 1 */
};
_Static_assert(sizeof(struct cn_event_native_view) == 24, "layout");

/** The configuration from this place on. */
struct cn_event_native_config {
	uint32_t regular;    /**< 0: transitional, or not yet synchronised; 1 */
	uint32_t progress;   /**< 1: all nodes take progress records outside the order; 0 */
	uint32_t direct_max; /**< longest direct datagram, or 0 [bytes] */
	uint32_t hot;        /**< 1: every node polls; 0 */
};

/** In front of a progress record. */
struct cn_event_native_progress {
	uint32_t nodeid; /**< whose it is */
	uint32_t pid;
};
_Static_assert(sizeof(struct cn_event_native_progress) == 8, "the record is aligned to 8");

#endif
