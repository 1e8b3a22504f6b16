/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Opens the device of xdp.h, and keeps it in step with the kernel.
 */
#include "dataplane/transport/dpdk/xdp/xdp.h"

#include "dataplane/transport/dpdk/eal_log.h"
#include "rings/base/clock.h"
#include "rings/base/descriptor.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>

/** The kernel does not announce every change, such as a path's MTU. */
#define REFRESH CN_SEC(1)
/** Most routes that one cn_xdp_follow() asks for. */
#define ROUTES_AT_ONCE 32u
/** The least value of dpdk.port.mtu [bytes]. */
#define MTU_MIN 1280u

#define PUBLISH(x, member, value) __atomic_store_n(&(x)->state.member, value, __ATOMIC_RELAXED)

/* The sockets. */

static bool needs_udp(const struct cn_xdp_interface *i)
{
	return i->shares_address && i->home.is_up;
}

static int watch(const struct cn_xdp *x, int fd)
{
	struct epoll_event readable = {.events = EPOLLIN};

	return x->epoll_fd < 0 || fd < 0 ||
			       epoll_ctl(x->epoll_fd, EPOLL_CTL_ADD, fd, &readable) == 0
		       ? 0
		       : -errno;
}

static void filter_udp(const struct cn_xdp *x)
{
	if (x->slow_path.fd >= 0) {
		cn_kernel_udp_ignore(x->udp, x->interface.upper.index, &x->paths);
	}
}

/** @param ret_why the usual cause of the step that has failed, and its remedy */
static int open_sockets(struct cn_xdp *x, const char **ret_why)
{
	const struct cn_xdp_interface *i = &x->interface;
	struct cn_netwire_self *self = &x->udp_conf.self;
	int rc = 0;

	self->vlan = i->vlan;
	memcpy(self->mac.b, i->upper.mac, sizeof self->mac.b);
	x->udp_conf.if_index = i->upper.index;
	x->refresh_at = 0;
	PUBLISH(x, vlan, i->vlan);
	PUBLISH(x, shares_address, i->shares_address);
	if (i->card.is_ethernet) {
		*ret_why = "no packet socket opens: AF_XDP needs root";
		rc = cn_xdp_slow_path_open(&x->slow_path, i->card.index, self, x->port.mtu);
		rc = rc == 0 ? watch(x, x->slow_path.fd) : rc;
	}
	if (rc != 0 || !needs_udp(i)) {
		return rc;
	}
	*ret_why = "the ring's UDP port cannot be bound: see whether `ss -ulp` shows another "
		   "program there";
	rc = cn_kernel_udp_open(&x->udp_conf, &x->udp);
	if (rc != 0) {
		return rc;
	}
	filter_udp(x);
	rc = watch(x, x->udp->fd[CN_KERNEL_UDP_NODE]);
	return rc == 0 ? watch(x, x->udp->fd[CN_KERNEL_UDP_GROUP]) : rc;
}

static void close_sockets(struct cn_xdp *x)
{
	cn_xdp_slow_path_close(&x->slow_path);
	cn_kernel_udp_close(x->udp);
	x->udp = NULL;
}

int cn_xdp_reset(struct cn_xdp *x)
{
	unsigned old_card = x->interface.card.index;
	int rc = cn_xdp_interface_read(&x->port, &x->interface, &x->interface);
	const char *why;

	if (rc != 0) {
		return rc;
	}
	if (x->interface.card.index != old_card) {
		x->n_missed = cn_xdp_missed(x);
		x->needs_flush = false;
		cn_xdp_bypass_fini(&x->bypass);
		cn_xdp_bypass_init(&x->bypass, &x->port, x->epoll_fd);
	}
	close_sockets(x);
	return open_sockets(x, &why);
}

uint64_t cn_xdp_missed(const struct cn_xdp *x)
{
	return x->n_missed + cn_xdp_bypass_missed(&x->bypass);
}

/* Following the kernel. A request that fails, as for lack of descriptors, changes nothing. */

/** @return false: the sockets do not suit the interface any more */
static bool follow_interface(struct cn_xdp *x)
{
	const struct cn_xdp_interface *old = &x->interface;
	struct cn_xdp_interface i;

	if (cn_xdp_interface_read(&x->port, old, &i) != 0) {
		return true;
	}
	if (i.card.index != old->card.index || i.upper.index != old->upper.index ||
		i.shares_address != old->shares_address || (needs_udp(&i) && x->udp == NULL)) {
		return false;
	}
	x->interface = i;
	cn_xdp_bypass_attach(&x->bypass, &i);
	return true;
}

static void follow_route(struct cn_xdp *x, struct cn_xdp_path *p)
{
	struct cn_xdp_route_source from = {&x->port, &x->interface, &x->policies};
	struct cn_xdp_route old = cn_xdp_paths_route(p);
	/* A change of our MAC address empties the kernel's table, and its ARP tells the peers. */
	bool resolves = __atomic_exchange_n(&p->is_used, false, __ATOMIC_RELAXED) ||
			old.kind != CN_XDP_ROUTE_UNRESOLVED;
	struct cn_xdp_route route = cn_xdp_route_find(&from, &p->to, resolves);
	char why[CN_XDP_WHY_MAX];

	if (route.kind == CN_XDP_ROUTE_UNKNOWN) {
		return;
	}
	__atomic_store(&p->route, &route, __ATOMIC_RELAXED);
	if ((route.kind == CN_XDP_ROUTE_IPSEC) != (old.kind == CN_XDP_ROUTE_IPSEC)) {
		filter_udp(x);
	}
	if (route.kind != old.kind && cn_xdp_route_explain(route, &p->to, why, sizeof why)) {
		cn_eal_log_add("device %s: %s", x->port.device, why);
	}
}

static void follow_routes(struct cn_xdp *x, bool refreshes)
{
	/* Pairs with the release in cn_xdp_paths_get(). */
	uint32_t n = __atomic_load_n(&x->paths.n, __ATOMIC_ACQUIRE);
	struct cn_rtnetlink_policies policies;

	if (cn_rtnetlink_has_changed(x->changes_fd[CN_RTNETLINK_IPSEC]) || refreshes) {
		x->n_outdated = n;
		if (cn_rtnetlink_policies(&x->port.local, &policies) == 0) {
			x->policies = policies;
		}
	}
	if (cn_rtnetlink_has_changed(x->changes_fd[CN_RTNETLINK_ROUTES]) || n != x->n_known) {
		x->n_outdated = x->n_known = n;
	}
	for (uint32_t i = 0; i < CN_MIN(n, ROUTES_AT_ONCE) && x->n_outdated != 0;
		i++, x->n_outdated--) {
		follow_route(x, &x->paths.path[x->next_path]);
		x->next_path = (x->next_path + 1) % n;
	}
}

static bool has_route(const struct cn_xdp *x, enum cn_xdp_route_kind kind)
{
	for (uint32_t i = 0; i < x->n_known; i++) {
		if (cn_xdp_paths_route(&x->paths.path[i]).kind == kind) {
			return true;
		}
	}
	return false;
}

static void publish(struct cn_xdp *x, bool is_ready)
{
	const struct cn_rtnetlink_link *link = &x->interface.upper;
	const struct cn_xdp_bypass *b = &x->bypass;
	bool goes_elsewhere = has_route(x, CN_XDP_ROUTE_ELSEWHERE);

	PUBLISH(x, is_up, is_ready && (link->has_carrier || goes_elsewhere));
	PUBLISH(x, card_mtu, link->is_ethernet && link->has_carrier ? link->mtu : 0);
	PUBLISH(x, n_queues, b->program.id != 0 && !b->loses_redirects ? b->n_sockets : 0);
	PUBLISH(x, needs_kernel,
		goes_elsewhere || has_route(x, CN_XDP_ROUTE_KERNEL) ||
			has_route(x, CN_XDP_ROUTE_IPSEC));
}

/** Logs each obstacle once, and the end of the last. */
static void report(struct cn_xdp *x, const char *effect, const char *obstacle)
{
	if (strcmp(obstacle, x->logged) != 0) {
		(void)snprintf(x->logged, sizeof x->logged, "%s", obstacle);
		cn_eal_log_add("device %s: %s%s", x->port.device,
			obstacle[0] != '\0' ? effect : "the ring bypasses the kernel now",
			obstacle);
	}
}

bool cn_xdp_follow(struct cn_xdp *x)
{
	cn_ns now = cn_clock_now();
	bool refreshes = cn_rtnetlink_has_changed(x->changes_fd[CN_RTNETLINK_INTERFACES]) ||
			 now >= x->refresh_at;
	char why[CN_XDP_WHY_MAX];
	bool is_ready;

	if (refreshes && !follow_interface(x)) {
		PUBLISH(x, is_up, false);
		return false;
	}
	x->refresh_at = refreshes ? now + REFRESH : x->refresh_at;
	x->n_missed += cn_xdp_slow_path_missed(&x->slow_path);
	is_ready = cn_xdp_interface_is_ready(&x->interface, why, sizeof why);
	if (is_ready && x->udp != NULL) {
		follow_routes(x, refreshes);
	}
	if (is_ready) {
		cn_xdp_bypass_follow(&x->bypass, &x->udp_conf.self, x->interface.card.mtu, now);
		report(x, "the ring goes through the kernel, because ", x->bypass.obstacle);
	} else {
		report(x, "the port waits, because ", why);
	}
	publish(x, is_ready);
	return true;
}

/* Opening. */

/** The port's own ARP and pings, by which two ports test their links, need a network and a gateway.
 */
static void complete_network(const struct cn_xdp *x, struct cn_dpdk_port_conf *port)
{
	const struct cn_xdp_interface *i = &x->interface;
	uint8_t usual = port->local.family == CN_FAMILY_IPV4 ? 24 : 64;

	if (port->prefix_len == 0) {
		port->prefix_len = i->shares_address ? i->prefix_len : usual;
	}
	for (uint32_t k = 0;
		k < x->paths.n && i->shares_address && x->port.gateway.family == CN_FAMILY_NONE;
		k++) {
		const struct cn_addr *to = &x->paths.path[k].to;
		struct cn_rtnetlink_route route;

		if (cn_rtnetlink_route(&port->local, to, &route) != 0 ||
			route.if_index != i->upper.index) {
			continue;
		}
		if (route.gateway.family != CN_FAMILY_NONE) {
			port->gateway = route.gateway;
			continue;
		}
		/* The address may not show its network, as one from DHCPv6 does not. */
		while (!cn_address_in_network(to->bytes, port->local.bytes, port->prefix_len)) {
			port->prefix_len--;
		}
	}
}

static void init(struct cn_xdp *x, const struct cn_transport_conf *conf, uint32_t number,
	const struct cn_dpdk_port_conf *port)
{
	x->port = *port;
	x->udp_conf =
		(struct cn_kernel_udp_conf){.self = {.local = port->local, .dscp = conf->dscp},
			.n_peers = conf->n_peers,
			.ttl = conf->ttl,
			.broadcast = conf->broadcast,
			.offload = conf->offload};
	if (conf->form == CN_FORM_MULTICAST) {
		x->udp_conf.self.group = port->group;
	}
	x->slow_path.fd = -1;
	/* Without these descriptors the owner naps, and a change is seen at the next refresh. */
	x->epoll_fd = port->idle == CN_DPDK_IDLE_BLOCK ? epoll_create1(EPOLL_CLOEXEC) : -1;
	for (enum cn_rtnetlink_topic topic = 0; topic < CN_RTNETLINK_TOPICS; topic++) {
		x->changes_fd[topic] = cn_rtnetlink_subscribe(topic);
	}
	cn_xdp_bypass_init(&x->bypass, port, x->epoll_fd);
	for (uint32_t i = 0; i < conf->n_peers; i++) {
		const struct cn_addr *to = &conf->peers[i].link[number];

		if (conf->peers[i].node != conf->me && to->family == port->local.family) {
			(void)cn_xdp_paths_get(&x->paths, to->family, to->bytes, to->port);
		}
	}
}

/** @param why [CN_XDP_WHY_MAX] */
static int start(struct cn_xdp *x, char *why)
{
	const char *cause = "the kernel's interfaces cannot be read";
	int rc = cn_xdp_interface_read(&x->port, NULL, &x->interface);

	if (rc == 0) {
		rc = cn_xdp_interface_check(&x->interface, &x->port, why, CN_XDP_WHY_MAX);
		if (rc != 0) {
			return rc;
		}
		/* Blind to the policies, the port would send in the clear despite them. */
		if (x->interface.shares_address &&
			cn_rtnetlink_policies(&x->port.local, &x->policies) == -EPERM) {
			cause = "the IPsec policies cannot be read: AF_XDP needs root, or "
				"CAP_NET_ADMIN";
			rc = -EPERM;
		} else {
			rc = open_sockets(x, &cause);
		}
	}
	(void)snprintf(why, CN_XDP_WHY_MAX, "%s (%s)", cause, strerrordesc_np(-rc));
	return rc == -EADDRNOTAVAIL ? 0 : rc; /* a new IPv6 address is tentative for a second */
}

int cn_xdp_open(const struct cn_transport_conf *conf, uint32_t number,
	struct cn_dpdk_port_conf *port, char *errbuf, uint32_t errlen)
{
	char why[CN_XDP_WHY_MAX] = "out of memory";
	struct cn_xdp *x;
	int rc = -ENOMEM;

	if (!cn_xdp_interface_is_shared(port->device)) {
		return 0;
	}
	port->xdp = x = calloc(1, sizeof *x);
	if (x != NULL) {
		init(x, conf, number, port);
		rc = start(x, why);
	}
	if (rc != 0) {
		(void)snprintf(errbuf, errlen, "device %s: %s", port->device, why);
		return rc;
	}
	complete_network(x, port);
	if (conf->form == CN_FORM_MULTICAST) {
		(void)cn_xdp_paths_get(
			&x->paths, port->group.family, port->group.bytes, port->group.port);
	}
	if (x->interface.upper.index != 0) {
		port->mtu = CN_MIN(port->mtu, CN_MAX(x->interface.upper.mtu, MTU_MIN));
	}
	return 0;
}

void cn_xdp_close(struct cn_xdp *x)
{
	if (x != NULL) {
		cn_xdp_bypass_fini(&x->bypass);
		close_sockets(x);
		for (size_t i = 0; i < CN_ARRAY_LEN(x->changes_fd); i++) {
			cn_descriptor_close(&x->changes_fd[i]);
		}
		cn_descriptor_close(&x->epoll_fd);
		free(x);
	}
}
