/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Reads dpdk.port.device: a PCI address, a VMBus UUID, one of DPDK's virtual devices, or a network
 * interface of the kernel. The configuration and `coronet` use this without DPDK.
 */
#ifndef CN_DEVICE_NAME_H
#define CN_DEVICE_NAME_H

#include <stdbool.h>
#include <string.h>

#define CN_DEVICE_NAME_HEX "0123456789abcdefABCDEF"

/** @return true for a PCI address, with or without its domain. @role any */
static inline bool cn_device_name_is_pci(const char *device)
{
	size_t len = strcspn(device, ",");
	size_t colons = 0;

	for (size_t i = 0; i < len; i++) {
		colons += device[i] == ':';
	}
	return strspn(device, CN_DEVICE_NAME_HEX ":.") == len && (colons == 1 || colons == 2);
}

/** @return true for the UUID of a device on Hyper-V's VMBus, which netvsc drives. @role any */
static inline bool cn_device_name_is_vmbus(const char *device)
{
	return strcspn(device, ",") == 36 && strspn(device, CN_DEVICE_NAME_HEX "-") == 36 &&
	       device[8] == '-';
}

/** @return true for a device of DPDK's bonding driver; see bond_args.h. @role any */
static inline bool cn_device_name_is_bond(const char *device)
{
	return strstr(device, "net_bonding") == device || strstr(device, "eth_bond") == device;
}

/** @return true for a name such as eth0, which DPDK would not take for a device. @role any */
static inline bool cn_device_name_is_interface(const char *device)
{
	return strpbrk(device, ":,=") == NULL && strstr(device, "net_") != device &&
	       strstr(device, "eth_") != device && strstr(device, "virtio_user") != device &&
	       !cn_device_name_is_vmbus(device);
}

/** @return true if the device is an interface with AF_XDP. @role any */
static inline bool cn_device_name_is_xdp(const char *device)
{
	return cn_device_name_is_interface(device) || strstr(device, "net_af_xdp") == device;
}

/**
 * Finds a driver argument.
 *
 * @param key may be followed by "=" and anything
 * @return the value, which ends at a comma or with the device; NULL: the argument is not there
 * @role any
 */
static inline const char *cn_device_name_arg(const char *device, const char *key)
{
	size_t len = strcspn(key, "=");

	for (const char *s = strchr(device, ','); s != NULL; s = strchr(s + 1, ',')) {
		if (strcspn(s + 1, "=,") == len && strncmp(s + 1, key, len) == 0) {
			return s + 1 + len + (s[1 + len] == '=');
		}
	}
	return NULL;
}

#endif
