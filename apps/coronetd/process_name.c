/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Renames the process. killall and pgrep compare the kernel's comm, pidof compares argv[0].
 */
#include "apps/coronetd/process_name.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

#define NAME "corosync"

/* systemd does not say by which of its names a unit was started, so the alias itself decides. */
static bool unit_has_alias(void)
{
	const char *alias = secure_getenv("CORONET_UNIT_ALIAS");
	char target[PATH_MAX];
	ssize_t len = alias != NULL ? readlink(alias, target, sizeof target - 1) : -1;

	if (len < 0) {
		return false;
	}
	target[len] = '\0';
	return strcmp(basename(target), "coronetd.service") == 0;
}

bool cn_process_name_adopt(char *argv0)
{
	if (strcmp(basename(argv0), NAME) != 0) {
		size_t len = strlen(argv0);
		if (!unit_has_alias() || len < strlen(NAME)) {
			return false;
		}
		memset(argv0, 0, len);
		memcpy(argv0, NAME, sizeof NAME);
	}
	return prctl(PR_SET_NAME, NAME) == 0;
}
