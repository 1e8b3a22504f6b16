/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * PCI devices as sysfs describes them; see sysfs.h.
 */
#include "dataplane/transport/dpdk/sysfs.h"

#include "rings/base/bits.h"

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define PCI_DIR "/sys/bus/pci/devices"

/** @return the number behind the first line of a file that begins with `key`; 0: none */
static uint64_t read_key(const char *path, const char *key)
{
	char line[128];
	uint64_t value = 0;
	FILE *f = fopen(path, "re");

	if (f == NULL) {
		return 0;
	}
	while (fgets(line, sizeof line, f) != NULL) {
		if (strncmp(line, key, strlen(key)) == 0) {
			value = strtoull(line + strlen(key), NULL, 0);
			break;
		}
	}
	(void)fclose(f); /* only read from */
	return value;
}

uint64_t cn_sysfs_number(const char *dir, const char *file)
{
	char path[2 * CN_SYSFS_PATH];

	(void)snprintf(path, sizeof path, "%s/%s", dir, file);
	return read_key(path, "");
}

const char *cn_sysfs_pci_dir(const char *device, char *ret)
{
	const char *root = secure_getenv("SYSFS_PCI_DEVICES");
	size_t len = CN_MIN(strcspn(device, ","), 32u);
	bool has_domain = memchr(device, ':', len) != memrchr(device, ':', len);

	(void)snprintf(ret, CN_SYSFS_PATH, "%.400s/%s%.*s", root != NULL ? root : PCI_DIR,
		has_domain ? "" : "0000:", (int)len, device);
	return strrchr(ret, '/') + 1;
}

void cn_sysfs_pci_driver(const char *device, char *ret, size_t cap)
{
	char dir[CN_SYSFS_PATH];
	char link[CN_SYSFS_PATH + sizeof "/driver"];
	char target[CN_SYSFS_PATH];
	const char *slash;
	ssize_t len;

	(void)cn_sysfs_pci_dir(device, dir);
	(void)snprintf(link, sizeof link, "%s/driver", dir);
	len = readlink(link, target, sizeof target - 1);
	target[CN_MAX(len, 0)] = '\0';
	slash = strrchr(target, '/');
	(void)snprintf(ret, cap, "%.60s", slash != NULL ? slash + 1 : target);
}
