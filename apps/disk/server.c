/* SPDX-License-Identifier: BSD-3-Clause */
/* The replica and its two threads; see server.h. */
#include "apps/disk/server.h"

#include "apps/disk/census.h"
#include "apps/disk/condition.h"
#include "apps/disk/repair.h"
#include "apps/disk/upkeep.h"

#include <linux/futex.h>
#include <poll.h>
#include <signal.h>
#include <stdatomic.h>
#include <sys/syscall.h>
#include <unistd.h>

#define POLL_TIMEOUT_MS 100
/** After holding the lock for so long, the poller lets the threads that wait for it go first. */
#define LONG_POLL_MS 30u
/** A daemon that is forming a ring is asked so often, once in each POLL_TIMEOUT_MS. */
#define JOIN_TRIES 600

/** For each read that a barrier wakes, the next one waits so long for further reads [ns]. */
#define GATHER_NS    40000u
#define GATHERED_MAX 64u

struct sleeper {
	struct cn_wait wait;
	uint32_t bit; /**< by which it is woken; others may have the same */
	_Atomic enum { ASLEEP, WOKEN, FULFILLED } state;
	TAILQ_ENTRY(sleeper) link;
};

struct cn_nbd_server cn_nbd_server = {.lock = PTHREAD_MUTEX_INITIALIZER};

static struct coronet_replica_config replica_config = {.size = sizeof replica_config};
static TAILQ_HEAD(, cn_submission) submissions = TAILQ_HEAD_INITIALIZER(submissions);
static TAILQ_HEAD(, sleeper) sleepers = TAILQ_HEAD_INITIALIZER(sleepers);
/** They sleep on this futex, so that one call wakes a batch, and none preempts it halfway. */
static _Atomic uint32_t n_wakeups;
static pthread_cond_t checkpoint_is_due = PTHREAD_COND_INITIALIZER;
/**
 * A barrier costs all nodes more than a read costs one. If the first read that returns from a batch
 * began the next barrier, the rest of that batch would miss it, and wait for another.
 */
static struct barriers {
	uint64_t n_begun, n_passed;
	uint32_t n_covered;  /**< reads of the last one that has begun */
	uint32_t n_gathered; /**< reads for the next */
	uint32_t n_expected; /**< it begins with so many, or else at `due_ns` */
	uint64_t due_ns;
} barriers;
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

static uint64_t clock_ns(void)
{
	struct timespec now;

	(void)clock_gettime(CLOCK_MONOTONIC, &now); /* cannot fail */
	return (uint64_t)now.tv_sec * 1000000000 + (uint64_t)now.tv_nsec;
}

/** A replica that is not ready refuses, and is asked again after each poll. */
static void begin_barrier_if_due(void)
{
	if (barriers.n_gathered != 0 && barriers.n_begun == barriers.n_passed &&
		(barriers.n_gathered >= barriers.n_expected || clock_ns() >= barriers.due_ns) &&
		coronet_replica_read(cn_nbd_server.group, &barriers.n_begun) == CS_OK) {
		barriers.n_covered = barriers.n_gathered;
		barriers.n_gathered = 0;
		barriers.due_ns = 0;
	}
}

uint64_t cn_nbd_server_barrier(void)
{
	const uint64_t number = barriers.n_begun + 1;

	barriers.n_gathered++;
	begin_barrier_if_due();
	return number;
}

static bool has_happened(struct cn_wait wait)
{
	return wait.submission != NULL ? wait.submission->number == 0
				       : wait.read <= barriers.n_passed;
}

bool cn_nbd_server_sleep(struct cn_wait wait)
{
	static unsigned n_sleeps;
	struct sleeper self = {.wait = wait, .bit = 1u << n_sleeps++ % 32};

	if (wait.read != 0 && has_happened(wait)) {
		self.state = FULFILLED;
	} else {
		TAILQ_INSERT_TAIL(&sleepers, &self, link);
	}
	pthread_mutex_unlock(&cn_nbd_server.lock);
	for (uint32_t seen = n_wakeups; self.state == ASLEEP; seen = n_wakeups) {
		(void)syscall(SYS_futex, &n_wakeups, FUTEX_WAIT_BITSET_PRIVATE, seen, NULL, NULL,
			self.bit);
	}
	/* NOLINTNEXTLINE(clang-analyzer-core.StackAddressEscape): the poller has unlinked it */
	return self.state == FULFILLED;
}

/**
 * Releases the lock, and wakes the requests that can go on. Now and then it wakes all, so that they
 * notice a client that has gone.
 */
static void unlock_and_wake(uint64_t now_ms)
{
	static uint64_t all_at_ms;
	const bool wakes_all = now_ms >= all_at_ms;
	uint32_t bits = 0;

	all_at_ms = wakes_all ? now_ms + POLL_TIMEOUT_MS : all_at_ms;
	for (struct sleeper *s = TAILQ_FIRST(&sleepers), *next; s != NULL; s = next) {
		next = TAILQ_NEXT(s, link);
		if (wakes_all || has_happened(s->wait)) {
			TAILQ_REMOVE(&sleepers, s, link);
			bits |= s->bit;
			s->state =
				has_happened(s->wait) ? FULFILLED : WOKEN; /* it may be gone then */
		}
	}
	pthread_mutex_unlock(&cn_nbd_server.lock);
	if (bits != 0) {
		n_wakeups++;
		(void)syscall(SYS_futex, &n_wakeups, FUTEX_WAKE_BITSET_PRIVATE, INT_MAX, NULL, NULL,
			bits);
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
	barriers.n_passed = number;
	barriers.n_expected = barriers.n_covered + barriers.n_gathered;
	barriers.due_ns =
		clock_ns() + cn_disk_min(barriers.n_covered - 1, GATHERED_MAX) * GATHER_NS;
	cn_nbd_server.n_failed_reads += result != CS_OK;
}

static void restore_end(void *context)
{
	(void)context;
	cn_copy_restored(checked_status().index);
}

/**
 * After a start or a restore, the volume may have writes beyond the applied index. They were all
 * committed by then, so it is exact once a later read barrier has passed.
 */
static void settle_currency(const struct coronet_replica_status *status)
{
	static uint64_t barrier;
	static uint64_t n_setbacks = UINT64_MAX;
	bool is_current;

	if (n_setbacks != cn_nbd_server_count_setbacks() && cn_nbd_server.is_ready) {
		barrier = cn_nbd_server_barrier();
		n_setbacks = cn_nbd_server_count_setbacks();
	}
	is_current = cn_nbd_server.is_admitted && n_setbacks == cn_nbd_server_count_setbacks() &&
		     barriers.n_passed >= barrier;
	cn_repair_set_current(
		is_current ? (cn_copy.applied.state.fence_server + 2 * status->epoch) | 1 : 0,
		status->voters);
	/* An election does not tell who runs, and a snapshot's transfer outlives it. */
	if (status->replicas != 0) {
		cn_repair_set_running(status->replicas);
	}
}

/** Compares size= with the disk's, and logs it if that is due. @return a descriptor to sleep on */
static int settle_size(void)
{
	static struct cn_submission resize;
	const struct coronet_replica_status status = checked_status();
	const uint64_t logged = cn_copy.applied.state.size;
	bool is_due = cn_settings.size > logged;
	int fd = -1;

	cn_nbd_server.is_ready = status.state == CORONET_REPLICA_READY;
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
	settle_currency(&status);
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

/** The table is stored, since the volume may be adopted without its log. */
static void leave_and_store(void)
{
	cn_census_leave();
	(void)coronet_leave(cn_nbd_server.group); /* first, or the other nodes would wait */
	if (!cn_copy.is_clipped) {
		(void)cn_copy_seal();
		cn_blocks_commit();
	}
}

/**
 * While clients are connected, this exits without nbdkit's shutdown. That would answer the clients
 * with errors, which they pass on to their file systems. A client can recover from a lost
 * connection, and a write that has returned no longer depends on this process.
 */
static void terminate(void)
{
	if (cn_nbd_server.n_clients != 0) {
		leave_and_store();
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
	cn_nbd_server.group = join_group(cn_settings.group);
	if (coronet_replicate(cn_nbd_server.group, &replica_config) != CS_OK) {
		cn_disk_exit(CN_EXIT_FAILED, "cannot become a replica: %s",
			coronet_replica_explain(cn_nbd_server.group));
	}
	/* A start may trim the log before the first checkpoint. */
	(void)coronet_replica_retain(cn_nbd_server.group, cn_volume_data_len());
}

static void *poll_replica(void *arg)
{
	struct pollfd fds[] = {{.events = POLLIN}, {.events = POLLIN}};
	size_t n = 0;

	pthread_mutex_lock(&cn_nbd_server.lock);
	(void)coronet_fd(cn_nbd_server.group, &fds[0].fd);
	while (is_running) {
		const uint64_t began_ms = cn_disk_now_ms();
		uint64_t sleep_ns;

		if (atomic_load(&is_terminated) && !cn_nbd_server.is_ending) {
			terminate();
		}
		if (coronet_replica_poll(cn_nbd_server.group, 0, &n) != CS_OK) {
			cn_disk_exit(CN_EXIT_FAILED, "the replica has ended: %s",
				coronet_replica_explain(cn_nbd_server.group));
		}
		fds[1].fd = settle_size();
		cn_condition_publish();
		if (cn_blocks_load() >= 50) {
			pthread_cond_signal(&checkpoint_is_due);
		}
		sleep_ns = barriers.due_ns - cn_disk_min(barriers.due_ns, clock_ns());
		sleep_ns = n != 0 ? 0 : sleep_ns ?: POLL_TIMEOUT_MS * UINT64_C(1000000);
		begin_barrier_if_due();
		unlock_and_wake(began_ms);
		if (cn_disk_now_ms() - began_ms >= LONG_POLL_MS) {
			(void)poll(NULL, 0, 1);
		}
		if (sleep_ns != 0) {
			(void)ppoll(fds, 2, &(struct timespec){.tv_nsec = (long)sleep_ns}, NULL);
		}
		pthread_mutex_lock(&cn_nbd_server.lock);
	}
	pthread_mutex_unlock(&cn_nbd_server.lock);
	return arg;
}

/** Requests go on while it waits for the medium. Only then may the log go. */
static void take_checkpoint(void)
{
	const uint64_t n_restores = cn_copy.n_restores;
	const uint64_t index = cn_copy_seal();

	pthread_mutex_unlock(&cn_nbd_server.lock);
	cn_blocks_commit();
	cn_disk_keep_spare(cn_volume_room());
	pthread_mutex_lock(&cn_nbd_server.lock);
	(void)coronet_replica_retain(cn_nbd_server.group, cn_volume_data_len()); /* cannot fail */
	/* At once: a log that outgrows its spare segments has to make and delete files. */
	if (cn_copy.n_restores == n_restores) {
		(void)coronet_replica_stored(cn_nbd_server.group, index);
	}
}

/** Syncs the volume once a second, or when the memory for changes is half full. */
static void *take_checkpoints(void *arg)
{
	pthread_mutex_lock(&cn_nbd_server.lock);
	while (is_running) {
		const struct cn_repair_report report = cn_repair_report();
		struct timespec until;

		(void)coronet_replica_damage(cn_nbd_server.group, report.n_repaired, report.damage,
			report.block * CN_BLOCK_LEN);
		if (!cn_copy.is_clipped) {
			take_checkpoint();
		}
		(void)clock_gettime(CLOCK_MONOTONIC, &until);
		until.tv_sec++;
		if (is_running) {
			(void)pthread_cond_clockwait(
				&checkpoint_is_due, &cn_nbd_server.lock, CLOCK_MONOTONIC, &until);
		}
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
		pthread_create(&checkpointer, NULL, take_checkpoints, NULL) != 0 ||
		!cn_upkeep_start(server_id)) {
		cn_disk_exit(CN_EXIT_FAILED, "cannot start a thread: raise the limit on processes");
	}
	return 0;
}

void cn_nbd_server_stop(void)
{
	cn_upkeep_stop(); /* while the replica still answers the others */
	pthread_mutex_lock(&cn_nbd_server.lock);
	is_running = false;
	pthread_cond_signal(&checkpoint_is_due);
	pthread_mutex_unlock(&cn_nbd_server.lock);
	pthread_join(poller, NULL);
	pthread_join(checkpointer, NULL);
	leave_and_store();
}
