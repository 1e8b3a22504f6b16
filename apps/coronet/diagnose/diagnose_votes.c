/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Findings about votes; see diagnose_votes.h.
 */
#include "apps/coronet/diagnose/diagnose_votes.h"

#include "controlplane/engines/quorum_device.h"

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

void cn_diagnose_votes(const struct cn_status *s, struct cn_findings *f)
{
	if (s->quorum == CN_STATUS_QUORUM_NO) {
		cn_findings_add(f, "quorum",
			"This partition has no quorum. Start or reconnect the missing nodes.");
	}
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
			s->votes, s->expected_votes, s->quorum_votes);
	}
}
