/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The reply slot; see reply.h. The daemon makes one system call, and only if the client sleeps.
 */
#include "ipc-shm/proto/reply.h"

#include "rings/base/assert.h"
#include "rings/base/clock.h"
#include "rings/base/cpu.h"

#include <errno.h>
#include <limits.h>
#include <linux/futex.h>
#include <poll.h>
#include <stdbool.h>
#include <string.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

/** Looks at the slot before the client sleeps: a spinning daemon answers within these. */
#define SPINS 20u
/** How long it then goes on looking, while yielding: an awake daemon answers within that time. */
#define LINGER CN_US(50)
/** The daemon's death is noticed within this time, whatever the kernel tells us [ns]. */
#define NAP_NS 50000000L

/** The shared words lie in memory mapped by two processes, so that the futex is not private. */
static void futex(const uint32_t *word, int op, uint32_t value, const struct timespec *timeout)
{
	/* Whatever it answers, both sides look at the words again. */
	(void)syscall(SYS_futex, word, op, value, timeout, NULL, 0);
}

static bool answered(const struct cn_reply_slot *slot, uint32_t count)
{
	/* Pairs with the release in cn_reply_post(): the answer is there. */
	return __atomic_load_n(&slot->seq, __ATOMIC_ACQUIRE) == count;
}

static bool hung_up(int fd)
{
	struct pollfd p = {.fd = fd, .events = 0};

	return poll(&p, 1, 0) > 0 && (p.revents & (POLLHUP | POLLERR | POLLNVAL)) != 0;
}

void cn_reply_post(struct cn_reply_slot *slot, uint32_t *sleeping, uint32_t *count, uint32_t error,
	const void *data, uint32_t len)
{
	cn_assert(len <= CN_REPLY_MAX);
	slot->error = error;
	slot->len = len;
	if (len != 0) {
		memcpy(slot->data, data, len);
	}
	CN_FIGURE_ADD(*count, 1);
	/* Pairs with the acquire in answered(). */
	__atomic_store_n(&slot->seq, *count, __ATOMIC_RELEASE);
	/*
	 * A read-modify-write, as the client's below: they have one order. Either this one finds
	 * the client asleep, or the client's takes over ours and with it the count, so that the
	 * kernel does not let it sleep.
	 */
	if (__atomic_exchange_n(sleeping, 0, __ATOMIC_ACQ_REL) != 0) {
		futex(&slot->seq, FUTEX_WAKE, INT_MAX, NULL);
	}
}

int cn_reply_wait(const struct cn_reply_slot *slot, uint32_t *sleeping, uint32_t count, int fd,
	struct cn_reply_buf *ret, const struct cn_reply_idle *idle)
{
	struct timespec nap = {.tv_sec = 0, .tv_nsec = NAP_NS};
	uint32_t len;

	for (uint32_t i = 0; i < SPINS && !answered(slot, count); i++) {
		cn_cpu_relax();
	}
	if (idle->linger != NULL) {
		cn_linger_worked(idle->linger);
		while (!answered(slot, count) &&
			cn_linger_turn(idle->linger, cn_clock_now(), LINGER)) {
		}
	}
	while (!answered(slot, count)) {
		int64_t limit = idle->fn(idle->env);

		nap.tv_nsec = CN_MIN(limit, NAP_NS);
		(void)__atomic_exchange_n(sleeping, 1, __ATOMIC_ACQ_REL); /* old value: no matter */
		if (answered(slot, count)) {
			break;
		}
		/* The last answer before it is what the word holds while there is none. */
		futex(&slot->seq, FUTEX_WAIT, count - 1, &nap);
		/* It may have answered and then ended between the two looks. */
		if (!answered(slot, count) && hung_up(fd) && !answered(slot, count)) {
			return -EPIPE;
		}
	}
	(void)__atomic_exchange_n(sleeping, 0, __ATOMIC_ACQ_REL); /* old value: no matter */
	len = slot->len;
	if (ret != NULL) {
		ret->len = CN_MIN(CN_MIN(len, ret->cap), CN_REPLY_MAX);
		if (ret->len != 0) {
			memcpy(ret->data, slot->data, ret->len);
		}
	}
	return (int)slot->error;
}
