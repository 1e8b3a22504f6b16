/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Connection, group and loop of one member of a run; see the header for the course of a run. Called
 * by main(). Everything that arrives comes from the session's API (load_api.h), on the one thread.
 */
#include "apps/bench/load_session.h"

#include "apps/bench/load_api.h"
#include "apps/bench/load_modes.h"
#include "rings/base/assert.h"
#include "rings/base/clock.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <time.h>

/** How long to sleep before a busy daemon is asked again, if nothing arrives meanwhile. */
#define BUSY_WAIT CN_MS(1)

/** Longest sleep, so that the time limit is checked often enough. */
#define IDLE_WAIT CN_MS(100)

/** Between attempts to connect. */
#define CONNECT_WAIT CN_MS(20)

/** Deliveries after which the generator has its turn, or a flood from others would starve it. */
#define DELIVERIES_PER_PUMP 32u

static const struct cn_load_api *const apis[CN_LOAD_API_N] = {
	[CN_LOAD_API_CPG] = &cn_load_cpg,
	[CN_LOAD_API_NATIVE] = &cn_load_native,
	[CN_LOAD_API_EMBEDDED] = &cn_load_embedded,
};

static int pool_open(struct cn_load_session *s);
static enum cn_load_next pump(struct cn_load_session *s);
static void control_pump(struct cn_load_session *s);
static void wait_and_dispatch(struct cn_load_session *s, enum cn_load_next next);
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
static const char *error_name(cs_error_t rc);

int cn_load_session_open(
	struct cn_load_session *s, const struct cn_load_options *opt, struct cn_load_generator *g)
{
	s->opt = opt;
	s->generator = g;
	s->heard_at = cn_load_session_now();
	/* Lets sleeps end in time, not up to 50 us later: --rate depends on them. If it fails,
	 * figures are only worse. */
	(void)prctl(PR_SET_TIMERSLACK, 1UL, 0UL, 0UL, 0UL);
	if (pool_open(s) != 0) {
		return -1;
	}
	s->api = apis[opt->api];
	return s->api->open(s);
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
	if (s->api != NULL) {
		s->api->close(s);
	}
	free(s->pool);
	s->api = NULL;
	s->pool = NULL;
}

enum cn_load_sent cn_load_session_send(
	struct cn_load_session *s, enum cn_load_kind kind, uint64_t seq, uint32_t len)
{
	struct cn_load_header h = {.kind = kind, .full = s->opt->verify_full, .seq = seq};

	cn_assert(s->phase == CN_LOAD_RUN && len <= s->len_max);
	if (s->opt->mode == CN_LOAD_ARRIVALS && seq >= s->opt->warmup) {
		/* In this order, a pause between the two readings cannot make a message early. */
		h.stamp = cn_clock_read(CLOCK_REALTIME);
		h.stamp -= cn_load_session_now() - s->generator->arrival_at;
	}
	enum cn_load_sent sent = sent_of(s, s->api->send_load(s, &h, len));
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

bool cn_load_session_ok(struct cn_load_session *s, const char *what, cs_error_t rc)
{
	if (rc != CS_OK) {
		cn_load_session_fail(s, "%s: %s%s", what, error_name(rc),
			rc == CS_ERR_LIBRARY ? "; the daemon has exited" : "");
	}
	return rc == CS_OK;
}

bool cn_load_session_retry(
	struct cn_load_session *s, const char *what, cs_error_t (*call)(void), bool connects)
{
	cn_ns deadline = s->heard_at + s->opt->connect_ns;

	for (;;) {
		cs_error_t rc = call();
		if (rc == CS_OK) {
			return true;
		}
		bool may_pass = rc == CS_ERR_TRY_AGAIN || rc == CS_ERR_BUSY ||
				(rc == CS_ERR_LIBRARY && connects);
		if (!may_pass || cn_load_session_now() >= deadline) {
			cn_load_session_fail(s, "%s: %s%s", what, error_name(rc),
				rc == CS_ERR_LIBRARY ? "; is the daemon running?" : "");
			return false;
		}
		(void)nanosleep(&(struct timespec){.tv_nsec = CONNECT_WAIT}, NULL); /* or shorter */
	}
}

static int pool_open(struct cn_load_session *s)
{
	/* Echo answers with the length of the question, which it does not know beforehand. */
	s->len_max = s->opt->mode == CN_LOAD_ECHO_MODE ? CN_LOAD_SIZE_MAX : s->opt->size_max;
	s->pool = malloc(s->len_max + CN_LOAD_POOL_SLACK);
	if (s->pool == NULL) {
		cn_load_session_fail(s, "out of memory for messages of %zu bytes", s->len_max);
		return -1;
	}
	cn_load_wire_pool_fill(s->opt->seed, s->pool, s->len_max + CN_LOAD_POOL_SLACK);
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

	for (int kind = CN_LOAD_READY; kind < CN_LOAD_KIND_N; kind++) {
		uint64_t value = 0;
		size_t len;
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
			len = cn_load_wire_result_put(&r, msg);
		} else {
			if (kind == CN_LOAD_READY) {
				value = cn_load_options_role(s->opt->mode);
			} else if (kind == CN_LOAD_DONE) {
				value = s->n_sent;
			}
			len = cn_load_wire_control_put((enum cn_load_kind)kind, value, msg);
		}
		if (kind == CN_LOAD_READY) {
			/* A receiver whose clock is ahead cannot notice that, but its sender can.
			 */
			len = cn_load_wire_control_stamp(cn_clock_read(CLOCK_REALTIME), msg);
		}
		if (sent_of(s, s->api->send(msg, len)) != CN_LOAD_SENT) {
			return;
		}
		s->to_send &= ~(1u << kind);
	}
}

static void wait_and_dispatch(struct cn_load_session *s, enum cn_load_next next)
{
	cn_ns now = cn_load_session_now();
	cn_ns wait = next == CN_LOAD_NEXT_BUSY ? BUSY_WAIT : IDLE_WAIT;

	if (s->heard_at == 0) {
		s->heard_at = now;
	}
	if (now - s->heard_at > s->opt->timeout_ns) {
		cn_load_session_fail(s, "nothing arrived for %.0f s while %s (%u of %u members)",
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
	s->api->receive(s, next == CN_LOAD_NEXT_NOW, s->opt->spin ? 0 : wait);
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

void cn_load_session_message(
	struct cn_load_session *s, uint32_t nodeid, uint32_t pid, const void *msg, size_t len)
{
	struct cn_load_member *m = member_find(s, nodeid, pid);
	struct cn_load_header h;

	s->heard_at = 0;
	if (m == NULL || cn_load_wire_header_get(msg, len, &h) != 0) {
		s->n_foreign++;
		return;
	}
	if (h.stamp != 0 && m != &s->members[s->own_idx] &&
		(s->opt->mode == CN_LOAD_ARRIVALS || s->opt->mode == CN_LOAD_RECEIVE)) {
		cn_load_modes_arrived(s->generator, &h, cn_clock_read(CLOCK_REALTIME));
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
		len <= s->len_max) {
		s->pong_due = true;
		s->pong_seq = h->seq;
		s->pong_len = (uint32_t)len;
	}
	if (s->opt->size_max <= CN_LOAD_NESTED_LEN_MAX && len <= CN_LOAD_NESTED_LEN_MAX &&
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
		cn_load_session_fail(s, "no process of this run sends anything");
		return false;
	}
	if (n[CN_LOAD_PINGER] != n[CN_LOAD_ECHO] || n[CN_LOAD_PINGER] > 1) {
		cn_load_session_fail(s,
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

void cn_load_session_change(struct cn_load_session *s, const struct cn_load_change *c)
{
	s->heard_at = 0;
	if (s->phase == CN_LOAD_OVER || s->phase == CN_LOAD_FAILED) {
		return; /* others leave when they have all results, too */
	}
	if (s->n_members == s->opt->n_members) {
		cn_load_session_fail(s, "process %u of node %u %s during the run", c->who.pid,
			c->who.nodeid, c->is_loss ? "was lost" : "joined the group");
		return;
	}
	if (c->n_members > s->opt->n_members) {
		cn_load_session_fail(s, "the group has %zu members, --members says %u",
			c->n_members, s->opt->n_members);
		return;
	}
	s->n_members = (uint32_t)c->n_members;
	for (uint32_t i = 0; i < s->n_members; i++) {
		s->members[i] = (struct cn_load_member){
			.from = {.nodeid = c->members[i].nodeid, .pid = c->members[i].pid}};
		if (c->members[i].nodeid == s->nodeid && c->members[i].pid == s->pid) {
			s->own_idx = i;
		}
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
	cn_load_session_fail(s, "sending failed: %s%s", error_name(rc),
		rc == CS_ERR_LIBRARY ? "; the daemon has exited" : "");
	return CN_LOAD_BROKEN;
}

void cn_load_session_fail(struct cn_load_session *s, const char *format, ...)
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
	return "an error that the library does not document";
}
