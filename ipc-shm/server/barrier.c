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

void cn_barrier_add(struct cn_client *c, uint64_t upto)
{
	struct cn_desk *d = c->desk;
	const uint32_t n = count_pending(c);

	if (upto <= (n != 0 ? nth(c, n - 1)->upto : c->send)) {
		return;
	}
	/* Two barriers of one client merge if no other ticket lies between them. */
	if (n == 0 || (nth(c, n - 1)->ticket != d->tickets && n < CN_BARRIERS_MAX)) {
		nth(c, c->barriers.n++)->ticket = ++d->tickets;
	}
	nth(c, c->barriers.n - 1)->upto = upto;
	if (cn_list_empty(&c->ordered)) {
		cn_list_add_tail(&d->ordered, &c->ordered);
	}
}

void cn_barrier_call(struct cn_client *c, uint64_t upto)
{
	CN_LIST_FOREACH (struct cn_client, other, &c->desk->all, all) {
		if (other->pid == c->pid && other != c && !other->deaf && !other->gone) {
			cn_barrier_add(other,
				other->scan + cn_spsc_var_pending(&other->submit, other->scan));
		}
	}
	cn_barrier_add(c, upto);
}

uint64_t cn_barrier_oldest(struct cn_desk *d)
{
	uint64_t oldest = CN_BARRIER_NONE;

	CN_LIST_FOREACH_SAFE (struct cn_client, c, &d->ordered, ordered) {
		if (count_pending(c) == 0) {
			cn_list_del(&c->ordered);
		} else if (cn_desk_sendable(c) != 0) {
			oldest = CN_MIN(oldest, nth(c, 0)->ticket);
		}
	}
	return oldest;
}

uint64_t cn_barrier_limit(struct cn_client *c, uint64_t oldest)
{
	struct cn_barrier *seen = &c->barriers.seen;

	if (c->barriers.n != 0 && nth(c, 0)->ticket == oldest) {
		return CN_MIN(nth(c, 0)->upto, c->scan);
	}
	if (seen->upto <= c->send) {
		*seen = (struct cn_barrier){.upto = c->scan, .ticket = ++c->desk->tickets};
	}
	return seen->ticket < oldest ? seen->upto : c->send;
}
