/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What is on the wire: limits, lengths and the layout of every Totem message, without gaps and in
 * the sender's byte order. The packed structs document and prove offsets and lengths; no bytes are
 * ever cast to them. Pure.
 */
#ifndef CN_WIRE_LAYOUT_H
#define CN_WIRE_LAYOUT_H

#include "rings/base/limits.h"
#include "rings/base/packet.h"

#include <stddef.h>
#include <stdint.h>

#define CN_WIRE_MAGIC   0xC070u /**< first two bytes, in the sender's order */
#define CN_WIRE_VERSION 3u      /**< third byte */

/** Retransmit requests in one token. */
#define CN_WIRE_RTR_MAX 30u

#define CN_WIRE_HEADER_LEN      13u
#define CN_WIRE_TOKEN_LEN       57u /**< without requests */
#define CN_WIRE_RTR_LEN         16u /**< one request */
#define CN_WIRE_MCAST_LEN       45u /**< header; the payload follows */
#define CN_WIRE_MERGE_LEN       29u
#define CN_WIRE_JOIN_LEN        33u /**< without lists; 4 a node */
#define CN_WIRE_COMMIT_LEN      41u /**< without members; 28 a member */
#define CN_WIRE_COMMIT_MEMB_LEN 28u
#define CN_WIRE_HOLD_CANCEL_LEN 25u

#define CN_WIRE_TOKEN_MAX  1500u  /**< longest token taken from a wire, trailing bytes included */
#define CN_WIRE_MCAST_MAX  65536u /**< longest MCAST; a longer one ends a Corosync node */
#define CN_WIRE_JOIN_MAX   (CN_WIRE_JOIN_LEN + 8u * CN_NODES_MAX)
#define CN_WIRE_COMMIT_MAX (CN_WIRE_COMMIT_LEN + CN_WIRE_COMMIT_MEMB_LEN * CN_NODES_MAX)

/** Exact length of a token with n requests, a JOIN naming n nodes in all, a commit token of n. */
#define CN_WIRE_TOKEN_BYTES(n)  (CN_WIRE_TOKEN_LEN + (size_t)CN_WIRE_RTR_LEN * (n))
#define CN_WIRE_JOIN_BYTES(n)   (CN_WIRE_JOIN_LEN + (size_t)4 * (n))
#define CN_WIRE_COMMIT_BYTES(n) (CN_WIRE_COMMIT_LEN + (size_t)CN_WIRE_COMMIT_MEMB_LEN * (n))

/** Values of byte 4 of an MCAST; all others count as ordinary. */
#define CN_WIRE_RECOVERY 1u /**< carries one message of an old ring */

/** guarantee of a recovery frame: its sender's old frames are owed even past a hole. Corosync never
 * looks at the field. */
#define CN_WIRE_OWED     2u
#define CN_WIRE_ORDINARY 2u

#define CN_WIRE_PACKED __attribute__((packed))

/** Every message begins so. */
struct cn_wire_layout_header {
	uint16_t magic;
	uint8_t version;
	int8_t type;
	uint8_t encapsulated;
	uint32_t nodeid;
	uint32_t target_nodeid;
} CN_WIRE_PACKED;

struct cn_wire_layout_ring_id {
	uint32_t rep;
	uint64_t seq;
} CN_WIRE_PACKED;

struct cn_wire_layout_rtr {
	struct cn_wire_layout_ring_id ring_id;
	uint32_t seq;
} CN_WIRE_PACKED;

/** Followed by rtr_list_entries times cn_wire_layout_rtr. */
struct cn_wire_layout_token {
	struct cn_wire_layout_header header;
	uint32_t seq;
	uint32_t token_seq;
	uint32_t aru;
	uint32_t aru_addr;
	struct cn_wire_layout_ring_id ring_id;
	uint32_t backlog;
	uint32_t fcc;
	int32_t retrans_flg;
	int32_t rtr_list_entries;
} CN_WIRE_PACKED;

/** Followed by the payload. */
struct cn_wire_layout_mcast {
	struct cn_wire_layout_header header;
	uint32_t system_from;
	uint32_t seq;
	int32_t this_seqno;
	struct cn_wire_layout_ring_id ring_id;
	uint32_t node_id;
	int32_t guarantee;
} CN_WIRE_PACKED;

struct cn_wire_layout_merge {
	struct cn_wire_layout_header header;
	uint32_t system_from;
	struct cn_wire_layout_ring_id ring_id;
} CN_WIRE_PACKED;

/** Followed by the two lists, 4 bytes a node. */
struct cn_wire_layout_join {
	struct cn_wire_layout_header header;
	uint32_t system_from;
	uint32_t proc_list_entries;
	uint32_t failed_list_entries;
	uint64_t ring_seq;
} CN_WIRE_PACKED;

/** Followed by addr_entries node ids, then as many cn_wire_layout_commit_memb. */
struct cn_wire_layout_commit {
	struct cn_wire_layout_header header;
	uint32_t token_seq;
	struct cn_wire_layout_ring_id ring_id;
	uint32_t retrans_flg;
	int32_t memb_index;
	int32_t addr_entries;
} CN_WIRE_PACKED;

struct cn_wire_layout_commit_memb {
	struct cn_wire_layout_ring_id ring_id;
	uint32_t aru;
	uint32_t high_delivered;
	uint32_t received_flg;
} CN_WIRE_PACKED;

struct cn_wire_layout_hold_cancel {
	struct cn_wire_layout_header header;
	struct cn_wire_layout_ring_id ring_id;
} CN_WIRE_PACKED;

_Static_assert(sizeof(struct cn_wire_layout_header) == CN_WIRE_HEADER_LEN, "header");
_Static_assert(offsetof(struct cn_wire_layout_header, type) == 3, "header.type");
_Static_assert(offsetof(struct cn_wire_layout_header, nodeid) == 5, "header.nodeid");
_Static_assert(offsetof(struct cn_wire_layout_header, target_nodeid) == 9, "header.target_nodeid");
_Static_assert(sizeof(struct cn_wire_layout_ring_id) == 12, "ring id");
_Static_assert(sizeof(struct cn_wire_layout_rtr) == CN_WIRE_RTR_LEN, "request");
_Static_assert(sizeof(struct cn_wire_layout_token) == CN_WIRE_TOKEN_LEN, "token");
_Static_assert(offsetof(struct cn_wire_layout_token, ring_id) == 29, "token.ring_id");
_Static_assert(offsetof(struct cn_wire_layout_token, rtr_list_entries) == 53, "token.entries");
_Static_assert(sizeof(struct cn_wire_layout_mcast) == CN_WIRE_MCAST_LEN, "mcast");
_Static_assert(offsetof(struct cn_wire_layout_mcast, ring_id) == 25, "mcast.ring_id");
_Static_assert(offsetof(struct cn_wire_layout_mcast, guarantee) == 41, "mcast.guarantee");
_Static_assert(sizeof(struct cn_wire_layout_merge) == CN_WIRE_MERGE_LEN, "merge");
_Static_assert(sizeof(struct cn_wire_layout_join) == CN_WIRE_JOIN_LEN, "join");
_Static_assert(offsetof(struct cn_wire_layout_join, ring_seq) == 25, "join.ring_seq");
_Static_assert(sizeof(struct cn_wire_layout_commit) == CN_WIRE_COMMIT_LEN, "commit");
_Static_assert(offsetof(struct cn_wire_layout_commit, addr_entries) == 37, "commit.entries");
_Static_assert(sizeof(struct cn_wire_layout_commit_memb) + 4 == CN_WIRE_COMMIT_MEMB_LEN, "member");
_Static_assert(sizeof(struct cn_wire_layout_hold_cancel) == CN_WIRE_HOLD_CANCEL_LEN, "hold cancel");
_Static_assert(CN_WIRE_COMMIT_MAX == 10793 && CN_WIRE_JOIN_MAX == 3105, "longest lists");

#endif
