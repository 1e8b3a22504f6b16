/* SPDX-License-Identifier: BSD-3-Clause */
/* A thread's NUMA node; see numa.h. libc has no functions for these system calls. */
#include "rings/process/numa.h"

#include "rings/process/cpu_list.h"

#include <errno.h>
#include <linux/mempolicy.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#define NODES_DIR "/sys/devices/system/node/"
/* A set of NUMA nodes is kept in a cpu_set_t. The kernel wants the number of its bits plus 1. */
#define MASK_BITS (CPU_SETSIZE + 1UL)

static bool read_list(const char *path, cpu_set_t *set)
{
	FILE *f = fopen(path, "re");
	char text[4096];

	if (f == NULL) {
		return false;
	}
	bool is_read = fscanf(f, "%4095s", text) == 1;
	(void)fclose(f); /* only read */
	return is_read && cn_cpu_list_parse(text, set);
}

static bool has_cpus(unsigned node, const cpu_set_t *cpus)
{
	char path[64];
	cpu_set_t own;

	(void)snprintf(path, sizeof path, NODES_DIR "node%u/cpulist", node);
	if (!read_list(path, &own)) {
		return false;
	}
	CPU_AND(&own, &own, cpus);
	return CPU_EQUAL(&own, cpus);
}

/** Reads the nodes that have memory. @return false if there is no choice among them */
static bool read_nodes(cpu_set_t *nodes)
{
	return read_list(NODES_DIR "has_memory", nodes) && CPU_COUNT(nodes) > 1;
}

int cn_numa_node_of(const cpu_set_t *cpus)
{
	cpu_set_t nodes;

	if (CPU_COUNT(cpus) == 0 || !read_nodes(&nodes)) {
		return CN_NUMA_NONE;
	}
	for (unsigned node = 0; node < CPU_SETSIZE; node++) {
		if (CPU_ISSET(node, &nodes) && has_cpus(node, cpus)) {
			return (int)node;
		}
	}
	return CN_NUMA_NONE;
}

/** @return the mode of the calling thread's policy; the default mode if the call fails */
static int get_policy(cpu_set_t *nodes)
{
	int mode = MPOL_DEFAULT;

	CPU_ZERO(nodes);
	(void)syscall(SYS_get_mempolicy, &mode, nodes, MASK_BITS, NULL, 0UL);
	return mode;
}

int cn_numa_prefer(int node)
{
	cpu_set_t nodes;

	/* The mode does not show that anybody chose a policy: DPDK's start leaves MPOL_LOCAL
	 * behind. */
	(void)get_policy(&nodes);
	if (CPU_COUNT(&nodes) != 0) {
		return 0;
	}
	CPU_SET((unsigned)node, &nodes);
	return syscall(SYS_set_mempolicy, MPOL_PREFERRED, &nodes, MASK_BITS) == 0 ? 0 : -errno;
}

int cn_numa_preferred(void)
{
	cpu_set_t nodes;
	bool prefers = get_policy(&nodes) == MPOL_PREFERRED;

	for (unsigned node = 0; prefers && node < CPU_SETSIZE; node++) {
		if (CPU_ISSET(node, &nodes)) {
			return (int)node;
		}
	}
	return CN_NUMA_NONE;
}

void cn_numa_share_preference(int fd, size_t len)
{
	cpu_set_t nodes;
	void *mem = get_policy(&nodes) == MPOL_PREFERRED
			    ? mmap(NULL, len, PROT_NONE, MAP_SHARED, fd, 0)
			    : MAP_FAILED;

	/* The file keeps the policy. Without it each page lies where it is first touched. */
	if (mem != MAP_FAILED) {
		(void)syscall(SYS_mbind, mem, len, (long)MPOL_PREFERRED, &nodes, MASK_BITS, 0U);
		(void)munmap(mem, len); /* our own mapping */
	}
}

/* With CAP_SYS_NICE, migrate_pages() would also move the libraries that other processes use. */
void cn_numa_move_process(void)
{
	cpu_set_t nodes;
	FILE *maps = get_policy(&nodes) == MPOL_PREFERRED ? fopen("/proc/self/maps", "re") : NULL;
	char *line = NULL;
	size_t cap = 0;

	if (maps == NULL) {
		return;
	}
	while (getline(&line, &cap, maps) > 0) {
		char *rest;
		unsigned long begin = strtoul(line, &rest, 16);
		unsigned long end = strtoul(rest + 1, &rest, 16);

		if (strncmp(rest, " rw-p", 5) == 0) {
			(void)syscall(SYS_mbind, begin, end - begin, (long)MPOL_PREFERRED, &nodes,
				MASK_BITS, MPOL_MF_MOVE); /* or else the pages stay */
		}
	}
	free(line);
	(void)fclose(maps); /* only read */
}
