/* SPDX-License-Identifier: BSD-3-Clause */
/* The faults of sim_rdma; see rdma_faults.h. Each run has a random subset of their kinds. */
#include "tests/sim/rdma/rdma_faults.h"

#include "tests/sim/rdma/rdma_world.h"
#include "tests/unit/rdma/fabric_parts.h"

#include <errno.h>
#include <string.h>

static struct cn_rdma_world *const w = &cn_rdma_world;

static uint32_t below(uint32_t n)
{
	return cn_rdma_world_below(n);
}

static uint32_t other_than(uint32_t host)
{
	return (host + 1 + below(w->n_hosts - 1)) % w->n_hosts;
}

/** @return one of a running node's links; NULL: it has none */
static struct cn_rdma_link *any_link(uint32_t host)
{
	struct cn_rdma_link *chosen = NULL;
	uint32_t n = 0;

	for (uint32_t i = 0; i < CN_RDMA_LINKS; i++) {
		struct cn_rdma_link *l = bed[host].t->cm.link[i];

		if (l != NULL && l->stage != CN_RDMA_RELEASED && below(++n) == 0) {
			chosen = l;
		}
	}
	return chosen;
}

static void stop(uint32_t host)
{
	if (below(2) == 0) {
		fabric_kill(host);
	}
	cn_rdma_world_stop(host);
}

static void reload(uint32_t host)
{
	for (uint32_t n = 1 + below(3); n != 0; n--) {
		w->host[host].listed ^= 1U << other_than(host);
		cn_rdma_world_say("node %u lists 0x%x", host + 1, w->host[host].listed);
		cn_rdma_world_poll(host, CN_RDMA_WORLD_RELOAD, 0);
	}
}

static void stall(uint32_t host)
{
	w->host[host].stalled_until[below(CN_RDMA_WORLD_THREADS)] =
		bed_now + CN_MS(1) * cn_rng_scale(&w->rng, 2500);
}

static void cut(uint32_t host)
{
	fabric.cut[host] = true;
}

static void silence(uint32_t host)
{
	fabric.silent[host] = true;
}

static void hold_packets(uint32_t host)
{
	(void)host;
	fabric.hold = true;
}

static void lose_confirmation(uint32_t host)
{
	(void)host;
	fabric.unconfirmed = 1 + below(2);
}

static void fail_calls(uint32_t host)
{
	enum fabric_call call = below(FABRIC_CALL_N);

	fabric.fail[call] = 1 + below(4);
	fabric.error = below(2) == 0 ? ENOMEM : EIO;
	cn_rdma_world_say("call %u fails %u times", call, fabric.fail[call]);
	(void)host;
}

static void fail_allocations(uint32_t host)
{
	(void)host;
	w->n_allocs_failing = 1 + below(4);
}

static void break_queue_pair(uint32_t host)
{
	const struct cn_rdma_link *l = any_link(host);
	struct host *h = &fabric_hosts[host];

	if (l == NULL || l->qp == NULL) {
		return;
	}
	if (below(2) == 0) {
		h->async[h->n_async++] = (struct ibv_async_event){
			.element.qp = l->qp, .event_type = IBV_EVENT_QP_FATAL};
	}
	fabric_fail_qp(fabric_find_qp(l->qpn), IBV_WC_RETRY_EXC_ERR);
}

/** A message begins to arrive and takes a buffer, but its sender falls silent. */
static void receive_half(uint32_t host)
{
	const struct cn_rdma_link *l = any_link(host);
	const struct ibv_qp *qp = l != NULL && below(3) != 0 ? l->qp : bed[host].t->port->ud;
	struct fake_qp *q = qp != NULL ? fabric_find_qp(qp->qp_num) : NULL;

	if (q != NULL && q->state == IBV_QPS_RTS && !q->half && q->srq->n != 0) {
		q->half = true;
		q->half_id = q->srq->id[fake_srq_slot(q->srq, --q->srq->n)];
	}
}

static void break_all_queue_pairs(uint32_t host)
{
	fabric_break(host, IBV_WC_LOC_QP_OP_ERR);
}

/** Any event for any connection, whether the kernel would send it now or not. */
static void stray_event(uint32_t host)
{
	const struct cn_rdma_link *l = any_link(host);
	enum rdma_cm_event_type type = below(RDMA_CM_EVENT_TIMEWAIT_EXIT + 2);

	if (l != NULL && l->id != NULL && type != RDMA_CM_EVENT_CONNECT_REQUEST) {
		fabric_cm_event(l->id, type);
	}
}

static void stray_word(uint32_t host)
{
	uint32_t to = other_than(host);

	for (uint32_t n = 1 + below(4); n != 0; n--) {
		cn_rdma_world_poll(host, CN_RDMA_WORLD_SEND_WORD, to);
	}
}

static void take_port_down(uint32_t host)
{
	fabric.cut[host] = true;
	if (!w->host[host].port_down) {
		w->host[host].port_down = true;
		fabric_async(host, IBV_EVENT_PORT_ERR);
	}
}

static void lose_address(uint32_t host)
{
	fabric.fail[FABRIC_BIND] = below(4);
	if (bed[host].t->port->listener != NULL) {
		fabric_cm_event(bed[host].t->port->listener,
			below(2) == 0 ? RDMA_CM_EVENT_ADDR_CHANGE : RDMA_CM_EVENT_DEVICE_REMOVAL);
	}
}

static void reset_device(uint32_t host)
{
	if (!fabric.dead[host]) {
		fabric_fatal(host);
	}
}

#define FAULT(f)      \
	{             \
#f, f \
	}
static const struct {
	const char *name;
	void (*strike)(uint32_t host);
} faults[] = {FAULT(stop), FAULT(reload), FAULT(stall), FAULT(cut), FAULT(silence),
	FAULT(hold_packets), FAULT(lose_confirmation), FAULT(fail_calls), FAULT(fail_allocations),
	FAULT(break_queue_pair), FAULT(receive_half), FAULT(break_all_queue_pairs),
	FAULT(stray_event), FAULT(stray_word), FAULT(take_port_down), FAULT(lose_address),
	FAULT(reset_device)};

/** Ends a host's lasting faults. A device's reset ends only when the node has let go of it. */
static void heal(uint32_t host)
{
	if (fabric.dead[host] && bed[host].t != NULL && bed[host].t->cm.repair != CN_RDMA_SHUT) {
		return;
	}
	if (fabric.cut[host] || fabric.silent[host]) {
		cn_rdma_world_say("node %u is healed", host + 1);
	}
	fabric.dead[host] = false;
	fabric.cut[host] = false;
	fabric.silent[host] = false;
	fabric.hold = false;
	if (w->host[host].port_down) {
		w->host[host].port_down = false;
		fabric_async(host, IBV_EVENT_PORT_ACTIVE);
	}
}

static void act(uint32_t kinds, uint32_t fault_ppm)
{
	uint32_t host = below(w->n_hosts);
	uint32_t kind = below(CN_ARRAY_LEN(faults));
	uint32_t dice = below(200);

	if (bed[host].t == NULL && dice < 10) {
		heal(host);
		cn_rdma_world_start(host);
	} else if (bed[host].t == NULL || dice >= 30) {
		cn_rdma_world_step();
	} else if (dice < 2) {
		heal(host);
	} else if (dice < 4) {
		cn_rdma_world_wait(CN_MS(1) * (1 + below(1200)));
	} else if (dice < 16) {
		cn_rdma_world_wait(CN_MS(1) * cn_rng_scale(&w->rng, 60));
	} else {
		cn_rdma_world_poll(host,
			w->direct && dice < 24 ? CN_RDMA_WORLD_SEND_DIRECT : CN_RDMA_WORLD_SEND,
			other_than(host));
	}
	if (bed[host].t != NULL && (kinds >> kind & 1) != 0 && cn_rng_chance(&w->rng, fault_ppm)) {
		cn_rdma_world_say("node %u: %s", host + 1, faults[kind].name);
		faults[kind].strike(host);
	}
}

/** Faults at random moments seldom meet a handshake, which lasts only a few steps. */
static void disturb_handshake(void)
{
	uint32_t host = below(w->n_hosts);
	const struct cn_rdma_link *l = bed[host].t != NULL ? any_link(host) : NULL;

	if (l != NULL && l->life == CN_RDMA_KNOWN && l->main_serial == 0 && below(6) == 0) {
		break_queue_pair(host);
		cn_rdma_world_wait(CN_MS(5));
	} else if (l != NULL && l->life == CN_RDMA_USED) {
		w->n_allocs_failing = below(2);
	}
}

static void end_faults(void)
{
	w->send_ppm = 0;
	w->late_ppm = 0;
	w->loss_ppm = 0;
	w->n_allocs_failing = 0;
	fabric.unconfirmed = 0;
	memset(fabric.fail, 0, sizeof fabric.fail);
	for (uint32_t host = 0; host < w->n_hosts; host++) {
		memset(w->host[host].stalled_until, 0, sizeof w->host[host].stalled_until);
	}
	for (uint32_t host = 0; host < w->n_hosts; host++) {
		for (uint32_t i = 0; i < 100 && fabric.dead[host]; i++) {
			cn_rdma_world_quiesce();
			heal(host);
			cn_rdma_world_wait(CN_MS(10));
		}
		heal(host);
		if (below(8) != 0) {
			cn_rdma_world_start(host);
		}
	}
	cn_rdma_world_say("the faults have ended");
}

void cn_rdma_faults_play(void)
{
	bool at_handshakes = below(3) == 0;
	uint32_t kinds = (uint32_t)cn_rng_u64(&w->rng);
	uint32_t fault_ppm = 10000 * (uint32_t)cn_rng_scale(&w->rng, 16);

	for (uint32_t n = at_handshakes ? 3 : below(2); n != 0; n--) {
		kinds &= (uint32_t)cn_rng_u64(&w->rng);
	}
	if (at_handshakes) {
		w->send_ppm = below(CN_PPM);
		w->preempt_ppm = below(CN_PPM / 4);
	}
	w->late_ppm = below(2) * below(CN_PPM * 9 / 10);
	w->loss_ppm = below(2) * below(CN_PPM / 5);
	for (uint32_t n = 100 + below(4000); n != 0; n--) {
		act(kinds, fault_ppm);
		if (at_handshakes) {
			disturb_handshake();
		}
	}
	end_faults();
}
