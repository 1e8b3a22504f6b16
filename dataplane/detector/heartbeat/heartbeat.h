/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The failure detector's packets: the HEARTBEAT, and the notice that a daemon has ended. Each is a
 * HOLD CANCEL of a ring that does not exist, with a body, so Corosync nodes
 * ignore them silently and they need no port of their own. Decoders take either byte order. Pure.
 */
#ifndef CN_HEARTBEAT_H
#define CN_HEARTBEAT_H

#include "dataplane/totem/ring_id.h"
#include "dataplane/totem/wire_layout.h"
#include "rings/base/bits.h"
#include "rings/base/limits.h"
#include "rings/base/verdict.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

/** `encapsulated` of a JOIN or MERGE DETECT whose sender sends heartbeats. */
enum cn_detector_mark {
	CN_MARK_HEARTBEATS = 0x10,
	CN_MARK_CHOSEN =
		0x11 /**< and the JOIN proposes exactly the nodes that its detector chose */
};

/** Groups of settings that all nodes should share. A heartbeat has a digest of each. */
#define CN_HEARTBEAT_DIGESTS 12u
/** So many of them, from the first, describe the node list. */
#define CN_HEARTBEAT_LIST_DIGESTS 2u

/** Most paths whose loss one heartbeat reports: the worst, so that it fits a narrow path. */
#define CN_HEARTBEAT_LOSSES_MAX 16u
/** Longest heartbeat. An entry takes 6 bytes if its id is at most 127 above the one before. */
#define CN_HEARTBEAT_MAX (127u + 10u * CN_NODES_MAX + 3u * CN_HEARTBEAT_LOSSES_MAX)
/** Length of the notice that a daemon has ended. */
#define CN_ENDED_LEN (CN_WIRE_HOLD_CANCEL_LEN + 9u)

/** What one node says of another. HEARD without UNICAST: a silent member stays; see indirect.h. */
enum cn_path_flag {
	CN_PATH_UNICAST = 0x1,  /**< its unicast packets arrive */
	CN_PATH_HEARD = 0x2,    /**< so do its multicast packets, if the transport uses any */
	CN_PATH_ACCEPTED = 0x4, /**< and it may be in a ring with the sender */
	CN_PATH_CHOSEN = 0x8,   /**< it is in the ring that the sender wants */
	CN_PATH_HELD = 0x10,    /**< it is heard, but has to wait because it was lost too often */
	CN_PATH_OTHER_NODES = 0x20, /**< its node list differs; for nodes that it does not list */
	CN_PATH_OVERDUE = 0x40,     /**< this heartbeat does not renew its lease; see lease.h */
	CN_PATH_EXPIRED = 0x80 /**< the sender lacks its lease, and needs leases for a quorum */
};

/** A round-trip time that is too long to be told [us]. */
#define CN_PATH_RTT_SLOW UINT16_MAX

/** One cell of the matrix: what the row's node says of the column's. */
struct cn_path {
	uint8_t flags;    /**< enum cn_path_flag */
	uint8_t loss_pct; /**< share of its recent heartbeats that did not reach the row's node */
	uint16_t rtt_us;  /**< 0: not measured; saturates */
	uint16_t mtu; /**< longest datagram payload that reaches it; 0: the path is not narrow */
};

enum cn_heartbeat_flag {
	CN_HEARTBEAT_MULTICAST = 0x1,  /**< this copy was sent by multicast */
	CN_HEARTBEAT_PERIODIC = 0x2,   /**< it was sent because the interval had passed */
	CN_HEARTBEAT_AGREED = 0x4,     /**< all nodes that the sender chose have chosen the same */
	CN_HEARTBEAT_QUORATE = 0x8,    /**< its ring has quorum, and is not about to end */
	CN_HEARTBEAT_TRAILER = 0x10,   /**< `beat` and the losses follow */
	CN_HEARTBEAT_ASKS = 0x20,      /**< for a heartbeat at once, since a lease runs out */
	CN_HEARTBEAT_WITHDRAWN = 0x40, /**< it has lost its leases, and is giving its quorum up */
	CN_HEARTBEAT_HUNG = 0x80,      /**< its control thread hangs, so it can form no ring */
	CN_HEARTBEAT_TIE_BREAKER = 0x100,     /**< half of the votes are a quorum with the sender */
	CN_HEARTBEAT_CHOICE_WINS_TIE = 0x200, /**< its choice has such a node */
	CN_HEARTBEAT_LIST_HASH = 0x400, /**< that ends the trailer: the sender reads compact rows */
	CN_HEARTBEAT_COMPACT =
		0x800 /**< the row is compact; needs the two flags for its list_hash */
};

/** The top bits of the flags: in how many tenths of its time the sender's poll thread stalls. */
#define CN_HEARTBEAT_STALL_SHIFT 12u

/** @return that share [%]. @role any */
static inline uint32_t cn_heartbeat_stalled_percent(uint16_t flags)
{
	return 10 * CN_MIN((uint32_t)flags >> CN_HEARTBEAT_STALL_SHIFT, 10u);
}

/** What a node hears of other rings with quorum; see choice/rival.h. */
enum cn_rival {
	CN_RIVAL_NONE,
	CN_RIVAL_HEARD,
	CN_RIVAL_LASTING, /**< for longer than a merge takes, and it ranks below the node's ring */
	CN_RIVAL_PREVAILS /**< likewise, and it ranks above */
};

/** What a node says of watchers' probes; see controlplane/host/watcher/watch_probes.h. */
enum cn_watch_flag {
	CN_WATCH_WANTS_PROBES = 0x2, /**< a notice would save its ring the patience */
	CN_WATCH_SENDS_PROBES = 0x4, /**< its daemon was to start a watcher */
	CN_WATCH_USES_LINKS = 0x8    /**< its kernel can send to the ring's own addresses */
};

/** What a heartbeat says of its sender. */
struct cn_heartbeat_head {
	uint32_t nodeid;
	uint64_t incarnation; /**< differs at each start of the daemon; not 0 */
	uint32_t seq;         /**< counts its heartbeats; wraps */
	uint16_t flags;       /**< enum cn_heartbeat_flag */
	uint16_t beat;        /**< counts its periodic heartbeats; wraps */
	uint32_t votes;
	uint32_t choice_votes, choice_present; /**< the rank of its choice; see struct cn_clique */
	struct cn_ring_id ring;                /**< that it installed last; rep 0: none */
	uint32_t paused_ms;  /**< how long it was not scheduled, if that was lately; else 0 */
	uint64_t quorum_seq; /**< of its last ring that may have had quorum; in the trailer */
	uint32_t needed; /**< votes that it takes for a quorum; in the trailer, and 0 without one */
	bool tentative;  /**< it has agreed, but not decided (choose.c); in the trailer */
	bool reports_quorum; /**< even if its ring has ended; in the trailer */
	uint64_t config_version;
	uint16_t digest[CN_HEARTBEAT_DIGESTS];
	uint32_t list_hash; /**< of the ids of its configured nodes; 0: it reads no compact rows */

	/* In the trailer. */
	bool suspended;       /**< despite `reports_quorum`, its clients are told "no quorum" */
	bool can_yield;       /**< all members of its ring yield to a rival that prevails */
	bool ring_claims;     /**< a member tells its clients that this ring has quorum */
	enum cn_rival rival;  /**< the strongest that it hears itself */
	uint32_t patience_ms; /**< for which its settings keep a silent member */
	bool grants_patience; /**< its leases last as long; a daemon without it is too old */
	uint8_t watch;        /**< enum cn_watch_flag */
};

/** @return true if the sender tells its clients that it has quorum. @role any */
static inline bool cn_heartbeat_claims_quorum(const struct cn_heartbeat_head *h)
{
	return h->reports_quorum && !h->suspended;
}

/** @return true if the sender differs from these digests in more than its node list. @role any */
static inline bool cn_heartbeat_settings_differ(
	const struct cn_heartbeat_head *h, const uint16_t digest[CN_HEARTBEAT_DIGESTS])
{
	return memcmp(&h->digest[CN_HEARTBEAT_LIST_DIGESTS], &digest[CN_HEARTBEAT_LIST_DIGESTS],
		       (CN_HEARTBEAT_DIGESTS - CN_HEARTBEAT_LIST_DIGESTS) * sizeof digest[0]) != 0;
}

/** @return true if the nodes outside the sender's choice are to give way to it. @role any */
static inline bool cn_heartbeat_is_decided(const struct cn_heartbeat_head *h)
{
	return (h->flags & CN_HEARTBEAT_AGREED) != 0 && !h->tentative;
}

/**
 * A compact row is for a node with the same `list_hash`. It has a path for each configured node, so
 * `node` is unused, and of round-trip times only CN_PATH_RTT_SLOW. Equal neighbours travel as one
 * run, which makes its length depend on the faults and not on the nodes.
 */
struct cn_heartbeat {
	struct cn_heartbeat_head head;
	uint32_t n;                  /**< other nodes that it hears, at least in part */
	uint32_t node[CN_NODES_MAX]; /**< [n] strictly ascending from 1 */
	struct cn_path path[CN_NODES_MAX];
	uint64_t row_hash; /**< set by the decoder: equal for equal compact rows; 0: not compact */
};

/** No daemon has this incarnation, so a notice of it ends none. It is a watcher's probe. */
#define CN_ENDED_PROBE 0u

/** The daemon of a node has ended. */
struct cn_ended {
	uint32_t nodeid;
	uint64_t incarnation;
	bool clean; /**< it was told to; the notice is its own */
};

/** @return which of the detector's packets this is; 0: none of them. @role any */
static inline uint8_t cn_heartbeat_kind(const uint8_t *data, size_t len)
{
	enum cn_packet_class c = cn_packet_classify(data, len);
	bool ours =
		len >= CN_WIRE_HOLD_CANCEL_LEN && (c == CN_CLASS_LIVENESS || c == CN_CLASS_PATH);

	return ours ? data[CN_PACKET_KIND_AT] : 0;
}

/**
 * Decodes a heartbeat. Trailing bytes are ignored.
 *
 * @param ret undefined unless the result is CN_OK
 * @return CN_OK; CN_DROP_SHORT; CN_DROP_COUNT above CN_NODES_MAX entries; CN_DROP_FIELD for ids
 *         that do not rise, incarnation 0, a wrong loss or run; CN_DROP_TYPE; those of
 * cn_wire_header_decode()
 * @role any
 */
CN_MUST_CHECK enum cn_verdict cn_heartbeat_decode(
	const void *data, size_t len, struct cn_heartbeat *ret);

/** Encodes a heartbeat into dst[CN_HEARTBEAT_MAX]. @return its length [bytes] @role any */
uint32_t cn_heartbeat_encode(const struct cn_heartbeat *m, void *dst);

/** Decodes the notice. @return CN_OK; CN_DROP_SHORT; CN_DROP_TYPE; the header's @role any */
CN_MUST_CHECK enum cn_verdict cn_ended_decode(const void *data, size_t len, struct cn_ended *ret);

/** Encodes the notice into dst[CN_ENDED_LEN]. @role any */
void cn_ended_encode(const struct cn_ended *m, void *dst);

#endif
