/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The daemon's side of coronet-watch; see watcher.h. The watcher is a program of its own and not a
 * fork, so it has none of the daemon's keys, and tools that look for the daemon by name or by
 * executable find one process.
 */
#include "controlplane/host/watcher/watcher.h"

#include "controlplane/config/apply/conf_watch.h"
#include "controlplane/log/log.h"
#include "rings/base/descriptor.h"
#include "rings/base/ids.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

/** Longest wait for a watcher to send its notices, which takes it 30 ms [ms]. */
#define REPORT_MS 1000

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
static int set_attributes(
	posix_spawnattr_t *attr, posix_spawn_file_actions_t *files, int input, int output)
{
	sigset_t all;
	int err = posix_spawnattr_setflags(attr, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETPGROUP);

	(void)sigfillset(&all);
	err = err != 0 ? err : posix_spawnattr_setsigmask(attr, &all);
	err = err != 0 ? err : posix_spawn_file_actions_adddup2(files, input, STDIN_FILENO);
	err = err != 0 ? err : posix_spawn_file_actions_adddup2(files, output, STDOUT_FILENO);
	return err;
}

/** @return 0; -errno */
static int spawn(const char *path, int input, int output, pid_t *ret)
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
		err = set_attributes(&attr, &files, input, output);
		err = err != 0 ? err : posix_spawn(ret, path, &files, &attr, argv, envp);
		(void)posix_spawn_file_actions_destroy(&files);
	}
	(void)posix_spawnattr_destroy(&attr);
	return -err;
}

static void seal(const struct cn_rekey *keys, const struct cn_conf *conf, uint64_t incarnation,
	struct cn_watcher_datagrams *ret)
{
	struct cn_ended ended = {
		.nodeid = conf->nodes[conf->local].nodeid, .incarnation = incarnation};
	struct cn_knet_notice_sender from = {.node = (uint16_t)ended.nodeid,
		.key = keys->sealer,
		.epoch = keys->epoch,
		.is_probe = incarnation == CN_ENDED_PROBE};
	uint8_t message[CN_ENDED_LEN];

	ret->watch_len = cn_notice_wire_seal(from.key, &ended, ret->watch);
	cn_ended_encode(&ended, message);
	if (cn_conf_is_knet(conf)) {
		ret->ring_len = cn_knet_notice_seal(&from, message, sizeof message, ret->ring);
	} else if (conf->totem.transport == CN_CONF_RDMA) { /* for cn_conf_watch_standby() */
		_Static_assert(sizeof ret->ring >= sizeof ret->watch, "the notice fits");
		memcpy(ret->ring, ret->watch, ret->watch_len);
		ret->ring_len = ret->watch_len;
	} else {
		memcpy(ret->ring, message, sizeof message);
		ret->ring_len = sizeof message;
	}
}

static void fill_link(
	struct cn_watcher *w, const struct cn_conf *conf, uint32_t link, struct cn_watcher_msg *m)
{
	(void)snprintf(m->zone[link], sizeof m->zone[link], "%s", cn_conf_zone(conf, link));
	m->local[link] = conf->link[link].bind;
	cn_conf_addr_set_port(&m->local[link], 0); /* the daemon's stays free for its successor */
	for (size_t i = 0; i < conf->n_nodes; i++) {
		const union cn_conf_sockaddr *peer = &conf->nodes[i].ring[link].sa;

		if (i != conf->local && peer->sa.sa_family != AF_UNSPEC) {
			w->node_of[m->n_peers] = conf->nodes[i].nodeid;
			m->peers[m->n_peers++] =
				(struct cn_watcher_peer){.link = link, .addr = *peer};
		}
	}
}

static void fill_watch_link(
	struct cn_watcher *w, const struct cn_conf *conf, struct cn_watcher_msg *m)
{
	union cn_conf_sockaddr *local = &m->local[CN_WATCHER_WATCH_LINK];

	*local = cn_conf_watch_addr(conf, &conf->nodes[conf->local]);
	if (local->sa.sa_family == AF_UNSPEC) {
		return;
	}
	cn_conf_addr_set_port(local, 0);
	for (size_t i = 0; i < conf->n_nodes; i++) {
		const union cn_conf_sockaddr peer = cn_conf_watch_addr(conf, &conf->nodes[i]);

		if (i != conf->local && peer.sa.sa_family == local->sa.sa_family) {
			w->node_of[m->n_peers] = conf->nodes[i].nodeid;
			m->peers[m->n_peers++] = (struct cn_watcher_peer){
				.link = CN_WATCHER_WATCH_LINK, .addr = peer};
		}
	}
}

void cn_watcher_reconf(struct cn_watcher *w, const struct cn_conf *conf)
{
	struct cn_watcher_msg *m;

	if (w->page == NULL) {
		return;
	}
	m = &w->page->msg[!w->page->current];
	memset(m, 0, offsetof(struct cn_watcher_msg, peers));
	m->dscp = conf->totem.ip_dscp;
	seal(w->conf.keys, conf, w->conf.incarnation, &m->datagrams);
	seal(w->conf.keys, conf, CN_ENDED_PROBE, &w->probe);
	fill_watch_link(w, conf, m);
	if (cn_conf_watch_standby(conf, &conf->nodes[conf->local]).sa.sa_family != AF_UNSPEC) {
		fill_link(w, conf, 1, m);
	}
	for (uint32_t link = 0; link < CN_CONF_LINKS && w->conf.uses_links; link++) {
		if (link == 0 || conf->link[link].has_addresses) {
			fill_link(w, conf, link, m);
		}
	}
	/* Pairs with the watcher's lock of the mutex. */
	__atomic_store_n(&w->page->current, !w->page->current, __ATOMIC_RELEASE);
}

/* The addresses are the notice's own, so a probe fails if those are outdated. */
void cn_watcher_probe(struct cn_watcher *w, const uint32_t *nodes, uint32_t n)
{
	const struct cn_watcher_msg *notice;
	struct cn_watcher_msg *m;

	if (w->page == NULL || n == 0 || sem_trywait(&w->page->probes.done) != 0) {
		return;
	}
	notice = &w->page->msg[w->page->current];
	m = &w->page->probes.msg;
	memcpy(m, notice, offsetof(struct cn_watcher_msg, peers));
	m->datagrams = w->probe;
	m->n_peers = 0;
	for (uint32_t i = 0; i < notice->n_peers; i++) {
		if (cn_ids_has(nodes, n, w->node_of[i])) {
			m->peers[m->n_peers++] = notice->peers[i];
		}
	}
	(void)sem_post(&w->page->probes.due);
}

/** Maps the page, and locks its mutex. @return 0; -errno */
static int map_page(struct cn_watcher *w, int fd)
{
	struct cn_watcher_page *page;
	pthread_mutexattr_t attr;
	int err;

	if (ftruncate(fd, sizeof *page) != 0) {
		return -errno;
	}
	page = mmap(NULL, sizeof *page, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	if (page == MAP_FAILED) {
		return -errno;
	}
	w->page = page;
	if (sem_init(&page->probes.due, 1, 0) != 0 || sem_init(&page->probes.done, 1, 1) != 0) {
		return -errno;
	}
	(void)pthread_mutexattr_init(&attr);
	(void)pthread_mutexattr_setpshared(&attr, PTHREAD_PROCESS_SHARED);
	(void)pthread_mutexattr_setrobust(&attr, PTHREAD_MUTEX_ROBUST);
	err = pthread_mutex_init(&page->running, &attr);
	(void)pthread_mutexattr_destroy(&attr);
	return -(err != 0 ? err : pthread_mutex_lock(&page->running));
}

/** A watcher that still runs then reports the node's end. */
static void release_page(struct cn_watcher *w)
{
	if (w->page != NULL) {
		(void)pthread_mutex_unlock(&w->page->running);
		(void)munmap(w->page, sizeof *w->page);
		w->page = NULL;
	}
}

/** @return 0; -errno */
static int start_process(struct cn_watcher *w, const char *path, int page_fd)
{
	struct epoll_event ev = {.events = EPOLLHUP, .data.u32 = w->conf.tag};
	int fds[2];
	int rc;

	if (pipe2(fds, O_CLOEXEC) != 0) {
		return -errno;
	}
	w->fd = fds[0];
	rc = epoll_ctl(w->conf.epfd, EPOLL_CTL_ADD, w->fd, &ev) == 0
		     ? spawn(path, page_fd, fds[1], &w->pid)
		     : -errno;
	(void)close(fds[1]);
	if (rc != 0) {
		(void)close(w->fd);
	}
	return rc;
}

void cn_watcher_start(
	struct cn_watcher *w, const struct cn_watcher_conf *how, const struct cn_conf *conf)
{
	char beside[PATH_MAX] = "/proc/self/exe";
	const char *path = how->program != NULL ? how->program : beside;
	char why[PATH_MAX + 64];
	int fd = memfd_create(CN_WATCHER_NAME, MFD_CLOEXEC);
	int rc = fd >= 0 ? map_page(w, fd) : -errno;

	w->conf = *how;
	cn_watcher_reconf(w, conf);
	rc = rc == 0 && how->program == NULL ? find_program(beside) : rc;
	rc = rc == 0 ? start_process(w, path, fd) : rc;
	cn_descriptor_close(&fd);
	if (rc != 0) {
		release_page(w);
		*w = (struct cn_watcher){0};
		(void)snprintf(why, sizeof why, "%s: %s", path, strerrordesc_np(-rc));
		log_missing(why);
	}
}

/** @return the status of waitpid() */
static int reap(struct cn_watcher *w)
{
	int status = 0;

	while (waitpid(w->pid, &status, 0) < 0 && errno == EINTR) {
	}
	release_page(w);
	/* A close alone would not do if a child of the application has the pipe too. */
	(void)epoll_ctl(w->conf.epfd, EPOLL_CTL_DEL, w->fd, NULL);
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
		(void)snprintf(why, sizeof why, "it cannot lock a robust mutex");
	} else {
		(void)snprintf(why, sizeof why, "it exited with status %d", WEXITSTATUS(status));
	}
	log_missing(why);
}

static void stop_within(struct cn_watcher *w, int timeout_ms)
{
	if (w->pid == 0) {
		return;
	}
	/* An application may have reaped a watcher that has ended, whose id is then free. */
	if (poll(&(struct pollfd){.fd = w->fd}, 1, timeout_ms) <= 0) {
		(void)kill(w->pid, SIGKILL);
	}
	(void)reap(w);
}

void cn_watcher_stop(struct cn_watcher *w)
{
	stop_within(w, 0);
}

void cn_watcher_report(struct cn_watcher *w)
{
	release_page(w);
	stop_within(w, REPORT_MS);
}
