/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Two sections of a service's report (report_sections.h): the version of its logic, for the
 * administrator, and the hashes of its replies and timers, for its peers. Pure.
 */
#ifndef CN_REPORT_LOGIC_H
#define CN_REPORT_LOGIC_H

#include <stdint.h>

#define CN_SPANS_PEERS_MAX 32u
#define CN_SPANS_SUMS_MAX  16u

/** How a replica's replies and timers compare with its peers'. The numbers travel. */
enum cn_replies_verdict {
	CN_REPLIES_UNKNOWN = 0,    /**< it is no service */
	CN_REPLIES_UNCOMPARED = 1, /**< no peer has applied a span with any of them too */
	CN_REPLIES_PENDING = 2,    /**< it is loading, or then waits for its peers' hashes */
	CN_REPLIES_AGREE = 3,
	CN_REPLIES_UNDECIDED = 4, /**< they differ from a peer's, and no majority decides */
	CN_REPLIES_DIFFER = 5,    /**< from those of an agreeing majority */
	CN_REPLIES_OFF = 6,       /**< its program has set `no_reply_comparison` */
	CN_REPLIES_N
};

struct cn_logic_report {
	uint32_t verdict;                  /**< enum cn_replies_verdict */
	uint32_t version;                  /**< of its state */
	uint32_t min_version, max_version; /**< of its program */
	uint64_t first, last;              /**< indexes between which a difference lies, or 0 */
};

/** What one replica has found out about another's hashes. Ascending; the numbers travel. */
enum cn_spans_match { CN_SPANS_UNMATCHED, CN_SPANS_SILENT, CN_SPANS_EQUAL, CN_SPANS_DIFFERENT };

/** A *run* is a replica's unbroken series of applied entries. A start or a restore begins one. */
struct cn_spans_report {
	uint32_t run;   /**< names the present run; 0: there is none */
	uint64_t from;  /**< the index behind which it has sums */
	uint64_t epoch; /**< in whose history the sums lie; 0: it has none to offer yet */
	uint64_t asks;  /**< an index at which it wants its peers' sums; or 0 */
	uint32_t n_peers, n_sums;
	struct cn_spans_finding {
		uint32_t id, run;
		uint32_t match; /**< enum cn_spans_match */
	} peers[CN_SPANS_PEERS_MAX];
	struct cn_spans_sum {
		uint64_t index;
		uint64_t sum; /**< of the hashes of the run's entries up to that index; wraps */
	} sums[CN_SPANS_SUMS_MAX];
};

#endif
