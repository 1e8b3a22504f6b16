/* SPDX-License-Identifier: BSD-3-Clause */
/* Recognises the file systems of fs_caveat.h. */
#include "ipc-shm/replication/disk_log/fs_caveat.h"

#include <linux/magic.h>
#include <mntent.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/vfs.h>

/* Linux's headers have these from 5.17 on. */
#define MAGIC_CIFS 0xff534d42u
#define MAGIC_SMB2 0xfe534d42u

/** Only the table of mounts shows an overlay's options. */
static bool is_volatile_overlay(int fd)
{
	struct stat directory;
	FILE *mounts = fstat(fd, &directory) == 0 ? setmntent("/proc/self/mounts", "re") : NULL;
	struct mntent mount;
	char line[8192];
	bool found = false;

	if (mounts == NULL) {
		return false;
	}
	while (!found && getmntent_r(mounts, &mount, line, sizeof line) != NULL) {
		struct stat root;

		found = strcmp(mount.mnt_type, "overlay") == 0 &&
			(hasmntopt(&mount, "volatile") != NULL ||
				hasmntopt(&mount, "fsync=volatile") != NULL) &&
			stat(mount.mnt_dir, &root) == 0 && root.st_dev == directory.st_dev;
	}
	(void)endmntent(mounts);
	return found;
}

enum cn_fs_caveat cn_fs_caveat_of(int fd)
{
	struct statfs fs;

	switch (fstatfs(fd, &fs) == 0 ? (uint32_t)fs.f_type : 0) {
	case TMPFS_MAGIC:
	case RAMFS_MAGIC:
		return CN_CAVEAT_MEMORY;
	case OVERLAYFS_SUPER_MAGIC:
		return is_volatile_overlay(fd) ? CN_CAVEAT_VOLATILE : CN_CAVEAT_NONE;
	case NFS_SUPER_MAGIC:
	case MAGIC_CIFS:
	case MAGIC_SMB2:
		return CN_CAVEAT_NETWORK;
	default:
		return CN_CAVEAT_NONE;
	}
}
