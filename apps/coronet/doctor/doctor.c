/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The examination; see doctor.h. Each check is a function of its own that prints its finding.
 */
#include "apps/coronet/doctor/doctor.h"

#include "apps/coronet/doctor/doctor_card.h"
#include "apps/coronet/doctor/doctor_hugepages.h"
#include "apps/coronet/doctor/doctor_large.h"
#include "apps/coronet/doctor/doctor_latency.h"
#include "apps/coronet/doctor/doctor_realtime.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define CPU_DIR  "/sys/devices/system/cpu"
#define RDMA_DIR "/sys/class/infiniband"
#define DEV_DIR  "/dev/infiniband"
/** Memory that a port locks with the usual settings, and some more [bytes]. */
#define LOCKED_MIN (32u << 20)
/** Interrupts that are named in a finding. */
#define IRQS_NAMED 4u

/* Clock. */

static void clocksource(struct cn_doctor *x)
{
	char line[CN_DOCTOR_LINE];

	if (!cn_doctor_read(
		    x, line, "/sys/devices/system/clocksource/clocksource0/current_clocksource")) {
		return;
	}
	if (strcmp(line, "tsc") == 0 || strcmp(line, "kvm-clock") == 0 ||
		strcmp(line, "arch_sys_counter") == 0) {
		cn_doctor_say(x, true, "clock: %s", line);
	} else {
		cn_doctor_say(x, false,
			"clock: %s, which takes a system call to read: add tsc=reliable to the "
			"kernel command line, if the TSC is stable",
			line);
	}
}

/* Processors. */

static void isolated(struct cn_doctor *x, uint32_t cpu)
{
	char line[CN_DOCTOR_LINE];

	if (cn_doctor_read(x, line, CPU_DIR "/isolated") && cn_doctor_list_has(line, cpu)) {
		cn_doctor_say(x, true, "CPU %u: isolated from other programs", cpu);
	} else {
		cn_doctor_say(x, false,
			"CPU %u: not isolated from other programs: add isolcpus=%u to the kernel "
			"command line",
			cpu, cpu);
	}
	if (cn_doctor_read(x, line, CPU_DIR "/nohz_full") && cn_doctor_list_has(line, cpu)) {
		cn_doctor_say(x, true, "CPU %u: tickless (nohz_full)", cpu);
	} else {
		cn_doctor_say(x, false,
			"CPU %u: interrupted by the timer tick: add nohz_full=%u rcu_nocbs=%u to "
			"the kernel command line",
			cpu, cpu, cpu);
	}
}

/** Whether an interrupt is delivered to the processor. */
static bool irq_comes(const struct cn_doctor *x, const char *irq, uint32_t cpu)
{
	char line[CN_DOCTOR_LINE];

	/* Where it goes in fact; older kernels tell only where it may. */
	if (!cn_doctor_read(x, line, "/proc/irq/%s/effective_affinity_list", irq) ||
		line[0] == '\0') {
		(void)cn_doctor_read(x, line, "/proc/irq/%s/smp_affinity_list", irq);
	}
	return cn_doctor_list_has(line, cpu);
}

static void interrupts(struct cn_doctor *x, uint32_t cpu)
{
	char path[CN_DOCTOR_PATH];
	char names[CN_DOCTOR_LINE] = "";
	uint32_t n = 0;
	struct dirent *e;
	DIR *d;

	(void)snprintf(path, sizeof path, "%s/proc/irq", x->p->root);
	d = opendir(path);
	while (d != NULL && (e = readdir(d)) != NULL) {
		if (!isdigit((unsigned char)e->d_name[0]) || !irq_comes(x, e->d_name, cpu)) {
			continue;
		}
		if (n++ < IRQS_NAMED) {
			size_t at = strlen(names);
			(void)snprintf(names + at, sizeof names - at, "%s%s", at != 0 ? ", " : "",
				e->d_name);
		}
	}
	if (d == NULL) {
		return; /* no interrupts to be seen, as in some containers */
	}
	(void)closedir(d);
	if (n == 0) {
		cn_doctor_say(x, true, "CPU %u: handles no device interrupts", cpu);
	} else {
		cn_doctor_say(x, false,
			"CPU %u: handles %u device interrupts (%s%s): stop irqbalance and write "
			"other CPUs to /proc/irq/N/smp_affinity_list, or add irqaffinity= to the "
			"kernel command line",
			cpu, n, names, n > IRQS_NAMED ? ", ..." : "");
	}
}

static void governor(struct cn_doctor *x, uint32_t cpu)
{
	char line[CN_DOCTOR_LINE];

	if (!cn_doctor_read(x, line, CPU_DIR "/cpu%u/cpufreq/scaling_governor", cpu)) {
		return; /* its clock does not change, or the hypervisor's business */
	}
	if (strcmp(line, "performance") == 0) {
		cn_doctor_say(x, true, "CPU %u: runs at full frequency", cpu);
	} else {
		cn_doctor_say(x, false,
			"CPU %u: frequency scaling is on (%s): `cpupower -c %u frequency-set -g "
			"performance`",
			cpu, line, cpu);
	}
}

/** A poll thread takes half of the core away from whoever runs on its sibling, and the reverse. */
static void siblings(struct cn_doctor *x, uint32_t cpu)
{
	char list[CN_DOCTOR_LINE];
	char isolcpus[CN_DOCTOR_LINE];

	if (!cn_doctor_read(x, list, CPU_DIR "/cpu%u/topology/thread_siblings_list", cpu)) {
		return;
	}
	(void)cn_doctor_read(x, isolcpus, CPU_DIR "/isolated");
	for (uint32_t other = 0; other < 4096; other++) {
		if (other != cpu && cn_doctor_list_has(list, other) &&
			!cn_doctor_list_has(isolcpus, other)) {
			cn_doctor_say(x, false,
				"CPU %u: its SMT sibling, CPU %u, runs other programs: add "
				"isolcpus=%u, or take the sibling offline with `echo 0 > " CPU_DIR
				"/cpu%u/online`",
				cpu, other, other, other);
			return;
		}
	}
	cn_doctor_say(x, true, "CPU %u: has its core to itself", cpu);
}

/* RDMA. */

/** Names of a folder that begin so. @return how many; the last is in name [CN_DOCTOR_PATH] */
static uint32_t list_names(
	const struct cn_doctor *x, const char *rel, const char *begin, char *name)
{
	char path[CN_DOCTOR_PATH];
	uint32_t n = 0;
	struct dirent *e;
	DIR *d;

	(void)snprintf(path, sizeof path, "%s%s", x->p->root, rel);
	d = opendir(path);
	while (d != NULL && (e = readdir(d)) != NULL) {
		if (e->d_name[0] != '.' && strncmp(e->d_name, begin, strlen(begin)) == 0) {
			(void)snprintf(name, CN_DOCTOR_PATH, "%s", e->d_name);
			n++;
		}
	}
	if (d != NULL) {
		(void)closedir(d);
	}
	return n;
}

/** Whether a device file below DEV_DIR can be opened by this user. */
static void may_open(struct cn_doctor *x, const char *name)
{
	char path[2 * CN_DOCTOR_PATH];

	(void)snprintf(path, sizeof path, "%s" DEV_DIR "/%s", x->p->root, name);
	if (access(path, R_OK | W_OK) == 0) {
		cn_doctor_say(x, true, "RDMA: " DEV_DIR "/%s can be opened", name);
	} else {
		cn_doctor_say(x, false,
			"RDMA: " DEV_DIR "/%s: %s: the daemon needs read and write permission "
			"there",
			name, strerrordesc_np(errno));
	}
}

/** Names a device's provider, and what the family needs of the host. */
static void rdma_family(struct cn_doctor *x, const char *name)
{
	static const struct {
		const char *vendor;
		const char *text;
	} families[] = {
		{"0x15b3", "mlx5, or mlx4"},
		{"0x8086", "irdma"},
		{"0x14e4", "bnxt_re"},
	};
	char vendor[CN_DOCTOR_LINE];
	char type[CN_DOCTOR_LINE];

	(void)cn_doctor_read(x, vendor, RDMA_DIR "/%s/device/vendor", name);
	(void)cn_doctor_read(x, type, RDMA_DIR "/%s/node_type", name);
	for (size_t i = 0; i < CN_ARRAY_LEN(families); i++) {
		if (strcmp(vendor, families[i].vendor) == 0) {
			cn_doctor_say(
				x, true, "RDMA: %s is of the family %s", name, families[i].text);
		}
	}
	if (strstr(type, "RNIC") != NULL) {
		cn_doctor_say(x, false,
			"RDMA: %s runs iWARP, which has no datagrams: switch it to RoCE v2, on "
			"Intel cards with `devlink dev param set pci/ADDRESS name enable_roce "
			"value true cmode runtime`",
			name);
	}
}

static void rdma_device(struct cn_doctor *x)
{
	char name[CN_DOCTOR_PATH] = "";
	char path[CN_DOCTOR_PATH];
	char state[CN_DOCTOR_LINE];
	uint32_t n = 1;

	if (x->p->rdma_device != NULL) {
		(void)snprintf(name, sizeof name, "%s", x->p->rdma_device);
		(void)snprintf(path, sizeof path, RDMA_DIR "/%.64s", name);
		n = cn_doctor_exists(x, path);
	} else {
		n = list_names(x, RDMA_DIR, "", name);
	}
	if (n == 0) {
		cn_doctor_say(x, false,
			"RDMA: no device%s%s: load its driver; `rdma link` lists the devices",
			name[0] != '\0' ? " " : "", name);
	} else if (n == 1 && cn_doctor_read(x, state, RDMA_DIR "/%s/ports/1/state", name) &&
		   strstr(state, "ACTIVE") == NULL) {
		cn_doctor_say(x, false,
			"RDMA: port 1 of %s is not active (%s): check its cable and switch port",
			name, state);
	} else {
		cn_doctor_say(x, true, "RDMA: %s", n == 1 ? name : "there are several devices");
	}
	if (n == 1) {
		rdma_family(x, name);
	}
}

static void locked_memory(struct cn_doctor *x)
{
	char line[CN_DOCTOR_LINE];
	char soft[32];

	if (!cn_doctor_read_field(x, "/proc/self/limits", "Max locked memory", line) ||
		sscanf(line, "%31s", soft) != 1) {
		return;
	}
	if (strcmp(soft, "unlimited") == 0 || strtoull(soft, NULL, 10) >= LOCKED_MIN) {
		cn_doctor_say(x, true, "RDMA: %s bytes of memory may be locked", soft);
	} else {
		cn_doctor_say(x, false,
			"RDMA: only %s bytes of memory may be locked, unless the daemon is root: "
			"LimitMEMLOCK=infinity in its unit, or `ulimit -l unlimited`",
			soft);
	}
}

static void rdma(struct cn_doctor *x)
{
	char name[CN_DOCTOR_PATH];

	if (!cn_doctor_exists(x, DEV_DIR "/rdma_cm")) {
		cn_doctor_say(x, false, "RDMA: no connection manager: `modprobe rdma_ucm`");
	} else {
		may_open(x, "rdma_cm");
	}
	rdma_device(x);
	if (list_names(x, DEV_DIR, "uverbs", name) != 0) {
		may_open(x, name);
	} else {
		cn_doctor_say(
			x, false, "RDMA: programs cannot reach devices: `modprobe ib_uverbs`");
	}
	locked_memory(x);
}

uint32_t cn_doctor_examine(const struct cn_doctor_patient *p, FILE *out)
{
	struct cn_doctor x = {.p = p, .out = out};
	char path[CN_DOCTOR_PATH];

	cn_doctor_hugepages(&x);
	clocksource(&x);
	cn_doctor_realtime(&x);
	cn_doctor_latency(&x);
	cn_doctor_large(&x);
	if (p->rdma) {
		rdma(&x);
	}
	for (uint32_t i = 0; i < p->n_cores && i < CN_DOCTOR_CORES; i++) {
		const struct cn_doctor_core *c = &p->core[i];
		if (c->device != NULL) {
			cn_doctor_card(&x, c);
		}
		if (c->cpu < 0) {
			cn_doctor_say(&x, !c->spins, "poll thread %u: not pinned%s", i,
				c->spins ? ", and it busy-polls: set poll_core" : "");
			continue;
		}
		(void)snprintf(path, sizeof path, CPU_DIR "/cpu%d", c->cpu);
		if (!cn_doctor_exists(&x, path)) {
			cn_doctor_say(&x, false,
				"CPU %d: does not exist on this host: correct poll_core", c->cpu);
			continue;
		}
		isolated(&x, (uint32_t)c->cpu);
		interrupts(&x, (uint32_t)c->cpu);
		governor(&x, (uint32_t)c->cpu);
		siblings(&x, (uint32_t)c->cpu);
	}
	return x.n_fix;
}
