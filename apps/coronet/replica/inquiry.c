/* SPDX-License-Identifier: BSD-3-Clause */
/* Repeats a request to running replicas; see inquiry.h. */
#include "apps/coronet/replica/inquiry.h"

#include "ipc-shm/lib/coronet/group_layer.h"
#include "rings/base/clock.h"

#include <unistd.h>

#define REPEAT_NS CN_MS(500)

/** What has come of the request so far. */
enum echo { SILENCE, ALONE, REPLIED };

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

static void handle(
	struct cn_replica_inquiry *inquiry, const struct coronet_event *event, enum echo *echo)
{
	if (event->type == CORONET_VIEW && *echo == SILENCE && event->view->n_members == 1) {
		*echo = ALONE;
		inquiry->is_settled = true;
	} else if (event->type == CN_GROUP_EVENT_KIND + CN_DURABLE_KIND &&
		   inquiry->take_reply(inquiry, event->data, event->len)) {
		*echo = REPLIED;
	}
}

static cs_error_t pursue(struct cn_replica_inquiry *inquiry, coronet_group_t group, enum echo *echo)
{
	cn_ns send_at = 0;
	cs_error_t err = CS_OK;

	inquiry->deadline = cn_clock_now() + inquiry->args->timeout_ns;
	while (err == CS_OK && !inquiry->is_settled && cn_clock_now() < inquiry->deadline) {
		struct coronet_event events[CN_REPLICA_CMD_EVENTS];
		size_t n = 0;

		if (cn_clock_now() >= send_at) {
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

bool cn_replica_cmd_inquire(struct cn_replica_inquiry *inquiry)
{
	const char *name = inquiry->args->target;
	enum echo echo = SILENCE;
	coronet_group_t group;
	cs_error_t err;

	inquiry->request.nonce = cn_clock_now() ^ (uint64_t)getpid() << 32;
	if (!cn_replica_cmd_join(name, &group)) {
		return false;
	}
	/* This member gets all writes too, and must not slow them if it is stopped. */
	err = cn_group_options(cn_group_get(group), CN_GROUP_NO_BACKPRESSURE);
	err = err != CS_OK ? err : pursue(inquiry, group, &echo);
	(void)coronet_leave(group); /* the end of the process leaves too */
	if (err != CS_OK) {
		(void)cn_replica_cmd_fail("%s: the daemon is gone or too old (%s), and the change "
					  "may or may not take effect; run the command again",
			name, cs_strerror(err));
	} else if (echo == ALONE) {
		(void)cn_replica_cmd_fail(
			"%s: this group has no members; see coronet groups", name);
	} else if (echo == SILENCE && inquiry->request.change == CN_DURABLE_TRUST) {
		(void)cn_replica_cmd_fail("%s: replica %u does not answer; it must run, with a "
					  "later Coronet than 0.6.0; see coronet groups",
			name, inquiry->request.id);
	} else if (echo == SILENCE) {
		(void)cn_replica_cmd_fail("%s: no replica answers; they %s, or have no "
					  "directories; see coronet groups",
			name,
			inquiry->request.change < CN_DURABLE_UPGRADE
				? "lack a majority"
				: "run Coronet 0.4.0 or earlier");
	}
	return err == CS_OK && echo == REPLIED;
}
