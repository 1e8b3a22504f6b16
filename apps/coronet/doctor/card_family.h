/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The families of network cards that `coronet doctor` knows, by PCI id, and what each needs of the
 * host for DPDK.
 */
#ifndef CN_CARD_FAMILY_H
#define CN_CARD_FAMILY_H

#include <stdbool.h>
#include <stdint.h>

/** One family. */
struct cn_card_family {
	const char *name; /**< of DPDK's driver */
	/** The kernel driver that the card must stay on; NULL: it is bound to vfio or uio. */
	const char *kernel_driver;
	const char *devarg; /**< "key=value" that lowers latency and is not a default; or NULL */
	const char
		*firmware; /**< file below /lib/firmware without which it does not start; or NULL */
	const char *advice;      /**< what else is worth knowing; or NULL */
	const char *objection;   /**< why it cannot be a port, and what helps; NULL: it can */
	const uint16_t *devices; /**< PCI device ids, ending with 0; NULL: all of the vendor */
	uint16_t vendor;
	bool needs_near_hugepages; /**< its probe allocates on the card's NUMA node, or fails */
	bool is_virtual; /**< a virtual function: it lacks the interrupt that uio_pci_generic needs
			  */
};

/** @return the family of a card; one named "unknown" without needs, if it has none. @role any */
const struct cn_card_family *cn_card_family_find(uint16_t vendor, uint16_t device);

#endif
