/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * coronet_replica_create(): stores a group's id, without founders, in an empty directory. The
 * protocol of ipc-shm/replication/consensus takes that as the order to begin the group.
 */
#include "ipc-shm/lib/coronet/group_handle.h"
#include "ipc-shm/replication/disk_log/store.h"

#include <coronet/replica.h>
#include <errno.h>
#include <sys/random.h>

/** @return 0 or -errno; -EEXIST: the directory holds a replica */
static int load_unused(struct cn_store *store, struct cn_store_state *ret)
{
	struct cn_store_found found = {0};
	struct cn_store_request request = {.op = CN_STORE_LOAD, .found = &found};

	cn_store_execute(store, &request);
	if (request.result != CN_STORE_OK) {
		return -EIO;
	}
	/* A replica that has only waited for its group has stored nothing worth keeping. */
	if (found.state.group[0] != 0 || found.state.group[1] != 0 || found.last.index != 0 ||
		found.state.mark != CN_MARK_NONE) {
		return -EEXIST;
	}
	*ret = found.state;
	return 0;
}

/** @return 0 or -errno */
static int store_id(struct cn_store *store, const struct cn_store_state *state)
{
	struct cn_store_request request = {.op = CN_STORE_STATE, .state = *state};

	if (getentropy(request.state.group, sizeof request.state.group) != 0) {
		return -errno;
	}
	cn_store_execute(store, &request);
	if (request.result == CN_STORE_FULL) {
		return -ENOSPC;
	}
	return request.result == CN_STORE_OK ? 0 : -EIO;
}

/** With options->read_only, it only checks that the directory is unused. @return 0 or -errno */
static int create(struct cn_fs *fs, const struct cn_store_options *options)
{
	char text[CN_STORE_TEXT_MAX];
	struct cn_store_state state = {0};
	struct cn_store *store = NULL;
	int rc = cn_store_open(fs, options, text, &store);

	rc = rc == 0 ? load_unused(store, &state) : rc;
	rc = rc == 0 && !options->read_only ? store_id(store, &state) : rc;
	cn_store_close(store);
	return rc;
}

CN_PUBLIC cs_error_t coronet_replica_create(const char *name, const char *directory)
{
	struct cn_store_options options = {.name = name, .read_only = true};
	struct cn_fs *fs = NULL;
	struct cn_req_cpg_join join;
	cs_error_t err =
		directory != NULL ? cn_group_join_request(name, &join) : CS_ERR_INVALID_PARAM;
	int rc;

	if (err != CS_OK) {
		return err;
	}
	rc = getentropy(&options.random, sizeof options.random) == 0 ? 0 : -errno;
	rc = rc == 0 ? cn_fs_posix_open(directory, true, &fs) : rc;
	/* Loading for writing changes a replica's files, so a refusal has to come before it. */
	rc = rc == 0 ? create(fs, &options) : rc;
	options.read_only = false;
	rc = rc == 0 ? create(fs, &options) : rc;
	if (rc == 0) {
		cn_fs_posix_make_private(fs);
	}
	cn_fs_posix_close(fs);
	errno = -rc;
	switch (rc) {
	case 0:
		return CS_OK;
	case -EEXIST:
		return CS_ERR_EXIST;
	case -EWOULDBLOCK:
		return CS_ERR_BUSY;
	default:
		return CS_ERR_ACCESS;
	}
}
