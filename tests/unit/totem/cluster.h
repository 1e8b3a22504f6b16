/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A few ordering cores in one process, joined by a network that may lose frames: no membership, the
 * ring is built by hand. For tests of dataplane/totem; virtual time, one seed one run.
 */
#ifndef CN_CLUSTER_H
#define CN_CLUSTER_H

#include "dataplane/totem/totem.h"
#include "dataplane/totem/wire.h"

#include <stdbool.h>
#include <stdint.h>

#define CLUSTER_MAX   4u
#define CLUSTER_SLOTS 16u

/** A message that waits; its bytes follow. */
struct cluster_out {
	struct cluster_out *next;
	struct cn_out out;
	uint8_t bytes[];
};

/** A delivered message, or a configuration change. */
struct cluster_event {
	bool conf;
	enum cn_conf_kind kind;
	uint32_t node, seq, len;
	uint64_t hash; /**< of its bytes */
	bool safe;
	uint8_t head[32]; /**< first bytes */
};

struct cluster;

/** One node. */
struct cluster_node {
	struct cluster *c;
	struct cn_totem *t;
	void *mem;
	struct cn_totem_conf conf;
	struct cn_ring *ring; /**< the first ring's memory */
	struct cn_install in;
	struct cluster_out *first[2], *last[2];
	uint32_t bytes[2];
	uint32_t n_marked; /**< the first of CN_OUT_NORMAL */
	struct cluster_event *log;
	uint32_t n_log;
	uint64_t digest; /**< over all deliveries, in order */
	uint64_t n_delivered;
	uint8_t *slots[CLUSTER_SLOTS];
	bool not_ready;
	bool starved;         /**< alloc of ordinary frames fails */
	uint32_t installed;   /**< calls */
	struct cn_ring *down; /**< ring that was given up */
	enum cn_down why;
	struct cn_frame *trigger;
	bool deaf; /**< no MCAST reaches it */
	void (*on_deliver)(struct cluster_node *n, const struct cn_msg *m);
};

/** A frame under way. */
struct cluster_packet {
	struct cluster_packet *next;
	uint32_t from, to;
	uint32_t len;
	uint8_t bytes[];
};

struct cluster {
	uint32_t n;
	struct cluster_node node[CLUSTER_MAX]; /**< ids 1..n */
	struct cluster_packet *first, *last;
	uint64_t now;
	uint64_t rng;
	uint32_t loss_permille; /**< of MCASTs */
	int64_t n_frames;       /**< frames that exist */
	bool hold_packets;      /**< nothing is carried: a test looks at what was sent */
	bool log_all;           /**< keep every event and what was sent, else only digests */
	char trace[8192];       /**< of cluster_sent() */
	uint32_t seen_seq;      /**< highest number in it */
	uint32_t chain;         /**< pieces of received frames [bytes]; 0: one piece */
};

/** Makes n cores with ids 1..n on ring (1, ring_seq), whose first token is not sent yet. */
void cluster_open(struct cluster *c, uint32_t n, const struct cn_totem_conf *conf);
/** Frees all; asserts that no frame is left. */
void cluster_close(struct cluster *c);
/** Installs the first ring at all nodes, with numbers starting behind seq; no token yet. */
void cluster_install(struct cluster *c, uint32_t seq);
/** Gives a token to a node; an empty ring id is filled in. */
enum cn_verdict cluster_token(struct cluster *c, uint32_t id, struct cn_token tok);
/** An ordered frame as cluster_mcast() gives it; for other fields than the usual. */
enum cn_verdict cluster_mcast_hdr(struct cluster *c, uint32_t id, const struct cn_mcast_hdr *h,
	const char *packet, uint32_t len);
/** Gives node id frame seq of the first ring, by node `from`, with one whole message "<seq>". */
enum cn_verdict cluster_mcast(struct cluster *c, uint32_t id, uint32_t from, uint32_t seq);
/**
 * What has been sent since the last call, one packet a line; only with log_all.
 *
 * T to seq/token_seq/aru/aru_addr/backlog/fcc/retrans_flg [requests], M seq this_seqno len (to
 * all), R the same again or by somebody else, G merge detect, H hold cancel. @return static text,
 * until the next call
 */
const char *cluster_sent(struct cluster *c);
/** Carries packets and runs timers until a token has been carried. */
void cluster_visit(struct cluster *c);
/** Injects the ring's first token at node 1, with the ring's numbers starting behind seq. */
void cluster_start(struct cluster *c, uint32_t seq);
/** Queues a message of len pseudo-random bytes whose first four are tag. */
void cluster_send(struct cluster *c, uint32_t id, enum cn_out_set set, uint32_t len, uint32_t tag);
void cluster_send_safe(struct cluster *c, uint32_t id, uint32_t len, uint32_t tag);
/** Carries packets and runs timers until `steps` packets have been carried. */
void cluster_run(struct cluster *c, uint64_t steps);
/** Runs until all nodes have delivered n messages; false after max steps. */
bool cluster_run_until(struct cluster *c, uint64_t n, uint64_t max);
/** Gives bytes to a node, as if received. */
enum cn_verdict cluster_inject(struct cluster *c, uint32_t id, const void *bytes, uint32_t len);
/** Ends synchronisation at all nodes with these limits. */
void cluster_sync_done(struct cluster *c, const struct cn_limits *lim);
/** Takes the first packet under way, or NULL; free() it. */
struct cluster_packet *cluster_take(struct cluster *c);
uint32_t cluster_random(struct cluster *c, uint32_t below);
/** A frame of one piece with these bytes, one holder. */
struct cn_frame *cluster_frame(struct cluster *c, const void *bytes, uint32_t len);

#endif
