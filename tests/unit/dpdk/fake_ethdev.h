/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A fake PCI network card that behaves as a row of cards.h says. It replaces DPDK's ethdev and flow
 * calls by symbol, and starts the real EAL without its PCI bus, so no device of the host is
 * touched. A call that DPDK forbids, such as a burst on a stopped device, aborts the process.
 */
#ifndef FAKE_ETHDEV_H
#define FAKE_ETHDEV_H

#include "tests/unit/dpdk/cards.h"

#include <pthread.h>
#include <rte_ethdev.h>
#include <rte_timer.h>

#define FAKE_DEVICES 2u
#define FAKE_QUEUES  2u
#define FAKE_RULES   16u
/** Longest frame, and the part of it that a rule can match [bytes]. */
#define FAKE_FRAME    9216u
#define FAKE_RULE_LEN 80u
/** Addresses of the devices. */
#define FAKE_PCI0 "0000:fe:00.0"
#define FAKE_PCI1 "0000:fe:00.1"
/** The kernel's interface of a bifurcated device. */
#define FAKE_NETDEV  "fake0"
#define FAKE_IFINDEX 77u

struct fake_packet {
	uint32_t len;
	uint8_t bytes[FAKE_FRAME];
};

struct fake_queue {
	struct fake_device *device;
	struct rte_mempool *pool;
	uint32_t n_desc;
	uint32_t capacity;         /**< packets */
	struct rte_mbuf **posted;  /**< [n_desc] held while started, as a driver would */
	struct fake_packet *slots; /**< [capacity] */
	uint64_t n_in;             /**< packets received */
	uint64_t n_visible;        /**< those that a burst can see */
	uint64_t n_out;            /**< those handed over */
};

struct fake_rule {
	uint8_t value[FAKE_RULE_LEN];
	uint8_t mask[FAKE_RULE_LEN];
	uint32_t priority;
	uint16_t queue;
};

struct fake_device {
	pthread_mutex_t lock; /**< guards what the wire's thread shares with the others */
	const struct card *card;
	uint16_t id;
	char devargs[600]; /**< what EAL was given; empty: not probed */
	struct rte_ether_addr mac;
	struct rte_eth_conf conf;
	uint32_t mtu; /**< in effect; on a bifurcated device the kernel's, too */
	uint16_t n_queues;
	bool isolated, started;
	uint16_t vlan; /**< the one that its filter has; 0: none */
	uint32_t fec;  /**< the bit of the mode that was set; 0: none */
	bool broken;   /**< passes nothing until it is reset */
	bool is_pause_off;
	bool intr_enabled;
	int intr_fd;
	struct fake_queue rx[FAKE_QUEUES];
	void *queues[FAKE_QUEUES];
	uint32_t n_rules;
	struct fake_rule rules[FAKE_RULES];
	rte_eth_dev_cb_fn on_reset;
	void *on_reset_arg;
	struct rte_timer watchdog;
	/* Faults that a test may set. */
	uint16_t mtu_without_crc; /**< its maximum MTU, and frames have no CRC; 0: 9100, with one */
	uint32_t refuse_desc;     /**< a deeper receive queue is refused; 0: none is */
	uint32_t clamp_desc;      /**< a deeper one is shortened silently; 0: none is */
	const char *start_error;  /**< starting fails and logs this; NULL: it works */
	uint32_t reset_failures;  /**< so many resets fail */
	bool refuses_vlan;        /**< no VLAN can be added to its filter */
	bool is_link_down;
	bool has_empty_node; /**< its NUMA node has no memory for queues */
	/** Refuses another autoneg than it reports, as eth_em_flow_ctrl_set(), igb and igc do. */
	bool keeps_pause_autoneg;
	/* Counters. */
	uint32_t n_missed;    /**< packets for which a queue had no space */
	uint32_t n_to_kernel; /**< packets that were left to the kernel */
	uint32_t n_slow;      /**< packets sent by the slow path */
};

extern struct fake_device fake_devices[FAKE_DEVICES];

/**
 * Plugs in two new cards, and describes them in a sysfs that SYSFS_PCI_DEVICES then names.
 *
 * @param card their family
 * @param dir  empty directory for that sysfs
 * @role control, before the transport takes its memory
 */
void fake_plug(const struct card *card, const char *dir);

/** Writes a file of that sysfs, with the directories that lead to it. @role control */
void fake_sysfs_write(const char *path, const char *text);

/** Binds a device of that sysfs to a kernel driver. @role control */
void fake_sysfs_bind(const char *pci, const char *driver);

/** A frame arrives from the wire. @role any */
void fake_receive(struct fake_device *d, const uint8_t *frame, uint32_t len);

/** The device fails, and its driver reports that in its own way. @role any */
void fake_break(struct fake_device *d);

/* The program that uses the fake supplies the wire. */

/** EAL has probed the device. @role control */
void fake_wire_open(struct fake_device *d);
/** The device sends a frame. @role any */
void fake_wire_send(struct fake_device *d, const uint8_t *frame, uint32_t len);

/* Between the fake's own files. */

/** Aborts the process unless `ok`. @role any */
void fake_require(bool ok, const char *what);
/** Installs the burst functions of a device. @role control */
void fake_bursts_install(struct fake_device *d);
/** @return the queue that the device's rules choose for a frame; -1: none matches. @role any */
int fake_flow_match(const struct fake_device *d, const uint8_t *frame, uint32_t len);
/** @return false: the device's VLAN filter drops a frame. @role any */
bool fake_vlan_passes(const struct fake_device *d, const uint8_t *frame);

#endif
