/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What crosses between the two halves of the server: the desk (desk.h, role data) and the control
 * half (server.h, role control). The daemon carries the items over its channel of commands and
 * events; neither half knows that channel.
 *
 * A client belongs to the desk from CN_DESK_CMD_OPEN to CN_DESK_EVT_RELEASED. Every client that was
 * opened gets exactly one CN_DESK_CMD_GONE, and RELEASED comes only after it.
 */
#ifndef CN_DESK_ITEM_H
#define CN_DESK_ITEM_H

#include <stdint.h>

struct cn_client;
struct cn_flow_chunk;

/** Control half to desk; each names the members of struct cn_desk_item that it carries. */
enum cn_desk_cmd {
	CN_DESK_CMD_OPEN,    /**< `client` is ready: the desk's now */
	CN_DESK_CMD_GONE,    /**< `client` has hung up or is cut off: send what it committed */
	CN_DESK_CMD_CHUNK,   /**< `chunk`: the desk's now */
	CN_DESK_CMD_STARVED, /**< `n_chunks` of those requested are not available */
	CN_DESK_CMD_LIMITS   /**< `backlog` and `patience_ms` from now on */
};

/** Desk to control half. */
enum cn_desk_evt {
	CN_DESK_EVT_OPENED,   /**< `client`, and `refusal` */
	CN_DESK_EVT_CUT,      /**< `client` is to be cut off: `why`, and its `backlog` */
	CN_DESK_EVT_RELEASED, /**< `client` is the control half's again */
	CN_DESK_EVT_WANT,     /**< `n_chunks` are wanted */
	CN_DESK_EVT_CHUNK     /**< `chunk` is the control half's again */
};

/** Why a client is cut off. */
enum cn_desk_cut {
	CN_DESK_CUT_NONE,
	CN_DESK_CUT_SLOW,     /**< took too little for the patience */
	CN_DESK_CUT_BACKLOG,  /**< took too little, the bound of its backlog is reached */
	CN_DESK_CUT_MEMORY,   /**< no memory to buffer its events */
	CN_DESK_CUT_PROTOCOL, /**< broke the rules of its rings, or sent a malformed request */
	CN_DESK_CUT_N
};

/** One command or event, by value. */
struct cn_desk_item {
	uint16_t kind; /**< enum cn_desk_cmd or enum cn_desk_evt */
	union {
		int refusal; /**< errno; 0: the client is admitted */
		enum cn_desk_cut why;
		uint32_t n_chunks;
		uint32_t patience_ms;
	};
	union {
		struct cn_client *client;
		struct cn_flow_chunk *chunk;
	};
	uint64_t backlog; /**< [bytes] */
};

#endif
