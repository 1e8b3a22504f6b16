/* SPDX-License-Identifier: BSD-3-Clause */
/* Lists the replicas in the status; see replica_collect.h. */
#include "controlplane/status/replica_collect.h"

#include "controlplane/status/replica_query.h"
#include "rings/base/ids.h"

#include <string.h>

struct collector {
	struct cn_status *s;
	uint32_t first;            /**< index of the present group's first replica */
	struct cn_status_str name; /**< of that group */
};

/** The replicas of a group mostly name the same voters. @return false: no room */
static bool add_voters(
	struct cn_status_replicas *all, const struct cn_replica_report *r, uint32_t *ret_at)
{
	size_t len = r->replicas * sizeof r->voters[0];

	if (all->n_voters < r->replicas ||
		memcmp(&all->voter[all->n_voters - r->replicas], r->voters, len) != 0) {
		if (all->n_voters + r->replicas > CN_STATUS_VOTERS_CAP) {
			return false;
		}
		memcpy(&all->voter[all->n_voters], r->voters, len);
		all->n_voters += r->replicas;
	}
	*ret_at = all->n_voters - r->replicas;
	return true;
}

static void add_sections(
	struct cn_status_sections *all, uint32_t idx, const struct cn_report_sections *sections)
{
	struct cn_status_span *span = &all->of[idx];

	span->at = idx != 0 ? span[-1].at + span[-1].len : 0;
	span->len = (uint32_t)cn_report_sections_encode(sections, all->bytes + span->at);
	all->len = span->at + span->len;
}

static void add(void *env, const struct cn_known_replica *known)
{
	struct collector *c = env;
	struct cn_status_replicas *all = &c->s->replicas;
	const struct cn_replica_report *r = known->report;
	uint32_t voters_at = 0;

	if (known->is_first && all->n_omitted == 0) {
		c->first = all->n;
		c->name = cn_status_add_str(c->s, known->group);
	}
	/* The groups lose the members of a node that has left only when the ring is synchronised.
	 */
	if (!cn_ids_has(c->s->members.id, c->s->members.n, known->node)) {
		return;
	}
	if (all->n_omitted != 0 || all->n == CN_STATUS_REPLICAS_CAP ||
		c->name.offset >= c->s->strings_len ||
		(r->durable && !add_voters(all, r, &voters_at))) {
		all->n_omitted += all->n - c->first + 1;
		all->n = c->first;
		return;
	}
	add_sections(&c->s->sections, all->n, &r->sections);
	c->s->replica_health[all->n] =
		(struct cn_status_replica_health){.sync_ns = CN_MAX(r->sync_ns, r->wait_ns),
			.skew_ns = r->skew_ns,
			.warning = r->warning,
			.sequencer = r->sequencer,
			.mode = r->mode,
			.caveat = r->caveat,
			.is_known = r->clock_ns != 0,
			.service = r->service};
	all->replica[all->n++] = (struct cn_status_replica){.reported_ns = known->reported_at,
		.ring = r->ring,
		.index = r->index,
		.lag = r->lag,
		.loaded = r->loaded,
		.disk_bytes = r->disk_bytes,
		.disk_free = r->disk_free,
		.rollbacks = r->rollbacks,
		.node = known->node,
		.pid = known->pid,
		.group = c->name.offset,
		.why = r->why[0] != '\0' ? cn_status_add_str(c->s, r->why).offset : 0,
		.id = r->id,
		.reason = r->reason,
		.voters_at = voters_at,
		.state = r->state,
		.durable = r->durable,
		.is_copy = r->is_copy,
		.replicas = r->replicas};
}

void cn_replica_collect(const struct cn_loader *engines, struct cn_status *s)
{
	s->replicas.is_listed = cn_loader_find(engines, CN_SERVICE_CPG) != NULL;
	cn_loader_replicas(engines, add, &(struct collector){.s = s});
}
