/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * DPDK's environment. If the application of an embedded node has started it, the node is a guest
 * there: it takes its ports and memory for its pools, and changes nothing else.
 *
 * Otherwise it is started once per process, from the configuration alone. Nothing is read from
 * the command line, nothing is left behind on the host: no files (in-memory), no telemetry socket
 * unless asked for, no signal handler. The calling thread keeps its processors.
 */
#ifndef CN_EAL_H
#define CN_EAL_H

#include "dataplane/transport/dpdk/dpdk_conf.h"
#include "rings/base/bits.h"

/**
 * Starts the environment, with the devices of all ports. DPDK starts only once per process: a
 * later call, once the ports are closed, replaces the devices and keeps the other settings. In the
 * application's DPDK it only takes the devices, until cn_eal_guest_leave().
 *
 * @param conf   settings; the devices' names are copied
 * @param errbuf [errlen] a sentence that names what is wrong and what helps, on failure
 * @return 0; -errno
 * @role control
 */
CN_MUST_CHECK int cn_eal_start(const struct cn_dpdk_conf *conf, char *errbuf, uint32_t errlen);

/**
 * Puts file and line in front of an error message, as in all errors of the configuration.
 *
 * @param conf   settings
 * @param line   of the file; 0: none, the message stays as it is
 * @param errbuf [errlen] the message
 * @role control
 */
void cn_eal_blame(const struct cn_dpdk_conf *conf, uint32_t line, char *errbuf, uint32_t errlen);

/** Appends to the remarks in `errbuf` [errlen] the settings that do not apply. @role control */
void cn_eal_remark(const struct cn_dpdk_conf *conf, char *errbuf, uint32_t errlen);

/** @return true after rte_eal_cleanup(), when nothing of DPDK may be used. @role control */
bool cn_eal_has_ended(void);

/** @return true if the application has started DPDK. @role any; after cn_eal_start() */
bool cn_eal_is_guest(void);

/**
 * Makes the calling thread an lcore, which gives it a cache of buffers. A guest does not: that
 * would take an lcore's number, run the application's callbacks, and bar its secondary processes
 * for good.
 *
 * @role any
 */
void cn_eal_register_thread(void);

/** Undoes that, before a thread of the transport's own ends. @role any */
void cn_eal_unregister_thread(void);

/** Ends it, unless it is the application's. Nothing of it may be used any more. @role control */
void cn_eal_stop(void);

/**
 * Lists the processors that are online: DPDK refuses a list with one that is offline.
 *
 * @param path the kernel's list, as "0-17,19-31"; if it cannot be read, all processors are listed
 * @param ret  [cap] the list
 * @param cap  bytes
 * @role control
 */
void cn_eal_processors(const char *path, char *ret, uint32_t cap);

/** @return true if frames lie in hugepages. @role control; DPDK is started */
bool cn_eal_has_hugepages(void);

/** @return true if the text names a PCI device rather than a virtual one. @role any */
bool cn_eal_is_pci(const char *device);

#endif
