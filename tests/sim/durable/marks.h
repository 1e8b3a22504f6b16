/* SPDX-License-Identifier: BSD-3-Clause */
/* What a swarm of durable replicas has to cover. */
#ifndef CN_SIM_DURABLE_MARKS_H
#define CN_SIM_DURABLE_MARKS_H

/** X(name, what has happened): all must occur in a swarm; the last three only in a long one. */
/* clang-format off */
#define MARKS(X) \
	X(ACKED, "writes acknowledged") \
	X(RESENT, "writes sent again") \
	X(READ, "reads answered") \
	X(ELECTED, "epochs begun, by replica") \
	X(DIRECT, "of those, direct ones") \
	X(MODE_CHANGE, "changes of mode with open writes") \
	X(RETRANSMIT, "datagrams retransmitted") \
	X(SKIP, "followers that fell behind the sequencer's buffer") \
	X(OVERTAKEN, "ticks in which a message waited for its election") \
	X(MAJORITY, "replicas that failed beside a working majority and a stalled ring") \
	X(HANDED_OVER, "sequencers that handed over") \
	X(CHOSEN, "sequencers that an administrator chose") \
	X(TRUNCATED, "logs truncated") \
	X(FETCHED, "entries fetched from a peer") \
	X(SNAPSHOT, "own snapshots") \
	X(REUSED, "segments reused") \
	X(TRANSFER, "snapshots fetched from a peer") \
	X(TRANSFER_LOST, "transfers given up") \
	X(REATTACHED, "replicas that joined again with open writes") \
	X(TORN, "processes ended within a request to the store") \
	X(BLACKOUT, "power failures of all nodes") \
	X(DISK_FAILED, "requests that met damage or an I/O error") \
	X(DISK_FULL, "requests that met a full disk") \
	X(REPAIRED, "marks cleared") \
	X(ADDED, "offers of a larger set") \
	X(REMOVED, "offers of a smaller set") \
	X(CREATED, "groups begun from a brought state") \
	X(GROWN, "starts of an empty spare that only its node's memory keeps from founding") \
	X(UNMOUNTED, "runs that ended with a recorded group's storage missing") \
	X(CALLBACK, "callbacks that failed") \
	X(WRONG_CLOCK, "writes applied beside a wrong clock") \
	X(REVIVED, "runs that needed their hung and retired replicas back") \
	X(RECOVERED, "recoveries") \
	X(REPLACED, "replicas that ended beside their successor") \
	X(STOPPED, "stops that ok-to-stop allowed") \
	X(NOT_STOPPED, "stops that it refused") \
	X(SLOW, "runs whose disks all became slower than the timeout") \
	X(STATE_LOST, "programs that lost their own state") \
	X(EQUAL, "replicas that a check found equal amid faults") \
	X(OMITTED, "replicas that a check could not compare") \
	X(NAMED, "differences that were named, outlasted a restart, and were repaired") \
	X(MINORITY_STOPPED, "stops of a minority beside faulty programs") \
	X(SMALL_DISKS, "refills during which disks without room for a snapshot went on") \
	X(SHORTAGE_OVER, "rounds of writes that were judged after a shortage of disk space") \
	X(SHORTAGE_RESTART, "restarts during a shortage that had to leave a replica serving") \
	X(CONVERGED, "runs that ended with all replicas equal and writing") \
	X(UNKNOWN, "writes reported as unknown after a snapshot") \
	X(ROLLBACK, "runs with a reported loss, without syncs") \
	X(WAITED, "runs that needed a recovery, with too many replicas marked")
/** The same for sim_service; the last three only in a long swarm. */
#define SERVICE_MARKS(X) \
	X(DONE, "requests done") \
	X(ANSWERED, "queries answered") \
	X(TIMER, "timers fired") \
	X(CANCELLED, "timers cancelled") \
	X(FOLLOWED, "writes followed") \
	X(RESULT, "results that subscribers have got") \
	X(BEHIND, "subscribers that were too far behind") \
	X(MIRRORED, "snapshots that a mirror has received") \
	X(FAILOVER, "connections that failed with open calls") \
	X(PAUSED, "polls of clients whose replica had asked for a pause") \
	X(VOID, "processes that knew of void entries") \
	X(RESUMED, "sessions resumed") \
	X(UPGRADED, "runs that ended at version 2") \
	X(PUT_BACK, "old programs that were put back before the upgrade") \
	X(OUT_OF_RANGE, "replicas that ended at a version that they lack") \
	X(HALTED, "upgrades without a version that halted at their first node") \
	X(TWO_FAULTY, "runs in which two faulty builds among five stayed barred") \
	X(TRUSTED, "runs with stray bytes in replies, whose replicas were trusted again") \
	X(CLOSED, "sessions closed") \
	X(EXPIRED, "sessions expired") \
	X(OVERFLOW, "sessions that ended with too many unread replies") \
	X(REVOKED, "sessions revoked") \
	X(TRIMMED, "followers whose writes were trimmed")
/* clang-format on */

#define MARK_ENUMERATOR(name, text) MARK_##name,
enum mark { MARKS(MARK_ENUMERATOR) N_MARKS, SERVICE_MARKS(MARK_ENUMERATOR) N_ALL_MARKS };

#define N_RARE_MARKS 3u

#endif
