/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The table of verbs over the system's libraries; see verbs.h. What is here as a function is a
 * macro there, has other arguments, or gets a descriptor that never blocks.
 */
#include "dataplane/transport/rdma/verbs.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <poll.h>
#include <stdio.h>
#include <unistd.h>

static int never_block(int fd)
{
	int flags = fcntl(fd, F_GETFL);

	return flags < 0 ? -1 : fcntl(fd, F_SETFL, flags | O_NONBLOCK);
}

static struct rdma_event_channel *channel_open(void)
{
	struct rdma_event_channel *ch = rdma_create_event_channel();

	if (ch != NULL && never_block(ch->fd) != 0) {
		rdma_destroy_event_channel(ch);
		return NULL;
	}
	return ch;
}

static bool denied(char *ret, size_t cap)
{
	glob_t g;
	bool found = false;

	// NOLINTNEXTLINE(concurrency-mt-unsafe): it is safe for patterns without a ~
	if (glob("/dev/infiniband/uverbs*", 0, NULL, &g) != 0) {
		return false;
	}
	for (size_t i = 0; i < g.gl_pathc && !found; i++) {
		found = access(g.gl_pathv[i], R_OK | W_OK) != 0 && errno == EACCES;
		if (found) {
			(void)snprintf(ret, cap, "%s", g.gl_pathv[i]);
		}
	}
	globfree(&g);
	return found;
}

static int port_query(struct ibv_context *c, uint8_t port, struct ibv_port_attr *ret)
{
	return ibv_query_port(c, port, ret);
}

static int async_get(struct ibv_context *c, struct ibv_async_event *ret)
{
	/* The descriptor blocks, so it is polled first. */
	struct pollfd p = {.fd = c->async_fd, .events = POLLIN};

	if (poll(&p, 1, 0) != 1) {
		errno = EAGAIN;
		return -1;
	}
	return ibv_get_async_event(c, ret);
}

static struct ibv_td *td_open(struct ibv_context *c)
{
	return ibv_alloc_td(c, &(struct ibv_td_init_attr){0});
}

static struct ibv_pd *parent_open(struct ibv_pd *pd, struct ibv_td *td)
{
	return ibv_alloc_parent_domain(
		pd->context, &(struct ibv_parent_domain_init_attr){.pd = pd, .td = td});
}

static struct ibv_mr *mr_open(struct ibv_pd *pd, void *mem, size_t len, unsigned access)
{
	return ibv_reg_mr(pd, mem, len, access);
}

static struct ibv_comp_channel *bell_open(struct ibv_context *c)
{
	struct ibv_comp_channel *b = ibv_create_comp_channel(c);

	if (b != NULL && never_block(b->fd) != 0) {
		(void)ibv_destroy_comp_channel(b); /* just made: nothing uses it */
		return NULL;
	}
	return b;
}

const struct cn_verbs cn_verbs_system = {
	.channel_open = channel_open,
	.channel_close = rdma_destroy_event_channel,
	.event_get = rdma_get_cm_event,
	.event_ack = rdma_ack_cm_event,
	.id_create = rdma_create_id,
	.id_destroy = rdma_destroy_id,
	.bind = rdma_bind_addr,
	.listen = rdma_listen,
	.resolve_addr = rdma_resolve_addr,
	.resolve_route = rdma_resolve_route,
	.option = rdma_set_option,
	.connect = rdma_connect,
	.accept = rdma_accept,
	.reject = rdma_reject,
	.establish = rdma_establish,
	.notify = rdma_notify,
	.disconnect = rdma_disconnect,
	.qp_attr = rdma_init_qp_attr,
	.join = rdma_join_multicast,
	.leave = rdma_leave_multicast,
	.denied = denied,
	.device_open = ibv_open_device,
	.device_close = ibv_close_device,
	.device_query = ibv_query_device,
	.port_query = port_query,
	.pkey_query = ibv_query_pkey,
	.gid_query = ibv_query_gid,
	.async_get = async_get,
	.async_ack = ibv_ack_async_event,
	.pd_open = ibv_alloc_pd,
	.pd_close = ibv_dealloc_pd,
	.td_open = td_open,
	.td_close = ibv_dealloc_td,
	.parent_open = parent_open,
	.mr_open = mr_open,
	.mr_close = ibv_dereg_mr,
	.bell_open = bell_open,
	.bell_close = ibv_destroy_comp_channel,
	.bell_get = ibv_get_cq_event,
	.bell_ack = ibv_ack_cq_events,
	.cq_open = ibv_create_cq,
	.cq_resize = ibv_resize_cq,
	.cq_close = ibv_destroy_cq,
	.srq_open = ibv_create_srq,
	.srq_close = ibv_destroy_srq,
	.qp_open = ibv_create_qp,
	.qp_open_ex = ibv_create_qp_ex,
	.qp_close = ibv_destroy_qp,
	.qp_modify = ibv_modify_qp,
	.ah_open = ibv_create_ah,
	.ah_close = ibv_destroy_ah,
	.attach = ibv_attach_mcast,
	.detach = ibv_detach_mcast,
	.poll = ibv_poll_cq,
	.arm = ibv_req_notify_cq,
	.send = ibv_post_send,
	.recv = ibv_post_srq_recv,
	.qp_recv = ibv_post_recv,
};
