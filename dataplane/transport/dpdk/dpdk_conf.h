/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the DPDK transport is opened with beyond struct cn_transport_conf. Plain values; no DPDK
 * header, so that the control plane can fill it in builds without DPDK, too.
 */
#ifndef CN_DPDK_CONF_H
#define CN_DPDK_CONF_H

#include "dataplane/transport/transport.h"

/** Most ports; port n is link n. */
#define CN_DPDK_PORTS 2u
/** Longest packet of a port unless told otherwise [bytes]. */
#define CN_DPDK_MTU 1500u
/** Longest device with its arguments [bytes]. */
#define CN_DPDK_DEVICE_MAX 492u

struct cn_eal_args; /* eal_args.h */
struct cn_xdp;      /* xdp/xdp.h */

/** Whether hugepages are taken. */
enum cn_dpdk_hugepages { CN_DPDK_HUGEPAGES_AUTO, CN_DPDK_HUGEPAGES_YES, CN_DPDK_HUGEPAGES_NO };

/** What a poll thread does when there is nothing to do. */
enum cn_dpdk_idle { CN_DPDK_IDLE_BLOCK, CN_DPDK_IDLE_YIELD, CN_DPDK_IDLE_SPIN };

/** Forward error correction. NONE: it is not set, or not known. */
enum cn_dpdk_fec {
	CN_DPDK_FEC_NONE,
	CN_DPDK_FEC_OFF,
	CN_DPDK_FEC_AUTO,
	CN_DPDK_FEC_BASER,
	CN_DPDK_FEC_RS,
	CN_DPDK_FEC_LLRS
};

/** @return ethtool's word for an enum cn_dpdk_fec. @role any */
static inline const char *cn_dpdk_fec_name(uint64_t fec)
{
	static const char *const names[] = {"unknown", "off", "auto", "baser", "rs", "llrs"};

	return names[fec <= CN_DPDK_FEC_LLRS ? fec : CN_DPDK_FEC_NONE];
}

/** One port. Strings outlive the transport. */
struct cn_dpdk_port_conf {
	const char *device;       /**< see device_name.h */
	struct cn_xdp *xdp;       /**< set by the transport if the kernel shares the interface */
	uint32_t line;            /**< where it stands in the configuration file; 0: nowhere */
	struct cn_addr local;     /**< own address and receiving port */
	uint8_t prefix_len;       /**< of the segment [bits]; 0: the kernel's */
	struct cn_addr gateway;   /**< family NONE: there is none */
	uint16_t vlan;            /**< 0: untagged */
	uint8_t control_priority; /**< in the tag of tokens and membership packets, 0 to 7 */
	uint32_t mtu;             /**< longest IP packet [bytes] */
	uint32_t speed_mbps;      /**< of the link; 0: the card chooses */
	bool is_speed_forced;     /**< that speed is not negotiated */
	bool is_pause_off;        /**< the card neither sends nor obeys pause frames */
	enum cn_dpdk_fec fec;
	struct cn_addr group;   /**< multicast group and port; CN_FORM_MULTICAST */
	uint8_t queues;         /**< 2: the token has a receive queue of its own; 0, 1: none */
	enum cn_dpdk_idle idle; /**< block: use receive interrupts if there are */
	int poll_core;          /**< processor of its poll thread, -1: any; port 0 has the poll core
				   itself */
};

/** All of it. */
struct cn_dpdk_conf {
	uint32_t memory_mib; /**< what DPDK may take [MiB] */
	enum cn_dpdk_hugepages hugepages;
	const char *file;        /**< the configuration's, for errors; outlives the transport */
	uint32_t hugepages_line; /**< where `hugepages` stands in it; 0: nowhere */
	uint32_t memory_line;    /**< where `memory` stands; 0: nowhere */
	const struct cn_eal_args *eal_args; /**< NULL: none. Read until the transport is open */
	bool telemetry;                     /**< open DPDK's telemetry socket */
	bool active;           /**< link_mode: frames take every link, not one of them */
	cn_ns switch_ns;       /**< silence after which a token takes another link; 0: default */
	int priority;          /**< SCHED_RR of the ports' threads; 0: none */
	bool has_control_dscp; /**< false: tokens and membership packets have the DSCP of data */
	uint8_t control_dscp;  /**< 0 to 63 */
	uint32_t n_ports;
	struct cn_dpdk_port_conf port[CN_DPDK_PORTS];
};

#endif
