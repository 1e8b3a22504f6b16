/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tells the service manager the state of the daemon. None of these blocks.
 */
#ifndef CN_SYSTEMD_NOTIFY_H
#define CN_SYSTEMD_NOTIFY_H

/** Clients can be served. @role control */
void cn_notify_ready(void);
/** Both planes make progress; sent every second. @role control */
void cn_notify_alive(void);
/** The daemon waits, which is no fault; to be sent again within a day. @role control */
void cn_notify_waiting(void);
/** The daemon is stopping. @role control */
void cn_notify_stopping(void);

#endif
