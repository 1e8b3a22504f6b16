/* SPDX-License-Identifier: BSD-3-Clause */
/* What a configuration asks of a host; see doctor_demands.h. */
#include "apps/coronet/doctor/doctor_demands.h"

#include "apps/coronet/doctor/doctor_card.h"
#include "dataplane/transport/dpdk/eal_args.h"
#include "rings/process/hugepage_room.h"

/** Hugepages for frames at the standard MTU: a fixed part, and 4 KiB per frame of the window. */
#define FIXED_MIB             16u
#define WINDOW_FRAMES_PER_MIB 256u

static void fill_dpdk(
	const struct cn_conf *c, struct cn_doctor_patient *p, char names[CN_DOCTOR_CORES][40])
{
	for (uint32_t i = 0; i < CN_CONF_PORTS && i < CN_DOCTOR_CORES; i++) {
		const struct cn_conf_port *port = &c->dpdk.port[i];
		struct cn_doctor_core *core = &p->core[p->n_cores];
		if (!port->configured) {
			continue;
		}
		p->n_cores++;
		core->cpu = port->poll_core;
		core->spins = port->idle != CN_CONF_BLOCK;
		core->devargs = port->device;
		core->device = cn_doctor_card_address(port->device, names[i]) ? names[i] : NULL;
	}
	p->dpdk_memory_mib = c->dpdk.memory_mib;
	if (c->dpdk.hugepages != CN_CONF_HUGEPAGES_NO) {
		p->has_dpdk_hugepages = true;
		p->hugepages_mib = c->dpdk.memory_mib;
		p->hugepages_required = c->dpdk.hugepages == CN_CONF_HUGEPAGES_YES;
		if (c->dpdk.eal != NULL && c->dpdk.eal->needs_files) {
			p->dpdk_page_sizes = cn_hugepage_room_sizes(c->dpdk.eal->huge_dir);
		}
	}
}

void cn_doctor_demands(
	const struct cn_conf *c, struct cn_doctor_patient *p, char names[CN_DOCTOR_CORES][40])
{
	if (c->totem.transport == CN_CONF_DPDK) {
		fill_dpdk(c, p, names);
	} else {
		p->core[p->n_cores++] = (struct cn_doctor_core){
			.cpu = c->totem.poll_core, .spins = c->totem.idle != CN_CONF_BLOCK};
	}
	if (c->ipc.hugepages == CN_CONF_HUGEPAGES_YES) {
		p->hugepages_mib += FIXED_MIB + c->totem.window_frames / WINDOW_FRAMES_PER_MIB;
		p->hugepages_required = true;
	}
}
