/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Notices new rules that were given no new version. Each replica of a service adds up, entry by
 * entry, a hash of the replies and timers that apply() has made. The hash of a span of the log is
 * the difference of two sums. Reports carry some sums, and each replica compares them with its own.
 * The sums are in memory only. The verdict goes into the replica's fitness.
 */
#ifndef CN_DURABLE_SPANS_H
#define CN_DURABLE_SPANS_H

#include "ipc-shm/proto/replica_report.h"
#include "ipc-shm/replication/consensus/barring.h"

struct cn_durable;

/* Powers of 2. Each span's sum is kept, and each recent entry's: a short log fills no span. */
#define CN_SPAN_LEN     1024u /**< [entries] */
#define CN_SPANS_KEPT   16384u
#define CN_SPANS_RECENT 4096u /**< [entries] */

/** The entries behind index `lo`, up to `hi`. */
struct cn_span {
	uint64_t lo, hi;
};

/** The comparison with one run of another replica. It outlives that replica's process. */
struct cn_spans_peer {
	uint32_t id;
	/** Its last report, but the sums wait until they are reached. */
	struct cn_spans_report heard;
	uint32_t verdict;   /**< its own enum cn_replies_verdict */
	bool is_outvoted;   /**< by its doubts */
	bool sums_are_ours; /**< the sums in `heard` were chosen for this replica's run */
	bool is_settled;    /**< such sums have been compared */
	bool has_offset;
	enum cn_spans_match match;
	uint64_t offset;  /**< its sum less the own one, throughout `equal` */
	uint64_t own_sum; /**< at the first index that was compared */
	struct cn_span equal;
	struct cn_span difference; /**< with CN_SPANS_DIFFERENT: around the first that was found */
	/** Its sum less the own one, at each index of the last report that was compared. */
	uint32_t n_samples;
	struct cn_spans_sample {
		uint64_t index, offset;
	} samples[CN_SPANS_SUMS_MAX];
};

struct cn_durable_spans {
	uint32_t run;         /**< 0: there is none */
	uint64_t from, last;  /**< the run has the entries behind `from`, up to `last` */
	uint64_t sum;         /**< at `last`; at `from` it is 0 */
	uint64_t last_output; /**< the run's last index with a reply or a timer, or 0 */
	cn_ns pending_until;  /**< 0 until the run is first current */
	uint64_t n_changes;   /**< that the peers or the administrator are to learn at once */
	bool is_due;          /**< sums wait for the comparison, or the verdict may have changed */
	struct cn_logic_report verdict; /**< without the versions */
	enum cn_outvoted outvoted;
	struct cn_span outvoted_in; /**< with CN_OUTVOTED_NOW */
	uint64_t asks;              /**< the index at which it wants its peers' sums, or 0 */
	uint32_t n_peers;
	struct cn_spans_peer peers[CN_SPANS_PEERS_MAX];
	uint64_t recent[CN_SPANS_RECENT], spans[CN_SPANS_KEPT]; /**< sums, by index and by span */
};

/* spans.c */

/** @return whether this replica compares its replies. @role any */
bool cn_spans_are_compared(const struct cn_durable *d);

/** Adds the hash of an entry that has just been applied, or 0. @role owner */
void cn_spans_add(struct cn_durable *d, uint64_t index, uint64_t hash);
/** Ends the run, as the state is discarded. @role owner */
void cn_spans_end_run(struct cn_durable *d);
/** Takes a peer's report. @role owner */
void cn_spans_hear(struct cn_durable *d, const struct cn_replica_report *r);
/** Compares the sums that this replica has reached. @role owner */
void cn_spans_tick(struct cn_durable *d);

/* spans_verdict.c */

/** Sets `verdict`, `outvoted` and `asks` by the comparisons so far. @role owner */
void cn_spans_judge(struct cn_durable *d);
/** @return what a peer has reported about this run of a replica; or NULL. @role any */
const struct cn_spans_finding *cn_spans_finding_of(
	const struct cn_spans_report *report, uint32_t id, uint32_t run);

#endif
