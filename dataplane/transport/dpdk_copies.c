/* SPDX-License-Identifier: BSD-3-Clause */
/* Finds a DPDK that the module could not share; see dpdk_copies.h. */
#include "dataplane/transport/dpdk_copies.h"

#include "rings/process/dpdk_threads.h"

#include <dlfcn.h>
#include <limits.h>
#include <link.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SHARED_EAL "librte_eal.so"
#define LINK_SHARED \
	"link the application with DPDK's shared libraries (`pkg-config --libs libdpdk`)"

/** A search for the loaded object with a given index. */
struct object {
	unsigned skip;
	char name[PATH_MAX]; /**< empty: the program */
};

/** Only copies the name: dlopen() within dl_iterate_phdr() can deadlock with another thread's. */
static int take_name(struct dl_phdr_info *info, size_t size, void *arg)
{
	struct object *o = arg;

	(void)size;
	if (o->skip-- != 0) {
		return 0;
	}
	(void)snprintf(o->name, sizeof o->name, "%s", info->dlpi_name);
	return 1;
}

/** DPDK's ABI version changes with each November's release. @return that of a text with "YY.MM" */
static unsigned long abi_of(const char *version)
{
	char *end;
	unsigned long year = strtoul(version + strcspn(version, "0123456789"), &end, 10);

	return year + (strncmp(end, ".11", 3) == 0);
}

/** @return true if the DPDK with this rte_version() cannot be shared */
static bool differs(void *symbol, const char *ours, char *errbuf, size_t errlen)
{
	const char *theirs = ((const char *(*)(void))symbol)();
	Dl_info where;

	if (dladdr(symbol, &where) != 0 && strstr(where.dli_fname, SHARED_EAL) == NULL) {
		(void)snprintf(errbuf, errlen,
			"%s is linked statically into %s, and the module would load a second "
			"copy; " LINK_SHARED,
			theirs, where.dli_fname);
		return true;
	}
	if (*ours != '\0' && abi_of(theirs) != abi_of(ours)) {
		(void)snprintf(errbuf, errlen,
			"the application has %s (ABI %lu), and the module was built for DPDK %s "
			"(ABI "
			"%lu); build both with the same DPDK",
			theirs, abi_of(theirs), ours, abi_of(ours));
		return true;
	}
	return false;
}

bool cn_dpdk_copies_conflict(const char *version, char *errbuf, size_t errlen)
{
	bool has_shared = false;
	bool conflict = false;
	struct object o;

	/* Each object is asked, because a library may have been loaded with RTLD_LOCAL. */
	for (unsigned i = 0; !conflict && (o.skip = i, dl_iterate_phdr(take_name, &o) != 0); i++) {
		void *handle = dlopen(o.name[0] != '\0' ? o.name : NULL, RTLD_LAZY | RTLD_NOLOAD);
		void *symbol = handle != NULL ? dlsym(handle, "rte_version") : NULL;

		conflict = symbol != NULL && differs(symbol, version, errbuf, errlen);
		has_shared = has_shared || symbol != NULL;
		if (handle != NULL) {
			(void)dlclose(handle); /* it was loaded before, and stays */
		}
	}
	/* A static DPDK need not export a symbol, but once it is started it has a thread. */
	if (!has_shared && cn_dpdk_threads_find() != 0) {
		(void)snprintf(errbuf, errlen,
			"the application runs a DPDK that is linked statically, and the module "
			"would "
			"load a second copy; " LINK_SHARED);
		return true;
	}
	return conflict;
}
