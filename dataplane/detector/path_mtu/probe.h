/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Measures the paths from this node to those whose heartbeats it hears: their round-trip time, and
 * the longest packet that they carry. For the detector's own files; path_mtu.h has the results.
 *
 * A round is a padded PROBE and a short PROBE ASK behind it. The answer names the longest probe
 * of the search that has arrived, so one that was overtaken counts in the next round. A round
 * without an answer shows nothing, so a paused or distant node is never taken for a narrow path.
 */
#ifndef CN_PROBE_H
#define CN_PROBE_H

#include "dataplane/detector/path_mtu/mtu_search.h"
#include "dataplane/detector/path_mtu/path_wire.h"
#include "rings/base/time.h"

struct cn_detector;

/** The path to one node. All zero: nothing is known. */
struct cn_probe_path {
	struct cn_mtu_search search;
	bool begun;            /**< a search was begun since the node is heard */
	bool multicast;        /**< its probes go by multicast, as the frames that got stuck did */
	uint32_t search_id;    /**< names the search in its packets */
	uint32_t round;        /**< that awaits its answer */
	uint32_t their_search; /**< of the node's last probe to us */
	uint16_t their_len;    /**< the longest probe of that search */
	cn_ns sent_at;         /**< of our round; 0: no search runs */
	cn_ns given_up_at; /**< `sent_at` of a search that timed out; a late answer is still timed
			    */
	cn_ns timeout_ns;  /**< after which it is repeated */
	cn_ns rtt_ns;      /**< 0: not measured */
};

/** All paths. */
struct cn_probes {
	uint32_t longest;    /**< packet that this node sends [bytes]; 0: nothing is probed */
	uint32_t round;      /**< the last one's number */
	uint32_t turn;       /**< counts the periodic checks; selects the node */
	uint32_t rest;       /**< intervals to wait, after a long probe */
	uint32_t ring_mtu;   /**< least `mtu` in the matrix among members and chosen nodes */
	uint32_t any_mtu;    /**< the same among all nodes */
	uint32_t search_mtu; /**< least cn_mtu_search_so_far(); all three: UINT32_MAX if none */
	cn_ns due_at;        /**< a round times out; CN_NEVER: none runs */
	uint8_t bytes[CN_FRAME_MAX]; /**< a probe; only its header is ever written */
};

/** Prepares zeroed memory. @role control */
void cn_probe_init(struct cn_probes *all);

/** The matrix or the proposal has changed: probes new nodes, updates the limits. @role owner */
void cn_probe_update(struct cn_detector *d, cn_ns now);

/** A periodic heartbeat is being sent: checks the path whose turn it is. @role owner */
void cn_probe_periodic(struct cn_detector *d, cn_ns now);

/** Repeats the rounds that have timed out, and sets `due_at` and `search_mtu`. @role owner */
void cn_probe_on_time(struct cn_detector *d, cn_ns now);

/** One of the three probe packets. @return CN_OK; CN_DROP_SOURCE; the decoder's @role owner */
enum cn_verdict cn_probe_on_packet(
	struct cn_detector *d, const uint8_t *data, uint32_t len, cn_ns now);

#endif
