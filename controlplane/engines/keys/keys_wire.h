/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What keys engines send each other: messages of service 40, function 1. All have the same head,
 * followed by the key and values of a change, the digests of a table's buckets, or the keys of a
 * snapshot. Pure.
 */
#ifndef CN_KEYS_WIRE_H
#define CN_KEYS_WIRE_H

#include "controlplane/engines/keys/keys_table.h"
#include "rings/base/bytes.h"
#include "rings/base/verdict.h"

#include <stddef.h>
#include <stdint.h>

/** Function of service 40. */
#define CN_KEYS_WIRE_FN 1u
/** Length of the head [bytes], which follows the executive header. */
#define CN_KEYS_WIRE_HEAD 56u
/** Longest change: its key and two values. */
#define CN_KEYS_WIRE_WRITE_MAX (CN_KEYS_WIRE_HEAD + CN_MAP_KEY_MAX + 2u * CN_MAP_VALUE_MAX)
/** Longest STATE. */
#define CN_KEYS_WIRE_STATE_MAX (CN_KEYS_WIRE_HEAD + CN_KEYS_BUCKETS * 9u)
/** Longest message [bytes]: a part of a snapshot. */
#define CN_KEYS_WIRE_PART_MAX (256u << 10)

enum cn_keys_wire_kind {
	CN_KEYS_WIRE_WRITE = 1, /**< a change that a client wants */
	CN_KEYS_WIRE_MARK = 2,  /**< this ring has quorum: its members agree on what they have */
	CN_KEYS_WIRE_STATE = 3, /**< version and digest of the sender's table, in synchronisation */
	CN_KEYS_WIRE_PART = 4,  /**< a part of the sender's table, in synchronisation */
	CN_KEYS_WIRE_STORED = 5, /**< the sender has stored the ring's number since its STATE */
	CN_KEYS_WIRE_SYNCED = 6  /**< how far the sender's disk has come with this ring's changes */
};

/** One message in host order. */
struct cn_keys_wire {
	enum cn_keys_wire_kind kind;
	uint32_t rep;      /**< not STATE, PART: representative of the sender's ring */
	uint64_t ring_seq; /**< that ring; STATE, PART: the table's version */
	uint64_t pos;      /**< STATE, PART: version of the table; SYNCED: of the last change */
	uint64_t digest;   /**< STATE, PART: of the table */
	uint32_t id;       /**< WRITE: the sender's name for it */
	uint32_t n;        /**< PART: keys in it */
	bool last;         /**< PART: no more follow */
	/** STATE: 0 if the sender has stored the ring's number, else its votes, at least 1. */
	uint32_t unstored_votes;
	bool reports_syncs; /**< STATE: the sender sends SYNCED */
	/** STATE, to be encoded: [CN_KEYS_BUCKETS] the table's digests; or NULL. */
	const uint64_t *bucket;
	bool failed;    /**< SYNCED: the change at pos is not on its disk */
	uint32_t votes; /**< SYNCED: the sender's */
	/** WRITE: the change; decoded, it points into the message and the two fields below. */
	struct cn_map_write write;
	char key[CN_MAP_KEY_MAX + 1];
	uint64_t num[2];    /**< numbers of a sender with the other byte order, swapped */
	struct cn_rd parts; /**< PART and STATE, decoded: what follows the head */
};

/**
 * Decodes a message. Types and lengths of values are the map's to judge.
 *
 * @param body    [len bytes] what follows the executive header, any alignment
 * @param foreign its sender has the other byte order
 * @param ret     the message; points into body
 * @return CN_OK, CN_DROP_BODY
 * @role any
 */
CN_MUST_CHECK enum cn_verdict cn_keys_wire_decode(
	const void *body, size_t len, bool foreign, struct cn_keys_wire *ret);

/**
 * Takes the next key out of a part that was decoded.
 *
 * @param key [CN_MAP_KEY_MAX + 1]
 * @param ret its value; points into the message, or num, which is overwritten
 * @return false: there is none, or it makes no sense
 * @role any
 */
CN_MUST_CHECK bool cn_keys_wire_entry(struct cn_keys_wire *m, char *key, struct cn_map_value *ret);

/**
 * Takes the digests out of a STATE that was decoded.
 *
 * @param ret [CN_KEYS_BUCKETS]
 * @return false: it lists none, as in 0.9.0, or they are cut off
 * @role any
 */
CN_MUST_CHECK bool cn_keys_wire_buckets(struct cn_keys_wire *m, uint64_t *ret);

/**
 * Writes a message in host order, a part without its keys.
 *
 * @param dst [CN_KEYS_WIRE_HEAD bytes, and those of key and values, or digests]
 * @return bytes written
 * @role any
 */
uint32_t cn_keys_wire_encode(const struct cn_keys_wire *m, uint8_t *dst, size_t cap);

/**
 * Sets the ring of an encoded change.
 *
 * @param body as cn_keys_wire_encode() has written it
 * @return nothing
 * @role any
 */
void cn_keys_wire_set_ring(uint8_t *body, uint32_t rep, uint64_t ring_seq);

/**
 * Writes one key of a part behind what is there.
 *
 * @param dst [cap bytes]
 * @return bytes written; 0: it does not fit
 * @role any
 */
uint32_t cn_keys_wire_put_entry(
	const char *key, const struct cn_map_value *v, uint8_t *dst, size_t cap);

#endif
