/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The six messages of Totem as Corosync 3 puts them on the wire: received bytes to host-order
 * structs and back. Called by the ordering core, membership and the simulator. Every count and
 * length is checked here, once; from then on the structs are trusted. What depends on the state of
 * a ring (is it our ring, is the sender a member) is not checked here. Pure; received bytes are
 * never cast.
 *
 * Decoders take messages of either byte order and write *ret only on CN_OK. Encoders write host
 * order, with target_nodeid 0, and assert what they are given.
 */
#ifndef CN_WIRE_H
#define CN_WIRE_H

#include "dataplane/totem/ring_id.h"
#include "dataplane/totem/wire_layout.h"
#include "rings/base/bits.h"
#include "rings/base/limits.h"
#include "rings/base/verdict.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/** What every message begins with. */
struct cn_wire_header {
	enum cn_wire_type type;
	uint8_t encapsulated; /**< raw; in a HOLD CANCEL, enum cn_packet_kind */
	bool foreign;         /**< the sender has the other byte order */
	uint32_t nodeid;      /**< sender; originator in an MCAST; 0 in a leave */
	uint32_t target;      /**< as received: garbage on udp, destination on knet */
};

/** One request to send a message again. */
struct cn_rtr {
	struct cn_ring_id ring;
	uint32_t seq;
};

/** The ordering token. */
struct cn_token {
	uint32_t nodeid;        /**< who sent this hop */
	uint32_t seq;           /**< highest message number of the ring */
	uint32_t token_seq;     /**< hops so far */
	uint32_t aru;           /**< all received up to here by everyone */
	uint32_t aru_addr;      /**< node that lowered aru, or 0 */
	struct cn_ring_id ring; /**< the ring that it circulates on */
	uint32_t backlog;       /**< messages waiting at all members */
	uint32_t fcc;           /**< messages sent in the last rotation */
	uint32_t retrans_flg;   /**< recovery: somebody still has messages to send again */
	uint32_t n_rtr;         /**< 0..CN_WIRE_RTR_MAX */
	struct cn_rtr rtr[CN_WIRE_RTR_MAX]; /**< [n_rtr] */
};

/** Header of an ordered message. */
struct cn_mcast_hdr {
	uint32_t nodeid;        /**< originator: delivered as the sender */
	uint32_t system_from;   /**< originator: looked up in the transitional configuration */
	uint32_t seq;           /**< number on the ring */
	uint32_t this_seqno;    /**< the sender's own count; read by nobody */
	struct cn_ring_id ring; /**< ring that seq belongs to */
	uint32_t node_id;   /**< Corosync: 0, and never read. See park_wire.h and congestion.h */
	uint32_t guarantee; /**< 0 agreed, 1 safe; CN_WIRE_OWED */
	bool recovery;      /**< the payload is one whole MCAST of an old ring */
	bool foreign;       /**< header and packing header are of the other byte order */
};

/** "I am a member of this ring": lets two rings find each other. */
struct cn_merge_detect {
	uint32_t nodeid;
	uint32_t system_from;
	struct cn_ring_id ring;
};

/** A proposal of members. nodeid 0: system_from leaves, and is the last of its failed list. */
struct cn_join {
	uint32_t nodeid;               /**< sender, or 0 in a leave */
	uint32_t system_from;          /**< sender, also in a leave */
	uint64_t ring_seq;             /**< number of the sender's ring */
	uint32_t n_proc;               /**< 0..CN_NODES_MAX */
	uint32_t n_failed;             /**< 0..CN_NODES_MAX */
	uint32_t proc[CN_NODES_MAX];   /**< [n_proc] any order, as received */
	uint32_t failed[CN_NODES_MAX]; /**< [n_failed] any order, as received */
};

/** What one member brings into the new ring; all zero until the token has been there. */
struct cn_commit_memb {
	struct cn_ring_id ring;  /**< the ring it comes from */
	uint32_t aru;            /**< its aru on that ring */
	uint32_t high_delivered; /**< what it delivered last there */
	uint32_t received;       /**< 1: it has all that the others of that ring have */
};

/** The commit token. */
struct cn_commit {
	uint32_t nodeid;                          /**< who sent this hop */
	uint32_t token_seq;                       /**< 1 in the first datagram */
	struct cn_ring_id ring;                   /**< the ring to be formed */
	uint32_t retrans_flg;                     /**< 0 */
	uint32_t memb_index;                      /**< entries filled, 1..n */
	uint32_t n;                               /**< members, 1..CN_NODES_MAX */
	uint32_t addr[CN_NODES_MAX];              /**< [n] node ids, strictly ascending */
	struct cn_commit_memb memb[CN_NODES_MAX]; /**< [n] in the order of addr */
};

/** "Do not hold the token, I have something to send." */
struct cn_hold_cancel {
	uint32_t nodeid;
	struct cn_ring_id ring;
};

/**
 * Decodes the header that all messages share.
 *
 * @param data [len bytes] one datagram; any alignment. At most the first 13 are read.
 * @param len  its length [bytes]
 * @param ret  the header
 * @return CN_OK, CN_DROP_SHORT, CN_DROP_MAGIC, CN_DROP_VERSION, CN_DROP_TYPE, or CN_DROP_FIELD for
 *         node id 0 in anything but a JOIN
 * @role any
 * @source Corosync 3.1.7 exec/totemsrp.c, checks on receipt
 */
CN_MUST_CHECK enum cn_verdict cn_wire_header_decode(
	const void *data, size_t len, struct cn_wire_header *ret);

/**
 * Decodes an ordering token.
 *
 * @param data [len bytes] one datagram that cn_wire_header_decode() calls a token
 * @param len  its length [bytes]; trailing bytes are tolerated up to CN_WIRE_TOKEN_MAX
 * @param ret  the token
 * @return CN_OK; CN_DROP_LONG above CN_WIRE_TOKEN_MAX; CN_DROP_COUNT for more than CN_WIRE_RTR_MAX
 *         or a negative number of requests; CN_DROP_SHORT; the header's verdicts; CN_DROP_TYPE
 * @role any
 * @source Corosync 3.1.7 exec/totemsrp.c, struct orf_token and Debian's limits
 */
CN_MUST_CHECK enum cn_verdict cn_wire_token_decode(
	const void *data, size_t len, struct cn_token *ret);

/**
 * Decodes the header of an ordered message; the payload begins at CN_WIRE_MCAST_LEN.
 *
 * @param data [len bytes], of which the first CN_WIRE_MCAST_LEN are read: a chain of pieces needs
 *             only those in its first
 * @param len  length of the whole message [bytes]
 * @param ret  the header
 * @return CN_OK; CN_DROP_SHORT, also without room for the trailer of its kind; CN_DROP_LONG above
 *         CN_WIRE_MCAST_MAX; the header's verdicts; CN_DROP_TYPE
 * @role any
 * @source Corosync 3.1.7 exec/totemsrp.c, struct mcast
 */
CN_MUST_CHECK enum cn_verdict cn_wire_mcast_decode(
	const void *data, size_t len, struct cn_mcast_hdr *ret);

/**
 * Decodes the old-ring message inside a recovery MCAST. It keeps its originator's byte order, which
 * may differ from that of the message around it.
 *
 * @param data [len bytes] the outer message, of which the bytes CN_WIRE_MCAST_LEN to twice that are
 *             read; its header has been decoded with recovery set
 * @param len  length of the whole outer message [bytes]
 * @param ret  header of the inner message, which begins at data + CN_WIRE_MCAST_LEN and has
 *             len - CN_WIRE_MCAST_LEN bytes
 * @return CN_OK; as cn_wire_mcast_decode(); CN_DROP_FIELD if the inner one is of recovery too
 * @role any
 * @source Corosync 3.1.7 exec/totemsrp.c, recovery: messages of the old ring in messages of the new
 */
CN_MUST_CHECK enum cn_verdict cn_wire_inner_decode(
	const void *data, size_t len, struct cn_mcast_hdr *ret);

/**
 * Decodes a MERGE DETECT.
 *
 * @param data [len bytes] one datagram
 * @param len  its length [bytes]; trailing bytes are ignored
 * @param ret  the message
 * @return CN_OK, CN_DROP_SHORT, the header's verdicts, CN_DROP_TYPE
 * @role any
 * @source Corosync 3.1.7 exec/totemsrp.c, struct memb_merge_detect
 */
CN_MUST_CHECK enum cn_verdict cn_wire_merge_decode(
	const void *data, size_t len, struct cn_merge_detect *ret);

/**
 * Decodes a JOIN, or the leave that has the same form.
 *
 * @param data [len bytes] one datagram
 * @param len  its length [bytes]; trailing bytes are ignored
 * @param ret  the message; its lists may name a node twice, or node 0
 * @return CN_OK; CN_DROP_COUNT for a list above CN_NODES_MAX; CN_DROP_FIELD for system_from 0;
 *         CN_DROP_SHORT; the header's verdicts; CN_DROP_TYPE
 * @role any
 * @source Corosync 3.1.7 exec/totemsrp.c, struct memb_join and Debian's limits
 */
CN_MUST_CHECK enum cn_verdict cn_wire_join_decode(
	const void *data, size_t len, struct cn_join *ret);

/**
 * Decodes a commit token.
 *
 * @param data [len bytes] one datagram
 * @param len  its length [bytes], exact: trailing bytes damage peers that pass them on
 * @param ret  the token
 * @return CN_OK; CN_DROP_COUNT for no or too many members; CN_DROP_FIELD if memb_index is not 1..n
 *         or the members are not strictly ascending from 1 up; CN_DROP_SHORT; CN_DROP_LONG; the
 *         header's verdicts; CN_DROP_TYPE
 * @role any
 * @source Corosync 3.1.7 exec/totemsrp.c, struct memb_commit_token and Debian's limits
 */
CN_MUST_CHECK enum cn_verdict cn_wire_commit_decode(
	const void *data, size_t len, struct cn_commit *ret);

/**
 * Decodes a HOLD CANCEL.
 *
 * @param data [len bytes] one datagram
 * @param len  its length [bytes]; trailing bytes are ignored
 * @param ret  the message
 * @return CN_OK, CN_DROP_SHORT, the header's verdicts, CN_DROP_TYPE
 * @role any
 * @source Corosync 3.1.7 exec/totemsrp.c, struct token_hold_cancel
 */
CN_MUST_CHECK enum cn_verdict cn_wire_hold_cancel_decode(
	const void *data, size_t len, struct cn_hold_cancel *ret);

/**
 * The encoders: each writes one message as a datagram, and asserts that its counts and fields are
 * within the limits that the decoder checks.
 *
 * @param m   what to write. Of an MCAST only the header is written; `foreign` is not looked at.
 * @param dst [cap bytes] where to
 * @param cap room [bytes], at least the message's length (asserted)
 * @return bytes written: the exact length of the datagram, of an MCAST that of its header
 * @role any
 * @source Corosync 3.1.7 exec/totemsrp.c, the structs named at the decoders
 */
size_t cn_wire_token_encode(const struct cn_token *m, void *dst, size_t cap);
/** As above. @return [bytes] written @role any */
size_t cn_wire_mcast_encode(const struct cn_mcast_hdr *m, void *dst, size_t cap);
/** As above. @return [bytes] written @role any */
size_t cn_wire_merge_encode(const struct cn_merge_detect *m, void *dst, size_t cap);
/** As above. @return [bytes] written @role any */
size_t cn_wire_join_encode(const struct cn_join *m, void *dst, size_t cap);
/** As above. @return [bytes] written @role any */
size_t cn_wire_commit_encode(const struct cn_commit *m, void *dst, size_t cap);
/** As above. @return [bytes] written @role any */
size_t cn_wire_hold_cancel_encode(const struct cn_hold_cancel *m, void *dst, size_t cap);

#endif
