/* SPDX-License-Identifier: BSD-3-Clause */
/* A session's group through libcpg, Coronet's or Corosync's; see load_api.h. */
#include "apps/bench/load_api.h"

#include <corosync/cpg.h>

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/uio.h>
#include <unistd.h>

/** The callbacks get nothing but a handle, and looking up its context would be measured too. */
static struct {
	struct cn_load_session *session;
	cpg_handle_t handle;
	struct cpg_name group;
	int fd;
	bool is_open;
	bool is_joined;
	uint8_t *buf; /**< [session->len_max] the message being sent */
} cpg;

static void on_deliver(cpg_handle_t handle, const struct cpg_name *group, uint32_t nodeid,
	uint32_t pid, void *msg, size_t len)
{
	(void)handle;
	(void)group;
	cn_load_session_message(cpg.session, nodeid, pid, msg, len);
}

static void on_change(cpg_handle_t handle, const struct cpg_name *group,
	const struct cpg_address *now, size_t n_now, const struct cpg_address *left, size_t n_left,
	const struct cpg_address *joined, size_t n_joined)
{
	struct cn_load_change c = {.n_members = n_now, .is_loss = n_left != 0};

	(void)handle;
	(void)group;
	for (size_t i = 0; i < n_now && i < CN_LOAD_MEMBERS_MAX; i++) {
		c.members[i] = (struct cn_load_address){now[i].nodeid, now[i].pid};
	}
	if (n_left != 0 || n_joined != 0) {
		const struct cpg_address *who = n_left != 0 ? left : joined;

		c.who = (struct cn_load_address){who->nodeid, who->pid};
		cn_load_session_change(cpg.session, &c);
	}
}

static cs_error_t call_initialize(void)
{
	cpg_callbacks_t callbacks = {.cpg_deliver_fn = on_deliver, .cpg_confchg_fn = on_change};

	return cpg_initialize(&cpg.handle, &callbacks);
}

static cs_error_t call_join(void)
{
	return cpg_join(cpg.handle, &cpg.group);
}

static int open_buffer(struct cn_load_session *s)
{
	void *buf = NULL;

	if (s->opt->zero_copy) {
		if (!cn_load_session_ok(
			    s, "cpg_zcb_alloc", cpg_zcb_alloc(cpg.handle, s->len_max, &buf))) {
			return -1;
		}
	} else {
		buf = malloc(s->len_max);
	}
	if (buf == NULL) {
		cn_load_session_fail(s, "out of memory for messages of %zu bytes", s->len_max);
		return -1;
	}
	cpg.buf = memcpy(buf, s->pool, s->len_max);
	return 0;
}

static int open_group(struct cn_load_session *s)
{
	cpg.session = s;
	cpg.group.length = (uint32_t)strlen(s->opt->group);
	memcpy(cpg.group.value, s->opt->group, cpg.group.length);
	cpg.is_open = cn_load_session_retry(s, "cpg_initialize", call_initialize, true);
	cpg.is_joined = cpg.is_open && cn_load_session_retry(s, "cpg_join", call_join, false);
	s->pid = (uint32_t)getpid();
	if (!cpg.is_joined ||
		!cn_load_session_ok(s, "cpg_local_get", cpg_local_get(cpg.handle, &s->nodeid)) ||
		!cn_load_session_ok(s, "cpg_fd_get", cpg_fd_get(cpg.handle, &cpg.fd))) {
		return -1;
	}
	return open_buffer(s);
}

static cs_error_t send_control(const void *msg, size_t len)
{
	struct iovec iov = {.iov_len = len};

	memcpy(&iov.iov_base, &msg, sizeof msg); /* it is only read */
	return cpg_mcast_joined(cpg.handle, CPG_TYPE_AGREED, &iov, 1);
}

static cs_error_t send_load(
	const struct cn_load_session *s, const struct cn_load_header *h, uint32_t len)
{
	cpg_guarantee_t guarantee = s->opt->safe ? CPG_TYPE_SAFE : CPG_TYPE_AGREED;
	struct iovec iov = {.iov_base = cpg.buf, .iov_len = len};

	cn_load_wire_payload_put(h, s->pool, cpg.buf, len);
	return s->opt->zero_copy ? cpg_zcb_mcast_joined(cpg.handle, guarantee, cpg.buf, len)
				 : cpg_mcast_joined(cpg.handle, guarantee, &iov, 1);
}

static void receive(struct cn_load_session *s, bool now, cn_ns wait)
{
	cs_error_t rc = CS_OK;

	/* While there is something to send, dispatching costs less than polling first. */
	if (!now) {
		struct pollfd pfd = {.fd = cpg.fd, .events = POLLIN};
		int n = ppoll(&pfd, 1, &(struct timespec){.tv_nsec = (long)wait}, NULL);

		if (n == 0 || (n < 0 && errno == EINTR)) {
			return;
		}
	}
	if (s->opt->size_max <= CN_LOAD_NESTED_LEN_MAX) {
		rc = cpg_dispatch(cpg.handle, CS_DISPATCH_ALL);
	} else {
		for (uint32_t i = 0; i < CN_LOAD_LONG_PER_TURN && rc == CS_OK; i++) {
			rc = cpg_dispatch(cpg.handle, CS_DISPATCH_ONE_NONBLOCKING);
		}
	}
	if (rc != CS_ERR_TRY_AGAIN) {
		(void)cn_load_session_ok(s, "cpg_dispatch", rc); /* the loop sees the phase */
	}
}

static void close_group(struct cn_load_session *s)
{
	/* The process ends after this; errors no longer matter. */
	if (cpg.is_joined) {
		(void)cpg_leave(cpg.handle, &cpg.group);
	}
	if (!s->opt->zero_copy) {
		free(cpg.buf);
	} else if (cpg.buf != NULL) {
		(void)cpg_zcb_free(cpg.handle, cpg.buf);
	}
	if (cpg.is_open) {
		(void)cpg_finalize(cpg.handle);
	}
	memset(&cpg, 0, sizeof cpg);
}

const struct cn_load_api cn_load_cpg = {.open = open_group,
	.send = send_control,
	.send_load = send_load,
	.receive = receive,
	.close = close_group};
