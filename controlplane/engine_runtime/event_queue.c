/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The relay: one record an event, a fixed head and behind it the lists of a view or the bytes of a
 * message. Both ends are ours, so that a ring that contradicts itself is a bug and is asserted.
 */
#include "controlplane/engine_runtime/event_queue.h"

#include "rings/arena/shm.h"
#include "rings/base/assert.h"
#include "rings/ring/spsc_var.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

/** Data area [bytes]. */
#define CAP (4u << 20)
/**
 * What one frame can cause [bytes]: a message of 1 MiB that ends in it, and as many messages as fit
 * in a frame, each with at least 16 bytes of its own there and a record's head here; and the few
 * events of a configuration change.
 */
#define RESERVE ((1u << 20) + (512u << 10))

/** Head of a record; `type` of the record is the event's kind. */
struct head {
	uint16_t service;
	uint16_t turn;
	uint16_t function;
	uint8_t swapped;
	uint8_t safe;
	uint32_t node; /**< sender, or the view's representative */
	uint32_t n_members;
	uint32_t n_trans;
	uint32_t zero;
	uint64_t ring_seq;
};
_Static_assert(sizeof(struct head) == 32, "what follows is aligned to 8");

struct cn_relay {
	struct cn_spsc_var_ctl ctl;
	/* data's */
	struct cn_spsc_var_prod prod __attribute__((aligned(CN_CACHE_LINE)));
	/* control's */
	struct cn_spsc_var_cons cons __attribute__((aligned(CN_CACHE_LINE)));
	uint64_t cursor;
	/* both */
	bool told __attribute__((aligned(CN_CACHE_LINE))); /**< atomic */
	void (*tell)(void *env);
	void *env;
	struct cn_shm_map map;
};

int cn_relay_open(void (*tell)(void *env), void *env, struct cn_relay **ret)
{
	struct cn_shm shm = {.fd = -1};
	struct cn_relay *r = aligned_alloc(2 * CN_CACHE_LINE, sizeof *r);
	int rc;

	if (r == NULL) {
		return -ENOMEM;
	}
	memset(r, 0, sizeof *r);
	r->tell = tell;
	r->env = env;
	rc = cn_shm_create("coronet-relay", CAP, CN_HUGEPAGES_NO, &shm);
	if (rc == 0) {
		rc = cn_shm_map_twice(&shm, true, &r->map);
	}
	cn_shm_close(&shm);
	if (rc != 0) {
		cn_relay_close(r);
		return rc;
	}
	cn_spsc_var_prod_init(&r->prod, &r->ctl, r->map.base, CAP);
	cn_spsc_var_cons_init(&r->cons, &r->ctl, r->map.base, CAP);
	*ret = r;
	return 0;
}

void cn_relay_close(struct cn_relay *r)
{
	if (r != NULL) {
		cn_shm_unmap(&r->map);
		free(r);
	}
}

static void tell(struct cn_relay *r)
{
	/* Pairs with the exchange in cn_relay_drain(): an event is never left untold. */
	if (!__atomic_exchange_n(&r->told, true, __ATOMIC_ACQ_REL) && r->tell != NULL) {
		r->tell(r->env);
	}
}

bool cn_relay_has_room(struct cn_relay *r)
{
	return cn_spsc_var_has_room(&r->prod, RESERVE);
}

void cn_relay_put(struct cn_relay *r, const struct cn_sync_event *ev)
{
	struct head h = {.service = ev->service, .turn = ev->turn};
	uint32_t len = sizeof h;
	uint8_t *dst;
	int rc;

	if (ev->msg != NULL) {
		h.function = ev->msg->function;
		h.swapped = ev->msg->swapped;
		h.safe = ev->msg->safe;
		h.node = ev->msg->node;
		len += ev->msg->len;
	} else if (ev->view != NULL) {
		h.node = ev->view->rep;
		h.ring_seq = ev->view->ring_seq;
		h.n_members = ev->view->n_members;
		h.n_trans = ev->view->n_trans;
		len += (h.n_members + h.n_trans) * (uint32_t)sizeof(uint32_t);
	}
	rc = cn_spsc_var_claim(&r->prod, len, &dst);
	cn_assert(rc == 0);
	memcpy(dst, &h, sizeof h);
	dst += sizeof h;
	if (ev->msg != NULL) {
		memcpy(dst, ev->msg->data, ev->msg->len);
	} else if (ev->view != NULL) {
		memcpy(dst, ev->view->members, h.n_members * sizeof(uint32_t));
		if (h.n_trans != 0) {
			memcpy(dst + h.n_members * sizeof(uint32_t), ev->view->trans,
				h.n_trans * sizeof(uint32_t));
		}
	}
	cn_spsc_var_commit(&r->prod, len, (uint16_t)ev->kind, 0);
	(void)cn_spsc_var_publish(&r->prod); /* the index: the wake-up does not want it */
	tell(r);
}

static void hand_over(const struct cn_spsc_var_rec *rec, cn_relay_fn fn, void *arg)
{
	struct head h;
	struct cn_view v = {0};
	struct cn_svc_msg m = {0};
	struct cn_sync_event ev = {.kind = (enum cn_sync_event_kind)rec->type};

	memcpy(&h, rec->data, sizeof h);
	ev.service = h.service;
	ev.turn = h.turn;
	if (ev.kind == CN_SYNC_EV_MESSAGE) {
		m = (struct cn_svc_msg){.data = rec->data + sizeof h,
			.len = rec->len - (uint32_t)sizeof h,
			.node = h.node,
			.function = h.function,
			.swapped = h.swapped != 0,
			.safe = h.safe != 0};
		ev.msg = &m;
	} else if (ev.kind == CN_SYNC_EV_TRANSITIONAL || ev.kind == CN_SYNC_EV_REGULAR) {
		/* Records are aligned to 8, and so is what follows their heads. */
		const void *lists = rec->data + sizeof h;
		v = (struct cn_view){.rep = h.node,
			.ring_seq = h.ring_seq,
			.n_members = h.n_members,
			.n_trans = h.n_trans,
			.members = lists,
			.trans = (const uint32_t *)lists + h.n_members};
		ev.view = &v;
	}
	fn(arg, &ev);
}

uint32_t cn_relay_drain(struct cn_relay *r, cn_relay_fn fn, void *arg, uint32_t max)
{
	struct cn_spsc_var_rec rec;
	uint32_t n = 0;

	(void)__atomic_exchange_n(&r->told, false, __ATOMIC_ACQ_REL);
	while (n < max) {
		int got = cn_spsc_var_next(&r->cons, &r->cursor, &rec);
		cn_assert(got >= 0);
		if (got == 0) {
			break;
		}
		hand_over(&rec, fn, arg);
		cn_spsc_var_release(&r->cons, r->cursor);
		n++;
	}
	return n;
}
