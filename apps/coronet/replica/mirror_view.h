/* SPDX-License-Identifier: BSD-3-Clause */
/* The files of a directory whose names have a prefix, as a directory of their own. */
#ifndef CN_MIRROR_VIEW_H
#define CN_MIRROR_VIEW_H

#include "ipc-shm/replication/disk_log/fs.h"

struct cn_mirror_view {
	struct cn_fs fs;
	struct cn_fs *base; /**< its owner holds the lock */
	const char *prefix; /**< of at most 8 characters; it may change if the files are renamed */
};

/** The view must stay in place while it is used. @role owner */
void cn_mirror_view_init(struct cn_mirror_view *view, struct cn_fs *base_fs, const char *prefix);

#endif
