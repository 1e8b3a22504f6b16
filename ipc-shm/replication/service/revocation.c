/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Holds connections and sessions to the replica's access rules. The rules are not replicated, so
 * they differ between replicas while a change spreads. A replica that lacks a name cannot tell
 * whether the name is removed or new, and must not end the session of a client that another serves.
 *
 * So a session's owner, which has admitted the name, ends it as soon as the name may not write. The
 * others act only while the owner does not serve: at once if they have seen the name lose its
 * right, and else after CN_SERVER_UNLISTED_SWEEPS, as when they have all restarted.
 */
#include "ipc-shm/replication/service/server_parts.h"

static enum cn_access_right right_of(
	const struct cn_server *s, const struct cn_service_identity *who)
{
	return s->access != NULL ? cn_access_right_of(s->access, who) : CN_RIGHT_NONE;
}

enum cn_service_goodbye cn_server_authorize(struct cn_service_connection *c)
{
	const bool is_counted = c->phase != CN_CONNECTION_NEW;
	enum cn_access_right right;

	if (c->objection != CN_GOODBYE_NONE || c->identity.name[0] == '\0') {
		return c->objection;
	}
	right = right_of(c->server, &c->identity);
	if (right != CN_RIGHT_NONE && !is_counted && c->server->access->is_suspended) {
		return CN_GOODBYE_UNLISTED;
	}
	c->server->n_readers -= is_counted && c->read_only;
	c->read_only = right != CN_RIGHT_WRITE;
	c->server->n_readers += is_counted && c->read_only;
	c->is_unlisted = right == CN_RIGHT_NONE;
	return c->is_unlisted ? CN_GOODBYE_UNLISTED : CN_GOODBYE_NONE;
}

void cn_server_set_access(struct cn_server *s, const struct cn_access *access)
{
	s->access = access;
	s->access_serial++;
	CN_LIST_FOREACH (struct cn_service_connection, c, &s->all, all) {
		const bool has_session =
			c->phase == CN_CONNECTION_ATTACHING || c->phase == CN_CONNECTION_ATTACHED;

		if (has_session) {
			/* Its rights change now, and the session's end follows with a commit. */
			(void)cn_server_authorize(c);
			cn_server_notify(c, false);
		} else if (c->phase == CN_CONNECTION_WELCOMED &&
			   cn_server_authorize(c) != CN_GOODBYE_NONE) {
			cn_server_goodbye(c, CN_GOODBYE_UNLISTED);
		}
	}
}

bool cn_server_must_revoke(struct cn_server *s, struct cn_service_session *session)
{
	struct cn_service_session_local *local = &session->local;

	if (s->access == NULL || session->identity.name[0] == '\0') {
		return false;
	}
	if (local->access_serial != s->access_serial) {
		local->access_serial = s->access_serial;
		local->may_write = right_of(s, &session->identity) == CN_RIGHT_WRITE;
		local->has_had_right |= local->may_write;
	}
	if (local->may_write || !s->standing.serves) {
		return false;
	}
	if (session->state.owner == s->standing.incarnation) {
		return true;
	}
	if (cn_durable_peer_serves(s->replica, session->state.owner)) {
		local->n_unlisted_sweeps = 0;
		return false;
	}
	return local->has_had_right || ++local->n_unlisted_sweeps >= CN_SERVER_UNLISTED_SWEEPS;
}
