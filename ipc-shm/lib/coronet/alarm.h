/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A descriptor that is readable when another is, or at a deadline. With it a replica retransmits in
 * time, however long the program's event loop would sleep.
 */
#ifndef CN_ALARM_H
#define CN_ALARM_H

#include "rings/base/bits.h"
#include "rings/base/time.h"

#include <stdbool.h>

struct cn_alarm {
	int fd; /**< an epoll set */
	int timer_fd;
	cn_ns at;
};

#define CN_ALARM_CLOSED ((struct cn_alarm){.fd = -1, .timer_fd = -1})

/** @return false with errno; the alarm is to be closed in any case. @role owner */
CN_MUST_CHECK bool cn_alarm_open(struct cn_alarm *a);

/** Adds another descriptor. @return false with errno. @role owner */
CN_MUST_CHECK bool cn_alarm_watch(const struct cn_alarm *a, int fd);

/** @role owner */
void cn_alarm_close(struct cn_alarm *a);

/** Clears an alarm that has gone off, and has the next come at this time or sooner. @role owner */
void cn_alarm_set(struct cn_alarm *a, cn_ns at);

#endif
