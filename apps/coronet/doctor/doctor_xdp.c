/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Runs the checks with which an AF_XDP port starts; see doctor_xdp.h.
 */
#include "apps/coronet/doctor/doctor_xdp.h"

#include "apps/coronet/doctor/doctor_host.h"
#include "dataplane/transport/dpdk/device_name.h"
#include "dataplane/transport/dpdk/xdp/interface.h"
#include "dataplane/transport/socket.h"

#include <errno.h>
#include <unistd.h>

static struct cn_addr address_of(const union cn_conf_sockaddr *a)
{
	struct sockaddr_storage copy = {0};

	memcpy(&copy, a, sizeof *a);
	return a->sa.sa_family != AF_UNSPEC ? cn_socket_source(&copy) : (struct cn_addr){0};
}

static void check_kernel(struct cn_doctor *x, const char *device)
{
	int fd = socket(AF_XDP, SOCK_RAW | SOCK_CLOEXEC, 0);

	if (fd >= 0) {
		(void)close(fd);
	} else if (errno == EAFNOSUPPORT) {
		cn_doctor_say(x, false,
			"device %s: this kernel has no AF_XDP: boot one with CONFIG_XDP_SOCKETS",
			device);
	}
}

static void check_card(
	struct cn_doctor *x, const struct cn_dpdk_port_conf *port, const struct cn_xdp_interface *i)
{
	char advice[CN_DOCTOR_LINE];

	cn_doctor_say(x, true, "device %s: AF_XDP on %u queue%s of %s; the kernel keeps %s",
		port->device, i->n_queues, i->n_queues == 1 ? "" : "s", i->card.name,
		i->mode == CN_XDP_SHARED_ADDRESS ? "the node's address and all other traffic"
						 : "all other traffic");
	if (!i->card.has_carrier) {
		cn_doctor_say(x, false,
			"device %s: %s has no carrier: check its cable and switch port",
			port->device, i->card.name);
	}
	if (i->card.mtu > CN_XDP_MTU_MAX && i->card.xdp_program == 0) {
		cn_doctor_say(x, false,
			"device %s: most drivers refuse XDP at an MTU of %u: `ip link set %s mtu "
			"%u`",
			port->device, i->card.mtu, i->card.name, CN_XDP_MTU_MAX);
	}
	if (i->misses_queues) {
		cn_xdp_interface_advise_queues(i, port, advice, sizeof advice);
		cn_doctor_say(x, true, "%s", advice);
	}
}

static void check_port(struct cn_doctor *x, const struct cn_conf *c, unsigned link)
{
	const struct cn_conf_port *p = &c->dpdk.port[link];
	struct cn_dpdk_port_conf port = {.device = p->device,
		.local = address_of(&p->addr),
		.prefix_len = p->prefix_len,
		.vlan = p->vlan};
	struct cn_xdp_interface interface;
	char why[CN_DOCTOR_LINE];
	int rc = cn_xdp_interface_inspect(&port, why, sizeof why, &interface);

	for (size_t i = 0; i < c->n_nodes && rc == 0 && p->gateway == NULL; i++) {
		struct cn_addr node = address_of(&c->nodes[i].ring[link].sa);

		rc = cn_xdp_interface_route(&interface, &port, &node, why, sizeof why);
	}
	check_kernel(x, p->device);
	if (rc != 0) {
		cn_doctor_say(x, rc == -EPERM, "%s", why);
	} else if (interface.mode != CN_XDP_UNFILTERED) {
		check_card(x, &port, &interface);
	}
}

uint32_t cn_doctor_xdp(const struct cn_conf *c, FILE *out)
{
	struct cn_doctor x = {.out = out};

	for (unsigned link = 0; link < CN_CONF_PORTS && c->totem.transport == CN_CONF_DPDK;
		link++) {
		if (c->dpdk.port[link].configured &&
			cn_device_name_is_xdp(c->dpdk.port[link].device)) {
			check_port(&x, c, link);
		}
	}
	return x.n_fix;
}
