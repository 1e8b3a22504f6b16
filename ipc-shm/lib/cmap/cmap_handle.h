/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What is behind a cmap handle, and what the files of libcmap call in each other: cmap.c (life,
 * tracking, iteration), cmap_values.c (reading and writing). Nobody else includes this.
 */
#ifndef CN_CMAP_HANDLE_H
#define CN_CMAP_HANDLE_H

#include "ipc-shm/client/life.h"
#include "ipc-shm/proto/cmap.h"
#include "rings/base/list.h"

#include <corosync/cmap.h>

/** What is behind a handle. */
struct cn_cmap {
	struct cn_life life;

	/** The last id of a tracker or iterator in any process that holds the handle; atomic. */
	uint64_t *last_id;

	/* Guarded by CN_FORK_LISTS, which is not held while a callback runs. */
	struct cn_list trackers;
	struct cn_list iterators;
};

/** A request, as the library's functions make it. */
struct cn_cmap_req {
	uint16_t type;     /**< enum cn_req_cmap */
	const char *key;   /**< or NULL */
	const void *value; /**< [len] */
	uint32_t len;      /**< [bytes] */
	uint32_t value_type;
	int32_t arg;
	uint64_t id;
};

/** @return what is behind a handle, to be CN_LIFE_HELD; NULL: an invalid handle. @role any */
struct cn_cmap *cn_cmap_get(cmap_handle_t handle);

/**
 * Makes a request and waits for its answer.
 *
 * @param ret room for the answer, or NULL
 * @return the answer; CS_ERR_NAME_TOO_LONG: the key is too long to be sent
 * @role any
 */
CN_MUST_CHECK cs_error_t cn_cmap_call(
	struct cn_cmap *h, const struct cn_cmap_req *req, struct cn_reply_buf *ret);

#endif
