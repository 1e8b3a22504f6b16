/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the transport must know about particular drivers and cannot ask the device. All else comes
 * from rte_eth_dev_info_get(), or from trying.
 */
#ifndef CN_DRIVERS_H
#define CN_DRIVERS_H

#include <stdbool.h>
#include <stddef.h>

/** PCI vendor of the cards whose drivers are bifurcated. */
#define CN_DRIVERS_MELLANOX 0x15b3u
/** PCI vendor of ENA, whose control path needs an interrupt that uio_pci_generic lacks. */
#define CN_DRIVERS_AMAZON 0x1d0fu
/** PCI vendor of MANA. */
#define CN_DRIVERS_MICROSOFT 0x1414u

/** One poll-mode driver. */
struct cn_dpdk_driver {
	const char *name; /**< as in rte_eth_dev_info */
	/** A bifurcated driver shares the port with this kernel driver. NULL: it owns the port. */
	const char *kernel_driver;
	const char *default_arg; /**< "key=value" for the device, unless the user sets the key */
	/** With scatter, each packet takes the descriptors of the longest, rounded up to 2^n. */
	bool fixed_scatter;
	/** While the receive interrupt is masked, packets appear only in groups of four. */
	bool needs_interrupt;
	/** Once started, the driver refuses FEC while the link is down. ice, in contrast, forgets
	 * FEC at its start. */
	bool fec_before_start;
	bool always_negotiates; /**< it accepts RTE_ETH_LINK_SPEED_FIXED, and ignores it */
};

/** @return the driver of that DPDK name; one without quirks if it is not listed. @role any */
const struct cn_dpdk_driver *cn_drivers_find(const char *name);

/** @return the bifurcated driver that works with a kernel driver, or NULL. @role any */
const struct cn_dpdk_driver *cn_drivers_of_kernel(const char *kernel_driver);

/**
 * Adds a driver's default argument to a device.
 *
 * @param d      driver; NULL: there is no default
 * @param device address with the user's arguments, which take precedence
 * @param ret    [cap] address and all arguments
 * @role any
 */
void cn_drivers_devargs(const struct cn_dpdk_driver *d, const char *device, char *ret, size_t cap);

#endif
