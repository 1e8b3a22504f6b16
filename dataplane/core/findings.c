/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The transport's findings; see findings.h.
 */
#include "dataplane/core/findings.h"

#include "dataplane/core/core_state.h"
#include "dataplane/core/recorder.h"

/** Nodes found to be gone that one step reports. */
#define LOST_BURST 16u

/** Reports the nodes that the transport found to be gone. */
static CN_NOINLINE void report_lost(struct cn_core *c)
{
	uint32_t node[LOST_BURST];
	uint32_t n = c->conf.transport_ops->lost(c->conf.transport, node, LOST_BURST);

	for (uint32_t i = 0; i < n; i++) {
		cn_recorder_note(c->conf.recorder, c->now, CN_REC_SUSPECT, node[i], 0, 0);
		if (c->detector != NULL && cn_detector_on_lost(c->detector, node[i], c->now)) {
			continue;
		}
		if (!cn_channel_event(
			    c->conf.channel, &(struct cn_channel_item){
						     .kind = CN_EVT_SUSPECT, .suspect = node[i]})) {
			return; /* the token timeout will find out, too */
		}
	}
}

void cn_findings_report(struct cn_core *c)
{
	const struct cn_transport_ops *ops = c->conf.transport_ops;

	if (ops->lost != NULL) {
		report_lost(c);
	}
	if (ops->links_changed != NULL && ops->links_changed(c->conf.transport)) {
		static const struct cn_channel_item changed = {.kind = CN_EVT_LINKS};

		/* If the queue is full, the control plane has enough reason to look anyway. */
		(void)!cn_channel_event(c->conf.channel, &changed);
	}
}
