/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the trace keeps of tokens, PARK packets and ordered frames.
 */
#ifndef CN_TRACE_PACKETS_H
#define CN_TRACE_PACKETS_H

#include <stdbool.h>
#include <stdint.h>

/** A list of numbers in the trace's pool. */
struct cn_trace_list {
	uint32_t first;
	uint32_t n;
};

/** A token as it was sent. */
struct cn_trace_token {
	uint32_t token_seq, seq, aru, aru_addr, fcc, backlog;
	struct cn_trace_list rtr; /**< requested numbers of this ring */
};

/** A PARK packet as it was sent. Copies with the same bytes have one index. */
struct cn_trace_park {
	uint32_t from, target; /**< node ids; target 0: all */
	uint32_t flags;        /**< enum cn_park_flag */
	uint32_t token_seq, seq, aru, stable;
	struct cn_trace_list missing;
};

/** An ordered frame as it was sent for the first time. */
struct cn_trace_frame {
	uint32_t originator;
	uint32_t offered_by; /**< whose message the originator has numbered; 0: its own */
	uint32_t n_complete; /**< messages that end in it */
	bool recovery;
	bool fragment;   /**< its last message continues in the next one */
	bool begins;     /**< it continues no message of an earlier frame */
	bool cut;        /**< the one that does is `cut`; see struct cn_trace_msg */
	bool parked;     /**< a parked holder numbered it */
	bool asks;       /**< then: members are to acknowledge it */
	bool asks_all;   /**< then: to each other, and it is the holder's acknowledgement */
	bool hands_over; /**< then: its trailer carries the token */
	uint32_t stable; /**< then: what it says is stable */
};

#endif
