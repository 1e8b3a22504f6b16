/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads a list of CPUs as taskset and the kernel write it, such as "0,4-7". */
#ifndef CN_CPU_LIST_H
#define CN_CPU_LIST_H

#include <ctype.h>
#include <sched.h>
#include <stdbool.h>
#include <stdlib.h>

/** @return false if the text is no such list, or names a CPU beyond CPU_SETSIZE. @role any */
static inline bool cn_cpu_list_parse(const char *list, cpu_set_t *cpus)
{
	CPU_ZERO(cpus);
	while (isdigit((unsigned char)*list)) {
		char *end;
		const unsigned long first = strtoul(list, &end, 10);
		const unsigned long last = *end == '-' && isdigit((unsigned char)end[1])
						   ? strtoul(end + 1, &end, 10)
						   : first;

		if (first > last || last >= CPU_SETSIZE) {
			return false;
		}
		for (unsigned long cpu = first; cpu <= last; cpu++) {
			CPU_SET(cpu, cpus);
		}
		if (*end != ',') {
			return *end == '\0';
		}
		list = end + 1;
	}
	return false;
}

#endif
