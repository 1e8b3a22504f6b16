/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The body of a PROGRESS packet, in its sender's byte order. Pure.
 *
 *   u64 ring_seq, u64 joined, u64 serial, u32 ring_rep, u32 pid, u8 name_len, u8 len, name, record
 */
#ifndef CN_PROGRESS_WIRE_H
#define CN_PROGRESS_WIRE_H

#include "dataplane/cpg/cpg_wire.h"
#include "ipc-shm/proto/native.h"

/** Longest body [bytes]. */
#define CN_PROGRESS_WIRE_MAX (34u + CN_CPG_NAME_MAX + CN_NATIVE_PROGRESS_MAX)

/** A member's latest record. */
struct cn_progress_record {
	/** Position of the member's join in this ring; 0: it joined before. It tells apart the
	 * memberships of a process that leaves and joins again. */
	uint64_t joined;
	uint64_t serial; /**< counts the records of that membership in this ring; 0: none yet */
	uint8_t len;     /**< [bytes] */
	uint8_t data[CN_NATIVE_PROGRESS_MAX];
};

/** A packet; the member's node is its sender. */
struct cn_progress_packet {
	uint64_t ring_seq;
	uint32_t ring_rep;
	uint32_t pid;
	struct cn_cpg_wire_name group;
	struct cn_progress_record record;
};

/**
 * @param dst [CN_PROGRESS_WIRE_MAX]
 * @return bytes written
 * @role any
 */
uint32_t cn_progress_wire_encode(const struct cn_progress_packet *p, uint8_t *dst);

/**
 * Bytes behind the record are ignored: they are for later versions.
 *
 * @param foreign the sender has the other byte order
 * @return CN_OK; CN_DROP_BODY: truncated, a name or record that is too long, an empty record, or a
 *   serial of 0
 * @role any
 */
CN_MUST_CHECK enum cn_verdict cn_progress_wire_decode(
	const uint8_t *body, size_t len, bool foreign, struct cn_progress_packet *ret);

#endif
