/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The XDP program and the AF_XDP sockets of a card; see bypass.h.
 */
#include "dataplane/transport/dpdk/xdp/bypass.h"

#include "dataplane/transport/dpdk/device_name.h"
#include "rings/base/descriptor.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>

/** One check can fall between a datagram's count and its arrival; so many in a row do not. */
#define LOSSES_MAX 4u
/** The kernel frees the queue of a closed socket a moment later, so a few failures mean nothing. */
#define QUICK_BINDS 20u
#define BIND_RETRY  CN_SEC(5)
/** The default of `busy_budget` in zero-copy mode, as in DPDK's driver [packets]. */
#define BUSY_BUDGET 64u

static uint32_t argument(const char *device, const char *key, uint32_t otherwise)
{
	const char *value = cn_device_name_arg(device, key);

	return value != NULL ? (uint32_t)CN_MIN(strtoul(value, NULL, 10), UINT16_MAX) : otherwise;
}

void cn_xdp_bypass_init(struct cn_xdp_bypass *b, const struct cn_dpdk_port_conf *port, int epoll_fd)
{
	const char *device = port->device;
	uint32_t n_queues = argument(device, "queue_count",
		cn_device_name_arg(device, "start_queue") != NULL ? 1 : CN_XDP_RULE_QUEUES);

	*b = (struct cn_xdp_bypass){.epoll_fd = epoll_fd, .lock_fd = -1, .conf.mtu = port->mtu};
	b->conf.queue = argument(device, "start_queue", 0);
	b->end_queue = CN_MIN(b->conf.queue + CN_MAX(n_queues, 1u), (uint32_t)CN_XDP_RULE_QUEUES);
	/* In zero-copy mode the host's packets need our buffers too, so a stopped daemon would cut
	 * the host off. */
	b->conf.zero_copy = argument(device, "force_copy", 1) == 0;
	b->conf.busy_budget = argument(device, "busy_budget", b->conf.zero_copy ? BUSY_BUDGET : 0);
}

void cn_xdp_bypass_fini(struct cn_xdp_bypass *b)
{
	cn_xdp_program_close(&b->program);
	while (b->n_sockets != 0) {
		cn_xsk_close(b->sockets[--b->n_sockets]);
	}
	cn_descriptor_close(&b->lock_fd);
}

/* The program. */

void cn_xdp_bypass_attach(struct cn_xdp_bypass *b, const struct cn_xdp_interface *i)
{
	const struct cn_rtnetlink_link *card = &i->card;
	/* An attempt may reset the card, so it is not repeated in vain. */
	bool is_tried = card->index == b->tried.index && card->mtu == b->tried.mtu &&
			card->xdp_program == b->tried.xdp_program;

	if (!card->is_up || (b->program.id != 0 ? card->xdp_program == b->program.id : is_tried)) {
		return;
	}
	cn_xdp_program_close(&b->program);
	if (cn_xdp_interface_check_bypass(i, b->obstacle, sizeof b->obstacle) != 0) {
		b->tried = *card;
		return;
	}
	b->lock_fd = b->lock_fd >= 0 ? b->lock_fd : cn_xdp_interface_lock(card->index);
	if (b->lock_fd < 0) {
		(void)snprintf(b->obstacle, sizeof b->obstacle,
			"another node or port uses AF_XDP on %s: give each a card of its own",
			card->name);
		return;
	}
	b->tried = *card;
	b->conf.if_index = card->index;
	if (cn_xdp_program_open(&b->program, card, b->obstacle, sizeof b->obstacle) == 0) {
		b->obstacle[0] = '\0';
		b->loses_redirects = false;
		for (uint32_t q = 0; q < b->end_queue; q++) {
			b->queues[q] = (struct cn_xdp_bypass_queue){.socket = b->queues[q].socket};
		}
	}
}

static struct cn_xdp_rule_destination destination(const struct cn_addr *a)
{
	struct cn_xdp_rule_destination to = {.port = htons(a->port)};

	memcpy(to.addr, a->bytes, sizeof to.addr);
	return to;
}

static void write_rule(struct cn_xdp_bypass *b, const struct cn_netwire_self *self, uint32_t mtu)
{
	struct cn_xdp_rule rule = {.local = destination(&self->local),
		.group = destination(
			self->group.family != CN_FAMILY_NONE ? &self->group : &self->local),
		.is_ipv6 = self->local.family == CN_FAMILY_IPV6,
		.vlan = self->vlan};

	/* A packet beyond the MTU is a batch, which only the slow path can cut. */
	if (b->n_sockets != 0 && !b->loses_redirects) {
		rule.max_len = CN_MIN(mtu, b->sockets[0]->max_len);
		rule.takes_fragments = b->sockets[0]->takes_fragments;
	}
	if (memcmp(&b->program.shared->rule, &rule, sizeof rule) != 0) {
		b->program.shared->rule = rule;
	}
}

/* The sockets. */

static int add_socket(struct cn_xdp_bypass *b, uint32_t queue)
{
	struct cn_xsk_conf conf = b->conf;
	struct cn_xsk *s;
	int rc;

	conf.queue = queue;
	conf.sends = b->n_sockets == 0;
	rc = cn_xsk_open(&conf, &s);
	if (rc != 0) {
		return rc;
	}
	if (b->epoll_fd >= 0 && epoll_ctl(b->epoll_fd, EPOLL_CTL_ADD, s->fd,
					&(struct epoll_event){.events = EPOLLIN}) != 0) {
		cn_xsk_close(s);
		return -ENOMEM;
	}
	b->queues[queue].socket = b->sockets[b->n_sockets] = s;
	__atomic_store_n(&b->n_sockets, b->n_sockets + 1, __ATOMIC_RELEASE);
	return 0;
}

static void redirect(struct cn_xdp_bypass *b, uint32_t queue, cn_ns now)
{
	struct cn_xdp_bypass_queue *q = &b->queues[queue];
	int rc = q->socket == NULL ? add_socket(b, queue) : 0;

	rc = rc == 0 ? cn_xdp_program_redirect(&b->program, queue, q->socket->fd) : rc;
	q->is_redirected = rc == 0;
	if (rc == 0) {
		b->n_failed_binds = 0;
		b->obstacle[0] = '\0';
	} else if (rc != -EBUSY || ++b->n_failed_binds > QUICK_BINDS) {
		b->bind_at = now + BIND_RETRY;
		(void)snprintf(b->obstacle, sizeof b->obstacle,
			"queue %u of %s gets no AF_XDP socket (%s): that needs a free queue, "
			"CONFIG_XDP_SOCKETS, and CAP_IPC_LOCK or a higher `ulimit -l`",
			queue, b->tried.name, strerrordesc_np(-rc));
	}
}

/** ixgbevf drops at any redirect, and the kernel drops what comes from a device below the socket's.
 */
static void check_arrivals(
	struct cn_xdp_bypass *b, struct cn_xdp_bypass_queue *q, uint32_t n_matched)
{
	/* A full socket loses datagrams too, but is not drained. */
	bool is_drained = cn_xsk_is_drained(q->socket);
	uint32_t n_produced = cn_xsk_produced(q->socket);

	if (n_produced != q->n_produced || !is_drained) {
		q->n_losses = 0;
	} else if (n_matched != q->n_matched && ++q->n_losses == LOSSES_MAX) {
		b->loses_redirects = true;
		(void)snprintf(b->obstacle, sizeof b->obstacle,
			"the driver of %s loses what XDP redirects: use another card, or "
			"`transport: knet`",
			b->tried.name);
	}
	q->n_produced = n_produced;
	q->n_matched = n_matched;
}

void cn_xdp_bypass_follow(
	struct cn_xdp_bypass *b, const struct cn_netwire_self *self, uint32_t mtu, cn_ns now)
{
	if (b->program.id == 0) {
		return;
	}
	for (uint32_t q = b->conf.queue; q < b->end_queue && !b->loses_redirects; q++) {
		uint32_t n_matched =
			__atomic_load_n(&b->program.shared->n_matched[q], __ATOMIC_RELAXED);

		if (b->queues[q].is_redirected) {
			check_arrivals(b, &b->queues[q], n_matched);
		} else if ((q == b->conf.queue || n_matched != 0) && now >= b->bind_at) {
			redirect(b, q, now);
		}
	}
	write_rule(b, self, mtu);
}

uint64_t cn_xdp_bypass_missed(const struct cn_xdp_bypass *b)
{
	uint64_t n = 0;

	for (uint32_t i = 0; i < b->n_sockets; i++) {
		n += cn_xsk_missed(b->sockets[i]);
	}
	return n;
}
