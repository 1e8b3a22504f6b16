/* SPDX-License-Identifier: BSD-3-Clause */
/* A timerfd beside another descriptor; see alarm.h. */
#include "ipc-shm/lib/coronet/alarm.h"

#include "rings/base/clock.h"
#include "rings/base/descriptor.h"

#include <sys/epoll.h>
#include <sys/timerfd.h>

bool cn_alarm_open(struct cn_alarm *a)
{
	a->fd = epoll_create1(EPOLL_CLOEXEC);
	a->timer_fd = timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC);
	a->at = CN_NEVER;
	return a->fd >= 0 && a->timer_fd >= 0 && cn_alarm_watch(a, a->timer_fd);
}

bool cn_alarm_watch(const struct cn_alarm *a, int fd)
{
	return epoll_ctl(a->fd, EPOLL_CTL_ADD, fd, &(struct epoll_event){.events = EPOLLIN}) == 0;
}

void cn_alarm_close(struct cn_alarm *a)
{
	cn_descriptor_close(&a->fd);
	cn_descriptor_close(&a->timer_fd);
}

void cn_alarm_set(struct cn_alarm *a, cn_ns at)
{
	struct itimerspec spec = {0};

	/* Each write moves the deadline on. One early wake-up is cheaper than a call for each. */
	if (a->at <= at && a->at > cn_clock_now()) {
		return;
	}
	if (at != CN_NEVER) {
		/* A time of zero would stop the timer. */
		spec.it_value =
			(struct timespec){(time_t)(at / CN_SEC(1)), (long)(at % CN_SEC(1) | 1)};
	}
	(void)timerfd_settime(
		a->timer_fd, TFD_TIMER_ABSTIME, &spec, NULL); /* the values are valid */
	a->at = at;
}
