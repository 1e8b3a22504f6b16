/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The submit side of one client; see intake.h. Called by the desk alone.
 */
#include "ipc-shm/server/intake.h"

#include "ipc-shm/proto/native.h"
#include "ipc-shm/proto/request.h"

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
	c->skip_end = 0;
	c->kept = 0;
	c->stop = UINT64_MAX;
}

/* Takes the service's decision on the record from `at` to c->scan. False: malformed. */
static bool decided(struct cn_client *c, enum cn_take take, uint64_t at)
{
	if (take == CN_TAKE_DONE && c->send == at) {
		c->send = c->scan;
	} else if (take == CN_TAKE_DONE) {
		cn_intake_set_skipped(c, at, true);
		c->skip_end = c->scan;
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

/** @return type and flags in one word. The requests of a batch have the same. */
static uint32_t kind_of(uint16_t type, uint16_t flags)
{
	return type | (uint32_t)flags << 16;
}

/** Does this request belong to a batch of that kind? */
static bool is_like(struct cn_spsc_var_hdr hdr, uint32_t kind)
{
	return kind_of(hdr.type, hdr.flags) == kind && hdr.len <= CN_BATCH_BODY_MAX;
}

/** Accepts at most `max` further requests like the last one. @return how many */
static CN_NOINLINE uint32_t scan_batch(
	struct cn_client *c, const struct cn_request *like, uint32_t max)
{
	const uint8_t *const first = cn_spsc_var_at(&c->submit, c->scan);
	uint64_t stop = CN_MIN(c->submit.published, c->stop);
	uint32_t kind = kind_of(like->type, like->flags);
	const uint8_t *record = first;
	uint32_t n = 0;

	if (c->scan >= stop || c->deaf || c->batches == NULL ||
		!c->batches->is_uniform(c->svc, c, like)) {
		return 0;
	}
	for (const uint8_t *end = first + (stop - c->scan); n < max && record < end;) {
		struct cn_spsc_var_hdr hdr = cn_spsc_var_header_read(record);
		size_t size = CN_SPSC_VAR_BYTES(hdr.len);
		const uint8_t *last; /* where the last one of this run may begin */

		if (!is_like(hdr, kind) || size > (size_t)(end - record)) {
			break;
		}
		last = record + (CN_MIN((size_t)(end - record), (max - n) * size) - size);
		do {
			record += size;
			n++;
		} while (record <= last && cn_spsc_var_repeats(record, hdr));
	}
	c->scan += (uint64_t)(record - first);
	c->kept += n;
	c->batches->accepted(c->svc, c, n);
	return n;
}

/** @return the bytes from `send` on that are allowed, marked if need be, and not to be skipped */
static uint64_t batch_span(const struct cn_client *c, const struct cn_batch_space *space)
{
	uint64_t end = space->marked ? CN_MIN(c->mark, c->limit) : c->limit;

	/* No more than this can fit, so that the search is short. */
	end = CN_MIN(end, c->send + space->cap + space->max * CN_SPSC_VAR_BYTES(1));
	for (uint64_t at = c->send; at < CN_MIN(end, c->skip_end); at += CN_SPSC_VAR_ALIGN) {
		end = cn_intake_is_skipped(c, at) ? at : end;
	}
	return end > c->send ? (end - c->send) / CN_SPSC_VAR_ALIGN * CN_SPSC_VAR_ALIGN : 0;
}

void cn_intake_send_batch(struct cn_client *c, struct cn_request like, uint64_t head,
	uint32_t head_len, struct cn_batch_space *space)
{
	const uint8_t *const first = cn_spsc_var_at(&c->submit, c->send);
	const uint8_t *const end = first + batch_span(c, space);
	uint8_t *const full = space->data + CN_MIN(space->cap, CN_MAX(c->credit, 0));
	uint16_t *const lens_end = space->lens + CN_MIN(space->max, c->kept);
	const uint32_t kind = kind_of(like.type, like.flags);
	const uint8_t *record = first;
	uint8_t *to = space->data;
	uint16_t *len = space->lens;

	while (len != lens_end && record != end) {
		struct cn_spsc_var_hdr hdr = cn_spsc_var_header_read(record);
		size_t size = CN_SPSC_VAR_BYTES(hdr.len);

		if (!is_like(hdr, kind) || size > (size_t)(end - record) ||
			sizeof head + hdr.len > (size_t)(full - to)) {
			break;
		}
		do {
			*len++ = (uint16_t)(head_len + hdr.len);
			memcpy(to, &head, sizeof head);
			to = mempcpy(to + head_len, record + sizeof hdr, hdr.len);
			record += size;
		} while (len != lens_end && record <= end - size &&
			 to <= full - sizeof head - hdr.len && cn_spsc_var_repeats(record, hdr));
	}
	space->n = (uint32_t)(len - space->lens);
	space->bytes = (uint32_t)(to - space->data);
	c->send += (uint64_t)(record - first);
	c->kept -= space->n;
	c->credit -= space->bytes;
	c->batches->sent(c->svc, c, space->n);
}

static enum cn_take take_request(struct cn_client *c, const struct cn_request *req)
{
	return CN_UNLIKELY(req->type != CN_REQ_CPG_MCAST) && c->service == CN_SERVICE_CPG
		       ? cn_barrier_marker_request(c, req)
		       : c->ops->request(c->svc, c, req);
}

int cn_intake_scan(struct cn_client *c, uint32_t max)
{
	bool held = c->waiting;
	int err = 0;
	int n = 0;

	CN_FIGURE_SET(c->waiting, false);
	while (cn_intake_more(c) && (uint32_t)n < max) {
		struct cn_spsc_var_rec rec;
		struct cn_request req;
		uint64_t at = c->scan;
		uint32_t replies = c->replies;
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
		if (!decided(c, take_request(c, &req), at)) {
			err = -EPROTO;
			break;
		}
		if (c->waiting) {
			CN_FIGURE_ADD(c->holds, !held);
			break;
		}
		/* The answer to a part of a long message does not end the client's call. */
		if (c->replies != replies && c->service == CN_SERVICE_CPG &&
			req.type != CN_REQ_CPG_PARTIAL_MCAST && !c->gone) {
			cn_barrier_call(c, cn_intake_is_skipped(c, at) ? at : c->scan);
		}
		held = false;
		c->has_sent |= req.type == CN_REQ_CPG_MCAST || req.type == CN_REQ_CPG_PARTIAL_MCAST;
		n++;
		if (c->scan != c->submit.published) {
			n += (int)scan_batch(c, &req, max - (uint32_t)n);
		}
	}
	cn_intake_release(c);
	return err < 0 ? err : n;
}

int cn_intake_direct(struct cn_client *c, uint32_t max)
{
	uint64_t done = cn_spsc_var_released(&c->direct);
	uint64_t cursor = done;
	struct cn_spsc_var_rec rec;
	uint32_t n = 0;
	int got = 0;

	for (; n < max && (got = cn_spsc_var_next(&c->direct, &cursor, &rec)) > 0; n++) {
		struct cn_request req = request_of(&rec);
		enum cn_take take =
			req.type == CN_REQ_NATIVE_DIRECT || req.type == CN_REQ_NATIVE_PROGRESS
				? c->ops->request(c->svc, c, &req)
				: CN_TAKE_BAD;

		c->direct_waiting = take == CN_TAKE_WAIT;
		if (c->direct_waiting) {
			break;
		}
		if (take != CN_TAKE_DONE) {
			return -EPROTO;
		}
		done = cursor;
	}
	cn_spsc_var_release(&c->direct, done);
	c->has_sent = true;
	return got < 0 ? got : (int)n;
}
