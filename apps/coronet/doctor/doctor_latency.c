/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Checks a host for stalls and slow wake-ups; see doctor_latency.h. What the host does not show,
 * as in a container, gets no line.
 */
#include "apps/coronet/doctor/doctor_latency.h"

#include <stdlib.h>
#include <string.h>

#define CPU_DIR "/sys/devices/system/cpu"
/** An idle state that takes longer to leave costs more than a message's round trip [us]. */
#define WAKE_UP_MAX_US 20u
/** Share of the CPU time that a hypervisor may have withheld since the boot. */
#define STEAL_MAX 0.01
/** The place of the steal time among the numbers of /proc/stat's first line. */
#define STEAL_FIELD 7u
/** Above this console_loglevel, warnings and their backtraces go to the console. */
#define QUIET_LOGLEVEL 4u

static void priority(struct cn_doctor *x)
{
	bool spins_on_shared_cpu = false;

	for (const struct cn_doctor_core *c = x->p->core; c < x->p->core + x->p->n_cores; c++) {
		spins_on_shared_cpu |= c->spins && (c->cpu < 0 || !x->p->exclusive);
	}
	if (spins_on_shared_cpu) {
		cn_doctor_say(x, false,
			"token %u ms: a thread that busy-polls on a shared CPU gets no real-time "
			"priority: set idle: block, or poll_core and totem.poll_core_exclusive",
			x->p->token_ms);
	} else if (x->p->exclusive && x->p->core[0].cpu >= 0) {
		cn_doctor_say(x, true, "token %u ms: the poll thread has a CPU of its own",
			x->p->token_ms);
	} else if (x->p->sched_rr) {
		cn_doctor_say(x, true, "token %u ms: the daemon asks for real-time priority",
			x->p->token_ms);
	} else {
		cn_doctor_say(x, false,
			"token %u ms: busy programs can keep the daemon from its CPU for that "
			"long: "
			"set system.sched_rr: yes",
			x->p->token_ms);
	}
}

static void steal_time(struct cn_doctor *x)
{
	char line[CN_DOCTOR_LINE];
	char *at = line;
	double total = 0;
	double ticks = 0;

	(void)cn_doctor_read_field(x, "/proc/stat", "cpu ", line);
	for (uint32_t field = 0; field <= STEAL_FIELD; field++) {
		ticks = strtod(at, &at);
		total += ticks;
	}
	if (total <= 0) {
		return;
	}
	if (ticks / total <= STEAL_MAX) {
		cn_doctor_say(x, true, "steal time: %.1f %%", 100 * ticks / total);
	} else {
		cn_doctor_say(x, false,
			"steal time: %.1f %%, so the hypervisor may stall this guest for longer "
			"than the token: give it dedicated CPUs, or raise totem.token",
			100 * ticks / total);
	}
}

/** The kernel writes to a serial console synchronously: 4 KB take 350 ms at 115,200 baud. */
static void serial_console(struct cn_doctor *x)
{
	char consoles[CN_DOCTOR_LINE];
	char level[CN_DOCTOR_LINE];
	bool is_serial;

	if (!cn_doctor_read(x, consoles, "/sys/class/tty/console/active") ||
		!cn_doctor_read(x, level, "/proc/sys/kernel/printk")) {
		return;
	}
	is_serial = strstr(consoles, "ttyS") != NULL || strstr(consoles, "ttyAMA") != NULL;
	if (is_serial && strtoul(level, NULL, 10) > QUIET_LOGLEVEL) {
		cn_doctor_say(x, false,
			"console: %s is serial, so a kernel warning stalls a CPU while it is "
			"printed: add loglevel=%u to the kernel command line",
			consoles, QUIET_LOGLEVEL);
	} else {
		cn_doctor_say(x, true, "console: kernel warnings go to no serial line");
	}
}

static void idle_states(struct cn_doctor *x, uint32_t cpu)
{
	char line[CN_DOCTOR_LINE];
	unsigned long slowest_us = 0;
	uint32_t state = 0;

	for (; cn_doctor_read(x, line, CPU_DIR "/cpu%u/cpuidle/state%u/latency", cpu, state);
		state++) {
		unsigned long us = strtoul(line, NULL, 10);

		(void)cn_doctor_read(x, line, CPU_DIR "/cpu%u/cpuidle/state%u/disable", cpu, state);
		if (strcmp(line, "1") != 0 && us > slowest_us) {
			slowest_us = us;
		}
	}
	if (slowest_us > WAKE_UP_MAX_US) {
		cn_doctor_say(x, false,
			"idle states: CPU %u takes up to %lu us to wake: `cpupower idle-set -D %u`",
			cpu, slowest_us, WAKE_UP_MAX_US + 1);
	} else if (state != 0) {
		cn_doctor_say(x, true, "idle states: CPU %u wakes within %lu us", cpu, slowest_us);
	}
}

void cn_doctor_latency(struct cn_doctor *x)
{
	if (x->p->token_ms == 0 || x->p->token_ms > CN_DOCTOR_SHORT_TOKEN_MS) {
		return;
	}
	priority(x);
	steal_time(x);
	serial_console(x);
	/* A poll thread that spins never idles, but clients and interrupts on other CPUs do. */
	idle_states(x, 0);
}
