/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The world of sim_rdma: two or three RDMA transports on the fake fabric, whose threads take turns
 * as the seed says. A thread may also be preempted wherever it passes a note, takes an event or
 * polls, so that others run in the middle of its step. Node n is host n - 1; arrays are by host.
 */
#ifndef CN_RDMA_WORLD_H
#define CN_RDMA_WORLD_H

#include "tests/sim/check/check.h"
#include "tests/sim/rng.h"
#include "tests/unit/rdma/bed.h"

#define CN_RDMA_WORLD_HOSTS 3u

enum cn_rdma_world_thread { CN_RDMA_WORLD_MANAGER, CN_RDMA_WORLD_POLL, CN_RDMA_WORLD_THREADS };

/** What a poll thread does in a step. */
enum cn_rdma_world_deed {
	CN_RDMA_WORLD_RECEIVE,
	CN_RDMA_WORLD_SEND,
	CN_RDMA_WORLD_SEND_SHORT, /**< a frame to all */
	CN_RDMA_WORLD_SEND_LONG,  /**< a frame to all that fills most of a jumbo datagram */
	CN_RDMA_WORLD_SEND_DIRECT,
	CN_RDMA_WORLD_SEND_WORD, /**< any word of the bulk handshake, out of turn */
	CN_RDMA_WORLD_RELOAD     /**< takes the host's `listed` */
};

struct cn_rdma_world_host {
	uint32_t listed; /**< the hosts in its node list, a bit for each */
	uint32_t got[2]; /**< hosts whose frames have come, and whose direct datagrams */
	bool port_down;  /**< the device has said so */
	cn_ns due;       /**< its manager's next deadline */
	cn_ns stalled_until[CN_RDMA_WORLD_THREADS];
	bool running[CN_RDMA_WORLD_THREADS];
};

struct cn_rdma_world {
	struct cn_rng rng;
	struct cn_rng width_rng;
	struct cn_check check;
	bool verbose;
	uint32_t n_hosts;
	bool keyed;
	uint32_t stranger; /**< the host with another key; n_hosts: none */
	bool direct;       /**< the nodes send direct datagrams */
	bool jumbo;        /**< the ports have an MTU of 4096, and one switch port may have less */
	bool settled;      /**< all connections are as they should be */
	uint32_t preempt_ppm;
	uint32_t send_ppm; /**< a poll thread sends a direct datagram and a word after a poll */
	uint32_t late_ppm; /**< a manager's events wait for its next step */
	uint32_t loss_ppm; /**< one is lost, or reports a failure */
	uint32_t n_allocs_failing;
	struct cn_rdma_world_host host[CN_RDMA_WORLD_HOSTS];
};

extern struct cn_rdma_world cn_rdma_world;

/** Adds a line to the transcript. */
void cn_rdma_world_say(const char *format, ...) __attribute__((format(printf, 1, 2)));
/** @return a random number below n */
uint32_t cn_rdma_world_below(uint32_t n);

/** Chooses the devices and the settings. No node runs yet. */
void cn_rdma_world_init(uint64_t seed, bool verbose);
/** With `jumbo`, makes one switch port narrow, or none. */
void cn_rdma_world_choose_width(void);
/** Closes all nodes, and checks that nothing is left of them. */
void cn_rdma_world_fini(void);
/** Starts a host's node, unless it runs. That fails if one of its calls does. */
void cn_rdma_world_start(uint32_t host);
/** Closes it, if it runs. */
void cn_rdma_world_stop(uint32_t host);

/** Lets the poll thread of a running node take a step. @param to a host, where one is needed */
void cn_rdma_world_poll(uint32_t host, enum cn_rdma_world_deed deed, uint32_t to);
/** Lets a random thread take a step, if it can. */
void cn_rdma_world_step(void);
/** Lets random threads take steps until none has work. */
void cn_rdma_world_quiesce(void);
/** Lets time pass. */
void cn_rdma_world_wait(cn_ns time);

#endif
