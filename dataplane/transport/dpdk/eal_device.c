/* SPDX-License-Identifier: BSD-3-Clause */
/* The devices that DPDK probes for the ports; see eal_device.h. */
#include "dataplane/transport/dpdk/eal_device.h"

#include "dataplane/transport/dpdk/bond.h"
#include "dataplane/transport/dpdk/device_name.h"
#include "dataplane/transport/dpdk/drivers.h"
#include "dataplane/transport/dpdk/eal.h"
#include "dataplane/transport/dpdk/sysfs.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define VMBUS_DIR "/sys/bus/vmbus/devices"

_Static_assert(CN_EAL_DEVICES_PER_PORT == CN_BOND_MEMBERS + 1, "a bond and its members");

bool cn_eal_is_pci(const char *device)
{
	return cn_device_name_is_pci(device);
}

static int check_pci(const char *device, char *errbuf, uint32_t errlen)
{
	static const char *const for_us[] = {"vfio-pci", "uio_pci_generic", "igb_uio"};
	char dir[CN_SYSFS_PATH];
	const char *pci = cn_sysfs_pci_dir(device, dir);
	char driver[64];

	if (access(dir, F_OK) != 0) {
		(void)snprintf(errbuf, errlen,
			"device %s: this host has no such PCI device; `lspci -D` lists them", pci);
		return -ENODEV;
	}
	if (cn_sysfs_number(dir, "vendor") == CN_DRIVERS_MICROSOFT) {
		(void)snprintf(errbuf, errlen,
			"device %s: a MANA cannot be a port, since Azure sends a part of its "
			"traffic "
			"through netvsc; leave it on its kernel driver, and name the interface "
			"above "
			"it, such as eth1",
			pci);
		return -ENOTSUP;
	}
	cn_sysfs_pci_driver(device, driver, sizeof driver);
	if (cn_drivers_of_kernel(driver) != NULL) {
		return 0;
	}
	if (cn_sysfs_number(dir, "vendor") == CN_DRIVERS_MELLANOX) {
		(void)snprintf(errbuf, errlen,
			"device %s: it is bound to %s, but a ConnectX needs its kernel driver: run "
			"`dpdk-devbind.py -b mlx5_core %s` (mlx4_core for ConnectX-3)",
			pci, driver[0] != '\0' ? driver : "no driver", pci);
		return -EBUSY;
	}
	for (size_t i = 0; i < CN_ARRAY_LEN(for_us); i++) {
		if (strcmp(driver, for_us[i]) == 0) {
			return 0;
		}
	}
	(void)snprintf(errbuf, errlen,
		"device %s: it is bound to %s; bind it for DPDK with `modprobe vfio-pci` and "
		"`dpdk-devbind.py -b vfio-pci %s` (with an IOMMU; %s without)",
		pci, driver[0] != '\0' ? driver : "no driver", pci,
		cn_sysfs_number(dir, "vendor") == CN_DRIVERS_AMAZON ? "igb_uio"
								    : "uio_pci_generic");
	return -EBUSY;
}

static int check_vmbus(const char *device, char *errbuf, uint32_t errlen)
{
	char path[CN_SYSFS_PATH];
	char target[CN_SYSFS_PATH] = "";
	int len = snprintf(path, sizeof path, VMBUS_DIR "/%.36s", device);

	if (access(path, F_OK) != 0) {
		(void)snprintf(errbuf, errlen,
			"device %.36s: this host has no such VMBus device; `readlink "
			"/sys/class/net/eth1/device` shows that of eth1",
			device);
		return -ENODEV;
	}
	(void)snprintf(path + len, sizeof path - (size_t)len, "/driver");
	const char *slash =
		readlink(path, target, sizeof target - 1) > 0 ? strrchr(target, '/') : NULL;
	const char *driver = slash != NULL ? slash + 1 : "no driver";
	if (strcmp(driver, "uio_hv_generic") == 0) {
		return 0;
	}
	(void)snprintf(errbuf, errlen,
		"device %.36s: it is bound to %s; bind it for DPDK with `driverctl -b vmbus "
		"set-override %.36s uio_hv_generic`",
		device, driver, device);
	return -EBUSY;
}

static int check_card(const char *device, char *errbuf, uint32_t errlen)
{
	if (cn_device_name_is_vmbus(device)) {
		return check_vmbus(device, errbuf, errlen);
	}
	return cn_eal_is_pci(device) ? check_pci(device, errbuf, errlen) : 0;
}

static int check_bond(const struct cn_dpdk_conf *conf, uint32_t port, char *errbuf, uint32_t errlen)
{
	const char *devices[CN_DPDK_PORTS];
	struct cn_bond_args bond;
	int rc = cn_bond_args_read(conf->port[port].device, errbuf, errlen, &bond);

	for (uint32_t i = 0; i < conf->n_ports; i++) {
		devices[i] = conf->port[i].device;
	}
	if (rc == 0) {
		rc = cn_bond_args_check_distinct(devices, conf->n_ports, errbuf, errlen);
	}
	for (uint32_t i = 0; i < bond.n_members && rc == 0; i++) {
		rc = check_card(bond.member[i], errbuf, errlen);
	}
	return rc;
}

int cn_eal_device_check(
	const struct cn_dpdk_conf *conf, uint32_t port, char *errbuf, uint32_t errlen)
{
	const char *device = conf->port[port].device;

	if (strlen(device) > CN_DPDK_DEVICE_MAX) {
		(void)snprintf(errbuf, errlen, "port %u: the device's name is too long", port);
		return -ENAMETOOLONG;
	}
	if (cn_device_name_is_bond(device) && cn_eal_is_guest() && strchr(device, ',') == NULL) {
		return 0; /* the application has made the bond, and chosen its members */
	}
	return cn_device_name_is_bond(device) ? check_bond(conf, port, errbuf, errlen)
					      : check_card(device, errbuf, errlen);
}

static void append(struct cn_eal_devices *list, uint32_t port, const char *device)
{
	struct cn_eal_device *d = &list->device[list->n++];
	char driver[64];

	d->port = port;
	d->bus = cn_eal_is_pci(device) ? "pci" : cn_device_name_is_vmbus(device) ? "vmbus" : "vdev";
	(void)snprintf(d->name, sizeof d->name, "%.*s", (int)strcspn(device, ","), device);
	if (cn_eal_is_pci(device)) {
		cn_sysfs_pci_driver(device, driver, sizeof driver);
		cn_drivers_devargs(cn_drivers_of_kernel(driver), device, d->args, sizeof d->args);
	} else if (cn_device_name_is_bond(device)) {
		cn_bond_args_for_driver(device, CN_BOND_MEMBER, d->args, sizeof d->args);
	} else {
		(void)snprintf(d->args, sizeof d->args, "%s", device);
	}
}

void cn_eal_device_list(const struct cn_dpdk_conf *conf, struct cn_eal_devices *ret)
{
	ret->n = 0;
	for (uint32_t i = 0; i < conf->n_ports; i++) {
		const char *device = conf->port[i].device;
		struct cn_bond_args cards;
		if (conf->port[i].xdp != NULL) {
			continue;
		}
		cn_bond_args_cards(device, &cards);
		for (uint32_t k = 0; k < cards.n_members; k++) {
			append(ret, i, cards.member[k]);
		}
		if (cn_device_name_is_bond(device)) {
			append(ret, i, device);
		}
	}
}
