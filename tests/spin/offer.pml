/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Offers of a hot ring (dataplane/totem/offer.h), from the offer to the end of the ring.
 *
 * All members have the frames up to some number s. The model follows number s + 1. The holder may
 * give it to a message of its own or to one that is offered. Any packet may be lost or late. The
 * ring ends at any moment, and any set of members attempts a recovery, as often as it likes. An
 * attempt may fail early, or so late that any of its members complete it and the others do not.
 * A message is named by its sender's id.
 *
 * -DWITHOUT=RULE leaves a rule out. Without INVITATION every member may offer, and a side that has
 * several open offers must choose: it delivers them all, or with -DRESEND only the first.
 * -DSAFE makes the offered message SAFE.
 */
#define N      4
#define HOLDER 1
#define GUEST  2 /* the member that frame s invites */

#define INVITATION   1 /* only the invited member offers */
#define SAME_NUMBER  2 /* the holder accepts only while the number is free */
#define FRAME_FIRST  3 /* a member with an open offer takes the token only with that frame */
#define DELIVER_OPEN 4 /* an offer that is still open after recovery is delivered */
#define STAY_APART   5 /* a member whose offer may have been delivered takes no rival frame */
#define KEEP         6 /* a member that has told that it has everything keeps a SAFE offer */
#define KEEP_SENT    7 /* its sender owes it as soon as it has sent it in a recovery */
#ifndef SAFE
#define SAFE 0
#endif
#ifndef WITHOUT
#define WITHOUT 0
#endif
#define HAS(rule) (WITHOUT != rule)

#define BIT(i)     (1 << (i))
#define IN(set, i) (((set) >> (i)) & 1)

byte frame;     /* whose message has number s + 1; 0: nobody's */
byte numbered;  /* set of the messages that have a number in this ring */
byte has;       /* set of the members that have frame s + 1 */
byte offered;   /* set of those that have made an offer */
byte down;      /* set of those that have given the ring up */
byte owes;      /* set of those that have told a recovery that they have all it sent */
byte installed; /* set of those that have a new ring */
byte delivered; /* set of the messages that anybody has delivered in this ring */
byte resent;    /* set of the messages that their senders send in a later ring */
byte behind;    /* set of the messages that somebody has delivered behind another offer */
byte keeps;     /* set of the members that keep the guest's SAFE offer */
byte bound;     /* set of those of a transitional configuration in which that was delivered */

#define OPEN(i) (IN(offered, i) && !IN(has, i))
/* The frame would end an offer that another member may have delivered. */
#define REFUSES(i) \
	(HAS(STAY_APART) && \
		((OPEN(i) && IN(owes, i) && frame != i) || (IN(keeps & ~has, i) && frame != GUEST)))
/* A member of `side` sends the guest's SAFE offer, and no frame has its number. */
#define CARRIES(side) (SAFE && (side & has) == 0 && (side & (keeps | (offered & BIT(GUEST)))) != 0)

/* No message is delivered in one ring and sent again in the next (specification 1.4). */
#define sent_once ((delivered & resent) == 0)
/* The holder delivers frame s + 1 in the regular configuration, right behind frame s. So nobody may
 * deliver another member's message in between (specification 6.3). */
#define no_hole (frame == 0 || !IN(behind, frame))

inline number(message)
{
	assert(!IN(numbered, message));
	numbered = numbered | BIT(message)
}

inline choose_subset(from, set)
{
	set = 0;
	for (i : 1 .. N) {
		if
		:: IN(from, i) -> set = set | BIT(i)
		:: skip
		fi
	}
}

inline keep(set)
{
	takers = set;
	keeps = keeps | (HAS(KEEP) -> takers : takers & BIT(GUEST))
}

/* The members of `done` install a ring whose transitional configuration is `side`. */
inline install()
{
	last = 0;
	for (i : 1 .. N) {
		if
		:: HAS(DELIVER_OPEN) && IN(side, i) && OPEN(i) ->
			if
#ifdef RESEND
			:: last != 0 -> skip
#else
			:: last != 0 -> behind = behind | BIT(i); last = last | BIT(i)
#endif
			:: else -> last = BIT(i)
			fi
		:: else
		fi
	}
	if
	:: CARRIES(side) -> last = BIT(GUEST); bound = bound | side
	:: else
	fi;
	/* If one member delivers a SAFE message, all of its configuration do (specification 7.1). */
	assert((done & bound) == 0 || last == BIT(GUEST) || ((side & has) != 0 && frame == GUEST));
	delivered = delivered | last;
	for (i : 1 .. N) {
		if
		:: IN(done & offered, i) && !IN(last, i) && !(IN(has, i) && frame == i) ->
			resent = resent | BIT(i)
		:: else
		fi
	}
	installed = installed | done
}

/* One attempt of the members of `side`. */
inline recover()
{
	takers = 0;
	for (i : 1 .. N) {
		if
		:: IN(side, i) && (side & has) != 0 && !REFUSES(i) -> takers = takers | BIT(i)
		:: else
		fi
	}
	if
	:: choose_subset(takers, done); /* it fails early */
		has = has | done
	:: CARRIES(side) -> /* it fails when the offer is sent, and some have told that they have all */
		choose_subset(side, done);
		keep(done | (HAS(KEEP_SENT) * side & BIT(GUEST)))
	:: (side & has) == 0 || takers == side ->
		has = has | takers;
		owes = owes | side;
		if
		:: CARRIES(side) -> keep(side)
		:: else
		fi;
		choose_subset(side, done);
		if
		:: done != 0 -> install()
		:: else
		fi
	fi
}

active proctype ring()
{
	byte i, side, done, takers, last;

end:	do
	:: atomic {
		select(i : 1 .. N);
		if
		:: i != HOLDER && (i == GUEST || !HAS(INVITATION)) && !IN(down | has, i) ->
			offered = offered | BIT(i)
		:: frame == 0 && !IN(down, HOLDER) && (i == HOLDER || IN(offered, i)) ->
			number(i);
			frame = i;
			has = BIT(HOLDER);
			delivered = BIT(i)
		:: !HAS(SAME_NUMBER) && frame == HOLDER && !IN(down, HOLDER) && IN(offered, i) ->
			delivered = delivered | BIT(i) /* as frame s + 2 */
		:: frame != 0 && !IN(installed, i) && !REFUSES(i) -> /* also late, in GATHER */
			has = has | BIT(i)
		:: frame != 0 && IN(offered & ~down, i) && frame != i && !IN(numbered, i) &&
		   IN(has, i) ->
			number(i) /* the offer was a plain request, and the token has come */
		:: !HAS(FRAME_FIRST) && frame == i && OPEN(i) && !IN(down, i) ->
			number(i) /* a copy of the hand-over has overtaken the frame */
		:: down = down | BIT(i)
		:: choose_subset(down & ~installed, side);
			if
			:: side != 0 -> recover()
			:: else
			fi
		fi;
		assert(sent_once);
		assert(no_hole);
		i = 0; side = 0; done = 0; takers = 0; last = 0
	}
	od
}
