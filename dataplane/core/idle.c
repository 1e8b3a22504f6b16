/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The three idle strategies. The order before a sleep matters: arm the channel, the clients'
 * doorbells and the transport, each of which then looks once more; only if all are empty the thread
 * sleeps.
 */
#include "dataplane/core/idle.h"

#include "dataplane/core/core.h"
#include "dataplane/core/demotion.h"
#include "rings/base/clock.h"
#include "rings/base/cpu.h"
#include "rings/wake/slice.h"

#include <poll.h>
#include <sched.h>
#include <time.h>

/** A transport that can only be polled is looked at this often while nothing else happens. */
#define NAP CN_US(50)
/** A real-time thread busy-polls only once work has kept coming for STEADY_MIN, with no gap longer
 * than STEADY_GAP or the polling time. Sparse traffic would pay for the demotion and gain nothing.
 */
#define STEADY_MIN CN_MS(1)
#define STEADY_GAP CN_US(500)
/** A turn with so many requests and frames is bulk traffic, which is taken to last for BULK_TIME.
 * A real-time thread would preempt its clients at every message, and so get only small batches. */
#define BULK_WORK 128u
#define BULK_TIME CN_MS(20)
/** Where spinning never pays, as with a peer on the same CPU, it follows one turn in so many. */
#define SPIN_BACKOFF_MAX 4096u

/** Who has rung. To know it saves a call to each of the others at every wake-up. */
struct rung {
	bool channel;
	bool source;
};

uint32_t cn_idle_transport_fds(const struct cn_core_conf *conf, int *ret, cn_ns *ret_longest)
{
	int n = conf->transport_ops->wait_fds(conf->transport, ret, CN_IDLE_TRANSPORT_FDS);
	cn_ns longest = n < 0 ? NAP : CN_NEVER;

	if (conf->transport_ops->wait_max != NULL) {
		longest = cn_ns_min(longest, conf->transport_ops->wait_max(conf->transport));
	}
	*ret_longest = longest;
	return n < 0 ? 0 : (uint32_t)n;
}

/** Sleeps on the descriptors until the deadline. */
static struct rung sleep_on(
	struct cn_idle_waiter *w, const struct cn_core_conf *conf, cn_ns now, cn_ns deadline)
{
	struct pollfd fds[CN_IDLE_TRANSPORT_FDS + 2];
	int list[CN_IDLE_TRANSPORT_FDS];
	nfds_t n = 0;
	cn_ns longest;
	uint32_t k = cn_idle_transport_fds(conf, list, &longest);
	cn_ns left = deadline == CN_NEVER ? CN_NEVER : deadline > now ? deadline - now : 0;
	struct timespec ts;
	struct rung rung;
	int n_ready;

	left = cn_ns_min(left, longest);
	for (uint32_t i = 0; i < k; i++) {
		fds[n++] = (struct pollfd){.fd = list[i], .events = POLLIN};
	}
	fds[n++] = (struct pollfd){.fd = cn_channel_command_fd(conf->channel), .events = POLLIN};
	fds[n++] = (struct pollfd){.fd = conf->source->fd(conf->source_env), .events = POLLIN};
	ts = cn_clock_timespec(left);
	n_ready = ppoll(fds, n, left == CN_NEVER ? NULL : &ts, NULL); /* failed: nobody has rung */
	rung = (struct rung){.channel = fds[n - 2].revents != 0, .source = fds[n - 1].revents != 0};
	if (conf->transport_ops->rx_is_optional && n_ready > 0 && left != CN_NEVER) {
		w->receive_at = n_ready == rung.channel + rung.source ? now + left : 0;
		w->woken_before = w->has_polled ? 0 : now + left;
	}
	return rung;
}

static bool block(
	struct cn_idle_waiter *w, const struct cn_core_conf *conf, cn_ns now, cn_ns deadline)
{
	struct rung rung = {0};
	bool idle = cn_channel_command_arm(conf->channel);

	if (idle) {
		idle = conf->source->arm(conf->source_env) &&
		       conf->transport_ops->wait_arm(conf->transport);
		if (idle) {
			rung = sleep_on(w, conf, now, deadline);
		}
		conf->source->disarm(conf->source_env, rung.source);
	}
	cn_channel_command_disarm(conf->channel, rung.channel);
	return idle;
}

/** Waiting of a real-time thread. It is demoted while it busy-polls, and throughout bulk traffic.
 * @return true if it slept */
static bool wait_real_time(
	struct cn_idle_waiter *w, const struct cn_core_conf *conf, cn_ns now, cn_ns deadline)
{
	bool bulk = now < w->bulk_until;
	bool steady = w->worked_at - w->steady_since >= STEADY_MIN;

	if ((bulk || steady) && cn_linger_continues(&w->linger, now, conf->linger_ns)) {
		cn_demotion_renew(conf->demotion, now);
		cn_linger_yield(&w->linger, now); /* a CPU lost at the demotion counts as well */
		return false;
	}
	if (bulk) {
		cn_demotion_renew(conf->demotion, now);
		return block(w, conf, now, cn_ns_min(deadline, w->bulk_until));
	}
	cn_demotion_end(conf->demotion);
	return block(w, conf, now, deadline);
}

/** Waiting at normal priority. Once the thread has not slept for STEADY_MIN, it yields with the
 * default time slice, as its clients do. @return true if it slept */
static bool wait_normal(
	struct cn_idle_waiter *w, const struct cn_core_conf *conf, cn_ns now, cn_ns deadline)
{
	bool polls = cn_linger_continues(&w->linger, now, conf->linger_ns);
	bool steady = polls && w->awake_since != 0 && now - w->awake_since >= STEADY_MIN;

	if (steady != w->default_slice) {
		w->default_slice = steady;
		cn_slice_ask(steady ? CN_SLICE_DEFAULT : CN_SLICE_SHORT);
	}
	if (!polls) {
		w->awake_since = 0;
		return block(w, conf, now, deadline);
	}
	w->awake_since = w->awake_since != 0 ? w->awake_since : now;
	cn_linger_yield(&w->linger, now);
	return false;
}

/**
 * Yields at once after work, since the client that has to answer may be waiting for this CPU. If
 * that brings nothing, it spins for a moment: a thread that went on yielding to a polling client
 * would meet a peer's answer a context switch late.
 */
static void wait_yielding(struct cn_idle_waiter *w, cn_ns now)
{
	switch (w->yield.next) {
	case CN_YIELD_ALWAYS:
		break;
	case CN_YIELD_ONCE:
		w->yield.next = CN_YIELD_BEGIN_SPIN;
		break;
	case CN_YIELD_BEGIN_SPIN:
		w->yield.next = CN_YIELD_SPINNING;
		w->yield.spin_until = now + CN_IDLE_ANSWER_SPIN;
		return;
	case CN_YIELD_SPINNING:
		if (now < w->yield.spin_until) {
			return;
		}
		w->yield.next = CN_YIELD_ALWAYS;
		w->yield.n_skips = w->yield.backoff;
		w->yield.backoff = CN_MIN(2 * w->yield.backoff + 2, SPIN_BACKOFF_MAX);
		break;
	}
	(void)sched_yield(); /* cannot fail on Linux */
}

static void worked_yielding(struct cn_idle_waiter *w)
{
	if (w->yield.next == CN_YIELD_SPINNING) {
		w->yield.backoff = w->yield.backoff * 7 / 8;
	}
	w->yield.next = w->yield.n_skips == 0 ? CN_YIELD_ONCE : CN_YIELD_ALWAYS;
	w->yield.n_skips -= w->yield.n_skips != 0;
}

void cn_idle_worked(
	struct cn_idle_waiter *w, const struct cn_core_conf *conf, cn_ns now, uint32_t work)
{
	worked_yielding(w);
	cn_linger_worked(&w->linger);
	if (conf->demotion == NULL) {
		return;
	}
	if (now - w->worked_at > CN_MAX(STEADY_GAP, conf->linger_ns)) {
		w->steady_since = now;
	}
	w->worked_at = now;
	if (work >= BULK_WORK) {
		w->bulk_until = now + BULK_TIME;
	}
	cn_demotion_expire(conf->demotion, now);
}

bool cn_idle_wait(
	struct cn_idle_waiter *w, const struct cn_core_conf *conf, cn_ns now, cn_ns deadline)
{
	if (deadline <= now) {
		return false;
	}
	switch (conf->idle) {
	case CN_IDLE_SPIN:
		cn_cpu_relax();
		return false;
	case CN_IDLE_YIELD:
		wait_yielding(w, now);
		return false;
	case CN_IDLE_BLOCK:
	default:
		/* The next frame of a busy ring comes sooner than a sleeping thread wakes. */
		w->has_polled = !(conf->demotion != NULL ? wait_real_time : wait_normal)(
			w, conf, now, deadline);
		return !w->has_polled;
	}
}
