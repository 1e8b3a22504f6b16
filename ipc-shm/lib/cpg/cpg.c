/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * libcpg: the public calls. Each looks its handle up, talks to the daemon through the connection,
 * and puts the handle back. See corosync/cpg.h for what they promise.
 */
#include "ipc-shm/lib/cpg/cpg_handle.h"

#include "ipc-shm/client/aside.h"
#include "ipc-shm/client/fork.h"
#include "ipc-shm/proto/compact.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/** Longest message that cpg_zcb_mcast_joined() takes [bytes]. */
#define ZCB_MAX (1024u * 1024u)

/** A buffer of cpg_zcb_alloc(); the application's bytes follow. */
struct buffer {
	struct cn_list node;
};
_Static_assert(sizeof(struct buffer) % 16 == 0, "the bytes are aligned as malloc()'s");

static void destroy(void *obj);

struct cn_handle_table cn_cpg_handles = CN_HANDLE_TABLE(destroy);

_Static_assert(sizeof(struct cpg_name) == sizeof(struct cn_ipc_cpg_name), "same layout");
_Static_assert(sizeof(struct cpg_address) == sizeof(struct cn_ipc_cpg_address), "same layout");
_Static_assert(CPG_MEMBERS_MAX == CN_ASK_CPG_MEMBERS_MAX, "same limit");

/* Connecting. */

static void destroy(void *obj)
{
	struct cn_cpg *h = obj;

	cn_cpg_iterations_free(h);
	CN_LIST_FOREACH_SAFE (struct buffer, b, &h->buffers, node) {
		cn_list_del(&b->node);
		free(b);
	}
	cn_conn_free(h->life.conn);
	cn_fork_unmap(h->common, sizeof *h->common);
	free(h);
}

static cs_error_t open_handle(const cpg_model_v1_data_t *model, void *context, cpg_handle_t *ret)
{
	struct cn_cpg *h = calloc(1, sizeof *h);
	cs_error_t err;

	if (h == NULL) {
		return CS_ERR_NO_MEMORY;
	}
	h->common = cn_fork_map(sizeof *h->common);
	if (h->common == NULL) {
		free(h);
		return CS_ERR_NO_MEMORY;
	}
	h->model = *model;
	h->life.context = context;
	cn_list_init(&h->iterations);
	cn_list_init(&h->buffers);
	cn_lock_init_shared(&h->common->group_lock);
	cn_lock_init_shared(&h->common->large_lock);
	err = cn_conn_open(CN_SERVICE_CPG, &h->life.conn);
	if (err == CS_OK) {
		cn_dispatch_collect(h->life.conn, cn_cpg_collect);
	}
	return cn_life_begin(&cn_cpg_handles, &h->life, err, ret);
}

CN_PUBLIC cs_error_t cpg_initialize(cpg_handle_t *handle, cpg_callbacks_t *callbacks)
{
	cpg_model_v1_data_t model = {.model = CPG_MODEL_V1};

	if (handle == NULL) {
		return CS_ERR_INVALID_PARAM;
	}
	if (callbacks != NULL) {
		model.cpg_deliver_fn = callbacks->cpg_deliver_fn;
		model.cpg_confchg_fn = callbacks->cpg_confchg_fn;
	}
	return open_handle(&model, NULL, handle);
}

CN_PUBLIC cs_error_t cpg_model_initialize(
	cpg_handle_t *handle, cpg_model_t model, cpg_model_data_t *model_data, void *context)
{
	cpg_model_v1_data_t v1 = {.model = CPG_MODEL_V1};

	if (handle == NULL || model != CPG_MODEL_V1) {
		return CS_ERR_INVALID_PARAM;
	}
	if (model_data != NULL) {
		memcpy(&v1, model_data, sizeof v1);
	}
	if ((v1.flags & ~(unsigned)CPG_MODEL_V1_DELIVER_INITIAL_TOTEM_CONF) != 0) {
		return CS_ERR_INVALID_PARAM;
	}
	return open_handle(&v1, context, handle);
}

CN_PUBLIC cs_error_t cpg_finalize(cpg_handle_t handle)
{
	struct cn_cpg *h CN_LIFE_HELD = cn_handle_get(&cn_cpg_handles, handle);
	cs_error_t err;

	if (h == NULL || cn_handle_remove(&cn_cpg_handles, handle) != 0) {
		return CS_ERR_BAD_HANDLE; /* another thread may have been faster */
	}
	/* A child that has closed its descriptors must not announce the others' end. */
	err = cn_conn_is_dead(h->life.conn, true)
		      ? CS_ERR_LIBRARY
		      : cn_life_call(&h->life, CN_REQ_CPG_FINALIZE, NULL, 0, NULL, 0);
	cn_conn_shut(h->life.conn);
	return err;
}

/* What needs no daemon. */

CN_PUBLIC cs_error_t cpg_fd_get(cpg_handle_t handle, int *fd)
{
	return cn_life_fd(&cn_cpg_handles, handle, fd);
}

CN_PUBLIC cs_error_t cpg_max_atomic_msgsize_get(cpg_handle_t handle, uint32_t *size)
{
	struct cn_cpg *h CN_LIFE_HELD = cn_handle_get(&cn_cpg_handles, handle);

	if (h == NULL) {
		return CS_ERR_BAD_HANDLE;
	}
	*size = CN_REQ_CPG_PAYLOAD_MAX;
	return CS_OK;
}

CN_PUBLIC cs_error_t cpg_context_get(cpg_handle_t handle, void **context)
{
	return cn_life_context_get(&cn_cpg_handles, handle, context);
}

CN_PUBLIC cs_error_t cpg_context_set(cpg_handle_t handle, void *context)
{
	return cn_life_context_set(&cn_cpg_handles, handle, context);
}

CN_PUBLIC cs_error_t cpg_flow_control_state_get(
	cpg_handle_t handle, cpg_flow_control_state_t *flow_control_enabled)
{
	struct cn_cpg *h CN_LIFE_HELD = cn_handle_get(&cn_cpg_handles, handle);

	if (h == NULL) {
		return CS_ERR_BAD_HANDLE;
	}
	*flow_control_enabled = CPG_FLOW_CONTROL_DISABLED;
	return CS_OK;
}

/* Events. */

CN_PUBLIC cs_error_t cpg_dispatch(cpg_handle_t handle, cs_dispatch_flags_t dispatch_types)
{
	return cn_life_dispatch(&cn_cpg_handles, handle, dispatch_types, cn_cpg_on_event);
}

/* Groups. */

static enum cn_cpg_membership membership(const struct cn_cpg *h)
{
	return __atomic_load_n(&h->common->membership, __ATOMIC_RELAXED); /* the daemon decides */
}

static void set_membership(struct cn_cpg *h, enum cn_cpg_membership m)
{
	__atomic_store_n(&h->common->membership, m, __ATOMIC_RELAXED); /* the daemon decides */
}

/*
 * A process that died in a join or leave has taken the answer with it. Leaves the group, so that
 * library and daemon agree again. The group lock is held.
 */
static cs_error_t repair_membership(struct cn_cpg *h)
{
	struct cn_ipc_cpg_name body = {0};
	cs_error_t err;

	if (membership(h) != CN_CPG_CHANGING) {
		return CS_OK;
	}
	err = cn_life_call(&h->life, CN_REQ_CPG_LEAVE, &body, sizeof body, NULL, 0);
	if (err != CS_OK && err != CS_ERR_NOT_EXIST) {
		return err;
	}
	set_membership(h, CN_CPG_OUTSIDE);
	return CS_OK;
}

/* Makes a join or leave request, after which the handle is `then` if the daemon accepts it. */
static cs_error_t change_membership(
	struct cn_cpg *h, const struct cn_conn_req *req, enum cn_cpg_membership then)
{
	int before = cn_lock_take(&h->common->group_lock);
	cs_error_t err = repair_membership(h);
	enum cn_cpg_membership was = membership(h);

	if (err == CS_OK) {
		set_membership(h, was == then ? was : CN_CPG_CHANGING);
		err = cn_conn_call(h->life.conn, req, NULL);
		set_membership(h, err == CS_OK ? then : was);
	}
	cn_lock_drop(&h->common->group_lock, before);
	return err;
}

CN_PUBLIC cs_error_t cpg_join(cpg_handle_t handle, const struct cpg_name *group)
{
	struct cn_req_cpg_join body = {0};
	struct iovec iov = {.iov_base = &body, .iov_len = sizeof body};
	struct cn_conn_req req = {.type = CN_REQ_CPG_JOIN,
		.flags = CN_REQ_CPG_COMPACT,
		.iov = &iov,
		.n_iov = 1,
		.len = sizeof body};
	struct cn_cpg *h CN_LIFE_HELD = cn_handle_get(&cn_cpg_handles, handle);

	if (group == NULL) {
		return CS_ERR_INVALID_PARAM;
	}
	if (group->length > CPG_MAX_NAME_LENGTH) {
		return CS_ERR_NAME_TOO_LONG;
	}
	if (h == NULL) {
		return CS_ERR_BAD_HANDLE;
	}
	cn_cpg_name_set(&body.group, group);
	body.flags = h->model.flags;
	body.pid = (uint32_t)getpid();
	return change_membership(h, &req, CN_CPG_MEMBER);
}

CN_PUBLIC cs_error_t cpg_leave(cpg_handle_t handle, const struct cpg_name *group)
{
	struct cn_ipc_cpg_name body = {0};
	struct iovec iov = {.iov_base = &body, .iov_len = sizeof body};
	struct cn_conn_req req = {
		.type = CN_REQ_CPG_LEAVE, .iov = &iov, .n_iov = 1, .len = sizeof body};
	struct cn_cpg *h CN_LIFE_HELD = cn_handle_get(&cn_cpg_handles, handle);

	if (group != NULL && group->length > CPG_MAX_NAME_LENGTH) {
		return CS_ERR_NAME_TOO_LONG;
	}
	if (h == NULL) {
		return CS_ERR_BAD_HANDLE;
	}
	if (group != NULL) {
		cn_cpg_name_set(&body, group);
	}
	return change_membership(h, &req, CN_CPG_OUTSIDE);
}

cs_error_t cn_cpg_ask(
	struct cn_cpg *h, uint16_t type, const void *body, uint32_t len, struct cn_reply_buf *ret)
{
	if (cn_conn_has_backlog(h->life.conn, NULL)) {
		/* Its only failures are those of the connection, which the next call meets too. */
		(void)!cn_life_call(&h->life, CN_REQ_CPG_LOCAL_GET, NULL, 0, NULL, 0);
	}
	return cn_conn_ask(h->life.conn, type, body, len, ret);
}

CN_PUBLIC cs_error_t cpg_membership_get(cpg_handle_t handle, struct cpg_name *groupName,
	struct cpg_address *member_list, int *member_list_entries)
{
	struct cn_ask_cpg_membership ask = {0};
	struct cn_rep_cpg_membership rep = {0};
	struct cn_reply_buf buf = {.data = &rep, .cap = sizeof rep};
	struct cn_cpg *h CN_LIFE_HELD = cn_handle_get(&cn_cpg_handles, handle);
	cs_error_t err;

	if (groupName == NULL || member_list == NULL || member_list_entries == NULL) {
		return CS_ERR_INVALID_PARAM;
	}
	if (groupName->length > CPG_MAX_NAME_LENGTH) {
		return CS_ERR_NAME_TOO_LONG;
	}
	if (h == NULL) {
		return CS_ERR_BAD_HANDLE;
	}
	cn_cpg_name_set(&ask.group, groupName);
	err = cn_cpg_ask(h, CN_ASK_CPG_MEMBERSHIP, &ask, sizeof ask, &buf);
	if (err == CS_OK) {
		rep.n = CN_MIN(rep.n, CN_ASK_CPG_MEMBERS_MAX);
		memcpy(member_list, rep.members, rep.n * sizeof rep.members[0]);
		*member_list_entries = (int)rep.n;
		err = rep.total > rep.n ? CS_ERR_TOO_BIG : CS_OK;
	}
	return err;
}

CN_PUBLIC cs_error_t cpg_local_get(cpg_handle_t handle, unsigned int *local_nodeid)
{
	struct cn_conn_req req = {.type = CN_REQ_CPG_LOCAL_GET};
	struct cn_rep_cpg_local rep = {0};
	struct cn_reply_buf buf = {.data = &rep, .cap = sizeof rep};
	struct cn_cpg *h CN_LIFE_HELD = cn_handle_get(&cn_cpg_handles, handle);
	cs_error_t err;

	if (h == NULL) {
		return CS_ERR_BAD_HANDLE;
	}
	err = cn_conn_call(h->life.conn, &req, &buf);
	if (err == CS_OK) {
		*local_nodeid = rep.nodeid;
	}
	return err;
}

/* Sending. */

/* A thread that dispatches may see a join, and send, before its answer is here: it waits for it. */
static cs_error_t await_membership(struct cn_cpg *h)
{
	int before = cn_lock_take(&h->common->group_lock);
	cs_error_t err = repair_membership(h);

	if (err == CS_OK && membership(h) != CN_CPG_MEMBER) {
		err = CS_ERR_NOT_EXIST;
	}
	cn_lock_drop(&h->common->group_lock, before);
	return err;
}

static cs_error_t mcast(
	struct cn_cpg *h, cpg_guarantee_t guarantee, const struct iovec *iov, unsigned n_iov)
{
	struct cn_conn_req req = {.type = CN_REQ_CPG_MCAST, .iov = iov, .n_iov = n_iov};
	size_t len = 0;

	if (guarantee > CPG_TYPE_SAFE || (iov == NULL && n_iov != 0)) {
		return CS_ERR_INVALID_PARAM;
	}
	for (unsigned i = 0; i < n_iov; i++) {
		if (iov[i].iov_len > UINT32_MAX - len) {
			return CS_ERR_TOO_BIG; /* no length on the wire could say it */
		}
		len += iov[i].iov_len;
	}
	if (membership(h) != CN_CPG_MEMBER) {
		cs_error_t err = await_membership(h);

		if (err != CS_OK) {
			return err;
		}
	}
	if (len > CN_REQ_CPG_PAYLOAD_MAX) {
		return cn_cpg_large_send(h, guarantee, iov, n_iov, len);
	}
	if (cn_conn_gate(h->life.conn) != CN_GATE_OPEN) {
		(void)cn_aside_relieve(h->life.conn); /* the gate may wait for events to go out */
		return cn_conn_is_dead(h->life.conn, true) ? CS_ERR_LIBRARY : CS_ERR_TRY_AGAIN;
	}
	req.flags = (uint16_t)guarantee;
	req.len = (uint32_t)len;
	return cn_conn_post(h->life.conn, &req);
}

CN_PUBLIC cs_error_t cpg_mcast_joined(cpg_handle_t handle, cpg_guarantee_t guarantee,
	const struct iovec *iovec, unsigned int iov_len)
{
	struct cn_cpg *h CN_LIFE_HELD = cn_handle_get(&cn_cpg_handles, handle);
	cs_error_t err;

	if (h == NULL) {
		return CS_ERR_BAD_HANDLE;
	}
	err = mcast(h, guarantee, iovec, iov_len);
	/* A later zero-copy message has to follow this one. Relaxed: the caller orders the two. */
	__atomic_store_n(cn_handle_flag(&cn_cpg_handles, handle), true, __ATOMIC_RELAXED);
	return err;
}

CN_PUBLIC cs_error_t cpg_zcb_alloc(cpg_handle_t handle, size_t size, void **buffer)
{
	struct cn_cpg *h CN_LIFE_HELD = cn_handle_get(&cn_cpg_handles, handle);
	struct buffer *b;

	if (buffer == NULL) {
		return CS_ERR_INVALID_PARAM;
	}
	if (h == NULL) {
		return CS_ERR_BAD_HANDLE;
	}
	b = size > SIZE_MAX - sizeof *b ? NULL : malloc(sizeof *b + size);
	if (b != NULL) {
		cn_fork_lock(CN_FORK_LISTS);
		cn_list_add_tail(&h->buffers, &b->node);
		cn_fork_unlock(CN_FORK_LISTS);
		*buffer = b + 1;
		(void)cn_cpg_barrier_prepare(h); /* or else the first message does it */
	}
	return b != NULL ? CS_OK : CS_ERR_NO_MEMORY;
}

CN_PUBLIC cs_error_t cpg_zcb_free(cpg_handle_t handle, void *buffer)
{
	struct cn_cpg *h CN_LIFE_HELD = cn_handle_get(&cn_cpg_handles, handle);
	struct buffer *found = NULL;

	if (h == NULL) {
		return CS_ERR_BAD_HANDLE;
	}
	cn_fork_lock(CN_FORK_LISTS);
	CN_LIST_FOREACH (struct buffer, b, &h->buffers, node) {
		if ((void *)(b + 1) == buffer) {
			found = b;
			cn_list_del(&b->node);
			break;
		}
	}
	cn_fork_unlock(CN_FORK_LISTS);
	free(found);
	return found != NULL ? CS_OK : CS_ERR_INVALID_PARAM;
}

CN_PUBLIC cs_error_t cpg_zcb_mcast_joined(
	cpg_handle_t handle, cpg_guarantee_t guarantee, void *msg, size_t msg_len)
{
	struct iovec iov = {.iov_base = msg, .iov_len = msg_len};
	struct cn_cpg *h CN_LIFE_HELD = cn_handle_get(&cn_cpg_handles, handle);
	cs_error_t err;

	if (h == NULL) {
		return CS_ERR_BAD_HANDLE;
	}
	err = msg_len > ZCB_MAX ? CS_ERR_TOO_BIG : cn_cpg_barrier_begin(h);
	err = err != CS_OK ? err : mcast(h, guarantee, &iov, 1);
	if (err == CS_OK) {
		cn_cpg_barrier_end(h);
	}
	return err;
}
