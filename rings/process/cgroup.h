/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The control groups of this process and their limits (cgroups(7)), in version 1 or 2, as systemd
 * mounts them. A file that is missing or unreadable sets no limit. Shared by the daemon and
 * `coronet doctor`.
 */
#ifndef CN_CGROUP_H
#define CN_CGROUP_H

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/** One group of one controller. */
struct cn_cgroup {
	char dir[PATH_MAX]; /**< ends with a slash */
	size_t top_len;     /**< so much of dir names the topmost group that is mounted */
	bool is_v2;
};

/**
 * Finds this process's group.
 *
 * @param root       where proc and sys are: "" on a host
 * @param controller such as "cpu", "memory" or "hugetlb"
 * @return false: the process has none
 * @role any
 */
bool cn_cgroup_find(const char *root, const char *controller, struct cn_cgroup *ret);

/** Goes to the parent, whose limits hold too. @return false: there is none. @role any */
bool cn_cgroup_up(struct cn_cgroup *g);

/**
 * Reads a number from the file whose path is `prefix` followed by `name`.
 *
 * @param key what precedes the number on its line; "": the file begins with the number
 * @return -1, which is also Linux's "no limit", if there is none or the file says "max"
 * @role any
 */
int64_t cn_cgroup_number(const char *prefix, const char *name, const char *key);

/** Space for the text of cn_cgroup_throttles() [bytes]. */
#define CN_CGROUP_WHY_MAX 320u

/**
 * Compares the CPU quota with the threads that never sleep. Once they have used it up, the kernel
 * stops the whole process for the rest of each period.
 *
 * @param why [cap] the limit and the remedy, if so
 * @return true if this process's group, or one above it, has no CPU time beyond those threads'
 * @role any
 */
bool cn_cgroup_throttles(const char *root, uint32_t n_spinning, char *why, size_t cap);

/** The memory that a process can still take without being killed or throttled. */
struct cn_memory_room {
	uint64_t bytes;    /**< UINT64_MAX: no limit is known */
	const char *limit; /**< which one leaves the least, for a message; static */
};

/**
 * Looks at the host, and at this process's group and all above it. Inactive pages of files count as
 * free, since the kernel drops them first.
 *
 * @return the least that any of them leaves
 * @role any
 */
struct cn_memory_room cn_cgroup_memory_room(const char *root);

#endif
