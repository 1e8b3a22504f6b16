/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * `coronet replica mirror`: copies a running group to a directory. One client follows the log into
 * the current copy. When a snapshot is needed, a second one builds the next copy meanwhile. That
 * takes over once it is whole, and is known to have all that the current one has.
 */
#include "apps/coronet/cmd.h"
#include "apps/coronet/replica/mirror_store.h"
#include "apps/coronet/replica/replica.h"
#include "rings/base/clock.h"

#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/** A log of this length, and of the snapshot's, is replaced by a new snapshot [bytes]. */
#define LOG_LEN ((uint64_t)64 << 20)
/** Snapshots that a backup begins before it gives up. */
#define SNAPSHOTS_MAX 3u

struct source {
	struct cn_replica_remote remote; /**< all zero while there is none */
	int fd;
	struct cn_buffer entries; /**< that are not stored yet */
};

struct mirror {
	const struct cn_replica_args *args;
	char group_name[CORONET_NAME_MAX + 1]; /**< that the first client has reached */
	uint64_t log_len;                      /**< LOG_LEN */
	struct cn_mirror_dir dir;
	struct source log, fresh; /**< of the current copy, and of the next */
	uint64_t fetched;         /**< of the next copy's snapshot [bytes] */
	uint64_t fresh_epoch;     /**< the current copy's, when the next copy's client began */
	cn_ns progress_at, check_at;
	cn_ns refresh_at; /**< a failed connect holds the log up, so the next one waits */
	uint64_t version; /**< the highest of the service's logic that the group has shown */
	unsigned n_snapshots;
	bool is_confirmed; /**< the group has shown in this run that it has the copy's last entry */
	bool has_replaced;
	bool has_caught_up;
};

/** What the next copy has of the current one. */
enum continuity {
	CONTINUITY_PENDING, /**< further entries will tell */
	CONTINUITY_SAME,
	CONTINUITY_OTHER,
	CONTINUITY_UNKNOWN, /**< the entries between the two are trimmed */
	CONTINUITY_UNREADABLE
};

static const struct cn_store_found *current_of(const struct mirror *m)
{
	return &m->dir.current->files.found;
}

/** @return NULL unless there is a next copy that can be restored */
static const struct cn_store_found *whole_next_of(const struct mirror *m)
{
	const struct cn_offline *next = &m->dir.next->files;

	return next->store != NULL && next->found.has_snapshot && cn_mirror_is_whole(&next->found)
		       ? &next->found
		       : NULL;
}

static void close_source(struct source *s)
{
	cn_replica_cmd_disconnect(&s->remote);
	cn_buffer_free(&s->entries);
}

/** Adds a client. The first one opens the directory, and continues its log if it can. */
static bool open_source(struct mirror *m)
{
	const bool is_first = !m->dir.is_locked;
	const struct cn_service_welcome *group;
	struct source *s = &m->fresh;
	struct cn_replica_args args = *m->args;
	cs_error_t err;

	args.group = is_first ? args.group : m->group_name;
	err = cn_replica_cmd_connect(&args, &s->remote);
	if (err != CS_OK) {
		m->refresh_at = cn_clock_now() + CN_SEC(60);
		/* A name or a key file that fails now must not end the log's client. */
		return (err == CS_ERR_TIMEOUT || m->log.remote.client != NULL) && !m->args->once;
	}
	if (coronet_client_fd(s->remote.client, &s->fd) != CS_OK) {
		(void)cn_replica_cmd_fail("no file descriptor is free");
		return false;
	}
	group = &s->remote.protocol->welcome;
	memcpy(m->group_name, group->name, sizeof group->name);
	if (is_first ? !cn_mirror_open(m->args->directory, group, &m->dir)
		     : !cn_mirror_check_group(&m->dir, group)) {
		return false;
	}
	if (is_first && current_of(m)->has_snapshot) {
		cn_service_client_mirror(s->remote.protocol, &current_of(m)->last);
		m->log = *s;
		*s = (struct source){0};
	} else {
		cn_service_client_mirror(s->remote.protocol, NULL);
		m->fresh_epoch = current_of(m)->last.epoch;
	}
	m->progress_at = cn_clock_now();
	return true;
}

static void confirm(struct mirror *m)
{
	m->is_confirmed = true;
	cn_mirror_set_diverged(&m->dir, false);
}

/**
 * The copy does not note which replica has given its snapshot. So any snapshot from before the
 * finding that a replica differs is replaced, or the copy might keep that replica's state.
 */
static bool may_have_wrong_state(const struct mirror *m)
{
	const struct cn_service_client *c = m->log.remote.protocol;

	return c != NULL && c->follower.differed_at > c->follower.differed_before_snapshot &&
	       c->follower.differed_at >= current_of(m)->snapshot.point.index;
}

static bool begin_snapshot(struct mirror *m, const struct cn_snapshot_info *snapshot)
{
	const struct cn_log_point *last = &current_of(m)->last;

	if (m->args->once && ++m->n_snapshots > SNAPSHOTS_MAX) {
		(void)cn_replica_cmd_fail(
			"%s: the snapshot has broken off %u times, so the backup is unfinished; "
			"use a faster link, or give the replicas more `retention` and disk space",
			m->args->directory, SNAPSHOTS_MAX);
		return false;
	}
	if (snapshot->point.index == last->index && snapshot->point.chain == last->chain) {
		confirm(m);
	}
	if (may_have_wrong_state(m)) {
		(void)cn_replica_cmd_fail(
			"%s: a replica has differed from the others, and may have given this copy "
			"its state. Fetching a new snapshot.",
			m->args->directory);
	}
	m->fetched = 0;
	return cn_mirror_begin_next(&m->dir, snapshot);
}

static bool take_event(struct mirror *m, struct source *s, const struct coronet_client_event *e)
{
	m->version = CN_MAX(m->version, s->remote.protocol->follower.version);
	if (e->type == CN_CLIENT_ENTRY) {
		if (s == &m->log) {
			confirm(m); /* the client has checked the chain */
		}
		cn_buffer_add(&s->entries, e->data,
			cn_entry_size(((const struct cn_entry *)e->data)->len));
		if (s->entries.failed) {
			(void)cn_replica_cmd_fail("out of memory");
		}
		return !s->entries.failed;
	}
	if (e->type == CN_CLIENT_SNAPSHOT) {
		return begin_snapshot(m, e->data);
	}
	if (e->len == 0) {
		return cn_mirror_end_snapshot(&m->dir, s->remote.protocol->follower.target);
	}
	m->fetched += e->len;
	return cn_mirror_execute(m->dir.next,
		&(struct cn_store_request){
			.op = CN_STORE_SNAPSHOT_WRITE, .data = e->data, .len = e->len});
}

/** Remembers the verdict, since the group will trim the entries that show it. @return false */
static bool refuse_other_history(struct mirror *m)
{
	cn_mirror_set_diverged(&m->dir, true);
	(void)cn_replica_cmd_fail("%s: the group has another history, and lacks writes of this "
				  "copy; keep the copy, and name another directory",
		m->args->directory);
	return false;
}

/** @return false if the mirror cannot go on after this error of a client */
static bool lose_source(struct mirror *m, struct source *s, cs_error_t err)
{
	/* An unrelated group gives the same error, but says nothing about the own one's history. */
	const bool is_other_history = err == CS_ERR_FAILED_OPERATION &&
				      s->remote.protocol->refusal != CS_ERR_FAILED_OPERATION;
	/* If the group has lost entries of the next copy, the current one may still be sound. */
	const bool fetches_again =
		err == CS_ERR_NO_SECTIONS || (is_other_history && s == &m->fresh);

	(void)cn_replica_cmd_fail("%s%s", coronet_client_explain(s->remote.client),
		fetches_again ? " Fetching a new snapshot." : "");
	close_source(s);
	if (s == &m->fresh) {
		cn_mirror_drop_next(&m->dir);
	} else if (is_other_history) {
		return refuse_other_history(m);
	}
	return fetches_again;
}

/** Takes what has arrived, up to about one batch, and syncs it. */
static bool receive(struct mirror *m, struct source *s, struct cn_mirror_copy *copy)
{
	struct coronet_client_event events[CN_REPLICA_CMD_EVENTS];
	cs_error_t err = CS_OK;
	size_t len = 0;

	if (s->remote.client == NULL) {
		return true;
	}
	for (size_t n = 1; err == CS_OK && n != 0 && len < CN_STORE_BATCH_MAX;) {
		err = coronet_client_poll(s->remote.client, 0, events, CN_ARRAY_LEN(events), &n);
		for (size_t i = 0; err == CS_OK && i < n; len += events[i++].len) {
			if (!take_event(m, s, &events[i])) {
				return false;
			}
		}
	}
	if (!cn_mirror_append(copy, &s->entries)) {
		return false;
	}
	m->progress_at = len != 0 ? cn_clock_now() : m->progress_at;
	if (err != CS_OK) {
		return lose_source(m, s, err);
	}
	cn_replica_cmd_report_outage(&s->remote);
	return true;
}

/** The current copy pauses meanwhile, or under load the next might never overtake it. */
static bool next_is_overtaking(const struct mirror *m)
{
	const struct cn_store_found *next = whole_next_of(m);

	return next != NULL && next->last.index < current_of(m)->last.index;
}

/** Compares the current copy's last entry with the next copy's, which has reached it. */
static enum continuity compare_chains(struct mirror *m)
{
	const struct cn_log_point *last = &current_of(m)->last;
	struct cn_offline *next = &m->dir.next->files;
	uint64_t chain = next->found.snapshot.point.chain;

	if (last->index != next->found.snapshot.point.index) {
		const struct cn_entry *entry = cn_offline_entry(next, last->index);

		if (entry == NULL) {
			(void)cn_replica_cmd_fail("%s", next->text);
			return CONTINUITY_UNREADABLE;
		}
		chain = entry->chain;
	}
	return chain == last->chain ? CONTINUITY_SAME : CONTINUITY_OTHER;
}

static enum continuity judge_continuity(struct mirror *m)
{
	const struct cn_store_found *current = current_of(m);
	const struct cn_store_found *next = whole_next_of(m);

	if (next == NULL || next_is_overtaking(m)) {
		return CONTINUITY_PENDING;
	}
	if (!current->has_snapshot) {
		return CONTINUITY_SAME; /* nothing can be restored from it */
	}
	if (next->snapshot.point.index <= current->last.index) {
		return compare_chains(m);
	}
	if (m->log.remote.client != NULL) {
		return CONTINUITY_PENDING;
	}
	if (m->dir.has_diverged || next->snapshot.point.epoch < current->last.epoch) {
		return CONTINUITY_OTHER;
	}
	/* Only an election can drop committed entries, and only in a group with no_sync. */
	return next->snapshot.point.epoch == current->last.epoch || m->args->assume_synced
		       ? CONTINUITY_SAME
		       : CONTINUITY_UNKNOWN;
}

/**
 * The current copy has followed the group into a later epoch meanwhile. If the two differ, the
 * group has lost the next copy's entries, and a refusal would end a sound mirror for good. A
 * difference that stays is refused at the next attempt, since `fresh_epoch` has then caught up.
 */
static bool next_is_outdated(const struct mirror *m)
{
	return current_of(m)->last.epoch > CN_MAX(m->fresh_epoch, whole_next_of(m)->last.epoch);
}

/** Replaces the current copy by the next, if that loses nothing. */
static bool take_over(struct mirror *m)
{
	const enum continuity continuity = judge_continuity(m);

	if (continuity == CONTINUITY_PENDING || continuity == CONTINUITY_UNREADABLE) {
		return continuity == CONTINUITY_PENDING;
	}
	if (continuity == CONTINUITY_OTHER && next_is_outdated(m)) {
		(void)cn_replica_cmd_fail(
			"%s: the group has lost writes of the snapshot. Fetching a new snapshot.",
			m->args->directory);
		close_source(&m->fresh);
		cn_mirror_drop_next(&m->dir);
		return true;
	}
	if (continuity == CONTINUITY_OTHER) {
		return refuse_other_history(m);
	}
	if ((continuity == CONTINUITY_UNKNOWN && !cn_mirror_keep(&m->dir)) ||
		!cn_mirror_replace(&m->dir)) {
		return false;
	}
	close_source(&m->log);
	m->log = m->fresh;
	m->fresh = (struct source){0};
	m->has_replaced = true;
	confirm(m);
	return true;
}

/** Whether the current copy has all that was acknowledged before its client began. */
static bool has_reached_target(const struct mirror *m)
{
	const struct cn_service_client *c = m->log.remote.protocol;

	return c != NULL && c->follower.target != 0 &&
	       current_of(m)->last.index >= c->follower.target;
}

static bool needs_snapshot(const struct mirror *m)
{
	const struct cn_store_found *found;

	if (m->log.remote.client == NULL || may_have_wrong_state(m)) {
		return true;
	}
	found = current_of(m);
	/* With no entry to come, only a snapshot shows the group's chain, or replaces damage. */
	if (has_reached_target(m) && (!m->is_confirmed || found->damaged)) {
		return true;
	}
	/* The program in service may have dropped the rules of the snapshot's version. */
	if (found->snapshot.protocol[CN_SNAPSHOT_VERSION] < m->version) {
		return true;
	}
	/* A log that is still catching up would be replaced again and again. */
	return cn_mirror_is_whole(found) && !(m->args->once && m->has_replaced) &&
	       found->log_len + found->padding >= CN_MAX(m->log_len, found->snapshot_len);
}

/** Has a second client exactly while a snapshot is needed. */
static bool adjust_sources(struct mirror *m)
{
	if (m->fresh.remote.client != NULL && !needs_snapshot(m)) {
		close_source(&m->fresh);
		cn_mirror_drop_next(&m->dir);
	}
	return m->fresh.remote.client != NULL || !needs_snapshot(m) ||
	       (m->log.remote.client != NULL && cn_clock_now() < m->refresh_at) || open_source(m);
}

static void report_log_progress(const struct cn_store_found *found, uint64_t target)
{
	const uint64_t first = found->snapshot.point.index;

	cn_replica_cmd_progress(
		"copying the log", found->last.index - first, CN_MAX(target, first) - first);
}

/** Shows how far the first copy has come, and says when it is whole. */
static void report_progress(struct mirror *m)
{
	const struct cn_offline *next = &m->dir.next->files;
	const struct cn_store_found *found = current_of(m);
	char time[CN_TIME_TEXT_MAX];

	if (next->store != NULL && next->found.has_snapshot) {
		report_log_progress(&next->found, next->found.state.committed);
	} else if (needs_snapshot(m)) {
		cn_replica_cmd_progress("copying the snapshot", m->fetched, CN_TOTAL_UNKNOWN);
	} else if (!has_reached_target(m)) {
		report_log_progress(found, m->log.remote.protocol->follower.target);
	} else if (cn_mirror_is_whole(found)) {
		m->has_caught_up = true;
		m->check_at = 0; /* the verdict needs the files to be in place */
		cn_replica_cmd_progress_end();
		(void)printf("%s has the group up to index %" PRIu64 " (%s)%s.\n",
			m->args->directory, found->last.index,
			cn_replica_cmd_time(found->last.time_ns, time),
			m->args->once ? "" : ", and follows it");
		(void)fflush(stdout); /* main() reports a failure */
	}
}

/** Prepares segments, notices files that were removed, and sleeps until a client is due. */
static bool maintain_and_wait(struct mirror *m, bool is_busy)
{
	struct pollfd fds[] = {
		{m->log.remote.client != NULL && !next_is_overtaking(m) ? m->log.fd : -1, POLLIN,
			0},
		{m->fresh.remote.client != NULL ? m->fresh.fd : -1, POLLIN, 0}};

	for (size_t i = 0; i < CN_ARRAY_LEN(m->dir.copies); i++) {
		const struct cn_offline *files = &m->dir.copies[i].files;

		while (files->store != NULL && files->found.has_snapshot &&
			cn_store_maintenance_due(files->store) == CN_DUE_NOW) {
			(void)cn_store_maintain(files->store);
		}
	}
	(void)poll(fds, CN_ARRAY_LEN(fds), is_busy ? 0 : 100);
	if (cn_clock_now() < m->check_at) {
		return true;
	}
	m->check_at = cn_clock_now() + CN_SEC(1);
	return cn_mirror_execute(m->dir.current, &(struct cn_store_request){.op = CN_STORE_CHECK});
}

static bool step(struct mirror *m)
{
	const cn_ns start = cn_clock_now();

	if (!adjust_sources(m)) {
		return false;
	}
	if (!m->dir.is_locked) {
		return true;
	}
	if ((!next_is_overtaking(m) && !receive(m, &m->log, m->dir.current)) ||
		!receive(m, &m->fresh, m->dir.next) || !take_over(m)) {
		return false;
	}
	if (!m->has_caught_up) {
		report_progress(m);
	}
	if (m->args->once && start > m->progress_at + m->args->timeout_ns) {
		(void)cn_replica_cmd_fail("%s: nothing has come within --timeout, so the backup is "
					  "unfinished; run the command again",
			m->args->directory);
		return false;
	}
	return maintain_and_wait(m, m->progress_at >= start);
}

int cn_mirror_run(const struct cn_replica_args *args, uint64_t log_len, uint32_t segment_len)
{
	struct mirror m = {.args = args, .log_len = log_len, .dir.segment_len = segment_len};
	bool ok = true;

	while (ok && !(args->once && m.has_caught_up)) {
		ok = step(&m);
	}
	if (ok) {
		cn_store_finish(m.dir.current->files.store);
	}
	close_source(&m.log);
	close_source(&m.fresh);
	cn_mirror_close(&m.dir);
	return ok ? CN_CMD_OK : CN_CMD_FAILED;
}

int cn_replica_cmd_mirror(const struct cn_replica_args *args)
{
	struct cn_replica_args kept = *args;

	if (access(args->directory, F_OK) == 0 && !cn_replica_cmd_become_owner(args->directory)) {
		return CN_CMD_FAILED;
	}
	(void)signal(SIGXFSZ, SIG_IGN); /* the write fails instead, and names its file */
	return cn_replica_cmd_keep_pipes(&kept) ? cn_mirror_run(&kept, LOG_LEN, 0) : CN_CMD_FAILED;
}
