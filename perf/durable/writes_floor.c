/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The limit of a replicated log on this disk, as a contender of writes.h: three processes append to
 * a log each in `dir`, with no network and no protocol. An append is a direct, synced write over
 * blocks that were written before. A write ends when this process and one other have made it.
 */
#include "apps/bench/writes/writes.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <semaphore.h>
#include <signal.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <unistd.h>

#define LOG_LEN     (64u << 20)
#define N_FOLLOWERS 2u

static struct {
	sem_t wanted[N_FOLLOWERS]; /**< posted for each write */
	sem_t made;                /**< posted for each append of a follower */
	_Atomic uint64_t n_made[N_FOLLOWERS];
	_Atomic size_t len;
} * shared;

static _Alignas(4096) uint8_t batch[WRITES_SIZE_MAX];
static int log_fd;
static size_t offset;
static uint64_t n_wanted;
static bool is_pending;

static void check(bool ok, const char *what)
{
	if (!ok) {
		writes_fail(what, strerror(errno));
	}
}

static void append(size_t len)
{
	offset = offset + len <= LOG_LEN ? offset : 0;
	check(pwrite(log_fd, batch, len, (off_t)offset) == (ssize_t)len, "write");
	offset += len;
}

static void open_log(void)
{
	log_fd = open(writes_option("dir", "."), O_TMPFILE | O_WRONLY | O_DIRECT | O_DSYNC, 0600);
	check(log_fd >= 0 && posix_fallocate(log_fd, 0, LOG_LEN) == 0, "open");
	while (offset < LOG_LEN) {
		append(sizeof batch);
	}
}

static _Noreturn void follow(unsigned me)
{
	check(prctl(PR_SET_PDEATHSIG, SIGKILL) == 0, "prctl");
	open_log();
	for (;;) {
		check(sem_post(&shared->made) == 0 && sem_wait(&shared->wanted[me]) == 0, "wait");
		append(shared->len);
		shared->n_made[me]++;
	}
}

void contender_open(void)
{
	shared = mmap(
		NULL, sizeof *shared, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	check(shared != MAP_FAILED && sem_init(&shared->made, 1, 0) == 0, "mmap");
	memset(batch, 0x5a, sizeof batch);
	for (unsigned i = 0; i < N_FOLLOWERS; i++) {
		const pid_t pid = sem_init(&shared->wanted[i], 1, 0) == 0 ? fork() : -1;

		check(pid >= 0, "fork");
		if (pid == 0) {
			follow(i);
		}
	}
	open_log();
	for (unsigned i = 0; i < N_FOLLOWERS; i++) {
		check(sem_wait(&shared->made) == 0, "wait");
	}
}

bool contender_leads(void)
{
	return true;
}

bool contender_write(const void *data, size_t len)
{
	(void)data;
	if (is_pending) {
		return false;
	}
	is_pending = true;
	shared->len = len;
	return true;
}

void contender_poll(int timeout_ms)
{
	if (!is_pending) {
		(void)poll(NULL, 0, timeout_ms);
		return;
	}
	n_wanted++;
	for (unsigned i = 0; i < N_FOLLOWERS; i++) {
		check(sem_post(&shared->wanted[i]) == 0, "post");
	}
	append(shared->len);
	while (shared->n_made[0] < n_wanted && shared->n_made[1] < n_wanted) {
		check(sem_wait(&shared->made) == 0, "wait");
	}
	is_pending = false;
	writes_ended(true);
	writes_committed();
}
