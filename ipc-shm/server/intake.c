/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The submit side of one client; see intake.h. Called by the desk alone.
 */
#include "ipc-shm/server/intake.h"

#include "rings/base/assert.h"

#include <errno.h>
#include <string.h>

/** Room is given back at the latest after so many bytes, so that the client can go on. */
#define RELEASE_BYTES (64u * 1024u)

static bool skipped(struct cn_client *c, uint64_t pos, bool set)
{
	uint64_t at = (pos & (c->ring_cap - 1)) / CN_SPSC_VAR_ALIGN;
	uint64_t bit = (uint64_t)1 << (at % 64);
	bool was = (c->skip[at / 64] & bit) != 0;

	if (set) {
		c->skip[at / 64] |= bit;
	} else if (was) {
		c->skip[at / 64] &= ~bit;
	}
	return was;
}

static struct cn_request request_of(const struct cn_spsc_var_rec *r)
{
	return (struct cn_request){
		.type = r->type, .flags = r->flags, .len = r->len, .body = r->data};
}

void cn_intake_init(struct cn_client *c)
{
	cn_spsc_var_cons_init(&c->submit, &c->shared->submit, c->submit_data, c->ring_cap);
	c->scan = 0;
	c->send = 0;
	c->kept = 0;
	c->stop = UINT64_MAX;
}

bool cn_intake_more(struct cn_client *c)
{
	return !c->deaf && !c->waiting && c->scan < c->stop &&
	       (cn_spsc_var_pending(&c->submit, c->scan) != 0 || c->submit.bad);
}

/* Takes the service's decision on the record from `at` to c->scan. False: malformed. */
static bool decided(struct cn_client *c, enum cn_take take, uint64_t at)
{
	if (take == CN_TAKE_DONE && c->send == at) {
		c->send = c->scan;
	} else if (take == CN_TAKE_DONE) {
		(void)skipped(c, at, true); /* what it was before: a bit is clear here */
	} else if (take == CN_TAKE_WAIT) {
		c->scan = at;
		CN_FIGURE_SET(c->waiting, true);
	} else if (take == CN_TAKE_SEND && c->copy == NULL) { /* copies are not sent */
		c->kept++;
	} else {
		c->scan = at;
		return false;
	}
	return true;
}

int cn_intake_scan(struct cn_client *c, uint32_t max)
{
	bool held = c->waiting;
	int err = 0;
	int n = 0;

	CN_FIGURE_SET(c->waiting, false);
	while ((uint32_t)n < max && !c->deaf && c->scan < c->stop) {
		struct cn_spsc_var_rec rec;
		struct cn_request req;
		uint64_t at = c->scan;
		int got = cn_spsc_var_next(&c->submit, &c->scan, &rec);

		if (got <= 0) {
			err = got;
			break;
		}
		req = request_of(&rec);
		if (c->copy != NULL) {
			if (rec.len > c->copy_max) {
				c->scan = at;
				err = -EPROTO;
				break;
			}
			memcpy(c->copy, rec.data, rec.len);
			req.body = c->copy;
		}
		if (!decided(c, c->ops->request(c->svc, c, &req), at)) {
			err = -EPROTO;
			break;
		}
		if (c->waiting) {
			CN_FIGURE_ADD(c->holds, !held);
			break;
		}
		held = false;
		n++;
	}
	cn_intake_release(c);
	return err < 0 ? err : n;
}

int cn_intake_first(struct cn_client *c, uint32_t *budget, struct cn_spsc_var_rec *ret)
{
	while (c->send < c->scan) {
		uint64_t at = c->send;
		uint64_t end = at;

		if (*budget == 0) {
			return 0;
		}
		/* It is published, so that 0 cannot come. */
		if (cn_spsc_var_next(&c->submit, &end, ret) != 1 || end > c->scan) {
			return -EPROTO;
		}
		if (!skipped(c, at, false)) {
			return c->kept != 0 ? 1 : -EPROTO;
		}
		(*budget)--;
		c->send = end;
	}
	/* Lengths that were changed may hide a message: its service would wait for its turn. */
	return c->kept == 0 ? 0 : -EPROTO;
}

void cn_intake_pass(struct cn_client *c, const struct cn_spsc_var_rec *r)
{
	c->send += CN_SPSC_VAR_BYTES(r->len);
	cn_assert(c->send <= c->scan && c->kept != 0);
	c->kept--;
	if (c->send - cn_spsc_var_released(&c->submit) >= RELEASE_BYTES) {
		cn_intake_release(c);
	}
}

void cn_intake_release(struct cn_client *c)
{
	cn_spsc_var_release(&c->submit, c->send);
}
