/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A client without a library; see hostile.h.
 */
#include "tests/integration/programs/hostile.h"

#include "ipc-shm/proto/codes.h"
#include "ipc-shm/proto/shared.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

/** The daemon answers within this time, or it is not well [s]. */
#define ANSWER_S 10

uint64_t hostile_seed = 88172645463325252u;
uint64_t hostile_end;
unsigned hostile_attached;
uint16_t hostile_service = CN_SERVICE_CPG;

uint64_t hostile_rnd(void)
{
	hostile_seed ^= hostile_seed << 13;
	hostile_seed ^= hostile_seed >> 7;
	hostile_seed ^= hostile_seed << 17;
	return hostile_seed;
}

uint64_t hostile_now_ns(void)
{
	struct timespec ts;

	(void)clock_gettime(CLOCK_MONOTONIC, &ts); /* cannot fail with this clock */
	return (uint64_t)ts.tv_sec * 1000000000u + (uint64_t)ts.tv_nsec;
}

void hostile_fail(const char *format, ...)
{
	va_list args;

	va_start(args, format);
	(void)vprintf(format, args);
	va_end(args);
	(void)putchar('\n');
	(void)fflush(stdout);
	_exit(1);
}

void hostile_must_not(bool happened, const char *what)
{
	if (happened) {
		hostile_fail("the daemon or the kernel let it pass: %s", what);
	}
}

/* ---- attaching ---- */

int hostile_dial(void)
{
	struct timeval patience = {.tv_sec = ANSWER_S};
	const char *dir = getenv(CN_ATTACH_DIR_ENV);
	struct cn_attach_addr addr;
	int fd;

	if (cn_attach_addr(dir != NULL ? dir : CN_ATTACH_DIR_DEFAULT, &addr) != 0) {
		hostile_fail("no runtime directory");
	}
	fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience) != 0 ||
		setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof patience) != 0) {
		hostile_fail("socket: %s", strerror(errno));
	}
	if (connect(fd, (const struct sockaddr *)&addr.un, addr.len) != 0) {
		hostile_fail("connect: %s", strerror(errno));
	}
	cn_attach_close(&addr.dirfd, 1);
	return fd;
}

void hostile_drop(struct hostile *h)
{
	for (unsigned i = 0; i < CN_ATTACH_DOORBELL; i++) {
		cn_shm_unmap(&h->map[i]);
	}
	cn_attach_close(h->fds, h->n_fds);
	(void)close(h->sock); /* nothing to flush */
}

bool hostile_begin(struct hostile *h)
{
	struct cn_attach_hello hello = cn_attach_hello(hostile_service);
	struct cn_attach_offer offer;
	int err;

	memset(h, 0, sizeof *h);
	h->sock = hostile_dial();
	err = cn_attach_send(h->sock, &hello, sizeof hello, NULL, 0);
	if (err == 0) {
		err = cn_attach_recv(h->sock, &offer, sizeof offer, h->fds, &h->n_fds);
	}
	hostile_must_not(err == -EAGAIN, "no answer to a hello");
	if (err != 0 || cn_attach_offer_check(&offer, h->n_fds, true) != CN_CS_OK) {
		hostile_drop(h);
		return false;
	}
	for (unsigned i = 0; i < CN_ATTACH_DOORBELL; i++) {
		size_t size = i == CN_ATTACH_SHARED ? CN_SHARED_SIZE : CN_SHARED_RING;
		struct cn_shm shm;

		if (cn_shm_adopt(h->fds[i], size, &shm) != 0 ||
			(i == CN_ATTACH_SHARED ? cn_shm_map(&shm, true, &h->map[i])
					       : cn_shm_map_twice(&shm, true, &h->map[i])) != 0) {
			hostile_fail("cannot map what was offered");
		}
	}
	h->shared = h->map[CN_ATTACH_SHARED].base;
	cn_spsc_var_prod_init(
		&h->prod, &h->shared->submit, h->map[CN_ATTACH_SUBMIT].base, CN_SHARED_RING);
	cn_wake_adopt(&h->doorbell, &h->shared->submit.armed, h->fds[CN_ATTACH_DOORBELL]);
	return true;
}

bool hostile_complete(struct hostile *h)
{
	struct cn_attach_ready ready = {.magic = CN_ATTACH_MAGIC, .status = CN_CS_OK};
	int fds[CN_ATTACH_FDS_MAX];
	unsigned n = 0;
	int err = cn_attach_send(h->sock, &ready, sizeof ready, NULL, 0);

	if (err == 0) {
		err = cn_attach_recv(h->sock, &ready, sizeof ready, fds, &n);
	}
	hostile_must_not(err == -EAGAIN, "no answer to a ready");
	hostile_attached += err == 0 && ready.status == CN_CS_OK;
	return err == 0 && ready.status == CN_CS_OK;
}

bool hostile_attach(struct hostile *h)
{
	if (!hostile_begin(h)) {
		return false;
	}
	if (!hostile_complete(h)) {
		hostile_drop(h);
		return false;
	}
	return true;
}

/* ---- behaving for a while ---- */

void hostile_ring_bell(struct hostile *h)
{
	uint64_t one = 1;
	ssize_t n = write(h->fds[CN_ATTACH_DOORBELL], &one, sizeof one);

	(void)n; /* full: it is ringing already */
}

bool hostile_put(struct hostile *h, uint16_t type, uint16_t flags, const void *body, uint32_t len)
{
	uint8_t *dst;

	if (cn_spsc_var_claim(&h->prod, len, &dst) != 0) {
		return false;
	}
	if (len != 0) {
		memcpy(dst, body, len);
	}
	cn_spsc_var_commit(&h->prod, len, type, flags);
	(void)cn_spsc_var_publish(&h->prod);
	hostile_ring_bell(h);
	return true;
}

void hostile_nap(void)
{
	struct timespec ts = {.tv_nsec = (long)(hostile_rnd() % 1000000)};

	(void)nanosleep(&ts, NULL); /* interrupted is as good */
}

static uint32_t answers(const struct hostile *h)
{
	uint32_t sum = 0;

	for (unsigned i = 0; i < CN_SHARED_PLANES; i++) {
		sum += __atomic_load_n(&h->shared->reply[i].seq, __ATOMIC_ACQUIRE);
	}
	return sum;
}

bool hostile_await_answers(const struct hostile *h, uint32_t n)
{
	uint64_t until = hostile_now_ns() + 2000000000u;

	while (hostile_now_ns() < until) {
		if (answers(h) >= n) {
			return true;
		}
		hostile_nap();
	}
	return false;
}

bool hostile_settle(struct hostile *h, uint32_t n)
{
	uint64_t until = hostile_now_ns() + 30000000000u;

	while (hostile_now_ns() < until) {
		char bells[256];
		ssize_t got;

		if (answers(h) == n) {
			return true;
		}
		do {
			got = recv(h->sock, bells, sizeof bells, MSG_DONTWAIT);
		} while (got > 0);
		if (got == 0 || errno == ECONNRESET) {
			return false;
		}
		hostile_nap();
	}
	hostile_fail("%u requests, %u answers, and the daemon does not hang up", n, answers(h));
}
