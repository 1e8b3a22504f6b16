/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The daemon's side of coronet-watch; see watcher.h. The watcher is a program of its own and not a
 * fork, so it shares no memory with the daemon, and tools that look for the daemon by name or by
 * executable find one process.
 */
#include "controlplane/host/watcher/watcher.h"

#include "controlplane/host/watcher/watcher_proto.h"
#include "controlplane/log/log.h"

#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/wait.h>
#include <unistd.h>

static void log_missing(const char *why)
{
	cn_log(CN_LOG_MAIN, LOG_WARNING,
		"coronet-watch is not running (%s). If this daemon is killed, the other nodes "
		"notice only after totem.token. Restart the daemon to start it again.",
		why);
}

/** @param ret [PATH_MAX] @return 0; -errno */
static int find_program(char *ret)
{
	ssize_t len = readlink("/proc/self/exe", ret, PATH_MAX - sizeof CN_WATCHER_NAME);
	char *slash = len > 0 ? memrchr(ret, '/', (size_t)len) : NULL;

	if (slash == NULL) {
		return len < 0 ? -errno : -ENOENT;
	}
	memcpy(slash + 1, CN_WATCHER_NAME, sizeof CN_WATCHER_NAME);
	return 0;
}

/**
 * The watcher blocks all signals and has a process group of its own, so that it outlasts what a
 * service manager or a terminal sends to the daemon and its children.
 *
 * @return 0; an errno, as posix_spawn() does
 */
static int set_attributes(posix_spawnattr_t *attr, posix_spawn_file_actions_t *files, int input)
{
	sigset_t all;
	int err = posix_spawnattr_setflags(attr, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETPGROUP);

	(void)sigfillset(&all);
	err = err != 0 ? err : posix_spawnattr_setsigmask(attr, &all);
	err = err != 0 ? err : posix_spawn_file_actions_adddup2(files, input, STDIN_FILENO);
	return err;
}

/** @return 0; -errno */
static int spawn(const char *path, int input, pid_t *ret)
{
	char name[] = CN_WATCHER_NAME;
	char *const argv[] = {name, NULL};
	char *const envp[] = {NULL};
	posix_spawn_file_actions_t files;
	posix_spawnattr_t attr;
	int err = posix_spawnattr_init(&attr);

	if (err != 0) {
		return -err;
	}
	err = posix_spawn_file_actions_init(&files);
	if (err == 0) {
		err = set_attributes(&attr, &files, input);
		err = err != 0 ? err : posix_spawn(ret, path, &files, &attr, argv, envp);
		(void)posix_spawn_file_actions_destroy(&files);
	}
	(void)posix_spawnattr_destroy(&attr);
	return -err;
}

static void fill_notice(
	const struct cn_watcher *w, const struct cn_conf *conf, struct cn_watcher_msg *m)
{
	struct cn_ended ended = {
		.nodeid = conf->nodes[conf->local].nodeid, .incarnation = w->incarnation};
	struct cn_knet_notice_sender from = {
		.node = (uint16_t)ended.nodeid, .key = w->keys->sealer, .epoch = w->keys->epoch};
	uint8_t message[CN_ENDED_LEN];

	cn_ended_encode(&ended, message);
	if (cn_conf_is_knet(conf)) {
		m->notice_len = cn_knet_notice_seal(&from, message, sizeof message, m->notice);
	} else {
		memcpy(m->notice, message, sizeof message);
		m->notice_len = sizeof message;
	}
}

static void fill_link(const struct cn_conf *conf, uint32_t link, struct cn_watcher_msg *m)
{
	(void)snprintf(m->zone[link], sizeof m->zone[link], "%s", cn_conf_zone(conf, link));
	m->local[link] = conf->link[link].bind;
	cn_conf_addr_set_port(&m->local[link], 0); /* the daemon's stays free for its successor */
	for (size_t i = 0; i < conf->n_nodes; i++) {
		const union cn_conf_sockaddr *peer = &conf->nodes[i].ring[link].sa;

		if (i != conf->local && peer->sa.sa_family != AF_UNSPEC) {
			m->peers[m->n_peers++] =
				(struct cn_watcher_peer){.link = link, .addr = *peer};
		}
	}
}

/** @return 0; -errno */
static int send_settings(const struct cn_watcher *w, const struct cn_conf *conf)
{
	struct cn_watcher_msg *m = calloc(1, sizeof *m);
	int rc;

	if (m == NULL) {
		return -ENOMEM;
	}
	m->daemon = getpid();
	m->dscp = conf->totem.ip_dscp;
	fill_notice(w, conf, m);
	for (uint32_t link = 0; link < (cn_conf_is_knet(conf) ? CN_CONF_LINKS : 1); link++) {
		fill_link(conf, link, m);
	}
	rc = send(w->fd, m, CN_WATCHER_MSG_LEN(m->n_peers), MSG_DONTWAIT | MSG_NOSIGNAL) < 0
		     ? -errno
		     : 0;
	free(m);
	return rc;
}

void cn_watcher_start(struct cn_watcher *w, const struct cn_conf *conf, const struct cn_rekey *keys,
	uint64_t incarnation, int epfd, uint32_t tag)
{
	struct epoll_event ev = {.events = EPOLLRDHUP, .data.u32 = tag};
	char path[PATH_MAX] = "/proc/self/exe";
	char why[PATH_MAX + 64];
	int fds[2];
	int rc = find_program(path);

	if (rc == 0 && socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, fds) != 0) {
		rc = -errno;
	} else if (rc == 0) {
		*w = (struct cn_watcher){.fd = fds[0], .incarnation = incarnation, .keys = keys};
		rc = epoll_ctl(epfd, EPOLL_CTL_ADD, w->fd, &ev) == 0 ? send_settings(w, conf)
								     : -errno;
		rc = rc == 0 ? spawn(path, fds[1], &w->pid) : rc;
		(void)close(fds[1]);
		if (rc != 0) {
			(void)close(w->fd);
			*w = (struct cn_watcher){0};
		}
	}
	if (rc != 0) {
		(void)snprintf(why, sizeof why, "%s: %s", path, strerrordesc_np(-rc));
		log_missing(why);
	}
}

void cn_watcher_reconf(struct cn_watcher *w, const struct cn_conf *conf)
{
	if (w->pid != 0 && send_settings(w, conf) != 0) {
		cn_watcher_stop(w);
		log_missing("it did not accept the new node list");
	}
}

/** @return the status of waitpid() */
static int reap(struct cn_watcher *w)
{
	int status = 0;

	while (waitpid(w->pid, &status, 0) < 0 && errno == EINTR) {
	}
	(void)close(w->fd);
	*w = (struct cn_watcher){0};
	return status;
}

void cn_watcher_lost(struct cn_watcher *w)
{
	char why[64];
	int status;

	if (w->pid == 0) {
		return; /* stopped since the event was fetched */
	}
	status = reap(w);
	if (WIFSIGNALED(status)) {
		(void)snprintf(why, sizeof why, "it was killed by signal %d", WTERMSIG(status));
	} else if (WEXITSTATUS(status) == CN_WATCHER_CANNOT_WAIT) {
		(void)snprintf(why, sizeof why, "it needs pidfd_open(2), from Linux 5.3");
	} else {
		(void)snprintf(why, sizeof why, "it exited with status %d", WEXITSTATUS(status));
	}
	log_missing(why);
}

void cn_watcher_stop(struct cn_watcher *w)
{
	if (w->pid != 0) {
		(void)kill(w->pid, SIGKILL); /* not reaped yet, so the id is still its own */
		(void)reap(w);
	}
}
