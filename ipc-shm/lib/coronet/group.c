/* SPDX-License-Identifier: BSD-3-Clause */
/* The calls on a group's handle; see coronet/group.h for what they promise. */
#include "ipc-shm/lib/coronet/group_handle.h"

#include <errno.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

/** How far ahead the submit queue is prefetched [bytes]: a commit waits for its own stores. */
#define PREFETCH 512u
/** Polls after a wait in which an embedded node does not signal this group. A caller that makes
 * more is busy-polling: one signal is then cheaper than muting each step. */
#define MUTED_STEPS 16u

_Static_assert(CORONET_NAME_MAX == CN_REQ_CPG_NAME_MAX, "the daemon's limit");
_Static_assert(CORONET_MESSAGE_MAX == CN_REQ_CPG_PAYLOAD_MAX, "the daemon's limit");

cs_error_t cn_group_join_request(const char *name, struct cn_req_cpg_join *ret)
{
	size_t len = name != NULL ? strnlen(name, CORONET_NAME_MAX + 1) : 0;

	if (len == 0) {
		return CS_ERR_INVALID_PARAM;
	}
	if (len > CORONET_NAME_MAX) {
		return CS_ERR_NAME_TOO_LONG;
	}
	*ret = (struct cn_req_cpg_join){.group = {.len = (uint32_t)len},
		.flags = CN_REQ_CPG_JOIN_NATIVE | CN_REQ_CPG_JOIN_CONFIGS,
		.pid = (uint32_t)getpid()};
	memcpy(ret->group.value, name, len);
	return CS_OK;
}

CN_PUBLIC cs_error_t coronet_self(coronet_group_t group, struct coronet_member *self)
{
	const struct cn_group *g = cn_group_get(group);

	if (g == NULL) {
		return CS_ERR_BAD_HANDLE;
	}
	if (self == NULL) {
		return CS_ERR_INVALID_PARAM;
	}
	*self = g->link.self;
	return CS_OK;
}

/* Sending. */

static CN_ALWAYS_INLINE cs_error_t reserve(struct cn_group *g, size_t len, void **ret)
{
	uint8_t *buf;
	int rc;

	if (CN_UNLIKELY(g->claimed)) {
		return CS_ERR_BAD_OPERATION;
	}
	if (CN_UNLIKELY(len > CORONET_MESSAGE_MAX)) {
		return CS_ERR_TOO_BIG;
	}
	if (CN_UNLIKELY(g->error != CS_OK)) {
		return g->error;
	}
	rc = cn_spsc_var_claim(&g->link.submit, (uint32_t)len + CN_GROUP_RESERVE, &buf);
	if (CN_UNLIKELY(rc != 0)) {
		g->error = rc == -EAGAIN ? g->link.ops->idle(g->link.env) : CS_ERR_LIBRARY;
		return g->error != CS_OK ? g->error : CS_ERR_TRY_AGAIN;
	}
	__builtin_prefetch(buf + PREFETCH, 1);
	*ret = buf;
	return CS_OK;
}

static inline cs_error_t claim(struct cn_group *g, uint8_t kind, size_t len, void **ret)
{
	cs_error_t err = reserve(g, len, ret);

	if (err == CS_OK) {
		g->claimed = true;
		g->claim_kind = kind;
		g->claim_len = (uint32_t)len;
	}
	return err;
}

static bool is_guarantee(enum coronet_guarantee guarantee)
{
	return guarantee == CORONET_AGREED || guarantee == CORONET_SAFE;
}

/** Hands the committed requests to the node. */
static inline void publish(struct cn_group_link *l)
{
	(void)cn_spsc_var_publish(&l->submit); /* the index: the wake-up does not want it */
	/* Relaxed: a node that the caller runs sets the word in this thread. */
	if (l->ops->progress == NULL ||
		__atomic_load_n(&l->submit.ctl->armed, __ATOMIC_RELAXED) != 0) {
		l->ops->notify(l->env);
	}
}

static inline cs_error_t commit(struct cn_group *g, size_t len, enum coronet_guarantee guarantee)
{
	if (CN_UNLIKELY(!g->claimed)) {
		return CS_ERR_BAD_OPERATION;
	}
	if (CN_UNLIKELY(len > g->claim_len)) {
		return CS_ERR_TOO_BIG;
	}
	if (CN_UNLIKELY(!is_guarantee(guarantee))) {
		return CS_ERR_INVALID_PARAM;
	}
	if (CN_UNLIKELY(g->error != CS_OK)) {
		return g->error;
	}
	g->claimed = false;
	cn_spsc_var_commit(&g->link.submit, (uint32_t)len, CN_REQ_CPG_MCAST,
		(uint16_t)((unsigned)g->claim_kind << CN_NATIVE_KIND_SHIFT | (unsigned)guarantee));
	publish(&g->link);
	return CS_OK;
}

static CN_ALWAYS_INLINE cs_error_t request(
	struct cn_group *g, uint16_t type, uint16_t flags, const void *body, size_t len)
{
	void *buf = NULL;
	cs_error_t err = reserve(g, len, &buf);

	if (err != CS_OK) {
		return err;
	}
	/* First, while the queue's state is in registers. The node sees nothing yet. */
	cn_spsc_var_commit(&g->link.submit, (uint32_t)len, type, flags);
	if (CN_LIKELY(len != 0)) {
		memcpy(buf, body, len);
	}
	publish(&g->link);
	return CS_OK;
}

cs_error_t cn_group_request(
	struct cn_group *g, uint16_t type, uint16_t flags, const void *body, size_t len)
{
	return request(g, type, flags, body, len);
}

cs_error_t cn_group_claim(struct cn_group *g, uint8_t kind, size_t len, void **ret)
{
	return claim(g, kind, len, ret);
}

cs_error_t cn_group_commit(struct cn_group *g, size_t len, enum coronet_guarantee guarantee)
{
	return commit(g, len, guarantee);
}

/** A replica counts its own messages as they come back: another one would pass for a write. */
static inline bool caller_may_send(const struct cn_group *g)
{
	return CN_LIKELY(g->layer == NULL);
}

CN_PUBLIC cs_error_t coronet_claim(coronet_group_t group, size_t len, void **buf)
{
	struct cn_group *g = cn_group_get(group);

	if (g == NULL) {
		return CS_ERR_BAD_HANDLE;
	}
	if (buf == NULL) {
		return CS_ERR_INVALID_PARAM;
	}
	return caller_may_send(g) ? claim(g, 0, len, buf) : CS_ERR_BAD_OPERATION;
}

CN_PUBLIC cs_error_t coronet_commit(
	coronet_group_t group, size_t len, enum coronet_guarantee guarantee)
{
	struct cn_group *g = cn_group_get(group);

	return g != NULL ? commit(g, len, guarantee) : CS_ERR_BAD_HANDLE;
}

CN_PUBLIC cs_error_t coronet_abort(coronet_group_t group)
{
	struct cn_group *g = cn_group_get(group);

	if (g == NULL) {
		return CS_ERR_BAD_HANDLE;
	}
	if (!g->claimed) {
		return CS_ERR_BAD_OPERATION;
	}
	g->claimed = false;
	cn_spsc_var_abort(&g->link.submit);
	return CS_OK;
}

CN_PUBLIC cs_error_t coronet_send(
	coronet_group_t group, const void *data, size_t len, enum coronet_guarantee guarantee)
{
	struct cn_group *g = cn_group_get(group);

	if (g == NULL) {
		return CS_ERR_BAD_HANDLE;
	}
	if ((CN_UNLIKELY(data == NULL) && len != 0) || !is_guarantee(guarantee)) {
		return CS_ERR_INVALID_PARAM;
	}
	return caller_may_send(g) ? request(g, CN_REQ_CPG_MCAST, (uint16_t)guarantee, data, len)
				  : CS_ERR_BAD_OPERATION;
}

/* Receiving. */

static bool layer_is_busy(struct cn_group *g)
{
	return g->layer != NULL && g->layer->busy(g);
}

/** Prepares a sleep on the descriptor. @return false: there is work, or the node is gone */
static bool arm(struct cn_group *g, bool polls)
{
	cs_error_t err =
		g->error != CS_OK ? g->error : g->link.ops->arm(g->link.env, g->cursor, polls);

	if (err == CS_OK && g->link.ops->node_fd != NULL && g->epfd >= 0) {
		err = cn_group_watch_node(g);
	}
	if (err != CS_ERR_TRY_AGAIN) {
		g->error = err;
	}
	return err == CS_OK;
}

static bool has_record(struct cn_group *g)
{
	return cn_spsc_var_pending(&g->link.deliver, g->cursor) != 0;
}

CN_PUBLIC cs_error_t coronet_poll(
	coronet_group_t group, struct coronet_event *events, size_t limit, size_t *n)
{
	struct cn_group *g = cn_group_get(group);
	cs_error_t err;

	if (n != NULL) {
		*n = 0;
	}
	if (g == NULL) {
		return CS_ERR_BAD_HANDLE;
	}
	if (events == NULL || limit == 0 || n == NULL) {
		return CS_ERR_INVALID_PARAM;
	}
	err = g->layer != NULL ? g->layer->poll(g, events, limit, n)
			       : cn_group_poll(g, events, limit, n);
	if (*n != 0 || err != CS_OK || !g->watched || layer_is_busy(g)) {
		return err;
	}
	cn_group_release(g);
	/* An edge-triggered caller is told of a hang-up only once, so it must learn of it here. */
	if (!arm(g, false) && g->error != CS_OK) {
		return g->layer != NULL ? g->layer->poll(g, events, limit, n)
					: cn_group_poll(g, events, limit, n);
	}
	return CS_OK;
}

static cs_error_t sleep_on_descriptors(struct cn_group *g, int timeout_ms)
{
	const struct cn_group_link_ops *ops = g->link.ops;
	struct pollfd p[] = {{.fd = ops->fd(g->link.env), .events = POLLIN},
		{.fd = g->layer_fd, .events = POLLIN},
		{.fd = ops->node_fd != NULL ? ops->node_fd(g->link.env) : -1, .events = POLLIN}};
	int n = poll(p, CN_ARRAY_LEN(p), timeout_ms);

	if (n < 0) {
		return errno == EINTR ? CS_ERR_INTERRUPT : CS_ERR_NO_MEMORY;
	}
	if ((p[0].revents & (POLLHUP | POLLERR | POLLNVAL)) != 0) {
		g->error = CS_ERR_LIBRARY;
		return has_record(g) ? CS_OK : g->error;
	}
	return n != 0 ? CS_OK : CS_ERR_TIMEOUT;
}

CN_PUBLIC cs_error_t coronet_wait(coronet_group_t group, int timeout_ms)
{
	struct cn_group *g = cn_group_get(group);

	if (g == NULL) {
		return CS_ERR_BAD_HANDLE;
	}
	if (layer_is_busy(g)) {
		return CS_OK;
	}
	if (g->detached) {
		return sleep_on_descriptors(g, timeout_ms);
	}
	cn_group_release(g);
	if (has_record(g)) {
		return CS_OK;
	}
	g->muted_steps = MUTED_STEPS;
	/* No yielding first: where members share CPUs with the daemons, it delays the delivery. */
	if (!arm(g, true)) {
		return has_record(g) ? CS_OK : g->error;
	}
	return sleep_on_descriptors(g, timeout_ms);
}

CN_PUBLIC cs_error_t coronet_fd(coronet_group_t group, int *fd)
{
	struct cn_group *g = cn_group_get(group);

	if (g == NULL) {
		return CS_ERR_BAD_HANDLE;
	}
	if (fd == NULL) {
		return CS_ERR_INVALID_PARAM;
	}
	if (cn_group_descriptor_open(g) != CS_OK) {
		return CS_ERR_NO_RESOURCES;
	}
	g->watched = true;
	*fd = g->epfd;
	/* The caller's last poll may have been the empty one after which it sleeps. */
	(void)layer_is_busy(g);
	(void)arm(g, false); /* if there is work, the descriptor is readable */
	return CS_OK;
}
