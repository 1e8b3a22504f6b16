/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The functions of libibverbs and librdmacm that the RDMA transport uses, as a table: the system's
 * (verbs.c), or in tests a fabric inside the process that can be told to fail. Signatures, results
 * and errno are those of the libraries.
 */
#ifndef CN_VERBS_H
#define CN_VERBS_H

#include <errno.h>
#include <infiniband/verbs.h>
#include <rdma/rdma_cma.h>
#include <stdbool.h>

/** See the library's function of the same name. */
struct cn_verbs {
	/* Connections. */
	struct rdma_event_channel *(*channel_open)(void); /**< its descriptor never blocks */
	void (*channel_close)(struct rdma_event_channel *ch);
	int (*event_get)(struct rdma_event_channel *ch, struct rdma_cm_event **ret);
	int (*event_ack)(struct rdma_cm_event *ev);
	int (*id_create)(struct rdma_event_channel *ch, struct rdma_cm_id **ret, void *context,
		enum rdma_port_space ps);
	int (*id_destroy)(struct rdma_cm_id *id);
	int (*bind)(struct rdma_cm_id *id, struct sockaddr *a);
	int (*listen)(struct rdma_cm_id *id, int backlog);
	int (*resolve_addr)(
		struct rdma_cm_id *id, struct sockaddr *from, struct sockaddr *to, int ms);
	int (*resolve_route)(struct rdma_cm_id *id, int ms);
	int (*option)(struct rdma_cm_id *id, int level, int name, void *value, size_t len);
	int (*connect)(struct rdma_cm_id *id, struct rdma_conn_param *p);
	int (*accept)(struct rdma_cm_id *id, struct rdma_conn_param *p);
	int (*reject)(struct rdma_cm_id *id, const void *data, uint8_t len);
	int (*establish)(struct rdma_cm_id *id);
	int (*notify)(struct rdma_cm_id *id, enum ibv_event_type event);
	int (*disconnect)(struct rdma_cm_id *id);
	int (*qp_attr)(struct rdma_cm_id *id, struct ibv_qp_attr *ret, int *mask);
	int (*join)(struct rdma_cm_id *id, struct sockaddr *group, void *context);
	int (*leave)(struct rdma_cm_id *id, struct sockaddr *group);

	/* Devices and what they give. */
	bool (*denied)(char *ret, size_t cap); /**< names a device that we may not open, if any */
	struct ibv_context *(*device_open)(struct ibv_device *d);
	int (*device_close)(struct ibv_context *c);
	int (*device_query)(struct ibv_context *c, struct ibv_device_attr *ret);
	int (*port_query)(struct ibv_context *c, uint8_t port, struct ibv_port_attr *ret);
	int (*pkey_query)(struct ibv_context *c, uint8_t port, int index, __be16 *ret);
	int (*gid_query)(struct ibv_context *c, uint8_t port, int index, union ibv_gid *ret);
	int (*async_get)(struct ibv_context *c, struct ibv_async_event *ret); /**< never blocks */
	void (*async_ack)(struct ibv_async_event *ev);
	struct ibv_pd *(*pd_open)(struct ibv_context *c);
	int (*pd_close)(struct ibv_pd *pd); /**< a parent domain, too */
	struct ibv_td *(*td_open)(struct ibv_context *c);
	int (*td_close)(struct ibv_td *td);
	struct ibv_pd *(*parent_open)(struct ibv_pd *pd, struct ibv_td *td);
	struct ibv_mr *(*mr_open)(struct ibv_pd *pd, void *mem, size_t len, unsigned access);
	int (*mr_close)(struct ibv_mr *mr);
	struct ibv_comp_channel *(*bell_open)(struct ibv_context *c); /**< never blocks */
	int (*bell_close)(struct ibv_comp_channel *b);
	int (*bell_get)(struct ibv_comp_channel *b, struct ibv_cq **cq, void **context);
	void (*bell_ack)(struct ibv_cq *cq, unsigned n);
	struct ibv_cq *(*cq_open)(struct ibv_context *c, int n, void *context,
		struct ibv_comp_channel *bell, int vector);
	int (*cq_resize)(struct ibv_cq *cq, int n); /**< while another thread polls it */
	int (*cq_close)(struct ibv_cq *cq);
	struct ibv_srq *(*srq_open)(struct ibv_pd *pd, struct ibv_srq_init_attr *a);
	int (*srq_close)(struct ibv_srq *s);
	struct ibv_qp *(*qp_open)(struct ibv_pd *pd, struct ibv_qp_init_attr *a);
	struct ibv_qp *(*qp_open_ex)(struct ibv_context *c, struct ibv_qp_init_attr_ex *a);
	int (*qp_close)(struct ibv_qp *qp);
	int (*qp_modify)(struct ibv_qp *qp, struct ibv_qp_attr *a, int mask);
	struct ibv_ah *(*ah_open)(struct ibv_pd *pd, struct ibv_ah_attr *a);
	int (*ah_close)(struct ibv_ah *ah);
	int (*attach)(struct ibv_qp *qp, const union ibv_gid *gid, uint16_t lid);
	int (*detach)(struct ibv_qp *qp, const union ibv_gid *gid, uint16_t lid);

	/* The data path. */
	int (*poll)(struct ibv_cq *cq, int n, struct ibv_wc *ret);
	int (*arm)(struct ibv_cq *cq, int solicited_only);
	int (*send)(struct ibv_qp *qp, struct ibv_send_wr *wr, struct ibv_send_wr **bad);
	int (*recv)(struct ibv_srq *s, struct ibv_recv_wr *wr, struct ibv_recv_wr **bad);
	int (*qp_recv)(struct ibv_qp *qp, struct ibv_recv_wr *wr, struct ibv_recv_wr **bad);
};

/** Why a call returned NULL or -1. @return errno, or EIO if that is 0. @role any */
static inline int cn_verbs_error(void)
{
	return errno != 0 ? errno : EIO;
}

/** The libraries themselves. */
extern const struct cn_verbs cn_verbs_system;

#endif
