/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What this process may do. Each answer comes from trying, because its user and its capabilities
 * mean little in a container: root in a user namespace has them all, and none counts on the host.
 */
#ifndef CN_PROCESS_PRIVILEGES_H
#define CN_PROCESS_PRIVILEGES_H

#include <stdbool.h>
#include <stdint.h>

/** Raises the limit of locked memory as far as allowed. @return true if none is left. @role any */
bool cn_privileges_raise_memlock(void);

/** @return the bytes that it may lock or pin for a device; UINT64_MAX: any amount. @role any */
uint64_t cn_privileges_lockable(void);

/** @return false if the CPU is offline or outside this process's cpuset. @role any */
bool cn_privileges_allow_cpu(uint32_t cpu);

/** @return true if RLIMIT_RTPRIO or CAP_SYS_NICE allows every real-time priority. @role any */
bool cn_privileges_allow_realtime(void);

#endif
