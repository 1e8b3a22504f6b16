/* SPDX-License-Identifier: BSD-3-Clause */
/* A process's control groups and its room for memory, over a tree like /proc and /sys. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "controlplane/config/cgroup.h"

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

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(
			the_tightest_limit_on_the_path_counts, make_root, remove_root),
		cmocka_unit_test_setup_teardown(
			version_1_has_the_controller_on_a_hybrid_host, make_root, remove_root),
		cmocka_unit_test_setup_teardown(
			a_container_sees_its_group_at_the_top, make_root, remove_root),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
