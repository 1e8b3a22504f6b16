/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the kernel says about PCI devices. Needs no DPDK. Like DPDK, it looks for PCI
 * devices in the directory that SYSFS_PCI_DEVICES names, if that variable is set.
 */
#ifndef CN_SYSFS_H
#define CN_SYSFS_H

#include <stddef.h>
#include <stdint.h>

/** Longest path that is built here [bytes]. */
#define CN_SYSFS_PATH 512u

/** @return the number in a file of a directory, decimal or with 0x; 0: there is none. @role any */
uint64_t cn_sysfs_number(const char *dir, const char *file);

/**
 * Finds the directory of a PCI device.
 *
 * @param device address, with or without domain and arguments
 * @param ret    [CN_SYSFS_PATH] the path, whether it exists or not
 * @return the full address, which is the end of `ret`
 * @role control
 */
const char *cn_sysfs_pci_dir(const char *device, char *ret);

/** Reads the name [cap] of the kernel driver of a PCI device; empty: none. @role control */
void cn_sysfs_pci_driver(const char *device, char *ret, size_t cap);

#endif
