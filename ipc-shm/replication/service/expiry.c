/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Ends the sessions of dead clients. Each replica counts the time in which it has served since its
 * last evidence of the client; an outage pauses that count, and never resets it.
 *
 * For the session's owner, evidence is any input. The others do not hear the client, so they count
 * only while the owner does not serve. For them, evidence is an operation of the session, or an
 * owner that has served for a whole timeout and kept the session. An owner that may have been
 * missed therefore writes an operation when it next hears the client.
 */
#include "ipc-shm/replication/service/server_parts.h"

/** A crowd is failing over if so many sessions have within a sweep, or have lost their owner. */
#define CROWD_RETURNED 2u
#define CROWD_ORPHANS  256u
/** A sweep ends so many allowances of sessions, which takes apply() about a third of it. */
#define END_ALLOWANCES 4u

struct saved_silence {
	uint64_t session, attachment;
	uint64_t client; /**< after a rollback, another one may have got those indexes */
	cn_ns silence;
};

/** Only the owner's counts stay true: the entries that a snapshot skips may be others' evidence. */
void cn_server_save_silences(struct cn_server *s)
{
	for (size_t i = 0; i < cn_sessions_count(s->sessions); i++) {
		const struct cn_service_session *session = cn_sessions_at(s->sessions, i);
		const struct saved_silence saved = {session->state.id, session->state.attachment,
			session->state.attach.client, session->local.silence};

		if (session->state.owner == s->standing.incarnation && saved.silence != 0) {
			cn_buffer_add(&s->silences, &saved, sizeof saved);
		}
	}
}

/** A client that has been heard since has attached again. */
static void resume_silences(struct cn_server *s)
{
	for (size_t at = 0; at < s->silences.len; at += sizeof(struct saved_silence)) {
		const struct saved_silence *saved = (const void *)(s->silences.data + at);
		struct cn_service_session *session = cn_sessions_find(s->sessions, saved->session);

		if (session != NULL && session->state.attachment == saved->attachment &&
			session->state.attach.client == saved->client) {
			session->local.silence = saved->silence;
		}
	}
	cn_buffer_free(&s->silences);
}

/** @return whether the replica, which serves, counts this sweep as the client's silence */
static bool counts(struct cn_server *s, struct cn_service_session *session, cn_ns step)
{
	struct cn_service_session_local *local = &session->local;

	if (session->state.owner == s->standing.incarnation) {
		return true;
	}
	if (local->has_spoken ||
		local->owner_serves_for > CN_MS(session->state.attach.timeout_ms)) {
		local->has_spoken = false;
		local->silence = 0;
	}
	if (cn_durable_peer_serves(s->replica, session->state.owner)) {
		local->owner_serves_for += step;
		return false;
	}
	local->owner_serves_for = 0;
	s->n_orphans++;
	return true;
}

bool cn_server_end_session(struct cn_server *s, struct cn_service_session *session, uint32_t cause)
{
	if (session->local.end_written) {
		return false;
	}
	session->local.end_written = cn_server_write(s,
					     &(struct cn_service_op){.kind = CN_OP_END,
						     .cause = cause,
						     .session = session->state.id,
						     .attachment = session->state.attachment},
					     NULL, 0) == CS_OK;
	return session->local.end_written;
}

/** @return whether it has written the session's end */
static bool sweep_session(
	struct cn_server *s, struct cn_service_session *session, cn_ns elapsed, bool may_end)
{
	const struct cn_service_session_state *state = &session->state;
	struct cn_service_session_local *local = &session->local;
	const bool is_own = state->owner == s->standing.incarnation;
	const cn_ns timeout = state->end != 0 ? 0 : CN_MS(state->attach.timeout_ms);
	/* A replica that was frozen must first read what its clients have sent meanwhile. */
	const cn_ns step = cn_ns_min(
		elapsed, CN_MAX(s->host.limits.sweep, CN_SERVER_SILENCE_STEP_MAX(timeout)));
	const bool may_be_queueing = s->n_crowd_sweeps != 0 && local->connection == NULL;

	cn_assert(local->connection == NULL || (is_own && local->connection->session == session));
	if (cn_server_must_revoke(s, session)) {
		return may_end && cn_server_end_session(s, session, CORONET_SESSION_REVOKED);
	}
	if (!s->standing.serves) {
		return false;
	}
	if (!counts(s, session, step)) {
		return false;
	}
	if (local->silence < timeout + (is_own ? 0 : cn_server_stand_in_delay(s))) {
		local->silence += may_be_queueing ? step / CN_SERVER_CROWD_FACTOR : step;
		return false;
	}
	return may_end && cn_server_end_session(s, session,
				  state->end != 0 ? (uint32_t)state->end : CORONET_SESSION_EXPIRED);
}

void cn_server_sweep_sessions(struct cn_server *s, cn_ns elapsed)
{
	/* Thousands of handshakes take seconds before the first of their ATTACHes shows. */
	const bool is_crowded = s->n_returned >= CROWD_RETURNED || s->n_orphans >= CROWD_ORPHANS;
	uint64_t n_ends = 0;

	s->n_crowd_sweeps =
		is_crowded ? CN_SERVER_CROWD_SWEEPS : s->n_crowd_sweeps - (s->n_crowd_sweeps != 0);
	s->n_returned = s->n_orphans = 0;
	if (s->standing.serves) {
		resume_silences(s);
	}
	for (size_t i = 0; i < cn_sessions_count(s->sessions); i++) {
		n_ends += sweep_session(s, cn_sessions_at(s->sessions, i), elapsed,
			n_ends < END_ALLOWANCES * s->standing.allowance);
	}
}
