/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What a process needs to drive a PCI card: the device files of its kernel driver, and permission
 * to pin DPDK's memory. Without them DPDK only says that it has found no port. The start explains
 * its failure by this check, and `coronet doctor` predicts it. Needs no DPDK.
 */
#ifndef CN_CARD_ACCESS_H
#define CN_CARD_ACCESS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct cn_card_access {
	const char *root;    /**< where dev is: "" on a host */
	const char *pci_dir; /**< the card's folder in sysfs */
	uint32_t memory_mib; /**< dpdk.memory */
	uint64_t lockable;   /**< cn_privileges_lockable() */
};

/** @return true if the card has no IOMMU, and so needs the physical addresses of hugepages. @role
 * any */
bool cn_card_access_needs_hugepages(const struct cn_card_access *a);

/**
 * @param why [cap] the first thing that is missing, and the remedy
 * @return true if nothing is known to be missing
 * @role any
 */
bool cn_card_access_check(const struct cn_card_access *a, char *why, size_t cap);

#endif
