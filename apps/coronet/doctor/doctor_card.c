/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The checks of a network card for DPDK. Which driver is right, and whether an IOMMU is needed,
 * depends on the card's family: ConnectX stays on its kernel driver, the others leave theirs.
 */
#include "apps/coronet/doctor/doctor_card.h"

#include "apps/coronet/doctor/card_family.h"
#include "rings/base/bits.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define PCI_DIR "/sys/bus/pci/devices"

/** A card that the host has. */
struct card {
	const char *address;
	const struct cn_card_family *family;
	char driver[CN_DOCTOR_PATH]; /**< in the kernel */
};

static uint16_t read_id(const struct cn_doctor *x, const char *address, const char *which)
{
	char line[CN_DOCTOR_LINE];

	(void)cn_doctor_read(x, line, PCI_DIR "/%s/%s", address, which);
	return (uint16_t)strtoul(line, NULL, 16);
}

static void read_driver(const struct cn_doctor *x, struct card *card)
{
	char path[CN_DOCTOR_PATH];
	char target[CN_DOCTOR_PATH] = "";

	(void)snprintf(path, sizeof path, "%s" PCI_DIR "/%s/driver", x->p->root, card->address);
	(void)snprintf(card->driver, sizeof card->driver, "%s",
		readlink(path, target, sizeof target - 1) > 0 ? basename(target) : "no driver");
}

static void check_bifurcated(struct cn_doctor *x, const struct card *card)
{
	const char *wanted = card->family->kernel_driver;

	if (strcmp(card->driver, wanted) != 0) {
		cn_doctor_say(x, false,
			"device %s: bound to %s, but %s works only on its kernel driver: "
			"`dpdk-devbind.py -b %s %s`",
			card->address, card->driver, card->family->name, wanted, card->address);
	} else if (!cn_doctor_exists(x, "/sys/class/infiniband_verbs")) {
		cn_doctor_say(x, false,
			"device %s: %s reaches the card through verbs: `modprobe -a ib_uverbs "
			"%s_ib`",
			card->address, card->family->name, card->family->name);
	} else {
		cn_doctor_say(x, true, "device %s: %s, which needs no IOMMU", card->address,
			card->driver);
	}
}

static void check_iommu(struct cn_doctor *x, const struct card *card)
{
	char group[CN_DOCTOR_PATH];

	(void)snprintf(group, sizeof group, PCI_DIR "/%s/iommu_group", card->address);
	if (cn_doctor_exists(x, group)) {
		cn_doctor_say(x, true, "device %s: behind an IOMMU", card->address);
	} else {
		cn_doctor_say(x, false,
			"device %s: no IOMMU, which vfio needs: add intel_iommu=on (or "
			"amd_iommu=on) to the kernel command line; %s works without one",
			card->address, card->family->is_virtual ? "igb_uio" : "uio_pci_generic");
	}
}

static void check_binding(struct cn_doctor *x, const struct card *card)
{
	bool generic = strcmp(card->driver, "uio_pci_generic") == 0;

	if (generic && card->family->is_virtual) {
		cn_doctor_say(x, false,
			"device %s: a virtual function does not work on uio_pci_generic: "
			"`dpdk-devbind.py -b vfio-pci %s`, or igb_uio",
			card->address, card->address);
		return;
	}
	if (generic || strcmp(card->driver, "igb_uio") == 0) {
		cn_doctor_say(x, true,
			"device %s: %s, without receive interrupts and without protection",
			card->address, card->driver);
		return;
	}
	if (strcmp(card->driver, "vfio-pci") == 0) {
		cn_doctor_say(x, true, "device %s: %s", card->address, card->driver);
	} else {
		cn_doctor_say(x, false,
			"device %s: bound to %s: `modprobe vfio-pci`, then `dpdk-devbind.py -b "
			"vfio-pci %s`",
			card->address, card->driver, card->address);
	}
	check_iommu(x, card);
}

static void check_firmware(struct cn_doctor *x, const struct card *card)
{
	static const char *const folders[] = {"/lib/firmware/updates", "/lib/firmware"};
	char path[CN_DOCTOR_PATH];

	for (size_t i = 0; i < CN_ARRAY_LEN(folders); i++) {
		(void)snprintf(path, sizeof path, "%s/%s", folders[i], card->family->firmware);
		if (cn_doctor_exists(x, path)) {
			cn_doctor_say(x, true, "device %s: %s is installed", card->address, path);
			return;
		}
	}
	cn_doctor_say(x, false,
		"device %s: %s needs %s: install the distribution's firmware package, and "
		"decompress the file if it is compressed",
		card->address, card->family->name, path);
}

/** A value that the user has chosen for the argument is left alone. */
static void check_devarg(struct cn_doctor *x, const struct card *card, const char *devargs)
{
	const char *wanted = card->family->devarg;
	char key[CN_DOCTOR_PATH];

	(void)snprintf(key, sizeof key, ",%.*s=", (int)strcspn(wanted, "="), wanted);
	if (devargs == NULL || strstr(devargs, key) == NULL) {
		cn_doctor_say(x, false,
			"device %s: %s delays received packets by default: append `,%s` to "
			"dpdk.port.device",
			card->address, card->family->name, wanted);
	}
}

static void check_numa(struct cn_doctor *x, const struct cn_doctor_core *c)
{
	char line[CN_DOCTOR_LINE];
	long node;

	if (!cn_doctor_read(x, line, PCI_DIR "/%s/numa_node", c->device) || c->cpu < 0) {
		return;
	}
	node = strtol(line, NULL, 10);
	if (node < 0 ||
		!cn_doctor_read(x, line, "/sys/devices/system/node/node%ld/cpulist", node)) {
		return; /* one node only */
	}
	if (cn_doctor_list_has(line, (uint32_t)c->cpu)) {
		cn_doctor_say(x, true, "device %s: on the NUMA node of CPU %d", c->device, c->cpu);
	} else {
		cn_doctor_say(x, false,
			"device %s: attached to NUMA node %ld, but CPU %d is not: choose a "
			"poll_core from %s",
			c->device, node, c->cpu, line);
	}
}

void cn_doctor_card(struct cn_doctor *x, const struct cn_doctor_core *c)
{
	struct card card = {.address = c->device};
	char path[CN_DOCTOR_PATH];

	(void)snprintf(path, sizeof path, PCI_DIR "/%s", c->device);
	if (!cn_doctor_exists(x, path)) {
		cn_doctor_say(x, false,
			"device %s: no such PCI device on this host: see `lspci -D`", c->device);
		return;
	}
	card.family = cn_card_family_find(
		read_id(x, c->device, "vendor"), read_id(x, c->device, "device"));
	read_driver(x, &card);
	cn_doctor_say(x, true, "device %s: family %s%s%s", c->device, card.family->name,
		card.family->advice != NULL ? "; " : "",
		card.family->advice != NULL ? card.family->advice : "");
	if (card.family->kernel_driver != NULL) {
		check_bifurcated(x, &card);
	} else {
		check_binding(x, &card);
	}
	if (card.family->firmware != NULL) {
		check_firmware(x, &card);
	}
	if (card.family->devarg != NULL) {
		check_devarg(x, &card, c->devargs);
	}
	check_numa(x, c);
}
