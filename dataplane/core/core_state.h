/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The inside of a poll core, shared by the files of this folder.
 */
#ifndef CN_CORE_STATE_H
#define CN_CORE_STATE_H

#include "dataplane/core/copies.h"
#include "dataplane/core/core.h"
#include "dataplane/core/latency.h"
#include "dataplane/core/pacer.h"
#include "dataplane/core/stages.h"
#include "dataplane/core/stall.h"
#include "dataplane/core/stall_meter.h"
#include "dataplane/totem/wire.h"
#include "rings/base/assert.h"
#include "rings/ring/pool.h"

/** Frames received by one call of the transport. */
#define RX_BURST 128u
/** Most frames that wait to be sent: a whole window, its retransmissions and a token. */
#define OUTBOX_CAP 2048u
/** Clients that are woken before frames or a token are sent; the others are woken afterwards. */
#define SHOW_FIRST_MAX 4u
/** Commands taken by one step. */
#define COMMAND_BURST 256u

struct cn_core {
	struct cn_core_conf conf;
	struct cn_totem *totem;
	void *totem_mem;
	struct cn_detector *detector; /**< NULL: none */
	struct cn_core_stats stats;
	struct cn_stall_meter stalls;
	cn_ns now;            /**< time of the running step */
	cn_ns last_step;      /**< of the one before; 0: none yet */
	cn_ns stats_at;       /**< next publication of the counters, and look at the limits */
	cn_ns check_at;       /**< next look at the interface while we are alone */
	cn_ns slot_at;        /**< next look for an idle assembly buffer; CN_NEVER: one is away */
	cn_ns progress_at;    /**< next run of conf.progress */
	cn_ns sharing_at;     /**< next review of the clients' traffic; see sharing.h */
	uint64_t datagrams;   /**< direct datagrams sent and received, as of the last review */
	uint64_t frames;      /**< ordered frames sent and received, as of the last review */
	uint32_t bulk_frames; /**< frames between the last two reviews, if a client sends in bulk */
	uint32_t n_checks; /**< of the link so far; each may replace the transport's descriptors */
	cn_ns receive_at;  /**< a step before this time does not receive; see idle.h */
	bool quit;
	bool sent_burst;  /**< a full one of conf.totem.burst, since stepper.c has last looked */
	bool worked;      /**< the step before found work */
	bool reads_clock; /**< steps run in real time, not in the simulator's */
	bool link_up;
	bool alone;     /**< the ring has one member */
	bool has_links; /**< the transport has several: a message may come more than once */
	struct cn_latency_probe probe;
	struct cn_stages stages;
	const struct cn_totem_stats *totem_stats;
	cn_ns token_interval;   /**< the last that was counted */
	uint64_t offers_before; /**< agreed_offers() before the running step */
	cn_ns lone_frame_at;    /**< when a ring of one may multicast an ordered frame again */
	uint32_t n_outbox;
	struct cn_tx outbox[OUTBOX_CAP];
	struct cn_pacer pacer;
	struct cn_core_bursts bursts;
	struct cn_frame *rx[RX_BURST];
	struct cn_copies copies;
	struct cn_stall stall;
	uint32_t mcast_max;    /**< longest frame that the ordering core currently makes [bytes] */
	uint32_t path_mtu;     /**< cn_path_mtu_limit(); UINT32_MAX: none */
	uint32_t split_above;  /**< longer packets may need segments; UINT32_MAX: none */
	uint32_t probed_count; /**< the ring's aru_count when a path was last probed for it */
	struct cn_channel_item commands[COMMAND_BURST];
	uint8_t commit_bytes[CN_WIRE_COMMIT_MAX]; /**< scratch for a commit token or heartbeat */
	struct cn_commit commit;                  /**< what the last one that we sent says */
	bool proposal_lent;                       /**< the control plane reads `proposal` */
	enum cn_merge_prospect merge;             /**< as the delivery was last told */
	uint64_t n_heartbeats;                    /**< at the last cn_detect_heartbeats() */
	struct cn_proposal proposal;
};

/** Must-not-fail events have room by the channel's size. */
static inline void send_event(struct cn_core *c, const struct cn_channel_item *it)
{
	bool sent = cn_channel_event(c->conf.channel, it);

	cn_assert(sent);
}

/** Gives the control plane one of its frames back. */
static CN_NOINLINE __attribute__((unused)) void frame_return(struct cn_core *c, struct cn_frame *f)
{
	send_event(c, &(struct cn_channel_item){.kind = CN_EVT_PUT, .frame = f});
}

static inline void frame_put(struct cn_core *c, struct cn_frame *f)
{
	cn_dassert(f->refs > 0);
	if (--f->refs != 0) {
		return;
	}
	if (f->home == CN_PLANE_DATA) {
		cn_pool_put(c->conf.pool, f);
	} else {
		frame_return(c, f);
	}
}

/** @return the offers of AGREED messages that this node has accepted */
static inline uint64_t agreed_offers(const struct cn_core *c)
{
	return c->totem_stats->offers_accepted - c->totem_stats->safe_offers_accepted;
}

/**
 * Does the outbox wait for the next step? A client in the poll thread gets a message only when the
 * step ends, and sending takes half as long as a hop. In a ring of two, an accepted offer's frame
 * only returns the message to its sender, so the client goes first. But a SAFE message waits for
 * the answer to that frame.
 */
static inline bool defers_outbox(const struct cn_core *c)
{
	return agreed_offers(c) != c->offers_before && c->conf.send_first && c->n_outbox == 1 &&
	       cn_totem_ring(c->totem) != NULL && cn_totem_ring(c->totem)->n_members == 2;
}

/** Tells the transport what the members do with several links. */
static inline void tell_links(struct cn_core *c, enum cn_links what)
{
	if (c->conf.transport_ops->links != NULL) {
		c->conf.transport_ops->links(c->conf.transport, what);
	}
}

/** What kind of message this is. */
static inline uint8_t type_of(const struct cn_frame *f)
{
	return f->len > offsetof(struct cn_wire_layout_header, type)
		       ? f->data[offsetof(struct cn_wire_layout_header, type)]
		       : CN_WIRE_TYPE_N;
}

#endif
