/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Draws conclusions from the order in which nodes are given up; see hearing.h.
 */
#include "controlplane/membership/hearing.h"

/* Sets that are full forget: what is missed is one conclusion. */
static void put(struct cn_proc_set *s, uint32_t node)
{
	if (node != 0 && !cn_proc_set_add(s, node)) {
		cn_proc_set_clear(s);
	}
}

static void note(struct cn_hearing *h, uint32_t deaf, uint32_t mute, cn_ns now)
{
	struct cn_hearing_pair *p = &h->pair[0];

	for (uint32_t i = 0; i < CN_HEARING_PAIRS; i++) {
		struct cn_hearing_pair *q = &h->pair[i];
		if (q->times != 0 && q->deaf == deaf && q->mute == mute) {
			p = q;
			break;
		}
		if (p->times != 0 && (q->times == 0 || q->at < p->at)) {
			p = q;
		}
	}
	if (p->deaf != deaf || p->mute != mute || now - p->at > CN_HEARING_FORGET) {
		*p = (struct cn_hearing_pair){.deaf = deaf, .mute = mute};
	}
	p->times++;
	p->at = now;
}

void cn_hearing_begin(struct cn_hearing *h)
{
	cn_proc_set_clear(&h->joined);
	cn_proc_set_clear(&h->merging);
	cn_proc_set_clear(&h->named);
	cn_proc_set_clear(&h->accused);
	cn_proc_set_clear(&h->leaving);
}

void cn_hearing_leave(struct cn_hearing *h, uint32_t from)
{
	put(&h->leaving, from);
}

void cn_hearing_merge(struct cn_hearing *h, uint32_t from)
{
	put(&h->merging, from);
}

void cn_hearing_join(struct cn_hearing *h, uint32_t from, const struct cn_proc_set *proc,
	const struct cn_proc_set *failed, cn_ns now)
{
	bool answers = cn_proc_set_has(&h->accused, from);

	if (from == h->me) {
		return;
	}
	for (uint32_t i = 0; i < failed->n; i++) {
		uint32_t node = failed->id[i];
		if (node == from || cn_proc_set_has(&h->accused, node)) {
			continue;
		}
		put(&h->accused, node);
		if (!answers && (node == h->me || cn_proc_set_has(&h->joined, node))) {
			note(h, from, node, now);
		}
	}
	for (uint32_t i = 0; i < proc->n; i++) {
		if (proc->id[i] != from && !cn_proc_set_has(failed, proc->id[i])) {
			put(&h->named, proc->id[i]);
		}
	}
	put(&h->joined, from);
}

void cn_hearing_silent(struct cn_hearing *h, const struct cn_proc_set *silent,
	const struct cn_proc_set *memb, cn_ns now)
{
	for (uint32_t i = 0; i < silent->n; i++) {
		uint32_t node = silent->id[i];
		if (node == h->me || cn_proc_set_has(&h->accused, node)) {
			continue;
		}
		put(&h->accused, node);
		if (cn_proc_set_has(&h->joined, node)) {
			continue; /* it is heard, and has not agreed for another reason */
		}
		if (cn_proc_set_has(&h->merging, node)) {
			note(h, node, h->me, now);
		} else if (cn_proc_set_has(&h->named, node) && !cn_proc_set_has(memb, node)) {
			note(h, h->me, node, now);
		}
	}
}
