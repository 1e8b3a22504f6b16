/* SPDX-License-Identifier: BSD-3-Clause */
/* The sentences of coronet_replica_explain(): what keeps a replica from working, and what to do. */
#include "ipc-shm/lib/coronet/replica_kind.h"
#include "ipc-shm/replication/disk_log/store.h"
#include "rings/base/ids.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

/** A sentence that is being written. It is cut off if it does not fit. */
struct text {
	char *buf;
	size_t cap;
};

__attribute__((format(printf, 2, 3))) static void add(struct text t, const char *format, ...)
{
	size_t len = strlen(t.buf);
	va_list args;

	va_start(args, format);
	(void)vsnprintf(t.buf + len, t.cap - len, format, args);
	va_end(args);
}

cs_error_t cn_replica_refuse(struct cn_group *g, cs_error_t err, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	(void)vsnprintf(g->why, sizeof g->why, format, args);
	va_end(args);
	return err;
}

/** Adds " LABEL: 1, 2." for the ids of `set` that are not in `except`, unless there are none. */
static void add_ids(struct text t, const char *label, const struct cn_durable_ids *set,
	const struct cn_durable_ids *except)
{
	uint32_t n = 0;

	for (uint32_t i = 0; i < set->n; i++) {
		if (except == NULL || !cn_ids_has(except->ids, except->n, set->ids[i])) {
			add(t, "%s%s%s%" PRIu32, n == 0 ? " " : "", n == 0 ? label : "",
				n == 0 ? ": " : ", ", set->ids[i]);
			n++;
		}
	}
	add(t, "%s", n != 0 ? "." : "");
}

static void no_daemon(struct text t, const struct cn_replica_base *r)
{
	if (!r->config.rejoin) {
		add(t, "The node has stopped, or has disconnected this replica. Leave the group.");
	} else if (r->rejoin_error == CS_ERR_LIBRARY) {
		add(t, "No daemon answers on this node. Start coronetd; the replica then joins "
		       "again.");
	} else {
		add(t, "The replica has lost its membership, and is joining again (%s).",
			cs_strerror(r->rejoin_error));
	}
}

static void catching_up(struct text t, const struct cn_durable_status *s)
{
	if (s->base.donor.node != 0 && s->base.loaded != 0) {
		add(t,
			"The replica is loading a snapshot from node %" PRIu32 ", and has %" PRIu64
			" bytes of it.",
			s->base.donor.node, s->base.loaded);
	} else if (s->doubts & CN_DOUBT_REPLACING) {
		add(t, "Its stored state differed from the majority's, so it waits for a peer's. "
		       "Start one; or, if the state is right, run `coronet replica trust`.");
	} else if (s->lag != 0) {
		add(t, "The replica is catching up: it is at index %" PRIu64 " of %" PRIu64 ".",
			s->base.index, s->committed);
	} else {
		add(t, "The replica is loading its state.");
	}
}

static void in_memory(struct text t, const struct cn_replica_base *r, uint32_t reason)
{
	uint32_t n = r->config.replicas;

	if (r->kind->error(r) == CS_ERR_INVALID_PARAM) {
		add(t, "The running replicas have another value of `replicas` than %" PRIu32 ".",
			n);
	} else if (r->kind->error(r) == CS_ERR_NO_SPACE || reason == CORONET_REASON_GROUP_FULL) {
		add(t, "The group has its %" PRIu32 " replicas already. Stop one of them first.",
			n);
	} else if (reason == CORONET_REASON_NO_QUORUM) {
		add(t, "The ring lacks quorum, or has a Corosync node. See `coronet status`.");
	} else if (reason == CORONET_REASON_FEW_COPIES) {
		add(t,
			"Writes wait until a majority of the %" PRIu32
			" replicas has loaded the state.",
			n);
	} else if (reason == CORONET_REASON_NEW_GROUP) {
		add(t,
			"A new group begins when all its %" PRIu32
			" replicas run. Start the others.",
			n);
	} else if (reason == CORONET_REASON_ELECTION) {
		add(t, "The replicas are agreeing on the history.");
	} else if (reason == CORONET_REASON_FORGOTTEN) {
		add(t,
			"Too many replicas have restarted to be sure of the latest state. The "
			"group goes on when all %" PRIu32 " run.",
			n);
	} else if (reason != CORONET_REASON_NONE) {
		add(t,
			"Too few of the %" PRIu32 " replicas that know the latest state can be "
			"reached. Start the others, or mend the network.",
			n);
	}
}

static void new_group(
	struct text t, const struct cn_replica_base *r, const struct cn_durable_status *s)
{
	if (s->base.replicas != 0) {
		add(t, "A new group gets its first version when all its voters run.");
		add_ids(t, "Missing", &s->voters, &s->present);
		add(t, " Start them, or run `coronet replica remove`.");
		return;
	}
	/* A group of one begins only by `create`, which the record does not hold up. */
	if (s->is_recorded && r->config.replicas != 1) {
		add(t, "The directory is empty, but this node knows the group.");
		add_ids(t, "Missing", &s->remembered, &s->present);
		add(t, " Mount the disk and restart, or start the voters. To begin an empty group, "
		       "run `coronet replica retire`.");
		return;
	}
	if (s->remembered.n != 0) {
		add(t, "The directory is empty, but this node knows the group.");
		add_ids(t, "Missing", &s->remembered, &s->present);
		add(t, " Mount the disk, or start the voters. To begin anew without them, run "
		       "`coronet replica create`.");
		return;
	}
	add(t, "%s is empty, and no running replica knows the group. ", r->config.directory);
	if (r->config.replicas == 1) {
		add(t, "Mount the disk; or, for a new group, run `coronet replica create` on it.");
	} else {
		add(t, "A new group begins when all its %" PRIu32 " replicas run.",
			r->config.replicas);
		add_ids(t, "Here", &s->present, NULL);
	}
}

/** @return whether the store's text adds to the sentence */
static bool disk_trouble(struct text t, const char *directory, const struct cn_durable_status *s)
{
	const char *remedy = cn_store_remedy(s->disk_error);
	const bool waits = s->base.reason == CORONET_REASON_DISK_FULL;

	if (waits && s->awaits_snapshot) {
		add(t,
			"Writes wait for a snapshot, which needs the room that is left. Give the "
			"disk of %s more room.",
			directory);
		return false;
	}
	if (remedy != NULL) {
		add(t, "The replica cannot use its directory. %s. %s", remedy,
			waits ? "The replica then goes on." : "Then start the replica again.");
	} else if (waits) {
		add(t, "The disk of %s is full. The replica goes on when there is room.",
			directory);
	} else {
		add(t,
			"The disk of %s has failed. Mend or replace it, and start the replica "
			"again.",
			directory);
	}
	return remedy != NULL || !waits;
}

static void forgotten(struct text t, const struct cn_durable_status *s)
{
	bool all_here = true;

	if (!s->base.complete && s->base.replicas != 0) {
		add(t, "The program's own state is older than the log's start, and no other "
		       "replica runs. Start one, or restore the program's files.");
		return;
	}
	for (uint32_t i = 0; i < s->voters.n; i++) {
		all_here &= cn_ids_has(s->present.ids, s->present.n, s->voters.ids[i]);
	}
	if (s->outdated && s->marked.n == 0) {
		add(t, "No log here has all that was committed; is one from a backup?");
	} else {
		add(t, "Too few replicas have a sound log.");
	}
	add_ids(t, "Damaged or empty", &s->marked, NULL);
	add_ids(t, "Missing", &s->voters, &s->present);
	add(t, " %s. Only if that cannot be, run `coronet replica recover`, which can lose writes.",
		all_here && s->marked.n != 0 ? "Bring their disks back"
					     : "Start the other replicas");
}

static void electing(struct text t, const struct cn_durable_status *s)
{
	if (s->awaits_twin) {
		add(t,
			"Another process is replica %" PRIu32
			", and does not answer. Stop it, or give this one another id.",
			s->base.id);
	} else {
		add(t, "The replicas are agreeing on the history.");
	}
}

static void version_conflict(struct text t, const struct coronet_replica_config *config,
	struct cn_version_conflict conflict)
{
	static const char *const places[] = {[CN_VERSION_OF_GROUP] = "The group has",
		[CN_VERSION_OF_LOG] = "The log has writes of",
		[CN_VERSION_OF_SNAPSHOT] = "The snapshot has",
		[CN_VERSION_OF_FOUNDER] = "The founders have no version in common: one ends at"};

	add(t, "%s version %" PRIu32 ", and this program implements %" PRIu32 " to %" PRIu32 ". ",
		places[conflict.place], conflict.version, config->min_version, config->max_version);
	if (conflict.place == CN_VERSION_OF_FOUNDER) {
		add(t, "Start programs whose ranges overlap.");
	} else if (conflict.version > config->max_version) {
		add(t, "Start a newer program, with that version.");
	} else {
		add(t,
			"Start one that also has version %" PRIu32
			". After `coronet replica upgrade` and `coronet replica snapshot`, this "
			"one can run.",
			conflict.version);
	}
}

static double seconds(uint64_t ns)
{
	return (double)ns / (double)CN_SEC(1);
}

static void warn_of_listener(struct text t, const struct cn_durable_status *s)
{
	if (s->warning == CN_WARNING_TLS) {
		add(t, "No client can connect: %s.", s->service_fault);
	} else if (s->warning == CN_WARNING_LOOPBACK) {
		add(t,
			"Only this host can connect: `listen` is %s, a loopback address. Give "
			"another address, or :PORT.",
			s->service_fault);
	} else {
		add(t, "%s", s->service_fault);
	}
}

static void differs(struct text t, const struct cn_durable_status *s)
{
	if (s->replies.verdict == CN_REPLIES_DIFFER) {
		add(t,
			"Its replies or timers at indexes %" PRIu64 " to %" PRIu64
			" differ from the majority's. "
			"Put the previous program back, or look for padding or stale buffers in "
			"replies. It only votes.",
			s->replies.first, s->replies.last);
		return;
	}
	add(t, "%s, and run `coronet replica check` again.",
		s->difference == CN_DIFFERENCE_ODD
			? "The state differed from the majority's at the last check. Start "
			  "this replica without its files"
			: "The states differed at the last check, and none had a majority. "
			  "Start the wrong replicas without their files");
}

static void warn(struct text t, const struct cn_replica_base *r, const struct cn_durable_status *s)
{
	switch (s->warning) {
	case CN_WARNING_TWO_GROUPS:
		add(t,
			"Two histories take writes under this name; this one is %016" PRIx64
			"%016" PRIx64 ". Stop the replicas of one, and keep their directories.",
			s->commit.group[0], s->commit.group[1]);
		break;
	case CN_WARNING_DISK:
		add(t,
			"The disk has not answered for %.0f s, so this is no copy. Check the disk "
			"of %s.",
			seconds(s->wait_ns), r->config.directory);
		break;
	case CN_WARNING_BEHIND:
		add(t,
			"The replica does not keep up, so it is no copy. A sync takes %.3f s. "
			"Check the program, its link, and the disk of %s.",
			seconds(s->sync_ns), r->config.directory);
		break;
	case CN_WARNING_SLOW_DISK:
		add(t,
			"A sync takes %.3f s, far longer than at a peer, so this replica's clients "
			"wait. Check the disk of %s, and that the program polls in time.",
			seconds(s->last_sync_ns), r->config.directory);
		break;
	case CN_WARNING_CALLBACK:
		add(t,
			"The program's %s() fails or refuses, and is tried again. Look for the "
			"cause in its log: without snapshots, logs grow and replicas cannot catch "
			"up.",
			s->failed_callback);
		break;
	case CN_WARNING_UNSTORED:
		add(t, "The log grows until the program stores its state and calls "
		       "coronet_replica_stored().");
		break;
	case CN_WARNING_CLOCK:
		add(t,
			"The clock differs by %+.0f s from the one that the group follows. "
			"Synchronise the hosts' clocks.",
			(double)s->skew_ns / (double)CN_SEC(1));
		break;
	case CN_WARNING_DIFFERS:
		differs(t, s);
		break;
	case CN_WARNING_KEY_FILE:
	case CN_WARNING_ACCESS_FILE:
	case CN_WARNING_CERTIFICATE:
	case CN_WARNING_EXPIRY:
	case CN_WARNING_TLS:
	case CN_WARNING_LOOPBACK:
		warn_of_listener(t, s);
		break;
	case CN_WARNING_FALLBACK:
		add(t,
			"Direct datagrams do not pass to or from node %u, so the ring orders the "
			"writes, which is slower (fallback %" PRIu64
			"). Check that path's filters.",
			s->unreached_node, s->counters.fallbacks);
		break;
	case CN_WARNING_NONE:
	case CN_WARNING_N:
		break;
	}
}

/** @return whether the store's text belongs to the reason */
static bool durable(
	struct text t, const struct cn_replica_base *r, const struct cn_durable_status *s)
{
	switch (s->base.reason) {
	case CORONET_REASON_NEW_GROUP:
		new_group(t, r, s);
		return false;
	case CORONET_REASON_NO_MAJORITY:
		add(t, "A majority of the replicas cannot be reached. Start them, or mend the "
		       "network.");
		add_ids(t, "Voters", &s->voters, NULL);
		add_ids(t, "Missing", &s->voters, &s->present);
		break;
	case CORONET_REASON_FORGOTTEN:
		forgotten(t, s);
		break;
	case CORONET_REASON_ELECTION:
		electing(t, s);
		break;
	case CORONET_REASON_CATCHING_UP:
		catching_up(t, s);
		break;
	case CORONET_REASON_NOT_ADDED:
		add(t,
			"Replica %" PRIu32
			" does not vote. If it is meant to, run `coronet replica add`.",
			s->base.id);
		add_ids(t, "Voters", &s->voters, NULL);
		add_ids(t, "Missing", &s->voters, &s->present);
		break;
	case CORONET_REASON_DISK_FULL:
	case CORONET_REASON_DISK_ERROR:
		return disk_trouble(t, r->config.directory, s);
	case CORONET_REASON_SETTINGS:
		add(t, "The settings do not fit %s, or the other replicas.", r->config.directory);
		return true;
	case CORONET_REASON_NO_MEMORY:
		add(t, "There is no memory for sessions, replies or timers. Give it more, and "
		       "restart it.");
		return false;
	case CORONET_REASON_IN_USE:
		add(t,
			"Another process is replica %" PRIu32
			". Stop it, or give this one another id.",
			s->base.id);
		return false;
	case CORONET_REASON_OTHER_GROUP:
		add(t,
			"%s belongs to another group of this name, and may hold the only copy of "
			"writes. Check the path. To join, move it aside and keep it.",
			r->config.directory);
		return true;
	case CORONET_REASON_DIVERGED:
		add(t,
			"The group has lost committed writes that %s has. Keep it. To go on from "
			"it, run `coronet replica recover`; to join without them, move it aside.",
			r->config.directory);
		return false;
	case CORONET_REASON_VERSION:
		version_conflict(t, &r->config, s->conflict);
		return false;
	default:
		return false;
	}
	return s->mark != CN_MARK_NONE;
}

void cn_replica_explain(const struct cn_replica_base *r, const struct cn_durable_status *status,
	char *buf, size_t cap)
{
	struct text t = {buf, cap};

	buf[0] = '\0';
	if (status->base.reason == CORONET_REASON_NO_DAEMON) {
		no_daemon(t, r);
	} else if (status->conflict.place == CN_VERSION_OF_PEER) {
		add(t,
			"The replica in process %" PRIu32 " on node %" PRIu32
			" runs a Coronet that is too old. Stop it. Upgrade its group through "
			"0.9.0, "
			"or stop all nodes and upgrade them together.",
			status->conflict.peer.pid, status->conflict.peer.node);
	} else if (r->config.directory != NULL) {
		/* A warning says all about CORONET_REASON_DIFFERS. */
		if (status->warning != CN_WARNING_NONE && r->kind->error(r) == CS_OK) {
			warn(t, r, status);
			add(t, "%s",
				status->base.reason != CORONET_REASON_NONE &&
						status->base.reason != CORONET_REASON_DIFFERS
					? " "
					: "");
		}
		if (durable(t, r, status) && status->text != NULL && status->text[0] != '\0') {
			add(t, " Cause: %s", status->text);
		}
	} else if (status->base.reason == CORONET_REASON_CATCHING_UP) {
		catching_up(t, status);
	} else {
		in_memory(t, r, status->base.reason);
	}
}
