/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tests the path of the watchers' notices before a crash needs it.
 *
 * A probe is a notice for the incarnation CN_ENDED_PROBE. The watcher sends it like the real one,
 * and the peer passes it as far as its failure detector, which only counts it. Whatever would stop
 * the notice therefore stops the probe: a firewall, a dead watcher, an outdated key or address.
 *
 * A node gets probes only while its heartbeats ask for them. A ring with Corosync's patience
 * does not, because a notice saves it no time.
 *
 * A node misses probes only from a member that it hears, whose heartbeats announce a watcher, and
 * whose notice has an address to go to. Any other silence would be no evidence of a fault.
 *
 * The wait is counted in looks at a running detector, and not in time. So a pause of this node, in
 * which it could not receive, is not blamed on the others.
 */
#ifndef CN_WATCH_PROBES_H
#define CN_WATCH_PROBES_H

#include "controlplane/host/watcher/watcher.h"
#include "controlplane/status/status.h"
#include "dataplane/detector/snapshot.h"

/** Zeroed: nothing is known. */
struct cn_watch_probes {
	uint32_t n_unsent; /**< seconds since this node's last probes */
	cn_ns looked_at;   /**< the time of the last snapshot that was judged */
	uint32_t n;
	struct cn_watch_probes_peer {
		uint32_t id;
		uint64_t incarnation;
		uint16_t n_probes; /**< the detector's count at the last look */
		uint32_t n_silent; /**< looks since that has changed */
		bool is_missed;    /**< which has been logged */
	} peer[CN_NODES_MAX];      /**< [n] those that are to send probes, by ascending id */
};

/** Each second: has the watcher probe the members that ask for it, if that is due. @role control */
void cn_watch_probes_send(struct cn_watch_probes *p, const struct cn_snapshot *snapshot,
	const struct cn_status *s, struct cn_watcher *w);

/**
 * At least each second: logs whose probes have stopped or returned, and fills s->unwatched.
 *
 * @param s has the ring's members
 * @role control
 */
void cn_watch_probes_look(struct cn_watch_probes *p, const struct cn_snapshot *snapshot,
	const struct cn_conf *conf, struct cn_status *s);

#endif
