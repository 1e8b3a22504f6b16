/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The question to all members whether their configuration files can be put into effect, and the
 * answers, as messages of our own service that only Coronet nodes understand. Pure; the control
 * loop sends and reads (precheck.c).
 */
#ifndef CN_PRECHECK_PROTO_H
#define CN_PRECHECK_PROTO_H

#include "rings/base/bits.h"
#include "rings/base/limits.h"
#include "rings/base/verdict.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/** Room for a member's reason, with its NUL [bytes]. */
#define CN_AGREE_TEXT 512u
/** Longest message without the executive header [bytes]. */
#define CN_AGREE_BODY_MAX (28u + CN_AGREE_TEXT + 4u * CN_NODES_MAX)

/** What a message is. */
enum cn_agree_kind {
	CN_AGREE_ASK = 1,
	CN_AGREE_ANSWER = 2,
	CN_AGREE_TICK = 3 /**< from the asker to itself: the ring has reached all members */
};

/** A message. */
struct cn_agree_msg {
	uint32_t kind;            /**< ignore values that are not in enum cn_agree_kind */
	uint32_t node;            /**< who asks */
	uint64_t round;           /**< number of the question at that node */
	uint32_t refused;         /**< ANSWER: 0: yes; else no */
	char text[CN_AGREE_TEXT]; /**< ANSWER: why not; ends with a NUL */
	/** ANSWER: the nodes that the sender's file removes. They follow the text, if there are
	 * any. */
	uint32_t n_removed;
	uint32_t removed[CN_NODES_MAX];
};

/**
 * Decodes a message.
 *
 * @param msg     [len bytes] with its executive header, any alignment
 * @param len     its true length [bytes]
 * @param foreign its sender has the other byte order
 * @param ret     the message; unprintable characters of its text are replaced
 * @return CN_OK, CN_DROP_BODY
 * @role any
 */
CN_MUST_CHECK enum cn_verdict cn_agree_decode(
	const void *msg, size_t len, bool foreign, struct cn_agree_msg *ret);

/**
 * Writes the body of a message in host order.
 *
 * @param m   message; its text ends with a NUL
 * @param dst [CN_AGREE_BODY_MAX]
 * @return bytes written
 * @role any
 */
uint32_t cn_agree_encode(const struct cn_agree_msg *m, uint8_t *dst);

/** A question under way. Zeroed: none. */
struct cn_agree {
	bool running;
	uint64_t round;     /**< of this question; keeps counting */
	uint32_t n_members; /**< who is asked */
	uint32_t asker;
	bool has_list;     /**< some file is valid */
	bool has_own_list; /**< the asker's file is valid, and decides who is removed */
	struct cn_agree_member {
		uint32_t id;
		bool answered;
		bool refused;
		bool removed;
	} member[CN_NODES_MAX];
};

/**
 * Begins a question.
 *
 * @param members [n], at most CN_NODES_MAX (asserted)
 * @return nothing
 * @role any
 */
void cn_agree_begin(struct cn_agree *a, uint32_t asker, const uint32_t *members, uint32_t n);

/**
 * A member answers. An answer without a running question, from a stranger, or a second one has no
 * effect.
 *
 * A member that the reload removes has no veto, and is not waited for. Its file no longer lists it,
 * so it refuses, and the others would expect its vote for good. The asker's file says who is
 * removed. If the asker refuses, it may be the removed node itself, and a node is removed only if
 * every valid file says so.
 *
 * @param node the sender
 * @return true: it counts
 * @role any
 */
bool cn_agree_answer(struct cn_agree *a, uint32_t node, const struct cn_agree_msg *m);

/** @return true once the asker and all members that stay have answered. @role any */
bool cn_agree_complete(const struct cn_agree *a);

/** @return whether this member has refused, and stays. @role any */
bool cn_agree_is_veto(const struct cn_agree_member *m);

/** @return the first member that is waited for; 0: none. @role any */
uint32_t cn_agree_missing(const struct cn_agree *a);

#endif
