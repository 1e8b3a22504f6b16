/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * coronet-watch: waits for the end of the daemon that started it, tells the daemon's peers, and
 * exits. The peers form a ring without the node at once, so the report has to be certain: the
 * kernel hands over the page's mutex only after it has killed every thread of the daemon.
 *
 * Until then a second thread sends the probes that the daemon asks for, in the same way. The first
 * thread does nothing but wait, so that no probe delays the report.
 */
#include "controlplane/host/watcher/watcher_proto.h"

#include <errno.h>
#include <ifaddrs.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

/** Without close_range(2), inherited descriptors below this are closed. */
#define FD_LIMIT 1024

/** The notice may be lost, so it is sent after each of these pauses [ms]. */
static const int pauses_ms[] = {0, 2, 8, 20};

/** Standard input and output stay. Whoever reads the daemon's output must not have to wait for us.
 */
static void close_inherited(void)
{
	if (syscall(SYS_close_range, STDERR_FILENO, ~0u, 0) != 0) {
		for (int fd = STDERR_FILENO; fd < FD_LIMIT; fd++) {
			(void)close(fd);
		}
	}
}

/** @return NULL: standard input is no page of a release that we know */
static struct cn_watcher_page *map_page(void)
{
	struct cn_watcher_page *page;
	struct stat st;

	if (fstat(STDIN_FILENO, &st) != 0 || st.st_size != sizeof *page) {
		return NULL;
	}
	page = mmap(NULL, sizeof *page, PROT_READ | PROT_WRITE, MAP_SHARED, STDIN_FILENO, 0);
	return page != MAP_FAILED ? page : NULL;
}

/** @return the interface that has this link-local address, preferably that of its zone */
static uint32_t scope_of(const struct sockaddr_in6 *local)
{
	uint32_t scope = local->sin6_scope_id;
	struct ifaddrs *list;

	if (getifaddrs(&list) != 0) {
		return scope;
	}
	for (const struct ifaddrs *ifa = list; ifa != NULL; ifa = ifa->ifa_next) {
		const struct sockaddr_in6 *a = (const void *)ifa->ifa_addr;

		if (a != NULL && a->sin6_family == AF_INET6 &&
			IN6_ARE_ADDR_EQUAL(&a->sin6_addr, &local->sin6_addr)) {
			scope = a->sin6_scope_id;
			if (scope == local->sin6_scope_id) {
				break;
			}
		}
	}
	freeifaddrs(list);
	return scope;
}

/** As in the transport, the zone of a link-local address may be missing or outdated. */
static void set_scopes(struct cn_watcher_msg *m, uint32_t link)
{
	union cn_conf_sockaddr *local = &m->local[link];

	if (local->sa.sa_family != AF_INET6 || !IN6_IS_ADDR_LINKLOCAL(&local->in6.sin6_addr)) {
		return;
	}
	local->in6.sin6_scope_id = scope_of(&local->in6);
	for (uint32_t i = 0; i < m->n_peers; i++) {
		if (m->peers[i].link == link) {
			m->peers[i].addr.in6.sin6_scope_id = local->in6.sin6_scope_id;
		}
	}
}

/** @param zone the present index of the link's interface; 0: unknown */
static union cn_conf_sockaddr in_zone(union cn_conf_sockaddr a, unsigned zone)
{
	if (zone != 0 && a.sa.sa_family == AF_INET6) {
		a.in6.sin6_scope_id = zone;
	}
	return a;
}

/**
 * Sends the notice or the probe on one link. Errors are ignored: a peer that gets nothing goes by
 * silence. The socket is new, because packets for hosts that are off stay charged to the one
 * before.
 */
static void send_notices(const struct cn_watcher_msg *m, uint32_t link)
{
	const union cn_conf_sockaddr *local = &m->local[link];
	bool v6 = local->sa.sa_family == AF_INET6;
	socklen_t len = v6 ? sizeof local->in6 : sizeof local->in;
	int fd =
		local->sa.sa_family == AF_UNSPEC
			? -1
			: socket(local->sa.sa_family, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	unsigned zone = m->zone[link][0] != '\0' ? if_nametoindex(m->zone[link]) : 0;
	union cn_conf_sockaddr here = in_zone(*local, zone);
	const uint8_t *notice =
		link == CN_WATCHER_WATCH_LINK ? m->datagrams.watch : m->datagrams.ring;
	uint32_t notice_len =
		link == CN_WATCHER_WATCH_LINK ? m->datagrams.watch_len : m->datagrams.ring_len;
	int tos = m->dscp << 2;

	if (fd < 0) {
		return;
	}
	(void)setsockopt(
		fd, v6 ? IPPROTO_IPV6 : IPPROTO_IP, v6 ? IPV6_TCLASS : IP_TOS, &tos, sizeof tos);
	if (bind(fd, &here.sa, len) == 0) {
		for (const struct cn_watcher_peer *p = m->peers; p < m->peers + m->n_peers; p++) {
			if (p->link == link) {
				union cn_conf_sockaddr to = in_zone(p->addr, zone);

				(void)!sendto(fd, notice, notice_len, 0, &to.sa, len);
			}
		}
	}
	(void)close(fd);
}

static void *send_probes(void *arg)
{
	struct cn_watcher_probes *probes = arg;

	for (;;) {
		if (sem_wait(&probes->due) == 0) {
			for (uint32_t link = 0; link < CN_WATCHER_LINKS; link++) {
				set_scopes(&probes->msg, link);
				send_notices(&probes->msg, link);
			}
			(void)sem_post(&probes->done);
		}
	}
	return NULL;
}

int main(void)
{
	struct cn_watcher_page *page = map_page();
	pthread_t prober;
	struct cn_watcher_msg *m;
	int err;

	if (page == NULL) {
		(void)fputs(CN_WATCHER_NAME ": coronetd of the same version starts this program; "
					    "see coronetd(8)\n",
			stderr);
		return CN_WATCHER_BAD_INPUT;
	}
	close_inherited();
	/* A daemon is often killed because memory is short. Without the right, we are only slower.
	 */
	(void)mlockall(MCL_CURRENT | MCL_ONFAULT);
	/* Without the thread the peers warn, but the report still works. */
	(void)pthread_create(&prober, NULL, send_probes, &page->probes);
	err = pthread_mutex_lock(&page->running);
	if (err != 0 && err != EOWNERDEAD) {
		return CN_WATCHER_CANNOT_WAIT;
	}
	m = &page->msg[page->current % CN_ARRAY_LEN(page->msg)];
	for (uint32_t link = 0; link < CN_WATCHER_LINKS; link++) {
		set_scopes(m, link);
	}
	for (size_t i = 0; i < CN_ARRAY_LEN(pauses_ms); i++) {
		(void)poll(NULL, 0, pauses_ms[i]);
		for (uint32_t link = 0; link < CN_WATCHER_LINKS; link++) {
			send_notices(m, link);
		}
	}
	return CN_WATCHER_REPORTED;
}
