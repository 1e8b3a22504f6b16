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

/** A set of sizes of pages is their sum in KiB, since each is a power of two. */
#define CN_HUGEPAGE_ANY_SIZE UINT64_C(0)

struct cn_hugepage_room {
	uint64_t sizes;    /**< page sizes that were chosen, and that the limits allow */
	uint64_t free_mib; /**< unreserved free pages of those sizes on the host */
	/** If that is too little: the value of vm.nr_hugepages that would do, and their size. */
	uint64_t advised_pages, page_kib;
	/** If that setting would not help: the cause and the remedy. Otherwise empty. */
	char refusal[384];
};

/**
 * Chooses sizes of pages as DPDK does, and compares each with the limits.
 *
 * @param root      where proc and sys are: "" on a host
 * @param sizes     of the pages that count
 * @param may_probe take the pages for a moment, as a start would for good. Only that shows the
 *                  limits of the groups above a container's own, which it cannot see
 * @return true if the process can have `mib` MiB
 * @role any
 */
bool cn_hugepage_room(const char *root, uint64_t mib, uint64_t sizes, bool may_probe,
	struct cn_hugepage_room *ret);

/**
 * Finds the sizes of pages that files on hugetlbfs can have.
 *
 * @param dir where the files are; "": on any mount
 * @return a set of sizes; CN_HUGEPAGE_ANY_SIZE if there is no such mount
 * @role any
 */
uint64_t cn_hugepage_room_sizes(const char *dir);

/** @return what a NUMA node has free in pages of these sizes [MiB]. @role any */
uint64_t cn_hugepage_room_on_node(int node, uint64_t sizes);

#endif
