/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A model of the durable replicas: election, commit, marks and a change of the set, for three
 * replicas with any number of power failures and one disk that is lost or falls back.
 * test_durable.py checks it with spin, whole and with each rule left out (-DWITHOUT_...).
 * founding.pml has the beginning of a group.
 *
 * The ring is abstracted to what it guarantees. Elections are numbered in the order in which they
 * are proposed, and a replica meets any of them, at any time, but never goes back to an earlier
 * one: that covers partitions, pauses and lost messages. Those who follow one election see prefixes
 * of one history. A progress record stays valid for ever, however late it is read.
 *
 * The one assertion: a history that commits agrees with all that was committed before. So no
 * acknowledged write is lost, and an index has one entry.
 */

#ifndef ELECTIONS
#define ELECTIONS 3
#endif
#ifndef LOG_MAX
#define LOG_MAX 3 /* entries */
#endif
#ifndef WRITES
#define WRITES 1
#endif
#ifndef CHANGES
#define CHANGES 0 /* of the set */
#endif
#ifndef LOST_DISKS
#define LOST_DISKS 1
#endif
#ifndef REBOOTS
#define REBOOTS 0 /* without syncs */
#endif
#ifndef BACKUPS
#define BACKUPS 0 /* that are put back */
#endif
#ifndef FIRST_SET
#define FIRST_SET 7
#endif

#define N 3

/* A set of replicas is a bit mask. */
#define BIT(r)                  (1 << (r))
#define COUNT(s)                (((s) & 1) + (((s) >> 1) & 1) + (((s) >> 2) & 1))
#define IS_MAJORITY(those, set) (2 * COUNT((those) & (set)) > COUNT(set))

/*
 * An entry names the election that made it and the voters from there on: their set, and whether it
 * is changing. The writes of one history differ by their index alone.
 */
#define CHANGING         64
#define FORKED           128 /* a write that is not in the election's history */
#define ENTRY(x, voters) (((x) << 3) | (voters))
#define SET_OF(entry)    ((entry) & 7)
#define VOTERS_OF(entry) ((entry) & (7 | CHANGING))
#define EPOCH_OF(entry)  election[((entry) >> 3) & 7].epoch

typedef Log {
	byte n;
	byte at[LOG_MAX + 1] = FIRST_SET /* at[0] is the group's creation; unused places equal it */
}
#define LAST(log) log.at[log.n]

typedef Replica {
	/* On disk. */
	byte promise;
	bool marked;
	Log log;
	/* In memory. */
	byte met;     /* the latest election that it has answered */
	byte follows; /* the election whose history it appends; 0: none */
	byte matched  /* its log equals that history up to here */
}

typedef Election {
	byte epoch;
	byte answered, unmarked; /* sets of replicas */
	byte first;              /* index of the epoch's first entry; 0 until it is decided */
	byte committed;
	byte published[N];
	Log history /* until it is decided: the latest log among the answers */
}

Replica replica[N];
Election election[ELECTIONS + 1];
Log acknowledged;
byte n_writes, n_changes, n_lost, n_fallen;
byte known; /* the index that was acknowledged when a backup was put back; nodes remember it */

hidden byte k, candidate, holders;

#define ME      replica[r]
#define MINE    election[ME.follows]
#define HISTORY election[x].history

inline truncate(entries, keep)
{
	do
	:: entries.n > keep -> LAST(entries) = FIRST_SET; entries.n--
	:: else -> break
	od
}

inline append(entries, entry)
{
	entries.at[entries.n + 1] = entry;
	entries.n++
}

/* Commit. */

#ifdef WITHOUT_FIRST_ENTRY
#define COVERS_FIRST_ENTRY(index) true
#else
#define COVERS_FIRST_ENTRY(index) ((index) >= election[x].first)
#endif
#ifdef WITHOUT_MAJORITY
#define SUFFICES(those, set) (((those) & (set)) != 0)
#else
#define SUFFICES(those, set) IS_MAJORITY(those, set)
#endif
#define HAS(r, index) ((election[x].published[r] >= (index)) << (r))

/* A replica may lag behind the order, so it may count with the set of any later entry. */
inline commit(x)
{
	for (candidate : election[x].committed + 1 .. HISTORY.n) {
		holders = HAS(0, candidate) | HAS(1, candidate) | HAS(2, candidate);
		for (k : candidate .. HISTORY.n) {
			if
			:: COVERS_FIRST_ENTRY(candidate) && SUFFICES(holders, SET_OF(HISTORY.at[k])) ->
				election[x].committed = candidate
			:: else
			fi
		}
	}
	for (k : 0 .. N - 1) {
		/* Records that can decide nothing more would only multiply the states. */
		if
		:: election[x].published[k] <= election[x].committed -> election[x].published[k] = 0
		:: else
		fi
	}
	for (k : 1 .. election[x].committed) {
		if
		:: k <= acknowledged.n -> assert(acknowledged.at[k] == HISTORY.at[k])
		:: else -> append(acknowledged, HISTORY.at[k])
		fi
	}
	skip
}

/* Elections. */

#ifdef WITHOUT_STRICT_PROMISE
#define MAY_PROMISE (election[x].epoch >= ME.promise)
#else
#define MAY_PROMISE (election[x].epoch > ME.promise)
#endif

#ifdef WITHOUT_LATEST_EPOCH
#define IS_LATER(a, b) (a.n > b.n)
#else
#define IS_LATER(a, b) \
	(EPOCH_OF(LAST(a)) > EPOCH_OF(LAST(b)) || \
	 EPOCH_OF(LAST(a)) == EPOCH_OF(LAST(b)) && a.n > b.n)
#endif

/* A log that lacks the known commit answers only after one that has it. */
#define KNOWN_EPOCH EPOCH_OF(acknowledged.at[known])
#define REACHES(log) \
	(EPOCH_OF(LAST(log)) > KNOWN_EPOCH || EPOCH_OF(LAST(log)) == KNOWN_EPOCH && log.n >= known)
#ifdef WITHOUT_KNOWN_COMMIT
#define MAY_ANSWER true
#else
#define MAY_ANSWER (ME.marked || REACHES(ME.log) || REACHES(HISTORY))
#endif

#ifdef WITHOUT_LATEST_SET
#define ELECTORS FIRST_SET
#else
#define ELECTORS SET_OF(LAST(HISTORY))
#endif

/* Half of an even set meets every majority of that set, but not of the next larger or smaller. */
#define N_UNMARKED COUNT(election[x].unmarked & ELECTORS)
#ifdef WITHOUT_MAJORITY_DURING_CHANGE
#define ENOUGH_UNMARKED (2 * N_UNMARKED >= COUNT(ELECTORS))
#else
#define ENOUGH_UNMARKED (2 * N_UNMARKED >= COUNT(ELECTORS) + ((LAST(HISTORY) & CHANGING) != 0))
#endif
#define IS_DECIDED (IS_MAJORITY(election[x].answered, ELECTORS) && ENOUGH_UNMARKED)

/* The replica stores its promise, and then answers with its log. */
inline answer(r, x)
{
	ME.promise = election[x].epoch;
	ME.met = x;
#ifdef WITHOUT_LEAVING_OLD_EPOCH
	if
	:: ME.follows == 0 -> ME.follows = x
	:: else
	fi;
#else
	ME.follows = x;
	ME.matched = 0;
#endif
#ifdef WITHOUT_REPAIR_BEFORE_UNMARKING
	ME.marked = false;
#endif
	if
	:: election[x].first == 0 ->
		election[x].answered = election[x].answered | BIT(r);
		election[x].unmarked = election[x].unmarked | (!ME.marked << r);
		if
		:: !ME.marked && IS_LATER(ME.log, HISTORY) ->
			for (k : 0 .. LOG_MAX) {
				HISTORY.at[k] = ME.log.at[k]
			}
			HISTORY.n = ME.log.n
		:: else
		fi;
		if
		:: IS_DECIDED && HISTORY.n < LOG_MAX ->
			append(HISTORY, ENTRY(x, VOTERS_OF(LAST(HISTORY))));
			election[x].first = HISTORY.n;
			election[x].answered = 0;
			election[x].unmarked = 0
		:: else
		fi
	:: else
	fi
}

/* The order. */

#define IS_OPEN (election[x].first != 0 && HISTORY.n < LOG_MAX)

inline write(x)
{
	n_writes++;
	append(HISTORY, ENTRY(x, VOTERS_OF(LAST(HISTORY))))
}

#ifdef WITHOUT_COMMITTED_FIRST_ENTRY
#define SETTLED_UP_TO \
	(election[x].committed < election[x].first -> election[x].first : election[x].committed)
#define FIRST_ENTRY_IS_COMMITTED true
#else
#define SETTLED_UP_TO            election[x].committed
#define FIRST_ENTRY_IS_COMMITTED (election[x].committed >= election[x].first)
#endif
#ifdef WITHOUT_COMMITTED_CHANGE
#define LAST_CHANGE_IS_COMMITTED true
#else
#define LAST_CHANGE_IS_COMMITTED (VOTERS_OF(HISTORY.at[SETTLED_UP_TO]) == VOTERS_OF(LAST(HISTORY)))
#endif
#ifdef WITHOUT_SINGLE_CHANGE
#define CHANGED(r) (SET_OF(LAST(HISTORY)) ^ 7 ^ BIT(r))
#else
#define CHANGED(r) (SET_OF(LAST(HISTORY)) ^ BIT(r))
#endif
/* The only disk of a group of one is no minority. */
#define MAY_CHANGE(r) \
	(FIRST_ENTRY_IS_COMMITTED && LAST_CHANGE_IS_COMMITTED && COUNT(CHANGED(r)) > LOST_DISKS + REBOOTS)

/* Only a lost disk needs the flag, so a search without one is spared its entries. */
#define NEEDS_FLAG(set) (LOST_DISKS + REBOOTS != 0 && COUNT(set) == 2)
#ifdef WITHOUT_FLAG_ON_NEW_SET
#define NEW_VOTERS(set) (set)
#else
#define NEW_VOTERS(set) ((set) | NEEDS_FLAG(set) * CHANGING)
#endif
#define IS_FLAGGED ((LAST(HISTORY) & CHANGING) != 0)

/* Adds or removes a replica. An even set is flagged before it is replaced, and while it is new. */
inline change(r, x)
{
	if
	:: NEEDS_FLAG(LAST(HISTORY)) && !IS_FLAGGED ->
		append(HISTORY, ENTRY(x, SET_OF(LAST(HISTORY)) | CHANGING))
	:: else ->
		n_changes++;
		append(HISTORY, ENTRY(x, NEW_VOTERS(CHANGED(r))))
	fi;
	commit(x)
}

#define MAY_UNFLAG (IS_FLAGGED && FIRST_ENTRY_IS_COMMITTED && LAST_CHANGE_IS_COMMITTED)

inline unflag(x)
{
	append(HISTORY, ENTRY(x, SET_OF(LAST(HISTORY))))
}

/* Disks. */

#define IS_BEHIND (ME.follows != 0 && MINE.first != 0 && ME.matched < MINE.history.n)

#ifdef WITHOUT_KEEPING_EQUAL_ENTRIES
#define CONFLICTS true
#else
#define CONFLICTS \
	(ME.log.n <= ME.matched || ME.log.at[ME.matched + 1] != MINE.history.at[ME.matched + 1])
#endif

/* The replica syncs the history's next entry, and then publishes its index. */
inline sync(r)
{
	if
#ifdef WITHOUT_EQUAL_LOG
	:: ME.log.n <= ME.matched ->
#else
	:: CONFLICTS ->
#endif
		truncate(ME.log, ME.matched);
		append(ME.log, MINE.history.at[ME.matched + 1])
	:: else
	fi;
	ME.matched++;
	ME.marked = ME.marked && ME.matched < MINE.first;
	MINE.published[r] = ME.matched;
	commit(ME.follows)
}

inline restart(r)
{
	ME.follows = 0;
	ME.matched = 0
}

/* The power fails in the middle of sync(): conflicting entries are gone, the new one is torn. */
inline tear(r)
{
	truncate(ME.log, ME.matched);
	restart(r)
}

inline lose_disk(r)
{
	n_lost++;
	truncate(ME.log, 0);
	ME.promise = 0;
#ifndef WITHOUT_MARK
	ME.marked = true;
#endif
	restart(r)
}

/*
 * A reboot without syncs loses the log behind the last change of the set. The replica is marked, but
 * a sole voter is all of its set, and goes on. For larger sets that last resort is left out.
 */
#ifdef WITHOUT_SYNCED_SETS
#define IS_UNSYNCED (ME.log.n != 0)
#else
#define IS_UNSYNCED (ME.log.n != 0 && VOTERS_OF(LAST(ME.log)) == VOTERS_OF(ME.log.at[ME.log.n - 1]))
#endif
#define MAY_REBOOT (n_fallen < REBOOTS && COUNT(LAST(acknowledged)) > 1 && IS_UNSYNCED)

inline reboot(r)
{
	n_fallen++;
	do
	:: IS_UNSYNCED -> LAST(ME.log) = FIRST_SET; ME.log.n--
	:: else -> break
	od;
	ME.marked = SET_OF(LAST(ME.log)) != BIT(r);
	restart(r)
}

/* A backup sets no mark. The replica was stopped for it, so its records have been read by then. */
inline put_back(r, length)
{
	n_fallen++;
	known = acknowledged.n;
	truncate(ME.log, length);
	ME.promise = EPOCH_OF(LAST(ME.log));
	for (k : 1 .. ELECTIONS) {
		election[k].published[r] = 0
	}
	restart(r)
}

/*
 * Any other crash leaves the disk as it is, and the replica does nothing until its next election:
 * that needs no step. Without changes the replicas are alike, so the lost disk can be the first.
 */
proctype Node(byte r)
{
end:	do
	:: d_step { IS_BEHIND -> sync(r) }
	:: d_step { IS_BEHIND && CONFLICTS && ME.log.n > ME.matched -> tear(r) }
	:: d_step { n_lost < LOST_DISKS && (r == 0 || CHANGES != 0) && ME.promise != 0 -> lose_disk(r) }
	:: d_step { MAY_REBOOT -> reboot(r) }
	:: d_step { n_fallen < BACKUPS && ME.log.n > 0 -> put_back(r, 0) }
	:: d_step { n_fallen < BACKUPS && ME.log.n > 1 -> put_back(r, 1) }
	:: d_step { n_fallen < BACKUPS && ME.log.n > 2 -> put_back(r, 2) }
#ifdef WITHOUT_SYNC_BEFORE_PUBLISHING
	:: d_step { ME.matched != 0 -> ME.matched--; tear(r) }
#endif
#ifdef WITHOUT_SYNC_BEFORE_ANSWERING
	:: d_step { ME.follows != 0 && ME.matched == 0 -> ME.promise--; restart(r) }
#endif
#ifdef WITHOUT_REGULAR_CONFIGURATION
	/* In a transitional configuration the replica appends a write that the others do not see. */
	:: d_step {
		ME.follows != 0 && MINE.first != 0 && ME.matched >= MINE.first &&
		ME.log.n == ME.matched && ME.log.n < LOG_MAX ->
		append(ME.log, ENTRY(ME.follows, VOTERS_OF(LAST(ME.log)) | FORKED));
		restart(r)
	}
#endif
	od
}

proctype Answers(byte r; byte x)
{
end:	do
	:: d_step { x > ME.met && MAY_PROMISE && MAY_ANSWER -> answer(r, x) }
	:: d_step { n_changes < CHANGES && IS_OPEN && MAY_CHANGE(r) -> change(r, x) }
	:: d_step { r == 0 && IS_OPEN && MAY_UNFLAG -> unflag(x) }
	:: d_step { r == 0 && n_writes < WRITES && IS_OPEN -> write(x) }
	od
}

init
{
	byte r, x, used;

	atomic {
		/* A proposer may have missed the latest promises, so epochs can repeat and fall. */
		for (x : 1 .. ELECTIONS) {
#ifdef RISING_EPOCHS
			r = x;
#else
			select (r : 1 .. ELECTIONS);
#endif
			election[x].epoch = r;
			used = used | BIT(r)
		}
		if
		:: ((used + 2) & used) == 0 -> /* 1 to some number, since only their order matters */
			for (r : 0 .. N - 1) {
				run Node(r);
				for (x : 1 .. ELECTIONS) {
					run Answers(r, x)
				}
			}
		:: else
		fi
	}
}
