/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Whether this process can have an amount of hugepages. The host must have them free, and the
 * process's control groups must allow them. The daemon's start and `coronet doctor` both ask here,
 * so that they agree.
 */
#ifndef CN_HUGEPAGE_ROOM_H
#define CN_HUGEPAGE_ROOM_H

#include <stdbool.h>
#include <stdint.h>

struct cn_hugepage_room {
	uint64_t free_mib; /**< on the host, of all sizes, and promised to nobody */
	/** If that is too little: the value of vm.nr_hugepages that would do, and their size. */
	uint64_t advised_pages, page_kib;
	/** If it is enough, but not for this process: the cause and the remedy. Otherwise empty. */
	char refusal[384];
};

/**
 * Chooses sizes of pages as DPDK does, and compares each with the limits.
 *
 * @param root      where proc and sys are: "" on a host
 * @param may_probe take the pages for a moment, as a start would for good. Only that shows the
 *                  limits of the groups above a container's own, which it cannot see
 * @return true if the process can have `mib` MiB
 * @role any
 */
bool cn_hugepage_room(const char *root, uint64_t mib, bool may_probe, struct cn_hugepage_room *ret);

#endif
