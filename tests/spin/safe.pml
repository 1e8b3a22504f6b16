/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * SAFE messages in a hot ring, whose members find out by themselves what is stable
 * (dataplane/totem/park_round.c), and SAFE offers (offer.h).
 *
 * Each frame has one SAFE message. The token goes to any member, also to one that lacks a frame. A
 * member may use any acknowledgement or notice that another has ever sent, at any later time or
 * never, which covers lost, late and repeated packets. Any member gives the ring up at any step,
 * and any set of those recovers together. A lost node is one that is in no such set. offer.pml has
 * the recoveries that are interrupted.
 *
 * -DWITHOUT=RULE leaves a rule out.
 */
#ifndef N
#define N 3
#endif
#ifndef FRAMES
#define FRAMES 2
#endif

#define HOLDER_HAS_ALL  1 /* a frame is its holder's acknowledgement only if that has no gap */
#define NO_GAP          2 /* a member acknowledges its aru, and not its newest frame */
#define OWN_ARU         3 /* the others' acknowledgements count only up to a member's own aru */
#define OFFER_IS_NO_ACK 4 /* an offer acknowledges only the frames before it */
#define OPEN_IS_LATE    5 /* an open offer is delivered in the transitional configuration */
#ifndef WITHOUT
#define WITHOUT 0
#endif
#define HAS(rule) (WITHOUT != rule)

#define BIT(i)        (1 << (i))
#define IN(set, i)    (((set) >> (i)) & 1)
#define UP_TO(s)      (BIT((s) + 1) - 2) /* the set of the frames 1 to s */
#define HAS_ALL(i, s) ((has[i] & UP_TO(s)) == UP_TO(s))

byte holder;
byte top;       /* the newest frame */
byte has[N];    /* set of the frames that a member has */
byte said[N];   /* the highest frame that it has acknowledged, by a packet or by a frame */
byte stable[N]; /* it has delivered up to here in the regular configuration */
byte offer;     /* the number that is offered; 0: none */
byte guest;     /* by whom */
byte down;      /* set of the members that have given the ring up */
byte installed; /* set of those that have a new ring */

/* Member i delivers the frames up to s in the regular configuration, and may confirm them. */
inline confirm(i, s)
{
	for (k : 0 .. N - 1) {
		all_have = HAS_ALL(k, s);
		assert(all_have)
	}
	stable[i] = (s > stable[i] -> s : stable[i])
}

inline number()
{
	top++;
	has[holder] = has[holder] | BIT(top);
	if
	:: HAS_ALL(holder, top) || !HAS(HOLDER_HAS_ALL) -> said[holder] = top
	:: true /* the frame is no acknowledgement, as in a large ring */
	fi
}

/* Member i takes the lowest aru that it knows, if that is s or more. */
inline tally(i, s)
{
	proven = HAS_ALL(i, s) || (!HAS(OWN_ARU) && IN(has[i], s));
	for (k : 0 .. N - 1) {
		proven = proven && (k == i || said[k] >= s)
	}
	if
	:: proven -> confirm(i, s)
	:: else
	fi
}

/* The members of `side` exchange their frames. All deliver in the regular configuration what any
 * of them has delivered there, and the rest in the transitional one. */
inline recover(side)
{
	s = 0;
	frames = 0;
	for (j : 0 .. N - 1) {
		if
		:: IN(side, j) -> frames = frames | has[j]; s = (stable[j] > s -> stable[j] : s)
		:: else
		fi
	}
	if
	:: !HAS(OPEN_IS_LATE) && IN(side, guest) && offer == s + 1 && frames == UP_TO(s) -> s++
	:: else
	fi;
	for (j : 0 .. N - 1) {
		if
		:: IN(side, j) -> has[j] = frames
		:: else
		fi
	}
	for (j : 0 .. N - 1) {
		if
		:: IN(side, j) -> confirm(j, s)
		:: else
		fi
	}
	installed = installed | side
}

active proctype ring()
{
	byte i, j, k, s, side, frames;
	bool proven, all_have;

end:	do
	:: atomic {
		select(i : 0 .. N - 1);
		if
		:: !IN(down, i) ->
			select(j : 0 .. N - 1);
			select(s : 1 .. FRAMES);
			if
			:: i == holder && top < FRAMES -> number()
			:: i == holder -> holder = j
			:: i != holder && offer <= top && top < FRAMES && HAS_ALL(i, top) ->
				offer = top + 1;
				guest = i
			:: i == holder && i != guest && offer == top + 1 && HAS_ALL(i, top) ->
				number();
				said[guest] = (HAS(OFFER_IS_NO_ACK) -> said[guest] : top);
				holder = guest
			:: s <= top -> has[i] = has[i] | BIT(s) /* the frame, or a retransmission */
			:: s > said[i] && (HAS_ALL(i, s) || (!HAS(NO_GAP) && IN(has[i], s))) ->
				said[i] = s
			:: s <= stable[j] && HAS_ALL(i, s) -> confirm(i, s) /* a notice */
			:: s <= top -> tally(i, s)
			:: down = down | BIT(i)
			fi
		:: else ->
			select(side : 1 .. BIT(N) - 1);
			if
			:: (side & (~down | installed)) == 0 -> recover(side)
			:: else
			fi
		fi;
		i = 0; j = 0; k = 0; s = 0; side = 0; frames = 0; proven = false; all_have = false
	}
	od
}
