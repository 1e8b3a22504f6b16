/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The hooks on offers (dataplane/totem/offer.h). An offered message is sent, in the sense of
 * extended virtual synchrony, at the moment of its offer, but only if it gets that number. So the
 * trace has an OFFER record, which becomes the SEND once anybody delivers the message, or its
 * sender takes it for sent. A message that is then sent again shows as sent twice.
 */
#include "dataplane/totem/offer.h"
#include "tests/sim/cluster/node.h"
#include "tests/sim/cluster/observe.h"
#include "tests/sim/sim.h"

bool __real_cn_offer_make(struct cn_totem *t, struct cn_park_packet *m);
bool __wrap_cn_offer_make(struct cn_totem *t, struct cn_park_packet *m);
void __real_cn_offer_settle(struct cn_totem *t, struct cn_ring *r);
void __wrap_cn_offer_settle(struct cn_totem *t, struct cn_ring *r);

bool __wrap_cn_offer_make(struct cn_totem *t, struct cn_park_packet *m)
{
	struct cn_node *n = cn_observe_node();
	struct cn_trace *trace = &n->sim->trace;
	struct cn_trace_rec *r;
	uint32_t msg;

	if (!__real_cn_offer_make(t, m)) {
		return false;
	}
	msg = cn_observe_next_message(
		n, m->offer, m->offer_len, t->ops->next(t->env, CN_OUT_NORMAL)->safe);
	r = cn_trace_add(trace, CN_TR_OFFER, n->proc);
	r->msg = msg;
	r->a = m->seq + 1;
	trace->msg.at[msg].offer = trace->rec.n - 1;
	return true;
}

void __wrap_cn_offer_settle(struct cn_totem *t, struct cn_ring *r)
{
	struct cn_node *n = cn_observe_node();

	n->settles_offer = true;
	__real_cn_offer_settle(t, r);
	n->settles_offer = false;
}

void cn_observe_offer_sent(struct cn_trace *t, uint32_t msg)
{
	struct cn_trace_msg *m = &t->msg.at[msg];

	if (m->offer != 0) {
		t->rec.at[m->offer].kind = CN_TR_SEND;
		m->sent_as_offer = true;
	}
}
