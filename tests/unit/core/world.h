/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * One node for tests of the poll core: core, channel, membership and pools as in the daemon, a
 * transport that records what is sent, a source of numbered messages, and a clock that the test
 * sets.
 */
#ifndef CN_WORLD_H
#define CN_WORLD_H

#include "controlplane/host/effects.h"
#include "dataplane/core/core.h"
#include "dataplane/core/recorder.h"
#include "rings/base/stats_page.h"
#include "rings/ring/pool.h"
#include "tests/unit/support/fake_transport.h"

#include <stdbool.h>
#include <stdint.h>

/** Options of a test. All zero: a node with membership and room for everything. */
struct world_want {
	bool no_effects;      /**< the test is the control plane */
	bool down;            /**< the interface is not there at first */
	bool wakeups;         /**< the channel makes eventfds */
	bool show_first;      /**< as of the core's settings */
	bool multicast;       /**< as of the core's settings */
	uint32_t data_frames; /**< 0: plenty */
	uint32_t n_other;     /**< of the channel; 0: 64 */
};

struct world {
	struct cn_pool *pool[2]; /**< by enum cn_plane */
	void *mem[2];
	struct fake_transport *net;
	struct cn_channel *channel;
	struct cn_core *core;
	struct cn_effects_host *effects;
	struct cn_recorder *recorder;
	struct cn_stats_page *page;
	cn_ns now;
	/* Delivery. */
	bool not_ready;
	bool stops;        /**< after the next regular configuration it is not ready */
	bool sync_waits;   /**< the one message of the synchronisation waits to be sent */
	uint32_t features; /**< that the next synchronisation agrees on */
	uint32_t n_synced;
	uint32_t n_delivered;
	uint32_t next_number; /**< number that the next delivered message must have */
	uint32_t n_trans;
	uint32_t n_regular;
	uint32_t n_members; /**< of the last regular configuration */
	uint32_t n_commands;
	struct cn_channel_item command; /**< last one of the modules' */
	/* Source. */
	uint32_t n_waiting; /**< messages that wait to be sent */
	uint32_t n_seen;    /**< of these, polled */
	uint32_t next_out;  /**< number of the next one */
	uint32_t body_len;
	uint32_t n_polls;
	uint32_t n_shown;      /**< times that clients were woken by itself */
	uint32_t sent_at_show; /**< frames sent until then */
	struct cn_out out;
	uint8_t head[16];
	uint8_t body[4096];
	/* Host. */
	uint64_t persist; /**< asked for and not done; 0: none */
	uint64_t persisted;
	bool disk_stuck; /**< nothing is written */
	uint32_t n_traces;
	uint32_t n_events;
	struct cn_channel_item event; /**< last one that effects did not take */
	uint32_t n_link_states;
	uint32_t n_no_memory;  /**< times that there was none for a ring */
	uint32_t n_idle_slots; /**< assembly buffers whose memory could be given back */
};

void world_open(struct world *w, const struct world_want *want);
/** Checks that only a ring still holds frames, and ends. */
void world_close(struct world *w);

/** Turns of both planes until neither finds work. */
void world_settle(struct world *w);
/** Goes from deadline to deadline for this long. */
void world_run(struct world *w, cn_ns span);
/** Until a ring has been synchronised; fails the test if none forms. */
void world_form(struct world *w);

/** Frames out of a pool. */
uint32_t world_used(const struct world *w, enum cn_plane plane);

#endif
