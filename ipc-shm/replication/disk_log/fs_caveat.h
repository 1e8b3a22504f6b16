/* SPDX-License-Identifier: BSD-3-Clause */
/* File systems on which a replica works, but cannot keep all its promises. */
#ifndef CN_FS_CAVEAT_H
#define CN_FS_CAVEAT_H

/** The numbers travel in the replicas' reports. */
enum cn_fs_caveat {
	CN_CAVEAT_NONE = 0,
	CN_CAVEAT_MEMORY = 1,
	CN_CAVEAT_VOLATILE = 2,
	CN_CAVEAT_NETWORK = 3,
};

/** May block, so call it once. @param fd of a directory; O_PATH will do @return its caveat @role
 * any */
enum cn_fs_caveat cn_fs_caveat_of(int fd);

/** @return what follows "the directory is on"; empty for none, or for an unknown number */
static inline const char *cn_fs_caveat_text(unsigned caveat)
{
	switch (caveat) {
	case CN_CAVEAT_MEMORY:
		return "tmpfs or ramfs, which a reboot empties";
	case CN_CAVEAT_VOLATILE:
		return "a volatile overlay, which ignores syncs";
	case CN_CAVEAT_NETWORK:
		return "NFS or SMB, where the lock does not keep other hosts out";
	default:
		return "";
	}
}

#endif
