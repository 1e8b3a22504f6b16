/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The supervisor of libsam: what the process that calls sam_register() does until its child is
 * done. Used by sam.c.
 */
#ifndef CN_SAM_PARENT_H
#define CN_SAM_PARENT_H

#include "rings/base/bits.h"

#include <corosync/cmap.h>
#include <corosync/quorum.h>
#include <corosync/sam.h>
#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

/** What child and supervisor have in common; the child has a copy since fork(). */
struct cn_sam {
	int interval_ms; /**< 0: none */
	bool restart;
	bool quorum;
	bool cmap;
	int warn_signal;
	void *data; /**< [data_len] from malloc() */
	size_t data_len;

	/* The supervisor's. */
	quorum_handle_t quorum_handle;
	bool quorate;
	bool orphaned; /**< the daemon is gone: there will be no more quorum */
	cmap_handle_t cmap_handle;
	const char *state;                 /**< value of its key */
	char key[CMAP_KEYNAME_MAXLEN / 2]; /**< of this process, with the dot */
};

/** Why the supervision of a child has ended. */
enum cn_sam_parent_end {
	CN_SAM_PARENT_QUIT,   /**< it has ended and was not started */
	CN_SAM_PARENT_FAILED, /**< it has ended or was killed, in or after sam_start() */
	CN_SAM_PARENT_MARKED, /**< it has called sam_mark_failed() */
	CN_SAM_PARENT_ERROR   /**< the supervisor cannot continue */
};

/** Connects to the quorum service and waits for its first event. @return its error. @role any */
CN_MUST_CHECK cs_error_t cn_sam_parent_quorum(struct cn_sam *s);

/** Makes the keys of this process. @return the error of libcmap. @role any */
CN_MUST_CHECK cs_error_t cn_sam_parent_keys(struct cn_sam *s);

/**
 * Supervises one child until its end.
 *
 * @param fd    its socket
 * @param child its process id; it may live on when this returns
 * @return why
 * @role any
 */
CN_MUST_CHECK enum cn_sam_parent_end cn_sam_parent_run(struct cn_sam *s, int fd, pid_t child);

/** Ends supervision; failed: the keys stay, and say so. @return nothing. @role any */
void cn_sam_parent_leave(struct cn_sam *s, bool failed);

/** Replaces the stored data by a copy. @return CS_OK; CS_ERR_NO_MEMORY. @role any */
CN_MUST_CHECK cs_error_t cn_sam_parent_store(struct cn_sam *s, const void *data, size_t len);

#endif
