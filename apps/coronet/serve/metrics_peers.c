/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A table of the families per node and per link, each with a function that gives its value.
 */
#include "apps/coronet/serve/metrics_peers.h"

#include "apps/coronet/serve/exposition.h"
#include "controlplane/status/matrix_query.h"

/** The value of a node or link that has no sample in a family. */
#define NONE (-1.0)

/** What is known of a configured node, or of one of its links. */
struct subject {
	const struct cn_status_node *node;
	const struct cn_sender *sender;    /**< NULL: it is no member */
	const struct cn_status_path *path; /**< to the local node; NULL: it sends no heartbeats */
	uint32_t rtt_us;                   /**< of that path */
	enum cn_status_gcm gcm;
	const struct cn_status_link *link;      /**< NULL in a family per node */
	const struct cn_status_knet_link *knet; /**< NULL also without knet */
	const struct cn_status_knet_loss *loss; /**< of that link */
};

/** The families of a node, and those of each of its links. */
enum { MEMBER, HEARD, PATH_FAULT, PATH_RTT, MESSAGES, BYTES, GCM };
enum { LINK_UP = GCM + 1, LINK_ACTIVE, LINK_RTT, LINK_MTU, LINK_FAILURES, LINK_LOSS };

static const struct family {
	const char *name;
	const char *help;
} families[] = {
	[MEMBER] = {"peer_member", "1 if the node is in this node's ring."},
	[HEARD] = {"peer_heard", "1 if the node's heartbeats arrive here."},
	[PATH_FAULT] = {"peer_path_fault",
		"1 if the node runs, but its path to here is broken, lossy or slow, passes no "
		"multicast or has a small MTU."},
	[PATH_RTT] = {"peer_rtt_seconds", "Round-trip time of heartbeats to the node."},
	[MESSAGES] = {"peer_messages_total",
		"Messages of the node that were delivered here since it joined."},
	[BYTES] = {"peer_message_bytes_total",
		"Bytes of the node's messages that were delivered here since it joined."},
	[GCM] = {"peer_gcm", "With crypto_gcm: 1 if data to the node is encrypted with AES-GCM."},
	[LINK_UP] = {"link_up", "1 if the node is reached over the link."},
	[LINK_ACTIVE] = {"link_active", "1 if data is sent over the link."},
	[LINK_RTT] = {"link_rtt_seconds", "Mean round-trip time of the link's pings."},
	[LINK_MTU] = {"link_mtu_bytes", "Path MTU of the link, with the IP header."},
	[LINK_FAILURES] = {"link_failures_total", "Times that the link went down."},
	[LINK_LOSS] = {"link_loss_ratio", "Share of the link's last pings that were lost."},
};

static double node_value(const struct subject *s, ptrdiff_t family)
{
	bool heard = s->path != NULL && (s->path->flags & CN_STATUS_PATH_HEARD) != 0;
	const double values[] = {[MEMBER] = s->node->is_member,
		[HEARD] = s->path == NULL ? NONE : heard,
		[PATH_FAULT] = s->path == NULL ? NONE : s->path->fault != CN_STATUS_FAULT_NONE,
		[PATH_RTT] = heard && s->rtt_us != 0 ? s->rtt_us / 1e6 : NONE,
		[MESSAGES] = s->sender == NULL ? NONE : (double)s->sender->messages,
		[BYTES] = s->sender == NULL ? NONE : (double)s->sender->bytes,
		[GCM] = s->gcm == CN_STATUS_GCM_OFF ? NONE : s->gcm == CN_STATUS_GCM_ACTIVE};

	return values[family];
}

static double link_value(const struct subject *s, ptrdiff_t family)
{
	const struct cn_status_knet_link *l = s->knet;

	if (l == NULL) {
		return family == LINK_UP ? s->link->state == CN_STATUS_LINK_UP : NONE;
	}
	const double values[] = {[LINK_UP] = l->connected != 0,
		[LINK_ACTIVE] = l->carries_data != 0,
		[LINK_RTT] = l->connected && l->rtt_us != 0 ? l->rtt_us / 1e6 : NONE,
		[LINK_MTU] = l->mtu != 0 ? l->mtu : NONE,
		[LINK_FAILURES] = l->down_count,
		[LINK_LOSS] = s->loss->percent / 100.0};

	return values[family];
}

static struct subject subject_of(const struct cn_reader *r, const struct cn_status_node *node)
{
	const struct cn_status *s = &r->status;
	uint32_t me = cn_status_peer_index(s, s->node_id);
	uint32_t peer = cn_status_peer_index(s, node->id);
	struct subject subject = {.node = node,
		.gcm = s->gcm[node - s->node],
		.sender = cn_senders_find(&r->counters->senders, node->id)};

	if (me != s->n_peers && peer != s->n_peers && peer != me &&
		s->peer[peer].state != CN_STATUS_PEER_CLASSIC) {
		bool capped;

		subject.path = cn_status_path(s, me, peer);
		subject.rtt_us = cn_status_rtt_us(s, me, peer, &capped);
	}
	return subject;
}

static void print_sample(
	const struct cn_status *s, const struct family *f, const struct subject *subject, FILE *out)
{
	char id[sizeof "4294967295"];
	char link[sizeof "4294967295"];
	struct cn_label labels[5] = {
		{"peer", id}, {"peer_name", cn_status_str(s, subject->node->name)}};
	double value = (subject->link != NULL ? link_value : node_value)(subject, f - families);

	(void)snprintf(id, sizeof id, "%u", subject->node->id);
	if (subject->link != NULL) {
		(void)snprintf(
			link, sizeof link, "%u", (uint32_t)(subject->link - subject->node->link));
		labels[2] = (struct cn_label){"link", link};
		labels[3] = (struct cn_label){"address", cn_status_str(s, subject->link->address)};
	}
	if (value >= 0) {
		cn_exposition_sample(out, f->name, labels, value);
	}
}

static void print_node(const struct cn_reader *r, const struct family *f,
	const struct cn_status_node *node, FILE *out)
{
	struct subject subject = subject_of(r, node);

	if (f < &families[LINK_UP]) {
		print_sample(&r->status, f, &subject, out);
		return;
	}
	for (uint32_t i = 0; i < CN_STATUS_LINKS; i++) {
		subject.link = &node->link[i];
		subject.loss = &r->status.knet_loss[node - r->status.node][i];
		subject.knet = cn_status_knet_link(&r->status, node, i);
		if (subject.link->state != CN_STATUS_LINK_NONE) {
			print_sample(&r->status, f, &subject, out);
		}
	}
}

static void print_paths(const struct cn_status *s, FILE *out)
{
	struct cn_fold_paths sum = cn_fold_paths(s);
	const struct {
		const char *state;
		uint32_t n;
	} counts[] = {{"sound", sum.n_sound}, {"faulty", sum.n_faulty}, {"unknown", sum.n_unknown}};

	cn_exposition_family(out, "paths", "Paths between all configured nodes, by state.");
	for (size_t i = 0; i < CN_ARRAY_LEN(counts) && s->n_peers != 0; i++) {
		cn_exposition_sample(out, "paths",
			(const struct cn_label[]){{"state", counts[i].state}, {0}}, counts[i].n);
	}
	cn_exposition_family(
		out, "paths_rtt_max_seconds", "Longest round-trip time of any sound path.");
	if (sum.rtt_max_us != 0) {
		cn_exposition_sample(out, "paths_rtt_max_seconds", NULL, sum.rtt_max_us / 1e6);
	}
}

void cn_metrics_peers_print(const struct cn_reader *r, enum cn_detail detail, FILE *out)
{
	const struct cn_status *s = &r->status;
	const struct cn_status_node *shown[CN_NODES_MAX];
	uint32_t n_shown = 0;

	for (const struct cn_status_node *n = s->node; n < s->node + s->n_nodes; n++) {
		if (!cn_fold_applies(s, detail) || n->id == s->node_id ||
			!cn_fold_node_is_sound(s, n)) {
			shown[n_shown++] = n;
		}
	}
	print_paths(s, out);
	cn_exposition_single(out, "unwatched_peers",
		"Members whose crash would not be reported here, since their watchers' probes do "
		"not arrive.",
		s->unwatched.n);
	cn_exposition_single(out, "folded_peers",
		"Sound members that have no series of their own here.", s->n_nodes - n_shown);
	for (const struct family *f = families; f < families + CN_ARRAY_LEN(families); f++) {
		cn_exposition_family(out, f->name, f->help);
		for (uint32_t i = 0; i < n_shown; i++) {
			print_node(r, f, shown[i], out);
		}
	}
}
