/* SPDX-License-Identifier: BSD-3-Clause */
/* A process's control groups and what they leave it, over a tree like /proc and /sys. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "rings/process/cgroup.h"
#include "rings/process/hugepage_room.h"

#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define V2 "/sys/fs/cgroup"
#define V1 "/sys/fs/cgroup/memory"

static char root[64];

/** Writes a file below the root, with the folders that lead there. */
static void put(const char *rel, const char *text)
{
	char path[256];

	(void)snprintf(path, sizeof path, "%s%s", root, rel);
	for (char *s = path + strlen(root) + 1; (s = strchr(s, '/')) != NULL; s++) {
		*s = '\0';
		(void)mkdir(path, 0700); /* it may be there */
		*s = '/';
	}
	FILE *f = fopen(path, "w");
	assert_non_null(f);
	(void)fprintf(f, "%s\n", text);
	assert_int_equal(fclose(f), 0);
}

static int make_root(void **state)
{
	(void)state;
	(void)snprintf(root, sizeof root, "/tmp/coronet-cgroup-XXXXXX");
	return mkdtemp(root) == NULL;
}

static int remove_one(const char *path, const struct stat *st, int kind, struct FTW *ftw)
{
	(void)st;
	(void)kind;
	(void)ftw;
	return remove(path);
}

static int remove_root(void **state)
{
	(void)state;
	return nftw(root, remove_one, 8, FTW_DEPTH | FTW_PHYS);
}

static void expect_room(uint64_t bytes, const char *limit)
{
	struct cn_memory_room room = cn_cgroup_memory_room(root);

	assert_int_equal(room.bytes, bytes);
	assert_non_null(strstr(room.limit, limit));
}

static void the_tightest_limit_on_the_path_counts(void **state)
{
	(void)state;
	expect_room(UINT64_MAX, "host");
	put("/proc/meminfo", "MemTotal:  99 kB\nMemFree: 1 kB\nMemAvailable:      10 kB");
	put("/proc/self/cgroup", "0::/a/b:c");
	put(V2 "/a/b:c/memory.max", "max");
	put(V2 "/a/b:c/memory.high", "max");
	put(V2 "/a/b:c/memory.current", "1000");
	expect_room(10240, "host");
	put(V2 "/a/b:c/memory.max", "9000");
	expect_room(8000, "memory.max");
	put(V2 "/a/memory.high", "12000");
	put(V2 "/a/memory.current", "7000");
	expect_room(5000, "memory.high");
	put(V2 "/a/memory.stat", "active_file 4000\ninactive_file 500");
	expect_room(5500, "memory.high");
	put(V2 "/a/memory.current", "13000");
	expect_room(0, "memory.high");
}

static void version_1_has_the_controller_on_a_hybrid_host(void **state)
{
	static const char *const files[] = {"5:cpu,cpuacct:/x\n4:memory:/a\n0::/a",
		"0::/a\nnonsense\n4:blkio,memory:/a\n3:memoryx:/x"};

	(void)state;
	put(V2 "/a/memory.max", "1");
	put(V1 "/memory.limit_in_bytes", "9223372036854771712");
	put(V1 "/a/memory.limit_in_bytes", "9000");
	put(V1 "/a/memory.usage_in_bytes", "3000");
	put(V1 "/a/memory.stat", "inactive_file 1\ntotal_inactive_file 1000");
	for (size_t i = 0; i < sizeof files / sizeof *files; i++) {
		put("/proc/self/cgroup", files[i]);
		expect_room(7000, "memory.limit_in_bytes");
	}
}

static void a_container_sees_its_group_at_the_top(void **state)
{
	(void)state;
	put("/sys/fs/memory.max", "1");
	put(V2 "/memory.max", "5000");
	put("/proc/self/cgroup", "0::/");
	expect_room(5000, "memory.max");
	put(V1 "/memory.limit_in_bytes", "6000");
	put("/proc/self/cgroup", "4:memory:/docker/abc");
	expect_room(6000, "memory.limit_in_bytes");
}

#define PAGES "/sys/kernel/mm/hugepages/hugepages-"

/** @param refusal a part of it; NULL: the pages can be had */
static void expect_hugepages(uint64_t mib, const char *refusal)
{
	struct cn_hugepage_room room;

	assert_int_equal(
		cn_hugepage_room(root, mib, CN_HUGEPAGE_ANY_SIZE, false, &room), refusal == NULL);
	assert_non_null(strstr(room.refusal, refusal != NULL ? refusal : ""));
}

static void hugepages_count_in_the_sizes_that_dpdk_would_take(void **state)
{
	(void)state;
	put("/proc/self/cgroup", "0::/pod/a");
	put(PAGES "2048kB/free_hugepages", "1024");
	put(PAGES "1048576kB/free_hugepages", "2");
	put(V2 "/pod/hugetlb.1GB.max", "0");
	put(V2 "/pod/a/hugetlb.2MB.max", "max");
	expect_hugepages(256, NULL);
	expect_hugepages(1024, "/pod/hugetlb.1GB.max");
	put(V2 "/pod/a/hugetlb.2MB.rsvd.max", "268435456");
	expect_hugepages(256, NULL);
	put(V2 "/pod/a/hugetlb.2MB.rsvd.current", "2097152");
	expect_hugepages(256, "254 MiB of the 256 MiB");
	put(PAGES "2048kB/resv_hugepages", "1000");
	expect_hugepages(256, "hugetlb.1GB.max");
	put("/proc/self/cgroup", "3:hugetlb:/a\n0::/pod/a");
	expect_hugepages(256, NULL);
	put(V2 "/hugetlb/a/hugetlb.1GB.limit_in_bytes", "0");
	expect_hugepages(256, "hugetlb.1GB.limit_in_bytes");
}

static void hugepages_count_only_in_the_sizes_of_the_mount(void **state)
{
	const uint64_t gib = 1u << 20;
	struct cn_hugepage_room room;

	(void)state;
	put("/proc/self/cgroup", "0::/");
	put(PAGES "2048kB/free_hugepages", "1024");
	put(PAGES "1048576kB/free_hugepages", "1");
	put(V2 "/hugetlb.2MB.max", "0");
	expect_hugepages(256, "hugetlb.2MB.max");
	assert_true(cn_hugepage_room(root, 256, gib, false, &room));
	assert_false(cn_hugepage_room(root, 1025, gib, false, &room));
	assert_non_null(strstr(room.refusal, "--pool-pages-min 1GB:+1`"));
}

static void hugepages_on_demand_count(void **state)
{
	(void)state;
	put(PAGES "2048kB/nr_overcommit_hugepages", "130");
	put(PAGES "2048kB/surplus_hugepages", "2");
	expect_hugepages(256, NULL);
	expect_hugepages(258, "");
}

static void a_quota_throttles_unless_it_exceeds_the_spinning_threads(void **state)
{
	char why[CN_CGROUP_WHY_MAX];

	(void)state;
	put("/proc/self/cgroup", "0::/a/b");
	put(V2 "/a/b/cpu.max", "max 100000");
	put(V2 "/a/cpu.max", "150000 100000");
	assert_false(cn_cgroup_throttles(root, 1, why, sizeof why));
	assert_true(cn_cgroup_throttles(root, 2, why, sizeof why));
	assert_non_null(strstr(why, "150000 us of CPU time in every 100000 us"));
	put("/proc/self/cgroup", "2:cpu,cpuacct:/a");
	put(V2 "/cpu/a/cpu.cfs_quota_us", "500");
	put(V2 "/cpu/a/cpu.cfs_period_us", "1000");
	assert_false(cn_cgroup_throttles(root, 0, why, sizeof why));
	assert_true(cn_cgroup_throttles(root, 1, why, sizeof why));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(
			the_tightest_limit_on_the_path_counts, make_root, remove_root),
		cmocka_unit_test_setup_teardown(
			version_1_has_the_controller_on_a_hybrid_host, make_root, remove_root),
		cmocka_unit_test_setup_teardown(
			a_container_sees_its_group_at_the_top, make_root, remove_root),
		cmocka_unit_test_setup_teardown(
			hugepages_count_in_the_sizes_that_dpdk_would_take, make_root, remove_root),
		cmocka_unit_test_setup_teardown(
			a_quota_throttles_unless_it_exceeds_the_spinning_threads, make_root,
			remove_root),
		cmocka_unit_test_setup_teardown(
			hugepages_count_only_in_the_sizes_of_the_mount, make_root, remove_root),
		cmocka_unit_test_setup_teardown(hugepages_on_demand_count, make_root, remove_root),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
