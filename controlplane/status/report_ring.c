/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The part of the status that tells how the ring stands beyond its members: quorum, links, nodes
 * that are missing, why it changed last, who does not hear whom. `coronet diagnose` reads it.
 */
#include "controlplane/status/report_ring.h"

#include "controlplane/membership/hearing.h"

#include <stdio.h>

static bool is_member(const struct cn_report *r, uint32_t node)
{
	for (uint32_t i = 0; i < r->n_members; i++) {
		if (r->members[i] == node) {
			return true;
		}
	}
	return false;
}

/** What the transport says of one link; `otherwise` if it knows of one only. */
static bool link_value(const struct cn_report *r, unsigned link, const char *name, bool otherwise)
{
	const struct cn_stat *s = NULL;
	char full[CN_STATS_NAME_MAX];

	(void)snprintf(full, sizeof full, "dpdk.%u.%s", link, name);
	if (r->counters != NULL) {
		s = cn_stats_page_find(r->counters, full);
	}
	return s == NULL ? otherwise : __atomic_load_n(&s->value, __ATOMIC_RELAXED) != 0;
}

bool cn_report_link_up(const struct cn_report *r, unsigned link)
{
	return link_value(r, link, "link_up", r->link_up);
}

/** What is wrong with a link of this node; NULL: nothing. */
static const char *link_fault(const struct cn_report *r, unsigned link)
{
	return !cn_report_link_up(r, link)                 ? "down"
	       : link_value(r, link, "link_silent", false) ? "silent"
							   : NULL;
}

/** A link of a node can be used as far as this node can tell: by its own interface, by who is heard
 * there, and by the others' being in the ring. */
static void node_links(const struct cn_report *r, const struct cn_conf_node *n,
	const char *const *fault, struct cn_status_text *t)
{
	for (unsigned i = 0; i < CN_CONF_LINKS; i++) {
		if (n->ring[i].text == NULL) {
			continue;
		}
		if (n->nodeid == r->me) {
			cn_status_line(t, "link: %u of this node at %s: %s", i, n->ring[i].text,
				fault[i] != NULL ? fault[i] : "up");
		} else {
			cn_status_line(t, "link: %u to node %u at %s: %s", i, n->nodeid,
				n->ring[i].text,
				!is_member(r, n->nodeid) ? "not in the ring"
				: fault[i] != NULL       ? fault[i]
							 : "in the ring");
		}
	}
}

static unsigned long long seconds_since(const struct cn_report *r, cn_ns at)
{
	return (unsigned long long)((r->now - CN_MIN(at, r->now)) / CN_SEC(1));
}

static void change(const struct cn_report *r, struct cn_status_text *t)
{
	const struct cn_report_change *c = &r->change;
	char who[32] = "";

	if (c->at == 0) {
		return;
	}
	if (c->node != 0) {
		(void)snprintf(who, sizeof who, ", node %u", c->node); /* it fits */
	}
	cn_status_line(t, "change: %llu s ago: %s%s%s%s", seconds_since(r, c->at),
		cn_memb_cause_name(c->cause), who, c->joined, c->left);
}

void cn_report_ring_status(const struct cn_report *r, struct cn_status_text *t)
{
	const char *fault[CN_CONF_LINKS];

	for (unsigned i = 0; i < CN_CONF_LINKS; i++) {
		fault[i] = link_fault(r, i);
	}
	cn_status_line(t, "written at ms: %llu", (unsigned long long)(r->now / CN_MS(1)));
	cn_status_line(t, "quorum: %s",
		!r->votes    ? "yes, nobody counts votes"
		: r->quorate ? "yes"
			     : "no");
	for (size_t i = 0; i < r->conf->n_nodes; i++) {
		node_links(r, &r->conf->nodes[i], fault, t);
	}
	change(r, t);
	for (size_t i = 0; i < r->conf->n_nodes; i++) {
		const struct cn_conf_node *n = &r->conf->nodes[i];
		if (!is_member(r, n->nodeid)) {
			cn_status_line(t, "missing: %u %s", n->nodeid,
				n->name != NULL ? n->name : n->ring[0].text);
		}
	}
	for (size_t i = 0; r->hearing != NULL && i < CN_HEARING_PAIRS; i++) {
		const struct cn_hearing_pair *p = &r->hearing->pair[i];
		if (p->times != 0 && r->now - CN_MIN(p->at, r->now) <= CN_HEARING_FORGET) {
			cn_status_line(t,
				"unheard: node %u does not hear node %u, seen %u times, "
				"%llu s ago",
				p->deaf, p->mute, p->times, seconds_since(r, p->at));
		}
	}
	if (r->waits[0] != '\0') {
		cn_status_line(t, "synchronisation: %s", r->waits);
	}
	if (r->recent != NULL) {
		cn_recent_lines(r->recent, t);
	}
}
