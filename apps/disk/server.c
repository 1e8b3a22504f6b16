/* SPDX-License-Identifier: BSD-3-Clause */
/* The replica and its two threads; see server.h. */
#include "apps/disk/server.h"

#include "apps/disk/census.h"
#include "apps/disk/condition.h"
#include "apps/disk/deferred.h"

#include <poll.h>
#include <signal.h>
#include <stdatomic.h>
#include <unistd.h>

#define POLL_TIMEOUT_MS 100
/** After holding the lock for so long, the poller lets the threads that wait for it go first. */
#define LONG_POLL_MS 30u
/** A daemon that is forming a ring is asked so often, once in each POLL_TIMEOUT_MS. */
#define JOIN_TRIES 600

struct cn_nbd_server cn_nbd_server = {
	.lock = PTHREAD_MUTEX_INITIALIZER, .polled = PTHREAD_COND_INITIALIZER};

static struct coronet_replica_config replica_config = {.size = sizeof replica_config};
static TAILQ_HEAD(, cn_submission) submissions = TAILQ_HEAD_INITIALIZER(submissions);
static uint64_t server_id;
static pthread_t poller, checkpointer;
static bool is_running;
static atomic_bool is_terminated;

bool cn_nbd_server_submit(struct cn_record record, struct cn_submission *submission)
{
	static uint8_t message[CN_RECORD_HEADER_MAX + CN_NBD_DATA_MAX];
	uint64_t number;

	record.server = server_id;
	if (coronet_replica_write(cn_nbd_server.group, message, cn_record_encode(&record, message),
		    &number) != CS_OK) {
		return false;
	}
	*submission = (struct cn_submission){.number = number, .verdict = CN_RECORD_FENCED};
	TAILQ_INSERT_TAIL(&submissions, submission, link);
	return true;
}

void cn_nbd_server_abandon(struct cn_submission *submission)
{
	if (submission->number != 0) {
		TAILQ_REMOVE(&submissions, submission, link);
		submission->number = 0;
	}
}

/** Ends a node that has an image, and turns out not to begin a group of its own. */
static struct coronet_replica_status checked_status(void)
{
	struct coronet_replica_status status;

	(void)coronet_replica_status(cn_nbd_server.group, &status); /* it is a replica */
	if (cn_copy.origin == CN_VOLUME_IMAGE &&
		(status.voters > 1 ||
			(status.reason == CORONET_REASON_NEW_GROUP && status.logged == 0))) {
		cn_volume_refuse_image();
	}
	return status;
}

static void apply(void *context, const struct coronet_write *write)
{
	struct cn_submission *oldest = TAILQ_FIRST(&submissions);
	enum cn_record_verdict verdict;

	(void)context;
	if (cn_copy.origin == CN_VOLUME_IMAGE && write->number == 0) {
		cn_volume_refuse_image();
	}
	verdict = cn_copy_apply(write);
	if (oldest != NULL && oldest->number == write->number) {
		oldest->verdict = verdict;
		oldest->index = write->index;
		if (oldest->first_index != NULL && *oldest->first_index == 0) {
			*oldest->first_index = write->index;
		}
	}
}

static void write_done(void *context, uint64_t number, cs_error_t result)
{
	struct cn_submission *oldest = TAILQ_FIRST(&submissions);

	(void)context;
	(void)result; /* apply() has set the verdict of a success */
	if (oldest != NULL && oldest->number == number) {
		cn_nbd_server_abandon(oldest);
	}
}

static void readable(void *context, uint64_t number, cs_error_t result)
{
	(void)context;
	cn_nbd_server.last_read = number;
	cn_nbd_server.n_failed_reads += result != CS_OK;
}

static void restore_end(void *context)
{
	(void)context;
	cn_copy_restored(checked_status().index);
}

/** Compares size= with the disk's, and logs it if that is due. @return a descriptor to sleep on */
static int settle_size(void)
{
	static struct cn_submission resize;
	const struct coronet_replica_status status = checked_status();
	const uint64_t logged = cn_copy.applied.state.size;
	bool is_due = cn_settings.size > logged;
	int fd = -1;

	cn_nbd_server.is_ready = status.state == CORONET_REPLICA_READY && !cn_copy_is_in_doubt();
	cn_nbd_server.is_barred = status.reason == CORONET_REASON_DIFFERS;
	if (logged == 0) {
		is_due = cn_census_poll(&status, &fd);
	} else {
		cn_census_leave();
		/* A replica that is catching up may yet find that the disk has grown. */
		if (is_due && !cn_settings.grow &&
			(cn_nbd_server.is_ready || status.reason == CORONET_REASON_NOT_ADDED)) {
			cn_volume_refuse_size(logged);
		}
	}
	cn_nbd_server.is_admitted = cn_nbd_server.is_ready && cn_settings.size <= logged;
	if (is_due && cn_nbd_server.is_ready && resize.number == 0) {
		const struct cn_record record = {
			.kind = CN_RECORD_SIZE, .offset = logged, .len = cn_settings.size};

		(void)cn_nbd_server_submit(record, &resize); /* or else after the next poll */
	}
	return fd;
}

static void note_termination(int number)
{
	(void)number;
	atomic_store(&is_terminated, true);
}

/**
 * While clients are connected or zeros are deferred, this exits without nbdkit's shutdown. That
 * would answer the clients with errors, which they pass on to their file systems. A client can
 * recover from a lost connection, and a write that has returned no longer depends on this process.
 *
 * Deferred zeros are written first, since the volume may be adopted without its log. The node
 * leaves its group before that, or the other nodes would wait for it.
 */
static void terminate(void)
{
	if (cn_nbd_server.n_clients != 0 || cn_deferred_any()) {
		cn_census_leave();
		(void)coronet_leave(cn_nbd_server.group);
		cn_volume_before_change(NULL); /* no backup completes a read without the lock */
		cn_volume_finish_erases(0, UINT64_MAX);
		_exit(0);
	}
	cn_nbd_server.is_ending = true;
	nbdkit_shutdown();
}

static coronet_group_t join_group(const char *name)
{
	coronet_group_t group = 0;
	cs_error_t err = coronet_join(name, &group);

	for (int i = 0; i < JOIN_TRIES && err == CS_ERR_TRY_AGAIN; i++) {
		(void)poll(NULL, 0, POLL_TIMEOUT_MS);
		err = coronet_join(name, &group);
	}
	if (err != CS_OK) {
		cn_disk_exit(CN_EXIT_FAILED, "cannot join the group; does coronetd run?: %s",
			cs_strerror(err));
	}
	return group;
}

static void start_replica(void)
{
	replica_config.state_index = cn_copy.applied.index;
	cn_nbd_server.group = join_group(cn_settings.group);
	if (coronet_replicate(cn_nbd_server.group, &replica_config) != CS_OK) {
		cn_disk_exit(CN_EXIT_FAILED, "cannot become a replica: %s",
			coronet_replica_explain(cn_nbd_server.group));
	}
	/* A start may trim the log before the first checkpoint. */
	(void)coronet_replica_retain(cn_nbd_server.group, cn_volume_data_len());
}

/** No request is open then, since a suspect volume admits no client. @return true if it did */
static bool restart_if_outdated(void)
{
	const struct coronet_replica_status status = checked_status();

	if (!cn_copy_detect_outdated(&status)) {
		return false;
	}
	cn_census_leave();
	(void)coronet_leave(cn_nbd_server.group);
	start_replica();
	return true;
}

static void *poll_replica(void *arg)
{
	struct pollfd fds[] = {{.events = POLLIN}, {.events = POLLIN}};
	size_t n = 0;

	pthread_mutex_lock(&cn_nbd_server.lock);
	(void)coronet_fd(cn_nbd_server.group, &fds[0].fd);
	while (is_running) {
		const uint64_t began_ms = cn_disk_now_ms();

		if (atomic_load(&is_terminated) && !cn_nbd_server.is_ending) {
			terminate();
		}
		if (coronet_replica_poll(cn_nbd_server.group, 0, &n) != CS_OK) {
			cn_disk_exit(CN_EXIT_FAILED, "the replica has ended: %s",
				coronet_replica_explain(cn_nbd_server.group));
		}
		if (restart_if_outdated()) {
			(void)coronet_fd(cn_nbd_server.group, &fds[0].fd);
		}
		fds[1].fd = settle_size();
		cn_condition_publish();
		pthread_mutex_unlock(&cn_nbd_server.lock);
		pthread_cond_broadcast(&cn_nbd_server.polled);
		if (cn_disk_now_ms() - began_ms >= LONG_POLL_MS) {
			(void)poll(NULL, 0, 1);
		}
		(void)poll(fds, 2, n == 0 ? POLL_TIMEOUT_MS : 0);
		pthread_mutex_lock(&cn_nbd_server.lock);
	}
	pthread_mutex_unlock(&cn_nbd_server.lock);
	return arg;
}

/** Calls a function that waits for the disk, and lets requests go on meanwhile. */
static void call_unlocked(void (*function)(void))
{
	pthread_mutex_unlock(&cn_nbd_server.lock);
	function();
	pthread_mutex_lock(&cn_nbd_server.lock);
}

/**
 * Volume, label and `index` become durable in this order, and only then may the log go. So a power
 * failure cannot make a volume look older than `index`. A restore voids the remaining steps.
 *
 * @param stored the copy at the last checkpoint; updated
 */
static void take_checkpoint(struct cn_copy *stored)
{
	const struct cn_copy synced = cn_copy;
	const struct cn_stored_witnesses evidence = cn_copy_witnesses();
	const bool is_due = !synced.is_clipped && !cn_copy_is_in_doubt() &&
			    (synced.applied.index != stored->applied.index ||
				    synced.n_restores != stored->n_restores);

	call_unlocked(cn_volume_sync);
	(void)coronet_replica_retain(cn_nbd_server.group, cn_volume_data_len()); /* cannot fail */
	if (is_due && cn_copy.n_restores == synced.n_restores) {
		cn_volume_write_label(&synced.applied);
		call_unlocked(cn_volume_sync_label);
	}
	if (is_due && cn_copy.n_restores == synced.n_restores) {
		cn_index_write(&synced.applied, &evidence);
		*stored = synced;
		call_unlocked(cn_index_sync);
	}
	/* At once: a log that outgrows its spare segments has to make and delete files. */
	if (cn_copy.n_restores == stored->n_restores) {
		(void)coronet_replica_stored(cn_nbd_server.group, stored->applied.index);
	}
}

/** Syncs the volume once a second, so that the replica can trim its log. */
static void *take_checkpoints(void *arg)
{
	struct cn_copy stored = {0};

	pthread_mutex_lock(&cn_nbd_server.lock);
	while (is_running) {
		take_checkpoint(&stored);
		pthread_mutex_unlock(&cn_nbd_server.lock);
		sleep(1);
		pthread_mutex_lock(&cn_nbd_server.lock);
	}
	pthread_mutex_unlock(&cn_nbd_server.lock);
	return arg;
}

int cn_nbd_server_prepare(void)
{
	cn_copy_open(&replica_config);
	/* Only a probe, since a membership does not pass through fork(). */
	(void)coronet_leave(join_group("coronet-disk.probe"));
	return 0;
}

int cn_nbd_server_start(void)
{
	replica_config.directory = cn_settings.replica_dir;
	/* A group of one is never founded, so an image cannot end up beside empty volumes. */
	replica_config.replicas = cn_copy.origin == CN_VOLUME_IMAGE ? 1 : cn_settings.replicas;
	replica_config.apply = apply;
	replica_config.done = write_done;
	replica_config.readable = readable;
	replica_config.restore_end = restore_end;
	start_replica();
	if (getentropy(&server_id, sizeof server_id) != 0) {
		cn_disk_exit(CN_EXIT_FAILED, "the kernel gives no random numbers");
	}
	(void)signal(SIGTERM, note_termination);
	is_running = true;
	if (pthread_create(&poller, NULL, poll_replica, NULL) != 0 ||
		pthread_create(&checkpointer, NULL, take_checkpoints, NULL) != 0) {
		cn_disk_exit(CN_EXIT_FAILED, "cannot start a thread: raise the limit on processes");
	}
	return 0;
}

void cn_nbd_server_stop(void)
{
	cn_volume_finish_erases(0, UINT64_MAX); /* while the replica still answers the others */
	pthread_mutex_lock(&cn_nbd_server.lock);
	is_running = false;
	pthread_mutex_unlock(&cn_nbd_server.lock);
	pthread_join(poller, NULL);
	pthread_join(checkpointer, NULL);
	cn_census_leave();
	(void)coronet_leave(cn_nbd_server.group);
	cn_volume_finish_erases(0, UINT64_MAX);
}
