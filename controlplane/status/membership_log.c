/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Log lines about membership. Those for a new ring and for a failed member have Corosync's
 * wording, which monitoring tools look for.
 */
#include "controlplane/status/membership_log.h"

#include "controlplane/log/log.h"

#include <stdio.h>

/** Node ids as text, cut if there are very many. */
static void list_nodes(char *buf, size_t cap, const char *title, const uint32_t *nodes, uint32_t n)
{
	size_t at = 0;

	buf[0] = '\0';
	for (uint32_t i = 0; i < n && at + 32 < cap; i++) {
		int k = snprintf(buf + at, cap - at, "%s%u", i == 0 ? title : " ", nodes[i]);
		at += k > 0 ? (size_t)k : 0;
	}
}

void cn_membership_log_ring(const struct cn_install *in)
{
	const struct cn_ring_id *id = &in->regular.ring;
	char joined[1024];
	char left[1024];

	list_nodes(joined, sizeof joined, " Members joined: ", in->regular.joined,
		in->regular.n_joined);
	list_nodes(left, sizeof left, " Members left: ", in->trans.left, in->trans.n_left);
	cn_log(CN_LOG_TOTEM, LOG_NOTICE, "A new membership (%x.%llx) was formed.%s%s", id->rep,
		(unsigned long long)id->seq, joined, left);
}

void cn_membership_log_failed(const struct cn_status_ids *failed)
{
	char nodes[1024];

	if (failed->n != 0) {
		list_nodes(nodes, sizeof nodes, " ", failed->id, failed->n);
		cn_log(CN_LOG_TOTEM, LOG_NOTICE, "Failed to receive the leave message. failed:%s",
			nodes);
	}
}

void cn_membership_log_state(const struct cn_memb_trace *t)
{
	enum cn_memb_cause cause = (enum cn_memb_cause)t->cause;
	char who[32] = "";

	if (t->a != 0) {
		(void)snprintf(who, sizeof who, ", node %u", t->a); /* it fits */
	}
	if (t->from == CN_STATE_OPERATIONAL && t->state == CN_STATE_GATHER) {
		cn_log(CN_LOG_TOTEM, LOG_NOTICE, "Re-forming the ring (%s%s).",
			cn_memb_cause_name(cause), who);
	}
	if (cause == CN_CAUSE_TOKEN_LOST || cause == CN_CAUSE_FAILURE) {
		cn_log(CN_LOG_TOTEM, LOG_NOTICE, "A processor failed, forming new configuration.");
	}
	if (cause == CN_CAUSE_DISK_LATE) {
		cn_log(CN_LOG_TOTEM, LOG_WARNING,
			"Writing the ring id is slow: this node cannot join a ring until it is on "
			"disk. Check the disk of system.state_dir.");
	}
	cn_log(CN_LOG_TOTEM, LOG_DEBUG, "entering %s state from %s: %s%s",
		cn_memb_state_name((enum cn_memb_state)t->state),
		cn_memb_state_name((enum cn_memb_state)t->from), cn_memb_cause_name(cause), who);
}

void cn_membership_log_status(const struct cn_status *s)
{
	char members[256];

	list_nodes(members, sizeof members, ": ", s->members.id, s->members.n);
	cn_log(CN_LOG_MAIN, LOG_NOTICE,
		"State: node %u, interface %s, %s, ring %x.%llx, %s, window %u, %u clients, "
		"%u members%s",
		s->node_id, s->interface_up ? "up" : "down", cn_memb_state_name(s->state),
		s->ring_rep, (unsigned long long)s->ring_seq,
		s->quorum == CN_STATUS_QUORUM_NO ? "no quorum" : "quorate", s->window_size,
		s->n_clients, s->members.n, members);
}
