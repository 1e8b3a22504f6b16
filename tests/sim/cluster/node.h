/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * One node of a run: the objects that make up a daemon, put together as the daemon does it, but
 * driven by events of the simulator instead of threads. The two planes are two actors: each looks
 * at what the other has given it whenever its turn comes, which may be late.
 */
#ifndef CN_NODE_H
#define CN_NODE_H

#include "controlplane/host/effects.h"
#include "dataplane/core/core.h"
#include "dataplane/sync/sync.h"
#include "rings/base/frame.h"
#include "rings/base/time.h"
#include "tests/sim/check/trace.h"
#include "tests/sim/cluster/cpu.h"
#include "tests/sim/cluster/disk.h"
#include "tests/sim/rng.h"

#include <stdbool.h>
#include <stdint.h>

struct cn_load;
struct cn_sim;
struct cn_transport;
struct cn_transport_ops;

/** A node: what outlives its daemon, and the daemon while it runs. */
struct cn_node {
	struct cn_sim *sim;
	uint32_t idx;
	uint32_t id;   /**< node id: idx + 1 */
	uint32_t life; /**< how often its storage was lost */
	uint32_t proc; /**< process of the trace */
	struct cn_rng rng;
	bool up;
	bool leaving;
	bool retired;      /**< it does not start again */
	uint32_t born;     /**< how often it was started */
	uint32_t unlisted; /**< node that its configuration lacks; 0: none */

	int32_t drift_ppm;
	cn_ns clock_offset;
	cn_ns paused_until;
	cn_ns hung_until; /**< only the control plane is not scheduled */
	cn_ns step_at[2]; /**< by plane: when its next turn is; CN_NEVER: nobody asked for one */

	struct cn_cpu cpu;
	struct cn_disk disk;

	cn_ns joins_since; /**< on its own clock; for X11 */
	uint32_t joins;    /**< sent to all since then */

	uint32_t n_members; /**< of its last regular configuration */
	uint32_t n_rings;   /**< regular configurations so far */

	/* the daemon */
	struct cn_pool *pool[2]; /**< by plane */
	void *pool_mem[2];
	struct cn_channel *channel;
	const struct cn_transport_ops *net_ops;
	struct cn_transport *net;
	struct cn_sync *sync;
	struct cn_core *core;
	struct cn_effects_host *effects;
	struct cn_load *load; /**< clients, and the engine that serves them */

	/* identity of messages */
	const struct cn_out *out[2]; /**< by enum cn_out_set: last message given to the core */
	struct cn_trace_map sent_like,
		got_like;            /**< hash -> how many of the same, in this configuration */
	struct cn_ring_id ring;      /**< it is in, or tried last */
	struct cn_ring_id tail_ring; /**< of the last frame it sent for the first time */
	uint32_t tail_seq;
	bool tail_old;  /**< it continues a message from an earlier ring */
	bool tail_open; /**< that frame ended in the middle of a message */
	bool cut;       /**< a change came in the middle of a client's message */
	bool cut_ends;  /**< that message is complete in a frame that is about to be sent */
	bool open_ring; /**< no member of its configuration is silent */
	bool announced; /**< and each has had time to announce itself */
	bool outdated;  /**< the message of the synchronisation under way was begun in an earlier
			   configuration */
	/** Its last synchronisation agreed on short headers. */
	bool short_ring;
	bool settles_offer; /**< a message that leaves its queue now was sent as an offer */
	uint8_t *scratch;
	uint32_t scratch_cap;
	uint32_t message; /**< that is being delivered, or was last */
	const uint8_t *message_data;
	uint32_t message_len;
};

/** A node that is not up. */
struct cn_node *cn_node_open(struct cn_sim *sim, uint32_t idx);
/** Ends its daemon without a trace; it will not start again. */
void cn_node_retire(struct cn_node *n);
void cn_node_close(struct cn_node *n);

/** Starts the daemon at this time, if it is not up by then. */
void cn_node_start_at(struct cn_node *n, cn_ns at);
/** The daemon is gone, from one moment to the next. */
void cn_node_crash(struct cn_node *n);
/** A node that is down loses its disk. */
void cn_node_lose_storage(struct cn_node *n);
/** The daemon leaves in good order, and is down afterwards. */
void cn_node_leave(struct cn_node *n);
/** Its transport is sure that node `other` is gone. */
void cn_node_suspect(struct cn_node *n, uint32_t other);
/** The node is not scheduled until then. */
void cn_node_pause(struct cn_node *n, cn_ns until);

/** @return true if the node is up, and both its planes are scheduled. */
bool cn_node_runs(const struct cn_node *n);

/** A plane's turn, if it is due; an event of the simulator. env: the node, arg: enum cn_plane. */
void cn_node_turn(void *env, uint64_t plane);

/** This plane has something to do. */
void cn_node_wake(struct cn_node *n, enum cn_plane plane);

/** Adds what the daemon's own counters say to the run's coverage, if it is up. */
void cn_node_count(const struct cn_node *n);

/** Frames of both pools that are in use. */
uint32_t cn_node_frames(const struct cn_node *n);

/** The node's clock now. */
cn_ns cn_node_clock(const struct cn_node *n);

#endif
