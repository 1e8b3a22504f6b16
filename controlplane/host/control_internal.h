/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The state of the control loop, shared by the files of this folder and by nobody else. control.c
 * is the loop and the end of the daemon; control_init.c opens and closes what the loop serves; each
 * other control_*.c connects one part of the daemon to it.
 */
#ifndef CN_CONTROL_INTERNAL_H
#define CN_CONTROL_INTERNAL_H

#include "controlplane/cmap/cmap_stats.h"
#include "controlplane/cmap/cmap_store.h"
#include "controlplane/engine_runtime/engine_runtime.h"
#include "controlplane/engines/loader.h"
#include "controlplane/host/capture_socket.h"
#include "controlplane/host/control_conf.h"
#include "controlplane/host/effects.h"
#include "controlplane/host/group_recorder.h"
#include "controlplane/host/health/stall_detect.h"
#include "controlplane/host/health/sync_timeout.h"
#include "controlplane/host/rekey/rekey.h"
#include "controlplane/host/releases.h"
#include "controlplane/host/reload/precheck.h"
#include "controlplane/host/reload/reload.h"
#include "controlplane/host/ring_id_store.h"
#include "controlplane/host/setup/dataplane_setup.h"
#include "controlplane/host/watcher/notice_socket.h"
#include "controlplane/host/watcher/watch_probes.h"
#include "controlplane/host/watcher/watcher.h"
#include "controlplane/log/blackbox.h"
#include "controlplane/log/log.h"
#include "controlplane/status/detector_log.h"
#include "controlplane/status/device_log.h"
#include "controlplane/status/drop_log.h"
#include "controlplane/status/group_registry.h"
#include "controlplane/status/link_log.h"
#include "controlplane/status/local_links.h"
#include "controlplane/status/replica_log.h"
#include "controlplane/status/status_collect.h"
#include "controlplane/status/status_page.h"
#include "controlplane/status/wrong_key.h"
#include "controlplane/storage/file_health.h"
#include "ipc-shm/server/server.h"
#include "ipc-shm/server/status_socket.h"
#include "rings/base/limits.h"

/** What a descriptor of the loop's epoll is. */
enum cn_control_tag {
	CN_CONTROL_CHANNEL,
	CN_CONTROL_SIGNAL,
	CN_CONTROL_REQUEST,
	CN_CONTROL_STORE,
	CN_CONTROL_SERVER,
	CN_CONTROL_STATUS_SOCKET,
	CN_CONTROL_CAPTURE_SOCKET,
	CN_CONTROL_OFFICE,
	CN_CONTROL_NAMES,
	CN_CONTROL_WATCHER,
	CN_CONTROL_NOTICES
};

/** How far the daemon has stopped. */
enum cn_control_stage {
	CN_CONTROL_RUNNING,
	CN_CONTROL_STOPPING_CLIENTS,
	CN_CONTROL_STOPPING_ENGINES,
	CN_CONTROL_STOPPING_LEAVE,
	CN_CONTROL_STOPPED
};

/** Memory for an engine that is on its way. */
struct cn_control_grow {
	size_t bytes; /**< 0: none */
	void *mem;    /**< NULL: not allocated yet */
};

/** The loop. Everything in it is role control. */
struct cn_control {
	struct cn_control_conf conf;
	struct cn_planes planes;
	struct cn_effects_host *effects;
	struct cn_ring_id_store *store;
	struct cn_file_health log_health[CN_LOG_SUBSYS_N]; /**< by log file */
	struct cn_server *server;
	struct cn_status_socket *status_socket;   /**< NULL: there is none */
	struct cn_capture_socket *capture_socket; /**< NULL: there is none */
	struct cn_office *office;                 /**< the engines of this plane */
	struct cn_blackbox *blackbox;
	struct cn_planes_page status;   /**< struct cn_status_page */
	struct cn_planes_page counters; /**< struct cn_stats_page, membership's */
	int epfd;                       /**< our descriptors, and server_epfd */
	int server_epfd;                /**< the server's */
	int signal_fd;                  /**< -1 in an embedded node */
	bool paused; /**< the application of an embedded node does not poll; it was logged */
	enum cn_control_stage stage;
	cn_ns stage_end; /**< when the current stage of stopping ends */
	enum cn_exit_status exit_status;
	bool stop_wanted; /**< the daemon is to end, with exit_status */
	bool die_wanted;  /**< at once, without leaving */
	struct cn_manage manage;
	struct cn_watcher watcher;
	struct cn_notice_socket notices;
	struct cn_notice_socket standby_notices;
	struct cn_watch_probes watch_probes;
	struct cn_rekey rekey;
	struct cn_conf_key
		*key_from_pipe; /**< for reloads; NULL unless the start has read a pipe */
	struct cn_reload reload;
	struct cn_precheck precheck;
	struct cn_releases releases;
	struct cn_quorum_rule quorum_rule; /**< as the failure detector was last told */
	bool synced; /**< a synchronisation has been completed: clients may connect */
	struct cn_linger linger;
	bool more; /**< the office had work just now: there may be more */
	cn_ns now;
	cn_ns status_at;
	cn_ns keys_at;                     /**< when counters among the keys are updated */
	struct cn_cmap_store *keys;        /**< configuration and runtime keys */
	struct cn_cmap_stats *stats;       /**< statistics */
	struct cn_control_stats *computed; /**< their source */
	uint32_t n_members;                /**< of the view that the engines know */
	uint32_t members[CN_NODES_MAX];
	cn_ns link_late_at; /**< when to report that the interface is not up; CN_NEVER: it is, or
			       was reported */
	struct cn_control_grow grow[CN_SERVICES_MAX]; /**< by engine: memory it waits for */
	cn_ns grow_at;       /**< when to try for such memory again; CN_NEVER: none is missing */
	uint64_t prefaulted; /**< at the start [bytes]; 0: all pages come at their first use */
	bool logged_no_room; /**< for prefaulting */
	char memory[384];    /**< description of the planes' memory */
	struct cn_patience patience; /**< with a synchronisation that hangs */
	struct cn_pulse pulse;       /**< the poll core's */
	struct cn_recent recent;     /**< what has gone wrong lately */
	struct cn_status_source report;
	struct cn_drop_log drops;
	struct cn_wrong_key wrong_key;
	struct cn_detector_log detector_log;
	struct cn_device_log device_log;
	struct cn_local_links local_links;
	struct cn_link_log link_log;
	struct cn_replica_log replica_log;
	struct cn_group_registry group_registry;
	struct cn_group_recorder group_recorder;
	uint64_t n_failures; /**< rings that the detector has ended for a failure */
	struct cn_matrix_history history;
	struct cn_status collected; /**< the next content of the status page */
};

struct cn_resident;

/** Makes an opened node's memory resident if there is room, or logs why not. @role control */
void cn_control_prefault(struct cn_control *c, struct cn_resident *r);

/** @return the state of knet's links, valid until the next call; NULL: no knet. @role control */
static inline const struct cn_links_report *cn_control_links(const struct cn_control *c)
{
	const struct cn_planes *p = &c->planes;

	return p->transport != NULL && p->transport_ops->links_report != NULL
		       ? p->transport_ops->links_report(p->transport)
		       : NULL;
}

/** What membership asks; the environment is the loop. */
extern const struct cn_effects_ops cn_control_ring_ops;
/** What the clients' server asks; the environment is the loop. */
extern const struct cn_server_ops cn_control_clients_ops;
/** What engines ask; the environment is the loop. */
extern const struct cn_loader_ops cn_control_engines_ops;

/** Opens the office of the engines on this plane. @return 0; -errno. @role control, at start */
CN_MUST_CHECK int cn_control_office_open(struct cn_control *c);

/** Opens both maps and fills them with what is known. @return 0; -errno. @role control, at start */
CN_MUST_CHECK int cn_control_keys_open(struct cn_control *c);
/** Frees them. The engines are gone. @role control */
void cn_control_keys_close(struct cn_control *c);
/** The engines run: their keys. @role control */
void cn_control_keys_engines(struct cn_control *c);
/** The ring's members have changed, at this place in the order; see struct cn_office_conf. @role
 * control */
void cn_control_keys_change(void *env, bool transitional, const struct cn_view *v);
/** A synchronisation has ended: its limits. @role control */
void cn_control_keys_synced(struct cn_control *c, const struct cn_limits *l);
/** Updates counters, and polls what is tracked. To be called once a second. @role control */
void cn_control_keys_poll(struct cn_control *c);

/** Checks whom a synchronisation waits for. To be called about once a second. @role control */
void cn_control_patience(struct cn_control *c);

/** Refuses the members that are too old; see releases.h. @role control */
void cn_control_releases_check(struct cn_control *c);
/** Takes a member's announcement, and checks. @return its verdict. @role control */
enum cn_verdict cn_control_releases_announced(struct cn_control *c, const struct cn_svc_msg *m);

/** What the map of statistics asks; the environment is the loop. */
extern const struct cn_cmap_stats_ops cn_control_stats_ops;
/** @return 0; -ENOMEM. @role control */
CN_MUST_CHECK int cn_control_stats_open(struct cn_control *c);
/** @role control */
void cn_control_stats_close(struct cn_control *c);

/** Writes the flight recorders, and logs it. @role control */
void cn_control_blackbox(struct cn_control *c);
/** Gives membership what has become of the ring number's write. @role control */
void cn_control_ring_id_poll(struct cn_control *c);
/** Reports log files and dumps that fail. To be called once a second. @role control */
void cn_control_files_poll(struct cn_control *c);

/** @return the operations for the cfg engine, still the loop's. @role control */
const struct cn_manage *cn_control_manage(struct cn_control *c);

/** Prepares reloads, once the keys exist. @return 0; -errno. @role control, at start */
CN_MUST_CHECK int cn_control_reload_open(struct cn_control *c);
/** Allows reloads, once both planes exist. @role control, at start */
void cn_control_reload_start(struct cn_control *c);
/** Continues reloads and pre-checks that wait. @return true: there was work. @role control */
bool cn_control_reload_poll(struct cn_control *c);
/** SIGHUP: reloads the configuration on all nodes. @role control */
void cn_control_reload_signal(struct cn_control *c);

/** Reads the encryption key, at the start and as `rekey` of cn_reload_ops. @return 0; -errno.
 * @role control */
CN_MUST_CHECK int cn_control_rekey_load(void *env, const struct cn_conf *conf,
	const struct cn_conf_tree *tree, char *errbuf, size_t errlen);

/** Adds to the collected status what is in effect of AES-GCM. @role control */
void cn_control_rekey_status(struct cn_control *c);

/** Settings of membership, from the configuration in effect. @return nothing. @role control */
void cn_control_memb_conf(const struct cn_control *c, struct cn_memb_conf *ret);

/** Takes the requests of an embedded node's application. @role control */
void cn_control_guest_requests(struct cn_control *c);
/** @return true while that application has not polled for a token timeout. @role control */
bool cn_control_guest_is_paused(struct cn_control *c);

/** Tells the failure detector if quorum, or what it takes, has changed. @role control */
void cn_control_engines_quorum(struct cn_control *c);

/** The daemon leaves: engines send their last messages. @role control */
void cn_control_engines_stopping(struct cn_control *c);

/**
 * Opens both planes, the stores, the pages and the clients' server, and adds their descriptors to
 * the loop.
 *
 * @param c      zeroed but for conf, descriptors -1; to be ended with cn_control_parts_close()
 *   whatever the result
 * @param errbuf [errlen] what was not available, on failure
 * @return CN_EXIT_OK, or the status with which the daemon ends
 * @role control, at start
 */
CN_MUST_CHECK enum cn_exit_status cn_control_parts_open(
	struct cn_control *c, char *errbuf, size_t errlen);

/** Closes what was opened. @role control, after the data thread */
void cn_control_parts_close(struct cn_control *c);

/**
 * An engine's event: it has noted something, or wants memory.
 *
 * @param it CN_PLANES_EVT_NOTES or CN_PLANES_EVT_WANT
 * @role control
 */
void cn_control_engines_event(struct cn_control *c, const struct cn_channel_item *it);

/** Tries again for memory that could not be allocated or handed over. @role control */
void cn_control_engines_retry(struct cn_control *c);

#endif
