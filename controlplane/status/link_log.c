/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The log lines about knet's links; see link_log.h. The poll thread may not log, so they are made
 * from the differences between its reports.
 */
#include "controlplane/status/link_log.h"

#include "controlplane/log/log.h"

/** @return whether another line fits into the period; else it is counted */
static bool may_log(struct cn_link_log *l)
{
	return cn_ratelimit_admit(&l->limit, l->now, CN_LINK_LOG_PERIOD, l->n_lines_max);
}

static void end_period(struct cn_link_log *l)
{
	uint32_t n_omitted = cn_ratelimit_take_omitted(&l->limit, l->now);

	if (n_omitted != 0) {
		cn_log(CN_LOG_KNET, LOG_WARNING,
			"Links changed %u more times in the last minute. coronet status shows how "
			"often each has failed.",
			n_omitted);
	}
	l->n_lines_max = 0;
}

static struct cn_link_log_node *find_node(struct cn_link_log *l, uint32_t id)
{
	for (uint32_t i = 0; i < l->n_nodes; i++) {
		if (l->node[i].id == id) {
			return &l->node[i];
		}
	}
	return NULL;
}

/** Makes room for the nodes that a reload has added. */
static void forget_removed_nodes(struct cn_link_log *l, const struct cn_links_report *report)
{
	uint32_t n_kept = 0;

	for (uint32_t i = 0; i < report->n; i++) {
		struct cn_link_log_node *n = find_node(l, report->row[i].node);

		if (n != NULL) {
			n->is_listed = true;
		}
	}
	for (uint32_t i = 0; i < l->n_nodes; i++) {
		if (l->node[i].is_listed) {
			l->node[n_kept] = l->node[i];
			l->node[n_kept++].is_listed = false;
		}
	}
	l->n_nodes = n_kept;
}

static void log_link(
	struct cn_link_log *l, const struct cn_link_log_node *old, const struct cn_link_status *row)
{
	bool was_up = (old->up & 1u << row->link) != 0;
	/* It may be up again already. */
	bool went_down = was_up && (!row->up || row->down_count > old->down_count[row->link]);
	uint32_t old_mtu = old->mtu[row->link];

	if (went_down && may_log(l)) {
		cn_log(CN_LOG_KNET, LOG_INFO, "link: host: %u link: %u is down", row->node,
			row->link);
	}
	if (row->up && (went_down || !was_up) && may_log(l)) {
		cn_log(CN_LOG_KNET, LOG_INFO, "rx: host: %u link: %u is up", row->node, row->link);
	}
	if (row->up && old_mtu != 0 && row->mtu != old_mtu && may_log(l)) {
		cn_log(CN_LOG_KNET, LOG_INFO,
			"pmtud: PMTUD link change for host: %u link: %u from %u to %u", row->node,
			row->link, old_mtu, row->mtu);
	}
}

static void log_loss(
	struct cn_link_log *l, const struct cn_link_log_node *old, const struct cn_link_status *row)
{
	if (row->lossy == ((old->lossy >> row->link & 1) != 0) || !may_log(l)) {
		return;
	}
	if (row->lossy) {
		cn_log(CN_LOG_KNET, LOG_WARNING,
			"Link %u to node %u loses packets, and is avoided while another link is "
			"better. Check its cables, switch ports and packet filters.",
			row->link, row->node);
	} else {
		cn_log(CN_LOG_KNET, LOG_INFO, "Link %u to node %u has stopped losing packets.",
			row->link, row->node);
	}
}

static void log_choice(const struct cn_link_log_node *n, const struct cn_conf *conf)
{
	if (n->in_use == 0) {
		cn_log(CN_LOG_KNET, LOG_WARNING, "host: host: %u has no active links", n->id);
	} else if (conf->totem.link_mode == CN_CONF_PASSIVE) {
		unsigned best = (unsigned)__builtin_ctz(n->in_use);

		cn_log(CN_LOG_KNET, LOG_INFO, "host: host: %u (passive) best link: %u (pri: %u)",
			n->id, best, conf->link[best].knet_link_priority);
	} else {
		cn_log(CN_LOG_KNET, LOG_INFO, "host: host: %u has %d active links", n->id,
			__builtin_popcount(n->in_use));
	}
}

/** @param row [n] the links to one node */
static void log_node(struct cn_link_log *l, const struct cn_link_status *row, uint32_t n,
	const struct cn_conf *conf)
{
	struct cn_link_log_node *old = find_node(l, row->node);
	struct cn_link_log_node now = {.id = row->node};

	if (old == NULL) {
		old = &l->node[l->n_nodes++]; /* a report has at most CN_NODES_MAX nodes */
		*old = now;
	}
	for (; n != 0; n--, row++) {
		log_link(l, old, row);
		log_loss(l, old, row);
		now.lossy |= (uint8_t)(row->lossy << row->link);
		now.up |= (uint8_t)(row->up << row->link);
		now.in_use |= (uint8_t)((row->up && row->carries_data) << row->link);
		now.mtu[row->link] = row->mtu;
		now.down_count[row->link] = row->down_count;
	}
	if (now.in_use != old->in_use && may_log(l)) {
		log_choice(&now, conf);
	}
	*old = now;
}

void cn_link_log_report(struct cn_link_log *l, const struct cn_links_report *report,
	const struct cn_conf *conf, cn_ns now)
{
	bool any_up = false;
	uint32_t first = 0;

	l->now = now;
	if (cn_ratelimit_is_idle(&l->limit, now)) {
		end_period(l);
	}
	/* The lines about a link that is removed must not use up the share of the others. */
	l->n_lines_max = CN_MAX(l->n_lines_max, CN_LINK_LOG_LINES * report->n);
	forget_removed_nodes(l, report);
	for (uint32_t i = 0; i < report->n; i++) {
		any_up = any_up || report->row[i].up;
		if (i + 1 == report->n || report->row[i + 1].node != report->row[i].node) {
			log_node(l, &report->row[first], i + 1 - first, conf);
			first = i + 1;
		}
	}
	if (any_up && report->mtu != l->mtu) {
		l->mtu = report->mtu;
		if (may_log(l)) {
			cn_log(CN_LOG_KNET, LOG_INFO, "pmtud: Global data MTU changed to: %u",
				l->mtu);
		}
	}
}
