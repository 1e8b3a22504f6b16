/* SPDX-License-Identifier: BSD-3-Clause */
/* DPDK's start under the limits of this process; see eal_memory.h. */
#include "dataplane/transport/dpdk/eal_memory.h"

#include "dataplane/transport/dpdk/card_access.h"
#include "dataplane/transport/dpdk/device_name.h"
#include "dataplane/transport/dpdk/eal.h"
#include "dataplane/transport/dpdk/eal_args.h"
#include "dataplane/transport/dpdk/eal_device.h"
#include "dataplane/transport/dpdk/sysfs.h"
#include "rings/process/cgroup.h"
#include "rings/process/hugepage_room.h"
#include "rings/process/numa.h"
#include "rings/process/privileges.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define TEXT_LEN 512u

static char lack[TEXT_LEN];
/** DPDK is started on hugepages although too few seem to be free; see `lack`. */
static bool is_attempt;
static uint64_t chosen_sizes;

static bool needs_files(const struct cn_dpdk_conf *conf)
{
	return conf->eal_args != NULL && conf->eal_args->needs_files;
}

static uint64_t page_sizes(const struct cn_dpdk_conf *conf)
{
	return needs_files(conf) ? cn_hugepage_room_sizes(conf->eal_args->huge_dir)
				 : CN_HUGEPAGE_ANY_SIZE;
}

int cn_eal_memory_choose(
	const struct cn_dpdk_conf *conf, bool *hugepages, char *errbuf, uint32_t errlen)
{
	struct cn_hugepage_room room = {0};

	*hugepages = conf->hugepages != CN_DPDK_HUGEPAGES_NO &&
		     cn_hugepage_room("", conf->memory_mib, page_sizes(conf), true, &room);
	chosen_sizes = room.sizes;
	if (conf->hugepages == CN_DPDK_HUGEPAGES_NO) {
		(void)snprintf(lack, sizeof lack, "dpdk.hugepages is no");
	} else if (*hugepages) {
		(void)snprintf(
			lack, sizeof lack, "DPDK has started without them: restart the process");
	} else if (room.refusal[0] != '\0') {
		(void)snprintf(lack, sizeof lack, "%s", room.refusal);
	} else {
		(void)snprintf(lack, sizeof lack,
			"only %" PRIu64 " MiB of hugepages are free: reserve more with `sysctl "
			"vm.nr_hugepages=%" PRIu64 "`",
			room.free_mib, room.advised_pages);
	}
	/* The files of an earlier run may hold pages, which DPDK frees or uses again. */
	is_attempt = conf->hugepages == CN_DPDK_HUGEPAGES_YES && !*hugepages && needs_files(conf);
	*hugepages = *hugepages || is_attempt;
	if (conf->hugepages == CN_DPDK_HUGEPAGES_YES && !*hugepages) {
		(void)snprintf(errbuf, errlen,
			"dpdk.hugepages is yes and dpdk.memory %u MiB, but %s", conf->memory_mib,
			lack);
		return -ENOMEM;
	}
	return 0;
}

/** @return a device's NUMA node; negative if it has none, as a virtual one */
static int64_t node_of(const char *device)
{
	char dir[CN_SYSFS_PATH];

	(void)cn_sysfs_pci_dir(device, dir);
	return cn_cgroup_number(dir, "/numa_node", "");
}

static bool has_card_elsewhere(const struct cn_dpdk_conf *conf, int node)
{
	struct cn_eal_devices devices;

	cn_eal_device_list(conf, &devices);
	for (const struct cn_eal_device *d = devices.device; d < devices.device + devices.n; d++) {
		int64_t own = node_of(d->name);
		if (own >= 0 && own != node) {
			return true;
		}
	}
	return false;
}

int cn_eal_memory_node(const struct cn_dpdk_conf *conf)
{
	int node = cn_numa_preferred();
	bool fits = node != CN_NUMA_NONE && node < RTE_MAX_NUMA_NODES && !is_attempt &&
		    cn_hugepage_room_on_node(node, chosen_sizes) >= conf->memory_mib;

	return fits && !has_card_elsewhere(conf, node) ? node : CN_NUMA_NONE;
}

const char *cn_eal_memory_lack(void)
{
	return lack;
}

void cn_eal_memory_explain_attempt(char *errbuf, uint32_t errlen)
{
	size_t at = strlen(errbuf);

	if (is_attempt) {
		(void)snprintf(errbuf + at, errlen - at, "; dpdk.hugepages is yes, but %s", lack);
	}
}

void cn_eal_memory_explain_probe(const char *device, char *errbuf, uint32_t errlen)
{
	const int64_t node = node_of(device);
	const size_t at = strlen(errbuf);

	if (node >= 0 && cn_eal_has_hugepages() &&
		cn_hugepage_room_on_node((int)node, chosen_sizes) == 0) {
		(void)snprintf(errbuf + at, errlen - at,
			"; its NUMA node %" PRId64
			" has no free hugepages, which some drivers need: reserve some there",
			node);
	}
}

/** @return true if the card lacks something, which is then in why[cap] */
static bool find_lack(const struct cn_card_access *access, char *why, size_t cap)
{
	if (cn_eal_has_hugepages() || !cn_card_access_needs_hugepages(access)) {
		return !cn_card_access_check(access, why, cap);
	}
	(void)snprintf(why, cap, "without an IOMMU it needs hugepages, but %.400s", lack);
	return true;
}

void cn_eal_memory_explain(const struct cn_dpdk_conf *conf, char *errbuf, uint32_t errlen)
{
	char dir[CN_SYSFS_PATH];
	const struct cn_card_access access = {.root = "",
		.pci_dir = dir,
		.memory_mib = conf->memory_mib,
		.lockable = cn_privileges_lockable()};
	struct cn_eal_devices devices;
	char why[TEXT_LEN];
	char error[TEXT_LEN];

	if (cn_eal_is_guest()) {
		return; /* the memory and its limits are the application's */
	}
	cn_eal_device_list(conf, &devices);
	for (const struct cn_eal_device *d = devices.device; d < devices.device + devices.n; d++) {
		const char *address = cn_sysfs_pci_dir(d->name, dir);

		if (cn_device_name_is_pci(d->name) && find_lack(&access, why, sizeof why)) {
			(void)snprintf(error, sizeof error, "%s", errbuf);
			(void)snprintf(errbuf, errlen, "device %s: %s. The start failed with: %s",
				address, why, error);
			return;
		}
	}
}
