/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The dispatch loop; see dispatch.h.
 */
#include "ipc-shm/client/dispatch.h"

#include "ipc-shm/client/aside.h"
#include "ipc-shm/client/conn_state.h"
#include "ipc-shm/client/lock.h"
#include "rings/base/clock.h"
#include "rings/wake/bell.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

/** A thread that waits for an event looks on for so long before it sleeps. */
#define LINGER CN_US(50)

/** Looks for the bell's byte before a thread sleeps for it: the daemon's call that sends it takes
 * less time than to sleep and to be woken. */
#define BYTE_LOOKS 32u

/** A body up to this length is copied to the stack of the thread that dispatches [bytes]. */
#define SHORT 2048u

/**
 * The event whose callback runs. It has been copied out of the ring: the callback may take as long
 * as it likes, send without end, dispatch, or never come back (an exception, a cancelled thread),
 * and holds up no room meanwhile.
 */
struct in_hand {
	cs_error_t err;  /**< of collecting it */
	bool watched;    /**< the application had the descriptor when it was taken */
	uint8_t *body;   /**< [SHORT] on the stack */
	uint8_t *memory; /**< [cap] for a longer body; kept for the next one */
	uint32_t cap;
};

/** What a turn under the lock has come to. */
enum turn {
	TURN_EVENT, /**< there is one to deal with */
	TURN_EMPTY, /**< at rest: nothing is there */
	TURN_BROKEN /**< the daemon is gone */
};

/** What next() is to do after the event in hand. */
enum want {
	WANT_NONE, /**< leave the descriptor right */
	WANT_NOW,  /**< take an event that is there */
	WANT_SOON /**< the same, but look on for one before going to rest: the caller would sleep */
};

static bool more(void *env, uint64_t pos)
{
	struct cn_conn *c = env;

	return cn_spsc_var_pending(&c->common->deliver, pos) != 0;
}

/* Waits for the bell's byte. It is there, or the daemon is about to send it. */
static int wait_for_byte(const struct cn_conn *c)
{
	char byte;

	for (unsigned looks = 1;; looks++) {
		ssize_t n = recv(c->fd, &byte, 1, MSG_DONTWAIT);
		struct pollfd p = {.fd = c->fd, .events = POLLIN};

		if (n == 1) {
			return 0;
		}
		if (n == 0 || (errno != EAGAIN && errno != EINTR)) {
			return -ENOTCONN;
		}
		if (looks >= BYTE_LOOKS) {
			(void)poll(&p, 1, -1); /* whatever it answers, recv() tells */
		}
	}
}

static int take_byte(void *env)
{
	int before = cn_cancel_off(); /* the lock is held */
	int err = wait_for_byte(env);

	cn_cancel_on(before);
	return err;
}

/* Room for an event's body. NULL: there is no memory. */
static uint8_t *room_for(struct in_hand *h, uint32_t len)
{
	if (len <= SHORT) {
		return h->body;
	}
	if (len > h->cap) {
		free(h->memory);
		h->memory = malloc(len);
		h->cap = h->memory != NULL ? len : 0;
	}
	return h->memory;
}

/* Also if a callback does not come back. */
static void end_hand(struct in_hand *h)
{
	free(h->memory);
}

/* What the library makes of an event in its turn. */
static cs_error_t collect(struct cn_conn *c, struct cn_dispatch_event *ev)
{
	return c->collect == NULL ? CS_OK : c->collect(&c->common->assemblies, ev);
}

/*
 * Takes the next event; the lock is held. If there is no memory for its body, it stays the next
 * one; of a body that long nothing has been collected (see cn_dispatch_collect_fn).
 */
static enum turn take(struct cn_conn *c, struct in_hand *h, struct cn_dispatch_event *ev)
{
	struct cn_conn_common *s = c->common;
	struct cn_spsc_var_rec rec;
	uint64_t cursor = s->cursor;
	bool aside = cursor < s->aside_end;
	int got = CN_UNLIKELY(aside) ? cn_aside_next(c, &cursor, &rec)
				     : cn_spsc_var_next(&s->deliver, &cursor, &rec);
	uint8_t *to;

	if (got <= 0) {
		h->err = CS_ERR_NO_MEMORY; /* read only if this turn counts as an event */
		return got == 0 ? TURN_EMPTY : got == -ENOMEM ? TURN_EVENT : TURN_BROKEN;
	}
	*ev = (struct cn_dispatch_event){.type = rec.type, .len = rec.len};
	memcpy(&ev->body, &rec.data, sizeof ev->body); /* the ring and the backlog are writable */
	h->err = collect(c, ev);
	to = h->err == CS_OK ? room_for(h, ev->len) : h->body;
	if (to == NULL) {
		h->err = CS_ERR_NO_MEMORY;
		return TURN_EVENT;
	}
	if (h->err == CS_OK) {
		memcpy(to, ev->body, ev->len);
		ev->body = to;
	}
	s->cursor = cursor;
	if (CN_LIKELY(!aside)) {
		cn_spsc_var_release(&s->deliver, cursor);
	} else if (cursor == s->aside_end) {
		cn_aside_drained(c);
	}
	return TURN_EVENT;
}

/* Looks on for an event before the thread sleeps; the lock is held. True: there is one. */
static bool look_on(struct cn_conn *c)
{
	cn_linger_worked(&c->waiter);
	while (!more(c, c->common->cursor)) {
		if (cn_conn_is_shut(c) || !cn_linger_turn(&c->waiter, cn_clock_now(), LINGER)) {
			return false;
		}
	}
	return true;
}

/*
 * A process that died in cn_bell_rest() may have armed the word and left its byte in the socket. A
 * byte that is there while the word is still armed is such a one: the daemon clears the word first.
 */
static void drop_stray_bytes(struct cn_conn *c)
{
	int n = 0;

	/* Pairs with the daemon's exchange in cn_bell_ring_step(). */
	if (ioctl(c->fd, FIONREAD, &n) == 0 &&
		__atomic_load_n(&c->shared->deliver.armed, __ATOMIC_ACQUIRE) != 0) {
		while (n > 0 && take_byte(c) == 0) {
			n--;
		}
	}
}

/* Goes to rest if the ring is empty. True: there is more. */
static bool rest(struct cn_conn *c, enum turn *ret)
{
	static const struct cn_bell_ops ops = {.more = more, .take = take_byte};
	int err = cn_bell_rest(&c->shared->deliver.armed, c->common->cursor, &ops, c);

	if (err == 0 && c->common->stray_bytes) {
		drop_stray_bytes(c);
	}
	*ret = err < 0 ? TURN_BROKEN : TURN_EMPTY;
	return err == 1;
}

/* Makes the descriptor readable or not, as it should be; the lock is held. */
static void settle(struct cn_conn *c)
{
	enum turn turn;

	if (c->common->cursor >= c->common->aside_end && !more(c, c->common->cursor)) {
		(void)rest(c, &turn); /* what came meanwhile keeps it readable */
	}
}

void cn_dispatch_repair(struct cn_conn *c)
{
	struct cn_conn_common *s = c->common;

	s->stray_bytes = true; /* for good: the daemon may be about to send such a byte */
	cn_spsc_var_cons_resume(&s->deliver);
	cn_spsc_var_release(&s->deliver, CN_MAX(s->cursor, s->aside_end));
}

static inline void lock_dispatch(struct cn_conn *c)
{
	if (cn_lock_acquire(&c->common->dispatch_lock)) {
		cn_dispatch_repair(c);
	}
}

void cn_dispatch_collect(struct cn_conn *c, cn_dispatch_collect_fn fn)
{
	c->collect = fn;
}

int cn_dispatch_fd(struct cn_conn *c)
{
	lock_dispatch(c);
	c->common->watched = true;
	settle(c);
	cn_lock_release(&c->common->dispatch_lock);
	return c->fd;
}

/*
 * Takes the next event, if any is wanted. While nobody looks at the descriptor the bell's byte
 * stays in it until this thread would sleep: the daemon does not ring again, and an event that is
 * looked for in time costs neither side a system call.
 */
static enum turn next(
	struct cn_conn *c, struct in_hand *h, enum want want, struct cn_dispatch_event *ev)
{
	enum turn turn = TURN_EMPTY;
	bool again = want != WANT_NONE;
	bool rests;

	lock_dispatch(c);
	h->watched = c->common->watched;
	rests = c->common->watched || want == WANT_SOON;
	if (want == WANT_NONE && c->common->watched) {
		settle(c);
	}
	while (again) {
		turn = take(c, h, ev);
		again = turn == TURN_EMPTY &&
			((want == WANT_SOON && look_on(c)) || (rests && rest(c, &turn)));
	}
	cn_lock_release(&c->common->dispatch_lock);
	return turn;
}

/* Waits until there is something to take, or the daemon is gone. Returns false if this process has
 * closed the socket, which a polling daemon's heartbeat hides from cn_conn_is_dead(). */
static bool wait_readable(struct cn_conn *c)
{
	struct pollfd p = {.fd = c->fd, .events = POLLIN};

	if (poll(&p, 1, -1) > 0 && (p.revents & (POLLHUP | POLLERR)) != 0) {
		__atomic_store_n(&c->common->dead, true, __ATOMIC_RELAXED); /* for good */
	}
	return (p.revents & POLLNVAL) == 0;
}

bool cn_dispatch_is_way(cs_dispatch_flags_t flags)
{
	return flags == CS_DISPATCH_ONE || flags == CS_DISPATCH_ALL ||
	       flags == CS_DISPATCH_BLOCKING || flags == CS_DISPATCH_ONE_NONBLOCKING;
}

cs_error_t cn_dispatch(struct cn_conn *c, cs_dispatch_flags_t flags, cn_dispatch_fn fn, void *env)
{
	bool waits = flags == CS_DISPATCH_ONE || flags == CS_DISPATCH_BLOCKING;
	bool one = flags == CS_DISPATCH_ONE || flags == CS_DISPATCH_ONE_NONBLOCKING;
	cs_error_t nothing = one ? CS_ERR_TRY_AGAIN : CS_OK;
	uint8_t body[SHORT] __attribute__((aligned(16)));
	struct in_hand hand CN_CLEANUP(end_hand) = {.body = body};

	if (!cn_dispatch_is_way(flags)) {
		return CS_ERR_INVALID_PARAM;
	}
	for (;;) {
		struct cn_dispatch_event ev;
		cs_error_t err = CS_OK;
		enum turn turn = next(c, &hand, waits ? WANT_SOON : WANT_NOW, &ev);

		if (turn == TURN_EVENT) {
			err = hand.err == CS_OK ? fn(env, &ev) : hand.err;
			if (err == CS_OK && !one && !cn_conn_is_shut(c)) {
				continue;
			}
			(void)next(c, &hand, WANT_NONE, &ev); /* a dead daemon shows next time */
		}
		if (cn_conn_is_shut(c)) {
			return CS_ERR_BAD_HANDLE;
		}
		if (turn == TURN_EVENT) {
			return err;
		}
		/* Who is told of a hang-up once only must learn here what it was. */
		if (turn == TURN_BROKEN || cn_conn_is_dead(c, hand.watched && !waits)) {
			return CS_ERR_LIBRARY;
		}
		if (!waits) {
			return nothing;
		}
		if (!wait_readable(c)) {
			return CS_ERR_LIBRARY;
		}
	}
}
