/* SPDX-License-Identifier: BSD-3-Clause */
/* Repeats a request to running replicas; see inquiry.h. */
#include "apps/coronet/replica/inquiry.h"

#include "ipc-shm/lib/coronet/group_layer.h"
#include "ipc-shm/proto/replica_report.h"
#include "rings/base/clock.h"

#include <unistd.h>

#define REPEAT_NS CN_MS(500)

/** What has come of the request so far. */
enum echo {
	UNSENT, /**< not sent before the first view, or before the addressee's report */
	ALONE,  /**< the group has no other member */
	SILENCE,
	REPLIED,
	REPEATED /**< sent again since the last reply */
};

static cs_error_t send_request(coronet_group_t handle, const struct cn_durable_request *request)
{
	struct cn_group *group = cn_group_get(handle);
	void *buf;
	const cs_error_t err = cn_group_claim(group, CN_DURABLE_KIND, CN_DURABLE_ADMIN_MAX, &buf);

	if (err != CS_OK) {
		return err == CS_ERR_TRY_AGAIN ? CS_OK : err; /* it is repeated anyway */
	}
	return cn_group_commit(group, cn_durable_request_encode(request, buf), CORONET_AGREED);
}

static bool is_report_of(const struct coronet_event *event, uint32_t id)
{
	struct cn_replica_report report;

	/* A report from node 0 is the daemon's cached copy, and does not show that the replica
	 * runs. */
	return event->type == CN_GROUP_EVENT_KIND + CN_NATIVE_KIND_REPORT &&
	       event->sender.node != 0 &&
	       cn_replica_report_decode(event->data, event->len, &report) && report.id == id;
}

static void handle(
	struct cn_replica_inquiry *inquiry, const struct coronet_event *event, enum echo *echo)
{
	if (event->type == CORONET_VIEW && *echo == UNSENT && event->view->n_members == 1) {
		*echo = ALONE;
		inquiry->is_settled = true;
	} else if (*echo == UNSENT &&
		   (inquiry->addressee != 0 ? is_report_of(event, inquiry->addressee)
					    : event->type == CORONET_VIEW)) {
		*echo = SILENCE;
		inquiry->deadline = cn_clock_now() + inquiry->args->timeout_ns;
	} else if (event->type == CN_GROUP_EVENT_KIND + CN_DURABLE_KIND &&
		   inquiry->take_reply(inquiry, event->data, event->len)) {
		*echo = REPLIED;
	}
}

static cs_error_t pursue(struct cn_replica_inquiry *inquiry, coronet_group_t group, enum echo *echo)
{
	cn_ns send_at = 0;
	cs_error_t err = CS_OK;

	inquiry->deadline =
		cn_clock_now() + CN_MAX(inquiry->args->timeout_ns, CN_REPLICA_REPORT_STALE);
	while (err == CS_OK && !inquiry->is_settled && cn_clock_now() < inquiry->deadline) {
		struct coronet_event events[CN_REPLICA_CMD_EVENTS];
		size_t n = 0;

		/* A repetition just before the deadline would leave its outcome unknown. */
		if (*echo != UNSENT && cn_clock_now() >= send_at &&
			send_at + REPEAT_NS / 2 < inquiry->deadline) {
			*echo = *echo == REPLIED ? REPEATED : *echo;
			send_at = cn_clock_now() + REPEAT_NS;
			err = send_request(group, &inquiry->request);
		}
		err = err != CS_OK ? err : cn_replica_cmd_poll(group, events, &n);
		for (size_t i = 0; i < n && !inquiry->is_settled; i++) {
			handle(inquiry, &events[i], echo);
		}
	}
	cn_replica_cmd_progress_end();
	return err;
}

/** Prints why the request got no final reply, and whether it may still take effect. */
static void explain(const struct cn_replica_inquiry *inquiry, enum echo echo)
{
	const char *name = inquiry->args->target;
	const char *effect =
		echo == UNSENT ? "nothing is changed" : "the request may still take effect";

	if (echo == ALONE) {
		(void)cn_replica_cmd_fail(
			"%s: this group has no members; see coronet groups", name);
	} else if (echo == REPEATED) {
		(void)cn_replica_cmd_fail(
			"%s: the replicas have stopped answering; %s", name, effect);
	} else if (echo == SILENCE && inquiry->request.change == CN_DURABLE_HAND_OVER) {
		(void)cn_replica_cmd_fail(
			"%s: replica %u does not answer; it hangs, and the request "
			"may still take effect; or it runs 0.9.0, and needs an upgrade",
			name, inquiry->addressee);
	} else if (inquiry->addressee != 0) {
		(void)cn_replica_cmd_fail("%s: replica %u does not answer; it is stopped or hung; "
					  "%s; see coronet groups",
			name, inquiry->addressee, effect);
	} else {
		(void)cn_replica_cmd_fail("%s: no replica answers; they hang%s or have no "
					  "directories; %s; see coronet groups",
			name,
			inquiry->request.change < CN_DURABLE_UPGRADE ? ", lack a majority," : "",
			effect);
	}
}

bool cn_replica_cmd_inquire(struct cn_replica_inquiry *inquiry)
{
	const char *name = inquiry->args->target;
	const uint32_t reports = inquiry->addressee != 0 ? CN_GROUP_PROGRESS | CN_GROUP_REPORTS : 0;
	enum echo echo = UNSENT;
	coronet_group_t group;
	cs_error_t err;

	inquiry->request.nonce = cn_clock_now() ^ (uint64_t)getpid() << 32;
	if (!cn_replica_cmd_join(name, &group)) {
		return false;
	}
	/* This member gets all writes too, and must not slow them if it is stopped. */
	err = cn_group_options(cn_group_get(group), CN_GROUP_NO_BACKPRESSURE | reports);
	err = err != CS_OK ? err : pursue(inquiry, group, &echo);
	(void)coronet_leave(group); /* the end of the process leaves too */
	if (err != CS_OK) {
		(void)cn_replica_cmd_fail("%s: the daemon is gone (%s), and the change "
					  "may or may not take effect; run the command again",
			name, cs_strerror(err));
	} else if (echo != REPLIED) {
		explain(inquiry, echo);
	}
	return err == CS_OK && (echo == REPLIED || echo == REPEATED);
}
