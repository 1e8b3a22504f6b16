/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Attaches to a daemon for its pages alone: one handshake, no rings.
 */
#include "apps/coronet/stats/pages.h"

#include "ipc-shm/proto/attach.h"
#include "ipc-shm/proto/request.h"
#include "rings/base/assert.h"
#include "rings/base/bits.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <unistd.h>

/** A daemon that takes longer to answer hangs [s]. */
#define ANSWER_S 5
/** Attempts to read the status, a millisecond apart: the writer may have been preempted. */
#define STATUS_TRIES 2000u

/** Connects to the daemon; a daemon that hangs is waited for ANSWER_S. @return descriptor, -errno
 */
static int connect_daemon(const char *dir, char *errbuf, size_t errlen)
{
	const struct timeval patience = {.tv_sec = ANSWER_S};
	int fd = cn_attach_connect(dir);

	if (fd < 0) {
		(void)snprintf(errbuf, errlen, "cannot connect to coronetd in %s: %s", dir,
			strerrordesc_np(-fd));
	} else if (setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience) != 0) {
		cn_never("a socket takes a timeout");
	}
	return fd;
}

static int map_pages(struct cn_pages *p, const struct cn_attach_offer *o, const int *fds)
{
	for (uint32_t i = 0; i < o->n_pages && i < CN_ARRAY_LEN(p->page); i++) {
		void *mem = mmap(NULL, o->page[i].size, PROT_READ, MAP_SHARED, fds[i], 0);
		if (mem == MAP_FAILED) {
			return -errno;
		}
		p->page[p->n].kind = o->page[i].kind;
		p->page[p->n].size = o->page[i].size;
		p->page[p->n].mem = mem;
		p->n++;
	}
	return 0;
}

int cn_pages_open(struct cn_pages *ret, char *errbuf, size_t errlen)
{
	struct cn_attach_hello hello = cn_attach_hello(CN_ATTACH_PAGES);
	int fd = connect_daemon(cn_attach_dir(), errbuf, errlen);

	memset(ret, 0, sizeof *ret);
	if (fd < 0) {
		return fd;
	}
	/* A daemon that says no may have hung up already: its answer can be read all the same. */
	int sent = cn_attach_send(fd, &hello, sizeof hello, NULL, 0);
	(void)sent;
	/* The socket's timeout begins anew whenever this process is stopped and continued. */
	if (poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, ANSWER_S * 1000) == 0) {
		(void)close(fd);
		(void)snprintf(errbuf, errlen, "the daemon is not responding: timed out");
		return -EAGAIN;
	}
	return cn_pages_receive(fd, ret, errbuf, errlen);
}

int cn_pages_receive(int fd, struct cn_pages *ret, char *errbuf, size_t errlen)
{
	struct cn_attach_offer offer;
	int fds[CN_ATTACH_FDS_MAX];
	unsigned n_fds = 0;
	enum cn_cs cs;
	int rc;

	memset(ret, 0, sizeof *ret);
	rc = cn_attach_recv(fd, &offer, sizeof offer, fds, &n_fds);
	(void)close(fd); /* the pages stay */
	if (rc != 0) {
		(void)snprintf(errbuf, errlen, "the daemon is not responding: %s",
			rc == -EAGAIN ? "timed out" : strerrordesc_np(-rc));
		return rc;
	}
	cs = cn_attach_offer_check(&offer, n_fds, false);
	if (cs == CN_CS_OK) {
		rc = map_pages(ret, &offer, fds);
	} else {
		rc = cs == CN_CS_ACCESS ? -EACCES : -EPROTO;
	}
	cn_attach_close(fds, n_fds);
	if (rc != 0) {
		(void)snprintf(errbuf, errlen, "the daemon refused the connection: %s",
			strerrordesc_np(-rc));
		cn_pages_close(ret);
	}
	return rc;
}

void cn_pages_close(struct cn_pages *p)
{
	while (p->n != 0) {
		p->n--;
		(void)munmap((void *)(uintptr_t)p->page[p->n].mem, p->page[p->n].size);
	}
}

const void *cn_pages_find(const struct cn_pages *p, uint32_t kind, uint32_t size)
{
	for (uint32_t i = 0; i < p->n; i++) {
		if (p->page[i].kind == kind && p->page[i].size >= size) {
			return p->page[i].mem;
		}
	}
	return NULL;
}

int cn_pages_read_status(
	const struct cn_pages *p, struct cn_status *ret, char *errbuf, size_t errlen)
{
	const void *page = NULL;
	size_t len = 0;
	int rc;

	for (uint32_t i = 0; i < p->n; i++) {
		if (p->page[i].kind == CN_STATUS_PAGE_STATUS) {
			page = p->page[i].mem;
			len = p->page[i].size;
		}
	}
	rc = cn_status_page_read(page, len, ret, errbuf, errlen);
	for (uint32_t tries = 1; rc == -EAGAIN && tries < STATUS_TRIES; tries++) {
		(void)usleep(1000);
		rc = cn_status_page_read(page, len, ret, errbuf, errlen);
	}
	return rc;
}

int cn_pages_fetch_status(struct cn_status *ret, char *errbuf, size_t errlen)
{
	struct cn_pages pages;
	int rc = cn_pages_open(&pages, errbuf, errlen);

	if (rc == 0) {
		rc = cn_pages_read_status(&pages, ret, errbuf, errlen);
		cn_pages_close(&pages);
	}
	return rc;
}
