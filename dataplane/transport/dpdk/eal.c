/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Starting DPDK; see eal.h. What can be seen to fail beforehand is looked at beforehand, because
 * DPDK's own messages name neither the directive nor the remedy; what it says all the same is kept
 * and told.
 */
#include "dataplane/transport/dpdk/eal.h"

#include "dataplane/transport/dpdk/eal_args.h"
#include "dataplane/transport/dpdk/eal_device.h"
#include "dataplane/transport/dpdk/eal_guest.h"
#include "dataplane/transport/dpdk/eal_log.h"
#include "dataplane/transport/dpdk/eal_memory.h"
#include "rings/base/assert.h"
#include "rings/process/dpdk_threads.h"
#include "rings/process/numa.h"

#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include <rte_cycles.h>
#include <rte_dev.h>
#include <rte_eal.h>
#include <rte_errno.h>
#include <rte_lcore.h>
#include <rte_trace.h>

/** Arguments at most, and bytes of one. */
#define ARGS_MAX (13u + CN_EAL_DEVICES_MAX + CN_EAL_ARGS_MAX)
#define ARG_LEN  576u

#ifdef __x86_64__
#define LACKS_AVX2 (!__builtin_cpu_supports("avx2"))
#else
#define LACKS_AVX2 false
#endif

#define ONLINE "/sys/devices/system/cpu/online"

/** One process has one environment. */
static struct {
	bool started;
	bool is_used_up; /**< a start of ours has got so far that DPDK looks started */
	bool is_guest;
	bool hugepages;
	struct cn_eal_devices devices; /**< those that DPDK has */
} env;

struct args {
	int n;
	char text[ARGS_MAX][ARG_LEN];
	char *argv[ARGS_MAX + 1];
};

static void add(struct args *a, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

static void add(struct args *a, const char *fmt, ...)
{
	va_list ap;

	cn_assert((uint32_t)a->n < ARGS_MAX);
	va_start(ap, fmt);
	(void)vsnprintf(a->text[a->n], ARG_LEN, fmt, ap); /* a device's length was checked */
	va_end(ap);
	a->argv[a->n] = a->text[a->n];
	a->n++;
	a->argv[a->n] = NULL;
}

/* Starting. */

void cn_eal_processors(const char *path, char *ret, uint32_t cap)
{
	FILE *f = fopen(path, "re");
	char *end = f != NULL && fgets(ret, (int)cap, f) != NULL ? strchr(ret, '\n') : NULL;

	if (end != NULL) {
		*end = '\0';
	} else { /* a part of the list would do harm */
		(void)snprintf(ret, cap, "0-%ld", CN_MAX(sysconf(_SC_NPROCESSORS_ONLN), 1) - 1);
	}
	if (f != NULL) {
		(void)fclose(f); /* only read from */
	}
}

static const struct cn_eal_args *user_args(const struct cn_dpdk_conf *conf)
{
	static const struct cn_eal_args none;

	return conf->eal_args != NULL ? conf->eal_args : &none;
}

/** -m would take the hugepages from the node of CPU 0. */
static void add_memory_on(int node, uint32_t mib, struct args *a)
{
	char before[2 * RTE_MAX_NUMA_NODES] = "";

	for (int i = 0; i < 2 * node; i += 2) {
		before[i] = '0';
		before[i + 1] = ',';
	}
	add(a, "--socket-mem=%s%u", before, mib);
}

static void add_memory(const struct cn_dpdk_conf *conf, struct args *a)
{
	const struct cn_eal_args *user = user_args(conf);
	int node = env.hugepages && user->n_sockets == 0 ? cn_eal_memory_node(conf) : CN_NUMA_NONE;

	if (node != CN_NUMA_NONE) {
		add_memory_on(node, conf->memory_mib, a);
	} else if (!env.hugepages || user->memory_mib == 0) {
		add(a, "-m");
		add(a, "%u", conf->memory_mib);
	}
	if (!env.hugepages) {
		add(a, "--no-huge");
	}
	/* No files are left either way. --in-memory is for hugepages alone, and ignores --huge-dir.
	 */
	add(a, env.hugepages && !user->needs_files ? "--in-memory" : "--no-shconf");
	if (env.hugepages && !user->sets_layout) {
		/* virtio-user passes its memory on, and needs few files. Those cannot be unlinked.
		 */
		add(a, user->needs_files ? "--huge-unlink" : "--single-file-segments");
	}
}

static void fill_args(const struct cn_dpdk_conf *conf, struct args *a)
{
	const struct cn_eal_args *user = user_args(conf);
	char online[ARG_LEN - 20];
	bool pci = false;

	cn_eal_processors(ONLINE, online, sizeof online);
	add(a, "coronetd");
	/* Any processor: who runs where is the configuration's own business. */
	add(a, "--lcores=0@(%s)", online);
	add_memory(conf, a);
	/* Drivers choose by CPUID alone, and die of SIGILL where the kernel has turned AVX off. */
	if (LACKS_AVX2 && !user->sets_simd) {
		add(a, "--force-max-simd-bitwidth=128");
	}
	if (!conf->telemetry) {
		add(a, "--no-telemetry");
	}
	for (uint32_t i = 0; i < env.devices.n; i++) {
		const struct cn_eal_device *d = &env.devices.device[i];
		add(a, "%s=%s", strcmp(d->bus, "vdev") == 0 ? "--vdev" : "--allow", d->args);
		pci = pci || strcmp(d->bus, "pci") == 0;
	}
	if (!pci) {
		add(a, "--no-pci");
	}
	for (uint32_t i = 0; i < user->n; i++) {
		if (env.hugepages || !user->arg[i].needs_hugepages) {
			add(a, "%s", user->arg[i].text);
		}
	}
}

/** rte_eal_init(), which binds the calling thread, raises the limit of open files, uses getopt, and
 * makes threads that inherit the caller's signals, but not its CPUs. */
static int init_quietly(struct args *a)
{
	cpu_set_t cpus;
	sigset_t all;
	sigset_t old;
	bool has_cpus = pthread_getaffinity_np(pthread_self(), sizeof cpus, &cpus) == 0;
	struct rlimit files;
	bool has_files = getrlimit(RLIMIT_NOFILE, &files) == 0;
	int getopt_state[] = {optind, opterr, optopt};
	char *getopt_arg = optarg;
	int rc;

	(void)sigfillset(&all);
	(void)pthread_sigmask(SIG_SETMASK, &all, &old);
	rc = rte_eal_init(a->n, a->argv) < 0 ? -rte_errno : 0;
	(void)pthread_sigmask(SIG_SETMASK, &old, NULL);
	optind = getopt_state[0];
	opterr = getopt_state[1];
	optopt = getopt_state[2];
	optarg = getopt_arg;
	if (has_cpus) {
		(void)pthread_setaffinity_np(pthread_self(), sizeof cpus, &cpus);
		cn_dpdk_threads_move(&cpus);
	}
	if (has_files) {
		(void)setrlimit(RLIMIT_NOFILE, &files); /* lowering is always allowed */
	}
	return rc;
}

/** Replaces the devices of an earlier start: a port that was closed has to be probed again. */
static int probe_again(const struct cn_dpdk_conf *conf)
{
	while (env.devices.n != 0) {
		const struct cn_eal_device *d = &env.devices.device[--env.devices.n];
		(void)rte_eal_hotplug_remove(d->bus, d->name); /* if it fails the probe does, too */
	}
	cn_eal_device_list(conf, &env.devices);
	for (uint32_t i = 0; i < env.devices.n; i++) {
		int rc = rte_dev_probe(env.devices.device[i].args);
		if (rc != 0) {
			env.devices.n = i;
			return rc;
		}
	}
	return 0;
}

/** DPDK has no query for this. It measures the clock only after it has set up its memory. */
static bool looks_started(void)
{
	return rte_get_tsc_hz() != 0;
}

/* DPDK has no query for this either, and most of its functions would crash. Its start describes the
 * trace points in ordinary memory, and its cleanup drops that description. */
bool cn_eal_has_ended(void)
{
	FILE *nowhere = looks_started() ? fopencookie(NULL, "w", (cookie_io_functions_t){0}) : NULL;
	bool has_ended;

	if (nowhere == NULL) {
		return false;
	}
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations" /* the function is experimental */
	has_ended = rte_trace_metadata_dump(nowhere) == -EINVAL;
#pragma GCC diagnostic pop
	(void)fclose(nowhere); /* what was written does not matter */
	return has_ended;
}

static int init(const struct cn_dpdk_conf *conf)
{
	struct args a = {0};
	int rc;

	cn_eal_device_list(conf, &env.devices);
	fill_args(conf, &a);
	rc = init_quietly(&a);
	env.started = rc == 0;
	env.is_used_up = looks_started();
	return rc;
}

void cn_eal_blame(const struct cn_dpdk_conf *conf, uint32_t line, char *errbuf, uint32_t errlen)
{
	char text[CN_EAL_LOG_MAX + 256];

	if (line != 0) {
		(void)snprintf(text, sizeof text, "%s", errbuf);
		(void)snprintf(errbuf, errlen, "%s:%u: %s", conf->file, line, text);
	}
}

/** What can be seen to fail before DPDK is asked. */
static int look_first(const struct cn_dpdk_conf *conf, char *errbuf, uint32_t errlen)
{
	uint32_t line = conf->hugepages_line;
	bool hugepages = env.started && env.hugepages;
	int rc = hugepages || env.is_guest ? 0
					   : cn_eal_memory_choose(conf, &hugepages, errbuf, errlen);

	if (!env.started) {
		env.hugepages = env.is_guest ? rte_eal_has_hugepages() != 0 : hugepages;
	}
	if (rc == 0 && !env.is_guest && user_args(conf)->n_sockets > RTE_MAX_NUMA_NODES) {
		(void)snprintf(errbuf, errlen,
			"eal_args: --socket-mem or --socket-limit lists more than the %d NUMA "
			"nodes "
			"that DPDK supports",
			RTE_MAX_NUMA_NODES);
		line = user_args(conf)->line;
		rc = -EINVAL;
	}
	for (uint32_t i = 0; i < conf->n_ports && rc == 0; i++) {
		line = conf->port[i].line;
		rc = cn_eal_device_check(conf, i, errbuf, errlen);
	}
	if (rc != 0) {
		cn_eal_blame(conf, line, errbuf, errlen);
	}
	return rc;
}

/** @return line of the device that DPDK's words are about; else of eal_args, or of the only device;
 * 0: not known */
static uint32_t line_to_blame(const struct cn_dpdk_conf *conf, const char *error)
{
	for (uint32_t i = 0; i < conf->n_ports; i++) {
		const char *device = conf->port[i].device;
		char name[64];
		(void)snprintf(
			name, sizeof name, "%.*s", (int)CN_MIN(strcspn(device, ","), 63), device);
		if (strstr(error, name) != NULL) {
			return conf->port[i].line;
		}
	}
	if (!env.started && user_args(conf)->n != 0) {
		return user_args(conf)->line;
	}
	return conf->n_ports == 1 ? conf->port[0].line : 0;
}

static int join(const struct cn_dpdk_conf *conf, char *errbuf, uint32_t errlen)
{
	uint32_t line = 0;
	int rc;

	if (rte_eal_process_type() != RTE_PROC_PRIMARY) {
		(void)snprintf(errbuf, errlen,
			"the application is a secondary process of DPDK, which cannot set up a "
			"port; "
			"open the node in the primary process");
		return -ENOTSUP;
	}
	rc = cn_eal_guest_join(conf, errbuf, errlen, &line);
	cn_eal_blame(conf, line, errbuf, errlen);
	return rc;
}

int cn_eal_start(const struct cn_dpdk_conf *conf, char *errbuf, uint32_t errlen)
{
	int rc;

	env.is_guest = !env.is_used_up && looks_started();
	rc = look_first(conf, errbuf, errlen);
	if (rc != 0 || env.is_guest) {
		return rc != 0 ? rc : join(conf, errbuf, errlen);
	}
	cn_eal_log_open(user_args(conf)->sets_log_level);
	rc = env.started ? probe_again(conf) : init(conf);
	if (rc != 0) {
		(void)snprintf(errbuf, errlen, "DPDK failed to initialise%s: %s",
			!env.started && user_args(conf)->n != 0 ? " with dpdk.eal_args" : "",
			rc == -EALREADY ? "an earlier start in this process has failed, and it "
					  "starts only once"
					: strerrordesc_np(-rc));
		if (!env.started) {
			cn_eal_memory_explain_attempt(errbuf, errlen);
		}
		cn_eal_log_append(errbuf, errlen);
		cn_eal_blame(conf, line_to_blame(conf, errbuf), errbuf, errlen);
		cn_eal_memory_explain(conf, errbuf, errlen);
	}
	if (!env.started) {
		cn_eal_log_close();
	}
	return rc;
}

static void append(char *errbuf, uint32_t errlen, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));

static void append(char *errbuf, uint32_t errlen, const char *fmt, ...)
{
	size_t at = strlen(errbuf);
	va_list ap;

	(void)snprintf(errbuf + at, errlen - at, "%s", at != 0 ? "; " : "");
	at = strlen(errbuf);
	va_start(ap, fmt);
	(void)vsnprintf(errbuf + at, errlen - at, fmt, ap);
	va_end(ap);
}

static void remark_guest(const struct cn_dpdk_conf *conf, char *errbuf, uint32_t errlen)
{
	const char *device = cn_eal_guest_unused_arguments();
	char keys[64];

	(void)snprintf(keys, sizeof keys, "%s%s%s",
		conf->hugepages_line != 0 ? ", dpdk.hugepages" : "",
		conf->telemetry ? ", dpdk.telemetry" : "",
		conf->eal_args != NULL ? ", dpdk.eal_args" : "");
	if (keys[0] != '\0') {
		append(errbuf, errlen, "the application has started DPDK, so these are ignored: %s",
			keys + 2);
	}
	if (conf->memory_line != 0) {
		append(errbuf, errlen,
			"dpdk.memory reserves nothing in the application's DPDK, and only limits "
			"the "
			"depth of the receive queues");
	}
	if (device != NULL) {
		append(errbuf, errlen,
			"device %s: its arguments are ignored, because the application has probed "
			"it",
			device);
	}
}

void cn_eal_remark(const struct cn_dpdk_conf *conf, char *errbuf, uint32_t errlen)
{
	const struct cn_eal_args *user = user_args(conf);

	if (env.is_guest) {
		remark_guest(conf, errbuf, errlen);
		return;
	}
	/* Who left the choice to us is told when it costs speed. */
	if (conf->hugepages == CN_DPDK_HUGEPAGES_AUTO && !env.hugepages) {
		append(errbuf, errlen,
			"packet buffers use normal pages, because dpdk.memory is %u MiB and %s",
			conf->memory_mib, cn_eal_memory_lack());
	}
	for (uint32_t i = 0; i < user->n && !env.hugepages; i++) {
		if (user->arg[i].needs_hugepages) {
			append(errbuf, errlen, "%s of dpdk.eal_args is left out on normal pages",
				user->arg[i].text);
		}
	}
}

bool cn_eal_is_guest(void)
{
	return env.is_guest;
}

void cn_eal_register_thread(void)
{
	if (!env.is_guest && rte_lcore_id() == LCORE_ID_ANY) {
		(void)rte_thread_register(); /* it works without, only slower */
	}
}

void cn_eal_unregister_thread(void)
{
	if (!env.is_guest) {
		rte_thread_unregister();
	}
}

void cn_eal_stop(void)
{
	if (env.started) {
		(void)rte_eal_cleanup(); /* the process ends anyway */
		env.started = false;
	}
}

bool cn_eal_has_hugepages(void)
{
	return env.hugepages;
}
