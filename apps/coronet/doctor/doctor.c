/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The examination; see doctor.h. Each check is a function of its own that prints its finding.
 */
#include "apps/coronet/doctor/doctor.h"

#include "apps/coronet/doctor/doctor_card.h"
#include "apps/coronet/doctor/doctor_hugepages.h"
#include "apps/coronet/doctor/doctor_large.h"
#include "apps/coronet/doctor/doctor_latency.h"
#include "apps/coronet/doctor/doctor_process.h"
#include "apps/coronet/doctor/doctor_rdma.h"
#include "apps/coronet/doctor/doctor_realtime.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define CPU_DIR "/sys/devices/system/cpu"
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

uint32_t cn_doctor_examine(const struct cn_doctor_patient *p, FILE *out)
{
	struct cn_doctor x = {.p = p, .out = out};
	char path[CN_DOCTOR_PATH];

	clocksource(&x);
	cn_doctor_realtime(&x);
	cn_doctor_process(&x);
	cn_doctor_latency(&x);
	cn_doctor_large(&x);
	if (p->rdma != NULL) {
		cn_doctor_rdma(&x);
	}
	for (uint32_t i = 0; i < p->n_cores && i < CN_DOCTOR_CORES; i++) {
		const struct cn_doctor_core *c = &p->core[i];
		cn_doctor_card(&x, c);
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
		if (c->is_refused) {
			cn_doctor_say(&x, false,
				"CPU %d: offline, or outside this process's cpuset: correct "
				"poll_core, or "
				"the CPUs of its container or unit",
				c->cpu);
			continue;
		}
		isolated(&x, (uint32_t)c->cpu);
		interrupts(&x, (uint32_t)c->cpu);
		governor(&x, (uint32_t)c->cpu);
		siblings(&x, (uint32_t)c->cpu);
	}
	cn_doctor_hugepages(&x); /* after the cards, which may need them */
	return x.n_fix;
}
