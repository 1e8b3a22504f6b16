/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The advice on speed; see doctor_speed.h. Each function checks one optimisation. If the node lacks
 * it, the function fills in the advice and returns true.
 */
#include "apps/coronet/doctor/doctor_speed.h"

#include "apps/coronet/doctor/doctor_demands.h"
#include "rings/base/bits.h"
#include "rings/process/hugepage_room.h"

#include <inttypes.h>
#include <stdarg.h>
#include <string.h>

/** The interface's MTU for jumbo frames, and for RoCE's largest MTU [bytes]. */
#define JUMBO_MTU 9000u
#define ROCE_MTU  4200u

struct node {
	const struct cn_conf *conf;
	const struct cn_doctor_speed_host *host;
	struct cn_doctor_patient tuned; /**< the node's needs if it used hugepages */
};

/** Appends to the setting. */
__attribute__((format(printf, 2, 3))) static void add(
	struct cn_doctor_advice *a, const char *fmt, ...)
{
	size_t at = strlen(a->setting);
	va_list ap;

	va_start(ap, fmt);
	(void)vsnprintf(a->setting + at, sizeof a->setting - at, fmt, ap);
	va_end(ap);
}

static bool is_dpdk(const struct node *n)
{
	return n->conf->totem.transport == CN_CONF_DPDK;
}

/** Poll threads that took all CPUs would slow the clients down. */
static bool has_spare_cpu(const struct node *n)
{
	return n->host->n_cpus > n->tuned.n_cores;
}

static bool polling(const struct node *n, struct cn_doctor_advice *a)
{
	bool sleeps = false;

	for (uint32_t i = 0; i < n->tuned.n_cores; i++) {
		sleeps |= !n->tuned.core[i].spins;
	}
	a->kind = "polling";
	a->seen =
		"the poll thread sleeps when idle, so a message after a pause waits for it to wake";
	add(a, "`%s.idle: spin` on all nodes, and a restart", is_dpdk(n) ? "dpdk.port" : "totem");
	a->price = "a whole CPU for each poll thread, and about 10,000 packets a second on an idle "
		   "ring";
	return sleeps && has_spare_cpu(n);
}

static bool pinning(const struct node *n, struct cn_doctor_advice *a)
{
	bool moves = false;

	for (uint32_t i = 0; i < n->tuned.n_cores; i++) {
		moves |= n->tuned.core[i].cpu < 0;
	}
	a->kind = "pinning";
	a->seen = "the poll thread is not pinned, so it shares its CPUs with other programs";
	add(a,
		"`%s.poll_core: CPU`, and a restart; `coronet doctor` then says how to isolate "
		"that CPU",
		is_dpdk(n) ? "dpdk.port" : "totem");
	a->price = "other programs must stay off that CPU";
	return moves && has_spare_cpu(n);
}

static bool gcm(const struct node *n, struct cn_doctor_advice *a)
{
	a->kind = "gcm";
	a->seen =
		"data is encrypted with a cipher and a separate hash, which is slower than AES-GCM";
	add(a, "`coronet.crypto_gcm: yes` on all nodes, and a reload");
	a->price =
		"a daemon that is restored from a memory snapshot must be restarted, or its data "
		"may be read and forged";
	return !n->conf->crypto_gcm && strcmp(n->conf->totem.crypto_cipher, "none") != 0;
}

/** Advises hugepages. The count of free pages alone would mislead, because a daemon that uses
 * hugepages may have taken them all. */
static bool hugepages(const struct node *n, struct cn_doctor_advice *a)
{
	const struct cn_conf *c = n->conf;
	uint64_t mib = (uint64_t)n->tuned.hugepages_mib + c->ipc.hugepage_budget_mib;
	struct cn_hugepage_room room;

	a->kind = "hugepages";
	a->seen = "packet buffers are on normal pages, which causes TLB misses";
	if (c->ipc.hugepages == CN_CONF_HUGEPAGES_NO) {
		add(a, "`ipc.hugepages: auto`, ");
	}
	if (is_dpdk(n) && c->dpdk.hugepages == CN_CONF_HUGEPAGES_NO) {
		add(a, "`dpdk.hugepages: auto`, ");
	}
	if (cn_hugepage_room(n->host->root, mib, n->tuned.dpdk_page_sizes, false, &room)) {
		add(a, "a restart; enough hugepages are free");
	} else if (room.refusal[0] != '\0') {
		add(a, "a restart, once this is solved: %s", room.refusal);
	} else {
		add(a, "`sysctl vm.nr_hugepages=%" PRIu64 "`, and a restart", room.advised_pages);
	}
	a->price = "those pages are lost to other programs, also while the node is idle";
	return n->host->has_normal_pages;
}

static bool jumbo_frames(const struct node *n, struct cn_doctor_advice *a)
{
	const struct cn_doctor_mtus *m = &n->host->mtus;
	const bool is_rdma = n->conf->totem.transport == CN_CONF_RDMA;
	uint32_t mtu = m->paths;

	a->kind = "jumbo_frames";
	a->price = "every switch port must pass them, and the token waits behind longer frames";
	if (m->lacks_jumbo) {
		mtu = is_rdma ? ROCE_MTU : JUMBO_MTU;
		a->seen = "the network is not set up for jumbo frames, so long messages take more "
			  "packets";
		add(a, "an MTU of %u on the interfaces and switches, ", mtu);
		if (cn_conf_is_knet(n->conf) && n->conf->knet.mtu != 0) {
			add(a, "no `totem.knet_mtu`, ");
		}
	} else if (m->has_room) {
		a->seen = "frames are shorter than the routes allow, so long messages take more "
			  "packets";
	} else {
		return false;
	}
	if (m->ports < mtu) {
		add(a, "`dpdk.port.mtu: %u`, ", mtu);
	}
	if (!is_rdma) {
		add(a, "`totem.netmtu: %u` on all nodes, ", mtu - m->headers);
	} else if (n->conf->totem.netmtu != 0) {
		add(a, "no `totem.netmtu`, ");
	}
	add(a, "and a restart");
	return true;
}

/** Pacemaker, dlm and Proxmox VE fence a dropped node, and rely on Corosync's delays for that. */
static bool may_fence(const char *root)
{
	static const char *const signs[] = {"/usr/sbin/pacemakerd", "/usr/local/sbin/pacemakerd",
		"/run/dlm_controld", "/etc/pve"};
	const struct cn_doctor_patient host = {.root = root};
	const struct cn_doctor x = {.p = &host};

	for (size_t i = 0; i < CN_ARRAY_LEN(signs); i++) {
		if (cn_doctor_exists(&x, signs[i])) {
			return true;
		}
	}
	return false;
}

static bool short_patience(const struct node *n, struct cn_doctor_advice *a)
{
	const struct cn_conf_detector *d = &n->conf->detector;

	a->kind = "patience";
	a->seen = "messages wait for a crashed daemon or a silent host as long as on Corosync";
	add(a, "`totem.patience: short` on all nodes, and a reload");
	a->price = "a host that stalls for `totem.token` is dropped, and it is unsafe if "
		   "Pacemaker, sbd or dlm is added later";
	return n->conf->n_nodes > 1 && d->patience_ms > d->short_patience_ms &&
	       !may_fence(n->host->root);
}

uint32_t cn_doctor_speed(const struct cn_conf *c, const struct cn_doctor_speed_host *host,
	struct cn_doctor_advice ret[CN_DOCTOR_ADVICE_KINDS])
{
	static bool (*const is_missing[CN_DOCTOR_ADVICE_KINDS])(
		const struct node *, struct cn_doctor_advice *) = {
		polling, pinning, gcm, hugepages, jumbo_frames, short_patience};
	struct node node = {.conf = c, .host = host};
	struct cn_conf with_hugepages = *c;
	char names[CN_DOCTOR_CORES][40];
	uint32_t n = 0;

	with_hugepages.ipc.hugepages = CN_CONF_HUGEPAGES_YES;
	with_hugepages.dpdk.hugepages = CN_CONF_HUGEPAGES_YES;
	cn_doctor_demands(&with_hugepages, &node.tuned, names);
	for (uint32_t i = 0; i < CN_DOCTOR_ADVICE_KINDS; i++) {
		ret[n] = (struct cn_doctor_advice){0};
		n += is_missing[i](&node, &ret[n]);
	}
	return n;
}
