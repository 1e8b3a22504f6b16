/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A group on an embedded node. It is a client of that node's IPC server like any other, so this
 * wraps the link of group_daemon.c: each poll first runs a step of the node, and a sleep also
 * needs the node's own descriptor.
 */
#include "ipc-shm/lib/coronet/group_daemon.h"

#include "ipc-shm/client/local_node.h"
#include "rings/base/clock.h"

#include <coronet/node.h>
#include <stdlib.h>

/** How long a join waits for the node's first ring. */
#define READY_TIMEOUT CN_SEC(5)
/** The node runs so long between two attempts. */
#define RETRY_INTERVAL CN_MS(2)

struct link {
	const struct coronet_node *node;
	const struct cn_group_link_ops *client; /**< the wrapped link */
	void *client_env;
	int node_fd;
};

/** To a group, a node that is closed is gone. One that another thread runs makes progress. */
static cs_error_t group_error(cs_error_t err)
{
	return CN_LIKELY(err == CS_OK) || err == CS_ERR_BUSY ? CS_OK : CS_ERR_LIBRARY;
}

static cs_error_t progress(void *env)
{
	const struct link *l = env;

	return group_error(l->node->step());
}

static void flush(void *env)
{
	const struct link *l = env;

	(void)l->node->flush(); /* the next step meets an error again */
}

static void notify(void *env)
{
	const struct link *l = env;

	l->client->notify(l->client_env);
}

static cs_error_t idle(void *env)
{
	const struct link *l = env;

	return l->client->idle(l->client_env);
}

static cs_error_t arm(void *env, uint64_t cursor, bool polls)
{
	const struct link *l = env;
	cs_error_t err = group_error(l->node->arm()); /* first: it may deliver */

	return err == CS_OK ? l->client->arm(l->client_env, cursor, polls) : err;
}

static int fd_of(void *env)
{
	const struct link *l = env;

	return l->client->fd(l->client_env);
}

static int node_fd_of(void *env)
{
	const struct link *l = env;

	return l->node_fd;
}

static cs_error_t find_record(void *env, const struct cn_ipc_cpg_name *group)
{
	const struct link *l = env;

	return l->client->find_record(l->client_env, group);
}

static void close_link(void *env, bool forked)
{
	struct link *l = env;

	l->client->close(l->client_env, forked);
	if (!forked) {
		free(l);
	}
}

/** Turns a client's link into ours; closes it on failure. */
static cs_error_t wrap(const struct coronet_node *node, struct cn_group_link *link)
{
	static const struct cn_group_link_ops ops = {.progress = progress,
		.flush = flush,
		.notify = notify,
		.idle = idle,
		.arm = arm,
		.fd = fd_of,
		.node_fd = node_fd_of,
		.find_record = find_record,
		.close = close_link};
	struct link *l = malloc(sizeof *l);

	if (l == NULL) {
		link->ops->close(link->env, false);
		return CS_ERR_NO_MEMORY;
	}
	*l = (struct link){.node = node, .client = link->ops, .client_env = link->env};
	if (node->fd(&l->node_fd) != CS_OK) {
		close_link(l, false);
		return CS_ERR_NO_RESOURCES;
	}
	link->ops = &ops;
	link->env = l;
	return CS_OK;
}

/** Nobody else runs the node, so the caller could not sleep and try again. */
static cs_error_t join_when_ready(const struct coronet_node *node,
	const struct cn_req_cpg_join *join, struct cn_group_link *ret)
{
	cn_ns deadline = cn_clock_now() + READY_TIMEOUT;
	cs_error_t err;

	while ((err = cn_group_daemon_join(node, join, ret)) == CS_ERR_TRY_AGAIN &&
		cn_clock_now() < deadline) {
		cn_ns retry_at = cn_clock_now() + RETRY_INTERVAL;
		while (node->turn() == CS_OK && cn_clock_now() < retry_at) {
			/* an error comes again with the next attempt */
		}
	}
	return err;
}

static cs_error_t join_node(const struct coronet_node *node, const struct cn_req_cpg_join *join,
	struct cn_group_link *ret)
{
	cs_error_t err = join_when_ready(node, join, ret);

	if (err != CS_OK) {
		return err;
	}
	ret->origin.join = join_node;
	return wrap(node, ret);
}

CN_PUBLIC cs_error_t coronet_node_join(
	struct coronet_node *node, const char *name, coronet_group_t *group)
{
	struct cn_req_cpg_join join;
	struct cn_group_link link;
	cs_error_t err = group != NULL ? cn_group_join_request(name, &join) : CS_ERR_INVALID_PARAM;

	if (node == NULL) {
		return CS_ERR_BAD_HANDLE;
	}
	if (node->version != CN_LOCAL_NODE_VERSION) {
		return CS_ERR_VERSION;
	}
	if (err == CS_OK) {
		err = join_node(node, &join, &link);
	}
	return err == CS_OK ? cn_group_open(&link, group) : err;
}
