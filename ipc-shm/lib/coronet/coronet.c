/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * libcoronet; see coronet/coronet.h for what the calls promise. A handle is a connection to the
 * cmap service.
 */
#include <coronet/coronet.h>

#include "ipc-shm/client/life.h"
#include "ipc-shm/proto/cmap.h"

#include <stdlib.h>
#include <string.h>

static struct cn_handle_table handles = CN_HANDLE_TABLE(cn_life_free);

CN_PUBLIC cs_error_t coronet_initialize(coronet_handle_t *handle)
{
	struct cn_life *life;

	if (handle == NULL) {
		return CS_ERR_INVALID_PARAM;
	}
	life = calloc(1, sizeof *life);
	if (life == NULL) {
		return CS_ERR_NO_MEMORY;
	}
	return cn_life_begin(&handles, life, cn_conn_open(CN_SERVICE_CMAP, &life->conn), handle);
}

CN_PUBLIC cs_error_t coronet_finalize(coronet_handle_t handle)
{
	return cn_life_end(&handles, handle);
}

static bool fits(const struct coronet_value *v)
{
	return v == NULL || (v->len <= CN_REQ_CMAP_VALUE_MAX && (v->len == 0 || v->data != NULL) &&
				    v->type != 0);
}

static cs_error_t ask(struct cn_conn *conn, const char *key, const struct coronet_value *expected,
	const struct coronet_value *desired)
{
	static const struct coronet_value none;
	const struct coronet_value *before = expected == NULL ? &none : expected;
	const struct coronet_value *then = desired == NULL ? &none : desired;
	struct cn_req_cmap_swap swap = {.expected_type = before->type,
		.expected_len = (uint32_t)before->len,
		.type = then->type,
		.len = (uint32_t)then->len};
	struct cn_req_cmap_head head = {.key_len = (uint32_t)strlen(key),
		.len = (uint32_t)(sizeof swap + before->len + then->len)};
	struct iovec iov[] = {cn_conn_piece(&head, sizeof head), cn_conn_piece(key, head.key_len),
		cn_conn_piece(&swap, sizeof swap), cn_conn_piece(before->data, before->len),
		cn_conn_piece(then->data, then->len)};
	struct cn_conn_req r = {.type = CN_REQ_CMAP_SWAP,
		.iov = iov,
		.n_iov = CN_ARRAY_LEN(iov),
		.len = (uint32_t)sizeof head + head.key_len + head.len};

	return cn_conn_call(conn, &r, NULL);
}

CN_PUBLIC cs_error_t coronet_compare_and_set(coronet_handle_t handle, const char *key,
	const struct coronet_value *expected, const struct coronet_value *desired)
{
	struct cn_life *life CN_LIFE_HELD = cn_handle_get(&handles, handle);

	if (life == NULL) {
		return CS_ERR_BAD_HANDLE;
	}
	if (key == NULL || !fits(expected) || !fits(desired)) {
		return CS_ERR_INVALID_PARAM;
	}
	if (strnlen(key, CN_REQ_CMAP_KEY_MAX + 1) > CN_REQ_CMAP_KEY_MAX) {
		return CS_ERR_NAME_TOO_LONG;
	}
	return ask(life->conn, key, expected, desired);
}
