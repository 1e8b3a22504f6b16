/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The messages between client libraries and services: types and layouts of requests, answers and
 * events, in host byte order. Client libraries write requests and read events, engines the other
 * way round. Each layout is checked here; the two sides share nothing else.
 *
 * Three ways. A *request* is a record of the submit ring: its type and flags are those of the
 * record, its body the record's payload. An *ask* goes over the socket to the control thread
 * (struct cn_ask_hdr and a body). An *event* is a record of the deliver ring: its body, aligned to
 * 8, is the record's payload. Answers to requests and asks come through a reply slot
 * (ipc-shm/proto/reply.h): a cs_error_t and a body of at most CN_REPLY_MAX bytes.
 *
 * A client has at most one request that is answered, and at most one ask, under way.
 */
#ifndef CN_REQUEST_H
#define CN_REQUEST_H

#include "ipc-shm/proto/codes.h"

#include <stddef.h>
#include <stdint.h>

/** Body of an answer, and of an ask [bytes]. */
#define CN_REPLY_MAX 17392u
#define CN_ASK_MAX   1024u

/** Body of one event [bytes]: a message of 1 MiB and its headers. */
#define CN_EVENT_MAX ((1u << 20) + 4096u)

/** In front of each ask on the socket; len bytes of body follow. */
struct cn_ask_hdr {
	uint32_t len;  /**< [bytes] at most CN_ASK_MAX */
	uint16_t type; /**< of the service */
	uint16_t zero; /**< 0 */
};
_Static_assert(sizeof(struct cn_ask_hdr) == 8, "layout");

/* Process groups (cpg). */

/** Longest group name [bytes]. */
#define CN_REQ_CPG_NAME_MAX 128u
/** Largest payload of one MCAST or PARTIAL_MCAST [bytes]. */
#define CN_REQ_CPG_PAYLOAD_MAX 1047552u
/** Members that an answer to MEMBERSHIP holds. */
#define CN_ASK_CPG_MEMBERS_MAX 128u
/** Entries that one answer to ITERATION_NEXT holds. */
#define CN_ASK_CPG_ENTRIES_MAX 28u

/** Requests. "Answered": the library waits for reply(). */
enum cn_req_cpg {
	/** Flags: CN_REQ_CPG_COMPACT. Body struct cn_req_cpg_join. Answered when the join has been
	   accepted or refused. */
	CN_REQ_CPG_JOIN = 1,
	/** Body struct cn_ipc_cpg_name, of no effect. Answered when accepted or refused. */
	CN_REQ_CPG_LEAVE = 2,
	/** No body. Answered at once, whatever the ring's state: earlier requests are still sent,
	   and the client hangs up. */
	CN_REQ_CPG_FINALIZE = 3,
	/** Flags: CN_REQ_CPG_WILL_MARK. No body. Answered with struct cn_rep_cpg_local. */
	CN_REQ_CPG_LOCAL_GET = 4,
	/** Flags: cpg_guarantee_t. Body: the payload. Not answered. */
	CN_REQ_CPG_MCAST = 5,
	/** Flags: cpg_guarantee_t. Body: struct cn_req_cpg_partial, the part. Answered. */
	CN_REQ_CPG_PARTIAL_MCAST = 6,
	/** Flags: CN_REQ_CPG_AFTER_PROCESS. Body struct cn_req_cpg_barrier. Not answered. A marker:
	   the requests before it precede later ones of any client. Needs CN_IPC_BARRIER_MARKERS. */
	CN_REQ_CPG_BARRIER = 7
};

/** The client registers for sending markers. */
#define CN_REQ_CPG_WILL_MARK 0x1u
/** The next message follows the older markers of its process, also of unregistered clients. */
#define CN_REQ_CPG_AFTER_PROCESS 0x1u

/** Body of BARRIER. */
struct cn_req_cpg_barrier {
	uint64_t ticket;  /**< cn_ipc_page.marker_ticket */
	uint64_t time_ns; /**< CLOCK_MONOTONIC */
};
_Static_assert(sizeof(struct cn_req_cpg_barrier) == 16, "layout");

/**
 * What the library asks the control thread. Each is answered. Answers come from a copy of the
 * groups that has every change whose event the client can have seen; TRY_AGAIN while it has not.
 */
enum cn_ask_cpg {
	/** Body struct cn_ask_cpg_membership; answer struct cn_rep_cpg_membership. */
	CN_ASK_CPG_MEMBERSHIP = 1,
	/** Body struct cn_ask_cpg_iter_init; answer struct cn_rep_cpg_iter_init. */
	CN_ASK_CPG_ITER_INIT = 2,
	/** Body struct cn_ask_cpg_iter; answer struct cn_rep_cpg_iter_next, empty at the end. */
	CN_ASK_CPG_ITER_NEXT = 3,
	/** Body struct cn_ask_cpg_iter; no body in the answer. */
	CN_ASK_CPG_ITER_FINALIZE = 4,
	/**
	 * Body struct cn_ipc_cpg_name. OK: the shared keys record a durable group of that name;
	 * NOT_EXIST: they do not. Daemons up to release 0.9.0 answer INVALID_PARAM.
	 */
	CN_ASK_CPG_RECORD = 5
};

/** Events: types of records in the deliver ring. */
enum cn_event_cpg {
	/** struct cn_event_cpg_deliver, the message. */
	CN_EVENT_CPG_DELIVER = 1,
	/** struct cn_event_cpg_partial, the part. */
	CN_EVENT_CPG_PARTIAL_DELIVER = 2,
	/** struct cn_event_cpg_confchg, addresses. */
	CN_EVENT_CPG_CONFCHG = 3,
	/** struct cn_event_cpg_more, addresses that did not fit in the CONFCHG right before it. */
	CN_EVENT_CPG_CONFCHG_MORE = 4,
	/** struct cn_event_cpg_totem, node ids. */
	CN_EVENT_CPG_TOTEM_CONFCHG = 5,
	/** struct cn_event_cpg_compact (compact.h), the message. */
	CN_EVENT_CPG_COMPACT = 6
};

/** Parts of a message above CN_REQ_CPG_PAYLOAD_MAX. The same numbers travel between nodes. */
enum cn_ipc_cpg_part { CN_IPC_CPG_FIRST = 1, CN_IPC_CPG_CONTINUED = 2, CN_IPC_CPG_LAST = 3 };

/** What an iteration yields. The same numbers as cpg_iteration_type_t. */
enum cn_ipc_cpg_iter { CN_IPC_CPG_NAME_ONLY = 1, CN_IPC_CPG_ONE_GROUP = 2, CN_IPC_CPG_ALL = 3 };

/** A group's name; laid out as struct cpg_name. Bytes behind len may be anything. */
struct cn_ipc_cpg_name {
	uint32_t len;                       /**< [bytes] at most CN_REQ_CPG_NAME_MAX */
	uint8_t value[CN_REQ_CPG_NAME_MAX]; /**< [len] */
};
_Static_assert(sizeof(struct cn_ipc_cpg_name) == 132, "layout of struct cpg_name");
_Static_assert(offsetof(struct cn_ipc_cpg_name, value) == 4, "layout of struct cpg_name");

/** A process in a group; laid out as struct cpg_address. */
struct cn_ipc_cpg_address {
	uint32_t nodeid;
	uint32_t pid;
	uint32_t reason; /**< cpg_reason_t; 0 in lists of members */
};
_Static_assert(sizeof(struct cn_ipc_cpg_address) == 12, "layout of struct cpg_address");

/** Body of JOIN. */
struct cn_req_cpg_join {
	struct cn_ipc_cpg_name group;
	uint32_t flags; /**< of the model: CPG_MODEL_V1_* */
	uint32_t pid;   /**< with the node it names the member: the pid that the process sees */
};
_Static_assert(sizeof(struct cn_req_cpg_join) == 140, "layout");

/** In front of a part. A handle's parts of one message never mix with those of another. */
struct cn_req_cpg_partial {
	uint32_t part;    /**< enum cn_ipc_cpg_part */
	uint32_t msg_len; /**< whole message [bytes] */
};
_Static_assert(sizeof(struct cn_req_cpg_partial) == 8, "the part is aligned to 8");

/** Answer to LOCAL_GET. */
struct cn_rep_cpg_local {
	uint32_t nodeid;
};
_Static_assert(sizeof(struct cn_rep_cpg_local) == 4, "layout");

/** Body of MEMBERSHIP. */
struct cn_ask_cpg_membership {
	struct cn_ipc_cpg_name group;
};
_Static_assert(sizeof(struct cn_ask_cpg_membership) == 132, "layout");

/** Members, ascending by node and pid. */
struct cn_rep_cpg_membership {
	uint32_t n;     /**< entries here, the first of them; at most CN_ASK_CPG_MEMBERS_MAX */
	uint32_t total; /**< members of the group */
	struct cn_ipc_cpg_address members[CN_ASK_CPG_MEMBERS_MAX]; /**< [n] */
};
_Static_assert(sizeof(struct cn_rep_cpg_membership) == 1544, "layout");
_Static_assert(sizeof(struct cn_rep_cpg_membership) <= CN_REPLY_MAX, "fits in an answer");

/** Body of ITER_INIT: a snapshot is taken. */
struct cn_ask_cpg_iter_init {
	uint32_t kind;                /**< enum cn_ipc_cpg_iter */
	struct cn_ipc_cpg_name group; /**< ONE_GROUP; else of no meaning */
};
_Static_assert(sizeof(struct cn_ask_cpg_iter_init) == 136, "layout");

/** Answer to ITER_INIT. */
struct cn_rep_cpg_iter_init {
	uint64_t id; /**< names the snapshot until it is finalized or the client is gone */
};
_Static_assert(sizeof(struct cn_rep_cpg_iter_init) == 8, "layout");

/** Body of ITER_NEXT and ITER_FINALIZE. */
struct cn_ask_cpg_iter {
	uint64_t id;
};
_Static_assert(sizeof(struct cn_ask_cpg_iter) == 8, "layout");

/** One entry; laid out as struct cpg_iteration_description_t. NAME_ONLY: nodeid and pid are 0. */
struct cn_ipc_cpg_entry {
	struct cn_ipc_cpg_name group;
	uint32_t nodeid;
	uint32_t pid;
};
_Static_assert(sizeof(struct cn_ipc_cpg_entry) == 140, "layout of an iteration description");

/** Next entries, grouped by name. Only n of them are sent. */
struct cn_rep_cpg_iter_next {
	uint32_t n;                                              /**< 0: the end is reached */
	uint32_t zero;                                           /**< 0 */
	struct cn_ipc_cpg_entry entries[CN_ASK_CPG_ENTRIES_MAX]; /**< [n] */
};
_Static_assert(sizeof(struct cn_rep_cpg_iter_next) == 3928, "layout");
_Static_assert(sizeof(struct cn_rep_cpg_iter_next) <= CN_REPLY_MAX, "fits in an answer");

/** In front of a delivered message, which takes the rest of the body. */
struct cn_event_cpg_deliver {
	uint32_t nodeid; /**< sender */
	uint32_t pid;
	struct cn_ipc_cpg_name group;
	uint32_t zero; /**< 0 */
};
_Static_assert(sizeof(struct cn_event_cpg_deliver) == 144, "the message is aligned to 8");

/** In front of a delivered part, which takes the rest of the body. */
struct cn_event_cpg_partial {
	uint32_t nodeid; /**< sender */
	uint32_t pid;
	uint32_t part;    /**< enum cn_ipc_cpg_part */
	uint32_t msg_len; /**< whole message, as the sender says [bytes] */
	struct cn_ipc_cpg_name group;
	uint32_t zero; /**< 0 */
};
_Static_assert(sizeof(struct cn_event_cpg_partial) == 152, "the part is aligned to 8");

/**
 * In front of the addresses of a configuration change: all members, then those who left, then those
 * who joined. What exceeds CN_EVENT_MAX continues in CONFCHG_MORE, with no other event in between.
 */
struct cn_event_cpg_confchg {
	uint32_t n_members;
	uint32_t n_left;
	uint32_t n_joined;
	struct cn_ipc_cpg_name group;
};
_Static_assert(sizeof(struct cn_event_cpg_confchg) == 144, "layout");

/** In front of further addresses. */
struct cn_event_cpg_more {
	uint32_t n;    /**< addresses here */
	uint32_t left; /**< addresses that still follow in further CONFCHG_MORE */
};
_Static_assert(sizeof(struct cn_event_cpg_more) == 8, "layout");

/** Addresses that one CONFCHG, or one CONFCHG_MORE, may hold. */
#define CN_EVENT_CPG_ADDRESSES_MAX 87000u
_Static_assert(sizeof(struct cn_event_cpg_confchg) +
			       CN_EVENT_CPG_ADDRESSES_MAX * sizeof(struct cn_ipc_cpg_address) <=
		       CN_EVENT_MAX,
	"fits in an event");

/** In front of the node ids [n_members] of a ring, ascending. */
struct cn_event_cpg_totem {
	uint32_t nodeid; /**< ring id: representative */
	uint32_t n_members;
	uint64_t seq; /**< ring id: sequence number */
};
_Static_assert(sizeof(struct cn_event_cpg_totem) == 16, "layout");

#endif
