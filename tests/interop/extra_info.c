/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The calls of COROSYNC_VOTEQUORUM_1.1 as commands, for test_extra_info.py:
 *
 *     extra_info set TEXT     prints the result
 *     extra_info get NODEID   prints the result, the flag of votequorum_getinfo(), and the text
 *     extra_info track        prints "tracking", and then each notification as NODEID=TEXT;
 */
#include <corosync/votequorum.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CONTEXT 77u

static void on_extra_info(
	votequorum_handle_t handle, uint64_t context, uint32_t nodeid, uint32_t size, void *data)
{
	(void)handle;
	if (context == CONTEXT) {
		(void)printf("%u=%.*s;\n", nodeid, (int)size, (char *)data);
	}
}

static void get(votequorum_handle_t handle, unsigned nodeid)
{
	char text[VOTEQUORUM_QDEVICE_EXTRA_NODEINFO_MAXSIZE] = "";
	struct votequorum_info info = {0};
	uint32_t size = 0;
	cs_error_t err = votequorum_get_qdevice_extra_info(handle, nodeid, &size, text);

	(void)votequorum_getinfo(handle, nodeid, &info); /* an unknown node has no flags */
	(void)printf("%d %d %.*s\n", err,
		(info.flags & VOTEQUORUM_INFO_QDEVICE_HAS_EXTRA_INFO) != 0, (int)size, text);
}

int main(int argc, char **argv)
{
	votequorum_model_v1_data_t model = {.votequorum_qdevice_extra_info_fn = on_extra_info};
	votequorum_handle_t handle = 0;

	setlinebuf(stdout);
	if (votequorum_model_initialize(&handle, &model) != CS_ERR_INVALID_PARAM) {
		return 1;
	}
	model.model = VOTEQUORUM_MODEL_V1;
	if (votequorum_model_initialize(&handle, &model) != CS_OK) {
		return 1;
	}
	if (argc == 3 && strcmp(argv[1], "set") == 0) {
		uint32_t size = (uint32_t)strlen(argv[2]);

		(void)printf("%d\n", votequorum_set_qdevice_extra_info(handle, size, argv[2]));
	} else if (argc == 3 && strcmp(argv[1], "get") == 0) {
		get(handle, (unsigned)strtoul(argv[2], NULL, 10));
	} else if (votequorum_trackstart(handle, CONTEXT, CS_TRACK_CHANGES) == CS_OK) {
		(void)puts("tracking");
		(void)votequorum_dispatch(handle, CS_DISPATCH_BLOCKING); /* until the daemon ends */
	}
	return votequorum_finalize(handle) == CS_OK ? 0 : 1;
}
