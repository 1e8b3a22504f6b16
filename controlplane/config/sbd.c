/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads sbd's settings and the links of its unit; see sbd.h. */
#include "controlplane/config/sbd.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define DEVICE_KEY "SBD_DEVICE="

bool cn_sbd_is_patience_short(const struct cn_conf *c)
{
	return c->n_nodes > 1 && c->detector.mode != CN_CONF_CLASSIC &&
	       c->detector.patience_ms <= c->detector.short_patience_ms;
}

static bool is_required_by(const char *root, const char *unit)
{
	char path[PATH_MAX];

	(void)snprintf(path, sizeof path, "%s/etc/systemd/system/%s.service.requires/sbd.service",
		root, unit);
	return access(path, F_OK) == 0;
}

/** The last assignment counts, as it does for systemd. */
static bool may_name_disk(const char *root, const char *file)
{
	char path[PATH_MAX];
	char line[LINE_MAX];
	bool names_disk = false;
	FILE *f;

	(void)snprintf(path, sizeof path, "%s%s", root, file);
	f = fopen(path, "re");
	if (f == NULL) {
		return errno != ENOENT;
	}
	while (fgets(line, sizeof line, f) != NULL) {
		const char *text = line + strspn(line, " \t");

		if (strncmp(text, DEVICE_KEY, strlen(DEVICE_KEY)) == 0) {
			text += strlen(DEVICE_KEY);
			names_disk = text[strspn(text, "\"' \t")] == '/';
		}
	}
	(void)fclose(f);
	return names_disk;
}

bool cn_sbd_is_watchdog_only(const char *root)
{
	return (is_required_by(root, "corosync") || is_required_by(root, "pacemaker")) &&
	       !may_name_disk(root, "/etc/default/sbd") &&
	       !may_name_disk(root, "/etc/sysconfig/sbd");
}
