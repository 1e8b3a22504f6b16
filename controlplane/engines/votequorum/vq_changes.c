/* SPDX-License-Identifier: BSD-3-Clause */
/* Changes of votes, and the reports that cross them; see vq_changes.h. */
#include "controlplane/engines/votequorum/vq_changes.h"

#include "controlplane/engines/votequorum/vq.h"

/** @return the number of this node's reports that w changes; NULL: none */
static struct cn_vq_change *target_of(struct cn_vq *e, const struct cn_vq_wire *w)
{
	if (w->param == CN_VQ_WIRE_EXPECTED && w->value != 0) {
		return &e->expected_change;
	}
	return w->param == CN_VQ_WIRE_VOTES && w->node == e->host->node ? &e->votes_change : NULL;
}

bool cn_vq_changes_send(struct cn_vq *e, uint8_t param, uint32_t node, uint32_t value)
{
	struct cn_vq_wire w = {
		.fn = CN_VQ_WIRE_RECONFIGURE, .node = node, .param = param, .value = value};
	struct cn_vq_change *c = target_of(e, &w);

	if (!cn_vq_send(e, &w)) {
		return false;
	}
	if (c != NULL) {
		c->n_pending++;
		c->pending = value;
	}
	return true;
}

/** Sends the last change again. No change of this node is pending. */
static bool repeat(struct cn_vq *e, struct cn_vq_change *c, uint8_t param)
{
	uint32_t node = param == CN_VQ_WIRE_EXPECTED ? CN_VQ_CHANGES_REPEAT : e->host->node;

	c->repeats = cn_vq_changes_send(e, param, node, c->delivered);
	return c->repeats;
}

bool cn_vq_changes_take(struct cn_vq *e, uint32_t sender, const struct cn_vq_wire *w)
{
	struct cn_vq_change *c = target_of(e, w);
	bool own = sender == e->host->node;

	if (c == NULL) {
		return true;
	}
	c->n_pending -= own && c->n_pending != 0;
	c->holds = true;
	if (own && c->repeats) {
		c->repeats = false;
		return c->n_pending != 0 || w->value == c->delivered || repeat(e, c, w->param);
	}
	if (w->node != CN_VQ_CHANGES_REPEAT) {
		c->delivered = w->value;
	}
	return true;
}

/** @return the number to report */
static uint32_t to_report(struct cn_vq_change *c, uint32_t present)
{
	c->holds = c->holds && c->delivered == present;
	return c->n_pending != 0 ? c->pending : present;
}

void cn_vq_changes_fill(struct cn_vq *e, struct cn_vq_wire *report)
{
	report->votes = to_report(&e->votes_change, report->votes);
	report->expected = to_report(&e->expected_change, report->expected);
	if (e->expected_change.n_pending != 0 && e->vote.conf.tracking) {
		report->expected =
			CN_MAX(report->expected, e->vote.tracked); /* as the change will */
	}
}

static bool is_undone(const struct cn_vq_change *c, uint32_t present, uint32_t reported)
{
	return c->n_pending == 0 && c->holds && c->delivered == present && reported != present;
}

bool cn_vq_changes_restore(struct cn_vq *e, const struct cn_vq_wire *report)
{
	const struct cn_vote_node *us = cn_vote_self(&e->vote);
	bool sent = true;

	if (is_undone(&e->votes_change, us->votes, report->votes)) {
		sent = repeat(e, &e->votes_change, CN_VQ_WIRE_VOTES);
	}
	if (is_undone(&e->expected_change, us->expected, report->expected)) {
		sent = repeat(e, &e->expected_change, CN_VQ_WIRE_EXPECTED) && sent;
	}
	return sent;
}
