/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Uses libcmap, libcoronet, libcfg, libquorum, libvotequorum and libsam and checks the answers and
 * callbacks. test_programs.py builds it against the last release and runs it on node 1 of a
 * one-node cluster with votequorum. The release's every_call.c covers libcpg and
 * libcorosync_common.
 *
 * Exit status 0: all as expected; 1: the first difference is printed.
 */
#include <coronet/coronet.h>
#include <corosync/cfg.h>
#include <corosync/cmap.h>
#include <corosync/quorum.h>
#include <corosync/sam.h>
#include <corosync/votequorum.h>

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define NODE 1u

#define CHECK(condition) check(condition, #condition, __LINE__)

/* Repeats a call while the daemon is busy. The caller's timeout ends a program that hangs. */
#define CALL(call)                                           \
	do {                                                 \
		cs_error_t err;                              \
		while ((err = (call)) == CS_ERR_TRY_AGAIN) { \
			usleep(10000);                       \
		}                                            \
		check(err == CS_OK, #call, __LINE__);        \
	} while (0)

static bool notified;

static void check(bool holds, const char *what, int line)
{
	if (!holds) {
		printf("line %d: %s failed\n", line, what);
		exit(1);
	}
}

static void on_key(cmap_handle_t handle, cmap_track_handle_t track, int32_t event, const char *key,
	struct cmap_notify_value value, struct cmap_notify_value before, void *context)
{
	(void)handle;
	(void)track;
	(void)before;
	CHECK(event == CMAP_TRACK_ADD && strcmp(key, "compat.text") == 0 && context == &notified);
	CHECK(value.type == CMAP_VALUETYPE_STRING && strcmp(value.data, "hello") == 0);
	notified = true;
}

static void use_cmap(void)
{
	cmap_handle_t handle;
	cmap_track_handle_t track;
	cmap_iter_handle_t iter;
	cmap_value_types_t type;
	char key[CMAP_KEYNAME_MAXLEN + 1];
	size_t len;

	notified = false;
	CALL(cmap_initialize(&handle));
	CALL(cmap_track_add(handle, "compat.text", CMAP_TRACK_ADD, on_key, &notified, &track));
	CALL(cmap_set_string(handle, "compat.text", "hello"));
	while (!notified) {
		CALL(cmap_dispatch(handle, CS_DISPATCH_ONE));
	}
	CALL(cmap_iter_init(handle, "compat.", &iter));
	CALL(cmap_iter_next(handle, iter, key, &len, &type));
	CHECK(strcmp(key, "compat.text") == 0 && len == 6 && type == CMAP_VALUETYPE_STRING);
	CALL(cmap_iter_finalize(handle, iter));
	CALL(cmap_delete(handle, "compat.text"));
	CHECK(cmap_delete(handle, "compat.text") == CS_ERR_NOT_EXIST);
	CALL(cmap_finalize(handle));
}

static void use_coronet(void)
{
	const uint32_t first = 41;
	const struct coronet_value value = {CMAP_VALUETYPE_UINT32, sizeof first, &first};
	coronet_handle_t handle;
	cmap_handle_t cmap;
	uint32_t number = 0;

	CALL(coronet_initialize(&handle));
	CALL(cmap_initialize(&cmap));
	CALL(coronet_compare_and_set(handle, "shared.number", NULL, &value));
	CHECK(coronet_compare_and_set(handle, "shared.number", NULL, &value) == CS_ERR_EXIST);
	CALL(cmap_inc(cmap, "shared.number"));
	CALL(cmap_get_uint32(cmap, "shared.number", &number));
	CHECK(number == first + 1);
	CALL(cmap_delete(cmap, "shared.number"));
	CALL(cmap_finalize(cmap));
	CALL(coronet_finalize(handle));
}

static void use_cfg(void)
{
	struct corosync_cfg_node_status_v1 status;
	corosync_cfg_node_address_t addrs[CFG_MAX_LINKS];
	corosync_cfg_handle_t handle;
	unsigned int node = 0;
	int n_addrs = 0;

	CALL(corosync_cfg_initialize(&handle, NULL));
	CALL(corosync_cfg_local_get(handle, &node));
	CALL(corosync_cfg_get_node_addrs(handle, NODE, CFG_MAX_LINKS, &n_addrs, addrs));
	CALL(corosync_cfg_node_status_get(handle, NODE, CFG_NODE_STATUS_V1, &status));
	CHECK(node == NODE && n_addrs == 1 && status.nodeid == NODE && status.reachable == 1);
	CHECK(status.link_status[0].enabled == 1 && status.link_status[1].enabled == 0);
	CALL(corosync_cfg_reload_config(handle));
	CALL(corosync_cfg_finalize(handle));
}

static void on_quorum(quorum_handle_t handle, uint32_t quorate, struct quorum_ring_id ring,
	uint32_t n_members, const uint32_t *members)
{
	(void)handle;
	CHECK(quorate == 1 && ring.nodeid == NODE && n_members == 1 && members[0] == NODE);
	notified = true;
}

static void use_quorum(void)
{
	quorum_model_v1_data_t model = {.model = QUORUM_MODEL_V1, .quorum_notify_fn = on_quorum};
	quorum_handle_t handle;
	uint32_t type = QUORUM_FREE;
	int quorate = 0;

	notified = false;
	CALL(quorum_model_initialize(
		&handle, QUORUM_MODEL_V1, (quorum_model_data_t *)&model, &type, NULL));
	CALL(quorum_getquorate(handle, &quorate));
	CHECK(type == QUORUM_SET && quorate == 1);
	CALL(quorum_trackstart(handle, CS_TRACK_CURRENT));
	while (!notified) {
		CALL(quorum_dispatch(handle, CS_DISPATCH_ONE));
	}
	CALL(quorum_finalize(handle));
}

static void on_votes(votequorum_handle_t handle, uint64_t context, uint32_t quorate,
	uint32_t n_nodes, votequorum_node_t nodes[])
{
	(void)handle;
	CHECK(context == 7 && quorate == 1 && n_nodes == 1);
	CHECK(nodes[0].nodeid == NODE && nodes[0].state == VOTEQUORUM_NODESTATE_MEMBER);
	notified = true;
}

static void use_votequorum(void)
{
	votequorum_callbacks_t callbacks = {.votequorum_quorum_notify_fn = on_votes};
	votequorum_handle_t handle;
	struct votequorum_info info;

	notified = false;
	CALL(votequorum_initialize(&handle, &callbacks));
	CALL(votequorum_getinfo(handle, NODE, &info));
	CHECK(info.node_id == NODE && info.total_votes == 1 && info.quorum == 1);
	CHECK(info.flags == VOTEQUORUM_INFO_QUORATE);
	CALL(votequorum_trackstart(handle, 7, CS_TRACK_CURRENT));
	while (!notified) {
		CALL(votequorum_dispatch(handle, CS_DISPATCH_ONE));
	}
	CALL(votequorum_finalize(handle));
}

/* sam_register() forks. The first instance dies, and its successor finds the data it stored. */
static void use_sam(void)
{
	unsigned int instance = 0;
	char data[8] = "";

	CALL(sam_initialize(0, SAM_RECOVERY_POLICY_QUORUM_RESTART));
	CALL(sam_register(&instance));
	CALL(sam_start());
	if (instance == 1) {
		CALL(sam_data_store("kept", sizeof "kept"));
		_exit(2);
	}
	CALL(sam_stop());
	CALL(sam_data_restore(data, sizeof data));
	CHECK(instance == 2 && strcmp(data, "kept") == 0);
	CALL(sam_finalize());
}

int main(void)
{
	use_cmap();
	use_coronet();
	use_quorum();
	use_votequorum();
	use_cfg();
	use_sam();
	return 0;
}
