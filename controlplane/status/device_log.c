/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The log lines about the quorum device's vote; see device_log.h.
 */
#include "controlplane/status/device_log.h"

#include "controlplane/engines/quorum_device.h"
#include "controlplane/log/log.h"

void cn_device_log_look(struct cn_device_log *l, const struct cn_status *s)
{
	if (s->device == CN_DEVICE_NONE || s->device == CN_DEVICE_VOTES) {
		if (l->is_logged && s->device == CN_DEVICE_VOTES) {
			cn_log(CN_LOG_SERV, LOG_NOTICE, "The quorum device votes again.");
		}
		*l = (struct cn_device_log){0};
	} else if (l->missing_since == 0) {
		l->missing_since = s->written_ns;
	} else if (!l->is_logged && s->written_ns >= l->missing_since + CN_DEVICE_LOG_DELAY) {
		l->is_logged = true;
		cn_log(CN_LOG_SERV, LOG_WARNING,
			"The quorum device casts no vote%s. Check corosync-qdevice and its "
			"arbiter.",
			s->quorum_at_risk ? ", so the next failure can cost quorum" : "");
	}
}
