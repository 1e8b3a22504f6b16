/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The common part of handles; see life.h.
 */
#include "ipc-shm/client/life.h"

#include "ipc-shm/client/dispatch.h"

#include <stdlib.h>

cs_error_t cn_life_begin(
	struct cn_handle_table *t, struct cn_life *life, cs_error_t err, uint64_t *ret)
{
	life->table = t;
	if (err != CS_OK || cn_handle_add(t, life, &life->handle) != 0) {
		t->destroy(life);
		return err != CS_OK ? err : CS_ERR_NO_MEMORY;
	}
	*ret = life->handle;
	return CS_OK;
}

cs_error_t cn_life_call(const struct cn_life *life, uint16_t type, const void *body, uint32_t len,
	void *ret, uint32_t ret_len)
{
	struct iovec iov = cn_conn_piece(body, len);
	struct cn_conn_req req = {.type = type, .iov = &iov, .n_iov = 1, .len = len};
	struct cn_reply_buf buf = {.data = ret, .cap = ret_len};
	cs_error_t err = cn_conn_call(life->conn, &req, ret != NULL ? &buf : NULL);

	return err == CS_OK && buf.len != ret_len ? CS_ERR_LIBRARY : err;
}

cs_error_t cn_life_end(struct cn_handle_table *t, uint64_t handle)
{
	struct cn_life *life CN_LIFE_HELD = cn_handle_get(t, handle);

	if (life == NULL || cn_handle_remove(t, handle) != 0) {
		return CS_ERR_BAD_HANDLE; /* another thread may have been faster */
	}
	cn_conn_shut(life->conn);
	return CS_OK;
}

cs_error_t cn_life_fd(struct cn_handle_table *t, uint64_t handle, int *fd)
{
	const struct cn_life *life CN_LIFE_HELD = cn_handle_get(t, handle);

	if (life == NULL) {
		return CS_ERR_BAD_HANDLE;
	}
	if (fd != NULL) {
		*fd = cn_dispatch_fd(life->conn);
	}
	return fd == NULL ? CS_ERR_INVALID_PARAM : CS_OK;
}

cs_error_t cn_life_context_get(struct cn_handle_table *t, uint64_t handle, void *ret)
{
	const struct cn_life *life CN_LIFE_HELD = cn_handle_get(t, handle);

	if (life == NULL) {
		return CS_ERR_BAD_HANDLE;
	}
	if (ret != NULL) {
		/* Pairs with the release below: what it points to is there. */
		const void *context = __atomic_load_n(&life->context, __ATOMIC_ACQUIRE);

		memcpy(ret, &context, sizeof context);
	}
	return ret == NULL ? CS_ERR_INVALID_PARAM : CS_OK;
}

cs_error_t cn_life_context_set(struct cn_handle_table *t, uint64_t handle, const void *context)
{
	struct cn_life *life CN_LIFE_HELD = cn_handle_get(t, handle);

	if (life == NULL) {
		return CS_ERR_BAD_HANDLE;
	}
	__atomic_store_n(&life->context, context, __ATOMIC_RELEASE); /* see above */
	return CS_OK;
}

cs_error_t cn_life_dispatch(
	struct cn_handle_table *t, uint64_t handle, cs_dispatch_flags_t flags, cn_dispatch_fn fn)
{
	struct cn_life *life CN_LIFE_HELD = cn_handle_get(t, handle);

	if (life == NULL) {
		return CS_ERR_BAD_HANDLE;
	}
	/* The handle is put even if a callback throws, or its thread is cancelled. */
	return cn_dispatch(life->conn, flags, fn, life);
}

void cn_life_free(void *obj)
{
	struct cn_life *life = obj;

	cn_conn_free(life->conn);
	free(life);
}
