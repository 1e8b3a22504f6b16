/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A model of one quorum lease (dataplane/detector/choice/lease.c), in ticks of time. The holder has
 * quorum in an old ring. The grantor is a member of that ring, and installs a quorum without the
 * holder. Every set that could back the holder has such a node, so one pair stands for all.
 *
 * The choice of a ring is not modelled: each node takes any stance at any time. Any heartbeat may
 * be lost. A round trip takes less than a tick, and all of it is spent on the way to the holder.
 * A ring that is not the proposal never reports quorum, so Totem's failed list does not appear.
 * Further faults are switched on by name:
 *
 *   PAUSES    the holder is not scheduled, and a heartbeat waits in its receive queue
 *   ALONE     the grantor first installs a ring without quorum
 *   RESTARTS  the grantor's daemon restarts before it installs the quorum
 *   SLOW      a round trip takes up to half an interval more
 *   OUTSIDER  the grantor is no member of the old ring, or has given way
 *   MIXED     a node with a shorter patience may be proposed, or join the ring of the two
 *   MERGES    the holder is patient, and the grantor may install a ring with it again
 *   DEVICE    the holder has the votes with a quorum device's, and hears an outsider once an interval.
 *             That one may be in the grantor's new ring, or have a quorum that was forced by hand
 *
 * The holder reports quorum only within BOUND of running time since the grantor's. And it gives the
 * device's vote up only if the grantor has left: a ring that stays as it is ends no withdrawal.
 */

#define GRACE    1
#define INTERVAL (2 * GRACE)
#define TIMEOUT  6
#define SHORTER  4

#define SHORT_BOUND  (INTERVAL + GRACE)
#define LONG_BOUND   (TIMEOUT + SHORT_BOUND)
#define BOUND        (excepted -> LONG_BOUND : SHORT_BOUND)

/* WITHOUT names a rule to leave out. */
#define WAITING          1
#define WITHDRAWAL       2
#define FRESHNESS        3
#define RUNNING_TIME     4
#define SHORTENING       5
#define WAIVER           6
#define CROSSING         7
#define OLD_MEMBERS      8
#define OUTVOTING        9
#define CLAIM            10
#define LOST_CLAIM       11
#define MEMBERS_ONLY     12
#define MERGE_GRACE      13
#define MERGED_RING      14
#define DEVICE_VOTE      15
#define FORCED_QUORUM    16
#ifndef WITHOUT
#define WITHOUT 0
#endif
#define RULE(name) (WITHOUT != name)

#define MIN(a, b) ((a) < (b) -> (a) : (b))
#define MAX(a, b) ((a) > (b) -> (a) : (b))
#define LESS(t)   ((t) > 0 -> (t) - 1 : 0)

/* A node's stance on the other: it has decided on a ring without that one, is undecided and hears
 * but does not accept it, or chooses it. */
mtype = { DROPS, HEARS, CHOOSES, SHARED, MINORITY, FORMING, QUORUM, MERGED };

/* The grantor. */
mtype g_stance = CHOOSES, g_knows = CHOOSES; /* its own, and the holder's last that arrived */
mtype ring = SHARED;
byte unheard, granted = TIMEOUT; /* ticks since that arrival, and until the grant ends */
bool was_alone;
bool g_proposes_short, has_short_member;

/* The grantor's heartbeat that is under way. */
mtype m_stance; /* 0: there is none */
bool m_agreed, m_renews, m_late, m_queued;
bool m_outvotes, m_merged; /* it names a later quorum; it names the merged ring */

/* The holder. */
mtype h_stance = CHOOSES;
bool h_counted = true; /* the grantor's last heartbeat counted on the holder */
byte held = TIMEOUT - 1, unsent, unbacked;
bool waived, waiver_fresh, waiver_seen, paused;
byte merging; /* ticks until the grace period begins */

/* The quorum device, and the outsider. */
#ifdef DEVICE
bool has_device = true;
#else
bool has_device;
#endif
bool forced;     /* the outsider has had a later quorum without any member of the old ring */
byte untold;     /* ticks since its last heartbeat */

/* The observer. */
byte overlap;
bool outvoted; /* the grantor has had its quorum */
bool excepted; /* one of the cases in which docs/reference/fencing.md promises only the long bound */

#ifdef OUTSIDER
#define COUNTS(stance) (stance == CHOOSES || (stance == HEARS && RULE(LOST_CLAIM)))
#define WANTS(stance)  (stance == CHOOSES)
#define RETURNS        RULE(CLAIM)
#else
#define COUNTS(stance) (stance == CHOOSES || (stance == HEARS && (!was_alone || RULE(OLD_MEMBERS))))
#define WANTS(stance)  (stance != DROPS)
#define RETURNS        RULE(WAIVER)
#endif
#define LEASE          (has_short_member && RULE(SHORTENING) -> SHORTER : TIMEOUT)
#define GRANT          (has_short_member || (g_proposes_short && !RULE(MEMBERS_ONLY)) -> SHORTER : TIMEOUT)
#define IS_BOUND       (COUNTS(g_knows) && granted > 0)
#define HAS_LEFT       (ring == FORMING || ring == QUORUM)
#define IS_BACKED      (has_device || (WANTS(h_stance) && h_counted && !waived && held > 0))

/* cn_lease_permits() */
inline update_grant()
{
	granted = (COUNTS(g_stance) -> GRANT - MIN(unheard, GRANT) : granted);
	excepted = excepted || (HAS_LEFT && IS_BOUND && RULE(WAITING))
}

inline grantor_takes(stance)
{
	excepted = excepted || (g_stance == DROPS && HAS_LEFT);
	g_stance = stance;
	update_grant()
}

/* cn_lease_is_renewed() */
inline grantor_sends()
{
	m_stance = g_stance;
	m_agreed = g_stance == CHOOSES && g_knows == CHOOSES;
	m_renews = (unheard <= INTERVAL + 1 || !RULE(FRESHNESS)) &&
		   (!outvoted || !RULE(OUTVOTING));
#ifdef MERGES
	m_outvotes = outvoted;
	m_merged = ring == MERGED
#endif
}

/* update_hold() */
inline holder_takes(stance)
{
	h_stance = stance;
	waived = waived || (!WANTS(stance) && RETURNS)
}

/* cn_lease_sending() */
inline holder_sends()
{
	unsent = 0;
	waiver_fresh = waiver_fresh || h_stance == DROPS;
	waiver_seen = !waiver_fresh
}

/* allow_merge(). At the instant of the grantor's quorum, other nodes may still back the holder. */
inline holder_allows_merge()
{
	if
	:: m_outvotes && (m_merged || (merging > 0 && !RULE(MERGED_RING))) ->
		merging = INTERVAL;
		unbacked = 0
	:: m_outvotes && !m_merged && merging == 0 && unbacked == 0 && (IS_BACKED || overlap == 0) ->
		merging = (RULE(MERGE_GRACE) -> MIN(held, INTERVAL) : INTERVAL)
	:: else
	fi;
	held = (m_outvotes && !m_merged -> 0 : held);
	m_outvotes = 0; m_merged = 0
}

/* cn_lease_renew() */
inline holder_receives()
{
	holder_allows_merge();
	h_counted = m_stance != DROPS;
	if
	:: m_renews ->
#ifdef OUTSIDER
		excepted = excepted || (waived && WANTS(h_stance) && g_knows == DROPS);
		waived = false;
#else
		waived = waived && !(m_agreed && (waiver_seen || !RULE(CROSSING)));
#endif
		held = LEASE - 1
	:: else
	fi;
	holder_takes(h_stance);
	m_stance = 0; m_agreed = 0; m_renews = 0; m_late = 0; m_queued = 0
}

/* has_enough(). The grantor's own word would only come sooner. A forced quorum counts only while the
 * grantor is not heard, and the ring without it then ends the withdrawal; that is not modelled. */
inline outsider_tells()
{
	has_device = has_device && !(RULE(DEVICE_VOTE) && (outvoted || (forced && !RULE(FORCED_QUORUM))));
	untold = 0;
	assert(has_device || HAS_LEFT)
}

/* cn_lease_resume(). Without the rule, each pause begins the lease afresh. */
inline holder_resumes()
{
	held = (held > 0 && !RULE(RUNNING_TIME) -> TIMEOUT - 1 : held);
	paused = false
}

/* Until the grantor has its quorum, other nodes may back the holder. While the grantor has the
 * merged ring it forms no other quorum, so the bound begins again when it leaves that ring. */
inline tick(pauses)
{
	if
	:: outvoted && !paused ->
		unbacked = (IS_BACKED || merging > 0 -> 0 : MIN(unbacked + 1, GRACE));
		overlap = (ring == MERGED -> 0 : MIN(overlap + 1, LONG_BOUND + 1));
		assert(overlap <= BOUND)
	:: else
	fi;
	held = (paused -> held : LESS(held));
	m_queued = m_stance != 0 && paused;
	paused = paused || pauses;
	excepted = excepted || paused;
	granted = LESS(granted);
	merging = LESS(merging);
	unheard = MIN(unheard + 1, TIMEOUT);
	unsent = MIN(unsent + 1, INTERVAL);
	untold = (has_device -> untold + 1 : 0);
	waiver_fresh = false
}

/* A holder that runs sends once an interval, and withdraws after the grace period. */
#define MAY_PASS (paused || (unsent < INTERVAL && untold < INTERVAL && (unbacked < GRACE || !RULE(WITHDRAWAL))))

active proctype pair()
{
end:	do
	:: d_step { g_stance != DROPS -> grantor_takes(DROPS) }
	:: d_step { g_stance != CHOOSES -> grantor_takes(CHOOSES) }
	:: d_step { m_stance == 0 -> grantor_sends() }
	:: d_step { !HAS_LEFT && (!IS_BOUND || !RULE(WAITING)) -> ring = FORMING }
	:: d_step { ring == FORMING -> ring = QUORUM; outvoted = true }
	:: d_step { !paused -> holder_takes(DROPS) }
	:: d_step { !paused -> holder_takes(CHOOSES) }
	:: d_step { !paused && m_stance != 0 -> holder_receives() }
	:: d_step { !paused && !m_queued -> holder_sends() } /* and the heartbeat is lost */
	:: d_step {
		!paused && !m_queued ->
		holder_sends();
		g_knows = h_stance;
		unheard = 0;
		update_grant()
	   }
	:: d_step { MAY_PASS && (m_stance == 0 || paused) -> tick(false) }
#ifdef PAUSES
	:: d_step { MAY_PASS && !paused && !m_queued && !m_late -> tick(true); m_queued = m_stance != 0 }
	:: d_step { paused -> holder_resumes() }
#endif
#ifdef ALONE
	:: d_step { ring == SHARED -> ring = MINORITY; was_alone = true; update_grant() }
	:: d_step { g_stance != HEARS -> grantor_takes(HEARS) }
#endif
#if defined(ALONE) || defined(OUTSIDER)
	:: d_step { !paused -> holder_takes(HEARS) }
#endif
#ifdef RESTARTS
	:: d_step {
		!outvoted ->
		ring = MINORITY; granted = 0; unheard = TIMEOUT;
		g_stance = DROPS; g_knows = DROPS;
		excepted = true
	   }
#endif
#ifdef MIXED
	:: d_step { !g_proposes_short -> g_proposes_short = true; update_grant() }
	:: d_step { /* both have agreed on that ring, so each has just heard the other */
		ring == SHARED && !has_short_member && !paused && unheard == 0 && m_stance == 0 &&
		g_stance == CHOOSES && g_knows == CHOOSES && h_stance == CHOOSES ->
		has_short_member = true;
		held = MIN(held, LEASE - 1); /* cn_lease_follow_patience() */
		update_grant()
	   }
#endif
#ifdef MERGES
	:: d_step { /* both have agreed on that ring, and its votes are never counted */
		ring == QUORUM && !paused && unheard == 0 &&
		g_stance == CHOOSES && g_knows == CHOOSES && h_stance == CHOOSES ->
		ring = MERGED;
		overlap = 0;
		excepted = excepted && (held > 0 || m_stance != 0)
	   }
#endif
#ifdef DEVICE
	:: d_step { !forced -> forced = true }
	:: d_step { has_device -> outsider_tells() }
#endif
#ifdef SLOW
	:: d_step {
		MAY_PASS && m_stance != 0 && !m_late && !m_queued ->
		excepted = true;
		m_late = true;
		tick(false)
	   }
#endif
	od
}
