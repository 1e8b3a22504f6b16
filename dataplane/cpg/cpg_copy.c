/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The control half's copy of the groups: one sorted array, by group, node and pid. Answers are cut
 * from it; an iteration is a snapshot of the part it asked for.
 */
#include "dataplane/cpg/cpg_copy.h"

#include "ipc-shm/proto/request.h"
#include "rings/base/assert.h"
#include "rings/base/bits.h"
#include "rings/base/list.h"
#include "rings/base/printable.h"
#include "rings/base/ratelimit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <syslog.h>

/** Iterations that one client may have open. */
#define ITERATIONS_MAX 64u
/** Least time between two log lines about slow readers [ns]. */
#define SLOW_LOG_INTERVAL CN_SEC(1)

/** What a member has last reported as a replica. */
struct replica {
	cn_ns reported_at; /**< 0: nothing */
	struct cn_replica_report report;
};

struct entry {
	struct cn_cpg_wire_name group;
	uint32_t node;
	uint32_t pid;
	cn_ns slow_until; /**< listed as a slow reader before this time; CN_NEVER while it is one */
	struct replica *replica; /**< NULL: it is none */
};

struct iteration {
	struct cn_list node;
	uint64_t client;
	uint64_t id;
	uint32_t at; /**< next entry */
	uint32_t n;
	struct cn_ipc_cpg_entry entries[];
};

struct cn_cpg_copy {
	const struct cn_host *host;
	struct entry *entries; /**< [n] ascending */
	uint32_t n;
	uint32_t cap;
	uint64_t n_lost; /**< processes that there was no memory for */
	uint32_t missed; /**< times that notes were missed; written by role data, atomic */
	uint32_t whole;  /**< times that all has been told again since */
	struct cn_ratelimit slow_log_limit;
	uint64_t next_id;
	struct cn_list iterations;
	uint8_t report[CN_REPLICA_REPORT_MAX]; /**< [report_len] the pieces so far */
	uint32_t report_len;
};

static int compare_names(const struct cn_cpg_wire_name *a, const struct cn_cpg_wire_name *b)
{
	int c = memcmp(a->value, b->value, CN_MIN(a->len, b->len));

	return c != 0 ? c : (int)a->len - (int)b->len;
}

static int compare(const struct entry *a, const struct entry *b)
{
	int c = compare_names(&a->group, &b->group);

	if (c == 0) {
		c = (a->node > b->node) - (a->node < b->node);
	}
	return c != 0 ? c : (a->pid > b->pid) - (a->pid < b->pid);
}

/** First place whose entry is not below e. */
static uint32_t lower_bound(const struct cn_cpg_copy *c, const struct entry *e)
{
	uint32_t lo = 0;
	uint32_t hi = c->n;

	while (lo < hi) {
		uint32_t mid = lo + (hi - lo) / 2;
		if (compare(&c->entries[mid], e) < 0) {
			lo = mid + 1;
		} else {
			hi = mid;
		}
	}
	return lo;
}

struct cn_cpg_copy *cn_cpg_copy_new(const struct cn_host *host)
{
	struct cn_cpg_copy *c = calloc(1, sizeof *c);

	if (c != NULL) {
		c->host = host;
		c->next_id = 1;
		cn_list_init(&c->iterations);
	}
	return c;
}

static void clear(struct cn_cpg_copy *c)
{
	while (c->n != 0) {
		free(c->entries[--c->n].replica);
	}
}

void cn_cpg_copy_free(struct cn_cpg_copy *c)
{
	if (c == NULL) {
		return;
	}
	CN_LIST_FOREACH_SAFE (struct iteration, it, &c->iterations, node) {
		free(it);
	}
	clear(c);
	free(c->entries);
	free(c);
}

static bool make_room(struct cn_cpg_copy *c)
{
	uint32_t cap = c->cap == 0 ? 64 : c->cap * 2;
	struct entry *p;

	if (c->n < c->cap) {
		return true;
	}
	p = realloc(c->entries, cap * sizeof *p);
	if (p == NULL) {
		if (c->n_lost++ == 0) {
			c->host->log(c->host->env, LOG_ERR,
				"cpg: out of memory, group membership lists are incomplete. Free "
				"memory, then restart the daemon.");
		}
		return false;
	}
	c->entries = p;
	c->cap = cap;
	return true;
}

/** A group's name is any bytes, and ends up in logs and on terminals. */
static struct cn_slow_reader slow_reader_of(const struct entry *e)
{
	struct cn_slow_reader r = {.node = e->node, .pid = e->pid};
	uint32_t len = e->group.len;

	_Static_assert(sizeof r.group > CN_CPG_NAME_MAX, "the terminator fits");
	if (len != 0 && e->group.value[len - 1] == 0) {
		len--; /* Pacemaker counts the terminator */
	}
	memcpy(r.group, e->group.value, len);
	cn_printable_filter(r.group, len);
	return r;
}

static void mark_slow(struct cn_cpg_copy *c, struct entry *e)
{
	cn_ns now = c->host->now(c->host->env);
	struct cn_slow_reader r = slow_reader_of(e);
	bool listed = now < e->slow_until;
	char text[384];

	e->slow_until = CN_NEVER;
	if (listed || !cn_ratelimit_admit(&c->slow_log_limit, now, SLOW_LOG_INTERVAL, 1)) {
		return;
	}
	(void)snprintf(text, sizeof text,
		"cpg: process %u on node %u reads group \"%s\" too slowly: the group's senders are "
		"throttled. Make it dispatch faster, or stop it.",
		r.pid, r.node, r.group); /* it fits */
	c->host->log(c->host->env, LOG_WARNING, text);
}

static void take_piece(struct cn_cpg_copy *c, const void *data)
{
	struct cn_cpg_copy_piece piece;

	memcpy(&piece, data, sizeof piece);
	cn_assert(piece.at + piece.len <= sizeof c->report);
	memcpy(c->report + piece.at, piece.data, piece.len);
	c->report_len = piece.at + piece.len;
}

/** A malformed report is ignored, so that its replica is soon shown as unresponsive. */
static void take_replica(struct cn_cpg_copy *c, struct entry *e, bool has_reported)
{
	if (e->replica == NULL) {
		e->replica = calloc(1, sizeof *e->replica); /* without memory: at its next report */
	}
	if (e->replica != NULL && has_reported &&
		cn_replica_report_decode(c->report, c->report_len, &e->replica->report)) {
		e->replica->reported_at = c->host->now(c->host->env);
	}
}

void cn_cpg_copy_note(struct cn_cpg_copy *c, const void *data, uint32_t len)
{
	struct cn_cpg_copy_note note;
	struct entry e;
	uint32_t at;
	bool known;

	cn_assert(len == sizeof note);
	memcpy(&note, data, sizeof note);
	if (note.op == CN_CPG_COPY_PIECE) {
		take_piece(c, data);
		return;
	}
	e = (struct entry){.group = note.group, .node = note.node, .pid = note.pid};
	at = lower_bound(c, &e);
	known = at < c->n && compare(&c->entries[at], &e) == 0;
	if ((note.op == CN_CPG_COPY_ADD || note.op == CN_CPG_COPY_SLOW) && !known && make_room(c)) {
		memmove(&c->entries[at + 1], &c->entries[at], (c->n - at) * sizeof e);
		c->entries[at] = e;
		c->n++;
		known = true;
	} else if (note.op == CN_CPG_COPY_REMOVE && known) {
		free(c->entries[at].replica);
		c->n--;
		memmove(&c->entries[at], &c->entries[at + 1], (c->n - at) * sizeof e);
	} else if (note.op == CN_CPG_COPY_CLEAR) {
		clear(c);
	} else if ((note.op == CN_CPG_COPY_REPLICA || note.op == CN_CPG_COPY_REPORT) && known) {
		take_replica(c, &c->entries[at], note.op == CN_CPG_COPY_REPORT);
	} else if (note.op == CN_CPG_COPY_WHOLE) {
		c->whole++;
	} else if (note.op == CN_CPG_COPY_CAUGHT_UP && known) {
		c->entries[at].slow_until = c->host->now(c->host->env) + CN_CPG_COPY_SLOW_MEMORY;
	}
	if (note.op == CN_CPG_COPY_SLOW && known) {
		mark_slow(c, &c->entries[at]);
	}
}

void cn_cpg_copy_missed(struct cn_cpg_copy *c)
{
	/* Whoever asks because of an event that is told after this finds it: relaxed. */
	(void)__atomic_fetch_add(&c->missed, 1, __ATOMIC_RELAXED);
}

/* Requests. */

static void answer(struct cn_cpg_copy *c, uint64_t client, enum cn_cs error)
{
	c->host->reply(c->host->env, client, error, NULL, 0);
}

/** A name of the request; false: too long. */
static bool read_name(const struct cn_ipc_cpg_name *from, struct cn_cpg_wire_name *ret)
{
	if (from->len > CN_CPG_NAME_MAX) {
		return false;
	}
	memset(ret, 0, sizeof *ret);
	ret->len = from->len;
	memcpy(ret->value, from->value, from->len);
	return true;
}

static void membership(struct cn_cpg_copy *c, uint64_t client, const void *body, uint32_t len)
{
	struct cn_ask_cpg_membership ask;
	struct cn_rep_cpg_membership rep = {0};
	struct entry e = {0};

	if (len != sizeof ask) {
		answer(c, client, CN_CS_INVALID_PARAM);
		return;
	}
	memcpy(&ask, body, sizeof ask);
	if (!read_name(&ask.group, &e.group)) {
		answer(c, client, CN_CS_NAME_TOO_LONG);
		return;
	}
	for (uint32_t i = lower_bound(c, &e);
		i < c->n && compare_names(&c->entries[i].group, &e.group) == 0; i++) {
		if (rep.n < CN_ASK_CPG_MEMBERS_MAX) {
			rep.members[rep.n++] = (struct cn_ipc_cpg_address){
				.nodeid = c->entries[i].node, .pid = c->entries[i].pid};
		}
		rep.total++;
	}
	c->host->reply(c->host->env, client, CN_CS_OK, &rep, sizeof rep);
}

/** Fills one entry of a snapshot. */
static void snapshot_entry(struct iteration *it, const struct entry *e, uint32_t kind)
{
	struct cn_ipc_cpg_entry *out = &it->entries[it->n++];

	memset(out, 0, sizeof *out);
	out->group.len = e->group.len;
	memcpy(out->group.value, e->group.value, sizeof out->group.value);
	if (kind != CN_IPC_CPG_NAME_ONLY) {
		out->nodeid = e->node;
		out->pid = e->pid;
	}
}

static void fill_snapshot(const struct cn_cpg_copy *c, struct iteration *it, uint32_t kind,
	const struct cn_cpg_wire_name *group)
{
	for (uint32_t i = 0; i < c->n; i++) {
		const struct entry *e = &c->entries[i];
		bool first = i == 0 || compare_names(&e->group, &c->entries[i - 1].group) != 0;
		if ((kind == CN_IPC_CPG_ONE_GROUP && compare_names(&e->group, group) != 0) ||
			(kind == CN_IPC_CPG_NAME_ONLY && !first)) {
			continue;
		}
		snapshot_entry(it, e, kind);
	}
}

static uint32_t count_iterations(const struct cn_cpg_copy *c, uint64_t client)
{
	uint32_t n = 0;

	CN_LIST_FOREACH (struct iteration, it, &c->iterations, node) {
		n += it->client == client;
	}
	return n;
}

static void iteration_init(struct cn_cpg_copy *c, uint64_t client, const void *body, uint32_t len)
{
	struct cn_ask_cpg_iter_init ask;
	struct cn_rep_cpg_iter_init rep;
	struct cn_cpg_wire_name group = {0};
	struct iteration *it;

	if (len != sizeof ask) {
		answer(c, client, CN_CS_INVALID_PARAM);
		return;
	}
	memcpy(&ask, body, sizeof ask);
	if (ask.kind < CN_IPC_CPG_NAME_ONLY || ask.kind > CN_IPC_CPG_ALL) {
		answer(c, client, CN_CS_INVALID_PARAM);
		return;
	}
	if (ask.kind == CN_IPC_CPG_ONE_GROUP && !read_name(&ask.group, &group)) {
		answer(c, client, CN_CS_NAME_TOO_LONG);
		return;
	}
	it = count_iterations(c, client) < ITERATIONS_MAX
		     ? malloc(sizeof *it + c->n * sizeof it->entries[0])
		     : NULL;
	if (it == NULL) {
		answer(c, client, CN_CS_NO_MEMORY);
		return;
	}
	*it = (struct iteration){.client = client, .id = c->next_id++};
	fill_snapshot(c, it, ask.kind, &group);
	cn_list_add_tail(&c->iterations, &it->node);
	rep.id = it->id;
	c->host->reply(c->host->env, client, CN_CS_OK, &rep, sizeof rep);
}

/** The iteration that the request names; NULL: there is none of this client. */
static struct iteration *find_iteration(
	struct cn_cpg_copy *c, uint64_t client, const void *body, uint32_t len)
{
	struct cn_ask_cpg_iter ask;

	if (len != sizeof ask) {
		return NULL;
	}
	memcpy(&ask, body, sizeof ask);
	CN_LIST_FOREACH (struct iteration, it, &c->iterations, node) {
		if (it->client == client && it->id == ask.id) {
			return it;
		}
	}
	return NULL;
}

static void iteration_next(struct cn_cpg_copy *c, uint64_t client, struct iteration *it)
{
	struct cn_rep_cpg_iter_next rep = {0};

	rep.n = CN_MIN(it->n - it->at, CN_ASK_CPG_ENTRIES_MAX);
	memcpy(rep.entries, &it->entries[it->at], rep.n * sizeof rep.entries[0]);
	it->at += rep.n;
	c->host->reply(c->host->env, client, CN_CS_OK, &rep,
		(uint32_t)(offsetof(struct cn_rep_cpg_iter_next, entries) +
			   rep.n * sizeof rep.entries[0]));
}

void cn_cpg_copy_request(
	struct cn_cpg_copy *c, uint64_t client, uint16_t type, const void *body, uint32_t len)
{
	struct iteration *it;

	if (c->whole != __atomic_load_n(&c->missed, __ATOMIC_RELAXED) &&
		(type == CN_ASK_CPG_MEMBERSHIP || type == CN_ASK_CPG_ITER_INIT)) {
		answer(c, client, CN_CS_TRY_AGAIN);
		return;
	}
	switch (type) {
	case CN_ASK_CPG_MEMBERSHIP:
		membership(c, client, body, len);
		break;
	case CN_ASK_CPG_ITER_INIT:
		iteration_init(c, client, body, len);
		break;
	case CN_ASK_CPG_ITER_NEXT:
	case CN_ASK_CPG_ITER_FINALIZE:
		it = find_iteration(c, client, body, len);
		if (it == NULL) {
			answer(c, client, CN_CS_BAD_HANDLE);
		} else if (type == CN_ASK_CPG_ITER_NEXT) {
			iteration_next(c, client, it);
		} else {
			cn_list_del(&it->node);
			free(it);
			answer(c, client, CN_CS_OK);
		}
		break;
	default:
		answer(c, client, CN_CS_INVALID_PARAM);
		break;
	}
}

void cn_cpg_copy_closed(struct cn_cpg_copy *c, uint64_t client)
{
	CN_LIST_FOREACH_SAFE (struct iteration, it, &c->iterations, node) {
		if (it->client == client) {
			cn_list_del(&it->node);
			free(it);
		}
	}
}

size_t cn_cpg_copy_status(const struct cn_cpg_copy *c, char *buf, size_t cap)
{
	uint32_t groups = 0;
	int n;

	for (uint32_t i = 0; i < c->n; i++) {
		groups += i == 0 ||
			  compare_names(&c->entries[i].group, &c->entries[i - 1].group) != 0;
	}
	n = snprintf(buf, cap, "%u groups, %u processes\n", groups, c->n);
	return n < 0 ? 0 : CN_MIN((size_t)n, cap);
}

uint32_t cn_cpg_copy_slow_readers(
	const struct cn_cpg_copy *c, struct cn_slow_reader *ret, uint32_t cap)
{
	cn_ns now = c->host->now(c->host->env);
	uint32_t n = 0;

	for (uint32_t i = 0; i < c->n; i++) {
		if (now >= c->entries[i].slow_until) {
			continue;
		}
		if (n < cap) {
			ret[n] = slow_reader_of(&c->entries[i]);
		}
		n++;
	}
	return n;
}

void cn_cpg_copy_replicas(const struct cn_cpg_copy *c, cn_known_replica_fn fn, void *env)
{
	const struct entry *last = NULL;

	for (uint32_t i = 0; i < c->n; i++) {
		const struct entry *e = &c->entries[i];
		struct cn_slow_reader named;

		if (e->replica == NULL) {
			continue;
		}
		named = slow_reader_of(e);
		fn(env, &(struct cn_known_replica){.group = named.group,
				.is_first =
					last == NULL || compare_names(&last->group, &e->group) != 0,
				.node = e->node,
				.pid = e->pid,
				.reported_at = e->replica->reported_at,
				.report = &e->replica->report});
		last = e;
	}
}
