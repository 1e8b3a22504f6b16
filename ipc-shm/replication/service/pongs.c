/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Signs of life. A client whose call waits sends eight PINGs a second. With a thousand such clients
 * the PONGs take the time in which the queue would move, until they are late and all reconnect.
 *
 * So a PONG tells a waiting client how long to pause before it asks again. The pause is the
 * shortest at which the PONGs of all waiting clients keep to their share of the replica's time.
 * Their cost is measured, since a longer pause than this host needs would only delay a failover. A
 * subscriber always waits, and so counts too.
 */
#include "ipc-shm/replication/service/server_parts.h"

/** Sending PONGs takes this part of the time. Reading the PINGs takes about half as much again. */
#define TIME_SHARE 32u
/** The mean cost is of about so many PONGs. */
#define COST_MEMORY 32u

void cn_server_pong(struct cn_service_connection *c)
{
	const struct cn_server *s = c->server;
	const bool waits = c->requests.len + c->queries.len != 0 || !cn_list_empty(&c->subscribed);
	const cn_ns pause =
		TIME_SHARE * s->pong_cost * (s->n_requesting + s->n_querying + s->n_subscribers);

	/* A client that has yet to read its GOODBYE would take a PONG for a reason to stay. */
	if (c->output.len != 0 || c->phase == CN_CONNECTION_CLOSING) {
		return;
	}
	c->times_pong = waits;
	cn_service_put(&c->output,
		&(struct cn_service_frame){.kind = CN_SERVICE_PONG,
			.number = waits ? pause / CN_MS(1) : 0,
			.index = s->standing.applied},
		NULL);
}

void cn_server_transmit_pong(struct cn_service_connection *c)
{
	struct cn_server *s = c->server;
	/* A PUBLISHED behind it adds nothing to the cost. */
	const bool is_alone = c->output.len <= 2 * sizeof(struct cn_service_frame);
	const cn_ns began = cn_server_clock(s);

	s->host.transmit(c);
	c->times_pong = false;
	if (is_alone) {
		const cn_ns cost = cn_ns_min(cn_server_clock(s) - began, CN_SERVER_PONG_COST_MAX);

		s->pong_cost = ((COST_MEMORY - 1) * s->pong_cost + cost) / COST_MEMORY;
	}
}
