/* SPDX-License-Identifier: BSD-3-Clause */
/* The hugepages that this process can have; see hugepage_room.h. */
#include "rings/process/hugepage_room.h"

#include "rings/base/bits.h"
#include "rings/process/cgroup.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <linux/magic.h>
#include <linux/memfd.h>
#include <mntent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/vfs.h>
#include <unistd.h>

#define SIZES_DIR   "/sys/kernel/mm/hugepages"
#define SIZE_PREFIX "hugepages-"
/** No architecture offers more sizes. */
#define SIZES_MAX 8u
/** Advised beyond what is asked for, for the queues of clients [MiB]. */
#define SPARE_MIB 128u

/** The host's pages of one size. */
struct pool {
	uint64_t page_kib;
	uint64_t n_free;
};

/** @return a count of the pages of one size, such as free_hugepages; 0 if the host has none */
static uint64_t count_of(const char *root, uint64_t page_kib, const char *what)
{
	char name[128];

	(void)snprintf(
		name, sizeof name, SIZES_DIR "/" SIZE_PREFIX "%" PRIu64 "kB/%s", page_kib, what);
	int64_t n = cn_cgroup_number(root, name, "");
	return n > 0 ? (uint64_t)n : 0;
}

/** DPDK counts the pages that the kernel may add on demand only if none is free. */
static uint64_t count_available(const char *root, uint64_t page_kib)
{
	uint64_t n = count_of(root, page_kib, "free_hugepages");
	uint64_t n_taken =
		count_of(root, page_kib, n != 0 ? "resv_hugepages" : "surplus_hugepages");

	n = n != 0 ? n : count_of(root, page_kib, "nr_overcommit_hugepages");
	return n - CN_MIN(n, n_taken);
}

static int largest_first(const void *a, const void *b)
{
	const struct pool *x = a;
	const struct pool *y = b;

	return (x->page_kib < y->page_kib) - (x->page_kib > y->page_kib);
}

/** @return the number of pools */
static size_t read_pools(const char *root, uint64_t sizes, struct pool pools[SIZES_MAX])
{
	char path[PATH_MAX];
	struct dirent **entries = NULL;
	size_t n = 0;

	(void)snprintf(path, sizeof path, "%s" SIZES_DIR, root);
	for (int i = scandir(path, &entries, NULL, NULL); i-- > 0; free(entries[i])) {
		const char *name = entries[i]->d_name;
		bool is_size = strncmp(name, SIZE_PREFIX, strlen(SIZE_PREFIX)) == 0;
		uint64_t kib = is_size ? strtoull(name + strlen(SIZE_PREFIX), NULL, 10) : 0;

		if (kib != 0 && n < SIZES_MAX &&
			(sizes == CN_HUGEPAGE_ANY_SIZE || (sizes & kib) != 0)) {
			pools[n++] = (struct pool){kib, count_available(root, kib)};
		}
	}
	free(entries);
	qsort(pools, n, sizeof *pools, largest_first);
	return n;
}

/** vm.nr_hugepages is a total of the default size, so it includes what other programs hold. */
static void advise(const char *root, uint64_t lacking_mib, struct cn_hugepage_room *room)
{
	int64_t kib = cn_cgroup_number(root, "/proc/meminfo", "Hugepagesize:");

	room->page_kib = kib > 0 ? (uint64_t)kib : 2048;
	room->advised_pages =
		count_of(root, room->page_kib, "nr_hugepages") +
		((lacking_mib + SPARE_MIB) * 1024 + room->page_kib - 1) / room->page_kib;
}

/** Writes the size of a page as the files of control groups spell it. */
static void name_size(uint64_t page_kib, char *ret, size_t cap)
{
	unsigned unit = page_kib >= 1u << 20 ? 2 : page_kib >= 1u << 10;

	(void)snprintf(ret, cap, "%" PRIu64 "%cB", page_kib >> (10 * unit), "KMG"[unit]);
}

/** vm.nr_hugepages reserves no pages of another size than the default. */
static void advise_size(uint64_t page_kib, uint64_t lacking_mib, struct cn_hugepage_room *room)
{
	char size[24];

	name_size(page_kib, size, sizeof size);
	(void)snprintf(room->refusal, sizeof room->refusal,
		"only %" PRIu64 " MiB are free in the pages of DPDK's hugetlbfs: reserve more with "
		"`hugeadm --pool-pages-min %s:+%" PRIu64 "`",
		room->free_mib, size, (lacking_mib * 1024 + page_kib - 1) / page_kib);
}

/** A group limits the pages in use, and also those that are reserved for later. */
static bool group_allows(
	const struct cn_cgroup *g, const char *size, uint64_t bytes, struct cn_hugepage_room *room)
{
	static const char *const kinds[] = {"", "rsvd."};

	for (size_t i = 0; i < CN_ARRAY_LEN(kinds); i++) {
		char limit_file[64];
		char usage_file[64];

		(void)snprintf(limit_file, sizeof limit_file, "hugetlb.%s.%s%s", size, kinds[i],
			g->is_v2 ? "max" : "limit_in_bytes");
		(void)snprintf(usage_file, sizeof usage_file, "hugetlb.%s.%s%s", size, kinds[i],
			g->is_v2 ? "current" : "usage_in_bytes");
		int64_t limit = cn_cgroup_number(g->dir, limit_file, "");
		int64_t used = cn_cgroup_number(g->dir, usage_file, "");
		uint64_t left = limit > used ? (uint64_t)(limit - CN_MAX(used, 0)) : 0;

		if (limit >= 0 && left < bytes) {
			(void)snprintf(room->refusal, sizeof room->refusal,
				"the control group leaves this process %" PRIu64
				" MiB of the %" PRIu64
				" MiB that it needs in pages of %s: raise %.120s%s",
				left >> 20, bytes >> 20, size, g->dir, limit_file);
			return false;
		}
	}
	return true;
}

/** Only a lack of pages counts as a refusal, since other errors say nothing about DPDK's way. */
static bool kernel_grants(uint64_t page_kib, uint64_t bytes)
{
	struct rlimit file_size;
	unsigned shift = (unsigned)__builtin_ctzll(page_kib) + 10;

	if (getrlimit(RLIMIT_FSIZE, &file_size) != 0 || file_size.rlim_cur < bytes) {
		return true; /* the probe would die of SIGXFSZ */
	}
	int fd = memfd_create("coronet-probe", MFD_CLOEXEC | MFD_HUGETLB | shift << MFD_HUGE_SHIFT);

	if (fd < 0) {
		return true;
	}
	bool refused =
		fallocate(fd, 0, 0, (off_t)bytes) != 0 && (errno == ENOSPC || errno == ENOMEM);
	(void)close(fd); /* this gives the pages back */
	return !refused;
}

static bool may_take(const char *root, bool may_probe, uint64_t page_kib, uint64_t n,
	struct cn_hugepage_room *room)
{
	uint64_t bytes = n * page_kib * 1024;
	struct cn_cgroup g;
	char size[24];

	name_size(page_kib, size, sizeof size);
	for (bool more = cn_cgroup_find(root, "hugetlb", &g); more; more = cn_cgroup_up(&g)) {
		if (!group_allows(&g, size, bytes, room)) {
			return false;
		}
	}
	if (may_probe && !kernel_grants(page_kib, bytes)) {
		(void)snprintf(room->refusal, sizeof room->refusal,
			"the kernel refuses this process %" PRIu64 " MiB in pages of %s: raise the "
			"hugepages of its container or pod, and check its cpuset.mems",
			bytes >> 20, size);
		return false;
	}
	return true;
}

bool cn_hugepage_room(const char *root, uint64_t mib, uint64_t sizes, bool may_probe,
	struct cn_hugepage_room *ret)
{
	struct pool pools[SIZES_MAX];
	size_t n_pools = read_pools(root, sizes, pools);
	uint64_t wanted_kib = mib * 1024;
	uint64_t smaller_kib = 0;

	for (size_t i = 0; i < n_pools; i++) {
		smaller_kib += pools[i].n_free * pools[i].page_kib;
	}
	*ret = (struct cn_hugepage_room){.free_mib = smaller_kib / 1024};
	if (ret->free_mib < mib) {
		advise(root, mib - ret->free_mib, ret);
		if (sizes != CN_HUGEPAGE_ANY_SIZE && (sizes & ret->page_kib) == 0) {
			advise_size(sizes & -sizes, mib - ret->free_mib, ret);
		}
		return false;
	}
	/* DPDK fills whole pages of each size, and begins another only if smaller ones won't do. */
	for (const struct pool *p = pools; p < pools + n_pools && wanted_kib != 0; p++) {
		uint64_t n = CN_MIN(wanted_kib / p->page_kib, p->n_free);

		smaller_kib -= p->n_free * p->page_kib;
		n += n < p->n_free && wanted_kib - n * p->page_kib > smaller_kib;
		wanted_kib -= CN_MIN(wanted_kib, n * p->page_kib);
		if (n != 0 && !may_take(root, may_probe, p->page_kib, n, ret)) {
			return false;
		}
		ret->sizes |= n != 0 ? p->page_kib : 0;
	}
	return true;
}

static uint64_t size_at(const char *dir)
{
	struct statfs fs;

	return statfs(dir, &fs) == 0 && fs.f_type == HUGETLBFS_MAGIC ? (uint64_t)fs.f_bsize / 1024
								     : 0;
}

uint64_t cn_hugepage_room_sizes(const char *dir)
{
	FILE *mounts = *dir == '\0' ? setmntent("/proc/mounts", "re") : NULL;
	char line[PATH_MAX];
	struct mntent m;
	uint64_t sizes = 0;

	if (mounts == NULL) {
		return size_at(dir);
	}
	while (getmntent_r(mounts, &m, line, sizeof line) != NULL) {
		sizes |= strcmp(m.mnt_type, "hugetlbfs") == 0 ? size_at(m.mnt_dir) : 0;
	}
	(void)endmntent(mounts); /* always 1 */
	return sizes;
}

uint64_t cn_hugepage_room_on_node(int node, uint64_t sizes)
{
	struct pool pools[SIZES_MAX];
	size_t n_pools = read_pools("", sizes, pools);
	uint64_t kib = 0;

	for (const struct pool *p = pools; p < pools + n_pools; p++) {
		char name[128];

		(void)snprintf(name, sizeof name,
			"node%d/hugepages/" SIZE_PREFIX "%" PRIu64 "kB/free_hugepages", node,
			p->page_kib);
		int64_t n = cn_cgroup_number("/sys/devices/system/node/", name, "");
		kib += n > 0 ? CN_MIN((uint64_t)n, p->n_free) * p->page_kib : 0;
	}
	return kib / 1024;
}
