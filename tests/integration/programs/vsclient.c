/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A process of a group that sends messages of random sizes without end and writes down everything
 * it does and sees, for vscheck.py to judge. Run by the integration tests, one or more a node. Uses
 * nothing but libcpg's public interface.
 *
 * The trace is text, a record a line, fields apart by blanks; t is CLOCK_MONOTONIC in microseconds:
 *
 *   H t nodeid pid                       connected and about to join
 *   S t seq length safe                  our message seq has been accepted
 *   M t nodeid pid seq length safe good  a message has come; good 0: its bytes are wrong
 *   C t members|left|joined              the group has changed: nodeid.pid of each, and .reason
 *                                        behind it for who left and joined
 *   T t rep seq members                  the ring has changed; members: node ids
 *   B t nodeid pid seq good              brief form of M: messages from there up to seq
 *   E t why                              the last record: done, dead (the daemon), or what failed
 *
 * With --random the times between messages vary. With --empty some messages have no bytes, and a
 * receiver gives each the number that is next; so all must have joined first (--await), and stay.
 * Each SIGUSR1 adds one to --count.
 *
 * SIGTERM makes it stop sending and say so with a last message; it ends once it has that message
 * from each member of the group. Exit status 0: done; 3: the daemon died; 1: anything else.
 */
#include <corosync/cpg.h>

#include <errno.h>
#include <getopt.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <time.h>
#include <unistd.h>

#define SEC_US 1000000u
/** The daemon may still be starting: how long to try to connect. */
#define CONNECT_US (60 * SEC_US)
/** How long to wait for the others' last messages. */
#define FINISH_US (60 * SEC_US)
/** Pause after CS_ERR_TRY_AGAIN [ms]. */
#define AGAIN_MS 2
/** Messages, and bytes, sent between two looks at what has arrived. A client that sent hundreds of
 * megabytes at once would be its own slow reader. */
#define BURST       64
#define BURST_BYTES (16u << 20)
#define SENDERS_MAX 256

/** Flags of a message, next to its number. */
#define FLAG_SAFE 1u
#define FLAG_LAST 2u /**< the sender is about to end */
#define SEQ_SHIFT 2

/** Ahead of each message, short so that messages may be; bytes of one machine only: host order. */
struct head {
	uint32_t word; /**< seq, from 1 and without a hole, above SEQ_SHIFT; flags below */
	uint32_t sum;  /**< of the bytes behind it, seeded with sender, word and length */
};

/** What is known about a process that sends. */
struct sender {
	uint32_t nodeid;
	uint32_t pid;
	uint32_t seq;   /**< its latest message */
	uint32_t told;  /**< messages counted in the trace's B records */
	uint32_t count; /**< messages delivered since it was first seen */
	bool good;      /**< brief form: nothing missing, doubled or damaged */
	bool has_ended;
};

struct client {
	const char *path;
	const char *group;
	size_t min, max;
	uint64_t rate;  /**< messages a second; 0: as fast as they are taken */
	uint32_t count; /**< messages to send */
	unsigned safe_percent;
	unsigned empty_percent;
	bool brief;
	bool at_random;

	FILE *trace;
	cpg_handle_t handle;
	uint32_t nodeid, pid;
	uint64_t random;
	uint8_t *msg;
	size_t await;     /**< sends once the group has so many members */
	uint32_t seq;     /**< of our latest accepted message */
	size_t ready_len; /**< length of the built message that waits to be accepted; 0: none */
	bool is_empty;    /**< that message is sent without its bytes */
	uint64_t due_us;  /**< of the next message, from the start */
	bool is_member;   /**< our own join has been delivered */
	bool last_sent;
	const char *fault; /**< what ends the run, if it went wrong */
	struct sender senders[SENDERS_MAX];
	size_t n_senders;
	struct cpg_address members[CPG_MEMBERS_MAX];
	size_t n_members;
};

/** The client of this process: signal handlers and callbacks get at it only so. */
static struct client me;
static volatile sig_atomic_t must_finish;
static volatile sig_atomic_t n_more;

static uint64_t now_us(void)
{
	return cs_timestamp_get() / 1000;
}

static uint64_t next_random(void)
{
	/* splitmix64 */
	uint64_t z = me.random += 0x9e3779b97f4a7c15u;

	z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9u;
	z = (z ^ (z >> 27)) * 0x94d049bb133111ebu;
	return z ^ (z >> 31);
}

static void on_term(int signum)
{
	(void)signum;
	must_finish = 1;
}

static void on_more(int signum)
{
	(void)signum;
	n_more = n_more + 1;
}

/* Messages. */

static uint32_t sum_of(
	uint32_t nodeid, uint32_t pid, uint32_t word, const uint8_t *body, size_t len)
{
	uint64_t sum = ((uint64_t)nodeid << 32 | pid) ^ (uint64_t)word << 8 ^ (uint64_t)len << 40;

	for (; len >= 8; body += 8, len -= 8) {
		uint64_t eight;
		memcpy(&eight, body, sizeof eight);
		sum = (sum ^ eight) * 0x9e3779b97f4a7c15u;
		sum ^= sum >> 29;
	}
	for (; len > 0; body++, len--) {
		sum = (sum ^ *body) * 0x100000001b3u;
	}
	return (uint32_t)(sum ^ sum >> 32);
}

/** A length between min and max, each power of two as likely as the next. */
static size_t pick_len(void)
{
	size_t top = me.max;

	while (top / 2 > me.min && next_random() % 2 == 0) {
		top /= 2;
	}
	return me.min + (size_t)(next_random() % (top - me.min + 1));
}

static void build(bool last)
{
	struct head h = {.word = (me.seq + 1) << SEQ_SHIFT};
	size_t len = last ? sizeof h : pick_len();

	me.is_empty = !last && me.empty_percent != 0 && next_random() % 100 < me.empty_percent;
	if (last) {
		h.word |= FLAG_LAST;
	} else if (!me.is_empty && next_random() % 100 < me.safe_percent) {
		h.word |= FLAG_SAFE;
	}
	for (size_t i = sizeof h; i < len; i += sizeof(uint64_t)) {
		uint64_t word = next_random();
		size_t n = len - i < sizeof word ? len - i : sizeof word;
		memcpy(me.msg + i, &word, n);
	}
	h.sum = sum_of(me.nodeid, me.pid, h.word, me.msg + sizeof h, len - sizeof h);
	memcpy(me.msg, &h, sizeof h);
	me.ready_len = len;
	if (me.rate != 0) {
		me.due_us = me.at_random ? me.due_us + next_random() % (2 * SEC_US / me.rate + 1)
					 : (me.seq + 1ull) * SEC_US / me.rate;
	}
}

/** Offers the built message to the daemon; true if it was taken. */
static bool offer(void)
{
	struct iovec iov = {.iov_base = me.msg, .iov_len = me.is_empty ? 0 : me.ready_len};
	struct head h;
	cs_error_t rc;
	bool safe;

	memcpy(&h, me.msg, sizeof h);
	safe = (h.word & FLAG_SAFE) != 0;
	rc = cpg_mcast_joined(me.handle, safe ? CPG_TYPE_SAFE : CPG_TYPE_AGREED, &iov, 1);
	if (rc == CS_OK) {
		me.seq = h.word >> SEQ_SHIFT;
		if (!me.brief) {
			fprintf(me.trace, "S %" PRIu64 " %" PRIu32 " %zu %d\n", now_us(), me.seq,
				iov.iov_len, safe);
		}
		me.ready_len = 0;
		return true;
	}
	if (rc == CS_ERR_LIBRARY) {
		me.fault = "dead";
	} else if (rc != CS_ERR_TRY_AGAIN && rc != CS_ERR_INTERRUPT) {
		me.fault = "mcast";
	}
	return false;
}

/** Sends what is due; returns how long to sleep at most [ms]. */
static int send_due(uint64_t start)
{
	size_t bytes = 0;

	for (int i = 0; i < BURST && bytes < BURST_BYTES && me.fault == NULL; i++) {
		if (me.last_sent || !me.is_member) {
			return 100;
		}
		if (me.ready_len == 0) {
			uint64_t due = start + me.due_us;
			uint64_t now = now_us();
			if (!must_finish && me.seq >= me.count + (uint32_t)n_more) {
				return 100;
			}
			if (!must_finish && due > now) {
				return (int)((due - now) / 1000) + 1;
			}
			build(must_finish);
		}
		bytes += me.ready_len;
		if (!offer()) {
			return AGAIN_MS;
		}
		/* What waited when the signal came goes out ahead of the last message. */
		struct head h;
		memcpy(&h, me.msg, sizeof h);
		me.last_sent = (h.word & FLAG_LAST) != 0;
	}
	return 0;
}

/* What arrives. */

static struct sender *sender_of(uint32_t nodeid, uint32_t pid)
{
	for (size_t i = 0; i < me.n_senders; i++) {
		if (me.senders[i].nodeid == nodeid && me.senders[i].pid == pid) {
			return &me.senders[i];
		}
	}
	if (me.n_senders == SENDERS_MAX) {
		return NULL;
	}
	me.senders[me.n_senders] = (struct sender){.nodeid = nodeid, .pid = pid, .good = true};
	return &me.senders[me.n_senders++];
}

static void on_deliver(cpg_handle_t handle, const struct cpg_name *group, uint32_t nodeid,
	uint32_t pid, void *msg, size_t len)
{
	struct sender *s = sender_of(nodeid, pid);
	struct head h = {0};
	bool good = len >= sizeof h;

	(void)handle;
	if (good) {
		memcpy(&h, msg, sizeof h);
		good = h.sum == sum_of(nodeid, pid, h.word, (const uint8_t *)msg + sizeof h,
					len - sizeof h) &&
		       group->length == strlen(me.group) &&
		       memcmp(group->value, me.group, group->length) == 0;
	}
	if (s == NULL) {
		me.fault = "senders";
		return;
	}
	if (len == 0 && me.empty_percent != 0) {
		h.word = (s->seq + 1) << SEQ_SHIFT;
		good = true;
	}
	s->good = s->good && good && (s->count == 0 || h.word >> SEQ_SHIFT == s->seq + 1);
	s->seq = h.word >> SEQ_SHIFT;
	s->count++;
	s->has_ended = (h.word & FLAG_LAST) != 0;
	if (!me.brief) {
		fprintf(me.trace, "M %" PRIu64 " %" PRIu32 " %" PRIu32 " %" PRIu32 " %zu %d %d\n",
			now_us(), nodeid, pid, s->seq, len, (h.word & FLAG_SAFE) != 0, good);
	}
}

static void print_list(const struct cpg_address *list, size_t n, bool reasons)
{
	for (size_t i = 0; i < n; i++) {
		fprintf(me.trace, "%s%" PRIu32 ".%" PRIu32, i > 0 ? "," : "", list[i].nodeid,
			list[i].pid);
		if (reasons) {
			fprintf(me.trace, ".%" PRIu32, list[i].reason);
		}
	}
}

static void on_change(cpg_handle_t handle, const struct cpg_name *group,
	const struct cpg_address *now, size_t n_now, const struct cpg_address *left, size_t n_left,
	const struct cpg_address *joined, size_t n_joined)
{
	(void)handle;
	(void)group;
	fprintf(me.trace, "C %" PRIu64 " ", now_us());
	print_list(now, n_now, false);
	fputc('|', me.trace);
	print_list(left, n_left, true);
	fputc('|', me.trace);
	print_list(joined, n_joined, true);
	fputc('\n', me.trace);
	me.n_members = n_now < CPG_MEMBERS_MAX ? n_now : CPG_MEMBERS_MAX;
	memcpy(me.members, now, me.n_members * sizeof now[0]);
	for (size_t i = 0; i < n_joined; i++) {
		if (joined[i].nodeid == me.nodeid && joined[i].pid == me.pid) {
			me.is_member = true;
		}
	}
	for (size_t i = 0; i < n_left; i++) {
		if (left[i].nodeid == me.nodeid && left[i].pid == me.pid) {
			me.is_member = false;
		}
	}
}

static void on_ring(cpg_handle_t handle, struct cpg_ring_id ring, uint32_t n, const uint32_t *nodes)
{
	(void)handle;
	fprintf(me.trace, "T %" PRIu64 " %" PRIu32 " %" PRIu64 " ", now_us(), ring.nodeid,
		ring.seq);
	for (uint32_t i = 0; i < n; i++) {
		fprintf(me.trace, "%s%" PRIu32, i > 0 ? "," : "", nodes[i]);
	}
	fputc('\n', me.trace);
}

/** Writes out what is known; a client that is killed keeps what stood there before. */
static void flush(void)
{
	for (size_t i = 0; me.brief && i < me.n_senders; i++) {
		struct sender *s = &me.senders[i];
		if (s->count != s->told) {
			s->told = s->count;
			fprintf(me.trace, "B %" PRIu64 " %" PRIu32 " %" PRIu32 " %" PRIu32 " %d\n",
				now_us(), s->nodeid, s->pid, s->seq, s->good);
		}
	}
	fflush(me.trace);
}

/* The course of a run. */

static bool everybody_ended(void)
{
	for (size_t i = 0; i < me.n_members; i++) {
		const struct sender *s = sender_of(me.members[i].nodeid, me.members[i].pid);
		if (s == NULL || !s->has_ended) {
			return false;
		}
	}
	return true;
}

/** Waits for events, at most timeout_ms, and takes them. */
static void wait_and_take(int timeout_ms)
{
	struct pollfd p = {.events = POLLIN};

	if (cpg_fd_get(me.handle, &p.fd) != CS_OK) {
		me.fault = "fd";
		return;
	}
	if (poll(&p, 1, timeout_ms) < 0 && errno != EINTR) {
		me.fault = "poll";
		return;
	}
	if (p.revents != 0 && cpg_dispatch(me.handle, CS_DISPATCH_ALL) != CS_OK) {
		me.fault = "dead";
	}
}

static bool open_group(void)
{
	cpg_model_v1_data_t model = {.model = CPG_MODEL_V1,
		.cpg_deliver_fn = on_deliver,
		.cpg_confchg_fn = on_change,
		.cpg_totem_confchg_fn = on_ring,
		.flags = CPG_MODEL_V1_DELIVER_INITIAL_TOTEM_CONF};
	struct cpg_name name = {.length = (uint32_t)strlen(me.group)};
	uint64_t until = now_us() + CONNECT_US;
	cs_error_t rc;

	memcpy(name.value, me.group, name.length);
	for (;;) {
		rc = cpg_model_initialize(
			&me.handle, CPG_MODEL_V1, (cpg_model_data_t *)&model, NULL);
		if (rc == CS_OK) {
			rc = cpg_local_get(me.handle, &me.nodeid);
			if (rc == CS_OK) {
				rc = cpg_join(me.handle, &name);
			}
			if (rc == CS_OK) {
				fprintf(me.trace, "H %" PRIu64 " %" PRIu32 " %" PRIu32 "\n",
					now_us(), me.nodeid, me.pid);
				fflush(me.trace); /* who kills the daemon knows that we are in */
				return true;
			}
			(void)cpg_finalize(me.handle); /* freed whatever it says */
		}
		if ((rc != CS_ERR_TRY_AGAIN && rc != CS_ERR_LIBRARY) || now_us() > until) {
			return false;
		}
		(void)poll(NULL, 0, 10 * AGAIN_MS);
	}
}

static const char *leave(void)
{
	struct cpg_name name = {.length = (uint32_t)strlen(me.group)};
	uint64_t until = now_us() + FINISH_US;
	cs_error_t rc;

	memcpy(name.value, me.group, name.length);
	while ((rc = cpg_leave(me.handle, &name)) == CS_ERR_TRY_AGAIN && now_us() < until) {
		wait_and_take(AGAIN_MS);
	}
	while (rc == CS_OK && me.is_member && me.fault == NULL && now_us() < until) {
		wait_and_take(100);
	}
	return me.is_member ? "leave" : "done";
}

static const char *run(void)
{
	uint64_t start;
	uint64_t flushed = now_us();
	uint64_t finish = 0;

	while (me.fault == NULL && me.n_members < me.await && !must_finish) {
		wait_and_take(100);
	}
	start = now_us();

	while (me.fault == NULL) {
		uint64_t now = now_us();
		wait_and_take(send_due(start));
		if (now - flushed > SEC_US / 4) {
			flushed = now;
			flush();
		}
		if (must_finish && finish == 0) {
			finish = now + FINISH_US;
		}
		if (me.last_sent && everybody_ended()) {
			return leave();
		}
		if (finish != 0 && now > finish) {
			return "the others' last messages did not come";
		}
	}
	return me.fault;
}

static int usage(void)
{
	fputs("usage: vsclient --out FILE [--group NAME] [--seed N] [--rate MESSAGES_PER_S]\n"
	      "                [--min BYTES] [--max BYTES] [--safe PERCENT] [--count N] "
	      "[--await MEMBERS]\n"
	      "                [--brief] [--random] [--empty PERCENT]\n",
		stderr);
	return 2;
}

static bool options(int argc, char **argv)
{
	static const struct option longs[] = {{"out", 1, NULL, 'o'}, {"group", 1, NULL, 'g'},
		{"seed", 1, NULL, 's'}, {"rate", 1, NULL, 'r'}, {"min", 1, NULL, 'i'},
		{"max", 1, NULL, 'a'}, {"safe", 1, NULL, 'f'}, {"count", 1, NULL, 'c'},
		{"brief", 0, NULL, 'b'}, {"await", 1, NULL, 'w'}, {"random", 0, NULL, 'R'},
		{"empty", 1, NULL, 'e'}, {NULL, 0, NULL, 0}};
	int c;

	me.group = "vs";
	me.min = 20;
	me.max = 20 * 1024;
	me.rate = 200;
	me.count = UINT32_MAX >> SEQ_SHIFT;
	me.safe_percent = 10;
	while ((c = getopt_long(argc, argv, "", longs, NULL)) != -1) {
		uint64_t n = optarg != NULL ? strtoull(optarg, NULL, 0) : 0;
		switch (c) {
		case 'o':
			me.path = optarg;
			break;
		case 'g':
			me.group = optarg;
			break;
		case 's':
			me.random = n;
			break;
		case 'r':
			me.rate = n;
			break;
		case 'i':
			me.min = (size_t)n;
			break;
		case 'a':
			me.max = (size_t)n;
			break;
		case 'f':
			me.safe_percent = (unsigned)n;
			break;
		case 'c':
			me.count = (uint32_t)n;
			break;
		case 'w':
			me.await = (size_t)n;
			break;
		case 'b':
			me.brief = true;
			break;
		case 'R':
			me.at_random = true;
			break;
		case 'e':
			me.empty_percent = (unsigned)n;
			break;
		default:
			return false;
		}
	}
	return me.path != NULL && optind == argc && me.min >= sizeof(struct head) &&
	       me.max >= me.min && strlen(me.group) <= CPG_MAX_NAME_LENGTH;
}

int main(int argc, char **argv)
{
	struct sigaction sa = {.sa_handler = on_term};
	const char *why;

	if (!options(argc, argv)) {
		return usage();
	}
	(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
	(void)sigaction(SIGTERM, &sa, NULL);
	(void)sigaction(SIGUSR1, &(struct sigaction){.sa_handler = on_more}, NULL);
	me.pid = (uint32_t)getpid();
	me.random ^= (uint64_t)me.pid << 32;
	me.msg = malloc(me.max + sizeof(uint64_t));
	me.trace = fopen(me.path, "w");
	if (me.msg == NULL || me.trace == NULL) {
		perror(me.path);
		return 1;
	}
	why = open_group() ? run() : "connect";
	flush();
	fprintf(me.trace, "E %" PRIu64 " %s\n", now_us(), why);
	if (fclose(me.trace) != 0) {
		perror(me.path);
		return 1;
	}
	free(me.msg);
	if (strcmp(why, "connect") != 0) {
		(void)cpg_finalize(me.handle); /* the end either way */
	}
	return strcmp(why, "done") == 0 ? 0 : strcmp(why, "dead") == 0 ? 3 : 1;
}
