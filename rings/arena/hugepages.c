/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the host tells of its hugepages; called when arenas and shared objects are made. Cold.
 */
#include "rings/arena/hugepages.h"

#include <stdio.h>

const char *cn_hugepages_name(enum cn_hugepages_kind kind)
{
	static const char *const names[] = {
		[CN_HUGEPAGES_PLAIN] = "normal pages",
		[CN_HUGEPAGES_MEMFD] = "hugepages (memfd)",
		[CN_HUGEPAGES_LIB] = "hugepages (libhugetlbfs)",
	};

	return (size_t)kind < CN_ARRAY_LEN(names) ? names[kind] : "?";
}

void cn_hugepages_info(struct cn_hugepages_info *ret)
{
	FILE *file = fopen("/proc/meminfo", "re");
	size_t n_free = 0;
	size_t n_promised = 0;
	size_t kib = 0;
	char line[128];

	*ret = (struct cn_hugepages_info){0};
	if (file == NULL) {
		return;
	}
	while (fgets(line, sizeof line, file) != NULL) {
		/* A line matches one of them at most; the others leave their values alone. */
		(void)sscanf(line, "HugePages_Free: %zu", &n_free);
		(void)sscanf(line, "HugePages_Rsvd: %zu", &n_promised);
		(void)sscanf(line, "Hugepagesize: %zu kB", &kib);
	}
	(void)fclose(file); /* read only */
	ret->size = kib * 1024;
	ret->n_free = n_free > n_promised ? n_free - n_promised : 0;
}
