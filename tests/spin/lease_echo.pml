/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The leases that decision 035 compares with those of lease.pml. A grant echoes the holder's
 * timestamp, the holder reports quorum only while it has the lease, and the grantor's next ring
 * forms at once but reports quorum only when the grant has expired or been returned. Packets may be
 * lost, or delayed for any time, which covers pauses.
 *
 *   NO_ECHO  the other node is of release 0.3.0, so the lease runs from the grant's arrival
 *   NO_GAP   asserts also that the grantor's clients see no ring without quorum
 */

#define TIMEOUT 6
#define NONE    255 /* no packet is under way */

#define OLDER(age) ((age) < TIMEOUT -> (age) + 1 : (age))
#define LESS(t)    ((t) > 0 -> (t) - 1 : 0)

byte request = NONE, stored, grant = NONE; /* the timestamp's age at each stage */
byte held = TIMEOUT, granted = TIMEOUT;
bool returned, new_ring;

#ifdef NO_ECHO
#define RENEWAL TIMEOUT
#else
#define RENEWAL (TIMEOUT - grant)
#endif

#define overlap (held > 0 && new_ring && granted == 0)

active proctype pair()
{
	do
	:: request = 0
	:: d_step {
		request != NONE && !new_ring ->
		stored = request; request = NONE; granted = TIMEOUT
	   }
	:: d_step { !new_ring -> grant = stored }
	:: d_step { grant != NONE && !returned && RENEWAL > held -> held = RENEWAL; grant = NONE }
	:: d_step { returned = true; held = 0 }
	:: d_step { returned -> granted = 0 }
	:: new_ring = true
	:: d_step {
		assert(!overlap);
#ifdef NO_GAP
		assert(!new_ring || granted == 0);
#endif
		request = OLDER(request); stored = OLDER(stored); grant = OLDER(grant);
		held = LESS(held); granted = LESS(granted)
	   }
	od
}
