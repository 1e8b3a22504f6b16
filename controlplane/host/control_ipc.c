/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the control loop does for the clients' server: watches its descriptors, carries its commands
 * to the data plane, says who may come, and passes requests on to the engines.
 */
#include "controlplane/host/control_internal.h"

#include "controlplane/cmap/cmap_conf.h"
#include "controlplane/log/log.h"
#include "ipc-shm/proto/request.h"
#include "rings/base/assert.h"

#include <errno.h>
#include <sys/epoll.h>

static int op_watch(void *env, int fd, uint64_t tag)
{
	struct cn_control *c = env;
	struct epoll_event ev = {.events = EPOLLIN | EPOLLRDHUP, .data.u64 = tag};

	return epoll_ctl(c->server_epfd, EPOLL_CTL_ADD, fd, &ev) == 0 ? 0 : -errno;
}

static void op_unwatch(void *env, int fd)
{
	struct cn_control *c = env;

	(void)epoll_ctl(c->server_epfd, EPOLL_CTL_DEL, fd, NULL); /* it was added */
}

static bool op_command(void *env, const struct cn_desk_item *it)
{
	struct cn_control *c = env;
	struct cn_channel_item command = cn_planes_ipc_wrap(CN_PLANES_CMD_IPC, it);

	return cn_channel_command(c->planes.channel, &command);
}

static enum cn_cs op_admit(void *env, uint16_t service)
{
	struct cn_control *c = env;

	if (cn_loader_find(c->planes.loader, service) == NULL) {
		return CN_CS_NOT_SUPPORTED;
	}
	return c->synced && c->stage == CN_CONTROL_RUNNING ? CN_CS_OK : CN_CS_TRY_AGAIN;
}

/** The keys decide, and so what a client has just written. */
static bool op_allowed(void *env, uint32_t uid, uint32_t gid)
{
	struct cn_control *c = env;

	return cn_cmap_conf_allowed(cn_cmap_store_map(c->keys), uid, gid);
}

/**
 * A member that has seen a regular configuration gets an answer by that ring's shared keys: this
 * thread installs them before it takes its turns in the synchronisation.
 */
static enum cn_cs find_record(struct cn_control *c, const void *body, uint32_t len)
{
	struct cn_ipc_cpg_name name;

	if (len != sizeof name) {
		return CN_CS_INVALID_PARAM;
	}
	memcpy(&name, body, sizeof name);
	if (name.len > sizeof name.value) {
		return CN_CS_NAME_TOO_LONG;
	}
	return cn_group_registry_has_record(cn_cmap_store_map(c->keys), name.value, name.len)
		       ? CN_CS_OK
		       : CN_CS_NOT_EXIST;
}

static void op_ask(
	void *env, uint64_t client, uint16_t service, uint16_t type, const void *body, uint32_t len)
{
	struct cn_control *c = env;
	const struct cn_loader_engine *e = cn_loader_find(c->planes.loader, service);

	cn_assert(e != NULL);
	/* The cpg engine knows nothing of the shared keys. */
	if (service == CN_SERVICE_CPG && type == CN_ASK_CPG_RECORD) {
		cn_server_reply(c->server, client, find_record(c, body, len), NULL, 0);
		return;
	}
	if (e->engine->control == NULL || e->engine->control->request == NULL) {
		cn_server_reply(c->server, client, CN_CS_NOT_SUPPORTED, NULL, 0);
		return;
	}
	/* What the client has seen of the order, the copy must have seen too. */
	cn_loader_drain(c->planes.loader);
	e->engine->control->request(e->e, client, type, body, len);
}

static void op_closed(void *env, uint64_t client, uint16_t service)
{
	struct cn_control *c = env;
	const struct cn_loader_engine *e = cn_loader_find(c->planes.loader, service);

	if (e->engine->control != NULL && e->engine->control->closed != NULL) {
		e->engine->control->closed(e->e, client);
	}
}

static void op_log(void *env, int priority, const char *text)
{
	(void)env;
	cn_log(CN_LOG_SERV, priority, "%s", text);
}

const struct cn_server_ops cn_control_clients_ops = {
	.watch = op_watch,
	.unwatch = op_unwatch,
	.command = op_command,
	.admit = op_admit,
	.allowed = op_allowed,
	.ask = op_ask,
	.closed = op_closed,
	.log = op_log,
};
