/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The data of a CN_ENTRY_SERVICE: an operation on sessions or timers. An operation that comes twice
 * or too late is *void*. The log alone decides that, so a reader needs no program to tell.
 */
#ifndef CN_SERVICE_OP_H
#define CN_SERVICE_OP_H

#include "ipc-shm/replication/disk_log/entry.h"

#include <coronet/client.h>

/** The numbers are stored. */
enum cn_service_op_kind {
	CN_OP_BEGIN = 1,   /**< precedes all others; it alone has no writer */
	CN_OP_ATTACH = 2,  /**< a struct cn_service_attach follows, or a cn_service_claim */
	CN_OP_REQUEST = 3, /**< the request follows */
	CN_OP_ACK = 4,
	CN_OP_END = 5,
	CN_OP_TIMER = 6,
	/** Only its entry's time counts. 0.9.0 takes it as malformed, which has no effect either.
	 */
	CN_OP_CLOCK = 7
};

struct cn_service_op {
	uint32_t kind;
	uint32_t cause; /**< END: enum coronet_session_end */
	union {
		struct {
			uint64_t session;    /**< the index of its first ATTACH; 0: not known yet */
			uint64_t attachment; /**< the index of its last, as the writer knew it */
			uint64_t number;     /**< of the request */
			uint64_t n_read;     /**< replies that the client has read */
		};
		struct {
			uint64_t time_ns, tag;
			uint64_t after; /**< the hash of all timers that have fired before */
		} timer;
	};
};
_Static_assert(sizeof(struct cn_service_op) == 40, "layout on disk");

/** A connection's claim of a session. */
struct cn_service_attach {
	uint64_t client;  /**< random; names one client for its life */
	uint64_t attempt; /**< counts that client's connections */
	uint64_t seen;    /**< an index that was applied before the client sent this */
	uint32_t timeout_ms;
	uint32_t resume;
	char name[CORONET_SESSION_NAME_MAX]; /**< padded with NULs; empty: none */
};
_Static_assert(sizeof(struct cn_service_attach) == 96, "layout on disk and wire");

#define CN_SESSION_IDENTITY_MAX 64u /**< [bytes] */

/** Who a session is: the name in its client's certificate. */
struct cn_service_identity {
	/** Padded with NULs, and may have none. Empty: nobody. */
	char name[CN_SESSION_IDENTITY_MAX];
};

/** The data of an ATTACH with an identity. The server adds that; no client can send it. */
struct cn_service_claim {
	struct cn_service_attach attach;
	struct cn_service_identity identity;
};
_Static_assert(sizeof(struct cn_service_claim) == 160, "layout on disk");

static inline bool cn_session_timeout_is_valid(uint32_t ms)
{
	return ms >= 100 && ms <= 86400000;
}

/** @return the entry's operation; NULL if it has none, or a malformed one. @role any */
const struct cn_service_op *cn_service_op_of(const struct cn_entry *entry);

/** @return whether the entry needs sessions that an earlier one has begun. @role any */
bool cn_service_continues(const struct cn_entry *entry);

/** @return the identity of a well-formed ATTACH; an empty one if it has none. @role any */
const struct cn_service_identity *cn_service_identity_of(const struct cn_entry *entry);

/**
 * @param len of the data behind the operation [bytes]
 * @return whether the operation needs cn_sessions_has_identities()
 * @role any
 */
static inline bool cn_service_op_needs_identities(const struct cn_service_op *op, size_t len)
{
	return op->kind == CN_OP_ATTACH
		       ? len == sizeof(struct cn_service_claim)
		       : op->kind == CN_OP_END && op->cause == CORONET_SESSION_REVOKED;
}

/**
 * @return whether apply() gets such an entry unless it is void; and then *ret, without `version`
 * @role any
 */
bool cn_service_write_of(const struct cn_entry *entry, struct coronet_write *ret);

#endif
