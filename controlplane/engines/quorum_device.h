/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The keys by which the quorum provider reports on the quorum device, for the daemon's status.
 */
#ifndef CN_QUORUM_DEVICE_H
#define CN_QUORUM_DEVICE_H

/** u32: enum cn_device_state of this node. */
#define CN_KEY_DEVICE_STATE "runtime.coronet.votes.device_state"
/** String: the other members that lack the device's vote, as ids with a blank before each. */
#define CN_KEY_LACKING_DEVICE "runtime.coronet.votes.lacking_device"

/** What a node has of the quorum device. The numbers are published. */
enum cn_device_state {
	CN_DEVICE_NONE,         /**< none is configured */
	CN_DEVICE_UNREGISTERED, /**< its program has not attached */
	CN_DEVICE_SILENT,       /**< its program has stopped polling */
	CN_DEVICE_NO_VOTE,      /**< its program polls, and casts no vote */
	CN_DEVICE_VOTES,
	CN_DEVICE_N
};

#endif
