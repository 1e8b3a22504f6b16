/* SPDX-License-Identifier: BSD-3-Clause */
/* libquorum. See corosync/quorum.h for what the calls promise. */
#include "ipc-shm/proto/quorum.h"
#include "ipc-shm/client/life.h"
#include "rings/base/limits.h"

#include <corosync/corodefs.h>
#include <corosync/quorum.h>
#include <stdlib.h>
#include <string.h>

_Static_assert(PROCESSOR_COUNT_MAX == CN_NODES_MAX, "programs have room for every list of nodes");

struct quorum {
	struct cn_life life;
	quorum_model_t model;
	quorum_notification_fn_t v0;
	quorum_v1_quorum_notification_fn_t v1;
	quorum_v1_nodelist_notification_fn_t nodelist;
};

static struct cn_handle_table handles = CN_HANDLE_TABLE(cn_life_free);

/* Life. */

/** Takes h, whatever it answers. */
static cs_error_t open_handle(struct quorum *h, uint32_t *ret_type, quorum_handle_t *ret)
{
	uint32_t type = QUORUM_FREE;
	cs_error_t err = cn_conn_open(CN_SERVICE_QUORUM, &h->life.conn);

	if (err == CS_OK) {
		err = cn_life_call(&h->life, CN_REQ_QUORUM_TYPE, NULL, 0, &type, sizeof type);
	}
	err = cn_life_begin(&handles, &h->life, err, ret);
	if (err == CS_OK && ret_type != NULL) {
		*ret_type = type;
	}
	return err;
}

CN_PUBLIC cs_error_t quorum_initialize(
	quorum_handle_t *handle, quorum_callbacks_t *callbacks, uint32_t *quorum_type)
{
	quorum_model_v0_data_t v0 = {.model = QUORUM_MODEL_V0};

	if (callbacks != NULL) {
		v0.quorum_notify_fn = callbacks->quorum_notify_fn;
	}
	return quorum_model_initialize(handle, QUORUM_MODEL_V0, (void *)&v0, quorum_type, NULL);
}

CN_PUBLIC cs_error_t quorum_model_initialize(quorum_handle_t *handle, quorum_model_t model,
	quorum_model_data_t *model_data, uint32_t *quorum_type, void *context)
{
	quorum_model_v0_data_t v0 = {0};
	quorum_model_v1_data_t v1 = {0};
	struct quorum *h;

	if (handle == NULL || (model != QUORUM_MODEL_V0 && model != QUORUM_MODEL_V1)) {
		return CS_ERR_INVALID_PARAM;
	}
	h = calloc(1, sizeof *h);
	if (h == NULL) {
		return CS_ERR_NO_MEMORY;
	}
	if (model_data != NULL && model == QUORUM_MODEL_V0) {
		memcpy(&v0, model_data, sizeof v0);
	} else if (model_data != NULL) {
		memcpy(&v1, model_data, sizeof v1);
	}
	h->model = model;
	h->v0 = v0.quorum_notify_fn;
	h->v1 = v1.quorum_notify_fn;
	h->nodelist = v1.nodelist_notify_fn;
	h->life.context = context;
	return open_handle(h, quorum_type, handle);
}

CN_PUBLIC cs_error_t quorum_finalize(quorum_handle_t handle)
{
	return cn_life_end(&handles, handle);
}

CN_PUBLIC cs_error_t quorum_fd_get(quorum_handle_t handle, int *fd)
{
	return cn_life_fd(&handles, handle, fd);
}

CN_PUBLIC cs_error_t quorum_context_get(quorum_handle_t handle, const void **context)
{
	return cn_life_context_get(&handles, handle, context);
}

CN_PUBLIC cs_error_t quorum_context_set(quorum_handle_t handle, const void *context)
{
	return cn_life_context_set(&handles, handle, context);
}

/* Requests. */

CN_PUBLIC cs_error_t quorum_getquorate(quorum_handle_t handle, int *quorate)
{
	struct quorum *h CN_LIFE_HELD = cn_handle_get(&handles, handle);
	uint32_t value = 0;
	cs_error_t err;

	if (h == NULL) {
		return CS_ERR_BAD_HANDLE;
	}
	err = quorate == NULL ? CS_ERR_INVALID_PARAM
			      : cn_life_call(&h->life, CN_REQ_QUORUM_GETQUORATE, NULL, 0, &value,
					sizeof value);
	if (err == CS_OK) {
		*quorate = value != 0;
	}
	return err;
}

CN_PUBLIC cs_error_t quorum_trackstart(quorum_handle_t handle, unsigned int flags)
{
	struct quorum *h CN_LIFE_HELD = cn_handle_get(&handles, handle);
	struct cn_req_quorum_track t = {.flags = flags};

	if (h == NULL) {
		return CS_ERR_BAD_HANDLE;
	}
	t.nodelist = h->model == QUORUM_MODEL_V1;
	return cn_life_call(&h->life, CN_REQ_QUORUM_TRACK, &t, sizeof t, NULL, 0);
}

CN_PUBLIC cs_error_t quorum_trackstop(quorum_handle_t handle)
{
	struct quorum *h CN_LIFE_HELD = cn_handle_get(&handles, handle);

	if (h == NULL) {
		return CS_ERR_BAD_HANDLE;
	}
	return cn_life_call(&h->life, CN_REQ_QUORUM_UNTRACK, NULL, 0, NULL, 0);
}

/* Events. Their lengths are checked although the daemon is trusted. */

static cs_error_t on_quorum(const struct quorum *h, const struct cn_dispatch_event *ev)
{
	struct cn_event_quorum_quorum q;
	uint32_t *members = (uint32_t *)(void *)((uint8_t *)ev->body + sizeof q);

	if (ev->len < sizeof q) {
		return CS_ERR_LIBRARY;
	}
	memcpy(&q, ev->body, sizeof q);
	if (q.n_members != (ev->len - sizeof q) / sizeof *members) {
		return CS_ERR_LIBRARY;
	}
	if (h->v0 != NULL) {
		h->v0(h->life.handle, q.quorate, q.seq, q.n_members, members);
	} else if (h->v1 != NULL) {
		struct quorum_ring_id id = {.nodeid = q.nodeid, .seq = q.seq};

		h->v1(h->life.handle, q.quorate, id, q.n_members, members);
	}
	return CS_OK;
}

static cs_error_t on_nodelist(const struct quorum *h, const struct cn_dispatch_event *ev)
{
	struct cn_event_quorum_nodelist n;
	const uint32_t *members = (uint32_t *)(void *)((uint8_t *)ev->body + sizeof n);
	struct quorum_ring_id id;

	if (ev->len < sizeof n) {
		return CS_ERR_LIBRARY;
	}
	memcpy(&n, ev->body, sizeof n);
	if ((uint64_t)n.n_members + n.n_joined + n.n_left !=
		(ev->len - sizeof n) / sizeof *members) {
		return CS_ERR_LIBRARY;
	}
	id = (struct quorum_ring_id){.nodeid = n.nodeid, .seq = n.seq};
	if (h->nodelist != NULL) {
		h->nodelist(h->life.handle, id, n.n_members, members, n.n_joined,
			members + n.n_members, n.n_left, members + n.n_members + n.n_joined);
	}
	return CS_OK;
}

static cs_error_t on_event(void *env, const struct cn_dispatch_event *ev)
{
	switch (ev->type) {
	case CN_EVENT_QUORUM_QUORUM:
		return on_quorum(env, ev);
	case CN_EVENT_QUORUM_NODELIST:
		return on_nodelist(env, ev);
	default:
		return CS_ERR_LIBRARY;
	}
}

CN_PUBLIC cs_error_t quorum_dispatch(quorum_handle_t handle, cs_dispatch_flags_t dispatch_types)
{
	if (!cn_dispatch_is_way(dispatch_types)) {
		return CS_ERR_INVALID_PARAM; /* of any handle */
	}
	return cn_life_dispatch(&handles, handle, dispatch_types, on_event);
}
