/* SPDX-License-Identifier: BSD-3-Clause */
/* The order between the messages of different clients; see barrier.h. */
#include "ipc-shm/server/barrier.h"

#include "ipc-shm/server/desk_state.h"

static struct cn_barrier *nth(struct cn_client *c, uint32_t i)
{
	return &c->barriers.queue[(c->barriers.first + i) % CN_BARRIERS_MAX];
}

/** Forgets the barriers whose messages have been sent. @return how many are left */
static uint32_t count_pending(struct cn_client *c)
{
	for (; c->barriers.n != 0 && nth(c, 0)->upto <= c->send; c->barriers.n--) {
		c->barriers.first++;
	}
	return c->barriers.n;
}

/** @return true if the barrier is a new one, and so has the desk's next ticket */
static bool add(struct cn_client *c, uint64_t upto)
{
	struct cn_desk *d = c->desk;
	const uint32_t n = count_pending(c);
	/* Two barriers of one client merge if no other ticket lies between them. */
	const bool is_new = n == 0 || (nth(c, n - 1)->ticket != d->tickets && n < CN_BARRIERS_MAX);

	if (upto <= (n != 0 ? nth(c, n - 1)->upto : c->send)) {
		return false;
	}
	if (is_new) {
		nth(c, c->barriers.n++)->ticket = d->tickets + 1;
	}
	nth(c, c->barriers.n - 1)->upto = upto;
	if (cn_list_empty(&c->ordered)) {
		cn_list_add_tail(&d->ordered, &c->ordered);
	}
	return is_new;
}

void cn_barrier_add(struct cn_client *c, uint64_t upto)
{
	const bool is_new = add(c, upto);

	c->desk->tickets += is_new;
}

static bool is_sibling(const struct cn_client *c, const struct cn_client *other)
{
	return other->pid == c->pid && other != c && !other->deaf && !other->gone;
}

void cn_barrier_prepare_call(const struct cn_client *c)
{
	CN_LIST_FOREACH (struct cn_client, other, &c->desk->all, all) {
		if (is_sibling(c, other)) {
			other->barriers.before_call = cn_intake_end(other);
		}
	}
}

void cn_barrier_call(struct cn_client *c, uint64_t upto)
{
	const bool is_prepared = cn_barrier_marker_is_used(&c->desk->markers);
	uint32_t n_new = add(c, upto);

	CN_LIST_FOREACH (struct cn_client, other, &c->desk->all, all) {
		if (is_sibling(c, other)) {
			n_new += add(other,
				is_prepared ? other->barriers.before_call : cn_intake_end(other));
		}
	}
	/* A ticket that clients share must not be the newest, or the next call would extend it. */
	c->desk->tickets += CN_MIN(n_new, 2u);
}

bool cn_barrier_delays_others(struct cn_desk *d, struct cn_client *c)
{
	if (cn_desk_sendable(c) != 0) {
		return true;
	}
	if (c->held || !cn_intake_more(c)) {
		return false;
	}
	if (c->idle_idx != CN_DESK_AWAKE) {
		cn_idle_clients_wake(d, c);
	}
	return true;
}

static uint64_t oldest_of_calls(struct cn_desk *d)
{
	uint64_t oldest = CN_BARRIER_NONE;
	uint64_t lowest = CN_BARRIER_NONE;

	CN_LIST_FOREACH_SAFE (struct cn_client, c, &d->ordered, ordered) {
		if (count_pending(c) == 0) {
			cn_list_del(&c->ordered);
			continue;
		}
		lowest = CN_MIN(lowest, nth(c, 0)->ticket);
		oldest =
			cn_barrier_delays_others(d, c) ? CN_MIN(oldest, nth(c, 0)->ticket) : oldest;
		/* The next search begins here, or each message would cost a walk over all clients.
		 */
		if (oldest == d->lowest_ticket && oldest != CN_BARRIER_NONE) {
			cn_list_rotate(&d->ordered, &c->ordered);
			return oldest;
		}
	}
	d->lowest_ticket = lowest;
	return oldest;
}

uint64_t cn_barrier_oldest(struct cn_desk *d)
{
	const uint64_t of_calls = oldest_of_calls(d);
	const uint64_t of_markers = cn_barrier_marker_oldest(d);

	return CN_MIN(of_calls, of_markers);
}

uint64_t cn_barrier_limit(struct cn_client *c, uint64_t oldest)
{
	struct cn_barrier *seen = &c->barriers.seen;

	if (c->markers.heap_idx == 1 && c->markers.has_found && c->markers.ticket == oldest) {
		return CN_MIN(c->markers.cursor, c->scan);
	}
	if (c->barriers.n != 0 && nth(c, 0)->ticket == oldest) {
		return CN_MIN(nth(c, 0)->upto, c->scan);
	}
	if (seen->upto <= c->send) {
		*seen = (struct cn_barrier){.upto = c->scan, .ticket = ++c->desk->tickets};
	}
	return seen->ticket < oldest ? seen->upto : c->send;
}
