/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * For tests of what `coronet` makes of a status: a healthy one to start from, and a stream that
 * captures output.
 */
#ifndef CN_STATUS_FIXTURE_H
#define CN_STATUS_FIXTURE_H

#include "controlplane/membership/membership.h"
#include "controlplane/status/status.h"

#include <stdio.h>

static struct cn_status s;
static char output[256 * 1024];

/** Adds a node with one link to the node list, and to the ring if it is a member. */
static inline void add_node(uint32_t id, const char *name, bool is_member)
{
	char address[32];

	(void)snprintf(address, sizeof address, "10.0.0.%u", id % 256);
	s.node[s.n_nodes++] = (struct cn_status_node){.id = id,
		.is_member = is_member,
		.name = cn_status_add_str(&s, name),
		.link[0] = {.state = is_member ? CN_STATUS_LINK_UP : CN_STATUS_LINK_NO_PEER,
			.address = cn_status_add_str(&s, address)}};
	if (is_member) {
		s.members.id[s.members.n++] = id;
	}
}

static inline void add_recent(enum cn_status_error kind, uint64_t count, const char *description)
{
	s.recent[s.n_recent++] = (struct cn_status_recent){.kind = kind,
		.count = count,
		.counter = cn_status_add_str(&s, "some.counter"),
		.description = cn_status_add_str(&s, description)};
}

/** Node 1 of a quorate ring of two, at 500 s. */
static inline int setup_healthy(void **state)
{
	(void)state;
	cn_status_init(&s);
	s.written_ns = CN_SEC(500);
	s.node_id = s.interface_up = s.safe_delivery = 1;
	s.state = CN_STATE_OPERATIONAL;
	s.quorum = CN_STATUS_QUORUM_YES;
	add_node(1, "anna", true);
	add_node(2, "berta", true);
	return 0;
}

/** A stream whose content is in `output` once it is closed. */
static inline FILE *capture(void)
{
	return fmemopen(output, sizeof output, "w");
}

#endif
