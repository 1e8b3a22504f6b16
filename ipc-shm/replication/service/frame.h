/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The frames between a client and a replica: a header, data, and zeros up to a multiple of 8.
 * docs/reference/client-protocol.md has their fields and order.
 */
#ifndef CN_SERVICE_FRAME_H
#define CN_SERVICE_FRAME_H

#include "ipc-shm/replication/disk_log/request.h"
#include "ipc-shm/replication/sessions/buffer.h"
#include "ipc-shm/replication/sessions/op.h"

#define CN_SERVICE_MAGIC           "CORONET"
#define CN_SERVICE_VERSION         1u /**< the lowest, which HELLO names */
#define CN_SERVICE_VERSION_RESULTS 2u /**< the highest; it adds SUBSCRIBE */

enum cn_service_frame_kind {
	/* From a client. */
	CN_SERVICE_HELLO = 1,
	CN_SERVICE_ATTACH,
	CN_SERVICE_REQUEST,
	CN_SERVICE_QUERY,
	CN_SERVICE_FOLLOW,
	CN_SERVICE_PING,
	CN_SERVICE_CLOSE,
	CN_SERVICE_SUBSCRIBE,
	/* From a replica. */
	CN_SERVICE_WELCOME = 32,
	CN_SERVICE_ATTACHED,
	CN_SERVICE_REPLY,
	CN_SERVICE_APPLIED,
	CN_SERVICE_ANSWER,
	CN_SERVICE_FOLLOWING,
	CN_SERVICE_ENTRY,
	CN_SERVICE_SNAPSHOT,
	CN_SERVICE_CHUNK,
	CN_SERVICE_PONG,
	CN_SERVICE_GOODBYE,
	CN_SERVICE_RESULT,
	CN_SERVICE_PUBLISHED,
	CN_SERVICE_KINDS_END
};

struct cn_service_frame {
	uint32_t len; /**< of the data [bytes] */
	uint16_t kind;
	uint16_t code;
	uint64_t number; /**< of a request or a query */
	uint64_t serial; /**< of a reply */
	uint64_t index;  /**< of an entry; that also names a session */
};
_Static_assert(sizeof(struct cn_service_frame) == 32, "wire layout");

struct cn_service_hello {
	char magic[8];
	uint32_t version;    /**< the lowest that the client speaks */
	uint32_t timeout_ms; /**< of silence, after which the replica hangs up */
};

struct cn_service_welcome {
	uint32_t version; /**< the highest that the replica speaks */
	uint32_t replica;
	uint64_t group[2];
	char name[CORONET_NAME_MAX]; /**< padded with NULs */
	struct cn_voters founders;
};
_Static_assert(sizeof(struct cn_service_welcome) == 296, "wire layout");

/** The code of FOLLOW. */
enum cn_service_start { CN_START_AT_INDEX, CN_START_WITH_SNAPSHOT };

/** In the `number` of FOLLOW: the client reads each entry's version from ENTRY's `number`. */
#define CN_FOLLOW_KNOWS_VERSIONS 1u
/**
 * Likewise: the client needs only writes, and goes on at FOLLOWING's `number` if that is not 0.
 * `serial` is the chain of its last write, or 0.
 */
#define CN_FOLLOW_MAY_SKIP 2u
/**
 * Likewise: the client keeps a snapshot. FOLLOWING's `serial` is the last index at which a replica
 * has differed, or 0, and FOLLOWING comes again when that rises.
 */
#define CN_FOLLOW_KEEPS_STATE 4u

/** The position of a result. With the number 0 it lies before all results of that write. */
struct cn_result_point {
	uint64_t index, number;
	uint64_t chain; /**< of the write's entry */
};

static inline struct cn_result_point cn_result_point_of(const struct cn_service_frame *f)
{
	return (struct cn_result_point){f->index, f->number, f->serial};
}

static inline bool cn_result_is_before(struct cn_result_point a, struct cn_result_point b)
{
	return a.index != b.index ? a.index < b.index : a.number < b.number;
}

/** @return the number that the result behind `last` has, if it is of the write at this index */
static inline uint64_t cn_result_next_number(struct cn_result_point last, uint64_t index)
{
	return index == last.index ? last.number + 1 : 1;
}

/** Why a connection ends: the code of GOODBYE. */
enum cn_service_goodbye {
	CN_GOODBYE_NONE,
	CN_GOODBYE_CLOSED = CORONET_SESSION_CLOSED,
	CN_GOODBYE_EXPIRED = CORONET_SESSION_EXPIRED,
	CN_GOODBYE_OVERFLOW = CORONET_SESSION_OVERFLOW,
	CN_GOODBYE_ENDED,
	CN_GOODBYE_TAKEN,
	CN_GOODBYE_EXISTS,
	CN_GOODBYE_MALFORMED,
	CN_GOODBYE_VERSION,
	CN_GOODBYE_READ_ONLY,
	CN_GOODBYE_TRIMMED,
	CN_GOODBYE_OTHER_HISTORY,
	CN_GOODBYE_NOT_READY,
	CN_GOODBYE_NOT_BEGUN,
	CN_GOODBYE_FULL,
	CN_GOODBYE_STALE,
	CN_GOODBYE_SILENT,
	CN_GOODBYE_NOT_READING,
	CN_GOODBYE_NO_SNAPSHOT,
	CN_GOODBYE_OTHER_GROUP, /**< only a client finds that */
	CN_GOODBYE_REVOKED,
	CN_GOODBYE_UNLISTED,
	CN_GOODBYE_OTHER_IDENTITY,
	CN_GOODBYE_NO_IDENTITY,
	CN_GOODBYE_SERVER_CERTIFICATE,
	CN_GOODBYE_IDENTITIES_NOT_BEGUN,
	CN_GOODBYE_READER,
	CN_GOODBYE_BEHIND,
	CN_GOODBYE_OTHER_RESULTS,
	CN_GOODBYE_NO_RESULTS, /**< only a client finds that */
	CN_GOODBYE_N
};

struct cn_service_verdict {
	cs_error_t error; /**< CS_ERR_TRY_AGAIN: the client connects again */
	const char *text;
	size_t len;
};

/** @return what the code of a GOODBYE means, also an unknown one. @role any */
const struct cn_service_verdict *cn_service_verdict_of(uint32_t code);

enum cn_service_scan { CN_SCAN_INCOMPLETE, CN_SCAN_WHOLE, CN_SCAN_MALFORMED };

/** @return whether untrusted input begins with a frame whose length fits its kind. @role any */
enum cn_service_scan cn_service_scan(const struct cn_buffer *input);

/** Appends a frame with data[frame->len]. @role owner */
static inline void cn_service_put(
	struct cn_buffer *b, const struct cn_service_frame *frame, const void *data)
{
	cn_buffer_add_record(b, frame, sizeof *frame, data, frame->len);
}

static inline const struct cn_service_frame *cn_service_front(const struct cn_buffer *b)
{
	return (const void *)b->data;
}

static inline size_t cn_service_frame_size(const struct cn_service_frame *frame)
{
	return sizeof *frame + cn_buffer_padded(frame->len);
}

/** Drops the first frame, which is whole. @role owner */
static inline void cn_service_pop(struct cn_buffer *b)
{
	cn_buffer_consume(b, cn_service_frame_size(cn_service_front(b)));
}

#endif
