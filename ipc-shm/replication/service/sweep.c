/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The sweep, which ends connections that are silent or do not read. Silence is counted in sweeps,
 * not read from a clock, so a replica that was frozen blames no client for that time.
 */
#include "ipc-shm/replication/service/server_parts.h"

/** An idle connection holds no buffer, and a busy one little more than it uses. */
static void trim(const struct cn_service_connection *c, struct cn_buffer *b)
{
	if (c->silence == c->server->host.limits.sweep && b->len == 0 && !b->failed) {
		cn_buffer_free(b);
	} else if (b->cap > 2 * c->server->host.limits.output) {
		cn_buffer_trim(b);
	}
}

static void sweep_connection(struct cn_server *s, struct cn_service_connection *c)
{
	const bool is_welcome = cn_list_empty(&c->unwelcome);
	const bool is_held = c->phase == CN_CONNECTION_ATTACHING || !cn_server_wants_input(c);

	trim(c, &c->input);
	trim(c, &c->output);
	trim(c, &c->requests);
	trim(c, &c->queries);
	cn_server_sweep_admission(c);
	if (!is_welcome && c->silence >= c->timeout) {
		cn_server_drop(c, true);
		return;
	}
	if (c->requests.len != 0) {
		cn_server_notify(c, false); /* other sessions may have made room for replies */
	}
	/* A replica that is behind for its slow snapshot_begin() must not give that snapshot up. */
	if (is_welcome && s->n_outage_sweeps == CN_SERVER_OUTAGE_SWEEPS &&
		!(c->feed.phase == CN_FEED_SNAPSHOT && s->standing.ready)) {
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

void cn_server_sweep(struct cn_server *s)
{
	const cn_ns sweep = s->host.limits.sweep;
	const cn_ns elapsed = s->swept_at != CN_NEVER ? s->now - s->swept_at : sweep;
	bool has_lapsed;

	if (!cn_server_reached(s, s->sweep_at)) {
		return;
	}
	s->swept_at = s->now;
	s->sweep_at = s->now + sweep;
	(void)cn_server_reached(s, s->sweep_at);
	s->n_outage_sweeps += !s->standing.serves && s->n_outage_sweeps < CN_SERVER_OUTAGE_SWEEPS;
	has_lapsed = !s->standing.serves || elapsed >= CN_SERVER_LAPSE_SWEEPS * sweep;
	/* Only a read tells an idle replica that it is cut off, and that its clients should go. */
	if (s->n_clients != 0 && s->standing.applied == s->swept_index) {
		(void)cn_server_ask_read(s);
	}
	s->swept_index = s->standing.applied;
	CN_LIST_FOREACH_SAFE (struct cn_service_connection, c, &s->all, all) {
		c->needs_renewal |= has_lapsed && c->phase == CN_CONNECTION_ATTACHED;
		sweep_connection(s, c);
	}
	cn_server_sweep_sessions(s, elapsed);
}
