/* SPDX-License-Identifier: BSD-3-Clause */
/* The place in the order, and the quorum there; see sync_order.h. */
#include "dataplane/sync/sync_order.h"

void cn_sync_order_transitional(struct cn_sync_order *o)
{
	o->now.quorate = false;
	o->now.contested = false;
	o->now.safe = false;
	o->unsettled = false;
}

void cn_sync_order_regular(struct cn_sync_order *o, uint64_t ring_seq)
{
	o->now.ring = ring_seq;
	o->now.seq = 0;
	o->frame = 0;
}

uint16_t cn_sync_order_unsettle(struct cn_sync_order *o)
{
	o->unsettled = true;
	return ++o->ticket;
}

void cn_sync_order_settle(struct cn_sync_order *o, uint16_t ticket, bool quorate, bool contested)
{
	if (!o->unsettled || ticket != o->ticket) {
		return;
	}
	o->unsettled = false;
	o->now.quorate = quorate;
	o->now.contested = quorate && contested;
	o->now.safe = o->safe;
	o->ops->settled(o->engine);
}
