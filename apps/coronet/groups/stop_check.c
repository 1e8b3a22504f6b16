/* SPDX-License-Identifier: BSD-3-Clause */
/* Whether nodes may be stopped; see stop_check.h. */
#include "apps/coronet/groups/stop_check.h"

#include "apps/coronet/groups/logic_output.h"
#include "apps/coronet/groups/next_ring.h"
#include "apps/coronet/groups/replica_output.h"
#include "controlplane/engines/quorum_device.h"
#include "rings/base/ids.h"

static void add_nodes(struct cn_status_ids *to, const struct cn_status_ids *more)
{
	for (uint32_t i = 0; i < more->n && to->n < CN_NODES_MAX; i++) {
		if (!cn_ids_has(to->id, to->n, more->id[i])) {
			to->id[to->n++] = more->id[i];
		}
	}
}

/** Each node counts the device's votes only if its own corosync-qdevice casts them. */
static bool stays_without_device(const struct cn_status *s, const struct cn_stop_question *q)
{
	for (uint32_t i = 0; s->device == CN_DEVICE_VOTES && i < s->lacking_device.n; i++) {
		if (!cn_ids_has(q->nodes.id, q->nodes.n, s->lacking_device.id[i])) {
			return true;
		}
	}
	return false;
}

/** Options that lower the quorum later, or break a tie, are not relied on. */
static enum cn_stop_answer check_quorum(const struct cn_status *s, const struct cn_stop_question *q,
	const struct cn_status_ids *gone, FILE *out)
{
	uint32_t left =
		s->votes - CN_MIN(stays_without_device(s, q) ? q->device_votes : 0, s->votes);
	uint32_t n_staying = 0;

	for (uint32_t i = 0; i < s->members.n; i++) {
		bool is_gone = cn_ids_has(gone->id, gone->n, s->members.id[i]);

		left -= is_gone ? CN_MIN(q->votes[i], left) : 0;
		n_staying += !is_gone;
	}
	if (s->quorum == CN_STATUS_QUORUM_NO) {
		(void)fputs("This node has no quorum, and cannot see the whole cluster.\n", out);
	} else if (n_staying == 0) {
		(void)fputs("No member of the ring would be left.\n", out);
	} else if (s->quorum == CN_STATUS_QUORUM_YES && left < s->quorum_votes) {
		(void)fprintf(out,
			"The cluster would lose quorum: it would have %u of the %u votes "
			"that it needs.\n",
			left, s->quorum_votes);
	} else {
		return CN_STOP_YES;
	}
	return CN_STOP_NO;
}

/** The replicas of a group, by what the comparison of their replies has found. */
struct replies {
	bool stops_odd, stops_other;
	bool keeps_suspect; /**< a voter that stays differs, or has yet to be compared */
};

/**
 * A replica whose replies were outvoted, but that serves since too many have a finding, is no copy
 * either. If it could not be stopped, no repair could begin.
 */
static bool is_outvoted(const struct cn_status *s, const struct cn_status_replica *r)
{
	const uint32_t verdict = cn_replica_query_logic(s, r).verdict;
	struct cn_report_sections sections;

	cn_replica_query_sections(s, r, &sections);
	return verdict == CN_REPLIES_DIFFER ||
	       (verdict == CN_REPLIES_UNDECIDED && (sections.fitness.doubts & CN_DOUBT_OUTVOTED) &&
		       (sections.fitness.doubts & CN_DOUBT_UNCOMPARED));
}

static struct replies replies_of(const struct cn_status *s, const struct cn_replica_group *g,
	const struct cn_stop_question *q)
{
	struct replies ret = {0};

	for (const struct cn_status_replica *r = g->begin; r < g->end; r++) {
		const uint32_t verdict = cn_replica_query_logic(s, r).verdict;

		if (cn_ids_has(q->nodes.id, q->nodes.n, r->node)) {
			ret.stops_odd |= is_outvoted(s, r);
			ret.stops_other |= !is_outvoted(s, r);
		} else if (!cn_replica_query_is_non_voter(g, r)) {
			ret.keeps_suspect |=
				verdict == CN_REPLIES_DIFFER || verdict == CN_REPLIES_PENDING;
		}
	}
	return ret;
}

/** Where no replica admits clients, a stop makes nothing worse, and a restart may mend it. */
static bool stops_last_admitting_replica(const struct cn_status *s,
	const struct cn_replica_group *g, const struct cn_stop_question *q)
{
	bool stops_one = false;

	for (const struct cn_status_replica *r = g->begin; r < g->end; r++) {
		if (!cn_replica_query_is_fit(s, r, CN_DUTY_ADMIT)) {
			continue;
		}
		if (!cn_ids_has(q->nodes.id, q->nodes.n, r->node)) {
			return false;
		}
		stops_one = true;
	}
	return stops_one;
}

static enum cn_stop_answer check_group(const struct cn_status *s, const struct cn_replica_group *g,
	const struct cn_stop_question *q, FILE *out)
{
	uint32_t majority;
	uint32_t left = cn_replica_query_copies(s, g,
		(struct cn_replica_filter){.since_ns = q->since_ns, .without = &q->nodes},
		&majority);
	const struct replies replies = replies_of(s, g, q);
	uint32_t n_unknown = 0;

	if (g->is_split) {
		(void)fprintf(
			out, "Group \"%s\" has two histories. Run coronet diagnose.\n", g->name);
		return CN_STOP_NO;
	}
	/* A large group has copies to spare, but its rolling upgrade must halt all the same. */
	if (left >= majority && replies.stops_other && replies.keeps_suspect) {
		(void)fprintf(out, "Group \"%s\" may have a replica with other rules.%s\n", g->name,
			cn_replica_output_causes(s, g).text);
		return CN_STOP_NO;
	}
	if (left >= majority && stops_last_admitting_replica(s, g, q)) {
		(void)fprintf(out,
			"Group \"%s\" would have no replica that clients can connect to.%s\n",
			g->name, cn_replica_output_causes(s, g).text);
		return CN_STOP_NO;
	}
	if (left >= majority) {
		(void)fputs(cn_logic_output_doubts(s, g).text, out);
		return CN_STOP_YES;
	}
	/* Wrong rules must always be removable, even if the group then waits for its majority. */
	if (replies.stops_odd && !replies.stops_other) {
		(void)fprintf(out,
			"Group \"%s\" will lack a majority until the replica whose replies differ "
			"is back.\n",
			g->name);
		return CN_STOP_YES;
	}
	for (const struct cn_status_replica *r = g->begin; r < g->end; r++) {
		n_unknown += r->reported_ns == 0 && !cn_ids_has(q->nodes.id, q->nodes.n, r->node);
	}
	if (left + n_unknown >= majority) {
		(void)fprintf(out, "Group \"%s\" depends on replicas whose state is not known.%s\n",
			g->name, cn_replica_output_causes(s, g).text);
		return CN_STOP_UNKNOWN;
	}
	(void)fprintf(out, "Group \"%s\" would have %u of the %u copies that it needs.%s\n",
		g->name, left, majority, cn_replica_output_causes(s, g).text);
	return CN_STOP_NO;
}

static void name_silent(
	const struct cn_status_ids *silent, const struct cn_status_ids *crashed, FILE *out)
{
	for (const uint32_t *id = silent->id; id < silent->id + silent->n; id++) {
		(void)fprintf(out, "Node %u is not counted: %s.\n", *id,
			cn_ids_has(crashed->id, crashed->n, *id)
				? "its daemon crashed or was killed"
				: "no heartbeat comes from it");
	}
}

enum cn_stop_answer cn_stop_check_unsteady(const struct cn_status_ids *silent,
	const struct cn_status_ids *crashed, const struct cn_stop_question *q, FILE *out)
{
	bool has_other_failed = false;

	if (silent->n == 0) {
		(void)fputs("The ring keeps changing. Run coronet diagnose.\n", out);
		return CN_STOP_UNKNOWN;
	}
	(void)fputs("The ring is changing, because a member has failed.\n", out);
	name_silent(silent, crashed, out);
	for (uint32_t i = 0; i < silent->n; i++) {
		has_other_failed |= !cn_ids_has(q->nodes.id, q->nodes.n, silent->id[i]);
	}
	return has_other_failed ? CN_STOP_NO : CN_STOP_UNKNOWN;
}

static bool names_a_member(const struct cn_status *s, const struct cn_stop_question *q)
{
	for (const uint32_t *id = q->nodes.id; id < q->nodes.id + q->nodes.n; id++) {
		if (cn_ids_has(s->members.id, s->members.n, *id)) {
			return true;
		}
	}
	return false;
}

enum cn_stop_answer cn_stop_check(
	const struct cn_status *s, const struct cn_stop_question *q, FILE *out)
{
	struct cn_stop_question after = *q; /* as if those that are left out stopped too */
	struct cn_status_ids gone = q->nodes;
	struct cn_status_ids left_out;
	enum cn_stop_answer answer;

	add_nodes(&gone, &s->silent);
	left_out = cn_next_ring_left_out(s, q->votes, &gone, out);
	add_nodes(&gone, &left_out);
	add_nodes(&after.nodes, &left_out);
	answer = check_quorum(s, &after, &gone, out);
	name_silent(&s->silent, &s->crashed, out);
	/* Pacemaker fences a node that leaves the ring unasked, even if the others keep quorum. */
	if (gone.n != q->nodes.n && names_a_member(s, q)) {
		answer = CN_STOP_NO;
		if (s->silent.n > s->crashed.n && cn_ids_has(q->nodes.id, q->nodes.n, s->node_id)) {
			(void)fprintf(out,
				"If only this node's path has failed, run coronet ok-to-stop %u on "
				"a third "
				"node.\n",
				s->node_id);
		}
	} else if (answer == CN_STOP_YES) {
		cn_next_ring_name_unknown(s, &gone, out);
	}
	for (struct cn_replica_group g = {0}; cn_replica_query_next(s, &g);) {
		enum cn_stop_answer of_group = check_group(s, &g, &after, out);

		answer = CN_MAX(answer, of_group);
	}
	if (s->replicas.n_omitted != 0) {
		(void)fprintf(out,
			"The cluster has more than the %u replicas that can be judged.\n",
			CN_STATUS_REPLICAS_CAP);
	} else {
		return answer;
	}
	return answer == CN_STOP_NO ? CN_STOP_NO : CN_STOP_UNKNOWN;
}
