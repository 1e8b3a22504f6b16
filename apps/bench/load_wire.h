/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The messages that bench processes send each other through the group: a 16-byte header (the
 * smallest message that can be measured), control bodies, and payloads in which damage or a mix-up
 * is detected. All values are little-endian, so that hosts of both byte orders may share a run.
 * Pure: no cpg, no clock.
 */
#ifndef CN_LOAD_WIRE_H
#define CN_LOAD_WIRE_H

#include "rings/base/bits.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/** Bytes of the header, and so of the smallest message. */
#define CN_LOAD_HEADER_LEN 16u

/** Bytes of the shortest message that has room for the time at which it was due. */
#define CN_LOAD_STAMPED_LEN_MIN 32u

/** Bytes of the longest control message. */
#define CN_LOAD_CONTROL_MAX 64u

/** Random bytes kept beyond the longest payload, so that payloads of equal length can differ. */
#define CN_LOAD_POOL_SLACK 4096u

/** What a message is for. READY to RESULT in the order in which a run sends them. */
enum cn_load_kind {
	CN_LOAD_READY = 1, /**< "I have joined"; body: role */
	CN_LOAD_GO,        /**< all are ready: the senders begin; no body */
	CN_LOAD_DATA,      /**< load, or a question of the pingpong mode */
	CN_LOAD_PONG,      /**< the answer to it, same seq */
	CN_LOAD_DONE,      /**< "I have sent all"; body: how many */
	CN_LOAD_RESULT,    /**< what this member received; body: struct cn_load_result */
	CN_LOAD_KIND_N
};

/** What a member does in a run. */
enum cn_load_role {
	CN_LOAD_RECEIVER,
	CN_LOAD_SENDER,
	CN_LOAD_PINGER,
	CN_LOAD_ECHO,
	CN_LOAD_ROLE_N
};

/** The header's fields in host order. */
struct cn_load_header {
	enum cn_load_kind kind;
	bool full;      /**< check covers each byte of the payload, not only its edges */
	uint32_t check; /**< of the payload; see cn_load_wire_check() */
	uint64_t seq;   /**< of its sender and kind, from 0 */
	/** When it was due, on its sender's CLOCK_REALTIME [ns]; 0: it does not say. A message with
	 * a stamp has at least CN_LOAD_STAMPED_LEN_MIN bytes. */
	uint64_t stamp;
};

/** What one member received, as all members learn it. */
struct cn_load_result {
	uint64_t digest;     /**< over the order of all DATA and PONG; see cn_tally_add() */
	uint64_t n_messages; /**< DATA and PONG received */
	uint64_t n_bytes;    /**< their lengths, headers included */
	uint64_t n_errors;   /**< gaps, repeats and damaged payloads */
	uint64_t elapsed_ns; /**< from GO to the last sender's DONE, at this member */
};

/**
 * Writes a header into the first CN_LOAD_HEADER_LEN bytes of a message.
 *
 * @param h       fields; kind is a valid one
 * @param ret_msg [CN_LOAD_HEADER_LEN bytes]
 * @role any
 */
void cn_load_wire_header_put(const struct cn_load_header *h, void *ret_msg);

/**
 * Reads and checks a header.
 *
 * @param msg [len bytes]
 * @param ret filled on success
 * @return 0; -EBADMSG if this is no message of a bench process
 * @role any
 */
CN_MUST_CHECK int cn_load_wire_header_get(const void *msg, size_t len, struct cn_load_header *ret);

/**
 * Builds a control message with one number.
 *
 * @param kind    CN_LOAD_READY, CN_LOAD_GO or CN_LOAD_DONE
 * @param value   READY: the role; GO: 0; DONE: messages sent
 * @param ret_msg [CN_LOAD_CONTROL_MAX bytes]
 * @return length of the message [bytes]
 * @role any
 */
size_t cn_load_wire_control_put(enum cn_load_kind kind, uint64_t value, void *ret_msg);

/**
 * Gives a message of cn_load_wire_control_put() a stamp.
 *
 * @param stamp see struct cn_load_header
 * @param msg   [CN_LOAD_CONTROL_MAX bytes]
 * @return its new length [bytes]
 * @role any
 */
size_t cn_load_wire_control_stamp(uint64_t stamp, void *msg);

/**
 * Reads the number of a control message.
 *
 * @param msg       [len bytes, header already checked]
 * @param ret_value any value: the caller checks it
 * @return 0; -EBADMSG if it is shorter than its kind
 * @role any
 */
CN_MUST_CHECK int cn_load_wire_control_get(const void *msg, size_t len, uint64_t *ret_value);

/**
 * Builds a RESULT message.
 *
 * @param r       any values
 * @param ret_msg [CN_LOAD_CONTROL_MAX bytes]
 * @return length of the message [bytes]
 * @role any
 */
size_t cn_load_wire_result_put(const struct cn_load_result *r, void *ret_msg);

/**
 * Reads a RESULT message.
 *
 * @param msg [len bytes, header already checked]
 * @param ret any values: only reported and compared
 * @return 0; -EBADMSG if it is too short
 * @role any
 */
CN_MUST_CHECK int cn_load_wire_result_get(const void *msg, size_t len, struct cn_load_result *ret);

/**
 * Fills a pool of reproducible random bytes for cn_load_wire_payload_put().
 *
 * @param seed     equal seeds give equal bytes
 * @param ret_pool [len bytes]
 * @role any
 */
void cn_load_wire_pool_fill(uint64_t seed, uint8_t *ret_pool, size_t len);

/**
 * Makes a DATA or PONG message: payload, then header with its check.
 *
 * @param h    fields; check is ignored. full: the whole payload is written anew (a copy of len
 * bytes); else only the last 8 bytes, which carry seq, and the rest stays as it was.
 * @param pool [len + CN_LOAD_POOL_SLACK bytes] random bytes
 * @param msg  [len bytes, len >= CN_LOAD_HEADER_LEN] holds the pool's bytes or an earlier message
 * @role any
 */
void cn_load_wire_payload_put(
	const struct cn_load_header *h, const uint8_t *pool, uint8_t *msg, size_t len);

/**
 * The check of a payload: a 32-bit hash of length, seq and either all bytes or the first and the
 * last 64.
 *
 * @param msg  [len bytes, len >= CN_LOAD_HEADER_LEN] whole message; its header is not covered
 * @param seq  of the message
 * @param full all bytes, not only the edges
 * @return the check
 * @role any
 */
uint32_t cn_load_wire_check(const uint8_t *msg, size_t len, uint64_t seq, bool full);

#endif
