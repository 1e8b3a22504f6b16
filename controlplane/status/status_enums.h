/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The enums of struct cn_status for quorum, the window and error counters. Included by status.h,
 * whose rules for changes hold here too.
 */
#ifndef CN_STATUS_ENUMS_H
#define CN_STATUS_ENUMS_H

enum cn_status_quorum {
	CN_STATUS_QUORUM_NO,
	CN_STATUS_QUORUM_YES,
	CN_STATUS_QUORUM_UNCOUNTED, /**< no quorum provider is configured: always quorate */
	CN_STATUS_QUORUM_N
};

/** What limits the window. */
enum cn_status_bound {
	CN_STATUS_BOUND_PENDING,  /**< the members have not agreed on a window yet */
	CN_STATUS_BOUND_CONFIG,   /**< totem.window_size */
	CN_STATUS_BOUND_COROSYNC, /**< Corosync's default, as a member has announced nothing */
	CN_STATUS_BOUND_OFFER,    /**< the largest window that this node offers */
	CN_STATUS_BOUND_BUFFER,   /**< the smallest receive buffer of a member */
	CN_STATUS_BOUND_N
};

/** What an error counter indicates. */
enum cn_status_error {
	CN_STATUS_ERROR_DROPPED,
	CN_STATUS_ERROR_LATE,
	CN_STATUS_ERROR_PAUSED,
	CN_STATUS_ERROR_BROKEN,
	CN_STATUS_ERROR_CLIENTS,
	CN_STATUS_ERROR_MISSED,
	CN_STATUS_ERROR_N
};

/** What a counter of dropped packets shows of their senders. */
enum cn_status_sender {
	CN_STATUS_SENDER_UNKNOWN,
	CN_STATUS_SENDER_REFUSED,  /**< their packets arrive, with a wrong address or protocol */
	CN_STATUS_SENDER_OTHER_KEY /**< the same; another key would explain it */
};

/** Whether data to a node is encrypted with AES-GCM, and if not, why. */
enum cn_status_gcm {
	CN_STATUS_GCM_OFF, /**< coronet.crypto_gcm is off here, or it is the local node */
	CN_STATUS_GCM_ACTIVE,
	CN_STATUS_GCM_PENDING,  /**< it is not reached, or its answer is under way */
	CN_STATUS_GCM_DECLINED, /**< it lacks the setting */
	CN_STATUS_GCM_COROSYNC,
	CN_STATUS_GCM_NO_CIPHER, /**< totem.crypto_cipher is none here */
	CN_STATUS_GCM_N
};

#endif
