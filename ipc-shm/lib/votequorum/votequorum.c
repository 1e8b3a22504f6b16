/* SPDX-License-Identifier: BSD-3-Clause */
/* libvotequorum. See corosync/votequorum.h for what the calls promise. */
#include "ipc-shm/proto/votequorum.h"
#include "ipc-shm/client/life.h"

#include <corosync/votequorum.h>
#include <stdlib.h>
#include <string.h>

_Static_assert(sizeof(struct votequorum_info) == sizeof(struct cn_rep_votequorum_info), "layout");
_Static_assert(sizeof(votequorum_node_t) == sizeof(struct cn_ipc_votequorum_node), "layout");
_Static_assert(VOTEQUORUM_QDEVICE_MAX_NAME_LEN == CN_IPC_VOTEQUORUM_NAME, "same room");
_Static_assert(VOTEQUORUM_QDEVICE_EXTRA_NODEINFO_MAXSIZE == CN_IPC_VOTEQUORUM_EXTRA_MAX, "limit");

struct votequorum {
	struct cn_life life;
	votequorum_model_v1_data_t callbacks;
};

static struct cn_handle_table handles = CN_HANDLE_TABLE(cn_life_free);

/** Makes a request with a body of len bytes. */
static cs_error_t call(votequorum_handle_t handle, uint16_t type, void *body, uint32_t len,
	struct cn_reply_buf *ret)
{
	struct votequorum *h CN_LIFE_HELD = cn_handle_get(&handles, handle);
	struct iovec iov = {.iov_base = body, .iov_len = len};
	struct cn_conn_req req = {.type = type, .iov = &iov, .n_iov = 1, .len = len};

	if (h == NULL) {
		return CS_ERR_BAD_HANDLE;
	}
	return cn_conn_call(h->life.conn, &req, ret);
}

/* Life. */

CN_PUBLIC cs_error_t votequorum_initialize(
	votequorum_handle_t *handle, votequorum_callbacks_t *callbacks)
{
	votequorum_model_v1_data_t v1 = {.model = VOTEQUORUM_MODEL_V1};

	if (callbacks != NULL) {
		v1.votequorum_quorum_notify_fn = callbacks->votequorum_quorum_notify_fn;
		v1.votequorum_expectedvotes_notify_fn =
			callbacks->votequorum_expectedvotes_notify_fn;
		v1.votequorum_nodelist_notify_fn = callbacks->votequorum_nodelist_notify_fn;
	}
	return votequorum_model_initialize(handle, &v1);
}

CN_PUBLIC cs_error_t votequorum_model_initialize(
	votequorum_handle_t *handle, const votequorum_model_v1_data_t *model_data)
{
	struct votequorum *h;
	cs_error_t err;

	if (handle == NULL || (model_data != NULL && model_data->model != VOTEQUORUM_MODEL_V1)) {
		return CS_ERR_INVALID_PARAM;
	}
	h = calloc(1, sizeof *h);
	if (h == NULL) {
		return CS_ERR_NO_MEMORY;
	}
	if (model_data != NULL) {
		h->callbacks = *model_data;
	}
	err = cn_conn_open(CN_SERVICE_VOTEQUORUM, &h->life.conn);
	if (err == CS_ERR_NOT_SUPPORTED) {
		err = CS_ERR_LIBRARY; /* so programs know a cluster that does not count votes */
	}
	return cn_life_begin(&handles, &h->life, err, handle);
}

CN_PUBLIC cs_error_t votequorum_finalize(votequorum_handle_t handle)
{
	return cn_life_end(&handles, handle);
}

CN_PUBLIC cs_error_t votequorum_fd_get(votequorum_handle_t handle, int *fd)
{
	return cn_life_fd(&handles, handle, fd);
}

CN_PUBLIC cs_error_t votequorum_context_get(votequorum_handle_t handle, void **context)
{
	return cn_life_context_get(&handles, handle, context);
}

CN_PUBLIC cs_error_t votequorum_context_set(votequorum_handle_t handle, void *context)
{
	return cn_life_context_set(&handles, handle, context);
}

/* Votes. */

CN_PUBLIC cs_error_t votequorum_getinfo(
	votequorum_handle_t handle, unsigned int nodeid, struct votequorum_info *info)
{
	struct cn_req_votequorum_set s = {.node = nodeid};
	struct votequorum_info got;
	struct cn_reply_buf buf = {.data = &got, .cap = sizeof got};
	cs_error_t err;

	if (info == NULL) {
		return CS_ERR_INVALID_PARAM;
	}
	err = call(handle, CN_REQ_VOTEQUORUM_GETINFO, &s, sizeof s, &buf);
	if (err == CS_OK && buf.len != sizeof got) {
		err = CS_ERR_LIBRARY;
	}
	if (err == CS_OK) {
		got.qdevice_name[sizeof got.qdevice_name - 1] = '\0';
		*info = got;
	}
	return err;
}

CN_PUBLIC cs_error_t votequorum_setexpected(votequorum_handle_t handle, unsigned int expected_votes)
{
	struct cn_req_votequorum_set s = {.value = expected_votes};

	return call(handle, CN_REQ_VOTEQUORUM_SETEXPECTED, &s, sizeof s, NULL);
}

CN_PUBLIC cs_error_t votequorum_setvotes(
	votequorum_handle_t handle, unsigned int nodeid, unsigned int votes)
{
	struct cn_req_votequorum_set s = {.node = nodeid, .value = votes};

	return call(handle, CN_REQ_VOTEQUORUM_SETVOTES, &s, sizeof s, NULL);
}

CN_PUBLIC cs_error_t votequorum_trackstart(
	votequorum_handle_t handle, uint64_t context, unsigned int flags)
{
	struct cn_req_votequorum_track t = {.context = context, .flags = flags};
	const struct votequorum *h CN_LIFE_HELD = cn_handle_get(&handles, handle);

	if (h == NULL) {
		return CS_ERR_BAD_HANDLE;
	}
	t.extra = h->callbacks.votequorum_qdevice_extra_info_fn != NULL;
	return call(handle, CN_REQ_VOTEQUORUM_TRACK, &t, sizeof t, NULL);
}

CN_PUBLIC cs_error_t votequorum_trackstop(votequorum_handle_t handle)
{
	return call(handle, CN_REQ_VOTEQUORUM_UNTRACK, NULL, 0, NULL);
}

/* The device. */

/** Copies a device's name. @return false: it cannot be one */
static bool take_name(char to[256], const char *name)
{
	size_t len = name == NULL ? 0 : strnlen(name, VOTEQUORUM_QDEVICE_MAX_NAME_LEN);

	if (len == 0 || len == VOTEQUORUM_QDEVICE_MAX_NAME_LEN) {
		return false;
	}
	memcpy(to, name, len);
	return true;
}

/** A device's request. other: NULL but for UPDATE. */
static cs_error_t device(votequorum_handle_t handle, uint16_t type,
	struct cn_req_votequorum_device *d, const char *name, const char *other)
{
	if (!take_name(d->name, name) ||
		(type == CN_REQ_VOTEQUORUM_UPDATE && !take_name(d->other, other))) {
		return CS_ERR_INVALID_PARAM; /* of any handle */
	}
	return call(handle, type, d, sizeof *d, NULL);
}

CN_PUBLIC cs_error_t votequorum_qdevice_register(votequorum_handle_t handle, const char *name)
{
	struct cn_req_votequorum_device d = {0};

	return device(handle, CN_REQ_VOTEQUORUM_REGISTER, &d, name, NULL);
}

CN_PUBLIC cs_error_t votequorum_qdevice_unregister(votequorum_handle_t handle, const char *name)
{
	struct cn_req_votequorum_device d = {0};

	return device(handle, CN_REQ_VOTEQUORUM_UNREGISTER, &d, name, NULL);
}

CN_PUBLIC cs_error_t votequorum_qdevice_update(
	votequorum_handle_t handle, const char *oldname, const char *newname)
{
	struct cn_req_votequorum_device d = {0};

	return device(handle, CN_REQ_VOTEQUORUM_UPDATE, &d, oldname, newname);
}

CN_PUBLIC cs_error_t votequorum_qdevice_poll(votequorum_handle_t handle, const char *name,
	unsigned int cast_vote, votequorum_ring_id_t ring_id)
{
	struct cn_req_votequorum_device d = {
		.value = cast_vote, .nodeid = ring_id.nodeid, .seq = ring_id.seq};

	return device(handle, CN_REQ_VOTEQUORUM_POLL, &d, name, NULL);
}

CN_PUBLIC cs_error_t votequorum_qdevice_master_wins(
	votequorum_handle_t handle, const char *name, unsigned int allow)
{
	struct cn_req_votequorum_device d = {.value = allow};

	return device(handle, CN_REQ_VOTEQUORUM_MASTER_WINS, &d, name, NULL);
}

CN_PUBLIC cs_error_t votequorum_set_qdevice_extra_info(
	votequorum_handle_t handle, uint32_t ei_size, const void *extra_info)
{
	struct cn_req_votequorum_extra x = {.len = ei_size};

	if (ei_size > sizeof x.data) {
		return CS_ERR_TOO_BIG;
	}
	if (ei_size != 0) {
		if (extra_info == NULL) {
			return CS_ERR_INVALID_PARAM;
		}
		memcpy(x.data, extra_info, ei_size);
	}
	return call(handle, CN_REQ_VOTEQUORUM_SET_EXTRA, &x, sizeof x, NULL);
}

CN_PUBLIC cs_error_t votequorum_get_qdevice_extra_info(
	votequorum_handle_t handle, unsigned int nodeid, uint32_t *ei_size, void *extra_info)
{
	struct cn_req_votequorum_set s = {.node = nodeid};
	struct cn_reply_buf buf = {.data = extra_info, .cap = CN_IPC_VOTEQUORUM_EXTRA_MAX};
	cs_error_t err;

	if (ei_size == NULL || extra_info == NULL) {
		return CS_ERR_INVALID_PARAM;
	}
	err = call(handle, CN_REQ_VOTEQUORUM_GET_EXTRA, &s, sizeof s, &buf);
	if (err == CS_OK) {
		*ei_size = buf.len;
	}
	return err;
}

/* Events. Their lengths are checked although the daemon is trusted. */

static void tell(
	struct votequorum *h, uint16_t type, const struct cn_event_votequorum *e, void *list)
{
	const votequorum_model_v1_data_t *c = &h->callbacks;
	votequorum_ring_id_t id = {.nodeid = e->nodeid, .seq = e->seq};

	if (type == CN_EVENT_VOTEQUORUM_QUORUM && c->votequorum_quorum_notify_fn != NULL) {
		c->votequorum_quorum_notify_fn(h->life.handle, e->context, e->value, e->n, list);
	} else if (type == CN_EVENT_VOTEQUORUM_NODELIST &&
		   c->votequorum_nodelist_notify_fn != NULL) {
		c->votequorum_nodelist_notify_fn(h->life.handle, e->context, id, e->n, list);
	} else if (type == CN_EVENT_VOTEQUORUM_EXPECTED &&
		   c->votequorum_expectedvotes_notify_fn != NULL) {
		c->votequorum_expectedvotes_notify_fn(h->life.handle, e->context, e->value);
	} else if (type == CN_EVENT_VOTEQUORUM_EXTRA &&
		   c->votequorum_qdevice_extra_info_fn != NULL) {
		c->votequorum_qdevice_extra_info_fn(
			h->life.handle, e->context, e->value, e->n, list);
	}
}

static cs_error_t on_event(void *env, const struct cn_dispatch_event *ev)
{
	size_t entry = ev->type == CN_EVENT_VOTEQUORUM_QUORUM  ? sizeof(votequorum_node_t)
		       : ev->type == CN_EVENT_VOTEQUORUM_EXTRA ? 1
							       : sizeof(uint32_t);
	struct cn_event_votequorum e;

	if (ev->len < sizeof e || ev->type < CN_EVENT_VOTEQUORUM_QUORUM ||
		ev->type > CN_EVENT_VOTEQUORUM_EXTRA) {
		return CS_ERR_LIBRARY;
	}
	memcpy(&e, ev->body, sizeof e);
	if (e.n != (ev->len - sizeof e) / entry) {
		return CS_ERR_LIBRARY;
	}
	tell(env, ev->type, &e, (uint8_t *)ev->body + sizeof e);
	return CS_OK;
}

CN_PUBLIC cs_error_t votequorum_dispatch(
	votequorum_handle_t handle, cs_dispatch_flags_t dispatch_types)
{
	if (!cn_dispatch_is_way(dispatch_types)) {
		return CS_ERR_INVALID_PARAM; /* of any handle */
	}
	return cn_life_dispatch(&handles, handle, dispatch_types, on_event);
}
