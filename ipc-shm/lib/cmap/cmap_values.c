/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * libcmap: reading and writing values. See corosync/cmap.h for what the calls promise.
 */
#include "ipc-shm/lib/cmap/cmap_handle.h"

#include <stdlib.h>
#include <string.h>

/** A request about one key, without a value in its answer. */
static cs_error_t change(cmap_handle_t handle, const struct cn_cmap_req *req)
{
	struct cn_cmap *h CN_LIFE_HELD = cn_cmap_get(handle);

	if (h == NULL) {
		return CS_ERR_BAD_HANDLE;
	}
	return req->key == NULL ? CS_ERR_INVALID_PARAM : cn_cmap_call(h, req, NULL);
}

/* Writing. */

CN_PUBLIC cs_error_t cmap_set(cmap_handle_t handle, const char *key_name, const void *value,
	size_t value_len, cmap_value_types_t type)
{
	struct cn_cmap_req req = {.type = CN_REQ_CMAP_SET,
		.key = value == NULL || value_len > CN_REQ_CMAP_VALUE_MAX ? NULL : key_name,
		.value = value,
		.len = (uint32_t)value_len,
		.value_type = (uint32_t)type};

	return change(handle, &req);
}

#define SETTER(name, ctype, type)                                                               \
	CN_PUBLIC cs_error_t cmap_set_##name(                                                   \
		cmap_handle_t handle, const char *key_name, ctype value)                        \
	{                                                                                       \
		return cmap_set(handle, key_name, &value, sizeof value, CMAP_VALUETYPE_##type); \
	}

SETTER(int8, int8_t, INT8)
SETTER(uint8, uint8_t, UINT8)
SETTER(int16, int16_t, INT16)
SETTER(uint16, uint16_t, UINT16)
SETTER(int32, int32_t, INT32)
SETTER(uint32, uint32_t, UINT32)
SETTER(int64, int64_t, INT64)
SETTER(uint64, uint64_t, UINT64)
SETTER(float, float, FLOAT)
SETTER(double, double, DOUBLE)

CN_PUBLIC cs_error_t cmap_set_string(cmap_handle_t handle, const char *key_name, const char *value)
{
	return cmap_set(handle, key_name, value, value == NULL ? 0 : strlen(value) + 1,
		CMAP_VALUETYPE_STRING);
}

CN_PUBLIC cs_error_t cmap_delete(cmap_handle_t handle, const char *key_name)
{
	return change(handle, &(struct cn_cmap_req){.type = CN_REQ_CMAP_DELETE, .key = key_name});
}

CN_PUBLIC cs_error_t cmap_inc(cmap_handle_t handle, const char *key_name)
{
	return change(handle,
		&(struct cn_cmap_req){.type = CN_REQ_CMAP_ADJUST, .key = key_name, .arg = 1});
}

CN_PUBLIC cs_error_t cmap_dec(cmap_handle_t handle, const char *key_name)
{
	return change(handle,
		&(struct cn_cmap_req){.type = CN_REQ_CMAP_ADJUST, .key = key_name, .arg = -1});
}

/* Reading. */

/** A value as the daemon has sent it. */
struct answer {
	struct cn_rep_cmap_get head;
	uint8_t value[CN_REQ_CMAP_VALUE_MAX];
};

static cs_error_t ask(cmap_handle_t handle, const char *key_name, struct answer *ret)
{
	struct cn_cmap_req req = {.type = CN_REQ_CMAP_GET, .key = key_name};
	struct cn_reply_buf buf = {.data = ret, .cap = sizeof *ret};
	struct cn_cmap *h CN_LIFE_HELD = cn_cmap_get(handle);
	cs_error_t err;

	if (h == NULL) {
		return CS_ERR_BAD_HANDLE;
	}
	err = key_name == NULL ? CS_ERR_INVALID_PARAM : cn_cmap_call(h, &req, &buf);
	if (err == CS_OK && (buf.len < sizeof ret->head || ret->head.len > sizeof ret->value ||
				    buf.len != sizeof ret->head + ret->head.len)) {
		return CS_ERR_LIBRARY;
	}
	return err;
}

CN_PUBLIC cs_error_t cmap_get(cmap_handle_t handle, const char *key_name, void *value,
	size_t *value_len, cmap_value_types_t *type)
{
	struct answer a;
	cs_error_t err = ask(handle, key_name, &a);

	if (err != CS_OK) {
		return err;
	}
	if (value != NULL && (value_len == NULL || *value_len < a.head.len)) {
		return CS_ERR_INVALID_PARAM;
	}
	if (value_len != NULL) {
		*value_len = a.head.len;
	}
	if (type != NULL) {
		*type = (cmap_value_types_t)a.head.type;
	}
	if (value != NULL && a.head.len != 0) {
		memcpy(value, a.value, a.head.len);
	}
	return CS_OK;
}

/** A number of exactly this type. */
static cs_error_t get_number(
	cmap_handle_t handle, const char *key_name, cmap_value_types_t type, void *ret, size_t len)
{
	struct answer a;
	cs_error_t err = ret == NULL ? CS_ERR_INVALID_PARAM : ask(handle, key_name, &a);

	if (err != CS_OK) {
		return err;
	}
	if (a.head.type != (uint32_t)type || a.head.len != len) {
		return CS_ERR_INVALID_PARAM;
	}
	memcpy(ret, a.value, len);
	return CS_OK;
}

#define GETTER(name, ptr, type)                                                                   \
	CN_PUBLIC cs_error_t cmap_get_##name(cmap_handle_t handle, const char *key_name, ptr ret) \
	{                                                                                         \
		return get_number(handle, key_name, CMAP_VALUETYPE_##type, ret, sizeof *ret);     \
	}

GETTER(int8, int8_t *, INT8)
GETTER(uint8, uint8_t *, UINT8)
GETTER(int16, int16_t *, INT16)
GETTER(uint16, uint16_t *, UINT16)
GETTER(int32, int32_t *, INT32)
GETTER(uint32, uint32_t *, UINT32)
GETTER(int64, int64_t *, INT64)
GETTER(uint64, uint64_t *, UINT64)
GETTER(float, float *, FLOAT)
GETTER(double, double *, DOUBLE)

CN_PUBLIC cs_error_t cmap_get_string(cmap_handle_t handle, const char *key_name, char **str)
{
	struct answer a;
	cs_error_t err = str == NULL ? CS_ERR_INVALID_PARAM : ask(handle, key_name, &a);
	char *copy;

	if (err != CS_OK) {
		return err;
	}
	if (a.head.type != CMAP_VALUETYPE_STRING || a.head.len == 0 ||
		a.value[a.head.len - 1] != '\0') {
		return CS_ERR_INVALID_PARAM;
	}
	copy = malloc(a.head.len);
	if (copy == NULL) {
		return CS_ERR_NO_MEMORY;
	}
	memcpy(copy, a.value, a.head.len);
	*str = copy;
	return CS_OK;
}
