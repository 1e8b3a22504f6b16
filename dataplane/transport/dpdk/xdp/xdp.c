/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A port that shares its interface with the kernel; see xdp.h.
 */
#include "dataplane/transport/dpdk/xdp/xdp.h"

#include "dataplane/transport/dpdk/device_name.h"
#include "dataplane/transport/dpdk/eal_log.h"
#include "dataplane/transport/dpdk/xdp/program.h"
#include "dataplane/transport/socket.h"
#include "rings/base/descriptor.h"

#include <errno.h>
#include <rte_ethdev.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/un.h>

/** The kernel leaves this much of a buffer free in front of a packet [bytes]. */
#define KERNEL_HEADROOM 256u

/* Opening. */

/** An abstract socket's name belongs to the network namespace, and ends with its process. */
static int lock_card(struct cn_xdp *x)
{
	struct sockaddr_un name = {.sun_family = AF_UNIX};

	(void)snprintf(name.sun_path + 1, sizeof name.sun_path - 1, "coronet-xdp-%u",
		x->interface.card.index);
	x->lock_fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	return x->lock_fd >= 0 && bind(x->lock_fd, (struct sockaddr *)&name, sizeof name) == 0
		       ? 0
		       : -errno;
}

/** The socket is never read. It keeps other programs off the port, spares the peers ICMP errors for
 * what takes the slow path, and has the kernel report the multicast group. */
static int hold_udp_port(struct cn_xdp *x, const struct cn_netwire_self *self, bool joins)
{
	struct group_req req = {.gr_interface = x->interface.upper.index};
	int level = self->local.family == CN_FAMILY_IPV4 ? IPPROTO_IP : IPPROTO_IPV6;

	x->udp_fd = cn_socket_bind(&self->local, req.gr_interface, 0, false);
	if (x->udp_fd < 0) {
		return x->udp_fd;
	}
	(void)cn_socket_address(&self->group, &req.gr_group);
	return !joins || setsockopt(x->udp_fd, level, MCAST_JOIN_GROUP, &req, sizeof req) == 0
		       ? 0
		       : -errno;
}

static struct cn_xdp_rule_destination destination(const struct cn_addr *a)
{
	struct cn_xdp_rule_destination to = {.port = htons(a->port)};

	memcpy(to.addr, a->bytes, sizeof to.addr);
	return to;
}

static int write_program(struct cn_xdp *x, const struct cn_netwire_self *self, uint32_t buffer_len)
{
	struct cn_xdp_rule rule = {.local = destination(&self->local),
		.group = destination(
			self->group.family != CN_FAMILY_NONE ? &self->group : &self->local),
		.is_ipv6 = self->local.family == CN_FAMILY_IPV6,
		.vlan = self->vlan,
		.max_len = buffer_len - KERNEL_HEADROOM};

	x->program_fd = cn_xdp_program_open(&rule);
	return CN_MIN(x->program_fd, 0);
}

/** Appends a driver argument, unless the user has set it. */
static void add_arg(struct cn_xdp *x, const char *key_and_prefix, unsigned value)
{
	size_t len = strlen(x->devargs);

	if (cn_device_name_arg(x->devargs, key_and_prefix) == NULL) {
		(void)snprintf(
			x->devargs + len, sizeof x->devargs - len, ",%s%u", key_and_prefix, value);
	}
}

static int write_devargs(struct cn_xdp *x, const char *device)
{
	const struct cn_rtnetlink_link *card = &x->interface.card;
	const char *force_copy = cn_device_name_arg(device, "force_copy");

	if (cn_device_name_is_interface(device)) {
		(void)snprintf(x->devargs, sizeof x->devargs, "net_af_xdp_%u,iface=%s", card->index,
			card->name);
	} else {
		(void)snprintf(x->devargs, sizeof x->devargs, "%s", device);
	}
	add_arg(x, "xdp_prog=/proc/self/fd/", (unsigned)x->program_fd);
	add_arg(x, "queue_count=", x->interface.n_queues);
	/* In zero-copy mode the host's packets would need our buffers too, so a stopped daemon
	 * would cut the host off. */
	add_arg(x, "force_copy=", 1);
	x->copies = force_copy == NULL || strtoul(force_copy, NULL, 10) != 0;
	/* Without a budget an empty poll is no system call, but in zero-copy mode it can block. */
	if (x->copies) {
		add_arg(x, "busy_budget=", 0);
	}
	return strlen(x->devargs) < CN_DPDK_DEVICE_MAX ? 0 : -ENAMETOOLONG;
}

/** @param ret_why the usual cause of the step that has failed, and its remedy */
static int take_card(const struct cn_transport_conf *conf, const struct cn_dpdk_port_conf *port,
	uint32_t buffer_len, const char **ret_why)
{
	struct cn_xdp *x = port->xdp;
	const struct cn_xdp_interface *i = &x->interface;
	bool multicast = conf->form == CN_FORM_MULTICAST;
	struct cn_netwire_self self = {.vlan = port->vlan,
		.local = port->local,
		.group = multicast ? port->group : (struct cn_addr){0}};
	int rc = write_program(x, &self, buffer_len);

	memcpy(self.mac.b, i->upper.mac, sizeof self.mac.b);
	*ret_why =
		rc == -ENOTSUP
			? "this build has no XDP program: install clang and libbpf, and build again"
			: "the XDP program cannot be written";
	if (rc == 0) {
		*ret_why = "its arguments are too long";
		rc = write_devargs(x, port->device);
	}
	if (rc == 0) {
		*ret_why = "another node or port uses AF_XDP on this card: give each a card of its "
			   "own";
		rc = lock_card(x);
	}
	if (rc == 0 && i->mode == CN_XDP_SHARED_ADDRESS) {
		*ret_why = "the ring's UDP port cannot be bound: see whether `ss -ulp` shows "
			   "another program there";
		rc = hold_udp_port(x, &self, multicast && !conf->broadcast);
	}
	if (rc == 0) {
		*ret_why = "no packet socket opens: AF_XDP needs root";
		rc = cn_xdp_slow_path_open(&x->slow_path, i->card.index, &self, port->mtu);
	}
	/* The inspection has shown that the program is Coronet's, and the lock that its node is
	 * dead. */
	if (rc == 0 && i->card.xdp_program != 0) {
		*ret_why = "the XDP program of a killed daemon cannot be removed: use `ip link set "
			   "NAME xdp off`";
		rc = cn_xdp_program_detach(i->card.index);
	}
	return rc;
}

int cn_xdp_open(const struct cn_transport_conf *conf, uint32_t number, uint32_t buffer_len,
	struct cn_dpdk_port_conf *port, char *errbuf, uint32_t errlen)
{
	bool has_gateway = port->gateway.family != CN_FAMILY_NONE;
	const char *why = "out of memory";
	struct cn_xdp_interface interface;
	int rc;

	if (!cn_device_name_is_xdp(port->device)) {
		return 0;
	}
	rc = cn_xdp_interface_inspect(port, errbuf, errlen, &interface);
	for (uint32_t i = 0; i < conf->n_peers && rc == 0 && !has_gateway; i++) {
		rc = cn_xdp_interface_route(
			&interface, port, &conf->peers[i].link[number], errbuf, errlen);
	}
	if (rc != 0 || interface.mode == CN_XDP_UNFILTERED) {
		return rc;
	}
	port->xdp = malloc(sizeof *port->xdp);
	rc = -ENOMEM;
	if (port->xdp != NULL) {
		*port->xdp = (struct cn_xdp){.interface = interface,
			.lock_fd = -1,
			.udp_fd = -1,
			.program_fd = -1,
			.slow_path.fd = -1};
		rc = take_card(conf, port, buffer_len, &why);
	}
	/* A build without the XDP program can still have the driver's, which takes every packet. */
	if (rc == -ENOTSUP && interface.mode == CN_XDP_OWN_ADDRESS &&
		!cn_device_name_is_interface(port->device)) {
		cn_xdp_close(port->xdp);
		port->xdp = NULL;
		return 0;
	}
	if (rc != 0) {
		(void)snprintf(errbuf, errlen, "device %s: %s (%s)", port->device, why,
			strerrordesc_np(-rc));
	}
	return rc;
}

void cn_xdp_close(struct cn_xdp *x)
{
	if (x != NULL) {
		for (uint32_t q = 0; q < x->interface.n_queues; q++) {
			cn_xsk_release(&x->sockets[q]);
		}
		cn_xdp_slow_path_close(&x->slow_path);
		cn_descriptor_close(&x->program_fd);
		cn_descriptor_close(&x->udp_fd);
		cn_descriptor_close(&x->lock_fd);
		free(x);
	}
}

bool cn_xdp_watch(const struct cn_xdp *x, int epfd)
{
	struct epoll_event ev = {.events = EPOLLIN};
	bool ok = epoll_ctl(epfd, EPOLL_CTL_ADD, x->slow_path.fd, &ev) == 0;

	for (uint32_t q = 0; q < x->interface.n_queues && ok; q++) {
		ok = x->sockets[q].inode != 0 &&
		     epoll_ctl(epfd, EPOLL_CTL_ADD, x->sockets[q].fd, &ev) == 0;
	}
	return ok;
}

/* Running. */

bool cn_xdp_link_up(struct cn_xdp *x)
{
	struct cn_rtnetlink_link now;
	int rc = x->is_gone ? -ENODEV : cn_rtnetlink_link(x->interface.card.index, &now);

	cn_xdp_slow_path_clear_error(&x->slow_path);
	if (rc == -ENODEV && !x->is_gone) {
		x->is_gone = true;
		cn_eal_log_add("interface %s was deleted: restart the daemon when it is back",
			x->interface.card.name);
	}
	/* A request that fails for lack of descriptors or memory says nothing about the link. */
	return rc == 0 ? now.has_carrier : !x->is_gone;
}

uint32_t cn_xdp_rx(struct cn_xdp *x, uint16_t id, struct rte_mempool *pool, struct rte_mbuf **ret,
	uint32_t max)
{
	uint32_t n_queues = x->interface.n_queues;
	uint32_t q = x->first_queue;
	uint32_t n = 0;

	/* A full burst ends the round, and the next poll goes on from there: no queue starves. */
	do {
		if (q < n_queues) {
			n += rte_eth_rx_burst(id, (uint16_t)q++, ret + n, (uint16_t)(max - n));
		} else {
			uint32_t k = cn_xdp_slow_path_rx(&x->slow_path, pool, ret + n, max - n);

			CN_FIGURE_ADD(x->rx_slow, k);
			n += k;
			q = 0;
		}
	} while (n < max && q != x->first_queue);
	x->first_queue = q;
	return n;
}
