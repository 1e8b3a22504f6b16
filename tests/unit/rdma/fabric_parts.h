/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Internals of the fabric of fabric.h: fabric.c has the devices, fabric_wire.c their traffic,
 * fabric_cm.c the connections.
 */
#ifndef FABRIC_PARTS_H
#define FABRIC_PARTS_H

#include "tests/unit/rdma/fabric.h"

#define WCS    16384u
#define RECVS  4096u
#define EVENTS 256u
#define QPS    64u
#define FIRST  100u

struct fake_cq;

/** A completion channel: an event for each time that an armed queue got a completion. */
struct fake_bell {
	struct ibv_comp_channel channel;
	struct fake_cq *cq;
	uint32_t n;
};

struct fake_cq {
	struct ibv_cq cq;
	struct fake_bell *bell; /**< NULL: is polled only */
	bool armed;
	uint32_t unacked; /**< events that were taken and not acknowledged */
	uint32_t n;
	struct ibv_wc wc[WCS];
};

struct fake_srq {
	struct ibv_srq srq;
	uint32_t cap;
	uint32_t n;
	bool refused;   /**< a post to it was told to fail */
	uint32_t first; /**< the oldest request's slot */
	uint64_t id[RECVS];
	struct ibv_sge sge[RECVS];
};

/** @return the slot of the request that has `i` older ones before it */
static inline uint32_t fake_srq_slot(const struct fake_srq *s, uint32_t i)
{
	return (s->first + i) % RECVS;
}

/** One message on its way. */
struct packet {
	struct packet *next;
	uint64_t wr_id;
	bool signalled;
	bool imm;
	uint32_t imm_data;
	uint32_t to_host;
	uint32_t to_qpn;
	uint32_t from_qpn;
	struct fake_ah *ah; /**< of a datagram */
	uint32_t len;
	uint8_t data[];
};

struct fake_qp {
	struct ibv_qp qp;
	uint32_t host;
	struct fake_cq *cq;
	struct fake_srq *srq; /**< the shared one, or own */
	struct fake_srq own;
	uint32_t inline_max;
	uint32_t path_mtu; /**< [bytes]; 0: any */
	struct ibv_ah_attr path;
	bool half; /**< a message has taken buffer half_id, and is not complete */
	uint64_t half_id;
	uint32_t stops_in; /**< ticks until its receives are flushed; 0: not stopping */
	enum ibv_qp_state state;
	uint32_t peer_host;
	uint32_t peer_qpn;
	const struct fake_id *asker; /**< the identifier that has sent a request for it */
	uint32_t repeats_in; /**< ticks until its first packet, which was lost, is repeated */
	bool in_group;
	bool blocks_own; /**< its multicasts do not return to it */
	uint16_t pkey_index;
	uint32_t started;
	struct packet *first;
	struct packet *last;
};

struct fake_ah {
	struct ibv_ah ah;
	struct ibv_ah_attr attr;
	uint32_t host;
	uint32_t mac;
	uint32_t n_packets; /**< under way with it */
	bool group;
};

struct fake_pd {
	struct ibv_pd pd;
	bool lockless;
};

struct fake_event {
	struct rdma_cm_event ev;
	uint8_t data[64];
};

struct fake_channel {
	struct rdma_event_channel ch;
	uint32_t n;
	struct fake_event *ev[EVENTS];
};

struct fake_id {
	struct rdma_cm_id id;
	struct fake_channel *channel;
	uint32_t host;
	uint32_t to;
	bool listening;
	struct fake_id *peer;
	bool confirmed; /**< it was told that the connection is established */
	uint32_t qpn;
	enum ibv_mtu mtu; /**< of the port that asked */
	/** The class and level of the route, which that port has chosen too. */
	struct ibv_sa_path_rec path;
};

struct host {
	struct ibv_device device;
	struct ibv_context context; /**< librdmacm's, which the whole process shares */
	struct fake_id *listener;
	uint32_t n_async;
	uint32_t n_unacked; /**< events that were taken and not acknowledged */
	struct ibv_async_event async[EVENTS];
};

extern struct host fabric_hosts[FABRIC_HOSTS];

extern struct fake_qp *fabric_qps[QPS];

/** @return the queue pair; NULL: there is none */
struct fake_qp *fabric_find_qp(uint32_t qpn);
/** @return whether the bytes lie in the registered memory that their key names on a device */
bool fabric_is_registered(const struct ibv_context *device, const struct ibv_sge *sge);
/** @return whether packets pass between two hosts */
bool fabric_carries(uint32_t a, uint32_t b);
/** @return MTU of a host's port */
enum ibv_mtu fabric_mtu(uint32_t host);
/** The queue pair fails: all that it had to send comes back, the first with this status. */
void fabric_fail_qp(struct fake_qp *q, enum ibv_wc_status first);
/** Drops what a queue pair had to send and to receive, without completions. */
void fabric_forget(struct fake_qp *q);
/** Puts bytes from a host into a receive buffer. @return false: there is none */
bool fabric_receive(struct fake_qp *q, const struct packet *p, uint32_t from);
/** Enters the functions of the data path into the table. */
void fabric_wire_fill(struct cn_verbs *v);
/** Joins two queue pairs, as iWARP devices do themselves. */
void fabric_join_qps(uint32_t qpn, uint32_t other);
/** @return true: this call is to fail; errno is set */
bool fabric_fails(enum fabric_call call);
/** Opens and closes a counted object. */
void *fabric_make(size_t size);
void fabric_drop(void *p);
/** An event without data for an identifier. */
void fabric_cm_event(struct rdma_cm_id *id, enum rdma_cm_event_type type);
/** Destroys the identifier of a request as if that had never arrived. */
void fabric_cm_forget(struct fake_id *id);
/** Enters the functions for connections into the table. */
void fabric_cm_fill(struct cn_verbs *v);

#endif
