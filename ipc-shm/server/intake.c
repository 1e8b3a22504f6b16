/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The submit side of one client; see intake.h. Called by the desk alone.
 */
#include "ipc-shm/server/intake.h"

#include "ipc-shm/proto/native.h"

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
	if (c->direct_data != NULL) {
		cn_spsc_var_cons_init(
			&c->direct, &c->shared->direct, c->direct_data, CN_SHARED_DIRECT);
	}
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

/** Is this a request of the same batch as `like`, and does it end within `left` bytes? */
static bool is_like(struct cn_spsc_var_hdr hdr, struct cn_request like, uint64_t left)
{
	return hdr.type == like.type && hdr.flags == like.flags && hdr.len <= CN_BATCH_BODY_MAX &&
	       CN_SPSC_VAR_BYTES(hdr.len) <= left;
}

/** Accepts at most `max` further requests like the last one. @return how many */
static uint32_t scan_batch(struct cn_client *c, const struct cn_request *like, uint32_t max)
{
	const uint8_t *records = cn_spsc_var_at(&c->submit, c->scan);
	uint64_t end = CN_MIN(c->submit.published, c->stop);
	uint64_t at = 0;
	uint32_t n = 0;

	if (c->scan >= end || c->deaf || c->batches == NULL ||
		!c->batches->is_uniform(c->svc, c, like)) {
		return 0;
	}
	for (uint64_t bytes = end - c->scan; n < max && at < bytes; n++) {
		struct cn_spsc_var_hdr hdr = cn_spsc_var_header_read(records + at);

		if (!is_like(hdr, *like, bytes - at)) {
			break;
		}
		at += CN_SPSC_VAR_BYTES(hdr.len);
	}
	c->scan += at;
	c->kept += n;
	c->batches->accepted(c->svc, c, n);
	return n;
}

void cn_intake_send_batch(struct cn_client *c, struct cn_request like, uint64_t head,
	uint32_t head_len, struct cn_batch_space *space)
{
	struct cn_batch_space s = *space;
	uint32_t max = CN_MIN(s.max, c->kept);
	uint64_t end = s.marked ? CN_MIN(c->mark, c->scan) : c->scan;
	uint64_t at = c->send;

	while (s.n < max && at < end && s.bytes < c->credit && !cn_intake_is_skipped(c, at)) {
		const uint8_t *record = cn_spsc_var_at(&c->submit, at);
		struct cn_spsc_var_hdr hdr = cn_spsc_var_header_read(record);

		if (!is_like(hdr, like, c->scan - at) || sizeof head + hdr.len > s.cap - s.bytes) {
			break;
		}
		memcpy(s.data + s.bytes, &head, sizeof head);
		memcpy(s.data + s.bytes + head_len, record + sizeof hdr, hdr.len);
		s.lens[s.n++] = (uint16_t)(head_len + hdr.len);
		s.bytes += head_len + hdr.len;
		at += CN_SPSC_VAR_BYTES(hdr.len);
	}
	c->send = at;
	c->kept -= s.n;
	c->credit -= s.bytes;
	c->batches->sent(c->svc, c, s.n);
	*space = s;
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
		n += (int)scan_batch(c, &req, max - (uint32_t)n);
	}
	cn_intake_release(c);
	return err < 0 ? err : n;
}

int cn_intake_direct(struct cn_client *c, uint32_t max)
{
	uint64_t cursor = cn_spsc_var_released(&c->direct);
	struct cn_spsc_var_rec rec;
	uint32_t n = 0;
	int got = 0;

	for (; n < max && (got = cn_spsc_var_next(&c->direct, &cursor, &rec)) > 0; n++) {
		struct cn_request req = request_of(&rec);

		if ((req.type != CN_REQ_NATIVE_DIRECT && req.type != CN_REQ_NATIVE_PROGRESS) ||
			c->ops->request(c->svc, c, &req) != CN_TAKE_DONE) {
			return -EPROTO;
		}
	}
	cn_spsc_var_release(&c->direct, cursor);
	return got < 0 ? got : (int)n;
}
