/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Says what is built in, so that a missing part is never a riddle.
 */
#include "apps/coronetd/version.h"

#include "controlplane/engines/engine.h"
#include "dataplane/transport/transport.h"

#include <dlfcn.h>
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

const char *cn_version_text(void)
{
	return "Coronet " CN_VERSION;
}

static const char *yes_no(const char *what)
{
	return cn_registry_find(what) != NULL ? "yes" : "no";
}

/** The file that a transport was loaded from, or why it cannot be loaded. */
static void print_module(FILE *to, const char *name)
{
	char why[512] = "";
	const struct cn_transport_ops *ops = cn_registry_load(name, why, sizeof why);
	const char *text = why;
	char path[PATH_MAX];
	Dl_info info;

	if (ops != NULL && dladdr(ops, &info) != 0) {
		/* The run path leads through the program's own folder and "..". */
		text = realpath(info.dli_fname, path) != NULL ? path : info.dli_fname;
	}
	(void)fprintf(to, "module %s: %s\n", name, text);
}

void cn_version_print(FILE *to)
{
	static const char *const transports[] = {"udpu", "udp", "knet", "dpdk", "rdma"};

	/* pcs takes the first number that `corosync -v` prints for Corosync's version. */
	if (strcmp(program_invocation_short_name, "corosync") == 0) {
		(void)fprintf(to, "compatible with Corosync Cluster Engine, version '%s'\n",
			CN_COROSYNC_VERSION);
	}
	(void)fprintf(to, "%s\n", cn_version_text());
	for (size_t i = 0; i < sizeof transports / sizeof transports[0]; i++) {
		(void)fprintf(to, "transport %s: %s\n", transports[i], yes_no(transports[i]));
	}
	(void)fprintf(to, "hugepages by libhugetlbfs: %s\n", CN_HAVE_HUGETLBFS);
	(void)fprintf(to, "jemalloc: %s\n", CN_HAVE_JEMALLOC);
	(void)fprintf(to, "engine ABI: %u\nengines in: %s\n", CN_ENGINE_ABI, CN_ENGINE_DIR);
	print_module(to, "dpdk");
	print_module(to, "rdma");
}
