/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The messages between libvotequorum and the votequorum engine, in host byte order; see request.h
 * for how they travel. Every request is answered. Names of devices end with a NUL.
 */
#ifndef CN_PROTO_VOTEQUORUM_H
#define CN_PROTO_VOTEQUORUM_H

#include "ipc-shm/proto/quorum.h"

/** Room for a device's name, its NUL included [bytes]. */
#define CN_IPC_VOTEQUORUM_NAME 255u
/** Longest extra information of a node [bytes]. */
#define CN_IPC_VOTEQUORUM_EXTRA_MAX 4096u

/** Requests: types of records in the submit ring. */
enum cn_req_votequorum {
	CN_REQ_VOTEQUORUM_GETINFO = 1,     /**< set: node; answer: struct cn_rep_votequorum_info */
	CN_REQ_VOTEQUORUM_SETEXPECTED = 2, /**< set: value */
	CN_REQ_VOTEQUORUM_SETVOTES = 3,    /**< set */
	CN_REQ_VOTEQUORUM_TRACK = 4,       /**< struct cn_req_votequorum_track */
	CN_REQ_VOTEQUORUM_UNTRACK = 5,     /**< no body */
	/* All of these: struct cn_req_votequorum_device. */
	CN_REQ_VOTEQUORUM_REGISTER = 6, /**< answered when it has been delivered */
	CN_REQ_VOTEQUORUM_UNREGISTER = 7,
	CN_REQ_VOTEQUORUM_UPDATE = 8,       /**< name, other: the new one */
	CN_REQ_VOTEQUORUM_POLL = 9,         /**< name, value: it votes; ring id */
	CN_REQ_VOTEQUORUM_MASTER_WINS = 10, /**< name, value: allow */
	/* A node's extra information. */
	CN_REQ_VOTEQUORUM_GET_EXTRA = 11, /**< set: node; answer: the bytes */
	CN_REQ_VOTEQUORUM_SET_EXTRA = 12  /**< struct cn_req_votequorum_extra */
};

/** Body of GETINFO, SETEXPECTED, SETVOTES and GET_EXTRA. */
struct cn_req_votequorum_set {
	uint32_t node;
	uint32_t value;
};
_Static_assert(sizeof(struct cn_req_votequorum_set) == 8, "layout");

/** Body of TRACK. */
struct cn_req_votequorum_track {
	uint64_t context; /**< comes back in every event */
	uint32_t flags;   /**< enum cn_ipc_track */
	uint32_t extra;   /**< 1: EXTRA events are wanted too; 0 */
};
_Static_assert(sizeof(struct cn_req_votequorum_track) == 16, "layout");

/** Body of a device's requests. */
struct cn_req_votequorum_device {
	uint64_t seq;    /**< ring id: sequence number */
	uint32_t nodeid; /**< ring id: representative */
	uint32_t value;
	char name[256];
	char other[256];
};
_Static_assert(sizeof(struct cn_req_votequorum_device) == 528, "layout");

/** Body of SET_EXTRA. */
struct cn_req_votequorum_extra {
	uint32_t len; /**< [bytes]; 0 removes it */
	uint8_t data[CN_IPC_VOTEQUORUM_EXTRA_MAX];
};
_Static_assert(sizeof(struct cn_req_votequorum_extra) == 4100, "layout");

/** Answer to GETINFO; laid out as struct votequorum_info. */
struct cn_rep_votequorum_info {
	uint32_t node_id;
	uint32_t node_state;
	uint32_t node_votes;
	uint32_t node_expected_votes;
	uint32_t highest_expected;
	uint32_t total_votes;
	uint32_t quorum;
	uint32_t flags;
	uint32_t qdevice_votes;
	char qdevice_name[CN_IPC_VOTEQUORUM_NAME];
};
_Static_assert(sizeof(struct cn_rep_votequorum_info) == 292, "layout of struct votequorum_info");

/** Events: types of records in the deliver ring. */
enum cn_event_votequorum_type {
	CN_EVENT_VOTEQUORUM_QUORUM = 1,   /**< value: quorate; n entries of node id and state */
	CN_EVENT_VOTEQUORUM_NODELIST = 2, /**< ring id; n node ids */
	CN_EVENT_VOTEQUORUM_EXPECTED = 3, /**< value */
	CN_EVENT_VOTEQUORUM_EXTRA = 4     /**< value: node id; n bytes */
};

/** Head of every event. */
struct cn_event_votequorum {
	uint64_t context;
	uint64_t seq;    /**< ring id: sequence number */
	uint32_t nodeid; /**< ring id: representative */
	uint32_t value;
	uint32_t n;    /**< entries that follow */
	uint32_t zero; /**< 0 */
};
_Static_assert(sizeof(struct cn_event_votequorum) == 32, "layout");

/** An entry of QUORUM; laid out as votequorum_node_t. */
struct cn_ipc_votequorum_node {
	uint32_t nodeid;
	uint32_t state;
};
_Static_assert(sizeof(struct cn_ipc_votequorum_node) == 8, "layout of votequorum_node_t");

#endif
