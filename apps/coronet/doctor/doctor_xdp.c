/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Runs the checks with which an AF_XDP port starts; see doctor_xdp.h.
 */
#include "apps/coronet/doctor/doctor_xdp.h"

#include "apps/coronet/doctor/doctor_host.h"
#include "dataplane/transport/dpdk/device_name.h"
#include "dataplane/transport/dpdk/xdp/permission.h"
#include "dataplane/transport/dpdk/xdp/route.h"
#include "dataplane/transport/dpdk/xdp/xsk.h"
#include "dataplane/transport/socket.h"
#include "rings/process/privileges.h"

#include <errno.h>
#include <inttypes.h>
#include <linux/ethtool.h>
#include <linux/sockios.h>
#include <net/if.h>
#include <sys/ioctl.h>
#include <unistd.h>

static struct cn_addr address_of(const union cn_conf_sockaddr *a)
{
	struct sockaddr_storage copy = {0};

	memcpy(&copy, a, sizeof *a);
	return a->sa.sa_family != AF_UNSPEC ? cn_socket_source(&copy) : (struct cn_addr){0};
}

/** The daemon usually has root's rights, so a refusal to another user says nothing about it. */
static bool needs_root(int rc)
{
	return rc == -EPERM && geteuid() != 0;
}

/** @return false if this host allows no AF_XDP on any card */
static bool check_kernel(struct cn_doctor *x, const char *device)
{
	const int fd = socket(AF_XDP, SOCK_RAW | SOCK_CLOEXEC, 0);
	const int rc = fd < 0 ? -errno : cn_xdp_permission_probe();
	char why[CN_XDP_WHY_MAX];

	if (fd >= 0) {
		(void)close(fd);
	}
	if (rc == 0) {
		return true;
	}
	if (needs_root(rc)) {
		cn_doctor_note(
			x, true, "device %s: only root can check that XDP is allowed", device);
	} else if (fd >= 0) {
		cn_xdp_permission_explain(rc, why, sizeof why);
		cn_doctor_say(x, false, "device %s: the ring goes through the kernel, because %s",
			device, why);
	} else if (rc == -EAFNOSUPPORT) {
		cn_doctor_say(x, false,
			"device %s: this kernel has no AF_XDP: boot one with CONFIG_XDP_SOCKETS",
			device);
	} else {
		cn_doctor_say(x, false,
			"device %s: no AF_XDP socket can be opened (%s): the daemon needs "
			"CAP_NET_RAW",
			device, strerrordesc_np(-rc));
	}
	return needs_root(rc);
}

/** Leaves the command's struct as it is if the driver does not answer. */
static void ethtool(const char *name, void *command)
{
	struct ifreq request = {.ifr_data = command};
	int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);

	if (fd >= 0) {
		memcpy(request.ifr_name, name, sizeof request.ifr_name);
		(void)ioctl(fd, SIOCETHTOOL, &request);
		(void)close(fd);
	}
}

static struct cn_doctor_xdp_card read_card(const struct cn_rtnetlink_link *link)
{
	struct ethtool_drvinfo info = {.cmd = ETHTOOL_GDRVINFO};
	struct ethtool_channels channels = {.cmd = ETHTOOL_GCHANNELS};
	struct ethtool_value flags = {.cmd = ETHTOOL_GFLAGS};
	struct cn_doctor_xdp_card card;

	ethtool(link->name, &info);
	ethtool(link->name, &channels);
	ethtool(link->name, &flags);
	card = (struct cn_doctor_xdp_card){.mtu = link->mtu,
		.n_queues = channels.combined_count + channels.tx_count,
		.max_queues = channels.max_combined + channels.max_tx,
		.has_lro = (flags.data & ETH_FLAG_LRO) != 0};
	memcpy(card.driver, info.driver, sizeof card.driver);
	return card;
}

const char *cn_doctor_xdp_obstacle(const struct cn_doctor_xdp_card *card)
{
	/* The limits of Linux 6.12, rounded up. Most of these drivers refuse without a reason. */
	static const struct {
		const char *name;
		uint32_t max_mtu; /**< 0: it cannot redirect at all */
		bool halves_queues;
	} drivers[] = {{"e1000e", 0, false}, {"ena", 3500, true}, {"gve", 2048, true},
		{"iavf", 0, false}, {"ixgbe", 3072, false}, {"ixgbevf", 0, false},
		{"tg3", 0, false}};

	for (size_t i = 0; i < CN_ARRAY_LEN(drivers); i++) {
		if (strcmp(card->driver, drivers[i].name) != 0) {
			continue;
		}
		if (drivers[i].max_mtu == 0) {
			return "cannot redirect to AF_XDP: use another card, or `transport: knet`";
		}
		if (card->mtu > drivers[i].max_mtu) {
			return "refuses XDP with jumbo frames: lower the whole network's MTU, or "
			       "use `transport: knet`";
		}
		if (drivers[i].halves_queues && 2 * card->n_queues > card->max_queues) {
			return "needs half of its queues for XDP: use fewer, with `ethtool -L`";
		}
	}
	return card->has_lro ? "refuses XDP with LRO: turn `lro` off with `ethtool -K`" : NULL;
}

static void check_card(struct cn_doctor *x, const char *device, const struct cn_xdp_interface *i)
{
	struct cn_doctor_xdp_card card = read_card(&i->card);
	const char *obstacle = i->card.xdp_program == 0 ? cn_doctor_xdp_obstacle(&card) : NULL;
	char why[CN_XDP_WHY_MAX];
	int rc = cn_xdp_interface_check_bypass(i, why, sizeof why);

	if (rc == -ENOTSUP || rc == -EBUSY) {
		cn_doctor_note(x, rc == -ENOTSUP,
			"device %s: the ring goes through the kernel, because %s", device, why);
	} else if (rc != 0) {
		cn_doctor_note(x, true, "device %s: %s", device, why);
	} else if (obstacle != NULL) {
		cn_doctor_say(x, false,
			"device %s: the ring goes through the kernel, because %s %s", device,
			card.driver, obstacle);
	} else if (i->card.xdp_program == 0 && cn_xdp_interface_is_locked(i->card.index)) {
		cn_doctor_say(x, false,
			"device %s: the ring goes through the kernel, because the daemon could not "
			"attach its XDP program: its log has the reason",
			device);
	} else {
		cn_doctor_say(x, true, "device %s: AF_XDP on %s; the kernel keeps %s%s", device,
			i->card.name,
			i->shares_address
				? "the node's address and all other traffic, and segments bursts"
				: "all other traffic",
			strcmp(card.driver, "virtio_net") == 0
				? ". Under XDP the host loses its receive offloads"
				: "");
	}
}

/** Each receive queue on which a peer's packets arrive gets a socket, whose buffers are pinned. */
static void check_locked_memory(
	struct cn_doctor *x, const char *device, const struct cn_xdp_interface *i, size_t n_peers)
{
	struct cn_doctor_xdp_card card = read_card(&i->card);
	size_t n_sockets = CN_MAX(CN_MIN(card.n_queues, n_peers), (size_t)1);
	uint64_t needed =
		(n_sockets * cn_xsk_rx_buffers(card.mtu) + CN_XSK_TX_BUFFERS) * CN_XSK_BUFFER_LEN;
	uint64_t lockable = cn_privileges_lockable();

	if (lockable < needed && geteuid() == 0) {
		cn_doctor_say(x, false,
			"device %s: packets go through the kernel, because AF_XDP pins %" PRIu64
			" KiB and this process may lock %" PRIu64
			" KiB: raise its memlock limit, or "
			"grant CAP_IPC_LOCK",
			device, needed >> 10, lockable >> 10);
	}
}

static void check_routes(struct cn_doctor *x, const struct cn_conf *c, unsigned link,
	struct cn_xdp_route_source from)
{
	struct cn_rtnetlink_policies policies;
	const int rc = cn_rtnetlink_policies(&from.port->local, &policies);
	char why[CN_XDP_WHY_MAX];

	if (rc == -EPERM && !needs_root(rc)) {
		cn_doctor_say(x, false,
			"device %s: the IPsec policies cannot be read: the daemon needs "
			"CAP_NET_ADMIN",
			from.port->device);
	} else if (rc != 0) {
		cn_doctor_note(x, true, "device %s: only root can check the IPsec policies",
			from.port->device);
	}
	from.policies = &policies;
	for (size_t i = 0; i < c->n_nodes; i++) {
		struct cn_addr node = address_of(&c->nodes[i].ring[link].sa);
		struct cn_xdp_route route;

		if (node.family != from.port->local.family ||
			cn_address_same_host(&node, &from.port->local)) {
			continue;
		}
		node.port = from.port->local.port;
		route = cn_xdp_route_find(&from, &node, false);
		if (cn_xdp_route_explain(route, &node, why, sizeof why)) {
			cn_doctor_note(x, route.kind != CN_XDP_ROUTE_NONE, "device %s: %s",
				from.port->device, why);
		}
	}
}

static void check_shared_port(struct cn_doctor *x, const struct cn_conf *c, unsigned link)
{
	const struct cn_conf_port *p = &c->dpdk.port[link];
	struct cn_dpdk_port_conf port = {.device = p->device,
		.local = address_of(&p->addr),
		.prefix_len = p->prefix_len,
		.gateway = address_of(&p->gw),
		.vlan = p->vlan,
		.mtu = p->mtu};
	char why[CN_XDP_WHY_MAX] = "the kernel's interfaces cannot be read";
	struct cn_xdp_interface i;
	const bool has_xdp = check_kernel(x, p->device);

	if (cn_xdp_interface_read(&port, NULL, &i) != 0 ||
		cn_xdp_interface_check(&i, &port, why, sizeof why) != 0 ||
		!cn_xdp_interface_is_ready(&i, why, sizeof why)) {
		cn_doctor_say(x, false, "device %s: %s", p->device, why);
		return;
	}
	if (has_xdp) {
		check_card(x, p->device, &i);
		check_locked_memory(x, p->device, &i, c->n_nodes - 1);
	}
	if (!i.card.has_carrier) {
		cn_doctor_say(x, false,
			"device %s: %s has no carrier: check its cable and switch port", p->device,
			i.card.name);
	}
	if (i.shares_address) {
		check_routes(
			x, c, link, (struct cn_xdp_route_source){.port = &port, .interface = &i});
	}
}

/** For these drivers of DPDK `iface` must exist; a tap creates its own, and vhost's is a path. */
static void check_driver_interface(struct cn_doctor *x, const char *device)
{
	static const char *const drivers[] = {
		"net_af_packet", "eth_af_packet", "net_af_xdp", "net_pcap", "eth_pcap"};
	const char *iface = cn_device_name_arg(device, "iface");
	char name[CN_DPDK_DEVICE_MAX];

	for (size_t i = 0; i < CN_ARRAY_LEN(drivers) && iface != NULL; i++) {
		(void)snprintf(name, sizeof name, "%.*s", (int)strcspn(iface, ","), iface);
		if (strstr(device, drivers[i]) == device && if_nametoindex(name) == 0) {
			cn_doctor_say(x, false,
				"device %s: this host has no network interface %s; `ip link` lists "
				"them",
				device, name);
		}
	}
}

uint32_t cn_doctor_xdp(const struct cn_conf *c, FILE *out)
{
	struct cn_doctor x = {.out = out};

	for (unsigned link = 0; link < CN_CONF_PORTS && c->totem.transport == CN_CONF_DPDK;
		link++) {
		const struct cn_conf_port *p = &c->dpdk.port[link];

		if (p->configured && cn_xdp_interface_is_shared(p->device)) {
			check_shared_port(&x, c, link);
		} else if (p->configured) {
			check_driver_interface(&x, p->device);
		}
	}
	return x.n_fix;
}
