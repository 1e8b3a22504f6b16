/* SPDX-License-Identifier: BSD-3-Clause */
/* Keeps pthread_cancel() from ending an application's thread in one of Coronet's system calls. */
#ifndef CN_CANCEL_H
#define CN_CANCEL_H

#include <pthread.h>

/** Defers cancellation. @return the argument for cn_cancel_on() @role any */
static inline int cn_cancel_off(void)
{
	int before = PTHREAD_CANCEL_ENABLE;

	(void)pthread_setcancelstate(PTHREAD_CANCEL_DISABLE, &before); /* a valid state */
	return before;
}

/** The thread can be cancelled again if it could before. @return nothing @role any */
static inline void cn_cancel_on(int before)
{
	(void)pthread_setcancelstate(before, NULL); /* a valid state */
}

#endif
