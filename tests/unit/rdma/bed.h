/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Nodes of the RDMA transport on the fabric of fabric.h, stepped by hand: node n is host n - 1.
 */
#ifndef RDMA_BED_H
#define RDMA_BED_H

#include "dataplane/transport/rdma/rdma.h"
#include "rings/ring/pool.h"
#include "tests/unit/rdma/fabric.h"

#define BED_GOT 256u

/** One node. */
struct bed_node {
	const struct cn_transport_ops *ops;
	struct cn_transport *t;
	struct cn_transport *rail[2]; /**< by link; with one link `t` and NULL */
	struct cn_pool *pool;
	void *pool_mem;
	struct cn_pool_conf pc;
	uint32_t n_got;
	struct cn_frame *got[BED_GOT]; /**< received and not given back */
	uint32_t n_lost;
	uint32_t lost[BED_GOT]; /**< nodes it was told to be gone */
};

extern struct bed_node bed[FABRIC_HOSTS];
extern cn_ns bed_now;
extern const struct cn_transport_ops *bed_ops;
/** Settings of the next node to be opened; filled by bed_reset(). */
extern struct cn_rdma_conf bed_conf;
/** The nodes' keys, by host. They outlive a node; bed_end() frees them. */
extern struct cn_keyring bed_keys[FABRIC_HOSTS];
/** The table of the nodes that have a second link, and which hosts those are, a bit for each. */
extern struct cn_transport_ops bed_dual_ops;
extern uint32_t bed_dual_hosts;
extern uint32_t bed_netmtu;
extern bool bed_detector;
extern uint32_t bed_frames;
extern uint32_t bed_elem;
extern char bed_errbuf[512];

/** Runs a cmocka group once for each family of devices. @return cases that failed */
#define BED_RUN(tests) bed_run(tests, CN_ARRAY_LEN(tests))
struct CMUnitTest;
int bed_run(const struct CMUnitTest *tests, size_t n);
/** Forgets everything; the fabric too. */
void bed_reset(void);
/** @return a key whose bytes all have this value */
struct cn_crypto_key *bed_key(
	enum cn_crypto_cipher cipher, enum cn_crypto_hash hash, uint8_t value);
/** Gives all nodes the same key, for aes256 and sha256. */
void bed_share_key(uint8_t value);
/** @return a node's entry in the node list, with both links */
struct cn_peer bed_peer(uint32_t node);
/** Opens node 1 to FABRIC_SECOND in a cluster of n. @return as open() */
int bed_open(uint32_t node, uint32_t n);
/** Opens a cluster and connects it. */
void bed_form(uint32_t n, enum cn_rdma_data data);
/** Closes a node. */
void bed_close(uint32_t node);
/** Closes all, and asserts that nothing is left open. */
void bed_end(void);
/** A node dies without a goodbye of its own; what it had is freed. */
void bed_kill(uint32_t node);
/** Steps a node's connection managers. */
void bed_manage(uint32_t node);
/** Lets all nodes do what there is to do, `turns` times, 1 ms apart. */
void bed_turn(uint32_t turns);
/** Sends len bytes of a value from a node. @return as tx() */
uint32_t bed_send(uint32_t from, uint32_t to, uint32_t len, uint8_t value);
/** @return a direct datagram from a node's pool: len bytes, of a value behind the header */
struct cn_frame *bed_direct(uint32_t node, uint32_t len, uint8_t value);
/** Has node 1 ask for a bulk connection to each other node, and waits for them. */
void bed_connect_bulk(void);
/** Gives back what a node has received. */
void bed_clear(uint32_t node);
/** Asserts that node has received exactly one frame, of len bytes of value; gives it back. */
void bed_expect(uint32_t node, uint32_t len, uint8_t value);
/** Gives back what a node has received; asserts that it has lost no buffer. */
void bed_nothing_leaked(uint32_t node);
/** @return connections that a node can send by */
uint32_t bed_connected(uint32_t node);

#endif
