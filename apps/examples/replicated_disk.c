/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A replicated disk, as a plugin for nbdkit. Each node keeps the volume in a file, and any node
 * serves it. A write returns once a majority has it on disk, and no read is stale.
 *
 *	cc -shared -fPIC replicated_disk.c -o disk.so $(pkg-config --cflags --libs libcoronet)
 *	nbdkit ./disk.so dir=/var/lib/disk size=10G		on each of three nodes
 *
 * Writes to a disk can be repeated, so a volume may hold committed writes beyond its index: those
 * are applied again before any read. That is why the volume is synced only now and then, and why a
 * snapshot is read from the live file.
 */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE /* NOLINT(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
#endif
#define NBDKIT_API_VERSION 2
#define THREAD_MODEL       NBDKIT_THREAD_MODEL_PARALLEL

#include <coronet/coronet.h>
#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <nbdkit-plugin.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define WRITE_DATA_MAX (CORONET_WRITE_MAX - 4096u)
#define CHUNK_DATA_MAX (CORONET_CHUNK_MAX - 4096u)

/** A write, or a chunk of a snapshot; little-endian. Without data, the range becomes zeros. */
struct extent {
	uint64_t offset, len;
	uint8_t data[];
};

/** What the library has reported of this process's writes, or of its reads. */
struct outcomes {
	uint64_t last; /**< number of the latest */
	uint64_t n_failed;
};

static const char *dir, *group_name = "disk";
static int64_t size;
static uint32_t replicas = 3;
static int volume_fd,
	index_fd; /**< the second file has the index up to which the first is synced */
static pthread_t poller, syncer;

/** Guards the replica and all below. The replica's callbacks run under it. */
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t polled = PTHREAD_COND_INITIALIZER;
static coronet_group_t group;
static struct outcomes writes, reads;
static uint64_t applied, synced, snapshot_at, n_restores;
static bool running;

/** Ends a node whose copy cannot follow the others'. They go on without it. */
__attribute__((noreturn)) static void fail(const char *what, const char *why)
{
	nbdkit_error("%s: %s: %s", dir, what, why);
	_exit(1);
}

/* The replica's callbacks. */

static void put_extent(const struct extent *e, size_t total)
{
	uint64_t offset = total < sizeof *e ? UINT64_MAX : le64toh(e->offset);
	uint64_t len = total < sizeof *e ? 0 : le64toh(e->len);
	int punch = FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE;

	if (offset > (uint64_t)size || len > (uint64_t)size - offset ||
		(total != sizeof *e && total != sizeof *e + len)) {
		fail("a write does not fit the volume", "give all nodes the same size=");
	}
	errno = ENOSPC; /* the cause of a short write */
	if (total == sizeof *e ? fallocate(volume_fd, punch, (off_t)offset, (off_t)len) != 0
			       : pwrite(volume_fd, e->data, len, (off_t)offset) != (ssize_t)len) {
		fail("cannot write the volume", strerror(errno));
	}
}

static void apply(void *context, const struct coronet_write *write)
{
	(void)context;
	put_extent(write->data, write->len);
	applied = write->index;
}

static void write_done(void *context, uint64_t number, cs_error_t result)
{
	(void)context;
	writes = (struct outcomes){number, writes.n_failed + (result != CS_OK)};
}

static void readable(void *context, uint64_t number, cs_error_t result)
{
	(void)context;
	reads = (struct outcomes){number, reads.n_failed + (result != CS_OK)};
}

static bool snapshot_begin(void *context)
{
	(void)context;
	snapshot_at = 0;
	return true;
}

/** Holes are left out. */
static long snapshot_read(void *context, void *buf)
{
	struct extent *e = buf;
	off_t at = lseek(volume_fd, (off_t)snapshot_at, SEEK_DATA);
	ssize_t len;

	(void)context;
	if (at < 0) {
		return errno == ENXIO ? 0 : -1;
	}
	len = pread(volume_fd, e->data, CHUNK_DATA_MAX, at);
	if (len <= 0) {
		return -1;
	}
	snapshot_at = (uint64_t)(at + len);
	*e = (struct extent){htole64((uint64_t)at), htole64((uint64_t)len)};
	return (long)sizeof *e + len;
}

static void snapshot_end(void *context)
{
	(void)context;
}

static void write_index(uint64_t index)
{
	uint64_t word = htole64(index);

	if (pwrite(index_fd, &word, sizeof word, 0) != sizeof word) {
		fail("cannot write the index", strerror(errno));
	}
	synced = index;
}

static void sync_file(int fd)
{
	if (fdatasync(fd) != 0) {
		fail("cannot sync", strerror(errno));
	}
}

/** The index goes first, so that a crash cannot leave it beside an emptied volume. */
static void restore_begin(void *context)
{
	(void)context;
	n_restores++;
	applied = 0;
	write_index(0);
	sync_file(index_fd);
	put_extent(&(struct extent){0, htole64((uint64_t)size)}, sizeof(struct extent));
}

static bool restore_chunk(void *context, const void *data, size_t len)
{
	(void)context;
	put_extent(data, len);
	return true;
}

static void restore_end(void *context)
{
	struct coronet_replica_status status;

	(void)context;
	(void)coronet_replica_status(group, &status);
	applied = status.index;
}

/* The two threads. */

static void *poll_replica(void *arg)
{
	struct pollfd ready = {.events = POLLIN};
	size_t n = 0;

	pthread_mutex_lock(&lock);
	(void)coronet_fd(group, &ready.fd);
	while (running) {
		if (coronet_replica_poll(group, 0, &n) != CS_OK) {
			fail("the replica has ended", coronet_replica_explain(group));
		}
		pthread_mutex_unlock(&lock);
		pthread_cond_broadcast(&polled);
		(void)poll(&ready, 1, n == 0 ? 100 : 0);
		pthread_mutex_lock(&lock);
	}
	pthread_mutex_unlock(&lock);
	return arg;
}

/** Syncs the volume once a second, so that the replica can trim its log. */
static void *sync_volume(void *arg)
{
	pthread_mutex_lock(&lock);
	while (running) {
		uint64_t index = applied;
		uint64_t n_restores_before = n_restores;

		pthread_mutex_unlock(&lock);
		sync_file(volume_fd);
		pthread_mutex_lock(&lock);
		if (index != synced && n_restores == n_restores_before) {
			write_index(index);
		}
		pthread_mutex_unlock(&lock);
		sync_file(index_fd);
		sleep(1);
		pthread_mutex_lock(&lock);
		if (n_restores == n_restores_before) {
			(void)coronet_replica_stored(group, index);
		}
	}
	pthread_mutex_unlock(&lock);
	return arg;
}

/* Requests of NBD clients. Without a majority they wait, as for a disk that is slow. */

/** Waits for the next poll. @return false if the client has gone, or nbdkit is ending */
static bool await_poll(void)
{
	static _Thread_local uint32_t n_calls;

	pthread_cond_wait(&polled, &lock);
	return ++n_calls % 16 != 0 || nbdkit_nanosleep(0, 0) == 0;
}

static bool await_outcome(const struct outcomes *o, uint64_t number)
{
	bool alive = true;

	while (alive && o->last < number) {
		alive = await_poll();
	}
	return alive;
}

/** Sends the range in pieces, and waits for all. data is NULL for zeros. */
static bool commit(const uint8_t *data, uint32_t count, uint64_t offset, struct extent *e)
{
	uint64_t number = 0;

	for (uint32_t at = 0, len; at < count; at += len) {
		len = data != NULL && count - at > WRITE_DATA_MAX ? WRITE_DATA_MAX : count - at;
		*e = (struct extent){htole64(offset + at), htole64(len)};
		if (data != NULL) {
			memcpy(e->data, data + at, len);
		}
		while (coronet_replica_write(
			       group, e, sizeof *e + (data != NULL ? len : 0), &number) != CS_OK) {
			if (!await_poll()) {
				return false;
			}
		}
	}
	return await_outcome(&writes, number);
}

static int disk_pwrite(
	void *handle, const void *buf, uint32_t count, uint64_t offset, uint32_t flags)
{
	static _Thread_local uint64_t message[CORONET_WRITE_MAX / sizeof(uint64_t)];
	uint64_t n_failed;
	bool alive;

	(void)handle;
	(void)flags;
	pthread_mutex_lock(&lock);
	do { /* a write whose outcome is unknown is sent again */
		n_failed = writes.n_failed;
		alive = commit(buf, count, offset, (struct extent *)message);
	} while (alive && writes.n_failed != n_failed);
	pthread_mutex_unlock(&lock);
	return alive ? 0 : -1;
}

static int disk_zero(void *handle, uint32_t count, uint64_t offset, uint32_t flags)
{
	return disk_pwrite(handle, NULL, count, offset, flags);
}

/** Waits until the volume has every write that has returned on any node. */
static bool await_fresh_volume(void)
{
	uint64_t number;

	while (coronet_replica_read(group, &number) != CS_OK) {
		if (!await_poll()) {
			return false;
		}
	}
	return await_outcome(&reads, number);
}

static int disk_pread(void *handle, void *buf, uint32_t count, uint64_t offset, uint32_t flags)
{
	uint64_t n_setbacks;
	bool alive;

	(void)handle;
	(void)flags;
	pthread_mutex_lock(&lock);
	do {
		n_setbacks = reads.n_failed + n_restores;
		alive = await_fresh_volume();
		pthread_mutex_unlock(&lock);
		if (alive && pread(volume_fd, buf, count, (off_t)offset) != count) {
			fail("cannot read the volume", strerror(errno));
		}
		pthread_mutex_lock(&lock);
	} while (alive && reads.n_failed + n_restores != n_setbacks);
	pthread_mutex_unlock(&lock);
	return alive ? 0 : -1;
}

/** Every write that has returned is on the disks of a majority already. */
static int disk_flush(void *handle, uint32_t flags)
{
	(void)handle;
	(void)flags;
	return 0;
}

static int disk_can_fua(void *handle)
{
	(void)handle;
	return NBDKIT_FUA_NATIVE;
}

static int disk_can_multi_conn(void *handle)
{
	(void)handle;
	return 1;
}

static int64_t disk_get_size(void *handle)
{
	(void)handle;
	return size;
}

static void *disk_open(int readonly)
{
	(void)readonly;
	return NBDKIT_HANDLE_NOT_NEEDED;
}

/* Start and end. */

static int disk_config(const char *key, const char *value)
{
	if (strcmp(key, "dir") == 0) {
		dir = nbdkit_absolute_path(value);
		return dir != NULL ? 0 : -1;
	}
	if (strcmp(key, "size") == 0) {
		size = nbdkit_parse_size(value);
		return size >= 0 ? 0 : -1;
	}
	if (strcmp(key, "group") == 0) {
		group_name = value;
		return 0;
	}
	if (strcmp(key, "replicas") == 0) {
		return nbdkit_parse_uint32_t(key, value, &replicas);
	}
	nbdkit_error("unknown parameter %s; see --help", key);
	return -1;
}

static int disk_config_complete(void)
{
	if (dir == NULL || size == 0) {
		nbdkit_error("dir= and size= are required");
		return -1;
	}
	return 0;
}

/** A volume that is missing starts at index 0, and is filled from the log or by another node. */
static int disk_get_ready(void)
{
	int dir_fd = open(dir, O_DIRECTORY | O_CLOEXEC);
	uint64_t word = 0;
	struct stat st;

	if (dir_fd < 0 ||
		(index_fd = openat(dir_fd, "index", O_RDWR | O_CREAT | O_CLOEXEC, 0600)) < 0 ||
		(volume_fd = openat(dir_fd, "volume", O_RDWR | O_CREAT | O_CLOEXEC, 0600)) < 0 ||
		fstat(volume_fd, &st) != 0) {
		fail("cannot open the volume", strerror(errno));
	}
	if (st.st_size == 0 && (ftruncate(index_fd, 0) != 0 || fsync(index_fd) != 0 ||
				       ftruncate(volume_fd, size) != 0 || fsync(dir_fd) != 0)) {
		fail("cannot create the volume", strerror(errno));
	}
	if (st.st_size != 0 && st.st_size != size) {
		fail("the volume has another size", "correct size=, or remove a damaged volume");
	}
	synced = applied =
		pread(index_fd, &word, sizeof word, 0) == sizeof word ? le64toh(word) : 0;
	return close(dir_fd);
}

static int disk_after_fork(void)
{
	char log_dir[4096];
	struct coronet_replica_config config = {.size = sizeof config,
		.replicas = replicas,
		.directory = log_dir,
		.own_state = true,
		.state_index = applied,
		.apply = apply,
		.done = write_done,
		.readable = readable,
		.snapshot_begin = snapshot_begin,
		.snapshot_read = snapshot_read,
		.snapshot_end = snapshot_end,
		.restore_begin = restore_begin,
		.restore_chunk = restore_chunk,
		.restore_end = restore_end};
	cs_error_t err = coronet_join(group_name, &group);

	(void)snprintf(log_dir, sizeof log_dir, "%s/replica", dir);
	if (err != CS_OK) {
		fail("cannot join the group; does coronetd run?", cs_strerror(err));
	}
	if (coronet_replicate(group, &config) != CS_OK) {
		fail("cannot become a replica", coronet_replica_explain(group));
	}
	running = true;
	if (pthread_create(&poller, NULL, poll_replica, NULL) != 0 ||
		pthread_create(&syncer, NULL, sync_volume, NULL) != 0) {
		fail("cannot start a thread", "raise the limit on processes");
	}
	return 0;
}

static void disk_cleanup(void)
{
	pthread_mutex_lock(&lock);
	running = false;
	pthread_mutex_unlock(&lock);
	pthread_join(poller, NULL);
	pthread_join(syncer, NULL);
	(void)coronet_leave(group);
}

static struct nbdkit_plugin plugin = {.name = "coronet",
	.description = "a disk that Coronet replicates",
	.config_help = "dir=DIR     (required) this node's volume and log; it must exist\n"
		       "size=SIZE   (required) of the disk, such as 10G; the same on all nodes\n"
		       "group=NAME  tells the disks of a cluster apart (disk)\n"
		       "replicas=N  with how many nodes the disk begins (3)",
	.config = disk_config,
	.config_complete = disk_config_complete,
	.get_ready = disk_get_ready,
	.after_fork = disk_after_fork,
	.cleanup = disk_cleanup,
	.open = disk_open,
	.get_size = disk_get_size,
	.can_fua = disk_can_fua,
	.can_multi_conn = disk_can_multi_conn,
	.pread = disk_pread,
	.pwrite = disk_pwrite,
	.zero = disk_zero,
	.trim = disk_zero,
	.flush = disk_flush};

struct nbdkit_plugin *plugin_init(void);
NBDKIT_REGISTER_PLUGIN(plugin)
