/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The attach handshake; see attach.h. Cold: once a handle.
 */
#include "ipc-shm/proto/attach.h"

#include "rings/base/descriptor.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct cn_attach_hello cn_attach_hello(uint16_t service)
{
	return (struct cn_attach_hello){
		.magic = CN_ATTACH_MAGIC,
		.version = CN_ATTACH_VERSION,
		.service = service,
		.shared_size = CN_SHARED_SIZE,
		.event_max = CN_EVENT_MAX,
	};
}

enum cn_cs cn_attach_hello_check(const struct cn_attach_hello *h)
{
	if (h->magic != CN_ATTACH_MAGIC || h->version != CN_ATTACH_VERSION ||
		h->shared_size != CN_SHARED_SIZE || h->event_max != CN_EVENT_MAX) {
		return CN_CS_LIBRARY;
	}
	return CN_CS_OK;
}

static bool cap_ok(uint32_t cap)
{
	return CN_IS_POW2(cap) && cap >= CN_SHARED_RING && cap <= CN_SPSC_VAR_CAP_MAX;
}

enum cn_cs cn_attach_offer_check(const struct cn_attach_offer *o, unsigned n_fds, bool rings)
{
	unsigned n_rings = rings ? CN_ATTACH_RINGS : 0;

	if (o->magic != CN_ATTACH_MAGIC) {
		return CN_CS_LIBRARY;
	}
	if (o->status != CN_CS_OK) {
		return (enum cn_cs)o->status;
	}
	if (o->n_pages > CN_ATTACH_PAGES_MAX || n_fds != n_rings + o->n_pages ||
		(rings && (!cap_ok(o->submit_cap) || !cap_ok(o->deliver_cap)))) {
		return CN_CS_LIBRARY;
	}
	return CN_CS_OK;
}

int cn_attach_addr(const char *dir, struct cn_attach_addr *ret)
{
	return cn_attach_addr_of(dir, CN_ATTACH_SOCKET, ret);
}

int cn_attach_addr_of(const char *dir, const char *name, struct cn_attach_addr *ret)
{
	struct cn_attach_addr a = {.un.sun_family = AF_UNIX, .dirfd = -1};
	int n = snprintf(a.un.sun_path, sizeof a.un.sun_path, "%s/%s", dir, name);

	if (n < 0 || (size_t)n >= sizeof a.un.sun_path) {
		/* An address holds 107 bytes: name the directory by a descriptor instead. */
		a.dirfd = open(dir, O_PATH | O_DIRECTORY | O_CLOEXEC);
		if (a.dirfd < 0) {
			return -errno;
		}
		n = snprintf(
			a.un.sun_path, sizeof a.un.sun_path, "/proc/self/fd/%d/%s", a.dirfd, name);
	}
	a.len = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + (size_t)n + 1);
	*ret = a;
	return 0;
}

const char *cn_attach_dir(void)
{
	const char *dir = secure_getenv(
		CN_ATTACH_DIR_ENV); // NOLINT(concurrency-mt-unsafe): as every getenv()

	return dir != NULL && *dir != '\0' ? dir : CN_ATTACH_DIR_DEFAULT;
}

int cn_attach_connect(const char *dir)
{
	struct cn_attach_addr addr = {.dirfd = -1};
	int err = cn_attach_addr(dir, &addr);
	int fd;

	if (err != 0) {
		return err;
	}
	fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (fd < 0) {
		err = -errno;
		goto out;
	}
	do {
		err = connect(fd, (const struct sockaddr *)&addr.un, addr.len) == 0 ? 0 : -errno;
	} while (err == -EINTR);
	if (err != 0) {
		cn_attach_close(&fd, 1);
	}
out:
	cn_attach_close(&addr.dirfd, 1);
	return err == 0 ? fd : err;
}

int cn_attach_send(int fd, const void *msg, size_t len, const int *fds, unsigned n)
{
	union {
		char buf[CMSG_SPACE(CN_ATTACH_FDS_MAX * sizeof(int))];
		struct cmsghdr align;
	} control = {0};
	struct iovec iov = {.iov_base = NULL, .iov_len = len};
	struct msghdr m = {.msg_iov = &iov, .msg_iovlen = 1};
	ssize_t sent;

	memcpy(&iov.iov_base, &msg, sizeof msg); /* sendmsg() does not write to it */
	if (n != 0) {
		struct cmsghdr *c;

		m.msg_control = control.buf;
		m.msg_controllen = CMSG_SPACE(n * sizeof(int));
		c = CMSG_FIRSTHDR(&m);
		c->cmsg_level = SOL_SOCKET;
		c->cmsg_type = SCM_RIGHTS;
		c->cmsg_len = CMSG_LEN(n * sizeof(int));
		memcpy(CMSG_DATA(c), fds, n * sizeof(int));
	}
	do {
		sent = sendmsg(fd, &m, MSG_NOSIGNAL | MSG_DONTWAIT);
	} while (sent < 0 && errno == EINTR);
	if (sent < 0) {
		return -errno;
	}
	return (size_t)sent == len ? 0 : -EMSGSIZE;
}

/* Takes the descriptors out of a received message. More than we gave room for cannot come. */
static unsigned take_fds(struct msghdr *m, int *fds, unsigned n)
{
	for (struct cmsghdr *c = CMSG_FIRSTHDR(m); c != NULL; c = CMSG_NXTHDR(m, c)) {
		if (c->cmsg_level != SOL_SOCKET || c->cmsg_type != SCM_RIGHTS) {
			continue;
		}
		size_t bytes = c->cmsg_len - CMSG_LEN(0);
		unsigned k = (unsigned)(bytes / sizeof(int));
		k = CN_MIN(k, CN_ATTACH_FDS_MAX - n);
		memcpy(fds + n, CMSG_DATA(c), k * sizeof(int));
		n += k;
	}
	return n;
}

int cn_attach_recv(int fd, void *msg, size_t len, int *fds, unsigned *ret_n)
{
	union {
		char buf[CMSG_SPACE(CN_ATTACH_FDS_MAX * sizeof(int))];
		struct cmsghdr align;
	} control;
	size_t have = 0;
	unsigned n = 0;
	int err = 0;

	for (unsigned i = 0; i < CN_ATTACH_FDS_MAX; i++) {
		fds[i] = -1;
	}
	while (have < len) {
		struct iovec iov = {.iov_base = (uint8_t *)msg + have, .iov_len = len - have};
		struct msghdr m = {.msg_iov = &iov,
			.msg_iovlen = 1,
			.msg_control = control.buf,
			.msg_controllen = sizeof control.buf};
		ssize_t got = recvmsg(fd, &m, MSG_CMSG_CLOEXEC);

		if (got < 0 && errno == EINTR) {
			continue;
		}
		if (got <= 0) {
			err = got == 0 ? -ECONNRESET : -errno;
			break;
		}
		n = take_fds(&m, fds, n);
		if ((m.msg_flags & MSG_CTRUNC) != 0) {
			err = -EMFILE; /* the kernel found no room for some of them */
			break;
		}
		have += (size_t)got;
	}
	if (err != 0) {
		cn_attach_close(fds, n);
		return err;
	}
	*ret_n = n;
	return 0;
}

void cn_attach_close(int *fds, unsigned n)
{
	for (unsigned i = 0; i < n; i++) {
		cn_descriptor_close(&fds[i]);
	}
}
