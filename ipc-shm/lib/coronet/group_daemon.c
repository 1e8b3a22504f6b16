/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A group through the daemon. The connection of ipc-shm/client attaches and owns the memory; its
 * locks and its dispatch are not used, since the group has the queues to itself.
 */
#include "ipc-shm/lib/coronet/group_daemon.h"

#include "ipc-shm/client/conn_state.h"
#include "ipc-shm/client/local_node.h"
#include "rings/base/clock.h"
#include "rings/base/prefault.h"
#include "rings/wake/bell.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

/** After so long without an event, the kernel is asked whether the daemon lives. */
#define SILENCE CN_MS(20)
/** Groups of a process whose queues are prefaulted; hundreds of idle ones would take gigabytes. */
#define PREFAULTED_MAX 8u
/** Prefaulted between two steps of an embedded node, whose ring waits meanwhile [bytes]. */
#define PREFAULT_CHUNK 32768u

/** Links with `prefaulted`. Atomic, and relaxed: it orders nothing. */
static uint32_t n_prefaulted;

struct link {
	struct cn_conn *conn;
	const struct coronet_node *node; /**< NULL: the daemon */
	uint32_t n_calls;                /**< requests that have an answer */
	uint32_t n_asks;                 /**< of the control thread */
	uint64_t published;              /**< of the delivery queue, at the last idle() */
	cn_ns alive_at;                  /**< when the daemon was last known to live */
	bool prefaulted;
};

/** An embedded node answers only while it is run. If it has ended, its hang-up ends the wait. */
static int64_t while_waiting(void *env)
{
	const struct link *l = env;

	if (l->node == NULL) {
		return INT64_MAX;
	}
	return l->node->turn() == CS_OK ? 0 : (int64_t)CN_MS(1);
}

/** Makes a request while the group does not use the submit queue. @return its answer */
static cs_error_t call(
	struct link *l, uint16_t type, const void *body, uint32_t len, struct cn_reply_buf *ret)
{
	struct cn_conn *c = l->conn;
	const struct cn_reply_idle idle = {
		.fn = while_waiting, .env = l, .linger = l->node == NULL ? &c->linger : NULL};
	struct cn_spsc_var_prod *submit = &c->common->submit;
	uint8_t *dst;
	int rc;

	if (cn_spsc_var_claim(submit, len, &dst) != 0) {
		return CS_ERR_LIBRARY;
	}
	memcpy(dst, body, len);
	cn_spsc_var_commit(submit, len, type, 0);
	(void)cn_spsc_var_publish(submit); /* the index: the wake-up does not want it */
	(void)cn_wake_ring(&c->doorbell);  /* whether the daemon slept */
	rc = cn_reply_wait(&c->shared->reply[CN_SHARED_DATA],
		&c->shared->sleeping[CN_SHARED_DATA].word, ++l->n_calls, c->fd, ret, &idle);
	return rc < 0 ? CS_ERR_LIBRARY : (cs_error_t)rc;
}

static cs_error_t find_record(void *env, const struct cn_ipc_cpg_name *group)
{
	struct link *l = env;
	struct cn_conn *c = l->conn;
	const struct cn_reply_idle idle = {.fn = while_waiting, .env = l};
	const struct cn_ask_hdr hdr = {.len = sizeof *group, .type = CN_ASK_CPG_RECORD};
	uint8_t ask[sizeof hdr + sizeof *group];
	int rc;

	memcpy(ask, &hdr, sizeof hdr);
	memcpy(ask + sizeof hdr, group, sizeof *group);
	if (send(c->fd, ask, sizeof ask, MSG_NOSIGNAL | MSG_DONTWAIT) != (ssize_t)sizeof ask) {
		return CS_ERR_LIBRARY;
	}
	rc = cn_reply_wait(&c->shared->reply[CN_SHARED_CONTROL],
		&c->shared->sleeping[CN_SHARED_CONTROL].word, ++l->n_asks, c->fd, NULL, &idle);
	return rc < 0 ? CS_ERR_LIBRARY : (cs_error_t)rc;
}

static void notify(void *env)
{
	struct link *l = env;

	(void)cn_wake_ring(&l->conn->doorbell); /* whether the daemon slept */
}

static uint64_t published(const struct link *l)
{
	/* Relaxed: only compared; the queue's consumer acquires it before it reads. */
	return __atomic_load_n(&l->conn->shared->deliver.published, __ATOMIC_RELAXED);
}

static cs_error_t idle(void *env)
{
	struct link *l = env;
	uint64_t end = published(l);
	cn_ns now = cn_clock_read(CLOCK_MONOTONIC_COARSE); /* no system call */

	if (end != l->published) {
		l->published = end;
	} else if (now - l->alive_at < SILENCE) {
		return CS_OK;
	} else if (cn_conn_is_dead(l->conn, true)) {
		return CS_ERR_LIBRARY;
	}
	l->alive_at = now;
	return CS_OK;
}

static bool has_more(void *env, uint64_t pos)
{
	return published(env) != pos;
}

/** Takes the byte that made the socket readable. It is there, or about to be sent. */
static int take_byte(void *env)
{
	const struct link *l = env;
	struct pollfd p = {.fd = l->conn->fd, .events = POLLIN};

	for (;;) {
		char byte;
		ssize_t n = recv(p.fd, &byte, 1, MSG_DONTWAIT);

		if (n == 1) {
			return 0;
		}
		if (n == 0 || (errno != EAGAIN && errno != EINTR)) {
			return -ENOTCONN;
		}
		(void)poll(&p, 1, -1); /* whatever it answers, recv() tells */
	}
}

static cs_error_t arm(void *env, uint64_t cursor, bool polls)
{
	static const struct cn_bell_ops ops = {.more = has_more, .take = take_byte};
	struct link *l = env;
	int rc = cn_bell_rest(&l->conn->shared->deliver.armed, cursor, &ops, l);

	if (rc < 0 || (!polls && cn_conn_is_dead(l->conn, true))) {
		return CS_ERR_LIBRARY;
	}
	return rc == 0 ? CS_OK : CS_ERR_TRY_AGAIN;
}

static int fd_of(void *env)
{
	const struct link *l = env;

	return l->conn->fd;
}

static void prefault_range(const struct link *l, const uint8_t *base, size_t size, bool writable)
{
	for (size_t at = 0; at < size; at += PREFAULT_CHUNK) {
		if (!cn_prefault(base + at, CN_MIN(size - at, (size_t)PREFAULT_CHUNK), writable)) {
			return;
		}
		if (l->node != NULL) {
			(void)l->node->step(); /* the join reports a node that has ended */
		}
	}
}

/** Nothing has used the direct queue yet, so only a polling node can have allocated its pages. */
static bool node_has_prefaulted(const struct cn_conn *c)
{
	unsigned char page = 0;

	return c->direct_map.base != NULL && mincore(c->direct_map.base, 1, &page) == 0 &&
	       (page & 1) != 0;
}

/**
 * Maps the queues' pages. Otherwise, until both queues have wrapped, a few percent of small
 * messages wait for an allocation that can take as long as a round trip.
 *
 * Pages that a polling node has allocated cost nothing more, so all of them are mapped. On an
 * embedded node the caller's thread is the poll thread, and its stack is mapped too.
 */
static void prefault(struct link *l)
{
	const struct cn_conn *c = l->conn;

	if (node_has_prefaulted(c)) {
		for (unsigned i = CN_ATTACH_SHARED; i <= CN_ATTACH_DELIVER; i++) {
			prefault_range(l, c->map[i].base, c->map[i].size, true);
		}
		prefault_range(l, c->direct_map.base, c->direct_map.size, true);
		prefault_range(l, c->page_map.base, c->page_map.size, false);
		if (l->node != NULL) {
			cn_prefault_stack();
		}
		return;
	}
	l->prefaulted = __atomic_fetch_add(&n_prefaulted, 1, __ATOMIC_RELAXED) < PREFAULTED_MAX;
	if (!l->prefaulted) {
		(void)__atomic_fetch_sub(&n_prefaulted, 1, __ATOMIC_RELAXED);
		return;
	}
	for (unsigned i = CN_ATTACH_SUBMIT; i <= CN_ATTACH_DELIVER; i++) {
		prefault_range(
			l, c->map[i].base, c->map[i].size / 2, true); /* it is mapped twice */
	}
}

static void uncount_prefaulted(const struct link *l)
{
	(void)__atomic_fetch_sub(&n_prefaulted, l->prefaulted, __ATOMIC_RELAXED);
}

static void free_link(struct link *l)
{
	uncount_prefaulted(l);
	cn_conn_free(l->conn);
	free(l);
}

static void close_link(void *env, bool forked)
{
	struct link *l = env;

	if (forked) {
		uncount_prefaulted(l);
		(void)close(l->conn->fd); /* nothing to flush */
		cn_wake_close(&l->conn->doorbell);
		return;
	}
	/* Once that is answered, a new join of this process is told to wait, not that it exists. */
	(void)cn_spsc_var_prod_resume(&l->conn->common->submit);
	(void)call(l, CN_REQ_CPG_FINALIZE, "", 0, NULL); /* a daemon that is gone needs no word */
	cn_conn_shut(l->conn);
	free_link(l);
}

cs_error_t cn_group_daemon_join(const struct coronet_node *node, const struct cn_req_cpg_join *join,
	struct cn_group_link *ret)
{
	static const struct cn_group_link_ops ops = {.notify = notify,
		.idle = idle,
		.arm = arm,
		.fd = fd_of,
		.find_record = find_record,
		.close = close_link};
	struct cn_rep_native_join joined = {0};
	struct cn_reply_buf answer = {.data = &joined, .cap = sizeof joined};
	struct link *l = calloc(1, sizeof *l);
	cs_error_t err;

	if (l == NULL) {
		return CS_ERR_NO_MEMORY;
	}
	l->node = node;
	err = cn_conn_open_at(node, CN_SERVICE_CPG, &l->conn);
	if (err == CS_OK) {
		cn_fork_hook_remove(&l->conn->first_fork); /* no child shares it */
		prefault(l); /* before the join, from which on the other members wait for us */
		err = call(l, CN_REQ_CPG_JOIN, join, sizeof *join, &answer);
	}
	if (err != CS_OK) {
		free_link(l);
		return err;
	}
	if (answer.len < sizeof joined) {
		close_link(l, false);
		return CS_ERR_NOT_SUPPORTED;
	}
	*ret = (struct cn_group_link){.submit = l->conn->common->submit,
		.deliver = l->conn->common->deliver,
		.self = {.node = joined.local.nodeid, .pid = join->pid},
		.ops = &ops,
		.env = l,
		.origin = {.join = cn_group_daemon_join, .node = node, .request = *join}};
	if (l->conn->direct_map.base != NULL) {
		cn_spsc_var_prod_init(&ret->direct, &l->conn->shared->direct,
			l->conn->direct_map.base, CN_SHARED_DIRECT);
	}
	return CS_OK;
}

CN_PUBLIC cs_error_t coronet_join(const char *name, coronet_group_t *group)
{
	struct cn_req_cpg_join join;
	struct cn_group_link link;
	cs_error_t err = group != NULL ? cn_group_join_request(name, &join) : CS_ERR_INVALID_PARAM;

	if (err == CS_OK) {
		err = cn_group_daemon_join(NULL, &join, &link);
	}
	return err == CS_OK ? cn_group_open(&link, group) : err;
}
