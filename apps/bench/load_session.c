/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Connection, group and loop of one member of a run; see the header for the course of a run. Called
 * by main(). Everything that arrives comes through the two callbacks below, on the one thread that
 * dispatches.
 */
#include "apps/bench/load_session.h"

#include "apps/bench/load_modes.h"
#include "rings/base/assert.h"
#include "rings/base/clock.h"

#include <errno.h>
#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

/** How long to sleep before a busy daemon is asked again, if nothing arrives meanwhile. */
#define BUSY_WAIT CN_MS(1)

/** Longest sleep, so that the time limit is checked often enough. */
#define IDLE_WAIT CN_MS(100)

/** Between attempts to connect. */
#define CONNECT_WAIT CN_MS(20)

/** Deliveries after which the generator has its turn, or a flood from others would starve it. */
#define DELIVERIES_PER_PUMP 32u

/** Longer messages are not sent from within a delivery: a call that blocks there would keep the
 * delivered message's room occupied, and so hold up the daemon. Their senders take few messages at
 * a time instead. */
#define NESTED_LEN_MAX 262144u
#define LONG_PER_TURN  8u

/** The one session of this process; the callbacks get nothing but a handle. */
static struct cn_load_session *active;

static int connect_daemon(struct cn_load_session *s);
static int buffers_open(struct cn_load_session *s);
static int call_retry(struct cn_load_session *s, const char *what, cs_error_t (*call)(void));
static enum cn_load_next pump(struct cn_load_session *s);
static void control_pump(struct cn_load_session *s);
static void wait_and_dispatch(struct cn_load_session *s, enum cn_load_next next);
static void on_deliver(cpg_handle_t handle, const struct cpg_name *group, uint32_t nodeid,
	uint32_t pid, void *msg, size_t len);
static void on_change(cpg_handle_t handle, const struct cpg_name *group,
	const struct cpg_address *now, size_t n_now, const struct cpg_address *left, size_t n_left,
	const struct cpg_address *joined, size_t n_joined);
static void on_load(struct cn_load_session *s, struct cn_load_member *m,
	const struct cn_load_header *h, const uint8_t *msg, size_t len);
static void on_control(struct cn_load_session *s, struct cn_load_member *m,
	const struct cn_load_header *h, const uint8_t *msg, size_t len);
static void on_ready(struct cn_load_session *s, struct cn_load_member *m, uint64_t role);
static void on_done(struct cn_load_session *s, struct cn_load_member *m, uint64_t n_announced);
static void on_result(
	struct cn_load_session *s, struct cn_load_member *m, const struct cn_load_result *r);
static bool roles_fit(struct cn_load_session *s);
static enum cn_load_sent sent_of(struct cn_load_session *s, cs_error_t rc);
__attribute__((format(printf, 2, 3))) static void fail(
	struct cn_load_session *s, const char *format, ...);
static const char *error_name(cs_error_t rc);

int cn_load_session_open(
	struct cn_load_session *s, const struct cn_load_options *opt, struct cn_load_generator *g)
{
	cn_assert(active == NULL);
	active = s;
	s->opt = opt;
	s->generator = g;
	s->fd = -1;
	s->heard_at = cn_load_session_now();
	/* Lets sleeps end in time, not up to 50 us later: --rate depends on them. If it fails,
	 * figures are only worse. */
	(void)prctl(PR_SET_TIMERSLACK, 1UL, 0UL, 0UL, 0UL);
	if (connect_daemon(s) != 0 || buffers_open(s) != 0) {
		return -1;
	}
	return 0;
}

int cn_load_session_run(struct cn_load_session *s)
{
	while (s->phase != CN_LOAD_OVER && s->phase != CN_LOAD_FAILED) {
		enum cn_load_next next = pump(s);
		if (s->phase != CN_LOAD_FAILED) {
			wait_and_dispatch(s, next);
		}
	}
	return s->phase == CN_LOAD_OVER ? 0 : -1;
}

void cn_load_session_close(struct cn_load_session *s)
{
	/* The process ends after this; errors no longer matter. */
	if (s->is_joined) {
		struct cpg_name name = {.length = (uint32_t)strlen(s->opt->group)};
		memcpy(name.value, s->opt->group, name.length);
		(void)cpg_leave(s->handle, &name);
	}
	if (s->buf_is_zcb) {
		(void)cpg_zcb_free(s->handle, s->buf);
	} else {
		free(s->buf);
	}
	free(s->pool);
	if (s->is_open) {
		(void)cpg_finalize(s->handle);
	}
	s->buf = NULL;
	s->pool = NULL;
	s->is_open = s->is_joined = s->buf_is_zcb = false;
	active = NULL;
}

enum cn_load_sent cn_load_session_send(
	struct cn_load_session *s, enum cn_load_kind kind, uint64_t seq, uint32_t len)
{
	struct cn_load_header h = {.kind = kind, .full = s->opt->verify_full, .seq = seq};
	cpg_guarantee_t guarantee = s->opt->safe ? CPG_TYPE_SAFE : CPG_TYPE_AGREED;
	cs_error_t rc;

	cn_assert(s->phase == CN_LOAD_RUN && len <= s->buf_len);
	cn_load_wire_payload_put(&h, s->pool, s->buf, len);
	if (s->buf_is_zcb) {
		rc = cpg_zcb_mcast_joined(s->handle, guarantee, s->buf, len);
	} else {
		struct iovec iov = {.iov_base = s->buf, .iov_len = len};
		rc = cpg_mcast_joined(s->handle, guarantee, &iov, 1);
	}
	enum cn_load_sent sent = sent_of(s, rc);
	if (sent == CN_LOAD_SENT) {
		s->n_bytes_sent += len;
		if (kind == CN_LOAD_DATA) {
			s->n_sent++;
		} else {
			s->n_pongs++;
		}
	}
	return sent;
}

cn_ns cn_load_session_now(void)
{
	return cn_clock_now();
}

static void sleep_ns(cn_ns ns)
{
	struct timespec ts = {
		.tv_sec = (time_t)(ns / CN_SEC(1)), .tv_nsec = (long)(ns % CN_SEC(1))};
	(void)nanosleep(&ts, NULL); /* cut short by a signal is fine: the caller loops */
}

static cs_error_t call_initialize(void)
{
	cpg_callbacks_t callbacks = {.cpg_deliver_fn = on_deliver, .cpg_confchg_fn = on_change};
	return cpg_initialize(&active->handle, &callbacks);
}

static cs_error_t call_join(void)
{
	struct cpg_name name = {.length = (uint32_t)strlen(active->opt->group)};

	memcpy(name.value, active->opt->group, name.length);
	return cpg_join(active->handle, &name);
}

static int connect_daemon(struct cn_load_session *s)
{
	if (call_retry(s, "cpg_initialize", call_initialize) != 0) {
		return -1;
	}
	s->is_open = true;
	if (call_retry(s, "cpg_join", call_join) != 0) {
		return -1;
	}
	s->is_joined = true;
	s->pid = (uint32_t)getpid();
	cs_error_t rc = cpg_local_get(s->handle, &s->nodeid);
	if (rc != CS_OK) {
		fail(s, "cpg_local_get: %s", error_name(rc));
		return -1;
	}
	rc = cpg_fd_get(s->handle, &s->fd);
	if (rc != CS_OK) {
		fail(s, "cpg_fd_get: %s", error_name(rc));
		return -1;
	}
	return 0;
}

/* Calls until it works or the time to connect is over: a daemon refuses for a while when it starts
 * or its ring is being formed. */
static int call_retry(struct cn_load_session *s, const char *what, cs_error_t (*call)(void))
{
	cn_ns deadline = s->heard_at + s->opt->connect_ns;

	for (;;) {
		cs_error_t rc = call();
		if (rc == CS_OK) {
			return 0;
		}
		bool may_pass = rc == CS_ERR_TRY_AGAIN || rc == CS_ERR_BUSY ||
				(rc == CS_ERR_LIBRARY && !s->is_open);
		if (!may_pass || cn_load_session_now() >= deadline) {
			fail(s, "%s: %s%s", what, error_name(rc),
				rc == CS_ERR_LIBRARY ? "; is the daemon running?" : "");
			return -1;
		}
		sleep_ns(CONNECT_WAIT);
	}
}

static int buffers_open(struct cn_load_session *s)
{
	size_t pool_len = (size_t)s->opt->size_max + CN_LOAD_POOL_SLACK;
	void *zcb = NULL;

	/* Echo answers with the length of the question, which it does not know beforehand. */
	s->buf_len = s->opt->mode == CN_LOAD_ECHO_MODE ? CN_LOAD_SIZE_MAX : s->opt->size_max;
	if (s->opt->mode == CN_LOAD_ECHO_MODE) {
		pool_len = (size_t)CN_LOAD_SIZE_MAX + CN_LOAD_POOL_SLACK;
	}
	s->pool = malloc(pool_len);
	if (s->opt->zero_copy) {
		cs_error_t rc = cpg_zcb_alloc(s->handle, s->buf_len, &zcb);
		if (rc != CS_OK) {
			fail(s, "cpg_zcb_alloc of %zu bytes: %s", s->buf_len, error_name(rc));
			return -1;
		}
		s->buf = zcb;
		s->buf_is_zcb = true;
	} else {
		s->buf = malloc(s->buf_len);
	}
	if (s->pool == NULL || s->buf == NULL) {
		fail(s, "out of memory for messages of %zu bytes", s->buf_len);
		return -1;
	}
	cn_load_wire_pool_fill(s->opt->seed, s->pool, pool_len);
	memcpy(s->buf, s->pool, s->buf_len);
	return 0;
}

/* Sends whatever this member owes the run. Also called in the middle of deliveries. */
static enum cn_load_next pump(struct cn_load_session *s)
{
	enum cn_load_next next = CN_LOAD_NEXT_WAIT;

	control_pump(s);
	if (s->phase != CN_LOAD_RUN) {
		return s->to_send != 0 ? CN_LOAD_NEXT_BUSY : CN_LOAD_NEXT_WAIT;
	}
	if (s->pong_due) {
		enum cn_load_sent sent =
			cn_load_session_send(s, CN_LOAD_PONG, s->pong_seq, s->pong_len);
		s->pong_due = sent == CN_LOAD_BUSY;
		next = s->pong_due ? CN_LOAD_NEXT_BUSY : CN_LOAD_NEXT_WAIT;
	}
	if (s->phase == CN_LOAD_RUN && cn_load_options_role(s->opt->mode) != CN_LOAD_ECHO) {
		next = cn_load_modes_pump(s->generator, s);
	}
	if (next == CN_LOAD_NEXT_DONE) {
		s->to_send |= 1u << CN_LOAD_DONE;
		control_pump(s);
		next = CN_LOAD_NEXT_WAIT;
	}
	return s->to_send != 0 ? CN_LOAD_NEXT_BUSY : next;
}

/* Sends due control messages, in the order of a run, until one is refused. */
static void control_pump(struct cn_load_session *s)
{
	uint8_t msg[CN_LOAD_CONTROL_MAX];
	struct iovec iov = {.iov_base = msg};

	for (int kind = CN_LOAD_READY; kind < CN_LOAD_KIND_N; kind++) {
		uint64_t value = 0;
		if ((s->to_send & 1u << kind) == 0) {
			continue;
		}
		if (kind == CN_LOAD_RESULT) {
			struct cn_load_result r = {
				.digest = s->digest,
				.n_messages = s->tally.n_messages,
				.n_bytes = s->tally.n_bytes,
				.n_errors = cn_tally_errors(&s->tally),
				.elapsed_ns = s->done_at - s->go_at,
			};
			iov.iov_len = cn_load_wire_result_put(&r, msg);
		} else {
			if (kind == CN_LOAD_READY) {
				value = cn_load_options_role(s->opt->mode);
			} else if (kind == CN_LOAD_DONE) {
				value = s->n_sent;
			}
			iov.iov_len = cn_load_wire_control_put((enum cn_load_kind)kind, value, msg);
		}
		if (sent_of(s, cpg_mcast_joined(s->handle, CPG_TYPE_AGREED, &iov, 1)) !=
			CN_LOAD_SENT) {
			return;
		}
		s->to_send &= ~(1u << kind);
	}
}

static void wait_and_dispatch(struct cn_load_session *s, enum cn_load_next next)
{
	struct pollfd pfd = {.fd = s->fd, .events = POLLIN};
	cn_ns now = cn_load_session_now();
	cn_ns wait = next == CN_LOAD_NEXT_BUSY ? BUSY_WAIT : IDLE_WAIT;

	if (s->heard_at == 0) {
		s->heard_at = now;
	}
	if (now - s->heard_at > s->opt->timeout_ns) {
		fail(s, "nothing arrived for %.0f s while %s (%u of %u members)",
			(double)s->opt->timeout_ns / 1e9,
			s->phase == CN_LOAD_GATHER ? "waiting for the members"
			: s->phase == CN_LOAD_RUN  ? "the senders were sending"
						   : "waiting for results",
			s->n_members, s->opt->n_members);
		return;
	}
	if (next == CN_LOAD_NEXT_WAIT && s->phase == CN_LOAD_RUN &&
		s->generator->due_at != CN_NEVER && !s->generator->is_done) {
		cn_ns due = s->generator->due_at;
		wait = due > now ? CN_MIN(due - now, IDLE_WAIT) : 0;
	}
	/* While there is something to send, dispatching costs less than polling first. */
	if (next != CN_LOAD_NEXT_NOW) {
		struct timespec ts = {0};
		if (!s->opt->spin) {
			ts.tv_nsec = (long)wait;
		}
		int n = ppoll(&pfd, 1, &ts, NULL);
		if (n == 0 || (n < 0 && errno == EINTR)) {
			return;
		}
	}
	cs_error_t rc = CS_OK;
	if (s->opt->size_max <= NESTED_LEN_MAX) {
		rc = cpg_dispatch(s->handle, CS_DISPATCH_ALL);
	} else {
		for (uint32_t i = 0; i < LONG_PER_TURN && rc == CS_OK; i++) {
			rc = cpg_dispatch(s->handle, CS_DISPATCH_ONE_NONBLOCKING);
		}
	}
	if (rc != CS_OK && rc != CS_ERR_TRY_AGAIN && s->phase != CN_LOAD_FAILED) {
		fail(s, "cpg_dispatch: %s%s", error_name(rc),
			rc == CS_ERR_LIBRARY ? "; the daemon has ended" : "");
	}
}

static struct cn_load_member *member_find(struct cn_load_session *s, uint32_t nodeid, uint32_t pid)
{
	struct cn_load_member *m = &s->members[s->last_from];

	if (s->n_members != 0 && m->from.nodeid == nodeid && m->from.pid == pid) {
		return m;
	}
	for (uint32_t i = 0; i < s->n_members; i++) {
		m = &s->members[i];
		if (m->from.nodeid == nodeid && m->from.pid == pid) {
			s->last_from = i;
			return m;
		}
	}
	return NULL;
}

static void on_deliver(cpg_handle_t handle, const struct cpg_name *group, uint32_t nodeid,
	uint32_t pid, void *msg, size_t len)
{
	struct cn_load_session *s = active;
	struct cn_load_member *m = member_find(s, nodeid, pid);
	struct cn_load_header h;

	(void)handle; /* one session per process: the handle and the group are its own */
	(void)group;
	s->heard_at = 0;
	if (m == NULL || cn_load_wire_header_get(msg, len, &h) != 0) {
		s->n_foreign++;
		return;
	}
	if (h.kind == CN_LOAD_DATA || h.kind == CN_LOAD_PONG) {
		on_load(s, m, &h, msg, len);
	} else {
		on_control(s, m, &h, msg, len);
	}
}

static void on_load(struct cn_load_session *s, struct cn_load_member *m,
	const struct cn_load_header *h, const uint8_t *msg, size_t len)
{
	bool is_own = m->from.nodeid == s->nodeid && m->from.pid == s->pid;
	bool is_answer = h->kind == CN_LOAD_PONG;

	if (s->phase != CN_LOAD_RUN) {
		s->n_foreign++;
		return;
	}
	/* Time first: checking a long payload would count as latency. */
	if (cn_load_modes_timed(s->opt->mode, is_answer) && (is_own || is_answer)) {
		cn_load_modes_delivered(s->generator, h->seq, cn_load_session_now());
	}
	cn_tally_add(&s->tally, &m->from, h, msg, len);
	if (is_own && !is_answer) {
		s->n_own++;
	}
	if (!is_answer && s->opt->mode == CN_LOAD_ECHO_MODE && m->role == CN_LOAD_PINGER &&
		len <= s->buf_len) {
		s->pong_due = true;
		s->pong_seq = h->seq;
		s->pong_len = (uint32_t)len;
	}
	if (s->opt->size_max <= NESTED_LEN_MAX && len <= NESTED_LEN_MAX &&
		(s->pong_due || s->tally.n_messages % DELIVERIES_PER_PUMP == 0)) {
		(void)pump(s); /* the loop asks again what is wanted next */
	}
}

static void on_control(struct cn_load_session *s, struct cn_load_member *m,
	const struct cn_load_header *h, const uint8_t *msg, size_t len)
{
	struct cn_load_result r = {0};
	uint64_t value = 0;
	int bad = h->kind == CN_LOAD_RESULT ? cn_load_wire_result_get(msg, len, &r)
					    : cn_load_wire_control_get(msg, len, &value);

	// NOLINTNEXTLINE(bugprone-branch-clone): what cannot be read, and what does not belong here
	if (bad != 0) {
		s->n_foreign++;
	} else if (h->kind == CN_LOAD_READY && s->phase == CN_LOAD_GATHER) {
		on_ready(s, m, value);
	} else if (h->kind == CN_LOAD_GO && s->phase == CN_LOAD_GATHER) {
		s->phase = CN_LOAD_RUN;
		s->go_at = cn_load_session_now();
		cn_load_modes_start(s->generator, s->opt, s->go_at);
	} else if (h->kind == CN_LOAD_DONE && s->phase == CN_LOAD_RUN) {
		on_done(s, m, value);
	} else if (h->kind == CN_LOAD_RESULT && s->phase == CN_LOAD_RESULTS) {
		on_result(s, m, &r);
	} else {
		s->n_foreign++;
	}
}

static void on_ready(struct cn_load_session *s, struct cn_load_member *m, uint64_t role)
{
	if (role >= CN_LOAD_ROLE_N) {
		s->n_foreign++;
		return;
	}
	m->role = (enum cn_load_role)role;
	m->is_ready = true;
	for (uint32_t i = 0; i < s->n_members; i++) {
		if (!s->members[i].is_ready) {
			return;
		}
	}
	/* Configuration changes list members by nodeid and pid: the first is the same for all. */
	if (roles_fit(s) && s->members[0].from.nodeid == s->nodeid &&
		s->members[0].from.pid == s->pid) {
		s->to_send |= 1u << CN_LOAD_GO;
	}
}

static bool roles_fit(struct cn_load_session *s)
{
	uint32_t n[CN_LOAD_ROLE_N] = {0};

	for (uint32_t i = 0; i < s->n_members; i++) {
		n[s->members[i].role]++;
	}
	if (n[CN_LOAD_SENDER] + n[CN_LOAD_PINGER] == 0) {
		fail(s, "no process of this run sends anything");
		return false;
	}
	if (n[CN_LOAD_PINGER] != n[CN_LOAD_ECHO] || n[CN_LOAD_PINGER] > 1) {
		fail(s,
			"pingpong takes one process in mode pingpong and one in mode echo, not %u "
			"and %u",
			n[CN_LOAD_PINGER], n[CN_LOAD_ECHO]);
		return false;
	}
	return true;
}

static void on_done(struct cn_load_session *s, struct cn_load_member *m, uint64_t n_announced)
{
	m->is_done = true;
	m->n_announced = n_announced;
	if (m->from.next_seq != n_announced) {
		s->tally.n_gaps++; /* the last ones are missing; no later seq would show that */
	}
	if (m->from.nodeid == s->nodeid && m->from.pid == s->pid) {
		s->own_done_at = cn_load_session_now();
	}
	for (uint32_t i = 0; i < s->n_members; i++) {
		enum cn_load_role role = s->members[i].role;
		if ((role == CN_LOAD_SENDER || role == CN_LOAD_PINGER) && !s->members[i].is_done) {
			return;
		}
	}
	s->phase = CN_LOAD_RESULTS;
	s->done_at = cn_load_session_now();
	s->digest = s->tally.digest;
	s->to_send |= 1u << CN_LOAD_RESULT;
}

static void on_result(
	struct cn_load_session *s, struct cn_load_member *m, const struct cn_load_result *r)
{
	m->has_result = true;
	m->result = *r;
	for (uint32_t i = 0; i < s->n_members; i++) {
		if (!s->members[i].has_result) {
			return;
		}
	}
	s->phase = CN_LOAD_OVER;
}

static void on_change(cpg_handle_t handle, const struct cpg_name *group,
	const struct cpg_address *now, size_t n_now, const struct cpg_address *left, size_t n_left,
	const struct cpg_address *joined, size_t n_joined)
{
	struct cn_load_session *s = active;

	(void)handle; /* as in on_deliver() */
	(void)group;
	s->heard_at = 0;
	if (s->phase == CN_LOAD_OVER || s->phase == CN_LOAD_FAILED) {
		return; /* others leave when they have all results, too */
	}
	if (s->n_members == s->opt->n_members) {
		const struct cpg_address *who = n_left != 0 ? left : joined;
		if (n_left != 0 || n_joined != 0) {
			fail(s, "process %u of node %u %s during the run", who->pid, who->nodeid,
				n_left != 0 ? "was lost" : "joined the group");
		}
		return;
	}
	if (n_now > s->opt->n_members) {
		fail(s, "the group has %zu members, --members says %u", n_now, s->opt->n_members);
		return;
	}
	s->n_members = (uint32_t)n_now;
	for (uint32_t i = 0; i < s->n_members; i++) {
		s->members[i] = (struct cn_load_member){
			.from = {.nodeid = now[i].nodeid, .pid = now[i].pid}};
	}
	if (s->n_members == s->opt->n_members) {
		s->to_send |= 1u << CN_LOAD_READY;
	}
}

/* The result of a send. Refusals that pass are counted; anything else ends the run. */
static enum cn_load_sent sent_of(struct cn_load_session *s, cs_error_t rc)
{
	if (rc == CS_OK) {
		return CN_LOAD_SENT;
	}
	if (rc == CS_ERR_TRY_AGAIN || rc == CS_ERR_QUEUE_FULL || rc == CS_ERR_BUSY) {
		s->n_try_again++;
		return CN_LOAD_BUSY;
	}
	if (rc == CS_ERR_INTERRUPT) {
		s->n_interrupt++;
		return CN_LOAD_BUSY;
	}
	fail(s, "sending failed: %s%s", error_name(rc),
		rc == CS_ERR_LIBRARY ? "; the daemon has ended" : "");
	return CN_LOAD_BROKEN;
}

/* Keeps the first reason; later ones follow from it. */
static void fail(struct cn_load_session *s, const char *format, ...)
{
	va_list args;

	if (s->phase == CN_LOAD_FAILED) {
		return;
	}
	s->phase = CN_LOAD_FAILED;
	va_start(args, format);
	(void)vsnprintf(s->error, sizeof s->error, format, args); /* a cut text is good enough */
	va_end(args);
}

static const char *error_name(cs_error_t rc)
{
	static const struct {
		cs_error_t rc;
		const char *name;
	} names[] = {
		{CS_ERR_LIBRARY, "CS_ERR_LIBRARY"},
		{CS_ERR_TIMEOUT, "CS_ERR_TIMEOUT"},
		{CS_ERR_TRY_AGAIN, "CS_ERR_TRY_AGAIN"},
		{CS_ERR_INVALID_PARAM, "CS_ERR_INVALID_PARAM"},
		{CS_ERR_NO_MEMORY, "CS_ERR_NO_MEMORY"},
		{CS_ERR_BAD_HANDLE, "CS_ERR_BAD_HANDLE"},
		{CS_ERR_BUSY, "CS_ERR_BUSY"},
		{CS_ERR_ACCESS, "CS_ERR_ACCESS"},
		{CS_ERR_NOT_EXIST, "CS_ERR_NOT_EXIST"},
		{CS_ERR_NAME_TOO_LONG, "CS_ERR_NAME_TOO_LONG"},
		{CS_ERR_EXIST, "CS_ERR_EXIST"},
		{CS_ERR_NO_RESOURCES, "CS_ERR_NO_RESOURCES"},
		{CS_ERR_TOO_BIG, "CS_ERR_TOO_BIG"},
		{CS_ERR_NOT_SUPPORTED, "CS_ERR_NOT_SUPPORTED"},
	};

	for (size_t i = 0; i < CN_ARRAY_LEN(names); i++) {
		if (names[i].rc == rc) {
			return names[i].name;
		}
	}
	return "an error that cpg does not document";
}
