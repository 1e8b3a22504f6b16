/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The configuration as plain values: what the rest of the daemon reads. Filled by cn_conf_apply(),
 * const afterwards; a reload makes a new one. Units are in the names. Scalars are filled through
 * the table of schema.h, so each field stands there with its key, default and range.
 */
#ifndef CN_CONF_H
#define CN_CONF_H

#include "controlplane/config/conf_detector.h"
#include "controlplane/config/conf_rdma.h"
#include "controlplane/config/conf_sockaddr.h"
#include "controlplane/config/parse/conf_parse.h"

#include <stdbool.h>
#include <stdint.h>

/** Most links between two nodes. */
#define CN_CONF_LINKS (CN_CONF_LINK_LAST + 1u)

/** Most ports of the DPDK transport; port n is link n. */
#define CN_CONF_PORTS 2u

/** Most subsystems with a logging section of their own. */
#define CN_CONF_SUBSYS_MAX 32u

/** Longest name of a logging subsystem [bytes]. */
#define CN_CONF_SUBSYS_NAME_MAX 63u

/** The totem section. Times that the file leaves out are derived; here they are always set. */
struct cn_conf_totem {
	enum cn_conf_transport transport;
	enum cn_conf_ip_version ip_version;
	enum cn_conf_link_mode link_mode;
	enum cn_conf_idle idle;
	char *cluster_name;      /**< or NULL */
	uint64_t config_version; /**< valid if has_config_version */
	uint32_t token_ms;       /**< effective: with the coefficient's part */
	uint32_t token_coefficient_ms;
	uint32_t silence_ms; /**< the ring is lost then: token_ms, or less by heartbeats */
	uint32_t token_warning_percent; /**< 0: no warning */
	uint32_t token_retransmits;     /**< token_retransmits_before_loss_const */
	uint32_t token_retransmit_ms;
	uint32_t hold_ms;
	uint32_t lease_ms; /**< 0: the token is never parked */
	bool hot_ring;
	bool congestion_control;
	uint32_t join_ms;
	uint32_t send_join_ms;
	uint32_t consensus_ms;
	uint32_t merge_ms;
	uint32_t downcheck_ms;
	uint32_t max_network_delay_ms;
	uint32_t fail_recv_rotations;
	uint32_t seqno_unchanged_rotations;
	uint32_t heartbeat_failures_allowed; /**< 0: off */
	uint32_t window_size;                /**< 0: not written, 50 until all agree on more */
	uint32_t max_messages;               /**< 0: not written, 17 until all agree on more */
	int32_t accelerated_window;          /**< -1: not written, the transport decides */
	uint32_t pacing_mbit;                /**< 0: off */
	uint32_t miss_count;
	bool has_miss_count; /**< it is written */
	uint32_t netmtu;     /**< bytes; 0: not written, the transport decides */
	uint32_t window_frames;
	uint32_t busy_poll_us;
	int32_t poll_core; /**< number of a CPU; -1: not pinned */
	uint8_t ip_dscp;   /**< 0 to 63 */
	bool poll_core_exclusive, udp_offload;
	bool has_config_version, block_unlisted_ips;
	bool cancel_token_hold_on_retransmit;
	bool clear_node_high_bit, secauth;
	char *crypto_cipher, *crypto_hash, *crypto_model;
	char *keyfile; /**< as written, or NULL */
};

/** The keys totem.knet_*, which hold for all links. */
struct cn_conf_knet {
	uint32_t pmtud_interval_s;
	uint32_t mtu;            /**< of IP packets [bytes]; 0: the paths are probed */
	char *compression_model; /**< with which Corosync nodes compress; NULL: they do not */
	uint32_t compression_threshold; /**< [bytes] */
	int32_t compression_level;
};

/** One link: its interface section and what follows from it. */
struct cn_conf_link {
	bool configured;    /**< some node has an address, or some key is written */
	bool has_addresses; /**< some node has an address here */
	bool broadcast;
	uint8_t ttl;
	uint16_t port; /**< mcastport; host order */
	uint8_t knet_link_priority;
	uint32_t knet_ping_interval_ms;
	uint32_t knet_ping_timeout_ms;
	uint32_t knet_ping_precision;
	uint32_t knet_pong_count;
	char *knet_transport;
	char *mcastaddr;              /**< as written, or NULL */
	union cn_conf_sockaddr bind;  /**< own address with port; family 0: none */
	union cn_conf_sockaddr mcast; /**< udp: the group with port; family 0: none */
};

/** One address of a node. */
struct cn_conf_addr {
	char *text;                /**< as written; NULL: no address on this link */
	union cn_conf_sockaddr sa; /**< resolved, with the link's port */
};

/** One node of the nodelist. */
struct cn_conf_node {
	uint32_t pos; /**< number of its section, from 0; nodelist.node.<pos> */
	uint32_t nodeid;
	uint32_t quorum_votes;
	bool nodeid_made; /**< nodeid comes from the IPv4 address, not from the file */
	char *name;       /**< or NULL */
	struct cn_conf_addr ring[CN_CONF_LINKS];
	struct cn_conf_addr watch; /**< without a port; see conf_watch.h */
};

/** Where messages go: for all, or for one subsystem. */
struct cn_conf_log {
	char *subsys; /**< NULL: for all that have no entry of their own */
	bool to_stderr;
	bool to_syslog;
	bool to_logfile;
	char *logfile;             /**< or NULL */
	uint32_t logfile_priority; /**< LOG_EMERG .. LOG_DEBUG */
	uint32_t syslog_priority;
	uint32_t syslog_facility; /**< LOG_DAEMON ... */
	enum cn_conf_debug debug;
};

/** The logging section. */
struct cn_conf_logging {
	struct cn_conf_log all;
	struct cn_conf_log subsys[CN_CONF_SUBSYS_MAX]; /**< [n_subsys] each complete */
	size_t n_subsys;
	enum cn_conf_timestamp timestamp;
	bool fileline;
	bool function_name;
	bool blackbox;
};

/** The system section. */
struct cn_conf_system {
	bool sched_rr;
	bool allow_knet_handle_fallback;
	enum cn_conf_cgroup move_to_root_cgroup;
	char *helper_cpus; /**< a list of CPUs; NULL: not written */
	char *priority;    /**< nice number, "max" or "min"; NULL: not written */
	char *state_dir;   /**< as written, or NULL; see cn_conf.state_dir */
};

/** The ipc section. */
struct cn_conf_ipc {
	enum cn_conf_hugepages hugepages;
	uint32_t hugepage_budget_mib;
	uint32_t prefault_budget_mib;
	uint32_t client_backlog_mib;
	uint32_t client_patience_ms; /**< 0: a slow client never slows the ring */
};

/** dpdk.port.fec, in the order of its words. */
enum cn_conf_fec {
	CN_CONF_FEC_KEEP,
	CN_CONF_FEC_OFF,
	CN_CONF_FEC_AUTO,
	CN_CONF_FEC_BASER,
	CN_CONF_FEC_RS
};

/** dpdk.port.pause_frames. */
enum cn_conf_pause { CN_CONF_PAUSE_KEEP, CN_CONF_PAUSE_OFF };

/** One port of the DPDK transport. */
struct cn_conf_port {
	bool configured;
	char *device;            /**< PCI address or virtual device with its arguments; or NULL */
	uint32_t device_line;    /**< where that is written; 0: nowhere */
	char *address, *gateway; /**< as written, or NULL */
	uint16_t vlan;           /**< 0: untagged */
	uint8_t queues, control_priority; /**< receive queues; VLAN priority of control packets */
	uint32_t mtu;                     /**< bytes */
	uint32_t speed_mbps;              /**< 0: the card chooses */
	bool autoneg;
	enum cn_conf_fec fec;
	enum cn_conf_pause pause_frames;
	int32_t poll_core;
	enum cn_conf_idle idle;
	union cn_conf_sockaddr addr, gw; /**< own, with the link's port; gateway, family 0: none */
	uint8_t prefix_len;              /**< bits */
};

struct cn_eal_args; /* eal_args.h */

/** The dpdk section. */
struct cn_conf_dpdk {
	enum cn_conf_form form;
	enum cn_conf_fallback fallback;
	enum cn_conf_hugepages hugepages;
	uint32_t memory_mib, hugepages_line; /**< where hugepages is written; 0: nowhere */
	uint32_t link_switch_ms;             /**< a token without an echo takes another link */
	int32_t control_dscp; /**< of tokens and membership packets; -1: totem.ip_dscp */
	bool telemetry;
	uint32_t memory_line;    /**< where memory is written; 0: nowhere */
	char *eal_args;          /**< as written, or NULL */
	struct cn_eal_args *eal; /**< what that says; NULL: nothing */
	struct cn_conf_port port[CN_CONF_PORTS];
};

/** A whole configuration. */
struct cn_conf {
	char *file;      /**< where it came from */
	char *state_dir; /**< directory for ring id files; always set */
	/** Defaults under which the node may have run before; NULL if system.state_dir is set. */
	char *former_state_dirs[2];
	bool may_stay_in_former; /**< state_dir is a default, which nobody has asked for */
	/** Where Corosync's files are taken from and copied back to; static. NULL: nowhere. */
	const char *corosync_state_dir;
	struct cn_conf_totem totem;
	struct cn_conf_detector detector;
	struct cn_conf_knet knet;
	struct cn_conf_link link[CN_CONF_LINKS];
	struct cn_conf_node *nodes; /**< [n_nodes], in order of the file */
	size_t n_nodes;
	size_t local; /**< index of this host in nodes */
	struct cn_conf_logging logging;
	struct cn_conf_system system;
	struct cn_conf_ipc ipc;
	uint32_t sync_timeout_ms; /**< coronet.sync_timeout; 0: waited for without end */
	bool crypto_gcm;          /**< coronet.crypto_gcm */
	bool crypto_ipsec_mb;     /**< coronet.crypto_ipsec_mb */
	struct cn_conf_dpdk dpdk;
	struct cn_conf_rdma rdma;
	uint32_t *uids, *gids; /**< [n_uids], [n_gids]: who may attach besides root */
	size_t n_uids, n_gids;
	const char *
		hazard; /**< the gravest warning that `coronet diagnose` repeats; static, or NULL */
};

/**
 * Frees everything that a configuration holds and zeroes it.
 *
 * @param c configuration, filled, half-filled or zeroed; NULL is fine
 * @return nothing
 * @role any
 */
void cn_conf_fini(struct cn_conf *c);

/**
 * Replaces a string of a configuration by a copy.
 *
 * @param dst  string owned by the configuration, or NULL; freed
 * @param text text to copy, or NULL for none
 * @return 0, -ENOMEM (dst is unchanged)
 * @role any
 */
CN_MUST_CHECK int cn_conf_string(char **dst, const char *text);

/** @return whether packets travel in knet's format, by kernel sockets or by DPDK. @role any */
bool cn_conf_is_knet(const struct cn_conf *c);

/** @return the lowest link on which nodes have addresses; 0 unless knet lacks it. @role any */
unsigned cn_conf_first_link(const struct cn_conf *c);

/** @return the node with that id; NULL: it is not in the nodelist. @role any */
const struct cn_conf_node *cn_conf_find_node(const struct cn_conf *c, uint32_t nodeid);

/** @return the interface that the own address on a link names after its %; or "". @role any */
const char *cn_conf_zone(const struct cn_conf *c, uint32_t link);

#endif
