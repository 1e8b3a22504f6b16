/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The simulator: whole clusters of the daemon's own objects in virtual time. Everything that
 * happens is an event of one heap, and every choice comes from one seed, so a seed reproduces its
 * run exactly.
 *
 *   sim.c     virtual time, the heap, one run from beginning to end
 *   swarm.c   what a seed means: which faults, how bad, which settings
 *   net.c     the network: a transport of the daemon's kind; switch.c has its queues
 *   node.c    one node: pools, channel, core, synchronisation, cpg engine, membership, put together
 *   load.c    clients of a node; load_source.c gives their messages to the core
 *   reader.c  clients that read slowly
 *   faults.c  partitions, crashes, pauses, and their end; lasting.c has those without an end
 *   untidy.c  sequences of partial faults, on nodes with votequorum (votes.c)
 *   observe.c hooks on calls between the daemon's parts: they write the trace
 *   trace.c, spans.c, check_*.c   what happened, and whether it may
 *   scenario*.c               runs that are played step by step
 *   transcript.c, cover.c         what happened, for people; and whether enough did
 */
#ifndef CN_SIM_H
#define CN_SIM_H

#include "rings/base/time.h"
#include "tests/sim/check/check.h"
#include "tests/sim/check/trace.h"
#include "tests/sim/cluster/cpu.h"
#include "tests/sim/cluster/lasting.h"
#include "tests/sim/cluster/switch.h"
#include "tests/sim/cover.h"
#include "tests/sim/rng.h"

#include <stdbool.h>
#include <stdint.h>

/** Most nodes of a run with random faults, which names them in masks of 64 bits. A run that is
 * played step by step may have CN_NODES_MAX. */
#define CN_SIM_NODES_MAX 64u

/** @return true if the mask names the node with this index. */
static inline bool cn_sim_mask_has(uint64_t mask, uint32_t idx)
{
	return idx < CN_SIM_NODES_MAX && (mask >> idx & 1) != 0;
}

struct cn_fault_rates;
struct cn_knet_net_conf;
struct cn_net;
struct cn_node;
struct cn_faults;
struct cn_votes;

/** What is demanded of a run. */
enum cn_sim_mode {
	CN_SIM_SAFETY,   /**< faults to the end; nothing wrong may happen */
	CN_SIM_LIVENESS, /**< faults end for a core of nodes, which must make progress */
	CN_SIM_CORRUPT   /**< damaged frames reach the protocol; no crash, one ring afterwards */
};

/** Options of a run; drawn from its seed by cn_swarm_draw(), or set by a scenario. */
struct cn_sim_options {
	uint64_t seed;
	enum cn_sim_mode mode;
	uint32_t n_nodes;
	uint32_t faults; /**< bit mask of enum cn_cover_fault: which occur at all */
	cn_ns end;       /**< when it ends */
	cn_ns heal_at;   /**< LIVENESS, CORRUPT: no more faults from here on */
	cn_ns quiet_at;  /**< no more requests of clients from here on */
	cn_ns bound;     /**< time that a ring may take to form after that [ns] */

	bool steady;       /**< nothing is left to chance: each step always takes the same time */
	cn_ns latency;     /**< of the network, one way */
	cn_ns jitter;      /**< added at random */
	cn_ns plane_delay; /**< most until a plane handles what it was given */
	uint32_t stall_ppm;
	cn_ns stall_max; /**< a plane that is not scheduled for a while */
	uint32_t loss_ppm, token_loss_ppm, dup_ppm, reorder_ppm, damage_ppm, again_ppm;
	cn_ns reorder_delay;
	int32_t drift_ppm; /**< clocks run faster or slower by up to this */
	cn_ns disk_delay;  /**< a write takes up to this */
	uint32_t rx_queue; /**< frames a node's receive buffer holds */
	struct cn_switch_conf net_switch;
	struct cn_cpu_speed cpu;

	cn_ns token, retransmit, hold, join, send_join, consensus, merge;
	cn_ns lease;         /**< 0: nobody announces the parked token */
	cn_ns hot;           /**< the nodes' conf.hot_ns; 0: none of them polls */
	cn_ns silence;       /**< of the failure detector; 0: no node has one */
	cn_ns patience;      /**< at least `silence`, which is the short one; 0: that one */
	uint64_t impatient;  /**< by index: nodes whose patience is `silence` */
	cn_ns interval;      /**< between heartbeats; 0: a tenth of `silence` */
	bool starts_at_once; /**< no start delay, as on all transports but knet */
	bool has_stale_pids; /**< a daemon that starts knows that its predecessor has crashed */
	bool counts_votes;   /**< a ring has quorum if it is a majority */
	uint32_t window_size, max_messages; /**< 0: as the daemon's defaults, may be raised */
	uint32_t window_frames;
	uint32_t accelerated_window;
	uint32_t burst;
	uint32_t pacing_mbit;
	uint32_t fail_recv, seqno_unchanged, miss_count, hole_rotations;
	uint32_t seq_base;                      /**< number before the first frame of each ring */
	uint32_t mtu[CN_NODES_MAX];             /**< longest first-sent MCAST [bytes] */
	const struct cn_fault_rates *rx_faults; /**< each node receives through fault.c; or NULL */
	const struct cn_knet_net_conf *knet;    /**< links below Totem (knet_net.h); or NULL */
	/** Bits of indices: nodes whose paths to and from the others carry no long frames. */
	uint64_t narrow;
	bool unicast;    /**< ordered frames go to the ring's members only, as with udpu */
	bool embedded;   /**< nodes send before they deliver, as with a client in the poll thread */
	uint64_t silent; /**< bit of its index: a node that announces nothing, as Corosync does */
	uint64_t classic;      /**< the same for a node with `failure_detection: classic` */
	uint64_t sleeps;       /**< for one with `idle: block`, which announces no hot ring */
	uint64_t uncontrolled; /**< for one with `congestion_control: no` */
	uint64_t no_hot_safe;  /**< for one that announces a hot ring without SAFE's short path */

	struct cn_lasting lasting; /**< instead of `faults` */
	cn_ns fault_period;        /**< mean time between two faults */
	cn_ns fault_length;        /**< they last up to this */

	cn_ns load_period;    /**< mean time between two actions of a node's clients */
	uint32_t load_budget; /**< messages that all clients send together */
	uint32_t load_max;    /**< longest payload [bytes] */
	uint32_t burst_max;   /**< messages at once */
	uint32_t bulk_len;    /**< of each message of every fourth client; 0: as the others */
	uint32_t safe_ppm;
	uint32_t churn_ppm; /**< an action is a join, leave or death of a client */
	uint32_t n_groups;
	uint32_t n_clients; /**< a node */
	bool slow_readers;  /**< one group is flooded and has slow readers; see reader.h */
};

/** Something to be done at a time. */
typedef void (*cn_sim_fn)(void *env, uint64_t arg);

struct cn_sim_event {
	cn_ns at;
	uint64_t tie; /**< order of events of one time */
	cn_sim_fn fn;
	void *env;
	uint64_t arg;
};

struct cn_sim {
	struct cn_sim_options opt;
	cn_ns now;
	bool closing; /**< events still to come do nothing */
	uint64_t n_events;
	uint64_t max_events; /**< a run with more is a storm */
	CN_TRACE_VEC(struct cn_sim_event) heap;
	uint64_t tie;
	struct cn_rng sched; /**< delays of planes */
	struct cn_rng rng;   /**< all else */
	struct cn_trace trace;
	struct cn_cover cover;
	struct cn_net *net;
	struct cn_faults *faults;
	struct cn_votes *votes; /**< the caller's; NULL: a majority of the nodes has quorum */
	uint32_t n_pids;        /**< clients so far, all nodes */
	uint32_t n_messages;    /**< messages of clients so far */
	uint32_t budget;        /**< messages that clients may still send */
	struct cn_node *node[CN_NODES_MAX];
	uint32_t n_core;
	uint32_t core[CN_SIM_NODES_MAX];      /**< [n_core] nodes that are connected at the end,
						 ascending */
	uint32_t rings_at_loss[CN_NODES_MAX]; /**< rings known when a node lost its storage */
	uint64_t
		broken[CN_SIM_NODES_MAX]; /**< bits of indices: paths that a lasting fault breaks */
	struct cn_check check;
	uint32_t shown_from; /**< record that a transcript begins with */
};

/** Makes a run that has not begun: no node is up. */
struct cn_sim *cn_sim_open(const struct cn_sim_options *opt);
void cn_sim_close(struct cn_sim *s);

/** Does fn(env, arg) at time at. */
void cn_sim_at(struct cn_sim *s, cn_ns at, cn_sim_fn fn, void *env, uint64_t arg);

/** Runs until that time. */
void cn_sim_until(struct cn_sim *s, cn_ns at);

/** Starts all nodes, faults and load as the options say, runs to the end, checks. */
void cn_sim_run(struct cn_sim *s);

/** Checks what has happened so far into s->check. */
void cn_sim_check(struct cn_sim *s);

#endif
