/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Finds transports by their names in totem.transport. Kernel UDP and knet are built in. DPDK and
 * RDMA are modules, so that only a host that uses one needs its libraries. The dynamic linker finds
 * them through the program's run path, which meson sets for the build tree and for the
 * installation.
 */
#include "dataplane/transport/dpdk_copies.h"
#include "dataplane/transport/knet/kernel_ops.h"
#include "dataplane/transport/module.h"
#include "dataplane/transport/transport.h"
#include "dataplane/transport/udp/udp_ops.h"

#include <dlfcn.h>
#include <stdio.h>
#include <string.h>

/** A transport that is a module. */
struct module {
	const char *name; /**< also of its build option */
	const char *file;
	const char *symbol;
	const char *libraries;
};

static const struct module modules[] = {
	{"dpdk", "coronet-dpdk.so", "cn_dpdk_module", "DPDK's libraries"},
	{"rdma", "coronet-rdma.so", "cn_rdma_module", "rdma-core's libibverbs and librdmacm"},
};

static void explain_dlopen(const struct module *m, char *errbuf, size_t errlen)
{
	const char *why = dlerror(); // NOLINT(concurrency-mt-unsafe): glibc's is per thread

	/* The message begins with the object at fault, and with its path if it was found. */
	if (strncmp(why, m->file, strlen(m->file)) == 0) {
		(void)snprintf(errbuf, errlen,
			"its module is not installed (%s); build Coronet with -D%s=enabled and "
			"install it, which puts the module into " CN_TRANSPORT_DIR,
			why, m->name);
	} else {
		(void)snprintf(errbuf, errlen,
			"its module %s does not load (%s); install %s in the version that it was "
			"built with, or build and install the module again",
			m->file, why, m->libraries);
	}
}

static const struct cn_transport_ops *load(const struct module *m, char *errbuf, size_t errlen)
{
	/* Global, as if they were linked: the libraries load drivers that need their symbols. They
	 * also start threads and register handlers, so a module is never unloaded. */
	void *handle = dlopen(m->file, RTLD_NOW | RTLD_GLOBAL);

	if (handle == NULL) {
		explain_dlopen(m, errbuf, errlen);
		return NULL;
	}
	const struct cn_transport_module *entry = dlsym(handle, m->symbol);
	if (entry == NULL) {
		(void)snprintf(errbuf, errlen,
			"%s is not a transport module; install the one that was built with this "
			"program",
			m->file);
		return NULL;
	}
	if (strcmp(entry->version, CN_VERSION) != 0 || entry->layout != CN_TRANSPORT_LAYOUT) {
		(void)snprintf(errbuf, errlen,
			"its module %s is from another build (Coronet %s; this is " CN_VERSION
			"); install the programs and the modules of one build",
			m->file, entry->version);
		return NULL;
	}
	return *entry->ops;
}

const struct cn_transport_ops *cn_registry_load(const char *name, char *errbuf, size_t errlen)
{
	if (strcmp(name, "udpu") == 0 || strcmp(name, "udp") == 0) {
		return &cn_udp_ops;
	}
	if (strcmp(name, "knet") == 0) {
		return &cn_knet_kernel_ops;
	}
	if (strcmp(name, "dpdk") == 0 && cn_dpdk_copies_conflict(CN_DPDK_VERSION, errbuf, errlen)) {
		return NULL;
	}
	for (size_t i = 0; i < CN_ARRAY_LEN(modules); i++) {
		if (strcmp(modules[i].name, name) == 0) {
			return load(&modules[i], errbuf, errlen);
		}
	}
	(void)snprintf(errbuf, errlen, "this version has no such transport");
	return NULL;
}

const struct cn_transport_ops *cn_registry_find(const char *name)
{
	return cn_registry_load(name, NULL, 0);
}
