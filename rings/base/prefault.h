/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Maps pages before their first use, so that a thread that polls takes no page fault.
 *
 * The kernel does the touching, so the content stays as it is while other threads write it. After
 * an error, and before Linux 5.14, pages come at their first use.
 *
 * A page beyond a memory limit is no error: the kernel kills a process for it, as at any other
 * fault. Whoever maps much must first see that there is room.
 */
#ifndef CN_PREFAULT_H
#define CN_PREFAULT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/mman.h>
#include <unistd.h>

/** The most stack that a step of the data plane takes [bytes]. */
#define CN_PREFAULT_STACK 98304u

/** Maps the pages that hold [len bytes]. @return false: not all of them. @role any */
static inline bool cn_prefault(const void *mem, size_t len, bool writable)
{
	uintptr_t begin = (uintptr_t)mem & ~((uintptr_t)sysconf(_SC_PAGESIZE) - 1);

	return madvise((void *)begin, (uintptr_t)mem + len - begin,
		       writable ? MADV_POPULATE_WRITE : MADV_POPULATE_READ) == 0;
}

/** Maps the stack that the caller's later calls will use, as far as it exists. @role any */
static inline void cn_prefault_stack(void)
{
	uintptr_t page = (uintptr_t)sysconf(_SC_PAGESIZE);
	uintptr_t top = (uintptr_t)__builtin_frame_address(0);

	for (uintptr_t at = top; top - at < CN_PREFAULT_STACK; at -= page) {
		if (!cn_prefault((void *)at, 1, true)) {
			return;
		}
	}
}

#endif
