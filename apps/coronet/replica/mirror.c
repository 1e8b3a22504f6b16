/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * `coronet replica mirror`: copies a running group to a directory. One client follows the log.
 * When a snapshot is needed, a second one fetches it meanwhile, and then takes over.
 */
#include "apps/coronet/cmd.h"
#include "apps/coronet/replica/mirror_store.h"
#include "apps/coronet/replica/replica.h"
#include "rings/base/clock.h"

#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <unistd.h>

/** A log of this length, and of the snapshot's, is replaced by a new snapshot [bytes]. */
#define LOG_LEN ((uint64_t)64 << 20)
/** Entries that wait in memory, so that the old copy stays until the new is whole [bytes]. */
#define WAITING_MAX ((size_t)256 << 20)
/** Snapshots that a backup begins before it gives up. */
#define SNAPSHOTS_MAX 3u

struct source {
	struct cn_replica_remote remote; /**< all zero while there is none */
	int fd;
	struct cn_buffer entries; /**< that are not stored yet */
};

struct mirror {
	const struct cn_replica_args *args;
	struct cn_offline dir;
	struct source log, fresh;
	struct cn_snapshot_info snapshot; /**< that `fresh` fetches */
	uint64_t fetched;                 /**< of that snapshot [bytes] */
	cn_ns progress_at, check_at;
	cn_ns refresh_at; /**< a failed connect holds the log up, so the next one waits */
	unsigned n_snapshots;
	bool has_caught_up;
};

static void close_source(struct source *s)
{
	cn_replica_cmd_disconnect(&s->remote);
	cn_buffer_free(&s->entries);
}

/** Adds a client. The first one opens the directory, and continues its log if it can. */
static bool open_source(struct mirror *m)
{
	const bool is_first = m->dir.store == NULL;
	const struct cn_service_welcome *group;
	struct source *s = &m->fresh;
	const cs_error_t err = cn_replica_cmd_connect(m->args, &s->remote);

	if (err != CS_OK) {
		m->refresh_at = cn_clock_now() + CN_SEC(60);
		return err == CS_ERR_TIMEOUT && !m->args->once;
	}
	if (coronet_client_fd(s->remote.client, &s->fd) != CS_OK) {
		(void)cn_replica_cmd_fail("no file descriptor is free");
		return false;
	}
	group = &s->remote.protocol->welcome;
	if (is_first ? !cn_mirror_open(m->args->directory, group, &m->dir)
		     : !cn_mirror_check_group(&m->dir, group)) {
		return false;
	}
	if (is_first && m->dir.found.has_snapshot) {
		cn_service_client_mirror(s->remote.protocol, &m->dir.found.last);
		m->log = *s;
		*s = (struct source){0};
	} else {
		cn_service_client_mirror(s->remote.protocol, NULL);
	}
	m->progress_at = cn_clock_now();
	return true;
}

static bool take_event(struct mirror *m, struct source *s, const struct coronet_client_event *e)
{
	if (e->type == CN_CLIENT_ENTRY) {
		cn_buffer_add(&s->entries, e->data,
			cn_entry_size(((const struct cn_entry *)e->data)->len));
		if (s->entries.failed) {
			(void)cn_replica_cmd_fail("out of memory");
		}
		return !s->entries.failed;
	}
	if (e->type == CN_CLIENT_SNAPSHOT && m->args->once && ++m->n_snapshots > SNAPSHOTS_MAX) {
		(void)cn_replica_cmd_fail(
			"%s: the snapshot has broken off %u times, so the backup is unfinished; "
			"use a faster link, or raise the replicas' `retention`",
			m->args->directory, SNAPSHOTS_MAX);
		return false;
	}
	if (e->type == CN_CLIENT_SNAPSHOT) {
		m->snapshot = *(const struct cn_snapshot_info *)e->data;
		m->fetched = 0;
		return cn_mirror_execute(
			&m->dir, &(struct cn_store_request){
					 .op = CN_STORE_SNAPSHOT_BEGIN, .snapshot = m->snapshot});
	}
	m->fetched += e->len;
	return e->len == 0 ||
	       cn_mirror_execute(&m->dir,
		       &(struct cn_store_request){
			       .op = CN_STORE_SNAPSHOT_WRITE, .data = e->data, .len = e->len});
}

/** Takes what has arrived, up to about one batch, and syncs it. */
static bool receive(struct mirror *m, struct source *s)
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
	if (!cn_mirror_append(&m->dir, &s->entries)) {
		return false;
	}
	m->progress_at = len != 0 ? cn_clock_now() : m->progress_at;
	if (err == CS_OK) {
		cn_replica_cmd_report_outage(&s->remote);
	} else {
		(void)cn_replica_cmd_fail("%s%s", coronet_client_explain(s->remote.client),
			err == CS_ERR_NO_SECTIONS ? " Fetching a new snapshot." : "");
		close_source(s);
	}
	return err == CS_OK || err == CS_ERR_NO_SECTIONS;
}

/** Installs the fresh snapshot once the entries that complete it are here. */
static bool take_over(struct mirror *m)
{
	const struct cn_service_client *c = m->fresh.remote.protocol;

	if (c == NULL || c->follower.mode != CN_FOLLOWER_ENTRIES || c->follower.target == 0 ||
		(CN_MAX(c->follower.last.index, m->dir.found.last.index) < c->follower.target &&
			m->dir.found.has_snapshot && m->fresh.entries.len < WAITING_MAX)) {
		return true;
	}
	close_source(&m->log);
	m->log = m->fresh;
	m->fresh = (struct source){0};
	return cn_mirror_install(&m->dir, &m->snapshot, c->follower.target) &&
	       cn_mirror_append(&m->dir, &m->log.entries);
}

static bool needs_snapshot(const struct mirror *m)
{
	const struct cn_store_found *found = &m->dir.found;

	/* A log that is still catching up would be replaced again and again. */
	return m->log.remote.client == NULL ||
	       (cn_mirror_is_whole(found) && cn_clock_now() >= m->refresh_at &&
		       found->log_len + found->padding >= CN_MAX(LOG_LEN, found->snapshot_len));
}

/** Shows how far the first copy has come, and says when it is whole. */
static void report_progress(struct mirror *m)
{
	const struct cn_log_point *last = &m->dir.found.last;
	const uint64_t first = CN_MAX(m->snapshot.point.index, m->dir.found.snapshot.point.index);
	const struct cn_service_client *c = m->log.remote.protocol;
	char time[CN_TIME_TEXT_MAX];

	/* An update of a backup also replaces a long log, but only once. */
	if (c == NULL || (needs_snapshot(m) && m->snapshot.point.index == 0) ||
		m->fresh.remote.client != NULL) {
		cn_replica_cmd_progress("copying the snapshot", m->fetched, CN_TOTAL_UNKNOWN);
	} else if (last->index < c->follower.target) {
		cn_replica_cmd_progress(
			"copying the log", last->index - first, c->follower.target - first);
	} else if (c->follower.target != 0 && cn_mirror_is_whole(&m->dir.found)) {
		m->has_caught_up = true;
		cn_replica_cmd_progress_end();
		(void)printf("%s has the group up to index %" PRIu64 " (%s)%s.\n",
			m->args->directory, last->index, cn_replica_cmd_time(last->time_ns, time),
			m->args->once ? "" : ", and follows it");
		(void)fflush(stdout); /* main() reports a failure */
	}
}

/** Deletes old files, notices a directory that was removed, and sleeps until a client is due. */
static bool maintain_and_wait(struct mirror *m, bool is_busy)
{
	struct pollfd fds[] = {{m->log.remote.client != NULL ? m->log.fd : -1, POLLIN, 0},
		{m->fresh.remote.client != NULL ? m->fresh.fd : -1, POLLIN, 0}};

	while (cn_store_maintenance_due(m->dir.store) == CN_DUE_NOW) {
		(void)cn_store_maintain(m->dir.store);
	}
	(void)poll(fds, CN_ARRAY_LEN(fds), is_busy ? 0 : 100);
	if (cn_clock_now() < m->check_at) {
		return true;
	}
	m->check_at = cn_clock_now() + CN_SEC(1);
	return cn_mirror_execute(&m->dir, &(struct cn_store_request){.op = CN_STORE_CHECK});
}

static bool step(struct mirror *m)
{
	const cn_ns start = cn_clock_now();

	if ((needs_snapshot(m) && m->fresh.remote.client == NULL && !open_source(m)) ||
		!receive(m, &m->log) || !receive(m, &m->fresh) || !take_over(m)) {
		return false;
	}
	if (m->dir.store == NULL) {
		return true;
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

int cn_replica_cmd_mirror(const struct cn_replica_args *args)
{
	struct mirror m = {.args = args};
	bool ok =
		access(args->directory, F_OK) != 0 || cn_replica_cmd_become_owner(args->directory);

	(void)signal(SIGXFSZ, SIG_IGN); /* the write fails instead, and names its file */
	while (ok && !(args->once && m.has_caught_up)) {
		ok = step(&m);
	}
	if (ok) {
		cn_store_finish(m.dir.store);
	}
	close_source(&m.log);
	close_source(&m.fresh);
	cn_offline_close(&m.dir);
	return ok ? CN_CMD_OK : CN_CMD_FAILED;
}
