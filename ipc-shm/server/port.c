/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The control plane's own port; see port.h. Both sides are ours, so that a ring that contradicts
 * itself is a bug and is asserted.
 */
#include "ipc-shm/server/port.h"

#include "rings/arena/shm.h"
#include "rings/base/assert.h"
#include "rings/ring/spsc_var.h"
#include "rings/wake/wake.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

/** Data area [bytes]: the longest message and as much again. */
#define CAP       (4u << 20)
#define FLAG_SAFE 1u

struct cn_port {
	struct cn_spsc_var_ctl ctl;
	/* control's */
	struct cn_spsc_var_prod prod __attribute__((aligned(CN_CACHE_LINE)));
	struct cn_wake waker;
	/* data's */
	struct cn_spsc_var_cons cons __attribute__((aligned(CN_CACHE_LINE)));
	struct cn_wake sleeper;
	uint64_t cursor; /**< behind the message in `out`, if there is one */
	uint64_t seen;   /**< all before it has been counted by cn_port_backlog() */
	uint64_t mark;   /**< all before it waited at the last cn_port_mark() */
	struct cn_out out;
	uint16_t tag; /**< of the message in `out` */
	bool have;
	/* both, constant */
	struct cn_shm_map map;
};

int cn_port_open(struct cn_port **ret)
{
	struct cn_shm shm = {.fd = -1};
	struct cn_port *p = aligned_alloc(CN_CACHE_LINE, sizeof *p);
	int err;

	if (p == NULL) {
		return -ENOMEM;
	}
	memset(p, 0, sizeof *p);
	p->sleeper.fd = -1;
	err = cn_shm_create("coronet-port", CAP, CN_HUGEPAGES_NO, &shm);
	if (err == 0) {
		err = cn_shm_map_twice(&shm, true, &p->map);
	}
	if (err == 0) {
		err = cn_wake_open(&p->sleeper, &p->ctl.armed);
	}
	cn_shm_close(&shm);
	if (err != 0) {
		cn_port_close(p);
		return err;
	}
	cn_wake_adopt(&p->waker, &p->ctl.armed, cn_wake_fd(&p->sleeper));
	cn_spsc_var_prod_init(&p->prod, &p->ctl, p->map.base, CAP);
	cn_spsc_var_cons_init(&p->cons, &p->ctl, p->map.base, CAP);
	*ret = p;
	return 0;
}

void cn_port_close(struct cn_port *p)
{
	if (p != NULL) {
		cn_wake_close(&p->sleeper);
		cn_shm_unmap(&p->map);
		free(p);
	}
}

/** A message before it is one. */
struct parts {
	const void *head;
	const void *body;
	uint32_t head_len;
	uint32_t body_len;
	uint16_t tag;
	uint16_t flags;
};

static bool put(struct cn_port *p, const struct parts *m)
{
	uint8_t *dst;
	int err;

	cn_assert(m->head_len <= CN_PORT_MSG_MAX && m->body_len <= CN_PORT_MSG_MAX - m->head_len);
	err = cn_spsc_var_claim(&p->prod, m->head_len + m->body_len, &dst);
	cn_assert(err == 0 || err == -EAGAIN);
	if (err != 0) {
		return false;
	}
	if (m->head_len != 0) {
		memcpy(dst, m->head, m->head_len);
	}
	if (m->body_len != 0) {
		memcpy(dst + m->head_len, m->body, m->body_len);
	}
	cn_spsc_var_commit(&p->prod, m->head_len + m->body_len, m->tag, m->flags);
	(void)cn_spsc_var_publish(&p->prod); /* the index: the wake-up does not want it */
	(void)cn_wake_ring(&p->waker);       /* whether anybody slept */
	return true;
}

bool cn_port_send(struct cn_port *p, const void *head, uint32_t head_len, const void *body,
	uint32_t body_len, bool safe)
{
	return put(p, &(struct parts){.head = head,
			      .head_len = head_len,
			      .body = body,
			      .body_len = body_len,
			      .flags = safe ? FLAG_SAFE : 0});
}

bool cn_port_send_tagged(struct cn_port *p, uint16_t tag, const void *msg, uint32_t len)
{
	return put(p, &(struct parts){.head = msg, .head_len = len, .tag = tag});
}

bool cn_port_empty(struct cn_port *p)
{
	return cn_spsc_var_room(&p->prod) == CAP;
}

uint16_t cn_port_tag(const struct cn_port *p)
{
	cn_assert(p->have);
	return p->tag;
}

const struct cn_out *cn_port_next(struct cn_port *p)
{
	struct cn_spsc_var_rec rec;
	int got;

	if (p->have) {
		return &p->out;
	}
	got = cn_spsc_var_next(&p->cons, &p->cursor, &rec);
	cn_assert(got >= 0);
	if (got == 0) {
		return NULL;
	}
	p->out = (struct cn_out){
		.head = rec.data, .head_len = rec.len, .safe = (rec.flags & FLAG_SAFE) != 0};
	p->tag = rec.type;
	p->have = true;
	return &p->out;
}

const struct cn_spsc_var_cons *cn_port_queue(const struct cn_port *p)
{
	return &p->cons;
}

void cn_port_mark(struct cn_port *p)
{
	uint64_t from = cn_spsc_var_released(&p->cons);

	p->mark = from + cn_spsc_var_pending(&p->cons, from);
}

const struct cn_out *cn_port_next_marked(struct cn_port *p)
{
	return cn_spsc_var_released(&p->cons) < p->mark ? cn_port_next(p) : NULL;
}

void cn_port_sent(struct cn_port *p)
{
	cn_assert(p->have);
	p->have = false;
	cn_spsc_var_release(&p->cons, p->cursor);
	p->seen = CN_MAX(p->seen, p->cursor); /* it may have come and gone between two counts */
}

uint64_t cn_port_backlog(struct cn_port *p)
{
	uint64_t from = cn_spsc_var_released(&p->cons);
	uint64_t bytes = cn_spsc_var_pending(&p->cons, from);

	p->seen = from + bytes;
	return bytes;
}

bool cn_port_fresh(struct cn_port *p)
{
	return cn_spsc_var_pending(&p->cons, p->seen) != 0;
}

bool cn_port_arm(struct cn_port *p)
{
	cn_wake_arm(&p->sleeper);
	/* What has been counted waits for the token: no reason to stay awake. */
	return !cn_port_fresh(p);
}

void cn_port_disarm(struct cn_port *p)
{
	cn_wake_disarm(&p->sleeper);
}

int cn_port_fd(const struct cn_port *p)
{
	return cn_wake_fd(&p->sleeper);
}
