/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Describes the faulty paths in few lines: one fault, such as a firewall or a switch port, usually
 * affects all paths of a node. So the node with the most is reported first, then the rest.
 */
#include "apps/coronet/diagnose/diagnose_paths.h"

#include "apps/coronet/diagnose/diagnose_links.h"
#include "controlplane/status/matrix_query.h"

/** The paths with one kind of fault that have not been reported yet. */
struct pending {
	const struct cn_status *s;
	enum cn_status_fault fault;
	bool told_to[CN_NODES_MAX]; /**< by index: all paths to that node have been */
	bool told_from[CN_NODES_MAX];
};

/** Faulty paths that share a node. */
struct bundle {
	uint32_t idx;  /**< of that node */
	bool to, from; /**< they lead to it, come from it, or both */
	uint32_t mtu;  /**< the smallest */
	struct cn_status_ids others;
};

static bool is_pending(const struct pending *p, uint32_t receiver, uint32_t sender)
{
	return cn_status_path(p->s, receiver, sender)->fault == p->fault && !p->told_to[receiver] &&
	       !p->told_from[sender];
}

static struct bundle bundle_of(const struct pending *p, uint32_t idx, bool to)
{
	struct bundle b = {.idx = idx, .mtu = UINT16_MAX};
	bool mutual = true;

	for (uint32_t i = 0; i < p->s->n_peers; i++) {
		uint32_t receiver = to ? idx : i;
		uint32_t sender = to ? i : idx;
		bool pending = is_pending(p, receiver, sender);
		uint32_t mtu = cn_status_path(p->s, receiver, sender)->mtu;

		mutual &= pending == is_pending(p, sender, receiver);
		if (pending) {
			mutual &= mtu == cn_status_path(p->s, sender, receiver)->mtu;
			b.mtu = CN_MIN(b.mtu, mtu);
			b.others.id[b.others.n++] = p->s->peer[i].id;
		}
	}
	b.to = to || mutual;
	b.from = !to || mutual;
	return b;
}

/** @return the largest bundle, which is then no longer pending; an empty one if there is none */
static struct bundle take_largest(struct pending *p)
{
	struct bundle best = {0};

	for (uint32_t i = 0; i < 2 * p->s->n_peers; i++) {
		bool to = i < p->s->n_peers;
		struct bundle b = bundle_of(p, to ? i : i - p->s->n_peers, to);

		if (b.others.n > best.others.n) {
			best = b;
		}
	}
	p->told_to[best.idx] |= best.to;
	p->told_from[best.idx] |= best.from;
	return best;
}

/** @return "from node 1 to nodes 2, 3", or the like */
static struct cn_phrase route_of(const struct cn_status *s, const struct bundle *b)
{
	struct cn_phrase others = cn_status_text_nodes(&b->others);
	struct cn_phrase p = {0};
	uint32_t id = s->peer[b->idx].id;

	if (b->to && b->from) {
		cn_phrase_append(&p, "between node %u and %s", id, others.text);
	} else if (b->to) {
		cn_phrase_append(&p, "from %s to node %u", others.text, id);
	} else {
		cn_phrase_append(&p, "from node %u to %s", id, others.text);
	}
	return p;
}

/** Does nothing at all arrive in the bundle's direction? */
static bool is_total(const struct cn_status *s, const struct bundle *b)
{
	uint8_t flags = 0;

	for (uint32_t i = 0; i < s->n_peers; i++) {
		flags |= cn_status_path(s, b->to ? b->idx : i, b->to ? i : b->idx)->flags;
	}
	return b->others.n > 1 && (flags & CN_STATUS_PATH_UNICAST) == 0;
}

static void report_unheard(const struct cn_status *s, const struct bundle *b, struct cn_findings *f)
{
	struct cn_phrase others = cn_status_text_nodes(&b->others);
	const char *traffic = cn_status_str(s, s->traffic);
	uint32_t id = s->peer[b->idx].id;
	struct cn_phrase p = {0};

	if (b->to && b->from) {
		cn_phrase_append(&p, "Node %u and %s do not hear each other", id, others.text);
	} else if (is_total(s, b)) {
		cn_findings_add(f, "link",
			b->to ? "Node %u hears no other node, although they are running: check "
				"that its firewall and its switch port let %s in."
			      : "No other node hears node %u, although it is running: check that "
				"the firewalls let %s out there, and in on the others.",
			id, traffic);
		return;
	} else if (b->to) {
		cn_phrase_append(&p, "Node %u does not hear %s", id, others.text);
	} else {
		cn_phrase_append(&p, "Node %u is not heard by %s", id, others.text);
	}
	cn_findings_add(f, "link",
		"%s, although %s are running: check that the network and the firewalls pass %s %s.",
		p.text, b->others.n == 1 ? "both" : "all", traffic, route_of(s, b).text);
}

static void report_multicast(const char *where, struct cn_findings *f)
{
	cn_findings_add(f, "link",
		"Multicast is lost %s, although unicast arrives: check the switches' IGMP snooping "
		"and querier and the firewalls, or use transport: udpu.",
		where);
}

static void report_mtu(const char *where, uint32_t mtu, struct cn_findings *f)
{
	cn_findings_add(f, "mtu",
		"The MTU %s is only %u bytes, so all members use shorter frames: raise it on the "
		"interfaces and switch ports there.",
		where, mtu);
}

static void report_loss(const struct cn_status *s, const struct bundle *b, struct cn_findings *f)
{
	const struct cn_status_quality *q = &s->quality[b->idx];
	uint32_t percent =
		((b->to ? q->loss_to_percent : 0u) + (b->from ? q->loss_from_percent : 0u)) /
		(b->to && b->from ? 2 : 1);
	uint32_t link = cn_diagnose_links_only(s);
	struct cn_phrase p = {0};

	if (link != CN_STATUS_LINKS) {
		cn_phrase_append(&p, "Link %u loses", link);
	} else {
		cn_phrase_append(&p, "The network loses");
	}
	cn_phrase_append(&p,
		" packets %s: about %u %%. Check the interface, cable and switch port at ",
		route_of(s, b).text, percent);
	if (b->others.n > 1) {
		cn_findings_add(f, "loss", "%snode %u.", p.text, s->peer[b->idx].id);
	} else {
		cn_findings_add(f, "loss", "%sboth nodes.", p.text);
	}
}

static void report_slow(const char *where, struct cn_findings *f)
{
	cn_findings_add(f, "delay",
		"The round trip %s is above 65 ms, unlike that of other paths, and the whole ring "
		"waits for it: check that route for congestion.",
		where);
}

/** Reports a fault that every working path of three or more nodes has. @return true if it did */
static bool report_everywhere(const struct pending *p, struct cn_findings *f)
{
	const struct cn_status *s = p->s;
	uint32_t mtu = UINT16_MAX;
	uint32_t n = 0;

	for (uint32_t i = 0; i < s->n_peers * s->n_peers; i++) {
		if (s->path[i].fault == p->fault) {
			mtu = CN_MIN(mtu, s->path[i].mtu);
			n++;
		} else if ((s->path[i].flags & CN_STATUS_PATH_UNICAST) != 0) {
			return false;
		}
	}
	if (n <= 2 || (p->fault != CN_STATUS_FAULT_MTU && p->fault != CN_STATUS_FAULT_MULTICAST)) {
		return false;
	}
	if (p->fault == CN_STATUS_FAULT_MTU) {
		report_mtu("between all nodes", mtu, f);
	} else {
		report_multicast("between all nodes", f);
	}
	return true;
}

static void report_fault(
	const struct cn_status *s, enum cn_status_fault fault, struct cn_findings *f)
{
	static const char *const kinds[CN_STATUS_FAULT_N] = {
		[CN_STATUS_FAULT_UNHEARD] = "link",
		[CN_STATUS_FAULT_MULTICAST] = "link",
		[CN_STATUS_FAULT_MTU] = "mtu",
		[CN_STATUS_FAULT_LOSS] = "loss",
		[CN_STATUS_FAULT_SLOW] = "delay",
	};
	struct pending p = {.s = s, .fault = fault};
	uint32_t n_left = 0;

	if (report_everywhere(&p, f)) {
		return;
	}
	for (uint32_t line = 0; line < CN_DIAGNOSE_PATHS_LINES; line++) {
		struct bundle b = take_largest(&p);

		if (b.others.n == 0) {
			return;
		}
		if (fault == CN_STATUS_FAULT_UNHEARD) {
			report_unheard(s, &b, f);
		} else if (fault == CN_STATUS_FAULT_MULTICAST) {
			report_multicast(route_of(s, &b).text, f);
		} else if (fault == CN_STATUS_FAULT_LOSS) {
			report_loss(s, &b, f);
		} else if (fault == CN_STATUS_FAULT_SLOW) {
			report_slow(route_of(s, &b).text, f);
		} else {
			report_mtu(route_of(s, &b).text, b.mtu, f);
		}
	}
	for (uint32_t i = 0; i < s->n_peers * s->n_peers; i++) {
		n_left += is_pending(&p, i / s->n_peers, i % s->n_peers);
	}
	if (n_left != 0) {
		cn_findings_add(f, kinds[fault],
			"%u more paths have the same fault: coronet status shows them.", n_left);
	}
}

void cn_diagnose_paths(const struct cn_status *s, struct cn_findings *f)
{
	for (int fault = CN_STATUS_FAULT_NONE + 1; fault < CN_STATUS_FAULT_N; fault++) {
		report_fault(s, (enum cn_status_fault)fault, f);
	}
}
