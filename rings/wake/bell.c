/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The bell; see bell.h. Called by the daemon's session after a publication and by the client
 * library when its ring is empty. May not make a system call.
 *
 * Every access to the word is a read-modify-write with acquire and release. They have one order,
 * and each takes over what came before it: either the daemon's look finds the client armed, or the
 * client's arming takes over the look and with it the publication, so that its second look at the
 * ring finds the records. A plain store or load would break that chain.
 */
#include "rings/wake/bell.h"

#include "rings/base/assert.h"

/* Armed at a position. Positions are multiples of 8, so that the bit is free. */
#define ARMED_AT(pos) ((pos) | 1u)

void cn_bell_init(uint64_t *armed)
{
	/* relaxed: nobody else knows of it yet */
	__atomic_store_n(armed, (uint64_t)0, __ATOMIC_RELAXED);
}

uint64_t cn_bell_mute(uint64_t *armed)
{
	return __atomic_exchange_n(armed, (uint64_t)0, __ATOMIC_ACQ_REL);
}

void cn_bell_unmute(uint64_t *armed, uint64_t before)
{
	(void)__atomic_exchange_n(
		armed, before, __ATOMIC_ACQ_REL); /* the daemon leaves a 0 alone */
}

bool cn_bell_ring(uint64_t *armed, uint64_t published)
{
	struct cn_bell_ring r = cn_bell_ring_begin(published);

	while (r.state != CN_BELL_SEND && r.state != CN_BELL_QUIET) {
		(void)cn_bell_ring_step(&r, armed); /* the loop looks at r.state */
	}
	return r.state == CN_BELL_SEND;
}

int cn_bell_rest(uint64_t *armed, uint64_t pos, const struct cn_bell_ops *ops, void *env)
{
	struct cn_bell_rest r = cn_bell_rest_begin(pos);

	while (r.state != CN_BELL_IDLE && r.state != CN_BELL_BUSY) {
		int err = cn_bell_rest_step(&r, armed, ops, env);
		if (err != 0) {
			return err;
		}
	}
	return r.state == CN_BELL_BUSY;
}

struct cn_bell_ring cn_bell_ring_begin(uint64_t published)
{
	cn_dassert(published % 8 == 0);
	return (struct cn_bell_ring){.state = CN_BELL_LOOK, .published = published};
}

enum cn_bell_state cn_bell_ring_step(struct cn_bell_ring *r, uint64_t *armed)
{
	cn_assert(r->state == CN_BELL_LOOK || r->state == CN_BELL_CLAIM);
	if (r->state == CN_BELL_LOOK) {
		r->seen = __atomic_fetch_or(armed, 0, __ATOMIC_ACQ_REL);
		if (r->seen == 0 || r->seen == ARMED_AT(r->published)) {
			r->state = CN_BELL_QUIET; /* awake, or has seen these records already */
		} else {
			r->state = CN_BELL_CLAIM;
		}
	} else if (__atomic_compare_exchange_n(armed, &r->seen, (uint64_t)0, false,
			   __ATOMIC_ACQ_REL, __ATOMIC_ACQUIRE)) {
		r->state = CN_BELL_SEND;
	} else {
		/* The client moved after our look, so it knows what we published. */
		r->state = CN_BELL_QUIET;
	}
	return r->state;
}

struct cn_bell_rest cn_bell_rest_begin(uint64_t pos)
{
	cn_dassert(pos % 8 == 0);
	return (struct cn_bell_rest){.state = CN_BELL_ARM, .pos = pos};
}

int cn_bell_rest_step(
	struct cn_bell_rest *r, uint64_t *armed, const struct cn_bell_ops *ops, void *env)
{
	enum cn_bell_state then = r->state == CN_BELL_TAKE ? CN_BELL_IDLE : CN_BELL_BUSY;
	int err = 0;

	cn_assert(r->state <= CN_BELL_RETAKE);
	if (r->state == CN_BELL_ARM) {
		r->due = __atomic_exchange_n(armed, ARMED_AT(r->pos), __ATOMIC_ACQ_REL) == 0;
		r->state = CN_BELL_LOOK;
	} else if (r->state == CN_BELL_LOOK) {
		if (ops->more(env, r->pos)) {
			/* With no byte due the daemon will ring: our position is behind its. */
			r->state = r->due ? CN_BELL_DISARM : CN_BELL_BUSY;
		} else {
			r->state = r->due ? CN_BELL_TAKE : CN_BELL_IDLE;
		}
	} else if (r->state == CN_BELL_DISARM) {
		bool rang = __atomic_exchange_n(armed, (uint64_t)0, __ATOMIC_ACQ_REL) == 0;
		r->state = rang ? CN_BELL_RETAKE : CN_BELL_BUSY;
	} else {
		err = ops->take(env);
		r->state = err == 0 ? then : r->state;
	}
	return err;
}
