/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The table of card families. The PCI ids, and the kernel modules that each works with, are those
 * that the drivers of DPDK 22.11 declare (dpdk-pmdinfo.py prints them).
 */
#include "apps/coronet/doctor/card_family.h"

#include "rings/base/bits.h"

#define AMAZON     0x1d0fu
#define BROADCOM   0x14e4u
#define INTEL      0x8086u
#define MELLANOX   0x15b3u
#define MICROSOFT  0x1414u
#define RED_HAT    0x1af4u
#define SOLARFLARE 0x1924u

static const uint16_t mlx4[] = {0x1003, 0x1004, 0x1007, 0};
static const uint16_t ice[] = {0x0dbd, 0x0dcd, 0x124c, 0x124d, 0x124e, 0x124f, 0x151d, 0x1591,
	0x1592, 0x1593, 0x1599, 0x159a, 0x159b, 0x1888, 0x188a, 0x188b, 0x188c, 0x188d, 0x188e,
	0x1890, 0x1891, 0x1892, 0x1893, 0x1894, 0x1897, 0x1898, 0x1899, 0x189a, 0x579c, 0x579d,
	0x579e, 0x579f, 0};
static const uint16_t i40e[] = {0x0cf8, 0x0d58, 0x101f, 0x104e, 0x104f, 0x1572, 0x1574, 0x1580,
	0x1581, 0x1583, 0x1584, 0x1585, 0x1586, 0x1587, 0x1588, 0x1589, 0x158a, 0x158b, 0x15ff,
	0x374c, 0x37ce, 0x37cf, 0x37d0, 0x37d1, 0x37d2, 0x37d3, 0};
static const uint16_t ixgbe[] = {0x10b6, 0x10c6, 0x10c7, 0x10c8, 0x10db, 0x10dd, 0x10e1, 0x10ec,
	0x10f1, 0x10f4, 0x10f7, 0x10f8, 0x10f9, 0x10fb, 0x10fc, 0x1507, 0x1508, 0x150b, 0x1514,
	0x1517, 0x151c, 0x1528, 0x1529, 0x152a, 0x154a, 0x154d, 0x1557, 0x1558, 0x155d, 0x1560,
	0x1563, 0x15aa, 0x15ab, 0x15ac, 0x15ad, 0x15ae, 0x15b0, 0x15c2, 0x15c3, 0x15c4, 0x15c6,
	0x15c7, 0x15c8, 0x15ca, 0x15cc, 0x15ce, 0x15d1, 0x15e4, 0x15e5, 0};
static const uint16_t ixgbe_vf[] = {
	0x10ed, 0x1515, 0x152e, 0x1530, 0x1564, 0x1565, 0x15a8, 0x15a9, 0x15b4, 0x15c5, 0};
static const uint16_t iavf[] = {0x154c, 0x1571, 0x1889, 0x374d, 0x37cd, 0};
static const uint16_t ena[] = {0xec20, 0xec21, 0};

#define SHARED_PORT                                                                               \
	"the kernel shares the port: set a separate dpdk.port.vlan, or use an interface without " \
	"addresses"

/** The first row that matches counts. */
static const struct cn_card_family families[] = {
	{.name = "mlx4",
		.vendor = MELLANOX,
		.devices = mlx4,
		.kernel_driver = "mlx4_core",
		.advice = SHARED_PORT},
	{.name = "mlx5",
		.vendor = MELLANOX,
		.kernel_driver = "mlx5_core",
		.advice = SHARED_PORT,
		.needs_near_hugepages = true},
	{.name = "bnxt", .vendor = BROADCOM, .needs_near_hugepages = true},
	{.name = "virtio", .vendor = RED_HAT, .needs_near_hugepages = true},
	{.name = "ice",
		.vendor = INTEL,
		.devices = ice,
		.devarg = "rx_low_latency=1",
		.firmware = "intel/ice/ddp/ice.pkg"},
	{.name = "i40e",
		.vendor = INTEL,
		.devices = i40e,
		.advice = "it interrupts at most every 32 us: `idle: spin` has the lower latency"},
	{.name = "ixgbe", .vendor = INTEL, .devices = ixgbe},
	{.name = "ixgbe_vf", .vendor = INTEL, .devices = ixgbe_vf, .is_virtual = true},
	{.name = "iavf", .vendor = INTEL, .devices = iavf, .is_virtual = true},
	{.name = "ena",
		.vendor = AMAZON,
		.devices = ena,
		.is_virtual = true,
		.advice = "its low-latency queues need write combining: igb_uio with "
			  "wc_activate=1, or a vfio-pci that has it"},
	{.name = "sfc", .vendor = SOLARFLARE},
	{.name = "mana",
		.vendor = MICROSOFT,
		.objection =
			"a MANA cannot be a port, since Azure sends a part of its traffic through "
			"netvsc: leave it on its kernel driver, and name the interface above it, "
			"such as eth1"},
};

static bool has_device(const struct cn_card_family *f, uint16_t device)
{
	const uint16_t *id = f->devices;

	while (id != NULL && *id != 0 && *id != device) {
		id++;
	}
	return id == NULL || *id != 0;
}

const struct cn_card_family *cn_card_family_find(uint16_t vendor, uint16_t device)
{
	static const struct cn_card_family unknown = {.name = "unknown"};

	for (size_t i = 0; i < CN_ARRAY_LEN(families); i++) {
		if (families[i].vendor == vendor && has_device(&families[i], device)) {
			return &families[i];
		}
	}
	return &unknown;
}
