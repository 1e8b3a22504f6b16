/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The knet part of the apply step; see conf_knet.h. Numbers that Corosync accepts are accepted here
 * too, so those that cannot work get a warning and the nearest value that can.
 */
#include "controlplane/config/apply/conf_knet.h"

#include "rings/base/bits.h"
#include "rings/base/key_name.h"

#include <string.h>

/** Every IPv4 host takes packets of this size, and no IP packet is longer than that [bytes]. */
#define MTU_MIN 576u
#define MTU_MAX 65535u
/** @source libknet 1.25 knet_link_set_pong_count(3) */
#define PONG_COUNT_MAX 255u

static void check_mtu(struct cn_conf_job *j)
{
	struct cn_conf_knet *knet = &j->c->knet;
	uint32_t used = CN_MAX(CN_MIN(knet->mtu, MTU_MAX), MTU_MIN);

	if (knet->mtu != 0 && knet->mtu != used) {
		cn_conf_job_warn(j, "totem.knet_mtu",
			"knet_mtu is %u: %u is used, the %s packet that can work", knet->mtu, used,
			used < knet->mtu ? "longest" : "shortest");
		knet->mtu = used;
	}
}

static void check_link(struct cn_conf_job *j, unsigned link)
{
	struct cn_conf_link *l = &j->c->link[link];

	if (strcmp(l->knet_transport, "sctp") == 0) {
		cn_conf_job_error(j, CN_CONF_STAGE_TOTEM,
			CN_KEY_NAME("totem.interface.%u.knet_transport", link),
			"knet_transport is \"sctp\": only udp is supported, because Corosync "
			"deprecates SCTP and libknet is dropping it. Replace link %u by one with "
			"knet_transport: udp on all nodes",
			link);
	}
	if (l->knet_pong_count > PONG_COUNT_MAX) {
		cn_conf_job_warn(j, CN_KEY_NAME("totem.interface.%u.knet_pong_count", link),
			"knet_pong_count is %u: %u is used, the most that knet counts",
			l->knet_pong_count, PONG_COUNT_MAX);
		l->knet_pong_count = PONG_COUNT_MAX;
	}
}

/** Each link has a socket of its own. */
static void check_socket(struct cn_conf_job *j, unsigned link)
{
	const struct cn_conf_link *l = &j->c->link[link];

	for (unsigned i = 0; i < link && l->bind.sa.sa_family != AF_UNSPEC; i++) {
		const struct cn_conf_link *other = &j->c->link[i];

		if (other->port == l->port && cn_conf_addr_equal(&other->bind, &l->bind)) {
			cn_conf_job_error(j, CN_CONF_STAGE_TOTEM,
				CN_KEY_NAME("nodelist.node.%u.ring%u_addr",
					j->c->nodes[j->c->local].pos, link),
				"links %u and %u have the same address and port %u on this host: "
				"give "
				"one of them another address or mcastport",
				i, link, l->port);
			return;
		}
	}
}

static void check_nozzle(struct cn_conf_job *j)
{
	size_t first;

	if (cn_conf_job_range(j, "nozzle.", &first) != 0) {
		cn_conf_job_warn(j, j->t->sorted[first]->path,
			"no nozzle device is created, because Coronet's links carry only the ring: "
			"programs that use the device need another network to reach this node");
	}
}

void cn_conf_knet_check(struct cn_conf_job *j)
{
	if (!cn_conf_is_knet(j->c)) {
		return;
	}
	check_mtu(j);
	for (unsigned i = 0; i < CN_CONF_LINKS; i++) {
		check_link(j, i);
		check_socket(j, i);
	}
	check_nozzle(j);
}
