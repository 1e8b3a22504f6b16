/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A model of the beginning of a durable group: three founders, two further replicas that start empty
 * once the group works, and one lost disk. Any subset of the replicas can meet in an election, and
 * any of those can crash before it stores the result. The nodes of the further replicas remember the
 * group's voters; those of the founders may have restarted, and remember nothing.
 *
 * The one assertion: only one group ever acknowledges a write.
 */

#define N        5
#define REPLICAS 3
#define FOUNDERS 7 /* a set of replicas is a bit mask */
#define IDS      3 /* attempts to found a group */

#define BIT(r)    (1 << (r))
#define HAS(s, r) (((s) >> (r)) & 1)
#define COUNT(s)  (HAS(s, 0) + HAS(s, 1) + HAS(s, 2) + HAS(s, 3) + HAS(s, 4))

/* By a group's id. */
byte founders[IDS + 1];
byte storing[IDS + 1];   /* replicas that are about to store the id */
byte stored[IDS + 1];    /* that have it on disk */
byte appending[IDS + 1]; /* that are about to append the first entry */

byte has_entries;
byte n_ids, n_lost;
byte acknowledged; /* the id of the group that has */

hidden byte k;

#define RUN(here) (acknowledged != 0 || ((here) & ~FOUNDERS) == 0)
#ifdef WITHOUT_ALL_FOUNDERS
#define ARE_ALL(here) (2 * COUNT(here) > REPLICAS)
#else
#define ARE_ALL(here) (COUNT(here) == REPLICAS)
#endif
#ifdef WITHOUT_EMPTY_FOUNDERS
#define ARE_EMPTY(here) true
#else
#define ARE_EMPTY(here) (((here) & has_entries) == 0)
#endif
#ifdef WITHOUT_KNOWN_VOTERS
#define NONE_OBJECTS(here) true
#else
#define NONE_OBJECTS(here) (((here) & ~FOUNDERS) == 0 || (founders[acknowledged] & ~(here)) == 0)
#endif

/* A promise, like a crash, ends what a replica did for earlier elections. */
inline leave_elections(those)
{
	for (k : 1 .. IDS) {
		storing[k] = storing[k] & ~(those);
		appending[k] = appending[k] & ~(those)
	}
	skip
}

inline forget_group(r)
{
	for (k : 1 .. IDS) {
		stored[k] = stored[k] & ~BIT(r)
	}
	has_entries = has_entries & ~BIT(r)
}

/* The first election chooses an id. */
proctype Meeting(byte here)
{
end:	do
	:: d_step {
		n_ids < IDS && RUN(here) && ARE_ALL(here) && ARE_EMPTY(here) && NONE_OBJECTS(here) ->
		leave_elections(here);
		n_ids++;
		founders[n_ids] = here;
		storing[n_ids] = here
	}
	od
}

/* The second finds that id stored by all founders. */
proctype Group(byte id)
{
end:	do
	:: d_step {
		id <= n_ids && stored[id] == founders[id] ->
		leave_elections(founders[id]);
		appending[id] = founders[id]
	}
	:: d_step {
		2 * COUNT(stored[id] & has_entries) > COUNT(founders[id]) ->
		assert(acknowledged == id || acknowledged == 0);
		acknowledged = id
	}
	od
}

proctype Disk(byte r; byte id)
{
end:	do
	:: d_step {
		HAS(storing[id], r) ->
		leave_elections(BIT(r));
		forget_group(r);
		stored[id] = stored[id] | BIT(r)
	}
	:: d_step { HAS(appending[id], r) -> has_entries = has_entries | BIT(r) }
	:: d_step {
		n_lost == 0 && HAS(stored[id], r) ->
		n_lost++;
		leave_elections(BIT(r));
		forget_group(r)
	}
	od
}

init
{
	byte i, r;

	atomic {
		for (i : 1 .. BIT(N) - 1) {
			run Meeting(i)
		}
		for (i : 1 .. IDS) {
			run Group(i);
			for (r : 0 .. N - 1) {
				run Disk(r, i)
			}
		}
	}
}
