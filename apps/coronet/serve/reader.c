/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Reads the daemon through its status socket, without waiting for it; see reader.h.
 */
#include "apps/coronet/serve/reader.h"

#include "apps/coronet/diagnose/diagnose.h"
#include "controlplane/config/sbd.h"
#include "ipc-shm/proto/attach.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>

/** @return a non-blocking socket; -errno */
static int connect_status_socket(const char *dir)
{
	struct cn_attach_addr addr;
	int rc = cn_attach_addr_of(dir, CN_ATTACH_STATUS_SOCKET, &addr);
	int fd;

	if (rc != 0) {
		return rc;
	}
	fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (fd < 0 || connect(fd, (const struct sockaddr *)&addr.un, addr.len) != 0) {
		rc = -errno;
		cn_attach_close(&fd, 1);
	}
	cn_attach_close(&addr.dirfd, 1);
	return rc != 0 ? rc : fd;
}

static void set_down(struct cn_reader *r, int error)
{
	const char *cause = strerrordesc_np(error);

	if (error == ENOENT || error == ECONNREFUSED) {
		cause = "no daemon runs there. Start coronetd";
	} else if (error == EAGAIN) {
		cause = "the daemon does not answer. Check whether it is stopped or starved of CPU";
	} else if (error == EACCES) {
		cause = "permission denied. This process must be in the "
			"group " CN_ATTACH_STATUS_GROUP
			", and the daemon must have started after that group was created";
	}
	(void)snprintf(r->error, sizeof r->error, "Cannot read %s/%s: %s.", r->dir,
		CN_ATTACH_STATUS_SOCKET, cause);
	r->up = false;
	cn_reader_fini(r);
}

/** Replaces the pages with those of the answer. @return false: r->error says why not */
static bool take_answer(struct cn_reader *r, cn_ns now)
{
	int fd = r->fd;

	r->fd = -1;
	cn_pages_close(&r->pages);
	if (cn_pages_receive(fd, &r->pages, r->error, sizeof r->error) != 0 ||
		cn_pages_read_status(&r->pages, &r->status, r->error, sizeof r->error) != 0) {
		return false;
	}
	r->status.is_sbd_watchdog_only = cn_sbd_is_watchdog_only("");
	r->counters = cn_pages_find(&r->pages, CN_STATUS_PAGE_COUNTERS, sizeof *r->counters);
	if (r->counters == NULL) {
		(void)snprintf(r->error, sizeof r->error,
			"The daemon's counters have an unknown format. Use the coronet that came "
			"with it.");
		return false;
	}
	return cn_diagnose_is_current(&r->status, now, r->error, sizeof r->error);
}

void cn_reader_init(struct cn_reader *r, const char *dir)
{
	r->up = false;
	(void)snprintf(r->error, sizeof r->error, "The daemon has not answered yet.");
	r->pages = (struct cn_pages){0};
	r->dir = dir;
	r->fd = -1;
	r->deadline = 0;
}

void cn_reader_fini(struct cn_reader *r)
{
	cn_attach_close(&r->fd, 1);
	cn_pages_close(&r->pages);
}

bool cn_reader_run(struct cn_reader *r, cn_ns now)
{
	if (r->fd >= 0 && poll(&(struct pollfd){.fd = r->fd, .events = POLLIN}, 1, 0) == 1) {
		r->up = take_answer(r, now);
	} else if (now < r->deadline) {
		return false;
	} else if (r->fd >= 0) {
		set_down(r, EAGAIN);
	} else {
		int fd = connect_status_socket(r->dir);

		r->asked_ns = now;
		if (fd >= 0) {
			r->fd = fd;
			r->deadline = now + CN_READER_TIMEOUT;
			return false;
		}
		set_down(r, -fd);
	}
	r->deadline = r->asked_ns + CN_READER_INTERVAL;
	return true;
}
