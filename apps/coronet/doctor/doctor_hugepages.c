/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The check of the hugepages that the process can have. DPDK takes pages of every size, while
 * vm.nr_hugepages counts those of the default size: 2 MiB or 1 GiB on x86, 512 MiB on arm64 with
 * pages of 64 KiB.
 */
#include "apps/coronet/doctor/doctor_hugepages.h"

#include "rings/process/hugepage_room.h"

#include <inttypes.h>

static void check(struct cn_doctor *x, uint64_t want_mib, uint64_t sizes, bool required)
{
	struct cn_hugepage_room room;

	if (want_mib == 0) {
		return;
	}
	if (cn_hugepage_room(x->p->root, want_mib, sizes, x->p->process.may_probe, &room)) {
		cn_doctor_say(x, true, "hugepages: %" PRIu64 " MiB free, %" PRIu64 " MiB needed",
			room.free_mib, want_mib);
	} else if (room.refusal[0] != '\0') {
		cn_doctor_note(x, !required, "hugepages: %s%s",
			required ? "" : "the daemon will use normal pages, because ", room.refusal);
	} else {
		cn_doctor_note(x, !required,
			"hugepages: %" PRIu64 " MiB free, %" PRIu64
			" MiB %s: `sysctl vm.nr_hugepages=%" PRIu64 "` (pages of %" PRIu64
			" MiB), or hugepages=%" PRIu64 " on the kernel command line",
			room.free_mib, want_mib,
			required ? "needed" : "are optional, and would save TLB misses",
			room.advised_pages, room.page_kib / 1024, room.advised_pages);
	}
}

void cn_doctor_hugepages(struct cn_doctor *x)
{
	const struct cn_doctor_patient *p = x->p;
	bool required = p->hugepages_required || x->card_needs_hugepages;
	uint64_t mounted_mib = p->dpdk_page_sizes != CN_HUGEPAGE_ANY_SIZE ? p->dpdk_memory_mib : 0;

	if (p->hugepages_mib == 0 && required) {
		cn_doctor_say(x, false,
			"hugepages: a card without an IOMMU needs them: remove `dpdk.hugepages: "
			"no`");
	}
	check(x, mounted_mib, p->dpdk_page_sizes, required);
	check(x, p->hugepages_mib - mounted_mib, CN_HUGEPAGE_ANY_SIZE, required);
}
