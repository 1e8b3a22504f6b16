/* SPDX-License-Identifier: BSD-3-Clause */
/* A stopped replica's directory; see offline.h. */
#include "ipc-shm/replication/disk_log/offline.h"

#include "rings/base/assert.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

int cn_offline_open(
	const char *path, const struct cn_store_options *options, struct cn_offline *ret)
{
	struct cn_store_request load = {.op = CN_STORE_LOAD, .found = &ret->found};
	int rc;

	*ret = (struct cn_offline){.buf = malloc(CN_ENTRY_SIZE_MAX)};
	rc = ret->buf == NULL ? -ENOMEM : cn_fs_posix_open(path, false, &ret->fs);
	if (rc < 0) {
		(void)snprintf(ret->text, sizeof ret->text, "%s: %s", path, strerrordesc_np(-rc));
		return rc;
	}
	rc = cn_store_open(ret->fs, options, ret->text, &ret->store);
	if (rc < 0) {
		return rc;
	}
	if (!cn_offline_execute(ret, &load)) {
		return -EIO;
	}
	if (ret->found.empty) {
		(void)snprintf(
			ret->text, sizeof ret->text, "%s: it is empty; is its disk mounted?", path);
		return -ENODATA;
	}
	if (!options->read_only) {
		cn_fs_posix_make_private(ret->fs);
	}
	memcpy(ret->text, load.text, sizeof ret->text);
	return 0;
}

void cn_offline_close(struct cn_offline *offline)
{
	cn_store_close(offline->store);
	cn_fs_posix_close(offline->fs);
	free(offline->buf);
	offline->store = NULL;
	offline->fs = NULL;
	offline->buf = NULL;
}

bool cn_offline_execute(struct cn_offline *offline, struct cn_store_request *request)
{
	cn_store_execute(offline->store, request);
	if (request->result != CN_STORE_OK) {
		memcpy(offline->text, request->text, sizeof offline->text);
	}
	return request->result == CN_STORE_OK;
}

const struct cn_entry *cn_offline_entry(struct cn_offline *offline, uint64_t index)
{
	const struct cn_entry *entry = cn_entry_at(
		(uint8_t *)offline->buf + offline->next, offline->read.len - offline->next);

	cn_assert(index <= offline->found.last.index);
	if (entry == NULL || entry->index != index) {
		offline->next = 0;
		offline->read = (struct cn_store_request){.op = CN_STORE_READ,
			.index = index,
			.buf = offline->buf,
			.cap = CN_ENTRY_SIZE_MAX};
		if (!cn_offline_execute(offline, &offline->read)) {
			return NULL;
		}
		entry = offline->buf;
	}
	offline->next += cn_entry_size(entry->len);
	return entry;
}
