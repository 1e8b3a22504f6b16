/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * DPDK's error messages, buffered for the control thread. A driver returns a bare error number and
 * writes the cause to DPDK's log, from any thread. There is one buffer per process; messages that
 * do not fit are dropped, since later ones mostly follow from the first.
 */
#ifndef CN_EAL_LOG_H
#define CN_EAL_LOG_H

#include <stdbool.h>
#include <stdint.h>

/** Capacity of the buffer [bytes]. */
#define CN_EAL_LOG_MAX 512u

/**
 * Redirects DPDK's log to the buffer, before DPDK starts. An application's DPDK keeps its log.
 *
 * @param verbose --log-level chooses the messages. They would flood the buffer, so all go to stderr
 * @role control
 */
void cn_eal_log_open(bool verbose);

/** Restores the stream and the level, for an application that starts DPDK next. @role control */
void cn_eal_log_close(void);

/** Adds a message of the transport's own. Takes a lock. @role control, or helper */
void cn_eal_log_add(const char *fmt, ...) __attribute__((format(printf, 1, 2)));

/** Discards the calling thread's messages, around a call that may well be refused. @role any */
void cn_eal_log_mute(bool mute);

/**
 * Empties the buffer.
 *
 * @param ret [cap] the messages, joined by "; "
 * @return false: there were none
 * @role control
 */
bool cn_eal_log_take(char *ret, uint32_t cap);

/** Empties the buffer onto the end of an error message [errlen]. @role control */
void cn_eal_log_append(char *errbuf, uint32_t errlen);

#endif
