/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A fabric of RDMA devices inside the process, behind the table of verbs: for tests of the RDMA
 * transport. Host h has device "fake<h>", address 10.0.0.<h+1>. Everything happens at once or when
 * fabric_pump() is called; anything can be told to fail. What was opened and not closed is counted.
 */
#ifndef FABRIC_H
#define FABRIC_H

#include "dataplane/transport/rdma/verbs.h"
#include "tests/unit/rdma/families.h"

#include <stdbool.h>
#include <stdint.h>

/** Hosts from FABRIC_SECOND on are a second fabric: they stand for the others' second devices. */
#define FABRIC_SECOND 4u
#define FABRIC_HOSTS  (2 * FABRIC_SECOND)

/** Calls that can be told to fail. */
enum fabric_call {
	FABRIC_CHANNEL,
	FABRIC_ID,
	FABRIC_BIND,
	FABRIC_LISTEN,
	FABRIC_RESOLVE,
	FABRIC_ROUTE,
	FABRIC_CONNECT,
	FABRIC_ACCEPT,
	FABRIC_ESTABLISH,
	FABRIC_JOIN,
	FABRIC_PD,
	FABRIC_MR, /**< counts once for the attempts with and without relaxed ordering */
	FABRIC_BELL,
	FABRIC_CQ,
	FABRIC_CQ_RESIZE,
	FABRIC_SRQ,
	FABRIC_QP, /**< counts once for all attempts with less inline data */
	FABRIC_PARENT,
	FABRIC_LOCKLESS_QP,
	FABRIC_MODIFY,
	FABRIC_AH,
	FABRIC_ATTACH,
	FABRIC_SEND,
	FABRIC_RECV,
	FABRIC_CALL_N
};

/** What the fabric does; all zero is a fabric that works. */
struct fabric {
	uint32_t fail[FABRIC_CALL_N]; /**< so many of the next calls fail */
	int error;                    /**< with this errno */
	bool no_error;                /**< they leave it at 0 */
	bool cut[FABRIC_HOSTS];       /**< nothing comes from or to it; connections time out */
	bool dropping[FABRIC_HOSTS];  /**< the same, but connections still retry */
	bool absent[FABRIC_HOSTS];    /**< no device has its address */
	bool silent[FABRIC_HOSTS];    /**< requests to it are never answered */
	uint32_t unconfirmed;         /**< so many of the next connections get no confirmation */
	uint32_t refuse_after;        /**< the next post is taken so far, then it fails; once */
	bool deaf[FABRIC_HOSTS];      /**< groups are joined, but not forwarded to it */
	/** Its switch port drops packets with a longer payload [bytes]; 0: none. */
	uint32_t narrow[FABRIC_HOSTS];
	bool repeats_long; /**< a device repeats such a datagram for ever, as soft RoCE on a veth */
	/** Its cable loses so many packets [%]. A connection repeats them after `repeat_ticks`. */
	uint32_t loss[FABRIC_HOSTS];
	uint32_t repeat_ticks;
	uint32_t n_too_long; /**< connections that have died of a packet that a switch drops */
	uint64_t loss_state; /**< of the generator that chooses them */
	bool hold;           /**< what is sent is delivered by fabric_pump() only */
	/** The reset of a failed queue pair succeeds and does nothing: irdma_modify_qp_roce(). */
	bool stays_in_error;
	bool pump_at_arm;    /**< what is held arrives as a queue is being armed */
	bool rnr_fatal;      /**< no receive buffer: an error at once, else waited for */
	bool no_groups;      /**< devices have no multicast */
	bool iwarp;          /**< they are iWARP: no datagrams, no immediate data */
	bool denied;         /**< we may not open them */
	uint16_t pkey_index; /**< of the network device's partition */
	uint16_t pkey;       /**< at every place of the table; 0: 0xffff */
	bool infiniband;     /**< ports are InfiniBand, and need a global header in every address */
	bool no_last_wqe;    /**< IBV_EVENT_QP_LAST_WQE_REACHED never comes */
	bool no_hello_flags; /**< each node sees the other's hello without flags */
	bool plain_cards;    /**< or as that of a card without bulk connections */
	bool no_probes_flag; /**< or without link probes, as on iWARP */
	bool no_relaxed_ordering; /**< memory with that flag is refused */
	bool must_loop_back;  /**< so is IBV_QP_CREATE_BLOCK_SELF_MCAST_LB, as without hardware */
	unsigned last_access; /**< flags of the last memory that was registered */
	bool dead[FABRIC_HOSTS];        /**< its device is being reset, and makes nothing */
	uint32_t mac[FABRIC_HOSTS];     /**< address handles keep the one they were made with */
	uint32_t datagrams_a_tick;      /**< hardware sends so many, and connections pass; 0: all */
	uint8_t last_class;             /**< traffic class of the last packet sent */
	uint8_t last_level;             /**< its service level */
	uint32_t n_lockless;            /**< queue pairs that were made in a thread domain */
	int max_wr;                     /**< of any queue; 0: 4096 */
	int max_cqe;                    /**< 0: plenty */
	uint32_t inline_max;            /**< longest that queue pairs grant; 0: the family's */
	enum ibv_mtu mtu[FABRIC_HOSTS]; /**< 0: 1024 */
	enum ibv_mtu route_mtu;         /**< of connections, as on a VLAN; 0: the port's */
	uint32_t n_open;                /**< objects that are open */
	uint32_t n_requests;            /**< sends that were posted */
	uint32_t n_foreign_events;      /**< of an application, waiting in librdmacm's contexts */
	uint32_t n_armed;               /**< calls that arm a completion queue */
	/** The traffic class of a host's routes that ask for none. Its joins lack it. */
	uint8_t default_tos[FABRIC_HOSTS];
	bool maps_levels;  /**< a route's service level is its class / 32 */
	bool no_own_route; /**< no route to the own address is found */
	/** Sees each message that a host receives, and may change it; or NULL. */
	void (*tap)(uint32_t host, bool datagram, uint8_t *data, uint32_t len);
};
extern struct fabric fabric;
/** The family of all devices; fabric_reset() keeps it. */
extern const struct family *fabric_family;

/** The table; filled by fabric_reset(). */
extern struct cn_verbs fabric_verbs;

/** Forgets everything. */
void fabric_reset(void);
/** Delivers what was held, or waits for receive buffers. */
void fabric_pump(void);
/** Time passes: hardware sends paced datagrams, and finishes stopping queue pairs. */
void fabric_tick(void);
/** A host's device fails for good: it reports that, and completes and sends nothing more. */
void fabric_fatal(uint32_t host);
/** A message has begun to arrive at a host's first queue pair of this type, and has a buffer. */
void fabric_half_receive(uint32_t host, enum ibv_qp_type type);
/** The queue that a host's datagrams arrive in forgets n buffers. */
void fabric_lose_receives(uint32_t host, uint32_t n);
/** @return receive buffers that a host's device has */
uint32_t fabric_posted(uint32_t host);
/** An event of a host's port. */
void fabric_async(uint32_t host, enum ibv_event_type type);
/** The device of a host has gone: its listener hears of it. */
void fabric_removed(uint32_t host);
/** An event of a queue pair of a host: its first of this type. */
void fabric_async_qp(uint32_t host, enum ibv_event_type type, enum ibv_qp_type qp);
/** The daemon of a host has died: its peers get goodbyes, nobody answers any longer. */
void fabric_kill(uint32_t host);
/** Every queue pair of a host fails with what it had to send. */
void fabric_break(uint32_t host, enum ibv_wc_status status);
/** A datagram from a host, whatever that is, to the queue pair of another. */
void fabric_inject(
	uint32_t from, uint32_t host, const void *data, uint32_t len, bool has_imm, uint32_t imm);
/** A message on the first connection of a host, as if its peer had sent it. */
void fabric_inject_rc(uint32_t host, const void *data, uint32_t len);
/** The same on its first bulk connection. */
void fabric_inject_bulk(uint32_t host, const void *data, uint32_t len);
/** The first bulk connection of a host fails with what it had to send. */
void fabric_break_bulk(uint32_t host);
/** A completion of a receive that failed, on the first connection of a host. */
void fabric_bad_receive(uint32_t host, enum ibv_wc_status status);
/** Asks a host for a connection with this private data. */
void fabric_request(uint32_t from, uint32_t to, const void *data, uint8_t len);
/** @return times that the datagrams' queue pair of a host began to receive */
uint32_t fabric_started(uint32_t host);
/** @return partition that it is in */
uint16_t fabric_pkey_index(uint32_t host);

#endif
