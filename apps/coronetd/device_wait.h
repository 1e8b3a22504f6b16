/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The daemon's wait for a device that comes after its start, as an InfiniBand port's address does
 * behind a slow subnet manager. The frames are sized by the device, so nothing opens before it.
 */
#ifndef CN_DEVICE_WAIT_H
#define CN_DEVICE_WAIT_H

#include <stdbool.h>

/**
 * Logs what is missing, if that has changed, and sleeps until the next attempt. The signals that
 * stop the daemon are blocked.
 *
 * @return false if such a signal is pending
 * @role control
 */
bool cn_device_wait(const char *missing);

/** @return whether a signal has ended the wait. @role control */
bool cn_device_wait_was_stopped(void);

#endif
