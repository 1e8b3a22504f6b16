/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Writes the entries that fire the program's timers. Every replica accepts such an entry, also for
 * a timer that it does not have, so only one whose state is beyond doubt may write it.
 *
 * A write may cancel a timer until the log's time has reached that timer's. So in a program that
 * cancels, the entry waits for that, and a CLOCK operation moves the time of an idle log on.
 */
#include "ipc-shm/replication/service/server_parts.h"

/** Timers that one commit fires, unless apply() is slow. */
#define TIMER_BATCH 1024u

_Static_assert(
	TIMER_BATCH * sizeof(struct cn_service_op) <= CORONET_REQUEST_MAX, "they fit `scratch`");

void cn_server_fire_timers(struct cn_server *s)
{
	const uint64_t due = cn_sessions_next_timer(s->sessions);
	struct cn_service_op *ops = (void *)s->scratch;
	const bool may_fire = s->standing.ready && s->standing.vouches;
	uint64_t time_ns;
	uint64_t clock;
	size_t n;

	if (due == UINT64_MAX || !may_fire) {
		s->timers_due_at = CN_NEVER;
		return;
	}
	if (s->n_timers_open != 0) {
		return;
	}
	time_ns = cn_durable_group_time(s->replica, &clock);
	if (time_ns < due) {
		s->timers_due_at = CN_NEVER;
		/* A wait by a time that stands still would be repeated, in a busy loop if short. */
		(void)cn_server_reached(s, s->now + cn_ns_min(due - clock, s->host.limits.sweep));
		return;
	}
	s->timers_due_at = cn_ns_min(s->timers_due_at, s->now);
	if (!cn_server_reached(s, s->timers_due_at + cn_server_stand_in_delay(s))) {
		return;
	}
	const uint64_t reached = s->standing.cancels_timers ? s->standing.applied_ns : time_ns;

	n = cn_sessions_due_timers(
		s->sessions, reached, ops, (size_t)CN_MIN(s->standing.allowance, TIMER_BATCH));
	if (reached < due) {
		ops[n++] = (struct cn_service_op){.kind = CN_OP_CLOCK};
	}
	while (s->n_timers_open < n &&
		cn_server_write(s, &ops[s->n_timers_open], NULL, 0) == CS_OK) {
		s->n_timers_open++;
	}
}
