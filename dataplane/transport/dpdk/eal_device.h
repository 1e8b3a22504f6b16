/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The devices that DPDK probes for the ports. They are checked first, because DPDK's own messages
 * name neither the directive nor the remedy.
 */
#ifndef CN_EAL_DEVICE_H
#define CN_EAL_DEVICE_H

#include "dataplane/transport/dpdk/dpdk_conf.h"
#include "rings/base/bits.h"

/** Most devices of one port: a bond and its members. */
#define CN_EAL_DEVICES_PER_PORT 5u
/** Most devices of a configuration. */
#define CN_EAL_DEVICES_MAX (CN_DPDK_PORTS * CN_EAL_DEVICES_PER_PORT)
/** Space for a device with its arguments and those that its driver needs [bytes]. */
#define CN_EAL_DEVICE_LEN (CN_DPDK_DEVICE_MAX + 64u)

/** A device that DPDK probes. */
struct cn_eal_device {
	uint32_t port;                /**< index in conf->port of the port that needs it */
	const char *bus;              /**< DPDK's name for its bus, as "pci" or "vdev"; static */
	char name[CN_EAL_DEVICE_LEN]; /**< on that bus, for rte_eal_hotplug_remove() */
	char args[CN_EAL_DEVICE_LEN]; /**< with arguments, for --vdev, --allow, rte_dev_probe() */
};

/** Devices in the order in which they are probed. They are removed in the reverse order. */
struct cn_eal_devices {
	uint32_t n;
	struct cn_eal_device device[CN_EAL_DEVICES_MAX];
};

/**
 * Checks that the device of a port exists, and that DPDK can take it from its kernel driver.
 *
 * @param conf   settings
 * @param port   index in conf->port
 * @param errbuf [errlen] the cause and the remedy, on failure
 * @return 0; -errno
 * @role control
 */
CN_MUST_CHECK int cn_eal_device_check(
	const struct cn_dpdk_conf *conf, uint32_t port, char *errbuf, uint32_t errlen);

/**
 * Lists the devices that DPDK must probe. The last device of each port is the port's own; those
 * before it are what it is made of. A port that shares its interface with the kernel has none.
 *
 * @param conf settings, whose ports have passed cn_eal_device_check()
 * @param ret  the devices
 * @role control
 */
void cn_eal_device_list(const struct cn_dpdk_conf *conf, struct cn_eal_devices *ret);

#endif
