/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The words that the configuration allows, as enumerations; for conf.h.
 */
#ifndef CN_CONF_WORDS_H
#define CN_CONF_WORDS_H

/* Enumerators stand in the order of the words in the schema's row of the same key. */

/** totem.transport */
enum cn_conf_transport {
	CN_CONF_KNET,
	CN_CONF_UDPU,
	CN_CONF_UDP,
	CN_CONF_DPDK,
	CN_CONF_RDMA,
	CN_CONF_TRANSPORT_N
};

/** totem.ip_version */
enum cn_conf_ip_version {
	CN_CONF_IPV4,
	CN_CONF_IPV6,
	CN_CONF_IPV4_6, /**< IPv4 preferred */
	CN_CONF_IPV6_4, /**< IPv6 preferred */
};

/** totem.link_mode */
enum cn_conf_link_mode { CN_CONF_PASSIVE, CN_CONF_ACTIVE, CN_CONF_RR };

/** totem.idle: what the poll core does when there is nothing to do */
enum cn_conf_idle { CN_CONF_SPIN, CN_CONF_YIELD, CN_CONF_BLOCK };

/** totem.failure_detection */
enum cn_conf_detection { CN_CONF_HEARTBEAT, CN_CONF_CLASSIC };

/** totem.patience */
enum cn_conf_patience { CN_CONF_PATIENCE_AUTO, CN_CONF_PATIENCE_SHORT, CN_CONF_PATIENCE_COROSYNC };

/** ipc.hugepages */
enum cn_conf_hugepages { CN_CONF_HUGEPAGES_AUTO, CN_CONF_HUGEPAGES_YES, CN_CONF_HUGEPAGES_NO };

/** logging.debug */
enum cn_conf_debug { CN_CONF_DEBUG_OFF, CN_CONF_DEBUG_ON, CN_CONF_DEBUG_TRACE };

/** logging.timestamp */
enum cn_conf_timestamp { CN_CONF_TIMESTAMP_OFF, CN_CONF_TIMESTAMP_ON, CN_CONF_TIMESTAMP_HIRES };

/** system.move_to_root_cgroup */
enum cn_conf_cgroup { CN_CONF_CGROUP_NO, CN_CONF_CGROUP_YES, CN_CONF_CGROUP_AUTO };

/** dpdk.form: how a frame to all nodes travels */
enum cn_conf_form { CN_CONF_FORM_UDPU, CN_CONF_FORM_UDP, CN_CONF_FORM_KNET };

/** dpdk.fallback: what happens if DPDK is not available */
enum cn_conf_fallback { CN_CONF_FALLBACK_NONE, CN_CONF_FALLBACK_UDP };

/** rdma.data: how a frame to all nodes travels */
enum cn_conf_data { CN_CONF_DATA_AUTO, CN_CONF_DATA_MULTICAST, CN_CONF_DATA_RC };

#endif
