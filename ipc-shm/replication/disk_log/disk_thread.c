/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The threads of a store. Requests pass through one array with three counters: submitted, executed
 * and taken. A side that is about to sleep says so in a flag and then looks at the other side's
 * counter once more; sequential consistency makes at least one of the two see the other.
 */
#include "ipc-shm/replication/disk_log/disk_thread.h"

#include "ipc-shm/replication/disk_log/thread_placement.h"
#include "rings/base/assert.h"
#include "rings/base/clock.h"
#include "rings/wake/slice.h"
#include "rings/wake/thread.h"

#include <errno.h>
#include <poll.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/random.h>
#include <sys/resource.h>
#include <unistd.h>

/** After so long without a request, the disk counts as idle. */
#define IDLE_NS CN_MS(10)

struct worker {
	pthread_t thread;
	bool started;
	sem_t wake;
	atomic_bool asleep;
};

struct cn_disk_thread {
	struct cn_fs *fs;
	struct cn_store *store;
	struct cn_store_request *queue[CN_DISK_QUEUE_MAX];
	_Atomic uint64_t submitted;
	_Atomic uint64_t executed;
	uint64_t taken;
	uint64_t uncleared; /**< armings that no read of the eventfd has answered yet */
	atomic_bool stopping;
	atomic_bool armed; /**< the owner may be asleep on the eventfd */
	int eventfd;
	struct worker requests;
	struct worker maintenance;
	_Atomic enum cn_store_urgency wake_at; /**< the least for which maintenance is woken */
};

static void wake(struct worker *worker)
{
	if (atomic_load(&worker->asleep) && atomic_exchange(&worker->asleep, false)) {
		(void)sem_post(&worker->wake); /* it cannot overflow: there is one for each sleep */
	}
}

static bool is_woken_by(struct worker *worker, cn_ns deadline)
{
	const struct timespec at = {(time_t)(deadline / CN_SEC(1)), (long)(deadline % CN_SEC(1))};

	return (deadline == CN_NEVER ? sem_wait(&worker->wake)
				     : sem_clockwait(&worker->wake, CLOCK_MONOTONIC, &at)) == 0;
}

/** @param deadline CN_NEVER: none */
static void sleep_unless(struct cn_disk_thread *disk, struct worker *worker,
	bool (*has_work)(const struct cn_disk_thread *disk), cn_ns deadline)
{
	atomic_store(&worker->asleep, true);
	if (!has_work(disk) && !atomic_load(&disk->stopping) && is_woken_by(worker, deadline)) {
		return;
	}
	/* Whoever has cleared the flag posts, and that post must not end the next sleep. */
	if (!atomic_exchange(&worker->asleep, false)) {
		while (sem_wait(&worker->wake) < 0) {
			cn_assert(errno == EINTR);
		}
	}
}

static bool has_request(const struct cn_disk_thread *disk)
{
	/* In this order, since the owner raises `executed` first when it executes a request. */
	const uint64_t submitted = atomic_load(&disk->submitted);

	return submitted > atomic_load(&disk->executed);
}

void cn_disk_thread_wake(struct cn_disk_thread *disk)
{
	if (atomic_load(&disk->armed) && atomic_exchange(&disk->armed, false)) {
		(void)eventfd_write(disk->eventfd, 1); /* it cannot overflow: arming clears it */
	}
}

static void complete(struct cn_disk_thread *disk)
{
	atomic_fetch_add(&disk->executed, 1);
	cn_disk_thread_wake(disk);
}

static bool has_maintenance(const struct cn_disk_thread *disk)
{
	/* The first load orders the rest after the work that the last completion has asked for. */
	(void)atomic_load(&disk->executed);
	return cn_store_maintenance_due(disk->store) >= atomic_load(&disk->wake_at);
}

static void *run_requests(void *arg)
{
	struct cn_disk_thread *disk = arg;

	cn_slice_ask(CN_SLICE_SHORT); /* or each append waits twice behind threads that poll */
	for (;;) {
		const bool stopping = atomic_load(&disk->stopping);

		if (has_request(disk)) {
			cn_store_execute(disk->store,
				disk->queue[atomic_load(&disk->executed) % CN_DISK_QUEUE_MAX]);
			complete(disk);
			if (has_maintenance(disk)) {
				wake(&disk->maintenance);
			}
		} else if (stopping) {
			cn_store_finish(disk->store);
			return NULL;
		} else {
			sleep_unless(disk, &disk->requests, has_request, CN_NEVER);
		}
	}
}

static void *run_maintenance(void *arg)
{
	struct cn_disk_thread *disk = arg;
	uint64_t submitted = 0;
	cn_ns idle_at = 0;

	while (!atomic_load(&disk->stopping)) {
		const enum cn_store_urgency due = cn_store_maintenance_due(disk->store);

		if (submitted != atomic_load(&disk->submitted) || has_request(disk)) {
			submitted = atomic_load(&disk->submitted);
			idle_at = cn_clock_now() + IDLE_NS;
		}
		if (due == CN_DUE_NEVER) {
			atomic_store(&disk->wake_at, CN_DUE_WHEN_IDLE);
			sleep_unless(disk, &disk->maintenance, has_maintenance, CN_NEVER);
		} else if (due == CN_DUE_WHEN_IDLE && cn_clock_now() < idle_at) {
			atomic_store(&disk->wake_at, CN_DUE_NOW);
			sleep_unless(disk, &disk->maintenance, has_maintenance, idle_at);
		} else {
			(void)cn_store_maintain(disk->store); /* the next round asks again */
		}
	}
	return NULL;
}

static int start(
	struct cn_disk_thread *disk, struct worker *worker, void *(*run)(void *), const char *name)
{
	int rc;

	(void)sem_init(&worker->wake, 0, 0); /* it cannot fail with these values */
	rc = cn_thread_start(&worker->thread, NULL, run, disk);
	worker->started = rc == 0;
	if (rc == 0) {
		(void)pthread_setname_np(worker->thread, name); /* only for ps and debuggers */
	}
	return rc;
}

static void join(struct worker *worker)
{
	if (worker->started) {
		wake(worker);
		(void)pthread_join(worker->thread, NULL);
	}
}

static int start_all(struct cn_disk_thread *disk, const char *path,
	struct cn_store_options *options, char text[CN_STORE_TEXT_MAX])
{
	int rc = cn_fs_posix_open(path, true, &disk->fs);

	if (rc < 0) {
		return rc;
	}
	disk->eventfd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	if (disk->eventfd < 0 || getrandom(&options->random, sizeof options->random, 0) < 0) {
		return -errno;
	}
	rc = cn_store_open(disk->fs, options, text, &disk->store);
	if (rc == 0) {
		cn_fs_posix_make_private(disk->fs);
	}
	rc = rc < 0 ? rc : start(disk, &disk->requests, run_requests, "coronet-disk");
	rc = rc < 0 ? rc : start(disk, &disk->maintenance, run_maintenance, "coronet-files");
	if (rc == 0 && (cn_thread_placement_apply(disk->requests.thread) < 0 ||
			       cn_thread_placement_apply(disk->maintenance.thread) < 0)) {
		(void)snprintf(text, CN_STORE_TEXT_MAX,
			CN_DISK_CPUS_VARIABLE
			" must list CPUs that the process may use, as in 0,4-7");
		return -EINVAL;
	}
	return rc;
}

static void explain_failure(const char *path, int error, char text[CN_STORE_TEXT_MAX])
{
	/* The store's own texts for these two have a remedy. */
	const char *remedy =
		error == EEXIST || error == EWOULDBLOCK ? NULL : cn_store_remedy(error);

	if (text[0] == '\0') {
		(void)snprintf(text, CN_STORE_TEXT_MAX, "%s: cannot open: %s", path,
			strerrordesc_np(error));
	}
	if (remedy != NULL) {
		const size_t len = strlen(text);

		(void)snprintf(text + len, CN_STORE_TEXT_MAX - len, ". %s.", remedy);
	}
}

int cn_disk_thread_open(const char *path, const struct cn_store_options *options,
	char text[CN_STORE_TEXT_MAX], struct cn_disk_thread **ret)
{
	struct cn_disk_thread *disk = calloc(1, sizeof *disk);
	struct cn_store_options own = *options;
	int rc = -ENOMEM;

	text[0] = '\0';
	if (disk != NULL) {
		disk->eventfd = -1;
		rc = start_all(disk, path, &own, text);
	}
	if (rc < 0) {
		explain_failure(path, -rc, text);
		cn_disk_thread_close(disk);
		return rc;
	}
	*ret = disk;
	return 0;
}

void cn_disk_thread_close(struct cn_disk_thread *disk)
{
	if (disk == NULL) {
		return;
	}
	atomic_store(&disk->stopping, true);
	join(&disk->requests);
	join(&disk->maintenance);
	cn_store_close(disk->store);
	cn_fs_posix_close(disk->fs);
	if (disk->eventfd >= 0) {
		(void)close(disk->eventfd);
	}
	free(disk);
}

/** A write beyond RLIMIT_FSIZE raises SIGXFSZ, which only the disk's threads are sure to block. */
static bool caller_may_write(void)
{
	struct rlimit limit;

	return getrlimit(RLIMIT_FSIZE, &limit) == 0 && limit.rlim_cur > UINT32_MAX;
}

void cn_disk_thread_submit(struct cn_disk_thread *disk, struct cn_store_request *request)
{
	const uint64_t submitted = atomic_load_explicit(&disk->submitted, memory_order_relaxed);

	cn_assert(submitted - disk->taken < CN_DISK_QUEUE_MAX);
	disk->queue[submitted % CN_DISK_QUEUE_MAX] = request;
	/* While no request is open the store is ours, and two hand-overs take longer than a copy.
	 */
	if (!has_request(disk) && cn_store_is_quick(disk->store, request) && caller_may_write()) {
		cn_store_execute(disk->store, request);
		complete(disk);
		atomic_store(&disk->submitted, submitted + 1);
		return;
	}
	atomic_store(&disk->submitted, submitted + 1);
	wake(&disk->requests);
}

struct cn_formatted *cn_disk_thread_format_ahead(
	struct cn_disk_thread *disk, const void *entries, size_t len)
{
	return cn_store_format_ahead(disk->store, entries, len);
}

struct cn_store_request *cn_disk_thread_take(struct cn_disk_thread *disk)
{
	if (disk->taken == atomic_load(&disk->executed)) {
		return NULL;
	}
	return disk->queue[disk->taken++ % CN_DISK_QUEUE_MAX];
}

void cn_disk_thread_drain(struct cn_disk_thread *disk)
{
	while (disk != NULL && disk->taken != atomic_load(&disk->submitted)) {
		if (cn_disk_thread_take(disk) == NULL && cn_disk_thread_arm(disk)) {
			(void)poll(&(struct pollfd){.fd = disk->eventfd, .events = POLLIN}, 1, -1);
		}
	}
}

bool cn_disk_thread_arm(struct cn_disk_thread *disk)
{
	eventfd_t count;

	/* The read is saved while the only arming is still in force. */
	if (disk->uncleared > (atomic_load(&disk->armed) ? 1u : 0u) &&
		eventfd_read(disk->eventfd, &count) == 0) {
		disk->uncleared -= count;
	}
	if (!atomic_exchange(&disk->armed, true)) {
		disk->uncleared++;
	}
	return disk->taken == atomic_load(&disk->executed);
}

void cn_disk_thread_disarm(struct cn_disk_thread *disk)
{
	if (atomic_load(&disk->armed) && atomic_exchange(&disk->armed, false)) {
		disk->uncleared--;
	}
}

int cn_disk_thread_fd(const struct cn_disk_thread *disk)
{
	return disk->eventfd;
}
