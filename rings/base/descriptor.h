/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Closes a file descriptor that a half-built object may lack. Not for files that were written:
 * their errors matter.
 */
#ifndef CN_DESCRIPTOR_H
#define CN_DESCRIPTOR_H

#include <unistd.h>

/** Closes *fd unless it is negative, and leaves -1 there. @role any */
static inline void cn_descriptor_close(int *fd)
{
	if (*fd >= 0) {
		(void)close(*fd); /* nothing to flush */
	}
	*fd = -1;
}

#endif
