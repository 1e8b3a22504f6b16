/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * One generator of durable writes, for `coronet-bench suite` and for all contenders of
 * perf/compare/compare, so that all do the same work for a write. writes.c has the loop; a
 * contender's file connects it to one system.
 */
#ifndef CN_BENCH_WRITES_H
#define CN_BENCH_WRITES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define WRITES_SIZE_MAX (1u << 20) /**< [bytes] */
#define WRITES_BURST    256u       /**< most writes between two polls */

/** @return the value of the command line's NAME=VALUE, or `otherwise`. @role owner */
const char *writes_option(const char *name, const char *otherwise);

/** Ends the program with this text. @role owner */
__attribute__((noreturn)) void writes_fail(const char *what, const char *why);

/** The oldest open write of this process has ended, acknowledged or not. @role owner */
void writes_ended(bool acknowledged);

/** This process has seen a write committed, whoever made it. @role owner */
void writes_committed(void);

/** The group's present epoch, for those that count its elections. @role owner */
void writes_epoch(uint64_t number);

/** This process has written a snapshot. @role owner */
void writes_snapshot_done(void);

/** Returns when the system takes writes. @role owner */
void contender_open(void);

/** @return true if this process may write: all but a leader's followers. @role owner */
bool contender_leads(void);

/** @param data aligned to 4,096. @return false: backpressure. @role owner */
bool contender_write(const void *data, size_t len);

/** Sends and receives. If there is nothing to do, it waits in the system's own way. @role owner */
void contender_poll(int timeout_ms);

#endif
