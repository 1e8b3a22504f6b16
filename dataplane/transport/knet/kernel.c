/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The transport "knet": a knet endpoint over kernel UDP sockets, IPv4 and IPv6. A link whose
 * address is missing or whose interface is down does not concern the others. A socket stays open
 * meanwhile, and works again when its address is back.
 */
#include "dataplane/transport/knet/kernel.h"

#include "dataplane/transport/knet/decompress.h"
#include "dataplane/transport/knet/kernel_ops.h"
#include "dataplane/transport/loop.h"
#include "rings/base/clock.h"

#include <errno.h>
#include <netinet/udp.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

/** Interfaces are looked up at most so often, while a link is in doubt. */
#define LOOK_INTERVAL CN_SEC(1)
/** IPTOS_LOWDELAY, which libknet sets, as a DSCP. */
#define DSCP_DEFAULT 4u

static void close_socket(struct cn_knet_socket *s)
{
	if (s->fd >= 0) {
		(void)close(s->fd); /* datagrams only: nothing to be flushed */
		s->fd = -1;
		cn_direct_sockets_close(&s->direct);
	}
}

static void size_send_buffer(const struct cn_transport *t, const struct cn_knet_socket *s)
{
	if (s->fd >= 0) {
		(void)cn_socket_send_buffer(s->fd, t->buffer_wanted, t->n_peers); /* has to do */
	}
}

/** @return 0; -errno */
static int open_socket(const struct cn_transport *t, struct cn_knet_socket *s)
{
	int fd = cn_socket_bind(&s->local, s->interface.index, t->dscp, false);
	int rc;

	if (fd < 0) {
		return fd;
	}
	/* Probes must not be fragmented, nor limited by what the kernel believes of the path. */
	rc = s->local.family == CN_FAMILY_IPV4
		     ? cn_socket_option(fd, IPPROTO_IP, IP_MTU_DISCOVER, IP_PMTUDISC_PROBE)
		     : cn_socket_option(fd, IPPROTO_IPV6, IPV6_MTU_DISCOVER, IPV6_PMTUDISC_PROBE);
	if (rc == 0 && s->local.family == CN_FAMILY_IPV6) {
		rc = cn_socket_option(fd, IPPROTO_IPV6, IPV6_DONTFRAG, 1);
	}
	if (rc != 0) {
		(void)close(fd); /* never used */
		return rc;
	}
	s->fd = fd;
	cn_direct_sockets_init(&s->direct, s->interface.index, t->dscp);
	s->bound_index = s->interface.index;
	s->offload = (struct cn_offload){0};
	if (t->offload && cn_socket_option(fd, IPPROTO_UDP, UDP_SEGMENT, 0) == 0) {
		s->offload.state = CN_OFFLOAD_ON;
	}
	if (t->offload) {
		(void)cn_socket_option(fd, IPPROTO_UDP, UDP_GRO, 1); /* where the kernel has it */
	}
	(void)cn_socket_receive_buffer(fd, t->buffer_wanted); /* as t->rcvbuf says */
	size_send_buffer(t, s);
	return 0;
}

/** Looks a link's interface up, and binds if it has no socket. @return 0, also if its address is
 * not there; -errno */
static int look_at_link(const struct cn_transport *t, struct cn_knet_socket *s)
{
	struct cn_knet_socket old;
	int rc = cn_socket_find(&s->local, s->zone, &s->interface);

	if (rc == 0 || rc == -ENOENT) {
		s->present = rc == 0; /* else we cannot tell now: no change */
	}
	if (!s->present) {
		return 0;
	}
	if (s->fd >= 0 &&
		(s->bound_index == s->interface.index || !cn_socket_is_link_local(&s->local))) {
		return 0;
	}
	/* A link-local address is bound to its interface, and that was created again. The new
	 * socket gets another descriptor, so that whoever has registered the old one notices. */
	old = *s;
	rc = open_socket(t, s);
	if (rc == 0) {
		close_socket(&old);
	}
	return rc == -EADDRNOTAVAIL ? 0 : rc;
}

void cn_knet_kernel_doubt(struct cn_transport *t, struct cn_knet_socket *s, bool too_long)
{
	if (too_long || s->fd < 0 || cn_socket_is_link_local(&s->local)) {
		s->in_doubt = true;
		t->look_at = t->looked_at + LOOK_INTERVAL;
	}
}

/** Looks at all links, and tells the endpoint. @return true if one can be used */
static bool look(struct cn_transport *t, cn_ns now)
{
	bool any = false;

	t->looked_at = now;
	t->look_at = CN_NEVER;
	for (uint32_t i = 0; i < CN_LINKS_MAX; i++) {
		struct cn_knet_socket *s = &t->link[i];
		bool usable;

		if (s->local.family == CN_FAMILY_NONE) {
			continue;
		}
		s->in_doubt = false;
		usable = look_at_link(t, s) == 0 && s->present && s->fd >= 0;
		any |= usable;
		/* The new interface's address may still be tentative. */
		if (!usable || s->interface.is_away || s->bound_index != s->interface.index) {
			cn_knet_kernel_doubt(t, s, false);
		}
		cn_knet_interface(t->endpoint, i, s->fd >= 0 ? s->interface.mtu : 0);
	}
	return any;
}

/** Whether a link's address is still missing, by a test that is cheaper than a lookup. */
static bool is_missing(const struct cn_knet_socket *s)
{
	struct cn_knet_socket trial = {.fd = cn_socket_bind(&s->local, 0, 0, false)};
	bool missing = trial.fd == -EADDRNOTAVAIL;

	close_socket(&trial);
	return missing;
}

static void look_again(struct cn_transport *t, cn_ns now)
{
	for (const struct cn_knet_socket *s = t->link; s < t->link + CN_LINKS_MAX; s++) {
		if (s->in_doubt &&
			(s->fd >= 0 || cn_socket_is_link_local(&s->local) || !is_missing(s))) {
			(void)look(t, now); /* check() tells */
			return;
		}
	}
	t->look_at = now + LOOK_INTERVAL;
}

/**
 * Opens the sockets of the links that are new, and closes those of the links that are gone.
 *
 * @param ret_link the link that failed
 * @return 0; -errno, and the links are as before
 */
static int set_sockets(struct cn_transport *t, const struct cn_links_conf *conf, uint32_t *ret_link)
{
	struct cn_knet_socket next[CN_LINKS_MAX];
	uint32_t kept = 0; /* sets: of old links, and of new ones */
	uint32_t opened = 0;
	int rc = 0;

	for (uint32_t i = 0; i < CN_LINKS_MAX && rc == 0; i++) {
		const struct cn_addr *local = &conf->link[i].local;
		uint32_t old = 0;

		while (old < CN_LINKS_MAX &&
			((kept >> old & 1) != 0 || !cn_address_same(&t->link[old].local, local))) {
			old++;
		}
		next[i] = (struct cn_knet_socket){.local = *local, .fd = -1};
		if (local->family != CN_FAMILY_NONE && old < CN_LINKS_MAX) {
			next[i] = t->link[old];
			next[i].local = *local; /* its zone may be another */
			kept |= 1u << old;
		}
		memcpy(next[i].zone, conf->link[i].zone, sizeof next[i].zone);
		if (local->family != CN_FAMILY_NONE && old == CN_LINKS_MAX) {
			rc = look_at_link(t, &next[i]);
			opened |= 1u << i;
			*ret_link = i;
		}
	}
	for (uint32_t i = 0; i < CN_LINKS_MAX; i++) {
		if (rc != 0 && (opened >> i & 1) != 0) {
			close_socket(&next[i]);
		} else if (rc == 0 && (kept >> i & 1) == 0) {
			close_socket(&t->link[i]);
		}
		t->link[i] = rc == 0 ? next[i] : t->link[i];
	}
	return rc;
}

static int links_set(struct cn_transport *t, const struct cn_links_conf *conf)
{
	uint32_t link;
	int rc = set_sockets(t, conf, &link);

	if (rc == 0) {
		cn_knet_links_set(t->endpoint, conf);
		(void)look(t, cn_clock_now()); /* check() tells */
	}
	return rc;
}

static int peers_set(struct cn_transport *t, const struct cn_peer *p, uint32_t n)
{
	int rc = cn_knet_peers_set(t->endpoint, p, n);

	t->n_peers = rc == 0 ? n : t->n_peers;
	for (uint32_t i = 0; i < CN_LINKS_MAX; i++) {
		size_send_buffer(t, &t->link[i]);
	}
	return rc;
}

static void kernel_close(struct cn_transport *t)
{
	if (t == NULL) {
		return;
	}
	for (uint32_t i = 0; i < CN_LINKS_MAX; i++) {
		close_socket(&t->link[i]);
	}
	cn_knet_close(t->endpoint);
	cn_decompress_close(t->decompress);
	free(t->rx_buf);
	free(t);
}

/** @return 0; -errno */
static int start(
	struct cn_transport *t, const struct cn_transport_conf *conf, char *errbuf, uint32_t errlen)
{
	struct cn_knet_driver driver = {.send = cn_knet_kernel_send,
		.env = t,
		.stats = &t->stats,
		.decompress = t->decompress};
	uint32_t link = 0;
	int rc = t->decompress != NULL && t->rx_buf != NULL
			 ? cn_knet_open(conf, &driver, &t->endpoint)
			 : -ENOMEM;

	if (rc == -ENOMEM) {
		(void)snprintf(errbuf, errlen, "out of memory");
		return rc;
	}
	if (rc != 0) {
		(void)snprintf(errbuf, errlen,
			"node list: at most %u nodes, with different ids from 1 to 65535",
			CN_NODES_MAX);
		return rc;
	}
	rc = set_sockets(t, conf->links, &link);
	if (rc != 0) {
		(void)snprintf(errbuf, errlen, "UDP port %u of link %u: %s",
			conf->links->link[link].local.port, link, strerrordesc_np(-rc));
		return rc;
	}
	(void)look(t, cn_clock_now()); /* check() tells */
	return 0;
}

static int kernel_open(const struct cn_transport_conf *conf, struct cn_transport **ret,
	char *errbuf, uint32_t errlen)
{
	struct cn_transport *t = calloc(1, sizeof *t);
	struct cn_socket_buffers granted;
	int rc;

	cn_assert(conf->size == sizeof *conf && conf->links != NULL);
	if (t == NULL) {
		(void)snprintf(errbuf, errlen, "out of memory");
		return -ENOMEM;
	}
	for (uint32_t i = 0; i < CN_LINKS_MAX; i++) {
		t->link[i].fd = -1;
	}
	t->pool = conf->pool;
	t->dscp = conf->dscp != 0 ? conf->dscp : DSCP_DEFAULT;
	t->offload = conf->offload;
	t->buffer_wanted = conf->rcvbuf != 0 ? conf->rcvbuf : CN_SOCKET_BUF_DEFAULT;
	t->n_peers = conf->n_peers;
	t->rx_buf = malloc(CN_KNET_KERNEL_RX_BATCH * sizeof *t->rx_buf);
	t->decompress = cn_decompress_open();
	granted = cn_socket_measure(CN_FAMILY_IPV4, t->buffer_wanted);
	t->rcvbuf = granted.receive;
	rc = start(t, conf, errbuf, errlen);
	if (rc != 0) {
		kernel_close(t);
		return rc;
	}
	cn_socket_remark(granted, t->buffer_wanted, errbuf, errlen);
	*ret = t;
	return 0;
}

static void caps(const struct cn_transport *t, struct cn_transport_caps *ret)
{
	cn_knet_caps(t->endpoint, ret);
	ret->rx_capacity = cn_socket_capacity(t->rcvbuf, ret->mcast_max);
}

static uint32_t tx(struct cn_transport *t, const struct cn_tx *frames, uint32_t n)
{
	return cn_knet_tx(t->endpoint, frames, n, cn_clock_now());
}

static uint32_t tx_direct(struct cn_transport *t, const struct cn_burst *b)
{
	return cn_knet_tx_direct(t->endpoint, b, cn_clock_now());
}

/** Of several links, the one with the most room counts. */
static struct cn_room direct_room(struct cn_transport *t, const struct cn_burst *b, uint32_t to)
{
	uint32_t links = cn_knet_links_to(t->endpoint, to);
	struct cn_room room = {.n = links == 0 ? b->n : 0};

	for (struct cn_knet_socket *s = t->link; links != 0 && room.n == 0; s++, links >>= 1) {
		if ((links & 1) != 0) {
			room = cn_direct_sockets_room(&s->direct, b, to);
		}
	}
	return room;
}

static uint32_t rx(struct cn_transport *t, struct cn_frame **ret, uint32_t max)
{
	cn_ns now;
	uint32_t n = cn_knet_kernel_receive(t, ret, max, &now);

	if (now >= t->look_at) {
		look_again(t, now);
	}
	cn_knet_on_time(t->endpoint, now);
	return n;
}

static void stalled(struct cn_transport *t, cn_ns now)
{
	for (uint32_t i = 0; i < CN_LINKS_MAX; i++) {
		t->stats.offload_pauses += cn_offload_stalled(&t->link[i].offload, now);
	}
}

static enum cn_link_state check(struct cn_transport *t, bool rebuild)
{
	for (uint32_t i = 0; i < CN_LINKS_MAX && rebuild; i++) {
		close_socket(&t->link[i]);
	}
	t->stats.reopened += rebuild;
	return look(t, cn_clock_now()) ? CN_LINK_UP : CN_LINK_DOWN;
}

static int wait_fds(const struct cn_transport *t, int *ret, uint32_t max)
{
	uint32_t n = 0;

	for (uint32_t i = 0; i < CN_LINKS_MAX && n < max; i++) {
		if (t->link[i].fd >= 0) {
			ret[n++] = t->link[i].fd;
		}
	}
	return (int)n;
}

static bool wait_arm(struct cn_transport *t)
{
	return cn_knet_loop(t->endpoint)->n == 0 && t->rx_at == t->rx_n;
}

static cn_ns wait_max(const struct cn_transport *t)
{
	cn_ns at = cn_ns_min(cn_knet_deadline(t->endpoint), t->look_at);
	cn_ns now = cn_clock_now();

	return at == CN_NEVER ? CN_NEVER : CN_MAX(at, now) - now;
}

/* What the endpoint does alone. */

static void members(struct cn_transport *t, const uint32_t *nodes, uint32_t n)
{
	cn_knet_members(t->endpoint, nodes, n);
}

static void listed_set(struct cn_transport *t, bool only_listed)
{
	cn_knet_listed_set(t->endpoint, only_listed);
}

static void path_check(struct cn_transport *t, uint32_t node)
{
	cn_knet_path_check(t->endpoint, node);
}

static bool links_changed(struct cn_transport *t)
{
	return cn_knet_links_changed(t->endpoint);
}

static const struct cn_links_report *links_report(struct cn_transport *t)
{
	return cn_knet_links_report(t->endpoint);
}

static void stats(const struct cn_transport *t, struct cn_transport_stats *ret)
{
	*ret = t->stats;
}

static bool next_log(struct cn_transport *t, char *ret, uint32_t cap)
{
	return cn_decompress_load(t->decompress, ret, cap);
}

static void page_names(struct cn_transport *t, struct cn_stats_page *p)
{
	cn_knet_page_names(t->endpoint, p);
}

static void page_publish(struct cn_transport *t, struct cn_stats_page *p)
{
	cn_knet_page_publish(t->endpoint, p);
}

const struct cn_transport_ops cn_knet_kernel_ops = {
	.name = "knet",
	.open = kernel_open,
	.close = kernel_close,
	.caps = caps,
	.peers_set = peers_set,
	.members = members,
	.listed_set = listed_set,
	.tx = tx,
	.tx_direct = tx_direct,
	.direct_room = direct_room,
	.rx = rx,
	.discard = cn_knet_kernel_discard,
	.check = check,
	.wait_fds = wait_fds,
	.wait_arm = wait_arm,
	.rx_is_optional = true,
	.wait_max = wait_max,
	.links_set = links_set,
	.links_changed = links_changed,
	.links_report = links_report,
	.path_check = path_check,
	.stalled = stalled,
	.stats = stats,
	.next_log = next_log,
	.page_names = page_names,
	.page_publish = page_publish,
};
