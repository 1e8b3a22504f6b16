/* SPDX-License-Identifier: BSD-3-Clause */
/* What a process needs to drive a PCI card; see card_access.h. */
#include "dataplane/transport/dpdk/card_access.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define NAME_LEN 64u

/** Reads the last part of the target of a link in the card's folder; empty if there is none. */
static void read_link(const struct cn_card_access *a, const char *link, char ret[NAME_LEN])
{
	char path[PATH_MAX];
	char target[PATH_MAX] = "";

	(void)snprintf(path, sizeof path, "%s/%s", a->pci_dir, link);
	const char *slash =
		readlink(path, target, sizeof target - 1) > 0 ? strrchr(target, '/') : NULL;
	(void)snprintf(ret, NAME_LEN, "%.60s", slash != NULL ? slash + 1 : target);
}

/** Finds the name of the card's character device of a class; empty if there is none. */
static void find_node(const struct cn_card_access *a, const char *class, char ret[NAME_LEN])
{
	char path[PATH_MAX];
	struct dirent **entries = NULL;

	(void)snprintf(path, sizeof path, "%s/%s", a->pci_dir, class);
	ret[0] = '\0';
	for (int n = scandir(path, &entries, NULL, NULL); n-- > 0; free(entries[n])) {
		if (entries[n]->d_name[0] != '.') {
			(void)snprintf(ret, NAME_LEN, "%.60s", entries[n]->d_name);
		}
	}
	free(entries);
}

/** Opening a group of vfio would take it from a running daemon, so this only asks. */
static bool may_open(
	const struct cn_card_access *a, const char *dir, const char *name, char *why, size_t cap)
{
	char path[PATH_MAX];

	(void)snprintf(path, sizeof path, "%s%s%s", a->root, dir, name);
	if (name[0] == '\0' || faccessat(AT_FDCWD, path, R_OK | W_OK, AT_EACCESS) == 0) {
		return true;
	}
	(void)snprintf(why, cap, "this process cannot open %s%s (%s): %s", dir, name,
		strerrordesc_np(errno),
		errno == EACCES ? "give that file to the daemon's user"
				: "pass that device to the container");
	return false;
}

/** The key's page is locked too, so a limit of exactly dpdk.memory is too low. */
static bool may_pin(const struct cn_card_access *a, char *why, size_t cap)
{
	if (a->lockable > (uint64_t)a->memory_mib << 20) {
		return true;
	}
	(void)snprintf(why, cap,
		"the card pins dpdk.memory, %" PRIu32
		" MiB, but this process may lock only %" PRIu64
		" KiB: raise its memlock limit (LimitMEMLOCK=infinity, `ulimit -l`), or grant "
		"CAP_IPC_LOCK",
		a->memory_mib, a->lockable >> 10);
	return false;
}

/** In vfio's unsafe mode a group's file has another name, and nothing is pinned. */
static bool is_noiommu(const struct cn_card_access *a, const char *group)
{
	char path[PATH_MAX];

	(void)snprintf(path, sizeof path, "%s/dev/vfio/noiommu-%s", a->root, group);
	return access(path, F_OK) == 0;
}

static bool check_vfio(const struct cn_card_access *a, char *why, size_t cap)
{
	char group[NAME_LEN];

	read_link(a, "iommu_group", group);
	bool has_iommu = !is_noiommu(a, group);
	return may_open(a, "/dev/vfio/", "vfio", why, cap) &&
	       may_open(a, has_iommu ? "/dev/vfio/" : "/dev/vfio/noiommu-", group, why, cap) &&
	       (!has_iommu || may_pin(a, why, cap));
}

bool cn_card_access_needs_hugepages(const struct cn_card_access *a)
{
	char driver[NAME_LEN];
	char group[NAME_LEN];

	read_link(a, "driver", driver);
	read_link(a, "iommu_group", group);
	return strstr(driver, "uio") != NULL || is_noiommu(a, group);
}

bool cn_card_access_check(const struct cn_card_access *a, char *why, size_t cap)
{
	char name[NAME_LEN];

	read_link(a, "driver", name);
	if (strcmp(name, "vfio-pci") == 0) {
		return check_vfio(a, why, cap);
	}
	find_node(a, "infiniband_verbs", name);
	if (name[0] != '\0') {
		return may_open(a, "/dev/infiniband/", name, why, cap) && may_pin(a, why, cap);
	}
	find_node(a, "uio", name);
	return may_open(a, "/dev/", name, why, cap);
}
