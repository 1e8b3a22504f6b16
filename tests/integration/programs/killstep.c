/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Kills clients at any instruction of a call and looks at what that does to the daemon and to
 * another client. Run by test_killstep.py inside a node.
 *
 * A victim is a process of this program that connects, gets ready for one call, marks its beginning
 * with a breakpoint and its end with SIGUSR1. The tracer steps it k instructions into the call by
 * ptrace and kills it there; k is spread over the whole length of the call, which a first run to
 * the end has counted. The tracer is a member of the same group itself: its own messages must come
 * back in order, the victim's must be whole and in order, and the victim must leave the group. Then
 * the daemon must have as many descriptors and client mappings as before, and no more memory.
 *
 *     killstep --daemon PID --points N [--slack KIB] [--seed N]
 *
 * points: kills, of all calls together. slack: by how much the daemon's resident memory may exceed
 * what it was after one victim of each kind. Exit status 0: all is well; 1: what is wrong is
 * printed.
 */
#include <corosync/cpg.h>

#include <dirent.h>
#include <errno.h>
#include <getopt.h>
#include <inttypes.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ptrace.h>
#include <sys/types.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

/** How long the daemon has to tidy up behind a victim [ms]. */
#define SETTLE_MS 20000
/** A call that has not come back after so long, single-stepped, never does [s]. How many
 * instructions it takes depends on how the library was built: five times as many with
 * AddressSanitizer. */
#define CALL_S 240
/** Payload of messages [bytes]: small; one that lies across the ring's end; one in two parts. */
#define SMALL_LEN   100u
#define FILL_LEN    65536u
#define WRAP_LEN    131072u
#define PARTS_LEN   1300000u
#define PAYLOAD_MAX PARTS_LEN
/** Messages of FILL_LEN that leave less than WRAP_LEN of a submit ring of 2 MiB. */
#define FILLS 31

enum call {
	CALL_JOIN,
	CALL_MCAST,
	CALL_MCAST_WRAP,
	CALL_MCAST_PARTS,
	CALL_DISPATCH,
	CALL_FINALIZE,
	CALL_N
};

/** Share of the points in percent: a long call costs more time a point. */
static const struct {
	const char *name;
	unsigned share;
} calls[CALL_N] = {
	[CALL_JOIN] = {"join", 20},
	[CALL_MCAST] = {"mcast_joined, small", 20},
	[CALL_MCAST_WRAP] = {"mcast_joined, across the ring's end", 15},
	[CALL_MCAST_PARTS] = {"mcast_joined, in parts", 10},
	[CALL_DISPATCH] = {"dispatch", 20},
	[CALL_FINALIZE] = {"finalize", 15},
};

/** Ahead of each message; the bytes behind it follow from it. */
struct head {
	uint32_t pid;
	uint32_t seq; /**< from 1, without a hole */
	uint32_t len; /**< of the whole message */
};

/** What the daemon has of its clients. */
struct footprint {
	unsigned fds;
	unsigned maps;
	unsigned long rss_kib;
};

static const struct cpg_name group = {.length = 8, .value = "killstep"};

static struct {
	cpg_handle_t handle;
	uint32_t pid;
	uint32_t sent, got;
	uint32_t other, other_seq; /**< whose message came last, and which */
	size_t n_members;
	unsigned joins, leaves;
	bool wrong;
} me;

static uint8_t *payload;
static uint64_t rnd_state = 88172645463325252u;

static uint64_t rnd(void)
{
	rnd_state ^= rnd_state << 13;
	rnd_state ^= rnd_state >> 7;
	rnd_state ^= rnd_state << 17;
	return rnd_state;
}

static void fail(const char *what)
{
	printf("%s\n", what);
	fflush(stdout);
	_exit(1);
}

/* ---- both: the group ---- */

static uint8_t byte_at(const struct head *h, size_t i)
{
	return (uint8_t)(i * 37 + h->seq * 11 + h->pid);
}

static cs_error_t mcast(size_t len)
{
	struct head h = {.pid = me.pid, .seq = me.sent + 1, .len = (uint32_t)len};
	struct iovec iov[2] = {{&h, sizeof h}, {payload, len - sizeof h}};
	cs_error_t rc;

	do {
		rc = cpg_mcast_joined(me.handle, CPG_TYPE_AGREED, iov, 2);
	} while (rc == CS_ERR_TRY_AGAIN);
	me.sent += rc == CS_OK;
	return rc;
}

/** Prepares the payload of the next message, so that the call itself only sends. */
static void prepare(size_t len)
{
	struct head h = {.pid = me.pid, .seq = me.sent + 1, .len = (uint32_t)len};

	for (size_t i = 0; i < len - sizeof h; i++) {
		payload[i] = byte_at(&h, i);
	}
}

static void on_message(cpg_handle_t handle, const struct cpg_name *name, uint32_t nodeid,
	uint32_t pid, void *msg, size_t len)
{
	struct head h;
	const uint8_t *bytes = (const uint8_t *)msg + sizeof h;

	(void)handle;
	(void)name;
	(void)nodeid;
	if (len < sizeof h) {
		me.wrong = true;
		return;
	}
	memcpy(&h, msg, sizeof h);
	me.wrong |= h.pid != pid || h.len != len;
	for (size_t i = 0; i < len - sizeof h && !me.wrong; i++) {
		me.wrong = bytes[i] != byte_at(&h, i);
	}
	if (pid == me.pid) {
		me.wrong |= h.seq != me.got + 1;
		me.got = h.seq;
		return;
	}
	me.wrong |= h.seq != (pid == me.other ? me.other_seq + 1 : 1);
	me.other = pid;
	me.other_seq = h.seq;
}

static void on_change(cpg_handle_t handle, const struct cpg_name *name,
	const struct cpg_address *members, size_t n_members, const struct cpg_address *left,
	size_t n_left, const struct cpg_address *joined, size_t n_joined)
{
	(void)handle;
	(void)name;
	(void)members;
	(void)joined;
	for (size_t i = 0; i < n_left; i++) {
		me.wrong |= left[i].reason != CPG_REASON_PROCDOWN;
	}
	me.n_members = n_members;
	me.joins += (unsigned)n_joined;
	me.leaves += (unsigned)n_left;
}

static void take(int timeout_ms)
{
	struct pollfd p = {.events = POLLIN};

	if (cpg_fd_get(me.handle, &p.fd) != CS_OK) {
		fail("no descriptor");
	}
	(void)poll(&p, 1, timeout_ms); /* interrupted: there is a next time */
	if (p.revents != 0 && cpg_dispatch(me.handle, CS_DISPATCH_ALL) != CS_OK) {
		fail("a client has lost its daemon");
	}
}

static void enter(bool and_join)
{
	cpg_callbacks_t callbacks = {.cpg_deliver_fn = on_message, .cpg_confchg_fn = on_change};
	cs_error_t rc;

	me.pid = (uint32_t)getpid();
	for (int i = 0; (rc = cpg_initialize(&me.handle, &callbacks)) == CS_ERR_TRY_AGAIN; i++) {
		if (i > SETTLE_MS / 10) {
			break;
		}
		(void)poll(NULL, 0, 10);
	}
	if (rc != CS_OK) {
		fail("cannot connect");
	}
	if (and_join) {
		while ((rc = cpg_join(me.handle, &group)) == CS_ERR_TRY_AGAIN) {
			(void)poll(NULL, 0, 1);
		}
		while (rc == CS_OK && me.n_members == 0) {
			take(1000);
		}
		if (rc != CS_OK) {
			fail("cannot join");
		}
	}
}

/* ---- the victim ---- */

static void get_ready(enum call call)
{
	struct pollfd p = {.events = POLLIN};

	enter(call != CALL_JOIN);
	switch (call) {
	case CALL_MCAST_WRAP:
		for (int i = 0; i < FILLS; i++) {
			prepare(FILL_LEN);
			(void)mcast(FILL_LEN);
			take(0);
		}
		prepare(WRAP_LEN);
		break;
	case CALL_MCAST_PARTS:
		prepare(PARTS_LEN);
		break;
	case CALL_DISPATCH:
		prepare(SMALL_LEN);
		(void)mcast(SMALL_LEN);
		(void)cpg_fd_get(me.handle, &p.fd);
		(void)poll(&p, 1, SETTLE_MS);
		break;
	case CALL_JOIN:
	case CALL_MCAST:
	case CALL_FINALIZE:
	case CALL_N:
	default:
		prepare(SMALL_LEN);
		break;
	}
}

static int be_victim(enum call call)
{
	cs_error_t rc = CS_OK;

	get_ready(call);
	(void)raise(SIGTRAP); /* the tracer steps from here */
	switch (call) {
	case CALL_JOIN:
		while ((rc = cpg_join(me.handle, &group)) == CS_ERR_TRY_AGAIN) {
		}
		break;
	case CALL_MCAST:
		rc = mcast(SMALL_LEN);
		break;
	case CALL_MCAST_WRAP:
		rc = mcast(WRAP_LEN);
		break;
	case CALL_MCAST_PARTS:
		rc = mcast(PARTS_LEN);
		break;
	case CALL_DISPATCH:
		rc = cpg_dispatch(me.handle, CS_DISPATCH_ALL);
		break;
	case CALL_FINALIZE:
		while ((rc = cpg_finalize(me.handle)) == CS_ERR_TRY_AGAIN) {
		}
		break;
	case CALL_N:
	default:
		break;
	}
	(void)raise(rc == CS_OK && !me.wrong ? SIGUSR1 : SIGUSR2);
	return 1;
}

/* ---- the tracer ---- */

static pid_t start_victim(enum call call)
{
	char name[] = "killstep";
	char option[] = "--victim";
	char number[8];
	char *argv[] = {name, option, number, NULL};
	pid_t pid;
	int status;

	(void)snprintf(number, sizeof number, "%d", (int)call);
	pid = fork();
	if (pid == 0) {
		/* A repeated string instruction counts once a byte when it is stepped. */
		(void)setenv("GLIBC_TUNABLES", "glibc.cpu.x86_rep_movsb_threshold=0x7fffffff", 1);
		if (ptrace(PTRACE_TRACEME, 0, NULL, NULL) != 0) {
			_exit(77);
		}
		execv("/proc/self/exe", argv);
		_exit(1);
	}
	/* The first stop is the exec's. */
	if (pid < 0 || waitpid(pid, &status, 0) != pid || !WIFSTOPPED(status)) {
		fail("NOT RUN: this machine does not let processes trace each other");
	}
	(void)ptrace(PTRACE_SETOPTIONS, pid, NULL, PTRACE_O_EXITKILL);
	if (ptrace(PTRACE_CONT, pid, NULL, NULL) != 0 || waitpid(pid, &status, 0) != pid ||
		!WIFSTOPPED(status) || WSTOPSIG(status) != SIGTRAP) {
		fail("a victim did not get ready");
	}
	return pid;
}

/** Steps at most k instructions, then kills. Returns how many it took to the end, or k. */
static unsigned long step_and_kill(pid_t pid, unsigned long k)
{
	time_t end = time(NULL) + CALL_S;
	unsigned long n = 0;
	int status = 0;

	for (; n < k; n++) {
		if (n % 65536 == 0 && time(NULL) >= end) {
			fail("a victim's call did not end");
		}
		if (ptrace(PTRACE_SINGLESTEP, pid, NULL, NULL) != 0 ||
			waitpid(pid, &status, 0) != pid || !WIFSTOPPED(status)) {
			fail("a victim ended by itself");
		}
		if (WSTOPSIG(status) == SIGUSR2) {
			fail("a victim's call failed");
		}
		if (WSTOPSIG(status) == SIGUSR1) {
			break;
		}
	}
	(void)kill(pid, SIGKILL);
	while (waitpid(pid, &status, 0) == pid && !WIFSIGNALED(status)) {
	}
	return n;
}

static unsigned count_fds(pid_t daemon)
{
	char path[64];
	unsigned n = 0;
	DIR *d;

	(void)snprintf(path, sizeof path, "/proc/%d/fd", (int)daemon);
	d = opendir(path);
	if (d == NULL) {
		fail("the daemon is gone");
	}
	while (readdir(d) != NULL) {
		n++;
	}
	(void)closedir(d);
	return n;
}

static struct footprint footprint(pid_t daemon)
{
	struct footprint f = {.fds = count_fds(daemon)};
	char text[512];
	FILE *file;

	(void)snprintf(text, sizeof text, "/proc/%d/maps", (int)daemon);
	file = fopen(text, "r");
	while (file != NULL && fgets(text, sizeof text, file) != NULL) {
		f.maps += strstr(text, "memfd:") != NULL;
	}
	if (file != NULL) {
		(void)fclose(file);
	}
	(void)snprintf(text, sizeof text, "/proc/%d/status", (int)daemon);
	file = fopen(text, "r");
	while (file != NULL && fgets(text, sizeof text, file) != NULL) {
		(void)sscanf(text, "VmRSS: %lu", &f.rss_kib);
	}
	if (file != NULL) {
		(void)fclose(file);
	}
	return f;
}

/** Waits until nothing is left of the victims; true if it comes to that. */
static bool settle(pid_t daemon, const struct footprint *base, struct footprint *ret)
{
	prepare(SMALL_LEN);
	if (mcast(SMALL_LEN) != CS_OK) {
		fail("the other client cannot send");
	}
	for (int i = 0; i < SETTLE_MS; i++) {
		take(1);
		if (me.wrong) {
			return false;
		}
		*ret = footprint(daemon);
		if (me.got == me.sent && me.n_members == 1 && me.joins == me.leaves + 1 &&
			(base == NULL || (ret->fds == base->fds && ret->maps == base->maps))) {
			return true;
		}
	}
	return false;
}

static void check(pid_t daemon, const struct footprint *base, unsigned long slack_kib,
	enum call call, unsigned long k)
{
	struct footprint now = {0};
	bool settled = settle(daemon, base, &now);

	if (settled && now.rss_kib <= base->rss_kib + slack_kib) {
		return;
	}
	printf("killed at instruction %lu of %s: messages %s; %u of %u own came back; %zu members "
	       "(%u joined, %u left); the daemon has %u descriptors (%u before), %u mappings (%u), "
	       "%lu KiB (%lu)\n",
		k, calls[call].name, me.wrong ? "WRONG" : "right", me.got, me.sent, me.n_members,
		me.joins, me.leaves, now.fds, base->fds, now.maps, base->maps, now.rss_kib,
		base->rss_kib);
	fail("that is not what it should be");
}

/** One call: as many kills as its share, spread over its length. Returns how many there were. */
static unsigned kill_in(enum call call, pid_t daemon, const struct footprint *base,
	unsigned long slack_kib, unsigned points, unsigned long length)
{
	unsigned n = points * calls[call].share / 100;
	unsigned long last = 0;
	unsigned distinct = 0;

	for (unsigned i = 0; i < n; i++) {
		/* One in each n-th of the call, at a random place there. */
		unsigned long from = length * i / n;
		unsigned long to = length * (i + 1) / n;
		unsigned long k = from + (to > from ? rnd() % (to - from) : 0);

		(void)step_and_kill(start_victim(call), k);
		check(daemon, base, slack_kib, call, k);
		distinct += i == 0 || k != last;
		last = k;
	}
	printf("%s: %lu instructions, killed at %u different ones\n", calls[call].name, length,
		distinct);
	fflush(stdout);
	return distinct;
}

static int run(pid_t daemon, unsigned points, unsigned long slack_kib)
{
	unsigned long length[CALL_N];
	struct footprint base, now;
	unsigned total = 0;

	enter(true);
	if (!settle(daemon, NULL, &base)) {
		fail("the ring does not work");
	}
	for (unsigned call = 0; call < CALL_N; call++) {
		length[call] = step_and_kill(start_victim((enum call)call), ULONG_MAX);
		if (!settle(daemon, &base, &now)) {
			check(daemon, &base, slack_kib, (enum call)call, length[call]);
		}
	}
	base = now; /* memory that is taken as it is used has been used by now */
	for (unsigned call = 0; call < CALL_N; call++) {
		total += kill_in((enum call)call, daemon, &base, slack_kib, points, length[call]);
	}
	now = footprint(daemon);
	printf("%u points; the daemon's memory was %lu KiB before, is %lu KiB after\n", total,
		base.rss_kib, now.rss_kib);
	(void)cpg_finalize(me.handle); /* the end either way */
	return 0;
}

int main(int argc, char **argv)
{
	static const struct option longs[] = {{"daemon", 1, NULL, 'd'}, {"points", 1, NULL, 'p'},
		{"slack", 1, NULL, 's'}, {"seed", 1, NULL, 'r'}, {"victim", 1, NULL, 'v'},
		{NULL, 0, NULL, 0}};
	unsigned long slack_kib = 8192;
	unsigned points = 100;
	pid_t daemon = 0;
	int victim = -1;
	int c;

	while ((c = getopt_long(argc, argv, "", longs, NULL)) != -1) {
		unsigned long n = optarg != NULL ? strtoul(optarg, NULL, 0) : 0;
		switch (c) {
		case 'd':
			daemon = (pid_t)n;
			break;
		case 'p':
			points = (unsigned)n;
			break;
		case 's':
			slack_kib = n;
			break;
		case 'r':
			rnd_state += n;
			break;
		case 'v':
			victim = (int)n;
			break;
		default:
			return 2;
		}
	}
	payload = malloc(PAYLOAD_MAX);
	if (payload == NULL || (daemon == 0 && victim < 0)) {
		fputs("usage: killstep --daemon PID --points N [--slack KIB] [--seed N]\n", stderr);
		return 2;
	}
	return victim >= 0 ? be_victim((enum call)victim) : run(daemon, points, slack_kib);
}
