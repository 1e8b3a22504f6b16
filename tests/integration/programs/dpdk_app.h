/* SPDX-License-Identifier: BSD-3-Clause */
/* The DPDK side of dpdk_host.c: what an application has, and what a node must leave alone. */
#ifndef CN_TEST_DPDK_APP_H
#define CN_TEST_DPDK_APP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/** Ends the program with status 1 unless `ok`. */
void require(bool ok, const char *what);

/** Makes pools and a timer, and lets a worker lcore send numbered packets from port 0 to port 1. */
void app_start(void);

/** Waits for the last packets, and prints how many were sent and received. */
void app_stop(void);

/** @return packets that have arrived in order so far */
uint64_t app_received(void);

/** Sets a port up with the application's pool, and starts it. */
void app_start_port(uint16_t port);

/** Describes [cap] the lcores, log, timer, signals, CPUs and fields of mbufs. */
void app_settings(char *ret, size_t cap);

/** Describes [cap] the ports, owners, pools, descriptors and threads. */
void app_resources(char *ret, size_t cap);

/** @return bytes that are allocated in DPDK's heaps, or free there */
size_t app_heap(bool free);

#endif
