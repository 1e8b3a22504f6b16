/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The client byte ring; see spsc_var.h. Whatever is read from shared memory is read once, with an
 * atomic load, into a local; all decisions are made on that copy and on private state. May not
 * block, allocate or make a system call.
 */
#include "rings/ring/spsc_var.h"

#include "rings/base/assert.h"

#include <stddef.h>

_Static_assert(sizeof(struct cn_spsc_var_hdr) == CN_SPSC_VAR_ALIGN, "header is one word");
_Static_assert(sizeof(struct cn_spsc_var_hdr) == sizeof(uint64_t), "header is read at once");
_Static_assert(offsetof(struct cn_spsc_var_ctl, published) == 0, "layout is shared");
_Static_assert(
	offsetof(struct cn_spsc_var_ctl, released) == 2 * CN_CACHE_LINE, "one writer a line");
_Static_assert(offsetof(struct cn_spsc_var_ctl, armed) == 4 * CN_CACHE_LINE, "one writer a line");
_Static_assert(sizeof(struct cn_spsc_var_ctl) == 6 * CN_CACHE_LINE, "layout is shared");
_Static_assert(__atomic_always_lock_free(sizeof(uint64_t), 0), "a lock cannot cross processes");

void cn_spsc_var_prod_init(
	struct cn_spsc_var_prod *p, struct cn_spsc_var_ctl *ctl, void *data, uint32_t cap)
{
	cn_assert(CN_IS_POW2(cap) && cap >= CN_SPSC_VAR_CAP_MIN && cap <= CN_SPSC_VAR_CAP_MAX);
	cn_assert((uintptr_t)data % CN_SPSC_VAR_ALIGN == 0);
	*p = (struct cn_spsc_var_prod){.ctl = ctl, .data = data, .cap = cap};
}

uint64_t cn_spsc_var_prod_resume(struct cn_spsc_var_prod *p)
{
	/* relaxed: our predecessor wrote it, and the caller's lock orders that */
	p->published = __atomic_load_n(&p->ctl->published, __ATOMIC_RELAXED);
	p->head = p->published;
	p->open = false;
	return p->published;
}

void cn_spsc_var_abort(struct cn_spsc_var_prod *p)
{
	p->open = false;
}

uint64_t cn_spsc_var_room(struct cn_spsc_var_prod *p)
{
	if (p->bad || !cn_spsc_var_look_released(p)) {
		return 0;
	}
	return p->cap - (p->head - p->released);
}

void cn_spsc_var_cons_init(
	struct cn_spsc_var_cons *c, struct cn_spsc_var_ctl *ctl, const void *data, uint32_t cap)
{
	cn_assert(CN_IS_POW2(cap) && cap >= CN_SPSC_VAR_CAP_MIN && cap <= CN_SPSC_VAR_CAP_MAX);
	cn_assert((uintptr_t)data % CN_SPSC_VAR_ALIGN == 0);
	*c = (struct cn_spsc_var_cons){.ctl = ctl, .data = data, .cap = cap};
}

void cn_spsc_var_cons_resume(struct cn_spsc_var_cons *c)
{
	/* relaxed: our predecessor wrote it, and the caller's lock orders that */
	c->released = __atomic_load_n(&c->ctl->released, __ATOMIC_RELAXED);
	c->published = c->released;
	(void)cn_spsc_var_look_published(c); /* a bad index shows at the next read */
}
