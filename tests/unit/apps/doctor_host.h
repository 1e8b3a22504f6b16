/* SPDX-License-Identifier: BSD-3-Clause */
/* A tree that looks like /proc and /sys of a healthy host, for the tests of `coronet doctor`. */
#ifndef CN_TEST_DOCTOR_HOST_H
#define CN_TEST_DOCTOR_HOST_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "apps/coronet/doctor/doctor.h"
#include "controlplane/config/conf.h"

#include <fcntl.h>
#include <ftw.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define ON_A_HOST(f) cmocka_unit_test_setup_teardown(f, healthy, clean)

#define CPU    "/sys/devices/system/cpu"
#define PCI    "/sys/bus/pci/devices/0000:3b:00.0"
#define NETVSC "f8615163-0001-1000-2000-000d3a6f1b2c"

static char root[64];
static char said[8192];

/** Writes a file of one line below the root, with the folders that lead there. */
static inline void put(const char *rel, const char *line)
{
	char path[256];
	FILE *f;

	(void)snprintf(path, sizeof path, "%s%s", root, rel);
	for (char *s = path + strlen(root) + 1; (s = strchr(s, '/')) != NULL; s++) {
		*s = '\0';
		(void)mkdir(path, 0700); /* it may be there */
		*s = '/';
	}
	f = fopen(path, "w");
	assert_non_null(f);
	(void)fprintf(f, "%s\n", line);
	(void)fclose(f);
}

static inline void bind_to(const char *driver)
{
	char path[256];
	char to[64];

	(void)snprintf(path, sizeof path, "%s" PCI "/driver", root);
	(void)snprintf(to, sizeof to, "../../drivers/%s", driver);
	(void)unlink(path); /* it may not be there */
	assert_int_equal(symlink(to, path), 0);
}

/** A host on which all is well for a port of processor 2. */
static inline int healthy(void **state)
{
	(void)state;
	(void)snprintf(root, sizeof root, "/tmp/coronet-doctor-XXXXXX");
	if (mkdtemp(root) == NULL) {
		return -1;
	}
	put("/sys/kernel/mm/hugepages/hugepages-2048kB/free_hugepages", "128");
	put("/sys/devices/system/clocksource/clocksource0/current_clocksource", "tsc");
	put(CPU "/isolated", "1-3");
	put(CPU "/nohz_full", "1-3");
	put(CPU "/cpu2/cpufreq/scaling_governor", "performance");
	put(CPU "/cpu2/topology/thread_siblings_list", "2-3");
	put("/proc/irq/24/effective_affinity_list", "0");
	put("/proc/irq/24/smp_affinity_list", "0-3");
	put("/proc/irq/default_smp_affinity", "f");
	put("/sys/devices/system/node/node1/cpulist", "2-3");
	put(PCI "/numa_node", "1");
	put(PCI "/iommu_group", "");
	put("/dev/vfio/vfio", "");
	bind_to("vfio-pci");
	return 0;
}

static inline int remove_one(const char *path, const struct stat *st, int type, struct FTW *ftw)
{
	(void)st;
	(void)type;
	(void)ftw;
	return remove(path);
}

static inline int clean(void **state)
{
	(void)state;
	return nftw(root, remove_one, 8, FTW_DEPTH | FTW_PHYS);
}

static inline struct cn_doctor_patient patient(void)
{
	return (struct cn_doctor_patient){.root = root,
		.hugepages_mib = 256,
		.hugepages_required = true,
		.process.lockable = UINT64_MAX,
		.n_cores = 1,
		.core[0] = {.cpu = 2, .spins = true, .device = "0000:3b:00.0"}};
}

static inline uint32_t examine(const struct cn_doctor_patient *p)
{
	FILE *f = fmemopen(said, sizeof said, "w");
	uint32_t n;

	assert_non_null(f);
	n = cn_doctor_examine(p, f);
	(void)fclose(f);
	return n;
}

#endif
