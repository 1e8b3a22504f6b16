/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Asks the kernel for a time slice; see slice.h.
 */
#include "rings/wake/slice.h"

#include "rings/base/time.h"

#include <sched.h>
#include <stdint.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#define SHORTEST CN_US(100)

/** The kernel's struct sched_attr, first version; its header has a struct sched_param that libc's
 * has, too. */
struct sched_attr_v0 {
	uint32_t size;
	uint32_t policy;
	uint64_t flags;
	int32_t nice;
	uint32_t priority;
	uint64_t runtime; /**< the slice [ns]; 0: the default */
	uint64_t deadline;
	uint64_t period;
};

void cn_slice_ask(enum cn_slice slice)
{
	const struct sched_attr_v0 attr = {.size = sizeof attr,
		.policy = SCHED_OTHER,
		.nice = getpriority(PRIO_PROCESS, 0),
		.runtime = slice == CN_SLICE_SHORT ? SHORTEST : 0};

	if (sched_getscheduler(0) == SCHED_OTHER) {            /* else somebody else has decided */
		(void)syscall(SYS_sched_setattr, 0, &attr, 0); /* refused: as it was */
	}
}
