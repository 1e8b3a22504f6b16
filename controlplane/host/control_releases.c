/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the control loop does about a member that is too old. One of the two daemons ends: to drop
 * the member's packets would be a partition, in which both sides may have quorum.
 */
#include "controlplane/host/control_internal.h"

#include "controlplane/engines/cfg/cfg_wire.h"
#include "rings/base/release.h"

#include <stdio.h>

/** Sends the message of `corosync-cfgtool -k`. If the queue is full, the next ring tries again. */
static void kill_member(struct cn_control *c, uint32_t node)
{
	struct cn_cfg_wire_kill kill = {.node = node};
	uint8_t body[CN_CFG_WIRE_KILL_LEN];

	(void)snprintf(kill.reason, sizeof kill.reason,
		"its release of Coronet is too old for this cluster. Upgrade it "
		"to " CN_RELEASE_FORMAT " or later, and start it again.",
		CN_RELEASE_ARGS(CN_RELEASE_OLDEST));
	cn_cfg_wire_kill_encode(&kill, body);
	(void)cn_office_send(c->office, &(struct cn_loader_msg){.service = CN_SERVICE_CFG,
						.function = CN_CFG_WIRE_KILL,
						.len = sizeof body,
						.body = body});
}

void cn_control_releases_check(struct cn_control *c)
{
	enum cn_releases_action action;
	uint32_t node;

	while (!c->stop_wanted && c->stage == CN_CONTROL_RUNNING &&
		(action = cn_releases_check(&c->releases, c->report.snapshot, &c->collected,
			 &node)) != CN_RELEASES_NONE) {
		cn_log(CN_LOG_MAIN, LOG_ERR,
			"Node %u runs a release of Coronet that is too old to share a ring with "
			"this one: %s. Upgrade through " CN_RELEASE_FORMAT
			", or stop all nodes and upgrade them together.",
			node, action == CN_RELEASES_EXIT ? "exiting" : "it is told to exit",
			CN_RELEASE_ARGS(CN_RELEASE_OLDEST));
		if (action == CN_RELEASES_EXIT) {
			c->stop_wanted = true;
			c->exit_status = CN_EXIT_TOO_OLD;
		} else if (action == CN_RELEASES_KILL) {
			kill_member(c, node);
		}
	}
}

enum cn_verdict cn_control_releases_announced(struct cn_control *c, const struct cn_svc_msg *m)
{
	struct cn_announce a;
	enum cn_verdict v = cn_sync_wire_announce_decode(m->data, m->len, m->swapped, &a);

	if (v == CN_OK) {
		cn_releases_announced(&c->releases, m->node, &a);
	}
	return v;
}
