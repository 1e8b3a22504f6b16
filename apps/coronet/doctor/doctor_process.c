/* SPDX-License-Identifier: BSD-3-Clause */
/* The checks of the limits of a process; see doctor_process.h. */
#include "apps/coronet/doctor/doctor_process.h"

#include "controlplane/config/rt_budget.h"
#include "dataplane/transport/dpdk/card_access.h"
#include "ipc-shm/proto/attach.h"
#include "rings/process/cgroup.h"
#include "rings/process/privileges.h"

#include <sys/socket.h>
#include <unistd.h>

static bool daemon_runs(void)
{
	struct cn_attach_addr addr;

	if (cn_attach_addr_of(cn_attach_dir(), CN_ATTACH_STATUS_SOCKET, &addr) != 0) {
		return false;
	}
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	bool answers = connect(fd, (const struct sockaddr *)&addr.un, addr.len) == 0;
	cn_attach_close(&fd, 1);
	cn_attach_close(&addr.dirfd, 1);
	return answers;
}

void cn_doctor_process_probe(struct cn_doctor_patient *p)
{
	p->process.locks_itself = cn_privileges_raise_memlock();
	p->process.lockable = cn_privileges_lockable();
	/* Beside a running daemon the probe could use up the limit of a group that is in service.
	 */
	p->process.may_probe = !daemon_runs();
	p->process.is_root = geteuid() == 0;
	p->process.lacks_realtime = !cn_privileges_allow_realtime();
	for (uint32_t i = 0; i < p->n_cores; i++) {
		struct cn_doctor_core *c = &p->core[i];

		c->is_refused = c->cpu >= 0 && !cn_privileges_allow_cpu((uint32_t)c->cpu);
	}
}

/** As in the start: a thread that never sleeps gets that priority only on a CPU of its own, and
 * without a budget. */
static bool asks_for_realtime(const struct cn_doctor_patient *p)
{
	struct cn_rt_budget budget;

	for (const struct cn_doctor_core *c = p->core; c < p->core + p->n_cores; c++) {
		if (c->spins && (!p->exclusive || c->cpu < 0 ||
					cn_rt_budget_is_limited(p->root, &budget))) {
			return false;
		}
	}
	return p->sched_rr;
}

/** A user who checks a file for root's daemon has nothing to change. */
static void check_priority(struct cn_doctor *x)
{
	if (asks_for_realtime(x->p) && x->p->process.lacks_realtime) {
		cn_doctor_note(x, !x->p->process.is_root,
			"real-time: this process may not have that priority, so a loaded host may "
			"delay "
			"its ring: grant CAP_SYS_NICE, or set system.sched_rr: no");
	}
}

/** A CPU quota does not apply to real-time threads. */
static void check_quota(struct cn_doctor *x)
{
	bool is_realtime = asks_for_realtime(x->p) && !x->p->process.lacks_realtime;
	uint32_t n_spinning = 0;
	char why[CN_CGROUP_WHY_MAX];

	for (uint32_t i = 0; i < x->p->n_cores; i++) {
		n_spinning += x->p->core[i].spins;
	}
	if (!is_realtime && cn_cgroup_throttles(x->p->root, n_spinning, why, sizeof why)) {
		cn_doctor_say(x, false, "CPU quota: %s", why);
	}
}

void cn_doctor_process(struct cn_doctor *x)
{
	check_priority(x);
	check_quota(x);
	if (!x->p->process.locks_itself) {
		cn_doctor_note(x, true,
			"locked memory: this process has a limit, so paging may delay its ring: "
			"LimitMEMLOCK=infinity or `ulimit -l unlimited` prevents that");
	}
}

void cn_doctor_process_card(struct cn_doctor *x, const char *address)
{
	char dir[2 * CN_DOCTOR_PATH];
	const struct cn_card_access access = {.root = x->p->root,
		.pci_dir = dir,
		.memory_mib = x->p->dpdk_memory_mib,
		.lockable = x->p->process.lockable};
	char why[CN_DOCTOR_LINE];

	(void)snprintf(dir, sizeof dir, "%s/sys/bus/pci/devices/%s", x->p->root, address);
	x->card_needs_hugepages |= cn_card_access_needs_hugepages(&access);
	if (!cn_card_access_check(&access, why, sizeof why)) {
		cn_doctor_say(x, false, "device %s: %s", address, why);
	}
}
