/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Stands in for the reports of libcoronet and the daemon: they travel in the order, each node
 * remembers one, and the real `coronet ok-to-stop` judges them.
 */
#include "apps/coronet/groups/stop_check.h"
#include "tests/sim/durable/parts.h"

/** Begins a report, in place of the native kind. */
static const char tag[8] = "REPORT";

void reports_send(struct slot *s)
{
	uint8_t buf[CN_REPLICA_REPORT_MAX];
	struct cn_durable_status status;
	struct cn_replica_report report;

	if (s->d->group.link < CN_LINK_REGULAR) {
		return;
	}
	cn_durable_describe(s->d, &status);
	if (cn_durable_summary(&status) != s->summary || run.sim->now >= s->report_at) {
		cn_durable_report(&status, run.replicas, &report);
		cn_durable_report_logic(s->d, &report.sections);
		if (!link_send(s, tag, sizeof tag, buf, cn_replica_report_encode(&report, buf))) {
			return;
		}
		s->summary = cn_durable_summary(&status);
		s->report_at = run.sim->now + run.limits.first_timeout;
	}
	process_wake(s, s->report_at);
}

bool reports_is_one(const void *data, size_t len)
{
	return len > sizeof tag && memcmp(data, tag, sizeof tag) == 0;
}

static struct cn_replica_report *kept_by(struct slot *s)
{
	if (s->kept_born != s->node->born && !run.grows) {
		s->kept = (struct cn_replica_report){0};
	}
	s->kept_born = s->node->born;
	return &s->kept;
}

void reports_deliver(struct slot *s, struct coronet_member sender, const uint8_t *data, size_t len)
{
	struct cn_replica_report r;

	cn_assert(cn_replica_report_decode(data + sizeof tag, len - sizeof tag, &r));
	record_note(&r);
	if (sender.node == s->node->id) {
		s->report = r;
		s->reported_at = run.sim->now;
	}
	if (!run.has_reports) {
		return;
	}
	link_push_report(s, sender, data + sizeof tag, len - sizeof tag);
	/* The ring's nodes without a member see the report too. */
	for (struct slot *to = run.slots; to < run.slots + run.n_slots; to++) {
		bool overhears = to->pid == 0 && to->node->up &&
				 to->node->ring.seq == s->node->ring.seq &&
				 to->node->ring.rep == s->node->ring.rep;

		if ((to == s || overhears) && cn_replica_report_supersedes(&r, kept_by(to))) {
			to->kept = r;
		}
	}
}

void reports_recall(struct slot *s)
{
	uint8_t buf[CN_REPLICA_REPORT_MAX];

	if (kept_by(s)->durable) {
		link_push_report(s, (struct coronet_member){0}, buf,
			cn_replica_report_encode(&s->kept, buf));
	}
}

bool reports_allow_stop(const struct slot *victim, cn_ns since)
{
	static struct cn_status status;
	struct cn_stop_question q = {.nodes = {.n = 1, .id = {victim->node->id}}};
	struct cn_status_replicas *all = &status.replicas;
	FILE *out = run.verbose ? stdout : fopen("/dev/null", "we");
	enum cn_stop_answer answer;

	cn_assert(out != NULL);
	cn_status_init(&status);
	status.written_ns = q.since_ns = CN_SEC(100);
	status.quorum = CN_STATUS_QUORUM_UNCOUNTED;
	for (const struct slot *s = run.slots; s < run.slots + run.n_slots; s++) {
		struct cn_status_span *span = &status.sections.of[all->n];

		status.members.id[status.members.n++] = s->node->id;
		span->at = status.sections.len;
		span->len = (uint32_t)cn_report_sections_encode(
			&s->report.sections, status.sections.bytes + span->at);
		status.sections.len += span->len;
		status.replica_health[all->n].warning = s->report.warning == CN_WARNING_DIFFERS
								? CN_WARNING_DIFFERS
								: CN_WARNING_NONE;
		all->replica[all->n++] = (struct cn_status_replica){
			.reported_ns =
				s->d != NULL && s->reported_at >= since ? status.written_ns : 1,
			.node = s->node->id,
			.id = s->report.id,
			.voters_at = all->n_voters,
			.state = s->report.state,
			.durable = 1,
			.is_copy = s->report.is_copy,
			.replicas = s->report.replicas};
		memcpy(&all->voter[all->n_voters], s->report.voters, sizeof s->report.voters);
		all->n_voters += s->report.replicas;
	}
	answer = cn_stop_check(&status, &q, out);
	cn_assert(run.verbose || fclose(out) == 0);
	return answer == CN_STOP_YES;
}
