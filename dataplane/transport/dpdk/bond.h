/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A port that is a bond of cards. DPDK's bonding driver chooses the member for each frame, polls
 * links that have no interrupt, and speaks LACP. This unit does what the driver leaves to the
 * application. The driver is one of DPDK's plug-ins and may be missing, so it is not linked: its
 * functions are looked up when a bond is opened.
 */
#ifndef CN_BOND_H
#define CN_BOND_H

#include "dataplane/transport/dpdk/bond_args.h"
#include "dataplane/transport/dpdk/card.h"

#include <rte_ethdev.h>
#include <rte_version.h>

/** The driver's word for a member, in its arguments and in the names of its functions. */
#if RTE_VERSION >= RTE_VERSION_NUM(23, 11, 0, 0)
#define CN_BOND_MEMBER "member"
#else
#define CN_BOND_MEMBER "slave"
#endif

struct cn_bond_lacp; /* bond.c */

/** The functions of rte_eth_bond.h and rte_eth_bond_8023ad.h that are used. */
struct cn_bond_calls {
	int (*mode_get)(uint16_t bond);
	int (*primary_get)(uint16_t bond);
	int (*primary_set)(uint16_t bond, uint16_t member);
	int (*members_get)(uint16_t bond, uint16_t *ret, uint16_t cap);
	int (*active_members_get)(uint16_t bond, uint16_t *ret, uint16_t cap);
	int (*member_add)(uint16_t bond, uint16_t member);
	int (*member_remove)(uint16_t bond, uint16_t member);
	int (*member_info)(uint16_t bond, uint16_t member, struct cn_bond_lacp *ret);
};

struct cn_bond {
	struct cn_bond_calls call;
	uint32_t mode;
	uint32_t n_named;     /**< the first so many cards were probed for the port */
	int preferred;        /**< DPDK's number of the member that `primary=` names; -1: none */
	bool has_set_primary; /**< the driver has been told a primary, and never forgets that */
	/** Changes of the members that carry frames. The thread that drives the device writes, and
	 * the poll core reads; atomic. */
	uint64_t path_changes;
	uint64_t announced; /**< the poll core has announced the port after so many of them */
	/* The rest belongs to the thread that drives the device. */
	uint64_t serve_tsc; /**< next cn_bond_serve() */
	uint32_t carriers;  /**< a bit for each card that carried frames at the last one */
};

/**
 * Makes the driver take its members, and lists them as the port's cards.
 *
 * @param p        port whose device is a bond, not started; its cards are the named members
 * @param errbuf   [errlen] what is wrong, on failure
 * @param ret_info what all members offer
 * @return 0; -errno
 * @role control
 */
CN_MUST_CHECK int cn_bond_open(
	struct cn_dpdk_port *p, char *errbuf, uint32_t errlen, struct rte_eth_dev_info *ret_info);

/** @return memory that the driver may take for the LACP of any port's device [bytes]. @role any */
uint64_t cn_bond_lacp_bytes(const char *device);

/**
 * Checks that there is memory for LACP. The driver makes a pool and two rings when a member's link
 * first comes up, and aborts the process if it cannot.
 *
 * @param ports  [n] ports of any kind; the bonds among them have passed cn_bond_open()
 * @param errbuf [errlen] what is wrong, on failure
 * @return 0; -ENOMEM
 * @role control
 */
CN_MUST_CHECK int cn_bond_check_memory(
	const struct cn_dpdk_port *ports, uint32_t n, char *errbuf, uint32_t errlen);

/**
 * Does what is due on the data path, and hands members over for their resets. It sets p->paused
 * while the bond has no member.
 *
 * @param tsc now, at or after p->bond.serve_tsc
 * @role data, or the port's own thread
 */
void cn_bond_serve(struct cn_dpdk_port *p, uint64_t tsc);

/**
 * Sets card->is_missed if a member has had a link for a while that the driver has not noticed.
 *
 * @param has_link what the card itself says
 * @role control, or helper; one at a time
 */
void cn_bond_note_link(const struct cn_dpdk_port *p, struct cn_card *card, bool has_link);

/**
 * Publishes the state of the members, and logs its changes.
 *
 * @return true if a member carries frames
 * @role control, or helper; one at a time
 */
bool cn_bond_ask_members(struct cn_dpdk_port *p);

/** Takes a member out of the running bond. A burst may still be using it. @role helper */
void cn_bond_remove(struct cn_dpdk_port *p, const struct cn_card *card);

/**
 * Puts a stopped member back into the running bond, which starts it.
 *
 * @return 0; -errno
 * @role helper
 */
CN_MUST_CHECK int cn_bond_add(struct cn_dpdk_port *p, const struct cn_card *card);

/** Puts a member whose reset has not ended back into an application's stopped bond. @role control
 */
void cn_bond_give_back(struct cn_dpdk_port *p, const struct cn_card *card);

#endif
