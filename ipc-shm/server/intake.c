/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The submit side of one client; see intake.h. Called by the desk alone.
 */
#include "ipc-shm/server/intake.h"

#include <errno.h>
#include <string.h>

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
		(void)cn_intake_skipped(c, at, true); /* what it was before: a bit is clear here */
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
