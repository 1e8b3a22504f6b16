/* SPDX-License-Identifier: BSD-3-Clause */
/* A whole durable replica, and the questions about it that all files of this folder ask. */
#ifndef CN_DURABLE_CORE_H
#define CN_DURABLE_CORE_H

#include "ipc-shm/replication/consensus/calls.h"
#include "ipc-shm/replication/consensus/digest.h"
#include "ipc-shm/replication/consensus/fitness.h"
#include "ipc-shm/replication/consensus/meter.h"
#include "ipc-shm/replication/consensus/pace.h"
#include "ipc-shm/replication/consensus/past.h"
#include "ipc-shm/replication/consensus/reports.h"
#include "ipc-shm/replication/consensus/retention.h"
#include "ipc-shm/replication/consensus/room.h"
#include "ipc-shm/replication/consensus/spans.h"
#include "ipc-shm/replication/consensus/versions.h"
#include "rings/base/assert.h"

#include <string.h>

/** The field of cn_snapshot_info.protocol with the index of the snapshot's last write. */
#define CN_SNAPSHOT_LAST_WRITE 0

struct cn_durable {
	struct coronet_replica_config config;
	struct cn_durable_host host;
	cn_ns now, wake_at;
	bool ticking;
	uint32_t n_open; /**< requests to the store */

	cs_error_t error; /**< once it is not CS_OK, nothing happens any more */
	enum coronet_replica_reason final_reason;
	char text[CN_STORE_TEXT_MAX];
	uint64_t n_refused, n_restarts, n_rollbacks;
	struct cn_durable_counters counters;

	struct cn_durable_history history;
	struct cn_durable_window window;
	struct cn_durable_reads reads;
	struct cn_durable_apply apply;
	struct cn_durable_pace pace;
	struct cn_durable_log log;
	struct cn_durable_catch_up catch_up;
	struct cn_durable_receiver receiver;
	struct cn_durable_donor donor;
	struct cn_durable_snapshot snapshot;
	struct cn_durable_config_request config_request;
	struct cn_durable_health health;
	struct cn_durable_reports reports;
	struct cn_durable_group group;
	struct cn_durable_election election;
	struct cn_durable_digests digests;
	struct cn_durable_direct direct;
	struct cn_durable_service service;
	struct cn_durable_retention retention;
	struct cn_durable_room room;
	struct cn_durable_past past;
	struct cn_durable_meter meter;
	struct cn_durable_versions versions;
	struct cn_durable_spans spans;
	struct cn_durable_fitness fitness;
};

static inline bool cn_durable_alive(const struct cn_durable *d)
{
	return d->error == CS_OK;
}

static inline bool cn_durable_is_fit(const struct cn_durable *d, enum cn_replica_duty duty)
{
	return cn_is_fit(d->fitness.own.doubts, duty);
}

/** An election is decided, and its epoch has not ended. */
static inline bool cn_durable_in_epoch(const struct cn_durable *d)
{
	return d->election.phase == CN_ELECTION_DECIDED;
}

static inline bool cn_durable_epoch_is(const struct cn_durable *d, uint64_t epoch)
{
	return cn_durable_in_epoch(d) && d->election.epoch == epoch;
}

static inline bool cn_durable_has_datagrams(const struct cn_durable *d)
{
	return d->direct.limits.segment != 0;
}

/** This replica has datagrams, and has not fallen back to ordered epochs. */
static inline bool cn_durable_offers_datagrams(const struct cn_durable *d)
{
	return cn_durable_has_datagrams(d) && d->direct.fallback.node == 0;
}

static inline bool cn_durable_in_direct_epoch(const struct cn_durable *d)
{
	return cn_durable_in_epoch(d) && d->election.mode == CN_MODE_DIRECT;
}

/** This replica is the epoch's sequencer, and has stored its promise. */
static inline bool cn_durable_sequences(const struct cn_durable *d)
{
	return cn_durable_in_epoch(d) && d->election.sequencer == d->host.incarnation &&
	       d->election.vote >= CN_VOTE_STORED;
}

/** The epoch's first entry is committed. */
static inline bool cn_durable_serving(const struct cn_durable *d)
{
	return cn_durable_in_epoch(d) && d->history.commit > d->history.base.index;
}

/** This replica has promised the epoch, and its log is a prefix of the history. */
static inline bool cn_durable_follows(const struct cn_durable *d)
{
	return cn_durable_in_epoch(d) && d->election.vote >= CN_VOTE_STORED &&
	       d->catch_up.match == CN_MATCH_EQUAL;
}

/** The state has the epoch's first entry, and so all that earlier epochs have left. */
static inline bool cn_durable_current(const struct cn_durable *d)
{
	return cn_durable_in_epoch(d) && d->apply.phase == CN_STATE_WHOLE &&
	       d->apply.point.index > d->history.base.index;
}

/** The state also has the upgrade or the beginning of sessions that this epoch may have. */
static inline bool cn_durable_has_opening(const struct cn_durable *d)
{
	return cn_durable_current(d) && d->apply.point.index >= d->history.opened;
}

static inline bool cn_durable_has_open_read(const struct cn_durable *d)
{
	return d->reads.program.n_done != d->reads.program.n_asked ||
	       d->reads.service.n_done != d->reads.service.n_asked;
}

/** Of the applied entries behind the last snapshot [bytes]. */
static inline uint64_t cn_durable_applied_log_len(const struct cn_durable *d)
{
	return d->apply.applied_len - d->snapshot.base_len +
	       (d->host.limits.counts_padding ? d->log.padding : 0);
}

static inline bool cn_durable_is_group(const uint64_t group[2])
{
	return (group[0] | group[1]) != 0;
}

static inline bool cn_durable_same_group(const uint64_t a[2], const uint64_t b[2])
{
	return a[0] == b[0] && a[1] == b[1];
}

static inline bool cn_durable_same_point(const struct cn_log_point *a, const struct cn_log_point *b)
{
	return a->epoch == b->epoch && a->index == b->index && a->chain == b->chain;
}

/** Of two logs, the one whose last entry has the higher epoch is later, and then the longer. */
static inline bool cn_durable_is_later(const struct cn_log_point *a, const struct cn_log_point *b)
{
	if (a->epoch != b->epoch) {
		return a->epoch > b->epoch;
	}
	return a->index > b->index;
}

/** A log with this mark can become the history. */
static inline bool cn_durable_may_compete(uint32_t mark)
{
	return mark == CN_MARK_NONE || mark == CN_MARK_REBOOT;
}

static inline bool cn_durable_same_member(struct coronet_member a, struct coronet_member b)
{
	return a.node == b.node && a.pid == b.pid;
}

/** If the group has moved on, the election's timeout starts again. */
static inline void cn_durable_note_progress(struct cn_durable *d, bool has_moved)
{
	d->election.moved |= has_moved;
}

#endif
