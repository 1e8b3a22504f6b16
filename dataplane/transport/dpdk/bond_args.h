/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Reads a dpdk.port.device that is a bond, such as
 *
 *     net_bonding0,mode=802.3ad,member=0000:3b:00.0,member=[0000:5e:00.0,rx_low_latency=1]
 *
 * This is the syntax of DPDK's bonding driver, with three additions: `slave` and `member` mean the
 * same in every release, a mode may have Linux's name, and a member in brackets may have arguments
 * of its own. The transport and `coronet doctor` share this file, which needs no DPDK.
 */
#ifndef CN_BOND_ARGS_H
#define CN_BOND_ARGS_H

#include "dataplane/transport/dpdk/dpdk_conf.h"
#include "rings/base/bits.h"

/** Most members of a bond. */
#define CN_BOND_MEMBERS 4u

/** The modes that the transport treats specially, by their numbers in DPDK and Linux. */
enum cn_bond_mode { CN_BOND_ACTIVE_BACKUP = 1, CN_BOND_LACP = 4, CN_BOND_TLB = 5 };

struct cn_bond_args {
	uint32_t mode;
	uint32_t n_members;
	char member[CN_BOND_MEMBERS][CN_DPDK_DEVICE_MAX + 1]; /**< devices with their arguments */
};

/**
 * Reads the mode and the members.
 *
 * @param device a bond, as cn_device_name_is_bond() says
 * @param errbuf [errlen] what is wrong, on failure; NULL if errlen is 0
 * @param ret    the bond; it has no members on failure
 * @return 0; -EINVAL
 * @role any
 */
CN_MUST_CHECK int cn_bond_args_read(
	const char *device, char *errbuf, uint32_t errlen, struct cn_bond_args *ret);

/**
 * Lists the cards of any port: the members of a bond, or else the device itself.
 *
 * @param device dpdk.port.device
 * @param ret    the cards; none if the bond is written wrongly
 * @role any
 */
void cn_bond_args_cards(const char *device, struct cn_bond_args *ret);

/* The next two assume the most of a bond whose members are not written. */

/** @return true if a card of the port reads and writes memory by itself. @role any */
bool cn_bond_args_has_hardware(const char *device);

/** @return how many cards a port has, each with queues of its own. @role any */
uint32_t cn_bond_args_n_cards(const char *device);

/**
 * Writes a bond as DPDK's driver wants it.
 *
 * @param device     a bond that cn_bond_args_read() accepts
 * @param member_key the driver's word for a member
 * @param ret        [cap] the device with its arguments
 * @role any
 */
void cn_bond_args_for_driver(const char *device, const char *member_key, char *ret, uint32_t cap);

/**
 * Checks that no card belongs to a bond and to anything else, or twice to one bond.
 *
 * @param devices [n] dpdk.port.device of each port
 * @param errbuf  [errlen] which card, on failure
 * @return 0; -EINVAL
 * @role any
 */
CN_MUST_CHECK int cn_bond_args_check_distinct(
	const char *const *devices, uint32_t n, char *errbuf, uint32_t errlen);

#endif
