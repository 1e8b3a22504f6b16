/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The calls of coronet/replica.h on a durable group of one, beside a running daemon: their errors
 * and sentences, a state that is brought along, and threads. Its argument is an empty folder.
 */
#include <coronet/coronet.h>

#include <linux/magic.h>
#include <netinet/in.h>
#include <poll.h>
#include <pthread.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/vfs.h>
#include <time.h>
#include <unistd.h>

#define EXPECT(got, wanted) expect(#got, (long)(got), (long)(wanted), __LINE__)
#define SAYS(words)         EXPECT(strstr(coronet_replica_explain(group), words) != NULL, true)

static coronet_group_t group;
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t changed = PTHREAD_COND_INITIALIZER;
static unsigned n_checks;
static bool leave_in_apply;
static uint64_t n_done, n_readable, last_index, last_time_ns;
/** The state, and its snapshot. */
static uint64_t sum, frozen;
static bool unread;

static void expect(const char *what, long got, long wanted, int line)
{
	if (got != wanted) {
		(void)fprintf(stderr, "line %d: %s is %ld, not %ld. %s\n", line, what, got, wanted,
			coronet_replica_explain(group));
		_exit(1);
	}
	__atomic_add_fetch(&n_checks, 1, __ATOMIC_RELAXED);
}

static void apply(void *context, const struct coronet_write *write)
{
	(void)context;
	sum += write->len;
	last_index = write->index;
	last_time_ns = write->time_ns;
	EXPECT(coronet_replica_poll(group, 0, NULL), CS_ERR_BAD_OPERATION);
	if (leave_in_apply) {
		EXPECT(coronet_leave(group), CS_OK);
	}
}

static void count(uint64_t *counter, uint64_t number, cs_error_t result)
{
	EXPECT(number, ++*counter);
	EXPECT(result, CS_OK);
	(void)pthread_cond_signal(&changed);
}

static void done(void *context, uint64_t number, cs_error_t result)
{
	(void)context;
	count(&n_done, number, result);
}

static void readable(void *context, uint64_t number, cs_error_t result)
{
	(void)context;
	count(&n_readable, number, result);
}

static bool snapshot_begin(void *context)
{
	(void)context;
	frozen = sum;
	unread = true;
	return true;
}

static long snapshot_read(void *context, void *buf)
{
	long len = unread ? (long)sizeof frozen : 0;

	(void)context;
	memcpy(buf, &frozen, sizeof frozen);
	unread = false;
	return len;
}

static void nothing(void *context)
{
	(void)context;
}

static bool restore_chunk(void *context, const void *data, size_t len)
{
	(void)context;
	EXPECT(len, sizeof sum);
	memcpy(&sum, data, sizeof sum);
	return true;
}

static const struct coronet_replica_config good = {.size = sizeof good,
	.replicas = 1,
	.directory = "one",
	.apply = apply,
	.done = done,
	.readable = readable,
	.snapshot_begin = snapshot_begin,
	.snapshot_read = snapshot_read,
	.snapshot_end = nothing,
	.restore_begin = nothing,
	.restore_chunk = restore_chunk};

static void join(const char *name)
{
	cs_error_t rc;

	while ((rc = coronet_join(name, &group)) == CS_ERR_TRY_AGAIN) {
		(void)poll(NULL, 0, 5);
	}
	EXPECT(rc, CS_OK);
	n_done = n_readable = 0;
}

static void poll_until(uint32_t reason)
{
	struct coronet_replica_status status;

	do {
		EXPECT(coronet_replica_poll(group, 10, NULL), CS_OK);
		EXPECT(coronet_replica_status(group, &status), CS_OK);
	} while (status.reason != reason);
	EXPECT(status.state == CORONET_REPLICA_READY, reason == CORONET_REASON_NONE);
}

static void refused(struct coronet_replica_config config, cs_error_t error, const char *words)
{
	EXPECT(coronet_replicate(group, &config), error);
	SAYS(words);
}

static void bad_settings(void)
{
	struct coronet_replica_config c[] = {good, good, good, good, good, good, good};

	c[0].bootstrap = true;
	c[1].state_index = 5;
	c[2].directory = NULL;
	c[2].no_sync = true;
	c[3].directory = "no/parent";
	c[4].directory = ".";
	c[5].size = sizeof good + 8;
	c[6].own_state = c[6].no_sync = true;
	join("one");
	refused(c[0], CS_ERR_INVALID_PARAM, "`bootstrap`");
	refused(c[1], CS_ERR_INVALID_PARAM, "`own_state`");
	refused(c[2], CS_ERR_INVALID_PARAM, "need a `directory`");
	refused(c[3], CS_ERR_ACCESS, "no/parent");
	EXPECT(mkdir("foreign", 0700), 0);
	refused(c[4], CS_ERR_ACCESS, "foreign");
	refused(c[5], CS_ERR_INVALID_PARAM, "`size`");
	refused(c[6], CS_ERR_INVALID_PARAM, "`no_sync`");
	EXPECT(coronet_replica_read(group, NULL), CS_ERR_BAD_OPERATION);

	c[5].size = offsetof(struct coronet_replica_config, no_reply_comparison);
	refused(c[5], CS_ERR_INVALID_PARAM, "rebuild the program");

	c[3].directory = NULL;
	EXPECT(coronet_replicate(group, &c[3]), CS_OK);
	EXPECT(coronet_replica_read(group, NULL), CS_ERR_BAD_OPERATION);
	EXPECT(coronet_replica_stored(group, 0), CS_ERR_BAD_OPERATION);
	EXPECT(coronet_leave(group), CS_OK);
	EXPECT(*coronet_replica_explain(group), '\0');
}

/** A group of one waits for its creation, and then begins from the program's state. */
static void create(void)
{
	join("one");
	EXPECT(coronet_replicate(group, &good), CS_OK);
	poll_until(CORONET_REASON_NEW_GROUP);
	SAYS("coronet replica create");
	EXPECT(coronet_replica_write(group, "x", 1, NULL), CS_ERR_TRY_AGAIN);
	EXPECT(coronet_replica_read(group, NULL), CS_ERR_TRY_AGAIN);
	EXPECT(coronet_replica_create("one", "one"), CS_ERR_BUSY);
	EXPECT(coronet_leave(group), CS_OK);

	EXPECT(coronet_replica_create("one", NULL), CS_ERR_INVALID_PARAM);
	EXPECT(coronet_replica_create("one", "no/parent"), CS_ERR_ACCESS);
	EXPECT(coronet_replica_create("one", "one"), CS_OK);
	EXPECT(coronet_replica_create("one", "one"), CS_ERR_EXIST);
	join("another");
	refused(good, CS_ERR_ACCESS, "one");
	EXPECT(coronet_leave(group), CS_OK);
	sum = 1000;
	join("one");
	EXPECT(coronet_replicate(group, &good), CS_OK);
	poll_until(CORONET_REASON_NONE);
	EXPECT(*coronet_replica_explain(group), '\0');
	EXPECT(sum, 1000);
}

/** An event loop without a timeout: a lost wake-up hangs it. It ends with the replica. */
static void *run_loop(void *arg)
{
	struct pollfd p = {.events = POLLIN};
	cs_error_t rc;
	size_t n;

	(void)pthread_mutex_lock(&lock);
	EXPECT(coronet_fd(group, &p.fd), CS_OK);
	while ((rc = coronet_replica_poll(group, 0, &n)) == CS_OK) {
		(void)pthread_mutex_unlock(&lock);
		EXPECT(n != 0 || poll(&p, 1, -1) == 1, true);
		(void)pthread_mutex_lock(&lock);
	}
	EXPECT(rc, CS_ERR_BAD_HANDLE);
	(void)pthread_mutex_unlock(&lock);
	return arg;
}

static void write_and_read_beside_a_loop(void)
{
	static char big[CORONET_WRITE_MAX + 1];
	pthread_t loop;

	EXPECT(coronet_replica_write(group, big, sizeof big, NULL), CS_ERR_TOO_BIG);
	EXPECT(coronet_replica_stored(group, 1), CS_ERR_BAD_OPERATION);
	EXPECT(pthread_create(&loop, NULL, run_loop, NULL), 0);
	for (uint64_t i = 1; i <= 40; i++) {
		const uint64_t *counter = i % 2 != 0 ? &n_done : &n_readable;
		uint64_t number = 0;

		(void)poll(NULL, 0, 2); /* the loop falls asleep */
		(void)pthread_mutex_lock(&lock);
		EXPECT(i % 2 != 0 ? coronet_replica_write(
					    group, big, i == 1 ? sizeof big - 1 : 0, &number)
				  : coronet_replica_read(group, &number),
			CS_OK);
		while (*counter != number) {
			(void)pthread_cond_wait(&changed, &lock);
		}
		(void)pthread_mutex_unlock(&lock);
	}
	(void)pthread_mutex_lock(&lock);
	EXPECT(labs((long)(last_time_ns / 1000000000) - time(NULL)) < 600, true);
	leave_in_apply = true;
	EXPECT(coronet_replica_write(group, "xy", 2, NULL), CS_OK);
	(void)pthread_mutex_unlock(&lock);
	EXPECT(pthread_join(loop, NULL), 0);
	leave_in_apply = false;
}

/** The snapshot of the state that was brought along and the log give the same state and times. */
static void restart(void)
{
	uint64_t index = last_index;
	uint64_t time_ns = last_time_ns;

	sum = last_index = last_time_ns = 0;
	join("one");
	EXPECT(coronet_replicate(group, &good), CS_OK);
	poll_until(CORONET_REASON_NONE);
	EXPECT(sum, 1000 + CORONET_WRITE_MAX + 2);
	EXPECT(last_index, index);
	EXPECT(last_time_ns, time_ns);
	EXPECT(coronet_leave(group), CS_OK);
}

static _Thread_local unsigned n_yields;

/** Takes the place of the C library's, also in libcoronet. */
__attribute__((visibility("default"))) int sched_yield(void)
{
	n_yields++;
	return (int)syscall(SYS_sched_yield);
}

/** @return whether the polls up to an empty one have yielded */
static bool yields_with(int timeout_ms)
{
	n_yields = 0;
	for (size_t n = 1; n != 0;) {
		EXPECT(coronet_replica_poll(group, timeout_ms, &n), CS_OK);
	}
	return n_yields != 0;
}

static void busy_polling(int policy, bool expected)
{
	EXPECT(sched_setscheduler(0, policy, &(struct sched_param){0}), 0);
	join("one");
	EXPECT(coronet_replicate(group, &good), CS_OK);
	EXPECT(yields_with(0), false);
	EXPECT(yields_with(1), expected);
	EXPECT(coronet_leave(group), CS_OK);
}

static _Thread_local unsigned n_file_writes, n_epolls;

__attribute__((visibility("default"))) ssize_t pwritev2(
	int fd, const struct iovec *iodev, int count, off_t offset, int flags)
{
	n_file_writes++;
	return syscall(SYS_pwritev2, fd, iodev, count, offset, 0, flags);
}

__attribute__((visibility("default"))) int epoll_wait(
	int epfd, struct epoll_event *events, int maxevents, int timeout)
{
	n_epolls++;
	return epoll_pwait(epfd, events, maxevents, timeout, NULL);
}

static void begin(const char *name, struct coronet_replica_config config)
{
	EXPECT(coronet_replica_create(name, config.directory), CS_OK);
	join(name);
	EXPECT(coronet_replicate(group, &config), CS_OK);
	poll_until(CORONET_REASON_NONE);
}

/** The caller's thread writes to memory, and never to a disk, which may hang. */
static void appends_in(const char *name, const char *directory)
{
	struct coronet_replica_config config = good;
	struct statfs fs;

	config.directory = directory;
	begin(name, config);
	EXPECT(statfs(directory, &fs), 0);
	n_file_writes = 0;
	for (uint64_t i = 1; i <= 50; i++) {
		EXPECT(coronet_replica_write(group, "x", 1, NULL), CS_OK);
		while (n_done != i) {
			EXPECT(coronet_replica_poll(group, -1, NULL), CS_OK);
		}
	}
	EXPECT(n_file_writes != 0, fs.f_type == TMPFS_MAGIC);
	EXPECT(coronet_leave(group), CS_OK);
}

static long now_ms(void)
{
	struct timespec now;

	EXPECT(clock_gettime(CLOCK_MONOTONIC, &now), 0);
	return now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

/** A port without connections costs a poll no system call, and still ends a sleep. */
static void unused_port(void)
{
	const struct sockaddr_in port = {AF_INET, htons(7100), {htonl(INADDR_LOOPBACK)}, {0}};
	const int client = socket(AF_INET, SOCK_STREAM, 0);
	struct coronet_replica_config config = good;
	long began;
	size_t n;

	config.directory = "port";
	config.listen = "127.0.0.1:7100";
	config.cleartext = true;
	begin("port", config);
	began = now_ms();
	n_epolls = 0;
	for (unsigned i = 0; i < 10000; i++) {
		EXPECT(coronet_replica_poll(group, 0, NULL), CS_OK);
	}
	EXPECT(n_epolls <= now_ms() - began + 2, true);
	for (unsigned i = 0; i < 100; i++) {
		(void)coronet_wait(
			group, 0); /* however it ends, a connection might have ended it */
		n_epolls = 0;
		EXPECT(coronet_replica_poll(group, 0, NULL), CS_OK);
		EXPECT(n_epolls, 1);
	}
	EXPECT(connect(client, (const struct sockaddr *)&port, sizeof port), 0);
	EXPECT(coronet_wait(group, -1), CS_OK);
	EXPECT(coronet_replica_poll(group, 0, &n), CS_OK);
	EXPECT(n != 0, true);
	EXPECT(coronet_leave(group), CS_OK);
	EXPECT(close(client), 0);
}

static void repeated_setting_ends_no_sleep(void)
{
	struct coronet_replica_config config = good;
	unsigned n_timeouts = 0;

	config.directory = "sleeps";
	begin("sleeps", config);
	for (unsigned i = 0; i < 50; i++) {
		for (size_t n = 1; n != 0;) {
			EXPECT(coronet_replica_poll(group, 0, &n), CS_OK);
		}
		EXPECT(coronet_replica_retain(group, 1 << 20), CS_OK);
		n_timeouts += coronet_wait(group, 1) == CS_ERR_TIMEOUT;
	}
	EXPECT(n_timeouts != 0, true);
	EXPECT(coronet_leave(group), CS_OK);
}

int main(int argc, char **argv)
{
	EXPECT(argc == 2 && chdir(argv[1]) == 0, true);
	bad_settings();
	create();
	write_and_read_beside_a_loop();
	restart();
	appends_in("disk", "disk");
	appends_in("memory", "/dev/shm/memory");
	unused_port();
	repeated_setting_ends_no_sleep();
	busy_polling(SCHED_OTHER, true);
	busy_polling(SCHED_BATCH, false);
	printf("%u checks of the calls\n", n_checks);
	return 0;
}
