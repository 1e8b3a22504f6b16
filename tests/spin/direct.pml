/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A model of direct epochs, for three replicas. Epoch 1 runs, with replica 0 as its sequencer. An
 * election can begin epoch 2 at any time, with any sequencer or as an ordered epoch. durable.pml has
 * the elections, marks and disks in full. test_durable.py checks this model whole, and with each
 * rule left out (-DWITHOUT_...).
 *
 * Whatever was sent once can arrive at any time and any number of times, or never. So messages are
 * lost and repeated, and overtake each other and the election.
 *
 * The assertions: a commit agrees with all earlier ones; the writer's writes are committed once and
 * in order; a read has all that was committed when it was asked.
 */

#ifndef LOG_MAX
#define LOG_MAX 3 /* entries */
#endif
#ifndef WRITES
#define WRITES 2
#endif
#ifndef READS
#define READS 0
#endif
#ifndef CHANGES
#define CHANGES 0 /* of the set */
#endif
#ifndef FIRST_SET
#define FIRST_SET 7
#endif

#define N    3
#define RING N /* the sequencer of an ordered epoch */

/* A set of replicas is a bit mask. */
#define BIT(r)                  (1 << (r))
#define COUNT(s)                (((s) & 1) + (((s) >> 1) & 1) + (((s) >> 2) & 1))
#define IS_MAJORITY(those, set) (2 * COUNT((those) & (set)) > COUNT(set))

/* An entry has its epoch, the number of its write or 0, and the voters from there on. */
#define ENTRY(x, write, set) (((x) << 6) | ((write) << 3) | (set))
#define EPOCH_OF(entry)      ((entry) >> 6)
#define WRITE_OF(entry)      (((entry) >> 3) & 7)
#define SET_OF(entry)        ((entry) & 7)

typedef Log {
	byte n;
	byte at[LOG_MAX + 1] = ENTRY(1, 0, FIRST_SET) /* at[0] is the first entry of epoch 1 */
}
#define LAST(log) log.at[log.n]

typedef Replica {
	byte promise = 1;
	byte follows = 1; /* the epoch whose decision it has seen; 0: none */
	byte set = FIRST_SET;
	Log numbered, disk
}

typedef Epoch {
	bool decided;
	byte sequencer;
	byte first;     /* the index of its first entry */
	byte committed; /* the highest that any replica has seen */
	byte n_writes;  /* in its history */
	byte published[N];
	Log history /* until it is decided: the latest log among the answers */
}

Replica replica[N];
Epoch epoch[3];
byte answered, n_changes;
Log acknowledged;
byte acknowledged_writes;

/* The one read. */
byte read_epoch, read_place, read_index, read_echoes;
byte acknowledged_before_read;

hidden byte k;

#define ME      replica[r]
#define MINE    epoch[ME.follows]
#define HISTORY epoch[x].history

inline copy(to, from, length)
{
	for (k : 1 .. LOG_MAX) {
		to.at[k] = from.at[(k <= length -> k : 0)]
	}
	to.n = length
}

inline append(entries, entry)
{
	entries.at[entries.n + 1] = entry;
	entries.n++
}

/* The election. */

inline answer(r, x)
{
	ME.promise = x;
#ifndef WITHOUT_END_AT_PROMISE
	ME.follows = 0;
	copy(ME.numbered, HISTORY, 0);
#endif
	if
	:: !epoch[x].decided ->
		answered = answered | BIT(r);
		if
		:: ME.disk.n > HISTORY.n -> copy(HISTORY, ME.disk, ME.disk.n)
		:: else
		fi;
		if
		:: IS_MAJORITY(answered, SET_OF(LAST(HISTORY))) && HISTORY.n < LOG_MAX ->
			for (k : 1 .. HISTORY.n) {
				epoch[x].n_writes = epoch[x].n_writes + (WRITE_OF(HISTORY.at[k]) != 0)
			}
			append(HISTORY, ENTRY(x, 0, SET_OF(LAST(HISTORY))));
			epoch[x].first = HISTORY.n;
			epoch[x].decided = true;
			answered = 0
		:: else
		fi
	:: else
	fi
}

inline see_decision(r, x)
{
	ME.follows = x;
	copy(ME.numbered, HISTORY, epoch[x].first);
	ME.set = SET_OF(LAST(ME.numbered))
}

/* The sequencer. The writer submits all writes that the epoch did not begin with. */

#define ORDERS \
	(epoch[x].decided && (epoch[x].sequencer == RING || replica[epoch[x].sequencer].follows == x))
#define NUMBERS (ORDERS && HISTORY.n < LOG_MAX)
#ifdef WITHOUT_NEXT_SUBMISSION
#define TAKES(write) (write <= WRITES)
#else
#define TAKES(write) (write <= WRITES && write == epoch[x].n_writes + 1)
#endif
#define CHANGED(r) (SET_OF(LAST(HISTORY)) ^ BIT(r))
#define MAY_CHANGE(r) \
	(n_changes < CHANGES && CHANGED(r) != 0 && epoch[x].committed >= epoch[x].first && \
	 SET_OF(HISTORY.at[epoch[x].committed]) == SET_OF(LAST(HISTORY)))

inline order_read(x)
{
	acknowledged_before_read = acknowledged.n;
	read_epoch = x;
	read_place = HISTORY.n;
#ifdef WITHOUT_READ_AT_HEAD
	read_index = epoch[x].first /* the sequencer need not have heard of any commit */
#else
	read_index = HISTORY.n
#endif
}

/* Followers. The sequencer follows its own stream too. */

#ifdef WITHOUT_EPOCH_OF_MESSAGE
#define IS_MINE(x) (ME.follows != 0)
#else
#define IS_MINE(x) (ME.follows == x)
#endif
#ifdef WITHOUT_NEXT_MESSAGE
#define IS_NEXT(i) (i > ME.numbered.n)
#else
#define IS_NEXT(i) (i == ME.numbered.n + 1)
#endif
#define ARRIVES(x, i) (IS_MINE(x) && epoch[x].decided && i > epoch[x].first && i <= HISTORY.n)

inline number(r, message)
{
	append(ME.numbered, ENTRY(ME.follows, WRITE_OF(message), SET_OF(message)));
	ME.set = SET_OF(message)
}

/* A follower that fell behind takes the sequencer's position, and fetches the entries before. */
inline take_position(r, x, i)
{
	copy(ME.numbered, HISTORY, i);
#ifndef WITHOUT_SET_OF_POSITION
	ME.set = SET_OF(HISTORY.at[i])
#endif
}

#define HAS(other, i) ((MINE.published[other] >= (i)) << (other))
#ifdef WITHOUT_COMMIT_UP_TO_HEAD
#define KNOWN MINE.history
#else
#define KNOWN ME.numbered
#endif
#define COMMITS(i) \
	(ME.follows != 0 && i >= MINE.first && i <= KNOWN.n && \
	 IS_MAJORITY(HAS(0, i) | HAS(1, i) | HAS(2, i), ME.set))

inline commit(r, i)
{
	MINE.committed = (i > MINE.committed -> i : MINE.committed);
	for (k : 1 .. i) {
		if
		:: k <= acknowledged.n -> assert(acknowledged.at[k] == KNOWN.at[k])
		:: else ->
			append(acknowledged, KNOWN.at[k]);
			if
			:: WRITE_OF(KNOWN.at[k]) != 0 ->
				acknowledged_writes++;
				assert(acknowledged_writes == WRITE_OF(KNOWN.at[k]))
			:: else
			fi
		fi
	}
	skip
}

#define SEES_READ (read_epoch != 0 && ME.follows == read_epoch && ME.numbered.n >= read_place)
#ifdef WITHOUT_READ_ECHO
#define IS_CONFIRMED true
#else
#define IS_CONFIRMED IS_MAJORITY(read_echoes, ME.set)
#endif

#define AT_INDEX(i) \
	:: d_step { ARRIVES(x, i) && IS_NEXT(i) -> number(r, HISTORY.at[i]) } \
	:: d_step { ARRIVES(x, i) && i > ME.numbered.n -> take_position(r, x, i) } \
	:: d_step { ME.follows == x && COMMITS(i) -> commit(r, i) }

proctype Steps(byte r; byte x)
{
end:	do
	:: d_step { ME.promise < x -> answer(r, x) }
	:: d_step { x == 2 && ME.promise == x && ME.follows != x && epoch[x].decided -> see_decision(r, x) }
	:: d_step {
		NUMBERS && TAKES(r + 1) ->
		epoch[x].n_writes++;
		append(HISTORY, ENTRY(x, r + 1, SET_OF(LAST(HISTORY))))
	}
	:: d_step { NUMBERS && MAY_CHANGE(r) -> n_changes++; append(HISTORY, ENTRY(x, 0, CHANGED(r))) }
	:: d_step { r == 0 && READS && ORDERS && read_epoch == 0 -> order_read(x) }
	AT_INDEX(1)
	AT_INDEX(2)
	AT_INDEX(3)
#if LOG_MAX > 3
	AT_INDEX(4)
#endif
	:: d_step {
		ME.follows == x ->
		copy(ME.disk, ME.numbered, ME.numbered.n);
		MINE.published[r] = ME.disk.n
	}
	:: d_step { x == read_epoch && SEES_READ -> read_echoes = read_echoes | BIT(r) }
	:: d_step {
		x == read_epoch && SEES_READ && IS_CONFIRMED && MINE.committed >= read_index ->
		assert(acknowledged_before_read <= read_index)
	}
	od
}

init
{
	byte r;

	atomic {
		epoch[1].decided = true;
		select (r : 0 .. RING);
		epoch[2].sequencer = r;
		for (r : 0 .. N - 1) {
			run Steps(r, 1);
			run Steps(r, 2)
		}
	}
}
