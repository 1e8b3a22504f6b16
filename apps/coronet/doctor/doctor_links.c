/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Looks for this node's addresses on the host's interfaces; see doctor_links.h.
 */
#include "apps/coronet/doctor/doctor_links.h"

#include "apps/coronet/doctor/doctor_host.h"
#include "controlplane/config/resolve/conf_interface.h"

static void check_link(struct cn_doctor *x, unsigned link, const struct cn_conf_addr *addr)
{
	struct cn_conf_interface at = cn_conf_interface_of(&addr->sa);

	switch (at.state) {
	case CN_INTERFACE_MISSING:
		cn_doctor_say(x, false,
			"link %u: %s is on no interface of this host: add the address to one, or "
			"correct this node's ring%u_addr",
			link, addr->text, link);
		break;
	case CN_INTERFACE_DOWN:
		cn_doctor_say(x, false, "link %u: %s is on %s, which is down: `ip link set %s up`",
			link, addr->text, at.name, at.name);
		break;
	case CN_INTERFACE_NO_CARRIER:
		cn_doctor_say(x, false,
			"link %u: %s is on %s, which has no carrier: check its cable and switch "
			"port",
			link, addr->text, at.name);
		break;
	case CN_INTERFACE_UP:
		cn_doctor_say(x, true, "link %u: %s is on %s", link, addr->text, at.name);
		break;
	case CN_INTERFACE_UNKNOWN:
		break;
	}
}

static void check_watch_address(struct cn_doctor *x, const struct cn_conf_addr *addr)
{
	const struct cn_conf_interface at = cn_conf_interface_of(&addr->sa);

	if (at.state == CN_INTERFACE_UP) {
		cn_doctor_say(x, true, "watch_addr: %s is on %s", addr->text, at.name);
	} else if (at.state != CN_INTERFACE_UNKNOWN) {
		cn_doctor_say(x, false,
			"watch_addr: %s is on no working interface of this host, so a dead daemon "
			"costs the whole timeout: bring it up, or correct the address",
			addr->text);
	}
}

uint32_t cn_doctor_links(const struct cn_conf *c, FILE *out)
{
	struct cn_doctor x = {.out = out};

	for (unsigned link = 0; link < CN_CONF_LINKS && c->totem.transport != CN_CONF_DPDK;
		link++) {
		const struct cn_conf_addr *addr = &c->nodes[c->local].ring[link];

		if (addr->sa.sa.sa_family != AF_UNSPEC) {
			check_link(&x, link, addr);
		}
	}
	if (c->nodes[c->local].watch.text != NULL) {
		check_watch_address(&x, &c->nodes[c->local].watch);
	}
	return x.n_fix;
}
