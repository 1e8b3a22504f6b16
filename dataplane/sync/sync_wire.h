/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What synchronization sends through the ring: service lists and barriers (group "sync", as
 * Corosync has them) and the announcement by which Coronet nodes know each other (group "a", a
 * service that Corosync drops silently). Called by the ordered half of sync and by its control
 * half. Pure.
 *
 * A barrier or list with the current ring id that arrives after the synchronization has ended
 * crashes a Corosync node, so callers send exactly one list per ring and one barrier per service.
 */
#ifndef CN_SYNC_WIRE_H
#define CN_SYNC_WIRE_H

#include "dataplane/sync/exec_wire.h"
#include "dataplane/totem/ring_id.h"
#include "rings/base/bits.h"
#include "rings/base/verdict.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define CN_SYNC_WIRE_BARRIER_LEN  32u
#define CN_SYNC_WIRE_BUILD_LEN    552u
#define CN_SYNC_WIRE_ANNOUNCE_LEN 48u
/** Places in a service list. */
#define CN_SYNC_WIRE_PLACES 128u
/** Function of service CN_EXEC_CORONET that carries the announcement. */
#define CN_SYNC_WIRE_FN_ANNOUNCE 0u
/** Function of that service for the control plane itself: a question about the configuration. */
#define CN_SYNC_WIRE_FN_AGREE 2u
/** Version of the announcement that is sent. */
#define CN_SYNC_WIRE_ANNOUNCE_VERSION 2u

/** @return true for a message that goes to the control plane itself, not to an engine. @role any */
static inline bool cn_sync_wire_is_for_daemon(uint32_t service, uint32_t function)
{
	return service == CN_EXEC_CORONET &&
	       (function == CN_SYNC_WIRE_FN_ANNOUNCE || function == CN_SYNC_WIRE_FN_AGREE);
}

/** Kind of a message of group "sync": its bare id. */
enum cn_sync_kind { CN_SYNC_BARRIER = 0, CN_SYNC_BUILD = 1 };

/** A message of group "sync". */
struct cn_sync_msg {
	enum cn_sync_kind kind;
	struct cn_ring_id ring; /**< counts only if it is the receiver's ring */
	uint64_t services;      /**< BUILD: bit s set = service s takes part; BARRIER: 0 */
};

/** What one Coronet node can do beyond Corosync. */
struct cn_announce {
	uint32_t version;   /**< of the sender's announcement, at least 1 */
	uint64_t features;  /**< bits; a ring does what all members have */
	uint32_t window;    /**< messages a rotation that it can take, at least 1 */
	uint32_t rx_frames; /**< frames that its receive buffer holds, at least 1 */
	uint32_t release;   /**< the sender's, as CN_RELEASE(); 0 in version 1 */
	uint32_t oldest;    /**< the oldest release that it accepts in its ring; likewise */
};

/**
 * Decodes a message of group "sync".
 *
 * @param msg     [len bytes] the message without its group prefix, any alignment
 * @param len     its true length [bytes]
 * @param foreign its sender has the other byte order
 * @param ret     the message
 * @return CN_OK; CN_DROP_BODY for a wrong length, more than CN_SYNC_WIRE_PLACES entries or a
 * service id that does not exist; CN_DROP_SERVICE for an unknown kind
 * @role any
 * @source Corosync 3.1.7 exec/sync.c, the barrier and service build messages
 */
CN_MUST_CHECK enum cn_verdict cn_sync_wire_decode(
	const void *msg, size_t len, bool foreign, struct cn_sync_msg *ret);

/**
 * Writes a barrier or service list in host order.
 *
 * @param m   the message; BUILD: services in ascending order of id
 * @param dst [cap bytes] where to
 * @param cap room [bytes], at least CN_SYNC_WIRE_BARRIER_LEN or CN_SYNC_WIRE_BUILD_LEN (asserted)
 * @return bytes written
 * @role any
 * @source Corosync 3.1.7 exec/sync.c, the barrier and service build messages
 */
size_t cn_sync_wire_encode(const struct cn_sync_msg *m, void *dst, size_t cap);

/**
 * Decodes an announcement: a message of group "a" whose header names CN_EXEC_CORONET and
 * CN_SYNC_WIRE_FN_ANNOUNCE.
 *
 * @param msg     [len bytes] the message with its executive header, any alignment
 * @param len     its true length [bytes]; a later version may be longer, what follows is ignored
 * @param foreign its sender has the other byte order
 * @param ret     the announcement
 * @return CN_OK, CN_DROP_BODY, CN_DROP_SERVICE for a header of anything else
 * @role any
 */
CN_MUST_CHECK enum cn_verdict cn_sync_wire_announce_decode(
	const void *msg, size_t len, bool foreign, struct cn_announce *ret);

/**
 * Writes an announcement with its executive header, in host order.
 *
 * @param m   the announcement, from version 2; no field that must be at least 1 is 0
 * @param dst [cap bytes] where to
 * @param cap room [bytes], at least CN_SYNC_WIRE_ANNOUNCE_LEN (asserted)
 * @return bytes written
 * @role any
 */
size_t cn_sync_wire_announce_encode(const struct cn_announce *m, void *dst, size_t cap);

#endif
