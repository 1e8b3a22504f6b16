/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the cpg engines of a ring send each other: joins, leaves, lists, messages of groups. Called
 * by the cpg engine on the data plane. Every length is checked against the message's true length;
 * names come out with zeros behind them. Decoders take either byte order and write *ret only on
 * CN_OK; encoders write host order with zero padding. Pure.
 */
#ifndef CN_CPG_WIRE_H
#define CN_CPG_WIRE_H

#include "rings/base/bits.h"
#include "rings/base/verdict.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/** Longest group name [bytes]; it need not end with a zero. */
#define CN_CPG_NAME_MAX 128u
/** Entries of a joinlist: what fits in a message of 1 MiB. */
#define CN_CPG_JOINLIST_MAX 7281u
/** Places in a downlist, which always has them all. */
#define CN_CPG_DOWNLIST_MAX 384u
/** Longest payload of one MCAST or part of a PARTIAL_MCAST that is sent [bytes]. */
#define CN_CPG_PAYLOAD_MAX 1047552u

#define CN_CPG_WIRE_PROC_LEN     168u
#define CN_CPG_WIRE_JOINLIST_LEN 24u  /**< without entries */
#define CN_CPG_WIRE_ENTRY_LEN    144u /**< one entry of a joinlist */
#define CN_CPG_WIRE_MCAST_LEN    184u /**< header; the payload follows */
#define CN_CPG_WIRE_DOWNLIST_LEN 1568u
#define CN_CPG_WIRE_PARTIAL_LEN  200u /**< header; the part follows */
#define CN_CPG_WIRE_LAG_LEN      168u

/** Functions of service cpg. */
enum cn_cpg_fn {
	CN_CPG_FN_PROCJOIN = 0,
	CN_CPG_FN_PROCLEAVE = 1,
	CN_CPG_FN_JOINLIST = 2,
	CN_CPG_FN_MCAST = 3,
	CN_CPG_FN_DOWNLIST_OLD = 4, /**< never sent; receivers ignore it */
	CN_CPG_FN_DOWNLIST = 5,
	CN_CPG_FN_PARTIAL_MCAST = 6,
	CN_CPG_FN_N
};

/** Why a process came or went, as on the wire and in the client library. */
enum cn_cpg_reason {
	CN_CPG_REASON_JOIN = 1,
	CN_CPG_REASON_LEAVE = 2,
	CN_CPG_REASON_NODEDOWN = 3,
	CN_CPG_REASON_NODEUP = 4,
	CN_CPG_REASON_PROCDOWN = 5
};

/** Which part of a long message a PARTIAL_MCAST carries. */
enum cn_cpg_part { CN_CPG_PART_FIRST = 1, CN_CPG_PART_CONTINUED = 2, CN_CPG_PART_LAST = 3 };

/** What a LAG message says of a reader; see cpg_backpressure.h. */
enum cn_cpg_lag_kind { CN_CPG_LAG_SLOW = 1, CN_CPG_LAG_READY = 2, CN_CPG_LAG_CAUGHT_UP = 3 };

/** Name of a group. Two are equal if len and value are; bytes behind len are zero. */
struct cn_cpg_wire_name {
	uint32_t len;                   /**< [bytes] at most CN_CPG_NAME_MAX */
	uint8_t value[CN_CPG_NAME_MAX]; /**< [len] */
};

/** PROCJOIN and PROCLEAVE; the node is the message's sender. */
struct cn_cpg_wire_proc {
	struct cn_cpg_wire_name group;
	uint32_t pid;
	uint32_t reason; /**< as sent; a receiver of PROCJOIN ignores it */
};

/** LAG, Coronet's own message about a slow reader on the sending node. */
struct cn_cpg_wire_lag {
	struct cn_cpg_wire_name group;
	uint32_t pid;
	uint32_t kind; /**< enum cn_cpg_lag_kind */
};

/** A JOINLIST whose names have been checked; entries are taken with cn_cpg_wire_entry(). */
struct cn_cpg_wire_joinlist {
	uint32_t count;         /**< at most CN_CPG_JOINLIST_MAX */
	bool foreign;           /**< byte order of the entries */
	const uint8_t *entries; /**< points into the message */
};

/** One entry: a process of the sender in a group. */
struct cn_cpg_wire_entry {
	uint32_t pid;
	struct cn_cpg_wire_name group;
};

/** MCAST, and PARTIAL_MCAST with part != 0. */
struct cn_cpg_wire_mcast {
	struct cn_cpg_wire_name group;
	uint32_t pid;        /**< sending process */
	uint32_t nodeid;     /**< as in the body; the ring's sender is what counts */
	uint32_t part;       /**< 0 in an MCAST, else enum cn_cpg_part */
	uint32_t msg_len;    /**< whole message of the client [bytes] */
	uint32_t len;        /**< bytes at data; in an MCAST equal to msg_len */
	const uint8_t *data; /**< [len bytes] points into the message; encoders do not use it */
};

/** DOWNLIST: who left since the sender's last synchronized view. */
struct cn_cpg_wire_downlist {
	uint32_t old_members;               /**< size of that view, 0 before the first */
	uint32_t count;                     /**< at most CN_CPG_DOWNLIST_MAX */
	uint32_t left[CN_CPG_DOWNLIST_MAX]; /**< [count] node ids */
};

/**
 * Decoders of the bodies. The caller has decoded the executive header and found the function; the
 * length is checked here again.
 *
 * @param msg     [len bytes] the message with its executive header, any alignment
 * @param len     its true length [bytes]
 * @param foreign its sender has the other byte order
 * @param ret     the message; points into msg where it says so
 * @return CN_OK; CN_DROP_BODY if a length, count or kind is not what it must be
 * @role any
 * @source Corosync 3.1.7 exec/cpg.c, the messages of the same names
 */
CN_MUST_CHECK enum cn_verdict cn_cpg_wire_proc_decode(
	const void *msg, size_t len, bool foreign, struct cn_cpg_wire_proc *ret);
/** As above. @return CN_OK or CN_DROP_BODY @role any */
CN_MUST_CHECK enum cn_verdict cn_cpg_wire_joinlist_decode(
	const void *msg, size_t len, bool foreign, struct cn_cpg_wire_joinlist *ret);
/** As above. @return CN_OK or CN_DROP_BODY @role any */
CN_MUST_CHECK enum cn_verdict cn_cpg_wire_mcast_decode(
	const void *msg, size_t len, bool foreign, struct cn_cpg_wire_mcast *ret);
/** As above. @return CN_OK or CN_DROP_BODY @role any */
CN_MUST_CHECK enum cn_verdict cn_cpg_wire_partial_decode(
	const void *msg, size_t len, bool foreign, struct cn_cpg_wire_mcast *ret);
/** As above. @return CN_OK or CN_DROP_BODY @role any */
CN_MUST_CHECK enum cn_verdict cn_cpg_wire_lag_decode(
	const void *msg, size_t len, bool foreign, struct cn_cpg_wire_lag *ret);

/**
 * One entry of a decoded joinlist.
 *
 * @param list the list; its message is still there
 * @param idx  0..list->count - 1 (asserted)
 * @param ret  the entry
 * @role any
 */
void cn_cpg_wire_entry(
	const struct cn_cpg_wire_joinlist *list, uint32_t idx, struct cn_cpg_wire_entry *ret);

/**
 * Encoders. Each writes its executive header too.
 *
 * @param fn  CN_CPG_FN_PROCJOIN or CN_CPG_FN_PROCLEAVE
 * @param m   what to write
 * @param dst [cap bytes] where to
 * @param cap room [bytes], at least the CN_CPG_WIRE_*_LEN of the message (asserted)
 * @return bytes written; of an MCAST or PARTIAL_MCAST the header, behind which the caller puts
 *         m->len bytes of payload
 * @role any
 * @source Corosync 3.1.7 exec/cpg.c, the messages of the same names
 */
size_t cn_cpg_wire_proc_encode(
	enum cn_cpg_fn fn, const struct cn_cpg_wire_proc *m, void *dst, size_t cap);
/** As above, without fn. @return [bytes] written @role any */
size_t cn_cpg_wire_mcast_encode(const struct cn_cpg_wire_mcast *m, void *dst, size_t cap);
/** As above, without fn. @return [bytes] written @role any */
size_t cn_cpg_wire_downlist_encode(const struct cn_cpg_wire_downlist *m, void *dst, size_t cap);
/** As above, without fn. @return [bytes] written @role any */
size_t cn_cpg_wire_lag_encode(const struct cn_cpg_wire_lag *m, void *dst, size_t cap);

/**
 * Writes the header of a joinlist; count entries follow.
 *
 * @param count 1..CN_CPG_JOINLIST_MAX; an empty list is not sent
 * @param dst   [cap bytes] where to
 * @param cap   room [bytes], at least CN_CPG_WIRE_JOINLIST_LEN (asserted)
 * @return bytes written
 * @role any
 * @source Corosync 3.1.7 exec/cpg.c, joinlist
 */
size_t cn_cpg_wire_joinlist_encode(uint32_t count, void *dst, size_t cap);

/**
 * Writes one entry of a joinlist, behind the one before.
 *
 * @param m   the entry
 * @param dst [cap bytes] where to
 * @param cap room [bytes], at least CN_CPG_WIRE_ENTRY_LEN (asserted)
 * @return bytes written
 * @role any
 * @source Corosync 3.1.7 exec/cpg.c, joinlist
 */
size_t cn_cpg_wire_entry_encode(const struct cn_cpg_wire_entry *m, void *dst, size_t cap);

#endif
