/* SPDX-License-Identifier: BSD-3-Clause */
/* The datagrams of bed.h. Each replica has a link with a rate, a delay and a queue each way. */
#include "rings/base/assert.h"
#include "tests/unit/durable/bed.h"

#include <stdlib.h>
#include <string.h>

struct cn_bed_datagram {
	struct cn_bed_datagram *next;
	cn_ns at;
	bool switched; /**< it is on the receiver's link */
	struct coronet_member from, to;
	size_t len;
	uint64_t data[];
};

/** @return false if the queue drops it */
static bool enter_link(struct cn_bed_datagram *g, struct cn_bed_link *link)
{
	cn_ns *free_at = &link->free_at[g->switched];
	struct cn_bed_datagram **place = &bed.datagrams;

	*free_at = CN_MAX(*free_at, bed.now);
	if (link->queue != 0 && *free_at > bed.now + link->queue) {
		link->n_dropped++;
		return false;
	}
	link->longest_wait = CN_MAX(link->longest_wait, *free_at - bed.now);
	*free_at += link->mbit != 0 ? g->len * 8000 / link->mbit : 0;
	g->at = *free_at + link->delay;
	if (g->switched && link->batch != 0) {
		g->at += link->batch - g->at % link->batch;
	}
	while (*place != NULL && (*place)->at <= g->at) {
		place = &(*place)->next;
	}
	g->next = *place;
	*place = g;
	return true;
}

bool cn_bed_send_datagram(void *env, const struct cn_durable_packet *p)
{
	struct cn_bed_replica *r = env;

	cn_assert(p->head_len + p->len <= cn_bed_datagram_max);
	r->link.n_sent++;
	for (uint32_t i = 0; i < p->n_to; i++) {
		struct cn_bed_datagram *g = malloc(sizeof *g + p->head_len + p->len);

		cn_assert(g != NULL);
		*g = (struct cn_bed_datagram){
			.from = r->self, .to = p->to[i], .len = p->head_len + p->len};
		memcpy(g->data, p->head, p->head_len);
		if (p->len != 0) {
			memcpy((uint8_t *)g->data + p->head_len, p->body, p->len);
		}
		if (g->to.node > CN_BED_REPLICAS || !enter_link(g, &r->link)) {
			free(g);
		}
	}
	return true;
}

static bool is_lost(struct cn_bed_replica *to, struct cn_bed_datagram *g)
{
	return to->d == NULL || to->self.pid != g->to.pid || to->hangs || to->cut_off ||
	       (bed.loses != NULL && bed.loses(to, g->data, g->len));
}

void cn_bed_deliver_datagrams(cn_ns until)
{
	while (bed.datagrams != NULL && bed.datagrams->at <= until) {
		struct cn_bed_datagram *g = bed.datagrams;
		struct cn_bed_replica *to = &bed.replicas[g->to.node - 1];

		bed.datagrams = g->next;
		if (!g->switched) {
			g->switched = true;
			if (enter_link(g, &to->link)) {
				continue;
			}
		} else if (!is_lost(to, g)) {
			to->link.received += g->len;
			cn_durable_datagram(to->d, g->from, g->data, g->len);
		}
		free(g);
	}
}

cn_ns cn_bed_next_datagram(void)
{
	return bed.datagrams != NULL ? bed.datagrams->at : CN_NEVER;
}
