/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Background, pid file, directories. The parent of a daemon waits on a pipe until the child says
 * that it runs, so that whoever started it learns of a failure by its exit status.
 */
#include "apps/coronetd/daemonize.h"

#include "controlplane/storage/durable_file.h"
#include "controlplane/storage/file_health.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

/** Write end of the pipe to the waiting parent; -1: nobody waits. */
static int ready_fd = -1;
static int pid_fd = -1;
/** The second pid file, while its lock is held. */
static const char *second_path;
static int second_fd = -1;
static bool found_stale_pid;

/** The parent's end: waits for the child's word, or for its death. */
static _Noreturn void wait_for_child(int fd, pid_t child)
{
	char word = 1;
	int status = 0;
	ssize_t n;

	do {
		n = read(fd, &word, 1);
	} while (n < 0 && errno == EINTR);
	if (n == 1) {
		_exit(CN_EXIT_OK);
	}
	if (waitpid(child, &status, 0) == child && WIFEXITED(status)) {
		_exit(WEXITSTATUS(status));
	}
	_exit(CN_EXIT_TRANSPORT);
}

static int to_background(void)
{
	int fds[2];
	int null;
	pid_t pid;

	if (pipe2(fds, O_CLOEXEC) != 0) {
		return -errno;
	}
	pid = fork();
	if (pid < 0) {
		int rc = -errno;
		(void)close(fds[0]);
		(void)close(fds[1]);
		return rc;
	}
	if (pid > 0) {
		(void)close(fds[1]);
		wait_for_child(fds[0], pid);
	}
	(void)close(fds[0]);
	ready_fd = fds[1];
	(void)setsid(); /* a fresh child leads no group, so it cannot fail */
	null = open("/dev/null", O_RDWR | O_CLOEXEC);
	if (null >= 0) {
		(void)dup2(null, STDIN_FILENO);
	}
	return 0;
}

static enum cn_exit_status take_pid_file(const char *path, int *fd, char *errbuf, size_t errlen)
{
	struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
	struct stat st;
	char text[32];
	int n = snprintf(text, sizeof text, "%ld\n", (long)getpid());
	int rc;

	*fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0640);
	if (*fd < 0) {
		(void)snprintf(errbuf, errlen, "pid file %s: %s", path, strerrordesc_np(errno));
		return CN_EXIT_PIDFILE;
	}
	if (fcntl(*fd, F_SETLK, &lock) != 0) {
		(void)snprintf(
			errbuf, errlen, "pid file %s is locked: another coronetd is running", path);
		return CN_EXIT_LOCKED;
	}
	found_stale_pid |= fstat(*fd, &st) == 0 && st.st_size != 0;
	rc = ftruncate(*fd, 0) != 0 ? -errno : cn_durable_file_write_all(*fd, text, (size_t)n);
	if (cn_durable_file_is_full(rc)) { /* the lock is what keeps a second daemon out */
		(void)fprintf(stderr, "coronetd: warning: pid file %s stays empty: %s. %s\n", path,
			cn_file_health_cause(-rc), cn_file_health_remedy(-rc));
	} else if (rc != 0) {
		(void)snprintf(errbuf, errlen, "pid file %s: %s", path, strerrordesc_np(-rc));
		(void)unlink(path); /* ours by its lock */
		return CN_EXIT_PIDFILE;
	}
	return CN_EXIT_OK;
}

enum cn_exit_status cn_daemonize(const char *pid_file, bool foreground, char *errbuf, size_t errlen)
{
	if (!foreground) {
		int rc = to_background();
		if (rc != 0) {
			(void)snprintf(
				errbuf, errlen, "cannot daemonize: %s", strerrordesc_np(-rc));
			return CN_EXIT_PIDFILE;
		}
	}
	return take_pid_file(pid_file, &pid_fd, errbuf, errlen);
}

enum cn_exit_status cn_daemonize_second_pid_file(const char *path, char *errbuf, size_t errlen)
{
	enum cn_exit_status status = take_pid_file(path, &second_fd, errbuf, errlen);

	second_path = status == CN_EXIT_OK ? path : NULL;
	return status;
}

bool cn_daemonize_follows_crash(void)
{
	return found_stale_pid;
}

void cn_daemonize_ready(void)
{
	int null;

	if (ready_fd < 0) {
		return;
	}
	if (write(ready_fd, "", 1) != 1) {
		/* The parent was killed: nobody is to be told. */
	}
	(void)close(ready_fd);
	ready_fd = -1;
	null = open("/dev/null", O_RDWR | O_CLOEXEC);
	if (null >= 0) {
		(void)dup2(null, STDOUT_FILENO);
		(void)dup2(null, STDERR_FILENO);
		(void)close(null);
	}
}

void cn_daemonize_end(const char *pid_file, enum cn_exit_status status)
{
	if (second_path != NULL && status != CN_EXIT_KILLED) {
		(void)unlink(second_path);
		(void)close(second_fd);
		second_path = NULL;
	}
	if (pid_fd >= 0 && status != CN_EXIT_KILLED) {
		(void)unlink(pid_file); /* ours by its lock */
		(void)close(pid_fd);
		pid_fd = -1;
	}
}
