/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * libcfg. See corosync/cfg.h for what the calls promise. A handle holds nothing but its connection
 * and its callbacks; every answer is the daemon's.
 */
#include "ipc-shm/proto/cfg.h"
#include "ipc-shm/client/fork.h"
#include "ipc-shm/client/life.h"

#include <corosync/cfg.h>
#include <stdlib.h>
#include <string.h>

/** What is behind a handle. */
struct cfg {
	struct cn_life life;
	corosync_cfg_callbacks_t callbacks;
	/** The last shutdown heard of. One thread or process may dispatch, and another answer. */
	uint32_t *round;
};

static void destroy(void *obj);

static struct cn_handle_table handles = CN_HANDLE_TABLE(destroy);

_Static_assert(CFG_MAX_LINKS == CN_REP_CFG_LINKS, "as many links");
_Static_assert(CFG_MAX_HOST_LEN >= CN_REP_CFG_TEXT, "a text fits");

static void destroy(void *obj)
{
	struct cfg *h = obj;

	cn_conn_free(h->life.conn);
	cn_fork_unmap(h->round, sizeof *h->round);
	free(h);
}

/* Requests. */

/** As cn_life_call(), for any number as the handle. */
static cs_error_t ask(corosync_cfg_handle_t handle, uint16_t type, const void *body, uint32_t len,
	void *ret, uint32_t ret_len)
{
	struct cfg *h CN_LIFE_HELD = cn_handle_get(&handles, handle);

	return h != NULL ? cn_life_call(&h->life, type, body, len, ret, ret_len)
			 : CS_ERR_BAD_HANDLE;
}

/* Life. */

CN_PUBLIC cs_error_t corosync_cfg_initialize(
	corosync_cfg_handle_t *cfg_handle, const corosync_cfg_callbacks_t *cfg_callbacks)
{
	struct cfg *h;
	cs_error_t err;

	if (cfg_handle == NULL) {
		return CS_ERR_INVALID_PARAM;
	}
	h = calloc(1, sizeof *h);
	if (h == NULL) {
		return CS_ERR_NO_MEMORY;
	}
	if (cfg_callbacks != NULL) {
		h->callbacks = *cfg_callbacks;
	}
	h->round = cn_fork_map(sizeof *h->round);
	err = h->round == NULL ? CS_ERR_NO_MEMORY : cn_conn_open(CN_SERVICE_CFG, &h->life.conn);
	return cn_life_begin(&handles, &h->life, err, cfg_handle);
}

CN_PUBLIC cs_error_t corosync_cfg_finalize(corosync_cfg_handle_t cfg_handle)
{
	return cn_life_end(&handles, cfg_handle);
}

CN_PUBLIC cs_error_t corosync_cfg_fd_get(corosync_cfg_handle_t cfg_handle, int32_t *selection_fd)
{
	return cn_life_fd(&handles, cfg_handle, selection_fd);
}

static cs_error_t on_event(void *env, const struct cn_dispatch_event *ev)
{
	struct cfg *h = env;
	struct cn_event_cfg_shutdown s;

	if (ev->type != CN_EVENT_CFG_SHUTDOWN || ev->len != sizeof s) {
		return CS_ERR_LIBRARY;
	}
	memcpy(&s, ev->body, sizeof s);
	/* relaxed: whoever answers has been told by the callback */
	__atomic_store_n(h->round, s.round, __ATOMIC_RELAXED);
	if (h->callbacks.corosync_cfg_shutdown_callback != NULL) {
		h->callbacks.corosync_cfg_shutdown_callback(
			h->life.handle, (corosync_cfg_shutdown_flags_t)s.flags);
	}
	return CS_OK;
}

CN_PUBLIC cs_error_t corosync_cfg_dispatch(
	corosync_cfg_handle_t cfg_handle, cs_dispatch_flags_t dispatch_flags)
{
	return cn_life_dispatch(&handles, cfg_handle, dispatch_flags, on_event);
}

/* State. */

static void free_texts(char **list, unsigned int n)
{
	for (unsigned int i = 0; list != NULL && i < n; i++) {
		free(list[i]);
	}
	free(list);
}

/** @return copies of n texts, in a list that is at least one long; NULL: no memory */
static char **copy_texts(const char texts[][CN_REP_CFG_TEXT], unsigned int n)
{
	char **list = calloc(n + 1u, sizeof *list);

	for (unsigned int i = 0; list != NULL && i < n; i++) {
		list[i] = strndup(texts[i], CN_REP_CFG_TEXT - 1);
		if (list[i] == NULL) {
			free_texts(list, i);
			return NULL;
		}
	}
	return list;
}

CN_PUBLIC cs_error_t corosync_cfg_ring_status_get(corosync_cfg_handle_t cfg_handle,
	char ***interface_names, char ***status, unsigned int *interface_count)
{
	struct cn_rep_cfg_rings rep;
	cs_error_t err = ask(cfg_handle, CN_REQ_CFG_RINGS, NULL, 0, &rep, sizeof rep);
	char **names;
	char **states;

	if (err != CS_OK) {
		return err;
	}
	if (interface_names == NULL || status == NULL || interface_count == NULL) {
		return CS_ERR_INVALID_PARAM;
	}
	if (rep.n > CN_REP_CFG_LINKS) {
		return CS_ERR_LIBRARY;
	}
	names = copy_texts(rep.name, rep.n);
	states = copy_texts(rep.state, rep.n);
	if (names == NULL || states == NULL) {
		free_texts(names, rep.n);
		free_texts(states, rep.n);
		return CS_ERR_NO_MEMORY;
	}
	*interface_names = names;
	*status = states;
	*interface_count = rep.n;
	return CS_OK;
}

CN_PUBLIC cs_error_t corosync_cfg_node_status_get(corosync_cfg_handle_t cfg_handle,
	unsigned int nodeid, corosync_cfg_node_status_version_t version, void *node_status)
{
	struct cn_req_cfg_node req = {.nodeid = nodeid};
	struct corosync_cfg_node_status_v1 *ret = node_status;
	struct cn_rep_cfg_node rep;
	cs_error_t err;

	if (node_status == NULL || version != CFG_NODE_STATUS_V1) {
		return CS_ERR_INVALID_PARAM;
	}
	err = ask(cfg_handle, CN_REQ_CFG_NODE, &req, sizeof req, &rep, sizeof rep);
	if (err != CS_OK) {
		return err;
	}
	*ret = (struct corosync_cfg_node_status_v1){.version = version,
		.nodeid = rep.nodeid,
		.reachable = rep.reachable,
		.remote = rep.remote,
		.external = rep.external,
		.onwire_min = rep.onwire_min,
		.onwire_max = rep.onwire_max,
		.onwire_ver = rep.onwire_ver};
	for (unsigned int i = 0; i < CFG_MAX_LINKS; i++) {
		struct corosync_knet_link_status_v1 *l = &ret->link_status[i];
		l->enabled = rep.link[i].enabled;
		l->connected = rep.link[i].connected;
		l->dynconnected = rep.link[i].dynconnected;
		l->mtu = rep.link[i].mtu;
		memcpy(l->src_ipaddr, rep.link[i].src, CN_REP_CFG_TEXT - 1);
		memcpy(l->dst_ipaddr, rep.link[i].dst, CN_REP_CFG_TEXT - 1);
	}
	return CS_OK;
}

/** One address as a socket address. */
static void copy_address(
	corosync_cfg_node_address_t *dst, uint16_t family, const uint8_t addr[static 16])
{
	struct sockaddr_in in = {.sin_family = AF_INET};
	struct sockaddr_in6 in6 = {.sin6_family = AF_INET6};

	memset(dst->address, 0, sizeof dst->address);
	if (family == AF_INET) {
		memcpy(&in.sin_addr, addr, sizeof in.sin_addr);
		memcpy(dst->address, &in, sizeof in);
		dst->address_length = sizeof in;
	} else {
		memcpy(&in6.sin6_addr, addr, sizeof in6.sin6_addr);
		memcpy(dst->address, &in6, sizeof in6);
		dst->address_length = sizeof in6;
	}
}

CN_PUBLIC cs_error_t corosync_cfg_get_node_addrs(corosync_cfg_handle_t cfg_handle,
	unsigned int nodeid, size_t max_addrs, int *num_addrs, corosync_cfg_node_address_t *addrs)
{
	struct cn_req_cfg_node req = {.nodeid = nodeid};
	struct cn_rep_cfg_addresses rep;
	cs_error_t err = ask(cfg_handle, CN_REQ_CFG_ADDRESSES, &req, sizeof req, &rep, sizeof rep);

	if (err != CS_OK) {
		return err;
	}
	if (num_addrs == NULL || (addrs == NULL && max_addrs != 0)) {
		return CS_ERR_INVALID_PARAM;
	}
	for (uint32_t i = 0; i < rep.n && i < max_addrs && i < CN_REP_CFG_LINKS; i++) {
		copy_address(&addrs[i], rep.list[i].family, rep.list[i].addr);
	}
	*num_addrs = (int)rep.n;
	return CS_OK;
}

CN_PUBLIC cs_error_t corosync_cfg_local_get(
	corosync_cfg_handle_t handle, unsigned int *local_nodeid)
{
	struct cn_rep_cfg_local rep;
	cs_error_t err = ask(handle, CN_REQ_CFG_LOCAL, NULL, 0, &rep, sizeof rep);

	if (err == CS_OK && local_nodeid == NULL) {
		return CS_ERR_INVALID_PARAM;
	}
	if (err == CS_OK) {
		*local_nodeid = rep.nodeid;
	}
	return err;
}

/* What is to be done. */

CN_PUBLIC cs_error_t corosync_cfg_kill_node(
	corosync_cfg_handle_t cfg_handle, unsigned int nodeid, const char *reason)
{
	size_t len = reason == NULL ? 0 : strnlen(reason, CN_REQ_CFG_REASON_MAX + 1);
	struct cn_req_cfg_kill req = {.nodeid = nodeid, .len = (uint32_t)len};
	uint8_t body[sizeof req + CN_REQ_CFG_REASON_MAX];

	if (len > CN_REQ_CFG_REASON_MAX) {
		return CS_ERR_NAME_TOO_LONG;
	}
	memcpy(mempcpy(body, &req, sizeof req), reason != NULL ? reason : "", len);
	return ask(cfg_handle, CN_REQ_CFG_KILL, body, (uint32_t)(sizeof req + len), NULL, 0);
}

CN_PUBLIC cs_error_t corosync_cfg_trackstart(corosync_cfg_handle_t cfg_handle, uint8_t track_flags)
{
	(void)track_flags;
	return ask(cfg_handle, CN_REQ_CFG_TRACK, NULL, 0, NULL, 0);
}

CN_PUBLIC cs_error_t corosync_cfg_trackstop(corosync_cfg_handle_t cfg_handle)
{
	return ask(cfg_handle, CN_REQ_CFG_UNTRACK, NULL, 0, NULL, 0);
}

CN_PUBLIC cs_error_t corosync_cfg_try_shutdown(
	corosync_cfg_handle_t cfg_handle, corosync_cfg_shutdown_flags_t flags)
{
	struct cn_req_cfg_shutdown req = {.flags = (uint32_t)flags};

	return ask(cfg_handle, CN_REQ_CFG_SHUTDOWN, &req, sizeof req, NULL, 0);
}

CN_PUBLIC cs_error_t corosync_cfg_replyto_shutdown(
	corosync_cfg_handle_t cfg_handle, corosync_cfg_shutdown_reply_flags_t flags)
{
	struct cn_req_cfg_reply req = {.yes = (uint32_t)flags};
	struct cfg *h CN_LIFE_HELD = cn_handle_get(&handles, cfg_handle);

	if (h == NULL) {
		return CS_ERR_BAD_HANDLE;
	}
	req.round = __atomic_load_n(h->round, __ATOMIC_RELAXED); /* see on_event() */
	return cn_life_call(&h->life, CN_REQ_CFG_REPLY, &req, sizeof req, NULL, 0);
}

CN_PUBLIC cs_error_t corosync_cfg_reload_config(corosync_cfg_handle_t handle)
{
	return ask(handle, CN_REQ_CFG_RELOAD, NULL, 0, NULL, 0);
}

CN_PUBLIC cs_error_t corosync_cfg_reopen_log_files(corosync_cfg_handle_t handle)
{
	return ask(handle, CN_REQ_CFG_REOPEN_LOGS, NULL, 0, NULL, 0);
}
