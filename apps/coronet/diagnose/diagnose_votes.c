/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Findings about votes; see diagnose_votes.h.
 */
#include "apps/coronet/diagnose/diagnose_votes.h"

#include "controlplane/engines/quorum_device.h"
#include "controlplane/status/matrix_query.h"

/** @return why this node lacks the device's vote, with the remedy; NULL: it does not */
static const char *device_fault(const struct cn_status *s)
{
	if (s->device == CN_DEVICE_UNREGISTERED) {
		return "it is not registered. Start corosync-qdevice";
	}
	if (s->device == CN_DEVICE_SILENT) {
		return "corosync-qdevice does not answer. Read its log, and restart it";
	}
	if (s->device != CN_DEVICE_NO_VOTE) {
		return NULL;
	}
	if (s->members.n < s->n_nodes) {
		return "its arbiter is unreachable or has chosen another partition, or a heuristic "
		       "fails. Run corosync-qdevice-tool -s";
	}
	return "its arbiter is unreachable, or a heuristic fails. Run corosync-qdevice-tool -s";
}

static void diagnose_quorum(const struct cn_status *s, struct cn_findings *f)
{
	uint32_t rival = cn_status_find_peer(s, CN_STATUS_PEER_RIVAL);

	if (s->quorum == CN_STATUS_QUORUM_NO) {
		cn_findings_add(f, "quorum",
			"This partition has no quorum. Start or reconnect the missing nodes.");
	}
	if (cn_status_find_peer(s, CN_STATUS_PEER_YIELDS) != 0) {
		cn_findings_add(f, "second_quorum",
			"This ring has the votes for a second quorum, but reports none: another "
			"ring has quorum. Repair the network between the rings.");
	} else if (rival != 0 && s->quorum == CN_STATUS_QUORUM_YES) {
		cn_findings_add(f, "second_quorum",
			"Split brain: node %u reports a second quorum, in another ring. Repair the "
			"network between the rings, or stop one of them.",
			rival);
	}
}

void cn_diagnose_votes(const struct cn_status *s, struct cn_findings *f)
{
	diagnose_quorum(s, f);
	if (device_fault(s) != NULL) {
		cn_findings_add(
			f, "device", "The quorum device casts no vote: %s.", device_fault(s));
	} else if (s->lacking_device.n != 0) {
		cn_findings_add(f, "device",
			"The quorum device casts no vote on %s, where it will not help after a "
			"failure. Run corosync-qdevice-tool -s there.",
			cn_status_text_nodes(&s->lacking_device).text);
	}
	if (s->quorum_at_risk) {
		cn_findings_add(f, "redundancy",
			"The next failure can cost quorum: %u of %u votes are present, and %u are "
			"needed. Stop no node until the missing votes are back.",
			s->votes - s->silent_votes, s->expected_votes, s->quorum_votes);
	}
}
