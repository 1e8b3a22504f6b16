/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The timers of a durable replica `d`. Each is a share of `first_timeout`, so that the simulator
 * can scale them together; the comments have the times for libcoronet's 1 s. Many grow with the
 * disks' syncs (health.c). host.h has the delays of ACKs and records, and service/times.h those
 * of clients.
 */
#ifndef CN_DURABLE_TIMES_H
#define CN_DURABLE_TIMES_H

#define CN_TIME_SHARE(d, numerator, denominator) \
	((d)->host.limits.first_timeout * (numerator) / (denominator))

/* Elections. */

/** Without progress for so long, an epoch ends: 1 s. */
#define CN_TIME_ELECTION(d) CN_TIME_SHARE(d, 1, 1)
/** That timeout doubles up to 8 s. */
#define CN_TIME_ELECTION_MAX(d) CN_TIME_SHARE(d, 8, 1)
/** A process that finds it passed by 250 ms has not run, and reads its events for as long. */
#define CN_TIME_OVERSLEPT(d) CN_TIME_SHARE(d, 1, 4)
/** A voter waits so long for members that have just joined: 500 ms. */
#define CN_TIME_HEAR_MEMBERS(d) CN_TIME_SHARE(d, 1, 2)
/** A created directory waits 15 s for them where another group is known. */
#define CN_TIME_HEAR_OTHER_GROUP(d) CN_TIME_SHARE(d, 15, 1)
/** A replica that has not served for 2 s may replace an epoch without a time. */
#define CN_TIME_UNDATED_EPOCH(d) CN_TIME_SHARE(d, 2, 1)
/** A change of the voters that is not asked for again is forgotten after 3 s. */
#define CN_TIME_ADMIN_REQUEST(d) CN_TIME_SHARE(d, 3, 1)
/** The first wait for a donor's entries: 250 ms. */
#define CN_TIME_FETCH(d) CN_TIME_SHARE(d, 1, 4)

/* Direct epochs. */

/** Between pings to the sequencer while an own write or read is open: 6 ms. */
#define CN_TIME_PING_WAITING(d) CN_TIME_SHARE(d, 1, 160)
/** Between them otherwise: 250 ms. */
#define CN_TIME_PING_IDLE(d) CN_TIME_SHARE(d, 1, 4)
/** After 4 s with a working sequencer, the pings have their first pace again. */
#define CN_TIME_TRUST(d) CN_TIME_SHARE(d, 4, 1)
/** The only writer takes over from an idle sequencer after 62 ms. */
#define CN_TIME_TAKEOVER(d) CN_TIME_SHARE(d, 1, 16)
/** The longest pause between two retransmits of a stream: 250 ms. */
#define CN_TIME_PROBE_MAX(d) CN_TIME_SHARE(d, 1, 4)
/** Over 250 ms the sequencer measures whether a slow peer gains. */
#define CN_TIME_THROTTLE_PERIOD(d) CN_TIME_SHARE(d, 1, 4)
/** Reports of a peer whose stream has stalled count once in 500 ms. */
#define CN_TIME_STALL_REPORT(d) CN_TIME_SHARE(d, 1, 2)
/** The first fallback to ordered epochs lasts 30 s. */
#define CN_TIME_FALLBACK_MIN(d) CN_TIME_SHARE(d, 30, 1)
/** The longest lasts 32 minutes. */
#define CN_TIME_FALLBACK_MAX(d) CN_TIME_SHARE(d, 1920, 1)

/* The disk and the program. */

/** Between checks of an idle directory: 1 s. */
#define CN_TIME_DISK_CHECK(d) CN_TIME_SHARE(d, 1, 1)
/** The first pause after a failed request: 62 ms. */
#define CN_TIME_DISK_RETRY(d) CN_TIME_SHARE(d, 1, 16)
/** A failure that has set no mark needs no repair, and counts for 60 s. */
#define CN_TIME_DISK_FAILURE(d) CN_TIME_SHARE(d, 60, 1)
/** A request that has been open for 250 ms is reported. */
#define CN_TIME_DISK_WAIT(d) CN_TIME_SHARE(d, 1, 4)
/** Syncs of 100 ms are worth a warning, if a peer's are far shorter. */
#define CN_TIME_SYNC_SLOW(d) CN_TIME_SHARE(d, 1, 10)
/** A sync lengthens timeouts as one of at most 8 s, so that a hung disk delays nothing for good. */
#define CN_TIME_SYNC_MAX(d) CN_TIME_SHARE(d, 8, 1)
/** A replica that is 1 s behind the commits, or its disk, is no copy. */
#define CN_TIME_KEEP_UP(d) CN_TIME_SHARE(d, 1, 1)
/** The first pause after a failed callback or snapshot: 125 ms. */
#define CN_TIME_CALLBACK_RETRY(d) CN_TIME_SHARE(d, 1, 8)
/** A snapshot waits at most 5 s for its claim, since a peer that has one may hang. */
#define CN_TIME_CLAIM(d) CN_TIME_SHARE(d, 5, 1)
/** A snapshot that has filled the disk is retried after 5 minutes, even with no more room. */
#define CN_TIME_FULL_RETRY(d) CN_TIME_SHARE(d, 300, 1)
/** A callback that is not called again counts as failing for 30 s. */
#define CN_TIME_CALLBACK_FAILURE(d) CN_TIME_SHARE(d, 30, 1)
/** A tick applies for 1 ms. */
#define CN_TIME_APPLY_SLICE(d) CN_TIME_SHARE(d, 1, 1000)
/** A service whose own write or read has not moved for 500 ms does not serve. */
#define CN_TIME_STUCK(d) CN_TIME_SHARE(d, 1, 2)
/** A replica that has started waits 5 s for its peers' hashes of replies and timers. */
#define CN_TIME_COMPARE_REPLIES(d) CN_TIME_SHARE(d, 5, 1)

/* Wall clocks. */

/** An entry gets the own clock's time if that is within 1 s of the majority's. */
#define CN_TIME_CLOCK_TRUSTED(d) CN_TIME_SHARE(d, 1, 1)
/** A skew of 2 s is a warning. */
#define CN_TIME_CLOCK_SKEW(d) CN_TIME_SHARE(d, 2, 1)
/** A clock that is 10 s behind the log loses a tie. */
#define CN_TIME_CLOCK_BEHIND(d) CN_TIME_SHARE(d, 10, 1)

#endif
