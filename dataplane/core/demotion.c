/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Demotion and its watchdog; see demotion.h. The watchdog blocks on a timer, which a thread that
 * gets the CPU postpones before it expires. The timer does not repeat, or the watchdog would take
 * CPU time for as long as the promoted thread waits behind others of its priority.
 */
#include "dataplane/core/demotion.h"

#include "rings/base/descriptor.h"
#include "rings/wake/thread.h"

#include <errno.h>
#include <sched.h>
#include <stdbool.h>
#include <stdlib.h>
#include <sys/timerfd.h>
#include <unistd.h>

struct cn_demotion {
	int priority;
	int timer_fd;
	pthread_t watchdog;
	pid_t tid;     /**< the thread that is demoted; atomic */
	bool demoting; /**< between setting the timer and the demotion; atomic */
	bool quit;     /**< atomic */
	cn_ns until;   /**< when the timer expires; CN_NEVER: not demoted. Owned by role data */
};

/** Makes the timer expire once, after this time; 0 stops it. */
static void set_timer(const struct cn_demotion *d, cn_ns time)
{
	const struct timespec ts = {.tv_nsec = (long)time};

	/* It fails only for a bad descriptor or time. */
	(void)timerfd_settime(d->timer_fd, 0, &(struct itimerspec){.it_value = ts}, NULL);
}

/** Makes a thread real-time; tid 0 is the caller. */
static void promote(const struct cn_demotion *d, pid_t tid)
{
	/* The process has the permission: the watchdog runs at a higher priority. */
	(void)sched_setscheduler(
		tid, SCHED_RR, &(struct sched_param){.sched_priority = d->priority});
}

/** An expiry that comes before its demotion must not be the last. */
static void on_expiry(const struct cn_demotion *d, pid_t tid)
{
	/* Pairs with the stores in cn_demotion_renew(). */
	if (__atomic_load_n(&d->demoting, __ATOMIC_ACQUIRE) &&
		sched_getscheduler(tid) != SCHED_OTHER) {
		set_timer(d, CN_DEMOTION_MAX);
	}
	promote(d, tid);
}

/** @role helper */
static void *watchdog_main(void *arg)
{
	struct cn_demotion *d = arg;
	uint64_t n_expiries;

	(void)pthread_setname_np(pthread_self(), "coronet-prio");
	for (;;) {
		ssize_t n = read(d->timer_fd, &n_expiries, sizeof n_expiries);

		/* relaxed, twice: each is stored before the timer is set, and guards no data */
		if (__atomic_load_n(&d->quit, __ATOMIC_RELAXED)) {
			return NULL;
		}
		if (n > 0) {
			on_expiry(d, __atomic_load_n(&d->tid, __ATOMIC_RELAXED));
		}
	}
}

int cn_demotion_open(int priority, struct cn_demotion **ret)
{
	struct cn_demotion *d = malloc(sizeof *d);
	int rc;

	if (d == NULL) {
		return -ENOMEM;
	}
	*d = (struct cn_demotion){.priority = priority, .until = CN_NEVER};
	d->timer_fd = timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC);
	rc = d->timer_fd < 0 ? -errno : cn_thread_start(&d->watchdog, NULL, watchdog_main, d);
	if (rc != 0) {
		cn_descriptor_close(&d->timer_fd); /* never used */
		free(d);
		return rc;
	}
	*ret = d;
	return 0;
}

void cn_demotion_close(struct cn_demotion *d)
{
	if (d == NULL) {
		return;
	}
	__atomic_store_n(&d->quit, true, __ATOMIC_RELAXED); /* see watchdog_main() */
	set_timer(d, CN_US(100));
	(void)pthread_join(d->watchdog, NULL); /* joinable, and joined once */
	(void)close(d->timer_fd);              /* nothing to flush */
	free(d);
}

void cn_demotion_renew(struct cn_demotion *d, cn_ns now)
{
	bool demotes;

	if (d->until == CN_NEVER) {
		__atomic_store_n(&d->tid, gettid(), __ATOMIC_RELAXED); /* see watchdog_main() */
	} else if (now + CN_DEMOTION_MAX / 2 < d->until) {
		return;
	}
	demotes = d->until == CN_NEVER || sched_getscheduler(0) != SCHED_OTHER;
	d->until = now + CN_DEMOTION_MAX;
	__atomic_store_n(&d->demoting, demotes, __ATOMIC_RELEASE); /* see on_expiry() */
	set_timer(d, CN_DEMOTION_MAX);
	if (demotes) {
		(void)sched_setscheduler(
			0, SCHED_OTHER, &(struct sched_param){0});       /* always allowed */
		__atomic_store_n(&d->demoting, false, __ATOMIC_RELEASE); /* as above */
	}
}

void cn_demotion_end(struct cn_demotion *d)
{
	if (d->until != CN_NEVER) {
		promote(d, 0);
		set_timer(d, 0);
		d->until = CN_NEVER;
	}
}

void cn_demotion_expire(struct cn_demotion *d, cn_ns now)
{
	if (now >= d->until) {
		cn_demotion_end(d);
	}
}
