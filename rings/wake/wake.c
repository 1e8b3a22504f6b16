/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Wake-up by eventfd; see wake.h. Called by both planes and by client libraries.
 *
 * Every access to the word is a read-modify-write with acquire and release. They have one order,
 * and each takes over what came before it: either the waker's exchange finds the sleeper armed, or
 * the sleeper's arming takes over that exchange and with it the work that was made visible before,
 * so that its second look at the queues finds it. No fence is needed, nor sequential consistency.
 */
#include "rings/wake/wake.h"

#include "rings/base/descriptor.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <sys/eventfd.h>
#include <sys/uio.h>
#include <unistd.h>

int cn_wake_open(struct cn_wake *w, uint64_t *armed)
{
	w->armed = armed;
	w->fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	if (w->fd < 0) {
		return -errno;
	}
	cn_wake_disarm(w);
	return 0;
}

void cn_wake_adopt(struct cn_wake *w, uint64_t *armed, int fd)
{
	w->armed = armed;
	w->fd = fd;
}

void cn_wake_close(struct cn_wake *w)
{
	cn_descriptor_close(&w->fd);
}

int cn_wake_fd(const struct cn_wake *w)
{
	return w->fd;
}

void cn_wake_arm(struct cn_wake *w)
{
	(void)__atomic_exchange_n(w->armed, (uint64_t)1, __ATOMIC_ACQ_REL);
}

void cn_wake_disarm(struct cn_wake *w)
{
	(void)__atomic_exchange_n(w->armed, (uint64_t)0, __ATOMIC_ACQ_REL);
}

bool cn_wake_clear(struct cn_wake *w)
{
	uint64_t count = 0;
	struct iovec iov = {.iov_base = &count, .iov_len = sizeof count};
	/* A client that holds the same eventfd can make it blocking; this call never blocks. */
	ssize_t n = preadv2(w->fd, &iov, 1, -1, RWF_NOWAIT);

	/* qemu-user has no preadv2(). There a client that reads between the two calls blocks us. */
	if (n < 0 && errno == ENOTSUP &&
		poll(&(struct pollfd){.fd = w->fd, .events = POLLIN}, 1, 0) == 1) {
		n = read(w->fd, &count, sizeof count);
	}
	cn_wake_disarm(w);
	return n == (ssize_t)sizeof count;
}

bool cn_wake_ring(struct cn_wake *w)
{
	uint64_t one = 1;
	int before;

	if (__atomic_exchange_n(w->armed, (uint64_t)0, __ATOMIC_ACQ_REL) == 0) {
		return false;
	}
	/* It fails only if the count is at its top: then it is readable, which is all we want. */
	(void)pthread_setcancelstate(PTHREAD_CANCEL_DISABLE, &before); /* a client holds a lock */
	ssize_t n = write(w->fd, &one, sizeof one);
	(void)pthread_setcancelstate(before, NULL); /* as it was */
	(void)n;
	return true;
}
