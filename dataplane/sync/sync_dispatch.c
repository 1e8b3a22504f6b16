/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Dispatch of the ordered stream: checks each message's headers, counts it, and hands it to its
 * service or to the synchronisation. See sync.h.
 */
#include "dataplane/sync/sync.h"

#include "dataplane/sync/backpressure.h"
#include "dataplane/sync/exec_wire.h"
#include "dataplane/sync/sync_state.h"
#include "rings/base/assert.h"

/** Relaxed: figures, which the control thread reads. */
static void count(struct cn_sync_count *c, uint32_t n, bool own)
{
	CN_FIGURE_ADD(c->rx, n);
	if (own) {
		CN_FIGURE_ADD(c->tx, n);
	}
}

void cn_sync_ask_quorum(struct cn_sync *s)
{
	uint16_t ticket;

	if (s->order.ops == NULL) {
		return;
	}
	ticket = cn_sync_order_unsettle(&s->order);
	if (service_of(s, CN_SERVICE_VOTEQUORUM) != NULL) {
		forward(s, &(struct cn_sync_event){.kind = CN_SYNC_EV_QUORUM, .turn = ticket});
	} else {
		/* Without a provider libquorum calls every partition quorate: that is no quorum. */
		cn_sync_order_settle(&s->order, ticket, false, false);
	}
}

void cn_sync_quorum(struct cn_sync *s, uint16_t ticket, bool quorate, bool contested)
{
	cn_sync_order_settle(&s->order, ticket, quorate, contested);
}

void cn_sync_awaits_merge(struct cn_sync *s, bool awaits, bool is_late)
{
	s->order.now.awaits_merge = awaits;
	s->order.now.merge_is_late = is_late;
}

static void take_service(struct cn_sync *s, const struct cn_pack_body *body, const struct cn_msg *m)
{
	struct cn_exec_header h;
	const struct cn_sync_service *svc;
	struct cn_svc_msg msg = {.data = body->data,
		.len = body->len,
		.node = m->node,
		.swapped = m->swapped,
		.safe = m->safe};
	enum cn_verdict v = CN_OK;
	bool backpressure;

	if (cn_exec_wire_decode(body->data, body->len, m->swapped, &h) != CN_OK) {
		s->stats.malformed++;
		return;
	}
	msg.function = (uint16_t)h.function;
	if (cn_sync_wire_is_for_daemon(h.service, h.function)) {
		if (h.function == CN_SYNC_WIRE_FN_ANNOUNCE && !cn_sync_take_announce(s, body, m)) {
			return;
		}
		forward(s, &(struct cn_sync_event){.kind = CN_SYNC_EV_MESSAGE,
				   .service = CN_EXEC_CORONET,
				   .msg = &msg});
		return;
	}
	backpressure = h.service == CN_EXEC_CORONET && h.function == CN_EXEC_FN_BACKPRESSURE;
	svc = service_of(s, backpressure ? CN_EXEC_CPG : h.service);
	if (svc == NULL || (backpressure && svc->engine->backpressure == NULL)) {
		s->stats.unknown_service++;
		return;
	}
	if (h.service == CN_SERVICE_CORONET && !backpressure) {
		cn_sync_hear_early(s, m->node);
	}
	if (h.function < CN_SYNC_FUNCTIONS) {
		count(&s->counts[h.service][h.function], 1, m->node == s->conf.me);
	}
	if (backpressure) {
		v = svc->engine->backpressure->message(svc->e, &msg);
	} else if (on_this_plane(svc)) {
		v = svc->engine->ordered->message(svc->e, &msg);
	} else {
		forward(s, &(struct cn_sync_event){.kind = CN_SYNC_EV_MESSAGE,
				   .service = (uint16_t)h.service,
				   .msg = &msg});
	}
	if (h.service == CN_SERVICE_VOTEQUORUM && s->phase == PHASE_IDLE) {
		cn_sync_ask_quorum(s);
	}
	s->stats.unknown_function += v == CN_DROP_SERVICE;
	s->stats.malformed += v == CN_DROP_BODY;
	s->stats.refused += v != CN_OK && v != CN_DROP_SERVICE && v != CN_DROP_BODY;
}

/** Not inlined, so that a message with a short header does not pay for this stack frame. */
__attribute__((noinline)) static void take_prefixed(struct cn_sync *s, const struct cn_msg *m)
{
	struct cn_pack_body body;

	if (cn_pack_wire_group_decode(m->data, m->len, m->swapped, &body) != CN_OK) {
		s->stats.unknown_group++;
		return;
	}
	if ((body.groups & CN_PACK_GROUP_SYNC) != 0) {
		cn_sync_take_sync(s, &body, m);
	}
	if ((body.groups & CN_PACK_GROUP_A) != 0) {
		take_service(s, &body, m);
	}
}

static void take_short(struct cn_sync *s, const struct cn_msg *m)
{
	struct cn_short_msg msg;

	if (CN_UNLIKELY(cn_short_decode(m->data, m->len, m->swapped, &msg) != CN_OK)) {
		s->stats.malformed++;
		return;
	}
	count(&s->counts[CN_EXEC_CPG][msg.part == 0 ? CN_SHORT_FN_MCAST : CN_SHORT_FN_PARTIAL], 1,
		m->node == s->conf.me);
	/* A short part is a report of the library, for which no application waits. */
	if (msg.part == 0 || m->len > CN_SHARING_SHORT_MAX) {
		cn_sharing_count(&s->sharing, msg.number, m->len);
	}
	if (CN_UNLIKELY(s->short_headers->message(s->cpg, &msg, m->node) != CN_OK)) {
		s->stats.refused++;
	}
}

void cn_sync_message(struct cn_sync *s, const struct cn_msg *m)
{
	cn_sync_order_message(&s->order, m);
	if (cn_short_is(m->data, m->len) && s->short_headers != NULL) {
		take_short(s, m);
	} else {
		take_prefixed(s, m);
	}
}

/** Ends the batch before the first message that does not begin with the first one's header. */
static void keep_same_header(struct cn_batch *b, const uint8_t *header)
{
	const uint8_t *at = b->data + cn_batch_len(b, 0);
	uint8_t first[CN_SHORT_LEN];
	size_t n = 1;

	memcpy(first, header, sizeof first);
	while (n < b->n && cn_batch_len(b, n) >= sizeof first &&
		memcmp(at, first, sizeof first) == 0) {
		at += cn_batch_len(b, n++);
	}
	b->n = (uint32_t)n;
	b->bytes = b->fragments_len + (uint32_t)(at - b->data);
}

bool cn_sync_batch(struct cn_sync *s, struct cn_batch *b)
{
	struct cn_fragment first = b->n_fragments != 0 ? b->fragments[0]
						       : (struct cn_fragment){.data = b->data,
								 .len = cn_batch_len(b, 0)};
	struct cn_sync_order order = s->order;
	struct cn_short_msg header;

	if (s->batches == NULL || s->short_headers == NULL ||
		cn_short_decode(first.data, first.len, false, &header) != CN_OK ||
		header.part != 0) {
		return false;
	}
	keep_same_header(b, first.data);
	cn_sync_order_message(&order, &(struct cn_msg){.seq = b->seq, .safe = b->safe});
	if (!s->batches->deliver(s->cpg, &header, b, &order.now)) {
		return false;
	}
	order.now.seq += (uint64_t)CN_ORDER_STEP * (b->n - 1);
	s->order = order;
	cn_sharing_count(&s->sharing, header.number, b->bytes);
	count(&s->counts[CN_EXEC_CPG][CN_SHORT_FN_MCAST], b->n, b->node == s->conf.me);
	return true;
}

enum cn_traffic cn_sync_traffic(struct cn_sync *s, bool has_datagrams, cn_ns now)
{
	return cn_sharing_review(&s->sharing, has_datagrams, now);
}

bool cn_sync_ready(struct cn_sync *s)
{
	if (cn_sync_order_waits(&s->order)) {
		return false;
	}
	for (const struct cn_sync_service **svc = s->with_ready; *svc != NULL; svc++) {
		if (!(*svc)->engine->ordered->ready((*svc)->e)) {
			return false;
		}
	}
	return true;
}

struct cn_sync_count cn_sync_count(const struct cn_sync *s, uint32_t service, uint32_t function)
{
	const struct cn_sync_count *c = &s->counts[service][function];

	cn_assert(service < CN_SERVICES_MAX && function < CN_SYNC_FUNCTIONS);
	/* Relaxed: figures; the data plane alone writes them. */
	return (struct cn_sync_count){.tx = __atomic_load_n(&c->tx, __ATOMIC_RELAXED),
		.rx = __atomic_load_n(&c->rx, __ATOMIC_RELAXED)};
}
