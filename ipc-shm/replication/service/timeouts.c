/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the server does as time passes. Silence is counted in sweeps, not read from a clock, so a
 * replica that was frozen or without a majority blames no client for that time.
 */
#include "ipc-shm/replication/service/server_parts.h"

/** Timers that one commit fires. */
#define TIMER_BATCH 1024u
/** Replicas that do not lead wait so many sweeps longer, so that few entries are void. */
#define STAND_IN_SWEEPS 2u

_Static_assert(
	TIMER_BATCH * sizeof(struct cn_service_op) <= CORONET_REQUEST_MAX, "they fit `scratch`");

static cn_ns stand_in_delay(const struct cn_server *s)
{
	return s->standing.leads ? 0 : STAND_IN_SWEEPS * s->host.limits.sweep;
}

void cn_server_fire_timers(struct cn_server *s)
{
	const uint64_t due = cn_sessions_next_timer(s->sessions);
	struct cn_service_op *ops = (void *)s->scratch;
	uint64_t time_ns;
	size_t n;

	if (due == UINT64_MAX || !s->standing.ready || s->n_timers_open != 0) {
		s->timers_due_at = CN_NEVER;
		return;
	}
	time_ns = cn_durable_group_time(s->replica);
	if (time_ns < due) {
		(void)cn_server_reached(s, s->now + cn_ns_min(due - time_ns, s->host.limits.sweep));
		return;
	}
	s->timers_due_at = cn_ns_min(s->timers_due_at, s->now);
	if (!cn_server_reached(s, s->timers_due_at + stand_in_delay(s)) ||
		(!s->standing.leads && CN_MUTANT(service_no_stand_in))) {
		return;
	}
	n = cn_sessions_due_timers(s->sessions, time_ns, ops, TIMER_BATCH);
	while (s->n_timers_open < n &&
		cn_server_write(s, &ops[s->n_timers_open], NULL, 0) == CS_OK) {
		s->n_timers_open++;
	}
}

static void free_if_empty(struct cn_buffer *b)
{
	if (b->len == 0 && b->memory != NULL && !b->failed) {
		cn_buffer_free(b);
	}
}

static void sweep_connection(struct cn_server *s, struct cn_service_connection *c)
{
	const bool is_welcome = cn_list_empty(&c->unwelcome);
	const bool is_held = c->phase == CN_CONNECTION_ATTACHING || !cn_server_wants_input(c);

	if (c->silence == s->host.limits.sweep) {
		free_if_empty(&c->input);
		free_if_empty(&c->output);
		free_if_empty(&c->queries);
	}
	if (!is_welcome && c->silence >= c->timeout) {
		cn_server_drop(c, true);
		return;
	}
	if (is_welcome && s->n_outage_sweeps == CN_SERVER_OUTAGE_SWEEPS) {
		cn_server_goodbye(c, CN_GOODBYE_NOT_READY);
	} else if (c->blocked >= c->timeout ||
		   (c->feed.phase == CN_FEED_SNAPSHOT && c->blocked >= s->host.limits.greeting)) {
		cn_server_goodbye(c, CN_GOODBYE_NOT_READING);
	} else if (is_held) {
		/* The client's pings are not being read, so neither side may count that as silence.
		 */
		cn_server_pong(c);
		cn_server_notify(c, true);
	} else if (is_welcome && c->silence == 0 && c->input.len != 0) {
		cn_server_pong(c); /* a PING waits behind the frame that is arriving */
		cn_server_notify(c, false);
	} else if (c->session == NULL && c->silence >= c->timeout) {
		cn_server_goodbye(c, CN_GOODBYE_SILENT);
	}
	c->silence += s->host.limits.sweep;
	c->blocked = c->output.len != 0 ? c->blocked + s->host.limits.sweep : 0;
}

/** Only a session's owner hears its client. The others count from when the owner has failed. */
static void sweep_session(struct cn_server *s, struct cn_service_session *session)
{
	const struct cn_service_session_state *state = &session->state;
	struct cn_service_session_local *local = &session->local;
	const bool is_own = state->owner == s->standing.incarnation;
	const cn_ns timeout = state->end != 0 ? 0 : CN_MS(state->attach.timeout_ms);

	if ((s->n_outage_sweeps == CN_SERVER_OUTAGE_SWEEPS && !CN_MUTANT(service_outage_counts)) ||
		(!is_own && (cn_durable_peer_serves(s->replica, state->owner) ||
				    CN_MUTANT(service_orphans_stay)))) {
		local->silence = 0;
	} else if (local->silence < timeout + (is_own ? 0 : stand_in_delay(s))) {
		local->silence += s->standing.serves || CN_MUTANT(service_outage_counts)
					  ? s->host.limits.sweep
					  : 0;
	} else if (!local->end_written) {
		const struct cn_service_op op = {.kind = CN_OP_END,
			.cause = state->end != 0 ? (uint32_t)state->end : CORONET_SESSION_EXPIRED,
			.session = state->id,
			.attachment = state->attachment};

		local->end_written = cn_server_write(s, &op, NULL, 0) == CS_OK;
	}
}

void cn_server_sweep(struct cn_server *s)
{
	if (!cn_server_reached(s, s->sweep_at)) {
		return;
	}
	s->sweep_at = s->now + s->host.limits.sweep;
	(void)cn_server_reached(s, s->sweep_at);
	s->n_outage_sweeps += !s->standing.serves && s->n_outage_sweeps < CN_SERVER_OUTAGE_SWEEPS;
	/* Only a read tells an idle replica that it is cut off, and that its clients should go. */
	if (s->n_clients != 0 && s->standing.applied == s->swept_index) {
		(void)cn_server_ask_read(s);
	}
	s->swept_index = s->standing.applied;
	CN_LIST_FOREACH_SAFE (struct cn_service_connection, c, &s->all, all) {
		sweep_connection(s, c);
	}
	for (size_t i = 0; i < cn_sessions_count(s->sessions); i++) {
		sweep_session(s, cn_sessions_at(s->sessions, i));
	}
}
