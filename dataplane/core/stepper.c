/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The poll core in a foreign event loop; see stepper.h. The core's descriptors enter the epoll set
 * at the first sleep, because every packet for a socket in such a set costs the kernel extra work.
 */
#include "dataplane/core/stepper.h"

#include "dataplane/core/core_state.h"
#include "rings/base/clock.h"
#include "rings/base/descriptor.h"

#include <errno.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/timerfd.h>

/** A time that has always passed; 0 would stop the timer. */
#define AT_ONCE 1u
/** If a descriptor cannot be watched, it is polled this often. */
#define UNWATCHED_INTERVAL CN_MS(1)
/** Steps that follow in the same call while each sends a full burst. */
#define FURTHER_STEPS 3u

/** @return whether the descriptor is in the set now */
static bool watch(struct cn_stepper *s, int fd)
{
	struct epoll_event ev = {.events = EPOLLIN, .data.fd = fd};

	return epoll_ctl(s->epfd, EPOLL_CTL_ADD, fd, &ev) == 0 || errno == EEXIST;
}

static CN_NOINLINE void set_timer(struct cn_stepper *s, cn_ns at)
{
	struct itimerspec its = {.it_value = cn_clock_timespec(at)};

	(void)timerfd_settime(s->timer_fd, TFD_TIMER_ABSTIME, &its, NULL); /* valid arguments */
	s->timer_at = at;
}

int cn_stepper_init(struct cn_stepper *s)
{
	*s = (struct cn_stepper){.epfd = epoll_create1(EPOLL_CLOEXEC), .timer_fd = -1};
	if (s->epfd >= 0) {
		s->timer_fd = timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC | TFD_NONBLOCK);
	}
	return s->timer_fd >= 0 && watch(s, s->timer_fd) ? 0 : -errno;
}

void cn_stepper_fini(struct cn_stepper *s)
{
	cn_descriptor_close(&s->timer_fd);
	cn_descriptor_close(&s->epfd);
}

void cn_stepper_start(struct cn_stepper *s, struct cn_core *core)
{
	s->core = core;
	s->n_checks = core->n_checks - 1;
	cn_core_begin(core);
	set_timer(s, AT_ONCE);
}

static CN_NOINLINE void disarm(struct cn_stepper *s)
{
	const struct cn_core_conf *conf = &s->core->conf;
	struct epoll_event ev[CN_IDLE_TRANSPORT_FDS + 3];
	int n = epoll_wait(s->epfd, ev, (int)CN_ARRAY_LEN(ev), 0);
	bool channel = false;
	bool source = false;

	for (int i = 0; i < n; i++) {
		channel = channel || ev[i].data.fd == cn_channel_command_fd(conf->channel);
		source = source || ev[i].data.fd == conf->source->fd(conf->source_env);
	}
	conf->source->disarm(conf->source_env, source);
	cn_channel_command_disarm(conf->channel, channel);
	s->armed = false;
}

/** A step sends a few bursts, and the next call may be far off. @return the further steps' work */
static CN_NOINLINE uint32_t send_on(struct cn_core *c)
{
	uint32_t work = 0;

	for (uint32_t n = 0; n < FURTHER_STEPS && c->sent_burst && !c->quit; n++) {
		c->sent_burst = false;
		work += cn_core_step(c, cn_clock_now());
	}
	c->sent_burst = false;
	return work;
}

int cn_stepper_step(struct cn_stepper *s, cn_ns now)
{
	uint32_t work;

	if (s->armed) {
		disarm(s);
	}
	work = cn_core_step(s->core, now);
	if (CN_UNLIKELY(s->core->sent_burst)) {
		work += send_on(s->core);
	}
	if (CN_UNLIKELY(s->core->quit)) {
		cn_core_end(s->core);
		s->core = NULL;
		set_timer(s, AT_ONCE);
		return -1;
	}
	return (int)CN_MIN(work, (uint32_t)INT32_MAX);
}

/** A check of the link may have replaced a socket by another of the same number. @return false:
 * some descriptor is not in the set */
static bool update_set(struct cn_stepper *s, const int *fds, uint32_t n)
{
	const struct cn_core_conf *conf = &s->core->conf;
	bool complete;

	if (s->n_checks == s->core->n_checks && n == s->n_fds &&
		memcmp(fds, s->fds, n * sizeof *fds) == 0) {
		return true;
	}
	for (uint32_t i = 0; i < s->n_fds; i++) {
		(void)epoll_ctl(
			s->epfd, EPOLL_CTL_DEL, s->fds[i], NULL); /* gone if it was closed */
	}
	complete = watch(s, cn_channel_command_fd(conf->channel)) &&
		   watch(s, conf->source->fd(conf->source_env));
	for (uint32_t i = 0; i < n; i++) {
		complete = complete && watch(s, fds[i]);
		s->fds[i] = fds[i];
	}
	s->n_fds = n;
	s->n_checks = s->core->n_checks - !complete;
	return complete;
}

void cn_stepper_arm(struct cn_stepper *s)
{
	struct cn_core *c = s->core;
	const struct cn_core_conf *conf = &c->conf;
	cn_ns now = cn_clock_now();
	cn_ns at = AT_ONCE;

	s->armed = true;
	if (!c->worked && cn_channel_command_arm(conf->channel) &&
		conf->source->arm(conf->source_env) &&
		conf->transport_ops->wait_arm(conf->transport)) {
		int fds[CN_IDLE_TRANSPORT_FDS];
		cn_ns longest;
		uint32_t n = cn_idle_transport_fds(conf, fds, &longest);
		if (!update_set(s, fds, n)) {
			longest = cn_ns_min(longest, UNWATCHED_INTERVAL);
		}
		at = cn_core_deadline(c);
		at = longest != CN_NEVER ? cn_ns_min(at, now + longest) : at;
		at = CN_MAX(at, AT_ONCE);
		c->stats.sleeps++;
	}
	/* A timer that will expire too early stays: that costs a step, and saves a call per sleep.
	 */
	if (s->timer_at <= now || at < s->timer_at) {
		set_timer(s, at);
	}
}

void cn_stepper_wake(struct cn_stepper *s)
{
	if (s->timer_at != AT_ONCE) {
		set_timer(s, AT_ONCE);
	}
}
