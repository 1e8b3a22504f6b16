/* SPDX-License-Identifier: BSD-3-Clause */
/* The devices that DPDK probes for the ports; see eal_device.h. */
#include "dataplane/transport/dpdk/eal_device.h"

#include "dataplane/transport/dpdk/drivers.h"
#include "dataplane/transport/dpdk/eal.h"
#include "dataplane/transport/dpdk/sysfs.h"

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

bool cn_eal_is_pci(const char *device)
{
	size_t colons = 0;

	for (const char *s = device; *s != '\0' && *s != ','; s++) {
		colons += *s == ':';
		if (!isxdigit((unsigned char)*s) && *s != ':' && *s != '.') {
			return false;
		}
	}
	return colons == 1 || colons == 2;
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

int cn_eal_device_check(
	const struct cn_dpdk_conf *conf, uint32_t port, char *errbuf, uint32_t errlen)
{
	const char *device = conf->port[port].device;

	if (strlen(device) > CN_DPDK_DEVICE_MAX) {
		(void)snprintf(errbuf, errlen, "port %u: the device's name is too long", port);
		return -ENAMETOOLONG;
	}
	return cn_eal_is_pci(device) ? check_pci(device, errbuf, errlen) : 0;
}

static void append(struct cn_eal_devices *list, uint32_t port, const char *device)
{
	struct cn_eal_device *d = &list->device[list->n++];
	char driver[64];

	d->port = port;
	d->bus = cn_eal_is_pci(device) ? "pci" : "vdev";
	(void)snprintf(d->name, sizeof d->name, "%.*s", (int)strcspn(device, ","), device);
	if (cn_eal_is_pci(device)) {
		cn_sysfs_pci_driver(device, driver, sizeof driver);
		cn_drivers_devargs(cn_drivers_of_kernel(driver), device, d->args, sizeof d->args);
	} else {
		(void)snprintf(d->args, sizeof d->args, "%s", device);
	}
}

void cn_eal_device_list(const struct cn_dpdk_conf *conf, struct cn_eal_devices *ret)
{
	ret->n = 0;
	for (uint32_t i = 0; i < conf->n_ports; i++) {
		if (conf->port[i].xdp == NULL) {
			append(ret, i, conf->port[i].device);
		}
	}
}
