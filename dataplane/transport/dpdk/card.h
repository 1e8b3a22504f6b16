/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A card is what a cable is plugged into: a port's own device, or one member of its bond. Speed,
 * FEC, filters and resets belong to a card, while queues and addresses belong to the port.
 */
#ifndef CN_CARD_H
#define CN_CARD_H

#include "dataplane/transport/dpdk/devwatch.h"

/** Space for DPDK's name of a device [bytes]. */
#define CN_CARD_NAME 64u

/* State of any card, and of a member of a bond: name, help */
#define CN_CARD_VALUES(X)                                        \
	X(speed_mbps, "speed of the link in Mbit/s; 0: unknown") \
	X(fec, "forward error correction: 0 unknown, 1 off, 2 auto, 3 baser, 4 rs, 5 llrs")
#define CN_CARD_MEMBER_VALUES(X)                                          \
	X(pci, "its PCI address, as a number; 0: it is a virtual device") \
	X(link_up, "1: its link is up")                                   \
	X(active, "1: it carries frames; 0: it is down, a backup, or waiting for LACP")

/** The last answers of a card. The watch thread writes, the poll core reads; each is atomic. */
struct cn_card_said {
#define CN_CARD_VALUE(name, help) uint64_t name; /**< help */
	CN_CARD_VALUES(CN_CARD_VALUE)
	CN_CARD_MEMBER_VALUES(CN_CARD_VALUE)
#undef CN_CARD_VALUE
};

/** What the log says of a member. */
enum cn_member_state {
	CN_MEMBER_UNKNOWN,
	CN_MEMBER_DOWN,
	CN_MEMBER_NO_LACP,
	CN_MEMBER_BACKUP,
	CN_MEMBER_ACTIVE
};

struct cn_card {
	uint16_t id; /**< DPDK's number */
	char name[CN_CARD_NAME];
	uint32_t kernel_mtu; /**< of its interface before we came; 0: the kernel has none */
	struct cn_card_said said;
	/* The rest belongs to the watch thread. */
	bool is_link_known; /**< speed and FEC have been read since the link came up */
	/* Only a member has the following. */
	struct cn_devwatch_reset reset; /**< unless its phase is NONE, it is out of the bond */
	bool refuses_mac; /**< it has refused the bond's MAC address, and is promiscuous instead */
	uint64_t
		missed_tsc; /**< when a link that the driver ignores counts as missed; 0: none is */
	bool is_missed;     /**< that time has passed, so the member needs a reset */
	uint32_t n_missed;  /**< resets for that since the driver last had the member up */
	enum cn_member_state state;
	enum cn_member_state logged;
	uint64_t log_tsc; /**< when `state` is logged, if it differs from `logged` */
};

#endif
