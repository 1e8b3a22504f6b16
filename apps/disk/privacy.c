/* SPDX-License-Identifier: BSD-3-Clause */
/* Corrects the modes in the disk's directory; see privacy.h. */
#include "apps/disk/privacy.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static bool is_among(const char *name, const char *const *names)
{
	while (*names != NULL && strcmp(name, *names) != 0) {
		names++;
	}
	return *names != NULL;
}

static void shut_out_others(int directory, const char *name, mode_t type)
{
	struct stat st;

	/* A file system without modes refuses, and the disk runs on. */
	if (fstatat(directory, name, &st, 0) == 0 && (st.st_mode & (S_IFMT | S_ISVTX)) == type &&
		(st.st_mode & (S_IRWXG | S_IRWXO)) != 0 && st.st_uid == geteuid()) {
		(void)!fchmodat(directory, name, st.st_mode & (S_ISGID | S_IRWXU), 0);
	}
}

void cn_privacy_restrict(int directory)
{
	static const char *const files[] = {"volume", "volume.unknown", "index", "device", "table",
		"journal", "recent.0", "recent.1", NULL};
	static const char *const folders[] = {".", "..", "replica", "lost+found", NULL};
	struct dirent **entries = NULL;
	const int n = scandirat(directory, ".", &entries, NULL, NULL);
	bool is_shared = n < 0;

	for (int i = 0; i < n; i++) {
		if (is_among(entries[i]->d_name, files)) {
			shut_out_others(directory, entries[i]->d_name, S_IFREG);
		} else {
			is_shared |= !is_among(entries[i]->d_name, folders);
		}
		free(entries[i]);
	}
	free((void *)entries);
	if (!is_shared) {
		shut_out_others(directory, ".", S_IFDIR);
	}
}
