/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Builds everything that the data plane consists of, from a configuration, and runs its thread:
 * arena, pools, transport, channel, engines, synchronisation, clients' desk, poll core. All of its
 * memory is computed here, allocated at once, and reported.
 */
#ifndef CN_DATAPLANE_SETUP_H
#define CN_DATAPLANE_SETUP_H

#include "controlplane/config/conf.h"
#include "controlplane/config/exit_status.h"
#include "controlplane/engines/loader.h"
#include "controlplane/host/setup/transport_setup.h"
#include "dataplane/core/core.h"
#include "dataplane/core/recorder.h"
#include "dataplane/core/snapshots.h"
#include "dataplane/core/stats.h"
#include "ipc-shm/server/desk.h"
#include "rings/arena/arena.h"
#include "rings/arena/shm.h"
#include "rings/base/stats_page.h"

#include <pthread.h>
#include <string.h>

struct cn_office;
struct cn_sync;

/** Commands and events of the data plane's modules, with their member of cn_channel_item. */
enum cn_planes_kind {
	CN_PLANES_CMD_GROW = CN_CMD_OTHER, /**< `grow`: memory for an engine */
	CN_PLANES_CMD_LIMITS,              /**< `limits` for cn_sync_limits() */
	CN_PLANES_CMD_IPC,                 /**< `ipc`: a command for the client poller */
	CN_PLANES_CMD_QUORUM,              /**< `quorum` for cn_sync_quorum() */
	CN_PLANES_EVT_WANT = CN_EVT_OTHER, /**< `grow`, without mem: an engine needs memory */
	CN_PLANES_EVT_IPC,                 /**< `ipc`: an event of the client poller */
	CN_PLANES_EVT_NOTES = CN_EVT_CALL  /**< engines have noted something */
};

/** @return a message of the IPC server as a channel item of this kind. @role any */
static inline struct cn_channel_item cn_planes_ipc_wrap(
	enum cn_planes_kind kind, const struct cn_desk_item *ipc)
{
	struct cn_channel_item it = {.kind = (uint16_t)kind};

	_Static_assert(sizeof *ipc <= sizeof it.ipc, "an IPC message fits a channel item");
	memcpy(it.ipc, ipc, sizeof *ipc);
	return it;
}

/** @return the message that cn_planes_ipc_wrap() has put into an item. @role any */
static inline struct cn_desk_item cn_planes_ipc_unwrap(const struct cn_channel_item *it)
{
	struct cn_desk_item ipc;

	memcpy(&ipc, it->ipc, sizeof ipc);
	return ipc;
}

/** Records of each flight recorder. */
#define CN_PLANES_RECORDS 4096u

/** What the data plane is built from. Pointers live for the call, but for `conf`. */
struct cn_planes_conf {
	const struct cn_conf *conf; /**< outlives the planes */
	const char *engine_dir;     /**< directory of engine modules */
	bool exact_bind;    /**< the local node was named: bind its address, several on one host */
	bool follows_crash; /**< the previous daemon did not stop in order */
	bool (*await_device)(const char *missing); /**< as in struct cn_uplink_want */
	bool embedded;            /**< the application runs the poll core: start no thread */
	bool watched;             /**< a watcher is started to report a crash */
	bool realtime;            /**< run the poll thread as real-time, below the control thread */
	uint32_t n_clients;       /**< most client handles */
	struct cn_office *office; /**< of the engines on the control plane; outlives the planes */
	struct cn_map *keys;      /**< for engines; outlive the planes */
	struct cn_map *stats;
	struct cn_keyring *keyring; /**< for the transport; outlives the planes */
	const struct cn_manage *manage;
	const struct cn_loader_ops *loader_ops; /**< outlives the planes */
	void *loader_env;
};

/** Memory that other processes may map read-only. */
struct cn_planes_page {
	struct cn_shm shm;
	struct cn_shm_map map; /**< our own mapping, writable */
};

/** Makes such memory, zeroed. @return 0; -errno. @role control */
CN_MUST_CHECK int cn_planes_page_open(const char *name, size_t size, struct cn_planes_page *ret);
/** A zeroed page is fine. @role control */
void cn_planes_page_close(struct cn_planes_page *p);

/** The parts. Owned here; the data thread uses them from start to join. */
struct cn_planes {
	const struct cn_conf *conf;
	struct cn_arena *arena;
	struct cn_pool *pool_data;
	struct cn_pool *pool_control;
	struct cn_channel *channel;
	struct cn_uplink uplink;
	const struct cn_transport_ops *transport_ops;
	struct cn_transport *transport;
	struct cn_transport_caps caps;
	struct cn_recorder *recorder_data;    /**< the poll thread writes it */
	struct cn_recorder *recorder_control; /**< the control thread writes it */
	struct cn_planes_page stats;          /**< struct cn_senders_page, the data plane's */
	uint32_t sync_stats_at;    /**< place of the first counter of the synchronisation in it */
	struct cn_planes_page ipc; /**< struct cn_ipc_page, the desk's */
	struct cn_loader *loader;
	struct cn_office *office; /**< provides the ports and the relay that the data plane uses */
	struct cn_sync *sync;
	struct cn_desk *desk;
	struct cn_core *core;
	struct cn_snapshots *snapshots; /**< of the failure detector */
	struct cn_totem_conf totem;
	struct cn_detector_conf detector; /**< all zero: there is none */
	pthread_t thread;
	bool embedded;
	bool running;
	bool realtime;
	struct cn_demotion *demotion;    /**< of a real-time poll thread that busy-polls; or NULL */
	struct cn_planes_change *change; /**< settings on their way; NULL: none */
	bool change_again;               /**< newer ones wait for those */
	uint32_t n_frames_data;
	uint32_t n_frames_control;
	uint32_t frame_size; /**< bytes of a buffer */
};

/**
 * Builds all parts.
 *
 * @param ret    zeroed; to be ended with cn_planes_close() whatever the result
 * @param errbuf [errlen] what was not available, on failure
 * @return CN_EXIT_OK, or the status with which the daemon ends
 * @role control, at start
 */
CN_MUST_CHECK enum cn_exit_status cn_planes_open(
	const struct cn_planes_conf *conf, struct cn_planes *ret, char *errbuf, size_t errlen);

/** Starts the data thread, unless the node is embedded. @return 0; -errno. @role control */
CN_MUST_CHECK int cn_planes_start(struct cn_planes *p);

/**
 * Puts another configuration into effect, as far as the data plane can change: timers, limits,
 * nodes. It waits while an earlier one is on its way.
 *
 * @param conf replaces the old one; outlives the planes, or the next call and its
 *             cn_planes_changed()
 * @return 0; -ENOMEM: nothing has changed
 * @role control
 */
CN_MUST_CHECK int cn_planes_reconf(struct cn_planes *p, const struct cn_conf *conf);

/** Takes back what that sent, by CN_EVT_PEERS. @return 0; -errno of what failed. @role control */
int cn_planes_changed(struct cn_planes *p, const struct cn_channel_item *it);

/** Ends the loop, and waits for the thread if it is ours. @role control */
void cn_planes_stop(struct cn_planes *p);

/** Frees the core and the desk; the server may then hang up. @role control, after the thread */
void cn_planes_close_desk(struct cn_planes *p);

/** Frees everything. @role control, after the thread */
void cn_planes_close(struct cn_planes *p);

/** Describes the memory that was allocated, and its kind. @role control */
void cn_planes_describe(const struct cn_planes *p, char *buf, size_t cap);

/** @return true if hugepages would have been used but there were none. @role control */
bool cn_planes_lacks_hugepages(const struct cn_planes *p);

/**
 * @return ipc.prefault_budget if the poll thread never sleeps [bytes]; 0: no memory is made
 *         resident before its first use
 * @role control
 */
uint64_t cn_planes_prefault_budget(const struct cn_conf *conf);

#endif
