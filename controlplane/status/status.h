/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The status of a daemon as data. status_collect.c fills it, status_page.c shares it, and every
 * output of `coronet` is made from it. Strings are names or text for people; nobody parses them.
 *
 * To add a field, append it to struct cn_status so that zero means "nothing to report", fill it in
 * status_collect.c, and check its counts and enums in status.c. Any other change of the layout, or
 * of the meaning of a value, needs a new CN_STATUS_VERSION.
 */
#ifndef CN_STATUS_H
#define CN_STATUS_H

#include "controlplane/status/status_enums.h"
#include "controlplane/status/status_history.h"
#include "controlplane/status/status_links.h"
#include "controlplane/status/status_matrix.h"
#include "controlplane/status/status_replicas.h"
#include "dataplane/totem/totem_stats.h"
#include "rings/base/bits.h"
#include "rings/base/limits.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define CN_STATUS_VERSION 1u
/** Bytes for all strings together; enough for 680 a node in the largest cluster. */
#define CN_STATUS_STRINGS_CAP (256u * 1024u)
/** Most one-way links. */
#define CN_STATUS_ONE_WAY_CAP 16u
/** Most error counters that have grown. */
#define CN_STATUS_RECENT_CAP 64u
/** Most files that cannot be written; more than the daemon has. */
#define CN_STATUS_WRITE_ERRORS_CAP 12u
/** Most slow readers that are named. */
#define CN_STATUS_SLOW_READERS_CAP 16u

/** A string in cn_status.strings; read it with cn_status_str(). Zeroed: the empty string. */
struct cn_status_str {
	uint32_t offset;
};

/** A list of nodes. */
struct cn_status_ids {
	uint32_t n;
	uint32_t id[CN_NODES_MAX]; /**< [n] */
};

/** A node of the node list. */
struct cn_status_node {
	uint32_t id;
	uint32_t is_member;
	struct cn_status_str name; /**< its first address, if it has no name */
	struct cn_status_link {
		uint32_t state; /**< enum cn_status_link_state */
		struct cn_status_str address;
	} link[CN_STATUS_LINKS];
};

/** The last change of membership. */
struct cn_status_change {
	uint64_t at_ns; /**< 0: there has been none */
	uint32_t cause; /**< enum cn_memb_cause */
	uint32_t node;  /**< the node that the cause names; 0: none */
	struct cn_status_ids joined;
	struct cn_status_ids left;
};

/** A receiver does not hear a sender that other nodes hear. */
struct cn_status_one_way {
	uint64_t last_ns;
	uint64_t times; /**< how often that was seen */
	uint32_t receiver;
	uint32_t sender;
};

/** An error counter that has grown within the last one to two minutes. */
struct cn_status_recent {
	uint64_t count;                   /**< by how much */
	uint32_t kind;                    /**< enum cn_status_error */
	struct cn_status_str counter;     /**< its name in `coronet stats` */
	struct cn_status_str description; /**< for people; it follows the count in a sentence */
	uint32_t sender;                  /**< enum cn_status_sender */
};

/** A file that the daemon cannot write. */
struct cn_status_write_error {
	uint32_t error; /**< errno; ETIMEDOUT: the write hangs */
	struct cn_status_str path;
	struct cn_status_str cause;  /**< for people: the errno in words */
	struct cn_status_str effect; /**< for people: a sentence */
	struct cn_status_str remedy; /**< for people: a sentence */
};

/** A client, on any node, that slows the senders of its group. */
struct cn_status_slow_reader {
	uint32_t node;
	uint32_t pid;
	struct cn_status_str group;
};

/** The configuration file. */
struct cn_status_file {
	uint64_t digest;              /**< cn_conf_digest_file() of what is in effect */
	struct cn_status_str path;    /**< empty: the daemon does not tell */
	struct cn_status_str refusal; /**< for people: why the last reload failed here */
	uint64_t has_changed;         /**< not the daemon's: cn_diagnose_file_compare() sets it */
};

struct cn_status_engine {
	uint32_t service;
	uint32_t on_data_plane;
	uint32_t is_configured;
	struct cn_status_str name;
	struct cn_status_str state; /**< for people: the first line that the engine reports */
};

/** Times are CLOCK_MONOTONIC. Flags are 0 or 1 in integers, which any byte is a valid value of. */
struct cn_status {
	uint32_t version;           /**< CN_STATUS_VERSION */
	uint32_t size;              /**< sizeof this struct in the daemon */
	uint32_t strings_len;       /**< bytes of `strings` in use */
	uint32_t n_strings_omitted; /**< strings that did not fit; each reads as "?" */
	char strings[CN_STATUS_STRINGS_CAP];

	uint64_t written_ns;
	struct cn_status_str daemon_version;
	struct cn_status_str memory; /**< for people: what was allocated at the start */
	uint32_t node_id;
	uint32_t interface_up; /**< at least one link is */
	uint32_t state;        /**< enum cn_memb_state */
	uint32_t ring_rep;
	uint64_t ring_seq;

	uint32_t quorum;         /**< enum cn_status_quorum */
	uint32_t votes;          /**< of the members and the quorum device */
	uint32_t expected_votes; /**< 0: no engine reports votes */
	uint32_t quorum_votes;   /**< needed for quorum */

	uint32_t safe_delivery;
	uint32_t window_bound; /**< enum cn_status_bound */
	uint32_t window_size;  /**< [frames a rotation] */
	uint32_t max_messages; /**< [frames a visit] */
	uint32_t rx_capacity;  /**< of the receive buffer [frames] */
	uint32_t slow_node;    /**< the member whose missing frames the ring waits for; 0: none */
	uint32_t late_behind;  /**< the last sender before the last late token; 0: none */

	uint32_t n_clients;
	uint32_t delivery_fill;  /**< of the fullest queue to a client [%] */
	uint32_t submit_fill;    /**< of the fullest queue from a client [%] */
	uint64_t client_backlog; /**< waiting for slow clients [bytes] */

	struct cn_status_change change;
	struct cn_status_ids members;
	struct cn_status_ids sync_waits_for; /**< members that hold up a synchronisation */
	struct cn_status_str sync_service;   /**< the step that they hold up */

	uint32_t n_nodes;
	uint32_t n_engines;
	uint32_t n_one_way;
	uint32_t n_recent;
	struct cn_status_str hazard; /**< for people: a dangerous setting that is in effect */
	struct cn_status_node node[CN_NODES_MAX];                /**< [n_nodes] */
	struct cn_status_engine engine[CN_SERVICES_MAX];         /**< [n_engines] */
	struct cn_status_one_way one_way[CN_STATUS_ONE_WAY_CAP]; /**< [n_one_way] */
	struct cn_status_recent recent[CN_STATUS_RECENT_CAP];    /**< [n_recent] */

	uint32_t n_write_errors;
	struct cn_status_write_error
		write_error[CN_STATUS_WRITE_ERRORS_CAP]; /**< [n_write_errors] */

	uint32_t n_slow_readers;
	uint32_t n_slow_readers_omitted; /**< those beyond the capacity */
	struct cn_status_slow_reader slow_reader[CN_STATUS_SLOW_READERS_CAP];

	struct cn_status_ids failed;  /**< those of change.left that did not say that they leave */
	struct cn_status_str traffic; /**< for people: what a firewall has to pass */
	struct cn_status_str group[CN_STATUS_GROUPS]; /**< for people: the keys of each */
	uint32_t n_peers;                             /**< 0: there is no failure detector */
	struct cn_status_peer peer[CN_NODES_MAX];     /**< [n_peers] by ascending id */
	struct cn_status_path path[CN_NODES_MAX * CN_NODES_MAX]; /**< see cn_status_path() */
	struct cn_status_history history;

	struct cn_status_knet_link knet[CN_NODES_MAX][CN_STATUS_LINKS]; /**< indexed as `node` */

	struct cn_status_str cluster_name;
	uint32_t device;         /**< enum cn_device_state */
	uint32_t quorum_at_risk; /**< votes are missing, and one more failure can cost quorum */
	struct cn_status_ids lacking_device; /**< other members without the device's vote */

	uint32_t stalled_percent; /**< of the local poll thread's time, in the last seconds */
	struct cn_status_quality quality[CN_NODES_MAX]; /**< indexed as `peer` */
	struct cn_status_knet_loss knet_loss[CN_NODES_MAX][CN_STATUS_LINKS]; /**< as `knet` */

	struct cn_status_replicas replicas;

	uint32_t wants_gcm;        /**< coronet.crypto_gcm */
	uint8_t gcm[CN_NODES_MAX]; /**< enum cn_status_gcm; indexed as `node` */

	uint64_t hugepage_bytes;  /**< in clients' queues */
	uint64_t hugepage_budget; /**< the limit of that [bytes] */

	struct cn_status_replica_health
		replica_health[CN_STATUS_REPLICAS_CAP]; /**< as `replicas` */
	uint8_t narrow_links[CN_NODES_MAX]; /**< a bit for each of `knet` that shortens frames */

	struct cn_status_bypass bypass[CN_STATUS_LINKS];
	struct cn_status_sections sections; /**< see cn_replica_query_sections() */
	struct cn_status_absent absent;

	struct cn_status_file file;
	uint32_t hot_ring; /**< every member polls */

	struct cn_status_ids unwatched; /**< members whose watcher's probes do not arrive */

	uint32_t is_patience_short;
	uint32_t is_sbd_watchdog_only; /**< not set by the daemon, since sbd may be enabled later */

	struct cn_status_ids
		silent; /**< members that are not heard, and have not been dropped yet */
	struct cn_status_ids crashed; /**< silent members whose daemon is known to have crashed */
	uint32_t silent_votes;        /**< the silent members' part of `votes` */
	uint32_t watches_all;         /**< all members send heartbeats, so `silent` is complete */

	uint32_t congestion_window; /**< [frames] */
	uint32_t congestion_limit;  /**< enum cn_window_limit */
	uint32_t unused;            /**< 0; it keeps the offsets of the fields below */

	struct cn_status_fallback fallback[CN_STATUS_LINKS];
	/** What each of `members` runs, and a comma; see cn_status_text_release(). */
	struct cn_status_str releases;
};

/** Makes an empty status: no ring, no quorum, no strings. @role owner */
void cn_status_init(struct cn_status *s);

/** Copies a string into s. @return the copy; "?" if `strings` is full. @role owner */
struct cn_status_str cn_status_add_str(struct cn_status *s, const char *text);

/** @return the string, which lives as long as s; "?" if it is not in s. @role any */
const char *cn_status_str(const struct cn_status *s, struct cn_status_str str);

/**
 * Checks another process's status. If it passes, counts may bound loops and enums index tables.
 *
 * @return NULL; or the name of the first field that is out of range. @role any
 */
CN_MUST_CHECK const char *cn_status_check(const struct cn_status *s);

/** @return the node with that id; NULL: it is not in the node list. @role any */
const struct cn_status_node *cn_status_find_node(const struct cn_status *s, uint32_t id);

/**
 * @param n one of s->node
 * @return what knet knows of a link to n; NULL: no such link, n is the local node, or no knet
 * @role any
 */
const struct cn_status_knet_link *cn_status_knet_link(
	const struct cn_status *s, const struct cn_status_node *n, uint32_t link);

/** @return whether no key opens the packets of a node. @role any */
bool cn_status_has_wrong_key(const struct cn_status *s, uint32_t id);

/** @return whole seconds from a time in s until s was written. @role any */
uint64_t cn_status_seconds_since(const struct cn_status *s, uint64_t at_ns);

/** @return the word for a kind of error in JSON and text. @role any */
const char *cn_status_error_name(enum cn_status_error kind);

#endif
