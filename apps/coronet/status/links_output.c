/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Describes the links, one by one or folded; see links_output.h.
 */
#include "apps/coronet/status/links_output.h"

#include "apps/coronet/status/status_text.h"

/** Faulty links with one number that have a line each in folded output. */
#define FAULTY_LINES 8u

/** The links with one number to the other members. */
struct link_summary {
	uint32_t n_sound;
	uint32_t n_in_use;
	uint32_t n_failures;
	uint32_t rtt_min_us, rtt_max_us; /**< 0: not measured, as without knet */
	uint32_t n_faulty;
	struct cn_status_ids folded; /**< the faulty ones beyond FAULTY_LINES */
};

/** @return what follows the state of a link; empty for NULL */
static struct cn_phrase describe_knet_link(
	const struct cn_status_knet_link *l, const struct cn_status_knet_loss *loss)
{
	struct cn_phrase p = {0};

	if (l != NULL && l->connected) {
		cn_phrase_append(&p, ", %s, round trip %u us",
			l->carries_data ? "in use" : "standby", l->rtt_us);
	}
	if (l != NULL && l->connected && l->mtu != 0) {
		cn_phrase_append(&p, ", MTU %u", l->mtu);
	}
	if (l != NULL && l->down_count != 0) {
		cn_phrase_append(&p, ", failures: %u", l->down_count);
	}
	if (loss->is_lossy) {
		cn_phrase_append(&p, ", loses %u %% of the pings", loss->percent);
	}
	return p;
}

static void print_link(
	const struct cn_status *s, const struct cn_status_node *n, uint32_t link, FILE *out)
{
	if (n->link[link].state == CN_STATUS_LINK_NONE) {
		return;
	}
	if (n->id == s->node_id) {
		(void)fprintf(out, "link: %u of this node", link);
	} else {
		(void)fprintf(out, "link: %u to node %u", link, n->id);
	}
	(void)fprintf(out, " at %s: %s%s", cn_status_str(s, n->link[link].address),
		cn_status_text_link(s, n, link),
		describe_knet_link(
			cn_status_knet_link(s, n, link), &s->knet_loss[n - s->node][link])
			.text);
	if (n->id == s->node_id && s->fallback[link].n_nodes != 0) {
		(void)fprintf(out, ", multicast does not reach %u of the nodes",
			s->fallback[link].n_nodes);
	}
	(void)fputc('\n', out);
}

/** @param l NULL: without knet */
static void add_sound(struct link_summary *sum, const struct cn_status_knet_link *l)
{
	sum->n_sound++;
	if (l == NULL) {
		return;
	}
	sum->n_in_use += l->carries_data != 0;
	sum->n_failures += l->down_count;
	if (l->rtt_us != 0) {
		sum->rtt_min_us =
			sum->rtt_max_us == 0 ? l->rtt_us : CN_MIN(sum->rtt_min_us, l->rtt_us);
		sum->rtt_max_us = CN_MAX(sum->rtt_max_us, l->rtt_us);
	}
}

static void print_summary(const struct link_summary *sum, uint32_t link, FILE *out)
{
	if (sum->folded.n != 0) {
		(void)fprintf(out, "link: %u to %u more members: faulty too (%s)\n", link,
			sum->folded.n, cn_status_text_ranges(&sum->folded).text);
	}
	if (sum->n_sound == 0) {
		return;
	}
	(void)fprintf(out, "link: %u to %u members: sound", link, sum->n_sound);
	if (sum->rtt_max_us != 0) {
		(void)fprintf(out, ", %u in use, round trip %u-%u us", sum->n_in_use,
			sum->rtt_min_us, sum->rtt_max_us);
	}
	if (sum->n_failures != 0) {
		(void)fprintf(out, ", failures: %u", sum->n_failures);
	}
	(void)fputc('\n', out);
}

static void print_folded(const struct cn_status *s, uint32_t link, FILE *out)
{
	struct link_summary sum = {0};

	for (const struct cn_status_node *n = s->node; n < s->node + s->n_nodes; n++) {
		bool is_local = n->id == s->node_id;

		if (!is_local && (!n->is_member || n->link[link].state == CN_STATUS_LINK_NONE)) {
			continue;
		}
		if (!is_local && cn_fold_link_is_sound(s, n, link)) {
			add_sound(&sum, cn_status_knet_link(s, n, link));
		} else if (is_local || sum.n_faulty++ < FAULTY_LINES) {
			print_link(s, n, link, out);
		} else {
			sum.folded.id[sum.folded.n++] = n->id;
		}
	}
	print_summary(&sum, link, out);
}

void cn_links_output_print(const struct cn_status *s, enum cn_detail detail, FILE *out)
{
	if (cn_fold_applies(s, detail)) {
		for (uint32_t link = 0; link < CN_STATUS_LINKS; link++) {
			print_folded(s, link, out);
		}
		return;
	}
	for (const struct cn_status_node *n = s->node; n < s->node + s->n_nodes; n++) {
		for (uint32_t link = 0; link < CN_STATUS_LINKS; link++) {
			print_link(s, n, link, out);
		}
	}
}
