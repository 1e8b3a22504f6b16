/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A trace cut into spans: what one process did in one configuration. The checkers of extended
 * virtual synchrony work on spans; building them finds traces that are not even well-formed.
 */
#ifndef CN_SPANS_H
#define CN_SPANS_H

#include "tests/sim/check/check.h"
#include "tests/sim/check/trace.h"

#include <stdbool.h>
#include <stdint.h>

/** A process in a configuration; or, with conf NONE, between its start and its first one. */
struct cn_span {
	uint32_t proc;
	uint32_t conf;  /**< or NONE */
	uint32_t rec;   /**< record it begins with */
	uint32_t first; /**< its deliveries: first..first+n-1 of the process's */
	uint32_t n;
	uint32_t prev; /**< span before, in the same life of the process; or NONE */
	uint32_t next; /**< span after, likewise */
	bool failed;   /**< the process failed in it */
};

/** A delivery. */
struct cn_span_dlv {
	uint32_t msg;
	uint32_t span;
	uint32_t rec;
	uint32_t seq; /**< of the frame in which it ended */
	uint32_t idx; /**< which message of that frame, counted at this process */
	uint64_t sum; /**< of all messages of this regular span and its transitional one so far */
};

/** The sending of a message. */
struct cn_span_send {
	uint32_t span; /**< NONE: never sent */
	uint32_t rec;
	uint32_t before; /**< deliveries of the sender, in that span, before it */
	uint32_t last;   /**< message that it sent before in the same span, or NONE */
};

struct cn_spans {
	const struct cn_trace *t;
	CN_TRACE_VEC(struct cn_span) span;
	struct cn_span_procs {
		CN_TRACE_VEC(struct cn_span_dlv) dlv;
		uint32_t cur;          /**< span that is open, or NONE */
		uint32_t last_sent;    /**< message, or NONE */
	} * proc;                      /**< [t->proc.n] */
	struct cn_span_send *send;     /**< [t->msg.n] */
	struct cn_trace_map delivered; /**< (proc, msg) -> index of the delivery */
	struct cn_trace_map of_conf;   /**< (conf, node) -> span */
};

/** Cuts a trace; reports 1.2, 1.3, 1.4a, 1.4b, 2.2. */
void cn_spans_init(struct cn_spans *s, const struct cn_trace *t, struct cn_check *ret);
void cn_spans_fini(struct cn_spans *s);

/** The span of a conf at a node, or NULL. */
const struct cn_span *cn_spans_of(const struct cn_spans *s, uint32_t conf, uint32_t node);
/** The delivery of msg at proc, or NULL. */
const struct cn_span_dlv *cn_spans_dlv(const struct cn_spans *s, uint32_t proc, uint32_t msg);
/** Index of the regular span that a span belongs to: itself, or the one before, if transitional. */
uint32_t cn_spans_regular(const struct cn_spans *s, uint32_t span);
/** True for a span of a transitional configuration. */
bool cn_spans_is_trans(const struct cn_spans *s, const struct cn_span *sp);

#endif
