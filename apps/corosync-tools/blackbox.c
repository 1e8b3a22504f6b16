/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * corosync-blackbox: has the daemon write its flight recorder, and prints the file with libqb's
 * qb-blackbox. Without a daemon it prints the last file, which a crash leaves behind.
 */
#include "apps/corosync-tools/cli.h"

#include <corosync/cmap.h>
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define STATE_DIR "/var/lib/corosync"
/** A shell's status for a command that it does not find. */
#define NOT_FOUND 127

static const char usage[] =
	"usage: corosync-blackbox\n"
	"Has the daemon log its state and write its flight recorder, then prints the records.\n";

/** Any new value of such a key triggers a dump, which is complete when the write returns. */
static void trigger(const char *key)
{
	struct timespec now;
	char value[48];
	cmap_handle_t cmap;
	cs_error_t err = cmap_initialize(&cmap);

	if (err != CS_OK) {
		cn_cli_fail("Failed to initialize the cmap API. Error %s", cs_strerror(err));
		return;
	}
	/* Whole seconds would not differ between two runs in quick succession. */
	clock_gettime(CLOCK_REALTIME, &now);
	snprintf(value, sizeof value, "%lld.%09ld", (long long)now.tv_sec, now.tv_nsec);
	err = cmap_set_string(cmap, key, value);
	if (err != CS_OK) {
		cn_cli_fail("Failed to set key %s. Error %s", key, cs_strerror(err));
	}
	cmap_finalize(cmap);
}

/** The link to the newest dump, in the running daemon's state directory or else the default. */
static void find_dump(char ret[PATH_MAX])
{
	cmap_handle_t cmap;
	char *dir = NULL;

	if (cmap_initialize(&cmap) == CS_OK) {
		cmap_get_string(cmap, "system.state_dir", &dir);
		cmap_finalize(cmap);
	}
	snprintf(ret, PATH_MAX, "%s/fdata", dir != NULL ? dir : STATE_DIR);
	free(dir);
}

int main(int argc, char **argv)
{
	char path[PATH_MAX];

	if (argc > 1 && (strcmp(argv[1], "-h") == 0 || strcmp(argv[1], "--help") == 0)) {
		fputs(usage, stdout);
		return cn_cli_finish(EXIT_SUCCESS);
	}
	trigger("runtime.blackbox.dump_state");
	trigger("runtime.blackbox.dump_flight_data");
	find_dump(path);
	execlp("qb-blackbox", "qb-blackbox", path, (char *)NULL);
	/* Debian installs it where only root's PATH looks. */
	execl("/usr/sbin/qb-blackbox", "qb-blackbox", path, (char *)NULL);
	cn_cli_fail("corosync-blackbox: qb-blackbox: %s; install libqb-tools to print %s",
		strerror(errno), path);
	return NOT_FOUND;
}
