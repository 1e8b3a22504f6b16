/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The checks of a network card for DPDK. Which driver is right, and whether an IOMMU is needed,
 * depends on the card's family: ConnectX stays on its kernel driver, the others leave theirs.
 */
#include "apps/coronet/doctor/doctor_card.h"

#include "apps/coronet/doctor/card_family.h"
#include "apps/coronet/doctor/doctor_process.h"
#include "dataplane/transport/dpdk/bond_args.h"
#include "dataplane/transport/dpdk/device_name.h"
#include "rings/base/bits.h"

#include <glob.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define PCI_DIR   "/sys/bus/pci/devices"
#define VMBUS_DIR "/sys/bus/vmbus/devices"

/** A card that the host has. */
struct card {
	const char *address;
	const struct cn_card_family *family;
	char driver[CN_DOCTOR_PATH]; /**< in the kernel */
	bool is_member;              /**< of a bond */
};

static uint16_t read_id(const struct cn_doctor *x, const char *address, const char *which)
{
	char line[CN_DOCTOR_LINE];

	(void)cn_doctor_read(x, line, PCI_DIR "/%s/%s", address, which);
	return (uint16_t)strtoul(line, NULL, 16);
}

static void read_driver(const struct cn_doctor *x, const char *bus_dir, struct card *card)
{
	char path[CN_DOCTOR_PATH];
	char target[CN_DOCTOR_PATH] = "";

	(void)snprintf(path, sizeof path, "%s%s/%s/driver", x->p->root, bus_dir, card->address);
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
		cn_doctor_note(x, true,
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
			"%s",
			card->address, card->family->name, wanted,
			card->is_member ? "the member, as in member=[ADDRESS,KEY=VALUE]"
					: "dpdk.port.device");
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

/** @param node a number, or * for any. @return whether hugepages of some size are reserved there */
static bool has_hugepages(const struct cn_doctor *x, const char *node)
{
	char pattern[CN_DOCTOR_PATH];
	char line[CN_DOCTOR_LINE];
	bool has_any = false;
	glob_t found;

	(void)snprintf(pattern, sizeof pattern,
		"%s/sys/devices/system/node/node%.16s/hugepages/*/nr_hugepages", x->p->root, node);
	if (glob(pattern, 0, NULL, &found) != 0) { // NOLINT(concurrency-mt-unsafe): one thread
		return false;
	}
	for (size_t i = 0; i < found.gl_pathc; i++) {
		has_any |= cn_doctor_read(x, line, "%s", found.gl_pathv[i] + strlen(x->p->root)) &&
			   strtol(line, NULL, 10) > 0;
	}
	globfree(&found);
	return has_any;
}

/** On a host without any hugepages DPDK takes normal pages, and ignores the nodes. */
static void check_near_hugepages(struct cn_doctor *x, const struct card *card)
{
	char node[CN_DOCTOR_LINE];

	if (!x->p->has_dpdk_hugepages ||
		!cn_doctor_read(x, node, PCI_DIR "/%s/numa_node", card->address) ||
		strtol(node, NULL, 10) < 0 || has_hugepages(x, node) || !has_hugepages(x, "*")) {
		return;
	}
	cn_doctor_note(x, !card->family->needs_near_hugepages,
		"device %s: its NUMA node %s has no hugepages, %s: write a number into "
		"/sys/devices/system/node/node%s/hugepages/hugepages-2048kB/nr_hugepages",
		card->address, node,
		card->family->needs_near_hugepages ? "which its driver needs"
						   : "so its memory is far from it",
		node);
}

static void check_pci(struct cn_doctor *x, const struct cn_doctor_core *c, bool is_member)
{
	struct card card = {.address = c->device, .is_member = is_member};
	const char *advice;
	char path[CN_DOCTOR_PATH];

	(void)snprintf(path, sizeof path, PCI_DIR "/%s", c->device);
	if (!cn_doctor_exists(x, path)) {
		cn_doctor_say(x, false,
			"device %s: no such PCI device on this host: see `lspci -D`", c->device);
		return;
	}
	card.family = cn_card_family_find(
		read_id(x, c->device, "vendor"), read_id(x, c->device, "device"));
	read_driver(x, PCI_DIR, &card);
	if (card.family->objection != NULL) {
		cn_doctor_say(x, false, "device %s: %s", c->device, card.family->objection);
		return;
	}
	advice = is_member && card.family->kernel_driver != NULL
			 ? "a bond takes the whole port, so its interface must have no addresses"
			 : card.family->advice;
	cn_doctor_say(x, true, "device %s: family %s%s%s", c->device, card.family->name,
		advice != NULL ? "; " : "", advice != NULL ? advice : "");
	if (card.family->kernel_driver != NULL) {
		check_bifurcated(x, &card);
	} else {
		check_binding(x, &card);
	}
	cn_doctor_process_card(x, c->device);
	if (card.family->firmware != NULL) {
		check_firmware(x, &card);
	}
	if (card.family->devarg != NULL) {
		check_devarg(x, &card, c->devargs);
	}
	check_numa(x, c);
	check_near_hugepages(x, &card);
}

static void check_vmbus(struct cn_doctor *x, const char *device)
{
	char uuid[CN_DOCTOR_CARD_NAME];
	char path[CN_DOCTOR_PATH];
	struct card card = {.address = uuid};

	(void)snprintf(uuid, sizeof uuid, "%.36s", device);
	(void)snprintf(path, sizeof path, VMBUS_DIR "/%s", uuid);
	read_driver(x, VMBUS_DIR, &card);
	if (!cn_doctor_exists(x, path)) {
		cn_doctor_say(x, false,
			"device %s: no such VMBus device on this host: see `readlink "
			"/sys/class/net/eth1/device`",
			uuid);
	} else if (strcmp(card.driver, "uio_hv_generic") != 0) {
		cn_doctor_say(x, false,
			"device %s: bound to %s: `driverctl -b vmbus set-override %s "
			"uio_hv_generic`",
			uuid, card.driver, uuid);
	} else {
		x->card_needs_hugepages = true;
		cn_doctor_say(x, true, "device %s: family netvsc, on uio_hv_generic", uuid);
	}
}

static void check_bond(struct cn_doctor *x, const struct cn_doctor_core *c)
{
	const char *devices[CN_DOCTOR_CORES];
	struct cn_bond_args bond;
	char why[2 * CN_DPDK_DEVICE_MAX];
	uint32_t n = 0;

	for (uint32_t i = 0; i < x->p->n_cores && i < CN_DOCTOR_CORES; i++) {
		if (x->p->core[i].devargs != NULL) {
			devices[n++] = x->p->core[i].devargs;
		}
	}
	if (cn_bond_args_read(c->devargs, why, sizeof why, &bond) != 0 ||
		cn_bond_args_check_distinct(devices, n, why, sizeof why) != 0) {
		cn_doctor_say(x, false, "%s", why);
		return;
	}
	for (uint32_t i = 0; i < bond.n_members; i++) {
		char address[CN_DOCTOR_CARD_NAME];
		struct cn_doctor_core member = *c;
		member.device = address;
		member.devargs = bond.member[i];
		if (cn_doctor_card_address(member.devargs, address)) {
			check_pci(x, &member, true);
		} else if (cn_device_name_is_vmbus(member.devargs)) {
			check_vmbus(x, member.devargs);
		}
	}
}

void cn_doctor_card(struct cn_doctor *x, const struct cn_doctor_core *c)
{
	if (c->device != NULL) {
		check_pci(x, c, false);
	} else if (c->devargs != NULL && cn_device_name_is_bond(c->devargs)) {
		check_bond(x, c);
	} else if (c->devargs != NULL && cn_device_name_is_vmbus(c->devargs)) {
		check_vmbus(x, c->devargs);
	}
}

bool cn_doctor_card_address(const char *device, char *ret)
{
	bool has_domain;
	unsigned domain = 0;
	unsigned bus;
	unsigned dev;
	unsigned func;

	if (device == NULL || !cn_device_name_is_pci(device)) {
		return false;
	}
	/* NOLINTBEGIN(cert-err34-c): what does not fit is no address */
	has_domain = sscanf(device, "%x:%x:%x.%x", &domain, &bus, &dev, &func) == 4;
	if (!has_domain && sscanf(device, "%x:%x.%x", &bus, &dev, &func) != 3) {
		return false;
	}
	/* NOLINTEND(cert-err34-c) */
	(void)snprintf(ret, CN_DOCTOR_CARD_NAME, "%04x:%02x:%02x.%x", has_domain ? domain : 0, bus,
		dev, func);
	return true;
}
