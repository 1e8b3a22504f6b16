/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Waiting for the key that quits a full-screen command.
 */
#ifndef CN_KEYBOARD_H
#define CN_KEYBOARD_H

#include "rings/base/time.h"

#include <stdbool.h>

/**
 * Sleeps until the timeout expires, `q` is pressed, or a signal stops or kills the process.
 *
 * Keys are read only if the process is in the foreground of a terminal that is both its standard
 * input and output, so a pager or the shell keeps its input. Line editing and echo are off only
 * during the call: they are restored before it returns, and before SIGHUP, SIGINT, SIGQUIT, SIGTERM
 * or SIGTSTP takes effect.
 *
 * @param timeout [ns]
 * @return true if `q` was pressed
 * @role any
 */
bool cn_keyboard_wait_quit(cn_ns timeout);

#endif
