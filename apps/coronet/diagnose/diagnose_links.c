/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Findings about links; see diagnose_links.h. Nodes with the same fault on a link share a line.
 */
#include "apps/coronet/diagnose/diagnose_links.h"

#include "controlplane/status/matrix_query.h"
#include "rings/base/ids.h"

uint32_t cn_diagnose_links_only(const struct cn_status *s)
{
	const struct cn_status_node *me = cn_status_find_node(s, s->node_id);
	uint32_t only = CN_STATUS_LINKS;
	uint32_t n = 0;

	for (uint32_t link = 0; me != NULL && link < CN_STATUS_LINKS; link++) {
		if (me->link[link].state != CN_STATUS_LINK_NONE) {
			only = link;
			n++;
		}
	}
	return n == 1 ? only : CN_STATUS_LINKS;
}

bool cn_diagnose_links_any_lossy(const struct cn_status *s)
{
	bool any = false;

	for (uint32_t i = 0; i < s->n_nodes * CN_STATUS_LINKS; i++) {
		any |= s->knet_loss[i / CN_STATUS_LINKS][i % CN_STATUS_LINKS].is_lossy != 0;
	}
	return any;
}

/** A node that stalls or is down answers no pings on any link, so its links are not reported as
 * faulty. */
static bool is_unresponsive(const struct cn_status *s, const struct cn_status_node *n)
{
	bool answers = false;

	for (uint32_t link = 0; link < CN_STATUS_LINKS; link++) {
		const struct cn_status_knet_link *l = cn_status_knet_link(s, n, link);

		answers |= l != NULL && l->connected;
	}
	return cn_ids_has(s->silent.id, s->silent.n, n->id) ||
	       (!answers && cn_status_stalled_percent(s, n->id) != 0);
}

/** Links to nodes outside the ring are left to the finding that these are missing. */
static void check_down(const struct cn_status *s, uint32_t link, struct cn_findings *f)
{
	struct cn_status_ids unreached = {0};
	uint32_t port = 0;

	for (const struct cn_status_node *n = s->node; n < s->node + s->n_nodes; n++) {
		const struct cn_status_knet_link *l = cn_status_knet_link(s, n, link);

		if (n->is_member && l != NULL && !l->connected && !is_unresponsive(s, n)) {
			unreached.id[unreached.n++] = n->id;
			port = l->port;
		}
	}
	if (unreached.n != 0 && port == 0) {
		cn_findings_add(f, "link",
			"Link %u to %s is down: pings get no answer. Check its cables and "
			"switches, and that "
			"`coronet rdma status` shows its port at both ends.",
			link, cn_status_text_nodes(&unreached).text);
	} else if (unreached.n != 0) {
		cn_findings_add(f, "link",
			"Link %u to %s is down: pings get no answer. Check its interfaces, cables "
			"and switches, and that firewalls pass UDP port %u.",
			link, cn_status_text_nodes(&unreached).text, port);
	}
}

/** With one link, the matrix reports the same loss, and knows its direction too. */
static bool is_in_matrix(const struct cn_status *s, uint32_t id)
{
	uint32_t idx = cn_status_peer_index(s, id);

	return cn_diagnose_links_only(s) != CN_STATUS_LINKS && idx != s->n_peers &&
	       (s->quality[idx].loss_to_percent != 0 || s->quality[idx].loss_from_percent != 0);
}

static void check_loss(const struct cn_status *s, uint32_t link, struct cn_findings *f)
{
	struct cn_status_ids lossy = {0};
	uint32_t n_sound = 0;
	uint32_t sum = 0;
	struct cn_phrase where = {0};

	for (const struct cn_status_node *n = s->node; n < s->node + s->n_nodes; n++) {
		const struct cn_status_knet_loss *loss = &s->knet_loss[n - s->node][link];
		const struct cn_status_knet_link *l = cn_status_knet_link(s, n, link);

		if (loss->is_lossy && !is_in_matrix(s, n->id)) {
			lossy.id[lossy.n++] = n->id;
			sum += loss->percent;
		}
		n_sound += l != NULL && l->connected && !loss->is_lossy;
	}
	if (lossy.n == 0) {
		return;
	}
	/* A sound path clears this node; lossy paths to all others have only this node in common.
	 */
	if (n_sound != 0) {
		cn_phrase_append(&where, "%s", cn_status_text_nodes(&lossy).text);
	} else if (lossy.n > 1) {
		cn_phrase_append(&where, "node %u", s->node_id);
	} else {
		cn_phrase_append(&where, "both nodes");
	}
	cn_findings_add(f, "loss",
		"Link %u loses packets between node %u and %s: %u %% of the last pings. Check the "
		"link's interface, cable and switch port at %s.",
		link, s->node_id, cn_status_text_nodes(&lossy).text, sum / lossy.n, where.text);
}

static void check_mtu(const struct cn_status *s, uint32_t link, struct cn_findings *f)
{
	struct cn_status_ids narrow = {0};
	uint16_t mtu = UINT16_MAX;
	bool is_knet = false;

	for (uint32_t i = 0; i < s->n_nodes; i++) {
		if ((s->narrow_links[i] >> link & 1) != 0) {
			narrow.id[narrow.n++] = s->node[i].id;
			mtu = CN_MIN(mtu, s->knet[i][link].mtu);
			is_knet = s->knet[i][link].port != 0;
		}
	}
	if (narrow.n != 0) {
		cn_findings_add(f, "mtu",
			"The MTU of link %u to %s is only %u bytes, so packets are shorter: raise "
			"it on the interfaces and switch ports there%s.",
			link, cn_status_text_nodes(&narrow).text, mtu,
			is_knet ? ", or set totem.knet_mtu" : "");
	}
}

static void check_multicast(const struct cn_status *s, uint32_t link, struct cn_findings *f)
{
	const struct cn_status_fallback *b = &s->fallback[link];
	const char *remedy =
		b->is_ethernet
			? "the switches' IGMP snooping and querier"
			: "that each port has the rate and MTU of the subnet manager's group";

	if (b->n_nodes != 0 && b->is_joined) {
		cn_findings_add(f, "link",
			"Multicast on link %u does not reach %u of the nodes, so data goes to them "
			"by connection: check %s, or set rdma.data to rc on all nodes.",
			link, b->n_nodes, remedy);
	} else if (b->n_nodes != 0) {
		cn_findings_add(f, "link",
			"This node cannot join the multicast group of link %u, so data goes by "
			"connection: check %s, or set rdma.data to rc on all nodes.",
			link, remedy);
	}
}

void cn_diagnose_links(const struct cn_status *s, struct cn_findings *f)
{
	const struct cn_status_node *me = cn_status_find_node(s, s->node_id);

	if (!s->interface_up) {
		cn_findings_add(f, "interface",
			"The network interface of this node is down. Check its link and address.");
		return;
	}
	for (uint32_t link = 0; me != NULL && link < CN_STATUS_LINKS; link++) {
		const struct cn_status_link *own = &me->link[link];

		if (own->state != CN_STATUS_LINK_NONE && own->state != CN_STATUS_LINK_UP) {
			cn_findings_add(f, "link", "Link %u of this node at %s is %s.", link,
				cn_status_str(s, own->address), cn_status_text_link(s, me, link));
		}
		if (own->state != CN_STATUS_LINK_DOWN) {
			check_down(s, link, f);
			check_loss(s, link, f);
			check_mtu(s, link, f);
			check_multicast(s, link, f);
		}
	}
}
