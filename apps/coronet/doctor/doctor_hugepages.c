/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The check of free hugepages. DPDK takes pages of every size that sysfs lists, while
 * vm.nr_hugepages counts those of the default size: 2 MiB or 1 GiB on x86, 512 MiB on arm64 with
 * pages of 64 KiB.
 */
#include "apps/coronet/doctor/doctor_hugepages.h"

#include <dirent.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define HUGE_DIR    "/sys/kernel/mm/hugepages"
#define SIZE_PREFIX "hugepages-"
/** Advised beyond DPDK's memory, for the queues of clients [MiB]. */
#define SPARE_MIB 128u

/** @return a count of the pages of one size, as free_hugepages */
static uint64_t count_of(const struct cn_doctor *x, uint64_t page_kib, const char *what)
{
	char line[CN_DOCTOR_LINE];

	(void)cn_doctor_read(x, line, HUGE_DIR "/" SIZE_PREFIX "%" PRIu64 "kB/%s", page_kib, what);
	return strtoull(line, NULL, 10);
}

static uint64_t free_kib(const struct cn_doctor *x)
{
	char path[CN_DOCTOR_PATH];
	const struct dirent *e;
	uint64_t sum = 0;
	DIR *d;

	(void)snprintf(path, sizeof path, "%s" HUGE_DIR, x->p->root);
	d = opendir(path);
	if (d == NULL) {
		return 0;
	}
	while ((e = readdir(d)) != NULL) {
		if (strncmp(e->d_name, SIZE_PREFIX, strlen(SIZE_PREFIX)) == 0) {
			uint64_t page_kib = strtoull(e->d_name + strlen(SIZE_PREFIX), NULL, 10);
			sum += page_kib * count_of(x, page_kib, "free_hugepages");
		}
	}
	(void)closedir(d);
	return sum;
}

static uint64_t default_page_kib(const struct cn_doctor *x)
{
	char line[CN_DOCTOR_LINE];
	uint64_t kib;

	(void)cn_doctor_read_field(x, "/proc/meminfo", "Hugepagesize:", line);
	kib = strtoull(line, NULL, 10);
	return kib != 0 ? kib : 2048;
}

void cn_doctor_hugepages(struct cn_doctor *x)
{
	uint64_t want_mib = x->p->hugepages_mib;
	uint64_t free_mib = free_kib(x) / 1024;
	uint64_t page_kib = default_page_kib(x);
	uint64_t pages;

	if (want_mib == 0) {
		return;
	}
	if (free_mib >= want_mib) {
		cn_doctor_say(x, true, "hugepages: %" PRIu64 " MiB free, %" PRIu64 " MiB needed",
			free_mib, want_mib);
		return;
	}
	/* The setting is a total, so it includes the pages that other programs hold. */
	pages = count_of(x, page_kib, "nr_hugepages") +
		((want_mib - free_mib + SPARE_MIB) * 1024 + page_kib - 1) / page_kib;
	cn_doctor_say(x, !x->p->hugepages_required,
		"hugepages: %" PRIu64 " MiB free, %" PRIu64
		" MiB %s: `sysctl vm.nr_hugepages=%" PRIu64 "` (pages of %" PRIu64
		" MiB), or hugepages=%" PRIu64 " on the kernel command line",
		free_mib, want_mib,
		x->p->hugepages_required ? "needed" : "are optional, and would save TLB misses",
		pages, page_kib / 1024, pages);
}
