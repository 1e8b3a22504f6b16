/* SPDX-License-Identifier: BSD-3-Clause */
/* Judges replicas and their groups; see replica_query.h. */
#include "controlplane/status/replica_query.h"

#include "rings/base/ids.h"

bool cn_replica_query_is_valid(const struct cn_status_replicas *all)
{
	if (all->n > CN_STATUS_REPLICAS_CAP || all->n_voters > CN_STATUS_VOTERS_CAP) {
		return false;
	}
	for (const struct cn_status_replica *r = all->replica; r < all->replica + all->n; r++) {
		if (r->state > CN_REPLICA_REPORT_READY ||
			(r->durable != 0 && (uint64_t)r->voters_at + r->replicas > all->n_voters)) {
			return false;
		}
	}
	return true;
}

/* One replica. */

enum cn_replica_condition cn_replica_query_condition(
	const struct cn_status *s, const struct cn_status_replica *r)
{
	if (r->reported_ns == 0) {
		return CN_REPLICA_UNREPORTED;
	}
	return s->written_ns >= r->reported_ns + CN_REPLICA_REPORT_STALE
		       ? CN_REPLICA_UNRESPONSIVE
		       : (enum cn_replica_condition)r->state;
}

const char *cn_replica_query_name(enum cn_replica_condition condition)
{
	static const char *const names[CN_REPLICA_CONDITION_N] = {
		[CN_REPLICA_UNREPORTED] = "unknown",
		[CN_REPLICA_IS_WAITING] = "waiting",
		[CN_REPLICA_IS_LOADING] = "loading",
		[CN_REPLICA_IS_WITHOUT_QUORUM] = "no_quorum",
		[CN_REPLICA_IS_READY] = "ready",
		[CN_REPLICA_UNRESPONSIVE] = "unresponsive",
	};

	return names[condition];
}

bool cn_replica_query_is_copy(const struct cn_status *s, const struct cn_status_replica *r)
{
	return r->is_copy != 0 && cn_replica_query_condition(s, r) != CN_REPLICA_UNRESPONSIVE;
}

uint64_t cn_replica_query_lag(const struct cn_status *s, const struct cn_replica_group *g,
	const struct cn_status_replica *r)
{
	enum cn_replica_condition condition = cn_replica_query_condition(s, r);

	if (condition == CN_REPLICA_IS_READY || condition == CN_REPLICA_UNREPORTED ||
		cn_replica_query_is_copy(s, r)) {
		return r->lag;
	}
	return CN_MAX(r->lag, g->index - r->index);
}

const struct cn_status_replica_health *cn_replica_query_health(
	const struct cn_status *s, const struct cn_status_replica *r)
{
	return &s->replica_health[r - s->replicas.replica];
}

void cn_replica_query_sections(const struct cn_status *s, const struct cn_status_replica *r,
	struct cn_report_sections *ret)
{
	const struct cn_status_span span = s->sections.of[r - s->replicas.replica];
	const uint32_t at = CN_MIN(span.at, s->sections.len);

	cn_report_sections_decode(
		s->sections.bytes + at, CN_MIN(span.len, s->sections.len - at), ret);
}

struct cn_logic_report cn_replica_query_logic(
	const struct cn_status *s, const struct cn_status_replica *r)
{
	struct cn_report_sections sections;

	cn_replica_query_sections(s, r, &sections);
	if (sections.logic.verdict >= CN_REPLIES_N ||
		cn_replica_query_condition(s, r) == CN_REPLICA_UNRESPONSIVE) {
		sections.logic.verdict = CN_REPLIES_UNKNOWN;
	}
	return sections.logic;
}

bool cn_replica_query_is_fit(
	const struct cn_status *s, const struct cn_status_replica *r, enum cn_replica_duty duty)
{
	struct cn_report_sections sections;

	cn_replica_query_sections(s, r, &sections);
	return cn_replica_query_is_copy(s, r) && cn_is_fit(cn_doubts_of(&sections), duty);
}

uint32_t cn_replica_query_version(const struct cn_status *s, const struct cn_replica_group *g)
{
	uint32_t version = 0;

	for (const struct cn_status_replica *r = g->begin; r < g->end; r++) {
		const struct cn_logic_report logic = cn_replica_query_logic(s, r);

		version = CN_MAX(version, logic.version);
	}
	return version;
}

uint32_t cn_replica_query_warning(const struct cn_status *s, const struct cn_status_replica *r)
{
	return cn_replica_query_condition(s, r) != CN_REPLICA_UNRESPONSIVE
		       ? cn_replica_query_health(s, r)->warning
		       : CN_WARNING_NONE;
}

const char *cn_replica_query_warning_name(uint32_t warning)
{
	static const char *const names[CN_WARNING_N] = {
		[CN_WARNING_NONE] = "none",
		[CN_WARNING_TWO_GROUPS] = "histories",
		[CN_WARNING_DISK] = "replica_disk",
		[CN_WARNING_BEHIND] = "replica_lag",
		[CN_WARNING_CALLBACK] = "replica_callback",
		[CN_WARNING_UNSTORED] = "replica_log",
		[CN_WARNING_CLOCK] = "replica_clock",
		[CN_WARNING_DIFFERS] = "replica_differs",
		[CN_WARNING_FALLBACK] = "replica_path",
		[CN_WARNING_KEY_FILE] = "replica_key_file",
		[CN_WARNING_LOOPBACK] = "replica_listen",
		[CN_WARNING_TLS] = "replica_tls",
		[CN_WARNING_CERTIFICATE] = "replica_certificate",
		[CN_WARNING_ACCESS_FILE] = "replica_access_file",
		[CN_WARNING_EXPIRY] = "replica_expiry",
		[CN_WARNING_SLOW_DISK] = "replica_slow_disk",
	};

	return warning < CN_WARNING_N ? names[warning] : "replica";
}

const char *cn_replica_query_why(const struct cn_status *s, const struct cn_status_replica *r)
{
	enum cn_replica_condition condition = cn_replica_query_condition(s, r);

	if (condition == CN_REPLICA_UNREPORTED) {
		return "Its first report has not arrived yet.";
	}
	if (condition == CN_REPLICA_UNRESPONSIVE) {
		return "Its reports have stopped: its program hangs or does not poll, or the ring "
		       "stands still.";
	}
	return cn_status_str(s, (struct cn_status_str){r->why});
}

/* A group. */

bool cn_replica_query_is_non_voter(
	const struct cn_replica_group *g, const struct cn_status_replica *r)
{
	return g->n_copies != 0 && g->voters != NULL && r->id != 0 &&
	       !cn_ids_has(g->voters, g->replicas, r->id);
}

/** A replica that differs, or may yet, still votes, but must not be what a stop relies on. */
static bool passes(
	const struct cn_status *s, const struct cn_status_replica *r, struct cn_replica_filter f)
{
	return cn_replica_query_is_copy(s, r) &&
	       (f.since_ns == 0 || (r->reported_ns >= f.since_ns && r->ring == s->ring_seq)) &&
	       (f.without == NULL || (cn_replica_query_warning(s, r) != CN_WARNING_DIFFERS &&
					     cn_replica_query_is_fit(s, r, CN_DUTY_VOUCH) &&
					     !cn_ids_has(f.without->id, f.without->n, r->node)));
}

/** Counts the copies in the set that one replica names. An id that runs twice counts once. */
static uint32_t copies_in_set(const struct cn_status *s, const struct cn_replica_group *g,
	const struct cn_status_replica *namer, struct cn_replica_filter filter)
{
	const uint32_t *voters = &s->replicas.voter[namer->durable != 0 ? namer->voters_at : 0];
	uint32_t counted[UINT8_MAX];
	uint32_t n = 0;

	for (const struct cn_status_replica *r = g->begin; r < g->end && n < namer->replicas; r++) {
		if (!passes(s, r, filter) || r->durable != namer->durable) {
			continue;
		}
		if (r->durable == 0 || (cn_ids_has(voters, namer->replicas, r->id) &&
					       !cn_ids_has(counted, n, r->id))) {
			counted[n++] = r->id;
		}
	}
	return n;
}

/**
 * Finds the replica whose set has the fewest copies to spare. One that is no copy may name a set
 * that has long been changed, so it is asked only if there is no copy. @return NULL: none has a set
 */
static const struct cn_status_replica *worst_namer(const struct cn_status *s,
	const struct cn_replica_group *g, struct cn_replica_filter filter)
{
	const struct cn_status_replica *worst = NULL;
	int worst_rank = 0;

	for (const struct cn_status_replica *r = g->begin; r < g->end; r++) {
		int rank = (int)copies_in_set(s, g, r, filter) - r->replicas / 2 +
			   (cn_replica_query_is_copy(s, r) ? 0 : 2 * UINT8_MAX);

		if (r->replicas != 0 && (worst == NULL || rank < worst_rank)) {
			worst = r;
			worst_rank = rank;
		}
	}
	return worst;
}

uint32_t cn_replica_query_copies(const struct cn_status *s, const struct cn_replica_group *g,
	struct cn_replica_filter filter, uint32_t *ret_majority)
{
	const struct cn_status_replica *namer = worst_namer(s, g, filter);

	*ret_majority = namer != NULL ? namer->replicas / 2u + 1 : 1;
	return namer != NULL ? copies_in_set(s, g, namer, filter) : 0;
}

const char *cn_replica_query_mode_name(enum cn_replica_mode mode)
{
	return mode == CN_MODE_DIRECT ? "direct" : mode == CN_MODE_ORDERED ? "ordered" : "none";
}

static void find_mode(const struct cn_status *s, struct cn_replica_group *g)
{
	uint64_t latest = 0;

	for (const struct cn_status_replica *r = g->begin; r < g->end; r++) {
		const struct cn_status_replica_health *health = cn_replica_query_health(s, r);

		if (r->durable != 0 && r->reported_ns > latest &&
			cn_replica_query_condition(s, r) == CN_REPLICA_IS_READY) {
			latest = r->reported_ns;
			g->mode = health->mode == CN_MODE_DIRECT ? CN_MODE_DIRECT : CN_MODE_ORDERED;
			g->sequencer = health->sequencer;
		}
	}
}

static void sum_up(const struct cn_status *s, struct cn_replica_group *g)
{
	const struct cn_status_replica *namer = worst_namer(s, g, (struct cn_replica_filter){0});
	bool any_ready = false;

	for (const struct cn_status_replica *r = g->begin; r < g->end; r++) {
		any_ready |= cn_replica_query_condition(s, r) == CN_REPLICA_IS_READY;
		g->durable |= r->durable != 0;
		g->is_split |= cn_replica_query_warning(s, r) == CN_WARNING_TWO_GROUPS;
		g->n_unreported += r->reported_ns == 0;
		g->index = CN_MAX(g->index, r->index);
		g->rollbacks = CN_MAX(g->rollbacks, r->rollbacks);
	}
	g->replicas = namer != NULL ? namer->replicas : 0;
	g->voters =
		namer != NULL && namer->durable != 0 ? &s->replicas.voter[namer->voters_at] : NULL;
	g->n_copies = cn_replica_query_copies(s, g, (struct cn_replica_filter){0}, &g->majority);
	/* A durable replica that is ready still cannot commit without the others' disks. */
	g->refuses_writes =
		g->n_unreported == 0 && (!any_ready || (g->durable && g->n_copies < g->majority));
}

bool cn_replica_query_next(const struct cn_status *s, struct cn_replica_group *g)
{
	const struct cn_status_replica *all = s->replicas.replica;
	size_t begin = g->end != NULL ? (size_t)(g->end - all) : 0;
	size_t end = begin;

	if (begin == s->replicas.n) {
		return false;
	}
	while (end < s->replicas.n && all[end].group == all[begin].group) {
		end++;
	}
	*g = (struct cn_replica_group){
		.name = cn_status_str(s, (struct cn_status_str){all[begin].group}),
		.begin = all + begin,
		.end = all + end};
	sum_up(s, g);
	find_mode(s, g);
	return true;
}

struct cn_replica_group cn_replica_query_absent(const struct cn_status *s, uint32_t idx)
{
	const struct cn_status_absent_group *g = &s->absent.group[idx];

	return (struct cn_replica_group){.name = cn_status_str(s, (struct cn_status_str){g->name}),
		.begin = s->replicas.replica,
		.end = s->replicas.replica,
		.absent_voters = cn_status_str(s, (struct cn_status_str){g->voters}),
		.durable = true,
		.replicas = g->n_voters,
		.majority = g->n_voters / 2 + 1,
		.refuses_writes = true};
}
